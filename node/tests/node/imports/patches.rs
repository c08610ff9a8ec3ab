//! An import changes only what its file states, and previews every change.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_formats::file_format::ImportParams;
use marquee_formats::{calendar, csv_table, jsonld};
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::plan::Plan;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::{RecordSupplement, TermsField};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::{Value, json};

use crate::accounting::documents::parse_import;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::imports::files::upload;

/// Imports a file into the fixture's first hall with `update`, and returns the changes.
async fn import(show: &SalesFixture, parameters: &str, file: &str) -> Vec<Value> {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let query = format!("event={}&hall={hall}&update=true{parameters}", show.event);
    let response = upload(show, &show.bearer(ORGANIZER, &[Role::Organizer]), &query, file).await;
    assert_eq!(response.status, 200, "{file}: {response:?}");
    response.json()["changes"].as_array().unwrap().clone()
}

/// Imports one performance, and returns each previewed field as `name|previous|value|source`.
async fn import_fields(show: &SalesFixture, file: &str) -> Vec<String> {
    let changes = import(show, "", file).await;
    let describe = |field: &Value| {
        ["name", "previous", "value", "source"].map(|name| field[name].as_str().unwrap_or("new")).join("|")
    };
    changes[0]["fields"].as_array().unwrap().iter().map(describe).collect()
}

async fn create(show: &SalesFixture, path: &str, body: &Value) {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let response = show.post(path, &[("authorization", &bearer)], body).await;
    assert!(response.status.is_success(), "{response:?}");
}

/// Creates a performance with its own tax and a hidden ticket type through the API.
async fn create_premiere(show: &SalesFixture, day: &str, more: &Value) {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let mut body = json!({
        "event_id": show.event.to_string(), "hall_id": hall.to_string(), "starts_at": format!("{day}T19:30"),
        "currency": "USD", "concessions": ["standard", {"key": "member/guest", "hidden": true}],
        "prices": [{"category": "best", "concession": "member/guest", "amount": 500}, {"category": "best", "amount": 8000}],
        "refund_policy": {"until_hours_before": 168, "share_percent": 0}, "ticket_limit": 2,
        "accessibility": ["captions"], "tax": {"rate_percent": "7"},
    });
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    create(show, "/v1/performances", &body).await;
}

async fn create_list(show: &SalesFixture, name: &str, amount: i64, is_automatic: bool) {
    let terms = json!({"currency": "USD", "prices": [{"amount": amount}], "ticket_limit": 6});
    create(show, "/v1/price-lists", &json!({"name": name, "automatic": is_automatic, "terms": terms})).await;
}

/// Returns the event's performances by start time, each with its inheritance.
fn stored(show: &SalesFixture) -> Vec<(Arc<Performance>, RecordSupplement)> {
    let catalog = show.house.app.replica.catalog_cache().read();
    let performances = catalog.event_schedule(show.event, 0..u64::MAX);
    performances
        .map(|performance| (Arc::clone(performance), catalog.performance_supplement(performance.id).clone()))
        .collect()
}

fn export_in_every_format(show: &SalesFixture) -> [String; 3] {
    let catalog = show.house.app.replica.catalog_cache().read();
    let event = &**catalog.event(show.event).unwrap();
    let performances: Vec<_> = catalog.performances_of(show.event).cloned().collect();
    let mut entries = calendar::new_calendar("Season");
    for performance in &performances {
        entries.push(calendar::to_calendar_entry(&catalog, event, performance, ""));
    }
    let pairs = performances.iter().map(|performance| (event, performance));
    let graph = jsonld::build_graph(
        &catalog,
        pairs,
        &BTreeSet::new(),
        show.house.app.now_ms(),
        "",
        jsonld::DetailLevel::Fully,
    );
    [
        csv_table::write(&show.house.app.replica, &performances).unwrap(),
        entries.to_string(),
        graph.to_string(),
    ]
}

#[track_caller]
fn assert_includes(fields: &[String], expected: &[&str]) {
    for line in expected {
        assert!(fields.iter().any(|field| field == line), "{line}: {fields:#?}");
    }
}

