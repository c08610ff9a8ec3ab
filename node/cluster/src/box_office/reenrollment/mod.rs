//! How a confined box office returns with its data to a cluster that was restored without it.
//!
//! The restored cluster runs its own, older copy of the box office's group, so the box office joins as a new node
//! with a new group. It presents a new token, and signs with its old key. The token must name the venues that the
//! restored directory does not record for that key.
//!
//! Each venue then has two histories, and the directory records a takeover between them. The box office normally
//! takes the venue back, so its receipts, scans and cancellations all stay valid. The side that yields passes its
//! orders to the other through the [conflict list](crate::migration::conflicts).

mod branches;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::Path;

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_config::FailoverMode;
use marquee_ledger::operations::migration::{HandoverPoint, MigrationPhase, MigrationState};
use marquee_ledger::store::command_log::{ChainLink, GENESIS_HASH};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, VenueId};
use marquee_replication::transport::send_join_request;
use marquee_replication::trust::{JoinSecret, JoinToken};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog;
use marquee_state::directory::{
    Command, NodeDescription, OfficeClaims, Outcome, Placement, Refusal, VenueClaim,
};
use marquee_state::machine::Answer;
use marquee_state::partition::Partition;
use marquee_state::secret_files::SecretFiles;
use redb::ReadTransaction;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub(crate) use self::branches::BranchSalesRequest;
pub use self::branches::FormerBranches;
use crate::box_office::confinement::{CredentialIssuer, OfficeCredentials};
use crate::membership::identity::ClusterMembership;
use crate::membership::join_key::{JoinKey, JoinProof};
use crate::membership::join_protocol::{JOIN_TIMEOUT, JoinError, peer_addresses, replicated_settings};
use crate::migration::restored::{VenueFate, align_venue};
use crate::placement::check::GroupHoldings;
use crate::queries::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};
use crate::settings::{Revision, SettingsFile};
use crate::{remote_query, rpc};

/// The command that exports a stopped box office's orders that the cluster lacks.
pub const EXPORT_COMMAND: &str =
    "marquee cluster missing --all --json --config FILE --node URL --email OPERATOR";

/// A box office's request. The field names distinguish it from the other requests on a join stream.
#[derive(Serialize, Deserialize)]
pub struct ReenrollmentRequest {
    office_secret: JoinSecret,
    office_proof: JoinProof,
    facts: NodeDescription,
    /// Time of the last entry in the box office's log, in Unix milliseconds.
    last_entry_ms: u64,
    former: NodeId,
    ticket_key: [u8; 32],
    /// The id and state of each venue that has sales at the box office, with the epoch of its latest rollback or 0.
    venues: BTreeMap<u32, (VenueId, MigrationState, u64)>,
    branch_venues: BTreeSet<u32>,
}

/// The cluster's response to an accepted [`ReenrollmentRequest`].
#[derive(Serialize, Deserialize)]
pub struct Reenrollment {
    /// The box office's new id.
    pub node: NodeId,
    placements: Vec<Placement>,
    credentials: OfficeCredentials,
    /// The box office's part of the settings, if they are replicated.
    settings: Option<Revision>,
}

/// The numbers of a re-enrolled box office's venues, by outcome.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ReenrolledVenues {
    /// The box office sells these again.
    pub returned: Vec<u32>,
    /// These stay in another group, which receives the box office's orders.
    pub yielded: Vec<u32>,
    /// The restored cluster lacks these, or the takeover to which the box office has yielded them.
    pub rejected: Vec<u32>,
}

