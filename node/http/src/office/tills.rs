//! Till operations. Each returns its receipt; a retry with the same `Idempotency-Key` returns the same
//! receipt.

use axum::http::StatusCode;
use axum::http::request::Parts;
use marquee_ledger::office::till::{Job, Operation, Return, Sale, Tender, TillAct, Trade, Wanted};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::order::Buyer;
use marquee_ledger::{Currency, HoldId, OrderId, PerformanceId, TicketId, TillId};
use marquee_services::office::{act, read};
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::devices::{Trouble, devices_of};
use super::fields::{NAME_CHARS_MAX, Spoken, TEXT_CHARS_MAX, said};
use super::receipts::{ReceiptBody, SessionBody};
use super::staff::{Staff, Work};
use crate::bookings::{person, short};
use crate::extract::{Id, Idempotency, Json};
use crate::routing::Routes;
use crate::selection::{SelectionBody, Shop};
use crate::{App, Problem, routes, tokens};

/// Maximum number of queued print jobs reported.
const JOBS_TOLD: usize = 100;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::TILL, routes!(read_till))
        .api(&routes::TILL_OPENING, routes!(open_till))
        .api(&routes::TILL_MOVEMENTS, routes!(move_cash))
        .api(&routes::TILL_TRADES, routes!(trade))
        .api(&routes::TILL_HANDOUTS, routes!(hand_out))
        .api(&routes::TILL_CLOSING, routes!(close_till))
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
    session: Option<SessionBody>,
    /// Receipts whose card payment is neither confirmed nor voided.
    unpaid: Vec<ReceiptBody>,
    /// Whether the node prints for this till. If not, print each receipt's `print.pdf`.
    has_printer: bool,
    /// Whether the node is connected to the till's card terminal.
    has_terminal: bool,
    /// Numbers of the oldest receipts that are waiting to be printed.
    unprinted: Vec<u64>,
    /// Device faults that need attention.
    troubles: Vec<Trouble>,
}

/// Details for opening a till session.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OpeningForm {
    #[schema(value_type = String)]
    currency: Currency,
    /// Starting cash in the drawer, in minor units.
    float: i64,
}

/// Cash paid in or out.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MovementForm {
    /// Amount in minor units; negative to pay out. 0 only opens the drawer.
    amount: i64,
    reason: String,
}

/// Details for closing a till session.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ClosingForm {
    /// Cash counted in the drawer, in minor units.
    counted: i64,
}

/// The booking whose tickets to print.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct HandoutForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
}

/// A payment method at a till.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum TenderWord {
    Cash,
    Card,
    Invoice,
    Free,
}

/// A sale, a return, or both (an exchange).
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TradeForm {
    sale: Option<SaleForm>,
    #[serde(rename = "return")]
    back: Option<ReturnForm>,
    tender: TenderWord,
    /// Cash received from the customer, in minor units.
    given: Option<i64>,
    /// The invoice recipient, or the reason for a comp. Required for `invoice` and `free` sales.
    note: Option<String>,
    /// The total shown to the clerk; negative for a refund. The request fails if the actual total differs.
    expected: Option<i64>,
}

/// The seats to sell: a selection or a reservation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SaleForm {
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    selection: Option<SelectionBody>,
    #[schema(value_type = Option<String>)]
    reservation_id: Option<HoldId>,
    /// Name printed on the tickets.
    name: Option<String>,
    /// E-mail address that receives the tickets and any rescheduling notice.
    email: Option<String>,
}

/// Tickets to return at full price. Online payments are refunded through their gateway.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReturnForm {
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// Defaults to all valid tickets. An empty list only pays out the amount already owed.
    #[schema(value_type = Option<Vec<String>>)]
    ticket_ids: Option<Vec<TicketId>>,
    reason: String,
}

impl SaleForm {
    /// Converts the form into a ledger sale. Also returns the `Shop` that maps seat indexes back to ids.
    pub(super) fn to_sale(
        &self,
        app: &App,
        key: &Idempotency,
        texts: Texts,
    ) -> Result<(Sale, Shop), Problem> {
        let shop = Shop::open(app, self.performance_id)?;
        let places = match (&self.selection, self.reservation_id) {
            (Some(selection), None) => Wanted::Free(shop.selection(selection)?),
            (None, Some(reservation)) => Wanted::Reserved(reservation),
            (None, None) | (Some(_), Some(_)) => {
                return Err(Problem::invalid(
                    "",
                    "specify exactly one of \"selection\" and \"reservation_id\"",
                ));
            }
        };
        let name = short(self.name.as_deref().unwrap_or_default(), "/name", NAME_CHARS_MAX)?;
        let buyer = match &self.email {
            Some(email) => {
                Buyer { language: app.selling.language(texts.language().tag()), ..person(email, Some(name))? }
            }
            None => Buyer { name, ..Buyer::default() },
        };
        Ok((
            Sale {
                performance: self.performance_id,
                places,
                buyer,
                secret: tokens::fresh(key),
                seller: app.selling.seller(),
            },
            shop,
        ))
    }
}

/// An authorized clerk at the till in the path.
struct AtTill {
    app: App,
    till: TillId,
    clerk: String,
    key: Idempotency,
    texts: Texts,
}

type Rung = Result<(StatusCode, axum::Json<ReceiptBody>), Problem>;

impl axum::extract::FromRequestParts<App> for AtTill {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Id(till) = Id::<TillId>::from_request_parts(parts, app).await?;
        let clerk = Staff::from_request_parts(parts, app).await?.at(app, till.office(), Work::Counter)?.name;
        let Spoken(texts) = Spoken::from_request_parts(parts, app).await?;
        Ok(Self {
            app: app.clone(),
            till,
            clerk,
            key: Idempotency::from_request_parts(parts, app).await?,
            texts,
        })
    }
}

