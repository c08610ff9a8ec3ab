//! The commands that remove a group's sandbox data when an installation goes live.
//!
//! The group must get no other command between the first and the last one. An interrupted removal is planned again
//! from the remaining rows.

use marquee_ledger::operations::migration::Blob;
use marquee_ledger::operations::sandbox::SandboxSales;
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{FatalError, TableVisitor};
use marquee_schema::Stored;
use redb::{ReadTransaction, TableDefinition, WriteTransaction};
use serde::Deserialize;

use self::Rule::{Keep, Ledger, Remove, RemoveByName, ResetDeliveryCount};
use crate::component::Component as _;
use crate::directory::{PENDING_EMAIL_CHANGES_RECORD, PENDING_ERASURES_RECORD, SETTINGS_RECORD};
use crate::machine::{Command, RegisteredCommand as _, RegisteredComponent as _};
use crate::organizations::{self, Edit, Organizations};
use crate::shards::ShardTables;
use crate::wallets::Wallets;
use crate::webhooks::Endpoint;

/// The name of the directory's record that shows whether the installation has only ever used test payments.
pub const PAYMENT_MODE_RECORD: &str = "payment-mode";
/// The name of the directory's record of the last download of the recovery file.
pub const RECOVERY_FILE_RECORD: &str = "recovery-file";
/// The name of the directory's record of the webhook endpoints that the cluster has created at the gateway.
pub const WEBHOOK_ENDPOINTS_RECORD: &str = "gateway-webhooks";

/// The number of rows in one command.
const BATCH_ROWS: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Rule {
    Keep,
    Remove,
    /// See [`is_gateway_record`].
    RemoveByName,
    ResetDeliveryCount,
    /// See [`marquee_ledger::operations::sandbox`].
    Ledger,
}

/// Every replicated table, by the prefix of its component. A test fails if one is missing.
const TABLES: &[(Rule, &str, &str)] = &[
    (
        Keep,
        "accounts",
        "accounts credentials emails sessions expiries ended follows reviews lists deletions meta",
    ),
    (Remove, "accounts", "orders"),
    (Keep, "audit", "entries ids ages"),
    (Keep, "catalog", "venues halls maps events performances children keys meta passages"),
    (Keep, "directory", "nodes groups placements tokens meta shards offices edges rules retired keys"),
    (RemoveByName, "directory", "records"),
    (Keep, "ledger", "journal limits"),
    (Ledger, "ledger", "layouts performances inventories seats kills holds orders performance_orders"),
    (Ledger, "ledger", "customers turnovers outbox calls offices standings notes arriving conflicts"),
    (Keep, "messages", "choices timed profiles"),
    (Remove, "messages", "messages waiting orders ages notifications read announcements announcing"),
    (Remove, "messages", "timed_sent short short_waiting wishes wishers calls quotas quota_expiries"),
    (Keep, "organizations", "records extensions invitations slugs hosts members counter"),
    (Remove, "organizations", "payout_accounts"),
    (Keep, "parts", "journal"),
    (Keep, "reviews", "reviews authors summaries"),
    (Keep, "shards", "states"),
    (Keep, "support", "conversations lines queue people letters"),
    (Remove, "wallets", "registrations devices"),
    (ResetDeliveryCount, "webhooks", "endpoints"),
    (Keep, "webhooks", "extensions"),
    (Remove, "webhooks", "deliveries waiting log ages"),
];

/// The counts of the data that a removal deletes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SandboxData {
    /// The ledgers' records.
    pub sales: SandboxSales,
    /// The organizations that have a connected gateway account.
    pub connected_accounts: u64,
}

/// Deletes or replaces rows of one table, without the rules of its component.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 2)]
pub struct SandboxRows {
    /// The table's name without the namespace.
    table: String,
    /// Each key with its new value, or `None` to delete the row.
    rows: Vec<(Blob, Option<Blob>)>,
}

