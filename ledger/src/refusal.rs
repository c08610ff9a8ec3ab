//! Reasons for rejecting a command. A rejected command never changes seats, holds, orders or money.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounting::documents::MissingContent;
use crate::accounting::statement::StatementRefusal;
use crate::box_office::OfficeRefusal;
use crate::catalog::capacity::CapacityRefusal;
use crate::catalog::layout::SeatIndex;
use crate::checkout::basket::BasketRefusal;
use crate::customers::CustomerRefusal;
use crate::customers::contact::InvalidContact;
use crate::exchanges::ExchangeRefusal;
use crate::gift_cards::CardRefusal;
use crate::ids::{OrderId, PerformanceId};
use crate::imports::ImportRefusal;
use crate::orders::eligibility::Prohibition;
use crate::packages::{PackageRefusal, SeatMoveRefusal};
use crate::payments::bank_transfer::BankTransferRefusal;
use crate::plural::counted;
use crate::pricing::PricingRefusal;
use crate::pricing::promo_codes::PromoRefusal;
use crate::recovery::discarded::DiscardedRefusal;
use crate::tickets::attendees::NamingRefusal;
use crate::waitlist::WaitlistRefusal;

/// The reason a command was rejected. Journals store the encoded value, so every variant must remain
/// decodable. The HTTP layer maps each variant to a problem code for clients.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The idempotency key was already used for a different request. Use a new key; retrying does not help.
    #[error("this idempotency key was used for another request")]
    #[stored(since = 0)]
    KeyReused,
    /// No such performance.
    #[error("there is no such performance")]
    #[stored(since = 0)]
    UnknownPerformance,
    /// No such hall or layout version.
    #[error("there is no such layout")]
    #[stored(since = 0)]
    UnknownLayout,
    /// The layout version, performance or name already exists with different content.
    #[error("it already exists with different content")]
    #[stored(since = 0)]
    AlreadyExists,
    /// The input is invalid, for example a malformed layout or terms. The text describes the problem.
    #[error("{0}")]
    #[stored(since = 0)]
    Invalid(String),
    /// The change would remove or move seats that are in use.
    #[error("{} in use, the first is {first}", counted(.count, "seat is", "seats are"))]
    #[stored(since = 0, fields = 2)]
    SeatsInUse {
        /// The first affected seat.
        first: SeatIndex,
        /// Number of affected seats.
        count: u32,
    },
    /// The performance has orders, so it can be cancelled but not withdrawn.
    #[error("the performance has orders")]
    #[stored(since = 0)]
    HasOrders,
    /// The performance was cancelled.
    #[error("the performance was cancelled")]
    #[stored(since = 0)]
    PerformanceCancelled,
    /// Sales have not started. Retry at `from_ms`.
    #[error("the sale has not begun")]
    #[stored(since = 0, fields = 1)]
    NotOnSaleYet {
        /// Start of sales, in Unix milliseconds.
        from_ms: u64,
    },
    /// Sales have ended.
    #[error("the sale is over")]
    #[stored(since = 0)]
    SaleOver,
    /// The selection is empty or lists a seat twice.
    #[error("choose at least one seat, and no seat twice")]
    #[stored(since = 0)]
    EmptySelection,
    /// The selection has more seats than one hold allows.
    #[error("at most {max} seats can be selected at once")]
    #[stored(since = 0, fields = 1)]
    TooManyPlaces {
        /// Maximum number of seats per hold.
        max: u32,
    },
    /// No such seat in this hall.
    #[error("there is no seat {0} in this hall")]
    #[stored(since = 0)]
    UnknownSeat(SeatIndex),
    /// No such area in this hall.
    #[error("there is no area {0} in this hall")]
    #[stored(since = 0)]
    UnknownArea(u16),
    /// No such section in this hall.
    #[error("there is no section {0} in this hall")]
    #[stored(since = 0)]
    UnknownSection(u16),
    /// No such price category, or it is not sold with this concession.
    #[error("there is no price for this category and concession")]
    #[stored(since = 0)]
    UnknownPrice,
    /// A promo code cannot be used or created.
    #[error(transparent)]
    #[stored(since = 12)]
    Promo(PromoRefusal),
    /// The order cannot be paid by bank transfer, or the payment cannot be recorded.
    #[error(transparent)]
    #[stored(since = 12)]
    BankTransfer(BankTransferRefusal),
    /// Some of the seats are taken. Choose others, or retry in case another customer's hold expires.
    #[error("{} of the seats are taken", seats.len())]
    #[stored(since = 0, fields = 1)]
    SeatsTaken {
        /// The seats that are taken.
        seats: Vec<SeatIndex>,
    },
    /// The area does not have enough remaining capacity.
    #[error("only {} free in this area", counted(.free, "place is", "places are"))]
    #[stored(since = 0, fields = 2)]
    AreaFull {
        /// Index of the area.
        area: u16,
        /// Remaining capacity of the area.
        free: u32,
    },
    /// No adjacent free seats match the request. Request fewer seats or relax the filters.
    #[error("{quantity} adjacent seats are not available")]
    #[stored(since = 0, fields = 2)]
    NoneSideBySide {
        /// Number of seats requested.
        quantity: u32,
        /// Number of matching free seats, adjacent or not.
        free: u32,
    },
    /// The customer would exceed the performance's ticket limit.
    #[error("at most {limit} tickets per customer")]
    #[stored(since = 0, fields = 1)]
    TicketLimit {
        /// Maximum number of tickets per customer.
        limit: u16,
    },
    /// The customer has reached the limit of open holds. Retry after one is booked, released or expired.
    #[error("at most {max} holds at a time")]
    #[stored(since = 0, fields = 1)]
    TooManyHolds {
        /// Maximum number of open holds.
        max: u32,
    },
    /// The hold does not exist or has expired, or the secret is wrong.
    #[error("the hold does not exist or has expired")]
    #[stored(since = 0)]
    UnknownHold,
    /// The hold was already extended or cannot be extended.
    #[error("the hold has already been extended or is not extendable")]
    #[stored(since = 0)]
    NotExtendable,
    /// The hold already has an order with a pending payment.
    #[error("the hold has been ordered")]
    #[stored(since = 0, fields = 1)]
    HoldOrdered {
        /// The existing order.
        order: OrderId,
    },
    /// No such order.
    #[error("there is no such order")]
    #[stored(since = 0)]
    UnknownOrder,
    /// The order has no such ticket, or the ticket is no longer valid.
    #[error("there is no such live ticket")]
    #[stored(since = 0)]
    UnknownTicket,
    /// The order is not paid, so there is nothing to cancel, refund or transfer.
    #[error("the order is not booked")]
    #[stored(since = 0)]
    NotBooked,
    /// The cancellation deadline of the order's refund policy has passed.
    #[error("the cancellation deadline has passed")]
    #[stored(since = 0, fields = 1)]
    TooLateToCancel {
        /// The deadline, in Unix milliseconds.
        until_ms: u64,
    },
    /// The refund exceeds the captured amount minus earlier refunds.
    #[error("at most {max} can be refunded")]
    #[stored(since = 0, fields = 1)]
    RefundTooHigh {
        /// The refundable amount, in minor units.
        max: i64,
    },
    /// No such refund in the order.
    #[error("there is no such refund")]
    #[stored(since = 0)]
    UnknownRefund,
    /// The gateway's report does not match the order: the amount is not positive, the order is free, or no
    /// such payment was captured. Retrying does not help. A captured amount that differs from the order's
    /// total is not rejected: it is recorded and then refunded.
    #[error("the amount does not match the order total")]
    #[stored(since = 0)]
    AmountMismatch,
    /// The ticket has no pending transfer with this serial: the offer was accepted, cancelled or replaced.
    /// Retrying does not help.
    #[error("the ticket is not being offered, or the offer has ended")]
    #[stored(since = 0)]
    NotOffered,
    /// The venue is migrating to another group or already belongs to one. This rejection is not journaled, so
    /// the request can be retried with the same key at the new owner, or here if the migration is aborted.
    #[error("the venue moves, or has moved, to another group")]
    #[stored(since = 0)]
    Moved,
    /// The migration step is stale: a later attempt or migration superseded it, or this migration has ended.
    /// The caller should reread the venue's migration state.
    #[error("this step of the venue move is out of date")]
    #[stored(since = 0)]
    StaleStep,
    /// The data received in a venue migration or from a branch is incomplete or differs from the sender's.
    /// Nothing was finalized; send the missing data.
    #[error("the venue's data has not been fully transferred to this group")]
    #[stored(since = 0)]
    Incomplete,
    /// The destination of a migration still owns the venue or has leftover rows of it. Those rows must be
    /// deleted first.
    #[error("this group already contains data of the venue")]
    #[stored(since = 0)]
    LeftOver,
    /// The order has no unresolved conflict from a forced takeover in this group. Retrying does not help.
    #[error("the order is not in conflict")]
    #[stored(since = 0)]
    NoConflict,
    /// A different resolution was already chosen for this takeover conflict. Retrying does not help.
    #[error("the order's conflict already has a different decision")]
    #[stored(since = 0)]
    Judged,
    /// The venue still has open order conflicts, so its rows cannot be removed. Retry when all are resolved.
    #[error("the venue still has unresolved order conflicts")]
    #[stored(since = 0)]
    InConflict,
    /// Another performance occupies the hall at that time. Choose another time or mark the hall as shared.
    #[error("the hall is in use by {by} at that time")]
    #[stored(since = 2, fields = 1)]
    HallTaken {
        /// The overlapping performance.
        by: PerformanceId,
    },
    /// A till, door or allotment rule rejected the command.
    #[error(transparent)]
    #[stored(since = 7)]
    Office(OfficeRefusal),
    /// The [rules](crate::orders::eligibility) forbid the action.
    #[error(transparent)]
    #[stored(since = 9)]
    Prohibited(Prohibition),
    /// The tickets cannot be exchanged as requested.
    #[error(transparent)]
    #[stored(since = 12)]
    Exchange(ExchangeRefusal),
    /// The refund or invoice has no open amount that can be settled in this way. Retrying does not help.
    #[error("there is no open amount that can be settled in this way")]
    #[stored(since = 9)]
    NoDebt,
    /// The open accounting period does not contain the journal entry that a closing names.
    #[error("the open period has no journal entries to close")]
    #[stored(since = 12)]
    NothingToClose,
    /// The order has reached a limit in [`history`](crate::orders::history). Retrying does not help.
    #[error("this order has been changed too often")]
    #[stored(since = 9)]
    HistoryFull,
    /// The venue was restored from a backup, and its seats may belong to buyers that the ledger does not know yet.
    /// Refunds of online payments wait too. Retry with a new key after [`ReopenSales`](crate::Command::ReopenSales).
    #[error("online sales are paused after a restore")]
    #[stored(since = 9)]
    SalesPaused,
    /// The performance has a waiting room, and the request has no valid pass. The response is not stored, so a retry
    /// with a pass can use the same idempotency key.
    #[error("a waiting room pass is required")]
    #[stored(since = 10)]
    PassRequired,
    /// The performance has no scheduled waiting room. Retrying does not help.
    #[error("the performance has no waiting room")]
    #[stored(since = 10)]
    NoWaitingRoom,
    /// A waitlist rejected the command.
    #[error(transparent)]
    #[stored(since = 12)]
    Waitlist(WaitlistRefusal),
    /// The basket or the checkout form is not acceptable.
    #[error(transparent)]
    #[stored(since = 12)]
    Pricing(PricingRefusal),
    /// The invoice would lack required content, so no number was used.
    #[error("the invoice lacks required content")]
    #[stored(since = 15, prefixed)]
    IncompleteInvoice(Vec<MissingContent>),
    /// A payment's value date is in the future, or more than 90 days before its order.
    #[error("the value date is in the future or long before the order")]
    #[stored(since = 15, prefixed)]
    InvalidValueDate,
    /// The order cannot store personal data.
    #[error("the order has no buyer, or its buyer asked for erasure")]
    #[stored(since = 17, prefixed)]
    NoBuyer,
    /// A discarded change cannot be adopted.
    #[error(transparent)]
    #[stored(since = 15, prefixed)]
    Discarded(DiscardedRefusal),
    /// A product fails `CardProduct::check` or `CardProduct::can_replace`.
    #[error("the gift card or pass is invalid")]
    #[stored(since = 20, prefixed)]
    InvalidCardProduct,
    /// A creator was given for a command that creates nothing.
    #[error("only a new office member can have a creator")]
    #[stored(since = 13, prefixed)]
    UnexpectedCreator,
    /// A campaign was given for a command that places no order.
    #[error("only an online order can have a campaign")]
    #[stored(since = 18, prefixed)]
    UnexpectedCampaign,
    /// A closing has too many [start times](crate::accounting::SellerClosing::starts).
    #[error("the period has more than 20,000 performances; close it in shorter parts")]
    #[stored(since = 15, prefixed)]
    PeriodTooLong,
    /// See [`BasketRefusal`].
    #[error(transparent)]
    #[stored(since = 20, prefixed)]
    Basket(BasketRefusal),
    /// See [`CapacityRefusal`].
    #[error(transparent)]
    #[stored(since = 22, prefixed)]
    Capacity(CapacityRefusal),
    /// See [`StatementRefusal`].
    #[error(transparent)]
    #[stored(since = 15, prefixed)]
    Statement(StatementRefusal),
    /// See [`PackageRefusal`].
    #[error(transparent)]
    #[stored(since = 20, prefixed)]
    Package(PackageRefusal),
    /// See [`SeatMoveRefusal`].
    #[error(transparent)]
    #[stored(since = 21, prefixed)]
    SeatMove(SeatMoveRefusal),
    /// See [`ImportRefusal`].
    #[error(transparent)]
    #[stored(since = 18, prefixed)]
    Import(ImportRefusal),
    /// A card cannot pay or be changed.
    #[error("{reason}")]
    #[stored(since = 20, fields = 2, prefixed)]
    Card {
        /// The card's position in the payment or import.
        index: u16,
        /// The reason.
        reason: CardRefusal,
    },
    /// The amount of a payment reversal is not between 1 and this maximum, in minor units.
    #[error("at most {0} minor units of the recorded payments can be reversed")]
    #[stored(since = 20, prefixed)]
    InvalidReversal(i64),
    /// See [`InvalidContact`].
    #[error(transparent)]
    #[stored(since = 21, prefixed)]
    Contact(InvalidContact),
    /// See [`CustomerRefusal`].
    #[error(transparent)]
    #[stored(since = 22, prefixed)]
    Customer(CustomerRefusal),
    /// See [`NamingRefusal`].
    #[error(transparent)]
    #[stored(since = 22, prefixed)]
    Naming(NamingRefusal),
    /// The orders that [`CheckOrders`](crate::operations::migration::MergeStep::CheckOrders) found unadoptable, usually
    /// because their seats are taken.
    #[error("some orders of the purchase cannot be adopted")]
    #[stored(since = 21, prefixed)]
    OrdersClash(Vec<OrderId>),
}

