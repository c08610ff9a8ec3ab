//! Erasures of personal data: finding them in the log, and repeating them on restored groups.
//!
//! An erasure names its subject only by id or by keyed hash. The ids of orders and accounts contain their creation
//! time, and a [rollback](marquee_ledger::recovery::rollback) skips the lost order ids, so an id never refers to a
//! later order or account.
//!
//! Every restored group receives every command. A group that does not own the subject changes nothing, so it does
//! not matter where a venue or an account shard was when the data was erased.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::plural::counted;
use marquee_ledger::privacy::erasure;
use marquee_ledger::privacy::erasure::ErasureScope;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, FatalError, OrderId, Request};
use marquee_replication::{GroupId, Restoration};
use marquee_state::accounts::{self, Account, Accounts, EmailAddress};
use marquee_state::directory::ErasedPersonRecord;
use marquee_state::machine::{Command, RegisteredCommand as _, RegisteredComponent as _};
use marquee_state::messages::{self, MailboxId, MessageId, Messages};
use marquee_state::organizations::{self, Organization, Organizations};
use marquee_state::reviews::{self, Reviews};
use marquee_state::rollback::{self, erasure_record_name};
use marquee_state::support::{self, Support};
use marquee_state::webhooks::{self, Webhooks};
use marquee_state::{directory, levels};
use redb::ReadTransaction;
use serde::{Deserialize, Serialize};

use super::ArchiveError;
use super::decisions::DecisionList;
use super::restore::{RestoreBackupError, new_machine};

/// The maximum number of commands in one transaction.
const BATCH_COMMANDS: usize = 1_000;
/// The assumed maximum difference between the clocks of two groups, in milliseconds.
const CLOCK_MARGIN_MS: u64 = 60_000;

/// A hash of an e-mail address. It is keyed, because the list is never deleted and anyone could match a plain hash.
type KeyedHash = [u8; 32];

/// One erasure, as the archive stores it. Times are in Unix milliseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Erasure {
    /// Orders were anonymized, receipts were redacted or one conversation was deleted. The encoded command is kept whole,
    /// because it also selects whose data is erased. It contains no personal data.
    Ledger { at_ms: u64, command: Bytes },
    /// An account was deleted.
    Account {
        account: u128,
        /// Zero in objects of earlier versions.
        #[serde(default)]
        at_ms: u64,
    },
    /// The records of e-mails to one recipient were deleted; see
    /// [`messages::Command::ForgetRecipient`](marquee_state::messages::Command::ForgetRecipient).
    Emails { at_ms: u64, recipient: KeyedHash, order: Option<u128> },
    /// A guest's support conversations were deleted.
    Conversations { at_ms: u64, guest: KeyedHash },
    /// An erased person was excluded from a seller's imports. `record` is the name of an [`ErasedPersonRecord`].
    Person { at_ms: u64, record: String },
}

/// The arguments of [`marquee_ledger::Command::Anonymise`].
struct Anonymization {
    orders: Vec<OrderId>,
    account: Option<AccountId>,
    terms: Option<erasure::Erasure>,
}

impl Erasure {
    /// Returns an erasure for each other order of the purchase that this one erases too. A restore may lose the
    /// exchange that links them.
    pub(super) fn of_same_purchase(&self, ledger: &Reader<'_>) -> Result<Vec<Self>, FatalError> {
        let mut erasures = Vec::new();
        let Some(Anonymization { orders, terms: Some(terms), .. }) = self.anonymization() else {
            return Ok(erasures);
        };
        if !matches!(terms.scope, ErasureScope::Buyer { .. }) {
            return Ok(erasures);
        }
        for id in orders {
            let Some(order) = ledger.order(id)?.filter(|order| order.buyer_erasure_scope() == terms.scope)
            else {
                continue;
            };
            for other in ledger.orders_erased_with(&order)? {
                let erasure = Some(erasure::Erasure { scope: other.buyer_erasure_scope(), ..terms });
                let command =
                    marquee_ledger::Command::Anonymise { orders: vec![other.id], account: None, erasure };
                let command = Command::Ledger(Request { key: None, command }).encode();
                erasures.push(Self::Ledger { at_ms: self.at_ms(), command });
            }
        }
        Ok(erasures)
    }

