//! An order's history: who did what to it.
//!
//! The history consists of the order's [refunds](crate::orders::order::Refund) and [remarks](AuditRemark). From feature
//! level 9 on, each names its [`Actor`]. Scans are stored with the door's records instead, because a scan does not
//! change the order.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::ids::{AccountId, OrderId, TillId};
use crate::orders::order::{Order, RefundId};

/// Maximum number of times that an order's buyer can be changed.
pub const MAX_BUYER_CHANGES: usize = 50;
/// Number of remarks at which an order starts to reject ticket transfers.
pub const MAX_REMARKS_FOR_TRANSFERS: usize = 1_000;
/// Number of remarks at which an order starts to reject reprints, door notes and invoice payments. It is higher
/// than the limit for transfers, so that ticket holders cannot lock staff out.
pub(crate) const MAX_REMARKS: usize = 2_000;

/// The person or system that changed an order.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Actor {
    /// The order's buyer.
    #[stored(since = 9)]
    Buyer,
    /// The holder or recipient of a transferred ticket.
    #[stored(since = 9)]
    Holder,
    /// An organizer, support agent or operator.
    #[stored(since = 9)]
    Account(AccountId),
    /// A box office clerk.
    #[stored(since = 9, fields = 2)]
    Clerk {
        /// The clerk's name.
        name: String,
        /// The till and receipt number, if the action produced a receipt.
        receipt: Option<(TillId, u64)>,
    },
    /// The reseller with this name.
    #[stored(since = 9)]
    Reseller(String),
    /// The payment gateway or the buyer's bank.
    #[stored(since = 9)]
    Gateway,
    /// Marquee itself, for example when it processes a canceled performance.
    #[stored(since = 9)]
    System,
}

/// An audit remark: an action taken on an order, with its reason and actor.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct AuditRemark {
    /// The action taken.
    #[serde(rename = "deed")]
    pub action: OrderAction,
    /// Free-text reason for the action.
    pub reason: String,
    /// The acting account, if it was a user other than the buyer.
    pub by: Option<AccountId>,
    /// The actor who made the change. `None` below feature level 9.
    #[stored(since = 9)]
    #[serde(default)]
    pub actor: Option<Actor>,
}

/// An action on an order that no entry in its refunds describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OrderAction {
    /// Tickets were cancelled without a refund.
    #[stored(since = 6, fields = 1)]
    Cancelled {
        /// Number of cancelled tickets.
        tickets: u16,
    },
    /// The buyer's name or e-mail address was changed.
    #[stored(since = 6, fields = 1)]
    BuyerChanged {
        /// The order's secret before the change.
        former: Secret,
    },
    /// A clerk or reseller sold the order, or an account imported it.
    #[stored(since = 9)]
    Sold,
    /// A till printed the tickets, for pickup or as a reprint.
    #[stored(since = 9)]
    Printed,
    /// A till paid out this amount, in minor units.
    #[stored(since = 9)]
    PaidOut(i64),
    /// Tickets that had been used for entry were canceled.
    #[stored(since = 9, fields = 2)]
    UsedTicketsReturned {
        /// Number of used tickets.
        tickets: u16,
        /// Whether their seats went back on sale.
        are_seats_freed: bool,
    },
    /// The ticket at this index was offered to another person.
    #[stored(since = 9)]
    TransferOffered(u8),
    /// The offer of the ticket at this index was accepted.
    #[stored(since = 9)]
    TransferAccepted(u8),
    /// The offer of the ticket at this index was withdrawn.
    #[stored(since = 9)]
    TransferWithdrawn(u8),
    /// The order's door note changed. The remark's reason is the new text.
    #[stored(since = 9, fields = 1)]
    DoorNoteChanged {
        /// Whether the order's tickets are denied entry from now on.
        is_blocked: bool,
    },
    /// The buyer confirmed attendance after a rescheduling.
    #[stored(since = 9)]
    AttendanceConfirmed,
    /// The guest order was linked to the buyer's account.
    #[stored(since = 9)]
    LinkedToAccount,
    /// The gateway reported that this refund failed. The remark's reason is the gateway's message.
    #[stored(since = 9)]
    RefundFailed(RefundId),
    /// This refund was paid without the gateway or a till.
    #[stored(since = 9)]
    RefundPaidOtherwise(RefundId),
    /// This refund was written off.
    #[stored(since = 9)]
    RefundWrittenOff(RefundId),
    /// A payment of this amount, in minor units, was recorded for the order's invoice.
    /// From feature level 20 on, a negative amount reverses earlier payments.
    #[stored(since = 9)]
    InvoicePaid(i64),
    /// This unpaid amount of the order's invoice, in minor units, was written off.
    #[stored(since = 9)]
    InvoiceWrittenOff(i64),
    /// The buyer was asked for a bank transfer. The remark's reason is the seller's bank details.
    #[stored(since = 12, fields = 1)]
    PaymentRequested {
        /// The due date, in Unix milliseconds.
        due_at_ms: u64,
    },
    /// An organizer issued the order's tickets as comps.
    #[stored(since = 12)]
    Comped,
    /// A chargeback was reversed, and this number of tickets became valid again.
    #[stored(since = 9)]
    TicketsReissued(u16),
    /// Tickets were exchanged for those of this later order.
    #[stored(since = 12)]
    ExchangedFor(OrderId),
    /// The order's tickets replaced those of this earlier order.
    #[stored(since = 12)]
    ExchangedFrom(OrderId),
    /// A part of a refund was drawn from the payment of another order of the purchase.
    #[stored(since = 12, fields = 2)]
    RefundedThrough {
        /// The order whose refunds list that part.
        order: OrderId,
        /// Amount in minor units.
        amount: i64,
    },
    /// The buyer's marketing consent was withdrawn.
    #[stored(since = 11)]
    MarketingConsentWithdrawn,
}

