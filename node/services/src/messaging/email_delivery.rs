//! E-mail delivery. The leader of each recipient's shard renders and sends the queued messages.
//!
//! A [`EmailComposer`] renders a message at send time, from the current state. The result is recorded in the same
//! group. If the leader fails before recording it, the message stays queued and the next leader sends it
//! again with the same `Message-ID`.
//!
//! An idle node sends as fast as its cores and the SMTP servers allow. During a rush of sales or an overload, it
//! sends only a trickle. Account e-mails, such as sign-in links, go first and do not count toward the trickle.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::{StreamExt, stream};
use marquee_cluster::load::WorkClass;
use marquee_cluster::load::pacing::{Lane, SLICE_COST};
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::trace::{self, BOOKING_TARGET};
use marquee_cluster::workers::Worker;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::{Order, OrderId};
use marquee_mail::{Email, Mailer, SendError};
use marquee_retry::Backoff;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::machine::CommitListener;
use marquee_state::messages::command::SendResult;
use marquee_state::messages::{
    Command, DeliveryFeedback, DirectEmail, MailboxId, Message, MessageDraft, MessageId, MessageSubject,
    StoredMessage,
};
use marquee_state::partition::Partition;
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;

use crate::box_office::member_notices;
use crate::messaging::email_preferences;
use crate::messaging::queries::OrderMessagesQuery;
use crate::messaging::queueing::{queue_messages, submit_message_command};
use crate::waitlist::notifications::is_office_offline;

/// The maximum number of e-mails that a group renders and sends concurrently.
const MAX_CONCURRENT_SENDS: usize = 16;
/// The maximum number of e-mails in progress, including those whose result is being committed. It bounds the
/// duplicates after a crash.
const MAX_UNCOMMITTED: usize = 64;
/// The batch size for reading due messages.
const READ_BATCH_SIZE: usize = 256;
/// The results of a large batch are proposed together at this interval, so that they share a log entry.
const COMMIT_INTERVAL_MS: u64 = 25;
/// The number of e-mails that a group sends per [`TRICKLE_PAUSE`] while it yields to sales.
const TRICKLE_BATCH_SIZE: usize = 4;
const TRICKLE_PAUSE: Duration = Duration::from_millis(500);
/// How long one round keeps starting bulk e-mails. The next round lets more urgent ones overtake the rest.
const BULK_ROUND_MAX: Duration = Duration::from_millis(500);
/// Replaces [`BULK_ROUND_MAX`] during sales. The tickets that are sold during a round are rendered together after it,
/// which occupies every core.
const SELLING_BULK_ROUND_MAX: Duration = Duration::from_millis(50);
/// The maximum sleep, which bounds how late a forward clock jump is noticed.
const MAX_IDLE_SLEEP: Duration = Duration::from_secs(30);
/// The delay before retrying when the group does not respond.
const GROUP_RETRY_DELAY: Duration = Duration::from_secs(1);
/// Delays between attempts to send a message.
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(30), Duration::from_hours(6));
/// The timeout for querying a recipient's preferences in another group.
const PREFERENCE_LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a message is retried. It must outlast a provider's daily sending quota.
const RETRY_WINDOW_MS: u64 = 3 * 24 * 3_600_000;

/// How many times per day an order's tickets can be resent.
const MAX_RESENDS_PER_DAY: u8 = 5;
/// The window in which repeated resend requests produce one e-mail, in milliseconds.
const RESEND_DEDUP_WINDOW_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 3_600_000;
const UNKNOWN_KIND_REASON: &str = "this node cannot render this kind of e-mail";

/// The reason a message cannot be rendered right now.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ComposeError(pub String);

/// Renders messages as e-mails.
pub trait EmailComposer: Send + Sync {
    /// Renders a message. Returns `None` if it is no longer relevant.
    fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>>;

    /// Like [`compose`](Self::compose), and also returns the sender's display name.
    fn compose_with_sender<'m>(
        &'m self,
        message: &'m Message,
    ) -> BoxFuture<'m, Result<Option<EmailWithSender>, ComposeError>> {
        Box::pin(async move { self.compose(message).await.map(|email| email.map(|email| (email, None))) })
    }

    /// Like [`compose_with_sender`](Self::compose_with_sender), for a direct e-mail.
    fn compose_direct<'m>(
        &'m self,
        _draft: &'m DirectEmail,
    ) -> BoxFuture<'m, Result<Option<EmailWithSender>, ComposeError>> {
        Box::pin(async { Err(ComposeError(UNKNOWN_KIND_REASON.to_owned())) })
    }
}

/// An e-mail and its sender's display name. `None` means the name in `cluster.mail.from`.
pub type EmailWithSender = (Email, Option<String>);

