//! Live migration of a venue from one group's ledger to another's.
//!
//! A venue's data consists of its table rows (layouts, performances, seats, kills, holds, orders, customer
//! ticket counts and outbox tasks) and the responses to its recent idempotency keys. The data is **copied
//! while sales continue**. The *source* tracks the rows that change during the copy and resends them in ever
//! shorter rounds. Only then is the venue frozen, so sales pause just for the last round and one digest
//! comparison, not for the bulk copy.
//!
//! | step | applied at | from stage | to stage | effect |
//! |---|---|---|---|---|
//! | [`Prepare`](MigrationAction::Prepare) | source | owned, copied, departed | copied, departed | starts a new attempt and tracks changed rows |
//! | [`Depart`](MigrationAction::Depart) | source | copied | departed | freezes the venue; writes get [`Refusal::Moved`](crate::Refusal::Moved) |
//! | [`Stay`](MigrationAction::Stay) | source | copied, departed | owned | aborts the migration and resumes sales |
//! | [`Forget`](MigrationAction::Forget) | source | departed | leaving, gone | deletes the venue's rows in batches |
//! | [`Await`](MigrationAction::Await) | destination | –, gone, arriving | arriving | admits an attempt and fences off earlier ones |
//! | [`Arrive`](MigrationAction::Arrive) | destination | arriving | arriving | stores one piece (a batch of rows) |
//! | [`Settle`](MigrationAction::Settle) | destination | arriving | owned | stores the last piece and starts selling (the cutover) |
//! | [`Discard`](MigrationAction::Discard) | destination | –, arriving | leaving, gone | rules out a cutover at this epoch and deletes the rows |
//!
//! Every step carries the migration's target **epoch**, which the directory issues only once, and every step
//! can be retried. Two coordinators may run at the same time, and any message may be delayed or duplicated.
//! Each *attempt* therefore gets a number from the source's log, and the destination accepts only the latest
//! attempt's pieces, in sequence.
//!
//! # Single ownership
//!
//! `Settle` is the commit point, and it takes effect only once in the destination's log. The coordinator may
//! send `Stay` only after the destination has acknowledged [`MigrationAction::Discard`], which rules out a cutover at
//! that epoch, or after the source has recorded [`MoveDecision::Cancel`], which rules out sending one.
//! It may send `Forget` only after `Settle`. No ordering of messages can therefore let both
//! groups sell. The directory is updated afterwards and does not decide ownership.
//!
//! # Completeness
//!
//! The destination maintains a [`Digest`] of all rows it has received. `Settle` carries the digest that the
//! frozen source computed from its own tables. A lost row or an untracked change makes the digests differ,
//! and the venue stays at the source.
//!
//! # Untrusted sources
//!
//! The steps assume that the rows are sound: a malformed or contradictory row is a fatal error. If the source is less
//! trusted, check each batch with [`check_untrusted_batch`] and the complete venue with
//! [`audit_arriving_venue`](crate::audit::audit_arriving_venue) before their steps enter the log.
//!
//! # Forced takeover
//!
//! A group with a single voter can be lost together with data that only it has. An operator can then reassign
//! the venue without that voter. The data comes from another replica, as of a log entry that the directory
//! records as the *base*. The source is not involved and continues selling until it learns of the takeover.
//! It then *yields*: it stops selling, keeps its rows, and records every order that changed after the base as
//! a [`Conflict`]. The changes that do not clash are [merged](MergeStep) into the new owner, and a person
//! resolves the others.
//!
//! | step | applied at | from stage | to stage | effect |
//! |---|---|---|---|---|
//! | [`Yield`](MigrationAction::Yield) | source | owned, copied, departed | yielded | stops sales and records the conflicts |
//! | [`Judge`](MigrationAction::Judge) | source | yielded | yielded | records a person's verdict and starts any refund |
//! | [`Late`](MigrationAction::Late) | source | yielded | yielded | applies a gateway result to a conflicting order |
//! | [`Adopt`](MigrationAction::Adopt) | new owner | owned, copied | unchanged | imports one of the source's orders, valid or cancelled |
//! | [`Withdraw`](MigrationAction::Withdraw) | source | yielded | yielded | retracts a `Keep` verdict, as when the seats were resold |
//! | [`Close`](MigrationAction::Close) | source | yielded | yielded | marks a conflict as resolved |
//! | [`Forget`](MigrationAction::Forget) | source | yielded | leaving, gone | deletes the rows once no conflict is open |
//!
//! If such a group is lost while a venue is handed over to it, the frozen source takes the venue back: it applies a
//! takeover's `Settle`, at the next epoch, to its own rows.
//!
//! An order is never both kept and refunded. The source's log holds only one verdict for it at a time. If the
//! new owner rejects the adoption, it stores that response under the request's idempotency key, so a delayed
//! retry is rejected too.
//!
//! # Audit trail
//!
//! Both groups continue their own hash chains. The source's chain covers the venue up to the freeze. The
//! destination's chain includes the hash of every piece and, in `Settle`, the source's chain link at the
//! freeze. An older receipt can therefore be verified against the source's journal, up to that link. A
//! migrated order refers to the destination's entry that imported it, and its later receipts come from the
//! destination.

