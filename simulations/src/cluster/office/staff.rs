//! Simulated clerks, gates and managers. Each stays on one side of the partition, retries until it gets a
//! response, and records it.

use std::sync::Arc;

use marquee_ledger::TillId;
use marquee_ledger::command::{BestAvailable, Secret, Selection};
use marquee_ledger::office::allotment::{Block, Share, VenueAct};
use marquee_ledger::office::door::{DoorAct, Scan};
use marquee_ledger::office::till::{Event, Job, Operation, Return, Sale, Tender, TillAct, Trade, Wanted};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::order::Buyer;
use parking_lot::Mutex;

use super::books::Books;
use super::counter::Answered;
use super::{House, SEATS};
use crate::cluster::customers::Visitor;
use crate::cluster::director::START_MS;
use crate::cluster::trace::now_ms;

/// Opening cash in every drawer, in minor units.
pub(super) const FLOAT: i64 = 100_000;

/// A manager's behavior after recalling an allotment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Recalling {
    Waits,
    /// Seizes some allotments, accepting that their seats may be sold twice.
    AcceptsLoss,
    /// Seizes every allotment after a timeout, wrongly assuming that this is safe.
    TimesOut,
}

/// A member of a venue's staff.
pub(super) struct Staff {
    pub(super) visitor: Visitor,
    pub(super) house: House,
    pub(super) books: Arc<Mutex<Books>>,
}

impl Staff {
    /// Makes cash sales, voids and exchanges.
    pub(super) async fn serve(mut self, till: TillId) {
        while self.goes_on(50, 600).await && self.trade(till).await.is_some() {}
    }

    /// Scans tickets, some of them repeatedly. Some scans are reported only after the holder has been let in.
    pub(super) async fn guard(mut self) {
        while self.goes_on(50, 700).await && self.scan().await.is_some() {}
    }

    /// Allots seats and recalls them.
    pub(super) async fn manage(mut self, recalling: Recalling) {
        while self.goes_on(10, 800).await && self.lend(recalling).await.is_some() {}
    }

    async fn goes_on(&mut self, low_ms: u64, high_ms: u64) -> bool {
        self.visitor.public.stage.finish(&self.visitor.name);
        self.visitor.rest(low_ms, high_ms).await;
        !self.visitor.public.stage.is_closing()
    }

    async fn trade(&mut self, till: TillId) -> Option<()> {
        let dice = &mut self.visitor.dice;
        let order = dice.chance(250).then(|| self.books.lock().begin_return(till, dice)).flatten();
        let sale = (order.is_none() || dice.chance(300)).then(|| self.sale());
        let back = order.map(|order| Return { order, tickets: None, reason: "a mistake".to_owned() });
        let trade = Trade { sale, back, tender: Tender::Cash { given: None }, expected: None };
        let Answered { by, receipt, .. } =
            ring(&mut self.visitor, till, Operation::Trade(Box::new(trade))).await?;
        let mut books = self.books.lock();
        if let Some(order) = order {
            books.end_return(order, receipt.is_some().then_some((till, by)));
        }
        if let Some(Event::Traded { sold: Some(lines), .. }) = receipt.map(|receipt| receipt.event) {
            books.sold(till, by, &lines);
        }
        Some(())
    }

    fn sale(&mut self) -> Sale {
        let dice = &mut self.visitor.dice;
        let selection = if dice.chance(200) {
            Selection::Seats(vec![(dice.roll(u64::from(SEATS / 3)) as u32, 0)])
        } else {
            let concessions = vec![0; dice.between(1, 2) as usize];
            Selection::BestAvailable(BestAvailable {
                concessions,
                section: None,
                category: None,
                accessible: false,
            })
        };
        Sale {
            performance: self.house.performance,
            places: Wanted::Free(selection),
            buyer: Buyer::default(),
            secret: Secret(dice.number()),
            seller: String::new(),
        }
    }

    async fn scan(&mut self) -> Option<()> {
        let (dice, performance) = (&mut self.visitor.dice, self.house.performance);
        let Some(ticket) = self.books.lock().some_ticket(self.house.venue(), dice) else { return Some(()) };
        let scan = Scan {
            key: dice.number(),
            ticket,
            performance,
            serial: 0,
            gate: self.visitor.name.clone(),
            is_exit: false,
            passed_at_ms: dice.chance(250).then(|| START_MS + now_ms()),
        };
        // Sometimes resend the scan with a new request key. The scan's own key must deduplicate it.
        let times = if dice.chance(200) { 2 } else { 1 };
        if scan.passed_at_ms.is_some() {
            self.visitor.public.stage.begin(&self.visitor.name, "scanning offline".to_owned());
            self.visitor.rest(200, 1_500).await;
        }
        for _time in 0..times {
            let act = OfficeAct::Door(DoorAct::Scan(scan.clone()));
            let answered = self.visitor.ask_office(performance.office(), act).await?;
            self.books.lock().scanned(&scan, &answered);
        }
        Some(())
    }

    async fn lend(&mut self, recalling: Recalling) -> Option<()> {
        let House { performance, branch } = self.house;
        let percent = self.visitor.dice.between(2, 6) as u8;
        let block = Block::Share(Share { percent, section: None, rows: Vec::new() });
        let allotted =
            self.ask_venue(VenueAct::Allot { branch, performance, block, back_ms_before: None }).await?;
        let Ok(Some(OfficeOutcome::Allotted(id))) = allotted.result else { return Some(()) };
        if !self.goes_on(300, 5_000).await {
            return Some(());
        }
        self.ask_venue(VenueAct::Recall(id)).await?;
        match recalling {
            Recalling::AcceptsLoss if self.visitor.dice.chance(500) => {
                self.books.lock().seized.push((id, (SEATS * u32::from(percent)).div_ceil(100)));
            }
            Recalling::TimesOut => self.visitor.rest(1_000, 1_000).await,
            Recalling::AcceptsLoss | Recalling::Waits => return Some(()),
        }
        self.ask_venue(VenueAct::Seize(id)).await.map(drop)
    }

    async fn ask_venue(&mut self, act: VenueAct) -> Option<Answered> {
        self.visitor.ask_office(self.house.performance.office(), OfficeAct::Venue(act)).await
    }
}

pub(super) async fn open_till(visitor: &mut Visitor, till: TillId) -> Option<()> {
    ring(visitor, till, Operation::Open("USD".parse().ok()?, FLOAT)).await?.receipt.map(drop)
}

async fn ring(visitor: &mut Visitor, till: TillId, operation: Operation) -> Option<Answered> {
    let act = TillAct::Ring { clerk: visitor.name.clone(), operation, job: Job::default() };
    visitor.ask_office(till.office(), OfficeAct::Till(till.number(), act)).await
}
