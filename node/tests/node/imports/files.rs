//! Importing real-world files: spreadsheet tables, third-party calendars and prices written as text.

use http_body_util::Full;
use marquee_config::SalesDefaults;
use marquee_formats::file_format::ImportParams;
use marquee_formats::import::ImportInput;
use marquee_formats::jsonld::parse_terms;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::importer::{Confirmation, ImportOptions, ImportOutcome, Importer};
use marquee_services::imports::schedule::plan::Plan;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::accounting::documents::{error_messages, parse_import, run_import};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};

/// Plans an import and returns the keys of its performances and the import notes.
fn plan_performances(
    show: &SalesFixture,
    name: &str,
    text: &str,
    given: &ImportParams,
) -> (Vec<String>, Vec<String>) {
    let checked =
        parse_import(&show.house, name, text, given).unwrap_or_else(|wrong| panic!("{name}: {wrong:#?}"));
    let replica = &show.house.app.replica;
    let plan =
        Plan::new(&checked, replica, ORGANIZER, replica.now_ms(), &SalesDefaults::default(), false).unwrap();
    let keys = plan.steps().filter(|(kind, _key, _step)| *kind == "performance");
    // A performance without an explicit key gets one that ends in its local start time.
    let starts = keys.map(|(_kind, key, _step)| key.rsplit('/').next().unwrap().to_owned());
    (starts.collect(), checked.notes().iter().map(ToString::to_string).collect())
}

pub(crate) async fn import_defaults(show: &SalesFixture) -> ImportParams {
    let known = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let hall = known["hall"]["id"].as_str().unwrap().to_owned();
    ImportParams { event: Some(show.event.to_string()), hall: Some(hall), ..ImportParams::default() }
}

#[tokio::test]
async fn spreadsheet_date_and_column_conventions_are_accepted() {
    let show = SalesFixture::open().await;
    let given = import_defaults(&show).await;
    let event = given.event.clone().unwrap();
    let hall = given.hall.clone().unwrap();
    let row = |start: &str, prices: &str| format!("{event};{hall};{start};USD;\"{prices}\"\n");
    let head = "event;hall;starts_at;currency;prices\n";
    let none = ImportParams::default();

    let german = format!("{head}{}", row("06.02.2198 12:00", "best=45,00; floor=15,00"));
    assert_eq!(
        plan_performances(&show, "a.csv", &german, &none),
        (vec!["2198-02-06T12:00".to_owned()], Vec::new())
    );
    // If every date is ambiguous, the venue's country determines the day and month order.
    let american = format!("{head}{}", row("2/6/2198 7:30 PM", "best=$45"));
    let (starts, notes) = plan_performances(&show, "b.csv", &american, &none);
    assert_eq!(starts, ["2198-02-06T19:30"]);
    assert!(
        notes[0].ends_with("is read as Tuesday, 6 February 2198, 19:30; the same applies to similar rows"),
        "{notes:?}"
    );
    let british = format!("{american}{}", row("13/6/2198 19:30", "best=45"));
    assert_eq!(
        plan_performances(&show, "c.csv", &british, &none).0,
        ["2198-06-02T19:30", "2198-06-13T19:30"]
    );
    let both = format!("{british}{}", row("6/13/2199 19:30", "best=45"));
    assert!(
        error_messages(parse_import(&show.house, "d.csv", &both, &none))[0]
            .contains(":2:1: starts_at: 2/6/2198 may be 2198-06-02 or")
    );

    // Column names from other tools are recognized, and the importing user supplies the missing values.
    let plug_in = "Event Name,Event Start Date,Event Start Time,Event Venue Name,Event Cost,Organiser\n\
                   The lights,2198-03-01,7:00 PM,Harbour,20,Ada\n";
    let (starts, notes) = plan_performances(&show, "e.csv", plug_in, &given);
    assert_eq!((starts, notes.len()), (vec!["2198-03-01T19:00".to_owned()], 4), "{notes:?}");
    for words in [
        "\"organiser\" is unknown",
        "\"The lights\" is imported as the event",
        "\"Harbour\" is imported as the hall",
        "every price category",
    ] {
        assert!(notes.iter().any(|note| note.contains(words)), "{words}: {notes:?}");
    }
    // With two unknown titles, it is ambiguous which one the supplied event stands for.
    let two = format!("{plug_in}Staff meeting,2198-03-02,7:00 PM,Harbour,20,Ada\n");
    assert!(
        error_messages(parse_import(&show.house, "f.csv", &two, &given))[0]
            .contains("there is no event \"The lights\"")
    );
    let titled = format!("title,hall,date,time\nHARBOUR LIGHTS,{hall},2198-03-01,7pm\n");
    assert_eq!(
        plan_performances(&show, "g.csv", &titled, &none),
        (vec!["2198-03-01T19:00".to_owned()], Vec::new())
    );

    let (_none, notes) = plan_performances(&show, "h.csv", head, &none);
    assert!(notes[0].contains("there is no performance below"), "{notes:?}");
    let accents = format!("{head}The\u{301}a\u{302}tre;{hall};06.02.2198 12:00;USD;best=4\n");
    assert!(
        error_messages(parse_import(&show.house, "i.csv", &accents, &none))[0]
            .contains("no event \"The\u{301}a\u{302}tre\"")
    );
    show.close().await;
}

