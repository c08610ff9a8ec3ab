//! Tonight's movies, and tickets to scan. The catalog files start tomorrow, because they cannot know the hour.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use futures_util::future::try_join_all;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::{HoldRequest, Holder};
use marquee_ledger::{Command, HallId, Request, RequestKey};
use marquee_pages::operations::demo::{CINEMA_KEY, TICKET_HOLDER, venue_by_key};
use marquee_server::node::Node;
use marquee_services::catalog::CatalogWriter;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::{Event, Schedule, Venue};
use marquee_state::catalog::program_day;
use marquee_state::catalog::terms::{Resolver, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;

use super::customer::test_card;
use super::history::{best_seats, named_guest, random_secret};
use crate::cli::CliError;

/// The keys of each screen's double feature. Together they fill a shelf of the home page.
const DOUBLE_FEATURES: [[&str; 2]; 3] =
    [["general", "metropolis"], ["deep-blue-archive", "harbor-lights"], ["two-left-feet", "nosferatu"]];
const FIRST_HOUR: i8 = 19;
/// Screenings start on multiples of this interval, which is also the shortest break between two.
const SLOT_MS: u64 = 15 * 60_000;
/// The time that a visitor has to buy a ticket, however late the demo starts.
const LEAD_MS: u64 = 4 * SLOT_MS;
const TICKETS_PER_SCREENING: usize = 4;
const TICKET_DAYS: usize = 7;

/// Schedules the double features, unless the cinema still has a screening tonight.
pub(super) async fn add_screenings(node: &Node) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let settings = node.app().settings();
    let mut writes = Vec::new();
    let writer;
    {
        let catalog = replica.catalog_cache().read();
        let cinema = find_cinema(&catalog)?;
        writer = CatalogWriter::new(replica.clone(), cinema.stamp.owner, false);
        let resolver = Resolver::new(&catalog, &settings.cluster.selling);
        for evening in evenings(&catalog.time_zone(cinema.id), replica.now_ms())? {
            for (film, hall, starts_at_ms) in plan_evening(&catalog, cinema, &evening) {
                let Some(request) = TermsRequest::new(&catalog, film.id, hall, starts_at_ms) else {
                    continue;
                };
                let terms = resolver.resolve(&request);
                let schedule =
                    Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
                let offer = terms
                    .to_offer(schedule, &mut FieldFaults::default())
                    .ok_or_else(|| CliError::new("no price list covers tonight's movies"))?;
                let action =
                    Action::CreatePerformance { key: None, event: film.id, event_owner: None, hall, offer };
                writes.push((action, terms.supplement()));
            }
        }
    }
    try_join_all(writes.into_iter().map(|(action, terms)| writer.write_with_terms(None, action, terms)))
        .await?;
    Ok(())
}

/// Books each coming day's screenings on the screen that closes the day. A demo that keeps running then always has a ticket
/// that is not for a later slot.
pub(super) async fn add_tickets(node: &Node) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let mut by_day = BTreeMap::<_, Vec<_>>::new();
    {
        let catalog = replica.catalog_cache().read();
        let cinema = find_cinema(&catalog)?.id;
        let zone = catalog.time_zone(cinema);
        for screening in catalog.listed_at_venue(cinema, replica.now_ms()) {
            let Schedule { starts_at_ms, on_sale_from_ms, on_sale_until_ms, .. } = screening.schedule;
            let is_on_sale = (on_sale_from_ms..on_sale_until_ms).contains(&replica.now_ms());
            if is_on_sale && screening.status == PerformanceStatus::Scheduled {
                let day = program_day::at(&zone, starts_at_ms);
                by_day.entry(day).or_default().push((screening.hall, screening.id));
            }
        }
    }
    let screenings = by_day.into_values().take(TICKET_DAYS).flat_map(|day| {
        let last_hall = day.last().map(|(hall, _id)| *hall);
        day.into_iter().filter(move |(hall, _id)| Some(*hall) == last_hall)
    });
    let orders = screenings.map(|(_hall, performance)| {
        let secret = random_secret();
        let holder = Holder::Guest(random_secret().0);
        let hold = HoldRequest {
            performance,
            holder,
            selection: best_seats(TICKETS_PER_SCREENING),
            secret,
            options: None,
        };
        let command = Command::Buy { hold, buyer: named_guest(TICKET_HOLDER), payment: test_card(node) };
        // A repeated setup must not buy twice.
        let key = Some(RequestKey { id: performance.0, body: 0 });
        Box::pin(replica.submit_ledger(Request { key, command }))
    });
    for answer in try_join_all(orders).await? {
        answer.result?;
    }
    Ok(())
}

