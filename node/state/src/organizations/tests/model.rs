//! Random commands against an independent model of one organization, from its application to its last member.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::box_office::member::{ClerkPermissions, Member as OfficeMember, OfficeRole};
use marquee_ledger::{AccountId, EventId, OrganizationId};
use redb::ReadableDatabase as _;

use super::{ANN, BOB, EVE, Fixture, email, invite, role, token_hash};
use crate::component::Component as _;
use crate::organizations::MemberRole::{Finance, Manager, Owner};
use crate::organizations::OrganizationStatus::{Active, Declined, Pending, Suspended};
use crate::organizations::{
    Capability, Command, Edit, MemberRole, Membership, OrganizationIndex, OrganizationStatus, Outcome,
    PayoutAccount, Snapshot,
};

const ACCOUNTS: [AccountId; 3] = [ANN, BOB, EVE];
const EVENT: EventId = EventId::from_parts(1, 0, 1);

#[derive(Default)]
struct Model {
    was_approved: bool,
    /// Declined or suspended.
    is_stopped: bool,
    is_taken_down: bool,
    members: BTreeMap<AccountId, MemberRole>,
    /// The offered role and the inviting owner, by invited account.
    invitations: BTreeMap<AccountId, (MemberRole, AccountId)>,
    /// The live API keys, with their creators if known.
    keys: BTreeMap<AccountId, Option<AccountId>>,
    enrollments: Vec<Enrollment>,
}

/// A member's own clerk sign-in and a reseller key, created together at a box office.
struct Enrollment {
    creator: AccountId,
    team_version: u64,
    is_clerk_revoked: bool,
    is_reseller_revoked: bool,
}

struct Run {
    fixture: Fixture,
    id: OrganizationId,
    model: Model,
    /// The seed and step, for failure messages.
    position: String,
    reached: BTreeSet<&'static str>,
}

fn payout_account() -> PayoutAccount {
    PayoutAccount { gateway: "stripe".to_owned(), account: "acct_1".to_owned(), is_ready: true }
}

impl Model {
    fn is_owner(&self, account: AccountId) -> bool {
        self.members.get(&account) == Some(&Owner)
    }

    fn has_other_owner(&self, account: AccountId) -> bool {
        ACCOUNTS.into_iter().any(|other| other != account && self.is_owner(other))
    }

    fn set_access(&mut self, account: AccountId, access: Option<MemberRole>, revokes: bool) {
        self.members.remove(&account);
        self.members.extend(access.map(|role| (account, role)));
        if access != Some(Owner) {
            self.invitations.retain(|_invited, (_role, by)| *by != account);
            self.keys.retain(|_id, creator| !revokes || *creator != Some(account));
        }
        if !matches!(access, Some(Owner | Manager)) {
            for enrollment in self.enrollments.iter_mut().filter(|enrollment| enrollment.creator == account) {
                enrollment.is_clerk_revoked = true;
                enrollment.is_reseller_revoked |= revokes;
            }
        }
    }
}

impl Run {
    /// Starts with an application that has three owners. Ann has connected the payout account.
    fn new() -> Self {
        let mut fixture = Fixture::new();
        let create = Command::Create { owner: ANN, status: Pending, profile: Vec::new() };
        let id = fixture.apply(&create).unwrap().versions[0].0;
        let model = Model { members: BTreeMap::from([(ANN, Owner)]), ..Model::default() };
        let mut run = Self { fixture, id, model, position: "setup".to_owned(), reached: BTreeSet::new() };
        let edit = Box::new(Edit::PayoutAccount(Some(payout_account())));
        run.submit_edit(Some(ANN), Edit::WithCreator { edit, creator: ANN }, true);
        for account in [BOB, EVE] {
            run.invite(ANN, account, Owner);
            run.accept(account);
        }
        run
    }