#[tokio::test]
async fn calendars_support_recurrence_and_custom_time_zones() {
    let show = SalesFixture::open().await;
    let given = import_defaults(&show).await;
    let calendar = |inner: &str| format!("BEGIN:VCALENDAR\n{inner}END:VCALENDAR\n");
    let entry = |inner: &str| format!("BEGIN:VEVENT\n{inner}\nEND:VEVENT\n");
    let weekly = entry(
        "UID:set\nDTSTART:21980405T200000\nRRULE:FREQ=WEEKLY;COUNT=4\nEXDATE:21980412T200000\nSUMMARY:Harbour Lights",
    );
    let moved =
        entry("UID:set\nRECURRENCE-ID:21980419T200000\nDTSTART:21980420T210000\nSUMMARY:Harbour Lights");
    let (keys, notes) = plan_performances(&show, "a.ics", &calendar(&(weekly + &moved)), &given);
    // Occurrences of a series are keyed by their original start time.
    assert_eq!(
        (keys.join(" "), notes.len()),
        ("21980405T200000 21980426T200000 21980419T200000".to_owned(), 0)
    );
    let once = calendar(&entry("DTSTART:21980405T200000\nRRULE:FREQ=WEEKLY;COUNT=1"));
    assert_eq!(plan_performances(&show, "b.ics", &once, &given).0, ["2198-04-05T20:00"]);

    // A calendar from London defines its own zone named GMT. The venue is eight hours behind.
    let change = |kind: &str, start: &str, to: &str, month: u8| {
        format!(
            "BEGIN:{kind}\nDTSTART:{start}\nTZOFFSETTO:{to}\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH={month}\nEND:{kind}\n"
        )
    };
    let zone = format!(
        "BEGIN:VTIMEZONE\nTZID:GMT\n{}{}END:VTIMEZONE\n",
        change("STANDARD", "20001029T020000", "+0000", 10),
        change("DAYLIGHT", "20000326T010000", "+0100", 3)
    );
    let text = calendar(&(zone + &entry("DTSTART;TZID=GMT:21980717T200000")));
    assert_eq!(plan_performances(&show, "c.ics", &text, &given).0, ["2198-07-17T12:00"]);
    show.close().await;
}

/// Imports calendar entries with the `UID` "run", and updates existing performances.
async fn import_series(show: &SalesFixture, entries: &[&str], confirmed: Confirmation) -> ImportOutcome {
    let entries: Vec<_> =
        entries.iter().map(|lines| format!("BEGIN:VEVENT\nUID:run\n{lines}\nEND:VEVENT\n")).collect();
    let text = format!("BEGIN:VCALENDAR\n{}END:VCALENDAR\n", entries.concat());
    let app = &show.house.app;
    let given = import_defaults(show).await;
    let writer = CatalogWriter::new(app.replica.clone(), ORGANIZER, false);
    let selling = SalesDefaults::default();
    let importer = Importer { writer: &writer, sales: &app.selling, selling: &selling, images: None };
    let input = ImportInput::from_bytes(
        "run.ics",
        text.as_bytes(),
        None,
        marquee_formats::import::EncodingHints::default(),
    )
    .unwrap();
    let checked = input.check(&given, importer.context()).unwrap();
    let options = ImportOptions { update: true, confirmed, ..ImportOptions::default() };
    importer.run(&checked, &options, &|_progress| ()).await.unwrap()
}

