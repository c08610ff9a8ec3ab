//! Card terminals at a till. Card data stays in the terminal, which receives an amount and reports whether it
//! was paid.

use std::time::Duration;

use futures_util::future::BoxFuture;
use marquee_config::TerminalKind;
use marquee_ledger::Money;

/// The timeout of one request to a terminal. The payment continues after a timeout and is polled again.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// An adapter for a card terminal.
pub trait Terminal: Send + Sync {
    /// Charges `amount` to a card, or refunds it if it is negative.
    ///
    /// The future may be dropped at any time and the call repeated with the same `reference`, even after a
    /// restart. The adapter must then report the result of the payment that it started, and may start another
    /// only if that one was declined.
    fn pay(&self, reference: &str, amount: Money) -> BoxFuture<'_, CardResult>;
}

/// The result of a card payment at a terminal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CardResult {
    /// The payment was approved, with this approval code for the receipt.
    Approved(String),
    /// The payment was declined, which is final.
    Declined,
    /// The result is not known yet.
    Silent,
}

/// Starts or polls a payment at a terminal, waiting at most a few seconds.
pub(crate) async fn request_payment(kind: TerminalKind, reference: &str, amount: Money) -> CardResult {
    let terminal: &dyn Terminal = match kind {
        TerminalKind::Simulated => &SimulatedTerminal,
    };
    tokio::time::timeout(RESPONSE_TIMEOUT, terminal.pay(reference, amount))
        .await
        .unwrap_or(CardResult::Silent)
}

/// A simulated terminal that moves no money. It declines amounts ending in 51 minor units, never responds to
/// those ending in 52, and approves all others.
struct SimulatedTerminal;

impl Terminal for SimulatedTerminal {
    fn pay(&self, reference: &str, amount: Money) -> BoxFuture<'_, CardResult> {
        let approval = format!("SIMULATED {}", &blake3::hash(reference.as_bytes()).to_hex()[..6]);
        Box::pin(async move {
            match amount.amount % 100 {
                51 => CardResult::Declined,
                52 => std::future::pending().await,
                _others => CardResult::Approved(approval),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn silent_terminal_times_out_and_retry_is_idempotent() {
        let pay = |amount| {
            request_payment(
                TerminalKind::Simulated,
                "1/7",
                Money { amount, currency: "USD".parse().unwrap() },
            )
        };
        assert_eq!((pay(1_051).await, pay(1_052).await), (CardResult::Declined, CardResult::Silent));
        let first = pay(1_000).await;
        assert!(matches!(first, CardResult::Approved(_)));
        assert_eq!(pay(1_000).await, first);
    }
}
