//! In-app notifications, reminders, organizer announcements, follower updates and notification preferences.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::replica::Replica;
use marquee_config::{ByteSize, PasswordCost};
use marquee_ledger::command::{
    CancellingParty, HoldRequest, Holder, OrderRequest, PaymentChoice, Secret, Selection,
};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{AccountId, EventId, OrderId, PerformanceId, Request};
use marquee_mail::MailCatcher;
use marquee_replication::Store;
use marquee_services::accounts::{NewAccount, create_account};
use marquee_services::messaging::announcements;
use marquee_services::messaging::email_delivery::{EmailComposer as _, emails_for_order};
use marquee_services::messaging::follower_notifications::notify_followers;
use marquee_services::messaging::reminders::{ReminderProgress, queue_due_reminders};
use marquee_state::accounts::{FollowTarget, Password, PasswordHasher, Role, Roles};
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, Outcome};
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::{Preferences, ReminderLeadTime};
use marquee_state::messages::{
    self, AnnouncementContent, HeldTickets, Message, MessageDraft, MessageId, MessageStatus, MessageSubject,
    order_recipients,
};
use marquee_views::messaging::emails::MessageComposer;
use serde_json::{Value, json};

use crate::accounts::email_verification::{confirm_email, sign_in_browser};
use crate::back_office::{expect_redirect, signed_in_browser};
use crate::fixtures::sales_fixture::{self, HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text, field_value};

/// An in-memory replica with a clock that the test sets, a venue in Oakland and an event.
pub(crate) struct ReplicaFixture {
    pub(crate) replica: Replica,
    now_ms: Arc<AtomicU64>,
    pub(crate) event: EventId,
    pub(crate) hall: marquee_ledger::HallId,
    _store: Store,
}

pub(crate) fn parse_time_ms(text: &str) -> u64 {
    u64::try_from(text.parse::<Timestamp>().unwrap().as_millisecond()).unwrap()
}

impl ReplicaFixture {
    pub(crate) async fn start_at(now: &str) -> Self {
        let now_ms = Arc::new(AtomicU64::new(parse_time_ms(now)));
        let clock = Arc::clone(&now_ms);
        let (replica, store) =
            Replica::in_memory_with_clock(Arc::new(move || clock.load(Ordering::Relaxed))).await;
        let facts = sales_fixture::venue_facts("Fox Theater");
        let CreatedEntity::Venue(venue) =
            create_in_catalog(&replica, Action::CreateVenue { number: None, key: None, facts }).await
        else {
            panic!()
        };
        let seat_map = Box::new(sales_fixture::default_seat_map());
        let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
        let CreatedEntity::Hall(hall) = create_in_catalog(&replica, action).await else { panic!() };
        let events = vec![(None, sales_fixture::event_facts())];
        let CreatedEntity::Event(event) = create_in_catalog(&replica, Action::CreateEvents { events }).await
        else {
            panic!()
        };
        Self { replica, now_ms, event, hall, _store: store }
    }

    pub(crate) fn set_time(&self, now: &str) {
        self.now_ms.store(parse_time_ms(now), Ordering::Relaxed);
    }

