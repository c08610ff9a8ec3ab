//! Holds and the live seat stream.

use marquee_api::holds::seats::geometry_version;
use marquee_config::{Limits, Settings};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::fixtures::sales_fixture::{BUYER, HoldTerms, STRANGER, SalesFixture};
use crate::fixtures::test_node::{build_request, with_json_body as with_json};

#[tokio::test]
async fn holds_take_specific_seats_best_available_or_areas() {
    let show = SalesFixture::open().await;
    let one = show.seat_id(3).await;
    let two = show.seat_id(4).await;
    let wish = json!({"seats": [one, {"id": two, "concession": "child"}]});
    let held = show.post(&show.performance_path("holds"), &[], &wish).await;
    assert_eq!((held.status.as_u16(), &held.header("location")[..14]), (201, "/v1/holds/hld_"));
    let held = held.json();
    assert_eq!(held["total"], json!({"amount": 6_500, "currency": "USD"}));
    let seat = &held["seats"][1];
    assert_eq!(
        (&seat["row"], &seat["number"], &seat["concession"], &seat["price_category"]),
        (&json!("A"), &json!("5"), &json!("child"), &json!("best"))
    );

    let best = json!({"best_available": {"quantity": 3, "section": "Stalls", "price_category": "best"}});
    let best = show.post(&show.performance_path("holds"), &[], &best).await.json();
    let rows: Vec<_> = best["seats"].as_array().unwrap().iter().map(|seat| seat["row"].clone()).collect();
    assert_eq!(rows, ["A", "A", "A"]);

    let area = show.seat_map().await["areas"][0]["id"].clone();
    let floor = json!({"areas": [{"area": area, "quantity": 4}]});
    let floor = show.post(&show.performance_path("holds"), &[], &floor).await.json();
    assert_eq!((floor["areas"].as_array().unwrap().len(), &floor["total"]["amount"]), (4, &json!(6_000)));
    assert_eq!(show.seat_statuses().await, ("hhhhhfffff".to_owned(), 96));
    show.close().await;
}

#[tokio::test]
async fn one_of_two_competing_holds_wins_and_the_other_learns_the_taken_seat() {
    let show = SalesFixture::open().await;
    let seats = [show.seat_id(0).await, show.seat_id(1).await, show.seat_id(2).await];
    let first = json!({"seats": seats[..2]});
    let second = json!({"seats": seats[1..]});
    let path = show.performance_path("holds");
    let (first, second) = tokio::join!(show.post(&path, &[], &first), show.post(&path, &[], &second));
    let (won, lost) = if first.status == 201 { (first, second) } else { (second, first) };
    assert_eq!(won.status, 201);
    assert_eq!(lost.assert_problem(409, "seats-taken")["seats"], json!([seats[1]]));
    assert_eq!(show.seat_statuses().await.0.matches('h').count(), 2);
    show.close().await;
}

#[tokio::test]
async fn a_hold_is_for_its_token_or_its_account_only() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0]).await;
    let path = format!("/v1/holds/{}", hold["id"].as_str().unwrap());
    let token = hold["token"].as_str().unwrap();
    let stranger = show.bearer(STRANGER, &[]);
    show.get(&path, &[]).await.assert_problem(401, "hold-token-needed");
    show.get(&path, &[("x-hold-token", "AAAAAAAAAAAAAAAAAAAAAA")]).await.assert_problem(410, "hold-lapsed");
    show.get(&path, &[("authorization", &stranger)]).await.assert_problem(410, "hold-lapsed");
    let delete =
        show.send("DELETE", &path, &[("x-hold-token", "AAAAAAAAAAAAAAAAAAAAAA")], &json!(null)).await;
    delete.assert_problem(410, "hold-lapsed");
    assert_eq!(show.seat_statuses().await.0, "hfffffffff");
    assert_eq!(show.get(&path, &[("x-hold-token", token)]).await.json()["seats"], hold["seats"]);
    let released = show.send("DELETE", &path, &[("x-hold-token", token)], &json!(null)).await;
    assert_eq!(released.status, 204);
    assert_eq!(show.seat_statuses().await.0, "ffffffffff");

    // An account needs no token for its own holds.
    let buyer = show.bearer(BUYER, &[]);
    let wish = json!({"seats": [show.seat_id(1).await]});
    let own = show.post(&show.performance_path("holds"), &[("authorization", &buyer)], &wish).await.json();
    let path = format!("/v1/holds/{}", own["id"].as_str().unwrap());
    assert_eq!(show.get(&path, &[("authorization", &buyer)]).await.status, 200);
    show.get(&path, &[("authorization", &stranger)]).await.assert_problem(410, "hold-lapsed");
    assert_eq!(show.send("DELETE", &path, &[("authorization", &buyer)], &json!(null)).await.status, 204);
    show.close().await;
}

