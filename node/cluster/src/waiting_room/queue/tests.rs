use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::{Admissions, RoomSettings, WaitingRoom};

use super::*;

const PERFORMANCE: PerformanceId = PerformanceId(7);
const OPENS_MS: u64 = 1_800_000_000_000;

/// A scheduled room with one node, which is also the leader.
struct TestRoom {
    key: QueueKey,
    room: WaitingRoom,
    sample: RollingSample,
    now_ms: u64,
}

impl TestRoom {
    fn new(admissions_per_minute: u32) -> Self {
        let room = WaitingRoom {
            id: 1,
            performances: vec![PERFORMANCE],
            settings: RoomSettings {
                admissions_per_minute: Some(admissions_per_minute),
                require_account: false,
            },
            seed: Secret(42),
            is_drawn: false,
            is_paused: false,
            message: String::new(),
            admissions: Admissions::default(),
        };
        Self {
            key: QueueKey::derive(&[1; 32]),
            room,
            sample: RollingSample::default(),
            now_ms: OPENS_MS - 5_000,
        }
    }

    fn status(&mut self) -> RoomStatus {
        let seed = self.room.is_drawn.then_some(self.room.seed.0);
        let waiting =
            self.sample.collect(seed, self.room.admissions.threshold, NODE_SAMPLE_PERIOD_MS, self.now_ms);
        let sale =
            Sale { state: SaleState::Selling, opens_at_ms: OPENS_MS, free_seats: 50_000, held_seats: 0 };
        RoomStatus::new(RoomMode::Scheduled, &self.room, sale, &waiting)
    }

    /// Lets the owners join, one millisecond apart.
    fn join(&mut self, owners: std::ops::Range<u128>) -> Vec<Token> {
        let status = self.status();
        let mut tokens = Vec::new();
        for owner in owners {
            self.now_ms += 1;
            let token = self.key.join(&status, &self.sample, PERFORMANCE, CustomerKey(owner), self.now_ms);
            self.key.answer(&status, &mut self.sample, PERFORMANCE, token, self.now_ms).unwrap();
            tokens.push(token);
        }
        tokens
    }

    fn poll(&mut self, token: Token) -> Result<QueueAnswer, QueueError> {
        let status = self.status();
        self.key.answer(&status, &mut self.sample, PERFORMANCE, token, self.now_ms)
    }

    /// Runs a controller, and returns how many of the tokens are then admitted.
    fn run(&mut self, seconds: u64, pressure: Pressure, tokens: &[Token]) -> usize {
        let mut controller = Controller::new(self.now_ms);
        for _second in 0..seconds {
            self.now_ms += 1_000;
            if let Some(threshold) = controller.next_threshold(&self.status(), pressure, self.now_ms) {
                self.room.admissions.advance(threshold, self.now_ms);
            }
        }
        tokens.iter().filter(|token| token.place(Some(42)).unwrap() < self.room.admissions.threshold).count()
    }

    fn draw(&mut self) {
        (self.room.is_drawn, self.now_ms) = (true, self.now_ms.max(OPENS_MS + 3_000));
    }
}

#[test]
fn forged_foreign_and_expired_tokens_are_rejected() {
    let mut test = TestRoom::new(60);
    let token = test.join(0..1)[0];
    let text = test.key.sign_token(&token);
    assert_eq!(test.key.verify_token(&text), Some(token));
    assert_eq!(QueueKey::derive(&[2; 32]).verify_token(&text), None);
    assert_eq!(test.key.verify_pass(&text), None);
    for index in 0..text.len() {
        let mut forged = text.clone();
        forged.replace_range(index..=index, if text[index..].starts_with('A') { "B" } else { "A" });
        assert_eq!(test.key.verify_token(&forged), None, "character {index}");
    }
    assert_eq!(test.poll(Token { room: 2, ..token }), Err(QueueError::OtherRoom));

    test.draw();
    test.run(1, Pressure::default(), &[]);
    assert!(test.poll(token).unwrap().pass.is_some());
    for _heartbeat in 0..64 {
        test.now_ms += 10_000;
        test.room.admissions.advance(0, test.now_ms);
    }
    assert_eq!(test.poll(token), Err(QueueError::Expired));
}

#[test]
fn a_short_queue_has_exact_positions_with_the_draw_before_later_arrivals() {
    let mut test = TestRoom::new(60);
    let early = test.join(0..20);
    assert_eq!(test.join(3..4), early[3..4], "an owner has one place");
    test.draw();
    let late = test.join(20..23);
    let status = test.status();
    let elsewhere = &mut RollingSample::default();
    let second = test.key.join(&status, elsewhere, PERFORMANCE, CustomerKey(3), test.now_ms);
    let answer = test.key.answer(&status, elsewhere, PERFORMANCE, second, test.now_ms);
    assert_eq!(answer, test.poll(early[3]), "also at another node, after the draw");
    let mut positions: Vec<_> = early.iter().map(|token| test.poll(*token).unwrap().position).collect();
    assert!(!positions.is_sorted());
    positions.sort_unstable();
    positions.extend(late.iter().map(|token| test.poll(*token).unwrap().position));
    assert_eq!(positions, Vec::from_iter(1..=23));
    assert_eq!(test.run(10, Pressure::default(), &early), 10);
}

#[test]
fn a_long_queue_is_admitted_at_the_ceiling_and_slower_under_pressure() {
    let gateway = Pressure { gateway_backlog_ms: 5_000, gateway_per_second: 25, is_overloaded: false };
    for (is_draw, pressure, expected) in
        [(true, Pressure::default(), 2_000), (false, Pressure::default(), 2_000), (true, gateway, 500)]
    {
        let mut test = TestRoom::new(6_000);
        if !is_draw {
            test.draw();
        }
        let tokens = test.join(0..4_000);
        test.draw();
        assert!(test.status().waiting.abs_diff(4_000) < 800);
        let admitted = test.run(20, pressure, &tokens);
        assert!(admitted.abs_diff(expected) < expected / 4, "{admitted} admitted, expected {expected}");
    }
}
