//! A till's trades that have several orders, a [package](crate::packages) or [cards](crate::gift_cards).
//!
//! The orders form a [basket](crate::checkout::basket), whose first order has the payment. Each order gets a receipt
//! with its share of that payment. The last receipt has the cash rounding, the change, the terminal's amount and the
//! print job. A receipt's amount leaves out gift cards and passes, which its [`ReceiptSupplement`] lists.

use marquee_schema::Stored;
use serde::Deserialize;

use super::member::ClerkPermissions;
use super::till::{DeviceJob, RequestedSeats, Return, Sale, Tender};
use crate::checkout::input::HoldOptions;
use crate::command::{Secret, Selection};
use crate::customers::contact::ContactInput;
use crate::gift_cards::CardCredential;
use crate::ids::{CardId, CustomerId, PackageId, PerformanceId, RenewalId, TillId};
use crate::orders::order::Buyer;
use crate::orders::purchase::TillPayment;
use crate::pricing::OrderLine;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Arguments of [`Command::TransactAtTill`](crate::Command::TransactAtTill).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 9)]
pub struct TillBasket {
    /// An open till of the venue's own office.
    pub till: TillId,
    /// The sale or return.
    #[serde(rename = "trade")]
    pub till_transaction: BasketTransaction,
    /// Pays the part of a sale that cards leave. A return uses the original methods instead.
    pub tender: Tender,
    /// The amount shown to the clerk, before cash rounding. The trade is rejected if the actual amount differs.
    pub expected: Option<i64>,
    /// The secret of the new orders, or of the new credit.
    pub secret: Secret,
    /// Name of the clerk.
    pub clerk: String,
    /// The clerk's permissions.
    pub permissions: ClerkPermissions,
    /// Signing and printing to queue.
    pub job: DeviceJob,
    /// Whether to stop after the checks and return a [`BasketAmounts`]. A quote thus cannot differ from its trade.
    pub is_quote: bool,
}

/// The content of a [`TillBasket`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum BasketTransaction {
    /// Sells all items or none.
    #[stored(since = 20)]
    Sale(BasketSale),
    /// Returns the valid tickets of a basket that this till sold.
    #[stored(since = 20, fields = 3)]
    Void {
        /// The number of any of the basket's receipts.
        receipt: u64,
        /// See [`Return::reason`].
        reason: String,
        /// See [`Return::frees_used_seats`].
        frees_used_seats: bool,
    },
    /// Returns tickets, and pays their money into a new card.
    #[stored(since = 20)]
    Credit(Return),
    /// Exchanges tickets for dearer ones. The gift cards pay the difference, as far as their balances go.
    #[stored(since = 20, fields = 3)]
    Exchange(Box<Sale>, Return, Vec<CardCredential>),
    /// Reserves tickets or one season ticket as a [phone order](super::phone_orders), and issues no receipt. Returns
    /// the first reservation.
    #[stored(since = 21, fields = 3)]
    PaymentLink {
        /// The items, and the link's recipient.
        sale: BasketSale,
        /// The time to pay.
        minutes: u32,
        /// See [`Reservation::until_ms_before`](super::till::Reservation::until_ms_before).
        until_ms_before: u64,
    },
}

/// Items of one seller, with each performance at most once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct BasketSale {
    /// The items to sell.
    pub items: Vec<BasketItem>,
    /// The gift cards and passes that pay.
    pub cards: Vec<CardCredential>,
    /// The buyer. Name and e-mail address may be empty, and a renewal then takes the subscriber's.
    pub buyer: Buyer,
    /// The seller of record.
    pub seller: String,
    /// The buyer's details, which the customer of the new orders gets.
    #[stored(since = 21)]
    #[serde(default)]
    pub contact: ContactInput,
    /// The customer that the clerk picked. They provide an empty name and e-mail address of `buyer`.
    #[stored(since = 22)]
    #[serde(default)]
    pub customer: Option<CustomerId>,
    /// See [`Sale::has_marketing_consent`]. Each order of the basket stores it.
    #[stored(since = 23)]
    #[serde(default)]
    pub has_marketing_consent: bool,
}

