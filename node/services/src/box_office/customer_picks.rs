//! The known customer that a clerk picks for a sale or reservation. It uses only the venue's ledger, so it works offline.

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale};
use marquee_ledger::customers::contact::{ContactDetails, ContactInput};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef, MAX_LISTED_RECORDS, is_same_text,
};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{CustomerId, OfficeId, OrganizationId, PerformanceId, RequestKey};
use marquee_state::organizations::Resource;

use super::read_ledger;
use super::staff::office_venue;
use super::staff_access::TillClerk;
use crate::Problem;
use crate::customers::actions::parse_reference;
use crate::customers::contacts::submit_commands;
use crate::customers::queries::customer_lookup::FindPersonQuery;
use crate::customers::queries::people::PersonQuery;

/// The customer of a sale or reservation, as its command names them.
#[derive(Debug, Default)]
pub(super) struct SaleCustomer {
    /// The customer to link.
    pub(crate) id: Option<CustomerId>,
    /// The details to replace.
    pub(super) contact: ContactInput,
}

/// A picked person as the ledger knows them.
struct Picked {
    query: PersonQuery,
    /// The records whose copies of details move to the customer.
    copies: Vec<CustomerRecord>,
    contact: ContactDetails,
}

impl From<ContactInput> for SaleCustomer {
    fn from(contact: ContactInput) -> Self {
        Self { id: None, contact }
    }
}

/// Returns the value of the API's field `customer`, which clients treat as opaque.
#[must_use]
pub fn format_pick(reference: CustomerRef) -> String {
    if let CustomerRef::Id(id) = reference {
        id.to_string()
    } else if let CustomerRef::Record(CustomerRecord::Renewal(package, id)) = reference {
        format!("{package}.{id}")
    } else if let CustomerRef::Record(CustomerRecord::Order(id)) = reference {
        id.to_string()
    } else {
        String::new()
    }
}

/// Returns the organization that owns an office's venue.
pub(super) fn venue_owner(replica: &Replica, office: OfficeId) -> Option<OrganizationId> {
    office_venue(replica, office).map(|venue| OrganizationId::from_owner(venue.stamp.owner))
}

/// Prepares the sale of `performances` to a picked customer, and creates their record if necessary. A sale for another
/// seller gets only their name and e-mail address, in `buyer`.
///
/// # Errors
/// `invalid` at `/customer` if the office does not know the customer.
pub(super) async fn resolve_pick(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    pick: &str,
    performances: &[PerformanceId],
    buyer: &mut Buyer,
    mut contact: ContactInput,
) -> Result<SaleCustomer, Problem> {
    let unknown = || Problem::invalid("/customer", "must be a customer that this box office knows");
    let reference = parse_pick(pick, office).ok_or_else(unknown)?;
    let Some(picked) = read_picked(replica, office, reference)? else {
        // The ledger answers a retry even if the customer was erased since.
        if let (CustomerRef::Id(id), Some(key)) = (reference, key)
            && !replica.is_key_unused(office.venue(), key).await?
        {
            return Ok(SaleCustomer { id: Some(id), contact });
        }
        return Err(unknown());
    };
    let seller = picked.query.seller();
    let has_record = picked.query.is_linkable();
    let mut is_linkable = has_record;
    let mut is_same_seller = true;
    for performance in performances {
        let (listed, recorded) = sellers_of(replica, *performance)?;
        is_same_seller &= listed == seller;
        is_linkable &= recorded == seller;
    }
    if is_linkable {
        let id = match picked.query.customer().filter(|_id| picked.copies.is_empty()) {
            Some(id) => id,
            None => picked.submit(replica, reference, CustomerAction::Link).await?,
        };
        // A merge must not change the command of a retry.
        let id = if let CustomerRef::Id(sent) = reference { sent } else { id };
        return Ok(SaleCustomer { id: Some(id), contact });
    }
    let known = picked.query.buyer();
    if buyer.name.is_empty() {
        buyer.name.clone_from(&known.name);
    }
    if buyer.email.is_empty() && is_same_text(&buyer.name, &known.name) {
        buyer.email.clone_from(&known.email);
        buyer.language.clone_from(&known.language);
    }
    if is_same_seller && buyer.email.is_empty() {
        // Without customer records, only a copy connects the sale to the details.
        let [phone, address, note] = picked.contact.texts();
        let copy = ContactInput::filled(phone, address, note);
        contact.phone = contact.phone.or(copy.phone);
        contact.address = contact.address.or(copy.address);
        contact.note = contact.note.or(copy.note);
    } else if !is_same_seller && seller == venue_owner(replica, office) {
        // The clerk has edited the host's details, which a guest must not get.
        let edits = std::mem::take(&mut contact);
        if has_record && !edits.is_empty() {
            picked.submit(replica, reference, CustomerAction::Correct(edits)).await?;
        }
    }
    Ok(contact.into())
}

