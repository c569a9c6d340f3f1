package generator

import (
	"bytes"
	"fmt"
	"slices"
)

// lateBy is how many decisions a connection makes before the first one's outcome.
const lateBy = 100

// late is a connection that reports, after each decision, the outcome of one that it
// made before.
type late struct {
	*Conn
	key     string
	waiting []string // decisions
}

// DialLate is a Load's Dial for rankings whose outcomes come later.
func DialLate(key string) func(addr string) (Client, error) {
	return func(addr string) (Client, error) {
		c, err := Dial(addr)
		return &late{Conn: c, key: key}, err
	}
}

// Do sends a decision, and an outcome once enough decisions wait for theirs.
func (l *late) Do(request []byte) (status int, body []byte, err error) {
	status, body, err = l.Conn.Do(request)
	if err != nil || status != 200 {
		return status, body, err
	}
	_, rest, found := bytes.Cut(body, []byte(`"decisionId":"`))
	id, _, ended := bytes.Cut(rest, []byte(`"`))
	if !found || !ended {
		return 0, nil, fmt.Errorf("bench: got a ranking without decisionId: %.300s", body)
	}
	l.waiting = append(l.waiting, string(id))
	if len(l.waiting) <= lateBy {
		return status, body, nil
	}
	outcome := [...]string{"dismiss", "accept"}[id[len(id)-1]&1]
	id = []byte(l.waiting[0])
	l.waiting = slices.Delete(l.waiting, 0, 1)
	status, body, err = l.Conn.Do(PrepareRequest("/api/v1/respond", l.key, fmt.Appendf(nil, `{"decisionId":"%s","outcome":"%s"}`, id, outcome)))
	if err == nil && status/100 == 2 && !bytes.Contains(body, []byte(`"joined":true`)) {
		err = fmt.Errorf("bench: the outcome did not find its decision %s: %.300s", id, body)
	}
	return status, body, err
}
