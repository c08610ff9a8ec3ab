//! Ticket transfers from the booking or ticket page: start a transfer, show its link, or cancel it.

use marquee_http::{Problem, bookings, tickets, tokens};
use marquee_ledger::order::{Buyer, Ticket, TicketStatus};
use marquee_ledger::{Order, TicketId};
use marquee_services::selling::rights::{Hand, invitation};
use marquee_texts::Texts;
use serde::Deserialize;

use super::checkout::person;
use super::visit::{NoFields, Posted, Visit};

/// The transfer actions available to a ticket's holder.
pub(super) struct Passing {
    /// Action URL of the transfer form. `None` while a transfer is pending.
    pub(super) transfer: Option<String>,
    pub(super) offered: Option<Offered>,
}

/// A transfer that has not been accepted yet.
pub(super) struct Offered {
    pub(super) name: String,
    pub(super) email: String,
    /// The acceptance link to share with the recipient.
    pub(super) link: String,
    /// Whether the recipient also gets the link by e-mail.
    pub(super) is_written: bool,
    /// Action URL of the form that cancels the transfer.
    pub(super) call_back: String,
}

impl Passing {
    /// Returns `None` unless the visitor holds the ticket and it is valid. The form URLs start with `base`.
    pub(super) fn new(
        visit: &Visit,
        order: &Order,
        (index, ticket): (u8, &Ticket),
        base: &str,
    ) -> Option<Self> {
        let hand = visit.app.selling.hand(order, index, &visit.asker())?;
        if hand != Hand::Holder || ticket.status != TicketStatus::Valid {
            return None;
        }
        let offered = ticket.offered.as_ref().and_then(|to| {
            let token = tokens::text(invitation(order, index)?);
            Some(Offered {
                name: to.name.clone(),
                email: to.email.clone(),
                link: visit.absolute(&bookings::ticket_link(order.id.ticket(index), &token)),
                is_written: !to.language.is_empty() && visit.app.settings.cluster.mail.is_sent(),
                call_back: format!("{base}/call-back"),
            })
        });
        Some(Self { transfer: offered.is_none().then(|| format!("{base}/transfer")), offered })
    }
}

/// Form that starts a transfer.
#[derive(Debug, Deserialize)]
pub(super) struct TransferForm {
    email: String,
    name: String,
}

/// Starts a ticket transfer.
///
/// # Errors
/// See [`may_pass_on`](tickets::may_pass_on). Also fails if the form is invalid or the ledger rejects the
/// transfer.
pub(super) async fn offer(visit: &Visit, id: TicketId, posted: Posted<TransferForm>) -> Result<(), Problem> {
    tickets::may_pass_on(&visit.app, id, &visit.asker())?;
    // Use the sender's language until the recipient accepts.
    let language = visit.app.selling.language(visit.texts().language().tag());
    let to = Buyer { language, ..person(&posted.form.email, &posted.form.name)? };
    Ok(visit.app.selling.transfer(posted.key(), id, to).await?)
}

/// Cancels a pending transfer.
///
/// # Errors
/// See [`may_pass_on`](tickets::may_pass_on). Also fails if the transfer has just been accepted.
pub(super) async fn call_back(visit: &Visit, id: TicketId, posted: Posted<NoFields>) -> Result<(), Problem> {
    tickets::may_pass_on(&visit.app, id, &visit.asker())?;
    Ok(visit.app.selling.call_back(posted.key(), id).await?)
}

/// Names the recipient of a completed or pending transfer, for display to the buyer or seller.
pub(super) fn whose(texts: Texts, ticket: &Ticket, hand: Option<Hand>) -> Option<String> {
    let sees_addresses = hand.is_some_and(Hand::sees_addresses);
    let shown = |name: &str, email: &str| {
        if sees_addresses && !email.is_empty() { format!("{name} ({email})") } else { name.to_owned() }
    };
    match (&ticket.offered, &ticket.gift) {
        (Some(to), None) => Some(texts.with("offered-to", "name", shown(&to.name, &to.email))),
        (_, Some(gift)) => {
            Some(texts.with("given-to", "holder", shown(&gift.holder.name, &gift.holder.email)))
        }
        (None, None) => None,
    }
}
