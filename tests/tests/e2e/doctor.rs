//! `marquee doctor` and `marquee serve --check` on healthy and broken nodes.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use marquee_mail::mock_smtp::MockSmtpServer;
use marquee_simulations::fleet::{Executable, Fleet};
use serde_json::Value;
use tokio::process::Command;

use crate::process::{
    binary_path, create_temp_dir, decode_utf8, poll_until, reserve_address, run, serve, start_gateway,
};

/// The output of `marquee doctor --json`.
#[derive(Debug)]
struct Report(Vec<Value>);

impl Report {
    /// Runs the command, and asserts that its exit status matches and that every problem has a fix.
    async fn run(config: &Path) -> Self {
        let output = run(&["doctor", "--json", "--config", config.to_str().unwrap()]).await;
        let json: Value =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_error| panic!("{output:?}"));
        let report = Self(json["checks"].as_array().unwrap().clone());
        let passed = report.failed().is_empty();
        assert_eq!(
            (output.status.code(), json["passed"] == true),
            (Some(if passed { 0 } else { 3 }), passed)
        );
        for row in &report.0 {
            assert_eq!(
                row["fix"].is_string(),
                row["status"] == "failed" || row["status"] == "warning",
                "{row}"
            );
        }
        report
    }

    /// Returns the names of the failed checks.
    fn failed(&self) -> Vec<&str> {
        let failed = self.0.iter().filter(|row| row["status"] == "failed");
        let mut names: Vec<&str> = failed.map(|row| row["check"].as_str().unwrap()).collect();
        names.dedup();
        names
    }

    fn has(&self, check: &str, status: &str, text: &str) -> bool {
        self.0.iter().any(|row| {
            row["check"] == check && row["status"] == status && row["detail"].as_str().unwrap().contains(text)
        })
    }

    #[track_caller]
    fn assert_has(&self, check: &str, status: &str, text: &str) {
        assert!(self.has(check, status, text), "no {status} {check} with {text:?} in {self:#?}");
    }
}

/// Writes a storage key that consists of the bytes from `first` upward.
fn write_key(file: &Path, first: u8, mode: u32) {
    fs::write(file, (first..first + 64).map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat())
        .unwrap();
    fs::set_permissions(file, fs::Permissions::from_mode(mode)).unwrap();
}

/// Returns the size and modification time of every file below a directory.
fn list_files(directory: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let metadata = entry.metadata().unwrap();
        if metadata.is_dir() {
            files.extend(list_files(&entry.path()));
        } else {
            files.insert(entry.path(), (metadata.len(), metadata.modified().unwrap()));
        }
    }
    files
}

#[tokio::test]
async fn doctor_passes_a_healthy_node_and_explains_a_broken_one() {
    let folder = create_temp_dir();
    let [data, config, key] = ["data", "node.toml", "storage.key"].map(|name| folder.path().join(name));
    let (_gateway, gateway) = start_gateway(folder.path());
    let smtp = MockSmtpServer::start(10).await;
    let address = reserve_address();
    let settings = format!(
        "http.listen = '{address}'\nstorage.data_dir = {data:?}\nstorage.encryption = {{ key_file = {key:?} }}\n\
         [cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = '{}' }}]\n\
         [cluster.payments]\nurl = '{gateway}'\n",
        smtp.url
    );
    fs::write(&config, &settings).unwrap();
    write_key(&key, 0, 0o600);

    let report = Report::run(&config).await;
    assert!(report.failed().is_empty() && !data.exists(), "{report:#?}");

    let node = serve(&config, &format!("http://{address}")).await;
    let report = Report::run(&config).await;
    assert!(report.failed().is_empty(), "{report:#?}");
    report.assert_has("node", "ok", "running");
    report.assert_has("ports", "ok", "in use by this node");
    report.assert_has("data", "ok", "key matches");
    report.assert_has("gateway", "ok", "accepted");
    report.assert_has("mail", "ok", "accepted");

    node.kill();
    let before = list_files(&data);
    let report = Report::run(&config).await;
    assert!(report.failed().is_empty(), "{report:#?}");
    report.assert_has("node", "ok", "stopped");
    assert_eq!(list_files(&data), before);
    assert!(smtp.taken.lock().is_empty());

    let _other_program = TcpListener::bind(address).unwrap();
    write_key(&key, 1, 0o644);
    fs::remove_dir_all(data.join("keys")).unwrap();
    let log = fs::File::options().write(true).open(data.join("log.redb")).unwrap();
    log.set_modified(SystemTime::now() + Duration::from_secs(3_600)).unwrap();
    fs::write(
        &config,
        format!("limits.connections = 4_000_000_000\n{settings}api_key = {{ text = 'wrong' }}"),
    )
    .unwrap();
    let report = Report::run(&config).await;
    assert_eq!(report.failed(), ["data", "ports", "clock", "gateway"], "{report:#?}");
    report.assert_has("data", "failed", "storage key does not match");
    report.assert_has("data", "failed", "no ticket key");
    report.assert_has("gateway", "failed", "rejected the API key");
    report.assert_has("permissions", "warning", "storage.key");
    report.assert_has("file-limit", "warning", "limits.connections");
    assert!(!data.join("keys").exists());
}

