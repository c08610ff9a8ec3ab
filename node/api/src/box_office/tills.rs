//! Till operations. Each returns its receipt; a retry with the same `Idempotency-Key` returns the same
//! receipt.

use axum::http::StatusCode;
use axum::http::request::Parts;
use marquee_http::box_office::devices::DeviceFault;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::payments::MAX_CASH_INCREMENT;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Return, Sale, Tender};
use marquee_ledger::catalog::terms::PRICE_MAX;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_ledger::{Currency, HoldId, OrderId, PerformanceId, TicketId, TillId};
use marquee_services::box_office::staff_access::{NAME_CHARS_MAX, TillClerk};
use marquee_services::box_office::tills::baskets::BasketRequest;
use marquee_services::box_office::tills::operations::TransactionRequest;
use marquee_services::box_office::tills::receipts::IssuedReceipt;
use marquee_services::box_office::tills::{baskets, operations};
use marquee_services::problem::Problem;
use marquee_services::sales::input::{validate_contact, validate_line};
use marquee_services::{NodeServices as _, RequestContext};
use marquee_texts::Texts;
use marquee_views::holds::selection::{SeatResolver, SeatSelectionBody};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::baskets::TillBasketForm;
use super::devices::unprinted_receipts;
use super::fields::{RequestLanguage, TEXT_CHARS_MAX, validate_required_line};
use super::quotes::{TillAddOnForm, sale_options};
use super::receipts::{TillReceiptBody, TillSessionBody};
use crate::constraints::constraints;
use crate::customers::contacts::ContactDetailsForm;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TILL, api_handler!(read_till))
        .api_route(&routes::TILL_OPENING, api_handler!(open_till))
        .api_route(&routes::TILL_MOVEMENTS, api_handler!(move_cash))
        .api_route(&routes::TILL_TRANSACTIONS, api_handler!(record_transaction))
        .api_route(&routes::TILL_SETTLEMENTS, api_handler!(settle_at_till))
        .api_route(&routes::TILL_HANDOUTS, api_handler!(hand_out_tickets))
        .api_route(&routes::TILL_CLOSING, api_handler!(close_till))
}

/// The current state of a till.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Till)]
struct TillBody {
    #[schema(value_type = String)]
    id: TillId,
    /// Till number, starting at 1.
    number: u8,
    /// The open session; null while the till is closed.
    session: Option<TillSessionBody>,
    /// Receipts whose card payment is neither confirmed nor voided.
    unpaid: Vec<TillReceiptBody>,
    /// Whether the node prints for this till. If not, print each receipt's `print.pdf`.
    has_printer: bool,
    /// Whether the node is connected to the till's card terminal.
    has_terminal: bool,
    /// Numbers of the receipts that are waiting to be printed, oldest first.
    unprinted: Vec<u64>,
    /// Device faults that need attention.
    troubles: Vec<DeviceFault>,
    /// Id of the box office node that sells for this till without the internet. Null while no node does.
    #[schema(example = "n4")]
    offline_node: Option<String>,
    /// Whether the responding node is a box office that reaches no regional node.
    is_disconnected: bool,
    /// Base URL of the till's box office node; null if it has none.
    staff_url: Option<String>,
}

/// Details for opening a till session.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OpeningForm)]
struct OpenTillForm {
    #[schema(value_type = String)]
    currency: Currency,
    /// Starting cash in the drawer, in minor units.
    float: i64,
    /// Rounds the session's cash payments to a multiple of this many minor units, such as 5. Defaults to 1.
    cash_increment: Option<i64>,
}

constraints!(OpenTillForm {
    currency: currency_code(),
    float: number_range(0..=PRICE_MAX),
    cash_increment: number_range(1..=MAX_CASH_INCREMENT)
});

/// Cash paid in or out.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = MovementForm)]
struct CashMovementForm {
    /// Amount in minor units; negative to pay out. 0 only opens the drawer.
    amount: i64,
    reason: String,
}

constraints!(CashMovementForm {
    amount: number_range(-PRICE_MAX..=PRICE_MAX),
    reason: non_blank_line(TEXT_CHARS_MAX)
});

