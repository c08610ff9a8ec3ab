//! Replays and opens data directories recorded with earlier releases.
//!
//! The recordings are in `tests/recorded/`, one directory per data format. `tests/record` creates them and
//! describes their contents. A failure here means that replicas would diverge during an upgrade, or that a
//! node would lose sales.
//!
//! These tests take minutes, and tests start in alphabetical order, so the module's name must sort early.

mod conversion;
mod old_levels;
mod restores;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::future::select_all;
use http_body_util::Full;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::replica::{Replica, Snapshot};
use marquee_config::Settings;
use marquee_http::App;
use marquee_ledger::audit::audit;
use marquee_ledger::store::command_log::{ChainLink, link_at};
use marquee_ledger::store::read::Reader;
use marquee_replication::trust::Validity;
use marquee_replication::{
    GroupId, LogContents, Machine as _, StateInspection, StoreOptions, applied_index, inspect_log,
    inspect_state,
};
use marquee_server::node::{Node, confirm_clock};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::machine::{
    ChangePublisher, GroupStateMachine, PublicChange, PublicSnapshot, PublicSupplements, Subscribers,
};
use marquee_state::sales_index::SalesIndex;
use redb::backends::InMemoryBackend;
use redb::{Database, ReadTransaction, ReadableDatabase, TableHandle};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpListener;

use self::old_levels::{Seller, unchanged_orders};
use crate::fixtures::test_cluster::{wait_for_port, with_timeout};
use crate::fixtures::test_node::{TestResponse, build_request, send, with_json_body as with_json};
use crate::operations::administration::CERTIFICATE_LIFETIME;

/// Password of the accounts in the recordings.
const PASSWORD: &str = "correct horse battery";

/// An unpacked recording.
struct Recording {
    name: String,
    folder: TempDir,
    /// Orders, other responses and ledger heads as reported by the release that made the recording.
    expected: Value,
}

impl Recording {
    fn directory() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/recorded")
    }

    /// Unpacks the recordings of the selected stories for every data format, one at a time.
    fn unpack_all(is_selected: fn(&str) -> bool) -> impl Iterator<Item = Self> {
        let list = |folder: &Path| fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let mut found = BTreeSet::new();
        for format in list(&Self::directory()).filter(|path| path.is_dir()) {
            let story = |file: PathBuf| Some(file.file_name()?.to_str()?.split_once('.')?.0.to_owned());
            let stories: BTreeSet<String> = list(&format).filter_map(story).collect();
            let is_complete = stories.contains("lone") && stories.contains("cluster");
            assert!(is_complete, "{} lacks a story that every release can record", format.display());
            let selected = stories.into_iter().filter(|name| !name.is_empty() && is_selected(name));
            found.extend(selected.map(|name| (format.clone(), name)));
        }
        assert!(!found.is_empty(), "no recordings found");
        found.into_iter().map(|(format, name)| Self::unpack(&format, &name))
    }

    fn unpack(format: &Path, name: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let archive = File::open(format.join(format!("{name}.tar.zst"))).unwrap();
        unpack_tar(zstd::Decoder::new(archive).unwrap(), folder.path());
        let expected = fs::read_to_string(format.join(format!("{name}.json"))).unwrap();
        let number = format.file_name().unwrap().to_string_lossy();
        Self { name: format!("{name} of format {number}"), folder, expected: expected.parse().unwrap() }
    }

    fn nodes(&self) -> impl Iterator<Item = &String> {
        self.expected["ledger_heads"].as_object().unwrap().keys()
    }

    fn orders(&self) -> Vec<&Value> {
        self.expected["orders"].as_array().unwrap().iter().collect()
    }

    /// Loads a node's recorded settings. Their limits affect the results of the logged commands.
    fn settings(&self, node: &str) -> Settings {
        Settings::load(&self.folder.path().join(format!("{node}.toml"))).unwrap()
    }

    fn data_dir(&self, when: &str, node: &str) -> PathBuf {
        self.folder.path().join(when).join(node)
    }

    /// Opens a node's state. The transaction is readable as long as the `StateInspection` is alive.
    fn open_state(&self, when: &str, node: &str) -> (StateInspection, ReadTransaction) {
        let held = inspect_state(&StoreOptions::new(self.data_dir(when, node))).unwrap();
        let state = held.begin_read().unwrap();
        (held, state)
    }

    fn read_log(&self, when: &str, node: &str, group: GroupId) -> LogContents {
        inspect_log(&StoreOptions::new(self.data_dir(when, node))).unwrap().read_group(group).unwrap()
    }
}

