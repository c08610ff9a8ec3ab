//! Forwards webhook events to the shard of the organizer's account.
//!
//! As with notifications, each event's id is derived from its cause, so forwarding it twice delivers it once,
//! and an unresponsive shard blocks no others. The organizer of a booking is looked up in the catalog at the
//! time of forwarding.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_cluster::queries::Ask as _;
use marquee_cluster::queries::webhooks::KindsWanted;
use marquee_cluster::replica::Failure;
use marquee_ledger::change::{Notice, Report};
use marquee_ledger::order::{PaymentStatus, RefundId};
use marquee_ledger::{AccountId, EventId, Money, Order, OrderId, PerformanceId};
use marquee_state::catalog::CatalogCopy;
use marquee_state::levels;
use marquee_state::partition::Partition;
use marquee_state::webhooks::{Command, DeliveryId, Happening, Kind, Kinds};

use super::Outbox;
use super::notices::{Noticed, Said};
use crate::telling::{ANSWER_MAX, Silence};

type Told = (DeliveryId, Happening);

/// The account whose endpoints receive a webhook event.
enum Seller {
    /// The organizer's account.
    Account(AccountId),
    /// No account, because the performance no longer exists.
    Nobody,
    /// Not known yet, because this node's catalog is behind.
    Unknown,
}

impl Outbox {
    /// Queues webhook events for the sellers' endpoints. Returns the numbers of the tasks to retry.
    pub(super) async fn tell_programs<'n>(
        &self,
        some: impl Iterator<Item = &'n Noticed>,
        orders: &BTreeMap<OrderId, Order>,
        silence: &Silence,
    ) -> BTreeSet<u64> {
        let (mut left, mut by_account) =
            (BTreeSet::new(), BTreeMap::<AccountId, (Vec<u64>, Vec<Told>)>::new());
        let now_ms = self.0.replica.now_ms();
        for noticed in some {
            let copy = self.0.replica.catalog_copy();
            let Some((seller, told)) = told(noticed, orders, copy, now_ms) else { continue };
            match seller {
                Seller::Account(account) => {
                    let (tasks, all) = by_account.entry(account).or_default();
                    tasks.push(noticed.number);
                    all.push(told);
                }
                Seller::Nobody => {}
                Seller::Unknown => _ = left.insert(noticed.number),
            }
        }
        let asked = by_account.into_iter().map(|(account, (tasks, told))| {
            let is_silent = silence.has(account.partition());
            async move {
                let telling = tokio::time::timeout(ANSWER_MAX, self.tell_account(account, told));
                let is_told = !is_silent && matches!(telling.await, Ok(Ok(())));
                (account, tasks, is_told)
            }
        });
        for (account, tasks, is_told) in join_all(asked).await {
            if !is_told {
                silence.note(account.partition());
                left.extend(tasks);
            }
        }
        left
    }

    /// Queues the events to which an account's endpoints subscribe.
    async fn tell_account(&self, account: AccountId, mut told: Vec<Told>) -> Result<(), Failure> {
        let wanted = self.kinds_wanted(account).await?;
        told.retain(|(_id, happening)| wanted.has(happening.kind));
        if told.is_empty() {
            return Ok(());
        }
        if let Err(refusal) = self.0.replica.webhooks(Command::Tell { account, told }).await? {
            tracing::error!(%account, %refusal, "queuing an organizer's webhook events was rejected; dropping them");
        }
        Ok(())
    }

    /// Returns the event types to which an account's endpoints subscribe. Most organizers have no endpoints,
    /// and this read is cheaper than a needless write.
    async fn kinds_wanted(&self, account: AccountId) -> Result<Kinds, Failure> {
        let replica = &self.0.replica;
        let group = replica.context().group(Partition::Shard(account.partition()), replica.id());
        if let Some(home) = replica.context().replica(group).filter(|known| known.is_home()) {
            return KindsWanted(account).read(&home, &home.snapshot()?);
        }
        match replica.context().query(group, KindsWanted(account)).await {
            // Older nodes do not support this query, and their groups have no endpoints.
            Err(failure) => match replica.status_of(group).await {
                Ok(status) if status.level < levels::WEBHOOKS => Ok(Kinds::default()),
                _ => Err(failure),
            },
            answered => answered,
        }
    }
}