    /// Creates a performance with free tickets.
    pub(crate) async fn create_performance(&self, starts: &str) -> PerformanceId {
        let starts_at_ms = parse_time_ms(starts);
        let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
        let mut offer = PerformanceOffer {
            schedule,
            ..sales_fixture::default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, 0)
        };
        offer.prices.iter_mut().for_each(|price| price.amount = 0);
        let action = Action::CreatePerformance {
            key: None,
            event: self.event,
            event_owner: None,
            hall: self.hall,
            offer,
        };
        let CreatedEntity::Performance(id) = create_in_catalog(&self.replica, action).await else { panic!() };
        id
    }

    pub(crate) async fn apply_ledger_command(
        &self,
        command: marquee_ledger::Command,
    ) -> marquee_ledger::Outcome {
        self.replica.submit_ledger(Request { key: None, command }).await.unwrap().result.unwrap()
    }

    pub(crate) async fn book(&self, performance: PerformanceId, seat: u32, name: &str) -> OrderId {
        let secret = Secret(u128::from(seat) + 1);
        let selection = Selection::Seats(vec![(seat, 0)]);
        let hold =
            HoldRequest { performance, holder: Holder::Guest(secret.0), selection, secret, options: None };
        let held = self.apply_ledger_command(marquee_ledger::Command::Hold(hold)).await;
        let marquee_ledger::Outcome::Held(held) = held else { panic!("{held:?}") };
        let hold = held.hold;
        let buyer = Buyer {
            account: None,
            email: format!("{name}@example.org"),
            name: String::new(),
            language: "de".to_owned(),
        };
        let payment = PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: "card_ok".to_owned(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let order = OrderRequest { hold, secret, buyer, payment };
        let ordered = self.apply_ledger_command(marquee_ledger::Command::PlaceOrder(order)).await;
        let marquee_ledger::Outcome::Ordered { order, .. } = ordered else { panic!("{ordered:?}") };
        let known = self.replica.snapshot().unwrap().ledger().unwrap().order(order).unwrap().unwrap();
        assert_eq!(known.status, OrderStatus::Booked);
        order
    }

    /// Runs the reminder job and returns all recipients so far, with one entry per e-mail.
    pub(crate) async fn send_reminders(&self) -> Vec<String> {
        // Start from empty progress, as a newly elected leader would.
        queue_due_reminders(&self.replica, &mut ReminderProgress::default()).await;
        self.queued_recipients()
    }

    pub(crate) fn queued_recipients(&self) -> Vec<String> {
        let state = self.replica.snapshot().unwrap();
        let (due, _next) = state.messages().due_emails(u64::MAX, 100).unwrap();
        let mut names: Vec<String> = due
            .iter()
            .map(|message| message.recipient().to_string().split('@').next().unwrap().to_owned())
            .collect();
        names.sort();
        names
    }
}

pub(crate) async fn create_in_catalog(replica: &Replica, action: Action) -> CreatedEntity {
    let by = Actor { account: ORGANIZER, operator: true };
    match replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap() {
        Ok(Outcome::Created(created)) => created[0],
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn ticket_holders_are_reminded_once_the_day_before() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    let off = stage.create_performance("2026-06-12T23:30:00-07:00").await;
    stage.book(friday, 0, "ann").await;
    let bob = stage.book(friday, 1, "bob").await;
    stage.book(off, 0, "eve").await;
    let ground = CancellingParty::Seller;
    let cancel = marquee_ledger::Command::CancelTickets {
        order: bob,
        tickets: Vec::new(),
        ground,
        reason: String::new(),
        by: None,
    };
    stage.apply_ledger_command(cancel).await;
    let by = Actor { account: ORGANIZER, operator: true };
    let action = Action::CancelPerformance { performance: off, version: None, reason: "Storm".to_owned() };
    stage.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();

    stage.set_time("2026-06-11T18:00:00-07:00");
    stage.book(friday, 2, "late").await;
    assert_eq!(stage.send_reminders().await, Vec::<String>::new(), "more than a day remains");
    stage.set_time("2026-06-11T19:31:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann"], "recent buyers get no reminder");
    assert_eq!(stage.send_reminders().await, ["ann"]);

    // After a two-day postponement, reminders follow the new start but are not sent at night.
    let starts_at_ms = parse_time_ms("2026-06-14T19:30:00-07:00");
    let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER };
    let action = Action::Reschedule { performance: friday, version: None, schedule };
    stage.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
    stage.set_time("2026-06-12T22:00:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann"]);
    stage.set_time("2026-06-13T23:00:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann"], "no reminders at night");
    stage.set_time("2026-06-14T09:00:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann", "ann", "late"]);
    stage.set_time("2026-06-14T20:00:00-07:00");
    assert_eq!(stage.send_reminders().await, ["ann", "ann", "late"], "the performance has started");
}

#[tokio::test]
async fn reminders_for_late_performances_are_sent_before_the_night() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    for (starts, name) in [("2026-06-12T22:00:00-07:00", "ann"), ("2026-06-13T22:00:00-07:00", "bob")] {
        let late = stage.create_performance(starts).await;
        stage.book(late, 0, name).await;
    }
    for (now, count) in
        [("2026-06-11T19:59:59-07:00", 0), ("2026-06-11T20:00:40-07:00", 1), ("2026-06-12T21:00:00-07:00", 1)]
    {
        stage.set_time(now);
        assert_eq!(stage.send_reminders().await.len(), count, "{now}");
    }
}

