//! A venue does not move to a group whose feature level is too low to read its data.

use std::sync::{Arc, Weak};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_ledger::{AccountId, HallId};
use marquee_node::catalog::entity::EventFacts;
use marquee_node::catalog::{Action, By, Command};
use marquee_node::cluster::context::NodeContext;
use marquee_node::cluster::home_client::{Local, RpcResponse};
use marquee_node::cluster::rpc::{Reply, RpcRequest};
use marquee_node::cluster::{answering, migration};
use marquee_node::directory::{self, DIRECTORY, NodeFacts, Outcome};
use marquee_node::levels;
use marquee_node::replica::{Clock, Failure, Replica, ReplicaOptions};
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, Level, NodeId, Store, StoreOptions};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::best_seats::BestSeats;

use crate::show;
use crate::town::guarded;

const NEW_GROUP: GroupId = GroupId(2);

/// Executes RPC requests on the local replicas of a single node.
struct Errands(Weak<NodeContext>);

impl Local for Errands {
    fn is_home(&self, group: GroupId) -> bool {
        self.0.upgrade().and_then(|context| context.replica(group)).is_some_and(|replica| replica.is_home())
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.0.upgrade().and_then(|context| context.replica(group));
        async move {
            match request {
                RpcRequest::Command(command) => answering::command(replica.as_ref(), command).await.into(),
                RpcRequest::Query(query) => answering::query(replica.as_ref(), query).await.into(),
                RpcRequest::WhoIsHome => answering::not_home(replica.as_ref()).into(),
                RpcRequest::Drill { venue } => answering::drill(replica.as_ref(), venue).await.into(),
                RpcRequest::Reconcile { right } => answering::reconcile(replica.as_ref(), right).into(),
                RpcRequest::Http(_) | RpcRequest::WatchSeats { .. } => Reply::Nothing.into(),
            }
        }
        .boxed()
    }
}

async fn found(store: &Store, group: GroupId, clock: &Clock, context: &Arc<NodeContext>) -> Replica {
    let options = ReplicaOptions {
        group: GroupOptions::new(group, NodeId(1), Arc::clone(clock)),
        network: GroupNetwork::alone(),
        founds: true,
        ledger: marquee_ledger::Options::default(),
        level_max: levels::LATEST,
        clock: Arc::clone(clock),
        context: Arc::clone(context),
    };
    Replica::open(store, options, Vec::new()).await.unwrap()
}

/// Waits for a condition that background tasks bring about.
async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let wait = async {
        while !is_so() {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    guarded(what, wait).await;
}

fn facts(name: &str) -> NodeFacts {
    NodeFacts {
        name: name.to_owned(),
        region: name.to_owned(),
        zone: "a".to_owned(),
        location: None,
        http: format!("http://{name}.test"),
        quic: "127.0.0.1:7400".parse().unwrap(),
    }
}

#[tokio::test]
async fn move_waits_until_the_target_group_reaches_the_feature_level() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(StoreOptions::new(folder.path())).unwrap();
    let clock: Clock = Arc::new(|| 1_800_000_000_000);
    let context = NodeContext::alone(Arc::clone(&clock));
    context.home_client.employ(Arc::new(Errands(Arc::downgrade(&context))));
    let old = found(&store, DIRECTORY, &clock, &context).await;
    let new = found(&store, NEW_GROUP, &clock, &context).await;
    let direct = async |command| old.directory(None, command).await.unwrap().unwrap();
    direct(directory::Command::Found(facts("east"))).await;
    let token = [7; 32];
    direct(directory::Command::IssueToken { hash: token, expires_ms: u64::MAX }).await;
    direct(directory::Command::Join { token, facts: facts("west"), group: Default::default() }).await;
    let by = By { account: AccountId(1), operator: true };
    let movie = EventFacts { subtitle_languages: vec!["de".to_owned()], ..show::event_facts() };
    let action = Action::CreateEvents { events: vec![(None, movie)] };
    let command = Command { by, action };
    let too_early = old.catalog(None, command.clone()).await;
    assert!(matches!(too_early, Err(Failure::TooNew { .. })), "earlier versions could not read this command");
    let kept_of = |best| {
        let mut map = SeatMap { best: Some(best), ..show::hall_map() };
        marquee_services::catalog::fit_to_level(&old, 1, &mut map);
        Action::PutSeatMap { hall: HallId(1), version: None, seat_map: Box::new(map) }.level()
    };
    assert_eq!(
        kept_of(BestSeats::BeforeScreen(1, 1)),
        Level::FIRST,
        "cinema maps can still be saved at the first level"
    );
    assert_eq!(kept_of(BestSeats::Around(1, 1)), levels::FOCAL_POINTS);
    old.raise(old.first_limits()).await.unwrap();
    assert_eq!(kept_of(BestSeats::BeforeScreen(1, 1)), levels::FOCAL_POINTS);
    old.catalog(None, command).await.unwrap().unwrap();

    let placed = direct(directory::Command::PlaceVenue { group: DIRECTORY }).await;
    let Outcome::Placed(venue) = placed else { panic!("{placed:?}") };
    let action =
        Action::CreateVenue { number: Some(venue), key: None, facts: show::venue_facts("Move Theater") };
    old.catalog(None, Command { by, action }).await.unwrap().unwrap();

    let mover = tokio::spawn(migration::look_after(old.clone()));
    direct(directory::Command::BeginMove { venue, to: NEW_GROUP }).await;
    let halted = || context.moves.of(venue).and_then(|progress| progress.halted);
    until("the move to halt", || halted().is_some()).await;
    assert!(halted().is_some_and(|why| why.contains("level 0")), "{:?}", halted());
    assert!(old.sells(venue).unwrap() && !new.sells(venue).unwrap(), "the source group keeps selling");

    new.raise(old.first_limits()).await.unwrap();
    until("the venue to move", || context.views.now().group_of_venue(venue) == NEW_GROUP).await;
    assert!(new.sells(venue).unwrap() && !old.sells(venue).unwrap());
    mover.abort();
}