impl Actor {
    /// Returns the account that acted on somebody else's order, if any.
    #[must_use]
    pub const fn account(&self) -> Option<AccountId> {
        if let Self::Account(account) = self { Some(*account) } else { None }
    }
}

impl Order {
    /// Returns the order's audit remarks with their timestamps.
    pub fn remarks(&self) -> impl Iterator<Item = (u64, &AuditRemark)> {
        self.postings.iter().filter_map(|posting| Some((posting.at_ms, posting.remark.as_ref()?)))
    }

    /// Returns the clerk or reseller who sold the order, or the account that imported it.
    /// `None` for an online order, and below feature level 9.
    #[must_use]
    pub fn sold_by(&self) -> Option<&Actor> {
        let (_at_ms, sale) =
            self.remarks().next().filter(|(_at_ms, remark)| remark.action == OrderAction::Sold)?;
        sale.actor.as_ref()
    }

    /// Returns the secret that the order was placed with. It identifies the purchase even if the order id or
    /// the buyer has changed.
    #[must_use]
    pub fn original_secret(&self) -> Secret {
        self.retired_secret().or_else(|| self.former_secrets().next()).unwrap_or(self.secret)
    }

    /// Returns the secret that each change of the buyer replaced, oldest first.
    pub(crate) fn former_secrets(&self) -> impl Iterator<Item = Secret> {
        self.remarks().filter_map(|(_at_ms, remark)| {
            if let OrderAction::BuyerChanged { former } = remark.action { Some(former) } else { None }
        })
    }

    /// Returns whether the ticket at `index` may have got a new code since a till issued this receipt at
    /// `issued_at_ms`. Printing that receipt again must not disclose the new code.
    #[must_use]
    pub fn has_new_code_since(&self, index: usize, receipt: (TillId, u64), issued_at_ms: u64) -> bool {
        let is_receipt = |remark: &AuditRemark| matches!(remark.actor, Some(Actor::Clerk { receipt: Some(issued), .. }) if issued == receipt);
        if !self.remarks().any(|(_at_ms, remark)| is_receipt(remark)) {
            // The receipt predates feature level 9, when transfers left no remark.
            let is_transferred = self.tickets.get(index).is_some_and(|ticket| ticket.transferred.is_some());
            let mut later = self.remarks().filter(|(at_ms, _remark)| *at_ms >= issued_at_ms);
            return is_transferred || later.any(|(_at_ms, remark)| remark.action.replaces_code(index));
        }
        let mut later = self.remarks().skip_while(|(_at_ms, remark)| !is_receipt(remark));
        later.any(|(_at_ms, remark)| remark.action.replaces_code(index))
    }
}

impl OrderAction {
    fn replaces_code(self, index: usize) -> bool {
        match self {
            Self::BuyerChanged { .. } | Self::TicketsReissued(_) => true,
            Self::TransferOffered(ticket)
            | Self::TransferAccepted(ticket)
            | Self::TransferWithdrawn(ticket) => usize::from(ticket) == index,
            Self::Cancelled { .. }
            | Self::Sold
            | Self::ExchangedFor(_)
            | Self::ExchangedFrom(_)
            | Self::RefundedThrough { .. }
            | Self::Printed
            | Self::PaidOut(_)
            | Self::UsedTicketsReturned { .. }
            | Self::DoorNoteChanged { .. }
            | Self::AttendanceConfirmed
            | Self::LinkedToAccount
            | Self::MarketingConsentWithdrawn
            | Self::RefundFailed(_)
            | Self::RefundPaidOtherwise(_)
            | Self::RefundWrittenOff(_)
            | Self::InvoicePaid(_)
            | Self::PaymentRequested { .. }
            | Self::Comped
            | Self::InvoiceWrittenOff(_) => false,
        }
    }
}
