//! Joining and leaving [waitlists](crate::waitlist), and offering freed seats.

use std::collections::BTreeMap;

use super::party_seating::{acceptable_categories, seat_party};
use crate::apply::{ApplyError, CommandResult, Ledger, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::command::{HoldRequest, Holder, Outcome, PricedSeat, Secret, Selection};
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::inventory::Inventory;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::order::{Buyer, Order, OrderStatus};
use crate::pricing::SaleKind;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;
use crate::waitlist::{
    CLOSED_PARTIES_MAX, OFFER_STEPS_MAX, OpenOffer, PARTY_SIZE_MAX, Party, PartyEntry, PartyOfPerson,
    QueueCursor, QueuedParty, WAITING_PARTIES_MAX, Waitlist, WaitlistCommand, WaitlistRefusal,
    latest_expiry_ms, offer_deadline_ms, offers_end_ms,
};

impl Ledger {
    /// Predicts whether the waitlist would reject a party because there are seats for it. Returns false if the
    /// performance is not in memory.
    #[must_use]
    pub fn can_seat_party(&self, performance: PerformanceId, party: &Party) -> bool {
        self.memory.peek_inventory(performance).is_some_and(|inventory| can_buy_now(inventory, party))
    }
}

/// Free seats do not count while earlier parties are still to be offered them.
fn can_buy_now(inventory: &Inventory, party: &Party) -> bool {
    !inventory.waitlist.is_behind && seat_party(inventory, party).is_some()
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_waitlist_command(
        &mut self,
        performance: PerformanceId,
        command: &WaitlistCommand,
    ) -> CommandResult {
        match command {
            WaitlistCommand::Join { party, contact, secret } => {
                self.join_waitlist(performance, party, contact, *secret)?;
            }
            WaitlistCommand::Leave(token) => {
                let entry = self.tables.offices.one::<PartyEntry>(performance.0, token.key.0)?;
                if let Some(entry) = entry.filter(|entry| entry.secret == token.secret) {
                    self.withdraw_party(performance, &entry)?;
                }
            }
            WaitlistCommand::Offer => {
                self.inventory(performance)?;
                self.inventory_mut(performance)?.flag_new_seats();
            }
            WaitlistCommand::StartDeadline(hold) => self.start_offer_deadline(performance, *hold)?,
            WaitlistCommand::Close => {
                let list = self.inventory(performance)?.waitlist;
                // All checks passed; no rejection past this point.
                let limit = if self.level >= levels::BOUNDED_WORK { CLOSED_PARTIES_MAX } else { u32::MAX };
                for (item, QueuedParty(key)) in self.tables.offices.some(performance.0, 0, limit as usize)? {
                    if let Some(entry) = self.tables.offices.one(performance.0, key.0)? {
                        self.delete_entry(performance, &entry)?;
                    }
                    self.tables.offices.delete_record::<QueuedParty>(performance.0, item)?;
                }
                self.save_waitlist(
                    performance,
                    Waitlist { waiting: list.waiting.saturating_sub(limit), ..list },
                )?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Offers the seats that the last command freed.
    pub(crate) fn offer_freed_seats(&mut self) -> Result<(), FatalError> {
        let mut steps = OFFER_STEPS_MAX;
        for performance in std::mem::take(&mut self.waitlisted) {
            // A performance that is not cached was withdrawn.
            let Some(inventory) = self.memory.cached_inventory(performance) else { continue };
            if std::mem::take(&mut inventory.has_new_seats)
                && self.memory.sells_venue(performance.partition())
            {
                let is_behind = !self.make_offers(performance, &mut steps)?;
                let list = self.inventory_mut(performance)?.waitlist;
                if list.is_behind != is_behind {
                    self.save_waitlist(performance, Waitlist { is_behind, ..list })?;
                }
            }
        }
        // Making offers frees no seats.
        self.waitlisted.clear();
        Ok(())
    }

    /// Deletes the entry of a guest or an account that is being erased.
    pub(crate) fn erase_party(&mut self, performance: PerformanceId, who: &Buyer) -> Result<(), FatalError> {
        let key = CustomerKey::from_email(&who.email);
        match self.tables.offices.one::<PartyEntry>(performance.0, key.0)? {
            Some(entry) if entry.contact.account == who.account => self.withdraw_party(performance, &entry),
            Some(_) | None => Ok(()),
        }
    }

    /// Deletes the waiting entry of a newly booked order's buyer. An open offer stays valid until its deadline, and a
    /// party that joined after ordering waits for further seats.
    pub(crate) fn drop_party_of_buyer(&mut self, order: &Order) -> Result<(), FatalError> {
        if !self.counts_people()
            || order.status != OrderStatus::Booked
            || self.inventory_mut(order.performance)?.waitlist.waiting == 0
            || self.reseated_order(order)?.is_some()
        {
            return Ok(());
        }
        for person in order.buyer.person_keys() {
            if let Some((entry, joined_at_ms)) = self.party_of_person(order.performance, person)?
                && entry.offer.is_none()
                && joined_at_ms <= order.placed_at_ms
            {
                self.remove_party(order.performance, &entry)?;
            }
        }
        Ok(())
    }

    pub(crate) fn index_party(
        &mut self,
        performance: PerformanceId,
        entry: &PartyEntry,
    ) -> Result<(), FatalError> {
        let row = PartyOfPerson { key: entry.token().key, joined_at_ms: self.at.now_ms };
        for person in entry.contact.person_keys() {
            self.tables.offices.put_record(performance.0, person.0, &row)?;
        }
        Ok(())
    }

    /// Returns a person's entry and the time at which it was added.
    fn party_of_person(
        &self,
        performance: PerformanceId,
        person: CustomerKey,
    ) -> Result<Option<(PartyEntry, u64)>, FatalError> {
        let rows = &self.tables.offices;
        let Some(row) = rows.one::<PartyOfPerson>(performance.0, person.0)? else { return Ok(None) };
        Ok(rows.one(performance.0, row.key.0)?.map(|entry| (entry, row.joined_at_ms)))
    }

    fn delete_entry(&mut self, performance: PerformanceId, entry: &PartyEntry) -> Result<(), FatalError> {
        self.note_erased(Erased::OfficeRow);
        let rows = &mut self.tables.offices;
        let key = entry.token().key;
        for person in entry.contact.person_keys() {
            if rows.one::<PartyOfPerson>(performance.0, person.0)?.is_some_and(|row| row.key == key) {
                rows.delete_record::<PartyOfPerson>(performance.0, person.0)?;
            }
        }
        rows.delete_record::<PartyEntry>(performance.0, key.0)
    }

    fn join_waitlist(
        &mut self,
        performance: PerformanceId,
        party: &Party,
        contact: &Buyer,
        secret: Secret,
    ) -> Result<(), ApplyError> {
        let key = CustomerKey::from_email(&contact.email);
        let previous = self.tables.offices.one::<PartyEntry>(performance.0, key.0)?;
        if let Some(previous) = &previous {
            let is_kept = match previous.offer {
                Some(hold) => {
                    self.offered_hold(hold)?.is_some_and(|hold| hold.expires_at_ms > self.at.now_ms)
                }
                None => previous.party == *party,
            };
            if is_kept {
                return Ok(());
            }
        }
        self.check_party(performance, party, contact)?;
        if self.counts_people() {
            self.count_by_mailbox(performance)?;
            for person in contact.person_keys() {
                // The other entry is neither replaced nor revealed, because it may belong to somebody else.
                if self
                    .party_of_person(performance, person)?
                    .is_some_and(|(other, _at_ms)| other.token().key != key)
                {
                    return Err(Refusal::AlreadyExists.into());
                }
            }
        }
        // All checks passed; no rejection past this point.
        if let Some(previous) = &previous {
            self.remove_party(performance, previous)?;
        }
        let list = self.inventory_mut(performance)?.waitlist;
        let place = list.next_place;
        let entry = PartyEntry { party: party.clone(), contact: contact.clone(), secret, place, offer: None };
        self.tables.offices.put_record(performance.0, key.0, &entry)?;
        if self.counts_people() {
            self.index_party(performance, &entry)?;
        }
        self.tables.offices.put_record(performance.0, party.queue_item(place), &QueuedParty(key))?;
        self.save_waitlist(
            performance,
            Waitlist { waiting: list.waiting + 1, next_place: place + 1, ..list },
        )?;
        // Removing the previous entry may have freed seats.
        self.inventory_mut(performance)?.flag_new_seats();
        Ok(())
    }

    fn check_party(
        &mut self,
        performance: PerformanceId,
        party: &Party,
        contact: &Buyer,
    ) -> Result<(), ApplyError> {
        let now_ms = self.at.now_ms;
        let max = self.limits.max_seats_per_hold().min(PARTY_SIZE_MAX.into());
        if contact.email.trim().is_empty() {
            return Err(Refusal::Invalid("a waiting party needs an e-mail address".to_owned()).into());
        }
        if party.size == 0 {
            return Err(Refusal::EmptySelection.into());
        }
        if u32::from(party.size) > max {
            return Err(Refusal::TooManyPlaces { max }.into());
        }
        self.check_sales_open(performance.partition())?;
        let inventory = self.inventory(performance)?;
        seat_selection::check_on_sale(&inventory.offer, now_ms)?;
        if have_offers_ended(inventory, now_ms) {
            return Err(Refusal::Waitlist(WaitlistRefusal::Closed).into());
        }
        if !acceptable_categories(inventory, party).contains(&true) {
            return Err(Refusal::UnknownPrice.into());
        }
        if inventory.waitlist.waiting >= WAITING_PARTIES_MAX {
            return Err(Refusal::Waitlist(WaitlistRefusal::Full).into());
        }
        if can_buy_now(inventory, party) {
            return Err(Refusal::Waitlist(WaitlistRefusal::SeatsAvailable).into());
        }
        self.check_party_limit(performance, party, contact).map(drop)
    }

    /// Checks the ticket limit as an order would. Returns the customers whose limit an offer counts toward.
    fn check_party_limit(
        &mut self,
        performance: PerformanceId,
        party: &Party,
        contact: &Buyer,
    ) -> Result<Vec<CustomerKey>, ApplyError> {
        if self.counts_people() {
            self.upgrade_counts(performance)?;
            return self.check_buyer_limit(performance, contact, &[], party.size.into());
        }
        let limit = self.inventory(performance)?.offer.terms.ticket_limit;
        let customers = if limit == 0 { Vec::new() } else { contact.exact_keys() };
        if let Some(customer) = customers.first() {
            self.check_ticket_limit(performance, limit, *customer, party.size.into())?;
        }
        Ok(customers)
    }

    /// Removes a party at its own request. An offer that awaits payment keeps its entry, through which its seats count
    /// toward the unpaid-seat limit. The leader deletes the entry when the hold ends.
    fn withdraw_party(&mut self, performance: PerformanceId, entry: &PartyEntry) -> Result<(), FatalError> {
        if self.counts_people()
            && let Some(id) = entry.offer
            && self.offered_hold(id)?.is_some_and(|hold| hold.order.is_some())
        {
            return Ok(());
        }
        self.remove_party(performance, entry)
    }

    fn remove_party(&mut self, performance: PerformanceId, entry: &PartyEntry) -> Result<(), FatalError> {
        let mut list = self.inventory_mut(performance)?.waitlist;
        self.delete_entry(performance, entry)?;
        if let Some(id) = entry.offer {
            self.tables.offices.delete_record::<OpenOffer>(performance.0, id.0)?;
            if let Some(hold) = self.offered_hold(id)?.filter(|hold| hold.order.is_none()) {
                self.free_hold(id, &hold)?;
            }
        } else {
            self.tables
                .offices
                .delete_record::<QueuedParty>(performance.0, entry.party.queue_item(entry.place))?;
            list.waiting = list.waiting.saturating_sub(1);
        }
        self.save_waitlist(performance, list)
    }

    fn start_offer_deadline(&mut self, performance: PerformanceId, id: HoldId) -> Result<(), FatalError> {
        let offer = self.tables.offices.one::<OpenOffer>(performance.0, id.0)?;
        let (Some(offer @ OpenOffer { has_deadline: false, .. }), Some(mut hold)) =
            (offer, self.offered_hold(id)?)
        else {
            return Ok(());
        };
        let now_ms = self.at.now_ms;
        let awaits_transfer = self.is_held_for_transfer(&hold)?;
        let terms = &self.inventory_mut(performance)?.offer.terms;
        let mut deadline_ms = offer_deadline_ms(&hold, terms.starts_at_ms, now_ms);
        if awaits_transfer {
            // The buyer has already been given a due date.
            deadline_ms = hold.expires_at_ms;
        } else if hold.order.is_some() {
            deadline_ms = deadline_ms.max(now_ms.saturating_add(terms.payment_ms)).min(hold.expires_at_ms);
        }
        self.set_expiry(id, &mut hold, deadline_ms);
        self.save_hold(id, &hold)?;
        self.tables.offices.put_record(performance.0, id.0, &OpenOffer { has_deadline: true, ..offer })
    }

    /// Serves the waiting parties in order. Returns `false` if one that fits may be left.
    fn make_offers(&mut self, performance: PerformanceId, steps: &mut u32) -> Result<bool, FatalError> {
        let now_ms = self.at.now_ms;
        let is_paused = self.check_sales_open(performance.partition()).is_err();
        let inventory = self.inventory_mut(performance)?;
        if have_offers_ended(inventory, now_ms) {
            return Ok(true);
        }
        if is_paused || now_ms < inventory.offer.terms.on_sale_from_ms || *steps == 0 {
            return Ok(false);
        }
        *steps -= 1;
        // The first entry of each distinct party, by place. If it does not fit, neither do those behind it.
        let mut heads = BTreeMap::new();
        let mut next = Some(0);
        while let Some(first) = next
            && let Some((item, entry)) = self.queued_from(performance, first)?
        {
            next = (item | u128::from(u64::MAX)).checked_add(1);
            let head =
                match self.tables.offices.one::<QueueCursor>(performance.0, entry.party.queue_item(0))? {
                    Some(QueueCursor(place)) => self.next_of_party(performance, &entry.party, place)?,
                    None => Some((entry.place, entry)),
                };
            heads.extend(head);
        }
        let mut cursors = BTreeMap::<u128, QueueCursor>::new();
        while let Some((place, entry)) = heads.pop_first() {
            let Some(seats) = seat_party(self.inventory_mut(performance)?, &entry.party) else { continue };
            let Some(left) = steps.checked_sub(1) else {
                for (item, cursor) in &cursors {
                    self.tables.offices.put_record(performance.0, *item, cursor)?;
                }
                return Ok(false);
            };
            *steps = left;
            match self.offer_seats(performance, &entry, seats) {
                Ok(()) => {}
                // The party keeps its place, because its other holds and orders may end.
                Err(ApplyError::Refused(Refusal::TicketLimit { limit }))
                    if self.counts_people() && u16::from(entry.party.size) <= limit =>
                {
                    cursors.insert(entry.party.queue_item(0), QueueCursor(place + 1));
                }
                // The party exceeds the ticket limit, or its seats cannot be priced.
                Err(ApplyError::Refused(_)) => self.remove_party(performance, &entry)?,
                Err(ApplyError::Broken(error)) => return Err(error),
            }
            heads.extend(self.next_of_party(performance, &entry.party, place + 1)?);
        }
        Ok(true)
    }

    fn offer_seats(
        &mut self,
        performance: PerformanceId,
        entry: &PartyEntry,
        mut places: Vec<PricedSeat>,
    ) -> Result<(), ApplyError> {
        let customers = self.check_party_limit(performance, &entry.party, &entry.contact)?;
        let priced = PriceRequest { performance, kind: SaleKind::Online, options: None, previous: None };
        let pricing = self.price_seats(priced, &mut places)?;
        let inventory = self.inventory(performance)?;
        let terms = &inventory.offer.terms;
        let list = inventory.waitlist;
        let granted = ValidatedHold {
            places,
            customers,
            ticket_limit: terms.ticket_limit,
            currency: terms.currency,
            expires_at_ms: latest_expiry_ms(terms),
            pricing,
        };
        // All checks passed; no rejection past this point.
        let derive = |purpose: &[u8]| {
            let mut hasher = blake3::Hasher::new();
            let mut bytes = [0; 16];
            hasher
                .update(purpose)
                .update(&entry.secret.0.to_be_bytes())
                .update(&self.numbers.id.to_be_bytes());
            hasher.finalize_xof().fill(&mut bytes);
            u128::from_be_bytes(bytes)
        };
        // The hold belongs to a guest of its own, so that the e-mailed link works without signing in.
        let holder = Holder::Guest(derive(b"holder"));
        let secret = Secret(derive(b"secret"));
        let selection = Selection::Seats(Vec::new());
        let (id, hold) =
            self.make_hold(&HoldRequest { performance, holder, selection, secret, options: None }, granted)?;
        self.save_hold(id, &Hold { extended: true, ..hold })?;
        let rows = &mut self.tables.offices;
        let key = entry.token().key;
        rows.delete_record::<QueuedParty>(performance.0, entry.party.queue_item(entry.place))?;
        rows.put_record(performance.0, key.0, &PartyEntry { offer: Some(id), ..entry.clone() })?;
        rows.put_record(performance.0, id.0, &OpenOffer { key, has_deadline: false })?;
        Ok(self.save_waitlist(performance, Waitlist { waiting: list.waiting.saturating_sub(1), ..list })?)
    }

    /// Returns the first entry from `place` on that waits for the same seats as `party`, with its place.
    fn next_of_party(
        &self,
        performance: PerformanceId,
        party: &Party,
        place: u64,
    ) -> Result<Option<(u64, PartyEntry)>, FatalError> {
        let next = self.queued_from(performance, party.queue_item(place))?;
        Ok(next.filter(|(_item, entry)| entry.party == *party).map(|(_item, entry)| (entry.place, entry)))
    }

    /// Returns the first waiting party from the queue's item `first` on, with its item.
    fn queued_from(
        &self,
        performance: PerformanceId,
        first: u128,
    ) -> Result<Option<(u128, PartyEntry)>, FatalError> {
        let rows = &self.tables.offices;
        let Some((item, QueuedParty(key))) = rows.some(performance.0, first, 1)?.pop() else {
            return Ok(None);
        };
        let entry = rows.one(performance.0, key.0)?;
        let missing = || FatalError::contradiction(format!("a waiting party of {performance} has no entry"));
        Ok(Some((item, entry.ok_or_else(missing)?)))
    }

    fn offered_hold(&self, id: HoldId) -> Result<Option<Hold>, FatalError> {
        tables::read_hold(&*self.tables.holds, id.0)
    }

    /// Stores and caches the state of a list, or deletes it if the list has no entries.
    fn save_waitlist(&mut self, performance: PerformanceId, mut list: Waitlist) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let scope = group_scope(performance.partition());
        list.is_behind &= list.waiting > 0;
        if list.waiting == 0 && rows.some::<OpenOffer>(performance.0, 0, 1)?.is_empty() {
            list = Waitlist::default();
            rows.delete_record::<Waitlist>(scope, performance.0)?;
        } else {
            rows.put_record(scope, performance.0, &list)?;
        }
        let inventory = self.inventory_mut(performance)?;
        let has_caught_up = inventory.waitlist.is_behind && !list.is_behind;
        inventory.waitlist = list;
        inventory.has_new_seats &= list.waiting > 0;
        if has_caught_up {
            self.tables.offices.delete_records::<QueueCursor>(performance.0)?;
        }
        Ok(())
    }
}

/// Rejects an online hold while free seats may belong to a waiting party.
pub(crate) fn check_no_offers_pending(inventory: &Inventory, now_ms: u64) -> Result<(), Refusal> {
    if inventory.waitlist.is_behind && !have_offers_ended(inventory, now_ms) {
        return Err(Refusal::Waitlist(WaitlistRefusal::OffersPending));
    }
    Ok(())
}

fn have_offers_ended(inventory: &Inventory, now_ms: u64) -> bool {
    let terms = &inventory.offer.terms;
    inventory.offer.status == PerformanceStatus::Cancelled
        || now_ms >= offers_end_ms(terms.starts_at_ms, terms.sales_end_ms())
}
