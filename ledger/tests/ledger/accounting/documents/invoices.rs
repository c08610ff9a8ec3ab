//! The content check, automatic invoices, reissues and amounts from feature level 15 on.

use marquee_ledger::accounting::documents::{
    InvoiceRequest, InvoiceSettings, IssueMode, MissingContent, TaxDescription,
};
use marquee_ledger::money::Tender;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, Outcome, Refusal};

use super::*;

const ADDRESS: &str = "Acme\n1 Main St";

fn upgraded(mut ledger: TestLedger) -> TestLedger {
    ledger.level = levels::TRANSACTIONS;
    ledger
}

fn eu_request(mode: IssueMode, order: OrderId, address: &str, tax_number: &str) -> InvoiceRequest {
    let mut request =
        InvoiceRequest::new(mode, document_request(1, order, address), InvoiceSettings::default());
    request.is_in_eu = true;
    request.document.heading.street_address = "Mill Lane 4".to_owned();
    request.document.heading.tax_number = tax_number.to_owned();
    request
}

fn submit(ledger: &mut TestLedger, request: InvoiceRequest) -> Result<Outcome, Refusal> {
    ledger.submit(None, &Command::Invoice(Box::new(request)))
}

fn missing(ledger: &TestLedger, order: OrderId) -> Option<Vec<MissingContent>> {
    ledger.read(|reader| reader.waiting_invoice(order)).unwrap().map(|waiting| waiting.missing)
}

fn buy_with_address(ledger: &mut TestLedger, first: u32, tax_number: &str) -> OrderId {
    let checkout = Some(Box::new(Checkout { billing_address: ADDRESS.to_owned(), ..Checkout::default() }));
    let order = place_order(ledger, first, PaymentChoice { checkout, ..fixture::sandbox_payment() });
    submit(ledger, eu_request(IssueMode::Automatic, order, "", tax_number)).unwrap();
    assert_eq!(amounts(ledger, order), []);
    ledger.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    order
}

/// Buys two tickets, each with a fee of 3.00 that a buyer's cancellation does not refund.
fn buy_with_fee(tax_rate: Percent) -> (TestLedger, OrderId) {
    let mut ledger = upgraded(open_ledger_with_fees(vec![Fee {
        name: "Service".to_owned(),
        scope: FeeScope::Ticket,
        fixed: 300,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: Some(tax_rate),
        refund: LineRefund::Retained,
        is_online_only: false,
    }]));
    let order = place_order(&mut ledger, 0, fixture::sandbox_payment());
    ledger.apply_command(fixture::capture_command(order, 2_600)).unwrap();
    (ledger, order)
}

#[test]
fn a_payment_issues_a_complete_invoice_and_an_incomplete_one_waits_without_a_number() {
    let mut ledger = upgraded(open_ledger());
    let [waiting, canceled] = [0, 2].map(|first| buy_with_address(&mut ledger, first, ""));
    assert_eq!(missing(&ledger, waiting), Some(vec![MissingContent::SellerTaxNumber]));
    (0..2).for_each(|ticket| cancel(&mut ledger, canceled, ticket, CancellingParty::Seller));
    assert_eq!(missing(&ledger, canceled), None);

    let complete = buy_with_address(&mut ledger, 4, "DE1");
    let invoice = documents(&ledger, complete).remove(0);
    assert_eq!((invoice.number.sequence, invoice.recipient.as_str()), (1, ADDRESS));
    let details = ledger.read(|reader| reader.document_details(invoice.number)).unwrap().unwrap();
    assert_eq!((details.tenders, details.paid_at), (vec![Tender::Gateway], Some((invoice.issued_at_ms, 0))));

    submit(&mut ledger, eu_request(IssueMode::Requested, waiting, "", "DE1")).unwrap();
    assert_eq!((missing(&ledger, waiting), amounts(&ledger, waiting)), (None, vec![(Invoice, 2_000, 320)]));
}

