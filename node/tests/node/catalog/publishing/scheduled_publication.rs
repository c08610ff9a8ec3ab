//! Scheduled publication of drafts.

use marquee_config::{ByteSize, PasswordCost};
use marquee_http::App;
use marquee_services::accounts::{NewAccount, create_account};
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::publishing::publish_due;
use marquee_services::messaging::follower_notifications::notify_followers;
use marquee_state::accounts::{FollowTarget, Password, PasswordHasher, Roles};
use marquee_state::catalog::Action;
use marquee_state::catalog::publication::PublicationAction;

use crate::fixtures::sales_fixture::{ORGANIZER, event_facts};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::messaging::notifications::{ReplicaFixture, create_in_catalog, parse_time_ms};

fn create_draft_action() -> Action {
    Action::create_events(vec![(None, event_facts())], true)
}

#[tokio::test]
async fn followers_are_notified_at_publication_even_of_older_performances() {
    let mut stage = ReplicaFixture::start_at("2026-06-01T12:00:00-07:00").await;
    let event = create_in_catalog(&stage.replica, create_draft_action()).await.event().unwrap();
    stage.event = event;
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    let email = "ann@example.org".parse().unwrap();
    let name = "Ann".parse().unwrap();
    let ann = NewAccount { email, name, zip: None, password: Password::new("correct horse") };
    let passwords = PasswordHasher::new(&cost, 8).unwrap();
    let replica = &stage.replica;
    let account = create_account(replica, &passwords, None, ann, Roles::default()).await.unwrap().id;
    let what = FollowTarget::Venue(replica.catalog_cache().read().hall(stage.hall).unwrap().venue);
    replica
        .submit_accounts(
            None,
            marquee_state::accounts::Command::Follow { account, what, language: "en".to_owned() },
        )
        .await
        .unwrap()
        .unwrap();
    stage.create_performance("2026-09-01T19:30:00-07:00").await;

    let writer = CatalogWriter::new(replica.clone(), ORGANIZER, true);
    let due = "2026-07-01T10:00:00-07:00";
    // The second command simulates a leader that missed the postponement and tries to publish early.
    for act in [
        PublicationAction::Schedule([event].into(), Some(parse_time_ms(due))),
        PublicationAction::PublishDue([event].into()),
    ] {
        writer.write(None, Action::Publication(act)).await.unwrap();
    }
    for (now, announced_ms, letters) in [
        ("2026-06-02T12:00:00-07:00", None, 0),
        ("2026-07-01T09:59:59-07:00", None, 0),
        (due, Some(parse_time_ms(due)), 0),
        ("2026-07-01T10:15:00-07:00", Some(parse_time_ms(due)), 1),
        ("2026-07-03T12:00:00-07:00", Some(parse_time_ms(due)), 1),
    ] {
        stage.set_time(now);
        publish_due(replica).await.unwrap();
        notify_followers(replica).await.unwrap();
        let announced = replica.catalog_cache().read().event(event).map(|event| event.announced_ms());
        assert_eq!((announced, stage.queued_recipients().len()), (announced_ms, letters), "{now}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_leader_publishes_a_draft_scheduled_under_the_old_one() {
    let mut trio = ThreeNodeCluster::open().await;
    let event = trio.town.create_in_catalog(2, create_draft_action()).await.event().unwrap();
    let at_ms = trio.town.app(1).now_ms() + 1_500;
    trio.town
        .apply_catalog_action(
            1,
            Action::Publication(PublicationAction::Schedule([event].into(), Some(at_ms))),
        )
        .await;
    trio.town.stop(1).await;
    let announced =
        |app: &App| app.replica.catalog_cache().read().event(event).map(|event| event.announced_ms());
    trio.wait_until("the event is public", |app| announced(app).is_some()).await;
    assert!(announced(trio.town.app(3)) >= Some(at_ms));
    trio.close().await;
}
