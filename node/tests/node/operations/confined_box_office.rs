//! A confined box office node sells tickets for its own venues, but holds no cluster secrets and has no other
//! permissions.

use std::fs;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http_body_util::Full;
use marquee_cluster::membership::identity::{BanReason, MembershipFileError};
use marquee_cluster::membership::join_protocol;
use marquee_cluster::membership::join_protocol::JoinError;
use marquee_cluster::queries::accounts::AccountByEmail;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_http::{App, routes};
use marquee_ledger::{AccountId, OrderId, Request};
use marquee_replication::transport::{TrafficKind, call};
use marquee_replication::trust::{NodeIdentity, Validity};
use marquee_replication::{GroupId, NodeId};
use marquee_server::backup;
use marquee_server::node::{ServeError, describe_node, store_options};
use marquee_services::tickets::codes::{CodeError, TicketClaims, TicketKeys};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::{Action, Actor, CreatedEntity};
use marquee_state::directory::{ConfinedOffice, DIRECTORY_GROUP, NodeStatus};
use marquee_state::keys::KeyFolder;
use marquee_state::machine::{Answer, Command};
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::{directory, messages};
use serde_json::{Value, json};

use crate::catalog::images::write_backup;
use crate::fixtures::sales_fixture;
use crate::fixtures::test_cluster::{prepare_data_dir, with_timeout};
use crate::fixtures::test_node::{TestResponse, build_request, send};
use crate::fixtures::three_nodes::PerformanceOnSale;
use crate::gift_cards::sales::gift_card;
use crate::operations::administration::PASSWORD;
use crate::recovery::venue_takeover::{BOX_OFFICE_NODE, BoxOfficeCluster, GuestOrder};

const BOX_OFFICE_ID: NodeId = NodeId(BOX_OFFICE_NODE);
const DAY: Duration = Duration::from_secs(24 * 3_600);
const BY_OPERATOR: Actor = Actor { account: AccountId(1), operator: true };

impl BoxOfficeCluster {
    fn app(&self, node: u64) -> &App {
        self.trio.town.app(node)
    }

    async fn ticket_code(&self, order: &GuestOrder) -> String {
        self.get_order(1, order).await["tickets"][0]["code"].as_str().unwrap().to_owned()
    }

    fn verify_code(&self, node: u64, code: &str) -> Result<TicketClaims, CodeError> {
        self.app(node).selling.ticket_keys().verify(code, 0)
    }

    /// Returns the numbers of the signing keys that the venue's door scanners trust.
    fn trusted_key_numbers(&self, on_sale: &PerformanceOnSale) -> Vec<u32> {
        self.app(1)
            .selling
            .ticket_keys()
            .public_keys_for_venue(on_sale.venue.partition())
            .iter()
            .map(|key| key.0)
            .collect()
    }

    fn key_folder(&self, node: u64) -> KeyFolder {
        KeyFolder::open(&self.trio.town.settings(node).storage.data_dir).unwrap()
    }