impl ReenrollmentRequest {
    /// Describes the box office's `group`, whose last entry has the time `last_entry_ms`. `ticket_key` is the public
    /// key of its tickets.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn new(
        state: &ReadTransaction,
        group: GroupId,
        last_entry_ms: u64,
        facts: NodeDescription,
        ticket_key: [u8; 32],
        token: &JoinToken,
        key: &JoinKey,
    ) -> Result<Self, FatalError> {
        let ledger = Reader::open(state, &group.table_prefix())?;
        let mut venues = BTreeMap::new();
        for (venue, migration) in GroupHoldings::read(state, group, 0)?.venues {
            if has_sales(migration)
                && let Some(id) = catalog::Snapshot::new(state, &group.table_prefix()).venue_id(venue)?
            {
                let known_epoch = ledger.rollbacks(venue)?.last().map_or(0, |latest| latest.epoch);
                venues.insert(venue, (id, migration, known_epoch));
            }
        }
        let branches = ledger.hosted_branches(group.0 as u32)?;
        Ok(Self {
            office_secret: token.secret().clone(),
            office_proof: key.sign_token(token),
            facts,
            last_entry_ms,
            former: NodeId(group.0),
            ticket_key,
            venues,
            branch_venues: branches.iter().map(|(branch, _name)| branch.venue()).collect(),
        })
    }

    /// Sends the request to a full node. It can be repeated until the box office has started with its new id.
    ///
    /// # Errors
    /// If the box office is rejected or gets no response.
    #[compile_once]
    pub async fn send(&self, address: SocketAddr, token: &JoinToken) -> Result<Reenrollment, JoinError> {
        call(address, token, rpc::encode_message(self)).await
    }

    /// Returns the claims to the venues that this cluster has.
    async fn claims(&self, replica: &Replica, identity: [u8; 32]) -> Result<OfficeClaims, String> {
        let view = replica.context().views.current();
        let office = view.offices().values().rfind(|office| office.keys.identity == identity);
        let group = office.map(|office| office.group());
        // The directory ignores the claims of a retry, and the new group could not answer the query.
        let is_retry =
            group.is_some_and(|group| view.groups().contains_key(&group) && !view.is_adopted(group));
        let mut venues = Vec::new();
        for (&venue, &(id, state, known_epoch)) in &self.venues {
            let owner = view.group_of_venue(venue);
            if is_retry || !view.placements().contains_key(&venue) || view.is_written_off(owner) {
                continue;
            }
            let query = RestorePointQuery { venue: id, known_epoch };
            let base = replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await;
            let base = base.map_err(|failure| format!("cannot read venue {venue}: {failure}"))?;
            let Some(base) = base.filter(|_base| id.partition() == venue) else { continue };
            if Some(owner) == group && self.last_entry_ms < base.link.now_ms {
                return Err("the box office's data is older than the restored data; join with an empty data directory".to_owned());
            }
            venues.push(VenueClaim::new(venue, state, base));
        }
        let branch_venues =
            self.branch_venues.iter().copied().filter(|venue| view.placements().contains_key(venue));
        Ok(OfficeClaims::new(self.former, self.ticket_key, venues, branch_venues.collect()))
    }

    /// Returns the box office's credentials and venues, or the reason for rejecting it.
    pub(crate) async fn answer(
        self,
        replica: &Replica,
        issuer: &CredentialIssuer<'_>,
    ) -> Result<Reenrollment, String> {
        let token = self.office_secret.hash();
        let identity = self.office_proof.verify(issuer.authority.fingerprint(), &token);
        let identity = identity.ok_or("the box office's signature does not match its key")?;
        let settings = replicated_settings(replica).await?.as_ref().map(Revision::for_box_office);
        if let Some(revision) = &settings {
            revision
                .values
                .check_node_as(FailoverMode::Solo, &self.facts.region, &self.facts.http)
                .map_err(|error| error.to_string())?;
        }
        let claims = Box::new(self.claims(replica, identity).await?);
        let keys = issuer.derive_office_keys(identity, &token).map_err(|error| error.to_string())?;
        let former = self.former;
        let command = Command::ReenrollOffice { token, facts: Box::new(self.facts), keys, claims };
        let result = replica.submit(None, command).await.map_err(|failure| failure.to_string())?;
        let Outcome::OfficeReenrolled { node, keys, placements } =
            result.map_err(|refusal| explain_refusal(&refusal))?
        else {
            return Err("unexpected response from the directory".to_owned());
        };
        tracing::warn!(%node, %former, venues = placements.len(), "box office re-enrolled after a restore");
        let credentials = issuer.issue_credentials(node, &keys, peer_addresses(replica, node));
        let credentials = credentials.map_err(|error| error.to_string())?;
        Ok(Reenrollment { node, placements, credentials, settings })
    }
}

