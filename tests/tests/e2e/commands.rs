//! The command-line interface.

use std::path::Path;

use serde_json::Value;

use crate::process::{DemoProcess, create_temp_dir, decode_utf8, run, run_with_input};
use crate::venue::{TestVenue, order_body, resource_id};

#[tokio::test]
async fn help_covers_every_command() {
    let help = run(&["--help"]).await;
    let words = decode_utf8(&help.stdout);
    assert!(help.status.success());
    for command in ["demo", "serve", "import", "ledger", "account", "completions"] {
        assert!(words.contains(command), "{command} is not in\n{words}");
        let own = run(&[command, "--help"]).await;
        assert!(own.status.success() && own.stdout.len() > 100, "{command}: {}", decode_utf8(&own.stdout));
    }
    let example = decode_utf8(&run(&["demo", "--help"]).await.stdout);
    assert!(example.contains("marquee demo --"), "the help must include an example: {example}");
}

#[tokio::test]
async fn usage_errors_print_a_message_and_exit_with_2() {
    for arguments in [&["sell"][..], &["serve"], &["demo", "--listen", "somewhere"], &[]] {
        let output = run(arguments).await;
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert!(!output.stderr.is_empty(), "{arguments:?}");
    }
}

#[tokio::test]
async fn completions_are_generated_for_the_named_shell() {
    let bash = run(&["completions", "bash"]).await;
    assert!(
        bash.status.success() && decode_utf8(&bash.stdout).contains("complete -F"),
        "{}",
        decode_utf8(&bash.stdout)
    );
}

#[tokio::test]
async fn settings_errors_name_file_line_and_key() {
    let folder = create_temp_dir();
    let file = folder.path().join("node.toml");
    let name = file.to_str().unwrap();
    let cases = [
        ("[http]\nlisten = \"localhost\"\n", "node.toml:2:10: http.listen: "),
        ("[limits]\n\nbodyy = \"1MiB\"\n", "node.toml:3:1: limits.bodyy: "),
        ("[cluster.selling]\nhold = \"5s\"\n", "node.toml:2:8: cluster.selling.hold: "),
        ("[http\n", "node.toml:1:"),
    ];
    for (settings, expected) in cases {
        std::fs::write(&file, settings).unwrap();
        let output = run(&["serve", "--config", name]).await;
        let words = decode_utf8(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{words}");
        assert!(words.contains(expected), "{expected:?} is not in {words}");
    }
    let output = run(&["serve", "--config", "/nowhere/node.toml"]).await;
    let words = decode_utf8(&output.stderr);
    assert!(output.status.code() == Some(2) && words.contains("/nowhere/node.toml"), "{words}");
}

#[tokio::test]
async fn missing_data_directory_is_not_created() {
    let folder = create_temp_dir();
    let data = folder.path().join("mistyped");
    let output = run(&["ledger", "verify", "--data", data.to_str().unwrap()]).await;
    assert_eq!(output.status.code(), Some(2), "{}", decode_utf8(&output.stderr));
    assert!(decode_utf8(&output.stderr).contains("mistyped"));
    assert!(!data.exists());
}

#[tokio::test]
async fn demo_prints_urls_and_logins_and_an_account_can_be_added() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let demo = DemoProcess::start(&data).await;
    let reported = demo.startup_info();
    assert!(reported["gateway"].as_str().unwrap().starts_with("http://127.0.0.1:"), "{reported}");
    assert!(reported["nodes"][0]["pid"].as_u64().is_some(), "{reported}");
    for role in ["customer", "organizer", "support", "operator"] {
        let roles = demo.signed_in(role).await.get("/v1/accounts/me").await.expect_status(200);
        let has_it = roles["roles"].as_array().unwrap().iter().any(|has| has == role);
        assert!(has_it, "{role}: {roles}");
    }
    demo.stop().await;

    let arguments = ["account", "create", "--data", data.to_str().unwrap(), "--email", "olga@example.org"];
    let more = ["--name", "Olga", "--role", "operator", "--password-stdin", "--json"];
    let output = run_with_input(&[&arguments[..], &more[..]].concat(), "a long enough secret\n").await;
    assert!(output.status.success(), "{}", decode_utf8(&output.stderr));
    let made: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(made["email"], "olga@example.org");
    let demo = DemoProcess::start(&data).await;
    let olga = demo.guest().sign_in("olga@example.org", "a long enough secret").await;
    assert_eq!(olga.get("/v1/accounts/me").await.expect_status(200)["id"], made["id"]);
    demo.stop().await;
}

