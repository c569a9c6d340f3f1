package durable

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// LostAndFound is in the root of many disks, and only root may read it.
const LostAndFound = "lost+found"

const separator = string(filepath.Separator)

// Walk is filepath.WalkDir for a path that an operator has named, who may have moved parts of it to other
// disks. It follows links, unless they lead to what it walks anyway. It leaves out LostAndFound.
func Walk(root string, visit fs.WalkDirFunc) error {
	return (&walker{visit: visit}).walk(root)
}

type walker struct {
	visit fs.WalkDirFunc
	roots []string // without links, each with a separator at its end
}

func (w *walker) walk(root string) error {
	info, err := os.Stat(root)
	if err != nil {
		if target, notLink := os.Readlink(root); notLink == nil { // its files are out of reach, not deleted
			err = fmt.Errorf("%s is a link to %s, which cannot be read (%v): mount its volume, or remove the link", root, target, err)
		}
		return w.visit(root, nil, err)
	}
	own := resolved(root)
	if w.overlaps(own) {
		return nil
	}
	w.roots = append(w.roots, own)
	if !info.IsDir() {
		return w.visit(root, fs.FileInfoToDirEntry(info), nil)
	}
	return filepath.WalkDir(root+separator, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.Type() == fs.ModeSymlink:
			return w.walk(path)
		case d.IsDir() && d.Name() == LostAndFound:
			return filepath.SkipDir
		case own != w.roots[0] && path != root+separator && slices.Contains(w.roots, resolved(path)): // an earlier link led to it
			if d.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		return w.visit(path, d, err)
	})
}

// overlaps reports whether a resolved path is in an earlier root, or has the first one in it.
func (w *walker) overlaps(path string) bool {
	return slices.ContainsFunc(w.roots, func(r string) bool { return strings.HasPrefix(path, r) }) ||
		len(w.roots) > 0 && strings.HasPrefix(w.roots[0], path)
}

// resolved returns a path in the form of walker.roots.
func resolved(path string) string {
	abs, _ := filepath.Abs(path)
	target, _ := filepath.EvalSymlinks(abs) // what has just gone is reported by the walk
	return strings.TrimSuffix(cmp.Or(target, path), separator) + separator
}
