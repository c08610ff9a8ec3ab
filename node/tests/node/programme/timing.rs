//! Scheduled publication of drafts.

use marquee_config::{ByteSize, PasswordCost};
use marquee_node::accounts::service::NewAccount;
use marquee_node::accounts::{self, Followed, Password, Passwords, Roles, create_account};
use marquee_node::catalog::Action;
use marquee_node::catalog::programme::Act;
use marquee_node::catalog::service::Writer;
use marquee_node::http::App;
use marquee_node::news::tell_news;
use marquee_services::publishing::publish_due;

use crate::notifying::{Stage, at, create};
use crate::show::{ORGANIZER, event_facts};
use crate::trio::Trio;

fn draft() -> Action {
    Action::create_events(vec![(None, event_facts())], true)
}

#[tokio::test]
async fn followers_are_notified_at_publication_even_of_older_performances() {
    let mut stage = Stage::at("2026-06-01T12:00:00-07:00").await;
    let event = create(&stage.replica, draft()).await.event().unwrap();
    stage.event = event;
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let (email, name) = ("ann@example.org".parse().unwrap(), "Ann".parse().unwrap());
    let ann = NewAccount { email, name, zip: None, password: Password::new("correct horse") };
    let (passwords, replica) = (Passwords::new(&cost, 8).unwrap(), &stage.replica);
    let account = create_account(replica, &passwords, None, ann, Roles::default()).await.unwrap().id;
    let what = Followed::Venue(replica.catalog_copy().read().hall(stage.hall).unwrap().venue);
    replica
        .accounts(None, accounts::Command::Follow { account, what, language: "en".to_owned() })
        .await
        .unwrap()
        .unwrap();
    stage.performance("2026-09-01T19:30:00-07:00").await;

    let (writer, due) = (Writer::new(replica.clone(), ORGANIZER, true), "2026-07-01T10:00:00-07:00");
    // The second command simulates a leader that missed the postponement and tries to publish early.
    for act in [Act::Schedule([event].into(), Some(at(due))), Act::PublishDue([event].into())] {
        writer.write(None, Action::Programme(act)).await.unwrap();
    }
    for (now, announced_ms, letters) in [
        ("2026-06-02T12:00:00-07:00", None, 0),
        ("2026-07-01T09:59:59-07:00", None, 0),
        (due, Some(at(due)), 0),
        ("2026-07-01T10:15:00-07:00", Some(at(due)), 1),
        ("2026-07-03T12:00:00-07:00", Some(at(due)), 1),
    ] {
        stage.set(now);
        publish_due(replica).await.unwrap();
        tell_news(replica).await.unwrap();
        let announced = replica.catalog_copy().read().event(event).map(|event| event.announced_ms());
        assert_eq!((announced, stage.written().len()), (announced_ms, letters), "{now}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_leader_publishes_a_draft_scheduled_under_the_old_one() {
    let mut trio = Trio::open().await;
    let event = trio.town.create(2, draft()).await.event().unwrap();
    let at_ms = trio.town.app(1).now_ms() + 1_500;
    trio.change(1, Action::Programme(Act::Schedule([event].into(), Some(at_ms)))).await;
    trio.town.stop(1).await;
    let announced =
        |app: &App| app.replica.catalog_copy().read().event(event).map(|event| event.announced_ms());
    trio.until("the event is public", |app| announced(app).is_some()).await;
    assert!(announced(trio.town.app(3)) >= Some(at_ms));
    trio.close().await;
}
