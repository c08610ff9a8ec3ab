//! The operator's list of the decisions that followed the restored state.

use std::collections::{BTreeMap, BTreeSet};

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::store::record::encode_without_checksum;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_replication::GroupId;
use serde::Serialize;

use super::RestoredPositions;
use super::revocation::{AuditedRequest, Revocation, Subject};
use crate::backup::ArchiveError;
use crate::backup::erasures::Erasure;

/// Number of hexadecimal digits in a decision's id.
const ID_LENGTH: usize = 12;
/// The assumed maximum time between a command and the audit log entry of its request, in milliseconds.
const AUDIT_MARGIN_MS: u64 = 5_000;

/// The decisions that a restore found, oldest first.
#[derive(Serialize)]
pub struct DecisionReport {
    /// The erasures and revocations, each with its effect on the restored state.
    pub decisions: Vec<ListedDecision>,
    /// The organizations that keep members, although the accounts of all their owners were erased.
    pub ownerless_organizations: Vec<OrganizationId>,
}

#[derive(Serialize)]
pub struct ListedDecision {
    /// The same in every restore.
    pub id: String,
    pub at: String,
    /// The acting account. Empty if it is unknown; several if their requests coincide.
    pub actors: BTreeSet<AccountId>,
    pub status: &'static str,
    pub description: String,
}

/// The effect of a decision on the restored state.
#[derive(Clone, Copy)]
pub(super) enum Status {
    InForce,
    Excluded,
    LastOwner,
    LastOperator,
    /// Not repeated, because it would grant access or could lock out an account's owner.
    Review,
}

impl Status {
    const fn name(self) -> &'static str {
        match self {
            Self::InForce => "in_force",
            Self::Excluded => "excluded",
            Self::LastOwner => "last_owner",
            Self::LastOperator => "last_operator",
            Self::Review => "review",
        }
    }
}

impl DecisionReport {
    pub(super) fn new(
        restored: &RestoredPositions,
        erasures: &[(GroupId, Erasure)],
        revocations: &[(&Revocation, Status)],
        requests: &[AuditedRequest],
        ownerless_organizations: Vec<OrganizationId>,
    ) -> Self {
        let real_time = |group: GroupId, at_ms: u64| at_ms.saturating_sub(restored.get(group).ahead_ms);
        let audited_actors = |at_ms: u64, target: &str| -> BTreeSet<AccountId> {
            let near = requests.iter().filter(|request| request.at_ms.abs_diff(at_ms) <= AUDIT_MARGIN_MS);
            near.filter(|request| request.target == target).map(|request| request.actor).collect()
        };
        let mut listed = BTreeMap::new();
        let mut add =
            |id: String, at_ms: u64, actors: BTreeSet<AccountId>, status: Status, description: String| {
                let at = format_timestamp(at_ms);
                let status = status.name();
                listed.insert((at_ms, id.clone()), ListedDecision { id, at, actors, status, description });
            };
        for (group, erasure) in erasures {
            let at_ms = real_time(*group, erasure.at_ms());
            let Some((action, target)) = erasure.describe() else { continue };
            let description = format!("{action} {target}").trim_end().to_owned();
            add(stable_id(erasure), at_ms, audited_actors(at_ms, &target), Status::InForce, description);
        }
        for &(revocation, status) in revocations {
            let at_ms = real_time(revocation.group, revocation.at_ms);
            let actors = match revocation.actor {
                Some(actor) => BTreeSet::from([actor]),
                None => audited_actors(at_ms, &revocation.subject.audit_target()),
            };
            add(revocation.id(), at_ms, actors, status, revocation.subject.to_string());
        }
        Self { decisions: listed.into_values().collect(), ownerless_organizations }
    }
}

pub(super) fn stable_id(decision: &impl Serialize) -> String {
    blake3::hash(&encode_without_checksum(decision)).to_hex().chars().take(ID_LENGTH).collect()
}

/// Fails unless each id names one of `revocations` that can be left out.
pub(super) fn check_exclusions(
    excluded: &[String],
    erasures: &[(GroupId, Erasure)],
    revocations: &[Revocation],
) -> Result<(), ArchiveError> {
    for id in excluded {
        let reason = match revocations.iter().find(|revocation| revocation.id() == *id) {
            Some(Revocation { subject: Subject::EdgeCredential(_), .. }) => {
                "a restore revokes all edge credentials"
            }
            Some(_) => continue,
            None if erasures.iter().any(|(_group, erasure)| stable_id(erasure) == *id) => {
                "an erasure is always repeated"
            }
            None => "no decision after the restored state has this id; `marquee backup verify` lists the ids",
        };
        return Err(ArchiveError::Unavailable(format!(
            "cannot exclude {id:?}, so nothing was restored: {reason}"
        )));
    }
    Ok(())
}
