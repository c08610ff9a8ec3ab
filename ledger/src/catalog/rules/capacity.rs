//! Changing a performance's [capacity and withheld tickets](crate::catalog::capacity).

use crate::apply::{CommandResult, LedgerEntry};
use crate::catalog::capacity::{CapacityChange, CapacityRefusal};
use crate::change::SellerEvent;
use crate::command::Outcome;
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(crate) fn set_capacity(&mut self, change: &CapacityChange) -> CommandResult {
        let inventory = self.scheduled_inventory(change.performance)?;
        let terms = &inventory.offer.terms;
        if terms.is_undated() {
            return Err(Refusal::UnknownPerformance.into());
        }
        if terms.layout_version != change.layout_version {
            return Err(Refusal::Capacity(CapacityRefusal::UnknownArea).into());
        }
        let counts = change.apply_to(inventory.area_counts()).map_err(Refusal::Capacity)?;
        if counts == inventory.area_counts() {
            return Ok(Outcome::Done);
        }
        // All checks passed; no rejection past this point.
        let now_ms = self.at.now_ms;
        let inventory = self.inventory_mut(change.performance)?;
        for (area, mut count) in (0..=u16::MAX).zip(counts) {
            if count == inventory.area_counts()[usize::from(area)] {
                continue;
            }
            count.set_at_ms = now_ms;
            count.is_overridden = count.capacity != inventory.plan.areas[usize::from(area)].capacity;
            *inventory.area_mut(area) = count;
        }
        inventory.flag_new_seats();
        self.enqueue_webhook_event(SellerEvent::Amended(change.performance))?;
        Ok(Outcome::Done)
    }
}