impl TillClerk {
    /// Prepares a sale for its picked customer, if it has one.
    pub(super) async fn pick(
        &self,
        key: Option<RequestKey>,
        pick: Option<&str>,
        performances: &[PerformanceId],
        buyer: &mut Buyer,
        contact: ContactInput,
    ) -> Result<SaleCustomer, Problem> {
        let Some(pick) = pick else { return Ok(contact.into()) };
        resolve_pick(self.context.replica(), key, self.till.office(), pick, performances, buyer, contact)
            .await
    }

    /// Like [`pick`](Self::pick), for a basket.
    pub(super) async fn pick_for_basket(
        &self,
        key: Option<RequestKey>,
        pick: Option<&str>,
        sale: &mut BasketSale,
    ) -> Result<(), Problem> {
        let performances: Vec<PerformanceId> = sale.items.iter().flat_map(BasketItem::performances).collect();
        let customer =
            self.pick(key, pick, &performances, &mut sale.buyer, std::mem::take(&mut sale.contact)).await?;
        sale.customer = customer.id;
        sale.contact = customer.contact;
        Ok(())
    }
}

impl Picked {
    /// Links the records that have copies, and applies an action.
    async fn submit(
        &self,
        replica: &Replica,
        reference: CustomerRef,
        action: CustomerAction,
    ) -> Result<CustomerId, Problem> {
        let seller = self.query.seller().ok_or_else(|| Problem::not_found("customer"))?;
        let target = self.query.customer().map_or(reference, CustomerRef::Id);
        let mut command = CustomerCommand::new(seller, target, action);
        // Further copies stay readable, and the next pick moves them.
        command.records = self.copies.iter().copied().take(MAX_LISTED_RECORDS).collect();
        let outcome = submit_commands(replica, vec![command]).await?;
        let Some(CustomerOutcome::Saved(id)) = outcome else { return Err(Problem::unexpected(&outcome)) };
        Ok(id)
    }
}

/// The inverse of [`format_pick`]. Only a venue's own box office has customers.
fn parse_pick(text: &str, office: OfficeId) -> Option<CustomerRef> {
    let reference = parse_reference(text)?;
    (office == OfficeId::for_venue(FindPersonQuery::of_pick(reference).venue())).then_some(reference)
}

fn read_picked(
    replica: &Replica,
    office: OfficeId,
    reference: CustomerRef,
) -> Result<Option<Picked>, Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let Some(query) = PersonQuery::of_pick(&ledger, reference)? else { return Ok(None) };
    let selection = Selection::new(query.seller(), [office.venue()]);
    let records = query.read_details(&selection, &state.sales_index()?, &state)?;
    Ok(Some(Picked { query, contact: records.contact(), copies: records.unlinked }))
}

/// Returns a performance's seller according to the catalog, and according to the ledger, which learns it later.
fn sellers_of(
    replica: &Replica,
    performance: PerformanceId,
) -> Result<(Option<OrganizationId>, Option<OrganizationId>), Failure> {
    let listed = Resource::Performance(performance).organization(&replica.catalog_cache().read());
    let recorded = read_ledger(replica, |ledger| {
        let Some(sold) = ledger.performance(performance)? else { return Ok(None) };
        Ok(ledger.event_seller(performance.partition(), sold.terms.event)?.organization)
    })?;
    Ok((listed, recorded))
}
