//! The rows of the accounting journal.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Amount, Purchase};
use crate::accounting::{Account, Channel, Method, TaxClass};
use crate::ids::{AccountId, CardId, EventId, OrderId, OrganizationId, PerformanceId, TillId};
use crate::money::currency::Currency;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::store::named_enum::named;

/// One change to a seller's books. It never changes, and holds no names or free text of a buyer.
///
/// The charges equal the movements plus the [balances](Balances::total). A change to several orders of a purchase, such
/// as an exchange, writes one transaction for each.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 8)]
pub struct Transaction {
    /// Time of the change, in Unix milliseconds. It decides the day and the period in every report.
    pub at_ms: u64,
    /// The seller whose books change.
    pub seller: Seller,
    /// The kind of change.
    pub cause: TransactionCause,
    /// The person or system that made the change.
    pub by: Initiator,
    /// Currency of all amounts.
    pub currency: Currency,
    /// `None` for money that concerns no buyer, such as a payout.
    pub order: Option<OrderReference>,
    /// The changes to the seller's income.
    pub charges: Vec<Charge>,
    /// The money that moved.
    pub movements: Vec<Movement>,
    /// The change in the operator's fee, which the gateway withholds.
    #[stored(since = 15)]
    #[serde(default)]
    pub platform_fee: i64,
    /// The changes to what is still open.
    #[stored(since = 15)]
    #[serde(default)]
    pub balances: Balances,
    /// The time on the bank statement in Unix milliseconds, if it differs from `at_ms`.
    #[stored(since = 15)]
    #[serde(default)]
    pub value_at_ms: Option<u64>,
    /// Whether another system sold the order, so that its charges are not deferred. Older rows lack the mark, which
    /// keeps the figures of closed periods.
    #[stored(since = 20)]
    #[serde(default)]
    pub is_imported: bool,
    /// The part of [`Balances::shared`] that is no exchange credit, with the method of the other order's payment that
    /// returns it. Older rows count it as credit, which keeps the figures of closed periods.
    #[stored(since = 23)]
    #[serde(default)]
    pub shared_return: Option<(Method, i64)>,
}

/// The seller of a purchase.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub struct Seller {
    /// `None` if the ledger did not know the event's owner at the time.
    pub organization: Option<OrganizationId>,
    /// The organization whose tills take the money, if it is not the seller.
    pub host: Option<OrganizationId>,
}

/// The order that a transaction changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 6)]
pub struct OrderReference {
    /// The order's id.
    pub id: OrderId,
    /// The order's performance.
    pub performance: PerformanceId,
    /// The performance's event.
    pub event: EventId,
    /// Time at which the order was placed, in Unix milliseconds.
    pub sold_at_ms: u64,
    /// Where the order was sold.
    pub channel: Channel,
    /// Whether gateway money is in the seller's own account. Otherwise the operator holds it.
    pub is_connected: bool,
    /// The first order of the purchase, if that is another one.
    #[stored(since = 15)]
    #[serde(default)]
    pub first_order: Option<OrderId>,
    /// The [chosen method](Method::chosen_for). Reports use it for charges that no movement pays.
    #[stored(since = 15)]
    #[serde(default)]
    pub method: Method,
    /// See [`Order::is_basket_member`].
    #[stored(since = 20)]
    #[serde(default)]
    pub is_basket_member: bool,
}

/// A change to the seller's income, and so to what the buyer owes. Income is positive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct Charge {
    /// The reason for the charge.
    pub kind: ChargeKind,
    /// The index of the order's line, and its item. `None` for write-offs and corrections.
    pub line: Option<(u16, Item)>,
    /// The line's tax rate. The exchange of an imported ticket has the rate of that ticket's performance.
    pub rate: TaxClass,
    /// The amount and its tax.
    pub amount: Amount,
}

/// Money through one tender. The transaction's order and the tender identify the [payment](super::Payment).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct Movement {
    /// The means of payment.
    pub tender: Tender,
    /// Minor units. Money that the seller receives is positive.
    pub amount: i64,
    /// The gateway's id for the payment, the reseller's name, or the reference of a statement entry or imported order.
    /// For stored value, the card's id. Otherwise empty.
    pub reference: String,
    /// The cash that entered the drawer beyond `amount`, because of cash rounding. May be negative.
    #[stored(since = 15)]
    #[serde(default)]
    pub rounding: i64,
}

/// The difference between charges and movements, by its reason.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct Balances {
    /// Invoiced and not yet paid.
    pub receivable: i64,
    /// Charged back by a bank, although the charges stand.
    pub charged_back: i64,
    /// Refunds that are granted and not yet paid.
    pub owed: i64,
    /// Paid through other orders of the purchase. It sums to zero over the transactions of one change.
    pub shared: i64,
}

