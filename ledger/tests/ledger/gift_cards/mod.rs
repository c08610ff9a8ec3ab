//! Gift cards, credit and passes. The ledger is audited after every command.
//!
//! Seats 0 to 9 cost 10.00, and seats 10 to 19 cost 20.00. The gateway charges at least 0.50.

mod corrections;
mod products;
mod recovery;

use std::sync::Arc;

use marquee_ledger::accounting::documents::{InvoiceRequest, InvoiceSettings, IssueMode, MissingContent};
use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder};
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::command::{BuyerChange, Cancellation, CancellingParty, Holder, PaymentResult, Secret};
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::gift_cards::products::{CardHoldRequest, CardProduct, CardProductKind};
use marquee_ledger::gift_cards::{
    CardAction, CardCode, CardCommand, CardCredential, CardEvent, CardRefusal, CardState, CardStatus,
    CardTerms, CreditSource, ImportedCard, PassTerms, RENEWAL_MS,
};
use marquee_ledger::ids::CardId;
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::{Buyer, GatewayRefundState, OrderStatus, RefundStatus};
use marquee_ledger::pricing::{FeeScope, PricingRefusal, SalesRules};
use marquee_ledger::recovery::discarded::DiscardedCommand;
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::{
    AccountId, Command, EventId, HoldId, Order, OrderId, OrganizationId, Outcome, PerformanceId, Refusal,
    levels,
};

use crate::accounting::documents::document_request;
use crate::checkout::baskets::basket;
use crate::checkout::phone_orders::{link_command, reserve_command};
use crate::exchanges::prices::fee;
use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};
use crate::imports::imported_orders::go_live;

pub(crate) const SELLER: OrganizationId = OrganizationId(1);
const PRODUCT: PerformanceId = PerformanceId::from_parts(2, VENUE, 30);

#[test]
fn of_two_buyers_who_spend_the_last_dollar_one_succeeds() {
    let mut shop = Shop::new();
    let card = shop.issue(worth(100));
    let first = shop.buy(&[0], &[card]).unwrap();
    let hold = shop.hold(&[1]);
    assert_eq!(shop.order_holds(&[hold], &[card]), refused(CardRefusal::Unusable(CardStatus::Empty)));

    // A decline frees the balance, and the second buyer still has the seat.
    let result = PaymentResult::Declined { code: "declined".to_owned(), message: String::new() };
    shop.apply(Command::SettlePayment { order: first, result }).unwrap();
    let second = shop.order_holds(&[hold], &[card]).unwrap();
    assert_eq!(shop.capture(first, 900), OrderStatus::Unfulfilled);
    assert_eq!(shop.capture(second, 900), OrderStatus::Booked);
    assert_eq!((shop.gateway_refunds(first), shop.card(card).card.balance), (900, 0));
}

#[test]
fn an_expired_hold_frees_the_balance_and_a_late_capture_takes_it_again() {
    let mut shop = Shop::new();
    let card = shop.issue(worth(300));
    let order = shop.buy(&[0], &[card]).unwrap();
    shop.0.now_ms += 3_600_000;
    shop.apply(Command::ExpireHolds { limit: 9 }).unwrap();
    assert_eq!(shop.card(card).available, 300);
    assert_eq!(shop.capture(order, 700), OrderStatus::Booked);
    assert_eq!(shop.card(card).card.balance, 0);
}

#[test]
fn cards_leave_the_gateways_minimum_and_each_part_returns_to_its_source() {
    let mut shop = Shop::new();
    let cards = [shop.issue(worth(1_500)), shop.issue(worth(1_480))];
    let holds = [shop.hold(&[0]), shop.hold(&[10])];
    let first = shop.order_holds(&holds, &[cards[0], cards[0], cards[1]]).unwrap();
    assert_eq!(shop.capture(first, 50), OrderStatus::Booked);
    assert_eq!(cards.map(|card| shop.card(card).available), [0, 30]);

    shop.cancel(first, CancellingParty::Seller).unwrap();
    assert_eq!((cards.map(|card| shop.card(card).available), shop.gateway_refunds(first)), ([0, 1_030], 0));
    shop.apply(Command::CancelPerformance { performance: PERFORMANCE, reason: "Storm".to_owned() }).unwrap();
    shop.apply(Command::CancelOrders { performance: PERFORMANCE, limit: 9 }).unwrap();
    assert_eq!(
        (cards.map(|card| shop.card(card).available), shop.gateway_refunds(first)),
        ([1_500, 1_480], 50)
    );
}

