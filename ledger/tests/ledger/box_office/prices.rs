//! Order lines, split payments and cash rounding at tills and branches.

use std::ops::ControlFlow;
use std::sync::Arc;

use marquee_ledger::accounting::{Account, JournalSelection};
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::{AllotmentCommand, BranchRequest, CounterSale, SalesLogEntry};
use marquee_ledger::box_office::counter_pricing::SaleQuery;
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::pricing::promo_codes::{PromoAction, PromoCode, PromoCommand};
use marquee_ledger::pricing::{
    AddOn, Donation, Fee, FeeScope, LineRefund, Percent, Reduction, SalesRules, Tax, TaxRounding, TaxTotal,
};
use marquee_ledger::{Command, Order, VenueId, levels};
use marquee_schema::{Level, Stored};

use super::script::{ScriptRunner, continue_script, run_script};
use crate::fixture::{FirstLevel, PERFORMANCE, VENUE, default_terms};

/// A ticket costs 1,000 + 7 % = 1,070, an order 100 + 7 % = 107 more, and a program 300 + 19 % = 357.
fn taxed_house() -> ScriptRunner {
    let fee = |scope, is_online_only| Fee {
        name: "Fee".to_owned(),
        scope,
        fixed: 100,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::Retained,
        is_online_only,
    };
    let key = "program".to_owned();
    let name = "Program".to_owned();
    let rules = SalesRules {
        tax: Some(Tax { rate: Percent(70_000), is_included: false, rounding: TaxRounding::Line }),
        fees: vec![fee(FeeScope::Order, false), fee(FeeScope::Ticket, true)],
        add_ons: vec![AddOn { key, name, amount: 300, tax_rate: Some(Percent(190_000)), max_per_order: 2 }],
        donation: Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() }),
        hidden_concessions: vec![1],
        ..SalesRules::default()
    };
    let mut house = run_script("........", "level 12");
    let terms = Terms { rules: Some(Arc::new(rules)), ..default_terms() };
    let amend = Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true };
    house.venue.apply_command(amend).unwrap();
    house
}

fn order(house: &ScriptRunner, nth: usize) -> Order {
    house.venue.read(|ledger| ledger.order(house.orders[nth])).unwrap().unwrap()
}

fn sales_log(house: &ScriptRunner) -> Vec<SalesLogEntry> {
    house.away.read(|ledger| ledger.sales_log_entries(house.branch, house.allotments[0], 0, 9)).unwrap()
}

/// Returns the debit balances of these accounts in the venue's journal.
fn balances<const N: usize>(house: &ScriptRunner, accounts: [Account; N]) -> [i64; N] {
    let lines = house.venue.read(|ledger| {
        let mut lines = Vec::new();
        let rest = ledger.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=99), 0, |_number, row| {
            lines.extend(row.lines());
            ControlFlow::Continue(())
        });
        assert_eq!(rest.unwrap(), None);
        lines
    });
    accounts.map(|account| lines.iter().filter(|line| line.account == account).map(|line| line.amount).sum())
}

#[test]
fn till_sells_lines_and_returns_the_extras_with_the_last_ticket() {
    let _level = FirstLevel::enter();
    let house = continue_script(
        taxed_house(),
        "
        open 0                             => #1 0
        sell 0,1 programs 3                => TooManyAddOns
        sell 0,1 programs 1 donation 50    => #2 2654
        return 0.1                         => #3 -1070
        return 0                           => #4 -1584
        sell 2 child                       => #5 642
        sell 3 free donation 50            => InvalidDonation
        sell 3 free programs 1             => #6 0
        reserve 4
        sell reserved programs 2           => #7 1891
        reserve 5
        amend price 9000
        # The tax is gone, so the reservation is priced again.
        sell reserved expected 1177        => OtherAmount
        close 2533                         => #8 closing 1: cash 2533 card 0 invoice 0 difference 0
        ",
    );
    let tax = house.venue.read(|ledger| ledger.receipts_tax(PERFORMANCE.office().till(1), 1, 8)).unwrap();
    let total = |rate: Option<u32>, net, tax| TaxTotal { rate: rate.map(Percent), net, tax };
    assert_eq!(tax, [total(None, 0, 0), total(Some(70_000), 1_700, 119), total(Some(190_000), 600, 114)]);
}

