//! Simulated clerks, gates and managers. Each stays on one side of the partition, retries until it gets a
//! response, and records it.

use std::sync::Arc;

use marquee_ledger::box_office::allotment::AllotmentCommand;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, ReceiptEvent, RequestedSeats, Return, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::command::{BestAvailable, Secret, Selection};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{OrderId, TillId};
use parking_lot::Mutex;

use super::records::OfficeRecords;
use super::routing::OfficeResponse;
use super::{SEAT_COUNT, VenueWithBranch};
use crate::cluster::admin::START_MS;
use crate::cluster::customers::SimClient;
use crate::cluster::trace::now_ms;

/// Opening cash in every drawer, in minor units.
pub(super) const OPENING_FLOAT: i64 = 100_000;

/// A manager's behavior after recalling an allotment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RecallPolicy {
    Waits,
    /// Seizes some allotments, accepting that their seats may be sold twice.
    AcceptsLoss,
}

/// A member of a venue's staff.
pub(super) struct Staff {
    pub(super) visitor: SimClient,
    pub(super) house: VenueWithBranch,
    pub(super) books: Arc<Mutex<OfficeRecords>>,
}

impl Staff {
    /// Makes cash sales, voids and exchanges.
    pub(super) async fn run_till(mut self, till: TillId) {
        while self.pause_and_continue(50, 600).await && self.sell_or_refund(till).await.is_some() {}
    }

    /// Scans tickets, some of them repeatedly. Some scans are reported only after the holder has been let in.
    pub(super) async fn run_gate(mut self) {
        while self.pause_and_continue(50, 700).await && self.scan().await.is_some() {}
    }

    /// Allots seats and recalls them.
    pub(super) async fn manage_allotments(mut self, recalling: RecallPolicy) {
        while self.pause_and_continue(10, 800).await && self.allot_and_recall(recalling).await.is_some() {}
    }

    async fn pause_and_continue(&mut self, low_ms: u64, high_ms: u64) -> bool {
        self.visitor.public.stage.mark_idle(&self.visitor.name);
        self.visitor.sleep_between(low_ms, high_ms).await;
        !self.visitor.public.stage.is_closing()
    }

    pub(super) async fn sell_or_refund(&mut self, till: TillId) -> Option<()> {
        let dice = &mut self.visitor.dice;
        let order = dice.chance(250).then(|| self.books.lock().begin_return(till, dice)).flatten();
        let seats = (order.is_none() || dice.chance(300)).then(|| self.random_seats());
        self.till_transaction(till, seats, order).await
    }

    /// Sells seats, takes back an order, or does both.
    pub(super) async fn till_transaction(
        &mut self,
        till: TillId,
        seats: Option<Selection>,
        order: Option<OrderId>,
    ) -> Option<()> {
        let sale = seats.map(|seats| self.sale_of(seats));
        let back = order.map(|order| Return {
            order,
            tickets: None,
            reason: "a mistake".to_owned(),
            frees_used_seats: true,
        });
        let till_transaction =
            TillTransaction { sale, back, tender: Tender::Cash { given: None }, expected: None };
        let OfficeResponse { by, receipt, .. } =
            send_till_operation(&mut self.visitor, till, Operation::Transact(Box::new(till_transaction)))
                .await?;
        let mut books = self.books.lock();
        if let Some(order) = order {
            books.end_return(order, receipt.is_some().then_some((till, by)));
        }
        if let Some(ReceiptEvent::Transacted { sold: Some(lines), .. }) = receipt.map(|receipt| receipt.event)
        {
            books.record_sale(till, by, &lines);
        }
        Some(())
    }

    fn random_seats(&mut self) -> Selection {
        let dice = &mut self.visitor.dice;
        if dice.chance(200) {
            Selection::Seats(vec![(dice.next_below(u64::from(SEAT_COUNT / 3)) as u32, 0)])
        } else {
            best_seats(dice.between(1, 2) as u8)
        }
    }

    fn sale_of(&mut self, selection: Selection) -> Sale {
        Sale {
            performance: self.house.performance,
            places: RequestedSeats::Free(selection),
            buyer: Buyer::default(),
            secret: Secret(self.visitor.dice.next_u128()),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        }
    }

    async fn scan(&mut self) -> Option<()> {
        let dice = &mut self.visitor.dice;
        let performance = self.house.performance;
        let Some(ticket) = self.books.lock().random_ticket(self.house.venue(), dice) else { return Some(()) };
        let scan = Scan {
            key: dice.next_u128(),
            ticket,
            performance,
            serial: 0,
            gate: self.visitor.name.clone(),
            is_exit: false,
            passed_at_ms: dice.chance(250).then(|| START_MS + now_ms()),
            by: String::new(),
            day: None,
        };
        // Sometimes resend the scan with a new request key. The scan's own key must deduplicate it.
        let times = if dice.chance(200) { 2 } else { 1 };
        if scan.passed_at_ms.is_some() {
            self.visitor.public.stage.mark_busy(&self.visitor.name, "scanning offline".to_owned());
            self.visitor.sleep_between(200, 1_500).await;
        }
        for _time in 0..times {
            let act = OfficeCommand::Door(DoorCommand::Scan(scan.clone()));
            let answered = self.visitor.send_office_action(performance.office(), act).await?;
            self.books.lock().record_scan(&scan, &answered);
        }
        Some(())
    }

    async fn allot_and_recall(&mut self, recalling: RecallPolicy) -> Option<()> {
        let percent = self.visitor.dice.between(2, 6) as u8;
        let allotted = self.send_venue_action(self.house.allot_command(percent)).await?;
        let Ok(Some(OfficeOutcome::Allotted(id))) = allotted.result else { return Some(()) };
        if !self.pause_and_continue(300, 5_000).await {
            return Some(());
        }
        self.send_venue_action(AllotmentCommand::Recall(id)).await?;
        match recalling {
            RecallPolicy::AcceptsLoss if self.visitor.dice.chance(500) => {
                self.books.lock().seized.push((id, (SEAT_COUNT * u32::from(percent)).div_ceil(100)));
            }
            RecallPolicy::AcceptsLoss | RecallPolicy::Waits => return Some(()),
        }
        self.send_venue_action(AllotmentCommand::Seize(id)).await.map(drop)
    }

    pub(super) async fn send_venue_action(&mut self, act: AllotmentCommand) -> Option<OfficeResponse> {
        self.visitor.send_office_action(self.house.performance.office(), OfficeCommand::Venue(act)).await
    }
}

pub(in crate::cluster) async fn open_till(visitor: &mut SimClient, till: TillId) -> Option<()> {
    send_till_operation(visitor, till, Operation::Open("USD".parse().ok()?, OPENING_FLOAT))
        .await?
        .receipt
        .map(drop)
}

pub(in crate::cluster) async fn send_till_operation(
    visitor: &mut SimClient,
    till: TillId,
    operation: Operation,
) -> Option<OfficeResponse> {
    // These clerks return tickets without asking whether they were used.
    let permissions = ClerkPermissions::ALL;
    let act =
        TillCommand::Ring { clerk: visitor.name.clone(), operation, job: DeviceJob::default(), permissions };
    visitor.send_office_action(till.office(), OfficeCommand::Till(till.number(), act)).await
}

pub(in crate::cluster) fn best_seats(quantity: u8) -> Selection {
    let concessions = vec![0; usize::from(quantity)];
    Selection::BestAvailable(BestAvailable { concessions, section: None, category: None, accessible: false })
}
