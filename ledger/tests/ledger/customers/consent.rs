//! The marketing consent that clerks record for a sale or a phone order.

use marquee_ledger::box_office::phone_orders::PaymentLinkRequest;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Sale, TillTransaction};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::command::{OrderRequest, Secret};
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, HoldId, OrderId, levels};

use super::{ann, buyer, new_shop, note, reservation, ring, sale, with_pick};
use crate::box_office::basket_till::{CASH, seat, till_id};
use crate::checkout::baskets::{Shop, performance};
use crate::fixture::{sandbox_payment, secret_for};

fn consent_shop() -> Shop {
    let mut shop = new_shop();
    shop.0.level = levels::COMPLETE_MERGES;
    shop
}

fn sale_with_consent(number: u32, buyer: Buyer) -> Command {
    let sale = Sale {
        performance: performance(0),
        places: RequestedSeats::Free(seat(number)),
        buyer,
        secret: Secret(8),
        seller: String::new(),
        options: None,
        has_marketing_consent: true,
    };
    let transaction = TillTransaction { sale: Some(sale), back: None, tender: CASH, expected: None };
    ring(Operation::Transact(Box::new(transaction)))
}

fn basket_with_consent(dates: &[usize], number: u32) -> BasketSale {
    let item =
        |date: &usize| BasketItem::Tickets(performance(*date), RequestedSeats::Free(seat(number)), None);
    let items = dates.iter().map(item).collect();
    let buyer = buyer("Ann", &ann().email);
    BasketSale { items, buyer, has_marketing_consent: true, ..BasketSale::default() }
}

fn at_till(transaction: BasketTransaction) -> Command {
    Command::TransactAtTill(Box::new(TillBasket::new(
        till_id(),
        transaction,
        CASH,
        secret_for("ann"),
        "Kim".to_owned(),
    )))
}

impl Shop {
    fn choice_of(&self, order: OrderId) -> Option<MarketingChoice> {
        self.0.read(|reader| reader.order(order)).unwrap().unwrap().choice.marketing
    }

    fn granted_now(&self) -> MarketingChoice {
        MarketingChoice { is_granted: true, at_ms: self.0.now_ms }
    }

    fn take_phone_order(&mut self, number: u32) -> HoldId {
        let sale = basket_with_consent(&[0], number);
        self.reserve_by(&at_till(BasketTransaction::PaymentLink { sale, minutes: 60, until_ms_before: 0 }))
    }

    fn send_link_to(&mut self, hold: HoldId, email: &str, has_marketing_consent: bool) {
        let mut request =
            PaymentLinkRequest::new(hold, email.to_owned(), "Kim".to_owned(), 60, secret_for("ann"));
        request.has_marketing_consent = has_marketing_consent;
        self.submit(&Command::IssuePaymentLink(Box::new(request))).unwrap();
    }
}

#[test]
fn a_tills_orders_store_the_consent_if_they_get_an_email_address() {
    let mut shop = consent_shop();
    let granted = Some(shop.granted_now());
    let unasked = shop.sell_to(0, 0, ann(), note("Aisle"));
    assert_eq!(shop.choice_of(unasked), None);

    let picked = with_pick(sale_with_consent(3, Buyer::default()), shop.customer_of(unasked).id);
    for (command, expected) in [
        (sale_with_consent(1, ann()), granted),
        (sale_with_consent(2, buyer("Bo", "")), None),
        (picked, granted),
    ] {
        shop.submit(&command).unwrap();
        assert_eq!(shop.choice_of(shop.newest_order(0)), expected);
    }

    shop.submit(&at_till(BasketTransaction::Sale(basket_with_consent(&[0, 1], 4)))).unwrap();
    assert_eq!([0, 1].map(|date| shop.choice_of(shop.newest_order(date))), [granted; 2]);
}

#[test]
fn a_phone_order_gets_the_consent_of_the_call_only_with_the_links_email_address() {
    let mut shop = consent_shop();
    let granted = Some(shop.granted_now());
    let [paid, collected, passed_on, redirected] = [0, 1, 2, 3].map(|number| shop.take_phone_order(number));
    let reserved = shop.reserve_by(&reservation(4, "Ann", ""));
    shop.send_link_to(reserved, &ann().email, true);
    shop.0.now_ms += 1_000;
    shop.send_link_to(paid, &ann().email, false);
    shop.send_link_to(redirected, "bo@example.com", false);

    let bo = buyer("Bo", "bo@example.com");
    for (hold, payer, expected) in
        [(paid, ann(), granted), (passed_on, bo.clone(), None), (redirected, bo, None)]
    {
        let order = shop.pay_online(&[hold], payer);
        assert_eq!(shop.choice_of(order), expected);
    }
    let request =
        OrderRequest { hold: reserved, secret: secret_for("ann"), buyer: ann(), payment: sandbox_payment() };
    shop.apply(Command::PlaceOrder(request)).unwrap();
    assert_eq!(shop.choice_of(shop.newest_order(0)), granted);

    shop.0.now_ms += 1_000;
    shop.submit(&sale(0, RequestedSeats::Reserved(collected), ann())).unwrap();
    assert_eq!(shop.choice_of(shop.newest_order(0)), granted);
}
