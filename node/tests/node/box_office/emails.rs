//! E-mails and payments of venues whose leader has no provider settings.

use marquee_cluster::replica::Failure;
use marquee_config::{Mail, MailServer, Payments};
use marquee_http::App;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::{OrderId, OrganizationId};
use marquee_mail::MailCatcher;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::{
    Command, DeliveryFeedback, MessageDraft, MessageId, MessageStatus, MessageSubject,
};
use marquee_state::organizations::{MemberRole, OrganizationStatus};
use marquee_state::partition::Partition;
use serde_json::json;

use super::branches::operator_client;
use super::credentials::join;
use super::{best_seats_sale, till_path};
use crate::messaging::transactional_email::wait_for_email;
use crate::recovery::venue_takeover::BoxOfficeCluster;

/// Restarts the full nodes with an SMTP server, and the box office with neither that nor a gateway.
pub(crate) async fn enable_email(cluster: &mut BoxOfficeCluster) -> MailCatcher {
    let catcher = MailCatcher::start().await.unwrap();
    let nodes = &mut cluster.trio.town;
    for node in [3, 2, 1] {
        nodes.stop(node).await;
    }
    for node in [1, 2] {
        let servers = vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }];
        nodes.settings_mut(node).cluster.mail =
            Mail { from: "tickets@example.com".to_owned(), servers, ..Mail::default() };
        nodes.start(node).await;
    }
    nodes.settings_mut(3).cluster.payments = Payments::default();
    nodes.start(3).await;
    nodes.wait_until_formed().await;
    for group in 1..=3 {
        nodes.wait_for_leader(group, group).await;
    }
    let has_email = |app: &App| app.outbox.providers().sends_email;
    nodes.wait_until("the box office knows that the cluster sends e-mail", 3, has_email).await;
    catcher
}

#[tokio::test(flavor = "multi_thread")]
async fn office_without_provider_settings_charges_and_emails_its_buyers() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    // This order predates e-mail, and must still get the cancellation.
    cluster.buy(1, 0).await;
    let catcher = enable_email(&mut cluster).await;
    cluster.buy(1, 1).await;
    wait_for_email(&catcher, "guest-1@example.com", "Your tickets: Harbour Lights").await;
    let reservations = format!("performances/{}/reservations", cluster.on_sale.performance);
    let form = json!({"selection": {"best_available": {"quantity": 1}}, "name": "Eve"});
    let reservation = operator_client(&cluster.trio, 3).post(&reservations, form).await;
    let link = format!("reservations/{}/payment-link", reservation["id"].as_str().unwrap());
    operator_client(&cluster.trio, 3).post(&link, json!({"email": "eve@example.com"})).await;
    wait_for_email(&catcher, "eve@example.com", "Pay for your tickets: Harbour Lights").await;
    let cancellation = format!("performances/{}/cancellation", cluster.on_sale.performance);
    operator_client(&cluster.trio, 1).post(&cancellation, json!({"reason": "Storm"})).await;
    for to in ["guest-0@example.com", "guest-1@example.com"] {
        wait_for_email(&catcher, to, "Performance canceled: Harbour Lights").await;
    }
    cluster.trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn emails_of_an_offline_office_survive_its_restart() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    let catcher = enable_email(&mut cluster).await;
    let BoxOfficeCluster { mut trio, on_sale } = cluster;
    let app = trio.town.app(1);
    let operator = app.tokens.unverified_account(trio.town.operator_token()).unwrap();
    let owner = app.replica.catalog_cache().read().venue(on_sale.venue).unwrap().stamp.owner;
    join(app, owner, operator, MemberRole::Owner).await;
    let has_second_owner = |app: &App| {
        let catalog = app.replica.catalog_cache().read();
        catalog
            .organizations()
            .get(OrganizationId::from_owner(owner))
            .is_some_and(|team| team.members.len() == 2)
    };
    trio.wait_until("the second owner is known", has_second_owner).await;
    for node in [2, 1] {
        trio.town.stop(node).await;
    }

    let office = on_sale.performance.office();
    operator_client(&trio, 3).add_clerk(office).await;
    let clerk = operator_client(&trio, 3).begin_shift(office).await;
    let mut sale = best_seats_sale(on_sale.performance, 1);
    sale["email"] = json!("zoe@example.com");
    clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
    trio.town.stop(3).await;
    trio.town.start(3).await;
    assert!(trio.town.app(3).replica.context().settings().cluster.mail.is_enabled());

    for node in [1, 2] {
        trio.town.start(node).await;
    }
    trio.town.wait_until_formed().await;
    trio.town.wait_for_leader(1, 1).await;
    wait_for_email(&catcher, "ops@example.com", "A clerk or reseller was added").await;
    wait_for_email(&catcher, "zoe@example.com", "Your tickets: Harbour Lights").await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_node_checks_the_messages_of_an_office() {
    let mut cluster = BoxOfficeCluster::open_confined().await;
    let catcher = enable_email(&mut cluster).await;
    let office = &cluster.trio.town.app(3).replica;
    let venue = cluster.on_sale.venue;
    let to: EmailAddress = "stranger@example.com".parse().unwrap();
    // The last byte marks the notice about a new clerk.
    let shard = shard_of(&to);
    let id = MessageId((MessageId::from_cause(&to, &[]).0 & !0xff) | 4);
    let about = MessageSubject::Order {
        order: OrderId::from_parts(1, venue.partition(), 1),
        notice: OrderNotice::Booked,
    };
    let draft = MessageDraft { id, to, account: None, language: "en".to_owned(), about, performance: None };
    let owner = office.catalog_cache().read().venue(venue).unwrap().stamp.owner;
    let organization = OrganizationId::from_owner(owner);
    let about = MessageSubject::OrganizationDecision { organization, status: OrganizationStatus::Active };
    let notice = MessageDraft { about, ..draft.clone() };
    let write = |draft: MessageDraft| Command::Write { shard, messages: vec![draft] };
    for command in [
        write(MessageDraft { language: "x".repeat(3_000), ..draft.clone() }),
        write(MessageDraft { id: MessageId(1), ..draft.clone() }),
        write(notice.clone()),
        Command::Write { shard: shard ^ 1, messages: vec![draft] },
        Command::Return { shard, id, news: DeliveryFeedback::AddressRight },
    ] {
        let result = office.submit_messages(command.clone()).await;
        assert!(matches!(result, Err(Failure::Confined)), "{command:?}: {result:?}");
    }

    let performance = Some(cluster.on_sale.performance);
    office.submit_messages(write(MessageDraft { performance, ..notice })).await.unwrap().unwrap();
    let is_discarded = |app: &App| {
        let replica = app.replica.replica_for(Partition::Shard(shard));
        let message =
            replica.and_then(|replica| replica.snapshot().unwrap().messages().message(shard, id).unwrap());
        message.is_some_and(|message| matches!(message.state, MessageStatus::GivenUp { .. }))
    };
    cluster.trio.town.wait_until("the notice to a stranger is discarded", 1, is_discarded).await;
    assert!(catcher.messages().is_empty());
    cluster.trio.close().await;
}
