package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
)

// Error is what the server answered instead of a result.
type Error struct {
	Status     int    // HTTP status
	Code       string // such as BAD_REQUEST; empty when the answer is not the engine's
	Message    string
	Reason     string // a refinement, such as insufficient_data or rollback_guard
	RequestID  string // to find the request in the server's log
	Details    []api.Detail
	RetryAfter time.Duration // 0: the server did not say

	op   string // method and path
	body []byte // of an answer that is not the error envelope
}

// HasStatus reports whether the server refused a call with this HTTP status.
func HasStatus(err error, status int) bool {
	refused, ok := errors.AsType[*Error](err)
	return ok && refused.Status == status
}

// Error says what was asked and what is wrong, in one line.
func (e *Error) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d", e.op, e.Status)
	if e.Code != "" {
		b.WriteString(" " + e.Code)
	}
	b.WriteString(": " + e.Message)
	// One fault is in the message already.
	if len(e.Details) > 1 {
		for _, d := range e.Details {
			if fault := d.Path + ": " + d.Message; !strings.HasSuffix(e.Message, ": "+fault) {
				b.WriteString("; " + fault)
			}
		}
	}
	if e.RequestID != "" {
		b.WriteString(" (request " + e.RequestID + ")")
	}
	return b.String()
}

// temporary reports whether a repetition may be answered.
func (e *Error) temporary() bool {
	switch e.Status {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return e.Reason != "not_configured" && e.Reason != "cannot_lead"
	}
	return false
}

// envelope is the engine's error body.
type envelope struct {
	Error struct {
		Code      string       `json:"code"`
		Message   string       `json:"message"`
		Reason    string       `json:"reason"`
		RequestID string       `json:"requestId"`
		Details   []api.Detail `json:"details"`
	} `json:"error"`
	Meta struct {
		RequestID string `json:"request_id"`
	} `json:"meta"` // of /api/v2
}

// maxForeignMessage bounds how much of an answer that is not the engine's (a
// proxy's page, say) is quoted.
const maxForeignMessage = 200

func readError(r *call, resp *http.Response, body []byte) *Error {
	e := &Error{Status: resp.StatusCode, op: r.method + " " + r.path, RequestID: resp.Header.Get("X-Request-Id")}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds >= 0 {
		// "0" means at once, yet it is an invitation.
		e.RetryAfter = max(time.Duration(seconds)*time.Second, time.Millisecond)
	}
	var env envelope
	if json.Unmarshal(body, &env) == nil && env.Error.Code != "" {
		e.Code, e.Message, e.Reason = env.Error.Code, env.Error.Message, env.Error.Reason
		e.Details = env.Error.Details
		e.RequestID = cmp.Or(env.Error.RequestID, env.Meta.RequestID, e.RequestID)
		return e
	}
	e.body = body
	e.Message = strings.Join(strings.Fields(string(body)), " ")
	if len(e.Message) > maxForeignMessage {
		e.Message = e.Message[:maxForeignMessage] + "…"
	}
	if e.Message == "" {
		e.Message = http.StatusText(resp.StatusCode)
	}
	return e
}
