//! Reviews and follows over real sockets.

use marquee_ledger::EventId;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::{Action, ActionRequest, Actor, Outcome};
use serde_json::{Value, json};

use crate::accounts::email_verification::sign_in_browser;
use crate::checkout::page::assert_shows;
use crate::decisions::stale_forms::save_from_tabs;
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, assert_page, body_text};

const HOUR_MS: u64 = 3_600_000;

async fn put(show: &SalesFixture, path: &str, by: &str, body: &Value) -> TestResponse {
    show.send("PUT", path, &[("authorization", by)], body).await
}

async fn delete(show: &SalesFixture, path: &str, by: &str, body: &Value) -> TestResponse {
    show.send("DELETE", path, &[("authorization", by)], body).await
}

async fn buy_a_seat(show: &SalesFixture, seat: usize, by: &str) {
    let seat = show.seat_id(seat).await;
    let by = [("authorization", by), ("prefer", "wait=30")];
    let held = show.post(&show.performance_path("holds"), &by, &json!({"seats": [seat]})).await.json();
    let body = json!({"hold_id": held["id"], "hold_token": held["token"], "payment": {"method": "card_ok"}});
    let booked = show.post("/v1/bookings", &by, &body).await;
    assert_eq!(booked.json()["status"], "booked", "{booked:?}");
}

