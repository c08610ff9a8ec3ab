//! Tests of the organizations component.

mod model;

use std::sync::Arc;

use marquee_ledger::{AccountId, LogPosition, OrganizationId, VenueId};
use redb::Database;

use super::command::{INVITATION_LIFETIME_MS, ORGANIZATIONS_PER_ACCOUNT_MAX};
use super::*;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::{catalog, levels};

const ANN: AccountId = AccountId::from_parts(1, 3, 1);
const BOB: AccountId = AccountId::from_parts(1, 4, 2);
const EVE: AccountId = AccountId::from_parts(1, 5, 3);
/// Ann's own organization, which has no record at first.
const THEATER: OrganizationId = OrganizationId::from_owner(ANN);

struct Fixture {
    state: Database,
    part: Organizations,
    /// The published records.
    index: OrganizationIndex,
    now_ms: u64,
}

fn role(role: MemberRole) -> Membership {
    Membership { role, venues: Vec::new() }
}

fn email(account: AccountId) -> crate::accounts::EmailAddress {
    format!("{account}@example.com").parse().unwrap()
}

fn token_hash(account: AccountId) -> [u8; 32] {
    [account.partition() as u8; 32]
}

fn change(by: Option<AccountId>, edit: Edit) -> Command {
    Command::Change { organization: THEATER, implicit_name: Some("Ann".to_owned()), by, edit: Box::new(edit) }
}

fn invite(account: AccountId, membership: Membership) -> Edit {
    Edit::Invite { id: account.0, hash: token_hash(account), email: email(account), membership }
}

fn accept(invited: AccountId, account: AccountId) -> Command {
    Command::Accept { organization: THEATER, hash: token_hash(invited), account, email: email(account) }
}

impl Fixture {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Organizations::new("g1"), index: OrganizationIndex::default(), now_ms: 1_000 }
    }

    fn apply(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        self.commit(|part, entry, changes| part.apply(entry, command, changes).unwrap())
    }

    /// Runs `action` in a transaction, and publishes the records that it reports.
    fn commit<T, E>(
        &mut self,
        action: impl FnOnce(
            &mut Organizations,
            &mut EntryContext<'_>,
            &mut Vec<Arc<Organization>>,
        ) -> Result<T, E>,
    ) -> Result<T, E> {
        let write = self.state.begin_write().unwrap();
        let mut changes = Vec::new();
        let at = LogPosition { index: self.now_ms, now_ms: self.now_ms };
        let level = levels::LATEST;
        let mut entry =
            EntryContext { state: &write, at, level, sales: &mut NoDependencies, residents: &NoDependencies };
        let answer = action(&mut self.part, &mut entry, &mut changes);
        write.commit().unwrap();
        assert!(answer.is_ok() || changes.is_empty(), "a refused command changes nothing");
        let supplements = self.part.take_supplements();
        for record in changes {
            let change = catalog::Change::Organization(Arc::clone(&record));
            self.index.set_supplement(record.id, supplements.organization(&change).cloned());
            self.index.insert(record);
        }
        answer
    }

    fn edit(&mut self, by: AccountId, edit: Edit) -> Result<(), Refusal> {
        self.apply(&change(Some(by), edit)).map(drop)
    }

    fn add_member(&mut self, account: AccountId, membership: Membership) {
        self.edit(ANN, invite(account, membership)).unwrap();
        self.apply(&accept(account, account)).unwrap();
    }
}

#[test]
fn nothing_is_stored_below_feature_level_11() {
    let mut fixture = Fixture::new();
    let write = fixture.state.begin_write().unwrap();
    fixture.part.open(&write, &mut Vec::new()).unwrap();
    assert_eq!(write.list_tables().unwrap().count(), 0);
    assert_eq!(marquee_schema::Stored::required_level(&Command::ForgetAccount(ANN)), levels::ORGANIZATIONS);
}

#[test]
fn last_owner_cannot_leave_be_demoted_or_be_deleted() {
    let mut fixture = Fixture::new();
    fixture.add_member(BOB, role(MemberRole::Manager));
    assert_eq!(fixture.edit(ANN, Edit::RemoveMember(ANN)), Err(Refusal::LastOwner));
    assert_eq!(
        fixture.edit(ANN, Edit::SetMembership(ANN, role(MemberRole::Finance))),
        Err(Refusal::LastOwner)
    );
    assert_eq!(fixture.apply(&Command::ForgetAccount(ANN)), Err(Refusal::LastOwner));
    let limited = Membership { role: MemberRole::Owner, venues: vec![VenueId(1)] };
    assert_eq!(fixture.edit(ANN, Edit::SetMembership(BOB, limited)), Err(Refusal::LimitedOwner));
    assert_eq!(fixture.edit(BOB, Edit::RemoveMember(BOB)), Ok(()));
    fixture.apply(&Command::ForgetAccount(ANN)).unwrap();
    let closed = fixture.index.get(THEATER).unwrap();
    assert_eq!((closed.status, closed.profile.name.as_str()), (OrganizationStatus::Suspended, ""));
}

