//! The bytes of commands and answers in the log, in the components' journal and between nodes.
//!
//! Most values are written as they serialize. Those with a [prefix](marquee_ledger::store::codec) have another frame:
//!
//! | value | without the prefix | with the prefix |
//! |---|---|---|
//! | a command in the log | [`Command`] | the idempotency key, then [`PartCommand`] |
//! | a component's command in the hash chain | the component's own command | [`PartCommand`] |
//! | a component's result in the journal | [`Kept`] | the result, without its component |
//! | an answer between nodes | [`Answer`] | the ledger's answer or the component's result, without its component |

use bytes::Bytes;
use marquee_ledger::store::codec::{AsLogged, VenueReopening, decode_prefixed, encode_prefixed, has_prefix};
use marquee_ledger::store::command_log::hash_command;
use marquee_ledger::store::record::{decode_without_checksum, encode_without_checksum};
use marquee_ledger::{FatalError, Request, RequestKey};
use marquee_schema::Stored;
use serde::{Deserialize, Serialize};

use super::components::Kept;
use super::{Answer, Command};
use crate::sandbox::SandboxRows;
use crate::{catalog, directory, messages, organizations, webhooks};

/// A prefixed command with the name of its component.
#[derive(Deserialize)]
enum PartCommand {
    Ledger(marquee_ledger::Command),
    Organizations(organizations::Command),
    Webhooks(webhooks::Command),
    Directory(directory::Command),
    Catalog(catalog::Command),
    Messages(messages::Command),
    Sandbox(SandboxRows),
}