#[test]
fn a_refund_renews_an_expired_card_and_follows_its_replacement() {
    let mut shop = Shop::new();
    let card = shop.issue(worth(1_200));
    let old_code = shop.credential(card);
    let order = shop.buy(&[0], &[card]).unwrap();
    shop.staff(CardAction::SetBlocked(card, true)).unwrap();
    assert_eq!(shop.buy(&[1], &[card]), refused(CardRefusal::Unusable(CardStatus::Blocked)));
    shop.staff(CardAction::Replace(card, Secret(99))).unwrap();
    assert_eq!(shop.find(&old_code, true), Err(CardRefusal::Replaced));
    shop.staff(CardAction::Expire(card)).unwrap();
    assert_eq!(shop.buy(&[2], &[card]), refused(CardRefusal::Unusable(CardStatus::Expired)));

    shop.cancel(order, CancellingParty::Seller).unwrap();
    let state = shop.find(&shop.credential(card), true).unwrap();
    assert_eq!((state.status, state.available), (CardStatus::Active, 1_000));
    assert_eq!(state.card.expires_at_ms, Some(shop.0.now_ms + RENEWAL_MS));
    assert_eq!(state.card.code_for_buyer(), None);
    let history = shop.0.read(|reader| reader.card_history(&state.card, 2)).unwrap();
    let latest: Vec<_> = history.iter().map(|entry| (entry.event, entry.amount)).collect();
    assert_eq!(latest, [(CardEvent::Refunded, 1_000), (CardEvent::Expired, -200)]);
}

#[test]
fn no_card_buys_a_card_and_only_an_unspent_one_can_be_canceled() {
    let mut shop = Shop::new();
    let old = shop.issue(worth(9_000));
    let holds = [shop.hold_card(5_000), shop.hold(&[0])];
    assert_eq!(shop.order_holds(&holds[..1], &[old]), refused(CardRefusal::NotApplicable));
    let sale = shop.order_holds(&holds, &[old]).unwrap();
    assert!(shop.funded_by(sale).is_empty());
    assert_eq!(shop.capture(sale, 5_000), OrderStatus::Booked);
    let card = shop.funded_by(sale)[0];

    let spent = shop.buy(&[1], &[card]).unwrap();
    assert_eq!(shop.cancel(sale, CancellingParty::Seller), Err(Prohibition::TicketUsed.into()));
    shop.cancel(spent, CancellingParty::Seller).unwrap();
    let part =
        RefundCommand::Cancel { cancellation: cancellation(sale, CancellingParty::Seller), refund: 100 };
    assert_eq!(shop.submit(&Command::Refund(Box::new(part))), Err(Refusal::AmountMismatch));
    shop.cancel(sale, CancellingParty::Seller).unwrap();
    assert_eq!(shop.card(card).status, CardStatus::Canceled);
    assert_eq!((shop.gateway_refunds(sale), shop.card(old).available), (5_000, 8_000));
}

#[test]
fn a_dispute_freezes_a_card_and_a_chargeback_takes_its_rest() {
    let mut shop = Shop::new();
    let hold = shop.hold_card(5_000);
    let sale = shop.order_holds(&[hold], &[]).unwrap();
    shop.capture(sale, 5_000);
    let card = shop.funded_by(sale)[0];
    shop.buy(&[10], &[card]).unwrap();
    for (act, status, balance) in [
        (GatewayRefundState::Disputed, CardStatus::Frozen, 3_000),
        (GatewayRefundState::DisputeLost, CardStatus::Frozen, 0),
        (GatewayRefundState::DisputeWon, CardStatus::Active, 3_000),
    ] {
        shop.report(sale, 5_000, act);
        assert_eq!((shop.card(card).status, shop.card(card).card.balance), (status, balance), "{act:?}");
    }
}

#[test]
fn credit_replaces_only_the_money_and_freezes_with_its_payment() {
    let mut shop = Shop::new();
    let card = shop.issue(worth(500));
    let order = shop.buy(&[10], &[card]).unwrap();
    shop.capture(order, 1_500);
    let source = Box::new(CreditSource::Cancellation(cancellation(order, CancellingParty::Seller)));
    shop.submit(&Command::RefundToCredit { source, secret: Secret(7) }).unwrap();
    let cards = [card, shop.funded_by(order)[0]];
    assert_eq!((cards.map(|card| shop.card(card).available), shop.gateway_refunds(order)), ([500, 1_500], 0));
    let payments = shop.0.read(|reader| reader.purchase(order)).unwrap().unwrap().payments;
    let listed: Vec<_> = payments.iter().map(|payment| (payment.method.as_str(), payment.amount)).collect();
    assert_eq!(listed, [("sandbox", 1_500), ("gift_card", 500), ("gift_card", -2_000)]);
    let again = Command::RefundOrder { order, amount: None, reason: String::new(), by: None };
    assert_eq!(shop.apply(again), Err(Refusal::RefundTooHigh { max: 0 }));
    shop.report(order, 1_500, GatewayRefundState::Disputed);
    assert_eq!(cards.map(|card| shop.card(card).status), [CardStatus::Active, CardStatus::Frozen]);
}

