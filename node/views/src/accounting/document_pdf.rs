//! Receipts, invoices and credit notes as PDF. A PDF depends only on the stored document and on test mode.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use jiff::tz::TimeZone;
use marquee_ledger::BookingNumber;
use marquee_ledger::accounting::documents::{
    Document, DocumentDetails, DocumentItem, DocumentKind, DocumentLine, TaxDescription, TicketLabel,
};
use marquee_ledger::pricing::Percent;
use marquee_print::receipt::PrintoutLine::{Heading, Pair, Rule, Text, Total};
use marquee_print::receipt::{PrintoutLine, ReceiptPrintout};
use marquee_services::problem::{Problem, kinds};
use marquee_texts::{FormattedTime, Language, Texts};

use crate::tickets::pdf::run_render_job;

/// Renders a document as its buyer downloads it. `is_test` adds the heading of test mode.
///
/// # Errors
/// If rendering fails.
pub async fn render_with_details(
    document: &Document,
    details: Option<&DocumentDetails>,
    is_test: bool,
) -> Result<Vec<u8>, Problem> {
    let printout = build_printout(document, details, is_test);
    run_render_job(move || marquee_print::invoice::render_pdf(&printout)).await
}

/// Renders documents into one file, whose title is in the language of the first.
pub(crate) async fn render_joined(
    documents: &[(Document, Option<DocumentDetails>)],
    is_test: bool,
) -> Result<Vec<u8>, Problem> {
    let first = documents.first().ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let title = document_texts(&first.0).t("invoicing-title").into_owned();
    let printouts: Vec<ReceiptPrintout> = documents
        .iter()
        .map(|(document, details)| build_printout(document, details.as_ref(), is_test))
        .collect();
    run_render_job(move || marquee_print::invoice::render_joined_pdf(&title, &printouts)).await
}

fn build_printout(document: &Document, details: Option<&DocumentDetails>, is_test: bool) -> ReceiptPrintout {
    let mut printout = lay_out(document, details);
    if is_test {
        printout.lines.insert(0, Heading(document_texts(document).t("test-mode-sale").into_owned()));
    }
    printout
}

/// Returns the name of a document's file, such as `invoice-7-1-2027-00012.pdf`.
#[must_use]
pub fn document_file_name(document: &Document) -> String {
    format!("{}-{}.pdf", document.kind.as_str().replace('_', "-"), document.number)
}

/// Returns a document's type and number, such as "Invoice 7-1-2027-00012".
#[must_use]
pub fn document_title(texts: Texts, document: &Document) -> String {
    format!("{} {}", texts.word("invoicing-kind", document.kind.as_str()), document.number)
}

/// Formats a document's date of issue.
#[must_use]
pub fn format_issue_date(texts: Texts, document: &Document) -> String {
    local_time(texts, document.issued_at_ms, document.heading.utc_offset_s).date
}

/// Shifts a time by a stored UTC offset, so that formatting it in UTC shows the venue's local time.
#[must_use]
pub(crate) fn shift_to_local_ms(at_ms: u64, utc_offset_s: i32) -> u64 {
    at_ms.saturating_add_signed(i64::from(utc_offset_s) * 1_000)
}

/// Renders a document as a PDF response that the browser shows inline and does not cache.
pub(crate) async fn document_response(
    document: &Document,
    details: Option<&DocumentDetails>,
    is_test: bool,
) -> Result<Response, Problem> {
    let headers = [
        (header::CONTENT_TYPE, "application/pdf".to_owned()),
        (header::CONTENT_DISPOSITION, format!("inline; filename=\"{}\"", document_file_name(document))),
        (header::CACHE_CONTROL, "private, no-store".to_owned()),
    ];
    Ok((headers, render_with_details(document, details, is_test).await?).into_response())
}

fn document_texts(document: &Document) -> Texts {
    Texts::for_language(Language::by_tag(&document.heading.language).unwrap_or(Language::English))
}

