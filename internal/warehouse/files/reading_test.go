package files

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/warehouse"
)

var march = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

// reading reads two files for a cmab with the numeric reward order, a window of a day and the context device.
func reading(t *testing.T, exposures, rewards string, change ...func(*warehouse.Limits)) (attribution.Reading, error) {
	t.Helper()
	r := testRequest(t)
	space, err := factorial.New(factorial.Definition{
		Design:  r.Space.Design,
		Context: []factorial.Factor{{Name: "device", Type: factorial.String, Levels: []factorial.Value{factorial.StringOf("m"), factorial.StringOf("d")}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	r.Space, r.Reward, r.Contextual, r.Rules = space, "order", true, attribution.Rules{Window: dayMillis, Numeric: true}
	r.Start, r.Now = march.UnixMilli(), march.AddDate(0, 0, 30).UnixMilli()
	name := "r.csv"
	if strings.HasPrefix(rewards, "PAR1") {
		name = "r.parquet"
	}
	s := source(folder(t, map[string]string{"acme/e.csv": exposures, "acme/" + name: rewards}), "e.csv", name)
	s.options.Limits = warehouse.DefaultLimits()
	for _, f := range change {
		f(&s.options.Limits)
	}
	table, err := s.Observations(context.Background(), r)
	if err != nil {
		return attribution.Reading{}, err
	}
	return table.Reading, nil
}

func parquetOf[R any](t *testing.T, rows ...R) string {
	t.Helper()
	var b bytes.Buffer
	if err := parquet.Write(&b, rows); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

const (
	shownAtTen   = "anonymous_id,timestamp,v,device\nu,2026-03-02 10:00,a,m\n"
	boughtAtNoon = "anonymous_id,timestamp,name,value\nu,2026-03-02 12:00,order,5\n"
)

func TestTextsForNullAreNoIDs(t *testing.T) {
	for _, null := range []string{"", `\N`, "NA", "NULL"} {
		row := fmt.Sprintf("u,2026-03-02 12:00,5,%s,%[1]s\n", null)
		if got, err := reading(t, shownAtTen, "anonymous_id,timestamp,value,idempotency_key,optimization_id\n"+row+row); err != nil || got.Credited != 2 {
			t.Errorf("%q: got %+v, %v; want both rewards", null, got, err)
		}
	}
}

func TestTooManyContextsAreRefused(t *testing.T) {
	_, err := reading(t, shownAtTen+"w,2026-03-02 10:00,a,d\n", boughtAtNoon, func(l *warehouse.Limits) { l.MaxCells = 1 })
	if err == nil || !strings.Contains(err.Error(), "fewer context factors") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestEveryRewardIsAccountedFor(t *testing.T) {
	got, err := reading(t, shownAtTen+"old,2025-01-01 10:00,a,m\n", `anonymous_id,timestamp,name,value,idempotency_key
a,2026-03-02 12:00,order,5,
u,2026-03-02 12:00,order,5,k
u,2026-03-02 12:01,order,5,k
u,2026-03-02 09:00,order,5,
u,2026-03-04 09:00,order,5,
u,2025-03-04 09:00,order,5,
u,2026-03-02 12:00,visit,5,
y,2026-03-02 12:00,order,5,
z,2026-03-02 12:00,order,5,
`)
	want := attribution.Reading{ExposureRows: 2, Exposures: 1, RewardRows: 9, Credited: 1, NoExposure: 3, BeforeExposure: 1, AfterWindow: 1, Duplicates: 1, Other: 1, OutOfTime: 1}
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestWhatIsMisreadIsRefusedOrWarnedOf(t *testing.T) {
	type dated struct {
		ID string `parquet:"anonymous_id"`
		At int32  `parquet:"timestamp,date"`
	}
	type floating struct {
		ID float32 `parquet:"anonymous_id"`
		At string  `parquet:"timestamp"`
	}
	shown := func(from, to string) string { return strings.ReplaceAll(shownAtTen, from, to) }
	bought := func(from, to string) string { return strings.ReplaceAll(boughtAtNoon, from, to) }
	for name, tc := range map[string]struct{ exposures, rewards, refusal, warning string }{
		"dates":          {shownAtTen, bought(" 12:00", ""), "a date without a time", ""},
		"dates, cast":    {shownAtTen, bought("12:00", "00:00:00"), "a date without a time", ""},
		"dates, Parquet": {shownAtTen, parquetOf(t, dated{"u", int32(march.UnixMilli()/dayMillis + 1)}), "a date without a time", ""},
		"some dates":     {shownAtTen, boughtAtNoon + "u,2026-03-02,order,5\n", "", "1 rewards have a date without a time"},
		"dates in both":  {shown(" 10:00", ""), bought(" 12:00", ""), "", "windows begin at midnight"},
		"Value":          {shownAtTen, bought("value", "Value"), `(not read: ["Value"])`, ""},
		"amount":         {shownAtTen, bought("value", "amount"), `(not read: ["amount"]); name its column in column_mapping`, ""},
		"no amounts":     {shownAtTen, "anonymous_id,timestamp\nu,2026-03-02 12:00\n", "", "each reward counts as 1"},
		"Name":           {shownAtTen, bought("name", "Name"), "", `the column "Name" is not read`},
		"Order":          {shownAtTen, boughtAtNoon + "u,2026-03-02 12:00,Order,5\n", "", "differs in case or spaces"},
		"seconds":        {shownAtTen, bought("2026-03-02 12:00", fmt.Sprint(march.Unix()+36*3600)), "", "timestamp_unit"},
		"future":         {shownAtTen, bought("2026", "2027"), "", "their times are in the future"},
		"other ids":      {shownAtTen, bought("\nu,", "\nU,"), "", "no visitor has both"},
		"float ids":      {shownAtTen, parquetOf(t, floating{20_000_001, "2026-03-02 12:00"}), "", "lost digits"},
		"CR":             {shownAtTen, bought("\n", "\r"), "CR alone", ""},
		"Device":         {shown("device", "Device"), boughtAtNoon, "", `the column "Device" is not read`},
		"no context":     {shown("device", "screen"), boughtAtNoon, "", `"device" has no column`},
		"unknown levels": {shown(",m\n", ",M\n"), boughtAtNoon, "", "no level of the context factor"},
	} {
		got, err := reading(t, tc.exposures, tc.rewards)
		if (err != nil) != (tc.refusal != "") || !strings.Contains(fmt.Sprint(err), tc.refusal) || !strings.Contains(strings.Join(got.Warnings, "\n"), tc.warning) {
			t.Errorf("%s: got %q, %v, want %q", name, got.Warnings, err, tc.refusal+tc.warning)
		}
	}
}

// A shop with regular buyers, buyers who saw nothing, other events and a few odd devices. Times
// that are cut to the hour or to a local date lose rewards, and are not at midnight UTC.
func TestWarningsComeOnlyWhenRewardsAreLost(t *testing.T) {
	const runs = 20
	for name, tc := range map[string]struct {
		stamp func(time.Time) time.Time
		want  int
	}{
		"right":       {func(at time.Time) time.Time { return at }, 0},
		"hours":       {func(at time.Time) time.Time { return at.Truncate(time.Hour) }, runs},
		"local dates": {func(at time.Time) time.Time { return at.Add(time.Hour).Truncate(24 * time.Hour).Add(-time.Hour) }, runs},
	} {
		rng, warned := rand.New(rand.NewPCG(1, 2)), 0
		sometime := func() time.Time { return march.Add(time.Duration(rng.Int64N(28*86400)) * time.Second) }
		for range runs {
			e, r := []byte("anonymous_id,timestamp,v,device\n"), []byte("anonymous_id,timestamp,name,value\n")
			for i := range 1000 {
				buy := func(chance float64, at time.Time, name string) {
					if rng.Float64() < chance {
						r = fmt.Appendf(r, "v%d,%d,%s,5\n", i, tc.stamp(at).UnixMilli(), name)
					}
				}
				if at := sometime(); i%5 > 0 {
					device := []string{"m", "d", ""}[i%3]
					if rng.Float64() < 0.01 {
						device = "watch"
					}
					e = fmt.Appendf(e, "v%d,%d,a,%s\n", i, at.UnixMilli(), device)
					buy(0.15, at.Add(time.Duration(rng.ExpFloat64()*float64(10*time.Minute))), "order")
				}
				buy(0.3, sometime(), "order")
				buy(0.3, sometime(), "visit")
			}
			got, err := reading(t, string(e), string(r))
			if err != nil {
				t.Fatal(err)
			}
			warned += min(len(got.Warnings), 1)
		}
		if warned != tc.want {
			t.Errorf("%s: got warnings in %d of %d runs, want %d", name, warned, runs, tc.want)
		}
	}
}
