//! Parties that wait for seats of the small performance.
//!
//! E-mail delivery is not simulated. A party learns of its offer from the audit, and starts the deadline itself.

use marquee_ledger::Command;
use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waitlist::{EntryToken, Party, WaitlistCommand};

use super::OFFER_WINDOW_MS;
use super::buyers::{Cart, Shopper, guest};
use crate::cluster::gateway::CARD_OK;
use crate::cluster::trace::now_ms;

/// Number of times that a responsive party looks for an offer before it leaves the list.
const POLLS_MAX: u32 = 60;
const POLL_INTERVAL_MS: u64 = 50;

impl Shopper {
    /// Buys seats or waits for them, and soon returns them, until the run enters its final phase.
    pub(super) async fn compete_for_seats(mut self) {
        while self.pause(5, 100).await {
            let size = self.client.dice.between(1, 3) as u8;
            let performance = self.venue.small;
            let request = self.hold_request(performance, size.into());
            let secret = request.secret;
            match self.hold(Command::Hold(request), performance, secret).await {
                Some(cart) => self.buy_and_return(cart, "sales without waiting").await,
                None => self.wait_and_respond(size).await,
            };
        }
        self.mark_idle();
    }

    /// Gets one offer, and tries to accept it only after its deadline.
    pub(super) async fn ignore_offer(mut self) {
        while self.pause(20, 100).await {
            if let Some(token) = self.join(2, true).await {
                self.accept_too_late(token).await;
                break;
            }
        }
        self.mark_idle();
    }

    async fn accept_too_late(&mut self, token: EntryToken) -> Option<()> {
        let cart = self.wait_for_offer(token, u32::MAX).await?;
        self.audit.count("ignored offers");
        let deadline_ms = now_ms() + OFFER_WINDOW_MS;
        while now_ms() < deadline_ms {
            self.pause(POLL_INTERVAL_MS, POLL_INTERVAL_MS).await.then_some(())?;
        }
        if let Some(order) = self.pay(cart, CARD_OK).await {
            self.client.public.auditor.record_violation(format!("{} accepted an expired offer", order.id));
        }
        self.audit.count("expired offers");
        Some(())
    }

    async fn wait_and_respond(&mut self, size: u8) -> Option<()> {
        let may_sit_apart = self.client.dice.chance(700);
        let token = self.join(size, may_sit_apart).await?;
        match self.wait_for_offer(token, POLLS_MAX).await {
            Some(_cart) if self.client.dice.chance(400) => self.audit.count("declined offers"),
            Some(cart) => _ = self.buy_and_return(cart, "accepted offers").await,
            None => {}
        }
        self.change_waitlist(WaitlistCommand::Leave(token)).await
    }

    async fn join(&mut self, size: u8, may_sit_apart: bool) -> Option<EntryToken> {
        let secret = Secret(self.client.dice.next_u128());
        let contact = guest(secret);
        let party = Party { size, category: None, may_sit_apart };
        let token = EntryToken { key: CustomerKey::from_email(&contact.email), secret };
        let sent_ms = now_ms();
        self.change_waitlist(WaitlistCommand::Join { party, contact, secret }).await?;
        self.audit.record_join(secret, sent_ms..now_ms());
        Some(token)
    }

    /// Returns the entry's offer after starting its deadline.
    async fn wait_for_offer(&mut self, token: EntryToken, polls: u32) -> Option<Cart> {
        for _poll in 0..polls {
            self.pause(POLL_INTERVAL_MS, POLL_INTERVAL_MS).await.then_some(())?;
            if let Some(cart) = self.audit.offer(token.secret) {
                self.change_waitlist(WaitlistCommand::StartDeadline(cart.hold)).await?;
                return Some(cart);
            }
        }
        None
    }

    /// Returns the tickets one at a time, so that the freed seats often fit only a later party.
    async fn buy_and_return(&mut self, cart: Cart, outcome: &'static str) -> Option<()> {
        let order = self.pay(cart, CARD_OK).await?.id;
        self.audit.count(outcome);
        for index in 0..cart.quantity as u8 {
            self.client.sleep_between(50, 300).await;
            self.cancel(order, index, CancellingParty::Buyer).await?;
        }
        Some(())
    }

    async fn change_waitlist(&mut self, command: WaitlistCommand) -> Option<()> {
        let performance = self.venue.small;
        self.apply(Command::Waitlist(performance, Box::new(command))).await.map(drop)
    }
}
