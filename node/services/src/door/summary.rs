//! The part of a door's manifest that takes reading all orders of a performance, and its cache.

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::door::Denial;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record::encode_without_checksum;
use marquee_ledger::{FatalError, Order, PerformanceId, TicketId};
use marquee_schema::Level;
use parking_lot::Mutex;
use serde::Serialize;

use super::scanning::denial_name;
use super::snapshot::Door;
use crate::box_office::office_level;

/// Number of orders read per batch.
const ORDER_BATCH_SIZE: usize = 500;
/// The cache is emptied when its [weight](OrderSummary::weight) would exceed this, which is about 10 MB.
const CACHE_WEIGHT_MAX: usize = 200_000;
/// Length of a version before it is encoded. Scanners send many versions in one URL.
const VERSION_BYTES: usize = 12;

/// Each summary is stored with a version of everything that it was derived from, so all groups can share the cache and
/// nothing needs to invalidate it.
static CACHE: Mutex<BTreeMap<PerformanceId, (String, Arc<OrderSummary>)>> = Mutex::new(BTreeMap::new());

/// A ticket with revoked codes.
#[derive(Serialize)]
pub struct Revocation {
    /// The ticket's id.
    pub ticket: TicketId,
    /// The ticket's codes with a serial number below this are revoked. If `None`, all its codes are.
    pub below_serial: Option<u32>,
    /// The [name](denial_name) of the denial.
    pub reason: &'static str,
}

/// The result of reading all orders of a performance. It contains no personal data.
pub(super) struct OrderSummary {
    pub(super) revoked: Vec<Revocation>,
    pub(super) lost: Vec<(u64, u64)>,
    /// The version of `revoked` and `lost`.
    pub(crate) version: String,
    /// The version of the old barcodes, or `None` if no order was imported.
    pub(super) old_barcodes: Option<String>,
    /// The version of the series barcodes, or `None` if there are none.
    pub(super) subscription_barcodes: Option<String>,
}

impl OrderSummary {
    /// Reads the orders only if one has changed since the last call, or if the sales index is being built.
    pub(super) fn cached(door: &Door<'_>) -> Result<Arc<Self>, FatalError> {
        let id = door.id();
        let level = office_level(door.node.replica(), id.office());
        let Some(inputs) = inputs_version(door, level)? else {
            return Self::read(&door.ledger, id).map(Arc::new);
        };
        if let Some((_inputs, summary)) = CACHE.lock().get(&id).filter(|(known, _summary)| *known == inputs) {
            return Ok(Arc::clone(summary));
        }
        let summary = Arc::new(Self::read(&door.ledger, id)?);
        let mut cache = CACHE.lock();
        cache.remove(&id);
        let weight: usize = cache.values().map(|(_inputs, other)| other.weight()).sum();
        if weight + summary.weight() > CACHE_WEIGHT_MAX {
            cache.clear();
        }
        cache.insert(id, (inputs, Arc::clone(&summary)));
        Ok(summary)
    }

    fn read(ledger: &Reader<'_>, id: PerformanceId) -> Result<Self, FatalError> {
        let mut revoked = Vec::new();
        let mut series = Vec::new();
        let mut has_imports = false;
        for_each_order(ledger, id, &mut |order| {
            has_imports |= order.is_imported();
            let entries = ledger.subscription_tickets(order)?.into_iter();
            series.extend(entries.map(|entry| (entry.barcode, entry.ticket, entry.serial)));
            let is_unpaid = ledger.is_unconfirmed_sale(order)?;
            revoked.extend(revoked_tickets(order, is_unpaid || ledger.door_note(order)?.is_blocked));
            Ok(())
        })?;
        let lost = ledger.lost_counters(id)?.into_iter();
        let lost: Vec<_> = lost.map(|range| (*range.start(), *range.end())).collect();
        let old_barcodes = has_imports.then(|| ledger.old_barcodes(id)).transpose()?;
        Ok(Self {
            version: version_of(&(&revoked, &lost)),
            revoked,
            lost,
            old_barcodes: old_barcodes.map(|barcodes| version_of(&barcodes)),
            subscription_barcodes: (!series.is_empty()).then(|| version_of(&series)),
        })
    }

    /// Returns the approximate size, in units of one revoked ticket.
    const fn weight(&self) -> usize {
        10 + self.revoked.len() + self.lost.len()
    }
}

/// Returns a short hash of `content` in base64url.
pub(super) fn version_of(content: &impl Serialize) -> String {
    BASE64URL_NOPAD.encode(&blake3::hash(&encode_without_checksum(content)).as_bytes()[..VERSION_BYTES])
}

/// Visits the orders of a performance, oldest first.
pub(super) fn for_each_order(
    ledger: &Reader<'_>,
    id: PerformanceId,
    visit: &mut dyn FnMut(&Order) -> Result<(), FatalError>,
) -> Result<(), FatalError> {
    let mut after = None;
    loop {
        let orders = ledger.performance_orders(id, after, ORDER_BATCH_SIZE)?;
        let Some(last) = orders.last() else { return Ok(()) };
        after = Some(last.id);
        orders.iter().try_for_each(&mut *visit)?;
    }
}

/// Returns a version of everything that [`OrderSummary::read`] reads, or `None` while the sales index is incomplete.
fn inputs_version(door: &Door<'_>, level: Level) -> Result<Option<String>, FatalError> {
    let id = door.id();
    let Some(checksum) = door.index.door_checksum(id)? else { return Ok(None) };
    let mut unconfirmed = Vec::new();
    for order in door.ledger.unconfirmed_sales(id.office())? {
        if door.ledger.order(order)?.is_some_and(|order| order.performance == id) {
            unconfirmed.push(order);
        }
    }
    Ok(Some(version_of(&(checksum, level.0, unconfirmed, door.ledger.possibly_lost_counters(id)?))))
}

fn revoked_tickets(order: &Order, is_blocked: bool) -> impl Iterator<Item = Revocation> {
    // Unpaid tickets never had a code.
    let issued = (0..).zip(&order.tickets).filter(|(_index, ticket)| ticket.status != TicketStatus::Pending);
    issued.filter_map(move |(index, ticket)| {
        let for_all = order
            .denial_reason(index, ticket.serial)
            .filter(|denial| *denial != Denial::Transferred)
            .or(is_blocked.then_some(Denial::Blocked));
        (for_all.is_some() || ticket.serial > 0).then(|| Revocation {
            ticket: order.id.ticket(index),
            below_serial: for_all.is_none().then_some(ticket.serial),
            reason: denial_name(for_all.unwrap_or(Denial::Transferred)),
        })
    })
}
