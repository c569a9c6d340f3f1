package httpapi

import (
	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/offers"
)

// defaultOfferDays is how many days a report on offers has when none are asked for.
const defaultOfferDays = 7

// offerReport is a report with a page of its offers.
type offerReport struct {
	*offers.Report
	list[*offers.Offer]
}

// listOffers answers with what customers answered to each offer.
func (s *Server) listOffers(rq *request) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	var q offers.Query
	if q.Days, err = rq.queryWhole("days", defaultOfferDays, 1, offers.MaxDays); err != nil {
		return err
	}
	if q.ChannelID, err = rq.queryText("channelId"); err != nil {
		return err
	}
	if q.CategoryID, err = rq.queryText("categoryId"); err != nil {
		return err
	}
	order, err := rq.queryChoice("order", offers.Orders())
	if err != nil {
		return err
	}
	q.Order = offers.Order(order)
	if q.Details, err = rq.flag("details", false); err != nil {
		return err
	}
	r, err := s.engine.Monitoring.Offers(rq.tenant(), q, p, s.clusterTime())
	if err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusOK, offerReport{r.Report, listed(p, r.List)})
}
