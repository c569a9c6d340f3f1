package machine

import (
	"github.com/praetor-engine/praetor/internal/command"
)

var checkCommands = []declared{
	on(command.KindDigest, applyDigest, unaudited("changes nothing")),
	on(command.KindCheck, applyCheck, unaudited("changes nothing")),
	on(command.KindReport, applyReport, unaudited("changes nothing")),
}

// applyCheck marks the place in the log at which the digests are compared.
func applyCheck(m *Machine, ctx *entryContext, _ string, c command.Check) (Nothing, error) {
	if m.local.Checker == nil || !m.local.Checker.Wants() {
		return Nothing{}, nil
	}
	d, err := applyDigest(m, ctx, "", Nothing{})
	if err == nil {
		m.local.Checker.Mark(d, c.Members)
	}
	return Nothing{}, err
}

// applyReport takes a node's digest into account.
func applyReport(m *Machine, _ *entryContext, _ string, c command.Report) (Nothing, error) {
	if m.local.Checker != nil {
		m.local.Checker.Report(c.Index, c.Node, c.Digest)
	}
	return Nothing{}, nil
}
