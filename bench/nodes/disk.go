package nodes

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// DiskBytes returns the bytes of a data directory; a file with several names counts once.
func DiskBytes(dir string) (total float64, err error) {
	var seen []fs.FileInfo
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // merged into another meanwhile
		}
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, other := range seen {
			if os.SameFile(info, other) {
				return nil
			}
		}
		seen = append(seen, info)
		total += float64(info.Size())
		return nil
	})
	return total, err
}
