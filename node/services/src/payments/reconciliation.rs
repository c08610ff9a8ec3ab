//! Reconciles a gateway's event history with the ledger.
//!
//! Webhooks can fail for longer than the gateway retries them, for example after a secret changed or while
//! the endpoint was down. The gateway also retains its events for weeks, so reconciliation replays them. An
//! event that the ledger already has changes nothing, and a missing one is applied as if its webhook had
//! arrived. Afterwards, each paid order is looked up at the gateway (`paid_order_check`). Last, all orders
//! are checked for faults that earlier releases left (`legacy_faults`). Payments and refunds that a rollback lost
//! need more than their events (`lost_payments`). Each connected account has its own events, which follow the operator's.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::{GatewayRefundState, PaymentStatus, RefundStatus};
use marquee_ledger::payments::debts::LegacyFault;
use marquee_ledger::{Order, OrderId, OrganizationId};
use marquee_payments::{
    DisputeStatus, EventId, EventKind, GatewayError, GatewayEvent, IntentId, IntentStatus, PaymentRecord,
    RefundStatus as Standing,
};
use marquee_state::partition::Partition;

use super::legacy_faults;
use super::merchants::{Merchant, is_unknown_to_gateway};
use super::paid_order_check::unless_refused;
use crate::outbox::Outbox;
use crate::recovery::lost_payments::{LostPayment, RefundRecovery};
use crate::refunds::{gateway_refunds, matching};

/// The number of events compared concurrently.
const MAX_CONCURRENT_CHECKS: usize = 16;
/// Begins the cursor of a connected account's events. Its organization and the last event, if any, follow.
const ACCOUNT_CURSOR_PREFIX: &str = "account_";
/// Begins the cursor of an account that no organization uses. The length of its id, the id and the last event follow.
const UNLINKED_CURSOR_PREFIX: &str = "unlinked_";

/// The result of reconciling one page.
#[derive(Debug, Default)]
pub struct ReconciliationPage {
    /// The number of events about Marquee's payments.
    pub events: usize,
    /// The number of paid orders looked up at the gateway.
    pub orders: usize,
    /// The differences between the gateway and the ledger.
    pub differences: Vec<Discrepancy>,
    /// The details of those `differences` that are payments without an order.
    pub lost_payments: Vec<LostPayment>,
    /// The orders that a release below feature level 9 left wrong.
    pub legacy_faults: Vec<LegacyFinding>,
    /// The number of items that could not be compared, because the gateway or an order's group did not
    /// respond.
    pub unread: usize,
    /// The connected accounts that could not be compared completely. They also count toward `unread`.
    pub failed_accounts: Vec<String>,
    /// The events that could not be parsed and the lists that the gateway refused, each followed by the reason.
    pub unreadable: Vec<String>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<EventId>,
}

/// A difference between the gateway's records and the ledger.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Discrepancy {
    /// The affected order.
    pub order: OrderId,
    /// The payment at the gateway.
    pub intent: IntentId,
    /// The kind of difference.
    pub kind: DiscrepancyKind,
    /// Whether the ledger has been repaired. If not, the difference needs manual review.
    pub is_mended: bool,
}

/// A fault that a release below feature level 9 left in an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LegacyFinding {
    /// The affected order.
    pub order: OrderId,
    /// The kind of fault.
    pub fault: LegacyFault,
    /// Whether this reconciliation corrected the ledger.
    pub is_repaired: bool,
}

/// Marks an item that could not be compared.
pub(crate) struct LookupError;

/// The kind of a difference between the gateway and the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiscrepancyKind {
    /// The ledger was missing a captured payment.
    Paid,
    /// The ledger was missing a refund.
    Refunded,
    /// The ledger was missing a refund's failure.
    RefundFailed,
    /// The ledger was missing a dispute or its decision.
    Disputed,
    /// The ledger has a payment that the gateway did not capture.
    NotPaid,
    /// The gateway has a different amount for a payment, a dispute or a refund from its dashboard.
    OtherAmount,
    /// The ledger has a paid refund that is missing or pending at the gateway, or has a different amount.
    NotRefunded,
    /// The gateway has paid or is paying a refund that the ledger has as failed, replaced or closed.
    UnexpectedRefund,
    /// The ledger was missing a partial refund that does not name its tickets. The amount is booked, and the tickets
    /// are still valid. It is reported until the operator reopens the venue's sales.
    TicketsUnknown,
}