/// Details for closing a till session.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ClosingForm)]
struct CloseTillForm {
    /// Cash counted in the drawer, in minor units.
    counted: i64,
}

constraints!(CloseTillForm { counted: number_range(0..=PRICE_MAX) });

/// A payment for an invoice or bank transfer, or the payout of owed refunds.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillSettlementForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// Minor units, before cash rounding. A payment can be a part of the open amount. A payout is negative, and must
    /// equal the whole amount owed.
    amount: i64,
    tender: SettlementTender,
    /// Cash received from the customer, in minor units.
    given: Option<i64>,
}

constraints!(TillSettlementForm {
    booking_id: prefixed_id(OrderId::PREFIX),
    given: number_range(0..=PRICE_MAX)
});

/// The means of payment that settles a balance.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum SettlementTender {
    Cash,
    Card,
}

/// The booking whose tickets to print.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = HandoutForm)]
struct TicketPickupForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
}

constraints!(TicketPickupForm { booking_id: prefixed_id(OrderId::PREFIX) });

/// A payment method at a till.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = TenderWord)]
pub(super) enum TenderType {
    Cash,
    Card,
    Invoice,
    Free,
    Split,
}

impl TenderType {
    /// Builds the ledger's tender from the fields of a request that apply to it.
    pub(super) fn to_tender(
        self,
        card: Option<i64>,
        given: Option<i64>,
        note: String,
    ) -> Result<Tender, Problem> {
        let card = card.unwrap_or(0);
        if !(0..=PRICE_MAX).contains(&card) {
            return Err(Problem::invalid("/card", &format!("must be from 0 to {PRICE_MAX}")));
        }
        Ok(match self {
            Self::Cash => Tender::Cash { given },
            Self::Card => Tender::Card,
            Self::Invoice => Tender::Invoice { to: note },
            Self::Free => Tender::Free { reason: note },
            Self::Split => Tender::Split { card, given },
        })
    }
}

/// A sale, a return, or both (an exchange).
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TradeForm)]
struct TransactionForm {
    sale: Option<SaleForm>,
    #[serde(rename = "return")]
    back: Option<ReturnForm>,
    /// Takes the place of `sale` and `return`. The response is its last receipt.
    basket: Option<TillBasketForm>,
    /// Whether the sale replaces the returned tickets, one for one and for the same buyer. Only the difference is then
    /// charged or refunded, even for a booking that was paid online. The sale's `name`, `email`, `customer`, `contact`
    /// and `marketing_consent` are ignored.
    #[serde(default)]
    is_exchange: bool,
    tender: TenderType,
    /// Cash received from the customer, in minor units.
    given: Option<i64>,
    /// The card part of a `split` sale, in minor units. The rest is paid in cash.
    card: Option<i64>,
    /// The invoice recipient, or the reason for a comp. Required for `invoice` and `free` sales.
    note: Option<String>,
    /// The total shown to the clerk, before cash rounding; negative for a refund. The request fails if the actual
    /// total differs.
    expected: Option<i64>,
}

constraints!(TransactionForm {
    given: number_range(0..=PRICE_MAX),
    card: number_range(0..=PRICE_MAX),
    note: optional_line(TEXT_CHARS_MAX)
});

/// The seats to sell: a selection or a reservation. With both, the selection replaces the reserved seats and may
/// include them. The others go back on sale, unless the sale fails. That needs feature level 23.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SaleForm {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    selection: Option<SeatSelectionBody>,
    #[schema(value_type = Option<String>)]
    reservation_id: Option<HoldId>,
    /// Name printed on the tickets.
    name: Option<String>,
    /// E-mail address that receives the tickets and any rescheduling notice.
    email: Option<String>,
    /// Whether the customer agreed to marketing e-mail from the seller. It is ignored if the booking gets no e-mail
    /// address. False does not withdraw earlier consent.
    #[serde(default)]
    marketing_consent: bool,
    /// A known customer, as a search at the venue's own box office returned them. They provide an omitted `name` and
    /// `email`. A guest organization's sale gets nothing else of them.
    customer: Option<String>,
    /// The details to store, at a venue's own box office. They need a `customer`, a name, an e-mail address or a reservation.
    #[serde(default)]
    contact: ContactDetailsForm,
    /// A promo code in any letter case. A branch accepts only unlimited codes.
    promo_code: Option<String>,
    /// Add-ons to sell with the tickets.
    #[serde(default)]
    add_ons: Vec<TillAddOnForm>,
    /// A donation in minor units.
    donation: Option<i64>,
}

