//! Placing orders and completing their outbox tasks.

use super::order_checks::{CheckedOrder, ProposedOrder};
use crate::apply::state_updates::{booked_by, held_by, without_prices};
use crate::apply::{CommandResult, LedgerEntry};
use crate::catalog::terms::{RefundPolicy, Terms};
use crate::change::OutboxTask;
use crate::checkout::input::OrderDetails;
use crate::checkout::order_input::{NewOrder, OrderSeats};
use crate::command::{HoldRequest, Outcome, PaymentChoice, Secret};
use crate::customers::marketing::MarketingChoice;
use crate::gift_cards::rules::checkout::HoldCards;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::{HoldId, OrderId};
use crate::levels;
use crate::money::currency::Money;
use crate::money::quote::quote;
use crate::orders::order::{Buyer, Order, OrderStatus, PaymentStatus, Ticket, TicketStatus};
use crate::orders::supplement::OrderSupplement;
use crate::pricing::Pricing;
use crate::privacy::rules::erased_tables::Erased;
use crate::recovery::lost_payments::LostPurchase;
use crate::refusal::Refusal;
use crate::reports::campaigns::Campaign;
use crate::store::error::FatalError;
use crate::store::tables::order_key;
use crate::tickets::rules::check_name_count;
use crate::waiting_room::RoomPass;

