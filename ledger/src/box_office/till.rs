//! Tills, their sessions and their receipts.
//!
//! Every till operation produces a sequentially numbered [`Receipt`], hash-chained to the previous one and
//! written in the same commit that books the seats. Receipts are immutable; a mistake is corrected with
//! another receipt.
//!
//! A sale never waits for a device. A card payment stays [`PendingCardPayment`] until the terminal or the clerk confirms
//! it. From feature level 15 on, an exchange takes effect only then.
//!
//! Fiscal signing and printing remain a pending [`DeviceJob`] until they complete.

use marquee_schema::Stored;
use serde::Deserialize;

use super::member::ClerkPermissions;
use super::payments::{PaymentTotals, SPLIT_METHOD};
use crate::checkout::input::HoldOptions;
use crate::command::{PricedSeat, Secret, Selection};
use crate::ids::{HoldId, OrderId, PerformanceId, TicketId};
use crate::money::currency::Currency;
use crate::orders::order::Buyer;
use crate::orders::purchase::TillPayment;
use crate::pricing::OrderLine;
use crate::store::record;

/// Gateway name of orders paid at a box office. Their refunds bypass the gateways and remain owed until a
/// till pays them out.
pub const COUNTER_GATEWAY: &str = "counter";
/// Payment method of orders that a till or a reseller sold on invoice.
pub const INVOICE_METHOD: &str = "invoice";
/// Maximum number of unconfirmed card payments per till.
pub(crate) const MAX_PENDING_CARD_PAYMENTS: usize = 20;
/// Time after the start at which a performance closes if its end is unknown, in milliseconds. See
/// [`default_closing_ms`](super::closing::default_closing_ms).
pub const LATE_SALE_WINDOW_MS: u64 = 24 * 3_600_000;

/// Current state of a till. A till that was never opened has the default value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Till {
    /// Number of the last receipt.
    pub receipts: u64,
    /// Hash of the last receipt.
    pub hash: [u8; 32],
    /// Number of the latest session, which also numbers its closing report.
    pub sessions: u32,
    /// The open session, if any.
    pub session: Option<Session>,
    /// Unconfirmed card payments.
    pub unpaid: Vec<PendingCardPayment>,
}

/// Running totals of a till session. Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 9)]
pub struct Session {
    /// Currency of all amounts in the session.
    pub currency: Currency,
    /// Number of the receipt that opened the session.
    pub first_receipt: u64,
    /// Cash in the drawer at opening.
    pub float: i64,
    /// Cash paid in minus cash paid out, excluding sales and returns.
    pub moved: i64,
    /// Cash sales minus cash returns.
    pub cash: i64,
    /// Card sales minus card returns.
    pub card: i64,
    /// Invoiced sales minus invoiced returns.
    pub invoice: i64,
    /// Number of tickets sold, including comps.
    pub sold: u32,
    /// Number of tickets returned.
    pub returned: u32,
    /// The multiple that cash payments are rounded to, or 0 if they are not rounded.
    #[stored(since = 12)]
    #[serde(default)]
    pub cash_increment: i64,
    /// Cash that rounding added to the drawer, or took from it if negative. `cash` does not include it.
    #[stored(since = 12)]
    #[serde(default)]
    pub rounding: i64,
}

impl Session {
    /// Returns the expected cash balance of the drawer.
    #[must_use]
    pub const fn drawer_balance(&self) -> i64 {
        self.float.saturating_add(self.moved).saturating_add(self.cash).saturating_add(self.rounding)
    }

