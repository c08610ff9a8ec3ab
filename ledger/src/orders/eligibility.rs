//! The rules for what may be done with an order or ticket after the sale.
//!
//! [`decide`] is the only place that combines an action with the acting party, the sales channel and the
//! states of payment, dispute and ticket. The ledger calls it before it applies a command, and pages call it
//! before they offer one. No match in this file has a wildcard, so a new action or state does not compile until
//! every combination is decided.
//!
//! Deadlines and amounts are in [`quote`](crate::money::quote). Below [`AFTER_SALES`](crate::levels::AFTER_SALES),
//! commands follow the narrower checks of earlier releases, so that old logs replay unchanged.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::box_office::OfficeRefusal;
use crate::box_office::member::{ClerkPermission, ClerkPermissions};
use crate::money::currency::PostingAccount;
use crate::orders::history::Actor;
use crate::orders::kind::OrderKind;
use crate::orders::order::{GatewayRefundState, Order, PaymentStatus, Refund, TicketStatus};
use crate::refusal::Refusal;

/// Something that can be done with a ticket, or with the money of its order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Cancel the ticket and refund it.
    Cancel,
    /// Refund an amount without canceling a ticket.
    Refund,
    /// Undo a sale in the till session, or at the reseller, that made it.
    Void,
    /// Replace the ticket with another one.
    Exchange,
    /// Offer the ticket to another person, or accept that offer.
    Transfer,
    /// Let the ticket's holder in.
    Admit,
    /// Show, send or print the ticket's code.
    Reprint,
    /// Remind the ticket's holder of the performance.
    Remind,
}

/// The role in which somebody acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Party {
    /// The order's buyer, or staff who act under the buyer's refund policy.
    Buyer,
    /// The ticket's current holder, who may be the buyer.
    Holder,
    /// The organizer, support or an operator.
    Seller,
    /// A box office clerk.
    Clerk(ClerkPermissions),
    /// A reseller's system.
    Reseller,
    /// A door scanner.
    Scanner,
    /// Marquee itself, for example when it processes a canceled performance.
    System,
}

/// Where an order was sold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Channel {
    /// On the website or through the API.
    Online,
    /// At a till of the venue or of a branch. Includes resellers' sales from before feature level 9.
    Counter,
    /// By a reseller.
    Reseller,
}

/// The state of an order's payment, as far as the rules distinguish it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PaymentState {
    /// The payment is pending or failed.
    Unpaid,
    /// The order costs nothing.
    Free,
    /// The order was sold on invoice, and the full payment has not been recorded.
    Invoiced,
    /// The payment arrived.
    Paid,
}

/// The state of an order's disputes. A dispute that the seller won has no further effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DisputeState {
    /// No dispute is open or lost.
    Undisputed,
    /// The buyer's bank has not decided yet.
    Open,
    /// The bank charged the payment back.
    Lost,
}

/// The state of a ticket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TicketState {
    /// Not paid yet.
    Pending,
    /// Canceled, or part of an order that was never fulfilled.
    Cancelled,
    /// Valid and held by the buyer.
    Own,
    /// Valid, held by the buyer and offered to somebody else.
    Offered,
    /// Valid and held by somebody other than the buyer.
    Transferred,
    /// Valid, held by somebody other than the buyer, and offered to a further person.
    OfferedOnward,
}

/// Everything that [`decide`] considers about a ticket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Situation {
    /// Where the order was sold.
    pub channel: Channel,
    /// The state of the order's payment.
    pub payment: PaymentState,
    /// The state of the order's disputes.
    pub dispute: DisputeState,
    /// The state of the ticket.
    pub ticket: TicketState,
    /// Whether the ticket was used for entry.
    pub is_used: bool,
}

