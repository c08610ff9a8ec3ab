//! Deleting an organizer's data takes small log entries, even from a node without a replica of its group.

use futures_util::future::join_all;
use marquee_cluster::replica::Replica;
use marquee_ledger::store::rows_read::RowCounter;
use marquee_ledger::{AccountId, EventId, OrganizationId, PerformanceId};
use marquee_replication::GroupId;
use marquee_services::messaging::queueing::delete_account_messages;
use marquee_services::webhooks::delete_account_endpoints;
use marquee_state::accounts::Role;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::messages::{self, MessageAudience, ScheduledMessageSpec};
use marquee_state::partition::Partition;
use marquee_state::webhooks::{self, DeliveryId, EndpointId, Secret, WebhookEvent, WebhookEventType};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::organizations::teams::{call, call_ok};
use crate::webhooks::MockEndpoint;

/// The rows that a test creates at a time. It is more than one step deletes.
const BATCH: u128 = 300;

/// Returns an account whose shard is in group 2, of which `replica`'s node has no copy.
fn remote_account(replica: &Replica, counter: u64) -> AccountId {
    let view = replica.context().views.current();
    let shard = (0..SHARD_COUNT).find(|shard| view.group_of_shard(*shard) == GroupId(2)).unwrap();
    assert!(replica.replica_for(Partition::Shard(shard)).is_none());
    AccountId::from_parts(1, shard, counter)
}

/// Sums a figure over the commands with this name. Concurrent tests add a little to it.
fn total(name: &str, figure: fn(&RowCounter) -> u64) -> u64 {
    RowCounter::all().into_iter().filter(|counter| counter.name == name).map(figure).sum()
}

async fn record_sends(replica: &Replica, by: AccountId, id: u128, batches: u128) {
    let timed = ScheduledMessageSpec {
        event: EventId(id),
        performance: None,
        days: -1,
        minute: 600,
        readers: MessageAudience::Holders,
        categories: Vec::new(),
        text: "Bring a coat.".to_owned(),
        reply_to: "stage@example.com".parse().unwrap(),
    };
    replica.submit_messages(messages::Command::PutTimed { by, id, timed }).await.unwrap().unwrap();
    for batch in 0..batches {
        let sends = (batch * BATCH..(batch + 1) * BATCH).map(PerformanceId).map(|performance| {
            replica.submit_messages(messages::Command::FinishTimed { by, id, performance, recipients: 1 })
        });
        for result in join_all(sends).await {
            result.unwrap().unwrap();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn send_records_are_gone_before_the_last_step_of_a_deletion() {
    let cluster = Box::pin(TestCluster::open(2, 1)).await;
    let replica = &cluster.app(1).replica;
    let owner = &cluster.app(2).replica;
    for (counter, batches) in [(1, 1), (2, 10)] {
        let by = remote_account(replica, counter);
        Box::pin(record_sends(owner, by, 1, batches)).await;
        // An interrupted deletion leaves send records without their message.
        Box::pin(record_sends(owner, by, 2, 2)).await;
        owner.submit_messages(messages::Command::RemoveTimed { by, id: 2 }).await.unwrap().unwrap();

        let rows = total("ForgetAccount", RowCounter::rows);
        let runs = total("ForgetAccount", RowCounter::runs);
        Box::pin(delete_account_messages(replica, "ann@example.com".parse().unwrap(), by)).await.unwrap();
        assert!(total("ForgetAccount", RowCounter::runs) > runs);
        let rows = total("ForgetAccount", RowCounter::rows) - rows;
        assert!(rows < 100, "the last step read {rows} rows after {batches} batches of sends");
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhook_deliveries_are_deleted_in_steps() {
    let cluster = Box::pin(TestCluster::open(2, 1)).await;
    let replica = &cluster.app(1).replica;
    let endpoint = MockEndpoint::start(Vec::new()).await;
    let kind = WebhookEventType::BookingPaid;
    let event = || WebhookEvent {
        kind,
        at_ms: 7,
        event: None,
        performance: None,
        order: None,
        ticket: None,
        amount: None,
    };
    for (counter, batches, steps) in [(1, 1, 1), (2, 10, 12)] {
        let account = remote_account(replica, counter);
        let id = EndpointId(account.0);
        let url = endpoint.url.clone();
        let kinds = [kind].into_iter().collect();
        let add = webhooks::Command::Add { account, id, url, kinds, secret: Secret([1; 32]) };
        replica.submit_webhooks(add).await.unwrap().unwrap();
        for batch in 0..batches {
            let deliveries =
                (batch * BATCH..(batch + 1) * BATCH).map(|id| (DeliveryId(id), event())).collect();
            replica
                .submit_webhooks(webhooks::Command::Notify { account, deliveries })
                .await
                .unwrap()
                .unwrap();
        }

        let before = total("PrepareRemoval", RowCounter::runs);
        Box::pin(delete_account_endpoints(replica, account)).await.unwrap();
        assert!(total("PrepareRemoval", RowCounter::runs) - before >= steps);
    }
    cluster.stop_all().await;
}

#[tokio::test]
async fn organization_data_is_deleted_before_its_last_owner_leaves() {
    let show = SalesFixture::without_webhooks().await;
    let replica = &show.house.app.replica;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let bob = show.sign_up("bob@example.com", "Bob").await;
    let created = call_ok(&show, &ann, "POST", "organizations", json!({"name": "Riverside"})).await;
    let organization: OrganizationId = created["id"].as_str().unwrap().parse().unwrap();
    let path = |rest: &str| format!("organizations/{organization}{rest}");
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    call_ok(&show, &operator, "PUT", &path("/status"), json!({"status": "active"})).await;
    let endpoint = MockEndpoint::start(Vec::new()).await;
    let account = organization.owner();
    let kinds = [WebhookEventType::BookingPaid].into_iter().collect();
    let id = EndpointId(1);
    let url = endpoint.url.clone();
    let add = webhooks::Command::Add { account, id, url, kinds, secret: Secret([1; 32]) };
    replica.submit_webhooks(add).await.unwrap().unwrap();
    let endpoint_count = || replica.snapshot().unwrap().webhooks().endpoints(account).unwrap().len();
    let member_count =
        || replica.catalog_cache().read().organizations().get(organization).unwrap().members.len();
    let delete =
        || Box::pin(call(&show, &ann, "DELETE", "accounts/me", json!({"current_password": PASSWORD})));

    let invite = json!({"email": "bob@example.com", "role": "support"});
    let invitation = call_ok(&show, &ann, "POST", &path("/invitations"), invite).await;
    let token = json!({"token": invitation["url"].as_str().unwrap().rsplit('/').next()});
    call_ok(&show, &bob, "POST", "invitations/acceptance", token).await;
    delete().await.assert_problem(409, "last-owner");
    assert_eq!(endpoint_count(), 1, "a rejected deletion must delete nothing");
    call_ok(&show, &bob, "DELETE", &path("/members/me"), Value::Null).await;

    // A request that is interrupted once the owner has left cannot find the organization again.
    let remaining = async {
        while member_count() > 0 {
            tokio::task::yield_now().await;
        }
        endpoint_count()
    };
    let (response, remaining) = tokio::join!(delete(), with_timeout("the owner leaves", remaining));
    assert_eq!((response.status.as_u16(), remaining), (204, 0), "{response:?}");
    show.close().await;
}
