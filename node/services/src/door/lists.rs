//! The keys, rules, revocations and barcodes with which a scanner validates a performance's tickets offline.

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::replica::Failure;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::PricedSeat;
use marquee_ledger::door::{DenyCondition, ScanProperty};
use marquee_ledger::{FatalError, TicketId};

use super::old_barcodes::barcode_digest;
use super::scanning::denial_name;
use super::snapshot::Door;
use super::summary::{OrderSummary, Revocation, for_each_order, version_of};
use crate::box_office::office_level;

/// Number of days for which an offline scanner can apply a rule that counts entries per day.
const MANIFEST_DAYS: usize = 32;

/// The lists of one performance. They contain no personal data.
pub struct ValidationLists {
    /// Whether the performance is cancelled.
    pub is_cancelled: bool,
    /// Ed25519 public keys in base64url, by the key number in ticket codes.
    pub keys: BTreeMap<String, String>,
    /// The gate's rules, in order.
    pub conditions: Vec<DenyCondition>,
    /// The starts of today and the following days, in Unix milliseconds.
    pub day_starts_ms: Vec<u64>,
    /// `None` if no order was ever imported for the performance.
    pub old_barcodes: Option<BarcodeList>,
    /// `None` if no fixed series was sold for the performance.
    pub subscription_barcodes: Option<BarcodeList>,
    summary: Arc<OrderSummary>,
}

/// Barcodes that stand for tickets of a performance.
pub struct BarcodeList {
    /// A hash of the entries and of the inputs of their labels.
    pub version: String,
    /// The tickets by [`barcode_digest`]. `None` if the scanner has this version.
    pub tickets: Option<TicketsByDigest>,
}

/// The ticket that a barcode stands for.
pub struct BarcodeTicket {
    /// The ticket's id.
    pub id: TicketId,
    /// The seat or area, with its price category and concession.
    pub seat: PricedSeat,
    /// The serial number of a series barcode.
    pub serial: Option<u32>,
}

/// The versions of the barcode lists that a scanner has.
#[derive(Clone, Copy)]
pub struct KnownVersions<'v> {
    /// The version of [`ValidationLists::old_barcodes`].
    pub old_barcodes: Option<&'v str>,
    /// The version of [`ValidationLists::subscription_barcodes`].
    pub subscription_barcodes: Option<&'v str>,
}

type TicketsByDigest = BTreeMap<String, BarcodeTicket>;

impl ValidationLists {
    /// Reads the lists, without the barcodes that the scanner already has.
    pub fn read(door: &Door<'_>, known: KnownVersions<'_>) -> Result<Self, Failure> {
        let summary = OrderSummary::cached(door)?;
        let keys = door.node.selling().ticket_keys().public_keys_for_venue(door.id().partition());
        Ok(Self {
            is_cancelled: door.seating.performance.status == PerformanceStatus::Cancelled,
            keys: keys
                .iter()
                .map(|(number, key)| (number.to_string(), BASE64URL_NOPAD.encode(key)))
                .collect(),
            conditions: deny_conditions(door)?,
            day_starts_ms: door.day_starts_ms(MANIFEST_DAYS),
            old_barcodes: barcode_list(
                door,
                summary.old_barcodes.as_deref(),
                known.old_barcodes,
                read_old_barcodes,
            )?,
            subscription_barcodes: barcode_list(
                door,
                summary.subscription_barcodes.as_deref(),
                known.subscription_barcodes,
                read_subscription_barcodes,
            )?,
            summary,
        })
    }

    /// Returns the tickets with revoked codes.
    #[must_use]
    pub fn revoked(&self) -> &[Revocation] {
        &self.summary.revoked
    }

    /// Returns the inclusive ranges of order counters that do not exist, although their codes can have valid signatures.
    #[must_use]
    pub fn lost(&self) -> &[(u64, u64)] {
        &self.summary.lost
    }