constraints!(SaleForm {
    promo_code: optional_line(MAX_TEXT_CHARS),
    add_ons: max_items(MAX_RULES),
    donation: number_range(0..=PRICE_MAX),
    performance_id: prefixed_id(PerformanceId::PREFIX),
    reservation_id: prefixed_id(HoldId::PREFIX),
    name: optional_line(NAME_CHARS_MAX),
    email: email_constraint()
});

/// Tickets to return at full price. Online payments are refunded through their gateway. An unpaid invoice is
/// reduced instead.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReturnForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// Defaults to all valid tickets. An empty list only pays out the amount already owed.
    #[schema(value_type = Option<Vec<String>>)]
    ticket_ids: Option<Vec<TicketId>>,
    reason: String,
    /// Whether the numbered seats of tickets that were used for entry go back on sale. By default they are killed.
    #[serde(default)]
    free_used_seats: bool,
}

constraints!(ReturnForm {
    booking_id: prefixed_id(OrderId::PREFIX),
    ticket_ids: each_item(prefixed_id(TicketId::PREFIX)),
    reason: non_blank_line(TEXT_CHARS_MAX)
});

impl SaleForm {
    /// Converts the form into a ledger sale.
    pub(super) fn to_sale(&self, app: &App, key: &IdempotencyKey, texts: Texts) -> Result<Sale, Problem> {
        let shop = SeatResolver::for_published(app, self.performance_id)?;
        let places = match (&self.selection, self.reservation_id) {
            (Some(selection), None) => RequestedSeats::Free(shop.resolve_selection(selection)?),
            (None, Some(reservation)) => RequestedSeats::Reserved(reservation),
            (Some(selection), Some(reservation)) => {
                RequestedSeats::Changed(reservation, shop.resolve_selection(selection)?)
            }
            (None, None) => return Err(Problem::invalid("", "specify \"selection\" or \"reservation_id\"")),
        };
        let buyer = till_buyer(self.name.as_deref(), self.email.as_deref(), texts)?;
        Ok(Sale {
            performance: self.performance_id,
            places,
            buyer,
            secret: guest_tokens::new_secret(key),
            seller: app.selling.seller_name(),
            options: sale_options(self.promo_code.as_deref(), &self.add_ons, self.donation)?,
            has_marketing_consent: self.marketing_consent,
        })
    }
}

impl ReturnForm {
    pub(super) fn into_return(self) -> Result<Return, Problem> {
        Ok(Return {
            order: self.booking_id,
            tickets: self.ticket_ids,
            reason: validate_required_line(&self.reason, "/return/reason", TEXT_CHARS_MAX)?,
            frees_used_seats: self.free_used_seats,
        })
    }
}

pub(super) fn till_buyer(name: Option<&str>, email: Option<&str>, texts: Texts) -> Result<Buyer, Problem> {
    let name = validate_line(name.unwrap_or_default(), "/name", NAME_CHARS_MAX)?;
    let Some(email) = email else { return Ok(Buyer { name, ..Buyer::default() }) };
    let language = texts.tag().to_owned();
    Ok(Buyer { language, ..validate_contact(email, Some(name))? })
}

/// An authorized clerk at the till in the path.
pub(super) struct TillContext {
    pub(super) app: App,
    pub(super) clerk: TillClerk,
    pub(crate) key: IdempotencyKey,
    pub(crate) texts: Texts,
}

type ReceiptResponse = Result<(StatusCode, axum::Json<TillReceiptBody>), Problem>;

impl axum::extract::FromRequestParts<App> for TillContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Id(till) = Id::<TillId>::from_request_parts(parts, app).await?;
        let context = RequestContext::from_request_parts(parts, app).await?;
        let RequestLanguage(texts) = RequestLanguage::from_request_parts(parts, app).await?;
        let clerk = TillClerk::authorize(context, till, texts.tag())?;
        Ok(Self {
            app: app.clone(),
            clerk,
            key: IdempotencyKey::from_request_parts(parts, app).await?,
            texts,
        })
    }
}