    pub(super) const fn at_ms(&self) -> u64 {
        let (Self::Ledger { at_ms, .. }
        | Self::Account { at_ms, .. }
        | Self::Emails { at_ms, .. }
        | Self::Conversations { at_ms, .. }
        | Self::Person { at_ms, .. }) = self;
        *at_ms
    }

    /// Returns the deleted account, if any.
    pub(super) const fn account(&self) -> Option<AccountId> {
        if let Self::Account { account, .. } = self { Some(AccountId(*account)) } else { None }
    }

    /// Returns the action for the operator's list, and its target, which can be empty. Returns `None` for a step that
    /// only accompanies a listed one.
    pub(super) fn describe(&self) -> Option<(&'static str, String)> {
        Some(match self {
            Self::Ledger { command, .. } => match self.anonymization().map(|found| found.orders).as_deref() {
                Some([order]) => ("erased personal data from", order.to_string()),
                Some(orders) => ("erased personal data from", counted(orders.len(), "order", "orders")),
                None => describe_other(command),
            },
            Self::Account { account, .. } => ("deleted account", AccountId(*account).to_string()),
            Self::Emails { .. } => ("deleted a recipient's e-mail records", String::new()),
            Self::Conversations { .. } => ("deleted a guest's support conversations", String::new()),
            Self::Person { .. } => return None,
        })
    }

    fn anonymization(&self) -> Option<Anonymization> {
        let Self::Ledger { command, .. } = self else { return None };
        let Command::Ledger(request) = Command::decode(command)? else { return None };
        let marquee_ledger::Command::Anonymise { orders, account, erasure } = request.command else {
            return None;
        };
        Some(Anonymization { orders, account, terms: erasure })
    }

    /// Returns the erasure that `command` requests, if any.
    pub(super) fn from_log(at_ms: u64, command: &Command, hash_key: &[u8; 32]) -> Option<Self> {
        if let Some((_key, accounts::Command::Delete { account, .. })) = Accounts::asked(command) {
            return Some(Self::Account { account: account.0, at_ms });
        }
        if let Some((_key, messages::Command::ForgetRecipient { first, order, .. })) =
            Messages::asked(command)
        {
            let recipient = keyed_hash(hash_key, first.0);
            let order = order.map(|order| order.0);
            return Some(Self::Emails { at_ms, recipient, order });
        }
        if let Some((_key, support::Command::ForgetGuest { guest, .. })) = Support::asked(command) {
            return Some(Self::Conversations { at_ms, guest: keyed_hash(hash_key, *guest) });
        }
        if let Command::Directory { command: directory::Command::PutRecord { name, .. }, .. } = command {
            return ErasedPersonRecord::from_name(name)
                .map(|_person| Self::Person { at_ms, record: name.clone() });
        }
        if let Some((_key, removal @ support::Command::Remove { .. })) = Support::asked(command) {
            return Some(Self::Ledger { at_ms, command: Support::command(None, removal.clone()).encode() });
        }
        let Command::Ledger(request) = command else { return None };
        Some(Self::Ledger { at_ms, command: request.command.erasure_to_repeat()?.with_key(None).encode() })
    }
}