/// The person or system that made a change. The order's history has the names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Initiator {
    /// The buyer or a ticket holder.
    #[stored(since = 15)]
    Buyer,
    /// An organizer, support agent or operator.
    #[stored(since = 15)]
    Account(AccountId),
    /// A clerk, with the till and the number of its receipt, if there is one.
    #[stored(since = 15)]
    Clerk(Option<(TillId, u64)>),
    /// A reseller.
    #[stored(since = 15)]
    Reseller,
    /// The payment gateway or the buyer's bank.
    #[stored(since = 15)]
    Gateway,
    /// Marquee itself.
    #[stored(since = 15)]
    System,
}

named! {
    /// The kind of change that a transaction records.
    TransactionCause since 15 {
        /// An order was booked or invoiced.
        Sale = "sale",
        /// Tickets were replaced by those of a new order.
        Exchange = "exchange",
        /// Tickets were canceled.
        Cancellation = "cancellation",
        /// A price was lowered without canceling a ticket.
        Reduction = "reduction",
        /// Money arrived without a sale, such as for an invoice.
        Payment = "payment",
        /// A refund was paid, failed or was sent again.
        Refund = "refund",
        /// A bank decided a dispute.
        Dispute = "dispute",
        /// An amount will never be paid.
        WriteOff = "write_off",
        /// Amounts from before feature level 15 moved to their own accounts.
        Correction = "correction",
        /// A gateway, terminal provider or reseller deducted a fee.
        Fee = "fee",
        /// The gateway paid into the seller's bank account, or converted or adjusted its balance.
        Payout = "payout",
        /// The operator, a host or a reseller paid the money that it had collected for the seller.
        Remittance = "remittance",
        /// Cash or the takings of card terminals reached the bank account.
        Deposit = "deposit",
        /// Cash moved between a drawer and the [safe](Tender::Safe).
        DrawerMovement = "drawer_movement",
        /// A drawer's count differed from the expected amount.
        DrawerCount = "drawer_count",
        /// Payments, refunds or reductions were adopted from another history, after a restore or takeover.
        Import = "import",
    }
    since 20 {
        /// A card was issued, imported, corrected or written off without an order.
        CardAdjustment = "gift_card_adjustment",
    }
    since 21 {
        /// A card's holder received some of its balance outside Marquee.
        CardPayout = "gift_card_payout",
    }
}

named! {
    /// The reason for a charge. A charge with the opposite sign undoes an earlier one.
    ChargeKind since 15 {
        /// A line's price. Every sold ticket has one, even if it is free.
        Sale = "sale",
        /// A line's whole price, negated. Every canceled or replaced ticket has one.
        Reversal = "reversal",
        /// The part of a reversed line that the seller keeps.
        Retained = "retained",
        /// A lower price for a line, or for its retained part. Negative.
        Reduction = "reduction",
        /// Money that the buyer will never pay. Negative. The price and its tax stand.
        BadDebt = "bad_debt",
        /// A refund that will never be paid.
        ForfeitedRefund = "forfeited_refund",
        /// The fees of the gateway or a terminal provider. Negative.
        GatewayFee = "gateway_fee",
        /// The gateway's fee for a dispute. Negative.
        DisputeFee = "dispute_fee",
        /// A reseller's commission. Negative.
        Commission = "commission",
        /// A surplus in a drawer. A shortage is negative.
        CashDifference = "cash_difference",
    }
    since 20 {
        /// A card that staff issued without a payment. Negative.
        CardGrant = "gift_card_grant",
        /// The balance of a card that will never be spent.
        CardExpiry = "gift_card_expiry",
    }
    since 21 {
        /// A correction that is not one of an imported balance. A higher balance is negative.
        CardCorrection = "gift_card_correction",
    }
}

named! {
    /// The item that a line charges.
    Item since 15 {
        /// One admission.
        Ticket = "ticket",
        /// A fee on one ticket.
        TicketFee = "ticket_fee",
        /// A fee on the purchase.
        OrderFee = "order_fee",
        /// Some units of an add-on.
        AddOn = "add_on",
        /// A donation.
        Donation = "donation",
    }
    since 20 {
        /// A gift card or pass. All its charges change the seller's liability, and none is revenue.
        StoredValue = "gift_card",
    }
}

named! {
    /// A means of payment.
    Tender since 15 {
        /// The payment gateway.
        Gateway = "gateway",
        /// Cash at a till.
        Cash = "cash",
        /// A card terminal at a till.
        Terminal = "terminal",
        /// A bank transfer, or a refund that was paid another way.
        Bank = "bank",
        /// A reseller collected the money.
        Reseller = "reseller",
        /// A till's invoice from before feature level 9, which counted as paid.
        Invoice = "invoice",
        /// Cash outside the drawers. The tenders from here to `Suspense` occur only in transactions without an order.
        Safe = "safe",
        /// Gateway money that the operator holds for a seller without its own account.
        Operator = "operator",
        /// Till money that the [host](Seller::host) holds for the seller.
        Host = "host",
        /// Settles the [operator's fee](Transaction::platform_fee) once the gateway has deducted it.
        WithheldFee = "withheld_fee",
        /// Money that the gateway converted: positive in the original currency, and negative in the new one.
        Conversion = "conversion",
        /// Other changes to the gateway's balance, such as reserves, which the bookkeeper assigns.
        Suspense = "suspense",
    }
    since 18 {
        /// Another ticketing system collected the money of an [imported order](crate::imports).
        Elsewhere = "paid_elsewhere",
    }
    since 20 {
        /// The balance of a [gift card, credit or pass](crate::gift_cards).
        StoredValue = "gift_card",
    }
}

