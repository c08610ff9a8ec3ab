//! Whether a series sells the seats of its renewals. Prices can change at any time, so no renewal stores this.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{PackageOffer, Renewal, RenewalStatus};

use crate::catalog::hall::HallMap;
use crate::sales::SalesService;

/// The price categories in which a series is sold now.
pub struct RenewalPrices {
    /// `None` if no performance remains.
    hall: Option<Arc<HallMap>>,
    priced: BTreeSet<u8>,
}

impl RenewalPrices {
    /// Matches the current prices with the seat map of the remaining performances.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    pub fn load(selling: &SalesService, offer: &PackageOffer) -> Result<Self, Failure> {
        let first = offer.dates.iter().find_map(|id| selling.performance_or_draft(*id));
        let hall = first.map(|performance| selling.seat_map(&performance)).transpose()?;
        let priced = offer.prices.iter().filter_map(|price| hall.as_ref()?.category_index(&price.category));
        Ok(Self { priced: priced.collect(), hall })
    }

    /// Returns the seats of an open renewal whose price category has no price in the series.
    #[must_use]
    pub fn unpriced_seats(&self, renewal: &Renewal) -> Vec<SeatOrArea> {
        if renewal.status != RenewalStatus::Open {
            return Vec::new();
        }
        let seats = renewal.seats.iter().map(|(seat, _ticket_type)| *seat);
        seats.filter(|seat| self.is_unpriced(*seat)).collect()
    }

    /// Returns whether some seat could not be kept, or has no price.
    #[must_use]
    pub fn has_conflicts(&self, renewal: &Renewal) -> bool {
        renewal.has_conflicts() || !self.unpriced_seats(renewal).is_empty()
    }

    /// Returns whether at least one seat was kept and has a price. Other renewals get no e-mail.
    #[must_use]
    pub fn can_be_bought(&self, renewal: &Renewal) -> bool {
        renewal.seats.iter().any(|(seat, _ticket_type)| {
            let is_taken = renewal.conflicts.iter().any(|(_date, taken)| SeatOrArea::Seat(*taken) == *seat);
            !is_taken && !self.is_unpriced(*seat)
        })
    }

    fn is_unpriced(&self, seat: SeatOrArea) -> bool {
        let Some(hall) = &self.hall else { return false };
        let category = match seat {
            SeatOrArea::Seat(seat) => hall.map.seats.categories.get(seat as usize).copied(),
            SeatOrArea::Area(area) => hall.area(area).map(|(area, _section)| area.category),
        };
        category.is_none_or(|category| !self.priced.contains(&category))
    }
}
