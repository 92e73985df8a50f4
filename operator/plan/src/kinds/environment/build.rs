//! The LimitRange, the ResourceQuota and the RoleBindings of a namespace.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        core::v1::{LimitRange, LimitRangeItem, LimitRangeSpec, ResourceQuota, ResourceQuotaSpec},
        rbac::v1::{self as rbac, RoleBinding, RoleRef},
    },
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::ObjectMeta},
};
use orlop_crds::{
    environment::{Subject, SubjectKind},
    pod::Amounts,
};

use super::validate::{ValidatedNamespace, with_defaults};
use crate::Object;

/// Name of the quota and of the LimitRange.
const NAME: &str = "environment";
/// ClusterRoles of the chart. The bindings have the same names.
const DEPLOY: &str = "orlop-environment-deploy";
const VIEW: &str = "orlop-environment-view";
const RBAC: &str = "rbac.authorization.k8s.io";

/// The defaults for containers come before the quota, which refuses pods without them.
pub(super) fn objects(namespace: &ValidatedNamespace) -> Vec<Object> {
    let (settings, owner) = (&namespace.settings, namespace.owner());
    let metadata = |name: &str| owner.child(name.to_owned(), owner.labels(&namespace.name, None));
    let mut objects = Vec::new();
    let containers = with_defaults(settings.containers.as_ref());
    let item = LimitRangeItem {
        type_: "Container".to_owned(),
        default_request: quantities(containers.default_requests.as_ref()),
        default: quantities(containers.default_limits.as_ref()),
        max: quantities(containers.max.as_ref()),
        ..LimitRangeItem::default()
    };
    if item.default_request.is_some() {
        objects.push(Object::from(LimitRange {
            metadata: metadata(NAME),
            spec: Some(LimitRangeSpec { limits: vec![item] }),
        }));
    }
    if !settings.quota.is_empty() {
        let hard = settings.quota.iter();
        let hard = hard.map(|(name, amount)| (name.clone(), Quantity(amount.to_string())));
        objects.push(Object::from(ResourceQuota {
            metadata: metadata(NAME),
            spec: Some(ResourceQuotaSpec {
                hard: Some(hard.collect()),
                ..ResourceQuotaSpec::default()
            }),
            status: None,
        }));
    }
    for (role, subjects) in [(DEPLOY, &settings.deployers), (VIEW, &settings.viewers)] {
        if !subjects.is_empty() {
            objects.push(binding(metadata(role), role, subjects, &namespace.name).into());
        }
    }
    objects
}

/// `None` without an amount.
pub(super) fn quantities(amounts: Option<&Amounts>) -> Option<BTreeMap<String, Quantity>> {
    let Amounts { cpu, memory } = amounts?;
    let named = [("cpu", cpu), ("memory", memory)].into_iter();
    let all =
        named.filter_map(|(name, it)| Some((name.to_owned(), Quantity(it.as_ref()?.to_string()))));
    Some(all.collect::<BTreeMap<_, _>>()).filter(|it| !it.is_empty())
}

fn binding(metadata: ObjectMeta, role: &str, subjects: &[Subject], own: &str) -> RoleBinding {
    let subject = |Subject {
                       kind,
                       name,
                       namespace,
                   }: &Subject| {
        let is_account = *kind == SubjectKind::ServiceAccount;
        rbac::Subject {
            api_group: (!is_account).then(|| RBAC.to_owned()),
            kind: format!("{kind:?}"),
            name: name.clone(),
            namespace: is_account.then(|| namespace.as_deref().unwrap_or(own).to_owned()),
        }
    };
    RoleBinding {
        metadata,
        role_ref: RoleRef {
            api_group: Some(RBAC.to_owned()),
            kind: "ClusterRole".to_owned(),
            name: role.to_owned(),
        },
        subjects: Some(subjects.iter().map(subject).collect()),
    }
}
