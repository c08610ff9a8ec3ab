//! Till receipts: listing, printing, export and settling card payments.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_cluster::replica::Failure;
use marquee_formats::amount;
use marquee_formats::csv_escape::escape_formulas;
use marquee_formats::csv_writer::CsvDialect;
use marquee_ledger::ids::CardId;
use marquee_ledger::office::payments::{PaymentTotals, SPLIT_METHOD};
use marquee_ledger::office::till::{
    Receipt, ReceiptAnnotations, ReceiptEvent, ReceiptLines, Session, Tender,
};
use marquee_ledger::office::till_basket::ReceiptExtension;
use marquee_ledger::pricing::{TaxTotal, tax_totals};
use marquee_ledger::{BookingNumber, Currency, Order, OrderId, OrganizationId, PerformanceId, TillId};
use marquee_print::receipt;
use marquee_services::branding::Branding;
use marquee_services::office::read_ledger;
use marquee_services::office::reports::Reversals;
use marquee_services::office::tills::{self, CardSettlement};
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::bookings::{OfficeBooking, OfficeSeat};
use super::devices::configured_devices;
use super::fields::RequestLanguage;
use super::order_lines::{ReceiptItem, ReceiptTax};
use super::products::TillBalance;
use super::receipt_layout::build_printout;
use super::staff::{IdAndNumber, StaffCredentials, StaffPermission, office_venue};
use super::vouchers::load_card;
use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, IdempotencyKey, Json, PagedList, Pagination};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::selection::SeatResolver;
use crate::{App, Problem, routes, selling::ticket_pdf};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TILL_RECEIPTS, routes!(list_receipts))
        .api_route(&routes::RECEIPT_PDF, routes!(download_receipt_pdf))
        .api_route(&routes::RECEIPT_SESSION, routes!(export_session_csv))
        .api_route(&routes::RECEIPT_CARD, routes!(settle_card_payment))
        .api_route(&routes::RECEIPT_PRINT_DELETE, routes!(skip_print))
}

/// The immutable record of a till operation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillReceipt)]
pub(super) struct TillReceiptBody {
    #[schema(value_type = String)]
    till_id: TillId,
    /// Receipt number, starting at 1 and without gaps.
    pub(super) number: u64,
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
    pub(super) note: String,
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
    pub(super) performance_id: PerformanceId,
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
    pub(super) used: u16,
    /// The part of `price` that gift cards and passes paid or got back.
    #[serde(skip)]
    pub(super) by_cards: i64,
}

/// The tickets that a receipt hands out. Every response and printout of a receipt gets its codes through this.
pub(super) struct ReceiptTickets {
    pub(super) order: Order,
    /// Indices of the valid tickets that still have the code that the receipt was issued with. A newer code needs a
    /// new hand-out, which the order's history records.
    pub(super) unchanged: Vec<usize>,
}

