//! Creates the venue, halls and performances for a load test through the API, as an organizer would.

use std::sync::atomic::{AtomicI64, Ordering};

use anyhow::Context as _;
use jiff::ToSpan as _;
use jiff::civil::{Date, date};
use serde_json::{Value, json};

use crate::load::session::Session;

/// Seats per row. An aisle splits each row in half.
const SEATS_PER_ROW: u32 = 50;
/// Rows in a section.
const ROWS_PER_SECTION: u32 = 40;
/// Maximum number of seats in a hall.
pub(crate) const SEATS_MAX: u32 = 120_000;
/// Day of the first performance; far enough ahead that it is on sale whenever this runs.
const FIRST_DAY: Date = date(2099, 1, 1);

/// A venue and an event, to which halls and performances can be added.
#[derive(Debug)]
pub struct LoadTestVenue {
    venue: String,
    event: String,
    run: String,
    halls: u32,
    /// Days taken so far. Each performance gets its own, because a hall cannot be booked twice.
    days: AtomicI64,
}

/// A hall of the venue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hall {
    id: String,
}

impl LoadTestVenue {
    /// Creates the venue and the event.
    ///
    /// # Errors
    /// Fails if the node rejects a request. The session must belong to an organizer.
    pub async fn build(session: &mut Session, run: &str) -> anyhow::Result<Self> {
        let venue = json!({
            "name": format!("Load Hall {run}"), "kind": "arena", "address": "1 Queue Street", "city": "Chicago",
            "region": "IL", "country": "US", "zip": "60601", "point": {"lat": 41.8864, "lon": -87.6186},
            "time_zone": "America/Chicago"
        });
        let venue = entity_id(&session.create("/v1/venues", &venue).await?)?;
        let event = json!({
            "kind": "concert", "title": format!("The On-sale {run}"), "description": "A rush, on purpose.",
            "host": "Simulations", "performers": ["The Load"], "genres": ["rock"], "language": "en",
            "duration_min": 120
        });
        let event = entity_id(&session.create("/v1/events", &event).await?)?;
        Ok(Self { venue, event, run: run.to_owned(), halls: 0, days: AtomicI64::new(0) })
    }

    /// Returns the venue's id.
    #[must_use]
    pub fn venue(&self) -> &str {
        &self.venue
    }

    /// Adds a hall with `seats` numbered seats.
    ///
    /// # Errors
    /// Fails if `seats` is out of range or the node rejects the request.
    pub async fn add_hall(&mut self, session: &mut Session, seats: u32) -> anyhow::Result<Hall> {
        anyhow::ensure!(
            (1..=SEATS_MAX).contains(&seats),
            "a hall must have 1 to {SEATS_MAX} seats; use --performances to sell more"
        );
        self.halls += 1;
        let hall =
            json!({"name": format!("Hall {} of run {}", self.halls, self.run), "seat_map": seat_map(seats)});
        let path = format!("/v1/venues/{}/halls", self.venue);
        Ok(Hall { id: entity_id(&session.create(&path, &hall).await?)? })
    }

    /// Puts `count` performances on sale in the hall and returns their ids.
    ///
    /// # Errors
    /// Fails if the node rejects a request.
    pub async fn add_performances(
        &self,
        session: &mut Session,
        hall: &Hall,
        count: u32,
    ) -> anyhow::Result<Vec<String>> {
        let mut performances = Vec::new();
        for _performance in 0..count {
            let day = FIRST_DAY.checked_add(self.days.fetch_add(1, Ordering::Relaxed).days())?;
            let performance = json!({
                "event_id": self.event, "hall_id": hall.id,
                "starts_at": format!("{day}T19:30:00"),
                "currency": "USD", "ticket_limit": 0,
                "prices": [{"category": "standard", "amount": 4_500}]
            });
            performances.push(entity_id(&session.create("/v1/performances", &performance).await?)?);
        }
        Ok(performances)
    }
}

fn entity_id(entity: &Value) -> anyhow::Result<String> {
    Ok(entity["id"].as_str().with_context(|| format!("the response has no id: {entity}"))?.to_owned())
}

/// Draws sections of up to forty rows of fifty seats. The last row holds the remainder.
fn seat_map(seats: u32) -> Value {
    let rows = seats.div_ceil(SEATS_PER_ROW);
    let section = |nth: u32| {
        let first = nth * ROWS_PER_SECTION;
        let last = rows.min(first + ROWS_PER_SECTION);
        let by_row: Vec<u32> =
            (first..last).map(|row| (seats - row * SEATS_PER_ROW).min(SEATS_PER_ROW)).collect();
        // Rows are 1.2 seat widths apart, with a walkway between sections.
        let front = f64::from(first) * 1.2 + f64::from(nth) * 3.0 + 4.0;
        json!({
            "key": format!("block-{}", nth + 1), "name": format!("Block {}", nth + 1), "rank": first,
            "price_category": "standard",
            "blocks": [{
                "rows": format!("1-{}", by_row.len()), "seats_by_row": by_row, "at": [0.0, front],
                "aisle_after": [SEATS_PER_ROW / 2]
            }]
        })
    };
    json!({
        "stage": {"shape": "stage", "label": "Stage", "outline": [[-15, 0], [15, 0], [15, 2], [-15, 2]]},
        "price_categories": [{"key": "standard", "name": "Standard", "color": "#2f6fed"}],
        "sections": (0..rows.div_ceil(ROWS_PER_SECTION)).map(section).collect::<Vec<_>>()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seat_map_has_exactly_the_requested_seats() {
        for seats in [1, 49, 50, 51, 2_000, 2_001, 20_000] {
            let map = seat_map(seats);
            let sections = map["sections"].as_array().unwrap().iter();
            let rows = sections.flat_map(|section| section["blocks"][0]["seats_by_row"].as_array().unwrap());
            let counted: u64 = rows.map(|row| row.as_u64().unwrap()).sum();
            assert_eq!(counted, u64::from(seats));
        }
    }
}
