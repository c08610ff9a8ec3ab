//! Adding guests to a [guest list](crate::checkout::guest_list), all or none.

use redb::ReadableTable;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::compiled_layout::CompiledRow;
use crate::catalog::layout::SeatIndex;
use crate::checkout::comps::CompRequest;
use crate::checkout::guest_list::{
    Guest, GuestAddition, GuestPlacement, MAX_GUEST_TICKETS, MAX_GUESTS, is_same_guest,
};
use crate::command::{AreaRequest, BestAvailable, Outcome, SeatOrArea, Selection};
use crate::holds::inventory::Inventory;
use crate::holds::rules::seat_selection::{price_seat, select_seats};
use crate::ids::OrderId;
use crate::orders::order::Buyer;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;
use crate::store::tables::{PairKey, order_key, split_pair};

const DEFAULT_CONCESSION: u8 = 0;

impl LedgerEntry<'_> {
    pub(crate) fn add_guests(&mut self, addition: &GuestAddition) -> CommandResult {
        let GuestAddition { performance, placement, guests, checked_until: _, reason, by } = addition;
        let listed = self.recently_listed_guests(addition)?;
        let is_new = |guest: &&Guest| !listed.iter().any(|known| is_same_guest(known, &guest.person));
        let guests: Vec<&Guest> = guests.iter().filter(is_new).collect();
        self.check_guests(addition, &guests)?;
        // The first booking checks the performance before it writes. No rejection past that point.
        let mut orders = Vec::new();
        for guest in guests {
            let request = CompRequest {
                performance: *performance,
                selection: select_for_party(self.inventory(*performance)?, *placement, guest.quantity),
                secret: guest.secret,
                recipient: guest.person.clone(),
                reason: reason.clone(),
                by: *by,
            };
            if let Outcome::Ordered { order, .. } = self.book_free_tickets(&request)? {
                orders.push(order);
            }
        }
        Ok(Outcome::GuestsAdded(orders))
    }

    /// Returns the guests that were added after the caller had read the list.
    fn recently_listed_guests(&self, addition: &GuestAddition) -> Result<Vec<Buyer>, FatalError> {
        let first = addition.checked_until.map_or(0, |order| order.0.saturating_add(1));
        let [first, last] = [first, u128::MAX].map(|id| order_key(addition.performance, OrderId(id)));
        let mut listed = Vec::new();
        for row in self.tables.performance_orders.range::<&PairKey>(&first..=&last)? {
            let id = OrderId(split_pair(row?.0.value()).1);
            if let Some(order) = tables::read_order(&*self.tables.orders, id)?
                && order.is_on_guest_list()
            {
                listed.push(order.buyer);
            }
        }
        Ok(listed)
    }

    fn check_guests(&mut self, addition: &GuestAddition, guests: &[&Guest]) -> Result<(), ApplyError> {
        if guests.iter().any(|guest| guest.quantity == 0 || guest.person.name.is_empty()) {
            return Err(Refusal::EmptySelection.into());
        }
        let max = self.limits.max_seats_per_hold();
        if guests.iter().any(|guest| u32::from(guest.quantity) > max) {
            return Err(Refusal::TooManyPlaces { max }.into());
        }
        let quantity: u32 = guests.iter().take(MAX_GUESTS).map(|guest| u32::from(guest.quantity)).sum();
        if guests.len() > MAX_GUESTS || quantity > MAX_GUEST_TICKETS {
            return Err(Refusal::TooManyPlaces { max: MAX_GUEST_TICKETS }.into());
        }
        let inventory = self.scheduled_inventory(addition.performance)?;
        match addition.placement {
            GuestPlacement::Area(area) => {
                let known = inventory.plan.areas.get(usize::from(area)).ok_or(Refusal::UnknownArea(area))?;
                price_seat(inventory, SeatOrArea::Area(area), known.category, DEFAULT_CONCESSION)?;
                let free = inventory.area_counts()[usize::from(area)].unsold();
                if quantity > free {
                    return Err(Refusal::AreaFull { area, free }.into());
                }
            }
            GuestPlacement::Seats(section) => {
                let free = vacant_seats(inventory, section).take(quantity as usize).count() as u32;
                if quantity > free {
                    return Err(Refusal::NoneSideBySide { quantity, free }.into());
                }
            }
        }
        Ok(())
    }
}

/// Returns a selection that succeeds if the placement has `quantity` tickets left.
fn select_for_party(inventory: &Inventory, placement: GuestPlacement, quantity: u16) -> Selection {
    match placement {
        GuestPlacement::Area(area) => {
            Selection::Areas(vec![AreaRequest { area, concession: DEFAULT_CONCESSION, quantity }])
        }
        GuestPlacement::Seats(section) => {
            let concessions = vec![DEFAULT_CONCESSION; quantity.into()];
            let together = BestAvailable { concessions, section, category: None, accessible: false };
            let together = Selection::BestAvailable(together);
            if select_seats(inventory, &together, quantity.into()).is_ok() {
                return together;
            }
            let seats = vacant_seats(inventory, section).take(quantity.into());
            Selection::Seats(seats.map(|seat| (seat, DEFAULT_CONCESSION)).collect())
        }
    }
}

/// Iterates over the seats that guests can get, best row first.
fn vacant_seats(inventory: &Inventory, section: Option<u16>) -> impl Iterator<Item = SeatIndex> {
    let rows = inventory.plan.rows.iter();
    let rows = rows.filter(move |row| section.is_none_or(|section| section == row.section));
    rows.flat_map(CompiledRow::seats).filter(move |seat| {
        let category = inventory.plan.seats[*seat as usize].category;
        inventory.is_vacant(*seat) && inventory.price(category, DEFAULT_CONCESSION).is_some()
    })
}