#[test]
fn payout_after_a_canceled_performance_reverses_its_tax() {
    let _level = FirstLevel::enter();
    for script in [
        "level 15 \n return 0.1 => #3 -1070 \n call-off \n return 0 => #4 -1584",
        "call-off \n level 15 \n return 0 => #3 -2654",
    ] {
        let house =
            continue_script(taxed_house(), "open 0 => #1 0 \n sell 0,1 programs 1 donation 50 => #2 2654");
        let house = continue_script(house, script);
        let tax = house.venue.read(|ledger| ledger.receipts_tax(PERFORMANCE.office().till(1), 1, 4)).unwrap();
        assert_eq!(
            tax.iter().map(|total| (total.net, total.tax)).collect::<Vec<_>>(),
            [(0, 0); 3],
            "{script}"
        );
        assert_eq!(balances(&house, [Account::Cash, Account::Tax, Account::RefundsOwed]), [0; 3]);
    }
}

#[test]
fn journal_follows_the_drawer_even_if_it_was_opened_before_the_upgrade() {
    let _level = FirstLevel::enter();
    let accounts = [Account::Cash, Account::CashInTransit, Account::DrawerDifferences];
    for (level, float) in [(15, 5_000), (12, 0)] {
        let script = format!(
            "level {level} \n open 5000 => #1 5000 \n level 15 \n sell 0 => #2 1000 \n move -300 => #3 -300"
        );
        let house = run_script("..", &script);
        assert_eq!(balances(&house, accounts), [float + 700, 300 - float, 0]);
        let house =
            continue_script(house, "close 5690 => #4 closing 1: cash 1000 card 0 invoice 0 difference -10");
        assert_eq!(balances(&house, accounts), [0, 990, 10]);
    }
}

#[test]
fn limited_code_counts_at_the_venue_and_is_unknown_at_a_branch() {
    let _level = FirstLevel::enter();
    let mut house = taxed_house();
    let code = PromoCode {
        reduction: Some(Reduction::Percent(Percent(500_000))),
        max_uses: Some(2),
        venue: Some(VenueId::from_parts(1, VENUE, 1)),
        is_active: true,
        ..PromoCode::default()
    };
    let action = PromoAction::Create(Box::new(code), vec!["HALF".to_owned()]);
    let create = PromoCommand { partition: VENUE, event: default_terms().event, action };
    house.venue.apply_command(Command::Promo(create.into())).unwrap();
    let house = continue_script(
        house,
        "
        open 0                  => #1 0
        sell 0 code half        => #2 642
        sell 1,2 code half      => UsedUp
        allot 5
        branch accept 0
        branch resell 5 code half => Unknown
        ",
    );
    let options = HoldOptions { promo_code: "half".to_owned(), ..HoldOptions::default() };
    let quote = |level, count| {
        let seats = vec![order(&house, 0).tickets[0].place; count];
        let query = SaleQuery {
            performance: PERFORMANCE,
            seats: &seats,
            reservation: None,
            tender: &Tender::Card,
            options: Some(&options),
            now_ms: house.venue.now_ms,
        };
        let quoted = house
            .venue
            .read(|ledger| ledger.quote_counter_sale_at_level(level, PERFORMANCE.office(), &query));
        quoted.unwrap().ok().map(|sale| sale.total())
    };
    assert_eq!((quote(levels::ORDER_LINES, 1), quote(levels::ORDER_LINES, 2)), (Some(642), None));
    // The last use goes to one ticket, and the other costs its full price.
    assert_eq!(quote(levels::TRANSACTIONS, 2), Some(642 + 1_070));
}

