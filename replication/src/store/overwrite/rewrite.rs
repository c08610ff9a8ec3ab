//! Moves the rows of a table to new pages, which contain no bytes of deleted rows.
//!
//! Each step removes a run of rows and inserts it again through a cursor.
//!
//! * A removal builds a new leaf, whereas replacing a value can copy the old one with its unused end.
//! * A separator in a branch page can be a deleted key or a prefix of one. After the removal, at most one separator
//!   is left in the gap. A plain insertion would keep it. The cursor appends to the leaf on the left of the gap, so
//!   redb must raise the separator to a current key. One that is not below the run's last key falls to the next step.

use std::borrow::Cow;
use std::cell::Cell;
use std::cmp::Ordering;
use std::ops::Bound;
use std::time::Instant;

use redb::{
    Database, Durability, Key, ReadableDatabase, TableDefinition, TableError, TableHandle, TypeName, Value,
};

use super::{Pause, save_allocator};

/// The limits of one transaction, which bound how long it delays other writers.
const STEP_ROWS_MAX: usize = 500;
const STEP_BYTES_MAX: usize = 256 << 10;
/// The database reuses the pages that a rewrite frees only after a durable commit.
const STEPS_PER_SYNC: usize = 32;

thread_local! {
    /// The types of the table that this thread is rewriting. redb's traits have no `self` that could carry them.
    static TYPES: Cell<TableTypes> = Cell::new(TableTypes::of::<&[u8], &[u8]>());
}

/// Rewrites a table in short transactions. Does nothing if the table does not exist.
pub(crate) fn rewrite_table<K: Key + 'static, V: Value + 'static>(
    database: &Database,
    definition: TableDefinition<'_, K, V>,
    pause: Pause<'_>,
) -> Result<(), redb::Error> {
    rewrite_encoded(database, definition.name(), TableTypes::of::<K, V>(), pause)
}

#[inline(never)]
fn rewrite_encoded(
    database: &Database,
    name: &str,
    types: TableTypes,
    pause: Pause<'_>,
) -> Result<(), redb::Error> {
    let mut after = None::<Vec<u8>>;
    let mut steps = 0_usize;
    loop {
        let begun = Instant::now();
        TYPES.set(types);
        after = rewrite_rows(database, name, after.as_deref())?;
        steps += 1;
        if steps.is_multiple_of(STEPS_PER_SYNC) {
            save_allocator(database)?;
        }
        if !pause(begun.elapsed()) || after.is_none() {
            return Ok(());
        }
    }
}

/// Rewrites the rows that follow the key `after`. Returns the last key if more rows may follow.
fn rewrite_rows(
    database: &Database,
    name: &str,
    after: Option<&[u8]>,
) -> Result<Option<Vec<u8>>, redb::Error> {
    let definition = TableDefinition::<Encoded<0>, Encoded<1>>::new(name);
    let mut write = database.begin_write()?;
    write.set_durability(Durability::None)?;
    // No other commit is possible now, so both transactions see the same rows.
    let read = database.begin_read()?;
    let source = match read.open_table(definition) {
        Err(TableError::TableDoesNotExist(_)) => return Ok(None),
        source => source?,
    };
    let mut table = write.open_table(definition)?;
    let mut rows = Vec::new();
    let mut bytes = 0;
    let mut last = None;
    let after = after.map_or(Bound::Unbounded, Bound::Excluded);
    for row in source.range::<&[u8]>((after, Bound::Unbounded))? {
        let (key, value) = row?;
        if table.remove(key.value())?.is_none() {
            return Err(redb::Error::Corrupted(format!("a row of table {name} is out of order")));
        }
        rows.push((key.value().to_vec(), value.value().to_vec()));
        bytes += value.value().len();
        if rows.len() >= STEP_ROWS_MAX || bytes >= STEP_BYTES_MAX {
            last = Some(key.value().to_vec());
            break;
        }
    }
    let mut cursor = table.lower_bound_mut(after)?;
    for (key, value) in &rows {
        cursor.insert_before(key.as_slice(), value.as_slice())?;
    }
    cursor.close()?;
    drop(table);
    write.commit()?;
    Ok(last)
}

/// The properties of a table's key and value types that determine its pages.
#[derive(Clone, Copy)]
struct TableTypes {
    names: [fn() -> TypeName; 2],
    widths: [Option<usize>; 2],
    compare: fn(&[u8], &[u8]) -> Ordering,
    separator: for<'a> fn(&'a [u8], &'a [u8]) -> Cow<'a, [u8]>,
}

impl TableTypes {
    fn of<K: Key + 'static, V: Value + 'static>() -> Self {
        Self {
            names: [K::type_name, V::type_name],
            widths: [K::fixed_width(), V::fixed_width()],
            compare: K::compare,
            separator: K::separator,
        }
    }
}

/// The bytes of a key (column 0) or value (column 1) of the current [`TYPES`]. With the real types, the binary would
/// contain redb's removal and cursor code once for each kind of table.
#[derive(Debug)]
struct Encoded<const COLUMN: usize>;

impl<const COLUMN: usize> Value for Encoded<COLUMN> {
    type SelfType<'a>
        = &'a [u8]
    where
        Self: 'a;
    type AsBytes<'a>
        = &'a [u8]
    where
        Self: 'a;

    fn fixed_width() -> Option<usize> {
        TYPES.get().widths[COLUMN]
    }

    fn from_bytes<'a>(data: &'a [u8]) -> &'a [u8]
    where
        Self: 'a,
    {
        data
    }

    fn as_bytes<'a, 'b: 'a>(value: &'a Self::SelfType<'b>) -> &'a [u8]
    where
        Self: 'b,
    {
        value
    }

    fn type_name() -> TypeName {
        (TYPES.get().names[COLUMN])()
    }
}

impl Key for Encoded<0> {
    fn compare(left: &[u8], right: &[u8]) -> Ordering {
        (TYPES.get().compare)(left, right)
    }

    fn separator<'a>(left: &'a [u8], right: &'a [u8]) -> Cow<'a, [u8]> {
        (TYPES.get().separator)(left, right)
    }
}
