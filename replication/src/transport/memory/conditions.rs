//! Seeded simulation of link conditions: delay, jitter, loss, duplication and bandwidth.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::identity::NodeId;

/// The conditions of a link in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkConditions {
    /// The minimum one-way delay.
    pub delay: Duration,
    /// The maximum additional random delay. It causes packets to be reordered.
    pub jitter: Duration,
    /// The packet loss rate, per thousand. Lost datagrams are gone; lost stream data is retransmitted, which
    /// adds delay.
    pub loss_per_mille: u16,
    /// The datagram duplication rate, per thousand.
    pub doubled_per_mille: u16,
    /// The bandwidth in bytes per second, or 0 for unlimited.
    pub bytes_per_second: u64,
}

impl Default for LinkConditions {
    /// Returns a perfect link without delay.
    fn default() -> Self {
        Self {
            delay: Duration::ZERO,
            jitter: Duration::ZERO,
            loss_per_mille: 0,
            doubled_per_mille: 0,
            bytes_per_second: 0,
        }
    }
}

/// The retransmission delay, as a multiple of the link delay: the time to detect the loss, plus one more
/// trip.
const RETRANSMIT_DELAY_FACTOR: u32 = 3;
/// The minimum retransmission delay.
const RETRANSMIT_DELAY_MIN: Duration = Duration::from_millis(10);
/// The maximum number of consecutive losses. Total loss is modeled by cutting the link instead.
const CONSECUTIVE_LOSSES_MAX: u32 = 8;

/// The link conditions of a network, and the random number generator that applies them.
#[derive(Debug)]
pub struct NetworkConditions {
    dice: LinkRng,
    link: LinkConditions,
    links: BTreeMap<(NodeId, NodeId), LinkConditions>,
    /// The time until which each link is busy transmitting earlier data.
    busy_until: BTreeMap<(NodeId, NodeId), Duration>,
}

impl NetworkConditions {
    /// Creates conditions in which every link is like `link`. The seed determines all random outcomes.
    #[must_use]
    pub fn new(seed: u64, link: LinkConditions) -> Self {
        Self { dice: LinkRng::new(seed), link, links: BTreeMap::new(), busy_until: BTreeMap::new() }
    }

    /// Sets the conditions of all links.
    pub fn set_all(&mut self, link: LinkConditions) {
        self.link = link;
        self.links.clear();
    }

    /// Sets the conditions of one link, in one direction.
    pub fn set(&mut self, from: NodeId, to: NodeId, link: LinkConditions) {
        self.links.insert((from, to), link);
    }

    /// Returns the conditions of a link.
    #[must_use]
    pub fn link(&self, from: NodeId, to: NodeId) -> LinkConditions {
        self.links.get(&(from, to)).copied().unwrap_or(self.link)
    }

    /// Returns the arrival times of the zero, one or two copies of a datagram sent now.
    pub(super) fn datagram_arrival_times(
        &mut self,
        from: NodeId,
        to: NodeId,
        bytes: usize,
        now: Duration,
    ) -> [Option<Duration>; 2] {
        let link = self.link(from, to);
        if self.dice.chance_per_mille(link.loss_per_mille) {
            return [None; 2];
        }
        let sent = self.reserve_bandwidth(from, to, bytes, now, link);
        let first = sent + self.dice.sample_delay(link);
        let second =
            self.dice.chance_per_mille(link.doubled_per_mille).then(|| sent + self.dice.sample_delay(link));
        [Some(first), second]
    }

    /// Returns the arrival time of a stream frame sent now.
    pub(super) fn frame_arrival_time(
        &mut self,
        from: NodeId,
        to: NodeId,
        bytes: usize,
        now: Duration,
    ) -> Duration {
        let link = self.link(from, to);
        let mut arrives = self.reserve_bandwidth(from, to, bytes, now, link) + self.dice.sample_delay(link);
        let mut pause = (link.delay * RETRANSMIT_DELAY_FACTOR).max(RETRANSMIT_DELAY_MIN);
        for _lost in 0..CONSECUTIVE_LOSSES_MAX {
            if !self.dice.chance_per_mille(link.loss_per_mille) {
                break;
            }
            arrives += pause;
            pause *= 2;
        }
        arrives
    }

    /// Returns when the last byte has been transmitted, after all earlier data on the link.
    fn reserve_bandwidth(
        &mut self,
        from: NodeId,
        to: NodeId,
        bytes: usize,
        now: Duration,
        link: LinkConditions,
    ) -> Duration {
        if link.bytes_per_second == 0 {
            return now;
        }
        let takes = Duration::from_nanos(bytes as u64 * 1_000_000_000 / link.bytes_per_second);
        let busy = self.busy_until.entry((from, to)).or_default();
        *busy = (*busy).max(now) + takes;
        *busy
    }
}

/// A small, fast, deterministic random number generator (xorshift64*).
#[derive(Debug)]
struct LinkRng(u64);

impl LinkRng {
    fn new(seed: u64) -> Self {
        Self(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    fn next_below(&mut self, sides: u64) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        (self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 33) % sides
    }

    fn chance_per_mille(&mut self, of_thousand: u16) -> bool {
        of_thousand > 0 && self.next_below(1000) < u64::from(of_thousand)
    }

    fn sample_delay(&mut self, link: LinkConditions) -> Duration {
        // Saturate on implausibly large jitter.
        let jitter_us = u64::try_from(link.jitter.as_micros()).unwrap_or(u64::MAX - 1);
        link.delay + Duration::from_micros(self.next_below(jitter_us + 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCAL_NODE: NodeId = NodeId(1);
    const REMOTE_NODE: NodeId = NodeId(2);

    #[test]
    fn same_seed_gives_the_same_link_behavior() {
        let link = LinkConditions {
            delay: Duration::from_millis(5),
            jitter: Duration::from_millis(3),
            loss_per_mille: 200,
            doubled_per_mille: 100,
            bytes_per_second: 0,
        };
        let story = |seed| {
            let mut weather = NetworkConditions::new(seed, link);
            (0..200)
                .map(|_| weather.datagram_arrival_times(LOCAL_NODE, REMOTE_NODE, 100, Duration::ZERO))
                .collect::<Vec<_>>()
        };
        assert_eq!(story(7), story(7));
        assert_ne!(story(7), story(8));
        let arrivals: Vec<_> = story(7).into_iter().flatten().flatten().collect();
        assert!(arrivals.iter().all(|at| (5..=8).contains(&at.as_millis())));
        assert!(!arrivals.is_sorted(), "datagrams should be reordered");
        let lost = story(7).iter().filter(|copies| copies[0].is_none()).count();
        let doubled = story(7).iter().filter(|copies| copies[1].is_some()).count();
        assert!((20..60).contains(&lost) && (5..40).contains(&doubled), "{lost} lost, {doubled} duplicated");
    }

    #[test]
    fn bandwidth_limit_queues_frames() {
        let mut weather = NetworkConditions::new(
            1,
            LinkConditions { bytes_per_second: 1_000, ..LinkConditions::default() },
        );
        let arrivals = [(); 3]
            .map(|()| weather.frame_arrival_time(LOCAL_NODE, REMOTE_NODE, 500, Duration::ZERO).as_millis());
        assert_eq!(arrivals, [500, 1_000, 1_500]);
        assert_eq!(
            weather.frame_arrival_time(REMOTE_NODE, LOCAL_NODE, 500, Duration::ZERO).as_millis(),
            500,
            "the reverse direction is idle"
        );
    }
}
