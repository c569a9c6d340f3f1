package objectstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/praetor-engine/praetor/internal/objectstore/s3test"
)

func open(t *testing.T, location string) Store {
	t.Helper()
	s, err := Open(location)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A directory and a bucket do the same.
func TestStore(t *testing.T) {
	for name, location := range map[string]string{
		"directory": filepath.Join(t.TempDir(), "a", "b"), "bucket": "s3://models", "prefix": "s3://models/a/b/",
	} {
		t.Run(name, func(t *testing.T) {
			s3test.Serve(t, "models") // an empty bucket for each
			s := open(t, location)
			names := func(prefix string, want ...string) {
				t.Helper()
				list, err := s.List(t.Context(), prefix)
				var got []string
				for _, o := range list {
					got = append(got, o.Name)
					if time.Since(o.Modified).Abs() > time.Hour || o.Size == 0 {
						t.Errorf("%+v: want its size and time", o)
					}
				}
				if err != nil || !slices.Equal(got, want) {
					t.Fatalf("List(%q) = %v, %v, want %v", prefix, got, err, want)
				}
			}
			names("")
			large := make([]byte, 17<<20) // two parts
			_, _ = rand.NewChaCha8([32]byte{1}).Read(large)
			for name, b := range map[string][]byte{"large": large, "day=1/x.parquet": []byte("one"), "day=1.old": []byte("two"), "large ä+%": []byte("three")} {
				// A reader that cannot seek, as a backup is.
				if err := s.Put(t.Context(), name, io.MultiReader(bytes.NewReader(b)), int64(len(b))); err != nil {
					t.Fatal(err)
				}
				from, err := s.Get(t.Context(), name)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(from)
				if err = errors.Join(err, from.Close()); err != nil || !bytes.Equal(got, b) {
					t.Fatalf("%s: got %d bytes, %v, want the %d that were put", name, len(got), err, len(b))
				}
			}
			names("", "day=1.old", "day=1/x.parquet", "large", "large ä+%")
			names("day=1/", "day=1/x.parquet")
			names("large ", "large ä+%")

			for what, from := range map[string]io.Reader{"short": strings.NewReader("ha"), "failing": iotest.ErrReader(io.ErrClosedPipe)} {
				if err := s.Put(t.Context(), "half", from, 1000); err == nil {
					t.Errorf("Put of a %s reader succeeded", what)
				}
			}
			names("half")
			canceled, cancel := context.WithCancel(t.Context())
			cancel()
			if err := s.Put(canceled, "late", strings.NewReader("late"), 4); !errors.Is(err, context.Canceled) {
				t.Errorf("Put after the context's end: got %v", err)
			}

			for range 2 {
				if err := s.Delete(t.Context(), "large"); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := s.Get(t.Context(), "large"); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("Get after Delete: got %v, want ErrNotExist", err)
			}
			for _, bad := range []string{"", ".", "../x", "/x", "a//b"} {
				if err := s.Put(t.Context(), bad, strings.NewReader("x"), 1); !errors.Is(err, fs.ErrInvalid) {
					t.Errorf("Put(%q): got %v, want ErrInvalid", bad, err)
				}
			}
		})
	}
}

// What a process left that was killed goes with a later Put; what another one writes stays.
func TestAbandonedParts(t *testing.T) {
	dir := t.TempDir()
	old := time.Now().Add(-25 * time.Hour)
	for _, name := range []string{".a.1.part", ".b.2.part"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("half"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chtimes(filepath.Join(dir, ".a.1.part"), old, old); err != nil {
		t.Fatal(err)
	}
	if err := open(t, dir).Put(t.Context(), "c", strings.NewReader("c"), 1); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 2 || entries[0].Name() != ".b.2.part" {
		t.Errorf("got %v, %v, want .b.2.part and c", entries, err)
	}
}

// A directory that is gone may be on a volume that is not mounted. A new one would be on another disk.
func TestADirectoryThatIsGoneIsNotMadeAgain(t *testing.T) {
	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "new")} {
		s := open(t, dir)
		put := func() error { return s.Put(t.Context(), "a/b", strings.NewReader("c"), 1) }
		if filepath.Base(dir) == "new" && put() != nil {
			t.Fatal("the first Put does not make the directory")
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		if err := put(); err == nil || !strings.Contains(err.Error(), "mount") {
			t.Errorf("Put() = %v, want an error that names the volume", err)
		}
		if err := errors.Join(os.MkdirAll(dir, 0o700), put()); err != nil {
			t.Errorf("with the directory back: %v", err)
		}
	}
}

// Who reads an error in the log knows what to change.
func TestErrorsNameTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		location, variable, value string
		want                      []string
	}{
		"no bucket":      {"s3://others/a", "", "", []string{"s3://others/a/", "NoSuchBucket", "make the bucket"}},
		"wrong secret":   {"s3://models", "AWS_SECRET_ACCESS_KEY", "wrong", []string{"SignatureDoesNotMatch", "correct AWS_SECRET_ACCESS_KEY"}},
		"no credentials": {"s3://models", "AWS_ACCESS_KEY_ID", "", []string{"no credentials", "AWS_SHARED_CREDENTIALS_FILE"}},
	} {
		t.Run(name, func(t *testing.T) {
			s3test.Serve(t, "models")
			if c.variable != "" {
				t.Setenv(c.variable, c.value)
			}
			s := open(t, c.location)
			_, listing := s.List(t.Context(), "")
			for what, err := range map[string]error{"List": listing, "Put": s.Put(t.Context(), "x", strings.NewReader("x"), 1)} {
				if err == nil {
					t.Fatalf("%s succeeded", what)
				}
				for _, want := range c.want {
					if !strings.Contains(err.Error(), want) {
						t.Errorf("%s: got %v, want %q in it", what, err, want)
					}
				}
			}
		})
	}
	for _, location := range []string{"", "s3://", "s3:///a"} {
		if _, err := Open(location); err == nil {
			t.Errorf("Open(%q) succeeded", location)
		}
	}
	t.Setenv("AWS_ENDPOINT_URL_S3", "minio:9000")
	if _, err := Open("s3://models"); err == nil || !strings.Contains(err.Error(), "AWS_ENDPOINT_URL") {
		t.Errorf("an address without a scheme: got %v", err)
	}
}

// Credentials come from a file, too, and new ones in it need no restart.
func TestCredentialsFile(t *testing.T) {
	s3test.Serve(t, "models")
	file := filepath.Join(t.TempDir(), "credentials")
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	s := open(t, "s3://models")
	for _, c := range []struct {
		secret string
		ok     bool
	}{{"old", false}, {s3test.Secret, true}} {
		text := "[default]\naws_access_key_id = " + s3test.KeyID + "\naws_secret_access_key = " + c.secret + "\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := s.List(t.Context(), ""); (err == nil) != c.ok {
			t.Errorf("with the secret %q: got %v", c.secret, err)
		}
	}
}

func TestSplit(t *testing.T) {
	for location, want := range map[string][2]string{
		"s3://models/a/x.backup": {"s3://models/a/", "x.backup"}, "x.backup": {"", "x.backup"}, "/x": {"/", "x"},
	} {
		if store, name := Split(location); store != want[0] || name != want[1] {
			t.Errorf("Split(%q) = %q, %q, want %q", location, store, name, want)
		}
	}
}