mod change_tracking;
mod conflict;
mod decision;
mod digest;
mod foreign_ids;
mod merge;
mod queries;
mod row_check;
mod rows;

pub(crate) use change_tracking::{ChangeTracker, TrackedOutbox, TrackedTable, venue_from_key};
pub use conflict::{Conflict, ConflictCause, ConflictOutcome, ConflictVerdict};
pub use decision::MoveDecision;
pub use digest::Digest;
pub use foreign_ids::decode_for_venue;
pub(crate) use foreign_ids::observe_decoded_id;
use marquee_schema::Stored;
pub(crate) use merge::{ClaimRecord, RemainingRecords};
pub use merge::{MergeStep, SEAT_CLAIMS_MAX, SeatClaim};
pub use row_check::check_untrusted_batch;
pub(crate) use rows::encode_order_for_transfer;
pub use rows::{Blob, RowBatch, RowKey, RowUpdate, StoredAnswer, TableKind};
use serde::Deserialize;

use crate::command::PaymentResult;
use crate::ids::{COUNTER_MAX, OrderId};
use crate::orders::order::{GatewayRefundState, Order, RefundId};
use crate::store::command_log::ChainLink;

/// One step of a venue's migration. See the module documentation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct MigrationStep {
    /// The venue's number.
    pub venue: u32,
    /// Target epoch of the migration.
    pub epoch: u64,
    /// The action to apply.
    pub act: MigrationAction,
}

