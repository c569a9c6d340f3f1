package httpapi

import (
	"cmp"
	"reflect"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A short request can have a long answer, and its client need not read it. So answers have a
// bodyBudget of their own. A large one counts from before it is encoded until it is sent.

// freeRead is the size up to which the answer of a GET is not counted: the number of connections
// bounds those. For scores and writes it is keepBytes, so a ranking takes no lock.
const freeRead = 64 << 10

// reservation is what one answer has of the budget.
type reservation struct {
	budget *bodyBudget
	to     sender
	bytes  int64
}

// Close gives the memory back.
func (r *reservation) Close() error {
	r.budget.free(r.to, r.bytes)
	return nil
}

// owner is the tenant whose shares a request uses. A sandbox uses those of the tenant that made it.
func (rq *request) owner() string {
	id := rq.tenant()
	if id == "" {
		return ""
	}
	return cmp.Or(rq.server.gate.SandboxOf(id), id)
}

// receiver is the request's owner and key.
func (rq *request) receiver() sender {
	p := rq.principal
	p.TenantID = rq.owner()
	return senderOf(&p)
}

// reserve makes sure that the budget has room for an answer of size bytes in all.
func (rq *request) reserve(size int) error {
	if size <= freeRead || size <= keepBytes && rq.route.method != get {
		return nil
	}
	b := rq.server.answers
	if int64(size) > b.most && !rq.route.write {
		return decision.Errorf(decision.KindTooLarge, "the answer would be larger than the %d bytes that this node has for answers; ask for less, or raise --max-memory", b.most)
	}
	if rq.reserved == nil {
		rq.reserved = &reservation{budget: b, to: rq.receiver()}
	}
	r := rq.reserved
	more := min(int64(size), b.most/2) - r.bytes // one answer leaves room for other tenants
	switch {
	case more <= 0:
	case b.take(r.to, r.bytes, more):
		r.bytes += more
	case rq.route.write:
		return errWriteUnanswered
	default:
		return errAnswerMemory
	}
	return nil
}

var (
	errAnswerMemory = &decision.Error{
		Kind: decision.KindUnavailable, Reason: rejectAnswer,
		Msg: "other answers take the memory that this node has for them, or this key's share of it; send the request again",
	}
	errWriteUnanswered = &decision.Error{
		Kind: decision.KindIndeterminate, Reason: rejectAnswer,
		Msg: "the request was carried out, but other answers take the memory for its answer; send it again only with the same idempotency key",
	}
)

// unreserve gives back what was reserved for an answer that is not sent, or for a stream.
func (rq *request) unreserve() {
	if rq.reserved != nil {
		_ = rq.reserved.Close()
		rq.reserved = nil
	}
}

// sendReserved hands a large answer over. fasthttp drops a raw body and closes the values of a
// request when the answer is written or the connection ends. Its own buffer would stay with an
// idle connection.
func (rq *request) sendReserved(ctx *fasthttp.RequestCtx) {
	ctx.Response.SetBodyRaw(rq.out)
	ctx.SetUserValue("reservation", rq.reserved)
	rq.out, rq.reserved = nil, nil
}

// jsonSize estimates the bytes of v as JSON, and stops beyond most. encoding/json has all of an
// answer in memory before it writes the first byte, and a list can name one long text many times.
func jsonSize(v reflect.Value, most int) int {
	n := 2
	switch v.Kind() {
	case reflect.String:
		for _, c := range []byte(v.String()) {
			n += 1 + 5*bit(c < ' ') // \u0001
		}
	case reflect.Pointer, reflect.Interface:
		return jsonSize(v.Elem(), most)
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return v.Len()
		}
		for i := 0; i < v.Len() && n <= most; i++ {
			n += 1 + jsonSize(v.Index(i), most-n)
		}
	case reflect.Map:
		for it := v.MapRange(); n <= most && it.Next(); {
			n += 2 + jsonSize(it.Key(), most-n) + jsonSize(it.Value(), most-n)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			switch f, x := v.Type().Field(i), v.Field(i); {
			case f.Tag == `json:"-"`:
			case f.IsExported() || f.Anonymous:
				n += len(f.Name) + jsonSize(x, most-n)
			case x.Kind() == reflect.String: // of a type that encodes itself
				n += jsonSize(x, most-n)
			}
		}
	default:
		return 4
	}
	return n
}