/// The reason why the rules forbid an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Prohibition {
    /// The order has not been paid, or has no payment to refund.
    #[error("the order has not been paid")]
    #[stored(since = 9)]
    NotPaid,
    /// The ticket is canceled or does not exist.
    #[error("the ticket is canceled")]
    #[stored(since = 9)]
    TicketCancelled,
    /// The ticket was used for entry.
    #[error("the ticket was used at the door")]
    #[stored(since = 9)]
    TicketUsed,
    /// The ticket has a pending transfer, so nobody has a valid code.
    #[error("the ticket is being transferred")]
    #[stored(since = 9)]
    TicketOffered,
    /// Somebody other than the buyer holds the ticket.
    #[error("the ticket was transferred; its holder must transfer it back first")]
    #[stored(since = 9)]
    TicketTransferred,
    /// The payment is disputed or was charged back.
    #[error("the payment is disputed")]
    #[stored(since = 9)]
    Disputed,
    /// The buyer must return the tickets where they were sold.
    #[error("tickets from a box office or reseller can only be returned there")]
    #[stored(since = 9)]
    SoldAtCounter,
    /// The invoice has not been paid, so there is nothing to refund.
    #[error("the invoice has not been paid")]
    #[stored(since = 9)]
    InvoiceUnpaid,
    /// The clerk lacks a permission.
    #[error("this needs the permission `{}`", .0.name())]
    #[stored(since = 9)]
    NeedsPermission(ClerkPermission),
    /// This party never performs the action, or not for this sales channel.
    #[error("this is not possible for this order")]
    #[stored(since = 9)]
    WrongParty,
}

/// Decides whether `party` may perform `action` on a ticket.
///
/// # Errors
/// Returns the first rule that forbids the action.
pub fn decide(action: Action, party: Party, situation: Situation) -> Result<(), Prohibition> {
    let Situation { channel, payment, dispute, ticket, is_used } = situation;
    check_party(action, party, channel)?;
    check_validity(action, ticket)?;
    check_payment(action, payment)?;
    check_dispute(action, dispute)?;
    check_holder(action, party, ticket)?;
    if is_used { check_used(action, party) } else { Ok(()) }
}

fn check_party(action: Action, party: Party, channel: Channel) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use Party::{Buyer, Clerk, Holder, Reseller, Scanner, Seller, System};
    match (action, party) {
        (Cancel | Exchange, Buyer) => match channel {
            Channel::Online => Ok(()),
            Channel::Counter | Channel::Reseller => Err(Prohibition::SoldAtCounter),
        },
        // The reseller has the buyer's money, so it cannot pay for the new tickets.
        (Exchange, Seller) => match channel {
            Channel::Online | Channel::Counter => Ok(()),
            Channel::Reseller => Err(Prohibition::SoldAtCounter),
        },
        (Cancel | Refund | Exchange, Clerk(permissions)) => permissions.require(ClerkPermission::Refund),
        (Void, Clerk(permissions)) => match channel {
            Channel::Counter => permissions.require(ClerkPermission::Void),
            Channel::Online | Channel::Reseller => Err(Prohibition::WrongParty),
        },
        (Void, Reseller) => match channel {
            Channel::Counter | Channel::Reseller => Ok(()),
            Channel::Online => Err(Prohibition::WrongParty),
        },
        (Cancel | Refund, Seller | System)
        | (Transfer, Buyer | Holder | Seller)
        | (Admit, Seller | Clerk(_) | Scanner)
        | (Reprint, Buyer | Holder | Seller | Clerk(_) | Reseller | System)
        | (Remind, System) => Ok(()),
        (Cancel, Holder | Reseller | Scanner)
        | (Refund, Buyer | Holder | Reseller | Scanner)
        | (Void, Buyer | Holder | Seller | Scanner | System)
        | (Exchange, Holder | Reseller | Scanner | System)
        | (Transfer, Clerk(_) | Reseller | Scanner | System)
        | (Admit, Buyer | Holder | Reseller | System)
        | (Reprint, Scanner)
        | (Remind, Buyer | Holder | Seller | Clerk(_) | Reseller | Scanner) => Err(Prohibition::WrongParty),
    }
}

const fn check_validity(action: Action, ticket: TicketState) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use TicketState::{Cancelled, Offered, OfferedOnward, Own, Pending, Transferred};
    match (action, ticket) {
        (Cancel | Refund | Void | Exchange | Transfer | Admit | Reprint | Remind, Pending) => {
            Err(Prohibition::NotPaid)
        }
        (Cancel | Void | Exchange | Transfer | Admit | Reprint | Remind, Cancelled) => {
            Err(Prohibition::TicketCancelled)
        }
        (Refund, Cancelled)
        | (
            Cancel | Refund | Void | Exchange | Transfer | Admit | Reprint | Remind,
            Own | Offered | Transferred | OfferedOnward,
        ) => Ok(()),
    }
}

