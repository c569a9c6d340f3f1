package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"time"
)

func TestOffers(t *testing.T) {
	a := startAPI(t)
	var b strings.Builder
	record := func(n, positives int, offer, channel string, age time.Duration) {
		for i := range n {
			outcome := "dismiss"
			if i < positives {
				outcome = "accept"
			}
			fmt.Fprintf(&b, `,{"customerId":"c%d","offerId":%q,"categoryId":"cards","channelId":%q,"outcome":%q,"timestamp":%q}`,
				i, offer, channel, outcome, time.Now().Add(-age).UTC().Format(time.RFC3339))
		}
	}
	const day = 24 * time.Hour
	record(100, 30, "gold", "web", 2*day)
	record(50, 5, "gold", "mail", day)
	record(40, 20, "gold", "web", 9*day)
	record(60, 6, "blue", "web", 0)
	record(10, 10, "blue", "web", 60*day)
	a.must(200, post, "/api/v1/respond/bulk", a.service, `{"outcomes":[`+b.String()[1:]+`]}`)
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c","outcome":"accept"}`) // of no offer
	var r struct {
		Total, Previous struct {
			Responses int
			Rate      *float64
		}
		Days []struct{ Responses int }
		Data []struct {
			OfferID, Name, CategoryID string
			Responses, Positives      int
			Rate, CILower, CIUpper    float64
			Previous                  struct{ Responses, Positives int }
		}
	}
	a.must(200, get, "/api/v1/offers", a.viewer, "").into(t, &r)
	if r.Total.Responses != 211 || r.Previous.Responses != 40 || len(r.Days) != 7 || r.Days[1].Responses != 50 || len(r.Data) != 2 {
		t.Fatalf("got %+v, want 211 responses, 40 the week before, 50 yesterday, 2 offers", r)
	}
	if g := r.Data[0]; g.OfferID != "gold" || g.Name != "gold" || g.CategoryID != "cards" || g.Responses != 150 || g.Positives != 35 || g.Previous.Positives != 20 ||
		g.CILower > g.Rate || g.Rate > g.CIUpper {
		t.Errorf("the best offer: got %+v, want gold with 35 of 150, 20 of 40 before", g)
	}
	a.must(200, get, "/api/v1/offers?days=92&channelId=web&categoryId=cards&order=name&limit=1", a.viewer, "").into(t, &r)
	if r.Total.Responses != 210 || len(r.Data) != 1 || r.Data[0].OfferID != "blue" || r.Data[0].Responses != 70 {
		t.Errorf("a quarter of the web: got %+v, want 210 responses and blue with 70 first", r)
	}
	var detailed api.OfferReport
	a.must(200, get, "/api/v1/offers?details=true&limit=1", a.viewer, "").into(t, &detailed)
	if all, gold := detailed.Channels, detailed.Data[0]; len(all) != 2 || all[0].Responses != 160 || len(gold.Channels) != 2 || gold.Channels[1].ChannelID != "mail" || len(gold.Days) != 7 {
		t.Errorf("details: got %+v, want 160 responses of the web, and gold with web, mail and 7 days", detailed)
	}
	a.must(200, get, "/api/v1/offers", a.stranger, "").into(t, &r)
	if r.Total.Responses != 0 || r.Total.Rate != nil || len(r.Data) != 0 {
		t.Errorf("another tenant: got %+v, want nothing", r)
	}
	for _, query := range []string{"days=0", "days=93", "days=x", "order=luck", "details=x", "limit=101", "cursor=x", "channelId=" + strings.Repeat("x", 256)} {
		a.must(400, get, "/api/v1/offers?"+query, a.viewer, "")
	}
	a.must(403, get, "/api/v1/offers", a.service, "")
}
