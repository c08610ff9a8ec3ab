//! Bounds the memory of the request bodies that a node buffers.
//!
//! Nothing waits for memory: a body that does not fit is rejected. Small bodies are counted apart from the others, so
//! uploads cannot block a checkout, a scan or a gateway's webhook.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;

use marquee_config::Limits;
use marquee_images::UPLOAD_BYTES_MAX;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use parking_lot::Mutex;

/// A body up to this size takes less memory than its connection, and is not counted.
const UNCOUNTED_BYTES_MAX: usize = 4 << 10;
/// Covers a full batch of scans, and a webhook with the largest recovery data.
const SMALL_BODY_BYTES_MAX: usize = 64 << 10;
const SMALL_BODIES_BYTES_PER_NETWORK: usize = 16 << 20;
const SMALL_BODIES_BYTES_PER_NODE: usize = 128 << 20;
/// The budget for uploads as a multiple of one network's share.
const SHARES: usize = 4;

/// A node's memory budget for request bodies.
#[derive(Debug)]
pub(crate) struct BodyBudget {
    /// One network's share, which fits the largest allowed body.
    share_bytes: usize,
    used_bytes: Mutex<HashMap<Counter, usize>>,
}

/// The memory of one body, released on drop.
#[derive(Debug)]
pub(crate) struct BodyReservation {
    budget: Arc<BodyBudget>,
    counters: [Option<Counter>; 2],
    bytes: usize,
}

/// Counts the bodies of one network, or with `None` those of the whole node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Counter {
    SmallBodies(Option<ClientNetwork>),
    Uploads(Option<ClientNetwork>),
}

impl BodyBudget {
    pub(crate) fn new(limits: &Limits) -> Arc<Self> {
        Arc::new(Self {
            share_bytes: limits.upload.as_usize().max(UPLOAD_BYTES_MAX),
            used_bytes: Mutex::default(),
        })
    }

    /// Reserves memory for one body, if it fits. `network` is `None` for a client without limits per IP address.
    pub(crate) fn reserve(
        self: &Arc<Self>,
        network: Option<ClientNetwork>,
        bytes: usize,
    ) -> Option<BodyReservation> {
        if bytes <= UNCOUNTED_BYTES_MAX {
            return Some(BodyReservation { budget: Arc::clone(self), counters: [None; 2], bytes });
        }
        // One client may own a whole IPv6 /48.
        let network =
            network.map(|network| network.ipv6_site_range().map_or(network, |(first, _last)| first));
        let pool = if bytes <= SMALL_BODY_BYTES_MAX { Counter::SmallBodies } else { Counter::Uploads };
        let counters = [Some(pool(None)), network.map(|network| pool(Some(network)))];
        let mut used = self.used_bytes.lock();
        for counter in counters.into_iter().flatten() {
            if bytes > self.max_bytes(counter) - used.get(&counter).copied().unwrap_or(0) {
                return None;
            }
        }
        for counter in counters.into_iter().flatten() {
            *used.entry(counter).or_default() += bytes;
        }
        Some(BodyReservation { budget: Arc::clone(self), counters, bytes })
    }

    const fn max_bytes(&self, counter: Counter) -> usize {
        match counter {
            Counter::Uploads(None) => self.share_bytes.saturating_mul(SHARES),
            Counter::Uploads(Some(_)) => self.share_bytes,
            Counter::SmallBodies(None) => SMALL_BODIES_BYTES_PER_NODE,
            Counter::SmallBodies(Some(_)) => SMALL_BODIES_BYTES_PER_NETWORK,
        }
    }
}

impl Drop for BodyReservation {
    fn drop(&mut self) {
        for counter in self.counters.into_iter().flatten() {
            let mut used = self.budget.used_bytes.lock();
            if let Entry::Occupied(mut entry) = used.entry(counter) {
                *entry.get_mut() -= self.bytes;
                if *entry.get() == 0 {
                    entry.remove();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Starts up to 1,000 bodies, and returns those that fit.
    fn fill(budget: &Arc<BodyBudget>, ip: &str, bytes: usize) -> Vec<BodyReservation> {
        let network = ClientNetwork::from_ip(ip.parse().unwrap());
        (0..1_000).filter_map(|_body| budget.reserve(Some(network), bytes)).collect()
    }

    #[test]
    fn small_bodies_have_their_own_total() {
        let budget = BodyBudget::new(&Limits::default());
        let small: [_; 9] =
            std::array::from_fn(|host| fill(&budget, &format!("192.0.2.{host}"), SMALL_BODY_BYTES_MAX));
        assert_eq!(small.each_ref().map(Vec::len), [256, 256, 256, 256, 256, 256, 256, 256, 0]);
        assert!(budget.reserve(None, SMALL_BODY_BYTES_MAX).is_none());
        assert!(budget.reserve(None, 256 << 20).is_some());
    }

    #[test]
    fn each_network_gets_a_quarter_and_uploads_never_block_small_bodies() {
        let budget = BodyBudget::new(&Limits::default());
        let clients =
            ["2001:db8:1:1::", "2001:db8:1:2::", "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"];
        let uploads = clients.map(|ip| fill(&budget, ip, 16 << 20));
        assert_eq!(uploads.each_ref().map(Vec::len), [4, 0, 4, 4, 4, 0]);
        let small = clients.map(|ip| fill(&budget, ip, SMALL_BODY_BYTES_MAX));
        assert_eq!(small.each_ref().map(Vec::len), [256, 0, 256, 256, 256, 256]);
        assert_eq!(fill(&budget, "192.0.2.1", UNCOUNTED_BYTES_MAX).len(), 1_000);
        drop((uploads, small));
        assert!(budget.used_bytes.lock().is_empty());
    }
}
