//! Tests of the commit pipeline, from proposal to response.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::join_all;
use marquee_replication::{
    DatabaseFile, Group, GroupError, GroupId, GroupNetwork, GroupOptions, OfflineEntry, ProposeError, Store,
    StoreError, StoreFailure, inspect_state,
};

use crate::journal::{
    ApplyGate, FAIL_COMMAND, JournalMachine, NO_RESPONSE_COMMAND, PANIC_COMMAND, read_apply_counts,
    read_lines,
};
use crate::{ManualClock, group_options, store_options};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_command_gets_one_response_in_caller_order() {
    const CALLERS: u64 = 64;
    const COMMANDS: u64 = 50;
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();

    let callers = (0..CALLERS).map(|caller| {
        let group = group.clone();
        tokio::spawn(async move {
            let mut lines = Vec::new();
            for number in 0..COMMANDS {
                let command = Bytes::from(format!("{caller}/{number}"));
                let line = group.propose(command.clone()).await.unwrap().line;
                let seen = read_lines(&group.snapshot().unwrap(), GroupId(1));
                assert_eq!(seen[line as usize].command, command, "a caller reads what it wrote");
                lines.push(line);
            }
            lines
        })
    });
    let lines: Vec<Vec<u64>> = join_all(callers).await.into_iter().map(Result::unwrap).collect();

    assert!(lines.iter().all(|lines| lines.is_sorted()));
    let all: BTreeSet<u64> = lines.concat().into_iter().collect();
    assert_eq!(all, (0..CALLERS * COMMANDS).collect());
    let journal = read_lines(&group.snapshot().unwrap(), GroupId(1));
    for (caller, lines) in lines.iter().enumerate() {
        for (number, line) in lines.iter().enumerate() {
            assert_eq!(journal[*line as usize].command, format!("{caller}/{number}"));
        }
    }
    let metrics = group.metrics();
    assert_eq!(metrics.commands, CALLERS * COMMANDS);
    assert!(metrics.entries < metrics.commands, "concurrent commands are batched");
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn machine_is_notified_of_the_commit_before_the_caller() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let machine = JournalMachine::new(GroupId(1));
    let committed_lines = std::sync::Arc::clone(&machine.committed_lines);
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        machine,
    )
    .await
    .unwrap();
    for number in 0..20_u64 {
        let written = group.propose(Bytes::from(number.to_string())).await.unwrap();
        assert_eq!(*committed_lines.lock().unwrap(), written.line + 1);
    }
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn full_queue_rejects_commands_without_loss_or_duplication() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let (began, has_begun) = mpsc::channel();
    let (go, goes) = mpsc::channel();
    let machine = JournalMachine::with_gate(GroupId(1), ApplyGate { began, go: goes });
    let options = GroupOptions {
        commands_waiting_max: 4,
        entries_in_flight_max: 1,
        ..group_options(&ManualClock::default())
    };
    let group = Group::open_or_create(&store, &GroupNetwork::standalone(), options, machine).await.unwrap();

    let propose = |text: &'static str| Box::pin(group.propose(Bytes::from_static(text.as_bytes())));
    let mut first = propose("first");
    assert!((&mut first).now_or_never().is_none());
    let has_begun = tokio::task::spawn_blocking(move || {
        has_begun.recv().unwrap();
        has_begun
    })
    .await
    .unwrap();
    let mut waiting: Vec<_> = ["a", "b", "c", "d"].into_iter().map(propose).collect();
    for command in &mut waiting {
        assert!(command.now_or_never().is_none());
    }
    assert_eq!(group.metrics().commands_waiting, 4);
    assert_eq!(propose("one too many").now_or_never(), Some(Err(ProposeError::Overloaded)));

    for _ in 0..2 {
        go.send(()).unwrap();
    }
    assert_eq!(first.await.unwrap().line, 0);
    for (command, line) in join_all(waiting).await.into_iter().zip(1..) {
        assert_eq!(command.unwrap().line, line);
    }
    drop(has_begun);
    let state = group.snapshot().unwrap();
    let lines = read_lines(&state, GroupId(1));
    let commands: Vec<_> = lines.iter().map(|line| &line.command[..]).collect();
    assert_eq!(commands, [&b"first"[..], b"a", b"b", b"c", b"d"]);
    drop(state);
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn sole_voter_completes_a_large_entry_before_it_starts_the_next_batch() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let (began, has_begun) = mpsc::channel();
    let (go, goes) = mpsc::channel();
    let machine = JournalMachine::with_gate(GroupId(1), ApplyGate { began, go: goes });
    let options = group_options(&ManualClock::default());
    let group = Group::open_or_create(&store, &GroupNetwork::standalone(), options, machine).await.unwrap();

    let enqueue = |number: u64| {
        let mut command = Box::pin(group.propose(Bytes::from(number.to_string())));
        assert!((&mut command).now_or_never().is_none());
        command
    };
    let mut commands: Vec<_> = (0..32).map(enqueue).collect();
    let has_begun = tokio::task::spawn_blocking(move || {
        has_begun.recv().unwrap();
        has_begun
    })
    .await
    .unwrap();
    for number in 32..35 {
        commands.push(enqueue(number));
        tokio::task::yield_now().await;
    }
    let waiting = group.metrics().commands_waiting;

    for _ in 0..commands.len() {
        go.send(()).unwrap();
    }
    for (command, line) in join_all(commands).await.into_iter().zip(0..) {
        assert_eq!(command.unwrap().line, line);
    }
    assert_eq!(waiting, 3);
    drop(has_begun);
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn requests_during_a_raft_restart_find_no_leader() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let options = group_options(&ManualClock::default());
    let node = options.node;
    let machine = JournalMachine::new(GroupId(1));
    let group = Group::open_or_create(&store, &GroupNetwork::standalone(), options, machine).await.unwrap();
    let mut leader = group.watch_leader();
    leader.wait_for(|view| view.is_home).await.unwrap();
    let survivors = BTreeMap::from([(node, group.recovery_position().unwrap())]);
    let entry = OfflineEntry { now_ms: 0, level: group.level(), commands: vec!["forced".into()] };

    // The first poll stops Raft, which stays stopped until the next poll.
    let mut restart = Box::pin(group.force_sole_voter(&survivors, &entry));
    assert!((&mut restart).now_or_never().is_none());
    leader.wait_for(|view| !view.is_home).await.unwrap();
    let no_leader = ProposeError::NotHome { home: None };
    assert_eq!(group.propose(Bytes::from_static(b"meanwhile")).await, Err(no_leader));
    assert_eq!(group.read_barrier().await, Err(no_leader));

    // An abandoned restart leaves the group stopped, as a failed one does.
    drop(restart);
    assert_eq!(group.propose(Bytes::from_static(b"late")).await, Err(ProposeError::Stopped));
    assert_eq!(group.read_barrier().await, Err(ProposeError::Stopped));
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn closing_completes_queued_commands_and_rejects_later_ones() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    let mut waiting: Vec<_> =
        (0..100_u64).map(|n| Box::pin(group.propose(Bytes::from(n.to_string())))).collect();
    for command in &mut waiting {
        assert!(command.now_or_never().is_none());
    }
    group.clone().close().await;
    for command in join_all(waiting).await {
        command.unwrap();
    }
    assert_eq!(group.propose(Bytes::from_static(b"late")).await, Err(ProposeError::Stopped));
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn command_size_limit_is_enforced() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    let long = Bytes::from(vec![7; 16 << 20]);
    let refused = group.propose([&long[..], b"!"].concat().into()).await;
    assert_eq!(refused, Err(ProposeError::TooLarge { bytes: long.len() + 1, bytes_max: long.len() }));
    let empty = Bytes::new();
    let (first, second, third) = tokio::join!(
        group.propose(Bytes::from_static(b"short")),
        group.propose(long.slice(..1 << 20)),
        group.propose(empty.clone())
    );
    assert_eq!([first, second, third].map(|written| written.unwrap().line), [0, 1, 2]);
    assert_eq!(read_lines(&group.snapshot().unwrap(), GroupId(1))[2].command, empty);
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn groups_sharing_a_store_are_isolated() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let mut groups = Vec::new();
    for id in [GroupId(1), GroupId(2), GroupId(3)] {
        let options = GroupOptions { id, ..group_options(&ManualClock::default()) };
        groups.push(
            Group::open_or_create(&store, &GroupNetwork::standalone(), options, JournalMachine::new(id))
                .await
                .unwrap(),
        );
    }
    let all = groups.iter().enumerate().flat_map(|(number, group)| {
        (0..40).map(move |command| group.propose(Bytes::from(format!("{number}/{command}"))))
    });
    for written in join_all(all).await {
        written.unwrap();
    }
    let state = store.snapshot().unwrap();
    for (number, id) in [GroupId(1), GroupId(2), GroupId(3)].into_iter().enumerate() {
        let commands: Vec<_> = read_lines(&state, id).into_iter().map(|line| line.command).collect();
        let own: Vec<_> = (0..40).map(|command| Bytes::from(format!("{number}/{command}"))).collect();
        assert_eq!(commands, own);
        assert!(read_apply_counts(&state, id).values().all(|times| *times == 1));
    }
    drop(state);
    for group in groups {
        group.close().await;
    }
    store.close().await.unwrap();
}

