//! The museum and the club, which are sellers of their own. Repeating the setup keeps their organizers' edits.

use std::sync::Arc;

use futures_util::future::try_join_all;
use marquee_formats::import::SourceFile;
use marquee_ledger::door::AdmissionRules;
use marquee_ledger::{OfficeId, OrganizationId, VenueId};
use marquee_pages::operations::demo::{CLUB_EMAIL, CLUB_KEY, MUSEUM_EMAIL, MUSEUM_KEY, venue_by_key};
use marquee_server::node::Node;
use marquee_services::catalog::capacity::{AreaEdit, change_capacity, editable_performances};
use marquee_services::checkout::guest_list;
use marquee_services::checkout::guest_list::NewGuests;
use marquee_services::door::scanning;
use marquee_services::{Problem, RequestContext};
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Edit, ProfileField};

use super::history::random_secret;
use super::staff::claims_for;
use super::{create_demo_account, sales_rules};
use crate::cli::{CliError, import};

const MINUTE_MS: u64 = 60_000;
/// The guests take 12 of these.
const WITHHELD_TICKETS: u32 = 30;
const GUESTS: &str = "Ana Ruiz +2\nJonah Weiss +1\nMei Tanaka\nTheo Brandt +3\nZara Idowu +1";

const MUSEUM: Seller = Seller {
    email: MUSEUM_EMAIL,
    owner_name: "Mira Museum",
    name: "Tidewater Museum",
    street_address: "40 Ferry Landing, Baltimore, MD 21230",
    color: 0x000f_6b6b,
    venue_key: MUSEUM_KEY,
    catalog_path: "config/demo-museum.json",
    catalog: include_str!("../../../../config/demo-museum.json"),
};
const CLUB: Seller = Seller {
    email: CLUB_EMAIL,
    owner_name: "Cleo Club",
    name: "The Boiler House",
    street_address: "9 Foundry Alley, Detroit, MI 48207",
    color: 0x00c2_185b,
    venue_key: CLUB_KEY,
    catalog_path: "config/demo-club.json",
    catalog: include_str!("../../../../config/demo-club.json"),
};

struct Seller {
    email: &'static str,
    owner_name: &'static str,
    name: &'static str,
    street_address: &'static str,
    color: u32,
    venue_key: &'static str,
    catalog_path: &'static str,
    catalog: &'static str,
}

/// Adds the museum, whose time slots have an admission window.
pub(super) async fn add_museum(node: &Node) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let office = OfficeId::for_venue(MUSEUM.add(node).await?.partition());
    let rules = scanning::rules(replica, office, None)?;
    if rules.has_default_closing && rules.opens_ms_before.is_none() {
        let window = AdmissionRules {
            opens_ms_before: Some(15 * MINUTE_MS),
            closes_ms_after: 30 * MINUTE_MS,
            has_default_closing: false,
            ..rules
        };
        scanning::set_rules(replica, office, None, window).await?;
    }
    Ok(())
}

/// Adds the club, with withheld tickets and a guest list for each coming night.
pub(super) async fn add_club(node: &Node) -> Result<(), CliError> {
    let venue = CLUB.add(node).await?;
    let context = RequestContext::new(node.app().clone(), Some(claims_for(node, CLUB_EMAIL).await?));
    let nights: Vec<Arc<Performance>> = context
        .replica()
        .catalog_cache()
        .read()
        .upcoming_at_venue(venue, context.now_ms())
        .cloned()
        .collect();
    let nights = editable_performances(&context, nights);
    let added = try_join_all(nights.iter().map(|night| Box::pin(add_guests(&context, night)))).await;
    added.map(drop).map_err(|problem| CliError::new(problem.message()))
}

async fn add_guests(context: &RequestContext, night: &Arc<Performance>) -> Result<(), Problem> {
    if !guest_list::list(context, night.id).await?.is_empty() {
        return Ok(());
    }
    let withheld = AreaEdit::new(None, None, Some(WITHHELD_TICKETS));
    change_capacity(context, None, std::slice::from_ref(night), vec![withheld]).await?;
    let guests = NewGuests::from_text(GUESTS, String::new());
    let preview = guest_list::preview(context, night.id, guests).await?;
    guest_list::add(context, None, random_secret(), night.id, &preview).await.map(drop)
}

impl Seller {
    /// Creates the login and the brand, imports the catalog, and returns the venue.
    async fn add(&self, node: &Node) -> Result<VenueId, CliError> {
        let app = node.app();
        create_demo_account(node, Role::Organizer, self.email, self.owner_name).await?;
        let organization = OrganizationId::from_owner(claims_for(node, self.email).await?.account);
        if app.selling.brand(organization).is_none() {
            let profile = Edit::Profile(vec![
                ProfileField::Name(self.name.to_owned()),
                ProfileField::LegalName(format!("{}, Inc.", self.name)),
                ProfileField::StreetAddress(self.street_address.to_owned()),
                ProfileField::ContactEmail(self.email.to_owned()),
                ProfileField::Color(Some(self.color)),
            ]);
            app.organizations().change(None, None, organization, profile).await?;
        }
        Box::pin(sales_rules::allow_exchanges(node, self.email)).await?;
        let file = SourceFile { name: self.catalog_path.to_owned(), text: self.catalog.to_owned() };
        Box::pin(import::import_demo_files(node, self.email, &[file])).await?;
        let venue = venue_by_key(&app.replica.catalog_cache().read(), self.venue_key).map(|venue| venue.id);
        venue.ok_or_else(|| CliError::new(format!("the catalog has no venue {}", self.venue_key)))
    }
}
