//! Sequences in which packages and renewals compete for five seats while payments fail or come late, performances are
//! canceled, and kept seats are released.
//!
//! The model predicts every seat, refund and renewal status, and reads only ids and secrets from the ledger.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::checkout::basket::PlacedBasket;
use marquee_ledger::command::OrderRequest;
use marquee_ledger::packages::{PackageAction, PackageRefusal, Renewal, RenewalStatus};
use marquee_ledger::{Command, HoldId, OrderId, Refusal, levels};
use marquee_schema::Level;

use crate::checkout::baskets::{MINUTE_MS, Shop, basket, seat_request};
use crate::fixture;
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::transactions::final_level;
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::packages::remaining_dates::remaining;
use crate::packages::{CHOICE, DEADLINE_MS, NEXT, SERIES, SHARES, renewal_request, request};

const STEPS: usize = 60;
/// The step at which the second season opens.
const RENEWAL_STEP: usize = 22;
const SEATS: u32 = 5;

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (8, Model::hold_series),
    (3, Model::hold_choice),
    (9, Model::hold_renewal),
    (14, Model::order),
    (11, Model::pay),
    (2, Model::decline),
    (2, Model::expire),
    (2, Model::cancel_ticket),
    (2, Model::refund_remaining),
    (2, Model::change_seat),
    (2, Model::swap_date),
    (4, Model::move_subscriber),
    (1, Model::cancel_performance),
    (2, Model::release),
    (1, Model::end_renewals),
    (1, Model::move_venue),
];

struct Model {
    shop: Shop,
    rng: fastrand::Rng,
    sets: Vec<Set>,
    subscribers: Vec<Subscriber>,
    has_next_season: bool,
    accepts_renewals: bool,
    canceled: BTreeSet<usize>,
    epoch: u64,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug, Default)]
struct Set {
    lines: Vec<Line>,
    /// The seat in the first season's series, which only a move changes.
    renewable_seat: Option<u32>,
    /// The index of the subscriber who is renewing.
    subscriber: Option<usize>,
    placed: Option<PlacedBasket>,
    is_paid: bool,
    refunded: i64,
}

#[derive(Debug, Clone, Copy)]
struct Line {
    date: usize,
    /// The date before any swap.
    sold_date: usize,
    seat: u32,
    share: i64,
    hold: HoldId,
    order: Option<OrderId>,
    has_seat: bool,
}

struct Subscriber {
    link: Renewal,
    seat: u32,
    reserved_dates: Vec<usize>,
    status: RenewalStatus,
    /// Whether the renewal was deleted because its subscription ended.
    is_withdrawn: bool,
}

#[test]
fn random_sequences_sell_only_complete_sets_and_keep_subscribers_seats() {
    let goals = [
        "Conflict",
        "JoinedLate",
        "Replaced",
        "Returned",
        "Renewed",
        "RenewedAfterRelease",
        "RenewalRefunded",
        "ShareRefunded",
        "OrderedWithoutCanceledDate",
        "CanceledByBuyer",
        "RenewalWithdrawn",
        "RenewedSetEnded",
        "Exchanged",
        "Swapped",
        "SubscriberMoved",
        "MoveRefused",
        "RenewalMoved",
        "MovedWithRenewals",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[56], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model {
            shop: Shop::with_seasons(),
            rng: fastrand::Rng::with_seed(seed),
            sets: Vec::new(),
            subscribers: Vec::new(),
            has_next_season: false,
            accepts_renewals: false,
            canceled: BTreeSet::new(),
            epoch: 0,
            reached: BTreeSet::new(),
        };
        model.shop.0.level = final_level(seed);
        for step in 0..STEPS {
            if step == RENEWAL_STEP {
                model.open_renewals();
            }
            let action = actions[model.rng.usize(..actions.len())];
            _ = action(&mut model);
            model.check();
            if model.rng.u8(..8) == 0 {
                model.shop.0.reopen();
            }
        }
        model.reached
    });
}

