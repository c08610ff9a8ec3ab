//! Delivers the sales of the branches that a re-enrolling box office hosted.
//!
//! A branch's id contains its group, so the branch cannot continue in the new one. Its sales logs are reported once
//! more before the box office starts, and the venues skip the entries that they have.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use bytes::Bytes;
use marquee_ledger::box_office::allotment::{
    AllotmentCommand, BranchCommand, BranchRequest, Consignment, RecoveredSales,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record;
use marquee_ledger::{FatalError, OfficeId, Outcome, Request};
use marquee_replication::trust::JoinToken;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{NodeStatus, TokenHash};
use marquee_state::machine::{Answer, Command};
use redb::ReadTransaction;
use serde::{Deserialize, Serialize};

use super::{ReenrolledVenues, call};
use crate::box_office::confinement::CredentialIssuer;
use crate::membership::join_key::{JoinKey, JoinProof};
use crate::membership::join_protocol::{JOIN_TIMEOUT, JoinError};
use crate::replica::Replica;
use crate::rpc;

/// The most log entries in one request.
const BATCH_ENTRIES_MAX: u32 = 100;
/// A larger batch is halved, so that the request fits in a join stream's frame of 64 KiB.
const BATCH_BYTES_MAX: usize = 60 << 10;

/// The branches in a box office's former group.
pub struct FormerBranches<'s> {
    ledger: Reader<'s>,
    names: Vec<(OfficeId, String)>,
    /// The branches with sales that their venue has rejected.
    pub incomplete: BTreeSet<OfficeId>,
}

impl<'s> FormerBranches<'s> {
    /// Reads the branches of the former `group`.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn read(state: &'s ReadTransaction, group: GroupId) -> Result<Self, FatalError> {
        let ledger = Reader::open(state, &group.table_prefix())?;
        let names = ledger.hosted_branches(group.0 as u32)?;
        Ok(Self { ledger, names, incomplete: BTreeSet::new() })
    }

    /// Returns the branches' ids.
    #[must_use]
    pub fn ids(&self) -> Vec<OfficeId> {
        self.names.iter().map(|(branch, _name)| *branch).collect()
    }

    /// Settles the open allotments in the new `group`, and reports their sales to the venues that returned to it.
    ///
    /// # Errors
    /// If the state cannot be read, or the first error of `apply`.
    pub fn settle<E: From<FatalError>>(
        &mut self,
        group: GroupId,
        venues: &ReenrolledVenues,
        apply: &mut dyn FnMut(GroupId, Bytes) -> Result<Answer, E>,
    ) -> Result<(), E> {
        let mut submit = |office: OfficeId, command: OfficeCommand| -> Result<bool, E> {
            let command = marquee_ledger::Command::Office(office, Box::new(command));
            let answer = apply(group, Command::Ledger(Request { key: None, command }).encode())?;
            Ok(matches!(answer, Answer::Ledger(answer) if answer.result.is_ok()))
        };
        for branch in self.ids() {
            for (id, performance) in self.ledger.open_allotments(branch)? {
                if venues.returned.contains(&branch.venue()) {
                    let entries = self.ledger.sales_log_entries(branch, id, 0, u32::MAX)?;
                    let count = entries.len() as u32;
                    for request in [BranchRequest::Report(id, 0, entries), BranchRequest::Reclaim(id, count)]
                    {
                        let claim = AllotmentCommand::Claim(branch, performance, request);
                        if !submit(performance.office(), OfficeCommand::Venue(claim))? {
                            self.incomplete.insert(branch);
                        }
                    }
                }
                // This erases the buyers from the new group's copy of the sales log.
                submit(branch, OfficeCommand::Branch(BranchCommand::Relinquish(id)))?;
                submit(branch, OfficeCommand::Branch(BranchCommand::Settle(id)))?;
            }
        }
        Ok(())
    }

    /// Sends the sales for all other venues to the full node at `address`. `node` is the box office's new id.
    ///
    /// # Errors
    /// If the state cannot be read, or the cluster does not respond.
    pub async fn send<E: From<FatalError> + From<JoinError>>(
        &mut self,
        node: NodeId,
        venues: &ReenrolledVenues,
        address: SocketAddr,
        token: &JoinToken,
        key: &JoinKey,
    ) -> Result<(), E> {
        for (branch, name) in &self.names {
            if venues.returned.contains(&branch.venue()) {
                continue;
            }
            // A settled allotment may have been reported only to the lost cluster.
            for consignment in self.ledger.consignments(*branch)? {
                let mut first = 0;
                while first < consignment.entries {
                    let branch_sales = self.encode_batch(*branch, name, &consignment, first)?;
                    let request = BranchSalesRequest {
                        node,
                        token_hash: token.secret_hash(),
                        branch_proof: key.sign_token(token),
                        branch_sales,
                    };
                    let reported: Option<u32> = call(address, token, rpc::encode_message(&request)).await?;
                    let Some(next) = reported.filter(|reported| *reported > first) else {
                        self.incomplete.insert(*branch);
                        break;
                    };
                    first = next;
                }
            }
        }
        Ok(())
    }

    fn encode_batch(
        &self,
        branch: OfficeId,
        name: &str,
        consignment: &Consignment,
        first: u32,
    ) -> Result<Bytes, FatalError> {
        let mut limit = BATCH_ENTRIES_MAX;
        loop {
            let entries = self.ledger.sales_log_entries(branch, consignment.id, first, limit)?;
            let batch = record::encode(&RecoveredSales::new(branch, name, consignment, first, entries));
            if batch.len() <= BATCH_BYTES_MAX || limit == 1 {
                return Ok(batch.into());
            }
            limit /= 2;
        }
    }
}