#[tokio::test]
async fn changed_series_is_moved_or_listed() {
    let show = SalesFixture::open().await;
    let counts = |outcome: &ImportOutcome| {
        let report = outcome.report;
        [report.created, report.updated, report.left].map(|counts| counts.performances)
    };
    let weekly = ["DTSTART:21980405T200000\nRRULE:FREQ=WEEKLY;COUNT=3", "DTSTART;VALUE=DATE:20190503"];
    assert_eq!(counts(&import_series(&show, &weekly, Confirmation::default()).await), [3, 0, 0]);

    // A day later and a week shorter.
    let later = "DTSTART:21980406T200000\nRRULE:FREQ=WEEKLY;COUNT=2";
    let moved = import_series(&show, &[later], Confirmation::default()).await;
    assert_eq!(counts(&moved), [0, 2, 0]);
    assert_eq!(moved.missing.last().unwrap().starts_at, "2198-04-19T20:00");
    assert_eq!(counts(&import_series(&show, &[later], Confirmation::default()).await), [0, 0, 0]);

    // Both dates begin an hour later, and the first has a hold.
    let first = moved.changes.iter().find_map(|change| change.performance.as_ref()?.id).unwrap();
    let seat = show.seat_map().await["seats"][0]["id"].clone();
    let hold = show.post(&format!("/v1/performances/{first}/holds"), &[], &json!({"seats": [seat]})).await;
    assert_eq!(hold.status, 201, "{hold:?}");
    let range = "RECURRENCE-ID;RANGE=THISANDFUTURE:21980406T200000\nDTSTART:21980406T210000";
    assert_eq!(counts(&import_series(&show, &[later, range], Confirmation::Identified).await), [0, 1, 1]);
    assert_eq!(counts(&import_series(&show, &[later, range], Confirmation::All).await), [0, 1, 0]);
    show.close().await;
}

pub(crate) async fn upload(show: &SalesFixture, bearer: &str, query: &str, file: &str) -> TestResponse {
    let request = build_request("POST", &format!("/v1/imports?{query}")).header("authorization", bearer);
    show.house.send(request.body(Full::from(file.to_owned())).unwrap()).await
}

#[tokio::test]
async fn upload_applies_only_previewed_and_confirmed_changes() {
    let show = SalesFixture::open().await;
    let given = import_defaults(&show).await;
    let event = given.event.unwrap();
    let hall = given.hall.unwrap();
    let query = |more: &str| format!("event={event}&hall={hall}&update=true&{more}");
    let file = |time: &str| format!("key,starts_at,currency,prices\ngala,2198-05-07 {time},USD,45\n");
    let first = file("19:30");
    let moved = file("20:30");
    let owner = show.bearer(ORGANIZER, &[Role::Organizer]);
    let action = |response: TestResponse| response.json()["changes"][0]["action"].clone();
    let token = |preview: &serde_json::Value| format!("preview={}", preview["preview"].as_str().unwrap());

    let preview = upload(&show, &owner, &query("dry_run=true"), &first).await.json();
    let apply = query(&token(&preview));
    upload(&show, &owner, &apply, &moved).await.assert_problem(412, "precondition-failed");
    assert_eq!(action(upload(&show, &owner, &apply, &first).await), "create");
    assert_eq!(action(upload(&show, &owner, &query(""), &first).await), "none");

    let repriced = upload(&show, &owner, &query("dry_run=true"), &first.replace(",45", ",50")).await.json();
    let performance = &repriced["changes"][0]["performance"];
    assert!(performance["previous_prices"][0].as_str().unwrap().ends_with("=45.00"), "{performance}");
    assert!(performance["prices"][0].as_str().unwrap().ends_with("=50.00"), "{performance}");

    // A seat is held between the preview and its confirmation.
    let preview = upload(&show, &owner, &query("dry_run=true"), &moved).await.json();
    let id = preview["changes"][0]["performance"]["id"].as_str().unwrap();
    let seats = json!({"seats": [show.seat_id(0).await]});
    assert_eq!(show.post(&format!("/v1/performances/{id}/holds"), &[], &seats).await.status, 201);
    upload(&show, &owner, &query(&token(&preview)), &moved).await.assert_problem(412, "precondition-failed");
    let skipped = upload(&show, &owner, &query(""), &moved).await.json();
    assert_eq!(skipped["changes"][0]["performance"]["needs_confirmation"], true);
    let confirmed = query(&format!("{}&confirm={id}", token(&skipped)));
    assert_eq!(action(upload(&show, &owner, &confirmed, &moved).await), "update");
    assert_eq!(action(upload(&show, &owner, &query(""), &moved).await), "none");

    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let denied =
        upload(&show, &stranger, &query("dry_run=true"), &first).await.assert_problem(422, "invalid");
    let errors = denied["errors"].to_string();
    assert!(errors.contains("there is no event") && errors.contains("there is no hall"), "{errors}");

    let series = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:run\nDTSTART:21900101T200000\n\
                  RRULE:FREQ=DAILY;COUNT=1001\nEND:VEVENT\nEND:VCALENDAR\n";
    let too_many = upload(&show, &owner, &query(""), series).await.assert_problem(422, "invalid");
    assert!(too_many["errors"].to_string().contains("at most 1000 performances"), "{too_many}");
    show.close().await;
}

