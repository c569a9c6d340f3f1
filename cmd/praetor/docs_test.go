package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

var (
	shellBlock = regexp.MustCompile("(?ms)^```bash\n(.*?)^```")
	inlineCode = regexp.MustCompile("`([^`\n]+)`")
	comment    = regexp.MustCompile(`(?m)(?:^|\s+)#.*$`)
	aCommand   = regexp.MustCompile(`(?m)(?:^|[/(]|[a-z]=\S* )praetor ([a-z][^\n]*)`)
	afterIt    = regexp.MustCompile(`\s*(?:&&|>>|[|;)>] ).*|\)$`)
	aWord      = regexp.MustCompile(`'[^']*'|\S+`)
	aTarget    = regexp.MustCompile(`(?m)^make ([a-z][a-z-]*)`)
)

// The commands in the docs exist, with the flags that they are shown with. Those that can
// run without a service from outside are run by .ci/docs.
func TestDocumentedCommands(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	parser, err := kong.New(&commandLine{}, kong.Bind(&staleAnswers{}), kong.Exit(func(int) {}), kong.Writers(io.Discard, io.Discard))
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for _, page := range append(pages, "../../README.md", "../../CONTRIBUTING.md", "../../mlworker/README.md", "../../bench/README.md", "../../deploy/helm/praetor/templates/NOTES.txt") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		check := func(code string, whole bool) {
			for _, m := range aCommand.FindAllStringSubmatch(code, -1) {
				seen++
				args := aWord.FindAllString(strings.ReplaceAll(afterIt.ReplaceAllString(m[1], ""), `"`, ""), -1)
				if n := len(args); args[n-1] == "…" && !strings.HasPrefix(args[n-2], "--") {
					args = args[:n-1] // further flags
				}
				for _, line := range alternatives(args) {
					_, err := parser.Parse(line)
					if err != nil && !strings.Contains(err.Error(), "no such file") && (whole || !strings.Contains(err.Error(), "expected ") && !strings.HasPrefix(err.Error(), "missing")) {
						t.Errorf("%s: praetor %s: %v", page, strings.Join(line, " "), err)
					}
				}
			}
			for _, m := range aTarget.FindAllStringSubmatch(code, -1) {
				if !strings.Contains(string(makefile), "\n"+m[1]+": ") {
					t.Errorf("%s: there is no make %s", page, m[1])
				}
			}
		}
		for _, m := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			check(comment.ReplaceAllString(strings.ReplaceAll(m[1], "\\\n", " "), ""), true)
		}
		for _, m := range inlineCode.FindAllStringSubmatch(shellBlock.ReplaceAllString(string(text), ""), -1) {
			check(m[1], false)
		}
	}
	if seen < 100 {
		t.Errorf("found %d commands, want more than 100", seen)
	}
}

// alternatives returns a command line, or all of those that a|b stands for.
func alternatives(args []string) (lines [][]string) {
	for i, a := range args {
		if strings.Contains(a, "|") && a == strings.ToLower(a) {
			for word := range strings.SplitSeq(a, "|") {
				lines = append(lines, alternatives(slices.Concat(args[:i], []string{word}, args[i+1:]))...)
			}
			return lines
		}
	}
	return [][]string{args}
}