#[tokio::test]
async fn doctor_passes_a_node_that_init_has_set_up() {
    let folder = create_temp_dir();
    let [data, config] = ["data", "node.toml"].map(|name| folder.path().join(name));
    let quic = reserve_address().to_string();
    let mut init = Command::new(binary_path());
    init.args(["init", "--name", "a", "--operator", "ops@example.org", "--acme"]);
    init.args(["--public-url", "https://tickets.test", "--cluster-listen", quic.as_str()]);
    init.args(["--listen", "127.0.0.1:0", "--monitor", "127.0.0.1:0"]);
    init.arg("--config").arg(&config).arg("--data-dir").arg(&data).stdin(Stdio::null());
    let output = init.env("MARQUEE_PASSWORD", "correct horse battery").output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let (_gateway, gateway) = start_gateway(folder.path());
    let written = fs::read_to_string(&config).unwrap();
    fs::write(&config, format!("{written}[cluster.payments]\nurl = '{gateway}'\n")).unwrap();

    let report = Report::run(&config).await;
    assert!(report.failed().is_empty(), "{report:#?}");
    report.assert_has("permissions", "ok", "secrets are private");
    report.assert_has("data", "ok", "key matches");
    report.assert_has("certificates", "warning", "no ACME certificate yet");
}

#[tokio::test]
async fn missing_files_fail_the_doctor_but_only_warn_in_serve_check() {
    let folder = create_temp_dir();
    let [data, config, missing] = ["data", "node.toml", "missing.pem"].map(|name| folder.path().join(name));
    let settings = format!(
        "http.listen = '127.0.0.1:0'\nhttp.tls = {{ cert = {missing:?}, key = {missing:?} }}\n\
         storage.data_dir = {data:?}\ncluster.payments.api_key = {{ file = {missing:?} }}"
    );
    fs::write(&config, settings).unwrap();
    let checked = run(&["serve", "--check", "--config", config.to_str().unwrap()]).await;
    assert!(checked.status.success() && decode_utf8(&checked.stdout).ends_with("is valid\n"), "{checked:?}");
    let examined = run(&["doctor", "--config", config.to_str().unwrap()]).await;
    assert_eq!(examined.status.code(), Some(3));
    for setting in ["http.tls.cert", "http.tls.key", "cluster.payments.api_key"] {
        assert!(
            decode_utf8(&checked.stderr).contains(&format!("warning: {setting}: cannot read")),
            "{checked:?}"
        );
        assert!(decode_utf8(&examined.stdout).contains(&format!("{setting}: cannot read")), "{examined:?}");
    }
}

#[tokio::test]
async fn doctor_ends_when_the_node_the_gateway_and_a_mail_server_hang() {
    let folder = create_temp_dir();
    let [data, config] = ["data", "node.toml"].map(|name| folder.path().join(name));
    // The kernel accepts connections to these sockets, but nothing responds.
    fs::create_dir_all(data.join("control")).unwrap();
    let _node = std::os::unix::net::UnixListener::bind(data.join("control/socket")).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = listener.local_addr().unwrap();
    let smtp = MockSmtpServer::start(0).await;
    let settings = format!(
        "http.listen = '127.0.0.1:0'\nstorage.data_dir = {data:?}\n[cluster.payments]\nurl = 'http://{silent}'\n\
         [cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = 'smtp://{silent}' }}, {{ url = '{}' }}]",
        smtp.url
    );
    fs::write(&config, settings).unwrap();
    let report = Report::run(&config).await;
    for check in ["node", "gateway", "mail"] {
        report.assert_has(check, "failed", "no response");
    }
    report.assert_has("mail", "failed", &format!("{silent}: "));
    report.assert_has("mail", "ok", "accepted the connection");
}

#[tokio::test]
async fn doctor_checks_the_peers_of_running_and_stopped_members() {
    let folder = create_temp_dir();
    let program = Executable { file: binary_path(), before: Vec::new() };
    let mut fleet = Fleet::start(program, 1, folder.path()).await.unwrap();
    fleet.join(2).await.unwrap();
    let config = PathBuf::from(fleet.settings(2));
    poll_until("a connected peer", async || {
        Report::run(&config).await.has("peers", "ok", "is connected").then_some(())
    })
    .await;
    fleet.kill(2).unwrap();
    let report = Report::run(&config).await;
    report.assert_has("peers", "ok", "responds");
    report.assert_has("certificates", "ok", "cluster certificate");
    fleet.kill(1).unwrap();
    Report::run(&config).await.assert_has("peers", "failed", "does not respond");
}

#[tokio::test]
async fn the_last_member_forgets_its_removed_peer() {
    let folder = create_temp_dir();
    let program = Executable { file: binary_path(), before: Vec::new() };
    let mut fleet = Fleet::start(program, 1, folder.path()).await.unwrap();
    fleet.join(2).await.unwrap();
    let config = fleet.settings(1);
    poll_until("a connected peer", async || {
        Report::run(Path::new(&config)).await.has("peers", "ok", "is connected").then_some(())
    })
    .await;
    let removal = run(&["cluster", "remove", "node-2", "--yes", "--config", &config]).await;
    assert!(removal.status.success(), "{removal:?}");
    poll_until("an empty list of peers", async || {
        Report::run(Path::new(&config)).await.has("peers", "skipped", "no other node").then_some(())
    })
    .await;
}