#[test]
fn a_card_pays_the_difference_of_an_exchange() {
    let mut shop = Shop::new();
    let card = shop.issue(worth(1_400));
    let old = shop.buy(&[0], &[card]).unwrap();
    let hold = shop.exchange(old, &[10]).unwrap();
    let new = shop.order_holds(&[hold], &[card]).unwrap();
    assert_eq!(shop.capture(new, 600), OrderStatus::Booked);
    assert_eq!(shop.card(card).card.balance, 0);
    shop.cancel(new, CancellingParty::Seller).unwrap();
    assert_eq!((shop.card(card).available, shop.gateway_refunds(new)), (1_400, 600));
}

#[test]
fn a_pass_sells_visits_at_their_value_and_gets_them_back_whole() {
    let mut shop = Shop::new();
    let mut rules = PassTerms::new(1_200, 2);
    rules.covers_up_to = Some(1_500);
    let mut terms = worth(12_000);
    terms.pass = Some(rules);
    let pass = shop.issue(terms);
    // The first visit gives no change, the next seat is over the limit, and the last has a surcharge.
    let order = shop.buy(&[0, 1, 10], &[pass]).unwrap();
    let prices: Vec<i64> = shop.order(order).tickets.iter().map(|ticket| ticket.place.price).collect();
    assert_eq!(prices, [1_200, 1_000, 1_700]);
    assert_eq!(shop.buy(&[2], &[pass]), refused(CardRefusal::VisitLimit(2)));
    assert_eq!(shop.capture(order, 1_500), OrderStatus::Booked);
    assert_eq!(shop.card(pass).visits_left(), Some(8));
    let too_much = Command::RefundOrder { order, amount: Some(1_501), reason: String::new(), by: None };
    assert_eq!(shop.apply(too_much), Err(Refusal::RefundTooHigh { max: 1_500 }));

    // The policy refunds half, but never takes a part of a visit.
    shop.cancel(order, CancellingParty::Buyer).unwrap();
    assert_eq!((shop.card(pass).visits_left(), shop.gateway_refunds(order)), (Some(10), 750));
    shop.buy(&[3], &[pass]).unwrap();
}

#[test]
fn an_exchange_settles_only_the_surcharge_of_a_visit() {
    let mut shop = Shop::new();
    let mut rules = PassTerms::new(1_200, 1);
    rules.covers_up_to = Some(1_500);
    let mut terms = worth(2_400);
    terms.pass = Some(rules);
    let pass = shop.issue(terms);
    let first = shop.buy(&[0], &[pass]).unwrap();
    let gift_card = shop.issue(worth(500));
    let hold = shop.exchange(first, &[10]).unwrap();
    let dearer = shop.order_holds(&[hold], &[gift_card]).unwrap();
    assert_eq!((shop.order(dearer).total, shop.card(gift_card).available), (1_700, 0));
    assert_eq!(shop.buy(&[2], &[pass]), refused(CardRefusal::VisitLimit(1)));
    shop.staff(CardAction::SetBlocked(pass, true)).unwrap();
    assert_eq!(shop.exchange(dearer, &[1]), Err(ExchangeRefusal::NotAllowed.into()));

    // The policy refunds half of the surcharge.
    shop.cancel(dearer, CancellingParty::Buyer).unwrap();
    assert_eq!((shop.card(pass).visits_left(), shop.card(gift_card).available), (Some(2), 250));
}

