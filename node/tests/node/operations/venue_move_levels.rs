//! A group has the feature level of a venue's data before the venue moves to it.

use std::sync::{Arc, Weak};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_cluster::context::NodeContext;
use marquee_cluster::migration;
use marquee_cluster::replica::{Clock, Replica, ReplicaOptions};
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_cluster::rpc::{Reply, RpcRequest, handlers};
use marquee_ledger::AccountId;
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, Level, NodeId, Store, StoreOptions};
use marquee_state::catalog::{Action, ActionRequest, Actor};
use marquee_state::directory::{DIRECTORY_GROUP, NodeDescription, Outcome};
use marquee_state::machine::RegisteredCommand;
use marquee_state::{directory, levels};

use crate::fixtures::sales_fixture;
use crate::fixtures::test_cluster::with_timeout;

const NEW_GROUP: GroupId = GroupId(2);

/// Executes RPC requests on the local replicas of a single node.
struct LocalRpcHandler(Weak<NodeContext>);

impl LocalHandler for LocalRpcHandler {
    fn is_home(&self, group: GroupId) -> bool {
        self.0.upgrade().and_then(|context| context.replica(group)).is_some_and(|replica| replica.is_leader())
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.0.upgrade().and_then(|context| context.replica(group));
        async move {
            match request {
                RpcRequest::Command(command) => {
                    handlers::handle_command(replica.as_ref(), command).await.into()
                }
                RpcRequest::Query(query) => handlers::handle_query(replica.as_ref(), query).await.into(),
                RpcRequest::WhoIsHome => handlers::not_leader_reply(replica.as_ref()).into(),
                RpcRequest::Drill { venue } => handlers::handle_drill(replica.as_ref(), venue).await.into(),
                RpcRequest::Reconcile { right } => handlers::handle_reconcile(replica.as_ref(), right).into(),
                RpcRequest::Http(_) | RpcRequest::WatchSeats { .. } | RpcRequest::Gateway { .. } => {
                    Reply::Nothing.into()
                }
            }
        }
        .boxed()
    }
}

async fn create_group(store: &Store, group: GroupId, clock: &Clock, context: &Arc<NodeContext>) -> Replica {
    let options = ReplicaOptions {
        group: GroupOptions::new(group, NodeId(1), Arc::clone(clock)),
        network: GroupNetwork::standalone(),
        founds: true,
        ledger: marquee_ledger::Options::default(),
        level_max: levels::LATEST,
        clock: Arc::clone(clock),
        context: Arc::clone(context),
    };
    Replica::open(store, options, Vec::new()).await.unwrap()
}

/// Waits for a condition that background tasks bring about.
async fn wait_until(what: &str, mut is_so: impl FnMut() -> bool) {
    let wait = async {
        while !is_so() {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    with_timeout(what, wait).await;
}

fn node_facts(name: &str) -> NodeDescription {
    NodeDescription {
        name: name.to_owned(),
        region: name.to_owned(),
        zone: "a".to_owned(),
        location: None,
        http: format!("http://{name}.test"),
        quic: "127.0.0.1:7400".parse().unwrap(),
    }
}

#[tokio::test]
async fn move_raises_a_target_group_that_is_below_the_served_level() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(StoreOptions::new(folder.path())).unwrap();
    let clock: Clock = Arc::new(|| 1_800_000_000_000);
    let context = NodeContext::standalone(Arc::clone(&clock));
    context.home_client.set_local_handler(Arc::new(LocalRpcHandler(Arc::downgrade(&context))));
    let old = create_group(&store, DIRECTORY_GROUP, &clock, &context).await;
    let new = create_group(&store, NEW_GROUP, &clock, &context).await;
    let direct = async |command| old.submit_directory(None, command).await.unwrap().unwrap();
    let token = [7; 32];
    // At the first feature level, a join creates the node's group at once.
    for command in [
        directory::Command::Found(node_facts("east")),
        directory::Command::IssueToken { hash: token, expires_ms: u64::MAX },
        directory::Command::Join { token, facts: node_facts("west"), group: Default::default() },
    ] {
        let answer = old.propose_locally(command.with_key(None).encode()).await.unwrap();
        directory::Command::answer(answer).unwrap().unwrap();
    }
    let by = Actor { account: AccountId(1), operator: true };
    let placed = direct(directory::Command::PlaceVenue { group: DIRECTORY_GROUP }).await;
    let Outcome::Placed(venue) = placed else { panic!("{placed:?}") };
    let action = Action::CreateVenue {
        number: Some(venue),
        key: None,
        facts: sales_fixture::venue_facts("Move Theater"),
    };
    old.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();

    assert_eq!(new.group().level(), Level::FIRST);
    let mover = tokio::spawn(migration::run_move_worker(old.clone()));
    direct(directory::Command::BeginMove { venue, to: NEW_GROUP }).await;
    wait_until("the venue to move", || context.views.current().group_of_venue(venue) == NEW_GROUP).await;
    assert!(new.sells_venue(venue).unwrap() && !old.sells_venue(venue).unwrap());
    assert_eq!(new.group().level(), levels::OLDEST_SERVED);
    mover.abort();
}
