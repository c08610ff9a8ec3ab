//! Waiting room tokens and passes. The input is verified as both, and also supplies fields that are signed with a
//! test key.

use marquee_cluster::waiting_room::queue::{DRAW_END, QueueKey, Token};
use marquee_ledger::PerformanceId;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::RoomPass;

use crate::{NOW_MS, numbers};

const KEY: [u8; 32] = [7; 32];

pub(crate) fn run(input: &[u8]) -> bool {
    let key = QueueKey::from_bytes(KEY);
    check_round_trip(&key, numbers(input));

    let text = String::from_utf8_lossy(input);
    let unverified = Token::parse_unverified(&text);
    let token = key.verify_token(&text);
    let pass = key.verify_pass(&text);
    if let Some(token) = &token {
        assert_eq!(unverified, Some(*token));
        assert_eq!(key.sign_token(token), text);
    }
    if let Some(pass) = &pass {
        assert_eq!(key.sign_pass(pass), text);
    }
    token.is_some() || pass.is_some()
}

fn check_round_trip(key: &QueueKey, [room, performance, owner, joined_ms]: [u128; 4]) {
    let token = key.token(room, PerformanceId(performance), CustomerKey(owner), joined_ms as u64);
    let signed = key.sign_token(&token);
    assert_eq!((key.verify_token(&signed), key.verify_pass(&signed)), (Some(token), None));

    let place = token.place(Some(room)).unwrap();
    assert_eq!(place < DRAW_END, token.joined_ms == 0, "the draw must precede all later arrivals");
    let pass = RoomPass { room, owner: token.owner, place };
    let signed = key.sign_pass(&pass);
    assert_eq!((key.verify_token(&signed), key.verify_pass(&signed)), (None, Some(pass)));
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let key = QueueKey::from_bytes(KEY);
    let token = key.token(1, PerformanceId(2), CustomerKey(3), NOW_MS);
    let pass = RoomPass { room: 1, owner: token.owner, place: DRAW_END };
    vec![key.sign_token(&token).into_bytes(), key.sign_pass(&pass).into_bytes()]
}
