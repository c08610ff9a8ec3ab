//! Joining holds to a [basket](crate::checkout::basket), and ordering them with one payment.

use std::collections::BTreeSet;

use super::order_checks::{CheckedOrder, ProposedOrder};
use super::orders::{check_account, check_buyer};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::Terms;
use crate::checkout::basket::{
    BasketHold, BasketOrder, BasketRefusal, JoinedHold, MAX_HOLD_MS, MAX_HOLDS, MAX_TICKETS, PlacedBasket,
    price_holds,
};
use crate::checkout::input::check_answer_keys;
use crate::command::{Holder, Outcome, Secret};
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OfficeId};
use crate::money::currency::Money;
use crate::money::{OrderAccount, Payment, Purchase};
use crate::orders::order::{Order, OrderStatus};
use crate::packages::PackageHold;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::tickets::rules::check_name_count;

impl LedgerEntry<'_> {
    pub(crate) fn join_holds(&mut self, listed: &[(HoldId, Secret)], extend: bool) -> CommandResult {
        let mut holds = self.load_basket(listed)?;
        if holds[0].1.is_reservation() {
            return Err(BasketRefusal::PaidSeparately(holds[0].0).into());
        }
        let mut earliest_ms = u64::MAX;
        let mut latest_ms = 0_u64;
        let mut limit_ms = u64::MAX;
        let mut extension_ms = if extend { u64::MAX } else { 0 };
        for (id, hold) in &holds {
            earliest_ms = earliest_ms.min(hold.expires_at_ms);
            latest_ms = latest_ms.max(hold.expires_at_ms);
            limit_ms = limit_ms.min(id.millis().saturating_add(MAX_HOLD_MS));
            extension_ms = extension_ms.min(self.inventory(hold.performance)?.offer.terms.extension_ms);
        }
        let until_ms = latest_ms.saturating_add(extension_ms).min(limit_ms);
        if extend && until_ms <= earliest_ms {
            return Err(Refusal::NotExtendable.into());
        }
        // All checks passed; no rejection past this point.
        for (id, hold) in holds.iter_mut().filter(|(_id, hold)| hold.expires_at_ms < until_ms) {
            self.set_expiry(*id, hold, until_ms);
        }
        self.mark_basket(&mut holds)?;
        Ok(Outcome::Extended { expires_at_ms: until_ms.max(earliest_ms) })
    }

    pub(crate) fn order_holds(&mut self, request: &BasketOrder) -> CommandResult {
        let BasketOrder { holds: _, buyer, payment, campaign, cards: _, expected_rest: _, supplement } =
            request;
        let listed: Vec<_> = request.holds.iter().map(|entry| (entry.hold, entry.secret)).collect();
        if let [(id, secret)] = listed[..]
            && !request.cards.is_empty()
        {
            let hold = self.load_unordered_hold(id, secret).map_err(|error| name_hold(id, error))?;
            if hold.exchange.is_some() || (hold.is_reservation() && !hold.is_package()) {
                return self.order_alone_with_cards(request, id, hold);
            }
        }
        let mut holds = self.load_basket(&listed)?;
        self.check_sales_open(listed[0].0.partition())?;
        check_buyer(buyer)?;
        check_account(payment)?;
        self.check_whole_links(holds.iter().map(|(id, hold)| (*id, hold)))?;
        let link = self.load_payment_link(holds[0].0, &holds[0].1)?;
        let sets = self.check_complete_sets(&holds)?;
        let names: Vec<_> =
            request.holds.iter().map(|entry| names_for(entry, &request.holds, &sets)).collect();
        let mut terms = Vec::with_capacity(holds.len());
        for (_id, hold) in &holds {
            terms.push(self.inventory(hold.performance)?.offer.terms.clone());
        }
        // The stored holds keep their own order fees, because the buyer can order them separately after a decline.
        let mut priced: Vec<Hold> =
            holds.iter().map(|(_id, hold)| Hold { secret: listed[0].1, ..hold.clone() }).collect();
        price_holds(Some(&*self.tables.offices), &mut priced, &terms, self.steps)?;
        let shown_total: i64 = priced.iter().map(Hold::total).sum();
        let split = self.split_checkout(request, &mut priced, &terms)?;
        let total = Money { amount: priced.iter().map(Hold::total).sum(), currency: terms[0].currency };
        let due = split.rest;
        let mut checked = self.check_basket(request, &priced, &terms, due)?;
        if let Some(checkout) = &payment.checkout {
            checkout.check_amounts(shown_total, due, total.currency)?;
        }

        // All checks passed; no rejection past this point.
        let payer = priced.iter().position(|hold| hold.total() > 0).unwrap_or(0);
        holds[..=payer].rotate_right(1);
        priced[..=payer].rotate_right(1);
        checked[..=payer].rotate_right(1);
        let mut orders = Vec::with_capacity(holds.len());
        let mut metadata = None;
        for (((id, _stored), hold), checked) in holds.iter().zip(&priced).zip(checked) {
            let (order, purchase) =
                self.draft_order(*id, hold, &checked.more_customers, buyer, payment, checked.details)?;
            orders.push(order);
            metadata.get_or_insert(purchase);
        }
        if orders.len() > 1 || !split.parts.is_empty() {
            let payments = vec![orders[0].payment_of(due)];
            self.open_purchase(&mut orders, payments)?;
        }
        self.record_ordered_sets(sets, &orders)?;
        let mut covered: Vec<_> = orders.iter().map(|order| (order.id, order.performance)).collect();
        covered[..=payer].rotate_left(1);
        for (item, order) in covered.into_iter().enumerate() {
            self.reserve_cards(&mut orders[0], &split, item, order)?;
        }
        let mut ids: Vec<_> = orders.iter().map(|order| order.id).collect();
        let status = self.start_payment(orders, &mut holds, due, metadata)?;
        for id in &ids {
            self.store_optional_data(*id, campaign.as_deref(), supplement)?;
        }
        if let Some(link) = link {
            self.start_link_payment(holds.iter().map(|(id, _hold)| *id).zip(ids.iter().copied()), &link)?;
        }
        let first_order = ids[0];
        ids[..=payer].rotate_left(1);
        for (id, names) in ids.iter().zip(names) {
            self.name_new_order(*id, names)?;
        }
        Ok(Outcome::BasketOrdered(PlacedBasket { first_order, orders: ids, status, total }))
    }

    /// Makes holds count as one open hold, and saves them. Each call creates a new basket, so that repeated calls cannot
    /// grow one beyond its limits.
    pub(crate) fn mark_basket(&mut self, holds: &mut [(HoldId, Hold)]) -> Result<(), FatalError> {
        let Some((_id, first)) = holds.first() else { return Ok(()) };
        let basket = JoinedHold(self.next_id(first.performance));
        for (id, hold) in holds {
            hold.extended = true;
            self.tables.offices.put_record(hold.performance.office().0, id.0, &basket)?;
            self.save_hold(*id, hold)?;
        }
        Ok(())
    }

    /// Rejects another hold for a holder who has reached the limit of open holds. A basket counts as one.
    pub(crate) fn check_open_holds(&self, holder: Holder) -> Result<(), ApplyError> {
        let max = self.limits.holds_per_holder_max;
        if !self.memory.has_open_holds(holder, max) {
            return Ok(());
        }
        let mut counted = BTreeSet::new();
        for id in self.memory.holds_of(holder) {
            let joined =
                self.tables.offices.one::<JoinedHold>(OfficeId::for_venue(id.partition()).0, id.0)?;
            counted.insert(joined.map_or(id.0, |basket| basket.0));
            if counted.len() >= max as usize {
                return Err(Refusal::TooManyHolds { max }.into());
            }
        }
        Ok(())
    }

    /// Makes new orders one purchase, for which the first collects `payments`. The caller must save the orders.
    pub(crate) fn open_purchase(
        &mut self,
        orders: &mut [Order],
        payments: Vec<Payment>,
    ) -> Result<(), FatalError> {
        let first_order = orders[0].id;
        for order in &mut *orders {
            order.purchase_part().first_order = first_order;
        }
        let accounts = orders.iter().map(OrderAccount::unsold).collect();
        let mut purchase = Purchase::new(self.seller_of(&orders[0])?, accounts, payments);
        self.steps.mark_shared_fees(self, &mut purchase, orders)?;
        self.tables.offices.put_record(orders[0].performance.office().0, first_order.0, &purchase)
    }

    /// Loads the other orders that were placed together with `order`. A plain order needs no read.
    pub(crate) fn basket_members(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        if !order.may_be_in_basket() {
            return Ok(Vec::new());
        }
        let mut others = self.other_orders(order)?;
        others.retain(|other| other.replacement().is_none());
        Ok(others)
    }

    /// Returns the order whose checkout pays for `order`.
    pub(crate) fn payer_of(&self, order: Order) -> Result<Order, FatalError> {
        order.other_payer().map_or(Ok(order), |payer| self.load_linked_order(payer))
    }

    /// Moves the expiry of every hold that awaits the payment of `first`.
    pub(crate) fn set_payment_expiry(&mut self, first: &Order, expires_at_ms: u64) -> Result<(), FatalError> {
        let members = self.basket_members(first)?;
        for order in
            members.iter().chain([first]).filter(|order| order.status == OrderStatus::AwaitingPayment)
        {
            let mut hold = self.pending_hold(order)?;
            self.set_expiry(order.hold, &mut hold, expires_at_ms);
            self.save_hold(order.hold, &hold)?;
        }
        Ok(())
    }

    /// Loads open holds that one payment can cover. The result is never empty.
    fn load_basket(&mut self, listed: &[(HoldId, Secret)]) -> Result<Vec<(HoldId, Hold)>, ApplyError> {
        if !(1..=MAX_HOLDS).contains(&listed.len()) {
            return Err(BasketRefusal::HoldCount.into());
        }
        let venue = listed[0].0.partition();
        let mut holds: Vec<(HoldId, Hold)> = Vec::with_capacity(listed.len());
        let mut basket_currency = None;
        let mut basket_seller = None;
        for &(id, secret) in listed {
            if id.partition() != venue {
                return Err(BasketRefusal::PaidSeparately(id).into());
            }
            if holds.iter().any(|(known, _hold)| *known == id) {
                return Err(BasketRefusal::Duplicate(id).into());
            }
            let hold = self.load_unordered_hold(id, secret).map_err(|error| name_hold(id, error))?;
            let Terms { currency, event, .. } = self.inventory(hold.performance)?.offer.terms;
            // Until an event's seller is recorded, only the node can check it.
            let seller = self.event_seller(venue, event)?.organization;
            let is_one_link = self.load_payment_link(id, &hold)?.is_some_and(|link| {
                (hold.is_package() && listed.len() == 1)
                    || listed.iter().all(|(other, _secret)| link.holds.contains(other))
            });
            if hold.exchange.is_some()
                || (hold.is_reservation() && !is_one_link)
                || *basket_currency.get_or_insert(currency) != currency
                || seller.is_some_and(|seller| *basket_seller.get_or_insert(seller) != seller)
            {
                return Err(BasketRefusal::PaidSeparately(id).into());
            }
            holds.push((id, hold));
        }
        if holds.iter().map(|(_id, hold)| hold.places.len()).sum::<usize>() > MAX_TICKETS {
            return Err(BasketRefusal::TooManyTickets.into());
        }
        Ok(holds)
    }

    fn check_basket(
        &mut self,
        request: &BasketOrder,
        holds: &[Hold],
        terms: &[Terms],
        due: i64,
    ) -> Result<Vec<CheckedOrder>, ApplyError> {
        if let Some(checkout) =
            request.payment.checkout.as_ref().filter(|checkout| !checkout.answers.is_empty())
        {
            let questions: Vec<_> =
                terms.iter().flat_map(|terms| &terms.rules().questions).cloned().collect();
            check_answer_keys(&questions, &checkout.answers)?;
        }
        let mut checked = Vec::with_capacity(holds.len());
        for (index, entry) in request.holds.iter().enumerate() {
            let result = self.check_basket_hold(request, entry, &holds[index], &holds[..index], due);
            checked.push(result.map_err(|error| name_hold(entry.hold, error))?);
        }
        Ok(checked)
    }

    /// Runs the checks of a single order, as if the `earlier` holds were already ordered.
    fn check_basket_hold(
        &mut self,
        request: &BasketOrder,
        entry: &BasketHold,
        hold: &Hold,
        earlier: &[Hold],
        due: i64,
    ) -> Result<CheckedOrder, ApplyError> {
        let performance = hold.performance;
        self.check_orderable(performance)?;
        check_name_count(&entry.names, hold.places.len())?;
        let mut form = request.payment.checkout.clone();
        if form.is_some() || !entry.answers.is_empty() {
            let questions = &self.inventory(performance)?.offer.terms.rules().questions;
            let form = form.get_or_insert_default();
            form.answers.retain(|answer| questions.iter().any(|question| question.key == answer.0));
            form.answers = [entry.answers.as_slice(), form.answers.as_slice()].concat();
        }
        let earlier: Vec<&Hold> = earlier.iter().filter(|other| other.performance == performance).collect();
        let proposed = ProposedOrder {
            performance,
            pricing: hold.pricing.as_deref(),
            tickets: hold.places.len(),
            customers: &hold.customers,
            // A subscriber keeps all their seats, even if that is more than the ticket limit. So does a caller.
            has_ticket_limit: !hold.is_reservation() && !self.is_renewal_hold(entry.hold, hold)?,
            earlier: &earlier,
            total: None,
            due,
            form: form.as_deref(),
        };
        self.check_order(&proposed, &request.buyer, &request.payment)
    }
}

impl From<BasketRefusal> for ApplyError {
    fn from(refusal: BasketRefusal) -> Self {
        Self::Refused(Refusal::Basket(refusal))
    }
}

/// Returns the attendees of a hold. One name covers all performances of a package.
fn names_for<'r>(entry: &'r BasketHold, all: &'r [BasketHold], sets: &[PackageHold]) -> &'r [String] {
    let contains = |set: &PackageHold, id: HoldId| set.holds.iter().any(|(_performance, hold)| *hold == id);
    let set = sets.iter().find(|set| entry.names.is_empty() && contains(set, entry.hold));
    let named =
        set.and_then(|set| all.iter().find(|other| !other.names.is_empty() && contains(set, other.hold)));
    &named.unwrap_or(entry).names
}

/// Names the hold in a refusal that a single order can get too.
fn name_hold(hold: HoldId, error: ApplyError) -> ApplyError {
    match error {
        // Existing logs have hashed this refusal without its hold.
        ApplyError::Refused(Refusal::Naming(_)) | ApplyError::Broken(_) => error,
        ApplyError::Refused(refusal) => BasketRefusal::Hold { hold, refusal: Box::new(refusal) }.into(),
    }
}
