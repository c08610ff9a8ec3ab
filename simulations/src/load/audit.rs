//! Verifies acknowledged sales by reading them back.
//!
//! Every acknowledged order must exist, be booked and have valid tickets. Each of its seats must be booked in
//! the seat map, and no seat may be in two orders. The audit reads everything through the API as the
//! organizer.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use anyhow::Context as _;
use tokio::task::JoinSet;

use super::customer::{AcquiredSeats, CustomerTask, PurchaseParams, has_valid_tickets};
use super::responses::{Order, SeatMap};
use super::session::Session;

const CONCURRENT_READERS: usize = 32;

/// Discrepancies found by the audit. All counts should be 0.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct Findings {
    /// Seats that are in more than one acknowledged order or hold.
    pub double_booked: u64,
    /// Acknowledged orders and holds that are missing, have changed or have lost their seats.
    pub lost: u64,
    /// Booked seats that are in no acknowledged order.
    pub unclaimed: u64,
    /// Descriptions of up to five discrepancies.
    pub examples: Vec<String>,
}

/// A seat as identified on a ticket: performance, section, row and number.
type SeatName = (usize, String, String, String);

impl Findings {
    /// Returns whether there are no discrepancies.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.double_booked + self.lost + self.unclaimed == 0
    }

    /// Merges other findings into these.
    pub fn add(&mut self, other: Self) {
        self.double_booked += other.double_booked;
        self.lost += other.lost;
        self.unclaimed += other.unclaimed;
        self.examples.extend(other.examples);
        self.examples.truncate(5);
    }

    fn add_example(&mut self, example: impl FnOnce() -> String) {
        if self.examples.len() < 5 {
            self.examples.push(example());
        }
    }
}

/// Reads back all acknowledged holds or orders. `progress` receives the number of orders read so far.
///
/// # Errors
/// Fails if the node does not respond. An incorrect order is a finding, not an error.
pub async fn read_back(
    session: &mut Session,
    wish: &PurchaseParams,
    errand: CustomerTask,
    possessions: Vec<AcquiredSeats>,
    mut progress: impl FnMut(u64),
) -> anyhow::Result<Findings> {
    let mut findings = Findings::default();
    let possessions = Arc::new(possessions);
    let claims = match errand {
        CustomerTask::Hold => Vec::new(),
        CustomerTask::Purchase => {
            read_orders(session, possessions.clone(), &mut findings, &mut progress).await?
        }
    };
    for performance in 0..wish.performances.len() {
        let path = format!("/v1/performances/{}/seats", wish.performances[performance]);
        let (status, body) = session.exchange("GET", &path, b"").await?;
        anyhow::ensure!(status == 200, "GET {path} returned {status}");
        let map: SeatMap<'_> =
            serde_json::from_slice(body).context("the seat map has an unexpected shape")?;
        match errand {
            CustomerTask::Hold => compare_holds(performance, &possessions, &map, &mut findings),
            CustomerTask::Purchase => compare_orders(performance, &possessions, &claims, &map, &mut findings),
        }
    }
    Ok(findings)
}

/// Reads the acknowledged orders and returns their tickets' seats, each with the order's index.
async fn read_orders(
    session: &Session,
    possessions: Arc<Vec<AcquiredSeats>>,
    findings: &mut Findings,
    progress: &mut impl FnMut(u64),
) -> anyhow::Result<Vec<(SeatName, usize)>> {
    let next = Arc::new(AtomicUsize::new(0));
    let done = Arc::new(AtomicU64::new(0));
    let mut readers = JoinSet::new();
    for _reader in 0..CONCURRENT_READERS.min(possessions.len()) {
        let reader = session.open_another().await?;
        readers.spawn(run_order_reader(reader, possessions.clone(), next.clone(), done.clone()));
    }
    let mut claims = Vec::with_capacity(possessions.len());
    let mut ticker = tokio::time::interval(std::time::Duration::from_millis(100));
    loop {
        tokio::select! {
            _tick = ticker.tick() => progress(done.load(Ordering::Relaxed)),
            ended = readers.join_next() => {
                let Some(ended) = ended else { return Ok(claims) };
                let (some_claims, some_findings) = ended??;
                claims.extend(some_claims);
                findings.add(some_findings);
            }
        }
    }
}

async fn run_order_reader(
    mut session: Session,
    possessions: Arc<Vec<AcquiredSeats>>,
    next: Arc<AtomicUsize>,
    done: Arc<AtomicU64>,
) -> anyhow::Result<(Vec<(SeatName, usize)>, Findings)> {
    let mut claims = Vec::new();
    let mut findings = Findings::default();
    loop {
        let nth = next.fetch_add(1, Ordering::Relaxed);
        let Some(possession) = possessions.get(nth) else { return Ok((claims, findings)) };
        let path = format!("/v1/bookings/{}", possession.id);
        let (status, body) = session.exchange("GET", &path, b"").await?;
        let order = serde_json::from_slice::<Order<'_>>(body).ok().filter(|_order| status == 200);
        let as_acknowledged = order.as_ref().is_some_and(|order| {
            order.id == possession.id
                && order.status == "booked"
                && has_valid_tickets(order)
                && order.tickets.len() == possession.seats.len()
        });
        if !as_acknowledged {
            findings.lost += 1;
            findings
                .add_example(|| format!("GET {path} returned {status}: {}", String::from_utf8_lossy(body)));
        }
        for ticket in order.iter().flat_map(|order| &order.tickets).filter(|ticket| ticket.status == "valid")
        {
            let text =
                |part: &Option<std::borrow::Cow<'_, str>>| part.as_deref().unwrap_or_default().to_owned();
            let name =
                (possession.performance, text(&ticket.section), text(&ticket.row), text(&ticket.number));
            claims.push((name, nth));
        }
        done.fetch_add(1, Ordering::Relaxed);
    }
}

