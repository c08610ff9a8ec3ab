//! The printed content of till receipts.

use marquee_ledger::office::till::{Event, Receipt, Session};
use marquee_ledger::{AccountId, TillId};
use marquee_print::slip::{Line, Slip};
use marquee_print::ticket::Sheet;
use marquee_services::office::read;
use marquee_texts::Texts;

use super::bookings::bearer;
use super::devices::devices_of;
use super::receipts::{ReceiptBody, receipt_of};
use crate::{App, Problem, printing};

/// Returns a receipt's valid tickets and its slip. A ticket handout prints only the tickets.
pub(super) fn paper(
    app: &App,
    till: TillId,
    number: u64,
    texts: Texts,
) -> Result<(Option<Sheet>, Option<Slip>), Problem> {
    let (receipt, _endorsed) = receipt_of(app, till, number)?;
    let order = receipt
        .tickets()
        .map_or(Ok(None), |order| read(&app.replica, |ledger| ledger.order_at(till.office(), order)))?;
    let tickets =
        order.map(|order| printing::sheet(app, &order, None, &bearer(&order), texts)).transpose()?;
    let tickets = tickets.filter(|sheet| !sheet.tickets.is_empty());
    if tickets.is_some() && matches!(receipt.event, Event::HandedOut { .. }) {
        return Ok((tickets, None));
    }
    Ok((tickets, Some(slip_of(app, till, &receipt, texts)?)))
}

fn slip_of(app: &App, till: TillId, receipt: &Receipt, texts: Texts) -> Result<Slip, Problem> {
    let body = ReceiptBody::of(app, till, receipt.number, texts)?;
    let venue = super::staff::venue(app, till.office())?;
    let zone = app.replica.catalog_copy().read().zone(venue.id);
    let money = |amount| texts.money(amount, receipt.currency);
    let pair = |key: &str, value: String| Line::Pair(texts.t(key).into_owned(), value);
    let title = texts.word("slip-kind", body.kind);
    let mut lines = vec![
        Line::Heading(venue.facts.name.clone()),
        Line::Text(marquee_formats::calendar::address(&venue.facts)),
        Line::Text(app.settings.cluster.seller.name.clone()),
        Line::Rule,
        Line::Heading(title.clone()),
    ];
    for (sign, traded) in [(-1, &body.returned), (1, &body.sold)] {
        let Some(traded) = traded else { continue };
        if let Some(showing) = app.selling.showing_or_draft(traded.performance_id) {
            lines.push(Line::Text(showing.event.facts.title.clone()));
            lines.push(Line::Text(texts.when(showing.performance.schedule.starts_at_ms, &zone, 0).text));
        }
        lines.push(pair("printed-booking", traded.booking_number.clone()));
        lines.extend(
            traded.places.iter().map(|place| {
                Line::Pair(format!("{} ({})", place.place, place.kind), money(sign * place.price))
            }),
        );
        let beside = traded.places.iter().map(|place| place.price).sum::<i64>() - traded.amount;
        lines.extend(
            (beside != 0)
                .then(|| pair(if beside > 0 { "slip-elsewhere" } else { "slip-owed" }, money(beside))),
        );
        lines.push(Line::Rule);
    }
    if let Event::Closed { session } = &receipt.event {
        lines.extend(closing(session, receipt.amount, texts));
    } else {
        lines.push(Line::Total(texts.t("slip-total").into_owned(), money(receipt.amount)));
    }
    lines.extend(body.tender.map(|tender| {
        Line::Pair(texts.word("slip-tender", tender), money(receipt.amount + body.change.unwrap_or(0)))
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
        Line::Text(body.note),
        Line::Rule,
        Line::Text(numbers),
        Line::Text(texts.when(receipt.at_ms, &zone, 0).text),
    ]);
    lines.extend(Some(body.clerk).filter(is_name).map(|clerk| pair("slip-clerk", clerk)));
    let unsigned = || {
        devices_of(app, till)?
            .signer
            .as_ref()
            .map(|_program| Line::Text(texts.t("slip-unsigned").into_owned()))
    };
    lines.extend(body.signature.map(Line::Code).or_else(unsigned));
    lines.retain(|line| !matches!(line, Line::Text(text) if text.is_empty()));
    Ok(Slip { title, language: texts.language().tag().to_owned(), lines })
}

fn closing(session: &Session, counted: i64, texts: Texts) -> [Line; 11] {
    let money = |amount| texts.money(amount, session.currency);
    let pair = |key: &str, value: String| Line::Pair(texts.t(key).into_owned(), value);
    [
        pair("slip-sold", texts.number(session.sold.into())),
        pair("slip-returned", texts.number(session.returned.into())),
        pair("slip-tender-card", money(session.card)),
        pair("slip-tender-invoice", money(session.invoice)),
        Line::Rule,
        pair("slip-float", money(session.float)),
        pair("slip-tender-cash", money(session.cash)),
        pair("slip-moved", money(session.moved)),
        pair("slip-expected", money(session.drawer())),
        pair("slip-counted", money(counted)),
        Line::Total(texts.t("slip-difference").into_owned(), money(counted - session.drawer())),
    ]
}
