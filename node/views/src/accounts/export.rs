//! The export of an account's personal data.

use axum::response::Response;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_http::extract::VerifiedClaims;
use marquee_services::RequestContext;
use marquee_services::accounts::export::{AccountData, load_account_data};
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use serde::Serialize;
use utoipa::ToSchema;

use crate::accounts::bodies::{AccountBody, EventListBody, FollowBody, SessionInfoBody, account_body};
use crate::catalog::reviews::ReviewBody;
use crate::customers::bodies::ContactBody;
use crate::messaging::bodies::{AnnouncementBody, NotificationBody, ScheduledMessageBody};
use crate::messaging::preferences::{EmailPreferencesBody, PhoneBody, PreferencesBody};
use crate::privacy::download::{ExportedBooking, RecordsBody, file_response, render_download};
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
    /// False if a venue could not be searched for renewals; repeat the export later.
    has_all_renewals: bool,
    /// The phone numbers, postal addresses and notes that sellers store under your name and e-mail address. Empty until
    /// that is confirmed. It omits a seller who knows several people under it.
    customer_details: Vec<ContactBody>,
    /// False if a venue could not be searched for such details; repeat the export later.
    has_all_customer_details: bool,
    /// Orders with their tickets and payments.
    bookings: Vec<ExportedBooking>,
    #[serde(flatten)]
    #[schema(inline)]
    records: RecordsBody,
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

/// Returns the caller's data as a JSON file.
///
/// # Errors
/// See [`load_account_data`], or if a booking cannot be rendered.
pub async fn export_response(app: &App, context: &RequestContext) -> Result<Response, Problem> {
    let data = load_account_data(context).await?;
    let by = *context.account()?;
    let app = app.clone();
    let name = Branding::for_site(&app.selling).file_name("account.json");
    // A long history takes a while to render.
    let rendering =
        tokio::task::spawn_blocking(move || file_response(&name, &render_account_data(&app, &by, data)?));
    rendering.await.map_err(|panicked| Problem::internal(&panicked))?
}

fn render_account_data(app: &App, by: &VerifiedClaims, data: AccountData) -> Result<AccountExport, Problem> {
    let (bookings, records) = render_download(app, &data.download)?;
    let gaps = &data.download.data.gaps;
    let english = Texts::for_language(Language::English);
    let notifications =
        data.notifications.iter().map(|stored| NotificationBody::new(app, english, stored)).collect();
    let catalog = app.replica.catalog_cache().read();
    let title = |event| catalog.event(event).map(|event| event.facts.title.clone());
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
        lists: data
            .lists
            .into_iter()
            .map(|list| EventListBody::new(by.account, list).without_link())
            .collect(),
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
        customer_details: data.details.into_iter().map(ContactBody::from).collect(),
        has_all_customer_details: gaps.is_empty(),
        has_all_renewals: gaps.venues.is_empty(),
        bookings,
        records,
        unavailable_bookings: gaps.orders.iter().map(ToString::to_string).collect(),
    })
}