#[test]
fn an_import_never_refills_and_short_codes_need_a_pin_online() {
    let mut shop = Shop::new();
    let entered = |code: &str, pin: &str| CardCode::parse(code).unwrap().credential(pin);
    let rows = [("A-1001", "42"), ("A-1002", ""), ("a 1oo1", "")];
    let import = CardAction::Import(
        rows.map(|(code, pin)| ImportedCard::new(entered(code, pin), worth(700))).to_vec(),
    );
    assert_eq!(shop.staff(import.clone()), Ok(Outcome::CardsImported(vec![true, true, false])));
    for (code, pin) in [("A1001", ""), ("A1001", "43"), ("A1002", "")] {
        assert_eq!(shop.find(&entered(code, pin), true), Err(CardRefusal::Unknown));
        assert!(shop.find(&entered(code, pin), false).is_ok());
    }
    let card = shop.find(&entered("A1001", "42"), true).unwrap().card.id;
    shop.staff(CardAction::Replace(card, Secret(3))).unwrap();
    shop.staff(CardAction::Expire(card)).unwrap();
    assert_eq!(shop.staff(import), Ok(Outcome::CardsImported(vec![false; 3])));
    assert_eq!(shop.card(card).card.balance, 0);
}

#[test]
fn going_live_keeps_only_imported_cards_and_undoes_their_test_spending() {
    let mut shop = Shop::new();
    let codes = ["1001", "1002"].map(|code| CardCode::parse(code).unwrap().credential("42"));
    let import = CardAction::Import(codes.clone().map(|code| ImportedCard::new(code, worth(1_700))).to_vec());
    shop.staff(import.clone()).unwrap();
    let [kept, written_off] = codes.map(|code| shop.find(&code, true).unwrap().card.id);
    shop.staff(CardAction::Replace(kept, Secret(3))).unwrap();
    shop.staff(CardAction::Expire(written_off)).unwrap();
    shop.issue(worth(500));
    shop.buy(&[0], &[kept]).unwrap();
    shop.buy(&[1], &[kept]).unwrap();
    // An interrupted removal runs again.
    for deleted in [2, 0] {
        let sales = go_live(&mut shop.0);
        assert_eq!((sales.cards, sales.kept_cards), (deleted, 1));
        assert_eq!(shop.find(&shop.credential(kept), true).unwrap().available, 1_700);
    }
    assert_eq!(shop.staff(import), Ok(Outcome::CardsImported(vec![false, true])));
}

#[test]
fn another_seller_neither_accepts_nor_changes_a_card() {
    let mut shop = Shop::new();
    let issue =
        CardCommand::new(VENUE, OrganizationId(2), CardAction::Issue(worth(500), Secret(1)), AccountId(5));
    let issued = shop.submit(&Command::Card(Box::new(issue)));
    let Ok(Outcome::Card(state)) = issued else { panic!("{issued:?}") };
    assert_eq!(shop.buy(&[0], &[state.card.id]), refused(CardRefusal::NotAccepted));
    assert_eq!(shop.staff(CardAction::Replace(state.card.id, Secret(2))), refused(CardRefusal::Unknown));
    assert_eq!(shop.staff(CardAction::Issue(worth(-5), Secret(2))), refused(CardRefusal::Invalid));
}

#[test]
fn adoption_restores_a_card_and_its_spending_in_any_sequence() {
    let mut lost = Shop::new();
    let hold = lost.hold_card(5_000);
    let sale = lost.order_holds(&[hold], &[]).unwrap();
    lost.capture(sale, 5_000);
    let card = lost.funded_by(sale)[0];
    let spent = lost.buy(&[0], &[card]).unwrap();
    lost.staff(CardAction::Replace(card, Secret(3))).unwrap();
    for sequence in [[sale, spent], [spent, sale]] {
        let mut restored = Shop::new();
        restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
        for order in sequence {
            let performance = lost.order(order).performance;
            let changes =
                lost.0.read(|last| restored.0.read(|now| last.changes_missing_from(now, performance)));
            let record = DiscardedCommand::Record(Box::new(changes.unwrap().remove(0)));
            for command in [record, DiscardedCommand::Adopt(order.into())] {
                restored.submit(&Command::Discarded(command)).unwrap();
            }
        }
        let state = restored.find(&lost.credential(card), true).unwrap();
        assert_eq!((state.status, state.available), (CardStatus::Active, 4_000));
    }
}

#[test]
fn a_corrected_email_address_voids_the_code_that_a_stranger_received() {
    let mut shop = Shop::new();
    let hold = shop.hold_card(5_000);
    let order = shop.order_holds(&[hold], &[]).unwrap();
    shop.capture(order, 5_000);
    let card = shop.funded_by(order)[0];
    let sent = shop.credential(card);
    let change = BuyerChange {
        order,
        buyer: fixture::guest_buyer("anne"),
        secret: Secret(8),
        reason: String::new(),
        by: None,
        kind: None,
    };
    shop.apply(Command::CorrectBuyer(change)).unwrap();
    assert_eq!(shop.find(&sent, true), Err(CardRefusal::Replaced));
    let resent = shop.card(card).card.code_for_buyer().unwrap();
    assert_eq!(shop.find(&resent.credential(""), true).unwrap().available, 5_000);
}

