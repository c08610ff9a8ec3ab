//! A test state machine that records each command once, in order.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use marquee_replication::{
    Digest, DigestLookup, DivergedState, EntryPosition, GroupId, Level, Machine, MachineError, TableVisitor,
};
use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};

/// One line of the journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct JournalLine {
    pub(crate) index: u64,
    pub(crate) now_ms: u64,
    pub(crate) command: Bytes,
}

/// The response to a command: its line number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WriteResponse {
    pub(crate) line: u64,
}

/// The test state machine. Its tables are `<group>.lines` (number → index, time, command), `<group>.seen`
/// (command → times applied) and `<group>.chain` (index → a hash of all commands and times so far).
pub(crate) struct JournalMachine {
    lines: String,
    seen: String,
    chain: String,
    next: u64,
    /// When set, the next command is replaced by `CORRUPTED_COMMAND`, once.
    misreads: Arc<AtomicBool>,
    /// When set, each `apply` signals that it has started and waits for permission to continue.
    gate: Option<ApplyGate>,
    /// The number of lines at the last `committed` call.
    pub(crate) committed_lines: Arc<Mutex<u64>>,
    level_max: Level,
    /// The feature level at which each entry was applied.
    pub(crate) levels: Arc<Mutex<Vec<Level>>>,
}

pub(crate) struct ApplyGate {
    pub(crate) began: mpsc::Sender<()>,
    pub(crate) go: mpsc::Receiver<()>,
}

/// The command that is recorded instead of the real one when a test injects divergence.
pub(crate) const CORRUPTED_COMMAND: &[u8] = b"misread";
/// The command that makes the machine return an error.
pub(crate) const FAIL_COMMAND: &[u8] = b"fail";
/// The command to which the machine does not respond.
pub(crate) const NO_RESPONSE_COMMAND: &[u8] = b"forget";
/// The command that makes the machine panic.
pub(crate) const PANIC_COMMAND: &[u8] = b"panic";

#[derive(Debug, thiserror::Error)]
#[error("injected journal failure")]
struct InjectedFailure;

impl JournalMachine {
    pub(crate) fn new(group: GroupId) -> Self {
        let name = |table| format!("{}.{table}", group.table_prefix());
        Self {
            lines: name("lines"),
            seen: name("seen"),
            chain: name("chain"),
            next: 0,
            misreads: Arc::default(),
            gate: None,
            committed_lines: Arc::default(),
            level_max: Level::FIRST,
            levels: Arc::default(),
        }
    }

    /// Creates a journal that records a wrong command once whenever the flag is set, so that its state
    /// diverges.
    pub(crate) fn with_divergence_flag(group: GroupId, misreads: &Arc<AtomicBool>) -> Self {
        Self { misreads: Arc::clone(misreads), ..Self::new(group) }
    }

    /// Creates a journal that supports feature levels up to `level_max`.
    pub(crate) fn with_max_level(group: GroupId, level_max: Level) -> Self {
        Self { level_max, ..Self::new(group) }
    }

    pub(crate) fn with_gate(group: GroupId, gate: ApplyGate) -> Self {
        Self { gate: Some(gate), ..Self::new(group) }
    }
}

impl Machine for JournalMachine {
    type Answer = WriteResponse;

