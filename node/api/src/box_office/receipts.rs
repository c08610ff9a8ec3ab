//! Till receipts: listing, printing, export and settling card payments.

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_formats::amount;
use marquee_formats::csv_escape::escape_formulas;
use marquee_formats::csv_writer::CsvDialect;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::box_office::payments::{PaymentTotals, SPLIT_METHOD};
use marquee_ledger::box_office::till::{ReceiptEvent, ReceiptLines, Session, Tender};
use marquee_ledger::ids::CardId;
use marquee_ledger::pricing::{TaxTotal, tax_totals};
use marquee_ledger::{BookingNumber, Currency, OrderId, OrganizationId, PerformanceId, TillId};
use marquee_print::receipt;
use marquee_services::RequestContext;
use marquee_services::box_office::reports::Reversals;
use marquee_services::box_office::seating::Seating;
use marquee_services::box_office::staff_access::require_venue;
use marquee_services::box_office::tills;
use marquee_services::box_office::tills::printouts::print_receipt;
use marquee_services::box_office::tills::receipts::{ClosingSums, IssuedReceipt, TillReceipt};
use marquee_services::box_office::tills::{CardSettlement, receipts};
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::tickets::pdf;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::bookings::{OfficeBooking, OfficeSeat};
use super::fields::RequestLanguage;
use super::order_lines::{ReceiptItem, ReceiptTax};
use super::products::TillBalance;
use super::receipt_layout::build_printout;
use super::staff::IdAndNumber;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TILL_RECEIPTS, api_handler!(list_receipts))
        .api_route(&routes::RECEIPT_PDF, api_handler!(download_receipt_pdf))
        .api_route(&routes::RECEIPT_SESSION, api_handler!(export_session_csv))
        .api_route(&routes::RECEIPT_CARD, api_handler!(settle_card_payment))
        .api_route(&routes::RECEIPT_PRINT_DELETE, api_handler!(skip_print))
}

/// The immutable record of a till operation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillReceipt)]
pub(super) struct TillReceiptBody {
    #[schema(value_type = String)]
    till_id: TillId,
    /// Receipt number, starting at 1 and without gaps.
    pub(crate) number: u64,
    /// Number of the till session, which runs from opening to closing.
    session: u32,
    at: String,
    /// The member's name, or the account id of the venue's manager.
    pub(super) clerk: String,
    /// `opening`, `movement`, `sale`, `return`, `exchange`, `payment` (of an invoice or bank transfer), `handout` or
    /// `closing`.
    pub(super) kind: &'static str,
    #[schema(value_type = String)]
    currency: Currency,
    /// Amount received before cash rounding; negative if paid out. For a closing, the cash counted.
    amount: i64,
    /// `cash`, `card`, `split`, `invoice` or `free`.
    pub(super) tender: Option<&'static str>,
    /// For a sale, return or exchange: the part of `amount` that was settled in cash. Otherwise 0.
    cash: i64,
    /// For a sale, return or exchange: the part of `amount` that was settled by card. Otherwise 0.
    card: i64,
    /// The cash that entered the drawer beyond `cash`, because of cash rounding. May be negative.
    rounding: i64,
    /// The sum that gift cards and passes paid besides `amount`; negative for refunds to them. For a closing, the
    /// session's sum. Omitted if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) gift_cards: Option<i64>,
    /// For a closing: the gift cards and passes sold, minus those returned. They are a liability, so `tax` leaves them
    /// out. Omitted if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) gift_cards_sold: Option<i64>,
    /// For a closing: the session's voids, returns and payouts. Omitted if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reversals: Option<TillReversals>,
    /// The current balances of the cards in `gift_cards`. Returned only in the response to a completed trade.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    balances: Vec<TillBalance>,
    /// The whole basket, on its last receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) basket: Option<TillBasketBody>,
    #[serde(skip)]
    pub(super) cards: Vec<(CardId, i64)>,
    /// Change due to the customer.
    pub(super) change: Option<i64>,
    /// Free text, such as the reason for a return or comp, or the invoice recipient.
    pub(crate) note: String,
    pub(super) sold: Option<ReceiptLinesBody>,
    pub(super) returned: Option<ReceiptLinesBody>,
    /// For a closing: the session's totals.
    sums: Option<TillSessionBody>,
    /// For a closing: the session's sales minus returns by tax rate. Empty if nothing was taxed.
    pub(super) tax: Vec<ReceiptTax>,
    /// For a closing: the part of `sums.invoice` that the journal has under `resellers`. It is negative, because it
    /// comes from returns of their tickets. Omitted if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) resellers: Option<i64>,
    /// For a closing: cash counted minus cash expected.
    difference: Option<i64>,
    /// Pending card amount; negative for a refund.
    card_due: Option<i64>,
    /// Whether the receipt is an exchange that waits for its card payment. The old tickets are then still valid.
    is_exchange_pending: bool,
    /// The terminal's approval code, or the clerk who confirmed the payment.
    pub(super) card_approval: Option<String>,
    /// Signature from the till's receipt signing device.
    pub(super) signature: Option<String>,
    /// BLAKE3 hash of this receipt, chained to the previous one.
    hash: String,
    /// The booking with its ticket codes. Returned only in the response to a sale or handout. While
    /// `is_exchange_pending`, it is a preview: hand out its tickets only once the card payment is confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    booking: Option<OfficeBooking>,
}

