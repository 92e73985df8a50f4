//! Validates access rules. Their conditions can lead to other types, so they need the whole model.

use super::{
    Problems,
    attributes::{check_name, check_names_unique},
    column::literal,
};
use crate::types::{
    ANONYMOUS, AUTHENTICATED, Access, Action, Condition, EntityId, Kind, Model, ModelCondition,
    Operand, Rule, System, Type,
};

/// Rules of the type `id`.
pub(super) fn rules(
    declared: &Type,
    id: EntityId,
    model: &Model,
    problems: &mut Problems,
) -> Vec<Rule> {
    let at = format!("types[{}].access", declared.name);
    if declared.part_of.is_some() && !declared.access.is_empty() {
        problems.add(
            &at,
            "is not allowed for a part, which has the access rules of its parent",
        );
    }
    let names = declared.access.iter().map(|rule| rule.name.as_str());
    check_names_unique(&at, names, problems);
    let rules = declared.access.iter();
    rules.map(|it| rule(&at, it, id, model, problems)).collect()
}

fn rule(at: &str, access: &Access, id: EntityId, model: &Model, problems: &mut Problems) -> Rule {
    let Access {
        name,
        roles,
        allow,
        conditions,
    } = access;
    let at = format!("{at}[{name}]");
    check_name(&at, name, problems);
    if roles.is_empty() {
        problems.add(format!("{at}.roles"), "must have at least one role");
    }
    if allow.is_empty() {
        problems.add(format!("{at}.allow"), "must have at least one action");
    }
    let actions = allow.iter().flat_map(|action| match action {
        Action::Write => vec![Action::Create, Action::Update, Action::Delete],
        action => vec![*action],
    });
    let conditions = conditions.iter().filter_map(|declared| {
        let at = format!("{at}.where[{}]", declared.field);
        let checked = condition(declared, id, model);
        checked.map_err(|message| problems.add(at, message)).ok()
    });
    Rule {
        name: name.clone(),
        roles: roles.clone(),
        actions: actions.collect(),
        conditions: conditions.collect(),
    }
}

fn condition(declared: &Condition, id: EntityId, model: &Model) -> Result<ModelCondition, String> {
    let Condition {
        field,
        claim,
        values,
    } = declared;
    let mut relations: Vec<String> = field.split('.').map(str::to_owned).collect();
    let field = relations.pop().unwrap_or_default();
    let (mut reached, mut memberships) = (id, Vec::new());
    for name in &relations {
        let entity = model.entity(reached);
        reached = match (
            entity.column(name).map(|column| &column.kind),
            model.inverse(reached, name),
        ) {
            (Some(Kind::Reference { to, .. }), _) => *to,
            (_, Some((other, _))) => {
                memberships.push(model.entity(other).table.clone());
                other
            }
            _ => {
                return Err(format!(
                    "`{}` has no relation or inverse `{name}`",
                    entity.name
                ));
            }
        };
    }
    let entity = model.entity(reached);
    let kind = match entity.column(&field) {
        Some(column) => &column.kind,
        None if field == System::Id.name() => &Kind::Uuid,
        None => return Err(format!("`{}` has no field `{field}`", entity.name)),
    };
    if matches!(kind, Kind::Decimal { .. } | Kind::Timestamp | Kind::Date) || !kind.is_ordered() {
        return Err("must not be a `Decimal`, `Timestamp`, `Date`, `Json` or list".to_owned());
    }
    let operand = match (claim, values.is_empty()) {
        (Some(claim), true) => Operand::Claim(claim.clone()),
        (None, false) => {
            let parsed = values.iter().map(|text| {
                literal(text, kind).ok_or_else(|| {
                    format!("`{text}` is not a valid value of a Text, Int, Bool or Enum field")
                })
            });
            Operand::Values(parsed.collect::<Result<_, _>>()?)
        }
        _ => return Err("must have either `claim` or `values`".to_owned()),
    };
    Ok(ModelCondition {
        relations,
        memberships,
        field,
        operand,
    })
}

/// Checks what depends on whether the API accepts tokens.
pub(crate) fn check_callers(model: &Model, has_auth: bool, problems: &mut Problems) {
    const NEEDS_AUTH: &str = "names a role or a claim, but no caller has one: set `auth`";
    for (_, entity) in model.entities() {
        for rule in &entity.rules {
            let at = format!("types[{}].access[{}]", entity.name, rule.name);
            let mut operands = rule.conditions.iter().map(|it| &it.operand);
            if has_auth {
                check_reads(&at, rule, &entity.rules, problems);
            } else if rule.roles.iter().any(|role| role != ANONYMOUS)
                || operands.any(|it| matches!(it, Operand::Claim(_)))
            {
                problems.add(at, NEEDS_AUTH);
            }
        }
        let mut columns = entity.columns.iter();
        if !has_auth && let Some(column) = columns.find(|it| it.is_restricted()) {
            problems.add(
                format!("types[{}].{}", entity.name, column.name),
                NEEDS_AUTH,
            );
        }
    }
}

/// A change returns the object, and its errors show that the object exists. So only those who can
/// read an object can change or delete it.
fn check_reads(at: &str, rule: &Rule, rules: &[Rule], problems: &mut Problems) {
    if !rule.actions.contains(&Action::Update) && !rule.actions.contains(&Action::Delete) {
        return;
    }
    let reading = rules.iter().filter(|it| it.actions.contains(&Action::Read));
    let readers: Vec<&String> = reading.flat_map(|it| &it.roles).collect();
    for role in &rule.roles {
        let includes = |it: &&String| {
            *it == role || *it == ANONYMOUS || (*it == AUTHENTICATED && role != ANONYMOUS)
        };
        if !readers.iter().any(includes) {
            let message =
                format!("`{role}` can only change objects that it can read: allow `Read`");
            problems.add(at, message);
        }
    }
}
