//! The scheduled waiting room in front of web sales. It uses no randomness, so it leaves a seed's actions unchanged.

use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::{RoomCommand, RoomPass, RoomSettings};
use marquee_ledger::{Command, Refusal, levels};

use crate::fixture::{PERFORMANCE, TestLedger};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::world::World;

pub(crate) fn schedule_room(ledger: &mut TestLedger) {
    let settings = RoomSettings { admissions_per_minute: None, require_account: false };
    let schedule = RoomCommand::Schedule { settings, shared_with: None, seed: Secret(1) };
    ledger.apply_command(Command::Room(PERFORMANCE, Box::new(schedule))).unwrap();
}

impl World {
    /// Tries a purchase with invalid passes, then admits its buyer. Returns `None` if the sequence has no room.
    pub(super) fn wait_for_pass(&mut self, buy: &Command) -> Option<RoomPass> {
        if self.ledger.level < levels::WAITING_ROOMS {
            return None;
        }
        let pass = self.enter_room();
        self.expect_rejection(buy, Some(pass));
        self.admit(pass);
        self.expect_rejection(buy, None);
        self.expect_rejection(buy, Some(RoomPass { room: pass.room + 1, ..pass }));
        Some(pass)
    }

    /// Returns a pass that is not admitted yet, because time advances with every step, even across rollbacks.
    pub(super) fn enter_room(&self) -> RoomPass {
        let room = self.ledger.read(|reader| reader.waiting_room(PERFORMANCE)).unwrap().unwrap().id;
        let place = self.ledger.now_ms;
        RoomPass { room, owner: CustomerKey(place.into()), place }
    }

    pub(super) fn admit(&mut self, RoomPass { room, place, .. }: RoomPass) {
        self.apply(Command::Room(PERFORMANCE, Box::new(RoomCommand::Advance { room, threshold: place + 1 })));
    }

    /// Accepts any reason for the rejection, because the ledger checks the seats and the sale before the pass.
    fn expect_rejection(&mut self, buy: &Command, pass: Option<RoomPass>) {
        let result = self.try_apply(buy.clone().with_pass(pass));
        if result.is_ok() {
            self.report(Invariant::WebSaleNeedsPass, format!("{pass:?}"));
        }
        self.reached.extend((result == Err(Refusal::PassRequired)).then_some("PassRequired"));
    }
}