impl AtTill {
    async fn ring(self, operation: Operation, shop: Option<Shop>) -> Rung {
        let Self { app, till, clerk, key, texts } = self;
        let job = devices_of(&app, till).map_or_else(Job::default, |devices| Job {
            signs: devices.signer.is_some(),
            prints: devices.printer.map(|_address| texts.language().tag().to_owned()),
        });
        let ring = OfficeAct::Till(till.number(), TillAct::Ring { clerk, operation, job });
        let outcome =
            act(&app.replica, key.key(), till.office(), ring).await.map_err(|not_done| match &shop {
                Some(shop) => shop.problem(not_done),
                None => not_done.into(),
            })?;
        let Some(OfficeOutcome::Receipt(number)) = outcome else { return Err(Problem::unexpected(&outcome)) };
        app.devices.wake();
        Ok((StatusCode::CREATED, axum::Json(ReceiptBody::with_booking(&app, till, number, texts)?)))
    }
}

/// Get a till
#[utoipa::path(
    get, path = routes::TILL.path, tag = "box office",
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 200, description = "The till's session and device status", body = TillBody)),
)]
async fn read_till(at: AtTill) -> Result<axum::Json<TillBody>, Problem> {
    let AtTill { app, till: id, texts, .. } = at;
    let (till, jobs) = read(&app.replica, |ledger| Ok((ledger.till(id)?, ledger.jobs(id, 0, JOBS_TOLD)?)))?;
    let unpaid = till.unpaid.iter().map(|unpaid| ReceiptBody::of(&app, id, unpaid.receipt, texts));
    let devices = devices_of(&app, id);
    Ok(axum::Json(TillBody {
        id,
        number: id.number(),
        session: till.session.map(|session| SessionBody::new(till.sessions, session)),
        unpaid: unpaid.collect::<Result<_, _>>()?,
        has_printer: devices.is_some_and(|devices| devices.printer.is_some()),
        has_terminal: devices.is_some_and(|devices| devices.terminal.is_some()),
        unprinted: jobs.into_iter().filter_map(|(number, job)| job.prints.map(|_language| number)).collect(),
        troubles: app.devices.troubles(id),
    }))
}

/// Open a till
#[utoipa::path(
    post, path = routes::TILL_OPENING.path, tag = "box office", request_body = OpeningForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt", body = ReceiptBody)),
)]
async fn open_till(at: AtTill, Json(form): Json<OpeningForm>) -> Rung {
    at.ring(Operation::Open(form.currency, form.float), None).await
}

/// Pay cash in or out
#[utoipa::path(
    post, path = routes::TILL_MOVEMENTS.path, tag = "box office", request_body = MovementForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt", body = ReceiptBody)),
)]
async fn move_cash(at: AtTill, Json(form): Json<MovementForm>) -> Rung {
    at.ring(Operation::Move(form.amount, said(&form.reason, "/reason", TEXT_CHARS_MAX)?), None).await
}

/// Sell, return or exchange tickets
///
/// The transaction is atomic. To void a sale, return all of it. A card sale takes effect immediately; settle
/// its payment with `…/card`.
#[utoipa::path(
    post, path = routes::TILL_TRADES.path, tag = "box office", request_body = TradeForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the booking and its codes", body = ReceiptBody)),
)]
async fn trade(at: AtTill, Json(form): Json<TradeForm>) -> Rung {
    let (sale, shop) = form.sale.map(|sale| sale.to_sale(&at.app, &at.key, at.texts)).transpose()?.unzip();
    let note = short(&form.note.unwrap_or_default(), "/note", TEXT_CHARS_MAX)?;
    let needed = || if sale.is_some() { said(&note, "/note", TEXT_CHARS_MAX) } else { Ok(note.clone()) };
    let tender = match form.tender {
        TenderWord::Cash => Tender::Cash { given: form.given },
        TenderWord::Card => Tender::Card,
        TenderWord::Invoice => Tender::Invoice { to: needed()? },
        TenderWord::Free => Tender::Free { reason: needed()? },
    };
    let back = form.back.map(|back| {
        said(&back.reason, "/return/reason", TEXT_CHARS_MAX).map(|reason| Return {
            order: back.booking_id,
            tickets: back.ticket_ids,
            reason,
        })
    });
    at.ring(
        Operation::Trade(Box::new(Trade { sale, back: back.transpose()?, tender, expected: form.expected })),
        shop,
    )
    .await
}

/// Print a booking's tickets
///
/// For customers who collect their tickets or have lost them. The codes stay the same, and transferred
/// tickets are left out.
#[utoipa::path(
    post, path = routes::TILL_HANDOUTS.path, tag = "box office", request_body = HandoutForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the booking and its codes", body = ReceiptBody)),
)]
async fn hand_out(at: AtTill, Json(form): Json<HandoutForm>) -> Rung {
    at.ring(Operation::HandOut(form.booking_id), None).await
}

/// Close a till
#[utoipa::path(
    post, path = routes::TILL_CLOSING.path, tag = "box office", request_body = ClosingForm,
    params(("id" = String, Path, description = "The till's id")),
    responses((status = 201, description = "The receipt, with the session's totals and the cash difference", body = ReceiptBody)),
)]
async fn close_till(at: AtTill, Json(form): Json<ClosingForm>) -> Rung {
    at.ring(Operation::Close(form.counted), None).await
}
