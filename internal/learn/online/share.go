package online

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// Share implements learn.SharingView, for rows without sets: their members are crossed one by one.
func (v *view) Share(row decision.Row, parts []learn.Part) (_ []learn.Part, ok bool) {
	parts = parts[:0]
	for i, at := 0, 0; i < len(row); i++ {
		var found bool
		if at, found = seek(v.fields, at, row[i].Name); !found {
			continue
		}
		if row[i].Kind == decision.Member || v.fields[at].offer != 0 {
			return parts, false
		}
		if sum, level, known := v.fields[at].term(&row[i], v.crosses != nil); known {
			parts = append(parts, learn.Part{Field: at, Sum: sum, Level: uint64(level)})
		}
	}
	return parts, len(v.crossed.Pairs) == 0
}

// ScoreShared implements learn.SharingView. It adds in the order of Score.
func (v *view) ScoreShared(parts []learn.Part, over decision.Row) float64 {
	z, at, offers, offer := v.bias.load(), 0, uint8(0), v.offerOf(over)
	addBefore := func(field int) {
		for ; len(parts) > 0 && parts[0].Field < field; parts = parts[1:] {
			z += encode.Finite(parts[0].Sum + v.cross(offer, encode.Level(parts[0].Level)))
		}
	}
	for len(over) > 0 {
		var values decision.Row
		var found bool
		values, over = encode.Cut(over)
		if at, found = seek(v.fields, at, values[0].Name); !found {
			continue
		}
		if addBefore(at); len(parts) > 0 && parts[0].Field == at {
			parts = parts[1:] // the offer's value wins
		}
		if c, known := v.contribution(&v.fields[at], values, offer); known {
			offers |= v.fields[at].offer
			z += c
		}
	}
	addBefore(len(v.fields))
	if missing := v.offers &^ offers; missing != 0 {
		z += v.average(missing, false, nil)
	}
	return learn.Sigmoid(z)
}
