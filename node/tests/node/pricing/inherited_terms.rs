//! The forms inherit their terms, and agree with every other way to create a performance.

use std::collections::BTreeMap;
use std::sync::Arc;

use http_body_util::Full;
use marquee_ledger::{EventId, HallId, OrganizationId};
use marquee_state::accounts::Role;
use marquee_state::catalog::terms::{PartialTerms, TermsField, TermsPrice};
use marquee_state::catalog::{Action, Performance};
use proptest::strategy::{Strategy as _, ValueTree as _};
use proptest::test_runner::TestRunner;
use proptest::{array, option};
use serde_json::{Value, json};

use super::sales_rule_pages::submit;
use crate::back_office::{element_text, expect_redirect, organizer_browser, override_fields};
use crate::catalog::images::generate_gif;
use crate::fixtures::sales_fixture::{
    ORGANIZER, SalesFixture, create_in_catalog, event_facts, seat_map_with_rows, venue_facts,
};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::web::pages::{Browser, body_text, field_value};

/// The fixture's two halls, and an event without performances.
struct Theater {
    show: SalesFixture,
    halls: [HallId; 2],
    event: EventId,
    cookies: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Copy)]
enum Path {
    Api,
    Form,
    Series,
    BulkEdit,
    Planner,
    Import,
}

impl Theater {
    async fn open() -> Self {
        let show = Box::pin(SalesFixture::open()).await;
        let halls = [show.performance, show.other_performance]
            .map(|id| show.house.app.selling.performance(id).unwrap().hall);
        let action = Action::CreateEvents { events: vec![(None, event_facts())] };
        let event = create_in_catalog(&show.house, action).await.event().unwrap();
        let mut browser = organizer_browser(&show.house);
        browser.get("/organizer").await;
        let cookies = browser.cookies;
        Self { show, halls, event, cookies }
    }