impl Reenrollment {
    /// Makes the venues in the box office's new group agree with the directory. `state` is that group's state before
    /// its first start, and `apply` applies an encoded command to it.
    ///
    /// # Errors
    /// If the state cannot be read, or the first error of `apply`.
    pub fn align_venues<E: From<FatalError>>(
        &self,
        state: &ReadTransaction,
        apply: &mut dyn FnMut(GroupId, Bytes) -> Result<Answer, E>,
    ) -> Result<ReenrolledVenues, E> {
        let group = GroupId(self.node.0);
        let ledger = Reader::open(state, &group.table_prefix())?;
        let mut venues = ReenrolledVenues::default();
        for (venue, migration) in GroupHoldings::read(state, group, 0)?.venues {
            let placement = self.placements.iter().find(|placement| placement.venue == venue);
            let takeover = placement.and_then(|placement| placement.seizure);
            let fate = match takeover.zip(takeover.and_then(|takeover| takeover.base)) {
                Some((takeover, base)) if takeover.from == group => {
                    venues.yielded.push(venue);
                    // The base has an index of the owner's log. A later entry here may share its millisecond.
                    let link = last_link_until(&ledger, base.link.now_ms.saturating_sub(1))?;
                    VenueFate::Yield { epoch: takeover.epoch, base: HandoverPoint { link, ..base } }
                }
                Some((takeover, _base)) => {
                    venues.returned.push(venue);
                    VenueFate::Own { epoch: takeover.epoch }
                }
                None => {
                    venues.rejected.extend(has_sales(migration).then_some(venue));
                    VenueFate::Delete
                }
            };
            align_venue(group, venue, migration, fate, &mut *apply)?;
        }
        Ok(venues)
    }

    /// Writes the new certificate, keys and settings to a directory that belongs to no cluster.
    ///
    /// # Errors
    /// If the files cannot be written.
    pub fn install(
        self,
        data_dir: &Path,
        files: &SecretFiles,
        key: &JoinKey,
    ) -> Result<ClusterMembership, JoinError> {
        if let Some(revision) = self.settings {
            SettingsFile::new(data_dir, files).create(revision)?;
        }
        self.credentials.install(data_dir, files, key)
    }
}

/// Fetches the point at which a venue's history at its owner diverged from that at a box office. The answer is `None`
/// if the owner lacks the venue, such as one of another cluster with the same number.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RestorePointQuery {
    venue: VenueId,
    /// The epoch of the latest rollback that the box office knows of.
    known_epoch: u64,
}

remote_query!(RestorePoint(RestorePointQuery));

impl ReadQuery for RestorePointQuery {
    type Answer = Option<HandoverPoint>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let venue = self.venue.partition();
        if state.catalog().venue_id(venue)? != Some(self.venue) {
            return Ok(None);
        }
        let ledger = state.ledger()?;
        let first = ledger.rollbacks(venue)?.into_iter().find(|rollback| rollback.epoch > self.known_epoch);
        // A venue has no rollback if it had nothing to sell, so all its orders are new.
        let (counter, until_ms) = first.map_or((0, 0), |first| (first.last_counter, first.lost_since_ms));
        Ok(Some(HandoverPoint { counter, link: last_link_until(&ledger, until_ms)? }))
    }
}

async fn call<T: DeserializeOwned>(
    address: SocketAddr,
    token: &JoinToken,
    request: Bytes,
) -> Result<T, JoinError> {
    let response = send_join_request(address, token.fingerprint(), request, JOIN_TIMEOUT).await;
    let response = response.map_err(|source| JoinError::Transport { address, source })?;
    let result = rpc::decode_message::<Result<T, String>>(&response);
    result.ok_or(JoinError::Unreadable)?.map_err(JoinError::Refused)
}

/// Adds the operator's next step to a refusal.
fn explain_refusal(refusal: &Refusal) -> String {
    if let Refusal::UnconfirmedVenues(venues) = refusal {
        let numbers: Vec<String> = venues.iter().map(ToString::to_string).collect();
        format!(
            "{refusal}; nothing was changed. If it sold for them after the backup, run this on a full node and join \
             with the new token:\n  marquee cluster token --box-office --venues {} --config FILE",
            numbers.join(",")
        )
    } else if *refusal == Refusal::NoRestoredVenue {
        format!("{refusal}; nothing was changed. Export its orders with:\n  {EXPORT_COMMAND}")
    } else {
        refusal.to_string()
    }
}

/// Returns whether a venue in this state can have sales that no other group has.
fn has_sales(state: MigrationState) -> bool {
    state.ownership_epoch().is_some() || matches!(state.stage, MigrationPhase::Yielded(_))
}

/// Returns the index and hash of the journal's last entry up to `until_ms`, dated `until_ms`.
fn last_link_until(ledger: &Reader<'_>, until_ms: u64) -> Result<ChainLink, FatalError> {
    let mut low = 0;
    let mut high = ledger.chain_head()?.map_or(0, |head| head.index);
    while low < high {
        let middle = high - (high - low) / 2;
        match ledger.chain_link_up_to(middle)?.is_none_or(|link| link.now_ms <= until_ms) {
            true => low = middle,
            false => high = middle - 1,
        }
    }
    let (index, hash) =
        ledger.chain_link_up_to(low)?.map_or((0, GENESIS_HASH), |link| (link.index, link.hash));
    Ok(ChainLink { index, now_ms: until_ms, hash })
}
