use redb::backends::InMemoryBackend;
use redb::{Database, ReadableDatabase};

use super::*;

const TABLE: &str = "journal";
const OWNER: u32 = 7;

struct TestJournal {
    state: Database,
    journal: Journal,
    index: u64,
}

impl TestJournal {
    fn new(keys_max: usize) -> Self {
        let state = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let mut book = Self { state, journal: Journal::new(TABLE, keys_max), index: 0 };
        book.reopen(keys_max);
        book
    }

    fn reopen(&mut self, keys_max: usize) {
        self.journal = Journal::new(TABLE, keys_max);
        let state = self.state.begin_write().unwrap();
        self.journal.open(&state).unwrap();
        state.commit().unwrap();
    }

    /// Applies one entry. The response for each key is the key's number, repeated for `len` bytes.
    fn apply_entry(&mut self, keys: std::ops::Range<u128>, len: usize) {
        self.index += 1;
        let state = self.state.begin_write().unwrap();
        self.journal.begin(LogPosition { index: self.index, now_ms: 1_000 - self.index }).unwrap();
        for id in keys {
            self.journal.record(RequestKey { id, body: id }, OWNER, &vec![id as u8; len]);
        }
        self.journal.finish(&state, &self.index.to_le_bytes()).unwrap();
        state.commit().unwrap();
    }

    fn find(&self, id: u128) -> KeyLookup {
        let state = self.state.begin_write().unwrap();
        self.journal.find(&state, RequestKey { id, body: id }).unwrap()
    }

    fn known_keys(&self, keys: std::ops::Range<u128>) -> Vec<u128> {
        keys.filter(|id| self.find(*id) != KeyLookup::Nothing).collect()
    }
}

#[test]
fn retry_gets_the_stored_response_and_key_reuse_is_detected() {
    let mut book = TestJournal::new(100);
    book.apply_entry(1..4, 8);
    book.apply_entry(4..5, 8);
    for _reopened in 0..2 {
        assert_eq!(book.find(2), KeyLookup::Answered { index: 1, answer: vec![2; 8] });
        assert_eq!(book.find(4), KeyLookup::Answered { index: 2, answer: vec![4; 8] });
        assert_eq!(book.find(5), KeyLookup::Nothing);
        let state = book.state.begin_write().unwrap();
        assert_eq!(book.journal.find(&state, RequestKey { id: 2, body: 9 }).unwrap(), KeyLookup::Reused);
        drop(state);
        book.reopen(100);
    }
    assert_eq!(book.journal.memo(), 2u64.to_le_bytes());
}

#[test]
fn opening_an_emptied_journal_forgets_the_previous_history() {
    let mut book = TestJournal::new(100);
    book.apply_entry(1..4, 8);
    let state = book.state.begin_write().unwrap();
    state.delete_table(table_definition(TABLE)).unwrap();
    book.journal.open(&state).unwrap();
    assert_eq!(book.journal.head(), Journal::new(TABLE, 100).head());
    assert!(book.journal.memo().is_empty());
}

#[test]
fn key_is_found_within_the_entry_that_recorded_it() {
    let mut book = TestJournal::new(100);
    let state = book.state.begin_write().unwrap();
    book.journal.begin(LogPosition { index: 1, now_ms: 1 }).unwrap();
    let key = RequestKey { id: 7, body: 70 };
    book.journal.record(key, OWNER, b"first");
    assert_eq!(
        book.journal.find(&state, key).unwrap(),
        KeyLookup::Answered { index: 1, answer: b"first".to_vec() }
    );
}

#[test]
fn large_entries_are_split_into_chunks_and_read_back() {
    let mut book = TestJournal::new(10_000);
    book.apply_entry(0..200, 300);
    book.apply_entry(200..201, 3 * CHUNK_LEN_MAX);
    book.reopen(10_000);
    for id in 0..200 {
        assert_eq!(book.find(id), KeyLookup::Answered { index: 1, answer: vec![id as u8; 300] });
    }
    assert_eq!(book.find(200), KeyLookup::Answered { index: 2, answer: vec![200; 3 * CHUNK_LEN_MAX] });
}

