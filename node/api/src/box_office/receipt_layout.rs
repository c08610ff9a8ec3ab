//! The printed content of till receipts.

use marquee_http::App;
use marquee_ledger::box_office::payments::{PaymentTotals, SPLIT_METHOD};
use marquee_ledger::box_office::till::{Receipt, ReceiptEvent, Session, Tender};
use marquee_ledger::gift_cards::CardState;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::{AccountId, Currency, Order};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::PrintableBooking;
use marquee_services::NodeServices as _;
use marquee_services::box_office::staff_access::require_venue;
use marquee_services::box_office::staff_orders::buyer_credentials;
use marquee_services::box_office::tills::printouts::{PrintedItem, Printout};
use marquee_services::box_office::tills::receipts::ReceiptTickets;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::catalog::start_text::format_start;
use marquee_views::tickets::pdf;

use super::bookings::OfficeSeat;
use super::order_lines::{ReceiptItem, ReceiptTax};
use super::receipts::{ReceiptLinesBody, TillBasketBody, TillReceiptBody};
use super::vouchers::{card_payment_lines, card_voucher, move_subscription_tickets};

/// Returns a receipt's valid tickets and its slip. A ticket handout prints only the tickets, unless the slip has
/// to explain that some have new codes. A basket prints with its vouchers.
pub(super) fn build_printout(
    app: &App,
    printout: &Printout,
    texts: Texts,
) -> Result<(Vec<PrintableBooking>, Vec<ReceiptPrintout>), Problem> {
    let is_handout = matches!(printout.receipt.receipt.event, ReceiptEvent::HandedOut { .. });
    let mut sheets = Vec::new();
    let mut slips = Vec::new();
    let mut has_new_codes = false;
    for item in &printout.items {
        let (ReceiptTickets { order, unchanged }, barcodes) = match item {
            PrintedItem::Tickets(tickets, barcodes) => (&**tickets, barcodes),
            PrintedItem::Voucher(card, code) => {
                slips.push(card_voucher(app, printout.receipt.till, card, code.as_deref(), texts)?);
                continue;
            }
        };
        let mut sheet = pdf::build_ticket_sheet(
            app,
            order,
            RemoteRecords::none(),
            None,
            &buyer_credentials(order),
            texts,
        )?;
        let indices = (0..=u8::MAX).filter(|index| unchanged.contains(&usize::from(*index)));
        let ids: Vec<String> = indices.map(|index| order.id.ticket(index).to_string()).collect();
        has_new_codes |= sheet.tickets.iter().any(|ticket| !ids.contains(&ticket.id));
        sheet.tickets.retain(|ticket| ids.contains(&ticket.id));
        move_subscription_tickets(order, barcodes, &mut sheet, &mut slips);
        sheets.extend(Some(sheet).filter(|sheet| !sheet.tickets.is_empty()));
    }
    if !sheets.is_empty() && !has_new_codes && is_handout {
        return Ok((sheets, slips));
    }
    let mut slip = layout_receipt(app, printout, texts)?;
    slip.lines.extend(has_new_codes.then(|| PrintoutLine::Text(texts.t("slip-new-codes").into_owned())));
    slips.push(slip);
    Ok((sheets, slips))
}

/// Returns the text key and the amount of the line that explains why the amount at the till
/// differs from the tickets' price, if it does.
fn difference_line(order: Option<&Order>, transacted: &ReceiptLinesBody) -> Option<(&'static str, i64)> {
    let difference = transacted.price - transacted.amount - transacted.by_cards;
    let key = match order {
        None => "slip-exchange-voided",
        Some(_) if difference < 0 => "slip-owed",
        Some(order) if order.payout() == Payout::BankTransfer => "slip-invoice-settled",
        Some(_) => "slip-elsewhere",
    };
    (difference != 0).then_some((key, difference))
}

/// Returns the seller's text for a donation among the sold items.
fn donation_note_lines(app: &App, order: Option<&Order>, sold: &ReceiptLinesBody) -> Vec<PrintoutLine> {
    let order = order.filter(|_order| sold.items.iter().any(ReceiptItem::is_donation));
    let note = order.map(|order| app.selling.donation_note(order)).unwrap_or_default();
    note.lines().map(|line| PrintoutLine::Text(line.to_owned())).collect()
}

/// Names the seller of a receipt's tickets. A return and a sale on one receipt can have two.
fn seller_names(app: &App, printout: &Printout) -> String {
    let mut names = Vec::new();
    if let ReceiptEvent::Transacted { sold, returned, .. } = &printout.receipt.receipt.event {
        for transacted in returned.iter().chain(sold) {
            let order = printout.orders.get(&transacted.order);
            if let Some(details) = app.selling.performance_details_or_draft(transacted.performance) {
                names.push(app.selling.legal_seller(&details, order).name);
            }
        }
    }
    names.dedup();
    if names.is_empty() { app.settings().cluster.seller.name.clone() } else { names.join(", ") }
}