/// The amounts that a till session took back or paid out, in minor units.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TillReversals {
    /// The price of the tickets and cards that were returned in the session that sold them.
    pub(super) voided: i64,
    /// The price of all other returned tickets and cards, including exchanges.
    pub(super) returned: i64,
    /// The part of `voided` and `returned` that was for gift cards and passes.
    pub(super) returned_cards: i64,
    /// The refunds that were already owed when the till paid them.
    pub(super) paid_out: i64,
}

/// The sums of a basket's consecutive receipts, in minor units. The customer gets one slip with these.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(super) struct TillBasketBody {
    /// The number of the first receipt.
    pub(super) first_receipt: u64,
    /// The amount received before cash rounding, without `gift_cards`.
    pub(super) amount: i64,
    /// The part of `amount` that was settled in cash.
    pub(super) cash: i64,
    /// The part of `amount` that was settled by card.
    pub(super) card: i64,
    /// The cash rounding.
    pub(super) rounding: i64,
    /// The sum that gift cards and passes paid.
    pub(super) gift_cards: i64,
    /// The payment method of `amount`.
    pub(super) tender: &'static str,
    /// The sold or returned part of each booking. A gift card or pass has an item, but no place.
    pub(super) parts: Vec<ReceiptLinesBody>,
    #[serde(skip)]
    pub(super) cards: Vec<(CardId, i64)>,
    /// The signatures of all receipts but the last.
    #[serde(skip)]
    pub(super) signatures: Vec<String>,
}

/// Tickets of one booking on a receipt.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ReceiptLines)]
pub(super) struct ReceiptLinesBody {
    #[schema(value_type = String)]
    pub(super) booking_id: OrderId,
    pub(super) booking_number: String,
    #[schema(value_type = String)]
    pub(crate) performance_id: PerformanceId,
    pub(super) places: Vec<OfficeSeat>,
    /// The order lines that were sold or reversed. Empty if the booking has none.
    pub(super) items: Vec<ReceiptItem>,
    /// The sums of `items` by tax rate. For a return with an `amount`, that amount by tax rate. Empty if nothing is
    /// taxed.
    pub(super) tax: Vec<ReceiptTax>,
    /// Total price of these tickets, and of the order fees, add-ons and donation in `items`.
    pub(super) price: i64,
    /// Amount that the till received or paid out for these tickets, or credited to their invoice.
    pub(super) amount: i64,
    /// Number of returned tickets that had been used for entry.
    pub(crate) used: u16,
    /// The part of `price` that gift cards and passes paid or got back.
    #[serde(skip)]
    pub(super) by_cards: i64,
}

