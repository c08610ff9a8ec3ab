//! The optional input of a checkout reaches the orders on every path.

use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::{HoldId, OrderId};
use marquee_services::RequestContext;
use marquee_services::box_office::read_ledger;
use marquee_services::checkout::basket_use_cases::{BasketItem, book_basket};
use marquee_services::checkout::use_cases::{OrderInput, book_hold};
use marquee_services::sales::input::Contact;

use crate::fixtures::sales_fixture::SalesFixture;
use crate::gift_cards::spending::issue;

fn campaign() -> Campaign {
    Campaign::new(["newsletter", "email", "spring", "", ""]).unwrap()
}

fn input() -> OrderInput {
    let mut input = OrderInput::new("http://127.0.0.1/bookings/".to_owned());
    input.contact = Contact::from_page("ada@example.com", "Ada");
    input.method = Some("card_ok".to_owned());
    input.campaign = Some(Box::new(campaign()));
    input.supplement.taken_by = Some("Kim".to_owned());
    input
}

async fn hold(show: &SalesFixture, seat: usize) -> BasketItem {
    let id: HoldId = show.hold(&[seat]).await["id"].as_str().unwrap().parse().unwrap();
    BasketItem::new(id, Some(show.house.app.selling.find_hold(id).unwrap().unwrap().secret))
}

#[tokio::test]
async fn a_campaign_and_an_extension_reach_single_basket_and_gift_card_orders() {
    let show = Box::pin(SalesFixture::open()).await;
    let context = RequestContext::new(show.house.app.clone(), None);
    let basket = vec![hold(&show, 0).await, hold(&show, 1).await];
    let mut orders: Vec<OrderId> = book_basket(&context, None, basket, input()).await.unwrap().orders;
    let mut with_card = input();
    with_card.gift_cards = vec![issue(&show, 1_000).await["code"].as_str().unwrap().to_owned()];
    for (seat, input) in [(2, input()), (3, with_card)] {
        let item = hold(&show, seat).await;
        orders.push(book_hold(&context, None, item.hold, item.token, input).await.unwrap());
    }

    let stored = |order: &OrderId| {
        read_ledger(&show.house.app.replica, |ledger| {
            Ok((ledger.order_campaign(*order)?, ledger.order_supplement(*order)?))
        })
        .unwrap()
    };
    assert_eq!(
        orders.iter().map(stored).collect::<Vec<_>>(),
        vec![(Some(campaign()), input().supplement); 4]
    );
    show.close().await;
}
