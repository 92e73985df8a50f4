name: Orlop plan
description: Comments the result of `orlop plan` on a pull request, and fails if data would be destroyed.

inputs:
  files:
    description: Paths of the manifests, one in each line.
    required: true
  namespace:
    description: Namespace of manifests that name none. Empty means that of the kubeconfig.
    default: ""
  context:
    description: Context of the kubeconfig. Empty means the current one.
    default: ""
  field-manager:
    description: Field manager of the tool that applies the manifests on the server. Empty means `orlop apply`.
    default: ""
  force-conflicts:
    description: Plan as if fields of other tools were overwritten. `true` or `false`.
    default: "false"
  allow-data-loss:
    description: Succeed although volumes would be destroyed. `true` or `false`.
    default: "false"
  orlop:
    description: Path of the program, in the version of the operator.
    default: orlop
  token:
    description: Token that may write comments. Empty means no comment.
    default: ${{ github.token }}
  author:
    description: Login of the token's user. Only comments of this user are updated.
    default: github-actions[bot]

outputs:
  has-changes:
    description: "`true` or `false`."
    value: ${{ steps.plan.outputs.has-changes }}
  destroys-data:
    description: "`true` or `false`."
    value: ${{ steps.plan.outputs.destroys-data }}

runs:
  using: composite
  steps:
  - id: plan
    shell: bash
    run: '"$GITHUB_ACTION_PATH/plan.sh"'
    env:
      FILES: ${{ inputs.files }}
      NAMESPACE: ${{ inputs.namespace }}
      CONTEXT: ${{ inputs.context }}
      FIELD_MANAGER: ${{ inputs.field-manager }}
      FORCE_CONFLICTS: ${{ inputs.force-conflicts }}
      ALLOW_DATA_LOSS: ${{ inputs.allow-data-loss }}
      ORLOP: ${{ inputs.orlop }}
      TOKEN: ${{ inputs.token }}
      AUTHOR: ${{ inputs.author }}
      PULL_REQUEST: ${{ github.event.pull_request.number }}
