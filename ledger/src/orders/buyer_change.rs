//! The two kinds of [`BuyerChange`], and the data that each deletes.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::BuyerChange;
use crate::orders::order::Buyer;

/// Whether the buyer stays the same person. Both kinds replace the order's link and ticket codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum BuyerChangeKind {
    /// The order keeps all data, and marketing consent moves to the new e-mail address.
    #[stored(since = 23, fields = 1)]
    Correction {
        /// Whether other purchases have the old name and e-mail address, so that the customer must keep those too. Only
        /// the sales index finds them.
        has_other_purchases: bool,
    },
    /// The order goes to another person, and loses the former buyer's data. A donation keeps its
    /// [donor](crate::accounting::donors).
    #[stored(since = 23)]
    Handover,
}

impl BuyerChangeKind {
    /// The correction of a buyer who has no other purchases.
    pub const CORRECTION: Self = Self::Correction { has_other_purchases: false };
}

/// The effects of a change on one order.
#[derive(Debug, Clone, Copy)]
pub struct BuyerChangeEffects {
    /// Deletes the answers and the billing address, and hides the issued invoices from the new buyer.
    pub deletes_details: bool,
    /// Removes the order from its customer, with the phone number, postal address and note.
    pub deletes_contact: bool,
    /// Deletes the names on the tickets that were not transferred.
    pub deletes_names: bool,
    /// Deletes the choice about marketing.
    pub deletes_consent: bool,
    /// Replaces or hides the codes of the order's gift cards and passes.
    pub replaces_card_codes: bool,
}

impl BuyerChange {
    /// Returns the effects on an order that has the buyer `former`.
    #[must_use]
    pub fn effects(&self, former: &Buyer) -> BuyerChangeEffects {
        let changes_email = !former.email.eq_ignore_ascii_case(&self.buyer.email);
        if let Some(kind) = self.kind {
            let is_handover = kind == BuyerChangeKind::Handover;
            return BuyerChangeEffects {
                deletes_details: is_handover,
                deletes_contact: is_handover,
                deletes_names: is_handover,
                deletes_consent: is_handover,
                replaces_card_codes: is_handover || changes_email,
            };
        }
        let may_be_handover = changes_email && self.by.is_some();
        let changes_name = former.name != self.buyer.name;
        BuyerChangeEffects {
            deletes_details: may_be_handover,
            deletes_contact: may_be_handover && (changes_name || !former.email.is_empty()),
            deletes_names: may_be_handover && changes_name,
            deletes_consent: changes_email,
            replaces_card_codes: changes_email,
        }
    }
}
