//! The limits within which buyers can correct their own e-mail address, with
//! [`Command::CorrectBuyer`](crate::Command::CorrectBuyer).

use crate::command::Secret;
use crate::orders::eligibility::Prohibition;
use crate::orders::history::OrderAction;
use crate::orders::order::{Order, OrderStatus};
use crate::refusal::Refusal;

/// Maximum number of corrections per order.
pub(crate) const MAX_BUYER_CORRECTIONS: usize = 2;
/// Time after an order is placed during which its buyer can correct it, in milliseconds.
pub const BUYER_CORRECTION_WINDOW_MS: u64 = 3_600_000;

impl Order {
    /// Checks whether the buyer can correct the e-mail address at `now_ms`.
    ///
    /// # Errors
    /// If the order is not booked, its corrections are used up, or only staff can still change its buyer.
    pub fn check_buyer_correction(&self, now_ms: u64) -> Result<(), Refusal> {
        if self.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked);
        }
        // Staff may have given the order to someone else, and the first buyer must not take it back.
        let is_changed_by_staff = self.remarks().any(|(_at_ms, remark)| {
            matches!(remark.action, OrderAction::BuyerChanged { .. }) && remark.by.is_some()
        });
        let is_late = now_ms.saturating_sub(self.placed_at_ms) >= BUYER_CORRECTION_WINDOW_MS;
        if is_late || is_changed_by_staff {
            return Err(Refusal::Prohibited(Prohibition::WrongParty));
        }
        if self.former_secrets().count() >= MAX_BUYER_CORRECTIONS {
            return Err(Refusal::HistoryFull);
        }
        Ok(())
    }

    /// Returns whether a change of this order's buyer covers `other`, an order of the same purchase. The orders of a
    /// checkout change together with those that a seat move made of them, and the order of an exchange changes alone.
    #[must_use]
    pub fn changes_buyer_of(&self, other: &Self) -> bool {
        let is_moved = (self.is_seat_move() || other.is_seat_move()) && self.secret == other.secret;
        other.id == self.id || (self.may_be_in_basket() && other.replacement().is_none()) || is_moved
    }

    /// Returns whether `secret` is the order's secret, or was until the buyer changed.
    #[must_use]
    pub fn has_or_had_secret(&self, secret: Secret) -> bool {
        self.secret == secret || self.former_secrets().any(|former| former == secret)
    }
}