impl SandboxRows {
    /// Ignores an unknown table and malformed rows, which no plan contains.
    pub(crate) fn apply(&self, state: &WriteTransaction, namespace: &str) -> Result<(), FatalError> {
        let tables = changed_tables(namespace);
        let Ok(table) = tables.table(&self.table) else { return Ok(()) };
        for (Blob(key), value) in &self.rows {
            let value = value.as_ref().map(|value| value.0.as_slice());
            if table.fits(key, value) {
                table.set(state, key, value)?;
            }
        }
        Ok(())
    }
}

/// Returns the commands that remove a group's sandbox data, and adds its counts to `data`. Each command needs its own
/// log entry. No venue or account shard may be moving.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn plan_removal(
    state: &ReadTransaction,
    namespace: &str,
    data: &mut SandboxData,
) -> Result<Vec<Command>, FatalError> {
    let mut commands = Vec::new();
    for step in Reader::open(state, namespace)?.plan_sandbox_removal(&mut data.sales)? {
        let command = marquee_ledger::Command::RemoveSandboxSales(step);
        commands.push(command.with_key(None));
    }
    for record in organizations::Snapshot::new(state, namespace).all()? {
        let organization = record.id;
        if record.payout_account.is_some() {
            data.connected_accounts += 1;
            let edit = Box::new(Edit::PayoutAccount(None));
            let command =
                organizations::Command::Change { organization, implicit_name: None, by: None, edit };
            commands.push(Organizations::command(None, command));
        }
        let edit = Box::new(Edit::PaymentBlock(None));
        let command = organizations::Command::Change { organization, implicit_name: None, by: None, edit };
        commands.push(command.with_key(None));
    }
    let tables = changed_tables(namespace);
    for (rule, table) in table_rules().filter(|(rule, _table)| !matches!(rule, Keep | Ledger)) {
        let mut stored = Vec::new();
        tables.table(&table)?.scan(state, None, &mut |key, value| {
            stored
                .push((Blob(key.to_vec()), (rule == ResetDeliveryCount).then(|| decode::<Endpoint>(value))));
            true
        })?;
        let mut rows = Vec::new();
        for (key, endpoint) in stored {
            if rule != RemoveByName || is_gateway_record(&String::from_utf8_lossy(&key.0))? {
                let endpoint = endpoint.transpose()?.map(|endpoint| Endpoint { kept: 0, ..endpoint });
                rows.push((key, endpoint.map(|endpoint| Blob(encode(&endpoint)))));
            }
        }
        for rows in rows.chunks(BATCH_ROWS) {
            let batch = SandboxRows { table: table.clone(), rows: rows.to_vec() };
            commands.push(Command::Sandbox(batch));
        }
    }
    Ok(commands)
}

/// Returns whether one of the directory's named records has the progress of work at the payment gateway.
fn is_gateway_record(name: &str) -> Result<bool, FatalError> {
    match name.split('/').next().unwrap_or(name) {
        "gateway-jobs"
        | "gateway-events"
        | "gateway-comparison"
        | "payout-import"
        | WEBHOOK_ENDPOINTS_RECORD => Ok(true),
        SETTINGS_RECORD
        | PAYMENT_MODE_RECORD
        | PENDING_ERASURES_RECORD
        | PENDING_EMAIL_CHANGES_RECORD
        | RECOVERY_FILE_RECORD
        | "repair"
        | "erased"
        | "site" => Ok(false),
        _ => Err(FatalError::Contradiction { what: format!("going live has no rule for the record {name}") }),
    }
}

fn table_rules() -> impl Iterator<Item = (Rule, String)> {
    TABLES
        .iter()
        .flat_map(|&(rule, part, names)| names.split(' ').map(move |name| (rule, format!("{part}_{name}"))))
}

/// Returns untyped access to the tables that change. Visiting all components would compile it for every key type.
fn changed_tables(namespace: &str) -> ShardTables {
    let mut tables = ShardTables::new(namespace);
    let Ok(()) = Wallets::new(namespace).visit_tables(&mut tables);
    let name = format!("{namespace}/directory_records");
    let Ok(()) = TableVisitor::table(&mut tables, TableDefinition::<&str, &[u8]>::new(&name));
    let name = format!("{namespace}/organizations_payout_accounts");
    let Ok(()) = TableVisitor::table(&mut tables, TableDefinition::<(&str, &str), u128>::new(&name));
    tables
}