#[tokio::test]
async fn local_cli_authenticates_with_the_nodes_keys() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let demo = DemoProcess::start(&data).await;
    let settings = |data: &Path| format!("[storage]\ndata_dir = {:?}\n", data.to_str().unwrap());
    let file = folder.path().join("node.toml");
    let ask = async || {
        let status =
            ["cluster", "status", "--json", "--node", demo.url(), "--config", file.to_str().unwrap()];
        run(&status).await
    };
    std::fs::write(&file, settings(&data)).unwrap();
    let asked = ask().await;
    assert!(asked.status.success(), "{}", decode_utf8(&asked.stderr));
    assert_eq!(serde_json::from_slice::<Value>(&asked.stdout).unwrap()["healthy"], true);

    let elsewhere = folder.path().join("mistyped");
    std::fs::write(&file, settings(&elsewhere)).unwrap();
    let refused = ask().await;
    assert_eq!(refused.status.code(), Some(2));
    assert!(
        decode_utf8(&refused.stderr).contains("has no keys") && !elsewhere.exists(),
        "{}",
        decode_utf8(&refused.stderr)
    );

    // A starting node creates the directory before its keys.
    let keys = elsewhere.join("keys");
    std::fs::create_dir_all(&keys).unwrap();
    let early = ask().await;
    assert!(decode_utf8(&early.stderr).contains("has no keys"), "{early:?}");
    assert_eq!(keys.read_dir().unwrap().count(), 0, "only the node generates keys");
    demo.stop().await;
}

#[tokio::test]
async fn api_documentation_is_served() {
    let folder = create_temp_dir();
    let demo = DemoProcess::start(&folder.path().join("data")).await;
    let guest = demo.guest();
    let document = guest.get("/openapi.json").await.expect_status(200);
    assert!(document["openapi"].as_str().unwrap().starts_with("3.1"), "{}", document["openapi"]);
    let paths = document["paths"].as_object().unwrap();
    for path in ["/v1/bookings", "/v1/performances/{id}/holds", "/v1/performances/{id}/seats", "/v1/events"] {
        assert!(paths.contains_key(path), "{path} is not described");
    }
    assert_eq!(guest.get("/docs").await.status, 200);
    assert_eq!(guest.get("/health").await.status, 204);
    demo.stop().await;
}

#[tokio::test]
async fn node_does_not_start_with_invalid_settings_or_missing_keys() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let file = folder.path().join("node.toml");
    DemoProcess::start(&data).await.stop().await;
    std::fs::remove_dir_all(data.join("keys")).unwrap();
    let whole = format!("http.listen = '127.0.0.1:0'\nstorage.data_dir = {data:?}");
    for (settings, more, reported) in [
        ("", &["--check"][..], "is empty"),
        ("logging.filter = 'inf0=='", &["--check"], "logging.filter"),
        (&whole, &[], "ticket"),
        (&whole, &[], "ticket"),
    ] {
        std::fs::write(&file, settings).unwrap();
        let ended = run(&[&["serve", "--config", file.to_str().unwrap()], more].concat()).await;
        let words = decode_utf8(&ended.stderr);
        assert!(!ended.status.success() && words.lines().last().unwrap().contains(reported), "{words}");
    }
}

#[tokio::test]
async fn operator_lists_and_reconciles_payments() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let file = folder.path().join("node.toml");
    let demo = DemoProcess::start(&data).await;
    std::fs::write(&file, format!("storage.data_dir = {data:?}")).unwrap();
    let stage = TestVenue::open(&demo.signed_in("organizer").await).await;
    let guest = demo.guest();
    let paid = order_body(&stage.hold(&guest, 1).await, "card_ok");
    let paid = resource_id(
        &guest
            .send(hyper::Method::POST, "/v1/bookings", &[("prefer", "wait=30")], Some(&paid))
            .await
            .expect_status(201),
    );
    let waits = resource_id(
        &guest.post("/v1/bookings", &order_body(&stage.hold(&guest, 1).await, "hosted")).await.body,
    );
    for (command, is_listed) in
        [(&["list"][..], true), (&["list", "--stuck"], false), (&["reconcile"], false)]
    {
        let ran =
            run(&[&["payments"], command, &["--node", demo.url(), "--config", file.to_str().unwrap()]]
                .concat())
            .await;
        let words = decode_utf8(&ran.stdout) + &decode_utf8(&ran.stderr);
        assert!(ran.status.success() && !words.contains(&paid), "{command:?}: {words}");
        assert_eq!(words.contains(&waits), is_listed, "{command:?}: {words}");
    }
    demo.stop().await;
}
