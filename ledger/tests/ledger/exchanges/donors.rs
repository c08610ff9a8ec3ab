//! The donor of an order that is handed over, and erasures that outlast a change of buyer.

use marquee_ledger::accounting::documents::DocumentCommand;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{AccountEmailChange, Customer, CustomerAction, CustomerCommand, CustomerRef};
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};

use super::donations::order_with_donation;
use super::*;
use crate::accounting::documents::document_request;
use crate::gift_cards::SELLER;
use crate::recovery::two_histories::{Fork, PATHS, Path};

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

    /// Creates the customer of an order's buyer.
    fn link_customer(&mut self, order: OrderId) -> Customer {
        let events = vec![(self.order(order).event, SELLER)];
        self.apply(Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
        let record = CustomerRef::Record(CustomerRecord::Order(order));
        let link = CustomerCommand::new(SELLER, record, CustomerAction::Link);
        self.apply(Command::Customer(Box::new(link))).unwrap();
        let customers = self.0.read(|reader| reader.customers(VENUE, None, usize::MAX)).unwrap();
        let email = self.order(order).buyer.email;
        customers.into_iter().find(|customer| customer.email == email).unwrap()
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
    for erases_orders_first in [false, true] {
        let (mut theater, order) = order_with_donation(levels::HANDOVERS);
        let other = theater.buy(&[1]);
        let customer = theater.link_customer(other);
        theater.hand_over(order, "bob");
        if erases_orders_first {
            theater.erase_in(other, None, ErasureScope::Buyer { changes: 0 }, 0);
            assert!(theater.0.read(|reader| reader.customers(VENUE, None, 1)).unwrap().is_empty());
        }
        theater.apply(Command::Customer(Box::new(CustomerCommand::erasure(&customer, 0)))).unwrap();
        assert_eq!(theater.donor(order), Some(Buyer::default()));
        assert_eq!(theater.order(order).buyer, fixture::guest_buyer("bob"));
    }
}

#[test]
fn a_donor_follows_their_customers_name_and_email() {
    let (mut theater, order) = order_with_donation(levels::HANDOVERS);
    let [first, second] = [1, 2].map(|seat| theater.buy(&[seat]));
    theater.hand_over(second, "anne");
    let [ann, anne] = [first, second].map(|order| theater.link_customer(order).id);
    theater.hand_over(order, "bob");
    let set_email = CustomerAction::SetEmail { email: "new@example.org".to_owned(), language: String::new() };
    for (action, name, email) in [
        (CustomerAction::Merge { other: ann, takes: Vec::new() }, "anne", "ann@example.org"),
        (CustomerAction::Rename("Anna".to_owned()), "Anna", "ann@example.org"),
        (set_email, "Anna", "new@example.org"),
    ] {
        let command = CustomerCommand::new(SELLER, CustomerRef::Id(anne), action);
        theater.apply(Command::Customer(Box::new(command))).unwrap();
        let donor = theater.donor(order).unwrap();
        assert_eq!([donor.name, donor.email], [name, email]);
    }
}

#[test]
fn a_donor_follows_the_email_of_a_customer_created_after_the_handover() {
    for is_correction in [false, true] {
        let (mut theater, order) = order_with_donation(levels::HANDOVERS);
        let events = vec![(theater.order(order).event, SELLER)];
        theater.apply(Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
        theater.hand_over(order, "bob");
        let later = theater.buy(&[1]);
        let id = theater.link_customer(later).id;
        let email = "new@example.org".to_owned();
        if is_correction {
            let buyer = Buyer { email, ..fixture::guest_buyer("ann") };
            theater.change_buyer(later, buyer, BuyerChangeKind::CORRECTION);
        } else {
            let action = CustomerAction::SetEmail { email, language: String::new() };
            let command = CustomerCommand::new(SELLER, CustomerRef::Id(id), action);
            theater.apply(Command::Customer(Box::new(command))).unwrap();
        }
        assert_eq!(theater.donor(order).unwrap().email, "new@example.org");
    }
}

#[test]
fn a_donor_follows_their_accounts_email() {
    let (mut theater, order) = order_with_donation(levels::HANDOVERS);
    let donor = Buyer { account: ACCOUNT, ..fixture::guest_buyer("ann") };
    theater.change_buyer(order, donor.clone(), BuyerChangeKind::CORRECTION);
    theater.hand_over(order, "bob");
    let change = AccountEmailChange::new(VENUE, ACCOUNT.unwrap(), donor.email, "new@example.org".to_owned());
    theater.apply(Command::ChangeAccountEmail(Box::new(change))).unwrap();
    assert_eq!(theater.donor(order).unwrap().email, "new@example.org");
}

#[test]
fn an_adopted_order_keeps_its_donor() {
    for path in PATHS {
        let (mut lost, _earlier) = order_with_donation(levels::HANDOVERS);
        let (fork, current) = Fork::new(path, &mut lost.0);
        let mut current = Theater(current);
        let order = lost.buy_with_donation(1);
        lost.hand_over(order, "bob");
        fork.recover(&mut lost.0, &mut current.0).unwrap();
        assert_eq!(current.donor(order), Some(fixture::guest_buyer("ann")), "{path:?}");
    }
}

#[test]
fn adoption_does_not_undo_the_erasure_of_a_donor() {
    let (mut lost, _earlier) = order_with_donation(levels::HANDOVERS);
    let mut restored = Theater(Fork::new(Path::Restore, &mut lost.0).1);
    let later = lost.buy_with_donation(1);
    let donor = Buyer { account: ACCOUNT, ..fixture::guest_buyer("ann") };
    lost.change_buyer(later, donor, BuyerChangeKind::CORRECTION);
    lost.hand_over(later, "bob");
    restored.record_changes_of(&lost);

    restored.erase_in(later, ACCOUNT, ErasureScope::Account, 0);
    restored.adopt_change(later).unwrap();
    assert_eq!(restored.donor(later), Some(Buyer::default()));
}

#[test]
fn erasing_a_donor_erases_them_as_the_buyer_of_a_discarded_order() {
    let (mut lost, order) = order_with_donation(levels::HANDOVERS);
    let donor = Buyer { account: ACCOUNT, ..fixture::guest_buyer("ann") };
    lost.change_buyer(order, donor, BuyerChangeKind::CORRECTION);
    let mut restored = Theater(Fork::new(Path::Restore, &mut lost.0).1);
    lost.cancel(order, &[], CancellingParty::Seller);
    restored.record_changes_of(&lost);
    restored.hand_over(order, "bob");
    let accounts = |theater: &Theater| {
        theater.0.read(|reader| reader.discarded_changes(None, 9)).unwrap().remove(0).accounts
    };
    assert_eq!(accounts(&restored), [ACCOUNT.unwrap()]);
    restored.erase_in(order, None, ErasureScope::Buyer { changes: 1 }, 0);
    assert!(accounts(&restored).is_empty());
}

#[test]
fn a_correction_keeps_a_deferred_erasure() {
    let (mut theater, _earlier) = order_with_donation(levels::HANDOVERS);
    let order = theater.buy(&[1, 2]);
    // The pending refund defers the erasure.
    theater.cancel(order, &[0], CancellingParty::Seller);
    theater.erase_in(order, None, ErasureScope::Buyer { changes: 0 }, 0);
    assert_eq!(theater.order(order).buyer, fixture::guest_buyer("ann"));
    theater.change_buyer(order, fixture::guest_buyer("anne"), BuyerChangeKind::CORRECTION);
    let corrected = theater.order(order);
    assert!(theater.0.read(|reader| reader.is_erasure_requested(&corrected)).unwrap());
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