/// Unpacks the directories and regular files of a ustar archive.
fn unpack_tar(mut archive: impl Read, into: &Path) {
    const BLOCK: u64 = 512;
    loop {
        let mut header = [0; BLOCK as usize];
        archive.read_exact(&mut header).unwrap();
        let text = |from: usize, to: usize| {
            let field = header[from..to].split(|byte| *byte == 0).next().unwrap();
            str::from_utf8(field).unwrap().trim()
        };
        let path = into.join(text(345, 500)).join(text(0, 100));
        let length = text(124, 136);
        if text(0, 100).is_empty() {
            return;
        }
        let length = u64::from_str_radix(length, 8).unwrap();
        if header[156] == b'5' {
            fs::create_dir_all(path).unwrap();
        } else {
            io::copy(&mut archive.by_ref().take(length), &mut File::create(path).unwrap()).unwrap();
        }
        let padding = length.next_multiple_of(BLOCK) - length;
        io::copy(&mut archive.by_ref().take(padding), &mut io::sink()).unwrap();
    }
}

/// Lists the groups in a state database, based on its table names.
fn list_groups(state: &ReadTransaction) -> BTreeSet<GroupId> {
    let tables = state.list_tables().unwrap();
    let group = |name: &str| name.split_once('/')?.0.strip_prefix('g')?.parse().ok().map(GroupId);
    tables.filter_map(|table| group(table.name())).collect()
}

/// Compares both journals (of the ledger and of all other state) entry by entry and reports the first
/// difference.
fn assert_journals_equal(
    of: &str,
    group: GroupId,
    upto: u64,
    recorded: &ReadTransaction,
    found: &ReadTransaction,
) {
    let links = |state: &ReadTransaction, index: u64| -> [(&str, Option<ChainLink>); 2] {
        let namespace = group.table_prefix();
        let ledger = Reader::open(state, &namespace).unwrap().chain_link_at(index).unwrap();
        let parts = link_at(state, &format!("{namespace}/parts_journal"), index).unwrap();
        [("ledger's", ledger), ("parts'", parts)]
    };
    for index in 0..=upto {
        for ((journal, was), (_journal, is)) in links(recorded, index).into_iter().zip(links(found, index)) {
            assert_eq!(
                is, was,
                "{of}, {group}: entry {index} is the first to differ, in the {journal} journal"
            );
        }
    }
}

fn assert_index_matches_ledger(of: &str, group: GroupId, state: &ReadTransaction) {
    let namespace = group.table_prefix();
    let index = SalesIndex::open(state, &namespace).unwrap();
    let ledger = Reader::open(state, &namespace).unwrap();
    assert_eq!(index.first_difference(&ledger).unwrap(), None, "{of}, {group}");
}

struct NoopPublisher;

impl ChangePublisher for NoopPublisher {
    fn opened(&self, _group: GroupId, _opened: PublicSnapshot, _extensions: &PublicSupplements) {}
    fn committed(
        &self,
        _group: GroupId,
        _changes: Vec<(u64, PublicChange)>,
        _extensions: &PublicSupplements,
    ) {
    }
}

/// Applies a group's log from its first entry to a new state machine and returns the resulting state.
fn replay_log(of: &str, settings: &Settings, group: GroupId, log: &LogContents) -> Database {
    let selling = &settings.cluster.selling;
    let options = marquee_ledger::Options {
        places_per_hold_max: selling.places_per_hold.into(),
        holds_per_holder_max: selling.holds_per_buyer.into(),
        ..marquee_ledger::Options::default()
    };
    let audience = Subscribers {
        revocations: Arc::default(),
        listeners: Vec::new(),
        publisher: Arc::new(NoopPublisher),
    };
    let mut machine = GroupStateMachine::new(group, options, audience);
    let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
    let state = database.begin_write().unwrap();
    machine.open(&state).unwrap();
    for entry in &log.entries {
        let mut answers = Vec::new();
        let applied = machine.apply(&state, entry.at, &entry.commands, &mut answers);
        applied.unwrap_or_else(|error| {
            panic!("{of}, {group}: entry {}: {}", entry.at.index, error.format_chain())
        });
        machine.committed();
    }
    state.commit().unwrap();
    database
}

