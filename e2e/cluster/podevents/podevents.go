// Package podevents selects the events of pods that can change the rules of NetworkPolicies.
package podevents

import (
	"maps"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/cache"
)

// Handler calls writeRules if a pod gets or loses its address, has finished or is deleted, or if the
// labels of a pod with an address change. The handler of kube-router also writes all rules when a pod
// is scheduled, starts to run, or is deleted after its end.
func Handler(writeRules func()) cache.ResourceEventHandler {
	addedOrDeleted := func(object any) {
		// After a missed deletion the object is no pod, and its last state is unknown.
		if pod, isPod := object.(*core.Pod); !isPod || isInRules(pod) {
			writeRules()
		}
	}
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    addedOrDeleted,
		DeleteFunc: addedOrDeleted,
		UpdateFunc: func(before, after any) {
			if changesRules(before.(*core.Pod), after.(*core.Pod)) {
				writeRules()
			}
		},
	}
}

func changesRules(before, after *core.Pod) bool {
	if !isInRules(before) || !isInRules(after) {
		return isInRules(before) != isInRules(after)
	}
	return before.Status.PodIP != after.Status.PodIP ||
		!slices.Equal(before.Status.PodIPs, after.Status.PodIPs) ||
		before.Status.HostIP != after.Status.HostIP ||
		!maps.Equal(before.Labels, after.Labels)
}

func isInRules(pod *core.Pod) bool {
	hasFinished := pod.Status.Phase == core.PodSucceeded || pod.Status.Phase == core.PodFailed
	return pod.Status.PodIP != "" && !hasFinished && !pod.Spec.HostNetwork
}
