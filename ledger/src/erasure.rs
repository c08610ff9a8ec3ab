//! Erasure of personal data: whose data [`Anonymise`](crate::Command::Anonymise) removes, and what defers it.
//!
//! The buyer's data stays while the order has unsettled money or is an invoice within its legal period. The request is
//! then stored as a [`DeferredErasure`], the order is left unchanged, and the leader submits the request again later.
//! No type here contains personal data, so requests can be archived and replayed.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::error::FatalError;
use crate::history::OrderAction;
use crate::ids::{AccountId, OfficeId, OrderId, PerformanceId, TillId};
use crate::office::rows::OfficeRows;
use crate::office::till::{INVOICE_METHOD, Receipt};
use crate::order::{Buyer, Order, OrderStatus};
use crate::read::Reader;
use crate::rules::DisputeState;

/// The shortest retention period, in milliseconds. No order that is younger can have expired.
pub(crate) const RETENTION_MIN_MS: u64 = 24 * 3_600_000;

/// The terms of an erasure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 2)]
pub struct Erasure {
    /// The person whose data is erased.
    pub scope: ErasureScope,
    /// Invoices issued before this time have outlived their legal period. In Unix milliseconds; 0 keeps them all.
    pub invoices_before_ms: u64,
}

/// The person whose data is erased. The counters keep a deferred or replayed request from erasing
/// anybody else, such as the earlier holder in a restored order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ErasureScope {
    /// The command's account, as buyer or ticket holder. Everyone, if the command names no account.
    #[stored(since = 10)]
    Account,
    /// The buyer.
    #[stored(since = 10, fields = 1)]
    Buyer {
        /// Number of times that the buyer had been changed at the time of the request.
        changes: u32,
    },
    /// The holder of a transferred ticket.
    #[stored(since = 10, fields = 2)]
    Holder {
        /// Index of the ticket in the order.
        ticket: u8,
        /// Number of recorded transfers of the ticket at the time of the request. Unlike the serial, it changes only
        /// with the holder.
        transfers: u32,
    },
    /// The recipient of a pending transfer.
    #[stored(since = 10, fields = 2)]
    Recipient {
        /// Index of the ticket in the order.
        ticket: u8,
        /// The ticket's serial at the time of the request.
        serial: u32,
    },
    /// Everyone, because the retention period has ended. Advances the performance's retention cursor, so a
    /// performance's orders must be submitted in ascending order, without gaps.
    #[stored(since = 10)]
    Expired,
}

/// The reason why a buyer's data cannot be erased yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErasureObstacle {
    /// The payment is pending, or the invoice is unpaid.
    Payment,
    /// The bank has not decided a dispute.
    Dispute,
    /// A refund is still owed.
    Refund,
    /// The order is an invoice within its legal period.
    Invoice,
}

/// A request that waits for an [`ErasureObstacle`] to end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 2)]
pub struct DeferredErasure {
    /// The deleted account, if the scope is [`ErasureScope::Account`].
    pub account: Option<AccountId>,
    /// The person whose data is erased.
    pub scope: ErasureScope,
}

/// An order's deferred requests, without duplicates.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 10)]
pub(crate) struct DeferredErasures(pub(crate) Vec<DeferredErasure>);

/// The order up to which a performance's expired orders are erased or deferred.
#[derive(Stored, Deserialize)]
#[stored(since = 10)]
pub(crate) struct RetentionCursor(pub(crate) OrderId);

impl ErasureObstacle {
    /// Returns the stable name used in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Payment => "payment",
            Self::Dispute => "dispute",
            Self::Refund => "refund",
            Self::Invoice => "invoice",
        }
    }
}

impl Order {
    /// Returns the reason why the buyer's data must stay, if any. See [`Erasure::invoices_before_ms`].
    #[must_use]
    pub fn erasure_obstacle(&self, invoices_before_ms: u64) -> Option<ErasureObstacle> {
        let mut statuses = self.refunds.iter().map(|refund| &refund.status);
        if self.is_invoice() && self.placed_at_ms >= invoices_before_ms {
            Some(ErasureObstacle::Invoice)
        } else if self.status == OrderStatus::AwaitingPayment
            || self.charge_task.is_some()
            || self.receivable() > 0
        {
            Some(ErasureObstacle::Payment)
        } else if self.dispute_state() == DisputeState::Open {
            Some(ErasureObstacle::Dispute)
        } else if statuses.any(|status| status.is_owed()) || !self.debts().is_empty() {
            Some(ErasureObstacle::Refund)
        } else {
            None
        }
    }

    /// Returns the scope that erases the current buyer.
    #[must_use]
    pub fn buyer_erasure_scope(&self) -> ErasureScope {
        ErasureScope::Buyer { changes: self.buyer_changes() }
    }

    /// Returns the scope that erases the current holder of the transferred ticket at this index.
    #[must_use]
    pub fn holder_erasure_scope(&self, ticket: u8) -> ErasureScope {
        ErasureScope::Holder { ticket, transfers: self.accepted_transfers(ticket) }
    }

    /// Returns the buyer, and the holders, senders and recipients of transferred tickets.
    pub fn people(&self) -> impl Iterator<Item = &Buyer> {
        let transfers = self.tickets.iter().flat_map(|ticket| {
            ticket.gift.iter().flat_map(|gift| [&gift.holder, &gift.from]).chain(&ticket.offered)
        });
        std::iter::once(&self.buyer).chain(transfers)
    }

    pub(crate) fn accepted_transfers(&self, ticket: u8) -> u32 {
        let accepted =
            self.remarks().filter(|(_at_ms, remark)| remark.deed == OrderAction::TransferAccepted(ticket));
        u32::try_from(accepted.count()).unwrap_or(u32::MAX)
    }

    pub(crate) fn buyer_changes(&self) -> u32 {
        u32::try_from(self.former_secrets().count()).unwrap_or(u32::MAX)
    }

    /// Unlike [`is_on_invoice`](Self::is_on_invoice), includes invoices from below feature level 9.
    pub(crate) fn is_invoice(&self) -> bool {
        self.is_paid_at_counter() && self.choice.method == INVOICE_METHOD
    }
}

impl Reader<'_> {
    /// Returns the deferred requests of up to `limit` of a venue's orders, starting after the order `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn deferred_erasures(
        &self,
        venue: u32,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<(OrderId, Vec<DeferredErasure>)>, FatalError> {
        let (office, first) =
            (OfficeId::for_venue(venue), after.map_or(0, |order| order.0.saturating_add(1)));
        let rows = self.with_office_table(|rows| rows.some::<DeferredErasures>(office.0, first, limit))?;
        Ok(rows.into_iter().map(|(order, requests)| (OrderId(order), requests.0)).collect())
    }

    /// Returns up to `limit` orders of a performance that [`ErasureScope::Expired`] has yet to process.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn retained_orders(
        &self,
        performance: PerformanceId,
        limit: usize,
    ) -> Result<Vec<Order>, FatalError> {
        let cursor = self.read_office_record::<RetentionCursor>(performance.0, 0)?;
        self.performance_orders(performance, cursor.map(|cursor| cursor.0), limit)
    }

    /// Returns up to `limit` receipts of a till in ascending order, starting at number `first`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn receipts_from(&self, till: TillId, first: u64, limit: usize) -> Result<Vec<Receipt>, FatalError> {
        let rows = self.with_office_table(|rows| rows.some::<Receipt>(till.0, first.into(), limit))?;
        Ok(rows.into_iter().map(|(_number, receipt)| receipt).collect())
    }
}