/// Moves the performance's start this many hours into the past.
pub(crate) async fn move_start_to_past(show: &SalesFixture, hours: u64) {
    let starts_at_ms = show.house.app.now_ms() - hours * HOUR_MS;
    let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
    let action = Action::Reschedule { performance: show.performance, version: None, schedule };
    let command = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
    let done = show.house.app.replica.submit_catalog(None, command).await.unwrap();
    assert!(matches!(done, Ok(Outcome::Updated { .. })), "{done:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_past_attendees_can_review_an_event() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let bob = show.sign_up("bob@example.com", "Bob Baker").await;
    buy_a_seat(&show, 0, &ann).await;
    let reviews = format!("/v1/events/{}/reviews", show.event);
    let mine = format!("{reviews}/mine");
    let good = json!({"stars": 5, "text": "Grand <b>evening</b>"});

    // Reviewing requires a ticket for a performance that is over.
    put(&show, &mine, &ann, &good).await.assert_problem(403, "no-ticket");
    move_start_to_past(&show, 4).await;
    put(&show, &mine, &bob, &good).await.assert_problem(403, "no-ticket");
    show.send("PUT", &mine, &[], &good).await.assert_problem(401, "unauthenticated");
    for (body, status, code) in [
        (json!({"stars": 6}), 422, "invalid"),
        (json!({"stars": 0}), 422, "invalid"),
        (json!({"stars": 4, "text": "x".repeat(2_001)}), 422, "invalid"),
        (json!({"stars": 4, "txt": ""}), 422, "invalid-body"),
    ] {
        put(&show, &mine, &ann, &body).await.assert_problem(status, code);
    }
    let unknown = format!("/v1/events/{}/reviews/mine", EventId(1));
    put(&show, &unknown, &ann, &good).await.assert_problem(404, "unknown-event");
    show.get(&mine, &[("authorization", &ann)]).await.assert_problem(404, "unknown-review");

    let written = put(&show, &mine, &ann, &good).await.json();
    assert_eq!(
        (&written["number"], &written["author"], &written["stars"]),
        (&json!(1), &json!("Ann A."), &json!(5))
    );
    let anew =
        put(&show, &mine, &ann, &json!({"stars": 4, "text": "\u{202e}Go\u{0}od\u{200b}"})).await.json();
    assert_eq!((&anew["number"], &anew["text"]), (&json!(1), &json!("Good")));
    let listed = show.get(&reviews, &[]).await.json();
    assert_eq!(listed["rating"]["counts"], json!([0, 0, 0, 1, 0]));
    assert_eq!(listed["items"].as_array().unwrap().len(), 1);
    let event = show.get(&format!("/v1/events/{}", show.event), &[]).await.json();
    assert_eq!((&event["rating"]["mean"], &event["rating"]["count"]), (&json!(4.0), &json!(1)));

    assert_eq!(delete(&show, &mine, &ann, &Value::Null).await.status, 204);
    assert_eq!(show.get(&reviews, &[]).await.json()["rating"]["count"], 0);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizers_answer_reviews_and_support_hides_them() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    buy_a_seat(&show, 0, &ann).await;
    move_start_to_past(&show, 4).await;
    let reviews = format!("/v1/events/{}/reviews", show.event);
    put(&show, &format!("{reviews}/mine"), &ann, &json!({"stars": 1, "text": "Cold"})).await;

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let other = show.bearer(STRANGER, &[Role::Organizer]);
    let support = show.bearer(STRANGER, &[Role::Support]);
    let answer = format!("{reviews}/1/answer");
    let hidden = format!("{reviews}/1/hidden");
    let words = json!({"text": "We mended the heating."});
    put(&show, &answer, &other, &words).await.assert_problem(403, "forbidden");
    put(&show, &answer, &organizer, &json!({"text": " "})).await.assert_problem(422, "invalid");
    put(&show, &format!("{reviews}/9/answer"), &organizer, &words)
        .await
        .assert_problem(404, "unknown-review");
    let answered = put(&show, &answer, &organizer, &words).await.json();
    assert_eq!(answered["answer"]["text"], "We mended the heating.");

    let because = json!({"because": "insults"});
    put(&show, &hidden, &organizer, &because).await.assert_problem(403, "forbidden");
    assert_eq!(put(&show, &hidden, &support, &because).await.json()["hidden_because"], "insults");
    let public = show.get(&reviews, &[]).await;
    assert_eq!((&public.json()["items"], &public.json()["rating"]["count"]), (&json!([]), &json!(0)));
    let seen = show.get(&reviews, &[("authorization", &support)]).await;
    assert_eq!(seen.json()["items"][0]["hidden_because"], "insults");
    assert!(!seen.header("cache-control").contains("public"), "{seen:?}");
    let own = show.get(&format!("{reviews}/mine"), &[("authorization", &ann)]).await.json();
    assert_eq!(own["hidden_because"], "insults");
    assert_eq!(delete(&show, &hidden, &support, &Value::Null).await.status, 204);
    assert_eq!(show.get(&reviews, &[]).await.json()["items"][0]["stars"], 1);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn review_form_keeps_its_input() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    show.sign_up("bob@example.com", "Bob Baker").await;
    buy_a_seat(&show, 0, &ann).await;
    move_start_to_past(&show, 4).await;
    let event = format!("/events/{}", show.event);
    let review = format!("{event}/review");
    let mut ann = Browser::new(&show.house);
    let mut bob = Browser::new(&show.house);
    for (browser, email) in [(&mut ann, "ann@example.com"), (&mut bob, "bob@example.com")] {
        let form = browser.get("/sign-in").await;
        browser.submit(&form, "/sign-in", &[("email", email), ("password", PASSWORD), ("then", "/")]).await;
    }

    // Errors appear at their fields, and the form keeps its input.
    let page = ann.get(&event).await;
    assert!(body_text(&page).contains("Were you there?") && !body_text(&page).contains(" checked"));
    let unrated = ann.submit(&page, &review, &[("text", "Grand <b>evening</b>")]).await;
    assert_page(&unrated, 422, "Harbour Lights");
    for part in [
        "data-testid=\"review-form\" open",
        "stars-fault",
        ">Grand &#60;b&#62;evening&#60;/b&#62;</textarea>",
    ] {
        assert!(body_text(&unrated).contains(part), "{part}: {}", body_text(&unrated));
    }
    let long = "long ".repeat(500);
    let long = ann.submit(&unrated, &review, &[("stars", "4"), ("text", &long)]).await;
    assert_page(&long, 422, "Harbour Lights");
    for part in
        ["Use at most 2,000 characters; you have 2,499.", "value=\"4\" required checked", ">long long"]
    {
        assert!(body_text(&long).contains(part), "{part}: {}", body_text(&long));
    }
    assert!(!body_text(&long).contains("stars-fault"));
    let page = bob.get(&event).await;
    let stranger = bob.submit(&page, &review, &[("stars", "1"), ("text", "Cold")]).await;
    assert_page(&stranger, 403, "Harbour Lights");
    assert!(
        body_text(&stranger).contains("data-code=\"no-ticket\"")
            && body_text(&stranger).contains(">Cold</textarea>")
    );

    // A saved review is prefilled for editing.
    let written = ann.submit(&long, &review, &[("stars", "4"), ("text", "Grand")]).await;
    assert_eq!(written.header("location"), format!("{event}#reviews"));
    let page = ann.get(&event).await;
    for part in ["Edit your review", "value=\"4\" required checked", ">Grand</textarea>"] {
        assert!(body_text(&page).contains(part), "{part}: {}", body_text(&page));
    }
    ann.submit(&page, &review, &[("stars", "5"), ("text", "Grander")]).await;
    let listed = show.get(&format!("/v1/events/{}/reviews", show.event), &[]).await.json();
    assert_eq!((&listed["items"][0]["stars"], &listed["items"][0]["text"]), (&json!(5), &json!("Grander")));
    assert_eq!(listed["items"].as_array().unwrap().len(), 1);
    let nobody = Browser::new(&show.house).get(&event).await;
    assert!(!body_text(&nobody).contains("review-form") && body_text(&nobody).contains("Grander"));
    Box::pin(save_from_tabs(&mut ann, &format!("{event} | stars=3 | stars=2 | text=Fine"))).await.unwrap();
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_account_leaves_no_review() {
    for uses_page in [false, true] {
        let show = SalesFixture::without_webhooks().await;
        let ann = show.sign_up("ann@example.com", "Ann Archer").await;
        buy_a_seat(&show, 0, &ann).await;
        move_start_to_past(&show, 4).await;
        let reviews = format!("/v1/events/{}/reviews", show.event);
        put(&show, &format!("{reviews}/mine"), &ann, &json!({"stars": 3})).await;
        let mut changes = show.house.app.replica.context().spread.changes();
        if uses_page {
            let mut browser = sign_in_browser(&show, "ann@example.com").await;
            let page = browser.get("/account").await;
            let gone =
                browser.submit_once(&page, "/account/deletion", &[("current_password", PASSWORD)]).await;
            assert_eq!(gone.header("location"), "/account-deleted?retained=");
            assert_shows(&page, 200, &["their seats will go on sale"]);
            assert_shows(&browser.get("/account-deleted?retained=").await, 200, &["kept for you go on sale"]);
        } else {
            let gone = delete(&show, "/v1/accounts/me", &ann, &json!({"current_password": PASSWORD})).await;
            assert_eq!(gone.status, 204);
        }
        let removed = async {
            while show.house.app.replica.catalog_cache().read().rating(show.event).count() > 0 {
                changes.changed().await.unwrap();
            }
        };
        tokio::time::timeout(std::time::Duration::from_secs(30), removed).await.unwrap();
        assert_eq!(show.get(&reviews, &[]).await.json()["items"], json!([]));
        show.close().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_venues_and_performers_are_followed() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let follow = |what: &str| format!("/v1/accounts/me/follows/{what}");
    let event = follow(&format!("event/{}", show.event));
    for path in [&event, &follow("performer/Beyonc%C3%A9"), &follow("performer/BEYONCE"), &event] {
        assert_eq!(put(&show, path, &ann, &Value::Null).await.status, 204);
    }
    let listed = show.get("/v1/accounts/me/follows", &[("authorization", &ann)]).await.json();
    let names: Vec<_> = listed["items"].as_array().unwrap().iter().map(|item| &item["name"]).collect();
    assert_eq!(names, ["Harbour Lights", "Beyoncé"]);

    put(&show, &follow(&format!("event/{}", EventId(1))), &ann, &Value::Null)
        .await
        .assert_problem(404, "unknown-event");
    put(&show, &follow("venue/nonsense"), &ann, &Value::Null).await.assert_problem(404, "unknown-venue");
    put(&show, &follow("city/Oakland"), &ann, &Value::Null).await.assert_problem(404, "not-found");
    put(&show, &follow("performer/%20"), &ann, &Value::Null).await.assert_problem(422, "invalid");
    let mut browser = sign_in_browser(&show, "ann@example.com").await;
    let page = browser.get("/account").await;
    let unknown = EventId(1).to_string();
    for (kind, id) in [("event", unknown.as_str()), ("venue", "nonsense"), ("city", "Oakland")] {
        let fields = [("kind", kind), ("id", id), ("follow", "on")];
        assert_eq!(browser.submit(&page, "/account/following", &fields).await.status, 404, "{kind}");
    }
    show.send("PUT", &event, &[], &Value::Null).await.assert_problem(401, "unauthenticated");
    assert_eq!(delete(&show, &event, &ann, &Value::Null).await.status, 204);
    let left = show.get("/v1/accounts/me/follows", &[("authorization", &ann)]).await.json();
    assert_eq!(left["items"].as_array().unwrap().len(), 1);
    show.close().await;
}
