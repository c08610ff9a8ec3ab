//! Downloads, imports and exports: PDF tickets, calendars and seating plans.

use axum::http::Request;
use bytes::Bytes;
use http_body_util::Full;
use marquee_config::SalesDefaults;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::builder::ImportContext;
use marquee_formats::import::{CheckedImport, Diagnostic, SourceFile};
use marquee_formats::{csv_table, file_format};
use marquee_ledger::AccountId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::plan::{Plan, Report};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture, default_seat_map};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request, try_send};

fn count_pdf_pages(answer: &TestResponse) -> usize {
    let text = String::from_utf8_lossy(&answer.body).replace("/Type /Page", "/Type/Page");
    text.matches("/Type/Page").count() - text.matches("/Type/Pages").count()
}

#[tokio::test]
async fn ticket_pdfs_are_only_for_authorized_callers() {
    let show = SalesFixture::open().await;
    let order = show.book(&show.hold(&[0, 1, 2]).await, "card_ok").await.json();
    let id = order["id"].as_str().unwrap();
    let path = format!("/v1/bookings/{id}/tickets.pdf");
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let printed = show.get(&path, &token).await;
    assert_eq!((printed.status.as_u16(), printed.header("content-type")), (200, "application/pdf"));
    assert_eq!(printed.header("cache-control"), "private, no-store");
    assert!(printed.header("content-disposition").contains("marquee-tickets.pdf"));
    assert!(
        printed.body.starts_with(b"%PDF-") && count_pdf_pages(&printed) == 2,
        "{}",
        count_pdf_pages(&printed)
    );
    for (size, count) in [("a4", 2), ("home", 3), ("receipt", 3)] {
        let printed = show.get(&format!("{path}?size={size}"), &token).await;
        assert_eq!((printed.status.as_u16(), count_pdf_pages(&printed)), (200, count), "{size}");
    }
    // The venue is in the United States, where paper is 612 points wide.
    let is_letter = |body: &[u8]| String::from_utf8_lossy(body).contains("0 0 612 792");
    let cookie = format!("marquee_order={}", token[0].1);
    for (size, is_local) in [("", true), ("home", true), ("a4", false)] {
        let from_api = show.get(&format!("{path}?size={size}"), &token).await;
        let from_page =
            show.get(&format!("/bookings/{id}/tickets.pdf?size={size}"), &[("cookie", &cookie)]).await;
        assert_eq!((is_letter(&from_api.body), is_letter(&from_page.body)), (false, is_local), "{size}");
    }
    show.get(&format!("{path}?size=poster"), &token).await.assert_problem(400, "invalid-query");

    // Other callers cannot tell that the order exists. The event's organizer can reprint it.
    show.get(&path, &[]).await.assert_problem(404, "unknown-order");
    show.get(&path, &[("x-order-token", "AAAAAAAAAAAAAAAAAAAAAA")])
        .await
        .assert_problem(404, "unknown-order");
    let bearer = |account: AccountId, roles: &[Role]| show.bearer(account, roles);
    let stranger = bearer(STRANGER, &[Role::Organizer]);
    show.get(&path, &[("authorization", &stranger)]).await.assert_problem(404, "unknown-order");
    let organizer = bearer(ORGANIZER, &[Role::Organizer]);
    assert_eq!(show.get(&path, &[("authorization", &organizer)]).await.status, 200);

    // Nobody can print a ticket that has a pending transfer or was cancelled.
    let ticket = order["tickets"][0]["id"].as_str().unwrap();
    let to = json!({"email": "grace@example.com", "name": "Grace"});
    show.post(&format!("/v1/tickets/{ticket}/transfer"), &token, &to).await;
    let cancelled = json!({"tickets": [order["tickets"][1]["id"]]});
    show.post(&format!("/v1/bookings/{id}/cancellation"), &token, &cancelled).await;
    let home = format!("{path}?size=home");
    assert_eq!(count_pdf_pages(&show.get(&home, &token).await), 1);
    assert_eq!(count_pdf_pages(&show.get(&home, &[("authorization", &organizer)]).await), 1);
    let cancelled = json!({"tickets": [order["tickets"][2]["id"]]});
    show.post(&format!("/v1/bookings/{id}/cancellation"), &token, &cancelled).await;
    show.get(&home, &token).await.assert_problem(404, "unknown-ticket");
    show.close().await;
}