/// A difference that an event revealed, with the details if it is a lost payment.
type EventFinding = (Discrepancy, Option<LostPayment>);

impl Outbox {
    /// Compares one page of the gateway's events since `since` with the ledger, and repairs the ledger if
    /// `mends` is set. The pages after the last event compare the paid orders placed since `since`, and
    /// the pages after those check all orders for legacy faults.
    ///
    /// # Errors
    /// If the gateway does not return the events of the operator's account.
    #[compile_once]
    pub async fn reconcile(
        &self,
        gateway: &str,
        since: Timestamp,
        after: Option<EventId>,
        mends: bool,
    ) -> Result<ReconciliationPage, GatewayError> {
        if !self.providers().gateways.contains_key(gateway) {
            return Ok(ReconciliationPage::default());
        }
        if let Some(after) = after.as_ref().and_then(|after| after.as_str().parse().ok()) {
            return Ok(self.compare_paid_orders(gateway, after, mends).await);
        }
        if let Some(after) = after.as_ref().and_then(legacy_faults::parse_cursor) {
            return Ok(self.find_legacy_faults(gateway, after, mends).await);
        }
        if let Some((account, after)) = after.as_ref().and_then(parse_unlinked_cursor) {
            return Ok(Box::pin(self.reconcile_unlinked(gateway, account, since, after, mends)).await);
        }
        let accounts = self.payout_accounts(gateway);
        let position = after.as_ref().and_then(parse_account_cursor);
        let current = position.as_ref().map(|(organization, _after)| *organization);
        let mut page = match position {
            None => self.reconcile_events(Merchant::operator(gateway), since, after, mends).await?,
            Some((organization, after)) => match accounts.iter().find(|(id, _payout)| *id == organization) {
                Some((_id, payout)) => {
                    let mut page =
                        self.reconcile_account(gateway, &payout.account, since, after, mends).await;
                    page.next = page.next.map(|next| account_cursor(organization, next.as_str()));
                    page
                }
                None => ReconciliationPage::default(),
            },
        };
        if page.next.is_none() {
            let following = accounts.iter().find(|(id, payout)| payout.is_ready && Some(*id) > current);
            page.next = Some(match following {
                Some((id, _payout)) => account_cursor(*id, ""),
                None => unlinked_cursor("", ""),
            });
        }
        Ok(page)
    }

    /// Compares one page of an account that only the gateway lists. An empty `account` precedes the first one.
    async fn reconcile_unlinked(
        &self,
        gateway: &str,
        account: &str,
        since: Timestamp,
        after: Option<EventId>,
        mends: bool,
    ) -> ReconciliationPage {
        let mut page = ReconciliationPage::default();
        if !account.is_empty() {
            page = self.reconcile_account(gateway, account, since, after, mends).await;
        }
        if let Some(next) = page.next.take() {
            page.next = Some(unlinked_cursor(account, next.as_str()));
            return page;
        }
        let following = match self.unlinked_accounts(gateway).await {
            Ok(accounts) => accounts.into_keys().find(|other| other.as_str() > account),
            // Without Connect, Stripe returns an empty list. A refusal may therefore hide accounts.
            Err(error @ GatewayError::Refused { .. }) => {
                page.unreadable
                    .push(format!("connected accounts: {error}; give the API key read access to accounts"));
                None
            }
            Err(error) => {
                tracing::warn!(%error, "failed to list the gateway's connected accounts; reconcile again");
                page.unread += 1;
                None
            }
        };
        let since_ms = u64::try_from(since.as_millisecond()).unwrap_or(0);
        page.next = Some(match following {
            Some(account) => unlinked_cursor(&account, ""),
            None => EventId::new(OrderId::from_parts(since_ms, 0, 0).to_string()),
        });
        page
    }

