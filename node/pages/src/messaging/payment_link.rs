//! The e-mail with the payment link of a phone order.

use marquee_cluster::queries::phone_orders::PhoneOrderQuery;
use marquee_http::api::display_text::format_seat;
use marquee_http::office::phone_orders::payment_link_url;
use marquee_http::{App, Problem};
use marquee_ledger::HoldId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_state::accounts::EmailAddress;
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, EmailListItem};
use crate::selling::waitlist::describe_performance;

/// Returns `None` if the reservation can no longer be paid, or if its link now belongs to another recipient.
pub(super) async fn compose_payment_link(
    app: &App,
    texts: Texts,
    id: HoldId,
    to: &EmailAddress,
) -> Result<Option<EmailContent>, Problem> {
    let venue = Partition::Venue(id.partition());
    let found =
        app.replica.context().query_extended(app.replica.id(), venue, PhoneOrderQuery::new(id)).await?;
    let Some(order) = found else { return Ok(None) };
    let hold = &order.hold;
    let is_recipient =
        order.link.email.parse::<EmailAddress>().is_ok_and(|current| current.folded() == to.folded());
    // A box office may have answered, and it is trusted only for its own venue.
    if !is_recipient || hold.performance.partition() != id.partition() {
        return Ok(None);
    }
    let details =
        app.selling.performance_details(hold.performance).ok_or_else(|| Problem::not_found("performance"))?;
    if details.performance.status == PerformanceStatus::Cancelled {
        return Ok(None);
    }
    let hall = app.selling.seat_map(&details.performance)?;
    let total = texts.money(hold.total(), details.performance.sale.currency);
    let deadline = texts.format_time(order.link.expires_at_ms, &details.zone, 0).text;
    let mut facts = describe_performance(texts, &details);
    facts.extend(hold.places.iter().map(|seat| format_seat(texts, &hall, seat.place)));
    facts.push(texts.with("waitlist-total", "total", total));
    let mut branding = EmailBranding::for_seller(app, texts, &details, None);
    branding.test_notice =
        app.replica.context().has_test_payments().then(|| texts.t("test-mode-sale").into_owned());
    let content = EmailContent {
        paragraphs: vec![texts.with("email-payment-link-words", "when", deadline)],
        facts: facts.into_iter().map(EmailListItem::from).collect(),
        action: Some((texts.t("email-payment-link-action").into_owned(), payment_link_url(app, id, &order))),
        branding: Some(branding),
        foot: texts.t("email-payment-link-foot").into_owned(),
        ..EmailContent::with_title(
            texts,
            texts.with("email-payment-link", "title", &details.event.facts.title),
        )
    };
    Ok(Some(content))
}
