//! The shares of a package's prices, and the price of a complete set. Every channel uses these pure functions.

use super::{
    MAX_FIXED_PACKAGE_DATES, Package, PackageDefinition, PackageKind, PackagePrice, PackageRefusal,
    count_distinct,
};
use crate::box_office::counter_pricing::{PricedSale, at_configured_price};
use crate::catalog::terms::{PRICE_MAX, PerformanceStatus, Terms};
use crate::checkout::basket::{BasketRefusal, MAX_TICKETS};
use crate::command::{PricedSeat, SeatOrArea};
use crate::ids::{HallId, PerformanceId};
use crate::legacy::Steps;
use crate::pricing::stock::Stock;
use crate::pricing::{Basket, SaleKind, split_price};
use crate::refusal::Refusal;
use crate::store::tables::PerformanceRecord;

/// A performance of a package.
pub(crate) struct PackageDate {
    pub(crate) performance: PerformanceId,
    pub(crate) terms: Terms,
    /// Whether a new subscriber still gets this performance.
    remains: bool,
    categories: Vec<String>,
}

/// A complete set. The lists are parallel.
#[derive(Default)]
pub(crate) struct PricedSet {
    pub(crate) dates: Vec<(PerformanceId, PricedSale)>,
    pub(crate) shares: Vec<Vec<i64>>,
}

/// A seat of a set before it is priced.
pub(crate) struct SetSeat {
    /// The seat at its single price.
    single: PricedSeat,
    /// See [`Package::price_index`].
    price_index: usize,
    share: i64,
}

impl PackageDate {
    pub(crate) fn new(
        performance: PerformanceId,
        record: &PerformanceRecord,
        categories: Vec<String>,
        now_ms: u64,
    ) -> Self {
        let date = Self::scheduled(performance, record.terms.clone(), categories, now_ms);
        Self { remains: date.remains && record.status == PerformanceStatus::Scheduled, ..date }
    }

    pub(super) fn scheduled(
        performance: PerformanceId,
        terms: Terms,
        categories: Vec<String>,
        now_ms: u64,
    ) -> Self {
        let remains = now_ms < terms.starts_at_ms.min(terms.sales_end_ms());
        Self { performance, terms, remains, categories }
    }

    /// Drops the early-bird tiers that are sold out, because no single ticket has their price anymore.
    pub(crate) fn with_stock(mut self, stock: Option<Stock>) -> Self {
        if let Some(rules) = stock.and_then(|stock| stock.remaining().rules_with_room(self.terms.rules(), 1))
        {
            self.terms.rules = Some(rules.into());
        }
        self
    }

    /// Returns the performances that remain, earliest first.
    pub(crate) fn remaining(mut dates: Vec<Self>) -> Vec<Self> {
        dates.retain(|date| date.remains);
        dates.sort_by_key(|date| date.terms.starts_at_ms);
        dates
    }

    pub(crate) const fn seat_map(&self) -> (HallId, u32) {
        (self.terms.hall, self.terms.layout_version)
    }

    /// Returns a single ticket of the price's category and type, if the performance sells one. Its seat is arbitrary.
    pub(super) fn single_ticket(&self, price: &PackagePrice) -> Option<PricedSeat> {
        let category = key_index(&self.categories, &price.category)?;
        let concession = key_index(&self.terms.concessions, &price.ticket_type)?;
        at_configured_price(
            &self.terms,
            &PricedSeat { place: SeatOrArea::Area(0), category, concession, price: 0 },
        )
        .ok()
    }
}