/// The action of a migration step. See the module documentation.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum MigrationAction {
    /// Starts a migration attempt at the source. The returned [`MigrationState`] contains the attempt number.
    #[stored(since = 0)]
    Prepare,
    /// Freezes the venue at the source, which then rejects writes to it.
    #[stored(since = 0, fields = 1)]
    Depart {
        /// The attempt that copied the venue.
        attempt: u64,
    },
    /// Aborts the migration and resumes sales at the source. Allowed only after the destination has discarded
    /// the venue, or after [`MoveDecision::Cancel`].
    #[stored(since = 0)]
    Stay,
    /// Deletes the venue's rows at the source. Allowed only after the cutover at the destination.
    #[stored(since = 0, fields = 1)]
    Forget {
        /// Maximum number of rows to delete or, from feature level 19 on, to skip. Repeat the step until it counts fewer.
        limit: u32,
    },
    /// Makes the destination accept row batches from one migration attempt.
    #[stored(since = 0, fields = 1)]
    Await {
        /// The attempt number.
        attempt: u64,
    },
    /// Stores a batch of rows at the destination.
    #[stored(since = 0)]
    Arrive(RowBatch),
    /// Performs the cutover: the destination starts selling the venue.
    #[stored(since = 0)]
    Settle(Cutover),
    /// Permanently rejects this migration at the destination and deletes the rows received.
    #[stored(since = 0, fields = 1)]
    Discard {
        /// Maximum number of rows to delete or, from feature level 19 on, to skip. Repeat the step until it counts fewer.
        limit: u32,
    },
    /// Stops sales here because another group has taken over the venue.
    #[stored(since = 0, fields = 1)]
    Yield {
        /// The point in this group's history that the new owner took over from.
        base: HandoverPoint,
    },
    /// Records the verdict for a conflicting order.
    #[stored(since = 0, fields = 2)]
    Judge {
        /// The conflicting order.
        order: OrderId,
        /// The chosen resolution.
        verdict: ConflictVerdict,
    },
    /// Applies a late gateway result to a conflicting order.
    #[stored(since = 0, fields = 2)]
    Late {
        /// The conflicting order.
        order: OrderId,
        /// The gateway's result.
        news: GatewayResult,
    },
    /// Retracts a `Keep` verdict because the new owner rejected the order. From feature level 20 on, it also records
    /// why a changed order was not merged.
    #[stored(since = 0, fields = 2)]
    Withdraw {
        /// The conflicting order.
        order: OrderId,
        /// The new owner's reason for rejecting it.
        why: String,
    },
    /// Marks a conflict as resolved.
    #[stored(since = 0, fields = 2)]
    Close {
        /// The conflicting order.
        order: OrderId,
        /// The final outcome.
        end: ConflictOutcome,
    },
    /// Imports an order from the group that owned the venue before a forced takeover.
    #[stored(since = 0)]
    Adopt(Box<OrderImport>),
}

/// A result reported by a payment gateway.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum GatewayResult {
    /// The result of a payment.
    #[stored(since = 0)]
    Payment(PaymentResult),
    /// The result of a refund.
    #[stored(since = 0, fields = 2)]
    Refund {
        /// The refund within the order.
        refund: RefundId,
        /// `Ok` if the refund succeeded, otherwise the failure message.
        result: Result<(), String>,
    },
    /// A refund or dispute that originated at the gateway. Requires feature level 5.
    #[stored(since = 5, fields = 4)]
    AtGateway {
        /// The gateway's id for the payment.
        intent: String,
        /// The gateway's id for the refund or dispute.
        name: String,
        /// Amount in minor units of the order's currency.
        amount: i64,
        /// Current state of the refund or dispute.
        act: GatewayRefundState,
    },
}

/// An order imported from a ledger that no longer sells the venue. Its valid tickets become valid here.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct OrderImport {
    /// The order as stored in the other ledger.
    pub order: Order,
    /// The layout version that the order's seat indices refer to.
    pub layout_version: u32,
    /// Whether the sales totals count the payment on the day it was captured instead of the day of the
    /// import. Requires feature level 6. From level 15 on, it sets only the order's payment time.
    #[stored(since = 6)]
    #[serde(default)]
    pub keeps_day: bool,
}

/// The data that the destination needs for the cutover.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Cutover {
    /// The last batch of rows, which completes the venue's data.
    pub last: RowBatch,
    /// Digest of all of the venue's rows at the frozen source.
    pub digest: Digest,
    /// The source's state at the handover.
    pub departure: HandoverPoint,
    /// For a forced takeover, the id counter in the copied data. The destination then records a
    /// [rollback](crate::recovery::rollback).
    #[stored(since = 9)]
    #[serde(default)]
    pub lost_after: Option<u64>,
}

/// The state of the source's ledger at the point where a venue is handed over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct HandoverPoint {
    /// The source's id counter. The new owner continues from at least this value, so no id is issued twice.
    pub counter: u64,
    /// The link of the source journal's hash chain at or after the handover.
    pub link: ChainLink,
}

/// The migration state of a venue in one group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct MigrationState {
    /// Epoch of the venue's last migration that involved this group, or 0 if it never migrated.
    pub epoch: u64,
    /// Current stage of that migration.
    pub stage: MigrationPhase,
}

