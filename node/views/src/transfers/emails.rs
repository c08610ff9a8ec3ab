//! E-mails to the recipient or holder of a transferred ticket. They reveal nothing else about the booking.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_ledger::orders::order::{Ticket, TicketStatus, TicketTransfer};
use marquee_ledger::{Order, TicketId};
use marquee_mail::Attachment;
use marquee_services::orders::permissions::{CallerCredentials, transfer_token};
use marquee_services::problem::Problem;
use marquee_state::accounts::{EmailAddress, Roles};
use marquee_state::messages::{Message, has_email};
use marquee_texts::Texts;

use crate::catalog::display_text::format_seat_with_kind;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer, ticket_attachments};
use crate::orders::body;
use crate::orders::order_emails::{OrderEmailContext, has_blocked_tickets};
use crate::orders::purchase_details::PurchaseDetails;
use crate::tickets::calendar::render_calendar_entry;
use crate::tickets::pdf::render_orders_on_local_paper;

/// Returns the valid tickets of an order that were transferred to an e-mail address.
pub(crate) fn tickets_transferred_to<'o>(
    order: &'o Order,
    to: &'o EmailAddress,
) -> impl Iterator<Item = (u8, &'o TicketTransfer)> + 'o {
    let transferred =
        order.valid_tickets().filter_map(|(index, ticket)| Some((index, ticket.transferred.as_ref()?)));
    // An order has at most 200 tickets, so the index fits in a `u8`.
    transferred
        .filter(|(_index, transferred)| has_email(&transferred.holder, to))
        .map(|(index, transferred)| (index as u8, transferred))
}

impl MessageComposer {
    /// Composes an e-mail about a transferred ticket. Returns `None` if it no longer concerns the recipient.
    pub(crate) async fn compose_transfer_email(
        &self,
        texts: Texts,
        message: &Message,
        id: TicketId,
        what: TicketNotice,
    ) -> Result<Option<(EmailContent, Vec<Attachment>)>, Problem> {
        let unknown = || Problem::not_found("order");
        let index = id.index().ok_or_else(unknown)?;
        let order = self.fetch_order_for(&message.draft, id.order()).await?;
        let ticket = order.tickets.get(usize::from(index)).ok_or_else(unknown)?;
        let view = self.holder_view(texts, &order, &[usize::from(index)])?;
        let showing = &view.leading_item().performance;
        let to = &message.draft.to;
        if !notice_applies_to(&order, ticket, what, to) {
            return Ok(None);
        }
        if let TicketNotice::Moved { from_ms } = what
            && !self.is_rescheduled(showing, from_ms, message.written_ms)?
        {
            return Ok(None);
        }
        let hall = self.0.selling.seat_map(&showing.performance)?;
        let notice = OrderNotice::Ticket { ticket: index, what };
        self.require_venue_change(showing, notice, message.written_ms)?;
        let mut scanned = self.scanned_tickets(&order, notice).await?;
        scanned
            .retain(|index| order.tickets.get(*index).is_some_and(|held| has_email(order.holder(held), to)));
        let context = OrderEmailContext {
            app: &self.0,
            texts,
            order: &order,
            purchase: &view,
            about: &view,
            bank: None,
            scanned: &scanned,
        };
        let mut words = context.compose_notice(notice);
        words.branding = Some(EmailBranding::for_seller(&self.0, texts, showing, Some(&order)));
        let place = |ticket: &Ticket| format_seat_with_kind(texts, &hall, ticket.place.place);
        let see = || texts.t("letter-see-tickets").into_owned();
        let mut papers = Vec::new();
        match what {
            TicketNotice::Offered => {
                let Some(token) = transfer_token(&order, index) else { return Ok(None) };
                let link = body::ticket_link(id, &guest_tokens::encode(token));
                words.action =
                    Some((texts.t("accept-ticket").into_owned(), format!("{}{link}", self.0.shop_url())));
                words.foot = texts.t("letter-offered-foot").into_owned();
                return Ok(Some((words, papers)));
            }
            TicketNotice::Cancelled | TicketNotice::Blocked => {}
            TicketNotice::Accepted | TicketNotice::ValidAgain => {
                papers = self.transfer_attachments(texts, &order, index).await?;
                if !papers.is_empty()
                    && let Some(holder) = holder_credentials(ticket)
                {
                    words.tickets = self.embedded_tickets(texts, &view, &holder, Some(index)).await?;
                }
            }
            // A recipient gets only one e-mail per change, so include every ticket that was transferred to
            // them.
            TicketNotice::Moved { .. } | TicketNotice::VenueChanged(_) => {
                // The seats are listed with their links instead.
                words.dates.blocks[0].lines.clear();
                for (index, _transferred) in tickets_transferred_to(&order, to) {
                    let words_of = place(&order.tickets[usize::from(index)]);
                    words.facts.push(EmailListItem {
                        words: words_of,
                        link: self.transferred_ticket_url(&order, index),
                    });
                    papers.extend(self.transfer_attachments(texts, &order, index).await?);
                }
            }
        }
        words.action = self.transferred_ticket_url(&order, index).map(|page| (see(), page));
        words.foot = texts.t("letter-holder-foot").into_owned();
        Ok(Some((words, papers)))
    }

    /// Builds the view of an order for the holder of some of its tickets. It has only their seats, and names no package.
    pub(crate) fn holder_view(
        &self,
        texts: Texts,
        order: &Order,
        tickets: &[usize],
    ) -> Result<PurchaseDetails, Problem> {
        let mut view = PurchaseDetails::new(&self.0, texts, vec![order.clone()])?;
        view.package = None;
        for item in &mut view.items {
            let hall = self.0.selling.seat_map(&item.performance.performance)?;
            let seats = tickets
                .iter()
                .map(|index| format_seat_with_kind(texts, &hall, order.tickets[*index].place.place));
            item.seats = seats.collect();
        }
        Ok(view)
    }

    /// Builds the PDF and calendar attachments for a transferred ticket, or none if its code may not be sent.
    async fn transfer_attachments(
        &self,
        texts: Texts,
        order: &Order,
        index: u8,
    ) -> Result<Vec<Attachment>, Problem> {
        let ticket = &order.tickets[usize::from(index)];
        let Some(asker) = holder_credentials(ticket) else { return Ok(Vec::new()) };
        let id = order.id.ticket(index);
        let page = format!("{}/tickets/{id}", self.0.shop_url());
        let printed =
            render_orders_on_local_paper(&self.0, std::slice::from_ref(order), Some(index), &asker, texts)
                .await?;
        let Some(pdf) = printed else { return Ok(Vec::new()) };
        let valid = [(usize::from(index), ticket)];
        let calendar =
            render_calendar_entry(&self.0, order, valid, (id.to_string(), page), &self.0.shop_url())?;
        Ok(ticket_attachments(texts, pdf, calendar))
    }
}

/// Returns the credentials of a ticket's recipient, or `None` if it was not transferred.
pub(crate) fn holder_credentials(ticket: &Ticket) -> Option<CallerCredentials> {
    let transferred = ticket.transferred.as_ref()?;
    let account = transferred.holder.account.map(|account| (account, Roles::default()));
    Some(CallerCredentials { account, token: None, ticket_token: Some(transferred.secret) })
}

/// Returns whether a notice about a ticket still applies to an e-mail address.
fn notice_applies_to(order: &Order, ticket: &Ticket, what: TicketNotice, to: &EmailAddress) -> bool {
    let is_theirs = ticket.transferred.as_ref().is_some_and(|transferred| has_email(&transferred.holder, to));
    match what {
        TicketNotice::Offered => {
            let is_offered = ticket.offered.as_ref().is_some_and(|offered| has_email(offered, to));
            ticket.status == TicketStatus::Valid && is_offered
        }
        TicketNotice::Accepted | TicketNotice::Moved { .. } | TicketNotice::VenueChanged(_) => {
            ticket.status == TicketStatus::Valid && is_theirs
        }
        TicketNotice::Blocked => {
            ticket.status == TicketStatus::Valid && is_theirs && has_blocked_tickets(order)
        }
        TicketNotice::ValidAgain => {
            ticket.status == TicketStatus::Valid && is_theirs && !has_blocked_tickets(order)
        }
        TicketNotice::Cancelled => ticket.status == TicketStatus::Cancelled && is_theirs,
    }
}
