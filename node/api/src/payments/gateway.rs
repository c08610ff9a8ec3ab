//! Operator routes for payments: pending payments, reconciliation with the gateway, and wallet domain
//! registration.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use jiff::{SignedDuration, Timestamp};
use marquee_cluster::recovery::paused_sales;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey, Json, Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_ledger::payments::gateway_calls::GatewayCall;
use marquee_payments::EventId;
use marquee_services::operations::require_confirmed_restore;
use marquee_services::payments::queries::payment_list::{PaymentPageQuery, fetch_payment_page};
use marquee_services::payments::queries::payments::{GatewayCallsQuery, PendingPayment};
use marquee_services::payments::reconciliation::DiscrepancyKind;
use marquee_services::payments::wallet_domains::wallet_domains;
use marquee_services::problem::{Problem, kinds};
use marquee_services::recovery::discarded::has_open_changes;
use marquee_state::accounts::Role;
use marquee_state::partition::Partition;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::debts::{LegacyFaultBody, OpenChargebackBody, UnpaidRefundBody};
use crate::recovery::lost_payments::LostPaymentBody;
use crate::recovery::{discarded, lost_payments};

/// The default `limit` of the lists of payments, debts and chargebacks.
const DEFAULT_LISTED_PAYMENTS: usize = 1_000;
/// The highest `limit` of the lists of payments, debts and chargebacks.
pub const LISTED_PAYMENTS_MAX: usize = 50_000;
/// Default minimum age of listed payments.
const DEFAULT_MIN_AGE_MINUTES: u64 = 0;
/// Allowed reconciliation period, in days.
pub(crate) const RECONCILE_DAYS_RANGE: RangeInclusive<usize> = 1..=30;
const DEFAULT_RECONCILE_DAYS: usize = 7;
/// The entry in a reconciliation's `unreadable` list if the period does not reach back to a paused venue's loss.
const EARLIER_PAYMENTS: &str =
    "earlier payments: a paused venue may have lost sales before the period compared; raise `days`, up to 30";
/// Maximum number of domains registered per request.
const DOMAINS_MAX: usize = 100;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PAYMENTS, api_handler!(list_pending_payments))
        .api_route(&routes::PAYMENTS_RECONCILIATION, api_handler!(reconcile_payments))
        .api_route(&routes::PAYMENTS_RECOVERY, api_handler!(lost_payments::recover_payment))
        .api_route(&routes::PAYMENTS_DISCARDED, api_handler!(discarded::list_discarded_changes))
        .api_route(&routes::PAYMENTS_DISCARDED_RESOLUTION, api_handler!(discarded::resolve_discarded_change))
        .api_route(&routes::PAYMENTS_DOMAINS, api_handler!(register_wallet_domains))
        .route(&routes::APPLE_PAY, serve_apple_pay_file)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct PendingPaymentsParams {
    /// Only payments that have been pending for at least this many minutes. Failed refunds are always listed.
    minutes: Option<u64>,
    /// Only this order's payments, together with all its gateway responses.
    #[param(value_type = Option<String>)]
    order_id: Option<OrderId>,
    /// Maximum number of entries in each list. Defaults to 1,000.
    limit: Option<usize>,
    /// The `next` value of the previous page.
    cursor: Option<String>,
}

/// Payments and refunds that are pending at the gateway.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = OpenPaymentsBody)]
pub struct PendingPaymentsBody {
    /// The pending items, oldest first; at most `limit`.
    pub items: Vec<PendingPaymentBody>,
    /// Refunds that are owed but not retried automatically: failed ones first, then oldest first; at most `limit`.
    /// Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub debts: Vec<UnpaidRefundBody>,
    /// Groups whose leader did not respond. Their pending items are not listed.
    pub unheard: Vec<String>,
    /// Gateway responses for the requested order, oldest first.
    /// A payment or refund that succeeded on the first call has no entry.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<GatewayCallBody>,
}

