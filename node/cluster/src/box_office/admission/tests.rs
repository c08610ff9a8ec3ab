use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::{Arc, LazyLock};

use marquee_ledger::{AllotmentId, HoldId};
use marquee_schema_test::{random, variant_names};
use marquee_state::directory::{Change, ForcedTakeover, OfficeKeys, SharedDirectoryView};
use marquee_state::machine::RegisteredCommand;
use marquee_state::messages::{DirectEmail, DirectSubject};
use marquee_state::{organizations, reviews, shards, support, wallets};
use serde::de::DeserializeOwned;

use super::*;

const OFFICE: NodeId = NodeId(3);
const SERVER: GroupId = GroupId(1);
const SAMPLES_PER_VARIANT: usize = 60;
const SAMPLES_MAX: usize = 50_000;
/// Empty, so the box office has no sellers.
static CATALOG: LazyLock<CatalogCache> = LazyLock::new(CatalogCache::default);

/// A directory in which the box office has, and has lost, every venue that a random value can name.
fn permissive_view() -> Arc<DirectoryView> {
    let keys = OfficeKeys { identity: [0; 32], ticket: [0; 32], salt: [0; 32] };
    let office = ConfinedOffice { node: OFFICE, keys, venues: (0..256).collect(), stolen_ms: None };
    let group = office.group();
    let seizure =
        Some(ForcedTakeover { from: group, by: OFFICE, epoch: 0, base: None, is_overtaking: false });
    let placed =
        |venue| Change::Placement(Placement { venue, group, epoch: 0, moving_to: Some(SERVER), seizure });
    let mut changes: Vec<Change> = (0..256).map(placed).collect();
    changes.push(Change::Office(Arc::new(office)));
    let views = SharedDirectoryView::default();
    views.apply_changes(&changes);
    views.current()
}

/// Checks that random values of all variants of `T` are admitted only if `allowed` names their variant. Returns the
/// variants of which some value was admitted.
fn check<T: DeserializeOwned + Debug>(allowed: &str, request: fn(T) -> RpcRequest) -> BTreeSet<String> {
    let view = permissive_view();
    let variants = variant_names::<T>();
    let mut sampled = BTreeSet::new();
    let mut admitted = BTreeSet::new();
    for seed in 0..SAMPLES_MAX {
        // Random values of some variants are rarely valid.
        if seed >= variants.len() * SAMPLES_PER_VARIANT && sampled.len() == variants.len() {
            break;
        }
        let value: T = random(seed as u64, &["EUR", "ann@example.org"]);
        let name: String = format!("{value:?}").chars().take_while(char::is_ascii_alphanumeric).collect();
        if admit_request(&view, &CATALOG, OFFICE, SERVER, request(value)).is_some() {
            assert!(allowed.split(' ').any(|listed| listed == name), "{name} is admitted");
            admitted.insert(name.clone());
        }
        sampled.insert(name);
    }
    assert_eq!(sampled.len(), variants.len(), "only {sampled:?} of {variants:?} were tried");
    admitted
}

fn send(command: impl RegisteredCommand) -> RpcRequest {
    RpcRequest::Command(command.with_key(None).encode())
}

#[test]
fn a_confined_box_office_may_add_no_record_but_an_erased_person() {
    let person = ErasedPersonRecord { seller: OrganizationId(1), hash: 2, day: 3 }.name();
    for (name, expected_version, value, is_admitted) in [
        (person.clone(), 0, "", true),
        (person.clone(), 1, "", false),
        (person.clone(), 0, "text", false),
        (format!("{person}/more"), 0, "", false),
        (directory::SETTINGS_RECORD.to_owned(), 0, "", false),
    ] {
        let request = send(directory::Command::PutRecord { name, expected_version, value: value.into() });
        assert_eq!(
            admit_request(&permissive_view(), &CATALOG, OFFICE, SERVER, request).is_some(),
            is_admitted
        );
    }
}

#[test]
fn a_confined_box_office_may_send_only_the_listed_commands() {
    let ledger = check::<marquee_ledger::Command>(
        "SettlePayment SettleRefund NoteAtGateway NoteCall AwaitTurn CountViews Office Transfer AdoptPurchase Merge ReportOpenCards",
        send,
    );
    assert!(
        ["SettlePayment", "AdoptPurchase", "Merge"].iter().all(|name| ledger.contains(*name)),
        "{ledger:?}"
    );
    check::<directory::Command>("Describe PlaceVenue FinishMove AbortMove Reconcile PutRecord", send);
    check::<messages::Command>(
        "Write Notify ForgetRecipient Count Uncount Wish Unwish ForgetWaitingGuest Queue",
        send,
    );
    check::<catalog::Command>("Act", send);
    check::<accounts::Command>("IndexOrder", send);
    check::<webhooks::Command>("Notify", send);
    check::<organizations::Command>("", send);
    check::<reviews::Command>("", send);
    check::<support::Command>("", send);
    check::<wallets::Command>("", send);
    check::<audit::Command>("", send);
    check::<Action>("Transfer", |action| {
        let by = catalog::Actor { account: marquee_ledger::AccountId(1), operator: true };
        send(catalog::Command::Act(catalog::ActionRequest { by, action }))
    });
    check::<shards::Step>("", |step| send(shards::Command { shard: 0, epoch: 0, step }));
    let sandbox = Command::Sandbox(random(1, &["messages_messages"]));
    assert!(
        admit_request(&permissive_view(), &CATALOG, OFFICE, SERVER, RpcRequest::Command(sandbox.encode()))
            .is_none()
    );
}

/// Random values never name the box office's branch, or derive an e-mail's id from its recipient.
#[test]
fn a_confined_box_office_reports_open_cards_and_queues_e_mails_only_for_its_own_venues() {
    let view = permissive_view();
    for (venue, is_own) in [(7, true), (300, false)] {
        let branch = OfficeId::from_parts(0, ConfinedOffice::partition_for_node(OFFICE), u64::from(venue));
        let report = marquee_ledger::Command::ReportOpenCards {
            branch,
            allotment: AllotmentId(1),
            open: Vec::new(),
            decided: 0,
        };
        let about = DirectSubject::PaymentLink(HoldId::from_parts(0, venue, 1));
        let email = DirectEmail::new("ann@example.org".parse().unwrap(), "en", about, &[]);
        for request in [send(report), send(messages::Command::Queue(Box::new(email)))] {
            assert_eq!(
                admit_request(&view, &CATALOG, OFFICE, SERVER, request).is_some(),
                is_own,
                "venue {venue}"
            );
        }
    }
}
