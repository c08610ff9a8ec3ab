//! Localized pages and language selection.

use std::fs;
use std::path::Path;
use std::process::Command;

use axum::http::header;
use http_body_util::Full;
use marquee_cluster::load::WorkClass;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request};
use crate::web::pages::{Browser, body_text};

async fn get_with_languages(house: &TestNode, path: &str, languages: &str) -> TestResponse {
    let request =
        build_request("GET", path).header("accept", "text/html").header("accept-language", languages);
    house.send(request.body(Full::default()).unwrap()).await
}

/// Returns the fixed sentences of language `of` that do not also occur in language `unlike`.
fn distinct_sentences(of: &str, unlike: &str) -> Vec<String> {
    let read = |tag: &str| {
        let mut lines = Vec::new();
        for file in
            fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("texts/languages").join(tag)).unwrap()
        {
            let text = fs::read_to_string(file.unwrap().path()).unwrap();
            lines.extend(
                text.lines().filter_map(|line| line.split_once(" = ")).map(|(_key, said)| said.to_owned()),
            );
        }
        lines
    };
    let others = read(unlike);
    let is_reported = |said: &String| said.contains(' ') && said.len() > 8 && !said.contains(['{', '[']);
    read(of).into_iter().filter(is_reported).filter(|said| !others.contains(said)).collect()
}

/// Asserts that a page is in German and contains no English sentence.
#[track_caller]
fn assert_german(answer: &TestResponse, status: u16) {
    let page = body_text(answer);
    assert_eq!(answer.status, status, "{page}");
    assert!(page.contains("<html lang=\"de\" dir=\"ltr\">"), "{page}");
    assert_eq!(answer.header("content-language"), "de");
    let english = distinct_sentences("en", "de");
    assert!(english.len() > 100, "{}", english.len());
    for said in english {
        assert!(!page.contains(&said), "{said:?} in {page}");
    }
}

#[tokio::test]
async fn page_uses_the_browsers_first_supported_language() {
    let house = TestNode::start().await;
    for (accepted, tag, heading) in [
        ("de-AT,de;q=0.9,en;q=0.5", "de", "<h1>Programm</h1>"),
        ("it,es-MX;q=0.8", "es", "<h1>Cartelera</h1>"),
        ("fr-CA,es;q=0.8", "fr", "<h1>Programme</h1>"),
        ("pt", "pt-BR", "<h1>Programação</h1>"),
        ("ja", "en", "<h1>What’s on</h1>"),
        ("", "en", "<h1>What’s on</h1>"),
    ] {
        let page = get_with_languages(&house, "/", accepted).await;
        assert!(body_text(&page).contains(&format!("<html lang=\"{tag}\" dir=\"ltr\">")), "{accepted}");
        assert!(body_text(&page).contains(heading), "{accepted}: {}", body_text(&page));
        assert_eq!(page.header("content-language"), tag);
        let varies = page.headers.get_all(header::VARY).iter().any(|vary| {
            let vary = vary.to_str().unwrap();
            vary.contains("accept-language") && vary.contains("cookie")
        });
        assert!(varies, "{page:?}");
    }
    house.close().await;
}

#[tokio::test]
async fn choosing_a_language_returns_to_the_page_and_persists() {
    let house = TestNode::start().await;
    let mut browser = Browser::new(&house);
    let page = browser.get("/help?a=1&b=2").await;
    assert!(body_text(&page).contains("name=\"back\" value=\"/help?a=1&#38;b=2\""), "{}", body_text(&page));
    let chosen = browser.submit(&page, "/language", &[("lang", "es"), ("back", "/help?a=1&b=2")]).await;
    assert_eq!(chosen.header("location"), "/help?a=1&b=2");
    let cookie = chosen.header("set-cookie");
    assert!(cookie.starts_with("marquee_lang=es; Path=/; HttpOnly; SameSite=Lax; Max-Age="), "{cookie}");
    assert!(body_text(&browser.follow(&chosen).await).contains("<h1>Ayuda</h1>"));

    let away = browser.submit(&page, "/language", &[("lang", "de"), ("back", "//evil.example/")]).await;
    assert_eq!(away.header("location"), "/");
    let unknown = browser.submit(&page, "/language", &[("lang", "tlh"), ("back", "/")]).await;
    assert_eq!(unknown.status, 422);
    assert!(unknown.headers.get(header::SET_COOKIE).is_none(), "{unknown:?}");
    let foreign = browser.send("POST", "/language", "lang=de&back=/&csrf=AAAA").await;
    assert_eq!(foreign.status, 403, "a form with an invalid CSRF token is rejected");
    house.close().await;
}

