//! Money that concerns no order, as it appears on the statement of a bank, gateway or reseller.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounting::TaxClass;
use crate::ids::{OfficeId, OrganizationId};
use crate::money::currency::Money;
use crate::money::{
    Amount, Charge, ChargeKind, Initiator, Movement, Seller, Tender, Transaction, TransactionCause,
};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// The largest amount of an item, in minor units.
const AMOUNT_MAX: u64 = 100_000_000_000_000;
const ITEMS_MAX: usize = 500;
const TEXT_CHARS_MAX: usize = 200;
/// The start of the year 2000.
const VALUE_DATE_MIN_MS: u64 = 946_684_800_000;
/// A gateway announces a payout's arrival in advance.
const VALUE_DATE_AHEAD_MAX_MS: u64 = 31 * 86_400_000;

/// Records or reverses a [`StatementEntry`] in a seller's books.
///
/// The reference identifies the entry forever among the seller's entries at the venue, so repeating a command changes
/// nothing. To correct an entry, reverse it and record it under another reference.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 6)]
pub struct StatementCommand {
    /// The number of the venue whose journal takes the transactions.
    pub venue: u32,
    /// The seller. For a host's payment, this is the guest.
    pub seller: OrganizationId,
    /// The author of the change.
    pub by: Initiator,
    /// The reference on the statement, such as a payout's id. It is never erased, so it must not name a buyer.
    pub reference: String,
    /// The time on the statement, in Unix milliseconds.
    pub value_at_ms: u64,
    /// The items to record, or `None` to reverse the recorded ones.
    pub items: Option<Vec<StatementItem>>,
    /// The [`StatementEntry::host`] of the entry to reverse.
    #[stored(since = 16)]
    #[serde(default)]
    pub host: Option<OrganizationId>,
}

/// The amounts that were recorded together under one reference.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct StatementEntry {
    /// The seller. For a host's payment, this is the guest.
    pub seller: OrganizationId,
    /// The reference, without surrounding spaces.
    pub reference: String,
    /// The time on the statement, in Unix milliseconds.
    pub value_at_ms: u64,
    /// Each item is one transaction in the journal.
    pub items: Vec<StatementItem>,
    /// Whether the journal also has the opposite transactions.
    pub is_reversed: bool,
    /// The host that chose the reference, which the seller can therefore use too. `None` below feature level 16.
    #[stored(since = 16)]
    #[serde(default)]
    pub host: Option<OrganizationId>,
}

/// One amount of a [`StatementEntry`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub struct StatementItem {
    /// Where the money came from and went.
    pub kind: StatementItemKind,
    /// Never zero. A negative amount moves the other way, such as a returned fee or a failed payout.
    pub money: Money,
}

/// The meaning of a positive [`StatementItem`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum StatementItemKind {
    /// The gateway deducted its fees.
    #[stored(since = 15)]
    GatewayFee,
    /// The gateway deducted fees for disputes.
    #[stored(since = 15)]
    DisputeFee,
    /// The gateway deducted the operator's fee, which became an expense with the sale.
    #[stored(since = 15)]
    WithheldPlatformFee,
    /// The gateway converted the amount to another currency. The amount that it became is a second, negative item.
    #[stored(since = 15)]
    Conversion,
    /// The gateway deducted something else, such as a reserve.
    #[stored(since = 15)]
    GatewayAdjustment,
    /// The gateway paid into the seller's bank account.
    #[stored(since = 15)]
    Payout,
    /// The operator paid a seller that has no gateway account of its own.
    #[stored(since = 15)]
    OperatorPayment,
    /// This organization paid its guest the money that its tills took.
    #[stored(since = 15)]
    HostPayment(OrganizationId),
    /// The reseller with this name paid into the seller's bank account.
    #[stored(since = 15)]
    ResellerPayment(String),
    /// The reseller with this name kept a commission.
    #[stored(since = 15)]
    ResellerCommission(String),
    /// Cash that was removed from drawers was paid into the bank account.
    #[stored(since = 15)]
    CashDeposit,
    /// The takings of card terminals arrived in the bank account.
    #[stored(since = 15)]
    TerminalDeposit,
    /// The provider of the card terminals deducted its fees.
    #[stored(since = 15)]
    TerminalFee,
    /// The operator deducted payment fees from the money that it owes the seller.
    #[stored(since = 15)]
    OperatorDeduction,
    /// The operator still owed the seller this amount when feature level 15 began. It changes no account, because the
    /// sales were booked at their own time.
    #[stored(since = 15)]
    OperatorOpeningBalance,
}

