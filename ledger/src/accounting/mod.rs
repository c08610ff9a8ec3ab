//! Each venue's append-only accounting journal, and its closed periods. Requires feature level 12.
//!
//! From feature level 15 on, commands append [transactions](crate::money::Transaction). Below it, the change in
//! [`Order::position`](crate::Order::position) becomes one [`JournalEntry`] whenever an order is saved. A
//! [`JournalRow`] is either, and reports only sum its lines.
//!
//! Entries are numbered consecutively from 1. After a [rollback](crate::recovery::rollback), the numbers continue from
//! [`sequence_start`], so no number names two entries. Entries hold no personal data, and nothing changes or deletes them.

mod chart;
pub mod documents;
pub mod donors;
mod figures;
mod items;
pub(crate) mod periods;
mod position;
mod queries;
mod row;
pub(crate) mod rules;
pub mod statement;

use marquee_schema::Stored;
use serde::Deserialize;

pub use self::chart::{Account, AccountLine, Method};
pub use self::figures::Figure;
pub use self::items::{DonationChange, TicketRevenue};
pub use self::periods::SellerClosing;
pub(crate) use self::position::difference;
pub use self::queries::JournalSelection;
pub(crate) use self::queries::{read_head, read_row, read_rows};
pub use self::row::JournalRow;
use crate::ids::{AccountId, EventId, OrderId, PerformanceId, VenueId};
use crate::money::currency::Currency;
use crate::pricing::Percent;
use crate::store::named_enum::named;

/// One balanced change to an order's position.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 11)]
pub struct JournalEntry {
    /// Time of the entry, in Unix milliseconds.
    pub at_ms: u64,
    /// Time at which the order was placed. For a branch's sale, it can be long before the order's first entry.
    pub sold_at_ms: u64,
    /// The order that changed.
    pub order: OrderId,
    /// The order's performance.
    pub performance: PerformanceId,
    /// The order's event, whose owner is the seller.
    pub event: EventId,
    /// Where the order was sold.
    pub channel: Channel,
    /// How the order was paid. The lines show the account that this entry's money moved through.
    pub method: PaymentMethod,
    /// The gateway's id for the order's payment. Empty if the order was not paid through a gateway.
    pub gateway_reference: String,
    /// Currency of the lines.
    pub currency: Currency,
    /// The lines, which sum to zero.
    pub lines: Vec<JournalLine>,
    /// The number of postings that the order had before. The audit derives an older order's opening position from it.
    pub earlier_postings: u32,
}

/// An amount on one account at one tax rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct JournalLine {
    /// The account that changes.
    pub account: JournalAccount,
    /// [`TaxClass::None`] unless the account is [revenue](JournalAccount::is_revenue) or [tax](JournalAccount::Tax).
    pub tax: TaxClass,
    /// Minor units. Debits are positive.
    pub amount: i64,
}

/// The tax rate of a journal line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum TaxClass {
    /// Taxed at this rate, which may be zero.
    #[stored(since = 12)]
    Rate(Percent),
    /// No tax applies.
    #[stored(since = 12)]
    None,
    /// The order has no order lines, so the amount includes any tax.
    #[stored(since = 12)]
    NotRecorded,
}

named! {
    /// The journal's chart of accounts.
    JournalAccount since 12 {
        /// Payments minus refunds and chargebacks at the payment gateway, before any fees.
        Gateway = "gateway",
        /// Cash at tills.
        Cash = "cash",
        /// Card payments at tills.
        Terminal = "terminal",
        /// Bank transfers, and refunds that were paid another way.
        Bank = "bank",
        /// Unpaid invoices.
        Receivable = "receivable",
        /// Money that resellers collected.
        Resellers = "resellers",
        /// Net revenue from tickets.
        Tickets = "tickets",
        /// Net revenue from ticket and order fees.
        BookingFees = "booking_fees",
        /// Net revenue from add-ons.
        AddOns = "add_ons",
        /// Donations.
        Donations = "donations",
        /// The net amount retained from cancellations.
        CancellationFees = "cancellation_fees",
        /// The net amount of refunds without a cancellation, and of write-offs.
        Goodwill = "goodwill",
        /// Tax on the revenue accounts.
        Tax = "tax",
        /// Refunds that are granted but not yet paid.
        RefundsOwed = "refunds_owed",
        /// The part of chargebacks that no canceled ticket or dropped refund covers.
        Chargebacks = "chargebacks",
        /// Credit that moves between the orders of a purchase.
        ExchangeClearing = "exchange_clearing",
        /// Gains and losses from cash rounding.
        CashRounding = "cash_rounding",
        /// The operator's fee, as an expense.
        PlatformFee = "platform_fee",
        /// The operator's fee, as a deduction from the gateway's payouts.
        PlatformFeeWithheld = "platform_fee_withheld",
    }
}

