package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestAnErrorOfTheDatabaseIsSmall(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	err := fault(t.Context(), "", &pgconn.PgError{Code: long, Message: long, Detail: long})
	if cause := new(*pgconn.PgError); len(err.Error()) > 1000 || !errors.As(err, cause) || (*cause).Detail != "" {
		t.Errorf("got an error of %d bytes, or one with its details", len(err.Error()))
	}
}