#[tokio::test]
async fn json_ld_events_are_imported_with_their_prices() {
    let show = SalesFixture::open().await;
    let given = import_defaults(&show).await;
    let event = |start: &str, more: serde_json::Value| {
        let mut event = json!({"@type": "MusicEvent", "name": "Gala", "@id": "https://club.example/1", "startDate": start});
        event.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        event
    };
    let price = |price: &str| json!({"offers": {"price": price, "priceCurrency": "USD"}});
    let first = event("2198-03-12T20:00", price("12,50")).to_string();
    let checked = parse_import(&show.house, "a.jsonld", &first, &given).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.performances, 1);
    // An event rescheduled by a week matches the performance already on sale.
    let later = json!({"previousStartDate": "2198-03-12T20:00", "eventStatus": "https://schema.org/EventRescheduled"});
    let mut moved = event("2198-03-19T20:00", later);
    moved.as_object_mut().unwrap().extend(price("12,50").as_object().unwrap().clone());
    let checked = parse_import(&show.house, "a.jsonld", &moved.to_string(), &given).unwrap();
    let done = run_import(&show.house, &checked).await;
    assert_eq!((done.created.performances, done.left.performances), (0, 1));

    let page = format!(
        "<!doctype html><title>Gala</title>\n<script type=\"application/ld+json\">{}</script>",
        event("2198-03-19T21:00", price("20"))
    );
    assert_eq!(plan_performances(&show, "page.html", &page, &given).0, ["2198-03-19T21:00"]);
    assert!(
        error_messages(parse_import(&show.house, "page.html", "<p>Hello</p>", &given))[0]
            .contains("no structured event data")
    );

    // If the offers lack a currency or usable prices, the import asks for them and accepts supplied terms.
    let words = json!({"offers": {"price": "20€, 16€, 12€"}});
    let named = json!({"offers": [{"name": "Students", "price": 12, "priceCurrency": "USD"},
                                  {"name": "Members", "price": 10, "priceCurrency": "USD"}]});
    let terms = parse_terms("USD", "best=45; floor=20").unwrap();
    let with_terms = ImportParams { terms: Some(terms), ..given.clone() };
    for (offers, asked) in [(words, "unless you specify a currency"), (named, "unless you specify prices")] {
        let text = event("2198-03-20T20:00", offers).to_string();
        let refused = error_messages(parse_import(&show.house, "b.jsonld", &text, &given));
        assert!(refused.iter().all(|reported| reported.contains(asked)), "{refused:?}");
        let (starts, notes) = plan_performances(&show, "b.jsonld", &text, &with_terms);
        assert_eq!(starts, ["2198-03-20T20:00"]);
        assert!(notes[0].contains("the specified prices are used instead"), "{notes:?}");
    }
    // An offer named after a price category sets that category's price.
    let called = json!({"offers": [{"name": "Best", "price": 12, "priceCurrency": "USD"},
                                   {"name": "FLOOR", "price": 10, "priceCurrency": "USD"}]});
    plan_performances(&show, "c.jsonld", &event("2198-03-20T20:00", called).to_string(), &given);
    show.close().await;
}
