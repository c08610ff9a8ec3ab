//! Erasure of personal data: whose data [`Anonymise`](crate::Command::Anonymise) removes, and what defers it.
//!
//! A request erases its person from every order of the purchase, except for the [`RetainedData`]. While there is any,
//! the request is stored as a [`DeferredErasure`], and the leader submits it again when more can be erased. Below
//! feature level 13, an [`ErasureObstacle`] leaves the whole order unchanged.
//! No type here contains personal data, so requests can be archived and replayed.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounting::documents::{read_document, read_order_documents};
use crate::box_office::till::{INVOICE_METHOD, Receipt};
use crate::catalog::terms::PerformanceStatus;
use crate::ids::{AccountId, GROUP_PARTITION_FLAG, OfficeId, OrderId, PerformanceId, TillId};
use crate::money::Purchase;
use crate::orders::eligibility::DisputeState;
use crate::orders::history::OrderAction;
use crate::orders::order::{Buyer, Order, OrderStatus};
use crate::recovery::rollback::office_partitions;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;
use crate::store::tables::PerformanceRecord;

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

/// The parts of a buyer's data that an erasure retains temporarily.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 3)]
pub struct RetainedData {
    /// The name and e-mail address, until a payment, dispute or refund is settled.
    pub contact: bool,
    /// The recipient on issued invoices and their till receipts, until the legal period ends.
    pub invoice_recipient: bool,
    /// The hashes under which the tickets count toward the ticket limit, until the sale ends.
    pub ticket_count: bool,
}

/// The orders that exchanges created for a purchase. Those that were never paid have a copy of the buyer too, but no
/// other order links to them.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 13)]
pub(crate) struct ExchangeOrders(pub(crate) Vec<OrderId>);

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

impl DeferredErasure {
    /// Erases the data that is retained of a buyer whom the order no longer has. It selects no current buyer.
    pub(crate) const FORMER_BUYER: Self =
        Self { account: None, scope: ErasureScope::Buyer { changes: u32::MAX } };
}

/// Returns whether a document that names a former buyer of the order is within its legal period.
pub(crate) fn must_keep_former_recipient(
    rows: &impl OfficeRows,
    order: OrderId,
    invoices_before_ms: u64,
) -> Result<bool, FatalError> {
    for number in read_order_documents(rows, order)?.into_iter().flat_map(|known| known.numbers) {
        let document = read_document(rows, number)?;
        if document.names_former_buyer
            && !document.recipient.is_empty()
            && document.issued_at_ms >= invoices_before_ms
        {
            return Ok(true);
        }
    }
    Ok(false)
}

impl RetainedData {
    /// Returns the stable names of the retained parts, as used in the API.
    #[must_use]
    pub fn names(self) -> Vec<&'static str> {
        let parts = [
            (self.contact, "contact"),
            (self.invoice_recipient, "invoice_recipient"),
            (self.ticket_count, "ticket_count"),
        ];
        parts.into_iter().filter_map(|(is_retained, name)| is_retained.then_some(name)).collect()
    }

    /// Returns the parts that either value retains.
    #[must_use]
    pub const fn union(self, other: Self) -> Self {
        Self {
            contact: self.contact || other.contact,
            invoice_recipient: self.invoice_recipient || other.invoice_recipient,
            ticket_count: self.ticket_count || other.ticket_count,
        }
    }

    /// `sale` is the order's performance, or `None` if no count is to be kept.
    pub(crate) fn of(
        order: &Order,
        has_named_document: bool,
        sale: Option<&PerformanceRecord>,
        invoices_before_ms: u64,
        now_ms: u64,
    ) -> Self {
        let is_on_sale = sale.is_some_and(|sale| {
            sale.status == PerformanceStatus::Scheduled && now_ms < sale.terms.sales_end_ms()
        });
        // A late payment can still book an order that has expired or was declined.
        let has_ended = matches!(order.status, OrderStatus::Cancelled | OrderStatus::Unfulfilled);
        Self {
            contact: order.buyer.is_identified() && order.erasure_obstacle(u64::MAX).is_some(),
            invoice_recipient: has_named_document
                || (order.is_invoice() && order.placed_at_ms >= invoices_before_ms),
            ticket_count: is_on_sale && !has_ended && !order.customers.is_empty(),
        }
    }
}

/// Returns whether a request concerns the order's current buyer.
pub(crate) fn selects_buyer(order: &Order, account: Option<AccountId>, scope: ErasureScope) -> bool {
    match scope {
        ErasureScope::Account => account.is_none() || order.buyer.account == account,
        ErasureScope::Buyer { changes } => order.buyer_changes() == changes,
        ErasureScope::Holder { .. } | ErasureScope::Recipient { .. } => false,
        ErasureScope::Expired => true,
    }
}

impl Buyer {
    pub(crate) const fn is_identified(&self) -> bool {
        self.account.is_some() || !self.email.is_empty() || !self.name.is_empty()
    }

