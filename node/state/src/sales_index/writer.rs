//! Keeps the index in step with the ledger, and builds it from older rows.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::store::sources::{SourceChanges, SourceRow, SourceTables};
use marquee_ledger::{EventId, FatalError, Ledger, PerformanceId};
use redb::{ReadableTable, ReadableTableMetadata as _, Table, TableDefinition, WriteTransaction};

use super::entries::{Batch, Entries};
use super::{
    Bytes, SALE_PREFIX, STATUS_KEY, Sale, Scope, Status, WAITING_PREFIX, id_at, legend_key, next_waiting,
    performance_key, stored_legend, table_name, views, waiting_value,
};
use crate::machine::ChangePublisher;

/// The source rows of one background step, which delays sales by a few milliseconds.
const STEP_ROWS: usize = if cfg!(test) { 2 } else { 128 };
/// The source rows that are indexed when a group opens. A small ledger then needs no background build.
const OPENING_ROWS: usize = if cfg!(test) { 1 } else { 4_096 };
/// The most decoded orders that are cached until their payment ends. Beyond it, the oldest is decoded again.
const CHARGED_ORDERS_MAX: usize = 1_024;

/// The only writer of a group's index. It runs on the state thread.
pub(crate) struct IndexWriter {
    table: String,
    /// Names the sellers that the ledger has not recorded: below feature level 15, and while a venue arrives.
    catalog: Arc<dyn ChangePublisher>,
    status: Status,
    may_have_waiting: bool,
    /// The orders whose payment is in progress, by their records. The payment's result soon replaces each of them.
    charged_orders: BTreeMap<Vec<u8>, SourceRow>,
    /// Whether a corrupt record has already caused a rebuild since the node started.
    has_met_corruption: bool,
    /// Whether an index was deleted since this was last taken. Its pages can hold data that the ledger has erased.
    pub(crate) has_deleted_rows: bool,
}

impl IndexWriter {
    pub(crate) fn new(namespace: &str, catalog: Arc<dyn ChangePublisher>) -> Self {
        Self {
            table: table_name(namespace),
            catalog,
            status: Status::default(),
            may_have_waiting: false,
            charged_orders: BTreeMap::new(),
            has_met_corruption: false,
            has_deleted_rows: false,
        }
    }

    /// Starts over, unless the stored index belongs to exactly this ledger. An installed snapshot, or a version without
    /// an index, can have changed the ledger alone.
    pub(crate) fn open(&mut self, state: &WriteTransaction, ledger: &Ledger) -> Result<(), FatalError> {
        let definition = TableDefinition::<Bytes, Bytes>::new(&self.table);
        let ledger_hash = ledger.chain_head().hash;
        let stored =
            Status::read(&state.open_table(definition)?)?.filter(|status| status.ledger_hash == ledger_hash);
        match stored {
            Some(status) => self.status = status,
            None => self.start_over(state, ledger)?,
        }
        self.build(state, ledger, OPENING_ROWS).map(drop).or_else(|error| self.recover(state, ledger, error))
    }

    fn start_over(&mut self, state: &WriteTransaction, ledger: &Ledger) -> Result<(), FatalError> {
        let definition = TableDefinition::<Bytes, Bytes>::new(&self.table);
        self.has_deleted_rows |= !state.open_table(definition)?.is_empty()?;
        state.delete_table(definition)?;
        self.charged_orders.clear();
        self.status =
            Status { ledger_hash: ledger.chain_head().hash, built_from: SourceTables::END.to_vec() };
        Ok(())
    }

    /// Starts over after the first corrupt record. A second one is probably the ledger's, so it stays fatal.
    fn recover(
        &mut self,
        state: &WriteTransaction,
        ledger: &Ledger,
        error: FatalError,
    ) -> Result<(), FatalError> {
        if self.has_met_corruption || !matches!(error, FatalError::Damaged { .. }) {
            return Err(error);
        }
        tracing::warn!(table = %self.table, %error, "failed to update the sales index; rebuilding it");
        self.has_met_corruption = true;
        self.start_over(state, ledger)?;
        self.build(state, ledger, STEP_ROWS).map(drop)
    }

    /// Applies the changes of a finished log entry.
    pub(crate) fn update(
        &mut self,
        state: &WriteTransaction,
        ledger: &Ledger,
        changes: &SourceChanges,
    ) -> Result<(), FatalError> {
        self.apply_changes(state, ledger, changes).or_else(|error| self.recover(state, ledger, error))
    }

    fn apply_changes(
        &mut self,
        state: &WriteTransaction,
        ledger: &Ledger,
        changes: &SourceChanges,
    ) -> Result<(), FatalError> {
        let mut changes = changes.take();
        let ledger_hash = ledger.chain_head().hash;
        if changes.is_empty() && ledger_hash == self.status.ledger_hash {
            return Ok(());
        }
        self.status.ledger_hash = ledger_hash;
        let performances: Vec<_> =
            changes.keys().filter_map(|name| SourceRow::performance_named(name)).collect();
        // The build will read the other rows as they are by then.
        let built = changes.split_off(&self.status.built_from);
        let sources = LazySources { state, ledger, tables: OnceCell::new() };
        let mut update = Update::begin(self, &sources)?;
        for (name, [old, new]) in built {
            update.replace(&name, old.as_deref(), new.as_deref())?;
        }
        for performance in performances {
            update.refresh_legend(performance)?;
        }
        update.finish()
    }