/// One item of a [`BasketSale`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum BasketItem {
    /// Seats of one performance. Their promo code is dropped if it fails here but applies to another item.
    #[stored(since = 20, fields = 3)]
    Tickets(PerformanceId, RequestedSeats, Option<Box<HoldOptions>>),
    /// A complete set. A series lists only its next date. A renewal can also select its kept seats.
    #[stored(since = 20, fields = 3)]
    Package(PackageId, Option<RenewalId>, Vec<(PerformanceId, Selection)>),
    /// One card of a [product](crate::gift_cards::products), with its amount and its preprinted code.
    #[stored(since = 20, fields = 3)]
    Card(PerformanceId, Option<i64>, Option<CardCredential>),
}

/// The quote for a [`TillBasket`], in minor units. Refunds are negative.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct BasketAmounts {
    /// The sum of the receipts' amounts.
    pub amount: i64,
    /// The money that passes through the drawer and the terminal.
    pub payments: Vec<TillPayment>,
    /// The sum that gift cards and passes pay.
    pub cards: i64,
    /// The all-in price of each ticket and card that is sold.
    pub prices: Vec<i64>,
    /// The lines of all new orders.
    pub lines: Vec<OrderLine>,
}

/// Accompanies each receipt of a [`TillBasket`], and any other receipt that refunds to a card.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct ReceiptSupplement {
    /// The number of the trade's first receipt.
    pub first_receipt: u64,
    /// The number of the trade's last receipt.
    pub last_receipt: u64,
    /// The minor units that each card paid for this receipt. Refunds are negative.
    pub cards: Vec<(CardId, i64)>,
    /// The card that this receipt sold or issued as credit.
    pub issued: Option<CardId>,
    /// On the last receipt, the time at which the terminal payment was confirmed, in Unix milliseconds.
    #[stored(since = 21)]
    #[serde(default)]
    pub confirmed_at_ms: Option<u64>,
}

/// The sum of the refunds that were already owed when a return paid them out, in minor units.
#[derive(Stored, Deserialize)]
#[stored(since = 21)]
pub(crate) struct OwedPayout(pub(crate) i64);

impl TillBasket {
    /// Creates a trade with the default permissions, whose receipts are neither signed nor printed.
    #[must_use]
    pub fn new(
        till: TillId,
        till_transaction: BasketTransaction,
        tender: Tender,
        secret: Secret,
        clerk: String,
    ) -> Self {
        let permissions = ClerkPermissions::default();
        let job = DeviceJob::default();
        Self {
            till,
            till_transaction,
            tender,
            expected: None,
            secret,
            clerk,
            permissions,
            job,
            is_quote: false,
        }
    }
}

impl BasketItem {
    /// Returns the performances or the product that the item names.
    #[must_use]
    pub fn performances(&self) -> Vec<PerformanceId> {
        match self {
            Self::Tickets(id, ..) | Self::Card(id, ..) => vec![*id],
            Self::Package(.., dates) => dates.iter().map(|date| date.0).collect(),
        }
    }
}

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns `None` for a plain receipt.
    pub fn receipt_supplement(
        &self,
        till: TillId,
        number: u64,
    ) -> Result<Option<ReceiptSupplement>, FatalError> {
        self.read_office_record(till.0, number.into())
    }

    /// Returns the sum of the earlier refunds that a return paid out. Returns `None` if there were none, and for a receipt
    /// from before feature level 21.
    pub fn receipt_owed_payout(&self, till: TillId, number: u64) -> Result<Option<i64>, FatalError> {
        Ok(self.read_office_record::<OwedPayout>(till.0, number.into())?.map(|payout| payout.0))
    }

    /// Sums the amounts that gift cards and passes paid on the receipts `first..=last`, minus the refunds to them.
    pub fn receipts_paid_by_cards(&self, till: TillId, first: u64, last: u64) -> Result<i64, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(0) };
        let mut sum = 0;
        for number in rows.items_between::<ReceiptSupplement>(till.0, first.into(), last.into())? {
            let supplement: Option<ReceiptSupplement> = rows.one(till.0, number)?;
            sum += supplement.iter().flat_map(|supplement| &supplement.cards).map(|part| part.1).sum::<i64>();
        }
        Ok(sum)
    }
}
