//! Counts the rows that adding a node reads.

use marquee_config::{ByteSize, PasswordCost};
use marquee_ledger::store::rows_read::RowCounter;
use marquee_ledger::{LogPosition, Options};
use marquee_replication::{EntryPosition, Machine as _, NodeId};
use redb::Database;
use redb::backends::InMemoryBackend;

use super::{GroupStateMachine, RegisteredComponent as _, ShardedParts, Subscribers};
use crate::accounts::command::CreateAccount;
use crate::accounts::passwords::PasswordHash;
use crate::accounts::{self, Accounts, Password, Roles};
use crate::component::{Component as _, EntryContext, NoDependencies};
use crate::directory::{
    Change, Command, DIRECTORY_GROUP, Directory, GroupKind, NodeDescription, SHARD_COUNT,
};
use crate::levels;

fn node_description(name: &str) -> NodeDescription {
    NodeDescription {
        name: name.to_owned(),
        region: "eu".to_owned(),
        zone: "a".to_owned(),
        location: None,
        http: String::new(),
        quic: ([127, 0, 0, 1], 1).into(),
    }
}

fn join_command(token: u8) -> Command {
    Command::Join {
        token: [token; 32],
        facts: node_description(&format!("node-{token}")),
        group: GroupKind::Shared,
    }
}

/// A joined node's first description creates its group.
fn start_command(node: u64) -> Command {
    Command::Describe { node: NodeId(node), facts: node_description(&format!("node-{node}")) }
}

/// Gives the lower half of the shards to a second node, and creates `count` accounts in the upper half, from
/// `first_shard` on. Returns the rows that a third node's join reads, and the shards that its group gets.
fn join_third_node(count: u32, first_shard: u32) -> (u64, Vec<u32>) {
    let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
    let state = database.begin_write().unwrap();
    let mut machine = GroupStateMachine::new(DIRECTORY_GROUP, Options::default(), Subscribers::empty());
    machine.open(&state).unwrap();
    let issue = |token: u8| Command::IssueToken { hash: [token; 32], expires_ms: 1_000 };
    let steps = [
        Command::Found(node_description("node-1")),
        issue(2),
        issue(3),
        join_command(2),
        start_command(2),
        join_command(3),
    ];
    let mut commands = Vec::from(steps.map(|step| Directory::command(None, step).encode()));
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let password = PasswordHash::from_password(&Password::new("correct horse"), &cost).unwrap();
    for number in 0..count {
        let create = CreateAccount {
            shard: first_shard + number % (SHARD_COUNT - first_shard),
            email: format!("ann{number}@example.org").parse().unwrap(),
            name: "Ann Archer".parse().unwrap(),
            zip: None,
            roles: Roles::default(),
            password: password.clone(),
        };
        commands.push(Accounts::command(None, accounts::Command::Create(create)).encode());
    }
    // Ids sort by time first, so each account gets its own millisecond.
    let mut last_ms = 0;
    for (index, command) in (1..).zip(commands) {
        let at = EntryPosition { index, now_ms: index, level: levels::LATEST };
        machine.apply(&state, at, &[command], &mut Vec::new()).unwrap();
        last_ms = index;
    }

    let residents = ShardedParts {
        accounts: &machine.residents,
        messages: &machine.messages,
        conversations: &machine.conversations,
        endpoints: &machine.endpoints,
        audit: &machine.audit,
        state: &state,
    };
    let mut entry = EntryContext {
        state: &state,
        at: LogPosition { index: last_ms + 1, now_ms: last_ms + 1 },
        level: levels::LATEST,
        sales: &mut NoDependencies,
        residents: &residents,
    };
    // The state machine would count the rows together with those of other tests.
    let counter = RowCounter::named("test", "join");
    let before = counter.rows();
    let _attribution = counter.enter();
    let mut changes = Vec::new();
    machine.parts.directory.part.apply(&mut entry, &start_command(3), &mut changes).unwrap().unwrap();
    let mut given = Vec::new();
    for change in changes {
        if let Change::Shards(map) = change {
            given.extend((0..SHARD_COUNT).filter(|shard| map.group(*shard).0 == 3));
        }
    }
    (counter.rows() - before, given)
}

#[test]
fn join_reads_accounts_only_until_no_shard_can_be_empty() {
    let half = SHARD_COUNT / 2;
    let small = join_third_node(50, half);
    let large = join_third_node(500, half);
    assert_eq!(small, large);
    assert!(large.0 >= u64::from(half) && large.1.is_empty(), "{large:?}");
    assert_eq!(join_third_node(50, half + 1).1, [half]);
}