    /// Like [`reconcile_events`](Self::reconcile_events), and reports a failure in the page.
    async fn reconcile_account(
        &self,
        gateway: &str,
        account: &str,
        since: Timestamp,
        after: Option<EventId>,
        mends: bool,
    ) -> ReconciliationPage {
        let merchant = Merchant { gateway, account: Some(account) };
        let mut page = match self.reconcile_events(merchant, since, after, mends).await {
            Ok(page) => page,
            Err(error) => {
                tracing::warn!(%account, %error, "failed to list a connected account's events; reconciliation skips it");
                ReconciliationPage { unread: 1, ..ReconciliationPage::default() }
            }
        };
        page.failed_accounts.extend((page.unread > 0).then(|| account.to_owned()));
        page
    }

    /// Compares one page of an account's events. The result's cursor is the gateway's.
    async fn reconcile_events(
        &self,
        merchant: Merchant<'_>,
        since: Timestamp,
        after: Option<EventId>,
        mends: bool,
    ) -> Result<ReconciliationPage, GatewayError> {
        let Some(known) = self.client(merchant) else { return Ok(ReconciliationPage::default()) };
        let page = known.events(since, after).await?;
        let events = page.events.len();
        let compared = stream::iter(page.events).map(|event| self.reconcile_event(merchant, event, mends));
        let compared: Vec<_> = compared.buffered(MAX_CONCURRENT_CHECKS).collect().await;
        let unread = compared.iter().filter(|found| found.is_err()).count();
        // One payment, refund or dispute has several events, so deduplicate.
        let mut differences = BTreeSet::new();
        let mut lost_payments = BTreeMap::new();
        for (difference, lost) in compared.into_iter().filter_map(Result::ok).flatten() {
            lost_payments.extend(lost.map(|lost| (lost.intent.clone(), lost)));
            differences.insert(difference);
        }
        Ok(ReconciliationPage {
            events,
            differences: differences.into_iter().collect(),
            lost_payments: lost_payments.into_values().collect(),
            unread,
            unreadable: page.unreadable,
            next: page.next,
            ..ReconciliationPage::default()
        })
    }

