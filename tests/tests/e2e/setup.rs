//! Setting up nodes with `marquee init` and `marquee join`, encrypting an existing node, and rotating its key.

mod go_live;
mod printed_commands;
mod terminal;

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use serde_json::Value;

use crate::client::Client;
use crate::process::{
    DemoProcess, TEST_TIMEOUT, binary_path, create_temp_dir, decode_utf8, poll_until, reserve_address, run,
    serve,
};

const OPERATOR: &str = "ops@example.org";
const PASSWORD: &str = "correct horse battery";

/// The directory and the loopback ports of a node to set up.
struct NewNode {
    name: &'static str,
    root: PathBuf,
    url: String,
    cluster_address: String,
}

impl NewNode {
    fn new(folder: &Path, name: &'static str) -> Self {
        let http = reserve_address();
        let quic = reserve_address();
        Self {
            name,
            root: folder.join(name),
            url: format!("http://{http}"),
            cluster_address: quic.to_string(),
        }
    }

    fn config(&self) -> PathBuf {
        self.root.join("etc/node.toml")
    }

    /// Runs a command with `--config`, and with an operator's credentials in the environment.
    async fn run(&self, arguments: &[&str]) -> Output {
        let mut command = tokio::process::Command::new(binary_path());
        command.args(arguments).arg("--config").arg(self.config()).stdin(Stdio::null()).kill_on_drop(true);
        command.env("MARQUEE_EMAIL", OPERATOR).env("MARQUEE_PASSWORD", PASSWORD).env_remove("MARQUEE_NODE");
        tokio::time::timeout(TEST_TIMEOUT, command.output()).await.unwrap().unwrap()
    }

    /// Returns the output of `cluster settings show` once the node has this version.
    async fn wait_for_settings(&self, version: u64) -> String {
        poll_until("a version of the cluster settings", async || {
            let shown = decode_utf8(&self.run(&["cluster", "settings", "show"]).await.stdout);
            shown.contains(&format!("version {version}.")).then_some(shown)
        })
        .await
    }

    /// Runs `init` or `join`.
    async fn set_up(&self, arguments: &[&str]) -> Output {
        let data = self.root.join("data");
        let own =
            ["--name", self.name, "--data-dir", data.to_str().unwrap(), "--public-url", self.url.as_str()];
        let ports = ["--cluster-listen", self.cluster_address.as_str(), "--monitor", "127.0.0.1:0"];
        self.run(&[arguments, &own[..], &ports[..]].concat()).await
    }
}

#[track_caller]
fn expect_success(output: &Output) -> String {
    assert!(output.status.success(), "{}", decode_utf8(&output.stderr));
    decode_utf8(&output.stdout)
}

#[track_caller]
fn expect_failure(output: &Output, message: &str) {
    let errors = decode_utf8(&output.stderr);
    assert!(!output.status.success() && errors.contains(message), "{errors}");
}

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o777
}

fn is_encrypted(data: &Path) -> bool {
    fs::read(data.join("log.redb")).unwrap().starts_with(b"MARQUEE-XTS")
        && ["keys/ticket-1.key", "keys/access-1.key", "cluster/authority.pem", "cluster/node.pem"]
            .iter()
            .filter(|name| name.starts_with("keys") || data.join("cluster").exists())
            .all(|name| fs::read(data.join(name)).unwrap().starts_with(b"MARQUEE-SECRET"))
}

