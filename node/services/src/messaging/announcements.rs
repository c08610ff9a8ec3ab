//! Announcements: messages from an organizer to all ticket holders.
//!
//! An announcement is first stored in the shard of the organizer's account. That shard's leader queries the
//! performances' groups for ticket holders and queues a message for each. The message id is derived from the
//! announcement and the e-mail address, so the process can restart after any failure without duplicates.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::{AccountId, Order, PerformanceId};
use marquee_retry::Backoff;
use marquee_state::messages::{
    Announcement, AnnouncementContent, Command, MessageDraft, MessageId, MessageSubject, Recipient, Refusal,
    announcement_recipients,
};
use marquee_state::organizations::{Capability, Resource};

use crate::messaging::email_delivery::MessageSignal;
use crate::messaging::queueing::{MessageFanout, submit_message_command};
use crate::orders::search::keywords::Keywords;
use crate::orders::search::order_search::{OrderSearchQuery, START_CURSOR};

/// The batch size for reading pending announcements.
const ANNOUNCEMENT_BATCH_SIZE: usize = 1_000;
/// The number of orders requested per query.
const ORDER_BATCH_SIZE: usize = 500;
/// The maximum sleep, so that work left by a failed leader is picked up.
const MAX_IDLE_SLEEP: Duration = Duration::from_secs(60);
/// Delays between attempts to deliver an announcement.
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(5), Duration::from_secs(600));

/// The retry state of an announcement that is not yet queued for all recipients.
#[derive(Default)]
struct AnnouncementProgress {
    fanout: MessageFanout,
    retry_at: Option<Instant>,
    failures: u32,
}

/// Stores an announcement for all ticket holders. A retry with the same `id` sends it once.
///
/// # Errors
/// If the group does not respond.
pub async fn announce(
    replica: &Replica,
    by: AccountId,
    id: u128,
    announced: AnnouncementContent,
) -> Result<Result<(), Refusal>, Failure> {
    Ok(replica.submit_messages(Command::Announce { by, id, announced }).await?.map(drop))
}

/// Returns the number of people that an announcement for these performances would reach.
///
/// # Errors
/// If a performance's group does not respond.
pub async fn count_recipients(replica: &Replica, performances: &[PerformanceId]) -> Result<usize, Failure> {
    let mut people = BTreeSet::new();
    for performance in performances {
        let mut pages = OrderPager::new(*performance);
        while let Some(recipients) = pages.next_recipients(replica).await? {
            people.extend(recipients.into_iter().map(|recipient| recipient.to.folded()));
        }
    }
    Ok(people.len())
}

/// Queues pending announcements for their recipients whenever this node is the group's leader. Runs until the
/// replica closes.
pub async fn run_announcement_worker(replica: Replica, slot: Arc<MessageSignal>) {
    let worker = replica.register_worker("announcements");
    worker.run_on_leader(|| deliver_announcements(&worker, &replica, &slot)).await;
}

async fn deliver_announcements(worker: &Worker, replica: &Replica, slot: &MessageSignal) {
    let mut under_way: BTreeMap<u128, AnnouncementProgress> = BTreeMap::new();
    loop {
        let waiting = replica
            .snapshot()
            .and_then(|state| Ok(state.messages().pending_announcements(ANNOUNCEMENT_BATCH_SIZE)?));
        // A successful read must not clear the errors of an announcement that is waiting for its retry.
        if waiting.as_ref().is_ok_and(Vec::is_empty) {
            worker.record_success();
        }
        let waiting = waiting.unwrap_or_else(|error| {
            worker.record_error();
            tracing::error!(%error, "failed to read announcements; will retry");
            Vec::new()
        });
        let ids: BTreeSet<u128> = waiting.iter().map(|announcement| announcement.id).collect();
        under_way.retain(|id, _bringing| ids.contains(id));
        for announcement in waiting {
            let bringing = under_way.entry(announcement.id).or_default();
            if bringing.retry_at.is_some_and(|at| at > Instant::now()) {
                continue;
            }
            match worker.try_round(queue_announcement(replica, &announcement, &mut bringing.fanout)).await {
                Ok(()) => _ = under_way.remove(&announcement.id),
                Err(failure) => {
                    tracing::warn!(by = %announcement.by, %failure, "failed to queue an announcement for all recipients; will retry");
                    bringing.retry_at = Some(Instant::now() + RETRY_BACKOFF.delay(bringing.failures));
                    bringing.failures += 1;
                }
            }
        }
        let again = under_way.values().filter_map(|bringing| bringing.retry_at).min();
        let pause = again
            .map_or(MAX_IDLE_SLEEP, |at| at.saturating_duration_since(Instant::now()).min(MAX_IDLE_SLEEP));
        _ = tokio::time::timeout(pause, slot.wait()).await;
    }
}

