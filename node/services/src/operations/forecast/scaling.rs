//! The number of nodes that each region should have.
//!
//! Each leader gossips its groups' peaks, and every node remembers the highest peak of each group. A peak fades as a
//! function of its age alone. All nodes therefore compute the same value, and it does not drop when a leader fails.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use marquee_config::{Planning, Settings};
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::DirectoryView;
use parking_lot::Mutex;

use super::MINUTE_MS;
use super::capacity::nodes_needed;

/// The gossip key for a node's peaks. The value is a comma-separated list of `GROUP:VISITORS:UNIX_MS`.
pub const DEMAND_GOSSIP_KEY: &str = "demand";
/// The longest time between two reports of a group's visitors.
const REPORT_INTERVAL_MAX_MS: u64 = 15_000;
/// A short hold period shortens the interval, so that the period always has this many reports.
const REPORTS_PER_HOLD_MIN: u64 = 20;
/// The number of report intervals by which a peak is replaced before it halves.
const LOOKAHEAD_REPORTS: u64 = 4;
/// How far another node's clock may be ahead. A later peak is ignored, because it would not fade.
const CLOCK_SKEW_MS: u64 = MINUTE_MS;

#[derive(Debug, Clone, Copy)]
struct Peak {
    visitors: u64,
    at_ms: u64,
}

impl Peak {
    fn faded(self, now_ms: u64, hold_ms: u64) -> u64 {
        let halvings = now_ms.saturating_sub(self.at_ms).saturating_sub(hold_ms).div_ceil(hold_ms);
        u32::try_from(halvings).ok().and_then(|halvings| self.visitors.checked_shr(halvings)).unwrap_or(0)
    }
}

/// The highest recent number of visitors, forecast or counted, of each group.
#[derive(Debug)]
pub struct DemandPeaks {
    peaks: Mutex<BTreeMap<GroupId, Peak>>,
    /// How long a peak keeps its full value, and the interval at which it then halves. Never 0.
    hold_ms: AtomicU64,
}

impl Default for DemandPeaks {
    fn default() -> Self {
        Self::new(&Planning::default())
    }
}

impl DemandPeaks {
    /// Creates an empty set of peaks that last for [`Planning::peak_hold`].
    #[must_use]
    pub fn new(planning: &Planning) -> Self {
        let peaks = Self { peaks: Mutex::default(), hold_ms: AtomicU64::default() };
        peaks.apply_settings(planning);
        peaks
    }

    /// Applies a change of [`Planning::peak_hold`], also to the existing peaks.
    pub fn apply_settings(&self, planning: &Planning) {
        let hold_ms = u64::try_from(planning.peak_hold.as_millis()).unwrap_or(u64::MAX);
        self.hold_ms.store(hold_ms.max(REPORTS_PER_HOLD_MIN), Ordering::Relaxed);
    }

    /// Returns the interval at which to report visitors and exchange peaks, so that a lasting peak does not fade.
    #[must_use]
    pub fn report_interval(&self) -> Duration {
        Duration::from_millis(self.report_interval_ms())
    }

    /// Reports a group's current number of visitors. A lower number takes effect as the earlier peak fades.
    pub fn report(&self, group: GroupId, visitors: u64, now_ms: u64) {
        self.merge(group, Peak { visitors, at_ms: now_ms }, now_ms);
    }

    /// Returns a group's current peak.
    #[must_use]
    pub fn visitors(&self, group: GroupId, now_ms: u64) -> u64 {
        self.peaks.lock().get(&group).map_or(0, |peak| peak.faded(now_ms, self.hold_ms()))
    }

    /// Returns the gossip value for these groups. It is empty if they expect nobody.
    #[must_use]
    pub fn to_gossip(&self, groups: &[GroupId]) -> String {
        let peaks = self.peaks.lock();
        let entries = peaks.iter().filter(|(group, _peak)| groups.contains(group));
        let entries: Vec<_> =
            entries.map(|(group, peak)| format!("{}:{}:{}", group.0, peak.visitors, peak.at_ms)).collect();
        entries.join(",")
    }

    /// Merges another node's gossip value. Ignores malformed entries.
    pub fn merge_gossip(&self, value: &str, now_ms: u64) {
        let parse = |entry: &str| {
            let mut parts = entry.split(':');
            let group = GroupId(parts.next()?.parse().ok()?);
            Some((group, Peak { visitors: parts.next()?.parse().ok()?, at_ms: parts.next()?.parse().ok()? }))
        };
        for (group, peak) in value.split(',').filter_map(parse) {
            if peak.at_ms <= now_ms.saturating_add(CLOCK_SKEW_MS) {
                self.merge(group, peak, now_ms);
            }
        }
    }