    /// Indexes some of the missing rows. Returns whether there were any that it could index.
    pub(crate) fn build_step(
        &mut self,
        state: &WriteTransaction,
        ledger: &Ledger,
    ) -> Result<bool, FatalError> {
        self.build(state, ledger, STEP_ROWS)
            .or_else(|error| self.recover(state, ledger, error).map(|()| true))
    }

    fn build(&mut self, state: &WriteTransaction, ledger: &Ledger, rows: usize) -> Result<bool, FatalError> {
        let sources = LazySources { state, ledger, tables: OnceCell::new() };
        let below = self.status.built_from.clone();
        let mut update = Update::begin(self, &sources)?;
        let has_advanced = !below.is_empty() || update.index_waiting(rows)? > 0;
        let built_from =
            sources.get()?.scan(&below, rows, &mut |name, bytes| update.replace(name, None, Some(bytes)))?;
        update.writer.status.built_from = built_from;
        update.writer.may_have_waiting = next_waiting(&update.table, PerformanceId(0))?.is_some();
        update.finish()?;
        Ok(has_advanced)
    }
}

/// The ledger's tables, which most log entries do not need.
struct LazySources<'t> {
    state: &'t WriteTransaction,
    ledger: &'t Ledger,
    tables: OnceCell<SourceTables<'t>>,
}

impl<'t> LazySources<'t> {
    fn get(&self) -> Result<&SourceTables<'t>, FatalError> {
        if let Some(tables) = self.tables.get() {
            return Ok(tables);
        }
        let tables = self.ledger.source_tables(self.state)?;
        Ok(self.tables.get_or_init(|| tables))
    }
}

/// The changes of one log entry or build step.
struct Update<'u, 't> {
    writer: &'u mut IndexWriter,
    sources: &'u LazySources<'t>,
    table: Table<'t, Bytes, Bytes>,
    batch: Batch,
    /// Saves the lookup during an on-sale.
    last_sale: Option<(PerformanceId, Sale)>,
    last_legend: Option<(PerformanceId, Vec<u8>)>,
}

impl<'u, 't> Update<'u, 't> {
    fn begin(writer: &'u mut IndexWriter, sources: &'u LazySources<'t>) -> Result<Self, FatalError> {
        let table = sources.state.open_table(TableDefinition::new(&writer.table))?;
        Ok(Self { writer, sources, table, batch: Batch::default(), last_sale: None, last_legend: None })
    }

    fn finish(mut self) -> Result<(), FatalError> {
        self.batch.write(&mut self.table)?;
        self.table.insert(STATUS_KEY, self.writer.status.encode().as_slice())?;
        Ok(())
    }

    fn replace(&mut self, name: &[u8], old: Option<&[u8]>, new: Option<&[u8]>) -> Result<(), FatalError> {
        let mut after = new.map(|bytes| SourceRow::decode(name, bytes)).transpose()?;
        let mut before = None;
        if let Some(bytes) = old {
            let cached = self.writer.charged_orders.remove(bytes);
            let row = cached.map_or_else(|| SourceRow::decode(name, bytes), Ok)?;
            if !self.stop_waiting(name, &row)? {
                before = Some(row);
            }
        }
        if let (Some(SourceRow::SalesTotals(_, before)), Some(SourceRow::SalesTotals(_, after))) =
            (&mut before, &mut after)
        {
            views::totals::remove_unchanged_days(before, after);
        }
        let removed = self.entries(name, before.as_ref(), after.as_ref())?;
        let added = self.entries(name, after.as_ref(), before.as_ref())?;
        self.batch.replace(removed, added);
        if let Some((bytes, row)) = new.zip(after)
            && matches!(&row, SourceRow::Order(order) if order.charge_task.is_some())
        {
            if self.writer.charged_orders.len() >= CHARGED_ORDERS_MAX {
                self.writer.charged_orders.pop_first();
            }
            self.writer.charged_orders.insert(bytes.to_vec(), row);
        }
        Ok(())
    }

    /// Returns a row's [contribution](views::entries). If its seller is unknown, the row waits and contributes nothing.
    fn entries(
        &mut self,
        name: &[u8],
        row: Option<&SourceRow>,
        counterpart: Option<&SourceRow>,
    ) -> Result<Entries, FatalError> {
        let Some(row) = row else { return Ok(Entries::default()) };
        let Some((performance, event)) = row.performance() else {
            return Ok(views::entries(row, counterpart, None));
        };
        if let Some(sale) = self.sale(performance, event)? {
            return self.sale_entries(row, counterpart, sale);
        }
        self.table.insert(
            performance_key(WAITING_PREFIX, performance, name).as_slice(),
            waiting_value(event).as_slice(),
        )?;
        self.writer.may_have_waiting = true;
        Ok(Entries::default())
    }