#[tokio::test]
async fn booking_is_exported_as_a_calendar_entry() {
    let show = SalesFixture::open().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let id = order["id"].as_str().unwrap();
    let path = format!("/bookings/{id}/calendar.ics");
    let cookie = format!("marquee_order={}", order["token"].as_str().unwrap());
    let answer = show.get(&path, &[("cookie", &cookie)]).await;
    assert_eq!(
        (answer.status.as_u16(), answer.header("content-type")),
        (200, "text/calendar; charset=utf-8")
    );
    let text = String::from_utf8(answer.body.to_vec()).unwrap().replace("\r\n ", "");
    assert_eq!(text.matches("BEGIN:VEVENT").count(), 1);
    assert!(text.contains(&format!("UID:{id}\r\n")) && text.contains("STATUS:CONFIRMED\r\n"), "{text}");
    assert!(text.contains("row A\\, seat 1"), "{text}");
    assert!(!text.contains("MQ1."), "the calendar must not contain ticket codes: {text}");
    let printed = show.get(&format!("/bookings/{id}/tickets.pdf?size=receipt"), &[("cookie", &cookie)]).await;
    assert_eq!((printed.status.as_u16(), count_pdf_pages(&printed)), (200, 2));
    assert_eq!(show.get(&path, &[]).await.status, 404);
    show.close().await;
}

/// Exports the fixture's hall as a seating plan. Returns the plan's path, the plan and the hall's `ETag`.
async fn export_seating_plan(show: &SalesFixture) -> (String, Value, String) {
    let performance = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let hall = performance["hall"]["id"].as_str().unwrap().to_owned();
    let tag = show.get(&format!("/v1/halls/{hall}"), &[]).await.header("etag").to_owned();
    let path = format!("/v1/halls/{hall}/plan.json");
    let plan = show.get(&path, &[]).await.json();
    (path, plan, tag)
}

#[tokio::test]
async fn halls_round_trip_as_seating_plans() {
    let show = SalesFixture::open().await;
    let (path, plan, tag) = export_seating_plan(&show).await;
    assert_eq!((&plan["name"], plan["zones"][0]["rows"].as_array().unwrap().len()), (&json!("Main"), 2));
    assert_eq!(plan["categories"][0], json!({"name": "BEST", "color": "#336699"}));
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", organizer.as_str()), ("if-match", tag.as_str())];
    let left_out = show.get(&path, &[]).await.header("x-left-out").to_owned();
    assert_eq!(left_out, "standing=100");

    let dry = show.send("PUT", &format!("{path}?dry_run=true"), &headers, &plan).await;
    assert_eq!((dry.status.as_u16(), &dry.json()["seats"]), (200, &json!(10)));
    assert_eq!(dry.json()["left_out"][0]["pointer"], "/zones/0/areas/0");
    assert_eq!(show.get(&path, &[]).await.json(), plan, "a dry run changes nothing");

    let written = show.send("PUT", &path, &headers, &plan).await;
    assert_eq!((written.status.as_u16(), &written.json()["seat_map_version"]), (200, &json!(2)));
    let again = show.get(&path, &[]).await.json();
    assert_eq!(again["zones"][0]["rows"], plan["zones"][0]["rows"]);
    // In a plan, the standing area is only a shape, so it is not imported.
    assert_eq!(written.json()["standing"], 0);
    assert_eq!(written.json()["left_out"][0]["pointer"], "/zones/0/areas/0");
    let wheelchairs = &written.json()["notes"][0];
    assert!(wheelchairs["detail"].as_str().unwrap().contains("for wheelchairs"), "{wheelchairs}");
    show.send("PUT", &path, &headers, &plan).await.assert_problem(412, "precondition-failed");

    let venue = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let halls = format!("/v1/venues/{}/halls/plans", venue["venue"]["id"].as_str().unwrap());
    let made = show.post(&format!("{halls}?name=Twin%20%F0%9F%8E%AD&key=twin"), &headers[..1], &plan).await;
    assert_eq!(
        (made.status.as_u16(), &made.json()["name"], &made.json()["seats"]),
        (201, &json!("Twin 🎭"), &json!(10))
    );
    assert_eq!(show.get(made.header("location"), &[]).await.json()["key"], "twin");
    let dry = show.post(&format!("{halls}?dry_run=true"), &headers[..1], &plan).await;
    assert_eq!((dry.status.as_u16(), &dry.json()["name"]), (200, &json!("Main")));

    show.post(&halls, &[], &plan).await.assert_problem(401, "unauthenticated");
    let customer = show.bearer(STRANGER, &[Role::Customer]);
    show.post(&halls, &[("authorization", &customer)], &plan).await.assert_problem(403, "forbidden");
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    show.post(&halls, &[("authorization", &stranger)], &plan).await.assert_problem(403, "forbidden");
    show.close().await;
}

