//! Requests of a venue and of its branches; see the [protocol](marquee_ledger::box_office::allotment).

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::allotment::{
    Allotment, AllotmentCommand, AllotmentSeats, AllottedSeat, Branch, BranchCommand,
};
use marquee_ledger::box_office::till::Sale;
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use marquee_ledger::{AllotmentId, OfficeId, OrderId, PerformanceId, RequestKey, VenueId};
use marquee_replication::{GroupId, NodeId};
use marquee_state::accounts::Role;
use marquee_state::directory;

use super::seating::Seating;
use super::staff_access::{StaffPermission, authorize, require_manager};
use super::staff_orders::{StaffOrder, load_order};
use super::{Parsed, read_ledger, submit_action};
use crate::box_office::queries::branches::VenueBranchesQuery;
use crate::holds::use_cases::seat_problem;
use crate::sales::unexpected_outcome;
use crate::{NodeServices, Problem, RequestContext};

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

/// A branch to create or update.
pub struct BranchRequest {
    /// An existing branch with the same name is updated.
    pub branch: Branch,
    /// The name of the node that hosts the branch. `None` leaves it where it is, or puts a new one with its venue.
    pub node: Option<String>,
}

/// An allotment as its venue sees it.
pub struct VenueAllotment {
    /// The venue's record.
    pub allotment: Allotment,
    /// The ids of the seats, until they are returned or written off.
    pub seat_ids: Vec<String>,
}

/// The seats of one allotment that a branch can still sell.
pub struct UnsoldSeats {
    /// The allotment that the seats came with.
    pub allotment: AllotmentId,
    /// The allotment's performance.
    pub performance: PerformanceId,
    /// The seats, best rows first.
    pub seats: Vec<AllottedSeat>,
}

/// Lists a venue's branches for its manager.
pub fn list_branches(context: &RequestContext, venue: VenueId) -> Result<Vec<(OfficeId, Branch)>, Problem> {
    require_manager(context, OfficeId::for_venue(venue.partition()))?;
    Ok(read_ledger(context.replica(), |ledger| ledger.branches(venue.partition()))?)
}

/// Creates or updates a branch in its venue's ledger and in that of the group that hosts it. It is safe to repeat.
#[compile_once]
pub async fn save_branch(
    context: &RequestContext,
    venue: VenueId,
    request: Parsed<BranchRequest>,
) -> Result<(OfficeId, Branch), Problem> {
    let replica = context.replica();
    let office = OfficeId::for_venue(venue.partition());
    require_manager(context, office)?;
    let BranchRequest { branch, node } = request?;
    let default = default_branch_group(replica, office.venue(), &branch.name).await?;
    let view = replica.context().views.current();
    let group = node.map_or(Some(default), |name| {
        view.members().find(|node| node.facts.name == name.trim()).map(|node| GroupId(node.id.0))
    });
    let group = group.ok_or_else(|| {
        Problem::not_found("node").with_field_error("/node", "the cluster has no node with this name")
    })?;
    if group != default && view.is_box_office(NodeId(group.0)) {
        // A box office node may belong to another organizer, so only an operator may choose one.
        context.require(Role::Operator)?;
    }
    let register = OfficeCommand::Venue(AllotmentCommand::Name(group.0 as u32, branch.clone()));
    let outcome = submit_action(replica, None, office, register).await?;
    let Some(OfficeOutcome::Branch(id)) = outcome else { return Err(unexpected_outcome(&outcome).into()) };
    if view.office_of(group).is_some_and(|confined| !confined.covers_partition(office.venue())) {
        // A confined box office needs access to the venue before it can host the branch.
        context.require(Role::Operator)?;
        replica
            .submit_directory(None, directory::Command::Entrust { venue: office.venue(), to: group })
            .await??;
    }
    submit_action(replica, None, id, OfficeCommand::Branch(BranchCommand::Found(branch.name.clone())))
        .await?;
    Ok((id, branch))
}

/// Lists a performance's current and past allotments for the venue's manager.
pub fn list_allotments(
    context: &RequestContext,
    performance: PerformanceId,
) -> Result<Vec<VenueAllotment>, Problem> {
    require_manager(context, performance.office())?;
    let all = read_ledger(context.replica(), |ledger| ledger.allotments(performance))?;
    all.into_iter().map(|allotment| VenueAllotment::new(context.node(), allotment)).collect()
}

/// Allots seats to a branch. `terms` has the seats, and the milliseconds before the start at which the unsold ones return.
#[compile_once]
pub async fn allot(
    context: &RequestContext,
    key: Option<RequestKey>,
    branch: OfficeId,
    performance: PerformanceId,
    terms: Parsed<(AllotmentSeats, Option<u64>)>,
) -> Result<VenueAllotment, Problem> {
    require_manager(context, performance.office())?;
    let (block, back_ms_before) = terms?;
    let allot = AllotmentCommand::Allot { branch, performance, block, back_ms_before };
    let outcome = submit_action(context.replica(), key, performance.office(), OfficeCommand::Venue(allot))
        .await
        .map_err(|error| seat_problem(context.selling(), performance, error))?;
    let Some(OfficeOutcome::Allotted(id)) = outcome else { return Err(unexpected_outcome(&outcome).into()) };
    VenueAllotment::load(context.node(), id)
}

