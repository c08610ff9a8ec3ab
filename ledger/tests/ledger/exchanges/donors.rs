//! The donor of an order that is handed over, and their erasure.

use marquee_ledger::accounting::documents::DocumentCommand;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerAction, CustomerCommand, CustomerRef};
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};

use super::donations::order_with_donation;
use super::*;
use crate::accounting::documents::document_request;
use crate::gift_cards::SELLER;

const ACCOUNT: Option<AccountId> = Some(AccountId(77));

impl Theater {
    fn change_buyer(&mut self, order: OrderId, buyer: Buyer, kind: BuyerChangeKind) {
        let kind = Some(kind);
        let change =
            BuyerChange { order, buyer, secret: Secret(8), reason: String::new(), by: SUPPORT, kind };
        self.apply(Command::ChangeBuyer(change)).unwrap();
    }

    fn hand_over(&mut self, order: OrderId, name: &str) {
        self.change_buyer(order, fixture::guest_buyer(name), BuyerChangeKind::Handover);
    }

    fn donor(&self, order: OrderId) -> Option<Buyer> {
        self.0.read(|reader| reader.donor(order)).unwrap().map(|donor| donor.person)
    }

    fn erase_in(
        &mut self,
        order: OrderId,
        account: Option<AccountId>,
        scope: ErasureScope,
        invoices_before_ms: u64,
    ) {
        let erasure = Some(Erasure { scope, invoices_before_ms });
        self.apply(Command::Anonymise { orders: vec![order], account, erasure }).unwrap();
    }
}

#[test]
fn the_donor_outlasts_later_buyers_until_the_order_returns() {
    let (mut theater, order) = order_with_donation(levels::HANDOVERS);
    theater.change_buyer(order, fixture::guest_buyer("anne"), BuyerChangeKind::CORRECTION);
    assert_eq!(theater.donor(order), None);
    theater.hand_over(order, "bob");
    theater.hand_over(order, "cid");
    theater.erase_in(order, None, theater.order(order).buyer_erasure_scope(), 0);
    theater.erase_in(order, ACCOUNT, ErasureScope::Account, 0);
    assert_eq!(theater.donor(order), Some(fixture::guest_buyer("anne")));
    theater.hand_over(order, "anne");
    assert_eq!(theater.donor(order), None);

    let plain = theater.buy(&[1]);
    theater.hand_over(plain, "bob");
    assert_eq!(theater.donor(plain), None);
}

#[test]
fn each_erasure_of_the_donor_leaves_the_donation_anonymous() {
    for (account, scope) in [
        (ACCOUNT, ErasureScope::Account),
        (None, ErasureScope::Buyer { changes: 1 }),
        (None, ErasureScope::Expired),
    ] {
        let (mut theater, order) = order_with_donation(levels::HANDOVERS);
        let donor = Buyer { account, ..fixture::guest_buyer("ann") };
        theater.change_buyer(order, donor.clone(), BuyerChangeKind::CORRECTION);
        theater.hand_over(order, "bob");
        assert_eq!(theater.donor(order), Some(donor));
        theater.erase_in(order, account, scope, 0);
        assert_eq!(theater.donor(order), Some(Buyer::default()), "{scope:?}");
        assert_eq!(theater.order(order).buyer.name.is_empty(), scope == ErasureScope::Expired);
    }
}

#[test]
fn erasing_a_customer_erases_them_as_a_donor() {
    let (mut theater, order) = order_with_donation(levels::HANDOVERS);
    let events = vec![(theater.order(order).event, SELLER)];
    theater.apply(Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
    let other = CustomerRef::Record(CustomerRecord::Order(theater.buy(&[1])));
    theater
        .apply(Command::Customer(Box::new(CustomerCommand::new(SELLER, other, CustomerAction::Link))))
        .unwrap();
    theater.hand_over(order, "bob");
    let customer = theater.0.read(|reader| reader.customers(VENUE, None, 1)).unwrap().remove(0);
    theater.apply(Command::Customer(Box::new(CustomerCommand::erasure(&customer, 0)))).unwrap();
    assert_eq!(theater.donor(order), Some(Buyer::default()));
    assert_eq!(theater.order(order).buyer, fixture::guest_buyer("bob"));
}

#[test]
fn a_later_invoice_for_the_donor_is_hidden_and_kept_for_its_legal_period() {
    let (mut theater, order) = order_with_donation(levels::HANDOVERS);
    theater.hand_over(order, "bob");
    let mut request = document_request(1, order, "Ann, 1 High Street");
    request.tickets.truncate(1);
    theater.apply(Command::Document(DocumentCommand::Issue(Box::new(request)))).unwrap();
    let invoice =
        |theater: &Theater| theater.0.read(|reader| reader.current_document(order)).unwrap().unwrap();
    assert!(invoice(&theater).names_former_buyer);

    theater.erase_in(order, None, ErasureScope::Buyer { changes: 0 }, 0);
    assert!(!invoice(&theater).is_redacted);
    for request in theater.0.read(|reader| reader.deferred_erasures_of(order)).unwrap() {
        theater.erase_in(order, request.account, request.scope, u64::MAX);
    }
    assert!(invoice(&theater).is_redacted);
    assert_eq!(theater.order(order).buyer, fixture::guest_buyer("bob"));
}