const fn check_payment(action: Action, payment: PaymentState) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use PaymentState::{Free, Invoiced, Paid, Unpaid};
    match (action, payment) {
        (Cancel | Refund | Void | Exchange | Transfer | Admit | Reprint | Remind, Unpaid)
        | (Refund, Free) => Err(Prohibition::NotPaid),
        (Refund, Invoiced) => Err(Prohibition::InvoiceUnpaid),
        (Cancel | Void | Exchange | Transfer | Admit | Reprint | Remind, Free | Invoiced | Paid)
        | (Refund, Paid) => Ok(()),
    }
}

const fn check_dispute(action: Action, dispute: DisputeState) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use DisputeState::{Lost, Open, Undisputed};
    match (action, dispute) {
        (Void | Exchange | Transfer | Admit | Reprint | Remind, Open | Lost) => Err(Prohibition::Disputed),
        // The seats are freed at once, but the refund waits for the bank's decision.
        (Cancel | Refund, Open | Lost)
        | (Cancel | Refund | Void | Exchange | Transfer | Admit | Reprint | Remind, Undisputed) => Ok(()),
    }
}

const fn check_holder(action: Action, party: Party, ticket: TicketState) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use Party::{Buyer, Clerk, Holder, Reseller, Scanner, Seller, System};
    use TicketState::{Cancelled, Offered, OfferedOnward, Own, Pending, Transferred};
    match (action, ticket) {
        (Admit | Reprint, Offered | OfferedOnward) => Err(Prohibition::TicketOffered),
        // The new ticket would go to the buyer, not to the holder.
        (Exchange, Transferred | OfferedOnward) => match party {
            Buyer | Seller => Err(Prohibition::TicketTransferred),
            Holder | Clerk(_) | Reseller | Scanner | System => Ok(()),
        },
        // Otherwise a buyer could resell a ticket privately and then take it back.
        (Cancel | Void | Transfer, Transferred | OfferedOnward) | (Reprint, Transferred) => match party {
            Buyer => Err(Prohibition::TicketTransferred),
            Holder | Seller | Clerk(_) | Reseller | Scanner | System => Ok(()),
        },
        (
            Cancel | Refund | Void | Exchange | Transfer | Admit | Reprint | Remind,
            Pending | Cancelled | Own,
        )
        | (Cancel | Void | Exchange | Transfer, Offered)
        | (Refund | Remind, Offered | Transferred | OfferedOnward)
        | (Admit, Transferred) => Ok(()),
    }
}

const fn check_used(action: Action, party: Party) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    use Party::{Buyer, Clerk, Holder, Reseller, Scanner, Seller, System};
    match action {
        Cancel | Void | Exchange => match party {
            Clerk(permissions) => permissions.require(ClerkPermission::ReturnUsed),
            Seller | System => Ok(()),
            Buyer | Holder | Reseller | Scanner => Err(Prohibition::TicketUsed),
        },
        Transfer => Err(Prohibition::TicketUsed),
        // The door's admission rules decide how often a ticket admits.
        Admit | Refund | Reprint | Remind => Ok(()),
    }
}

/// A sold gift card or pass is no admission. Only staff cancel it, because the buyer may have given it away.
fn check_card_sale(action: Action, party: Party) -> Result<(), Prohibition> {
    use Action::{Admit, Cancel, Exchange, Refund, Remind, Reprint, Transfer, Void};
    match action {
        Admit | Exchange | Transfer | Remind => Err(Prohibition::WrongParty),
        Cancel if party == Party::Buyer => Err(Prohibition::WrongParty),
        Cancel | Refund | Void | Reprint => Ok(()),
    }
}

impl Order {
    /// Decides whether `party` may perform `action` on the ticket at `index`.
    ///
    /// # Errors
    /// Returns the first rule that forbids the action.
    pub fn permits(
        &self,
        action: Action,
        party: Party,
        index: usize,
        is_used: bool,
    ) -> Result<(), Prohibition> {
        match self.kind() {
            OrderKind::GiftCardSale => check_card_sale(action, party)?,
            OrderKind::Tickets | OrderKind::SeasonTicket => {}
        }
        let situation = Situation {
            channel: if party == Party::Buyer && self.has_online_terms() {
                Channel::Online
            } else {
                self.channel()
            },
            payment: self.payment_state(),
            dispute: self.dispute_state(),
            ticket: self.ticket_state(index),
            is_used,
        };
        decide(action, party, situation)
    }