#[test]
fn key_index_is_the_same_after_reopening() {
    let mut book = TestJournal::new(20);
    for entry in 0..60u128 {
        // Use one to four keys per entry, so that generations roll over both within and between entries.
        let first = entry * 4;
        book.apply_entry(first..first + 1 + entry % 4, 5);
        let known = book.known_keys(0..first + 4);
        book.reopen(20);
        assert_eq!(book.known_keys(0..first + 4), known, "after entry {entry}");
    }
    let known = book.known_keys(0..240).len();
    assert!((10..=20).contains(&known), "{known} keys are known");
}

#[test]
fn time_is_monotonic_and_out_of_order_entries_fail() {
    let mut book = TestJournal::new(10);
    book.apply_entry(0..1, 1);
    assert_eq!(book.journal.head().now_ms, 999);
    assert_eq!(
        book.journal.begin(LogPosition { index: 2, now_ms: 5 }).unwrap(),
        LogPosition { index: 2, now_ms: 999 }
    );
    for index in [0, 1] {
        assert!(matches!(
            book.journal.begin(LogPosition { index, now_ms: 5_000 }),
            Err(FatalError::Contradiction { .. })
        ));
    }
}

#[test]
fn empty_entry_is_not_written() {
    let mut book = TestJournal::new(10);
    book.apply_entry(0..1, 1);
    let head = book.journal.head();
    book.apply_entry(0..0, 1);
    assert_eq!(book.journal.head(), head);
    book.apply_entry(1..2, 1);
    assert_eq!(book.journal.head().index, 3);
    assert_ne!(book.journal.head().hash, head.hash);
    let snapshot = book.state.begin_read().unwrap();
    assert_eq!(link_at(&snapshot, TABLE, 1).unwrap(), Some(head));
    assert_eq!(link_at(&snapshot, TABLE, 2).unwrap(), None);
    assert_eq!(link_upto(&snapshot, TABLE, 2).unwrap(), Some(head));
    assert_eq!(link_upto(&snapshot, TABLE, 0).unwrap(), None);
    assert_eq!(super::head(&snapshot, TABLE).unwrap(), Some(book.journal.head()));
}

impl TestJournal {
    fn checkpoint_count(&self) -> usize {
        let state = self.state.begin_write().unwrap();
        let table = state.open_table(self.journal.checkpoints.definition()).unwrap();
        table.iter().unwrap().count()
    }

    fn write(&self, change: impl FnOnce(&WriteTransaction)) {
        let state = self.state.begin_write().unwrap();
        change(&state);
        state.commit().unwrap();
    }
}

#[test]
fn key_index_matches_a_model_when_checkpoints_are_lost_corrupt_or_outdated() {
    for seed in 0..4 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut keys_max = 20;
        let mut book = TestJournal::new(keys_max);
        // The log index of each key.
        let mut model: Vec<u64> = Vec::new();
        for _step in 0..50 {
            let first = model.len();
            let end = first + random.usize(0..6);
            book.apply_entry(first as u128..end as u128, 3);
            model.resize(end, book.index);
            let checkpoints = Checkpoints::new(TABLE);
            let fault = random.u8(0..10);
            match fault {
                0 => book.write(|state| _ = state.delete_table(checkpoints.definition()).unwrap()),
                1 => book.write(|state| {
                    let mut table = state.open_table(checkpoints.definition()).unwrap();
                    let last = table.last().unwrap().map(|(end, _value)| end.value());
                    table.insert(last.unwrap_or(1), [7u8; 80].as_slice()).unwrap();
                }),
                // The largest size has several keys in each span.
                2 => keys_max = [2, 20, 50, 1 << 20][random.usize(0..4)],
                _ => {}
            }
            if fault < 6 {
                book.reopen(keys_max);
            }
            let generation = keys_max / 2;
            let oldest = (end / generation).saturating_sub(1) * generation;
            let state = book.state.begin_write().unwrap();
            for id in 0..=end {
                let expected = match model.get(id).filter(|_index| id >= oldest) {
                    Some(index) => KeyLookup::Answered { index: *index, answer: vec![id as u8; 3] },
                    None => KeyLookup::Nothing,
                };
                let key = RequestKey { id: id as u128, body: id as u128 };
                assert_eq!(book.journal.find(&state, key).unwrap(), expected, "seed {seed}, key {id}");
            }
        }
    }
}

