package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// maxBatchRows is how many rows one JSON body may have; a stream of lines has
// no such bound.
const maxBatchRows = 10_000

// maxBatchBody has room for so many rows of ordinary size.
const maxBatchBody = 8 << 20

func (s *Server) scoreBatch(rq *request) error {
	served, err := rq.flag("served", false)
	if err != nil {
		return err
	}
	if dry, err := rq.flag("dryRun", false); dry || err != nil {
		return decision.Invalid("dryRun", "nothing was done: a batch has no dry run; without served=true it counts nowhere, but it may be in the decision log")
	}
	if rq.score.request.Explain, err = rq.flag("explain", false); err != nil {
		return err
	}
	batch, err := s.engine.ScoreBatch(rq.tenant(), rq.about, served)
	if rq.ndjson {
		if err != nil {
			return err
		}
		owner := strings.Clone(rq.owner())
		if err := s.batches.admit(owner); err != nil {
			return err
		}
		rq.contentType = mediaNDJSON
		rq.replyStream = &batchStream{rq: rq, owner: owner, batch: batch, lines: bufio.NewReaderSize(&rq.stream, firstRead)}
		return nil
	}
	return s.scoreRows(rq, &batch, err)
}

// scoreRows scores the rows of a JSON body as it reads them; refusal is the answer
// only when the body is in order.
func (s *Server) scoreRows(rq *request, batch *scoring.Batch, refusal error) error {
	if err := rq.beginBody(); err != nil {
		return err
	}
	// A model's endpoint may be slow with every row: what it has not scored by
	// then has the fallback. The batch of another model ends then.
	ctx, cancel := context.WithTimeout(rq.ctx, s.cfg.WriteTimeout)
	defer cancel()
	rq.ctx = ctx
	count := 0
	if rq.enterObject() {
		for rq.nextField() {
			if rq.key != "rows" {
				rq.unknown()
				continue
			}
			count, refusal = rq.batchRows(batch, refusal)
		}
		rq.need("rows")
	}
	if err := rq.decoder.err(); err != nil {
		return err
	}
	if refusal != nil {
		return refusal
	}
	dst := jsontext.AppendString(append(rq.out, `{"modelId":`...), batch.ID())
	dst = jsontext.AppendCount(dst, "count", count)
	dst = append(append(dst, `,"results":[`...), rq.results...)
	rq.out = append(dst, "]}\n"...)
	return nil
}

// batchRows reads the array of rows and scores each, until there is a
// refusal or the body turned out to be wrong. The results are in rq.results.
func (rq *request) batchRows(batch *scoring.Batch, refusal error) (count int, _ error) {
	rq.results = rq.results[:0]
	if !rq.enterArray() {
		return 0, refusal
	}
	run := batchRun{batch: batch, at: rq.server.decisionTime(), refusal: refusal}
	rq.scorePart(&run, false)
	for !run.ended { // a batch that takes long goes on in turns
		if err := rq.inLargeTurn(func(rq *request) error { rq.scorePart(&run, true); return nil }); err != nil {
			run.refusal = err
			rq.scorePart(&run, false)
		}
	}
	count, refusal = run.count, run.refusal
	if count == 0 && !rq.failed {
		rq.wrongf("must have 1 to %d items, got 0", maxBatchRows)
	}
	return count, refusal
}

// batchRun is how far the rows of a batch are read. After a refusal they are only checked.
type batchRun struct {
	batch   *scoring.Batch
	at      engine.Moment
	count   int
	refusal error
	ended   bool
}

// scorePart reads and scores rows, until they end or have taken long.
func (rq *request) scorePart(r *batchRun, hasTurn bool) {
	for rq.nextItem(maxBatchRows) {
		rq.batchRow()
		if r.refusal == nil && r.count > 0 {
			r.refusal = rq.checkBatchTime(r.count)
		}
		if r.refusal == nil && !rq.failed {
			if r.count > 0 {
				rq.results = append(rq.results, ',')
			}
			rq.results, r.refusal = rq.appendBatchScore(rq.results, r.batch, r.count, r.at, hasTurn)
		}
		r.count++
		// What the row took is free for the next one.
		rq.rows, rq.names = rq.rows[:0], rq.names[:0]
		rq.DropTexts()
		if r.refusal == nil && r.batch.EndPart() {
			return
		}
	}
	r.ended = true
}

