//! The organizations component of the state machine.
//!
//! A command edits a copy of the record, and stores it only after every check has passed.

use std::sync::Arc;

use marquee_ledger::{AccountId, FatalError, OrganizationId, TableVisitor};
use marquee_schema::Level;
use redb::{ReadTransaction, WriteTransaction};

use super::command::{
    API_KEYS_MAX, Command, Edit, INVITATION_LIFETIME_MS, INVITATIONS_MAX, Invitation, KEY_USE_INTERVAL_MS,
    MEMBERS_MAX, ORGANIZATIONS_PER_ACCOUNT_MAX, Outcome, Refusal, SHARES_MAX,
};
use super::credentials::PayoutOrigin;
use super::entity::{ApiKey, Member, Membership, Organization, OrganizationProfile};
use super::permissions::{MemberRole, Permission};
use super::supplement::OrganizationSupplement;
use super::tables::{Snapshot, TableNames, Tables};
use crate::accounts::EmailAddress;
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{CommandResult, Component, EntryContext};
use crate::directory::TokenHash;
use crate::machine::{PublicChange, PublicSupplements};
use crate::partition::Partition;
use crate::{catalog, levels};

/// The organizations of the cluster.
pub struct Organizations {
    names: TableNames,
    /// Set when a command deletes or replaces personal data or a secret. The state machine resets it.
    pub(crate) has_erased: bool,
    /// The supplements of the records that were reported as changes, until they are published.
    supplements: PublicSupplements,
}

impl Organizations {
    /// The partition that owns all organizations, as it owns all events.
    pub const PARTITION: Partition = Partition::Venue(0);

    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self {
            names: TableNames::new(namespace),
            has_erased: false,
            supplements: PublicSupplements::default(),
        }
    }

    pub(crate) fn take_supplements(&mut self) -> PublicSupplements {
        std::mem::take(&mut self.supplements)
    }

    fn context<'t, 'c>(
        &'c mut self,
        entry: &EntryContext<'t>,
        changes: &'c mut Vec<Arc<Organization>>,
    ) -> Result<ApplyContext<'t, 'c>, FatalError> {
        Ok(ApplyContext {
            tables: Tables::open(entry.state, &self.names, entry.level)?,
            now_ms: entry.at.now_ms,
            level: entry.level,
            changes,
            supplements: &mut self.supplements,
            has_erased: &mut self.has_erased,
            outcome: Outcome { versions: Vec::new(), api_key: None },
        })
    }
}

impl Component for Organizations {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Arc<Organization>;

    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Self::Change>) -> Result<(), FatalError> {
        all.extend(self.names.load(state)?);
        self.supplements = self.names.load_supplements(state, all)?;
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Self::Change>,
    ) -> Result<CommandResult<Self>, FatalError> {
        let mut context = self.context(entry, changes)?;
        split_refusal(context.apply(command).map(|()| context.outcome))
    }

    fn partition(_command: &Command) -> Partition {
        Self::PARTITION
    }

    fn publish(&mut self, change: Self::Change, _now_ms: u64) -> Option<PublicChange> {
        Some(public_change(change))
    }

    fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
        Ok(Snapshot::new(state, namespace).all()?.into_iter().map(public_change).collect())
    }

    fn may_repeat(command: &Command) -> bool {
        matches!(command, Command::ForgetAccount(_) | Command::DeleteApplication(_))
    }
}