#[test]
fn an_exchange_is_invoiced_to_the_recipient_of_the_replaced_tickets() {
    let mut ledger = upgraded(open_ledger());
    let old = buy(&mut ledger, 0);
    submit(&mut ledger, eu_request(IssueMode::Requested, old, ADDRESS, "DE1")).unwrap();
    let new = crate::exchanges::exchange_as_support(&mut ledger, old, &[2, 3]);
    for _attempt in 0..2 {
        submit(&mut ledger, eu_request(IssueMode::Automatic, new, "", "DE1")).unwrap();
    }
    assert_eq!(amounts(&ledger, new), [(Invoice, 2_000, 320)]);
    assert_eq!(documents(&ledger, new)[0].recipient, ADDRESS);
}

#[test]
fn a_zero_rate_needs_its_exemption_and_a_name_its_street_address() {
    let (mut ledger, order) = buy_with_fee(Percent(0));
    assert_eq!(
        submit(&mut ledger, eu_request(IssueMode::Requested, order, "Acme", "DE1")),
        Err(Refusal::IncompleteInvoice(vec![MissingContent::BillingAddress, MissingContent::TaxExemption]))
    );
    let mut request = eu_request(IssueMode::Requested, order, ADDRESS, "DE1");
    let exempt = TaxDescription {
        rate: Some(Percent(0)),
        exemption: "Article 132".to_owned(),
        ..TaxDescription::default()
    };
    request.settings.taxes.push(exempt);
    submit(&mut ledger, request).unwrap();
    assert_eq!(amounts(&ledger, order), [(Invoice, 2_600, 320)]);
}

#[test]
fn an_existing_seller_is_not_checked_and_reissues_only_what_changed() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, 0);
    issue(&mut ledger, 1, order, "Acme").unwrap();
    cancel(&mut ledger, order, 0, CancellingParty::Buyer);
    let mut ledger = upgraded(ledger);
    for (mode, count) in [(IssueMode::Requested, 2), (IssueMode::Reissue, 4), (IssueMode::Reissue, 4)] {
        submit(&mut ledger, eu_request(mode, order, "", "DE1")).unwrap();
        assert_eq!(documents(&ledger, order).len(), count);
    }
    assert_eq!(documents(&ledger, order)[3].heading.tax_number, "DE1");
    cancel(&mut ledger, order, 1, CancellingParty::Seller);
    assert_eq!(
        amounts(&ledger, order)[2..],
        [(CreditNote, -1_200, -192), (Invoice, 1_200, 192), (CreditNote, -1_000, -160)]
    );
}

#[test]
fn a_retained_amount_keeps_its_tax_rate() {
    let (mut ledger, order) = buy_with_fee(Percent(70_000));
    issue(&mut ledger, 1, order, "").unwrap();
    cancel(&mut ledger, order, 0, CancellingParty::Buyer);
    cancel(&mut ledger, order, 1, CancellingParty::Seller);
    assert_eq!(
        amounts(&ledger, order),
        [(Receipt, 2_600, 360), (CreditNote, -800, -128), (CreditNote, -1_300, -180)]
    );
}

#[test]
fn a_credit_note_has_the_offset_and_year_of_its_own_time() {
    // 2027-12-31T22:20:00Z, which is 23:20 in winter and would be January 1 in summer time.
    let credited_at_ms = 1_830_291_600_000;
    let mut ledger = upgraded(open_ledger());
    let clock = UtcOffsets(vec![(0, 7_200), (credited_at_ms - 1, 3_600)]);
    ledger.apply_command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 10 }).unwrap();
    let order = buy(&mut ledger, 0);
    issue(&mut ledger, 1, order, "").unwrap();
    ledger.now_ms = credited_at_ms;
    ledger
        .apply_command(Command::RefundOrder { order, amount: Some(300), reason: String::new(), by: None })
        .unwrap();
    let dates: Vec<_> = documents(&ledger, order)
        .iter()
        .map(|document| (document.number.year, document.heading.utc_offset_s))
        .collect();
    assert_eq!(dates, [(2027, 7_200), (2027, 3_600)]);
}

#[test]
fn components_sum_to_the_tax_of_invoices_and_credit_notes() {
    let mut tax = TaxDescription::default();
    tax.components.extend([("GST".to_owned(), Percent(50_000)), ("QST".to_owned(), Percent(99_750))]);
    for (whole, expected) in [(1_498, [500, 998]), (-1_498, [-500, -998]), (1, [0, 1])] {
        assert_eq!(tax.split(whole).iter().map(|part| part.2).collect::<Vec<_>>(), expected);
    }
}
