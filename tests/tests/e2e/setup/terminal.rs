//! From nothing to live with the answers to the commands' questions, and without editing a file.

use std::fs;
use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::process::{Output, Stdio};

use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::{NewNode, OPERATOR, PASSWORD, expect_failure, expect_success};
use crate::client::Client;
use crate::process::{TEST_TIMEOUT, binary_path, create_temp_dir, poll_until, serve};
use crate::venue::{TestVenue, order_body};

/// Runs a command in a pseudoterminal, where standard output also has the questions.
async fn run_on_terminal(node: &NewNode, arguments: &str, answers: &str) -> Output {
    let line = format!("'{}' {arguments} --config '{}'", binary_path().display(), node.config().display());
    let mut child = Command::new("script")
        .args(["--quiet", "--return", "--command", line.as_str(), "/dev/null"])
        .env("MARQUEE_PASSWORD", PASSWORD)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut keyboard = child.stdin.take().unwrap();
    keyboard.write_all(answers.as_bytes()).await.unwrap();
    let output = tokio::time::timeout(TEST_TIMEOUT, child.wait_with_output()).await.unwrap().unwrap();
    assert!(output.status.success(), "{output:?}");
    output
}

#[tokio::test]
async fn answers_on_a_terminal_lead_from_nothing_to_live() {
    let folder = create_temp_dir();
    let node = NewNode::new(folder.path(), "node");
    let data = node.root.join("data");
    let data = data.to_str().unwrap();
    expect_failure(&node.run(&["init", "--data-dir", data]).await, "--public-url is required");
    let init =
        format!("init --data-dir '{data}' --cluster-listen {} --monitor 127.0.0.1:0", node.cluster_address);
    let answers = format!("not a URL\n{}\nXqzzyville\nParis\n{OPERATOR}\n", node.url);
    let asked = expect_success(&run_on_terminal(&node, &init, &answers).await);
    assert!(asked.contains("48.14,11.58") && asked.contains("/cluster/setup"), "{asked}");
    let written = fs::read_to_string(node.config()).unwrap();
    assert!(written.contains("location = { lat = 48."), "{written}");

    let running = serve(&node.config(), &node.url).await;
    node.wait_for_settings(1).await;
    let guest = Client::new(&node.url);
    let venue = TestVenue::open_with_price(&guest.sign_in(OPERATOR, PASSWORD).await, 0).await;
    guest.post("/v1/bookings", &order_body(&venue.hold(&guest, 2).await, "hosted")).await.expect_status(201);
    // Going live builds the SMTP client, which needs no response from this server.
    let smtp = TcpListener::bind("127.0.0.1:0").unwrap();
    let servers = format!("cluster.mail.servers=[{{ url = 'smtp://{}' }}]", smtp.local_addr().unwrap());
    let set = ["cluster", "settings", "set", "cluster.mail.from=tickets@example.org", servers.as_str()];
    expect_success(&node.run(&set).await);
    node.wait_for_settings(2).await;
    expect_failure(&node.run(&["go-live"]).await, "the node is running. Stop it");
    running.terminate().unwrap();

    let go_live = "go-live --without-archive";
    let declined = expect_success(&run_on_terminal(&node, go_live, "no\nno\n").await);
    assert!(declined.contains("Free orders: 1") && declined.contains("Nothing was changed"), "{declined}");
    let confirmed = expect_success(&run_on_terminal(&node, go_live, "no\nyes\n").await);
    assert!(confirmed.contains("Backed up") && confirmed.contains(": 1 order,"), "{confirmed}");
    assert_eq!(fs::read_to_string(node.config()).unwrap(), written);

    // Start the node as systemd does.
    let socket_path = folder.path().join("notify");
    let socket = UnixDatagram::bind(&socket_path).unwrap();
    socket.set_nonblocking(true).unwrap();
    let mut service = Command::new(binary_path());
    service.arg("serve").arg("--config").arg(node.config()).env("NOTIFY_SOCKET", &socket_path);
    let _running = service.stderr(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    let mut message = [0_u8; 16];
    let length = poll_until("the notification", async || socket.recv(&mut message).ok()).await;
    assert_eq!(&message[..length], b"READY=1");
    let guest = Client::new(&node.url);
    assert_eq!(venue.count_seats(&guest, "booked").await, 0);

    node.wait_for_settings(3).await;
    // A further change starts from the directory's settings, so they must have the answer too.
    expect_success(&node.run(&["cluster", "settings", "set", "cluster.selling.hold=8m"]).await);
    let shown = node.wait_for_settings(4).await;
    assert!(shown.contains("gateway = \"none\""), "{shown}");
}
