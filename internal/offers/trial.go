package offers

import (
	"cmp"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
)

// The types of the API that this package fills.
type (
	TrialFigures = api.TrialFigures
	TrialDay     = api.TrialDay
)

// Trial returns the days on which a variant of a trial had an answer, newest first.
func (s *Store) Trial(tenantID, trial string) []TrialDay {
	s.mu.Lock()
	s.era++
	var all []*series
	if t := s.tenants[tenantID]; t != nil {
		for _, one := range t.series {
			if one.offer == trial && trial != "" {
				all = append(all, one)
			}
		}
	}
	s.mu.Unlock()
	slices.SortFunc(all, func(a, b *series) int { return strings.Compare(a.category, b.category) })
	days := []TrialDay{}
	for _, one := range all {
		for _, d := range one.days {
			if d.Responses == 0 { // the silence that counted was taken back
				continue
			}
			at := slices.IndexFunc(days, func(o TrialDay) bool { return o.Date == d.date })
			if at < 0 {
				at = len(days)
				days = append(days, TrialDay{Date: d.date})
			}
			f := Figures{sum: noBasis.tally(Counts{Responses: d.Responses, Positives: d.Positives})}
			f.finish(1)
			days[at].Variants = append(days[at].Variants, TrialFigures{
				Variant: one.category, Samples: f.Responses, Positives: f.Positives, Rate: *f.Rate, CILower: f.CILower, CIUpper: f.CIUpper,
				Repeated: uint64(d.Impressions),
			})
		}
	}
	slices.SortFunc(days, func(a, b TrialDay) int { return cmp.Compare(b.Date, a.Date) })
	return days
}