/// A record with version 0 is not stored, so reporting one publishes the organization's deletion.
fn public_change(record: Arc<Organization>) -> PublicChange {
    if record.version == 0 {
        return PublicChange::Catalog(catalog::Change::OrganizationGone(record.id));
    }
    PublicChange::Catalog(catalog::Change::Organization(record))
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

struct ApplyContext<'t, 'c> {
    tables: Tables<'t>,
    now_ms: u64,
    level: Level,
    changes: &'c mut Vec<Arc<Organization>>,
    supplements: &'c mut PublicSupplements,
    has_erased: &'c mut bool,
    outcome: Outcome,
}

impl ApplyContext<'_, '_> {
    fn apply(&mut self, command: &Command) -> Result<(), ApplyError> {
        match command {
            Command::Create { owner, status, profile } => {
                self.check_may_join(*owner)?;
                let id = OrganizationId::from_owner(self.tables.next_id(self.now_ms, owner.partition())?);
                let mut record = Organization { status: *status, ..Organization::new(id, *owner) };
                profile.iter().for_each(|field| field.apply_to(&mut record.profile));
                self.store(record, OrganizationSupplement::default(), Vec::new())
            }
            Command::Change { organization, implicit_name, by, edit } => {
                let mut record = self.load(*organization, implicit_name.as_deref())?;
                if let Some(by) = *by {
                    check_permission(&record, by, edit.permission(), **edit == Edit::RemoveMember(by))?;
                }
                let mut supplement = self.tables.supplement(*organization)?;
                let mut invitations = self.tables.invitations(*organization, self.now_ms)?;
                self.edit(&mut record, &mut supplement, &mut invitations, *by, edit)?;
                self.store(record, supplement, invitations)
            }
            Command::Accept { organization, hash, account, email } => {
                self.accept(*organization, hash, *account, email)
            }
            Command::ForgetAccount(account) => self.forget_account(*account),
            Command::DeleteApplication(id) => {
                if let Some(record) = self.tables.get(*id)? {
                    ensure(record.status.is_deletable(), Refusal::AlreadyApproved)?;
                    self.tables.delete(&record)?;
                    *self.has_erased = true;
                    self.changes.push(Arc::new(Organization { version: 0, ..record }));
                }
                Ok(())
            }
        }
    }

    fn load(&self, id: OrganizationId, implicit_name: Option<&str>) -> Result<Organization, ApplyError> {
        let implicit = || implicit_name.map(|name| Organization::implicit(id, name.to_owned()));
        Ok(self.tables.get(id)?.or_else(implicit).ok_or(Refusal::UnknownOrganization)?)
    }

    /// Makes `owner` the only organization with a verified claim to `name`. The previous owner's claim gets a new token,
    /// so that a leftover TXT record does not take the name back.
    fn take_over_host(&mut self, name: &str, owner: OrganizationId) -> Result<(), ApplyError> {
        let previous = self.tables.replace_host_owner(name, owner)?;
        let Some(previous) = previous.filter(|previous| *previous != owner) else { return Ok(()) };
        let mut supplement = self.tables.supplement(previous)?;
        if let Some(record) = self.tables.get(previous)?
            && supplement.host_names.claim.as_ref().is_some_and(|claim| claim.name == name)
        {
            supplement.host_names.restart(Some(name), self.now_ms);
            self.store(record, supplement, self.tables.invitations(previous, self.now_ms)?)?;
        }
        Ok(())
    }

    /// Records the creator of the credential that the current command has created, if any.
    fn record_creator(&self, supplement: &mut OrganizationSupplement, creator: AccountId) {
        supplement.api_key_creators.extend(self.outcome.api_key.map(|key| (key, creator)));
    }

    fn edit(
        &mut self,
        record: &mut Organization,
        supplement: &mut OrganizationSupplement,
        invitations: &mut Vec<Invitation>,
        by: Option<AccountId>,
        edit: &Edit,
    ) -> Result<(), ApplyError> {
        let now_ms = self.now_ms;
        match edit {
            Edit::Profile(fields) => fields.iter().for_each(|field| field.apply_to(&mut record.profile)),
            Edit::Policy(policy) => record.policy = *policy,
            Edit::Invite { id, hash, email, membership } => {
                check_membership(membership)?;
                invitations.retain(|open| open.email.folded() != email.folded());
                ensure(record.members.len() < MEMBERS_MAX, Refusal::TooManyMembers)?;
                ensure(invitations.len() < INVITATIONS_MAX, Refusal::TooManyInvitations)?;
                *self.has_erased |= self.tables.delete_expired_invitations(now_ms)?;
                let email = email.clone();
                let membership = membership.clone();
                let expires_ms = now_ms + INVITATION_LIFETIME_MS;
                invitations.push(Invitation { id: *id, hash: *hash, email, membership, by, expires_ms });
            }
            Edit::RevokeInvitation(id) => {
                ensure(invitations.iter().any(|open| open.id == *id), Refusal::UnknownInvitation)?;
                invitations.retain(|open| open.id != *id);
            }
            Edit::SetMembership(account, membership) => {
                check_membership(membership)?;
                let stays_owner = membership.role == MemberRole::Owner;
                ensure(stays_owner || !record.is_last_owner(*account), Refusal::LastOwner)?;
                let member = record.members.iter_mut().find(|member| member.account == *account);
                member.ok_or(Refusal::UnknownMember)?.membership.clone_from(membership);
            }
            Edit::RemoveMember(account) => {
                ensure(record.member(*account).is_some(), Refusal::UnknownMember)?;
                ensure(!record.is_last_owner(*account), Refusal::LastOwner)?;
                record.members.retain(|member| member.account != *account);
            }
            Edit::CreateApiKey { name, hash, membership, expires_ms, return_origins } => {
                check_owner_unlimited(membership)?;
                ensure(record.api_keys.len() < API_KEYS_MAX, Refusal::TooManyApiKeys)?;
                let id = self.tables.next_id(now_ms, record.id.partition())?;
                self.outcome.api_key = Some(id);
                if let Some(by) = by
                    && self.level >= levels::EXTENSIONS
                {
                    self.record_creator(supplement, by);
                }
                record.api_keys.push(ApiKey {
                    id,
                    name: name.clone(),
                    hash: *hash,
                    membership: membership.clone(),
                    created_ms: now_ms,
                    expires_ms: *expires_ms,
                    last_used_ms: None,
                    return_origins: return_origins.clone(),
                });
            }
            Edit::RevokeApiKey(id) => {
                ensure(record.api_keys.iter().any(|key| key.id == *id), Refusal::UnknownApiKey)?;
                record.api_keys.retain(|key| key.id != *id);
            }
            Edit::RecordKeyUse(id) => {
                let key =
                    record.api_keys.iter_mut().find(|key| key.id == *id).ok_or(Refusal::UnknownApiKey)?;
                if key.last_used_ms.is_none_or(|last_ms| last_ms + KEY_USE_INTERVAL_MS <= now_ms) {
                    key.last_used_ms = Some(now_ms);
                }
            }
            Edit::Share(share) if record.shares.contains(share) => {}
            Edit::Share(share) => {
                ensure(record.shares.len() < SHARES_MAX, Refusal::TooManyShares)?;
                record.shares.push(*share);
            }
            Edit::Unshare(share) => record.shares.retain(|known| known != share),
            Edit::Status(status) => {
                record.status.check_decision(*status)?;
                if status.revokes_invitations(self.level) {
                    invitations.clear();
                }
                record.status = *status;
            }
            Edit::Fee(fee) => record.fee = *fee,
            Edit::PayoutAccount(payout) => {
                if let Some(payout) = payout {
                    let owner = self.tables.payout_owner(payout)?;
                    ensure(owner.is_none_or(|owner| owner == record.id), Refusal::PayoutAccountTaken)?;
                }
                // A concurrent or delayed request must not redirect the money, or undo a finished onboarding.
                let is_stale =
                    record.payout_account.as_ref().zip(payout.as_ref()).is_some_and(|(old, new)| {
                        old.gateway == new.gateway && (old.is_ready || old.account != new.account)
                    });
                if !is_stale {
                    record.payout_account.clone_from(payout);
                }
            }
            Edit::Controls(controls) => supplement.controls = *controls,
            Edit::Invoicing(settings) => supplement.invoicing.clone_from(settings),
            Edit::AccountMapping(mapping) => supplement.account_mapping.clone_from(mapping),
            Edit::Terms { scope, version, layer } => {
                supplement.set_terms(record, *scope, *version, layer.as_deref()).map_err(Refusal::Terms)?;
            }
            Edit::Slug(slug) => {
                if let Some(refusal) = supplement.set_slug(&self.tables, record.id, slug)? {
                    return Err(refusal.into());
                }
            }
            Edit::Takedown(event, true) => _ = supplement.taken_down.insert(*event),
            Edit::Takedown(event, false) => _ = supplement.taken_down.remove(event),
            Edit::PayoutVenue(venue) => supplement.payout_venue = Some(*venue),
            Edit::ImportOperatorAccount(is_on) => supplement.imports_operator_account = *is_on,
            Edit::WithCreator { edit, creator } => {
                if !matches!(**edit, Edit::CreateApiKey { .. } | Edit::PayoutAccount(Some(_))) {
                    return Err(Refusal::UnexpectedCreator.into());
                }
                let previous_payout = record.payout_account.clone();
                self.edit(record, supplement, invitations, by, edit)?;
                self.record_creator(supplement, *creator);
                if record.payout_account != previous_payout {
                    supplement.payout = PayoutOrigin::created_by(*creator);
                } else if matches!(**edit, Edit::PayoutAccount(_)) {
                    supplement.payout.editors.insert(*creator);
                }
            }
            Edit::RevokeAccess(account, access) => {
                self.edit(record, supplement, invitations, by, &Edit::for_access(*account, access.clone()))?;
                supplement.revoke_integrations(record, *account);
            }
            Edit::EndSignIns(account) => supplement.end_sign_ins(record, *account),
            Edit::HostName(Some(name)) if self.level >= levels::HOST_REPLACEMENTS => {
                supplement.host_names.request(name, by, self.now_ms);
            }
            Edit::HostName(name) => supplement.host_names.set(name.as_deref(), self.now_ms),
            Edit::HostCheck { name, claimed_ms, check } => {
                supplement.host_names.record(name, *claimed_ms, *check, self.now_ms);
                if let Some(claim) = supplement.host_names.verified() {
                    self.take_over_host(&claim.name, record.id)?;
                }
            }
            Edit::ConfirmPayoutAccount => supplement.payout.confirm(record),
            Edit::PaymentBlock(block) => {
                let previous = supplement.payment_block.take();
                supplement.payment_block =
                    block.clone().map(|block| block.continuing(previous.as_ref(), self.now_ms));
            }
            Edit::StartPayoutReplacement(payout, owner) => {
                ensure(record.permits(*owner, Permission::ManageTeam, None), Refusal::NotAllowed)?;
                supplement.payout.replacement = Some((payout.clone(), *owner));
            }
            Edit::FinishPayoutReplacement(account) => {
                let pending = supplement.payout.replacement.take_if(|pending| pending.0.account == *account);
                if let Some((mut payout, owner)) = pending {
                    ensure(self.tables.payout_owner(&payout)?.is_none(), Refusal::PayoutAccountTaken)?;
                    payout.is_ready = true;
                    record.payout_account = Some(payout);
                    supplement.payout = PayoutOrigin::created_by(owner);
                }
            }
            Edit::AllowOverlap(share, allows) => {
                if record.shares.contains(share) {
                    supplement.overlaps.insert((share.venue, share.guest), *allows);
                }
            }
            Edit::TillConsent(venue, consent) => {
                supplement.set_till_consent(*venue, *consent)?;
            }
        }
        Ok(())
    }

    fn accept(
        &mut self,
        id: OrganizationId,
        hash: &TokenHash,
        account: AccountId,
        email: &EmailAddress,
    ) -> Result<(), ApplyError> {
        let mut record = self.tables.get(id)?.ok_or(Refusal::InvitationOver)?;
        let mut invitations = self.tables.invitations(id, self.now_ms)?;
        let position =
            invitations.iter().position(|open| open.hash == *hash).ok_or(Refusal::InvitationOver)?;
        let invitation = invitations.remove(position);
        ensure(invitation.email.folded() == email.folded(), Refusal::OtherEmail)?;
        ensure(record.member(account).is_none(), Refusal::AlreadyMember)?;
        ensure(record.members.len() < MEMBERS_MAX, Refusal::TooManyMembers)?;
        self.check_may_join(account)?;
        record.members.push(Member { account, membership: invitation.membership, joined_ms: self.now_ms });
        self.store(record, self.tables.supplement(id)?, invitations)
    }

    fn forget_account(&mut self, account: AccountId) -> Result<(), ApplyError> {
        let mut records = Vec::new();
        for id in self.tables.organizations_of(account)? {
            records.extend(self.tables.get(id)?);
        }
        ensure(!records.iter().any(|record| record.needs_owner(account)), Refusal::LastOwner)?;
        for mut record in records {
            let mut invitations = self.tables.invitations(record.id, self.now_ms)?;
            let mut supplement = self.tables.supplement(record.id)?;
            record.members.retain(|member| member.account != account);
            if record.members.is_empty() {
                record.status = record.status.without_members(self.level);
                record.api_keys.clear();
                record.shares.clear();
                invitations.clear();
                // An organizer's own organization is named after the person.
                if record.id.owner() == account {
                    record.profile = OrganizationProfile::default();
                    supplement.slugs.clear();
                }
            }
            self.store(record, supplement, invitations)?;
        }
        Ok(())
    }

    fn check_may_join(&self, account: AccountId) -> Result<(), ApplyError> {
        let count = self.tables.organizations_of(account)?.len();
        Ok(ensure(count < ORGANIZATIONS_PER_ACCOUNT_MAX, Refusal::TooManyOrganizations)?)
    }

    /// Stores a record with its supplement and invitations, and publishes it if it has changed.
    fn store(
        &mut self,
        mut record: Organization,
        mut supplement: OrganizationSupplement,
        mut invitations: Vec<Invitation>,
    ) -> Result<(), ApplyError> {
        let is_owner = |account| {
            record.member(account).is_some_and(|member| member.membership.role == MemberRole::Owner)
        };
        invitations.retain(|open| open.by.is_none_or(is_owner));
        let before = self.tables.get(record.id)?;
        if self.level >= levels::EXTENSIONS {
            let shares = before.as_ref().map(|before| before.shares.as_slice()).unwrap_or_default();
            supplement.reset_share_terms(shares, &record.shares)?;
            if let Some(before) = &before {
                supplement.revoke_sign_ins(before, &record);
            }
        }
        let stored = self.tables.invitations(record.id, 0)?;
        *self.has_erased |= stored.iter().any(|old| invitations.iter().all(|open| open.hash != old.hash));
        self.tables.put_invitations(record.id, &invitations)?;
        supplement.prune(&record);
        if self.level >= levels::STOREFRONTS {
            supplement.set_first_slug(&self.tables, &record)?;
            self.tables.reserve_slugs(record.id, &supplement.slugs)?;
        }
        if self.level >= levels::EXTENSIONS {
            let earlier_ms = supplement.application_changed_ms.filter(|_ms| before.as_ref() == Some(&record));
            supplement.application_changed_ms =
                (!record.status.is_approved()).then_some(earlier_ms.unwrap_or(self.now_ms));
        }
        let old_supplement = self.tables.supplement(record.id)?;
        *self.has_erased |= before
            .as_ref()
            .is_some_and(|old| super::erases_data((old, &old_supplement), (&record, &supplement)));
        let is_changed = before.as_ref() != Some(&record) || old_supplement != supplement;
        record.version += u64::from(is_changed);
        self.outcome.versions.push((record.id, record.version));
        if is_changed {
            self.tables.put(before.as_ref(), &record)?;
            self.tables.put_supplement(record.id, &supplement)?;
            self.supplements.set_organization(&record, supplement);
            self.changes.push(Arc::new(record));
        }
        Ok(())
    }
}

fn check_permission(
    record: &Organization,
    by: AccountId,
    permission: Option<Permission>,
    is_leaving: bool,
) -> Result<(), Refusal> {
    let (_id, membership) =
        record.memberships().find(|(id, _access)| *id == by).ok_or(Refusal::NotAllowed)?;
    let permission = permission.ok_or(Refusal::NotAllowed)?;
    if matches!(permission, Permission::ManageTeam | Permission::ManagePayouts) {
        ensure(record.member(by).is_some(), Refusal::NotByApiKey)?;
    }
    ensure(
        is_leaving || (membership.role.has(permission) && membership.venues.is_empty()),
        Refusal::NotAllowed,
    )
}

fn check_membership(membership: &Membership) -> Result<(), Refusal> {
    ensure(membership.role != MemberRole::Website, Refusal::NotAllowed)?;
    check_owner_unlimited(membership)
}

fn check_owner_unlimited(membership: &Membership) -> Result<(), Refusal> {
    ensure(membership.role != MemberRole::Owner || membership.venues.is_empty(), Refusal::LimitedOwner)
}

const fn ensure(condition: bool, otherwise: Refusal) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(otherwise) }
}
