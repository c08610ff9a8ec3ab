//! The wallets component of the state machine.

use std::convert::Infallible;

use marquee_ledger::{FatalError, TableVisitor};
use redb::WriteTransaction;

use super::command::{Command, DEVICES_MAX, Outcome, Refusal};
use super::entity::{Device, Registration};
use super::tables::{TableNames, Tables};
use crate::component::{CommandResult, Component, EntryContext};
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The registrations of one group.
pub struct Wallets {
    names: TableNames,
}

impl Wallets {
    /// The partition that owns all registrations.
    pub const PARTITION: Partition = Partition::Venue(0);

    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace) }
    }
}

impl Component for Wallets {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Infallible;

    /// Does nothing, because the tables are created on first use; see `tables`.
    fn open(&mut self, _state: &WriteTransaction, _all: &mut Vec<Infallible>) -> Result<(), FatalError> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        _changes: &mut Vec<Infallible>,
    ) -> Result<CommandResult<Self>, FatalError> {
        let mut tables = Tables::open(entry.state, &self.names)?;
        let revision = entry.at.index;
        match command {
            Command::Register { key, push_token } => {
                let is_first = tables.get(key)?.is_none();
                if is_first && key.device != Device::Google && tables.count_apple_devices(key)? >= DEVICES_MAX
                {
                    return Ok(Err(Refusal::TooManyDevices));
                }
                let key = key.clone();
                let push_token = push_token.clone();
                tables.put(&Registration {
                    key,
                    push_token,
                    fingerprint: None,
                    revision,
                    is_settled: false,
                })?;
                if is_first {
                    return Ok(Ok(Outcome::Created));
                }
            }
            Command::Unregister(keys) => keys.iter().try_for_each(|key| tables.remove(key))?,
            Command::Revise(passes) => {
                for (key, shown) in passes {
                    let fingerprint = Some(*shown);
                    if let Some(known) = tables.get(key)?.filter(|known| known.fingerprint != fingerprint) {
                        tables.put(&Registration { fingerprint, revision, is_settled: false, ..known })?;
                    }
                }
            }
            Command::Settle(passes) => {
                for (key, sent) in passes {
                    if let Some(known) = tables.get(key)?.filter(|known| known.fingerprint == Some(*sent)) {
                        tables.put(&Registration { is_settled: true, ..known })?;
                    }
                }
            }
        }
        Ok(Ok(Outcome::Noted))
    }

    fn partition(_command: &Command) -> Partition {
        Self::PARTITION
    }

    fn publish(&mut self, change: Infallible, _now_ms: u64) -> Option<PublicChange> {
        match change {}
    }

    fn may_repeat(_command: &Command) -> bool {
        true
    }
}
