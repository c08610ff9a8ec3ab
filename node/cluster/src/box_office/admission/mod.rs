//! Allowlist for requests from a confined box office. Anything not listed here is rejected. Each type of query has
//! its own rule, [`CONFINED_ACCESS`](crate::queries::ReadQuery::CONFINED_ACCESS).
//!
//! The check runs before the log, against this node's view of the directory. A request that arrives before
//! the directory change that permits it is rejected, and the box office's workers retry. [Image
//! files](crate::images) use a separate stream, which has its own access rule.

use std::net::Ipv6Addr;

use bytes::Bytes;
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::AllotmentCommand;
use marquee_ledger::operations::migration::{Cutover, MigrationAction, decode_for_venue};
use marquee_ledger::store::record::encode;
use marquee_ledger::{OfficeId, Order, OrganizationId, PerformanceId};
use marquee_replication::{GroupId, NodeId};
use marquee_state::audit::{self, AuditEntry, PLATFORM_LOG};
use marquee_state::catalog::{self, Action, CatalogCache};
use marquee_state::directory::{self, ConfinedOffice, DirectoryView, ErasedPersonRecord, Placement};
use marquee_state::machine::Command;
use marquee_state::messages::quotas::QuotaKind;
use marquee_state::messages::{self, MessageDraft, MessageId, MessageSubject};
use marquee_state::organizations::VenueShare;
use marquee_state::{accounts, webhooks};

use crate::queries::{Query, registry};
use crate::rpc::{HttpRequest, RpcRequest};

/// The header in which a full node names the seller's host that received a forwarded request.
pub const SELLER_HOST_HEADER: &str = "marquee-seller-host";
/// The maximum size of a box office's message. It only refers to the data from which a full node renders the e-mail.
const MESSAGE_BYTES_MAX: usize = 2_048;

/// Returns the request to run for a confined node, possibly rewritten, or `None` if it is rejected.
#[must_use]
pub fn admit_request(
    view: &DirectoryView,
    catalog: &CatalogCache,
    from: NodeId,
    group: GroupId,
    request: RpcRequest,
) -> Option<RpcRequest> {
    if matches!(request, RpcRequest::WhoIsHome)
        || matches!(&request, RpcRequest::Query(query) if query.is_status())
    {
        return Some(request);
    }
    // During startup the box office queries other replicas of its own group. They redirect it to the leader.
    if group.0 == from.0 {
        return Some(RpcRequest::WhoIsHome);
    }
    let office = view.offices().get(&from).filter(|office| office.stolen_ms.is_none())?;
    let sender = ConfinedSender { view, catalog, office, to: group };
    let is_admitted = match request {
        // The request has only the permissions of its client's credentials. The client IP address is
        // replaced, because a forged one would bypass all rate limits.
        RpcRequest::Http(mut request) => {
            // Handlers use this header's URL in links, which can contain tokens.
            request.headers.retain(|(name, _value)| !name.eq_ignore_ascii_case(SELLER_HOST_HEADER));
            return Some(RpcRequest::Http(HttpRequest {
                client: synthetic_client_ip(from).into(),
                ..request
            }));
        }
        RpcRequest::Command(ref encoded) => match Query::decode(encoded) {
            Some(query) => sender.allows_query(&query),
            None => Command::decode(encoded).is_some_and(|command| {
                sender.allows_command(&command) && !merges_foreign_ids(&command, encoded)
            }),
        },
        RpcRequest::Query(ref query) => sender.allows_query(query),
        RpcRequest::Gateway { order, .. } => office.covers_partition(order.partition()),
        RpcRequest::WhoIsHome | RpcRequest::WatchSeats { .. } => true,
        RpcRequest::Reconcile { .. } | RpcRequest::Drill { .. } => false,
    };
    is_admitted.then_some(request)
}

