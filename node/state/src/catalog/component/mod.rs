//! The catalog component of the state machine. All writes to its tables happen here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::catalog::terms::{PerformanceStatus, Price};
use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::operations::migration::StoredAnswer;
use marquee_ledger::{
    AccountId, EventId, FatalError, HallId, OrganizationId, PerformanceId, TableVisitor, VenueId,
};
use redb::{ReadTransaction, WriteTransaction};

mod end_times;
mod gift_card_products;
mod images;
mod migration;
mod publication;
mod sold_out_tiers;
mod tax;
mod terms;
mod venue_changes;

use self::end_times::EndTimes;
use super::command::{
    Action, ActionRequest, Actor, Change, Command, CreatedEntity, EVENT_BATCH_MAX, Outcome, PerformanceOffer,
    PerformanceSetup, Refusal,
};
use super::entity::{
    EntityMetadata, Event, EventDetails, Hall, Performance, Schedule, SeatMapSummary, TermsOfSale, Venue,
    VenueDetails,
};
use super::migration::{MigrationStage, MigrationStatus};
use super::presentation::EventPresentation;
use super::publication::{DraftState, PreviewKey};
use super::seat_map::{SeatMap, to_ledger_layout};
use super::tables::{EntityKind, Snapshot, TableNames, Tables};
use super::venue_update::{TimeShift, VENUE_UPDATE_BATCH_SIZE};
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{Component, EntryContext};
use crate::levels;
use crate::machine::{PublicChange, PublicSupplements};
use crate::partition::Partition;

/// The maximum number of seat map versions per hall.
const MAP_VERSIONS_MAX: usize = 500;

/// The catalog's interface to the ledger. Calls take effect within the same log entry.
pub trait LedgerAccess {
    /// Applies a ledger command. A refused command changes nothing.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn ask(
        &mut self,
        command: marquee_ledger::Command,
    ) -> Result<Result<marquee_ledger::Outcome, marquee_ledger::Refusal>, FatalError>;

    /// Records the seller of an event that has just got a performance at `venue`. The default is for a ledger that
    /// stores no sellers.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn record_seller(
        &mut self,
        _venue: &Venue,
        _event: EventId,
        _seller: OrganizationId,
    ) -> Result<(), FatalError> {
        Ok(())
    }

    /// Creates or updates a gift card or pass product, and returns whether the ledger accepted it.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn offer_cards(&mut self, _id: PerformanceId, _product: &CardProduct) -> Result<bool, FatalError> {
        Ok(false)
    }

    /// Returns whether the orders of undone imports are all that prevents a performance's deletion.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn may_hide(&self, _performance: PerformanceId) -> Result<bool, FatalError> {
        Ok(false)
    }

    /// Returns whether any ticket may have been issued for a performance.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn may_have_tickets(&self, _performance: PerformanceId) -> Result<bool, FatalError> {
        Ok(true)
    }

    /// Replaces a performance's quantity limits. Call it after the ledger has accepted the terms, if the old or the new
    /// limits are not empty. The ledger cannot refuse. The default is for a ledger that stores no limits.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn limit_quantities(
        &mut self,
        _performance: PerformanceId,
        _limits: &marquee_ledger::pricing::QuantityLimits,
    ) -> Result<(), FatalError> {
        Ok(())
    }
}

/// The catalog of one group.
pub struct Catalog {
    names: TableNames,
    /// The migration status of each venue that is moving or has moved.
    migrations: BTreeMap<u32, MigrationStatus>,
    news_lead: u64,
    end_times: EndTimes,
    /// The supplements of the records that were reported as changes, until they are published.
    supplements: PublicSupplements,
}