#[tokio::test]
async fn second_node_joins_an_initialized_node_with_one_command() {
    let folder = create_temp_dir();
    let first = NewNode::new(folder.path(), "first");
    let second = NewNode::new(folder.path(), "second");
    let init = ["init", "--operator", OPERATOR, "--region", "north"];
    // The cluster name is rejected after the key and the account were created.
    let failed = first.set_up(&[&init[..], &["--cluster-name", ""][..]].concat()).await;
    assert!(!failed.status.success() && !first.root.exists(), "{}", decode_utf8(&failed.stderr));

    assert!(expect_success(&first.set_up(&init).await).contains("marquee serve --config"));
    let written = fs::read_to_string(first.config()).unwrap();
    expect_failure(&first.set_up(&init).await, "already exists");
    assert_eq!(fs::read_to_string(first.config()).unwrap(), written);

    let secret = first.root.join("etc/mail.key");
    fs::write(&secret, "bounce password").unwrap();
    let cluster = format!(
        "[cluster.mail]\nwebhook_secret = {{ file = {secret:?} }}\n[cluster.selling]\nhold = '7m'\n\
         [cluster.regions]\nnorth.location = {{ lat = 60, lon = 0 }}\nsouth.location = {{ lat = 40, lon = 0 }}\n"
    );
    fs::write(first.config(), format!("{written}{cluster}")).unwrap();
    let _first = serve(&first.config(), &first.url).await;
    let token = poll_until("a join token", async || {
        let output = first.run(&["cluster", "token", "--json"]).await;
        serde_json::from_slice::<Value>(&output.stdout).ok()
    })
    .await;

    let join = ["join", token["address"].as_str().unwrap(), "--token", token["token"].as_str().unwrap()];
    // A rejected node leaves no files and does not spend the token.
    expect_failure(&second.set_up(&[&join[..], &["--region", "west"][..]].concat()).await, "node.region");
    assert!(!second.root.exists());
    expect_success(
        &second.set_up(&[&join[..], &["--region", "south", "--city", "Madrid"][..]].concat()).await,
    );
    assert!(fs::read_to_string(second.config()).unwrap().contains("location = { lat = 40."));
    assert!(!fs::read_to_string(second.config()).unwrap().contains("[cluster."));
    assert!(!second.root.join("etc/node.files").exists());
    assert!(fs::read(second.root.join("data/cluster/settings.bin")).unwrap().starts_with(b"MARQUEE-SECRET"));
    expect_failure(&second.run(&["cluster", "status"]).await, "no node is running");

    let _second = serve(&second.config(), &second.url).await;
    poll_until("both nodes in the second node's list", async || {
        let nodes = decode_utf8(&second.run(&["cluster", "nodes"]).await.stdout);
        (nodes.contains("first") && nodes.contains("second")).then_some(())
    })
    .await;
    let operator = Client::new(&second.url).sign_in(OPERATOR, PASSWORD).await;
    operator.get("/v1/cluster").await.expect_status(200);
    let shown = second.wait_for_settings(1).await;
    for line in ["hold = \"7m\"", "webhook_secret = \"<secret>\"", "cluster.repair.enabled = true"] {
        assert!(shown.contains(line), "{shown}");
    }
    let unset = ["cluster", "settings", "set", "--unset", "cluster.regions.south"];
    expect_failure(&first.run(&unset).await, "on n2 (second), node.region");
    for root in [&first.root, &second.root] {
        assert!(is_encrypted(&root.join("data")));
        assert_eq!((mode(&root.join("etc/storage.key")), mode(&root.join("data"))), (0o600, 0o700));
    }
}