impl LedgerEntry<'_> {
    pub(crate) fn place_order(&mut self, placement: &NewOrder) -> CommandResult {
        match &placement.seats {
            OrderSeats::Held { hold, secret } => self.order_hold(placement, *hold, *secret, None),
            OrderSeats::New { request, pass } => self.hold_and_order(placement, request, pass.as_ref()),
        }
    }

    pub(crate) fn order_hold(
        &mut self,
        request: &NewOrder,
        id: HoldId,
        secret: Secret,
        cards: Option<&HoldCards>,
    ) -> CommandResult {
        let hold = self.load_unordered_hold(id, secret)?;
        if hold.is_package() {
            return Err(
                Refusal::Invalid("the holds of a package must be bought in one purchase".to_owned()).into()
            );
        }
        self.check_sales_open(hold.performance.partition())?;
        if hold.exchange.is_none() {
            check_buyer(&request.buyer)?;
        }
        check_account(&request.payment)?;
        self.check_orderable(hold.performance)?;
        if let Some(replacement) = hold.exchange.clone() {
            return self.order_exchange(request, id, hold, &replacement, cards);
        }
        self.check_whole_links([(id, &hold)].into_iter())?;
        let link = self.load_payment_link(id, &hold)?;
        let NewOrder { buyer, payment, names, .. } = request;
        check_name_count(names, hold.places.len())?;
        let proposed = ProposedOrder {
            performance: hold.performance,
            pricing: hold.pricing.as_deref(),
            tickets: hold.places.len(),
            customers: &hold.customers,
            // As at the till, seats that a clerk chose are exempt.
            has_ticket_limit: link.is_none(),
            earlier: &[],
            total: Some(hold.total()),
            due: cards.map_or_else(|| hold.total(), |cards| cards.split.rest),
            form: payment.checkout.as_deref(),
        };
        let CheckedOrder { more_customers, details } = self.check_order(&proposed, buyer, payment)?;
        // All checks passed; no rejection past this point.
        let outcome = self.make_order_with(cards, (id, hold), &more_customers, buyer, payment, details)?;
        if let Outcome::Ordered { order, .. } = outcome {
            self.store_optional_data(order, request.campaign.as_deref(), &request.supplement)?;
            self.name_new_order(order, names)?;
        }
        if let (Some(link), Outcome::Ordered { order, .. }) = (link, &outcome) {
            self.start_link_payment([(id, *order)], &link)?;
        }
        Ok(outcome)
    }

    fn hold_and_order(
        &mut self,
        placement: &NewOrder,
        request: &HoldRequest,
        pass: Option<&RoomPass>,
    ) -> CommandResult {
        let NewOrder { buyer, payment, names, .. } = placement;
        check_buyer(buyer)?;
        check_account(payment)?;
        let mut granted = self.validate_hold(request)?;
        let owner_holds = self.check_pass(request.performance, pass, &mut granted)?;
        check_name_count(names, granted.places.len())?;
        let pricing = granted.pricing.as_deref();
        let total = quote(&granted.places).total + pricing.map_or(0, Pricing::extras);
        let proposed = ProposedOrder {
            performance: request.performance,
            pricing,
            tickets: granted.places.len(),
            customers: &granted.customers,
            has_ticket_limit: true,
            earlier: &[],
            total: Some(total),
            due: total,
            form: payment.checkout.as_deref(),
        };
        let CheckedOrder { more_customers, details } = self.check_order(&proposed, buyer, payment)?;
        // All checks passed; no rejection past this point.
        let (id, hold) = self.make_hold(request, granted)?;
        self.record_pass_hold(owner_holds, id)?;
        let outcome = self.make_order(id, hold, &more_customers, buyer, payment, details)?;
        if let Outcome::Ordered { order, .. } = outcome {
            self.store_optional_data(order, placement.campaign.as_deref(), &placement.supplement)?;
            self.name_new_order(order, names)?;
        }
        Ok(outcome)
    }

    /// Stores the parts of a checkout's input that are kept beside its new order.
    pub(super) fn store_optional_data(
        &mut self,
        order: OrderId,
        campaign: Option<&Campaign>,
        input: &OrderSupplement,
    ) -> Result<(), FatalError> {
        if let Some(campaign) = campaign {
            self.attribute_order(order, campaign)?;
        }
        if input.is_empty() {
            return Ok(());
        }
        let mut supplement = input.clone();
        if self.level >= levels::WHOLE_PURCHASES {
            supplement = self.load_supplement(order)?.with_input(supplement);
        }
        self.save_supplement(order, &supplement)
    }

    pub(crate) fn make_order(
        &mut self,
        hold_id: HoldId,
        hold: Hold,
        more_customers: &[CustomerKey],
        buyer: &Buyer,
        payment: &PaymentChoice,
        details: Option<Box<OrderDetails>>,
    ) -> Result<Outcome, FatalError> {
        let (order, metadata) = self.draft_order(hold_id, &hold, more_customers, buyer, payment, details)?;
        let id = order.id;
        let total = Money { amount: order.total, currency: order.currency };
        let due = order.amount_due();
        let status = self.start_payment(vec![order], &mut [(hold_id, hold)], due, Some(metadata))?;
        Ok(Outcome::Ordered { order: id, status, total })
    }

    /// Returns the unpaid order of a hold, and its description for the gateway. The caller must start the payment.
    pub(crate) fn draft_order(
        &mut self,
        hold_id: HoldId,
        hold: &Hold,
        more_customers: &[CustomerKey],
        buyer: &Buyer,
        payment: &PaymentChoice,
        details: Option<Box<OrderDetails>>,
    ) -> Result<(Order, LostPurchase), FatalError> {
        let id = OrderId(self.next_id(hold.performance));
        let now_ms = self.at.now_ms;
        let steps = self.steps;
        let secret = self.order_secret(hold);
        let terms = &self.inventory_mut(hold.performance)?.offer.terms;
        let mut connected = payment.connected.clone();
        if let Some(connected) = &mut connected {
            connected.fee = steps.fee_below(connected, hold.amount_due());
        }
        let purchase = LostPurchase {
            performance: hold.performance,
            layout_version: terms.layout_version,
            hold: hold_id,
            seats: hold.places.clone(),
            buyer: buyer.clone(),
            secret,
            seller: payment.seller.clone(),
            connected,
            pricing: hold.pricing.as_ref().filter(|pricing| !pricing.is_plain()).cloned(),
            replaces: hold.exchange.as_ref().map(|replacement| replacement.order),
        };
        let mut order = Order {
            pricing: hold.pricing.clone(),
            details,
            customers: [hold.customers.as_slice(), more_customers].concat(),
            ..new_order(id, &purchase, terms, payment, now_ms)
        };
        self.copy_card_message(&order)?;
        if hold.is_reservation() {
            self.inherit_link_contact(hold_id, &order)?;
        }
        if let Some(replacement) = &hold.exchange {
            self.join_purchase(&mut order, (**replacement).clone())?;
        }
        self.add_live_tickets(hold.performance, more_customers, order.tickets.len())?;
        self.tables.performance_orders.insert(&order_key(hold.performance, id), ())?;
        Ok((order, purchase))
    }

    /// Asks for `due` through the first of the drafted `orders`, or books them at once if it is 0. Saves them with their
    /// `holds`, and returns their status.
    pub(crate) fn start_payment(
        &mut self,
        mut orders: Vec<Order>,
        holds: &mut [(HoldId, Hold)],
        due: i64,
        metadata: Option<LostPurchase>,
    ) -> Result<OrderStatus, FatalError> {
        for (order, (_id, hold)) in orders.iter_mut().zip(&mut *holds) {
            let charged = if order.is_basket_member() { 0 } else { due };
            if let Some(connected) = &mut order.choice.connected {
                connected.fee = self.steps.fee_below(connected, charged);
            }
            // Only the stored hold has the price before passes.
            if let Some(policy) = hold.free_order_policy(order.refund_policy, self.level) {
                order.refund_policy = policy;
                order.cancel_until_ms =
                    self.inventory_mut(order.performance)?.offer.terms.cancel_until_ms(policy);
            }
            hold.order = Some(order.id);
            if due == 0 {
                self.book_at_once(order, hold)?;
            } else if order.is_basket_member() {
                if !order.is_paid_by_transfer() {
                    self.add_claim(order, hold)?;
                }
                self.save_order(order)?;
            }
        }
        let mut first = orders.remove(0);
        if due == 0 {
            let notice = self.book_checkout(&mut first, orders)?;
            self.notify_buyer(&first, notice)?;
        } else {
            let expires_at_ms = match self.request_transfer(&mut first)? {
                Some(expires_at_ms) => expires_at_ms,
                None => self.request_charge(&mut first, holds, due, metadata)?,
            };
            for (id, hold) in &mut *holds {
                self.set_expiry(*id, hold, expires_at_ms);
                self.save_hold(*id, hold)?;
            }
        }
        if let Some(account) = first.buyer.account {
            for order in holds.iter().filter_map(|(_id, hold)| hold.order) {
                self.add_task(OutboxTask::IndexOrder { account, order })?;
            }
        }
        self.save_order(&mut first)?;
        Ok(first.status)
    }

    /// Gives a new order the seats of its hold. The caller must book the sale.
    fn book_at_once(&mut self, order: &mut Order, hold: &mut Hold) -> Result<(), FatalError> {
        order.payment = PaymentStatus::Free;
        self.inventory_mut(hold.performance)?.transition_seats(
            without_prices(&hold.places),
            held_by(order.hold),
            booked_by(order.id),
        )?;
        self.remove_booked_hold(order, hold)?;
        self.consume_code(order.performance, order.pricing.as_deref())?;
        self.settle_counts(order)?;
        set_booked(order);
        self.drop_party_of_buyer(order)
    }

    /// Enqueues the charge, and returns the expiry time of the holds. The caller must save the order.
    fn request_charge(
        &mut self,
        order: &mut Order,
        holds: &[(HoldId, Hold)],
        due: i64,
        mut metadata: Option<LostPurchase>,
    ) -> Result<u64, FatalError> {
        if let Some(metadata) =
            metadata.as_mut().filter(|_metadata| order.is_in_basket() || due < order.amount_due())
        {
            // One order's seats do not explain this payment, so the operator can refund it after a rollback, but not rebook it.
            metadata.seats.clear();
            metadata.pricing = None;
            metadata.connected.clone_from(&order.choice.connected);
        }
        self.add_claim(order, &holds[0].1)?;
        self.hold_balances(order)?;
        self.steps.record_charge_history(self, order)?;
        let task = OutboxTask::Charge {
            order: order.id,
            total: Money { amount: due, currency: order.currency },
            choice: order.choice.clone(),
            email: order.buyer.email.clone(),
            purchase: metadata.filter(|_metadata| self.level >= levels::ROLLBACK_EPOCHS).map(Box::new),
        };
        order.charge_task = Some(self.add_task(task)?);
        let payment_ms = self.inventory_mut(order.performance)?.offer.terms.payment_ms;
        let earliest_ms = holds.iter().map(|(_id, hold)| hold.expires_at_ms).min().unwrap_or(0);
        Ok(earliest_ms.max(self.at.now_ms.saturating_add(payment_ms)))
    }

    /// Removes completed tasks. Skips tasks of venues that this group does not sell, because the group that
    /// owns the venue completes them.
    pub(crate) fn finish_tasks(&mut self, tasks: &[u64]) -> CommandResult {
        let mut has_email = false;
        let mut finished = Vec::with_capacity(tasks.len());
        for number in tasks {
            let Some(task) = self.tables.outbox.get(*number)? else { continue };
            match task {
                OutboxTask::IndexOrder { .. }
                | OutboxTask::Notify { .. }
                | OutboxTask::Announce { .. }
                | OutboxTask::AnnounceVenueChange { .. }
                | OutboxTask::NotifyReservations { .. }
                | OutboxTask::ForgetRecipient { .. }
                | OutboxTask::Report { .. } => {
                    if self.memory.sells_venue(task.partition()) {
                        finished.push(*number);
                        has_email |= matches!(task, OutboxTask::ForgetRecipient { .. });
                    }
                }
                OutboxTask::Charge { .. } | OutboxTask::Refund { .. } | OutboxTask::CancelOrders { .. } => {
                    return Err(Refusal::Invalid(format!("task {number} ends with its own command")).into());
                }
            }
        }
        // All checks passed; no rejection past this point.
        if has_email {
            self.note_erased(Erased::Task);
        }
        for number in finished {
            self.remove_task(Some(number))?;
        }
        Ok(Outcome::Done)
    }
}