fn layout_receipt(app: &App, printout: &Printout, texts: Texts) -> Result<ReceiptPrintout, Problem> {
    let till = printout.receipt.till;
    let receipt = &printout.receipt.receipt;
    let body = TillReceiptBody::new(app, &printout.receipt, texts)?;
    let venue = require_venue(&app.replica, till.office())?;
    let zone = app.replica.catalog_cache().read().time_zone(venue.id);
    let money = |amount| texts.money(amount, receipt.currency);
    let pair = |key: &str, value: String| PrintoutLine::Pair(texts.t(key).into_owned(), value);
    let title = texts.word("slip-kind", body.kind);
    let sellers = Some(seller_names(app, printout)).filter(|names| *names != venue.facts.name);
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
    let parts: Vec<(i64, &ReceiptLinesBody)> = match &body.basket {
        Some(basket) => {
            basket.parts.iter().map(|part| (if body.sold.is_some() { 1 } else { -1 }, part)).collect()
        }
        None => body
            .returned
            .iter()
            .map(|part| (-1, part))
            .chain(body.sold.iter().map(|part| (1, part)))
            .collect(),
    };
    let is_comp = matches!(receipt.event, ReceiptEvent::Transacted { tender: Tender::Free { .. }, .. });
    for (sign, transacted) in parts {
        if let Some(showing) = app.selling.performance_details_or_draft(transacted.performance_id)
            && !showing.is_undated()
        {
            lines.push(PrintoutLine::Text(showing.event.facts.title.clone()));
            lines.push(PrintoutLine::Text(
                format_start(texts, showing.performance.schedule.starts_at_ms, &zone, 0).text,
            ));
        }
        lines.push(pair("printed-booking", transacted.booking_number.clone()));
        lines.extend(item_lines(transacted, sign, is_comp, receipt.currency, texts));
        let order = printout.orders.get(&transacted.booking_id);
        if sign > 0 {
            lines.extend(donation_note_lines(app, order, transacted));
        }
        lines.extend(difference_line(order, transacted).map(|(key, amount)| pair(key, money(amount))));
        lines.extend((transacted.used > 0).then(|| pair("slip-used", transacted.used.to_string())));
        lines.extend(tax_lines(&transacted.tax, sign, receipt.currency, texts));
        lines.push(PrintoutLine::Rule);
    }
    if let ReceiptEvent::Closed { session } = &receipt.event {
        lines.extend(closing_tax_lines(session, &body, texts));
        lines.extend(closing_summary_lines(session, &body, receipt.amount, texts));
    } else {
        lines.extend(payment_lines(receipt, &body, &printout.balances, texts));
    }
    lines.extend(body.change.map(|change| pair("slip-change", money(change))));
    // Omit account ids, which mean nothing to a customer.
    let is_name = |who: &String| who.parse::<AccountId>().is_err();
    lines.extend(body.card_approval.filter(is_name).map(|approval| pair("slip-approval", approval)));
    let first =
        body.basket.as_ref().map(|basket| basket.first_receipt).filter(|first| *first < receipt.number);
    let receipts =
        first.map_or_else(|| receipt.number.to_string(), |first| format!("{first}–{}", receipt.number));
    let numbers = texts.with3(
        "slip-numbers",
        ("till", till.number()),
        ("session", receipt.session),
        ("receipt", &receipts),
    );
    lines.extend([
        PrintoutLine::Text(body.note),
        PrintoutLine::Rule,
        PrintoutLine::Text(numbers),
        PrintoutLine::Text(texts.format_time(receipt.at_ms, &zone, 0).text),
    ]);
    lines.extend(Some(body.clerk).filter(is_name).map(|clerk| pair("slip-clerk", clerk)));
    let unsigned = || {
        app.till_devices(till)?
            .signer
            .as_ref()
            .map(|_program| PrintoutLine::Text(texts.t("slip-unsigned").into_owned()))
    };
    lines.extend(body.basket.into_iter().flat_map(|basket| basket.signatures).map(PrintoutLine::Code));
    lines.extend(body.signature.map(PrintoutLine::Code).or_else(unsigned));
    lines.retain(|line| !matches!(line, PrintoutLine::Text(text) if text.is_empty()));
    Ok(ReceiptPrintout { title, language: texts.tag().to_owned(), lines })
}

