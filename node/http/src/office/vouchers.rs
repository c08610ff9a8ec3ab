//! The printed forms of gift cards, passes and series barcodes at a till.

use std::collections::BTreeMap;

use marquee_ledger::cards::{CardOrigin, CardState, CardStatus};
use marquee_ledger::ids::CardId;
use marquee_ledger::office::till::Receipt;
use marquee_ledger::{Order, TillId};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::PrintableBooking;
use marquee_services::office::read_ledger;
use marquee_texts::Texts;

use super::staff::office_venue;
use crate::{App, Problem};

/// The time after a card's payment during which its code can be printed.
const CODE_PRINT_WINDOW_MS: u64 = 10 * 60_000;

/// Replaces the sheet's tickets that have a series barcode with one line each on that barcode's voucher.
pub(super) fn move_series_tickets(
    app: &App,
    order: &Order,
    sheet: &mut PrintableBooking,
    vouchers: &mut Vec<ReceiptPrintout>,
) -> Result<(), Problem> {
    for (index, _ticket) in (0..=u8::MAX).zip(&order.tickets) {
        let id = order.id.ticket(index).to_string();
        let barcode = read_ledger(&app.replica, |ledger| ledger.series_barcode(order, index))?;
        let Some((barcode, position)) = barcode.zip(sheet.tickets.iter().position(|ticket| ticket.id == id))
        else {
            continue;
        };
        let ticket = sheet.tickets.remove(position);
        let code = PrintoutLine::Code(barcode);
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
    Ok(())
}

/// Returns the voucher of a card that was issued by the trade whose last receipt is `receipt`. A preprinted card needs none.
pub(super) fn card_voucher(
    app: &App,
    till: TillId,
    receipt: &Receipt,
    clerk: &str,
    card: CardId,
    texts: Texts,
) -> Result<Option<ReceiptPrintout>, Problem> {
    let state = load_card(app, card)?;
    let Some(code) = state.card.code_for_buyer().filter(|_code| state.status == CardStatus::Active) else {
        return Ok(None);
    };
    let title = card_title(&state, texts);
    let language = texts.tag().to_owned();
    if !may_print_code(app, till, receipt, clerk)? {
        let lines = vec![
            PrintoutLine::Heading(format!("{title} …{}", state.card.suffix())),
            PrintoutLine::Text(texts.t("slip-code-withheld").into_owned()),
        ];
        return Ok(Some(ReceiptPrintout { title, language, lines }));
    }
    let venue = office_venue(app, till.office())?;
    let zone = app.replica.catalog_cache().read().time_zone(venue.id);
    let mut lines = vec![
        PrintoutLine::Heading(title.clone()),
        balance_line(&state, texts),
        PrintoutLine::Code(code.reveal()),
        PrintoutLine::Heading(code.reveal()),
        PrintoutLine::Text(texts.with("slip-valid-at", "venue", &venue.facts.name)),
    ];
    let expiry =
        state.card.expires_at_ms.map(|at_ms| texts.format_time(at_ms.saturating_sub(1), &zone, 0).text);
    lines.extend(expiry.map(|time| PrintoutLine::Pair(texts.t("slip-valid-until").into_owned(), time)));
    lines.extend(app.is_test_mode().then(|| PrintoutLine::Text(texts.t("test-mode-sale").into_owned())));
    Ok(Some(ReceiptPrintout { title, language, lines }))
}

/// A code is as good as cash, so only the clerk who sold it can print it, while the customer is still at the open till.
fn may_print_code(app: &App, till: TillId, receipt: &Receipt, clerk: &str) -> Result<bool, Problem> {
    let current = read_ledger(&app.replica, |ledger| ledger.till(till))?;
    let basket = read_ledger(&app.replica, |ledger| ledger.receipt_extension(till, receipt.number))?;
    let confirmed_at_ms = basket.and_then(|basket| basket.confirmed_at_ms);
    Ok(receipt.clerk == clerk
        && current.session.is_some()
        && current.sessions == receipt.session
        && is_in_print_window(receipt.at_ms, confirmed_at_ms, app.replica.now_ms()))
}

/// A terminal payment can be confirmed long after its receipt, and the card is not valid before.
fn is_in_print_window(receipt_at_ms: u64, confirmed_at_ms: Option<u64>, now_ms: u64) -> bool {
    now_ms < confirmed_at_ms.unwrap_or(receipt_at_ms) + CODE_PRINT_WINDOW_MS
}

/// Lists each card's sum of `parts`, with its current balance.
pub(super) fn card_payment_lines(
    app: &App,
    parts: &[(CardId, i64)],
    texts: Texts,
) -> Result<Vec<PrintoutLine>, Problem> {
    let mut sums = BTreeMap::<CardId, i64>::new();
    for (card, amount) in parts {
        *sums.entry(*card).or_default() += amount;
    }
    let mut lines = Vec::new();
    for (card, amount) in sums {
        let state = load_card(app, card)?;
        let label = format!("{} …{}", card_title(&state, texts), state.card.suffix());
        lines.extend([
            PrintoutLine::Pair(label, texts.money(amount, state.card.currency)),
            balance_line(&state, texts),
        ]);
    }
    Ok(lines)
}

pub(super) fn load_card(app: &App, id: CardId) -> Result<CardState, Problem> {
    read_ledger(&app.replica, |ledger| ledger.card(id, app.replica.now_ms()))?
        .ok_or_else(|| Problem::not_found("card"))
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

#[cfg(test)]
mod tests {
    use super::is_in_print_window;

    #[test]
    fn a_code_prints_for_ten_minutes_after_its_payment() {
        let minute = |count: u64| count * 60_000;
        for (confirmed_at_ms, end_ms) in [(None, minute(15)), (Some(minute(30)), minute(40))] {
            assert!(is_in_print_window(minute(5), confirmed_at_ms, end_ms - 1));
            assert!(!is_in_print_window(minute(5), confirmed_at_ms, end_ms));
        }
    }
}
