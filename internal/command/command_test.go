package command

import (
	"reflect"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/guard"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A transition comes out of the log as it went in, with who asked for it.
func TestTransitionRoundTrip(t *testing.T) {
	header := Header{Kind: KindTransition, Tenant: "acme", RequestID: "r", KeyID: "k", IdempotencyKey: "i", Fingerprint: 42}
	for _, want := range []Transition{
		{Invalid: true},
		{ID: "m", Transition: catalogue.Transition{To: decision.RegistryDraft, Actor: "alice"}},
		{ID: "m", Transition: catalogue.Transition{
			To: decision.RegistryChampion, Actor: "alice@example.com", BypassGuard: true,
			Metrics:    map[string]float64{"auc": 0.79, "psi.age": 0.1 + 0.2, "errorRate": 5e-324},
			Thresholds: guard.DefaultThresholds(),
		}},
	} {
		b, err := Encode(&header, want)
		if err != nil {
			t.Fatal(err)
		}
		r := wire.NewReader(string(b))
		if got := ReadHeader(&r); got != header {
			t.Errorf("ReadHeader() = %+v, want %+v", got, header)
		}
		got, err := Decode[Transition](r.Rest())
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("Decode() = %+v, %v, want %+v", got, err, want)
		}
	}
}

// A command that sets a field of a later level needs that level, and says so in a form
// that an older build does not take for a command of its own.
func TestLevels(t *testing.T) {
	type payload struct {
		ID   string `json:"id"`
		Note string `json:"note" since:"7"`
	}
	for _, c := range []struct {
		header  Header
		payload payload
		want    uint8
	}{
		{Header{Kind: KindCreateModel}, payload{ID: "m"}, 1},
		{Header{Kind: KindCreateModel}, payload{ID: "m", Note: "n"}, 7},
		{Header{Kind: KindCreateModel, Level: 9}, payload{ID: "m", Note: "n"}, 9},
	} {
		b, err := Encode(&c.header, c.payload)
		if err != nil || LevelOf(b) != c.want {
			t.Errorf("%+v needs level %d, %v, want %d", c.payload, LevelOf(b), err, c.want)
		}
		r := wire.NewReader(string(b))
		if h := ReadHeader(&r); h.Kind != c.header.Kind || max(h.Level, 1) != c.want {
			t.Errorf("ReadHeader() = %+v, want kind %d of level %d", h, c.header.Kind, c.want)
		}
		if got, err := Decode[payload](r.Rest()); err != nil || got != c.payload {
			t.Errorf("Decode() = %+v, %v, want %+v", got, err, c.payload)
		}
	}
	if LevelOf(nil) != 0 {
		t.Error("nothing has a level")
	}
}

// The numbers and the names are in logs: after the first release a change of them needs
// a new kind, not a new expectation here.
func TestTransitionBytesAreStable(t *testing.T) {
	b, err := Encode(&Header{Kind: KindTransition, Tenant: "t"}, Transition{ID: "m", Transition: catalogue.Transition{
		To: decision.RegistryChampion, Actor: "a", Metrics: map[string]float64{"auc": 0.5}, BypassGuard: true, Thresholds: guard.DefaultThresholds(),
	}})
	if err != nil {
		t.Fatal(err)
	}
	const want = "\x12\x01t\x00\x00\x00" + `{"id":"m","transition":{"to":"champion","actor":"a","metrics":{"auc":0.5},"bypassGuard":true,` +
		`"thresholds":{"maxAucDrop":0.05,"maxPsi":0.25,"maxErrorRate":0.02,"maxLogLossRise":0.1,"maxMiscalibration":0.25}}}`
	if string(b) != want {
		t.Errorf("Encode() = %q, want %q", b, want)
	}
}