#[tokio::test]
async fn transfer_recipient_is_notified_after_the_buyer_is_anonymized() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    let id = stage.book(friday, 0, "ann").await;
    let order = || stage.replica.snapshot().unwrap().ledger().unwrap().order(id).unwrap().unwrap();
    let person = |email: &str| Buyer {
        account: None,
        email: email.to_owned(),
        name: String::new(),
        language: String::new(),
    };
    let ticket = id.ticket(0);
    let bob = Buyer { name: "Bob".to_owned(), ..person("bob@example.org") };
    stage.apply_ledger_command(marquee_ledger::Command::TransferTicket { ticket, to: bob.clone() }).await;
    let serial = order().tickets[0].serial;
    let secret = Secret(9);
    stage
        .apply_ledger_command(marquee_ledger::Command::AcceptTicket { ticket, serial, holder: bob, secret })
        .await;
    let known = order();
    let gone = marquee_ledger::Order { buyer: person(""), ..known.clone() };
    for (order, language) in [(known, "de"), (gone, "en")] {
        let recipients = order_recipients(&order);
        let written: Vec<_> = recipients.iter().map(|who| (who.to.as_str(), &*who.language)).collect();
        assert_eq!(written, [("bob@example.org", language)]);
    }
}

#[tokio::test]
async fn performance_created_during_a_digest_appears_in_the_next() {
    let mut stage = ReplicaFixture::start_at("2026-06-01T12:00:00-07:00").await;
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let account = NewAccount {
        email: "ann@example.org".parse().unwrap(),
        name: "Ann".parse().unwrap(),
        zip: None,
        password: Password::new("correct horse"),
    };
    let passwords = PasswordHasher::new(&cost, 8).unwrap();
    let ann = create_account(&stage.replica, &passwords, None, account, Roles::default()).await.unwrap();
    let action = Action::CreateEvents { events: vec![(None, sales_fixture::event_facts())] };
    let CreatedEntity::Event(other) = create_in_catalog(&stage.replica, action).await else { panic!() };
    for event in [stage.event, other] {
        let what = FollowTarget::Event(event);
        let language = "en".to_owned();
        let follow = marquee_state::accounts::Command::Follow { account: ann.id, what, language };
        stage.replica.submit_accounts(None, follow).await.unwrap().unwrap();
    }
    stage.set_time("2026-06-02T09:00:00-07:00");
    let first = stage.create_performance("2026-07-01T19:30:00-07:00").await;
    stage.set_time("2026-06-02T10:05:00-07:00");
    stage.event = other;
    let second = stage.create_performance("2026-07-02T19:30:00-07:00").await;
    // The digest was collected at 10:00 and queued half an hour later.
    stage.set_time("2026-06-02T10:30:00-07:00");
    let draft = MessageDraft {
        id: MessageId::from_cause(&ann.email, &[b"news"]),
        to: ann.email.clone(),
        account: Some(ann.id),
        language: "en".to_owned(),
        about: MessageSubject::News { performances: vec![first] },
        performance: Some(first),
    };
    let write = messages::Command::Write { shard: ann.id.partition(), messages: vec![draft] };
    stage.replica.submit_messages(write).await.unwrap().unwrap();
    for now in ["2026-06-03T12:00:00-07:00", "2026-06-04T12:00:00-07:00"] {
        stage.set_time(now);
        notify_followers(&stage.replica).await.unwrap();
        let notified = stage.replica.snapshot().unwrap().messages().notifications(ann.id, None, 10).unwrap();
        let notified: Vec<_> = notified.into_iter().map(|notified| notified.noted.about).collect();
        let news = |performance| MessageSubject::News { performances: vec![performance] };
        assert_eq!(notified, [news(second), news(first)], "{now}");
    }
}

