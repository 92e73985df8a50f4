//! GraphQL over the declared types.
//!
//! `apollo-compiler` parses and validates documents, and answers the introspection. Everything else
//! is planned before it runs: a query becomes one SQL statement, and a request that a rule or a limit
//! refuses has no effect at all.

mod documents;
mod fields;
mod filter;
mod plan;
mod remote;
mod response;

use std::collections::HashMap;

use anyhow::anyhow;
use apollo_compiler::{
    ExecutableDocument, Schema,
    executable::Operation,
    introspection,
    request::{RequestError, coerce_variable_values},
    response::JsonMap,
    validation::Valid,
};
use axum::http::{HeaderValue, StatusCode};
use bytes::Bytes;
use orlop_contract::{api::graphql::Names, types::EntityId};
use prometheus_client::registry::Registry;
use serde_json::{Value as Json, json};

use crate::{
    access::Access,
    config::Config,
    problem::Problem,
    request::{
        Bounds, Rejection,
        write::{Plan, Write},
    },
    selection::Read,
    store::Batch,
    writes::Writes,
};
use documents::Documents;
use fields::Fields;
use plan::{Planner, Shape, Verb};
use remote::Services;
use response::Writer;

/// Maximum number of mutations in one request.
const MUTATIONS_MAX: usize = 20;

#[derive(Debug)]
pub(crate) struct Graphql {
    pub(crate) has_explorer: bool,
    schema: Valid<Schema>,
    documents: Documents,
    /// Fields of `Query` and of `Mutation` by their names.
    queries: HashMap<String, (EntityId, Query)>,
    mutations: HashMap<String, (EntityId, Verb)>,
    services: Services,
    bounds: Bounds,
}

#[derive(Clone, Copy, Debug)]
enum Query {
    One,
    Many,
}

/// What has become of one mutation.
enum Mutated {
    /// The JSON of its result.
    Done(Bytes),
    Failed(Problem),
    /// Another mutation of its transaction has failed.
    RolledBack,
}

/// Parameters of a request (GraphQL over HTTP, section 5.1).
#[derive(Debug, Default)]
pub(crate) struct Request {
    pub(crate) query: Option<String>,
    /// Hash of a persisted query.
    pub(crate) hash: Option<String>,
    pub(crate) operation_name: Option<String>,
    pub(crate) variables: JsonMap,
    /// Set if the HTTP method must not change anything.
    pub(crate) is_read_only: bool,
}

/// Response with `data`.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) json: Vec<u8>,
    /// The types on which it depends. `None` if it also depends on something else, or has errors.
    pub(crate) types: Option<Vec<EntityId>>,
}

/// Response without `data`.
#[derive(Debug)]
pub(crate) struct Errors {
    pub(crate) status: StatusCode,
    pub(crate) entries: Vec<Json>,
}

impl Errors {
    fn of_request(entries: Vec<Json>) -> Self {
        Self {
            status: StatusCode::BAD_REQUEST,
            entries,
        }
    }
}

impl From<Problem> for Errors {
    fn from(problem: Problem) -> Self {
        problem.log();
        Self {
            status: problem.status(),
            entries: vec![problem.to_graphql()],
        }
    }
}

/// One operation of a document, with its variables.
struct Run<'a> {
    document: &'a Valid<ExecutableDocument>,
    operation: &'a Operation,
    variables: &'a Valid<JsonMap>,
    access: Access<'a>,
    writes: &'a Writes,
    /// Header that the services get.
    authorization: Option<&'a HeaderValue>,
}

impl Run<'_> {
    fn refused(&self, rejection: Rejection) -> Errors {
        Problem::from(rejection)
            .or_sign_in(self.access.lacks_token())
            .into()
    }
}

