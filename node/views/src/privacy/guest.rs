//! A guest's download, and the e-mail with the link to it.

use axum::response::Response;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_services::organizations::branding::Branding;
use marquee_services::privacy::mailbox_link::{GuestDownload, link_token};
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_texts::Texts;
use serde::Serialize;

use super::download::{ExportedBooking, RecordsBody, file_response, render_download};
use crate::customers::bodies::ContactBody;
use crate::messaging::emails::EmailContent;

#[derive(Serialize)]
struct GuestExport {
    exported_at: String,
    email: String,
    customer_details: Vec<ContactBody>,
    bookings: Vec<ExportedBooking>,
    #[serde(flatten)]
    records: RecordsBody,
}

/// Returns the path of the page that a link opens.
#[must_use]
pub fn link_path(token: &str) -> String {
    format!("/personal-data/{token}")
}

/// Returns a guest's data as a JSON file.
///
/// # Errors
/// If a booking cannot be rendered.
pub fn render_export(app: &App, guest: GuestDownload) -> Result<Response, Problem> {
    let (bookings, records) = render_download(app, &guest.download)?;
    let body = GuestExport {
        exported_at: format_timestamp(app.now_ms()),
        email: guest.email.to_string(),
        customer_details: guest.details.into_iter().map(ContactBody::from).collect(),
        bookings,
        records,
    };
    file_response(&Branding::for_site(&app.selling).file_name("personal-data.json"), &body)
}

/// Returns `None` if the link has expired. The e-mail has the site's brand, because the link covers all sellers.
pub(crate) fn compose_link_email(
    app: &App,
    texts: Texts,
    to: &EmailAddress,
    until_ms: u64,
) -> Option<EmailContent> {
    let token = link_token(&app.request_secret, to, until_ms).filter(|_token| app.now_ms() < until_ms)?;
    let title = texts.t("personal-data-title").into_owned();
    Some(EmailContent {
        paragraphs: vec![texts.t("email-personal-data-words").into_owned()],
        action: Some((
            texts.t("personal-data-link").into_owned(),
            format!("{}{}", app.shop_url(), link_path(&token)),
        )),
        foot: texts.t("email-personal-data-foot").into_owned(),
        ..EmailContent::with_title(texts, title)
    })
}
