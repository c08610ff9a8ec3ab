//! Export of an account's personal data. Long histories are streamed.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::stream::{self, Stream, StreamExt};
use marquee_cluster::replica::Failure;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::selling::orders::Proved;
use marquee_services::selling::rights::Asker;
use marquee_state::messages::notifications::KEPT_MAX;
use marquee_texts::{Language, Texts};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::accounts::{AccountBody, wire};
use super::announcements::AnnouncementBody;
use super::bookings::Frame;
use super::bookings::body::OrderBody;
use super::extract::{Caller, Signed};
use super::follows::FollowBody;
use super::instant::instant;
use super::lists::ListBody;
use super::long::{self, Ends};
use super::notifications::{ChoicesBody, NotificationBody, unwanted};
use super::preferences::{self, PhoneBody, PreferencesBody};
use super::problem::Problem;
use super::reviews::ReviewBody;
use super::routing::Routes;
use super::sessions::StayBody;
use super::support::OwnConversation;
use super::tickets::{LoneTicketBody, given_bodies};
use super::timed_messages::TimedMessageBody;
use super::webhook_endpoints::EndpointBody;
use super::{App, routes};

/// Number of orders read per batch.
const ORDERS: usize = 100;
/// Maximum number of reviews exported. Exceeding it would take one review a day for years.
const REVIEWS_MAX: usize = 2_000;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api(&routes::ACCOUNT_EXPORT, routes!(export))
}

/// All personal data stored for an account.
#[derive(Serialize, ToSchema)]
pub(crate) struct Everything {
    /// Time of the export.
    exported_at: String,
    /// The account.
    account: AccountBody,
    /// Current and recently ended sessions.
    sessions: Vec<StayBody>,
    /// Reviews written by the account.
    reviews: Vec<OwnReview>,
    /// Followed events, venues and performers.
    follows: Vec<FollowBody>,
    /// The watchlist and other lists.
    lists: Vec<ListBody>,
    /// Recent notifications.
    notifications: Vec<NotificationBody>,
    /// Recent announcements sent to ticket holders.
    announcements: Vec<AnnouncementBody>,
    /// Scheduled messages to ticket holders.
    timed_messages: Vec<TimedMessageBody>,
    /// Registered webhook endpoints.
    webhook_endpoints: Vec<EndpointBody>,
    /// E-mail preferences.
    letters: ChoicesBody,
    /// SMS, push and reminder preferences.
    preferences: PreferencesBody,
    /// The mobile number and recent SMS and push messages.
    phone: PhoneBody,
    /// Orders with their tickets and payments.
    /// This field and the following ones come last so that they can be streamed.
    bookings: Vec<OrderBody>,
    /// Tickets transferred to the account.
    tickets: Vec<LoneTicketBody>,
    /// Support conversations, newest first.
    conversations: Vec<OwnConversation>,
}

/// A review with its event.
#[derive(Serialize, ToSchema)]
struct OwnReview {
    /// The event.
    event_id: String,
    /// Title of the event, if it is still in the catalog.
    event_title: Option<String>,
    #[serde(flatten)]
    review: ReviewBody,
}

/// Export your personal data
///
/// Includes your account, sessions, reviews, follows, notifications, messages to ticket holders, support
/// conversations, bookings with tickets and payments, and tickets transferred to you. Your password is stored
/// only as a hash and is not included.
#[utoipa::path(
    get, path = routes::ACCOUNT_EXPORT.path, tag = "accounts",
    responses((status = 200, description = "The exported data", body = Everything)),
)]
async fn export(State(app): State<App>, caller: Caller) -> Result<Response, Problem> {
    answer(&app, caller.account()?).await
}

