//! Payments, for operators: what waits at the gateway, what it tells against the books, and where its wallets are offered.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderValue, Uri, header};
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use jiff::{SignedDuration, Timestamp};
use marquee_cluster::queries::payments::{CallsOf, OpenPayment, OpenPayments};
use marquee_ledger::OrderId;
use marquee_ledger::calls::Call;
use marquee_payments::{EventId, GatewayError};
use marquee_replication::GroupId;
use marquee_services::outbox::Told;
use marquee_state::accounts::Role;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Idempotency, Json, Query};
use super::instant::instant;
use super::problem::Problem;
use super::references::MoneyBody;
use super::routing::Routes;
use super::{App, kinds, routes};

/// How many payments are listed.
const LISTED_MAX: usize = 1_000;
/// Payments that wait so long unless it is said are listed.
const MINUTES_USUAL: u64 = 0;
/// How far back the gateway is asked.
pub(crate) const DAYS: RangeInclusive<usize> = 1..=30;
const DAYS_USUAL: usize = 7;
/// How many domains are registered at a time.
const DOMAINS_MAX: usize = 100;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::PAYMENTS, routes!(list))
        .api(&routes::PAYMENTS_RECONCILIATION, routes!(reconcile))
        .api(&routes::PAYMENTS_DOMAINS, routes!(register))
        .on(&routes::APPLE_PAY, apple_pay)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// Only those that wait for at least so many minutes.
    minutes: Option<u64>,
    /// Only those of this order, and all that its gateway said.
    #[param(value_type = Option<String>)]
    order_id: Option<OrderId>,
}

/// Payments and refunds that the gateway has not finished.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenPaymentsBody {
    /// Those that wait longest come first; at most a thousand.
    pub items: Vec<OpenPaymentBody>,
    /// Groups whose home did not answer: what waits there is not listed.
    pub unheard: Vec<String>,
    /// What the gateway said of the order that was asked for, the oldest first. A payment or refund that went through with the first
    /// call has nothing here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<CallBody>,
}

/// What a gateway said when it was asked, or told by itself.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CallBody {
    /// The number of the order's refund that it is about; null for the payment.
    pub refund: Option<u16>,
    /// The gateway's name for the event that it told by itself; null if it was asked.
    #[schema(example = "evt_1")]
    pub event: Option<String>,
    /// When it was asked for the first time.
    pub since: String,
    /// When it said this.
    pub at: String,
    /// How many times it was asked by then.
    pub tries: u32,
    /// When it is asked again; null if it is not.
    pub next_try: Option<String>,
    /// What it said, or why there was no answer.
    #[schema(example = "succeeded")]
    pub said: String,
}

/// A payment or refund that the gateway has not finished.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenPaymentBody {
    /// The order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// `payment` or `refund`.
    #[schema(example = "refund")]
    pub kind: String,
    /// How much.
    pub amount: MoneyBody,
    /// The gateway.
    pub gateway: String,
    /// Its name for the payment, once known.
    pub intent: Option<String>,
    /// Since when it waits.
    pub since: String,
    /// What the gateway said last, once it was asked eight times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<CallBody>,
}

/// List payments that wait
///
/// Payments and refunds that the gateway has not finished. They are asked for again by themselves; one that waits for an hour is worth a
/// look at the gateway.
#[utoipa::path(
    operation_id = "list_pending_payments",
    get, path = routes::PAYMENTS.path, tag = "cluster", params(ListQuery),
    responses((status = 200, description = "What waits", body = OpenPaymentsBody)),
)]
async fn list(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<ListQuery>,
) -> Result<axum::Json<OpenPaymentsBody>, Problem> {
    caller.require(Role::Operator)?;
    let minutes = query.minutes.unwrap_or(MINUTES_USUAL);
    // A minute ahead, so that what began this instant is listed whatever clock told it.
    let now_ms = app.now_ms().saturating_add(60_000 * u64::from(minutes == 0));
    let before_ms = now_ms.saturating_sub(minutes.saturating_mul(60_000));
    let context = app.replica.context();
    let view = context.views.now();
    let groups: Vec<GroupId> = match view.groups().is_empty() {
        true => vec![app.replica.id()],
        false => view.groups().keys().copied().collect(),
    };
    let groups = match query.order_id {
        Some(order) => vec![context.group(Partition::Venue(order.partition()), app.replica.id())],
        None => groups,
    };
    let asked = groups.into_iter().map(|group| async move {
        let open = context.query(group, OpenPayments { before_ms, limit: LISTED_MAX }).await;
        let orders = match (query.order_id, &open) {
            (Some(order), _) => vec![order],
            (None, Ok(open)) => open.iter().map(|payment| payment.order).collect(),
            (None, Err(_silent)) => Vec::new(),
        };
        // Nodes of earlier versions have none.
        let said = context.query(group, CallsOf(orders)).await.unwrap_or_default();
        (group, open, said)
    });
    let (mut open, mut unheard) = (Vec::<OpenPayment>::new(), Vec::new());
    let mut said: BTreeMap<OrderId, Vec<Call>> = BTreeMap::new();
    for (group, told, calls) in join_all(asked).await {
        match told {
            Ok(told) => open.extend(told),
            Err(_silent) => unheard.push(group.to_string()),
        }
        said.extend(calls);
    }
    open.retain(|payment| query.order_id.is_none_or(|order| payment.order == order));
    open.sort_by_key(|payment| (payment.since_ms, payment.order));
    open.truncate(LISTED_MAX);
    let items = open.into_iter().map(|payment| OpenPaymentBody {
        last: last_answer(&said, &payment),
        order_id: payment.order,
        kind: if payment.refund.is_some() { "refund" } else { "payment" }.to_owned(),
        amount: MoneyBody::new(payment.amount.amount, payment.amount.currency),
        gateway: payment.gateway,
        intent: payment.intent,
        since: instant(payment.since_ms),
    });
    let items = items.collect();
    let calls = query.order_id.and_then(|order| said.get(&order)).into_iter().flatten().map(CallBody::new);
    Ok(axum::Json(OpenPaymentsBody { items, unheard, calls: calls.collect() }))
}