/// Checks that each seat is in one order only, and that exactly the ordered seats are booked.
fn compare_orders(
    performance: usize,
    possessions: &[AcquiredSeats],
    claims: &[(SeatName, usize)],
    map: &SeatMap<'_>,
    findings: &mut Findings,
) {
    let mut owners: HashMap<(&str, &str, &str), usize> = HashMap::new();
    for ((in_performance, section, row, number), nth) in claims {
        if *in_performance == performance {
            let seat = (section.as_str(), row.as_str(), number.as_str());
            if let Some(other) = owners.insert(seat, *nth) {
                findings.double_booked += 1;
                let one = &possessions[other].id;
                let two = &possessions[*nth].id;
                findings.add_example(|| format!("{seat:?} is in both {one} and {two}"));
            }
        }
    }
    let mut booked = HashSet::new();
    for seat in map.seats.iter().filter(|seat| seat.status == "booked") {
        let name = (seat.section.as_ref(), seat.row.as_ref(), seat.number.as_ref());
        booked.insert(name);
        if !owners.contains_key(&name) {
            findings.unclaimed += 1;
            findings.add_example(|| format!("{} is booked without a buyer", seat.id));
        }
    }
    let without_seat: HashSet<_> =
        owners.iter().filter(|(seat, _nth)| !booked.contains(*seat)).map(|(_seat, nth)| *nth).collect();
    findings.lost += without_seat.len() as u64;
    if let Some(nth) = without_seat.iter().next() {
        findings.add_example(|| format!("a seat of {} is not booked", possessions[*nth].id));
    }
}

/// Checks that each seat is in one hold only and is shown as held.
fn compare_holds(
    performance: usize,
    possessions: &[AcquiredSeats],
    map: &SeatMap<'_>,
    findings: &mut Findings,
) {
    let held: HashSet<_> =
        map.seats.iter().filter(|seat| seat.status == "held").map(|seat| seat.id).collect();
    let mut owners: HashMap<&str, &str> = HashMap::new();
    for possession in possessions.iter().filter(|possession| possession.performance == performance) {
        for seat in &possession.seats {
            if let Some(other) = owners.insert(seat, &possession.id) {
                findings.double_booked += 1;
                findings.add_example(|| format!("{seat} is in both {other} and {}", possession.id));
            }
        }
        if possession.seats.is_empty() || !possession.seats.iter().all(|seat| held.contains(seat.as_str())) {
            findings.lost += 1;
            findings.add_example(|| format!("a seat of {} is not held", possession.id));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seat_map(statuses: &'static [&'static str]) -> SeatMap<'static> {
        const NUMBERS: [&str; 4] = ["0", "1", "2", "3"];
        let seat = |(nth, status): (usize, &&'static str)| super::super::responses::Seat {
            id: NUMBERS[nth],
            section: "S".into(),
            row: "R".into(),
            number: NUMBERS[nth].into(),
            status,
        };
        SeatMap { seats: statuses.iter().enumerate().map(seat).collect() }
    }

    fn acknowledged_order(id: &str, seats: &[&str]) -> AcquiredSeats {
        let seats = seats.iter().map(|seat| (*seat).to_owned()).collect();
        AcquiredSeats { performance: 0, id: id.to_owned(), seats }
    }

    fn count_discrepancies(
        possessions: &[AcquiredSeats],
        statuses: &'static [&'static str],
    ) -> (u64, u64, u64) {
        let name = |seat: &String| (0, "S".to_owned(), "R".to_owned(), seat.clone());
        let claims: Vec<_> = possessions
            .iter()
            .enumerate()
            .flat_map(|(nth, possession)| possession.seats.iter().map(move |seat| (name(seat), nth)))
            .collect();
        let mut findings = Findings::default();
        compare_orders(0, possessions, &claims, &seat_map(statuses), &mut findings);
        (findings.double_booked, findings.lost, findings.unclaimed)
    }

    #[test]
    fn order_discrepancies_are_detected() {
        let two = [acknowledged_order("a", &["0"]), acknowledged_order("b", &["1"])];
        assert_eq!(count_discrepancies(&two, &["booked", "booked", "free", "held"]), (0, 0, 0));
        assert_eq!(count_discrepancies(&two, &["booked", "free", "free", "free"]), (0, 1, 0));
        assert_eq!(count_discrepancies(&two, &["booked", "booked", "booked", "free"]), (0, 0, 1));
        let same = [acknowledged_order("a", &["0"]), acknowledged_order("b", &["0"])];
        assert_eq!(count_discrepancies(&same, &["booked", "free", "free", "free"]), (1, 0, 0));
    }

    #[test]
    fn hold_discrepancies_are_detected() {
        let check = |possessions: &[AcquiredSeats], statuses| {
            let mut findings = Findings::default();
            compare_holds(0, possessions, &seat_map(statuses), &mut findings);
            (findings.double_booked, findings.lost)
        };
        let two = [acknowledged_order("a", &["0", "1"]), acknowledged_order("b", &["2"])];
        assert_eq!(check(&two, &["held", "held", "held", "free"]), (0, 0));
        assert_eq!(check(&two, &["held", "free", "held", "free"]), (0, 1));
        let same = [acknowledged_order("a", &["0", "1"]), acknowledged_order("b", &["1"])];
        assert_eq!(check(&same, &["held", "held", "free", "free"]), (1, 0));
    }
}
