//! Orders that another ticketing system sold. Requires feature level 18.
//!
//! An imported order is an ordinary order that was [paid elsewhere](crate::money::Tender::Elsewhere). It records no
//! tax and gets no receipt or invoice, and its refunds become [debts](crate::payments::debts). An exchange reverses the
//! tax that the other system declared.
//!
//! A row is identified by its performance, its order's reference and its barcode. Without a barcode, its seat or area
//! and its ticket type take that role. Neither the file nor the [`ImportId`] matters, so any
//! export of the same data can be imported again.
//!
//! An old barcode is unique within a performance. It stands for its ticket's [first code](OLD_BARCODE_SERIAL), so both
//! share one admission and stop working together.

mod queries;
pub(crate) mod records;
mod rules;
pub(crate) mod verdicts;

use marquee_schema::Stored;
use serde::Deserialize;

pub use self::verdicts::EarlierOrder;
use crate::command::{SeatOrArea, Secret};
use crate::customers::contact::ContactInput;
use crate::ids::{AccountId, ImportId, OrganizationId, PerformanceId, TicketId};
use crate::money::currency::Currency;
use crate::orders::order::{Buyer, Order};

/// Maximum number of orders in a batch, and in one step of an undo.
pub const MAX_BATCH_ORDERS: usize = 100;
/// Maximum number of tickets in a batch, and of one reference for one performance.
pub const MAX_BATCH_TICKETS: usize = 1_000;
/// Maximum length in bytes of a barcode, a reference, a name and an e-mail address.
pub const MAX_TEXT_BYTES: usize = 512;
/// The [serial](crate::orders::order::Ticket::serial) with which an old barcode is scanned.
pub const OLD_BARCODE_SERIAL: u32 = 0;

/// The [gateway](crate::command::PaymentChoice::gateway) of an imported order. It is never called.
pub(crate) const IMPORT_GATEWAY: &str = "import";
/// The gateway once the import is undone.
pub(crate) const UNDONE_GATEWAY: &str = "import_undone";
/// The [method](crate::command::PaymentChoice::method) of an order that was imported without a confirmation.
pub(crate) const SILENT_METHOD: &str = "silent";

/// Identifies the part of an import that concerns one venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 3)]
pub struct ImportKey {
    /// The venue's number.
    pub venue: u32,
    /// The organization that imports. The caller checks that it sells the performances.
    pub seller: OrganizationId,
    /// Chosen by the caller. An id whose undo has started rejects further batches.
    pub id: ImportId,
}

/// Arguments of [`Command::ImportOrders`](crate::Command::ImportOrders).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 5)]
pub struct ImportBatch {
    /// The import that new orders belong to.
    pub import: ImportKey,
    /// The account or API key that imports.
    pub by: AccountId,
    /// The import's name in the seller's list, such as a file name.
    pub name: String,
    /// Whether each new order sends a confirmation and a webhook event, and later gets reminders.
    pub notifies: bool,
    /// The orders, which are applied in this sequence. Put those with canceled rows first, because they free seats.
    pub orders: Vec<ImportedOrder>,
}

/// All rows of a file that have the same performance and reference. More than 200 tickets become several orders.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 9)]
pub struct ImportedOrder {
    /// The performance, which need not be on sale.
    pub performance: PerformanceId,
    /// The version of the layout that the seat and area indices refer to.
    pub layout_version: u32,
    /// Currency of the prices.
    pub currency: Currency,
    /// The other system's order number. It must not be empty, and must hold no personal data, because erasure keeps it.
    /// Leading zeros are ignored when references are compared, because spreadsheets drop them.
    pub reference: String,
    /// Gives the buyer access to the order. It must not be derivable from the file.
    pub secret: Secret,
    /// May be empty. The account is ignored. Without a language, the buyer is not even notified of a cancellation.
    pub buyer: Buyer,
    /// Whether the buyer agreed to marketing e-mail. The consent dates from `placed_at_ms`, so a later withdrawal
    /// stands. Without that time, every withdrawal stands.
    pub has_consent: bool,
    /// Time of the original order, in Unix milliseconds. The default and maximum is the time of the import.
    pub placed_at_ms: Option<u64>,
    /// One entry for each admission, whatever its status.
    pub tickets: Vec<ImportedTicket>,
    /// The buyer's details. If they fail [`ContactInput::check`], the rows are invalid.
    #[stored(since = 21)]
    #[serde(default)]
    pub contact: ContactInput,
}