#[test]
fn of_two_owners_who_remove_each_other_only_the_first_succeeds() {
    let mut fixture = Fixture::new();
    fixture.add_member(BOB, Membership::OWNER);
    fixture.edit(BOB, invite(EVE, Membership::OWNER)).unwrap();
    assert_eq!(fixture.edit(ANN, Edit::RemoveMember(BOB)), Ok(()));
    assert_eq!(fixture.edit(BOB, Edit::RemoveMember(ANN)), Err(Refusal::NotAllowed));
    assert_eq!(fixture.apply(&accept(EVE, EVE)), Err(Refusal::InvitationOver), "Bob's invitation has ended");
}

#[test]
fn invitation_works_once_for_its_email_address_until_it_expires() {
    let mut fixture = Fixture::new();
    fixture.edit(ANN, invite(BOB, role(MemberRole::Support))).unwrap();
    assert_eq!(fixture.apply(&accept(BOB, EVE)), Err(Refusal::OtherEmail));
    fixture.apply(&accept(BOB, BOB)).unwrap();
    fixture.edit(ANN, Edit::RemoveMember(BOB)).unwrap();
    assert_eq!(fixture.apply(&accept(BOB, BOB)), Err(Refusal::InvitationOver));
    fixture.edit(ANN, invite(EVE, role(MemberRole::Support))).unwrap();
    fixture.now_ms += INVITATION_LIFETIME_MS;
    assert_eq!(fixture.apply(&accept(EVE, EVE)), Err(Refusal::InvitationOver));
}

#[test]
fn a_member_cannot_have_the_role_website() {
    let mut fixture = Fixture::new();
    for edit in [invite(EVE, role(MemberRole::Website)), Edit::SetMembership(ANN, role(MemberRole::Website))]
    {
        assert_eq!(fixture.edit(ANN, edit), Err(Refusal::NotAllowed));
    }
}

#[test]
fn api_key_cannot_manage_the_team_or_payouts() {
    let mut fixture = Fixture::new();
    let create = Edit::CreateApiKey {
        name: "CRM".to_owned(),
        hash: [1; 32],
        membership: Membership::OWNER,
        expires_ms: None,
        return_origins: Vec::new(),
    };
    let key = fixture.apply(&change(Some(ANN), create.clone())).unwrap().api_key.unwrap();
    for edit in [create, invite(EVE, Membership::OWNER), Edit::PayoutAccount(None)] {
        assert_eq!(fixture.edit(key, edit), Err(Refusal::NotByApiKey));
    }
    assert_eq!(fixture.edit(key, Edit::Profile(vec![ProfileField::Color(Some(7))])), Ok(()));
    assert_eq!(fixture.edit(ANN, Edit::Fee(None)), Err(Refusal::NotAllowed));
}

#[test]
fn gateway_account_belongs_to_one_organization_and_accounts_have_a_limit() {
    let mut fixture = Fixture::new();
    let create = Command::Create { owner: BOB, status: OrganizationStatus::Pending, profile: Vec::new() };
    let ids: Vec<_> = (0..ORGANIZATIONS_PER_ACCOUNT_MAX)
        .map(|_nth| fixture.apply(&create).unwrap().versions[0].0)
        .collect();
    assert_eq!(fixture.apply(&create), Err(Refusal::TooManyOrganizations));
    let payout = PayoutAccount { gateway: "stripe".to_owned(), account: "acct_1".to_owned(), is_ready: true };
    let connect = Edit::PayoutAccount(Some(payout));
    fixture.edit(ANN, connect.clone()).unwrap();
    fixture.edit(ANN, Edit::PayoutAccount(None)).unwrap();
    let other =
        Command::Change { organization: ids[0], implicit_name: None, by: Some(BOB), edit: Box::new(connect) };
    assert_eq!(fixture.apply(&other), Err(Refusal::PayoutAccountTaken));
}

#[test]
fn delayed_edit_neither_replaces_a_gateway_account_nor_makes_it_unready() {
    let mut fixture = Fixture::new();
    let mut connect = |account: &str, is_ready: bool| {
        let payout = PayoutAccount { gateway: "stripe".to_owned(), account: account.to_owned(), is_ready };
        fixture.edit(ANN, Edit::PayoutAccount(Some(payout))).unwrap();
        let stored = fixture.index.all().find_map(|record| record.payout_account.clone()).unwrap();
        (stored.account, stored.is_ready)
    };
    connect("acct_1", false);
    assert_eq!(connect("acct_2", false), ("acct_1".to_owned(), false));
    connect("acct_1", true);
    assert_eq!(connect("acct_1", false), ("acct_1".to_owned(), true));
}
