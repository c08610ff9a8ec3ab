//! The actions of buyers. Each returns `None` if it had no target or the ledger rejected it.

use marquee_ledger::accounting::PeriodClosing;
use marquee_ledger::accounting::documents::{DocumentCommand, DocumentHeading, DocumentRequest, TicketLabel};
use marquee_ledger::checkout::input::{Checkout, HoldOptions, Repricing};
use marquee_ledger::command::{
    BestAvailable, CancellingParty, HoldRequest, Holder, OrderRequest, PaymentChoice, PlacedHold, Secret,
    Selection,
};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::pricing::promo_codes::PromoRefusal;
use marquee_ledger::{Command, HoldId, Order, OrderId, OrganizationId, Outcome, PerformanceId, Refusal};

use super::CommerceAudit;
use super::venue::{ADD_ON, TIER, UNLIMITED_CODE, Venue, current_limited_code};
use crate::cluster::admin::organizer_identity;
use crate::cluster::customers::SimClient;
use crate::cluster::frontend::{ClientRequest, ClientResponse};
use crate::cluster::gateway::{CARD_DECLINED, CARD_OK, CARD_SLOW};

/// A client of the venue.
pub(super) struct Shopper {
    pub(super) client: SimClient,
    pub(super) venue: Venue,
    pub(super) audit: CommerceAudit,
}

/// A hold that can be ordered.
#[derive(Clone, Copy)]
pub(super) struct Cart {
    pub(super) performance: PerformanceId,
    pub(super) hold: HoldId,
    pub(super) secret: Secret,
    pub(super) total: i64,
    pub(super) quantity: usize,
}

/// A ticket that its buyer believes to be valid.
#[derive(Clone, Copy)]
struct OwnedTicket {
    order: OrderId,
    index: u8,
    /// Number of tickets in the order.
    order_size: usize,
}

impl Shopper {
    /// Shops until the run enters its final phase. `seller` cancels tickets while they are being exchanged.
    pub(super) async fn shop(mut self, mut seller: Self) {
        let mut owned = Vec::new();
        while self.pause(5, 150).await {
            match self.client.dice.next_below(100) {
                0..35 => self.buy(&mut owned).await,
                35..55 => self.return_ticket(&mut owned).await,
                55..80 => self.exchange(&mut owned, &mut seller).await,
                80..95 => self.ask_for_document(&owned).await,
                _ => self.close_period().await,
            };
        }
        self.mark_idle();
    }

    async fn buy(&mut self, owned: &mut Vec<OwnedTicket>) -> Option<()> {
        let performance = *self.client.dice.pick(&self.venue.large)?;
        let quantity = self.client.dice.between(1, 2) as usize;
        let options = self.random_options().boxed();
        let request = HoldRequest { options, ..self.hold_request(performance, quantity) };
        let secret = request.secret;
        let mut cart = self.hold(Command::Hold(request), performance, secret).await?;
        if self.client.dice.chance(400) {
            let options = self.random_options();
            let repricing = Repricing { hold: cart.hold, secret, concessions: None, options };
            if let Some(repriced) =
                self.hold(Command::Reprice(Box::new(repricing)), performance, secret).await
            {
                self.audit.count("repriced holds");
                cart = repriced;
            }
        }
        // The uses of an abandoned or declined hold become available again when it expires.
        if self.client.dice.chance(100) {
            return None;
        }
        let card = *self.client.dice.pick(&[CARD_OK, CARD_OK, CARD_OK, CARD_OK, CARD_SLOW, CARD_DECLINED])?;
        let order = self.pay(cart, card).await?;
        let lines = order.lines();
        for (outcome, has_occurred) in [
            ("sales with tax and fees", lines.len() > quantity && lines.iter().any(|line| line.tax > 0)),
            ("early-bird sales", lines.iter().any(|line| line.name == TIER)),
            ("sales with add-ons", lines.iter().any(|line| line.add_on().is_some())),
            ("sales with codes", order.pricing.as_ref().is_some_and(|pricing| pricing.code.is_some())),
        ] {
            if has_occurred {
                self.audit.count(outcome);
            }
        }
        owned.extend((0..quantity as u8).map(|index| OwnedTicket {
            order: order.id,
            index,
            order_size: quantity,
        }));
        Some(())
    }