#[tokio::test]
async fn hold_can_be_extended_once() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0]).await;
    let path = format!("/v1/holds/{}/extension", hold["id"].as_str().unwrap());
    let headers = [("x-hold-token", hold["token"].as_str().unwrap())];
    let longer = show.post(&path, &headers, &json!(null)).await;
    assert_eq!(longer.status, 200);
    assert!(longer.json()["expires_at"].as_str() > hold["expires_at"].as_str());
    show.post(&path, &headers, &json!(null)).await.assert_problem(409, "not-extendable");
    show.close().await;
}

#[tokio::test]
async fn expired_hold_frees_its_seats_and_watchers_see_it() {
    let show =
        SalesFixture::open_with(HoldTerms { hold_ms: 3_000, ticket_limit: 0 }, Settings::default()).await;
    let mut watch = show.watch_seats(None).await;
    let (seq, name, data) = watch.next().await.unwrap();
    assert_eq!(
        (name.as_str(), &data["seats"], &data["areas"]),
        ("snapshot", &json!("ffffffffff"), &json!([100]))
    );
    assert_eq!(data["seq"], seq);
    let hold = show.hold(&[7]).await;
    watch.wait_for_status(7, "h").await;
    watch.wait_for_status(7, "f").await;
    let headers = [("x-hold-token", hold["token"].as_str().unwrap())];
    show.get(&format!("/v1/holds/{}", hold["id"].as_str().unwrap()), &headers)
        .await
        .assert_problem(410, "hold-lapsed");
    show.book(&hold, "card_ok").await.assert_problem(410, "hold-lapsed");
    show.close().await;
}

#[tokio::test]
async fn seat_stream_resumes_and_ends_on_shutdown() {
    let show = SalesFixture::open().await;
    let mut watch = show.watch_seats(None).await;
    let (start, _name, _data) = watch.next().await.unwrap();
    show.hold(&[0]).await;
    watch.wait_for_status(0, "h").await;
    show.hold(&[1]).await;
    watch.wait_for_status(1, "h").await;
    drop(watch);
    let mut back = show.watch_seats(Some(start)).await;
    let (_id, name, data) = back.next().await.unwrap();
    assert_eq!((name.as_str(), &data["seats"]), ("seats", &json!([[0, "h"]])));
    back.wait_for_status(1, "h").await;
    // A stream that cannot resume from the given id starts with a snapshot.
    let mut ahead = show.watch_seats(Some(1_000_000)).await;
    let (_id, name, data) = ahead.next().await.unwrap();
    assert_eq!((name.as_str(), &data["seats"].as_str().unwrap()[..2]), ("snapshot", "ff"));
    ahead.wait_for_status(1, "h").await;
    show.house.app.stopping.cancel();
    while back.next().await.is_some() {}
    show.close().await;
}

#[tokio::test]
async fn geometry_and_status_add_up_to_the_seat_map() {
    let show = SalesFixture::open().await;
    let get = async |rest: &str| show.get(&show.performance_path(&format!("seats/{rest}")), &[]).await;
    assert_eq!(get("status").await.json()["packed_seats"], "AAAA");
    show.hold(&[1]).await;
    let response = get("status").await;
    assert_eq!(response.header("cache-control"), "public, max-age=0, s-maxage=1");
    let status = response.json();
    let mut map = show.seat_map().await;
    let version = status["geometry_version"].as_str().unwrap();
    let expected = json!({
        "seq": map["seq"], "geometry_version": version, "seat_count": 10, "packed_seats": "BAAA", "areas": [100],
    });
    assert_eq!(status, expected);

    let geometry = get(&format!("geometry?version={version}")).await;
    assert_eq!(geometry.header("cache-control"), "public, max-age=31536000, immutable");
    map["geometry_version"] = json!(version);
    map.as_object_mut().unwrap().retain(|field, _| field != "seq" && field != "performance_id");
    for (list, field) in [("seats", "status"), ("areas", "free")] {
        for item in map[list].as_array_mut().unwrap() {
            item.as_object_mut().unwrap().remove(field);
        }
    }
    assert_eq!(geometry.json(), map);

    // Other prices give another version, whose URL must not cache this geometry.
    let mut repriced = (*show.house.app.selling.performance(show.performance).unwrap()).clone();
    std::sync::Arc::make_mut(&mut repriced.sale).prices[0].amount += 1;
    let other = geometry_version(&repriced);
    assert_eq!(get(&format!("geometry?version={other}")).await.header("cache-control"), "no-cache");
    let stream = get(&format!("stream?geometry_version={other}")).await;
    assert!(String::from_utf8_lossy(&stream.body).contains("event: reset"));
    show.close().await;
}

