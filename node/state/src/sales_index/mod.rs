//! The sales index: what a node derives from a group's ledger so that searches and reports need no scan.
//!
//! Each [view](views) is a pure function from one [source row](marquee_ledger::store::sources) to *postings* and
//! *sums*. When a log entry changes a row, the same transaction removes what its old version contributed and adds the
//! new version's. The index therefore follows every sale, erasure and venue move without a rule of its own.
//!
//! **Architecture invariant**: the index is local. It is in no snapshot, backup or digest, and no command reads it. It
//! needs no feature level, and may depend on the version, as Unicode folding does. An index that is missing, has another
//! format or belongs to another history is rebuilt in the background.
//!
//! | key | value |
//! |---|---|
//! | 0 | format, the ledger's hash, and the position of the build |
//! | 1, performance | event, seller |
//! | 1, performance, 0 | the legend under which its ticket types are summed |
//! | 2, performance, name of a source row | its event, if it names one; the row is not indexed, because its seller is not known yet |
//! | [`View`], venue, seller, the view's own key | defined by the view |

mod entries;
mod reader;
#[cfg(test)]
mod tests;
pub mod views;
mod writer;

use marquee_ledger::{Currency, EventId, FatalError, OrganizationId, PerformanceId};
pub(crate) use reader::{Direction, IndexRow, IndexRows};
pub use reader::{KeyRange, SalesIndex};
use redb::ReadableTable;
pub use views::View;
pub use views::totals::{AllTimeSales, offset_table_start_ms};
pub(crate) use writer::IndexWriter;

const STATUS_KEY: &[u8] = &[0];
const SALE_PREFIX: u8 = 1;
const WAITING_PREFIX: u8 = 2;
/// The length of the view, venue and seller at the start of a key.
const SCOPE_BYTES: usize = 21;

type Bytes = &'static [u8];

/// Returns the name of a group's index. The replication layer deletes tables under `local/` with their group.
#[must_use]
pub fn table_name(namespace: &str) -> String {
    format!("local/{namespace}/sales_index")
}

/// The sales of one seller at one venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Scope {
    /// The venue's number.
    pub venue: u32,
    /// The organization that owns the events.
    pub seller: OrganizationId,
}

impl Scope {
    /// Creates a scope.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId) -> Self {
        Self { venue, seller }
    }

    fn key(self, view: View, parts: &[&[u8]]) -> Vec<u8> {
        let mut key = Vec::with_capacity(SCOPE_BYTES + parts.iter().map(|part| part.len()).sum::<usize>());
        key.push(view as u8);
        key.extend_from_slice(&self.venue.to_be_bytes());
        key.extend_from_slice(&self.seller.0.to_be_bytes());
        parts.iter().for_each(|part| key.extend_from_slice(part));
        key
    }
}

/// A performance's seller and event, which never change.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sale {
    scope: Scope,
    event: EventId,
}

impl Sale {
    fn read(
        table: &impl ReadableTable<Bytes, Bytes>,
        performance: PerformanceId,
    ) -> Result<Option<Self>, FatalError> {
        let Some(value) = table.get(performance_key(SALE_PREFIX, performance, &[]).as_slice())? else {
            return Ok(None);
        };
        let event = EventId(id_at(value.value(), 0)?);
        let seller = OrganizationId(id_at(value.value(), 16)?);
        Ok(Some(Self { scope: Scope::new(performance.partition(), seller), event }))
    }

    fn encode(self) -> Vec<u8> {
        [self.event.0, self.scope.seller.0].map(u128::to_be_bytes).concat()
    }
}

/// The history that an index belongs to, and how much of it is indexed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Status {
    ledger_hash: [u8; 32],
    /// The source rows from this name on are indexed. It is empty once the build has finished.
    built_from: Vec<u8>,
}

impl Status {
    /// Returns `None` for an empty index, and for one of another format.
    fn read(table: &impl ReadableTable<Bytes, Bytes>) -> Result<Option<Self>, FatalError> {
        Ok(table.get(STATUS_KEY)?.and_then(|value| {
            let (hash, built_from) = value.value().strip_prefix(&views::FORMAT)?.split_first_chunk()?;
            Some(Self { ledger_hash: *hash, built_from: built_from.to_vec() })
        }))
    }

    fn encode(&self) -> Vec<u8> {
        [&views::FORMAT[..], &self.ledger_hash, &self.built_from].concat()
    }
}

fn performance_key(prefix: u8, performance: PerformanceId, rest: &[u8]) -> Vec<u8> {
    [&[prefix], &performance.0.to_be_bytes()[..], rest].concat()
}

fn legend_key(performance: PerformanceId) -> Vec<u8> {
    performance_key(SALE_PREFIX, performance, &[0])
}

/// A performance has a legend once totals with sales were indexed for it.
fn stored_legend(
    table: &impl ReadableTable<Bytes, Bytes>,
    performance: PerformanceId,
) -> Result<Option<Vec<u8>>, FatalError> {
    Ok(table.get(legend_key(performance).as_slice())?.map(|legend| legend.value().to_vec()))
}

fn waiting_value(event: Option<EventId>) -> Vec<u8> {
    event.map(|event| event.0.to_be_bytes().to_vec()).unwrap_or_default()
}

/// Returns the first row that waits for its seller, from the performance `from` on.
fn next_waiting(
    table: &impl ReadableTable<Bytes, Bytes>,
    from: PerformanceId,
) -> Result<Option<(PerformanceId, Vec<u8>)>, FatalError> {
    let first = performance_key(WAITING_PREFIX, from, &[]);
    let Some(row) = table.range::<&[u8]>(first.as_slice()..&[WAITING_PREFIX + 1][..])?.next() else {
        return Ok(None);
    };
    let key = row?.0;
    Ok(Some((PerformanceId(id_at(key.value(), 1)?), key.value()[first.len()..].to_vec())))
}

/// Reads `N` bytes of an index row.
fn bytes_at<const N: usize>(bytes: &[u8], offset: usize) -> Result<[u8; N], FatalError> {
    let field = bytes.get(offset..).and_then(<[u8]>::first_chunk).copied();
    field.ok_or_else(|| FatalError::Damaged { what: "a row of the sales index is too short".to_owned() })
}

fn id_at(bytes: &[u8], offset: usize) -> Result<u128, FatalError> {
    bytes_at(bytes, offset).map(u128::from_be_bytes)
}

fn currency_at(key: &[u8], offset: usize) -> Result<Currency, FatalError> {
    let code = bytes_at::<3>(key, offset)?;
    let currency = std::str::from_utf8(&code).ok().and_then(|code| code.parse().ok());
    currency.ok_or_else(|| FatalError::Damaged { what: "the sales index has an invalid currency".to_owned() })
}