impl Catalog {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self {
            names: TableNames::new(namespace),
            migrations: BTreeMap::new(),
            news_lead: 0,
            end_times: EndTimes::default(),
            supplements: PublicSupplements::default(),
        }
    }

    /// Returns the venues that may have records here but belong to another group.
    #[must_use]
    pub fn venues_elsewhere(&self) -> BTreeSet<u32> {
        let away = self.migrations.iter().filter(|(_venue, migration)| !migration.stage.publishes_changes());
        away.map(|(venue, _migration)| *venue).collect()
    }

    /// Returns the offset between this group's log index and the sequence numbers (*stamps*) of its change
    /// events.
    ///
    /// Successive groups may publish changes to the same entity, and the higher stamp wins. A stamp is the
    /// index of the log entry that caused the change, plus this offset. The offset grows when a venue arrives
    /// from a group with higher stamps. Stamps therefore follow log order within a group, and keep increasing
    /// for a venue across groups.
    #[must_use]
    pub const fn change_stamp_offset(&self) -> u64 {
        self.news_lead
    }

    pub(crate) fn take_supplements(&mut self) -> PublicSupplements {
        std::mem::take(&mut self.supplements)
    }

    /// Applies a command's rule, unless its venue is moving or has moved.
    fn run(
        &mut self,
        entry: &mut EntryContext<'_>,
        by: Actor,
        venue: Option<u32>,
        changes: &mut Vec<Change>,
        rule: &dyn Fn(&mut ApplyContext<'_, '_>) -> Result<Outcome, ApplyError>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let migration = venue.and_then(|owner| self.migrations.get(&owner));
        if migration.is_some_and(|migration| migration.stage != MigrationStage::Owned) {
            return Ok(Err(Refusal::Sale(marquee_ledger::Refusal::Moved)));
        }
        let tables = Tables::open(entry.state, &self.names)?;
        let at = entry.at;
        let sales = &mut *entry.sales;
        let migrations = &mut self.migrations;
        let news_lead = &mut self.news_lead;
        let now_ms = at.now_ms;
        let announces = entry.level >= levels::EMAIL_MESSAGES;
        let keeps_kinds = entry.level >= levels::SALES_TOTALS;
        let at_index = at.index;
        let first_change = changes.len();
        let mut step = ApplyContext {
            tables,
            at_index,
            now_ms,
            by,
            sales,
            changes,
            migrations,
            news_lead,
            end_times: &self.end_times,
            venue_batch_size: if entry.level >= levels::PRICE_LISTS {
                VENUE_UPDATE_BATCH_SIZE
            } else {
                usize::MAX
            },
            announces,
            has_drafts: entry.level >= levels::IMAGES_AND_DRAFTS,
            announces_venue_changes: entry.level >= levels::CANCELLATION_FOLLOW_UP,
            keeps_kinds,
            keeps_causes: entry.level >= levels::FORMER_CAUSES,
            keeps_starts: entry.level >= levels::EARLIER_STARTS,
            bounds_cleanup: entry.level >= levels::BOUNDED_CLEANUP,
        };
        let result = rule(&mut step);
        if entry.level >= levels::PRICE_LISTS {
            step.tables.collect_supplements(&step.changes[first_change..], &mut self.supplements)?;
        }
        drop(step);
        self.end_times.apply_changes(&changes[first_change..]);
        split_refusal(result)
    }

    pub(crate) fn skip_change_stamps(
        &mut self,
        state: &WriteTransaction,
        count: u64,
    ) -> Result<(), FatalError> {
        self.news_lead += count;
        Tables::open(state, &self.names)?.put_change_stamp_offset(self.news_lead)
    }
}

impl Component for Catalog {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Loads the migration state and reports the stored entities in `all`. Omits seat maps, which are large
    /// and are published when created, and venues that are migrating or have left this group.
    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Change>) -> Result<(), FatalError> {
        let tables = Tables::open(state, &self.names)?;
        self.migrations = tables.migrations()?;
        tracing::trace!(target: "probe", frozen_venue_reopened = {
            self.migrations.values().any(|migration| migration.stage == MigrationStage::Frozen)
        });
        self.news_lead = tables.change_stamp_offset()?;
        let is_here = |owner: u32| {
            self.migrations.get(&owner).is_none_or(|migration| migration.stage.publishes_changes())
        };
        let venues = tables.venues.all::<Venue>()?.into_iter().filter(|venue| is_here(venue.id.partition()));
        all.extend(venues.map(|venue| Change::Venue(Arc::new(venue))));
        let halls = tables.halls.all::<Hall>()?.into_iter().filter(|hall| is_here(hall.id.partition()));
        all.extend(halls.map(|hall| Change::Hall(Arc::new(hall))));
        all.extend(tables.events.all()?.into_iter().map(|event| Change::Event(Arc::new(event))));
        self.end_times = EndTimes::default();
        self.supplements = PublicSupplements::default();
        tables.collect_supplements(all, &mut self.supplements)?;
        tables.for_each_performance(|performance, supplement| {
            self.end_times.insert(&performance);
            if is_here(performance.id.partition()) {
                let change = Change::Performance(performance);
                if let Some(supplement) = supplement {
                    self.supplements.set_shared_record(&change, supplement);
                }
                all.push(change);
            }
        })
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        match command {
            Command::Act(request) => {
                self.run(entry, request.by, request.action.partition(), changes, &|step| {
                    step.apply(&request.action)
                })
            }
            Command::SetEventTerms { by, event, version, layer } => {
                self.run(entry, *by, None, changes, &|step| {
                    step.set_event_terms(*event, *version, layer.as_deref())
                })
            }
            Command::WithTerms { command, supplement } => {
                self.run(entry, command.by, command.action.partition(), changes, &|step| {
                    step.apply_with_terms(&command.action, supplement)
                })
            }
            Command::WithSetup { command, supplement, setup } => {
                self.run(entry, command.by, command.action.partition(), changes, &|step| {
                    step.apply_with_setup(&command.action, supplement, setup)
                })
            }
            Command::WithVisitorNotes { command, notes } => {
                self.run(entry, command.by, command.action.partition(), changes, &|step| {
                    step.apply_to_events(&command.action, notes, &[])
                })
            }
            Command::WithTicketPolicies { command, notes, policies } => {
                self.run(entry, command.by, command.action.partition(), changes, &|step| {
                    step.apply_to_events(&command.action, notes, policies)
                })
            }
            Command::SaveCardProduct { by, venue, id, product } => {
                self.run(entry, *by, Some(venue.partition()), changes, &|step| {
                    step.save_card_product(*venue, *id, product)
                })
            }
            Command::CreatePlaceholderEvent { event, owner, preview } => {
                let by = Actor { account: *owner, operator: false };
                self.run(entry, by, None, changes, &|step| step.create_placeholder_event(*event, *preview))
            }
            Command::ContinueVenueUpdate { venue } => {
                // The update was authorized when it started.
                let by = Actor { account: AccountId(0), operator: false };
                self.run(entry, by, Some(venue.partition()), changes, &|step| {
                    step.continue_venue_update(*venue)
                })
            }
        }
    }

    fn partition(command: &Command) -> Partition {
        match command {
            Command::Act(_)
            | Command::WithTerms { .. }
            | Command::WithSetup { .. }
            | Command::WithVisitorNotes { .. }
            | Command::WithTicketPolicies { .. } => command
                .request()
                .and_then(|request| request.action.partition())
                .map_or(Partition::Here, Partition::Venue),
            Command::SetEventTerms { .. } | Command::CreatePlaceholderEvent { .. } => Partition::Venue(0),
            Command::SaveCardProduct { venue, .. } | Command::ContinueVenueUpdate { venue } => {
                Partition::Venue(venue.partition())
            }
        }
    }

    fn may_repeat(command: &Command) -> bool {
        matches!(command, Command::ContinueVenueUpdate { .. } | Command::CreatePlaceholderEvent { .. })
    }

    fn publish(&mut self, change: Change, _now_ms: u64) -> Option<PublicChange> {
        Some(PublicChange::Catalog(change))
    }

    fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
        Ok(Snapshot::new(state, namespace).all_as_changes()?.into_iter().map(PublicChange::Catalog).collect())
    }

    fn is_transient(refusal: &Refusal) -> bool {
        refusal.is_transient()
    }

    fn brings(command: &Command) -> Option<(u32, &[StoredAnswer])> {
        let Command::Act(ActionRequest { action: Action::Transfer(step), .. }) = command else { return None };
        Some((step.ledger.venue, &step.answers))
    }
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

