//! Changes to organizations and webhooks that another node forwards, and the members who made them.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, Secret, Selection};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, OrganizationId, Outcome, Request, RequestKey};
use marquee_services::webhooks::queries::EndpointCreatorsQuery;
use marquee_state::organizations;
use marquee_state::organizations::{Edit, Membership, Refusal};
use marquee_state::partition::Partition;
use marquee_state::webhooks::{self, EndpointId, WebhookEventType};

use crate::fixtures::sales_fixture::{BUYER, ORGANIZER};
use crate::fixtures::test_cluster::TestCluster;
use crate::holds::unpaid_seat_limits::SellingFixture;

const OWNER: AccountId = AccountId::from_parts(1, 3, 1);
const THEATER: OrganizationId = OrganizationId::from_owner(OWNER);
const ENDPOINT: EndpointId = EndpointId(7);

fn with_creator(edit: Edit) -> organizations::Command {
    let edit = Box::new(Edit::WithCreator { edit: Box::new(edit), creator: OWNER });
    organizations::Command::Change {
        organization: THEATER,
        implicit_name: Some("Fox".to_owned()),
        by: Some(OWNER),
        edit,
    }
}

fn create_key() -> Edit {
    Edit::CreateApiKey {
        name: "CRM".to_owned(),
        hash: [1; 32],
        membership: Membership::OWNER,
        expires_ms: None,
        return_origins: Vec::new(),
    }
}

fn add_endpoint(creator: AccountId) -> webhooks::Command {
    let command = Box::new(webhooks::Command::Add {
        account: OWNER,
        id: ENDPOINT,
        url: "https://hooks.invalid/".to_owned(),
        kinds: [WebhookEventType::BookingPaid].into_iter().collect(),
        secret: webhooks::Secret([1; 32]),
    });
    webhooks::Command::WithCreator { command, creator }
}

fn key_creators(replica: &Replica) -> Vec<AccountId> {
    replica
        .catalog_cache()
        .read()
        .organizations()
        .supplement(THEATER)
        .api_key_creators
        .values()
        .copied()
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_are_forwarded_and_creators_reach_every_node() {
    let mut cluster = TestCluster::open(2, 1).await;
    cluster.join_confined(3, 1).await;
    let key = |id| Some(RequestKey { id: u128::MAX - id, body: id });
    let remote = &cluster.app(2).replica;
    let office = &cluster.app(3).replica;
    for _attempt in 0..2 {
        remote.submit(key(1), with_creator(create_key())).await.unwrap().unwrap();
        let refused = remote.submit(key(2), with_creator(Edit::RevokeInvitation(1))).await.unwrap();
        assert_eq!(refused, Err(Refusal::UnexpectedCreator));
    }
    for node in 1..=3 {
        cluster.wait_until("the creator arrives", node, |app| key_creators(&app.replica) == [OWNER]).await;
    }

    let shard = Partition::Shard(OWNER.partition());
    let query = || EndpointCreatorsQuery(OWNER);
    for (node, creator) in [(1, OWNER), (2, AccountId(2))] {
        let replica = &cluster.app(node).replica;
        replica.submit(None, add_endpoint(creator)).await.unwrap().unwrap();
        let creators = replica.context().query_owner(replica.id(), shard, query()).await.unwrap();
        let creators: Vec<_> =
            creators.iter().map(|(endpoint, origin)| (endpoint.id, origin.creator)).collect();
        assert_eq!(creators, [(ENDPOINT, Some(OWNER))], "the first creator stays");
    }
    let submitted = office.submit(None, add_endpoint(OWNER)).await;
    assert!(matches!(submitted, Err(Failure::Confined)), "{submitted:?}");
    let queried = office.context().query_owner(office.id(), shard, query()).await;
    assert!(matches!(queried, Err(Failure::Confined)), "{queried:?}");

    cluster.stop(1).await;
    cluster.start(1).await;
    cluster.wait_until("the creator is reloaded", 1, |app| key_creators(&app.replica) == [OWNER]).await;
    cluster.stop_all().await;
}

#[tokio::test]
async fn members_get_separate_booking_links() {
    let fixture = SellingFixture::open().await;
    let hold = HoldRequest {
        performance: fixture.performance,
        holder: Holder::Guest(1),
        selection: Selection::Seats(vec![(0, 0), (1, 0)]),
        secret: Secret(1),
        options: None,
    };
    let buyer = Buyer { email: "ann@example.org".to_owned(), ..Buyer::default() };
    let payment = PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: "card_ok".to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    let request = Request { key: None, command: Command::Buy { hold, buyer, payment } };
    let bought = fixture.replica.submit_ledger(request).await.unwrap().result;
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    let order = fixture.replica.snapshot().unwrap().ledger().unwrap().order(order).unwrap().unwrap();

    let token = fixture.selling.member_link_token(&order, ORGANIZER).unwrap();
    assert_ne!(token, order.secret);
    assert!(fixture.selling.is_member_link(&order, token));
    assert!(fixture.selling.member_link_token(&order, BUYER).is_none());
}

#[tokio::test]
async fn acting_member_is_recorded_as_the_creator_until_the_key_is_revoked() {
    let fixture = SellingFixture::open().await;
    let submit = |edit| {
        let implicit_name = Some("Fox".to_owned());
        let edit = Box::new(edit);
        let command =
            organizations::Command::Change { organization: THEATER, implicit_name, by: Some(OWNER), edit };
        fixture.replica.submit(None, command)
    };
    let key = submit(create_key()).await.unwrap().unwrap().api_key.unwrap();
    assert_eq!(key_creators(&fixture.replica), [OWNER]);
    submit(Edit::RevokeApiKey(key)).await.unwrap().unwrap();
    assert!(key_creators(&fixture.replica).is_empty());
}
