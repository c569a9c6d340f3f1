package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// parsedSpec is the description as the tests' library reads it, checked once.
var parsedSpec = sync.OnceValues(func() (*openapi3.T, error) {
	doc, err := loadDocument()
	if err != nil {
		return nil, err
	}
	loader := openapi3.NewLoader()
	spec, err := loader.LoadFromData(doc.json)
	if err != nil {
		return nil, err
	}
	if err := spec.Validate(loader.Context); err != nil {
		return nil, err
	}
	closeAnswers(spec)
	// One of many that is not valid is an entry of the answer, so tests may send anything.
	for name, list := range map[string]string{"BulkOutcomes": "outcomes", "V2Exposures": "events", "V2Rewards": "events"} {
		spec.Components.Schemas[name].Value.Properties[list].Value.Items = nil
	}
	return spec, nil
})

// closeAnswers makes the tests refuse an answer's member that the description
// lacks. The published description permits it: a client that was generated from
// it must accept the answers of later versions.
func closeAnswers(spec *openapi3.T) {
	seen := map[*openapi3.Schema]bool{}
	var visit func(refs ...*openapi3.SchemaRef)
	visit = func(refs ...*openapi3.SchemaRef) {
		for _, ref := range refs {
			if ref == nil || ref.Value == nil || seen[ref.Value] {
				continue
			}
			s := ref.Value
			seen[s] = true
			if len(s.Properties) > 0 && s.AdditionalProperties.Has == nil && s.AdditionalProperties.Schema == nil {
				s.AdditionalProperties.Has = new(bool)
			}
			visit(s.Items, s.AdditionalProperties.Schema)
			visit(s.OneOf...)
			visit(s.AnyOf...)
			visit(slices.Collect(maps.Values(s.Properties))...)
		}
	}
	for _, item := range spec.Paths.Map() {
		for _, op := range item.Operations() {
			for _, response := range op.Responses.Map() {
				for _, media := range response.Value.Content {
					visit(media.Schema)
				}
			}
		}
	}
}

// The tests' library knows no decoder of XML: a document is a string to it.
func init() {
	openapi3filter.RegisterBodyDecoder("application/xml", openapi3filter.FileBodyDecoder)
	openapi3filter.RegisterBodyDecoder(mediaNDJSON, openapi3filter.FileBodyDecoder)
}

