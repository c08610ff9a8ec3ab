//! Graceful shutdown finishes in-flight requests.

use hyper::Method;
use serde_json::json;

use crate::process::{DemoProcess, create_temp_dir, poll_until};
use crate::venue::TestVenue;

#[tokio::test]
async fn a_purchase_in_flight_is_finished_before_the_process_ends() {
    let folder = create_temp_dir();
    let data = folder.path().join("data");
    let demo = DemoProcess::start(&data).await;
    let stage = TestVenue::open(&demo.signed_in("organizer").await).await;
    let customer = demo.signed_in("customer").await;
    let hold = stage.hold(&customer, 2).await;
    let body =
        json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_slow"}});
    let path = format!("/v1/holds/{}", hold["id"].as_str().unwrap());
    let buyer = customer.clone();
    let purchase = tokio::spawn(async move {
        let headers = [("prefer", "wait=20")];
        buyer.send(Method::POST, "/v1/bookings", &headers, Some(&body)).await
    });
    let order = poll_until("the order", async || {
        let seen = customer.get(&path).await.expect_status(200);
        seen["order_id"].as_str().map(str::to_owned)
    })
    .await;
    demo.terminate();
    let booked = purchase.await.unwrap().expect_status(201);
    assert_eq!((&booked["id"], &booked["status"]), (&json!(order), &json!("booked")), "{booked}");
    demo.wait_for_exit().await;

    let demo = DemoProcess::start(&data).await;
    let customer = demo.signed_in("customer").await;
    let seen = customer.get(&format!("/v1/bookings/{order}")).await.expect_status(200);
    assert_eq!(seen["status"], "booked", "{seen}");
    assert_eq!(stage.count_seats(&customer, "booked").await, 2);
    demo.stop().await;
}
