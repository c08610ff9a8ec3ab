//! The ticket sales ledger: a deterministic state machine for seats, holds, orders and money.
//!
//! The ledger is a pure function over redb tables. Its input is a [`Request`], the index of the Raft log
//! entry that carries it, and the time at which the leader proposed that entry. Its output is an [`Answer`]
//! and the updated tables. The crate uses no clock, network, randomness or async code, so replicas that apply
//! the same entries store the same bytes.
//!
//! # Model
//!
//! The unit of sale is a [`performance`](catalog::terms::Terms): one showing of an event in one hall. The hall's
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
//! A venue can [migrate](operations::migration) to another Raft group's ledger while sales continue. Tills and seats
//! allotted to resellers are in [`box_office`], and scanning is in [`door`]. A [rollback](recovery::rollback) keeps
//! identifiers unique after a restore. A [`waiting_room`] restricts holds to the visitors that it has admitted. A
//! [`waitlist`] gets freed seats first.
//!
//! # Usage
//!
//! Open a [`Ledger`] over the tables and apply log entries in order. For each entry, call
//! [`begin`](Ledger::begin), then [`apply`](LedgerEntry::apply) for each command, then
//! [`finish`](LedgerEntry::finish), all in one write transaction that the caller owns. `finish` reports the
//! [`Change`]s that live views and background workers consume. A [`Reader`](store::read::Reader) runs queries against a
//! snapshot.
//!
//! # Reading order
//!
//! Each feature has one folder with its types, its reads, and a module `rules` that applies its commands.
//!
//! 1. Shared types: [`ids`], [`command`], [`refusal`], [`change`] and [`limits`](holds::limits).
//! 2. A sale: [`catalog`], [`pricing`], [`holds`], [`checkout`], [`orders`] and [`payments`].
//! 3. Its money: [`money`] plans and commits every change, and [`accounting`] stores the journal and the documents.
//! 4. After the sale: [`refunds`], [`exchanges`] and [`transfers`].
//! 5. The machinery: `apply` dispatches commands, [`store`] has the tables and encodings, and `legacy` replays the
//!    logs of lower feature levels. The [`audit`] verifies the results independently.
//!
//! # Invariants
//!
//! The [`audit`] checks these on any copy of the tables, except the fourth, which the
//! [`command_log`](store::command_log) enforces:
//!
//! 1. A seat of a performance has at most one owner, and at most one ledger sells a given venue.
//! 2. free + held + booked + killed = capacity, for each performance and each area. An area's withheld
//!    tickets count as killed.
//! 3. Every order's postings sum to zero. The captured amount minus refunds is fully accounted for by its
//!    valid tickets, retained fees and pending refunds.
//! 4. The same idempotency key always gets the same response.
//! 5. The command log's hash chain is unbroken.

pub mod accounting;
mod apply;
pub mod audit;
pub mod box_office;
pub mod catalog;
pub mod change;
pub mod checkout;
pub mod command;
pub mod customers;
pub mod door;
pub mod exchanges;
pub mod gift_cards;
pub mod holds;
pub mod ids;
pub mod imports;
mod legacy;
pub mod levels;
pub mod money;
pub mod operations;
pub mod orders;
pub mod packages;
pub mod payments;
pub mod plural;
pub mod pricing;
pub mod privacy;
pub mod recovery;
pub mod refunds;
pub mod refusal;
pub mod reports;
pub mod store;
pub mod tickets;
pub mod transfers;
pub mod waiting_room;
pub mod waitlist;

pub use apply::{Ledger, LedgerEntry, Options};
pub use catalog::layout::Layout;
pub use change::Change;
pub use command::{Answer, Command, Outcome, Request, RequestKey};
pub use holds::hold::Hold;
pub use holds::limits::Limits;
pub use holds::rules::hold_preview::HoldPreview;
pub use ids::{
    AccountId, AllotmentId, ConversationId, CustomerId, EventId, HallId, HoldId, OfficeId, OrderId,
    OrganizationId, PackageId, PerformanceId, PriceListId, RenewalId, TicketId, TillId, VenueId,
};
pub use money::currency::{Currency, Money};
pub use orders::booking_number::BookingNumber;
pub use orders::kind::OrderKind;
pub use orders::order::Order;
pub use refusal::Refusal;
pub use reports::sales_totals::SalesTotals;
pub use store::command_log::Journal;
pub use store::error::FatalError;
pub use store::log_position::LogPosition;
pub use store::snapshot::{LedgerNamespace, LedgerSnapshot};
pub use store::visitor::TableVisitor;