#[tokio::test]
async fn german_purchase_flow_has_no_english_text() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    browser.cookies.insert("marquee_lang".to_owned(), "de".to_owned());
    for path in ["/", "/help", "/sign-in", "/sign-up", "/bookings", "/search?q=harbour", "/?place=123"] {
        assert_german(&browser.get(path).await, 200);
    }
    assert_german(&browser.get(&format!("/events/{}", show.event)).await, 200);
    assert_german(&browser.get("/nowhere").await, 404);
    assert_german(&browser.get("/events/evt_01kc0000000000000000000000").await, 404);
    let seats = browser.get(&format!("/performances/{}", show.performance)).await;
    assert_german(&seats, 200);

    let hold = format!("/performances/{}/hold", show.performance);
    let many = browser.submit(&seats, &hold, &[("quantity", "40"), ("where", "")]).await;
    assert_german(&many, 409);
    let held = browser.submit(&many, &hold, &[("quantity", "2"), ("where", "")]).await;
    let address = held.header("location").to_owned();
    let checkout = browser.follow(&held).await;
    assert_german(&checkout, 200);
    assert!(
        body_text(&checkout).contains("\u{a0}$</button>"),
        "amounts follow the locale: {}",
        body_text(&checkout)
    );
    let nobody = [("method", "card_ok"), ("email", "x"), ("name", "Paul")];
    let nobody = browser.submit(&checkout, &address, &nobody).await;
    assert_german(&nobody, 422);
    assert!(body_text(&nobody).contains("Geben Sie eine E-Mail-Adresse"));

    let person = [("method", "card_ok"), ("email", "paul@example.org"), ("name", "Paul Plain")];
    let paid = browser.submit(&nobody, &address, &person).await;
    let booking_at = paid.header("location").to_owned();
    assert_german(&browser.follow(&paid).await, 200);
    let choose = browser.get(&format!("{booking_at}/cancel")).await;
    assert_german(&choose, 200);
    let tickets = body_text(&choose)
        .split("name=\"ticket\" value=\"")
        .skip(1)
        .map(|rest| rest.split('"').next().unwrap());
    let tickets: Vec<_> = tickets.collect();
    let named: String = tickets.iter().map(|ticket| format!("&ticket={ticket}")).collect();
    let review = browser.get(&format!("{booking_at}/cancel?review=yes{named}")).await;
    assert_german(&review, 200);
    assert!(body_text(&review).contains("Möchten Sie 2 Tickets stornieren?"));
    let cancelled =
        browser.submit(&review, &format!("{booking_at}/cancel"), &[("tickets", &tickets.join(" "))]).await;
    let after = browser.follow(&cancelled).await;
    assert_german(&after, 200);
    assert!(body_text(&after).contains("Vom Käufer storniert"), "built-in reasons are translated");
    show.close().await;
}