#[tokio::test]
async fn followers_get_at_most_one_digest_a_day() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00-07:00").await;
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let passwords = PasswordHasher::new(&cost, 8).unwrap();
    // Postal codes in Oakland and on the other side of the country.
    for (name, zip) in [("near", "94612"), ("far", "10001"), ("mute", "94612")] {
        let account = NewAccount {
            email: format!("{name}@example.org").parse().unwrap(),
            name: "Ann".parse().unwrap(),
            zip: Some(zip.parse().unwrap()),
            password: Password::new("correct horse"),
        };
        let account =
            create_account(&stage.replica, &passwords, None, account, Roles::default()).await.unwrap();
        let language = if name == "mute" { String::new() } else { "es".to_owned() };
        let what = FollowTarget::Event(stage.event);
        let follow = marquee_state::accounts::Command::Follow { account: account.id, what, language };
        stage.replica.submit_accounts(None, follow).await.unwrap().unwrap();
    }
    stage.set_time("2026-06-01T13:00:00-07:00");
    stage.create_performance("2026-07-01T19:30:00-07:00").await;
    let notified = async || {
        notify_followers(&stage.replica).await.unwrap();
        stage.queued_recipients()
    };
    assert_eq!(notified().await, Vec::<String>::new(), "the performance may not have reached every node yet");
    stage.set_time("2026-06-01T23:00:00-07:00");
    assert_eq!(notified().await, Vec::<String>::new(), "it is night at the venue");
    stage.set_time("2026-06-02T10:00:00-07:00");
    assert_eq!(notified().await, ["near"]);
    stage.create_performance("2026-07-02T19:30:00-07:00").await;
    stage.set_time("2026-06-02T12:00:00-07:00");
    assert_eq!(notified().await, ["near"], "the next digest is due tomorrow");
    stage.set_time("2026-06-03T12:00:00-07:00");
    assert_eq!(notified().await, ["near", "near"]);
    stage.set_time("2026-06-04T12:00:00-07:00");
    assert_eq!(notified().await, ["near", "near"], "there is nothing new");
}

pub(crate) async fn buy_seat(show: &SalesFixture, by: &str, seat: usize) -> Value {
    let seat = show.seat_id(seat).await;
    let by = [("authorization", by), ("prefer", "wait=30")];
    let held = show.post(&show.performance_path("holds"), &by, &json!({"seats": [seat]})).await.json();
    let body = json!({"hold_id": held["id"], "hold_token": held["token"], "payment": {"method": "card_ok"}});
    let booked = show.post("/v1/bookings", &by, &body).await;
    assert_eq!(booked.json()["status"], "booked", "{booked:?}");
    booked.json()
}