#[tokio::test]
async fn an_update_changes_and_previews_only_stated_fields() {
    let show = SalesFixture::open().await;
    create_premiere(&show, "2198-05-07", &json!({})).await;
    import(&show, "", "start,price,ticket_limit,refund_percent\n2198-05-08 19:30,20,10,100").await;
    let before = stored(&show);
    let linked = json!({"@type": "Event", "identifier": show.event.to_string(), "name": "Harbour Lights", "startDate": "2198-05-07T19:30"});
    for file in [
        "start,price,ticket_limit,accessibility\n2198-05-07 19:30,,,".to_owned(),
        "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:1\nDTSTART:21980507T193000\nEND:VEVENT\nEND:VCALENDAR\n"
            .to_owned(),
        linked.to_string(),
    ] {
        for parameters in ["", "&currency=USD&prices=best%3D1"] {
            assert_eq!(import(&show, parameters, &file).await[0]["action"], "none", "{file}");
        }
    }
    assert_eq!(stored(&show), before);
    for (column, cell, change) in [
        ("refund_until_hours", "48", "refund_until_hours_before|168|48|own"),
        ("prices", "best=90", "prices/best/standard|USD 80.00|USD 90.00|own"),
        ("prices", "best/member/guest=none", "prices/best/member/guest|USD 5.00||own"),
        ("doors_minutes", "30", "doors_at||2198-05-07T19:00|own"),
    ] {
        let file = format!("start,{column}\n2198-05-07 19:30,{cell}");
        assert_eq!(import_fields(&show, &file).await, [change]);
        assert_eq!(import(&show, "", &file).await[0]["action"], "none");
    }
    let old = &before[2].0;
    let new = stored(&show).remove(2).0;
    assert_eq!((new.sale.refund.share_basis_points, new.sale.ticket_limit), (0, 2));
    assert_eq!((&new.sale.rules, &new.accessibility), (&old.sale.rules, &old.accessibility));
    let fields = import_fields(&show, "start,accessibility\n2198-05-07 19:30,none").await;
    assert_eq!(fields, ["accessibility|captions||own"]);
    show.close().await;
}

#[tokio::test]
async fn a_planned_performance_stays_planned_until_a_file_starts_its_sale() {
    let show = SalesFixture::open().await;
    let file = |from: &str| format!("start,price,on_sale_from\n2198-05-07 19:30,20,{from}");
    import(&show, "", &file("Planned")).await;
    let planned = stored(&show).remove(2).0;
    assert!(planned.schedule.is_planned());
    let export = csv_table::write(&show.house.app.replica, &[planned]).unwrap();
    assert!(export.contains(",planned,"), "{export}");
    assert_eq!(import(&show, "", &file("planned")).await[0]["action"], "none");
    for from in ["2198-01-01 18:00", "planned"] {
        import(&show, "", &file(from)).await;
        assert!(!stored(&show)[2].0.schedule.is_planned(), "{from}");
    }
    show.close().await;
}

#[tokio::test]
async fn the_file_carries_capacity_and_withheld_tickets_in_both_directions() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let file = |cells: &str| format!("start,price,Capacity,Withheld\n2198-05-07 19:30,20,{cells}");
    let fields = import_fields(&show, &file("floor=80,floor=6")).await;
    assert_includes(&fields, &["capacity|new|80|own", "withheld|new|6|own"]);
    let performance = stored(&show).remove(2).0;
    let id = performance.id;
    let numbers = || {
        let count = app.selling.area_counts(id).unwrap()[0];
        [count.capacity, count.withheld]
    };
    assert_eq!(numbers(), [80, 6]);

    let seats = show.get(&format!("/v1/performances/{id}/seats"), &[]).await.json();
    let areas = json!([{"area": seats["areas"][0]["id"], "quantity": 2}]);
    let comps = json!({"areas": areas, "name": "Band", "email": "band@example.com", "reason": "Band"});
    create(&show, &format!("/v1/performances/{id}/comps"), &comps).await;
    let export = csv_table::write(&app.replica, std::slice::from_ref(&performance)).unwrap();
    assert!(export.trim_end().ends_with(",floor=80,floor=6"), "{export}");
    assert_eq!(import(&show, "", &export).await[0]["action"], "none");

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let query = format!("event={}&hall={}&update=true&confirm=all", show.event, performance.hall);
    for (cells, column) in [
        ("70,", "capacity"),
        ("pit=70,", "capacity"),
        ("floor=1,floor=0", "capacity"),
        (",floor=81", "withheld"),
        (",floor=2", "withheld"),
    ] {
        let response = upload(&show, &bearer, &query, &file(cells)).await;
        assert_eq!(response.json()["errors"][0]["pointer"], column, "{cells}: {response:?}");
    }
    assert_eq!(numbers(), [80, 4]);
    import(&show, "&confirm=all", &file("floor=120,floor=10")).await;
    assert_eq!(numbers(), [120, 8]);
    show.close().await;
}

#[tokio::test]
async fn a_new_performance_with_prices_inherits_the_rules() {
    let show = SalesFixture::open().await;
    create_premiere(&show, "2198-05-07", &json!({})).await;
    let fields = import_fields(&show, "start,prices\n2198-05-08 19:30,best=40; best/member/guest=5").await;
    assert_includes(
        &fields,
        &[
            "prices/best/standard|new|USD 40.00|own",
            "hidden_concessions|new|member/guest|last_performance",
            "refund_share_percent|new|0|last_performance",
        ],
    );
    let performances = stored(&show);
    assert_eq!(performances[3].0.sale.rules, performances[2].0.sale.rules);

    // A price list replaces the last performance's terms, except for its tax and fees.
    let fee = json!({"fees": [{"name": "Booking fee", "per": "ticket", "amount": 150}]});
    create_premiere(&show, "2198-05-09", &fee).await;
    create_list(&show, "Standard", 900, true).await;
    for day in ["2198-05-10", "2198-05-11"] {
        let fields = import_fields(&show, &format!("start,formats\n{day} 19:30,3d")).await;
        let kept = fields.iter().filter(|field| field.ends_with("|last_performance"));
        assert_eq!(Vec::from_iter(kept.map(|field| field.split('|').next().unwrap())), ["tax", "fees"]);
        let performances = stored(&show);
        let premiere = performances[4].0.sale.rules();
        let imported = performances.last().unwrap().0.sale.rules();
        assert_eq!((imported.tax, &imported.fees), (premiere.tax, &premiere.fees));
    }
    show.close().await;
}

