//! Routes that settle owed refunds and invoices, and that list a venue's open balances and used returns.

use axum::extract::{Path, State};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtKind};
use marquee_ledger::{BookingNumber, Order, OrderId, PerformanceId, VenueId};
use marquee_services::RequestContext;
use marquee_services::payments::balances;
use marquee_services::payments::balances::BalanceList;
use marquee_services::problem::Problem;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_views::orders::body::{BankTransferBody, OrderBody};
use marquee_views::orders::history::HistoryEntryBody;
use marquee_views::orders::purchase_body::ChargebackBalanceBody;
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::orders::order_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_REFUND_SETTLEMENT, api_handler!(settle_refund))
        .api_route(&routes::BOOKING_REFUND_PAYMENTS, api_handler!(mark_refunds_paid))
        .api_route(&routes::BOOKING_INVOICE_PAYMENTS, api_handler!(record_invoice_payment))
        .api_route(&routes::BOOKING_PAYMENT_REVERSALS, api_handler!(reverse_payment))
        .api_route(&routes::BOOKING_INVOICE_WRITE_OFF, api_handler!(write_off_invoice))
        .api_route(&routes::VENUE_OPEN_BALANCES, api_handler!(list_open_balances))
        .api_route(&routes::VENUE_USED_RETURNS, api_handler!(list_used_returns))
}

/// A decision about a refund that is still owed.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RefundSettlement)]
struct RefundSettlementForm {
    /// The way to settle the refund.
    action: RefundSettlementAction,
    /// For `paid_otherwise` and `write_off`, a required note that only staff see. For `retry`, the new refund's
    /// reason, which the buyer sees; it defaults to the failed refund's reason.
    reason: Option<String>,
}

constraints!(RefundSettlementForm { reason: optional_line(REASON_CHARS_MAX) });

/// `retry` sends a failed refund to the gateway again. `paid_otherwise` records that the buyer was paid another
/// way, such as by bank transfer. `write_off` records that the refund will never be paid.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum RefundSettlementAction {
    Retry,
    PaidOtherwise,
    WriteOff,
}

/// One payment to the buyer that covers all refunds of a purchase.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RefundsPayment)]
struct RefundsPaymentForm {
    /// The amount that was paid, in minor units. If the refunds add up to another amount, none is marked as paid.
    amount: Option<i64>,
    /// A note that only staff see, such as the reference of the bank transfer.
    reason: String,
}

constraints!(RefundsPaymentForm { amount: at_least(1), reason: non_blank_line(REASON_CHARS_MAX) });

/// A payment that arrived for an invoice.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = InvoicePayment)]
struct InvoicePaymentForm {
    /// Amount in minor units. Defaults to the order's `amount_due`, or to the debt that it shares with its purchase.
    amount: Option<i64>,
    /// The day on which the bank credited the money, in the venue's time zone. It defaults to today, and can be at most
    /// 90 days before the order.
    #[schema(value_type = Option<String>, format = Date)]
    value_date: Option<String>,
    /// A note that only staff see, such as the reference of the bank transfer.
    reason: String,
}

constraints!(InvoicePaymentForm { amount: at_least(1), reason: non_blank_line(REASON_CHARS_MAX) });

/// The correction of a payment that was recorded by mistake.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PaymentReversal)]
struct PaymentReversalForm {
    /// Amount in minor units. Defaults to all that can be reversed.
    amount: Option<i64>,
    /// A note that only staff see.
    reason: String,
}

constraints!(PaymentReversalForm { amount: at_least(1), reason: non_blank_line(REASON_CHARS_MAX) });

/// The decision that the rest of an invoice will never be paid.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = InvoiceWriteOff)]
struct InvoiceWriteOffForm {
    /// A note that only staff see.
    reason: String,
}

constraints!(InvoiceWriteOffForm { reason: non_blank_line(REASON_CHARS_MAX) });

/// An order with an unpaid invoice or an owed refund.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OpenBalance)]
struct OpenBalanceBody {
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number.
    number: String,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The buyer's name; may be empty.
    name: String,
    /// The buyer's e-mail address; may be empty.
    email: String,
    /// Time at which the order was placed.
    placed_at: String,
    /// The unpaid part of the invoice, the awaited bank transfer, or zero.
    amount_due: MoneyBody,
    /// Present only while the order awaits a bank transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    bank_transfer: Option<BankTransferBody>,
    /// The refunds that are owed to the buyer.
    debts: Vec<OwedRefundBody>,
    /// The open amounts after a lost dispute, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    chargeback: Option<ChargebackBalanceBody>,
}