#[test]
fn split_payment_refunds_the_card_first_and_awaits_only_the_card_part() {
    let _level = FirstLevel::enter();
    run_script(
        "......",
        "
        level 12
        open 0                      => #1 0
        sell 0,1 split 0            => Invalid
        sell 0,1 split 2000         => Invalid
        sell 0,1 split 1200 given 799 => OtherAmount
        sell 0,1 split 1200 given 800 => #2 2000
        unpaid                      => [1200]
        paid 2 of 1200
        return 0.0                  => OtherTender
        return 0.0 sell 2 split 500 => Invalid
        return 0.0 split            => #3 -1000
        move -1                     => #4 -1
        return 0 split              => DrawerShort
        move 1                      => #5 1
        return 0 split              => #6 -1000
        unpaid                      => [-1000, -200]
        paid 3 of -1000
        paid 6 of -200
        # A declined card is not refunded, but the cash is.
        sell 2 split 300            => #7 1000
        return 1 split              => #8 -1000
        unpaid                      => []
        close 0                     => #9 closing 1: cash 0 card 0 invoice 0 difference 0
        ",
    );
}

#[test]
fn cash_rounding_changes_the_drawer_but_not_the_order() {
    let _level = FirstLevel::enter();
    let house = run_script(
        "......",
        "
        level 12
        amend price 333
        open 0 rounding -5    => Invalid
        open 0 rounding 5     => #1 0
        sell 0,1,2 given 999  => OtherAmount
        sell 0,1,2 given 1000 => #2 999
        sell 3 card           => #3 333
        paid 3 of 333
        sell 4 split 101      => #4 333
        paid 4 of 101
        return 0.0            => #5 -333
        return 0.1            => #6 -333
        return 0.2            => #7 -333
        close 230             => #8 closing 1: cash 232 card 434 invoice 0 difference 0
        ",
    );
    let returned = order(&house, 0);
    let cash: Vec<_> = returned.till_payments().iter().map(|paid| paid.amount + paid.rounding).collect();
    assert_eq!((returned.total, cash), (999, vec![1_000, -335, -335, -330]));
    assert_eq!(order(&house, 1).purchase, None);
}

#[test]
fn venue_books_a_branchs_lines_and_payments_without_repricing() {
    let _level = FirstLevel::enter();
    report_branch_sales(taxed_house());
    report_branch_sales(continue_script(taxed_house(), "level 15"));
}

fn report_branch_sales(house: ScriptRunner) {
    let mut house = continue_script(
        house,
        "
        allot 0,1,2
        branch accept 0
        amend price 9000
        branch open 0 rounding 5            => #1 0
        branch sell 0 programs 1 split 1000 => #2 1534
        branch paid 2 of 1000
        branch resell 1
        branch return 0 split               => #3 -1534
        branch unpaid                       => [-1000]
        ",
    );
    let forgeries: [fn(&mut CounterSale); 4] = [
        |sale| sale.places[0].price += 1,
        |sale| sale.pricing.as_mut().unwrap().lines[1].tax += 1,
        |sale| sale.pricing.as_mut().unwrap().lines[2].net = i64::MAX,
        |sale| sale.payments[0].amount += 1,
    ];
    for forge in forgeries {
        let mut entries = sales_log(&house);
        let SalesLogEntry::Sold(sale) = &mut entries[0] else { panic!("the first entry is not a sale") };
        forge(sale);
        let report = BranchRequest::Report(house.allotments[0], 0, entries);
        let claim = OfficeCommand::Venue(AllotmentCommand::Claim(house.branch, PERFORMANCE, report));
        assert_eq!(house.run_office_command(PERFORMANCE.office(), claim), "Invalid");
    }
    let house = continue_script(house, "report 0 => has 3\nclashes => 0");
    let cash: Vec<_> =
        order(&house, 0).till_payments().iter().map(|paid| paid.amount + paid.rounding).collect();
    assert_eq!(cash, [1_000, 535, -1_000, -535]);
    let resold = order(&house, 1);
    assert_eq!((resold.total, resold.pricing.unwrap().tax_amount()), (1_177, 77));
}

#[test]
fn plain_branch_sale_can_be_reported_to_a_venue_at_an_older_level() {
    let _level = FirstLevel::enter();
    let house = run_script(
        "......",
        "
        level 12
        allot 0,1
        branch accept 0
        branch open 0      => #1 0
        branch sell 0      => #2 1000
        branch sell 1 free => #3 0
        report 0           => has 2
        ",
    );
    assert!(sales_log(&house).required_level() < Level(12));
    assert_eq!(order(&house, 0).lines().len(), 1);
}
