//! The price calculation: seats, [`SalesRules`] and a promo code become [order lines](OrderLine).
//!
//! [`PriceList::price_at_level`] is pure. The ledger stores its result with the hold, and refunds reverse the stored lines.
//! Pages call [`PriceList::ticket_price`], which runs the same calculation for one ticket.
//!
//! 1. The current [`Tier`] reduces each ticket's configured price to its list price. If the tier has too few
//!    tickets left, the most expensive tickets get it, and the others get the next one.
//! 2. The promo code discounts as many of the tickets that it covers as its limits allow. The best group discounts
//!    apply to the other tickets. A ticket gets at most one discount. If the group discounts alone cost no more, they win.
//! 3. Fees are computed from the discounted prices. A ticket with a list price of zero has no fees.
//! 4. If prices exclude tax, it is added to each line.
//! 5. A group discount is spread over the tickets that earned it. This gives the amounts that the buyer sees and pays.
//! 6. Each amount is split into net and tax, per line or once per rate. This step never changes an amount.
//!
//! Amounts are in minor units. Halves round up, and a computed price is a multiple of
//! [`Currency::price_step`](crate::Currency::price_step).

mod calculation;
mod code_benefits;
mod group_discounts;
mod lines;
mod package_shares;
mod percent;
pub mod promo_codes;
mod quantity_limits;
mod refusal;
mod replacements;
pub(crate) mod rules;
mod sales_rules;
mod shared_fee;
pub mod stock;

pub(crate) use calculation::TicketPrice;
pub use calculation::{Basket, CodeDiscount, PriceList, SaleKind};
pub(crate) use code_benefits::CodeAllowance;
pub use lines::{CodeUse, LineKind, OrderLine, Pricing, TaxTotal, tax_totals};
pub(crate) use package_shares::split_price;
pub use percent::{NotAPercent, Percent};
pub use quantity_limits::QuantityLimits;
pub use refusal::PricingRefusal;
pub(crate) use replacements::InheritedPrice;
pub use sales_rules::{
    AddOn, Donation, Fee, FeeScope, GroupDiscount, LineRefund, MAX_RULES, MAX_TEXT_CHARS, PayLater, Question,
    Reduction, SalesRules, Tax, TaxRounding, Tier, TierEnd,
};
pub(crate) use shared_fee::{FeePart, FeeSplit, highest_fixed_fees, share_order_fee};