fn lay_out(document: &Document, details: Option<&DocumentDetails>) -> ReceiptPrintout {
    let heading = &document.heading;
    let texts = document_texts(document);
    let title = document_title(texts, document);
    let mut lines = vec![Total(heading.seller.clone(), String::new())];
    lines.extend(text_lines(&heading.street_address));
    if !heading.tax_number.is_empty() {
        lines.push(Text(texts.with("brand-tax-number", "number", &heading.tax_number)));
    }
    if document.is_redacted {
        lines.extend([Rule, Text(texts.t("invoicing-redacted").into_owned())]);
    } else if !document.recipient.is_empty() {
        lines.extend([Rule, Text(texts.t("invoicing-recipient").into_owned())]);
        lines.extend(text_lines(&document.recipient));
    }
    let supplied = local_time(texts, document.supplied_at_ms, heading.supply_utc_offset_s);
    lines.extend([
        Rule,
        Heading(title.clone()),
        labeled(texts, "invoicing-issued", format_issue_date(texts, document)),
        labeled(texts, "invoicing-supplied", format!("{}, {}", supplied.date, supplied.time)),
        labeled(texts, "booking-number", BookingNumber::from(document.order).to_string()),
    ]);
    lines.extend(document.refers_to.map(|number| labeled(texts, "invoicing-refers-to", number.to_string())));
    lines.extend([Rule, Text(heading.event.clone()), Text(heading.venue.clone()), Rule]);
    lines.extend(amount_lines(texts, document, details));
    if document.kind != DocumentKind::CreditNote {
        lines.extend(payment_lines(texts, document, details));
    }
    if let Some(details) = details.filter(|details| !details.note.is_empty()) {
        lines.push(Rule);
        lines.extend(text_lines(&details.note));
    }
    ReceiptPrintout { title, language: texts.tag().to_owned(), lines }
}

fn amount_lines(texts: Texts, document: &Document, details: Option<&DocumentDetails>) -> Vec<PrintoutLine> {
    let money = |amount| texts.money(amount, document.currency);
    let describe = |rate: Option<Percent>| {
        details.and_then(|details| TaxDescription::find(&details.taxes, rate)).cloned().unwrap_or_default()
    };
    let mut lines = Vec::new();
    for group in group_lines(&document.lines) {
        let line = group[0];
        if let Some(details) = details.filter(|details| details.donation_position == Some(line.position))
            && let DocumentItem::Extra { name, .. } = &line.item
        {
            let amount: i64 = group.iter().map(|line| line.net).sum();
            lines.push(Pair(texts.with("summary-donation", "name", name), money(amount)));
            // The seller's text acknowledges a gift, so a refund omits it.
            if amount > 0 {
                lines.extend(text_lines(&details.donation_note));
            }
            continue;
        }
        let mut words = describe_item(texts, &line.item, group.len());
        if let Some(rate) = line.tax_rate {
            words = format!("{words} ({})", tax_label(texts, &describe(line.tax_rate).name, rate));
        }
        lines.push(Pair(words, money(group.iter().map(|line| line.net + line.tax).sum::<i64>())));
        let seats: Vec<String> = group.iter().filter_map(|line| describe_seat(texts, &line.item)).collect();
        if seats.len() > 1 {
            lines.push(Text(seats.join("; ")));
        }
        if details.is_some() && document.is_tax_recorded {
            lines.push(Text(texts.with("invoicing-unit-price", "amount", money(net_unit_price(line)))));
        }
    }
    lines.push(Rule);
    for total in document.tax_totals() {
        let description = describe(total.rate);
        match total.rate {
            Some(rate) => {
                lines.push(Pair(
                    texts.with("invoicing-net", "rate", format_rate(texts, rate)),
                    money(total.net),
                ));
                let parts = description.itemize(rate, total.tax);
                lines.extend(
                    parts.into_iter().map(|(name, rate, tax)| Pair(tax_label(texts, name, rate), money(tax))),
                );
            }
            None if document.is_tax_recorded => {
                lines.push(labeled(texts, "invoicing-untaxed", money(total.net)))
            }
            None => lines.push(Text(texts.t("invoicing-tax-not-recorded").into_owned())),
        }
        lines.extend(text_lines(&description.exemption));
    }
    lines.push(Total(texts.t("total").into_owned(), money(document.total())));
    lines
}