func loadSpec(t testing.TB) *openapi3.T {
	t.Helper()
	spec, err := parsedSpec()
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

func newRoute(spec *openapi3.T, path string, item *openapi3.PathItem, method string) *routers.Route {
	return &routers.Route{Spec: spec, Server: spec.Servers[0], Path: path, PathItem: item, Method: method, Operation: item.GetOperation(method)}
}

// The routes and the description are the same set, with the same roles, and the
// description names what every kind of route has.
func TestDescriptionIsTrue(t *testing.T) {
	spec := loadSpec(t)
	if spec.OpenAPI != "3.1.0" {
		t.Errorf("got version %s, want 3.1.0", spec.OpenAPI)
	}
	s := &Server{}
	described := map[string]bool{}
	for path, item := range spec.Paths.Map() {
		for method := range item.Operations() {
			described[method+" "+path] = true
		}
	}
	ids := map[string]bool{}
	for _, rt := range s.routes(&document{}) {
		name := rt.method + " " + rt.path
		if !described[name] {
			t.Errorf("%s is served but not described", name)
			continue
		}
		delete(described, name)
		op := spec.Paths.Value(rt.path).GetOperation(rt.method)
		if got := fmt.Sprint(op.Extensions["x-role"]); got != rt.access.String() {
			t.Errorf("%s: described with role %s, served to %s", name, got, rt.access)
		}
		if op.OperationID == "" || ids[op.OperationID] || op.Summary == "" || len(op.Tags) != 1 {
			t.Errorf("%s: wants an operationId of its own, a summary and one tag", name)
		}
		ids[op.OperationID] = true
		checkOperation(t, name, rt, op)
	}
	for name := range described {
		t.Errorf("%s is described but not served", name)
	}
}

func checkOperation(t *testing.T, name string, rt *route, op *openapi3.Operation) {
	t.Helper()
	public := rt.access == public
	if (op.Security != nil && len(*op.Security) == 0) != public {
		t.Errorf("%s: a key is described as needed where it is not, or the reverse", name)
	}
	var statuses []string
	if !public {
		statuses = append(statuses, "400", "401", "403", "429", "500", "503")
	}
	if op.RequestBody != nil {
		statuses = append(statuses, "400", "413", "415")
		ndjson := op.RequestBody.Value.Content.Get(mediaNDJSON) != nil && op.RequestBody.Value.Content[mediaNDJSON] != nil
		if ndjson != rt.ndjson {
			t.Errorf("%s: NDJSON is described as %v, served as %v", name, ndjson, rt.ndjson)
		}
	}
	if rt.write {
		statuses = append(statuses, "409", "504")
	}
	for _, status := range statuses {
		if op.Responses.Value(status) == nil {
			t.Errorf("%s: status %s is not described", name, status)
		}
	}
	var params []string
	for _, p := range op.Parameters {
		params = append(params, p.Value.In+":"+p.Value.Name)
	}
	want := map[string]bool{
		"header:Idempotency-Key": rt.write || rt.ranks, "header:X-Min-Index": !rt.write && !rt.idle, "query:consistency": rt.strong,
		"header:X-Tenant-Id": !public, "query:strict": op.RequestBody != nil && !rt.binary,
	}
	for _, segment := range strings.Split(rt.path, "/") {
		if strings.HasPrefix(segment, "{") {
			want["path:"+strings.Trim(segment, "{}")] = true
		}
	}
	for p, has := range want {
		if slices.Contains(params, p) != has {
			t.Errorf("%s: parameter %s described %v, want %v", name, p, !has, has)
		}
	}
}

func TestDocumentIsServed(t *testing.T) {
	doc, err := loadDocument()
	if err != nil {
		t.Fatal(err)
	}
	page := string(doc.page)
	for _, want := range []string{"/api/v1/algorithm-models/{id}/score-offer-set", "operator", "OfferSetRequest", "<pre>"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for _, foreign := range []string{"src=", "http://", "https://", "@import"} {
		if strings.Contains(page, foreign) {
			t.Errorf("the page has %q: it must stand alone", foreign)
		}
	}
	if jsontext.Check(doc.json) != nil {
		t.Error("the description is not JSON by our own rules")
	}
}

// The check that the other tests rely on does refuse what is not described:
// behind references, in lists of types, beyond the known fields.
func TestDescriptionIsEnforced(t *testing.T) {
	spec := loadSpec(t)
	const list = "/api/v1/outcome-types"
	const good = `{"data":[{"key":"k","name":"n","classification":"neutral","category":"response","isSystem":false}],"pagination":{"total":1,"hasMore":false,"limit":50,"cursor":null}}`
	for _, tc := range []struct {
		name   string
		status int
		body   string
		ok     bool
	}{
		{"as described", 200, good, true},
		{"wrong type behind a reference", 200, strings.Replace(good, `"isSystem":false`, `"isSystem":1`, 1), false},
		{"not of the enumeration", 200, strings.Replace(good, `"neutral"`, `"odd"`, 1), false},
		{"a field too many", 200, strings.Replace(good, `"key":"k"`, `"key":"k","more":1`, 1), false},
		{"a field too few", 200, strings.Replace(good, `"key":"k",`, ``, 1), false},
		{"none of two types", 200, strings.Replace(good, `"cursor":null`, `"cursor":7`, 1), false},
		{"the other of two types", 200, strings.Replace(good, `"cursor":null`, `"cursor":"c"`, 1), true},
		{"a status that is not described", 418, good, false},
		{"an error without its parts", 400, `{"error":{"code":"BAD_REQUEST"}}`, false},
		{"an unknown code", 400, `{"error":{"code":"OOPS","message":"m","status":400,"requestId":"r"}}`, false},
		{"an error", 400, `{"error":{"code":"BAD_REQUEST","message":"m","status":400,"requestId":"r"}}`, true},
	} {
		req, err := http.NewRequest(get, "http://x"+list, nil)
		if err != nil {
			t.Fatal(err)
		}
		in := &openapi3filter.RequestValidationInput{
			Request: req, Route: newRoute(spec, list, spec.Paths.Value(list), get),
			Options: &openapi3filter.Options{IncludeResponseStatus: true, AuthenticationFunc: openapi3filter.NoopAuthenticationFunc},
		}
		h := http.Header{"Content-Type": {mediaJSON}, "X-Request-Id": {"r"}}
		if err := checkAnswer(in, &reply{tc.status, h, []byte(tc.body)}); (err == nil) != tc.ok {
			t.Errorf("%s: got %v, want accepted %v", tc.name, err, tc.ok)
		}
	}
}

// configurationOf is the description's part about the config of a model type.
func configurationOf(kind decision.ModelType) string {
	var b strings.Builder
	fmt.Fprintf(&b, "**%s**\n\n| key | default | range | meaning |\n| --- | --- | --- | --- |\n", kind)
	for _, k := range types.Keys(kind) {
		def := k.Default
		if def != "" {
			def = "`" + def + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", k.Name, def, k.Range, k.Meaning)
	}
	return b.String()
}

// Every key of every model type is described as the table of package types has it.
func TestConfigurationIsDescribed(t *testing.T) {
	text := loadSpec(t).Components.Schemas["ModelConfig"].Value.Description
	for _, kind := range decision.ModelTypes {
		if want := configurationOf(kind); !strings.Contains(text, want) {
			t.Errorf("the schema ModelConfig lacks\n%s", want)
		}
	}
}

// Generators of clients fail on what this test refuses, or make poor types of it.
func TestDescriptionSuitsGenerators(t *testing.T) {
	doc, err := loadDocument()
	if err != nil {
		t.Fatal(err)
	}
	var spec map[string]any
	if err := json.Unmarshal(doc.json, &spec); err != nil {
		t.Fatal(err)
	}
	components := spec["components"].(map[string]any)
	for name := range components["parameters"].(map[string]any) {
		if components["schemas"].(map[string]any)[name] != nil {
			t.Errorf("%s: a parameter and a schema have this name", name)
		}
	}
	for _, item := range spec["paths"].(map[string]any) {
		for _, op := range item.(map[string]any) {
			operation := op.(map[string]any)
			id := operation["operationId"].(string)
			name := strings.ToUpper(id[:1]) + id[1:] + "Request"
			body, err := json.Marshal(operation["requestBody"])
			if err != nil {
				t.Fatal(err)
			}
			if components["schemas"].(map[string]any)[name] != nil && !strings.Contains(string(body), name) {
				t.Errorf("%s: clients in TypeScript call the parameters of %s so; only its body may have this name", name, id)
			}
		}
	}
	var visit func(path string, node any)
	visit = func(path string, node any) {
		if list, ok := node.([]any); ok {
			for i, item := range list {
				visit(fmt.Sprintf("%s/%d", path, i), item)
			}
			return
		}
		schema, ok := node.(map[string]any)
		if !ok {
			return
		}
		var kinds []any
		switch kind := schema["type"].(type) {
		case string:
			kinds = []any{kind}
		case []any:
			kinds = kind
		}
		named := strings.Count(path, "/") == 3 && strings.HasPrefix(path, "/components/schemas/")
		switch {
		case slices.Contains(kinds, "number") && schema["format"] != "double":
			t.Errorf("%s: a number needs format: double, or it has 32 bits in some languages", path)
		case slices.Contains(kinds, "array") && schema["items"] == nil:
			t.Errorf("%s: an array needs items", path)
		case slices.Contains(kinds, "object") && schema["properties"] != nil && !named:
			t.Errorf("%s: an object with properties needs a name: make it a schema of components and refer to it", path)
		case slices.Contains(kinds, "object") && schema["properties"] == nil && schema["additionalProperties"] == nil:
			t.Errorf("%s: an object without properties needs additionalProperties: true", path)
		case schema["properties"] != nil && schema["anyOf"] != nil:
			t.Errorf("%s: anyOf next to properties leaves clients in Python without a type: say it in the description", path)
		case slices.Contains(kinds, "integer") && schema["format"] != "int64" && !below32Bits(schema["maximum"]):
			t.Errorf("%s: an integer needs a maximum or format: int64, or clients in Java and C# cannot read a large one", path)
		case slices.Contains(kinds, "boolean") && schema["enum"] != nil:
			t.Errorf("%s: clients in Python compare an enum as text, which no boolean is", path)
		case schema["format"] == "uuid":
			t.Errorf("%s: ids are texts wherever they are sent, so also where they come from", path)
		case schema["additionalProperties"] == false:
			t.Errorf("%s: additionalProperties: false makes clients refuse the answers of later versions; leave it out, the tests here refuse undescribed members", path)
		}
		if properties, ok := schema["properties"].(map[string]any); ok {
			names := map[string]bool{}
			for name := range properties {
				plain := strings.ToLower(strings.ReplaceAll(name, "_", ""))
				if names[plain] {
					t.Errorf("%s: %s and another property have one name in Java, C# and TypeScript", path, name)
				}
				names[plain] = true
			}
			if strings.HasSuffix(path, "Update") || strings.HasSuffix(path, "Patch") {
				checkPartial(t, path, properties, components["schemas"].(map[string]any))
			}
		}
		for name, member := range schema {
			if name != "example" && name != "examples" && name != "enum" && name != "required" {
				visit(path+"/"+name, member)
			}
		}
	}
	visit("/components/schemas", components["schemas"])
	visit("/components/responses", components["responses"])
	visit("/paths", spec["paths"])
}

func below32Bits(maximum any) bool {
	most, ok := maximum.(float64)
	return ok && most <= math.MaxInt32
}

// Clients in several languages send the default of what their caller did not set. Those in
// Java send an empty list or map unless it may be null, those in Go null for whatever may
// be. So who changes a name would reset everything else.
func checkPartial(t *testing.T, path string, properties, schemas map[string]any) {
	t.Helper()
	for name, property := range properties {
		schema := property.(map[string]any)
		checkNoDefault(t, path+"/"+name, schema, schemas)
		if ref, ok := schema["$ref"].(string); ok {
			schema = schemas[strings.TrimPrefix(ref, "#/components/schemas/")].(map[string]any)
		}
		kinds, several := schema["type"].([]any)
		switch {
		case schema["type"] == "array" || schema["type"] == "object" && schema["properties"] == nil:
			t.Errorf("%s/%s: a list or a map in the body of a change needs to permit null, which leaves it as it is", path, name)
		case several && !slices.Contains(kinds, "array") && !slices.Contains(kinds, "object") && name != "startedAt": // of a new experiment alone
			t.Errorf("%s/%s: a text or a number in the body of a change must not permit null", path, name)
		}
	}
}

// checkNoDefault looks into the objects of a change too. A default there is sent with any
// other member, and a learnSchedule without a learnMode is refused.
func checkNoDefault(t *testing.T, path string, schema, schemas map[string]any) {
	t.Helper()
	if schema["default"] != nil {
		t.Errorf("%s: the body of a change has no defaults", path)
	}
	if ref, ok := schema["$ref"].(string); ok {
		checkNoDefault(t, path, schemas[strings.TrimPrefix(ref, "#/components/schemas/")].(map[string]any), schemas)
	}
	if items, ok := schema["items"].(map[string]any); ok {
		checkNoDefault(t, path, items, schemas)
	}
	choices, _ := schema["oneOf"].([]any)
	for _, choice := range choices {
		checkNoDefault(t, path, choice.(map[string]any), schemas)
	}
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		checkNoDefault(t, path+"/"+name, property.(map[string]any), schemas)
	}
}

// A generated Java client throws if a value fits two objects of a oneOf, and reads a boolean as the
// string of one.
func TestAlternativesThatGeneratedClientsCanRead(t *testing.T) {
	spec, err := parsedSpec()
	if err != nil {
		t.Fatal(err)
	}
	var visit func(path string, ref *openapi3.SchemaRef)
	visit = func(path string, ref *openapi3.SchemaRef) {
		if ref == nil || ref.Ref != "" {
			return
		}
		count := map[string]int{}
		for _, one := range ref.Value.OneOf {
			for _, kind := range one.Value.Type.Slice() {
				count[kind]++
			}
		}
		if count["object"] > 1 || count["string"] > 0 && count["boolean"] > 0 {
			t.Errorf("%s is one of %v", path, count)
		}
		visit(path+"[]", ref.Value.Items)
		visit(path+".*", ref.Value.AdditionalProperties.Schema)
		for name, member := range ref.Value.Properties {
			visit(path+"."+name, member)
		}
	}
	for name, ref := range spec.Components.Schemas {
		visit(name, ref)
	}
	if level := spec.Components.Schemas["V2Level"].Value; len(level.Type.Slice())+len(level.AnyOf) > 0 {
		t.Error("V2Level has types; it must take any value")
	}
}
