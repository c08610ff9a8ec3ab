//! The invitation to renew a season ticket, and its reminder.

use marquee_http::App;
use marquee_ledger::{PackageId, RenewalId, RequestKey};
use marquee_services::context::quotas::Quotas;
use marquee_services::packages;
use marquee_services::packages::queries::RenewalsQuery;
use marquee_services::problem::Problem;
use marquee_state::messages::{DirectEmail, DirectSubject, has_email};
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::box_office::links::renewal_path;
use crate::catalog::display_text::{format_venue, title_with_formats};
use crate::catalog::start_text::format_start;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::email_dates::{DateBlock, EmailDates};
use crate::messaging::emails::EmailContent;
use crate::orders::order_emails::is_plain_name;
use crate::orders::receipt::EmailArtwork;
use crate::packages::offer::{RenewalOffer, ShopPackage, highest_order_fees};

/// Returns `None` if the renewal has ended or was erased. While the series has no public performance, an error
/// postpones the e-mail.
pub(crate) async fn compose_renewal(
    app: &App,
    texts: Texts,
    draft: &DirectEmail,
    package: PackageId,
    id: RenewalId,
) -> Result<Option<EmailContent>, Problem> {
    let venue = Partition::Venue(package.partition());
    let mut found =
        app.replica.context().query_owner(app.replica.id(), venue, RenewalsQuery::one(package, id)).await?;
    let Some(renewal) = found.pop().filter(|renewal| has_email(&renewal.buyer, &draft.to)) else {
        return Ok(None);
    };
    let package = ShopPackage::new(app, packages::public_package(app, package).await?)
        .ok_or_else(|| Problem::not_found("performance"))?;
    let offer = RenewalOffer { package, renewal };
    if !offer.is_open(app) {
        return Ok(None);
    }
    // The seller may have entered the e-mail address. An error postpones the e-mail, and a retry counts once.
    let quotas = Quotas::for_renewal_delivery(app, offer.package.offer.package.seller, &draft.to);
    quotas.count(Some(RequestKey { id: draft.id.0, body: 0 })).await?;

    let greeting = match offer.renewal.buyer.name.as_str() {
        name if is_plain_name(name) => texts.with("email-greeting", "name", name),
        _other => texts.t("email-greeting-unnamed").into_owned(),
    };
    let mut paragraphs = vec![greeting, offer.deadline(texts)];
    paragraphs.extend(offer.has_conflicts(app)?.then(|| texts.t("renewal-conflict").into_owned()));
    let mut branding = EmailBranding::for_seller(app, texts, &offer.package.dates[0], None);
    branding.test_notice = app.is_test_mode().then(|| texts.t("test-mode-sale").into_owned());
    let url = format!("{}{}", app.shop_url(), renewal_path(&offer.renewal));
    let is_reminder = matches!(draft.about, DirectSubject::RenewalReminder(..));
    let subject = if is_reminder { "renewal-email-reminder" } else { "renewal-email" };
    Ok(Some(EmailContent {
        paragraphs,
        artwork: EmailArtwork::select(app, texts, &offer.package.dates[0]),
        dates: list_dates(app, texts, &offer)?,
        action: Some((texts.t("renewal-title").into_owned(), format!("{url}&pay=yes"))),
        instead: Some((texts.t("renewal-email-change").into_owned(), url)),
        branding: Some(branding),
        foot: texts.t("renewal-email-foot").into_owned(),
        ..EmailContent::with_title(texts, texts.with(subject, "name", offer.package.name()))
    }))
}

/// Lists the kept seats with their total, and the new season's dates.
fn list_dates(app: &App, texts: Texts, offer: &RenewalOffer) -> Result<EmailDates, Problem> {
    let package = &offer.package;
    let mut header = Vec::new();
    let mut total = 0;
    for seat in offer.seats(app, texts)? {
        let Some(price) = seat.types.iter().find(|option| option.is_chosen) else { continue };
        header.push(format!("{} · {}", seat.label, price.label));
        total += price.amount;
    }
    if !header.is_empty() {
        let fees = highest_order_fees(texts, &package.dates);
        let label = texts.t(if fees.is_some() { "email-total-before-fee" } else { "total" });
        header.push(texts.with2(
            "labeled-value",
            "label",
            label,
            "value",
            texts.money(total, package.offer.package.currency),
        ));
        header.extend(fees);
    }
    let blocks = package.dates.iter().map(|date| DateBlock {
        heading: format_start(texts, date.performance.schedule.starts_at_ms, &date.zone, 0).text,
        lines: vec![title_with_formats(texts, date)],
        note: None,
    });
    Ok(EmailDates {
        heading: Some(package.name()),
        header,
        blocks: blocks.collect(),
        notes: Vec::new(),
        footer: vec![format_venue(&package.dates[0])],
    })
}
