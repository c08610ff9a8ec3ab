//! Makes rate limits hold across the cluster.
//!
//! Each node regularly publishes a report with the running totals of its heaviest clients. The other nodes charge
//! their own buckets with the increase since the report that they saw last, so lost and repeated reports do no
//! harm. A client can overdraw its limit until the reports arrive, and is then blocked until the debt is repaid.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use marquee_replication::NodeId;
use serde::{Deserialize, Serialize};

use super::{RateLimiter, TokenBuckets};

/// Maximum number of clients in a report, which keeps it under 8 kB.
const REPORT_CLIENTS_MAX: usize = 256;
/// After a gap of more reports than this, as after a partition, the missed use is not charged. It was spread over
/// a long time, and charging it at once would block clients that kept to their limit.
const MISSED_REPORTS_MAX: u64 = 30;

/// The index of a limit and the hash of a client.
type ClientKey = (usize, u64);

#[derive(Debug, Serialize, Deserialize)]
struct Report {
    /// Increases by one with each report, and jumps ahead when the node restarts.
    version: u64,
    totals: BTreeMap<ClientKey, Total>,
}

/// A client's use since it last entered the report.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Total {
    /// The low bits of the version with which the client entered. It tells a restarted count from a refund.
    since: u16,
    /// Wraps around.
    tokens: i32,
}

/// One node's side of the exchange of rate limit use. It does no IO.
#[derive(Debug)]
pub struct UsageExchange {
    own: Report,
    /// The recent use of each client in `own`, as the time that it takes to refill. It decays with every round.
    weights: HashMap<ClientKey, u64>,
    /// The newest report of each peer.
    peers: BTreeMap<NodeId, Report>,
}

impl UsageExchange {
    /// Starts with an empty report. `now_ms` is the Unix time, which orders the reports of successive runs.
    #[must_use]
    pub fn new(now_ms: u64) -> Self {
        let own = Report { version: now_ms, totals: BTreeMap::new() };
        Self { own, weights: HashMap::new(), peers: BTreeMap::new() }
    }

    /// Charges `limits` with the new use in the peers' reports, and returns this node's report. The report stays
    /// the same while the node is idle.
    pub fn run_round(&mut self, limits: &RateLimiter, peers: &[(NodeId, String)]) -> String {
        self.charge_peers_use(limits, peers, TokenBuckets::now);
        self.update_report(limits)
    }

    fn charge_peers_use(
        &mut self,
        limits: &RateLimiter,
        peers: &[(NodeId, String)],
        now: impl Fn(&TokenBuckets) -> Duration,
    ) {
        self.peers.retain(|known, _report| peers.iter().any(|(node, _text)| node == known));
        for (node, text) in peers {
            let Some(report) = decode_report(text) else { continue };
            // A peer's first report is only a starting point, because the age of its totals is unknown.
            if let Some(previous) = self.peers.get(node) {
                if report.version <= previous.version {
                    continue;
                }
                if report.version - previous.version <= MISSED_REPORTS_MAX {
                    for (key, total) in &report.totals {
                        let before = previous.totals.get(key).filter(|before| before.since == total.since);
                        let tokens = total.tokens.wrapping_sub(before.map_or(0, |before| before.tokens));
                        if let Some(buckets) = limits.shared.get(key.0) {
                            buckets.charge_remote_use(key.1, tokens, now(buckets));
                        }
                    }
                }
            }
            self.peers.insert(*node, report);
        }
    }

    fn update_report(&mut self, limits: &RateLimiter) -> String {
        self.weights.values_mut().for_each(|weight| *weight -= weight.div_ceil(8));
        let version = self.own.version + 1;
        for (limit, buckets) in limits.shared.iter().enumerate() {
            for (client, tokens) in buckets.take_unreported() {
                let key = (limit, client);
                // A refund matters only if the use was reported.
                if tokens > 0 || (tokens < 0 && self.own.totals.contains_key(&key)) {
                    let total =
                        self.own.totals.entry(key).or_insert(Total { since: version as u16, tokens: 0 });
                    total.tokens = total.tokens.wrapping_add(tokens);
                    *self.weights.entry(key).or_default() +=
                        u64::from(tokens.unsigned_abs()) * buckets.ticks_per_token();
                    self.own.version = version;
                }
            }
        }
        if self.own.version == version {
            let mut heaviest: Vec<_> = self.weights.drain().filter(|(_key, weight)| *weight > 0).collect();
            heaviest.sort_unstable_by_key(|(key, weight)| (Reverse(*weight), *key));
            self.weights.extend(heaviest.into_iter().take(REPORT_CLIENTS_MAX));
            self.own.totals.retain(|key, _total| self.weights.contains_key(key));
        }
        // Encoding numbers cannot fail.
        BASE64URL_NOPAD.encode(&rmp_serde::to_vec(&self.own).unwrap_or_default())
    }
}

