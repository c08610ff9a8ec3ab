//! The operator's view of payments whose orders a rollback lost, and the route that rebooks or refunds one.

use axum::extract::State;
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_ledger::recovery::lost_payments::LostPurchase;
use marquee_payments::IntentId;
use marquee_services::operations::require_confirmed_restore;
use marquee_services::problem::Problem;
use marquee_services::recovery::lost_payments::{LostPayment, RecoveryError, RecoveryOutcome};
use marquee_state::accounts::Role;
use marquee_texts::{Language, Texts};
use marquee_views::catalog::display_text::format_seat_with_kind;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

/// A captured payment whose order the ledger does not have.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LostPaymentBody {
    /// The id of the lost order.
    #[schema(value_type = String)]
    pub order_id: OrderId,
    /// The gateway's payment id.
    pub intent: String,
    /// The connected account that has the payment. Omitted for the operator's account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The captured amount.
    pub amount: MoneyBody,
    /// The part that has been refunded.
    pub refunded: MoneyBody,
    /// The buyer's name and e-mail address; null if the payment has no metadata, or the buyer was erased.
    pub buyer: Option<String>,
    /// The id of the performance; null if the payment has no metadata.
    pub performance_id: Option<String>,
    /// The seats that were bought; empty if they are unknown, or if their seat map is not on sale.
    pub seats: Vec<String>,
}

impl LostPaymentBody {
    pub(crate) fn new(app: &App, lost: &LostPayment) -> Self {
        let purchase = lost.purchase.as_ref();
        Self {
            order_id: lost.order,
            intent: lost.intent.to_string(),
            account: lost.connected().map(|connected| connected.account.clone()),
            amount: MoneyBody::new(lost.paid.amount, lost.paid.currency),
            refunded: MoneyBody::new(lost.refunded, lost.paid.currency),
            buyer: purchase
                .filter(|LostPurchase { buyer, .. }| !buyer.name.is_empty() || !buyer.email.is_empty())
                .map(|LostPurchase { buyer, .. }| {
                    format!("{} <{}>", buyer.name, buyer.email).trim().to_owned()
                }),
            performance_id: purchase.map(|purchase| purchase.performance.to_string()),
            seats: purchase.and_then(|purchase| format_seats(app, purchase)).unwrap_or_default(),
        }
    }
}

fn format_seats(app: &App, purchase: &LostPurchase) -> Option<Vec<String>> {
    let performance =
        app.replica.catalog_cache().read().performance_or_draft(purchase.performance).cloned()?;
    if performance.seat_map_version != purchase.layout_version {
        return None;
    }
    let hall = app.selling.seat_map(&performance).ok()?;
    let texts = Texts::for_language(Language::English);
    Some(purchase.seats.iter().map(|seat| format_seat_with_kind(texts, &hall, seat.place)).collect())
}

/// The way to resolve a lost payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum RecoveryAction {
    /// Book the same seats again, under the same order id and with the same ticket codes.
    Rebook,
    /// Return the money.
    Refund,
}

fn is_account_id(text: &str) -> bool {
    let is_id_byte = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    text.strip_prefix("acct_").is_some_and(|rest| !rest.is_empty() && rest.bytes().all(is_id_byte))
}

/// A decision on a lost payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PaymentRecoveryForm {
    /// The gateway's payment id.
    #[schema(example = "pi_3MtwBwLkdIwHu7ix28a3tqPa")]
    intent: String,
    /// The `account` of the lost payment, if it has one.
    account: Option<String>,
    /// Whether to rebook or refund the payment.
    action: RecoveryAction,
}

constraints!(PaymentRecoveryForm { account: matching_pattern("acct_[A-Za-z0-9_]+", "acct_1A2b3C") });

