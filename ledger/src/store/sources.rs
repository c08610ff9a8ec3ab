//! The rows from which a node derives its own indexes, and their changes.
//!
//! The *name* of such a row is a byte for its table, followed by its key.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::rc::Rc;

use redb::{ReadableTable, Table, WriteTransaction};

use crate::accounting::statement::StatementEntry;
use crate::accounting::{JournalEntry, JournalRow};
use crate::box_office::till::{DoorNote, Reservation};
use crate::customers::Customer;
use crate::door::{AdmissionRules, TicketAttendance};
use crate::ids::{EventId, HoldId, OrderId, OrganizationId, PerformanceId, TicketId};
use crate::imports::OldBarcode;
use crate::levels;
use crate::money::Transaction;
use crate::operations::migration::{TableKind, venue_from_key};
use crate::orders::order::Order;
use crate::orders::supplement::OrderSupplement;
use crate::packages::Renewal;
use crate::pricing::promo_codes::PromoCode;
use crate::reports::campaigns::CampaignOrder;
use crate::reports::sales_totals::{SalesTotals, decode_sales_totals};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::rows::{OfficeRecord, OfficeRows};
use crate::store::tables::{IdKey, PairKey, PerformanceRecord, TableNames, read_record, split_pair};

const PERFORMANCES: u8 = 0;
const OFFICES: u8 = 1;
const SALES_TOTALS: u8 = 2;
const ORDERS: u8 = 3;
/// The position of the record kind in a key of the record table.
const KIND_POSITION: usize = 15;

type Bytes = &'static [u8];

/// A decoded source row.
#[derive(Debug)]
pub enum SourceRow {
    /// An order.
    Order(Box<Order>),
    /// The sales totals of a performance.
    SalesTotals(PerformanceId, Box<SalesTotals>),
    /// The campaign of an order.
    Campaign(Box<CampaignOrder>),
    /// The door rules of a performance, or a venue's default rules.
    DoorRules {
        /// The venue's number.
        venue: u32,
        /// Identifies the performance or office.
        subject: u128,
        /// How long after the start the rules admit.
        closes_ms_after: u64,
    },
    /// A promo code with a maximum number of uses or a budget.
    LimitedCode {
        /// The venue's number.
        venue: u32,
        /// The event's [scope](crate::pricing::promo_codes::event_scope) at the venue.
        event_scope: u128,
        /// The normalized text.
        text: String,
    },
    /// A performance.
    Performance {
        /// The performance's id.
        id: PerformanceId,
        /// The latest default end of its sales at any feature level, in Unix milliseconds. It is after the start.
        closes_at_ms: u64,
    },
    /// An entry from the statement of a bank, gateway or reseller.
    Statement {
        /// The venue's number.
        venue: u32,
        /// The key for [`Reader::statement_entries`].
        key: u128,
        /// The content.
        entry: Box<StatementEntry>,
    },
    /// A row of the accounting journal.
    Journal {
        /// The venue's number.
        venue: u32,
        /// The row's number in the venue's journal.
        number: u64,
        /// The content.
        row: Box<JournalRow>,
    },
    /// The barcode of an imported ticket.
    OldBarcode(Box<OldBarcode>),
    /// The hold of an open reservation.
    Reservation(HoldId),
    /// The further fields of an order.
    OrderSupplement(OrderId, Box<OrderSupplement>),
    /// A subscriber's renewal.
    Renewal(Box<Renewal>),
    /// A seller's customer.
    Customer(Box<Customer>),
    /// An order's note for door staff.
    DoorNote(PerformanceId, OrderId, Box<DoorNote>),
    /// The entries and exits of a ticket.
    Scans {
        /// The performance that they were recorded for.
        performance: PerformanceId,
        /// The scanned ticket.
        ticket: TicketId,
        /// See [`TicketAttendance::changed_at_ms`].
        changed_at_ms: u64,
    },
}

