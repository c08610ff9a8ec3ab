//! Ticket transfers from the booking or ticket page: start a transfer, show its link, or cancel it.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{Ticket, TicketStatus};
use marquee_ledger::{Order, TicketId};
use marquee_services::door::order_status::DoorStatus;
use marquee_services::orders::permissions::{CallerCredentials, TicketRole, transfer_token};
use marquee_services::problem::Problem;
use marquee_services::sales::input::Contact;
use marquee_services::transfers::use_cases::transfer_ticket;
use marquee_texts::Texts;
use marquee_views::orders::body;
use serde::Deserialize;

use crate::site::page_context::{PageContext, PostedForm};

/// The `notice` parameter of the redirect after a transfer was canceled.
pub(crate) const CANCELED_NOTICE: &str = "transfer-canceled";

/// The transfer actions available to a ticket's holder.
pub(crate) struct TransferControls {
    /// Action URL of the transfer form. `None` while a transfer is pending, or if the rules forbid one.
    pub(crate) transfer: Option<String>,
    pub(crate) offered: Option<PendingTransferView>,
    /// Names the ticket's performance, if the page shows others.
    pub(crate) covers: Option<String>,
}

/// A transfer that has not been accepted yet.
pub(crate) struct PendingTransferView {
    pub(crate) name: String,
    pub(crate) email: String,
    /// The acceptance link to share with the recipient.
    pub(crate) link: String,
    /// Whether the recipient also gets the link by e-mail.
    pub(crate) is_written: bool,
    /// Action URL of the form that cancels the transfer.
    pub(crate) call_back: String,
}

impl TransferControls {
    /// Returns `None` unless the visitor holds the ticket and it is valid. The form URLs start with `base`.
    pub(crate) fn new(
        page_context: &PageContext,
        credentials: &CallerCredentials,
        order: &Order,
        (index, ticket): (u8, &Ticket),
        door: &DoorStatus,
        base: &str,
    ) -> Option<Self> {
        let role = page_context.app.selling.ticket_role(order, index, credentials)?;
        if role != TicketRole::Holder || ticket.status != TicketStatus::Valid {
            return None;
        }
        let offered = ticket.offered.as_ref().and_then(|to| {
            let token = guest_tokens::encode(transfer_token(order, index)?);
            Some(PendingTransferView {
                name: to.name.clone(),
                email: to.email.clone(),
                link: page_context.absolute_url(&body::ticket_link(order.id.ticket(index), &token)),
                is_written: !to.language.is_empty() && page_context.app.settings().cluster.mail.is_enabled(),
                call_back: format!("{base}/call-back"),
            })
        });
        let index = usize::from(index);
        let is_permitted = order.permits(Action::Transfer, Party::Holder, index, door.is_used(index)).is_ok()
            && !page_context.app.selling.ticket_policy(order.event).forbids_transfers;
        Some(Self {
            transfer: (is_permitted && offered.is_none()).then(|| format!("{base}/transfer")),
            offered,
            covers: None,
        })
    }
}

/// Form that starts a transfer.
#[derive(Debug, Deserialize)]
pub(crate) struct TransferForm {
    email: String,
    name: String,
}

/// Starts a ticket transfer.
pub(crate) async fn offer_ticket(
    page_context: &PageContext,
    id: TicketId,
    posted: PostedForm<TransferForm>,
) -> Result<(), Problem> {
    let recipient = Contact::from_page(&posted.form.email, &posted.form.name);
    transfer_ticket(&page_context.context(), posted.idempotency_key(), id, recipient).await
}

/// Returns whether a page with the parameter `notice` confirms a canceled transfer. An old URL does so only until the
/// order's next recorded action.
pub(crate) fn confirms_cancellation(notice: &str, order: &Order) -> bool {
    let latest = order.remarks().last().map(|(_at_ms, remark)| remark.action);
    notice == CANCELED_NOTICE && matches!(latest, Some(OrderAction::TransferWithdrawn(_)))
}

/// Names the recipient of a completed or pending transfer, for display to the buyer or seller.
pub(crate) fn describe_recipient(texts: Texts, ticket: &Ticket, role: Option<TicketRole>) -> Option<String> {
    let sees_addresses = role.is_some_and(TicketRole::may_see_email_addresses);
    let shown = |name: &str, email: &str| {
        if sees_addresses && !email.is_empty() { format!("{name} ({email})") } else { name.to_owned() }
    };
    match (&ticket.offered, &ticket.transferred) {
        (Some(to), None) => Some(texts.with("offered-to", "name", shown(&to.name, &to.email))),
        (_, Some(transferred)) => {
            Some(texts.with("given-to", "holder", shown(&transferred.holder.name, &transferred.holder.email)))
        }
        (None, None) => None,
    }
}
