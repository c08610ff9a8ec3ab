//! The receipt in a booking's confirmation e-mail. Only the buyer gets it, never the holder of a transferred ticket.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use marquee_http::App;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::pricing::LineKind;
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::presentation::ImageRole;
use marquee_texts::Texts;

use crate::catalog::display_text::{format_line_item, format_order_refund_terms};
use crate::messaging::email_dates::format_item;
use crate::messaging::emails::MessageComposer;
use crate::messaging::labels::{labeled, labeled_below};
use crate::orders::donations::donation_note_lines;
use crate::orders::order_summary::{OrderSummary, SummaryRow, shown_lines};
use crate::orders::performance_text::merge_terms;
use crate::orders::purchase_details::{PurchaseDetails, PurchaseItem};
use crate::orders::purchase_emails::main_order;
use crate::payments::status_text::describe_payment;

/// The displayed widths of a portrait and of a landscape image, in CSS pixels.
const POSTER_WIDTH: u32 = 160;
const BANNER_WIDTH: u32 = 320;

/// The order as it was placed, with its terms.
pub(crate) struct EmailReceipt {
    pub(crate) artwork: Option<EmailArtwork>,
    pub(crate) heading: String,
    /// Amounts that add up to the total.
    pub(crate) rows: Vec<SummaryRow>,
    pub(crate) total: SummaryRow,
    /// Fees and tax that the total includes.
    pub(crate) included: Vec<SummaryRow>,
    /// The seller's text for a donation, the payment method and the cancellation terms.
    pub(crate) notes: Vec<String>,
    /// Label and URL of the PDF receipt, if the order can have one.
    pub(crate) document: Option<(String, String)>,
}

/// The event's image as a JPEG or PNG, because most mail clients do not show SVG.
pub(crate) struct EmailArtwork {
    pub(crate) url: String,
    pub(crate) alt: String,
    /// In CSS pixels.
    pub(crate) width: u32,
}

impl EmailReceipt {
    pub(crate) fn plain_text(&self, texts: Texts) -> String {
        let rows = self.rows.iter().chain([&self.total]).chain(&self.included);
        let mut lines = vec![self.heading.clone()];
        lines.extend(rows.map(|row| labeled(texts, &row.label, &row.amount)));
        lines.push(String::new());
        lines.extend(self.notes.iter().cloned());
        lines.extend(self.document.iter().map(|(label, link)| labeled_below(texts, label, link)));
        lines.join("\n")
    }
}

impl MessageComposer {
    /// Returns `None` after a cancellation or an exchange, because the order as it was placed no longer matches the tickets.
    pub(crate) async fn receipt(
        &self,
        texts: Texts,
        purchase: &PurchaseDetails,
    ) -> Result<Option<EmailReceipt>, Problem> {
        let order = main_order(purchase);
        let mut tickets = purchase.items.iter().flat_map(|item| &item.order.tickets);
        if tickets.any(|ticket| ticket.status == TicketStatus::Cancelled) {
            return Ok(None);
        }
        let invoices = self.describe_invoices(texts, purchase).await?;
        let leading = purchase.leading_item();
        let taxes = self.0.selling.tax_descriptions(&leading.performance);
        let summary = OrderSummary::for_orders(texts, &purchase.orders(), order.currency, &taxes);
        let mut rows = Vec::new();
        let mut terms = Vec::new();
        for item in &purchase.items {
            let hall = self.0.selling.seat_map(&item.performance.performance)?;
            let title = &item.performance.event.facts.title;
            let is_title_repeated = purchase.items.iter().any(|other| {
                other.order.performance != item.order.performance
                    && other.performance.event.facts.title == *title
            });
            let name = if is_title_repeated { format_item(texts, item) } else { title.clone() };
            for mut row in ticket_rows(texts, item, &hall) {
                if purchase.items.len() > 1 && item.date.is_some() {
                    row.label = labeled(texts, &name, &row.label);
                }
                rows.push(row);
            }
            if item.date.is_some() {
                let when = |at_ms| texts.format_time(at_ms, &item.performance.zone, 0);
                terms.push((
                    title.clone(),
                    format_order_refund_terms(texts, &item.order, when, self.0.now_ms()),
                ));
            }
        }
        // The summary's first row is the sum of the tickets, which are itemized here.
        rows.extend(summary.rows.into_iter().skip(1));
        let orders = purchase.items.iter().map(|item| &item.order);
        let mut notes: Vec<String> =
            orders.flat_map(|order| donation_note_lines(&self.0, texts, order)).collect();
        notes.extend(order.pricing.is_none().then(|| texts.t("order-lines-not-recorded").into_owned()));
        notes.push(texts.with2(
            "labeled-value",
            "label",
            texts.t("payment"),
            "value",
            describe_payment(texts, order),
        ));
        notes.extend(invoices);
        notes.extend(merge_terms(terms));
        let has_document = order.can_have_documents();
        Ok(Some(EmailReceipt {
            artwork: leading
                .date
                .is_some()
                .then(|| EmailArtwork::select(&self.0, texts, &leading.performance))
                .flatten(),
            heading: texts.t("confirmation-receipt").into_owned(),
            rows,
            total: SummaryRow { label: texts.t("total").into_owned(), amount: summary.total },
            included: summary.included,
            notes,
            document: has_document.then(|| {
                (
                    texts.t("confirmation-receipt-pdf").into_owned(),
                    format!("{}#documents", self.booking_url(order)),
                )
            }),
        }))
    }