/// Pending payments, debts and chargeback balances.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = OpenPaymentsBody)]
pub struct PaymentListBody {
    /// The pending payments and the debts.
    #[serde(flatten)]
    #[schema(inline)]
    pub pending: PendingPaymentsBody,
    /// The open balances of lost disputes, of any age; at most `limit`. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chargebacks: Vec<OpenChargebackBody>,
    /// Whether a list has more entries than `limit`. Omitted if none has.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more: bool,
    /// The `cursor` that continues all three lists. Omitted on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// A gateway's response to a call, or one of its webhook events.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = CallBody)]
pub struct GatewayCallBody {
    /// Number of the order's refund; null for the payment.
    pub refund: Option<u16>,
    /// The gateway's webhook event id; null for a response to a call.
    #[schema(example = "evt_1")]
    pub event: Option<String>,
    /// Time of the first attempt.
    pub since: String,
    /// Time of this response.
    pub at: String,
    /// Number of attempts up to this response.
    pub tries: u32,
    /// Time of the next attempt; null if none is scheduled.
    pub next_try: Option<String>,
    /// The gateway's response, or the reason why there was none.
    #[schema(example = "succeeded")]
    pub said: String,
}

/// A payment or refund that is pending at the gateway.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = OpenPaymentBody)]
pub struct PendingPaymentBody {
    /// The order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// `payment` or `refund`.
    #[schema(example = "refund")]
    pub kind: String,
    /// Amount of the payment or refund.
    pub amount: MoneyBody,
    /// The gateway.
    pub gateway: String,
    /// The gateway's payment id, once known.
    pub intent: Option<String>,
    /// Time since which the payment or refund has been pending.
    pub since: String,
    /// The gateway's latest response. Omitted until the call has been attempted eight times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<GatewayCallBody>,
}

/// List pending payments
///
/// Lists payments and refunds that the gateway has not completed. They are retried automatically. If one is
/// pending for an hour, check it at the gateway. Also lists debts: refunds that failed, wait for a dispute or must
/// be paid by the box office.
#[utoipa::path(
    operation_id = "list_pending_payments",
    get, path = routes::PAYMENTS.path, tag = "cluster", params(PendingPaymentsParams),
    responses((status = 200, description = "The pending payments and refunds", body = PaymentListBody)),
)]
async fn list_pending_payments(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<PendingPaymentsParams>,
) -> Result<axum::Json<PaymentListBody>, Problem> {
    caller.require(Role::Operator)?;
    let listed_max = query.limit.unwrap_or(DEFAULT_LISTED_PAYMENTS);
    if !(1..=LISTED_PAYMENTS_MAX).contains(&listed_max) {
        return Err(Problem::new(kinds::INVALID_QUERY)
            .detail(format!("limit: {listed_max} is not a number from 1 to {LISTED_PAYMENTS_MAX}")));
    }
    let minutes = query.minutes.unwrap_or(DEFAULT_MIN_AGE_MINUTES);
    // Look one minute ahead, so that a payment that has just started is listed despite clock skew.
    let now_ms = app.now_ms().saturating_add(60_000 * u64::from(minutes == 0));
    let before_ms = now_ms.saturating_sub(minutes.saturating_mul(60_000));
    let context = app.replica.context();
    let groups = match query.order_id {
        Some(order) => vec![context.owning_group(Partition::Venue(order.partition()), app.replica.id())],
        None => app.replica.selling_groups(),
    };
    let after = Pagination::from_cursor(listed_max, query.cursor)?.decode_cursor()?;
    let replica = &app.replica;
    let order_id = query.order_id;
    let page_query = &PaymentPageQuery::new(order_id, before_ms, after.unwrap_or_default(), listed_max);
    let requests = groups.into_iter().map(|group| async move {
        let page = fetch_payment_page(replica, group, page_query).await;
        let orders = match (order_id, &page) {
            (Some(order), _) => vec![order],
            (None, Ok(page)) => page.pending.iter().map(|payment| payment.order).collect(),
            (None, Err(_silent)) => Vec::new(),
        };
        let calls = context.query(group, GatewayCallsQuery(orders)).await.unwrap_or_default();
        (group, page, calls)
    });
    let mut pages = Vec::new();
    let mut unheard = Vec::new();
    let mut calls_by_order: BTreeMap<OrderId, Vec<GatewayCall>> = BTreeMap::new();
    for (group, page, calls) in join_all(requests).await {
        match page {
            Ok(page) => pages.push(page),
            Err(_silent) => unheard.push(group.to_string()),
        }
        calls_by_order.extend(calls);
    }
    let page = page_query.merge(pages);
    let items = page.pending.into_iter().map(|payment| PendingPaymentBody {
        last: last_gateway_response(&calls_by_order, &payment),
        order_id: payment.order,
        kind: if payment.refund.is_some() { "refund" } else { "payment" }.to_owned(),
        amount: MoneyBody::new(payment.amount.amount, payment.amount.currency),
        gateway: payment.gateway,
        intent: payment.intent,
        since: format_timestamp(payment.since_ms),
    });
    let items = items.collect();
    let debts = page.debts.into_iter().map(UnpaidRefundBody::from).collect();
    let chargebacks = page.chargebacks.into_iter().map(OpenChargebackBody::from).collect();
    let next = page.next.and_then(encode_cursor);
    let calls =
        order_id.and_then(|order| calls_by_order.get(&order)).into_iter().flatten().map(GatewayCallBody::new);
    let pending = PendingPaymentsBody { items, debts, unheard, calls: calls.collect() };
    Ok(axum::Json(PaymentListBody { pending, chargebacks, has_more: next.is_some(), next }))
}

