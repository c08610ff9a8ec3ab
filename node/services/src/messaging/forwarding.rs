//! Forwards notifications from a venue's ledger to the shards of the recipients' e-mail addresses.
//!
//! There, each becomes a message whose id is derived from its cause, so forwarding it twice sends it once.
//! Next, the seller's [webhooks](crate::webhooks::forwarding) are queued, including events that have no e-mail, and
//! then the organizer's [refund alerts](crate::refunds::alerts). A sale's automatic invoice is issued last. Only then
//! is the task removed. Notifications are batched, because an on-sale produces thousands and they must not delay sales.
//!
//! A shard without a leader must not block other shards or payment tasks. Its notifications stay in the task
//! table and are retried later. So do notifications that the recipient's group cannot store until it is upgraded.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::replica::Failure;
use marquee_cluster::workers::Worker;
use marquee_ledger::change::{OrderNotice, OutboxTask, SellerEvent, TicketNotice};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::{Command, Order, OrderId, PerformanceId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::command::MESSAGE_BATCH_MAX;
use marquee_state::messages::{
    Command as MessageCommand, MailboxId, MessageDraft, MessageId, MessageSubject, order_recipients,
    transfer_recipient,
};
use tokio::time::Instant;

use crate::accounting::documents::may_need_invoice;
use crate::messaging::notice_scope::{concerned_performance, is_paid_with_later_refund};
use crate::messaging::queueing::{MessageFanout, UnresponsiveShards};
use crate::outbox::{Outbox, RetryBackoff};
use crate::packages::subscriber_notices::copy_to_subscribers;

/// The maximum number of notifications queued in memory. Further ones stay in the task table.
pub(crate) const QUEUE_CAPACITY: usize = 4_096;
/// The batch size for reading the orders of a performance whose ticket holders are notified.
const ORDER_BATCH_SIZE: usize = 500;
/// Transfer offers are e-mailed only until the ticket's code has changed this often, so
/// that one ticket cannot be used to spam strangers.
const MAX_EMAILED_CODE_CHANGES: u32 = 10;
/// The interval between scans of the task table for notifications that failed or did not fit in the queue.
/// A scan reads batch after batch without a pause.
const BACKLOG_SCAN_INTERVAL: Duration = Duration::from_secs(10);
/// The time for messages that were drafted just before an erasure to reach their shard, so that they are deleted too.
const IN_FLIGHT_MESSAGE_DELAY: Duration = Duration::from_secs(1);

/// A notification with its task number.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NotificationTask {
    pub(crate) number: u64,
    pub(crate) said: NotificationContent,
    /// The log index of the command that caused it.
    pub(crate) index: u64,
}

/// The content of a notification.
#[derive(Debug, Clone, Copy)]
pub(crate) enum NotificationContent {
    /// A notification for a customer and for the seller's webhook endpoints.
    Notice { order: OrderId, notice: OrderNotice },
    /// An event only for the seller's webhook endpoints.
    Report { report: SellerEvent, at_ms: u64 },
}

impl NotificationTask {
    /// Extracts the notification from a task, if it is a notification task.
    pub(crate) fn from_task((number, task): (u64, &OutboxTask)) -> Option<Self> {
        let (said, index) = match task {
            OutboxTask::Notify { order, notice, index } => {
                (NotificationContent::Notice { order: *order, notice: *notice }, *index)
            }
            OutboxTask::Report { report, at_ms, index } => {
                (NotificationContent::Report { report: *report, at_ms: *at_ms }, *index)
            }
            OutboxTask::Charge { .. }
            | OutboxTask::Refund { .. }
            | OutboxTask::IndexOrder { .. }
            | OutboxTask::Announce { .. }
            | OutboxTask::AnnounceVenueChange { .. }
            | OutboxTask::NotifyReservations { .. }
            | OutboxTask::ForgetRecipient { .. }
            | OutboxTask::CancelOrders { .. } => return None,
        };
        Some(Self { number, said, index })
    }

    /// Returns the order concerned, if any.
    pub(crate) const fn order(&self) -> Option<OrderId> {
        match self.said {
            NotificationContent::Notice { order, .. } => Some(order),
            NotificationContent::Report { report, .. } => report.order(),
        }
    }

    /// Returns the refund concerned, if any.
    pub(crate) const fn refund(&self) -> Option<RefundId> {
        match self.said {
            NotificationContent::Notice { notice: OrderNotice::Cancelled { refund }, .. } => refund,
            NotificationContent::Notice {
                notice:
                    OrderNotice::Refunded { refund }
                    | OrderNotice::RefundFailed { refund }
                    | OrderNotice::RefundSent { refund },
                ..
            }
            | NotificationContent::Report { report: SellerEvent::Disputed { refund, .. }, .. } => {
                Some(refund)
            }
            NotificationContent::Notice { .. } | NotificationContent::Report { .. } => None,
        }
    }

