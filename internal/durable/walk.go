package durable

import (
	"io/fs"
	"os"
	"path/filepath"
)

// LostAndFound is in the root of many disks, and only root may read it.
const LostAndFound = "lost+found"

// Walk is filepath.WalkDir for a path that an operator has named. It follows a root that is a link to
// a directory, and leaves out LostAndFound.
func Walk(root string, visit fs.WalkDirFunc) error {
	if info, err := os.Stat(root); err == nil && info.IsDir() {
		root += string(filepath.Separator)
	}
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == LostAndFound {
			return filepath.SkipDir
		}
		return visit(path, d, err)
	})
}
