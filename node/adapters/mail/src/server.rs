//! One SMTP server: its connections, rate limit and circuit breaker.

use std::time::Duration;

use lettre::address::Envelope;
use lettre::transport::smtp::Error;
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use marquee_retry::{Backoff, Breaker, BreakerPolicy, BreakerState, CallOutcome};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::rejection::RejectionCause;

/// Circuit breaker settings for an SMTP server.
const BREAKER_POLICY: BreakerPolicy = BreakerPolicy {
    failures_to_open: 3,
    open_for: Backoff::exponential(Duration::from_secs(15), Duration::from_secs(300)),
    probe_timeout: Some(Duration::from_secs(30)),
};

/// A connection pool to one SMTP server.
pub(super) struct SmtpServer {
    pub(super) name: String,
    transport: AsyncSmtpTransport<Tokio1Executor>,
    timeout: Duration,
    per_second: Option<u32>,
    /// Limits concurrent sends. `lettre`'s pool limits only idle connections.
    places: Semaphore,
    turns: Mutex<ThrottleState>,
}

/// The state that determines when the next e-mail may be sent.
#[derive(Debug)]
struct ThrottleState {
    breaker: Breaker,
    /// The earliest instant at which the rate limit allows the next e-mail.
    next: Instant,
}

/// Whether a server may be sent an e-mail now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SendSlot {
    /// Send now.
    Now,
    /// Rate limited until this instant.
    At(Instant),
    /// The circuit breaker is open.
    Rests,
}

/// The reason a server did not accept an e-mail.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum SmtpFailure {
    /// The recipient's mailbox does not exist.
    NoMailbox(String),
    /// The server rejected this e-mail, temporarily or permanently.
    Email(String),
    /// The server rejects all e-mails or is unreachable.
    Server(String),
}

impl SmtpServer {
    pub(super) fn new(
        name: String,
        transport: AsyncSmtpTransport<Tokio1Executor>,
        timeout: Duration,
        connections: u32,
        per_second: Option<u32>,
    ) -> Self {
        let turns = Mutex::new(ThrottleState { breaker: Breaker::new(BREAKER_POLICY), next: Instant::now() });
        Self { name, transport, timeout, per_second, places: Semaphore::new(connections as usize), turns }
    }

    /// Returns how many e-mails the server accepts in about one second. Returns 1 right after the circuit
    /// breaker's cooldown, when only one trial e-mail is allowed.
    ///
    /// # Errors
    /// The end of the cooldown, while the circuit breaker is open.
    pub(super) fn send_capacity(&self, now: Instant) -> Result<usize, Instant> {
        let breaker = &self.turns.lock().breaker;
        match breaker.retry_after(now) {
            Some(wait) => Err(now + wait),
            None if breaker.state() != BreakerState::Closed => Ok(1),
            None => Ok(self.per_second.map_or(usize::MAX, |emails| emails as usize)),
        }
    }

    /// Whether the server's circuit breaker has opened and no attempt has succeeded since.
    pub(super) fn is_down(&self) -> bool {
        self.turns.lock().breaker.state() != BreakerState::Closed
    }

    /// Claims a send slot if the rate limit and the circuit breaker allow one now.
    pub(super) fn claim_send_slot(&self, now: Instant) -> SendSlot {
        let mut turns = self.turns.lock();
        if turns.breaker.retry_after(now).is_some() {
            return SendSlot::Rests;
        }
        if let Some(per_second) = self.per_second {
            if turns.next > now {
                return SendSlot::At(turns.next);
            }
            turns.next = now + Duration::from_secs(1) / per_second;
        }
        match turns.breaker.begin(now) {
            Ok(_permit) => SendSlot::Now,
            Err(_wait) => SendSlot::Rests,
        }
    }

    /// Sends an e-mail and records the outcome in the circuit breaker.
    pub(super) async fn send(&self, envelope: &Envelope, email: &[u8]) -> Result<(), SmtpFailure> {
        // The semaphore is never closed.
        let _place = self.places.acquire().await;
        // The breaker may have opened while this send waited for a connection.
        if self.turns.lock().breaker.state() == BreakerState::Open {
            return Err(SmtpFailure::Server("temporarily skipped after a recent failure".to_owned()));
        }
        // `lettre`'s own timeout covers only connecting.
        let sent = tokio::time::timeout(self.timeout, self.transport.send_raw(envelope, email)).await;
        let sent = match sent {
            Ok(Ok(_taken)) => Ok(()),
            Ok(Err(error)) => Err(classify_error(&error)),
            Err(_elapsed) => Err(SmtpFailure::Server("timed out".to_owned())),
        };
        let outcome = match &sent {
            Err(SmtpFailure::Server(_because)) => CallOutcome::Failed,
            Ok(()) | Err(SmtpFailure::Email(_) | SmtpFailure::NoMailbox(_)) => CallOutcome::Answered,
        };
        self.turns.lock().breaker.record(outcome, Instant::now());
        sent
    }

    /// Connects and authenticates without sending anything.
    pub(super) async fn check_connection(&self) -> Result<(), String> {
        match tokio::time::timeout(self.timeout, self.transport.test_connection()).await {
            Ok(Ok(true)) => Ok(()),
            Ok(Ok(false)) => Err("the server closed the connection".to_owned()),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_elapsed) => Err("timed out".to_owned()),
        }
    }
}

fn classify_error(error: &Error) -> SmtpFailure {
    let because = error.to_string();
    let Some(code) = error.status() else {
        // A client error means that `lettre` did not send the e-mail because the server lacks a required
        // extension. Any other error is a connection failure.
        return if error.is_client() { SmtpFailure::Email(because) } else { SmtpFailure::Server(because) };
    };
    match RejectionCause::classify(code.to_string().parse().ok(), &because) {
        RejectionCause::NoMailbox => SmtpFailure::NoMailbox(because),
        RejectionCause::Server => SmtpFailure::Server(because),
        RejectionCause::Other => SmtpFailure::Email(because),
    }
}
