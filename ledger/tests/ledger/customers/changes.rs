//! New names and e-mail addresses, merges and erasures.

use marquee_ledger::box_office::till::RequestedSeats;
use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    AccountEmailChange, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef, CustomerRefusal,
    EMAIL_CODE_MS, EmailRequest,
};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackageAction, Subscriber};
use marquee_ledger::tickets::attendees::NameChange;
use marquee_ledger::{AccountId, Command, CustomerId, OrderId, Refusal};

use super::{ann, buyer, new_shop, note, reservation, sale, with_contact, with_pick};
use crate::checkout::baskets::{Shop, performance};
use crate::fixture::VENUE;
use crate::gift_cards::SELLER;
use crate::packages::{DEADLINE_MS, NEXT};

const NEW_EMAIL: &str = "new@example.org";
const LINK: Secret = Secret(77);
const NO_PENDING_EMAIL: Refusal = Refusal::Customer(CustomerRefusal::NoPendingEmail);

fn request_email(shop: &mut Shop, id: CustomerId, orders: &[OrderId]) {
    let request = EmailRequest::new(NEW_EMAIL.to_owned(), "en".to_owned(), LINK, "123456".to_owned());
    let mut command =
        CustomerCommand::new(SELLER, CustomerRef::Id(id), CustomerAction::RequestEmail(request));
    command.records = orders.iter().copied().map(CustomerRecord::Order).collect();
    shop.submit_customer(command).unwrap();
}

fn confirm(link: Secret, code: &str) -> CustomerAction {
    CustomerAction::ConfirmEmail { link, code: code.to_owned() }
}

#[test]
fn a_new_name_reaches_the_own_records_and_keeps_codes_and_links() {
    let mut shop = new_shop();
    let order = shop.sell_series_to(0, ann(), note("Aisle"));
    let id = shop.customer_of(order).id;
    shop.renew_until(DEADLINE_MS);
    shop.reserve_by(&with_pick(reservation(5, "", ""), id));
    let before = shop.order(order);
    let renewal = shop.renewals().remove(0);
    shop.change_customer(id, CustomerAction::Rename("Ann Berg".to_owned())).unwrap();
    // The customer, three orders, the renewal and the reservation.
    assert_eq!(shop.rows_with(["Ann Berg"]), [6]);
    let after = shop.order(order);
    assert_eq!(
        (after.secret, after.tickets, after.postings),
        (before.secret, before.tickets, before.postings)
    );
    assert_eq!(shop.renewals()[0].secret, renewal.secret);
    let invalid = Refusal::Customer(CustomerRefusal::InvalidText);
    assert_eq!(shop.change_customer(id, CustomerAction::Rename(" ".to_owned())), Err(invalid));
}

#[test]
fn a_confirmed_email_address_reaches_the_chosen_purchases_without_an_account() {
    let mut shop = new_shop();
    let series = shop.sell_series_to(0, ann(), note("Aisle"));
    let unchosen = shop.sell_to(6, 0, ann(), note("Aisle"));
    let online = shop.buy_online_as(1, ann());
    let with_account = shop.buy_online_as(2, Buyer { account: Some(AccountId(5)), ..ann() });
    shop.renew_until(DEADLINE_MS);
    let id = shop.customer_of(series).id;
    request_email(&mut shop, id, &[series, online, with_account]);
    assert_eq!(shop.rows_with([NEW_EMAIL]), [1]);
    assert_eq!(shop.0.read(|reader| reader.customers_with_email(VENUE, NEW_EMAIL)).unwrap(), []);

    let outcome = shop.change_customer(id, confirm(LINK, "123456"));
    assert!(
        matches!(&outcome, Ok(CustomerOutcome::EmailChanged(orders)) if orders.len() == 4),
        "{outcome:?}"
    );
    let is_new =
        [series, online, unchosen, with_account].map(|order| shop.order(order).buyer.email == NEW_EMAIL);
    assert_eq!(is_new, [true, true, false, false]);
    assert_eq!(shop.renewals()[0].buyer.email, NEW_EMAIL);
    assert_eq!(Vec::from_iter(shop.customer_of(unchosen).emails()), [NEW_EMAIL, "ann@example.org"]);
    assert_eq!(shop.change_customer(id, confirm(LINK, "123456")), Err(NO_PENDING_EMAIL));
}