/// Wakes the delivery loop when new messages are queued.
#[derive(Default)]
pub struct MessageSignal(Notify);

impl MessageSignal {
    /// Waits until a message has been queued since the last call.
    pub(crate) async fn wait(&self) {
        self.0.notified().await;
    }
}

impl CommitListener for MessageSignal {
    fn ledger_changed(&self, _changes: &[marquee_ledger::Change]) {}

    fn messages_written(&self) {
        self.0.notify_one();
    }
}

/// Returns the messages to an order's buyer, oldest first. Returns an empty list if they cannot be read.
pub async fn emails_for_order(replica: &Replica, order: &Order) -> Vec<Message> {
    let Ok(to) = order.buyer.email.parse::<EmailAddress>() else { return Vec::new() };
    if order.buyer.language.is_empty() || !replica.context().queues_email() {
        return Vec::new();
    }
    let group = replica.context().owning_group(Partition::Shard(shard_of(&to)), replica.id());
    let found = replica.context().query(group, OrderMessagesQuery { to, order: order.id }).await;
    found.unwrap_or_else(|failure| {
        tracing::warn!(%failure, "failed to read the messages sent to a buyer");
        Vec::new()
    })
}

/// Queues a message again with a new id, because mail clients would hide a duplicate. Requests in the same
/// minute produce one e-mail.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn resend_email(replica: &Replica, message: &Message) -> Result<(), Failure> {
    let draft = &message.draft;
    let minute = replica.now_ms() / 60_000;
    let id = MessageId::from_cause(&draft.to, &[b"again", &draft.id.0.to_be_bytes(), &minute.to_be_bytes()]);
    // A resend implies that the e-mail address works, so clear its bounce status. A group at an older feature
    // level does not track bounces, and a confined box office may not clear them.
    let right =
        Command::Return { shard: shard_of(&draft.to), id: draft.id, news: DeliveryFeedback::AddressRight };
    if let Err(failure) = submit_message_command(replica, right).await {
        tracing::debug!(%failure, "failed to clear the bounce status of an e-mail address");
    }
    queue_messages(replica, vec![MessageDraft { id, ..draft.clone() }]).await
}

/// The stored reason for a message that was stopped manually.
pub const STOPPED_REASON: &str = "stopped";
/// The reason recorded for an e-mail that is outdated, or that another one covers.
pub const SKIPPED_REASON: &str = "the e-mail is no longer relevant";

/// The stored reason for a message that waits for its recipient's next daily quota.
pub const POSTPONED_REASON: &str =
    "postponed: the recipient's daily limit of e-mails about imported orders is reached";

/// Cancels a queued message. A message that is already being sent may still arrive.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn cancel_email(replica: &Replica, message: &Message) -> Result<(), Failure> {
    let stopped = SendResult::GivenUp { because: STOPPED_REASON.to_owned() };
    let shard = shard_of(&message.draft.to);
    let results = vec![(message.draft.id, stopped)];
    submit_message_command(replica, Command::Settle { shard, results }).await
}

/// Resends an order's tickets to its buyer. Requests within a minute produce one e-mail. Returns `false` if
/// the daily limit is reached.
///
/// # Errors
/// If the group does not respond.
pub async fn resend_tickets(replica: &Replica, order: &Order, language: &str) -> Result<bool, Failure> {
    // An anonymized order has no e-mail address.
    let Ok(to) = order.buyer.email.parse::<EmailAddress>() else { return Ok(true) };
    let account = order.buyer.account;
    let order = order.id;
    let group = replica.context().owning_group(Partition::Shard(shard_of(&to)), replica.id());
    let written = replica.context().query(group, OrderMessagesQuery { to: to.clone(), order }).await?;
    let Some(id) = next_resend_id(&to, order, replica.now_ms(), &written) else { return Ok(false) };
    let about = MessageSubject::Order { order, notice: OrderNotice::Booked };
    let draft = MessageDraft { id, to, account, language: language.to_owned(), about, performance: None };
    queue_messages(replica, vec![draft]).await?;
    Ok(true)
}

/// Returns the message id for the next ticket resend, or `None` at the daily limit. Each day has one id per
/// allowed resend. Requests within a minute get the same id, so they produce one e-mail.
fn next_resend_id(to: &EmailAddress, order: OrderId, now_ms: u64, written: &[Message]) -> Option<MessageId> {
    let day = (now_ms / DAY_MS).to_be_bytes();
    let name = |nth: u8| MessageId::from_cause(to, &[b"tickets", &order.0.to_be_bytes(), &day, &[nth]]);
    (0..MAX_RESENDS_PER_DAY).map(name).find(|name| {
        let before = written.iter().find(|message| message.draft.id == *name);
        before.is_none_or(|before| before.written_ms.saturating_add(RESEND_DEDUP_WINDOW_MS) > now_ms)
    })
}

