//! The printed forms of gift cards, passes and series barcodes at a till.

use marquee_http::App;
use marquee_ledger::gift_cards::{CardOrigin, CardState};
use marquee_ledger::ids::CardId;
use marquee_ledger::{Order, TicketId, TillId};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::PrintableBooking;
use marquee_services::box_office::staff_access::require_venue;
use marquee_services::problem::Problem;
use marquee_texts::Texts;

/// Replaces the sheet's tickets that have a series barcode with one line each on that barcode's voucher.
pub(super) fn move_subscription_tickets(
    order: &Order,
    barcodes: &[(TicketId, String)],
    sheet: &mut PrintableBooking,
    vouchers: &mut Vec<ReceiptPrintout>,
) {
    for (id, barcode) in barcodes {
        let id = id.to_string();
        let Some(position) = sheet.tickets.iter().position(|ticket| ticket.id == id) else { continue };
        let ticket = sheet.tickets.remove(position);
        let code = PrintoutLine::Code(barcode.clone());
        let date = PrintoutLine::Text(format!("{} · {}", sheet.when, sheet.event));
        if let Some(voucher) = vouchers.iter_mut().find(|voucher| voucher.lines.contains(&code)) {
            voucher.lines.push(date);
            continue;
        }
        let title = order.lines().first().map(|line| line.name.clone()).unwrap_or_default();
        let mut lines = vec![PrintoutLine::Heading(title.clone())];
        lines.extend(
            [&sheet.brand_name, &sheet.place, &order.buyer.name].map(|text| PrintoutLine::Text(text.clone())),
        );
        lines.extend(ticket.place.into_iter().map(|(label, value)| PrintoutLine::Total(label, value)));
        lines.extend([code, date]);
        vouchers.push(ReceiptPrintout { title, language: sheet.language.clone(), lines });
    }
}

/// Returns the voucher of a new card. Without a `code`, it explains that the code is withheld.
pub(super) fn card_voucher(
    app: &App,
    till: TillId,
    state: &CardState,
    code: Option<&str>,
    texts: Texts,
) -> Result<ReceiptPrintout, Problem> {
    let title = card_title(state, texts);
    let language = texts.tag().to_owned();
    let Some(code) = code else {
        let lines = vec![
            PrintoutLine::Heading(format!("{title} …{}", state.card.suffix())),
            PrintoutLine::Text(texts.t("slip-code-withheld").into_owned()),
        ];
        return Ok(ReceiptPrintout { title, language, lines });
    };
    let venue = require_venue(&app.replica, till.office())?;
    let zone = app.replica.catalog_cache().read().time_zone(venue.id);
    let mut lines = vec![
        PrintoutLine::Heading(title.clone()),
        balance_line(state, texts),
        PrintoutLine::Code(code.to_owned()),
        PrintoutLine::Heading(code.to_owned()),
        PrintoutLine::Text(texts.with("slip-valid-at", "venue", &venue.facts.name)),
    ];
    let expiry =
        state.card.expires_at_ms.map(|at_ms| texts.format_time(at_ms.saturating_sub(1), &zone, 0).text);
    lines.extend(expiry.map(|time| PrintoutLine::Pair(texts.t("slip-valid-until").into_owned(), time)));
    lines.extend(app.is_test_mode().then(|| PrintoutLine::Text(texts.t("test-mode-sale").into_owned())));
    Ok(ReceiptPrintout { title, language, lines })
}

/// Lists each card's sum of `parts`, with its current balance.
pub(super) fn card_payment_lines(
    balances: &[CardState],
    parts: &[(CardId, i64)],
    texts: Texts,
) -> Vec<PrintoutLine> {
    let mut lines = Vec::new();
    for state in balances {
        let amount = parts.iter().filter(|part| part.0 == state.card.id).map(|part| part.1).sum();
        let label = format!("{} …{}", card_title(state, texts), state.card.suffix());
        lines.extend([
            PrintoutLine::Pair(label, texts.money(amount, state.card.currency)),
            balance_line(state, texts),
        ]);
    }
    lines
}

fn card_title(state: &CardState, texts: Texts) -> String {
    let other = if state.card.origin == CardOrigin::Credit { "slip-credit" } else { "slip-gift-card" };
    texts.t(if state.card.pass.is_some() { "slip-pass" } else { other }).into_owned()
}

fn balance_line(state: &CardState, texts: Texts) -> PrintoutLine {
    PrintoutLine::Text(match state.visits_left() {
        Some(visits) => format!("{}: {visits}", texts.t("slip-visits")),
        None => format!("{}: {}", texts.t("slip-balance"), texts.money(state.available, state.card.currency)),
    })
}