#[test]
fn opening_does_not_read_entries_that_a_checkpoint_covers() {
    let mut book = TestJournal::new(1_000);
    book.apply_entry(0..30, 1_000);
    book.apply_entry(30..31, 1);
    // Corrupt the first of the two chunks of entry 1.
    book.write(|state| {
        state
            .open_table(table_definition(TABLE))
            .unwrap()
            .insert(&chunk_key(1, 0), [0u8; 9].as_slice())
            .unwrap();
    });
    book.reopen(1_000);
    assert_eq!(book.known_keys(28..32), [28, 29, 30]);
    let state = book.state.begin_write().unwrap();
    assert!(book.journal.find(&state, RequestKey { id: 0, body: 0 }).is_err(), "a retry must not be missed");
}

#[test]
fn checkpoints_of_another_history_are_ignored() {
    let mut book = TestJournal::new(1_000);
    book.apply_entry(0..10, 1);
    assert_eq!(book.checkpoint_count(), 1);
    // Replace the journal, as installing a snapshot does.
    book.write(|state| {
        state.delete_table(table_definition(TABLE)).unwrap();
        let mut other = Journal::new(TABLE, 1_000);
        other.checkpoints = Checkpoints::new("other");
        other.begin(LogPosition { index: 1, now_ms: 1 }).unwrap();
        (10..20).for_each(|id| other.record(RequestKey { id, body: id }, OWNER, b"other"));
        other.finish(state, &[]).unwrap();
    });
    book.reopen(1_000);
    assert_eq!(book.known_keys(0..20), Vec::from_iter(10..20));
}

#[test]
fn checkpoints_of_expired_keys_are_deleted() {
    let mut book = TestJournal::new(20);
    (0..20).for_each(|entry| book.apply_entry(entry * 5..entry * 5 + 5, 1));
    assert_eq!(book.checkpoint_count(), 2);
}

#[test]
fn keys_with_the_same_fingerprint_are_distinguished() {
    let colliding =
        |high: u64| (u128::from(high) << 64) | u128::from(high.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let [first, second, unused] = [1, 2, 3].map(colliding);
    assert_eq!([fingerprint(second), fingerprint(unused)], [fingerprint(first); 2]);
    for keys_max in [100, 1 << 20] {
        let mut book = TestJournal::new(keys_max);
        book.apply_entry(first..first + 1, 0);
        book.apply_entry(second..second + 1, 0);
        assert_eq!(book.find(first), KeyLookup::Answered { index: 1, answer: Vec::new() });
        assert_eq!(book.find(second), KeyLookup::Answered { index: 2, answer: Vec::new() });
        assert_eq!(book.find(unused), KeyLookup::Nothing);
    }
}

#[test]
fn span_continues_from_the_table_into_the_current_entry() {
    let mut book = TestJournal::new(1 << 20);
    book.apply_entry(0..2, CHUNK_LEN_MAX);
    let state = book.state.begin_write().unwrap();
    book.journal.begin(LogPosition { index: 2, now_ms: 1 }).unwrap();
    book.journal.record_unkeyed(9, b"unkeyed");
    let key = RequestKey { id: 2, body: 2 };
    book.journal.record(key, OWNER, b"new");
    assert_eq!(
        book.journal.find(&state, key).unwrap(),
        KeyLookup::Answered { index: 2, answer: b"new".to_vec() }
    );
}
