use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::{AccountId, HoldId, OrganizationId, VenueId};
use marquee_schema_test::random;
use serde_json::{Value, json};

use super::*;
use crate::machine::RegisteredCommand as _;

const WORDS: &[&str] = &["EUR", "ann@example.org"];

/// Returns whether the bytes have the prefix, and the MessagePack value behind it.
fn frame(bytes: &[u8]) -> (bool, Value) {
    (has_prefix(bytes), rmp_serde::from_slice(&bytes[usize::from(has_prefix(bytes))..]).unwrap())
}

fn change(edit: organizations::Edit) -> Command {
    let edit = Box::new(edit);
    organizations::Command::Change { organization: OrganizationId(7), implicit_name: None, by: None, edit }
        .with_key(None)
}

#[test]
fn names_that_occur_twice_keep_their_frames() {
    let all = marquee_ledger::Command::ReopenSales.with_key(None);
    assert_eq!(frame(&all.encode()), (false, json!({"Ledger": [null, "ReopenSales"]})));
    let one = marquee_ledger::Command::ReopenVenueSales { venue: 3 }.with_key(None);
    assert_eq!(frame(&one.encode()), (true, json!([null, {"Ledger": {"ReopenSales": [3]}}])));

    let plain = change(organizations::Edit::Fee(None));
    let prefixed = change(organizations::Edit::ConfirmPayoutAccount);
    assert!(plain.encode().starts_with(b"\x81\xadOrganizations\x92\xc0\x81\xa6Change\x94"));
    assert!(prefixed.encode().starts_with(b"\xc1\x92\xc0\x81\xadOrganizations\x81\xa6Change\x94"));

    let by = catalog::Actor { account: AccountId(1), operator: false };
    let action = catalog::Action::DeleteVenue { venue: VenueId(2), version: None };
    let act = catalog::Command::Act(catalog::ActionRequest { by, action }).with_key(None);
    assert!(act.encode().starts_with(b"\x81\xa7Catalog\x92\xc0\x92\x92"));

    for command in [all, one, plain, prefixed, act] {
        assert_eq!(Command::decode(&command.encode()), Some(command));
    }
}

#[test]
fn every_command_and_its_answer_survive_a_round_trip() {
    for seed in 0..3_000 {
        let command: Command = random(seed, WORDS);
        let encoded = command.encode();
        assert_eq!(
            Command::decode(&encoded).map(|decoded| decoded.encode()).as_ref(),
            Some(&encoded),
            "{command:?}"
        );
        let answer = match command {
            Command::Ledger(_) => Answer::Ledger(random(seed, WORDS)),
            Command::Organizations { .. } => Answer::Organizations(random(seed, WORDS)),
            Command::Webhooks(_) => Answer::Webhooks(random(seed, WORDS)),
            Command::Directory { .. } => Answer::Directory(random(seed, WORDS)),
            Command::Catalog { .. }
            | Command::Accounts { .. }
            | Command::Reviews(_)
            | Command::Messages(_)
            | Command::Support { .. }
            | Command::Wallets(_)
            | Command::Shards(_)
            | Command::Audit(_)
            | Command::Sandbox(_) => continue,
        };
        assert_eq!(
            Answer::decode(&answer.encode(), &encoded).unwrap().encode(),
            answer.encode(),
            "{answer:?}"
        );
    }
}

#[test]
fn a_prefixed_command_has_its_key_and_then_the_name_of_its_part() {
    let mut unseen =
        vec!["Ledger", "Organizations", "Webhooks", "Directory", "Catalog", "Messages", "Sandbox"];
    for seed in 0..100_000 {
        let command: Command = random(seed, WORDS);
        let encoded = command.encode();
        if command.key().is_none() && has_prefix(&encoded) {
            let name: String = format!("{command:?}").chars().take_while(char::is_ascii_alphabetic).collect();
            let start = [b"\xc1\x92\xc0\x81".as_slice(), &encode_without_checksum(&name)].concat();
            assert!(encoded.starts_with(&start), "{command:?}");
            unseen.retain(|part| *part != name);
        }
        if unseen.is_empty() {
            return;
        }
    }
    panic!("no prefixed command of {unseen:?} was tried");
}

#[test]
fn prefixed_results_lack_the_name_of_their_part() {
    let conflict = Answer::Directory(Err(directory::Refusal::VersionConflict));
    assert_eq!(frame(&conflict.encode()), (true, json!({"Err": "VersionConflict"})));
    let unknown = Answer::Directory(Err(directory::Refusal::UnknownNode));
    assert_eq!(frame(&unknown.encode()), (false, json!({"Directory": {"Err": "UnknownNode"}})));
    let ledger =
        Answer::Ledger(marquee_ledger::Answer { index: 5, result: Err(marquee_ledger::Refusal::NoBuyer) });
    assert_eq!(frame(&ledger.encode()), (true, json!([5, {"Err": "NoBuyer"}])));
}

#[test]
fn a_command_in_the_wrong_frame_is_unreadable() {
    let prefixed = change(organizations::Edit::ConfirmPayoutAccount);
    assert_eq!(Command::decode(&encode_without_checksum(&prefixed)), None);
    let plain = marquee_ledger::Command::ReopenSales;
    let framed = encode_prefixed(&(None::<RequestKey>, PartCommandRef::Ledger(AsLogged(&plain))));
    assert_eq!(Command::decode(&framed), None);
}

#[test]
fn names_that_the_log_lacks_are_unreadable() {
    let by = catalog::Actor { account: AccountId(1), operator: false };
    let action = catalog::Action::DeleteVenue { venue: VenueId(2), version: None };
    let act = catalog::Command::Act(catalog::ActionRequest { by, action }).with_key(None);
    assert_eq!(Command::decode(&encode_without_checksum(&act)), None);
    let reopening = json!([null, {"Ledger": {"ReopenVenueSales": [3]}}]);
    assert_eq!(Command::decode(&encode_prefixed(&reopening)), None);

    let event = |kind: &str| {
        let fields = json!([kind, 1, null, null, null, null, null]);
        decode_without_checksum::<webhooks::WebhookEvent>(&encode_without_checksum(&fields))
    };
    assert!(event("Test").is_ok() && event("PaymentRequested").is_err());
}

#[test]
fn a_wrapper_within_a_wrapper_is_unreadable() {
    let wrap = |command| webhooks::Command::WithCreator { command: Box::new(command), creator: AccountId(1) };
    let once = wrap(webhooks::Command::Forget { account: AccountId(1) });
    assert_eq!(Command::decode(&wrap(once.clone()).with_key(None).encode()), None);
    assert!(Command::decode(&once.with_key(None).encode()).is_some());

    let wrap = |refusal| {
        marquee_ledger::Refusal::Basket(BasketRefusal::Hold { hold: HoldId(1), refusal: Box::new(refusal) })
    };
    let result = Err(wrap(wrap(marquee_ledger::Refusal::UnknownHold)));
    let answer = Answer::Ledger(marquee_ledger::Answer { index: 1, result });
    let command = marquee_ledger::Command::ReopenSales.with_key(None);
    assert!(Answer::decode(&answer.encode(), &command.encode()).is_err());
}