#[test]
fn a_card_that_was_spent_from_stays_with_its_holder_when_staff_change_the_buyer() {
    for (level, is_spent) in
        [(levels::CARDS, true), (levels::WHOLE_PURCHASES, false), (levels::WHOLE_PURCHASES, true)]
    {
        let mut shop = Shop::new();
        shop.0.level = level;
        let hold = shop.hold_card(5_000);
        let order = shop.order_holds(&[hold], &[]).unwrap();
        shop.capture(order, 5_000);
        let card = shop.funded_by(order)[0];
        let given = shop.credential(card);
        if is_spent {
            shop.buy(&[0], &[card]).unwrap();
        }
        let buyer = fixture::guest_buyer("bob");
        let change = BuyerChange {
            order,
            buyer,
            secret: Secret(8),
            reason: String::new(),
            by: Some(AccountId(5)),
            kind: None,
        };
        shop.apply(Command::ChangeBuyer(change)).unwrap();
        let stays = is_spent && level == levels::WHOLE_PURCHASES;
        assert_eq!(shop.find(&given, true).is_ok(), stays);
        assert_eq!(shop.card(card).card.code_for_buyer().is_none(), stays);
    }
}

#[test]
fn a_rest_below_the_minimum_after_a_pass_is_waived() {
    let mut shop = Shop::new();
    let fee = fee(FeeScope::Ticket, 30, "0");
    let rules = Some(Arc::new(SalesRules { fees: vec![fee], ..SalesRules::default() }));
    let terms = Terms { rules, ..fixture::default_terms() };
    shop.apply(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true }).unwrap();
    // Each visit leaves the fee and a surcharge of 0.10.
    let mut terms = worth(8_000);
    let mut pass_terms = PassTerms::new(800, 9);
    pass_terms.covers_up_to = Some(990);
    terms.pass = Some(pass_terms);
    let cards = [shop.issue(terms), shop.issue(worth(10))];
    let hold = shop.hold(&[0]);
    let rejected = shop.order_holds(&[hold], &cards);
    assert!(matches!(rejected, Err(Refusal::Pricing(PricingRefusal::BelowMinimum(_)))));

    shop.0.level = levels::WHOLE_PURCHASES;
    let id = shop.order_holds(&[hold], &cards).unwrap();
    let order = shop.order(id);
    let lines: Vec<_> = order.lines().iter().map(|line| (line.amount(), line.discount)).collect();
    assert_eq!((order.status, order.total, lines), (OrderStatus::Booked, 800, vec![(800, 10), (0, 30)]));
    assert_eq!(cards.map(|card| shop.card(card).available), [7_200, 10]);
    shop.cancel(id, CancellingParty::Seller).unwrap();
    assert_eq!((shop.card(cards[0]).available, shop.gateway_refunds(id)), (8_000, 0));

    let two_visits = shop.buy(&[1, 2], &cards[..1]).unwrap();
    assert_eq!(shop.capture(two_visits, 80), OrderStatus::Booked);
}

#[test]
fn a_phone_order_paid_by_card_keeps_its_campaign_and_extension() {
    for level in [levels::CARDS, levels::WHOLE_PURCHASES] {
        let mut shop = Shop::new();
        shop.0.level = level;
        let card = shop.issue(worth(5_000));
        let reserve = reserve_command(fixture::hold_seats("ann", &[0]).selection);
        let reserved = shop.apply(Command::Office(PERFORMANCE.office(), Box::new(reserve)));
        let Ok(Outcome::Office(outcome)) = reserved else { panic!("{reserved:?}") };
        let OfficeOutcome::Reserved(hold) = *outcome else { panic!("{outcome:?}") };
        shop.submit(&link_command(hold, "ann", 60)).unwrap();
        let is_kept = level == levels::WHOLE_PURCHASES;
        let mut request = basket(&[hold]);
        request.cards = vec![shop.credential(card)];
        request.campaign = Campaign::new(["newsletter", "", "", "", ""]).map(Box::new);
        if is_kept {
            "Enjoy".clone_into(&mut request.supplement.card_message);
        }
        let placed = shop.submit(&Command::OrderHolds(Box::new(request)));
        let Ok(Outcome::BasketOrdered(placed)) = placed else { panic!("{placed:?}") };
        let campaign = shop.0.read(|reader| reader.order_campaign(placed.first_order)).unwrap();
        let supplement = shop.0.read(|reader| reader.order_supplement(placed.first_order)).unwrap();
        assert_eq!((campaign.is_some(), supplement.card_message == "Enjoy"), (is_kept, is_kept));
        assert_eq!(supplement.taken_by.as_deref(), Some("Kim"));
    }
}

