// Package decision holds the domain's words: models, outcomes, feature rows,
// ids, roles, and the one error type. Of this module it imports only api and hash,
// so every other package may import it.
package decision
