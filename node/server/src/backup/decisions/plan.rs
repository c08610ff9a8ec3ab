//! Turns revocations into commands for the restored groups.
//!
//! A repeated change of access never grants anything, because an intruder may have made it. The one exception gives an
//! organization whose owners were all erased the successor that they appointed.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::{ClerkPermissions, MemberCommand};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, FatalError, OfficeId, OrganizationId, Request};
use marquee_replication::GroupId;
use marquee_state::accounts::{self, Account, Accounts, Role, Roles};
use marquee_state::directory::{self, DIRECTORY_GROUP, Directory, JoiningNodeKey};
use marquee_state::keys::random_bytes;
use marquee_state::machine::{Command, RegisteredComponent as _};
use marquee_state::messages::{self, MailboxId, Messages, OptOutScope, OptOuts, Topic};
use marquee_state::organizations::{self, Edit, MemberRole, Membership, Organizations};
use marquee_state::shards::ShardStates;
use marquee_state::webhooks::{self, EndpointId, Webhooks};
use redb::ReadTransaction;

use super::report::Status;
use super::revocation::{SignOutCause, Subject, WebhookChange};
use crate::backup::erasures::Erasure;

type Team = BTreeMap<AccountId, Membership>;

/// The commands so far, and the access that remains after them.
pub(super) struct Plan<'s> {
    state: &'s ReadTransaction,
    groups: &'s [GroupId],
    /// The accounts that the restore deletes. They do not count as owners or operators.
    erased: BTreeSet<AccountId>,
    teams: BTreeMap<OrganizationId, Team>,
    roles: BTreeMap<AccountId, Roles>,
    clerks: BTreeMap<(OfficeId, u64), ClerkPermissions>,
    /// The added opt-outs, by the mailbox's hash and the account. Those without an account apply to the whole mailbox.
    opt_outs: BTreeMap<(u64, Option<AccountId>), OptOuts>,
    /// The restored directory's records.
    pub(super) directory: Vec<directory::Change>,
    /// For every group. One that does not own the subject changes nothing.
    pub(super) commands: Vec<Command>,
    /// For the directory's group, which also has the organizations.
    pub(super) directory_commands: Vec<Command>,
    pub(super) retired_keys: BTreeSet<[u8; 32]>,
    pub(super) ends_sessions: bool,
}

impl<'s> Plan<'s> {
    pub(super) fn new(
        state: &'s ReadTransaction,
        groups: &'s [GroupId],
        erasures: &[(GroupId, Erasure)],
    ) -> Result<Self, FatalError> {
        let namespace = DIRECTORY_GROUP.table_prefix();
        let mut teams = BTreeMap::new();
        for record in organizations::Snapshot::new(state, &namespace).all()? {
            let team: Team =
                record.members.iter().map(|member| (member.account, member.membership.clone())).collect();
            teams.insert(record.id, team);
        }
        let erased: BTreeSet<AccountId> =
            erasures.iter().filter_map(|(_group, erasure)| erasure.account()).collect();
        Ok(Self {
            state,
            groups,
            ends_sessions: !erased.is_empty(),
            erased,
            teams,
            roles: BTreeMap::new(),
            clerks: BTreeMap::new(),
            opt_outs: BTreeMap::new(),
            directory: directory::Snapshot::new(state, &namespace).all_as_changes()?,
            commands: Vec::new(),
            directory_commands: Vec::new(),
            retired_keys: BTreeSet::new(),
        })
    }

    /// Adds the next revocation. Returns `None` for a change that takes nothing away from the restored access.
    pub(super) fn add(&mut self, subject: &Subject) -> Result<Option<Status>, FatalError> {
        match *subject {
            Subject::Session(account, session) => {
                self.end_sessions(accounts::Command::EndSession { account, session })
            }
            Subject::Sessions { account, except, cause } => {
                self.end_sessions(accounts::Command::EndSessions { account, except });
                if cause != SignOutCause::Request {
                    return Ok(Some(Status::Review));
                }
            }
            Subject::RecoveryCodes(_) => return Ok(Some(Status::Review)),
            Subject::Roles(account, kept) => return self.limit_roles(account, kept),
            Subject::ApiKey(organization, id) => self.edit(organization, Edit::RevokeApiKey(id)),
            Subject::Member { organization, account, ref access, with_credentials } => {
                return Ok(self.limit_member(organization, account, access.clone(), with_credentials));
            }
            Subject::FounderSignIns(organization, account) => {
                let name = self.account(account)?.map(|account| account.name.as_str().to_owned());
                self.edit_unlisted(organization, name, Edit::EndSignIns(account));
            }
            Subject::Invitation(organization, id) => self.edit(organization, Edit::RevokeInvitation(id)),
            Subject::UsedInvitation(organization, hash) => {
                let open = organizations::Snapshot::new(self.state, &DIRECTORY_GROUP.table_prefix())
                    .invitations(organization, 0)?;
                let Some(used) = open.iter().find(|invitation| invitation.hash == hash) else {
                    return Ok(None);
                };
                self.edit(organization, Edit::RevokeInvitation(used.id));
            }
            Subject::Webhook(account, id, change) => self.change_webhook(account, id, change),
            Subject::OfficeMember(office, member) => {
                self.change_office(office, MemberCommand::Dismiss(member))
            }
            Subject::OfficeKey { office, member, hash } => {
                self.change_office(office, MemberCommand::SignOut { member, key: hash });
            }
            Subject::ClerkPermissions(office, member, kept) => return self.limit_clerk(office, member, kept),
            Subject::MarketingConsent { order, by } => {
                let command = marquee_ledger::Command::WithdrawMarketingConsent { order, by };
                self.commands.push(Command::Ledger(Request { key: None, command }));
            }
            Subject::AccountOptOuts(account, topics) => return self.unsubscribe_account(account, topics),
            Subject::MailboxOptOuts(at, topics) => self.unsubscribe_mailbox(at, topics),
            Subject::StolenOffice(_node, identity) => self.shut_out(identity),
            // Every restore revokes all edge credentials.
            Subject::EdgeCredential(_) => {}
            Subject::SigningKeys(_kind, ref keys) => self.retired_keys.extend(keys.iter().map(|key| key.1)),
        }
        Ok(Some(Status::InForce))
    }

