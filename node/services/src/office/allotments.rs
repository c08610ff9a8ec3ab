//! Requests of a venue and of its branches; see the [protocol](marquee_ledger::office::allotment).

use marquee_cluster::queries::branches::VenueBranchesQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::office::allotment::{AllotmentCommand, AllotmentSeats, Branch, BranchCommand};
use marquee_ledger::office::till::Sale;
use marquee_ledger::office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::{AllotmentId, OfficeId, OrderId, PerformanceId, RequestKey};
use marquee_replication::GroupId;
use marquee_state::directory;

use super::submit_action;
use crate::selling::{SalesError, unexpected_outcome};

/// How a venue takes an allotment back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Recall {
    /// Ask the branch to return the seats.
    Request,
    /// Take the seats without the branch's confirmation.
    Seize,
    /// Stop waiting for the sales of a seized allotment.
    WriteOff,
}

/// Returns the group that hosts the venue's branch with this name, or the venue's group for a new name.
pub async fn default_branch_group(replica: &Replica, venue: u32, name: &str) -> Result<GroupId, Failure> {
    let context = replica.context();
    let branches = context.query_venue(replica.id(), venue, &VenueBranchesQuery(venue)).await?;
    let group = branches.into_iter().find_map(|(id, branch)| id.group().filter(|_group| branch.name == name));
    Ok(group.map_or_else(|| context.views.current().group_of_venue(venue), |group| GroupId(group.into())))
}

/// Creates or updates a branch in its venue's ledger and returns its id. Follow it with [`open_branch`].
pub async fn register_branch(
    replica: &Replica,
    office: OfficeId,
    group: GroupId,
    branch: Branch,
) -> Result<OfficeId, SalesError> {
    let register = OfficeCommand::Venue(AllotmentCommand::Name(group.0 as u32, branch));
    let outcome = submit_action(replica, None, office, register).await?;
    let Some(OfficeOutcome::Branch(id)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(id)
}

/// Gives a confined box office node access to a venue, so that its group can host the venue's branches.
pub async fn entrust_venue(
    replica: &Replica,
    venue: u32,
    to: GroupId,
) -> Result<Result<directory::Outcome, directory::Refusal>, Failure> {
    replica.submit_directory(None, directory::Command::Entrust { venue, to }).await
}

/// Creates a registered branch in the ledger of the group that hosts it. It is safe to repeat.
pub async fn open_branch(replica: &Replica, branch: OfficeId, name: String) -> Result<(), SalesError> {
    submit_action(replica, None, branch, OfficeCommand::Branch(BranchCommand::Found(name))).await.map(drop)
}

/// Allots seats to a branch. Unsold seats are returned `back_ms_before` the start.
pub async fn allot(
    replica: &Replica,
    key: Option<RequestKey>,
    branch: OfficeId,
    performance: PerformanceId,
    block: AllotmentSeats,
    back_ms_before: Option<u64>,
) -> Result<AllotmentId, SalesError> {
    let allot = AllotmentCommand::Allot { branch, performance, block, back_ms_before };
    let outcome = submit_action(replica, key, performance.office(), OfficeCommand::Venue(allot)).await?;
    let Some(OfficeOutcome::Allotted(id)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(id)
}

/// Takes an allotment back from its branch.
pub async fn recall(replica: &Replica, id: AllotmentId, how: Recall) -> Result<(), SalesError> {
    let command = match how {
        Recall::Request => AllotmentCommand::Recall(id),
        Recall::Seize => AllotmentCommand::Seize(id),
        Recall::WriteOff => AllotmentCommand::WriteOff(id),
    };
    submit_action(replica, None, OfficeId::for_venue(id.partition()), OfficeCommand::Venue(command))
        .await
        .map(drop)
}

/// Stops a branch from selling an allotment, and returns the unsold seats to the venue.
pub async fn give_back(replica: &Replica, branch: OfficeId, id: AllotmentId) -> Result<(), SalesError> {
    submit_action(replica, None, branch, OfficeCommand::Branch(BranchCommand::GiveBack(id))).await.map(drop)
}

/// Sells allotted seats for a reseller.
pub async fn resell(
    replica: &Replica,
    key: Option<RequestKey>,
    branch: OfficeId,
    sale: Sale,
) -> Result<OrderId, SalesError> {
    let resell = OfficeCommand::Branch(BranchCommand::Resell(Box::new(sale)));
    let outcome = submit_action(replica, key, branch, resell).await?;
    let Some(OfficeOutcome::Resold(order)) = outcome else { return Err(unexpected_outcome(&outcome)) };
    Ok(order)
}

/// Voids a reseller's sale.
pub async fn void_resale(
    replica: &Replica,
    key: Option<RequestKey>,
    branch: OfficeId,
    order: OrderId,
) -> Result<(), SalesError> {
    submit_action(replica, key, branch, OfficeCommand::Branch(BranchCommand::Void(order))).await.map(drop)
}