#[tokio::test]
async fn a_french_request_never_changes_what_an_english_reader_gets() {
    let show = SalesFixture::open().await;
    // Overload extends the lifetime of cached pages, so the test does not depend on timing.
    show.house.app.replica.context().load.shed_up_to(Some(WorkClass::Browsing));
    // These readers have the same country, so only the language tells their pages apart.
    let readers = [("fr-US", "fr", "Mes réservations"), ("en-US", "en", "My bookings")];
    for path in
        ["/".to_owned(), format!("/events/{}", show.event), format!("/performances/{}", show.performance)]
    {
        let mut times = Vec::new();
        for (accepted, tag, link) in readers.repeat(2) {
            let response = show.get(&path, &[("accept-language", accepted)]).await;
            let page = body_text(&response);
            assert!(response.header("cache-control").starts_with("public"), "{path} is cached");
            assert_eq!(response.header("content-language"), tag);
            assert!(page.contains(link) && page.contains(&format!("/texts/{tag}.js")), "{path}: {page}");
            times.push(page.contains(" AM") || page.contains(" PM"));
        }
        assert!(!times[0] && (path == "/" || times[1]), "{path}: {times:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn staff_pages_keep_the_complete_languages() {
    let show = SalesFixture::open().await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let cookie = format!("marquee_lang=fr; marquee_access={}", bearer.trim_start_matches("Bearer "));
    let headers = [("cookie", cookie.as_str()), ("accept-language", "fr,de;q=0.5")];
    for (path, tag) in [("/organizer/events", "de"), ("/till", "de"), ("/door", "de"), ("/help", "fr")] {
        let page = show.get(path, &headers).await;
        assert_eq!((page.status.as_u16(), page.header("content-language")), (200, tag), "{path}");
        assert_eq!(body_text(&page).contains("Français"), tag == "fr", "the menu of {path}");
    }
    show.close().await;
}

#[test]
fn the_check_names_mistakes_and_reports_coverage() {
    let directory = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_marquee"));
        let output = command.current_dir(&directory).arg("languages").args(arguments).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    let write = |path: &str, text: &[u8]| {
        let path = directory.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    };
    write("it/buyers.ftl", run(&["print"]).1.as_bytes());
    write(".git/config", b"");
    let (status, text) = run(&["check", "."]);
    assert!(status == 0 && text.contains("\nit      100%"), "{text}");

    write("nl/a.ftl", b"locale-name = Nederlands\n\nletter-booked = Tickets: { $titel }\n");
    write("nl/b.ftl", b"help = \xff");
    write("pt_PT/a.ftl", b"");
    let (status, text) = run(&["check", ".", "--json"]);
    let report: Value = serde_json::from_str(&text).unwrap();
    let findings = report["findings"].as_array().unwrap();
    let places: Vec<_> = findings.iter().map(|finding| json!([finding["file"], finding["line"]])).collect();
    assert_eq!(
        (status, json!(places)),
        (3, json!([["./nl/b.ftl", 1], ["./pt_PT", null], ["./nl/a.ftl", 3]]))
    );
    let dutch = report["languages"].as_array().unwrap().last().unwrap();
    assert_eq!(json!(dutch["missing"].as_array().unwrap().len() + 1), report["buyer_messages"]);
    assert_eq!([run(&["check", "nowhere"]).0, run(&["print", "it"]).0], [2, 2]);
}

#[tokio::test]
async fn api_errors_are_always_in_english() {
    let house = TestNode::start().await;
    let request =
        build_request("GET", "/v1/nowhere").header("accept-language", "de").body(Full::default()).unwrap();
    let document = house.send(request).await.assert_problem(404, "not-found");
    assert_eq!(document["title"], "Not found");
    house.close().await;
}

#[tokio::test]
async fn script_texts_are_served_as_a_cacheable_module() {
    let house = TestNode::start().await;
    let page = get_with_languages(&house, "/", "de").await;
    let (_before, rest) =
        body_text(&page).split_once("rel=\"modulepreload\" fetchpriority=\"low\" href=\"").unwrap();
    let address = rest.split('"').next().unwrap();
    assert!(address.ends_with("/texts/de.js"), "{address}");
    let module = house.get(address).await;
    assert_eq!(module.header("cache-control"), "public, max-age=31536000, immutable");
    assert!(module.header("content-type").starts_with("text/javascript"));
    let texts =
        body_text(&module).strip_prefix("export default ").unwrap().trim_end().strip_suffix(';').unwrap();
    let texts: Value = serde_json::from_str(texts).unwrap();
    assert_eq!(texts["suggestions"], "Vorschläge");
    assert_eq!(texts["ticket-count"][0][1]["one"][1], " Ticket");
    house.close().await;
}