    fn step(&mut self, random: [u8; 32]) {
        let pick = |nth: usize, count: usize| usize::from(random[nth]) % count;
        let owner = ACCOUNTS.into_iter().find(|account| self.model.is_owner(*account)).unwrap();
        let by = [ANN, BOB, EVE, owner, owner][pick(0, 5)];
        let account = ACCOUNTS[pick(1, 3)];
        let role = [Owner, Owner, Manager, Finance][pick(2, 4)];
        let flag = pick(3, 2) == 0;
        // Members sometimes try what only an operator may do.
        let member = (pick(4, 4) == 0).then_some(by);
        match pick(5, 20) {
            0..3 => self.invite(by, account, role),
            3..6 => self.accept(account),
            6..9 => self.set_access(by, account, Some(role), flag),
            9..11 => self.set_access(by, account, None, flag),
            11..13 => self.create_key(Some(by)),
            13 => self.create_key(None),
            14..16 => self.enroll(by),
            16..18 => self.set_status(member, OrganizationStatus::ALL[pick(6, 4)]),
            18 => {
                self.submit_edit(member, Edit::Takedown(EVENT, flag), member.is_none());
                if member.is_none() {
                    self.model.is_taken_down = flag;
                }
            }
            _ => self.delete_account(account),
        }
    }

    fn invite(&mut self, by: AccountId, account: AccountId, offered: MemberRole) {
        if self.edit(Some(by), invite(account, role(offered)), self.model.is_owner(by)).is_some() {
            self.model.invitations.insert(account, (offered, by));
        }
    }

    fn accept(&mut self, account: AccountId) {
        let is_allowed =
            self.model.invitations.contains_key(&account) && !self.model.members.contains_key(&account);
        let command = Command::Accept {
            organization: self.id,
            hash: token_hash(account),
            account,
            email: email(account),
        };
        if self.apply(&command, is_allowed).is_some() {
            let (offered, _by) = self.model.invitations.remove(&account).unwrap();
            self.model.members.insert(account, offered);
            let has_enrolled = self.model.enrollments.iter().any(|enrollment| enrollment.creator == account);
            self.reached.extend(has_enrolled.then_some("creator rejoined"));
        }
    }

    fn set_access(&mut self, by: AccountId, account: AccountId, access: Option<MemberRole>, revokes: bool) {
        let is_leaving = by == account && access.is_none() && !revokes;
        let is_permitted =
            (is_leaving || self.model.is_owner(by)) && self.model.members.contains_key(&account);
        let is_allowed = is_permitted && (access == Some(Owner) || self.model.has_other_owner(account));
        if revokes {
            self.submit_edit(Some(by), Edit::RevokeAccess(account, access.map(role)), is_allowed);
        } else {
            self.edit(Some(by), Edit::for_access(account, access.map(role)), is_allowed);
        }
        if is_allowed {
            let has_key =
                |creator: Option<AccountId>| self.model.keys.values().any(|known| *known == creator);
            if access != Some(Owner) && has_key(Some(account)) {
                self.reached.insert(if revokes { "key revoked" } else { "key kept" });
                self.reached.extend((revokes && has_key(None)).then_some("unknown creator spared"));
            }
            self.model.set_access(account, access, revokes);
        } else if is_permitted {
            self.reached.insert("last owner kept");
        }
    }

    fn create_key(&mut self, by: Option<AccountId>) {
        let name = "CRM".to_owned();
        let membership = Membership::OWNER;
        let edit = Edit::CreateApiKey {
            name,
            hash: [1; 32],
            membership,
            expires_ms: None,
            return_origins: Vec::new(),
        };
        let is_allowed = by.is_none_or(|by| self.model.is_owner(by));
        if let Some(outcome) = self.edit(by, edit, is_allowed) {
            self.model.keys.insert(outcome.api_key.unwrap(), by);
        }
    }

    /// Offices store their own members, so this sends no command.
    fn enroll(&mut self, creator: AccountId) {
        if matches!(self.model.members.get(&creator), Some(Owner | Manager)) {
            let team_version = self.fixture.index.get(self.id).unwrap().version;
            self.model.enrollments.push(Enrollment {
                creator,
                team_version,
                is_clerk_revoked: false,
                is_reseller_revoked: false,
            });
        }
    }

    fn set_status(&mut self, by: Option<AccountId>, status: OrganizationStatus) {
        let is_possible = status == Active || self.model.was_approved == (status == Suspended);
        if self.edit(by, Edit::Status(status), by.is_none() && is_possible).is_some() {
            self.model.was_approved |= status == Active;
            self.model.is_stopped = matches!(status, Declined | Suspended);
            if self.model.is_stopped {
                self.model.invitations.clear();
            }
            self.reached.extend(
                (self.model.is_taken_down && status == Active).then_some("activated with a takedown"),
            );
        }
    }