/// Proposes a command that breaks the state machine, checks the effect on callers and the store, and returns
/// the failure.
async fn trigger_failure(command: &'static [u8]) -> StoreFailure {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    group.propose(Bytes::from_static(b"fine")).await.unwrap();
    assert_eq!(group.propose(Bytes::from_static(command)).await, Err(ProposeError::OutcomeUnknown));
    let failure = store.wait_for_failure().await;
    let after = group.propose(Bytes::from_static(b"after")).await.unwrap_err();
    assert!(matches!(after, ProposeError::Stopped | ProposeError::OutcomeUnknown), "{after}");
    let commands: Vec<_> =
        read_lines(&group.snapshot().unwrap(), GroupId(1)).into_iter().map(|line| line.command).collect();
    assert_eq!(commands, [b"fine".as_slice()]);
    group.close().await;
    let closing = store.close().await.unwrap_err();
    assert!(matches!(closing, StoreError::Broken(_)), "{closing}");
    failure
}

#[tokio::test]
async fn machine_error_stops_the_store_with_its_reason() {
    let failure = trigger_failure(FAIL_COMMAND).await;
    assert_eq!(failure, StoreFailure::Machine { reason: "injected journal failure".to_owned() });
}

#[tokio::test]
async fn missing_response_stops_the_store() {
    let StoreFailure::Machine { reason } = trigger_failure(NO_RESPONSE_COMMAND).await else {
        panic!("expected a state machine failure")
    };
    assert!(
        reason.starts_with("the state machine returned 0 responses for the 1 commands of entry"),
        "{reason}"
    );
}

