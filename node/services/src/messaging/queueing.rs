//! Queues messages in their recipients' shards.
//!
//! A message is stored in the shard of its e-mail address. The recipient's account may be in another shard,
//! because people change addresses or book with a different one. In that case a separate notification is
//! stored in the account's shard. All of this is idempotent.
//!
//! A shard whose group has no leader does not respond. It is then skipped for a short time, so that
//! consecutive senders do not each wait for the timeout. A shard whose group cannot store a message until it is
//! upgraded does respond, so it is not skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use marquee_cluster::load::pacing::Lane;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::{AccountId, FatalError};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::command::MESSAGE_BATCH_MAX;
use marquee_state::messages::{Command, MessageDraft, MessageSubject, NewNotification, Refusal};
use marquee_state::partition::Partition;
use marquee_texts::Locale;

use crate::messaging::queries::RecipientLanguageQuery;
use crate::organizations::organization_outlives;

/// The timeout for a request to a shard, used when other work is waiting behind the request.
pub(crate) const SHARD_TIMEOUT: Duration = Duration::from_secs(3);
/// How long an unresponsive shard is skipped.
const UNRESPONSIVE_COOLDOWN: Duration = Duration::from_secs(10);

/// Returns a staff member's e-mail address and language, or `None` if the account was deleted. E-mails to staff
/// exist only in the complete languages.
pub(crate) async fn account_contact(
    replica: &Replica,
    id: AccountId,
) -> Result<Option<(EmailAddress, String)>, Failure> {
    let Some(account) = replica.context().account(replica.id(), id).await? else { return Ok(None) };
    let group = replica.context().owning_group(Partition::Shard(shard_of(&account.email)), replica.id());
    let language = replica.context().query(group, RecipientLanguageQuery(account.email.clone())).await?;
    let language = Locale::closest(&language.unwrap_or_default()).language();
    Ok(Some((account.email, language.tag().to_owned())))
}

/// Queues each message in the shard of its e-mail address.
///
/// # Errors
/// If a shard does not respond. The other shards have their messages, and it is safe to retry everything.
pub async fn queue_messages(replica: &Replica, drafts: Vec<MessageDraft>) -> Result<(), Failure> {
    let mut fanout = MessageFanout::default();
    fanout.enqueue(replica, drafts).await;
    fanout.finish_pass()
}

/// The shards that recently failed to respond. Clones share the set.
#[derive(Clone, Default)]
pub(crate) struct UnresponsiveShards(Arc<Mutex<BTreeMap<u32, Instant>>>);

impl UnresponsiveShards {
    pub(crate) fn contains(&self, shard: u32) -> bool {
        let mut since = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        since.retain(|_shard, since| since.elapsed() < UNRESPONSIVE_COOLDOWN);
        since.contains_key(&shard)
    }

    pub(crate) fn insert(&self, shard: u32) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, Instant::now());
    }
}

/// Queues messages for many recipients in batches, over as many passes as needed. An unresponsive shard
/// blocks no others, and shards that received everything are skipped in later passes.
#[derive(Default)]
pub(crate) struct MessageFanout {
    silence: UnresponsiveShards,
    /// Whether other work is waiting, in which case requests time out.
    has_successors: bool,
    /// The progress of the e-mail addresses' shards.
    emails: ShardProgress,
    /// The progress of the account shards that need a separate notification.
    notes: ShardProgress,
    failure: Option<Failure>,
    /// Whether some recipients could not be loaded in this pass.
    has_gap: bool,
}

impl MessageFanout {
    /// Creates an instance whose requests time out, and that shares the set of unresponsive shards with other
    /// instances.
    pub(crate) fn with_unresponsive_shards(silence: &UnresponsiveShards) -> Self {
        Self { silence: silence.clone(), has_successors: true, ..Self::default() }
    }