    fn browser(&self) -> Browser<'_> {
        let mut browser = Browser::new(&self.show.house);
        browser.cookies.clone_from(&self.cookies);
        browser
    }

    async fn api(&self, method: &str, path: &str, body: Value) -> TestResponse {
        let bearer = self.show.bearer(ORGANIZER, &[Role::Organizer]);
        let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
        let response = self.show.send(method, path, &headers, &body).await;
        assert!(response.status.is_success(), "{method} {path} {body}: {response:?}");
        response
    }

    async fn page(&self, url: &str) -> TestResponse {
        self.browser().get(url).await
    }

    async fn submit(&self, page: &TestResponse, url: &str, entered: &[(&str, &str)]) -> TestResponse {
        let path = url.split('?').next().unwrap();
        Box::pin(submit(&mut self.browser(), page, path, entered)).await
    }

    async fn fill(&self, url: &str, entered: &[(&str, &str)]) -> TestResponse {
        self.submit(&self.page(url).await, url, entered).await
    }

    fn url(&self, form: &str, hall: usize) -> String {
        format!("/organizer/events/{}/{form}?hall={}", self.event, self.halls[hall])
    }

    async fn confirm_series(&self, preview: &TestResponse) {
        let create = field_value(preview, "create");
        expect_redirect(&self.submit(preview, &self.url("series", 0), &[("create", &create)]).await);
    }

    /// Previews a change on the event's page for prices, and confirms it with the fields in `confirmation`.
    async fn change_event(&self, entered: &[(&str, &str)], confirmation: &[(&str, &str)]) -> TestResponse {
        let url = format!("/organizer/events/{}/terms", self.event);
        let preview = self.fill(&url, entered).await;
        expect_redirect(&self.submit(&preview, &url, confirmation).await);
        preview
    }

    async fn move_second_hall_to(&mut self, country: &str) {
        let mut facts = venue_facts("Maple Hall");
        country.clone_into(&mut facts.country);
        let action = Action::CreateVenue { number: None, key: None, facts };
        let venue = create_in_catalog(&self.show.house, action).await.venue().unwrap();
        let seat_map = Box::new(seat_map_with_rows(1));
        let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
        self.halls[1] = create_in_catalog(&self.show.house, action).await.hall().unwrap();
    }

    async fn import(&self, hall: usize, file: String) -> TestResponse {
        let event = self.event;
        let hall = self.halls[hall];
        let request = build_request("POST", &format!("/v1/imports?format=csv&event={event}&hall={hall}"))
            .header("authorization", self.show.bearer(ORGANIZER, &[Role::Organizer]));
        self.show.house.send(request.body(Full::from(file)).unwrap()).await
    }

    fn performances(&self) -> Vec<Arc<Performance>> {
        self.show
            .house
            .app
            .replica
            .catalog_cache()
            .read()
            .event_schedule(self.event, 0..u64::MAX)
            .cloned()
            .collect()
    }

    async fn buyer_prices(&self) -> Vec<Value> {
        let mut prices = Vec::new();
        for performance in self.performances() {
            let body = self.show.get(&format!("/v1/performances/{}", performance.id), &[]).await.json();
            prices.push(body["all_in_prices"][0]["amount"].clone());
        }
        prices
    }

    /// Creates a performance that inherits nothing, with a price of $10 and a fee of $1.50.
    async fn create_standalone(&self, start: &str) {
        let body = json!({
            "event_id": self.event.to_string(), "hall_id": self.halls[0].to_string(), "starts_at": start, "currency": "USD",
            "prices": [{"category": "best", "amount": 1_000}], "fees": [{"name": "Booking fee", "per": "ticket", "amount": 150}],
        });
        self.api("POST", "/v1/performances", body).await;
    }

    /// Creates a performance on a Friday, with no terms of its own, or with a price of $50 and a limit of one ticket.
    async fn create(&self, path: Path, time: &str, has_overrides: bool) {
        let own: &[(&str, &str)] =
            if has_overrides { &[("price-0-0", "50"), ("ticket_limit", "1")] } else { &[] };
        let day = "2099-05-01";
        let event = self.event.to_string();
        let hall = self.halls[0].to_string();
        let start = format!("{day}T{time}");
        match path {
            Path::Api => {
                let mut body = json!({"event_id": event, "hall_id": hall, "starts_at": start});
                if has_overrides {
                    body["price_list"] = json!("auto");
                    body["prices"] = json!([{"category": "best", "amount": 5_000}]);
                    body["ticket_limit"] = json!(1);
                }
                self.api("POST", "/v1/performances", body).await;
            }
            Path::Form => {
                let fields = [&[("starts_at", start.as_str())][..], own].concat();
                expect_redirect(&self.fill(&self.url("performances/new", 0), &fields).await);
            }
            Path::Series => {
                let fields = [("from", day), ("until", day), ("weekdays", "fri"), ("times[]", time)];
                self.confirm_series(&self.fill(&self.url("series", 0), &[&fields[..], own].concat()).await)
                    .await;
            }
            Path::BulkEdit => {
                self.create_standalone(&start).await;
                let fields = [&[("price_list", "auto")][..], own].concat();
                for (change, field) in ["list", "prices", "policy"].into_iter().zip(fields) {
                    let url = format!("/organizer/events/{event}/bulk-edit?change={change}&upcoming=yes");
                    let preview = self.fill(&url, &[field]).await;
                    self.submit(&preview, &url, &[("confirm", "yes")]).await;
                }
            }
            Path::Planner => {
                let url = format!("/organizer/calendar?from={day}");
                let mut browser = self.browser();
                let fields = [
                    ("act", "add"),
                    ("event", event.as_str()),
                    ("hall", hall.as_str()),
                    ("days", day),
                    ("times[]", time),
                ];
                let page = browser.get(&url).await;
                expect_redirect(&browser.submit(&page, &url, &fields).await);
                if has_overrides {
                    let url = format!("/organizer/performances/{}/edit", self.performances()[0].id);
                    expect_redirect(&self.fill(&url, own).await);
                }
            }
            Path::Import => {
                let cells = if has_overrides { "best=50,1" } else { "," };
                let file = format!("date,time,prices,ticket_limit\n{day},{time},{cells}\n");
                let response = self.import(0, file).await;
                assert!(response.status.is_success(), "{response:?}");
            }
        }
    }

    /// Deletes the only performance, which must have only the entered overrides, and returns its terms.
    async fn take_terms(&self, path: Path, has_overrides: bool) -> PartialTerms {
        let performances = self.performances();
        let [performance] = performances.as_slice() else { panic!("{path:?}: {performances:?}") };
        let (terms, inheritance) = {
            let catalog = self.show.house.app.replica.catalog_cache().read();
            (
                catalog.current_terms(performance),
                catalog.performance_supplement(performance.id).inheritance.clone(),
            )
        };
        let mut expected = PartialTerms::default();
        if has_overrides {
            expected.currency = terms.currency;
            expected.ticket_limit = Some(1);
            expected.prices.push(TermsPrice::new(Some("best"), Some("adult"), Some(5_000)));
        }
        assert_eq!(inheritance.map(|own| own.overrides), Some(expected), "{path:?}");
        self.api("DELETE", &format!("/v1/performances/{}", performance.id), Value::Null).await;
        terms
    }
}

