// Package node has the commands that do not call the API. They run a node, or work on its files:
// data directory, snapshots, backups, certificates. Each is a struct of flags with a method Run.
package node

import "io"

// Environment is what a command has around it.
type Environment struct {
	Out, Err  io.Writer
	PrintJSON func(v any) error // to Out, in the form that all commands use
	Version   string            // of this build
	Unknown   []string          // environment variables that look like settings and are none
}
