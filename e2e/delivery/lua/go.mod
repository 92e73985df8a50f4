// Cases for the scripts of integrations/argocd. The versions of Lua are those of Argo CD.
module orlop.dev/e2e/delivery/lua

go 1.27.0

require (
	github.com/yuin/gopher-lua v1.1.2
	layeh.com/gopher-json v0.0.0-20190114024228-97fed8db8427
	sigs.k8s.io/yaml v1.6.0
)

require go.yaml.in/yaml/v2 v2.4.2 // indirect
