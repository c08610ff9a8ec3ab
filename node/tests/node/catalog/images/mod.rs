//! Images: upload, metadata, serving, garbage collection and restore.

mod downloads;
mod replication;

use std::io::Cursor;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use http_body_util::Full;
use image::{GenericImageView, ImageFormat, Rgb, RgbImage};
use marquee_config::{Encryption, RateLimit, Settings};
use marquee_http::App;
use marquee_server::backup;
use marquee_server::backup::KeyFile;
use marquee_server::node::{backup_source, store_options};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::test_node::{self, TestNode, TestResponse, build_request, send};
use crate::operations::administration::{CERTIFICATE_LIFETIME, create_and_sign_in};

/// An API client signed in as an organizer.
struct OrganizerClient {
    address: SocketAddr,
    token: String,
}

impl OrganizerClient {
    async fn sign_in(house: &TestNode, email: &str) -> Self {
        Self { address: house.address, token: create_and_sign_in(house, email, Some(Role::Organizer)).await }
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> TestResponse {
        let request = build_request(method, path).header("authorization", format!("Bearer {}", self.token));
        send(self.address, test_node::with_json_body(request, &body.to_string())).await
    }

    async fn get(&self, path: &str) -> TestResponse {
        send(self.address, build_request("GET", path).body(Full::default()).unwrap()).await
    }

    /// Creates an event and returns its path.
    async fn create_event(&self) -> String {
        let event = json!({"kind": "movie", "title": "Nosferatu", "performers": ["Max Schreck"]});
        self.send("POST", "/v1/events", event).await.header("location").to_owned()
    }

    /// Uploads a file with the JPEG content type, regardless of its real format.
    async fn upload(&self, to: &str, file: Vec<u8>) -> TestResponse {
        let request = build_request("POST", &format!("{to}/pictures")).header("content-type", "image/jpeg");
        let request = request.header("authorization", format!("Bearer {}", self.token));
        send(self.address, request.body(Full::from(file)).unwrap()).await
    }

    /// Uploads a generated image and returns its hash.
    async fn add_image(&self, to: &str, width: u32, height: u32) -> String {
        let added = self.upload(to, generate_gif(width, height)).await;
        assert_eq!(added.status, 201, "{added:?}");
        added.json()["hash"].as_str().unwrap().to_owned()
    }

    /// Returns one field of each publicly visible image.
    async fn public_image_fields(&self, of: &str, field: &str) -> Value {
        let images = &self.get(of).await.json()["pictures"];
        images.as_array().into_iter().flatten().map(|image| image[field].clone()).collect()
    }
}

async fn start_node(settings: Settings) -> (TestNode, OrganizerClient) {
    let house = TestNode::start_with(settings, None, |_app, router| router).await;
    let organizer = OrganizerClient::sign_in(&house, "olga@example.com").await;
    (house, organizer)
}

pub(crate) fn generate_gif(width: u32, height: u32) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    RgbImage::from_pixel(width, height, Rgb([150, 30, 60])).write_to(&mut file, ImageFormat::Gif).unwrap();
    file.into_inner()
}

fn image_directory(app: &App) -> PathBuf {
    app.settings.storage.data_dir.join("pictures")
}

/// Backs up the node's cluster to the subdirectory `backup` of `folder`, and returns the key.
pub(crate) async fn write_backup(app: &App, folder: &Path) -> KeyFile {
    let (key, _is_made) = KeyFile::read_or_generate(folder.join("key")).unwrap();
    let mut writer = backup::BackupWriter::begin(&folder.join("backup"), &key).unwrap();
    let mut pieces = backup::start_backup(backup_source(app).unwrap()).unwrap();
    while let Some(piece) = pieces.recv().await {
        writer.write_chunk(&piece).unwrap();
    }
    writer.finish(&key).unwrap();
    key
}

fn thumbnail_path(hash: &str) -> String {
    format!("/pictures/{hash}/160.webp")
}

#[tokio::test]
async fn images_are_served_in_every_width_outside_the_page_rate_limit() {
    let mut settings = Settings::default();
    settings.limits.per_address = RateLimit { per_minute: 1, burst: 4 };
    let (house, olga) = start_node(settings).await;
    let event = olga.create_event().await;
    let hash = olga.add_image(&event, 400, 100).await;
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
    for path in [
        thumbnail_path(&"0".repeat(64)),
        format!("/pictures/{hash}/161.webp"),
        format!("/pictures/{hash}/160.svg"),
    ] {
        house.get(&path).await.assert_problem(404, "unknown-picture");
    }
    assert_eq!(house.get(&event).await.status, 200);
    house.close().await;
}

