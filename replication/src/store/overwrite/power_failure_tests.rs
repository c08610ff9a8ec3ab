//! Overwrites between random commits and readers until the power fails, then compares the file with a model.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use redb::{Database, Durability, ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition};

use super::{FileOverwriter, rewrite_table};
use crate::store::{ChecksummedBackend, DatabaseFile, StorageKey, StoreOptions, open_with_overwriter};
use crate::testing::{PowerSupply, SeededRng, SimulatedDisk};

const TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("orders");

type Rows = BTreeMap<u64, Vec<u8>>;

struct Workload {
    random: SeededRng,
    /// The rows at the last commit that is known to be durable, and at each later one.
    history: Vec<Rows>,
    readers: Vec<(ReadTransaction, Rows)>,
}

impl Workload {
    fn commit(
        &mut self,
        database: &Database,
        file: DatabaseFile,
        is_durable: bool,
    ) -> Result<(), redb::Error> {
        let mut rows = self.history.last().cloned().unwrap_or_default();
        let mut write = database.begin_write()?;
        write.set_durability(if is_durable { Durability::Immediate } else { Durability::None })?;
        // The state commits in two phases, and the log in one.
        write.set_quick_repair(is_durable && file == DatabaseFile::State);
        let mut table = write.open_table(TABLE)?;
        for _change in 0..self.random.between(1, 40) {
            let key = self.random.next_below(100);
            if self.random.next_below(4) == 0 {
                table.remove(key)?;
                rows.remove(&key);
            } else {
                let length =
                    if self.random.next_below(20) == 0 { 9_000 } else { self.random.between(1, 600) };
                let value = vec![self.random.between(1, 255) as u8; length as usize];
                table.insert(key, value.as_slice())?;
                rows.insert(key, value);
            }
        }
        drop(table);
        self.history.push(rows.clone());
        write.commit()?;
        if is_durable {
            self.history = vec![rows.clone()];
        }
        if self.random.next_below(3) == 0 {
            self.readers.push((database.begin_read()?, rows));
        }
        Ok(())
    }

    fn step(&mut self, database: &Database, file: DatabaseFile) -> Result<(), redb::Error> {
        for (reader, rows) in &self.readers {
            assert!(read_rows(reader)? == *rows, "a reader's rows changed");
        }
        self.readers.retain(|_reader| self.random.next_below(3) != 0);
        for _commit in 0..self.random.next_below(3) {
            let is_durable = self.random.next_below(2) == 0;
            self.commit(database, file, is_durable)?;
        }
        Ok(())
    }
}

fn read_rows(reader: &ReadTransaction) -> Result<Rows, redb::Error> {
    let table = reader.open_table(TABLE)?;
    let mut rows = Rows::new();
    for row in table.iter()? {
        let (key, value) = row?;
        rows.insert(key.value(), value.value().to_vec());
    }
    Ok(rows)
}

fn open(disk: SimulatedDisk, file: DatabaseFile, is_encrypted: bool) -> (Database, FileOverwriter) {
    let key = is_encrypted.then(|| StorageKey::new(std::array::from_fn(|byte| byte as u8)).unwrap());
    // Without a cache, every read comes from the disk.
    let options = StoreOptions { cache_bytes: 0, key, ..StoreOptions::new(std::path::Path::new("unused")) };
    if file == DatabaseFile::State {
        open_with_overwriter(ChecksummedBackend::new(disk), &options, file).unwrap()
    } else {
        open_with_overwriter(disk, &options, file).unwrap()
    }
}

/// Returns the contents of the disk after the power failure, and the rows that it may contain.
fn overwrite_until_power_fails(seed: u64, file: DatabaseFile, is_encrypted: bool) -> (Vec<u8>, Vec<Rows>) {
    let power = PowerSupply::default();
    let disk = SimulatedDisk::new(Vec::new(), &power);
    let (database, overwriter) = open(disk.clone(), file, is_encrypted);
    let mut workload = Workload { random: SeededRng::new(seed), history: Vec::new(), readers: Vec::new() };
    for _commit in 0..4 {
        workload.commit(&database, file, true).unwrap();
    }
    let workload = RefCell::new(workload);
    let pause = |_step: Duration| {
        let mut workload = workload.borrow_mut();
        let result = workload.step(&database, file);
        assert!(result.is_ok() || power.is_off(), "seed {seed}: {result:?}");
        if workload.random.next_below(6) == 0 {
            power.cut_after(workload.random.next_below(20));
        }
        !power.is_off()
    };
    while !power.is_off() {
        let result = rewrite_table(&database, TABLE, &pause)
            .and_then(|()| overwriter.overwrite_free_pages(&database, &pause));
        assert!(result.is_ok() || power.is_off(), "seed {seed}: {result:?}");
    }
    let mut workload = workload.into_inner();
    workload.readers.clear();
    (disk.content_after_crash(&mut workload.random), workload.history)
}

#[test]
fn power_failure_during_an_overwrite_loses_no_durable_commit() {
    for seed in 0..24_u64 {
        // Fewer seeds use the state, because each torn page costs a search for a flipped bit.
        let file = if seed.is_multiple_of(4) { DatabaseFile::State } else { DatabaseFile::Log };
        let is_encrypted = seed < 2;
        let (content, history) = overwrite_until_power_fails(seed, file, is_encrypted);
        let (mut database, overwriter) =
            open(SimulatedDisk::new(content, &PowerSupply::default()), file, is_encrypted);
        let recovered = read_rows(&database.begin_read().unwrap()).unwrap();
        assert!(history.contains(&recovered), "seed {seed}");
        // The next pass meets the torn pages.
        overwriter.overwrite_free_pages(&database, &|_step| true).unwrap();
        assert!(database.check_integrity().unwrap(), "seed {seed}");
        assert!(read_rows(&database.begin_read().unwrap()).unwrap() == recovered, "seed {seed}");
    }
}
