//! The export of an account's personal data. Long histories are streamed.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use futures_util::stream::{Stream, StreamExt};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_http::extract::VerifiedClaims;
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::accounts::export;
use marquee_services::accounts::export::AccountData;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::orders::account_lists::OrderFilter;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use parking_lot::Mutex;
use serde::Serialize;
use utoipa::ToSchema;

use crate::accounts::bodies::{AccountBody, EventListBody, FollowBody, SessionInfoBody, account_body};
use crate::catalog::reviews::ReviewBody;
use crate::customers::bodies::ContactBody;
use crate::messaging::bodies::{AnnouncementBody, NotificationBody, ScheduledMessageBody};
use crate::messaging::preferences::{EmailPreferencesBody, PhoneBody, PreferencesBody};
use crate::orders::body::{OrderBody, OrderRenderer};
use crate::packages::renewal_body::RenewalBody;
use crate::support::bodies::ExportedConversation;
use crate::tickets::body::{TicketDetailsBody, render_received_tickets};
use crate::webhooks::bodies::EndpointBody;

/// All personal data stored for an account.
#[derive(Serialize, ToSchema)]
#[schema(as = Everything)]
pub struct AccountExport {
    /// Time of the export.
    exported_at: String,
    /// The account.
    account: AccountBody,
    /// Current and recently ended sessions.
    sessions: Vec<SessionInfoBody>,
    /// Reviews written by the account.
    reviews: Vec<ExportedReview>,
    /// Followed events, venues and performers.
    follows: Vec<FollowBody>,
    /// The watchlist and other lists.
    lists: Vec<EventListBody>,
    /// Recent notifications.
    notifications: Vec<NotificationBody>,
    /// Recent announcements sent to ticket holders.
    announcements: Vec<AnnouncementBody>,
    /// Scheduled messages to ticket holders.
    timed_messages: Vec<ScheduledMessageBody>,
    /// Registered webhook endpoints.
    webhook_endpoints: Vec<EndpointBody>,
    /// E-mail preferences.
    #[serde(rename = "letters")]
    emails: EmailPreferencesBody,
    /// The sellers whose optional e-mails you have stopped. Empty until your e-mail address is confirmed.
    seller_opt_outs: Vec<SellerOptOutBody>,
    /// SMS, push and reminder preferences.
    preferences: PreferencesBody,
    /// The mobile number and recent SMS and push messages.
    phone: PhoneBody,
    /// Season ticket renewals. Empty until your e-mail address is confirmed.
    renewals: Vec<RenewalBody>,
    /// False if a venue could not be searched for renewals; repeat the export later.
    has_all_renewals: bool,
    /// The phone numbers, postal addresses and notes that sellers store under your name and e-mail address. Empty until
    /// that is confirmed. It omits a seller who knows several people under it.
    customer_details: Vec<ContactBody>,
    /// False if a venue could not be searched for such details; repeat the export later.
    has_all_customer_details: bool,
    /// Orders with their tickets and payments.
    /// This field and the following ones come last so that they can be streamed.
    bookings: Vec<OrderBody>,
    /// Tickets transferred to the account.
    tickets: Vec<TicketDetailsBody>,
    /// Support conversations, newest first.
    conversations: Vec<ExportedConversation>,
    /// Ids of bookings that could not be read, for example because their box office is offline. Unless this
    /// list is empty, the export is incomplete; repeat it later.
    unavailable_bookings: Vec<String>,
}

/// An opt-out from one seller's e-mails.
#[derive(Serialize, ToSchema)]
#[schema(as = SellerOptOut)]
struct SellerOptOutBody {
    /// The seller's organization.
    organization_id: String,
    /// The name under which the seller sends e-mail.
    name: String,
    /// The stopped topics: `reminders`, `announcements` or both.
    topics: Vec<&'static str>,
}

/// A review with its event.
#[derive(Serialize, ToSchema)]
#[schema(as = OwnReview)]
struct ExportedReview {
    /// The event.
    event_id: String,
    /// Title of the event, if it is still in the catalog.
    event_title: Option<String>,
    #[serde(flatten)]
    review: ReviewBody,
}