/// The totals of a till session, in minor units.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillSession)]
pub(super) struct TillSessionBody {
    /// Session number, starting at 1.
    number: u32,
    #[schema(value_type = String)]
    currency: Currency,
    /// Starting cash in the drawer.
    float: i64,
    /// Cash paid in minus cash paid out.
    moved: i64,
    /// Cash sales minus cash returns.
    cash: i64,
    /// Card sales minus card returns.
    card: i64,
    /// Invoice sales minus invoice returns.
    invoice: i64,
    /// Cash that rounding added to the drawer; negative if it took some. `cash` does not include it.
    rounding: i64,
    /// The multiple that cash payments are rounded to; 1 if they are not rounded.
    cash_increment: i64,
    /// Cash expected in the drawer.
    drawer: i64,
    tickets_sold: u32,
    tickets_returned: u32,
}

/// Options for settling a card payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CardForm)]
struct SettleCardForm {
    /// True if the clerk saw the approval on the terminal. Otherwise the node queries the terminal.
    #[serde(default)]
    is_confirmed: bool,
}

/// The result of a card payment.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CardPayment)]
struct CardPaymentResult {
    /// `approved`, `declined`, `silent` (no response) or `void` (nothing is due).
    /// After `declined` or `silent`, retry, confirm the payment manually, or void the sale.
    /// `void_required` means that the card was charged for an exchange that is no longer possible. Void the exchange,
    /// which refunds the card.
    result: &'static str,
}

impl TillSessionBody {
    pub(crate) const fn new(number: u32, session: Session) -> Self {
        let Session { currency, float, moved, cash, card, invoice, sold, returned, .. } = session;
        Self {
            number,
            currency,
            float,
            moved,
            cash,
            card,
            invoice,
            rounding: session.rounding,
            cash_increment: if session.cash_increment > 1 { session.cash_increment } else { 1 },
            drawer: session.drawer_balance(),
            tickets_sold: sold,
            tickets_returned: returned,
        }
    }
}

impl TillReceiptBody {
    pub(crate) fn new(app: &App, stored: &TillReceipt, texts: Texts) -> Result<Self, Problem> {
        let mut body = Self::without_basket(app, stored, texts)?;
        let Some(first_receipt) = stored.basket.first().map(|first| first.receipt.number) else {
            return Ok(body);
        };
        let mut basket = TillBasketBody { first_receipt, ..TillBasketBody::default() };
        for part in &stored.basket {
            let part = Self::without_basket(app, part, texts)?;
            if part.number == first_receipt || part.amount != 0 {
                basket.tender = part.tender.unwrap_or_default();
            }
            basket.amount += part.amount;
            basket.cash += part.cash;
            basket.card += part.card;
            basket.rounding += part.rounding;
            basket.gift_cards += part.gift_cards.unwrap_or(0);
            basket.parts.extend(part.sold.or(part.returned));
            basket.cards.extend(part.cards);
            basket.signatures.extend(part.signature.filter(|_signature| part.number < body.number));
        }
        if basket.cash != 0 && basket.card != 0 {
            basket.tender = SPLIT_METHOD;
        }
        body.basket = Some(basket);
        Ok(body)
    }

