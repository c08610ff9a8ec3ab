//! The one e-mail for a basket. Each order still queues its own message, because the list of a recipient's bookings
//! and the waitlist are built from those.

use marquee_formats::calendar::format_street_address;
use marquee_http::Problem;
use marquee_http::api::display_text::{distinct_hall_name, format_seat, format_venue};
use marquee_http::selling::series_codes::series_codes;
use marquee_http::selling::ticket_pdf::render_orders_pdf;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{BookingNumber, Order};
use marquee_mail::Attachment;
use marquee_print::ticket::PaperFormat;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::order_view::OrderView;
use marquee_state::messages::{MessageDraft, has_email};
use marquee_texts::Texts;

use super::email_branding::EmailBranding;
use super::emails::{EmailContent, EmailListItem, MessageComposer, buyer_credentials, ticket_attachments};
use super::embedded_tickets::EMBEDDED_TICKETS_MAX;
use super::order_emails::OrderEmailContext;
use crate::selling::downloads::render_orders_calendar;
use crate::selling::purchase_dates::describe_performance;

/// Returns whether the e-mail about an earlier order of the basket covers this message.
pub(super) fn is_covered(draft: &MessageDraft, order: &Order, notice: OrderNotice, basket: &[Order]) -> bool {
    let is_resend = draft.performance.is_none();
    let is_sent = |other: &Order| notice != OrderNotice::Booked || other.valid_tickets().next().is_some();
    !is_resend && basket.iter().any(|other| other.id < order.id && is_sent(other))
}

/// Extends a subject that names one of `count` orders.
pub(super) fn mention_others(texts: Texts, content: &mut EmailContent, count: usize) {
    if count > 1 {
        content.subject = texts.count_with("basket-and-more", count - 1, "title", &content.subject);
        content.headline.clone_from(&content.subject);
    }
}

impl MessageComposer {
    /// Fetches the recipient's orders in the basket of `order`, by start time. Empty unless the notice is about all.
    pub(super) async fn fetch_basket(
        &self,
        draft: &MessageDraft,
        order: &Order,
        notice: OrderNotice,
    ) -> Result<Vec<Order>, Problem> {
        use OrderNotice::{
            Booked, Declined, Expired, PaymentDue, RefundFailed, RefundSent, Refunded, Unfulfilled,
        };
        // The first order has the refunds for all dates.
        let is_refund = matches!(notice, Refunded { .. } | RefundFailed { .. } | RefundSent { .. });
        let is_shared = matches!(notice, Booked | Declined | Expired | PaymentDue | Unfulfilled)
            || (is_refund && !order.is_basket_member());
        if !order.may_be_in_basket() || !is_shared || !has_email(&order.buyer, &draft.to) {
            return Ok(Vec::new());
        }
        let mut orders = match self.fetch_purchase(order.id).await? {
            Some(state) if state.orders.iter().any(Order::is_basket_member) => state.orders,
            None if order.is_in_basket() => return Err(Problem::not_found("order")),
            Some(_) | None => return Ok(Vec::new()),
        };
        orders.retain(|other| other.replacement().is_none() && has_email(&other.buyer, &draft.to));
        self.0.selling.sort_by_start(&mut orders);
        Ok(orders)
    }

    /// Lists each order's performance, hall and valid seats.
    pub(super) fn list_dates(&self, texts: Texts, orders: &[Order]) -> Result<Vec<EmailListItem>, Problem> {
        let mut items = Vec::new();
        for order in orders {
            let details = self.details_of(order)?;
            let mut parts = vec![describe_performance(texts, &details, 0)];
            if details.performance.status == PerformanceStatus::Cancelled {
                parts.push(texts.t("cancelled").into_owned());
            } else if !details.is_undated() {
                let hall = self.0.selling.seat_map(&details.performance)?;
                parts.push(texts.count("summary-tickets", OrderView::new(order).ticket_count));
                parts.push(distinct_hall_name(&details));
                parts.extend(
                    order
                        .valid_tickets()
                        .map(|(_index, ticket)| format_seat(texts, &hall, ticket.place.place)),
                );
            }
            parts.retain(|part| !part.is_empty());
            parts.dedup();
            items.push(parts.join(" · ").into());
        }
        Ok(items)
    }