/// The context for applying one command. Every method validates first, then calls the ledger, and writes
/// last. It never refuses after its first write.
struct ApplyContext<'t, 's> {
    tables: Tables<'t>,
    at_index: u64,
    now_ms: u64,
    by: Actor,
    sales: &'s mut dyn LedgerAccess,
    changes: &'s mut Vec<Change>,
    migrations: &'s mut BTreeMap<u32, MigrationStatus>,
    news_lead: &'s mut u64,
    end_times: &'s EndTimes,
    /// The number of performances to which one command passes on a venue's change.
    venue_batch_size: usize,
    /// Whether the feature level notifies ticket holders when a performance is rescheduled.
    announces: bool,
    /// Whether the feature level notifies ticket holders when a venue's street address or time zone changes.
    announces_venue_changes: bool,
    /// Whether the feature level supports drafts.
    has_drafts: bool,
    /// Whether, at this feature level, an update must not renumber the price categories and concessions of
    /// sold tickets.
    keeps_kinds: bool,
    /// Whether the feature level keeps the notes of former causes.
    keeps_causes: bool,
    /// Whether the feature level records a performance's earlier starts.
    keeps_starts: bool,
    /// Whether the feature level deletes a moved venue from a stored cursor on.
    bounds_cleanup: bool,
}

impl ApplyContext<'_, '_> {
    fn apply(&mut self, action: &Action) -> Result<Outcome, ApplyError> {
        match action {
            Action::CreateVenue { number, key, facts } => self.create_venue(*number, key.as_deref(), facts),
            Action::UpdateVenue { venue, version, facts } => self.update_venue(*venue, *version, facts, None),
            Action::DeleteVenue { venue, version } => self.delete_venue(*venue, *version),
            Action::EditImages { of, edit } => self.edit_images(*of, edit),
            Action::CreateHall { venue, key, name, seat_map } => {
                self.create_hall(*venue, key.as_deref(), name, seat_map)
            }
            Action::RenameHall { hall, version, name } => self.rename_hall(*hall, *version, name),
            Action::PutSeatMap { hall, version, seat_map } => self.put_seat_map(*hall, *version, seat_map),
            Action::DeleteHall { hall, version } => self.delete_hall(*hall, *version),
            Action::CreateEvents { events } => self.create_events(events, None),
            Action::Publication(act) => self.apply_publication_action(act),
            Action::UpdateEvent { event, version, facts } => self.update_event(*event, *version, facts),
            Action::DeleteEvent { event, version } => self.delete_event(*event, *version),
            Action::CreatePerformance { key, event, event_owner, hall, offer } => {
                let setup = PerformanceSetup::default();
                let id =
                    self.create_performance(key.as_deref(), *event, *event_owner, *hall, offer, &setup)?;
                Ok(Outcome::Created(vec![CreatedEntity::Performance(id)]))
            }
            Action::UpdatePerformance { performance, version, offer } => {
                self.update_and_override(*performance, *version, offer)
            }
            Action::Reschedule { performance, version, schedule } => {
                self.reschedule(*performance, *version, *schedule)
            }
            Action::CancelPerformance { performance, version, reason } => {
                self.cancel_performance(*performance, *version, reason)
            }
            Action::DeletePerformance { performance, version } => {
                self.delete_performance(*performance, *version)
            }
            Action::Transfer(step) => self.apply_migration_step(step),
        }
    }