#[test]
fn a_canceled_performance_extends_a_pass_but_its_holder_cannot_revive_it() {
    let mut shop = Shop::new();
    let passes = [1_000, 2_000].map(|valid_ms: u64| {
        let mut terms = worth(2_000);
        terms.pass = Some(PassTerms::new(1_000, 1));
        terms.expires_at_ms = Some(fixture::START_MS + valid_ms);
        shop.issue(terms)
    });
    let order = shop.buy(&[0], &passes[..1]).unwrap();
    shop.buy(&[1], &passes[1..]).unwrap();
    shop.0.now_ms += 1_000;
    shop.cancel(order, CancellingParty::Buyer).unwrap();
    shop.apply(Command::CancelPerformance { performance: PERFORMANCE, reason: String::new() }).unwrap();
    shop.apply(Command::CancelOrders { performance: PERFORMANCE, limit: 9 }).unwrap();
    assert_eq!(shop.card(passes[0]).status, CardStatus::Expired);
    assert_eq!(shop.card(passes[1]).card.expires_at_ms, Some(shop.0.now_ms + RENEWAL_MS));
}

#[test]
fn the_new_buyer_of_an_order_does_not_get_its_credit() {
    let mut shop = Shop::new();
    let order = shop.buy(&[0, 1], &[]).unwrap();
    shop.capture(order, 2_000);
    let request =
        Cancellation { tickets: vec![order.ticket(0)], ..cancellation(order, CancellingParty::Seller) };
    let source = Box::new(CreditSource::Cancellation(request));
    shop.submit(&Command::RefundToCredit { source, secret: Secret(7) }).unwrap();
    let sent = shop.credential(shop.funded_by(order)[0]);
    let change = BuyerChange {
        order,
        buyer: fixture::guest_buyer("bob"),
        secret: Secret(8),
        reason: String::new(),
        by: Some(AccountId(5)),
        kind: None,
    };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    let state = shop.find(&sent, true).unwrap();
    assert_eq!((state.available, state.card.code_for_buyer()), (1_000, None));
}

#[test]
fn an_account_has_its_credit_and_the_passes_whose_current_code_it_entered() {
    const ANN: AccountId = AccountId(77);
    let mut shop = Shop::new();
    let mut terms = worth(8_000);
    terms.pass = Some(PassTerms::new(800, 9));
    let pass = shop.issue(terms);
    let gift_card = shop.issue(worth(100));
    let buy = |shop: &mut Shop, seats: &[u32], cards: &[CardId]| {
        let holds = vec![BasketHold::new(shop.hold(seats), fixture::secret_for("ann"))];
        let buyer = Buyer { account: Some(ANN), ..fixture::guest_buyer("ann") };
        let mut request = BasketOrder::new(holds, buyer, fixture::sandbox_payment());
        request.cards = cards.iter().map(|card| shop.credential(*card)).collect();
        let outcome = shop.submit(&Command::OrderHolds(Box::new(request)));
        let Ok(Outcome::BasketOrdered(placed)) = outcome else { panic!("{outcome:?}") };
        placed.first_order
    };
    let own = |shop: &Shop, account: AccountId, order: OrderId| -> Vec<CardId> {
        let cards = shop.0.read(|reader| reader.cards_of_account(account, order, 0)).unwrap();
        cards.iter().map(|(_credential, state)| state.card.id).collect()
    };
    let hand_over = |shop: &mut Shop, order: OrderId| {
        let buyer = Buyer { account: Some(AccountId(78)), ..fixture::guest_buyer("bob") };
        let change = BuyerChange {
            order,
            buyer,
            secret: Secret(8),
            reason: String::new(),
            by: Some(AccountId(5)),
            kind: None,
        };
        shop.apply(Command::ChangeBuyer(change)).unwrap();
        assert_eq!([own(shop, ANN, order), own(shop, AccountId(78), order)].concat(), []);
    };

    let refunded = buy(&mut shop, &[0, 1], &[gift_card]);
    shop.capture(refunded, 1_900);
    let request =
        Cancellation { tickets: vec![refunded.ticket(0)], ..cancellation(refunded, CancellingParty::Seller) };
    let source = Box::new(CreditSource::Cancellation(request));
    shop.submit(&Command::RefundToCredit { source, secret: Secret(7) }).unwrap();
    assert_eq!(own(&shop, ANN, refunded), [shop.funded_by(refunded)[0]]);
    hand_over(&mut shop, refunded);

    let [kept, handed_over, erased] = [2, 3, 4].map(|seat| buy(&mut shop, &[seat], &[pass]));
    assert_eq!((own(&shop, ANN, kept), own(&shop, AccountId(78), kept)), (vec![pass], vec![]));
    hand_over(&mut shop, handed_over);
    shop.apply(Command::Anonymise { orders: vec![erased], account: Some(ANN), erasure: None }).unwrap();
    let linked = shop.buy(&[5], &[pass]).unwrap();
    let email = fixture::guest_buyer("ann").email;
    shop.apply(Command::JoinAccount { orders: vec![linked], email, account: ANN }).unwrap();
    assert_eq!([own(&shop, ANN, erased), own(&shop, ANN, linked)].concat(), []);

    shop.staff(CardAction::Replace(pass, Secret(3))).unwrap();
    shop.0.now_ms += 1;
    let again = buy(&mut shop, &[6], &[pass]);
    assert_eq!((own(&shop, ANN, kept), own(&shop, ANN, again)), (vec![], vec![pass]));
}

