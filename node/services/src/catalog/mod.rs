//! Validated writes to the catalog: venues, halls, events and performances, with their images, reviews and publication.
//!
//! The catalog's state machine trusts its input. All input is sanitized and validated here, whether it comes
//! from the API, a web page or an import.

pub mod capacity;
mod deletion;
pub mod duplication;
pub mod durations;
mod event_supplements;
pub mod hall;
pub mod images;
mod placement;
pub mod planner;
pub mod publishing;
pub mod quotas;
pub mod repetition;
pub mod rescheduling_impact;
mod restrictions;
pub mod review_queries;
pub mod reviews;
pub mod scheduling;
mod setup;
pub mod standing;
pub(crate) mod step_keys;
pub mod strict_times;
mod table_detection;
mod time_zones;
pub mod venue_updates;

use futures_util::FutureExt as _;
use jiff::{Timestamp, ZonedDateTime};
use marquee_cluster::audit_notes;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::{DEFAULT_DURATION_MS, HallOccupancy, Rescheduling};
use marquee_ledger::{AccountId, EventId, OrganizationId, PerformanceId, RequestKey, VenueId};
use marquee_state::catalog::ActionRequest;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{
    Action, Actor, CreatedEntity, Outcome, PerformanceOffer, PerformanceSetup, Refusal,
};
use marquee_state::catalog::entity::{Performance, Schedule, VenueDetails};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::catalog::rules::{TaxSetting, validate_currency_change};
use marquee_state::catalog::terms::{RecordSupplement, TicketPolicy};
use marquee_state::catalog::validation::{self, FieldFault, FieldFaults};
use marquee_state::directory;
use marquee_state::organizations::{Grant, Resource, is_hall_shared_with};
use marquee_state::partition::Partition;
use marquee_state::sanitize::strip_invisible_in_place;
use quotas::QuotaExceeded;
pub(crate) use restrictions::DecodedWriteError;
pub use step_keys::derive_idempotency_key;

use crate::gift_cards::products;
use crate::organizations::shares;
use crate::pricing::promo_codes::copy_to_venues;

/// The maximum length of a cancellation reason, in characters.
pub const REASON_CHARS_MAX: usize = 1_000;

/// How long existing buyers can get a full refund after a performance is rescheduled. The period ends at the
/// new start at the latest.
const FULL_REFUND_WINDOW_MS: u64 = 14 * 24 * 60 * 60 * 1_000;

/// Writes to the catalog on behalf of an organization or an operator.
#[derive(Clone)]
pub struct CatalogWriter {
    pub(crate) replica: Replica,
    pub(crate) by: Actor,
    /// The member's authorization, whose venue limit applies to every write.
    pub(crate) grant: Option<Grant>,
    /// Whether [`Self::check_total_quotas`] has already counted this writer's actions.
    is_within_quotas: bool,
}

/// Data that is stored with an action's result, and that the released action has no field for.
pub(crate) enum ActionSupplement {
    Terms(Box<RecordSupplement>),
    /// The terms of a new performance, with its capacity and admission rules.
    Setup(Box<RecordSupplement>, Box<PerformanceSetup>),
    /// The notes for visitors and the ticket policies.
    Events(Vec<String>, Vec<TicketPolicy>),
}