/// What the gateway said last about a payment or refund that waits.
fn last_answer(said: &BTreeMap<OrderId, Vec<Call>>, payment: &OpenPayment) -> Option<CallBody> {
    let calls = said.get(&payment.order)?.iter().rev();
    calls.into_iter().find(|call| call.refund == payment.refund).map(CallBody::new)
}

impl CallBody {
    fn new(call: &Call) -> Self {
        Self {
            refund: call.refund.map(|refund| refund.0),
            event: (!call.event.is_empty()).then(|| call.event.clone()),
            since: instant(call.from_ms),
            at: instant(call.at_ms),
            tries: call.tries,
            next_try: (call.next_ms > 0).then(|| instant(call.next_ms)),
            said: call.said.clone(),
        }
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ReconcileQuery {
    /// How many days back: 7 unless it is said, at most 30.
    days: Option<usize>,
    /// `next` of the answer before.
    after: Option<String>,
    /// Says what differs, and changes nothing.
    #[serde(default)]
    plan: bool,
}

/// A part of what happened at the gateway, compared with the books.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReconciliationBody {
    /// How many events were compared.
    pub events: usize,
    /// How many orders that the books call paid were looked up at the gateway.
    #[serde(default)]
    pub orders: usize,
    /// What one side has and the other does not.
    pub differences: Vec<DifferenceBody>,
    /// How many events could not be compared, because the gateway or an order's home did not answer: ask again.
    pub unread: usize,
    /// What to ask with for the next part; null after the last.
    pub next: Option<String>,
}

/// Something that the gateway has and the books had not, or the other way round.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DifferenceBody {
    /// The order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// The gateway's name for the payment.
    pub intent: String,
    /// The gateway has it: `paid`, `refunded`, `refund_failed` or `disputed`. The books have it, and the gateway does not: `not_paid`,
    /// `other_amount` or `not_refunded`.
    #[schema(example = "refunded")]
    pub what: String,
    /// Whether the books have it by now. What is not mended is a person's to look at.
    pub mended: bool,
}

/// Compare the gateway with the books
///
/// Has the gateway tell once more what happened, and mends what the books do not have: webhooks can be lost. Then looks up there what the
/// books call paid. Answers a part at a time; go on with `next`.
#[utoipa::path(
    operation_id = "reconcile_payments",
    post, path = routes::PAYMENTS_RECONCILIATION.path, tag = "cluster", params(ReconcileQuery),
    responses((status = 200, description = "What differed", body = ReconciliationBody)),
)]
async fn reconcile(
    State(app): State<App>,
    caller: Caller,
    // What is mended twice is mended once.
    _idempotency: Idempotency,
    Query(query): Query<ReconcileQuery>,
) -> Result<axum::Json<ReconciliationBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let days = query.days.unwrap_or(DAYS_USUAL);
    if !DAYS.contains(&days) {
        return Err(Problem::new(kinds::INVALID_QUERY).detail(format!(
            "days: {days} is not a number from {} to {}",
            DAYS.start(),
            DAYS.end()
        )));
    }
    let is_name = |after: &String| after.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if query.after.as_ref().is_some_and(|after| after.is_empty() || !is_name(after)) {
        return Err(Problem::new(kinds::INVALID_CURSOR));
    }
    // At most 30 days.
    let since = Timestamp::now() - SignedDuration::from_hours(24 * days as i64);
    let after = query.after.map(EventId::new);
    let compared = app.outbox.reconcile(app.selling.gateway(), since, after, !query.plan).await?;
    tracing::info!(account = %by.account, events = compared.events, differences = compared.differences.len(), "an operator compares the gateway with the books");
    let differences = compared.differences.into_iter().map(|difference| DifferenceBody {
        order_id: difference.order,
        intent: difference.intent.to_string(),
        what: match difference.told {
            Told::Paid => "paid",
            Told::Refunded => "refunded",
            Told::RefundFailed => "refund_failed",
            Told::Disputed => "disputed",
            Told::NotPaid => "not_paid",
            Told::OtherAmount => "other_amount",
            Told::NotRefunded => "not_refunded",
        }
        .to_owned(),
        mended: difference.is_mended,
    });
    Ok(axum::Json(ReconciliationBody {
        events: compared.events,
        orders: compared.orders,
        differences: differences.collect(),
        unread: compared.unread,
        next: compared.next.map(|next| next.to_string()),
    }))
}

