//! Telling: messages on their way to the shards of those who they are for.
//!
//! A message is written where its address belongs. The account that it is for may live in another shard: people change addresses, and
//! book with others. Then the account is told there by itself. All of it may be repeated.
//!
//! A shard whose group has no home gives no answer. It is noted, and not asked again for a moment: many who write one
//! after the other wait for it once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::{AccountId, Broken};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::command::AT_ONCE_MAX;
use marquee_state::messages::{Command, Draft, Note, Refusal};

/// How long a shard is waited for when others come after it.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(3);
/// When a shard that gave no answer is asked again.
const SILENT: Duration = Duration::from_secs(10);

/// Writes messages, each into the shard of its address.
///
/// # Errors
/// When a shard gives no answer. The others have theirs, and it may all be tried again.
pub async fn tell(replica: &Replica, drafts: Vec<Draft>) -> Result<(), Failure> {
    let mut telling = Telling::default();
    telling.tell(replica, drafts).await;
    telling.finish()
}

/// The shards that gave no answer a moment ago. Clones are the same.
#[derive(Clone, Default)]
pub(crate) struct Silence(Arc<Mutex<BTreeMap<u32, Instant>>>);

impl Silence {
    pub(crate) fn has(&self, shard: u32) -> bool {
        let mut since = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        since.retain(|_shard, since| since.elapsed() < SILENT);
        since.contains_key(&shard)
    }

    pub(crate) fn note(&self, shard: u32) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(shard, Instant::now());
    }
}

/// Has many people told, some at a time, in as many passes as it takes. A shard that gives no answer holds up nobody else, and those
/// that had everything are left out of the next pass.
#[derive(Default)]
pub(crate) struct Telling {
    silence: Silence,
    /// Whether others come after it.
    has_successors: bool,
    /// Those of addresses.
    letters: Shards,
    /// Those of accounts that are told in another shard than that of their address.
    notes: Shards,
    failure: Option<Failure>,
    /// Whether this pass does not come to everybody, whatever shards answer.
    has_gap: bool,
}

impl Telling {
    /// One that leaves out what others found silent.
    pub(crate) fn amid(silence: &Silence) -> Self {
        Self { silence: silence.clone(), has_successors: true, ..Self::default() }
    }

    /// Writes messages, each into the shard of its address, and tells accounts elsewhere of them.
    pub(crate) async fn tell(&mut self, replica: &Replica, drafts: Vec<Draft>) {
        let mut notes: Vec<(u32, Note)> = Vec::new();
        let mut letters: Vec<(u32, Draft)> = Vec::new();
        for draft in drafts {
            let shard = shard_of(&draft.to);
            notes.extend(elsewhere(&draft).map(|note| (shard, note)));
            letters.push((shard, draft));
        }
        let answer_max = if self.has_successors { ANSWER_MAX } else { Duration::MAX };
        let write = |shard, drafts| within(answer_max, write_all(replica, shard, drafts));
        let failure = self.letters.bring(&self.silence, letters, write).await;
        self.failure = self.failure.take().or(failure);
        // Whoever is told counts as written to: so the letter comes first.
        let (told, missing): (Vec<_>, Vec<_>) =
            notes.into_iter().partition(|(written, _note)| !self.letters.missing.contains(written));
        self.notes.missing.extend(missing.iter().map(|(_written, note)| note.account.partition()));
        let told = told.into_iter().map(|(_written, note)| (note.account.partition(), note)).collect();
        let note = |shard, notes| within(answer_max, note_all(replica, shard, notes));
        let failure = self.notes.bring(&self.silence, told, note).await;
        self.failure = self.failure.take().or(failure);
    }

    /// Whether all came that concerns a message, of those that were told in this pass.
    pub(crate) fn has_told(&self, draft: &Draft) -> bool {
        let is_noted = |note: Note| !self.notes.missing.contains(&note.account.partition());
        !self.letters.missing.contains(&shard_of(&draft.to)) && elsewhere(draft).is_none_or(is_noted)
    }

    /// Notes that some people could not be found: the next pass is for everybody.
    pub(crate) fn fail(&mut self, failure: Failure) {
        self.has_gap = true;
        self.failure.get_or_insert(failure);
    }

    /// Ends a pass.
    ///
    /// # Errors
    /// What failed first in it: then there has to be another.
    pub(crate) fn finish(&mut self) -> Result<(), Failure> {
        for shards in [&mut self.letters, &mut self.notes] {
            shards.finish(!self.has_gap);
        }
        self.has_gap = false;
        self.failure.take().map_or(Ok(()), Err)
    }
}

/// What an account is told that belongs to another shard than the address.
fn elsewhere(draft: &Draft) -> Option<Note> {
    Note::of(draft).filter(|note| note.account.partition() != shard_of(&draft.to))
}

/// Which shards have had what is for them.
#[derive(Default)]
struct Shards {
    /// All of it.
    done: BTreeSet<u32>,
    /// What came in this pass.
    told: BTreeSet<u32>,
    /// Not all that came in this pass.
    missing: BTreeSet<u32>,
}

