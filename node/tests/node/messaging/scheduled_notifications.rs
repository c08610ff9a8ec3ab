//! Scheduled notifications: organizer messages before and after a performance, per-event reminders and the
//! waitlist.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_cluster::replica::Replica;
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_cluster::rpc::{RpcRequest, handlers};
use marquee_ledger::command::CancellingParty;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_replication::GroupId;
use marquee_services::messaging::scheduled::{self, FanoutProgress, queue_due_messages};
use marquee_services::waitlist::notifications;
use marquee_services::waitlist::notifications::notify_due_waitlists;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::{EventDetails, Schedule};
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity};
use marquee_state::messages::{MessageAudience, ScheduledMessageSpec, WaitlistMember};
use serde_json::json;

use crate::accounts::email_verification::{confirm_email, sign_in_browser};
use crate::back_office::{expect_redirect, organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{self, ORGANIZER, STRANGER};
use crate::messaging::notifications::{ReplicaFixture, create_in_catalog, parse_time_ms};
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::organizations::teams::call_ok;
use crate::web::pages::{Browser, body_text, field_value};

/// Handles queries addressed to a group's leader by running them on the local replica.
struct LocalLeader(Replica);

impl LocalHandler for LocalLeader {
    fn is_home(&self, _group: GroupId) -> bool {
        true
    }

    fn run(&self, _group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let RpcRequest::Query(query) = request else { panic!("{request:?}") };
        async { handlers::handle_query(Some(&self.0), query).await.into() }.boxed()
    }
}

impl ReplicaFixture {
    /// Like `ReplicaFixture::start_at`, with a replica that also answers leader queries.
    async fn start_with_queries(now: &str) -> Self {
        let stage = Self::start_at(now).await;
        stage.replica.context().home_client.set_local_handler(Arc::new(LocalLeader(stage.replica.clone())));
        stage
    }

    /// Applies a catalog action as the organizer.
    async fn apply_catalog_action(&self, action: Action) {
        let by = Actor { account: ORGANIZER, operator: true };
        self.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
    }

    async fn schedule_message(
        &self,
        id: u128,
        days: i16,
        change: impl Fn(ScheduledMessageSpec) -> ScheduledMessageSpec,
    ) {
        let timed = ScheduledMessageSpec {
            event: self.event,
            performance: None,
            days,
            minute: 600,
            readers: MessageAudience::Holders,
            categories: Vec::new(),
            text: "Bring a coat.".to_owned(),
            reply_to: "stage@example.com".parse().unwrap(),
        };
        scheduled::save_scheduled_message(&self.replica, ORGANIZER, id, change(timed))
            .await
            .unwrap()
            .unwrap();
    }

    /// Advances the clock, queues the messages that are due and returns all recipients so far.
    async fn send_due_messages(&self, now: &str) -> Vec<String> {
        self.set_time(now);
        // Start from empty progress, as a newly elected leader would.
        queue_due_messages(&self.replica, &mut FanoutProgress::default()).await.unwrap();
        self.queued_recipients()
    }

    async fn reschedule(&self, performance: PerformanceId, starts: &str) {
        let starts_at_ms = parse_time_ms(starts);
        let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
        self.apply_catalog_action(Action::Reschedule { performance, version: None, schedule }).await;
    }
}

#[tokio::test]
async fn scheduled_message_is_sent_once_per_performance_and_follows_reschedules() {
    let stage = ReplicaFixture::start_with_queries("2026-06-01T12:00:00-07:00").await;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    let off = stage.create_performance("2026-06-13T19:30:00-07:00").await;
    stage.book(friday, 0, "ann").await;
    stage.book(off, 0, "eve").await;
    stage.schedule_message(1, -3, |timed| timed).await;
    assert_eq!(stage.send_due_messages("2026-06-09T09:59:00-07:00").await, Vec::<String>::new());
    let reason = "Storm".to_owned();
    stage.apply_catalog_action(Action::CancelPerformance { performance: off, version: None, reason }).await;
    for now in ["2026-06-09T10:00:00-07:00", "2026-06-09T11:00:00-07:00", "2026-06-10T12:00:00-07:00"] {
        assert_eq!(
            stage.send_due_messages(now).await,
            ["ann"],
            "sent once, and not for a cancelled performance"
        );
    }

    // The message also applies to a performance added later, which is rescheduled before the message is due.
    let later = stage.create_performance("2026-06-20T19:30:00-07:00").await;
    stage.book(later, 0, "bob").await;
    stage.reschedule(later, "2026-06-22T19:30:00-07:00").await;
    assert_eq!(stage.send_due_messages("2026-06-17T10:30:00-07:00").await, ["ann"]);
    assert_eq!(stage.send_due_messages("2026-06-19T10:30:00-07:00").await, ["ann", "bob"]);
    stage.reschedule(later, "2026-06-26T19:30:00-07:00").await;
    assert_eq!(
        stage.send_due_messages("2026-06-23T10:30:00-07:00").await,
        ["ann", "bob"],
        "a reschedule does not resend it"
    );

    // A message created after its send time is skipped. Follow-ups go out after the performance, filtered by
    // price category.
    stage.schedule_message(2, -3, |timed| timed).await;
    let of = |categories: &[&str]| categories.iter().map(|key| (*key).to_owned()).collect();
    stage.schedule_message(3, 1, |timed| ScheduledMessageSpec { categories: of(&["floor"]), ..timed }).await;
    stage.schedule_message(4, 1, |timed| ScheduledMessageSpec { categories: of(&["best"]), ..timed }).await;
    assert_eq!(stage.send_due_messages("2026-06-23T11:00:00-07:00").await.len(), 2);
    assert_eq!(stage.send_due_messages("2026-06-27T10:00:00-07:00").await, ["ann", "bob", "bob"]);
    let state = stage.replica.snapshot().unwrap();
    let sent = state.messages().scheduled_messages(ORGANIZER).unwrap();
    let sent: Vec<_> = sent.iter().map(|message| (message.id, message.dates, message.recipients)).collect();
    assert_eq!(sent, [(1, 2, 2), (2, 0, 0), (3, 1, 0), (4, 1, 1)]);
}

#[tokio::test]
async fn reminders_follow_the_events_lead_time() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    stage.book(friday, 0, "ann").await;
    let chooses = async |reminder_hours| {
        let facts = EventDetails { reminder_hours, ..sales_fixture::event_facts() };
        stage.apply_catalog_action(Action::UpdateEvent { event: stage.event, version: None, facts }).await;
    };
    chooses(Some(72)).await;
    stage.set_time("2026-06-09T19:29:00-07:00");
    assert_eq!(stage.send_reminders().await, Vec::<String>::new());
    chooses(Some(0)).await;
    stage.set_time("2026-06-09T19:31:00-07:00");
    assert_eq!(stage.send_reminders().await, Vec::<String>::new(), "zero hours disables reminders");
    chooses(Some(72)).await;
    assert_eq!(stage.send_reminders().await, ["ann"]);
    chooses(None).await;
    stage.set_time("2026-06-11T19:31:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann"], "the reminder was already sent");
}

