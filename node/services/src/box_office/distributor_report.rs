//! A cinema's weekly report to its distributors, computed from that week's orders on the venue's home node.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::ToSpan;
use jiff::civil::Date;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::accounting::TaxClass;
use marquee_ledger::money::{Item, OrderAccount};
use marquee_ledger::{Currency, EventId, VenueId};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::program_day;
use marquee_state::organizations::{Permission, Resource};

use crate::reports::params::invalid_param;
use crate::reports::queries::revenue::try_for_each_order;
use crate::{Problem, RequestContext};

/// The admissions of one venue on seven program days.
#[derive(Debug)]
pub struct DistributorReport {
    /// The first program day.
    pub from: Date,
    /// The last program day.
    pub to: Date,
    /// The events that played, by title.
    pub films: Vec<FilmReport>,
}

/// The admissions of one event in one currency.
#[derive(Debug)]
pub struct FilmReport {
    /// The event.
    pub event: EventId,
    /// The event's title.
    pub title: String,
    /// The currency of all amounts.
    pub currency: Currency,
    /// The figures of each day and ticket type that had an admission.
    pub rows: BTreeMap<AdmissionKind, Admissions>,
    /// The sum of the rows.
    pub total: Admissions,
}

/// The tickets that share a row.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AdmissionKind {
    /// The program day of the performance.
    pub day: Date,
    /// Whether the tickets were issued without charge.
    pub is_free: bool,
    /// The key of the ticket type.
    pub ticket_type: String,
    /// Whether passes paid for the tickets, at the value of a visit.
    pub is_pass_visit: bool,
}

/// Valid tickets and their revenue after discounts and partial refunds, in minor units.
#[derive(Debug, Default)]
pub struct Admissions {
    /// The number of tickets, whether or not they were scanned.
    pub count: i64,
    /// The price of the tickets without tax and fees.
    pub net: i64,
    /// The per-ticket fees without tax.
    pub fees: i64,
    /// The tax on both.
    pub tax: i64,
    /// The part of `net` whose tax is unknown and therefore not deducted, as for imported tickets.
    pub tax_unknown: i64,
}

impl Admissions {
    /// Returns the amount that the buyers were charged.
    #[must_use]
    pub const fn gross(&self) -> i64 {
        self.net + self.fees + self.tax
    }

    fn add_ticket(&mut self, account: &OrderAccount, index: usize) {
        self.count += 1;
        for line in account.lines.iter().filter(|line| line.ticket.map(usize::from) == Some(index)) {
            let amount = line.open();
            self.tax += amount.tax;
            if line.item == Item::Ticket {
                self.net += amount.net;
            } else {
                self.fees += amount.net;
            }
            if line.rate == TaxClass::NotRecorded {
                self.tax_unknown += amount.net;
            }
        }
    }
}

/// Returns the week that starts on `from`, or by default the one that ended yesterday. In a shared hall, it has only
/// the performances whose sales the caller may see.
///
/// # Errors
/// The reason for a denial, or `invalid-query` for a date that is out of range.
pub async fn load(
    context: &RequestContext,
    venue: VenueId,
    from: Option<Date>,
) -> Result<DistributorReport, Problem> {
    context.authorize(Permission::ViewSales, Resource::Venue(venue))?;
    let replica = context.replica().clone();
    let zone = replica.catalog_cache().read().time_zone(venue);
    let from = from.unwrap_or_else(|| program_day::at(&zone, context.now_ms()).saturating_sub(7.days()));
    let start_ms = |day| {
        program_day::start_ms(&zone, day).ok_or_else(|| invalid_param("from", "the date is out of range"))
    };
    let week = start_ms(from)?..start_ms(from.saturating_add(7.days()))?;
    let schedule: Vec<Arc<Performance>> =
        replica.catalog_cache().read().venue_schedule(venue, week).cloned().collect();
    let performances: Vec<(Date, Arc<Performance>)> = schedule
        .into_iter()
        .filter(|performance| {
            context.is_allowed(Permission::ViewSales, Resource::Performance(performance.id))
        })
        .map(|performance| (program_day::at(&zone, performance.schedule.starts_at_ms), performance))
        .collect();
    let read = move || read_films(&replica, &performances);
    let films = tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)??;
    Ok(DistributorReport { from, to: from.saturating_add(6.days()), films })
}

fn read_films(
    replica: &Replica,
    performances: &[(Date, Arc<Performance>)],
) -> Result<Vec<FilmReport>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let mut films = BTreeMap::new();
    for (day, performance) in performances {
        let Some(event) = replica.catalog_cache().read().event_or_draft(performance.event).cloned() else {
            continue;
        };
        let sale = &performance.sale;
        let film =
            films.entry((event.facts.title.to_lowercase(), event.id, sale.currency)).or_insert_with(|| {
                FilmReport {
                    event: event.id,
                    title: event.facts.title.clone(),
                    currency: sale.currency,
                    rows: BTreeMap::new(),
                    total: Admissions::default(),
                }
            });
        try_for_each_order(&ledger, performance.id, |order| {
            let account = ledger.order_account(order)?;
            let visits = ledger.pass_visits(order)?;
            for (index, ticket) in order.valid_tickets() {
                let ticket_type =
                    sale.concessions.get(usize::from(ticket.place.concession)).cloned().unwrap_or_default();
                // The cast is safe: an order has at most 200 tickets.
                let is_pass_visit = visits.contains(&order.id.ticket(index as u8));
                let kind =
                    AdmissionKind { day: *day, is_free: ticket.place.price == 0, ticket_type, is_pass_visit };
                film.rows.entry(kind).or_default().add_ticket(&account, index);
                film.total.add_ticket(&account, index);
            }
            Ok(())
        })?;
    }
    Ok(films.into_values().collect())
}