#[tokio::test]
async fn plan_is_not_resent_until_it_changes() {
    let show = SalesFixture::open().await;
    let (path, _plan, tag) = export_seating_plan(&show).await;
    let packed = show.get(&path, &[("accept-encoding", "gzip")]).await;
    assert_eq!(packed.header("content-encoding"), "gzip");
    let has = [("if-none-match", packed.header("etag"))];
    let same = show.get(&path, &has).await;
    assert_eq!((same.status.as_u16(), same.header("etag")), (304, packed.header("etag")));
    let seat_map = show.get(&path.replace("plan.json", "seat-map"), &has).await;
    assert_eq!(seat_map.status, 200, "the seat map has its own ETag");
    show.get(&format!("{path}?version=2"), &has).await.assert_problem(404, "unknown-seat-map");

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", organizer.as_str()), ("if-match", tag.as_str())];
    let hall = path.replace("/plan.json", "");
    assert_eq!(show.send("PUT", &hall, &headers, &json!({"name": "Grand"})).await.status, 200);
    assert_eq!(show.get(&path, &has).await.json()["name"], "Grand");
    show.close().await;
}

#[tokio::test]
async fn invalid_plan_is_rejected_with_line_numbers_and_not_saved() {
    let show = SalesFixture::open().await;
    let (path, plan, tag) = export_seating_plan(&show).await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let put = async |text: String| {
        let request =
            build_request("PUT", &path).header("authorization", &organizer).header("if-match", &tag);
        let request: Request<Full<Bytes>> =
            request.header("content-type", "application/json").body(Full::from(text)).unwrap();
        show.house.send(request).await
    };
    let mut wrong = plan.clone();
    wrong["size"]["width"] = json!(-3);
    let seats = &mut wrong["zones"][0]["rows"][0]["seats"];
    seats[2]["position"] = seats[0]["position"].clone();
    seats[3]["category"] = json!("<script>🎭");
    let text = format!("{wrong:#}");
    let refused = put(text.clone()).await.assert_problem(422, "invalid");
    let messages = refused["errors"].as_array().unwrap();
    let pointers: Vec<_> = messages.iter().map(|messages| messages["pointer"].as_str().unwrap()).collect();
    let seat = "/zones/0/rows/0/seats";
    let expected = [format!("{seat}/3/category"), "/size/width".to_owned(), format!("{seat}/2/position")];
    assert_eq!(pointers, expected);
    for (messages, word) in messages.iter().zip(["<script>", "-3", "position"]) {
        let line = messages["line"].as_u64().unwrap() as usize;
        assert!(text.lines().nth(line - 1).unwrap().contains(word), "{messages}");
    }
    let broken = put(format!("{{\n\"zones\": [{}", "x")).await.assert_problem(400, "malformed-json");
    assert_eq!(broken["line"], 2);
    put("[".repeat(100_000)).await.assert_problem(400, "malformed-json");
    put("{}".to_owned()).await.assert_problem(422, "invalid");
    let hall = show.get(&path.replace("/plan.json", ""), &[]).await.json();
    assert_eq!(hall["seat_map_version"], 1);
    show.close().await;
}

#[tokio::test]
async fn a_plan_of_200_megabytes_is_refused_before_it_is_read() {
    let show = SalesFixture::open().await;
    let (path, _plan, tag) = export_seating_plan(&show).await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    // The node responds to the declared length, without waiting for the body.
    let request = build_request("PUT", &path)
        .header("authorization", &organizer)
        .header("if-match", &tag)
        .header("content-type", "application/json")
        .body(Full::from(vec![b' '; 200 << 20]))
        .unwrap();
    let refused = try_send(show.house.address, request).await;
    match refused {
        Ok(answer) => assert_eq!(answer.assert_problem(413, "body-too-large")["max"], 16 << 20),
        // The connection may close while the client is still sending.
        Err(closed) => assert!(
            closed.to_string().contains("connection") || closed.to_string().contains("send"),
            "{closed}"
        ),
    }
    assert_eq!(show.get(&path.replace("/plan.json", ""), &[]).await.json()["seat_map_version"], 1);
    show.close().await;
}

/// Parses and validates an import file as the fixture's organizer.
pub(crate) fn parse_import(
    house: &TestNode,
    name: &str,
    text: &str,
    given: &ImportParams,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let source = SourceFile { name: name.to_owned(), text: text.to_owned() };
    let replica = &house.app.replica;
    let selling = SalesDefaults::default();
    let reader = ImportContext { replica, owner: ORGANIZER, now_ms: replica.now_ms(), selling: &selling };
    let format = ImportFormat::detect(&source);
    file_format::parse_files(&[source], format, given, reader, &selling)
}