#[tokio::test]
async fn waitlist_notifies_five_people_per_returned_seat() {
    let mut stage = ReplicaFixture::start_with_queries("2026-06-01T12:00:00Z").await;
    let venue = stage.replica.catalog_cache().read().hall(stage.hall).unwrap().venue;
    let seat_map = Box::new(SeatMap { areas: Vec::new(), ..sales_fixture::seat_map_with_rows(1) });
    let action = Action::CreateHall { venue, key: None, name: "Small".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = create_in_catalog(&stage.replica, action).await else { panic!() };
    stage.hall = hall;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    let mut orders = Vec::new();
    for seat in 0..10 {
        orders.push(stage.book(friday, seat, "owner").await);
    }
    let bought = stage.queued_recipients().len();
    // An alias does not take another person's turn.
    for name in ["a", "a+1", "b", "c", "d", "e", "f", "g", "a"] {
        let who = WaitlistMember::Guest(format!("{name}@example.org").parse().unwrap());
        notifications::join_waitlist(&stage.replica, friday, who, "de").await.unwrap().unwrap();
    }
    let mut free = BTreeSet::new();
    let mut called = async |now: &str| {
        stage.set_time(now);
        notify_due_waitlists(&stage.replica, &mut free).await.unwrap();
        stage.queued_recipients()[..].iter().filter(|name| name.len() == 1).cloned().collect::<String>()
    };
    assert_eq!((called("2026-06-02T12:00:00Z").await.as_str(), bought), ("", 0));
    let cancel = |order| marquee_ledger::Command::CancelTickets {
        order,
        tickets: Vec::new(),
        ground: CancellingParty::Seller,
        reason: String::new(),
        by: None,
    };
    stage.apply_ledger_command(cancel(orders[0])).await;
    assert_eq!(called("2026-06-02T12:01:00Z").await, "", "the seat may be taken again right away");
    for now in ["2026-06-02T12:02:00Z", "2026-06-02T12:20:00Z"] {
        assert_eq!(called(now).await, "abcde");
    }
    assert_eq!(
        called("2026-06-02T12:40:00Z").await,
        "abcdefg",
        "the seat is still free, so the next people are notified"
    );
    assert_eq!(called("2026-06-02T13:40:00Z").await, "abcdefg", "everyone has been notified");
    // The seat is sold and another is returned, which starts a new round of notifications.
    stage.book(friday, 0, "owner").await;
    assert_eq!(called("2026-06-03T12:00:00Z").await, "abcdefg");
    stage.apply_ledger_command(cancel(orders[1])).await;
    called("2026-06-03T12:01:00Z").await;
    assert_eq!(called("2026-06-03T12:02:00Z").await, "aabbccddeefg");
    called("2026-06-12T19:31:00-07:00").await;
    assert_eq!(
        stage.replica.snapshot().unwrap().messages().performances_with_waitlist(None, 9).unwrap(),
        [],
        "the waitlist is cleared after the start"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizer_schedules_messages_by_page_and_api() {
    let (show, _catcher) = start_with_mail().await;
    show.book(&show.hold(&[0, 1]).await, "card_ok").await;
    let by = |bearer: &str, key: &str| {
        [("authorization".to_owned(), bearer.to_owned()), ("idempotency-key".to_owned(), key.to_owned())]
    };
    let send = async |method: &str, bearer: &str, path: &str, body: &serde_json::Value| {
        let headers = by(bearer, "one");
        let headers = headers.each_ref().map(|(name, value)| (name.as_str(), value.as_str()));
        show.send(method, &format!("/v1/events/{}/messages{path}", show.event), &headers, body).await
    };
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let form = json!({"text": "Bring a coat.", "reply_to": "stage@example.com", "days": -1, "time": "10:00"});
    let with = |name: &str, value: serde_json::Value| {
        let mut form = form.clone();
        form[name] = value;
        form
    };
    send("POST", &stranger, "", &form).await.assert_problem(403, "forbidden");
    for (name, wrong) in [
        ("time", json!("24:00")),
        ("days", json!(61)),
        ("readers", json!("all")),
        ("categories", json!(["balcony"])),
    ] {
        send("POST", &organizer, "", &with(name, wrong)).await.assert_problem(422, "invalid");
    }
    for _again in 0..2 {
        assert_eq!(send("POST", &organizer, "", &form).await.status, 201);
    }
    let listed = async || send("GET", &organizer, "", &json!(null)).await.json()["items"].clone();
    let all = listed().await;
    assert_eq!((all.as_array().unwrap().len(), &all[0]["time"]), (1, &json!("10:00")));
    assert!(all[0]["next_at"].is_string(), "{all}");
    let path = format!("/{}", all[0]["id"].as_str().unwrap());
    let changed = send("PUT", &organizer, &path, &with("categories", json!(["best"]))).await.json();
    assert_eq!((&changed["id"], &changed["categories"]), (&all[0]["id"], &json!(["best"])));
    for (method, path) in [("PUT", path.as_str()), ("DELETE", path.as_str()), ("GET", "")] {
        send(method, &stranger, path, &form).await.assert_problem(403, "forbidden");
    }
    let announcements = format!("/v1/performances/{}/announcements", show.performance);
    show.get(&announcements, &[("authorization", &stranger)]).await.assert_problem(403, "forbidden");
    assert_eq!(send("DELETE", &organizer, &path, &json!(null)).await.status, 204);
    send("DELETE", &organizer, &path, &json!(null)).await.assert_problem(404, "not-found");

    let mut desk = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let path = format!("/organizer/events/{}/messages", show.event);
    let page = desk.get(&format!("{path}?performance={}", show.performance)).await;
    let request = field_value(&page, "request");
    let date = show.performance.to_string();
    let fields = [
        ("request", &*request),
        ("text", "<i>Thanks</i>"),
        ("reply_to", "stage@example.com"),
        ("days", "2"),
        ("side", "after"),
        ("time", "09:30"),
        ("date", &*date),
        ("readers", "buyers"),
        ("category", "best"),
        ("category", "floor"),
    ];
    for _again in 0..2 {
        expect_redirect(&desk.submit(&page, &path, &fields).await);
    }
    let page = desk.get(&path).await;
    let notified = body_text(&page);
    assert_eq!(notified.matches("data-testid=\"timed-message\"").count(), 1, "{notified}");
    assert!(
        notified.contains("2 days after, 09:30") && notified.contains("currently 1 recipient"),
        "{notified}"
    );
    assert!(notified.contains("BEST, FLOOR") && !notified.contains("<i>"), "{notified}");
    let id = listed().await[0]["id"].as_str().unwrap().to_owned();
    let change = desk.get(&format!("{path}?change={id}")).await;
    assert!(body_text(&change).contains("value=\"after\" selected"), "{}", body_text(&change));
    let wrong = desk.submit(&change, &path, &[("id", &*id), ("days", "x")]).await;
    assert_eq!(wrong.status, 422);
    expect_redirect(&desk.submit_once(&change, &path, &[("id", &*id), ("step", "delete")]).await);
    assert_eq!(listed().await, json!([]));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_sale_reminder_is_sent_when_the_sale_starts() {
    let (show, catcher) = start_with_mail().await;
    let replica = &show.house.app.replica;
    let event = format!("/events/{}", show.event);
    let sells_from = async |on_sale_from_ms| {
        let schedule = Schedule {
            on_sale_from_ms,
            ..show.house.app.selling.performance(show.performance).unwrap().schedule
        };
        let action = Action::Reschedule { performance: show.performance, version: None, schedule };
        let by = Actor { account: ORGANIZER, operator: false };
        replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
    };
    let called = async || {
        let mut free = BTreeSet::new();
        for _look in 0..2 {
            notify_due_waitlists(replica, &mut free).await.unwrap();
        }
        replica.snapshot().unwrap().messages().waitlist_progress(show.performance).unwrap().place > 0
    };
    let mut browser = Browser::new(&show.house);
    let page = format!("/performances/{}", show.performance);
    assert!(!body_text(&browser.get(&event).await).contains("Remind me"), "tickets are already on sale");

    sells_from(replica.now_ms() + 3_600_000).await;
    assert!(body_text(&browser.get(&event).await).contains(&format!("href=\"{page}#returns-heading\"")));
    let form = browser.get(&page).await;
    assert!(
        body_text(&form).contains("Remind me") && !body_text(&form).contains("Sold out"),
        "{}",
        body_text(&form)
    );
    expect_redirect(
        &browser.submit(&form, &format!("{page}/returns"), &[("email", "bob@example.com")]).await,
    );
    assert!(!called().await);

    sells_from(0).await;
    assert!(called().await);
    assert!(
        wait_for_email(&catcher, "bob@example.com", "Tickets are available: Harbour Lights")
            .await
            .contains(&page)
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reply_to_an_availability_notice_reaches_the_seller_and_quotes_only_its_link() {
    const ANN: &str = "ann@example.com";
    let (show, catcher) = start_with_mail().await;
    let replica = &show.house.app.replica;
    let seller = OrganizationId::from_owner(ORGANIZER);
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let profile = json!({"name": "Riverside", "color": "#ffff00", "contact_email": "stage@example.com"});
    call_ok(&show, &organizer, "PATCH", &format!("organizations/{seller}"), profile).await;
    let ann = show.sign_up(ANN, "Ann Archer").await;
    let headers = [("authorization", ann.as_str())];
    let account = show.get("/v1/accounts/me", &headers).await.json();
    let member = WaitlistMember::Account(account["id"].as_str().unwrap().parse().unwrap());
    let join_and_notify = async |performance: PerformanceId| {
        notifications::join_waitlist(replica, performance, member.clone(), "en").await.unwrap().unwrap();
        notify_due_waitlists(replica, &mut BTreeSet::from([performance])).await.unwrap();
    };

    join_and_notify(show.performance).await;
    let subject = "Tickets are available: Harbour Lights";
    let text = wait_for_email(&catcher, ANN, subject).await;
    let email = catcher.messages().into_iter().find(|email| email.subject == subject).unwrap();
    assert!(email.reply_to.contains("stage@example.com"), "{}", email.reply_to);
    assert!(!text.contains(&email.unsubscribe) && !email.html.contains(&email.unsubscribe), "{text}");

    let path = |text: &str| text[text.find("/letters/").unwrap()..].trim().to_owned();
    let quoted = path(&text);
    let platform = path(&email.unsubscribe);
    let subscribed = "name=\"returns\" value=\"on\" checked";
    let mut browser = Browser::new(&show.house);
    assert_eq!(browser.send("POST", &quoted, "").await.status, 200);
    assert!(!body_text(&browser.get(&quoted).await).contains(subscribed));
    assert!(body_text(&browser.get(&platform).await).contains(subscribed), "other sellers are unaffected");

    // An unconfirmed account cannot lift the opt-out, so it is removed from the seller's next list.
    let other = show.other_performance;
    join_and_notify(other).await;
    assert_eq!(replica.snapshot().unwrap().messages().waitlist_entries(other, 0, 9).unwrap(), []);

    confirm_email(&show, &catcher, ANN).await;
    let export = show.get("/v1/accounts/me/export", &headers).await.json();
    assert_eq!(export["seller_opt_outs"][0]["topics"], json!(["returns"]), "{export}");
    join_and_notify(other).await;
    assert!(body_text(&browser.get(&quoted).await).contains(subscribed));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waitlist_sends_email_until_the_user_leaves_or_unsubscribes() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let bob = json!({"email": "bob@example.com"});
    show.post(&show.performance_path("returns"), &[], &bob).await.assert_problem(409, "not-sold-out");
    let page = format!("/performances/{}", show.performance);
    let mut browser = Browser::new(&show.house);
    assert!(!body_text(&browser.get(&page).await).contains("data-testid=\"returns\""));

    let map = show.seat_map().await;
    let seats = show.hold(&(0..10).collect::<Vec<_>>()).await;
    let floor = &map["areas"][0];
    for _nth in 0..floor["free"].as_u64().unwrap() / 10 {
        let ten = json!({"areas": [{"area": floor["id"], "quantity": 10}]});
        let held = show.post(&show.performance_path("holds"), &[], &ten).await;
        assert_eq!(held.status, 201, "{held:?}");
    }
    let form = browser.get(&page).await;
    assert!(body_text(&form).contains("Join the waiting list"), "{}", body_text(&form));
    let path = format!("{page}/returns");
    assert_eq!(browser.submit(&form, &path, &[("email", "nobody")]).await.status, 422);
    let asked = expect_redirect(&browser.submit(&form, &path, &[("email", "bob@example.com")]).await);
    assert!(body_text(&browser.get(&asked).await).contains("data-testid=\"returns-asked\""));
    assert_eq!(
        show.post(&show.performance_path("returns"), &[("authorization", &ann)], &json!({})).await.status,
        202
    );
    let mut signed_in = Box::pin(sign_in_browser(&show, "ann@example.com")).await;
    assert!(body_text(&signed_in.get(&page).await).contains("data-testid=\"returns-asked\""));
    let mut organizer = organizer_browser(&show.house);
    let list_path = format!("/organizer{page}/waitlist");
    let orders = Box::pin(organizer.get(&format!("/organizer{page}/orders"))).await;
    assert!(body_text(&orders).contains(&list_path));
    let list = Box::pin(organizer.get(&list_path)).await;
    let rows: Vec<&str> = body_text(&list).split("data-testid=\"notified\"").skip(1).collect();
    assert!(rows[0].contains("bob@example.com") && rows[1].contains("ann@example.com"), "{rows:?}");

    let lets_go = async |held: serde_json::Value| {
        let hold = format!("/v1/holds/{}", held["id"].as_str().unwrap());
        let token = [("x-hold-token", held["token"].as_str().unwrap())];
        assert_eq!(show.send("DELETE", &hold, &token, &json!(null)).await.status, 204);
        let mut free = BTreeSet::new();
        for _look in 0..2 {
            notify_due_waitlists(&show.house.app.replica, &mut free).await.unwrap();
        }
    };
    lets_go(seats).await;
    let subject = "Tickets are available: Harbour Lights";
    for to in ["ann@example.com", "bob@example.com"] {
        assert!(
            wait_for_email(&catcher, to, subject).await.contains(&page),
            "the e-mail links to the seat map"
        );
    }
    let notified = show.get("/v1/notifications", &[("authorization", &ann)]).await.json();
    assert_eq!(notified["items"][0]["kind"], "returned");

    // Bob uses one-click unsubscribe, so he is skipped and removed from the waitlist. Ann leaves it
    // explicitly.
    let caught = catcher.messages();
    let to_bob = caught.iter().find(|email| email.to == ["bob@example.com"]).unwrap();
    let link = format!("/{}", to_bob.unsubscribe.splitn(4, '/').nth(3).unwrap());
    assert_eq!(browser.send("POST", &link, "List-Unsubscribe=One-Click").await.status, 200);
    let leaves = show
        .send("DELETE", &show.performance_path("returns"), &[("authorization", &ann)], &json!(null))
        .await;
    assert_eq!(leaves.status, 204);
    let line = || {
        show.house
            .app
            .replica
            .snapshot()
            .unwrap()
            .messages()
            .waitlist_entries(show.performance, 0, 9)
            .unwrap()
    };
    assert_eq!(line().len(), 1);
    let seats = show.hold(&(0..10).collect::<Vec<_>>()).await;
    notify_due_waitlists(&show.house.app.replica, &mut BTreeSet::new()).await.unwrap();
    lets_go(seats).await;
    assert_eq!(line(), []);
    assert_eq!(catcher.messages().iter().filter(|email| email.subject == subject).count(), 2);
    show.close().await;
}
