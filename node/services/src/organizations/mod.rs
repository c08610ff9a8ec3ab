//! Organizations: creating them, and changing their profiles, teams, API keys and shares.
//!
//! Any full node can make a change. It returns once this node's catalog copy has the result. The state machine checks
//! the caller's role, and this module checks the input against the catalog, which spans several groups.

pub mod account_mapping;
pub mod api_keys;
pub mod applications;
mod audit_detail;
pub mod audit_log;
pub mod audit_queries;
pub mod branding;
pub mod credentials;
mod decisions;
pub mod host_checks;
pub mod host_claims;
pub mod host_names;
pub mod invitations;
pub mod invoicing;
pub mod moderation;
pub mod owner_notices;
pub mod payouts;
pub mod seller_branding;
pub mod shares;
pub mod storefront_settings;
pub mod storefronts;
pub mod suspension;
pub mod team;
pub mod use_cases;
pub(crate) mod validated_edits;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use marquee_cluster::audit_notes;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::{OrganizationSettings, SignUpMode};
use marquee_ledger::{AccountId, OrganizationId, RequestKey, VenueId};
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage};
use marquee_state::catalog::validation::{FieldFault, FieldFaults};
use marquee_state::organizations::command::MEMBER_VENUES_MAX;
use marquee_state::organizations::{
    Command, Edit, MemberRole, Membership, Organization, OrganizationStatus, Outcome, Permission,
    PlatformFee, ProfileField, Refusal,
};
use marquee_state::sanitize::normalize_text;

/// The allowed session limits of a security policy, in minutes: five minutes to one year.
pub const SESSION_MINUTES_RANGE: RangeInclusive<u64> = 5..=525_600;
/// The highest fee, in hundredths of a percent.
pub const FEE_BASIS_POINTS_MAX: u32 = 10_000;

/// The reason an operation on an organization failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The state machine rejected the command.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// Some fields are invalid.
    #[error("the request contains invalid values")]
    Invalid(Vec<FieldFault>),
    /// The policy would lock out the caller.
    #[error("sign in with two-factor authentication before you require it of the team")]
    CallerLacksSecondFactor,
    /// The group failed or did not respond. The change may have been applied.
    #[error(transparent)]
    Replica(#[from] Failure),
}

/// Returns an organization's record, or else that of an organizer's own organization, without a name.
#[must_use]
pub fn record_or_implicit(catalog: &CatalogIndex, id: OrganizationId) -> Arc<Organization> {
    let record = catalog.organizations().get(id).cloned();
    record.unwrap_or_else(|| Arc::new(Organization::implicit(id, String::new())))
}

/// Returns whether an account's own organization has other members. The data stored under their shared id must then
/// survive the account's deletion.
pub(crate) fn organization_outlives(replica: &Replica, account: AccountId) -> bool {
    let own = record_or_implicit(&replica.catalog_cache().read(), OrganizationId::from_owner(account));
    own.members.iter().any(|member| member.account != account)
}

/// Returns the members to notify of something that needs `permission`. This includes members who are limited to venues.
#[must_use]
pub fn recipients(replica: &Replica, organization: OrganizationId, permission: Permission) -> Vec<AccountId> {
    let record = record_or_implicit(&replica.catalog_cache().read(), organization);
    let members = record.members.iter().filter(|member| member.membership.role.has(permission));
    members.map(|member| member.account).collect()
}

/// Returns the fee on an organization's connected account: its own, or else the operator's default.
#[must_use]
pub fn fee_for(organization: &Organization, settings: &OrganizationSettings) -> PlatformFee {
    let default = PlatformFee { basis_points: settings.fee_basis_points(), fixed: settings.fee_fixed };
    organization.fee.unwrap_or(default)
}

/// Submits a command, and waits for its result to reach this node's catalog copy.
pub(crate) async fn submit(
    replica: &Replica,
    key: Option<RequestKey>,
    command: Command,
) -> Result<Result<Outcome, Refusal>, Failure> {
    // An account's deletion can change several organizations, and is not an action within one of them.
    let detail = (!matches!(command, Command::ForgetAccount(_))).then(|| audit_detail::describe(&command));
    let result = Box::pin(replica.submit(key, command)).await?;
    if let Ok(outcome) = &result {
        if let Some(detail) = detail {
            audit_notes::note_change(outcome.versions.first().map(|(id, _version)| *id), detail);
        }
        await_outcome(replica, outcome).await;
    }
    Ok(result)
}

async fn await_outcome(replica: &Replica, outcome: &Outcome) {
    let is_current = |catalog: &CatalogIndex| {
        outcome.versions.iter().all(|(id, version)| {
            catalog.organizations().get(*id).is_some_and(|record| record.version >= *version)
        })
    };
    replica.context().await_catalog(&is_current).await;
}

/// Operations on organizations. For reads, the caller must already be authorized.
pub struct OrganizationService<'a> {
    replica: &'a Replica,
    sign_up: SignUpMode,
    /// The cluster's secret, from which invitation tokens are derived.
    secret: &'a [u8; 32],
}