/// Sends a group's queued e-mails whenever this node is its leader. Runs until the replica closes.
pub async fn run_email_worker(
    replica: Replica,
    post: Arc<Mailer>,
    composer: Arc<dyn EmailComposer>,
    slot: Arc<MessageSignal>,
) {
    let worker = replica.register_worker("email").sending_messages();
    let start = || async {
        let mut scanned_ms = 0;
        loop {
            // Read only as many messages as the servers can accept. The rest stay queued, where more urgent
            // ones can overtake them.
            let Ok(room) = tokio::time::timeout(MAX_IDLE_SLEEP, post.wait_for_capacity()).await else {
                worker.record_error();
                continue;
            };
            let round = async {
                let limit = room.min(READ_BATCH_SIZE);
                match send_due(&worker, &replica, &post, &*composer, limit, &mut scanned_ms).await {
                    Ok(Some(wait)) if post.is_down() => Err(wait),
                    Ok(wait) => Ok(wait.unwrap_or(MAX_IDLE_SLEEP)),
                    Err(error) => {
                        tracing::error!(%error, "failed to read the e-mail queue; will retry");
                        Err(MAX_IDLE_SLEEP)
                    }
                }
            };
            let (Ok(wait) | Err(wait)) = worker.try_round(round).await;
            if !wait.is_zero() {
                _ = tokio::time::timeout(wait.min(MAX_IDLE_SLEEP), slot.wait()).await;
            } else if should_yield(&replica) {
                tokio::time::sleep(TRICKLE_PAUSE).await;
            }
        }
    };
    worker.run_on_leader(start).await;
}

/// Returns the [pacing](marquee_cluster::load::pacing) cost of an e-mail that one action can cause by the thousand.
fn bulk_cost(message: &StoredMessage) -> Option<usize> {
    let draft = &message.listed()?.draft;
    (draft.about.is_audience_notice() || draft.about.topic().is_some()).then_some(SLICE_COST / 2)
}

/// Returns whether e-mail must leave the CPU to sales.
fn should_yield(replica: &Replica) -> bool {
    let context = replica.context();
    context.load.is_shedding(WorkClass::Background) || context.rush.is_rush(Instant::now())
}

/// Sends about `limit` messages that are due and commits each result. Returns the time until the next message
/// is due, or `None` if the queue is empty. `scanned_ms` is the due time up to which the queue has been searched
/// for account e-mails.
async fn send_due(
    worker: &Worker,
    replica: &Replica,
    post: &Mailer,
    composer: &dyn EmailComposer,
    limit: usize,
    scanned_ms: &mut u64,
) -> Result<Option<Duration>, Failure> {
    let _in_flight = replica.context().deliveries.begin();
    let now_ms = replica.now_ms();
    let (account_emails, reached_ms) =
        replica.snapshot()?.messages().due_account_emails(*scanned_ms, now_ms, limit)?;
    let mut due: Vec<StoredMessage> = account_emails.into_iter().map(StoredMessage::Listed).collect();
    let trickle_len = due.len() + TRICKLE_BATCH_SIZE;
    let (mut others, next_ms) =
        replica.snapshot()?.messages().due_emails(now_ms, limit.saturating_sub(due.len()))?;
    others.retain(|other| due.iter().all(|first| first.id() != other.id()));
    due.append(&mut others);
    if due.is_empty() {
        return Ok(next_ms.map(|next_ms| Duration::from_millis(next_ms.saturating_sub(now_ms).max(1))));
    }
    // Confirm leadership first. A deposed leader would send the same messages as its successor.
    if let Err(failure) = replica.read_barrier().await {
        tracing::debug!(%failure, "failed to confirm leadership before sending e-mails; will retry");
        return Ok(Some(GROUP_RETRY_DELAY));
    }
    *scanned_ms = reached_ms;
    let permits = &Semaphore::new(MAX_CONCURRENT_SENDS);
    let begun = Instant::now();
    let is_large = due.len() > MAX_CONCURRENT_SENDS;
    let urgent_count = due.iter().take_while(|message| bulk_cost(message).is_none()).count();
    let sent = stream::iter(due).enumerate().map(|(nth, message)| async move {
        // The semaphore is never closed.
        let permit = permits.acquire().await;
        if worker.is_draining() || (nth >= trickle_len && should_yield(replica)) {
            return;
        }
        if let Some(cost) = bulk_cost(&message) {
            let pacer = &replica.context().pacer;
            // Each short round still sends some bulk e-mails, so that steady sales cannot starve them.
            let is_short = nth >= urgent_count + MAX_CONCURRENT_SENDS && pacer.is_selling();
            let round_max = if is_short { SELLING_BULK_ROUND_MAX } else { BULK_ROUND_MAX };
            if nth >= MAX_CONCURRENT_SENDS && begun.elapsed() > round_max {
                return;
            }
            pacer.admit(Lane::Email, cost).await;
        }
        let attempt = async {
            match withhold(replica, &message, now_ms).await {
                Ok(Some(result)) => result,
                Ok(None) => send_email(post, composer, &message, now_ms).await,
                Err(failure) => retry_or_give_up(&message, now_ms, failure.to_string()),
            }
        };
        let trace = message.order().and_then(|order| replica.context().traces.get(order));
        let result = trace::scope(trace, worker.catch_panic(attempt)).await;
        let result =
            result.unwrap_or_else(|panicked| retry_or_give_up(&message, now_ms, panicked.to_string()));
        drop(permit);
        if is_large {
            let elapsed_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or_default();
            let commit_ms = (elapsed_ms + 1).next_multiple_of(COMMIT_INTERVAL_MS);
            tokio::time::sleep_until(begun + Duration::from_millis(commit_ms)).await;
        }
        // Record the result before the round ends, because an unrecorded message would be sent again.
        let shard = shard_of(message.recipient());
        let results = vec![(message.id(), result)];
        while let Err(failure) =
            replica.submit_messages(Command::Settle { shard, results: results.clone() }).await
        {
            worker.record_error();
            tracing::warn!(%failure, "failed to commit an e-mail's delivery result; will retry");
            tokio::time::sleep(GROUP_RETRY_DELAY).await;
        }
    });
    sent.buffer_unordered(MAX_UNCOMMITTED).collect::<()>().await;
    Ok(Some(Duration::ZERO))
}

