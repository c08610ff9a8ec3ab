//! Forwards webhook events to the shard of the organizer's account.
//!
//! As with notifications, each event's id is derived from its cause, so forwarding it twice delivers it once,
//! and an unresponsive shard blocks no others. The organizer of a booking is looked up in the catalog at the
//! time of forwarding.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::replica::Failure;
use marquee_ledger::change::{OrderNotice, SellerEvent};
use marquee_ledger::orders::order::{PaymentStatus, Refund, RefundId};
use marquee_ledger::payments::bank_transfer::{PaymentEvent, PaymentEventKind};
use marquee_ledger::{AccountId, EventId, Money, Order, OrderId, PerformanceId};
use marquee_state::catalog::CatalogCache;
use marquee_state::partition::Partition;
use marquee_state::webhooks::command::DELIVERY_BATCH_MAX;
use marquee_state::webhooks::{Command, DeliveryId, WebhookEvent, WebhookEventType, WebhookEventTypes};

use crate::messaging::forwarding::{NotificationContent, NotificationTask};
use crate::messaging::queueing::{SHARD_TIMEOUT, UnresponsiveShards};
use crate::outbox::Outbox;
use crate::webhooks::queries::SubscribedEventsQuery;

type EventWithId = (DeliveryId, WebhookEvent);

/// The account whose endpoints receive a webhook event.
enum SellerLookup {
    /// The organizer's account.
    Account(AccountId),
    /// No account, because the performance no longer exists.
    Nobody,
    /// Not known yet, because this node's catalog is behind.
    Unknown,
}

impl Outbox {
    /// Queues webhook events for the sellers' endpoints. Returns the numbers of the tasks to retry.
    pub(crate) async fn queue_webhook_events<'n>(
        &self,
        some: impl Iterator<Item = &'n NotificationTask>,
        orders: &BTreeMap<OrderId, Order>,
        silence: &UnresponsiveShards,
    ) -> BTreeSet<u64> {
        let mut left = BTreeSet::new();
        let mut by_account = BTreeMap::<AccountId, (Vec<u64>, Vec<EventWithId>)>::new();
        let now_ms = self.0.replica.now_ms();
        for task in some {
            let mut events = self.payment_webhook_events(task, orders).unwrap_or_else(|failure| {
                tracing::warn!(%failure, "failed to read an order's payment events for webhooks; will retry");
                left.insert(task.number);
                Vec::new()
            });
            events.extend(build_webhook_event(task, orders, now_ms));
            for (id, mut event) in events {
                match find_seller(&mut event, self.0.replica.catalog_cache()) {
                    SellerLookup::Account(account) => {
                        let (tasks, all) = by_account.entry(account).or_default();
                        tasks.push(task.number);
                        all.push((id, event));
                    }
                    SellerLookup::Nobody => {}
                    SellerLookup::Unknown => _ = left.insert(task.number),
                }
            }
        }
        let asked = by_account.into_iter().map(|(account, (tasks, deliveries))| {
            let is_silent = silence.contains(account.partition());
            async move {
                let queueing =
                    tokio::time::timeout(SHARD_TIMEOUT, self.queue_account_webhooks(account, deliveries));
                let is_queued = !is_silent && matches!(queueing.await, Ok(Ok(())));
                (account, tasks, is_queued)
            }
        });
        for (account, tasks, is_queued) in join_all(asked).await {
            if !is_queued {
                silence.insert(account.partition());
                left.extend(tasks);
            }
        }
        left
    }

    /// Returns the [`PaymentEvent`]s that a notification delivers.
    fn payment_webhook_events(
        &self,
        task: &NotificationTask,
        orders: &BTreeMap<OrderId, Order>,
    ) -> Result<Vec<EventWithId>, Failure> {
        let NotificationContent::Notice { order, notice: OrderNotice::PaymentDue | OrderNotice::Expired } =
            task.said
        else {
            return Ok(Vec::new());
        };
        let Some(order) = orders.get(&order) else { return Ok(Vec::new()) };
        let events = self.0.replica.snapshot()?.ledger()?.payment_events(order)?;
        let events = (0..).zip(events).filter(|(_position, event)| event.index == task.index);
        Ok(events.filter_map(|(position, event)| event_from_payment(order, position, event)).collect())
    }

    /// Queues the events to which an account's endpoints subscribe.
    async fn queue_account_webhooks(
        &self,
        account: AccountId,
        mut events: Vec<EventWithId>,
    ) -> Result<(), Failure> {
        let wanted = self.subscribed_event_types(account).await?;
        events.retain(|(id, event)| wanted.has(WebhookEventType::of(*id, event)));
        for batch in events.chunks(DELIVERY_BATCH_MAX) {
            let command = Command::Notify { account, deliveries: batch.to_vec() };
            if let Err(refusal) = self.0.replica.submit_webhooks(command).await? {
                tracing::error!(%account, %refusal, "queuing an organizer's webhook events was rejected; dropping them");
            }
        }
        Ok(())
    }

    /// Returns the event types to which an account's endpoints subscribe. Most organizers have no endpoints,
    /// and this read is cheaper than a needless write.
    async fn subscribed_event_types(&self, account: AccountId) -> Result<WebhookEventTypes, Failure> {
        let replica = &self.0.replica;
        let group = replica.context().owning_group(Partition::Shard(account.partition()), replica.id());
        if let Some(home) = replica.context().replica(group).filter(|known| known.is_leader()) {
            let state = home.snapshot()?;
            if home.can_read_shards(&state, [account.partition()])? {
                return SubscribedEventsQuery(account).read(&home, &state);
            }
        }
        replica.context().query(group, SubscribedEventsQuery(account)).await
    }
}

