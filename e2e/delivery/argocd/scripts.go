package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	argolua "github.com/argoproj/argo-cd/v3/util/lua"
	"github.com/argoproj/argo-cd/v3/util/settings"
	jsonpatch "github.com/evanphx/json-patch"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/fake"

	"orlop.dev/e2e/delivery/lua"
)

// scripts reads the ConfigMap and runs its scripts with the code of Argo CD.
type scripts struct{ vm argolua.VM }

func load(ctx context.Context, folder string) (scripts, error) {
	var configMap corev1.ConfigMap
	if err := lua.Read(filepath.Join(folder, lua.ConfigMap), &configMap); err != nil {
		return scripts{}, err
	}
	configMap.Namespace = "argocd"
	manager := settings.NewSettingsManager(ctx, fake.NewClientset(&configMap), configMap.Namespace)
	overrides, err := manager.GetResourceOverrides()
	return scripts{argolua.VM{ResourceOverrides: overrides}}, err
}

func (it scripts) Health(object lua.Object) (lua.Health, error) {
	overrides := argolua.ResourceHealthOverrides(it.vm.ResourceOverrides)
	health, err := overrides.GetResourceHealth(&unstructured.Unstructured{Object: object})
	if err != nil {
		return lua.Health{}, err
	}
	if health == nil {
		return lua.Health{}, errors.New("failed to find a health script")
	}
	return lua.Health{Status: string(health.Status), Message: health.Message}, nil
}

func (it scripts) Actions(object lua.Object) ([]lua.Action, error) {
	resource := &unstructured.Unstructured{Object: object}
	discovery, err := it.vm.GetResourceActionDiscovery(resource)
	if err != nil {
		return nil, err
	}
	found, err := it.vm.ExecuteResourceActionDiscovery(resource, discovery)
	var actions []lua.Action
	for _, action := range found {
		actions = append(actions, lua.Action{Name: action.Name, Disabled: action.Disabled})
	}
	return actions, err
}

func (it scripts) Run(object lua.Object, action string) (lua.Object, error) {
	resource := &unstructured.Unstructured{Object: object}
	definition, err := it.vm.GetResourceAction(resource, action)
	if err != nil {
		return nil, err
	}
	changed, err := it.vm.ExecuteResourceAction(resource, definition.ActionLua, nil)
	if err != nil {
		return nil, err
	}
	if len(changed) != 1 || changed[0].K8SOperation != argolua.PatchOperation {
		return nil, fmt.Errorf("failed to find exactly one patch in %v", changed)
	}
	return changed[0].UnstructuredObj.Object, nil
}

// patch returns the merge patch of an action. The API server of Argo CD sends such a patch to Kubernetes.
func (it scripts) patch(object lua.Object, action string) (json.RawMessage, error) {
	changed, runErr := it.Run(object, action)
	before, beforeErr := json.Marshal(object)
	after, afterErr := json.Marshal(changed)
	if err := errors.Join(runErr, beforeErr, afterErr); err != nil {
		return nil, err
	}
	return jsonpatch.CreateMergePatch(before, after)
}