#[tokio::test]
async fn cluster_settings_survive_file_edits_key_changes_and_a_restore() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let next_steps = expect_success(&node.set_up(&["init", "--operator", OPERATOR]).await);
    assert!(next_steps.contains("marquee gateway --node http"), "{next_steps}");
    let written = fs::read_to_string(node.config()).unwrap();
    let edit = |limit: u16| {
        fs::write(
            node.config(),
            format!("{written}[cluster.selling]\nhold = '7m'\nticket_limit = {limit}\n"),
        )
        .unwrap();
    };
    let [data, archive, key, backup] =
        ["data", "archive", "archive.key", "backup"].map(|name| node.root.join(name));
    let backup = backup.to_str().unwrap();
    let digits = "5e".repeat(32);
    fs::write(&key, &digits).unwrap();
    fs::create_dir(&archive).unwrap();
    edit(3);
    let running = serve(&node.config(), &node.url).await;
    node.wait_for_settings(1).await;
    let location = format!("cluster.archive.location={}", archive.display());
    let key_file = format!("cluster.archive.key_file={}", key.display());
    let set = ["cluster", "settings", "set", "cluster.selling.hold=8m", location.as_str(), key_file.as_str()];
    expect_failure(&node.run(&set[..5]).await, "also requires a key_file");
    expect_success(&node.run(&set).await);
    fs::remove_file(&key).unwrap();
    poll_until("an archive that only the replicated key opens", async || {
        node.run(&["backup", "verify"]).await.status.success().then_some(())
    })
    .await;
    running.terminate().unwrap();

    // The edited limit applies, and the outdated hold time does not.
    let check = |shown: &str, lines: [&str; 2]| {
        assert!(lines.into_iter().all(|line| shown.contains(line)) && !shown.contains(&digits), "{shown}");
    };
    edit(4);
    expect_success(&node.run(&["keys", "rotate", "storage"]).await);
    let running = serve(&node.config(), &node.url).await;
    check(&node.wait_for_settings(3).await, ["hold = \"8m\"", "ticket_limit = 4"]);
    expect_success(&node.run(&["cluster", "settings", "diff"]).await);
    expect_success(&node.run(&["backup", "--to", backup]).await);
    running.kill();

    // The procedure for a stolen node replaces the key that encrypts the settings.
    fs::remove_dir_all(&data).unwrap();
    expect_success(&node.run(&["restore", "--replace-cluster", "--from", backup]).await);
    fs::remove_file(data.join("keys/requests.key")).unwrap();
    let running = serve(&node.config(), &node.url).await;
    check(&node.wait_for_settings(4).await, ["hold = \"8m\"", "key_file = \"<secret>\""]);
    running.kill();

    fs::remove_dir_all(&data).unwrap();
    expect_success(
        &node.run(&["restore", "--replace-cluster", "--from", backup, "--settings-from-file"]).await,
    );
    let _running = serve(&node.config(), &node.url).await;
    let shown = node.wait_for_settings(4).await;
    assert!(shown.contains("hold = \"7m\"") && !shown.contains("archive"), "{shown}");
    assert!(!fs::read_to_string(node.config().with_extension("log")).unwrap().contains(&digits));
}

#[tokio::test]
async fn unencrypted_node_warns_and_can_be_converted() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "old");
    let data = node.root.join("data");
    let key = node.root.join("etc/storage.key");
    let config = node.config();
    fs::create_dir_all(node.root.join("etc")).unwrap();
    let demo = DemoProcess::start(&data).await;
    let account = demo.startup_info()["accounts"][0].clone();
    demo.stop().await;
    let plain = format!("http.listen = {:?}\nstorage.data_dir = {data:?}\n", node.url);
    let warnings =
        || fs::read_to_string(config.with_extension("log")).unwrap().matches("not encrypted at rest").count();
    let encrypt = ["storage", "encrypt", "--config", config.to_str().unwrap()];

    fs::write(&config, &plain).unwrap();
    let running = serve(&config, &node.url).await;
    assert_eq!(warnings(), 1);
    expect_failure(&run(&encrypt).await, "names no storage key");
    fs::write(&config, format!("{plain}storage.encryption = {{ key_file = {key:?} }}\n")).unwrap();
    expect_failure(&run(&encrypt).await, "in use");
    running.kill();

    expect_success(&run(&encrypt).await);
    expect_success(&run(&["storage", "compact", "--config", config.to_str().unwrap()]).await);
    assert!(is_encrypted(&data) && mode(&key) == 0o600);
    let _running = serve(&config, &node.url).await;
    assert_eq!(warnings(), 1, "the second start adds no warning");
    let email = account["email"].as_str().unwrap();
    let password = account["password"].as_str().unwrap();
    Client::new(&node.url).sign_in(email, password).await;
}

/// Lists the entries at or below `path` that belong to root.
fn owned_by_root(path: &Path) -> Vec<PathBuf> {
    let found = path.symlink_metadata().unwrap();
    let mut paths = Vec::from_iter((found.uid() == 0).then(|| path.to_owned()));
    if found.is_dir() {
        paths.extend(fs::read_dir(path).unwrap().flat_map(|entry| owned_by_root(&entry.unwrap().path())));
    }
    paths
}