#[test]
fn an_invoice_for_cards_needs_no_tax_exemption_from_level_21() {
    for (level, is_issued) in [(levels::CARDS, false), (levels::CARD_INVOICES, true)] {
        let mut shop = Shop::new();
        shop.0.level = level;
        let hold = shop.hold_card(5_000);
        let order = shop.order_holds(&[hold], &[]).unwrap();
        shop.capture(order, 5_000);
        let mut document = document_request(1, order, "Acme, 1 Main St");
        document.tickets.truncate(1);
        document.heading.street_address = "Mill Lane 4".to_owned();
        document.heading.tax_number = "DE1".to_owned();
        let mut request = InvoiceRequest::new(IssueMode::Requested, document, InvoiceSettings::default());
        request.is_in_eu = true;
        let waiting = Refusal::IncompleteInvoice(vec![MissingContent::TaxExemption]);
        let result = shop.submit(&Command::Invoice(Box::new(request)));
        assert_eq!(result.err(), (!is_issued).then_some(waiting));
    }
}

struct Shop(TestLedger);

impl Shop {
    fn new() -> Self {
        let mut shop = Self(TestLedger::new());
        shop.0.level = levels::CARDS;
        let layout = fixture::parse_layout(".......... ,,,,,,,,,,");
        shop.apply(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        let rules = Some(Arc::new(SalesRules { allows_exchange: true, ..SalesRules::default() }));
        let mut terms = Terms { rules, ..fixture::default_terms() };
        terms.refund.share_basis_points = 5_000;
        let kind = CardProductKind::GiftCard { suggested: vec![5_000], min: 500, max: 10_000 };
        let product = Box::new(CardProduct::new("Gift card".to_owned(), terms.currency, kind));
        let events = vec![(terms.event, SELLER), (EventId::for_card_product(PRODUCT), SELLER)];
        shop.apply(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
        shop.submit(&Command::OfferCards { performance: PRODUCT, product }).unwrap();
        shop.submit(&Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
        shop
    }

    #[track_caller]
    fn apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        let result = self.0.apply_command(command);
        self.0.audit();
        result
    }

    #[track_caller]
    fn submit(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let result = self.0.submit(None, command);
        self.0.audit();
        result
    }

    fn staff(&mut self, action: CardAction) -> Result<Outcome, Refusal> {
        self.submit(&Command::Card(Box::new(CardCommand::new(VENUE, SELLER, action, AccountId(5)))))
    }

    fn issue(&mut self, terms: CardTerms) -> CardId {
        let issued = self.staff(CardAction::Issue(terms, Secret(1)));
        let Ok(Outcome::Card(state)) = issued else { panic!("{issued:?}") };
        state.card.id
    }

    fn card(&self, id: CardId) -> CardState {
        self.0.read(|reader| reader.card(id, self.0.now_ms)).unwrap().unwrap()
    }

    /// Returns the card's current code as its holder would type it.
    fn credential(&self, id: CardId) -> CardCredential {
        CardCode::parse(&self.card(id).card.code().unwrap().reveal().to_lowercase()).unwrap().credential("")
    }

    fn find(&self, entered: &CardCredential, is_online: bool) -> Result<CardState, CardRefusal> {
        self.0.read(|reader| reader.find_card(VENUE, entered, is_online, self.0.now_ms)).unwrap()
    }

    fn funded_by(&self, order: OrderId) -> Vec<CardId> {
        let cards = self.0.read(|reader| reader.cards_of_purchase(&self.order(order), 0)).unwrap();
        cards.iter().map(|state| state.card.id).collect()
    }

    fn order(&self, id: OrderId) -> Order {
        self.0.read(|reader| reader.order(id)).unwrap().unwrap()
    }

    fn hold(&mut self, seats: &[u32]) -> HoldId {
        hold_id(&self.apply(Command::Hold(fixture::hold_seats("ann", seats))).unwrap())
    }

    fn hold_card(&mut self, amount: i64) -> HoldId {
        let mut request = CardHoldRequest::new(PRODUCT, Holder::Guest(1), fixture::secret_for("ann"));
        request.amount = Some(amount);
        let held = self.submit(&Command::HoldCards(Box::new(request)));
        let Ok(outcome) = held else { panic!("{held:?}") };
        hold_id(&outcome)
    }

    fn exchange(&mut self, order: OrderId, seats: &[u32]) -> Result<HoldId, Refusal> {
        let hold = fixture::hold_seats("ann", seats);
        let request = ExchangeRequest {
            order,
            tickets: Vec::new(),
            hold,
            pass: None,
            by: None,
            waives_difference: false,
        };
        Ok(hold_id(&self.apply(Command::Exchange(Box::new(request)))?))
    }

    /// Returns the order that has the payment.
    fn order_holds(&mut self, holds: &[HoldId], cards: &[CardId]) -> Result<OrderId, Refusal> {
        let codes = cards.iter().map(|card| self.credential(*card)).collect();
        self.order_with_codes(holds, codes)
    }

    fn order_with_codes(&mut self, holds: &[HoldId], codes: Vec<CardCredential>) -> Result<OrderId, Refusal> {
        let holds = holds.iter().map(|hold| BasketHold::new(*hold, fixture::secret_for("ann"))).collect();
        let mut request = BasketOrder::new(holds, fixture::guest_buyer("ann"), fixture::sandbox_payment());
        request.payment.checkout = Some(Box::new(Checkout { minimum_charge: 50, ..Checkout::default() }));
        request.cards = codes;
        let outcome = self.submit(&Command::OrderHolds(Box::new(request)))?;
        let Outcome::BasketOrdered(placed) = outcome else { panic!("{outcome:?}") };
        Ok(placed.first_order)
    }

    fn buy(&mut self, seats: &[u32], cards: &[CardId]) -> Result<OrderId, Refusal> {
        let hold = self.hold(seats);
        self.order_holds(&[hold], cards)
    }

    fn capture(&mut self, order: OrderId, amount: i64) -> OrderStatus {
        self.apply(fixture::capture_command(order, amount)).unwrap();
        self.order(order).status
    }

    fn cancel(&mut self, order: OrderId, party: CancellingParty) -> Result<Outcome, Refusal> {
        self.apply(Command::Cancel(cancellation(order, party)))
    }

    fn report(&mut self, order: OrderId, amount: i64, act: GatewayRefundState) {
        let intent = format!("pi-{order}");
        self.apply(Command::NoteAtGateway { order, intent, name: "dp".to_owned(), amount, act }).unwrap();
    }

    fn gateway_refunds(&self, order: OrderId) -> i64 {
        let refunds = self.order(order).refunds.into_iter();
        refunds.filter(|refund| refund.status == RefundStatus::Requested).map(|refund| refund.amount).sum()
    }
}

fn worth(amount: i64) -> CardTerms {
    CardTerms::new(fixture::default_terms().currency, amount)
}

fn refused<T>(reason: CardRefusal) -> Result<T, Refusal> {
    Err(Refusal::Card { index: 0, reason })
}

pub(crate) fn cancellation(order: OrderId, ground: CancellingParty) -> Cancellation {
    Cancellation {
        order,
        tickets: Vec::new(),
        ground,
        reason: String::new(),
        by: None,
        frees_used_seats: false,
    }
}

fn hold_id(outcome: &Outcome) -> HoldId {
    let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
    held.hold
}