    /// Returns the difference if the ledger is missing an event, after applying the event if `mends` is set.
    async fn reconcile_event(
        &self,
        merchant: Merchant<'_>,
        event: GatewayEvent,
        mends: bool,
    ) -> Result<Option<EventFinding>, LookupError> {
        let Some(known) = self.client(merchant) else { return Ok(None) };
        let own_refund = match &event.kind {
            EventKind::Refund(refund) => {
                let key =
                    refund.key.as_deref().filter(|key| gateway_refunds::parse_idempotency_key(key).is_some());
                key.map(|key| (key, refund.id.as_str()))
            }
            EventKind::Intent(_) | EventKind::Dispute(_) => None,
        };
        let event_kind = discrepancy_kind(&event.kind);
        // A pending refund matters only if it is lost.
        let Some(kind) = event_kind.or_else(|| own_refund.map(|_refund| DiscrepancyKind::Refunded)) else {
            return Ok(None);
        };
        let Some(order) = self.order_of_event(merchant, &event).await? else { return Ok(None) };
        let read = async || {
            self.fetch_order(order).await.map_err(|error| {
                tracing::debug!(%order, %error, "failed to read an order for reconciliation");
                LookupError
            })
        };
        let difference =
            |kind, is_mended| Discrepancy { order, intent: event.intent.clone(), kind, is_mended };
        let Some(stored) = read().await? else {
            let Some(record) = unless_refused(order, known.payment_record(event.intent.clone()).await)?
            else {
                return Ok(merchant.account.is_none().then(|| (difference(kind, false), None)));
            };
            let lost = self.list_payment(merchant, &record).await?.filter(LostPayment::holds_money);
            if lost.is_none() && self.may_have_former_tag(&record).await.map_err(|_failure| LookupError)? {
                return Ok(Some((difference(DiscrepancyKind::Paid, false), None)));
            }
            return Ok(lost.map(|lost| (difference(DiscrepancyKind::Paid, false), Some(lost))));
        };
        if stored.choice.account() != merchant.account {
            return Ok(None);
        }
        let is_lost_refund = own_refund.is_some_and(|(key, name)| {
            matching::find_by_key(&stored, key).is_none() && !stored.has_gateway_entry(name)
        });
        if is_event_recorded(&stored, &event) || (event_kind.is_none() && !is_lost_refund) {
            let is_unclear = own_refund.is_some_and(|(_key, name)| stored.has_gateway_entry(name))
                && Box::pin(self.has_unreviewed_refund(&*known, &stored, &event.intent)).await?;
            return Ok(is_unclear.then(|| (difference(DiscrepancyKind::TicketsUnknown, false), None)));
        }
        let has_unknown_tickets = if !mends {
            false
        } else if let EventKind::Dispute(dispute) = &event.kind {
            self.replay_dispute(merchant, order, &event.intent, dispute.id.clone()).await
        } else if is_lost_refund {
            let recovery = self.recover_refunds(merchant, order, &event.intent).await;
            if matches!(recovery, RefundRecovery::ExchangeRejected(_)) {
                let record =
                    known.payment_record(event.intent.clone()).await.map_err(|_error| LookupError)?;
                let mut lost = self.list_payment(merchant, &record).await?;
                // The buyer may have been changed or erased since the charge.
                if let Some(purchase) = lost.as_mut().and_then(|lost| lost.purchase.as_mut()) {
                    purchase.buyer = stored.buyer;
                }
                return Ok(Some((difference(kind, false), lost)));
            }
            recovery == RefundRecovery::TicketsUnknown
        } else {
            self.handle_gateway_event(merchant, event.clone()).await;
            false
        };
        if has_unknown_tickets {
            return Ok(Some((difference(DiscrepancyKind::TicketsUnknown, false), None)));
        }
        let is_mended = mends && read().await?.is_some_and(|stored| is_event_recorded(&stored, &event));
        Ok(Some((difference(kind, is_mended), None)))
    }

    /// Returns `None` for an event of another shop on the same gateway account.
    pub(super) async fn order_of_event(
        &self,
        merchant: Merchant<'_>,
        event: &GatewayEvent,
    ) -> Result<Option<OrderId>, LookupError> {
        if let Some(order) = event.order.as_deref().and_then(|order| order.parse().ok()) {
            return Ok(Some(order));
        }
        match self.order_for_intent(merchant, &event.intent).await {
            Ok(order) => Ok(order),
            Err(error) if is_unknown_to_gateway(&error) => Ok(None),
            Err(_unavailable) => Err(LookupError),
        }
    }

    /// Describes a payment for the operator, without the data of an erased buyer.
    async fn list_payment(
        &self,
        merchant: Merchant<'_>,
        record: &PaymentRecord,
    ) -> Result<Option<LostPayment>, LookupError> {
        let described = self.describe_payment(merchant, record).await.map_err(|error| {
        tracing::debug!(intent = %record.intent.id, %error, "failed to check the seller of a lost payment");
        LookupError
    })?;
        let Some(mut lost) = described else { return Ok(None) };
        if let Err(error) = self.remove_erased_buyer(&mut lost).await {
            tracing::debug!(order = %lost.order, %error, "failed to check whether a lost order's buyer was erased");
            return Err(LookupError);
        }
        Ok(Some(lost))
    }

    pub(crate) async fn fetch_order(&self, id: OrderId) -> Result<Option<Order>, Failure> {
        let replica = &self.0.replica;
        let context = replica.context();
        let group = context.owning_group(Partition::Venue(id.partition()), replica.id());
        let found = context.query(group, OrdersByIdQuery(vec![id])).await?;
        Ok(found.into_iter().map(|(order, _receipt)| order).next())
    }
}

