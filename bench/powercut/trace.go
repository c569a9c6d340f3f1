package powercut

import (
	"encoding/hex"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// strace returns what is put before a command, so that its calls are added to a file. The
// command stays the child of who starts it.
func strace(file string) []string {
	return []string{
		"strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--quiet=attach", "--signal=none",
		"--decode-fds=path", "-xx", "--string-limit=16777216", "--output-append-mode", "--output=" + file,
		"--trace=openat,mkdirat,unlinkat,?renameat,renameat2,linkat,write,pwrite64,ftruncate,fsync,fdatasync,copy_file_range",
		"--inject=copy_file_range:error=ENOSYS", // Go then copies with write, which shows the bytes
	}
}

// disk is a directory as the calls of a trace change it. It begins empty.
type disk struct {
	path  string
	root  *inode
	files map[string]*openFile // by descriptor

	ignoreSync func(path string) bool // as if the program did not make the call; may be nil
	changed    func(call string)      // called after each change and each sync
	sent       func(data string)      // called before each write to a socket
}

type openFile struct {
	*inode
	offset  int
	appends bool
}

// call is a system call that has begun.
type call struct {
	name    string
	args    []string
	changes int // of its file, when it began
}

var (
	begins = regexp.MustCompile(`^(\w+)\(`)
	result = regexp.MustCompile(`\) += (-?\d+|\?)[^=]*$`)
)

// replay makes the calls of a trace. strace writes a call in two lines when another thread
// comes between its begin and its end.
func (d *disk) replay(trace string) error {
	d.root, d.files = newDirectory(), map[string]*openFile{}
	calls := map[string]call{} // by thread
	for line := range strings.Lines(trace) {
		thread, text, _ := strings.Cut(line, " ")
		text = strings.TrimSuffix(strings.TrimSpace(text), " <unfinished ...>")
		end := result.FindStringSubmatch(text[strings.LastIndexByte(text, '"')+1:])
		if end != nil {
			text = strings.TrimSuffix(text, end[0])
		}
		if m := begins.FindStringSubmatch(text); m != nil {
			calls[thread] = d.begin(m[1], strings.Split(text[len(m[0]):], ", "))
		}
		if end == nil || end[1] == "?" || end[1] == "-1" {
			continue
		}
		if err := d.end(calls[thread], end[1]); err != nil {
			return err
		}
	}
	return nil
}

func (d *disk) begin(name string, args []string) call {
	c := call{name: name, args: args}
	fd, path := descriptor(args[0])
	if name == "write" && strings.HasPrefix(path, "socket:") {
		d.sent(unquote(args[1]))
	} else if f := d.files[fd]; f != nil {
		c.changes = len(f.changes)
	}
	return c
}

// end makes a call that has succeeded.
func (d *disk) end(c call, result string) error {
	fd, path := descriptor(c.args[0])
	byName := strings.HasSuffix(strings.TrimSuffix(c.name, "2"), "at")
	if byName {
		path = c.path(0)
	}
	if !strings.HasPrefix(path+"/", d.path+"/") {
		return nil
	}
	path = strings.TrimPrefix(path, d.path)
	dir, name, file := d.find(filepath.Dir(path)), filepath.Base(path), d.find(path)
	f := d.files[fd]
	if byName && dir == nil || !byName && f == nil {
		return fmt.Errorf("powercut: %s %s: the trace does not show where the file came from", c.name, path)
	}
	switch c.name {
	case "openat":
		flags := c.args[2]
		changes := strings.Contains(flags, "O_CREAT") || strings.Contains(flags, "O_TRUNC")
		if file == nil {
			if file = new(inode); changes { // else another thread has just removed it
				dir.rename("", name, file)
			}
		} else if strings.Contains(flags, "O_TRUNC") {
			file.truncate(0)
		}
		d.files[result] = &openFile{inode: file, appends: strings.Contains(flags, "O_APPEND")}
		if !changes {
			return nil
		}
	case "mkdirat":
		dir.rename("", name, newDirectory())
	case "unlinkat":
		dir.rename(name, "", nil)
	case "linkat", "renameat", "renameat2":
		to := strings.TrimPrefix(c.path(2), d.path)
		target := d.find(filepath.Dir(to))
		if c.name == "linkat" {
			name = ""
		} else if target != dir {
			dir.rename(name, "", nil)
			name = ""
		}
		target.rename(name, filepath.Base(to), file)
	case "write":
		if f.appends {
			f.offset = len(f.now.bytes)
		}
		f.write(f.offset, unquote(c.args[1])[:number(result)])
		f.offset += number(result)
	case "pwrite64":
		f.write(number(c.args[3]), unquote(c.args[1])[:number(result)])
	case "ftruncate":
		f.truncate(number(c.args[1]))
	case "fsync", "fdatasync":
		if d.ignoreSync == nil || !d.ignoreSync(path) {
			f.sync(c.changes)
		}
	}
	d.changed(c.name + " " + path)
	return nil
}

// find returns the file at a path below the root; nil: there is none.
func (d *disk) find(path string) *inode {
	n := d.root
	for name := range strings.SplitSeq(path, "/") {
		if n != nil && name != "" && name != "." {
			n = n.now.names[name]
		}
	}
	return n
}

// path returns the path that two arguments give: a directory and a name.
func (c call) path(first int) string {
	name := unquote(c.args[first+1])
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	_, dir := descriptor(c.args[first])
	return filepath.Join(dir, name)
}

// descriptor reads an argument such as 7<path>.
func descriptor(arg string) (fd, path string) {
	fd, path, _ = strings.Cut(arg, "<")
	path, _, _ = strings.Cut(path, ">")
	return fd, unquote(path)
}

// unquote and number take strace's syntax on trust: the tests compare the end of each replay
// with the real directory.
func unquote(arg string) string {
	b, _ := hex.DecodeString(strings.ReplaceAll(strings.Trim(arg, `"`), `\x`, ""))
	return string(b)
}

func number(arg string) int {
	n, _ := strconv.Atoi(arg)
	return n
}