/// Returns the gateway's latest response for a pending payment or refund.
fn last_gateway_response(
    said: &BTreeMap<OrderId, Vec<GatewayCall>>,
    payment: &PendingPayment,
) -> Option<GatewayCallBody> {
    let calls = said.get(&payment.order)?.iter().rev();
    calls.into_iter().find(|call| call.refund == payment.refund).map(GatewayCallBody::new)
}

impl GatewayCallBody {
    fn new(call: &GatewayCall) -> Self {
        Self {
            refund: call.refund.map(|refund| refund.0),
            event: (!call.event.is_empty()).then(|| call.event.clone()),
            since: format_timestamp(call.from_ms),
            at: format_timestamp(call.at_ms),
            tries: call.tries,
            next_try: (call.next_ms > 0).then(|| format_timestamp(call.next_ms)),
            said: call.said.clone(),
        }
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ReconcileQuery {
    /// Number of days to look back. Defaults to 7; at most 30.
    days: Option<usize>,
    /// The `next` value of the previous response.
    after: Option<String>,
    /// Report the differences without repairing them.
    #[serde(default)]
    plan: bool,
}

/// One batch of the reconciliation between the gateway and the ledger.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReconciliationBody {
    /// Number of gateway events compared.
    pub events: usize,
    /// Number of paid orders that were looked up at the gateway.
    #[serde(default)]
    pub orders: usize,
    /// Differences between the gateway and the ledger.
    pub differences: Vec<DiscrepancyBody>,
    /// The details of those differences that are payments without an order. Resolve each with
    /// `POST /v1/payments/recovery`.
    #[serde(default)]
    pub lost_payments: Vec<LostPaymentBody>,
    /// In the last batch, if online sales are paused after a restore: whether `days` reaches back to the restored data.
    #[serde(default)]
    pub covers_restore: Option<bool>,
    /// Orders of any age that release `902931d` or an earlier one left wrong.
    #[serde(default)]
    pub legacy_faults: Vec<LegacyFaultBody>,
    /// Number of events skipped because the gateway or an order's leader did not respond. Retry if not 0.
    pub unread: usize,
    /// Connected accounts that could not be compared completely. They also count toward `unread`.
    #[serde(default)]
    pub failed_accounts: Vec<String>,
    /// Items that need manual review, each followed by the reason: a gateway event that could not be parsed, a refused
    /// list of connected accounts and, in the last batch, open discarded changes and a paused venue's loss that is older
    /// than `days`. A match requires an empty list.
    #[serde(default)]
    pub unreadable: Vec<String>,
    /// Value to send as `after` for the next batch; null after the last batch.
    pub next: Option<String>,
}

/// A record that was at the gateway but not in the ledger, or the reverse.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = DifferenceBody)]
pub struct DiscrepancyBody {
    /// The order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// The gateway's payment id.
    pub intent: String,
    /// The kind of difference.
    /// Missing from the ledger: `paid`, `refunded`, `refund_failed` or `disputed`. Not confirmed by the
    /// gateway: `not_paid`, `other_amount` or `not_refunded`. Paid by the gateway although the ledger has it as
    /// failed or closed: `unexpected_refund`. A lost refund that does not name its tickets: `tickets_unknown`.
    #[schema(example = "refunded")]
    pub what: String,
    /// Whether the ledger has been repaired. If not, the difference needs manual review.
    pub mended: bool,
}

/// Reconcile payments with the gateway
///
/// Fetches the gateway's events again and repairs the ledger where a webhook was lost. Then verifies the
/// ledger's paid orders at the gateway, and lists the orders that earlier releases left wrong.
/// Each request processes one batch; continue with `next`. After a restore, also check `GET /v1/payments/discarded`.
#[utoipa::path(
    operation_id = "reconcile_payments",
    post, path = routes::PAYMENTS_RECONCILIATION.path, tag = "cluster", params(ReconcileQuery),
    responses((status = 200, description = "The differences found", body = ReconciliationBody)),
)]
async fn reconcile_payments(
    State(app): State<App>,
    caller: Caller,
    // Repairs are idempotent, with or without a key.
    _idempotency: IdempotencyKey,
    Query(query): Query<ReconcileQuery>,
) -> Result<axum::Json<ReconciliationBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    if !query.plan {
        require_confirmed_restore(app.replica.context())?;
    }
    let days = query.days.unwrap_or(DEFAULT_RECONCILE_DAYS);
    if !RECONCILE_DAYS_RANGE.contains(&days) {
        return Err(Problem::new(kinds::INVALID_QUERY).detail(format!(
            "days: {days} is not a number from {} to {}",
            RECONCILE_DAYS_RANGE.start(),
            RECONCILE_DAYS_RANGE.end()
        )));
    }
    let is_name = |after: &String| after.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if query.after.as_ref().is_some_and(|after| after.is_empty() || !is_name(after)) {
        return Err(Problem::new(kinds::INVALID_CURSOR));
    }
    // The cast is safe, because `days` is at most 30.
    let since = Timestamp::now() - SignedDuration::from_hours(24 * days as i64);
    let after = query.after.map(EventId::new);
    let mut compared = app.outbox.reconcile(app.selling.gateway_name(), since, after, !query.plan).await?;
    tracing::info!(account = %by.account, events = compared.events, differences = compared.differences.len(), "operator ran a payment reconciliation");
    let since_ms = u64::try_from(since.as_millisecond()).unwrap_or(0);
    let mut restore_point_ms = None;
    if compared.next.is_none() {
        match has_open_changes(&app.replica).await {
            Some(true) => compared.unreadable.push(discarded::OPEN_CHANGES.to_owned()),
            Some(false) => {}
            None => compared.unread = compared.unread.max(1),
        }
        match Box::pin(paused_sales::has_pause(&app.replica, |pause| pause.lost_since_ms < since_ms)).await {
            Ok(true) => compared.unreadable.push(EARLIER_PAYMENTS.to_owned()),
            Ok(false) => {}
            Err(_failure) => compared.unread = compared.unread.max(1),
        }
        match paused_sales::restore_point_ms(&app.replica).await {
            Ok(point_ms) => restore_point_ms = point_ms,
            Err(_failure) => compared.unread = compared.unread.max(1),
        }
    }
    let differences = compared.differences.into_iter().map(|difference| DiscrepancyBody {
        order_id: difference.order,
        intent: difference.intent.to_string(),
        what: match difference.kind {
            DiscrepancyKind::Paid => "paid",
            DiscrepancyKind::Refunded => "refunded",
            DiscrepancyKind::RefundFailed => "refund_failed",
            DiscrepancyKind::Disputed => "disputed",
            DiscrepancyKind::NotPaid => "not_paid",
            DiscrepancyKind::OtherAmount => "other_amount",
            DiscrepancyKind::NotRefunded => "not_refunded",
            DiscrepancyKind::UnexpectedRefund => "unexpected_refund",
            DiscrepancyKind::TicketsUnknown => "tickets_unknown",
        }
        .to_owned(),
        mended: difference.is_mended,
    });
    Ok(axum::Json(ReconciliationBody {
        events: compared.events,
        orders: compared.orders,
        differences: differences.collect(),
        lost_payments: compared.lost_payments.iter().map(|lost| LostPaymentBody::new(&app, lost)).collect(),
        covers_restore: restore_point_ms.map(|point_ms| since_ms <= point_ms),
        legacy_faults: compared.legacy_faults.into_iter().map(LegacyFaultBody::from).collect(),
        unread: compared.unread,
        failed_accounts: compared.failed_accounts,
        unreadable: compared.unreadable,
        next: compared.next.map(|next| next.to_string()),
    }))
}