    fn without_basket(app: &App, stored: &TillReceipt, texts: Texts) -> Result<Self, Problem> {
        let TillReceipt { receipt, annotations, .. } = stored;
        let gift_cards: i64 = stored.cards.iter().map(|part| part.1).sum();
        let PaymentTotals { cash, card, rounding } = receipt.payment_totals();
        let body = Self {
            till_id: stored.till,
            number: receipt.number,
            session: receipt.session,
            at: format_timestamp(receipt.at_ms),
            clerk: receipt.clerk.clone(),
            kind: "opening",
            currency: receipt.currency,
            amount: receipt.amount,
            cash,
            card,
            rounding,
            gift_cards: (gift_cards != 0).then_some(gift_cards),
            gift_cards_sold: None,
            reversals: None,
            balances: Vec::new(),
            basket: None,
            cards: stored.cards.clone(),
            tender: None,
            change: None,
            note: String::new(),
            sold: None,
            returned: None,
            sums: None,
            tax: Vec::new(),
            resellers: None,
            difference: None,
            card_due: stored.card_due,
            is_exchange_pending: stored.is_exchange_pending,
            card_approval: annotations.card.clone(),
            signature: annotations.signature.clone(),
            hash: HEXLOWER.encode(&receipt.hash()),
            booking: None,
        };
        Ok(match &receipt.event {
            ReceiptEvent::Opened => body,
            ReceiptEvent::Moved { reason } => Self { kind: "movement", note: reason.clone(), ..body },
            ReceiptEvent::HandedOut { order } => {
                Self { kind: "handout", note: BookingNumber::from(*order).to_string(), ..body }
            }
            ReceiptEvent::Closed { session: sums } => body.into_closing(*sums, &stored.closing),
            ReceiptEvent::Transacted { sold, returned, reason, tender } => {
                let (change, note) = match tender {
                    Tender::Cash { given } | Tender::Split { given, .. } => {
                        (given.map(|given| given - cash - rounding), "")
                    }
                    Tender::Card => (None, ""),
                    Tender::Invoice { to: note } | Tender::Free { reason: note } => (None, note.as_str()),
                };
                if let Some(order) = receipt.paid_order_id() {
                    let note = BookingNumber::from(order).to_string();
                    return Ok(Self { kind: "payment", tender: Some(tender.method()), change, note, ..body });
                }
                let notes: Vec<&str> = [reason, note].into_iter().filter(|words| !words.is_empty()).collect();
                let kind = match (sold, returned) {
                    (Some(_), Some(_)) => "exchange",
                    (Some(_), None) => "sale",
                    (None, _) => "return",
                };
                let returned_tax = stored.returned_tax.clone();
                let sold = sold
                    .as_ref()
                    .map(|lines| ReceiptLinesBody::new(app, lines, None, gift_cards.max(0), texts));
                let returned = returned.as_ref().map(|lines| {
                    ReceiptLinesBody::new(app, lines, returned_tax, (-gift_cards).max(0), texts)
                });
                Self {
                    kind,
                    tender: Some(tender.method()),
                    change,
                    note: notes.join("; "),
                    sold: sold.transpose()?,
                    returned: returned.transpose()?,
                    ..body
                }
            }
        })
    }

    fn into_closing(self, sums: Session, closing: &ClosingSums) -> Self {
        let back = closing.reversals;
        let unless_zero = |amount: i64| (amount != 0).then_some(amount);
        Self {
            kind: "closing",
            reversals: (back != Reversals::default()).then_some(TillReversals {
                voided: back.voided,
                returned: back.returned,
                returned_cards: back.cards,
                paid_out: back.paid_out,
            }),
            sums: Some(TillSessionBody::new(self.session, sums)),
            tax: ReceiptTax::list(&closing.tax),
            resellers: unless_zero(-closing.reseller_returns),
            gift_cards: unless_zero(closing.paid_by_gift_cards),
            gift_cards_sold: unless_zero(closing.gift_cards_sold),
            difference: Some(self.amount - sums.drawer_balance()),
            ..self
        }
    }

    pub(super) fn with_booking(app: &App, issued: IssuedReceipt, texts: Texts) -> Result<Self, Problem> {
        Ok(Self {
            booking: issued.order.map(|order| OfficeBooking::new(app, order, texts)).transpose()?,
            balances: issued.balances.into_iter().map(Into::into).collect(),
            ..Self::new(app, &issued.receipt, texts)?
        })
    }