/// Returns the webhook event for a notification, or `None` if the notification has no webhook.
fn build_webhook_event(
    noticed: &NotificationTask,
    orders: &BTreeMap<OrderId, Order>,
    now_ms: u64,
) -> Option<EventWithId> {
    let order = noticed.order().map(|order| orders.get(&order));
    let happening = match (noticed.said, order) {
        (NotificationContent::Notice { notice, .. }, Some(Some(order))) => {
            event_from_notice(order, notice, now_ms)?
        }
        (NotificationContent::Report { report, at_ms }, order) => {
            event_from_report(report, at_ms, order.flatten())?
        }
        (NotificationContent::Notice { .. }, _gone) => return None,
    };
    Some((derive_delivery_id(noticed, happening.performance?, &happening), happening))
}

/// Looks up the seller, and adds the catalog event to a webhook event that lacks it.
fn find_seller(webhook: &mut WebhookEvent, cache: &CatalogCache) -> SellerLookup {
    let catalog = cache.read();
    let performance = webhook.performance.and_then(|id| catalog.performance_or_draft(id));
    webhook.event = webhook.event.or_else(|| performance.map(|performance| performance.event));
    match webhook.event.and_then(|event| catalog.event_or_draft(event)) {
        // Endpoints expect every booking to have a performance that they can look up.
        Some(event) if event.id.is_card_product() => SellerLookup::Nobody,
        Some(event) => SellerLookup::Account(event.stamp.owner),
        // The performance exists, so its event must too. The event has not been replicated to this node yet.
        None if performance.is_some() => SellerLookup::Unknown,
        None => SellerLookup::Nobody,
    }
}

/// `position` counts the order's payment events.
fn event_from_payment(order: &Order, position: u32, payment: PaymentEvent) -> Option<EventWithId> {
    let kind = match payment.kind {
        PaymentEventKind::Requested => WebhookEventType::PaymentRequested,
        PaymentEventKind::Recorded(_value_date) => WebhookEventType::PaymentRecorded,
        PaymentEventKind::Ended => WebhookEventType::BookingExpired,
        PaymentEventKind::Reversed => WebhookEventType::PaymentReversed,
    };
    let id = DeliveryId::from_cause(&[
        &order.id.0.to_be_bytes(),
        &payment.index.to_be_bytes(),
        &position.to_be_bytes(),
    ]);
    let (id, kind) = kind.to_stored(id);
    Some((id, event_from_order(order, kind, payment.at_ms, (payment.amount > 0).then_some(payment.amount))))
}

/// Derives the delivery id from the event's cause, so that every leader computes the same id.
fn derive_delivery_id(
    noticed: &NotificationTask,
    performance: PerformanceId,
    happening: &WebhookEvent,
) -> DeliveryId {
    let about = happening.ticket.map(|ticket| ticket.0).or(happening.order.map(|order| order.0));
    let about = about.unwrap_or(performance.0).to_be_bytes();
    // One log entry may settle several refunds of an order.
    let refund = noticed.refund().map_or(0, |refund| u64::from(refund.0) + 1).to_be_bytes();
    DeliveryId::from_cause(&[
        happening.kind.as_str().as_bytes(),
        &about,
        &noticed.index.to_be_bytes(),
        &refund,
    ])
}

