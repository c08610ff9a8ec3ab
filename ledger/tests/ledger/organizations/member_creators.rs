//! The creators of office members.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::{ClerkPermissions, MemberCommand, OfficeRole};
use marquee_ledger::{AccountId, Command, OfficeId, Refusal, RequestKey, levels};

use crate::fixture::{self, HALL, TestLedger, VENUE};
use crate::operations::migration_coordinator::TestCoordinator;

const CREATOR: AccountId = AccountId(9);
const KEY: RequestKey = RequestKey { id: 5, body: 5 };

fn new_ledger() -> TestLedger {
    TestLedger { level: levels::EXTENSIONS, ..TestLedger::new() }
}

fn with_creator(command: MemberCommand) -> Command {
    Command::WithCreator { office: OfficeId::for_venue(VENUE), command, creator: CREATOR, team_version: 3 }
}

fn enroll_clerk() -> Command {
    with_creator(MemberCommand::Enrol {
        name: "Ann".to_owned(),
        role: OfficeRole::Clerk { account: None, password: None },
        invitation: None,
        permissions: ClerkPermissions::default(),
    })
}

#[test]
fn creator_moves_with_the_venue_and_is_deleted_with_the_member() {
    let mut from = new_ledger();
    let mut to = new_ledger();
    let office = OfficeId::for_venue(VENUE);
    from.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout: fixture::parse_layout("..") })
        .unwrap();
    let mut coordinator = TestCoordinator::start_attempt(&mut from, 1, 9);
    coordinator.send_missing_rows(&from, &mut to).unwrap();
    let enrolled = from.submit(Some(KEY), &enroll_clerk());
    coordinator.finish_migration(&mut from, &mut to);
    assert_eq!(from.submit(None, &enroll_clerk()), Err(Refusal::Moved));
    assert_eq!(to.submit(Some(KEY), &enroll_clerk()), enrolled);

    let number = to.read(|ledger| ledger.members(office).unwrap()[0].number);
    assert_eq!(to.read(|ledger| ledger.member_creator(office, number).unwrap()), Some((CREATOR, 3)));
    to.apply_command(Command::Office(
        office,
        Box::new(OfficeCommand::Member(MemberCommand::Dismiss(number))),
    ))
    .unwrap();
    assert_eq!(to.read(|ledger| ledger.member_creator(office, number).unwrap()), None);
    to.audit();
}

#[test]
fn prefixed_refusal_is_stored_under_its_key() {
    let mut ledger = new_ledger();
    for command in [with_creator(MemberCommand::Dismiss(1)), enroll_clerk()] {
        assert_eq!(ledger.submit(Some(KEY), &command), Err(Refusal::UnexpectedCreator));
        ledger.reopen();
    }
}
