//! Linearizability checker for the history of one seat.
//!
//! Each operation must appear to take effect atomically at some point between its start and its response, in
//! an order that explains all responses (Herlihy and Wing 1990). The search is that of Wing and Gong, with
//! Lowe's memoization of visited configurations: the set of completed operations and the resulting seat
//! state.
//!
//! An operation without a response may have taken effect at any time after its start, or not at all.

use std::collections::BTreeSet;

/// Identifies the owner of a seat by the secret of the request that held it.
pub type Claim = u128;

/// A seat's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Seat {
    /// Available for sale.
    Free,
    /// Held by the given owner.
    Held(Claim),
    /// Sold to the given owner.
    Booked(Claim),
}

/// An operation requested on a seat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wish {
    /// Hold the seat for the given owner.
    Hold(Claim),
    /// Book the seat that the given owner holds.
    Book(Claim),
    /// Release the given owner's hold.
    Release(Claim),
    /// Cancel the given owner's booking.
    Cancel(Claim),
    /// Read the seat's state.
    Look,
}

/// The response to an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The operation succeeded.
    Done,
    /// The operation is not possible in the seat's state.
    Refused,
    /// The state returned by a read.
    Seen(Seat),
}

/// One operation of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    /// Logical start time. Times are unique and increasing.
    pub begun: u64,
    /// Logical time and content of the response, or `None` if there was no response.
    pub answered: Option<(u64, Reply)>,
    /// The requested operation.
    pub wish: Wish,
}

impl Wish {
    /// Returns the seat's next state, or `None` if `reply` is impossible in this state. A `reply` of `None`
    /// matches any outcome.
    fn step(self, seat: Seat, reply: Option<Reply>) -> Option<Seat> {
        let after = match (self, seat) {
            (Self::Hold(claim), Seat::Free) => Some(Seat::Held(claim)),
            (Self::Book(claim), Seat::Held(held)) if claim == held => Some(Seat::Booked(claim)),
            (Self::Release(claim), Seat::Held(held)) if claim == held => Some(Seat::Free),
            (Self::Cancel(claim), Seat::Booked(sold)) if claim == sold => Some(Seat::Free),
            (Self::Hold(_) | Self::Book(_) | Self::Release(_) | Self::Cancel(_) | Self::Look, _) => None,
        };
        match reply {
            None => Some(after.unwrap_or(seat)),
            Some(Reply::Done) => after,
            Some(Reply::Refused) => (after.is_none() && self != Self::Look).then_some(seat),
            Some(Reply::Seen(seen)) => (self == Self::Look && seen == seat).then_some(seat),
        }
    }
}

/// Returns whether the operations are linearizable on an initially free seat.
#[must_use]
pub fn is_linearizable(operations: &[Operation]) -> bool {
    let mut operations = operations.to_vec();
    // An unanswered read does not constrain the history.
    operations.retain(|operation| operation.answered.is_some() || operation.wish != Wish::Look);
    operations.sort_by_key(|operation| operation.begun);
    let search = Search { operations: &operations };
    let mut tried = BTreeSet::new();
    let mut stack = vec![(Done::new(operations.len()), Seat::Free)];
    while let Some((done, seat)) = stack.pop() {
        if search.is_over(&done) {
            return true;
        }
        if !tried.insert((done.clone(), seat)) {
            continue;
        }
        search.push_next(&done, seat, &mut stack);
    }
    false
}

struct Search<'o> {
    operations: &'o [Operation],
}

impl Search<'_> {
    /// Returns whether every operation with a response has been linearized.
    fn is_over(&self, done: &Done) -> bool {
        let mut operations = self.operations.iter().enumerate();
        operations.all(|(at, operation)| operation.answered.is_none() || done.has(at))
    }

    /// Pushes the possible next steps: operations that started before the earliest outstanding response. If
    /// one of them changes nothing and matches its response, it is linearized immediately and the
    /// alternatives are dropped.
    fn push_next(&self, done: &Done, seat: Seat, stack: &mut Vec<(Done, Seat)>) {
        let waiting = || self.operations.iter().enumerate().filter(|(at, _)| !done.has(*at));
        let first_answer = waiting().filter_map(|(_, operation)| Some(operation.answered?.0)).min();
        let before = stack.len();
        for (at, operation) in waiting() {
            if first_answer.is_some_and(|answer| operation.begun > answer) {
                break;
            }
            let reply = operation.answered.map(|(_, reply)| reply);
            match operation.wish.step(seat, reply) {
                Some(after) if after != seat => stack.push((done.with(at), after)),
                Some(_same) if reply.is_some() => {
                    stack.truncate(before);
                    stack.push((done.with(at), seat));
                    return;
                }
                Some(_) | None => {}
            }
        }
    }
}

/// Bit set of the operations linearized so far.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Done(Vec<u64>);

impl Done {
    fn new(count: usize) -> Self {
        Self(vec![0; count.div_ceil(64)])
    }

    fn has(&self, at: usize) -> bool {
        self.0[at / 64] & 1 << (at % 64) != 0
    }