    /// Returns the versions of the whole, of the old barcodes and of the series barcodes. Those of missing lists are empty.
    #[must_use]
    pub fn versions(&self) -> [String; 3] {
        let Self {
            is_cancelled,
            keys,
            conditions,
            day_starts_ms,
            old_barcodes,
            subscription_barcodes,
            summary,
        } = self;
        let [old, series] = [old_barcodes, subscription_barcodes]
            .map(|list| list.as_ref().map(|list| list.version.clone()).unwrap_or_default());
        let conditions: Vec<_> = conditions
            .iter()
            .map(|rule| (property_name(rule.fact), rule.from, rule.to, denial_name(rule.denial)))
            .collect();
        let whole =
            version_of(&(is_cancelled, keys, conditions, day_starts_ms, &summary.version, &old, &series));
        [whole, old, series]
    }
}

/// Returns the name in the API of the value that a rule tests.
#[must_use]
pub const fn property_name(property: ScanProperty) -> &'static str {
    match property {
        ScanProperty::Time => "time",
        ScanProperty::Category => "category",
        ScanProperty::Entries => "entries",
        ScanProperty::EntriesLessExits => "entries_less_exits",
        ScanProperty::DayEntries => "day_entries",
        ScanProperty::DayEntriesLessExits => "day_entries_less_exits",
    }
}

fn deny_conditions(door: &Door<'_>) -> Result<Vec<DenyCondition>, FatalError> {
    let office = door.id().office();
    let categories: Vec<String> =
        door.seating.map.map.categories.iter().map(|category| category.key.clone()).collect();
    let schedule = door.seating.performance.schedule;
    let closing_ms = schedule.default_closing_ms(office_level(door.node.replica(), office));
    let rules =
        door.ledger.door_rules(office, Some(door.id()))?.for_performance(schedule.starts_at_ms, closing_ms);
    Ok(rules.deny_conditions(door.gate, schedule.starts_at_ms, &categories))
}

fn barcode_list(
    door: &Door<'_>,
    entries_version: Option<&str>,
    known_version: Option<&str>,
    read: fn(&Door<'_>) -> Result<TicketsByDigest, FatalError>,
) -> Result<Option<BarcodeList>, FatalError> {
    let Some(entries_version) = entries_version else { return Ok(None) };
    let version = version_of(&(door.labels_version(), entries_version));
    let tickets = (known_version != Some(version.as_str())).then(|| read(door)).transpose()?;
    Ok(Some(BarcodeList { version, tickets }))
}

fn read_old_barcodes(door: &Door<'_>) -> Result<TicketsByDigest, FatalError> {
    let mut barcodes = door.ledger.old_barcodes(door.id())?;
    barcodes.sort_unstable_by_key(|old| old.ticket);
    let mut tickets = BTreeMap::new();
    for of_order in barcodes.chunk_by(|one, other| one.ticket.order() == other.ticket.order()) {
        let Some(order) = door.ledger.order(of_order[0].ticket.order())? else { continue };
        tickets.extend(of_order.iter().filter_map(|old| {
            let seat = order.tickets.get(usize::from(old.ticket.index()?))?.place;
            Some((
                barcode_digest(door.id(), &old.barcode),
                BarcodeTicket { id: old.ticket, seat, serial: None },
            ))
        }));
    }
    Ok(tickets)
}

fn read_subscription_barcodes(door: &Door<'_>) -> Result<TicketsByDigest, FatalError> {
    let mut tickets = BTreeMap::new();
    for_each_order(&door.ledger, door.id(), &mut |order| {
        for (entry, ticket) in door.ledger.subscription_tickets(order)?.into_iter().zip(&order.tickets) {
            let listed = BarcodeTicket { id: entry.ticket, seat: ticket.place, serial: Some(entry.serial) };
            tickets.insert(barcode_digest(door.id(), &entry.barcode), listed);
        }
        Ok(())
    })?;
    Ok(tickets)
}