#[test]
fn recorded_logs_replay_to_the_same_hashes() {
    for recording in Recording::unpack_all(|story| !["backup", "archive"].contains(&story)) {
        let mut all = BTreeSet::new();
        let mut whole = BTreeSet::new();
        for node in recording.nodes() {
            let of = format!("{}, {node}", recording.name);
            let (_held, recorded) = recording.open_state("stopped", node);
            for group in list_groups(&recorded) {
                all.insert(group);
                let mut log = recording.read_log("stopped", node, group);
                // The node that stops last can append an entry that no quorum is left to commit.
                let applied = applied_index(&recorded, group).unwrap();
                log.entries.retain(|entry| entry.at.index <= applied);
                // A replica that started from a snapshot lacks the start of the log.
                if log.first > 0 {
                    continue;
                }
                whole.insert(group);
                let database = replay_log(&of, &recording.settings(node), group, &log);
                let found = database.begin_read().unwrap();
                let last = log.entries.last().unwrap().at.index;
                assert_journals_equal(&of, group, last, &recorded, &found);
                assert_index_matches_ledger(&of, group, &found);
                // Also compare with the ledger head that the release reported.
                let expected = &recording.expected["ledger_heads"][node][group.to_string()];
                let head = Reader::open(&found, &group.table_prefix()).unwrap().chain_head().unwrap();
                let head = head.map(
                    |head| json!({"index": head.index, "hash": data_encoding::HEXLOWER.encode(&head.hash)}),
                );
                assert_eq!(&head.unwrap_or_default(), expected, "{of}, {group}");
            }
        }
        assert_eq!(whole, all, "{}: some groups have no complete log on any node", recording.name);
    }
}

/// A node started on the data directory left by a crash.
struct RecoveredNode {
    name: String,
    node: Arc<Node>,
    address: SocketAddr,
    serving: tokio::task::JoinHandle<()>,
}

impl RecoveredNode {
    async fn open(recording: &Recording, name: &str) -> Self {
        let mut settings = recording.settings(name);
        settings.storage.data_dir = recording.data_dir("crashed", name);
        Self::start(settings).await
    }

    async fn start(settings: Settings) -> Self {
        if let Some(belonging) = ClusterMembership::read(&settings.storage.data_dir).unwrap() {
            // The recorded certificate is only valid for a few weeks.
            belonging
                .renew_certificate(Validity::starting_at(SystemTime::now(), CERTIFICATE_LIFETIME))
                .unwrap();
        }
        Self::start_without_renewal(settings).await
    }

    async fn start_without_renewal(settings: Settings) -> Self {
        let name = settings.node.name.to_string();
        wait_for_port(&settings).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let node = Arc::new(with_timeout("opening a node", Node::open(settings, address)).await.unwrap());
        if node.timekeeper().needs_confirmation() {
            // The recording is old enough to trigger the clock check.
            confirm_clock(node.app(), node.timekeeper()).await.unwrap();
        }
        let serving = tokio::spawn({
            let node = Arc::clone(&node);
            async move { node.serve(listener).await.unwrap() }
        });
        Self { name, node, address, serving }
    }

    fn app(&self) -> &App {
        self.node.app()
    }

