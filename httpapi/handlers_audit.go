package httpapi

import (
	"io"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/notifications"
)

// listAudit answers with a page of the tenant's audit log; the operator who
// names no tenant gets the log of what is no tenant's.
func (s *Server) listAudit(rq *request) error {
	limit, err := rq.page()
	if err != nil {
		return err
	}
	number := 1
	if rq.query.Has("page") {
		v := string(rq.query.Peek("page"))
		if number, err = strconv.Atoi(v); err != nil || number < 1 {
			return decision.Invalid("page", "must be a whole number from 1 on, got %q", clip(v))
		}
	}
	var f notifications.AuditFilter
	for _, q := range []struct {
		name string
		to   *string
	}{{"entityType", &f.EntityType}, {"entityId", &f.EntityID}, {"action", &f.Action}} {
		if *q.to, err = rq.queryText(q.name); err != nil {
			return err
		}
	}
	return rq.answer(s.engine.Notifications.AuditLogs(rq.ctx, rq.tenant(), f, number, limit.Limit))
}

func (s *Server) verifyAudit(rq *request) error {
	return rq.answer(s.engine.Notifications.VerifyAudit(rq.ctx, rq.tenant()))
}

// auditExportBytes is what an export counts as while it is open: it holds a batch of entries.
const auditExportBytes = 4 << 20

// exportAudit answers with the whole log as a stream.
func (s *Server) exportAudit(rq *request) error {
	format, err := rq.queryText("format")
	if err != nil {
		return err
	}
	if format == "" {
		format = notifications.AuditNDJSON
	}
	x, err := s.engine.Notifications.ExportAudit(rq.ctx, strings.Clone(rq.tenant()), format)
	if err != nil {
		return err
	}
	if err := rq.reserve(auditExportBytes); err != nil {
		return err
	}
	r, w := io.Pipe()
	go func() { _ = w.CloseWithError(x.Send(w)) }() // ends with the log, or when the reader is closed
	rq.contentType = x.MediaType
	rq.replyStream = &longAnswer{rq, r}
	return nil
}

// longAnswer is an answer on its way to a client, who may take as long as it goes on. An
// error in the middle cuts it off.
type longAnswer struct {
	rq   *request
	from io.ReadCloser
}

// Read returns the next bytes.
func (a *longAnswer) Read(p []byte) (int, error) {
	cfg := &a.rq.server.cfg
	extend(a.rq.conn, cfg.ReadTimeout, cfg.WriteTimeout)
	return a.from.Read(p)
}

// Close ends what the answer comes from and gives the request back.
func (a *longAnswer) Close() error {
	if a.rq == nil {
		return nil
	}
	err := a.from.Close()
	a.rq.release()
	a.rq = nil
	return err
}
