//! Lists an organization's credentials with their creators. They are stored in several groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::{join, join_all};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::member::OfficeRole;
use marquee_ledger::{AccountId, OfficeId, OrganizationId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{Organization, Permission};
use marquee_state::partition::Partition;
use marquee_state::webhooks::{EndpointId, EndpointStatus};
use serde::Serialize;
use utoipa::ToSchema;

use super::{api_keys, use_cases};
use crate::box_office::members::role_name;
use crate::box_office::queries::branches::{OfficeMembersQuery, VenueBranchesQuery};
use crate::box_office::staff::is_revoked;
use crate::webhooks::queries::EndpointCreatorsQuery;
use crate::{Problem, RequestContext};

/// How long a list waits for a group, which may be offline.
const GROUP_TIMEOUT: Duration = Duration::from_secs(2);

/// The creator of a credential. A credential that an API key created is attributed to the key's creator, if known.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct CredentialCreator {
    /// The account or API key.
    pub id: String,
    /// The name of the account or key; null if it was deleted or is unavailable.
    pub name: Option<String>,
}

/// The creators of a list of credentials.
#[derive(Debug)]
pub struct Creators(BTreeMap<AccountId, CredentialCreator>);

impl Creators {
    /// Looks up the names of accounts and API keys.
    #[compile_once]
    pub async fn load(replica: &Replica, ids: BTreeSet<AccountId>) -> Self {
        let mut lookups = Vec::new();
        for id in ids {
            let key_name = api_keys::name(&replica.catalog_cache().read(), id);
            lookups.push(async move {
                if key_name.is_some() {
                    return (id, CredentialCreator { id: api_keys::format_id(id), name: key_name });
                }
                let account = if_reachable(replica.context().account(replica.id(), id)).await.flatten();
                (
                    id,
                    CredentialCreator {
                        id: id.to_string(),
                        name: account.map(|account| account.name.as_str().to_owned()),
                    },
                )
            });
        }
        Self(join_all(lookups).await.into_iter().collect())
    }

    /// Looks up a single creator.
    pub async fn load_one(replica: &Replica, id: Option<AccountId>) -> Option<CredentialCreator> {
        Self::load(replica, [id?].into()).await.get(id)
    }

    /// Returns a creator that was loaded.
    #[must_use]
    pub fn get(&self, id: Option<AccountId>) -> Option<CredentialCreator> {
        self.0.get(&id?).cloned()
    }
}

/// An API key, office member, webhook endpoint, payout account or host name.
#[derive(Debug)]
pub struct Credential {
    /// `api_key`, `clerk`, `scanner`, `reseller`, `webhook`, `payout_account` or `host_name`.
    pub kind: &'static str,
    /// The name, the endpoint's URL, or the gateway's id for the account.
    pub name: String,
    /// The venue of an office member.
    pub venue: Option<VenueId>,
    /// The creator, if it is known.
    pub creator: Option<AccountId>,
    /// The accounts that chose or saw the secret, or chose where it leads.
    pub holders: BTreeSet<AccountId>,
    /// The account that can act as this clerk.
    pub linked_account: Option<AccountId>,
    /// The permission that creating such a credential needs.
    permission: Permission,
    is_enabled: bool,
    pub(super) endpoint: Option<EndpointId>,
    pub(super) office_member: Option<(OfficeId, u64)>,
}

impl Credential {
    fn new(kind: &'static str, name: String, creator: Option<AccountId>, permission: Permission) -> Self {
        let holders = creator.into_iter().collect();
        Self {
            kind,
            name,
            venue: None,
            creator,
            holders,
            linked_account: None,
            permission,
            is_enabled: true,
            endpoint: None,
            office_member: None,
        }
    }

    /// Returns whether an account's role allows creating this credential.
    #[must_use]
    pub(crate) fn is_managed_by(&self, record: &Organization, account: AccountId) -> bool {
        record.permits(account, self.permission, self.venue.map(VenueId::partition))
    }

    /// Returns whether a member has the credential, or may have it because its creator is unknown.
    #[must_use]
    pub fn concerns(&self, record: &Organization, member: AccountId) -> bool {
        self.holders.contains(&member)
            || self.linked_account == Some(member)
            || (self.creator.is_none() && self.is_managed_by(record, member))
    }

    /// Returns whether the credential works although one of its holders could no longer create it.
    #[must_use]
    pub fn needs_review(&self, record: &Organization) -> bool {
        self.is_enabled && self.holders.iter().any(|holder| !self.is_managed_by(record, *holder))
    }
}

/// The credentials of an organization.
#[derive(Debug, Default)]
pub struct CredentialList {
    /// The credentials that have not been revoked.
    pub items: Vec<Credential>,
    /// Whether a box office or the group that stores the webhooks did not respond.
    pub is_partial: bool,
    pub(super) lacks_webhooks: bool,
    /// The office members that have been revoked but are still stored.
    pub(super) revoked: Vec<(OfficeId, u64)>,
}

impl CredentialList {
    fn unreachable() -> Self {
        Self { is_partial: true, ..Self::default() }
    }

    fn merge(mut self, other: Self) -> Self {
        self.items.extend(other.items);
        self.revoked.extend(other.revoked);
        self.is_partial |= other.is_partial;
        self.lacks_webhooks |= other.lacks_webhooks;
        self
    }
}

