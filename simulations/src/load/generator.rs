//! Runs many customers, either in a closed loop or at a fixed rate.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use super::connection::Connection;
use super::customer::{AcquiredSeats, Customer, CustomerResult, CustomerTask, PurchaseParams};
use super::meter::{LoadStats, Meter};

/// Maximum number of connections being opened at once, so that the listener's backlog does not affect the
/// results.
const CONCURRENT_CONNECTS_MAX: usize = 256;

/// The arrival pattern of customers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum ArrivalPattern {
    /// Closed loop: the next customer starts as soon as a connection is free. This finds the maximum rate.
    AsAnswered,
    /// Open loop: customers arrive at random times, regardless of response times. Waiting for a free
    /// connection counts as latency, which avoids coordinated omission.
    Scheduled {
        /// Average arrivals per second.
        per_second: f64,
    },
}

/// The configuration of a load run.
#[derive(Debug, Clone)]
pub struct LoadGenerator {
    /// Socket address of the node.
    pub address: SocketAddr,
    /// Whether customers only hold seats or complete a purchase.
    pub errand: CustomerTask,
    /// The performances, ticket count and payment method.
    pub wish: PurchaseParams,
    /// Number of customers.
    pub customers: u64,
    /// Number of connections shared by the customers.
    pub connections: usize,
    /// The arrival pattern.
    pub pace: ArrivalPattern,
}

/// Results of a load run.
#[derive(Debug)]
pub struct Outcome {
    /// Counts and latencies.
    pub counts: LoadStats,
    /// The acknowledged holds or orders.
    pub possessions: Vec<AcquiredSeats>,
}

struct RunState {
    next: AtomicU64,
    meter: Meter,
    possessions: Mutex<Vec<AcquiredSeats>>,
    /// Each customer's arrival time relative to the start. Empty in a closed loop.
    schedule: Vec<Duration>,
}

impl LoadGenerator {
    /// Opens the connections and runs all customers to completion. `progress` periodically receives the
    /// number finished.
    ///
    /// # Errors
    /// Fails if a connection cannot be opened.
    pub async fn run(self, mut progress: impl FnMut(u64)) -> std::io::Result<Outcome> {
        let connections = self.connect().await?;
        let schedule = match self.pace {
            ArrivalPattern::AsAnswered => Vec::new(),
            ArrivalPattern::Scheduled { per_second } => poisson_arrivals(self.customers, per_second),
        };
        let gate = std::sync::Arc::new(RunState {
            next: AtomicU64::new(0),
            meter: Meter::start(Instant::now()),
            possessions: Mutex::new(Vec::new()),
            schedule,
        });
        let crowd = std::sync::Arc::new(self);
        let mut lanes = JoinSet::new();
        for connection in connections {
            let crowd = crowd.clone();
            let gate = gate.clone();
            lanes.spawn(async move { crowd.run_customers(connection, &gate).await });
        }
        let mut ticker = tokio::time::interval(Duration::from_millis(100));
        loop {
            tokio::select! {
                lane = lanes.join_next() => match lane {
                    Some(Ok(())) => {}
                    Some(Err(panicked)) => std::panic::resume_unwind(panicked.into_panic()),
                    None => break,
                },
                _tick = ticker.tick() => progress(gate.meter.finished_count()),
            }
        }
        progress(gate.meter.finished_count());
        // All customer tasks have ended, so this is the only reference.
        let gate = std::sync::Arc::into_inner(gate).expect("all tasks have ended");
        let possessions = gate.possessions.into_inner().unwrap_or_else(PoisonError::into_inner);
        Ok(Outcome { counts: gate.meter.finish(), possessions })
    }

    async fn connect(&self) -> std::io::Result<Vec<Connection>> {
        // Do not open more connections than there are customers.
        let wanted = self.connections.min(usize::try_from(self.customers).unwrap_or(usize::MAX));
        let mut open = Vec::with_capacity(wanted);
        let mut opening = JoinSet::new();
        let mut begun = 0;
        while open.len() < wanted {
            while begun < wanted && opening.len() < CONCURRENT_CONNECTS_MAX {
                opening.spawn(Connection::open(self.address));
                begun += 1;
            }
            match opening.join_next().await {
                Some(Ok(connection)) => open.push(connection?),
                Some(Err(panicked)) => std::panic::resume_unwind(panicked.into_panic()),
                None => break,
            }
        }
        Ok(open)
    }

    /// Runs customers one after another on a connection.
    async fn run_customers(&self, connection: Connection, gate: &RunState) {
        let mut customer = Customer::new(&self.wish, connection);
        loop {
            let nth = gate.next.fetch_add(1, Ordering::Relaxed);
            if nth >= self.customers {
                return;
            }
            let due = gate.wait_for_arrival(nth).await;
            if !customer.is_usable() {
                match Connection::open(self.address).await {
                    Ok(connection) => customer = Customer::new(&self.wish, connection),
                    Err(error) => {
                        gate.meter.record_no_response(|| format!("cannot connect: {error}"));
                        continue;
                    }
                }
            }
            // In an open loop, a waiting customer would occupy the connection that later arrivals need.
            customer.is_patient = self.pace == ArrivalPattern::AsAnswered;
            match customer.run(nth, self.errand).await {
                CustomerResult::Got(possession) => {
                    gate.meter.record_success(due);
                    gate.possessions.lock().unwrap_or_else(PoisonError::into_inner).push(possession);
                }
                CustomerResult::Refused { status, code } => gate.meter.record_rejection(status, code),
                CustomerResult::Unanswered(why) => gate.meter.record_no_response(|| why),
            }
        }
    }
}

impl RunState {
    /// Waits for the `nth` customer's scheduled arrival and returns that time.
    async fn wait_for_arrival(&self, nth: u64) -> Instant {
        // A schedule has one entry per customer.
        match self.schedule.get(nth as usize) {
            Some(after) => {
                let due = self.meter.started_at() + *after;
                tokio::time::sleep_until(due.into()).await;
                due
            }
            None => Instant::now(),
        }
    }
}

/// Generates Poisson arrival times, identical in every run.
fn poisson_arrivals(customers: u64, per_second: f64) -> Vec<Duration> {
    let mut random = SplitMix(0x6d61_7271_7565_6531);
    let mut at = 0.0;
    let arrivals = (0..customers).map(|_nth| {
        at += -(1.0 - random.next_f64()).ln() / per_second.max(f64::MIN_POSITIVE);
        Duration::try_from_secs_f64(at).unwrap_or(Duration::MAX / 4)
    });
    arrivals.collect()
}

/// The `SplitMix64` generator of Steele, Lea and Flood, which is sufficient for arrival times.
struct SplitMix(u64);

impl SplitMix {
    /// Returns a number from 0 inclusive to 1 exclusive.
    fn next_f64(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^= mixed >> 31;
        (mixed >> 11) as f64 / (1u64 << 53) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrivals_are_ordered_and_match_the_requested_rate() {
        let arrivals = poisson_arrivals(10_000, 500.0);
        assert!(arrivals.windows(2).all(|pair| pair[0] <= pair[1]));
        let seconds = arrivals.last().unwrap().as_secs_f64();
        assert!((seconds - 20.0).abs() < 1.0, "{seconds}");
        // In a Poisson process, 1/e of the gaps are longer than the mean.
        let long = arrivals.windows(2).filter(|pair| pair[1] - pair[0] > Duration::from_millis(2)).count();
        assert!((3_400..3_950).contains(&long), "{long}");
    }
}
