//! What peers take from a confined box office. Whatever is not named here is refused.
//!
//! It is decided before the log, by the directory as this node knows it: a request that comes ahead of the news that allow it
//! is refused, and the box office's workers ask again. Files of [pictures](crate::pictures) have a stream and a rule of their own.

use std::net::Ipv6Addr;

use marquee_ledger::migration::Act;
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::allotment::VenueAct;
use marquee_ledger::{OfficeId, Order};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::Action;
use marquee_state::directory::{self, Office, Placement, View};
use marquee_state::machine::{Command, decode_command};
use marquee_state::messages::{self, About};
use marquee_state::{accounts, webhooks};

use crate::queries::{Found, Query};
use crate::rpc::{HttpRequest, RpcRequest};

/// What is run of a confined node's request for a group; none if it is refused.
#[must_use]
pub fn admit(view: &View, from: NodeId, group: GroupId, request: RpcRequest) -> Option<RpcRequest> {
    if let RpcRequest::WhoIsHome | RpcRequest::Query(Query::GroupStatus | Query::CopyStatus) = request {
        return Some(request);
    }
    // It asks its own copies while it starts: they send it back.
    if group.0 == from.0 {
        return Some(RpcRequest::WhoIsHome);
    }
    let office = view.offices().get(&from).filter(|office| office.stolen_ms.is_none())?;
    let sender = Sender { view, office, to: group };
    let is_admitted = match request {
        // It has the rights that its client proves. Whose address it names is not believed, or it would pass all limits.
        RpcRequest::Http(request) => {
            return Some(RpcRequest::Http(HttpRequest { client: address_of(from).into(), ..request }));
        }
        RpcRequest::Command(ref command) => {
            decode_command(command).is_some_and(|command| sender.may_command(&command))
        }
        RpcRequest::Query(ref query) => sender.may_ask(query),
        RpcRequest::WhoIsHome | RpcRequest::WatchSeats { .. } => true,
        RpcRequest::Reconcile { .. } | RpcRequest::Drill { .. } => false,
    };
    is_admitted.then_some(request)
}

/// Whether a group's answer is taken. The tickets of orders get signed, so those that a box office names must be its venues'.
#[must_use]
pub fn may_answer(view: &View, group: GroupId, found: &Found) -> bool {
    if let Found::PerformanceOrders(found) = found {
        return found.orders.iter().all(|order| may_have(view, group, order));
    }
    let Found::Orders(orders) = found else { return true };
    orders.iter().all(|(order, _receipt)| may_have(view, group, order))
}

/// Whether an order is believed that a group's ledger has.
#[must_use]
pub fn may_have(view: &View, group: GroupId, order: &Order) -> bool {
    view.office_of(group)
        .is_none_or(|office| office.has(order.id.partition()) && office.has(order.performance.partition()))
}

/// A private network (RFC 4193) for each box office, as which all its clients count.
fn address_of(node: NodeId) -> Ipv6Addr {
    Ipv6Addr::from((0xfd6d << 112) | (u128::from(node.0 as u32) << 80) | 1)
}

struct Sender<'v> {
    view: &'v View,
    office: &'v Office,
    /// The group that is asked.
    to: GroupId,
}

