//! Crash tests that cut the power at every write, sync and resize of a workload, on both files.
//!
//! After each power failure the node restarts from the surviving data. No acknowledged command may be lost,
//! no command may be applied twice, and the state must match the log.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use marquee_replication::testing::{PowerSupply, SeededRng, SimulatedDisk};
use marquee_replication::{
    Group, GroupId, GroupNetwork, GroupOptions, ProposeError, StorageKey, Store, StoreError, StoreOptions,
};
use redb::backends::InMemoryBackend;
use redb::{Builder, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition};

use crate::journal::{JournalLine, JournalMachine, read_apply_counts, read_lines};
use crate::{ManualClock, group_options};

const GROUP_ID: GroupId = GroupId(1);
const CONCURRENT_CALLERS: u64 = 3;
const COMMANDS_PER_CALLER: u64 = 6;

/// Both files of a node, as bytes.
#[derive(Clone, Default)]
pub(crate) struct FileContents {
    pub(crate) log: Vec<u8>,
    pub(crate) state: Vec<u8>,
}

/// Both files of a node, on simulated disks.
struct NodeDisks {
    log: SimulatedDisk,
    state: SimulatedDisk,
}

impl NodeDisks {
    fn new(files: FileContents, power: &PowerSupply) -> Self {
        Self { log: SimulatedDisk::new(files.log, power), state: SimulatedDisk::new(files.state, power) }
    }

    fn content_after_crash(&self, dice: &mut SeededRng) -> FileContents {
        FileContents { log: self.log.content_after_crash(dice), state: self.state.content_after_crash(dice) }
    }

    fn content(&self) -> FileContents {
        FileContents { log: self.log.content(), state: self.state.content() }
    }

    fn open_store(&self, key: Option<&StorageKey>) -> Result<Store, StoreError> {
        let options = StoreOptions {
            cache_bytes: 8 << 20,
            key: key.cloned(),
            sync_interval: Duration::from_millis(2),
            ..StoreOptions::new("disks")
        };
        Store::open_with(self.log.clone(), self.state.clone(), options)
    }
}

/// The callers' view at the time of the power failure: acknowledged and submitted commands.
#[derive(Default)]
struct CommandHistory {
    answered: BTreeMap<Bytes, u64>,
    asked: Vec<Bytes>,
}

/// The log retention policy.
#[derive(Clone, Copy, PartialEq)]
enum LogRetention {
    /// Keep the whole log, so that the state can be compared with it.
    All,
    /// Purge as early as possible.
    Little,
}

fn options_with_retention(keeping: LogRetention) -> GroupOptions {
    let log_entries_kept = match keeping {
        LogRetention::All => u64::MAX,
        LogRetention::Little => 1,
    };
    GroupOptions { log_entries_kept, ..group_options(&ManualClock::default()) }
}

/// Runs callers that propose commands sequentially until they finish or the power fails, then closes the
/// group and store.
async fn run_workload(
    disks: &NodeDisks,
    key: Option<&StorageKey>,
    keeping: LogRetention,
    name: &str,
) -> CommandHistory {
    let mut known = CommandHistory::default();
    let Ok(store) = disks.open_store(key) else {
        return known;
    };
    if let Ok(group) = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        options_with_retention(keeping),
        JournalMachine::new(GROUP_ID),
    )
    .await
    {
        let callers = (0..CONCURRENT_CALLERS).map(async |caller| {
            let mut answered = Vec::new();
            for round in 0..COMMANDS_PER_CALLER {
                let command = Bytes::from(format!("{name}/{caller}/{round}"));
                match group.propose(command.clone()).await {
                    Ok(written) => answered.push((command, Some(written.line))),
                    Err(ProposeError::OutcomeUnknown) => answered.push((command, None)),
                    Err(ProposeError::Stopped) => {}
                    Err(refusal) => panic!("{refusal}"),
                }
            }
            answered
        });
        for (command, line) in join_all(callers).await.concat() {
            known.asked.push(command.clone());
            known.answered.extend(line.map(|line| (command, line)));
        }
        group.close().await;
    }
    // The power may also fail while closing.
    let _ = store.close().await;
    known
}

