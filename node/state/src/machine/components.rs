//! The list of non-ledger components, and the logic they share.
//!
//! Each component has one entry in the list below. The macro generates its command and answer variants, and the
//! code that visits its tables and applies its commands.

use marquee_ledger::store::command_log::{KeyLookup, answer_at};
use marquee_ledger::{FatalError, Journal, Request, RequestKey};
use marquee_schema::{Level, Stored};
use redb::{ReadTransaction, WriteTransaction};
use serde::{Deserialize, Serialize};

use super::PublicChange;
use super::placements::PlacementTracker;
use crate::component::{CommandResult, Component, EntryContext};
use crate::partition::Partition;
use crate::{
    accounts, audit, catalog, directory, levels, messages, organizations, reviews, shards, support, wallets,
    webhooks,
};

/// A component and the changes that the current log entry has made to it.
pub(super) struct PartWithChanges<P: Component> {
    pub(super) part: P,
    pub(super) changes: Vec<P::Change>,
}

impl<P: Component> From<P> for PartWithChanges<P> {
    fn from(part: P) -> Self {
        Self { part, changes: Vec::new() }
    }
}

/// A component of the state machine, with conversions to and from the combined command and answer types.
pub trait RegisteredComponent: Component {
    /// Wraps one of this component's commands for the log.
    fn command(key: Option<RequestKey>, command: Self::Command) -> Command;

    /// Returns the idempotency key and inner command, if the command belongs to this component.
    fn asked(command: &Command) -> Option<(Option<RequestKey>, &Self::Command)>;

    /// Extracts this component's result from an answer.
    ///
    /// # Errors
    /// Returns the answer unchanged if it is not a result of this component.
    fn decision(answer: Answer) -> Result<CommandResult<Self>, Box<Answer>>;
}

/// The command type of the ledger or of a component.
pub trait RegisteredCommand {
    /// The response to the command.
    type Answer;

    /// Wraps the command for the log. `key` must be `None` for a component whose commands have no keys.
    fn with_key(self, key: Option<RequestKey>) -> Command;

    /// Extracts the response.
    ///
    /// # Errors
    /// Returns the answer unchanged if it is not from this command's component.
    fn answer(answer: Answer) -> Result<Self::Answer, Box<Answer>>;
}

impl RegisteredCommand for marquee_ledger::Command {
    type Answer = marquee_ledger::Answer;

    fn with_key(self, key: Option<RequestKey>) -> Command {
        Command::Ledger(Request { key, command: self })
    }

    fn answer(answer: Answer) -> Result<Self::Answer, Box<Answer>> {
        if let Answer::Ledger(answer) = answer { Ok(answer) } else { Err(Box::new(answer)) }
    }
}

/// Unwraps a component's command. Some components' variants carry an optional idempotency key; the others have none.
macro_rules! asked {
    ($component:ident {$($with_key:tt)*} $command:ident) => {
        if let Command::$component { key, command } = $command { Some((*key, command)) } else { None }
    };
    ($component:ident ($alone:ty) $command:ident) => {
        if let Command::$component(command) = $command { Some((None, command)) } else { None }
    };
}

macro_rules! command {
    ($component:ident {$($with_key:tt)*} $key:ident $command:ident) => {
        Command::$component { key: $key, command: $command }
    };
    ($component:ident ($alone:ty) $key:ident $command:ident) => {{
        debug_assert!($key.is_none(), "all of these commands may be repeated");
        Command::$component($command)
    }};
}

