//! Moving an account shard between groups.

use http_body_util::Full;
use marquee_cluster::queries::accounts::AccountById;
use marquee_ledger::{AccountId, OrderId};
use marquee_replication::GroupId;
use marquee_services::webhooks::queries::SubscribedEventsQuery;
use marquee_state::accounts::{self, shard_of};
use marquee_state::directory::{self, DIRECTORY_GROUP};
use marquee_state::shards::{self, ShardPhase, Step};
use marquee_state::webhooks::{self, EndpointId, Secret, WebhookEventType};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::PASSWORD;
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{build_request, send, with_json_body};
use crate::operations::administration;
use crate::webhooks::MockEndpoint;

/// Begins a move from group 1 to group 2 and freezes the shard. Node 2 is stopped, so the move gets no further.
async fn begin_stuck_move(cluster: &mut TestCluster, shard: u32) -> u64 {
    cluster.stop(2).await;
    let replica = &cluster.app(1).replica;
    let begin = directory::Command::BeginShardMove { shard, to: GroupId(2) };
    let begun = replica.submit_directory(None, begin).await.unwrap();
    let Ok(directory::Outcome::ShardMoving(epoch)) = begun else { panic!("{begun:?}") };
    for step in [Step::Drain, Step::Freeze] {
        replica.submit(None, shards::Command { shard, epoch, step }).await.unwrap().unwrap();
    }
    epoch
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn frozen_shard_serves_again_after_a_cancellation_and_moves_after_a_restart() {
    let mut cluster = Box::pin(TestCluster::open(2, 1)).await;
    let email = "ops@example.com";
    let shard = shard_of(&email.parse().unwrap());
    let credentials = json!({"email": email, "password": administration::PASSWORD});

    let epoch = Box::pin(begin_stuck_move(&mut cluster, shard)).await;
    let cancel = directory::Command::EndShardMove { epoch, owner: DIRECTORY_GROUP };
    cluster.app(1).replica.submit_directory(None, cancel).await.unwrap().unwrap();
    cluster.start(2).await;
    let is_serving = |app: &marquee_http::App| {
        app.replica.snapshot().unwrap().shards().unwrap().get(shard).phase == ShardPhase::Serving
    };
    cluster.wait_until("the source serves again", 1, is_serving).await;
    assert_eq!(cluster.send(1, "POST", "/v1/sessions", &credentials).await.status, 201);

    let epoch = Box::pin(begin_stuck_move(&mut cluster, shard)).await;
    cluster.stop(1).await;
    cluster.start(1).await;
    cluster.start(2).await;
    let has_ended = |app: &marquee_http::App| {
        let view = app.replica.context().views.current();
        view.shards().epoch == epoch && view.shards().moving.is_none()
    };
    cluster.wait_until("the move ends", 1, has_ended).await;
    assert_eq!(cluster.app(1).replica.context().views.current().group_of_shard(shard), GroupId(2));
    assert_eq!(cluster.send(1, "POST", "/v1/sessions", &credentials).await.status, 201);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directory_group_redirects_reads_of_a_shard_that_it_gave_to_a_new_group() {
    let cluster = Box::pin(TestCluster::open(2, 1)).await;
    let context = cluster.app(1).replica.context();
    let is_complimentary = |email: &String| {
        context.views.current().group_of_shard(shard_of(&email.parse().unwrap())) == GroupId(2)
    };
    let email = (0..100).map(|nth| format!("ann{nth}@example.com")).find(is_complimentary).unwrap();
    let person = json!({"email": email, "password": PASSWORD, "name": "Ann"});
    let created = cluster.send(1, "POST", "/v1/accounts", &person).await.json();
    let id: AccountId = created["id"].as_str().unwrap().parse().unwrap();

    // A node without the shard map addresses the directory's group.
    let found = context.query(DIRECTORY_GROUP, AccountById(id)).await.unwrap();
    assert_eq!(found.map(|account| account.id), Some(id));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn account_keeps_its_data_and_concurrent_writes_when_its_shard_moves() {
    let cluster = TestCluster::open(3, 1).await;
    let replica = &cluster.app(1).replica;
    let context = replica.context();
    let here = replica.id();
    let shard_for = |email: &str| shard_of(&email.parse().unwrap());
    let mut emails = (0..100).map(|nth| format!("ann{nth}@example.com"));
    let email =
        emails.find(|email| context.views.current().group_of_shard(shard_for(email)) == here).unwrap();
    let person = json!({"email": email, "password": PASSWORD, "name": "Ann"});
    let created = cluster.send(1, "POST", "/v1/accounts", &person).await.json();
    let account: AccountId = created["id"].as_str().unwrap().parse().unwrap();
    let credentials = json!({"email": email, "password": PASSWORD});
    let session = cluster.send(1, "POST", "/v1/sessions", &credentials).await.json();
    let bearer = format!("Bearer {}", session["access_token"].as_str().unwrap());
    let send_as_ann = async |node: u64, method: &str, path: &str, body: Value| {
        let request = build_request(method, path).header("authorization", &bearer);
        let request = match body.is_null() {
            true => request.body(Full::default()).unwrap(),
            false => with_json_body(request, &body.to_string()),
        };
        with_timeout("a response", send(cluster.address(node), request)).await
    };
    // Node 1 handles these writes, and node 2 must drop its cached feed.
    for (method, is_personal) in [("PUT", true), ("DELETE", false)] {
        assert_eq!(send_as_ann(2, "GET", "/v1/feed", Value::Null).await.json()["personal"], !is_personal);
        send_as_ann(2, method, "/v1/accounts/me/follows/performer/solo", Value::Null).await;
        assert_eq!(send_as_ann(2, "GET", "/v1/feed", Value::Null).await.json()["personal"], is_personal);
    }
    let question = json!({"subject": "No ticket", "message": "I paid."});
    let conversation = send_as_ann(1, "POST", "/v1/support", question).await.json();
    let conversation = format!("/v1/support/{}", conversation["id"].as_str().unwrap());
    let order = OrderId(7);
    replica.submit_accounts(None, accounts::Command::IndexOrder { account, order }).await.unwrap().unwrap();
    let endpoint = MockEndpoint::start(Vec::new()).await;
    let kind = WebhookEventType::BookingPaid;
    let url = endpoint.url.clone();
    let kinds = [kind].into_iter().collect();
    let add = webhooks::Command::Add { account, id: EndpointId(1), url, kinds, secret: Secret([1; 32]) };
    replica.submit_webhooks(add).await.unwrap().unwrap();

    let path = format!("/v1/cluster/shards/{}/move", account.partition());
    let mut follows = 0;
    // The shard leaves the directory's group, moves between two others, and returns.
    for (from, to) in [(1, 2), (2, 3), (3, 1)] {
        let body = json!({"to": format!("g{to}")});
        let write = async {
            for _ in 0..8 {
                follows += 1;
                let path = format!("/v1/accounts/me/follows/performer/band{follows}");
                let followed = send_as_ann(from, "PUT", &path, Value::Null).await;
                assert_eq!(followed.status, 204, "{followed:?}");
                tokio::time::sleep(std::time::Duration::from_millis(25)).await;
            }
        };
        let (moved, ()) = tokio::join!(cluster.send(1, "POST", &path, &body), write);
        assert_eq!(moved.json()["group"], body["to"], "{moved:?}");

        assert_eq!(cluster.send(from, "POST", "/v1/sessions", &credentials).await.status, 201);
        let listed = send_as_ann(from, "GET", "/v1/accounts/me/follows", Value::Null).await.json();
        assert_eq!(listed["items"].as_array().unwrap().len(), follows);
        assert_eq!(send_as_ann(from, "GET", &conversation, Value::Null).await.status, 200);
        assert_eq!(context.account_order_ids(here, account, None, 9).await.unwrap(), [order]);
        let subscribed = context.query(GroupId(from), SubscribedEventsQuery(account)).await.unwrap();
        assert!(subscribed.has(kind), "a query to the former owner follows the shard");
        let source = cluster.app(from).replica.context().replica(GroupId(from)).unwrap();
        assert!(source.snapshot().unwrap().accounts().account(account).unwrap().is_none());
    }
    cluster.send(2, "POST", "/v1/accounts", &person).await.assert_problem(409, "email-taken");
    let unknown = cluster.send(1, "POST", "/v1/cluster/shards/64/move", &json!({"to": "g2"})).await;
    assert_eq!(unknown.status, 404);
    cluster.stop_all().await;
}
