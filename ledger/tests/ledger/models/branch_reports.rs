//! Model of sales reports within one two-seat allotment. The branch sells and voids while it reports. The
//! venue cancels reported orders and resells their seats. Any report may arrive at any time, any number of
//! times.

use stateright::{Model, Property};

use super::check_model;

const SEATS: usize = 2;
const ENTRIES_MAX: usize = 5;

/// A deliberate protocol bug that the checker must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum InjectedBug {
    None,
    /// The branch resells a seat after voiding its sale.
    ResellsVoided,
    /// The venue accepts an entry although the previous one is missing.
    SkipsEntries,
    /// The venue reclaims the allotment before it has every entry.
    ReclaimsEarly,
    /// A void frees the seat even if another buyer has it by then.
    VoidsAnybody,
}

/// The state of a seat at the venue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
enum Seat {
    #[default]
    Allotted,
    /// Sold by the entry with this number.
    Reported(usize),
    Free,
    Sold,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Entry {
    Sold { seat: usize },
    Voided { seat: usize, sale: usize },
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct ModelState {
    seats: [Seat; SEATS],
    reported: usize,
    is_reclaimed: bool,
    entries: Vec<Entry>,
    is_gone_at_branch: [bool; SEATS],
    is_relinquished: bool,
    /// Confirmed purchases: the seat, and the branch's entry number or `None` for a sale by the venue.
    buyers: Vec<(usize, Option<usize>)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Action {
    SellThere(usize),
    SellHere(usize),
    Cancel(usize),
    Void(usize),
    Report(usize),
    Relinquish,
    Reclaim,
}

struct BranchReportModel(InjectedBug);

impl Model for BranchReportModel {
    type State = ModelState;
    type Action = Action;

    fn init_states(&self) -> Vec<ModelState> {
        vec![ModelState::default()]
    }

    fn actions(&self, world: &ModelState, actions: &mut Vec<Action>) {
        let entries = 0..world.entries.len();
        actions.extend((0..SEATS).flat_map(|seat| [Action::SellHere(seat), Action::Cancel(seat)]));
        actions.extend(entries.clone().map(Action::Report));
        actions.push(if world.is_relinquished { Action::Reclaim } else { Action::Relinquish });
        if !world.is_relinquished && entries.len() < ENTRIES_MAX {
            actions.extend((0..SEATS).map(Action::SellThere).chain(entries.map(Action::Void)));
        }
    }

    fn next_state(&self, last: &ModelState, action: Action) -> Option<ModelState> {
        let mut world = last.clone();
        match action {
            Action::SellThere(seat) if !world.is_gone_at_branch[seat] => {
                world.is_gone_at_branch[seat] = true;
                world.buyers.push((seat, Some(world.entries.len())));
                world.entries.push(Entry::Sold { seat });
            }
            Action::SellHere(seat) if world.seats[seat] == Seat::Free => {
                world.seats[seat] = Seat::Sold;
                world.buyers.push((seat, None));
            }
            Action::Cancel(seat) => {
                let Seat::Reported(sale) = world.seats[seat] else { return None };
                world.seats[seat] = Seat::Free;
                world.buyers.retain(|buyer| buyer.1 != Some(sale));
            }
            Action::Void(sale) => {
                let Entry::Sold { seat } = world.entries[sale] else { return None };
                world
                    .entries
                    .push(Some(Entry::Voided { seat, sale }).filter(|void| !last.entries.contains(void))?);
                world.is_gone_at_branch[seat] = self.0 != InjectedBug::ResellsVoided;
                world.buyers.retain(|buyer| buyer.1 != Some(sale));
            }
            Action::Report(number)
                if number == world.reported
                    || (self.0 == InjectedBug::SkipsEntries && number > world.reported) =>
            {
                world.reported = number + 1;
                match world.entries[number] {
                    Entry::Sold { seat } => world.seats[seat] = Seat::Reported(number),
                    Entry::Voided { seat, sale }
                        if world.seats[seat] == Seat::Reported(sale)
                            || self.0 == InjectedBug::VoidsAnybody =>
                    {
                        world.seats[seat] = Seat::Free
                    }
                    Entry::Voided { .. } => {}
                }
            }
            Action::Relinquish => world.is_relinquished = true,
            Action::Reclaim
                if world.reported == world.entries.len() || self.0 == InjectedBug::ReclaimsEarly =>
            {
                world.is_reclaimed = true;
                world.seats = world.seats.map(|seat| if seat == Seat::Allotted { Seat::Free } else { seat });
            }
            Action::SellThere(_) | Action::SellHere(_) | Action::Report(_) | Action::Reclaim => return None,
        }
        world.buyers.sort_unstable();
        Some(world)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("no seat has two buyers", |_, world: &ModelState| {
                world.buyers.is_sorted_by(|one, next| one.0 < next.0)
            }),
            Property::always("the venue knows every buyer after reclaiming", |_, world: &ModelState| {
                !world.is_reclaimed
                    || world
                        .buyers
                        .iter()
                        .all(|(seat, sale)| world.seats[*seat] == sale.map_or(Seat::Sold, Seat::Reported))
            }),
            Property::sometimes("the venue sells what the branch voided", |_, world: &ModelState| {
                world.is_reclaimed && world.entries.len() == 2 * SEATS && world.seats == [Seat::Sold; SEATS]
            }),
        ]
    }
}

#[test]
fn reports_never_double_sell_and_every_injected_flaw_is_detected() {
    assert_eq!(check_model(BranchReportModel(InjectedBug::None)).1, Vec::<&str>::new());
    for flaw in [
        InjectedBug::ResellsVoided,
        InjectedBug::SkipsEntries,
        InjectedBug::ReclaimsEarly,
        InjectedBug::VoidsAnybody,
    ] {
        assert!(
            check_model(BranchReportModel(flaw)).1.contains(&"no seat has two buyers"),
            "{flaw:?} was not detected"
        );
    }
}