/// Returns the result for a message that must not be sent now.
async fn withhold(
    replica: &Replica,
    message: &StoredMessage,
    now_ms: u64,
) -> Result<Option<SendResult>, Failure> {
    if let Some(Message { draft, .. }) = message.listed()
        && member_notices::is_forged(replica, draft).await?
    {
        tracing::warn!(email_id = %draft.id, "discarded a box office's notice: it is not for an owner of its venue");
        return Ok(Some(SendResult::GivenUp {
            because: "the box office may not send this notice".to_owned(),
        }));
    }
    // Rendering reads the order from the box office, so the last attempt waits until it is online.
    if now_ms.saturating_sub(message.written_ms()) > RETRY_WINDOW_MS
        && let Some(venue) = message.venue()
        && is_office_offline(replica, venue).await
    {
        let next_ms = now_ms + RETRY_BACKOFF.delay_ms(message.failures().into());
        return Ok(Some(SendResult::Later { next_ms, because: "the box office is offline".to_owned() }));
    }
    let Some(message) = message.listed() else { return Ok(None) };
    Ok(is_unsubscribed(replica, message).await?.then_some(SendResult::Unwanted))
}

/// Returns whether the recipient has unsubscribed from the message's topic: at this e-mail address since it was
/// queued, for its seller, or at their account's current e-mail address.
async fn is_unsubscribed(replica: &Replica, message: &Message) -> Result<bool, Failure> {
    let Some(topic) = message.draft.about.topic() else { return Ok(false) };
    let at = MailboxId::from_email(&message.draft.to);
    let account = message.draft.account;
    if replica.snapshot()?.messages().opt_outs(at, account)?.has(topic) {
        return Ok(true);
    }
    if let Some((_seller, link)) = email_preferences::seller_link(replica, &message.draft)
        && replica.snapshot()?.messages().opt_outs(link.at, None)?.has(topic)
    {
        return Ok(true);
    }
    let Some(account) = account else { return Ok(false) };
    let asked = tokio::time::timeout(
        PREFERENCE_LOOKUP_TIMEOUT,
        email_preferences::opt_outs_at_current_email(replica, at, account),
    );
    // On a timeout, postpone the e-mail. Someone who unsubscribed must not get it, and account holders also
    // see it in their notifications.
    Ok(asked.await.unwrap_or(Err(Failure::OutcomeUnknown))?.has(topic))
}

