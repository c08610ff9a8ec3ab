//! E-mails to the recipient or holder of a transferred ticket. They reveal nothing else about the booking.

use marquee_http::api::display_text::format_seat;
use marquee_http::{Problem, selling::bookings, selling::guest_tokens};
use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_ledger::order::{Ticket, TicketStatus, TicketTransfer};
use marquee_ledger::{Order, TicketId};
use marquee_mail::Attachment;
use marquee_services::selling::permissions::{CallerCredentials, transfer_token};
use marquee_state::accounts::{EmailAddress, Roles};
use marquee_state::messages::{Message, has_email};
use marquee_texts::Texts;

use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer};
use crate::messaging::order_emails::{OrderEmailContext, has_blocked_tickets};

/// Returns the valid tickets of an order that were transferred to an e-mail address.
pub(crate) fn tickets_transferred_to<'o>(
    order: &'o Order,
    to: &'o EmailAddress,
) -> impl Iterator<Item = (u8, &'o TicketTransfer)> + 'o {
    let given = order.valid_tickets().filter_map(|(index, ticket)| Some((index, ticket.gift.as_ref()?)));
    // An order has at most 200 tickets, so the index fits in a `u8`.
    given.filter(|(_index, gift)| has_email(&gift.holder, to)).map(|(index, gift)| (index as u8, gift))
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
        let showing = self.0.selling.performance_details_or_draft(order.performance).ok_or_else(unknown)?;
        let to = &message.draft.to;
        if !notice_applies_to(&order, ticket, what, to) {
            return Ok(None);
        }
        if let TicketNotice::Moved { from_ms } = what
            && !self.is_rescheduled(&showing, from_ms, message.written_ms)?
        {
            return Ok(None);
        }
        let hall = self.0.selling.seat_map(&showing.performance)?;
        let notice = OrderNotice::Ticket { ticket: index, what };
        self.require_venue_change(&showing, notice, message.written_ms)?;
        let mut words = OrderEmailContext {
            texts,
            order: &order,
            showing: &showing,
            now_ms: self.0.now_ms(),
            bank: None,
        }
        .compose_notice(notice);
        words.branding = Some(EmailBranding::for_seller(&self.0, texts, &showing, Some(&order)));
        let place = |ticket: &Ticket| format_seat(texts, &hall, ticket.place.place);
        let see = || texts.t("letter-see-tickets").into_owned();
        let mut papers = Vec::new();
        match what {
            TicketNotice::Offered => {
                let Some(token) = transfer_token(&order, index) else { return Ok(None) };
                let link = bookings::ticket_link(id, &guest_tokens::encode(token));
                words.facts.push(place(ticket).into());
                words.action =
                    Some((texts.t("accept-ticket").into_owned(), format!("{}{link}", self.0.shop_url())));
                words.foot = texts.t("letter-offered-foot").into_owned();
                return Ok(Some((words, papers)));
            }
            TicketNotice::Cancelled | TicketNotice::Blocked => words.facts.push(place(ticket).into()),
            TicketNotice::Accepted | TicketNotice::ValidAgain => {
                words.facts.push(place(ticket).into());
                papers = self.transfer_attachments(texts, &order, index).await?;
                if !papers.is_empty()
                    && let Some(holder) = holder_credentials(ticket)
                {
                    words.tickets =
                        Some(self.embedded_tickets(texts, &order, Some(index), &showing, &holder)?);
                }
            }
            // A recipient gets only one e-mail per change, so include every ticket that was transferred to
            // them.
            TicketNotice::Moved { .. } | TicketNotice::VenueChanged(_) => {
                for (index, _gift) in tickets_transferred_to(&order, to) {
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

    /// Builds the PDF and calendar attachments for a transferred ticket.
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
        self.render_attachments(texts, order, Some(index), &asker, (id.to_string(), page)).await
    }
}

/// Returns the credentials of a ticket's recipient, or `None` if it was not transferred.
fn holder_credentials(ticket: &Ticket) -> Option<CallerCredentials> {
    let gift = ticket.gift.as_ref()?;
    let account = gift.holder.account.map(|account| (account, Roles::default()));
    Some(CallerCredentials { account, token: None, ticket_token: Some(gift.secret) })
}

/// Returns whether a notice about a ticket still applies to an e-mail address.
fn notice_applies_to(order: &Order, ticket: &Ticket, what: TicketNotice, to: &EmailAddress) -> bool {
    let is_theirs = ticket.gift.as_ref().is_some_and(|gift| has_email(&gift.holder, to));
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
