//! Per-network concurrency limits for connections and live seat streams.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::net::IpAddr;
use std::sync::Arc;

use marquee_services::holds::unpaid_limit::ClientNetwork;
use parking_lot::Mutex;

/// A network's limit is capped at a quarter of all slots, but that cap is never lower than this.
const MIN_SLOT_CAP: u32 = 8;
/// Factor by which the limit for an IPv6 /48 exceeds the limit for a /64. One customer may own a whole /48.
const IPV6_SITE_FACTOR: u32 = 4;

/// Slots in use, per network. Networks without any are not stored.
#[derive(Debug)]
pub struct ConcurrencyLimiter {
    max: u32,
    // Keyed by network; the flag marks the entry for an enclosing /48.
    taken: Mutex<HashMap<(ClientNetwork, bool), u32>>,
}

/// One slot of a network, released on drop.
#[derive(Debug)]
pub struct ConcurrencyPermit {
    shares: Arc<ConcurrencyLimiter>,
    network: ClientNetwork,
}

impl ConcurrencyLimiter {
    /// Creates the limiter. A network gets `each` slots, but no more than the larger of `all / 4` and `MIN_SLOT_CAP`.
    pub fn new(each: u32, all: u32) -> Arc<Self> {
        Arc::new(Self { max: each.min((all / 4).max(MIN_SLOT_CAP)), taken: Mutex::default() })
    }

    /// Returns the limit per network.
    pub(crate) const fn max_per_network(&self) -> u32 {
        self.max
    }

    /// Takes a slot for this IP address. Returns `None` if its network is at the limit.
    pub(crate) fn try_acquire(self: &Arc<Self>, address: IpAddr) -> Option<ConcurrencyPermit> {
        let network = ClientNetwork::from_ip(address);
        let mut taken = self.taken.lock();
        let has = |key: &(ClientNetwork, bool)| taken.get(key).copied().unwrap_or(0);
        let is_full = counter_keys(network)
            .any(|key| has(&key) >= if key.1 { self.max.saturating_mul(IPV6_SITE_FACTOR) } else { self.max });
        if is_full {
            return None;
        }
        counter_keys(network).for_each(|key| *taken.entry(key).or_default() += 1);
        Some(ConcurrencyPermit { shares: Arc::clone(self), network })
    }
}

/// Returns the keys that a network counts against: its own and, for IPv6, its /48.
fn counter_keys(network: ClientNetwork) -> impl Iterator<Item = (ClientNetwork, bool)> {
    let site = network.ipv6_site_range().map(|(first, _last)| (first, true));
    std::iter::once((network, false)).chain(site)
}

impl Drop for ConcurrencyPermit {
    fn drop(&mut self) {
        let mut taken = self.shares.taken.lock();
        for key in counter_keys(self.network) {
            if let Entry::Occupied(mut count) = taken.entry(key) {
                *count.get_mut() -= 1;
                if *count.get() == 0 {
                    count.remove();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_network_has_its_own_limit() {
        let shares = ConcurrencyLimiter::new(20, 100);
        let take = |address: &str| shares.try_acquire(address.parse().unwrap());
        let mut ours: Vec<_> = (0..20).map(|_share| take("192.0.2.1").unwrap()).collect();
        assert!(take("192.0.2.1").is_none() && take("192.0.2.2").is_some());
        ours.pop();
        assert!(take("192.0.2.1").is_some());
        let site: Vec<_> = (0..99).filter_map(|net| take(&format!("2001:db8:1:{net}::1"))).collect();
        assert_eq!((site.len(), take("2001:db8:2::1").is_some()), (80, true));
        drop((ours, site));
        assert!(shares.taken.lock().is_empty());
        assert_eq!(
            (
                ConcurrencyLimiter::new(500, 40).max_per_network(),
                ConcurrencyLimiter::new(500, 1).max_per_network()
            ),
            (10, 8)
        );
    }
}
