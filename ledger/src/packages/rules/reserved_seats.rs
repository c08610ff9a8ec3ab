//! Killing and reviving the seats of renewals.

use super::sales::CheckedPackage;
use crate::apply::state_updates::{FREE_SEAT, held_by, without_prices};
use crate::apply::{ApplyError, LedgerEntry};
use crate::catalog::layout::SeatIndex;
use crate::catalog::rules::setup::killed_by;
use crate::change::SeatStatus;
use crate::command::SeatOrArea;
use crate::holds::hold::Hold;
use crate::holds::inventory::Inventory;
use crate::ids::{HoldId, PerformanceId};
use crate::packages::{PackageDate, PackageSale, Renewal, RenewalStatus, ReservedDate, ReservedSeats};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::KillRecord;

const RENEWAL_REASON: &str = "Kept for season ticket renewals";

impl LedgerEntry<'_> {
    /// Frees the seats and earlier holds of a sale's renewal. If the renewal is still open when the command ends, the
    /// seats that the sale did not take are killed again.
    pub(crate) fn take_reserved_seats(&mut self, sale: &CheckedPackage) -> Result<(), FatalError> {
        let Some(renewal) = &sale.renewal else { return Ok(()) };
        for (id, hold) in self.renewal_holds(renewal)? {
            self.free_hold(id, &hold)?;
        }
        self.package_changes.renewals.insert((renewal.package, renewal.id));
        self.revive_reserved_seats(renewal)
    }

    /// Returns the kept seats of a sale's open renewal or added date, and the holds that may have taken them.
    pub(crate) fn seats_reserved_for(
        &self,
        performance: PerformanceId,
        sale: &PackageSale,
    ) -> Result<(Vec<ReservedSeats>, Vec<HoldId>), FatalError> {
        if let Some(first) = sale.added_to
            && let Some(row) = self.tables.offices.one::<ReservedDate>(performance.0, first.0)?
        {
            return Ok((vec![row.kept], Vec::from_iter(row.reservation)));
        }
        if let Some(id) = sale.renewal
            && let Some(mut renewal) = self.tables.offices.one::<Renewal>(sale.package.0, id.0)?
            && renewal.status == RenewalStatus::Open
        {
            renewal.kept.retain(|kept| kept.performance == performance);
            return Ok((renewal.kept, renewal.holds));
        }
        Ok((Vec::new(), Vec::new()))
    }

    /// Frees the seats of [`seats_reserved_for`](Self::seats_reserved_for) until the command ends.
    pub(crate) fn revive_seats_reserved_for(
        &mut self,
        performance: PerformanceId,
        sale: &PackageSale,
    ) -> Result<(), FatalError> {
        let (kept, _holds) = self.seats_reserved_for(performance, sale)?;
        if !kept.is_empty() {
            self.package_changes.subscriptions.extend(sale.added_to.map(|first| (sale.package, first)));
            self.package_changes.renewals.extend(sale.renewal.map(|renewal| (sale.package, renewal)));
        }
        kept.iter().try_for_each(|kept| self.revive_kill_part(kept))
    }

    /// Stores renewals and kills their free seats on `dates`. Their seat numbers are those of the first date.
    pub(super) fn add_renewals(
        &mut self,
        dates: &[PackageDate],
        renewals: &mut [Renewal],
    ) -> Result<(), FatalError> {
        for date in dates {
            let performance = date.performance;
            let has_same_map = date.seat_map() == dates[0].seat_map();
            let kill = self.next_id(performance);
            let inventory = self.inventory_mut(performance)?;
            let mut killed: Vec<SeatIndex> = Vec::new();
            for renewal in &mut *renewals {
                let is_free =
                    |seat: &SeatIndex| has_same_map && inventory.status(*seat) == Some(SeatStatus::Free);
                let (seats, taken): (Vec<SeatIndex>, Vec<SeatIndex>) =
                    renewal.numbered_seats().into_iter().partition(is_free);
                inventory.transition_seats(
                    seats.iter().copied().map(SeatOrArea::Seat),
                    FREE_SEAT,
                    killed_by(kill),
                )?;
                killed.extend(&seats);
                renewal.conflicts.extend(taken.into_iter().map(|seat| (performance, seat)));
                renewal.kept.push(ReservedSeats { performance, kill, seats });
            }
            killed.sort_unstable();
            let record = self.renewal_kill(performance, killed);
            self.save_kill(kill, &record)?;
        }
        renewals.iter().try_for_each(|renewal| self.put_renewal(renewal))
    }

    /// Kills the free seats of an open renewal, and revives those of any other.
    pub(super) fn update_reserved_seats(&mut self, renewal: &Renewal) -> Result<(), FatalError> {
        if renewal.status != RenewalStatus::Open {
            return self.revive_reserved_seats(renewal);
        }
        for kept in &renewal.kept {
            let Some(inventory) = self.memory.inventory(&self.tables, kept.performance, self.at.index)?
            else {
                continue;
            };
            let mut seats = kept.seats.clone();
            seats.retain(|seat| inventory.status(*seat) == Some(SeatStatus::Free));
            if !seats.is_empty() {
                let record = self.renewal_kill(kept.performance, seats);
                self.restore_kills(kept.performance, vec![(kept.kill, record)])?;
            }
        }
        Ok(())
    }

    pub(super) fn revive_reserved_seats(&mut self, renewal: &Renewal) -> Result<(), FatalError> {
        renewal.kept.iter().try_for_each(|kept| self.revive_kill_part(kept))
    }

    pub(super) fn revive_kill_part(&mut self, kept: &ReservedSeats) -> Result<(), FatalError> {
        let Some(mut kill) = tables::read_record::<KillRecord>(&*self.tables.kills, kept.kill)? else {
            return Ok(());
        };
        kill.seats.retain(|seat| !kept.seats.contains(seat));
        self.save_kill(kept.kill, &kill)?;
        revive(self.inventory_mut(kept.performance)?, kept)
    }

    /// Returns a copy of an inventory as [`take_reserved_seats`](Self::take_reserved_seats) would leave it.
    pub(super) fn inventory_for_subscriber(
        &mut self,
        performance: PerformanceId,
        renewal: Option<&Renewal>,
    ) -> Result<Inventory, ApplyError> {
        let mut inventory = self.inventory(performance)?.clone();
        let Some(renewal) = renewal else { return Ok(inventory) };
        for kept in renewal.kept.iter().filter(|kept| kept.performance == performance) {
            revive(&mut inventory, kept)?;
        }
        for (id, hold) in self.renewal_holds(renewal)? {
            if hold.performance == performance {
                inventory.transition_seats(without_prices(&hold.places), held_by(id), FREE_SEAT)?;
            }
        }
        Ok(inventory)
    }

    pub(super) fn renewal_holds(&self, renewal: &Renewal) -> Result<Vec<(HoldId, Hold)>, FatalError> {
        let mut holds = Vec::new();
        for id in &renewal.holds {
            holds.extend(tables::read_hold(&*self.tables.holds, id.0)?.map(|hold| (*id, hold)));
        }
        Ok(holds)
    }

    fn renewal_kill(&self, performance: PerformanceId, seats: Vec<SeatIndex>) -> KillRecord {
        KillRecord { performance, reason: RENEWAL_REASON.to_owned(), at_ms: self.at.now_ms, seats }
    }
}

/// Frees the kept seats that their kill still owns.
pub(super) fn revive(inventory: &mut Inventory, kept: &ReservedSeats) -> Result<(), FatalError> {
    let mut seats = kept.seats.clone();
    seats.retain(|seat| inventory.owner(*seat) == Some(kept.kill));
    inventory.transition_seats(seats.into_iter().map(SeatOrArea::Seat), killed_by(kept.kill), FREE_SEAT)
}
