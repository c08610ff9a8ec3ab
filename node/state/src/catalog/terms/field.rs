//! The names of the inherited fields.

use crate::catalog::rules::RuleChange;

/// A part of the terms that is inherited as a whole. Prices and hidden ticket types are inherited one by one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TermsField {
    /// The currency of all amounts.
    Currency,
    /// The ticket types.
    Concessions,
    /// The ticket prices.
    Prices,
    /// The ticket types that need a promo code.
    Hidden,
    /// The buyer's cancellation deadline.
    RefundDeadline,
    /// The refunded share of the price.
    RefundShare,
    /// The maximum number of tickets per customer.
    TicketLimit,
    /// The duration of a hold.
    Hold,
    /// The duration of a hold's extension.
    Extension,
    /// The time allowed for payment.
    Payment,
    /// The tax on tickets.
    Tax,
    /// The booking fees.
    Fees,
    /// The tiers with their quantities.
    Tiers,
    /// The discounts for larger orders.
    GroupDiscounts,
    /// The add-ons with their stock.
    AddOns,
    /// The appeal for a donation.
    Donation,
    /// The questions at checkout.
    Questions,
    /// Whether buyers may exchange tickets.
    AllowsExchange,
    /// Payment by bank transfer.
    PayLater,
}

impl TermsField {
    /// Returns the name that the API uses.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Currency => "currency",
            Self::Concessions => "concessions",
            Self::Prices => "prices",
            Self::Hidden => "hidden_concessions",
            Self::RefundDeadline => "refund_until_hours_before",
            Self::RefundShare => "refund_share_percent",
            Self::TicketLimit => "ticket_limit",
            Self::Hold => "hold_minutes",
            Self::Extension => "extension_minutes",
            Self::Payment => "payment_minutes",
            Self::Tax => "tax",
            Self::Fees => "fees",
            Self::Tiers => "tiers",
            Self::GroupDiscounts => "group_discounts",
            Self::AddOns => "add_ons",
            Self::Donation => "donation",
            Self::Questions => "questions",
            Self::AllowsExchange => "allows_exchange",
            Self::PayLater => "pay_later",
        }
    }

    /// Returns the field that a rule sets.
    #[must_use]
    pub const fn of_rule(rule: &RuleChange) -> Self {
        match rule {
            RuleChange::Tax(_) => Self::Tax,
            RuleChange::Fees(_) => Self::Fees,
            RuleChange::Tiers(_) => Self::Tiers,
            RuleChange::GroupDiscounts(_) => Self::GroupDiscounts,
            RuleChange::AddOns(_) => Self::AddOns,
            RuleChange::Donation(_) => Self::Donation,
            RuleChange::Questions(_) => Self::Questions,
            RuleChange::AllowsExchange(_) => Self::AllowsExchange,
            RuleChange::PayLater(_) => Self::PayLater,
            RuleChange::Visibility { .. } => Self::Hidden,
        }
    }

    /// Returns whether the field belongs to the table of ticket types and prices.
    #[must_use]
    pub const fn is_price_table(self) -> bool {
        matches!(self, Self::Concessions | Self::Prices | Self::Hidden)
    }
}