/// Returns whether an order from a group's ledger is trusted. A box office is trusted only for its own
/// venues.
#[must_use]
pub fn is_order_trusted(view: &DirectoryView, group: GroupId, order: &Order) -> bool {
    view.office_of(group).is_none_or(|office| {
        office.covers_partition(order.id.partition())
            && office.covers_partition(order.performance.partition())
    })
}

/// Returns whether a command merges orders into a venue that was taken over, and names an object of another venue.
fn merges_foreign_ids(command: &Command, encoded: &Bytes) -> bool {
    use marquee_ledger::Command::{AdoptPurchase, Merge, Transfer};
    let Command::Ledger(request) = command else { return false };
    let venue = if let AdoptPurchase { venue, .. } | Merge { venue, .. } = &request.command {
        *venue
    } else if let Transfer(step) = &request.command {
        step.venue
    } else {
        return false;
    };
    decode_for_venue(venue, || Ok(Command::decode(encoded))).is_err()
}

/// Returns an IP address in a private network (RFC 4193) unique to the box office. For rate limiting, all of
/// the box office's clients count as that network.
fn synthetic_client_ip(node: NodeId) -> Ipv6Addr {
    Ipv6Addr::from((0xfd6d << 112) | (u128::from(node.0 as u32) << 80) | 1)
}

/// Checks a message's size, and that its shard and id belong to its recipient. Deduplication and suppression find
/// messages by both.
fn is_well_formed(shard: u32, draft: &MessageDraft) -> bool {
    shard == accounts::shard_of(&draft.to)
        && is_id_of(draft.id, &draft.to)
        && encode(draft).len() <= MESSAGE_BYTES_MAX
}

fn is_id_of(id: MessageId, to: &accounts::EmailAddress) -> bool {
    id.0 >> 64 == MessageId::from_cause(to, &[]).0 >> 64
}

/// The confined box office that has sent a request.
pub struct ConfinedSender<'v> {
    view: &'v DirectoryView,
    catalog: &'v CatalogCache,
    office: &'v ConfinedOffice,
    /// The group that receives the request.
    to: GroupId,
}