fn price_list(name: &str, from: &str, until: &str, terms: &Value) -> Value {
    json!({"name": name, "conditions": {"time": {"from": from, "until": until}}, "terms": terms})
}

/// Builds a layer that sets each field for which it has a number.
fn layer([adult, child, fee, hours, limit, tier]: [Option<u16>; 6]) -> Value {
    let prices = [("adult", adult), ("child", child)].into_iter();
    let prices: Vec<_> = prices
        .filter_map(|(key, dollars)| {
            dollars.map(|dollars| json!({"concession": key, "amount": dollars * 100}))
        })
        .collect();
    let mut terms = json!({
        "currency": "USD", "prices": prices, "refund_until_hours_before": hours, "ticket_limit": limit,
        "hidden_concessions": child.map(|dollars| json!({"child": dollars > 20})),
        "fees": fee.map(|cents| json!([{"name": "Booking fee", "per": "ticket", "amount": cents}])),
        "tiers": tier.map(|quantity| json!([{"name": "Early bird", "quantity": quantity, "percent_off": "10"}])),
    });
    terms.as_object_mut().unwrap().retain(|_name, value| !value.is_null());
    terms
}

#[tokio::test]
async fn every_path_creates_a_performance_with_the_same_terms() {
    let theater = Theater::open().await;
    let venue = theater.show.house.app.selling.performance(theater.show.performance).unwrap().venue;
    let scopes = [
        format!("organizations/{}", OrganizationId::from_owner(ORGANIZER)),
        format!("venues/{venue}"),
        format!("events/{}", theater.event),
    ];
    let matinee = |terms: &Value| price_list("Matinee", "12:00", "17:00", terms);
    let list = theater.api("POST", "/v1/price-lists", matinee(&json!({}))).await.json();
    let list = format!("/v1/price-lists/{}", list["id"].as_str().unwrap());
    let mut runner = TestRunner::deterministic();
    let strategy = array::uniform4(array::uniform6(option::of(2_u16..40)));
    let starts = [("11:59", false), ("12:00", true), ("16:59", true), ("17:00", false)];
    for ((time, is_matinee), has_overrides) in
        starts.into_iter().flat_map(|start| [(start, false), (start, true)])
    {
        let mut layers = strategy.new_tree(&mut runner).unwrap().current();
        // The organization always has a price.
        layers[0][0].get_or_insert(45);
        for (scope, values) in scopes.iter().zip(layers) {
            theater.api("PUT", &format!("/v1/{scope}/terms"), json!({"terms": layer(values)})).await;
        }
        theater.api("PUT", &list, matinee(&layer(layers[3]))).await;
        let dollars = layers[..3 + usize::from(is_matinee)].iter().rev().find_map(|values| values[0]);
        let dollars = if has_overrides { Some(50) } else { dollars };
        let mut first = None;
        for path in [Path::Api, Path::Form, Path::Series, Path::BulkEdit, Path::Planner, Path::Import] {
            Box::pin(theater.create(path, time, has_overrides)).await;
            let terms = theater.take_terms(path, has_overrides).await;
            assert_eq!(
                terms.price("best", "adult"),
                dollars.map(|dollars| i64::from(dollars) * 100),
                "{path:?} {time} {layers:?}"
            );
            assert_eq!(*first.get_or_insert_with(|| terms.clone()), terms, "{path:?} {time} {layers:?}");
        }
    }
    theater.show.close().await;
}

