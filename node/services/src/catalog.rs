//! Writing to the catalog, checked.
//!
//! The part trusts the facts that it is given; here is where they are cleared and checked, whatever way they come: by HTTP, from a
//! page, from a document.

use jiff::{Timestamp, ZonedDateTime};
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::terms::{LENGTH_USUAL_MS, Moved, Occupancy};
use marquee_ledger::{AccountId, EventId, Key, PerformanceId};
use marquee_state::catalog::checks::{self, Fault, Faults};
use marquee_state::catalog::command::{Action, By, Command, Created, Offer, Outcome, Refusal};
use marquee_state::catalog::entity::{Performance, Schedule, VenueFacts};
use marquee_state::catalog::programme::Act;
use marquee_state::catalog::{Catalog, SeatMap};
use marquee_state::part::Part as _;
use marquee_state::partition::Partition;
use marquee_state::visible::clear;
use marquee_state::{directory, levels};

/// The longest reason for cancelling, in characters.
pub const REASON_CHARS_MAX: usize = 1_000;

/// For how long those who had bought get the whole price back after a start was moved; not longer than until the new start.
const WHOLE_BACK_MS: u64 = 14 * 24 * 60 * 60 * 1_000;

/// Writes to the catalog in somebody's name.
#[derive(Clone)]
pub struct Writer {
    replica: Replica,
    by: By,
}