impl Transaction {
    /// Creates a transaction without an order or any amount.
    #[must_use]
    pub fn new(
        at_ms: u64,
        seller: Seller,
        cause: TransactionCause,
        by: Initiator,
        currency: Currency,
    ) -> Self {
        Self {
            at_ms,
            seller,
            cause,
            by,
            currency,
            order: None,
            charges: Vec::new(),
            movements: Vec::new(),
            platform_fee: 0,
            balances: Balances::default(),
            value_at_ms: None,
            is_imported: false,
            shared_return: None,
        }
    }

    pub(crate) fn mark_imported(&mut self, order: &Order) {
        self.is_imported = order.is_imported();
    }

    /// Returns the sum of the charges, with tax.
    #[must_use]
    pub fn charged(&self) -> i64 {
        self.charges.iter().map(|charge| charge.amount.gross()).sum()
    }

    /// Returns the sum of the movements, without cash rounding.
    #[must_use]
    pub fn moved(&self) -> i64 {
        self.movements.iter().map(|movement| movement.amount).sum()
    }

    /// Returns the shared money that reports list as exchange credit. A basket's member has its own payment method instead.
    pub(crate) fn exchange_credit(&self) -> i64 {
        let is_member = self.order.is_some_and(|order| order.is_basket_member);
        if is_member && self.cause != TransactionCause::Exchange {
            0
        } else {
            self.balances.shared - self.shared_return.map_or(0, |(_method, amount)| amount)
        }
    }

    /// Sets [`shared_return`](Self::shared_return). `exchange_credit` is the credit that the change moved to the order,
    /// and `others` are all transactions of the change.
    pub(crate) fn trace_shared_return(&mut self, exchange_credit: i64, others: &[Self]) {
        let amount = self.balances.shared - exchange_credit;
        if self.exchange_credit() == 0 || amount == 0 || amount.signum() != self.charged().signum() {
            return;
        }
        // The payer's money leaves at once, or stays open as a refund, a lower invoice or a chargeback.
        let returned = |other: &Self| (other.charged() - other.balances.shared) * amount.signum();
        let payers = others.iter().filter(|other| other.order != self.order && returned(other) > 0);
        let Some(payer) = payers.max_by_key(|other| returned(other)) else { return };
        let method = match payer.movements.as_slice() {
            [] => payer.order.map(|order| order.method),
            [only] if only.amount.abs() >= amount.abs() => {
                Method::of_account(Account::of_tender(only.tender))
            }
            _several => Some(Method::Split),
        };
        self.shared_return = method.map(|method| (method, amount));
    }

    /// Returns whether any amount changes. The journal omits other transactions, such as the sale of free tickets.
    #[must_use]
    pub fn has_amounts(&self) -> bool {
        !self.movements.is_empty()
            || self.charges.iter().any(|charge| charge.amount != Amount::ZERO)
            || self.balances != Balances::default()
            || self.platform_fee != 0
    }
}

impl OrderReference {
    pub(crate) fn new(order: &Order, purchase: &Purchase) -> Self {
        Self {
            id: order.id,
            performance: order.performance,
            event: order.event,
            sold_at_ms: order.placed_at_ms,
            channel: order.journal_channel(),
            is_connected: order.choice.connected.is_some(),
            method: purchase
                .method_with_cards(order.payer_id())
                .filter(|_method| order.is_basket_member())
                .unwrap_or_else(|| Method::chosen_for(order)),
            is_basket_member: order.is_basket_member(),
            first_order: purchase
                .accounts
                .first()
                .map(|first| first.order)
                .filter(|first| *first != order.id),
        }
    }
}

impl Movement {
    /// Creates a movement without a reference or rounding.
    #[must_use]
    pub const fn new(tender: Tender, amount: i64) -> Self {
        Self { tender, amount, reference: String::new(), rounding: 0 }
    }

    /// Creates a movement that lowers a card's balance by `amount`.
    pub(crate) fn of_card(card: CardId, amount: i64) -> Self {
        Self { reference: card.to_string(), ..Self::new(Tender::StoredValue, amount) }
    }
}

impl Balances {
    /// Returns the charges minus the movements.
    #[must_use]
    pub const fn total(self) -> i64 {
        self.receivable + self.charged_back + self.shared - self.owed
    }
}

impl From<&Actor> for Initiator {
    fn from(actor: &Actor) -> Self {
        match actor {
            Actor::Buyer | Actor::Holder => Self::Buyer,
            Actor::Account(account) => Self::Account(*account),
            Actor::Clerk { receipt, .. } => Self::Clerk(*receipt),
            Actor::Reseller(_) => Self::Reseller,
            Actor::Gateway => Self::Gateway,
            Actor::System => Self::System,
        }
    }
}