    /// Queues each message in the shard of its e-mail address, and notifies accounts in other shards.
    pub(crate) async fn enqueue(&mut self, replica: &Replica, drafts: Vec<MessageDraft>) {
        let mut notes: Vec<(u32, NewNotification)> = Vec::new();
        let mut emails: Vec<(u32, MessageDraft)> = Vec::new();
        for draft in drafts {
            let shard = shard_of(&draft.to);
            notes.extend(cross_shard_notification(&draft).map(|note| (shard, note)));
            emails.push((shard, draft));
        }
        let answer_max = if self.has_successors { SHARD_TIMEOUT } else { Duration::MAX };
        let write = |shard: u32, drafts: Vec<MessageDraft>| async move {
            if drafts.iter().any(is_broadcast) {
                replica.context().pacer.admit(Lane::Fanout, 1 + drafts.len()).await;
            }
            with_timeout(answer_max, store_messages(replica, shard, drafts)).await
        };
        let failure = self.emails.send_batches(&self.silence, emails, write).await;
        self.failure = self.failure.take().or(failure);
        // An account's notification counts as proof that the e-mail was queued, so the e-mail must come
        // first.
        let (notified, missing): (Vec<_>, Vec<_>) =
            notes.into_iter().partition(|(written, _note)| !self.emails.missing.contains(written));
        self.notes.missing.extend(missing.iter().map(|(_written, note)| note.account.partition()));
        let notified =
            notified.into_iter().map(|(_written, note)| (note.account.partition(), note)).collect();
        let note = |shard, notes| with_timeout(answer_max, store_notifications(replica, shard, notes));
        let failure = self.notes.send_batches(&self.silence, notified, note).await;
        self.failure = self.failure.take().or(failure);
    }

    /// Returns whether a message from this pass was fully stored, including its account notification.
    pub(crate) fn is_queued(&self, draft: &MessageDraft) -> bool {
        let is_noted = |note: NewNotification| !self.notes.missing.contains(&note.account.partition());
        !self.emails.missing.contains(&shard_of(&draft.to))
            && cross_shard_notification(draft).is_none_or(is_noted)
    }

    /// Records that some recipients could not be loaded, so no shard is marked complete after this pass.
    pub(crate) fn record_failure(&mut self, failure: Failure) {
        self.has_gap = true;
        self.failure.get_or_insert(failure);
    }

    /// Ends a pass.
    ///
    /// # Errors
    /// The first failure of the pass. Another pass is then needed.
    pub(crate) fn finish_pass(&mut self) -> Result<(), Failure> {
        for shards in [&mut self.emails, &mut self.notes] {
            shards.finish_pass(!self.has_gap);
        }
        self.has_gap = false;
        self.failure.take().map_or(Ok(()), Err)
    }
}

/// Returns whether a message is of a kind that goes to a whole audience at once.
const fn is_broadcast(draft: &MessageDraft) -> bool {
    draft.about.topic().is_some()
        || matches!(
            draft.about,
            MessageSubject::Order { notice: OrderNotice::Moved { .. } | OrderNotice::VenueChanged(_), .. }
        )
}

/// Returns the account notification for a message, if the account and the e-mail address are in different
/// shards.
fn cross_shard_notification(draft: &MessageDraft) -> Option<NewNotification> {
    NewNotification::from_draft(draft).filter(|note| note.account.partition() != shard_of(&draft.to))
}

/// The delivery progress per shard.
#[derive(Default)]
struct ShardProgress {
    /// The shards that received everything in an earlier pass.
    done: BTreeSet<u32>,
    /// The shards that accepted a batch in this pass.
    notified: BTreeSet<u32>,
    /// The shards that missed a batch in this pass.
    missing: BTreeSet<u32>,
}

impl ShardProgress {
    /// Sends each shard its items, skipping complete and unresponsive shards. Returns the first failure.
    async fn send_batches<T, F: Future<Output = Result<(), Failure>>>(
        &mut self,
        silence: &UnresponsiveShards,
        all: Vec<(u32, T)>,
        bring: impl Fn(u32, Vec<T>) -> F,
    ) -> Option<Failure> {
        let mut by_shard: BTreeMap<u32, Vec<T>> = BTreeMap::new();
        for (shard, one) in all {
            if !self.done.contains(&shard) {
                by_shard.entry(shard).or_default().push(one);
            }
        }
        let brought = by_shard.into_iter().map(|(shard, some)| {
            let asked = (!silence.contains(shard)).then(|| bring(shard, some));
            async move {
                let Some(asked) = asked else { return (shard, Err(Failure::OutcomeUnknown)) };
                let result = asked.await;
                if result.is_err() {
                    silence.insert(shard);
                }
                (shard, result)
            }
        });
        let mut first = None;
        for (shard, brought) in join_all(brought).await {
            let known = if brought.is_ok() { &mut self.notified } else { &mut self.missing };
            known.insert(shard);
            first = first.or(brought.err());
        }
        first
    }

