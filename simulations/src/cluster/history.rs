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
pub(crate) type OwnerId = u128;

/// A seat's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SeatState {
    /// Available for sale.
    Free,
    /// Held by the given owner.
    Held(OwnerId),
    /// Sold to the given owner.
    Booked(OwnerId),
}

/// An operation requested on a seat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SeatAction {
    /// Hold the seat for the given owner.
    Hold(OwnerId),
    /// Book the seat that the given owner holds.
    Book(OwnerId),
    /// Release the given owner's hold.
    Release(OwnerId),
    /// Cancel the given owner's booking.
    Cancel(OwnerId),
    /// Read the seat's state.
    Look,
}

/// The response to an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The operation succeeded.
    Done,
    /// The operation is not possible in the seat's state.
    Refused,
    /// The state returned by a read.
    Seen(SeatState),
}

/// One operation of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Operation {
    /// Logical start time. Times are unique and increasing.
    pub begun: u64,
    /// Logical time and content of the response, or `None` if there was no response.
    pub answered: Option<(u64, Reply)>,
    /// The requested operation.
    pub wish: SeatAction,
}

impl SeatAction {
    /// Returns the seat's next state, or `None` if `reply` is impossible in this state. A `reply` of `None`
    /// matches any outcome.
    fn next_state(self, seat: SeatState, reply: Option<Reply>) -> Option<SeatState> {
        let after = match (self, seat) {
            (Self::Hold(claim), SeatState::Free) => Some(SeatState::Held(claim)),
            (Self::Book(claim), SeatState::Held(held)) if claim == held => Some(SeatState::Booked(claim)),
            (Self::Release(claim), SeatState::Held(held)) if claim == held => Some(SeatState::Free),
            (Self::Cancel(claim), SeatState::Booked(sold)) if claim == sold => Some(SeatState::Free),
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
pub(crate) fn is_linearizable(operations: &[Operation]) -> bool {
    let mut operations = operations.to_vec();
    // An unanswered read does not constrain the history.
    operations.retain(|operation| operation.answered.is_some() || operation.wish != SeatAction::Look);
    operations.sort_by_key(|operation| operation.begun);
    let search = LinearizationSearch { operations: &operations };
    let mut tried = BTreeSet::new();
    let mut stack = vec![(OperationSet::new(operations.len()), SeatState::Free)];
    while let Some((done, seat)) = stack.pop() {
        if search.is_complete(&done) {
            return true;
        }
        if !tried.insert((done.clone(), seat)) {
            continue;
        }
        search.push_next_steps(&done, seat, &mut stack);
    }
    false
}

struct LinearizationSearch<'o> {
    operations: &'o [Operation],
}

impl LinearizationSearch<'_> {
    /// Returns whether every operation with a response has been linearized.
    fn is_complete(&self, done: &OperationSet) -> bool {
        let mut operations = self.operations.iter().enumerate();
        operations.all(|(at, operation)| operation.answered.is_none() || done.contains(at))
    }

    /// Pushes the possible next steps: operations that started before the earliest outstanding response. If
    /// one of them changes nothing and matches its response, it is linearized immediately and the
    /// alternatives are dropped.
    fn push_next_steps(
        &self,
        done: &OperationSet,
        seat: SeatState,
        stack: &mut Vec<(OperationSet, SeatState)>,
    ) {
        let waiting = || self.operations.iter().enumerate().filter(|(at, _)| !done.contains(*at));
        let first_answer = waiting().filter_map(|(_, operation)| Some(operation.answered?.0)).min();
        let before = stack.len();
        for (at, operation) in waiting() {
            if first_answer.is_some_and(|answer| operation.begun > answer) {
                break;
            }
            let reply = operation.answered.map(|(_, reply)| reply);
            match operation.wish.next_state(seat, reply) {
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
struct OperationSet(Vec<u64>);

impl OperationSet {
    fn new(count: usize) -> Self {
        Self(vec![0; count.div_ceil(64)])
    }

    fn contains(&self, at: usize) -> bool {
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

    const ANN: OwnerId = 1;
    const BOB: OwnerId = 2;

    fn with_reply(begun: u64, answered: u64, wish: SeatAction, reply: Reply) -> Operation {
        Operation { begun, answered: Some((answered, reply)), wish }
    }

    fn without_reply(begun: u64, wish: SeatAction) -> Operation {
        Operation { begun, answered: None, wish }
    }

    fn successful_operation(begun: u64, end: u64, wish: SeatAction) -> Operation {
        with_reply(begun, end, wish, Reply::Done)
    }

    fn read_operation(begun: u64, end: u64, seat: SeatState) -> Operation {
        with_reply(begun, end, SeatAction::Look, Reply::Seen(seat))
    }

    #[test]
    fn sequential_history_is_linearizable() {
        assert!(is_linearizable(&[]));
        assert!(is_linearizable(&[
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            with_reply(2, 3, SeatAction::Hold(BOB), Reply::Refused),
            successful_operation(4, 5, SeatAction::Book(ANN)),
            read_operation(6, 7, SeatState::Booked(ANN)),
            successful_operation(8, 9, SeatAction::Cancel(ANN)),
            successful_operation(10, 11, SeatAction::Hold(BOB)),
            successful_operation(12, 13, SeatAction::Release(BOB)),
            read_operation(14, 15, SeatState::Free),
        ]));
    }

    #[test]
    fn overlapping_operations_may_take_effect_in_any_order() {
        let hold = successful_operation(0, 10, SeatAction::Hold(ANN));
        assert!(is_linearizable(&[
            hold,
            read_operation(1, 2, SeatState::Free),
            read_operation(3, 4, SeatState::Held(ANN))
        ]));
        assert!(is_linearizable(&[hold, with_reply(1, 5, SeatAction::Hold(BOB), Reply::Refused)]));
    }

    #[test]
    fn two_owners_of_one_seat_are_rejected() {
        assert!(!is_linearizable(&[
            successful_operation(0, 10, SeatAction::Hold(ANN)),
            successful_operation(1, 9, SeatAction::Hold(BOB))
        ]));
        assert!(!is_linearizable(&[
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            successful_operation(2, 3, SeatAction::Book(ANN)),
            successful_operation(4, 5, SeatAction::Hold(BOB)),
        ]));
    }

    #[test]
    fn losing_an_acknowledged_sale_is_rejected() {
        let sale = [
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            successful_operation(2, 3, SeatAction::Book(ANN)),
        ];
        assert!(!is_linearizable(&[&sale[..], &[read_operation(4, 5, SeatState::Free)]].concat()));
        assert!(!is_linearizable(&[&sale[..], &[read_operation(4, 5, SeatState::Held(ANN))]].concat()));
        assert!(!is_linearizable(
            &[&sale[..], &[successful_operation(4, 5, SeatAction::Hold(BOB))]].concat()
        ));
    }

    #[test]
    fn stale_read_is_rejected() {
        assert!(!is_linearizable(&[
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            read_operation(2, 3, SeatState::Free)
        ]));
        // Once one read has seen the hold, every later read must see it too.
        assert!(!is_linearizable(&[
            successful_operation(0, 10, SeatAction::Hold(ANN)),
            read_operation(1, 2, SeatState::Held(ANN)),
            read_operation(3, 4, SeatState::Free),
        ]));
    }

    #[test]
    fn unjustified_refusal_is_rejected() {
        assert!(!is_linearizable(&[with_reply(0, 1, SeatAction::Hold(ANN), Reply::Refused)]));
        assert!(!is_linearizable(&[
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            with_reply(2, 3, SeatAction::Book(ANN), Reply::Refused),
        ]));
    }

    #[test]
    fn booking_without_a_hold_is_rejected() {
        assert!(!is_linearizable(&[successful_operation(0, 1, SeatAction::Book(ANN))]));
        assert!(!is_linearizable(&[
            successful_operation(0, 1, SeatAction::Hold(ANN)),
            successful_operation(2, 3, SeatAction::Book(BOB))
        ]));
    }

    #[test]
    fn unanswered_operation_may_take_effect_only_after_its_start() {
        let hold = without_reply(2, SeatAction::Hold(ANN));
        assert!(is_linearizable(&[hold, read_operation(4, 5, SeatState::Free)]));
        assert!(is_linearizable(&[hold, read_operation(4, 5, SeatState::Held(ANN))]));
        assert!(is_linearizable(&[
            hold,
            read_operation(4, 5, SeatState::Free),
            read_operation(6, 7, SeatState::Held(ANN))
        ]));
        assert!(!is_linearizable(&[hold, read_operation(0, 1, SeatState::Held(ANN))]));
        assert!(!is_linearizable(&[
            hold,
            read_operation(4, 5, SeatState::Held(ANN)),
            read_operation(6, 7, SeatState::Free)
        ]));
    }

    #[test]
    fn many_concurrent_operations_are_checked_quickly() {
        let mut history: Vec<Operation> = (0..60)
            .map(|at| with_reply(at, 1_000 + at, SeatAction::Hold(at.into()), Reply::Refused))
            .collect();
        history.push(successful_operation(60, 1_100, SeatAction::Hold(60)));
        assert!(is_linearizable(&history));
        history.pop();
        assert!(!is_linearizable(&history));
    }
}
