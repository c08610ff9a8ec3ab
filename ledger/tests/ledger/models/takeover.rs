//! Model of a forced takeover of a two-seat venue from a box office that keeps selling. See
//! [`marquee_ledger::operations::migration`].
//!
//! Two nodes have copies of the box office's ledger, each arbitrarily stale. The directory chooses one copy
//! and may later choose the other. The cutover may happen at any time. The box office may learn of it at any
//! time, or never.

use std::collections::BTreeSet;

use stateright::{Model, Property};

use super::{check_model, violates};

const SEATS: u8 = 2;
/// Number of epochs that the directory issues.
const EPOCHS: u8 = 3;
/// Maximum number of `Keep` verdicts per order.
const MAX_KEEP_VERDICTS: u8 = 2;

/// A deliberate protocol bug that the checker must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum InjectedBug {
    None,
    /// The cutover uses a copy that the directory has not recorded.
    BaseNotWritten,
    /// The directory records a second copy for an epoch without fencing off the first.
    NotShutOut,
    /// The box office records no conflicts.
    ListsNothing,
    /// The box office deletes its rows while conflicts are open.
    ForgetsEarly,
    /// The new owner does not remember that it rejected an order.
    RefusalForgotten,
    /// An order with a `Keep` verdict can also be refunded.
    JudgedTwice,
}

/// The conflict state of an order sold by the box office.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum ConflictState {
    /// No conflict is recorded for the order.
    Unlisted,
    Open {
        verdicts: u8,
    },
    Keep {
        verdicts: u8,
    },
    Refunded,
    Kept,
}

/// The state of a seat at the new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Seat {
    Free,
    /// Booked by the box office's order.
    Old,
    /// Booked by an order placed at the new owner.
    New,
}

