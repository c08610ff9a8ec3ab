//! The request and the errors of moving a subscriber, which the API, the till and the back office share.

use marquee_http::App;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::SeatMoveRefusal;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::catalog::display_text::format_seat;
use crate::catalog::start_text::format_start;

/// A subscriber's new seats.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SeatMoveForm {
    /// One seat id for each seat of the subscription, including those that the subscriber keeps.
    pub seats: Vec<String>,
}

/// Returns the problem for a refused move. Its member `reason` is a sentence that names the date and the seat.
#[must_use]
pub fn describe_refusal(app: &App, texts: Texts, refusal: &SeatMoveRefusal) -> Problem {
    let mut problem = Problem::new(kinds::SEAT_MOVE_IMPOSSIBLE);
    let mut date = String::new();
    let mut hall = None;
    if let SeatMoveRefusal::OtherSeatMap(performance)
    | SeatMoveRefusal::SeatUnavailable { performance, .. }
    | SeatMoveRefusal::Exchange { performance, .. } = refusal
        && let Some(details) = app.selling.performance_details_or_draft(*performance)
    {
        let start =
            format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, app.now_ms());
        date = format!("{}, {}", details.event.facts.title, start.text);
        hall = app.selling.seat_map(&details.performance).ok();
        problem = problem.with_extension("performance_id", performance.to_string());
    }
    let words = if let (SeatMoveRefusal::SeatUnavailable { seat, .. }, Some(hall)) = (refusal, hall) {
        problem = problem.with_extension("seat", hall.id_prefix().seat_id(*seat).to_string());
        let seat = format_seat(texts, &hall, SeatOrArea::Seat(*seat));
        texts.with2("seat-move-unavailable", "seat", seat, "date", date)
    } else if let SeatMoveRefusal::Exchange { reason, .. } = refusal {
        let cause = Problem::from((**reason).clone());
        let title = texts.try_translate(&format!("problem-{}", cause.code()));
        problem = problem.with_extension("cause", cause.code());
        texts.with2("seat-move-blocked", "date", date, "reason", title.as_deref().unwrap_or(cause.title()))
    } else if let SeatMoveRefusal::SeatCount(count) = refusal {
        problem = Problem::new(kinds::INVALID);
        texts.count("seat-move-count", *count as usize)
    } else if matches!(refusal, SeatMoveRefusal::OtherSeatMap(_)) {
        texts.with("seat-move-other-hall", "date", date)
    } else if *refusal == SeatMoveRefusal::SameSeats {
        texts.t("seat-move-same").into_owned()
    } else {
        texts.t("seat-move-nothing").into_owned()
    };
    problem.detail(words.clone()).with_extension("reason", words)
}
