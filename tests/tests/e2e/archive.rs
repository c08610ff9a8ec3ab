//! Continuous backup and point-in-time restore, to a directory and to an S3-compatible server.

mod decisions;
mod discarded;
mod recovery_file;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hyper::Method;
use marquee_launcher::Process;
use marquee_simulations::fleet::Fleet;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::backup::{purchase, run_json, start_cluster};
use crate::client::Client;
use crate::process::{
    DemoProcess, create_temp_dir, decode_utf8, poll_until, reserve_address, run, serve, start_gateway,
};
use crate::venue::{TestVenue, order_body};

/// A payment gateway, and the settings of standalone nodes that share an archive. One node runs at a time.
struct ArchiveFixture {
    folder: PathBuf,
    /// The settings that follow `data_dir`.
    settings: String,
    url: String,
    monitor: Client,
    _gateway: Process,
}

impl ArchiveFixture {
    /// `archive` has the lines of `[cluster.archive]`, except the key.
    fn new(folder: &Path, archive: &str) -> Self {
        let http = reserve_address();
        let monitor = reserve_address();
        let (_gateway, gateway) = start_gateway(folder);
        let key = folder.join("archive.key");
        fs::write(&key, "a1".repeat(32)).unwrap();
        let settings = format!(
            "sync_interval = \"10ms\"\n[http]\nlisten = \"{http}\"\nmonitor = \"{monitor}\"\n\
             [limits]\nloopback_exempt = true\n\
             [cluster.payments]\ngateway = \"sandbox\"\nurl = \"{gateway}\"\n\
             [cluster.archive]\nkey_file = {key:?}\n{archive}\n"
        );
        Self {
            folder: folder.to_owned(),
            settings,
            url: format!("http://{http}"),
            monitor: Client::new(&format!("http://{monitor}")),
            _gateway,
        }
    }

    fn with_directory(folder: &Path, more: &str) -> Self {
        Self::new(folder, &format!("location = {:?}\n{more}", folder.join("archive")))
    }

    /// Writes the settings of the node whose data directory is `node`, and returns their path.
    fn config(&self, node: &str) -> PathBuf {
        let data = self.folder.join(node);
        let file = self.folder.join(format!("{node}.toml"));
        fs::write(&file, format!("[storage]\ndata_dir = {data:?}\n{}", self.settings)).unwrap();
        file
    }

    async fn create(&self, node: &str) -> TestVenue {
        let demo = DemoProcess::start(&self.folder.join(node)).await;
        let venue = TestVenue::open(&demo.signed_in("organizer").await).await;
        demo.stop().await;
        venue
    }

    async fn start(&self, node: &str) -> Process {
        serve(&self.config(node), &self.url).await
    }

    async fn buy(&self, venue: &TestVenue, quantity: u32) {
        let guest = Client::new(&self.url);
        let hold = venue.hold(&guest, quantity).await;
        // A new buyer each time, because the number of tickets per buyer is limited.
        let mut order = order_body(&hold, "card_ok");
        order["email"] = format!("{}@example.org", hold["id"].as_str().unwrap()).into();
        guest.post("/v1/bookings", &order).await.expect_status(201);
    }

    /// Runs a command for `node`, and returns its number of valid tickets or its error output.
    async fn count_tickets(&self, node: &str, arguments: &[&str]) -> Result<u64, String> {
        let config = self.config(node);
        let ran = run(&[arguments, &["--json", "--config", config.to_str().unwrap()][..]].concat()).await;
        if !ran.status.success() {
            return Err(decode_utf8(&ran.stderr));
        }
        Ok(serde_json::from_slice::<Value>(&ran.stdout).unwrap()["tickets_valid"].as_u64().unwrap())
    }

    async fn wait_until_archived(&self, tickets: u64, more: &[&str]) {
        let verify = [&["backup", "verify"][..], more].concat();
        poll_until("the archive to have the tickets", async || {
            tokio::time::sleep(Duration::from_millis(300)).await;
            (self.count_tickets("unused", &verify).await == Ok(tickets)).then_some(())
        })
        .await;
    }

    async fn assert_rejected(&self, more: &[&str], expected: &str) {
        let error = self.count_tickets("rejected", &[&["restore"][..], more].concat()).await.unwrap_err();
        assert!(error.contains(expected), "{error}");
        let files = fs::read_dir(self.folder.join("rejected")).map_or(0, Iterator::count);
        assert_eq!(files, 0, "a rejected restore leaves no files");
    }