async fn queue_announcement(
    replica: &Replica,
    announcement: &Announcement,
    fanout: &mut MessageFanout,
) -> Result<(), Failure> {
    let mut written = BTreeSet::new();
    for performance in &announcement.announced.performances {
        let mut pages = OrderPager::new(*performance);
        while !is_withheld(replica, announcement) {
            let recipients = match pages.next_recipients(replica).await {
                Ok(Some(recipients)) => recipients,
                Ok(None) => break,
                Err(failure) => {
                    fanout.record_failure(failure);
                    break;
                }
            };
            let drafts =
                recipients.into_iter().map(|recipient| build_message(announcement, *performance, recipient));
            let drafts: Vec<MessageDraft> = drafts.filter(|draft| written.insert(draft.id)).collect();
            fanout.enqueue(replica, drafts).await;
        }
    }
    fanout.finish_pass()?;
    let recipients = u32::try_from(written.len()).unwrap_or(u32::MAX);
    submit_message_command(
        replica,
        Command::FinishAnnouncement { by: announcement.by, id: announcement.id, recipients },
    )
    .await
}

/// Returns whether the seller was restricted after it sent the announcement. An operator's announcement continues.
fn is_withheld(replica: &Replica, announcement: &Announcement) -> bool {
    let catalog = replica.catalog_cache().read();
    let event = Resource::Event(announcement.announced.event);
    event.organization(&catalog).is_some_and(|id| id.owner() == announcement.by)
        && !catalog.allows(Capability::Announce, event)
}

fn build_message(
    announcement: &Announcement,
    performance: PerformanceId,
    recipient: Recipient,
) -> MessageDraft {
    let AnnouncementContent { text, reply_to, .. } = announcement.announced.clone();
    let cause = [announcement.by.0.to_be_bytes(), announcement.id.to_be_bytes()].concat();
    MessageDraft {
        id: MessageId::from_cause(&recipient.to, &[b"announcement", &cause]),
        to: recipient.to,
        account: recipient.account,
        language: recipient.language,
        about: MessageSubject::Announcement { held: recipient.held, text, reply_to, to_buyer: false },
        performance: Some(performance),
    }
}

/// Pages through a performance's orders or ticket holders, by querying its group.
pub(crate) struct OrderPager {
    wish: OrderSearchQuery,
    is_end: bool,
}

impl OrderPager {
    pub(crate) fn new(performance: PerformanceId) -> Self {
        let wish = OrderSearchQuery {
            performances: vec![performance],
            after: START_CURSOR,
            words: Keywords::default(),
            limit: ORDER_BATCH_SIZE,
        };
        Self { wish, is_end: false }
    }

    async fn next_recipients(&mut self, replica: &Replica) -> Result<Option<Vec<Recipient>>, Failure> {
        let orders = self.next_orders(replica).await?;
        Ok(orders.map(|orders| orders.iter().flat_map(announcement_recipients).collect()))
    }

    /// Returns the next page of orders, or `None` after the last.
    pub(crate) async fn next_orders(&mut self, replica: &Replica) -> Result<Option<Vec<Order>>, Failure> {
        if self.is_end {
            return Ok(None);
        }
        let first = self.wish.performances[0];
        let found = replica.context().query_performances(replica.id(), first, &self.wish).await?;
        match found.next {
            Some((_performance, after)) => self.wish.after = after,
            None => self.is_end = true,
        }
        Ok(Some(found.orders))
    }
}
