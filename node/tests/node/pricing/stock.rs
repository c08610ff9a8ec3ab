//! Tiers by quantity and add-on stock in displayed prices, at checkout and at the till.

use marquee_ledger::pricing::{AddOn, Reduction, Tier, TierEnd};
use marquee_state::accounts::Role;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::RecordSupplement;
use marquee_state::catalog::{Action, ActionRequest, Actor, Command};
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::page::{assert_shows, submit};
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture, default_offer};
use crate::web::pages::Browser;

/// Offers `quantity` tickets for $10.00 less than the usual $45.00, and as many parking spaces.
async fn set_limits(show: &SalesFixture, quantity: Option<u32>) {
    let tier =
        Tier { name: "Early bird".to_owned(), ends: TierEnd::NEVER, reduction: Reduction::Amount(1_000) };
    let key = "parking".to_owned();
    let name = "Parking".to_owned();
    let mut supplement = Box::<RecordSupplement>::default();
    supplement.limits.set_tier(&tier.name, quantity);
    supplement.limits.set_add_on(&key, quantity);
    let add_on = AddOn { key, name, amount: 500, tax_rate: None, max_per_order: 4 };
    let mut offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, 0);
    offer.schedule = show.house.app.selling.performance(show.performance).unwrap().schedule;
    offer.rules = vec![RuleChange::Tiers(vec![tier]), RuleChange::AddOns(vec![add_on])];
    let action = Action::UpdatePerformance { performance: show.performance, version: None, offer };
    let command = Box::new(ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action });
    let command = Command::WithTerms { command, supplement };
    show.house.app.replica.submit(None, command).await.unwrap().unwrap();
}

async fn at_till(show: &SalesFixture) -> Value {
    let path = format!("/v1/offices/{}/performances", show.performance.office());
    let listed =
        show.get(&path, &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))]).await.json();
    let id = show.performance.to_string();
    listed["items"].as_array().unwrap().iter().find(|item| item["id"] == id).unwrap().clone()
}

/// Checks an adult's price wherever the API has it. Returns the performance's version.
async fn assert_price(show: &SalesFixture, amount: i64) -> Value {
    let performance = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let geometry = show.get(&show.performance_path("seats/geometry"), &[]).await.json();
    let seats = show.seat_map().await;
    let till = at_till(show).await;
    let lists = [&performance["all_in_prices"], &geometry["prices"], &seats["prices"], &till["prices"]];
    assert_eq!(lists.map(|prices| prices[0]["amount"].as_i64()), [Some(amount); 4]);
    performance["version"].clone()
}

#[tokio::test]
async fn displayed_prices_follow_the_tier_as_it_sells_out_and_returns() {
    let show = Box::pin(SalesFixture::open()).await;
    set_limits(&show, Some(1)).await;
    let version = assert_price(&show, 3_500).await;
    let hold = show.hold(&[0, 1]).await;
    assert_eq!(hold["total"]["amount"], 8_000);
    assert_eq!(assert_price(&show, 4_500).await, version);
    let count = show.house.app.selling.stock(show.performance).await.unwrap().unwrap().tier("Early bird");
    assert_eq!((count.held, count.sold, count.remaining), (1, 0, Some(0)));

    for (quantity, amount) in
        [(Some(1), 4_500), (Some(2), 3_500), (Some(1), 4_500), (None, 3_500), (Some(1), 4_500)]
    {
        set_limits(&show, quantity).await;
        assert_price(&show, amount).await;
    }
    let path = format!("/v1/holds/{}", hold["id"].as_str().unwrap());
    show.send("DELETE", &path, &[("x-hold-token", hold["token"].as_str().unwrap())], &json!({})).await;
    assert_price(&show, 3_500).await;
    show.close().await;
}

#[tokio::test]
async fn checkout_and_till_show_a_sold_out_add_on() {
    let show = Box::pin(SalesFixture::open()).await;
    set_limits(&show, Some(2)).await;
    let rival = show.hold(&[0]).await;
    let mut browser = Browser::new(&show.house);
    let seats = format!("/performances/{}", show.performance);
    let page = browser.get(&seats).await;
    assert_shows(&page, 200, &["Early bird while tickets last"]);
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "2")]).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    assert_shows(&page, 200, &["$80.00", "– $35.00", "– $45.00", "Only 2 left"]);

    let path = format!("/v1/holds/{}", rival["id"].as_str().unwrap());
    let parking = json!({"add_ons": [{"key": "parking", "quantity": 2}]});
    let changed =
        show.send("PATCH", &path, &[("x-hold-token", rival["token"].as_str().unwrap())], &parking).await;
    assert_eq!(changed.json()["total"]["amount"], 4_500);
    let page = submit(&mut browser, &page, &format!("{checkout}/changes"), &[("add_on.parking", "1")]).await;
    assert_shows(&page, 409, &["This extra is sold out", "· Sold out", "id=\"add-on-fault\"", "$80.00"]);
    assert_eq!(at_till(&show).await["add_ons"][0]["remaining"], 0);
    show.book(&rival, "card_ok").await;
    set_limits(&show, Some(5)).await;
    let page = Box::pin(organizer_browser(&show.house).get(&format!("/organizer{seats}"))).await;
    assert_shows(&page, 200, &["Parking", "add-on-sold\">2<", "add-on-remaining\">3<"]);
    show.close().await;
}
