//! Model of an owner that allots a block of two seats to one of two receivers and later reclaims it.
//!
//! The owner commits `Allot` and stops selling the seats. The receiver commits `Accept` before it sells. To
//! return the block, the receiver first commits `Relinquish` with its sales, and then the owner commits
//! `Reclaim`. Each step carries the allotment's epoch, which is never reused. A receiver may also relinquish
//! a block that it never accepted, after which it will not accept it. A timeout or a suspected failure never
//! triggers a reclaim.

use std::collections::BTreeSet;

use stateright::{Model, Property};

use super::{check_model, violates};

const RECEIVERS: u8 = 2;
const SEATS: u8 = 2;

/// A deliberate protocol bug that the checker must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum InjectedBug {
    None,
    /// The owner reclaims a block that it believes lost, without a `Relinquish`.
    ReclaimsUnasked,
    /// A receiver does not persist its acceptance, so it accepts a duplicate message again.
    AcceptsAgain,
    /// The owner mistakes the return of an earlier allotment for that of the current one.
    AnyEpoch,
    /// The receiver's sales are lost when the block is reclaimed.
    SalesForgotten,
    /// The owner keeps selling allotted seats.
    SellsAllotted,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum AcceptanceState {
    /// The receiver has no record for this epoch.
    Nothing,
    Accepted,
    Relinquished,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Receiver {
    epoch: u8,
    held: AcceptanceState,
    sold: u8,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Message {
    Allotted { to: u8, epoch: u8, sold: u8 },
    Recalled { to: u8, epoch: u8 },
    Relinquished { epoch: u8, sold: u8 },
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct ModelState {
    /// The epoch of the last allotment.
    epoch: u8,
    /// The receiver that currently has the block, or `None` if the owner has it.
    allotted_to: Option<u8>,
    sold: u8,
    receivers: [Receiver; RECEIVERS as usize],
    sent: BTreeSet<Message>,
    confirmed: u8,
    sold_twice: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Action {
    SellHere {
        seat: u8,
    },
    SellThere {
        by: u8,
        seat: u8,
    },
    Allot {
        to: u8,
    },
    Recall,
    Accept {
        by: u8,
        epoch: u8,
        sold: u8,
    },
    /// The receiver returns the block, voluntarily or after a recall.
    Relinquish {
        by: u8,
        epoch: u8,
    },
    Reclaim {
        epoch: u8,
        sold: u8,
    },
}

struct AllotmentModel {
    flaw: InjectedBug,
    epochs_max: u8,
}

impl Model for AllotmentModel {
    type State = ModelState;
    type Action = Action;

    fn init_states(&self) -> Vec<ModelState> {
        let nothing = Receiver { epoch: 0, held: AcceptanceState::Nothing, sold: 0 };
        vec![ModelState {
            epoch: 0,
            allotted_to: None,
            sold: 0,
            receivers: [nothing; RECEIVERS as usize],
            sent: BTreeSet::new(),
            confirmed: 0,
            sold_twice: false,
        }]
    }

    fn actions(&self, world: &ModelState, actions: &mut Vec<Action>) {
        for seat in 0..SEATS {
            actions.push(Action::SellHere { seat });
            actions.extend((0..RECEIVERS).map(|by| Action::SellThere { by, seat }));
        }
        if world.epoch < self.epochs_max {
            actions.extend((0..RECEIVERS).map(|to| Action::Allot { to }));
        }
        actions.push(Action::Recall);
        for by in 0..RECEIVERS {
            let epoch = world.receivers[by as usize].epoch;
            actions.push(Action::Relinquish { by, epoch });
        }
        for message in &world.sent {
            match *message {
                Message::Allotted { to, epoch, sold } => actions.push(Action::Accept { by: to, epoch, sold }),
                Message::Recalled { to, epoch } => actions.push(Action::Relinquish { by: to, epoch }),
                Message::Relinquished { epoch, sold } => actions.push(Action::Reclaim { epoch, sold }),
            }
        }
        if self.flaw == InjectedBug::ReclaimsUnasked && world.allotted_to.is_some() {
            actions.push(Action::Reclaim { epoch: world.epoch, sold: 0 });
        }
    }

    fn next_state(&self, last: &ModelState, action: Action) -> Option<ModelState> {
        let mut world = last.clone();
        match action {
            Action::SellHere { seat } => {
                let may = world.allotted_to.is_none() || self.flaw == InjectedBug::SellsAllotted;
                if !may || world.sold & (1 << seat) != 0 {
                    return None;
                }
                world.sold |= 1 << seat;
                world.confirm_sale(1 << seat);
            }
            Action::SellThere { by, seat } => {
                let receiver = &mut world.receivers[by as usize];
                if receiver.held != AcceptanceState::Accepted || receiver.sold & (1 << seat) != 0 {
                    return None;
                }
                receiver.sold |= 1 << seat;
                world.confirm_sale(1 << seat);
            }
            Action::Allot { to } => {
                if world.allotted_to.is_some() {
                    return None;
                }
                world.epoch += 1;
                world.allotted_to = Some(to);
                world.sent.insert(Message::Allotted { to, epoch: world.epoch, sold: world.sold });
            }
            Action::Recall => {
                let to = world.allotted_to?;
                world.sent.insert(Message::Recalled { to, epoch: world.epoch });
            }
            Action::Accept { by, epoch, sold } => {
                let receiver = &mut world.receivers[by as usize];
                let is_next = receiver.epoch < epoch;
                let again = self.flaw == InjectedBug::AcceptsAgain && receiver.epoch == epoch;
                if !is_next && !again {
                    return None;
                }
                *receiver = Receiver { epoch, held: AcceptanceState::Accepted, sold };
            }
            Action::Relinquish { by, epoch } => world.relinquish(by, epoch)?,
            Action::Reclaim { epoch, sold } => {
                let is_its = epoch == world.epoch || self.flaw == InjectedBug::AnyEpoch;
                if world.allotted_to.is_none() || !is_its {
                    return None;
                }
                world.allotted_to = None;
                if self.flaw != InjectedBug::SalesForgotten {
                    world.sold |= sold;
                }
            }
        }
        (world != *last).then_some(world)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("at most one group sells", |_, world: &ModelState| {
                let there =
                    world.receivers.iter().filter(|receiver| receiver.held == AcceptanceState::Accepted);
                there.count() + usize::from(world.allotted_to.is_none()) <= 1
            }),
            Property::always("no seat is sold twice", |_, world: &ModelState| !world.sold_twice),
            Property::always("the selling group knows every sale", |_, world: &ModelState| {
                let knows = |sold: u8| sold & world.confirmed == world.confirmed;
                let there =
                    world.receivers.iter().filter(|receiver| receiver.held == AcceptanceState::Accepted);
                (world.allotted_to.is_some() || knows(world.sold))
                    && there.into_iter().all(|receiver| knows(receiver.sold))
            }),
            Property::sometimes(
                "both receivers sell in turn and return the block",
                |_, world: &ModelState| {
                    let gave_back = |by: usize| {
                        world.receivers[by].held == AcceptanceState::Relinquished
                            && world.receivers[by].sold != 0
                    };
                    gave_back(0) && gave_back(1) && world.allotted_to.is_none() && world.sold == 3
                },
            ),
            Property::sometimes("a block that was never accepted is reclaimed", |_, world: &ModelState| {
                let never = world
                    .receivers
                    .iter()
                    .any(|receiver| receiver.held == AcceptanceState::Relinquished && receiver.sold == 0);
                never && world.epoch == 1 && world.allotted_to.is_none() && world.confirmed == 1
            }),
        ]
    }
}

impl ModelState {
    fn confirm_sale(&mut self, seat: u8) {
        self.sold_twice |= self.confirmed & seat != 0;
        self.confirmed |= seat;
    }

    fn relinquish(&mut self, by: u8, epoch: u8) -> Option<()> {
        let receiver = &mut self.receivers[by as usize];
        if epoch == 0 || receiver.epoch > epoch {
            return None;
        }
        if receiver.epoch < epoch {
            // The block was never accepted and now never will be, so nothing was sold.
            if receiver.held == AcceptanceState::Accepted {
                return None;
            }
            *receiver = Receiver { epoch, held: AcceptanceState::Relinquished, sold: 0 };
        }
        receiver.held = AcceptanceState::Relinquished;
        let sold = receiver.sold;
        self.sent.insert(Message::Relinquished { epoch, sold });
        Some(())
    }
}

#[test]
fn at_most_one_group_sells_an_allotted_block() {
    let (states, wrong) = check_model(AllotmentModel { flaw: InjectedBug::None, epochs_max: 3 });
    assert_eq!(wrong, Vec::<&str>::new());
    assert!(states > 1_000, "only {states} states were explored");
}

#[test]
fn every_injected_flaw_is_detected() {
    for (flaw, invariant) in [
        (InjectedBug::ReclaimsUnasked, "at most one group sells"),
        (InjectedBug::AcceptsAgain, "no seat is sold twice"),
        (InjectedBug::AnyEpoch, "at most one group sells"),
        (InjectedBug::SalesForgotten, "the selling group knows every sale"),
        (InjectedBug::SellsAllotted, "no seat is sold twice"),
    ] {
        let is_detected = violates(AllotmentModel { flaw, epochs_max: 3 }, invariant);
        assert!(is_detected, "{flaw:?} does not violate {invariant:?}");
    }
}