/// One admission in a file.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 6)]
pub struct ImportedTicket {
    /// The seat or area. It need not exist if the row is not valid and has a barcode.
    pub place: SeatOrArea,
    /// Index into [`Terms::concessions`](crate::catalog::terms::Terms::concessions).
    pub concession: u8,
    /// The amount paid in minor units, with tax.
    pub price: i64,
    /// `false` for a canceled, refunded or unpaid row.
    pub is_valid: bool,
    /// Time of the check-in, in Unix milliseconds. It is capped at the time of the import.
    pub checked_in_at_ms: Option<u64>,
    /// The content of the old barcode, which is compared exactly. May be empty.
    pub barcode: String,
    /// The [name on the ticket](crate::tickets::attendees), if the row creates it. May be empty.
    #[stored(since = 23)]
    #[serde(default)]
    pub attendee: String,
}

/// The effect of importing one row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum RowVerdict {
    /// The row becomes a valid ticket.
    #[stored(since = 18)]
    Imported,
    /// An earlier import created the ticket. Nothing changes, even if the ticket has been canceled since.
    #[stored(since = 18)]
    AlreadyImported,
    /// An earlier import created the ticket, and the row adds its check-in.
    #[stored(since = 18)]
    CheckedIn,
    /// The row is not valid, and has no valid ticket.
    #[stored(since = 18)]
    Skipped,
    /// The row is no longer valid, so its ticket is canceled. The other system refunds it, and no debt arises.
    #[stored(since = 18)]
    Canceled,
    /// The row is no longer valid, but its order has had an exchange, so staff must cancel the ticket.
    #[stored(since = 18)]
    CancelByHand,
    /// An earlier import has this ticket with another seat or area, or has canceled it. Nothing changes.
    #[stored(since = 18)]
    Differs,
    /// The seat is held, sold, allotted or killed, or an earlier row has it.
    #[stored(since = 18)]
    SeatTaken,
    /// The area has no capacity left.
    #[stored(since = 18)]
    AreaFull,
    /// Another ticket for the performance has the barcode.
    #[stored(since = 18)]
    DuplicateBarcode,
    /// The layout has no such seat or area.
    #[stored(since = 18)]
    UnknownSeat,
    /// The performance does not exist, is canceled, or has another layout version or currency.
    #[stored(since = 18)]
    PerformanceUnavailable,
    /// The price, the ticket type, the length of a text or the order's number of tickets is out of range.
    #[stored(since = 18)]
    Invalid,
}

/// The part of an import that concerns one venue. It is stored once the import has changed a ticket.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 9)]
pub struct ImportRecord {
    /// The venue, seller and id.
    pub key: ImportKey,
    /// See [`ImportBatch::name`].
    pub name: String,
    /// The account or API key that imported.
    pub by: AccountId,
    /// Time of the first change, in Unix milliseconds.
    pub at_ms: u64,
    /// The progress of an undo.
    pub status: ImportStatus,
    /// Number of orders created.
    pub orders: u64,
    /// Number of tickets created.
    pub tickets: u64,
    /// Number of tickets of earlier imports that this one canceled. An undo does not restore them.
    pub canceled_tickets: u64,
    /// Number of orders that the undo left in place, because they were
    /// [touched](crate::store::read::Reader::touched_orders).
    pub kept_orders: u64,
    /// Number of orders created with an e-mail address, from feature level 20 on.
    #[stored(since = 20)]
    #[serde(default)]
    pub emails: u64,
}

