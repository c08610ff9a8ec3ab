//! The chart of accounts and the payment methods of both kinds of [journal rows](super::JournalRow).

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Channel, JournalAccount, PaymentMethod, TaxClass};
use crate::box_office::payments::SPLIT_METHOD;
use crate::box_office::till;
use crate::box_office::till::INVOICE_METHOD;
use crate::money::{Charge, ChargeKind, Item, Tender};
use crate::orders::history::Actor;
use crate::orders::order::Order;

/// An amount on one account at one tax rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccountLine {
    /// The account that changes.
    pub account: Account,
    /// [`TaxClass::None`] unless the line comes from a charge.
    pub tax: TaxClass,
    /// Minor units. Debits are positive.
    pub amount: i64,
}

/// Defines [`Account`] from the variants of [`JournalAccount`] and further ones.
macro_rules! accounts {
    ($($base:ident),*; $($(#[$doc:meta])* $added:ident = $word:literal since $level:tt,)*) => {
        /// The complete chart of accounts, which extends the exhaustive [`JournalAccount`].
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
        pub enum Account {
            $(#[doc = concat!("See [`JournalAccount::", stringify!($base), "`].")] #[stored(since = 15)] $base,)*
            $($(#[$doc])* #[stored(since = $level)] $added,)*
        }

        impl Account {
            /// All accounts, in the order of reports.
            pub const ALL: &'static [Self] = &[$(Self::$base,)* $(Self::$added,)*];

            /// Returns the name that exports and the API use.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$base => JournalAccount::$base.name(),)*
                    $(Self::$added => $word,)*
                }
            }

            const fn base(self) -> Option<JournalAccount> {
                match self {
                    $(Self::$base => Some(JournalAccount::$base),)*
                    $(Self::$added)|* => None,
                }
            }
        }

        impl From<JournalAccount> for Account {
            fn from(account: JournalAccount) -> Self {
                match account {
                    $(JournalAccount::$base => Self::$base,)*
                }
            }
        }
    };
}

accounts! {
    Gateway, Cash, Terminal, Bank, Receivable, Resellers, Tickets, BookingFees, AddOns, Donations, CancellationFees,
    Goodwill, Tax, RefundsOwed, Chargebacks, ExchangeClearing, CashRounding, PlatformFee, PlatformFeeWithheld;
    /// Amounts that buyers will never pay, with their tax.
    BadDebts = "bad_debts" since 15,
    /// Refunds that will never be paid.
    ForfeitedRefunds = "forfeited_refunds" since 15,
    /// The fees of the gateway and of terminal providers.
    GatewayFees = "gateway_fees" since 15,
    /// The gateway's fees for disputes.
    DisputeFees = "dispute_fees" since 15,
    /// Resellers' commissions.
    Commissions = "commissions" since 15,
    /// Shortages and surpluses in drawers.
    DrawerDifferences = "drawer_differences" since 15,
    /// Cash that is neither in a drawer nor in the bank.
    CashInTransit = "cash_in_transit" since 15,
    /// A guest's money that the venue's tills and resellers took.
    DueFromHost = "due_from_host" since 15,
    /// The same money in the host's books.
    DueToGuests = "due_to_guests" since 15,
    /// Money that the gateway converted between currencies.
    CurrencyConversion = "currency_conversion" since 15,
    /// Other changes to the gateway's balance, which the bookkeeper assigns.
    Suspense = "suspense" since 15,
    /// Money that another ticketing system collected for imported orders.
    PaidElsewhere = "paid_elsewhere" since 18,
    /// Revenue from imported orders, with tax. The other system has already reported it.
    ImportedSales = "imported_sales" since 18,
    /// The balances of gift cards, credit and passes, which the seller owes to their holders.
    StoredValue = "gift_cards" since 20,
    /// The expense for cards that staff issued without a payment.
    CardGrants = "gift_cards_granted" since 20,
    /// The income from balances that will never be spent.
    ExpiredCards = "gift_cards_expired" since 20,
    /// The amounts that staff added to or took from balances, except to correct an import.
    CardCorrections = "gift_cards_corrected" since 21,
}

/// A payment method. It extends the exhaustive [`PaymentMethod`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Method {
    /// Through the payment gateway.
    #[default]
    #[stored(since = 15)]
    Gateway,
    /// Cash at a till.
    #[stored(since = 15)]
    Cash,
    /// Card at a till.
    #[stored(since = 15)]
    Card,
    /// Through several tenders.
    #[stored(since = 15)]
    Split,
    /// On a till's invoice. Below feature level 15, also a bank transfer or a reseller's sale.
    #[stored(since = 15)]
    Invoice,
    /// Through other orders of the purchase.
    #[stored(since = 15)]
    Credit,
    /// By bank transfer.
    #[stored(since = 15)]
    BankTransfer,
    /// To a reseller.
    #[stored(since = 15)]
    Reseller,
    /// To the ticketing system from which the order was imported.
    #[stored(since = 18)]
    Elsewhere,
    /// From a gift card, credit or pass.
    #[stored(since = 20)]
    StoredValue,
}

impl Account {
    /// Returns whether the account's lines are net revenue.
    #[must_use]
    pub fn is_revenue(self) -> bool {
        self.nearest_base().is_some_and(JournalAccount::is_revenue)
    }

    /// Returns the account that an [entry](super::JournalEntry) uses, where another system counts as a reseller, and
    /// the balance of a card as money owed to a buyer.
    pub(super) fn nearest_base(self) -> Option<JournalAccount> {
        if self == Self::PaidElsewhere {
            Some(JournalAccount::Resellers)
        } else if self == Self::ImportedSales {
            Some(JournalAccount::Tickets)
        } else if self == Self::StoredValue {
            Some(JournalAccount::RefundsOwed)
        } else {
            self.base()
        }
    }

    pub(crate) const fn of_tender(tender: Tender) -> Self {
        match tender {
            // The operator's payment takes the place of the gateway's payout.
            Tender::Gateway | Tender::Operator => Self::Gateway,
            Tender::Cash => Self::Cash,
            Tender::Terminal => Self::Terminal,
            Tender::Bank => Self::Bank,
            Tender::Reseller => Self::Resellers,
            Tender::Invoice => Self::Receivable,
            Tender::Safe => Self::CashInTransit,
            Tender::Host => Self::DueFromHost,
            Tender::WithheldFee => Self::PlatformFeeWithheld,
            Tender::Conversion => Self::CurrencyConversion,
            Tender::Suspense => Self::Suspense,
            Tender::Elsewhere => Self::PaidElsewhere,
            Tender::StoredValue => Self::StoredValue,
        }
    }

    pub(super) const fn of_charge(charge: &Charge) -> Self {
        match charge.kind {
            ChargeKind::Sale | ChargeKind::Reversal => match charge.line {
                Some((_, Item::Ticket)) | None => Self::Tickets,
                Some((_, Item::TicketFee | Item::OrderFee)) => Self::BookingFees,
                Some((_, Item::AddOn)) => Self::AddOns,
                Some((_, Item::Donation)) => Self::Donations,
                Some((_, Item::StoredValue)) => Self::StoredValue,
            },
            ChargeKind::Retained | ChargeKind::Reduction
                if matches!(charge.line, Some((_, Item::StoredValue))) =>
            {
                Self::StoredValue
            }
            ChargeKind::Retained => Self::CancellationFees,
            ChargeKind::Reduction => Self::Goodwill,
            ChargeKind::BadDebt => Self::BadDebts,
            ChargeKind::ForfeitedRefund => Self::ForfeitedRefunds,
            ChargeKind::GatewayFee => Self::GatewayFees,
            ChargeKind::DisputeFee => Self::DisputeFees,
            ChargeKind::Commission => Self::Commissions,
            ChargeKind::CashDifference => Self::DrawerDifferences,
            ChargeKind::CardGrant => Self::CardGrants,
            ChargeKind::CardExpiry => Self::ExpiredCards,
            ChargeKind::CardCorrection => Self::CardCorrections,
        }
    }
}

impl Method {
    /// All methods, in the order of their declaration.
    pub(super) const ALL: &'static [Self] = &[
        Self::Gateway,
        Self::Cash,
        Self::Card,
        Self::Split,
        Self::Invoice,
        Self::Credit,
        Self::BankTransfer,
        Self::Reseller,
        Self::Elsewhere,
        Self::StoredValue,
    ];

    /// Returns the name that exports and the API use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::BankTransfer => "bank_transfer",
            Self::Reseller => "reseller",
            Self::Elsewhere => "paid_elsewhere",
            Self::StoredValue => "gift_card",
            Self::Gateway | Self::Cash | Self::Card | Self::Split | Self::Invoice | Self::Credit => {
                self.base().name()
            }
        }
    }

    /// Returns the channel's name in exports and the API. The exhaustive [`Channel`] stores an imported order as online.
    #[must_use]
    pub const fn channel_name(self, channel: Channel) -> &'static str {
        if matches!(self, Self::Elsewhere) { "import" } else { channel.name() }
    }

    /// Returns the method that was chosen for an order, whether or not it has been paid.
    #[must_use]
    pub fn chosen_for(order: &Order) -> Self {
        if order.is_imported() {
            return Self::Elsewhere;
        }
        if !order.is_paid_at_counter() {
            return if order.is_paid_by_transfer() { Self::BankTransfer } else { Self::Gateway };
        }
        match order.choice.method.as_str() {
            INVOICE_METHOD if matches!(order.sold_by(), Some(Actor::Reseller(_))) => Self::Reseller,
            INVOICE_METHOD => Self::Invoice,
            SPLIT_METHOD => Self::Split,
            method if method == till::Tender::Card.method() => Self::Card,
            _ => Self::Cash,
        }
    }

    /// Returns the method of buyers' money on an account, if the account takes any.
    pub(crate) fn of_account(account: Account) -> Option<Self> {
        let methods = [
            (Account::Gateway, Self::Gateway),
            (Account::Cash, Self::Cash),
            (Account::Terminal, Self::Card),
            (Account::Bank, Self::BankTransfer),
            (Account::Resellers, Self::Reseller),
            (Account::PaidElsewhere, Self::Elsewhere),
            (Account::StoredValue, Self::StoredValue),
        ];
        methods.into_iter().find_map(|(listed, method)| (listed == account).then_some(method))
    }

    pub(super) const fn base(self) -> PaymentMethod {
        match self {
            Self::Gateway => PaymentMethod::Gateway,
            Self::Cash => PaymentMethod::Cash,
            Self::Card => PaymentMethod::Card,
            Self::Split => PaymentMethod::Split,
            Self::Invoice | Self::BankTransfer | Self::Reseller | Self::Elsewhere => PaymentMethod::Invoice,
            Self::Credit | Self::StoredValue => PaymentMethod::Credit,
        }
    }
}

impl From<PaymentMethod> for Method {
    fn from(method: PaymentMethod) -> Self {
        match method {
            PaymentMethod::Gateway => Self::Gateway,
            PaymentMethod::Cash => Self::Cash,
            PaymentMethod::Card => Self::Card,
            PaymentMethod::Split => Self::Split,
            PaymentMethod::Invoice => Self::Invoice,
            PaymentMethod::Credit => Self::Credit,
        }
    }
}
