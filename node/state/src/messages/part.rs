//! The messages part of the state machine. All writes to its tables happen here.

use std::collections::{BTreeMap, BTreeSet, btree_map};

use marquee_ledger::{AccountId, Broken, TableVisitor};
use marquee_schema::{Level, Stored as _};
use redb::WriteTransaction;

use super::announcements::{Announcements, PERFORMANCES_MAX, TEXT_CHARS_MAX};
use super::choices::Mailbox;
use super::command::{
    ASKED_PER_DAY_MAX, AT_ONCE_MAX, Change, Command, Outcome, ProfileChange, QUESTIONS_PER_DAY_MAX,
    REASON_BYTES_MAX, Refusal, Sending,
};
use super::entity::{Counted, Draft, Message, MessageId, State};
use super::notifications::Note;
use super::phone::Phone;
use super::returned;
use super::short::ShortMessages;
use super::tables::{Names, People, Tables};
use super::timed::TimedMessages;
use super::wishes::{Wish, Wishes};
use crate::levels;
use crate::machine::Public;
use crate::part::{Entry, Part};
use crate::partition::Partition;

/// The retention period of a message, in milliseconds: half a year.
const KEPT_MS: u64 = 183 * DAY_MS;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// A write command deletes up to this many expired messages, plus one for each message that it carries, so
/// expired messages cannot accumulate.
const SWEPT_MIN: usize = 8;

/// The messages of one group.
pub struct Messages {
    names: Names,
}

impl Messages {
    /// Creates the part with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: Names::new(namespace) }
    }

    /// Returns the shards that contain messages, opt-outs or waitlists.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, Broken> {
        let mut shards = self.names.choices.shards(state)?;
        shards.extend(self.names.wishes.shards(state)?);
        if self.names.are_in(state)? {
            shards.extend(Tables::open(state, &self.names)?.shards()?);
        }
        Ok(shards)
    }
}