#[tokio::test]
async fn total_number_of_streams_is_limited() {
    let limits = Limits { streams: 1, ..Limits::default() };
    let settings = Settings { limits, ..Settings::default() };
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let mut watch = show.watch_seats(None).await;
    assert!(watch.next().await.is_some());
    show.get(&show.performance_path("seats/stream"), &[]).await.assert_problem(503, "overloaded");
    show.close().await;
}

#[tokio::test]
async fn streams_per_ip_address_are_limited() {
    let limits = Limits { streams_per_address: 1, ..Limits::default() };
    let mut settings = Settings { limits, ..Settings::default() };
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let path = show.performance_path("seats/stream");
    let watch = async |address: &str| {
        let mut stream = TcpStream::connect(show.house.address).await.unwrap();
        let head = format!("GET {path} HTTP/1.1\r\nhost: x\r\nx-forwarded-for: {address}\r\n\r\n");
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut answer = [0; 12];
        stream.read_exact(&mut answer).await.unwrap();
        (String::from_utf8_lossy(&answer).into_owned(), stream)
    };
    let (first, _watching) = watch("203.0.113.9").await;
    let (other, _watching_too) = watch("203.0.113.10").await;
    assert_eq!((first.as_str(), other.as_str()), ("HTTP/1.1 200", "HTTP/1.1 200"));
    let second = show.get(&path, &[("x-forwarded-for", "203.0.113.9")]).await;
    assert_eq!(second.assert_problem(429, "rate-limited")["limit"], "live seat maps");
    show.close().await;
}

#[tokio::test]
async fn short_idempotency_keys_are_scoped_to_the_client() {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let wish = json!({"best_available": {"quantity": 1}});
    let hold = async |key: &str, address: &str| {
        let headers = [("idempotency-key", key), ("x-forwarded-for", address)];
        show.post(&show.performance_path("holds"), &headers, &wish).await.json()["id"].clone()
    };
    let ours = hold("1", "203.0.113.9").await;
    let theirs = hold("1", "203.0.113.10").await;
    assert!(ours.is_string() && theirs.is_string() && ours != theirs);
    assert_eq!(hold("1", "203.0.113.9").await, ours);
    // A long key also works from another IP address, so a client can retry after changing networks.
    let key = "0b0e7b0c-6f5e-4f0e-9a52-5b1f5d0f6a11";
    assert_eq!(hold(key, "203.0.113.9").await, hold(key, "203.0.113.10").await);
    show.close().await;
}

#[tokio::test]
async fn retry_gets_the_same_hold_and_token() {
    let show = SalesFixture::open().await;
    let wish = json!({"seats": [show.seat_id(0).await]});
    let key = [("idempotency-key", "one")];
    let first = show.post(&show.performance_path("holds"), &key, &wish).await;
    let again = show.post(&show.performance_path("holds"), &key, &wish).await;
    assert_eq!((again.status, again.json()), (first.status, first.json()));
    let other = json!({"seats": [show.seat_id(1).await]});
    show.post(&show.performance_path("holds"), &key, &other).await.assert_problem(422, "key-reused");
    assert_eq!(show.seat_statuses().await.0, "hfffffffff");
    show.close().await;
}