/// Domains on which to enable wallet payments.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = DomainsForm)]
struct WalletDomainsForm {
    /// Domain names. Defaults to the HTTPS hosts of the shop and of all nodes.
    #[schema(example = json!(["tickets.example.com"]))]
    domains: Option<Vec<String>>,
}

/// A domain and the status of its wallets.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = DomainBody)]
pub struct WalletDomainBody {
    /// The domain.
    pub domain: String,
    /// Status of each wallet; empty if the gateway rejected the domain.
    pub wallets: Vec<WalletStatusBody>,
    /// Reason why the gateway rejected the domain.
    pub refused: Option<String>,
}

/// The status of a wallet on a domain.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = WalletBody)]
pub struct WalletStatusBody {
    /// Name of the wallet.
    #[schema(example = "Apple Pay")]
    pub name: String,
    /// Whether the wallet is available.
    pub offered: bool,
    /// Reason why the wallet is unavailable, if it is.
    pub missing: Option<String>,
}

/// Register domains for wallet payments
///
/// Registers the domains with the gateway, which offers Apple Pay, Google Pay and Link only on registered
/// domains.
#[utoipa::path(
    post, operation_id = "register_wallet_domains", path = routes::PAYMENTS_DOMAINS.path, tag = "cluster", request_body = WalletDomainsForm,
    responses((status = 200, description = "The status of each domain", body = Vec<WalletDomainBody>)),
)]
async fn register_wallet_domains(
    State(app): State<App>,
    caller: Caller,
    _idempotency: IdempotencyKey,
    Json(form): Json<WalletDomainsForm>,
) -> Result<axum::Json<Vec<WalletDomainBody>>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let domains: BTreeSet<String> = match form.domains {
        Some(domains) => domains.into_iter().collect(),
        None => wallet_domains(&app),
    };
    if domains.len() > DOMAINS_MAX {
        return Err(Problem::invalid("/domains", &format!("at most {DOMAINS_MAX} domains per request")));
    }
    tracing::info!(account = %by.account, ?domains, "operator is registering domains with the payment gateway");
    let gateway = app.selling.gateway_name();
    let registered = domains.into_iter().map(|domain| {
        let outbox = app.outbox.clone();
        async move {
            match outbox.register_domain(gateway, domain.clone()).await {
                Ok(status) => {
                    let wallet = |(name, stands): (&str, Result<(), String>)| WalletStatusBody {
                        name: name.to_owned(),
                        offered: stands.is_ok(),
                        missing: stands.err(),
                    };
                    let wallets = status.wallets.into_iter().map(wallet).collect();
                    WalletDomainBody { domain: status.domain, wallets, refused: None }
                }
                Err(error) => {
                    WalletDomainBody { domain, wallets: Vec::new(), refused: Some(error.to_string()) }
                }
            }
        }
    });
    Ok(axum::Json(join_all(registered).await))
}

/// Serves the Apple Pay domain verification file.
async fn serve_apple_pay_file(State(app): State<App>) -> Result<Response, Problem> {
    let settings = app.settings();
    let path = settings.cluster.payments.apple_pay_file.as_ref();
    let path = path.ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let file = tokio::fs::read(path).await.map_err(|error| {
        tracing::error!(path = %path.display(), %error, "failed to read the Apple Pay domain verification file; returning 404");
        Problem::new(kinds::NOT_FOUND)
    })?;
    Ok(([(header::CONTENT_TYPE, HeaderValue::from_static("text/plain"))], file).into_response())
}

#[cfg(test)]
mod tests {
    use marquee_services::organizations::payouts::https_host;

    #[test]
    fn only_https_urls_give_a_wallet_domain() {
        for (url, expected) in [
            ("https://tickets.example.com", Some("tickets.example.com")),
            ("https://tickets.example.com:8443", Some("tickets.example.com")),
            ("http://tickets.example.com", None),
            ("", None),
        ] {
            assert_eq!(https_host(url).as_deref(), expected, "{url}");
        }
    }
}
