//! Tests of bit flips in the stored files, which the database does not detect on reads.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::testing::{PowerSupply, SimulatedDisk};
use marquee_replication::{Group, GroupError, GroupId, GroupNetwork, GroupOptions, Store, StoreOptions};

use crate::cluster::with_timeout;
use crate::journal::{JournalMachine, read_lines};
use crate::{ManualClock, group_options, store_options};

const GROUP_ID: GroupId = GroupId(1);

struct NodeFiles {
    log: Vec<u8>,
    state: Vec<u8>,
}

impl NodeFiles {
    /// Writes the commands one by one and shuts down cleanly.
    async fn write_commands(self, commands: &[&'static str]) -> Self {
        let power = PowerSupply::default();
        let log = SimulatedDisk::new(self.log, &power);
        let state = SimulatedDisk::new(self.state, &power);
        let (store, group) = open_node(&log, &state).await.unwrap();
        for command in commands {
            group.propose(Bytes::from_static(command.as_bytes())).await.unwrap();
        }
        group.close().await;
        store.close().await.unwrap();
        Self { log: log.content(), state: state.content() }
    }

    /// Opens the node and returns the expected error.
    async fn expect_open_error(self) -> GroupError {
        let power = PowerSupply::default();
        open_node(&SimulatedDisk::new(self.log, &power), &SimulatedDisk::new(self.state, &power))
            .await
            .unwrap_err()
    }

    /// Flips a bit in every occurrence of `text` in the log.
    fn corrupt_log(&mut self, text: &str) {
        let places: Vec<_> = (0..self.log.len() - text.len())
            .filter(|place| self.log[*place..].starts_with(text.as_bytes()))
            .collect();
        assert!(!places.is_empty(), "the text is in the log");
        for place in places {
            self.log[place] ^= 0x10;
        }
    }
}

async fn open_node(
    log: &SimulatedDisk,
    state: &SimulatedDisk,
) -> Result<(Store, Group<JournalMachine>), GroupError> {
    let options = StoreOptions {
        cache_bytes: 8 << 20,
        sync_interval: Duration::from_secs(3600),
        ..StoreOptions::new("disks")
    };
    let store = Store::open_with(log.clone(), state.clone(), options).unwrap();
    let options = GroupOptions { log_entries_kept: u64::MAX, ..group_options(&ManualClock::default()) };
    let group =
        Group::open_or_create(&store, &GroupNetwork::standalone(), options, JournalMachine::new(GROUP_ID))
            .await?;
    Ok((store, group))
}

#[tokio::test]
async fn flipped_bit_in_the_last_entry_is_reported() {
    let mut node = NodeFiles { log: Vec::new(), state: Vec::new() }.write_commands(&["alpha", "omega"]).await;
    node.corrupt_log("omega");
    let refusal = node.expect_open_error().await.to_string();
    // "omega" is entry 4. Before it come the initial membership, the new leader's blank entry, the blank
    // entry written when the group opens, and "alpha".
    let expected = "entry 4 of the log of group g1 is damaged: its checksum does not match";
    assert!(refusal.contains(expected), "{refusal}");
}

#[tokio::test]
async fn flipped_bit_in_an_entry_to_replay_is_reported() {
    let early = NodeFiles { log: Vec::new(), state: Vec::new() }.write_commands(&["alpha"]).await;
    let early_state = early.state.clone();
    let late = early.write_commands(&["beta", "gamma", "delta"]).await;
    let replayed = NodeFiles { log: late.log.clone(), state: early_state.clone() }.write_commands(&[]).await;
    let power = PowerSupply::default();
    let (store, group) =
        open_node(&SimulatedDisk::new(replayed.log, &power), &SimulatedDisk::new(replayed.state, &power))
            .await
            .unwrap();
    let lines = read_lines(&store.snapshot().unwrap(), GROUP_ID);
    assert_eq!(lines.len(), 4, "an older state catches up from the log");
    let index = lines[2].index;
    group.close().await;
    store.close().await.unwrap();

    let mut rotten = NodeFiles { log: late.log, state: early_state };
    rotten.corrupt_log("gamma");
    let refusal = rotten.expect_open_error().await.to_string();
    let expected = format!("entry {index} of the log of group g1 is damaged: its checksum does not match");
    assert!(refusal.contains(&expected), "{refusal}");
}

/// After any single bit flip, the node either has its original state or fails to open. It never has a
/// different state.
#[tokio::test]
async fn no_single_bit_flip_yields_a_different_state() {
    const COMMANDS: [&str; 12] =
        ["ant", "bee", "cow", "dog", "elk", "fox", "gnu", "hen", "ibis", "jay", "kite", "lynx"];
    const FLIPS: u32 = 1_000;
    let early = NodeFiles { log: Vec::new(), state: Vec::new() }.write_commands(&COMMANDS[..6]).await;
    let state = early.state.clone();
    // Keep the older state, as after a power failure, so that the rest is replayed from the log.
    let log = early.write_commands(&COMMANDS[6..]).await.log;
    let written = |file: &[u8]| -> Vec<usize> {
        let pages = file.chunks(4_096).enumerate().filter(|(_, page)| page.iter().any(|byte| *byte != 0));
        pages.map(|(number, _page)| number * 4_096).collect()
    };
    let log_pages = written(&log);
    let state_pages = written(&state);
    let mut dice = fastrand::Rng::with_seed(8);
    let mut opened = 0;
    let mut refused = 0;
    for flip in 0..FLIPS {
        let mut node = NodeFiles { log: log.clone(), state: state.clone() };
        let (file, pages) =
            if dice.bool() { (&mut node.log, &log_pages) } else { (&mut node.state, &state_pages) };
        let place = pages[dice.usize(..pages.len())] + dice.usize(..4_096);
        file[place] ^= 1 << dice.u8(..8);
        let read = tokio::spawn(async move {
            let power = PowerSupply::default();
            let (store, group) =
                open_node(&SimulatedDisk::new(node.log, &power), &SimulatedDisk::new(node.state, &power))
                    .await
                    .ok()?;
            let lines = read_lines(&store.snapshot().unwrap(), GROUP_ID);
            group.close().await;
            store.close().await.ok()?;
            Some(lines.into_iter().map(|line| line.command).collect::<Vec<_>>())
        });
        // A corrupt database may panic or hang. That is acceptable here, because the node returns no wrong
        // data.
        match tokio::time::timeout(Duration::from_secs(20), read).await {
            Ok(Ok(Some(commands))) => {
                opened += 1;
                assert_eq!(commands, COMMANDS, "flip {flip}, at byte {place}");
            }
            Ok(Ok(None) | Err(_)) | Err(_) => refused += 1,
        }
    }
    assert!(opened > FLIPS / 2 && refused > 0, "{opened} opened, {refused} refused");
}

#[tokio::test]
async fn idle_store_repairs_a_flipped_bit_by_itself() {
    const COMMAND: &[u8] = b"a command that nobody reads again";
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let options = group_options(&ManualClock::default());
    let group =
        Group::open_or_create(&store, &GroupNetwork::standalone(), options, JournalMachine::new(GROUP_ID))
            .await
            .unwrap();
    group.propose(Bytes::from_static(COMMAND)).await.unwrap();
    group.close().await;
    store.close().await.unwrap();

    // Without a group, only the scrub reads the command's pages.
    let store = Store::open(store_options(folder.path())).unwrap();
    let path = folder.path().join("state.redb");
    let intact_offsets = || -> Vec<usize> {
        let bytes = fs::read(&path).unwrap();
        (0..bytes.len()).filter(|offset| bytes[*offset..].starts_with(COMMAND)).collect()
    };
    let offsets = intact_offsets();
    let file = fs::File::options().write(true).open(&path).unwrap();
    assert!(!offsets.is_empty(), "the command is in the state");
    for offset in offsets {
        file.write_all_at(&[COMMAND[0] ^ 0x10], offset as u64).unwrap();
    }
    let repaired = async {
        while intact_offsets().is_empty() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    with_timeout("the scrub repairs the file", repaired).await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn corrupt_last_commit_after_a_crash_is_detected_by_the_witness() {
    let running = tempfile::tempdir().unwrap();
    let options = |folder: &Path| StoreOptions {
        sync_interval: Duration::from_secs(3600),
        ..StoreOptions::new(folder)
    };
    let store = Store::open(options(running.path())).unwrap();
    let kept = GroupOptions { log_entries_kept: u64::MAX, ..group_options(&ManualClock::default()) };
    let group =
        Group::open_or_create(&store, &GroupNetwork::standalone(), kept, JournalMachine::new(GROUP_ID))
            .await
            .unwrap();
    for command in ["alpha", "omega"] {
        group.propose(Bytes::from_static(command.as_bytes())).await.unwrap();
    }
    for has_rotted in [false, true] {
        // Copy the files as a killed process would leave them.
        let read = |file: &str| fs::read(running.path().join(file)).unwrap();
        let mut node = NodeFiles { log: read("log.redb"), state: read("state.redb") };
        if has_rotted {
            node.corrupt_log("omega");
        }
        let left = tempfile::tempdir().unwrap();
        for (file, bytes) in
            [("log.redb", node.log), ("state.redb", node.state), ("log.witness", read("log.witness"))]
        {
            fs::write(left.path().join(file), bytes).unwrap();
        }
        if has_rotted {
            for _start in 0..2 {
                let refusal = Store::open(options(left.path())).unwrap_err().to_string();
                assert!(refusal.contains("most recent writes are missing"), "{refusal}");
            }
            fs::remove_file(left.path().join("log.witness")).unwrap();
        }
        Store::open(options(left.path())).unwrap().close().await.unwrap();
    }
    group.close().await;
    store.close().await.unwrap();
}