impl Part for Messages {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), Broken> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut Entry<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, Broken> {
        let mut tables = Tables::open(entry.state, &self.names)?;
        let (state, now_ms) = (entry.state, entry.at.now_ms);
        let people = || People::open(state, &self.names, entry.level);
        let short = || ShortMessages::open(state, &self.names.short);
        let announcements = || Announcements::open(state, &self.names.announcements);
        let timed = || TimedMessages::open(state, &self.names.timed);
        let wishes = || Wishes::open(state, &self.names.wishes);
        let has_people = entry.level >= levels::REMINDERS;
        match command {
            Command::Write { messages, .. } if messages.len() > AT_ONCE_MAX => Ok(Err(Refusal::TooMany)),
            Command::Settle { results, .. } if results.len() > AT_ONCE_MAX => Ok(Err(Refusal::TooMany)),
            Command::Tell { notes, .. } if notes.len() > AT_ONCE_MAX => Ok(Err(Refusal::TooMany)),
            Command::Write { shard, messages } => {
                tables.sweep(now_ms.saturating_sub(KEPT_MS), messages.len() + SWEPT_MIN)?;
                let mut people = has_people.then(people).transpose()?;
                let count = write(&mut tables, people.as_mut(), *shard, messages, now_ms)?;
                if count > 0 {
                    changes.push(Change::Waiting);
                }
                Ok(Ok(Outcome::Written { count }))
            }
            Command::Settle { shard, results } => {
                for (id, result) in results {
                    settle(&mut tables, (*shard, *id), result, now_ms)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::Forget { to, account } => {
                tables.forget(to, *account)?;
                if has_people {
                    people()?.choices.forget(Mailbox::of(to), *account)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::Tell { notes, .. } => {
                let mut people = people()?;
                let mut waits = false;
                for note in notes {
                    waits |= people.tell(note, now_ms)?;
                }
                changes.extend(waits.then_some(Change::Waiting));
                Ok(Ok(Outcome::Noted))
            }
            Command::Read { account, until_ms } => {
                people()?.notifications.read(*account, (*until_ms).min(now_ms))?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Choose { at, by, unwanted } => {
                people()?.choices.choose(*at, *by, *unwanted)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Refuse { at, topic } => {
                people()?.choices.refuse(*at, *topic)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::ForgetAccount { account } => {
                people()?.notifications.forget(*account)?;
                announcements()?.forget(*account)?;
                if entry.level >= levels::TIMED {
                    timed()?.forget(*account)?;
                }
                if entry.level >= levels::PHONES {
                    short()?.forget(*account)?;
                }
                Ok(Ok(Outcome::Noted))
            }
            Command::Announce { announced, .. }
                if announced.text.chars().count() > TEXT_CHARS_MAX
                    || announced.performances.len() > PERFORMANCES_MAX =>
            {
                Ok(Err(Refusal::TooLong))
            }
            Command::Announce { by, id, announced } => {
                if !announcements()?.add(*by, *id, announced, now_ms)? {
                    return Ok(Err(Refusal::EnoughToday));
                }
                changes.push(Change::Waiting);
                Ok(Ok(Outcome::Noted))
            }
            Command::FinishAnnouncement { by, id, recipients } => {
                announcements()?.finish(*by, *id, *recipients)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Return { shard, id, news } => {
                returned::note(&mut tables, &mut people()?.choices, (*shard, *id), news, now_ms)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::PutTimed { by, id, timed: said } => {
                Ok(timed()?.put(*by, *id, said, now_ms)?.map(|()| Outcome::Noted))
            }
            Command::RemoveTimed { by, id } => {
                timed()?.remove(*by, *id)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::FinishTimed { by, id, performance, recipients } => {
                timed()?.finish(*by, *id, *performance, *recipients)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Wish { performance, who, language } => {
                let wish = Wish { who: who.clone(), language: language.clone(), since_ms: now_ms };
                let is_noted = wishes()?.add(*performance, &wish)?;
                Ok(if is_noted { Ok(Outcome::Noted) } else { Err(Refusal::LongLine) })
            }
            Command::Unwish { who, .. } if who.len() > AT_ONCE_MAX => Ok(Err(Refusal::TooMany)),
            Command::Unwish { performance, who } => {
                let mut wishes = wishes()?;
                who.iter().try_for_each(|who| wishes.remove(*performance, who))?;
                Ok(Ok(Outcome::Noted))
            }
            Command::EndWishes { performance } => {
                wishes()?.end(*performance)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::Profile { account, change } => {
                change_profile(&mut short()?, (*account, change), now_ms, changes)
            }
            Command::SettleShort { account, serial, result } => {
                short()?.settle(*account, *serial, result, now_ms)?;
                Ok(Ok(Outcome::Noted))
            }
            Command::NoteCalls { performance, calls } => {
                wishes()?.note(*performance, calls)?;
                Ok(Ok(Outcome::Noted))
            }
        }
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    fn level(command: &Command) -> Level {
        command.required_level()
    }

    fn tell(&mut self, _change: Change, _now_ms: u64) -> Option<Public> {
        None
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}

/// Stores the messages that are new, and returns their count. Messages that the recipient opted out of are
/// stored but not sent.
fn write(
    tables: &mut Tables<'_>,
    mut people: Option<&mut People<'_>>,
    shard: u32,
    drafts: &[Draft],
    now_ms: u64,
) -> Result<u32, Broken> {
    let mut count = 0;
    // Cache the bounce check per e-mail address. It reads every message to the address, and a box office can
    // use one address for thousands of orders.
    let mut left_alone = BTreeMap::new();
    for draft in drafts {
        if tables.message(shard, draft.id)?.is_some() || is_too_much(tables, draft, now_ms)? {
            continue;
        }
        let mut state = State::Waiting { next_ms: now_ms, because: String::new() };
        let mut is_left_alone = || match left_alone.entry(Mailbox::of(&draft.to).hash) {
            btree_map::Entry::Occupied(known) => Ok(*known.get()),
            btree_map::Entry::Vacant(unknown) => {
                returned::is_left_alone(tables, &draft.to, now_ms).map(|is| *unknown.insert(is))
            }
        };
        // No bounces are recorded below feature level 6, so this needs no level check.
        if !draft.about.is_awaited() && is_left_alone()? {
            state = State::GivenUp { at_ms: now_ms, because: returned::LEFT_ALONE.to_owned() };
        }
        if let Some(people) = &mut people {
            let unwanted = people.choices.unwanted(Mailbox::of(&draft.to), draft.account)?;
            if draft.about.topic().is_some_and(|topic| unwanted.has(topic)) {
                state = State::Unwanted { at_ms: now_ms };
            }
            if let Some(note) = Note::of(draft).filter(|note| note.account.partition() == shard) {
                people.tell(&note, now_ms)?;
            }
        }
        let message = Message { draft: draft.clone(), written_ms: now_ms, failures: 0, state };
        tables.put(&message, None)?;
        count += 1;
    }
    Ok(count)
}

/// Returns whether the recipient has reached the daily limit for this message's category.
fn is_too_much(tables: &Tables<'_>, draft: &Draft, now_ms: u64) -> Result<bool, Broken> {
    let counted = draft.about.counted();
    if counted.is_none() {
        return Ok(false);
    }
    let is_recent = |message: &&Message| {
        message.draft.about.counted() == counted && message.written_ms.saturating_add(DAY_MS) > now_ms
    };
    let max = if counted == Some(Counted::Helping) { QUESTIONS_PER_DAY_MAX } else { ASKED_PER_DAY_MAX };
    Ok(tables.all_to(&draft.to)?.iter().filter(is_recent).count() >= max)
}

fn settle(
    tables: &mut Tables<'_>,
    (shard, id): (u32, MessageId),
    result: &Sending,
    now_ms: u64,
) -> Result<(), Broken> {
    let Some(before) = tables.message(shard, id)? else { return Ok(()) };
    if !matches!(before.state, State::Waiting { .. }) {
        return Ok(());
    }
    let (state, failures) = after(result, before.failures, now_ms);
    tables.put(&Message { state, failures, ..before.clone() }, Some(&before))
}

/// Returns a message's status and failure count after a delivery attempt.
pub(super) fn after(result: &Sending, failures: u16, at_ms: u64) -> (State, u16) {
    let failed = |state| (state, failures.saturating_add(1));
    match result {
        Sending::Sent => (State::Sent { at_ms }, failures),
        Sending::Unwanted => (State::Unwanted { at_ms }, failures),
        Sending::Later { next_ms, because } => {
            failed(State::Waiting { next_ms: *next_ms, because: cut(because) })
        }
        Sending::GivenUp { because } => failed(State::GivenUp { at_ms, because: cut(because) }),
        Sending::NoMailbox { because } => {
            failed(State::Bounced { at_ms, because: cut(because), is_lasting: true })
        }
    }
}

fn change_profile(
    short: &mut ShortMessages<'_>,
    (account, change): (AccountId, &ProfileChange),
    now_ms: u64,
    changes: &mut Vec<Change>,
) -> Result<Result<Outcome, Refusal>, Broken> {
    match change {
        ProfileChange::Prefer(chosen) => {
            short.change(account, |profile| profile.preferences = chosen.clone())?
        }
        ProfileChange::RemovePhone => short.change(account, |profile| profile.phone = Phone::default())?,
        ProfileChange::SendCode { number, code, language } => {
            if !short.send_code(account, (number, *code), language, now_ms)? {
                return Ok(Err(Refusal::EnoughCodes));
            }
            changes.push(Change::Waiting);
        }
        ProfileChange::Prove(code) => {
            if !short.change(account, |profile| profile.phone.prove(*code, now_ms))? {
                return Ok(Ok(Outcome::WrongCode));
            }
        }
    }
    Ok(Ok(Outcome::Noted))
}

pub(super) fn cut(reason: &str) -> String {
    reason[..reason.floor_char_boundary(REASON_BYTES_MAX)].to_owned()
}