// checkBatchTime ends a batch whose time is over, after so many rows. Nothing else would: the
// server does not notice that a client has left.
func (rq *request) checkBatchTime(scored int) error {
	if rq.ctx.Err() != context.DeadlineExceeded || rq.score.answer.Model.ModelType == decision.ExternalEndpoint {
		return nil
	}
	return decision.Errorf(decision.KindTooLarge, "only %d rows of the batch were scored in %v; send fewer at a time, or stream them as %s",
		scored, rq.server.cfg.WriteTimeout, mediaNDJSON)
}

// reserveResults counts the results of a batch while they grow. It counts their buffer, which
// seldom changes, so few rows take a lock.
func (rq *request) reserveResults(results []byte) error {
	if len(results) > scoring.MaxAnswer {
		return scoring.ErrAnswerTooLarge
	}
	return rq.reserve(min(cap(results), scoring.MaxAnswer))
}

// batchRow reads one row of a batch into the score memory.
func (rq *request) batchRow() {
	req := &rq.score.request
	*req = scoring.Request{Offers: req.Offers, Explain: req.Explain}
	rq.scored()
}

// appendBatchScore scores the row in the score memory, at a time, appends its result and counts the
// results. Many arms of a bandit, a large explanation and a costly score take a turn.
func (rq *request) appendBatchScore(dst []byte, batch *scoring.Batch, index int, at engine.Moment, hasTurn bool) ([]byte, error) {
	if hasTurn || !batch.Large(&rq.score.request, keepBytes) {
		dst = rq.appendRowScore(dst, batch, index, at)
		return dst, rq.reserveResults(dst)
	}
	out := dst
	err := rq.inLargeTurn(func(rq *request) error {
		out = rq.appendRowScore(dst, batch, index, at)
		return rq.reserveResults(out)
	})
	return out, err
}

func (rq *request) appendRowScore(dst []byte, batch *scoring.Batch, index int, at engine.Moment) []byte {
	req, a := &rq.score.request, &rq.score.answer
	rq.server.ask(rq, at)
	batch.Score(rq.ctx, req, a)
	dst = strconv.AppendInt(append(dst, `{"index":`...), int64(index), 10)
	if req.CustomerID != "" {
		dst = jsontext.AppendText(dst, "customerId", req.CustomerID)
	}
	dst = appendScoreFields(append(dst, ','), a.Model.ModelType, &a.Result)
	dst = appendOffer(dst, req, a)
	if a.DecisionID != "" {
		dst = jsontext.AppendText(dst, "decisionId", a.DecisionID)
	}
	return append(appendReasons(dst, a), '}')
}

// batchStream answers a stream of rows with a stream of results, one line for
// each line. It is read by the connection's own goroutine while the answer is
// sent, so it works in step with both ends: nothing is queued, and memory is
// one line. A bad line, one longer than Config.MaxLine too, is answered with an
// error object and is not the end of the stream.
type batchStream struct {
	rq    *request
	batch scoring.Batch
	owner string
	lines *bufio.Reader
	index int
	seen  time.Time // when key and model were looked for
	out   []byte    // what of the current result has not been read yet
	ended bool
}

// maxBatchStreams is half of the connections that one address, such as a proxy, has by default.
const maxBatchStreams = 512

// flushBytes is how many bytes of results are gathered while further lines are
// there already.
const flushBytes = 16 << 10

// Read returns the next results.
func (b *batchStream) Read(p []byte) (n int, err error) {
	defer func() {
		if r := recover(); r != nil {
			b.rq.server.metrics.panics.Inc()
			b.rq.server.log.Error().Str("requestId", b.rq.id).Str("panic", fmt.Sprint(r)).Msg("a stream panicked")
			n, err = 0, errStreamPanicked
		}
	}()
	if len(b.out) == 0 {
		if b.ended {
			return 0, io.EOF
		}
		b.out = b.rq.out[:0]
		for {
			b.line()
			if b.ended || len(b.out) >= flushBytes || len(b.out) > 0 && b.lines.Buffered() == 0 {
				break
			}
		}
		b.rq.out = b.out
		if len(b.out) == 0 {
			return 0, io.EOF
		}
	}
	n = copy(p, b.out)
	b.out = b.out[n:]
	return n, nil
}