/// Groups the lines that differ only in their seat, in the order of their first occurrence.
fn group_lines(lines: &[DocumentLine]) -> Vec<Vec<&DocumentLine>> {
    let is_equal = |first: &DocumentLine, second: &DocumentLine| {
        let is_same_item = match (&first.item, &second.item) {
            (DocumentItem::Ticket(first), DocumentItem::Ticket(second)) => {
                first.concession == second.concession && first.section == second.section
            }
            (first, second) => first == second,
        };
        is_same_item && (first.tax_rate, first.net, first.tax) == (second.tax_rate, second.net, second.tax)
    };
    let mut groups: Vec<Vec<&DocumentLine>> = Vec::new();
    for line in lines {
        match groups.iter_mut().find(|group| is_equal(group[0], line)) {
            Some(group) => group.push(line),
            None => groups.push(vec![line]),
        }
    }
    groups
}

/// Returns the price of one unit after discounts and without tax, rounded to a minor unit.
fn net_unit_price(line: &DocumentLine) -> i64 {
    let DocumentItem::Extra { quantity, .. } = &line.item else { return line.net };
    let quantity = i64::from(*quantity).max(1);
    (line.net + line.net.signum() * (quantity / 2)) / quantity
}

fn tax_label(texts: Texts, name: &str, rate: Percent) -> String {
    match name {
        "" => texts.with("invoicing-tax", "rate", format_rate(texts, rate)),
        name => texts.with2("invoicing-named-tax", "rate", format_rate(texts, rate), "name", name),
    }
}

fn payment_lines(texts: Texts, document: &Document, details: Option<&DocumentDetails>) -> Vec<PrintoutLine> {
    let payment = &document.payment;
    let tenders = details.into_iter().flat_map(|details| &details.tenders);
    let mut methods: Vec<String> =
        tenders.map(|tender| texts.word("invoicing-tender", tender.name())).collect();
    if methods.is_empty() {
        methods.push(texts.word("invoicing-method", payment.method.as_str()));
    }
    let mut lines = vec![Rule, labeled(texts, "payment", methods.join(", "))];
    if let Some((paid, whole)) = details.and_then(|details| details.card_part) {
        let paid = texts.money(paid, document.currency);
        lines.push(Text(if whole == document.total() {
            texts.with("cards-paid", "amount", paid)
        } else {
            texts.with2("cards-paid-of", "amount", paid, "total", texts.money(whole, document.currency))
        }));
    }
    if let Some((at_ms, offset_s)) = details.and_then(|details| details.paid_at) {
        lines.push(labeled(texts, "invoicing-paid", local_time(texts, at_ms, offset_s).date));
    }
    if payment.amount_due == 0 {
        lines.push(Text(texts.t("invoicing-nothing-due").into_owned()));
        return lines;
    }
    lines.push(Total(
        texts.t("invoicing-due").into_owned(),
        texts.money(payment.amount_due, document.currency),
    ));
    let offset_s = details.map_or(document.heading.utc_offset_s, |details| details.due_utc_offset_s);
    let due = payment.due_at_ms.map(|at_ms| local_time(texts, at_ms, offset_s).date);
    lines.extend(due.map(|date| labeled(texts, "invoicing-due-date", date)));
    let payer = details.and_then(|details| details.payer).unwrap_or(document.order);
    lines.push(labeled(texts, "invoicing-reference", BookingNumber::from(payer).to_string()));
    lines.extend(text_lines(&payment.bank_details));
    lines
}

fn describe_seat(texts: Texts, item: &DocumentItem) -> Option<String> {
    let DocumentItem::Ticket(TicketLabel { row, seat, .. }) = item else { return None };
    (!seat.is_empty()).then(|| texts.with2("invoicing-seat", "row", row, "seat", seat))
}