macro_rules! components {
    ($($(#[doc = $doc:literal])* #[stored(since = $since:literal $(, fields = $fields:literal)?)] $subject:ident::$component:ident $command:tt)*) => {
        /// A command for any component.
        #[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
        pub enum Command {
            /// A ledger command.
            #[stored(since = 0)]
            Ledger(Request),
            $($(#[doc = $doc])* #[stored(since = $since $(, fields = $fields)?)] $component $command,)*
            /// Removes [sandbox data](crate::sandbox) from a table of any component.
            #[stored(since = 17)]
            Sandbox(crate::sandbox::SandboxRows),
        }

        /// The result of a command.
        #[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
        pub enum Answer {
            /// The ledger's answer.
            #[stored(since = 0)]
            Ledger(marquee_ledger::Answer),
            $($(#[doc = $doc])* #[stored(since = $since)] $component(CommandResult<$subject::$component>),)*
            /// From the directory's group: another group owns the account shard or venue. Nothing was
            /// changed.
            #[stored(since = 0)]
            Elsewhere,
            /// From the components' journal: the idempotency key was already used for a different request.
            #[stored(since = 0)]
            KeyReused,
            /// Below feature level 1: this version cannot decode the command. Nothing was changed.
            #[stored(since = 0)]
            Unreadable,
        }

        /// The answers that the components' journal can have. They serialize like an [`Answer`].
        #[derive(Stored, Deserialize)]
        pub(super) enum Kept {
            $(#[stored(since = $since)] $component(CommandResult<$subject::$component>),)*
        }

        impl From<Kept> for Answer {
            fn from(kept: Kept) -> Self {
                match kept {
                    $(Kept::$component(decision) => Self::$component(decision),)*
                }
            }
        }

        $(
            impl RegisteredCommand for $subject::Command {
                type Answer = CommandResult<$subject::$component>;

                fn with_key(self, key: Option<RequestKey>) -> Command {
                    $subject::$component::command(key, self)
                }

                fn answer(answer: Answer) -> Result<CommandResult<$subject::$component>, Box<Answer>> {
                    $subject::$component::decision(answer)
                }
            }

            impl RegisteredComponent for $subject::$component {
                fn command(key: Option<RequestKey>, command: Self::Command) -> Command {
                    command!($component $command key command)
                }

                fn asked(command: &Command) -> Option<(Option<RequestKey>, &Self::Command)> {
                    asked!($component $command command)
                }

                fn decision(answer: Answer) -> Result<CommandResult<Self>, Box<Answer>> {
                    if let Answer::$component(decision) = answer { Ok(decision) } else { Err(Box::new(answer)) }
                }
            }
        )*

        impl Command {
            /// Returns the partition of this command, which determines the group that handles it.
            #[must_use]
            pub fn partition(&self) -> Partition {
                match self {
                    Self::Ledger(request) => request.command.partition().map_or(Partition::Here, Partition::Venue),
                    $(Self::$component { .. } => {
                        $subject::$component::asked(self).map_or(Partition::Here, |(_key, command)| $subject::$component::partition(command))
                    })*
                    Self::Sandbox(_) => Partition::Here,
                }
            }

            /// Returns the idempotency key.
            #[must_use]
            pub fn key(&self) -> Option<RequestKey> {
                match self {
                    Self::Ledger(request) => request.key,
                    $(Self::$component { .. } => $subject::$component::asked(self)?.0,)*
                    Self::Sandbox(_) => None,
                }
            }

            /// Returns whether the command is safe to retry.
            #[must_use]
            pub fn may_repeat(&self) -> bool {
                match self {
                    Self::Ledger(request) => request.key.is_some(),
                    $(Self::$component { .. } => $subject::$component::asked(self)
                        .is_some_and(|(key, command)| key.is_some() || $subject::$component::may_repeat(command)),)*
                    Self::Sandbox(_) => true,
                }
            }

            /// The feature level that a group needs for this command.
            #[must_use]
            pub fn level(&self) -> Level {
                self.required_level()
            }
        }

        impl Answer {
            /// Returns whether the answer is a temporary refusal, such as during a venue migration, so that a
            /// retry may succeed.
            #[must_use]
            pub fn is_transient(&self) -> bool {
                match self {
                    Self::Ledger(answer) => {
                        answer.result.as_ref().is_err_and(marquee_ledger::Refusal::is_transient)
                    }
                    $(Self::$component(decision) => decision.as_ref().is_err_and($subject::$component::is_transient),)*
                    Self::Elsewhere | Self::KeyReused | Self::Unreadable => false,
                }
            }

            /// Returns whether the command was carried out, now or in an earlier attempt with the same key.
            #[must_use]
            pub fn is_accepted(&self) -> bool {
                match self {
                    Self::Ledger(answer) => answer.result.is_ok(),
                    $(Self::$component(decision) => decision.is_ok(),)*
                    Self::Elsewhere | Self::KeyReused | Self::Unreadable => false,
                }
            }
        }

        /// Returns all of a group's public data as of one commit.
        ///
        /// # Errors
        /// Fails on a storage error.
        pub fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
            let mut news = Vec::new();
            $(news.extend($subject::$component::news(state, namespace)?);)*
            Ok(news)
        }

        /// Returns the answer with which entry `index` carried out a command, from the components' journal named
        /// `journal`. Returns `None` for a rejection, a retry or a ledger command.
        ///
        /// # Errors
        /// Fails on a storage error or a corrupt record.
        pub fn accepted_answer(
            state: &ReadTransaction,
            journal: &str,
            index: u64,
            command: &Command,
        ) -> Result<Option<Answer>, FatalError> {
            match command {
                Command::Ledger(_) | Command::Sandbox(_) => Ok(None),
                $(Command::$component { .. } => {
                    let (key, inner) = $subject::$component::asked(command).ok_or_else(wrong_part_error)?;
                    let stored = answer_at(state, journal, index, key, command.journal_hash(inner))?;
                    let answer = stored.map(|bytes| Answer::from_journal(&bytes, command)).transpose()?;
                    Ok(answer.filter(|answer| matches!(answer, Answer::$component(Ok(_)))))
                })*
            }
        }

        /// All non-ledger components.
        pub(super) struct Components {
            $(pub(super) $subject: PartWithChanges<$subject::$component>,)*
        }

        impl Components {
            /// Opens every component. Each component reports its existing records in its list of changes.
            pub(super) fn open(&mut self, state: &WriteTransaction) -> Result<(), FatalError> {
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

            /// Drains all changes and passes the public ones to `news`.
            pub(super) fn publish(&mut self, now_ms: u64, mut news: impl FnMut(PublicChange)) {
                $(
                    let PartWithChanges { part, changes } = &mut self.$subject;
                    changes.drain(..).filter_map(|change| part.publish(change, now_ms)).for_each(&mut news);
                )*
            }

            /// Applies a command to its component.
            pub(super) fn apply(
                &mut self,
                journal: &mut Journal,
                placed: &PlacementTracker,
                entry: &mut EntryContext<'_>,
                command: &Command,
            ) -> Result<Answer, FatalError> {
                let is_moved = self.shards.part.rejects_writes(command.partition());
                match command {
                    Command::Ledger(_) | Command::Sandbox(_) => Err(wrong_part_error()),
                    $(Command::$component { .. } => apply_idempotently(&mut self.$subject, journal, placed, is_moved, entry, command, Answer::$component),)*
                }
            }
        }
    };
}

components! {
    /// A command or answer of the catalog component.
    #[stored(since = 0, fields = 2)]
    catalog::Catalog {
        /// The idempotency key, which makes retries safe.
        key: Option<RequestKey>,
        /// The command to apply.
        command: catalog::Command,
    }
    /// A command or answer of the accounts component.
    #[stored(since = 0, fields = 2)]
    accounts::Accounts {
        /// The idempotency key, which makes retries safe.
        key: Option<RequestKey>,
        /// The command to apply.
        command: accounts::Command,
    }
    /// A command or answer of the directory component.
    #[stored(since = 0, fields = 2)]
    directory::Directory {
        /// The idempotency key, which makes retries safe.
        key: Option<RequestKey>,
        /// The command to apply.
        command: directory::Command,
    }
    /// A command or answer of the reviews component. All its commands are idempotent.
    #[stored(since = 0)]
    reviews::Reviews(reviews::Command)
    /// A command or answer of the messages component. All its commands are idempotent.
    #[stored(since = 4)]
    messages::Messages(messages::Command)
    /// A command or answer of the support component.
    #[stored(since = 5, fields = 2)]
    support::Support {
        /// The idempotency key, which makes retries safe.
        key: Option<RequestKey>,
        /// The command to apply.
        command: support::Command,
    }
    /// A command or answer of the webhooks component. All its commands are idempotent.
    #[stored(since = 6)]
    webhooks::Webhooks(webhooks::Command)
    /// A command or answer of the wallets component. All its commands are idempotent.
    #[stored(since = 7)]
    wallets::Wallets(wallets::Command)
    /// A command or answer of the shards component. All its commands are idempotent.
    #[stored(since = 10)]
    shards::Shards(shards::Command)
    /// A command or answer of the organizations component.
    #[stored(since = 11, fields = 2)]
    organizations::Organizations {
        /// The idempotency key, which makes retries safe.
        key: Option<RequestKey>,
        /// The command to apply.
        command: organizations::Command,
    }
    /// A command or answer of the audit log. All its commands are idempotent.
    #[stored(since = 11)]
    audit::Audit(audit::Command)
}

fn wrong_part_error() -> FatalError {
    FatalError::Contradiction { what: "a command came to a part that it is not of".to_owned() }
}

/// Applies a command at most once: a retry with the same idempotency key gets the original answer. `is_moved`
/// is set if the command's shard is frozen or has moved away.
fn apply_idempotently<P: RegisteredComponent>(
    held: &mut PartWithChanges<P>,
    journal: &mut Journal,
    placed: &PlacementTracker,
    is_moved: bool,
    entry: &mut EntryContext<'_>,
    command: &Command,
    into_answer: fn(CommandResult<P>) -> Answer,
) -> Result<Answer, FatalError>
where
    P::Command: Serialize,
{
    let Some((key, inner)) = P::asked(command) else { return Err(wrong_part_error()) };
    let owner = P::partition(inner);
    match key.map_or(Ok(KeyLookup::Nothing), |key| journal.find(entry.state, key))? {
        KeyLookup::Answered { answer, .. } => return Answer::from_journal(&answer, command),
        KeyLookup::Reused => return Ok(Answer::KeyReused),
        KeyLookup::Nothing if is_moved => return Ok(Answer::Shards(Err(shards::Refusal::Moved))),
        KeyLookup::Nothing if placed.is_owned_elsewhere(owner) => return Ok(Answer::Elsewhere),
        KeyLookup::Nothing => {}
    }
    let result = held.part.apply(entry, inner, &mut held.changes)?;
    let is_accepted = result.is_ok();
    if is_accepted && let Some((venue, answers)) = P::brings(inner) {
        for kept in answers {
            match journal.find(entry.state, kept.key)? {
                KeyLookup::Nothing => journal.record(kept.key, venue, &kept.answer.0),
                KeyLookup::Answered { .. } | KeyLookup::Reused => {}
            }
        }
    }
    let answer = into_answer(result);
    match key {
        Some(key) if !answer.is_transient() => {
            journal.record(key, journal_owner(owner, entry.level), &answer.encode())
        }
        None if is_accepted => journal.record_unkeyed(command.journal_hash(inner), &answer.encode()),
        // A retry may succeed, or the refused command has no key under which anybody would look it up.
        Some(_) | None => {}
    }
    Ok(answer)
}

/// Returns the number under which the journal files a partition's answers, so that they move with it.
fn journal_owner(owner: Partition, level: Level) -> u32 {
    match owner {
        Partition::Shard(shard) if level >= levels::SHARD_MOVES => shards::journal_owner(shard),
        Partition::Shard(_) | Partition::Here | Partition::Venue(_) | Partition::Directory => owner.venue(),
    }
}
