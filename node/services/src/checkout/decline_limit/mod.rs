//! Limits declined payments, so that nobody can use the shop to test stolen cards.
//!
//! The venue's leader counts every online order before it is placed, and reads the payment's result from the ledger
//! later. Neither concurrent requests nor disconnecting early can therefore bypass a limit. Nothing is replicated, and
//! a new leader starts from zero.

mod attempts;

use std::time::Duration;

pub(crate) use attempts::PaymentAttempts;
use attempts::{Payer, Verdict};
use http::StatusCode;
use marquee_cluster::payments::card_testing::PaymentOutcome;
use marquee_ledger::checkout::order_input::NewOrder;
use marquee_ledger::command::{PaymentChoice, Secret};
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer};
use marquee_ledger::{HoldId, OrderId, RequestKey};
use tokio::time::{Instant, sleep};

use crate::holds::unpaid_limit::ClientNetwork;
use crate::sales::SalesService;
use crate::{Problem, kinds};

/// How long a request waits for the results of the payments that could still use up its limit.
const RESULT_WAIT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The permission to place an order. Pass it to [`SalesService::finish_payment`].
#[must_use]
pub(super) enum PaymentPermit {
    /// The order counts as the attempt with this number.
    Counted(u64),
    /// The order charges no card, or is a retry.
    Exempt,
    /// The buyer is over a limit, so the ledger accepts the order only if nothing is due.
    FreeOnly(Problem),
}

impl SalesService {
    /// Counts an order for seats that are not held yet. `network` is `None` for exempt clients.
    pub(super) async fn admit_order_payment(
        &self,
        network: Option<ClientNetwork>,
        key: Option<RequestKey>,
        placement: &mut NewOrder,
    ) -> Result<PaymentPermit, Problem> {
        if placement.payment.method == BANK_TRANSFER_GATEWAY {
            return Ok(PaymentPermit::Exempt);
        }
        let request = placement.seats.request().ok_or_else(Problem::hold_expired)?;
        let venue = request.performance.partition();
        let payers = Payer::of_client(network, &placement.buyer);
        self.admit_payment(venue, key, &payers).await.or_else(|problem| {
            let total = self.seat_count_if_free(request)?.map(|_seats| 0);
            self.admit_if_free(venue, &mut placement.payment, total, problem)
        })
    }

    /// Counts the one payment for held seats. `network` is `None` for exempt clients, to whom only the limit per hold
    /// applies.
    pub(super) async fn admit_held_payment(
        &self,
        network: Option<ClientNetwork>,
        key: Option<RequestKey>,
        holds: &[(HoldId, Secret)],
        buyer: &Buyer,
        payment: &mut PaymentChoice,
    ) -> Result<PaymentPermit, Problem> {
        if payment.method == BANK_TRANSFER_GATEWAY {
            return Ok(PaymentPermit::Exempt);
        }
        let venue = holds.first().ok_or_else(Problem::hold_expired)?.0.partition();
        let mut payers = Payer::of_client(network, buyer);
        payers.extend(holds.iter().map(|(hold, secret)| Payer::Hold(*hold, secret.0)));
        self.admit_payment(venue, key, &payers).await.or_else(|problem| {
            let total = self.total_if_nothing_due(holds.iter().map(|(hold, _secret)| *hold))?;
            self.admit_if_free(venue, payment, total, problem)
        })
    }

    /// Records the order that carries the payment. If the outcome is unknown, the attempt keeps counting.
    ///
    /// # Errors
    /// The limit's problem, if an order that had to be free was not.
    pub(super) fn finish_payment(
        &self,
        permit: PaymentPermit,
        result: Result<OrderId, &Problem>,
    ) -> Result<(), Problem> {
        match (permit, result) {
            (PaymentPermit::Counted(number), Ok(order)) => self.0.payments.lock().set_order(number, order),
            (PaymentPermit::Counted(number), Err(problem)) if placed_no_order(problem) => {
                self.0.payments.lock().remove(number);
            }
            (PaymentPermit::FreeOnly(limit), Err(problem)) if problem.code() == kinds::TOTAL_CHANGED.code => {
                return Err(limit);
            }
            _ => {}
        }
        Ok(())
    }

    async fn admit_payment(
        &self,
        venue: u32,
        key: Option<RequestKey>,
        payers: &[Payer],
    ) -> Result<PaymentPermit, Problem> {
        if payers.is_empty() {
            return Ok(PaymentPermit::Exempt);
        }
        let replica = &self.0.replica;
        let deadline = Instant::now() + RESULT_WAIT;
        let problem = loop {
            let verdict = self.0.payments.lock().admit(payers, replica.now_ms(), |order| {
                Ok(replica.snapshot()?.ledger()?.order_progress(order)?.map(|(_status, payment)| payment))
            })?;
            match verdict {
                Verdict::Admitted(number) => return Ok(PaymentPermit::Counted(number)),
                Verdict::Undecided if Instant::now() < deadline => Box::pin(sleep(POLL_INTERVAL)).await,
                Verdict::Undecided => {
                    break Problem::overloaded().detail("too many earlier payments are still in progress");
                }
                Verdict::Blocked(wait) => break Problem::new(kinds::TOO_MANY_DECLINES).retry_after(wait),
            }
        };
        match key {
            Some(key) if !self.is_new_request(venue, key).await? => Ok(PaymentPermit::Exempt),
            Some(_) | None => Err(problem),
        }
    }

    /// Ignores a missing hold, so that the ledger can explain why it is missing.
    fn total_if_nothing_due(&self, holds: impl IntoIterator<Item = HoldId>) -> Result<Option<i64>, Problem> {
        let mut total = 0;
        for id in holds {
            let Some(hold) = self.find_hold(id)? else { continue };
            if hold.amount_due() > 0 {
                return Ok(None);
            }
            total += hold.total();
        }
        Ok(Some(total))
    }

    /// Ties an order that is over a limit to the total at which nothing is due, or else rejects it with `problem`.
    fn admit_if_free(
        &self,
        venue: u32,
        payment: &mut PaymentChoice,
        free_total: Option<i64>,
        problem: Problem,
    ) -> Result<PaymentPermit, Problem> {
        if let Some(total) = free_total
            && *payment.checkout.get_or_insert_default().expected_total.get_or_insert(total) == total
        {
            return Ok(PaymentPermit::FreeOnly(problem));
        }
        let replica = &self.0.replica;
        // The venue number comes from the caller.
        let is_known = replica.catalog_cache().read().venue_by_number(venue).is_some();
        if is_known && problem.code() == kinds::TOO_MANY_DECLINES.code {
            replica.context().merchants.card_testing.record(
                venue,
                PaymentOutcome::Blocked,
                replica.clock_ms(),
            );
        }
        Err(problem)
    }
}

fn placed_no_order(problem: &Problem) -> bool {
    problem.status() != StatusCode::INTERNAL_SERVER_ERROR && problem.code() != kinds::OUTCOME_UNKNOWN.code
}
