//! Ticket codes and transfers.

use marquee_cluster::admission::may_have;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::Secret;
use marquee_ledger::order::Buyer;
use marquee_ledger::{AccountId, Command, Key, Order, OrderId, Outcome, TicketId};
use marquee_state::catalog::entity::Performance;

use super::codes::TicketClaims;
use super::orders::Proved;
use super::rights::Asker;
use super::{NotDone, Selling, misplaced};

/// The batch size for reading an account's orders.
const ORDERS: usize = 100;

impl Selling {
    /// Returns a ticket's code if the ticket is valid and the caller may use it. Unlike `TicketKeys::code`,
    /// this checks authorization.
    #[must_use]
    pub fn code(&self, order: &Order, index: u8, performance: &Performance, asker: &Asker) -> Option<String> {
        let ticket = order.tickets.get(usize::from(index))?;
        let replica = &self.0.replica;
        if !self.may_bear(order, ticket, asker)
            || !may_have(&replica.context().views.now(), replica.id(), order)
        {
            return None;
        }
        Some(self.0.keys.code(&TicketClaims {
            ticket: order.id.ticket(index),
            performance: order.performance,
            serial: ticket.serial,
            starts_at_ms: performance.schedule.starts_at_ms,
        }))
    }

    /// Starts transferring a ticket to someone else. Its current code becomes invalid.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn transfer(&self, key: Option<Key>, ticket: TicketId, to: Buyer) -> Result<(), NotDone> {
        self.passed(key, Command::TransferTicket { ticket, to }).await
    }

    /// Accepts the transfer of a ticket with this serial. `secret` becomes a guest holder's access token.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn accept(
        &self,
        key: Option<Key>,
        (ticket, serial): (TicketId, u32),
        holder: Buyer,
        secret: Secret,
    ) -> Result<(), NotDone> {
        self.passed(key, Command::AcceptTicket { ticket, serial, holder, secret }).await
    }

    /// Cancels a pending transfer.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn call_back(&self, key: Option<Key>, ticket: TicketId) -> Result<(), NotDone> {
        self.passed(key, Command::CallBackTicket { ticket }).await
    }

    async fn passed(&self, key: Option<Key>, command: Command) -> Result<(), NotDone> {
        let outcome = self.ask(key, command).await?;
        let Outcome::Transferred { .. } = outcome else { return Err(misplaced(&outcome)) };
        Ok(())
    }

    /// Returns up to `limit` orders with tickets transferred to an account, before the cursor `before`,
    /// newest first.
    ///
    /// # Errors
    /// If a group does not respond.
    pub async fn given_to(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Proved>, Failure> {
        self.orders_that(account, before, limit, |order| given(order, account).next().is_some()).await
    }

    /// Returns up to `limit` orders that an account placed, before the cursor `before`, newest first.
    ///
    /// # Errors
    /// If a group does not respond.
    pub async fn bought_by(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Proved>, Failure> {
        self.orders_that(account, before, limit, |order| order.buyer.account == Some(account)).await
    }

    /// Returns up to `limit` orders that an account placed or received tickets from, before the cursor
    /// `before`, newest first.
    ///
    /// # Errors
    /// If a group does not respond.
    pub async fn concerning(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Proved>, Failure> {
        let wanted =
            |order: &Order| order.buyer.account == Some(account) || given(order, account).next().is_some();
        self.orders_that(account, before, limit, wanted).await
    }

    /// Filters an account's order index, which also lists orders in which it only holds or held a ticket.
    /// Links guest bookings before the first page.
    async fn orders_that(
        &self,
        account: AccountId,
        mut before: Option<OrderId>,
        limit: usize,
        wanted: impl Fn(&Order) -> bool,
    ) -> Result<Vec<Proved>, Failure> {
        if before.is_none() {
            self.join_guest_orders(account).await;
        }
        let mut found = Vec::new();
        let at_once = limit.max(ORDERS);
        loop {
            let orders = self.orders_of(account, before, at_once).await?;
            before = orders.last().map(|proved| proved.order.id);
            let is_end = orders.len() < at_once;
            found.extend(orders.into_iter().filter(|proved| wanted(&proved.order)));
            if is_end || found.len() >= limit {
                found.truncate(limit);
                return Ok(found);
            }
        }
    }
}

/// Returns the indexes of an order's tickets that were transferred to `account`.
pub fn given(order: &Order, account: AccountId) -> impl Iterator<Item = u8> {
    // An order has at most 200 tickets, so the cast cannot truncate.
    order
        .tickets_of(account)
        .filter(|(_index, ticket)| ticket.gift.is_some())
        .map(|(index, _ticket)| index as u8)
}