impl<'a> OrganizationService<'a> {
    /// Creates the service. `replica` can belong to any group.
    #[must_use]
    pub const fn new(replica: &'a Replica, settings: &'a OrganizationSettings, secret: &'a [u8; 32]) -> Self {
        Self { replica, sign_up: settings.sign_up, secret }
    }

    /// Like [`new`](Self::new), with the settings in effect.
    #[must_use]
    pub fn for_node(replica: &'a Replica, secret: &'a [u8; 32]) -> Self {
        Self { replica, sign_up: replica.context().settings().cluster.organizations.sign_up, secret }
    }

    /// Returns the organizations that the caller belongs to, including an organizer's own.
    #[must_use]
    pub fn ids_of(&self, by: &Claims) -> BTreeSet<OrganizationId> {
        let catalog = self.replica.catalog_cache().read();
        let own = OrganizationId::from_owner(by.account);
        let mut ids: BTreeSet<_> =
            catalog.organizations().of_member(by.account).map(|record| record.id).collect();
        if !by.roles.may_act_as(Role::Organizer) {
            ids.remove(&own);
        } else if catalog.organizations().get(own).is_none() {
            ids.insert(own);
        }
        ids
    }

    /// Returns all organizations that have a record or own something in the catalog.
    #[must_use]
    pub fn all_ids(&self) -> BTreeSet<OrganizationId> {
        let catalog = self.replica.catalog_cache().read();
        let stored = catalog.organizations().all().map(|record| record.id);
        let owners = catalog.owners().map(OrganizationId::from_owner);
        stored.chain(owners.filter(|id| catalog.organizations().status(*id).is_approved())).collect()
    }

    /// Returns an organization. An organizer's own organization without a record has version 0 and the account's name.
    ///
    /// # Errors
    /// [`Refusal::UnknownOrganization`], or if the account's group does not respond.
    #[compile_once]
    pub async fn find(&self, by: Option<&Claims>, id: OrganizationId) -> Result<Arc<Organization>, Error> {
        let has_catalog = {
            let catalog = self.replica.catalog_cache().read();
            if let Some(record) = catalog.organizations().get(id) {
                return Ok(Arc::clone(record));
            }
            // The remains of a deleted application must not bring it back.
            catalog.organizations().status(id).is_approved()
                && catalog.usage(id.owner()) != CatalogUsage::default()
        };
        let account = Box::pin(self.replica.context().account(self.replica.id(), id.owner())).await?;
        let is_organizer = account.as_ref().is_some_and(|account| account.roles.may_act_as(Role::Organizer))
            || by.is_some_and(|by| by.account == id.owner() && by.roles.may_act_as(Role::Organizer));
        if !is_organizer && !has_catalog {
            return Err(Refusal::UnknownOrganization.into());
        }
        let name = account.map(|account| account.name.as_str().to_owned()).unwrap_or_default();
        Ok(Arc::new(Organization::implicit(id, name)))
    }

    /// Creates an organization that the caller owns. It waits for approval, unless sign-up is open or the caller is
    /// an operator.
    ///
    /// # Errors
    /// See [`Error`]. The profile must include a name.
    #[compile_once]
    pub async fn create(
        &self,
        key: Option<RequestKey>,
        by: &Claims,
        mut profile: Vec<ProfileField>,
    ) -> Result<Arc<Organization>, Error> {
        let mut faults = FieldFaults::default();
        profile.iter_mut().for_each(|field| field.check(&mut faults));
        if !profile.iter().any(|field| matches!(field, ProfileField::Name(_))) {
            faults.add("/name", "must not be empty");
        }
        faults.finish().map_err(Error::Invalid)?;
        if self.replica.catalog_cache().read().organizations().api_key(by.account).is_some() {
            return Err(Refusal::NotByApiKey.into());
        }
        let status = applications::initial_status(self.replica, self.sign_up, by);
        let outcome =
            submit(self.replica, key, Command::Create { owner: by.account, status, profile }).await??;
        self.changed_record(&outcome)
    }

