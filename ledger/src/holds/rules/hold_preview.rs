//! Predicts that a hold would be rejected as sold out or not on sale yet, so that the leader need not log it.
//!
//! A preview runs the checks of the command itself, in the same order, and changes nothing.

use super::lifecycle::select_on_sale;
use super::seat_selection;
use crate::apply::Ledger;
use crate::checkout::rules::orders::check_buyer;
use crate::command::{AreaRequest, Command, HoldRequest, Request, RequestKey, Selection};
use crate::holds::inventory::Inventory;
use crate::orders::order::Buyer;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Seats are scarce once at most one in this many is free. The rest may be wheelchair spaces or scattered single
/// seats, which most requests cannot use.
const SCARCE_SEATS_ONE_IN: usize = 20;

/// The predicted result of a command that creates a hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HoldPreview {
    /// The ledger would reject the command with this error.
    Refused(Refusal),
    /// Too few seats are free, but expired holds of the venue have not been released yet.
    AwaitsExpiry,
    /// The command must be applied: it may succeed, is a retry, or fails for another reason.
    Undecided,
}

impl Reader<'_> {
    /// Returns whether a [preview](Ledger::preview_hold) of a command is worthwhile, because the sale has not started
    /// or few seats are left. Reads only cached terms and counts.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn may_refuse_hold(&self, command: &Command, now_ms: u64) -> Result<bool, FatalError> {
        let Some((hold, _buyer)) = requested_hold(command) else { return Ok(false) };
        if has_code(hold) {
            return Ok(false);
        }
        let Some(offer) = self.performance_record(hold.performance)? else { return Ok(false) };
        if let Err(refusal) = seat_selection::check_on_sale(&offer, now_ms) {
            return Ok(matches!(refusal, Refusal::NotOnSaleYet { .. }));
        }
        let Some(counts) = self.inventory_counts(hold.performance)? else { return Ok(false) };
        let [free, held, booked, killed] = counts.seats.map(|count| count as usize);
        let is_scarce =
            |quantity: usize| free < quantity || free * SCARCE_SEATS_ONE_IN <= free + held + booked + killed;
        Ok(match &hold.selection {
            Selection::Seats(seats) => is_scarce(seats.len()),
            Selection::BestAvailable(best) => is_scarce(best.concessions.len()),
            Selection::Areas(wishes) => {
                let quantity: usize = wishes.iter().map(|wish| usize::from(wish.quantity)).sum();
                let is_short = |wish: &AreaRequest| {
                    counts
                        .areas
                        .get(usize::from(wish.area))
                        .is_some_and(|area| (area.free() as usize) < quantity)
                };
                wishes.iter().any(is_short)
            }
        })
    }
}

impl Ledger {
    /// Returns whether this ledger sells `venue` and has no response for `key`.
    #[must_use]
    pub fn is_key_unused(&self, venue: u32, key: RequestKey) -> bool {
        self.memory.sells_venue(venue) && !self.journal.knows_key(key)
    }

    /// Predicts the result of a request that arrived at `arrived_ms`, if it were the next command.
    #[must_use]
    pub fn preview_hold(&self, request: &Request, arrived_ms: u64) -> HoldPreview {
        let Some((hold, buyer)) = requested_hold(&request.command) else { return HoldPreview::Undecided };
        let venue = hold.performance.partition();
        // A command that needs the inventory loads it, so a rush logs only its first requests.
        let Some(inventory) = self.memory.peek_inventory(hold.performance) else {
            return HoldPreview::Undecided;
        };
        if request.key.is_some_and(|key| self.journal.knows_key(key))
            || !self.memory.sells_venue(venue)
            || has_code(hold)
            || buyer.is_some_and(|buyer| check_buyer(buyer).is_err())
            || self.memory.check_sales_open(venue).is_err()
            || self.memory.has_open_holds(hold.holder, self.limits.holds_per_holder_max)
        {
            return HoldPreview::Undecided;
        }
        let now_ms = arrived_ms.max(self.journal.head().now_ms.saturating_sub(self.limits.ahead_ms));
        match select_on_sale(inventory, self.limits, hold, now_ms) {
            Err(refusal @ Refusal::NotOnSaleYet { .. }) => HoldPreview::Refused(refusal),
            Err(refusal) if means_sold_out(&refusal, inventory) => {
                let mut expired = self.memory.expiries.iter().take_while(|(at_ms, _id)| *at_ms <= arrived_ms);
                if expired.any(|(_at_ms, id)| id.partition() == venue) {
                    HoldPreview::AwaitsExpiry
                } else {
                    HoldPreview::Refused(refusal)
                }
            }
            Ok(_) | Err(_) => HoldPreview::Undecided,
        }
    }
}

/// Returns the hold that a command asks for, and its buyer if the command also places the order.
fn requested_hold(command: &Command) -> Option<(&HoldRequest, Option<&Buyer>)> {
    if let Command::Hold(hold) = command {
        return Some((hold, None));
    }
    if let Command::Buy { hold, buyer, .. } = command {
        return Some((hold, Some(buyer)));
    }
    // The ledger checks the pass after the seats, so a missing or invalid pass does not change a predicted error.
    if let Command::WithPass { hold, purchase, .. } = command {
        return Some((hold, purchase.as_deref().map(|(buyer, _payment)| buyer)));
    }
    None
}

/// A promo code may open a presale or held-back seats, so only the command itself can decide.
fn has_code(hold: &HoldRequest) -> bool {
    hold.options.as_ref().is_some_and(|options| !options.promo_code.trim().is_empty())
}

/// Returns whether a rejection is for lack of seats. Losing particular seats counts only if no others are left.
fn means_sold_out(refusal: &Refusal, inventory: &Inventory) -> bool {
    let has_vacant_seat = || {
        (inventory.first_vacant_row()..inventory.plan.rows.len()).any(|row| inventory.vacant_in_row(row) > 0)
    };
    matches!(refusal, Refusal::NoneSideBySide { .. } | Refusal::AreaFull { .. })
        || (matches!(refusal, Refusal::SeatsTaken { .. }) && !has_vacant_seat())
}