/// Waits until the account has at least `count` notifications and returns the list.
async fn wait_for_notifications(show: &SalesFixture, by: &str, count: usize) -> Value {
    let comes = async {
        loop {
            let notified = show.get("/v1/notifications", &[("authorization", by)]).await;
            assert_eq!(notified.status, 200, "{notified:?}");
            if notified.json()["items"].as_array().unwrap().len() >= count {
                return notified.json();
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), comes).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn account_lists_and_marks_its_notifications() {
    let (show, _catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let bob = show.sign_up("bob@example.com", "Bob Baker").await;
    let first = buy_seat(&show, &ann, 0).await;
    wait_for_notifications(&show, &ann, 1).await;
    buy_seat(&show, &ann, 1).await;
    let all = wait_for_notifications(&show, &ann, 2).await;
    assert_eq!((&all["unread"], &all["items"][1]["booking_id"]), (&json!(2), &first["id"]));
    assert_eq!(all["items"][0]["title"], "Your tickets: Harbour Lights");
    let by = [("authorization", &*ann), ("accept-language", "de")];
    let page = show.get("/v1/notifications?limit=1", &by).await.json();
    assert_eq!(page["items"][0]["title"], "Ihre Tickets: Harbour Lights");
    let next = format!("/v1/notifications?limit=1&cursor={}", page["next"].as_str().unwrap());
    let page = show.get(&next, &by).await.json();
    assert_eq!((&page["items"][0]["id"], &page["next"]), (&all["items"][1]["id"], &Value::Null));

    let read = json!({"up_to": all["items"][1]["id"]});
    show.post("/v1/notifications/read", &[("authorization", &bob)], &read)
        .await
        .assert_problem(404, "not-found");
    assert_eq!(show.post("/v1/notifications/read", &by, &read).await.status, 204);
    let half = wait_for_notifications(&show, &ann, 2).await;
    assert_eq!((&half["unread"], &half["items"][0]["read"]), (&json!(1), &json!(false)));
    assert_eq!(show.post("/v1/notifications/read", &by, &json!({})).await.status, 204);
    assert_eq!(wait_for_notifications(&show, &ann, 2).await["unread"], 0);
    assert_eq!(wait_for_notifications(&show, &bob, 0).await["items"], json!([]));
    show.get("/v1/notifications", &[]).await.assert_problem(401, "unauthenticated");

    // The pages show the same notifications, and the account export includes them.
    let mut browser = Browser::new(&show.house);
    browser.cookies.insert("marquee_access".to_owned(), ann.trim_start_matches("Bearer ").to_owned());
    buy_seat(&show, &ann, 2).await;
    wait_for_notifications(&show, &ann, 3).await;
    let page = browser.get("/account/notifications").await;
    assert_eq!(body_text(&page).matches("data-testid=\"notification\"").count(), 3, "{}", body_text(&page));
    assert_eq!(body_text(&page).matches("class=\"is-unread\"").count(), 1, "{}", body_text(&page));
    let latest = field_value(&page, "up_to");
    expect_redirect(&browser.submit(&page, "/account/notifications/read", &[("up_to", &latest)]).await);
    assert!(!body_text(&browser.get("/account/notifications").await).contains("is-unread"));
    expect_redirect(&browser.submit(&page, "/account/notifications/choices", &[("news", "on")]).await);
    let chosen = show.get("/v1/notifications/choices", &by).await.json();
    assert_eq!(chosen, json!({"reminders": false, "news": true, "announcements": false, "returns": false}));
    let me = show.get("/v1/accounts/me", &by).await.json();
    let id: AccountId = me["id"].as_str().unwrap().parse().unwrap();
    let announced = AnnouncementContent {
        event: EventId(1),
        performances: Vec::new(),
        text: "Doors open at 18:30.".to_owned(),
        reply_to: "ann@example.com".parse().unwrap(),
    };
    announcements::announce(&show.house.app.replica, id, 1, announced).await.unwrap().unwrap();
    let export = show.get("/v1/accounts/me/export", &by).await.json();
    assert_eq!(export["announcements"][0]["text"], "Doors open at 18:30.");
    assert_eq!(export["notifications"].as_array().unwrap().len(), 3);
    assert_eq!(export["letters"], chosen);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_recipient_gets_announcements_only_while_holding_the_ticket() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let path = format!("/v1/tickets/{}", order["tickets"][0]["id"].as_str().unwrap());
    let ada = [("x-order-token", order["token"].as_str().unwrap())];
    let to = json!({"email": "gus@example.com", "name": "Gus"});
    let offered = show.post(&format!("{path}/transfer"), &ada, &to).await.json();
    let wish = json!({"token": offered["offer"]["token"], "name": "Gus", "email": "gus@example.com"});
    let accepted = show.post(&format!("{path}/acceptance"), &[], &wish).await;
    assert!(accepted.json()["token"].is_string(), "{accepted:?}");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = json!({"text": "Bring a coat.", "reply_to": "stage@example.com"});
    assert_eq!(post_announcement(&show, &organizer, "one", &form).await.status, 202);
    for to in ["ada@example.com", "gus@example.com"] {
        wait_for_email(&catcher, to, "About your visit: Harbour Lights").await;
    }

    let composer = MessageComposer(show.house.app.clone());
    let id: OrderId = order["id"].as_str().unwrap().parse().unwrap();
    let said = |transferred| MessageSubject::Announcement {
        held: HeldTickets { order: id, transferred },
        text: "Bring a coat.".to_owned(),
        reply_to: "stage@example.com".parse().unwrap(),
        to_buyer: false,
    };
    for (to, about, is_written) in [
        ("ada@example.com", said(None), true),
        ("Gus@example.com", said(Some(0)), true),
        // A former holder, and someone who never bought a ticket.
        ("eve@example.com", said(Some(0)), false),
        ("eve@example.com", said(None), false),
        ("ada@example.com", MessageSubject::Bookings, true),
        ("gus@example.com", MessageSubject::Bookings, true),
        ("eve@example.com", MessageSubject::Bookings, false),
    ] {
        let to: marquee_state::accounts::EmailAddress = to.parse().unwrap();
        let draft = MessageDraft {
            id: MessageId::from_cause(&to, &[b"x"]),
            to,
            account: None,
            language: "en".to_owned(),
            about,
            performance: None,
        };
        let state = MessageStatus::Waiting { next_ms: 0, because: String::new() };
        let message = Message { draft, written_ms: show.house.app.now_ms(), failures: 0, state };
        let written = composer.compose(&message).await.unwrap();
        assert_eq!(written.is_some(), is_written, "{message:?}");
    }
    show.close().await;
}

async fn post_announcement(show: &SalesFixture, by: &str, key: &str, form: &Value) -> TestResponse {
    let headers = [("authorization", by), ("idempotency-key", key)];
    show.post(&show.performance_path("announcements"), &headers, form).await
}

/// Counts the e-mails to `to` that contain `words`.
fn count_emails_with(catcher: &MailCatcher, to: &str, words: &str) -> usize {
    let all = catcher.messages();
    all.iter().filter(|email| email.to == [to] && email.text.contains(words)).count()
}

#[tokio::test]
async fn the_unsubscribe_link_that_a_reply_quotes_covers_only_that_seller() {
    let (show, catcher) = start_with_mail().await;
    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = |text: &str| json!({"text": text, "reply_to": "stage@example.com"});
    assert_eq!(post_announcement(&show, &organizer, "one", &form("Use gate B.")).await.status, 202);
    let text = wait_for_email(&catcher, "ada@example.com", "About your visit: Harbour Lights").await;
    let email = catcher.messages().into_iter().find(|email| !email.unsubscribe.is_empty()).unwrap();
    assert!(!text.contains(&email.unsubscribe) && !email.html.contains(&email.unsubscribe), "{text}");

    let path = |text: &str| text[text.find("/letters/").unwrap()..].trim().to_owned();
    let quoted = path(&text);
    let platform = path(&email.unsubscribe);
    let subscribed = |page: &TestResponse| {
        ["reminders", "announcements"]
            .map(|topic| body_text(page).contains(&format!("name=\"{topic}\" value=\"on\" checked")))
    };
    let mut browser = Browser::new(&show.house);
    browser.send("POST", &platform, "choices=yes&announcements=on").await;
    let page = browser.get(&quoted).await;
    assert!(body_text(&page).contains("only to this organizer"));
    assert_eq!(subscribed(&page), [true, true], "the platform-wide preferences are hidden");
    assert_eq!(subscribed(&browser.send("POST", &quoted, "").await), [true, false]);
    let (without_seller, _seller) = quoted.split_once('~').unwrap();
    assert_eq!(browser.send("POST", without_seller, "choices=yes&reminders=on").await.status, 200);
    assert_eq!(subscribed(&browser.get(&platform).await), [false, true]);
    assert_eq!(browser.get(&format!("{without_seller}~x")).await.status, 404);

    assert_eq!(post_announcement(&show, &organizer, "two", &form("Bring a coat.")).await.status, 202);
    let app = &show.house.app;
    let id = booking["id"].as_str().unwrap().parse().unwrap();
    let order = app.selling.order_with_receipt(id).unwrap().unwrap().order;
    let mut applied = app.replica.group().watch_applied_index();
    let is_withheld = |message: &Message| matches!(message.state, MessageStatus::Unwanted { .. });
    while !emails_for_order(&app.replica, &order).await.iter().any(is_withheld) {
        assert_eq!(count_emails_with(&catcher, "ada@example.com", "Bring a coat."), 0);
        with_timeout("the second announcement", applied.changed()).await.unwrap();
    }

    let messages = emails_for_order(&app.replica, &order).await;
    let confirmation = messages.iter().find(|message| message.draft.about.topic().is_none()).unwrap();
    let composer = MessageComposer(app.clone());
    let resent = composer.compose(confirmation).await.unwrap().unwrap();
    assert!(resent.text.contains(&quoted) && resent.html.contains(&quoted), "{}", resent.text);
    browser.send("POST", &quoted, "choices=yes&reminders=on&announcements=on&returns=on").await;
    assert!(!composer.compose(confirmation).await.unwrap().unwrap().text.contains("/letters/"));
    assert_eq!(post_announcement(&show, &organizer, "three", &form("Doors open early.")).await.status, 202);
    while count_emails_with(&catcher, "ada@example.com", "Doors open early.") == 0 {
        with_timeout("the third announcement", applied.changed()).await.unwrap();
    }
    show.close().await;
}

#[tokio::test]
async fn opt_out_from_one_seller_is_shown_to_the_account_that_confirms_the_email() {
    let (show, catcher) = start_with_mail().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = json!({"text": "Use gate B.", "reply_to": "stage@example.com"});
    assert_eq!(post_announcement(&show, &organizer, "one", &form).await.status, 202);
    let text = wait_for_email(&catcher, "ada@example.com", "About your visit: Harbour Lights").await;
    let link = text[text.find("/letters/").unwrap()..].trim();
    assert_eq!(Browser::new(&show.house).send("POST", link, "").await.status, 200);

    let ada = show.sign_up("ada@example.com", "Ada").await;
    let headers = [("authorization", ada.as_str())];
    let exported =
        async || show.get("/v1/accounts/me/export", &headers).await.json()["seller_opt_outs"].clone();
    let mut browser = sign_in_browser(&show, "ada@example.com").await;
    assert_eq!(exported().await, json!([]), "anyone can sign up with another person's e-mail address");
    assert!(!body_text(&browser.get("/account/notifications").await).contains(link));

    confirm_email(&show, &catcher, "ada@example.com").await;
    let opt_outs = exported().await;
    assert_eq!(opt_outs[0]["organization_id"], link.split_once('~').unwrap().1, "{opt_outs}");
    assert_eq!(opt_outs[0]["topics"], json!(["announcements"]));
    let mut browser = sign_in_browser(&show, "ada@example.com").await;
    assert!(body_text(&browser.get("/account/notifications").await).contains(link));
    browser.send("POST", link, "choices=yes&reminders=on&announcements=on&returns=on").await;
    assert_eq!(exported().await, json!([]));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizer_announces_to_ticket_holders_who_can_unsubscribe() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    buy_seat(&show, &ann, 0).await;
    show.book(&show.hold(&[1, 2]).await, "card_ok").await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let said = "Doors open at 18:30 <b>sharp</b>.";
    let form = json!({"text": said, "reply_to": "stage@example.com"});
    post_announcement(&show, &stranger, "one", &form).await.assert_problem(403, "forbidden");
    post_announcement(&show, &ann, "one", &form).await.assert_problem(403, "forbidden");
    post_announcement(&show, &organizer, "none", &json!({"text": " "})).await.assert_problem(422, "invalid");
    let headers = json!({"text": "x", "reply_to": "a@example.com\r\nBcc: b@example.com"});
    post_announcement(&show, &organizer, "none", &headers).await.assert_problem(422, "invalid");
    for _again in 0..2 {
        assert_eq!(post_announcement(&show, &organizer, "one", &form).await.status, 202);
    }
    let subject = "About your visit: Harbour Lights";
    for to in ["ann@example.com", "ada@example.com"] {
        assert!(wait_for_email(&catcher, to, subject).await.contains(said));
    }
    let notified = wait_for_notifications(&show, &ann, 2).await;
    assert_eq!(notified["items"][0]["words"], json!([said]));
    let caught = catcher.messages();
    let to_ada =
        caught.iter().find(|email| email.to == ["ada@example.com"] && email.subject == subject).unwrap();
    assert_eq!(to_ada.reply_to, "stage@example.com");
    assert!(
        to_ada.html.contains("&#60;b&#62;sharp") || to_ada.html.contains("&lt;b&gt;sharp"),
        "{}",
        to_ada.html
    );

    // One-click unsubscribe needs no cookie or CSRF token. Merely opening the link changes nothing.
    let link = format!("/{}", to_ada.unsubscribe.splitn(4, '/').nth(3).unwrap());
    let mut browser = Browser::new(&show.house);
    let page = browser.get(&link).await;
    assert!(body_text(&page).contains("data-testid=\"stop-letters\""), "{}", body_text(&page));
    assert!(body_text(&page).contains("name=\"announcements\" value=\"on\" checked"), "{}", body_text(&page));
    let refused = browser.send("POST", &link, "List-Unsubscribe=One-Click").await;
    assert_eq!(refused.status, 200);
    assert!(
        !body_text(&refused).contains("name=\"announcements\" value=\"on\" checked"),
        "{}",
        body_text(&refused)
    );
    assert_eq!(browser.submit(&page, &link, &[("List-Unsubscribe", "One-Click")]).await.status, 200);
    assert_eq!(browser.get(&format!("{link}x")).await.status, 404);
    let second = json!({"text": "Bring a coat.", "reply_to": "stage@example.com"});
    assert_eq!(post_announcement(&show, &organizer, "two", &second).await.status, 202);
    wait_for_email(&catcher, "ann@example.com", subject).await;
    let sent = async || {
        let written =
            show.get(&show.performance_path("announcements"), &[("authorization", &organizer)]).await.json();
        written["items"][0]["recipients"].as_u64()
    };
    let comes = async {
        while sent().await.is_none() || count_emails_with(&catcher, "ann@example.com", "Bring a coat.") == 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), comes).await.unwrap();
    assert_eq!(sent().await, Some(2));
    assert_eq!(count_emails_with(&catcher, "ada@example.com", "Bring a coat."), 0);
    assert_eq!(count_emails_with(&catcher, "ada@example.com", "sharp"), 1, "each announcement is sent once");
    // The recipient subscribes again.
    browser.send("POST", &link, "choices=yes&announcements=on").await;
    assert!(body_text(&browser.get(&link).await).contains("name=\"announcements\" value=\"on\" checked"));

    let mut desk = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let path = format!("/organizer/performances/{}/announcements", show.performance);
    let form = desk.get(&path).await;
    let fields = [("text", "<i>Thanks</i>"), ("reply_to", "stage@example.com"), ("dates", "this")];
    let preview = desk.submit(&form, &path, &[&fields[..], &[("step", "preview")]].concat()).await;
    assert!(body_text(&preview).contains("Send to 2 people"), "{}", body_text(&preview));
    assert!(!body_text(&preview).contains("<i>"), "{}", body_text(&preview));
    for _again in 0..2 {
        expect_redirect(&desk.submit(&preview, &path, &[&fields[..], &[("step", "send")]].concat()).await);
    }
    wait_for_email(&catcher, "ada@example.com", subject).await;
    post_announcement(&show, &organizer, "four", &second).await.assert_problem(429, "announced-enough");
    show.close().await;
}

#[tokio::test]
async fn extra_reminders_are_each_sent_once() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    let friday = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    for (seat, name, leads) in
        [(1, "ann", &ReminderLeadTime::ALL[..]), (2, "bob", &[ReminderLeadTime::Hours]), (3, "cid", &[])]
    {
        let orders = vec![stage.book(friday, seat, name).await];
        let account = AccountId(seat.into());
        stage
            .apply_ledger_command(marquee_ledger::Command::JoinAccount {
                orders,
                email: format!("{name}@example.org"),
                account,
            })
            .await;
        let chosen = Preferences { reminders: leads.iter().copied().collect(), ..Preferences::default() };
        let change = ProfileChange::Prefer(chosen);
        stage.replica.submit_messages(messages::Command::Profile { account, change }).await.unwrap().unwrap();
    }
    for (now, written) in [
        ("05T19:29", ""),
        ("05T19:31", "ann"),
        ("06T10:00", "ann"),
        ("11T19:31", "ann ann bob cid"),
        ("12T16:29", "ann ann bob cid"),
        ("12T16:31", "ann ann ann bob bob cid"),
        ("12T17:00", "ann ann ann bob bob cid"),
    ] {
        stage.set_time(&format!("2026-06-{now}:00-07:00"));
        assert_eq!(stage.send_reminders().await.join(" "), written, "{now}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn event_announcement_covers_all_upcoming_performances() {
    let (mut show, catcher) = start_with_mail().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    show.performance = show.other_performance;
    buy_seat(&show, &show.sign_up("ann@example.com", "Ann Archer").await, 0).await;
    let form = json!({"text": "Bring a coat.", "reply_to": "stage@example.com"});
    for (by, status) in [(STRANGER, 403), (ORGANIZER, 202)] {
        let path = format!("/v1/events/{}/announcements", show.event);
        let by = show.bearer(by, &[Role::Organizer]);
        assert_eq!(show.post(&path, &[("authorization", &by)], &form).await.status, status);
    }
    for to in ["ada@example.com", "ann@example.com"] {
        assert!(
            wait_for_email(&catcher, to, "About your visit: Harbour Lights").await.contains("Bring a coat.")
        );
    }
    show.close().await;
}