    /// Validates and applies an edit, and returns the changed organization. `by` is `None` if the node itself acts,
    /// for example on a gateway's webhook.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn change(
        &self,
        key: Option<RequestKey>,
        by: Option<&Claims>,
        id: OrganizationId,
        edit: Edit,
    ) -> Result<Arc<Organization>, Error> {
        self.changed_record(&self.submit_edit(key, by, id, edit).await?)
    }

    async fn submit_edit(
        &self,
        key: Option<RequestKey>,
        by: Option<&Claims>,
        id: OrganizationId,
        mut edit: Edit,
    ) -> Result<Outcome, Error> {
        let record = self.find(by, id).await?;
        let by_member = by.filter(|by| !by.roles.contains(Role::Operator));
        if let Edit::Policy(policy) = &edit
            && policy.requires_second_factor
            && by_member.is_some_and(|by| !by.roles.has_second_factor())
        {
            return Err(Error::CallerLacksSecondFactor);
        }
        self.validate(id, &mut edit)?;
        if let Edit::Share(share) = &edit {
            self.find(None, share.guest).await?;
        }
        let command = Command::Change {
            organization: id,
            implicit_name: (record.version == 0).then(|| record.profile.name.clone()),
            by: by_member.map(|by| by.account),
            edit: Box::new(edit),
        };
        Ok(submit(self.replica, key, command).await??)
    }

    fn validate(&self, id: OrganizationId, edit: &mut Edit) -> Result<(), Error> {
        let catalog = self.replica.catalog_cache().read();
        let mut faults = FieldFaults::default();
        match edit {
            Edit::Profile(fields) => fields.iter_mut().for_each(|field| field.check(&mut faults)),
            Edit::Policy(policy) => {
                if policy.session_max_ms.is_some_and(|ms| !SESSION_MINUTES_RANGE.contains(&(ms / 60_000))) {
                    faults.add("/session_max_minutes", "must be from 5 minutes to one year");
                }
            }
            Edit::Invite { membership, .. } | Edit::SetMembership(_, membership) => {
                if membership.role == MemberRole::Website {
                    faults.add("/role", "only an API key can have the role website");
                }
                check_venues(&catalog, id, membership, &mut faults);
            }
            Edit::CreateApiKey { name, membership, expires_ms, return_origins, .. } => {
                *name = normalize_text(name);
                faults.check_line("/name", name);
                check_venues(&catalog, id, membership, &mut faults);
                crate::checkout::return_urls::check_origins(membership.role, return_origins, &mut faults);
                if expires_ms.is_some_and(|ms| ms <= self.replica.now_ms()) {
                    faults.add("/expires_at", "must be in the future");
                }
            }
            Edit::Share(share) => {
                if !owns_venue(&catalog, id, share.venue) {
                    faults.add("/venue_id", "must be a venue of this organization");
                }
                if share.guest == id {
                    faults.add("/organization_id", "must be another organization");
                }
            }
            Edit::Fee(Some(fee)) if fee.basis_points > FEE_BASIS_POINTS_MAX => {
                faults.add("/basis_points", format!("must be at most {FEE_BASIS_POINTS_MAX}"));
            }
            Edit::Status(OrganizationStatus::Pending) => {
                faults.add("/status", "must be active, suspended or declined")
            }
            Edit::RevokeInvitation(_)
            | Edit::RemoveMember(_)
            | Edit::RevokeApiKey(_)
            | Edit::RecordKeyUse(_)
            | Edit::Unshare(_)
            | Edit::Status(_)
            | Edit::Fee(_)
            | Edit::PayoutAccount(_) => {}
            // Their use cases validate these.
            Edit::WithCreator { .. }
            | Edit::Controls(_)
            | Edit::Invoicing(_)
            | Edit::AccountMapping(_)
            | Edit::Terms { .. }
            | Edit::Slug(_)
            | Edit::Takedown(..)
            | Edit::RevokeAccess(..)
            | Edit::ConfirmPayoutAccount
            | Edit::StartPayoutReplacement(..)
            | Edit::FinishPayoutReplacement(_)
            | Edit::PayoutVenue(_)
            | Edit::ImportOperatorAccount(_)
            | Edit::AllowOverlap(..)
            | Edit::TillConsent(..)
            | Edit::EndSignIns(_)
            | Edit::HostName(_)
            | Edit::HostCheck { .. }
            | Edit::PaymentBlock(_) => {}
        }
        faults.finish().map_err(Error::Invalid)
    }

    /// Returns the record that a command changed. Fails if the feed has not delivered it, so that the client retries.
    fn changed_record(&self, outcome: &Outcome) -> Result<Arc<Organization>, Error> {
        let catalog = self.replica.catalog_cache().read();
        let record = outcome.versions.first().and_then(|(id, version)| {
            catalog.organizations().get(*id).filter(|record| record.version >= *version).cloned()
        });
        record.ok_or(Error::Replica(Failure::OutcomeUnknown))
    }
}

fn check_venues(
    catalog: &CatalogIndex,
    id: OrganizationId,
    membership: &mut Membership,
    faults: &mut FieldFaults,
) {
    membership.venues.sort_unstable();
    membership.venues.dedup();
    if membership.venues.len() > MEMBER_VENUES_MAX {
        faults.add("/venues", format!("must list at most {MEMBER_VENUES_MAX} venues"));
    } else if let Some(venue) = membership.venues.iter().find(|venue| !owns_venue(catalog, id, **venue)) {
        faults.add("/venues", format!("{venue} is not a venue of this organization"));
    }
}

fn owns_venue(catalog: &CatalogIndex, id: OrganizationId, venue: VenueId) -> bool {
    catalog.venue(venue).is_some_and(|venue| venue.stamp.owner == id.owner())
}