impl Set {
    fn new(holds: &[HoldId], dates: &[usize], seat: u32) -> Self {
        assert_eq!(holds.len(), dates.len());
        let lines = holds.iter().zip(dates).map(|(&hold, &date)| Line {
            date,
            sold_date: date,
            seat,
            share: SHARES[date % 3],
            hold,
            order: None,
            has_seat: true,
        });
        Self { lines: lines.collect(), ..Self::default() }
    }

    fn has_seats(&self) -> bool {
        self.lines.iter().any(|line| line.has_seat)
    }

    fn awaits_payment(&self) -> bool {
        self.placed.is_some() && !self.is_paid
    }

    fn set_seats(&mut self, has_seat: bool) {
        self.lines.iter_mut().for_each(|line| line.has_seat = has_seat);
    }
}

impl Model {
    fn hold_series(&mut self) -> Option<()> {
        let (package, first) = if self.has_next_season { (NEXT, 3) } else { (SERIES, 0) };
        let dates = self.remaining(first);
        let seat = self.rng.u32(..SEATS);
        let held = self.shop.hold_set(package, request(&dates[..1], &[seat]));
        assert_eq!(held.is_ok(), dates.iter().all(|date| self.is_free(*date, seat)), "{held:?}");
        self.sets.push(Set {
            renewable_seat: (package == SERIES).then_some(seat),
            ..Set::new(&held.ok()?, &dates, seat)
        });
        Some(())
    }

    fn hold_choice(&mut self) -> Option<()> {
        let dates = [self.rng.usize(..6), self.rng.usize(..6)];
        let seat = self.rng.u32(..SEATS);
        let held = self.shop.hold_set(CHOICE, request(&dates, &[seat]));
        assert_eq!(
            held.is_ok(),
            dates[0] != dates[1] && dates.iter().all(|date| self.is_free(*date, seat)),
            "{held:?}"
        );
        let mut set = Set::new(&held.ok()?, &dates, seat);
        // The single prices are 10.00, 20.00 and 30.00 in each season. Half a cent goes to the first choice.
        let [first, second] = dates.map(|date| date as i64 % 3 + 1);
        let weighted = (2 * 2_501 * first + first + second) / (2 * (first + second));
        set.lines[0].share = if self.shop.0.level < levels::WHOLE_PURCHASES { 1_251 } else { weighted };
        set.lines[1].share = 2_501 - set.lines[0].share;
        self.sets.push(set);
        Some(())
    }

    fn open_renewals(&mut self) {
        self.shop.renew_until(DEADLINE_MS);
        self.has_next_season = true;
        self.accepts_renewals = true;
        let active = self.sets.iter().filter(|set| set.is_paid && set.has_seats());
        let expected: BTreeSet<(OrderId, u32)> =
            active.filter_map(|set| Some((set.placed.as_ref()?.first_order, set.renewable_seat?))).collect();
        for (order, seat) in expected {
            self.add_subscriber(order, seat);
        }
    }

    fn add_subscriber(&mut self, order: OrderId, seat: u32) {
        let link = self.shop.renewals().into_iter().find(|link| link.previous_order == Some(order)).unwrap();
        let (reserved_dates, taken): (Vec<usize>, Vec<usize>) =
            self.remaining(3).into_iter().partition(|date| self.is_free(*date, seat));
        assert_eq!(link.conflicts.len(), taken.len());
        self.reached.extend(link.has_conflicts().then_some("Conflict"));
        self.subscribers.push(Subscriber {
            link,
            seat,
            reserved_dates,
            status: RenewalStatus::Open,
            is_withdrawn: false,
        });
    }

    fn hold_renewal(&mut self) -> Option<()> {
        let index = self.rng.choice(0..self.subscribers.len())?;
        let subscriber = &self.subscribers[index];
        let seat = subscriber.seat;
        let dates = self.remaining(3);
        let earlier = self.sets.iter().position(|set| set.subscriber == Some(index) && set.has_seats());
        let has_seats = match earlier {
            Some(earlier) => self.sets[earlier].placed.is_none(),
            None => {
                dates.iter().all(|date| subscriber.reserved_dates.contains(date) || self.is_free(*date, seat))
            }
        };
        let held = self.shop.hold_set(NEXT, renewal_request(&subscriber.link, &[seat]));
        assert_eq!(held.is_ok(), has_seats && subscriber.status == RenewalStatus::Open, "{held:?}");
        self.sets.push(Set { subscriber: Some(index), ..Set::new(&held.ok()?, &dates, seat) });
        self.sets[earlier?].set_seats(false);
        self.reach("Replaced")
    }