fn find_cinema(catalog: &CatalogIndex) -> Result<&Venue, CliError> {
    venue_by_key(catalog, CINEMA_KEY).ok_or_else(|| CliError::new("the catalog has no cinema"))
}

/// Returns the start times that count as tonight, in Unix milliseconds. After midnight there are two ranges: the rest
/// of the night, and the evening of the new calendar day.
fn evenings(zone: &TimeZone, now_ms: u64) -> Result<Vec<Range<u64>>, CliError> {
    let today = zone.to_datetime(Timestamp::from_millisecond(now_ms.try_into()?)?).date();
    let mut evenings = Vec::new();
    for day in BTreeSet::from([program_day::at(zone, now_ms), today]) {
        let first_ms = u64::try_from(zone.to_timestamp(day.at(FIRST_HOUR, 0, 0, 0))?.as_millisecond())?;
        let end_ms = program_day::start_ms(zone, day.tomorrow()?).unwrap_or(u64::MAX);
        // Shortly before the program day ends, its last minute is the only time left.
        let start_ms = (now_ms + LEAD_MS).next_multiple_of(SLOT_MS).clamp(first_ms, end_ms - 60_000);
        evenings.extend((start_ms > now_ms).then_some(start_ms..end_ms));
    }
    Ok(evenings)
}

/// Returns the film, screen and start of each screening to add.
fn plan_evening<'c>(
    catalog: &'c CatalogIndex,
    cinema: &Venue,
    evening: &Range<u64>,
) -> Vec<(&'c Event, HallId, u64)> {
    let mut planned = Vec::new();
    if catalog.venue_schedule(cinema.id, evening.clone()).next().is_some() {
        return planned;
    }
    for (hall, keys) in catalog.halls_of(cinema.id).zip(DOUBLE_FEATURES) {
        let previous =
            catalog.venue_schedule(cinema.id, 0..evening.start).rfind(|other| other.hall == hall.id);
        let mut free_ms = previous.and_then(|previous| previous.schedule.known_end_ms()).unwrap_or(0);
        for key in keys {
            let start_ms = (free_ms + SLOT_MS).next_multiple_of(SLOT_MS).max(evening.start);
            let film = catalog.events_all().find(|event| event.stamp.key.as_deref() == Some(key));
            if let Some(film) = film.filter(|_film| evening.contains(&start_ms)) {
                planned.push((&**film, hall.id, start_ms));
                free_ms = start_ms + film.facts.length_ms();
            }
        }
    }
    planned
}

#[cfg(test)]
mod tests {
    use jiff::civil::DateTime;

    use super::*;

    #[test]
    fn tonight_has_a_start_time_at_any_hour() {
        let zone = TimeZone::get("America/Los_Angeles").unwrap();
        let ms = |day_and_time: &str| {
            let local: DateTime = format!("2027-03-{day_and_time}").parse().unwrap();
            zone.to_timestamp(local).unwrap().as_millisecond() as u64
        };
        for (now, expected) in [
            ("10T06:00", "10T19:00"),
            ("10T19:05", "10T20:15"),
            ("10T23:50", "11T01:00"),
            ("11T02:00", "11T03:00 11T19:00"),
            ("11T05:30", "11T05:59 11T19:00"),
        ] {
            let starts: Vec<u64> =
                evenings(&zone, ms(now)).unwrap().iter().map(|evening| evening.start).collect();
            assert_eq!(starts, expected.split(' ').map(ms).collect::<Vec<_>>(), "at {now}");
        }
    }
}
