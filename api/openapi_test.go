package api

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// What requests and answers are made of, by the names of their schemas. The types of
// their fields are compared too, so only the outermost are here.
var bodies = []struct {
	schemas string
	body    any
}{
	{"ModelCreate", NewModel{}},
	{"Model ModelDetail", Model{}},
	{"ImportRequest", Import{}},
	{"ModelList", Page[Model]{}},
	{"Job", Job{}}, {"TrainingData", TrainingData{}},
	{"ScoreRequest", ScoreRequest{}},
	{"Score FamilyScore", ScoreResult{}},
	{"OfferSetRequest", OfferSet{}},
	{"Ranking FamilyRanking", Ranking{}},
	{"BatchResult", BatchResult{}},
	{"Outcome", Outcome{}},
	{"Recorded", Recorded{}},
	{"BulkResult", BulkRecorded{}},
	{"InteractionList", Page[Interaction]{}},
	{"ImportStatus", ImportStatus{}},
	{"UndoneImport", UndoneImport{}},
	{"Monitoring", Monitoring{}},
	{"PredictorReport", PredictorReport{}},
	{"ModelFigures", ModelFigures{}},
	{"ModelAlert", Alert{}},
	{"OfferReport", OfferReport{}},
	{"DecisionLogSetting", DecisionLogFields{}},
	{"DecisionLog", DecisionLog{}},
	{"UpgradedModel", Upgraded{}},
	{"Evolution", Evolution{}},
	{"RegistryEntry", RegistryEntry{}},
	{"TransitionRequest", Transition{}},
	{"TransitionResult", TransitionResult{}},
	{"Family FamilyDetail", Family{}},
	{"ExperimentCreate ExperimentUpdate", ExperimentFields{}},
	{"Experiment", Experiment{}},
	{"Assignment", Assignment{}},
	{"ExperimentResults", ExperimentResults{}},
	{"EventPage", EventPage{}},
	{"WebhookCreate WebhookUpdate", WebhookFields{}},
	{"Webhook WebhookWithSecret", Webhook{}},
	{"WebhookTest", WebhookTest{}},
	{"OutcomeType", OutcomeType{}},
	{"Identity", Identity{}},
	{"KeyCreate", NewKey{}},
	{"Key NewKey", Key{}},
	{"MadeByKey", MadeByKey{}},
	{"Made", Made{}},
	{"Sandbox", Sandbox{}},
	{"TenantInfo", Tenant{}},
	{"MoveLosses", MoveLosses{}},
	{"AuditLog", AuditPage{}},
	{"AuditVerification", AuditVerification{}},
	{"ClusterStatus", ClusterStatus{}},

	{"V2OptimizationCreate", NewOptimization{}},
	{"V2OptimizationPatch", OptimizationPatch{}},
	{"V2Optimization", Optimization{}},
	{"V2OptimizationList", OptimizationList{}},
	{"V2Results", OptimizationResults{}},
	{"V2ServeRequest", ServeRequest{}},
	{"V2Served", Served{}},
	{"V2Exposure", Exposure{}},
	{"V2RewardEvent", Reward{}},
	{"V2Ingested", Ingested{}},
	{"V2Model V2ModelDetail", OptimizationModel{}},
	{"V2ModelState", OptimizationModelState{}},
	{"V2Trained", TrainedModel{}},
	{"V2NewConnection", NewWarehouseConnection{}},
	{"V2Connection", WarehouseConnection{}},
	{"V2ConnectionTest", ConnectionTest{}},
	{"V2NewWarehouseMetric V2WarehouseMetric", WarehouseMetric{}},
}

// The fields of each type are the properties of the schemas that it stands for.
func TestTypesAreDescribed(t *testing.T) {
	text, err := os.ReadFile("../httpapi/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var all any
	if err := yaml.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	asJSON, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	var document struct {
		Components struct{ Schemas map[string]*schema }
	}
	if err := json.Unmarshal(asJSON, &document); err != nil {
		t.Fatal(err)
	}
	c := comparison{t, document.Components.Schemas, map[reflect.Type]map[string]string{}}
	for _, b := range bodies {
		for _, name := range strings.Fields(b.schemas) {
			c.visit(&schema{Ref: name}, reflect.TypeOf(b.body), "")
		}
	}

	compared := map[string]bool{}
	for typ, properties := range c.seen {
		compared[typ.Name()] = true
		fields := fieldsOf(typ)
		for name := range fields {
			if properties[name] == "" {
				t.Errorf("%s.%s is not described", typ, name)
			}
		}
		for name, of := range properties {
			if _, ok := fields[name]; !ok {
				t.Errorf("%s lacks %s of the schema %s", typ, name, of)
			}
		}
	}
	for _, name := range structs(t) {
		if !compared[name] {
			t.Errorf("%s is compared with no schema: name it in this test", name)
		}
	}
}

type schema struct {
	Ref                  string `json:"$ref"`
	Properties           map[string]*schema
	Items                *schema
	AdditionalProperties json.RawMessage
	AllOf, AnyOf, OneOf  []*schema
}

type comparison struct {
	t       *testing.T
	schemas map[string]*schema
	seen    map[reflect.Type]map[string]string // the properties of a type, each with a schema that has it
}

func (c *comparison) visit(s *schema, typ reflect.Type, name string) {
	for typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	if s.Ref != "" {
		name = s.Ref[strings.LastIndexByte(s.Ref, '/')+1:]
		if s = c.schemas[name]; s == nil {
			c.t.Errorf("there is no schema %s", name)
			return
		}
	}
	for _, part := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf) {
		c.visit(part, typ, name)
	}
	switch typ.Kind() {
	case reflect.Slice:
		if s.Items != nil {
			c.visit(s.Items, typ.Elem(), name)
		}
	case reflect.Map:
		var values schema
		if json.Unmarshal(s.AdditionalProperties, &values) == nil {
			c.visit(&values, typ.Elem(), name)
		}
	case reflect.Struct:
		if typ == reflect.TypeFor[time.Time]() {
			return
		}
		if c.seen[typ] == nil {
			c.seen[typ] = map[string]string{}
		}
		fields := fieldsOf(typ)
		for property, value := range s.Properties {
			if property == "meta" { // of /api/v2: the request's id, which only errors need
				continue
			}
			c.seen[typ][property] = name
			if field, ok := fields[property]; ok {
				c.visit(value, field, name)
			}
		}
	}
}

// fieldsOf returns the fields of a struct by their names in JSON.
func fieldsOf(typ reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(typ) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); !f.Anonymous && name != "-" {
			fields[name] = f.Type
		}
	}
	return fields
}

// structs returns the names of the package's structs. Those that others embed are
// compared as parts of them.
func structs(t *testing.T) (names []string) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	embedded := map[string]bool{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				if _, ok := n.Type.(*ast.StructType); ok && n.TypeParams == nil {
					names = append(names, n.Name.Name)
				}
			case *ast.Field:
				if name, ok := n.Type.(*ast.Ident); ok && n.Names == nil {
					embedded[name.Name] = true
				}
			}
			return true
		})
	}
	return slices.DeleteFunc(names, func(name string) bool { return embedded[name] })
}