/// Returns the webhook event for a notification and its seller, or `None` if the notification has no webhook.
fn told(
    noticed: &Noticed,
    orders: &BTreeMap<OrderId, Order>,
    copy: &CatalogCopy,
    now_ms: u64,
) -> Option<(Seller, Told)> {
    let order = noticed.order().map(|order| orders.get(&order));
    let happening = match (noticed.said, order) {
        (Said::Notice { notice, .. }, Some(Some(order))) => of_notice(order, notice, now_ms)?,
        (Said::Report { report, at_ms }, order) => of_report(report, at_ms, order.flatten())?,
        (Said::Notice { .. }, _gone) => return None,
    };
    let performance = happening.performance?;
    let catalog = copy.read();
    let shown = catalog.performance_or_draft(performance);
    let event = happening.event.or_else(|| shown.map(|shown| shown.event));
    let seller = match event.and_then(|event| catalog.event_or_draft(event)) {
        Some(event) => Seller::Account(event.stamp.owner),
        // The performance exists, so its event must too. The event has not been replicated to this node yet.
        None if shown.is_some() => Seller::Unknown,
        None => Seller::Nobody,
    };
    Some((seller, (id_of(noticed, performance, &happening), Happening { event, ..happening })))
}

/// Derives the delivery id from the event's cause, so that every leader computes the same id.
fn id_of(noticed: &Noticed, performance: PerformanceId, happening: &Happening) -> DeliveryId {
    let about = happening.ticket.map(|ticket| ticket.0).or(happening.order.map(|order| order.0));
    let about = about.unwrap_or(performance.0).to_be_bytes();
    // One log entry may settle several refunds of an order.
    let refund = noticed.refund().map_or(0, |refund| u64::from(refund.0) + 1).to_be_bytes();
    DeliveryId::of(&[happening.kind.word().as_bytes(), &about, &noticed.index.to_be_bytes(), &refund])
}

fn of_notice(order: &Order, notice: Notice, now_ms: u64) -> Option<Happening> {
    let refund = |refund: RefundId| order.refunds.get(usize::from(refund.0));
    let paid_ms = match order.payment {
        PaymentStatus::Captured { at_ms } => at_ms,
        PaymentStatus::Free
        | PaymentStatus::Pending
        | PaymentStatus::ActionRequired { .. }
        | PaymentStatus::Declined { .. } => order.placed_at_ms,
    };
    let back = |refund: Option<&marquee_ledger::order::Refund>| {
        refund.map_or((now_ms, None), |refund| (refund.requested_at_ms, Some(refund.amount)))
    };
    let (kind, (at_ms, amount)) = match notice {
        Notice::Booked => (Kind::BookingPaid, (paid_ms, Some(order.total))),
        Notice::Unfulfilled => (Kind::BookingUnfulfilled, back(order.refunds.first())),
        Notice::Cancelled { refund: paid_back } => (Kind::BookingCancelled, back(paid_back.and_then(refund))),
        Notice::Refunded { refund: paid_back } => (Kind::BookingRefunded, back(refund(paid_back))),
        // Rescheduling and ticket transfers have their own reports, and a decline has no webhook.
        Notice::Moved { .. } | Notice::Declined | Notice::Ticket { .. } => return None,
    };
    Some(of_order(order, kind, at_ms, amount))
}

fn of_report(report: Report, at_ms: u64, order: Option<&Order>) -> Option<Happening> {
    let of_performance = |performance, kind| Happening {
        kind,
        at_ms,
        event: None,
        performance: Some(performance),
        order: None,
        ticket: None,
        amount: None,
    };
    Some(match report {
        Report::Passed { ticket, .. } => {
            let order = order?;
            let ticket = Some(order.id.ticket(ticket));
            Happening { ticket, ..of_order(order, Kind::TicketPassed, at_ms, None) }
        }
        Report::Disputed { refund, .. } => {
            let order = order?;
            let disputed = order.refunds.get(usize::from(refund.0)).map(|disputed| disputed.amount);
            of_order(order, Kind::BookingDisputed, at_ms, disputed)
        }
        Report::Opened(performance) => of_performance(performance, Kind::PerformanceScheduled),
        Report::Amended(performance) => of_performance(performance, Kind::PerformanceChanged),
        Report::CalledOff(performance) => of_performance(performance, Kind::PerformanceCancelled),
    })
}

fn of_order(order: &Order, kind: Kind, at_ms: u64, amount: Option<i64>) -> Happening {
    let event: EventId = order.event;
    Happening {
        kind,
        at_ms,
        event: Some(event),
        performance: Some(order.performance),
        order: Some(order.id),
        ticket: None,
        amount: amount.map(|amount| Money { amount, currency: order.currency }),
    }
}