    const CSV_COLUMNS: [&str; 23] = [
        "receipt",
        "session",
        "at",
        "clerk",
        "kind",
        "tender",
        "currency",
        "amount",
        "difference",
        "booking_sold",
        "tickets_sold",
        "booking_returned",
        "tickets_returned",
        "note",
        "card_approval",
        "signature",
        "hash",
        "used_tickets_returned",
        "cash",
        "card",
        "cash_rounding",
        "tax",
        "gift_cards",
    ];

    fn into_csv_row(self) -> [String; 23] {
        let money = |minor: i64| {
            format!(
                "{}{}",
                if minor < 0 { "-" } else { "" },
                amount::format_decimal(minor.abs(), self.currency)
            )
        };
        let tax_of = |lines: &Option<ReceiptLinesBody>| -> i64 {
            lines
                .iter()
                .filter(|lines| lines.amount != 0 || lines.by_cards != 0)
                .flat_map(|lines| &lines.tax)
                .map(|row| row.tax)
                .sum()
        };
        let tax = tax_of(&self.sold) - tax_of(&self.returned);
        let used = self.returned.as_ref().map(|lines| lines.used.to_string()).unwrap_or_default();
        let [sold, returned] = [self.sold, self.returned].map(|lines| {
            lines.map(|lines| (lines.booking_number, lines.places.len().to_string())).unwrap_or_default()
        });
        [
            self.number.to_string(),
            self.session.to_string(),
            self.at,
            escape_formulas(&self.clerk),
            self.kind.to_owned(),
            self.tender.unwrap_or_default().to_owned(),
            self.currency.to_string(),
            money(self.amount),
            self.difference.map(money).unwrap_or_default(),
            sold.0,
            sold.1,
            returned.0,
            returned.1,
            escape_formulas(&self.note),
            escape_formulas(&self.card_approval.unwrap_or_default()),
            escape_formulas(&self.signature.unwrap_or_default()),
            self.hash,
            used,
            money(self.cash),
            money(self.card),
            money(self.rounding),
            money(tax),
            money(self.cards.iter().map(|part| part.1).sum()),
        ]
    }
}

impl ReceiptLinesBody {
    fn new(
        app: &App,
        lines: &ReceiptLines,
        tax: Option<Vec<TaxTotal>>,
        by_cards: i64,
        texts: Texts,
    ) -> Result<Self, Problem> {
        let seating = Seating::published_or_draft(app, lines.performance)?;
        let mut items = ReceiptItem::list(&lines.lines);
        if let Some(product) = app.replica.catalog_cache().read().card_product(lines.performance) {
            for item in items.iter_mut().filter(|item| item.is_ticket()) {
                item.name.clone_from(&product.name);
                item.ticket = None;
            }
        }
        Ok(Self {
            booking_id: lines.order,
            booking_number: BookingNumber::from(lines.order).to_string(),
            performance_id: lines.performance,
            places: OfficeSeat::list(&seating, texts, &lines.places),
            items,
            tax: ReceiptTax::list(&tax.unwrap_or_else(|| tax_totals(&lines.lines))),
            price: lines.price(),
            amount: lines.amount,
            used: lines.used,
            by_cards,
        })
    }
}