/// Restarts from the files and checks the state. Returns the files after a clean shutdown.
async fn restart_and_verify(
    files: FileContents,
    key: Option<&StorageKey>,
    keeping: LogRetention,
    known: &[CommandHistory],
) -> FileContents {
    let disks = NodeDisks::new(files, &PowerSupply::default());
    let store = disks.open_store(key).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        options_with_retention(keeping),
        JournalMachine::new(GROUP_ID),
    )
    .await
    .unwrap();
    let state = group.snapshot().unwrap();
    let lines = read_lines(&state, GROUP_ID);
    let seen = read_apply_counts(&state, GROUP_ID);
    drop(state);

    for (command, line) in known.iter().flat_map(|known| &known.answered) {
        assert_eq!(&lines[*line as usize].command, command, "an acknowledged command keeps its position");
    }
    assert!(seen.values().all(|times| *times == 1), "no command is applied twice");
    assert_eq!(seen.len(), lines.len());
    let asked = known.iter().flat_map(|known| &known.asked);
    let asked: std::collections::BTreeSet<_> = asked.collect();
    assert!(seen.keys().all(|command| asked.contains(command)), "only submitted commands are applied");
    assert!(lines.is_sorted_by_key(|line| (line.index, line.now_ms)));

    group.close().await;
    store.close().await.unwrap();
    let files = disks.content();
    if keeping == LogRetention::All && key.is_none() {
        assert_eq!(lines, replay_log(&files.log), "the state matches the log");
    }
    files
}

/// Rebuilds the journal from the log alone, by parsing the documented format.
fn replay_log(log: &[u8]) -> Vec<JournalLine> {
    const ENTRIES: TableDefinition<'_, (u64, u64), &[u8]> = TableDefinition::new("log.entries");
    const COMMANDS: u8 = 1;
    let number = |bytes: &[u8]| u64::from_le_bytes(bytes[..8].try_into().unwrap());
    let short = |bytes: &[u8]| u32::from_le_bytes(bytes[..4].try_into().unwrap()) as usize;

    let memory = InMemoryBackend::new();
    memory.set_len(log.len() as u64).unwrap();
    memory.write(0, log).unwrap();
    let database = Builder::new().create_with_backend(memory).unwrap();
    let entries = database.begin_read().unwrap().open_table(ENTRIES).unwrap();
    let mut lines = Vec::new();
    for entry in entries.iter().unwrap() {
        let (key, record) = entry.unwrap();
        let (head, batch) = record.value().split_at(4 + 1 + 1 + 8);
        if head[5] != COMMANDS {
            continue;
        }
        let now_ms = number(&batch[1..]);
        let count = short(&batch[9..]);
        let mut command = &batch[13 + 4 * count..];
        for length in batch[13..][..4 * count].chunks_exact(4) {
            let (this, rest) = command.split_at(short(length));
            lines.push(JournalLine { index: key.value().1, now_ms, command: Bytes::copy_from_slice(this) });
            command = rest;
        }
    }
    lines
}

/// Cuts the power at every `step`th operation of the workload. Each cut is followed by a second one during
/// the restart, and then by an undisturbed start.
async fn crash_at_each_step(
    files: &FileContents,
    key: Option<&StorageKey>,
    keeping: LogRetention,
    first: u64,
    step: u64,
) {
    let earlier = read_history(files, key).await;
    let power = PowerSupply::default();
    run_workload(&NodeDisks::new(files.clone(), &power), key, keeping, "measure").await;
    let operations = power.operation_count();
    assert!(operations > 30, "the workload is {operations} operations long");
    let mut survived = 0;
    for cut in (first..operations).step_by(usize::try_from(step).unwrap()) {
        let mut dice = SeededRng::new(cut + 1);
        let disks = NodeDisks::new(files.clone(), &PowerSupply::cut_at(cut));
        let known = run_workload(&disks, key, keeping, "first").await;
        survived += known.answered.len();
        let files = disks.content_after_crash(&mut dice);

        let disks = NodeDisks::new(files, &PowerSupply::cut_at(dice.next_below(60)));
        let known_again = run_workload(&disks, key, keeping, "second").await;
        let files = disks.content_after_crash(&mut dice);
        let known = [earlier.clone(), known, known_again];
        let files = restart_and_verify(files, key, keeping, &known).await;
        restart_and_verify(files, key, keeping, &known).await;
    }
    assert!(survived > 0, "some commands should be acknowledged before a power failure");
}