/// Rejects an order whose seller the proposing node could not determine.
pub(super) fn check_account(payment: &PaymentChoice) -> Result<(), Refusal> {
    if payment.account() == Some("") {
        return Err(Refusal::Invalid("the seller's gateway account is not known yet; try again".to_owned()));
    }
    Ok(())
}

/// Marks an order as booked and its tickets as valid.
pub(crate) fn set_booked(order: &mut Order) {
    order.status = OrderStatus::Booked;
    order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Valid);
}

/// Returns an unpaid order that counts toward no ticket limit yet.
pub(crate) fn new_order(
    id: OrderId,
    purchase: &LostPurchase,
    terms: &Terms,
    payment: &PaymentChoice,
    now_ms: u64,
) -> Order {
    let ticket = |place| Ticket::new(place, TicketStatus::Pending);
    let marketing = payment.marketing.map(|choice| MarketingChoice { at_ms: now_ms, ..choice });
    let mut order = Order {
        id,
        performance: purchase.performance,
        event: terms.event,
        hold: purchase.hold,
        buyer: purchase.buyer.clone(),
        secret: purchase.secret,
        placed_at_ms: now_ms,
        status: OrderStatus::AwaitingPayment,
        choice: PaymentChoice {
            connected: purchase.connected.clone(),
            marketing,
            checkout: None,
            ..payment.clone()
        },
        payment: PaymentStatus::Pending,
        intent: None,
        currency: terms.currency,
        total: quote(&purchase.seats).total + purchase.pricing.as_deref().map_or(0, Pricing::extras),
        tickets: purchase.seats.iter().copied().map(ticket).collect(),
        refund_policy: RefundPolicy { halves_up: terms.occupancy.is_some(), ..terms.refund },
        cancel_until_ms: terms.cancel_until_ms(terms.refund),
        refunds: Vec::new(),
        postings: Vec::new(),
        customers: Vec::new(),
        charge_task: None,
        changed_at_index: 0,
        whole_until_ms: 0,
        pricing: purchase.pricing.clone(),
        details: None,
        purchase: None,
    };
    order.apply_package_terms(terms);
    order
}

pub(crate) fn check_buyer(buyer: &Buyer) -> Result<(), Refusal> {
    if buyer.account.is_none() && buyer.email.trim().is_empty() {
        return Err(Refusal::Invalid("a buyer has an account or an e-mail address".to_owned()));
    }
    Ok(())
}