    /// Tries to order parts of a set, and then orders all of it.
    fn order(&mut self) -> Option<()> {
        let index = self.pick(|set| set.placed.is_none() && set.has_seats())?;
        let set = &mut self.sets[index];
        self.reached
            .extend(set.lines.iter().any(|line| !line.has_seat).then_some("OrderedWithoutCanceledDate"));
        set.lines.retain(|line| line.has_seat);
        let holds: Vec<HoldId> = set.lines.iter().map(|line| line.hold).collect();
        let mut part = holds.clone();
        let hold = part.remove(self.rng.usize(..holds.len()));
        let alone = OrderRequest {
            hold,
            secret: fixture::secret_for("ann"),
            buyer: fixture::guest_buyer("ann"),
            payment: fixture::sandbox_payment(),
        };
        assert!(matches!(self.shop.0.apply_command(Command::PlaceOrder(alone)), Err(Refusal::Invalid(_))));
        if !part.is_empty() {
            assert_eq!(self.shop.place(basket(&part)), Err(PackageRefusal::Incomplete.into()));
        }
        let placed = self.shop.place(basket(&holds)).unwrap();
        assert_eq!(placed.total.amount, set.lines.iter().map(|line| line.share).sum::<i64>());
        set.lines.iter_mut().zip(&placed.orders).for_each(|(line, order)| line.order = Some(*order));
        set.placed = Some(placed);
        Some(())
    }

    fn pay(&mut self) -> Option<()> {
        let index = self.pick(Set::awaits_payment)?;
        let is_bookable =
            self.sets[index].lines.iter().all(|line| line.has_seat || self.is_free(line.date, line.seat));
        let set = &mut self.sets[index];
        let placed = set.placed.clone()?;
        self.shop.capture(&placed);
        set.is_paid = true;
        set.set_seats(is_bookable);
        set.refunded = if is_bookable { 0 } else { placed.total.amount };
        if let Some(seat) = set.renewable_seat
            && is_bookable
            && self.accepts_renewals
        {
            self.add_subscriber(placed.first_order, seat);
            return self.reach("JoinedLate");
        }
        let subscriber = set.subscriber?;
        if !is_bookable {
            return self.reach("RenewalRefunded");
        }
        let before = std::mem::replace(
            &mut self.subscribers[subscriber].status,
            RenewalStatus::Renewed(placed.first_order),
        );
        self.reach(if before == RenewalStatus::Released { "RenewedAfterRelease" } else { "Renewed" })
    }

    fn decline(&mut self) -> Option<()> {
        let index = self.pick(Set::awaits_payment)?;
        self.shop.decline(self.sets[index].placed.take()?.first_order);
        Some(())
    }

    fn expire(&mut self) -> Option<()> {
        self.shop.wait(30 * MINUTE_MS);
        for set in self.sets.iter_mut().filter(|set| !set.is_paid && set.has_seats()) {
            set.set_seats(false);
            self.reached.extend(set.subscriber.map(|_index| "Returned"));
        }
        Some(())
    }

    /// A series keeps its last performance, so that the subscription lasts.
    fn cancel_ticket(&mut self) -> Option<()> {
        let index = self.pick(|set| set.is_paid && set.has_seats())?;
        let line = self.sets[index].lines.iter_mut().find(|line| line.has_seat && line.sold_date % 3 != 2)?;
        line.has_seat = false;
        assert_eq!(self.shop.cancel(line.order?), 0);
        self.reach("CanceledByBuyer")
    }

