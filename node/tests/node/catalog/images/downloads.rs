//! Downloading images by URL from a local test server.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::Router;
use axum::response::{Html, Redirect};
use axum::routing::get;
use axum::serve::ListenerExt;
use marquee_config::{AllowedEndpoints, SalesDefaults, Settings};
use marquee_formats::file_format;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::SourceFile;
use marquee_formats::import::builder::ImportContext;
use marquee_ledger::AccountId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::images::{ImageImportReport, import_images};
use marquee_services::imports::schedule::plan::Plan;
use marquee_webhooks::{DestinationPolicy, DownloadError, Downloader};
use serde_json::json;
use tokio::net::TcpListener;

use super::{generate_gif, start_node};
use crate::fixtures::test_node::TestNode;
use crate::web::pages::body_text;

/// Starts the test server. Returns its URL and a counter of its connections.
async fn start_image_server() -> (String, Arc<AtomicUsize>) {
    let router = Router::new()
        .route("/poster.jpg", get(async || generate_gif(20, 30)))
        .route("/wide.jpg", get(async || generate_gif(30, 20)))
        .route("/moved", get(async || Redirect::temporary("poster.jpg")))
        .route("/circle", get(async || Redirect::temporary("/circle")))
        .route("/page", get(async || Html("<html>Programme</html>")))
        .route("/silent", get(std::future::pending::<()>));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let connections = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&connections);
    let listener = listener.tap_io(move |_stream| _ = counted.fetch_add(1, Ordering::Relaxed));
    tokio::spawn(async move { axum::serve(listener, router).await });
    (url, connections)
}

fn settings_allowing(receivers: AllowedEndpoints) -> Settings {
    let mut settings = Settings::default();
    settings.cluster.webhooks.receivers = receivers;
    settings
}

async fn import_with_images(house: &TestNode, name: &str, text: &str, update: bool) -> ImageImportReport {
    let replica = &house.app.replica;
    let owner = AccountId(77);
    let selling = &SalesDefaults::default();
    let sources = [SourceFile { name: name.to_owned(), text: text.to_owned() }];
    let now_ms = replica.now_ms();
    let reader = ImportContext { replica, owner, now_ms, selling };
    let checked = file_format::parse_files(
        &sources,
        ImportFormat::detect(&sources[0]),
        &ImportParams::default(),
        reader,
        selling,
    )
    .unwrap();
    let writer = CatalogWriter::new(replica.clone(), owner, false);
    let plan = Plan::new(&checked, replica, owner, now_ms, selling, update).unwrap();
    plan.execute(&writer, &|_progress| ()).await.unwrap();
    import_images(&checked, &writer, &house.app.images, update).await
}

#[tokio::test]
async fn private_urls_are_fetched_only_if_the_settings_allow_it() {
    let (site, connections) = start_image_server().await;
    for (receivers, expected) in [(AllowedEndpoints::Public, (422, 0)), (AllowedEndpoints::Any, (201, 2))] {
        let (house, olga) = start_node(settings_allowing(receivers)).await;
        let path = format!("{}/pictures/imports", olga.create_event().await);
        let answer = olga.send("POST", &path, json!({"url": format!("{site}/moved")})).await;
        assert_eq!((answer.status.as_u16(), connections.load(Ordering::Relaxed)), expected, "{answer:?}");
        house.close().await;
    }
}

#[tokio::test]
async fn a_download_is_bounded_in_time_size_and_redirects() {
    let (site, _connections) = start_image_server().await;
    let short = Duration::from_millis(50);
    let long = Duration::from_secs(60);
    for (path, deadline, expected) in [
        ("silent", short, DownloadError::Late(short)),
        ("poster.jpg", long, DownloadError::TooLarge(10)),
        ("circle", long, DownloadError::Redirects),
        ("gone", long, DownloadError::Status(axum::http::StatusCode::NOT_FOUND)),
    ] {
        let downloader = Downloader::new(DestinationPolicy::Any, deadline);
        assert_eq!(downloader.download(&format!("{site}/{path}"), "*/*", 10).await, Err(expected));
    }
}

#[tokio::test]
async fn imports_add_each_image_once_and_survive_a_failed_one() {
    let (site, _connections) = start_image_server().await;
    let (house, olga) = start_node(settings_allowing(AllowedEndpoints::Any)).await;
    let seat_map = json!({
        "price_categories": [{"key": "a", "name": "A", "color": "#000000"}],
        "sections": [{"key": "s", "name": "S", "price_category": "a", "blocks": [{"rows": "A", "seats": 3, "at": [0, 0]}]}],
    });
    let catalog = json!({
        "marquee_catalog": 1,
        "venues": [{"key": "v", "kind": "club", "name": "V", "city": "C", "country": "US", "time_zone": "UTC",
                    "image": format!("{site}/wide.jpg"), "halls": [{"key": "h", "name": "H", "seat_map": seat_map}]}],
        "events": [{"key": "e", "kind": "talk", "title": "E", "image": format!("{site}/page")}],
    });
    let ImageImportReport { added, failed } =
        import_with_images(&house, "a.json", &catalog.to_string(), false).await;
    assert!(
        added == 1 && failed.len() == 1 && failed[0].contains("of \"e\": this is not a JPEG"),
        "{failed:?}"
    );

    let table = format!(
        "event,hall,starts_at,currency,prices,image\ne,h,2099-12-05T19:30,USD,a=10.00,{site}/poster.jpg\n"
    );
    let image = json!([{"@type": "ImageObject", "url": format!("{site}/wide.jpg")}]);
    let linked =
        json!({"@type": "EducationEvent", "identifier": "e", "name": "E", "image": image}).to_string();
    for (name, file, update, added) in [
        ("a.csv", &table, false, 1),
        ("a.csv", &table, true, 0),
        ("a.jsonld", &linked, false, 0),
        ("a.jsonld", &linked, true, 1),
    ] {
        assert_eq!(
            import_with_images(&house, name, file, update).await,
            ImageImportReport { added, failed: Vec::new() },
            "{name}"
        );
    }

    let event = &house.get("/v1/events").await.json()["items"][0];
    let path = format!("/events/{}", event["id"].as_str().unwrap());
    assert_eq!(olga.public_image_fields(&format!("/v1{path}"), "role").await, json!(["poster", "hero"]));
    let poster = event["pictures"][0]["hash"].as_str().unwrap();
    let reported = format!("\"image\":[\"{}/pictures/{poster}/1920.jpg\"", house.app.public_url);
    assert!(body_text(&house.get(&path).await).contains(&reported));
    house.close().await;
}