/// The reason why a [`StatementCommand`] was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum StatementRefusal {
    /// There are no items or too many, or an amount is zero or too large.
    #[error("enter 1 to 500 amounts, none of them zero or above 100 trillion minor units")]
    #[stored(since = 15)]
    InvalidAmount,
    /// The reference is blank, too long or has control characters.
    #[error("enter a reference of 1 to 200 characters on one line")]
    #[stored(since = 15)]
    InvalidReference,
    /// The value date is implausible.
    #[error("enter a value date between the year 2000 and 31 days from now")]
    #[stored(since = 15)]
    InvalidValueDate,
    /// A reseller's name is invalid, or the host is the seller itself.
    #[error("name the reseller or the host that paid")]
    #[stored(since = 15)]
    InvalidPayer,
    /// An entry with other content, or a reversed one, has the reference.
    #[error("another entry has this reference")]
    #[stored(since = 15)]
    ReferenceInUse,
    /// There is nothing to reverse.
    #[error("no entry has this reference")]
    #[stored(since = 15)]
    UnknownReference,
}

/// Where the money of an item goes.
enum Destination {
    Transfer(Tender),
    Expense(ChargeKind),
}

impl StatementCommand {
    /// Creates a command that records `items`.
    #[must_use]
    pub const fn record(
        venue: u32,
        seller: OrganizationId,
        by: Initiator,
        reference: String,
        value_at_ms: u64,
        items: Vec<StatementItem>,
    ) -> Self {
        Self { venue, seller, by, reference, value_at_ms, items: Some(items), host: None }
    }

    /// Creates a command that writes the opposite of an entry's transactions.
    #[must_use]
    pub const fn reverse(
        venue: u32,
        seller: OrganizationId,
        by: Initiator,
        reference: String,
        value_at_ms: u64,
    ) -> Self {
        Self { venue, seller, by, reference, value_at_ms, items: None, host: None }
    }

    pub(crate) fn check(&self, now_ms: u64) -> Result<(), StatementRefusal> {
        if !is_valid_text(&self.reference) {
            return Err(StatementRefusal::InvalidReference);
        }
        if !(VALUE_DATE_MIN_MS..=now_ms.saturating_add(VALUE_DATE_AHEAD_MAX_MS)).contains(&self.value_at_ms) {
            return Err(StatementRefusal::InvalidValueDate);
        }
        let Some(items) = &self.items else { return Ok(()) };
        let is_in_range = |item: &StatementItem| (1..=AMOUNT_MAX).contains(&item.money.amount.unsigned_abs());
        if !(1..=ITEMS_MAX).contains(&items.len()) || !items.iter().all(is_in_range) {
            return Err(StatementRefusal::InvalidAmount);
        }
        let has_payer = |item: &StatementItem| {
            item.kind.host() != Some(self.seller) && item.kind.reseller().is_none_or(is_valid_text)
        };
        if items.iter().all(has_payer) { Ok(()) } else { Err(StatementRefusal::InvalidPayer) }
    }

    /// Returns the transaction that records or reverses a checked item.
    pub(crate) fn transaction(&self, item: &StatementItem, now_ms: u64) -> Transaction {
        let amount = if self.items.is_some() { item.money.amount } else { -item.money.amount };
        let (cause, source, destination) = item.kind.route();
        let movement = |tender: Tender, amount: i64| {
            let reseller = item.kind.reseller().filter(|_name| tender == Tender::Reseller);
            let reference = reseller.unwrap_or(self.reference.trim()).to_owned();
            Movement { reference, ..Movement::new(tender, amount) }
        };
        let seller = Seller { organization: Some(self.seller), host: item.kind.host() };
        let mut transaction = Transaction::new(now_ms, seller, cause, self.by, item.money.currency);
        transaction.value_at_ms = Some(self.value_at_ms);
        transaction.movements.push(movement(source, -amount));
        match destination {
            Destination::Transfer(tender) => transaction.movements.push(movement(tender, amount)),
            Destination::Expense(kind) => {
                let amount = Amount::new(-amount, 0);
                transaction.charges.push(Charge { kind, line: None, rate: TaxClass::None, amount });
            }
        }
        transaction
    }
}

impl StatementEntry {
    /// Returns the organizations that may see the entry: the seller, and the host that paid all of it.
    pub fn parties(&self) -> impl Iterator<Item = OrganizationId> {
        let host = self.items.first().and_then(|item| item.kind.host());
        let is_only_payer = self.items.iter().all(|item| item.kind.host() == host);
        [self.seller].into_iter().chain(host.filter(|_host| is_only_payer))
    }

    /// Returns the item key of a seller's entry.
    pub(crate) fn key(seller: OrganizationId, host: Option<OrganizationId>, reference: &str) -> u128 {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&seller.0.to_be_bytes()).update(reference.trim().as_bytes());
        if let Some(host) = host {
            // No text contains this byte.
            hasher.update(&[0xff]).update(&host.0.to_be_bytes());
        }
        let mut key = [0; 16];
        hasher.finalize_xof().fill(&mut key);
        u128::from_be_bytes(key)
    }
}