    /// Returns the message to send, or `None` if there is no recipient.
    fn draft_message(&self, orders: &BTreeMap<OrderId, Order>) -> Option<MessageDraft> {
        let NotificationContent::Notice { order, notice } = self.said else { return None };
        message_for_notice(orders.get(&order)?, notice, self.index)
    }
}

impl Outbox {
    /// Queues a notification. Never blocks, because payment tasks are dispatched behind it.
    pub(crate) fn notify(&self, noticed: NotificationTask) {
        if matches!(noticed.said, NotificationContent::Notice { notice: OrderNotice::Booked, .. }) {
            self.0.replica.context().rush.record_order(Instant::now());
        }
        if self.0.notices.try_send(noticed).is_err() {
            self.0.notices_left.store(true, Ordering::Release);
        }
    }

    /// Forwards queued notifications in batches, and periodically retries those left in the table.
    pub(crate) async fn run_notification_loop(&self, worker: &Worker) {
        let mut waiting = self.0.noticed.lock().await;
        let silence = UnresponsiveShards::default();
        // The number of the last task scanned in the table.
        let mut looked = 0;
        let mut look_at = Instant::now();
        loop {
            let mut some: Vec<NotificationTask> = Vec::new();
            let are_left = self.0.notices_left.load(Ordering::Acquire);
            let mut reads_table = false;
            tokio::select! {
                count = waiting.recv_many(&mut some, MESSAGE_BATCH_MAX) => if count == 0 { return },
                () = tokio::time::sleep_until(look_at), if are_left => {
                    look_at = Instant::now() + BACKLOG_SCAN_INTERVAL;
                    reads_table = true;
                }
            }
            let read = async {
                if reads_table {
                    let before = looked;
                    some = self.read_notification_backlog(&mut looked);
                    if looked > before {
                        look_at = Instant::now();
                    }
                }
            };
            if worker.catch_panic(read).await.is_err()
                || !process_batch(worker, &some, |some| self.forward_notifications(some, &silence)).await
            {
                self.0.notices_left.store(true, Ordering::Release);
            }
        }
    }

    /// Returns the next batch of notifications from the task table. Wraps around at the end.
    fn read_notification_backlog(&self, looked: &mut u64) -> Vec<NotificationTask> {
        if *looked == 0 {
            self.0.notices_left.store(false, Ordering::Release);
        }
        let read = self.0.replica.snapshot();
        match read.and_then(|state| Ok(state.ledger()?.tasks(*looked, MESSAGE_BATCH_MAX)?)) {
            Ok(tasks) => {
                let is_end = tasks.len() < MESSAGE_BATCH_MAX;
                *looked = tasks.last().filter(|_last| !is_end).map_or(0, |last| last.0);
                if !is_end {
                    self.0.notices_left.store(true, Ordering::Release);
                }
                tasks
                    .iter()
                    .filter_map(|(number, task)| NotificationTask::from_task((*number, task)))
                    .collect()
            }
            Err(error) => {
                tracing::error!(%error, "failed to read notification tasks; will retry");
                self.0.notices_left.store(true, Ordering::Release);
                Vec::new()
            }
        }
    }

