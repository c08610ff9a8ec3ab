//! The e-mails of a phone order: its payment link, and the notice that its performance was canceled.

use marquee_http::App;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{Hold, HoldId, PerformanceId};
use marquee_services::box_office::queries::phone_orders::PhoneOrderQuery;
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::box_office::links::payment_link_url;
use crate::catalog::display_text::{format_seat_with_kind, format_venue, title_with_formats};
use crate::catalog::start_text::format_start;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::email_dates::{DateBlock, EmailDates, count_seats};
use crate::messaging::emails::EmailContent;
use crate::messaging::optional_emails::compose_cancellation;

/// Returns `None` if the reservation can no longer be paid, or if its link now belongs to another recipient.
pub(crate) async fn compose_payment_link(
    app: &App,
    texts: Texts,
    id: HoldId,
    to: &EmailAddress,
) -> Result<Option<EmailContent>, Problem> {
    let venue = Partition::Venue(id.partition());
    let found = app.replica.context().query_owner(app.replica.id(), venue, PhoneOrderQuery::new(id)).await?;
    let Some(order) = found else { return Ok(None) };
    let mut holds: Vec<&Hold> =
        if order.basket.is_empty() { vec![&order.hold] } else { order.basket.iter().collect() };
    let is_recipient =
        order.link.email.parse::<EmailAddress>().is_ok_and(|current| current.folded() == to.folded());
    // A box office may have answered, and it is trusted only for its own venue.
    if !is_recipient || holds.iter().any(|hold| hold.performance.partition() != id.partition()) {
        return Ok(None);
    }
    holds
        .sort_by_key(|hold| app.selling.performance(hold.performance).map(|date| date.schedule.starts_at_ms));
    let details_of = |hold: &Hold| {
        app.selling.performance_details(hold.performance).ok_or_else(|| Problem::not_found("performance"))
    };
    let details = details_of(holds[0])?;
    if details.performance.status == PerformanceStatus::Cancelled {
        return Ok(None);
    }
    let mut blocks = Vec::with_capacity(holds.len());
    for hold in &holds {
        let date = details_of(hold)?;
        let hall = app.selling.seat_map(&date.performance)?;
        let mut lines = vec![title_with_formats(texts, &date)];
        let seats: Vec<String> =
            hold.places.iter().map(|seat| format_seat_with_kind(texts, &hall, seat.place)).collect();
        lines.extend(count_seats(&seats));
        let heading = format_start(texts, date.performance.schedule.starts_at_ms, &date.zone, 0).text;
        blocks.push(DateBlock { heading, lines, note: None });
    }
    let pricing = holds[0].pricing.as_deref().filter(|pricing| pricing.is_package());
    let package = pricing.map(|pricing| pricing.lines[0].name.clone());
    let title = package.clone().unwrap_or_else(|| details.event.facts.title.clone());
    let title = if package.is_none() && holds.len() > 1 {
        texts.count_with("basket-and-more", holds.len() - 1, "title", &title)
    } else {
        title
    };
    let total =
        texts.money(holds.iter().map(|hold| hold.total()).sum::<i64>(), details.performance.sale.currency);
    let footer = vec![format_venue(&details), texts.with("waitlist-total", "total", total)];
    let deadline = texts.format_time(order.link.expires_at_ms, &details.zone, 0).text;
    let mut branding = EmailBranding::for_seller(app, texts, &details, None);
    branding.test_notice =
        app.replica.context().has_test_payments().then(|| texts.t("test-mode-sale").into_owned());
    let content = EmailContent {
        paragraphs: vec![texts.with("email-payment-link-words", "when", deadline)],
        dates: EmailDates { heading: package, blocks, footer, ..EmailDates::default() },
        action: Some((texts.t("email-payment-link-action").into_owned(), payment_link_url(app, id, &order))),
        branding: Some(branding),
        foot: texts.t("email-payment-link-foot").into_owned(),
        ..EmailContent::with_title(texts, texts.with("email-payment-link", "title", &title))
    };
    Ok(Some(content))
}

/// Notifies the recipient of a payment link that its performance was canceled.
pub(crate) fn compose_canceled_reservation(
    app: &App,
    texts: Texts,
    id: PerformanceId,
) -> Result<EmailContent, Problem> {
    let mut content = compose_cancellation(app, texts, id)?;
    content.paragraphs.insert(0, texts.t("email-reservation-canceled-words").into_owned());
    content.foot = texts.t("email-payment-link-foot").into_owned();
    Ok(content)
}
