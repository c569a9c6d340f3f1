package endpoint

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn/external"
)

type statusError int

func (e statusError) Error() string { return "status " + strconv.Itoa(int(e)) }

// queryJSON is the body of a request.
type queryJSON struct {
	CustomerID string          `json:"customerId"`
	Attributes map[string]any  `json:"attributes"`
	Candidates []candidateJSON `json:"candidates"`
	RequestID  string          `json:"requestId"`
}

type candidateJSON struct {
	ID         string         `json:"id"`
	Name       string         `json:"name"`
	Attributes map[string]any `json:"attributes"`
}

func encodeQuery(q *Query) ([]byte, error) {
	out := queryJSON{
		CustomerID: q.CustomerID, RequestID: q.RequestID, Attributes: attributes(q.Attributes), Candidates: make([]candidateJSON, len(q.Candidates)),
	}
	for i := range q.Candidates {
		c := &q.Candidates[i]
		out.Candidates[i] = candidateJSON{ID: c.ID, Name: c.Name, Attributes: attributes(c.Attributes)}
	}
	return json.Marshal(out)
}

// attributes returns a row as the members of an object, flat as the engine keeps
// it: a nested attribute has its dotted path for a name, a set is an array.
func attributes(row decision.Row) map[string]any {
	out := make(map[string]any, len(row))
	for i := range row {
		f := &row[i]
		switch f.Kind {
		case decision.Number:
			out[f.Name] = f.Num
		case decision.Bool:
			out[f.Name] = f.Num != 0
		case decision.Text:
			out[f.Name] = f.Text
		case decision.EmptySet:
			out[f.Name] = []string{}
		case decision.Member:
			set, _ := out[f.Name].([]string)
			out[f.Name] = append(set, f.Text)
		}
	}
	return out
}

// decodeScores reads the scores of the candidates from an answer, not clamped. A candidate
// that the answer leaves out, or whose score is no finite number, has the
// fallback; of several scores for one the first counts. Without candidates the
// first element is the customer's score, whatever offer it names.
func decodeScores(c *external.Config, q *Query, body []byte) ([]Score, error) {
	list, err := scoreList(c.ScoresPath, body)
	if err != nil {
		return nil, err
	}
	var elements jsontext.Cursor // decoded, they would take many times their size
	elements.Reset(list)
	elements.Open()
	if len(q.Candidates) == 0 {
		score := Score{Value: c.Fallback, Degraded: true}
		if elements.More() {
			if v, ok := number(member(elements.Skip(), c.ScoreField)); ok {
				score = Score{Value: v}
			}
		}
		return []Score{score}, nil
	}
	given := make(map[string][]byte, len(q.Candidates)) // the first element of each
	for i := range q.Candidates {
		given[q.Candidates[i].ID] = nil
	}
	for elements.More() {
		e := elements.Skip()
		id, ok := unquote(member(e, c.OfferIDField))
		if first, asked := given[string(id)]; ok && asked && first == nil {
			given[string(id)] = e
		}
	}
	scores := make([]Score, len(q.Candidates))
	for i := range scores {
		v, ok := number(member(given[q.Candidates[i].ID], c.ScoreField))
		if !ok {
			v = c.Fallback
		}
		scores[i] = Score{Value: v, Degraded: !ok}
	}
	return scores, nil
}

// scoreList follows the path to the array of scores.
func scoreList(path []string, body []byte) ([]byte, error) {
	if !json.Valid(body) {
		return nil, errors.New("the answer is not JSON")
	}
	raw := bytes.TrimSpace(body)
	for _, name := range path {
		if raw = member(raw, name); raw == nil {
			return nil, fmt.Errorf("the answer has no member %q", name)
		}
	}
	if raw[0] != '[' {
		return nil, errors.New("the scores are not an array")
	}
	return raw, nil
}

// member returns the last member of a name in valid JSON; nil if there is none, or no object.
func member(raw []byte, name string) (value []byte) {
	if len(raw) == 0 || raw[0] != '{' {
		return nil
	}
	var c jsontext.Cursor
	c.Reset(raw)
	for c.Open(); c.More(); {
		key, _ := unquote(c.Skip())
		if v := c.Skip(); string(key) == name {
			value = v
		}
	}
	return value
}

// unquote returns the text of a JSON string. Unlike Cursor.Text it takes lone surrogates.
func unquote(raw []byte) (text []byte, ok bool) {
	if len(raw) == 0 || raw[0] != '"' {
		return nil, false
	}
	if bytes.IndexByte(raw, '\\') < 0 {
		return raw[1 : len(raw)-1], true
	}
	var s string
	err := json.Unmarshal(raw, &s)
	return []byte(s), err == nil
}

// number reads a finite number.
func number(raw json.RawMessage) (float64, bool) {
	var v *float64
	if json.Unmarshal(raw, &v) != nil || v == nil {
		return 0, false
	}
	return *v, true
}