var errStreamPanicked = errors.New("httpapi: a stream panicked")

// line answers the next line, if there is one.
func (b *batchStream) line() {
	rq := b.rq
	cfg := &rq.server.cfg
	extend(rq.conn, cfg.ReadTimeout, cfg.WriteTimeout)
	line, ended, err := b.readLine(cfg.MaxLine)
	if err == nil && rq.ctx.Err() != nil {
		ended, err = true, decision.Errorf(decision.KindUnavailable, "the node is shutting down; the stream ends here")
	}
	if gone := b.gone(); err == nil && gone != nil {
		ended, err = true, gone
	}
	b.ended = ended
	if err != nil {
		b.fail(err)
		return
	}
	if len(bytes.TrimSpace(line)) == 0 {
		return // nothing is asked by an empty line
	}
	if err := rq.decoder.begin(line, rq.strict); err != nil {
		b.fail(err)
		return
	}
	rq.batchRow()
	if err := rq.decoder.err(); err != nil {
		b.fail(err)
		return
	}
	out, err := rq.appendBatchScore(b.out, &b.batch, b.index, rq.server.decisionTime(), false)
	if err != nil { // the stream would keep the buffer
		b.ended = true
		b.fail(err)
		return
	}
	b.out = append(out, '\n')
	b.index++
}

// gone says why the stream may not go on: its key was revoked or has expired, or its
// model or tenant was deleted. It looks once in a while, since a stream may last for
// hours and have thousands of lines a second.
func (b *batchStream) gone() error {
	rq := b.rq
	now := time.Now()
	if now.Sub(b.seen) < rq.server.recheck {
		return nil
	}
	b.seen = now
	if !rq.server.engine.Access.Holds(&rq.principal) {
		return errBadKey
	}
	if err := rq.checkScope(); err != nil { // the model may be in another family now
		return err
	}
	_, err := rq.server.engine.ScoreBatch(rq.tenant(), rq.about, false)
	return err
}

// readLine returns the next line without its end; the last line comes with
// ended. Of a line of more than most bytes only the error is left. The stream keeps the
// buffer of its longest line, so that counts as a body.
func (b *batchStream) readLine(most int) (line []byte, ended bool, err error) {
	buf, long := b.rq.buffer[:0], false
	for {
		part, err := b.lines.ReadSlice('\n')
		if long = long || len(buf)+len(part) > most+1; !long {
			buf = append(buf, part...)
			b.rq.buffer = buf
			if !b.rq.stream.takeBuffer(buf, b.rq.receiver) {
				return nil, true, errBodyMemory
			}
		}
		switch {
		case err != nil && err != io.EOF && !errors.Is(err, bufio.ErrBufferFull):
			return nil, true, readError(err)
		case err != nil && err != io.EOF: // the line goes on
		case long:
			return nil, err == io.EOF, decision.Errorf(decision.KindTooLarge, "the line is longer than the %d bytes permitted", most)
		default:
			return buf, err == io.EOF, nil
		}
	}
}

// fail appends an error object for the current line.
func (b *batchStream) fail(err error) {
	b.out = strconv.AppendInt(append(b.out, `{"index":`...), int64(b.index), 10)
	b.out = append(appendEntryError(b.out, err), '\n')
	b.index++
}

// Close gives the request back; a body that was not read to its end costs the
// connection.
func (b *batchStream) Close() error {
	if b.rq == nil {
		return nil
	}
	rq := b.rq
	b.rq = nil
	rq.server.batches.release(b.owner)
	conn, done := rq.conn, rq.stream.done
	rq.release()
	if !done {
		lingerOnClose(conn)
		_ = conn.Close()
	}
	return nil
}