    /// Waits until the node has opened its replica of `group`.
    async fn replica(&self, group: GroupId) -> Replica {
        let replica = async {
            loop {
                if let Some(replica) = self.app().replica.context().replica(group) {
                    return replica;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        with_timeout(&format!("the replica of {group} on {}", self.name), replica).await
    }

    /// Waits until the node's replica of `group` has applied entry `index`, and returns its state.
    async fn state_at(&self, group: GroupId, index: u64) -> Snapshot {
        let what = format!("entry {index} of {group} on {}", self.name);
        let replica = self.replica(group).await;
        let mut applied = replica.group().watch_applied_index();
        with_timeout(&what, applied.wait_for(|applied| *applied >= index)).await.unwrap();
        replica.snapshot().unwrap()
    }

    async fn close(self) {
        self.app().stopping.cancel();
        with_timeout("finishing in-flight requests", self.serving).await.unwrap();
        let node = Arc::into_inner(self.node).expect("no other reference to the node remains");
        with_timeout("closing a node", node.close()).await.unwrap();
    }
}

/// Returns each group's last entry that a majority of logs had at the crash, and that was therefore
/// committed.
fn committed_indexes(recording: &Recording) -> BTreeMap<GroupId, u64> {
    let mut lasts: BTreeMap<GroupId, Vec<u64>> = BTreeMap::new();
    let mut is_ahead = false;
    for node in recording.nodes() {
        let (_held, state) = recording.open_state("crashed", node);
        for group in list_groups(&state) {
            let last =
                recording.read_log("crashed", node, group).entries.last().map_or(0, |last| last.at.index);
            let head = Reader::open(&state, &group.table_prefix()).unwrap().chain_head().unwrap();
            is_ahead |= head.is_some_and(|head| head.index < last);
            lasts.entry(group).or_default().push(last);
        }
    }
    assert!(is_ahead, "{}: no log is ahead of its state, so recovery would go untested", recording.name);
    let half = recording.nodes().count() / 2;
    let committed = |(group, mut lasts): (GroupId, Vec<u64>)| {
        lasts.sort_unstable_by(|a, b| b.cmp(a));
        Some((group, *lasts.get(half)?))
    };
    lasts.into_iter().filter_map(committed).collect()
}

/// Starts the crashed nodes and asserts that every recorded sale is intact and that trade goes on.
async fn assert_recovers(recording: &Recording, committed: &BTreeMap<GroupId, u64>) {
    let mut survivors = Vec::new();
    for name in recording.nodes() {
        survivors.push(RecoveredNode::open(recording, name).await);
    }
    for survivor in &survivors {
        let of = format!("{}, {}", recording.name, survivor.name);
        let (_held, recorded) = recording.open_state("stopped", &survivor.name);
        for (group, last) in committed {
            let found = survivor.state_at(*group, *last).await;
            assert_journals_equal(&of, *group, *last, &recorded, found.parts_journal().0);
            let report = audit(found.parts_journal().0, &group.table_prefix(), &mut |_progress| {}).unwrap();
            assert!(report.is_clean(), "{of}, {group}: {:#?}", report.violations);
            let replica = survivor.app().replica.context().replica(*group).unwrap();
            let is_indexed = || replica.snapshot().unwrap().sales_index().unwrap().is_complete().unwrap();
            with_timeout(&format!("the sales index of {of}, {group}"), async {
                while !is_indexed() {
                    replica.group().maintain().await.unwrap();
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            })
            .await;
            assert_index_matches_ledger(&of, *group, replica.snapshot().unwrap().parts_journal().0);
        }
    }

    for group in committed.keys() {
        wait_for_leader(&survivors, *group).await;
    }
    let address = survivors[0].address;
    let token = sign_in(address).await;
    for expected in recording.orders() {
        assert_same_order(recording, address, &token, expected).await;
    }
    assert_same_responses(recording, address, &token).await;
    let seller = Seller { recording, address, token: &token };
    let orders = unchanged_orders(&recording.orders());
    seller.assert_sells(orders[0]).await;
    seller.assert_refunds(orders[0]).await;
    seller.assert_exchanges(orders[1]).await;
    for survivor in survivors {
        survivor.close().await;
    }
}

/// Waits until one of the nodes leads `group`. They can apply their stored entries before that.
async fn wait_for_leader(nodes: &[RecoveredNode], group: GroupId) {
    let elections = nodes.iter().map(|node| {
        Box::pin(async move {
            let mut leader = node.replica(group).await.group().watch_leader();
            leader.wait_for(|view| view.is_home).await.is_ok()
        })
    });
    let (is_elected, ..) = with_timeout(&format!("a leader of {group}"), select_all(elections)).await;
    assert!(is_elected, "{group} has stopped");
}

async fn assert_same_order(recording: &Recording, address: SocketAddr, token: &str, expected: &Value) {
    let path = format!("/v1/bookings/{}", expected["id"].as_str().unwrap());
    let read = get(address, token, &path).await.json();
    assert_json_contains(&format!("{}, {path}", recording.name), &correct_refund(expected, &read), &read);
}

/// Repeats the requests for records other than orders. Only stories from feature level 22 on have them.
async fn assert_same_responses(recording: &Recording, address: SocketAddr, token: &str) {
    let Some(responses) = recording.expected["responses"].as_object() else { return };
    for (path, recorded) in responses {
        let current = get(address, token, path).await.json();
        assert_json_contains(&format!("{}, {path}", recording.name), recorded, &current);
    }
}

/// Requests an API path with a bearer token, or a page with a cookie.
async fn get(address: SocketAddr, token: &str, path: &str) -> TestResponse {
    let request = match path.starts_with("/v1/") {
        true => build_request("GET", path).header("authorization", format!("Bearer {token}")),
        false => build_request("GET", path).header("cookie", format!("marquee_access={token}")),
    };
    let response = with_timeout(path, send(address, request.body(Full::default()).unwrap())).await;
    assert_eq!(response.status, 200, "{response:?}");
    response
}

/// Returns an access token of the organizer.
async fn sign_in(address: SocketAddr) -> String {
    sign_in_as(address, "organizer@example.com").await
}

async fn sign_in_as(address: SocketAddr, email: &str) -> String {
    let body = json!({"email": email, "password": PASSWORD});
    let session = send(address, with_json(build_request("POST", "/v1/sessions"), &body.to_string())).await;
    assert_eq!(session.status, 201, "{session:?}");
    session.json()["access_token"].as_str().unwrap().to_owned()
}

/// Corrects a recorded order's `refund_if_cancelled_now`. Earlier releases counted transferred, used and counter
/// tickets, which the buyer cannot cancel. Only the `current` response shows scans and the sales channel.
fn correct_refund(recorded: &Value, current: &Value) -> Value {
    // Releases that record tax need no correction.
    if !recorded["tax"].is_null() {
        return recorded.clone();
    }
    let is_placed_online = |entry: &Value| entry["what"] == "placed" && entry["actor"]["kind"] == "buyer";
    let is_counter_sale = !current["history"].as_array().unwrap().iter().any(is_placed_online);
    let tickets = recorded["tickets"].as_array().unwrap().iter().enumerate();
    let (excluded, cancellable): (Vec<_>, Vec<_>) =
        tickets.filter(|(_index, ticket)| ticket["status"] == "valid").partition(|(index, ticket)| {
            is_counter_sale || !ticket["holder"].is_null() || current["tickets"][*index]["used"] == true
        });
    let mut corrected = recorded.clone();
    if !excluded.is_empty() {
        let price: i64 =
            cancellable.iter().map(|(_index, ticket)| ticket["price"]["amount"].as_i64().unwrap()).sum();
        let share = recorded["refund_policy"]["share_percent"].as_i64().unwrap();
        let amount = &mut corrected["refund_if_cancelled_now"]["amount"];
        *amount = json!(amount.as_i64().unwrap().min(price * share / 100));
    }
    corrected
}

/// Asserts that `is` contains everything in `was`. Additional fields are allowed.
fn assert_json_contains(at: &str, was: &Value, is: &Value) {
    match (was, is) {
        (Value::Object(was), Value::Object(is)) => {
            for (member, was) in was {
                assert_json_contains(&format!("{at}/{member}"), was, is.get(member).unwrap_or(&Value::Null));
            }
        }
        (Value::Array(was), Value::Array(is)) if was.len() == is.len() => {
            for (index, (was, is)) in was.iter().zip(is).enumerate() {
                assert_json_contains(&format!("{at}/{index}"), was, is);
            }
        }
        _ => assert_eq!(is, was, "{at}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standalone_node_recovers_data_of_earlier_releases() {
    const STORIES: [&str; 8] =
        ["lone", "prices", "season", "cards", "purchases", "admission", "customers", "donations"];
    let unpack = || Recording::unpack_all(|story| STORIES.contains(&story));
    for (looked_at, recording) in unpack().zip(unpack()) {
        assert_recovers(&recording, &committed_indexes(&looked_at)).await;
    }
}

/// The nodes of a recorded cluster use fixed ports, so a file lock prevents concurrent runs of its story.
async fn lock_ports(story: &str) -> File {
    let file = File::create(std::env::temp_dir().join(format!("marquee-recorded-{story}.lock"))).unwrap();
    tokio::task::spawn_blocking(move || file.lock().map(|()| file)).await.unwrap().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_recovers_data_of_earlier_releases() {
    let turn = lock_ports("cluster").await;
    let unpack = || Recording::unpack_all(|story| story == "cluster");
    for (looked_at, recording) in unpack().zip(unpack()) {
        assert_recovers(&recording, &committed_indexes(&looked_at)).await;
    }
    drop(turn);
}

/// The box office stays off, because it cannot renew its own certificate once that has expired.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_node_recovers_box_office_assignments_of_earlier_releases() {
    let turn = lock_ports("offices").await;
    for recording in Recording::unpack_all(|story| story == "offices") {
        let node = RecoveredNode::open(&recording, "n1").await;
        wait_for_leader(std::slice::from_ref(&node), DIRECTORY_GROUP).await;
        assert_same_responses(&recording, node.address, &sign_in(node.address).await).await;
        node.close().await;
    }
    drop(turn);
}
