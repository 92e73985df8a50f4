//! What the deployers and the viewers of an environment may do.

use anyhow::{Result, bail};
use orlop_suites::{TestEnvironment, repository};

pub(super) const DEVELOPERS: &str = "suite-developers";
pub(super) const AUDITORS: &str = "suite-auditors";

/// Commands of kubectl: `+` must succeed, and `-` must be forbidden. `HERE` is the name of the
/// environment and of its namespace.
const DEPLOYER: &str = r#"
+ apply --filename=FIXTURES/one-service.yaml
+ create secret generic key
+ get pods,networkpolicies,resourcequotas,environmentnamespaces
+ logs deployment/site-edge
- create quota environment --hard=pods=999
- create --filename=FIXTURES/deny-all.yaml
- delete networkpolicy environment-in
- patch environment HERE --type=merge --patch={"spec":{"rules":null}}
- patch environmentnamespace HERE --type=merge --patch={"spec":{"network":"Open"}}
- delete environmentnamespace HERE
- patch appplatform site --subresource=status --type=merge --patch={"status":{"flows":null}}
- label namespace HERE --overwrite pod-security.kubernetes.io/enforce=privileged
- create rolebinding all --clusterrole=admin --group=all
- set image deployment/site-edge nginx=other
- run shell --image=other
"#;
const STRANGER: &str = "
- get environment HERE
- get environmentnamespaces
- get appplatforms
- get pods
- get secret site-db-binding
";
const VIEWER: &str = "
+ get appplatforms,pods,resourcequotas
- get secret site-db-binding
- delete appplatform site
- delete resourcequota environment
";

/// Both environments run the application `site`. Writes are dry runs, which are authorised like others.
pub(super) async fn is_limited(dev: &TestEnvironment, production: &TestEnvironment) -> Result<()> {
    let fixtures = repository("e2e/suites/fixtures").display().to_string();
    for (group, environment, commands) in [
        (DEVELOPERS, dev, DEPLOYER),
        (DEVELOPERS, production, STRANGER),
        (AUDITORS, production, VIEWER),
    ] {
        let name = environment.name();
        for line in commands.trim().lines() {
            let words = line[2..].split(' ');
            let words: Vec<_> = words
                .map(|it| it.replace("HERE", name).replace("FIXTURES", &fixtures))
                .collect();
            let mut arguments: Vec<_> = words.iter().map(String::as_str).collect();
            if !["get", "logs"].contains(&arguments[0]) {
                arguments.push("--dry-run=server");
            }
            arguments.extend(["--as=suite-user", "--as-group", group, "--namespace", name]);
            let answer = environment.namespace.cluster.kubectl(&arguments).await;
            let is_right = match &answer {
                Ok(_) => line.starts_with('+'),
                Err(error) => {
                    line.starts_with('-')
                        && error.to_string().contains("User \"suite-user\" cannot")
                }
            };
            if !is_right {
                bail!("{group} in {name}: {line}: {answer:?}");
            }
        }
    }
    Ok(())
}
