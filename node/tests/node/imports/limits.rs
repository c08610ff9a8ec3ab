//! Uploads that are within the size limit, but exceed a quota, or would take much more memory if they were read
//! completely.

use std::io::Write;

use http_body_util::Full;
use marquee_config::CatalogQuotas;
use marquee_ledger::OrganizationId;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::imports::files::import_defaults;

pub(crate) async fn upload(
    show: &SalesFixture,
    method: &str,
    path: &str,
    file: impl Into<Vec<u8>>,
) -> TestResponse {
    let file: Vec<u8> = file.into();
    let request =
        build_request(method, path).header("authorization", show.bearer(ORGANIZER, &[Role::Organizer]));
    show.house.send(request.header("content-type", "application/json").body(Full::from(file)).unwrap()).await
}

#[track_caller]
fn assert_rejected(response: &TestResponse, reason: &str) {
    let body = response.json().to_string();
    assert!(response.status == 422 && body.contains(reason), "{reason}: {body:.500}");
    assert!(body.len() < 200_000, "{reason}: the response has {} bytes", body.len());
}

/// Builds a workbook whose cells repeat one shared string, to 5 MB in total.
fn repetitive_workbook() -> Vec<u8> {
    let sheet = r#"<row><c t="s"><v>0</v></c></row>"#.repeat(500);
    build_workbook(&sheet, &format!("<si><t>{}</t></si>", "x".repeat(10_000)))
}