    async fn wait_until_positive(&self, metric: &str) {
        poll_until(metric, async || {
            let metrics = decode_utf8(&self.monitor.get("/metrics").await.bytes);
            let value = metrics.lines().find_map(|line| line.strip_prefix(metric))?;
            (value.trim() != "0").then_some(())
        })
        .await;
    }
}

/// Sells three and then two tickets, loses the node, and restores it. Returns a time between the two sales.
async fn sell_kill_and_restore(fixture: &ArchiveFixture) -> String {
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    fixture.wait_until_archived(0, &[]).await;
    fixture.buy(&venue, 3).await;
    fixture.wait_until_archived(3, &[]).await;
    let between = jiff::Timestamp::now().to_string();
    // After a crash, the node continues the same chain.
    node.kill();
    let node = fixture.start("first").await;
    fixture.buy(&venue, 2).await;
    fixture.wait_until_archived(5, &[]).await;
    fixture.wait_until_archived(3, &["--until", &between]).await;
    node.kill();

    assert_eq!(fixture.count_tickets("latest", &["restore", "--replace-cluster"]).await, Ok(5));
    assert_eq!(
        fixture.count_tickets("earlier", &["restore", "--replace-cluster", "--until", &between]).await,
        Ok(3)
    );
    for time in ["2001-01-01T00:00:00Z", "2999-01-01T00:00:00Z"] {
        fixture.assert_rejected(&["--until", time], "outside the archive").await;
    }
    let key = fixture.folder.join("wrong.key");
    fs::write(&key, "b2".repeat(32)).unwrap();
    fixture.assert_rejected(&["--key", key.to_str().unwrap()], "the key is wrong").await;
    between
}

/// Starts the node that was restored to `between`, and then another cluster, on the same archive.
async fn continue_after_restore(fixture: &ArchiveFixture, between: &str) {
    let node = fixture.start("earlier").await;
    // The later sale belongs to the abandoned history.
    fixture.wait_until_archived(3, &[]).await;
    fixture.wait_until_archived(3, &["--until", between]).await;
    node.kill();

    fixture.create("stranger").await;
    let _node = fixture.start("stranger").await;
    let log = fixture.folder.join("stranger.log");
    poll_until("a rejection", async || {
        fs::read_to_string(&log).ok().filter(|log| log.contains("another cluster"))
    })
    .await;
    assert_eq!(fixture.count_tickets("last", &["restore", "--replace-cluster"]).await, Ok(3));
}

/// Returns the sorted paths of the files in all directories named `kind`.
fn objects(directory: &Path, kind: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        if entry.path().is_dir() {
            found.extend(objects(&entry.path(), kind));
        } else if directory.ends_with(kind) && !entry.file_name().to_string_lossy().starts_with('.') {
            found.push(entry.path());
        }
    }
    found.sort();
    found
}

#[tokio::test]
async fn archive_in_a_directory_restores_a_point_in_time_and_detects_damage() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let between = sell_kill_and_restore(&fixture).await;

    let archive = folder.path().join("archive");
    recovery_file::restore_on_a_new_machine(&archive, 5).await;
    assert_eq!(objects(&archive, "snapshots").len(), 1, "a restart needs no snapshot");
    let segments = objects(&archive, "log");
    // The first segment precedes the snapshot. This one has the first sale, or follows it.
    let [.., segment, last] = segments.as_slice() else { panic!("too few segments: {segments:?}") };
    let whole = fs::read(segment).unwrap();
    fs::write(segment, &whole[..whole.len() - 1]).unwrap();
    fixture.assert_rejected(&[], "truncated").await;
    fs::copy(last, segment).unwrap();
    fixture.assert_rejected(&[], "another name").await;
    fs::remove_file(segment).unwrap();
    fixture.assert_rejected(&[], "the log has a gap").await;
    fs::write(segment, &whole).unwrap();

    continue_after_restore(&fixture, &between).await;
}

#[tokio::test]
async fn sales_continue_while_the_archive_is_unreachable_and_the_gap_is_recorded() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "log_entries = 256");
    let venue = fixture.create("node").await;
    let node = fixture.start("node").await;
    fixture.wait_until_archived(0, &[]).await;
    node.kill();
    let archive = folder.path().join("archive");
    let away = folder.path().join("away");
    fs::rename(&archive, &away).unwrap();
    fs::write(&archive, "not a directory").unwrap();

    let node = fixture.start("node").await;
    let during = jiff::Timestamp::now().to_string();
    // Each purchase takes at least three entries.
    for _purchase in 0..110 {
        fixture.buy(&venue, 1).await;
    }
    fixture.wait_until_positive("marquee_archive_lag_seconds").await;
    node.kill();
    fs::remove_file(&archive).unwrap();
    fs::rename(&away, &archive).unwrap();

    let _node = fixture.start("node").await;
    fixture.wait_until_positive("marquee_archive_gaps_total").await;
    fixture.wait_until_archived(110, &[]).await;
    fixture.assert_rejected(&["--until", &during], "--accept-loss").await;
    assert_eq!(
        fixture
            .count_tickets("rest", &["restore", "--replace-cluster", "--until", &during, "--accept-loss"])
            .await,
        Ok(0)
    );
}

