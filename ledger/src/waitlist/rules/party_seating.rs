//! Choosing the seats to offer to a waiting party.

use crate::command::{PricedSeat, SeatOrArea};
use crate::holds::best_available;
use crate::holds::best_available::SeatCriteria;
use crate::holds::inventory::Inventory;
use crate::holds::rules::seat_selection;
use crate::waitlist::Party;

/// Offers are priced with the first ticket type. The buyer can change it at checkout.
const DEFAULT_CONCESSION: u8 = 0;

/// Returns whether the party accepts each price category and can buy it, by category index.
pub(super) fn acceptable_categories(inventory: &Inventory, party: &Party) -> Vec<bool> {
    let keys = (0..=u8::MAX).zip(&inventory.plan.category_keys);
    keys.map(|(index, key)| {
        party.price_category().is_none_or(|wanted| wanted == key)
            && inventory.price(index, DEFAULT_CONCESSION).is_some()
    })
    .collect()
}

/// Selects the best adjacent seats, or else admissions to one area, or else scattered seats if the party accepts them.
/// A wheelchair user gets a wheelchair space, with as many of the party beside it as possible.
pub(super) fn seat_party(inventory: &Inventory, party: &Party) -> Option<Vec<PricedSeat>> {
    let plan = &inventory.plan;
    let size = usize::from(party.size);
    let categories = acceptable_categories(inventory, party);
    let quantity = u32::from(party.size);
    let accepts = |category: u8| categories[usize::from(category)];
    let price =
        |place, category| seat_selection::price_seat(inventory, place, category, DEFAULT_CONCESSION).ok();
    let price_seat = |seat: u32| price(SeatOrArea::Seat(seat), plan.seats[seat as usize].category);
    let accessible = party.needs_wheelchair_space();
    let adjacent = |quantity: u32| {
        let criteria = SeatCriteria { quantity, section: None, categories: &categories, accessible };
        best_available::find_best_seats(inventory, &criteria).map(|first| first..first + quantity)
    };
    if let Some(seats) = adjacent(quantity) {
        return seats.map(price_seat).collect();
    }
    for (index, area) in (0..=u16::MAX).zip(&plan.areas) {
        if !accessible && accepts(area.category) && inventory.area_capacity_left(index) >= quantity {
            return Some(vec![price(SeatOrArea::Area(index), area.category)?; size]);
        }
    }
    if !party.may_sit_apart {
        return None;
    }
    let together = if accessible { (1..quantity).rev().find_map(adjacent)? } else { 0..0 };
    let rows = plan.rows.iter().enumerate();
    let rows = rows
        .filter(|(position, row)| inventory.vacant_in_row(*position) > 0 && row.category.is_none_or(accepts));
    let mut seats: Vec<u32> = rows
        .flat_map(|(_position, row)| row.seats())
        .filter(|seat| inventory.is_vacant(*seat) && accepts(plan.seats[*seat as usize].category))
        .filter(|seat| !together.contains(seat))
        .take(size - together.len())
        .chain(together.clone())
        .collect();
    seats.sort_unstable();
    (seats.len() == size).then(|| seats.into_iter().map(price_seat).collect()).flatten()
}
