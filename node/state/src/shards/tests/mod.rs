//! Moves a shard between two state machines, one step at a time.

mod model;

use std::collections::BTreeSet;

use marquee_config::{ByteSize, PasswordCost};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::store::command_log::venue_answers;
use marquee_ledger::{AccountId, Options, OrderId, RequestKey};
use marquee_replication::{EntryPosition, GroupId, Machine as _, MachineError, TableVisitor};
use redb::backends::InMemoryBackend;
use redb::{Database, ReadableDatabase as _, TableHandle as _};

use super::rows::{Owner, ShardTables, TABLES};
use super::{Command, Refusal, RowReader, ShardBatch, ShardPhase, ShardState, Step, journal_owner};
use crate::accounts::command::{CreateAccount, OpenSession, TokenLifetimes};
use crate::accounts::passwords::PasswordHash;
use crate::accounts::refresh_token::RefreshHash;
use crate::accounts::{self, Accounts, EmailAddress, Password, Roles, SessionId, UserAgent, shard_of};
use crate::audit::{self, AuditEntry, Capacity};
use crate::directory::{self, DIRECTORY_GROUP, GroupKind, NodeDescription};
use crate::levels;
use crate::machine::{
    self, Answer, GroupStateMachine, RegisteredCommand, RegisteredComponent, Subscribers, parts_journal_name,
};
use crate::messages::{self, MessageDraft, MessageId, MessageSubject};
use crate::support::command::OpenConversation;
use crate::support::{self, Requester};
use crate::webhooks::{self, DeliveryId, EndpointId, WebhookEvent, WebhookEventType, Webhooks};

/// All commands have the same time, so only the counter distinguishes account ids.
const NOW_MS: u64 = 1_796_083_200_000;

fn email(name: &str) -> EmailAddress {
    format!("{name}@example.org").parse().unwrap()
}

fn moved_shard() -> u32 {
    shard_of(&email("ann"))
}

/// Returns another e-mail address, in the shard that moves or in a different one.
fn other_email(is_in_moved_shard: bool) -> EmailAddress {
    let mut all = (0..).map(|nth: u32| email(&format!("ben{nth}")));
    all.find(|email| (shard_of(email) == moved_shard()) == is_in_moved_shard).unwrap()
}

fn sign_up(email: EmailAddress) -> accounts::Command {
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    accounts::Command::Create(CreateAccount {
        shard: shard_of(&email),
        email,
        name: "Ann Archer".parse().unwrap(),
        zip: None,
        roles: Roles::default(),
        password: PasswordHash::from_password(&Password::new("correct horse"), &cost).unwrap(),
    })
}

struct Group {
    id: GroupId,
    state: Database,
    machine: GroupStateMachine,
    index: u64,
}

impl Group {
    fn new(id: u64) -> Self {
        let state = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let machine = Self::open(GroupId(id), &state);
        Self { id: GroupId(id), state, machine, index: 0 }
    }

    fn open(id: GroupId, state: &Database) -> GroupStateMachine {
        let mut machine = GroupStateMachine::new(id, Options::default(), Subscribers::empty());
        let write = state.begin_write().unwrap();
        machine.open(&write).unwrap();
        write.commit().unwrap();
        machine
    }

    fn apply(&mut self, command: &machine::Command) -> Answer {
        self.index += 1;
        let write = self.state.begin_write().unwrap();
        let mut answers = Vec::new();
        let at = EntryPosition { index: self.index, now_ms: NOW_MS, level: levels::LATEST };
        self.machine.apply(&write, at, &[command.encode()], &mut answers).unwrap();
        write.commit().unwrap();
        answers.remove(0)
    }

    fn submit<C: RegisteredCommand>(&mut self, command: C) -> C::Answer {
        C::answer(self.apply(&command.with_key(None))).unwrap()
    }

    /// Applies a step and restarts the machine, so that every phase is also tested after a crash.
    fn step(&mut self, epoch: u64, step: Step) -> Result<ShardState, Refusal> {
        let result = self.submit(Command { shard: moved_shard(), epoch, step });
        self.machine = Self::open(self.id, &self.state);
        result
    }

    fn create_account(&mut self, email: EmailAddress) -> AccountId {
        let created = self.submit(sign_up(email));
        let Ok(accounts::Outcome::Created(account)) = created else { panic!("{created:?}") };
        account
    }