/// A refund that is owed and is not being paid automatically.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OwedRefund)]
struct OwedRefundBody {
    /// The `id` of the entry in the order's `refunds`.
    refund_id: u16,
    /// `failed` (at the gateway), `held` (waits for a dispute) or `manual` (a till or the organizer must pay it).
    #[schema(example = "failed")]
    kind: &'static str,
    /// The amount owed.
    amount: MoneyBody,
    /// Time at which the refund was requested.
    since: String,
}

/// An order of which tickets were canceled after they had been used for entry.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = UsedReturn)]
struct UsedReturnBody {
    /// The order.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// The order's booking number.
    number: String,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The `used_tickets_returned` entries of the order's history.
    returns: Vec<HistoryEntryBody>,
}

/// Settle an owed refund
///
/// For the event's organizer and support. Applies to a refund that failed, or that a till or the organizer must
/// pay. It is rejected while the payment is disputed.
#[utoipa::path(
    post, operation_id = "settle_refund", path = routes::BOOKING_REFUND_SETTLEMENT.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The order"),
        ("refund" = u16, Path, description = "The `id` of the entry in the order's `refunds`"),
    ),
    request_body = RefundSettlementForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn settle_refund(
    State(app): State<App>,
    Path((id, refund)): Path<(String, String)>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<RefundSettlementForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let id: OrderId = id.parse().map_err(|_no_id| Problem::not_found("order"))?;
    let refund = RefundId(refund.parse().map_err(|_no_number| Problem::not_found("refund"))?);
    let action = match form.action {
        RefundSettlementAction::Retry => DebtAction::Retry(refund),
        RefundSettlementAction::PaidOtherwise => DebtAction::PaidOtherwise(refund),
        RefundSettlementAction::WriteOff => DebtAction::WriteOff(refund),
    };
    balances::settle_balance(&context, idempotency.key(), id, action, &form.reason.unwrap_or_default())
        .await?;
    order_response(&app, id, &context)
}

/// Mark all refunds of a purchase as paid
///
/// For the event's organizer and support. Records that the purchase's `manual` and `failed` refunds were paid another
/// way, and sends the buyer one e-mail. It omits refunds that wait for a dispute or that the gateway may have paid.
/// Fails with `no-debt` if nothing is owed, or if `amount` differs from the sum.
#[utoipa::path(
    post, operation_id = "mark_refunds_paid", path = routes::BOOKING_REFUND_PAYMENTS.path, tag = "organizing",
    params(("id" = String, Path, description = "Any order of the purchase")),
    request_body = RefundsPaymentForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn mark_refunds_paid(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<RefundsPaymentForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    balances::mark_refunds_paid(&context, idempotency.key(), id, form.amount, &form.reason).await?;
    order_response(&app, id, &context)
}

/// Record the payment of an invoice
///
/// For the event's organizer and support. The payment becomes `captured` once nothing is due. An overpayment
/// becomes a refund that the organizer owes.
///
/// An online order that is paid by bank transfer is booked once its payments reach the total. If it has expired
/// and its seats are gone, it becomes `unfulfilled` and the organizer owes the payment.
#[utoipa::path(
    post, operation_id = "record_invoice_payment", path = routes::BOOKING_INVOICE_PAYMENTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = InvoicePaymentForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn record_invoice_payment(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<InvoicePaymentForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    balances::record_payment(
        &context,
        idempotency.key(),
        id,
        form.amount,
        form.value_date.as_deref(),
        &form.reason,
    )
    .await?;
    order_response(&app, id, &context)
}

/// Reverse a recorded payment
///
/// For the event's organizer and support. Takes back up to the sum of the bank payments that were recorded for an
/// invoice or bank transfer, except money that has since been paid out or has paid for an exchange other than a seat
/// move. Refunds that are still owed are dropped first, and the rest is due again. Issued tickets stay valid. Only a
/// buyer who still awaits tickets is notified.
#[utoipa::path(
    post, operation_id = "reverse_payment", path = routes::BOOKING_PAYMENT_REVERSALS.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = PaymentReversalForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn reverse_payment(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<PaymentReversalForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    balances::reverse_payment(&context, idempotency.key(), id, form.amount, &form.reason).await?;
    order_response(&app, id, &context)
}

