//! Ticket codes and transfers.

use marquee_cluster::box_office::admission::is_order_trusted;
use marquee_ledger::command::Secret;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, Order, Outcome, RequestKey, TicketId};
use marquee_state::catalog::entity::Performance;

use crate::orders::permissions::CallerCredentials;
use crate::sales::{SalesError, SalesService, unexpected_outcome};
use crate::tickets::codes::TicketClaims;

impl SalesService {
    /// Returns a ticket's code if the ticket is valid and the caller may use it. Unlike `TicketKeys::code`,
    /// this checks authorization.
    #[must_use]
    pub fn ticket_code(
        &self,
        order: &Order,
        index: u8,
        performance: &Performance,
        asker: &CallerCredentials,
    ) -> Option<String> {
        let ticket = order.tickets.get(usize::from(index))?;
        let replica = &self.0.replica;
        if !order.kind().is_admission()
            || !self.may_see_ticket_code(order, usize::from(index), asker)
            || !is_order_trusted(&replica.context().views.current(), replica.id(), order)
        {
            return None;
        }
        Some(self.0.keys.sign_code(&TicketClaims {
            ticket: order.id.ticket(index),
            performance: order.performance,
            serial: ticket.serial,
            starts_at_ms: performance.schedule.starts_at_ms,
        }))
    }

    /// Returns the [possible codes](crate::tickets::codes::TicketKeys::all_possible_codes) of a ticket, for the
    /// performance's start and for its earlier ones. It checks neither the ticket nor the caller.
    #[must_use]
    pub fn possible_ticket_codes(
        &self,
        performance: &Performance,
        ticket: TicketId,
        serial: u32,
    ) -> Vec<String> {
        let mut starts = vec![performance.schedule.starts_at_ms];
        for at_ms in performance.moved_from_ms.iter().chain(&performance.earlier_starts_ms) {
            if !starts.contains(at_ms) {
                starts.push(*at_ms);
            }
        }
        let claims = starts.into_iter().map(|starts_at_ms| TicketClaims {
            ticket,
            performance: performance.id,
            serial,
            starts_at_ms,
        });
        claims.flat_map(|claims| self.0.keys.all_possible_codes(&claims)).collect()
    }

    /// Starts transferring a ticket to someone else. Its current code becomes invalid.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn transfer_ticket(
        &self,
        key: Option<RequestKey>,
        ticket: TicketId,
        to: Buyer,
    ) -> Result<(), SalesError> {
        self.submit_transfer(key, Command::TransferTicket { ticket, to }).await
    }

    /// Accepts the transfer of a ticket with this serial. `secret` becomes a guest holder's access token.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn accept_transfer(
        &self,
        key: Option<RequestKey>,
        (ticket, serial): (TicketId, u32),
        holder: Buyer,
        secret: Secret,
    ) -> Result<(), SalesError> {
        self.submit_transfer(key, Command::AcceptTicket { ticket, serial, holder, secret }).await
    }

    /// Cancels a pending transfer.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn cancel_transfer(&self, key: Option<RequestKey>, ticket: TicketId) -> Result<(), SalesError> {
        self.submit_transfer(key, Command::CallBackTicket { ticket }).await
    }

    async fn submit_transfer(&self, key: Option<RequestKey>, command: Command) -> Result<(), SalesError> {
        let outcome = self.submit(key, command).await?;
        let Outcome::Transferred { .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(())
    }
}

/// Returns the indexes of an order's tickets that were transferred to `account`.
pub fn tickets_transferred_to(order: &Order, account: AccountId) -> impl Iterator<Item = u8> {
    // An order has at most 200 tickets, so the cast cannot truncate.
    order
        .tickets_held_by(account)
        .filter(|(_index, ticket)| ticket.transferred.is_some())
        .map(|(index, _ticket)| index as u8)
}