    /// Creates an account with data in every sharded component.
    fn populate(&mut self, to: &EmailAddress) -> AccountId {
        let account = self.create_account(to.clone());
        let order = OrderId(7);
        let session = OpenSession {
            account,
            credential: 1,
            session: SessionId(account.0),
            refresh: RefreshHash::from_repeated_byte(1),
            lifetimes: TokenLifetimes { access_ms: 1_000, refresh_ms: 2_000 },
            rehash: None,
            agent: UserAgent::default(),
            code: None,
        };
        self.submit(accounts::Command::OpenSession(session)).unwrap();
        self.submit(accounts::Command::IndexOrder { account, order }).unwrap();
        let what = accounts::FollowTarget::Event(marquee_ledger::EventId(1));
        self.submit(accounts::Command::Follow { account, what, language: String::new() }).unwrap();
        let draft = MessageDraft {
            id: MessageId::from_cause(to, &[b"booked"]),
            to: to.clone(),
            account: Some(account),
            language: "en".to_owned(),
            about: MessageSubject::Order { order, notice: OrderNotice::Booked },
            performance: None,
        };
        self.submit(messages::Command::Write { shard: shard_of(to), messages: vec![draft] }).unwrap();
        let requester = Requester {
            account: Some(account),
            email: to.clone(),
            name: "Ann".to_owned(),
            language: "en".to_owned(),
        };
        let conversation = OpenConversation {
            requester,
            secret: marquee_ledger::command::Secret(7),
            subject: "No ticket".to_owned(),
            order: None,
            event: None,
            text: "I paid.".to_owned(),
            is_mailed: true,
        };
        self.submit(support::Command::Open(conversation.into())).unwrap();
        let id = EndpointId(!account.0);
        let kind = WebhookEventType::BookingPaid;
        let url = "https://example.com/".to_owned();
        let kinds = [kind].into_iter().collect();
        let secret = webhooks::Secret([1; 32]);
        let command = Box::new(webhooks::Command::Add { account, id, url, kinds, secret });
        let add = webhooks::Command::WithCreator { command, creator: account };
        Webhooks::decision(self.apply(&add.with_key(None))).unwrap().unwrap();
        let event = WebhookEvent {
            kind,
            at_ms: 7,
            event: None,
            performance: None,
            order: None,
            ticket: None,
            amount: None,
        };
        self.submit(webhooks::Command::Notify { account, deliveries: vec![(DeliveryId(1), event)] }).unwrap();
        let log = marquee_ledger::OrganizationId::from_owner(account);
        let entry = AuditEntry {
            id: 1,
            at_ms: NOW_MS,
            actor: account,
            capacity: Capacity::Member,
            organization: Some(log),
            action: "venues.create".to_owned(),
            target: String::new(),
            request_id: String::new(),
            detail: String::new(),
            reported_by: None,
        };
        self.submit(audit::Command::Append { log, entries: vec![entry] }).unwrap();
        account
    }

    fn batches(&self, new_reader: fn(&str, u32) -> RowReader) -> Vec<ShardBatch> {
        let state = self.state.begin_read().unwrap();
        let mut reader = new_reader(&self.id.table_prefix(), moved_shard());
        std::iter::from_fn(|| reader.next_batch(&state).unwrap()).collect()
    }

    /// Counts the rows of all shards in each table, without relying on the rules that assign rows to shards.
    fn row_counts(&self) -> Vec<(&'static str, usize)> {
        let state = self.state.begin_read().unwrap();
        let tables = ShardTables::new(&self.id.table_prefix());
        let mut counts = Vec::new();
        for (name, _owner) in TABLES.iter().filter(|(_name, owner)| !matches!(owner, Owner::Quota(_))) {
            let mut count = 0;
            let mut visit = |_key: &[u8], _value: &[u8]| {
                count += 1;
                true
            };
            tables.0[*name].scan(&state, None, &mut visit).unwrap();
            counts.push((*name, count));
        }
        counts
    }

    /// Counts the e-mails and webhook endpoints that the workers find due.
    fn due_work(&self) -> (usize, usize) {
        let state = self.state.begin_read().unwrap();
        let namespace = self.id.table_prefix();
        let emails = messages::Snapshot::new(&state, &namespace).due_emails(NOW_MS, 10).unwrap().0;
        (emails.len(), webhooks::Snapshot::new(&state, &namespace).endpoints_with_pending().unwrap().len())
    }

    fn accepts_writes(&mut self, account: AccountId) -> bool {
        let command = accounts::Command::IndexOrder { account, order: OrderId(7) };
        !self.apply(&Accounts::command(None, command)).is_transient()
    }

    fn delete_rows(&mut self, epoch: u64, attempt: u64) {
        for ShardBatch { table, rows, .. } in self.batches(RowReader::for_deletion) {
            let keys = rows.into_iter().map(|(key, _value)| key).collect();
            self.step(epoch, Step::Delete { attempt, table, keys }).unwrap();
        }
        assert_eq!(self.step(epoch, Step::FinishDeletion { attempt }).unwrap().phase, ShardPhase::Absent);
    }

