//! Access to a seller's hashes of [erased people](ErasedPersonRecord), and to their key.
//!
//! Full nodes derive the key from the cluster's request secret. A confined box office stores neither. It fetches them for
//! each erasure or import, and only for the sellers at its venues.

use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_replication::NodeId;
use marquee_state::directory::ErasedPersonRecord;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use crate::queries::{ConfinedAccess, ReadQuery};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

/// The number of records in the result of one query.
const PAGE_RECORDS: usize = 10_000;

/// A seller's key and records. It is empty while the directory's leader is not upgraded.
#[derive(Default, Serialize, Deserialize)]
pub struct ErasedPeopleList {
    /// The key of the seller's hashes. `None` for a box office at which the seller does not sell.
    pub key: Option<[u8; 32]>,
    /// In the order of their names.
    pub records: Vec<ErasedPersonRecord>,
}

/// Fetches a seller's key and up to `limit` records from the directory's leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct ErasedPeopleQuery {
    sender: NodeId,
    seller: OrganizationId,
    after: Option<ErasedPersonRecord>,
    limit: usize,
}

remote_query!(ErasedPeople(ErasedPeopleQuery));

impl ReadQuery for ErasedPeopleQuery {
    type Answer = ErasedPeopleList;

    const READS_MANY: bool = true;
    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| query.sender == sender.node());

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        if let Some(office) = replica.context().views.current().offices().get(&self.sender) {
            let catalog = replica.catalog_cache().read();
            let own = catalog.organization_venues(self.seller).map(|venue| venue.id);
            let mut venues = own.chain(catalog.venues_played_by(self.seller));
            if !venues.any(|id| office.covers_partition(id.partition())) {
                return Ok(ErasedPeopleList::default());
            }
        }
        let key = replica.context().venue_secrets.cluster_secret.get().map(|secret| {
            let mut hasher = blake3::Hasher::new_derive_key("marquee 2027 erased people");
            hasher.update(secret.as_slice()).update(&self.seller.0.to_be_bytes());
            *hasher.finalize().as_bytes()
        });
        let records =
            state.directory().erased_people(self.seller, self.after, self.limit.min(PAGE_RECORDS))?;
        Ok(ErasedPeopleList { key, records })
    }
}

/// Returns [a seller's key](ErasedPeopleList::key).
///
/// # Errors
/// If the directory's group does not respond.
#[compile_once]
pub async fn fetch_key(replica: &Replica, seller: OrganizationId) -> Result<Option<[u8; 32]>, Failure> {
    Ok(fetch_page(replica, seller, None, 0).await?.key)
}

/// Returns a seller's key with all records.
///
/// # Errors
/// If the directory's group does not respond.
#[compile_once]
pub async fn fetch_list(replica: &Replica, seller: OrganizationId) -> Result<ErasedPeopleList, Failure> {
    let mut records = Vec::new();
    loop {
        let page = fetch_page(replica, seller, records.last().copied(), PAGE_RECORDS).await?;
        records.extend_from_slice(&page.records);
        if page.records.len() < PAGE_RECORDS {
            return Ok(ErasedPeopleList { key: page.key, records });
        }
    }
}

async fn fetch_page(
    replica: &Replica,
    seller: OrganizationId,
    after: Option<ErasedPersonRecord>,
    limit: usize,
) -> Result<ErasedPeopleList, Failure> {
    let context = replica.context();
    let query = ErasedPeopleQuery { sender: context.home_client.local_node(), seller, after, limit };
    match context.query_owner(replica.id(), Partition::Directory, query).await {
        // An older leader does not know the query, and therefore forbids it to a box office.
        Err(Failure::TooNew { .. } | Failure::Confined) => Ok(ErasedPeopleList::default()),
        page => page,
    }
}