#[tokio::test]
async fn a_machine_that_panics_stops_the_store() {
    assert_eq!(trigger_failure(PANIC_COMMAND).await, StoreFailure::Panicked { volume: DatabaseFile::State });
}

#[tokio::test]
async fn data_folder_can_only_be_opened_once_at_a_time() {
    let folder = tempfile::tempdir().unwrap();
    let options = store_options(folder.path());
    assert!(matches!(inspect_state(&options), Err(StoreError::Missing { .. })));
    let store = Store::open(options.clone()).unwrap();
    let second = Store::open(options.clone()).unwrap_err();
    assert!(matches!(second, StoreError::InUse { .. }), "{second}");
    let look = inspect_state(&options).unwrap_err();
    assert!(look.to_string().ends_with("is in use by a running node; stop that node first"), "{look}");
    store.close().await.unwrap();
    let inspection = inspect_state(&options).unwrap();
    assert!(matches!(Store::open(options.clone()), Err(StoreError::InUse { .. })));
    drop(inspection);
    Store::open(options).unwrap().close().await.unwrap();
}

#[tokio::test]
async fn inconsistent_timeouts_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let mut options = group_options(&ManualClock::default());
    options.timeouts.election_min = options.timeouts.heartbeat;
    let refused =
        Group::open_or_create(&store, &GroupNetwork::standalone(), options, JournalMachine::new(GroupId(1)))
            .await
            .unwrap_err();
    assert!(matches!(refused, GroupError::Timeouts { .. }), "{refused}");
    store.close().await.unwrap();
}
