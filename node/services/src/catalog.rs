//! Validated writes to the catalog.
//!
//! The catalog's state machine trusts its input. All input is sanitized and validated here, whether it comes
//! from the API, a web page or an import.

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

/// The maximum length of a cancellation reason, in characters.
pub const REASON_CHARS_MAX: usize = 1_000;

/// How long existing buyers can get a full refund after a performance is rescheduled. The period ends at the
/// new start at the latest.
const WHOLE_BACK_MS: u64 = 14 * 24 * 60 * 60 * 1_000;

/// Writes to the catalog on behalf of an account.
#[derive(Clone)]
pub struct Writer {
    replica: Replica,
    by: By,
}

/// The reason a catalog write failed.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// Validation failed. Each JSON pointer is relative to the action's input.
    #[error("{}", told(.0))]
    Invalid(Vec<Fault>),
    /// Another performance occupies the hall at that time.
    #[error("{detail}")]
    HallTaken {
        /// The conflicting performance.
        by: PerformanceId,
        /// A description of the conflict.
        detail: String,
    },
    /// The catalog rejected the command.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl Writer {
    /// Creates a writer for `account`. An operator may also change what others own.
    #[must_use]
    pub const fn new(replica: Replica, account: AccountId, operator: bool) -> Self {
        Self { replica, by: By { account, operator } }
    }

    /// Returns the account on whose behalf this writes.
    #[must_use]
    pub const fn by(&self) -> By {
        self.by
    }

    /// Returns the replica through which this writes.
    #[must_use]
    pub const fn home(&self) -> &Replica {
        &self.replica
    }

    /// Validates and executes an action. The idempotency key makes a retry safe.
    ///
    /// # Errors
    /// If the action is invalid or rejected, or there is no response. Only in the last case may it have been
    /// applied.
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
        // `Replica::catalog` waits only for writes to other groups, but a follower's copy also lags behind
        // its own group.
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

    /// Omits a performance's empty list of formats where it changes nothing, so that the command does not
    /// need a feature level that the cluster may lack.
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

    /// Rejects a performance of a draft event if its venue's group does not support drafts yet and would put
    /// it on sale.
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

    /// Describes the performance that occupies a hall, and its times.
    fn who_has_the_hall(&self, by: PerformanceId) -> String {
        let index = self.replica.catalog_copy().read();
        let Some(shown) = index.performance_or_draft(by) else {
            return format!("the hall is in use by {by} at that time");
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

    /// Sets how long a performance occupies its hall, based on its event's duration, and which buyers a
    /// rescheduling affects. Leaves this unset until the venue's group has the required feature level.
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

    /// Adds the data that the action's group cannot look up itself: a new venue's number, and the owner and
    /// duration of an event in another group.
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
            // The event's performances may be in other groups, which its own group cannot see.
            Action::DeleteEvent { event, version } => {
                let index = self.replica.catalog_copy().read();
                let known = index.event_or_draft(*event).map(|event| event.stamp.version);
                // A version conflict takes precedence over this error.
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

    /// Assigns a new venue to a group and returns the venue's number.
    async fn place(&self, key: Option<Key>, facts: &VenueFacts) -> Result<u32, Failure> {
        let context = self.replica.context();
        let group = context.views.now().group_for_venue(self.replica.id(), facts.point);
        let placed = directory::Command::PlaceVenue { group };
        let venue = match self.replica.directory(key.map(for_placement), placed).await? {
            Ok(directory::Outcome::Placed(venue)) => venue,
            other => {
                let what = format!("placing a venue returned an unexpected outcome: {other:?}");
                return Err(Failure::Broken(marquee_ledger::Broken::Contradiction { what }));
            }
        };
        // This node must know the venue's group before it can write to the venue.
        context.await_placement(venue).await?;
        Ok(venue)
    }

    /// Executes an action that creates one object, and returns its id.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    pub async fn create(&self, key: Option<Key>, action: Action) -> Result<Created, WriteError> {
        match self.write(key, action).await? {
            Outcome::Created(made) if made.len() == 1 => Ok(made[0]),
            other @ (Outcome::Created(_)
            | Outcome::Updated { .. }
            | Outcome::Deleted
            | Outcome::Transferred(_)) => {
                let what = format!("expected one created object, but the outcome was {other:?}");
                Err(Failure::Broken(marquee_ledger::Broken::Contradiction { what }).into())
            }
        }
    }
}

/// Removes automatically derived seat map data that the venue's group does not support yet, so that halls can
/// be edited during a rolling upgrade. An explicitly set focal point is kept, and is rejected until the
/// upgrade completes.
pub fn fit_to_level(replica: &Replica, venue: u32, map: &mut SeatMap) {
    let home = replica.replica_for(Partition::Venue(venue));
    if home.as_ref().unwrap_or(replica).group().level() < levels::FOCAL_POINTS {
        map.best.take_if(|best| best.chosen().is_none());
    }
}

/// Returns the refund terms for existing and in-progress orders when a performance is rescheduled to
/// `starts_at_ms`.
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

/// Returns the deadline for a full refund if a performance is rescheduled now.
#[must_use]
pub fn whole_until_ms(starts_at_ms: u64, now_ms: u64) -> u64 {
    now_ms.saturating_add(WHOLE_BACK_MS).min(starts_at_ms)
}

/// Derives the idempotency key of a venue's placement from the request's key, so that a retry gets the same
/// venue number.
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
                faults.add("/reason", "is required: the buyers will see it");
            }
            faults.text("/reason", reason, REASON_CHARS_MAX);
        }
        // The state machine validates seat maps, and `Album` validates captions. The other actions have no
        // input to validate.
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
