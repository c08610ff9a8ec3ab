//! The printed content of till receipts.

use marquee_ledger::office::payments::{PaymentTotals, SPLIT_METHOD};
use marquee_ledger::office::till::{Receipt, ReceiptEvent, Session};
use marquee_ledger::quote::Payout;
use marquee_ledger::{AccountId, Currency, TillId};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::PrintableBooking;
use marquee_services::office::read_ledger;
use marquee_texts::Texts;

use super::bookings::{OfficeSeat, buyer_credentials};
use super::devices::configured_devices;
use super::order_lines::ReceiptTax;
use super::receipts::{ReceiptLinesBody, ReceiptTickets, TillReceiptBody, load_receipt};
use crate::api::start_text::format_start;
use crate::{App, Problem, selling::ticket_pdf};

/// Returns a receipt's valid tickets and its slip. A ticket handout prints only the tickets, unless the slip has
/// to explain that some have new codes.
pub(super) fn build_printout(
    app: &App,
    till: TillId,
    number: u64,
    texts: Texts,
) -> Result<(Option<PrintableBooking>, Option<ReceiptPrintout>), Problem> {
    let (receipt, _endorsed) = load_receipt(app, till, number)?;
    let (mut tickets, mut has_new_codes) = (None, false);
    if let Some(ReceiptTickets { order, unchanged }) = ReceiptTickets::load(app, till, &receipt)? {
        let mut sheet = ticket_pdf::build_ticket_sheet(app, &order, None, &buyer_credentials(&order), texts)?;
        let indices = (0..=u8::MAX).filter(|index| unchanged.contains(&usize::from(*index)));
        let ids: Vec<String> = indices.map(|index| order.id.ticket(index).to_string()).collect();
        has_new_codes = sheet.tickets.iter().any(|ticket| !ids.contains(&ticket.id));
        sheet.tickets.retain(|ticket| ids.contains(&ticket.id));
        tickets = Some(sheet).filter(|sheet| !sheet.tickets.is_empty());
    }
    if tickets.is_some() && !has_new_codes && matches!(receipt.event, ReceiptEvent::HandedOut { .. }) {
        return Ok((tickets, None));
    }
    let mut slip = layout_receipt(app, till, &receipt, texts)?;
    slip.lines.extend(has_new_codes.then(|| PrintoutLine::Text(texts.t("slip-new-codes").into_owned())));
    Ok((tickets, Some(slip)))
}

/// Returns the text key and the amount of the line that explains why the amount at the till
/// differs from the tickets' price, if it does.
fn difference_line(
    app: &App,
    till: TillId,
    traded: &ReceiptLinesBody,
) -> Result<Option<(&'static str, i64)>, Problem> {
    let difference = traded.price - traded.amount;
    if difference == 0 {
        return Ok(None);
    }
    let key = match read_ledger(&app.replica, |ledger| ledger.office_order(till.office(), traded.booking_id))?
    {
        None => "slip-exchange-voided",
        Some(_) if difference < 0 => "slip-owed",
        Some(order) if order.payout() == Payout::BankTransfer => "slip-invoice-settled",
        Some(_) => "slip-elsewhere",
    };
    Ok(Some((key, difference)))
}

/// Names the seller of a receipt's tickets. A return and a sale on one receipt can have two.
fn seller_names(app: &App, till: TillId, receipt: &Receipt) -> Result<String, Problem> {
    let mut names = Vec::new();
    if let ReceiptEvent::Traded { sold, returned, .. } = &receipt.event {
        for traded in returned.iter().chain(sold) {
            let order = read_ledger(&app.replica, |ledger| ledger.office_order(till.office(), traded.order))?;
            if let Some(details) = app.selling.performance_details_or_draft(traded.performance) {
                names.push(app.selling.legal_seller(&details, order.as_ref()).name);
            }
        }
    }
    names.dedup();
    Ok(if names.is_empty() { app.settings().cluster.seller.name.clone() } else { names.join(", ") })
}