    fn finish_pass(&mut self, is_whole: bool) {
        let Self { done, notified, missing } = self;
        if is_whole {
            done.extend(notified.difference(missing));
        }
        [notified, missing].into_iter().for_each(BTreeSet::clear);
    }
}

pub(crate) async fn with_timeout(
    answer_max: Duration,
    asked: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    tokio::time::timeout(answer_max, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
}

async fn store_messages(replica: &Replica, shard: u32, drafts: Vec<MessageDraft>) -> Result<(), Failure> {
    for some in drafts.chunks(MESSAGE_BATCH_MAX) {
        submit_message_command(replica, Command::Write { shard, messages: some.to_vec() }).await?;
    }
    Ok(())
}

pub(crate) async fn store_notifications(
    replica: &Replica,
    shard: u32,
    notes: Vec<NewNotification>,
) -> Result<(), Failure> {
    for some in notes.chunks(MESSAGE_BATCH_MAX) {
        submit_message_command(replica, Command::Notify { shard, notes: some.to_vec() }).await?;
    }
    Ok(())
}

/// Marks an account's notifications up to `until_ms` as read.
///
/// # Errors
/// If the group does not respond.
pub async fn mark_notifications_read(
    replica: &Replica,
    account: AccountId,
    until_ms: u64,
) -> Result<(), Failure> {
    submit_message_command(replica, Command::Read { account, until_ms }).await
}

/// Deletes an account's messages at the e-mail address `to`, its notifications and, unless its own
/// organization has other members, its announcements.
///
/// # Errors
/// If a group does not respond.
pub async fn delete_account_messages(
    replica: &Replica,
    to: EmailAddress,
    account: AccountId,
) -> Result<(), Failure> {
    let forget = if organization_outlives(replica, account) {
        Command::ForgetPerson { account }
    } else {
        super::scheduled::delete_all_scheduled(replica, account).await?;
        Command::ForgetAccount { account }
    };
    for command in [Command::Forget { to, account }, forget] {
        submit_message_command(replica, command).await?;
    }
    Ok(())
}

/// Submits a message command whose rejection would be a bug.
pub(crate) async fn submit_message_command(replica: &Replica, command: Command) -> Result<(), Failure> {
    let contradiction =
        |refusal: Refusal| Failure::Broken(FatalError::Contradiction { what: refusal.to_string() });
    replica.submit_messages(command).await?.map(drop).map_err(contradiction)
}

#[cfg(test)]
mod tests {

    use super::*;

    #[tokio::test]
    async fn unresponsive_shard_does_not_block_others() {
        let mut shards = ShardProgress::default();
        let silence = UnresponsiveShards::default();
        let mut asked = Vec::new();
        let all = || vec![(1, "a"), (2, "b"), (3, "c"), (2, "d")];
        let answers = Mutex::new(&mut asked);
        let bring = |shard: u32, some: Vec<&'static str>| {
            answers.lock().unwrap().push((shard, some.concat()));
            async move { if shard == 2 { Err(Failure::Overloaded) } else { Ok(()) } }
        };
        assert!(matches!(shards.send_batches(&silence, all(), bring).await, Some(Failure::Overloaded)));
        // Some recipients could not be loaded, and they may be in any shard.
        shards.finish_pass(false);
        assert!(shards.done.is_empty());
        let failed = shards.send_batches(&silence, all(), bring).await;
        assert!(failed.is_some(), "the skipped shard should still fail the pass");
        shards.finish_pass(true);
        assert!(shards.send_batches(&silence, all(), bring).await.is_some());
        let a = (1, "a".to_owned());
        let b = (2, "bd".to_owned());
        let c = (3, "c".to_owned());
        assert_eq!(
            asked,
            [a.clone(), b, c.clone(), a, c],
            "an unresponsive shard is tried once, and complete shards are skipped"
        );
    }

    #[test]
    fn pass_returns_its_first_failure() {
        let mut fanout = MessageFanout::default();
        fanout.record_failure(Failure::Overloaded);
        fanout.record_failure(Failure::Stopping);
        assert!(matches!(fanout.finish_pass(), Err(Failure::Overloaded)));
        assert!(fanout.finish_pass().is_ok(), "the next pass starts without a failure");
    }
}
