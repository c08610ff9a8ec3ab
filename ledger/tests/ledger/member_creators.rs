//! The creators of office members, and the idempotency of extended commands.

use marquee_ledger::office::member::{ClerkPermissions, MemberCommand, OfficeRole};
use marquee_ledger::{
    AccountId, Command, ExtendedCommand, ExtendedOutcome, ExtendedRefusal, OfficeId, Refusal, RequestKey,
    levels,
};

use crate::fixture::{self, HALL, TestLedger, VENUE};
use crate::migration_coordinator::TestCoordinator;

const CREATOR: AccountId = AccountId(9);
const KEY: RequestKey = RequestKey { id: 5, body: 5 };

fn new_ledger() -> TestLedger {
    TestLedger { level: levels::EXTENSIONS, ..TestLedger::new() }
}

fn with_creator(command: MemberCommand) -> ExtendedCommand {
    ExtendedCommand::WithCreator {
        office: OfficeId::for_venue(VENUE),
        command,
        creator: CREATOR,
        team_version: 3,
    }
}

fn enroll_clerk() -> ExtendedCommand {
    with_creator(MemberCommand::Enrol {
        name: "Ann".to_owned(),
        duty: OfficeRole::Clerk { account: None, password: None },
        invitation: None,
        permissions: ClerkPermissions::default(),
    })
}

#[test]
fn creator_moves_with_the_venue_and_is_deleted_with_the_member() {
    let (mut from, mut to, office) = (new_ledger(), new_ledger(), OfficeId::for_venue(VENUE));
    from.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout: fixture::parse_layout("..") })
        .unwrap();
    let mut coordinator = TestCoordinator::start_attempt(&mut from, 1, 9);
    coordinator.send_missing_rows(&from, &mut to).unwrap();
    let enrolled = from.apply_extended(Some(KEY), &enroll_clerk());
    coordinator.finish_migration(&mut from, &mut to);
    assert_eq!(from.apply_extended(None, &enroll_clerk()), Err(ExtendedRefusal::Base(Refusal::Moved)));
    assert_eq!(to.apply_extended(Some(KEY), &enroll_clerk()), enrolled);

    let number = to.read(|ledger| ledger.members(office).unwrap()[0].number);
    assert_eq!(to.read(|ledger| ledger.member_creator(office, number).unwrap()), Some((CREATOR, 3)));
    to.apply_command(with_creator(MemberCommand::Dismiss(number)).fallback().unwrap()).unwrap();
    assert_eq!(to.read(|ledger| ledger.member_creator(office, number).unwrap()), None);
    to.audit();
}

#[test]
fn command_and_its_fallback_share_an_idempotency_key() {
    let mut ledger = new_ledger();
    let first = ledger.apply_extended(Some(KEY), &enroll_clerk());
    let retry = ledger.apply_with_key(KEY.id, KEY.body, enroll_clerk().fallback().unwrap());
    assert_eq!(first, Ok(ExtendedOutcome::Base(retry.result.unwrap())));
}

#[test]
fn extended_refusal_is_stored_under_its_key() {
    let mut ledger = new_ledger();
    for command in [with_creator(MemberCommand::Dismiss(1)), enroll_clerk()] {
        assert_eq!(ledger.apply_extended(Some(KEY), &command), Err(ExtendedRefusal::UnexpectedCreator));
        ledger.reopen();
    }
    let retry = ledger.apply_with_key(KEY.id, KEY.body, enroll_clerk().fallback().unwrap());
    assert_eq!(retry.result, Err(Refusal::KeyReused));
}