impl Refusal {
    /// Returns the stable numeric code. The code of a removed variant is never reused.
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::KeyReused => 1,
            Self::UnknownPerformance => 10,
            Self::UnknownLayout => 11,
            Self::AlreadyExists => 12,
            Self::Invalid(_) => 13,
            Self::SeatsInUse { .. } => 14,
            Self::HasOrders => 15,
            Self::PerformanceCancelled => 16,
            Self::HallTaken { .. } => 17,
            Self::NotOnSaleYet { .. } => 20,
            Self::SaleOver => 21,
            Self::SalesPaused => 22,
            Self::PassRequired => 23,
            Self::NoWaitingRoom => 24,
            Self::Waitlist(refusal) => refusal.code(),
            Self::EmptySelection => 30,
            Self::TooManyPlaces { .. } => 31,
            Self::UnknownSeat(_) => 32,
            Self::UnknownArea(_) => 33,
            Self::UnknownSection(_) => 34,
            Self::UnknownPrice => 35,
            Self::Promo(refusal) => refusal.code(),
            Self::BankTransfer(refusal) => refusal.code(),
            Self::SeatsTaken { .. } => 40,
            Self::AreaFull { .. } => 41,
            Self::NoneSideBySide { .. } => 42,
            Self::TicketLimit { .. } => 43,
            Self::TooManyHolds { .. } => 44,
            Self::UnknownHold => 50,
            Self::NotExtendable => 51,
            Self::HoldOrdered { .. } => 52,
            Self::UnknownOrder => 60,
            Self::UnknownTicket => 61,
            Self::NotBooked => 62,
            Self::TooLateToCancel { .. } => 63,
            Self::RefundTooHigh { .. } => 64,
            Self::UnknownRefund => 65,
            Self::AmountMismatch => 66,
            Self::NotOffered => 67,
            Self::Prohibited(_) => 100,
            Self::Exchange(refusal) => refusal.code(),
            Self::NoDebt => 101,
            Self::NothingToClose => 150,
            Self::HistoryFull => 102,
            Self::Moved => 70,
            Self::StaleStep => 71,
            Self::Incomplete => 72,
            Self::LeftOver => 73,
            Self::NoConflict => 74,
            Self::Judged => 75,
            Self::InConflict => 76,
            Self::Office(refusal) => refusal.code(),
            Self::Pricing(refusal) => refusal.code(),
            Self::IncompleteInvoice(_) => 300,
            Self::InvalidValueDate => 301,
            Self::NoBuyer => 302,
            Self::Discarded(_) => 303,
            Self::InvalidCardProduct => 304,
            Self::UnexpectedCreator => 305,
            Self::UnexpectedCampaign => 306,
            Self::PeriodTooLong => 307,
            Self::Basket(_) => 308,
            Self::Capacity(_) => 309,
            Self::Statement(_) => 310,
            Self::Package(_) => 311,
            Self::SeatMove(_) => 312,
            Self::Import(_) => 313,
            Self::Card { .. } => 314,
            Self::InvalidReversal(_) => 315,
            Self::Contact(_) => 316,
            Self::Customer(_) => 317,
            Self::Naming(_) => 318,
            Self::OrdersClash(_) => 319,
        }
    }

    /// Returns whether a retry may soon get a different response, so that this rejection must not be stored.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::Moved)
    }
}