/// Where wallets are to be offered.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DomainsForm {
    /// Those of all nodes that are reached by https, unless it is said.
    #[schema(example = json!(["tickets.example.com"]))]
    domains: Option<Vec<String>>,
}

/// A domain, and which wallets are offered there.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DomainBody {
    /// The domain.
    pub domain: String,
    /// Each wallet; empty if the gateway did not take the domain.
    pub wallets: Vec<WalletBody>,
    /// Why the gateway did not take the domain.
    pub refused: Option<String>,
}

/// Whether a wallet is offered at a domain.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WalletBody {
    /// Its name.
    #[schema(example = "Apple Pay")]
    pub name: String,
    /// Whether it is offered.
    pub offered: bool,
    /// What is missing if it is not.
    pub missing: Option<String>,
}

/// Offer wallets at the nodes' domains
///
/// Registers the domains at the gateway, which offers Apple Pay, Google Pay and Link only where it knows the domain.
#[utoipa::path(
    post, path = routes::PAYMENTS_DOMAINS.path, tag = "cluster", request_body = DomainsForm,
    responses((status = 200, description = "Each domain", body = Vec<DomainBody>)),
)]
async fn register(
    State(app): State<App>,
    caller: Caller,
    _idempotency: Idempotency,
    Json(form): Json<DomainsForm>,
) -> Result<axum::Json<Vec<DomainBody>>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let domains: BTreeSet<String> = match form.domains {
        Some(domains) => domains.into_iter().collect(),
        None => app.geo.all().iter().filter_map(|node| secure_host(&node.url)).collect(),
    };
    if domains.len() > DOMAINS_MAX {
        return Err(Problem::invalid("/domains", &format!("at most {DOMAINS_MAX} at a time")));
    }
    tracing::info!(account = %by.account, ?domains, "an operator registers domains at the gateway");
    let gateway = app.selling.gateway();
    let registered = domains.into_iter().map(|domain| {
        let outbox = app.outbox.clone();
        async move {
            match outbox.register_domain(gateway, domain.clone()).await {
                Ok(status) => {
                    let wallet = |(name, stands): (&str, Result<(), String>)| WalletBody {
                        name: name.to_owned(),
                        offered: stands.is_ok(),
                        missing: stands.err(),
                    };
                    let wallets = status.wallets.into_iter().map(wallet).collect();
                    DomainBody { domain: status.domain, wallets, refused: None }
                }
                Err(error) => DomainBody { domain, wallets: Vec::new(), refused: Some(error.to_string()) },
            }
        }
    });
    Ok(axum::Json(join_all(registered).await))
}

/// The host of an https address.
fn secure_host(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    (uri.scheme_str() == Some("https")).then(|| uri.host().map(str::to_owned)).flatten()
}

/// The file by which Apple knows that the domain may show Apple Pay.
async fn apple_pay(State(app): State<App>) -> Result<Response, Problem> {
    let path = app.settings.cluster.payments.apple_pay_file.as_ref();
    let path = path.ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let file = tokio::fs::read(path).await.map_err(|error| {
        tracing::error!(path = %path.display(), %error, "the file for Apple Pay cannot be read");
        Problem::new(kinds::NOT_FOUND)
    })?;
    Ok(([(header::CONTENT_TYPE, HeaderValue::from_static("text/plain"))], file).into_response())
}

impl From<GatewayError> for Problem {
    fn from(error: GatewayError) -> Self {
        let problem = Self::new(kinds::GATEWAY_FAILED).detail(error.to_string());
        match error {
            GatewayError::Busy { retry_after } => {
                problem.retry_after(retry_after.unwrap_or(Duration::from_secs(1)))
            }
            GatewayError::Unknown { .. }
            | GatewayError::Unreachable { .. }
            | GatewayError::Unauthorized { .. }
            | GatewayError::Refused { .. } => problem,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wallets_are_offered_where_pages_are_secure() {
        for (url, expected) in [
            ("https://tickets.example.com", Some("tickets.example.com")),
            ("https://tickets.example.com:8443", Some("tickets.example.com")),
            ("http://tickets.example.com", None),
            ("", None),
        ] {
            assert_eq!(secure_host(url).as_deref(), expected, "{url}");
        }
    }
}
