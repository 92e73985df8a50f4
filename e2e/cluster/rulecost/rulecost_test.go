// Package rulecost checks Orlop's definitions with the code of the API server. It refuses a definition
// whose CEL rules may cost too much, and an object whose rules do cost too much. The estimates differ
// between versions of Kubernetes, so the rules must stay well below the limits.
package rulecost

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	v1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/environment"
	"sigs.k8s.io/yaml"
)

const (
	definitions = "../../../crds/yaml"
	// Share of each limit that the rules may use.
	percentMax = 80
)

func TestEstimatedCostsAreWellBelowTheLimits(t *testing.T) {
	files, err := filepath.Glob(definitions + "/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no definitions in %s: %v", definitions, err)
	}
	for _, file := range files {
		root := readSchema(t, file)
		total := estimate(t, filepath.Base(file), root, validation.RootCELContext(root))
		checkShare(t, filepath.Base(file)+": all rules", total, validation.StaticEstimatedCRDCostLimit)
	}
}

// All routes differ only in the last characters of their hosts, so each comparison costs the most.
func TestTheRulesOfTheMostRoutesEndWithinTheLimits(t *testing.T) {
	root := readSchema(t, definitions+"/appplatforms.orlop.dev.yaml")
	structural, err := schema.NewStructural(root)
	if err != nil {
		t.Fatal(err)
	}
	spec := map[string]any{"databases": []any{map[string]any{"name": "db", "postgres": map[string]any{}}}}
	for list, fields := range map[string]map[string]any{
		"services": {"image": "web", "port": int64(80)},
		"apis":     {"database": "db", "types": []any{}},
	} {
		spec[list] = withMostRoutes(list, root.Properties["spec"].Properties[list], fields)
	}
	application := map[string]any{"metadata": map[string]any{"name": "shop"}, "spec": spec}
	validator := cel.NewValidator(structural, true, limits.PerCallLimit*percentMax/100)
	errors, left := validator.Validate(context.Background(), nil, structural, application, nil, limits.RuntimeCELCostBudget)
	if len(errors) > 0 {
		t.Fatal(errors.ToAggregate())
	}
	checkShare(t, "the most routes", uint64(limits.RuntimeCELCostBudget-left), limits.RuntimeCELCostBudget)
}

func withMostRoutes(name string, list apiextensions.JSONSchemaProps, fields map[string]any) []any {
	ofRoutes := list.Items.Schema.Properties["routes"]
	length := func(field string) int { return int(*ofRoutes.Items.Schema.Properties[field].MaxLength) }
	var components []any
	for index := range *list.MaxItems {
		var routes []any
		for route := range *ofRoutes.MaxItems {
			suffix := fmt.Sprintf(".%s-%02d-%d", name, index, route)
			routes = append(routes, map[string]any{
				"name": fmt.Sprintf("route-%d", route),
				"path": "/" + strings.Repeat("p", length("path")-1),
				"host": strings.Repeat("h", length("host")-len(suffix)) + suffix,
			})
		}
		component := map[string]any{"name": fmt.Sprintf("%s-%02d", name, index), "routes": routes}
		for field, value := range fields {
			component[field] = value
		}
		components = append(components, component)
	}
	return components
}

// Checks the rules of a field and of all fields below it, and returns the sum of their costs.
func estimate(t *testing.T, path string, field *apiextensions.JSONSchemaProps, scope *validation.CELSchemaContext) (total uint64) {
	for index, rule := range compile(t, path, field, scope) {
		if rule.Error != nil {
			t.Errorf("%s: %v", path, rule.Error)
		}
		// A rule is evaluated for each item of the lists above it.
		times := rule.MaxCardinality
		if scope.MaxCardinality != nil {
			times = *scope.MaxCardinality
		}
		checkShare(t, path+": "+field.XValidations[index].Rule, rule.MaxCost*times, validation.StaticEstimatedCostLimit)
		total += rule.MaxCost * times
	}
	for name, property := range field.Properties {
		total += estimate(t, path+"."+name, &property, scope.ChildPropertyContext(&property, name))
	}
	if items := field.Items; items != nil {
		total += estimate(t, path+"[]", items.Schema, scope.ChildItemsContext(items.Schema))
	}
	if values := field.AdditionalProperties; values != nil && values.Schema != nil {
		total += estimate(t, path+"{}", values.Schema, scope.ChildAdditionalPropertiesContext(values.Schema))
	}
	return total
}

func compile(t *testing.T, path string, field *apiextensions.JSONSchemaProps, scope *validation.CELSchemaContext) []cel.CompilationResult {
	if len(field.XValidations) == 0 {
		return nil
	}
	types, err := scope.TypeInfo()
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	base := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())
	rules, err := cel.Compile(types.Schema, types.DeclType, limits.PerCallLimit, base, cel.NewExpressionsEnvLoader())
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return rules
}

func checkShare(t *testing.T, what string, cost, limit uint64) {
	percent := cost / (limit / 100)
	if percent > percentMax {
		t.Errorf("%d %% of the cost limit, but %d %% are allowed: %s", percent, percentMax, what)
	} else if percent > percentMax/2 {
		t.Logf("%d %% of the cost limit: %s", percent, what)
	}
}

func readSchema(t *testing.T, file string) *apiextensions.JSONSchemaProps {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var definition v1.CustomResourceDefinition
	if err := yaml.UnmarshalStrict(text, &definition); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	var root apiextensions.JSONSchemaProps
	versioned := definition.Spec.Versions[0].Schema.OpenAPIV3Schema
	if err := v1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(versioned, &root, nil); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return &root
}