fn account_cursor(organization: OrganizationId, after: &str) -> EventId {
    EventId::new(format!("{ACCOUNT_CURSOR_PREFIX}{}_{after}", organization.0))
}

fn parse_account_cursor(cursor: &EventId) -> Option<(OrganizationId, Option<EventId>)> {
    let (organization, after) = cursor.as_str().strip_prefix(ACCOUNT_CURSOR_PREFIX)?.split_once('_')?;
    Some((OrganizationId(organization.parse().ok()?), (!after.is_empty()).then(|| EventId::new(after))))
}

fn unlinked_cursor(account: &str, after: &str) -> EventId {
    EventId::new(format!("{UNLINKED_CURSOR_PREFIX}{}_{account}{after}", account.len()))
}

fn parse_unlinked_cursor(cursor: &EventId) -> Option<(&str, Option<EventId>)> {
    let (length, rest) = cursor.as_str().strip_prefix(UNLINKED_CURSOR_PREFIX)?.split_once('_')?;
    let (account, after) = rest.split_at_checked(length.parse().ok()?)?;
    Some((account, (!after.is_empty()).then(|| EventId::new(after))))
}

/// Returns the money movement that an event reports, if any.
const fn discrepancy_kind(kind: &EventKind) -> Option<DiscrepancyKind> {
    match kind {
        EventKind::Intent(IntentStatus::Succeeded) => Some(DiscrepancyKind::Paid),
        EventKind::Intent(_) => None,
        EventKind::Refund(refund) => match refund.status {
            Standing::Pending => None,
            Standing::Succeeded => Some(DiscrepancyKind::Refunded),
            Standing::Failed { .. } => Some(DiscrepancyKind::RefundFailed),
        },
        EventKind::Dispute(dispute) => match dispute.status {
            DisputeStatus::Inquiry => None,
            DisputeStatus::Open | DisputeStatus::Won | DisputeStatus::Lost => Some(DiscrepancyKind::Disputed),
        },
    }
}

/// Returns whether the order already reflects the event or a later state.
pub(super) fn is_event_recorded(order: &Order, event: &GatewayEvent) -> bool {
    let entry = |sought: &str| {
        order.refunds.iter().find_map(|refund| {
            let RefundStatus::AtGateway { name, act } = &refund.status else { return None };
            (name == sought).then_some(*act)
        })
    };
    match &event.kind {
        EventKind::Intent(_) => {
            matches!(order.payment, PaymentStatus::Captured { .. })
                && order.intent.as_deref() == Some(event.intent.as_str())
        }
        EventKind::Refund(refund) => {
            let key = refund.key.as_deref().and_then(gateway_refunds::parse_number_and_epoch);
            let is_in_doubt = key.is_some_and(|(number, _epoch)| order.may_have_paid(number));
            match refund.key.as_deref().and_then(|key| matching::find_by_key(order, key)) {
                Some(known) => match refund.status {
                    Standing::Failed { .. } => {
                        !matches!(known.status, RefundStatus::Requested | RefundStatus::Settled)
                    }
                    // A history that a rollback lost may have sent a held refund.
                    Standing::Succeeded if is_in_doubt || known.status == RefundStatus::Held => false,
                    Standing::Pending | Standing::Succeeded => known.status != RefundStatus::Requested,
                },
                None => match refund.status {
                    Standing::Failed { .. } => {
                        entry(refund.id.as_str()) == Some(GatewayRefundState::RefundFailed)
                    }
                    Standing::Pending | Standing::Succeeded => entry(refund.id.as_str()).is_some(),
                },
            }
        }
        EventKind::Dispute(dispute) => match (entry(dispute.id.as_str()), dispute.status) {
            (Some(_known), DisputeStatus::Open | DisputeStatus::Inquiry) => true,
            (Some(known), DisputeStatus::Lost) => known != GatewayRefundState::Disputed,
            (Some(known), DisputeStatus::Won) => known == GatewayRefundState::DisputeWon,
            (None, _) => false,
        },
    }
}
