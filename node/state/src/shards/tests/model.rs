//! Interleaves writes, moves, cancellations, restarts, and lost or late steps at random.
//!
//! The model plays the directory and the workers. The groups are real state machines.

use marquee_ledger::{AccountId, OrderId};
use redb::ReadableDatabase as _;

use super::{Group, email, moved_shard};
use crate::accounts::{self, Accounts};
use crate::levels;
use crate::machine::RegisteredComponent as _;
use crate::shards::ShardPhase::{Absent, Deleting, Draining, Frozen, Received, Receiving, Serving};
use crate::shards::{Command, RowReader, ShardBatch, ShardState, ShardStates, Step};

const GROUPS: usize = 3;

struct Model {
    random: u64,
    groups: [Group; GROUPS],
    account: AccountId,
    /// The number of acknowledged writes. Each adds one order to the account.
    orders: usize,
    owner: usize,
    epoch: u64,
    /// The source and the destination.
    moving: Option<(usize, usize)>,
    /// Every step that was sent, including the lost ones. Any of them may arrive later.
    sent: Vec<(usize, Command)>,
    completed: usize,
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut groups = [2, 3, 4].map(Group::new);
        let account = groups[0].create_account(email("ann"));
        for group in &mut groups[1..] {
            group.prepare(1);
        }
        Self {
            random: seed,
            groups,
            account,
            orders: 0,
            owner: 0,
            epoch: 1,
            moving: None,
            sent: Vec::new(),
            completed: 0,
        }
    }

    /// Returns a pseudorandom number below `bound`.
    fn pick(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) as usize % bound
    }

    fn state(&self, group: usize) -> ShardState {
        let Group { id, state, .. } = &self.groups[group];
        ShardStates::read(&state.begin_read().unwrap(), &id.table_prefix()).unwrap().get(moved_shard())
    }

    fn send(&mut self, group: usize, epoch: u64, step: Step) {
        let command = Command { shard: moved_shard(), epoch, step };
        self.sent.push((group, command.clone()));
        if self.pick(10) > 0 {
            _ = self.groups[group].submit(command);
        }
    }

    /// Delivers one of the last `window` steps again.
    fn resend(&mut self, window: usize) {
        if !self.sent.is_empty() {
            let age = self.pick(window.min(self.sent.len()));
            let (group, command) = self.sent[self.sent.len() - 1 - age].clone();
            _ = self.groups[group].submit(command);
        }
    }

    /// Returns whether the group accepted the write.
    fn write(&mut self, group: usize) -> bool {
        let command =
            accounts::Command::IndexOrder { account: self.account, order: OrderId(self.orders as u128) };
        let is_accepted = !self.groups[group].apply(&Accounts::command(None, command)).is_transient();
        self.orders += usize::from(is_accepted);
        is_accepted
    }

    /// Takes the next step of the move in progress.
    fn advance(&mut self) {
        let Some((from, to)) = self.moving else { return };
        let epoch = self.epoch;
        let source = self.state(from);
        let destination = self.state(to);
        if self.owner == to {
            if source.phase == Frozen {
                self.send(from, epoch, Step::Release);
            } else if destination.phase == Received {
                self.send(to, epoch, Step::Serve);
            } else {
                self.moving = None;
                self.completed += 1;
            }
        } else if destination.epoch < epoch {
            self.send(to, epoch, Step::Prepare { level: levels::SHARD_MOVES.0 });
        } else if destination.phase == Deleting {
            self.clean_up(to);
        } else if source.epoch < epoch {
            self.clean_up(from);
            self.send(from, epoch, Step::Drain);
        } else if source.phase == Draining {
            self.send(from, epoch, Step::Freeze);
        } else if destination.phase == Received {
            self.owner = to;
        } else {
            let batches = self.groups[from].batches(RowReader::for_copy);
            let attempt = destination.attempt;
            let number = destination.batches;
            let digest = batches.iter().fold([0; 32], |digest, batch| batch.extend_digest(&digest));
            let store =
                batches.into_iter().nth(number as usize).map(|batch| Step::Store { attempt, number, batch });
            self.send(to, epoch, store.unwrap_or(Step::Verify { attempt, digest }));
        }
    }

    /// Takes one step that brings a group's copy in line with the directory.
    fn clean_up(&mut self, group: usize) {
        let ShardState { epoch, phase, attempt, .. } = self.state(group);
        if epoch == self.epoch && self.moving.is_some_and(|(_from, to)| group != to || phase != Deleting) {
            return;
        }
        let step = match phase {
            Draining | Frozen | Received if group == self.owner => Step::Serve,
            Draining | Frozen | Received | Receiving => Step::Release,
            Deleting => match self.groups[group].batches(RowReader::for_deletion).into_iter().next() {
                Some(ShardBatch { table, rows, .. }) => {
                    Step::Delete { attempt, table, keys: rows.into_iter().map(|(key, _value)| key).collect() }
                }
                None => Step::FinishDeletion { attempt },
            },
            Absent | Serving => return,
        };
        self.send(group, epoch, step);
    }

    /// Checks that at most one group answers reads, and that it and the owner have every acknowledged write.
    fn check(&self, seed: u64) {
        let is_readable = |group: &usize| matches!(self.state(*group).phase, Serving | Draining | Frozen);
        let readers: Vec<usize> = (0..GROUPS).filter(is_readable).collect();
        assert!(readers.len() <= 1, "seed {seed}: groups {readers:?} answer reads");
        for group in readers.into_iter().chain([self.owner]) {
            let Group { id, state, .. } = &self.groups[group];
            let state = state.begin_read().unwrap();
            let accounts = accounts::Snapshot::new(&state, &id.table_prefix());
            assert!(accounts.account(self.account).unwrap().is_some(), "seed {seed}");
            assert_eq!(
                accounts.orders(self.account, None, usize::MAX).unwrap().len(),
                self.orders,
                "seed {seed}"
            );
        }
    }
}

#[test]
fn random_interleavings_keep_one_owner_and_every_write() {
    let mut completed = 0;
    let mut canceled = 0;
    for seed in 1..=4 {
        let mut model = Model::new(seed);
        for _ in 0..400 {
            let group = model.pick(GROUPS);
            if model.moving.is_none() && group != model.owner && model.pick(3) == 0 {
                model.moving = Some((model.owner, group));
                model.epoch += 1;
            }
            match model.pick(50) {
                0 if model.moving.is_some_and(|(from, _to)| from == model.owner) => {
                    model.moving = None;
                    canceled += 1;
                }
                1 => {
                    let restarted = &mut model.groups[group];
                    restarted.machine = Group::open(restarted.id, &restarted.state);
                }
                2..=4 => model.resend(8),
                5..=8 => model.resend(usize::MAX),
                9..=15 => assert!(!model.write(group) || group == model.owner, "seed {seed}"),
                16..=20 => model.clean_up(group),
                _ => model.advance(),
            }
            model.check(seed);
        }
        for _ in 0..60 {
            model.advance();
            (0..GROUPS).for_each(|group| model.clean_up(group));
        }
        for group in 0..GROUPS {
            let has_rows = !model.groups[group].batches(RowReader::for_deletion).is_empty();
            let is_owner = group == model.owner;
            assert_eq!((model.write(group), has_rows), (is_owner, is_owner), "seed {seed}");
        }
        model.check(seed);
        completed += model.completed;
    }
    assert!(completed > 0 && canceled > 0, "{completed} moves completed and {canceled} were canceled");
}
