//! Promo codes through the API and the organizer's page.

use futures_util::future::join_all;
use marquee_ledger::Refusal;
use marquee_ledger::pricing::promo_codes::PromoRefusal;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use marquee_services::sales::SalesError;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{expect_redirect, organizer_browser};
use crate::checkout::page::add_performance;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::organizations::storefronts::path_of_event;
use crate::web::pages::{assert_page, body_text};

pub(crate) async fn manage(show: &SalesFixture, method: &str, suffix: &str, body: Value) -> TestResponse {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("/v1/events/{}/promo-codes{suffix}", show.event);
    Box::pin(show.send(method, &path, &[("authorization", &bearer)], &body)).await
}

#[tokio::test]
async fn concurrent_holds_cannot_exceed_a_limit() {
    let show = Box::pin(SalesFixture::open()).await;
    let created =
        manage(&show, "POST", "", json!({"code": "Spring", "percent_off": 20, "max_uses": 3})).await;
    assert_eq!((created.status.as_u16(), &created.json()["code"]), (201, &json!("SPRING")), "{created:?}");
    let path = show.performance_path("holds");
    let seats = show.seat_map().await;
    let bodies: Vec<_> =
        (0..8).map(|seat| json!({"seats": [seats["seats"][seat]["id"]], "promo_code": "spring"})).collect();
    let responses = join_all(bodies.iter().map(|body| show.post(&path, &[], body))).await;
    let (held, refused): (Vec<_>, Vec<_>) = responses.iter().partition(|response| response.status == 201);
    assert_eq!((held.len(), &held[0].json()["total"]["amount"]), (3, &json!(3_600)));
    assert!(refused.iter().all(|response| response.json()["code"] == "promo-code-used-up"));
    assert_eq!(Box::pin(show.book(&held[0].json(), "card_ok")).await.status, 201);
    let listed = manage(&show, "GET", "", Value::Null).await.json();
    assert_eq!((&listed["items"][0]["uses"], &listed["items"][0]["held"]), (&json!(1), &json!(2)));

    for (body, pointer) in [
        (json!({"code": "A", "amount_off": -1}), "/amount_off"),
        (json!({"code": "A", "amount_off": 500, "currency": "EUR"}), "/currency"),
        (json!({"code": "A", "percent_off": "100.5"}), "/percent_off"),
        (json!({"code": "SPRING", "percent_off": "5"}), "/code"),
    ] {
        assert_eq!(manage(&show, "POST", "", body).await.json()["errors"][0]["pointer"], pointer);
    }
    assert_eq!(manage(&show, "DELETE", "/spring", Value::Null).await.status, 204);
    assert_eq!(manage(&show, "GET", "", Value::Null).await.json()["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn unlimited_code_reaches_a_later_venue_and_guessing_is_limited() {
    let show = Box::pin(SalesFixture::open()).await;
    assert_eq!(manage(&show, "POST", "", json!({"code": "ALL", "percent_off": "12.5"})).await.status, 201);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let create = async |path: &str, body: Value| {
        let created = Box::pin(show.post(path, &[("authorization", &bearer)], &body)).await;
        assert_eq!(created.status, 201, "{created:?}");
        created.json()["id"].as_str().unwrap().to_owned()
    };
    let venue = json!({"name": "Annex", "kind": "theater", "city": "Chicago", "country": "US", "time_zone": "America/Chicago"});
    let venue = create("/v1/venues", venue).await;
    let seat_map = json!({
        "price_categories": [{"key": "a", "name": "A", "color": "#336699"}],
        "sections": [{"key": "s", "name": "S", "price_category": "a", "blocks": [{"rows": "A", "seats": 2, "at": [0, 5]}]}],
    });
    let hall =
        create(&format!("/v1/venues/{venue}/halls"), json!({"name": "Main", "seat_map": seat_map})).await;
    let performance = json!({
        "event_id": show.event.to_string(), "hall_id": hall, "starts_at": "2099-12-05T19:30", "currency": "USD",
        "prices": [{"category": "a", "amount": 1_000}],
    });
    let lookup =
        format!("/v1/performances/{}/promo-codes/all", create("/v1/performances", performance).await);
    assert_eq!(show.get(&lookup, &[]).await.json()["percent_off"], "12.5");
    let limited = manage(&show, "POST", "", json!({"code": "FEW", "percent_off": 5, "max_uses": 1})).await;
    assert_eq!(limited.json()["errors"][0]["pointer"], "/venue_id");

    let look_up = |ip: &str, code: &str| {
        let from = Some(ClientNetwork::from_ip(ip.parse().unwrap()));
        show.house.app.selling.look_up_code(from, show.performance, code).err()
    };
    for number in 0..10 {
        let refused = look_up("192.0.2.1", &format!("GUESS{number}"));
        assert!(matches!(refused, Some(SalesError::Refused(Refusal::Promo(PromoRefusal::Unknown)))));
    }
    let blocked = look_up("192.0.2.1", "ALL");
    assert!(matches!(blocked, Some(SalesError::Refused(Refusal::Promo(PromoRefusal::TooManyGuesses(_))))));
    assert!(look_up("192.0.2.2", "ALL").is_none());

    assert_eq!(manage(&show, "PATCH", "/all", json!({"active": false})).await.status, 204);
    assert_eq!(show.get(&lookup, &[]).await.json()["code"], "promo-code-invalid");
    show.close().await;
}

#[tokio::test]
async fn free_tickets_need_a_choice_about_fixed_fees_and_amounts_need_their_currency() {
    let show = Box::pin(SalesFixture::open()).await;
    let fields = json!({"currency": "EUR", "fees": [{"name": "ticket fee", "per": "ticket", "amount": 150}]});
    let holds = format!("/v1{}/holds", add_performance(&show, &fields).await);
    for body in [
        json!({"code": "FREE", "percent_off": 100}),
        json!({"code": "FREE", "set_price": 0, "currency": "EUR"}),
    ] {
        let problem = manage(&show, "POST", "", body).await.assert_problem(422, "invalid");
        assert_eq!(problem["errors"][0]["pointer"], "/fees");
    }
    assert_eq!(manage(&show, "GET", "", Value::Null).await.json()["items"], json!([]));

    let one_seat = |code: &str| json!({"best_available": {"quantity": 1}, "promo_code": code});
    for (fees, total) in [("charged", 150), ("waived", 0)] {
        let code = json!({"code": fees, "percent_off": 100, "fees": fees});
        assert_eq!(manage(&show, "POST", "", code).await.status, 201);
        assert_eq!(show.post(&holds, &[], &one_seat(fees)).await.json()["total"]["amount"], total);
    }

    let dollars = json!({"code": "FIVE", "amount_off": 500, "currency": "USD"});
    assert_eq!(manage(&show, "POST", "", dollars).await.status, 201);
    show.post(&holds, &[], &one_seat("FIVE")).await.assert_problem(422, "promo-code-currency");
    let held = show.post(&show.performance_path("holds"), &[], &one_seat("FIVE")).await;
    assert_eq!(held.json()["total"]["amount"], 4_000);
    show.close().await;
}

#[tokio::test]
async fn organizer_creates_exports_and_deactivates_codes() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut organizer = organizer_browser(&show.house);
    let here = format!("/organizer/events/{}/promo-codes", show.event);
    let form = organizer.get(&here).await;
    assert_page(&form, 200, "Promo codes");
    let fields = [
        ("code", "vip-"),
        ("count", "30"),
        ("discount", "amount_off"),
        ("discount_value", "5.50"),
        ("currency", "USD"),
        ("max_uses", "2"),
    ];
    let list = expect_redirect(&organizer.submit(&form, &here, &fields).await);
    let list = organizer.get(&list).await;
    assert_eq!(
        body_text(&list).matches(&format!("{}?code=VIP-", path_of_event(&show, show.event))).count(),
        20
    );
    assert!(body_text(&list).contains("$5.50 off"));

    let export = organizer.get(&format!("{here}.csv")).await;
    let lines: Vec<_> = body_text(&export).lines().collect();
    let code = lines[1].split(',').next().unwrap();
    assert_eq!((lines.len(), code.len()), (31, 14));
    let lookup = show.performance_path(&format!("promo-codes/{code}"));
    assert_eq!(show.get(&lookup, &[]).await.json()["amount_off"], 550);
    assert_eq!(show.get(&lookup, &[("authorization", "Bearer invalid")]).await.status, 200);
    expect_redirect(&organizer.submit(&list, &here, &[("action", "deactivate"), ("code", code)]).await);
    assert_eq!(show.get(&lookup, &[]).await.status, 422);
    show.close().await;
}

#[tokio::test]
async fn free_code_stays_free_when_a_fee_is_added_later() {
    let show = Box::pin(SalesFixture::open()).await;
    let created = manage(&show, "POST", "", json!({"code": "FREE", "percent_off": 100})).await;
    assert_eq!(created.json()["fees"], "waived");
    let fields = json!({"fees": [{"name": "ticket fee", "per": "ticket", "amount": 500}]});
    let holds = format!("/v1{}/holds", add_performance(&show, &fields).await);
    let one_seat = json!({"best_available": {"quantity": 1}, "promo_code": "FREE"});
    assert_eq!(show.post(&holds, &[], &one_seat).await.json()["total"]["amount"], 0);
    assert_eq!(manage(&show, "PATCH", "/free", json!({"fees": "charged"})).await.status, 204);
    assert_eq!(show.post(&holds, &[], &one_seat).await.json()["total"]["amount"], 500);
    show.close().await;
}

#[tokio::test]
async fn limits_and_dates_are_edited_through_the_api_and_the_page() {
    let show = Box::pin(SalesFixture::open()).await;
    let code = json!({"code": "SPRING", "percent_off": 20, "valid_until": "2099-01-10"});
    let created = manage(&show, "POST", "", code).await.json();
    let end = |code: &Value| code["valid_until"].as_str().unwrap()[..16].to_owned();
    assert_eq!(end(&created), "2099-01-11T08:00", "midnight in Los Angeles");
    let holds = show.performance_path("holds");
    let one_seat = json!({"best_available": {"quantity": 1}, "promo_code": "SPRING"});
    assert_eq!(show.post(&holds, &[], &one_seat).await.status, 201);
    let stored = async || {
        let list = manage(&show, "GET", "", Value::Null).await.json();
        assert_eq!(list["items"].as_array().unwrap().len(), 1, "{list}");
        list["items"][0].clone()
    };

    let before = stored().await;
    for (patch, pointer) in [
        (json!({"active": false, "max_uses": 0}), "/max_uses"),
        (json!({"budget": i64::MAX}), "/budget"),
        (json!({"max_uses": 5, "valid_from": "2099-01-11"}), "/valid_until"),
    ] {
        assert_eq!(manage(&show, "PATCH", "/spring", patch).await.json()["errors"][0]["pointer"], pointer);
    }
    assert_eq!(stored().await, before);
    assert_eq!(manage(&show, "PATCH", "/other", json!({"max_uses": 1})).await.status, 404);

    assert_eq!(manage(&show, "PATCH", "/spring", json!({"max_uses": 1})).await.status, 204);
    assert_eq!(end(&stored().await), end(&created));
    assert_eq!(show.post(&holds, &[], &one_seat).await.json()["code"], "promo-code-used-up");

    let mut organizer = organizer_browser(&show.house);
    let here = format!("/organizer/events/{}/promo-codes", show.event);
    let form = organizer.get(&format!("{here}?edit=SPRING")).await;
    assert!(form.status == 200 && body_text(&form).contains(">Edit code SPRING</h1>"), "{form:?}");
    assert!(body_text(&form).contains("2099-01-11T00:00"));
    let fields = [("action", "edit"), ("code", "SPRING"), ("max_uses", ""), ("valid_until", "2099-01-20")];
    expect_redirect(&organizer.submit(&form, &here, &fields).await);
    assert_eq!(end(&stored().await), "2099-01-21T08:00");
    assert_eq!(show.post(&holds, &[], &one_seat).await.status, 201);
    assert_eq!(manage(&show, "PATCH", "/spring", json!({"valid_until": null})).await.status, 204);
    assert_eq!(stored().await["valid_until"], Value::Null);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_with_a_code_works_at_every_node() {
    let cluster = ThreeNodeCluster::open().await;
    let performance = cluster.put_on_sale_in(2, 1).await.performance;
    let event = cluster.town.app(1).selling.performance(performance).unwrap().event;
    let code = json!({"code": "SPRING", "percent_off": 20, "max_uses": 5});
    let created = cluster.send(3, "POST", &format!("/v1/events/{event}/promo-codes"), &code).await;
    assert_eq!(created.status, 201, "{created:?}");
    for node in 1..=3 {
        let link = format!("/performances/{performance}?code=spring");
        let page = cluster.send(node, "GET", &link, &Value::Null).await;
        assert!(body_text(&page).contains("data-testid=\"code-notice\""), "node {node}: {page:?}");
    }
    cluster.close().await;
}

#[tokio::test]
async fn pages_list_limited_and_unlimited_codes_by_text() {
    let show = Box::pin(SalesFixture::open()).await;
    for code in ["F", "B", "D", "A", "E", "C"] {
        let body = json!({"code": code, "percent_off": 5, "max_uses": (code != "E").then_some(1)});
        assert_eq!(manage(&show, "POST", "", body).await.status, 201);
    }
    let mut query = Some("?limit=1".to_owned());
    for code in ["A", "B", "C", "D", "E", "F"] {
        let page = manage(&show, "GET", &query.unwrap(), Value::Null).await.json();
        assert_eq!(page["items"][0]["code"], code);
        query = page["next"].as_str().map(|cursor| format!("?limit=1&cursor={cursor}"));
    }
    assert_eq!(query, None);
    show.close().await;
}

#[tokio::test]
async fn a_code_in_any_script_works_as_typed_and_in_links() {
    let show = Box::pin(SalesFixture::open()).await;
    let created = manage(&show, "POST", "", json!({"code": "Früh-20%ab", "percent_off": "２０ %"})).await;
    assert_eq!(created.json()["code"], "FRÜH-20%AB", "{created:?}");
    let seats = show.seat_map().await;
    let body =
        json!({"seats": [seats["seats"][0]["id"]], "promo_code": "fru\u{308}h\u{2011}20%ab\u{200b}\n"});
    let held = show.post(&show.performance_path("holds"), &[], &body).await;
    assert_eq!(held.json()["total"]["amount"], 3_600, "{held:?}");

    let escaped = "FR%C3%9CH-20%25AB";
    let mut browser = organizer_browser(&show.house);
    for (path, expected) in [
        (format!("/organizer/events/{}/promo-codes?q=fr%C3%BCh", show.event), escaped),
        (format!("/events/{}?code={escaped}", show.event), escaped),
        (format!("/performances/{}?code=fr%C3%BCh-20%25ab", show.performance), "data-code=\"FRÜH-20%AB\""),
    ] {
        assert!(body_text(&browser.get(&path).await).contains(expected), "{path}");
    }
    assert_eq!(manage(&show, "DELETE", &format!("/{escaped}"), Value::Null).await.status, 204);
    show.close().await;
}
