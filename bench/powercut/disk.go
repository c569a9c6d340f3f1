// Package powercut finds what a power cut can leave of a process's files. strace records the
// system calls of a real node; a model of a disk replays them, and knows after each call what
// was synced and what was not. The tests start a node from each of these states.
//
// The model promises what POSIX does and no more: the sync of a file saves its bytes, the sync
// of a directory its names. The method is that of Pillai et al., "All File Systems Are Not
// Created Equal", OSDI 2014.
package powercut

import (
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// loss says what a power cut does to all that was not synced.
type loss string

const (
	loseAll     loss = "all"
	loseBytes   loss = "bytes" // names stay: a journal has them before the files' content
	loseSome    loss = "some"  // random sectors of each file, the last changes of each directory
	loseNothing loss = "nothing"
)

// sector is how many bytes a disk writes as a whole.
const sector = 512

// inode is a file or a directory.
type inode struct {
	now, synced content
	changes     []change
	durable     int // how many of the changes are in synced
}

// content is the bytes of a file, or the names of a directory.
type content struct {
	bytes []byte
	names map[string]*inode // nil: a file
}

// change reaches the disk as a whole or not at all.
type change func(*content)

func newDirectory() *inode {
	return &inode{now: content{names: map[string]*inode{}}, synced: content{names: map[string]*inode{}}}
}

func (n *inode) change(c change) {
	c(&n.now)
	n.changes = append(n.changes, c)
}

func (c *content) extend(size int) {
	c.bytes = append(c.bytes, make([]byte, max(0, size-len(c.bytes)))...)
}

func (n *inode) truncate(size int) {
	n.change(func(c *content) {
		c.extend(size)
		c.bytes = c.bytes[:size]
	})
}

func (n *inode) write(offset int, data string) {
	for data != "" {
		at, part := offset, data[:min(len(data), sector-offset%sector)]
		n.change(func(c *content) {
			c.extend(at + len(part))
			copy(c.bytes[at:], part)
		})
		offset, data = offset+len(part), data[len(part):]
	}
}

// rename removes one name of a directory and adds another, in one step. Either may be empty.
func (n *inode) rename(from, to string, file *inode) {
	n.change(func(c *content) {
		delete(c.names, from)
		if to != "" {
			c.names[to] = file
		}
	})
}

// sync saves the first changes: those that were made before the call began.
func (n *inode) sync(changes int) {
	for ; n.durable < changes; n.durable++ {
		n.changes[n.durable](&n.synced)
	}
}

// after returns the content after a power cut.
func (n *inode) after(l loss, random *rand.Rand) content {
	directory := n.now.names != nil
	if l == loseNothing || l == loseBytes && directory {
		return n.now
	}
	if l != loseSome {
		return n.synced
	}
	c := content{slices.Clone(n.synced.bytes), maps.Clone(n.synced.names)}
	open := n.changes[n.durable:]
	if directory {
		open = open[:random.IntN(len(open)+1)]
	}
	for _, change := range open {
		if directory || random.IntN(2) == 0 {
			change(&c)
		}
	}
	return c
}

// image is the content of files by their paths. The path of a directory ends with a slash.
type image map[string]string

// cut returns what a power cut leaves below a directory.
func (n *inode) cut(l loss, random *rand.Rand) image {
	im := image{}
	var add func(path string, n *inode)
	add = func(path string, n *inode) {
		c := n.after(l, random)
		if c.names != nil {
			path += "/"
		}
		im[path] = string(c.bytes)
		for _, name := range slices.Sorted(maps.Keys(c.names)) {
			add(path+name, c.names[name])
		}
	}
	add("", n)
	return im
}

// replace makes the image the content of a directory.
func (im image) replace(dir string) error {
	err := os.RemoveAll(dir)
	for _, path := range slices.Sorted(maps.Keys(im)) {
		switch {
		case err != nil:
			return err
		case strings.HasSuffix(path, "/"):
			err = os.Mkdir(filepath.Join(dir, path), 0o700)
		default:
			err = os.WriteFile(filepath.Join(dir, path), []byte(im[path]), 0o600)
		}
	}
	return err
}
