//! The printed content of till receipts.

use marquee_ledger::office::till::{Receipt, ReceiptEvent, Session};
use marquee_ledger::{AccountId, TillId};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::PrintableBooking;
use marquee_services::office::read_ledger;
use marquee_texts::Texts;

use super::bookings::buyer_credentials;
use super::devices::configured_devices;
use super::receipts::{TillReceiptBody, load_receipt};
use crate::{App, Problem, selling::ticket_pdf};

/// Returns a receipt's valid tickets and its slip. A ticket handout prints only the tickets.
pub(super) fn build_printout(
    app: &App,
    till: TillId,
    number: u64,
    texts: Texts,
) -> Result<(Option<PrintableBooking>, Option<ReceiptPrintout>), Problem> {
    let (receipt, _endorsed) = load_receipt(app, till, number)?;
    let order = receipt.ticket_order_id().map_or(Ok(None), |order| {
        read_ledger(&app.replica, |ledger| ledger.office_order(till.office(), order))
    })?;
    let tickets = order
        .map(|order| ticket_pdf::build_ticket_sheet(app, &order, None, &buyer_credentials(&order), texts))
        .transpose()?;
    let tickets = tickets.filter(|sheet| !sheet.tickets.is_empty());
    if tickets.is_some() && matches!(receipt.event, ReceiptEvent::HandedOut { .. }) {
        return Ok((tickets, None));
    }
    Ok((tickets, Some(layout_receipt(app, till, &receipt, texts)?)))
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
    let mut lines = vec![
        PrintoutLine::Heading(venue.facts.name.clone()),
        PrintoutLine::Text(marquee_formats::calendar::format_street_address(&venue.facts)),
        PrintoutLine::Text(app.settings.cluster.seller.name.clone()),
        PrintoutLine::Rule,
        PrintoutLine::Heading(title.clone()),
    ];
    for (sign, traded) in [(-1, &body.returned), (1, &body.sold)] {
        let Some(traded) = traded else { continue };
        if let Some(showing) = app.selling.performance_details_or_draft(traded.performance_id) {
            lines.push(PrintoutLine::Text(showing.event.facts.title.clone()));
            lines.push(PrintoutLine::Text(
                texts.format_time(showing.performance.schedule.starts_at_ms, &zone, 0).text,
            ));
        }
        lines.push(pair("printed-booking", traded.booking_number.clone()));
        lines.extend(traded.places.iter().map(|place| {
            PrintoutLine::Pair(format!("{} ({})", place.place, place.kind), money(sign * place.price))
        }));
        let beside = traded.places.iter().map(|place| place.price).sum::<i64>() - traded.amount;
        lines.extend(
            (beside != 0)
                .then(|| pair(if beside > 0 { "slip-elsewhere" } else { "slip-owed" }, money(beside))),
        );
        lines.push(PrintoutLine::Rule);
    }
    if let ReceiptEvent::Closed { session } = &receipt.event {
        lines.extend(closing_summary_lines(session, receipt.amount, texts));
    } else {
        lines.push(PrintoutLine::Total(texts.t("slip-total").into_owned(), money(receipt.amount)));
    }
    lines.extend(body.tender.map(|tender| {
        PrintoutLine::Pair(
            texts.word("slip-tender", tender),
            money(receipt.amount + body.change.unwrap_or(0)),
        )
    }));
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

fn closing_summary_lines(session: &Session, counted: i64, texts: Texts) -> [PrintoutLine; 11] {
    let money = |amount| texts.money(amount, session.currency);
    let pair = |key: &str, value: String| PrintoutLine::Pair(texts.t(key).into_owned(), value);
    [
        pair("slip-sold", texts.number(session.sold.into())),
        pair("slip-returned", texts.number(session.returned.into())),
        pair("slip-tender-card", money(session.card)),
        pair("slip-tender-invoice", money(session.invoice)),
        PrintoutLine::Rule,
        pair("slip-float", money(session.float)),
        pair("slip-tender-cash", money(session.cash)),
        pair("slip-moved", money(session.moved)),
        pair("slip-expected", money(session.drawer_balance())),
        pair("slip-counted", money(counted)),
        PrintoutLine::Total(
            texts.t("slip-difference").into_owned(),
            money(counted - session.drawer_balance()),
        ),
    ]
}
