//! A confined box office node sells tickets for its own venues, but holds no cluster secrets and has no other
//! permissions.

use std::fs;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http_body_util::Full;
use marquee_ledger::{AccountId, OrderId, Request};
use marquee_node::accounts::{self, Role, Roles, SessionId};
use marquee_node::catalog::{self, Action, By, Created};
use marquee_node::cluster::identity::{Barring, BelongingError};
use marquee_node::cluster::joining::{self, JoinError};
use marquee_node::cluster::queries::accounts::AccountByEmail;
use marquee_node::cluster::queries::orders::Orders;
use marquee_node::directory::{self, DIRECTORY, NodeStatus, Office};
use marquee_node::http::App;
use marquee_node::keys::KeyFolder;
use marquee_node::machine::{Answer, Command, encode_command};
use marquee_node::messages::{self, About, Draft, MessageId};
use marquee_node::node::{ServeError, facts};
use marquee_node::replica::Failure;
use marquee_node::selling::codes::{CodeError, TicketClaims, TicketKeys};
use marquee_replication::transport::{Kind, call};
use marquee_replication::trust::{NodeIdentity, Validity};
use marquee_replication::{GroupId, NodeId};
use serde_json::{Value, json};

use crate::cluster::PASSWORD;
use crate::house::{ask, send};
use crate::promoting::{Bought, COUNTER, Fair};
use crate::show;
use crate::town::{folder, guarded};
use crate::trio::OnSale;

const OFFICE: NodeId = NodeId(COUNTER);
const DAY: Duration = Duration::from_secs(24 * 3_600);
const BY: By = By { account: AccountId(1), operator: true };

impl Fair {
    fn app(&self, node: u64) -> &App {
        self.trio.town.app(node)
    }

    async fn code(&self, order: &Bought) -> String {
        self.read(1, order).await["tickets"][0]["code"].as_str().unwrap().to_owned()
    }

    fn verify(&self, node: u64, code: &str) -> Result<TicketClaims, CodeError> {
        self.app(node).selling.keys().verify(code, 0)
    }

    /// Returns the numbers of the signing keys that the venue's door scanners trust.
    fn trusted_at(&self, on_sale: &OnSale) -> Vec<u32> {
        self.app(1).selling.keys().public_of(on_sale.venue.partition()).iter().map(|key| key.0).collect()
    }

    fn keys_of(&self, node: u64) -> KeyFolder {
        KeyFolder::open(&self.trio.town.settings(node).storage.data_dir).unwrap()
    }

