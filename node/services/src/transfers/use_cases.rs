//! Transferring a ticket to another person.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::plural::counted;
use marquee_ledger::transfers::staff_transfer::StaffTransfer;
use marquee_ledger::{Command, OrderId, RequestKey, TicketId};
use marquee_state::accounts::Role;
use marquee_state::organizations::{Capability, Permission, Resource};

use crate::context::access::require_capability_for;
use crate::context::quotas::Quotas;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::orders::access::{ActingAs, authorize_order, load_authorized_ticket, restrict_member_link};
use crate::orders::permissions::{CallerCredentials, TicketRole, transfer_token};
use crate::sales::input::{Contact, selected_tickets};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Starts a transfer. The ticket's code stops working.
///
/// # Errors
/// If the caller is not the holder or authorized staff, the event forbids transfers by holders, the recipient is invalid,
/// or the ledger rejects the transfer.
#[compile_once]
pub async fn transfer_ticket(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: TicketId,
    recipient: Contact,
) -> Result<(), Problem> {
    if acts_as_staff(context, id)? {
        return transfer_as_staff(context, key, id.order(), vec![id], Some(recipient)).await;
    }
    authorize_transfer(context.node(), id, &context.credentials())?;
    let recipient = recipient.into_recipient(context)?;
    let (order, index, role) = load_authorized_ticket(context.node(), id, &context.credentials())?;
    // The retry of a transfer that started in time still succeeds.
    let is_pending = order.tickets[usize::from(index)].offered.as_ref() == Some(&recipient);
    if role == TicketRole::Holder
        && !is_pending
        && context.selling().ticket_policy(order.event).forbids_transfers
    {
        return Err(Problem::new(kinds::TRANSFERS_DISABLED));
    }
    Ok(context.selling().transfer_ticket(key, id, recipient).await?)
}

/// Cancels a pending transfer.
///
/// # Errors
/// If the caller is not the holder or authorized staff, or no transfer is pending.
#[compile_once]
pub async fn cancel_transfer(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: TicketId,
) -> Result<(), Problem> {
    if acts_as_staff(context, id)? {
        return transfer_as_staff(context, key, id.order(), vec![id], None).await;
    }
    authorize_transfer(context.node(), id, &context.credentials())?;
    Ok(context.selling().cancel_transfer(key, id).await?)
}

/// Starts the transfer of an order's tickets for the buyer. Without a recipient, cancels their pending transfers. Only
/// support may also act for the holder of a transferred ticket.
///
/// # Errors
/// If the caller is not authorized, the input is invalid, or the ledger rejects the transfer.
#[compile_once]
pub async fn transfer_as_staff(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    tickets: Vec<TicketId>,
    recipient: Option<Contact>,
) -> Result<(), Problem> {
    let (order, _role) = authorize_order(context, id, ActingAs::Seller, &[Permission::EditOrders])?;
    let claims = context.account()?;
    let tickets = selected_tickets(Some(tickets))?;
    if !claims.roles.may_act_as(Role::Support) {
        require_capability_for(context.replica(), claims, Capability::Operate, Resource::sale(&order))?;
        let mut all = (0..=u8::MAX).zip(&order.tickets);
        if all.any(|(index, ticket)| ticket.transferred.is_some() && tickets.contains(&id.ticket(index))) {
            return Err(Problem::forbidden("only its holder and support can transfer a transferred ticket"));
        }
    }
    let to = recipient.map(|recipient| recipient.into_recipient(context)).transpose()?;
    let step = if to.is_some() { "offered" } else { "transfers canceled" };
    let note = format!("{step}: {} of {}", tickets.len(), counted(order.tickets.len(), "ticket", "tickets"));
    let transfer = Box::new(StaffTransfer::new(id, tickets, to, claims.account));
    context.replica().submit(key, Command::TransferTickets(transfer)).await?.result?;
    audit_notes::note_change(None, note);
    Ok(())
}

/// Accepts the transfer that the caller's ticket token names. `secret` becomes a guest's token for the ticket, and a
/// retry with the same secret changes nothing.
///
/// # Errors
/// `invalid`, `message-quota`, or `unknown-ticket` if the token does not match a pending transfer.
#[compile_once]
pub async fn accept_transfer(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    id: TicketId,
    holder: Contact,
) -> Result<(), Problem> {
    let holder = holder.into_caller(context).await?;
    let network = context.buyer_network();
    complete_transfer_from(context.node(), network, id, context.ticket_token, key, holder, secret).await
}

/// The part of [`accept_transfer`] that follows the validation.
pub(crate) async fn complete_transfer_from(
    node: &dyn NodeServices,
    network: Option<ClientNetwork>,
    id: TicketId,
    token: Option<Secret>,
    key: Option<RequestKey>,
    holder: Buyer,
    secret: Secret,
) -> Result<(), Problem> {
    let unknown = || Problem::not_found("ticket");
    let order = node.selling().order_with_receipt(id.order())?.ok_or_else(unknown)?.order;
    let index = id.index().ok_or_else(unknown)?;
    let ticket = order.tickets.get(usize::from(index)).ok_or_else(unknown)?;
    if ticket.transferred.as_ref().is_some_and(|transferred| transferred.secret == secret) {
        return Ok(());
    }
    if token.is_none() || token != transfer_token(&order, index) {
        tracing::info!(ticket = %id, account = ?holder.account, "ticket acceptance rejected: the token matches no pending transfer");
        return Err(unknown().detail("the transfer was already accepted, cancelled or replaced"));
    }
    let quotas = Quotas::for_transfer(node, network, id, &holder).await;
    let accept = async {
        node.selling().accept_transfer(key, (id, ticket.serial), holder, secret).await.map_err(Problem::from)
    };
    quotas.enforce(key, accept).await
}

/// Checks that the caller is the ticket's holder or support. Members use [`transfer_as_staff`].
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
pub(crate) fn authorize_transfer(
    node: &dyn NodeServices,
    id: TicketId,
    credentials: &CallerCredentials,
) -> Result<(), Problem> {
    let (order, _index, role) = load_authorized_ticket(node, id, credentials)?;
    restrict_member_link(node, &order, credentials, Capability::Operate)?;
    if role.may_transfer() {
        return Ok(());
    }
    tracing::info!(ticket = %id, account = ?credentials.account.map(|known| known.0), "ticket transfer rejected: the caller is not the holder or support");
    Err(Problem::forbidden("only the ticket's holder and support can transfer it"))
}

fn acts_as_staff(context: &RequestContext, id: TicketId) -> Result<bool, Problem> {
    let (_order, _index, role) = load_authorized_ticket(context.node(), id, &context.credentials())?;
    Ok(matches!(role, TicketRole::Of(role) if role.may_act_for_seller()))
}
