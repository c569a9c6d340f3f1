package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/praetor-engine/praetor/api"
)

// printJSON writes a value as indented JSON.
func printJSON(w io.Writer, v any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	return encoder.Encode(v)
}

// replaceFile writes a file whole or not at all: a part looks like the whole, and an older file of
// that name may be the only copy. A device, a pipe or a link is written as it is.
func replaceFile(path string, write func(io.Writer) error) error {
	part, mode := path+".part", os.FileMode(0o666)
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		part = path
	} else if err == nil {
		mode = info.Mode().Perm()
	}
	f, err := os.OpenFile(part, os.O_RDWR|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	if err = errors.Join(write(w), w.Flush()); err == nil && part != path {
		err = f.Sync()
	}
	switch err = errors.Join(err, f.Close()); {
	case part == path:
		return err
	case err != nil:
		return errors.Join(err, os.Remove(part))
	}
	return os.Rename(part, path)
}

// exportFile is replaceFile, except that stale answers replace no older file.
func exportFile(env *environment, path string, write func(io.Writer) error) error {
	return replaceFile(path, func(w io.Writer) error {
		if err := write(w); err != nil || !env.stale.Load() {
			return err
		}
		if older, err := os.Lstat(path); err == nil && older.Mode().IsRegular() {
			return fmt.Errorf("%s is not replaced: the export may lack acknowledged writes. Ask another node with --url, or name a new file", path)
		}
		return nil
	})
}

// print writes the result of a command: as JSON where that is asked for, else the text.
func (t *target) print(env *environment, v any, format string, args ...any) error {
	if t.JSON {
		return printJSON(env.out, v)
	}
	_, err := fmt.Fprintf(env.out, format, args...)
	return err
}

// printTable writes aligned columns under their titles.
func printTable(w io.Writer, titles []string, rows [][]string) error {
	const padding = 2
	t := tabwriter.NewWriter(w, 0, 0, padding, ' ', 0)
	fmt.Fprintln(t, strings.Join(titles, "\t"))
	oneCell := strings.NewReplacer("\n", "; ", "\t", " ")
	for _, r := range rows {
		cells := make([]string, len(r))
		for i := range r {
			cells[i] = oneCell.Replace(r[i])
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	return t.Flush()
}

// printList writes a list as a table, one row for each item, or as a JSON array.
func printList[T any](w io.Writer, asJSON bool, items iter.Seq2[T, error], titles []string, row func(T) []string) error {
	all := []T{}
	var rows [][]string
	for item, err := range items {
		if err != nil {
			return err
		}
		all = append(all, item)
		rows = append(rows, row(item))
	}
	if asJSON {
		return printJSON(w, all)
	}
	return printTable(w, titles, rows)
}

// moment writes a time for a table, "never" for none.
func moment(t api.Time) string {
	if t == 0 {
		return "never"
	}
	return t.Time().Format("2006-01-02 15:04")
}