/// Builds an `.xlsx` file from the XML of its only sheet and of its shared strings.
pub(crate) fn build_workbook(sheet: &str, shared_strings: &str) -> Vec<u8> {
    let links = r#"<Relationship Id="1" Type="worksheet" Target="a"/><Relationship Type="sharedStrings" Target="b"/>"#;
    let mut zip = rawzip::ZipArchiveWriter::new(Vec::new());
    for (name, xml) in [
        ("xl/workbook.xml", r#"<sheet id="1"/>"#),
        ("xl/_rels/workbook.xml.rels", links),
        ("xl/a", sheet),
        ("xl/b", shared_strings),
    ] {
        let (mut file, config) = zip.new_file(name).start().unwrap();
        let mut content = config.wrap(&mut file);
        content.write_all(xml.as_bytes()).unwrap();
        let (_writer, descriptor) = content.finish().unwrap();
        file.finish(descriptor).unwrap();
    }
    zip.finish().unwrap()
}

#[tokio::test]
async fn imports_stop_at_the_first_exceeded_limit() {
    let show = SalesFixture::open().await;
    let defaults = import_defaults(&show).await;
    let path =
        format!("/v1/imports?dry_run=true&event={}&hall={}", defaults.event.unwrap(), defaults.hall.unwrap());
    let table = |columns: usize| format!("date,time{0}\n2198-05-07,19:30{0}\n", ",".repeat(columns - 2));
    // A private-use character counts as ten bytes, so a short series reaches the size limit long before the time limit.
    let series = |name_chars: usize| {
        let offer = |nth: u32| json!({"category": format!("best/{nth}{}", "\u{100000}".repeat(name_chars)), "price": 5, "priceCurrency": "USD"});
        let schedule = json!({"startDate": "2190-01-01T19:30", "repeatFrequency": "P1D", "repeatCount": 90});
        let offers: Vec<Value> = (0..20).map(offer).collect();
        json!({"@type": "Event", "name": "Run", "eventSchedule": schedule, "offers": offers}).to_string()
    };
    for (format, file, reason) in [
        ("csv", table(16_385), "16384 columns"),
        ("csv", format!("date,time\n{}", "x\n".repeat(250_000)), "250000 rows"),
        ("csv", format!("date,time\n{}", "1 ".repeat(70_000)), "131072 bytes"),
        (
            "csv",
            format!("date,time,id\n2198-05-07,19:30,prf_{}", "\u{7f}".repeat(100_000)),
            "not a performance id",
        ),
        ("ics", format!("BEGIN:VCALENDAR\n{}", "X;A=;B=:\n".repeat(100_000)), "300000 properties"),
        ("jsonld", format!("[{}unread", "{},".repeat(100_001)), "100000 items"),
        ("jsonld", format!("[{}unread", "[0,0,0,0],".repeat(80_001)), "400000 values"),
        ("jsonld", format!("{{{}unread", r#""a":0,"#.repeat(10_001)), "10000 members"),
        ("jsonld", series(290), "expands to more than 16 MiB"),
    ] {
        assert_rejected(&upload(&show, "POST", &format!("{path}&format={format}"), file).await, reason);
    }
    assert_rejected(
        &upload(&show, "POST", &path, repetitive_workbook()).await,
        "4194304 bytes of text: copy",
    );

    let image = "A".repeat(500_000);
    for file in [
        table(16_384),
        series(3),
        json!({"@type": "Event", "name": "Gala", "thumbnail": image}).to_string(),
        format!("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:21980405T200000\nATTACH:{image}\nEND:VEVENT\n"),
    ] {
        let response = upload(&show, "POST", &path, file).await;
        assert_eq!(response.json()["changes"][0]["action"], "create", "{response:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_program_that_exceeds_a_quota_imports_nothing() {
    let show = SalesFixture::open().await;
    let replica = &show.house.app.replica;
    let usage = || replica.catalog_cache().read().usage(ORGANIZER);
    let before = usage();
    let quotas = CatalogQuotas { performances: before.performances + 2, ..CatalogQuotas::default() };
    replica.context().set_catalog_quotas(quotas);
    let hall = import_defaults(&show).await.hall.unwrap();
    let import = async |count: u32, query: &str| {
        let schedule =
            json!({"startDate": "2190-01-01T19:30", "repeatFrequency": "P1D", "repeatCount": count});
        let offer = json!({"category": "best", "price": 5, "priceCurrency": "USD"});
        let file = json!({"@type": "Event", "name": "Gala", "eventSchedule": schedule, "offers": [offer]});
        upload(&show, "POST", &format!("/v1/imports?format=jsonld&hall={hall}{query}"), file.to_string())
            .await
    };
    for query in ["&dry_run=true", ""] {
        assert_eq!(import(3, query).await.assert_problem(409, "quota-exceeded")["quota"], "performances");
        assert_eq!(usage(), before);
    }
    // The repetition adds nothing, so it fits a full quota.
    for _repetition in 0..2 {
        assert_eq!(import(2, "").await.status, 200);
        assert_eq!((usage().events, usage().performances), (before.events + 1, before.performances + 2));
    }
    show.close().await;
}

#[tokio::test]
async fn seat_maps_are_rejected_before_they_are_expanded() {
    let show = SalesFixture::open().await;
    let performance = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    let path = format!("/v1/venues/{}/halls", performance["venue"]["id"].as_str().unwrap());
    let block = |lists: usize| {
        let without = vec![json!({"rows": "B", "seats": "1-2000"}); lists];
        json!({"rows": "A", "seats": 1, "at": [0, 0], "without": without})
    };
    for (blocks, reason) in [
        (vec![block(0); 25_000], "25000 parts"),
        (vec![block(61)], "at most 120000 seats"),
        (vec![block(10)], "listed twice"),
        (vec![json!({"rows": "A".repeat((1 << 20) + 1)})], "bytes per string"),
    ] {
        let hall = json!({"name": "Hall", "seat_map": {
            "price_categories": [{"key": "a", "name": "A", "color": "#000000"}],
            "sections": [{"key": "s", "name": "S", "price_category": "a", "blocks": blocks}],
        }});
        assert_rejected(&upload(&show, "POST", &path, hall.to_string()).await, reason);
    }
    show.close().await;
}

#[tokio::test]
async fn a_logo_with_too_many_pixels_is_rejected_by_its_header() {
    let show = SalesFixture::open().await;
    let mut file = std::io::Cursor::new(Vec::new());
    image::RgbImage::new(8, 8).write_to(&mut file, image::ImageFormat::Gif).unwrap();
    let mut file = file.into_inner();
    // 4,112 pixels per side, which a photo may have.
    file[6..10].fill(0x10);
    let path = format!("/v1/organizations/{}/logo", OrganizationId::from_owner(ORGANIZER));
    assert_rejected(&upload(&show, "PUT", &path, file).await, "or a logo to 5");
    show.close().await;
}