/// Lists an organization's credentials.
///
/// # Errors
/// If the caller may not manage the team.
#[compile_once]
pub async fn list(
    context: &RequestContext,
    id: OrganizationId,
) -> Result<(CredentialList, Creators), Problem> {
    let record = use_cases::load(context, id, Permission::ManageTeam).await?;
    let list = collect(context.replica(), &record).await;
    let creators = list.items.iter().filter_map(|credential| credential.creator).collect();
    Ok((list, Creators::load(context.replica(), creators).await))
}

/// Returns the creator of each API key whose creator is known.
#[compile_once]
pub async fn api_key_creators(
    replica: &Replica,
    id: OrganizationId,
) -> BTreeMap<AccountId, CredentialCreator> {
    let by_key = replica.catalog_cache().read().organizations().supplement(id).api_key_creators.clone();
    let ids = by_key.values().copied().collect();
    let creators = Creators::load(replica, ids).await;
    by_key.into_iter().filter_map(|(key, creator)| Some((key, creators.get(Some(creator))?))).collect()
}

/// Returns the account to record as the creator of what `caller` creates. An API key stands for its own creator.
pub(crate) fn creator_for(catalog: &CatalogIndex, caller: AccountId) -> AccountId {
    let index = catalog.organizations();
    let creator = index
        .api_key(caller)
        .and_then(|(record, _key)| index.supplement(record.id).api_key_creators.get(&caller));
    creator.copied().unwrap_or(caller)
}

/// Returns the credentials that every node knows: the API keys, the payout account and the host names.
#[must_use]
pub fn in_catalog(catalog: &CatalogIndex, record: &Organization) -> Vec<Credential> {
    let extension = catalog.organizations().supplement(record.id);
    let keys = record.api_keys.iter().map(|key| {
        Credential::new(
            "api_key",
            key.name.clone(),
            extension.api_key_creators.get(&key.id).copied(),
            Permission::ManageTeam,
        )
    });
    let payout = record.payout_account.iter().map(|payout| Credential {
        holders: extension.payout.editors.clone(),
        ..Credential::new(
            "payout_account",
            payout.account.clone(),
            extension.payout.creator,
            Permission::ManagePayouts,
        )
    });
    let hosts = extension.host_names.claims().map(|claim| {
        Credential::new("host_name", claim.name.clone(), claim.creator, Permission::EditProfile)
    });
    keys.chain(payout).chain(hosts).collect()
}

#[compile_once]
pub(super) async fn collect(replica: &Replica, record: &Organization) -> CredentialList {
    let (items, venues) = {
        let catalog = replica.catalog_cache().read();
        let own = catalog.organization_venues(record.id);
        let venues: Vec<_> = own.map(|venue| at_venue(replica, venue.id)).collect();
        (in_catalog(&catalog, record), venues)
    };
    let (webhooks, offices) = join(webhooks(replica, record.id.owner()), join_all(venues)).await;
    let list = CredentialList { items, ..CredentialList::default() }.merge(webhooks);
    offices.into_iter().fold(list, CredentialList::merge)
}

async fn webhooks(replica: &Replica, owner: AccountId) -> CredentialList {
    let query = replica.context().query_owner(
        replica.id(),
        Partition::Shard(owner.partition()),
        EndpointCreatorsQuery(owner),
    );
    let Some(endpoints) = if_reachable(query).await else {
        return CredentialList { lacks_webhooks: true, ..CredentialList::unreachable() };
    };
    let items = endpoints.into_iter().map(|(endpoint, origin)| Credential {
        holders: [origin.creator, origin.url_changed_by, origin.rotated_by].into_iter().flatten().collect(),
        is_enabled: endpoint.standing == EndpointStatus::On,
        endpoint: Some(endpoint.id),
        ..Credential::new("webhook", endpoint.url, origin.creator, Permission::ManageWebhooks)
    });
    CredentialList { items: items.collect(), ..CredentialList::default() }
}

async fn at_venue(replica: &Replica, venue: VenueId) -> CredentialList {
    let query = VenueBranchesQuery(venue.partition());
    let Some(branches) = if_reachable(replica.context().query_venue(replica.id(), query.0, &query)).await
    else {
        return CredentialList::unreachable();
    };
    let mut offices = vec![at_office(replica, venue, OfficeId::for_venue(query.0))];
    offices.extend(branches.into_iter().map(|(office, _branch)| at_office(replica, venue, office)));
    join_all(offices).await.into_iter().fold(CredentialList::default(), CredentialList::merge)
}

async fn at_office(replica: &Replica, venue: VenueId, office: OfficeId) -> CredentialList {
    let query = replica.context().query_owner(
        replica.id(),
        Partition::Venue(office.partition()),
        OfficeMembersQuery(office),
    );
    let Some(members) = if_reachable(query).await else { return CredentialList::unreachable() };
    let mut list = CredentialList::default();
    for (member, origin) in members {
        if is_revoked(replica, office, &member, origin) {
            list.revoked.push((office, member.number));
            continue;
        }
        let kind = role_name(&member.role);
        let linked_account = if let OfficeRole::Clerk { account, .. } = member.role { account } else { None };
        let creator = origin.map(|(creator, _version)| creator);
        let credential = Credential::new(kind, member.name, creator, Permission::ManageBoxOffice);
        list.items.push(Credential {
            venue: Some(venue),
            linked_account,
            office_member: Some((office, member.number)),
            ..credential
        });
    }
    list
}

async fn if_reachable<T>(query: impl Future<Output = Result<T, Failure>>) -> Option<T> {
    tokio::time::timeout(GROUP_TIMEOUT, query).await.ok()?.ok()
}