/// Describes a ledger erasure that does not anonymize orders.
fn describe_other(command: &Bytes) -> (&'static str, String) {
    let Some(Command::Ledger(Request { command, .. })) = Command::decode(command) else {
        return ("erased personal data", String::new());
    };
    if let marquee_ledger::Command::Customer(erasure) = &command
        && let marquee_ledger::customers::CustomerRef::Id(id) = erasure.customer
    {
        ("erased customer", id.to_string())
    } else if matches!(command, marquee_ledger::Command::Customer(_)) {
        ("deleted a reservation", String::new())
    } else if matches!(command, marquee_ledger::Command::Package(_)) {
        ("deleted a renewal", String::new())
    } else if matches!(command, marquee_ledger::Command::Office(..)) {
        ("redacted receipts", String::new())
    } else {
        ("removed names from tickets", String::new())
    }
}

fn keyed_hash(key: &[u8; 32], plain_hash: u128) -> KeyedHash {
    *blake3::keyed_hash(key, &plain_hash.to_be_bytes()).as_bytes()
}

/// Returns the directory commands that mark the erased people, the deleted accounts, and the erased buyers' orders that
/// are lost or unsettled. An erasure after a change of buyer counts too, because the change may only have corrected
/// a name.
pub(super) fn reconciliation_records(
    state: &ReadTransaction,
    groups: &[GroupId],
    erasures: &[(GroupId, Erasure)],
) -> Result<Vec<Command>, FatalError> {
    let mut names = BTreeSet::<String>::new();
    let mut lost = BTreeSet::<OrderId>::new();
    for (_group, erasure) in erasures {
        if let Erasure::Person { record, .. } = erasure {
            names.insert(record.clone());
        }
        names.extend(erasure.account().map(|account| erasure_record_name(&account)));
        let Some(Anonymization { orders, account: None, terms }) = erasure.anonymization() else { continue };
        let scope = terms.map(|terms| terms.scope);
        if !matches!(scope, Some(ErasureScope::Holder { .. } | ErasureScope::Recipient { .. })) {
            lost.extend(orders);
        }
    }
    for group in groups {
        let ledger = Reader::open(state, &group.table_prefix())?;
        for order in std::mem::take(&mut lost) {
            // The ledger defers the erasure of an unsettled order, and settling it would e-mail the buyer.
            if ledger.order(order)?.is_none_or(|known| known.erasure_obstacle(u64::MAX).is_some()) {
                lost.insert(order);
            }
        }
    }
    names.extend(lost.into_iter().map(|order| erasure_record_name(&order)));
    let put = |name| directory::Command::PutRecord { name, expected_version: 0, value: Bytes::new() };
    Ok(names.into_iter().map(put).map(|command| command.with_key(None)).collect())
}

/// Repeats the erasures on the restored groups. No venue may be in the middle of a move.
pub(super) fn apply_erasures(
    restoration: &Restoration,
    groups: &[GroupId],
    list: &DecisionList,
) -> Result<(), RestoreBackupError> {
    if !list.erasures.is_empty() {
        apply_list(restoration, groups, list)?;
    }
    // The node would send an erased person's queued e-mails before its outbox gets to these tasks.
    let pending = pending_email_deletions(restoration, groups)?;
    if !pending.is_empty() {
        apply_everywhere(restoration, groups, &|_now_ms| pending.clone())?;
    }
    Ok(())
}