    // Venues.

    fn create_venue(
        &mut self,
        number: Option<u32>,
        key: Option<&str>,
        facts: &VenueDetails,
    ) -> Result<Outcome, ApplyError> {
        self.check_key_available(EntityKind::Venue, key)?;
        tax::check_venue_tax(facts)?;
        let number = match number {
            Some(number) => number,
            None => self.tables.next_venue_number()?,
        };
        let id = VenueId::from_parts(self.now_ms, number, self.tables.next_counter()?);
        let venue = Venue {
            id,
            stamp: self.initial_metadata(key),
            facts: facts.with_tax_resolved(None),
            images: Vec::new(),
            relocated_ms: None,
        };
        self.tables.put_external_key(self.by.account, EntityKind::Venue, key, id.0)?;
        self.tables.venues.put(id.0, &venue)?;
        self.changes.push(Change::Venue(Arc::new(venue)));
        Ok(Outcome::Created(vec![CreatedEntity::Venue(id)]))
    }

    fn update_venue(
        &mut self,
        id: VenueId,
        version: Option<u64>,
        facts: &VenueDetails,
        time_shift: Option<&TimeShift>,
    ) -> Result<Outcome, ApplyError> {
        let mut venue = self.venue(id)?;
        self.check_owner_and_version(&venue.stamp, version)?;
        tax::check_venue_tax(facts)?;
        let outcome = self.bump_version(&mut venue.stamp);
        self.change_venue_details(&mut venue, facts, time_shift)?;
        self.tables.venues.put(id.0, &venue)?;
        self.changes.push(Change::Venue(Arc::new(venue)));
        Ok(outcome)
    }

    fn delete_venue(&mut self, id: VenueId, version: Option<u64>) -> Result<Outcome, ApplyError> {
        let venue = self.venue(id)?;
        self.check_owner_and_version(&venue.stamp, version)?;
        if self.has_card_products(id)? {
            return Err(Refusal::HasPerformances.into());
        }
        let halls: Vec<HallId> = self.tables.children(id.0)?.into_iter().map(HallId).collect();
        for hall in &halls {
            if self.tables.has_children(hall.0)? {
                return Err(Refusal::HasPerformances.into());
            }
        }
        for hall in halls {
            let hall = self.hall(hall)?;
            self.remove_hall(&hall)?;
        }
        self.remove_external_key(EntityKind::Venue, &venue.stamp)?;
        self.tables.venues.remove(id.0)?;
        self.changes.push(Change::VenueGone(id));
        Ok(Outcome::Deleted)
    }

    // Halls. Each seat map is registered with the ledger as a layout of the same version before the catalog
    // stores it.

    fn create_hall(
        &mut self,
        venue: VenueId,
        key: Option<&str>,
        name: &str,
        map: &SeatMap,
    ) -> Result<Outcome, ApplyError> {
        let place = self.venue(venue)?;
        self.check_owner_and_version(&place.stamp, None)?;
        self.check_key_available(EntityKind::Hall, key)?;
        // A refusal after this point leaves a gap in the counter. That is harmless, because ids only need to
        // be unique.
        let id = HallId::from_parts(self.now_ms, venue.partition(), self.tables.next_counter()?);
        self.define_layout(id, 1, map)?;
        let stamp = self.initial_metadata(key);
        let hall = Hall { id, stamp, venue, name: name.to_owned(), maps: vec![map.summary()] };
        self.store_map_version(id, 1, map)?;
        self.tables.put_external_key(self.by.account, EntityKind::Hall, key, id.0)?;
        self.tables.link_child(venue.0, id.0)?;
        self.tables.halls.put(id.0, &hall)?;
        self.changes.push(Change::Hall(Arc::new(hall)));
        Ok(Outcome::Created(vec![CreatedEntity::Hall(id)]))
    }

    fn rename_hall(&mut self, id: HallId, version: Option<u64>, name: &str) -> Result<Outcome, ApplyError> {
        let mut hall = self.hall(id)?;
        self.check_owner_and_version(&hall.stamp, version)?;
        name.clone_into(&mut hall.name);
        self.put_hall(hall)
    }

