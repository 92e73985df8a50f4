package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"

	"orlop.dev/e2e/cluster/podevents"
)

// Events cause immediate changes. The periodic synchronisation only restores rules that were removed
// by hand.
const policySyncPeriod = time.Minute

// runNetworkPolicies enforces NetworkPolicy for the pods of one node with the controller of
// kube-router. It must run in the node's network namespace.
func runNetworkPolicies() int {
	kubeconfig := flag.String("kubeconfig", "", "kubeconfig file")
	node := flag.String("node", "", "name of the node")
	services := flag.String("services", "", "ranges of cluster IPs in CIDR notation, one for each family, separated by a comma")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := enforcePolicies(ctx, *kubeconfig, *node, *services); err != nil {
		klog.ErrorS(err, "failed to enforce network policies")
		return 1
	}
	return 0
}

func enforcePolicies(ctx context.Context, kubeconfig, node, services string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return fmt.Errorf("failed to read the kubeconfig: %w", err)
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return fmt.Errorf("failed to create a client: %w", err)
	}
	settings := options.NewKubeRouterConfig()
	settings.HostnameOverride = node
	settings.ClusterIPCIDRs = strings.Split(services, ",")
	settings.EnableIPv4 = strings.Contains(services, ".")
	settings.EnableIPv6 = strings.Contains(services, ":")
	settings.IPTablesSyncPeriod = policySyncPeriod

	factory := informers.NewSharedInformerFactory(client, 0)
	pods := factory.Core().V1().Pods().Informer()
	policies := factory.Networking().V1().NetworkPolicies().Informer()
	namespaces := factory.Core().V1().Namespaces().Informer()
	iptables, ipsets, err := netpol.NewIPTablesHandlers(settings)
	if err != nil {
		return fmt.Errorf("failed to use iptables and ipset: %w", err)
	}
	controller, err := netpol.NewNetworkPolicyController(
		client, settings, pods, policies, namespaces, &sync.Mutex{}, iptables, ipsets)
	if err != nil {
		return fmt.Errorf("failed to create the policy controller: %w", err)
	}
	_, podsErr := pods.AddEventHandler(cache.FilteringResourceEventHandler{
		FilterFunc: affectsNode(node, pods.GetStore(), policies.GetStore()),
		Handler:    podevents.Handler(controller.RequestFullSync),
	})
	_, policiesErr := policies.AddEventHandler(controller.NetworkPolicyEventHandler)
	_, namespacesErr := namespaces.AddEventHandler(cache.FilteringResourceEventHandler{
		FilterFunc: hasPods(pods.GetIndexer()),
		Handler:    controller.NamespaceEventHandler,
	})
	if err := errors.Join(podsErr, policiesErr, namespacesErr); err != nil {
		return fmt.Errorf("failed to watch pods, policies and namespaces: %w", err)
	}
	factory.Start(ctx.Done())
	syncing, cancel := context.WithTimeout(ctx, cacheSyncTimeout)
	defer cancel()
	for kind, synced := range factory.WaitForCacheSync(syncing.Done()) {
		if !synced {
			return fmt.Errorf("failed to list %v within %v", kind, cacheSyncTimeout)
		}
	}
	var running sync.WaitGroup
	running.Add(1)
	controller.Run(discardedHeartbeats(ctx), ctx.Done(), &running)
	running.Wait()
	return nil
}

// affectsNode returns a filter for changed pods of all nodes: a change can affect the rules of this
// node only if a policy selects a pod on this node. Without the filter the controller writes all rules
// for every changed pod, which needs dozens of calls of iptables and a third of the machine's CPU.
func affectsNode(node string, pods, policies cache.Store) func(any) bool {
	return func(changed any) bool {
		if gone, ok := changed.(cache.DeletedFinalStateUnknown); ok {
			changed = gone.Obj
		}
		for _, known := range policies.List() {
			policy := known.(*networking.NetworkPolicy)
			selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.PodSelector)
			if err != nil {
				return true // The controller reports the invalid selector.
			}
			for _, candidate := range append(pods.List(), changed) {
				pod, ok := candidate.(*core.Pod)
				if ok && pod.Spec.NodeName == node && pod.Namespace == policy.Namespace &&
					selector.Matches(labels.Set(pod.Labels)) {
					return true
				}
			}
		}
		return false
	}
}

// hasPods returns a filter for changed namespaces. Rules only contain pods, and a namespace has none
// when it is created or deleted.
func hasPods(pods cache.Indexer) func(any) bool {
	return func(changed any) bool {
		namespace, ok := changed.(*core.Namespace)
		if !ok {
			return true
		}
		names, err := pods.IndexKeys(cache.NamespaceIndex, namespace.Name)
		return err != nil || len(names) > 0
	}
}

// discardedHeartbeats returns a channel for the controller's heartbeats. The controller blocks until
// each one is read.
func discardedHeartbeats(ctx context.Context) chan<- *healthcheck.ControllerHeartbeat {
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for {
			select {
			case <-heartbeats:
			case <-ctx.Done():
				return
			}
		}
	}()
	return heartbeats
}