    async fn return_ticket(&mut self, owned: &mut Vec<OwnedTicket>) -> Option<()> {
        let ticket = self.take_ticket(owned)?;
        let party = *self.client.dice.pick(&[CancellingParty::Buyer, CancellingParty::Seller])?;
        self.cancel(ticket.order, ticket.index, party).await
    }

    /// Exchanges one ticket. Half of the time, the seller cancels it while the buyer pays.
    async fn exchange(&mut self, owned: &mut Vec<OwnedTicket>, seller: &mut Self) -> Option<()> {
        let performance = *self.client.dice.pick(&self.venue.large)?;
        let old = self.take_ticket(owned)?;
        let hold = self.hold_request(performance, 1);
        let secret = hold.secret;
        let tickets = vec![old.order.ticket(old.index)];
        let request = ExchangeRequest {
            order: old.order,
            tickets,
            hold,
            pass: None,
            by: None,
            waives_difference: false,
        };
        let Some(cart) = self.hold(Command::Exchange(Box::new(request)), performance, secret).await else {
            owned.push(old);
            return None;
        };
        let card = *self.client.dice.pick(&[CARD_OK, CARD_OK, CARD_SLOW, CARD_DECLINED])?;
        let is_race = self.client.dice.chance(500);
        let interference = async {
            if !is_race {
                return false;
            }
            seller.client.sleep_between(0, 80).await;
            let cancelled = seller.cancel(old.order, old.index, CancellingParty::Seller).await;
            seller.mark_idle();
            cancelled.is_some()
        };
        match futures_util::future::join(self.pay(cart, card), interference).await {
            (Some(new), true) => self.client.public.auditor.record_violation(format!(
                "ticket {} of {} was both canceled and exchanged for {}",
                old.index, old.order, new.id
            )),
            (Some(new), false) => {
                self.audit.count("completed exchanges");
                owned.push(OwnedTicket { order: new.id, index: 0, order_size: 1 });
            }
            (None, true) if card != CARD_DECLINED => self.audit.count("exchanges lost to a cancellation"),
            (None, true) => {}
            (None, false) => owned.push(old),
        }
        Some(())
    }

    async fn ask_for_document(&mut self, owned: &[OwnedTicket]) -> Option<()> {
        let ticket = *self.client.dice.pick(owned)?;
        request_document(&mut self.client, ticket.order, ticket.order_size).await
    }

    async fn close_period(&mut self) -> Option<()> {
        let closing = self.next_closing()?;
        let last_entry = closing.last_entry;
        self.apply(Command::ClosePeriod(Box::new(closing))).await?;
        self.audit.update_books(|books| books.closings.insert((None, last_entry)));
        self.audit.count("closed periods");
        Some(())
    }

    /// Ends a period with the last journal entry that the audit has seen.
    pub(super) fn next_closing(&self) -> Option<PeriodClosing> {
        Some(PeriodClosing {
            venue: self.venue.id,
            last_entry: self.audit.last_journal_entry()?,
            until_ms: 0,
            time_zone: "UTC".to_owned(),
            by: organizer_identity().account,
        })
    }

    /// Sends a command that places or reprices a hold.
    pub(super) async fn hold(
        &mut self,
        command: Command,
        performance: PerformanceId,
        secret: Secret,
    ) -> Option<Cart> {
        let Outcome::Held(PlacedHold { hold, total, places, .. }) = self.apply(command).await? else {
            return None;
        };
        Some(Cart { performance, hold, secret, total: total.amount, quantity: places.len() })
    }

    /// Orders a hold and waits for the final result of its payment. Returns the order if it was booked.
    pub(super) async fn pay(&mut self, cart: Cart, card: &str) -> Option<Order> {
        let Cart { performance, hold, secret, total, quantity } = cart;
        self.client.public.auditor.record_request(secret.0, performance, quantity as u32, false);
        let checkout = Some(Box::new(Checkout { expected_total: Some(total), ..Checkout::default() }));
        let payment = PaymentChoice { checkout, ..payment_choice(card) };
        let command = Command::PlaceOrder(OrderRequest { hold, secret, buyer: guest(secret), payment });
        let Outcome::Ordered { order: id, .. } = self.apply(command).await? else { return None };
        self.audit.record_order(id, total);
        loop {
            let request = ClientRequest::Orders(performance, vec![id]);
            let ClientResponse::Orders(mut found) = self.client.send_with_retries(request).await? else {
                return None;
            };
            let order = found.pop()?;
            // An expired order is still booked if its payment arrives late.
            if order.status != OrderStatus::AwaitingPayment && order.charge_task.is_none() {
                return (order.status == OrderStatus::Booked).then_some(order);
            }
            self.client.sleep_between(30, 120).await;
        }
    }