/// Why something was not written.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// It has faults; pointers are relative to what the action is made of.
    #[error("{}", told(.0))]
    Invalid(Vec<Fault>),
    /// Another performance has the hall at that time.
    #[error("{detail}")]
    HallTaken {
        /// Which.
        by: PerformanceId,
        /// The same in words.
        detail: String,
    },
    /// The catalog refuses.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// There is no answer.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl Writer {
    /// Writes in the name of this account; an operator also writes what others own.
    #[must_use]
    pub const fn new(replica: Replica, account: AccountId, operator: bool) -> Self {
        Self { replica, by: By { account, operator } }
    }

    /// In whose name.
    #[must_use]
    pub const fn by(&self) -> By {
        self.by
    }

    /// Where it is written.
    #[must_use]
    pub const fn home(&self) -> &Replica {
        &self.replica
    }

    /// Checks and carries out. The key makes a repetition harmless.
    ///
    /// # Errors
    /// When it has faults, is refused, or has no answer. Only without an answer may it have been carried out.
    pub async fn write(&self, key: Option<Key>, mut action: Action) -> Result<Outcome, WriteError> {
        let mut faults = Faults::default();
        check(&mut action, &mut faults);
        if let Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } = &action {
            self.check_prices(offer, &mut faults);
        }
        faults.finish().map_err(WriteError::Invalid)?;
        self.drop_idle_formats(&mut action);
        let action = self.addressed(key, action).await?;
        let (context, command) = (self.replica.context(), Command { by: self.by, action });
        let is_own_group =
            context.group(Catalog::partition(&command), self.replica.id()) == self.replica.id();
        let answer = self.replica.catalog(key, command).await?;
        // `Replica::catalog` waits only for writes to other groups, but a follower's copy also lags behind its own group.
        if is_own_group
            && !self.replica.is_home()
            && let Ok(outcome) = &answer
        {
            context.await_copy(outcome).await;
        }
        match answer {
            Err(Refusal::Sale(marquee_ledger::Refusal::HallTaken { by })) => {
                Err(WriteError::HallTaken { by, detail: self.who_has_the_hall(by) })
            }
            answered => Ok(answered?),
        }
    }

    fn check_prices(&self, offer: &Offer, faults: &mut Faults) {
        let currency = offer.currency.to_string();
        for (nth, price) in offer.prices.iter().enumerate() {
            let paid = self.replica.context().check_price(price.amount, &currency);
            faults.take(&format!("/prices/{nth}/amount"), paid);
        }
    }

    /// "No versions" changes nothing where there are none. Unsaid, it needs no level that a cluster may still lack.
    fn drop_idle_formats(&self, action: &mut Action) {
        if let Action::CreatePerformance { offer, .. } = action {
            offer.formats.take_if(|formats| formats.is_empty());
        } else if let Action::UpdatePerformance { performance, offer, .. } = action {
            let index = self.replica.catalog_copy().read();
            let has_none =
                index.performance_or_draft(*performance).is_some_and(|known| known.formats.is_empty());
            offer.formats.take_if(|formats| has_none && formats.is_empty());
        }
    }

    /// Refuses a date of a draft in a group whose home may know no drafts, and would sell it.
    async fn check_keeps_draft(&self, event: EventId, venue: u32) -> Result<(), Failure> {
        if self.replica.catalog_copy().read().draft(event).is_none() {
            return Ok(());
        }
        let group = self.replica.context().group(Partition::Venue(venue), self.replica.id());
        let level = match self.replica.replica_for(Partition::Venue(venue)) {
            Some(replica) => replica.group().level(),
            None => self.replica.status_of(group).await?.level,
        };
        if level >= levels::SHOWCASE { Ok(()) } else { Err(Failure::TooNew { group, level }) }
    }

    /// Says who has a hall, and when.
    fn who_has_the_hall(&self, by: PerformanceId) -> String {
        let index = self.replica.catalog_copy().read();
        let Some(shown) = index.performance_or_draft(by) else {
            return format!("{by} has the hall at that time");
        };
        let title = index
            .event_or_draft(shown.event)
            .map_or_else(|| by.to_string(), |event| event.facts.title.clone());
        let zone = index.zone(shown.venue);
        let at = |ms: u64, form: &str| {
            let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
            let at = ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), zone.clone());
            at.strftime(form).to_string()
        };
        let from = at(shown.schedule.starts_at_ms, "%Y-%m-%d %H:%M");
        let until = at(shown.schedule.hall_until_ms(), "%H:%M");
        format!("from {from} until {until} the hall has {title}")
    }

    /// Says how long a performance has its hall: as long as its event is; and who may not be able to come because its start is
    /// moved. Until the venue's group can keep that, nothing is said.
    fn occupy(
        &self,
        event: Option<EventId>,
        venue: u32,
        before: Option<&Performance>,
        schedule: &mut Schedule,
    ) {
        let home = self.replica.replica_for(Partition::Venue(venue));
        let level = home.as_ref().unwrap_or(&self.replica).group().level();
        let index = self.replica.catalog_copy().read();
        let event = event.and_then(|event| index.event_or_draft(event));
        let length_ms = event.map_or(LENGTH_USUAL_MS, |event| event.facts.length_ms());
        schedule.occupancy = (level >= levels::HALLS).then(|| Occupancy {
            until_ms: schedule.starts_at_ms.saturating_add(length_ms),
            is_shared: schedule.shares_hall(),
            ends_sale: event.is_some_and(|event| event.facts.duration_min.is_some()),
            moved: before
                .filter(|before| index.draft(before.event).is_none())
                .and_then(|before| moved(before, schedule.starts_at_ms, self.replica.now_ms())),
        });
    }

    /// The action with what its group cannot know by itself: a venue's number, who owns an event of another group, and how long
    /// that is.
    async fn addressed(&self, key: Option<Key>, mut action: Action) -> Result<Action, WriteError> {
        match &mut action {
            Action::CreateVenue { number: number @ None, facts, .. } => {
                *number = Some(self.place(key, facts).await?);
            }
            Action::CreatePerformance { event, event_owner, hall, offer, .. } => {
                self.check_keeps_draft(*event, hall.partition()).await?;
                self.occupy(Some(*event), hall.partition(), None, &mut offer.schedule);
                let index = self.replica.catalog_copy().read();
                *event_owner = index.event_or_draft(*event).map(|event| event.stamp.owner);
            }
            Action::UpdatePerformance { performance, offer: Offer { schedule, .. }, .. }
            | Action::Reschedule { performance, schedule, .. } => {
                let before = self.replica.catalog_copy().read().performance_or_draft(*performance).cloned();
                let event = before.as_ref().map(|before| before.event);
                self.occupy(event, performance.partition(), before.as_deref(), schedule);
            }
            Action::CreateHall { venue, seat_map, .. } => {
                fit_to_level(&self.replica, venue.partition(), seat_map)
            }
            Action::PutSeatMap { hall, seat_map, .. } => {
                fit_to_level(&self.replica, hall.partition(), seat_map)
            }
            // Its performances may be in other groups, where the catalog does not see them.
            Action::DeleteEvent { event, version } => {
                let index = self.replica.catalog_copy().read();
                let known = index.event_or_draft(*event).map(|event| event.stamp.version);
                // Whoever deletes another version than there is hears that first.
                let is_current = version.is_none() || *version == known;
                if is_current && index.performances_of(*event).next().is_some() {
                    return Err(Refusal::HasPerformances.into());
                }
            }
            Action::CreateVenue { number: Some(_), .. }
            | Action::UpdateVenue { .. }
            | Action::EditPictures { .. }
            | Action::DeleteVenue { .. }
            | Action::RenameHall { .. }
            | Action::DeleteHall { .. }
            | Action::CreateEvents { .. }
            | Action::Programme(_)
            | Action::UpdateEvent { .. }
            | Action::CancelPerformance { .. }
            | Action::DeletePerformance { .. }
            | Action::Transfer(_) => {}
        }
        Ok(action)
    }

    /// Has a venue placed; tells its number.
    async fn place(&self, key: Option<Key>, facts: &VenueFacts) -> Result<u32, Failure> {
        let context = self.replica.context();
        let group = context.views.now().group_for_venue(self.replica.id(), facts.point);
        let placed = directory::Command::PlaceVenue { group };
        let venue = match self.replica.directory(key.map(for_placement), placed).await? {
            Ok(directory::Outcome::Placed(venue)) => venue,
            other => {
                let what = format!("a venue was to be placed, and the answer was {other:?}");
                return Err(Failure::Broken(marquee_ledger::Broken::Contradiction { what }));
            }
        };
        // This node must know where the venue is before it writes to it.
        context.await_placement(venue).await?;
        Ok(venue)
    }

    /// Makes one thing and tells its id.
    ///
    /// # Errors
    /// As [`write`](Self::write).
    pub async fn create(&self, key: Option<Key>, action: Action) -> Result<Created, WriteError> {
        match self.write(key, action).await? {
            Outcome::Created(made) if made.len() == 1 => Ok(made[0]),
            other @ (Outcome::Created(_)
            | Outcome::Updated { .. }
            | Outcome::Deleted
            | Outcome::Transferred(_)) => {
                let what = format!("one thing was to be made, and the answer was {other:?}");
                Err(Failure::Broken(marquee_ledger::Broken::Contradiction { what }).into())
            }
        }
    }
}