async fn send_email(
    post: &Mailer,
    composer: &dyn EmailComposer,
    message: &StoredMessage,
    now_ms: u64,
) -> SendResult {
    if let Some(rest) = post.domain_cooldown(message.recipient().as_str()) {
        let from_ms = now_ms + u64::try_from(rest.as_millis()).unwrap_or_default();
        return retry_or_give_up(
            message,
            from_ms,
            "the recipient's domain is rejecting all e-mails".to_owned(),
        );
    }
    let rendering = match message {
        StoredMessage::Listed(base) => composer.compose_with_sender(base),
        StoredMessage::Direct(direct) => composer.compose_direct(&direct.draft),
    };
    let composed = match rendering.await {
        Ok(Some((email, sender_name))) => post.send_as(&email, sender_name.as_deref()).await,
        Ok(None) => {
            let order = message.order().map(tracing::field::display);
            tracing::debug!(target: BOOKING_TARGET, order, email_id = %message.id(), "skipped an obsolete e-mail");
            return SendResult::GivenUp { because: SKIPPED_REASON.to_owned() };
        }
        Err(ComposeError(because)) => Err(SendError::Now { because }),
    };
    let result = match composed {
        Ok(()) => SendResult::Sent,
        Err(SendError::NoMailbox { because }) => SendResult::NoMailbox { because },
        Err(SendError::Never { because }) => SendResult::GivenUp { because },
        Err(SendError::Now { because }) => retry_or_give_up(message, now_ms, because),
    };
    let order = message.order().map(tracing::field::display);
    if order.is_some() {
        tracing::debug!(target: BOOKING_TARGET, order, email_id = %message.id(), ?result, "attempted to send an e-mail");
    }
    if let SendResult::GivenUp { because } = &result {
        tracing::warn!(message = %message.id(), order, because, "giving up on an e-mail");
    }
    result
}

fn retry_or_give_up(message: &StoredMessage, now_ms: u64, because: String) -> SendResult {
    if now_ms.saturating_sub(message.written_ms()) > RETRY_WINDOW_MS {
        return SendResult::GivenUp { because };
    }
    SendResult::Later { next_ms: now_ms + RETRY_BACKOFF.delay_ms(message.failures().into()), because }
}

#[cfg(test)]
mod tests {
    use marquee_config::{ByteSize, PasswordCost};
    use marquee_ledger::PerformanceId;
    use marquee_mail::mock_smtp::MockSmtpServer;
    use marquee_mail::{MailCatcher, MailerOptions, ServerOptions};
    use marquee_state::accounts::{Password, PasswordHasher, Roles};
    use marquee_state::messages::{HeldTickets, MessageStatus, OptOutScope, OptOuts, Topic};

    use super::*;
    use crate::accounts::{NewAccount, create_account};

    /// A composer that renders the same text for every message.
    struct FixedTextComposer;

    impl EmailComposer for FixedTextComposer {
        fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>> {
            let to = message.draft.to.to_string();
            let id = message.draft.id.to_string();
            let email = Email { to, id, text: "Hello".to_owned(), ..Email::default() };
            Box::pin(async move { Ok(Some(email)) })
        }
    }

    fn test_mailer(url: String) -> Arc<Mailer> {
        let options = MailerOptions {
            from: "tickets@example.com".to_owned(),
            servers: vec![ServerOptions { url, credentials: None, per_second: None }],
            timeout: Duration::from_secs(10),
            connections: 4,
            dkim: None,
        };
        Arc::new(Mailer::new(&options).unwrap())
    }

    fn sample_message(to: &str) -> MessageDraft {
        let to: EmailAddress = to.parse().unwrap();
        let about = MessageSubject::Order { order: OrderId(7), notice: OrderNotice::Booked };
        MessageDraft {
            id: MessageId::from_cause(&to, &[b"x"]),
            to,
            account: None,
            language: "en".to_owned(),
            about,
            performance: None,
        }
    }

    #[test]
    fn ticket_resends_are_limited_per_day() {
        let to = "ann@example.org".parse().unwrap();
        let order = OrderId(7);
        let mut written: Vec<Message> = Vec::new();
        let mut ask = |now_ms: u64| {
            let name = next_resend_id(&to, order, now_ms, &written);
            if let Some(id) = name.filter(|id| written.iter().all(|message| message.draft.id != *id)) {
                let draft = MessageDraft { id, ..sample_message("ann@example.org") };
                let state = MessageStatus::Sent { at_ms: now_ms };
                written.push(Message { draft, written_ms: now_ms, failures: 0, state });
            }
            (name.is_some(), written.len())
        };
        let minutes = |minutes: u64| 9 * DAY_MS + minutes * RESEND_DEDUP_WINDOW_MS;
        assert_eq!(
            (ask(minutes(0)), ask(minutes(0) + 1)),
            ((true, 1), (true, 1)),
            "a double click sends one e-mail"
        );
        for nth in 1..5 {
            assert_eq!(ask(minutes(nth)), (true, usize::try_from(nth).unwrap() + 1));
        }
        assert_eq!(ask(minutes(5)), (false, 5));
        assert_eq!(ask(10 * DAY_MS), (true, 6), "the limit resets the next day");
    }