    /// Signs a code for a ticket sold at `sold_ms`, using the key on the box office's disk.
    fn signed_there(&self, on_sale: &OnSale, sold_ms: u64) -> String {
        let ticket = OrderId::from_parts(sold_ms, on_sale.venue.partition(), 9).ticket(0);
        let claims =
            TicketClaims { ticket, performance: on_sale.performance, serial: 0, starts_at_ms: sold_ms };
        TicketKeys::open(&self.keys_of(COUNTER)).unwrap().code(&claims)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_has_no_cluster_secrets_and_signs_only_for_its_venues() {
    let fair = Fair::confined().await;
    let (town, office) = (&fair.trio.town, fair.app(COUNTER));
    assert!(!town.settings(COUNTER).storage.data_dir.join("cluster/authority.pem").exists());
    let secrets = fair.keys_of(1).shared().unwrap();
    for (name, secret) in fair.keys_of(COUNTER).shared().unwrap() {
        assert!(secrets.iter().all(|known| known.1 != secret), "{name}");
    }
    let (now_ms, roles) = (office.now_ms(), Roles::default().with(Role::Operator));
    let (minted, _claims) = office.tokens.issue(AccountId(0), SessionId::random(now_ms), roles, now_ms);
    for node in [1, COUNTER] {
        assert!(fair.app(node).tokens.check(&minted, now_ms).is_err());
        assert!(fair.app(node).tokens.check(town.operator(), now_ms).is_ok());
    }

    let code = fair.code(&fair.buy(1, 0).await).await;
    let claims = fair.verify(2, &code).unwrap();
    assert_eq!(fair.app(1).selling.keys().code(&claims), code, "an e-mailed ticket has the same code");
    let all = fair.app(1).selling.keys().codes(&claims);
    assert!(all.len() == 2 && all.contains(&code));
    assert!(all.iter().all(|code| fair.verify(COUNTER, code) == Ok(claims)));
    let is_told = |app: &App| {
        app.replica
            .context()
            .spread
            .free(claims.performance)
            .is_some_and(|told| told.capacity - told.free == 1)
    };
    fair.trio.until("availability has propagated", is_told).await;

    let other = fair.trio.sell(1).await;
    let foreign = fair.signed_there(&other, now_ms);
    assert_eq!((fair.verify(1, &foreign), fair.trusted_at(&other)), (Err(CodeError::Invalid), vec![1]));
    let listed =
        fair.operator(1, "GET", marquee_node::http::routes::TICKET_KEYS.path, &Value::Null).await.json();
    assert_eq!(listed["keys"][1]["venues"], json!([fair.on_sale.venue.to_string()]), "{listed}");
    for to in [2, COUNTER].map(GroupId) {
        let entrust = directory::Command::Entrust { venue: other.venue.partition(), to };
        fair.app(1).replica.directory(None, entrust).await.unwrap().unwrap();
    }
    assert!(fair.verify(1, &foreign).is_ok());
    assert_eq!(fair.trusted_at(&other), [1, Office::number_of(OFFICE)]);

    let named = json!({"nodes": ["n1", "n2", "n3"]});
    fair.operator(1, "PUT", "/v1/cluster/groups/g1/replicas", &named).await.problem(422, "unfit-replicas");
    let named = directory::Command::SetReplicas { group: DIRECTORY, replicas: vec![NodeId(1), OFFICE] };
    assert_eq!(
        fair.app(1).replica.directory(None, named).await.unwrap(),
        Err(directory::Refusal::UnfitReplicas)
    );
    assert_eq!(office.replica.context().replicas().len(), 1);
    assert!(!fair.findings(1).await.contains(&"too-few-replicas".to_owned()));

    // A joining node aborts before sending its join token to a confined box office.
    let ((_folder, settings), at) = (folder(4, 3), office.net.as_ref().unwrap().address);
    let joined = joining::join(&settings, facts(&settings, at, at), at, &town.token().await).await;
    assert!(matches!(joined, Err(JoinError::Transport { source, .. }) if !source.may_have_arrived()));
    fair.trio.close().await;
}

/// Returns commands that only full nodes may submit to the first group, which sells `other`.
fn foreign_commands(other: &OnSale) -> Vec<Command> {
    let (venue, performance) = (other.venue.partition(), other.performance);
    let order = OrderId::from_parts(1, venue, 1);
    let directory = |command| Command::Directory { key: None, command };
    let ledger = |command| Command::Ledger(Request { key: None, command });
    let accounts = |command| Command::Accounts { key: None, command };
    let letter = |about| {
        let (to, language) = ("ann@example.com".parse().unwrap(), "en".to_owned());
        let draft = Draft { id: MessageId(1), to, account: None, language, about, performance: None };
        Command::Messages(messages::Command::Write { shard: 0, messages: vec![draft] })
    };
    let rename = Action::UpdateVenue { venue: other.venue, version: None, facts: show::venue_facts("Other") };
    vec![
        directory(directory::Command::IssueToken { hash: [1; 32], expires_ms: u64::MAX }),
        directory(directory::Command::SetStatus { node: NodeId(2), status: NodeStatus::Removed }),
        directory(directory::Command::Entrust { venue, to: GroupId(COUNTER) }),
        directory(directory::Command::BeginMove { venue, to: GroupId(COUNTER) }),
        directory(directory::Command::FinishMove { venue, epoch: 1, to: GroupId(COUNTER) }),
        directory(directory::Command::PlaceVenue { group: DIRECTORY }),
        ledger(marquee_ledger::Command::CancelPerformance { performance, reason: String::new() }),
        ledger(marquee_ledger::Command::AwaitTurn { order }),
        accounts(accounts::Command::SetRoles { account: BY.account, version: None, roles: Roles::default() }),
        accounts(accounts::Command::IndexOrder { account: BY.account, order }),
        letter(About::Password { account: BY.account, credential: 1 }),
        letter(About::Order { order, notice: marquee_ledger::change::Notice::Booked }),
        Command::Catalog { key: None, command: catalog::Command { by: BY, action: rename } },
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peers_accept_only_office_requests_about_its_own_venues() {
    let fair = Fair::confined().await;
    let (other, office) = (fair.trio.sell(1).await, &fair.app(COUNTER).replica);
    for command in foreign_commands(&other) {
        let answered = office.context().command(DIRECTORY, encode_command(&command), true).await;
        assert!(matches!(answered, Err(Failure::Confined)), "{command:?}: {answered:?}");
    }
    let orders = Orders(vec![OrderId::from_parts(1, other.venue.partition(), 1)]);
    assert!(matches!(office.context().query(DIRECTORY, orders).await, Err(Failure::Confined)));
    let account = AccountByEmail("ops@example.com".to_owned());
    assert!(matches!(office.context().query(DIRECTORY, account).await, Err(Failure::Confined)));
    fair.operator(COUNTER, "POST", "/v1/cluster/tokens", &json!({})).await.problem(403, "forbidden");

    // Open an empty append stream. An accepted stream ends without a reply; a rejected one gets a refusal.
    for (from, group, is_refused) in [(COUNTER, 1, true), (COUNTER, COUNTER, false), (2, 1, false)] {
        let opening = Bytes::from([&[1, 2], &group.to_le_bytes()[..]].concat());
        let transport = &*fair.app(from).net.as_ref().unwrap().transport;
        let answer =
            guarded("the end of the stream", call(transport, NodeId(1), Kind::Consensus, opening, DAY)).await;
        assert_eq!(answer.is_ok(), is_refused, "n{from} of g{group}: {answer:?}");
    }

    // A venue in the office's own log is ignored by peers until the directory assigns it to the office.
    let number = other.venue.partition() + 1;
    let action = Action::CreateVenue { number: Some(number), key: None, facts: show::venue_facts("Early") };
    let create = Command::Catalog { key: None, command: catalog::Command { by: BY, action } };
    let made = office.propose_here(encode_command(&create)).await.unwrap();
    let Answer::Catalog(Ok(catalog::Outcome::Created(made))) = made else { panic!("{made:?}") };
    let Created::Venue(early) = made[0] else { panic!() };
    let (venue, facts) = (fair.on_sale.venue, show::venue_facts("Renamed"));
    fair.trio.change(COUNTER, Action::UpdateVenue { venue, version: None, facts }).await;
    let name = |app: &App, venue| {
        app.replica.catalog_copy().read().venue(venue).map(|venue| venue.facts.name.clone())
    };
    fair.trio
        .until("the later change has propagated", |app| name(app, venue).as_deref() == Some("Renamed"))
        .await;
    assert_eq!([1, 2].map(|node| name(fair.app(node), early)), [None, None]);
    let placed = office.directory(None, directory::Command::PlaceVenue { group: office.id() }).await;
    assert_eq!(placed.unwrap(), Ok(directory::Outcome::Placed(number)));
    fair.trio.until("the withheld venue has propagated", |app| name(app, early).is_some()).await;
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn venues_move_to_and_from_an_office_and_changes_reach_non_replicas() {
    let mut fair = Fair::confined().await;
    fair.trio.town.join_confined(4, 3).await;
    let performance = fair.on_sale.performance;
    fair.trio
        .until("the performance has propagated", |app| {
            app.replica.catalog_copy().read().performance(performance).is_some()
        })
        .await;
    let mut codes = vec![fair.code(&fair.buy(4, 0).await).await];
    let is_told = |app: &App| {
        app.replica.context().spread.free(performance).is_some_and(|told| told.capacity - told.free == 1)
    };
    fair.trio.until("availability has propagated", is_told).await;
    for (seat, to) in [(1, 2), (2, COUNTER)] {
        fair.trio.move_venue(&fair.on_sale, to).await;
        codes.push(fair.code(&fair.buy(COUNTER, seat).await).await);
    }
    for node in 1..=4 {
        assert!(codes.iter().all(|code| fair.verify(node, code).is_ok()), "n{node}");
    }
    let (venue, facts) = (fair.on_sale.venue, show::venue_facts("Renamed"));
    fair.trio.change(COUNTER, Action::UpdateVenue { venue, version: None, facts }).await;
    let is_known = |app: &App| {
        app.replica.catalog_copy().read().venue(venue).is_some_and(|venue| venue.facts.name == "Renamed")
    };
    fair.trio.until("the rename has propagated", is_known).await;
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_works_on_office_pages_and_the_order_reaches_the_account() {
    let fair = Fair::confined().await;
    let sign_in = json!({"email": "ops@example.com", "password": PASSWORD});
    let session = fair.operator(COUNTER, "POST", "/v1/sessions", &sign_in).await.json();
    let browse = async |method: &str, path: &str, cookies: &str, form: String| {
        let request = ask(method, path)
            .header("cookie", cookies)
            .header("content-type", "application/x-www-form-urlencoded");
        guarded("a page", send(fair.trio.town.address(1), request.body(Full::from(form)).unwrap())).await
    };
    let stale =
        format!("marquee_access=over; marquee_refresh={}", session["refresh_token"].as_str().unwrap());
    let path = format!("/performances/{}", fair.on_sale.performance);
    let seats = browse("GET", &path, &stale, String::new()).await;
    let set = seats.headers.get_all("set-cookie").iter();
    let cookies =
        set.map(|set| set.to_str().unwrap().split(';').next().unwrap()).collect::<Vec<_>>().join("; ");
    let form = |page: &crate::house::Answer, fields: &str| {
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
    fair.trio.town.until("the office's outbox is empty", COUNTER, is_done).await;
    let account = fair.app(1).tokens.account_in(fair.trio.town.operator()).unwrap();
    let orders = fair.app(1).replica.context().orders_of(DIRECTORY, account, None, 9).await.unwrap();
    assert_eq!(orders[0].0.buyer.email, "ops@example.com");
    fair.trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn office_rejoins_after_certificate_expiry_but_an_outdated_copy_cannot() {
    let mut fair = Fair::confined().await;
    let folder = fair.trio.town.settings(COUNTER).storage.data_dir;
    let ended = {
        let (app, long_ago) = (fair.app(1), Validity::starting(SystemTime::now() - 200 * DAY, 90 * DAY));
        let key = app.replica.context().views.now().offices()[&OFFICE].keys.identity;
        let issued =
            app.net.as_ref().unwrap().belonging.authority().unwrap().issue_confined(OFFICE, key, long_ago);
        let secret = KeyFolder::named(&folder, "joining").unwrap().secret("newcomer").unwrap();
        NodeIdentity::from_issued(&issued.unwrap(), &secret).unwrap()
    };
    for node in [COUNTER, 1, 2] {
        fair.trio.town.stop(node).await;
    }
    let older = fs::read(folder.join("cluster/cluster.json")).unwrap();
    fs::write(folder.join("cluster/node.pem"), ended.to_pem()).unwrap();
    fair.trio.town.start(COUNTER).await;
    fair.trio.town.until_home(COUNTER, COUNTER).await;
    let sold = fair.buy(COUNTER, 0).await;

    fair.trio.town.start(1).await;
    fair.trio
        .town
        .until("the office has reconnected", 1, |app| app.net.as_ref().unwrap().is_alive(OFFICE))
        .await;
    assert_eq!(fair.verify(1, &fair.code(&sold).await).unwrap().ticket.order().to_string(), sold.id);

    fair.trio.town.stop(COUNTER).await;
    fs::write(folder.join("cluster/cluster.json"), older).unwrap();
    fair.trio.town.start(COUNTER).await;
    assert_eq!(barring(&fair.trio.town.stopped(COUNTER).await), Barring::Outdated);
    fair.trio.close().await;
}

fn barring(served: &Result<(), ServeError>) -> Barring {
    let Err(ServeError::Barred(BelongingError::Barred { why, .. })) = served else { panic!("{served:?}") };
    *why
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stolen_office_is_revoked_and_its_sold_tickets_stay_valid() {
    let mut fair = Fair::confined().await;
    let order = fair.buy(1, 0).await;
    let honest = fair.code(&order).await;
    fair.until_copied().await;
    let later = fair.signed_there(&fair.on_sale, fair.app(1).now_ms() + 2 * DAY.as_millis() as u64);
    let kept = fair.trio.town.settings(COUNTER).storage.data_dir.join("cluster/cluster.json");
    let unbarred = fs::read(&kept).unwrap();
    fair.operator(1, "POST", "/v1/cluster/nodes/n2/removal?stolen=true", &Value::Null)
        .await
        .problem(409, "not-confined");
    assert_eq!(fair.command(1, &["remove", "node-3", "--stolen", "--plan"]).await, ExitCode::SUCCESS);
    assert!(fair.verify(1, &later).is_ok());

    assert_eq!(fair.command(1, &["remove", "node-3", "--stolen"]).await, ExitCode::SUCCESS);
    assert_eq!(barring(&fair.trio.town.stopped(COUNTER).await), Barring::Removed);
    assert_eq!((fair.verify(1, &later), fair.trusted_at(&fair.on_sale)), (Err(CodeError::Invalid), vec![1]));
    let claims = fair.verify(1, &honest).unwrap();

    assert_eq!(fair.command(1, &["promote", "n3", "--accept-loss"]).await, ExitCode::SUCCESS);
    let venue = fair.on_sale.venue.partition();
    fair.trio
        .until("another group owns the venue", |app| {
            app.replica.context().views.now().group_of_venue(venue) != GroupId(COUNTER)
        })
        .await;
    assert_eq!(fair.app(1).selling.keys().codes(&claims), [fair.code(&order).await, honest]);
    fair.hold(1, 0).await.problem(409, "seats-taken");

    // The office stays barred even if its own record of the removal is erased and its peers have restarted.
    for node in [1, 2] {
        fair.trio.town.stop(node).await;
        fair.trio.town.start(node).await;
        assert!(fair.app(node).net.as_ref().unwrap().belonging.lost().contains(&OFFICE));
    }
    fs::write(kept, unbarred).unwrap();
    fair.trio.town.start(COUNTER).await;
    assert_eq!(barring(&fair.trio.town.stopped(COUNTER).await), Barring::Removed);
    fair.trio.close().await;
}