/// List a till's receipts
#[utoipa::path(
    get, operation_id = "list_till_receipts", path = routes::TILL_RECEIPTS.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), Pagination),
    responses((status = 200, description = "The receipts, newest first", body = PagedList<TillReceiptBody>)),
)]
async fn list_receipts(
    State(app): State<App>,
    Id(till): Id<TillId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<TillReceiptBody>>, Problem> {
    let (found, next) = receipts::list_receipts(&context, till, page.decode_cursor(), page.limit)?;
    let items = found.iter().map(|receipt| TillReceiptBody::new(&app, receipt, texts));
    Ok(axum::Json(PagedList::new(items.collect::<Result<_, _>>()?, next)))
}

/// Download a receipt and its tickets as PDF
///
/// Tickets whose codes were replaced since the receipt are left out. Use a hand-out to print those.
/// A new card's code is included only for the clerk who sold it, and for ten minutes after its payment.
#[utoipa::path(
    get, operation_id = "receipt_pdf", path = routes::RECEIPT_PDF.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "A PDF for an 80 mm roll", content_type = "application/pdf")),
)]
async fn download_receipt_pdf(
    State(app): State<App>,
    IdAndNumber(till, number): IdAndNumber<TillId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
) -> Result<Response, Problem> {
    let (tickets, slips) = build_printout(&app, &print_receipt(&context, till, number)?, texts)?;
    let owner = OrganizationId::from_owner(require_venue(&app.replica, till.office())?.stamp.owner);
    pdf::run_render_job(move || receipt::render_roll_pdf(&tickets, &slips))
        .await
        .map(|bytes| pdf::pdf_response(&Branding::for_seller(&app.selling, owner), bytes))
}

/// Export a till session as CSV
///
/// Exports the session's receipts from its opening up to this receipt. Use the closing receipt to export the
/// whole session.
#[utoipa::path(
    get, operation_id = "session_table", path = routes::RECEIPT_SESSION.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "One row per receipt", content_type = "text/csv")),
)]
async fn export_session_csv(
    State(app): State<App>,
    IdAndNumber(till, last): IdAndNumber<TillId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
) -> Result<Response, Problem> {
    let (session, found) = receipts::list_session(&context, till, last).await?;
    let table = run_blocking(move || {
        let mut records = vec![TillReceiptBody::CSV_COLUMNS.map(str::to_owned)];
        for receipt in &found {
            records.push(TillReceiptBody::without_basket(&app, receipt, texts)?.into_csv_row());
        }
        let records = records.into_iter();
        let has_cards = found.iter().any(|receipt| !receipt.cards.is_empty());
        let table = if has_cards {
            CsvDialect::COMMA.format_rows(records)
        } else {
            CsvDialect::COMMA.format_rows(records.map(|[columns @ .., _gift_cards]: [String; 23]| columns))
        };
        Ok(format!("\u{feff}{table}"))
    });
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename=\"till-{}-session-{session}.csv\"", till.number()),
        ),
    ];
    Ok((headers, table.await?).into_response())
}

/// Settle a receipt's card payment
///
/// Waits up to five seconds for the terminal. The request is safe to repeat: the card is charged only once.
/// The node then completes a pending exchange, notifies the buyer and prints the receipt.
#[utoipa::path(
    post, operation_id = "settle_card", path = routes::RECEIPT_CARD.path, tag = "box office", request_body = SettleCardForm,
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "The result of the payment", body = CardPaymentResult)),
)]
async fn settle_card_payment(
    IdAndNumber(till, number): IdAndNumber<TillId>,
    context: RequestContext,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<SettleCardForm>,
) -> Result<axum::Json<CardPaymentResult>, Problem> {
    let result = match tills::settle_card_payment(&context, till, number, form.is_confirmed).await? {
        CardSettlement::Approved => "approved",
        CardSettlement::Declined => "declined",
        CardSettlement::Silent => "silent",
        CardSettlement::Void => "void",
        CardSettlement::VoidRequired => "void_required",
    };
    Ok(axum::Json(CardPaymentResult { result }))
}

/// Remove a receipt from the print queue
///
/// Use this if the receipt was printed another way.
#[utoipa::path(
    delete, path = routes::RECEIPT_PRINT_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 204, description = "The receipt was removed from the queue")),
)]
async fn skip_print(
    IdAndNumber(till, number): IdAndNumber<TillId>,
    context: RequestContext,
) -> Result<StatusCode, Problem> {
    tills::skip_print(&context, till, number).await?;
    Ok(StatusCode::NO_CONTENT)
}