    /// Returns whether erasing this buyer also erases `other` from another order of the purchase.
    fn covers(&self, other: &Self) -> bool {
        if other.account.is_some() {
            return other.account == self.account;
        }
        other.email.eq_ignore_ascii_case(&self.email) && (!self.email.is_empty() || other.name == self.name)
    }
}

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

    /// Returns whether the order ended without a payment. It still names its buyer.
    #[must_use]
    pub const fn is_unpaid_attempt(&self) -> bool {
        matches!(self.status, OrderStatus::Declined | OrderStatus::Expired)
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
            ticket
                .transferred
                .iter()
                .flat_map(|transferred| [&transferred.holder, &transferred.from])
                .chain(&ticket.offered)
        });
        std::iter::once(&self.buyer).chain(transfers)
    }

    /// Like [`purchase_id`](Self::purchase_id), but also for an exchange that was not completed.
    pub(crate) fn first_order(&self) -> OrderId {
        self.purchase.as_ref().map_or(self.id, |part| part.first_order)
    }

    /// Returns the purchase's other orders that have the same buyer.
    pub(crate) fn copies_of_buyer(
        &self,
        rows: Option<&impl OfficeRows>,
        load: impl Fn(OrderId) -> Result<Option<Self>, FatalError>,
    ) -> Result<Vec<Self>, FatalError> {
        let mut pending: Vec<OrderId> = Vec::new();
        if let Some(rows) = rows {
            let office = self.performance.office().0;
            if self.purchase.is_some()
                && let Some(purchase) = rows.one::<Purchase>(office, self.first_order().0)?
            {
                pending.extend(purchase.accounts.iter().map(|account| account.order));
            }
            pending.extend(rows.one::<ExchangeOrders>(office, self.first_order().0)?.unwrap_or_default().0);
        }
        pending.push(self.first_order());
        let mut seen = BTreeSet::new();
        let mut copies = Vec::new();
        while let Some(id) = pending.pop() {
            if seen.insert(id)
                && let Some(order) = load(id)?
            {
                pending.extend(order.successors().iter().map(|successor| successor.order));
                if id != self.id && self.buyer.covers(&order.buyer) {
                    copies.push(order);
                }
            }
        }
        Ok(copies)
    }

    pub(crate) fn accepted_transfers(&self, ticket: u8) -> u32 {
        let accepted =
            self.remarks().filter(|(_at_ms, remark)| remark.action == OrderAction::TransferAccepted(ticket));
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
    /// Returns the other orders of a purchase from which erasing this order's buyer removes that person too.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders_erased_with(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        order.copies_of_buyer(self.open_office_table()?, |id| self.order(id))
    }

    /// Returns the data that stays if the buyer is erased at `now_ms`, from feature level 13 on.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn retained_data(
        &self,
        order: &Order,
        invoices_before_ms: u64,
        now_ms: u64,
    ) -> Result<RetainedData, FatalError> {
        let documents = self.with_office_table(|rows| read_order_documents(rows, order.id))?;
        let is_named = documents.is_some_and(|known| known.must_keep_recipient(invoices_before_ms));
        let sale = self.performance_record(order.performance)?;
        Ok(RetainedData::of(order, is_named, sale.as_deref(), invoices_before_ms, now_ms))
    }

    /// Returns whether repeating an order's deferred requests would erase more or end them, from feature level 13 on.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn is_erasure_due(
        &self,
        order: &Order,
        invoices_before_ms: u64,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let retained = self.retained_data(order, invoices_before_ms, now_ms)?;
        let has_expired_count = !retained.ticket_count && !order.customers.is_empty();
        let requests: Option<DeferredErasures> =
            self.read_office_record(order.performance.office().0, order.id.0)?;
        let requests = requests.unwrap_or_default().0;
        if requests.contains(&DeferredErasure::FORMER_BUYER) {
            let is_named = self
                .with_office_table(|rows| must_keep_former_recipient(rows, order.id, invoices_before_ms))?;
            let former = RetainedData::of(order, is_named, None, invoices_before_ms, now_ms);
            let is_due = has_expired_count || !(retained.ticket_count || former.invoice_recipient);
            if is_due || requests.len() == 1 {
                return Ok(is_due);
            }
        }
        Ok(retained == RetainedData::default()
            || order.details.is_some()
            || (!retained.contact && (order.buyer.is_identified() || has_expired_count)))
    }

    /// Returns the venues that may have tills or deferred requests, with one lookup for each.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn venues_with_office_records(&self) -> Result<BTreeSet<u32>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(BTreeSet::new()) };
        let mut venues = office_partitions(rows)?;
        venues.retain(|partition| partition & GROUP_PARTITION_FLAG == 0);
        Ok(venues)
    }

    /// Returns the deferred requests of one order.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn deferred_erasures_of(&self, order: OrderId) -> Result<Vec<DeferredErasure>, FatalError> {
        let office = OfficeId::for_venue(order.partition());
        Ok(self.read_office_record::<DeferredErasures>(office.0, order.0)?.unwrap_or_default().0)
    }

    /// Returns whether a deferred erasure concerns the order's buyer.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn is_erasure_requested(&self, order: &Order) -> Result<bool, FatalError> {
        let requests = self.deferred_erasures_of(order.id)?;
        Ok(requests.iter().any(|request| selects_buyer(order, request.account, request.scope)))
    }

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
        let office = OfficeId::for_venue(venue);
        let first = after.map_or(0, |order| order.0.saturating_add(1));
        if !self.has_office_records::<DeferredErasures>(office.0)? {
            return Ok(Vec::new());
        }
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