impl SourceRow {
    /// Decodes the row called `name`.
    ///
    /// # Errors
    /// Fails on a corrupt name or record.
    pub fn decode(name: &[u8], bytes: &[u8]) -> Result<Self, FatalError> {
        Ok(match name {
            [ORDERS, ..] => Self::Order(Box::new(record::decode(bytes)?)),
            [SALES_TOTALS, key @ ..] => {
                let performance = PerformanceId(u128::from_be_bytes(*sized(key)?));
                Self::SalesTotals(performance, Box::new(decode_sales_totals(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&AdmissionRules::KIND) => {
                let key: &PairKey = sized(key)?;
                let closes_ms_after = record::decode::<AdmissionRules>(bytes)?.closes_ms_after;
                Self::DoorRules { venue: venue_from_key(key), subject: split_pair(key).0, closes_ms_after }
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&PromoCode::KIND) => {
                let key: &PairKey = sized(key)?;
                let text = record::decode::<PromoCode>(bytes)?.code;
                // The record kind replaces the scope's last byte, which is zero.
                Self::LimitedCode { venue: venue_from_key(key), event_scope: split_pair(key).0 & !0xff, text }
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&CampaignOrder::KIND) => {
                Self::Campaign(Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&OldBarcode::KIND) => {
                Self::OldBarcode(Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&Reservation::KIND) => {
                let key: &PairKey = sized(key)?;
                Self::Reservation(HoldId(split_pair(key).1))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&OrderSupplement::KIND) => {
                let key: &PairKey = sized(key)?;
                Self::OrderSupplement(OrderId(split_pair(key).1), Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&Renewal::KIND) => {
                Self::Renewal(Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&Customer::KIND) => {
                Self::Customer(Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&DoorNote::KIND) => {
                let (performance, order) = performance_and_item(key)?;
                Self::DoorNote(performance, OrderId(order), Box::new(record::decode(bytes)?))
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&TicketAttendance::KIND) => {
                let (performance, ticket) = performance_and_item(key)?;
                let changed_at_ms = record::decode::<TicketAttendance>(bytes)?.changed_at_ms;
                Self::Scans { performance, ticket: TicketId(ticket), changed_at_ms }
            }
            [PERFORMANCES, key @ ..] => {
                let terms = record::decode::<PerformanceRecord>(bytes)?.terms;
                let closes_at_ms = terms
                    .default_closing_ms(levels::OFFICES)
                    .max(terms.default_closing_ms(levels::END_BASED_WINDOWS));
                Self::Performance { id: PerformanceId(u128::from_be_bytes(*sized(key)?)), closes_at_ms }
            }
            [OFFICES, key @ ..] if key.get(KIND_POSITION) == Some(&StatementEntry::KIND) => {
                let key: &PairKey = sized(key)?;
                Self::Statement {
                    venue: venue_from_key(key),
                    key: split_pair(key).1,
                    entry: Box::new(record::decode(bytes)?),
                }
            }
            [OFFICES, key @ ..] => {
                let key: &PairKey = sized(key)?;
                let row = match key[KIND_POSITION] {
                    JournalEntry::KIND => JournalRow::Entry(record::decode(bytes)?),
                    _ => JournalRow::Transaction(record::decode(bytes)?),
                };
                Self::Journal {
                    venue: venue_from_key(key),
                    number: split_pair(key).1 as u64,
                    row: Box::new(row),
                }
            }
            _ => return Err(invalid_name()),
        })
    }

    /// Returns the performance whose own record is called `name`.
    #[must_use]
    pub fn performance_named(name: &[u8]) -> Option<PerformanceId> {
        let [PERFORMANCES, key @ ..] = name else { return None };
        Some(PerformanceId(u128::from_be_bytes(key.try_into().ok()?)))
    }

    /// Returns the performance that the row belongs to, with its event if the row names it.
    #[must_use]
    pub fn performance(&self) -> Option<(PerformanceId, Option<EventId>)> {
        match self {
            Self::Order(order) => Some((order.performance, Some(order.event))),
            Self::SalesTotals(performance, _) => Some((*performance, None)),
            Self::Campaign(row) => Some((row.performance, Some(row.event))),
            Self::OrderSupplement(_, supplement) => {
                let named = (!supplement.attendees.is_empty()).then_some(supplement.attendees.performance);
                let ended = supplement.ended_consents.first().map(|ended| ended.performance);
                named.or(ended).map(|performance| (performance, None))
            }
            Self::DoorRules { .. }
            | Self::LimitedCode { .. }
            | Self::Performance { .. }
            | Self::OldBarcode(_)
            | Self::Reservation(_)
            | Self::Renewal(_)
            | Self::Customer(_)
            | Self::DoorNote(..)
            | Self::Scans { .. }
            | Self::Statement { .. } => None,
            Self::Journal { row, .. } => row.order().map(|order| (order.performance, Some(order.event))),
        }
    }
}

fn is_source(table: u8, key: &[u8]) -> bool {
    table != OFFICES
        || matches!(
            key[KIND_POSITION],
            JournalEntry::KIND
                | Transaction::KIND
                | CampaignOrder::KIND
                | StatementEntry::KIND
                | AdmissionRules::KIND
                | PromoCode::KIND
                | OldBarcode::KIND
                | Reservation::KIND
                | OrderSupplement::KIND
                | Renewal::KIND
                | Customer::KIND
                | DoorNote::KIND
                | TicketAttendance::KIND
        )
}

/// Splits a key of the record table whose scope is a performance.
fn performance_and_item(key: &[u8]) -> Result<(PerformanceId, u128), FatalError> {
    let (scope, item) = split_pair(sized(key)?);
    // The record kind replaces the id's last byte, which is zero.
    Ok((PerformanceId(scope & !0xff), item))
}

fn row_name(table: u8, key: &[u8]) -> Vec<u8> {
    [&[table], key].concat()
}

fn sized<const N: usize>(key: &[u8]) -> Result<&[u8; N], FatalError> {
    key.try_into().map_err(|_length| invalid_name())
}

fn invalid_name() -> FatalError {
    FatalError::damaged("invalid name of a source row")
}

/// A row's record before and after a log entry. `None` means that the row does not exist.
pub type RowVersions = [Option<Vec<u8>>; 2];

/// Collects the source rows that a log entry writes.
#[derive(Clone, Default)]
pub struct SourceChanges(Rc<RefCell<BTreeMap<Vec<u8>, RowVersions>>>);

impl SourceChanges {
    /// Returns the changed rows by name. Call it after the entry has finished.
    #[must_use]
    pub fn take(&self) -> BTreeMap<Vec<u8>, RowVersions> {
        self.0.take()
    }

    pub(crate) fn record(&self, table: TableKind, key: &[u8], old: Option<&[u8]>, new: Option<&[u8]>) {
        let sources = [
            (TableKind::Order, ORDERS),
            (TableKind::Turnover, SALES_TOTALS),
            (TableKind::Office, OFFICES),
            (TableKind::Offer, PERFORMANCES),
        ];
        let Some((_, table)) = sources.into_iter().find(|(kind, _)| *kind == table) else { return };
        if old != new && is_source(table, key) {
            let mut rows = self.0.borrow_mut();
            let versions =
                rows.entry(row_name(table, key)).or_insert_with(|| [old.map(<[u8]>::to_vec), None]);
            versions[1] = new.map(<[u8]>::to_vec);
        }
    }
}

/// Receives the name and the record of a source row.
pub type SourceVisitor<'v> = &'v mut dyn FnMut(&[u8], &[u8]) -> Result<(), FatalError>;

/// Reads source rows between two log entries.
pub struct SourceTables<'t> {
    orders: Table<'t, &'static IdKey, Bytes>,
    sales_totals: Table<'t, &'static IdKey, Bytes>,
    performances: Table<'t, &'static IdKey, Bytes>,
    offices: Table<'t, &'static PairKey, Bytes>,
}

impl<'t> SourceTables<'t> {
    /// A position above all names.
    pub const END: &'static [u8] = &[ORDERS + 1];

    pub(crate) fn open(state: &'t WriteTransaction, names: &TableNames) -> Result<Self, FatalError> {
        Ok(Self {
            orders: state.open_table(names.orders())?,
            sales_totals: state.open_table(names.sales_totals())?,
            performances: state.open_table(names.performances_table())?,
            offices: state.open_table(names.offices())?,
        })
    }

    /// Returns the record of the row called `name`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt name.
    pub fn get(&self, name: &[u8]) -> Result<Option<Vec<u8>>, FatalError> {
        let bytes = match name {
            [ORDERS, key @ ..] => self.orders.get(sized::<16>(key)?)?,
            [SALES_TOTALS, key @ ..] => self.sales_totals.get(sized::<16>(key)?)?,
            [PERFORMANCES, key @ ..] => self.performances.get(sized::<16>(key)?)?,
            [OFFICES, key @ ..] => self.offices.get(sized::<32>(key)?)?,
            _ => return Err(invalid_name()),
        };
        Ok(bytes.map(|bytes| bytes.value().to_vec()))
    }

    /// Visits the rows below the position `below` in descending order, which puts the newest orders first. Reads at most
    /// `limit` rows, which must be positive. Returns the position to continue from, which is empty at the end.
    ///
    /// # Errors
    /// Fails on a storage error, or with the visitor's error.
    pub fn scan(&self, below: &[u8], limit: usize, visit: SourceVisitor<'_>) -> Result<Vec<u8>, FatalError> {
        let mut scan = Scan { position: below.to_vec(), rows_left: limit, visit };
        scan.table(ORDERS, &self.orders)?;
        scan.table(SALES_TOTALS, &self.sales_totals)?;
        scan.table(OFFICES, &self.offices)?;
        scan.table(PERFORMANCES, &self.performances)?;
        Ok(if scan.rows_left == 0 { scan.position } else { Vec::new() })
    }

    /// Returns a performance's event.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn event(&self, performance: PerformanceId) -> Result<Option<EventId>, FatalError> {
        Ok(read_record::<PerformanceRecord>(&self.performances, performance.0)?
            .map(|record| record.terms.event))
    }

    /// Returns the meaning of a performance's category and concession numbers: the hall and the layout version in
    /// big-endian order, then the concession keys separated by zero bytes. It is empty for an unknown performance.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn legend(&self, performance: PerformanceId) -> Result<Vec<u8>, FatalError> {
        let Some(PerformanceRecord { terms, .. }) =
            read_record::<PerformanceRecord>(&self.performances, performance.0)?
        else {
            return Ok(Vec::new());
        };
        let hall = terms.hall.0.to_be_bytes();
        let version = terms.layout_version.to_be_bytes();
        Ok([&hall[..], &version[..], terms.concessions.join("\0").as_bytes()].concat())
    }

    /// Returns a performance's sales totals, once counting has started.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn sales_totals(&self, performance: PerformanceId) -> Result<Option<SalesTotals>, FatalError> {
        self.sales_totals
            .get(&performance.0.to_be_bytes())?
            .map(|bytes| decode_sales_totals(bytes.value()))
            .transpose()
    }

    /// Returns an event's seller, if the ledger has recorded it.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn seller(&self, venue: u32, event: EventId) -> Result<Option<OrganizationId>, FatalError> {
        Ok(self.offices.event_seller(venue, event)?.organization)
    }
}

impl Reader<'_> {
    /// Visits all source rows.
    ///
    /// # Errors
    /// Fails on a storage error, or with the visitor's error.
    pub fn for_each_source(&self, visit: SourceVisitor<'_>) -> Result<(), FatalError> {
        let mut scan = Scan { position: SourceTables::END.to_vec(), rows_left: usize::MAX, visit };
        scan.table(ORDERS, self.orders_table()?)?;
        self.sales_totals_table()?.map_or(Ok(()), |rows| scan.table(SALES_TOTALS, rows))?;
        self.open_office_table()?.map_or(Ok(()), |rows| scan.table(OFFICES, rows))?;
        scan.table(PERFORMANCES, &self.state.open_table(self.names.performances_table())?)
    }
}

struct Scan<'v> {
    position: Vec<u8>,
    rows_left: usize,
    visit: SourceVisitor<'v>,
}

impl Scan<'_> {
    fn table<const N: usize>(
        &mut self,
        table: u8,
        rows: &impl ReadableTable<&'static [u8; N], Bytes>,
    ) -> Result<(), FatalError> {
        let end = match self.position.split_first() {
            Some((current, key)) if *current == table => Bound::Excluded(*sized::<N>(key)?),
            Some((current, _)) if *current > table => Bound::Unbounded,
            _ => return Ok(()),
        };
        for row in rows.range::<&[u8; N]>((Bound::Unbounded, end.as_ref()))?.rev().take(self.rows_left) {
            let (key, bytes) = row?;
            self.position = row_name(table, key.value());
            self.rows_left -= 1;
            if is_source(table, key.value()) {
                (self.visit)(&self.position, bytes.value())?;
            }
        }
        Ok(())
    }
}