/// Describes `count` equal lines. Only a single ticket's description includes its seat.
fn describe_item(texts: Texts, item: &DocumentItem, count: usize) -> String {
    match item {
        // Only a gift card or pass has no ticket type.
        DocumentItem::Ticket(TicketLabel { concession, section, .. }) if concession.is_empty() => {
            format!("{count} × {section}")
        }
        DocumentItem::Ticket(TicketLabel { concession, section, .. }) => {
            let mut parts = vec![texts.word("concession", concession), section.clone()];
            if count == 1 {
                parts.extend(describe_seat(texts, item));
            }
            parts.retain(|part| !part.is_empty());
            format!("{count} × {}", texts.with("invoicing-ticket", "details", parts.join(", ")))
        }
        DocumentItem::Extra { name, quantity } => format!("{} × {name}", count * usize::from(*quantity)),
        DocumentItem::Retained => texts.t("invoicing-retained").into_owned(),
        DocumentItem::Goodwill => texts.t("invoicing-goodwill").into_owned(),
    }
}

fn format_rate(texts: Texts, rate: Percent) -> String {
    match texts.language() {
        Language::English => rate.to_string(),
        Language::German | Language::Spanish => rate.to_string().replace('.', ","),
    }
}

fn labeled(texts: Texts, key: &str, value: String) -> PrintoutLine {
    Pair(texts.t(key).into_owned(), value)
}

fn text_lines(text: &str) -> Vec<PrintoutLine> {
    text.lines().filter(|line| !line.trim().is_empty()).map(|line| Text(line.to_owned())).collect()
}

