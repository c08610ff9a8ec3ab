//! The e-mail with the payment link of a phone order.

use marquee_http::api::display_text::format_seat;
use marquee_http::{App, Problem};
use marquee_ledger::office::phone_orders::PhoneOrder;
use marquee_services::messaging::email_delivery::EmailWithSender;
use marquee_texts::Texts;

use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer};
use crate::selling::waitlist::describe_performance;

pub(crate) fn render_email(
    app: &App,
    texts: Texts,
    order: &PhoneOrder,
    url: String,
) -> Result<EmailWithSender, Problem> {
    let hold = &order.hold;
    let details =
        app.selling.performance_details(hold.performance).ok_or_else(|| Problem::not_found("performance"))?;
    let hall = app.selling.seat_map(&details.performance)?;
    let total = texts.money(hold.total(), details.performance.sale.currency);
    let deadline = texts.format_time(order.link.expires_at_ms, &details.zone, 0).text;
    let mut facts = describe_performance(texts, &details);
    facts.extend(hold.places.iter().map(|seat| format_seat(texts, &hall, seat.place)));
    facts.push(texts.with("waitlist-total", "total", total));
    let content = EmailContent {
        paragraphs: vec![texts.with("email-payment-link-words", "when", deadline)],
        facts: facts.into_iter().map(EmailListItem::from).collect(),
        action: Some((texts.t("email-payment-link-action").into_owned(), url)),
        branding: Some(EmailBranding::for_seller(app, texts, &details, None)),
        foot: texts.t("email-payment-link-foot").into_owned(),
        ..EmailContent::with_title(
            texts,
            texts.with("email-payment-link", "title", &details.event.facts.title),
        )
    };
    MessageComposer(app.clone()).render_content(content, Vec::new())
}