impl Clone for CommandHistory {
    fn clone(&self) -> Self {
        Self { answered: self.answered.clone(), asked: self.asked.clone() }
    }
}

/// Returns the commands stored in a stopped node's files.
async fn read_history(files: &FileContents, key: Option<&StorageKey>) -> CommandHistory {
    if files.log.is_empty() {
        return CommandHistory::default();
    }
    let disks = NodeDisks::new(files.clone(), &PowerSupply::default());
    let store = disks.open_store(key).unwrap();
    let lines = read_lines(&store.snapshot().unwrap(), GROUP_ID);
    store.close().await.unwrap();
    let asked = lines.iter().map(|line| line.command.clone()).collect();
    CommandHistory { answered: lines.into_iter().map(|line| line.command).zip(0..).collect(), asked }
}

/// Returns the files after one undisturbed workload.
async fn files_after_workload(key: Option<&StorageKey>, keeping: LogRetention) -> FileContents {
    let disks = NodeDisks::new(FileContents::default(), &PowerSupply::default());
    run_workload(&disks, key, keeping, "before").await;
    disks.content()
}

fn test_key() -> StorageKey {
    StorageKey::new(std::array::from_fn(|place| place as u8)).unwrap()
}

#[tokio::test]
async fn a_node_survives_a_power_cut_at_any_operation() {
    let files = files_after_workload(None, LogRetention::All).await;
    crash_at_each_step(&files, None, LogRetention::All, 0, 1).await;
}

#[tokio::test]
async fn a_node_survives_a_power_cut_while_its_files_are_created() {
    crash_at_each_step(&FileContents::default(), None, LogRetention::All, 0, 2).await;
}

#[tokio::test]
async fn a_node_survives_a_power_cut_while_it_purges_its_log() {
    let files = files_after_workload(None, LogRetention::Little).await;
    crash_at_each_step(&files, None, LogRetention::Little, 0, 2).await;
}

#[tokio::test]
async fn an_encrypted_node_survives_a_power_cut() {
    let key = test_key();
    let files = files_after_workload(Some(&key), LogRetention::Little).await;
    crash_at_each_step(&files, Some(&key), LogRetention::Little, 0, 5).await;
}

#[tokio::test]
async fn an_encrypted_node_survives_a_power_cut_while_its_files_are_created() {
    crash_at_each_step(&FileContents::default(), Some(&test_key()), LogRetention::Little, 0, 5).await;
}

#[tokio::test]
async fn power_cut_fails_the_store_and_notifies_callers() {
    let power = PowerSupply::default();
    let disks = NodeDisks::new(FileContents::default(), &power);
    let store = disks.open_store(None).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        options_with_retention(LogRetention::All),
        JournalMachine::new(GROUP_ID),
    )
    .await
    .unwrap();
    group.propose(Bytes::from_static(b"before")).await.unwrap();
    power.cut();
    let unanswered = group.propose(Bytes::from_static(b"after")).await.unwrap_err();
    assert!(matches!(unanswered, ProposeError::OutcomeUnknown | ProposeError::Stopped), "{unanswered}");
    let failure = store.wait_for_failure().await;
    assert!(failure.to_string().contains("the power is off"), "{failure}");
    group.close().await;
    assert!(matches!(store.close().await, Err(StoreError::Broken(_))));
}
