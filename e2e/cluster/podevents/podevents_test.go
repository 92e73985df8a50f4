package podevents

import (
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/cache"
)

func pod(phase core.PodPhase, address, revision string) *core.Pod {
	pod := &core.Pod{Status: core.PodStatus{Phase: phase, PodIP: address}}
	pod.Labels = map[string]string{"revision": revision}
	return pod
}

func TestOnlyEventsThatCanChangeRulesWriteThem(t *testing.T) {
	pending := pod(core.PodPending, "", "a")
	scheduled := pending.DeepCopy()
	scheduled.Status.HostIP = "192.0.2.100"
	starting := pod(core.PodPending, "192.0.2.1", "a")
	running := pod(core.PodRunning, "192.0.2.1", "a")
	ready := running.DeepCopy()
	ready.Status.Conditions = []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}
	failed := pod(core.PodFailed, "192.0.2.1", "a")
	onHost := running.DeepCopy()
	onHost.Spec.HostNetwork = true

	for _, event := range []struct {
		name          string
		before, after any
		writes        bool
	}{
		{"created", nil, pending, false},
		{"listed with an address", nil, running, true},
		{"listed in the network of the host", nil, onHost, false},
		{"scheduled", pending, scheduled, false},
		{"other labels without an address", pending, pod(core.PodPending, "", "b"), false},
		{"got an address", scheduled, starting, true},
		{"started", starting, running, false},
		{"ready", running, ready, false},
		{"other labels", running, pod(core.PodRunning, "192.0.2.1", "b"), true},
		{"other address", running, pod(core.PodRunning, "192.0.2.2", "a"), true},
		{"lost its address", running, pod(core.PodRunning, "", "a"), true},
		{"succeeded", running, pod(core.PodSucceeded, "192.0.2.1", "a"), true},
		{"failed", running, failed, true},
		{"lost its address after its end", failed, pod(core.PodFailed, "", "a"), false},
		{"deleted after its end", failed, nil, false},
		{"deleted while it runs", running, nil, true},
		{"deleted in an unknown state", cache.DeletedFinalStateUnknown{Obj: pending}, nil, true},
	} {
		writes := false
		handler := Handler(func() { writes = true })
		switch {
		case event.before == nil:
			handler.OnAdd(event.after, false)
		case event.after == nil:
			handler.OnDelete(event.before)
		default:
			handler.OnUpdate(event.before, event.after)
		}
		if writes != event.writes {
			t.Errorf("%s: rules are written: %v, expected %v", event.name, writes, event.writes)
		}
	}
}