    fn put_seat_map(
        &mut self,
        id: HallId,
        version: Option<u64>,
        map: &SeatMap,
    ) -> Result<Outcome, ApplyError> {
        let mut hall = self.hall(id)?;
        self.check_owner_and_version(&hall.stamp, version)?;
        if hall.maps.len() == MAP_VERSIONS_MAX {
            let words =
                format!("a hall can have {MAP_VERSIONS_MAX} versions of its seat map: make another hall");
            return Err(Refusal::Invalid(words).into());
        }
        let map_version = hall.latest_map_version() + 1;
        self.define_layout(id, map_version, map)?;
        self.store_map_version(id, map_version, map)?;
        hall.maps.push(map.summary());
        self.put_hall(hall)
    }

    fn delete_hall(&mut self, id: HallId, version: Option<u64>) -> Result<Outcome, ApplyError> {
        let hall = self.hall(id)?;
        self.check_owner_and_version(&hall.stamp, version)?;
        if self.tables.has_children(id.0)? {
            return Err(Refusal::HasPerformances.into());
        }
        self.remove_hall(&hall)?;
        Ok(Outcome::Deleted)
    }

    fn define_layout(&mut self, hall: HallId, version: u32, map: &SeatMap) -> Result<(), ApplyError> {
        if !map.is_consistent() {
            return Err(Refusal::Invalid("the seat map contradicts itself".to_owned()).into());
        }
        self.apply_to_ledger(marquee_ledger::Command::DefineLayout {
            hall,
            version,
            layout: to_ledger_layout(map),
        })
    }

    fn store_map_version(&mut self, hall: HallId, version: u32, map: &SeatMap) -> Result<(), FatalError> {
        self.tables.put_map(hall, version, map)?;
        self.changes.push(Change::SeatMap(hall, version, Arc::new(map.clone())));
        Ok(())
    }

    fn put_hall(&mut self, mut hall: Hall) -> Result<Outcome, ApplyError> {
        let outcome = self.bump_version(&mut hall.stamp);
        self.tables.halls.put(hall.id.0, &hall)?;
        self.changes.push(Change::Hall(Arc::new(hall)));
        Ok(outcome)
    }

    fn remove_hall(&mut self, hall: &Hall) -> Result<(), ApplyError> {
        self.remove_external_key(EntityKind::Hall, &hall.stamp)?;
        self.tables.unlink_child(hall.venue.0, hall.id.0)?;
        self.tables.remove_maps(hall.id)?;
        for version in 1..=hall.latest_map_version() {
            self.changes.push(Change::SeatMapGone(hall.id, version));
        }
        self.tables.halls.remove(hall.id.0)?;
        self.changes.push(Change::HallGone(hall.id));
        Ok(())
    }

    // Events.

    /// Creates events. If a seed for preview keys is given, they are created as drafts.
    fn create_events(
        &mut self,
        events: &[(Option<String>, EventDetails)],
        seed: Option<&[u8; 32]>,
    ) -> Result<Outcome, ApplyError> {
        if events.len() > EVENT_BATCH_MAX {
            return Err(Refusal::Invalid(format!("at most {EVENT_BATCH_MAX} events at once")).into());
        }
        for (nth, (key, _)) in events.iter().enumerate() {
            self.check_key_available(EntityKind::Event, key.as_deref())?;
            if let Some(key) = key
                && events[..nth].iter().any(|(other, _)| other.as_ref() == Some(key))
            {
                return Err(Refusal::Invalid(format!("the key {key:?} is given to two events")).into());
            }
        }
        let mut created = Vec::with_capacity(events.len());
        for (key, facts) in events {
            // Events belong to no venue, so their ids use venue number 0.
            let id = EventId::from_parts(self.now_ms, 0, self.tables.next_counter()?);
            let draft =
                seed.map(|seed| DraftState { preview: PreviewKey::from_seed(seed, id), publish_at_ms: None });
            let event = Event {
                id,
                stamp: self.initial_metadata(key.as_deref()),
                facts: facts.clone(),
                showcase: EventPresentation { draft, ..EventPresentation::default() },
            };
            self.tables.put_external_key(self.by.account, EntityKind::Event, key.as_deref(), id.0)?;
            self.tables.events.put(id.0, &event)?;
            self.changes.push(Change::Event(Arc::new(event)));
            created.push(CreatedEntity::Event(id));
        }
        Ok(Outcome::Created(created))
    }

    fn update_event(
        &mut self,
        id: EventId,
        version: Option<u64>,
        facts: &EventDetails,
    ) -> Result<Outcome, ApplyError> {
        let mut event = self.event(id)?;
        self.check_owner_and_version(&event.stamp, version)?;
        event.facts.clone_from(facts);
        let outcome = self.bump_version(&mut event.stamp);
        self.tables.events.put(id.0, &event)?;
        self.changes.push(Change::Event(Arc::new(event)));
        Ok(outcome)
    }

