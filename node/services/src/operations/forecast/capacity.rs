//! Converts a number of visitors into nodes, selling time and e-mail backlog.

use marquee_config::{Planning, Settings};

/// The share of a node's CPU and connections that a plan may use.
const TARGET_UTILIZATION: f64 = 0.6;
/// A visitor's request rate at the peak: 20 requests in the first minute.
const REQUESTS_PER_VISITOR_SECOND: f64 = 20.0 / 60.0;
/// The share of visitors who buy if seats are left.
const CONVERSION: f64 = 0.5;
const SEATS_PER_PURCHASE: f64 = 2.5;
/// The time that buyers need to choose and pay. A rate that serves everyone within this time is no limit.
const PURCHASE_SECONDS: f64 = 60.0;

/// The limit that determines how an on-sale goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BindingLimit {
    /// Buyers wait for the payment gateway's rate limit.
    Gateway,
    /// Buyers wait for the admission rate that the organizer has set.
    AdmissionRate,
    /// Buyers wait for the leader of the venue's group.
    Leader,
    /// The seats run out before a rate limit matters.
    Seats,
}

impl BindingLimit {
    /// Returns the name used in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Gateway => "gateway",
            Self::AdmissionRate => "admission_rate",
            Self::Leader => "leader",
            Self::Seats => "seats",
        }
    }
}

/// The estimated course of an on-sale for one number of visitors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SalePlan {
    /// `None` if seats are left after the rush.
    pub sell_out_seconds: Option<u64>,
    /// Confirmation e-mails still queued after the last purchase of the rush.
    pub email_backlog: u64,
    /// The time to send that backlog.
    pub email_drain_seconds: u64,
    /// `None` if everybody is served at once.
    pub limit: Option<BindingLimit>,
}

/// Returns the nodes that serve this many simultaneous visitors, each with one connection. At least 1.
#[must_use]
pub fn nodes_needed(settings: &Settings, visitors: u64) -> u64 {
    let planning = &settings.cluster.planning;
    let requests_per_second = f64::from(planning.requests_per_core) * f64::from(planning.cores_per_node);
    let per_node =
        (requests_per_second / REQUESTS_PER_VISITOR_SECOND).min(f64::from(settings.limits.connections));
    visitors.div_ceil(((per_node * TARGET_UTILIZATION).round() as u64).max(1)).max(1)
}

/// Estimates an on-sale that has the gateway and the leader to itself.
#[must_use]
pub fn plan_sale(
    planning: &Planning,
    seats: u64,
    visitors: u64,
    admissions_per_minute: Option<u32>,
) -> SalePlan {
    let admitted =
        admissions_per_minute.map_or(f64::INFINITY, |rate| f64::from(rate.max(1)) / 60.0 * CONVERSION);
    let mut slowest = (f64::from(planning.charges_per_second), BindingLimit::Gateway);
    for other in [
        (f64::from(planning.purchases_per_second), BindingLimit::Leader),
        (admitted, BindingLimit::AdmissionRate),
    ] {
        if other.0 < slowest.0 {
            slowest = other;
        }
    }
    let wanted = visitors as f64 * CONVERSION;
    let available = seats as f64 / SEATS_PER_PURCHASE;
    let purchases = wanted.min(available);
    let sells_out = wanted >= available;
    let seconds = (purchases / slowest.0).max(PURCHASE_SECONDS);
    let email_rate = f64::from(planning.emails_per_second);
    let backlog = (purchases - seconds * email_rate).max(0.0);
    SalePlan {
        sell_out_seconds: sells_out.then_some(seconds.round() as u64),
        email_backlog: backlog.round() as u64,
        email_drain_seconds: (backlog / email_rate).round() as u64,
        limit: if seconds > PURCHASE_SECONDS {
            Some(slowest.1)
        } else {
            sells_out.then_some(BindingLimit::Seats)
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_follow_the_scarcer_of_connections_and_cpu() {
        let mut settings = Settings::default();
        settings.limits.connections = 20_000;
        assert_eq!([0, 12_000, 12_001].map(|visitors| nodes_needed(&settings, visitors)), [1, 1, 2]);
        settings.cluster.planning.cores_per_node = 1;
        assert_eq!(nodes_needed(&settings, 36_000), 10);
    }

    #[test]
    fn plan_names_the_limit_that_binds() {
        let default = Planning::default();
        let stadium = plan_sale(&default, 50_000, 1_000_000, None);
        assert_eq!((stadium.email_backlog, stadium.email_drain_seconds), (4_000, 200));
        let fast_gateway = Planning { charges_per_second: 1_000, purchases_per_second: 100, ..default };
        for (plan, seconds, limit) in [
            (stadium, Some(800), Some(BindingLimit::Gateway)),
            (
                plan_sale(&default, 50_000, 1_000_000, Some(600)),
                Some(4_000),
                Some(BindingLimit::AdmissionRate),
            ),
            (plan_sale(&fast_gateway, 50_000, 1_000_000, None), Some(200), Some(BindingLimit::Leader)),
            (plan_sale(&default, 500, 10_000, None), Some(60), Some(BindingLimit::Seats)),
            (plan_sale(&default, 50_000, 10_000, None), None, Some(BindingLimit::Gateway)),
            (plan_sale(&default, 500, 20, None), None, None),
        ] {
            assert_eq!((plan.sell_out_seconds, plan.limit), (seconds, limit));
        }
    }
}