/// Returns the export as a streamed file download.
///
/// # Errors
/// If a leader is unavailable before the response begins.
pub async fn answer(app: &App, by: &Signed) -> Result<Response, Problem> {
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"marquee-account.json\""),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    let first = app.selling.bought_by(by.account, None, ORDERS).await?;
    let mut head = text(&everything(app, by, &first).await?)?;
    head.truncate(head.len() - NO_TICKETS.len() - NO_CONVERSATIONS.len() - END.len());
    let begins_tickets = stream::iter([Ok(vec![Row::BeginsTickets])]);
    let bought = later_orders(app.clone(), by.account, &first);
    let begins_conversations = stream::iter([Ok(vec![Row::BeginsConversations])]);
    let rows = bought.chain(begins_tickets).chain(given_orders(app.clone(), by.account));
    let rows = rows.chain(begins_conversations).chain(conversations(app.clone(), by.account));
    let (writer, by) = (app.clone(), *by);
    let write = move |rows: Vec<Row>| {
        let mut piece = String::new();
        for row in rows {
            row.write(&writer, &by, &mut piece)?;
        }
        Ok(piece)
    };
    let ends = Ends { head, foot: END.to_owned() };
    Ok((headers, long::body(ends, rows, write)).into_response())
}

/// JSON that closes the bookings array and opens the tickets array.
const NO_TICKETS: &str = "],\"tickets\":[";
/// JSON that closes the tickets array and opens the conversations array.
const NO_CONVERSATIONS: &str = "],\"conversations\":[";
/// JSON that closes the conversations array and the document.
const END: &str = "]}";

fn text(value: &impl Serialize) -> Result<String, Problem> {
    serde_json::to_string(value).map_err(|error| Problem::internal(&error))
}

/// An item in the streamed part of the export.
enum Row {
    /// An order that the account bought, after the first batch. It is written with a leading comma.
    Bought(Proved),
    BeginsTickets,
    /// An order with tickets transferred to the account, and whether it is the first such order.
    Given(Proved, bool),
    BeginsConversations,
    /// A conversation, and whether it is the first one.
    Said(Box<OwnConversation>, bool),
}

impl Row {
    fn write(&self, app: &App, by: &Signed, piece: &mut String) -> Result<(), Problem> {
        match self {
            Self::Bought(proved) => {
                piece.push(',');
                piece.push_str(&text(&booking(app, by, proved)?)?);
            }
            Self::BeginsTickets => piece.push_str(NO_TICKETS),
            Self::Given(proved, is_first) => {
                for (nth, ticket) in given_bodies(app, &proved.order, by)?.iter().enumerate() {
                    if nth > 0 || !is_first {
                        piece.push(',');
                    }
                    piece.push_str(&text(ticket)?);
                }
            }
            Self::BeginsConversations => piece.push_str(NO_CONVERSATIONS),
            Self::Said(conversation, is_first) => {
                if !is_first {
                    piece.push(',');
                }
                piece.push_str(&text(conversation)?);
            }
        }
        Ok(())
    }
}