/// Lists the total of a receipt or its basket, and the means of payment.
fn payment_lines(
    receipt: &Receipt,
    body: &TillReceiptBody,
    balances: &[CardState],
    texts: Texts,
) -> Vec<PrintoutLine> {
    let (amount, totals, tender, cards) = match body.basket {
        Some(TillBasketBody { amount, cash, card, rounding, tender, ref cards, .. }) => {
            (amount, PaymentTotals { cash, card, rounding }, Some(tender), cards)
        }
        None => (receipt.amount, receipt.payment_totals(), body.tender, &body.cards),
    };
    let money = |amount| texts.money(amount, receipt.currency);
    let paid = |method: &str, amount| PrintoutLine::Pair(texts.word("slip-tender", method), money(amount));
    let total = amount + cards.iter().map(|part| part.1).sum::<i64>();
    let mut lines = vec![PrintoutLine::Total(texts.t("slip-total").into_owned(), money(total))];
    lines.extend(card_payment_lines(balances, cards, texts));
    if totals.rounding != 0 {
        lines.push(PrintoutLine::Pair(texts.t("slip-rounding").into_owned(), money(totals.rounding)));
    }
    let extra_cash = totals.rounding + body.change.unwrap_or(0);
    match tender.filter(|_tender| amount != 0 || cards.is_empty()) {
        Some(SPLIT_METHOD) => {
            lines.extend([paid("card", totals.card), paid("cash", totals.cash + extra_cash)])
        }
        Some(tender) => lines.push(paid(tender, amount + extra_cash)),
        None => {}
    }
    lines
}

/// Lists the order lines with their discounts, or only the tickets if the order has no lines. `sign` is -1 for a return.
fn item_lines(
    transacted: &ReceiptLinesBody,
    sign: i64,
    is_comp: bool,
    currency: Currency,
    texts: Texts,
) -> Vec<PrintoutLine> {
    let pair = |label: String, amount: i64| PrintoutLine::Pair(label, texts.money(sign * amount, currency));
    let seat_label = |seat: &OfficeSeat| {
        if seat.kind.is_empty() { seat.place.clone() } else { format!("{} ({})", seat.place, seat.kind) }
    };
    if transacted.items.is_empty() {
        return transacted.places.iter().map(|seat| pair(seat_label(seat), seat.price)).collect();
    }
    let mut lines = Vec::new();
    for item in &transacted.items {
        let seat =
            item.ticket.filter(|_index| item.is_ticket()).and_then(|index| transacted.places.get(index));
        let label = match seat {
            Some(seat) => seat_label(seat),
            None if item.is_donation() => texts.with("summary-donation", "name", &item.name),
            None if item.quantity > 1 => format!("{} x {}", item.quantity, item.name),
            None => item.name.clone(),
        };
        lines.push(pair(label, item.list_price));
        if item.discount != 0 {
            // A comp can be named after a price tier, which is not the reason for its discount.
            let name = if seat.is_some() && !is_comp { item.name.as_str() } else { "" };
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
fn closing_tax_lines(session: &Session, body: &TillReceiptBody, texts: Texts) -> Vec<PrintoutLine> {
    let rows = &body.tax;
    let mut lines = tax_lines(rows, 1, session.currency, texts);
    if !rows.is_empty() {
        let rest = session.cash + session.card + session.invoice + body.gift_cards.unwrap_or(0)
            - body.gift_cards_sold.unwrap_or(0)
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
    body: &TillReceiptBody,
    counted: i64,
    texts: Texts,
) -> Vec<PrintoutLine> {
    let money = |amount| texts.money(amount, session.currency);
    let pair = |key: &str, value: String| PrintoutLine::Pair(texts.t(key).into_owned(), value);
    let mut lines = Vec::from_iter(body.gift_cards_sold.map(|amount| pair("till-cards-sold", money(amount))));
    lines.extend([
        pair("slip-sold", texts.number(session.sold.into())),
        pair("slip-returned", texts.number(session.returned.into())),
    ]);
    if let Some(back) = &body.reversals {
        let sums = [
            ("till-sum-voided", back.voided),
            ("till-sum-returned", back.returned),
            ("till-sum-returned-cards", back.returned_cards),
            ("till-sum-paid-out", back.paid_out),
        ];
        lines.extend(sums.into_iter().filter(|sum| sum.1 != 0).map(|(key, amount)| pair(key, money(amount))));
    }
    lines.extend([
        pair("slip-tender-card", money(session.card)),
        pair("slip-tender-invoice", money(session.invoice - body.resellers.unwrap_or(0))),
    ]);
    lines.extend(body.gift_cards.map(|amount| pair("till-sum-gift-cards", money(amount))));
    lines.extend(body.resellers.map(|amount| pair("slip-resellers", money(amount))));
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