impl PackageDefinition {
    /// Splits each price: that of a series in proportion to the single prices, and that of a choice evenly, until a sale
    /// [weighs](Package::weigh_choice) it. `dates` are the definition's performances.
    pub(crate) fn derive_shares(&self, dates: &[PackageDate]) -> Result<Vec<Vec<i64>>, PackageRefusal> {
        if dates.len() != self.performances.len()
            || dates.iter().any(|date| date.terms.is_undated())
            || count_distinct(dates.iter().map(|date| date.terms.currency)) != 1
        {
            return Err(PackageRefusal::InvalidPerformances);
        }
        let events = count_distinct(dates.iter().map(|date| date.terms.event));
        match self.kind {
            PackageKind::Fixed => check_one_seat_map(dates.iter().filter(|date| date.remains))?,
            PackageKind::Choice { min_events }
                if (2..=events.min(MAX_FIXED_PACKAGE_DATES)).contains(&usize::from(min_events)) => {}
            PackageKind::Choice { .. } => return Err(PackageRefusal::InvalidMinimum),
        }
        let step = dates[0].terms.currency.price_step();
        let split = |price: &PackagePrice| -> Option<Vec<i64>> {
            let mut singles = dates.iter().map(|date| date.single_ticket(price).map(|ticket| ticket.price));
            let weights = match self.kind {
                PackageKind::Fixed => singles.collect::<Option<Vec<i64>>>()?,
                PackageKind::Choice { min_events } => {
                    singles.any(|single| single.is_some()).then(|| vec![1; usize::from(min_events)])?
                }
            };
            let is_valid = (0..=PRICE_MAX).contains(&price.amount) && price.amount % step == 0;
            is_valid.then(|| split_price(price.amount, &weights, step))
        };
        self.prices.iter().map(split).collect::<Option<Vec<_>>>().ok_or(PackageRefusal::InvalidPrices)
    }
}

impl Package {
    /// Checks that the `chosen` seats are a complete set, and prices them. A series has one entry, which is repeated
    /// at all `remaining` performances.
    pub(crate) fn price_set(
        &self,
        remaining: &[PackageDate],
        chosen: &[(PerformanceId, Vec<PricedSeat>)],
        kind: SaleKind,
        now_ms: u64,
        steps: Steps,
    ) -> Result<PricedSet, Refusal> {
        let mut dates = Vec::new();
        for (performance, seats) in chosen {
            let date = self.find_date(remaining, *performance)?;
            let with_price = |seat: &PricedSeat| {
                Some((seat.place, self.price_index(date, seat.category, seat.concession)?))
            };
            let seats: Option<Vec<(SeatOrArea, usize)>> = seats.iter().map(with_price).collect();
            dates.push((date, seats.ok_or(Refusal::UnknownPrice)?));
        }
        self.check_complete(&dates)?;
        if self.is_fixed() {
            check_one_seat_map(remaining.iter())?;
            dates = remaining.iter().map(|date| (date, dates[0].1.clone())).collect();
        }
        if dates.iter().map(|(_date, seats)| seats.len()).sum::<usize>() > MAX_TICKETS {
            return Err(Refusal::Basket(BasketRefusal::TooManyTickets));
        }
        let basket = Basket { at_ms: now_ms, kind, ..Basket::default() };
        self.price_dates(&dates, &basket, steps)
    }