fn layout_receipt(
    app: &App,
    till: TillId,
    receipt: &Receipt,
    texts: Texts,
) -> Result<ReceiptPrintout, Problem> {
    let body = TillReceiptBody::load(app, till, receipt.number, texts)?;
    let venue = super::staff::office_venue(app, till.office())?;
    let zone = app.replica.catalog_cache().read().time_zone(venue.id);
    let money = |amount| texts.money(amount, receipt.currency);
    let pair = |key: &str, value: String| PrintoutLine::Pair(texts.t(key).into_owned(), value);
    let title = texts.word("slip-kind", body.kind);
    let sellers = Some(seller_names(app, till, receipt)?).filter(|names| *names != venue.facts.name);
    let mut lines = vec![
        PrintoutLine::Heading(venue.facts.name.clone()),
        PrintoutLine::Text(marquee_formats::calendar::format_street_address(&venue.facts)),
        PrintoutLine::Text(sellers.unwrap_or_default()),
        PrintoutLine::Rule,
        PrintoutLine::Heading(title.clone()),
    ];
    if app.is_test_mode() {
        lines.push(PrintoutLine::Text(format!("{} {}", texts.t("test-mode"), texts.t("test-mode-text"))));
    }
    for (sign, traded) in [(-1, &body.returned), (1, &body.sold)] {
        let Some(traded) = traded else { continue };
        if let Some(showing) = app.selling.performance_details_or_draft(traded.performance_id) {
            lines.push(PrintoutLine::Text(showing.event.facts.title.clone()));
            lines.push(PrintoutLine::Text(
                format_start(texts, showing.performance.schedule.starts_at_ms, &zone, 0).text,
            ));
        }
        lines.push(pair("printed-booking", traded.booking_number.clone()));
        lines.extend(item_lines(traded, sign, receipt.currency, texts));
        lines.extend(difference_line(app, till, traded)?.map(|(key, amount)| pair(key, money(amount))));
        lines.extend((traded.used > 0).then(|| pair("slip-used", traded.used.to_string())));
        lines.extend(tax_lines(&traded.tax, sign, receipt.currency, texts));
        lines.push(PrintoutLine::Rule);
    }
    let PaymentTotals { cash, card, rounding } = receipt.payment_totals();
    if let ReceiptEvent::Closed { session } = &receipt.event {
        lines.extend(closing_tax_lines(session, &body.tax, texts));
        lines.extend(closing_summary_lines(session, body.resellers, receipt.amount, texts));
    } else {
        lines.push(PrintoutLine::Total(texts.t("slip-total").into_owned(), money(receipt.amount)));
    }
    lines.extend((rounding != 0).then(|| pair("slip-rounding", money(rounding))));
    let extra_cash = rounding + body.change.unwrap_or(0);
    match body.tender {
        Some(SPLIT_METHOD) => {
            lines.extend([
                pair("slip-tender-card", money(card)),
                pair("slip-tender-cash", money(cash + extra_cash)),
            ]);
        }
        Some(tender) => lines
            .push(PrintoutLine::Pair(texts.word("slip-tender", tender), money(receipt.amount + extra_cash))),
        None => {}
    }
    lines.extend(body.change.map(|change| pair("slip-change", money(change))));
    // Omit account ids, which mean nothing to a customer.
    let is_name = |who: &String| who.parse::<AccountId>().is_err();
    lines.extend(body.card_approval.filter(is_name).map(|approval| pair("slip-approval", approval)));
    let numbers = texts.with3(
        "slip-numbers",
        ("till", till.number()),
        ("session", receipt.session),
        ("receipt", receipt.number),
    );
    lines.extend([
        PrintoutLine::Text(body.note),
        PrintoutLine::Rule,
        PrintoutLine::Text(numbers),
        PrintoutLine::Text(texts.format_time(receipt.at_ms, &zone, 0).text),
    ]);
    lines.extend(Some(body.clerk).filter(is_name).map(|clerk| pair("slip-clerk", clerk)));
    let unsigned = || {
        configured_devices(app, till)?
            .signer
            .as_ref()
            .map(|_program| PrintoutLine::Text(texts.t("slip-unsigned").into_owned()))
    };
    lines.extend(body.signature.map(PrintoutLine::Code).or_else(unsigned));
    lines.retain(|line| !matches!(line, PrintoutLine::Text(text) if text.is_empty()));
    Ok(ReceiptPrintout { title, language: texts.language().tag().to_owned(), lines })
}

