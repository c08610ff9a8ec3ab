//! The ticket sales ledger: a deterministic state machine for seats, holds, orders and money.
//!
//! The ledger is a pure function over redb tables. Its input is a [`Request`], the index of the Raft log
//! entry that carries it, and the time at which the leader proposed that entry. Its output is an [`Answer`]
//! and the updated tables. The crate uses no clock, network, randomness or async code, so replicas that apply
//! the same entries store the same bytes.
//!
//! # Model
//!
//! The unit of sale is a [`performance`](terms::Terms): one showing of an event in one hall. The hall's
//! [`Layout`] numbers its seats consecutively. Each seat of a performance is `free`, `held`, `booked` or
//! `killed` (taken off sale), and a seat that is not free has exactly one owner. General-admission areas have
//! no numbered seats, so the ledger only counts their admissions. Holds, orders and limits treat one
//! admission like one seat.
//!
//! A buyer *holds* seats until an expiry time and then *orders* them. The order is *booked* when its payment
//! is captured. An expired hold frees its seats. A payment that arrives after the hold expired books the same
//! seats if they are still free, and is refunded automatically otherwise.
//!
//! Side effects, such as charging a card or issuing a refund, are written to the outbox in the same commit.
//! Their results come back as further commands.
//!
//! A venue can migrate to another Raft group's ledger while sales continue: see [`migration`]. Tills, door
//! scanning and seats allotted to resellers are in [`office`]. [`rollback`] keeps identifiers unique after a restore.
//! A [`waiting_room`] restricts holds to the visitors that it has admitted. A [`waitlist`] gets freed seats first.
//!
//! # Usage
//!
//! Open a [`Ledger`] over the tables and apply log entries in order. For each entry, call
//! [`begin`](Ledger::begin), then [`apply`](LedgerEntry::apply) for each command, then
//! [`finish`](LedgerEntry::finish), all in one write transaction that the caller owns. `finish` reports the
//! [`Change`]s that live views and background workers consume. A [`read::Reader`] runs queries against a
//! snapshot.
//!
//! # Reading order
//!
//! 1. Basic types: [`ids`], [`money`], [`layout`], [`terms`], [`pricing`].
//! 2. The public interface: [`command`], [`refusal`], [`hold`], [`order`], [`change`], [`limits`],
//!    [`sales_totals`], [`gateway_calls`].
//!    After the sale: [`rules`], [`quote`], [`debts`], [`history`], [`documents`], [`exchange`], [`purchase`], [`accounting`].
//! 3. Storage: `tables`, the [`record`] encoding, the [`codec`] of commands and the [`journal`].
//! 4. Seat selection: `compiled_layout`, `inventory` (a performance's seats in memory) and `best_available`.
//! 5. The business rules in `apply`, and the [`audit`], which verifies their results independently.
//!
//! # Invariants
//!
//! The [`audit`] checks these on any copy of the tables, except the fourth, which the [`journal`] enforces:
//!
//! 1. A seat of a performance has at most one owner, and at most one ledger sells a given venue.
//! 2. free + held + booked + killed = capacity, for each performance and each area. An area's withheld
//!    tickets count as killed.
//! 3. Every order's postings sum to zero. The captured amount minus refunds is fully accounted for by its
//!    valid tickets, retained fees and pending refunds.
//! 4. The same idempotency key always gets the same response.
//! 5. The journal's hash chain is unbroken.

pub mod accounting;
pub mod answers;
mod apply;
pub mod attendees;
pub mod audit;
pub mod bank_transfer;
pub mod basket;
mod best_available;
mod booking_number;
pub mod buyer_correction;
mod cache;
pub mod campaigns;
pub mod capacity;
pub mod card_products;
pub mod cards;
pub mod category_counts;
pub mod change;
pub mod checkout;
pub mod codec;
pub mod command;
pub mod commerce;
mod compiled_layout;
pub mod comps;
pub mod connected_charge;
pub mod contact;
pub mod contact_records;
pub mod customers;
pub mod debts;
pub mod discarded;
pub mod documents;
pub mod erasure;
mod error;
pub mod exchange;
mod free_orders;
pub mod gateway_calls;
pub mod guest_list;
pub mod hall_schedule;
pub mod history;
pub mod hold;
pub mod iban;
pub mod ids;
pub mod imported_orders;
mod inventory;
pub mod journal;
pub mod layout;
pub mod levels;
pub mod limits;
mod log_position;
pub mod lost_payments;
pub mod marketing;
pub mod migration;
pub mod money;
mod named_enum;
pub mod office;
pub mod on_sales;
pub mod order;
pub mod order_extension;
mod order_head;
mod order_kind;
mod order_progress;
pub mod order_rows;
pub mod packages;
pub mod packed_map;
pub mod person;
pub mod placement;
pub mod plural;
pub mod pricing;
pub mod promo_codes;
pub mod purchase;
pub mod quote;
pub mod read;
pub mod record;
pub mod refusal;
mod repeated_erasures;
pub mod rollback;
pub mod rows_read;
pub mod rules;
pub mod sales_totals;
pub mod sandbox;
mod snapshot;
pub mod sources;
pub mod staff_transfer;
pub mod stock;
mod tables;
pub mod terms;
pub mod unmerged;
mod visitor;
pub mod waiting_room;
pub mod waitlist;

pub use apply::{HoldPreview, Ledger, LedgerEntry, Options};
pub use booking_number::BookingNumber;
pub use change::Change;
pub use command::{Answer, Command, Outcome, Request, RequestKey};
pub use error::FatalError;
pub use hold::Hold;
pub use ids::{
    AccountId, AllotmentId, ConversationId, CustomerId, EventId, HallId, HoldId, OfficeId, OrderId,
    OrganizationId, PackageId, PerformanceId, PriceListId, RenewalId, TicketId, TillId, VenueId,
};
pub use journal::Journal;
pub use layout::Layout;
pub use limits::Limits;
pub use log_position::LogPosition;
pub use marquee_schema::Level;
pub use money::{Currency, Money};
pub use order::Order;
pub use order_kind::OrderKind;
pub use refusal::Refusal;
pub use sales_totals::SalesTotals;
pub use snapshot::{LedgerNamespace, LedgerSnapshot};
pub use visitor::TableVisitor;