#[tokio::test]
async fn performance_abroad_gets_the_local_currency() {
    let mut theater = Theater::open().await;
    theater.create_standalone("2099-05-01T19:00").await;
    theater.move_second_hall_to("CA").await;
    let entered = [("starts_at", "2099-05-02T19:00"), ("price-0-0", "10")];
    expect_redirect(&theater.fill(&theater.url("performances/new", 1), &entered).await);
    assert_eq!(theater.performances()[1].sale.currency.code(), "CAD");
    assert_eq!(theater.buyer_prices().await, [1_150, 1_000], "a fee in US dollars does not apply");

    let tax = [("tax-rate_percent", "10"), ("tax-included", "false")];
    let entered = [("starts_at", "2099-05-03T19:00"), ("price-0-0", "10"), tax[0], tax[1]];
    expect_redirect(&theater.fill(&theater.url("performances/new", 0), &entered).await);
    let entered = [("starts_at", "2099-05-04T19:00"), ("price-0-0", "10")];
    expect_redirect(&theater.fill(&theater.url("performances/new", 1), &entered).await);
    assert_eq!(theater.buyer_prices().await[3], 1_000, "nor does the other country's tax");
    theater.show.close().await;
}

#[tokio::test]
async fn first_currency_and_tax_of_a_tour_stay_in_their_country() {
    let mut theater = Theater::open().await;
    let home = theater.url("performances/new", 0);
    let taxed = [
        ("starts_at", "2099-05-01T19:00"),
        ("price-0-0", "10"),
        ("tax-rate_percent", "10"),
        ("tax-included", "false"),
    ];
    expect_redirect(&theater.fill(&home, &taxed).await);
    theater.move_second_hall_to("CA").await;
    let abroad = theater.url("performances/new", 1);
    assert_eq!(theater.fill(&abroad, &[("starts_at", "2099-05-02T19:00")]).await.status, 422);
    for (url, start, price) in [
        (&abroad, "2099-05-02T19:00", "14"),
        (&home, "2099-05-03T19:00", ""),
        (&abroad, "2099-05-04T19:00", ""),
    ] {
        expect_redirect(&theater.fill(url, &[("starts_at", start), ("price-0-0", price)]).await);
    }
    assert_eq!(theater.buyer_prices().await, [1_100, 1_400, 1_100, 1_400]);
    assert_eq!(theater.performances()[3].sale.currency.code(), "CAD");

    // Antarctica has no currency.
    theater.move_second_hall_to("AQ").await;
    let entered = [("starts_at", "2099-05-05T19:00"), ("price-0-0", "100")];
    let unknown = theater.fill(&theater.url("performances/new", 1), &entered).await;
    assert_eq!(crate::back_office::invalid_fields(&unknown), ["currency"]);
    assert_eq!(theater.import(1, "date,time\n2099-05-05,19:00\n".to_owned()).await.status, 422);

    theater.move_second_hall_to("GB").await;
    let imported = theater.import(1, "date,time,prices\n2099-05-06,19:00,best=8\n".to_owned()).await;
    assert!(imported.status.is_success(), "{imported:?}");
    assert_eq!(theater.performances()[4].sale.currency.code(), "GBP");
    assert_eq!(theater.buyer_prices().await[4], 800);

    theater.move_second_hall_to("BR").await;
    let entered = [("starts_at", "2099-05-07T19:00"), ("price-0-0", "50")];
    expect_redirect(&theater.fill(&theater.url("performances/new", 1), &entered).await);
    assert_eq!(theater.performances()[5].sale.currency.code(), "BRL");
    theater.show.close().await;
}

