package scorecard

// Steps of learn.CostView, measured with the largest cards.
const (
	ruleSteps   = 8
	searchSteps = 24 // of a binary search among short texts
	searchBytes = 6  // of a long text make one more step of that search
	scanBytes   = 2  // that contains reads in a step, at worst
)

// cost is what the time of a score depends on.
type cost struct {
	rules    int // steps of all
	lookup   int // steps of one value
	run      int // the most rules that one value can find
	operands int // in all indexes
	scans    int // the rules with contains
}

func costOf(fields []fieldRules) (c cost) {
	for i := range fields {
		f := &fields[i]
		for _, r := range f.rules {
			c.rules += ruleSteps
			if r.op == opContains || r.op == opStartsWith {
				c.rules += searchSteps + len(r.text)/searchBytes
			}
			if r.op == opContains {
				c.scans++
			}
		}
		for _, e := range f.texts {
			c.lookup = max(c.lookup, searchSteps+len(e.operand)/searchBytes)
		}
		c.run = max(c.run, f.texts.longestRun()+f.numbers.longestRun())
		c.operands += len(f.texts) + len(f.numbers)
	}
	return c
}

// Cost implements learn.CostView.
func (s *Scorecard) Cost(values, text int) int64 {
	c := &s.cost
	return int64(c.rules+values*c.lookup+min(values*c.run, c.operands)) + int64(c.scans)*int64(text)/scanBytes
}
