package evaluate

import (
	"cmp"
	"strings"
)

// customer returns who the decision was for, empty if that is not known. Clients send
// "anonymous" for visitors who have nothing else in common.
func (d *Decision) customer() string {
	if strings.EqualFold(d.CustomerID, "anonymous") {
		return ""
	}
	return d.CustomerID
}

// audience describes the customers of a log. A decision without one is a customer of its own.
type audience struct {
	customers int
	// equal is how many customers of equal size they are worth, (Σn)²/Σn².
	equal float64
	// largest is the customer with the most decisions, and share its part of all.
	largest string
	share   float64
}

// numberCustomers sets the Customer of the decisions' samples.
func numberCustomers(decisions []Decision, samples []Sample) (a audience) {
	numbers := map[string]int{}
	var sizes []float64
	for i := range decisions {
		id := decisions[i].customer()
		number := numbers[id]
		if number == 0 {
			sizes = append(sizes, 0)
			if number = len(sizes); id != "" {
				numbers[id] = number
			}
		}
		samples[i].Customer = number
		sizes[number-1]++
		if share := sizes[number-1] / float64(len(decisions)); share > a.share {
			a.largest, a.share = id, share
		}
	}
	a.customers = len(sizes)
	a.equal, _ = effective(sizes)
	return a
}

// byCustomer returns the same ratio with one term for each customer, and their numbers of samples.
func (r *ratio) byCustomer(samples []Sample) (sums *ratio, sizes []float64) {
	n := 0
	for i := range samples {
		n = max(n, samples[i].Customer)
	}
	sums, sizes = &ratio{make([]float64, n), make([]float64, n)}, make([]float64, n)
	for i := range samples {
		c := cmp.Or(samples[i].Customer, len(sizes)+1) - 1
		if c == len(sizes) {
			sums.u, sums.v, sizes = append(sums.u, 0), append(sums.v, 0), append(sizes, 0)
		}
		sums.u[c] += r.u[i]
		sums.v[c] += r.v[i]
		sizes[c]++
	}
	return sums, sizes
}

// fewCustomers allows for the error of a variance from k equal customers: at 95 %, Student's
// (t/z)² is about 1 + fewCustomers/k.
const fewCustomers = 3

// designEffect returns by how much the variance of the ratio is above that of independent
// decisions; sums and sizes are those of byCustomer. The package's comment has the formula.
func (r *ratio) designEffect(sums *ratio, sizes []float64) float64 {
	if len(sizes) == len(r.u) {
		return 1
	}
	n, value := float64(len(r.u)), r.value()
	equal, _ := effective(sizes)
	var within, between float64
	for i := range r.u {
		e := r.u[i] - value*r.v[i]
		within += e * e / (1 - 1/n)
	}
	for c, size := range sizes {
		if e := sums.u[c] - value*sums.v[c]; size < n {
			between += e * e / (1 - size/n)
		}
	}
	alwaysTheSame := n / equal
	if within == 0 {
		return alwaysTheSame
	}
	effect := between / within * (1 + fewCustomers/equal)
	effect += max(alwaysTheSame-effect, 0) / equal
	return max(effect, 1)
}