/// Serializes like [`PartCommand`].
#[derive(Serialize)]
enum PartCommandRef<'c> {
    Ledger(AsLogged<'c>),
    Organizations(&'c organizations::Command),
    Webhooks(&'c webhooks::Command),
    Directory(&'c directory::Command),
    Catalog(&'c catalog::Command),
    Messages(&'c messages::Command),
    Sandbox(&'c SandboxRows),
}

/// The [`PartCommand`] whose name the ledger has twice.
#[derive(Deserialize)]
enum RenamedCommand {
    Ledger(VenueReopening),
}

/// The logged form of a [`catalog::Command::Act`], which lacks the variant's name.
#[derive(Stored, Deserialize)]
enum CatalogAction {
    #[stored(since = 0, fields = 2)]
    Catalog { key: Option<RequestKey>, command: catalog::ActionRequest },
}

impl Command {
    /// Encodes the command for the log.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        if let Some(prefixed) = self.as_prefixed() {
            return encode_prefixed(&(self.key(), prefixed)).into();
        }
        if let Self::Catalog { key, command: catalog::Command::Act(request) } = self {
            return encode_without_checksum(&CatalogAction::Catalog { key: *key, command: request.clone() })
                .into();
        }
        encode_without_checksum(self).into()
    }

    /// Decodes a command. Returns `None` if this version cannot read it, for example because a newer version wrote it.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let command =
            if has_prefix(bytes) { decode_prefixed_command(bytes) } else { decode_plain_command(bytes) }?;
        // Nodes of earlier versions would stop at a command in the wrong frame.
        (command.as_prefixed().is_some() == has_prefix(bytes)).then_some(command)
    }

    /// Returns the hash under which the components' journal records the command if it has no key. `inner` is the
    /// component's own command.
    pub(super) fn journal_hash(&self, inner: &impl Serialize) -> u128 {
        if let Some(prefixed) = self.as_prefixed() {
            hash_command(&prefixed)
        } else if let Self::Catalog { command: catalog::Command::Act(request), .. } = self {
            hash_command(request)
        } else {
            hash_command(inner)
        }
    }

    fn as_prefixed(&self) -> Option<PartCommandRef<'_>> {
        match self {
            Self::Ledger(Request { command, .. }) => {
                command.is_prefixed().then_some(PartCommandRef::Ledger(AsLogged(command)))
            }
            Self::Organizations { command, .. } => {
                let has_prefixed_edit =
                    matches!(command, organizations::Command::Change { edit, .. } if edit.is_prefixed());
                (command.is_prefixed() || has_prefixed_edit).then_some(PartCommandRef::Organizations(command))
            }
            Self::Webhooks(command) => command.is_prefixed().then_some(PartCommandRef::Webhooks(command)),
            Self::Directory { command, .. } => {
                command.is_prefixed().then_some(PartCommandRef::Directory(command))
            }
            Self::Catalog { command, .. } => {
                command.is_prefixed().then_some(PartCommandRef::Catalog(command))
            }
            Self::Messages(command) => command.is_prefixed().then_some(PartCommandRef::Messages(command)),
            Self::Sandbox(rows) => Some(PartCommandRef::Sandbox(rows)),
            Self::Accounts { .. }
            | Self::Reviews(_)
            | Self::Support { .. }
            | Self::Wallets(_)
            | Self::Shards(_)
            | Self::Audit(_) => None,
        }
    }
}

fn decode_plain_command(bytes: &[u8]) -> Option<Command> {
    let Ok(command) = decode_without_checksum(bytes) else {
        let CatalogAction::Catalog { key, command } = decode_without_checksum(bytes).ok()?;
        return Some(Command::Catalog { key, command: catalog::Command::Act(command) });
    };
    // The log never has this variant's name.
    (!matches!(command, Command::Catalog { command: catalog::Command::Act(_), .. })).then_some(command)
}

fn decode_prefixed_command(bytes: &[u8]) -> Option<Command> {
    let Ok((key, command)) = decode_prefixed(bytes) else {
        let (key, RenamedCommand::Ledger(command)) = decode_prefixed(bytes).ok()?;
        return Some(Command::Ledger(Request { key, command: command.into() }));
    };
    let command = match command {
        PartCommand::Ledger(marquee_ledger::Command::ReopenVenueSales { .. }) => return None,
        PartCommand::Ledger(command) => Command::Ledger(Request { key, command }),
        PartCommand::Organizations(command) => Command::Organizations { key, command },
        PartCommand::Webhooks(command) => Command::Webhooks(command),
        PartCommand::Directory(command) => Command::Directory { key, command },
        PartCommand::Catalog(command) => Command::Catalog { key, command },
        PartCommand::Messages(command) => Command::Messages(command),
        PartCommand::Sandbox(rows) => Command::Sandbox(rows),
    };
    // Some components have no keys.
    (command.key() == key).then_some(command)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "no other part will ever have prefixed results")]
impl Answer {
    /// Encodes the response to a forwarded command, or a component's result for the journal.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        self.encode_if_prefixed().unwrap_or_else(|| encode_without_checksum(self)).into()
    }

    /// Decodes the response to the forwarded, encoded `command`.
    ///
    /// # Errors
    /// If this version cannot read it.
    pub fn decode(bytes: &[u8], command: &[u8]) -> Result<Self, FatalError> {
        if has_prefix(bytes)
            && let Some(command) = Command::decode(command)
        {
            return Self::decode_prefixed(bytes, &command);
        }
        decode_without_checksum(bytes)
    }

    /// Decodes the result that the components' journal has for `command`.
    pub(super) fn from_journal(bytes: &[u8], command: &Command) -> Result<Self, FatalError> {
        if has_prefix(bytes) {
            // The key may have been used for a command of another component.
            return Ok(Self::decode_prefixed(bytes, command).unwrap_or(Self::KeyReused));
        }
        Ok(decode_without_checksum::<Kept>(bytes)?.into())
    }

    fn encode_if_prefixed(&self) -> Option<Vec<u8>> {
        match self {
            Self::Ledger(answer) if answer.result.is_prefixed() => Some(encode_prefixed(answer)),
            Self::Organizations(result) if result.is_prefixed() => Some(encode_prefixed(result)),
            Self::Webhooks(result) if result.is_prefixed() => Some(encode_prefixed(result)),
            Self::Directory(result) if result.is_prefixed() => Some(encode_prefixed(result)),
            _ => None,
        }
    }

    fn decode_prefixed(bytes: &[u8], command: &Command) -> Result<Self, FatalError> {
        match command {
            Command::Ledger(_) => decode_prefixed(bytes).map(Self::Ledger),
            Command::Organizations { .. } => decode_prefixed(bytes).map(Self::Organizations),
            Command::Webhooks(_) => decode_prefixed(bytes).map(Self::Webhooks),
            Command::Directory { .. } => decode_prefixed(bytes).map(Self::Directory),
            _ => Ok(Self::KeyReused),
        }
    }
}

/// Checks that [`Answer::from_journal`] will not stop a replica of any version for these bytes.
pub(super) fn check_journal_answer(bytes: &[u8]) -> Result<(), FatalError> {
    if !has_prefix(bytes)
        && Answer::from(decode_without_checksum::<Kept>(bytes)?).encode_if_prefixed().is_some()
    {
        return Err(FatalError::Damaged { what: "a result without its prefix".to_owned() });
    }
    Ok(())
}

#[cfg(test)]
mod tests;
