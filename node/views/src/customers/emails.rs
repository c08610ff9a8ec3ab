//! The e-mail that asks a customer to confirm an e-mail address. That may be mistyped, so it has no personal data.

use marquee_http::App;
use marquee_ledger::CustomerId;
use marquee_services::customers::actions::pending_link;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_texts::Texts;

use crate::customers::links::confirmation_path;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::EmailContent;

/// Returns `None` if the e-mail address is no longer pending.
pub(crate) async fn compose_email_confirmation(
    app: &App,
    texts: Texts,
    id: CustomerId,
    to: &EmailAddress,
) -> Result<Option<EmailContent>, Problem> {
    let Some((seller, token)) = pending_link(&app.replica, id, to).await? else { return Ok(None) };
    let mut brand = Branding::for_seller(&app.selling, seller);
    // A reply would quote the link to the staff who know the code.
    brand.reply_to = None;
    let url = format!("{}{}", app.shop_url(), confirmation_path(token));
    Ok(Some(EmailContent {
        paragraphs: vec![texts.with("email-confirm-customer-words", "seller", &brand.name)],
        action: Some((texts.t("email-confirm-customer-action").into_owned(), url)),
        foot: texts.t("email-confirm-customer-foot").into_owned(),
        branding: Some(EmailBranding { brand, ..EmailBranding::for_site(app) }),
        ..EmailContent::with_title(texts, texts.t("confirm-email-title").into_owned())
    }))
}