    /// States the amount due of each unpaid invoice, and its due date once the invoice is issued.
    async fn describe_invoices(
        &self,
        texts: Texts,
        purchase: &PurchaseDetails,
    ) -> Result<Vec<String>, Problem> {
        let has_several = purchase.items.iter().any(|item| item.order.has_own_invoice());
        let mut lines = Vec::new();
        for item in &purchase.items {
            if item.order.receivable() <= 0 {
                continue;
            }
            let amount = texts.money(item.order.receivable(), item.order.currency);
            lines.push(if has_several {
                texts.with2("email-invoice-due-for", "item", format_item(texts, item), "amount", amount)
            } else {
                texts.with("email-invoice-due", "amount", amount)
            });
            let records = self.fetch_records(item.order.id).await?;
            if let Some(due_at_ms) = records.and_then(|records| records.invoice_due_at_ms) {
                let due = texts.format_time(due_at_ms, &item.performance.zone, 0);
                lines.push(texts.with2(
                    "labeled-value",
                    "label",
                    texts.t("invoicing-due-date"),
                    "value",
                    due.date,
                ));
            }
        }
        Ok(lines)
    }
}

impl EmailArtwork {
    /// Selects the uploaded poster or hero image, or else the event's generated link preview. That has
    /// English text, so readers of other languages get no image.
    pub(crate) fn select(app: &App, texts: Texts, showing: &PerformanceDetails) -> Option<Self> {
        let origin = app.shop_url();
        let event = &showing.event;
        let with_role = |role: ImageRole| event.showcase.images.iter().find(|image| image.role == role);
        let Some(image) = with_role(ImageRole::Poster).or_else(|| with_role(ImageRole::Hero)) else {
            let url = format!("{origin}/events/{}/picture.png", event.id);
            let preview = Self { url, alt: event.facts.title.clone(), width: BANNER_WIDTH };
            return texts.locale().is_english().then_some(preview);
        };
        let width = if image.height > image.width { POSTER_WIDTH } else { BANNER_WIDTH };
        // High-density screens need twice the displayed width.
        let served = if image.width > width { width * 2 } else { POSTER_WIDTH };
        let alt = if image.alt.is_empty() { &event.facts.title } else { &image.alt };
        Some(Self { url: format!("{origin}/pictures/{}/{served}.jpg", image.hash), alt: alt.clone(), width })
    }
}

/// Returns a row for each ticket type and price, before discounts.
fn ticket_rows(texts: Texts, item: &PurchaseItem, hall: &HallMap) -> Vec<SummaryRow> {
    let order = &item.order;
    let lines = shown_lines(order);
    let mut counts: BTreeMap<(Reverse<i64>, String), i64> = BTreeMap::new();
    for (index, ticket) in order.tickets.iter().enumerate() {
        let line = lines
            .iter()
            .find(|line| matches!(line.kind, LineKind::Ticket(_)) && line.ticket() == Some(index));
        let price = ticket.place.price + line.map_or(0, |line| line.discount);
        let labels = format_line_item(texts, hall, &item.performance.performance.sale, &ticket.place);
        let is_area = matches!(ticket.place.place, SeatOrArea::Area(_));
        let kind = if item.date.is_none() {
            labels.place
        } else if is_area && hall.map.categories.len() > 1 {
            format!("{}, {}", labels.kind, labels.place)
        } else {
            labels.kind
        };
        *counts.entry((Reverse(price), kind)).or_default() += 1;
    }
    let rows = counts.into_iter().map(|((Reverse(price), kind), count)| SummaryRow {
        label: format!("{count} × {kind}"),
        amount: texts.money(price * count, order.currency),
    });
    rows.collect()
}