/// The result's date always has the year. Its zone is meaningless.
fn local_time(texts: Texts, at_ms: u64, utc_offset_s: i32) -> FormattedTime {
    texts.format_time(shift_to_local_ms(at_ms, utc_offset_s), &TimeZone::UTC, 0)
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use marquee_ledger::accounting::documents::{DocumentHeading, DocumentPayment, DocumentPaymentMethod};
    use marquee_ledger::money::Tender;
    use marquee_ledger::{OrderId, OrganizationId};

    use super::*;

    const TAX_RATE: Option<Percent> = Some(Percent(149_750));
    const WINTER_OFFSET_S: i32 = 3_600;
    const SUMMER_OFFSET_S: i32 = 7_200;

    fn unix_ms(time: &str) -> u64 {
        time.parse::<Timestamp>().unwrap().as_millisecond().unsigned_abs()
    }

    /// Each time of the invoice and its details is just after midnight at the venue, and on the previous day in UTC.
    fn invoice() -> Document {
        let [concession, section, row, seat] = ["adult", "Stalls", "A", "1"].map(str::to_owned);
        let ticket = DocumentItem::Ticket(TicketLabel { concession, section, row, seat });
        let programs = DocumentItem::Extra { name: "Program".to_owned(), quantity: 3 };
        Document {
            number: "7-1-2027-00012".parse().unwrap(),
            kind: DocumentKind::Invoice,
            order: OrderId::from_parts(0, 7, 1),
            issued_at_ms: unix_ms("2026-12-31T23:30:00Z"),
            refers_to: None,
            heading: DocumentHeading {
                organization: OrganizationId(1),
                seller: "Riverside Ltd".to_owned(),
                street_address: "Mill Lane 4".to_owned(),
                tax_number: "DE1".to_owned(),
                event: "Hamlet".to_owned(),
                venue: "Globe, Berlin".to_owned(),
                language: "en".to_owned(),
                utc_offset_s: WINTER_OFFSET_S,
                supply_utc_offset_s: SUMMER_OFFSET_S,
            },
            recipient: "Acme\n1 Main St".to_owned(),
            is_redacted: false,
            names_former_buyer: false,
            supplied_at_ms: unix_ms("2027-07-02T22:30:00Z"),
            currency: "USD".parse().unwrap(),
            is_tax_recorded: true,
            lines: vec![
                DocumentLine { position: 0, item: ticket, tax_rate: TAX_RATE, net: 10_000, tax: 1_498 },
                DocumentLine { position: 1, item: programs, tax_rate: None, net: 2_000, tax: 0 },
            ],
            payment: DocumentPayment {
                method: DocumentPaymentMethod::BankTransfer,
                amount_due: 5_000,
                due_at_ms: Some(unix_ms("2027-06-01T22:30:00Z")),
                bank_details: "IBAN DE89".to_owned(),
            },
        }
    }

    fn invoice_details() -> DocumentDetails {
        let combined = TaxDescription {
            rate: TAX_RATE,
            name: "sales tax".to_owned(),
            components: vec![("GST".to_owned(), Percent(50_000)), ("QST".to_owned(), Percent(99_750))],
            ..TaxDescription::default()
        };
        let exempt =
            TaxDescription { exemption: "Exempt under article 132".to_owned(), ..TaxDescription::default() };
        DocumentDetails {
            taxes: vec![combined, exempt],
            note: "Cash accounting".to_owned(),
            tenders: vec![Tender::Cash],
            card_part: Some((2_000, 13_498)),
            paid_at: Some((unix_ms("2026-10-01T22:30:00Z"), SUMMER_OFFSET_S)),
            due_utc_offset_s: SUMMER_OFFSET_S,
            ..DocumentDetails::default()
        }
    }

    #[test]
    fn equal_lines_are_one_item_that_lists_its_seats() {
        let mut invoice = invoice();
        invoice.lines.extend_from_within(..);
        let DocumentItem::Ticket(label) = &mut invoice.lines[2].item else { panic!("not a ticket") };
        label.seat = "2".to_owned();
        let lines = amount_lines(Texts::for_language(Language::English), &invoice, None);
        let [Pair(tickets, price), Text(seats), Pair(programs, _), Rule, ..] = lines.as_slice() else {
            panic!("the lines are not grouped")
        };
        assert!(tickets.starts_with("2 × Ticket: Adult, Stalls ("), "{tickets}");
        assert_eq!([price, seats, programs], ["$229.96", "row A, seat 1; row A, seat 2", "6 × Program"]);
    }

    #[test]
    fn the_payment_reference_is_the_number_of_the_order_that_has_the_debt() {
        let invoice = invoice();
        let mut details = invoice_details();
        let payer = OrderId(invoice.order.0 + 256);
        details.payer = Some(payer);
        let lines = payment_lines(Texts::for_language(Language::English), &invoice, Some(&details));
        let number = BookingNumber::from(payer).to_string();
        assert_ne!(number, BookingNumber::from(invoice.order).to_string());
        assert!(lines.iter().any(|line| matches!(line, Pair(_label, value) if *value == number)));
    }

    #[test]
    fn invoice_has_the_content_of_article_226() {
        let invoice = invoice();
        let lines = lay_out(&invoice, Some(&invoice_details())).lines;
        let printed: Vec<String> = lines
            .into_iter()
            .filter_map(|line| match line {
                Heading(text) | Text(text) => Some(text),
                Pair(label, value) | Total(label, value) => Some(format!("{label} | {value}")),
                Rule | PrintoutLine::Code(_) => None,
            })
            .collect();
        let number = BookingNumber::from(invoice.order);
        let booking = format!("Booking number | {number}");
        let reference = format!("Payment reference | {number}");
        let expected = [
            "Riverside Ltd | ",
            "Mill Lane 4",
            "Tax number: DE1",
            "Billed to:",
            "Acme",
            "1 Main St",
            "Invoice 7-1-2027-00012",
            "Date of issue | Friday, January 1, 2027",
            "Date of supply | Saturday, July 3, 2027, 12:30 AM",
            booking.as_str(),
            "Hamlet",
            "Globe, Berlin",
            "1 × Ticket: Adult, Stalls, row A, seat 1 (14.975% sales tax) | $114.98",
            "Unit price without tax: $100.00",
            "3 × Program | $20.00",
            "Unit price without tax: $6.67",
            "Amount without tax | $20.00",
            "Exempt under article 132",
            "Net amount at 14.975% | $100.00",
            "5% GST | $5.00",
            "9.975% QST | $9.98",
            "Total | $134.98",
            "Payment | Cash",
            "$20.00 paid by gift card or pass",
            "Date of payment | Friday, October 2, 2026",
            "Amount due | $50.00",
            "Due date | Wednesday, June 2, 2027",
            reference.as_str(),
            "IBAN DE89",
            "Cash accounting",
        ];
        assert_eq!(printed, expected);
    }
}
