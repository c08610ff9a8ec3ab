//! Tests of when erased data is overwritten in `state.redb`.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use marquee_replication::{
    Digest, DigestLookup, EntryPosition, Group, GroupId, GroupNetwork, Level, Machine, MachineError, Store,
    TableVisitor, delete_group,
};
use redb::{TableDefinition, WriteTransaction};

use crate::{ManualClock, group_options, store_options};

const PEOPLE: &str = "g1/people";
const INDEX: &str = "local/g1/index";

/// A command is a name. It is added to both tables, or erased if they have it.
struct People {
    level_max: Level,
    erased: Vec<String>,
}

impl Machine for People {
    type Answer = ();

    fn level_max(&self) -> Level {
        self.level_max
    }

    fn open(&mut self, _state: &WriteTransaction) -> Result<(), MachineError> {
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError> {
        visitor.table(TableDefinition::<&[u8], &[u8]>::new(PEOPLE))
    }

    fn digests(&self) -> DigestLookup {
        Arc::new(|_state, _index| Ok(Digest([0; 32])))
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        _at: EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<()>,
    ) -> Result<(), MachineError> {
        for command in commands {
            for name in [PEOPLE, INDEX] {
                let mut table = state.open_table(TableDefinition::<&[u8], &[u8]>::new(name))?;
                // The large row makes redb change the leaf in place, which leaves erased bytes at its end.
                table.insert(b"!".as_slice(), [1_u8; 2_000].as_slice())?;
                if table.insert(&command[..], &command[..])?.is_some() {
                    table.remove(&command[..])?;
                    self.erased.push(name.to_owned());
                }
            }
            answers.push(());
        }
        Ok(())
    }

    fn take_erased_tables(&mut self) -> Vec<String> {
        std::mem::take(&mut self.erased)
    }

    fn local_tables(&self) -> Vec<String> {
        vec![INDEX.to_owned()]
    }

    fn committed(&mut self) {}
}

async fn open(folder: &Path, level_max: Level) -> (Store, Group<People>) {
    let store = Store::open(store_options(folder)).unwrap();
    let options = group_options(&ManualClock::default());
    let machine = People { level_max, erased: Vec::new() };
    let group = Group::open_or_create(&store, &GroupNetwork::standalone(), options, machine).await.unwrap();
    (store, group)
}

async fn close(store: Store, group: Group<People>) {
    group.close().await;
    store.close().await.unwrap();
}

fn has_text(folder: &Path, text: &str) -> bool {
    let files = ["state.redb", "state.parity"].map(|file| std::fs::read(folder.join(file)).unwrap());
    files.iter().any(|bytes| String::from_utf8_lossy(bytes).contains(text))
}

/// Runs a pass, and returns whether it had any work.
fn overwrite(store: &Store, group: &Group<People>) -> bool {
    group.rewrite_erased_tables(&|_step| true).unwrap();
    store.overwrite_erased_pages(&|_step| true).unwrap()
}

#[tokio::test]
async fn erasure_stays_marked_until_its_bytes_are_overwritten() {
    let folder = tempfile::tempdir().unwrap();
    let (store, group) = open(folder.path(), Level::FIRST).await;
    group.propose("Elisabeth".into()).await.unwrap();
    group.propose("Friederike".into()).await.unwrap();
    assert!(!overwrite(&store, &group));
    group.propose("Friederike".into()).await.unwrap();
    group.rewrite_erased_tables(&|_step| false).unwrap();
    close(store, group).await;

    let (store, group) = open(folder.path(), Level::FIRST).await;
    assert_eq!(group.erased_tables().unwrap(), [PEOPLE, INDEX]);
    let backup = store.snapshot().unwrap();
    assert!(overwrite(&store, &group) && has_text(folder.path(), "Friederike"));
    drop(backup);
    assert!(overwrite(&store, &group) && !has_text(folder.path(), "Friederike"));
    close(store, group).await;

    let (store, group) = open(folder.path(), Level::FIRST).await;
    assert!(!overwrite(&store, &group));
    close(store, group).await;

    let (store, group) = open(folder.path(), Level(1)).await;
    assert_eq!(group.erased_tables().unwrap(), [""], "an earlier version may have erased data");
    assert!(overwrite(&store, &group) && has_text(folder.path(), "Elisabeth"));
    group.close().await;
    delete_group(&store, GroupId(1)).await.unwrap();
    assert!(store.overwrite_erased_pages(&|_step| true).unwrap() && !has_text(folder.path(), "Elisabeth"));
    store.close().await.unwrap();
}

#[test]
fn erasure_during_a_rewrite_stays_marked() {
    let folder = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let (store, group) = runtime.block_on(open(folder.path(), Level::FIRST));
    for name in ["Elisabeth", "Friederike", "Friederike"] {
        runtime.block_on(async { group.propose(name.into()).await }).unwrap();
    }
    let steps = Cell::new(0);
    let rewritten = group.rewrite_erased_tables(&|_step| {
        if steps.replace(steps.get() + 1) == 1 {
            runtime.block_on(async { group.propose("Elisabeth".into()).await }).unwrap();
        }
        true
    });
    rewritten.unwrap();
    assert_eq!(group.erased_tables().unwrap(), [PEOPLE, INDEX]);
    assert!(overwrite(&store, &group) && !has_text(folder.path(), "Elisabeth"));
    runtime.block_on(close(store, group));
}

#[tokio::test]
async fn log_is_overwritten_only_after_a_start_or_a_removal() {
    let folder = tempfile::tempdir().unwrap();
    let (store, group) = open(folder.path(), Level::FIRST).await;
    group.propose("Elisabeth".into()).await.unwrap();
    group.close().await;
    let has_work = |may_finish: bool| {
        let has_paused = Cell::new(false);
        let overwritten = store.overwrite_purged_entries(&|_step| {
            has_paused.set(true);
            may_finish
        });
        overwritten.unwrap();
        has_paused.get()
    };
    assert_eq!([has_work(false), has_work(true), has_work(true)], [true, true, false]);
    delete_group(&store, GroupId(1)).await.unwrap();
    assert!(has_work(true));
    store.close().await.unwrap();
}