    /// Ending a subscription withdraws its open renewal, and does not reopen the renewal that it completed.
    fn refund_remaining(&mut self) -> Option<()> {
        self.require_level(levels::WHOLE_PURCHASES)?;
        let index = self.pick(|set| set.is_paid && set.has_seats())?;
        let set = &mut self.sets[index];
        let first = set.placed.as_ref()?.first_order;
        let order = self.rng.choice(&set.lines)?.order?;
        self.shop.submit(&Command::Refund(Box::new(remaining(order)))).unwrap();
        set.refunded += set.lines.iter().filter(|line| line.has_seat).map(|line| line.share).sum::<i64>();
        set.set_seats(false);
        for known in &mut self.subscribers {
            if known.status == RenewalStatus::Renewed(first) {
                known.status = RenewalStatus::Released;
                self.reached.insert("RenewedSetEnded");
            } else if known.status == RenewalStatus::Open && known.link.previous_order == Some(first) {
                known.status = RenewalStatus::Released;
                known.is_withdrawn = true;
                self.reached.insert("RenewalWithdrawn");
            }
        }
        Some(())
    }

    fn change_seat(&mut self) -> Option<()> {
        let index = self.pick(|set| set.is_paid && set.has_seats())?;
        let line = self.rng.usize(..self.sets[index].lines.len());
        let old = Some(self.sets[index].lines[line]).filter(|old| old.has_seat)?;
        let seat = (0..SEATS).find(|seat| self.is_free(old.date, *seat))?;
        let order = Some(self.shop.exchange(old.order?, seat_request(old.date, seat)));
        self.sets[index].lines[line] = Line { seat, order, ..old };
        self.reach("Exchanged")
    }

    /// Staff swap a date for any other that the set lacks. A series keeps its last performance.
    fn swap_date(&mut self) -> Option<()> {
        self.require_level(levels::SUBSCRIBER_MOVES)?;
        let index = self.pick(|set| set.is_paid && set.has_seats())?;
        let lines = &self.sets[index].lines;
        let line = self.rng.usize(..lines.len());
        let old = Some(lines[line]).filter(|old| old.has_seat && old.sold_date % 3 != 2)?;
        let date = Some(self.rng.usize(..6)).filter(|date| lines.iter().all(|line| line.date != *date))?;
        let seat = (0..SEATS).find(|seat| self.is_free(date, *seat))?;
        let order = Some(self.shop.swap(old.order?, date, seat).unwrap());
        self.sets[index].lines[line] = Line { date, seat, order, ..old };
        self.reach("Swapped")
    }

    /// Moves the dates that were not swapped, and an open renewal unless it is being paid.
    fn move_subscriber(&mut self) -> Option<()> {
        self.require_level(levels::SUBSCRIBER_MOVES)?;
        let index = self.pick(|set| set.is_paid && set.has_seats() && set.renewable_seat.is_some())?;
        let seat = self.rng.u32(..SEATS);
        let set = &self.sets[index];
        let first = set.placed.as_ref()?.first_order;
        let moves = |line: &Line| line.has_seat && line.date == line.sold_date && line.seat != seat;
        let is_open = |known: &Subscriber| {
            known.link.previous_order == Some(first) && known.status == RenewalStatus::Open
        };
        let renewal = self.subscribers.iter().position(is_open).filter(|known| {
            !self
                .sets
                .iter()
                .any(|set| set.subscriber == Some(*known) && set.awaits_payment() && set.has_seats())
        });
        let can_renew = renewal.is_none_or(|known| {
            self.subscribers[known].seat == seat
                || self.remaining(3).iter().all(|date| self.is_free(*date, seat))
        });
        let is_possible = can_renew
            && (set.renewable_seat != Some(seat) || set.lines.iter().any(moves))
            && set.lines.iter().all(|line| !moves(line) || self.is_free(line.date, seat));
        let result = self.shop.move_subscriber(first, &[seat]);
        assert_eq!(result.is_ok(), is_possible, "seat {seat}: {result:?}");
        if !is_possible {
            return self.reach("MoveRefused");
        }
        self.sets[index].renewable_seat = Some(seat);
        for line in self.sets[index].lines.iter_mut().filter(|line| moves(line)) {
            line.seat = seat;
            line.order = Some(self.shop.successor(line.order?));
        }
        self.reach("SubscriberMoved");
        let known = renewal?;
        let begun = self.sets.iter_mut().filter(|set| set.subscriber == Some(known) && !set.is_paid);
        begun.for_each(|set| set.set_seats(false));
        self.subscribers[known].reserved_dates.clear();
        self.subscribers[known].seat = seat;
        self.subscribers[known].reserved_dates =
            self.remaining(3).into_iter().filter(|date| self.is_free(*date, seat)).collect();
        self.reach("RenewalMoved")
    }