#[tokio::test]
async fn fee_reaches_another_hall_and_a_duplicate() {
    let mut theater = Theater::open().await;
    theater.create_standalone("2099-05-01T19:00").await;
    for (hall, start) in [(0, "2099-05-02T19:00"), (1, "2099-05-03T19:00"), (0, "2099-05-04T19:00")] {
        let url = theater.url("performances/new", hall);
        let form = theater.page(&url).await;
        assert!(body_text(&form).contains("Fees: From the last performance."), "{}", body_text(&form));
        assert!(!body_text(&form).contains("imax") && !body_text(&form).contains("Needs a code"));
        expect_redirect(&theater.submit(&form, &url, &[("starts_at", start), ("price-0-0", "10")]).await);
    }
    assert_eq!(theater.buyer_prices().await, [1_150; 4]);

    let upload = build_request("POST", &format!("/v1/events/{}/pictures", theater.event))
        .header("authorization", theater.show.bearer(ORGANIZER, &[Role::Organizer]));
    assert_eq!(
        theater.show.house.send(upload.body(Full::from(generate_gif(20, 30))).unwrap()).await.status,
        201
    );
    let original =
        theater.show.house.app.replica.catalog_cache().read().event(theater.event).cloned().unwrap();
    let url = format!("/organizer/events/{}", theater.event);
    let copy = theater.submit(&theater.page(&url).await, &format!("{url}/duplication"), &[]).await;
    theater.event = expect_redirect(&copy).split('/').nth(3).unwrap().parse().unwrap();
    let draft = theater.show.house.app.replica.catalog_cache().read().draft(theater.event).cloned().unwrap();
    assert_eq!((&draft.facts, &draft.showcase.images), (&original.facts, &original.showcase.images));
    assert!(theater.performances().is_empty());
    let form = theater.page(&theater.url("performances/new", 0)).await;
    assert!(body_text(&form).contains("Buyer pays $11.50 · From the event"), "{}", body_text(&form));
    theater.show.close().await;
}

#[tokio::test]
async fn series_gets_the_list_of_each_start_and_overrides_can_be_reset() {
    let theater = Theater::open().await;
    for (name, from, until, amount) in
        [("Matinee", "10:00", "17:00", 800), ("Evening", "17:00", "23:00", 1_200)]
    {
        let terms = json!({"currency": "USD", "prices": [{"amount": amount}]});
        theater.api("POST", "/v1/price-lists", price_list(name, from, until, &terms)).await;
    }
    let fields = [
        ("from", "2099-05-01"),
        ("until", "2099-05-01"),
        ("weekdays", "fri"),
        ("times[]", "14:00"),
        ("times[]", "20:00"),
        ("ticket_limit", "4"),
    ];
    let preview = theater.fill(&theater.url("series", 0), &fields).await;
    assert!(body_text(&preview).contains("(Adult) · Price list “Evening”"), "{}", body_text(&preview));
    theater.confirm_series(&preview).await;
    assert_eq!(theater.buyer_prices().await, [800, 1_200]);

    let id = theater.performances()[0].id;
    let url = format!("/organizer/performances/{id}/edit");
    let overrides = || {
        let catalog = theater.show.house.app.replica.catalog_cache().read();
        Vec::from_iter(catalog.performance_supplement(id).inheritance.as_ref().unwrap().overrides.fields())
    };
    let warned = theater.fill(&url, &[("price-0-0", "9000"), ("price-1-0", "-")]).await;
    assert_eq!(theater.buyer_prices().await, [800, 1_200]);
    let digest = field_value(&warned, "confirmed_warnings");
    expect_redirect(&theater.submit(&warned, &url, &[("confirmed_warnings", &digest)]).await);
    expect_redirect(&theater.fill(&url, &[]).await);
    assert_eq!(theater.buyer_prices().await, [900_000, 1_200]);
    assert_eq!(theater.performances()[0].sale.prices.len(), 1);

    expect_redirect(
        &theater.fill(&url, &[("price-0-0", ""), ("price-1-0", ""), ("starts_at", "2099-05-01T17:30")]).await,
    );
    assert_eq!(theater.buyer_prices().await, [1_200, 1_200]);
    assert_eq!(overrides(), [TermsField::TicketLimit]);
    let cleared = theater.fill(&url, &[("inherit", "yes")]).await;
    expect_redirect(&theater.submit(&cleared, &url, &[]).await);
    assert!(overrides().is_empty());
    theater.show.close().await;
}

#[tokio::test]
async fn one_form_sells_six_performances_with_two_ticket_types_and_tax() {
    let theater = Theater::open().await;
    let url = theater.url("series", 0);
    let form = theater
        .fill(&url, &[("concessions[]", "adult"), ("concessions[]", "Under 18, with ID"), ("table", "yes")])
        .await;
    let dates = [
        ("from", "2099-05-01"),
        ("until", "2099-05-16"),
        ("weekdays", "fri"),
        ("weekdays", "sat"),
        ("times[]", "19:30"),
    ];
    let prices =
        [("price-0-0", "30"), ("price-0-1", "15"), ("tax-rate_percent", "10"), ("tax-included", "false")];
    theater.confirm_series(&theater.submit(&form, &url, &override_fields(&dates, &prices)).await).await;
    assert_eq!(theater.buyer_prices().await, [3_300; 6]);
    let sale = Arc::clone(&theater.performances()[5].sale);
    assert_eq!((sale.concessions[1].as_str(), sale.prices[1].amount), ("Under 18, with ID", 1_500));
    theater.show.close().await;
}

