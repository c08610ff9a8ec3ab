//! Describes a waiting party, its performance and its offer.

use marquee_http::App;
use marquee_ledger::Hold;
use marquee_ledger::waitlist::{Party, offer_deadline_ms};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_texts::Texts;

use crate::catalog::display_text::{format_seat_with_kind, format_venue};
use crate::catalog::start_text::format_start;
use crate::messaging::email_dates::count_seats;

/// Returns the lines that name a performance's time and venue.
pub fn describe_performance(texts: Texts, details: &PerformanceDetails) -> Vec<String> {
    vec![
        format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, 0).text,
        format_venue(details),
    ]
}

/// Returns the lines that describe the seats that a party waits for.
pub fn describe_party(
    app: &App,
    texts: Texts,
    details: &PerformanceDetails,
    party: &Party,
) -> Result<Vec<String>, Problem> {
    let hall = app.selling.seat_map(&details.performance)?;
    let category =
        hall.map.categories.iter().find(|category| party.price_category() == Some(category.key.as_str()));
    let key = match (details.has_seats(), party.may_sit_apart) {
        (false, _) => "ticket-count",
        (true, true) => "waitlist-party-apart",
        (true, false) => "waitlist-party-together",
    };
    let mut lines = vec![texts.count(key, u64::from(party.size))];
    lines.extend(category.map(|category| category.name.clone()));
    lines.extend(party.needs_wheelchair_space().then(|| texts.t("wheelchair-space").into_owned()));
    Ok(lines)
}

/// Returns the lines that state an offer's seats, total and deadline.
pub fn describe_offer(
    app: &App,
    texts: Texts,
    details: &PerformanceDetails,
    hold: &Hold,
) -> Result<Vec<String>, Problem> {
    let hall = app.selling.seat_map(&details.performance)?;
    let now_ms = app.now_ms();
    let deadline_ms = offer_deadline_ms(hold, details.performance.schedule.starts_at_ms, now_ms);
    let seats: Vec<String> =
        hold.places.iter().map(|seat| format_seat_with_kind(texts, &hall, seat.place)).collect();
    let mut lines = count_seats(&seats);
    lines.push(texts.with(
        "waitlist-total",
        "total",
        texts.money(hold.total(), details.performance.sale.currency),
    ));
    lines.push(texts.with(
        "waitlist-deadline",
        "when",
        texts.format_time(deadline_ms, &details.zone, now_ms).text,
    ));
    Ok(lines)
}