    /// Stores the messages for these notifications and removes their tasks. Those that fail stay in the
    /// table.
    async fn forward_notifications(&self, some: &[NotificationTask], silence: &UnresponsiveShards) {
        let read = self.0.replica.snapshot();
        let ids: Vec<OrderId> = some.iter().filter_map(NotificationTask::order).collect();
        let mut orders: BTreeMap<OrderId, Order> =
            match read.and_then(|state| Ok(state.ledger()?.orders(&ids)?)) {
                Ok(orders) => orders.into_iter().map(|order| (order.id, order)).collect(),
                Err(error) => {
                    tracing::error!(%error, "failed to read the orders for notifications; will retry");
                    return self.0.notices_left.store(true, Ordering::Release);
                }
            };
        let summarized = match self.summarized_tasks(some, &orders) {
            Ok(summarized) => summarized,
            Err(error) => {
                tracing::error!(%error, "failed to read the cancellations of purchases for notifications; will retry");
                return self.0.notices_left.store(true, Ordering::Release);
            }
        };
        // An order without a charge can get here before its request has recorded its trace.
        for order in orders.values().filter(|order| order.intent.is_none()) {
            self.0.replica.context().traces.resolve(order.id, order.secret);
        }
        let unchecked = self.hide_erased_buyers(&mut orders).await;
        // Invoices go first, because a confirmation states the due date.
        let mut left = self.issue_invoices(some, &orders).await;
        let queues_email = self.0.replica.context().queues_email();
        let drafted = some
            .iter()
            .filter(|task| task.order().is_none_or(|order| !unchecked.contains(&order)))
            .map(|task| {
                let needs_email = queues_email && !summarized.contains(&task.number);
                (task, needs_email.then(|| task.draft_message(&orders)).flatten())
            });
        let mut drafted: Vec<(&NotificationTask, Option<MessageDraft>)> = drafted.collect();
        let named = drafted
            .iter_mut()
            .filter_map(|(_task, draft)| draft.as_mut())
            .try_for_each(|draft| self.name_performance(draft, &orders));
        if let Err(error) = named {
            tracing::error!(%error, "failed to read the purchases for notifications; will retry");
            return self.0.notices_left.store(true, Ordering::Release);
        }
        let drafts = drafted.iter().filter_map(|(_noticed, draft)| draft.clone()).collect();
        let mut fanout = MessageFanout::with_unresponsive_shards(silence);
        fanout.enqueue(&self.0.replica, drafts).await;
        let is_queued =
            |draft: &Option<MessageDraft>| draft.as_ref().is_none_or(|draft| fanout.is_queued(draft));
        let notified =
            drafted.iter().filter(|(_noticed, draft)| is_queued(draft)).map(|(noticed, _draft)| *noticed);
        let notified: Vec<&NotificationTask> = notified.collect();
        left.extend(self.queue_subscriber_copies(some, &orders).await);
        // E-mails go before webhooks, because customers are waiting for their tickets.
        left.extend(self.queue_webhook_events(notified.iter().copied(), &orders, silence).await);
        left.extend(self.queue_refund_alerts(some, &orders, silence).await);
        let finished = notified.iter().map(|noticed| noticed.number).filter(|number| !left.contains(number));
        let finished: Vec<u64> = finished.collect();
        if finished.len() < some.len() {
            self.0.notices_left.store(true, Ordering::Release);
        }
        self.finish_tasks(finished).await;
    }

    /// Returns the tasks to retry.
    async fn queue_subscriber_copies(
        &self,
        tasks: &[NotificationTask],
        orders: &BTreeMap<OrderId, Order>,
    ) -> Vec<u64> {
        let copies = tasks.iter().map(|task| async move {
            let NotificationContent::Notice { order, notice } = task.said else { return None };
            let orders = std::slice::from_ref(orders.get(&order)?);
            copy_to_subscribers(&self.0.replica, orders, notice, task.index)
                .await
                .err()
                .map(|_failure| task.number)
        });
        join_all(copies).await.into_iter().flatten().collect()
    }

    /// Sets the performance that the message's in-app notification names.
    fn name_performance(
        &self,
        draft: &mut MessageDraft,
        orders: &BTreeMap<OrderId, Order>,
    ) -> Result<(), Failure> {
        if let MessageSubject::Order { order, notice } = draft.about
            && let Some(order) = orders.get(&order)
        {
            draft.performance = concerned_performance(&self.0.replica, order, notice)?;
        }
        Ok(())
    }

    /// Returns the tasks whose notices are part of the one e-mail about a purchase's canceled dates or paid refunds.
    fn summarized_tasks(
        &self,
        tasks: &[NotificationTask],
        orders: &BTreeMap<OrderId, Order>,
    ) -> Result<Vec<u64>, Failure> {
        let mut summarized = Vec::new();
        for task in tasks {
            if let NotificationContent::Notice { order, notice } = task.said
                && matches!(notice, OrderNotice::Cancelled { .. } | OrderNotice::Refunded { .. })
                && let Some(order) = orders.get(&order)
                && let Some(cancellation) =
                    self.0.replica.snapshot()?.ledger()?.order_supplement(order.purchase_id())?.cancellation
                && cancellation.replaces(order.id, notice, task.index)
            {
                summarized.push(task.number);
            } else if let NotificationContent::Notice { order, notice } = task.said
                && let Some(order) = orders.get(&order)
                && is_paid_with_later_refund(&self.0.replica, order, notice)?
            {
                summarized.push(task.number);
            }
        }
        Ok(summarized)
    }