#[tokio::test]
async fn invalid_holds_are_rejected_and_change_nothing() {
    let show = SalesFixture::open().await;
    let seat = show.seat_id(0).await;
    let map = show.seat_map().await;
    let area = map["areas"][0]["id"].as_str().unwrap().to_owned();
    let other = show.get(&format!("/v1/performances/{}/seats", show.other_performance), &[]).await.json();
    let foreign_seat = &other["seats"][0]["id"];
    let foreign_area = &other["areas"][0]["id"];
    let best = |quantity: i64| json!({"best_available": {"quantity": quantity}});
    let cases = [
        (json!({}), 422, "invalid"),
        (json!({"seats": [seat], "areas": [{"area": area, "quantity": 1}]}), 422, "invalid"),
        (json!({"seats": "all"}), 422, "invalid-body"),
        (json!({"seats": [7]}), 422, "invalid-body"),
        (json!({"seats": [{"id": seat, "row": "A"}]}), 422, "invalid-body"),
        (json!({"seats": [seat], "quantity": 1}), 422, "invalid-body"),
        (json!({"seats": []}), 422, "empty-selection"),
        (json!({"seats": [seat, seat]}), 422, "empty-selection"),
        (json!({"seats": vec![&seat; 51]}), 422, "too-many-places"),
        (json!({"seats": [foreign_seat]}), 422, "unknown-seat"),
        (json!({"seats": [area]}), 422, "unknown-seat"),
        (json!({"seats": [format!("{seat}0000")]}), 422, "unknown-seat"),
        (json!({"seats": [{"id": seat, "concession": "dog"}]}), 422, "unknown-price"),
        (best(0), 422, "empty-selection"),
        (best(1_000_000_000), 422, "too-many-places"),
        (best(-1), 422, "invalid-body"),
        (best(6), 409, "none-side-by-side"),
        (json!({"best_available": {"quantity": 1, "section": "Roof"}}), 422, "unknown-section"),
        (json!({"best_available": {"quantity": 1, "price_category": "x"}}), 422, "unknown-price"),
        (json!({"best_available": {"quantity": 2, "concessions": ["adult"]}}), 422, "invalid"),
        (json!({"areas": [{"area": foreign_area, "quantity": 1}]}), 422, "unknown-area"),
        (json!({"areas": [{"area": area, "quantity": 0}]}), 422, "empty-selection"),
        (json!({"areas": [{"area": area, "quantity": 1_000_000_000u64}]}), 422, "too-many-places"),
        (
            json!({"areas": [{"area": area, "quantity": u64::MAX}, {"area": area, "quantity": 2}]}),
            422,
            "too-many-places",
        ),
        (json!({"areas": [{"area": area, "quantity": 1, "concession": "child"}]}), 422, "unknown-price"),
    ];
    for (wish, status, code) in cases {
        let refused = show.post(&show.performance_path("holds"), &[], &wish).await;
        assert_eq!(refused.assert_problem(status, code)["code"], code, "{wish}");
    }
    let path = show.performance_path("holds");
    let malformed = show.house.send(with_json(build_request("POST", &path), "{\"seats\": [")).await;
    malformed.assert_problem(400, "malformed-json");
    let large = format!("{{\"seats\": [\"{}\"]}}", "x".repeat(10 << 20));
    show.house
        .send(with_json(build_request("POST", &path), &large))
        .await
        .assert_problem(413, "body-too-large");
    let form = build_request("POST", &path).header("content-type", "text/plain");
    show.house.send(form.body("x".into()).unwrap()).await.assert_problem(415, "unsupported-media-type");
    for unknown in ["prf_00000000000000000000000000", "prf_x", "1"] {
        let path = format!("/v1/performances/{unknown}");
        show.post(&format!("{path}/holds"), &[], &best(1)).await.assert_problem(404, "unknown-performance");
        show.get(&format!("{path}/seats"), &[]).await.assert_problem(404, "unknown-performance");
        show.get(&format!("{path}/seats/stream"), &[]).await.assert_problem(404, "unknown-performance");
    }
    assert_eq!(show.seat_map().await["seq"], map["seq"], "nothing changed");
    show.close().await;
}

#[tokio::test]
async fn unchanged_seat_map_is_not_resent() {
    let show = SalesFixture::open().await;
    let first = show.get(&show.performance_path("seats"), &[]).await;
    let tag = first.header("etag").to_owned();
    let unchanged = show.get(&show.performance_path("seats"), &[("if-none-match", &tag)]).await;
    assert_eq!((unchanged.status.as_u16(), unchanged.body.len()), (304, 0));
    let packed = show.get(&show.performance_path("seats"), &[("accept-encoding", "gzip")]).await;
    assert_eq!((packed.header("content-encoding"), packed.header("etag")), ("gzip", &*tag));
    assert!(packed.body.len() < first.body.len());
    show.hold(&[0]).await;
    let changed = show.get(&show.performance_path("seats"), &[("if-none-match", &tag)]).await;
    assert_eq!(changed.status, 200);
    let summary = show.get(&format!("/v1/events/{}/seats", show.event), &[]).await.json();
    let free: Vec<_> = summary["items"].as_array().unwrap().iter().map(|item| item["free"].clone()).collect();
    assert_eq!(free, [109, 110]);
    assert_eq!(summary["items"][0]["from_price"]["amount"], 1_500);
    show.get(&format!("/v1/movies/{}/seats", show.event), &[]).await.assert_problem(404, "unknown-event");
    show.close().await;
}
