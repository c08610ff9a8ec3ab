//! Range scans of the index.

use std::ops::Bound;

use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record::decode;
use marquee_ledger::store::rows_read;
use marquee_ledger::store::sources::SourceRow;
use marquee_ledger::{FatalError, OrganizationId, PerformanceId};
use redb::{AccessGuard, ReadOnlyTable, ReadTransaction, TableDefinition};

use super::entries::{Batch, Entries};
use super::{
    Bytes, SCOPE_BYTES, Sale, Scope, Status, View, WAITING_PREFIX, id_at, next_waiting, performance_key,
    stored_legend, table_name, views, waiting_value,
};
use crate::tables::TableName;

/// A group's index as of one commit. It agrees with the ledger in the same transaction.
pub struct SalesIndex(pub(super) Option<ReadOnlyTable<Bytes, Bytes>>);

/// The order of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// The lowest key comes first.
    Ascending,
    /// The highest key comes first.
    Descending,
}

/// A range of a view's own keys. The default is all keys.
#[derive(Debug, Clone, Default)]
pub struct KeyRange {
    start: Vec<u8>,
    /// Exclusive.
    end: Option<Vec<u8>>,
}

impl KeyRange {
    /// Returns the keys that start with `prefix`.
    #[must_use]
    pub fn prefixed(prefix: &[u8]) -> Self {
        Self { start: prefix.to_vec(), end: prefix_end(prefix) }
    }

    /// Leaves out the keys below `key`.
    #[must_use]
    pub fn starting_at(self, key: &[u8]) -> Self {
        Self { start: self.start.max(key.to_vec()), ..self }
    }

    /// Leaves out `key` and the keys below it.
    #[must_use]
    pub fn above(self, key: &[u8]) -> Self {
        self.starting_at(&[key, &[0]].concat())
    }

    /// Leaves out `key` and the keys above it.
    #[must_use]
    pub fn below(self, key: &[u8]) -> Self {
        Self { end: self.end.into_iter().chain([key.to_vec()]).min(), ..self }
    }
}

/// Returns the lowest key above all that start with `prefix`, if there is one.
fn prefix_end(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX)?;
    Some([&prefix[..last], &[prefix[last] + 1]].concat())
}

/// A posting or a row of sums.
pub struct IndexRow {
    /// The venue and seller.
    pub scope: Scope,
    key: AccessGuard<'static, Bytes>,
    value: AccessGuard<'static, Bytes>,
}

impl IndexRow {
    /// Returns the view's own key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key.value()[SCOPE_BYTES..]
    }

    /// Returns a posting's value.
    #[must_use]
    pub fn value(&self) -> &[u8] {
        self.value.value()
    }

    /// Returns the first `N` sums.
    ///
    /// # Errors
    /// Fails on a corrupt record.
    pub fn sums<const N: usize>(&self) -> Result<[i64; N], FatalError> {
        let sums: Vec<i64> = decode(self.value())?;
        Ok(std::array::from_fn(|position| sums.get(position).copied().unwrap_or(0)))
    }
}

/// The rows of several scopes, ordered by key and then by scope.
pub struct IndexRows {
    direction: Direction,
    /// Each scope's next row and the rest of its range. The last element has the row to return next.
    #[expect(clippy::vec_box, reason = "cursors are large and move often")]
    cursors: Vec<Box<(IndexRow, redb::Range<'static, Bytes, Bytes>)>>,
}

impl IndexRows {
    fn read(
        &self,
        scope: Scope,
        range: &mut redb::Range<'static, Bytes, Bytes>,
    ) -> Result<Option<IndexRow>, FatalError> {
        rows_read::count(1);
        let row = match self.direction {
            Direction::Ascending => range.next(),
            Direction::Descending => range.next_back(),
        };
        Ok(row.transpose()?.map(|(key, value)| IndexRow { scope, key, value }))
    }

    fn insert(&mut self, cursor: Box<(IndexRow, redb::Range<'static, Bytes, Bytes>)>) {
        let row = (cursor.0.key(), cursor.0.scope);
        let is_descending = self.direction == Direction::Descending;
        let position =
            self.cursors.partition_point(|other| ((other.0.key(), other.0.scope) < row) == is_descending);
        self.cursors.insert(position, cursor);
    }
}

impl Iterator for IndexRows {
    type Item = Result<IndexRow, FatalError>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut cursor = self.cursors.pop()?;
        Some(self.read(cursor.0.scope, &mut cursor.1).map(|next| {
            let Some(next) = next else { return cursor.0 };
            let row = std::mem::replace(&mut cursor.0, next);
            self.insert(cursor);
            row
        }))
    }
}

impl SalesIndex {
    /// Opens the index of a running group.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn open(state: &ReadTransaction, namespace: &str) -> Result<Self, FatalError> {
        TableName::from(TableDefinition::new(&table_name(namespace))).read(state).map(Self)
    }