    /// Composes the e-mail that delivers the tickets of a whole basket. Returns `None` if none is valid anymore.
    pub(super) async fn compose_basket_tickets(
        &self,
        texts: Texts,
        draft: &MessageDraft,
        order: &Order,
        basket: &[Order],
    ) -> Result<Option<(EmailContent, Vec<Attachment>)>, Problem> {
        let mut valid = basket.to_vec();
        valid.retain(|other| other.valid_tickets().next().is_some());
        let Some(earliest) = valid.first() else { return Ok(None) };
        let details = self.details_of(earliest)?;
        let context = OrderEmailContext {
            texts,
            order: earliest,
            showing: &details,
            now_ms: self.0.now_ms(),
            bank: None,
        };
        let mut content = context.compose_notice(OrderNotice::Booked);
        mention_others(texts, &mut content, valid.len());
        content.facts =
            vec![format_venue(&details).into(), format_street_address(&details.venue.facts).into()];
        content.facts.extend(self.list_dates(texts, &valid)?);
        content
            .facts
            .push(format!("{}: {}", texts.t("booking-number"), BookingNumber::from(order.id)).into());
        content.action = Some((texts.t("letter-see-booking").into_owned(), self.booking_url(order)));
        let branding =
            content.branding.insert(EmailBranding::for_seller(&self.0, texts, &details, Some(order)));
        branding.links.extend(self.resubscribe_offer(texts, &draft.to, &details)?);
        content.receipt = Some(Box::new(self.receipt(texts, order, &details, basket)?));

        valid.retain(|other| !other.is_card_sale());
        let buyer = buyer_credentials(order);
        let mut attachments = Vec::new();
        if let Some(pdf) =
            render_orders_pdf(&self.0, &valid, None, &buyer, PaperFormat::default(), texts).await?
        {
            let calendar =
                render_orders_calendar(&self.0, &valid, &self.0.shop_url(), |other| self.booking_url(other))?;
            attachments = ticket_attachments(pdf, calendar);
        }
        let series = series_codes(&self.0, &valid, &buyer).await?;
        let is_single = |position: &usize| series.iter().all(|code| !code.orders.contains(position));
        let singles: Vec<&Order> =
            (0..valid.len()).filter(is_single).map(|position| &valid[position]).collect();
        if let Some(code) = series.first().filter(|code| code.orders.len() == basket.len()) {
            content.subject = texts.with("season-email", "name", &code.name);
            content.headline.clone_from(&content.subject);
        }
        let single_count: usize = singles.iter().map(|other| other.valid_tickets().count()).sum();
        if series.len() + single_count <= EMBEDDED_TICKETS_MAX {
            for code in &series {
                let first = &valid[code.orders[0]];
                for ticket in
                    self.embedded_tickets(texts, first, Some(code.index), &self.details_of(first)?, &buyer)?
                {
                    content.tickets.get_or_insert_default().push(ticket.for_series(texts, &code.barcode)?);
                }
            }
            for other in singles {
                let details = self.details_of(other)?;
                for mut ticket in self.embedded_tickets(texts, other, None, &details, &buyer)? {
                    ticket.performance = describe_performance(texts, &details, 0);
                    content.tickets.get_or_insert_default().push(ticket);
                }
            }
        }
        if basket.iter().any(Order::is_card_sale) {
            attachments.extend(self.attach_cards(texts, order, &mut content).await?);
        }
        Ok(Some((content, attachments)))
    }

    pub(super) fn details_of(&self, order: &Order) -> Result<PerformanceDetails, Problem> {
        self.0
            .selling
            .performance_details_or_draft(order.performance)
            .ok_or_else(|| Problem::not_found("order"))
    }
}
