//! Model of a two-seat venue that migrates between three groups. See [`marquee_ledger::operations::migration`].

use std::collections::BTreeSet;

use stateright::{Model, Property};

use super::{check_model, violates};

const GROUPS: u8 = 3;
const SEATS: u8 = 2;

/// A deliberate protocol bug that the checker must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum InjectedBug {
    None,
    /// The cutover happens without freezing the source.
    NotFrozen,
    /// The destination does not compare its digest with the source's.
    NotCompared,
    /// The source resumes sales without confirmation from the destination.
    StaysUnasked,
    /// The destination does not remember that it discarded a migration.
    ShutsOutForNow,
    /// The epoch of an aborted migration is reused.
    EpochReused,
    /// The source deletes its rows before the cutover.
    ForgetsEarly,
}

/// The venue's migration stage in one group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Stage {
    Never,
    Owned,
    Copied { attempt: u8 },
    Departed { attempt: u8 },
    Arriving { attempt: u8, copied: bool },
    Gone,
}

/// A group's ledger. `sold` has one bit per seat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Ledger {
    epoch: u8,
    stage: Stage,
    sold: u8,
}

impl Ledger {
    fn sells(self) -> bool {
        matches!(self.stage, Stage::Owned | Stage::Copied { .. })
    }
}

/// A response that was sent at some point. An attempt is identified by its epoch and number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum SentResponse {
    /// The directory's decision to migrate the venue from one group to another.
    Placed {
        epoch: u8,
        from: u8,
        to: u8,
    },
    Prepared {
        epoch: u8,
        attempt: u8,
    },
    Departed {
        epoch: u8,
        attempt: u8,
    },
    /// The data that a coordinator read from the frozen source.
    Rest {
        epoch: u8,
        attempt: u8,
        sold: u8,
    },
    Settled {
        epoch: u8,
    },
    ShutOut {
        epoch: u8,
    },
    Stayed {
        epoch: u8,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct ModelState {
    ledgers: [Ledger; GROUPS as usize],
    owner: u8,
    epoch: u8,
    moving_to: Option<u8>,
    answered: BTreeSet<SentResponse>,
    /// Seats whose sale was confirmed to a customer.
    confirmed: u8,
    sold_twice: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Action {
    Sell {
        group: u8,
        seat: u8,
    },
    BeginMove {
        to: u8,
    },
    Prepare {
        epoch: u8,
    },
    Await {
        epoch: u8,
        attempt: u8,
    },
    /// Stores data read from the source, which may be stale.
    Arrive {
        epoch: u8,
        attempt: u8,
        sold: u8,
    },
    Depart {
        epoch: u8,
        attempt: u8,
    },
    ReadRest {
        epoch: u8,
        attempt: u8,
    },
    /// Sends the remaining changes. Some may be missing because they were not tracked.
    Settle {
        epoch: u8,
        attempt: u8,
        sold: u8,
        noted: u8,
    },
    Finish {
        epoch: u8,
    },
    Forget {
        epoch: u8,
    },
    Discard {
        epoch: u8,
    },
    Stay {
        epoch: u8,
    },
    Abort {
        epoch: u8,
    },
}

struct MigrationModel {
    flaw: InjectedBug,
    epochs_max: u8,
    attempts_max: u8,
}

impl MigrationModel {
    /// Returns the source and destination of each migration with this epoch.
    fn source_destination_pairs(world: &ModelState, epoch: u8) -> impl Iterator<Item = (u8, u8)> + '_ {
        world.answered.iter().filter_map(move |answered| {
            let SentResponse::Placed { epoch: at, from, to } = *answered else { return None };
            (at == epoch).then_some((from, to))
        })
    }

    fn sources(world: &ModelState, epoch: u8) -> Vec<u8> {
        Self::source_destination_pairs(world, epoch).map(|(from, _to)| from).collect()
    }

    /// Returns the destination group of each migration with this epoch.
    fn destinations(world: &ModelState, epoch: u8) -> Vec<u8> {
        Self::source_destination_pairs(world, epoch).map(|(_from, to)| to).collect()
    }
}

impl Model for MigrationModel {
    type State = ModelState;
    type Action = Action;

    fn init_states(&self) -> Vec<ModelState> {
        let mut ledgers = [Ledger { epoch: 0, stage: Stage::Never, sold: 0 }; GROUPS as usize];
        ledgers[0].stage = Stage::Owned;
        vec![ModelState {
            ledgers,
            owner: 0,
            epoch: 0,
            moving_to: None,
            answered: BTreeSet::new(),
            confirmed: 0,
            sold_twice: false,
        }]
    }

    fn actions(&self, world: &ModelState, actions: &mut Vec<Action>) {
        for group in 0..GROUPS {
            for seat in 0..SEATS {
                actions.push(Action::Sell { group, seat });
            }
            if group != world.owner && world.moving_to.is_none() && world.epoch < self.epochs_max {
                actions.push(Action::BeginMove { to: group });
            }
        }
        for answered in &world.answered {
            match *answered {
                SentResponse::Placed { epoch, .. } => {
                    actions.push(Action::Prepare { epoch });
                    if self.flaw == InjectedBug::StaysUnasked {
                        actions.push(Action::Stay { epoch });
                    }
                    if self.flaw == InjectedBug::ForgetsEarly {
                        actions.push(Action::Forget { epoch });
                    }
                }
                SentResponse::Prepared { epoch, attempt } => {
                    actions.push(Action::Await { epoch, attempt });
                    actions.push(Action::Depart { epoch, attempt });
                    let parts = (0..1 << SEATS).filter(|sold| sold & world.confirmed == *sold);
                    actions.extend(parts.map(|sold| Action::Arrive { epoch, attempt, sold }));
                    // A coordinator may abort at any time.
                    actions.push(Action::Discard { epoch });
                    if self.flaw == InjectedBug::NotFrozen {
                        actions.push(Action::ReadRest { epoch, attempt });
                    }
                }
                SentResponse::Departed { epoch, attempt } => {
                    actions.push(Action::ReadRest { epoch, attempt })
                }
                SentResponse::Rest { epoch, attempt, sold } => {
                    let parts = (0..1 << SEATS).filter(|noted| noted & sold == *noted);
                    actions.extend(parts.map(|noted| Action::Settle { epoch, attempt, sold, noted }));
                }
                SentResponse::Settled { epoch } => {
                    actions.push(Action::Finish { epoch });
                    actions.push(Action::Forget { epoch });
                }
                SentResponse::ShutOut { epoch } => actions.push(Action::Stay { epoch }),
                SentResponse::Stayed { epoch } => actions.push(Action::Abort { epoch }),
            }
        }
    }

    fn next_state(&self, last: &ModelState, action: Action) -> Option<ModelState> {
        let mut world = last.clone();
        match action {
            Action::Sell { group, seat } => world.sell(group, 1 << seat)?,
            Action::BeginMove { to } => world.begin_migration(to),
            Action::Prepare { epoch } => world.start_attempt(epoch, self.attempts_max)?,
            Action::Await { epoch, attempt } => world.accept_attempt(epoch, attempt)?,
            Action::Arrive { epoch, attempt, sold } => world.receive_rows(epoch, attempt, sold)?,
            Action::Depart { epoch, attempt } => world.freeze_source(epoch, attempt)?,
            Action::ReadRest { epoch, attempt } => {
                for from in Self::sources(last, epoch) {
                    let ledger = last.ledgers[from as usize];
                    // There is nothing to read once the source has deleted its rows.
                    if ledger.epoch == epoch && ledger.stage != Stage::Gone {
                        world.answered.insert(SentResponse::Rest { epoch, attempt, sold: ledger.sold });
                    }
                }
            }
            Action::Settle { epoch, attempt, sold, noted } => {
                world.cut_over(epoch, attempt, sold, noted, self.flaw)?;
            }
            Action::Finish { epoch } => world.finish_migration(epoch)?,
            Action::Forget { epoch } => world.delete_source_rows(epoch)?,
            Action::Discard { epoch } => world.discard_at_destination(epoch, self.flaw)?,
            Action::Stay { epoch } => world.resume_at_source(epoch)?,
            Action::Abort { epoch } => world.abort(epoch, self.flaw)?,
        }
        (world != *last).then_some(world)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::always("at most one group sells", |_, world: &ModelState| {
                world.ledgers.iter().filter(|ledger| ledger.sells()).count() <= 1
            }),
            Property::always("no seat is sold twice", |_, world: &ModelState| !world.sold_twice),
            Property::always("the selling group knows every sale", |_, world: &ModelState| {
                let mut selling = world.ledgers.iter().filter(|ledger| ledger.sells());
                selling.all(|ledger| ledger.sold & world.confirmed == world.confirmed)
            }),
            Property::always("somebody knows every sale", |_, world: &ModelState| {
                world.ledgers.iter().any(|ledger| ledger.sold & world.confirmed == world.confirmed)
            }),
        ];
        // A model that makes no progress is trivially safe, so also check reachability.
        if self.epochs_max > 1 {
            properties.push(Property::sometimes(
                "a venue migrates twice and sells",
                |_, world: &ModelState| {
                    let at_home = world.ledgers[2].sells() && world.owner == 2 && world.moving_to.is_none();
                    at_home
                        && world.epoch == 2
                        && world.confirmed == 3
                        && world.ledgers[0].stage == Stage::Gone
                },
            ));
            properties.push(Property::sometimes(
                "a migration succeeds after an aborted one",
                |_, world: &ModelState| {
                    let called_off = world.answered.contains(&SentResponse::Stayed { epoch: 1 });
                    called_off && world.owner == 1 && world.epoch == 2 && world.ledgers[1].sells()
                },
            ));
        }
        if self.attempts_max > 1 {
            properties.push(Property::sometimes(
                "a later attempt completes an earlier one",
                |_, world: &ModelState| {
                    let first = SentResponse::Departed { epoch: 1, attempt: 1 };
                    let second = SentResponse::Departed { epoch: 1, attempt: 2 };
                    world.answered.contains(&first) && world.answered.contains(&second) && world.owner != 0
                },
            ));
        }
        properties
    }
}