impl Shards {
    /// Brings each shard what is for it, unless it has everything or is silent. Gives the first failure.
    async fn bring<T, F: Future<Output = Result<(), Failure>>>(
        &mut self,
        silence: &Silence,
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
            let asked = (!silence.has(shard)).then(|| bring(shard, some));
            async move {
                match asked {
                    Some(asked) => (shard, asked.await.inspect_err(|_failure| silence.note(shard))),
                    None => (shard, Err(Failure::OutcomeUnknown)),
                }
            }
        });
        let mut first = None;
        for (shard, brought) in join_all(brought).await {
            let known = if brought.is_ok() { &mut self.told } else { &mut self.missing };
            known.insert(shard);
            first = first.or(brought.err());
        }
        first
    }

    fn finish(&mut self, is_whole: bool) {
        let Self { done, told, missing } = self;
        if is_whole {
            done.extend(told.difference(missing));
        }
        [told, missing].into_iter().for_each(BTreeSet::clear);
    }
}

async fn within(
    answer_max: Duration,
    asked: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    tokio::time::timeout(answer_max, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
}

async fn write_all(replica: &Replica, shard: u32, drafts: Vec<Draft>) -> Result<(), Failure> {
    for some in drafts.chunks(AT_ONCE_MAX) {
        write(replica, shard, some.to_vec()).await?;
    }
    Ok(())
}

async fn note_all(replica: &Replica, shard: u32, notes: Vec<Note>) -> Result<(), Failure> {
    for some in notes.chunks(AT_ONCE_MAX) {
        match ask(replica, Command::Tell { shard, notes: some.to_vec() }).await {
            // Accounts of a group that goes by earlier rules do not read there what they were told.
            Err(failure) if is_too_early(&failure) => {}
            answered => answered?,
        }
    }
    Ok(())
}

async fn write(replica: &Replica, shard: u32, messages: Vec<Draft>) -> Result<(), Failure> {
    let is_plain = |draft: &Draft| draft.about.topic().is_none();
    match ask(replica, Command::Write { shard, messages: messages.clone() }).await {
        // A group that goes by earlier rules writes to buyers only.
        Err(failure)
            if is_too_early(&failure) && !messages.iter().all(|draft| draft.about.is_for_buyers()) =>
        {
            let known = messages.into_iter().filter(|draft| draft.about.is_for_buyers()).collect();
            Box::pin(write(replica, shard, known)).await
        }
        // While nodes are updated, people are written to all the same.
        Err(failure) if is_too_early(&failure) && messages.iter().all(is_plain) => {
            let plain = messages.into_iter().map(|draft| Draft { performance: None, ..draft });
            ask(replica, Command::Write { shard, messages: plain.collect() }).await
        }
        answered => answered,
    }
}

/// Whether a group goes by the rules of an earlier level.
pub(crate) const fn is_too_early(failure: &Failure) -> bool {
    matches!(failure, Failure::TooNew { .. })
}

/// Notes that an account has read what it was told up to an instant.
///
/// # Errors
/// When there is no answer.
pub async fn read(replica: &Replica, account: AccountId, until_ms: u64) -> Result<(), Failure> {
    ask(replica, Command::Read { account, until_ms }).await
}

/// Forgets what an account was written at its address, was told, and has announced.
///
/// # Errors
/// When there is no answer.
pub async fn forget(replica: &Replica, to: EmailAddress, account: AccountId) -> Result<(), Failure> {
    for command in [Command::Forget { to, account }, Command::ForgetAccount { account }] {
        match ask(replica, command).await {
            // Its group goes by earlier rules, and has nothing of the kind.
            Err(Failure::TooNew { .. }) => {}
            answered => answered?,
        }
    }
    Ok(())
}

/// Asks for something that is only refused by mistake.
pub(crate) async fn ask(replica: &Replica, command: Command) -> Result<(), Failure> {
    let contradiction =
        |refusal: Refusal| Failure::Broken(Broken::Contradiction { what: refusal.to_string() });
    replica.messages(command).await?.map(drop).map_err(contradiction)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_shard_that_gives_no_answer_holds_up_nobody_else() {
        let (mut shards, silence) = (Shards::default(), Silence::default());
        let (mut asked, all) = (Vec::new(), || vec![(1, "a"), (2, "b"), (3, "c"), (2, "d")]);
        let answers = Mutex::new(&mut asked);
        let bring = |shard: u32, some: Vec<&'static str>| {
            answers.lock().unwrap().push((shard, some.concat()));
            async move { if shard == 2 { Err(Failure::Overloaded) } else { Ok(()) } }
        };
        assert!(matches!(shards.bring(&silence, all(), bring).await, Some(Failure::Overloaded)));
        // Somebody could not be found: they may be of any shard.
        shards.finish(false);
        assert!(shards.done.is_empty());
        let failed = shards.bring(&silence, all(), bring).await;
        assert!(failed.is_some(), "whoever is left out still waits for it");
        shards.finish(true);
        assert!(shards.bring(&silence, all(), bring).await.is_some());
        let (a, b, c) = ((1, "a".to_owned()), (2, "bd".to_owned()), (3, "c".to_owned()));
        assert_eq!(
            asked,
            [a.clone(), b, c.clone(), a, c],
            "asked once while silent; nothing is written again"
        );
    }

    #[test]
    fn a_pass_ends_with_what_failed_first_in_it() {
        let mut telling = Telling::default();
        telling.fail(Failure::Overloaded);
        telling.fail(Failure::Stopping);
        assert!(matches!(telling.finish(), Err(Failure::Overloaded)));
        assert!(telling.finish().is_ok(), "the next one begins anew");
    }
}