    /// Returns the session after applying `receipt`, or `None` if the till is then closed.
    pub(crate) fn apply_receipt(before: Option<Self>, receipt: &Receipt) -> Option<Self> {
        let Receipt { currency, number, amount, .. } = *receipt;
        let tickets =
            |lines: &Option<ReceiptLines>| lines.as_ref().map_or(0, |lines| lines.places.len() as u32);
        match &receipt.event {
            ReceiptEvent::Opened => Some(Self {
                currency,
                first_receipt: number,
                float: amount,
                moved: 0,
                cash: 0,
                card: 0,
                invoice: 0,
                sold: 0,
                returned: 0,
                cash_increment: receipt.cash_increment,
                rounding: 0,
            }),
            ReceiptEvent::Moved { .. } => {
                before.map(|session| Self { moved: session.moved.saturating_add(amount), ..session })
            }
            ReceiptEvent::Transacted { sold, returned, tender, .. } => before.map(|mut session| {
                let PaymentTotals { cash, card, rounding } = receipt.payment_totals();
                session.cash = session.cash.saturating_add(cash);
                session.card = session.card.saturating_add(card);
                session.rounding = session.rounding.saturating_add(rounding);
                if let Tender::Invoice { .. } = tender {
                    session.invoice = session.invoice.saturating_add(amount);
                }
                session.sold += tickets(sold);
                session.returned += tickets(returned);
                session
            }),
            ReceiptEvent::HandedOut { .. } => before,
            ReceiptEvent::Closed { .. } => None,
        }
    }
}

/// An unconfirmed card payment or card refund.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct PendingCardPayment {
    /// Number of the receipt that requested the payment.
    pub receipt: u64,
    /// The order being paid or refunded.
    pub order: OrderId,
    /// Amount in minor units. Negative for a refund.
    pub amount: i64,
}

/// The record of one till operation. It changes only when it is redacted after its legal period.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 8)]
pub struct Receipt {
    /// Receipt number. Starts at 1 and has no gaps across all sessions of the till, until a
    /// [rollback](crate::recovery::rollback) starts a new series.
    pub number: u64,
    /// Number of the session that issued the receipt.
    pub session: u32,
    /// Time of the operation, in Unix milliseconds.
    pub at_ms: u64,
    /// Name of the clerk.
    pub clerk: String,
    /// Currency of the receipt's amounts.
    pub currency: Currency,
    /// Amount received in minor units, or paid out if negative, before cash rounding. On a closing receipt, the cash
    /// counted.
    pub amount: i64,
    /// The operation that the receipt records.
    pub event: ReceiptEvent,
    /// Hash of the previous receipt, or all zeros for the first.
    pub follows: [u8; 32],
    /// The hash that the receipt had before it was [redacted](Self::redacted), or `None` if it is as issued.
    #[stored(since = 10)]
    #[serde(default)]
    pub original_hash: Option<[u8; 32]>,
    /// On an opening receipt, the [`Session::cash_increment`]. Otherwise 0.
    #[stored(since = 12)]
    #[serde(default)]
    pub cash_increment: i64,
}

impl Receipt {
    /// Returns the BLAKE3 hash of the encoded receipt, as it was issued.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        self.original_hash.unwrap_or_else(|| *blake3::hash(&record::encode_without_checksum(self)).as_bytes())
    }

    /// Returns the receipt without the invoice's recipient and the reasons for a return or comp, or `None` if it has
    /// none of them. Its [hash](Self::hash) stays the same.
    #[must_use]
    pub fn redacted(&self) -> Option<Self> {
        let mut event = self.event.clone();
        if let ReceiptEvent::Transacted { reason, tender, .. } = &mut event {
            reason.clear();
            if let Tender::Invoice { to: text } | Tender::Free { reason: text } = tender {
                text.clear();
            }
        }
        (event != self.event).then(|| Self { event, original_hash: Some(self.hash()), ..self.clone() })
    }

    /// Returns the cash and card amounts of a sale, return or exchange. They are zero for any other receipt.
    #[must_use]
    pub fn payment_totals(&self) -> PaymentTotals {
        let ReceiptEvent::Transacted { sold, returned, tender, .. } = &self.event else {
            return PaymentTotals::default();
        };
        tender.totals(self.amount, sold.iter().chain(returned).flat_map(|lines| &lines.payments))
    }

    /// Returns the order whose invoice or bank transfer the receipt pays, if any.
    #[must_use]
    pub fn paid_order_id(&self) -> Option<OrderId> {
        let ReceiptEvent::Transacted { sold: Some(paid), .. } = &self.event else { return None };
        (paid.places.is_empty() && paid.lines.is_empty()).then_some(paid.order)
    }

    /// Returns the order whose tickets are handed out with this receipt, if any.
    #[must_use]
    pub fn ticket_order_id(&self) -> Option<OrderId> {
        match &self.event {
            ReceiptEvent::Transacted { sold, .. } => {
                sold.as_ref().filter(|_sold| self.paid_order_id().is_none()).map(|sold| sold.order)
            }
            ReceiptEvent::HandedOut { order } => Some(*order),
            ReceiptEvent::Opened | ReceiptEvent::Moved { .. } | ReceiptEvent::Closed { .. } => None,
        }
    }
}