    fn delete_event(&mut self, id: EventId, version: Option<u64>) -> Result<Outcome, ApplyError> {
        let event = self.event(id)?;
        self.check_owner_and_version(&event.stamp, version)?;
        if self.tables.has_children(id.0)? {
            return Err(Refusal::HasPerformances.into());
        }
        self.remove_external_key(EntityKind::Event, &event.stamp)?;
        if event.showcase.is_promoted {
            self.tables.put_promoted(event.stamp.owner, id, false)?;
        }
        self.tables.events.remove(id.0)?;
        self.changes.push(Change::EventGone(id));
        Ok(Outcome::Deleted)
    }

    // Performances. The ledger must accept each change before the catalog stores it.

    fn create_performance(
        &mut self,
        key: Option<&str>,
        event: EventId,
        event_owner: Option<AccountId>,
        hall: HallId,
        offer: &PerformanceOffer,
        setup: &PerformanceSetup,
    ) -> Result<PerformanceId, ApplyError> {
        let local_owner = self.tables.events.get::<Event>(event.0)?.map(|event| event.stamp.owner);
        let seller = local_owner
            .or(event_owner)
            .filter(|_owner| !event.is_card_product())
            .ok_or(Refusal::UnknownEvent)?;
        self.check_owner(seller)?;
        let hall = self.hall(hall)?;
        self.check_owner_and_version(&hall.stamp, None)?;
        self.check_key_available(EntityKind::Performance, key)?;
        let seat_map_version = offer.seat_map_version.unwrap_or_else(|| hall.latest_map_version());
        let mut sale = resolve_sale_terms(offer, require_map_summary(&hall, seat_map_version)?)?;
        sale.change_rules(&offer.rules, self.venue_tax(hall.venue)?);
        let id = PerformanceId::from_parts(self.now_ms, hall.venue.partition(), self.tables.next_counter()?);
        let performance = Performance {
            id,
            stamp: self.initial_metadata(key),
            event,
            venue: hall.venue,
            hall: hall.id,
            seat_map_version,
            schedule: offer.schedule,
            sale: Arc::new(sale),
            status: PerformanceStatus::Scheduled,
            cancelled_because: String::new(),
            moved_from_ms: None,
            earlier_starts_ms: Vec::new(),
            accessibility: offer.accessibility.clone(),
            formats: offer.formats.clone().unwrap_or_default(),
        };
        let terms = performance.terms();
        self.apply_to_ledger(marquee_ledger::Command::OpenPerformance { performance: id, terms })?;
        for command in setup.to_commands(id) {
            if let Err(refusal) = self.sales.ask(command)? {
                self.apply_to_ledger(marquee_ledger::Command::WithdrawPerformance { performance: id })?;
                return Err(Refusal::Sale(refusal).into());
            }
        }
        if let Some(venue) = self.tables.venues.get::<Venue>(hall.venue.0)? {
            self.sales.record_seller(&venue, event, OrganizationId::from_owner(seller))?;
        }
        self.tables.put_external_key(self.by.account, EntityKind::Performance, key, id.0)?;
        self.tables.link_child(event.0, id.0)?;
        self.tables.link_child(hall.id.0, id.0)?;
        self.tables.performances.put(id.0, &performance)?;
        self.changes.push(Change::Performance(Arc::new(performance)));
        Ok(id)
    }

    fn update_performance(
        &mut self,
        id: PerformanceId,
        version: Option<u64>,
        offer: &PerformanceOffer,
    ) -> Result<Outcome, ApplyError> {
        let mut performance = self.performance(id)?;
        self.check_owner_and_version(&performance.stamp, version)?;
        let hall = self.hall(performance.hall)?;
        performance.seat_map_version = offer.seat_map_version.unwrap_or(performance.seat_map_version);
        let mut sale = resolve_sale_terms(offer, require_map_summary(&hall, performance.seat_map_version)?)?;
        // The current rules are applied as changes too, so that hidden ticket types follow their keys.
        let kept = performance.sale.rule_changes();
        sale.change_rules(kept.iter().chain(&offer.rules), self.venue_tax(hall.venue)?);
        performance.sale = Arc::new(sale);
        performance.accessibility.clone_from(&offer.accessibility);
        if let Some(formats) = &offer.formats {
            performance.formats.clone_from(formats);
        }
        replace_schedule(&mut performance, offer.schedule, self.has_drafts);
        self.amend_performance(performance)
    }

    fn reschedule(
        &mut self,
        id: PerformanceId,
        version: Option<u64>,
        schedule: Schedule,
    ) -> Result<Outcome, ApplyError> {
        let mut performance = self.performance(id)?;
        self.check_owner_and_version(&performance.stamp, version)?;
        replace_schedule(&mut performance, schedule, self.has_drafts);
        // The venue's tax may have changed after the performance ended.
        let venue_tax = self.venue_tax(performance.venue)?;
        tax::inherit_tax(&mut performance, venue_tax);
        self.amend_performance(performance)
    }