fn decode_report(text: &str) -> Option<Report> {
    rmp_serde::from_slice(&BASE64URL_NOPAD.decode(text.as_bytes()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use marquee_config::Limits;

    use super::super::SharedLimit;
    use super::*;

    struct TestNode {
        limits: RateLimiter,
        exchange: UsageExchange,
    }

    impl TestNode {
        fn start(now_ms: u64) -> Self {
            let limits = RateLimiter::new(&Limits::default(), &[]).with_cluster_secret(Some(&[7; 32]));
            Self { limits, exchange: UsageExchange::new(now_ms) }
        }

        /// Sends requests until one is rejected or `max` have passed, and returns how many passed.
        fn send(&self, limit: SharedLimit, client: u32, max: usize, now: Duration) -> usize {
            (0..max).take_while(|_request| self.limits.buckets(limit).take(client, now).is_ok()).count()
        }

        fn report(&mut self) -> String {
            self.exchange.update_report(&self.limits)
        }

        fn receive(&mut self, report: &str) {
            let peers = [(NodeId(9), report.to_owned())];
            self.exchange.charge_peers_use(&self.limits, &peers, |_buckets| Duration::ZERO);
        }
    }

    /// Returns how many requests a greedy client gets through three nodes in five minutes. Reports take two
    /// seconds to arrive, and every third is lost.
    fn passed_in_five_minutes(limit: SharedLimit) -> usize {
        let mut nodes = [0; 3].map(TestNode::start);
        let publish = |nodes: &mut [TestNode; 3]| -> Vec<(NodeId, String)> {
            [NodeId(1), NodeId(2), NodeId(3)]
                .into_iter()
                .zip(nodes.iter_mut().map(TestNode::report))
                .collect()
        };
        let mut published = vec![publish(&mut nodes)];
        let mut passed = 0;
        for second in 0..300_usize {
            let now = Duration::from_secs(second as u64);
            for (index, node) in nodes.iter_mut().enumerate() {
                if second % 3 != 2 {
                    let mut peers = published[second.saturating_sub(2)].clone();
                    peers.remove(index);
                    node.exchange.charge_peers_use(&node.limits, &peers, |_buckets| now);
                }
                passed += node.send(limit, 1, usize::MAX, now);
            }
            published.push(publish(&mut nodes));
        }
        passed
    }

    #[test]
    fn network_gets_600_queue_places_a_minute_after_the_first_200() {
        let node = TestNode::start(0);
        assert_eq!(node.send(SharedLimit::QueueJoins, 1, 999, Duration::from_secs(1)), 200);
        assert_eq!(node.send(SharedLimit::QueueJoins, 1, 999, Duration::from_secs(11)), 100);
    }

    #[test]
    fn client_spread_over_three_nodes_gets_about_one_limit() {
        let limits = Limits::default();
        for (limit, rate) in [
            (SharedLimit::Address, limits.per_address),
            (SharedLimit::Account, limits.per_account),
            (SharedLimit::SignIn, limits.sign_in),
        ] {
            let passed = passed_in_five_minutes(limit);
            let allowed = (rate.burst + 5 * rate.per_minute) as usize;
            assert!(
                (allowed * 9 / 10..=allowed * 12 / 10).contains(&passed),
                "{limit:?}: {passed} of {allowed}"
            );
        }
    }

    #[test]
    fn report_is_bounded_keeps_heavy_clients_and_rests_while_idle() {
        let mut sender = TestNode::start(0);
        let mut receiver = TestNode::start(0);
        receiver.receive(&sender.report());
        for client in 0..2_000 {
            sender.send(SharedLimit::Address, client, if client == 77 { 150 } else { 1 }, Duration::ZERO);
        }
        let report = sender.report();
        assert!(report.len() < 8_000, "{}", report.len());
        assert!((0..100).all(|_round| sender.report() == report));
        receiver.receive(&report);
        assert_eq!(receiver.send(SharedLimit::Address, 77, 9_999, Duration::ZERO), 4_000 - 150);
    }

    #[test]
    fn use_is_charged_once_despite_replays_restarts_and_refunds() {
        let mut sender = TestNode::start(0);
        let mut receiver = TestNode::start(0);
        let empty = sender.report();
        sender.send(SharedLimit::SignIn, 1, 3, Duration::ZERO);
        let first = sender.report();
        for report in [empty.as_str(), &first, &empty, &first, "not a report", &first] {
            receiver.receive(report);
        }
        let mut sender = TestNode::start(5_000);
        receiver.receive(&sender.report());
        sender.send(SharedLimit::SignIn, 1, 2, Duration::ZERO);
        receiver.receive(&sender.report());
        let buckets = sender.limits.buckets(SharedLimit::SignIn);
        buckets.return_token(buckets.hash_client(1_u32));
        receiver.receive(&sender.report());
        assert_eq!(receiver.send(SharedLimit::SignIn, 1, 99, Duration::ZERO), 10 - 3 - 2 + 1);
    }

    #[test]
    fn use_before_a_restart_or_during_a_partition_is_not_charged() {
        let [mut sender, mut partitioned, mut restarted] = [0; 3].map(TestNode::start);
        partitioned.receive(&sender.report());
        for _round in 0..=MISSED_REPORTS_MAX {
            sender.send(SharedLimit::Address, 1, 1, Duration::ZERO);
            sender.report();
        }
        for receiver in [&mut partitioned, &mut restarted] {
            receiver.receive(&sender.report());
            assert_eq!(receiver.send(SharedLimit::Address, 1, 9_999, Duration::ZERO), 4_000);
        }
    }
}