#[test]
fn a_pending_email_address_ends_after_five_wrong_codes_or_a_week() {
    let mut shop = new_shop();
    let order = shop.sell_to(0, 0, ann(), note("Aisle"));
    let id = shop.customer_of(order).id;
    request_email(&mut shop, id, &[order]);
    assert_eq!(shop.change_customer(id, confirm(Secret(1), "123456")), Err(NO_PENDING_EMAIL));
    for left in (0..5).rev() {
        assert_eq!(shop.change_customer(id, confirm(LINK, "000000")), Ok(CustomerOutcome::WrongCode(left)));
    }
    assert_eq!(shop.change_customer(id, confirm(LINK, "123456")), Err(NO_PENDING_EMAIL));
    assert_eq!(shop.rows_with([NEW_EMAIL]), [0]);
    request_email(&mut shop, id, &[order]);
    shop.wait(EMAIL_CODE_MS);
    assert_eq!(shop.change_customer(id, confirm(LINK, "123456")), Err(NO_PENDING_EMAIL));
}

#[test]
fn a_customer_follows_an_account_only_from_a_confirmed_and_unshared_email_address() {
    for (was_confirmed, is_shared) in [(true, false), (false, false), (true, true)] {
        let mut shop = new_shop();
        let account = AccountId(5);
        let own = shop.buy_online_as(1, Buyer { account: Some(account), ..ann() });
        let series = shop.sell_series_to(0, ann(), note("Aisle"));
        shop.renew_until(DEADLINE_MS);
        if is_shared {
            shop.sell_to(6, 0, buyer("Bob", "ann@example.org"), note("Front"));
        }
        let mut change = AccountEmailChange::new(VENUE, account, ann().email, NEW_EMAIL.to_owned());
        change.was_confirmed = was_confirmed;
        change.records = [own, series].map(CustomerRecord::Order).into();
        shop.submit(&Command::ChangeAccountEmail(Box::new(change))).unwrap();
        let follows = was_confirmed && !is_shared;
        let emails = [
            shop.order(own).buyer.email,
            shop.order(series).buyer.email,
            shop.customer_of(series).email,
            shop.renewals().remove(0).buyer.email,
        ];
        assert_eq!(emails.map(|email| email == NEW_EMAIL), [true, false, follows, follows]);
    }
}

#[test]
fn a_merge_changes_no_buyer_and_the_old_ids_lead_to_the_survivor() {
    let mut shop = new_shop();
    let people = [buyer("Jo", ""), ann(), buyer("A. Lee", "work@example.org")];
    let orders =
        [0, 1, 2].map(|seat| shop.sell_to(0, seat, people[seat as usize].clone(), note(&seat.to_string())));
    let [first, second, third] = orders.map(|order| shop.customer_of(order).id);
    let merge = |other| CustomerAction::Merge { other, takes: Vec::new() };
    shop.change_customer(second, merge(third)).unwrap();
    shop.change_customer(first, merge(third)).unwrap();
    let survivor = shop.0.read(|reader| reader.customer(third)).unwrap().unwrap();
    assert_eq!(
        (survivor.id, survivor.name.as_str(), survivor.contact.note.text.as_str()),
        (first, "Jo", "0")
    );
    assert_eq!(Vec::from_iter(survivor.emails()), ["ann@example.org", "work@example.org"]);
    assert_eq!(orders.map(|order| shop.order(order).buyer), people);
    let same = Refusal::Customer(CustomerRefusal::SameCustomer);
    assert_eq!(shop.change_customer(second, merge(third)), Err(same));

    shop.erase_customer(&survivor);
    assert_eq!(orders.map(|order| shop.order(order).buyer), [(); 3].map(|()| Buyer::default()));
    let unknown = Refusal::Customer(CustomerRefusal::Unknown);
    assert_eq!(shop.change_customer(third, CustomerAction::Link), Err(unknown));
}

#[test]
fn an_order_under_the_name_that_a_merge_discards_is_erased_with_the_survivor() {
    let mut shop = new_shop();
    let first = shop.sell_to(1, 0, ann(), note("Aisle"));
    let hold = shop.reserve_by(&with_contact(reservation(0, "A. Lee", ""), note("Calls")));
    shop.apply(sale(0, RequestedSeats::Reserved(hold), buyer("A. Lee", "work@example.org"))).unwrap();
    let second = shop.newest_order(0);
    let other = shop.customer_of(second).id;
    shop.change_customer(shop.customer_of(first).id, CustomerAction::Merge { other, takes: Vec::new() })
        .unwrap();
    shop.erase_customer(&shop.customer_of(first));
    assert_eq!(shop.order(second).buyer, Buyer::default());
}

#[test]
fn a_moved_record_takes_its_subscription_along() {
    let mut shop = new_shop();
    let series = shop.sell_series_to(0, buyer("Jo", ""), note("Wrong"));
    let single = shop.sell_to(6, 0, buyer("Jo", ""), note("Right"));
    shop.renew_until(DEADLINE_MS);
    let id = shop.customer_of(single).id;
    shop.change_customer(id, CustomerAction::Move(CustomerRecord::Order(series))).unwrap();
    assert_eq!(shop.0.read(|reader| reader.customer_records(id)).unwrap().len(), 5);
    assert_eq!(shop.all_customers().len(), 1);
}