#[tokio::test]
async fn losing_a_fee_or_tax_to_the_first_price_list_needs_confirmation() {
    let theater = Theater::open().await;
    theater.create_standalone("2099-04-01T19:00").await;
    let url = theater.url("performances/new", 0);
    let taxed = [("starts_at", "2099-04-02T19:00"), ("tax-rate_percent", "10"), ("tax-included", "false")];
    expect_redirect(&theater.fill(&url, &taxed).await);
    let terms = json!({"currency": "USD", "prices": [{"amount": 800}]});
    theater.api("POST", "/v1/price-lists", price_list("Evening", "17:00", "23:00", &terms)).await;

    let day = "2099-05-01";
    let event = theater.event.to_string();
    let hall = theater.halls[0].to_string();
    let form = theater.fill(&url, &[("starts_at", "2099-05-01T19:00")]).await;
    let series = [("from", day), ("until", day), ("weekdays", "fri"), ("times[]", "19:00")];
    let series = theater.fill(&theater.url("series", 0), &series).await;
    let week = format!("/organizer/calendar?from={day}");
    let mut browser = theater.browser();
    let added = [
        ("act", "add"),
        ("event", event.as_str()),
        ("hall", hall.as_str()),
        ("days", day),
        ("times[]", "19:00"),
    ];
    let page = browser.get(&week).await;
    let planner = browser.submit(&page, &week, &added).await;
    for warned in [&form, &series, &planner] {
        let text = body_text(warned);
        assert!(
            text.contains("last performance has the fee") && text.contains("last performance has a tax"),
            "{text}"
        );
    }
    assert_eq!(theater.performances().len(), 2);

    let digest = field_value(&form, "confirmed_warnings");
    expect_redirect(&theater.submit(&form, &url, &[("confirmed_warnings", &digest)]).await);
    expect_redirect(&theater.fill(&url, &[("starts_at", "2099-05-02T19:00")]).await);
    assert_eq!(theater.buyer_prices().await[2..], [800, 800]);
    theater.show.close().await;
}

#[tokio::test]
async fn event_price_reaches_its_first_performances_and_exceptions_on_request() {
    let theater = Theater::open().await;
    let url = theater.url("performances/new", 0);
    for (start, price) in [("2099-05-01T19:00", "15"), ("2099-05-02T19:00", ""), ("2099-05-03T19:00", "50")] {
        expect_redirect(&theater.fill(&url, &[("starts_at", start), ("price-0-0", price)]).await);
    }
    theater.create_standalone("2099-05-04T19:00").await;

    let preview = theater.change_event(&[("price-0-best", "20")], &[]).await;
    assert!(body_text(&preview).contains("2 performances change as follows only if you include them"));
    assert_eq!(theater.buyer_prices().await, [2_000, 2_000, 5_000, 1_150]);
    let page = theater.page(&format!("/organizer/events/{}/terms", theater.event)).await;
    assert_eq!(element_text(&page, "current-price"), "Adult $11.50 · 1 performance");

    theater.change_event(&[("price-0-best", "22")], &[("include", "yes")]).await;
    assert_eq!(theater.buyer_prices().await, [2_200, 2_200, 2_200, 2_350], "the fee stays");
    theater.change_event(&[("price-0-best", "25")], &[]).await;
    assert_eq!(theater.buyer_prices().await, [2_500, 2_500, 2_500, 2_650]);
    theater.show.close().await;
}

