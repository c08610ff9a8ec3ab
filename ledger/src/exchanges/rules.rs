//! [Exchanges](crate::exchanges): holding the new seats, and swapping the tickets when their order is booked.
//!
//! Every channel takes the same steps: `check_exchange`, [`ExchangeSource::price`], `join_purchase` for the new order,
//! and `book_sale` once that order has its seats.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::till::{DoorNote, Till};
use crate::catalog::terms::PerformanceStatus;
use crate::change::OrderNotice;
use crate::checkout::order_input::NewOrder;
use crate::command::{CancellingParty, HoldRequest, PaymentChoice, PricedSeat, Secret};
use crate::customers::contact_records::CustomerRecord;
use crate::exchanges::source::{ExchangeSource, ExchangeTarget, ExchangeTerms};
use crate::exchanges::{ExchangeRefusal, ExchangeRequest, ReplacedTicket, Replacement};
use crate::gift_cards::rules::checkout::HoldCards;
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::holds::rules::ticket_limits::key_difference;
use crate::ids::{HoldId, PerformanceId, TicketId};
use crate::levels;
use crate::money::PurchaseChange;
use crate::money::commit::SeatRelease;
use crate::orders::eligibility::{Action, Party, Prohibition};
use crate::orders::history::Actor;
use crate::orders::order::{BANK_TRANSFER_GATEWAY, Order, OrderStatus};
use crate::orders::rules::history::Cause;
use crate::payments::bank_transfer::BankTransferRefusal;
use crate::pricing::{OrderLine, Pricing, PricingRefusal, SaleKind};
use crate::refunds::rules::cancellations::resolve_ticket_indices;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::waitlist::rules::entries::check_no_offers_pending;

const CHANGED_REASON: &str = "The tickets could no longer be exchanged when the payment arrived.";
const STRANDED_REASON: &str = "The add-on ended with the last ticket for its performance.";