    /// Returns whether every source row of the group is indexed.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn is_complete(&self) -> Result<bool, FatalError> {
        self.is_complete_where(&|_venue| true)
    }

    /// Returns whether every source row of these venues is indexed.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn covers(&self, venues: &[u32]) -> Result<bool, FatalError> {
        self.is_complete_where(&|venue| venues.contains(&venue))
    }

    fn is_complete_where(&self, is_wanted: &dyn Fn(u32) -> bool) -> Result<bool, FatalError> {
        let Some(table) = &self.0 else { return Ok(false) };
        let mut is_complete = Status::read(table)?.is_some_and(|status| status.built_from.is_empty());
        let mut from = PerformanceId(0);
        while is_complete && let Some((performance, _name)) = next_waiting(table, from)? {
            is_complete = !is_wanted(performance.partition());
            from = PerformanceId(performance.0 + 1);
        }
        Ok(is_complete)
    }

    /// Returns a seller's scopes at these venues, or those of all sellers that have rows in the view.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn scopes(
        &self,
        view: View,
        venues: &[u32],
        seller: Option<OrganizationId>,
    ) -> Result<Vec<Scope>, FatalError> {
        if let Some(seller) = seller {
            return Ok(venues.iter().map(|venue| Scope::new(*venue, seller)).collect());
        }
        let (Some(table), mut scopes) = (&self.0, Vec::new()) else { return Ok(Vec::new()) };
        for &venue in venues {
            let key = |seller| Scope::new(venue, OrganizationId(seller)).key(view, &[]);
            let mut from = key(0);
            let end = key(u128::MAX);
            while let Some(row) = table.range::<&[u8]>(from.as_slice()..end.as_slice())?.next() {
                let seller = id_at(row?.0.value(), SCOPE_BYTES - 16)?;
                scopes.push(Scope::new(venue, OrganizationId(seller)));
                from = key(seller + 1);
            }
        }
        Ok(scopes)
    }

    /// Scans a range of keys in all `scopes` at once. It costs one lookup for each scope, and then what is consumed.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn scan(
        &self,
        view: View,
        scopes: &[Scope],
        keys: &KeyRange,
        direction: Direction,
    ) -> Result<IndexRows, FatalError> {
        let mut rows = IndexRows { direction, cursors: Vec::new() };
        let is_empty = keys.end.as_ref().is_some_and(|end| *end <= keys.start);
        let Some(table) = self.0.as_ref().filter(|_table| !is_empty) else { return Ok(rows) };
        for &scope in scopes {
            let start = scope.key(view, &[&keys.start]);
            let end = keys
                .end
                .as_ref()
                .map(|end| scope.key(view, &[end]))
                .or_else(|| prefix_end(&start[..SCOPE_BYTES]));
            let end = end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
            let mut range = table.range::<&[u8]>((Bound::Included(start.as_slice()), end))?;
            if let Some(row) = rows.read(scope, &mut range)? {
                rows.insert(Box::new((row, range)));
            }
        }
        Ok(rows)
    }

    /// Derives the whole index again in memory, for tests and simulations. Returns a key at which the stored
    /// index differs. Source rows that the build has not reached, or that wait for a seller, must contribute nothing.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn first_difference(&self, ledger: &Reader<'_>) -> Result<Option<Vec<u8>>, FatalError> {
        let Some(table) = &self.0 else { return Ok(Some(Vec::new())) };
        let Some(status) = Status::read(table)? else { return Ok(Some(Vec::new())) };
        let mut batch = Batch::default();
        let mut waiting = Vec::new();
        let mut without_seller = None;
        ledger.for_each_source(&mut |name, bytes| {
            if name < status.built_from.as_slice() {
                return Ok(());
            }
            let row = SourceRow::decode(name, bytes)?;
            if let Some((performance, event)) = row.performance() {
                let key = performance_key(WAITING_PREFIX, performance, name);
                if table.get(key.as_slice())?.is_some() {
                    waiting.push((key, waiting_value(event)));
                    return Ok(());
                }
            }
            match row.performance().map(|(performance, _event)| Sale::read(table, performance)).transpose()? {
                Some(None) => without_seller = Some(name.to_vec()),
                sale => {
                    let mut entries = views::entries(&row, None, sale.flatten());
                    if let (SourceRow::SalesTotals(performance, totals), Some(sale)) = (&row, sale.flatten())
                    {
                        let legend = stored_legend(table, *performance)?.unwrap_or_default();
                        views::totals::add_all_time(&mut entries, totals, sale, &legend);
                    }
                    batch.replace(Entries::default(), entries);
                }
            }
            Ok(())
        })?;
        let mut expected = batch.into_rows();
        expected.extend(waiting);
        for row in table.range::<&[u8]>(&[WAITING_PREFIX][..]..)? {
            let (key, value) = row?;
            if expected.remove(key.value()).as_deref() != Some(value.value()) {
                return Ok(Some(key.value().to_vec()));
            }
        }
        Ok(expected.into_keys().next().or(without_seller))
    }
}