/// The result of a decision on a lost payment.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PaymentRecoveryBody {
    /// `rebooked`, `refunded`, `refunded_at_gateway` (without an order), `not_lost`,
    /// `not_rebooked` or `not_refunded` (the order belongs to an open discarded change).
    #[schema(example = "rebooked")]
    pub outcome: String,
    /// For `not_rebooked` and `not_refunded`, the reason. For `rebooked` and `refunded`, a warning if no
    /// organization uses the account. For `refunded_at_gateway`, a note that the buyer was e-mailed; if it is null,
    /// contact the buyer.
    pub reason: Option<String>,
}

/// Rebook or refund a lost payment
///
/// Resolves one of a reconciliation's `lost_payments` and e-mails the buyer. Reconcile first, because a lost refund
/// may have freed the seats. The request is safe to repeat.
#[utoipa::path(
    post, operation_id = "recover_payment", path = routes::PAYMENTS_RECOVERY.path, tag = "cluster", request_body = PaymentRecoveryForm,
    responses((status = 200, description = "The result", body = PaymentRecoveryBody)),
)]
pub(crate) async fn recover_payment(
    State(app): State<App>,
    caller: Caller,
    _idempotency: IdempotencyKey,
    Json(form): Json<PaymentRecoveryForm>,
) -> Result<axum::Json<PaymentRecoveryBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    require_confirmed_restore(app.replica.context())?;
    if form.account.as_deref().is_some_and(|account| !is_account_id(account)) {
        return Err(Problem::invalid(
            "/account",
            "must be the id of a connected account, such as acct_1A2b3C",
        ));
    }
    let intent = IntentId::new(form.intent.as_str());
    let rebooks = form.action == RecoveryAction::Rebook;
    let gateway = app.selling.gateway_name();
    let account = form.account.as_deref();
    if !rebooks && app.outbox.is_payment_adoptable(gateway, account, &intent).await.map_err(to_problem)? {
        let reason =
            Some("the archive has this booking; adopt or dismiss its discarded change first".to_owned());
        return Ok(axum::Json(PaymentRecoveryBody { outcome: "not_refunded".to_owned(), reason }));
    }
    let outcome = app
        .outbox
        .recover_account_payment(gateway, account, intent.clone(), rebooks)
        .await
        .map_err(to_problem)?;
    tracing::warn!(account = %by.account, intent = %form.intent, ?outcome, "operator resolved a lost payment");
    let unlinked = account.filter(|account| !app.outbox.is_account_linked(gateway, account));
    let warning = unlinked.map(|account| {
        format!("{account} is not linked to its organization; check the seller's payout settings")
    });
    let (outcome, reason) = match outcome {
        RecoveryOutcome::Rebooked => ("rebooked", warning),
        RecoveryOutcome::Refunded => ("refunded", warning),
        RecoveryOutcome::RefundedAtGateway => {
            let queued = Box::pin(app.outbox.announce_direct_refund(gateway, account, intent)).await;
            let is_emailed = queued.unwrap_or_else(|error| {
                tracing::warn!(intent = %form.intent, %error, "failed to queue the e-mail about a refund; contact the buyer");
                false
            });
            ("refunded_at_gateway", is_emailed.then(|| "the buyer was e-mailed".to_owned()))
        }
        RecoveryOutcome::NotLost => ("not_lost", None),
        RecoveryOutcome::SeatsUnknown => {
            ("not_rebooked", Some("the payment does not name its seats".to_owned()))
        }
        RecoveryOutcome::Rejected(refusal) => ("not_rebooked", Some(refusal.to_string())),
    };
    Ok(axum::Json(PaymentRecoveryBody { outcome: outcome.to_owned(), reason }))
}

fn to_problem(error: RecoveryError) -> Problem {
    match error {
        RecoveryError::Gateway(error) if error.is_unknown_payment() => {
            Problem::not_found("payment").detail("the gateway has no payment with this id")
        }
        RecoveryError::Gateway(error) => error.into(),
        RecoveryError::Ledger(failure) => failure.into(),
    }
}