#[expect(clippy::wildcard_enum_match_arm, reason = "what is added is refused until it is named here")]
impl Sender<'_> {
    fn may_command(&self, command: &Command) -> bool {
        match command {
            Command::Ledger(request) => self.may_tell_ledger(&request.command),
            Command::Directory { command, .. } => self.may_tell_directory(command),
            Command::Messages(command) => self.may_write(command),
            Command::Catalog { command, .. } => {
                let Action::Transfer(step) = &command.action else { return false };
                let step = &step.ledger;
                matches!(step.act, Act::Await { .. } | Act::Arrive(_) | Act::Settle(_) | Act::Discard { .. })
                    && self
                        .placement(step.venue)
                        .is_some_and(|at| self.hands_over(at, step.epoch) && at.moving_to == Some(self.to))
            }
            Command::Accounts { command: accounts::Command::IndexOrder { order, .. }, .. } => {
                self.office.has(order.partition())
            }
            Command::Webhooks(webhooks::Command::Tell { told, .. }) => told.iter().all(|(_id, what)| {
                what.performance.is_some_and(|performance| self.office.has(performance.partition()))
                    && what.order.is_none_or(|order| self.office.has(order.partition()))
                    && what.ticket.is_none_or(|ticket| self.office.has(ticket.partition()))
            }),
            _ => false,
        }
    }

    fn may_tell_ledger(&self, command: &marquee_ledger::Command) -> bool {
        use marquee_ledger::Command as Of;
        match command {
            // What was under way when a venue left it.
            Of::SettlePayment { .. }
            | Of::SettleRefund { .. }
            | Of::NoteAtGateway { .. }
            | Of::NoteCall { .. }
            | Of::AwaitTurn { .. }
            | Of::CountViews { .. } => command.partition().is_some_and(|venue| self.office.has(venue)),
            Of::Office(_venue, act) => {
                matches!(**act, OfficeAct::Venue(VenueAct::Claim(branch, ..)) if self.keeps(branch))
            }
            // What it sold after a venue was taken over from it.
            Of::Transfer(step) => {
                let Act::Adopt(adoption) = &step.act else { return false };
                let seizure = self.placement(step.venue).and_then(Placement::seized);
                seizure.is_some_and(|seizure| seizure.from == self.office.group())
                    && [adoption.order.id.partition(), adoption.order.performance.partition()]
                        == [step.venue; 2]
            }
            _ => false,
        }
    }

    /// Whether a branch is in its group, and of one of its venues.
    fn keeps(&self, branch: OfficeId) -> bool {
        branch.partition() == Office::number_of(self.office.node) && self.office.has(branch.venue())
    }

    fn may_tell_directory(&self, command: &directory::Command) -> bool {
        use directory::Command as Of;
        match command {
            Of::Describe { node, .. } => *node == self.office.node,
            Of::PlaceVenue { group } => *group == self.office.group(),
            // One of an epoch that has begun changes nothing, and tells its sender to stop repeating it.
            Of::FinishMove { venue, epoch, .. } | Of::AbortMove { venue, epoch } => {
                self.placement(*venue).is_some_and(|at| *epoch <= at.epoch || self.hands_over(at, *epoch))
            }
            Of::Reconcile { venue, .. } => self
                .placement(*venue)
                .is_some_and(|at| at.seizure.is_none_or(|seizure| seizure.from == self.office.group())),
            _ => false,
        }
    }

    fn may_write(&self, command: &messages::Command) -> bool {
        use messages::Command as Of;
        let is_own = |about: &About| match about {
            About::Order { order, .. } | About::Dispute { order, .. } => self.office.has(order.partition()),
            About::Reminder(held) => self.office.has(held.order.partition()),
            _ => false,
        };
        match command {
            Of::Write { messages, .. } => messages.iter().all(|draft| is_own(&draft.about)),
            Of::Tell { notes, .. } => notes.iter().all(|note| is_own(&note.noted.about)),
            // A letter is sent again.
            Of::Return { news: messages::Return::AddressRight, .. } => true,
            Of::Wish { performance, .. } | Of::Unwish { performance, .. } => {
                self.office.has(performance.partition())
            }
            _ => false,
        }
    }

    fn may_ask(&self, query: &Query) -> bool {
        match query {
            Query::VenueItems(venue) => self.office.has(venue.0),
            Query::AllottedTo(asked) => self.keeps(asked.branch),
            Query::VenueStanding(venue) => self.office.has(venue.0),
            Query::Orders(orders) => orders.0.iter().all(|order| self.office.has(order.partition())),
            Query::MessagesAbout(asked) => self.office.has(asked.order.partition()),
            // Of one whom it can name: who buys there, and how buyers and organizers want to be told.
            Query::Account(_) | Query::WantReminder(_) | Query::KindsWanted(_) | Query::LanguageOf(_) => true,
            _ => false,
        }
    }

    /// Where one of its venues is.
    fn placement(&self, venue: u32) -> Option<&Placement> {
        self.view.placements().get(&venue).filter(|_placed| self.office.has(venue))
    }

    /// Whether a venue that leaves at this epoch is the box office's to hand over.
    fn hands_over(&self, at: &Placement, epoch: u64) -> bool {
        at.group == self.office.group() && epoch == at.epoch + 1 && at.under_seizure().is_none()
    }
}
