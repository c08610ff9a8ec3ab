//! A mail server: when it gets a letter, and what its answer means.

use std::time::Duration;

use lettre::address::Envelope;
use lettre::transport::smtp::Error;
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use marquee_retry::{Backoff, Breaker, BreakerPolicy, BreakerState, CallOutcome};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Replies by which a server says that there is no such mailbox (RFC 5321, 4.2.3).
const NO_MAILBOX: [u16; 4] = [501, 550, 551, 553];
/// Replies about the server itself, or who we are there, whatever letter it is.
const ABOUT_SERVER: [u16; 7] = [421, 432, 454, 530, 534, 535, 538];
/// Failures in a row after which a server rests, and for how long.
const BREAKER: BreakerPolicy = BreakerPolicy {
    failures_to_open: 3,
    open_for: Backoff::exponential(Duration::from_secs(15), Duration::from_secs(300)),
    probe_timeout: Some(Duration::from_secs(30)),
};

/// A mail server.
pub(super) struct Server {
    pub(super) name: String,
    transport: AsyncSmtpTransport<Tokio1Executor>,
    timeout: Duration,
    per_second: Option<u32>,
    /// Letters on their way at a time; the library's pool only bounds connections that rest.
    places: Semaphore,
    turns: Mutex<Turns>,
}

/// When the next letter may go.
#[derive(Debug)]
struct Turns {
    breaker: Breaker,
    /// Not before this instant, by the rate.
    next: Instant,
}

/// Whether a server gets a letter now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Turn {
    /// It does.
    Now,
    /// By its rate, at this instant.
    At(Instant),
    /// Not until it is tried again: it has failed.
    Rests,
}

/// Why a server did not take a letter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Refusal {
    /// There is no such mailbox.
    NoMailbox(String),
    /// It does not take this letter, or not now.
    Letter(String),
    /// It takes none, or does not answer.
    Server(String),
}

impl Server {
    pub(super) fn new(
        name: String,
        transport: AsyncSmtpTransport<Tokio1Executor>,
        timeout: Duration,
        connections: u32,
        per_second: Option<u32>,
    ) -> Self {
        let turns = Mutex::new(Turns { breaker: Breaker::new(BREAKER), next: Instant::now() });
        Self { name, transport, timeout, per_second, places: Semaphore::new(connections as usize), turns }
    }

    /// How many letters it takes within about a second; none while it rests, and one to find out whether it is back.
    ///
    /// # Errors
    /// Until when it rests.
    pub(super) fn room(&self, now: Instant) -> Result<usize, Instant> {
        let breaker = &self.turns.lock().breaker;
        match breaker.retry_after(now) {
            Some(wait) => Err(now + wait),
            None if breaker.state() != BreakerState::Closed => Ok(1),
            None => Ok(self.per_second.map_or(usize::MAX, |letters| letters as usize)),
        }
    }

    /// Takes a turn, if there is one now.
    pub(super) fn turn(&self, now: Instant) -> Turn {
        let mut turns = self.turns.lock();
        if turns.breaker.retry_after(now).is_some() {
            return Turn::Rests;
        }
        if let Some(per_second) = self.per_second {
            if turns.next > now {
                return Turn::At(turns.next);
            }
            turns.next = now + Duration::from_secs(1) / per_second;
        }
        match turns.breaker.begin(now) {
            Ok(_permit) => Turn::Now,
            Err(_wait) => Turn::Rests,
        }
    }

    /// Hands it a letter.
    pub(super) async fn send(&self, envelope: &Envelope, letter: &[u8]) -> Result<(), Refusal> {
        // It is never closed.
        let _place = self.places.acquire().await;
        // It may have failed for others meanwhile.
        if self.turns.lock().breaker.state() == BreakerState::Open {
            return Err(Refusal::Server("it is left out for a while".to_owned()));
        }
        // The library's own limit ends with the connection.
        let sent = tokio::time::timeout(self.timeout, self.transport.send_raw(envelope, letter)).await;
        let sent = match sent {
            Ok(Ok(_taken)) => Ok(()),
            Ok(Err(error)) => Err(refusal(&error)),
            Err(_elapsed) => Err(Refusal::Server("it does not answer".to_owned())),
        };
        let outcome = match &sent {
            Err(Refusal::Server(_because)) => CallOutcome::Failed,
            Ok(()) | Err(Refusal::Letter(_) | Refusal::NoMailbox(_)) => CallOutcome::Answered,
        };
        self.turns.lock().breaker.record(outcome, Instant::now());
        sent
    }

    /// Connects and signs in, and sends nothing.
    pub(super) async fn check(&self) -> Result<(), String> {
        match tokio::time::timeout(self.timeout, self.transport.test_connection()).await {
            Ok(Ok(true)) => Ok(()),
            Ok(Ok(false)) => Err("it ended the connection".to_owned()),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_elapsed) => Err("it does not answer".to_owned()),
        }
    }
}

fn refusal(error: &Error) -> Refusal {
    let because = error.to_string();
    let Some(code) = error.status() else {
        // The library itself may refuse a letter that the server could not take; all else is the connection.
        return if error.is_client() { Refusal::Letter(because) } else { Refusal::Server(because) };
    };
    let code = code.to_string().parse().unwrap_or_default();
    // Enhanced codes (RFC 3463): x.3 is about the server's own state, 5.7 about whether we may send, 5.1.7 and 5.1.8 about the sender.
    let said = enhanced(&because);
    match said {
        Some((_class, 3, _detail)) => Refusal::Server(because),
        Some((5, 1, 7 | 8)) => Refusal::Letter(because),
        Some((5, 7, _detail)) if !ABOUT_SERVER.contains(&code) => Refusal::Letter(because),
        _ if NO_MAILBOX.contains(&code) => Refusal::NoMailbox(because),
        _ if ABOUT_SERVER.contains(&code) => Refusal::Server(because),
        _ => Refusal::Letter(because),
    }
}

/// The first enhanced status code in a text: `5.1.1`.
pub(super) fn enhanced(text: &str) -> Option<(u8, u16, u16)> {
    text.split(|char: char| !(char.is_ascii_digit() || char == '.')).find_map(|word| {
        let mut numbers = word.trim_end_matches('.').split('.');
        let (class, subject, detail) = (numbers.next()?, numbers.next()?, numbers.next()?);
        let class = class.parse().ok().filter(|class| [2, 4, 5].contains(class))?;
        let is_short = subject.len() <= 3 && detail.len() <= 3 && numbers.next().is_none();
        is_short.then_some((class, subject.parse().ok()?, detail.parse().ok()?))
    })
}
