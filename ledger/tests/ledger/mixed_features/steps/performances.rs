//! A later performance, which only exchanges reach. The model numbers its seats after those of the first.

use std::sync::Arc;

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::pricing::SalesRules;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, PerformanceId};

use super::checkout::pick_tax;
use crate::fixture::{PERFORMANCE, VENUE};
use crate::mixed_features::reports::UTC_OFFSET_S;
use crate::mixed_features::world::{Purchase, SEAT_COUNT, World};

const LATER: PerformanceId = PerformanceId::from_parts(2, VENUE, 3);

/// Returns the performance of the model's seats, and their indices in its hall.
pub(crate) fn locate(seats: &[SeatIndex]) -> (PerformanceId, Vec<SeatIndex>) {
    (
        if seats[0] < SEAT_COUNT { PERFORMANCE } else { LATER },
        seats.iter().map(|seat| seat % SEAT_COUNT).collect(),
    )
}

impl Purchase {
    pub(crate) fn performance(&self) -> PerformanceId {
        locate(&self.seats).0
    }
}

impl World {
    /// Opens it with its own tax and refund policy. Only its second category costs the same.
    pub(crate) fn open_later_performance(&mut self, offers_add_on: bool) {
        let mut rules = SalesRules { tax: pick_tax(&mut self.rng), ..self.terms.rules().clone() };
        if !offers_add_on {
            rules.add_ons.clear();
        }
        let mut terms = Terms { rules: Some(Arc::new(rules)), occupancy: None, ..self.terms.clone() };
        terms.starts_at_ms += 7 * 24 * 3_600_000;
        terms.prices[0].amount = 1_500;
        terms.refund.share_basis_points = [10_000, 8_000, 5_000, 0][self.rng.usize(..4)];
        let performance = LATER;
        let mut clock = UtcOffsets::default();
        clock.0.push((0, UTC_OFFSET_S));
        self.apply(Command::OpenPerformance { performance, terms: terms.clone() }).unwrap();
        self.apply(Command::CountTurnover { performance, clock, limit: 1 }).unwrap();
        self.later_terms = Some(terms);
    }

    pub(crate) fn performances(&self) -> impl Iterator<Item = PerformanceId> + use<> {
        std::iter::once(PERFORMANCE).chain(self.later_terms.is_some().then_some(LATER))
    }

    pub(crate) fn terms_of(&self, performance: PerformanceId) -> &Terms {
        self.later_terms.as_ref().filter(|_terms| performance == LATER).unwrap_or(&self.terms)
    }

    pub(crate) fn is_performance_cancelled(&self, purchase: &Purchase) -> bool {
        self.is_cancelled && purchase.performance() == PERFORMANCE
    }

    pub(crate) fn seat_statuses(&self) -> Vec<SeatStatus> {
        self.ledger.read(|reader| {
            self.performances().flat_map(|id| reader.availability(id).unwrap().unwrap().statuses).collect()
        })
    }

    /// Picks the seats of an exchange, at either performance.
    pub(super) fn pick_new_seats(&mut self) -> Option<Vec<SeatIndex>> {
        if self.later_terms.is_none() || self.chance(60) {
            return self.pick_seats(false);
        }
        let statuses = self.seat_statuses();
        let count = self.rng.usize(1..=3);
        let free = (SEAT_COUNT..2 * SEAT_COUNT).filter(|seat| statuses[*seat as usize] == SeatStatus::Free);
        let mut seats = self.rng.choose_multiple(free, count);
        seats.sort_unstable();
        (!seats.is_empty()).then_some(seats)
    }
}
