//! Images: upload, metadata, serving, garbage collection and restore.

mod fetching;
mod spreading;

use std::io::Cursor;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use http_body_util::Full;
use image::{GenericImageView, ImageFormat, Rgb, RgbImage};
use marquee_config::{Encryption, RateLimit, Settings};
use marquee_node::accounts::Role;
use marquee_node::backup::{self, KeyFile};
use marquee_node::http::App;
use marquee_node::node::{backup_source, store_options};
use serde_json::{Value, json};

use crate::cluster::{LIFETIME, signed_in};
use crate::house::{self, Answer, House, ask, send};

/// An API client signed in as an organizer.
struct Organizer {
    address: SocketAddr,
    token: String,
}

impl Organizer {
    async fn at(house: &House, email: &str) -> Self {
        Self { address: house.address, token: signed_in(house, email, Some(Role::Organizer)).await }
    }

    async fn ask(&self, method: &str, path: &str, body: Value) -> Answer {
        let request = ask(method, path).header("authorization", format!("Bearer {}", self.token));
        send(self.address, house::json(request, &body.to_string())).await
    }

    async fn get(&self, path: &str) -> Answer {
        send(self.address, ask("GET", path).body(Full::default()).unwrap()).await
    }

    /// Creates an event and returns its path.
    async fn event(&self) -> String {
        let event = json!({"kind": "movie", "title": "Nosferatu", "performers": ["Max Schreck"]});
        self.ask("POST", "/v1/events", event).await.header("location").to_owned()
    }

    /// Uploads a file with the JPEG content type, regardless of its real format.
    async fn upload(&self, to: &str, file: Vec<u8>) -> Answer {
        let request = ask("POST", &format!("{to}/pictures")).header("content-type", "image/jpeg");
        let request = request.header("authorization", format!("Bearer {}", self.token));
        send(self.address, request.body(Full::from(file)).unwrap()).await
    }

    /// Uploads a generated image and returns its hash.
    async fn add(&self, to: &str, width: u32, height: u32) -> String {
        let added = self.upload(to, gif(width, height)).await;
        assert_eq!(added.status, 201, "{added:?}");
        added.json()["hash"].as_str().unwrap().to_owned()
    }

    /// Returns one field of each publicly visible image.
    async fn shown(&self, of: &str, field: &str) -> Value {
        let pictures = &self.get(of).await.json()["pictures"];
        pictures.as_array().into_iter().flatten().map(|picture| picture[field].clone()).collect()
    }
}

async fn open(settings: Settings) -> (House, Organizer) {
    let house = House::with(settings, None, |_app, router| router).await;
    let organizer = Organizer::at(&house, "olga@example.com").await;
    (house, organizer)
}

fn gif(width: u32, height: u32) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    RgbImage::from_pixel(width, height, Rgb([150, 30, 60])).write_to(&mut file, ImageFormat::Gif).unwrap();
    file.into_inner()
}

fn masters(app: &App) -> PathBuf {
    app.settings.storage.data_dir.join("pictures")
}

fn small(hash: &str) -> String {
    format!("/pictures/{hash}/160.webp")
}

#[tokio::test]
async fn images_are_served_in_every_width_outside_the_page_rate_limit() {
    let mut settings = Settings::default();
    settings.limits.per_address = RateLimit { per_minute: 1, burst: 4 };
    let (house, olga) = open(settings).await;
    let event = olga.event().await;
    let hash = olga.add(&event, 400, 100).await;
    for (file, format, size) in [
        ("160.webp", ImageFormat::WebP, (160, 40)),
        ("320.jpg", ImageFormat::Jpeg, (320, 80)),
        ("1920.webp", ImageFormat::WebP, (400, 100)),
    ] {
        let served = house.get(&format!("/pictures/{hash}/{file}")).await;
        assert_eq!(image::load_from_memory_with_format(&served.body, format).unwrap().dimensions(), size);
        let headers = ["content-type", "cache-control", "access-control-allow-origin", "set-cookie", "vary"];
        let expected = [format.to_mime_type(), "public, max-age=31536000, immutable", "*", "", ""];
        assert_eq!(headers.map(|name| served.header(name)), expected);
    }
    for path in
        [small(&"0".repeat(64)), format!("/pictures/{hash}/161.webp"), format!("/pictures/{hash}/160.svg")]
    {
        house.get(&path).await.problem(404, "unknown-picture");
    }
    assert_eq!(house.get(&event).await.status, 200);
    house.close().await;
}