/// Returns the export as a file download that begins with `data` and streams the caller's remaining history.
///
/// # Errors
/// If a booking cannot be rendered.
pub fn render_export(
    app: &App,
    context: &RequestContext,
    mut data: AccountData,
) -> Result<Response, Problem> {
    let by = context.account()?;
    let disposition =
        format!("attachment; filename=\"{}\"", Branding::for_site(&app.selling).file_name("account.json"));
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    let first = &mut data.orders;
    let unavailable: UnavailableOrders =
        Arc::new(Mutex::new(std::mem::take(&mut first.unavailable).into_iter().collect()));
    let rest = first.next.map(|last| OrderCursor { before: Some(last), is_first: first.orders.is_empty() });
    let mut head = to_json(&render_account_data(app, by, data)?)?;
    let tail = [TICKETS_START_JSON, CONVERSATIONS_START_JSON, UNAVAILABLE_START_JSON, DOCUMENT_END_JSON];
    head.truncate(head.len() - tail.concat().len());
    let orders = |filter, start| stream_orders(context.clone(), filter, start, Arc::clone(&unavailable));
    let bought = orders(OrderFilter::Bought, rest);
    let received = orders(OrderFilter::Received, Some(OrderCursor { before: None, is_first: true }));
    let begins_tickets = stream::iter([Ok(vec![ExportItem::BeginsTickets])]);
    let begins_conversations = stream::iter([Ok(vec![ExportItem::BeginsConversations])]);
    let rows = bought.chain(begins_tickets).chain(received);
    let rows = rows.chain(begins_conversations).chain(stream_conversations(context.clone()));
    let rows = rows.chain(stream::iter([Ok(vec![ExportItem::Unavailable(unavailable)])]));
    let writer = app.clone();
    let by = *by;
    let write = move |rows: Vec<ExportItem>| {
        let mut piece = String::new();
        for row in rows {
            row.write_json(&writer, &by, &mut piece)?;
        }
        Ok(piece)
    };
    let ends = HeaderFooter { head, foot: DOCUMENT_END_JSON.to_owned() };
    Ok((headers, streaming::streamed_body(ends, rows, write)).into_response())
}

/// JSON that closes the bookings array and opens the tickets array.
const TICKETS_START_JSON: &str = "],\"tickets\":[";

/// JSON that closes the tickets array and opens the conversations array.
const CONVERSATIONS_START_JSON: &str = "],\"conversations\":[";

/// JSON that closes the conversations array and opens the array of unavailable bookings.
const UNAVAILABLE_START_JSON: &str = "],\"unavailable_bookings\":[";

/// JSON that closes the last array and the document.
const DOCUMENT_END_JSON: &str = "]}";

/// The orders that could not be read. The set grows while the orders are streamed, and is written last.
type UnavailableOrders = Arc<Mutex<BTreeSet<OrderId>>>;

/// The position of the next batch of orders.
struct OrderCursor {
    before: Option<OrderId>,
    /// Whether no order has been written to the array yet.
    is_first: bool,
}

fn to_json(value: &impl Serialize) -> Result<String, Problem> {
    serde_json::to_string(value).map_err(|error| Problem::internal(&error))
}

/// An item in the streamed part of the export.
enum ExportItem {
    /// An order that the account bought, and whether it is the first one.
    Bought(OrderWithReceipt, Arc<RemoteRecords>, bool),
    BeginsTickets,
    /// An order with tickets transferred to the account, and whether it is the first such order.
    Received(OrderWithReceipt, Arc<RemoteRecords>, bool),
    BeginsConversations,
    /// A conversation, and whether it is the first one.
    Conversation(Box<ExportedConversation>, bool),
    Unavailable(UnavailableOrders),
}

impl ExportItem {
    fn write_json(&self, app: &App, by: &VerifiedClaims, piece: &mut String) -> Result<(), Problem> {
        match self {
            Self::Bought(booking, records, is_first) => {
                if !is_first {
                    piece.push(',');
                }
                piece.push_str(&to_json(&render_booking(app, by, booking, records)?)?);
            }
            Self::BeginsTickets => piece.push_str(TICKETS_START_JSON),
            Self::Received(booking, records, is_first) => {
                for (nth, ticket) in
                    render_received_tickets(app, &booking.order, records, by)?.iter().enumerate()
                {
                    if nth > 0 || !is_first {
                        piece.push(',');
                    }
                    piece.push_str(&to_json(ticket)?);
                }
            }
            Self::BeginsConversations => piece.push_str(CONVERSATIONS_START_JSON),
            Self::Conversation(conversation, is_first) => {
                if !is_first {
                    piece.push(',');
                }
                piece.push_str(&to_json(conversation)?);
            }
            Self::Unavailable(orders) => {
                let ids: Vec<String> = orders.lock().iter().map(|id| format!("\"{id}\"")).collect();
                piece.push_str(UNAVAILABLE_START_JSON);
                piece.push_str(&ids.join(","));
            }
        }
        Ok(())
    }
}