#[cfg(test)]
mod tests {
    use marquee_replication::{EntryPosition, Machine as _, MachineError};
    use redb::backends::InMemoryBackend;
    use redb::{Database, ReadableDatabase as _, TableHandle as _, Value};

    use super::{Keep, Ledger, SandboxData, changed_tables, plan_removal, table_rules};
    use crate::directory::DIRECTORY_GROUP;
    use crate::machine::{GroupStateMachine, Subscribers};

    struct TableNames(Vec<String>);

    impl marquee_replication::TableVisitor for TableNames {
        fn table<K: redb::Key + 'static, V: Value + 'static>(
            &mut self,
            definition: redb::TableDefinition<'_, K, V>,
        ) -> Result<(), MachineError> {
            self.0.push(definition.name().replace("g1/", ""));
            Ok(())
        }
    }

    #[test]
    fn going_live_removes_mail_webhook_wallet_and_booking_list_rows() {
        let removed = "accounts_orders messages_messages messages_waiting messages_orders messages_ages \
                       messages_notifications messages_short messages_short_waiting wallets_registrations \
                       wallets_devices webhooks_deliveries webhooks_waiting webhooks_log webhooks_ages";
        let kept = ["accounts_credentials", "messages_choices", "messages_timed", "webhooks_extensions"];
        let names = removed.split(' ').chain(kept);
        let tables = changed_tables("g1");
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let mut machine =
            GroupStateMachine::new(DIRECTORY_GROUP, marquee_ledger::Options::default(), Subscribers::empty());
        let state = database.begin_write().unwrap();
        machine.open(&state).unwrap();
        let at = |index| EntryPosition { index, now_ms: index, level: crate::levels::LATEST };
        machine.apply(&state, at(1), &[], &mut Vec::new()).unwrap();
        // The removal does not decode these rows, so any bytes of the right length will do.
        let zeros = || (0..64).map(|length| vec![0_u8; length]);
        for name in names.clone() {
            let table = tables.table(name).unwrap();
            let key = match name {
                "wallets_registrations" => <(u128, &str, &str) as Value>::as_bytes(&(1, "pass", "phone")),
                "wallets_devices" => <(&str, &str) as Value>::as_bytes(&("phone", "pass")),
                _ => zeros().find(|key| table.fits(key, None)).unwrap(),
            };
            let value = zeros().find(|value| table.fits(&key, Some(value.as_slice()))).unwrap();
            table.set(&state, &key, Some(value.as_slice())).unwrap();
        }
        state.commit().unwrap();

        let commands =
            plan_removal(&database.begin_read().unwrap(), "g1", &mut SandboxData::default()).unwrap();
        let state = database.begin_write().unwrap();
        for (index, command) in (2..).zip(commands) {
            machine.apply(&state, at(index), &[command.encode()], &mut Vec::new()).unwrap();
        }
        state.commit().unwrap();
        for name in names {
            let table = tables.table(name).unwrap();
            let mut has_row = false;
            let mut note_row = |_key: &[u8], _value: &[u8]| {
                has_row = true;
                false
            };
            table.scan(&database.begin_read().unwrap(), None, &mut note_row).unwrap();
            assert_eq!(has_row, kept.contains(&name), "{name}");
        }
    }

    #[test]
    fn every_table_has_one_rule_for_going_live() {
        let options = marquee_ledger::Options::default();
        let mut existing = TableNames(Vec::new());
        GroupStateMachine::new(DIRECTORY_GROUP, options, Subscribers::empty())
            .visit_tables(&mut existing)
            .unwrap();
        existing.0.sort();
        let mut listed: Vec<_> = table_rules().map(|(_rule, table)| table).collect();
        listed.sort();
        assert_eq!(listed, existing.0, "decide in `TABLES` whether going live keeps each table");
        let changed = changed_tables("g1");
        for (rule, table) in table_rules() {
            assert!(
                matches!(rule, Keep | Ledger) || changed.table(&table).is_ok(),
                "add {table} to `changed_tables`"
            );
        }
    }
}