#[tokio::test]
async fn a_column_chooses_the_price_list_and_only_differences_override_it() {
    let show = SalesFixture::open().await;
    create_list(&show, "Matinee", 900, false).await;
    create_list(&show, "Evening", 1_400, false).await;
    let fields = import_fields(&show, "start,Price list\n2198-05-07 19:30,matinee").await;
    assert_includes(&fields, &["prices/best/adult|new|USD 9.00|price_list", "ticket_limit|new|6|price_list"]);
    let fields = import_fields(&show, "start,price,ticket_limit\n2198-05-07 19:30,9,4").await;
    assert_eq!(fields, ["ticket_limit|6|4|own"]);
    assert_eq!(
        import_fields(&show, "start,price_list\n2198-05-07 19:30,Evening").await,
        [
            "price_list|Matinee|Evening|own",
            "prices/best/adult|USD 9.00|USD 14.00|price_list",
            "prices/floor/adult|USD 9.00|USD 14.00|price_list",
        ]
    );
    let overrides = stored(&show).remove(2).1.inheritance.unwrap().overrides;
    assert_eq!(overrides.fields(), BTreeSet::from([TermsField::TicketLimit]));
    show.close().await;
}

#[tokio::test]
async fn a_catalog_file_keeps_the_omitted_fields_of_venues_and_events() {
    let show = SalesFixture::open().await;
    let replica = &show.house.app.replica;
    let selling = &show.house.app.settings.cluster.selling;
    let full = json!({"marquee_catalog": 1,
        "venues": [{"key": "v", "kind": "club", "name": "V", "address": "Mill Lane 4", "city": "C", "country": "US", "time_zone": "UTC"}],
        "events": [{"key": "e", "kind": "talk", "title": "E", "host": "Ada", "duration_min": 90}]});
    let partial = json!({"marquee_catalog": 1,
        "venues": [{"key": "v", "kind": "club", "name": "W", "city": "C", "country": "US", "time_zone": "UTC"}],
        "events": [{"key": "e", "kind": "talk", "title": "E", "host": ""}]});
    for (document, expected) in [
        (&full, ""),
        (&partial, "name: V -> W, host: Ada -> none"),
        (&full, "name: W -> V, host: none -> Ada"),
    ] {
        let checked =
            parse_import(&show.house, "a.json", &document.to_string(), &ImportParams::default()).unwrap();
        let plan = Plan::new(&checked, replica, ORGANIZER, replica.now_ms(), selling, true).unwrap();
        assert_eq!(plan.fields().flatten().map(ToString::to_string).collect::<Vec<_>>().join(", "), expected);
        plan.execute(&CatalogWriter::new(replica.clone(), ORGANIZER, false), &|_progress| ()).await.unwrap();
    }
    show.close().await;
}

#[tokio::test]
async fn exporting_and_reimporting_changes_nothing() {
    for seed in 0..3 {
        let mut runner = TestRunner::new_with_rng(
            Config::default(),
            TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]),
        );
        let mut pick =
            |choices: &[&'static str]| choices[(0..choices.len()).new_tree(&mut runner).unwrap().current()];
        let show = SalesFixture::open().await;
        create_list(&show, "Matinee", 900, seed == 0).await;
        for day in (10..18).map(|day| format!("2198-05-{day}")) {
            let times = json!({
                "doors_at": format!("{day}T{}", pick(&["19:00", "18:59:30"])),
                "on_sale_until": format!("{day}T{}", pick(&["18:00", "19:30", "20:00"])),
            });
            create_premiere(&show, &day, &times).await;
            let row = [
                pick(&["12:00,", "19:00,yes", "19:30,yes"]),
                pick(&["", "Matinee", "none"]),
                pick(&["", "9", "floor=12.50; best/child=4", "best=0"]),
                pick(&["", "0", "6"]),
                pick(&["", "0", "75"]),
                pick(&["", "30"]),
                pick(&["", "relaxed; captions"]),
                pick(&["", "3d"]),
            ];
            let header = "date,time,shares_hall,price_list,prices,ticket_limit,refund_percent,on_sale_days,accessibility,formats";
            import(&show, "", &format!("{header}\n{day},{}", row.join(","))).await;
        }
        let before = stored(&show);
        assert!(before.iter().any(|(_performance, supplement)| supplement.inheritance.is_some()));
        for file in export_in_every_format(&show) {
            let changes = import(&show, "", &file).await;
            assert_eq!(changes.len(), before.len(), "seed {seed}: {file}");
            for change in changes {
                assert_eq!(change["action"], "none", "seed {seed}: {change}");
            }
            assert_eq!(stored(&show), before, "seed {seed}");
        }
        show.close().await;
    }
}
