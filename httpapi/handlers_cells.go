package httpapi

import (
	"encoding/binary"
	"io"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/cells"
)

// What of a tenant is exported or imported.
const (
	movesAll          = "all"
	movesInteractions = "interactions"
	movesDecisions    = "decisions"
)

// moved reads which part of a tenant a request is about.
func (rq *request) moved(parts ...string) (string, error) {
	of, err := rq.queryText("of")
	if err != nil || of == "" {
		return movesAll, err
	}
	for _, part := range parts {
		if of == part {
			return of, nil
		}
	}
	return "", decision.Invalid("of", "must be one of %q, got %q", parts, clip(of))
}

// moveTenant says where a tenant is that moves from one cluster to another.
func (s *Server) moveTenant(rq *request) error {
	const home = "home"
	var to catalogue.Place
	var lease uint64
	d := &rq.decoder
	if err := rq.form(fields{
		"place":        set(&to, oneOf(d, home, catalogue.Copying, catalogue.Leaving, catalogue.Left, catalogue.Arriving, catalogue.Entering)),
		"leaseSeconds": set(&lease, func() uint64 { return d.whole(1, uint64(cells.MaxLease.Seconds())) }),
	}, "place"); err != nil {
		return err
	}
	attempt, err := rq.queryText("attempt")
	if err != nil {
		return err
	}
	if to == home {
		to = catalogue.Home
	}
	return rq.changed(s.engine.Cells.Move(rq.ctx, rq.write(), rq.param(), attempt, to, time.Duration(lease)*time.Second))
}

// exportTenant answers with a tenant in pieces, each after its length, 4 bytes, big endian. A
// length of 0 is the end.
func (s *Server) exportTenant(rq *request) error {
	of, err := rq.moved(movesAll, movesInteractions, movesDecisions)
	if err != nil {
		return err
	}
	var after uint64
	if rq.query.Has("after") {
		v := string(rq.query.Peek("after"))
		if after, err = strconv.ParseUint(v, 10, 63); err != nil {
			return decision.Invalid("after", "must be a position, got %q", clip(v))
		}
	}
	id, ctx := rq.param(), rq.ctx
	if err := rq.findTenant(id); err != nil {
		return err
	}
	release := func() {}
	if of != movesDecisions {
		if release, err = s.engine.Cells.Reserve(ctx); err != nil {
			return err
		}
	}
	r, w := io.Pipe()
	write := func(piece []byte) error {
		_, err := w.Write(append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(piece)), uint32(len(piece))), piece...))
		return err
	}
	go func() {
		var err error
		if of == movesDecisions {
			err = s.engine.Cells.Decisions(ctx, id, write)
		} else {
			err = s.engine.Cells.Export(ctx, id, after, of == movesInteractions, write)
		}
		release()
		if err == nil {
			err = write(nil)
		} else {
			s.log.Warn().Err(err).Str("tenant", id).Msg("the export of a tenant ended early")
		}
		_ = w.CloseWithError(err)
	}()
	rq.contentType = mediaBytes
	rq.replyStream = &longAnswer{rq, r}
	return nil
}

// importTenant takes a piece of a tenant.
func (s *Server) importTenant(rq *request) error {
	of, err := rq.moved(movesAll, movesDecisions)
	if err != nil {
		return err
	}
	if of == movesDecisions {
		lost, err := s.engine.Cells.TakeDecisions(rq.ctx, rq.param(), rq.body)
		if err != nil || len(lost) > 0 {
			return rq.answer(api.MoveLosses{LostDecisions: lost}, err)
		}
		return rq.replyEmpty()
	}
	attempt, err := rq.queryText("attempt")
	if err != nil {
		return err
	}
	return rq.replyDeleted(s.engine.Cells.Import(rq.ctx, rq.write(), rq.param(), attempt, rq.body))
}
