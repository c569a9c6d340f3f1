package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type modelsExport struct {
	modelArgument `embed:""`
	Format        string `enum:"praetor,lightgbm_text,lightgbm_json,pmml" default:"praetor" help:"praetor (everything, versions included), lightgbm_text, lightgbm_json or pmml (${default})."`
	Versions      *int   `placeholder:"N" help:"Only the newest N versions; 0: only what the model has learned up to now. All unless given."`
}

func (c *modelsExport) Run(ctx limited, env *environment, engine *client.Client, m *api.Model) error {
	var opts []client.Option
	if c.Versions != nil {
		opts = append(opts, client.NewestVersions(*c.Versions))
	}
	document, err := engine.Models.Export(ctx, m.ID, c.Format, opts...)
	if err != nil {
		return err
	}
	if c.Format == api.FormatPMML {
		fmt.Fprintln(env.err, "note: give other tools each field in the type that the file declares: some misread true for 1, or 1 for true. PMML has no arrays, so they score rows with arrays differently")
	}
	_, err = env.out.Write(document)
	return err
}

type modelsImport struct {
	connection `embed:""`
	File       string `arg:"" type:"existingfile" help:"The exported model; - is standard input."`
	Format     string `enum:"praetor,lightgbm_text,lightgbm_json,xgboost_json,pmml" default:"praetor" help:"What the file is: praetor, lightgbm_text, lightgbm_json, xgboost_json or pmml (${default})."`
	ModelKey   string `help:"The new model's key; the one in the file unless given, where it has one (praetor, pmml)."`
	ModelName  string `help:"The new model's name; likewise, or the key."`
}

// readFile reads a file; - is standard input.
func readFile(path string) ([]byte, error) {
	if path == "-" {
		return io.ReadAll(os.Stdin)
	}
	return os.ReadFile(path)
}

func (c *modelsImport) Run(ctx limited, env *environment, engine *client.Client) error {
	model, err := readFile(c.File)
	if err != nil {
		return err
	}
	if c.ModelName == "" && c.Format != api.FormatPraetor && c.Format != api.FormatPMML {
		c.ModelName = c.ModelKey // these files have no name
	}
	if c.Format == api.FormatLightGBMText || c.Format == api.FormatPMML {
		if model, err = json.Marshal(string(model)); err != nil {
			return err
		}
	} else if !json.Valid(model) {
		return fmt.Errorf("%s is not JSON, as a model of format %s is", c.File, c.Format)
	}
	in := api.Import{Format: c.Format, Model: model, Key: c.ModelKey, Name: c.ModelName}
	m, err := engine.Models.Import(ctx, in)
	if err != nil {
		return err
	}
	if name := underscored(c.Format, model); name != "" {
		fmt.Fprintf(env.err, "note: LightGBM writes a space in a name as \"_\". Send inputs by the names in the file, such as %q: with a space they count as missing.\n", name)
	}
	if c.JSON {
		return printJSON(env.out, m)
	}
	return printModel(env.out, &m)
}

// underscored returns a feature of a LightGBM model whose name may have had a space, or "".
// The engine has accepted the model.
func underscored(format string, model json.RawMessage) string {
	var m struct {
		Names   []string        `json:"feature_names"`
		Columns json.RawMessage // they have the true names
	}
	switch format {
	case api.FormatLightGBMJSON:
		_ = json.Unmarshal(model, &m)
	case api.FormatLightGBMText:
		var text string
		if json.Unmarshal(model, &text) == nil && !strings.Contains(text, "\npraetor_columns:") {
			_, text, _ = strings.Cut(text, "\nfeature_names=")
			text, _, _ = strings.Cut(text, "\n")
			m.Names = strings.Fields(text)
		}
	}
	for _, name := range m.Names {
		if m.Columns == nil && strings.Contains(name, "_") {
			return name
		}
	}
	return ""
}