    fn prepare(&mut self, epoch: u64) -> u64 {
        let attempt = self.step(epoch, Step::Prepare { level: levels::SHARD_MOVES.0 }).unwrap().attempt;
        self.delete_rows(epoch, attempt);
        attempt
    }

    /// Stores each batch twice, as after a lost response. Returns the digest.
    fn store(&mut self, attempt: u64, batches: &[ShardBatch]) -> [u8; 32] {
        let mut digest = [0; 32];
        for (number, batch) in (0..).zip(batches) {
            digest = batch.extend_digest(&digest);
            for _ in 0..2 {
                self.step(1, Step::Store { attempt, number, batch: batch.clone() }).unwrap();
            }
        }
        digest
    }
}

struct TableNames(BTreeSet<String>);

impl TableVisitor for TableNames {
    fn table<K: redb::Key + 'static, V: redb::Value + 'static>(
        &mut self,
        definition: redb::TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError> {
        self.0.insert(definition.name().rsplit('/').next().unwrap().to_owned());
        Ok(())
    }
}

#[test]
fn every_table_moves_with_its_shard_or_belongs_to_an_unsharded_part() {
    let mut names = TableNames(BTreeSet::new());
    Group::new(1).machine.visit_tables(&mut names).unwrap();
    let mut ledger = ShardTables::default();
    let Ok(()) = marquee_ledger::Ledger::new("g1", Options::default()).visit_tables(&mut ledger);
    let unsharded =
        ["catalog", "directory", "organizations", "reviews", "wallets", "shards", "parts_journal"];
    names
        .0
        .retain(|name| !ledger.0.contains_key(name) && !unsharded.iter().any(|part| name.starts_with(part)));
    let listed: BTreeSet<String> = TABLES.iter().map(|(name, _owner)| (*name).to_owned()).collect();
    assert_eq!(names.0, listed, "add the table to `rows::TABLES`, or its part to `unsharded`");
    assert!(ShardTables::new("g1").0.keys().eq(&listed), "add the part to `ShardTables::new`");
}

#[test]
fn shard_moves_with_its_data_and_never_has_two_owners() {
    let mut source = Group::new(2);
    let mut destination = Group::new(3);
    source.populate(&other_email(false));
    let only_other = source.row_counts();
    let ann = source.populate(&email("ann"));
    let attempt = destination.prepare(1);
    assert!(!destination.accepts_writes(ann));

    source.step(1, Step::Drain).unwrap();
    assert!(source.accepts_writes(ann));
    assert_eq!(source.due_work(), (1, 1), "only the other shard's work is due");
    source.step(1, Step::Freeze).unwrap();
    assert!(!source.accepts_writes(ann));

    let digest = destination.store(attempt, &source.batches(RowReader::for_copy));
    assert_eq!(destination.step(1, Step::Serve), Err(Refusal::Outdated), "the copy is not verified");
    assert_eq!(destination.step(1, Step::Verify { attempt, digest: [1; 32] }), Err(Refusal::DigestMismatch));
    destination.step(1, Step::Verify { attempt, digest }).unwrap();
    assert_eq!((destination.accepts_writes(ann), destination.due_work()), (false, (0, 0)));
    assert_eq!(destination.batches(RowReader::for_copy), source.batches(RowReader::for_copy));

    let deletion = source.step(1, Step::Release).unwrap().attempt;
    assert_eq!(source.step(1, Step::Serve), Err(Refusal::Outdated));
    destination.step(1, Step::Serve).unwrap();
    assert_eq!(destination.step(1, Step::Release), Err(Refusal::Outdated));
    assert_eq!((destination.accepts_writes(ann), destination.due_work()), (true, (1, 1)));
    source.delete_rows(1, deletion);
    assert!(!source.accepts_writes(ann));
    assert_eq!((source.row_counts(), destination.row_counts()), (only_other.clone(), only_other));
    assert!(destination.create_account(other_email(true)) > ann, "the id counter continues");
}

#[test]
fn webhook_creator_moves_only_to_a_group_that_can_store_it() {
    let mut source = Group::new(2);
    let mut destination = Group::new(3);
    let ann = source.populate(&email("ann"));
    let attempt = destination.prepare(1);
    let batches = source.batches(RowReader::for_copy);
    assert_eq!(marquee_schema::Stored::required_level(&batches), levels::EXTENSIONS);
    destination.store(attempt, &batches);
    let state = destination.state.begin_read().unwrap();
    let supplement = webhooks::Snapshot::new(&state, "g3").supplement(ann, EndpointId(!ann.0)).unwrap();
    assert_eq!(supplement.creator, Some(ann));
}

#[test]
fn interrupted_copy_restarts_and_retry_gets_its_original_answer() {
    let mut source = Group::new(2);
    let mut destination = Group::new(3);
    let request = Accounts::command(Some(RequestKey { id: 1, body: 1 }), sign_up(email("ann")));
    let answer = source.apply(&request);
    let state = source.state.begin_read().unwrap();
    let journal = parts_journal_name(&source.id.table_prefix());
    let answers = venue_answers(&state, &journal, journal_owner(moved_shard()), 0, 0, 10).unwrap();
    let mut batches = source.batches(RowReader::for_copy);
    batches.push(ShardBatch { answers, ..ShardBatch::default() });

    let first = destination.prepare(1);
    destination.store(first, &batches[..1]);
    let attempt = destination.prepare(1);
    assert!(destination.batches(RowReader::for_deletion).is_empty());
    for (attempt, number) in [(first, 0), (attempt, 1)] {
        let store = Step::Store { attempt, number, batch: batches[0].clone() };
        assert_eq!(destination.step(1, store), Err(Refusal::Outdated));
    }
    let digest = destination.store(attempt, &batches);
    destination.step(1, Step::Verify { attempt, digest }).unwrap();
    assert_eq!(destination.step(1, Step::Prepare { level: 0 }).unwrap().phase, ShardPhase::Received);
    destination.step(1, Step::Serve).unwrap();
    assert_eq!(destination.apply(&request), answer);
}

#[test]
fn canceled_move_serves_again_and_rejects_its_late_steps() {
    let mut source = Group::new(2);
    let ann = source.populate(&email("ann"));
    for step in [Step::Drain, Step::Freeze, Step::Serve] {
        source.step(1, step).unwrap();
    }
    for step in [Step::Drain, Step::Freeze, Step::Release] {
        assert_eq!(source.step(1, step), Err(Refusal::Outdated));
    }
    assert_eq!((source.accepts_writes(ann), source.due_work()), (true, (1, 1)));
    assert_eq!(source.step(2, Step::Prepare { level: u16::MAX }), Err(Refusal::LevelTooLow));
}

#[test]
fn directory_runs_one_move_at_a_time_and_cannot_cancel_after_the_switch() {
    use crate::directory::Command::{BeginShardMove, EndShardMove, SwitchShard, WriteOff};
    use crate::directory::{Outcome, Refusal as Refused};

    let mut group = Group::new(1);
    let mut submit = |command: directory::Command| group.submit(command);
    let facts = |number: u8| NodeDescription {
        name: format!("node-{number}"),
        region: "eu".to_owned(),
        zone: "a".to_owned(),
        location: None,
        http: String::new(),
        quic: ([127, 0, 0, 1], 1).into(),
    };
    submit(directory::Command::Found(facts(1))).unwrap();
    for (number, kind) in [(2, GroupKind::Shared), (3, GroupKind::Solo)] {
        let token = [number; 32];
        let node = marquee_replication::NodeId(number.into());
        submit(directory::Command::IssueToken { hash: token, expires_ms: NOW_MS }).unwrap();
        submit(directory::Command::Join { token, facts: facts(number), group: kind }).unwrap();
        submit(directory::Command::Describe { node, facts: facts(number) }).unwrap();
    }
    let from = DIRECTORY_GROUP;
    let to = GroupId(2);
    assert_eq!(submit(BeginShardMove { shard: 63, to: GroupId(3) }), Err(Refused::InvalidShardMove));
    assert_eq!(submit(BeginShardMove { shard: 64, to }), Err(Refused::InvalidShardMove));
    assert_eq!(submit(BeginShardMove { shard: 63, to: from }), Ok(Outcome::Done));
    assert_eq!(submit(BeginShardMove { shard: 63, to }), Ok(Outcome::ShardMoving(1)));
    assert_eq!(submit(BeginShardMove { shard: 62, to }), Err(Refused::ShardMoving { shard: 63 }));
    assert_eq!(submit(EndShardMove { epoch: 1, owner: from }), Ok(Outcome::Done));

    assert_eq!(submit(BeginShardMove { shard: 63, to }), Ok(Outcome::ShardMoving(2)));
    assert_eq!(submit(SwitchShard { epoch: 1 }), Err(Refused::ShardNotMoving));
    assert_eq!(submit(SwitchShard { epoch: 2 }), Ok(Outcome::Done));
    assert_eq!(submit(EndShardMove { epoch: 2, owner: from }), Err(Refused::ShardNotMoving));
    assert_eq!(submit(WriteOff { group: to }), Ok(Outcome::Done));
    assert_eq!(
        submit(BeginShardMove { shard: 63, to: from }),
        Ok(Outcome::Done),
        "the write-off ended the move"
    );
}
