//! The parts of a group's state beside the ledger, and what is done alike for all of them.
//!
//! Each has a line in the list below, from which follow its commands and answers, its tables, and its place in an entry.

use marquee_ledger::journal::Found;
use marquee_ledger::{Broken, Journal, Key, Request};
use marquee_schema::Stored;
use redb::{ReadTransaction, WriteTransaction};
use serde::{Deserialize, Serialize};

use super::placed::Placed;
use super::{Public, encode};
use crate::part::{Decision, Entry, Part};
use crate::partition::Partition;
use crate::{accounts, catalog, directory, messages, reviews, support, wallets, webhooks};

/// A part with what the entry at hand has changed in it.
pub(super) struct Held<P: Part> {
    pub(super) part: P,
    pub(super) changes: Vec<P::Change>,
}

impl<P: Part> From<P> for Held<P> {
    fn from(part: P) -> Self {
        Self { part, changes: Vec::new() }
    }
}

/// A part that the machine has: how its commands stand among all others.
pub trait Listed: Part {
    /// The command as the log has it.
    fn command(key: Option<Key>, command: Self::Command) -> Command;

    /// What is asked, with its key, if it is of this part.
    fn asked(command: &Command) -> Option<(Option<Key>, &Self::Command)>;

    /// What came of a command of this part.
    ///
    /// # Errors
    /// The answer, if it is of something else.
    fn decision(answer: Answer) -> Result<Decision<Self>, Box<Answer>>;
}

/// Commands are written with a key or without one; the oldest parts have both forms.
macro_rules! asked {
    ($part:ident {$($with_key:tt)*} $command:ident) => {
        if let Command::$part { key, command } = $command { Some((*key, command)) } else { None }
    };
    ($part:ident ($alone:ty) $command:ident) => {
        if let Command::$part(command) = $command { Some((None, command)) } else { None }
    };
}

macro_rules! command {
    ($part:ident {$($with_key:tt)*} $key:ident $command:ident) => {
        Command::$part { key: $key, command: $command }
    };
    ($part:ident ($alone:ty) $key:ident $command:ident) => {{
        debug_assert!($key.is_none(), "all of these commands may be repeated");
        Command::$part($command)
    }};
}