    fn delete_account(&mut self, account: AccountId) {
        let is_last = self.model.members.keys().all(|member| *member == account);
        let is_allowed = is_last || self.model.has_other_owner(account);
        if self.apply(&Command::ForgetAccount(account), is_allowed).is_some() {
            self.model.set_access(account, None, is_last);
        }
        if is_last {
            self.model.is_stopped = true;
            self.model.keys.clear();
            self.reached.insert(if self.model.was_approved { "seller closed" } else { "application closed" });
        }
    }

    fn apply(&mut self, command: &Command, is_allowed: bool) -> Option<Outcome> {
        let result = self.fixture.apply(command);
        assert_eq!(result.is_ok(), is_allowed, "{}: {command:?} returned {result:?}", self.position);
        result.ok()
    }

    fn edit(&mut self, by: Option<AccountId>, edit: Edit, is_allowed: bool) -> Option<Outcome> {
        let command =
            Command::Change { organization: self.id, implicit_name: None, by, edit: Box::new(edit) };
        self.apply(&command, is_allowed)
    }

    fn submit_edit(&mut self, by: Option<AccountId>, edit: Edit, is_allowed: bool) {
        let command =
            Command::Change { organization: self.id, implicit_name: None, by, edit: Box::new(edit) };
        let result =
            self.fixture.commit(|part, entry, changes| part.apply(entry, &command, changes).unwrap());
        assert_eq!(result.is_ok(), is_allowed, "{}: {command:?} returned {result:?}", self.position);
    }

    /// Compares the published organization with the stored one and with the model.
    fn check(&self) {
        let Self { fixture, id, model, position, .. } = self;
        let record = fixture.index.get(*id).unwrap();
        let supplement = fixture.index.supplement(*id);
        let stored = Snapshot::new(&fixture.state.begin_read().unwrap(), "g1").all().unwrap().remove(0);
        assert_eq!(*record, stored, "{position}");
        assert_eq!(record.status.allows(Capability::BePublic), model.was_approved, "{position}");
        for capability in [Capability::BeListed, Capability::Publish, Capability::Sell, Capability::Announce]
        {
            assert_eq!(
                record.status.allows(capability),
                model.was_approved && !model.is_stopped,
                "{position}"
            );
        }
        assert_eq!(record.status.allows(Capability::Invite), !model.is_stopped, "{position}");
        assert_eq!(supplement.taken_down.contains(&EVENT), model.is_taken_down, "{position}");
        assert_eq!(record.payout_account, Some(payout_account()), "{position}");

        let mut members: Vec<_> =
            record.members.iter().map(|member| (member.account, member.membership.role)).collect();
        members.sort_unstable();
        assert_eq!(members, Vec::from_iter(model.members.clone()), "{position}");
        assert!(members.is_empty() || members.iter().any(|(_account, role)| *role == Owner), "{position}");
        let keys =
            record.api_keys.iter().map(|key| (key.id, supplement.api_key_creators.get(&key.id).copied()));
        assert_eq!(keys.collect::<BTreeMap<_, _>>(), model.keys, "{position}");
        for enrollment in &model.enrollments {
            let clerk = OfficeRole::Clerk { account: Some(enrollment.creator), password: None };
            let revoked = [clerk, OfficeRole::Reseller].map(|role| {
                let name = String::new();
                let permissions = ClerkPermissions::default();
                let member =
                    OfficeMember { number: 1, name, role, invitation: None, keys: Vec::new(), permissions };
                supplement.has_revoked(1, &member, enrollment.creator, enrollment.team_version)
            });
            assert_eq!(revoked, [enrollment.is_clerk_revoked, enrollment.is_reseller_revoked], "{position}");
        }
    }

    fn restart(&mut self) {
        self.fixture.index = OrganizationIndex::default();
        self.fixture.commit(|part, entry, records| part.open(entry.state, records)).unwrap();
    }
}

#[test]
fn random_changes_of_status_team_and_credentials_match_the_model() {
    let mut reached = BTreeSet::new();
    for seed in 0..30_u8 {
        let mut run = Run::new();
        for step in 0..60_u8 {
            run.position = format!("seed {seed}, step {step}");
            run.step(*blake3::hash(&[seed, step]).as_bytes());
            run.check();
            if run.model.members.is_empty() {
                break;
            }
        }
        run.restart();
        run.check();
        reached.extend(run.reached);
    }
    let expected = [
        "activated with a takedown",
        "application closed",
        "creator rejoined",
        "key kept",
        "key revoked",
        "last owner kept",
        "seller closed",
        "unknown creator spared",
    ];
    assert_eq!(reached, BTreeSet::from(expected));
}