    /// Signs a code for a ticket sold at `sold_ms`, using the key on the box office's disk.
    fn sign_at_box_office(&self, on_sale: &PerformanceOnSale, sold_ms: u64) -> String {
        let ticket = OrderId::from_parts(sold_ms, on_sale.venue.partition(), 9).ticket(0);
        let claims =
            TicketClaims { ticket, performance: on_sale.performance, serial: 0, starts_at_ms: sold_ms };
        TicketKeys::open(&self.key_folder(BOX_OFFICE_NODE)).unwrap().sign_code(&claims)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_has_no_cluster_secrets_and_signs_only_for_its_venues() {
    let fair = BoxOfficeCluster::open_confined().await;
    let town = &fair.trio.town;
    let office = fair.app(BOX_OFFICE_NODE);
    assert!(!town.settings(BOX_OFFICE_NODE).storage.data_dir.join("cluster/authority.pem").exists());
    let secrets = fair.key_folder(1).export_secrets().unwrap();
    for (name, secret) in fair.key_folder(BOX_OFFICE_NODE).export_secrets().unwrap() {
        assert!(secrets.iter().all(|known| known.1 != secret), "{name}");
    }
    let now_ms = office.now_ms();
    let roles = Roles::default().with(Role::Operator);
    let (minted, _claims) = office.tokens.issue(AccountId(0), SessionId::random(now_ms), roles, now_ms);
    for node in [1, BOX_OFFICE_NODE] {
        assert!(fair.app(node).tokens.check(&minted, now_ms).is_err());
        assert!(fair.app(node).tokens.check(town.operator_token(), now_ms).is_ok());
    }

    let code = fair.ticket_code(&fair.buy(1, 0).await).await;
    let claims = fair.verify_code(2, &code).unwrap();
    assert_eq!(
        fair.app(1).selling.ticket_keys().sign_code(&claims),
        code,
        "an e-mailed ticket has the same code"
    );
    let all = fair.app(1).selling.ticket_keys().all_possible_codes(&claims);
    assert!(all.len() == 2 && all.contains(&code));
    assert!(all.iter().all(|code| fair.verify_code(BOX_OFFICE_NODE, code) == Ok(claims)));
    let is_reported = |app: &App| {
        app.replica
            .context()
            .spread
            .availability(claims.performance)
            .is_some_and(|reported| reported.capacity - reported.free == 1)
    };
    fair.trio.wait_until("availability has propagated", is_reported).await;

    let other = fair.trio.put_on_sale(1).await;
    let foreign = fair.sign_at_box_office(&other, now_ms);
    assert_eq!(
        (fair.verify_code(1, &foreign), fair.trusted_key_numbers(&other)),
        (Err(CodeError::Invalid), vec![1])
    );
    let listed = fair.send_as_operator(1, "GET", routes::TICKET_KEYS.path, &Value::Null).await.json();
    assert_eq!(listed["keys"][1]["venues"], json!([fair.on_sale.venue.to_string()]), "{listed}");
    for to in [2, BOX_OFFICE_NODE].map(GroupId) {
        let entrust = directory::Command::Entrust { venue: other.venue.partition(), to };
        fair.app(1).replica.submit_directory(None, entrust).await.unwrap().unwrap();
    }
    assert!(fair.verify_code(1, &foreign).is_ok());
    assert_eq!(fair.trusted_key_numbers(&other), [1, ConfinedOffice::partition_for_node(BOX_OFFICE_ID)]);

    let named = json!({"nodes": ["n1", "n2", "n3"]});
    fair.send_as_operator(1, "PUT", "/v1/cluster/groups/g1/replicas", &named)
        .await
        .assert_problem(422, "unfit-replicas");
    let named =
        directory::Command::SetReplicas { group: DIRECTORY_GROUP, replicas: vec![NodeId(1), BOX_OFFICE_ID] };
    assert_eq!(
        fair.app(1).replica.submit_directory(None, named).await.unwrap(),
        Err(directory::Refusal::InvalidReplicas)
    );
    assert_eq!(office.replica.context().replicas().len(), 1);
    assert!(!fair.finding_codes(1).await.contains(&"too-few-replicas".to_owned()));

    // A joining node aborts before sending its join token to a confined box office.
    let (_folder, settings) = prepare_data_dir(4, 3);
    let at = office.net.as_ref().unwrap().address;
    let joined =
        join_protocol::join(&settings, describe_node(&settings, at, at), at, &town.issue_join_token().await)
            .await;
    assert!(matches!(joined, Err(JoinError::Transport { source, .. }) if !source.may_have_arrived()));
    fair.trio.close().await;
}

/// Returns commands that only full nodes may submit to the first group, which sells `other`.
fn full_node_commands(other: &PerformanceOnSale) -> Vec<Command> {
    let venue = other.venue.partition();
    let performance = other.performance;
    let order = OrderId::from_parts(1, venue, 1);
    let directory = |command| Command::Directory { key: None, command };
    let ledger = |command| Command::Ledger(Request { key: None, command });
    let accounts = |command| Command::Accounts { key: None, command };
    let email = |about| {
        let to = "ann@example.com".parse::<marquee_state::accounts::EmailAddress>().unwrap();
        let language = "en".to_owned();
        let id = MessageId::from_cause(&to, &[]);
        let shard = marquee_state::accounts::shard_of(&to);
        let draft = MessageDraft { id, to, account: None, language, about, performance: None };
        Command::Messages(messages::Command::Write { shard, messages: vec![draft] })
    };
    let rename =
        Action::UpdateVenue { venue: other.venue, version: None, facts: sales_fixture::venue_facts("Other") };
    vec![
        directory(directory::Command::IssueToken { hash: [1; 32], expires_ms: u64::MAX }),
        directory(directory::Command::SetStatus { node: NodeId(2), status: NodeStatus::Removed }),
        directory(directory::Command::Entrust { venue, to: GroupId(BOX_OFFICE_NODE) }),
        directory(directory::Command::BeginMove { venue, to: GroupId(BOX_OFFICE_NODE) }),
        directory(directory::Command::FinishMove { venue, epoch: 1, to: GroupId(BOX_OFFICE_NODE) }),
        directory(directory::Command::PlaceVenue { group: DIRECTORY_GROUP }),
        ledger(marquee_ledger::Command::CancelPerformance { performance, reason: String::new() }),
        ledger(marquee_ledger::Command::AwaitTurn { order }),
        accounts(marquee_state::accounts::Command::SetRoles {
            account: BY_OPERATOR.account,
            version: None,
            roles: Roles::default(),
        }),
        accounts(marquee_state::accounts::Command::IndexOrder { account: BY_OPERATOR.account, order }),
        email(MessageSubject::Password { account: BY_OPERATOR.account, credential: 1 }),
        email(MessageSubject::Order { order, notice: marquee_ledger::change::OrderNotice::Booked }),
        Command::Catalog {
            key: None,
            command: marquee_state::catalog::Command::Act(marquee_state::catalog::ActionRequest {
                by: BY_OPERATOR,
                action: rename,
            }),
        },
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peers_accept_only_office_requests_about_its_own_venues() {
    let fair = BoxOfficeCluster::open_confined().await;
    let other = fair.trio.put_on_sale(1).await;
    let office = &fair.app(BOX_OFFICE_NODE).replica;
    for command in full_node_commands(&other) {
        let answered = office.context().send_command(DIRECTORY_GROUP, command.encode(), true).await;
        assert!(matches!(answered, Err(Failure::Confined)), "{command:?}: {answered:?}");
    }
    let reservation = marquee_ledger::HoldId::from_parts(1, other.venue.partition(), 1);
    let about = messages::DirectSubject::PaymentLink(reservation);
    let draft = messages::DirectEmail::new("ann@example.com".parse().unwrap(), "en", about, &[]);
    let queued = office.submit(None, messages::Command::Queue(Box::new(draft))).await;
    assert!(matches!(queued, Err(Failure::Confined)), "{queued:?}");
    let orders = OrdersByIdQuery(vec![OrderId::from_parts(1, other.venue.partition(), 1)]);
    assert!(matches!(office.context().query(DIRECTORY_GROUP, orders).await, Err(Failure::Confined)));
    let account = AccountByEmail("ops@example.com".to_owned());
    assert!(matches!(office.context().query(DIRECTORY_GROUP, account).await, Err(Failure::Confined)));
    fair.send_as_operator(BOX_OFFICE_NODE, "POST", "/v1/cluster/tokens", &json!({}))
        .await
        .assert_problem(403, "forbidden");

    // Open an empty append stream. An accepted stream ends without a reply; a rejected one gets a refusal.
    for (from, group, is_refused) in
        [(BOX_OFFICE_NODE, 1, true), (BOX_OFFICE_NODE, BOX_OFFICE_NODE, false), (2, 1, false)]
    {
        let opening = Bytes::from([&[1, 2], &group.to_le_bytes()[..]].concat());
        let transport = &*fair.app(from).net.as_ref().unwrap().transport;
        let answer = with_timeout(
            "the end of the stream",
            call(transport, NodeId(1), TrafficKind::Consensus, opening, DAY),
        )
        .await;
        assert_eq!(answer.is_ok(), is_refused, "n{from} of g{group}: {answer:?}");
    }

    // A venue in the office's own log is ignored by peers until the directory assigns it to the office.
    let number = other.venue.partition() + 1;
    let action =
        Action::CreateVenue { number: Some(number), key: None, facts: sales_fixture::venue_facts("Early") };
    let create = Command::Catalog {
        key: None,
        command: marquee_state::catalog::Command::Act(marquee_state::catalog::ActionRequest {
            by: BY_OPERATOR,
            action,
        }),
    };
    let made = office.propose_locally(create.encode()).await.unwrap();
    let Answer::Catalog(Ok(marquee_state::catalog::Outcome::Created(made))) = made else {
        panic!("{made:?}")
    };
    let CreatedEntity::Venue(early) = made[0] else { panic!() };
    let venue = fair.on_sale.venue;
    let facts = sales_fixture::venue_facts("Renamed");
    fair.trio
        .town
        .apply_catalog_action(BOX_OFFICE_NODE, Action::UpdateVenue { venue, version: None, facts })
        .await;
    let name = |app: &App, venue| {
        app.replica.catalog_cache().read().venue(venue).map(|venue| venue.facts.name.clone())
    };
    fair.trio
        .wait_until("the later change has propagated", |app| name(app, venue).as_deref() == Some("Renamed"))
        .await;
    assert_eq!([1, 2].map(|node| name(fair.app(node), early)), [None, None]);
    assert_eq!(fair.trio.town.place_venue(BOX_OFFICE_NODE, office.id()).await, number);
    fair.trio.wait_until("the withheld venue has propagated", |app| name(app, early).is_some()).await;
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn venues_move_to_and_from_an_office_and_changes_reach_non_replicas() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    fair.trio.town.join_confined(4, 3).await;
    let performance = fair.on_sale.performance;
    // The performance and the directory come from different groups, so the new node gets them in either order.
    let is_routable = |app: &App| {
        let group = app.replica.context().views.current().group_of_venue(performance.partition());
        group == GroupId(BOX_OFFICE_NODE) && app.selling.performance_details(performance).is_some()
    };
    fair.trio.wait_until("the performance and its placement have propagated", is_routable).await;
    let mut codes = vec![fair.ticket_code(&fair.buy(4, 0).await).await];
    let is_reported = |app: &App| {
        app.replica
            .context()
            .spread
            .availability(performance)
            .is_some_and(|reported| reported.capacity - reported.free == 1)
    };
    fair.trio.wait_until("availability has propagated", is_reported).await;
    for (seat, to) in [(1, 2), (2, BOX_OFFICE_NODE)] {
        fair.trio.move_venue(&fair.on_sale, to).await;
        codes.push(fair.ticket_code(&fair.buy(BOX_OFFICE_NODE, seat).await).await);
    }
    for node in 1..=4 {
        assert!(codes.iter().all(|code| fair.verify_code(node, code).is_ok()), "n{node}");
    }
    let venue = fair.on_sale.venue;
    let facts = sales_fixture::venue_facts("Renamed");
    fair.trio
        .town
        .apply_catalog_action(BOX_OFFICE_NODE, Action::UpdateVenue { venue, version: None, facts })
        .await;
    let is_known = |app: &App| {
        app.replica.catalog_cache().read().venue(venue).is_some_and(|venue| venue.facts.name == "Renamed")
    };
    fair.trio.wait_until("the rename has propagated", is_known).await;
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_works_on_office_pages_and_the_order_reaches_the_account() {
    let fair = BoxOfficeCluster::open_confined().await;
    let sign_in = json!({"email": "ops@example.com", "password": PASSWORD});
    let session = fair.send_as_operator(BOX_OFFICE_NODE, "POST", "/v1/sessions", &sign_in).await.json();
    let browse = async |method: &str, path: &str, cookies: &str, form: String| {
        let request = build_request(method, path)
            .header("cookie", cookies)
            .header("content-type", "application/x-www-form-urlencoded");
        with_timeout("a page", send(fair.trio.town.address(1), request.body(Full::from(form)).unwrap())).await
    };
    let stale =
        format!("marquee_access=over; marquee_refresh={}", session["refresh_token"].as_str().unwrap());
    let path = format!("/performances/{}", fair.on_sale.performance);
    let seats = browse("GET", &path, &stale, String::new()).await;
    let set = seats.headers.get_all("set-cookie").iter();
    let cookies =
        set.map(|set| set.to_str().unwrap().split(';').next().unwrap()).collect::<Vec<_>>().join("; ");
    let form = |page: &TestResponse, fields: &str| {
        let (_before, token) =
            str::from_utf8(&page.body).unwrap().split_once("name=\"csrf-token\" content=\"").unwrap();
        format!("csrf={}&{fields}", token.split('"').next().unwrap())
    };
    // A form rendered by one node is accepted by another, in both directions.
    let home = browse("GET", "/", &cookies, String::new()).await;
    let held = browse("POST", &format!("{path}/hold"), &cookies, form(&home, "quantity=1")).await;
    assert_eq!(held.status, 303, "{held:?}");
    let checkout = browse("GET", held.header("location"), &cookies, String::new()).await;
    assert_eq!(checkout.status, 200, "{checkout:?}");
    let paid = browse("POST", held.header("location"), &cookies, form(&checkout, "method=card_ok")).await;
    assert_eq!(paid.status, 303, "{paid:?}");
    assert_eq!(browse("POST", "/sign-out", &cookies, form(&seats, "")).await.status, 303);

    let is_done =
        |app: &App| app.replica.snapshot().unwrap().ledger().unwrap().tasks(0, 1).unwrap().is_empty();
    fair.trio.town.wait_until("the office's outbox is empty", BOX_OFFICE_NODE, is_done).await;
    let account = fair.app(1).tokens.unverified_account(fair.trio.town.operator_token()).unwrap();
    let orders =
        fair.app(1).replica.context().account_orders(DIRECTORY_GROUP, account, None, 9).await.unwrap();
    assert_eq!(orders[0].0.buyer.email, "ops@example.com");
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_rejoins_after_certificate_expiry_but_an_outdated_copy_cannot() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let folder = fair.trio.town.settings(BOX_OFFICE_NODE).storage.data_dir;
    let ended = {
        let app = fair.app(1);
        let long_ago = Validity::starting_at(SystemTime::now() - 200 * DAY, 90 * DAY);
        let key = app.replica.context().views.current().offices()[&BOX_OFFICE_ID].keys.identity;
        let issued = app.net.as_ref().unwrap().belonging.authority().unwrap().issue_confined(
            BOX_OFFICE_ID,
            key,
            long_ago,
        );
        let secret = KeyFolder::open_named(&folder, "joining").unwrap().secret("newcomer").unwrap();
        NodeIdentity::from_issued(&issued.unwrap(), &secret).unwrap()
    };
    for node in [BOX_OFFICE_NODE, 1, 2] {
        fair.trio.town.stop(node).await;
    }
    let older = fs::read(folder.join("cluster/cluster.json")).unwrap();
    fs::write(folder.join("cluster/node.pem"), ended.to_pem()).unwrap();
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    fair.trio.town.wait_for_leader(BOX_OFFICE_NODE, BOX_OFFICE_NODE).await;
    let sold = fair.buy(BOX_OFFICE_NODE, 0).await;

    fair.trio.town.start(1).await;
    fair.trio
        .town
        .wait_until("the office has reconnected", 1, |app| app.net.as_ref().unwrap().is_alive(BOX_OFFICE_ID))
        .await;
    assert_eq!(
        fair.verify_code(1, &fair.ticket_code(&sold).await).unwrap().ticket.order().to_string(),
        sold.id
    );

    fair.trio.town.stop(BOX_OFFICE_NODE).await;
    fs::write(folder.join("cluster/cluster.json"), older).unwrap();
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    assert_eq!(barring_reason(&fair.trio.town.wait_for_stop(BOX_OFFICE_NODE).await), BanReason::Outdated);
    fair.trio.close().await;
}

fn barring_reason(served: &Result<(), ServeError>) -> BanReason {
    let Err(ServeError::Barred(MembershipFileError::Barred { why, .. })) = served else {
        panic!("{served:?}")
    };
    *why
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_office_is_revoked_and_its_sold_tickets_stay_valid() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let order = fair.buy(1, 0).await;
    let honest = fair.ticket_code(&order).await;
    fair.wait_until_replicated().await;
    let later = fair.sign_at_box_office(&fair.on_sale, fair.app(1).now_ms() + 2 * DAY.as_millis() as u64);
    let kept = fair.trio.town.settings(BOX_OFFICE_NODE).storage.data_dir.join("cluster/cluster.json");
    let unbarred = fs::read(&kept).unwrap();
    fair.send_as_operator(1, "POST", "/v1/cluster/nodes/n2/removal?stolen=true", &Value::Null)
        .await
        .assert_problem(409, "not-confined");
    assert_eq!(fair.run_cli(1, &["remove", "node-3", "--stolen", "--plan"]).await, ExitCode::SUCCESS);
    assert!(fair.verify_code(1, &later).is_ok());

    assert_eq!(fair.run_cli(1, &["remove", "node-3", "--stolen"]).await, ExitCode::SUCCESS);
    assert_eq!(barring_reason(&fair.trio.town.wait_for_stop(BOX_OFFICE_NODE).await), BanReason::Removed);
    assert_eq!(
        (fair.verify_code(1, &later), fair.trusted_key_numbers(&fair.on_sale)),
        (Err(CodeError::Invalid), vec![1])
    );
    let claims = fair.verify_code(1, &honest).unwrap();

    assert_eq!(fair.run_cli(1, &["promote", "n3", "--accept-loss"]).await, ExitCode::SUCCESS);
    let venue = fair.on_sale.venue.partition();
    fair.trio
        .wait_until("another group owns the venue", |app| {
            app.replica.context().views.current().group_of_venue(venue) != GroupId(BOX_OFFICE_NODE)
        })
        .await;
    assert_eq!(
        fair.app(1).selling.ticket_keys().all_possible_codes(&claims),
        [fair.ticket_code(&order).await, honest]
    );
    fair.reopen_sales().await;
    fair.hold(1, 0).await.assert_problem(409, "seats-taken");

    // The office stays barred even if its own record of the removal is erased and its peers have restarted.
    for node in [1, 2] {
        fair.trio.town.stop(node).await;
        fair.trio.town.start(node).await;
        assert!(fair.app(node).net.as_ref().unwrap().belonging.lost_nodes().contains(&BOX_OFFICE_ID));
    }
    fs::write(kept, unbarred).unwrap();
    fair.trio.town.start(BOX_OFFICE_NODE).await;
    assert_eq!(barring_reason(&fair.trio.town.wait_for_stop(BOX_OFFICE_NODE).await), BanReason::Removed);
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn booking_page_of_the_office_keeps_the_bookings_of_other_venues_in_the_browser() {
    let fair = BoxOfficeCluster::open_confined().await;
    let order = fair.buy(1, 0).await;
    let other = format!("{}:{}", OrderId::from_parts(1, fair.on_sale.venue.partition() + 1, 1), order.token);
    let cookies = format!("marquee_order={}; marquee_bookings={other}", order.token);
    let request = build_request("GET", &format!("/bookings/{}", order.id)).header("cookie", cookies);
    let page =
        with_timeout("a page", send(fair.trio.town.address(1), request.body(Full::default()).unwrap())).await;
    let expected = format!("marquee_bookings={}:{}.{other};", order.id, order.token);
    let mut set_cookies = page.headers.get_all("set-cookie").iter();
    assert!(set_cookies.any(|cookie| cookie.to_str().unwrap().starts_with(&expected)), "{page:?}");
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn venue_of_an_office_sells_and_moves_after_a_restore() {
    let mut fair = BoxOfficeCluster::open_confined().await;
    let order = fair.buy(1, 0).await;
    let code = fair.ticket_code(&order).await;
    let products = format!("/v1/venues/{}/card-products", fair.on_sale.venue);
    let product = fair.send_as_operator(1, "POST", &products, &gift_card()).await;
    assert_eq!(product.status, 201, "{product:?}");
    let [safe, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let key = write_backup(fair.app(1), safe.path()).await;
    let town = &mut fair.trio.town;
    for node in [BOX_OFFICE_NODE, 2, 1] {
        town.stop(node).await;
    }
    town.settings_mut(1).storage.data_dir = data.path().to_owned();
    let options = store_options(&town.settings(1)).unwrap();
    backup::restore(&[(safe.path().join("backup"), key)], &options, DAY).unwrap();
    backup::confirm_restore(&options.data_dir).unwrap();
    town.start(1).await;
    town.wait_for_leader(BOX_OFFICE_NODE, 1).await;
    // From the second start on, the node knows the box office before it has read the directory.
    town.stop(1).await;
    town.start(1).await;
    for group in 1..=3 {
        town.wait_for_leader(group, 1).await;
    }

    let reopened = town.send(1, "POST", routes::SALES_REOPENING.path, &Value::Null).await;
    assert_eq!(reopened.json()["groups"][2]["venues"], 1, "{reopened:?}");
    assert!(!fair.app(1).is_box_office_only(fair.on_sale.venue.partition()));
    assert_eq!(fair.ticket_code(&order).await, code);
    assert_eq!(fair.trio.count_matches(1, "Guest").await, 1);
    fair.buy(1, 1).await;
    fair.trio.move_venue(&fair.on_sale, 1).await;
    fair.buy(1, 2).await;
    assert_eq!(fair.trio.count_matches(1, "Guest").await, 3);
    let holds = format!("/v1/card-products/{}/holds", product.json()["id"].as_str().unwrap());
    let held = fair.trio.town.send(1, "POST", &holds, &json!({"amount": 3000})).await;
    assert_eq!(held.status, 201, "{held:?}");
    fair.trio.close().await;
}
