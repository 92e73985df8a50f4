package lua

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	gopher "github.com/yuin/gopher-lua"
	luajson "layeh.com/gopher-json"
	"sigs.k8s.io/yaml"
)

const integration = "../../../integrations/argocd"

func TestTheScriptsPassTheirCases(t *testing.T) {
	var configMap Object
	if err := Read(filepath.Join(integration, ConfigMap), &configMap); err != nil {
		t.Fatal(err)
	}
	if _, err := Check(integration, interpreter(configMap["data"].(Object))); err != nil {
		t.Fatal(err)
	}
}

// interpreter runs the data of the ConfigMap with the Lua of Argo CD, and without Argo CD itself, which
// takes minutes to compile.
type interpreter Object

type actionScripts struct {
	Discovery   string `json:"discovery.lua"`
	Definitions []struct {
		Name   string `json:"name"`
		Script string `json:"action.lua"`
	} `json:"definitions"`
}

func (data interpreter) Health(object Object) (health Health, err error) {
	err = evaluate(data.entry("health", object), object, &health)
	return health, err
}

func (data interpreter) Actions(object Object) ([]Action, error) {
	var scripts actionScripts
	if err := yaml.UnmarshalStrict([]byte(data.entry("actions", object)), &scripts); err != nil {
		return nil, err
	}
	var byName map[string]Action
	if err := evaluate(scripts.Discovery, object, &byName); err != nil {
		return nil, err
	}
	var actions []Action
	for name, action := range byName {
		actions = append(actions, Action{Name: name, Disabled: action.Disabled})
	}
	return actions, nil
}

func (data interpreter) Run(object Object, action string) (changed Object, err error) {
	var scripts actionScripts
	if err := yaml.UnmarshalStrict([]byte(data.entry("actions", object)), &scripts); err != nil {
		return nil, err
	}
	for _, definition := range scripts.Definitions {
		if definition.Name == action {
			err = evaluate(definition.Script, object, &changed)
			return changed, err
		}
	}
	return nil, fmt.Errorf("failed to find the action %s", action)
}

func (data interpreter) entry(purpose string, object Object) string {
	text, _ := data[fmt.Sprintf("resource.customizations.%s.orlop.dev_%s", purpose, object["kind"])].(string)
	return text
}

// evaluate opens only libraries that Argo CD opens for scripts of users. `string` and `math` are missing.
func evaluate(script string, object Object, result any) error {
	state := gopher.NewState(gopher.Options{SkipOpenLibs: true})
	defer state.Close()
	gopher.OpenPackage(state)
	gopher.OpenBase(state)
	gopher.OpenTable(state)
	state.SetTop(0)
	state.SetGlobal("obj", luajson.DecodeValue(state, object))
	if err := state.DoString(script); err != nil {
		if raised, ok := errors.AsType[*gopher.ApiError](err); ok {
			raised.StackTrace = ""
		}
		return err
	}
	text, err := luajson.Encode(state.Get(-1))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, result)
}
