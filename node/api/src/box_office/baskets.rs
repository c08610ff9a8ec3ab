//! The `basket` of a till's trade or quote: several performances, packages, gift cards and passes.

use marquee_ledger::box_office::till::RequestedSeats;
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction};
use marquee_ledger::catalog::terms::PRICE_MAX;
use marquee_ledger::checkout::basket::MAX_HOLDS;
use marquee_ledger::{PackageId, PerformanceId, RenewalId};
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::box_office::tills::baskets::{paying_cards, preprinted_card};
use marquee_services::gift_cards::parse_code;
use marquee_services::problem::{Problem, kinds};
use serde::Deserialize;
use utoipa::ToSchema;

use super::fields::{TEXT_CHARS_MAX, validate_required_line};
use super::tills::{ReturnForm, SaleForm, TillContext, till_buyer};
use crate::constraints::constraints;
use crate::customers::contacts::ContactDetailsForm;

/// A trade that gets one receipt for each booking. Only a venue's own box office accepts it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub(super) enum TillBasketForm {
    /// Sells everything with one payment, or nothing.
    Sale(Box<TillBasketSaleForm>),
    /// Returns a whole basket, each part to its source.
    Void(TillBasketVoidForm),
    /// Returns tickets, and issues credit instead of money.
    Credit(ReturnForm),
    /// Exchanges tickets for dearer ones, and pays the difference with gift cards.
    Exchange(Box<TillCardExchangeForm>),
}

/// An exchange, as with a trade's `is_exchange`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TillCardExchangeForm {
    sale: SaleForm,
    #[serde(rename = "return")]
    back: ReturnForm,
    /// The codes of one to five gift cards. The `tender` pays the rest.
    gift_cards: Vec<String>,
}

/// Up to 20 performances and cards of one seller. Each performance may occur once.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TillBasketSaleForm {
    /// Tickets at their usual prices. Their `name`, `email`, `customer`, `contact` and `marketing_consent` are ignored.
    /// A promo code must apply to at least one.
    #[serde(default)]
    tickets: Vec<SaleForm>,
    /// Complete sets of packages.
    #[serde(default)]
    packages: Vec<TillPackageForm>,
    /// Gift cards and passes to sell.
    #[serde(default)]
    cards: Vec<TillCardSaleForm>,
    /// The codes of up to five gift cards and passes that pay. The `tender` pays the rest.
    #[serde(default)]
    gift_cards: Vec<String>,
    /// Name printed on the tickets.
    name: Option<String>,
    /// E-mail address that receives the tickets.
    email: Option<String>,
    /// Whether the customer agreed to marketing e-mail from the seller. It is ignored if the booking gets no e-mail
    /// address. False does not withdraw earlier consent.
    #[serde(default)]
    marketing_consent: bool,
    /// A known customer, as a search returned them. They provide an omitted `name` and `email`, except for a payment link.
    pub(super) customer: Option<String>,
    /// The details to store. They need a `customer`, a name, an e-mail address, a reservation or a renewal.
    #[serde(default)]
    contact: ContactDetailsForm,
}

constraints!(TillBasketSaleForm { name: optional_line(NAME_CHARS_MAX), email: email_constraint() });

/// One set of a package.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillPackageForm {
    #[schema(value_type = String)]
    package_id: PackageId,
    /// The renewal that the sale completes. Its kept seats can be selected, and the others are released.
    #[schema(value_type = Option<String>)]
    renewal_id: Option<RenewalId>,
    /// A `performance_id` and `selection` for each date. A series has only one entry.
    dates: Vec<SaleForm>,
}

constraints!(TillPackageForm {
    package_id: prefixed_id(PackageId::PREFIX),
    renewal_id: prefixed_id(RenewalId::PREFIX)
});

/// One gift card or pass to sell.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TillCardSaleForm {
    #[schema(value_type = String)]
    product_id: PerformanceId,
    /// The value in minor units. A pass needs none.
    amount: Option<i64>,
    /// The code of a preprinted card. Otherwise the receipt's printout has a new code.
    code: Option<String>,
}

constraints!(TillCardSaleForm {
    code: matching_pattern("([ -]?[A-Za-z0-9]){4,64}", "7731-0042"),
    product_id: prefixed_id(PerformanceId::PREFIX),
    amount: number_range(0..=PRICE_MAX)
});

/// The basket to void.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TillBasketVoidForm {
    /// The number of any of its receipts.
    receipt: u64,
    reason: String,
    /// Whether the numbered seats of tickets that were used for entry go back on sale.
    #[serde(default)]
    free_used_seats: bool,
}

constraints!(TillBasketVoidForm { reason: non_blank_line(TEXT_CHARS_MAX) });

impl TillBasketForm {
    pub(super) fn into_transaction(self, at: &TillContext) -> Result<BasketTransaction, Problem> {
        Ok(match self {
            Self::Sale(sale) => BasketTransaction::Sale(sale.to_sale(at)?),
            Self::Void(void) => BasketTransaction::Void {
                receipt: void.receipt,
                reason: validate_required_line(&void.reason, "/basket/void/reason", TEXT_CHARS_MAX)?,
                frees_used_seats: void.free_used_seats,
            },
            Self::Credit(back) => BasketTransaction::Credit(back.into_return()?),
            Self::Exchange(form) => {
                let sale = form.sale.to_sale(&at.app, &at.key, at.texts)?;
                let cards = paying_cards(&at.clerk, &form.gift_cards)?;
                let back = form.back.into_return()?;
                BasketTransaction::Exchange(Box::new(sale), back, cards)
            }
        })
    }
}

impl TillBasketSaleForm {
    pub(super) fn to_sale(&self, at: &TillContext) -> Result<BasketSale, Problem> {
        let TillContext { app, key, texts, clerk } = at;
        let dates: usize = self.packages.iter().map(|package| package.dates.len().max(1)).sum();
        if self.tickets.len() + dates + self.cards.len() > MAX_HOLDS {
            return Err(Problem::new(kinds::BASKET_LIMIT));
        }
        let mut basket = BasketSale::default();
        for form in &self.tickets {
            let sale = form.to_sale(app, key, *texts)?;
            basket.items.push(BasketItem::Tickets(sale.performance, sale.places, sale.options));
        }
        for package in &self.packages {
            let mut dates = Vec::new();
            for form in &package.dates {
                let sale = form.to_sale(app, key, *texts)?;
                let (RequestedSeats::Free(selection), None) = (sale.places, sale.options) else {
                    return Err(Problem::invalid(
                        "/basket/sale/packages",
                        "take no reservation, code or extras",
                    ));
                };
                dates.push((sale.performance, selection));
            }
            basket.items.push(BasketItem::Package(package.package_id, package.renewal_id, dates));
        }
        for card in &self.cards {
            let invalid =
                |_unknown| Problem::invalid("/basket/sale/cards", "a code has up to 64 letters and digits");
            let code = card.code.as_deref().map(parse_code).transpose().map_err(invalid)?;
            let credential = code.map(|code| preprinted_card(clerk, &code)).transpose()?;
            basket.items.push(BasketItem::Card(card.product_id, card.amount, credential));
        }
        basket.cards = paying_cards(clerk, &self.gift_cards)?;
        basket.buyer = till_buyer(self.name.as_deref(), self.email.as_deref(), *texts)?;
        basket.contact = self.contact.to_input()?;
        basket.has_marketing_consent = self.marketing_consent;
        basket.seller = app.selling.seller_name();
        Ok(basket)
    }
}
