//! The four requests, written by hand with axum and prepared statements of `tokio-postgres`.

use std::{
    collections::HashMap,
    env,
    sync::{Arc, PoisonError, RwLock},
};

use anyhow::{Context as _, Result, anyhow, ensure};
use axum::{
    Router,
    body::Bytes,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, Uri},
    response::{IntoResponse as _, Response},
    routing::get,
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use deadpool_postgres::{Manager, Pool};
use jiff::Timestamp;
use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};
use tokio_postgres::{NoTls, Row, types::ToSql};
use uuid::Uuid;

const COLUMNS: &str = "id, created_at, updated_at, version, note, customer_id";
const LINES: &str = "(select json_agg(l)::text from (
    select id, created_at as \"createdAt\", updated_at as \"updatedAt\", version, quantity, invoice_id as invoice
    from bench.line where invoice_id = i.id order by id) l)";

struct Service {
    pool: Pool,
    keys: Value,
    /// Subject and end of each verified token.
    verified: RwLock<HashMap<String, (Uuid, i64)>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Invoice<'a> {
    id: String,
    created_at: Timestamp,
    updated_at: Timestamp,
    version: i64,
    note: &'a str,
    customer: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    lines: Option<&'a RawValue>,
}

#[derive(Serialize)]
struct Page<'a> {
    items: Vec<Invoice<'a>>,
}

#[derive(Deserialize)]
struct NewInvoice {
    note: String,
}

pub(crate) async fn serve() -> Result<()> {
    let manager = Manager::new(env::var("DATABASE_URL")?.parse()?, NoTls);
    let service = Service {
        pool: Pool::builder(manager).max_size(10).build()?,
        keys: serde_json::from_str(&env::var("JWKS")?)?,
        verified: RwLock::default(),
    };
    let router = Router::new()
        .route(
            "/invoices/{id}",
            get(async |service, headers, id| respond(row(service, headers, id).await)),
        )
        .route(
            "/invoices",
            get(async |service, headers, uri| respond(list(service, headers, uri).await))
                .post(async |service, headers, body| respond(create(service, headers, body).await)),
        );
    let listener =
        tokio::net::TcpListener::bind(format!("127.0.0.1:{}", env::var("PORT")?)).await?;
    Ok(axum::serve(listener, router.with_state(Arc::new(service))).await?)
}

fn respond(json: Result<Vec<u8>>) -> Response {
    match json {
        Ok(json) => ([("content-type", "application/json")], json).into_response(),
        Err(error) => (StatusCode::BAD_REQUEST, format!("{error:#}")).into_response(),
    }
}

async fn row(
    service: State<Arc<Service>>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Result<Vec<u8>> {
    let text = format!("select {COLUMNS} from bench.invoice where id = $1 and customer_id = $2");
    let rows = service
        .query(&text, &[&id.parse::<Uuid>()?, &service.subject(&headers)?])
        .await?;
    Ok(serde_json::to_vec(&invoice(
        rows.first().context("not found")?,
    )?)?)
}

async fn list(service: State<Arc<Service>>, headers: HeaderMap, uri: Uri) -> Result<Vec<u8>> {
    let query: HashMap<_, _> =
        form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()).collect();
    let limit: u8 = query.get("limit").context("no limit")?.parse()?;
    let lines = if query.contains_key("include") {
        LINES
    } else {
        "null::text"
    };
    let text = format!(
        "select {COLUMNS}, {lines} from bench.invoice i where customer_id = $1 order by id limit {limit}"
    );
    let rows = service.query(&text, &[&service.subject(&headers)?]).await?;
    let items = rows.iter().map(invoice).collect::<Result<_>>()?;
    Ok(serde_json::to_vec(&Page { items })?)
}

async fn create(service: State<Arc<Service>>, headers: HeaderMap, body: Bytes) -> Result<Vec<u8>> {
    let NewInvoice { note } = serde_json::from_slice(&body)?;
    let text = format!(
        "insert into bench.invoice (id, note, customer_id) values ($1, $2, $3) returning {COLUMNS}"
    );
    let rows = service
        .query(
            &text,
            &[&Uuid::now_v7(), &note, &service.subject(&headers)?],
        )
        .await?;
    Ok(serde_json::to_vec(&invoice(
        rows.first().context("no row")?,
    )?)?)
}

fn invoice(row: &Row) -> Result<Invoice<'_>> {
    let lines: Option<&str> = if row.len() > 6 { row.try_get(6)? } else { None };
    Ok(Invoice {
        id: row.try_get::<_, Uuid>(0)?.to_string(),
        created_at: row.try_get(1)?,
        updated_at: row.try_get(2)?,
        version: row.try_get(3)?,
        note: row.try_get(4)?,
        customer: row.try_get::<_, Uuid>(5)?.to_string(),
        lines: lines.map(serde_json::from_str).transpose()?,
    })
}

impl Service {
    async fn query(&self, text: &str, parameters: &[&(dyn ToSql + Sync)]) -> Result<Vec<Row>> {
        let client = self.pool.get().await?;
        Ok(client
            .query(&client.prepare_cached(text).await?, parameters)
            .await?)
    }

    /// Like Orlop, it verifies the signature of a token only once.
    fn subject(&self, headers: &HeaderMap) -> Result<Uuid> {
        let header = headers.get("authorization").context("no token")?.to_str()?;
        let known = self
            .verified
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(header)
            .copied();
        let (subject, end) = known.map_or_else(|| self.verify(header), Ok)?;
        ensure!(Timestamp::now().as_second() < end, "the token has expired");
        Ok(subject)
    }

    fn verify(&self, header: &str) -> Result<(Uuid, i64)> {
        let (content, signature) = header
            .trim_start_matches("Bearer ")
            .rsplit_once('.')
            .context("no JWT")?;
        let decode = |text: Option<&str>| URL_SAFE_NO_PAD.decode(text.unwrap_or_default());
        let mut is_signed = false;
        for key in self.keys["keys"].as_array().into_iter().flatten() {
            let point = [
                vec![4],
                decode(key["x"].as_str())?,
                decode(key["y"].as_str())?,
            ]
            .concat();
            let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point);
            is_signed |= key
                .verify(content.as_bytes(), &decode(Some(signature))?)
                .is_ok();
        }
        let claims: Value = serde_json::from_slice(&decode(content.split('.').nth(1))?)?;
        ensure!(
            is_signed && claims["aud"] == "bench",
            "the token is not valid"
        );
        let found = claims["sub"].as_str().zip(claims["exp"].as_i64());
        let (subject, end) = found.ok_or_else(|| anyhow!("a claim is missing"))?;
        let entry = (subject.parse()?, end);
        self.verified
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(header.to_owned(), entry);
        Ok(entry)
    }
}
