//! Renders plans as text for operators.

use marquee_ledger::plural::counted;
use marquee_replication::NodeId;
use marquee_state::directory::{DirectoryView, SHARD_COUNT};

use super::{PlanStep, PlanWarning};

/// Formats a node for operators, as in `n2 (london-1)`.
#[must_use]
pub(crate) fn format_node(view: &DirectoryView, node: NodeId) -> String {
    match view.nodes().get(&node) {
        Some(record) => format!("{node} ({})", record.facts.name),
        None => node.to_string(),
    }
}

impl PlanStep {
    /// Returns the stable, machine-readable name of the step's kind.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Rests(_) => "node-rests",
            Self::Works(_) => "node-works",
            Self::Goes(_) => "node-goes",
            Self::Distrusted(_) => "key-distrusted",
            Self::WritesOff(_) => "group-written-off",
            Self::Copies { .. } => "replica-added",
            Self::Drops { .. } => "replica-dropped",
            Self::Moves { .. } => "home-moves",
            Self::Reconciles { .. } => "replica-reconciled",
            Self::Transfers { .. } => "venue-moves",
            Self::Seizes { .. } => "venue-taken-over",
        }
    }

    /// Describes the step for an operator, with venues by their numbers.
    #[must_use]
    pub fn describe(&self, view: &DirectoryView) -> String {
        self.describe_with_venues(view, &|venue| venue.to_string())
    }

    /// Like [`describe`](Self::describe), with the `label` of a venue in place of its number.
    #[must_use]
    pub fn describe_with_venues(&self, view: &DirectoryView, label: &dyn Fn(u32) -> String) -> String {
        let name = |node: NodeId| format_node(view, node);
        match *self {
            Self::Rests(node) => format!("{} gets no new leader roles or replicas.", name(node)),
            Self::Works(node) => format!("{} becomes active again.", name(node)),
            Self::Goes(node) => format!("{} is permanently removed; its id is never reused.", name(node)),
            Self::Distrusted(node) => format!(
                "The ticket key of {} is revoked. Tickets already sold with it remain valid at scanners \
                 that can reach a node.",
                name(node)
            ),
            Self::WritesOff(group) => format!(
                "{group} is written off permanently, with {}, their orders, and the accounts in {}.",
                counted(
                    view.placements().values().filter(|placement| placement.group == group).count(),
                    "venue",
                    "venues"
                ),
                counted(
                    (0..SHARD_COUNT).filter(|shard| view.group_of_shard(*shard) == group).count(),
                    "shard",
                    "shards"
                )
            ),
            Self::Copies { group, to } => format!("{} gets a replica of {group}.", name(to)),
            Self::Drops { group, from } => {
                format!("The replica of {group} on {} is removed.", name(from))
            }
            Self::Moves { group, from: Some(from), to } => {
                format!("Leadership of {group} moves from {} to {}.", name(from), name(to))
            }
            Self::Reconciles { group, node, right } => format!(
                "{} copies the state of {group} from {}, if its own differs. Buyers whose orders exist \
                 only there get their seats or a refund.",
                name(node),
                name(right)
            ),
            Self::Transfers { venue, from, to } => {
                format!("Venue {} moves from {from} to {to}; sales pause for the handover.", label(venue))
            }
            Self::Seizes { venue, from, to, by } => format!(
                "Venue {} is taken over from {from} by {to}, using the replica on {}. {from} stops \
                 selling it as soon as it reconnects.",
                label(venue),
                name(by)
            ),
            Self::Moves { group, from: None, to } => format!("{} becomes the leader of {group}.", name(to)),
        }
    }
}

impl PlanWarning {
    /// Returns the stable, machine-readable name of the warning's kind.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::AlreadySo => "already-so",
            Self::HomeStays { .. } => "home-stays",
            Self::SoloStays { .. } => "solo-stays",
            Self::SoloLost { .. } => "solo-lost",
            Self::NoQuorum { .. } => "no-quorum",
            Self::TooFew { .. } => "too-few-replicas",
            Self::Even { .. } => "even-replicas",
            Self::OneRegion { .. } => "one-region",
            Self::NobodyHome { .. } => "no-home",
            Self::Waits { .. } => "waits",
            Self::Loss { .. } => "loss",
            Self::BetterCopy { .. } => "better-copy",
            Self::ComparesLater { .. } => "compares-later",
        }
    }

    /// Describes the warning for an operator.
    #[must_use]
    pub fn describe(&self, view: &DirectoryView) -> String {
        let name = |node: NodeId| format_node(view, node);
        match self {
            Self::AlreadySo => "Already in the requested state; nothing changes.".to_owned(),
            Self::HomeStays { group, on } => {
                format!("{group} stays on {}: no other replica can become its leader.", name(*on))
            }
            Self::SoloStays { group, on } => format!(
                "{group} is a solo group and stays on {}: move its venues first, or their sales stop \
                 while the node is down.",
                name(*on)
            ),
            Self::SoloLost { group } => format!(
                "{group} is a solo group: its venues cannot sell until they are taken over (`marquee \
                 cluster promote NODE --accept-loss`)."
            ),
            Self::NoQuorum { group, there, of } => format!(
                "{group} has lost its quorum ({there} of {} reachable): it cannot change \
                 until more replicas return.",
                counted(of, "replica", "replicas")
            ),
            Self::TooFew { group, replicas, wanted } => format!(
                "{group} will have {replicas} of {}; the cluster adds more as nodes \
                 become available.",
                counted(wanted, "replica", "replicas")
            ),
            Self::Even { group, replicas } => {
                let lives = match (replicas - 1) / 2 {
                    0 => "no failures".to_owned(),
                    losses => format!("the loss of {losses}"),
                };
                format!(
                    "{group} will have {}, which tolerate {lives}, the same as {}.",
                    counted(replicas, "replica", "replicas"),
                    replicas - 1
                )
            }
            Self::OneRegion { group, region } => {
                format!("All replicas of {group} will be in {region}: the group stops if that region fails.")
            }
            Self::ComparesLater { group, node } => {
                format!(
                    "{} is unreachable: it will compare its state of {group} when it returns.",
                    name(*node)
                )
            }
            Self::Loss { group, copy } => format!(
                "The replica lacks all changes in {group} after ledger entry {} ({}). They are merged \
                 if the box office returns before it is removed, and are lost otherwise.",
                copy.index,
                format_timestamp(copy.at_ms)
            ),
            Self::BetterCopy { on, entries } => {
                format!("The replica on {} is {} ahead.", name(*on), counted(entries, "entry", "entries"))
            }
            Self::NobodyHome { group } => {
                format!("{group} has no leader: the change starts once it has one.")
            }
            Self::Waits { group, node } => format!("{group} waits until {} is reachable.", name(*node)),
        }
    }
}

/// Formats a time as RFC 3339 in UTC, to the second.
fn format_timestamp(millis: u64) -> String {
    let instant =
        i64::try_from(millis).ok().and_then(|millis| jiff::Timestamp::from_millisecond(millis).ok());
    // Only times after the year 9999 are out of range.
    instant.unwrap_or(jiff::Timestamp::MAX).strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