    fn with(&self, at: usize) -> Self {
        let mut done = self.clone();
        done.0[at / 64] |= 1 << (at % 64);
        done
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: Claim = 1;
    const BOB: Claim = 2;

    fn answered(begun: u64, answered: u64, wish: Wish, reply: Reply) -> Operation {
        Operation { begun, answered: Some((answered, reply)), wish }
    }

    fn lost(begun: u64, wish: Wish) -> Operation {
        Operation { begun, answered: None, wish }
    }

    fn done(begun: u64, end: u64, wish: Wish) -> Operation {
        answered(begun, end, wish, Reply::Done)
    }

    fn seen(begun: u64, end: u64, seat: Seat) -> Operation {
        answered(begun, end, Wish::Look, Reply::Seen(seat))
    }

    #[test]
    fn sequential_history_is_linearizable() {
        assert!(is_linearizable(&[]));
        assert!(is_linearizable(&[
            done(0, 1, Wish::Hold(ANN)),
            answered(2, 3, Wish::Hold(BOB), Reply::Refused),
            done(4, 5, Wish::Book(ANN)),
            seen(6, 7, Seat::Booked(ANN)),
            done(8, 9, Wish::Cancel(ANN)),
            done(10, 11, Wish::Hold(BOB)),
            done(12, 13, Wish::Release(BOB)),
            seen(14, 15, Seat::Free),
        ]));
    }

    #[test]
    fn overlapping_operations_may_take_effect_in_any_order() {
        let hold = done(0, 10, Wish::Hold(ANN));
        assert!(is_linearizable(&[hold, seen(1, 2, Seat::Free), seen(3, 4, Seat::Held(ANN))]));
        assert!(is_linearizable(&[hold, answered(1, 5, Wish::Hold(BOB), Reply::Refused)]));
    }

    #[test]
    fn two_owners_of_one_seat_are_rejected() {
        assert!(!is_linearizable(&[done(0, 10, Wish::Hold(ANN)), done(1, 9, Wish::Hold(BOB))]));
        assert!(!is_linearizable(&[
            done(0, 1, Wish::Hold(ANN)),
            done(2, 3, Wish::Book(ANN)),
            done(4, 5, Wish::Hold(BOB)),
        ]));
    }

    #[test]
    fn losing_an_acknowledged_sale_is_rejected() {
        let sale = [done(0, 1, Wish::Hold(ANN)), done(2, 3, Wish::Book(ANN))];
        assert!(!is_linearizable(&[&sale[..], &[seen(4, 5, Seat::Free)]].concat()));
        assert!(!is_linearizable(&[&sale[..], &[seen(4, 5, Seat::Held(ANN))]].concat()));
        assert!(!is_linearizable(&[&sale[..], &[done(4, 5, Wish::Hold(BOB))]].concat()));
    }

    #[test]
    fn stale_read_is_rejected() {
        assert!(!is_linearizable(&[done(0, 1, Wish::Hold(ANN)), seen(2, 3, Seat::Free)]));
        // Once one read has seen the hold, every later read must see it too.
        assert!(!is_linearizable(&[
            done(0, 10, Wish::Hold(ANN)),
            seen(1, 2, Seat::Held(ANN)),
            seen(3, 4, Seat::Free),
        ]));
    }

    #[test]
    fn unjustified_refusal_is_rejected() {
        assert!(!is_linearizable(&[answered(0, 1, Wish::Hold(ANN), Reply::Refused)]));
        assert!(!is_linearizable(&[
            done(0, 1, Wish::Hold(ANN)),
            answered(2, 3, Wish::Book(ANN), Reply::Refused),
        ]));
    }

    #[test]
    fn booking_without_a_hold_is_rejected() {
        assert!(!is_linearizable(&[done(0, 1, Wish::Book(ANN))]));
        assert!(!is_linearizable(&[done(0, 1, Wish::Hold(ANN)), done(2, 3, Wish::Book(BOB))]));
    }

    #[test]
    fn unanswered_operation_may_take_effect_only_after_its_start() {
        let hold = lost(2, Wish::Hold(ANN));
        assert!(is_linearizable(&[hold, seen(4, 5, Seat::Free)]));
        assert!(is_linearizable(&[hold, seen(4, 5, Seat::Held(ANN))]));
        assert!(is_linearizable(&[hold, seen(4, 5, Seat::Free), seen(6, 7, Seat::Held(ANN))]));
        assert!(!is_linearizable(&[hold, seen(0, 1, Seat::Held(ANN))]));
        assert!(!is_linearizable(&[hold, seen(4, 5, Seat::Held(ANN)), seen(6, 7, Seat::Free)]));
    }

    #[test]
    fn many_concurrent_operations_are_checked_quickly() {
        let mut history: Vec<Operation> =
            (0..60).map(|at| answered(at, 1_000 + at, Wish::Hold(at.into()), Reply::Refused)).collect();
        history.push(done(60, 1_100, Wish::Hold(60)));
        assert!(is_linearizable(&history));
        history.pop();
        assert!(!is_linearizable(&history));
    }
}