#[tokio::test]
async fn expired_snapshots_and_segments_are_deleted() {
    let folder = create_temp_dir();
    let fixture =
        ArchiveFixture::with_directory(folder.path(), "snapshot_interval = \"1s\"\nretention = \"1s\"");
    let venue = fixture.create("node").await;
    let archive = folder.path().join("archive");
    let node = fixture.start("node").await;
    let first =
        async |kind: &str| poll_until(kind, async || objects(&archive, kind).into_iter().next()).await;
    let expiring = [first("log").await, first("snapshots").await];
    fixture.buy(&venue, 2).await;
    poll_until("the deletion", async || expiring.iter().all(|object| !object.exists()).then_some(())).await;
    fixture.wait_until_archived(2, &[]).await;
    node.kill();
    assert_eq!(fixture.count_tickets("restored", &["restore", "--replace-cluster"]).await, Ok(2));
}

#[tokio::test]
async fn people_erased_after_the_restore_point_stay_erased_and_leave_the_files() {
    const NAME: &str = "Wilhelmina Erasmus";
    const NOTE: &str = "Prefers the left aisle";
    let folder = create_temp_dir();
    let mut fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let guest = Client::new(&fixture.url);
    let email = "leaving@example.org";
    let password = "correct horse";
    let account = json!({"email": email, "password": password, "name": NAME});
    guest.post("/v1/accounts", &account).await.expect_status(201);
    let buyer = guest.sign_in(email, password).await;
    let mut order = order_body(&venue.hold(&buyer, 2).await, "card_ok");
    order["email"] = email.into();
    order["name"] = NAME.into();
    buyer.post("/v1/bookings", &order).await.expect_status(201);
    let order = order_body(&venue.hold(&guest, 1).await, "card_ok");
    let order = crate::venue::resource_id(&guest.post("/v1/bookings", &order).await.expect_status(201));
    let organizer = fixture.sign_in("organizer").await;
    let customer = format!("/v1/bookings/{order}/customer");
    organizer.send(Method::PATCH, &customer, &[], Some(&json!({"note": NOTE}))).await.expect_status(200);
    fixture.wait_until_archived(3, &[]).await;
    let before = jiff::Timestamp::now().to_string();
    assert_eq!(organizer.post(&format!("/v1/customers/{order}/erasure"), &json!({})).await.status, 204);
    let confirmation = json!({"current_password": password});
    assert_eq!(buyer.send(Method::DELETE, "/v1/accounts/me", &[], Some(&confirmation)).await.status, 204);
    let archive = folder.path().join("archive");
    poll_until("the erasure to be listed", async || objects(&archive, "erasures").pop()).await;
    fixture.wait_until_archived(3, &["--until", &before]).await;
    fixture.wait_for_decision(&before, "deleted account").await;
    node.kill();
    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &before]).await,
        Ok(3)
    );

    let has_text = |node: &str, text: &str| {
        let files =
            ["log.redb", "state.redb", "state.parity"].map(|file| folder.path().join(node).join(file));
        files.iter().any(|file| String::from_utf8_lossy(&fs::read(file).unwrap()).contains(text))
    };
    assert!(has_text("first", NAME) && has_text("first", NOTE));
    fixture.settings.insert_str(0, "erase_within = \"1s\"\n");
    let credentials = json!({"email": email, "password": password});
    for name in ["restored", "first"] {
        let node = fixture.start(name).await;
        let session = Client::new(&fixture.url).post("/v1/sessions", &credentials).await;
        assert_eq!(session.status, 401, "{name}");
        for text in [NAME, NOTE, "Gail Guest"] {
            poll_until("the text to leave the files", async || (!has_text(name, text)).then_some(())).await;
        }
        node.kill();
    }
}

/// A PNG file of 2 by 2 pixels.
const IMAGE: &[u8] =
    b"\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x02\x00\x00\x00\x02\x08\x02\x00\x00\x00\
    \xfd\xd4\x9as\x00\x00\x00\x10IDATx\xdac\x98&g\x03D\x0c\x10\n\x00\x1b\xb6\x03\xc1IB\xd8l\
    \x00\x00\x00\x00IEND\xaeB`\x82";