fn render_account_data(app: &App, by: &VerifiedClaims, data: AccountData) -> Result<AccountExport, Problem> {
    let bookings = data
        .orders
        .orders
        .iter()
        .map(|booking| render_booking(app, by, booking, &data.records))
        .collect::<Result<_, _>>()?;
    let english = Texts::for_language(Language::English);
    let notifications =
        data.notifications.iter().map(|stored| NotificationBody::new(app, english, stored)).collect();
    let catalog = app.replica.catalog_cache().read();
    let title = |event| catalog.event(event).map(|event| event.facts.title.clone());
    let renewals = data.subscriber.renewals.into_iter().map(|(package, renewal)| {
        let date = package.definition.performances.iter().find_map(|id| catalog.performance_or_draft(*id));
        RenewalBody::new(renewal, date.map(|date| SeatIdPrefix::new(date.hall, date.seat_map_version)))
    });
    let details = data.customer.entries.into_iter().map(|(_record, contact)| contact);
    Ok(AccountExport {
        exported_at: format_timestamp(app.now_ms()),
        account: account_body(&data.account),
        sessions: data.sessions.iter().map(|session| SessionInfoBody::new(session, by)).collect(),
        reviews: data
            .reviews
            .into_iter()
            .map(|review| ExportedReview {
                event_id: review.event.to_string(),
                event_title: title(review.event),
                review: review.into(),
            })
            .collect(),
        lists: data.lists.into_iter().map(|list| EventListBody::new(by.account, list)).collect(),
        follows: data.follows.into_iter().map(|follow| FollowBody::new(&catalog, follow)).collect(),
        notifications,
        preferences: (&data.profile.preferences).into(),
        phone: PhoneBody::new(app, &data.profile, &data.phone_messages),
        announcements: data.announcements.into_iter().map(AnnouncementBody::from).collect(),
        timed_messages: data
            .scheduled_messages
            .iter()
            .map(|message| ScheduledMessageBody::new(&catalog, message, app.now_ms()))
            .collect(),
        webhook_endpoints: data.endpoints.into_iter().map(EndpointBody::from).collect(),
        emails: data.opt_outs.into(),
        seller_opt_outs: data
            .seller_opt_outs
            .into_iter()
            .map(|opt_out| SellerOptOutBody {
                organization_id: opt_out.seller.to_string(),
                name: opt_out.name,
                topics: opt_out.topics.iter().map(|topic| topic.name()).collect(),
            })
            .collect(),
        renewals: renewals.collect(),
        customer_details: details.filter(|contact| !contact.is_blank()).map(ContactBody::from).collect(),
        has_all_customer_details: data.customer_gaps.is_empty(),
        has_all_renewals: data.subscriber.unavailable.is_empty(),
        bookings,
        tickets: Vec::new(),
        conversations: Vec::new(),
        unavailable_bookings: Vec::new(),
    })
}

fn render_booking(
    app: &App,
    by: &VerifiedClaims,
    booking: &OrderWithReceipt,
    records: &RemoteRecords,
) -> Result<OrderBody, Problem> {
    let credentials = CallerCredentials::from_claims(by);
    let renderer = OrderRenderer::for_performance(app, booking.order.performance)?.with_records(records);
    let mut body = renderer.render_order(booking, &credentials, false)?;
    if booking.order.is_card_sale() {
        body.card_message = Some(records.supplement(&app.selling, &booking.order)?.card_message);
    }
    Ok(body)
}

/// Streams the account's orders from `start`, and adds those that cannot be read to `unavailable`.
fn stream_orders(
    context: RequestContext,
    filter: OrderFilter,
    start: Option<OrderCursor>,
    unavailable: UnavailableOrders,
) -> impl Stream<Item = Result<Vec<ExportItem>, Problem>> + Send + 'static {
    let item = if filter == OrderFilter::Bought { ExportItem::Bought } else { ExportItem::Received };
    stream::try_unfold((context, start, unavailable), move |(context, cursor, unavailable)| async move {
        let Some(OrderCursor { before, is_first }) = cursor else { return Ok(None) };
        let mut page = export::next_orders(&context, filter, before).await?;
        let records = Arc::new(RemoteRecords::for_page(context.replica(), &mut page).await);
        unavailable.lock().extend(page.unavailable);
        let rows = page
            .orders
            .into_iter()
            .enumerate()
            .map(|(nth, booking)| item(booking, Arc::clone(&records), is_first && nth == 0));
        let rows: Vec<ExportItem> = rows.collect();
        let next =
            page.next.map(|last| OrderCursor { before: Some(last), is_first: is_first && rows.is_empty() });
        Ok(Some((rows, (context, next, unavailable))))
    })
}

/// Streams the account's support conversations one at a time, because each can be long.
fn stream_conversations(
    context: RequestContext,
) -> impl Stream<Item = Result<Vec<ExportItem>, Problem>> + Send + 'static {
    stream::try_unfold((context, None), move |(context, before)| async move {
        let Some((conversation, messages)) = export::next_conversation(&context, before)? else {
            return Ok(None);
        };
        let id = conversation.id;
        let row = ExportItem::Conversation(
            Box::new(ExportedConversation::new(conversation, messages)),
            before.is_none(),
        );
        Ok(Some((vec![row], (context, Some(id)))))
    })
}
