//! Export of an account's personal data. Long histories are streamed.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::stream::{self, Stream, StreamExt};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::VerifiedClaims;
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_http::routing::Routes;
use marquee_http::routing::erased_handler::routes;
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::accounts::export::{self, AccountData};
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::orders::account_lists::OrderFilter;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use marquee_views::accounts::bodies::{
    AccountBody, EventListBody, FollowBody, SessionInfoBody, account_body,
};
use marquee_views::accounts::export::{AccountExport, render_export};
use marquee_views::catalog::reviews::ReviewBody;
use marquee_views::customers::bodies::ContactBody;
use marquee_views::messaging::bodies::{AnnouncementBody, NotificationBody, ScheduledMessageBody};
use marquee_views::messaging::preferences::{EmailPreferencesBody, PhoneBody, PreferencesBody};
use marquee_views::orders::body::{OrderBody, OrderRenderer};
use marquee_views::packages::renewal_body::RenewalBody;
use marquee_views::support::bodies::ExportedConversation;
use marquee_views::tickets::body::{TicketDetailsBody, render_received_tickets};
use marquee_views::webhooks::bodies::EndpointBody;
use parking_lot::Mutex;
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::ACCOUNT_EXPORT, routes!(export_account))
}

/// Export your personal data
///
/// Includes your account, sessions, reviews, follows, notifications, messages to ticket holders, support
/// conversations, bookings with tickets and payments, and tickets transferred to you. Your password is stored
/// only as a hash and is not included.
#[utoipa::path(
    get, operation_id = "export", path = routes::ACCOUNT_EXPORT.path, tag = "accounts",
    responses((status = 200, description = "The exported data", body = AccountExport)),
)]
async fn export_account(State(app): State<App>, context: RequestContext) -> Result<Response, Problem> {
    render_export(&app, &context, export::load_account_data(&context).await?)
}