    /// Returns the organizations that keep members, although the accounts of all their owners were erased.
    pub(super) fn ownerless_organizations(&self) -> Vec<OrganizationId> {
        let is_ownerless = |team: &Team| {
            team.keys().any(|member| !self.erased.contains(member)) && !has_owner(team, &self.erased, None)
        };
        self.teams.iter().filter(|(_id, team)| is_ownerless(team)).map(|(id, _team)| *id).collect()
    }

    fn limit_member(
        &mut self,
        organization: OrganizationId,
        account: AccountId,
        access: Option<Membership>,
        with_credentials: bool,
    ) -> Option<Status> {
        // An organization without a record consists of its founder.
        let mut implicit = Team::from([(organization.owner(), Membership::OWNER)]);
        let team = self.teams.get_mut(&organization).unwrap_or(&mut implicit);
        let Some(current) = team.get(&account) else { return access.is_none().then_some(Status::InForce) };
        let becomes_owner = access.as_ref().is_some_and(|access| access.role == MemberRole::Owner);
        if current.role == MemberRole::Owner
            && !becomes_owner
            && !has_owner(team, &self.erased, Some(account))
        {
            return Some(Status::LastOwner);
        }
        if let Some(access) = &access {
            let is_successor = becomes_owner && !has_owner(team, &self.erased, None);
            match (includes(current, access), includes(access, current)) {
                (true, true) if !with_credentials => return None,
                (false, true) if !is_successor => return None,
                (false, false) => return Some(Status::Review),
                _ => {}
            }
            team.insert(account, access.clone());
        } else {
            team.remove(&account);
        }
        if with_credentials {
            self.edit_unlisted(organization, None, Edit::RevokeAccess(account, access));
        } else {
            self.edit(organization, Edit::for_access(account, access));
        }
        Some(Status::InForce)
    }

    fn limit_roles(&mut self, account: AccountId, kept: Roles) -> Result<Option<Status>, FatalError> {
        // An access token may carry a role that was granted after the restored state.
        self.ends_sessions = true;
        let Some(current) = self.current_roles(account)? else { return Ok(None) };
        if current.iter().all(|role| kept.contains(role)) {
            return Ok(None);
        }
        if current.contains(Role::Operator)
            && !kept.contains(Role::Operator)
            && !self.has_other_operator(account)?
        {
            return Ok(Some(Status::LastOperator));
        }
        let roles: Roles = current.iter().filter(|role| kept.contains(*role)).collect();
        self.roles.insert(account, roles);
        self.end_sessions(accounts::Command::SetRoles { account, version: None, roles });
        Ok(Some(Status::InForce))
    }

