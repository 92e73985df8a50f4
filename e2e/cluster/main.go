// Command cluster contains the components of the local Kubernetes in one program, so that their
// common packages are compiled, linked and stored once. The first argument names the component. The
// others are the component's own arguments.
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"k8s.io/apiserver/pkg/server/signals"
	"k8s.io/component-base/cli"
	kubectl "k8s.io/kubectl/pkg/cmd"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	controllermanager "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	proxy "k8s.io/kubernetes/cmd/kube-proxy/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"
	kubelet "k8s.io/kubernetes/cmd/kubelet/app"
	metrics "sigs.k8s.io/metrics-server/cmd/metrics-server/app"

	"orlop.dev/e2e/cluster/certificates"

	// Kubernetes' own commands register these formats of metrics and logs too.
	_ "k8s.io/component-base/logs/json/register"
	_ "k8s.io/component-base/metrics/prometheus/clientgo"
	_ "k8s.io/component-base/metrics/prometheus/version"
)

// Each function returns the exit code.
var components = map[string]func() int{
	"certificates":            certificates.Run,
	"coredns":                 runDNS,
	"etcd":                    func() int { etcdmain.Main(os.Args); return 0 },
	"kube-apiserver":          cobraMain(apiserver.NewAPIServerCommand),
	"kube-controller-manager": cobraMain(controllermanager.NewControllerManagerCommand),
	"kube-proxy":              cobraMain(proxy.NewProxyCommand),
	"kube-scheduler":          cobraMain(func() *cobra.Command { return scheduler.NewSchedulerCommand() }),
	"kubectl":                 cobraMain(kubectl.NewDefaultKubectlCommand),
	"kubelet":                 cobraMain(func() *cobra.Command { return kubelet.NewKubeletCommand(context.Background()) }),
	"metrics-server":          cobraMain(func() *cobra.Command { return metrics.NewMetricsServerCommand(signals.SetupSignalHandler()) }),
	"netpol":                  runNetworkPolicies,
	"provisioner":             runProvisioner,
}

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintf(os.Stderr, "usage: %s COMPONENT [ARGUMENT...]\ncomponents: %s\n", os.Args[0], names())
		os.Exit(2)
	}
	run, found := components[os.Args[1]]
	if !found {
		fmt.Fprintf(os.Stderr, "%q is not a component; the components are %s\n", os.Args[1], names())
		os.Exit(2)
	}
	// Each component parses os.Args itself and expects its own name first.
	os.Args = os.Args[1:]
	os.Exit(run())
}

func cobraMain(command func() *cobra.Command) func() int {
	return func() int { return cli.Run(command()) }
}

func names() string {
	return strings.Join(slices.Sorted(maps.Keys(components)), ", ")
}
