//! A package and a renewal as the shop and the e-mails offer them.

use std::collections::BTreeSet;

use marquee_http::App;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{PackageOffer, Renewal, RenewalStatus};
use marquee_ledger::pricing::{FeeScope, SaleKind};
use marquee_services::packages::RenewalPrices;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_texts::Texts;

use crate::catalog::display_text::format_seat_with_kind;
use crate::orders::performance_text::describe_performance;
use crate::packages::pass_wording::is_pass;
use crate::pricing::price_text::order_fee_notice;

/// A public package with its catalog data.
pub struct ShopPackage {
    /// The stored package with its current prices.
    pub offer: PackageOffer,
    /// The remaining performances, earliest first. Never empty.
    pub dates: Vec<PerformanceDetails>,
    /// Whether none of the performances has numbered seats. Such a package is called a pass instead of a season ticket.
    pub is_pass: bool,
}

impl ShopPackage {
    /// Returns `None` if no performance remains.
    pub fn new(app: &App, offer: PackageOffer) -> Option<Self> {
        let dates: Vec<_> =
            offer.dates.iter().filter_map(|id| app.selling.performance_details(*id)).collect();
        let is_pass = is_pass(&app.selling, &offer.package);
        (!dates.is_empty()).then_some(Self { offer, dates, is_pass })
    }

    /// Returns the name that the seller gave the package.
    pub fn name(&self) -> String {
        self.offer.package.definition.name.clone()
    }

    /// Returns the path of the package's page in the shop.
    pub fn path(&self) -> String {
        format!("/packages/{}", self.offer.package.id)
    }

    /// Returns the title and start of each performance.
    pub fn program(&self, texts: Texts) -> Vec<String> {
        self.dates.iter().map(|date| describe_performance(texts, date, 0)).collect()
    }
}

/// States the order fees of the performance with the highest fixed part, since a purchase pays only that part, and
/// those of the performances that charge another percentage.
pub fn highest_order_fees<'d>(
    texts: Texts,
    dates: impl IntoIterator<Item = &'d PerformanceDetails>,
) -> Option<String> {
    let mut notices = Vec::new();
    for date in dates {
        let fees = || date.performance.price_list().fees(FeeScope::Order, SaleKind::Online);
        let fixed: i64 = fees().map(|fee| fee.fixed).sum();
        let percent: u32 = fees().map(|fee| fee.percent.0).sum();
        notices.extend(order_fee_notice(texts, &date.performance).map(|notice| (fixed, percent, notice)));
    }
    notices.sort_unstable();
    let mut percents = BTreeSet::new();
    let mut shown = Vec::new();
    for (_fixed, percent, notice) in notices.into_iter().rev() {
        if percents.insert(percent) && (shown.is_empty() || percent > 0) {
            shown.push(notice);
        }
    }
    (!shown.is_empty()).then(|| shown.join("; "))
}

/// One of a subscriber's seats in a renewal.
pub struct ReservedSeat {
    /// The seat or area as the subscriber sees it.
    pub label: String,
    /// None is chosen if the seat could not be kept.
    pub types: Vec<TypeOption>,
}

/// A ticket type with which a subscriber can renew a seat.
pub struct TypeOption {
    /// The ticket type's key, which the form submits.
    pub key: String,
    /// The ticket type with its price for the season.
    pub label: String,
    /// That price in minor units.
    pub(crate) amount: i64,
    /// Whether the form preselects this type.
    pub is_chosen: bool,
}

/// A renewal with its package.
pub struct RenewalOffer {
    /// The package of the next season.
    pub package: ShopPackage,
    /// The subscriber's reserved seats and their status.
    pub renewal: Renewal,
}

impl RenewalOffer {
    /// Returns whether the renewal is undecided, and its package still accepts renewals.
    pub fn is_open(&self, app: &App) -> bool {
        self.renewal.status == RenewalStatus::Open
            && self.package.offer.package.accepts_renewals(app.now_ms())
    }

    /// Returns whether some seat could not be kept, or has no price.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    pub fn has_conflicts(&self, app: &App) -> Result<bool, Problem> {
        Ok(RenewalPrices::load(&app.selling, &self.package.offer)?.has_conflicts(&self.renewal))
    }

    /// Returns the sentence that states the deadline.
    pub fn deadline(&self, texts: Texts) -> String {
        let until_ms = self.package.offer.package.definition.renewal.map_or(0, |terms| terms.until_ms);
        texts.with(
            "renewal-kept-until",
            "when",
            texts.format_time(until_ms, &self.package.dates[0].zone, 0).text,
        )
    }

    /// Lists the renewal's seats, each with the ticket types of its price category.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    pub fn seats(&self, app: &App, texts: Texts) -> Result<Vec<ReservedSeat>, Problem> {
        let offer = &self.package.offer;
        let hall = app.selling.seat_map(&self.package.dates[0].performance)?;
        let mut seats = Vec::new();
        for (place, ticket_type) in &self.renewal.seats {
            let category = match *place {
                SeatOrArea::Seat(seat) => hall.map.seats.categories.get(seat as usize).copied(),
                SeatOrArea::Area(area) => hall.area(area).map(|(area, _section)| area.category),
            };
            let is_kept =
                self.renewal.conflicts.iter().all(|(_performance, seat)| SeatOrArea::Seat(*seat) != *place);
            let prices: Vec<_> = offer
                .prices
                .iter()
                .filter(|price| hall.category_index(&price.category) == category)
                .collect();
            let chosen = prices.iter().position(|price| price.ticket_type == *ticket_type).unwrap_or(0);
            let types = prices.iter().enumerate().map(|(index, price)| TypeOption {
                key: price.ticket_type.clone(),
                label: format!(
                    "{}, {}",
                    texts.word("concession", &price.ticket_type),
                    texts.money(price.amount, offer.package.currency)
                ),
                amount: price.amount,
                is_chosen: is_kept && index == chosen,
            });
            seats.push(ReservedSeat {
                label: format_seat_with_kind(texts, &hall, *place),
                types: types.collect(),
            });
        }
        Ok(seats)
    }
}