#[tokio::test]
async fn owner_edits_orders_and_removes_images_and_files_are_deleted_later() {
    let (house, olga) = open(Settings::default()).await;
    let event = olga.event().await;
    let [one, two, three] =
        [olga.add(&event, 20, 30).await, olga.add(&event, 30, 20).await, olga.add(&event, 20, 31).await];
    assert_eq!(olga.add(&event, 20, 30).await, one);
    assert_eq!(olga.shown(&event, "role").await, json!(["poster", "hero", "gallery"]));
    let drawing = olga.upload(&event, b"<svg><script>alert(1)</script></svg>".to_vec()).await;
    assert_eq!(drawing.problem(422, "picture-unfit")["cause"], "svg");
    Organizer::at(&house, "other@example.com")
        .await
        .upload(&event, gif(9, 9))
        .await
        .problem(403, "forbidden");
    assert_eq!(masters(&house.app).read_dir().unwrap().count(), 3);

    let at = |hash: &str| format!("{event}/pictures/{hash}");
    olga.ask("PATCH", &at(&three), json!({"role": "poster", "focus": {"x": 0, "y": 100}})).await;
    let changed = olga.ask("PATCH", &at(&three), json!({"alt": "A shadow"})).await.json();
    assert_eq!((&changed["alt"], &changed["focus"]), (&json!("A shadow"), &json!({"x": 0, "y": 100})));
    for wrong in
        [json!({"performer": "Nobody"}), json!({"focus": {"x": 101, "y": 0}}), json!({"role": "icon"})]
    {
        olga.ask("PATCH", &at(&two), wrong).await.problem(422, "invalid");
    }
    olga.ask("PATCH", &at(&two), json!({"performer": "Max Schreck"})).await;
    olga.ask("PUT", &at("order"), json!({"hashes": [three]})).await;
    assert_eq!(olga.shown(&event, "hash").await, json!([three, one, two]));
    assert_eq!(olga.shown(&event, "role").await, json!(["poster", "gallery", "portrait"]));

    // Another event also uses the second image.
    olga.add(&olga.event().await, 30, 20).await;
    for (hash, status) in [(&one, 404), (&two, 200)] {
        assert_eq!(house.get(&small(hash)).await.status, 200);
        assert_eq!(olga.ask("DELETE", &at(hash), Value::Null).await.status, 204);
        assert_eq!(house.get(&small(hash)).await.status, status);
    }
    for (days, left) in [(2, [true; 3]), (9, [false, true, true])] {
        house.app.pictures.store.sweep(SystemTime::now() + Duration::from_secs(days * 86_400)).unwrap();
        assert_eq!([&one, &two, &three].map(|hash| masters(&house.app).join(hash).exists()), left);
    }
    house.close().await;
}

#[tokio::test]
async fn images_are_restored_from_backup_to_an_encrypted_node() {
    let (house, olga) = open(Settings::default()).await;
    let hash = olga.add(&olga.event().await, 20, 30).await;
    let is_plain = |app: &App| std::fs::read(masters(app).join(&hash)).unwrap().starts_with(b"RIFF");
    assert!(is_plain(&house.app));
    let before = house.get(&small(&hash)).await.body;
    let [safe, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (key, _is_made) = KeyFile::read_or_make(safe.path().join("key")).unwrap();
    let mut writer = backup::Writer::begin(&safe.path().join("backup"), &key).unwrap();
    let mut pieces = backup::copy(backup_source(&house.app).unwrap()).unwrap();
    while let Some(piece) = pieces.recv().await {
        writer.take(&piece).unwrap();
    }
    writer.finish(&key).unwrap();
    house.close().await;

    let mut settings = Settings::default();
    std::fs::write(safe.path().join("storage"), "1".repeat(64) + &"2".repeat(64)).unwrap();
    settings.storage.encryption = Encryption::KeyFile(safe.path().join("storage"));
    settings.storage.data_dir = data.path().to_owned();
    backup::restore(&[(safe.path().join("backup"), key)], &store_options(&settings).unwrap(), LIFETIME)
        .unwrap();
    let house = House::over(data, settings, None, |_app, router| router).await;
    assert_eq!(house.get(&small(&hash)).await.body, before);
    assert!(!is_plain(&house.app));
    house.close().await;
}
