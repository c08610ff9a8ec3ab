//! Determines which of an order's ticket holders can be e-mailed.

use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::order::{Buyer, Ticket, TicketStatus};
use marquee_ledger::{AccountId, Order};

use super::entity::HeldTickets;
use crate::accounts::EmailAddress;

/// A ticket holder who can be e-mailed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recipient {
    /// The recipient's e-mail address.
    pub to: EmailAddress,
    /// The recipient's account, if any.
    pub account: Option<AccountId>,
    /// The language for messages.
    pub language: String,
    /// The tickets that the recipient holds.
    pub held: HeldTickets,
}

/// The fallback language for the holder of a transferred ticket whose buyer has been anonymized.
const FALLBACK_LANGUAGE: &str = "en";

/// Returns whether a person has this e-mail address, ignoring case and domain form.
#[must_use]
pub fn has_email(who: &Buyer, address: &EmailAddress) -> bool {
    who.email.parse::<EmailAddress>().is_ok_and(|email| email.folded() == address.folded())
}

/// Returns the buyer as a recipient if the predicate `meant` accepts any of the order's valid tickets,
/// including transferred ones. Returns `None` if the buyer cannot be e-mailed.
pub fn buyer_recipient(order: &Order, meant: impl Fn(&Ticket) -> bool) -> Option<Recipient> {
    let Buyer { account, email, language, .. } = &order.buyer;
    let is_written = !language.is_empty() && order.valid_tickets().any(|(_index, ticket)| meant(ticket));
    let to = email.parse::<EmailAddress>().ok().filter(|_to| is_written)?;
    let held = HeldTickets { order: order.id, transferred: None };
    Some(Recipient { to, account: *account, language: language.clone(), held })
}

/// Returns the person who accepted the transfer of ticket `index` or, if `is_offered`, the person to whom it
/// is offered. The language is theirs, or else the buyer's. Returns `None` if they cannot be e-mailed.
#[must_use]
pub fn transfer_recipient(order: &Order, index: u8, is_offered: bool) -> Option<Recipient> {
    let ticket = order.tickets.get(usize::from(index))?;
    let accepted = ticket.transferred.as_ref().map(|transferred| &transferred.holder);
    let who = if is_offered { ticket.offered.as_ref() } else { accepted }?;
    let said = [&who.language, &order.buyer.language].into_iter().find(|said| !said.is_empty());
    let is_buyer_gone = order.buyer.email.is_empty();
    let language =
        said.map(String::as_str).or_else(|| is_buyer_gone.then_some(FALLBACK_LANGUAGE))?.to_owned();
    let held = HeldTickets { order: order.id, transferred: Some(index) };
    Some(Recipient { to: who.email.parse().ok()?, account: who.account, language, held })
}

/// Returns the holders of an order's valid tickets, one per e-mail address. These are the recipients of
/// transfers, and the buyer if they still hold a ticket and can be e-mailed. A holder without a language gets
/// the buyer's.
#[must_use]
pub fn order_recipients(order: &Order) -> Vec<Recipient> {
    recipients_for_tickets(order, |_ticket| true)
}

/// Like `order_recipients`, but only for the tickets that the predicate `meant` accepts.
pub fn recipients_for_tickets(order: &Order, meant: impl Fn(&Ticket) -> bool) -> Vec<Recipient> {
    ticket_holders(order, |_index, ticket| ticket.status == TicketStatus::Valid && meant(ticket))
}

/// Like `order_recipients`, but for the tickets that [receive announcements](receives_announcements).
#[must_use]
pub fn announcement_recipients(order: &Order) -> Vec<Recipient> {
    ticket_holders(order, |_index, ticket| receives_announcements(ticket))
}

/// Returns whether a ticket's holder receives the organizer's announcements: the ticket is valid, or was
/// valid until its performance was canceled.
#[must_use]
pub fn receives_announcements(ticket: &Ticket) -> bool {
    ticket.status == TicketStatus::Valid || ticket.cancelled_with_performance
}

/// Like `order_recipients`, but for the tickets that [receive reminders](receives_reminders).
#[must_use]
pub fn reminder_recipients(order: &Order) -> Vec<Recipient> {
    ticket_holders(order, |index, _ticket| receives_reminders(order, index))
}

/// Returns whether the holder of the ticket at `index` is reminded of the performance.
#[must_use]
pub fn receives_reminders(order: &Order, index: usize) -> bool {
    order.permits(Action::Remind, Party::System, index, false).is_ok()
}

fn ticket_holders(order: &Order, meant: impl Fn(usize, &Ticket) -> bool) -> Vec<Recipient> {
    let mut recipients: Vec<Recipient> = Vec::new();
    for (index, ticket) in order.tickets.iter().enumerate().filter(|(index, ticket)| meant(*index, ticket)) {
        let (holder, transferred): (&Buyer, _) = match &ticket.transferred {
            Some(transferred) => (&transferred.holder, u8::try_from(index).ok()),
            None if order.buyer.language.is_empty() => continue,
            None => (&order.buyer, None),
        };
        let Ok(to) = holder.email.parse::<EmailAddress>() else { continue };
        if recipients.iter().any(|known| known.to.folded() == to.folded()) {
            continue;
        }
        let said = [&holder.language, &order.buyer.language].into_iter().find(|said| !said.is_empty());
        let language = said.map_or_else(|| FALLBACK_LANGUAGE.to_owned(), String::clone);
        let held = HeldTickets { order: order.id, transferred };
        recipients.push(Recipient { to, account: holder.account, language, held });
    }
    recipients
}
