//! JSON representations of order lines and checkout answers.

use marquee_ledger::Currency;
use marquee_ledger::checkout::input::AnsweredQuestion;
use marquee_ledger::pricing::{OrderLine, Pricing, TaxTotal, tax_totals};
use serde::Serialize;
use utoipa::ToSchema;

use crate::references::MoneyBody;

/// One item of a hold or order. `list_price` minus `discount` is `total`, and so is `net` plus `tax`.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderLine)]
pub struct OrderLineBody {
    /// `ticket`, `ticket_fee`, `order_fee`, `add_on` or `donation`.
    #[schema(example = "ticket")]
    kind: &'static str,
    /// The name of the fee, add-on or cause. For a ticket, its promo code, group discount or tier, if any.
    name: Option<String>,
    /// Position of the line's ticket in an order's `tickets`, or in a hold's `seats` or `areas`, starting at 0.
    /// Null if the line belongs to the whole order.
    ticket_index: Option<usize>,
    /// The add-on's key.
    key: Option<String>,
    /// Number of units that the amounts cover.
    quantity: u16,
    /// The amount before the discount, including tax.
    list_price: MoneyBody,
    /// The discount, including tax.
    discount: MoneyBody,
    /// The amount that the buyer pays, without tax.
    net: MoneyBody,
    /// The tax that the buyer pays.
    tax: MoneyBody,
    /// The amount that the buyer pays.
    total: MoneyBody,
    /// The tax rate. Null if no tax applies.
    #[schema(example = "19")]
    tax_rate_percent: Option<String>,
}

/// The sum of the lines that have one tax rate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderTaxTotal)]
pub struct TaxTotalBody {
    /// The tax rate. Null for the lines that are not taxed.
    #[schema(example = "19")]
    rate_percent: Option<String>,
    /// The sum without tax.
    net: MoneyBody,
    /// The sum of the tax.
    tax: MoneyBody,
}

/// The buyer's answer to a checkout question.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderAnswer)]
pub(crate) struct OrderAnswerBody {
    /// The question's key.
    key: String,
    /// The question as the buyer saw it.
    label: String,
    /// The buyer's answer.
    answer: String,
}

/// The fields that holds and orders have beside their total. All are empty if the tax is not recorded.
#[derive(Default)]
pub struct PriceBreakdown {
    pub(crate) net: Option<MoneyBody>,
    pub(crate) tax: Option<MoneyBody>,
    pub(crate) tax_totals: Vec<TaxTotalBody>,
    pub(crate) promo_code: Option<String>,
    pub(crate) lines: Vec<OrderLineBody>,
}

/// Converts order lines to their JSON representation.
#[must_use]
pub(crate) fn line_bodies<'l>(
    lines: impl IntoIterator<Item = &'l OrderLine>,
    currency: Currency,
) -> Vec<OrderLineBody> {
    let money = |amount| MoneyBody::new(amount, currency);
    let body = |line: &OrderLine| OrderLineBody {
        kind: line.kind.name(),
        name: (!line.name.is_empty()).then(|| line.name.clone()),
        ticket_index: line.ticket(),
        key: line.add_on().map(|(key, _quantity)| key.to_owned()),
        quantity: line.add_on().map_or(1, |(_key, quantity)| quantity),
        list_price: money(line.list_price),
        discount: money(line.discount),
        net: money(line.net),
        tax: money(line.tax),
        total: money(line.amount()),
        tax_rate_percent: line.tax_rate.map(|rate| rate.to_string()),
    };
    lines.into_iter().map(body).collect()
}

impl PriceBreakdown {
    pub(crate) fn new(pricing: Option<&Pricing>, currency: Currency) -> Self {
        let Some(pricing) = pricing else { return Self::default() };
        let money = |amount| MoneyBody::new(amount, currency);
        let tax = pricing.tax_amount();
        let body = |sum: TaxTotal| TaxTotalBody {
            rate_percent: sum.rate.map(|rate| rate.to_string()),
            net: money(sum.net),
            tax: money(sum.tax),
        };
        Self {
            net: Some(money(pricing.total() - tax)),
            tax: Some(money(tax)),
            tax_totals: tax_totals(&pricing.lines).into_iter().map(body).collect(),
            promo_code: pricing.code.as_ref().map(|used| used.code.clone()),
            lines: line_bodies(&pricing.lines, currency),
        }
    }
}

impl From<&AnsweredQuestion> for OrderAnswerBody {
    fn from(given: &AnsweredQuestion) -> Self {
        Self { key: given.key.clone(), label: given.label.clone(), answer: given.answer.clone() }
    }
}