    /// Returns the total number of nodes wanted in each region, which is at least its number of full nodes. A group's
    /// visitors count in the region of the node that created it, so a change of leader does not move them.
    #[must_use]
    pub fn nodes_wanted(
        &self,
        settings: &Settings,
        view: &DirectoryView,
        now_ms: u64,
    ) -> BTreeMap<String, u64> {
        let full_nodes = view.members().filter(|node| !view.is_box_office(node.id));
        let region_of: BTreeMap<NodeId, &str> =
            full_nodes.map(|node| (node.id, node.facts.region.as_str())).collect();
        let own_region = settings.node.region.to_string();
        // Full nodes and visitors, by region.
        let mut regions = BTreeMap::<&str, (u64, u64)>::new();
        for region in region_of.values().copied() {
            regions.entry(region).or_default().0 += 1;
        }
        if regions.is_empty() {
            regions.insert(&own_region, (1, 0));
        }
        for (group, peak) in self.peaks.lock().iter() {
            let mut nodes = std::iter::once(NodeId(group.0)).chain(view.replicas(*group).iter().copied());
            let region = nodes.find_map(|node| region_of.get(&node).copied()).unwrap_or(&own_region);
            let (_nodes, visitors) = regions.entry(region).or_default();
            *visitors = visitors.saturating_add(peak.faded(now_ms, self.hold_ms()));
        }
        let wanted = regions.into_iter().map(|(region, (nodes, visitors))| {
            (region.to_owned(), nodes_needed(settings, visitors).max(nodes))
        });
        wanted.collect()
    }

    fn hold_ms(&self) -> u64 {
        self.hold_ms.load(Ordering::Relaxed)
    }

    fn report_interval_ms(&self) -> u64 {
        (self.hold_ms() / REPORTS_PER_HOLD_MIN).min(REPORT_INTERVAL_MAX_MS)
    }

    fn merge(&self, group: GroupId, peak: Peak, now_ms: u64) {
        let mut peaks = self.peaks.lock();
        let known = peaks.entry(group).or_insert(peak);
        // Look ahead, so that a slightly lower peak replaces the known one before that halves.
        let soon_ms = now_ms.saturating_add(LOOKAHEAD_REPORTS * self.report_interval_ms());
        if (peak.faded(soon_ms, self.hold_ms()), peak.at_ms)
            > (known.faded(soon_ms, self.hold_ms()), known.at_ms)
        {
            *known = peak;
        }
        peaks.retain(|_group, peak| peak.faded(now_ms, self.hold_ms()) > 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GROUP: GroupId = GroupId(1);

    #[test]
    fn nodes_wanted_rises_at_once_and_falls_slowly() {
        let peaks = DemandPeaks::default();
        let mut settings = Settings::default();
        settings.limits.connections = 20_000;
        let wanted = [(0, 0), (1, 96_000), (6, 0), (7, 0), (12, 0), (13, 60_000), (120, 0)].map(
            |(minute, visitors)| {
                peaks.report(GROUP, visitors, minute * MINUTE_MS);
                peaks
                    .nodes_wanted(&settings, &DirectoryView::default(), minute * MINUTE_MS)
                    .into_values()
                    .sum::<u64>()
            },
        );
        assert_eq!(wanted, [1, 8, 8, 4, 2, 5, 1]);
        assert_eq!(peaks.to_gossip(&[GROUP]), "");
    }

    #[test]
    fn short_hold_period_speeds_up_reports_and_fading() {
        let peaks = DemandPeaks::new(&Planning { peak_hold: Duration::from_secs(10), ..Planning::default() });
        assert_eq!(peaks.report_interval(), Duration::from_millis(500));
        peaks.report(GROUP, 800, 0);
        peaks.report(GROUP, 0, 500);
        assert_eq!([10_000, 10_001, 20_001].map(|now_ms| peaks.visitors(GROUP, now_ms)), [800, 400, 200]);
    }

    #[test]
    fn slightly_lower_reports_cause_no_dip() {
        let peaks = DemandPeaks::default();
        for round in 0..60 {
            peaks.report(GROUP, 10_000 - round, round * 15_000);
            assert!(peaks.visitors(GROUP, round * 15_000 + 14_000) > 9_000, "round {round}");
        }
    }

    #[test]
    fn gossip_gives_other_nodes_the_same_peak() {
        let leader = DemandPeaks::default();
        let other = DemandPeaks::default();
        leader.report(GROUP, 80_000, MINUTE_MS);
        other.merge_gossip(&leader.to_gossip(&[GROUP]), 9 * MINUTE_MS);
        other.merge_gossip(",1:x,1:5:60000,1:999999:99999999999", 9 * MINUTE_MS);
        for peaks in [leader, other] {
            assert_eq!([9, 12].map(|minute| peaks.visitors(GROUP, minute * MINUTE_MS)), [40_000, 20_000]);
        }
    }
}