impl Graphql {
    /// Returns `None` if the API has no GraphQL.
    ///
    /// # Errors
    /// If a persisted query does not fit the schema.
    pub(crate) fn new(config: &Config, registry: &mut Registry) -> anyhow::Result<Option<Self>> {
        let Some(settings) = &config.settings.graphql else {
            return Ok(None);
        };
        let schema = orlop_descriptions::graphql(settings, &config.model);
        let schema = Schema::parse_and_validate(schema, "schema");
        let schema =
            schema.map_err(|it| anyhow!("the GraphQL schema is not valid: {}", it.errors))?;
        let (mut queries, mut mutations) = (HashMap::new(), HashMap::new());
        for (id, entity) in config.model.entities() {
            let names = Names(&entity.name);
            queries.extend([
                (names.one(), (id, Query::One)),
                (names.many(), (id, Query::Many)),
            ]);
            for (prefix, verb) in [
                ("create", Verb::Create),
                ("import", Verb::Import),
                ("update", Verb::Update),
                ("upsert", Verb::Upsert),
                ("delete", Verb::Delete),
            ] {
                mutations.insert(format!("{prefix}{}", entity.name), (id, verb));
            }
        }
        Ok(Some(Self {
            has_explorer: settings.explorer,
            documents: Documents::new(&schema, &settings.persisted_queries)?,
            schema,
            queries,
            mutations,
            services: Services::new(&config.settings, &settings.fields, registry)?,
            bounds: Bounds::GRAPHQL.or_declared(&config.settings.limits),
        }))
    }

    /// # Errors
    /// If the request is refused, or the database fails during a query.
    pub(crate) async fn execute(
        &self,
        request: &Request,
        access: Access<'_>,
        writes: &Writes,
        authorization: Option<&HeaderValue>,
    ) -> Result<Answer, Errors> {
        let document = &*self.documents.get(
            &self.schema,
            request.query.as_deref(),
            request.hash.as_deref(),
        )?;
        let operation = document.operations.get(request.operation_name.as_deref());
        let operation = operation.map_err(|error| invalid(document, &error))?;
        if request.is_read_only && !operation.is_query() {
            return Err(Problem::method("POST").into());
        }
        let variables = coerce_variable_values(&self.schema, operation, &request.variables);
        let variables = &variables.map_err(|error| invalid(document, &error))?;
        let run = Run {
            document,
            operation,
            variables,
            access,
            writes,
            authorization,
        };
        let values = variables
            .iter()
            .map(|(name, value)| (name.as_str().to_owned(), json!(value)));
        let fields = Fields::new(&self.schema, document, values.collect());
        if operation.is_query() {
            self.query(&run, fields).await
        } else {
            self.mutate(&run, fields).await
        }
    }