    /// Issues the missing invoices of the sales that these notifications announce. Returns the tasks to retry.
    async fn issue_invoices(
        &self,
        tasks: &[NotificationTask],
        orders: &BTreeMap<OrderId, Order>,
    ) -> Vec<u64> {
        let Some(sales) = self.0.sales.get() else { return Vec::new() };
        let mut requests = Vec::new();
        for task in tasks {
            if let NotificationContent::Notice { order, notice } = task.said
                && let Some(order) = orders.get(&order)
                && (matches!(notice, OrderNotice::Booked | OrderNotice::Exchanged) || order.awaits_transfer())
                && may_need_invoice(order)
            {
                requests.push(async move { (!sales.ensure_invoice(order).await).then_some(task.number) });
            }
        }
        join_all(requests).await.into_iter().flatten().collect()
    }

    /// Notifies all holders of a performance's valid tickets. `notices` has the notice for buyers and the one
    /// for recipients of transfers.
    pub(crate) async fn notify_ticket_holders(
        &self,
        number: u64,
        performance: PerformanceId,
        notices: (OrderNotice, TicketNotice),
        index: u64,
    ) {
        if !self.0.replica.context().queues_email() {
            return self.finish_tasks(vec![number]).await;
        }
        let mut fanout = MessageFanout::default();
        let mut pause = RetryBackoff::new();
        loop {
            let mut after = None;
            loop {
                let read = self.0.replica.snapshot();
                match read.and_then(|state| {
                    Ok(state.ledger()?.performance_orders(performance, after, ORDER_BATCH_SIZE)?)
                }) {
                    Ok(mut orders) => {
                        after = orders.last().map(|order| order.id);
                        let is_last_batch = orders.len() < ORDER_BATCH_SIZE;
                        orders.retain(|order| order.valid_tickets().next().is_some());
                        let messages = |order| holder_messages(order, notices, index);
                        let drafts = orders.iter().flat_map(messages).collect();
                        fanout.enqueue(&self.0.replica, drafts).await;
                        if let Err(failure) =
                            copy_to_subscribers(&self.0.replica, &orders, notices.0, index).await
                        {
                            fanout.record_failure(failure);
                        }
                        if is_last_batch {
                            break;
                        }
                    }
                    Err(error) => {
                        fanout.record_failure(error);
                        break;
                    }
                }
            }
            match fanout.finish_pass() {
                Ok(()) => return self.finish_tasks(vec![number]).await,
                Err(failure) => {
                    tracing::warn!(%performance, %failure, "failed to notify ticket holders of a new start time or venue change; will retry")
                }
            }
            self.back_off_in_task(&mut pause).await;
        }
    }

    /// Deletes the messages about an order to an erased e-mail address, and a buyer's entry on the performance's waitlist.
    pub(crate) async fn forget_recipient(&self, number: u64, order: OrderId, email: &str, was_buyer: bool) {
        if let Ok(to) = email.parse::<EmailAddress>() {
            tokio::time::sleep(IN_FLIGHT_MESSAGE_DELAY).await;
            let mut pause = RetryBackoff::new();
            while let Err(failure) = self.try_forget_recipient(order, &to, was_buyer).await {
                tracing::debug!(%order, %failure, "failed to delete an erased person's e-mail records; will retry");
                self.back_off_in_task(&mut pause).await;
            }
        }
        self.finish_tasks(vec![number]).await;
    }

    async fn try_forget_recipient(
        &self,
        order: OrderId,
        to: &EmailAddress,
        was_buyer: bool,
    ) -> Result<(), Failure> {
        let replica = &self.0.replica;
        let performance = replica.snapshot()?.ledger()?.order(order)?.map(|order| order.performance);
        // The waitlist goes first: it recognizes those who have booked by their messages. Neither command is ever
        // rejected.
        if was_buyer && let Some(performance) = performance {
            let at = MailboxId::from_email(to);
            _ = replica.submit_messages(MessageCommand::ForgetWaitingGuest { performance, at }).await?;
        }
        replica.submit_messages(MessageCommand::forget_recipient(to, Some(order))).await.map(drop)
    }

    pub(crate) async fn finish_tasks(&self, tasks: Vec<u64>) {
        if tasks.is_empty() {
            return;
        }
        if let Err(refusal) = self.submit_with_retry(Command::FinishTasks { tasks }).await {
            tracing::error!(%refusal, "the ledger rejected removing finished notification tasks");
        }
    }
}

/// Processes items together, and one at a time after a panic, so that one item cannot block the others.
/// Returns false after a panic.
pub(crate) async fn process_batch<'i, T, F: Future<Output = ()>>(
    worker: &Worker,
    items: &'i [T],
    process: impl Fn(&'i [T]) -> F,
) -> bool {
    let is_done = worker.run_round(worker.catch_panic(process(items))).await.is_ok();
    if !is_done && items.len() > 1 {
        for item in items.chunks(1) {
            _ = worker.run_round(worker.catch_panic(process(item))).await;
        }
    }
    is_done
}