    pub(crate) fn find_date<'d>(
        &self,
        remaining: &'d [PackageDate],
        id: PerformanceId,
    ) -> Result<&'d PackageDate, Refusal> {
        if !self.definition.performances.contains(&id) {
            return Err(Refusal::UnknownPerformance);
        }
        remaining.iter().find(|date| date.performance == id).ok_or(Refusal::SaleOver)
    }

    /// Returns the position of the package's price for a category and concession of `date`.
    pub(crate) fn price_index(&self, date: &PackageDate, category: u8, concession: u8) -> Option<usize> {
        let category = date.categories.get(usize::from(category))?;
        let ticket_type = date.terms.concessions.get(usize::from(concession))?;
        self.definition
            .prices
            .iter()
            .position(|price| price.category == *category && price.ticket_type == *ticket_type)
    }

    /// Prices the performances of a complete set. Each seat comes with its [price index](Self::price_index).
    pub(super) fn price_dates(
        &self,
        dates: &[(&PackageDate, Vec<(SeatOrArea, usize)>)],
        basket: &Basket<'_>,
        steps: Steps,
    ) -> Result<PricedSet, Refusal> {
        let mut all_seats = Vec::with_capacity(dates.len());
        for (position, (date, seats)) in dates.iter().enumerate() {
            all_seats.push(self.set_seats(date, position, seats)?);
        }
        steps.weigh_choice(self, &mut all_seats);
        let mut set = PricedSet::default();
        for ((date, _chosen), seats) in dates.iter().zip(all_seats) {
            let (mut places, shares): (Vec<_>, Vec<_>) =
                seats.iter().map(|seat| (seat.single, seat.share)).unzip();
            let list = date.terms.price_list();
            steps.lower_to_tier(&list, &mut places, basket.at_ms);
            let pricing = list.price_shares(&self.definition.name, &mut places, &shares, basket)?;
            set.dates.push((date.performance, PricedSale { places, pricing: Some(Box::new(pricing)) }));
            set.shares.push(shares);
        }
        Ok(set)
    }

    /// Divides each person's price of a chosen set among their tickets, in proportion to the single prices. All `dates`
    /// have the same ticket types.
    pub(crate) fn weigh_choice(&self, dates: &mut [Vec<SetSeat>]) {
        if self.is_fixed() {
            return;
        }
        let mut people: Vec<Vec<&mut SetSeat>> = Vec::new();
        for seats in dates {
            let mut seats: Vec<&mut SetSeat> = seats.iter_mut().collect();
            seats.sort_by_key(|seat| {
                (&self.definition.prices[seat.price_index].ticket_type, seat.single.price)
            });
            people.resize_with(seats.len(), Vec::new);
            for (tickets, seat) in people.iter_mut().zip(seats) {
                tickets.push(seat);
            }
        }
        for tickets in people {
            let price = tickets.iter().map(|ticket| ticket.share).sum();
            let singles: Vec<i64> = tickets.iter().map(|ticket| ticket.single.price).collect();
            for (ticket, share) in
                tickets.into_iter().zip(split_price(price, &singles, self.currency.price_step()))
            {
                ticket.share = share;
            }
        }
    }

    /// Returns the seats of the performance at `position` of a set, with the package's stored shares.
    fn set_seats(
        &self,
        date: &PackageDate,
        position: usize,
        seats: &[(SeatOrArea, usize)],
    ) -> Result<Vec<SetSeat>, Refusal> {
        let definition = &self.definition;
        let part = match definition.kind {
            PackageKind::Fixed => definition.performances.iter().position(|id| *id == date.performance),
            PackageKind::Choice { min_events } => position.checked_rem(usize::from(min_events)),
        };
        let part = part.filter(|_part| date.terms.currency == self.currency).ok_or(Refusal::UnknownPrice)?;
        let with_share = |&(place, price_index): &(SeatOrArea, usize)| {
            let single = date.single_ticket(&definition.prices[price_index])?;
            Some(SetSeat {
                single: PricedSeat { place, ..single },
                price_index,
                share: self.shares[price_index][part],
            })
        };
        seats.iter().map(with_share).collect::<Option<_>>().ok_or(Refusal::UnknownPrice)
    }

    fn check_complete(
        &self,
        dates: &[(&PackageDate, Vec<(SeatOrArea, usize)>)],
    ) -> Result<(), PackageRefusal> {
        let ticket_types = dates.iter().map(|(_date, seats)| {
            let mut types: Vec<&String> =
                seats.iter().map(|(_place, price)| &self.definition.prices[*price].ticket_type).collect();
            types.sort_unstable();
            types
        });
        let is_complete = match self.definition.kind {
            PackageKind::Fixed => dates.len() == 1,
            PackageKind::Choice { min_events } => {
                count_distinct(dates.iter().map(|(date, _seats)| date.terms.event)) >= usize::from(min_events)
                    && count_distinct(dates.iter().map(|(date, _seats)| date.performance)) == dates.len()
                    && count_distinct(ticket_types) == 1
            }
        };
        if is_complete { Ok(()) } else { Err(PackageRefusal::Incomplete) }
    }
}

pub(super) fn key_index(keys: &[String], key: &str) -> Option<u8> {
    u8::try_from(keys.iter().position(|known| known == key)?).ok()
}

pub(super) fn check_one_seat_map<'d>(
    dates: impl Iterator<Item = &'d PackageDate>,
) -> Result<(), PackageRefusal> {
    if count_distinct(dates.map(PackageDate::seat_map)) > 1 {
        Err(PackageRefusal::SeatMapsDiffer)
    } else {
        Ok(())
    }
}
