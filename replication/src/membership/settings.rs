//! The foca configuration: presets, and parameters that scale with cluster size.

use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

use foca::{Config, PeriodicParams};

use crate::transport::DATAGRAM_BYTES_MAX;

/// The size of the header before each foca packet: version and message type.
pub(super) const HEADER_BYTES: usize = 2;

/// How long members that are down stay in the list.
const DOWN_MEMBER_RETENTION: Duration = Duration::from_secs(6 * 3_600);

const fn non_zero(number: usize) -> NonZeroUsize {
    match NonZeroUsize::new(number) {
        Some(number) => number,
        None => NonZeroUsize::MIN,
    }
}

const fn periodic_params(frequency: Duration, members: usize) -> Option<PeriodicParams> {
    Some(PeriodicParams { frequency, num_members: non_zero(members) })
}

/// Returns how long a member may be suspected before it is declared down. The timeout grows with log₁₀ of the
/// member count, because a suspicion and its refutation need proportionally more gossip rounds to reach every
/// node.
pub(super) fn suspicion_timeout(wan: bool, members: usize) -> Duration {
    let patience = if wan { Duration::from_secs(3) } else { Duration::from_secs(2) };
    patience.mul_f64((members.max(10) as f64).log10())
}

/// Returns the configuration for a cluster of the given size. Only parameters that foca can change at runtime
/// depend on the size.
pub(super) fn foca_config(wan: bool, members: usize) -> Config {
    Config {
        probe_period: Duration::from_millis(if wan { 1_000 } else { 350 }),
        probe_rtt: Duration::from_millis(if wan { 450 } else { 120 }),
        num_indirect_probes: non_zero(3),
        max_transmissions: retransmit_limit(members),
        suspect_to_down_after: suspicion_timeout(wan, members),
        remove_down_after: Some(DOWN_MEMBER_RETENTION),
        max_packet_size: non_zero(DATAGRAM_BYTES_MAX - HEADER_BYTES),
        notify_down_members: true,
        periodic_announce: periodic_params(Duration::from_secs(10), 1),
        periodic_announce_to_down_members: periodic_params(Duration::from_secs(if wan { 10 } else { 5 }), 2),
        periodic_gossip: periodic_params(Duration::from_millis(if wan { 500 } else { 200 }), 3),
    }
}

/// Returns how often an update is retransmitted: 4 × log₁₀ of the member count, as in memberlist. Smaller
/// clusters count as ten members.
fn retransmit_limit(members: usize) -> NonZeroU8 {
    let digits = (members.max(10) as f64 + 1.0).log10();
    NonZeroU8::new((4.0 * digits).ceil() as u8).unwrap_or(NonZeroU8::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probe_period_leaves_time_for_indirect_probes() {
        for wan in [false, true] {
            for members in [0, 3, 10, 1_000, 100_000] {
                let settings = foca_config(wan, members);
                assert!(settings.probe_rtt * 2 < settings.probe_period);
                assert!(settings.suspect_to_down_after >= settings.probe_period * 3);
            }
        }
    }

    #[test]
    fn suspicion_timeout_grows_logarithmically_with_cluster_size() {
        assert_eq!(foca_config(false, 3).suspect_to_down_after, Duration::from_secs(2));
        assert_eq!(foca_config(false, 1_000).suspect_to_down_after, Duration::from_secs(6));
        assert_eq!(retransmit_limit(1_000).get(), 13);
    }
}