async fn everything(app: &App, by: &Signed, orders: &[Proved]) -> Result<Everything, Problem> {
    let (account, id) = (app.accounts().read(by, by.account)?, by.account);
    let snapshot = app.replica.snapshot()?;
    let sessions = snapshot.accounts().sessions(id).map_err(Failure::from)?;
    let lists = snapshot.accounts().lists(id).map_err(Failure::from)?;
    let follows = snapshot.accounts().follows(id).map_err(Failure::from)?;
    let reviewed = snapshot.accounts().reviewed(id, REVIEWS_MAX).map_err(Failure::from)?;
    let told = snapshot.messages().told(id, None, KEPT_MAX).map_err(Failure::from)?;
    let announced = snapshot.messages().announcements(id).map_err(Failure::from)?;
    let timed = snapshot.messages().timed(id).map_err(Failure::from)?;
    let endpoints = snapshot.webhooks().endpoints(id).map_err(Failure::from)?;
    drop(snapshot);
    let bookings = orders.iter().map(|proved| booking(app, by, proved)).collect::<Result<_, _>>()?;
    let reviews = app.replica.context().reviews_by(app.replica.id(), id, reviewed).await?;
    let letters = unwanted(app, by).await?.into();
    let (profile, short) = preferences::profile(app, by)?;
    let english = Texts::of(Language::English);
    let notifications = told.iter().map(|told| NotificationBody::new(app, english, told)).collect();
    let catalog = app.replica.catalog_copy().read();
    let title = |event| catalog.event(event).map(|event| event.facts.title.clone());
    Ok(Everything {
        exported_at: instant(app.now_ms()),
        account: wire(&account),
        sessions: sessions.iter().map(|session| StayBody::new(session, by)).collect(),
        reviews: reviews
            .into_iter()
            .map(|review| OwnReview {
                event_id: review.event.to_string(),
                event_title: title(review.event),
                review: review.into(),
            })
            .collect(),
        lists: lists.into_iter().map(|list| ListBody::new(id, list)).collect(),
        follows: follows.into_iter().map(|follow| FollowBody::new(&catalog, follow)).collect(),
        notifications,
        preferences: (&profile.preferences).into(),
        phone: PhoneBody::new(app, &profile, &short),
        announcements: announced.into_iter().map(AnnouncementBody::from).collect(),
        timed_messages: timed
            .iter()
            .map(|message| TimedMessageBody::new(&catalog, message, app.now_ms()))
            .collect(),
        webhook_endpoints: endpoints.into_iter().map(EndpointBody::from).collect(),
        letters,
        bookings,
        tickets: Vec::new(),
        conversations: Vec::new(),
    })
}

fn booking(app: &App, by: &Signed, proved: &Proved) -> Result<OrderBody, Problem> {
    Ok(Frame::of(app, proved.order.performance)?.order(proved, &Asker::signed(by), false))
}

/// Streams the account's orders that follow the first batch.
fn later_orders(
    app: App,
    account: AccountId,
    first: &[Proved],
) -> impl Stream<Item = Result<Vec<Row>, Problem>> + Send + 'static {
    stream::try_unfold((app, goes_on(first)), move |(app, before)| async move {
        let Some(before) = before else { return Ok(None) };
        let orders = app.selling.bought_by(account, Some(before), ORDERS).await?;
        let next = goes_on(&orders);
        let rows: Vec<Row> = orders.into_iter().map(Row::Bought).collect();
        Ok((!rows.is_empty()).then_some((rows, (app, next))))
    })
}

/// Streams the orders that contain tickets transferred to the account.
fn given_orders(
    app: App,
    account: AccountId,
) -> impl Stream<Item = Result<Vec<Row>, Problem>> + Send + 'static {
    stream::try_unfold(Some((app, None)), move |state| async move {
        let Some((app, before)) = state else { return Ok(None) };
        let orders = app.selling.given_to(account, before, ORDERS).await?;
        let next = goes_on(&orders).map(|last| (app, Some(last)));
        let begins = |nth| before.is_none() && nth == 0;
        let rows = orders.into_iter().enumerate().map(|(nth, proved)| Row::Given(proved, begins(nth)));
        let rows: Vec<Row> = rows.collect();
        Ok((!rows.is_empty()).then_some((rows, next)))
    })
}

/// Streams the account's support conversations one at a time, because each can be long.
fn conversations(
    app: App,
    account: AccountId,
) -> impl Stream<Item = Result<Vec<Row>, Problem>> + Send + 'static {
    stream::try_unfold((app, None), move |(app, before)| async move {
        let snapshot = app.replica.snapshot()?;
        let latest = snapshot.support().of_account(account, before, 1).map_err(Failure::from)?;
        let Some(conversation) = latest.into_iter().next() else { return Ok(None) };
        let id = conversation.id;
        let lines = snapshot.support().lines(id).map_err(Failure::from)?;
        let row = Row::Said(Box::new(OwnConversation::new(conversation, lines)), before.is_none());
        Ok(Some((vec![row], (app, Some(id)))))
    })
}

/// Returns the cursor for the next batch, or `None` if this batch was not full.
fn goes_on(orders: &[Proved]) -> Option<OrderId> {
    orders.last().filter(|_last| orders.len() == ORDERS).map(|last| last.order.id)
}