/// One batch of sales. The field names distinguish it from the other requests on a join stream.
#[derive(Serialize, Deserialize)]
pub(crate) struct BranchSalesRequest {
    node: NodeId,
    token_hash: TokenHash,
    branch_proof: JoinProof,
    /// An encoded [`RecoveredSales`].
    branch_sales: Bytes,
}

impl BranchSalesRequest {
    /// Returns the number of the next entry to send, or `None` if the sales are rejected.
    /// A box office can send them only between its re-enrollment and its first start.
    pub(crate) async fn answer(
        self,
        replica: &Replica,
        issuer: &CredentialIssuer<'_>,
    ) -> Result<Option<u32>, String> {
        let identity = self.branch_proof.verify(issuer.authority.fingerprint(), &self.token_hash);
        let views = &replica.context().views;
        // This node's view may not have the re-enrollment yet.
        let mut changes = views.subscribe();
        let deadline = tokio::time::Instant::now() + JOIN_TIMEOUT / 4;
        while !views.current().is_box_office(self.node) {
            if !matches!(tokio::time::timeout_at(deadline, changes.changed()).await, Ok(Ok(()))) {
                return Err("this node does not know the box office yet; run the command again".to_owned());
            }
        }
        let view = views.current();
        let is_sender =
            view.offices().get(&self.node).is_some_and(|office| Some(office.keys.identity) == identity);
        let is_reenrolling = view
            .nodes()
            .get(&self.node)
            .is_some_and(|node| node.founds.is_some() && node.status != NodeStatus::Removed);
        if !is_sender || !is_reenrolling {
            return Err("this box office is not re-enrolling".to_owned());
        }
        let sales: RecoveredSales = record::decode(&self.branch_sales).map_err(|error| error.to_string())?;
        let branch = sales.branch;
        let is_own = view.offices().values().any(|former| {
            // The record of a box office that joined after the backup has no group, and may have another id.
            Some(former.keys.identity) == identity
                && former.venues.contains(&branch.venue())
                && (former.covers_partition(branch.partition()) || !view.is_box_office(former.node))
        });
        if !is_own || view.is_written_off(view.group_of_venue(branch.venue())) {
            return Ok(None);
        }
        let answer = replica.submit(None, marquee_ledger::Command::RecoverBranchSales(Box::new(sales))).await;
        let answer = answer.map_err(|failure| {
            format!("cannot book the sales of branch {branch}: {failure}; run the command again")
        })?;
        if let Ok(Outcome::Office(outcome)) = &answer.result
            && let OfficeOutcome::Reported(count) = **outcome
        {
            return Ok(Some(count));
        }
        tracing::warn!(%branch, result = ?answer.result, "the venue rejected a re-enrolled branch's sales; they stay in the box office's old files");
        Ok(None)
    }
}