    fn level_max(&self) -> Level {
        self.level_max
    }

    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError> {
        state.open_table(apply_counts_table(&self.seen))?;
        state.open_table(hash_chain_table(&self.chain))?;
        let lines = state.open_table(lines_table(&self.lines))?;
        self.next = lines.last()?.map_or(0, |(number, _)| number.value() + 1);
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError> {
        visitor.table(lines_table(&self.lines))?;
        visitor.table(apply_counts_table(&self.seen))?;
        visitor.table(hash_chain_table(&self.chain))
    }

    fn digests(&self) -> DigestLookup {
        let chain = self.chain.clone();
        Arc::new(move |state, index| {
            let links = state.open_table(hash_chain_table(&chain))?;
            let link = links.range(..=index)?.next_back().transpose()?;
            Ok(link.map_or(Digest([0; 32]), |(_, hash)| Digest(hash.value())))
        })
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        at: EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<WriteResponse>,
    ) -> Result<(), MachineError> {
        if let Some(gate) = &self.gate {
            gate.began.send(())?;
            gate.go.recv()?;
        }
        self.levels.lock().unwrap().push(at.level);
        let mut lines = state.open_table(lines_table(&self.lines))?;
        let mut seen = state.open_table(apply_counts_table(&self.seen))?;
        let mut chain = state.open_table(hash_chain_table(&self.chain))?;
        let mut hasher = blake3::Hasher::new();
        hasher.update(&chain.last()?.map_or([0; 32], |(_, hash)| hash.value()));
        hasher.update(&at.now_ms.to_le_bytes());
        for command in commands {
            let misread = Bytes::from_static(CORRUPTED_COMMAND);
            let command = if self.misreads.swap(false, Ordering::SeqCst) { &misread } else { command };
            hasher.update(command);
            match &command[..] {
                FAIL_COMMAND => return Err(InjectedFailure.into()),
                NO_RESPONSE_COMMAND => continue,
                PANIC_COMMAND => panic!("injected journal panic"),
                _ => {}
            }
            lines.insert(self.next, (at.index, at.now_ms, &command[..]))?;
            let times = seen.get(&command[..])?.map_or(0, |times| times.value());
            seen.insert(&command[..], times + 1)?;
            answers.push(WriteResponse { line: self.next });
            self.next += 1;
        }
        chain.insert(at.index, *hasher.finalize().as_bytes())?;
        Ok(())
    }

    fn committed(&mut self) {
        *self.committed_lines.lock().unwrap() = self.next;
    }
}

type LinesTable<'a> = TableDefinition<'a, u64, (u64, u64, &'static [u8])>;
type HashChainTable<'a> = TableDefinition<'a, u64, [u8; 32]>;
type ApplyCountsTable<'a> = TableDefinition<'a, &'static [u8], u64>;

fn lines_table(name: &str) -> LinesTable<'_> {
    TableDefinition::new(name)
}

fn hash_chain_table(name: &str) -> HashChainTable<'_> {
    TableDefinition::new(name)
}

fn apply_counts_table(name: &str) -> ApplyCountsTable<'_> {
    TableDefinition::new(name)
}

/// Returns the name of a group's `lines` table.
pub(crate) fn lines_table_name(group: GroupId) -> String {
    JournalMachine::new(group).lines
}

/// Reads a group's whole journal.
pub(crate) fn read_lines(state: &ReadTransaction, group: GroupId) -> Vec<JournalLine> {
    read_table(state, &lines_table_name(group))
}

/// Reads the journal of a diverged state that was set aside.
pub(crate) fn read_diverged_lines(
    state: &ReadTransaction,
    group: GroupId,
    leftover: &DivergedState,
) -> Vec<JournalLine> {
    read_table(state, &leftover.table_name(&lines_table_name(group)).unwrap())
}

fn read_table(state: &ReadTransaction, name: &str) -> Vec<JournalLine> {
    let table = match state.open_table(lines_table(name)) {
        Err(TableError::TableDoesNotExist(_)) => return Vec::new(),
        table => table.unwrap(),
    };
    let mut lines = Vec::new();
    for row in table.iter().unwrap() {
        let (number, line) = row.unwrap();
        assert_eq!(number.value(), lines.len() as u64, "the journal has no gaps");
        let (index, now_ms, command) = line.value();
        lines.push(JournalLine { index, now_ms, command: Bytes::copy_from_slice(command) });
    }
    lines
}

/// Returns how many times each command was applied.
pub(crate) fn read_apply_counts(state: &ReadTransaction, group: GroupId) -> BTreeMap<Bytes, u64> {
    let name = JournalMachine::new(group).seen;
    let table = match state.open_table(apply_counts_table(&name)) {
        Err(TableError::TableDoesNotExist(_)) => return BTreeMap::new(),
        table => table.unwrap(),
    };
    let rows = table.iter().unwrap().map(Result::unwrap);
    rows.map(|(command, times)| (Bytes::copy_from_slice(command.value()), times.value())).collect()
}