    fn has_other_operator(&self, account: AccountId) -> Result<bool, FatalError> {
        for group in self.groups {
            for other in accounts::Snapshot::new(self.state, &group.table_prefix()).operators()? {
                let is_operator =
                    self.current_roles(other)?.is_some_and(|roles| roles.contains(Role::Operator));
                if is_operator && other != account && !self.erased.contains(&other) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    fn current_roles(&self, id: AccountId) -> Result<Option<Roles>, FatalError> {
        Ok(self.account(id)?.map(|account| self.roles.get(&id).copied().unwrap_or(account.roles)))
    }

    fn account(&self, id: AccountId) -> Result<Option<Account>, FatalError> {
        for group in self.groups {
            let namespace = group.table_prefix();
            if ShardStates::read(self.state, &namespace)?.is_readable(id.partition())
                && let Some(account) = accounts::Snapshot::new(self.state, &namespace).account(id)?
            {
                return Ok(Some(account));
            }
        }
        Ok(None)
    }

    fn limit_clerk(
        &mut self,
        office: OfficeId,
        member: u64,
        kept: ClerkPermissions,
    ) -> Result<Option<Status>, FatalError> {
        // A group that the venue has left may still have a copy of the clerk.
        let mut known = Vec::from_iter(self.clerks.get(&(office, member)).copied());
        for group in self.groups {
            let clerk = Reader::open(self.state, &group.table_prefix())?.member(office, member)?;
            known.extend(clerk.map(|clerk| clerk.permissions));
        }
        let remaining: ClerkPermissions =
            kept.iter().filter(|permission| known.iter().all(|set| set.contains(*permission))).collect();
        if known.iter().all(|set| *set == remaining) {
            return Ok(None);
        }
        self.clerks.insert((office, member), remaining);
        self.change_office(office, MemberCommand::SetPermissions(member, remaining));
        Ok(Some(Status::InForce))
    }

    /// Uses the account's restored e-mail address, because a later change of it is lost.
    fn unsubscribe_account(&mut self, id: AccountId, topics: OptOuts) -> Result<Option<Status>, FatalError> {
        let Some(account) = self.account(id)? else { return Ok(None) };
        let at = MailboxId::from_email(&account.email);
        let added = [None, Some(id)].map(|scope| self.opt_outs.get(&(at.hash, scope)).copied());
        let mut unwanted = added.into_iter().flatten().fold(topics, merge_opt_outs);
        for group in self.groups {
            let namespace = group.table_prefix();
            if ShardStates::read(self.state, &namespace)?.is_readable(at.shard) {
                let restored = messages::Snapshot::new(self.state, &namespace).opt_outs(at, Some(id))?;
                unwanted = merge_opt_outs(unwanted, restored);
            }
        }
        self.opt_outs.insert((at.hash, Some(id)), unwanted);
        let command = messages::Command::Choose { at, by: OptOutScope::Account(id), unwanted };
        self.commands.push(Messages::command(None, command));
        Ok(Some(Status::InForce))
    }

    fn unsubscribe_mailbox(&mut self, at: MailboxId, topics: OptOuts) {
        let added = self.opt_outs.entry((at.hash, None)).or_default();
        *added = merge_opt_outs(*added, topics);
        for topic in Topic::ALL.into_iter().filter(|topic| topics.has(*topic)) {
            let command = messages::Command::Refuse { at, topic };
            self.commands.push(Messages::command(None, command));
        }
    }

    fn shut_out(&mut self, identity: JoiningNodeKey) {
        for record in &self.directory {
            if let directory::Change::Office(office) = record
                && office.keys.identity == identity
            {
                let command = directory::Command::ShutOut { node: office.node };
                self.directory_commands.push(Directory::command(None, command));
            }
        }
    }

    fn end_sessions(&mut self, command: accounts::Command) {
        self.ends_sessions = true;
        self.commands.push(Accounts::command(None, command));
    }

    fn change_office(&mut self, office: OfficeId, command: MemberCommand) {
        let command = marquee_ledger::Command::Office(office, Box::new(OfficeCommand::Member(command)));
        self.commands.push(Command::Ledger(Request { key: None, command }));
    }

    fn change_webhook(&mut self, account: AccountId, id: EndpointId, change: WebhookChange) {
        let command = match change {
            WebhookChange::Disabled => {
                webhooks::Command::Change { account, id, url: None, kinds: None, is_on: Some(false) }
            }
            WebhookChange::SecretReplaced => {
                webhooks::Command::Roll { account, id, secret: webhooks::Secret(random_bytes()) }
            }
            WebhookChange::Removed => webhooks::Command::Remove { account, id },
        };
        self.commands.push(Webhooks::command(None, command));
    }

    fn edit(&mut self, organization: OrganizationId, edit: Edit) {
        if self.teams.contains_key(&organization) {
            self.edit_unlisted(organization, None, edit);
        }
    }

    /// With an `implicit_name`, the edit also reaches an organizer's own organization that is not stored.
    fn edit_unlisted(&mut self, organization: OrganizationId, implicit_name: Option<String>, edit: Edit) {
        let command =
            organizations::Command::Change { organization, implicit_name, by: None, edit: Box::new(edit) };
        self.directory_commands.push(Organizations::command(None, command));
    }
}

fn merge_opt_outs(one: OptOuts, other: OptOuts) -> OptOuts {
    Topic::ALL.into_iter().filter(|topic| other.has(*topic)).fold(one, |set, topic| set.with(topic, true))
}

fn has_owner(team: &Team, erased: &BTreeSet<AccountId>, except: Option<AccountId>) -> bool {
    team.iter()
        .any(|(id, access)| access.role == MemberRole::Owner && !erased.contains(id) && Some(*id) != except)
}

/// Returns whether `wider` permits everything that `narrower` does.
fn includes(wider: &Membership, narrower: &Membership) -> bool {
    let has_venues = wider.venues.is_empty()
        || (!narrower.venues.is_empty() && narrower.venues.iter().all(|venue| wider.venues.contains(venue)));
    has_venues && wider.role.includes(narrower.role)
}