#[tokio::test]
async fn event_has_either_its_own_prices_or_price_lists() {
    let theater = Theater::open().await;
    let terms = json!({"currency": "USD", "prices": [{"amount": 800}]});
    theater.api("POST", "/v1/price-lists", price_list("Evening", "17:00", "23:00", &terms)).await;
    Box::pin(theater.create(Path::Form, "19:00", false)).await;

    let own = [("concessions[]", "Adult"), ("concessions[]", "Child"), ("table", "yes")];
    let url = format!("/organizer/events/{}/terms", theater.event);
    let table = theater.fill(&url, &own).await;
    let preview = theater.submit(&table, &url, &[("price-0", "20"), ("price-1", "9")]).await;
    expect_redirect(&theater.submit(&preview, &url, &[]).await);
    assert_eq!(theater.buyer_prices().await, [2_000]);
    assert_eq!(theater.performances()[0].sale.concessions, ["adult", "child"]);

    theater.change_event(&[("price_list", "auto")], &[]).await;
    assert_eq!(theater.buyer_prices().await, [800]);
    assert_eq!(theater.performances()[0].sale.concessions, ["adult"]);
    theater.show.close().await;
}

#[tokio::test]
async fn event_editor_shows_the_performances_prices_and_stores_them_only_if_edited() {
    let theater = Theater::open().await;
    for (day, amount) in [(1, 900), (2, 1_500), (3, 1_500)] {
        let prices = json!([{"category": "best", "amount": amount}, {"category": "best", "concession": "child", "amount": 500}]);
        let body = json!({
            "event_id": theater.event.to_string(), "hall_id": theater.halls[0].to_string(),
            "starts_at": format!("2099-05-0{day}T19:00"), "currency": "USD", "concessions": ["adult", "child"], "prices": prices,
        });
        theater.api("POST", "/v1/performances", body).await;
    }
    let url = format!("/organizer/events/{}/terms", theater.event);
    let page = theater.page(&url).await;
    assert_eq!(["price-0-best", "price-1-best"].map(|name| field_value(&page, name)), ["15", "5"]);
    assert!(body_text(&page).contains("Some performances: $9.00"));

    let stored =
        async || theater.api("GET", &format!("/v1/events/{}/terms", theater.event), Value::Null).await.json();
    let before = (stored().await, theater.performances());
    expect_redirect(&theater.submit(&page, &url, &[]).await);
    assert_eq!((stored().await, theater.performances()), before);

    theater.change_event(&[("price-0-best", "20")], &[("include", "yes")]).await;
    assert_eq!(theater.buyer_prices().await, [2_000; 3]);
    assert_eq!(field_value(&theater.page(&url).await, "price-1-best"), "5");
    theater.show.close().await;
}

#[tokio::test]
async fn event_editor_shows_a_lists_prices_and_keeps_the_list_when_a_rule_changes() {
    let theater = Theater::open().await;
    let terms = json!({"currency": "USD", "prices": [{"amount": 800}]});
    theater.api("POST", "/v1/price-lists", price_list("Evening", "17:00", "23:00", &terms)).await;
    Box::pin(theater.create(Path::Form, "19:00", false)).await;

    let preview = theater.change_event(&[("hold_minutes", "7")], &[]).await;
    assert_eq!(field_value(&preview, "price-0"), "8");
    let path = format!("/v1/performances/{}/terms", theater.performances()[0].id);
    assert_eq!(theater.api("GET", &path, Value::Null).await.json()["prices"][0]["source"], "price_list");
    theater.show.close().await;
}

#[tokio::test]
async fn edited_prefill_is_saved_by_one_confirmation_and_includes_performances_if_all_had_it() {
    let theater = Theater::open().await;
    theater.create_standalone("2099-05-01T19:00").await;
    let url = format!("/organizer/events/{}/terms", theater.event);
    let is_checked = |page: &TestResponse| body_text(page).contains(r#"name="include" value="yes" checked"#);
    let preview = theater.fill(&url, &[("price-0-best", "12")]).await;
    assert!(is_checked(&preview));
    let unchecked = [("include-offered", "yes"), ("preview", "yes")];
    assert!(!is_checked(&theater.submit(&preview, &url, &unchecked).await));

    let cheaper = [("starts_at", "2099-05-02T19:00"), ("price-0-0", "8")];
    expect_redirect(&theater.fill(&theater.url("performances/new", 0), &cheaper).await);
    let preview = theater.change_event(&[("price-0-best", "12")], &[]).await;
    assert!(!is_checked(&preview) && body_text(&preview).contains("Buyers keep paying the current prices"));
    theater.show.close().await;
}