fn apply_list(
    restoration: &Restoration,
    groups: &[GroupId],
    list: &DecisionList,
) -> Result<(), RestoreBackupError> {
    let timed = timed_commands(restoration, groups, list)?;
    let mut teams = Vec::new();
    for group in groups {
        let state = restoration.snapshot()?;
        teams.extend(organizations::Snapshot::new(&state, &group.table_prefix()).all()?);
    }
    let erased: BTreeSet<AccountId> =
        list.erasures.iter().filter_map(|(_group, erasure)| erasure.account()).collect();
    let deletions = collect_commands(restoration, groups, &|accounts| {
        let mut commands = Vec::new();
        for id in list.erasures.iter().filter_map(|(_group, erasure)| erasure.account()) {
            if let Some(account) = accounts.account(id)? {
                commands.extend(closing_commands(account.id, &teams, &erased));
                commands.extend(deletion_commands(account));
            }
        }
        Ok(commands)
    })?;
    apply_everywhere(restoration, groups, &|_now_ms| deletions.clone())?;
    // The deletions stay pending, so the node finishes whatever is left, such as the orders of a missing group.
    let follow_ups = collect_commands(restoration, groups, &|accounts| {
        let mut commands = Vec::new();
        for deletion in accounts.unfinished_deletions(usize::MAX)? {
            let account = deletion.account;
            commands.extend(anonymize_commands(&deletion.orders, account));
            for event in deletion.reviews {
                commands.push(Reviews::command(None, reviews::Command::Remove { event, account }));
            }
        }
        Ok(commands)
    })?;
    apply_everywhere(restoration, groups, &|now_ms| {
        // The state already reflects an earlier erasure, and the order may have a new buyer by now.
        let later = timed.iter().filter(|(at_ms, _command)| at_ms.saturating_add(CLOCK_MARGIN_MS) >= now_ms);
        follow_ups.iter().chain(later.map(|(_at_ms, command)| command)).cloned().collect()
    })
}

/// Returns the commands of the erasures that have a time, oldest first. A keyed hash is resolved by hashing the
/// recipients and requesters in the restored groups.
fn timed_commands(
    restoration: &Restoration,
    groups: &[GroupId],
    DecisionList { hash_key, erasures, .. }: &DecisionList,
) -> Result<Vec<(u64, Command)>, RestoreBackupError> {
    let state = restoration.snapshot()?;
    let mut people = BTreeMap::new();
    for group in groups {
        let recipients = messages::Snapshot::new(&state, &group.table_prefix()).recipient_keys()?;
        let requesters = support::Snapshot::new(&state, &group.table_prefix()).requester_keys()?;
        for (shard, hash) in recipients.into_iter().chain(requesters) {
            people.insert(keyed_hash(hash_key, hash), (shard, hash));
        }
    }
    let unreadable =
        || ArchiveError::Unavailable("the archive lists an erasure from a later version".to_owned());
    let mut commands: Vec<(u64, Command)> = Vec::new();
    for (_group, erasure) in erasures {
        commands.extend(match erasure {
            Erasure::Ledger { at_ms, command } => {
                Some((*at_ms, Command::decode(command).ok_or_else(unreadable)?))
            }
            Erasure::Account { .. } | Erasure::Person { .. } => None,
            Erasure::Emails { at_ms, recipient, order } => people.get(recipient).map(|&(shard, first)| {
                let first = MessageId(first);
                let order = order.map(OrderId);
                (*at_ms, Messages::command(None, messages::Command::ForgetRecipient { shard, first, order }))
            }),
            Erasure::Conversations { at_ms, guest } => people.get(guest).map(|&(shard, guest)| {
                (*at_ms, Support::command(None, support::Command::ForgetGuest { shard, guest }))
            }),
        });
    }
    commands.sort_by_key(|(at_ms, _command)| *at_ms);
    Ok(commands)
}

/// Returns the commands that the pending [`OutboxTask::ForgetRecipient`] tasks will submit.
fn pending_email_deletions(
    restoration: &Restoration,
    groups: &[GroupId],
) -> Result<Vec<Command>, RestoreBackupError> {
    let state = restoration.snapshot()?;
    let mut commands = Vec::new();
    for group in groups {
        let ledger = Reader::open(&state, &group.table_prefix())?;
        for (_number, task) in ledger.tasks(0, usize::MAX)? {
            let OutboxTask::ForgetRecipient { order, email, was_buyer } = task else { continue };
            let Ok(to) = email.parse::<EmailAddress>() else { continue };
            if was_buyer && let Some(known) = ledger.order(order)? {
                let performance = known.performance;
                let at = MailboxId::from_email(&to);
                commands
                    .push(Messages::command(None, messages::Command::ForgetWaitingGuest { performance, at }));
            }
            commands.push(Messages::command(None, messages::Command::forget_recipient(&to, Some(order))));
        }
    }
    Ok(commands)
}