pub(crate) async fn run_import(house: &TestNode, checked: &CheckedImport) -> Report {
    let replica = house.app.replica.clone();
    let plan =
        Plan::new(checked, &replica, ORGANIZER, replica.now_ms(), &SalesDefaults::default(), false).unwrap();
    let preview = plan.preview();
    let done = plan.execute(&CatalogWriter::new(replica, ORGANIZER, false), &|_progress| ()).await.unwrap();
    assert_eq!(done, preview, "the dry run must match the import");
    done
}

pub(crate) fn error_messages(read: Result<CheckedImport, Vec<Diagnostic>>) -> Vec<String> {
    read.unwrap_err().iter().map(ToString::to_string).collect()
}

#[tokio::test]
async fn csv_import_is_idempotent() {
    let show = SalesFixture::open().await;
    let hall = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let event = show.event.to_string();
    let hall = hall["hall"]["id"].as_str().unwrap().to_owned();
    let header = "event,hall,starts_at,currency,prices,refund_percent";
    let text = format!(
        "{header},accessibility\n\
         {event},{hall},2199-12-05T19:30,USD,best=45.00; best/child=20; floor=15.00,50,captions; relaxed\n\
         {event},{hall},2199-12-06 19:30,USD,best=45.00,,\n"
    );
    let checked = parse_import(&show.house, "dates.csv", &text, &ImportParams::default()).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.performances, 2);
    let checked = parse_import(&show.house, "dates.csv", &text, &ImportParams::default()).unwrap();
    let again = run_import(&show.house, &checked).await;
    assert_eq!((again.created.performances, again.unchanged.performances), (0, 2));

    // Importing an export changes nothing, including for performances that were not created by an import.
    let written = {
        let catalog = show.house.app.replica.catalog_cache().read();
        let performances: Vec<_> = catalog.performances_of(show.event).cloned().collect();
        csv_table::write(&show.house.app.replica, &performances).unwrap()
    };
    assert_eq!(written.lines().count(), 5, "{written}");
    assert!(
        written.contains("2199-12-05T19:30,")
            && written.contains("best=45.00; best/child=20.00")
            && written.contains(",captions; relaxed"),
        "{written}"
    );
    let checked = parse_import(&show.house, "out.csv", &written, &ImportParams::default()).unwrap();
    let same = run_import(&show.house, &checked).await;
    assert_eq!((same.unchanged.performances, same.created.performances, same.left.performances), (4, 0, 0));

    let wrong = format!(
        "{header}\n{event},{hall},2019-12-05T19:30,USD,best=45.00,\n{event},{hall},2030-03-10T02:30,USD,best=45.00,\n\
         hamlet,{hall},2199-12-05T19:30,XXQ,best=45.00,\n{event},{hall},soon,USD,vip=45.00,\n\
         {event},{hall},2199-12-07T19:30,USD,best=cheap,200\n{event},{hall}\n\
         \"<b>🎭\",{hall},2199-12-07T19:30,USD,best=4,\n"
    );
    let messages = error_messages(parse_import(&show.house, "dates.csv", &wrong, &ImportParams::default()));
    let expected = [
        "dates.csv:3:1: starts_at: there is no 2030-03-10T02:30:00 in America/Los_Angeles: the clocks go forward",
        "dates.csv:4:1: event: there is no event \"hamlet\"",
        "dates.csv:5:1: starts_at: must be a time such as",
        "dates.csv:5:1: prices: \"vip\" is not a price category of the hall",
        "dates.csv:6:1: prices: \"cheap\" is not a valid USD amount: write a number such as 12.50",
        "dates.csv:6:1: refund_percent: must be between 0 and 100",
        "dates.csv:7:1: has 2 fields",
        "dates.csv:8:1: event: there is no event \"<b>🎭\"",
    ];
    for words in expected {
        assert!(messages.iter().any(|messages| messages.starts_with(words)), "{words}: {messages:#?}");
    }
    let smoke = format!("{header},accessibility\n{event},{hall},2199-12-05T19:30,USD,best=45.00,,smoke\n");
    let notified_of =
        error_messages(parse_import(&show.house, "dates.csv", &smoke, &ImportParams::default()));
    assert!(
        notified_of[0].starts_with("dates.csv:2:1: accessibility: write one of: captions "),
        "{notified_of:?}"
    );
    // The hall is taken at 19:30 by an existing performance and at noon by another row of the file.
    let line = |time: &str| format!("{event},{hall},2199-12-05T{time},USD,best=45.00,");
    let twice = format!(
        "{header},shares_hall\n{},\n{},\n{},\n{},yes\n",
        line("20:00"),
        line("12:00"),
        line("13:00"),
        line("20:30")
    );
    let notified_of =
        error_messages(parse_import(&show.house, "dates.csv", &twice, &ImportParams::default()));
    assert_eq!(notified_of.len(), 2, "{notified_of:?}");
    for (messages, at) in notified_of.iter().zip([
        "dates.csv:2:1: starts_at: the hall is in use by",
        "dates.csv:4:1: starts_at: the hall is in use by",
    ]) {
        assert!(messages.starts_with(at), "{messages}");
    }
    let unknown = format!("{header}\n{event},{hall},2199-12-05T19:30,XXQ,best=45.00,\n");
    let messages = error_messages(parse_import(&show.house, "dates.csv", &unknown, &ImportParams::default()));
    assert_eq!(messages, ["dates.csv:2:1: currency: XXQ is not an ISO 4217 currency"]);
    let header =
        error_messages(parse_import(&show.house, "dates.csv", "colour,size\n", &ImportParams::default()));
    assert!(
        header.len() == 1 && header[0].contains("must include the columns event, hall, starts_at;"),
        "{header:?}"
    );
    show.close().await;
}