impl TillContext {
    /// Converts a request's `basket`, which must be its only trade.
    pub(super) fn basket(
        &self,
        form: TillBasketForm,
        tender: Tender,
        has_other_transaction: bool,
    ) -> Result<BasketRequest, Problem> {
        if has_other_transaction {
            return Err(Problem::invalid("/basket", "cannot be combined with \"sale\" or \"return\""));
        }
        Ok(BasketRequest {
            transaction: form.into_transaction(self)?,
            tender,
            secret: guest_tokens::new_secret(&self.key),
        })
    }

    async fn submit_operation(self, operation: Operation) -> ReceiptResponse {
        self.respond(operations::operate(&self.clerk, self.key.key(), operation).await?)
    }

    fn respond(&self, issued: IssuedReceipt) -> ReceiptResponse {
        Ok((StatusCode::CREATED, axum::Json(TillReceiptBody::with_booking(&self.app, issued, self.texts)?)))
    }
}

/// Get a till
#[utoipa::path(
    get, path = routes::TILL.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The till's session and device status", body = TillBody)),
)]
async fn read_till(at: TillContext) -> Result<axum::Json<TillBody>, Problem> {
    let TillContext { app, clerk, texts, .. } = at;
    let id = clerk.till();
    let (till, unpaid) = operations::read_till(&clerk)?;
    let unpaid = unpaid.iter().map(|receipt| TillReceiptBody::new(&app, receipt, texts));
    let devices = app.till_devices(id);
    Ok(axum::Json(TillBody {
        id,
        number: id.number(),
        session: till.session.map(|session| TillSessionBody::new(till.sessions, session)),
        unpaid: unpaid.collect::<Result<_, _>>()?,
        has_printer: devices.is_some_and(|devices| devices.printer.is_some()),
        has_terminal: devices.is_some_and(|devices| devices.terminal.is_some()),
        unprinted: unprinted_receipts(&app, id)?,
        troubles: app.devices.faults(id),
        offline_node: app.offline_node(id.office()),
        is_disconnected: app.is_disconnected_box_office(),
        staff_url: app.staff_url(id.office()),
    }))
}

/// Open a till
#[utoipa::path(
    post, path = routes::TILL_OPENING.path, tag = "box office", request_body = OpenTillForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt", body = TillReceiptBody)),
)]
async fn open_till(at: TillContext, Json(form): Json<OpenTillForm>) -> ReceiptResponse {
    let operation = match form.cash_increment.unwrap_or(1) {
        1 => Operation::Open(form.currency, form.float),
        increment @ 2..=MAX_CASH_INCREMENT => {
            Operation::OpenWithRounding(form.currency, form.float, increment)
        }
        _invalid => {
            return Err(Problem::invalid(
                "/cash_increment",
                &format!("must be from 1 to {MAX_CASH_INCREMENT}"),
            ));
        }
    };
    at.submit_operation(operation).await
}

/// Pay cash in or out
///
/// Paying cash out needs the permission `cash_out`.
#[utoipa::path(
    post, path = routes::TILL_MOVEMENTS.path, tag = "box office", request_body = CashMovementForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt", body = TillReceiptBody)),
)]
async fn move_cash(at: TillContext, Json(form): Json<CashMovementForm>) -> ReceiptResponse {
    at.submit_operation(Operation::Move(
        form.amount,
        validate_required_line(&form.reason, "/reason", TEXT_CHARS_MAX)?,
    ))
    .await
}

