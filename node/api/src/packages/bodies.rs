//! The request and response bodies of packages.

use jiff::Timestamp;
use marquee_ledger::packages::{
    MAX_CHOICE_DATES, MAX_DESCRIPTION_CHARS, MAX_FIXED_PACKAGE_DATES, MAX_NAME_CHARS, MAX_PRICES,
    PackageDefinition, PackageKind, PackageOffer, PackagePrice, RenewalTerms,
};
use marquee_ledger::{Currency, PackageId, PerformanceId};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

/// A fixed series or a choose-your-own package.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PackageForm {
    /// The name in the shop and on receipts.
    name: String,
    /// Plain text for the shop.
    #[serde(default)]
    description: String,
    /// Performances of one venue, seller and currency. Those of a series also share one seat map.
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
    /// The number of different events that a buyer chooses. Null for a fixed series.
    min_events: Option<u8>,
    /// The prices of one seat for the whole series, or for `min_events` performances.
    prices: Vec<PackagePriceForm>,
    /// Start of sales, which may precede that of single tickets. Null means at once.
    #[schema(value_type = Option<String>, format = DateTime)]
    on_sale_from: Option<Timestamp>,
    /// End of sales. Null means as long as a complete set remains.
    #[schema(value_type = Option<String>, format = DateTime)]
    on_sale_until: Option<Timestamp>,
    /// Keeps the seats of a series for earlier subscribers.
    renewal: Option<RenewalForm>,
}

constraints!(PackageForm {
    name: non_blank_line(MAX_NAME_CHARS),
    description: length_range(0..=MAX_DESCRIPTION_CHARS),
    performance_ids: array_of(2..=MAX_CHOICE_DATES, prefixed_id(PerformanceId::PREFIX)),
    min_events: number_range(2..=MAX_FIXED_PACKAGE_DATES),
    prices: item_count(1..=MAX_PRICES)
});

/// A price of a package. Fees and tax apply as they do to ticket prices.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PackagePriceForm {
    /// The price category's key.
    category: String,
    /// The concession's key.
    concession: String,
    /// The price in minor units.
    amount: i64,
}

/// The renewal period of a series.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RenewalForm {
    /// Last season's series. Null if all subscribers are imported.
    #[schema(value_type = Option<String>)]
    previous_package_id: Option<PackageId>,
    /// The deadline, at which the remaining seats are released.
    #[schema(value_type = String, format = DateTime)]
    until: Timestamp,
}

/// A package with its current prices.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Package)]
pub(super) struct PackageBody {
    /// Unique id of the package.
    #[schema(value_type = String)]
    id: PackageId,
    /// The seller's input.
    definition: PackageForm,
    /// ISO 4217 code of all amounts.
    #[schema(value_type = String)]
    currency: Currency,
    /// The performances that a new subscriber gets or can choose from, earliest first.
    #[schema(value_type = Vec<String>)]
    remaining_performance_ids: Vec<PerformanceId>,
    /// The prices that a new subscriber pays.
    current_prices: Vec<CurrentPackagePrice>,
}

/// The price of one seat in minor units, with tax and ticket fees.
#[derive(Debug, Serialize, ToSchema)]
struct CurrentPackagePrice {
    /// The price category's key.
    category: String,
    /// The concession's key.
    concession: String,
    /// The price in the package.
    amount: i64,
    /// The price of the same single tickets. For choose-your-own, they are the cheapest ones.
    singles_amount: i64,
}

impl From<PackageForm> for PackageDefinition {
    fn from(form: PackageForm) -> Self {
        let to_ms = |at: Timestamp| u64::try_from(at.as_millisecond()).unwrap_or(0);
        let kind =
            form.min_events.map_or(PackageKind::Fixed, |min_events| PackageKind::Choice { min_events });
        let prices = form
            .prices
            .into_iter()
            .map(|price| PackagePrice::new(price.category, price.concession, price.amount));
        let mut definition =
            Self::new(form.name.trim().to_owned(), kind, form.performance_ids, prices.collect());
        definition.description = form.description;
        definition.on_sale_from_ms = form.on_sale_from.map_or(0, to_ms);
        definition.on_sale_until_ms = form.on_sale_until.map_or(u64::MAX, to_ms);
        definition.renewal =
            form.renewal.map(|terms| RenewalTerms::new(terms.previous_package_id, to_ms(terms.until)));
        definition
    }
}

impl From<PackageOffer> for PackageBody {
    fn from(offer: PackageOffer) -> Self {
        let to_time =
            |ms: u64| Timestamp::from_millisecond(i64::try_from(ms).ok().filter(|ms| *ms > 0)?).ok();
        let stored = offer.package.definition;
        let prices = stored.prices.into_iter().map(|price| PackagePriceForm {
            category: price.category,
            concession: price.ticket_type,
            amount: price.amount,
        });
        let current = offer.prices.into_iter().map(|price| CurrentPackagePrice {
            category: price.category,
            concession: price.ticket_type,
            amount: price.amount,
            singles_amount: price.singles,
        });
        let definition = PackageForm {
            name: stored.name,
            description: stored.description,
            performance_ids: stored.performances,
            min_events: if let PackageKind::Choice { min_events } = stored.kind {
                Some(min_events)
            } else {
                None
            },
            prices: prices.collect(),
            on_sale_from: to_time(stored.on_sale_from_ms),
            on_sale_until: to_time(stored.on_sale_until_ms),
            renewal: stored.renewal.map(|terms| RenewalForm {
                previous_package_id: terms.previous,
                until: to_time(terms.until_ms).unwrap_or_default(),
            }),
        };
        Self {
            id: offer.package.id,
            definition,
            currency: offer.package.currency,
            remaining_performance_ids: offer.dates,
            current_prices: current.collect(),
        }
    }
}
