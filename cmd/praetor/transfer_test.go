package main

import "testing"

func TestNamesThatLightGBMMayHaveChanged(t *testing.T) {
	for _, c := range []struct{ format, model, want string }{
		{"lightgbm_text", `"tree\nfeature_names=age annual_income\n"`, "annual_income"},
		{"lightgbm_text", `"tree\nfeature_names=age\nfeature_infos=none"`, ""},
		{"lightgbm_text", `"tree\nfeature_names=a_b\npraetor_columns:[]"`, ""},
		{"lightgbm_json", `{"feature_names":["a_b"]}`, "a_b"},
		{"lightgbm_json", `{"feature_names":["a_b"],"columns":[{"name":"a b"}]}`, ""},
	} {
		if got := underscored(c.format, []byte(c.model)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.model, got, c.want)
		}
	}
}
