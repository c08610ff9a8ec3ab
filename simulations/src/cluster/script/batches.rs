//! Scripts for work that takes several log entries, interrupted by a power cut.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::pricing::{Tax, TaxRounding};
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PriceListId, VenueId};
use marquee_replication::GroupId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::pricing::terms::run_terms_update_worker;
use marquee_state::catalog::command::{OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{EventDetails, HoldTimeouts, Schedule, VenueDetails};
use marquee_state::catalog::example::small_map;
use marquee_state::catalog::rules::TaxSetting;
use marquee_state::catalog::terms::{TermsLayer, TermsPrice, TermsRequest, TermsScope};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::catalog::{self, Action};
use marquee_state::organizations::{Edit, Organizations};
use marquee_state::partition::Partition;
use marquee_state::webhooks::{self, DeliveryId, EndpointId, Secret, WebhookEvent, WebhookEventType};

use super::organizations;
use super::steps::{Admission, FIRST_NODE, LEADER};
use crate::cluster::admin::{START_MS, organizer_identity, sale_terms};
use crate::cluster::world::World;

const ENDPOINT: EndpointId = EndpointId(1);

/// Each step of an endpoint's removal deletes one batch of deliveries on every node.
pub(super) fn remove_endpoint(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let account = organizer_identity().account;
    let kind = WebhookEventType::BookingPaid;
    let url = "https://example.com/hook".to_owned();
    let kinds = std::iter::once(kind).collect();
    submit_webhooks(
        world,
        webhooks::Command::Add { account, id: ENDPOINT, url, kinds, secret: Secret([1; 32]) },
    )?;
    let event = WebhookEvent {
        kind,
        at_ms: START_MS,
        event: None,
        performance: None,
        order: None,
        ticket: None,
        amount: None,
    };
    let deliveries = (1..=600).map(|id| (DeliveryId(id), event)).collect();
    submit_webhooks(world, webhooks::Command::Notify { account, deliveries })?;
    for remaining in [350, 100] {
        let replica = world.replica(FIRST_NODE)?;
        let step = webhooks::Command::PrepareRemoval { account, id: ENDPOINT };
        world.run_on_first_node(async move { replica.submit(None, step).await.ok()?.ok() })?;
        world.restart_all()?;
        wait_for_deliveries(world, account, remaining)?;
    }
    submit_webhooks(world, webhooks::Command::Remove { account, id: ENDPOINT })?;
    wait_for_deliveries(world, account, 0)?;
    world.end_script()
}

fn submit_webhooks(world: &mut World, command: webhooks::Command) -> Option<webhooks::Outcome> {
    let replica = world.replica(FIRST_NODE)?;
    world.run_on_first_node(async move { replica.submit(None, command).await.ok()?.ok() })
}

fn wait_for_deliveries(world: &mut World, account: AccountId, expected: usize) -> Option<()> {
    world.wait_until(&format!("every node stores {expected} deliveries"), |world| {
        let count_at = |node| {
            let state =
                world.replica(node)?.replica_for(Partition::Shard(account.partition()))?.snapshot().ok()?;
            Some(state.webhooks().delivery_log(ENDPOINT, None, 1_000).ok()?.len())
        };
        world.sites.keys().all(|node| count_at(*node) == Some(expected))
    })
}

/// A venue's new tax reaches all its performances, although the venue moves after the first batch.
pub(super) fn change_tax(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let spec = world.performance(Admission::Paid)?;
    let number = spec.performance.partition();
    let record = world
        .replica(LEADER)?
        .catalog_cache()
        .read()
        .venues_all()
        .find(|venue| venue.id.partition() == number)
        .cloned()?;
    let venue = record.id;
    let hall = create_hall(world, venue)?;
    let event = create_event(world)?;
    let terms = sale_terms(hall, 1, &spec);
    let event_owner = Some(organizer_identity().account);
    for day in 0..30 {
        let offer = offer_on_day(&terms, day);
        submit_catalog(world, Action::CreatePerformance { key: None, event, event_owner, hall, offer })?;
    }
    let tax = Tax { rate: "7".parse().ok()?, is_included: true, rounding: TaxRounding::default() };
    let facts = VenueDetails { tax: Some(TaxSetting::Set(tax)), ..record.facts.clone() };
    submit_catalog(world, Action::UpdateVenue { venue, version: None, facts })?;
    world.restart_all()?;
    world.move_venue_and_wait(number, GroupId(3))?;
    wait_for_taxed(world, venue, catalog::VENUE_UPDATE_BATCH_SIZE)?;
    let replica = world.replica(FIRST_NODE)?;
    let step = catalog::Command::ContinueVenueUpdate { venue };
    world.run_on_first_node(async move { replica.submit(None, step).await.ok()?.ok() })?;
    wait_for_taxed(world, venue, 30)?;
    world.end_script()
}

/// A new price list reaches the performances that inherit their event's terms, after a power cut and a venue move.
pub(super) fn change_prices(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let spec = world.performance(Admission::Paid)?;
    let by = organizer_identity();
    let number = spec.performance.partition();
    let seller = OrganizationId::from_owner(by.account);
    let venue = world.replica(LEADER)?.catalog_cache().read().venue_by_number(number)?.id;
    let hall = create_hall(world, venue)?;
    let event = create_event(world)?;
    let terms = sale_terms(hall, 1, &spec);
    let mut layer = TermsLayer::default();
    layer.terms.currency = Some(terms.currency);
    layer.terms.prices = vec![TermsPrice::new(None, None, Some(1_000))];
    let command =
        catalog::Command::SetEventTerms { by, event, version: 0, layer: Some(Arc::new(layer.clone())) };
    let replica = world.replica(FIRST_NODE)?;
    world.run_on_first_node(async move { replica.submit(None, command).await.ok()?.ok() })?;
    world.wait_until("every node has the hall and the event's terms", |world| {
        world.replicas().into_iter().all(|(_node, replica)| {
            let catalog = replica.catalog_cache().read();
            catalog.hall(hall).is_some() && catalog.terms_layer(seller, TermsScope::Event(event)).is_some()
        })
    })?;
    for day in 0..3 {
        let writer = CatalogWriter::new(world.replica(FIRST_NODE)?, by.account, by.operator);
        let schedule = offer_on_day(&terms, day).schedule;
        world.run_on_first_node(async move {
            let request = TermsRequest::new(
                &writer.replica().catalog_cache().read(),
                event,
                hall,
                schedule.starts_at_ms,
            )?;
            let resolved = writer.resolve_terms(&request);
            let offer = resolved.to_offer(schedule, &mut FieldFaults::default())?;
            let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
            writer.write_with_terms(None, action, resolved.supplement()).await.ok()
        })?;
    }
    layer.terms.prices = vec![TermsPrice::new(None, None, Some(1_200))];
    layer.name = "Standard".to_owned();
    layer.is_automatic = true;
    let edit =
        Edit::Terms { scope: TermsScope::List(PriceListId(1)), version: 0, layer: Some(Arc::new(layer)) };
    organizations::submit_edit(world, seller, edit)?;
    world.restart_all()?;
    world.move_venue_and_wait(number, GroupId(3))?;
    wait_for_price(world, venue, 1_000)?;
    // Simulated nodes do not start this worker themselves.
    for node in world.sites.keys() {
        if let Some(replica) = world.replica(*node)?.replica_for(Organizations::PARTITION) {
            world.node(*node)?.spawn(run_terms_update_worker(replica));
        }
    }
    wait_for_price(world, venue, 1_200)?;
    world.end_script()
}

fn wait_for_price(world: &mut World, venue: VenueId, amount: i64) -> Option<()> {
    world.wait_until(&format!("every node shows three performances for {amount}"), |world| {
        world.replicas().into_iter().all(|(_node, replica)| {
            let catalog = replica.catalog_cache().read();
            let performances = catalog.venue_schedule(venue, 0..u64::MAX);
            performances.filter(|known| known.sale.prices.iter().all(|price| price.amount == amount)).count()
                == 3
        })
    })
}

fn create_event(world: &mut World) -> Option<EventId> {
    let events = vec![(None, EventDetails { title: "Film".to_owned(), ..EventDetails::default() })];
    let catalog::Outcome::Created(created) = submit_catalog(world, Action::CreateEvents { events })? else {
        return None;
    };
    created.first()?.event()
}

fn create_hall(world: &mut World, venue: VenueId) -> Option<HallId> {
    let action =
        Action::CreateHall { venue, key: None, name: "Studio".to_owned(), seat_map: Box::new(small_map()) };
    let catalog::Outcome::Created(created) = submit_catalog(world, action)? else { return None };
    created.first()?.hall()
}

fn offer_on_day(terms: &Terms, day: u64) -> PerformanceOffer {
    let starts_at_ms = terms.starts_at_ms + day * 24 * 3_600_000;
    PerformanceOffer {
        seat_map_version: None,
        schedule: Schedule {
            starts_at_ms,
            doors_at_ms: None,
            on_sale_from_ms: START_MS,
            on_sale_until_ms: starts_at_ms,
            occupancy: None,
        },
        currency: terms.currency,
        concessions: vec!["adult".to_owned()],
        prices: vec![OfferedPrice {
            category: "floor".to_owned(),
            concession: "adult".to_owned(),
            amount: 1_500,
        }],
        refund: terms.refund,
        ticket_limit: 0,
        pace: HoldTimeouts { hold_ms: 600_000, extension_ms: 300_000, payment_ms: 600_000 },
        accessibility: BTreeSet::new(),
        formats: None,
        rules: Vec::new(),
    }
}

fn submit_catalog(world: &mut World, action: Action) -> Option<catalog::Outcome> {
    let replica = world.replica(FIRST_NODE)?;
    let command = catalog::ActionRequest { by: organizer_identity(), action };
    world.run_on_first_node(async move { replica.submit_catalog(None, command).await.ok()?.ok() })
}

fn wait_for_taxed(world: &mut World, venue: VenueId, expected: usize) -> Option<()> {
    world.wait_until(&format!("every node shows the tax on {expected} performances"), |world| {
        world.replicas().into_iter().all(|(_node, replica)| {
            let catalog = replica.catalog_cache().read();
            let performances = catalog.venue_schedule(venue, 0..u64::MAX);
            performances.filter(|performance| performance.rules().tax.is_some()).count() == expected
        })
    })
}