/// The operation recorded on a receipt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "most receipts are trades, and few are in memory at once")]
pub enum ReceiptEvent {
    /// A session was opened. The receipt's amount is the float.
    #[stored(since = 7)]
    Opened,
    /// Cash was paid in or out.
    #[stored(since = 7, fields = 1)]
    Moved {
        /// Reason entered by the clerk.
        reason: String,
    },
    /// A sale, a return, or an exchange that combines both.
    #[stored(since = 7, fields = 4)]
    #[serde(rename = "Traded")]
    Transacted {
        /// The tickets sold.
        sold: Option<ReceiptLines>,
        /// The tickets returned.
        returned: Option<ReceiptLines>,
        /// Reason for the return, entered by the clerk.
        reason: String,
        /// Payment method for the net amount.
        tender: Tender,
    },
    /// An order's tickets were printed, for pickup or as a reprint.
    #[stored(since = 7, fields = 1)]
    HandedOut {
        /// The order whose tickets were printed.
        order: OrderId,
    },
    /// The session was closed.
    #[stored(since = 7, fields = 1)]
    Closed {
        /// Final totals of the session.
        session: Session,
    },
}

/// Tickets of one order on a receipt.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct ReceiptLines {
    /// The order that the tickets belong to.
    pub order: OrderId,
    /// The performance that the tickets are for.
    pub performance: PerformanceId,
    /// The tickets' seats and prices. Empty if the receipt only settles an invoice or owed refund, or voids an exchange
    /// that has not taken effect. A gift card or pass has only its line.
    pub places: Vec<PricedSeat>,
    /// Amount that passes through the till, in minor units. An order paid online is refunded through its
    /// gateway and contributes nothing here.
    pub amount: i64,
    /// Number of returned tickets that had been used for entry.
    #[stored(since = 9)]
    #[serde(default)]
    pub used: u16,
    /// The order lines that were sold or reversed. Their ticket indices refer to `places`. Empty if the order has none.
    #[stored(since = 12)]
    #[serde(default)]
    pub lines: Vec<OrderLine>,
    /// How `amount` was paid, with negative amounts for a return. Empty if it was neither split nor rounded.
    #[stored(since = 12)]
    #[serde(default)]
    pub payments: Vec<TillPayment>,
}

/// Payment method at a till.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Tender {
    /// Cash, through the drawer.
    #[stored(since = 7, fields = 1)]
    Cash {
        /// Cash received from the customer in minor units, or `None` for the exact amount.
        given: Option<i64>,
    },
    /// Card, through a terminal.
    #[stored(since = 7)]
    Card,
    /// Invoice, to be paid later.
    #[stored(since = 7, fields = 1)]
    Invoice {
        /// Recipient of the invoice.
        to: String,
    },
    /// Complimentary tickets, with no payment.
    #[stored(since = 7, fields = 1)]
    Free {
        /// Reason for the comp.
        reason: String,
    },
    /// Card for a part of a sale, and cash for the rest. It also refunds such a sale. It cannot pay for a
    /// [`Trade`](Operation::Transact) that has both a sale and a return.
    #[stored(since = 12, fields = 2)]
    Split {
        /// The card part of a sale, in minor units. A return ignores it.
        card: i64,
        /// Cash received from the customer in minor units, or `None` for the exact amount.
        given: Option<i64>,
    },
}