    fn amend_performance(&mut self, performance: Performance) -> Result<Outcome, ApplyError> {
        let id = performance.id;
        let terms = performance.terms();
        let from_ms = self.performance(id)?.schedule.starts_at_ms;
        let keeps_kinds = self.keeps_kinds;
        self.apply_to_ledger(marquee_ledger::Command::AmendPerformance {
            performance: id,
            terms,
            keeps_kinds,
        })?;
        if self.announces && from_ms != performance.schedule.starts_at_ms {
            self.apply_to_ledger(marquee_ledger::Command::Announce { performance: id, from_ms })?;
        }
        self.put_performance(performance)
    }

    fn cancel_performance(
        &mut self,
        id: PerformanceId,
        version: Option<u64>,
        reason: &str,
    ) -> Result<Outcome, ApplyError> {
        let mut performance = self.performance(id)?;
        self.check_owner_and_version(&performance.stamp, version)?;
        // Buyers have already been given a reason, so it must not change.
        match performance.status {
            PerformanceStatus::Cancelled => {
                return Err(Refusal::Sale(marquee_ledger::Refusal::PerformanceCancelled).into());
            }
            PerformanceStatus::Scheduled => {}
        }
        let reason = reason.to_owned();
        self.apply_to_ledger(marquee_ledger::Command::CancelPerformance {
            performance: id,
            reason: reason.clone(),
        })?;
        performance.status = PerformanceStatus::Cancelled;
        performance.cancelled_because = reason;
        self.put_performance(performance)
    }

    fn delete_performance(&mut self, id: PerformanceId, version: Option<u64>) -> Result<Outcome, ApplyError> {
        let performance: Performance =
            self.tables.performances.get(id.0)?.ok_or(Refusal::UnknownPerformance)?;
        self.check_owner_and_version(&performance.stamp, version)?;
        if self.sales.may_hide(id)? {
            return self.hide_performance(performance);
        }
        self.apply_to_ledger(marquee_ledger::Command::WithdrawPerformance { performance: id })?;
        self.remove_external_key(EntityKind::Performance, &performance.stamp)?;
        self.tables.unlink_child(performance.event.0, id.0)?;
        self.tables.unlink_child(performance.hall.0, id.0)?;
        self.tables.performances.remove(id.0)?;
        self.changes.push(Change::PerformanceGone(id));
        Ok(Outcome::Deleted)
    }

    /// Keeps the record, because the accounting journal refers to its orders. The cancellation ends the sale, frees the
    /// hall and rejects later edits. It notifies no buyer, because no ticket is valid.
    fn hide_performance(&mut self, mut performance: Performance) -> Result<Outcome, ApplyError> {
        let id = performance.id;
        self.apply_to_ledger(marquee_ledger::Command::CancelPerformance {
            performance: id,
            reason: String::new(),
        })?;
        self.remove_external_key(EntityKind::Performance, &performance.stamp)?;
        performance.stamp.key = None;
        performance.status = PerformanceStatus::Cancelled;
        let mut supplement = self.tables.performances.supplement(id.0)?.unwrap_or_default();
        supplement.is_hidden = true;
        self.tables.performances.put_supplement(id.0, &supplement)?;
        self.put_performance(performance)?;
        Ok(Outcome::Deleted)
    }

    fn put_performance(&mut self, mut performance: Performance) -> Result<Outcome, ApplyError> {
        if self.keeps_starts
            && let Some(before) = self.tables.performances.get::<Performance>(performance.id.0)?
            && before.schedule.starts_at_ms != performance.schedule.starts_at_ms
            && self.sales.may_have_tickets(performance.id)?
        {
            record_earlier_start(&mut performance, &before);
        }
        let outcome = self.bump_version(&mut performance.stamp);
        self.tables.performances.put(performance.id.0, &performance)?;
        self.changes.push(Change::Performance(Arc::new(performance)));
        Ok(outcome)
    }

    // Shared helpers.

    fn apply_to_ledger(&mut self, command: marquee_ledger::Command) -> Result<(), ApplyError> {
        self.sales.ask(command)?.map(drop).map_err(|refusal| Refusal::Sale(refusal).into())
    }

    fn check_owner(&self, owner: AccountId) -> Result<(), Refusal> {
        if owner == self.by.account || self.by.operator { Ok(()) } else { Err(Refusal::NotYours) }
    }

    fn check_owner_and_version(&self, stamp: &EntityMetadata, version: Option<u64>) -> Result<(), Refusal> {
        self.check_owner(stamp.owner)?;
        match version {
            Some(version) if version != stamp.version => Err(Refusal::Stale { version: stamp.version }),
            Some(_) | None => Ok(()),
        }
    }

    fn check_key_available(&self, kind: EntityKind, key: Option<&str>) -> Result<(), ApplyError> {
        let Some(key) = key else { return Ok(()) };
        let Some(id) = self.tables.id_by_external_key(self.by.account, kind, key)? else { return Ok(()) };
        let by = match kind {
            EntityKind::Venue => CreatedEntity::Venue(VenueId(id)),
            EntityKind::Hall => CreatedEntity::Hall(HallId(id)),
            EntityKind::Event => CreatedEntity::Event(EventId(id)),
            EntityKind::Performance => CreatedEntity::Performance(PerformanceId(id)),
        };
        Err(Refusal::KeyTaken { key: key.to_owned(), by }.into())
    }