impl Reader<'_> {
    /// Returns a seller's entry with this [host](StatementEntry::host) at the venue with this number.
    ///
    /// # Errors
    /// On a storage error or a corrupt record.
    pub fn statement_entry(
        &self,
        venue: u32,
        seller: OrganizationId,
        host: Option<OrganizationId>,
        reference: &str,
    ) -> Result<Option<StatementEntry>, FatalError> {
        self.read_office_record(OfficeId::for_venue(venue).0, StatementEntry::key(seller, host, reference))
    }

    /// Returns up to `limit` entries of all sellers with their keys, starting at the key `first`. Keys are hashes.
    ///
    /// # Errors
    /// On a storage error or a corrupt record.
    pub fn statement_entries(
        &self,
        venue: u32,
        first: u128,
        limit: usize,
    ) -> Result<Vec<(u128, StatementEntry)>, FatalError> {
        self.with_office_table(|rows| rows.some(OfficeId::for_venue(venue).0, first, limit))
    }
}

impl StatementItem {
    /// Creates an item.
    #[must_use]
    pub const fn new(kind: StatementItemKind, money: Money) -> Self {
        Self { kind, money }
    }
}

impl StatementItemKind {
    /// Returns the name that the API uses.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::GatewayFee => "gateway_fee",
            Self::DisputeFee => "dispute_fee",
            Self::WithheldPlatformFee => "withheld_platform_fee",
            Self::Conversion => "conversion",
            Self::GatewayAdjustment => "gateway_adjustment",
            Self::Payout => "payout",
            Self::OperatorPayment => "operator_payment",
            Self::OperatorDeduction => "operator_deduction",
            Self::OperatorOpeningBalance => "operator_opening_balance",
            Self::HostPayment(_) => "host_payment",
            Self::ResellerPayment(_) => "reseller_payment",
            Self::ResellerCommission(_) => "reseller_commission",
            Self::CashDeposit => "cash_deposit",
            Self::TerminalDeposit => "terminal_deposit",
            Self::TerminalFee => "terminal_fee",
        }
    }

    /// Returns whether the operator held the money.
    #[must_use]
    pub fn is_from_operator(&self) -> bool {
        self.route().1 == Tender::Operator || *self == Self::OperatorOpeningBalance
    }

    /// Returns whether the venue's tills or resellers took the money.
    #[must_use]
    pub fn is_from_venue(&self) -> bool {
        matches!(self.route().1, Tender::Safe | Tender::Terminal | Tender::Reseller | Tender::Host)
    }

    /// Returns the transaction's cause, the tender that the money leaves, and its destination.
    const fn route(&self) -> (TransactionCause, Tender, Destination) {
        use Destination::{Expense, Transfer};

        use crate::money::TransactionCause as Cause;
        match self {
            Self::GatewayFee => (Cause::Fee, Tender::Gateway, Expense(ChargeKind::GatewayFee)),
            Self::DisputeFee => (Cause::Fee, Tender::Gateway, Expense(ChargeKind::DisputeFee)),
            Self::TerminalFee => (Cause::Fee, Tender::Terminal, Expense(ChargeKind::GatewayFee)),
            Self::WithheldPlatformFee => (Cause::Fee, Tender::Gateway, Transfer(Tender::WithheldFee)),
            Self::Conversion => (Cause::Payout, Tender::Gateway, Transfer(Tender::Conversion)),
            Self::GatewayAdjustment => (Cause::Payout, Tender::Gateway, Transfer(Tender::Suspense)),
            Self::Payout => (Cause::Payout, Tender::Gateway, Transfer(Tender::Bank)),
            Self::OperatorPayment => (Cause::Remittance, Tender::Operator, Transfer(Tender::Bank)),
            Self::OperatorDeduction => (Cause::Fee, Tender::Operator, Expense(ChargeKind::GatewayFee)),
            Self::OperatorOpeningBalance => (Cause::Remittance, Tender::Gateway, Transfer(Tender::Operator)),
            Self::HostPayment(_) => (Cause::Remittance, Tender::Host, Transfer(Tender::Bank)),
            Self::ResellerPayment(_) => (Cause::Remittance, Tender::Reseller, Transfer(Tender::Bank)),
            Self::ResellerCommission(_) => (Cause::Fee, Tender::Reseller, Expense(ChargeKind::Commission)),
            Self::CashDeposit => (Cause::Deposit, Tender::Safe, Transfer(Tender::Bank)),
            Self::TerminalDeposit => (Cause::Deposit, Tender::Terminal, Transfer(Tender::Bank)),
        }
    }

    /// Returns the host that paid.
    #[must_use]
    pub const fn host(&self) -> Option<OrganizationId> {
        if let Self::HostPayment(host) = self { Some(*host) } else { None }
    }

    /// Returns the name of the reseller that paid or kept the money.
    #[must_use]
    pub fn reseller(&self) -> Option<&str> {
        if let Self::ResellerPayment(name) | Self::ResellerCommission(name) = self {
            Some(name)
        } else {
            None
        }
    }
}

fn is_valid_text(text: &str) -> bool {
    !text.trim().is_empty() && text.chars().count() <= TEXT_CHARS_MAX && !text.contains(char::is_control)
}