#[tokio::test]
#[ignore = "needs root"]
async fn files_that_root_generates_belong_to_the_nodes_user() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let [data, backups, dkim_key, storage_key, private] =
        ["data", "backups", "etc/dkim.pem", "etc/storage.key", "private"].map(|name| node.root.join(name));
    let create_for_node = |directory: &Path| {
        fs::create_dir_all(directory).unwrap();
        chown(directory, Some(65_534), Some(65_534)).unwrap();
    };
    let run_as_root = async |arguments: &[&str], generated: &Path| {
        expect_success(&node.run(arguments).await);
        let left = [owned_by_root(generated), owned_by_root(&data)].concat();
        assert!(left.is_empty(), "{arguments:?}: {left:?}");
    };
    create_for_node(&data);
    create_for_node(&backups);
    expect_success(&node.set_up(&["init", "--operator", OPERATOR]).await);
    let mail = format!(
        "\n[cluster.mail]\nfrom = 'tickets@example.org'\ndkim = {{ selector = 's1', key = {{ file = {dkim_key:?} }} }}\n"
    );
    let configuration = fs::read_to_string(node.config()).unwrap();
    fs::write(node.config(), format!("{configuration}{mail}")).unwrap();
    run_as_root(&["mail", "key", "--ed25519"], &dkim_key).await;
    fs::write(node.config(), configuration).unwrap();

    fs::create_dir(&private).unwrap();
    create_for_node(&data.join("spare"));
    symlink(&private, data.join("spare/link")).unwrap();
    run_as_root(&["keys", "rotate", "storage"], &storage_key).await;
    let [shared, kept] = [&backups, &private].map(|parent| parent.join("monday").display().to_string());
    run_as_root(&["backup", "--to", &shared], &backups).await;
    run_as_root(&["backup", "--to", &kept], &data).await;
    for path in [private.join("monday"), private.join("monday.key"), private, node.config()] {
        assert_eq!(path.metadata().unwrap().uid(), 0, "{}", path.display());
    }

    fs::remove_dir_all(&data).unwrap();
    create_for_node(&data);
    fs::write(data.join("notes"), "root's own").unwrap();
    expect_success(&node.run(&["restore", "--from", &kept]).await);
    assert_eq!(owned_by_root(&data), [data.join("notes")]);
}

#[tokio::test]
async fn storage_key_is_rotated_after_an_interruption() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    expect_success(&node.set_up(&["init", "--operator", OPERATOR]).await);
    let [data, key, new_key] =
        ["data", "etc/storage.key", "etc/storage.key.new"].map(|name| node.root.join(name));
    let old_text = fs::read(&key).unwrap();
    let rotate = ["keys", "rotate", "storage"];

    // A file in place of the image cache stops the rotation after the log and the key files.
    fs::write(data.join("picture-cache"), "").unwrap();
    expect_failure(&node.run(&rotate).await, "run the same command again");
    expect_failure(&node.run(&["serve"]).await, "storage key does not match");
    let new_text = fs::read(&new_key).unwrap();
    fs::remove_file(&new_key).unwrap();
    expect_failure(&node.run(&rotate).await, "storage key does not match");
    assert!(!new_key.exists(), "no third key is generated");
    fs::write(&new_key, &new_text).unwrap();
    fs::remove_file(data.join("picture-cache")).unwrap();

    expect_success(&node.run(&rotate).await);
    assert!(fs::read(&key).unwrap() == new_text && is_encrypted(&data) && !new_key.exists());
    let mut files = fs::read_dir(node.root.join("etc")).unwrap();
    assert!(files.any(|file| fs::read(file.unwrap().path()).is_ok_and(|text| text == old_text)));
    let _running = serve(&node.config(), &node.url).await;
    expect_failure(&node.run(&rotate).await, "in use");
    poll_until("a command that signs its own token", async || {
        node.run(&["cluster", "nodes"]).await.status.success().then_some(())
    })
    .await;
    // Without the storage key, the command gets its token from the running node.
    fs::remove_file(&key).unwrap();
    expect_success(&node.run(&["cluster", "nodes"]).await);
}
