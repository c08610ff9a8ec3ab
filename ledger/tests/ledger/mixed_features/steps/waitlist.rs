//! Waiting parties. They compete for every seat that any other action frees.

use marquee_ledger::Command;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::pricing::SaleKind;
use marquee_ledger::waitlist::{Party, PartyEntry, WaitlistCommand};

use super::checkout::OpenHold;
use crate::fixture::{PERFORMANCE, guest_buyer, hold_seats, parse_layout, secret_for};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::world::{LAYOUT, World};
use crate::waitlist::{fits, seat_statuses};

impl World {
    pub(crate) fn join_waitlist(&mut self) -> Option<()> {
        let category = [None, Some("A"), Some("B")][self.rng.usize(..3)].map(str::to_owned);
        let party = Party { size: self.rng.u8(1..=3), category, may_sit_apart: self.chance(25) };
        let name = format!("p{}", self.ledger.now_ms);
        let join = WaitlistCommand::Join {
            party: party.clone(),
            contact: guest_buyer(&name),
            secret: secret_for(&name),
        };
        self.apply(Command::Waitlist(PERFORMANCE, Box::new(join)))?;
        self.shop.waiting.push((name, party));
        Some(())
    }

    /// Removes a party, which declines its offer if it has one.
    pub(crate) fn leave_waitlist(&mut self) -> Option<()> {
        let waiting = self.shop.waiting.iter().map(|(name, _party)| name);
        let name = self.pick(waiting.chain(&self.shop.offered).cloned().collect())?;
        self.shop.waiting.retain(|(other, _party)| *other != name);
        self.shop.offered.retain(|other| *other != name);
        let leave = WaitlistCommand::Leave(self.party_entry(&name)?.token());
        self.apply(Command::Waitlist(PERFORMANCE, Box::new(leave))).unwrap();
        self.reached.insert("LeftWaitlist");
        Some(())
    }

    /// Undoes the offers of the last command, and replays them in the order in which the parties joined.
    pub(crate) fn check_offers(&mut self, are_offers_due: bool) {
        if self.shop.waiting.is_empty() {
            return;
        }
        let offers: Vec<_> = self.shop.waiting.iter().map(|(name, _party)| self.offer_to(name)).collect();
        let mut free: Vec<bool> =
            seat_statuses(&self.ledger).iter().map(|seat| *seat == SeatStatus::Free).collect();
        offers.iter().flatten().flat_map(|offer| &offer.seats).for_each(|seat| free[*seat as usize] = true);
        let mut unquoted = Vec::from_iter(offers.iter().flatten().map(|offer| offer.seats[0]));
        let layout = parse_layout(LAYOUT);
        for ((name, party), offer) in std::mem::take(&mut self.shop.waiting).into_iter().zip(offers) {
            if offer.is_some() != (are_offers_due && fits(&layout, &free, &party)) {
                self.report(Invariant::NoPartyIsPassedOver, format!("{name} is {party:?}; free: {free:?}"));
            }
            let Some(offer) = offer else {
                self.shop.waiting.push((name, party));
                continue;
            };
            offer.seats.iter().for_each(|seat| free[*seat as usize] = false);
            self.reached.insert(if self.shop.waiting.is_empty() {
                "SeatsOffered"
            } else {
                "LaterPartyServedFirst"
            });
            self.count_tier_room(&unquoted);
            unquoted.remove(0);
            self.quote_sale(
                Some(PERFORMANCE),
                &hold_seats(&name, &offer.seats).selection,
                SaleKind::Online,
                None,
            );
            self.shop.holds.push(offer);
            self.shop.offered.push(name);
        }
    }

    fn party_entry(&self, name: &str) -> Option<PartyEntry> {
        let key = CustomerKey::from_email(&guest_buyer(name).email);
        self.ledger.read(|reader| reader.party_entry(PERFORMANCE, key)).unwrap()
    }

    fn offer_to(&self, name: &str) -> Option<OpenHold> {
        let id = self.party_entry(name)?.offer?;
        let hold = self.ledger.read(|reader| reader.hold(id)).unwrap()?;
        let index =
            |place| if let SeatOrArea::Seat(seat) = place { seat } else { panic!("the hall has no area") };
        let seats = hold.places.iter().map(|seat| index(seat.place)).collect();
        Some(OpenHold { id, secret: hold.secret, seats, is_offer: true })
    }
}
