// Package lua checks the scripts in integrations/argocd with cases in the test format of Argo CD.
package lua

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// ConfigMap is the file with the scripts, in the folder of the integration.
const ConfigMap = "argocd-cm.yaml"

// Object is a Kubernetes object.
type Object = map[string]any

// Health is the result of a health script.
type Health struct {
	Status  string `json:"status"`
	Message string `json:"message"`
}

// Action is an entry in the menu of an object.
type Action struct {
	Name     string `json:"name"`
	Disabled bool   `json:"disabled"`
}

// Engine runs the scripts of ConfigMap.
type Engine interface {
	Health(object Object) (Health, error)
	Actions(object Object) ([]Action, error)
	// Run returns the object as the action has changed it.
	Run(object Object, action string) (Object, error)
}

type healthCase struct {
	InputPath    string `json:"inputPath"`
	HealthStatus Health `json:"healthStatus"`
}

type discoveryCase struct {
	InputPath string   `json:"inputPath"`
	Result    []Action `json:"result"`
}

type actionCase struct {
	Action               string `json:"action"`
	InputPath            string `json:"inputPath"`
	ExpectedOutputPath   string `json:"expectedOutputPath"`
	ExpectedErrorMessage string `json:"expectedErrorMessage"`
}

// Check runs all cases in the folder of the integration. It returns their number and all failures.
func Check(folder string, engine Engine) (int, error) {
	var health struct {
		Tests []healthCase `json:"tests"`
	}
	var actions struct {
		DiscoveryTests []discoveryCase `json:"discoveryTests"`
		ActionTests    []actionCase    `json:"actionTests"`
	}
	ofActions := filepath.Join(folder, "actions")
	if err := errors.Join(
		Read(filepath.Join(folder, "health_test.yaml"), &health),
		Read(filepath.Join(ofActions, "action_test.yaml"), &actions),
	); err != nil {
		return 0, err
	}
	if len(health.Tests) == 0 || len(actions.DiscoveryTests) == 0 || len(actions.ActionTests) == 0 {
		return 0, errors.New("failed to find cases for health, discovery and actions")
	}
	var results []error
	run := func(name, input string, check func(Object, Engine) error) {
		var object Object
		err := Read(input, &object)
		if err == nil {
			err = check(object, engine)
		}
		if err != nil {
			err = fmt.Errorf("%s of %s: %w", name, filepath.Base(input), err)
		}
		results = append(results, err)
	}
	for _, it := range health.Tests {
		run("health", filepath.Join(folder, it.InputPath), it.check)
	}
	for _, it := range actions.DiscoveryTests {
		run("actions", filepath.Join(ofActions, it.InputPath), it.check)
	}
	for _, it := range actions.ActionTests {
		it.ExpectedOutputPath = filepath.Join(ofActions, it.ExpectedOutputPath)
		run(it.Action, filepath.Join(ofActions, it.InputPath), it.check)
	}
	return len(results), errors.Join(results...)
}

// Read parses a YAML file. Unknown fields are errors.
func Read(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := yaml.UnmarshalStrict(text, value); err != nil {
		return fmt.Errorf("failed to parse %s: %w", path, err)
	}
	return nil
}

func (it healthCase) check(object Object, engine Engine) error {
	health, err := engine.Health(object)
	if err != nil {
		return err
	}
	return compare(health, it.HealthStatus)
}

func (it discoveryCase) check(object Object, engine Engine) error {
	actions, err := engine.Actions(object)
	if err != nil {
		return err
	}
	byName := func(a, b Action) int { return strings.Compare(a.Name, b.Name) }
	slices.SortFunc(actions, byName)
	slices.SortFunc(it.Result, byName)
	return compare(actions, it.Result)
}

func (it actionCase) check(object Object, engine Engine) error {
	changed, err := engine.Run(object, it.Action)
	if it.ExpectedErrorMessage != "" {
		return compare(fmt.Sprint(err), it.ExpectedErrorMessage)
	}
	var expected Object
	if err := errors.Join(err, Read(it.ExpectedOutputPath, &expected)); err != nil {
		return err
	}
	return compare(changed, expected)
}

// compare uses YAML, in which an integer and a float of the same value are equal.
func compare(found, expected any) error {
	foundText, foundErr := yaml.Marshal(found)
	expectedText, expectedErr := yaml.Marshal(expected)
	if err := errors.Join(foundErr, expectedErr); err != nil {
		return err
	}
	if !slices.Equal(foundText, expectedText) {
		return fmt.Errorf("found\n%sexpected\n%s", foundText, expectedText)
	}
	return nil
}