/// Takes an allotment back from its branch.
#[compile_once]
pub async fn recall(
    context: &RequestContext,
    id: AllotmentId,
    how: Recall,
) -> Result<VenueAllotment, Problem> {
    let office = OfficeId::for_venue(id.partition());
    require_manager(context, office)?;
    let command = match how {
        Recall::Request => AllotmentCommand::Recall(id),
        Recall::Seize => {
            tracing::warn!(%id, by = ?context.account_id(), "seizing an allotment without the branch's confirmation; unreported sales may conflict");
            AllotmentCommand::Seize(id)
        }
        Recall::WriteOff => AllotmentCommand::WriteOff(id),
    };
    submit_action(context.replica(), None, office, OfficeCommand::Venue(command)).await?;
    VenueAllotment::load(context.node(), id)
}

/// Lists a branch's stock. If it is limited to one `performance`, also returns that performance's seat map.
pub fn list_stock(
    context: &RequestContext,
    branch: OfficeId,
    performance: Option<PerformanceId>,
) -> Result<(Vec<UnsoldSeats>, Option<Seating>), Problem> {
    authorize(context, branch, StaffPermission::Look)?;
    if branch.is_venue_office() {
        return Err(OfficeRefusal::OtherOffice.into());
    }
    let seating = performance.map(|id| Seating::published(context.node(), id)).transpose()?;
    let stock = read_ledger(context.replica(), |ledger| {
        let mut stock = Vec::new();
        for (allotment, id) in ledger.open_allotments(branch)? {
            if performance.is_none_or(|wanted| wanted == id) {
                stock.push(UnsoldSeats {
                    allotment,
                    performance: id,
                    seats: ledger.allotted_seats(branch, allotment)?,
                });
            }
        }
        Ok(stock)
    })?;
    Ok((stock, seating))
}

/// Stops a branch from selling an allotment, and returns the unsold seats to the venue.
pub async fn give_back(context: &RequestContext, branch: OfficeId, id: AllotmentId) -> Result<(), Problem> {
    authorize(context, branch, StaffPermission::Look)?;
    submit_action(context.replica(), None, branch, OfficeCommand::Branch(BranchCommand::GiveBack(id)))
        .await?;
    Ok(())
}

/// Sells allotted seats for a reseller, and returns the order with its ticket codes.
#[compile_once]
pub async fn resell(
    context: &RequestContext,
    key: Option<RequestKey>,
    branch: OfficeId,
    sale: Parsed<Sale>,
) -> Result<StaffOrder, Problem> {
    authorize(context, branch, StaffPermission::Reselling)?;
    let sale = sale?;
    let performance = sale.performance;
    let resell = OfficeCommand::Branch(BranchCommand::Resell(Box::new(sale)));
    let outcome = submit_action(context.replica(), key, branch, resell)
        .await
        .map_err(|error| seat_problem(context.selling(), performance, error))?;
    let Some(OfficeOutcome::Resold(id)) = outcome else { return Err(unexpected_outcome(&outcome).into()) };
    let order = load_order(context.replica(), branch, id)?;
    let disclosed = order.valid_ticket_indices();
    StaffOrder::load(context.node(), branch, order, &disclosed)
}

/// Voids a reseller's sale.
pub async fn void_resale(
    context: &RequestContext,
    key: Option<RequestKey>,
    branch: OfficeId,
    order: OrderId,
) -> Result<(), Problem> {
    authorize(context, branch, StaffPermission::Reselling)?;
    submit_action(context.replica(), key, branch, OfficeCommand::Branch(BranchCommand::Void(order))).await?;
    Ok(())
}

impl VenueAllotment {
    fn load(node: &dyn NodeServices, id: AllotmentId) -> Result<Self, Problem> {
        let allotment = read_ledger(node.replica(), |ledger| ledger.allotment(id))?;
        Self::new(node, allotment.ok_or_else(|| Problem::not_found("allotment"))?)
    }

    fn new(node: &dyn NodeServices, allotment: Allotment) -> Result<Self, Problem> {
        let prefix = Seating::published(node, allotment.performance)?.map.id_prefix();
        let office = allotment.performance.office();
        let seats = read_ledger(node.replica(), |ledger| ledger.allotted_seats(office, allotment.id))?;
        // After a write-off, the seat numbers may refer to an earlier seat map.
        let current = seats.iter().filter(|_seat| !allotment.is_written_off);
        let seat_ids = current.map(|seat| prefix.seat_id(seat.seat).to_string()).collect();
        Ok(Self { allotment, seat_ids })
    }
}

/// Returns the group that hosts the venue's branch with this name, or the venue's group for a new name.
async fn default_branch_group(replica: &Replica, venue: u32, name: &str) -> Result<GroupId, Failure> {
    let context = replica.context();
    let branches = context.query_venue(replica.id(), venue, &VenueBranchesQuery(venue)).await?;
    let group = branches.into_iter().find_map(|(id, branch)| id.group().filter(|_group| branch.name == name));
    Ok(group.map_or_else(|| context.views.current().group_of_venue(venue), |group| GroupId(group.into())))
}
