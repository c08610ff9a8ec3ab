//! The commands and answers that the exhaustive [`Command`] and [`Answer`] lack; see `docs/compatibility.md`.
//!
//! A result that the released types can represent is always journaled and sent in their encoding. A command and its
//! fallback therefore get the same answer for one idempotency key.

use bytes::Bytes;
use marquee_ledger::record::{decode_extension, encode_extension, is_extension};
use marquee_ledger::{FatalError, Journal, Request, RequestKey};
use marquee_schema::{Extends, Level, Stored};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::parts::{CommandScope, Parts, wrong_part_error};
use super::placements::PlacementTracker;
use super::{Answer, Command, RegisteredPart as _, decode_command, encode_command};
use crate::part::EntryContext;
use crate::partition::Partition;

/// The `ExtendedCommand` of the ledger or of a part.
pub trait RegisteredCommand: Into<ExtendedCommand> {
    /// The response to the command.
    type Answer: DeserializeOwned;

    /// Converts a released answer.
    ///
    /// # Errors
    /// Returns the answer unchanged if it is not from this command's part.
    fn from_base_answer(answer: Answer) -> Result<Self::Answer, Box<Answer>>;
}

macro_rules! extended_parts {
    ($(#[stored(since = $since:literal)] $subject:ident::$part:ident)*) => {
        /// An extended command for the ledger or any part.
        #[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
        pub enum ExtendedCommand {
            /// A ledger command.
            #[stored(since = 13)]
            Ledger(marquee_ledger::ExtendedCommand),
            $(
                #[doc = concat!("A command of the ", stringify!($subject), " part.")]
                #[stored(since = $since)]
                $part(crate::$subject::ExtendedCommand),
            )*
            /// Removes [sandbox data](crate::sandbox) from a table of any part.
            #[stored(since = 17)]
            Sandbox(crate::sandbox::SandboxRows),
        }

        impl ExtendedCommand {
            fn partition(&self) -> Partition {
                match self {
                    Self::Ledger(command) => command.partition().map_or(Partition::Here, Partition::Venue),
                    $(Self::$part(command) => command.partition(),)*
                    Self::Sandbox(_) => Partition::Here,
                }
            }

            /// Returns the name of the command within its part.
            pub(super) fn name(&self) -> &'static str {
                match self {
                    Self::Ledger(command) => command.variant_name(),
                    $(Self::$part(command) => command.variant_name(),)*
                    Self::Sandbox(_) => "Rows",
                }
            }

            /// Returns whether the command is safe to retry without an idempotency key.
            #[must_use]
            pub fn is_idempotent(&self) -> bool {
                match self {
                    Self::Ledger(_) => false,
                    $(Self::$part(command) => command.is_idempotent(),)*
                    Self::Sandbox(_) => true,
                }
            }

            fn fallback(&self, key: Option<RequestKey>) -> Option<Command> {
                Some(match self {
                    Self::Ledger(command) => Command::Ledger(Request { key, command: command.fallback()? }),
                    $(Self::$part(command) => crate::$subject::$part::command(key, command.fallback()?),)*
                    Self::Sandbox(_) => return None,
                })
            }
        }

        $(
            impl From<crate::$subject::ExtendedCommand> for ExtendedCommand {
                fn from(command: crate::$subject::ExtendedCommand) -> Self {
                    Self::$part(command)
                }
            }

            impl RegisteredCommand for crate::$subject::ExtendedCommand {
                type Answer = crate::$subject::ExtendedResult;

                fn from_base_answer(answer: Answer) -> Result<Self::Answer, Box<Answer>> {
                    crate::$subject::$part::decision(answer).map(Extends::from_base)
                }
            }
        )*

        impl Parts {
            /// Applies an extended command to its part, at most once for each idempotency key.
            pub(super) fn apply_extended(
                &mut self,
                journal: &mut Journal,
                placed: &PlacementTracker,
                entry: &mut EntryContext<'_>,
                key: Option<RequestKey>,
                command: &ExtendedCommand,
            ) -> Result<LogAnswer, FatalError> {
                let owner = command.partition();
                let mut scope = CommandScope { journal, key, owner, level: entry.level };
                if let Some(answer) = scope.early_answer(entry.state, placed, self.shards.part.rejects_writes(owner))? {
                    return Ok(answer);
                }
                match command {
                    ExtendedCommand::Ledger(_) | ExtendedCommand::Sandbox(_) => Err(wrong_part_error()),
                    $(ExtendedCommand::$part(inner) => {
                        let result = self.$subject.part.apply_extended(entry, inner, &mut self.$subject.changes)?;
                        Ok(match result.into_base() {
                            Ok(base) => scope.record_result::<crate::$subject::$part>(command, base).into(),
                            Err(extended) => {
                                let encoded = encode_extension(&extended);
                                scope.record(command, extended.is_err(), &encoded);
                                LogAnswer::extended(encoded.into())
                            }
                        })
                    })*
                }
            }
        }
    };
}