/// A mutation that makes a document invalid.
type JsonMutation<'c> = &'c dyn Fn(&mut Value);

#[tokio::test]
async fn calendars_and_json_ld_become_performances() {
    let show = SalesFixture::open().await;
    let hall = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let hall = hall["hall"]["id"].as_str().unwrap().to_owned();
    let given = ImportParams {
        event: Some(show.event.to_string()),
        hall: Some(hall.clone()),
        ..ImportParams::default()
    };
    let entry = |inner: &str| {
        format!(
            "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VEVENT\r\nUID:x\r\n{inner}\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"
        )
    };
    let text = entry("DTSTART;TZID=America/New_York:21991205T223000\r\nSUMMARY:Gala 🎭 <b>");
    let checked = parse_import(&show.house, "dates.ics", &text, &given).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.performances, 1);
    let checked = parse_import(&show.house, "dates.ics", &text, &given).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.performances, 0);
    let weekly = |more: &str| {
        entry(&format!("DTSTART:21990305T193000\r\nRRULE:FREQ=WEEKLY;COUNT=2\r\n{more}SUMMARY:Gala"))
    };
    let checked = parse_import(&show.house, "weekly.ics", &weekly(""), &given).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.performances, 2);
    let fewer =
        parse_import(&show.house, "weekly.ics", &weekly("EXDATE:21990312T193000\r\n"), &given).unwrap();
    let notes = format!("{:?}", fewer.notes());
    assert!(notes.contains("does not take place on 21990312T193000 but is still on sale as"), "{notes}");
    // The import reuses the event's earlier terms in this hall and converts the start to 19:30 venue time.
    let all = show.get(&format!("/v1/events/{}/performances", show.event), &[]).await.json();
    let last = all["items"].as_array().unwrap().last().unwrap();
    assert_eq!(last["local_starts_at"], "2199-12-05T19:30:00");
    assert_eq!(last["currency"], "USD");
    for (inner, line, words) in [
        (
            "DTSTART;TZID=Nowhere/Else:21991205T223000",
            5,
            "DTSTART: TZID \"Nowhere/Else\" is not an IANA time zone",
        ),
        ("DTSTART:20300310T023000", 5, "DTSTART: there is no 2030-03-10T02:30:00"),
        ("DTSTART:21991205T193000\r\nRRULE:FREQ=DAILY;COUNT=9999", 6, "RRULE: repeats"),
        ("SUMMARY:x", 3, "DTSTART: the entry has no start time"),
    ] {
        let messages = error_messages(parse_import(&show.house, "d.ics", &entry(inner), &given));
        assert!(messages[0].starts_with(&format!("d.ics:{line}:1: {words}")), "{messages:?}");
    }

    let event = |change: JsonMutation<'_>| {
        let mut event = json!({
            "@context": "https://schema.org", "@type": "TheaterEvent", "name": "Hamlet <b>🎭", "identifier": "hamlet",
            "startDate": "2199-11-05T19:30:00-07:00", "duration": "PT2H30M",
            "location": {"@type": "Place", "name": "Fox Theater", "identifier": hall},
            "performer": [{"@type": "Person", "name": "Ada"}],
            "offers": [{"@type": "Offer", "price": "30.00", "priceCurrency": "EUR"}],
        });
        change(&mut event);
        format!("{event:#}")
    };
    let checked =
        parse_import(&show.house, "hamlet.json", &event(&|_same| ()), &ImportParams::default()).unwrap();
    let made = run_import(&show.house, &checked).await;
    assert_eq!((made.created.events, made.created.performances), (1, 1));
    let checked =
        parse_import(&show.house, "hamlet.json", &event(&|_same| ()), &ImportParams::default()).unwrap();
    let again = run_import(&show.house, &checked).await;
    assert_eq!((again.created.events, again.created.performances, again.unchanged.performances), (0, 0, 1));
    // Exported performances are recognized on import. Terms that structured data cannot express keep their
    // values.
    let written = {
        let catalog = show.house.app.replica.catalog_cache().read();
        let event = catalog.event(show.event).unwrap();
        let shown: Vec<_> =
            catalog.performances_of(show.event).map(|performance| (&**event, performance)).collect();
        let now_ms = show.house.app.now_ms();
        marquee_formats::jsonld::build_graph(
            &catalog,
            shown,
            &std::collections::BTreeSet::new(),
            now_ms,
            "",
            marquee_formats::jsonld::DetailLevel::Fully,
        )
    };
    let checked =
        parse_import(&show.house, "own.jsonld", &written.to_string(), &ImportParams::default()).unwrap();
    let same = run_import(&show.house, &checked).await;
    let known = same.unchanged.performances + same.left.performances;
    assert_eq!((same.created.events, same.created.performances, known), (0, 0, 5));
    let wrong: [(JsonMutation<'_>, &str); 5] = [
        (
            &|event| event["offers"][0]["priceCurrency"] = json!("XXQ"),
            "/offers: XXQ is not an ISO 4217 currency",
        ),
        (
            &|event| event["startDate"] = json!("2030-03-10T02:30"),
            "/startDate: there is no 2030-03-10T02:30:00",
        ),
        (&|event| event["location"] = json!({"name": "Globe"}), "/location: you have no venue \"Globe\""),
        (&|event| event["name"] = json!("x".repeat(301)), "/name: must have at most 300 characters"),
        (&|event| event["@type"] = json!("Recipe"), "no schema.org event found"),
    ];
    for (change, words) in wrong {
        let messages =
            error_messages(parse_import(&show.house, "h.json", &event(change), &ImportParams::default()));
        assert!(messages.iter().any(|messages| messages.contains(words)), "{words}: {messages:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_plan_is_imported_into_a_venue() {
    let show = SalesFixture::open().await;
    let venue = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let venue = venue["venue"]["id"].as_str().unwrap().to_owned();
    let plan = serde_json::to_string(&marquee_formats::pretix::write("Studio", &default_seat_map())).unwrap();
    let given =
        ImportParams { venue: Some(venue), hall: Some("Small hall".to_owned()), ..ImportParams::default() };
    let checked = parse_import(&show.house, "plan.json", &plan, &given).unwrap();
    assert_eq!(run_import(&show.house, &checked).await.created.halls, 1);
    let checked = parse_import(&show.house, "plan.json", &plan, &given).unwrap();
    let again = run_import(&show.house, &checked).await;
    assert_eq!((again.created.halls, again.unchanged.halls), (0, 1));
    let checked =
        parse_import(&show.house, "plan.json", &plan, &ImportParams { hall: None, ..given }).unwrap();
    let export = run_import(&show.house, &checked).await;
    assert_eq!((export.created.halls, export.unchanged.halls), (0, 1), "the plan is the studio's export");
    let messages = error_messages(parse_import(&show.house, "plan.json", &plan, &ImportParams::default()));
    assert!(messages[0].contains("needs a venue"), "{messages:?}");
    show.close().await;
}

#[tokio::test]
async fn account_export_has_all_personal_data_and_is_private() {
    let show = SalesFixture::open().await;
    let person =
        json!({"email": "ada@example.com", "password": "correct horse battery", "name": "Ada <b>🎭"});
    assert_eq!(show.post("/v1/accounts", &[], &person).await.status, 201);
    let signed_in = show.post("/v1/sessions", &[], &sign_in_body(&person)).await.json();
    let bearer = format!("Bearer {}", signed_in["access_token"].as_str().unwrap());
    let headers = [("authorization", bearer.as_str())];
    let hold = show
        .post(&show.performance_path("holds"), &headers, &json!({"best_available": {"quantity": 1}}))
        .await
        .json();
    let wish = json!({"hold_id": hold["id"], "payment": {"method": "card_ok"}});
    let booked = show.post("/v1/bookings", &[headers[0], ("prefer", "wait=30")], &wish).await.json();
    let follow = format!("/v1/accounts/me/follows/event/{}", show.event);
    assert_eq!(show.send("PUT", &follow, &headers, &Value::Null).await.status, 204);

    let messages = show.get("/v1/accounts/me/export", &headers).await;
    assert_eq!((messages.status.as_u16(), messages.header("cache-control")), (200, "private, no-store"));
    assert!(messages.header("content-disposition").contains("marquee-account.json"));
    let messages = messages.json();
    assert_eq!(
        (&messages["account"]["name"], &messages["bookings"][0]["id"]),
        (&person["name"], &booked["id"])
    );
    assert_eq!(messages["follows"][0]["id"], show.event.to_string());
    assert_eq!((messages["sessions"].as_array().unwrap().len(), &messages["reviews"]), (1, &json!([])));
    assert!(
        !messages.to_string().contains("argon2") && !messages.to_string().contains("refresh"),
        "{messages}"
    );
    // Other users can only export their own account, and guests nothing.
    let other = show.bearer(STRANGER, &[Role::Customer]);
    show.get("/v1/accounts/me/export", &[("authorization", &other)])
        .await
        .assert_problem(404, "unknown-account");
    show.get("/v1/accounts/me/export", &[]).await.assert_problem(401, "unauthenticated");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn account_export_includes_every_booking() {
    const ORDERS: usize = 110;
    let show = SalesFixture::open().await;
    let person = json!({"email": "ada@example.com", "password": "correct horse battery", "name": "Ada"});
    assert_eq!(show.post("/v1/accounts", &[], &person).await.status, 201);
    let signed_in = show.post("/v1/sessions", &[], &sign_in_body(&person)).await.json();
    let bearer = format!("Bearer {}", signed_in["access_token"].as_str().unwrap());
    for nth in 0..ORDERS {
        let performance = [show.performance, show.other_performance][nth % 2];
        let map = show.get(&format!("/v1/performances/{performance}/seats"), &[]).await.json();
        let body = json!({
            "performance_id": performance, "areas": [{"area": map["areas"][0]["id"], "quantity": 1}],
            "payment": {"method": "card_ok"},
        });
        let path = format!("/v1/events/{}/bookings", show.event);
        let headers = [("authorization", bearer.as_str()), ("prefer", "wait=0")];
        let bought = show.post(&path, &headers, &body).await;
        assert_eq!(bought.status, 201, "{bought:?}");
    }
    let export = show.get("/v1/accounts/me/export", &[("authorization", &bearer)]).await.json();
    let listed = export["bookings"].as_array().unwrap();
    let ids: std::collections::BTreeSet<_> = listed.iter().map(|order| order["id"].to_string()).collect();
    assert_eq!((listed.len(), ids.len()), (ORDERS, ORDERS), "every booking is listed once");
    show.close().await;
}

fn sign_in_body(person: &Value) -> Value {
    json!({"email": person["email"], "password": person["password"]})
}

#[tokio::test]
async fn link_previews_have_an_image() {
    let show = SalesFixture::open().await;
    for path in [format!("/events/{}/picture.png", show.event), "/picture.png".to_owned()] {
        let image = show.get(&path, &[]).await;
        assert_eq!((image.status.as_u16(), image.header("content-type")), (200, "image/png"), "{path}");
        assert_eq!(image.body[16..24], [0, 0, 4, 176, 0, 0, 2, 118], "1200 by 630");
        let again = show.get(&path, &[("if-none-match", image.header("etag"))]).await;
        assert_eq!(again.status, 304);
    }
    show.get("/events/evt_01kc0000000000000000000000/picture.png", &[])
        .await
        .assert_problem(404, "unknown-event");
    show.close().await;
}

/// A third-party file, the text expected in its errors or notes, and whether it is accepted.
struct ImportCase {
    name: &'static str,
    text: String,
    messages: &'static str,
    is_read: bool,
}

#[tokio::test]
async fn risky_imports_are_rejected_or_flagged() {
    let show = SalesFixture::open().await;
    let known = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let event = show.event.to_string();
    let hall = known["hall"]["id"].as_str().unwrap().to_owned();
    let given =
        ImportParams { event: Some(event.clone()), hall: Some(hall.clone()), ..ImportParams::default() };
    let table = |more: &str| format!("event,hall,starts_at,currency,prices\n{event},{hall},{more}\n");
    let entry = |inner: &str| format!("BEGIN:VEVENT\nDTSTART:21990501T193000\n{inner}\nEND:VEVENT\n");
    let calendar = |entries: &[&str]| {
        let entries: String = entries.iter().map(|inner| entry(inner)).collect();
        format!("BEGIN:VCALENDAR\n{entries}END:VCALENDAR\n")
    };
    let event_of = |more: Value| {
        let mut event = json!({"@type": "MusicEvent", "name": "Gala", "startDate": "2199-07-01T19:30",
                               "offers": {"price": "20", "priceCurrency": "USD"}});
        event.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        event.to_string()
    };
    let offers = json!([{"category": "best", "price": 20, "priceCurrency": "USD"},
                        {"category": "floor", "price": 20, "priceCurrency": "EUR"}]);
    let cases = [
        ImportCase {
            name: "least.json",
            text: event_of(json!({"offers": {"lowPrice": "20", "priceCurrency": "USD"}})),
            messages: "a price range cannot be mapped",
            is_read: false,
        },
        ImportCase {
            name: "a.csv",
            text: table("2199-05-01T19:30,COP,best=15.000"),
            messages: "without a thousands separator",
            is_read: false,
        },
        ImportCase {
            name: "b.csv",
            text: table("2199-05-01,USD,best=15"),
            messages: "needs a time of day",
            is_read: false,
        },
        ImportCase {
            name: "c.csv",
            text: table("2019-05-01T19:30,USD,best=15"),
            messages: "skipped 1 performance in the past",
            is_read: true,
        },
        ImportCase {
            name: "d.ics",
            text: calendar(&["UID:1\nSUMMARY:Harbour Lights", "UID:2\nSUMMARY:Staff meeting"]),
            messages: "\"Staff meeting\" is a different event",
            is_read: true,
        },
        ImportCase {
            name: "e.ics",
            text: calendar(&["UID:1\nSUMMARY:Harbour Lights\nSTATUS:CANCELLED"]),
            messages: "is cancelled",
            is_read: true,
        },
        ImportCase {
            name: "f.jsonld",
            text: event_of(json!({"eventStatus": "https://schema.org/EventPostponed"})),
            messages: "postponed",
            is_read: true,
        },
        ImportCase {
            name: "g.jsonld",
            text: event_of(json!({"offers": offers})),
            messages: "has a single currency",
            is_read: false,
        },
        ImportCase {
            name: "h.jsonld",
            text: event_of(json!({"subEvent": [{"@type": "MusicEvent", "name": "Encore"}]})),
            messages: "\"Encore\" is a part",
            is_read: true,
        },
    ];
    for ImportCase { name, text, messages, is_read } in cases {
        let read = parse_import(&show.house, name, &text, &given);
        assert_eq!(read.is_ok(), is_read, "{name}: {read:?}");
        let said = read.map_or_else(|mistakes| mistakes, |checked| checked.notes().to_vec());
        assert!(said.iter().any(|said| said.to_string().contains(messages)), "{name}: {said:?}");
    }

    // An update keeps the terms that the file omits: sale start, ticket limit and refund policy.
    let first = format!(
        "event,hall,starts_at,currency,prices,ticket_limit,refund_until_hours,on_sale_from\n\
         {event},{hall},2199-06-01T19:30,USD,best/child=20; best=45,4,72,2199-04-07T10:00\n"
    );
    run_import(&show.house, &parse_import(&show.house, "season.csv", &first, &given).unwrap()).await;
    let dearer = table("2199-06-01T19:30,USD,best/child=20; best=47");
    let checked = parse_import(&show.house, "season.csv", &dearer, &given).unwrap();
    let replica = show.house.app.replica.clone();
    let plan =
        Plan::new(&checked, &replica, ORGANIZER, replica.now_ms(), &SalesDefaults::default(), true).unwrap();
    let done = plan.execute(&CatalogWriter::new(replica, ORGANIZER, false), &|_progress| ()).await.unwrap();
    assert_eq!(done.updated.performances, 1);
    let all = show.get(&format!("/v1/events/{}/performances", show.event), &[]).await.json();
    let sold = all["items"].as_array().unwrap().last().unwrap();
    assert_eq!((&sold["ticket_limit"], &sold["on_sale_from"]), (&json!(4), &json!("2199-04-07T17:00:00Z")));
    assert_eq!(sold["refund_policy"]["until_hours_before"], 72);
    assert_eq!(sold["concessions"], json!(["adult", "child"]), "adult stays the default concession");

    // A calendar entry with the same UID and a new time updates the same performance.
    let moved = |hour: &str| {
        format!(
            "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:gala\nDTSTART:21990701T{hour}\nEND:VEVENT\nEND:VCALENDAR\n"
        )
    };
    run_import(&show.house, &parse_import(&show.house, "a.ics", &moved("193000"), &given).unwrap()).await;
    let checked = parse_import(&show.house, "a.ics", &moved("200000"), &given).unwrap();
    let replica = &show.house.app.replica;
    let plan =
        Plan::new(&checked, replica, ORGANIZER, replica.now_ms(), &SalesDefaults::default(), true).unwrap();
    assert_eq!((plan.preview().updated.performances, plan.preview().created.performances), (1, 0));
    show.close().await;
}
