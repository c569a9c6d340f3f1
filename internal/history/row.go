package history

import (
	"errors"
	"fmt"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A row on disk:
//
//	format     1 byte   rowFormat
//	outcome    as in the log, see command.AppendOutcome
//	resolved   1 byte   bits 0–1: classification; bit 2: a summary follows; bit 3:
//	                    earlier outcomes follow; bit 4: Outcome.ByContact; bit 5: shown follows
//	summary    impressions, positives, negatives as uvarints, last contact as a
//	           varint; only when flagged
//	earlier    the kinds of outcomes that the decision had before: count, then type
//	           and class of each; only when flagged
//	shown      Outcome.Shown as a varint; only when flagged
//
// A row of a customer who was erased, or of an import that was undone, is the byte
// rowErased alone.
const (
	rowFormat     = 1
	rowErased     = 0xff
	classMask     = 3
	flagBefore    = 4
	flagEarlier   = 8
	flagByContact = 16
	flagShown     = 32
	resolvedFlags = classMask | flagBefore | flagEarlier | flagByContact | flagShown
)

// appendTail appends what applying an outcome added to it.
func appendTail(b []byte, o *decision.Outcome) []byte {
	resolved := byte(o.Class) & classMask
	if !o.Before.IsZero() {
		resolved |= flagBefore
	}
	if len(o.Earlier) > 0 {
		resolved |= flagEarlier
	}
	if o.ByContact {
		resolved |= flagByContact
	}
	if o.Shown != 0 {
		resolved |= flagShown
	}
	b = append(b, resolved)
	if resolved&flagBefore != 0 {
		b = summaries.AppendSummary(b, &o.Before)
	}
	if resolved&flagEarlier != 0 {
		b = command.AppendKinds(b, o.Earlier)
	}
	if resolved&flagShown != 0 {
		b = wire.AppendVarint(b, int64(o.Shown))
	}
	return b
}

// errErased is the error of reading a row that was erased.
var errErased = errors.New("the outcome was erased")

// readRow reads a row into o, whose rows' memory is reused. The strings of o
// share memory with value.
func readRow(value string, id decision.InteractionID, o *decision.Outcome) error {
	if len(value) == 1 && value[0] == rowErased {
		return errErased
	}
	r := wire.NewReader(value)
	if format := r.Byte(); r.Err() == nil && format != rowFormat {
		return fmt.Errorf("%w: row format %d, want %d", wire.ErrCorrupt, format, rowFormat)
	}
	command.ReadOutcome(&r, o)
	readTail(&r, o)
	o.ID = id
	return r.Close()
}

func readTail(r *wire.Reader, o *decision.Outcome) {
	resolved := r.Byte()
	o.Class, o.ByContact = decision.Classification(resolved&classMask), resolved&flagByContact != 0
	if resolved&^byte(resolvedFlags) != 0 || o.Class > decision.Negative {
		r.Fail("unknown resolution %#x", resolved)
		return
	}
	if resolved&flagBefore != 0 {
		o.Before = summaries.ReadSummary(r)
	}
	if resolved&flagEarlier != 0 {
		o.Earlier = command.ReadKinds(r)
	}
	if resolved&flagShown != 0 {
		o.Shown = decision.Time(r.Varint())
	}
}

// corruptRow is the error of a row that cannot be read.
func corruptRow(op string, tenant uint32, id decision.InteractionID, err error) error {
	return &decision.Error{
		Kind: decision.KindInternal, Op: op,
		Msg: fmt.Sprintf("interaction %s of tenant %d cannot be read", id, tenant), Err: err,
	}
}
