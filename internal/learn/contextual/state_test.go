package contextual

import (
	"runtime"
	"testing"
	"unsafe"
	"weak"

	"github.com/praetor-engine/praetor/internal/learn"
)

func TestLoadReleasesTheState(t *testing.T) {
	l, _ := taught(t, `{}`, 50)
	state := string(l.AppendState(nil))
	memory := weak.Make(unsafe.StringData(state))
	loaded, err := Load(learn.Spec{}, state)
	if runtime.GC(); memory.Value() != nil {
		t.Error("the learner retains its binary state, which Bytes does not count")
	}
	runtime.KeepAlive(must(t, loaded, err))
}
