//! A request id and a trace id follow a booking through the JSON logs of two nodes.

use std::path::PathBuf;

use hyper::Method;
use marquee_mail::mock_smtp::MockSmtpServer;
use serde_json::{Value, json};

use crate::client::Client;
use crate::process::{
    create_temp_dir, decode_utf8, poll_until, reserve_address, run_with_input, serve, start_gateway,
};
use crate::venue::{TestVenue, order_body, resource_id};

const TRACE_ID: &str = "5e1f0c2d9a7b48368c41d07e92ab63f5";
const EMAIL: &str = "staff@example.org";
const PASSWORD: &str = "correct horse battery";

async fn run_successfully(arguments: &[&str], input: &str) {
    let output = run_with_input(arguments, input).await;
    assert!(output.status.success(), "{arguments:?}: {}", decode_utf8(&output.stderr));
}

/// Waits for a line of a request in one of the logs.
async fn find_line(logs: &[PathBuf], request_id: &str, message: &str) -> Value {
    poll_until(&format!("the log line {message:?} of request {request_id}"), async || {
        let text: String = logs.iter().map(|log| std::fs::read_to_string(log).unwrap() + "\n").collect();
        let mut lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.find(|line| line["request_id"] == request_id && line["fields"]["message"] == message)
    })
    .await
}

#[tokio::test]
async fn booking_at_a_non_leader_is_traced_through_both_nodes_and_its_background_work() {
    let folder = create_temp_dir();
    let smtp = MockSmtpServer::start(usize::MAX).await;
    let (_gateway, gateway) = start_gateway(folder.path());
    let addresses = [reserve_address(), reserve_address()];
    let files = [0, 1].map(|nth| {
        let address = addresses[nth];
        let data = folder.path().join(format!("data-{nth}"));
        let smtp = &smtp.url;
        // A new leader has no traces, so a busy machine must not cause an election.
        let settings = format!(
            "node.name = 'node-{nth}'\nhttp.listen = '{address}'\nnetwork.listen = '{address}'\n\
             storage.data_dir = {data:?}\nlimits.loopback_exempt = true\n\
             [logging]\nformat = 'json'\n\
             filter = 'info,marquee_booking=debug,marquee_http::pipeline::request_pipeline=debug'\n\
             [cluster.replication]\nelection_timeout = '2s'\n\
             [cluster.payments]\ngateway = 'sandbox'\nurl = '{gateway}'\n\
             [cluster.webhooks]\nreceivers = 'any'\n\
             [cluster.mail]\nfrom = 'tickets@example.com'\nservers = [{{ url = '{smtp}' }}]"
        );
        let file = data.with_extension("toml");
        std::fs::write(&file, settings).unwrap();
        file
    });
    let [first, second] = files.each_ref().map(|file| file.to_str().unwrap());
    let logs = files.each_ref().map(|file| file.with_extension("log"));
    let urls = addresses.map(|address| format!("http://{address}"));

    run_successfully(&["cluster", "init", "--name", "traced", "--config", first], "").await;
    let create = ["account", "create", "--config", first, "--email", EMAIL, "--name", "Sam"];
    let roles = ["--role", "operator", "--role", "organizer", "--password-stdin"];
    run_successfully(&[&create[..], &roles[..]].concat(), PASSWORD).await;
    let _first = serve(&files[0], &urls[0]).await;
    let staff = Client::new(&urls[0]).sign_in(EMAIL, PASSWORD).await;
    let venue = TestVenue::open(&staff).await;
    // The gateway serves as a webhook receiver. It rejects the delivery, which is logged all the same.
    let endpoint = json!({"url": format!("{gateway}/receiver"), "kinds": ["booking.paid"]});
    staff.post("/v1/webhook-endpoints", &endpoint).await.expect_status(201);
    let token = staff.post("/v1/cluster/tokens", &json!({"lifetime_seconds": 600})).await.body;
    let seed = addresses[0].to_string();
    let token = token["token"].as_str().unwrap();
    run_successfully(&["cluster", "join", &seed, "--token", token, "--config", second], "").await;
    let _second = serve(&files[1], &urls[1]).await;

    // The second node sells the venue, while the first one keeps the accounts and sends their webhooks.
    let path = format!("/v1/cluster/venues/{}/move", venue.venue);
    poll_until("the start of the move", async || {
        (staff.post(&path, &json!({"to": "n2"})).await.body["decided"] == true).then_some(())
    })
    .await;
    poll_until("the end of the move", async || {
        let status = staff.get(&path).await.body;
        (status["group"] == "g2" && status["moving_to"].is_null()).then_some(())
    })
    .await;

    let guest = Client::new(&urls[0]);
    let body = order_body(&venue.hold(&guest, 1).await, "card_ok");
    let traceparent = format!("00-{TRACE_ID}-71c3e08b5d2f94a6-01");
    let booked =
        guest.send(Method::POST, "/v1/bookings", &[("traceparent", &traceparent)], Some(&body)).await;
    let request_id = booked.headers["x-request-id"].to_str().unwrap().to_owned();
    let order = booked.expect_status(201);
    let order_id = resource_id(&order);
    assert_eq!(find_line(&logs[..1], &request_id, "answered").await["trace_id"], TRACE_ID);
    for (logs, message) in [
        (&logs[1..], "placed an order"),
        (&logs[1..], "called the gateway for a payment"),
        (&logs[..], "attempted to send an e-mail"),
        (&logs[..], "attempted to deliver a webhook"),
    ] {
        let line = find_line(logs, &request_id, message).await;
        assert_eq!(line["trace_id"], TRACE_ID, "{line}");
        assert_eq!(line["order_id"], order_id, "{line}");
        assert_eq!(line["fields"]["order"], order_id, "{line}");
        assert!(line["timestamp"].is_string() && line["level"] == "DEBUG", "{line}");
    }

    // A refund belongs to the request that caused it. That request has no `traceparent`, so it starts a trace.
    let headers = [("x-order-token", order["token"].as_str().unwrap()), ("x-request-id", "cancel-1")];
    let path = format!("/v1/bookings/{order_id}/cancellation");
    guest.send(Method::POST, &path, &headers, Some(&json!({}))).await.expect_status(200);
    let refund = find_line(&logs[1..], "cancel-1", "called the gateway for a refund").await;
    assert_eq!(refund["order_id"], order_id);
    assert_ne!(refund["trace_id"], TRACE_ID);
    assert_eq!(refund["trace_id"], find_line(&logs[..1], "cancel-1", "answered").await["trace_id"]);
}
