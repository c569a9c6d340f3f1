package generator

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestLateOutcomesMustBeJoined(t *testing.T) {
	for _, joined := range []bool{true, false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"decisionId":"d1","joined":%t}`, joined)
		}))
		t.Cleanup(server.Close)
		l := Load{Addr: server.Listener.Addr().String(), Conns: 1, Units: OneUnit, Dial: DialLate("key")}
		for range lateBy + 1 {
			l.Requests = append(l.Requests, PrepareRequest("/", "key", nil))
		}
		if _, err := l.Once(t.Context(), time.Hour); (err == nil) != joined {
			t.Errorf("joined %t: got error %v", joined, err)
		}
	}
}