named! {
    /// The sales channel of an order.
    Channel since 12 {
        /// The website or the API.
        Online = "online",
        /// A till of the venue's own box office.
        BoxOffice = "box_office",
        /// A till of a branch.
        Branch = "branch",
        /// A reseller.
        Reseller = "reseller",
    }
}

named! {
    /// How an order was paid.
    PaymentMethod since 12 {
        /// Through the payment gateway.
        Gateway = "gateway",
        /// Cash at a till.
        Cash = "cash",
        /// Card at a till.
        Card = "card",
        /// Partly in cash and partly by card.
        Split = "split",
        /// On invoice or by bank transfer.
        Invoice = "invoice",
        /// Without a payment of its own, such as an exchange for tickets that cost no more.
        Credit = "credit",
    }
}

impl JournalAccount {
    /// Returns whether the account's lines are net amounts to which a tax rate applies.
    #[must_use]
    pub const fn is_revenue(self) -> bool {
        matches!(
            self,
            Self::Tickets
                | Self::BookingFees
                | Self::AddOns
                | Self::Donations
                | Self::CancellationFees
                | Self::Goodwill
        )
    }
}

impl TaxClass {
    /// Returns the rate in percent, such as `19`, or else `none` or `not_recorded`.
    #[must_use]
    pub fn name(self) -> String {
        match self {
            Self::Rate(rate) => rate.to_string(),
            Self::None => "none".to_owned(),
            Self::NotRecorded => "not_recorded".to_owned(),
        }
    }
}

/// Arguments of [`Command::ClosePeriod`](crate::Command::ClosePeriod).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct PeriodClosing {
    /// The venue whose journal is closed.
    pub venue: VenueId,
    /// The number of the period's last entry. It must be in the open period.
    pub last_entry: u64,
    /// The period's nominal end in Unix milliseconds, such as the end of a month, or 0 for the time of the last entry.
    pub until_ms: u64,
    /// The venue's IANA time zone.
    pub time_zone: String,
    /// The account that closes the period.
    pub by: AccountId,
}

/// A closed range of a venue's journal entries. The number of its last entry identifies it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 7)]
pub struct AccountingPeriod {
    /// The number of the first entry.
    pub first_entry: u64,
    /// The number of the last entry.
    pub last_entry: u64,
    /// The previous period's end, or the time of the journal's first entry, in Unix milliseconds.
    pub from_ms: u64,
    /// The exclusive end, in Unix milliseconds.
    pub until_ms: u64,
    /// The time zone of the dates in the period's exports, which stays the same if the venue's changes.
    pub time_zone: String,
    /// Time of the closing, in Unix milliseconds.
    pub closed_at_ms: u64,
    /// The account that closed the period.
    pub closed_by: AccountId,
}

/// Index entry that marks the first or last of consecutive journal entries with the same UTC day. A clock correction
/// or a venue move can set the time back, so the journal cannot be searched by time.
#[derive(Stored, Deserialize)]
#[stored(since = 12)]
pub(crate) struct DayBoundary;

/// The number and UTC day of a journal's last entry.
#[derive(Clone, Copy)]
pub(crate) struct JournalHead {
    pub(crate) number: u64,
    pub(crate) day: u64,
}

impl JournalHead {
    pub(crate) const fn new(number: u64, at_ms: u64) -> Self {
        Self { number, day: at_ms / 86_400_000 }
    }

    /// Returns the item key of the entry's [`DayBoundary`].
    pub(crate) const fn boundary_key(self) -> u128 {
        ((self.day as u128) << 64) | self.number as u128
    }
}

/// Returns the first entry number after a rollback with this epoch. It leaves 100 numbers for each millisecond since
/// any earlier rollback, and has no more than the 15 digits that spreadsheets keep.
#[must_use]
pub const fn sequence_start(epoch: u64) -> u64 {
    epoch.saturating_mul(100).saturating_add(1)
}
