package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
)

// Below its level an erasure is applied as the builds before apply it.
func TestErasureUncountsFromItsLevelOn(t *testing.T) {
	for level, want := range map[uint8]int64{command.LevelUncount - 1: 2, command.LevelUncount: 1} {
		l := newLogless(t)
		settings := catalogue.Settings{Pepper: "00", MaxHistoryRows: 1000, MaxHistoryDays: 400, MaxSummaryCustomers: 1000, MaxAnswerBytes: 1 << 20, Level: level}
		replies := l.apply(
			encode(t, command.KindSetSettings, "", command.SetSettings{Settings: settings}),
			encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}),
			recordOf(command.Header{Tenant: "t1"}, outcome("click", "c1", "o1"), outcome("click", "c2", "o1")),
		)
		l.apply(encode(t, command.KindEraseCustomer, "t1", command.EraseCustomer{CustomerID: "c1"}))
		if got := l.m.History.Count(l.m.tenants["t1"].Ordinal); got != want {
			t.Errorf("level %d: got %d interactions after %v, want %d", level, got, replies, want)
		}
	}
}