/// Whether an import has been undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ImportStatus {
    /// No undo has started.
    #[stored(since = 18)]
    Imported,
    /// The undo needs more steps.
    #[stored(since = 18)]
    Undoing,
    /// The undo is complete.
    #[stored(since = 18)]
    Undone,
}

/// The reason why a whole batch or undo step is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ImportRefusal {
    /// See [`ImportBatch::has_room_for`] and [`MAX_TEXT_BYTES`].
    #[error("the batch has too many orders or tickets, or its name is too long")]
    #[stored(since = 18)]
    TooLarge,
    /// The import's undo has started.
    #[error("the import was undone; start a new one")]
    #[stored(since = 18)]
    Undone,
    /// The seller has no such import at the venue.
    #[error("the import does not exist")]
    #[stored(since = 18)]
    UnknownImport,
}

/// An old barcode and its ticket, which may no longer be valid.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 2)]
pub struct OldBarcode {
    /// The content of the barcode.
    pub barcode: String,
    /// The ticket to scan, with [`OLD_BARCODE_SERIAL`].
    pub ticket: TicketId,
}

impl ImportKey {
    /// Creates the key of a seller's import at a venue.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId, id: ImportId) -> Self {
        Self { venue, seller, id }
    }
}

impl ImportBatch {
    /// Creates an empty batch that notifies nobody.
    #[must_use]
    pub const fn new(import: ImportKey, by: AccountId, name: String) -> Self {
        Self { import, by, name, notifies: false, orders: Vec::new() }
    }

    /// Returns whether the batch stays within its limits if `order` is added.
    #[must_use]
    pub fn has_room_for(&self, order: &ImportedOrder) -> bool {
        self.orders.len() < MAX_BATCH_ORDERS && self.ticket_count() + order.tickets.len() <= MAX_BATCH_TICKETS
    }

    pub(crate) fn is_within_limits(&self) -> bool {
        self.orders.len() <= MAX_BATCH_ORDERS
            && self.ticket_count() <= MAX_BATCH_TICKETS
            && self.name.len() <= MAX_TEXT_BYTES
    }

    fn ticket_count(&self) -> usize {
        self.orders.iter().map(|order| order.tickets.len()).sum()
    }
}

impl ImportedOrder {
    /// Creates an order without a buyer or tickets.
    #[must_use]
    pub fn new(
        performance: PerformanceId,
        layout_version: u32,
        currency: Currency,
        reference: String,
        secret: Secret,
    ) -> Self {
        Self {
            performance,
            layout_version,
            currency,
            reference,
            secret,
            buyer: Buyer::default(),
            has_consent: false,
            placed_at_ms: None,
            tickets: Vec::new(),
            contact: ContactInput::default(),
        }
    }

    /// Removes the names from all tickets.
    pub fn remove_attendees(&mut self) {
        for ticket in &mut self.tickets {
            ticket.attendee = String::new();
        }
    }
}

impl ImportedTicket {
    /// Creates a valid ticket that is not checked in.
    #[must_use]
    pub const fn new(place: SeatOrArea, concession: u8, price: i64, barcode: String) -> Self {
        Self {
            place,
            concession,
            price,
            is_valid: true,
            checked_in_at_ms: None,
            barcode,
            attendee: String::new(),
        }
    }
}

impl Order {
    /// Returns whether another system sold the order. Its [`intent`](Self::intent) is that system's order number.
    #[must_use]
    pub fn is_imported(&self) -> bool {
        self.choice.gateway == IMPORT_GATEWAY || self.is_undone_import()
    }

    /// Returns whether the order's import was undone, so that it counts neither as sold nor as refunded.
    #[must_use]
    pub fn is_undone_import(&self) -> bool {
        self.choice.gateway == UNDONE_GATEWAY
    }

    /// Returns whether the order was imported without [notifications](ImportBatch::notifies).
    #[must_use]
    pub fn is_silent_import(&self) -> bool {
        self.is_imported() && self.choice.method == SILENT_METHOD
    }
}