    pub(super) async fn cancel(&mut self, order: OrderId, index: u8, ground: CancellingParty) -> Option<()> {
        self.audit.record_cancel_request(order, index, ground);
        let tickets = vec![order.ticket(index)];
        self.apply(Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None })
            .await?;
        self.audit.count("canceled tickets");
        Some(())
    }

    pub(super) async fn apply(&mut self, command: Command) -> Option<Outcome> {
        let (_request, result) = self.client.send_command(command).await?;
        if matches!(result, Err(Refusal::Promo(PromoRefusal::UsedUp(_)))) {
            self.audit.count("used-up codes");
        }
        result.ok()
    }

    /// Sends a command whose rejection is a violation.
    pub(super) async fn require(&mut self, command: Command) -> Option<()> {
        let (request, Err(refusal)) = self.client.send_command(command).await? else { return Some(()) };
        self.client.public.auditor.record_violation(format!("{request:?} was rejected: {refusal}"));
        None
    }

    pub(super) fn hold_request(&mut self, performance: PerformanceId, quantity: usize) -> HoldRequest {
        let claim = self.client.dice.next_u128();
        let best = BestAvailable {
            concessions: vec![0; quantity],
            section: None,
            category: None,
            accessible: false,
        };
        HoldRequest {
            performance,
            holder: Holder::Guest(claim),
            selection: Selection::BestAvailable(best),
            secret: Secret(claim),
            options: None,
        }
    }

    /// Sleeps for a random time. Returns `false` once the run is in its final phase.
    pub(super) async fn pause(&mut self, low_ms: u64, high_ms: u64) -> bool {
        self.client.sleep_between(low_ms, high_ms).await;
        !self.client.public.stage.is_closing()
    }

    pub(super) fn mark_idle(&self) {
        self.client.public.stage.mark_idle(&self.client.name);
    }

    fn random_options(&mut self) -> HoldOptions {
        let dice = &mut self.client.dice;
        let promo_code = match dice.next_below(10) {
            0..5 => current_limited_code(),
            5 => UNLIMITED_CODE.to_lowercase(),
            _ => String::new(),
        };
        let add_on = dice.chance(400).then(|| (ADD_ON.to_owned(), dice.between(1, 2) as u16));
        HoldOptions { promo_code, add_ons: add_on.into_iter().collect(), donation: 0 }
    }

    fn take_ticket(&mut self, owned: &mut Vec<OwnedTicket>) -> Option<OwnedTicket> {
        let count = owned.len() as u64;
        (count > 0).then(|| owned.swap_remove(self.client.dice.next_below(count) as usize))
    }
}

/// Requests a receipt or an invoice for an order with this number of tickets. A repeated request may correct the
/// recipient.
pub(in crate::cluster) async fn request_document(
    client: &mut SimClient,
    order: OrderId,
    tickets: usize,
) -> Option<()> {
    let heading = DocumentHeading {
        organization: OrganizationId::from_owner(organizer_identity().account),
        seller: "Springfield Theater".to_owned(),
        street_address: String::new(),
        tax_number: String::new(),
        event: "Concert".to_owned(),
        venue: "Springfield".to_owned(),
        language: "en".to_owned(),
        utc_offset_s: 0,
        supply_utc_offset_s: 0,
    };
    let billing_address = (*client.dice.pick(&["", "Acme Ltd", "Globex Inc"])?).to_owned();
    let request =
        DocumentRequest { order, billing_address, heading, tickets: vec![TicketLabel::default(); tickets] };
    let command = Command::Document(DocumentCommand::Issue(Box::new(request)));
    client.send_command(command).await?.1.ok().map(drop)
}

pub(super) fn payment_choice(method: &str) -> PaymentChoice {
    PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: method.to_owned(),
        return_url: "https://tickets.example/".to_owned(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    }
}

pub(super) fn guest(secret: Secret) -> Buyer {
    Buyer { email: format!("{:x}@example.org", secret.0), ..Buyer::default() }
}
