//! Till receipts: listing, printing, export and settling card payments.

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use marquee_cluster::replica::Failure;
use marquee_formats::cells::harmless;
use marquee_formats::{amount, table};
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::till::{Endorsements, Event, Lines, Receipt, Session, Tender, TillAct};
use marquee_ledger::{BookingNumber, Currency, Money, OrderId, PerformanceId, TillId};
use marquee_print::slip;
use marquee_services::office::terminal::CardResult;
use marquee_services::office::{act, read, terminal};
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::bookings::{OfficeBooking, OfficePlace};
use super::devices::devices_of;
use super::fields::Spoken;
use super::slips::paper;
use super::staff::{Numbered, Staff, Work};
use crate::extract::{Id, Idempotency, Json, List, Page};
use crate::instant::instant;
use crate::routing::Routes;
use crate::selection::Shop;
use crate::{App, Problem, printing, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::TILL_RECEIPTS, routes!(receipts))
        .api(&routes::RECEIPT_PDF, routes!(receipt_pdf))
        .api(&routes::RECEIPT_SESSION, routes!(session_table))
        .api(&routes::RECEIPT_CARD, routes!(settle_card))
        .api(&routes::RECEIPT_PRINT_DELETE, routes!(skip_print))
}

/// The immutable record of a till operation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillReceipt)]
pub(super) struct ReceiptBody {
    #[schema(value_type = String)]
    till_id: TillId,
    /// Receipt number, starting at 1 and without gaps.
    pub(super) number: u64,
    /// Number of the till session, which runs from opening to closing.
    session: u32,
    at: String,
    /// The member's name, or the account id of the venue's manager.
    pub(super) clerk: String,
    /// `opening`, `movement`, `sale`, `return`, `exchange`, `handout` or `closing`.
    pub(super) kind: &'static str,
    #[schema(value_type = String)]
    currency: Currency,
    /// Amount received; negative if paid out. For a closing, the cash counted.
    amount: i64,
    /// `cash`, `card`, `invoice` or `free`.
    pub(super) tender: Option<&'static str>,
    /// Change due to the customer.
    pub(super) change: Option<i64>,
    /// Free text, such as the reason for a return or comp, or the invoice recipient.
    pub(super) note: String,
    pub(super) sold: Option<LinesBody>,
    pub(super) returned: Option<LinesBody>,
    /// For a closing: the session's totals.
    sums: Option<SessionBody>,
    /// For a closing: cash counted minus cash expected.
    difference: Option<i64>,
    /// Pending card amount; negative for a refund.
    card_due: Option<i64>,
    /// The terminal's approval code, or the clerk who confirmed the payment.
    pub(super) card_approval: Option<String>,
    /// Signature from the till's receipt signing device.
    pub(super) signature: Option<String>,
    /// BLAKE3 hash of this receipt, chained to the previous one.
    hash: String,
    /// The booking with its ticket codes. Returned only in the response to a sale or handout.
    #[serde(skip_serializing_if = "Option::is_none")]
    booking: Option<OfficeBooking>,
}

/// Tickets of one booking on a receipt.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ReceiptLines)]
pub(super) struct LinesBody {
    #[schema(value_type = String)]
    booking_id: OrderId,
    pub(super) booking_number: String,
    #[schema(value_type = String)]
    pub(super) performance_id: PerformanceId,
    pub(super) places: Vec<OfficePlace>,
    /// Amount that the till received or paid out for these tickets.
    pub(super) amount: i64,
}

/// The totals of a till session, in minor units.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TillSession)]
pub(super) struct SessionBody {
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
    /// Cash expected in the drawer.
    drawer: i64,
    tickets_sold: u32,
    tickets_returned: u32,
}

/// Options for settling a card payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CardForm {
    /// True if the clerk saw the approval on the terminal. Otherwise the node queries the terminal.
    #[serde(default)]
    is_confirmed: bool,
}

/// The result of a card payment.
#[derive(Debug, Serialize, ToSchema)]
struct CardPayment {
    /// `approved`, `declined`, `silent` (no response) or `void` (nothing is due).
    /// After `declined` or `silent`, retry, confirm the payment manually, or void the sale.
    result: &'static str,
}

impl SessionBody {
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
            drawer: session.drawer(),
            tickets_sold: sold,
            tickets_returned: returned,
        }
    }
}