impl Tender {
    /// Returns the payment method name that is stored on the order.
    #[must_use]
    pub const fn method(&self) -> &'static str {
        match self {
            Self::Cash { .. } => "cash",
            Self::Card => "card",
            Self::Invoice { .. } => INVOICE_METHOD,
            Self::Free { .. } => "free",
            Self::Split { .. } => SPLIT_METHOD,
        }
    }

    /// Divides the net amount `due` of a trade into cash and card. `payments` are the trade's split or rounded
    /// payments and payouts.
    #[must_use]
    pub fn totals<'p>(&self, due: i64, payments: impl IntoIterator<Item = &'p TillPayment>) -> PaymentTotals {
        let listed: PaymentTotals = payments.into_iter().collect();
        match self {
            Self::Cash { .. } | Self::Free { .. } => PaymentTotals { cash: due, card: 0, ..listed },
            Self::Card => PaymentTotals { card: due, ..PaymentTotals::default() },
            Self::Invoice { .. } => PaymentTotals::default(),
            Self::Split { .. } => listed,
        }
    }
}

/// Data that devices add to a receipt after it is issued. Each field is written only once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct ReceiptAnnotations {
    /// The card terminal's approval, or the name of the clerk who confirmed the payment.
    pub card: Option<String>,
    /// Text from the fiscal signing device, to be printed on the receipt.
    pub signature: Option<String>,
}

/// Pending device work for a receipt.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct DeviceJob {
    /// Whether the receipt still needs a fiscal signature.
    pub signs: bool,
    /// Language in which to print the receipt, as a BCP 47 tag, or `None` if no printing is pending.
    pub prints: Option<String>,
}

/// A till command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum TillCommand {
    /// Performs an operation and issues its receipt.
    #[stored(since = 7, fields = 3)]
    Ring {
        /// Name of the clerk.
        clerk: String,
        /// The operation to perform.
        operation: Operation,
        /// Signing and printing to queue for the receipt.
        job: DeviceJob,
        /// The clerk's permissions, which the office's leader has read from its members.
        #[stored(since = 9)]
        #[serde(default)]
        permissions: ClerkPermissions,
    },
    /// Confirms a card payment, given the receipt number, amount and approval. See [`ReceiptAnnotations::card`].
    /// Idempotent.
    #[stored(since = 7, fields = 3)]
    Paid(u64, i64, String),
    /// Records a receipt's fiscal signature. See [`ReceiptAnnotations::signature`]. Idempotent.
    #[stored(since = 7, fields = 2)]
    Signed(u64, String),
    /// Clears a receipt's print job, because it was printed or cancelled. Idempotent.
    #[stored(since = 7)]
    Printed(u64),
    /// [Redacts](Receipt::redacted) the receipts with these numbers, whose legal period has ended. Idempotent.
    #[stored(since = 10)]
    Redact(Vec<u64>),
}

/// An operation that a clerk rings up. Amounts are in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Operation {
    /// Opens a session with this currency and float.
    #[stored(since = 7, fields = 2)]
    Open(Currency, i64),
    /// Pays cash in, or out if the amount is negative, with a reason.
    #[stored(since = 7, fields = 2)]
    Move(i64, String),
    /// Performs a sale, a return or an exchange atomically.
    #[stored(since = 7)]
    #[serde(rename = "Trade")]
    Transact(Box<TillTransaction>),
    /// Prints the tickets of an order.
    #[stored(since = 7)]
    HandOut(OrderId),
    /// Closes the session with the counted cash amount.
    #[stored(since = 7)]
    Close(i64),
    /// Like [`Open`](Self::Open), with a [cash rounding increment](Session::cash_increment) as the third value.
    #[stored(since = 12, fields = 3)]
    OpenWithRounding(Currency, i64, i64),
    /// Replaces the returned tickets with the sold ones in an [exchange](crate::exchanges), and settles only the
    /// difference. The sale's buyer is ignored. The caller must check that both performances have the same seller.
    #[stored(since = 12)]
    Exchange(Box<TillTransaction>),
}