impl LedgerEntry<'_> {
    pub(crate) fn place_exchange_hold(&mut self, request: &ExchangeRequest) -> CommandResult {
        let by = request.by.map_or(Actor::Buyer, Actor::Account);
        let party = party_of(&by);
        let performance = request.hold.performance;
        let now_ms = self.at.now_ms;
        if request.waives_difference && party == Party::Buyer {
            return Err(Prohibition::WrongParty.into());
        }
        if request.hold.options.is_some() {
            return Err(ExchangeRefusal::FixedPrice.into());
        }
        self.upgrade_counts(performance)?;
        let order = self.load_order(request.order)?;
        let source = self.check_exchange(order, &request.tickets, party, performance)?;
        self.check_buyer_may_exchange(&source.order, party)?;
        let may_take_withheld = self.takes_withheld(&source.order, &by, 0);
        let mut places = self.select_new_seats(&source, &request.hold, party, may_take_withheld)?;
        let available = &self.available_quantities(performance, source.replaced())?;
        let terms = &self.inventory(performance)?.offer.terms;
        let waives_difference = request.waives_difference;
        let exchange = ExchangeTerms {
            performance,
            terms,
            available,
            kind: SaleKind::Online,
            by,
            waives_difference,
            now_ms,
        };
        let (pricing, replacement) = source.price(&mut places, exchange)?;
        let ticket_limit = terms.ticket_limit;
        let currency = terms.currency;
        let hold_ms = terms.hold_ms;
        let takes_withheld = self.takes_withheld(&source.order, &replacement.by, pricing.total());
        if may_take_withheld && !takes_withheld {
            // A guest who pays for the new tickets needs ones that are for sale.
            self.select_new_seats(&source, &request.hold, party, false)?;
        }
        let mut granted = ValidatedHold {
            places,
            customers: self.check_exchange_limit(&source, request, ticket_limit)?,
            ticket_limit,
            currency,
            expires_at_ms: now_ms.saturating_add(hold_ms),
            pricing: Some(Box::new(pricing)),
        };
        let owner_holds = match party == Party::Buyer {
            true => self.check_pass(performance, request.pass.as_ref(), &mut granted)?,
            false => None,
        };
        // All checks passed; no rejection past this point.
        if takes_withheld {
            self.release_for_comps(performance, &granted.places)?;
        }
        let (id, mut hold) = self.make_hold(&request.hold, granted)?;
        self.reserve_stock(id, &hold, Some(&replacement))?;
        hold.exchange = Some(Box::new(replacement));
        self.record_pass_hold(owner_holds, id)?;
        self.save_hold(id, &hold)?;
        Ok(hold.into_outcome(id, currency))
    }

    /// Orders the hold of an exchange for the old order's buyer. The request's buyer and answers are ignored.
    pub(crate) fn order_exchange(
        &mut self,
        request: &NewOrder,
        id: HoldId,
        hold: Hold,
        replacement: &Replacement,
        cards: Option<&HoldCards>,
    ) -> CommandResult {
        let old = self.recheck_exchange(replacement, hold.pricing.as_deref(), hold.performance)?;
        self.check_buyer_may_exchange(&old, party_of(&replacement.by))?;
        let tax = self.inventory(hold.performance)?.offer.terms.rules().tax;
        if hold.pricing.as_ref().and_then(|pricing| pricing.tax) != tax {
            return Err(PricingRefusal::TaxChanged.into());
        }
        let due = cards.map_or_else(|| hold.amount_due(), |cards| cards.split.rest);
        if due > 0
            && [&request.payment.gateway, &request.payment.method]
                .iter()
                .any(|name| *name == BANK_TRANSFER_GATEWAY)
        {
            return Err(BankTransferRefusal::NotOffered.into());
        }
        if due > 0 && request.payment.method.is_empty() {
            return Err(ExchangeRefusal::PaymentRequired.into());
        }
        if let Some(checkout) = &request.payment.checkout {
            checkout.check_amounts(hold.total(), hold.amount_due(), old.currency)?;
        }
        let mut uncounted = Vec::new();
        if self.counts_people() && !hold.customers.is_empty() {
            // The order may have been linked to an account since the hold was placed.
            uncounted = key_difference(&old.buyer.person_keys(), &hold.customers);
            if old.performance != hold.performance {
                self.check_buyer_limit(hold.performance, &old.buyer, &hold.customers, hold.places.len())?;
            }
        }
        // All checks passed; no rejection past this point. The caller may be staff, who cannot consent for the buyer.
        let payment = PaymentChoice { marketing: None, ..request.payment.clone() };
        Ok(self.make_order_with(cards, (id, hold), &uncounted, &old.buyer, &payment, old.details)?)
    }

    /// Returns why the captured payment of an exchange must be refunded, if it must. `is_late` is set once the order's
    /// hold is gone.
    pub(crate) fn exchange_obstacle(
        &mut self,
        order: &Order,
        is_late: bool,
    ) -> Result<Option<&'static str>, FatalError> {
        let Some(replacement) = order.replacement() else { return Ok(None) };
        match self.recheck_exchange(replacement, order.pricing.as_deref(), order.performance) {
            Ok(old) => {
                let is_overdue = is_late
                    && replacement.by == Actor::Buyer
                    && old.check_cancellation_deadline(self.at.now_ms).is_err();
                Ok(is_overdue.then_some(CHANGED_REASON))
            }
            Err(ApplyError::Refused(_)) => Ok(Some(CHANGED_REASON)),
            Err(ApplyError::Broken(error)) => Err(error),
        }
    }

    /// Checks that `party` may exchange `tickets` of `order` for seats of `performance`. An empty list selects all
    /// valid tickets that were not transferred.
    pub(crate) fn check_exchange(
        &mut self,
        order: Order,
        tickets: &[TicketId],
        party: Party,
        performance: PerformanceId,
    ) -> Result<ExchangeSource, ApplyError> {
        self.check_quoted_exchange(order, tickets, party, performance, &[])
    }

    /// Like [`check_exchange`](Self::check_exchange), for an exchange whose new order has the `quoted` lines.
    fn check_quoted_exchange(
        &mut self,
        order: Order,
        tickets: &[TicketId],
        party: Party,
        performance: PerformanceId,
        quoted: &[OrderLine],
    ) -> Result<ExchangeSource, ApplyError> {
        if order.status != OrderStatus::Booked {
            return Err(Refusal::NotBooked.into());
        }
        if performance.partition() != order.performance.partition()
            || self.inventory(performance)?.offer.terms.currency != order.currency
            || self.has_other_seller(&order, performance)?
        {
            return Err(ExchangeRefusal::OtherPerformance.into());
        }
        order.check_exchange_event(self.inventory(performance)?.offer.terms.event, party, self.level)?;
        let mut chosen = resolve_ticket_indices(&order, tickets)?;
        let is_own = |index: &usize| order.tickets[*index].transferred.is_none();
        if tickets.is_empty() && chosen.iter().any(is_own) {
            chosen.retain(is_own);
        }
        self.check_rules(&order, Action::Exchange, party, &chosen)?;
        self.steps.check_legacy_group(&order, party, &chosen)?;
        self.check_visit_limits(&order, &chosen, performance, party)?;
        self.check_payment_arrived(&order)?;
        if order.room_for_exchanges(&self.other_orders(&order)?) == 0 {
            return Err(ExchangeRefusal::TooManyExchanges.into());
        }
        let used = self.used_among(&order, &chosen)?;
        let describe = |index: &usize| ReplacedTicket {
            // The cast is safe: an order has at most 200 tickets.
            index: *index as u8,
            serial: order.tickets[*index].serial,
            is_used: used.contains(index),
        };
        let tickets = chosen.iter().map(describe).collect();
        let offer = &self.inventory(order.performance)?.offer;
        if offer.status == PerformanceStatus::Cancelled {
            return Err(Refusal::PerformanceCancelled.into());
        }
        let terms = offer.terms.clone();
        let new_terms = self.inventory(performance)?.offer.terms.clone();
        let target = ExchangeTarget { performance, terms: &new_terms, quoted };
        let rows = Some(&*self.tables.offices);
        let load = |id| self.load_linked_order(id);
        Ok(ExchangeSource::read(self.level, order, tickets, terms, target, rows, load)?)
    }

    /// Makes a new order the replacement of another order's tickets. It keeps their refund terms within a performance,
    /// and otherwise gets the stricter deadline and share, except that a package follows its current performance.
    /// Does not change the old order.
    pub(crate) fn join_purchase(
        &mut self,
        order: &mut Order,
        replacement: Replacement,
    ) -> Result<(), FatalError> {
        let old = self.load_linked_order(replacement.order)?;
        let keeps_rights = self.steps.passes_rights_to(&old, order);
        let performance = old.performance;
        let stored_until_ms = old.cancel_until_ms;
        let old = old.with_current_deadlines(&self.inventory_mut(performance)?.offer.terms);
        if keeps_rights {
            order.whole_until_ms = old.whole_until_ms;
        }
        let is_reseating =
            order.total == replacement.credit && replacement.tickets.iter().all(|ticket| !ticket.is_used);
        // The late deadline of a free order must not make paid tickets refundable for longer.
        let becomes_paid =
            self.level >= levels::FREE_CANCELLATIONS && old.is_free_of_charge() && !order.is_free_of_charge();
        if keeps_rights
            && old.has_online_terms()
            && !becomes_paid
            && (is_reseating || !order.is_paid_at_counter())
        {
            order.refund_policy = old.refund_policy;
            order.cancel_until_ms = stored_until_ms;
            if order.is_paid_at_counter() && order.refund_policy.share_basis_points == 0 {
                // Distinguishes the policy from the placeholder. A share of 0 has nothing to round.
                order.refund_policy.halves_up = false;
            }
        } else if let Some(policy) = order.free_exchange_policy(&old, self.level) {
            order.refund_policy = policy;
            order.cancel_until_ms =
                self.inventory_mut(order.performance)?.offer.terms.cancel_until_ms(policy);
        } else if !order.is_package() {
            let starts_at_ms = self.inventory_mut(order.performance)?.offer.terms.starts_at_ms;
            restrict_refund_terms(order, &old, starts_at_ms);
        }
        let continues_comp = self.continues_comp(&old, order.total);
        let part = order.purchase_part();
        part.continues_comp = continues_comp;
        part.first_order = old.purchase_id();
        part.replaces = Some(replacement);
        if let Some(row) = self.load_campaign(&old)? {
            self.record_campaign(order, &row.campaign)?;
        }
        // The new order must inherit an id, not another copy of the details.
        self.customer_to_inherit(CustomerRecord::Order(old.id))?;
        let supplement = self.load_supplement(old.id)?.for_exchange();
        self.save_supplement(order.id, &supplement)?;
        self.track_copy_of_buyer(&old, order)
    }

    /// Cancels the add-ons of other orders that the booked exchange `order` leaves without a ticket for their performance.
    /// The replaced tickets' refund terms apply if the buyer made the exchange. Returns whether the caller must save the order.
    ///
    /// Only feature level 19 runs this step. A rebooked exchange skips it, because the lost refund names the add-ons and their fee.
    pub(crate) fn end_stranded_add_ons(&mut self, order: &mut Order) -> Result<bool, FatalError> {
        let Some(replacement) = order.replacement() else { return Ok(false) };
        if !self.load_purchase(order)?.has_stranded_add_on() {
            return Ok(false);
        }
        let old = self.load_linked_order(replacement.order)?;
        let terms = &self.inventory_mut(old.performance)?.offer.terms;
        let whole_until_ms = old.with_current_deadlines(terms).whole_until_ms;
        let has_fee = replacement.by == Actor::Buyer && self.at.now_ms >= whole_until_ms;
        let party = if has_fee { CancellingParty::Buyer } else { CancellingParty::Seller };
        let cause = Cause::system(STRANDED_REASON);
        let plan =
            self.plan_checked(order, PurchaseChange::Cancel { tickets: &[], party, refund: None }, &cause)?;
        if let Some(refund) = plan.refund_of(order.id) {
            self.notify_buyer(order, OrderNotice::Refunded { refund })?;
        }
        self.commit(order, plan, SeatRelease::All, &cause)
    }

    pub(crate) fn retire_staff_secret(&self, order: &mut Order) -> Result<(), FatalError> {
        // The hold of a seat move has the buyer's secret, which staff never see.
        let is_staff_secret = |old: &&Replacement| old.by != Actor::Buyer && !order.is_seat_move();
        if let Some(replacement) = order.replacement().filter(is_staff_secret) {
            // Staff know the hold's secret, and must not keep access to the tickets once they lose their role.
            let secret = derive_secret(self.load_linked_order(replacement.order)?.secret, order.secret);
            let retired = std::mem::replace(&mut order.secret, secret);
            order.purchase_part().retired_secret = Some(retired);
        }
        Ok(())
    }

    /// Copies the door note to the new order. Otherwise an exchange would lift a block by staff.
    pub(crate) fn inherit_door_note(&mut self, old: &Order, order: &Order) -> Result<(), FatalError> {
        if let Some(note) = self.tables.offices.one::<DoorNote>(old.performance.0, old.id.0)? {
            self.tables.offices.put_record(order.performance.0, order.id.0, &note)?;
        }
        Ok(())
    }

    /// Checks that the replaced tickets and their money are as they were when the exchange was priced. Returns their
    /// order with its current deadlines.
    fn recheck_exchange(
        &mut self,
        replacement: &Replacement,
        quoted: Option<&Pricing>,
        performance: PerformanceId,
    ) -> Result<Order, ApplyError> {
        let order = self.load_order(replacement.order)?;
        let valid = order.valid_ticket_indices();
        if !replacement.indices().iter().all(|index| valid.contains(index)) {
            return Err(ExchangeRefusal::TicketsChanged.into());
        }
        let ids: Vec<TicketId> = replacement.tickets.iter().map(|old| order.id.ticket(old.index)).collect();
        let lines = quoted.map(|pricing| pricing.lines.as_slice()).unwrap_or_default();
        let source =
            self.check_quoted_exchange(order, &ids, party_of(&replacement.by), performance, lines)?;
        if !source.is_unchanged_since(replacement) || !self.steps.moves_same_extras(&source, quoted) {
            return Err(ExchangeRefusal::TicketsChanged.into());
        }
        Ok(source.order)
    }

    /// Checks the conditions that apply only to buyers. The order needs its current deadlines.
    fn check_buyer_may_exchange(&mut self, order: &Order, party: Party) -> Result<(), ApplyError> {
        if party != Party::Buyer {
            return Ok(());
        }
        if !order.offers_exchange(self.inventory(order.performance)?.offer.terms.rules()) {
            return Err(ExchangeRefusal::NotAllowed.into());
        }
        Ok(order.check_cancellation_deadline(self.at.now_ms)?)
    }

    /// Rejects an order whose money may never arrive, because the new order would keep it as credit.
    fn check_payment_arrived(&self, order: &Order) -> Result<(), ApplyError> {
        order.check_paid_for_exchange(&self.other_orders(order)?, self.steps)?;
        if order.is_paid_at_counter() {
            let tills = self.tables.offices.all::<Till>(order.performance.office().0)?;
            if tills.iter().flat_map(|(_number, till)| &till.unpaid).any(|unpaid| unpaid.order == order.id)
                || self.steps.awaits_card_elsewhere(self, order)?
            {
                return Err(ExchangeRefusal::CardPaymentOpen.into());
            }
        }
        Ok(())
    }

    /// Selects one seat for each replaced ticket. The seller is not bound by the online sales window or the waitlist.
    fn select_new_seats(
        &mut self,
        source: &ExchangeSource,
        request: &HoldRequest,
        party: Party,
        includes_withheld: bool,
    ) -> Result<Vec<PricedSeat>, ApplyError> {
        let now_ms = self.at.now_ms;
        let limits = *self.limits;
        let steps = self.steps;
        self.check_may_hold(request)?;
        let inventory = self.inventory(request.performance)?;
        let offer = &inventory.offer;
        if party == Party::Buyer || offer.status == PerformanceStatus::Cancelled {
            seat_selection::check_on_sale(offer, now_ms)?;
        } else if offer.terms.has_ended(now_ms) {
            return Err(Refusal::SaleOver.into());
        }
        let select =
            if includes_withheld { seat_selection::select_comp_seats } else { seat_selection::select_seats };
        let seats = select(inventory, &request.selection, limits.max_seats_per_hold())?;
        if seats.len() != source.tickets.len() {
            return Err(ExchangeRefusal::TicketCount(source.tickets.len() as u32).into());
        }
        if party == Party::Buyer {
            check_no_offers_pending(inventory, now_ms)?;
            steps.check_no_full_refund_gained(source, &offer.terms, now_ms)?;
            if source.gains_hidden_concession(&seats, &offer.terms) {
                return Err(Refusal::UnknownPrice.into());
            }
        }
        Ok(seats)
    }

    /// Returns the customers whose ticket limit the new seats count toward. Replaced tickets of the same performance
    /// do not count against it.
    fn check_exchange_limit(
        &self,
        source: &ExchangeSource,
        request: &ExchangeRequest,
        limit: u16,
    ) -> Result<Vec<CustomerKey>, ApplyError> {
        let old = &source.order;
        let performance = request.hold.performance;
        if limit == 0 {
            return Ok(Vec::new());
        }
        let mut customers = self.customer_keys(&old.buyer);
        let has_buyer = !customers.is_empty();
        customers.extend(key_difference(&old.customers, &customers));
        if self.counts_people() && customers.is_empty() && request.by.is_none() {
            // The buyer was erased from an order that counted for nobody.
            customers.push(CustomerKey::from_holder(request.hold.holder));
        }
        for (index, customer) in customers.iter().enumerate() {
            let is_counted = old.performance == performance && old.customers.contains(customer);
            // Checking one counted key is enough to bound the seats that pending exchanges hold.
            let is_checked =
                if self.counts_people() { index == 0 || !is_counted } else { index == 0 && has_buyer };
            if is_checked {
                let added = if is_counted { 0 } else { source.tickets.len() };
                let claimed = self.claims_against(performance, *customer, &old.buyer)?;
                self.check_ticket_limit(performance, limit, *customer, claimed + added)?;
            }
        }
        if self.counts_people() && old.performance == performance {
            customers.extend(old.customers.iter().copied().map(CustomerKey::reseating_key));
        }
        Ok(customers)
    }
}

