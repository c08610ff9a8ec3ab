//! Orders that cost nothing. Their buyers can cancel until the start, so that unwanted tickets return to sale.

use marquee_schema::Level;

use crate::hold::Hold;
use crate::levels;
use crate::order::Order;
use crate::order_kind::OrderKind;
use crate::terms::RefundPolicy;

impl Hold {
    /// Returns the policy that the hold's order gets instead of the `offered` one, if the order is free.
    ///
    /// Tickets that a gift card or pass pays for are not free. Exchanges and packages have their own terms, and a seller
    /// who refunds nothing has chosen to keep the deadline.
    #[must_use]
    pub fn free_order_policy(&self, offered: RefundPolicy, level: Level) -> Option<RefundPolicy> {
        let applies = level >= levels::FREE_CANCELLATIONS
            && self.total() == 0
            && self.exchange.is_none()
            && !self.is_package()
            && offered.share_basis_points > 0;
        applies.then_some(RefundPolicy { until_ms_before: 0, ..offered })
    }
}

impl Order {
    /// Returns whether the order is for single tickets that cost nothing, so that there is nothing to refund.
    #[must_use]
    pub fn is_free_of_charge(&self) -> bool {
        self.total == 0 && self.kind() == OrderKind::Tickets
    }
}
