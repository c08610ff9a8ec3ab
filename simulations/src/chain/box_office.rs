//! Till sessions and scans.

use anyhow::{Context as _, bail, ensure};
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, RequestedSeats, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Command, Currency, Outcome};

use super::sales::{OrderPlan, PlacedOrder};
use super::{DayOffset, Generator, people};

const FLOAT: i64 = 10_000;

impl Generator {
    /// Runs a session of cash sales at every venue's till. Today's sessions stay open.
    pub(super) async fn sell_at_tills(
        &mut self,
        day: DayOffset,
        plans: Vec<OrderPlan>,
    ) -> anyhow::Result<()> {
        let currency: Currency = "USD".parse().context("failed to parse the currency USD")?;
        let mut drawers = vec![FLOAT; self.truth.venues.len()];
        self.ring((0..drawers.len()).map(|venue| (venue, Operation::Open(currency, FLOAT))).collect())
            .await?;
        let numbers =
            self.ring(plans.iter().map(|plan| (plan.screening.venue, cash_sale(plan))).collect()).await?;
        for (plan, number) in plans.into_iter().zip(numbers) {
            let venue = plan.screening.venue;
            let stored =
                self.replica.snapshot()?.ledger()?.till_receipt(self.truth.venues[venue].till, number)?;
            let (receipt, _annotations) = stored.context("a till sale has no receipt")?;
            let id = receipt.ticket_order_id().context("a till sale has no order")?;
            drawers[venue] += receipt.amount;
            self.record_sale(day, PlacedOrder { plan, id, total: receipt.amount })?;
        }
        if day < 0 {
            let numbers = self.ring(drawers.into_iter().map(Operation::Close).enumerate().collect()).await?;
            for (venue, number) in self.truth.venues.iter_mut().zip(numbers) {
                venue.closing_receipt = number;
            }
        }
        Ok(())
    }

    /// Admits the visitors of the day's performances.
    pub(super) async fn scan_tickets(&mut self, day: DayOffset) -> anyhow::Result<()> {
        let mut commands = Vec::new();
        for order in self.admissions.remove(&day).unwrap_or_default() {
            let performance = order.plan.screening.id;
            for ticket in order.tickets() {
                let scan = Scan {
                    key: ticket.0,
                    ticket,
                    performance,
                    serial: 0,
                    gate: "Main".to_owned(),
                    is_exit: false,
                    passed_at_ms: None,
                    by: "Usher".to_owned(),
                    day: None,
                };
                commands.push(Command::Office(
                    performance.office(),
                    Box::new(OfficeCommand::Door(DoorCommand::Scan(scan))),
                ));
            }
        }
        let outcomes = self.submit(commands).await.context("failed to scan a ticket")?;
        for outcome in outcomes {
            let OfficeOutcome::Scanned(result) = office_outcome(outcome)? else {
                bail!("a scan has no result")
            };
            ensure!(result.denial.is_none(), "a valid ticket was denied: {result:?}");
            self.truth.scans += 1;
        }
        Ok(())
    }

    /// Runs each operation at the till of the venue with that index, and returns the receipt numbers.
    async fn ring(&self, operations: Vec<(usize, Operation)>) -> anyhow::Result<Vec<u64>> {
        let mut commands = Vec::new();
        for (venue, operation) in operations {
            let till = self.truth.venues[venue].till;
            let clerk = "Clerk".to_owned();
            let ring = TillCommand::Ring {
                clerk,
                operation,
                job: DeviceJob::default(),
                permissions: ClerkPermissions::default(),
            };
            commands.push(Command::Office(till.office(), Box::new(OfficeCommand::Till(till.number(), ring))));
        }
        let mut numbers = Vec::new();
        for outcome in self.submit(commands).await.context("failed to use a till")? {
            let OfficeOutcome::Receipt(number) = office_outcome(outcome)? else {
                bail!("a till issued no receipt")
            };
            numbers.push(number);
        }
        Ok(numbers)
    }
}

fn cash_sale(plan: &OrderPlan) -> Operation {
    let sale = Sale {
        performance: plan.screening.id,
        places: RequestedSeats::Free(plan.selection()),
        buyer: Buyer::default(),
        secret: plan.secret,
        seller: people::seller_name(false).to_owned(),
        options: None,
        has_marketing_consent: false,
    };
    let tender = Tender::Cash { given: None };
    Operation::Transact(Box::new(TillTransaction { sale: Some(sale), back: None, tender, expected: None }))
}

fn office_outcome(outcome: Outcome) -> anyhow::Result<OfficeOutcome> {
    let Outcome::Office(outcome) = outcome else {
        bail!("a box office command returned another kind of outcome")
    };
    Ok(*outcome)
}
