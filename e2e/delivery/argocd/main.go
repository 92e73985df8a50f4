// The parts of Argo CD that the tests run. Without its other parts it compiles in less time.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	sets "github.com/argoproj/argo-cd/v3/cmd/argocd-applicationset-controller/commands"
	reposerver "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
	"github.com/spf13/cobra"

	"orlop.dev/e2e/delivery/lua"
)

func main() {
	root := &cobra.Command{Use: "argocd", SilenceUsage: true}
	root.AddCommand(
		controller.NewCommand(),
		sets.NewCommand(),
		reposerver.NewCommand(),
		withScripts("cases FOLDER", 1, func(engine scripts, words []string) (any, error) {
			return lua.Check(words[0], engine)
		}),
		withScripts("patch FOLDER OBJECT ACTION", 3, func(engine scripts, words []string) (any, error) {
			var object lua.Object
			if err := lua.Read(words[1], &object); err != nil {
				return nil, err
			}
			return engine.patch(object, words[2])
		}),
	)
	if root.Execute() != nil {
		os.Exit(1)
	}
}

// withScripts returns a command that loads the scripts in the folder of its first argument, and prints its
// result as JSON.
func withScripts(use string, arguments int, run func(scripts, []string) (any, error)) *cobra.Command {
	return &cobra.Command{
		Use:  use,
		Args: cobra.ExactArgs(arguments),
		RunE: func(command *cobra.Command, words []string) error {
			engine, err := load(command.Context(), words[0])
			if err != nil {
				return fmt.Errorf("failed to load the scripts: %w", err)
			}
			result, err := run(engine, words)
			if err != nil {
				return err
			}
			return json.NewEncoder(os.Stdout).Encode(result)
		},
	}
}
