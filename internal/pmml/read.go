package pmml

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Model is a model as a document has it, in the shapes of the API.
type Model struct {
	Key, Name string // as the document calls it; empty: it does not
	Type      decision.ModelType
	Config    json.RawMessage // of a scorecard
	State     json.RawMessage // of a logistic regression
}

// Bounds of a document.
const (
	maxDepth  = 100       // of nested elements
	maxAttrs  = 100       // of one element: they are searched one by one
	maxDigits = 400       // of a number: that of a field is read for each predictor
	maxParts  = 1_000_000 // tags and attributes: 200,000 predictors
	partBytes = 400       // of memory that one of them takes at most

	maxDeclaration = 1000 // bytes of <?xml … ?>
)

// otherwise is what to do with a model that cannot be read.
const otherwise = "; train a model of the same inputs here, or leave this one where it runs and ask it as an external_endpoint"

// Read reads a Scorecard or a binary RegressionModel of PMML 4, those that Write makes
// and those of other tools that say no more. Whatever changes a score and has no form here
// is refused, not left out.
func Read(document []byte) (Model, error) {
	root, err := parseXML(document)
	if err != nil {
		return Model{}, decision.Invalid("model", "must be a PMML document: %v", err)
	}
	if root.name() != "PMML" || !strings.Contains(root.XMLName.Space, "PMML-4") {
		return Model{}, decision.Invalid("model", "must be a document of PMML 4, got the element %q of %q", root.name(), root.XMLName.Space)
	}
	d := reading{inputs: map[string]input{}, mining: map[string]*node{}, matches: map[string]textMatch{}}
	var body *node
	for i := range root.Children {
		c := &root.Children[i]
		switch c.name() {
		case "DataDictionary":
			d.dictionary(c)
		case "Header", "MiningBuildTask", "Extension":
		case "TransformationDictionary":
			d.refuseAll(c, "DerivedField", "DefineFunction")
		default:
			if body != nil {
				d.refuse(c, "must have one model in a document")
			}
			body = c
		}
	}
	if body == nil {
		return Model{}, decision.Invalid("model", "the document has no model")
	}
	m := Model{Key: body.attr("modelName")}
	for _, h := range root.children("Header") {
		m.Name = h.attr("description")
	}
	switch body.name() {
	case "RegressionModel":
		m.Type = decision.LogisticRegression
		m.State = d.regression(body)
	case "Scorecard":
		m.Type = decision.Scorecard
		m.Config = d.scorecard(body)
	default:
		return m, decision.Invalid("model", "got a %s; PMML is read of the types Scorecard and RegressionModel%s", body.name(), otherwise)
	}
	return m, d.problems.Err()
}

// ReadingBytes returns about how much memory Read takes at most for a document.
func ReadingBytes(document []byte) int64 {
	return int64(min(countParts(document), maxParts)) * partBytes
}

func countParts(document []byte) int {
	return bytes.Count(document, []byte("<")) + bytes.Count(document, []byte("="))
}

// node is an element.
type node struct {
	XMLName  xml.Name
	Attrs    []xml.Attr
	Children []node
	Text     []byte
}

func (n *node) name() string { return n.XMLName.Local }