/// Restarts three nodes with the `archive` settings, and waits until every group has a snapshot there.
async fn enable_archive(fleet: &mut Fleet, archive: &str) {
    fleet.stop_all().await.unwrap();
    for member in 1..=3 {
        fleet.write_selling_settings(member, archive).unwrap();
        fleet.start_member(member).unwrap();
    }
    for member in 1..=3 {
        fleet.wait_until_ready(member).await.unwrap();
        fleet.wait_for_leader(&format!("g{member}"), member).await.unwrap();
    }
    let settings = fleet.settings(1);
    poll_until("a snapshot of every group", async || {
        tokio::time::sleep(Duration::from_millis(300)).await;
        (run_json(&["backup", "verify", "--config", &settings]).await.0 == Some(0)).then_some(())
    })
    .await;
}

/// Verifies the archive, restores it as the new `member`, verifies its ledgers and starts it.
async fn restore_member(fleet: &mut Fleet, member: u8, archive: &str, more: &[&str], tickets: usize) {
    fleet.write_selling_settings(member, archive).unwrap();
    let settings = fleet.settings(member);
    for command in [&["backup", "verify"][..], &["restore"][..]] {
        let (status, report) =
            run_json(&[command, &["--config", settings.as_str()][..], more].concat()).await;
        assert_eq!((status, &report["tickets_valid"]), (Some(0), &json!(tickets)), "{command:?}: {report}");
    }
    assert_eq!(fleet.verify(member).unwrap()["whole"], true);
    // With archive settings, the node would start another history.
    fleet.write_selling_settings(member, "").unwrap();
    fleet.restart(member).await.unwrap();
}

/// Returns the HTTP status and the body of a `GET`. Retries on 503, which a group without a leader causes.
async fn read_when_available(fleet: &Fleet, member: u8, path: &str) -> (u16, Vec<u8>) {
    let mut organizer = fleet.organizer(member).await.unwrap();
    poll_until(path, async || {
        let (status, body) = organizer.exchange("GET", path, &[]).await.unwrap();
        (status != 503).then_some((status, body.to_vec()))
    })
    .await
}

async fn assert_booked(fleet: &Fleet, member: u8, orders: &[String]) {
    for id in orders {
        let (status, body) = read_when_available(fleet, member, &format!("/v1/bookings/{id}")).await;
        let order: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!((status, &order["status"]), (200, &json!("booked")), "{id}: {order}");
    }
}