extended_parts! {
    #[stored(since = 13)]
    organizations::Organizations
    #[stored(since = 13)]
    webhooks::Webhooks
    #[stored(since = 14)]
    directory::Directory
    #[stored(since = 17)]
    catalog::Catalog
    #[stored(since = 20)]
    messages::Messages
}

impl From<marquee_ledger::ExtendedCommand> for ExtendedCommand {
    fn from(command: marquee_ledger::ExtendedCommand) -> Self {
        Self::Ledger(command)
    }
}

impl RegisteredCommand for marquee_ledger::ExtendedCommand {
    type Answer = marquee_ledger::ExtendedAnswer;

    fn from_base_answer(answer: Answer) -> Result<Self::Answer, Box<Answer>> {
        if let Answer::Ledger(answer) = answer {
            Ok(Extends::from_base(answer))
        } else {
            Err(Box::new(answer))
        }
    }
}

/// Any command in a log entry. Readers of the log use this type, because [`decode_command`] omits extended commands.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "boxing would add an allocation to every sale")]
pub enum LogCommand {
    /// A command of the released types.
    Base(Command),
    /// An extended command with its idempotency key.
    Extended(Option<RequestKey>, ExtendedCommand),
}

impl LogCommand {
    /// Encodes the command for the log.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        match self {
            Self::Base(command) => encode_command(command),
            Self::Extended(key, command) => encode_extension(&(key, command)).into(),
        }
    }

    /// Decodes a command. Returns `None` if this version cannot read it.
    #[must_use]
    pub fn decode(bytes: &Bytes) -> Option<Self> {
        if is_extension(bytes) {
            return decode_extension(bytes).ok().map(|(key, command)| Self::Extended(key, command));
        }
        decode_command(bytes).map(Self::Base)
    }

    /// Returns the partition whose group handles the command.
    #[must_use]
    pub fn partition(&self) -> Partition {
        match self {
            Self::Base(command) => command.partition(),
            Self::Extended(_key, command) => command.partition(),
        }
    }

    /// Returns the feature level that a group needs for the command.
    #[must_use]
    pub fn level(&self) -> Level {
        match self {
            Self::Base(command) => command.level(),
            Self::Extended(_key, command) => command.required_level(),
        }
    }

    /// Returns the command to submit instead if the group's feature level is too low for this one.
    #[must_use]
    pub fn fallback(&self) -> Option<Self> {
        let Self::Extended(key, command) = self else { return None };
        command.fallback(*key).map(Self::Base)
    }
}

/// The response to a [`LogCommand`].
#[derive(Debug, Clone, PartialEq)]
pub struct LogAnswer {
    /// The answer, or [`Answer::Unreadable`] if it is in `extended`.
    pub base: Answer,
    /// An encoded [`RegisteredCommand::Answer`] that the released types cannot represent.
    pub extended: Option<Bytes>,
}

impl LogAnswer {
    /// Wraps the output of [`encode_extension`].
    #[must_use]
    pub const fn extended(encoded: Bytes) -> Self {
        Self { base: Answer::Unreadable, extended: Some(encoded) }
    }

    /// Extracts the response to a command of type `C`.
    ///
    /// # Errors
    /// Returns `base` if the answer is not from that command's part, or if this version cannot read it.
    pub fn into_answer_of<C: RegisteredCommand>(self) -> Result<C::Answer, Box<Answer>> {
        match self.extended {
            Some(encoded) => decode_extension(&encoded).map_err(|_unreadable| Box::new(self.base)),
            None => C::from_base_answer(self.base),
        }
    }
}

impl From<Answer> for LogAnswer {
    fn from(base: Answer) -> Self {
        Self { base, extended: None }
    }
}