macro_rules! parts {
    ($($(#[doc = $doc:literal])* #[stored(since = $since:literal $(, fields = $fields:literal)?)] $subject:ident::$part:ident $command:tt)*) => {
        /// A command of any part.
        #[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
        pub enum Command {
            /// Of the ledger.
            #[stored(since = 0)]
            Ledger(Request),
            $($(#[doc = $doc])* #[stored(since = $since $(, fields = $fields)?)] $part $command,)*
        }

        /// What a command is answered with.
        #[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
        pub enum Answer {
            /// By the ledger.
            #[stored(since = 0)]
            Ledger(marquee_ledger::Answer),
            $($(#[doc = $doc])* #[stored(since = $since)] $part(Decision<$subject::$part>),)*
            /// By the directory's group: another group owns the accounts of that shard, or that venue. Nothing was done.
            #[stored(since = 0)]
            Elsewhere,
            /// By the journal of the parts: the key was used for another request.
            #[stored(since = 0)]
            KeyReused,
            /// Below level 1: the command is none of this version's, and nothing was done.
            #[stored(since = 0)]
            Unreadable,
        }

        /// What is kept of an answer.
        #[derive(Stored, Deserialize)]
        enum Kept {
            $(#[stored(since = $since)] $part(Decision<$subject::$part>),)*
        }

        impl From<Kept> for Answer {
            fn from(kept: Kept) -> Self {
                match kept {
                    $(Kept::$part(decision) => Self::$part(decision),)*
                }
            }
        }

        $(
            impl From<Decision<$subject::$part>> for Kept {
                fn from(decision: Decision<$subject::$part>) -> Self {
                    Self::$part(decision)
                }
            }

            impl Listed for $subject::$part {
                fn command(key: Option<Key>, command: Self::Command) -> Command {
                    command!($part $command key command)
                }

                fn asked(command: &Command) -> Option<(Option<Key>, &Self::Command)> {
                    asked!($part $command command)
                }

                fn decision(answer: Answer) -> Result<Decision<Self>, Box<Answer>> {
                    if let Answer::$part(decision) = answer { Ok(decision) } else { Err(Box::new(answer)) }
                }
            }
        )*

        impl Command {
            /// Who decides about it.
            #[must_use]
            pub fn partition(&self) -> Partition {
                match self {
                    Self::Ledger(request) => request.command.partition().map_or(Partition::Here, Partition::Venue),
                    $(Self::$part { .. } => {
                        $subject::$part::asked(self).map_or(Partition::Here, |(_key, command)| $subject::$part::partition(command))
                    })*
                }
            }

            /// The feature level that a group needs for this command.
            #[must_use]
            pub fn level(&self) -> marquee_replication::Level {
                self.required_level()
            }
        }

        impl Answer {
            /// Whether the same command may be answered otherwise a moment later, by another group.
            #[must_use]
            pub fn is_transient(&self) -> bool {
                match self {
                    Self::Ledger(answer) => {
                        answer.result.as_ref().is_err_and(marquee_ledger::Refusal::is_transient)
                    }
                    $(Self::$part(decision) => decision.as_ref().is_err_and($subject::$part::is_transient),)*
                    Self::Elsewhere | Self::KeyReused | Self::Unreadable => false,
                }
            }
        }

        /// All that every node may know of what a group has, as of one commit.
        ///
        /// # Errors
        /// When the storage broke.
        pub fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<Public>, Broken> {
            let mut news = Vec::new();
            $(news.extend($subject::$part::news(state, namespace)?);)*
            Ok(news)
        }

        /// All parts.
        pub(super) struct Parts {
            $(pub(super) $subject: Held<$subject::$part>,)*
        }

        impl Parts {
            /// Opens all; what they have is in their changes then.
            pub(super) fn open(&mut self, state: &WriteTransaction) -> Result<(), Broken> {
                $(
                    self.$subject.changes.clear();
                    self.$subject.part.open(state, &mut self.$subject.changes)?;
                )*
                Ok(())
            }

            pub(super) fn visit_tables<V: marquee_ledger::TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
                $(self.$subject.part.visit_tables(visitor)?;)*
                Ok(())
            }

            /// Takes all changes away, and gives the news of them that every node may know.
            pub(super) fn tell(&mut self, now_ms: u64, mut news: impl FnMut(Public)) {
                $(
                    let Held { part, changes } = &mut self.$subject;
                    changes.drain(..).filter_map(|change| part.tell(change, now_ms)).for_each(&mut news);
                )*
            }

            /// Applies a command to its part.
            pub(super) fn apply(
                &mut self,
                journal: &mut Journal,
                placed: &Placed,
                entry: &mut Entry<'_>,
                command: &Command,
            ) -> Result<Answer, Broken> {
                match command {
                    Command::Ledger(_) => Err(misplaced()),
                    $(Command::$part { .. } => decide(&mut self.$subject, journal, placed, entry, command),)*
                }
            }
        }
    };
}

parts! {
    /// Of the catalog.
    #[stored(since = 0, fields = 2)]
    catalog::Catalog {
        /// Makes a repetition harmless.
        key: Option<Key>,
        /// What is asked.
        command: catalog::Command,
    }
    /// Of the accounts.
    #[stored(since = 0, fields = 2)]
    accounts::Accounts {
        /// Makes a repetition harmless.
        key: Option<Key>,
        /// What is asked.
        command: accounts::Command,
    }
    /// Of the directory.
    #[stored(since = 0, fields = 2)]
    directory::Directory {
        /// Makes a repetition harmless.
        key: Option<Key>,
        /// What is asked.
        command: directory::Command,
    }
    /// Of the reviews. All of them may be repeated.
    #[stored(since = 0)]
    reviews::Reviews(reviews::Command)
    /// Of the messages. All of them may be repeated.
    #[stored(since = 4)]
    messages::Messages(messages::Command)
    /// Of the conversations with support.
    #[stored(since = 5, fields = 2)]
    support::Support {
        /// Makes a repetition harmless.
        key: Option<Key>,
        /// What is asked.
        command: support::Command,
    }
    /// Of the webhooks. All of them may be repeated.
    #[stored(since = 6)]
    webhooks::Webhooks(webhooks::Command)
    /// Of the passes in wallets. All of them may be repeated.
    #[stored(since = 7)]
    wallets::Wallets(wallets::Command)
}

fn misplaced() -> Broken {
    Broken::Contradiction { what: "a command came to a part that it is not of".to_owned() }
}

/// Applies a command once: one that is repeated with its key gets its first answer.
fn decide<P: Listed>(
    held: &mut Held<P>,
    journal: &mut Journal,
    placed: &Placed,
    entry: &mut Entry<'_>,
    command: &Command,
) -> Result<Answer, Broken>
where
    P::Command: Serialize,
    Kept: From<Decision<P>>,
{
    let Some((key, command)) = P::asked(command) else { return Err(misplaced()) };
    if let Some(answered) = repeated(journal, entry.state, key)? {
        return Ok(answered);
    }
    let owner = P::partition(command);
    if placed.is_given_away(owner) {
        return Ok(Answer::Elsewhere);
    }
    let decision = held.part.apply(entry, command, &mut held.changes)?;
    if decision.as_ref().is_err_and(P::is_transient) {
        return Ok(Kept::from(decision).into());
    }
    if decision.is_ok()
        && let Some((venue, answers)) = P::brings(command)
    {
        for kept in answers {
            match journal.find(entry.state, kept.key)? {
                Found::Nothing => journal.record(kept.key, venue, &kept.answer.0),
                Found::Answered { .. } | Found::Reused => {}
            }
        }
    }
    let was_refused = decision.is_err();
    let kept = Kept::from(decision);
    match key {
        Some(key) => journal.record(key, owner.venue(), &encode(&kept)),
        // What has no key and was refused left no trace and will not be asked for.
        None if was_refused => {}
        None => {
            let mut hash = [0; 16];
            blake3::Hasher::new().update(&encode(command)).finalize_xof().fill(&mut hash);
            journal.note(u128::from_le_bytes(hash), &encode(&kept));
        }
    }
    Ok(kept.into())
}

/// The answer that the key was given before.
fn repeated(journal: &Journal, state: &WriteTransaction, key: Option<Key>) -> Result<Option<Answer>, Broken> {
    let Some(key) = key else { return Ok(None) };
    Ok(match journal.find(state, key)? {
        Found::Nothing => None,
        Found::Reused => Some(Answer::KeyReused),
        Found::Answered { answer, .. } => {
            let kept: Kept = rmp_serde::from_slice(&answer)
                .map_err(|error| Broken::Damaged { what: error.to_string() })?;
            Some(kept.into())
        }
    })
}