impl ReceiptTickets {
    /// Returns `None` for a receipt without a sale or hand-out.
    pub(super) fn load(app: &App, till: TillId, receipt: &Receipt) -> Result<Option<Self>, Failure> {
        let Some(id) = receipt.ticket_order_id() else { return Ok(None) };
        let order = read_ledger(&app.replica, |ledger| ledger.office_order(till.office(), id))?;
        Ok(order.map(|order| {
            let mut unchanged = order.valid_ticket_indices();
            unchanged
                .retain(|index| !order.has_new_code_since(*index, (till, receipt.number), receipt.at_ms));
            Self { order, unchanged }
        }))
    }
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
    pub(super) const fn new(number: u32, session: Session) -> Self {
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
    pub(super) fn load(app: &App, till: TillId, number: u64, texts: Texts) -> Result<Self, Problem> {
        let mut body = Self::load_alone(app, till, number, texts)?;
        let extension = read_ledger(&app.replica, |ledger| ledger.receipt_extension(till, number))?;
        let is_last =
            |extension: &ReceiptExtension| extension.last_receipt == number && body.kind != "exchange";
        let Some(first_receipt) = extension.filter(is_last).map(|extension| extension.first_receipt) else {
            return Ok(body);
        };
        let mut basket = TillBasketBody { first_receipt, ..TillBasketBody::default() };
        for other in first_receipt..=number {
            let part = Self::load_alone(app, till, other, texts)?;
            if other == first_receipt || part.amount != 0 {
                basket.tender = part.tender.unwrap_or_default();
            }
            basket.amount += part.amount;
            basket.cash += part.cash;
            basket.card += part.card;
            basket.rounding += part.rounding;
            basket.gift_cards += part.gift_cards.unwrap_or(0);
            basket.parts.extend(part.sold.or(part.returned));
            basket.cards.extend(part.cards);
            basket.signatures.extend(part.signature.filter(|_signature| other < number));
        }
        if basket.cash != 0 && basket.card != 0 {
            basket.tender = SPLIT_METHOD;
        }
        body.basket = Some(basket);
        Ok(body)
    }

    fn load_alone(app: &App, till: TillId, number: u64, texts: Texts) -> Result<Self, Problem> {
        let extension = read_ledger(&app.replica, |ledger| ledger.receipt_extension(till, number))?;
        let cards = extension.map(|extension| extension.cards).unwrap_or_default();
        let gift_cards: i64 = cards.iter().map(|part| part.1).sum();
        let (receipt, ReceiptAnnotations { card, signature }) = load_receipt(app, till, number)?;
        let hash = HEXLOWER.encode(&receipt.hash());
        let PaymentTotals { cash, card: by_card, rounding } = receipt.payment_totals();
        let is_exchange_pending = is_exchange_pending(app, till, &receipt)?;
        let paid_order = receipt.paid_order_id();
        let Receipt { session, at_ms, clerk, currency, amount, event, .. } = receipt;
        let body = Self {
            till_id: till,
            number,
            session,
            at: format_timestamp(at_ms),
            clerk,
            kind: "opening",
            currency,
            amount,
            cash,
            card: by_card,
            rounding,
            gift_cards: (gift_cards != 0).then_some(gift_cards),
            gift_cards_sold: None,
            reversals: None,
            balances: Vec::new(),
            basket: None,
            cards,
            tender: None,
            change: None,
            note: String::new(),
            sold: None,
            returned: None,
            sums: None,
            tax: Vec::new(),
            resellers: None,
            difference: None,
            card_due: tills::card_amount_due(&app.replica, till, number)?,
            is_exchange_pending,
            card_approval: card,
            signature,
            hash,
            booking: None,
        };
        Ok(match event {
            ReceiptEvent::Opened => body,
            ReceiptEvent::Moved { reason } => Self { kind: "movement", note: reason, ..body },
            ReceiptEvent::HandedOut { order } => {
                Self { kind: "handout", note: BookingNumber::from(order).to_string(), ..body }
            }
            ReceiptEvent::Closed { session: sums } => body.into_closing(app, sums)?,
            ReceiptEvent::Traded { sold, returned, reason, tender } => {
                let (change, note) = match &tender {
                    Tender::Cash { given } | Tender::Split { given, .. } => {
                        (given.map(|given| given - cash - rounding), "")
                    }
                    Tender::Card => (None, ""),
                    Tender::Invoice { to: note } | Tender::Free { reason: note } => (None, note.as_str()),
                };
                if let Some(order) = paid_order {
                    let note = BookingNumber::from(order).to_string();
                    return Ok(Self { kind: "payment", tender: Some(tender.method()), change, note, ..body });
                }
                let notes: Vec<&str> =
                    [&reason, note].into_iter().filter(|words| !words.is_empty()).collect();
                let kind = match (&sold, &returned) {
                    (Some(_), Some(_)) => "exchange",
                    (Some(_), None) => "sale",
                    (None, _) => "return",
                };
                let returned_tax = read_ledger(&app.replica, |ledger| ledger.returned_tax(till, number))?;
                let sold =
                    sold.map(|lines| ReceiptLinesBody::new(app, &lines, None, gift_cards.max(0), texts));
                let returned = returned.map(|lines| {
                    ReceiptLinesBody::new(app, &lines, returned_tax, (-gift_cards).max(0), texts)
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

    fn into_closing(self, app: &App, sums: Session) -> Result<Self, Failure> {
        read_ledger(&app.replica, |ledger| {
            let (tax, sold) = ledger.receipts_takings(self.till_id, sums.first_receipt, self.number)?;
            let returned = ledger.reseller_returns(self.till_id, sums.first_receipt, self.number)?;
            let paid = ledger.receipts_paid_by_cards(self.till_id, sums.first_receipt, self.number)?;
            let back = Reversals::of_session(ledger, self.till_id, sums.first_receipt, self.number)?;
            Ok(Self {
                kind: "closing",
                reversals: (back != Reversals::default()).then_some(TillReversals {
                    voided: back.voided,
                    returned: back.returned,
                    returned_cards: back.cards,
                    paid_out: back.paid_out,
                }),
                sums: Some(TillSessionBody::new(self.session, sums)),
                tax: ReceiptTax::list(&tax),
                resellers: (returned != 0).then_some(-returned),
                gift_cards: (paid != 0).then_some(paid),
                gift_cards_sold: (sold != 0).then_some(sold),
                difference: Some(self.amount - sums.drawer_balance()),
                ..self
            })
        })
    }

    pub(super) fn load_with_booking(
        app: &App,
        till: TillId,
        number: u64,
        texts: Texts,
    ) -> Result<Self, Problem> {
        let (office, receipt) = (till.office(), load_receipt(app, till, number)?.0);
        let booking = match (ReceiptTickets::load(app, till, &receipt)?, receipt.ticket_order_id()) {
            (Some(tickets), _) => {
                Some(OfficeBooking::new(app, office, &tickets.order, texts, &tickets.unchanged)?)
            }
            (None, Some(order)) => OfficeBooking::of_pending_exchange(app, office, order, texts)?,
            (None, None) => None,
        };
        let mut body = Self { booking, ..Self::load(app, till, number, texts)? };
        if !body.is_exchange_pending {
            let parts = body.basket.as_ref().map_or(&body.cards, |basket| &basket.cards);
            let cards: BTreeSet<CardId> = parts.iter().map(|part| part.0).collect();
            for card in cards {
                body.balances.push(load_card(app, card)?.into());
            }
        }
        Ok(body)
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
        let shop = SeatResolver::for_published_or_draft(app, lines.performance)?;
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
            places: lines.places.iter().map(|place| OfficeSeat::new(&shop, texts, place)).collect(),
            items,
            tax: ReceiptTax::list(&tax.unwrap_or_else(|| tax_totals(&lines.lines))),
            price: lines.price(),
            amount: lines.amount,
            used: lines.used,
            by_cards,
        })
    }
}

fn is_exchange_pending(app: &App, till: TillId, receipt: &Receipt) -> Result<bool, Failure> {
    let Some(order) = receipt.ticket_order_id() else { return Ok(false) };
    Ok(read_ledger(&app.replica, |ledger| ledger.quote_exchange_void(till.office(), order))?.is_some())
}

pub(super) fn load_receipt(
    app: &App,
    till: TillId,
    number: u64,
) -> Result<(Receipt, ReceiptAnnotations), Problem> {
    read_ledger(&app.replica, |ledger| ledger.till_receipt(till, number))?
        .ok_or_else(|| Problem::not_found("receipt"))
}

/// List a till's receipts
#[utoipa::path(
    get, operation_id = "receipts", path = routes::TILL_RECEIPTS.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), Pagination),
    responses((status = 200, description = "The receipts, newest first", body = PagedList<TillReceiptBody>)),
)]
async fn list_receipts(
    State(app): State<App>,
    Id(till): Id<TillId>,
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
    page: Pagination,
) -> Result<axum::Json<PagedList<TillReceiptBody>>, Problem> {
    who.authorize(&app, till.office(), StaffPermission::Counter)?;
    let last = page.decode_cursor()?.map_or(u64::MAX, |cursor: u64| cursor.saturating_sub(1));
    let numbers = read_ledger(&app.replica, |ledger| ledger.receipt_numbers(till, last, page.limit + 1))?;
    let has_more = numbers.len() > page.limit;
    let items = numbers
        .into_iter()
        .take(page.limit)
        .map(|number| TillReceiptBody::load(&app, till, number, texts))
        .collect::<Result<Vec<_>, _>>()?;
    let next = items.last().map(|last| last.number).filter(|_number| has_more);
    Ok(axum::Json(PagedList::new(items, next)))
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
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
) -> Result<Response, Problem> {
    let clerk = who.authorize(&app, till.office(), StaffPermission::Counter)?.name;
    let (tickets, slips) = build_printout(&app, till, number, &clerk, texts)?;
    let owner = OrganizationId::from_owner(office_venue(&app, till.office())?.stamp.owner);
    ticket_pdf::run_render_job(move || receipt::render_roll_pdf(&tickets, &slips))
        .await
        .map(|bytes| ticket_pdf::pdf_response(&Branding::for_seller(&app.selling, owner), bytes))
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
    who: StaffCredentials,
    RequestLanguage(texts): RequestLanguage,
) -> Result<Response, Problem> {
    who.authorize(&app, till.office(), StaffPermission::Counter)?;
    let session = load_receipt(&app, till, last)?.0.session;
    let written = tokio::task::spawn_blocking(move || {
        let mut lines = Vec::new();
        let mut has_cards = false;
        let mut up_to = last;
        while let Some(number) =
            read_ledger(&app.replica, |ledger| ledger.receipt_numbers(till, up_to, 1))?.pop()
        {
            up_to = number - 1;
            let body = TillReceiptBody::load_alone(&app, till, number, texts)?;
            if body.session != session {
                break;
            }
            has_cards |= !body.cards.is_empty();
            lines.push(body.into_csv_row());
        }
        lines.push(TillReceiptBody::CSV_COLUMNS.map(str::to_owned));
        let records = lines.into_iter().rev();
        let table = if has_cards {
            CsvDialect::COMMA.format_rows(records)
        } else {
            CsvDialect::COMMA.format_rows(records.map(|[columns @ .., _gift_cards]: [String; 23]| columns))
        };
        Ok::<_, Problem>(format!("\u{feff}{table}"))
    });
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            format!("attachment; filename=\"till-{}-session-{session}.csv\"", till.number()),
        ),
    ];
    Ok((headers, written.await.map_err(|panicked| Problem::internal(&panicked))??).into_response())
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
    State(app): State<App>,
    IdAndNumber(till, number): IdAndNumber<TillId>,
    who: StaffCredentials,
    _harmless_twice: IdempotencyKey,
    Json(form): Json<SettleCardForm>,
) -> Result<axum::Json<CardPaymentResult>, Problem> {
    let clerk = who.authorize(&app, till.office(), StaffPermission::Counter)?.name;
    let terminal = configured_devices(&app, till).and_then(|devices| devices.terminal);
    let confirmed_by = form.is_confirmed.then_some(clerk);
    let settlement = tills::settle_card_payment(&app.replica, till, number, confirmed_by, terminal).await?;
    let result = match settlement.ok_or_else(|| Problem::not_found("receipt"))? {
        CardSettlement::Approved
            if is_exchange_pending(&app, till, &load_receipt(&app, till, number)?.0)? =>
        {
            "void_required"
        }
        CardSettlement::Approved => {
            app.devices.wake_workers();
            "approved"
        }
        CardSettlement::Declined => "declined",
        CardSettlement::Silent => "silent",
        CardSettlement::Void => "void",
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
    State(app): State<App>,
    IdAndNumber(till, number): IdAndNumber<TillId>,
    who: StaffCredentials,
) -> Result<StatusCode, Problem> {
    who.authorize(&app, till.office(), StaffPermission::Counter)?;
    tills::mark_printed(&app.replica, till, number).await?;
    Ok(StatusCode::NO_CONTENT)
}