/// Leaves out of a map what its venue's group cannot keep yet and nobody asked for, so that halls can be drawn while a cluster is
/// updated. A focal point that its author set stays, and is refused until then.
pub fn fit_to_level(replica: &Replica, venue: u32, map: &mut SeatMap) {
    let home = replica.replica_for(Partition::Venue(venue));
    if home.as_ref().unwrap_or(replica).group().level() < levels::FOCAL_POINTS {
        map.best.take_if(|best| best.chosen().is_none());
    }
}

/// What follows for those who had bought, or were about to, when a performance gets this start.
fn moved(before: &Performance, starts_at_ms: u64, now_ms: u64) -> Option<Moved> {
    if before.schedule.starts_at_ms == starts_at_ms {
        return before.schedule.occupancy.and_then(|occupancy| occupancy.moved);
    }
    let pace = before.sale.pace;
    Some(Moved {
        bought_before_ms: now_ms.saturating_add(pace.hold_ms).saturating_add(pace.extension_ms),
        whole_until_ms: whole_until_ms(starts_at_ms, now_ms),
    })
}

/// Until when those who had bought get the whole price back if the start is moved now.
#[must_use]
pub fn whole_until_ms(starts_at_ms: u64, now_ms: u64) -> u64 {
    now_ms.saturating_add(WHOLE_BACK_MS).min(starts_at_ms)
}

/// The key of the placement that belongs to a request's key: a repetition gets the same number.
const fn for_placement(key: Key) -> Key {
    Key { id: key.id ^ 0x706c_6163_656d_656e_7400, body: key.body }
}

fn check(action: &mut Action, faults: &mut Faults) {
    match action {
        Action::CreateVenue { key, facts, .. } => {
            faults.key(key.as_deref());
            checks::venue(facts, faults);
        }
        Action::UpdateVenue { facts, .. } => checks::venue(facts, faults),
        Action::CreateHall { key, name, .. } => {
            faults.key(key.as_deref());
            clear(name);
            faults.line("/name", name);
        }
        Action::RenameHall { name, .. } => {
            clear(name);
            faults.line("/name", name);
        }
        Action::CreateEvents { events } | Action::Programme(Act::Draft { events, .. }) => {
            for (nth, (key, facts)) in events.iter_mut().enumerate() {
                faults.within(&format!("/events/{nth}"), |faults| {
                    faults.key(key.as_deref());
                    checks::event(facts, faults);
                });
            }
        }
        Action::UpdateEvent { facts, .. } => checks::event(facts, faults),
        Action::CreatePerformance { key, offer, .. } => {
            faults.key(key.as_deref());
            checks::offer(offer, faults);
        }
        Action::UpdatePerformance { offer, .. } => checks::offer(offer, faults),
        Action::Reschedule { schedule, .. } => checks::schedule(schedule, faults),
        Action::CancelPerformance { reason, .. } => {
            clear(reason);
            if reason.trim().is_empty() {
                faults.add("/reason", "must say why: the buyers are told");
            }
            faults.text("/reason", reason, REASON_CHARS_MAX);
        }
        // The part checks the seat map itself, and an album its captions; the others have no facts.
        Action::PutSeatMap { .. }
        | Action::EditPictures { .. }
        | Action::DeleteVenue { .. }
        | Action::DeleteHall { .. }
        | Action::DeleteEvent { .. }
        | Action::Programme(_)
        | Action::DeletePerformance { .. }
        | Action::Transfer(_) => {}
    }
}

fn told(faults: &[Fault]) -> String {
    let told = faults.iter().map(|fault| format!("{}: {}", fault.pointer, fault.detail));
    told.collect::<Vec<_>>().join("; ")
}