/// A sale, a return, or an exchange.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct TillTransaction {
    /// The tickets to sell.
    pub sale: Option<Sale>,
    /// The tickets to return.
    pub back: Option<Return>,
    /// Payment method for the net amount.
    pub tender: Tender,
    /// The net amount shown to the clerk. The trade is rejected if the actual amount differs.
    pub expected: Option<i64>,
}

/// A sale at a box office.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 5)]
pub struct Sale {
    /// The performance to sell tickets for.
    pub performance: PerformanceId,
    /// The seats to sell.
    pub places: RequestedSeats,
    /// The buyer. Name and e-mail address may be empty.
    pub buyer: Buyer,
    /// Secret that gives the buyer access to the order.
    pub secret: Secret,
    /// The seller of record.
    pub seller: String,
    /// The promo code, add-ons and donation.
    #[stored(since = 12)]
    #[serde(default)]
    pub options: Option<Box<HoldOptions>>,
    /// Whether the buyer agreed to marketing e-mail. It is ignored if the order gets no e-mail address.
    #[stored(since = 23)]
    #[serde(default)]
    pub has_marketing_consent: bool,
}

/// The seats requested in a sale.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RequestedSeats {
    /// A selection of free seats.
    #[stored(since = 7)]
    Free(Selection),
    /// The seats of a reservation.
    #[stored(since = 7)]
    Reserved(HoldId),
    /// A selection that replaces the seats of a reservation, and may include them. The others go back on sale with the
    /// sale, so a rejected sale leaves the reservation unchanged.
    #[stored(since = 23, fields = 2)]
    Changed(HoldId, Selection),
}

/// A return of tickets at full price. Any other refund owed on the order is paid out at the same time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Return {
    /// The order that contains the tickets.
    pub order: OrderId,
    /// The tickets to return, or `None` for all valid tickets.
    pub tickets: Option<Vec<TicketId>>,
    /// Reason entered by the clerk.
    pub reason: String,
    /// Whether the seats of tickets that were used for entry go back on sale. Otherwise they are killed.
    #[stored(since = 9)]
    #[serde(default)]
    pub frees_used_seats: bool,
}

/// A customer service operation that moves no money.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum DeskCommand {
    /// Reserves seats without payment.
    #[stored(since = 7, fields = 4)]
    Reserve {
        /// The performance to reserve seats for.
        performance: PerformanceId,
        /// The seats to reserve.
        selection: Selection,
        /// The customer's contact details and the pickup deadline.
        reservation: Reservation,
        /// Secret of the underlying hold. It is never disclosed.
        secret: Secret,
    },
    /// Cancels a reservation and frees its seats.
    #[stored(since = 7)]
    Release(HoldId),
    /// Replaces an order's note for door staff.
    #[stored(since = 7, fields = 2)]
    Note(OrderId, DoorNote),
    /// Like [`Note`](Self::Note), but checks the clerk's permissions and names the clerk in the order's history.
    #[stored(since = 9, fields = 4)]
    SetNote {
        /// The order that the note is about.
        order: OrderId,
        /// The new note.
        note: DoorNote,
        /// Name of the clerk.
        clerk: String,
        /// The clerk's permissions. Blocking and unblocking need one.
        permissions: ClerkPermissions,
    },
}

/// A will-call reservation. It is deleted when its hold ends.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct Reservation {
    /// Name of the customer who will pick up the tickets.
    pub name: String,
    /// The customer's phone number. May be empty.
    pub phone: String,
    /// Time at which the seats go back on sale, in milliseconds before the start. If the performance is
    /// rescheduled, the deadline moves with it.
    pub until_ms_before: u64,
}

/// An order's note for door staff.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub struct DoorNote {
    /// Text shown with each scan.
    pub text: String,
    /// Whether the order's tickets are denied entry.
    pub is_blocked: bool,
}