/// The stage of a venue's migration, as seen by one group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum MigrationPhase {
    /// This group sells the venue.
    #[stored(since = 0)]
    Owned,
    /// This group sells the venue while it is being copied to another group.
    #[stored(since = 0)]
    Copied(SourceProgress),
    /// The venue is frozen for the cutover.
    #[stored(since = 0)]
    Departed(SourceProgress),
    /// This group is receiving the venue's data.
    #[stored(since = 0)]
    Arriving(DestinationProgress),
    /// The venue's rows are being deleted.
    #[stored(since = 0)]
    Leaving,
    /// The venue's rows have been deleted.
    #[stored(since = 0)]
    Gone,
    /// Another group took over the venue. Its rows remain until all conflicts are resolved.
    #[stored(since = 0)]
    Yielded(HandoverPoint),
}

/// Migration progress at the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct SourceProgress {
    /// The epoch at which the source owns the venue.
    pub from: u64,
    /// Number of the latest attempt.
    pub attempt: u64,
    /// Log index at which change tracking started.
    pub since: u64,
}

/// Migration progress at the destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct DestinationProgress {
    /// Number of the attempt being accepted.
    pub attempt: u64,
    /// Number of row batches received in this attempt.
    pub pieces: u64,
    /// The source's log index up to which all changes have arrived, or 0 until the first full copy is
    /// complete.
    pub through: u64,
    /// Digest of all rows received.
    pub digest: Digest,
}

/// For each table, the id below which a venue that is being deleted has no rows left. Such a venue gains no rows.
///
/// From feature level 19 on, results depend on the cursors, so they are stored as the trailer of the venue's
/// [`MigrationState`]. Below that level, starting over from zero gives the same result.
#[derive(Debug, Default, Stored, Deserialize)]
#[stored(since = 19, fields = 8)]
pub(crate) struct CleanupCursors {
    /// Covers a performance's orders, customer counts and seats.
    pub(crate) performances: u128,
    pub(crate) kills: u128,
    pub(crate) holds: u128,
    pub(crate) sales_totals: u128,
    pub(crate) offices: u128,
    pub(crate) tasks: u64,
    pub(crate) inventory_counts: u128,
    pub(crate) layouts: u128,
}

impl HandoverPoint {
    /// Returns whether the source created `order` after this handover point.
    #[must_use]
    pub(crate) const fn is_before(self, order: OrderId) -> bool {
        order.counter() > self.counter & COUNTER_MAX
    }
}

impl MigrationState {
    /// The state of a venue that never migrated.
    pub const NEVER_MIGRATED: Self = Self { epoch: 0, stage: MigrationPhase::Owned };

    /// Returns whether the group sells the venue's seats.
    #[must_use]
    pub const fn is_selling(self) -> bool {
        match self.stage {
            MigrationPhase::Owned | MigrationPhase::Copied(_) => true,
            MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => false,
        }
    }

    /// Returns the epoch at which the group owns the venue, or `None` if it does not. A frozen venue still
    /// belongs to the source.
    #[must_use]
    pub const fn ownership_epoch(self) -> Option<u64> {
        match self.stage {
            MigrationPhase::Owned => Some(self.epoch),
            MigrationPhase::Copied(copying) | MigrationPhase::Departed(copying) => Some(copying.from),
            MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => None,
        }
    }

    /// Returns whether this group is responsible for expiring a hold. `order` is the order placed for that
    /// hold, if any.
    #[must_use]
    pub(crate) fn should_expire_hold(self, order: Option<OrderId>) -> bool {
        match self.stage {
            MigrationPhase::Owned | MigrationPhase::Copied(_) => true,
            // The new owner does not have this order, and its payment may be pending.
            MigrationPhase::Yielded(base) => order.is_some_and(|order| base.is_before(order)),
            MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone => false,
        }
    }

    /// Returns whether changes to the venue's rows are tracked.
    #[must_use]
    pub(crate) const fn tracks_changes(self) -> bool {
        match self.stage {
            MigrationPhase::Copied(_) | MigrationPhase::Departed(_) => true,
            MigrationPhase::Owned
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_) => false,
        }
    }
}