impl From<ExchangeRefusal> for ApplyError {
    fn from(refusal: ExchangeRefusal) -> Self {
        Self::Refused(refusal.into())
    }
}

/// Derives a new order's secret, which nobody can compute without that of the order that it replaces.
fn derive_secret(replaced: Secret, hold: Secret) -> Secret {
    let mut hasher = blake3::Hasher::new_derive_key("marquee 2026 secret of an exchanged order");
    let mut bytes = [0; 16];
    hasher.update(&replaced.0.to_be_bytes()).update(&hold.0.to_be_bytes()).finalize_xof().fill(&mut bytes);
    Secret(u128::from_be_bytes(bytes))
}

const fn party_of(actor: &Actor) -> Party {
    if matches!(actor, Actor::Buyer) { Party::Buyer } else { Party::Seller }
}

/// Gives `order` the earlier deadline and the lower share of the two orders. `old` needs its current deadlines.
fn restrict_refund_terms(order: &mut Order, old: &Order, starts_at_ms: u64) {
    // A counter sale's policy is a placeholder that refunds nothing, and its buyer cannot cancel online.
    let (until_ms, share) = match old.has_online_terms() {
        true => (old.cancel_until_ms, old.refund_policy.share_basis_points),
        false => (0, 10_000),
    };
    order.cancel_until_ms = order.cancel_until_ms.min(until_ms);
    // Deadlines are recomputed from the policy, so the policy itself must state the inherited one.
    let policy = &mut order.refund_policy;
    policy.until_ms_before = policy.until_ms_before.max(starts_at_ms.saturating_sub(until_ms));
    policy.share_basis_points = policy.share_basis_points.min(share);
}

impl Order {
    /// Returns whether the tickets keep their refund terms in an exchange for those of `new`.
    pub(crate) fn passes_rights_to(&self, new: &Self) -> bool {
        self.performance == new.performance
    }

    /// Returns whether [`whole_until_ms`](Self::whole_until_ms) comes from the replaced tickets.
    pub(crate) fn inherits_full_refund(&self) -> bool {
        self.replacement().is_some()
    }
}