/// The reason a catalog write failed.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// Validation failed. Each JSON pointer is relative to the action's input.
    #[error("{}", format_faults(.0))]
    Invalid(Vec<FieldFault>),
    /// Another performance occupies the hall at that time.
    #[error("{detail}")]
    HallTaken {
        /// The conflicting performance.
        by: PerformanceId,
        /// A description of the conflict.
        detail: String,
    },
    /// The write would exceed one of the organizer's quotas.
    #[error(transparent)]
    Quota(#[from] QuotaExceeded),
    /// The catalog rejected the command.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl CatalogWriter {
    /// Creates a writer for `account`. An operator may also change what others own.
    #[must_use]
    pub const fn new(replica: Replica, account: AccountId, operator: bool) -> Self {
        Self { replica, by: Actor { account, operator }, grant: None, is_within_quotas: false }
    }

    /// Creates a writer for an authorized caller. A member writes for the organization, and an operator in their
    /// own name.
    #[must_use]
    pub fn for_grant(replica: &Replica, grant: &Grant) -> Self {
        let operator = grant.is_operator();
        let account = if operator { grant.account } else { grant.organization.owner() };
        Self {
            replica: replica.clone(),
            by: Actor { account, operator },
            grant: Some(grant.clone()),
            is_within_quotas: false,
        }
    }

    /// Returns the owner on whose behalf this writes. For a member, that is the organization, not the person.
    #[must_use]
    pub const fn actor(&self) -> Actor {
        self.by
    }

    /// Returns the replica through which this writes.
    #[must_use]
    pub const fn replica(&self) -> &Replica {
        &self.replica
    }

    /// Validates and executes an action. The idempotency key makes a retry safe.
    ///
    /// # Errors
    /// If the action is invalid or rejected, or there is no response. Only in the last case may it have been
    /// applied.
    #[compile_once]
    pub async fn write(&self, key: Option<RequestKey>, mut action: Action) -> Result<Outcome, WriteError> {
        let supplement = self.derive_supplement(&mut action, None, None)?;
        self.execute(key, action, supplement.map(ActionSupplement::Terms)).await
    }

    /// Checks the caller's permission and the input, and returns the command's actor.
    fn check_action(&self, action: &mut Action) -> Result<Actor, WriteError> {
        let by = self.authorize(action)?;
        self.check_restrictions(action)?;
        self.validate(action)?;
        Ok(by)
    }

    pub(crate) fn validate(&self, action: &mut Action) -> Result<(), WriteError> {
        let mut faults = FieldFaults::default();
        self.preserve_publication(action, &mut faults);
        validate_action(action, &mut faults);
        if let Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } = &*action {
            self.check_prices(offer, &mut faults);
        }
        self.check_kept_rules(action, &mut faults);
        faults.finish().map_err(WriteError::Invalid)
    }

    #[compile_once]
    pub(crate) async fn execute(
        &self,
        key: Option<RequestKey>,
        mut action: Action,
        supplement: Option<ActionSupplement>,
    ) -> Result<Outcome, WriteError> {
        let by = self.check_action(&mut action)?;
        if !self.is_within_quotas {
            self.check_quotas(quotas::added_by(&action))?;
            self.check_size(&action)?;
        }
        self.withhold_reason(&mut action);
        self.omit_empty_formats(&mut action);
        self.omit_empty_rules(&mut action);
        let mut action = self.complete_action(key, action).await?;
        self.check_share_terms(&mut action)?;
        audit_notes::note_organization(self.seller_changed_by_operator(&action));
        let new_venue = self.new_venue_of_event(&action);
        let updated_venue = if let Action::UpdateVenue { venue, .. } = &action { Some(*venue) } else { None };
        let deleted_venue = if let Action::DeleteVenue { venue, .. } = &action { Some(*venue) } else { None };
        let updated_event = if let Action::UpdateEvent { event, facts, .. } = &action {
            Some((*event, facts.duration_min))
        } else {
            None
        };
        let context = self.replica.context();
        let command = ActionRequest { by, action };
        let partition = command.action.partition().map_or(Partition::Here, Partition::Venue);
        let is_own_group = context.owning_group(partition, self.replica.id()) == self.replica.id();
        let answer = match supplement {
            Some(ActionSupplement::Terms(terms)) => self.submit_with_terms(key, command, terms).await?,
            Some(ActionSupplement::Setup(terms, setup)) => {
                self.submit_with_setup(key, command, terms, setup).await?
            }
            Some(ActionSupplement::Events(notes, policies)) => {
                self.submit_events(key, command, notes, policies).await?
            }
            None => self.replica.submit_catalog(key, command).await?,
        };
        // `Replica::submit_catalog` waits only for writes to other groups, but a follower's copy also lags behind
        // its own group.
        if is_own_group
            && !self.replica.is_leader()
            && let Ok(outcome) = &answer
        {
            context.await_catalog_update(outcome).await;
        }
        if let Some((event, venue)) = new_venue.filter(|_new| answer.is_ok()) {
            copy_to_venues(&self.replica, event, [venue].into()).boxed().await;
        }
        if let Some(venue) = updated_venue.filter(|_venue| answer.is_ok()) {
            venue_updates::continue_after_change(&self.replica, venue).await;
        }
        if let Some(venue) = deleted_venue.filter(|_venue| answer.is_ok()) {
            self.delete_venue_terms(venue).await;
        }
        if let (Some((event, duration_min)), Ok(Outcome::Updated { version })) = (updated_event, &answer) {
            self.apply_saved_duration(event, *version, duration_min).boxed().await?;
        }
        match answer {
            Err(Refusal::Sale(marquee_ledger::Refusal::HallTaken { by })) => {
                Err(WriteError::HallTaken { by, detail: self.describe_hall_conflict(by) })
            }
            answered => Ok(answered?),
        }
    }

    /// Returns the owner of the first event that an operator changes. Unlike a member's grant, an operator's may name
    /// another organization.
    fn seller_changed_by_operator(&self, action: &Action) -> Option<OrganizationId> {
        let grant = self.grant.as_ref().filter(|grant| grant.is_operator())?;
        let event = if let Action::CreatePerformance { event, .. } = action {
            Resource::Event(*event)
        } else {
            affected_resources(action, grant.organization)
                .into_iter()
                .find(|resource| matches!(resource, Resource::Event(_)))?
        };
        event.organization(&self.replica.catalog_cache().read())
    }

    /// Returns the event and the venue if the action schedules the event's only upcoming performance there. The venue
    /// then needs the event's promo codes.
    fn new_venue_of_event(&self, action: &Action) -> Option<(EventId, VenueId)> {
        let Action::CreatePerformance { event, hall, .. } = action else { return None };
        let now_ms = self.replica.now_ms();
        let catalog = self.replica.catalog_cache().read();
        let venue = catalog.hall(*hall)?.venue;
        let is_new = catalog.run_schedule(*event, venue, now_ms..u64::MAX).next().is_none();
        is_new.then_some((*event, venue))
    }

    /// Checks the member's venue limit, and returns the command's actor. The state machine checks ownership.
    pub(crate) fn authorize(&self, action: &Action) -> Result<Actor, Refusal> {
        let catalog = self.replica.catalog_cache().read();
        let organization = self.organization();
        if let Some(grant) = &self.grant
            && !affected_resources(action, organization)
                .into_iter()
                .all(|resource| grant.is_within_venue_limit(&catalog, resource))
        {
            tracing::info!(account = %grant.account, "catalog write denied: the caller is limited to other venues");
            return Err(Refusal::NotYours);
        }
        // The state machine knows only who created an object. The command therefore waives its ownership checks for
        // what an operator added to the organization's venue or event, and for a guest's event in a shared hall.
        let mut is_waived = affected_resources(action, organization)
            .into_iter()
            .any(|resource| is_added_by_operator(&catalog, resource, organization));
        if let Action::CreatePerformance { event, hall, .. } = action {
            is_waived = Resource::Event(*event).organization(&catalog) == Some(organization)
                && (is_waived || is_hall_shared_with(&catalog, *hall, organization));
        }
        Ok(Actor { operator: self.by.operator || is_waived, ..self.by })
    }

    fn check_share_terms(&self, action: &mut Action) -> Result<(), WriteError> {
        let organization = OrganizationId::from_owner(self.by.account);
        let mut faults = FieldFaults::default();
        shares::check_schedule(&self.replica.catalog_cache().read(), organization, action, &mut faults);
        faults.finish().map_err(WriteError::Invalid)
    }

    fn check_prices(&self, offer: &PerformanceOffer, faults: &mut FieldFaults) {
        let currency = offer.currency.to_string();
        for (nth, price) in offer.prices.iter().enumerate() {
            let paid = self.replica.context().check_price(price.amount, &currency);
            faults.ok_or_record(&format!("/prices/{nth}/amount"), paid);
        }
    }

    fn check_kept_rules(&self, action: &Action, faults: &mut FieldFaults) {
        let Action::UpdatePerformance { performance, offer, .. } = action else { return };
        let index = self.replica.catalog_cache().read();
        if let Some(known) = index.performance_or_draft(*performance) {
            validate_currency_change(&known.sale, offer, faults);
        }
    }

    /// Keeps a planned performance planned if an edit repeats the stored start of its sale. Rejects an empty sales
    /// window for a published one, which would hide it from its ticket holders.
    fn preserve_publication(&self, action: &mut Action, faults: &mut FieldFaults) {
        let (Action::UpdatePerformance { performance, offer: PerformanceOffer { schedule, .. }, .. }
        | Action::Reschedule { performance, schedule, .. }) = action
        else {
            return;
        };
        let stored = self
            .replica
            .catalog_cache()
            .read()
            .performance_or_draft(*performance)
            .map(|known| known.schedule);
        let Some(stored) = stored else { return };
        if stored.is_planned() && schedule.on_sale_from_ms == stored.on_sale_from_ms {
            *schedule = schedule.into_planned();
        } else if schedule.is_planned() && !stored.is_planned() {
            faults.add("/on_sale_until", "must be after the sale begins");
        }
    }

    /// Omits a performance's empty list of formats where it changes nothing, so that the command does not
    /// need a feature level that the cluster may lack.
    fn omit_empty_formats(&self, action: &mut Action) {
        if let Action::CreatePerformance { offer, .. } = action {
            offer.formats.take_if(|formats| formats.is_empty());
        } else if let Action::UpdatePerformance { performance, offer, .. } = action {
            let index = self.replica.catalog_cache().read();
            let has_none =
                index.performance_or_draft(*performance).is_some_and(|known| known.formats.is_empty());
            offer.formats.take_if(|formats| has_none && formats.is_empty());
        }
    }

    /// Omits removals of rules that are not set, for the same reason as [`Self::omit_empty_formats`].
    fn omit_empty_rules(&self, action: &mut Action) {
        let index = self.replica.catalog_cache().read();
        if let Action::CreatePerformance { offer, .. } = action {
            offer.rules.retain(|change| !change.is_removal());
        } else if let Action::UpdatePerformance { performance, offer, .. } = action {
            let has_none =
                index.performance_or_draft(*performance).is_some_and(|known| known.sale.rules.is_none());
            offer.rules.retain(|change| !(has_none && change.is_removal()));
        } else if let Action::CreateVenue { facts, .. } = action {
            facts.tax.take_if(|tax| *tax == TaxSetting::Cleared);
        } else if let Action::UpdateVenue { venue, facts, .. } = action {
            let has_none = index.venue(*venue).is_some_and(|known| known.facts.tax.is_none());
            facts.tax.take_if(|tax| has_none && *tax == TaxSetting::Cleared);
        }
    }

    /// Describes the performance that occupies a hall, and its times.
    fn describe_hall_conflict(&self, by: PerformanceId) -> String {
        let index = self.replica.catalog_cache().read();
        let Some(shown) = index.performance_or_draft(by) else {
            return format!("the hall is in use by {by} at that time");
        };
        let title = index
            .event_or_draft(shown.event)
            .map_or_else(|| by.to_string(), |event| event.facts.title.clone());
        let zone = index.time_zone(shown.venue);
        let at = |ms: u64, form: &str| {
            let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
            let at = ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), zone.clone());
            at.strftime(form).to_string()
        };
        let from = at(shown.schedule.starts_at_ms, "%Y-%m-%d %H:%M");
        let until = at(shown.schedule.occupied_until_ms(), "%H:%M");
        format!("from {from} until {until} the hall has {title}")
    }

    /// Sets how long a performance occupies its hall, based on its event's duration, and which buyers a
    /// rescheduling affects. A performance that stays at its start keeps its end if a longer one would overlap.
    fn set_hall_occupancy(
        &self,
        event: Option<EventId>,
        before: Option<&Performance>,
        schedule: &mut Schedule,
    ) {
        let index = self.replica.catalog_cache().read();
        let event = event.and_then(|event| index.event_or_draft(event));
        let length_ms = event.map_or(DEFAULT_DURATION_MS, |event| event.facts.length_ms());
        let mut occupancy = HallOccupancy {
            until_ms: schedule.starts_at_ms.saturating_add(length_ms),
            is_shared: schedule.shares_hall(),
            ends_sale: event.is_some_and(|event| event.facts.duration_min.is_some()),
            moved: before.filter(|before| index.is_published(before)).and_then(|before| {
                reschedule_refund_terms(before, schedule.starts_at_ms, self.replica.now_ms())
            }),
        };
        if let Some(before) = before.filter(|before| before.schedule.starts_at_ms == schedule.starts_at_ms)
            && durations::find_obstacle(&index, before, occupancy).is_some()
        {
            occupancy.until_ms = before.schedule.occupied_until_ms();
            occupancy.ends_sale = before.schedule.known_end_ms().is_some();
        }
        schedule.occupancy = Some(occupancy);
    }

    /// Adds the data that the action's group cannot look up itself: a new venue's number, and the owner and
    /// duration of an event in another group.
    async fn complete_action(
        &self,
        key: Option<RequestKey>,
        mut action: Action,
    ) -> Result<Action, WriteError> {
        match &mut action {
            Action::CreateVenue { number: number @ None, facts, .. } => {
                *number = Some(self.place_venue(key, facts).await?);
            }
            Action::CreatePerformance { event, event_owner, offer, .. } => {
                self.set_hall_occupancy(Some(*event), None, &mut offer.schedule);
                let index = self.replica.catalog_cache().read();
                *event_owner = index.event_or_draft(*event).map(|event| event.stamp.owner);
            }
            Action::UpdatePerformance { performance, offer: PerformanceOffer { schedule, .. }, .. }
            | Action::Reschedule { performance, schedule, .. } => {
                let before = self.replica.catalog_cache().read().performance_or_draft(*performance).cloned();
                let event = before.as_ref().map(|before| before.event);
                self.set_hall_occupancy(event, before.as_deref(), schedule);
            }
            // The event's performances may be in other groups, which its own group cannot see.
            Action::DeleteEvent { event, version } => {
                let index = self.replica.catalog_cache().read();
                let known = index.event_or_draft(*event).map(|event| event.stamp.version);
                // A version conflict takes precedence over this error.
                let is_current = version.is_none() || *version == known;
                if is_current && deletion::has_performances(&index, *event) {
                    return Err(Refusal::HasPerformances.into());
                }
            }
            Action::DeleteVenue { venue, .. } if products::has_cards(&self.replica, *venue)? => {
                return Err(Refusal::HasPerformances.into());
            }
            Action::CreateVenue { number: Some(_), .. }
            | Action::UpdateVenue { .. }
            | Action::EditImages { .. }
            | Action::DeleteVenue { .. }
            | Action::CreateHall { .. }
            | Action::PutSeatMap { .. }
            | Action::RenameHall { .. }
            | Action::DeleteHall { .. }
            | Action::CreateEvents { .. }
            | Action::Publication(_)
            | Action::UpdateEvent { .. }
            | Action::CancelPerformance { .. }
            | Action::DeletePerformance { .. }
            | Action::Transfer(_) => {}
        }
        Ok(action)
    }

    /// Assigns a new venue to a group and returns the venue's number.
    async fn place_venue(&self, key: Option<RequestKey>, facts: &VenueDetails) -> Result<u32, Failure> {
        let context = self.replica.context();
        let group = placement::choose_group(&self.replica, facts.point).boxed().await?;
        let placed = directory::Command::PlaceVenue { group };
        let venue = match self.replica.submit_directory(key.map(placement_key), placed).await? {
            Ok(directory::Outcome::Placed(venue)) => venue,
            other => {
                let what = format!("placing a venue returned an unexpected outcome: {other:?}");
                return Err(Failure::Broken(marquee_ledger::FatalError::Contradiction { what }));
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
    #[compile_once]
    pub async fn create(&self, key: Option<RequestKey>, action: Action) -> Result<CreatedEntity, WriteError> {
        match self.write(key, action).await? {
            Outcome::Created(made) if made.len() == 1 => Ok(made[0]),
            other @ (Outcome::Created(_)
            | Outcome::Updated { .. }
            | Outcome::Deleted
            | Outcome::Transferred(_)) => {
                let what = format!("expected one created object, but the outcome was {other:?}");
                Err(Failure::Broken(marquee_ledger::FatalError::Contradiction { what }).into())
            }
        }
    }
}

/// Returns the refund terms for existing and in-progress orders when a performance is rescheduled to
/// `starts_at_ms`.
fn reschedule_refund_terms(before: &Performance, starts_at_ms: u64, now_ms: u64) -> Option<Rescheduling> {
    if before.schedule.starts_at_ms == starts_at_ms {
        return before.schedule.occupancy.and_then(|occupancy| occupancy.moved);
    }
    let pace = before.sale.pace;
    Some(Rescheduling {
        bought_before_ms: now_ms.saturating_add(pace.hold_ms).saturating_add(pace.extension_ms),
        whole_until_ms: full_refund_deadline_ms(starts_at_ms, now_ms),
    })
}

/// Returns the deadline for a full refund if a performance is rescheduled now.
#[must_use]
pub(crate) fn full_refund_deadline_ms(starts_at_ms: u64, now_ms: u64) -> u64 {
    now_ms.saturating_add(FULL_REFUND_WINDOW_MS).min(starts_at_ms)
}

/// Derives the idempotency key of a venue's placement from the request's key, so that a retry gets the same
/// venue number.
const fn placement_key(key: RequestKey) -> RequestKey {
    RequestKey { id: key.id ^ 0x706c_6163_656d_656e_7400, body: key.body }
}

/// Returns whether a resource belongs to an organization that did not create it.
fn is_added_by_operator(catalog: &CatalogIndex, resource: Resource, organization: OrganizationId) -> bool {
    let creator = match resource {
        Resource::Hall(id) => catalog.hall(id).map(|hall| hall.stamp.owner),
        Resource::Performance(id) => {
            catalog.performance_or_draft(id).map(|performance| performance.stamp.owner)
        }
        Resource::Organization(_)
        | Resource::AnyVenueOf(_)
        | Resource::Venue(_)
        | Resource::Event(_)
        | Resource::Sale { .. } => None,
    };
    creator.is_some_and(|creator| creator != organization.owner())
        && resource.organization(catalog) == Some(organization)
}

/// Returns the resources that a member's venue limit must cover for an action.
fn affected_resources(action: &Action, organization: OrganizationId) -> Vec<Resource> {
    let resource = match action {
        Action::CreateVenue { .. } | Action::Transfer(_) => Resource::Organization(organization),
        Action::UpdateVenue { venue, .. }
        | Action::DeleteVenue { venue, .. }
        | Action::CreateHall { venue, .. } => Resource::Venue(*venue),
        Action::RenameHall { hall, .. }
        | Action::PutSeatMap { hall, .. }
        | Action::DeleteHall { hall, .. }
        | Action::CreatePerformance { hall, .. } => Resource::Hall(*hall),
        Action::UpdatePerformance { performance, .. }
        | Action::Reschedule { performance, .. }
        | Action::CancelPerformance { performance, .. }
        | Action::DeletePerformance { performance, .. } => Resource::Performance(*performance),
        Action::UpdateEvent { event, .. }
        | Action::DeleteEvent { event, .. }
        | Action::Publication(
            PublicationAction::RenewPreview(event, _) | PublicationAction::Promote(event, _),
        ) => Resource::Event(*event),
        Action::EditImages { of, .. } => Resource::from(*of),
        Action::Publication(PublicationAction::Publish(events) | PublicationAction::Schedule(events, _)) => {
            return events.iter().copied().map(Resource::Event).collect();
        }
        Action::CreateEvents { .. } | Action::Publication(_) => Resource::AnyVenueOf(organization),
    };
    vec![resource]
}

fn validate_action(action: &mut Action, faults: &mut FieldFaults) {
    match action {
        Action::CreateVenue { key, facts, .. } => {
            faults.check_external_key(key.as_deref());
            validation::validate_venue(facts, faults);
        }
        Action::UpdateVenue { facts, .. } => validation::validate_venue(facts, faults),
        Action::CreateHall { key, name, .. } => {
            faults.check_external_key(key.as_deref());
            strip_invisible_in_place(name);
            faults.check_line("/name", name);
        }
        Action::RenameHall { name, .. } => {
            strip_invisible_in_place(name);
            faults.check_line("/name", name);
        }
        Action::CreateEvents { events } | Action::Publication(PublicationAction::Draft { events, .. }) => {
            for (nth, (key, facts)) in events.iter_mut().enumerate() {
                faults.with_prefix(&format!("/events/{nth}"), |faults| {
                    faults.check_external_key(key.as_deref());
                    validation::validate_event(facts, faults);
                });
            }
        }
        Action::UpdateEvent { facts, .. } => validation::validate_event(facts, faults),
        Action::CreatePerformance { key, offer, .. } => {
            faults.check_external_key(key.as_deref());
            validation::validate_offer(offer, faults);
        }
        Action::UpdatePerformance { offer, .. } => validation::validate_offer(offer, faults),
        Action::Reschedule { schedule, .. } => validation::validate_schedule(schedule, faults),
        Action::CancelPerformance { reason, .. } => {
            strip_invisible_in_place(reason);
            if reason.trim().is_empty() {
                faults.add("/reason", "is required: the buyers will see it");
            }
            faults.check_text("/reason", reason, REASON_CHARS_MAX);
        }
        // The state machine validates seat maps, and `Album` validates captions. The other actions have no
        // input to validate.
        Action::PutSeatMap { .. }
        | Action::EditImages { .. }
        | Action::DeleteVenue { .. }
        | Action::DeleteHall { .. }
        | Action::DeleteEvent { .. }
        | Action::Publication(_)
        | Action::DeletePerformance { .. }
        | Action::Transfer(_) => {}
    }
}

fn format_faults(faults: &[FieldFault]) -> String {
    let reported = faults.iter().map(|fault| format!("{}: {}", fault.pointer, fault.detail));
    reported.collect::<Vec<_>>().join("; ")
}