#[expect(clippy::wildcard_enum_match_arm, reason = "new variants are rejected until they are listed here")]
impl ConfinedSender<'_> {
    /// Returns whether the venue was taken over from this box office, and its conflicts are not settled yet. Nothing
    /// is merged from a removed node.
    pub(crate) fn has_conflicts_at(&self, venue: u32) -> bool {
        let takeover = self.placement(venue).and_then(Placement::unreconciled_takeover);
        let node = self.view.nodes().get(&self.office.node);
        node.is_none_or(|node| node.status != directory::NodeStatus::Removed)
            && takeover.is_some_and(|takeover| takeover.from == self.office.group())
    }

    fn allows_command(&self, command: &Command) -> bool {
        match command {
            Command::Ledger(request) => self.allows_ledger_command(&request.command),
            Command::Directory { command, .. } => self.allows_directory_command(command),
            Command::Messages(command) => self.allows_message_command(command),
            Command::Catalog { command: catalog::Command::Act(command), .. } => {
                let Action::Transfer(step) = &command.action else { return false };
                // The destination's leader checks the step's data; see `migration::arrival`.
                let step = &step.ledger;
                matches!(
                    step.act,
                    MigrationAction::Await { .. }
                        | MigrationAction::Arrive(_)
                        | MigrationAction::Settle(Cutover { lost_after: None, .. })
                        | MigrationAction::Discard { .. }
                ) && self
                    .placement(step.venue)
                    .is_some_and(|at| self.may_hand_over(at, step.epoch) && at.moving_to == Some(self.to))
            }
            Command::Accounts { command: accounts::Command::IndexOrder { order, .. }, .. } => {
                self.office.covers_partition(order.partition())
            }
            Command::Webhooks(webhooks::Command::Notify { deliveries, .. }) => {
                deliveries.iter().all(|(_id, what)| {
                    what.performance
                        .is_some_and(|performance| self.office.covers_partition(performance.partition()))
                        && what.order.is_none_or(|order| self.office.covers_partition(order.partition()))
                        && what.ticket.is_none_or(|ticket| self.office.covers_partition(ticket.partition()))
                })
            }
            Command::Audit(audit::Command::Append { log, entries }) => {
                !entries.is_empty() && entries.iter().all(|entry| self.may_report(*log, entry))
            }
            // This includes `WithCreator`: a box office could name any actor and any organization.
            _ => false,
        }
    }

    /// A box office could invent an entry, so each must name it as the source, and concern one of its sellers.
    fn may_report(&self, log: OrganizationId, entry: &AuditEntry) -> bool {
        let Some(seller) = entry.organization else { return false };
        entry.reported_by == Some(self.office.node)
            && (log == seller || (log == PLATFORM_LOG && entry.capacity.is_platform_staff()))
            && self.serves_seller(seller)
    }

    /// Returns whether an organization owns or shares one of the box office's venues, or has performances there.
    fn serves_seller(&self, seller: OrganizationId) -> bool {
        let catalog = self.catalog.read();
        self.office.venues.iter().filter_map(|number| catalog.venue_by_number(*number)).any(|venue| {
            let host = OrganizationId::from_owner(venue.stamp.owner);
            let share = VenueShare { venue: venue.id, guest: seller };
            host == seller
                || catalog.organizations().get(host).is_some_and(|record| record.shares.contains(&share))
                || catalog.venues_played_by(seller).any(|played| played == venue.id)
        })
    }

    fn allows_ledger_command(&self, command: &marquee_ledger::Command) -> bool {
        use marquee_ledger::Command as Of;
        match command {
            // Allow operations that were in flight when a venue moved away from the box office.
            Of::SettlePayment { .. }
            | Of::SettleRefund { .. }
            | Of::NoteAtGateway { .. }
            | Of::NoteCall { .. }
            | Of::AwaitTurn { .. }
            | Of::CountViews { .. } => {
                command.partition().is_some_and(|venue| self.office.covers_partition(venue))
            }
            Of::Office(_venue, act) => {
                matches!(**act, OfficeCommand::Venue(AllotmentCommand::Claim(branch, ..)) if self.owns_branch(branch))
            }
            Of::ReportOpenCards { branch, .. } => self.owns_branch(*branch),
            // The ledger rejects the orders of other venues.
            Of::AdoptPurchase { venue, .. } | Of::Merge { venue, .. } => self.has_conflicts_at(*venue),
            // Allow importing the orders that the box office sold after another group took over its venue.
            Of::Transfer(step) => {
                let MigrationAction::Adopt(adoption) = &step.act else { return false };
                self.has_conflicts_at(step.venue)
                    && [adoption.order.id.partition(), adoption.order.performance.partition()]
                        == [step.venue; 2]
            }
            _ => false,
        }
    }

    /// Returns whether a branch is in the box office's group and belongs to one of its venues.
    #[must_use]
    pub fn owns_branch(&self, branch: OfficeId) -> bool {
        branch.partition() == ConfinedOffice::partition_for_node(self.office.node)
            && self.office.covers_partition(branch.venue())
    }

    fn allows_directory_command(&self, command: &directory::Command) -> bool {
        use marquee_state::directory::Command as Of;
        match command {
            Of::Describe { node, .. } => *node == self.office.node,
            Of::PlaceVenue { group } => *group == self.office.group(),
            // For an epoch that has already begun, the command is a no-op whose response stops the sender's
            // retries.
            Of::FinishMove { venue, epoch, .. } | Of::AbortMove { venue, epoch } => {
                self.placement(*venue).is_some_and(|at| *epoch <= at.epoch || self.may_hand_over(at, *epoch))
            }
            // A guest can erase a booking at a box office. Without the seller's key, a hash matches nobody.
            Of::PutRecord { name, expected_version: 0, value } => {
                value.is_empty() && ErasedPersonRecord::from_name(name).is_some()
            }
            Of::Reconcile { venue, .. } => self
                .placement(*venue)
                .is_some_and(|at| at.seizure.is_none_or(|seizure| seizure.from == self.office.group())),
            _ => false,
        }
    }

    fn allows_message_command(&self, command: &messages::Command) -> bool {
        use marquee_state::messages::Command as Of;
        let is_own = |about: &MessageSubject| match about {
            MessageSubject::Order { order, .. }
            | MessageSubject::Dispute { order, .. }
            | MessageSubject::RefundAlert { order, .. } => self.office.covers_partition(order.partition()),
            MessageSubject::Reminder(held) => self.office.covers_partition(held.order.partition()),
            _ => false,
        };
        let is_allowed = |about: &MessageSubject, performance: Option<PerformanceId>| match about {
            MessageSubject::Waitlist(_) | MessageSubject::WaitlistCancelled => {
                self.covers_performance(performance)
            }
            _ => is_own(about),
        };
        match command {
            Of::Write { shard, messages } => messages.iter().all(|draft| {
                // The node that renders a notice to owners checks it against the venue.
                let is_owner_notice = matches!(draft.about, MessageSubject::OrganizationDecision { .. })
                    && draft.account.is_none()
                    && self.covers_performance(draft.performance);
                is_well_formed(*shard, draft)
                    && (is_owner_notice || is_allowed(&draft.about, draft.performance))
            }),
            Of::Queue(draft) => {
                is_id_of(draft.id, &draft.to)
                    && encode(draft).len() <= MESSAGE_BYTES_MAX
                    && draft.about.venue().is_some_and(|venue| self.office.covers_partition(venue))
            }
            Of::Notify { notes, .. } => {
                notes.iter().all(|note| is_allowed(&note.noted.about, note.noted.performance))
            }
            Of::ForgetRecipient { order: Some(order), .. } => self.office.covers_partition(order.partition()),
            // A box office counts its free bookings and transfers, but cannot use up the quotas for accounts or SMS.
            Of::Count { charges, .. } | Of::Uncount { charges, .. } => charges
                .iter()
                .all(|charge| matches!(charge.kind, QuotaKind::FreeSeats | QuotaKind::TicketEmails)),
            Of::Wish { performance, .. }
            | Of::Unwish { performance, .. }
            | Of::ForgetWaitingGuest { performance, .. } => {
                self.office.covers_partition(performance.partition())
            }
            _ => false,
        }
    }

    fn allows_query(&self, query: &Query) -> bool {
        registry::resolve(query).is_some_and(|query| query.is_allowed_for(self))
    }

    pub(crate) const fn node(&self) -> NodeId {
        self.office.node
    }

    /// Returns whether a venue or a branch's partition belongs to the box office.
    #[must_use]
    pub fn covers_partition(&self, partition: u32) -> bool {
        self.office.covers_partition(partition)
    }

    /// Returns whether a venue is moving from the box office to the group that receives the request.
    pub(crate) fn is_moving_here(&self, venue: u32) -> bool {
        self.placement(venue)
            .is_some_and(|at| at.group == self.office.group() && at.moving_to == Some(self.to))
    }

    /// Returns whether there is a performance, and it belongs to one of the box office's venues.
    #[must_use]
    pub fn covers_performance(&self, performance: Option<PerformanceId>) -> bool {
        performance.is_some_and(|performance| self.office.covers_partition(performance.partition()))
    }

    /// Returns the placement of a venue, if it belongs to the box office.
    fn placement(&self, venue: u32) -> Option<&Placement> {
        self.view.placements().get(&venue).filter(|_placed| self.office.covers_partition(venue))
    }

    /// Returns whether the box office is entitled to hand over the venue at `epoch`.
    fn may_hand_over(&self, at: &Placement, epoch: u64) -> bool {
        at.group == self.office.group() && epoch == at.epoch + 1 && at.takeover_in_progress().is_none()
    }
}

#[cfg(test)]
mod tests;