    fn remove_external_key(&mut self, kind: EntityKind, stamp: &EntityMetadata) -> Result<(), FatalError> {
        self.tables.remove_external_key(stamp.owner, kind, stamp.key.as_deref())
    }

    fn initial_metadata(&self, key: Option<&str>) -> EntityMetadata {
        EntityMetadata {
            version: 1,
            created_ms: self.now_ms,
            updated_ms: self.now_ms,
            owner: self.by.account,
            key: key.map(str::to_owned),
        }
    }

    fn bump_version(&self, stamp: &mut EntityMetadata) -> Outcome {
        stamp.version += 1;
        stamp.updated_ms = self.now_ms;
        Outcome::Updated { version: stamp.version }
    }

    fn venue(&self, id: VenueId) -> Result<Venue, ApplyError> {
        self.tables.venues.get(id.0)?.ok_or_else(|| Refusal::UnknownVenue.into())
    }

    fn hall(&self, id: HallId) -> Result<Hall, ApplyError> {
        self.tables.halls.get(id.0)?.ok_or_else(|| Refusal::UnknownHall.into())
    }

    fn event(&self, id: EventId) -> Result<Event, ApplyError> {
        self.tables.events.get(id.0)?.ok_or_else(|| Refusal::UnknownEvent.into())
    }

    fn performance(&self, id: PerformanceId) -> Result<Performance, ApplyError> {
        let known = self.tables.performances.get::<Performance>(id.0)?;
        known.filter(|known| !known.is_undated()).ok_or_else(|| Refusal::UnknownPerformance.into())
    }
}

impl PerformanceOffer {
    /// Checks the keys of the prices in advance.
    ///
    /// # Errors
    /// If the seat map version, a category or a concession is unknown.
    pub fn check_keys(&self, hall: &Hall, seat_map_version: u32) -> Result<(), Refusal> {
        resolve_sale_terms(self, require_map_summary(hall, seat_map_version)?).map(drop)
    }
}

fn require_map_summary(hall: &Hall, version: u32) -> Result<&SeatMapSummary, Refusal> {
    hall.map_summary(version).ok_or(Refusal::UnknownSeatMap { version })
}

/// Replaces a performance's schedule, and records the previous start time if it changed.
fn replace_schedule(performance: &mut Performance, schedule: Schedule, has_drafts: bool) {
    let starts_at_ms = performance.schedule.starts_at_ms;
    // For a draft, the command leaves `occupancy.moved` unset, because the previous start time was never
    // public.
    let is_unnoticed = has_drafts && schedule.occupancy.is_some_and(|occupancy| occupancy.moved.is_none());
    if schedule.starts_at_ms != starts_at_ms && !is_unnoticed {
        performance.moved_from_ms = Some(starts_at_ms);
    }
    performance.schedule = schedule;
}

/// Records the start that a performance had `before`, whether or not the change counts as a rescheduling.
fn record_earlier_start(performance: &mut Performance, before: &Performance) {
    const EARLIER_STARTS_MAX: usize = 100;
    let starts = &mut performance.earlier_starts_ms;
    // After an upgrade, `moved_from_ms` can be the only record of a start.
    for at_ms in before.moved_from_ms.into_iter().chain([before.schedule.starts_at_ms]) {
        starts.retain(|earlier_ms| *earlier_ms != at_ms);
        starts.push(at_ms);
    }
    starts.drain(..starts.len().saturating_sub(EARLIER_STARTS_MAX));
}

/// Converts an offer to terms of sale, resolving category and concession keys to indices. Sets no rules.
fn resolve_sale_terms(offer: &PerformanceOffer, map: &SeatMapSummary) -> Result<TermsOfSale, Refusal> {
    let mut prices = Vec::with_capacity(offer.prices.len());
    for (nth, price) in offer.prices.iter().enumerate() {
        // Input validation limits an offer to a few hundred prices, so the cast is safe.
        let nth = nth as u32;
        let category = map.categories.iter().position(|category| category.key == price.category);
        let category = category
            .and_then(|index| u8::try_from(index).ok())
            .ok_or_else(|| Refusal::UnknownCategory { category: price.category.clone(), price: nth })?;
        let concession = offer.concessions.iter().position(|concession| *concession == price.concession);
        let concession = concession
            .and_then(|index| u8::try_from(index).ok())
            .ok_or_else(|| Refusal::UnknownConcession { concession: price.concession.clone(), price: nth })?;
        prices.push(Price { category, concession, amount: price.amount });
    }
    Ok(TermsOfSale {
        currency: offer.currency,
        concessions: offer.concessions.clone(),
        prices,
        refund: offer.refund,
        ticket_limit: offer.ticket_limit,
        pace: offer.pace,
        rules: None,
        has_own_tax: false,
    })
}