#[test]
fn an_erasure_frees_kept_and_reserved_seats_and_removes_the_names_on_tickets() {
    let mut shop = new_shop();
    let order = shop.sell_series_to(0, ann(), note("Aisle"));
    let customer = shop.customer_of(order);
    shop.renew_until(DEADLINE_MS);
    shop.reserve_by(&with_pick(reservation(1, "", ""), customer.id));
    let names = NameChange::new(VENUE, vec![(order.ticket(0), "#guest#".to_owned())], true);
    shop.submit(&Command::NameTickets(Box::new(names))).unwrap();
    assert_eq!([0, 3].map(|date| shop.seat_letters(date)), ["bh...", "k...."]);

    // The archive repeats the same command.
    let erasure = Command::Customer(Box::new(CustomerCommand::erasure(&customer, 0)));
    for command in [erasure.erasure_to_repeat().unwrap(), erasure] {
        shop.submit(&command).unwrap();
        assert_eq!([0, 3].map(|date| shop.seat_letters(date)), ["b....", "....."]);
        assert_eq!(shop.rows_with(["#guest#", "Aisle"]), [0, 0]);
    }
}

#[test]
fn an_erasure_is_rejected_if_its_customer_has_changed_since_the_review() {
    let changed = Err(Refusal::Customer(CustomerRefusal::ChangedSinceReview));
    let reviewed = |shop: &Shop, order| {
        CustomerCommand::erasure(&shop.customer_of(order), 0)
            .with_review(Some(vec![CustomerRecord::Order(order)]))
    };
    let mut shop = new_shop();
    let anns = shop.sell_to(0, 0, ann(), note("Aisle"));
    let bobs = shop.sell_to(0, 1, buyer("Bob", "bob@example.org"), note("Balcony"));
    let cys = shop.sell_to(0, 2, buyer("Cy", "cy@example.org"), note("Circle"));
    let [of_ann, of_bob, of_cy] = [anns, bobs, cys].map(|order| reviewed(&shop, order));

    let merge = CustomerAction::Merge { other: shop.customer_of(bobs).id, takes: Vec::new() };
    shop.change_customer(shop.customer_of(anns).id, merge).unwrap();
    shop.sell_to(1, 0, buyer("Cy", "cy@example.org"), note("Circle"));
    for command in [of_ann, of_bob.clone(), of_cy] {
        assert_eq!(shop.submit_customer(command), changed);
    }
    assert_eq!([anns, bobs, cys].map(|order| shop.order(order).buyer.email.is_empty()), [false; 3]);

    let dees = shop.sell_to(0, 3, buyer("Dee", "dee@example.org"), note("Door"));
    shop.submit_customer(reviewed(&shop, dees)).unwrap();
    assert_eq!(shop.order(dees).buyer, Buyer::default());

    // A restore repeats an erasure without its review.
    shop.submit(&Command::Customer(Box::new(of_bob)).erasure_to_repeat().unwrap()).unwrap();
    assert_eq!(shop.order(bobs).buyer, Buyer::default());
}

#[test]
fn a_reservation_without_a_customer_is_erased_alone() {
    let mut shop = new_shop();
    let hold = shop.reserve_by(&reservation(0, "#caller#", ""));
    let record = CustomerRecord::Reservation(performance(0), hold);
    let command = CustomerCommand::new(SELLER, CustomerRef::Record(record), CustomerAction::EraseReservation);
    assert_eq!(shop.rows_with(["#caller#"]), [1]);
    let erasure = Command::Customer(Box::new(command));
    for command in [erasure.erasure_to_repeat().unwrap(), erasure] {
        shop.submit(&command).unwrap();
        assert_eq!(shop.rows_with(["#caller#"]), [0]);
        assert_eq!(shop.seat_letters(0), ".....");
    }
}

#[test]
fn a_file_with_a_corrected_name_imports_no_second_renewal() {
    let mut shop = new_shop();
    shop.renew_until(DEADLINE_MS);
    let import = |shop: &mut Shop, name| {
        let subscriber = Subscriber::new(buyer(name, ""), vec![(SeatOrArea::Seat(1), "adult".to_owned())]);
        shop.change_package(NEXT, PackageAction::Import { subscribers: vec![subscriber], seed: Secret(3) })
            .unwrap();
    };
    import(&mut shop, "Jo Smyth");
    shop.change_customer(shop.all_customers()[0].id, CustomerAction::Rename("Jo Smith".to_owned())).unwrap();
    import(&mut shop, "Jo Smyth");
    import(&mut shop, "Jo Smith");
    assert_eq!((shop.renewals().len(), shop.all_customers().len()), (1, 1));
}