func (n *node) attr(name string) string {
	for _, a := range n.Attrs {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func (n *node) has(name string) bool {
	return slices.ContainsFunc(n.Attrs, func(a xml.Attr) bool { return a.Name.Local == name })
}

func (n *node) children(name string) (all []*node) {
	for i := range n.Children {
		if n.Children[i].name() == name {
			all = append(all, &n.Children[i])
		}
	}
	return all
}

// parseXML reads a whole document. Its depth is bounded: the decoder's own way of
// reading into structs is recursive. Its parts are counted before, by the character that
// each must have, as the decoder reads all attributes of an element at once.
func parseXML(document []byte) (*node, error) {
	if parts := countParts(document); parts > maxParts {
		return nil, fmt.Errorf("it has %d tags and attributes, want at most %d", parts, maxParts)
	}
	if n := bytes.Count(document, []byte(">")) + bytes.Count(document, []byte("&")); n > maxParts { // each takes six bytes in JSON
		return nil, fmt.Errorf("it has the characters > and & %d times, want at most %d", n, maxParts)
	}
	for rest, found := document, true; found; { // the decoder quotes a wrong declaration whole
		if _, rest, found = bytes.Cut(rest, []byte("<?xml")); found && !bytes.Contains(rest[:min(len(rest), maxDeclaration)], []byte("?>")) {
			return nil, fmt.Errorf("its <?xml does not end within %d bytes", maxDeclaration)
		}
	}
	decoder := xml.NewDecoder(bytes.NewReader(document))
	top := &node{}
	open := []*node{top}
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		last := open[len(open)-1]
		switch t := token.(type) {
		case xml.StartElement:
			if len(open) > maxDepth {
				return nil, fmt.Errorf("its elements are nested more than %d deep", maxDepth)
			}
			if len(t.Attr) > maxAttrs {
				return nil, fmt.Errorf("an element has %d attributes, want at most %d", len(t.Attr), maxAttrs)
			}
			last.Children = append(last.Children, node{XMLName: t.Name, Attrs: t.Copy().Attr})
			open = append(open, &last.Children[len(last.Children)-1])
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			last.Text = append(last.Text, t...)
		}
	}
	if len(top.Children) != 1 {
		return nil, errors.New("it has no root element")
	}
	return &top.Children[0], nil
}

// reading is what is known of a document while its model is read.
type reading struct {
	problems decision.Problems
	inputs   map[string]input
	mining   map[string]*node
	matches  map[string]textMatch
}

func (d *reading) refuse(n *node, format string, args ...any) {
	path := "model." + n.name()
	for _, attribute := range []string{"name", "field"} {
		if v := n.attr(attribute); v != "" {
			path += fmt.Sprintf("[%.255s]", v)
			break
		}
	}
	d.problems.Addf(path, format, args...)
}

// refuseAll refuses elements that change scores and have no form here.
func (d *reading) refuseAll(n *node, names ...string) {
	for _, name := range names {
		for _, c := range n.children(name) {
			d.refuse(c, "has no form here%s", otherwise)
		}
	}
}

// number reads an attribute, absent where there is none.
func (d *reading) number(n *node, attribute string, absent float64) float64 {
	text := n.attr(attribute)
	if text == "" {
		return absent
	}
	if len(text) > maxDigits {
		d.refuse(n, "%s: must be a number of at most %d characters, got %d", attribute, maxDigits, len(text))
		return absent
	}
	v, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		d.refuse(n, "%s: must be a number, got %.40q", attribute, text)
		return absent
	}
	return v
}

// only refuses the children of n that have none of the names.
func (d *reading) only(n *node, names ...string) {
	for i := range n.Children {
		if c := &n.Children[i]; c.name() != "Extension" && !slices.Contains(names, c.name()) {
			d.refuse(c, "has no form here%s", otherwise)
		}
	}
}

// common reads what all models have besides the elements of their content.
func (d *reading) common(n *node, content string) {
	for _, schema := range n.children("MiningSchema") {
		for _, f := range schema.children("MiningField") {
			d.mining[f.attr("name")] = f
		}
	}
	d.only(n, content, "MiningSchema", "Output", "LocalTransformations", "ModelStats", "ModelExplanation", "ModelVerification")
	if v := n.attr("isScorable"); v == "false" || v == "0" {
		d.refuse(n, "isScorable: the document says that the model must not score")
	}
}

// outputs returns the output fields of a model that compute a number, and the name of the
// one with the prediction.
func outputs(n *node) (computed []*node, predicted string) {
	for _, out := range n.children("Output") {
		for _, f := range out.children("OutputField") {
			switch feature, t := f.attr("feature"), f.attr("dataType"); {
			case feature == "" || feature == "predictedValue":
				predicted = f.attr("name")
			case feature == "transformedValue" && t != typeString && t != typeBoolean:
				computed = append(computed, f)
			}
		}
	}
	return computed, predicted
}

const transformed = "transforms the result in a way that has no form here: remove it if the score does not need it"

// marshal returns what was read of a model as JSON.
func (d *reading) marshal(n *node, v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil {
		d.refuse(n, "has numbers that are too large")
	}
	return raw
}
