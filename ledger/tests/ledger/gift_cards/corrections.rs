//! Corrections, payouts, extensions, corrected imports and the write-off of expired cards.

use std::ops::ControlFlow;

use marquee_ledger::accounting::{Account, JournalSelection};
use marquee_ledger::command::CancellingParty;
use marquee_ledger::gift_cards::{
    BalanceCorrection, CardAction, CardCode, CardCommand, CardComparison, CardField, CardPayout, CardRefusal,
    CardStatus, CardTerms, ImportedCard, MAX_CARDS_PER_WRITE_OFF, PassTerms,
};
use marquee_ledger::ids::CardId;
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::{SELLER, Shop, refused, worth};
use crate::fixture::VENUE;
use crate::imports::imported_orders::go_live;

#[test]
fn a_correction_is_checked_and_booked_and_ends_the_refund_of_the_sale() {
    let mut shop = Shop::with_corrections();
    let (sale, card) = shop.sell_card(1_500);
    // The card's whole balance is reserved for a seat of 20.00.
    let pending = shop.buy(&[10], &[card]).unwrap();
    for (previous, balance, reason) in [
        (1_500, -1, CardRefusal::Invalid),
        (1_500, i64::MAX, CardRefusal::Invalid),
        (1_500, 1_500, CardRefusal::Invalid),
        (1_400, 2_000, CardRefusal::BalanceChanged),
        (1_500, 1_499, CardRefusal::Reserved),
    ] {
        assert_eq!(shop.correct(card, previous, balance), refused(reason));
    }
    assert_eq!(shop.pay_out(card, 1_500, 1), refused(CardRefusal::PayoutLimit));
    shop.correct(card, 1_500, 2_000).unwrap();
    shop.capture(pending, 500);
    shop.cancel(pending, CancellingParty::Seller).unwrap();
    assert_eq!((shop.card(card).available, shop.booked(Account::CardCorrections)), (2_000, 500));
    assert_eq!(shop.cancel(sale, CancellingParty::Seller), Err(Prohibition::TicketUsed.into()));
}

#[test]
fn only_value_that_somebody_paid_for_is_paid_out() {
    let mut shop = Shop::with_corrections();
    let issued = shop.issue(worth(900));
    assert_eq!(shop.pay_out(issued, 900, 100), refused(CardRefusal::StaffIssued));
    let (sale, card) = shop.sell_card(5_000);
    shop.correct(card, 5_000, 9_000).unwrap();
    assert_eq!(shop.pay_out(card, 9_000, 5_001), refused(CardRefusal::PayoutLimit));
    shop.pay_out(card, 9_000, 3_000).unwrap();
    assert_eq!(shop.pay_out(card, 9_000, 2_000), refused(CardRefusal::BalanceChanged));
    assert_eq!((shop.card(card).payable(), shop.booked(Account::Bank)), (2_000, -3_000));

    shop.report(sale, 5_000, GatewayRefundState::Disputed);
    let frozen = refused(CardRefusal::Unusable(CardStatus::Frozen));
    assert_eq!(shop.pay_out(card, 6_000, 1), frozen);
    assert_eq!(shop.correct(card, 6_000, 1), frozen);
}

#[test]
fn an_imported_pass_keeps_whole_visits_and_is_revived_at_the_sellers_expense() {
    let mut shop = Shop::with_corrections();
    let mut terms = worth(2_400);
    terms.pass = Some(PassTerms::new(800, 1));
    let pass = shop.import("1001", terms);
    assert_eq!(shop.correct(pass, 2_400, 1_000), refused(CardRefusal::PartialVisit));
    assert_eq!(shop.pay_out(pass, 2_400, 700), refused(CardRefusal::PartialVisit));
    shop.pay_out(pass, 2_400, 800).unwrap();
    assert_eq!(shop.card(pass).visits_left(), Some(2));

    shop.staff(CardAction::Expire(pass)).unwrap();
    shop.correct(pass, 0, 1_600).unwrap();
    assert_eq!(
        [Account::PaidElsewhere, Account::CardCorrections].map(|account| shop.booked(account)),
        [2_400, 1_600]
    );
}

#[test]
fn a_corrected_file_updates_only_unused_cards_and_survives_going_live() {
    let mut shop = Shop::with_corrections();
    let cards = ["1001", "1002", "1003", "1004"].map(|code| shop.import(code, worth(5_000)));
    let hold = shop.hold(&[0]);
    shop.order_with_codes(&[hold], vec![row("1003", "42", worth(0)).credential]).unwrap();
    shop.correct(cards[3], 5_000, 4_500).unwrap();
    assert_eq!(shop.compare(&row("1003", "42", worth(5_000))), CardComparison::Same);
    assert_eq!(shop.compare(&row("1005", "42", worth(5_000))), CardComparison::New);

    let rows = vec![
        row("1001", "", worth(0)),
        row("1002", "0042", worth(1_250)),
        row("1003", "42", worth(6_000)),
        row("1004", "42", worth(5_000)),
    ];
    let CardComparison::Differs(difference) = shop.compare(&rows[1]) else { panic!("no difference") };
    assert_eq!(difference.fields, [CardField::Balance, CardField::Pin]);
    for updated in [vec![true, true, false, false], vec![false; 4]] {
        assert_eq!(shop.staff(CardAction::Reimport(rows.clone())), Ok(Outcome::CardsImported(updated)));
    }
    assert_eq!(cards.map(|card| shop.card(card).available), [0, 1_250, 4_000, 4_500]);
    assert_eq!(shop.booked(Account::PaidElsewhere), 10_750);

    for _attempt in 0..2 {
        go_live(&mut shop.0);
        assert_eq!(cards.map(|card| shop.card(card).available), [0, 1_250, 5_000, 4_500]);
    }
    assert!(shop.find(&rows[1].credential, true).is_ok());
    assert_eq!(shop.booked(Account::PaidElsewhere), 10_750);
}