    fn sale_entries(
        &mut self,
        row: &SourceRow,
        counterpart: Option<&SourceRow>,
        sale: Sale,
    ) -> Result<Entries, FatalError> {
        let mut entries = views::entries(row, counterpart, Some(sale));
        if let SourceRow::SalesTotals(performance, totals) = row {
            let legend: &[u8] = if totals.sales.is_empty() { &[] } else { self.legend(*performance)? };
            views::totals::add_all_time(&mut entries, totals, sale, legend);
        }
        Ok(entries)
    }

    /// Returns the stored legend, after storing the ledger's if there is none.
    fn legend(&mut self, performance: PerformanceId) -> Result<&[u8], FatalError> {
        let known = match self.last_legend.take() {
            Some((last, legend)) if last == performance => Some(legend),
            _ => stored_legend(&self.table, performance)?,
        };
        let legend = match known {
            Some(legend) => legend,
            None => self.store_legend(performance)?,
        };
        Ok(self.last_legend.insert((performance, legend)).1.as_slice())
    }

    fn store_legend(&mut self, performance: PerformanceId) -> Result<Vec<u8>, FatalError> {
        let legend = self.sources.get()?.legend(performance)?;
        self.table.insert(legend_key(performance).as_slice(), legend.as_slice())?;
        self.last_legend = None;
        Ok(legend)
    }

    /// Moves a performance's sums to its present legend. The entry's change to its totals must be in the batch already.
    fn refresh_legend(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let Some(old) = stored_legend(&self.table, performance)? else { return Ok(()) };
        let new = self.store_legend(performance)?;
        if old != new
            && let Some(sale) = Sale::read(&self.table, performance)?
            && let Some(totals) = self.sources.get()?.sales_totals(performance)?
        {
            let mut removed = Entries::default();
            let mut added = Entries::default();
            views::totals::add_all_time(&mut removed, &totals, sale, &old);
            views::totals::add_all_time(&mut added, &totals, sale, &new);
            self.batch.replace(removed, added);
        }
        Ok(())
    }

    /// Returns whether the row was waiting.
    fn stop_waiting(&mut self, name: &[u8], row: &SourceRow) -> Result<bool, FatalError> {
        match row.performance() {
            Some((performance, _event)) if self.writer.may_have_waiting => Ok(self
                .table
                .remove(performance_key(WAITING_PREFIX, performance, name).as_slice())?
                .is_some()),
            _ => Ok(false),
        }
    }

    /// Indexes up to `limit` waiting rows whose sellers have become known, and returns their number.
    fn index_waiting(&mut self, limit: usize) -> Result<usize, FatalError> {
        let mut from = PerformanceId(0);
        let mut count = 0;
        while count < limit
            && let Some((performance, name)) = next_waiting(&self.table, from)?
        {
            let key = performance_key(WAITING_PREFIX, performance, &name);
            let event = self.table.get(key.as_slice())?.and_then(|value| id_at(value.value(), 0).ok());
            let sale = self.sale(performance, event.map(EventId))?;
            let Some((sale, bytes)) = sale.zip(self.sources.get()?.get(&name)?) else {
                from = PerformanceId(performance.0 + 1);
                continue;
            };
            self.table.remove(key.as_slice())?;
            let entries = self.sale_entries(&SourceRow::decode(&name, &bytes)?, None, sale)?;
            self.batch.replace(Entries::default(), entries);
            count += 1;
        }
        Ok(count)
    }

    fn sale(
        &mut self,
        performance: PerformanceId,
        event: Option<EventId>,
    ) -> Result<Option<Sale>, FatalError> {
        if self.last_sale.is_none_or(|(last, _sale)| last != performance) {
            let sale = match Sale::read(&self.table, performance)? {
                Some(stored) => Some(stored),
                None => self.find_sale(performance, event)?,
            };
            self.last_sale = sale.map(|sale| (performance, sale));
        }
        Ok(self.last_sale.map(|(_performance, sale)| sale))
    }

    /// Looks the seller up and stores it, so that rows can still be removed when their performance is gone.
    fn find_sale(
        &mut self,
        performance: PerformanceId,
        event: Option<EventId>,
    ) -> Result<Option<Sale>, FatalError> {
        let sources = self.sources.get()?;
        let catalog = &self.writer.catalog;
        let venue = performance.partition();
        let event = if event.is_some() { event } else { sources.event(performance)? };
        let Some(event) = event.or_else(|| catalog.event_of(performance)) else { return Ok(None) };
        let Some(seller) = sources.seller(venue, event)?.or_else(|| catalog.owner_of(event)) else {
            return Ok(None);
        };
        let sale = Sale { scope: Scope::new(venue, seller), event };
        self.table
            .insert(performance_key(SALE_PREFIX, performance, &[]).as_slice(), sale.encode().as_slice())?;
        Ok(Some(sale))
    }
}
