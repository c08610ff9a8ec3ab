//! Recording and reversing money that concerns no order.

use crate::accounting::statement::{StatementCommand, StatementEntry, StatementRefusal};
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::{OfficeId, OrganizationId};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn apply_statement(&mut self, command: &StatementCommand) -> CommandResult {
        let scope = OfficeId::for_venue(command.venue).0;
        let host = self.statement_host(command)?;
        let key = StatementEntry::key(command.seller, host, &command.reference);
        let stored: Option<StatementEntry> = self.tables.offices.one(scope, key)?;
        let entry =
            match command.check(self.at.now_ms).and_then(|()| next_version(command, host, stored.as_ref())) {
                Ok(entry) => entry,
                Err(refusal) => return Err(Refusal::Statement(refusal).into()),
            };
        // All checks passed; no rejection past this point.
        if stored.as_ref() != Some(&entry) {
            for item in &entry.items {
                let transaction = command.transaction(item, self.at.now_ms);
                self.append_transaction(command.venue, &transaction)?;
            }
            self.tables.offices.put_record(scope, key, &entry)?;
        }
        Ok(Outcome::Done)
    }

    /// Returns the [`StatementEntry::host`] of the command's entry.
    fn statement_host(&self, command: &StatementCommand) -> Result<Option<OrganizationId>, FatalError> {
        let Some(items) = &command.items else { return Ok(command.host) };
        let Some(host) = items.iter().find_map(|item| item.kind.host()) else { return Ok(None) };
        self.steps.host_of_reference(self, command, host)
    }

    /// Returns `host`, unless an older payment is stored among the guest's references. Repeating that changes nothing.
    pub(crate) fn host_of_reference(
        &self,
        command: &StatementCommand,
        host: OrganizationId,
    ) -> Result<Option<OrganizationId>, FatalError> {
        let key = StatementEntry::key(command.seller, None, &command.reference);
        let older: Option<StatementEntry> =
            self.tables.offices.one(OfficeId::for_venue(command.venue).0, key)?;
        let is_older =
            older.is_some_and(|entry| entry.items.iter().any(|item| item.kind.host() == Some(host)));
        Ok((!is_older).then_some(host))
    }
}

/// Returns the entry as the command leaves it.
fn next_version(
    command: &StatementCommand,
    host: Option<OrganizationId>,
    stored: Option<&StatementEntry>,
) -> Result<StatementEntry, StatementRefusal> {
    let Some(items) = &command.items else {
        let stored = stored.ok_or(StatementRefusal::UnknownReference)?;
        return Ok(StatementEntry { is_reversed: true, ..stored.clone() });
    };
    let entry = StatementEntry {
        seller: command.seller,
        reference: command.reference.trim().to_owned(),
        value_at_ms: command.value_at_ms,
        items: items.clone(),
        is_reversed: false,
        host,
    };
    if stored.is_none_or(|stored| *stored == entry) {
        Ok(entry)
    } else {
        Err(StatementRefusal::ReferenceInUse)
    }
}