/// Write off an invoice
///
/// For the event's organizer and support. The tickets stay valid. An order whose bank transfer has arrived in part gets
/// its tickets.
#[utoipa::path(
    post, operation_id = "write_off_invoice", path = routes::BOOKING_INVOICE_WRITE_OFF.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = InvoiceWriteOffForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
async fn write_off_invoice(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<InvoiceWriteOffForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    balances::settle_balance(&context, idempotency.key(), id, DebtAction::WriteOffInvoice, &form.reason)
        .await?;
    order_response(&app, id, &context)
}

/// List a venue's open balances
///
/// Returns the orders that have an unpaid invoice, an owed refund or a balance from a chargeback, or await a bank
/// transfer, oldest first. For the venue's organizer and support.
#[utoipa::path(
    get, operation_id = "list_open_balances", path = routes::VENUE_OPEN_BALANCES.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), Pagination),
    responses((status = 200, description = "A page of orders", body = PagedList<OpenBalanceBody>)),
)]
async fn list_open_balances(
    Id(venue): Id<VenueId>,
    context: RequestContext,
    page: Pagination,
) -> Result<axum::Json<PagedList<OpenBalanceBody>>, Problem> {
    let (orders, next) =
        balances::list_balances(&context, venue, BalanceList::Open, page.decode_cursor()?, page.limit)?;
    let mut items = Vec::new();
    for order in &orders {
        items.push(render_open_balance(&context, &context.selling().purchase_view(order)?));
    }
    Ok(axum::Json(PagedList::new(items, next)))
}

/// List a venue's returns of used tickets
///
/// Returns the orders of which tickets were canceled after entry, oldest first. For the venue's organizer and
/// support.
#[utoipa::path(
    get, operation_id = "list_used_returns", path = routes::VENUE_USED_RETURNS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), Pagination),
    responses((status = 200, description = "A page of orders", body = PagedList<UsedReturnBody>)),
)]
async fn list_used_returns(
    Id(venue): Id<VenueId>,
    context: RequestContext,
    page: Pagination,
) -> Result<axum::Json<PagedList<UsedReturnBody>>, Problem> {
    let (orders, next) = balances::list_balances(
        &context,
        venue,
        BalanceList::UsedReturns,
        page.decode_cursor()?,
        page.limit,
    )?;
    Ok(axum::Json(PagedList::new(orders.iter().map(render_used_return).collect(), next)))
}

fn render_open_balance(context: &RequestContext, purchase: &PurchaseView<'_>) -> OpenBalanceBody {
    let order = purchase.order();
    let debts = order.debts().into_iter().map(|debt| OwedRefundBody {
        refund_id: debt.refund.0,
        kind: match debt.kind {
            DebtKind::Failed => "failed",
            DebtKind::Held => "held",
            DebtKind::Manual => "manual",
        },
        amount: MoneyBody::new(debt.amount, order.currency),
        since: format_timestamp(debt.since_ms),
    });
    OpenBalanceBody {
        booking_id: order.id,
        number: BookingNumber::from(order.id).to_string(),
        performance_id: order.performance,
        name: order.buyer.name.clone(),
        email: order.buyer.email.clone(),
        placed_at: format_timestamp(order.placed_at_ms),
        amount_due: MoneyBody::new(order.open_amount(), order.currency),
        bank_transfer: BankTransferBody::for_order(context.selling(), order),
        debts: debts.collect(),
        chargeback: ChargebackBalanceBody::for_account(purchase.account(), order.currency),
    }
}

fn render_used_return(order: &Order) -> UsedReturnBody {
    let returns = order
        .remarks()
        .filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::UsedTicketsReturned { .. }));
    UsedReturnBody {
        booking_id: order.id,
        number: BookingNumber::from(order.id).to_string(),
        performance_id: order.performance,
        returns: returns.map(|(at_ms, remark)| HistoryEntryBody::from_remark(order, at_ms, remark)).collect(),
    }
}
