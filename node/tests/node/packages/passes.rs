//! A package whose dates have no seats, from the seller's form to the refund.

use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::organizer_browser;
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::packages::pages::{pay, post};
use crate::web::pages::{Browser, body_text, field_value};

const NEW: &str = "/organizer/packages/new";

/// Adds four days at $60, or $45 for early birds, with camping for $20. Returns their ids.
async fn add_festival(show: &SalesFixture) -> Vec<String> {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let hall = json!({"name": "Field", "seat_map": {
        "price_categories": [{"key": "all", "name": "Admission", "color": "#2f6fed"}],
        "sections": [{"key": "field", "name": "Field", "price_category": "all", "areas": [
            {"key": "field", "name": "Field", "capacity": 50, "outline": [[0, 0], [9, 0], [9, 9]]},
        ]}],
    }});
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let hall = show.post(&format!("/v1/venues/{venue}/halls"), &[("authorization", &bearer)], &hall).await;
    let mut days = Vec::new();
    for day in 1..=4 {
        let fields = json!({
            "hall_id": hall.json()["id"], "starts_at": format!("2099-07-0{day}T14:00"),
            "concessions": ["adult"], "prices": [{"category": "all", "amount": 6_000}],
            "tiers": [{"name": "Early bird", "hours_before": 720, "percent_off": "25"}],
            "add_ons": [{"key": "camping", "name": "Camping", "amount": 2_000, "max_per_order": 4}],
        });
        days.push(Box::pin(add_performance(show, &fields)).await.replace("/performances/", ""));
    }
    days
}

/// Asserts that the page has no word about seats or subscriptions. It skips the navigation, since this seller also has seats.
#[track_caller]
fn assert_reads_as_pass(page: &TestResponse, parts: &[&str]) {
    assert_shows(page, 200, parts);
    let main = body_text(page).split_once("<h1").unwrap().1;
    let text: String = main.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).collect();
    for word in ["seat", "season", "subscri", "series"] {
        assert!(!text.to_lowercase().contains(word), "{word}: {text}");
    }
}

#[tokio::test]
async fn a_pass_has_its_own_words_the_first_days_add_ons_and_no_false_saving() {
    let (show, catcher) = start_with_mail().await;
    let days = Box::pin(add_festival(&show)).await;
    let event = show.event.to_string();
    let mut seller = organizer_browser(&show.house);
    let mut form = vec![("name", "Weekend"), ("kind", "series"), ("price.all.adult", "150")];
    form.extend(days[..3].iter().map(|day| (event.as_str(), day.as_str())));
    let warned = post(&mut seller, NEW, &form).await;
    assert!(body_text(&warned).contains("$150.00 is more than the same single tickets cost now ($135.00)"));
    let digest = field_value(&warned, "confirmed_warnings");
    form.push(("confirmed_warnings", &digest));
    assert_eq!(post(&mut seller, NEW, &form).await.header("location"), "/organizer/packages");
    let list = seller.get("/organizer/packages").await;
    let path = body_text(&list).split('"').find(|link| link.starts_with("/packages/")).unwrap();

    let mut guest = Browser::new(&show.house);
    let overview = guest.get(path).await;
    assert_reads_as_pass(&overview, &["Admission on 3 dates", "Choose passes"]);
    assert!(!body_text(&overview).contains("Save "));
    let quantities = format!("{path}/seats");
    assert_reads_as_pass(&guest.get(&quantities).await, &["Each pass admits one person"]);
    let held = post(&mut guest, &quantities, &[("tickets.0.adult", "2")]).await;
    let checkout = guest.follow(&held).await;
    assert_reads_as_pass(&checkout, &["2 × Adult", "$300.00"]);
    let fields = body_text(&checkout).split('"').filter(|name| name.ends_with("add_on.camping"));
    let [camping] = fields.collect::<Vec<_>>()[..] else { panic!("one day must offer camping") };
    let changes = format!("{}/changes", held.header("location").split('?').next().unwrap());
    let holds = field_value(&checkout, "holds");
    Box::pin(guest.submit(&checkout, &changes, &[("holds", &holds), (camping, "1")])).await;
    assert!(!body_text(&guest.follow(&held).await).contains("Discount"));
    let booking = pay(&mut guest, &held, &["$320.00"]).await;
    assert_reads_as_pass(&booking, &["1 × Camping", "each date of the pass"]);
    assert!(!body_text(&booking).contains("Discount"));
    wait_for_email(&catcher, "ada@example.com", "Your pass: Weekend").await;

    let exchange = body_text(&booking).split('"').find(|link| link.ends_with("/exchange")).unwrap();
    let page = guest.get(exchange).await;
    assert_reads_as_pass(&page, &[]);
    let is_offered = |day: &String| body_text(&page).contains(&format!("value=\"{day}\""));
    assert_eq!(days.iter().map(is_offered).collect::<Vec<_>>(), [true, false, false, true]);
    let repeated = post(&mut guest, exchange, &[("ticket", "0"), ("performance", &days[1])]).await;
    assert!(repeated.status.is_client_error(), "{repeated:?}");

    let first_day = exchange.trim_end_matches("/exchange");
    let order = first_day.replace("/bookings", "/organizer/orders");
    assert_reads_as_pass(&seller.get(&order).await, &["Pass · 3 dates", "Camping"]);
    assert_reads_as_pass(&seller.get(&format!("/organizer{path}")).await, &["Price of one pass"]);
    assert_reads_as_pass(
        &seller.get(&format!("/organizer{path}/renewals")).await,
        &["Pass holders", "2 tickets"],
    );
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let canceled =
        show.post(&format!("/v1{first_day}/cancellation"), &[("authorization", &bearer)], &json!({})).await;
    assert_eq!(canceled.json()["refunds"][0]["amount"]["amount"], 12_000, "{canceled:?}");
    show.close().await;
}
