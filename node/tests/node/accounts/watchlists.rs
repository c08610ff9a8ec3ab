//! The watchlist and shared lists.

use marquee_ledger::EventId;
use marquee_state::accounts::event_lists::LISTS_MAX;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{PASSWORD, SalesFixture};
use crate::web::pages::{Browser, assert_page, body_text};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shared_list_is_readable_until_its_link_or_account_is_deleted() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let by = [("authorization", ann.as_str())];
    let ask = async |method, path: &str| {
        show.send(method, &format!("/v1/accounts/me/lists{path}"), &by, &Value::Null).await
    };
    let add = async |list: &str| ask("PUT", &format!("/{list}/events/{}", show.event)).await;
    for list in ["Best%20of%202027", "Watchlist%20", "watchlist"] {
        assert_eq!(add(list).await.status, 204);
    }
    let private = |name| json!({"name": name, "events": [show.event.to_string()], "shared_path": null});
    assert_eq!(ask("GET", "").await.json()["items"], json!([private("watchlist"), private("Best of 2027")]));
    add("%20").await.assert_problem(422, "invalid");
    ask("PUT", &format!("/watchlist/events/{}", EventId(1))).await.assert_problem(404, "unknown-event");

    let share = async || {
        ask("PUT", "/watchlist/link").await;
        ask("GET", "").await.json()["items"][0]["shared_path"].as_str().unwrap().to_owned()
    };
    let link = share().await;
    let mut friend = Browser::new(&show.house);
    assert_eq!(share().await, link);
    let page = friend.get(&link).await;
    assert_page(&page, 200, "Watchlist");
    assert!(body_text(&page).contains("Harbour Lights"));
    assert!(!body_text(&page).contains("Archer") && !body_text(&page).contains("Best of"));
    ask("DELETE", "/watchlist/link").await;
    let second = share().await;
    assert_eq!([friend.get(&link).await.status, friend.get(&second).await.status], [404, 200]);

    for nth in 2..LISTS_MAX {
        assert_eq!(add(&nth.to_string()).await.status, 204);
    }
    add("more").await.assert_problem(409, "lists-full");
    ask("DELETE", "/2").await;
    assert_eq!(add("more").await.status, 204);

    show.send("DELETE", "/v1/accounts/me", &by, &json!({"current_password": PASSWORD})).await;
    assert_eq!(friend.get(&second).await.status, 404);
    show.close().await;
}
