//! Resolving a customer's selection to priced seats. These functions do not modify state.

use std::collections::BTreeMap;

use crate::catalog::layout::SeatIndex;
use crate::catalog::terms::{PerformanceStatus, Terms};
use crate::command::{AreaRequest, BestAvailable, PricedSeat, SeatOrArea, Selection};
use crate::holds::best_available;
use crate::holds::best_available::SeatCriteria;
use crate::holds::inventory::Inventory;
use crate::refusal::Refusal;
use crate::store::tables::{AreaCount, PerformanceRecord};

/// Rejects a performance that is not on sale at `now_ms`.
pub(crate) fn check_on_sale(offer: &PerformanceRecord, now_ms: u64) -> Result<(), Refusal> {
    match offer.status {
        PerformanceStatus::Cancelled => return Err(Refusal::PerformanceCancelled),
        PerformanceStatus::Scheduled => {}
    }
    check_sale_times(&offer.terms, now_ms)
}

pub(crate) fn check_sale_times(terms: &Terms, now_ms: u64) -> Result<(), Refusal> {
    if now_ms < terms.on_sale_from_ms {
        return Err(Refusal::NotOnSaleYet { from_ms: terms.on_sale_from_ms });
    }
    if now_ms >= terms.sales_end_ms() {
        return Err(Refusal::SaleOver);
    }
    Ok(())
}

/// Returns the priced seats for a selection, sorted by seat and then by area.
pub(crate) fn select_seats(
    inventory: &Inventory,
    selection: &Selection,
    places_max: u32,
) -> Result<Vec<PricedSeat>, Refusal> {
    reselect_seats(inventory, selection, &[], places_max)
}

/// Like [`select_seats`], but the selection may also name the seats and area tickets that the customer has `held`.
pub(crate) fn reselect_seats(
    inventory: &Inventory,
    selection: &Selection,
    held: &[PricedSeat],
    places_max: u32,
) -> Result<Vec<PricedSeat>, Refusal> {
    check_quantity(selection, places_max)?;
    match selection {
        Selection::Seats(seats) => select_exact_seats(inventory, seats, held),
        Selection::BestAvailable(wish) => select_best_available(inventory, wish),
        Selection::Areas(wishes) => select_area_admissions(inventory, wishes, held, AreaCount::free),
    }
}

/// Like [`select_seats`], but an area's withheld tickets are available too.
pub(crate) fn select_comp_seats(
    inventory: &Inventory,
    selection: &Selection,
    places_max: u32,
) -> Result<Vec<PricedSeat>, Refusal> {
    let Selection::Areas(wishes) = selection else { return select_seats(inventory, selection, places_max) };
    check_quantity(selection, places_max)?;
    select_area_admissions(inventory, wishes, &[], AreaCount::unsold)
}

pub(crate) fn check_quantity(selection: &Selection, places_max: u32) -> Result<(), Refusal> {
    let quantity: usize = match selection {
        Selection::Seats(seats) => seats.len(),
        Selection::BestAvailable(wish) => wish.concessions.len(),
        Selection::Areas(wishes) if wishes.iter().any(|wish| wish.quantity == 0) => 0,
        Selection::Areas(wishes) => wishes.iter().map(|wish| usize::from(wish.quantity)).sum(),
    };
    if quantity == 0 {
        return Err(Refusal::EmptySelection);
    }
    if quantity > places_max as usize {
        return Err(Refusal::TooManyPlaces { max: places_max });
    }
    Ok(())
}

/// Returns the seats sorted, or rejects them if one is listed twice.
pub(crate) fn sort_distinct_seats(seats: &[(SeatIndex, u8)]) -> Result<Vec<(SeatIndex, u8)>, Refusal> {
    let mut seats = seats.to_vec();
    seats.sort_unstable();
    if seats.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        return Err(Refusal::EmptySelection);
    }
    Ok(seats)
}