/// The migration stage at the new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum NewOwnerStage {
    Nothing,
    /// A copy of the box office's ledger has arrived for the takeover at this epoch.
    Arriving {
        epoch: u8,
        copy: u8,
    },
    ShutOut {
        epoch: u8,
    },
    Owned {
        epoch: u8,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct ModelState {
    /// Seats sold by the box office, one bit per seat.
    sold: u8,
    /// All values of `sold` that a stale copy may have.
    copies: BTreeSet<u8>,
    yielded: bool,
    forgotten: bool,
    late: [ConflictState; SEATS as usize],
    /// Target epoch of the takeover.
    epoch: u8,
    /// Whether the directory has recorded the takeover as complete.
    is_over: bool,
    /// The copy that the directory recorded for this epoch.
    base: Option<u8>,
    there: NewOwnerStage,
    seats: [Seat; SEATS as usize],
    /// Adoptions that the new owner rejected, as seat and verdict number.
    refused: BTreeSet<(u8, u8)>,
    /// Adoptions that were requested, as seat and verdict number.
    asked: BTreeSet<(u8, u8)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Action {
    /// The box office sells a seat.
    SellHere {
        seat: u8,
    },
    /// The new owner sells a seat.
    SellThere {
        seat: u8,
    },
    /// The new owner cancels one of its own sales.
    CancelThere {
        seat: u8,
    },
    /// The directory records which copy of the ledger the takeover at the current epoch starts from.
    SetBase {
        copy: u8,
    },
    /// A coordinator delivers a copy.
    Arrive {
        epoch: u8,
        copy: u8,
    },
    Settle {
        epoch: u8,
        copy: u8,
    },
    ShutOut {
        epoch: u8,
    },
    SeizeAgain,
    Finish,
    Yield,
    Judge {
        seat: u8,
        keep: bool,
    },
    /// The new owner receives an adoption request, possibly a duplicate.
    Adopt {
        seat: u8,
        verdict: u8,
    },
    Withdraw {
        seat: u8,
    },
    CloseKept {
        seat: u8,
    },
    Forget,
}

struct TakeoverModel(InjectedBug);

impl Model for TakeoverModel {
    type State = ModelState;
    type Action = Action;

    fn init_states(&self) -> Vec<ModelState> {
        vec![ModelState {
            sold: 0,
            copies: BTreeSet::from([0]),
            yielded: false,
            forgotten: false,
            late: [ConflictState::Unlisted; SEATS as usize],
            epoch: 1,
            is_over: false,
            base: None,
            there: NewOwnerStage::Nothing,
            seats: [Seat::Free; SEATS as usize],
            refused: BTreeSet::new(),
            asked: BTreeSet::new(),
        }]
    }

    fn actions(&self, world: &ModelState, actions: &mut Vec<Action>) {
        for seat in 0..SEATS {
            actions.extend([
                Action::SellHere { seat },
                Action::SellThere { seat },
                Action::CancelThere { seat },
            ]);
            actions.extend([true, false].map(|keep| Action::Judge { seat, keep }));
            actions.extend([Action::Withdraw { seat }, Action::CloseKept { seat }]);
            actions.extend((1..=MAX_KEEP_VERDICTS).map(|verdict| Action::Adopt { seat, verdict }));
        }
        for copy in world.copies.iter().copied() {
            actions.push(Action::SetBase { copy });
            for epoch in 1..=world.epoch {
                actions.extend([Action::Arrive { epoch, copy }, Action::Settle { epoch, copy }]);
            }
        }
        actions.extend((1..=world.epoch).map(|epoch| Action::ShutOut { epoch }));
        actions.extend([Action::SeizeAgain, Action::Finish, Action::Yield, Action::Forget]);
    }

    fn next_state(&self, world: &ModelState, action: Action) -> Option<ModelState> {
        let mut next = world.clone();
        match action {
            Action::SellHere { seat } => {
                let is_free = world.sold & (1 << seat) == 0;
                if world.yielded || !is_free {
                    return None;
                }
                next.sold |= 1 << seat;
                next.copies.insert(next.sold);
            }
            Action::SellThere { seat } => next.sell_at_new_owner(seat)?,
            Action::CancelThere { seat } => next.cancel_at_new_owner(seat)?,
            Action::SetBase { copy } => {
                if world.is_over || world.base.is_some() && self.0 != InjectedBug::NotShutOut {
                    return None;
                }
                next.base = Some(copy);
            }
            Action::Arrive { epoch, copy } => self.receive_copy(&mut next, epoch, copy)?,
            Action::Settle { epoch, copy } => next.cut_over(epoch, copy)?,
            Action::ShutOut { epoch } => next.fence_epoch(epoch)?,
            Action::SeizeAgain => {
                let is_shut_out = world.there == NewOwnerStage::ShutOut { epoch: world.epoch };
                if world.is_over || !is_shut_out || world.epoch == EPOCHS {
                    return None;
                }
                next.epoch = world.epoch + 1;
                next.base = None;
            }
            Action::Finish => {
                if world.is_over || world.there != (NewOwnerStage::Owned { epoch: world.epoch }) {
                    return None;
                }
                next.is_over = true;
            }
            Action::Yield => self.yield_venue(&mut next)?,
            Action::Judge { seat, keep } => self.record_verdict(&mut next, seat, keep)?,
            Action::Adopt { seat, verdict } => self.adopt_order(&mut next, seat, verdict)?,
            Action::Withdraw { seat } => {
                let ConflictState::Keep { verdicts } = world.late[usize::from(seat)] else { return None };
                if !world.refused.contains(&(seat, verdicts)) {
                    return None;
                }
                next.late[usize::from(seat)] = ConflictState::Open { verdicts };
            }
            Action::CloseKept { seat } => {
                let ConflictState::Keep { .. } = world.late[usize::from(seat)] else { return None };
                if world.seats[usize::from(seat)] != Seat::Old {
                    return None;
                }
                next.late[usize::from(seat)] = ConflictState::Kept;
            }
            Action::Forget => {
                let is_open = |late: &ConflictState| {
                    matches!(late, ConflictState::Open { .. } | ConflictState::Keep { .. })
                };
                let may = !world.late.iter().any(is_open) || self.0 == InjectedBug::ForgetsEarly;
                if !world.yielded || world.forgotten || !may {
                    return None;
                }
                next.forgotten = true;
            }
        }
        (next != *world).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(
                "the cutover uses the copy that the directory recorded",
                |_, world: &ModelState| {
                    !matches!(world.there, NewOwnerStage::Owned { .. }) || world.base.is_some()
                },
            ),
            Property::always("no sale is silently lost", |_, world: &ModelState| {
                (0..SEATS).all(|seat| !world.is_sale_lost(seat))
            }),
            Property::always("no order is kept and refunded", |_, world: &ModelState| {
                (0..SEATS).all(|seat| {
                    let is_refunded = world.late[usize::from(seat)] == ConflictState::Refunded;
                    !is_refunded || world.seats[usize::from(seat)] != Seat::Old
                })
            }),
            Property::sometimes("an order is kept after an earlier rejection", |_, world: &ModelState| {
                world.forgotten && world.late.contains(&ConflictState::Kept) && !world.refused.is_empty()
            }),
            Property::sometimes("all conflicts are resolved at the last epoch", |_, world: &ModelState| {
                world.forgotten
                    && world.epoch == EPOCHS
                    && world.late == [ConflictState::Refunded, ConflictState::Kept]
            }),
        ]
    }
}

impl ModelState {
    fn sell_at_new_owner(&mut self, seat: u8) -> Option<()> {
        let seat = &mut self.seats[usize::from(seat)];
        if !matches!(self.there, NewOwnerStage::Owned { .. }) || *seat != Seat::Free {
            return None;
        }
        *seat = Seat::New;
        Some(())
    }

    fn cancel_at_new_owner(&mut self, seat: u8) -> Option<()> {
        let seat = &mut self.seats[usize::from(seat)];
        if *seat != Seat::New {
            return None;
        }
        *seat = Seat::Free;
        Some(())
    }

    fn cut_over(&mut self, epoch: u8, copy: u8) -> Option<()> {
        if self.there != (NewOwnerStage::Arriving { epoch, copy }) {
            return None;
        }
        self.there = NewOwnerStage::Owned { epoch };
        for seat in 0..SEATS {
            let is_sold = copy & (1 << seat) != 0;
            self.seats[usize::from(seat)] = if is_sold { Seat::Old } else { Seat::Free };
        }
        Some(())
    }

    fn fence_epoch(&mut self, epoch: u8) -> Option<()> {
        match self.there {
            NewOwnerStage::Owned { .. } => return None,
            NewOwnerStage::Arriving { epoch: at, .. } | NewOwnerStage::ShutOut { epoch: at }
                if at > epoch =>
            {
                return None;
            }
            NewOwnerStage::Nothing | NewOwnerStage::Arriving { .. } | NewOwnerStage::ShutOut { .. } => {}
        }
        self.there = NewOwnerStage::ShutOut { epoch };
        Some(())
    }

    /// Returns whether a sale by the box office was lost: the new owner does not have the order, and it is
    /// neither an open conflict nor refunded.
    fn is_sale_lost(&self, seat: u8) -> bool {
        let is_sold = self.sold & (1 << seat) != 0;
        let at = usize::from(seat);
        if !is_sold || !self.yielded || self.seats[at] == Seat::Old {
            return false;
        }
        match self.late[at] {
            ConflictState::Refunded => false,
            ConflictState::Open { .. } | ConflictState::Keep { .. } => self.forgotten,
            ConflictState::Unlisted | ConflictState::Kept => true,
        }
    }
}

impl TakeoverModel {
    fn receive_copy(&self, next: &mut ModelState, epoch: u8, copy: u8) -> Option<()> {
        // A coordinator sends only the copy that the directory recorded for its own epoch.
        let is_written = epoch == next.epoch && next.base == Some(copy);
        if !is_written && self.0 != InjectedBug::BaseNotWritten {
            return None;
        }
        match next.there {
            NewOwnerStage::Nothing => {}
            NewOwnerStage::ShutOut { epoch: at } if at < epoch => {}
            NewOwnerStage::Arriving { .. } | NewOwnerStage::ShutOut { .. } | NewOwnerStage::Owned { .. } => {
                return None;
            }
        }
        next.there = NewOwnerStage::Arriving { epoch, copy };
        Some(())
    }

    fn yield_venue(&self, next: &mut ModelState) -> Option<()> {
        if !next.is_over || next.yielded {
            return None;
        }
        let base = next.base.unwrap_or_default();
        next.yielded = true;
        for seat in 0..SEATS {
            let is_late = next.sold & !base & (1 << seat) != 0;
            if is_late && self.0 != InjectedBug::ListsNothing {
                next.late[usize::from(seat)] = ConflictState::Open { verdicts: 0 };
            }
        }
        Some(())
    }

    fn record_verdict(&self, next: &mut ModelState, seat: u8, keep: bool) -> Option<()> {
        let late = &mut next.late[usize::from(seat)];
        *late = match (*late, keep) {
            (ConflictState::Open { verdicts }, true) if verdicts < MAX_KEEP_VERDICTS => {
                ConflictState::Keep { verdicts: verdicts + 1 }
            }
            (ConflictState::Open { .. }, false) => ConflictState::Refunded,
            (ConflictState::Keep { .. }, false) if self.0 == InjectedBug::JudgedTwice => {
                ConflictState::Refunded
            }
            (
                ConflictState::Open { .. }
                | ConflictState::Keep { .. }
                | ConflictState::Unlisted
                | ConflictState::Refunded
                | ConflictState::Kept,
                _,
            ) => {
                return None;
            }
        };
        Some(())
    }

    fn adopt_order(&self, next: &mut ModelState, seat: u8, verdict: u8) -> Option<()> {
        // Once sent, the request may be delivered again at any time.
        let is_asked = next.late[usize::from(seat)] == ConflictState::Keep { verdicts: verdict };
        if !is_asked && !next.asked.contains(&(seat, verdict)) {
            return None;
        }
        next.asked.insert((seat, verdict));
        let is_refused = next.refused.contains(&(seat, verdict)) && self.0 != InjectedBug::RefusalForgotten;
        match next.seats[usize::from(seat)] {
            Seat::Old => {}
            Seat::Free if !is_refused => next.seats[usize::from(seat)] = Seat::Old,
            Seat::Free => {}
            Seat::New => _ = next.refused.insert((seat, verdict)),
        }
        Some(())
    }
}

#[test]
fn takeover_never_loses_a_sale() {
    let (states, wrong) = check_model(TakeoverModel(InjectedBug::None));
    assert_eq!(wrong, Vec::<&str>::new());
    assert!(states > 4_000, "only {states} states were explored");
}

#[test]
fn every_injected_flaw_is_detected() {
    const LOST: &str = "no sale is silently lost";
    const BOTH: &str = "no order is kept and refunded";
    for (flaw, what) in [
        (InjectedBug::BaseNotWritten, "the cutover uses the copy that the directory recorded"),
        (InjectedBug::NotShutOut, LOST),
        (InjectedBug::ListsNothing, LOST),
        (InjectedBug::ForgetsEarly, LOST),
        (InjectedBug::RefusalForgotten, BOTH),
        (InjectedBug::JudgedTwice, BOTH),
    ] {
        assert!(violates(TakeoverModel(flaw), what), "{flaw:?} does not violate {what:?}");
    }
}