    /// Decides whether `party` may refund an amount without canceling a ticket.
    ///
    /// # Errors
    /// Returns the first rule that forbids the refund.
    pub(crate) fn permits_refund(&self, party: Party) -> Result<(), Prohibition> {
        // A refund depends on the payment, which all tickets share.
        self.permits(Action::Refund, party, 0, false)
    }

    /// Returns whether the refund policy applies, so that the buyer can cancel and exchange online. A counter sale has a
    /// placeholder instead (no share, with `halves_up`), unless it is a package or inherited the policy of
    /// the tickets that it replaced.
    #[must_use]
    pub fn has_online_terms(&self) -> bool {
        let policy = self.refund_policy;
        !self.is_paid_at_counter()
            || self.is_package()
            || (self.replacement().is_some() && (policy.share_basis_points > 0 || !policy.halves_up))
    }

    /// Returns where the order was sold.
    #[must_use]
    pub fn channel(&self) -> Channel {
        if !self.is_paid_at_counter() {
            Channel::Online
        } else if matches!(self.sold_by(), Some(Actor::Reseller(_))) {
            Channel::Reseller
        } else {
            Channel::Counter
        }
    }

    /// Returns the state of the order's payment.
    #[must_use]
    pub const fn payment_state(&self) -> PaymentState {
        match self.payment {
            PaymentStatus::Free if self.total == 0 => PaymentState::Free,
            // Exchanged tickets paid for the order.
            PaymentStatus::Free | PaymentStatus::Captured { .. } => PaymentState::Paid,
            PaymentStatus::Invoiced => PaymentState::Invoiced,
            PaymentStatus::Pending
            | PaymentStatus::ActionRequired { .. }
            | PaymentStatus::Declined { .. } => PaymentState::Unpaid,
        }
    }

    /// Returns the state of the disputes in the order's purchase. An open dispute takes precedence over a lost one.
    /// A lost one does not affect tickets that are still paid for.
    #[must_use]
    pub fn dispute_state(&self) -> DisputeState {
        if self.has_gateway_state(GatewayRefundState::Disputed)
            || self.purchase.as_ref().is_some_and(|part| part.has_open_dispute)
        {
            DisputeState::Open
        } else if self.is_charged_back() && !self.has_paid_tickets_left() {
            DisputeState::Lost
        } else {
            DisputeState::Undisputed
        }
    }

    fn has_paid_tickets_left(&self) -> bool {
        self.valid_tickets().next().is_some()
            && self.balance(PostingAccount::Chargebacks) == 0
            && !self.refunds.iter().any(Refund::is_legacy_chargeback)
    }

    /// Returns the state of the ticket at `index`. A ticket that does not exist counts as canceled.
    #[must_use]
    pub fn ticket_state(&self, index: usize) -> TicketState {
        let Some(ticket) = self.tickets.get(index) else { return TicketState::Cancelled };
        match ticket.status {
            TicketStatus::Pending => TicketState::Pending,
            TicketStatus::Cancelled => TicketState::Cancelled,
            TicketStatus::Valid => match (ticket.transferred.is_some(), ticket.offered.is_some()) {
                (false, false) => TicketState::Own,
                (false, true) => TicketState::Offered,
                (true, false) => TicketState::Transferred,
                (true, true) => TicketState::OfferedOnward,
            },
        }
    }
}

impl From<Prohibition> for Refusal {
    /// Uses the refusal that earlier releases return for the same situation, where there is one.
    fn from(prohibition: Prohibition) -> Self {
        match prohibition {
            Prohibition::NotPaid => Self::NotBooked,
            Prohibition::TicketCancelled => Self::UnknownTicket,
            Prohibition::TicketUsed => Self::Office(OfficeRefusal::TicketUsed),
            Prohibition::TicketOffered
            | Prohibition::TicketTransferred
            | Prohibition::Disputed
            | Prohibition::SoldAtCounter
            | Prohibition::InvoiceUnpaid
            | Prohibition::NeedsPermission(_)
            | Prohibition::WrongParty => Self::Prohibited(prohibition),
        }
    }
}