fn event_from_notice(order: &Order, notice: OrderNotice, now_ms: u64) -> Option<WebhookEvent> {
    let refund = |refund: RefundId| order.refunds.get(usize::from(refund.0));
    let paid_ms = match order.payment {
        PaymentStatus::Captured { at_ms } => at_ms,
        PaymentStatus::Free
        | PaymentStatus::Invoiced
        | PaymentStatus::Pending
        | PaymentStatus::ActionRequired { .. }
        | PaymentStatus::Declined { .. } => order.placed_at_ms,
    };
    let back = |refund: Option<&Refund>| {
        refund.map_or((now_ms, None), |refund| (refund.requested_at_ms, Some(refund.amount)))
    };
    let (kind, (at_ms, amount)) = match notice {
        OrderNotice::Booked => (WebhookEventType::BookingPaid, (paid_ms, Some(order.total))),
        OrderNotice::Exchanged => {
            let difference = order.replacement().map(|replacement| replacement.difference(order.total));
            (WebhookEventType::BookingExchanged, (paid_ms, difference))
        }
        OrderNotice::Unfulfilled if order.is_paid_by_transfer() => {
            let returned = order.refunds.iter().map(|refund| refund.amount).sum::<i64>();
            (WebhookEventType::BookingUnfulfilled, (paid_ms, Some(returned)))
        }
        OrderNotice::Unfulfilled => (WebhookEventType::BookingUnfulfilled, back(order.refunds.first())),
        OrderNotice::Cancelled { refund: paid_back } => {
            (WebhookEventType::BookingCancelled, back(paid_back.and_then(refund)))
        }
        OrderNotice::Refunded { refund: paid_back } => {
            (WebhookEventType::BookingRefunded, back(refund(paid_back)))
        }
        OrderNotice::RefundFailed { refund: failed } => {
            (WebhookEventType::BookingRefundFailed, (now_ms, refund(failed).map(|refund| refund.amount)))
        }
        OrderNotice::RefundSent { refund: sent } => {
            (WebhookEventType::BookingRefundSent, (now_ms, refund(sent).map(|refund| refund.amount)))
        }
        // The chargeback's amount is in the dispute's own report.
        OrderNotice::ChargedBack => (WebhookEventType::BookingCancelled, (now_ms, None)),
        OrderNotice::Reissued => (WebhookEventType::BookingReissued, (now_ms, None)),
        // Rescheduling and ticket transfers have their own reports, and bank transfers their payment events.
        OrderNotice::Moved { .. }
        | OrderNotice::VenueChanged(_)
        | OrderNotice::Declined
        | OrderNotice::PaymentDue
        | OrderNotice::Expired
        | OrderNotice::Ticket { .. } => return None,
    };
    Some(event_from_order(order, kind, at_ms, amount))
}

fn event_from_report(report: SellerEvent, at_ms: u64, order: Option<&Order>) -> Option<WebhookEvent> {
    let of_performance = |performance, kind| WebhookEvent {
        kind,
        at_ms,
        event: None,
        performance: Some(performance),
        order: None,
        ticket: None,
        amount: None,
    };
    Some(match report {
        SellerEvent::Passed { ticket, .. } => {
            let order = order?;
            let ticket = Some(order.id.ticket(ticket));
            WebhookEvent { ticket, ..event_from_order(order, WebhookEventType::TicketPassed, at_ms, None) }
        }
        SellerEvent::Disputed { refund, .. } => {
            let order = order?;
            let disputed = order.refunds.get(usize::from(refund.0)).map(|disputed| disputed.amount);
            event_from_order(order, WebhookEventType::BookingDisputed, at_ms, disputed)
        }
        SellerEvent::Opened(performance) => {
            of_performance(performance, WebhookEventType::PerformanceScheduled)
        }
        SellerEvent::Amended(performance) => {
            of_performance(performance, WebhookEventType::PerformanceChanged)
        }
        SellerEvent::CalledOff(performance) => {
            of_performance(performance, WebhookEventType::PerformanceCancelled)
        }
    })
}

fn event_from_order(order: &Order, kind: WebhookEventType, at_ms: u64, amount: Option<i64>) -> WebhookEvent {
    let event: EventId = order.event;
    WebhookEvent {
        kind,
        at_ms,
        event: Some(event),
        performance: Some(order.performance),
        order: Some(order.id),
        ticket: None,
        amount: amount.map(|amount| Money { amount, currency: order.currency }),
    }
}