#[test]
fn an_extended_or_blocked_card_is_not_written_off_with_the_expired_ones() {
    let mut shop = Shop::with_corrections();
    let end_ms = shop.0.now_ms + 60_000;
    let mut terms = worth(700);
    terms.expires_at_ms = Some(end_ms);
    let cards = [shop.issue(terms), shop.issue(terms), shop.issue(terms), shop.issue(worth(700))];
    shop.0.now_ms = end_ms + 60_000;
    for (card, at_ms) in [(cards[1], end_ms + 1), (cards[3], end_ms * 2)] {
        assert_eq!(shop.staff(CardAction::Extend(card, at_ms)), refused(CardRefusal::NotExtended));
    }
    shop.staff(CardAction::Extend(cards[1], end_ms * 2)).unwrap();
    shop.staff(CardAction::SetBlocked(cards[2], true)).unwrap();
    let too_many = CardAction::WriteOffExpired(vec![cards[0]; MAX_CARDS_PER_WRITE_OFF + 1]);
    assert_eq!(shop.staff(too_many), refused(CardRefusal::TooMany));
    shop.staff(CardAction::WriteOffExpired([cards, cards].concat())).unwrap();
    assert_eq!(cards.map(|card| shop.card(card).available), [0, 700, 700, 700]);
    assert_eq!((shop.card(cards[1]).status, shop.booked(Account::ExpiredCards)), (CardStatus::Active, -700));
}

#[test]
fn erasing_a_buyer_clears_the_reasons_that_concern_them() {
    let mut shop = Shop::with_corrections();
    let (sale, sold) = shop.sell_card(5_000);
    let issued = shop.issue(worth(5_000));
    let spent = shop.buy(&[0], &[issued]).unwrap();
    for (card, is_blocked, reason) in
        [(sold, true, "Her sister lost it"), (issued, true, "Ann called"), (issued, false, "Found")]
    {
        let mut command =
            CardCommand::new(VENUE, SELLER, CardAction::SetBlocked(card, is_blocked), AccountId(5));
        reason.clone_into(&mut command.reason);
        shop.submit(&Command::Card(Box::new(command))).unwrap();
    }
    shop.apply(Command::Anonymise { orders: vec![sale, spent], account: None, erasure: None }).unwrap();
    let reasons = [sold, issued].map(|card| {
        let card = shop.card(card).card;
        let history = shop.0.read(|reader| reader.card_history(&card, 9)).unwrap();
        history.into_iter().map(|entry| entry.reason).collect::<String>()
    });
    assert_eq!(reasons, ["", "Found"]);
}

impl Shop {
    fn with_corrections() -> Self {
        let mut shop = Self::new();
        shop.0.level = levels::CARD_CORRECTIONS;
        shop
    }

    fn sell_card(&mut self, amount: i64) -> (OrderId, CardId) {
        let hold = self.hold_card(amount);
        let sale = self.order_holds(&[hold], &[]).unwrap();
        self.capture(sale, amount);
        (sale, self.funded_by(sale)[0])
    }

    fn import(&mut self, code: &str, terms: CardTerms) -> CardId {
        let row = row(code, "42", terms);
        self.staff(CardAction::Import(vec![row.clone()])).unwrap();
        self.find(&row.credential, true).unwrap().card.id
    }

    fn compare(&self, row: &ImportedCard) -> CardComparison {
        self.0.read(|reader| reader.compare_card(VENUE, SELLER, row)).unwrap()
    }

    fn correct(&mut self, card: CardId, previous: i64, balance: i64) -> Result<Outcome, Refusal> {
        self.staff(CardAction::Correct(card, BalanceCorrection::new(previous, balance)))
    }

    fn pay_out(&mut self, card: CardId, previous: i64, amount: i64) -> Result<Outcome, Refusal> {
        self.staff(CardAction::PayOut(card, CardPayout::new(previous, amount)))
    }

    /// Returns an account's balance in the journal. Debits are positive.
    fn booked(&self, account: Account) -> i64 {
        let mut lines = Vec::new();
        let scanned = self.0.read(|reader| {
            reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=u64::MAX), 0, |_number, row| {
                lines.extend(row.lines());
                ControlFlow::Continue(())
            })
        });
        assert_eq!(scanned.unwrap(), None);
        lines.iter().filter(|line| line.account == account).map(|line| line.amount).sum()
    }
}

fn row(code: &str, pin: &str, terms: CardTerms) -> ImportedCard {
    ImportedCard::new(CardCode::parse(code).unwrap().credential(pin), terms)
}
