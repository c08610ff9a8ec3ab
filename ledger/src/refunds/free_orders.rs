//! Orders that cost nothing. Their buyers can cancel until the start, so that unwanted tickets return to sale.

use marquee_schema::Level;

use crate::catalog::terms::RefundPolicy;
use crate::holds::hold::Hold;
use crate::levels;
use crate::orders::kind::OrderKind;
use crate::orders::order::Order;

impl Hold {
    /// Returns the policy that the hold's order gets instead of the `offered` one, if the order is free.
    ///
    /// Tickets that a gift card or pass pays for are not free. Exchanges and packages have their own terms.
    #[must_use]
    pub fn free_order_policy(&self, offered: RefundPolicy, level: Level) -> Option<RefundPolicy> {
        let is_free = self.total() == 0 && self.exchange.is_none() && !self.is_package();
        until_start(offered, level).filter(|_policy| is_free)
    }
}

impl Order {
    /// Returns whether the order is for single tickets that cost nothing, so that there is nothing to refund.
    #[must_use]
    pub fn is_free_of_charge(&self) -> bool {
        self.total == 0 && self.kind() == OrderKind::Tickets
    }

    /// Returns the policy of this new order if it is free, and replaces free tickets that had the late deadline.
    pub(crate) fn free_exchange_policy(&self, old: &Self, level: Level) -> Option<RefundPolicy> {
        let had_late_deadline = old.has_online_terms() && old.refund_policy.until_ms_before == 0;
        let stays_free = had_late_deadline && old.is_free_of_charge() && self.is_free_of_charge();
        until_start(self.refund_policy, level).filter(|_policy| stays_free)
    }
}

/// A seller who refunds nothing has chosen to keep the deadline.
fn until_start(offered: RefundPolicy, level: Level) -> Option<RefundPolicy> {
    (level >= levels::FREE_CANCELLATIONS && offered.share_basis_points > 0)
        .then_some(RefundPolicy { until_ms_before: 0, ..offered })
}