fn select_exact_seats(
    inventory: &Inventory,
    seats: &[(SeatIndex, u8)],
    held: &[PricedSeat],
) -> Result<Vec<PricedSeat>, Refusal> {
    let seats = sort_distinct_seats(seats)?;
    let mut places = Vec::with_capacity(seats.len());
    for &(seat, concession) in &seats {
        let known = inventory.plan.seats.get(seat as usize).ok_or(Refusal::UnknownSeat(seat))?;
        places.push(price_seat(inventory, SeatOrArea::Seat(seat), known.category, concession)?);
    }
    let is_taken = |seat: &SeatIndex| {
        !inventory.is_free(*seat) && held.iter().all(|own| own.place != SeatOrArea::Seat(*seat))
    };
    let taken: Vec<SeatIndex> = seats.iter().map(|(seat, _concession)| *seat).filter(is_taken).collect();
    if taken.is_empty() { Ok(places) } else { Err(Refusal::SeatsTaken { seats: taken }) }
}

fn select_best_available(inventory: &Inventory, wish: &BestAvailable) -> Result<Vec<PricedSeat>, Refusal> {
    let plan = &inventory.plan;
    if let Some(section) = wish.section.filter(|section| *section >= plan.sections) {
        return Err(Refusal::UnknownSection(section));
    }
    let fits = |category: u16| {
        // The cast is safe: there are at most 256 categories.
        let category = category as u8;
        wish.category.is_none_or(|wanted| wanted == category)
            && wish.concessions.iter().all(|concession| inventory.price(category, *concession).is_some())
    };
    let categories: Vec<bool> = (0..plan.categories).map(fits).collect();
    if !categories.contains(&true) {
        return Err(Refusal::UnknownPrice);
    }
    let quantity = wish.concessions.len() as u32;
    let section = wish.section;
    let wanted = SeatCriteria { quantity, section, categories: &categories, accessible: wish.accessible };
    let Some(first) = best_available::find_best_seats(inventory, &wanted) else {
        return Err(Refusal::NoneSideBySide {
            quantity,
            free: best_available::count_matching_seats(inventory, &wanted),
        });
    };
    let seats = (first..).zip(&wish.concessions);
    seats
        .map(|(seat, concession)| {
            price_seat(inventory, SeatOrArea::Seat(seat), plan.seats[seat as usize].category, *concession)
        })
        .collect()
}

fn select_area_admissions(
    inventory: &Inventory,
    wishes: &[AreaRequest],
    held: &[PricedSeat],
    room: fn(AreaCount) -> u32,
) -> Result<Vec<PricedSeat>, Refusal> {
    let mut quantities: BTreeMap<(u16, u8), u32> = BTreeMap::new();
    for wish in wishes {
        *quantities.entry((wish.area, wish.concession)).or_default() += u32::from(wish.quantity);
    }
    let mut places = Vec::new();
    let mut per_area: BTreeMap<u16, u32> = BTreeMap::new();
    for (&(area, concession), &quantity) in &quantities {
        let known = inventory.plan.areas.get(usize::from(area)).ok_or(Refusal::UnknownArea(area))?;
        let place = price_seat(inventory, SeatOrArea::Area(area), known.category, concession)?;
        places.extend(std::iter::repeat_n(place, quantity as usize));
        *per_area.entry(area).or_default() += quantity;
    }
    for (area, quantity) in per_area {
        // The cast is safe: a hold has at most 200 tickets.
        let own = held.iter().filter(|own| own.place == SeatOrArea::Area(area)).count() as u32;
        let free = room(inventory.area_counts()[usize::from(area)]) + own;
        if quantity > free {
            return Err(Refusal::AreaFull { area, free });
        }
    }
    Ok(places)
}

/// Returns a seat with its configured price.
pub(crate) fn price_seat(
    inventory: &Inventory,
    place: SeatOrArea,
    category: u8,
    concession: u8,
) -> Result<PricedSeat, Refusal> {
    let price = inventory.price(category, concession).ok_or(Refusal::UnknownPrice)?;
    Ok(PricedSeat { place, category, concession, price })
}