    async fn query<'a>(&'a self, run: &Run<'a>, fields: Fields<'a>) -> Result<Answer, Errors> {
        let mut reads = Vec::new();
        let shapes = self
            .plan_query(run, fields, &mut reads)
            .map_err(|it| run.refused(it))?;
        let mut introspected = JsonMap::new();
        if shapes.iter().any(|(_, shape)| shape.is_none()) {
            introspected = self
                .introspect(run)
                .map_err(|error| invalid(run.document, &error))?;
        }
        let values = run.writes.store.all(&reads).await.map_err(Problem::from)?;
        let values: Vec<_> = values.iter().map(String::as_str).collect();
        let mut writer = Writer::new();
        for (key, shape) in &shapes {
            match shape {
                Some(shape) => writer.member(key, shape, &values)?,
                None => writer.raw(
                    key,
                    &serde_json::to_string(&introspected.get(*key)).map_err(Problem::internal)?,
                ),
            }
        }
        let mut types = Vec::new();
        for read in &reads {
            read.add_types(&mut types);
        }
        self.finish(run, writer, Some(types)).await
    }

    /// The members of `data`. Those of the introspection have no shape.
    fn plan_query<'a>(
        &'a self,
        run: &Run<'a>,
        fields: Fields<'a>,
        reads: &mut Vec<Read>,
    ) -> Result<Vec<(&'a str, Option<Shape<'a>>)>, Rejection> {
        let (planner, depth) = (
            Planner::new(fields, run.access, &self.services.fields),
            self.bounds.depth,
        );
        let mut add = |read| {
            reads.push(read);
            reads.len() - 1
        };
        let mut shapes = Vec::new();
        for group in planner.fields.collect(&[&run.operation.selection_set])? {
            let shape = match self.queries.get(group.name()) {
                Some((entity, Query::One)) => {
                    Some(planner.by_id(*entity, &group, depth, &mut add)?)
                }
                Some((entity, Query::Many)) => {
                    Some(planner.page(run.access.rows(*entity)?, &group, depth, &mut add)?)
                }
                None if group.name() == "__typename" => Some(Shape::TypeName("Query")),
                None => planner.fields.count(&group).map(|()| None)?,
            };
            shapes.push((group.key(), shape));
        }
        self.bounds
            .check_cost(reads.iter().map(Read::cost).fold(0, u64::saturating_add))?;
        Ok(shapes)
    }

    fn introspect(&self, run: &Run<'_>) -> Result<JsonMap, RequestError> {
        introspection::check_max_depth(run.document, run.operation)?;
        let implementers = self.schema.implementers_map();
        let response = introspection::partial_execute(
            &self.schema,
            &implementers,
            run.document,
            run.operation,
            run.variables,
        )?;
        Ok(response.data.unwrap_or_default())
    }

    /// Runs the mutations one after the other. One that fails does not stop the next, unless the operation
    /// has `@transaction`: then none takes effect, and all are null.
    async fn mutate<'a>(&'a self, run: &Run<'a>, fields: Fields<'a>) -> Result<Answer, Errors> {
        let (planned, shapes) = self
            .plan_mutations(run, fields)
            .map_err(|rejection| run.refused(rejection))?;
        let batches = if run.operation.directives.has("transaction") {
            vec![planned]
        } else {
            planned.into_iter().map(|write| vec![write]).collect()
        };
        let mut results = Vec::new();
        for writes in batches {
            let (first, count) = (results.len(), writes.len());
            match run.writes.run(Batch::of(writes)).await {
                Ok(outcomes) => {
                    results.extend(
                        outcomes
                            .into_iter()
                            .map(|outcome| Mutated::Done(outcome.json)),
                    );
                }
                Err((problem, _)) if count == 0 => return Err(problem.into()),
                Err((problem, at)) => {
                    results.extend((0..count).map(|_| Mutated::RolledBack));
                    results[first + at.unwrap_or(0)] = Mutated::Failed(problem);
                }
            }
        }
        let (mut writer, mut results) = (Writer::new(), results.into_iter());
        for (key, shape) in &shapes {
            let is_write = !matches!(shape, Shape::TypeName(_));
            match is_write.then(|| results.next()).flatten() {
                None => writer.member(key, shape, &[])?,
                Some(Mutated::Done(json)) => writer.member(
                    key,
                    shape,
                    &[str::from_utf8(&json).map_err(Problem::internal)?],
                )?,
                Some(Mutated::RolledBack) => writer.raw(key, "null"),
                Some(Mutated::Failed(problem)) => {
                    problem.log();
                    writer.failed(key, &problem.or_sign_in(run.access.lacks_token()));
                }
            }
        }
        self.finish(run, writer, None).await
    }

    /// The writes, and the members of `data`.
    fn plan_mutations<'a>(
        &'a self,
        run: &Run<'a>,
        fields: Fields<'a>,
    ) -> Result<(Vec<Write>, plan::Object<'a>), Rejection> {
        let planner = Planner::new(fields, run.access, &self.services.fields);
        let groups = planner.fields.collect(&[&run.operation.selection_set])?;
        fields::spend(
            &std::cell::Cell::new(0),
            groups.len(),
            MUTATIONS_MAX,
            "mutations",
        )?;
        let (mut plan, mut shapes) = (Plan::new(run.access), Vec::new());
        for group in &groups {
            let shape = match self.mutations.get(group.name()) {
                Some(mutation) => planner.write(&mut plan, *mutation, group, self.bounds.depth)?,
                None => Shape::TypeName("Mutation"),
            };
            shapes.push((group.key(), shape));
        }
        self.bounds.check_cost(
            plan.writes
                .iter()
                .map(Write::cost)
                .fold(0, u64::saturating_add),
        )?;
        Ok((plan.writes, shapes))
    }

    async fn finish(
        &self,
        run: &Run<'_>,
        writer: Writer<'_>,
        types: Option<Vec<EntityId>>,
    ) -> Result<Answer, Errors> {
        let has_gaps = !writer.gaps.is_empty();
        let answers = self.services.ask(&writer.gaps, run.authorization).await;
        let (json, has_errors) = writer.finish(&self.services.fields, |gap| answers.get(gap))?;
        let types = types.filter(|_| !has_gaps && !has_errors);
        Ok(Answer { json, types })
    }
}

fn invalid(document: &ExecutableDocument, error: &RequestError) -> Errors {
    let mut entry = json!(error.to_graphql_error(&document.sources));
    entry["extensions"] = json!({"code": "BAD_USER_INPUT"});
    Errors::of_request(vec![entry])
}