#[tokio::test]
async fn owner_edits_orders_and_removes_images_and_files_are_deleted_later() {
    let (house, olga) = start_node(Settings::default()).await;
    let event = olga.create_event().await;
    let [one, two, three] = [
        olga.add_image(&event, 20, 30).await,
        olga.add_image(&event, 30, 20).await,
        olga.add_image(&event, 20, 31).await,
    ];
    assert_eq!(olga.add_image(&event, 20, 30).await, one);
    assert_eq!(olga.public_image_fields(&event, "role").await, json!(["poster", "hero", "gallery"]));
    let drawing = olga.upload(&event, b"<svg><script>alert(1)</script></svg>".to_vec()).await;
    assert_eq!(drawing.assert_problem(422, "picture-unfit")["cause"], "svg");
    OrganizerClient::sign_in(&house, "other@example.com")
        .await
        .upload(&event, generate_gif(9, 9))
        .await
        .assert_problem(403, "forbidden");
    assert_eq!(image_directory(&house.app).read_dir().unwrap().count(), 3);

    let at = |hash: &str| format!("{event}/pictures/{hash}");
    olga.send("PATCH", &at(&three), json!({"role": "poster", "focus": {"x": 0, "y": 100}})).await;
    let changed = olga.send("PATCH", &at(&three), json!({"alt": "A shadow"})).await.json();
    assert_eq!((&changed["alt"], &changed["focus"]), (&json!("A shadow"), &json!({"x": 0, "y": 100})));
    for wrong in
        [json!({"performer": "Nobody"}), json!({"focus": {"x": 101, "y": 0}}), json!({"role": "icon"})]
    {
        olga.send("PATCH", &at(&two), wrong).await.assert_problem(422, "invalid");
    }
    olga.send("PATCH", &at(&two), json!({"performer": "Max Schreck"})).await;
    olga.send("PUT", &at("order"), json!({"hashes": [three]})).await;
    assert_eq!(olga.public_image_fields(&event, "hash").await, json!([three, one, two]));
    assert_eq!(olga.public_image_fields(&event, "role").await, json!(["poster", "gallery", "portrait"]));

    // Another event also uses the second image.
    olga.add_image(&olga.create_event().await, 30, 20).await;
    for (hash, status) in [(&one, 404), (&two, 200)] {
        assert_eq!(house.get(&thumbnail_path(hash)).await.status, 200);
        assert_eq!(olga.send("DELETE", &at(hash), Value::Null).await.status, 204);
        assert_eq!(house.get(&thumbnail_path(hash)).await.status, status);
    }
    for (days, left) in [(2, [true; 3]), (9, [false, true, true])] {
        house.app.images.store.sweep(SystemTime::now() + Duration::from_secs(days * 86_400)).unwrap();
        assert_eq!([&one, &two, &three].map(|hash| image_directory(&house.app).join(hash).exists()), left);
    }
    house.close().await;
}

#[tokio::test]
async fn images_are_restored_from_backup_to_an_encrypted_node() {
    let (house, olga) = start_node(Settings::default()).await;
    let hash = olga.add_image(&olga.create_event().await, 20, 30).await;
    let is_plain = |app: &App| std::fs::read(image_directory(app).join(&hash)).unwrap().starts_with(b"RIFF");
    assert!(is_plain(&house.app));
    let before = house.get(&thumbnail_path(&hash)).await.body;
    let [safe, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let key = write_backup(&house.app, safe.path()).await;
    house.close().await;

    let mut settings = Settings::default();
    std::fs::write(safe.path().join("storage"), "1".repeat(64) + &"2".repeat(64)).unwrap();
    settings.storage.encryption = Encryption::KeyFile(safe.path().join("storage"));
    settings.storage.data_dir = data.path().to_owned();
    backup::restore(
        &[(safe.path().join("backup"), key)],
        &store_options(&settings).unwrap(),
        CERTIFICATE_LIFETIME,
    )
    .unwrap();
    let house = TestNode::start_in(data, settings, None, |_app, router| router).await;
    assert_eq!(house.get(&thumbnail_path(&hash)).await.body, before);
    assert!(!is_plain(&house.app));
    house.close().await;
}