#[tokio::test]
async fn archive_of_a_cluster_survives_a_venue_move_a_leader_change_and_total_loss() {
    let folder = create_temp_dir();
    let location = folder.path().join("archive");
    let key = folder.path().join("archive.key");
    fs::write(&key, "a1".repeat(32)).unwrap();
    let archive = format!("\n[cluster.archive]\nlocation = {location:?}\nkey_file = {key:?}\n");
    let (mut fleet, performance) = start_cluster(folder.path()).await;
    // The image and all sales follow the snapshots, so the restore must replay them from the log.
    enable_archive(&mut fleet, &archive).await;

    let mut operator = fleet.operator(1).await.unwrap();
    let cluster: Value = operator.call("GET", "/v1/cluster?venues=10", None).await.unwrap();
    let venue = cluster["venues"][0]["id"].as_str().unwrap();
    let source_group = fleet.group_of(1, venue).await.unwrap();
    let source: u8 = source_group.trim_start_matches('g').parse().unwrap();
    let target = source % 3 + 1;
    let target_group = format!("g{target}");

    let mut organizer = fleet.organizer(source).await.unwrap();
    let upload_path = format!("/v1/venues/{venue}/pictures");
    let uploaded = poll_until("the upload", async || {
        let (status, body) = organizer.exchange("POST", &upload_path, IMAGE).await.unwrap();
        assert!(matches!(status, 201 | 503), "{status}: {}", decode_utf8(body));
        (status == 201).then(|| serde_json::from_slice::<Value>(body).unwrap())
    })
    .await;
    let image_path = format!("/pictures/{}/160.webp", uploaded["hash"].as_str().unwrap());
    let mut orders = Vec::new();
    for _purchase in 0..3 {
        orders.push(purchase(&mut organizer, &performance).await);
    }
    // The margins absorb the corrections that the nodes apply to their clocks.
    tokio::time::sleep(Duration::from_millis(500)).await;
    let before_move = jiff::Timestamp::now().to_string();
    let sold_before_move = orders.len();
    tokio::time::sleep(Duration::from_millis(500)).await;
    let image = read_when_available(&fleet, source, &image_path).await;
    assert_eq!(image.0, 200);

    let move_path = format!("/v1/cluster/venues/{venue}/move");
    let _plan: Value =
        operator.call("POST", &move_path, Some(&json!({"to": format!("n{target}")}))).await.unwrap();
    poll_until("the venue's move", async || {
        (fleet.group_of(source, venue).await.ok()? == target_group).then_some(())
    })
    .await;
    for _purchase in 0..2 {
        orders.push(purchase(&mut organizer, &performance).await);
    }

    let settings = fleet.settings(source);
    poll_until("every group's archive to reach the time before the move", async || {
        let verify = ["backup", "verify", "--config", settings.as_str(), "--until", before_move.as_str()];
        (run_json(&verify).await.0 == Some(0)).then_some(())
    })
    .await;

    fleet.wait_for_leader(&target_group, target).await.unwrap();
    let snapshots = objects(&location, "snapshots");
    fleet.stop(target).await.unwrap();
    for _purchase in 0..4 {
        orders.push(purchase(&mut organizer, &performance).await);
    }
    poll_until("the last sales in the archive", async || {
        (run_json(&["backup", "verify", "--config", &settings]).await.1["tickets_valid"] == orders.len())
            .then_some(())
    })
    .await;
    for member in fleet.running().collect::<Vec<_>>() {
        fleet.kill(member).unwrap();
    }
    assert_eq!(objects(&location, "snapshots"), snapshots, "a change of leader needs no snapshot");

    let (earlier, later) = orders.split_at(sold_before_move);
    let restores = [
        (4, &[][..], &orders[..], &[][..], &target_group),
        (5, &["--until", before_move.as_str()][..], earlier, later, &source_group),
    ];
    for (member, more, kept, lost, owner) in restores {
        restore_member(&mut fleet, member, &archive, more, kept.len()).await;
        assert_booked(&fleet, member, kept).await;
        for id in lost {
            let (status, _body) = read_when_available(&fleet, member, &format!("/v1/bookings/{id}")).await;
            assert_eq!(status, 404, "{id}");
        }
        assert_eq!(&fleet.group_of(member, venue).await.unwrap(), owner);
        // A node returns 404 until it has loaded the catalog.
        let restored_image = poll_until("the restored image", async || {
            Some(read_when_available(&fleet, member, &image_path).await)
                .filter(|(status, _body)| *status == 200)
        })
        .await;
        assert_eq!(restored_image, image);
        fleet.stop(member).await.unwrap();
    }
}

/// `tests/run slow` sets `MARQUEE_WEED` to the server's executable.
#[tokio::test]
#[ignore = "needs SeaweedFS"]
async fn archive_in_seaweedfs_restores_a_point_in_time() {
    let folder = create_temp_dir();
    let identity = json!({
        "name": "test", "credentials": [{"accessKey": "test", "secretKey": "test-secret"}],
        "actions": ["Admin", "Read", "Write", "List"]
    });
    fs::write(folder.path().join("s3.json"), json!({"identities": [identity]}).to_string()).unwrap();
    let mut weed = Command::new(std::env::var_os("MARQUEE_WEED").expect("MARQUEE_WEED is set"));
    let flags = "server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
                 -master.volumeSizeLimitMB=16 -volume.max=64 -volume.minFreeSpace=0 -filer.localSocket=filer.sock \
                 -s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock";
    weed.args(flags.split_whitespace()).current_dir(folder.path());
    let ports = [(); 8].map(|()| reserve_address().port());
    for (service, ports) in ["s3", "master", "volume", "filer"].into_iter().zip(ports.chunks(2)) {
        weed.args([format!("-{service}.port={}", ports[0]), format!("-{service}.port.grpc={}", ports[1])]);
    }
    let _server =
        Process::spawn("SeaweedFS", weed.as_std_mut(), Some(&folder.path().join("weed.log"))).unwrap();
    let endpoint = format!("http://127.0.0.1:{}", ports[0]);
    poll_until("the bucket", async || {
        let flags = "-sf -m 10 --noproxy * --aws-sigv4 aws:amz:us-east-1:s3 -u test:test-secret -X PUT";
        let mut curl = Command::new("curl");
        curl.args(flags.split(' ')).arg(format!("{endpoint}/archive"));
        curl.output().await.unwrap().status.success().then_some(())
    })
    .await;

    let archive = format!(
        "location = \"s3://archive/marquee\"\nendpoint = \"{endpoint}\"\naccess_key_id = \"test\"\n\
         secret_access_key = {{ text = \"test-secret\" }}"
    );
    let fixture = ArchiveFixture::new(folder.path(), &archive);
    let between = sell_kill_and_restore(&fixture).await;
    continue_after_restore(&fixture, &between).await;
}