/// Lists the order lines with their discounts, or only the tickets if the order has no lines. `sign` is -1 for a return.
fn item_lines(traded: &ReceiptLinesBody, sign: i64, currency: Currency, texts: Texts) -> Vec<PrintoutLine> {
    let pair = |label: String, amount: i64| PrintoutLine::Pair(label, texts.money(sign * amount, currency));
    let seat_label = |seat: &OfficeSeat| format!("{} ({})", seat.place, seat.kind);
    if traded.items.is_empty() {
        return traded.places.iter().map(|seat| pair(seat_label(seat), seat.price)).collect();
    }
    let mut lines = Vec::new();
    for item in &traded.items {
        let seat = item.ticket.filter(|_index| item.is_ticket()).and_then(|index| traded.places.get(index));
        let label = match seat {
            Some(seat) => seat_label(seat),
            None if item.quantity > 1 => format!("{} x {}", item.quantity, item.name),
            None => item.name.clone(),
        };
        lines.push(pair(label, item.list_price));
        if item.discount != 0 {
            let name = if seat.is_some() { item.name.as_str() } else { "" };
            lines.push(pair(
                format!("{} {name}", texts.t("slip-discount")).trim_end().to_owned(),
                -item.discount,
            ));
        }
    }
    lines
}

fn tax_lines(rows: &[ReceiptTax], sign: i64, currency: Currency, texts: Texts) -> Vec<PrintoutLine> {
    let pair = |label: String, amount: i64| PrintoutLine::Pair(label, texts.money(sign * amount, currency));
    let mut lines = Vec::from_iter((!rows.is_empty()).then_some(PrintoutLine::Rule));
    for row in rows {
        let Some(rate) = &row.rate_percent else {
            lines.push(pair(texts.t("slip-untaxed").into_owned(), row.net));
            continue;
        };
        // The cast is safe, because a rate has at most four decimals.
        let decimals = rate.split_once('.').map_or(0, |(_whole, decimals)| decimals.len() as u8);
        let rate = texts.decimal(rate.parse().unwrap_or_default(), decimals);
        lines.push(pair(texts.with("slip-net", "rate", &rate), row.net));
        lines.push(pair(texts.with("slip-tax", "rate", &rate), row.tax));
    }
    lines
}

/// Lists a session's takings by tax rate. Takings whose tax was not recorded, as for old orders, get a line of
/// their own, so that the lines sum to the session's sales.
fn closing_tax_lines(session: &Session, rows: &[ReceiptTax], texts: Texts) -> Vec<PrintoutLine> {
    let mut lines = tax_lines(rows, 1, session.currency, texts);
    if !rows.is_empty() {
        let rest = session.cash + session.card + session.invoice
            - rows.iter().map(|row| row.net + row.tax).sum::<i64>();
        let other = || {
            PrintoutLine::Pair(
                texts.t("slip-without-lines").into_owned(),
                texts.money(rest, session.currency),
            )
        };
        lines.extend((rest != 0).then(other));
        lines.push(PrintoutLine::Rule);
    }
    lines
}

fn closing_summary_lines(
    session: &Session,
    resellers: Option<i64>,
    counted: i64,
    texts: Texts,
) -> Vec<PrintoutLine> {
    let money = |amount| texts.money(amount, session.currency);
    let pair = |key: &str, value: String| PrintoutLine::Pair(texts.t(key).into_owned(), value);
    let mut lines = vec![
        pair("slip-sold", texts.number(session.sold.into())),
        pair("slip-returned", texts.number(session.returned.into())),
        pair("slip-tender-card", money(session.card)),
        pair("slip-tender-invoice", money(session.invoice - resellers.unwrap_or(0))),
    ];
    lines.extend(resellers.map(|amount| pair("slip-resellers", money(amount))));
    lines.extend([
        PrintoutLine::Rule,
        pair("slip-float", money(session.float)),
        pair("slip-tender-cash", money(session.cash)),
    ]);
    lines.extend((session.cash_increment > 1).then(|| pair("slip-rounding", money(session.rounding))));
    lines.extend([
        pair("slip-moved", money(session.moved)),
        pair("slip-expected", money(session.drawer_balance())),
        pair("slip-counted", money(counted)),
        PrintoutLine::Total(
            texts.t("slip-difference").into_owned(),
            money(counted - session.drawer_balance()),
        ),
    ]);
    lines
}