impl ModelState {
    fn ledger(&mut self, group: u8) -> &mut Ledger {
        &mut self.ledgers[group as usize]
    }

    fn sell(&mut self, group: u8, seat: u8) -> Option<()> {
        let ledger = *self.ledger(group);
        if !ledger.sells() || ledger.sold & seat != 0 {
            return None;
        }
        self.ledger(group).sold |= seat;
        self.sold_twice |= self.confirmed & seat != 0;
        self.confirmed |= seat;
        Some(())
    }

    fn begin_migration(&mut self, to: u8) {
        self.moving_to = Some(to);
        self.answered.insert(SentResponse::Placed { epoch: self.epoch + 1, from: self.owner, to });
    }

    fn start_attempt(&mut self, epoch: u8, attempts_max: u8) -> Option<()> {
        let from = MigrationModel::sources(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(from);
        let (attempt, stage) = match ledger.stage {
            Stage::Owned if ledger.epoch < epoch => (1, Stage::Copied { attempt: 1 }),
            Stage::Copied { attempt } if ledger.epoch == epoch => {
                (attempt + 1, Stage::Copied { attempt: attempt + 1 })
            }
            Stage::Departed { attempt } if ledger.epoch == epoch => {
                (attempt + 1, Stage::Departed { attempt: attempt + 1 })
            }
            Stage::Never
            | Stage::Owned
            | Stage::Copied { .. }
            | Stage::Departed { .. }
            | Stage::Arriving { .. }
            | Stage::Gone => return None,
        };
        if attempt > attempts_max {
            return None;
        }
        ledger.epoch = epoch;
        ledger.stage = stage;
        self.answered.insert(SentResponse::Prepared { epoch, attempt });
        if let Stage::Departed { attempt } = stage {
            self.answered.insert(SentResponse::Departed { epoch, attempt });
        }
        Some(())
    }

    fn accept_attempt(&mut self, epoch: u8, attempt: u8) -> Option<()> {
        let to = MigrationModel::destinations(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(to);
        match ledger.stage {
            Stage::Never => ledger.sold = 0,
            Stage::Gone if ledger.epoch < epoch => ledger.sold = 0,
            Stage::Owned if ledger.epoch == epoch => {
                self.answered.insert(SentResponse::Settled { epoch });
                return Some(());
            }
            Stage::Arriving { attempt: known, .. } if ledger.epoch == epoch && known < attempt => {}
            Stage::Owned
            | Stage::Copied { .. }
            | Stage::Departed { .. }
            | Stage::Arriving { .. }
            | Stage::Gone => return None,
        }
        ledger.epoch = epoch;
        ledger.stage = Stage::Arriving { attempt, copied: false };
        Some(())
    }

    fn receive_rows(&mut self, epoch: u8, attempt: u8, sold: u8) -> Option<()> {
        let to = MigrationModel::destinations(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(to);
        if ledger.epoch != epoch || ledger.stage != (Stage::Arriving { attempt, copied: false }) {
            return None;
        }
        ledger.stage = Stage::Arriving { attempt, copied: true };
        ledger.sold = sold;
        Some(())
    }

    fn freeze_source(&mut self, epoch: u8, attempt: u8) -> Option<()> {
        let from = MigrationModel::sources(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(from);
        if ledger.epoch != epoch || ledger.stage != (Stage::Copied { attempt }) {
            return None;
        }
        ledger.stage = Stage::Departed { attempt };
        self.answered.insert(SentResponse::Departed { epoch, attempt });
        Some(())
    }

    fn cut_over(&mut self, epoch: u8, attempt: u8, digest: u8, rest: u8, flaw: InjectedBug) -> Option<()> {
        let to = MigrationModel::destinations(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(to);
        if ledger.epoch != epoch || ledger.stage != (Stage::Arriving { attempt, copied: true }) {
            return None;
        }
        if ledger.sold | rest != digest && flaw != InjectedBug::NotCompared {
            return None;
        }
        (ledger.stage, ledger.sold) = (Stage::Owned, ledger.sold | rest);
        self.answered.insert(SentResponse::Settled { epoch });
        Some(())
    }

    fn finish_migration(&mut self, epoch: u8) -> Option<()> {
        let to = self.moving_to.filter(|_to| self.epoch + 1 == epoch)?;
        self.owner = to;
        self.epoch = epoch;
        self.moving_to = None;
        Some(())
    }

    fn delete_source_rows(&mut self, epoch: u8) -> Option<()> {
        let from = MigrationModel::sources(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(from);
        if ledger.epoch != epoch || !matches!(ledger.stage, Stage::Departed { .. }) {
            return None;
        }
        ledger.stage = Stage::Gone;
        ledger.sold = 0;
        Some(())
    }

    fn discard_at_destination(&mut self, epoch: u8, flaw: InjectedBug) -> Option<()> {
        let to = MigrationModel::destinations(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(to);
        match ledger.stage {
            Stage::Never => {}
            Stage::Arriving { .. } | Stage::Gone if ledger.epoch <= epoch => {}
            Stage::Owned
            | Stage::Copied { .. }
            | Stage::Departed { .. }
            | Stage::Arriving { .. }
            | Stage::Gone => return None,
        }
        ledger.epoch = epoch;
        ledger.stage = Stage::Gone;
        ledger.sold = 0;
        if flaw == InjectedBug::ShutsOutForNow {
            ledger.epoch = 0;
            ledger.stage = Stage::Never;
        }
        self.answered.insert(SentResponse::ShutOut { epoch });
        Some(())
    }

    fn resume_at_source(&mut self, epoch: u8) -> Option<()> {
        let from = MigrationModel::sources(self, epoch).into_iter().next_back()?;
        let ledger = self.ledger(from);
        if ledger.epoch != epoch || !matches!(ledger.stage, Stage::Copied { .. } | Stage::Departed { .. }) {
            return None;
        }
        ledger.stage = Stage::Owned;
        self.answered.insert(SentResponse::Stayed { epoch });
        Some(())
    }

    fn abort(&mut self, epoch: u8, flaw: InjectedBug) -> Option<()> {
        if self.moving_to.is_none() || self.epoch + 1 != epoch {
            return None;
        }
        self.moving_to = None;
        if flaw == InjectedBug::EpochReused {
            // Reset the source's epoch too, so that it accepts the reused one.
            let owner = self.owner;
            self.ledger(owner).epoch = self.epoch;
        } else {
            self.epoch = epoch;
        }
        Some(())
    }
}

/// Returns two configurations: two migrations with one attempt each, and one migration with three attempts.
fn model_configurations(flaw: InjectedBug) -> [MigrationModel; 2] {
    [
        MigrationModel { flaw, epochs_max: 2, attempts_max: 1 },
        MigrationModel { flaw, epochs_max: 1, attempts_max: 3 },
    ]
}

#[test]
fn at_most_one_group_sells_a_migrating_venue() {
    for model in model_configurations(InjectedBug::None) {
        let (states, wrong) = check_model(model);
        assert_eq!(wrong, Vec::<&str>::new());
        assert!(states > 1_000, "only {states} states were explored");
    }
}

#[test]
fn every_injected_flaw_is_detected() {
    for (flaw, invariant) in [
        (InjectedBug::NotFrozen, "at most one group sells"),
        (InjectedBug::NotCompared, "the selling group knows every sale"),
        (InjectedBug::StaysUnasked, "at most one group sells"),
        (InjectedBug::ShutsOutForNow, "at most one group sells"),
        (InjectedBug::EpochReused, "at most one group sells"),
        (InjectedBug::ForgetsEarly, "somebody knows every sale"),
    ] {
        let is_detected = model_configurations(flaw).into_iter().any(|model| violates(model, invariant));
        assert!(is_detected, "{flaw:?} does not violate {invariant:?}");
    }
}