/// Sell, return or exchange tickets
///
/// The transaction is atomic. To void a sale, return all of it. Settle a card payment with `…/card`. A card sale
/// books its seats immediately. An exchange that needs a card payment takes effect only when that is confirmed; until
/// then, returning its `sold.booking_id` voids it and leaves the old tickets valid.
///
/// The tender `split` pays for a sale by card and in cash, or refunds such a sale.
///
/// Without `is_exchange`, a sale and a return are independent, and the till nets only its own money. At the venue, they
/// wait for a card payment like an exchange. A card sale's tickets admit only once the payment is confirmed.
///
/// Returning a sale of the till's current session needs the permission `void`, and any other return needs `refund`, as
/// does `is_exchange`.
/// Tickets that were used for entry also need `return_used`. The tender `free` needs `comp`.
///
/// For the event of a guest organization, comps and returns of orders that were not paid at a till need its consent.
#[utoipa::path(
    post, operation_id = "record_till_transaction", path = routes::TILL_TRANSACTIONS.path, tag = "box office", request_body = TransactionForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the booking and its codes", body = TillReceiptBody)),
)]
async fn record_transaction(at: TillContext, Json(form): Json<TransactionForm>) -> ReceiptResponse {
    let contact = form.sale.as_ref().map(|sale| sale.contact.to_input()).transpose()?.unwrap_or_default();
    let customer = match &form.basket {
        Some(TillBasketForm::Sale(sale)) => sale.customer.clone(),
        Some(_) | None => form.sale.as_ref().and_then(|sale| sale.customer.clone()),
    };
    let sale = form.sale.map(|sale| sale.to_sale(&at.app, &at.key, at.texts)).transpose()?;
    let note = validate_line(&form.note.unwrap_or_default(), "/note", TEXT_CHARS_MAX)?;
    let needs_note = (sale.is_some() || matches!(form.basket, Some(TillBasketForm::Sale(_))))
        && matches!(form.tender, TenderType::Invoice | TenderType::Free);
    let note = if needs_note { validate_required_line(&note, "/note", TEXT_CHARS_MAX)? } else { note };
    let tender = form.tender.to_tender(form.card, form.given, note)?;
    if let Some(basket) = form.basket {
        let request = at.basket(basket, tender, sale.is_some() || form.back.is_some())?;
        let issued =
            baskets::submit_basket(&at.clerk, at.key.key(), request, customer.as_deref(), form.expected)
                .await?;
        return at.respond(issued);
    }
    let request = TransactionRequest {
        sale,
        customer,
        contact,
        back: form.back.map(ReturnForm::into_return).transpose(),
        tender,
        expected: form.expected,
        is_exchange: form.is_exchange,
    };
    at.respond(operations::record_transaction(&at.clerk, at.key.key(), request).await?)
}

/// Settle a booking's balance
///
/// Takes a payment for an invoice or bank transfer, or pays out the refunds that are owed for a booking that was not
/// paid at its sale at a till. A payout needs the permission `refund`. A branch can do neither.
///
/// With `card`, send the request once the terminal has approved the amount. The node does not contact the terminal.
#[utoipa::path(
    post, path = routes::TILL_SETTLEMENTS.path, tag = "box office", request_body = TillSettlementForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt", body = TillReceiptBody)),
)]
async fn settle_at_till(at: TillContext, Json(form): Json<TillSettlementForm>) -> ReceiptResponse {
    let tender = match form.tender {
        SettlementTender::Cash => Tender::Cash { given: form.given },
        SettlementTender::Card => Tender::Card,
    };
    let receipt =
        operations::settle_balance(&at.clerk, at.key.key(), form.booking_id, form.amount, tender).await?;
    Ok((StatusCode::CREATED, axum::Json(TillReceiptBody::new(&at.app, &receipt, at.texts)?)))
}

/// Print a booking's tickets
///
/// For customers who collect their tickets or have lost them. The codes stay the same, and transferred
/// tickets are left out. The order's history records the receipt. A repeated request omits codes that were
/// replaced since that receipt.
#[utoipa::path(
    post, operation_id = "hand_out", path = routes::TILL_HANDOUTS.path, tag = "box office", request_body = TicketPickupForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the booking and its codes", body = TillReceiptBody)),
)]
async fn hand_out_tickets(at: TillContext, Json(form): Json<TicketPickupForm>) -> ReceiptResponse {
    at.submit_operation(Operation::HandOut(form.booking_id)).await
}

/// Close a till
#[utoipa::path(
    post, path = routes::TILL_CLOSING.path, tag = "box office", request_body = CloseTillForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the session's totals and the cash difference", body = TillReceiptBody)),
)]
async fn close_till(at: TillContext, Json(form): Json<CloseTillForm>) -> ReceiptResponse {
    at.submit_operation(Operation::Close(form.counted)).await
}