type ReadCommands<'r> = &'r dyn Fn(&accounts::Snapshot<'_>) -> Result<Vec<Command>, FatalError>;

/// Collects the commands that `read` derives from each group's accounts.
fn collect_commands(
    restoration: &Restoration,
    groups: &[GroupId],
    read: ReadCommands<'_>,
) -> Result<Vec<Command>, RestoreBackupError> {
    let state = restoration.snapshot()?;
    let mut commands = Vec::new();
    for group in groups {
        commands.extend(read(&accounts::Snapshot::new(&state, &group.table_prefix()))?);
    }
    Ok(commands)
}

/// Applies commands to each group. `commands_at` receives the time of the group's last entry, in Unix milliseconds.
pub(super) fn apply_everywhere(
    restoration: &Restoration,
    groups: &[GroupId],
    commands_at: &dyn Fn(u64) -> Vec<Command>,
) -> Result<(), RestoreBackupError> {
    for &group in groups {
        let machine = new_machine(group);
        let ahead_ms = machine.clock_offset_ms();
        let mut restored = restoration.open_group(group, machine)?;
        let commands = commands_at(restored.now_ms().saturating_sub(ahead_ms.load(Ordering::Acquire)));
        // No replica is stranded, because the restored node is the only member of its new cluster.
        let limits = rollback::missing_limits(restored.level());
        restored.raise_level(levels::OLDEST_SERVED);
        let encoded: Vec<Bytes> = limits.iter().chain(&commands).map(Command::encode).collect();
        for batch in encoded.chunks(BATCH_COMMANDS) {
            restored.apply(batch)?;
        }
    }
    Ok(())
}

/// Returns the commands that delete the webhooks, announcements and scheduled messages of the organizations that end
/// with an account. An organization survives if one of its members is not in `erased`.
fn closing_commands(
    account: AccountId,
    teams: &[Arc<Organization>],
    erased: &BTreeSet<AccountId>,
) -> Vec<Command> {
    let mut closed = BTreeSet::from([account]);
    for team in teams {
        if team.members.iter().any(|member| !erased.contains(&member.account)) {
            closed.remove(&team.id.owner());
        } else if team.member(account).is_some() {
            closed.insert(team.id.owner());
        }
    }
    let forget = |account: AccountId| {
        [
            Webhooks::command(None, webhooks::Command::Forget { account }),
            Messages::command(None, messages::Command::ForgetAccount { account }),
        ]
    };
    closed.into_iter().flat_map(forget).collect()
}

/// Returns the commands with which `AccountService::delete` removes an account's personal data.
fn deletion_commands(stored: Account) -> Vec<Command> {
    let account = stored.id;
    let mut commands = vec![
        Organizations::command(None, organizations::Command::ForgetAccount(account)),
        Support::command(None, support::Command::Forget { account }),
    ];
    let next = stored.address.next;
    let left = stored.address.left.map(|left| left.email);
    for to in std::iter::once(stored.email).chain(next).chain(left) {
        commands.push(Messages::command(None, messages::Command::Forget { to, account }));
    }
    commands.push(Messages::command(None, messages::Command::ForgetPerson { account }));
    commands.push(Accounts::command(
        None,
        accounts::Command::Delete { account, version: None, credential: None },
    ));
    commands
}

/// Returns one command for each venue, because a group rejects a command that includes another group's venue.
fn anonymize_commands(orders: &[OrderId], account: AccountId) -> Vec<Command> {
    let mut by_venue: BTreeMap<u32, Vec<OrderId>> = BTreeMap::new();
    for order in orders {
        by_venue.entry(order.partition()).or_default().push(*order);
    }
    let request = |orders| Request {
        key: None,
        command: marquee_ledger::Command::Anonymise { orders, account: Some(account), erasure: None },
    };
    by_venue.into_values().map(request).map(Command::Ledger).collect()
}

#[cfg(test)]
mod tests {
    use marquee_ledger::OfficeId;
    use marquee_ledger::box_office::OfficeCommand;
    use marquee_ledger::box_office::till::TillCommand;
    use marquee_ledger::privacy::erasure;

    use super::*;

    fn ledger(command: marquee_ledger::Command) -> Command {
        Command::Ledger(Request { key: None, command })
    }

    #[test]
    fn ledger_erasures_are_listed_whole_but_do_not_move_the_retention_cursor() {
        let anonymize = |scope| {
            let erasure = Some(erasure::Erasure { scope, invoices_before_ms: 7 });
            ledger(marquee_ledger::Command::Anonymise { orders: vec![OrderId(1)], account: None, erasure })
        };
        let till = |act| {
            let act = Box::new(OfficeCommand::Till(1, act));
            ledger(marquee_ledger::Command::Office(OfficeId::for_venue(1), act))
        };
        let buyer = ErasureScope::Buyer { changes: 2 };
        for (applied, replayed) in [
            (anonymize(buyer), Some(anonymize(buyer))),
            (anonymize(ErasureScope::Expired), Some(anonymize(ErasureScope::Account))),
            (till(TillCommand::Redact(vec![3])), Some(till(TillCommand::Redact(vec![3])))),
            (till(TillCommand::Printed(3)), None),
        ] {
            let listed = replayed.map(|command| Erasure::Ledger { at_ms: 5, command: command.encode() });
            assert_eq!(Erasure::from_log(5, &applied, &[0; 32]), listed);
        }
    }

    #[test]
    fn a_restore_repeats_the_records_of_erased_people_and_no_other_record() {
        use redb::ReadableDatabase as _;
        let put = |name: String| {
            directory::Command::PutRecord { name, expected_version: 0, value: Bytes::new() }.with_key(None)
        };
        let seller = marquee_ledger::OrganizationId(1);
        let person = put(ErasedPersonRecord { seller, hash: 2, day: 3 }.name());
        let log = [person.clone(), put(directory::SETTINGS_RECORD.to_owned())];
        let listed = log.iter().filter_map(|command| Erasure::from_log(5, command, &[0; 32]));
        let listed: Vec<_> = listed.map(|erasure| (directory::DIRECTORY_GROUP, erasure)).collect();
        let backend = redb::backends::InMemoryBackend::new();
        let database = redb::Database::builder().create_with_backend(backend).unwrap();
        assert_eq!(reconciliation_records(&database.begin_read().unwrap(), &[], &listed).unwrap(), [person]);
    }

    #[test]
    fn an_organization_keeps_its_data_while_a_member_remains() {
        let ann = AccountId(1);
        let bob = AccountId(2);
        let mut team = Organization::implicit(marquee_ledger::OrganizationId::from_owner(ann), String::new());
        team.members[0].account = bob;
        let teams = [Arc::new(team)];
        let forget = Webhooks::command(None, webhooks::Command::Forget { account: ann });
        assert!(closing_commands(ann, &teams, &BTreeSet::from([ann])).is_empty());
        assert!(closing_commands(ann, &[], &BTreeSet::from([ann])).contains(&forget));
        assert!(closing_commands(bob, &teams, &BTreeSet::from([ann, bob])).contains(&forget));
    }

    #[test]
    fn email_addresses_are_listed_by_keyed_hash() {
        let email: EmailAddress = "ada@example.org".parse().unwrap();
        for command in [
            Messages::command(None, messages::Command::forget_recipient(&email, None)),
            Support::command(None, support::Command::forget_guest(email)),
        ] {
            let [first, second] = [1, 2].map(|key| Erasure::from_log(5, &command, &[key; 32]).unwrap());
            assert_ne!(first, second);
        }
    }
}