impl ReceiptBody {
    pub(super) fn of(app: &App, till: TillId, number: u64, texts: Texts) -> Result<Self, Problem> {
        let (receipt, Endorsements { card, signature }) = receipt_of(app, till, number)?;
        let hash = HEXLOWER.encode(&receipt.hash());
        let Receipt { session, at_ms, clerk, currency, amount, event, .. } = receipt;
        let body = Self {
            till_id: till,
            number,
            session,
            at: instant(at_ms),
            clerk,
            kind: "opening",
            currency,
            amount,
            tender: None,
            change: None,
            note: String::new(),
            sold: None,
            returned: None,
            sums: None,
            difference: None,
            card_due: card_due(app, till, number)?,
            card_approval: card,
            signature,
            hash,
            booking: None,
        };
        Ok(match event {
            Event::Opened => body,
            Event::Moved { reason } => Self { kind: "movement", note: reason, ..body },
            Event::HandedOut { order } => {
                Self { kind: "handout", note: BookingNumber::from(order).to_string(), ..body }
            }
            Event::Closed { session: sums } => Self {
                kind: "closing",
                sums: Some(SessionBody::new(session, sums)),
                difference: Some(amount - sums.drawer()),
                ..body
            },
            Event::Traded { sold, returned, reason, tender } => {
                let (change, note) = match &tender {
                    Tender::Cash { given } => (given.map(|given| given - amount), ""),
                    Tender::Card => (None, ""),
                    Tender::Invoice { to: note } | Tender::Free { reason: note } => (None, note.as_str()),
                };
                let notes: Vec<&str> =
                    [&reason, note].into_iter().filter(|words| !words.is_empty()).collect();
                let kind = match (&sold, &returned) {
                    (Some(_), Some(_)) => "exchange",
                    (Some(_), None) => "sale",
                    (None, _) => "return",
                };
                let [sold, returned] = [sold, returned]
                    .map(|lines| lines.map(|lines| LinesBody::new(app, &lines, texts)).transpose());
                Self {
                    kind,
                    tender: Some(tender.method()),
                    change,
                    note: notes.join("; "),
                    sold: sold?,
                    returned: returned?,
                    ..body
                }
            }
        })
    }

    pub(super) fn with_booking(app: &App, till: TillId, number: u64, texts: Texts) -> Result<Self, Problem> {
        let order = receipt_of(app, till, number)?.0.tickets();
        let booking =
            order.map(|order| OfficeBooking::with_codes(app, till.office(), order, texts)).transpose()?;
        Ok(Self { booking, ..Self::of(app, till, number, texts)? })
    }

    const COLUMNS: [&str; 17] = [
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
    ];

    fn into_cells(self) -> [String; 17] {
        let money = |minor: i64| {
            format!("{}{}", if minor < 0 { "-" } else { "" }, amount::decimal(minor.abs(), self.currency))
        };
        let [sold, returned] = [self.sold, self.returned].map(|lines| {
            lines.map(|lines| (lines.booking_number, lines.places.len().to_string())).unwrap_or_default()
        });
        [
            self.number.to_string(),
            self.session.to_string(),
            self.at,
            harmless(&self.clerk),
            self.kind.to_owned(),
            self.tender.unwrap_or_default().to_owned(),
            self.currency.to_string(),
            money(self.amount),
            self.difference.map(money).unwrap_or_default(),
            sold.0,
            sold.1,
            returned.0,
            returned.1,
            harmless(&self.note),
            harmless(&self.card_approval.unwrap_or_default()),
            harmless(&self.signature.unwrap_or_default()),
            self.hash,
        ]
    }
}

impl LinesBody {
    fn new(app: &App, lines: &Lines, texts: Texts) -> Result<Self, Problem> {
        let shop = Shop::of_sold(app, lines.performance)?;
        Ok(Self {
            booking_id: lines.order,
            booking_number: BookingNumber::from(lines.order).to_string(),
            performance_id: lines.performance,
            places: lines.places.iter().map(|place| OfficePlace::new(&shop, texts, place)).collect(),
            amount: lines.amount,
        })
    }
}

pub(super) fn receipt_of(app: &App, till: TillId, number: u64) -> Result<(Receipt, Endorsements), Problem> {
    read(&app.replica, |ledger| ledger.till_receipt(till, number))?
        .ok_or_else(|| Problem::not_found("receipt"))
}

pub(super) fn card_due(app: &App, till: TillId, number: u64) -> Result<Option<i64>, Failure> {
    let unpaid = read(&app.replica, |ledger| ledger.till(till))?.unpaid;
    Ok(unpaid.iter().find(|unpaid| unpaid.receipt == number).map(|unpaid| unpaid.amount))
}

