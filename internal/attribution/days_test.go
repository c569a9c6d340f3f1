package attribution

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

const aDay = 24 * hourMillis

// A reward counts on the day of the exposure that it is credited to, whenever it comes, and
// moves when a later exposure takes it over.
func TestDays(t *testing.T) {
	tr := NewTracker(Rules{Window: 3 * aDay})
	tr.CountDays(10 * aDay)
	tr.Expose("a", Exposure{At: 10 * aDay, Variant: 1}, 10*aDay)
	tr.Expose("b", Exposure{At: 10*aDay + 5, Variant: 1}, 10*aDay+5)
	tr.Expose("c", Exposure{At: 10*aDay + 6, Holdout: true}, 10*aDay+6)
	tr.Reward("a", Reward{At: 12*aDay + 9}, 12*aDay+9)
	want := []OfDay{{10, 0, true, 1, 0, false}, {10, 1, false, 2, 1, false}}
	if got := tr.Table(0).Days(); !slices.Equal(got, want) {
		t.Errorf("days %+v, want %+v", got, want)
	}
	before := tr.Table(0)
	tr.Expose("a", Exposure{At: 12 * aDay, Variant: 2}, 13*aDay) // late, and nearer to the reward
	want = []OfDay{{10, 0, true, 1, 0, false}, {10, 1, false, 2, 0, false}, {12, 2, false, 1, 1, false}}
	if got := tr.Table(0).Days(); !slices.Equal(got, want) {
		t.Errorf("days %+v, want %+v", got, want)
	}
	if before.Days()[1].Rewards != 1 {
		t.Error("a copy of the table changes with it")
	}
	again, err := DecodeTracker(tr.rules, string(tr.Append(nil)))
	if err != nil || !reflect.DeepEqual(again.table, tr.table) || again.Digest() != tr.Digest() {
		t.Errorf("another tracker was read: %v", err)
	}
}

// A tracker that has counted exposures without their days begins with the first whole day,
// and one that counts none has the bytes that builds write which know no days.
func TestDaysOfATrackerThatHadNone(t *testing.T) {
	tr := NewTracker(Rules{Window: 3 * aDay})
	tr.Expose("a", Exposure{At: 10 * aDay}, 10*aDay)
	plain := tr.Append(nil)
	tr.CountDays(10 * aDay)
	tr.Expose("b", Exposure{At: 11 * aDay}, 11*aDay)
	tr.Reward("a", Reward{At: 11 * aDay}, 11*aDay)
	tr.Expose("c", Exposure{At: 12 * aDay}, 12*aDay)
	if got, want := tr.Table(0).Days(), []OfDay{{12, 0, false, 1, 0, false}}; !slices.Equal(got, want) {
		t.Errorf("days %+v, want %+v", got, want)
	}
	old, err := DecodeTracker(tr.rules, string(plain))
	if err != nil || old.table.days != nil || old.Table(0).Days() != nil {
		t.Errorf("a tracker without days was read with some: %v", err)
	}
}

func TestOldDaysGo(t *testing.T) {
	tr := NewTracker(Rules{Window: aDay})
	tr.CountDays(0)
	for day := range int64(MaxDays + 10) {
		for i := range 3 {
			tr.Expose(fmt.Sprint(day, i), Exposure{At: day * aDay, Variant: uint16(i)}, day*aDay)
		}
	}
	tr.Expose("late", Exposure{At: (MaxDays + 9) * aDay}, (MaxDays+9)*aDay)
	days := tr.Table(0).Days()
	if len(days) != 3*MaxDays || days[0].Date != 10 || days[len(days)-1].Date != decision.Date(MaxDays+9) {
		t.Errorf("%d places from day %d on, want %d from day 10 on", len(days), days[0].Date, 3*MaxDays)
	}
}