/// Returns the messages for an order's buyer and ticket holders. The buyer is included even
/// after transferring the tickets, because they may want a refund.
fn holder_messages(
    order: &Order,
    (to_buyer, what): (OrderNotice, TicketNotice),
    index: u64,
) -> impl Iterator<Item = MessageDraft> {
    let transferred = order_recipients(order).into_iter().filter_map(|recipient| recipient.held.transferred);
    let notices = transferred.map(move |ticket| OrderNotice::Ticket { ticket, what });
    let notices = std::iter::once(to_buyer).chain(notices);
    notices.filter_map(move |notice| message_for_notice(order, notice, index))
}

/// Returns the message for the recipient of a transferred ticket, or `None` if the ticket no longer has one.
fn message_for_holder(order: &Order, ticket: u8, what: TicketNotice, index: u64) -> Option<MessageDraft> {
    let entry = order.tickets.get(usize::from(ticket))?;
    let is_offered = what == TicketNotice::Offered;
    if is_offered && entry.code_changes() > MAX_EMAILED_CODE_CHANGES {
        return None;
    }
    let secret = entry.transferred.as_ref().map_or(0, |transfer| transfer.secret.0);
    // The holder may have changed since the notification was created. The id ensures that each holder is
    // notified once.
    let (kind, cause): (u8, u128) = match what {
        TicketNotice::Offered => (0, entry.serial.into()),
        TicketNotice::Accepted => (1, secret),
        // A reissued ticket can be canceled a second time.
        TicketNotice::Cancelled => (2, secret ^ u128::from(index)),
        TicketNotice::Blocked => (33, index.into()),
        TicketNotice::ValidAgain => (34, index.into()),
        TicketNotice::Moved { from_ms } => (3, u128::from(from_ms) << 64 | u128::from(index)),
        TicketNotice::VenueChanged(change) => (32, u128::from(change.version) << 64 | u128::from(index)),
    };
    let holder = transfer_recipient(order, ticket, is_offered)?;
    let id = order.id.ticket(ticket).0.to_be_bytes();
    Some(MessageDraft {
        id: MessageId::from_cause(&holder.to, &[b"ticket", &id, &[kind], &cause.to_be_bytes()]),
        to: holder.to,
        account: holder.account,
        language: holder.language,
        about: MessageSubject::Order { order: order.id, notice: OrderNotice::Ticket { ticket, what } },
        performance: Some(order.performance),
    })
}

/// Returns the message for a notification, or `None` if there is no recipient.
fn message_for_notice(order: &Order, notice: OrderNotice, index: u64) -> Option<MessageDraft> {
    let language = order.buyer.language.clone();
    let account = order.buyer.account;
    let kind: (u8, u64) = match notice {
        OrderNotice::Booked => (0, 0),
        OrderNotice::Unfulfilled => (1, 0),
        OrderNotice::Cancelled { refund } => (2, refund.map_or(0, |refund| u64::from(refund.0) + 1)),
        OrderNotice::Refunded { refund } => (3, refund.0.into()),
        OrderNotice::Moved { from_ms } => (4, from_ms),
        OrderNotice::VenueChanged(change) => (32, change.version),
        OrderNotice::Declined => (5, 0),
        OrderNotice::PaymentDue if !order.awaits_transfer() => return None,
        OrderNotice::PaymentDue => (85, 0),
        OrderNotice::Expired => (86, 0),
        OrderNotice::RefundFailed { refund } => (6, refund.0.into()),
        OrderNotice::RefundSent { refund } => (7, refund.0.into()),
        OrderNotice::ChargedBack => (8, 0),
        OrderNotice::Reissued => (9, 0),
        OrderNotice::Exchanged => (65, 0),
        OrderNotice::Ticket { ticket, what } => return message_for_holder(order, ticket, what, index),
    };
    if language.is_empty() {
        return None;
    }
    let to: EmailAddress = order.buyer.email.parse().ok()?;
    let performance = Some(order.performance);
    let cause = [order.id.0.to_be_bytes().as_slice(), &index.to_be_bytes()].concat();
    let order = order.id;
    let id = MessageId::from_cause(&to, &[b"order", &cause, &[kind.0], &kind.1.to_be_bytes()]);
    let about = MessageSubject::Order { order, notice };
    Some(MessageDraft { id, to, account, language, about, performance })
}