/// List a till's receipts
#[utoipa::path(
    get, path = routes::TILL_RECEIPTS.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), Page),
    responses((status = 200, description = "The receipts, newest first", body = List<ReceiptBody>)),
)]
async fn receipts(
    State(app): State<App>,
    Id(till): Id<TillId>,
    who: Staff,
    Spoken(texts): Spoken,
    page: Page,
) -> Result<axum::Json<List<ReceiptBody>>, Problem> {
    who.at(&app, till.office(), Work::Counter)?;
    let end = read(&app.replica, |ledger| ledger.till(till))?.receipts + 1;
    let numbers = (1..page.position()?.unwrap_or(end).min(end)).rev().take(page.limit);
    let items =
        numbers.map(|number| ReceiptBody::of(&app, till, number, texts)).collect::<Result<Vec<_>, _>>()?;
    let next = items.last().map(|last| last.number).filter(|number| *number > 1);
    Ok(axum::Json(List::new(items, next)))
}

/// Download a receipt and its tickets as PDF
#[utoipa::path(
    get, path = routes::RECEIPT_PDF.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "A PDF for an 80 mm roll", content_type = "application/pdf")),
)]
async fn receipt_pdf(
    State(app): State<App>,
    Numbered(till, number): Numbered<TillId>,
    who: Staff,
    Spoken(texts): Spoken,
) -> Result<Response, Problem> {
    who.at(&app, till.office(), Work::Counter)?;
    let (tickets, receipt) = paper(&app, till, number, texts)?;
    printing::typeset(move || slip::pdf(tickets.as_ref(), receipt.as_ref())).await.map(printing::document)
}

/// Export a till session as CSV
///
/// Exports the session's receipts from its opening up to this receipt. Use the closing receipt to export the
/// whole session.
#[utoipa::path(
    get, path = routes::RECEIPT_SESSION.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "One row per receipt", content_type = "text/csv")),
)]
async fn session_table(
    State(app): State<App>,
    Numbered(till, last): Numbered<TillId>,
    who: Staff,
    Spoken(texts): Spoken,
) -> Result<Response, Problem> {
    who.at(&app, till.office(), Work::Counter)?;
    let session = receipt_of(&app, till, last)?.0.session;
    let written = tokio::task::spawn_blocking(move || {
        let mut lines = Vec::new();
        for number in (1..=last).rev() {
            let body = ReceiptBody::of(&app, till, number, texts)?;
            if body.session != session {
                break;
            }
            lines.push(body.into_cells());
        }
        lines.push(ReceiptBody::COLUMNS.map(str::to_owned));
        Ok::<_, Problem>(format!("\u{feff}{}", table::written(lines.into_iter().rev())))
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
/// The node prints the receipt afterwards.
#[utoipa::path(
    post, path = routes::RECEIPT_CARD.path, tag = "box office", request_body = CardForm,
    params(("id" = String, Path, description = "The till's id"), ("number" = u64, Path, description = "The receipt's number")),
    responses((status = 200, description = "The result of the payment", body = CardPayment)),
)]
async fn settle_card(
    State(app): State<App>,
    Numbered(till, number): Numbered<TillId>,
    who: Staff,
    _harmless_twice: Idempotency,
    Json(form): Json<CardForm>,
) -> Result<axum::Json<CardPayment>, Problem> {
    let clerk = who.at(&app, till.office(), Work::Counter)?.name;
    let due = card_due(&app, till, number)?;
    let (receipt, endorsed) = receipt_of(&app, till, number)?;
    let Some(amount) = due else {
        return Ok(axum::Json(CardPayment {
            result: if endorsed.card.is_some() { "approved" } else { "void" },
        }));
    };
    let result = match (form.is_confirmed, devices_of(&app, till).and_then(|devices| devices.terminal)) {
        (true, _) => CardResult::Approved(clerk),
        (false, Some(kind)) => {
            terminal::ask(
                kind,
                &format!("{till}/{number}/{amount}"),
                Money { amount, currency: receipt.currency },
            )
            .await
        }
        (false, None) => CardResult::Silent,
    };
    let result = match result {
        CardResult::Approved(approval) => {
            act(
                &app.replica,
                None,
                till.office(),
                OfficeAct::Till(till.number(), TillAct::Paid(number, amount, approval)),
            )
            .await?;
            app.devices.wake();
            "approved"
        }
        CardResult::Declined => "declined",
        CardResult::Silent => "silent",
    };
    Ok(axum::Json(CardPayment { result }))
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
    Numbered(till, number): Numbered<TillId>,
    who: Staff,
) -> Result<StatusCode, Problem> {
    who.at(&app, till.office(), Work::Counter)?;
    act(&app.replica, None, till.office(), OfficeAct::Till(till.number(), TillAct::Printed(number))).await?;
    Ok(StatusCode::NO_CONTENT)
}