    async fn queue_message(replica: &Replica, draft: &MessageDraft) {
        let command = Command::Write { shard: shard_of(&draft.to), messages: vec![draft.clone()] };
        replica.submit_messages(command).await.unwrap().unwrap();
    }

    /// Waits for the message's first delivery attempt, then returns the message.
    async fn await_first_attempt(replica: &Replica, draft: &MessageDraft) -> Message {
        let looks = async {
            loop {
                let state = replica.snapshot().unwrap();
                let message = state.messages().message(shard_of(&draft.to), draft.id).unwrap().unwrap();
                if !matches!(&message.state, MessageStatus::Waiting { because, .. } if because.is_empty()) {
                    return message;
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), looks).await.unwrap()
    }

    #[tokio::test]
    async fn queued_email_is_sent_retried_or_given_up() {
        let (replica, _store) = Replica::in_memory().await;
        let catcher = MailCatcher::start().await.unwrap();
        let slot = Arc::<MessageSignal>::default();
        queue_message(&replica, &sample_message("ann@example.org")).await;
        let sends = run_email_worker(
            replica.clone(),
            test_mailer(catcher.smtp_url()),
            Arc::new(FixedTextComposer),
            Arc::clone(&slot),
        );
        let sends = tokio::spawn(sends);
        let ann = await_first_attempt(&replica, &sample_message("ann@example.org")).await;
        assert!(matches!(ann.state, MessageStatus::Sent { .. }), "{ann:?}");
        // The slot is not registered with this replica's state machine, so notify it manually.
        queue_message(&replica, &sample_message("bob@example.org")).await;
        slot.messages_written();
        await_first_attempt(&replica, &sample_message("bob@example.org")).await;
        assert_eq!(catcher.messages().len(), 2);
        sends.abort();

        queue_message(&replica, &sample_message("eve@example.org")).await;
        let gone = run_email_worker(
            replica.clone(),
            test_mailer("smtp://127.0.0.1:1".to_owned()),
            Arc::new(FixedTextComposer),
            slot,
        );
        let gone = tokio::spawn(gone);
        let eve = await_first_attempt(&replica, &sample_message("eve@example.org")).await;
        assert!(matches!(eve.state, MessageStatus::Waiting { next_ms, .. } if next_ms >= 30_000), "{eve:?}");
        gone.abort();
        let message = StoredMessage::Listed(Message { written_ms: 0, ..eve });
        assert!(matches!(
            retry_or_give_up(&message, RETRY_WINDOW_MS + 1, String::new()),
            SendResult::GivenUp { .. }
        ));
    }

    #[tokio::test]
    async fn old_email_waits_while_its_box_office_is_offline() {
        use marquee_replication::{GroupId, NodeId};
        use marquee_state::directory::{Change, GroupKind, GroupRecord, Placement};

        let (replica, _store) = Replica::in_memory().await;
        let performance = Some(PerformanceId::from_parts(1, 5, 1));
        let draft = MessageDraft { performance, ..sample_message("ann@example.org") };
        let state = MessageStatus::Waiting { next_ms: 0, because: String::new() };
        let message = StoredMessage::Listed(Message { draft, written_ms: 0, failures: 20, state });
        assert!(withhold(&replica, &message, 9 * DAY_MS).await.unwrap().is_none());
        let group = GroupId(3);
        let node = NodeId(3);
        replica.context().views.apply_changes(&[
            Change::Group(Arc::new(GroupRecord {
                id: group,
                kind: GroupKind::Solo,
                preferred: node,
                replicas: vec![node],
            })),
            Change::Placement(Placement { venue: 5, group, epoch: 1, moving_to: None, seizure: None }),
        ]);
        tokio::time::pause();
        let result = withhold(&replica, &message, 9 * DAY_MS).await.unwrap();
        assert!(matches!(result, Some(SendResult::Later { .. })), "{result:?}");
    }

    #[tokio::test]
    async fn email_stays_queued_until_the_daily_quota_resets() {
        let server = MockSmtpServer::start(0).await;
        server.reject_with("550 5.4.5 Quota used up for today");
        let mailer = test_mailer(server.url.clone());
        let state = MessageStatus::Waiting { next_ms: 0, because: String::new() };
        let message = Message { draft: sample_message("ann@example.org"), written_ms: 0, failures: 0, state };
        let message = StoredMessage::Listed(message);
        for now_ms in [0, 2 * DAY_MS] {
            let result = send_email(&mailer, &FixedTextComposer, &message, now_ms).await;
            assert!(matches!(result, SendResult::Later { .. }), "{result:?}");
        }
        server.accept_next(1);
        let result = send_email(&mailer, &FixedTextComposer, &message, 2 * DAY_MS).await;
        assert!(matches!(result, SendResult::Sent), "{result:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn an_smtp_outage_marks_the_worker_as_failing() {
        let (replica, _store) = Replica::in_memory().await;
        let drafts = ["ann@example.org", "bob@example.org", "eve@example.org"].map(sample_message);
        for draft in &drafts {
            queue_message(&replica, draft).await;
        }
        let post = test_mailer(MockSmtpServer::start(0).await.url);
        let sends = tokio::spawn(run_email_worker(
            replica.clone(),
            post,
            Arc::new(FixedTextComposer),
            Arc::default(),
        ));
        // Virtual time advances while the store's threads work, so the deadline is in real time.
        let begun = std::time::Instant::now();
        let is_committed = || {
            replica
                .snapshot()
                .unwrap()
                .messages()
                .due_emails(replica.now_ms(), READ_BATCH_SIZE)
                .unwrap()
                .0
                .is_empty()
        };
        while !is_committed() || replica.context().workers.failing().is_empty() {
            assert!(begun.elapsed() < Duration::from_secs(60), "the outage is not reported");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        tokio::time::sleep(Duration::from_hours(1)).await;
        assert_eq!(replica.context().workers.failing().len(), 1, "idle rounds do not clear it");
        sends.abort();
    }

    /// A composer that starts a shutdown while it renders a message.
    struct DrainingComposer(Replica);

    impl EmailComposer for DrainingComposer {
        fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>> {
            _ = futures_util::FutureExt::now_or_never(self.0.context().workers.drain_groups());
            FixedTextComposer.compose(message)
        }
    }

    #[tokio::test]
    async fn a_drain_commits_the_send_in_flight_and_starts_no_other() {
        let (replica, _store) = Replica::in_memory().await;
        let catcher = MailCatcher::start().await.unwrap();
        queue_messages(&replica, ["ann@example.org", "bob@example.org"].map(sample_message).into())
            .await
            .unwrap();
        let worker = replica.register_worker("email");
        let post = test_mailer(catcher.smtp_url());
        send_due(&worker, &replica, &post, &DrainingComposer(replica.clone()), READ_BATCH_SIZE, &mut 0)
            .await
            .unwrap();
        let (due, _next_ms) =
            replica.snapshot().unwrap().messages().due_emails(replica.now_ms(), READ_BATCH_SIZE).unwrap();
        assert_eq!((catcher.messages().len(), due.len()), (1, 1));
    }

    #[tokio::test]
    async fn an_overloaded_node_sends_account_emails_and_a_trickle_of_the_backlog() {
        let (replica, _store) = Replica::in_memory().await;
        let catcher = MailCatcher::start().await.unwrap();
        let backlog = (0..30).map(|nth| sample_message(&format!("{nth}@example.org"))).collect();
        queue_messages(&replica, backlog).await.unwrap();
        let about = MessageSubject::Password { account: marquee_ledger::AccountId(1), credential: 0 };
        queue_message(&replica, &MessageDraft { about, ..sample_message("ann@example.org") }).await;
        let worker = replica.register_worker("email");
        let post = test_mailer(catcher.smtp_url());
        let mut scanned_ms = 0;
        for (shed, expected) in [(Some(WorkClass::Background), 1 + TRICKLE_BATCH_SIZE), (None, 31)] {
            replica.context().load.shed_up_to(shed);
            send_due(&worker, &replica, &post, &FixedTextComposer, READ_BATCH_SIZE, &mut scanned_ms)
                .await
                .unwrap();
            let sent = catcher.messages();
            assert_eq!(sent.len(), expected);
            assert_eq!(sent.iter().filter(|email| email.to == ["ann@example.org"]).count(), 1);
        }
    }

    /// A composer that never finishes messages to `eve@example.org`.
    struct StuckComposer;

    impl EmailComposer for StuckComposer {
        fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>> {
            if message.draft.to.as_str() == "eve@example.org" {
                return Box::pin(std::future::pending());
            }
            FixedTextComposer.compose(message)
        }
    }

    #[tokio::test]
    async fn a_result_is_committed_while_the_rest_of_its_batch_is_in_flight() {
        let (replica, _store) = Replica::in_memory().await;
        let catcher = MailCatcher::start().await.unwrap();
        let [ann, eve] = ["ann@example.org", "eve@example.org"].map(sample_message);
        queue_messages(&replica, vec![ann.clone(), eve]).await.unwrap();
        let post = test_mailer(catcher.smtp_url());
        let sends =
            tokio::spawn(run_email_worker(replica.clone(), post, Arc::new(StuckComposer), Arc::default()));
        assert!(matches!(await_first_attempt(&replica, &ann).await.state, MessageStatus::Sent { .. }));
        sends.abort();
    }

    /// A composer that panics on messages to `eve@example.org`.
    struct PanickingComposer;

    impl EmailComposer for PanickingComposer {
        fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>> {
            assert_ne!(message.draft.to.as_str(), "eve@example.org");
            FixedTextComposer.compose(message)
        }
    }

    #[tokio::test]
    async fn a_message_that_causes_a_panic_is_rescheduled_and_the_others_are_sent_once() {
        let (replica, _store) = Replica::in_memory().await;
        let catcher = MailCatcher::start().await.unwrap();
        let [ann, eve] = ["ann@example.org", "eve@example.org"].map(sample_message);
        queue_messages(&replica, vec![ann.clone(), eve.clone()]).await.unwrap();
        let post = test_mailer(catcher.smtp_url());
        let sends = tokio::spawn(run_email_worker(
            replica.clone(),
            post,
            Arc::new(PanickingComposer),
            Arc::default(),
        ));
        assert!(matches!(await_first_attempt(&replica, &ann).await.state, MessageStatus::Sent { .. }));
        let eve = await_first_attempt(&replica, &eve).await;
        assert!(
            matches!(&eve.state, MessageStatus::Waiting { because, .. } if because == "internal error"),
            "{eve:?}"
        );
        let status = replica.context().workers.statuses().remove(0);
        assert_eq!((status.panics, status.restarts, catcher.messages().len()), (1, 0, 1));
        sends.abort();
    }

    #[tokio::test]
    async fn backlog_for_dead_domain_does_not_delay_ticket_emails() {
        let (replica, _store) = Replica::in_memory().await;
        let about = MessageSubject::Reminder(HeldTickets { order: OrderId(7), transferred: None });
        let gone = (0..10_000).map(|nth| MessageDraft {
            about: about.clone(),
            ..sample_message(&format!("{nth}@gone.example"))
        });
        queue_messages(&replica, gone.collect()).await.unwrap();
        // The server stops after 100 attempts, so the test fails unless most of the backlog is skipped.
        let server = MockSmtpServer::start(100).await;
        let slot = Arc::<MessageSignal>::default();
        let (first, _next_ms) =
            replica.snapshot().unwrap().messages().due_emails(u64::MAX >> 2, 500).unwrap();
        let first: Vec<_> = first.into_iter().filter_map(StoredMessage::into_listed).collect();
        let sends = tokio::spawn(run_email_worker(
            replica.clone(),
            test_mailer(server.url),
            Arc::new(FixedTextComposer),
            Arc::clone(&slot),
        ));
        assert!(matches!(
            await_first_attempt(&replica, &first[0].draft).await.state,
            MessageStatus::Bounced { .. }
        ));
        assert!(matches!(
            await_first_attempt(&replica, &first[499].draft).await.state,
            MessageStatus::Waiting { .. }
        ));
        queue_message(&replica, &sample_message("ann@example.org")).await;
        slot.messages_written();
        assert!(matches!(
            await_first_attempt(&replica, &sample_message("ann@example.org")).await.state,
            MessageStatus::Sent { .. }
        ));
        sends.abort();
    }

    #[tokio::test]
    async fn unsubscribe_applies_to_all_addresses_of_account() {
        let (replica, _store) = Replica::in_memory().await;
        let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
        let passwords = PasswordHasher::new(&cost, 8).unwrap();
        let account = NewAccount {
            email: "ann@example.org".parse().unwrap(),
            name: "Ann".parse().unwrap(),
            zip: None,
            password: Password::new("correct horse"),
        };
        let ann = create_account(&replica, &passwords, None, account, Roles::default()).await.unwrap();
        let no_reminders = OptOuts::default().with(Topic::Reminders, true);
        let at = MailboxId::from_email(&ann.email);
        let by = OptOutScope::Account(ann.id);
        email_preferences::set_opt_outs(&replica, at, by, no_reminders).await.unwrap();

        let held = HeldTickets { order: OrderId(7), transferred: None };
        let announcement = MessageSubject::Announcement {
            held,
            text: "Bring a coat.".to_owned(),
            reply_to: ann.email.clone(),
            to_buyer: false,
        };
        for (account, about, is_refused) in [
            (Some(ann.id), MessageSubject::Reminder(held), true),
            (Some(ann.id), announcement, false),
            (Some(ann.id), MessageSubject::Bookings, false),
            (None, MessageSubject::Reminder(held), false),
        ] {
            let draft = MessageDraft { account, about, ..sample_message("ann@work.example") };
            let state = MessageStatus::Waiting { next_ms: 1, because: String::new() };
            let message = Message { draft, written_ms: 1, failures: 0, state };
            assert_eq!(is_unsubscribed(&replica, &message).await.unwrap(), is_refused, "{message:?}");
        }
    }
}
