//! Deciding whether the orders of another history can have their seats, after a takeover or a restore.
//!
//! A seat is available if it is free, if the adoption frees it, or if it is only being kept for the adopted order: by the
//! order's claim, its renewal, or its subscription on an added date.

use std::collections::{BTreeMap, BTreeSet};

use crate::apply::{ApplyError, LedgerEntry};
use crate::change::SeatStatus;
use crate::command::{PricedSeat, SeatOrArea};
use crate::holds::inventory::Inventory;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::order::Order;
use crate::orders::rows::OrderRows;
use crate::packages::PackageSale;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;

/// The seats of the orders that one command adopts together.
#[derive(Clone, Default)]
pub(crate) struct SeatCheck {
    /// The seats that the adoption frees, and that no checked order has taken yet.
    pub(crate) freed: Vec<(PerformanceId, SeatOrArea)>,
    /// The holds that the adoption ends. Their seats count as `freed`.
    pub(crate) holds: BTreeSet<HoldId>,
    /// Set for a restore below [`levels::SHARED_RECOVERY`](crate::levels::SHARED_RECOVERY).
    pub(super) ignores_claims: bool,
    /// The free seats that the checked orders take.
    needed: BTreeMap<PerformanceId, Vec<PricedSeat>>,
    /// The sets whose kept seats count as `freed`.
    sets: Vec<(PerformanceId, PackageSale)>,
}

impl LedgerEntry<'_> {
    /// Adds an order's `seats` to the check, or returns why they are not available. Changes no state.
    pub(crate) fn check_adopted_seats(
        &mut self,
        check: &mut SeatCheck,
        order: &Order,
        seats: Vec<PricedSeat>,
        rows: Option<&OrderRows>,
    ) -> Result<Option<Refusal>, ApplyError> {
        let performance = order.performance;
        if self.level >= levels::SHARED_RECOVERY
            && !seats.is_empty()
            && let Some(sale) = rows.and_then(|rows| rows.supplement.package.as_ref())
            && sale.package.partition() == performance.partition()
        {
            self.count_reserved_seats(check, performance, sale)?;
        }
        let seats = if check.ignores_claims { seats } else { self.unclaimed_seats(order, &seats)? };
        let mut needed = check.needed.get(&performance).cloned().unwrap_or_default();
        for seat in seats {
            match check.freed.iter().position(|free| *free == (performance, seat.place)) {
                Some(index) => _ = check.freed.swap_remove(index),
                None => needed.push(seat),
            }
        }
        let inventory = self.inventory(performance)?;
        if !inventory.are_unsold(&needed) {
            return Ok(Some(shortage(inventory, &needed)));
        }
        check.needed.insert(performance, needed);
        Ok(None)
    }

    /// Frees the kept seats and holds that the check counted on. Kept seats that no order takes are killed again when the
    /// command ends.
    pub(crate) fn free_checked_seats(&mut self, check: SeatCheck) -> Result<(), FatalError> {
        for id in check.holds {
            if let Some(hold) = tables::read_hold(&*self.tables.holds, id.0)? {
                self.free_hold(id, &hold)?;
            }
        }
        for (performance, sale) in check.sets {
            self.revive_seats_reserved_for(performance, &sale)?;
        }
        Ok(())
    }

    fn count_reserved_seats(
        &mut self,
        check: &mut SeatCheck,
        performance: PerformanceId,
        sale: &PackageSale,
    ) -> Result<(), ApplyError> {
        let (kept, holds) = self.seats_reserved_for(performance, sale)?;
        let inventory = self.inventory(performance)?;
        for part in &kept {
            let killed = part.seats.iter().filter(|seat| inventory.owner(**seat) == Some(part.kill));
            check.freed.extend(killed.map(|seat| (performance, SeatOrArea::Seat(*seat))));
        }
        for id in holds {
            // A hold with an order is a second purchase, which may be paid at any moment.
            if let Some(hold) = tables::read_hold(&*self.tables.holds, id.0)?
                && hold.performance == performance
                && hold.order.is_none()
                && check.holds.insert(id)
            {
                check.freed.extend(hold.places.iter().map(|seat| (performance, seat.place)));
            }
        }
        check.sets.push((performance, sale.clone()));
        Ok(())
    }
}

/// Returns the refusal for `places` that are not all free.
fn shortage(inventory: &Inventory, places: &[PricedSeat]) -> Refusal {
    let seats = places.iter().filter_map(|place| match place.place {
        SeatOrArea::Seat(seat) => (inventory.status(seat) != Some(SeatStatus::Free)).then_some(seat),
        SeatOrArea::Area(_) => None,
    });
    let seats: Vec<_> = seats.collect();
    let area = places.iter().find_map(|place| match place.place {
        SeatOrArea::Area(area) => Some(area),
        SeatOrArea::Seat(_) => None,
    });
    match area.filter(|area| seats.is_empty() && usize::from(*area) < inventory.area_counts().len()) {
        Some(area) => Refusal::AreaFull { area, free: inventory.area_counts()[usize::from(area)].unsold() },
        None => Refusal::SeatsTaken { seats },
    }
}
