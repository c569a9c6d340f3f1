package main

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

func TestRevokeShowsWhatTheKeyMade(t *testing.T) {
	clearEnvironment(t)
	c, url, admin := runningEngine(t)
	create := func(by *client.Client, name string) api.Key {
		k, err := by.Keys.Create(t.Context(), api.NewKey{Name: name, Role: "admin"})
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	maker := create(c, "maker")
	ofMaker, err := client.New(client.DefaultConfig(url, maker.Secret))
	if err != nil {
		t.Fatal(err)
	}
	defer ofMaker.Close()
	child := create(ofMaker, "child")
	for _, tc := range []struct{ line, key, want string }{
		{"keys revoke " + maker.ID, admin, child.ID},
		{"keys made " + maker.ID + " --json", admin, child.ID},
		{"keys revoke " + child.ID, child.Secret, "praetor keys made " + child.ID}, // it cannot ask any more
		{"keys made " + maker.ID, admin, "no key and no webhook"},
	} {
		if code, out, errs := command(t, tc.line+" --key "+tc.key+" --url "+url); code != exitOK || !strings.Contains(out+errs, tc.want) {
			t.Errorf("%s: got exit code %d, %s%s, want %q", tc.line, code, out, errs, tc.want)
		}
	}
}