    fn require_level(&self, level: Level) -> Option<()> {
        (self.shop.0.level >= level).then_some(())
    }

    fn cancel_performance(&mut self) -> Option<()> {
        let date = self.rng.choice([0, 1, 3, 4])?;
        self.canceled.insert(date);
        self.shop.cancel_performance(date);
        for set in &mut self.sets {
            let Some(line) = set.lines.iter_mut().find(|line| line.date == date && line.has_seat) else {
                continue;
            };
            line.has_seat = false;
            if set.is_paid {
                set.refunded += line.share;
                self.reached.insert("ShareRefunded");
            }
        }
        Some(())
    }

    fn release(&mut self) -> Option<()> {
        let subscriber = self.rng.choice(self.subscribers.iter_mut())?;
        let released = self.shop.change_package(NEXT, PackageAction::Release(subscriber.link.id));
        assert_eq!(
            released.is_err(),
            subscriber.is_withdrawn || matches!(subscriber.status, RenewalStatus::Renewed(_))
        );
        released.ok()?;
        subscriber.status = RenewalStatus::Released;
        Some(())
    }

    fn end_renewals(&mut self) -> Option<()> {
        self.subscribers.first()?;
        self.shop.renew_until(self.shop.0.now_ms);
        assert!(!self.shop.advance_renewals());
        self.accepts_renewals = false;
        for subscriber in self.subscribers.iter_mut().filter(|known| known.status == RenewalStatus::Open) {
            subscriber.status = RenewalStatus::Released;
        }
        Some(())
    }

    fn move_venue(&mut self) -> Option<()> {
        self.epoch += 2;
        self.shop.move_to_new_group(self.epoch);
        self.subscribers.first()?;
        self.reach("MovedWithRenewals")
    }

    fn check(&self) {
        for date in (0..6).filter(|date| !self.canceled.contains(date)) {
            let expected: String = (0..SEATS).map(|seat| self.letter(date, seat)).collect();
            assert_eq!(self.shop.seat_letters(date), expected, "performance {date}: {:#?}", self.sets);
        }
        for set in &self.sets {
            let refunded = set.placed.as_ref().map_or(0, |placed| self.shop.returned(placed.first_order));
            assert_eq!(refunded, set.refunded, "{set:?}");
        }
        let statuses: BTreeMap<_, _> =
            self.shop.renewals().iter().map(|renewal| (renewal.id, renewal.status)).collect();
        let expected = self.subscribers.iter().filter(|known| !known.is_withdrawn);
        assert_eq!(statuses, expected.map(|known| (known.link.id, known.status)).collect::<BTreeMap<_, _>>());
    }

    /// Predicts a letter of `Shop::seat_letters`.
    fn letter(&self, date: usize, seat: u32) -> char {
        let has_seat =
            |set: &&Set| set.lines.iter().any(|line| line.has_seat && line.date == date && line.seat == seat);
        let keeps = |known: &Subscriber| {
            known.status == RenewalStatus::Open && known.seat == seat && known.reserved_dates.contains(&date)
        };
        match self.sets.iter().find(has_seat) {
            Some(set) if set.is_paid => 'b',
            Some(_) => 'h',
            None if self.subscribers.iter().any(keeps) => 'k',
            None => '.',
        }
    }

    fn is_free(&self, date: usize, seat: u32) -> bool {
        !self.canceled.contains(&date) && self.letter(date, seat) == '.'
    }

    /// Returns the performances of the season that begins with `first`, without the canceled ones.
    fn remaining(&self, first: usize) -> Vec<usize> {
        (first..first + 3).filter(|date| !self.canceled.contains(date)).collect()
    }

    fn pick(&mut self, fits: impl Fn(&Set) -> bool) -> Option<usize> {
        let indices: Vec<usize> = (0..self.sets.len()).filter(|index| fits(&self.sets[*index])).collect();
        self.rng.choice(indices)
    }

    fn reach(&mut self, state: &'static str) -> Option<()> {
        self.reached.insert(state);
        Some(())
    }
}
