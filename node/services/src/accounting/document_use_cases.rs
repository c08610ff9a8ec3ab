//! Issuing and listing receipts, invoices and credit notes.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::documents::{
    Document, DocumentNumber, IssueMode, MissingContent, WaitingInvoice,
};
use marquee_ledger::{Order, OrderId, OrganizationId, RequestKey, VenueId};
use marquee_state::organizations::{Permission, Resource};

use crate::orders::access::{ActingAs, authorize_order, load_authorized_order};
use crate::orders::permissions::CallerCredentials;
use crate::orders::remote_records::RemoteRecords;
use crate::sales::input::validate_text;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// The maximum number of waiting invoices that one request tries to issue.
const ISSUE_BATCH_SIZE: usize = 200;

/// Issues an order's first document, or replaces it if the billing address differs.
///
/// # Errors
/// If the caller is not authorized, the billing address is too long, or the ledger rejects the request.
#[compile_once]
pub async fn issue_document(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    billing_address: &str,
) -> Result<(), Problem> {
    request_invoice(context, key, IssueMode::Requested, id, billing_address).await
}

/// Issues the first document of each order of a purchase that has none, as far as the caller may read them.
///
/// # Errors
/// See [`issue_document`]. The documents before a failed one stay issued, and a repeat issues the rest.
#[compile_once]
pub async fn issue_purchase_documents(context: &RequestContext, id: OrderId) -> Result<(), Problem> {
    let (viewed, _role) = authorize_order(context, id, ActingAs::Either, &[Permission::Refund])?;
    let selling = context.selling();
    for (order, _credentials) in readable_orders(context.node(), &viewed, &context.credentials())? {
        if order.can_have_documents() && selling.unconfirmed_documents(order.id)?.is_empty() {
            selling.request_document(None, &order, String::new(), context.locale().tag()).await?;
        }
    }
    Ok(())
}

/// As staff, replaces an order's receipt or invoice with one that has the seller's current details and the performance's
/// current date. An empty billing address keeps the recipient. Has no effect if nothing would change.
///
/// # Errors
/// See [`issue_document`].
#[compile_once]
pub async fn reissue_document(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    billing_address: &str,
) -> Result<(), Problem> {
    request_invoice(context, key, IssueMode::Reissue, id, billing_address).await
}

/// Returns an organization's invoices at a venue that lack required content, oldest order first.
///
/// # Errors
/// See [`authorize_document_list`].
#[compile_once]
pub async fn waiting_invoices(
    context: &RequestContext,
    venue: VenueId,
    organization: OrganizationId,
) -> Result<Vec<WaitingInvoice>, Problem> {
    authorize_document_list(context, venue, organization).await?;
    Ok(context.selling().waiting_invoices(venue, organization)?)
}

/// Checks a batch of waiting invoices again, and issues those that are now complete.
///
/// # Errors
/// See [`waiting_invoices`] and [`issue_document`]. The invoices before the failed one stay issued.
#[compile_once]
pub async fn issue_waiting_invoices(
    context: &RequestContext,
    venue: VenueId,
    organization: OrganizationId,
) -> Result<(), Problem> {
    context.authorize(Permission::Refund, Resource::AnyVenueOf(organization))?;
    let mut waiting = waiting_invoices(context, venue, organization).await?;
    // Settings cannot supply a billing address, so those invoices must not hold up the others.
    waiting.sort_by_key(|invoice| invoice.missing.contains(&MissingContent::BillingAddress));
    waiting.truncate(ISSUE_BATCH_SIZE);
    for invoice in waiting {
        issue_document(context, None, invoice.order, "").await?;
    }
    Ok(())
}

/// Returns the documents of an order that the caller may read, oldest first.
///
/// # Errors
/// If the caller may not read the order, or the replicas do not confirm the documents.
#[compile_once]
pub async fn order_documents(
    node: &dyn NodeServices,
    id: OrderId,
    credentials: &CallerCredentials,
) -> Result<Vec<Document>, Problem> {
    let (found, _role) = load_authorized_order(node, id, credentials)?;
    let mut documents = node.selling().order_documents(id).await?;
    retain_readable(node, &found.order, credentials, &mut documents);
    Ok(documents)
}

/// Like [`order_documents`], for all orders of a purchase that the caller may read, oldest order first.
///
/// # Errors
/// See [`order_documents`].
#[compile_once]
pub async fn purchase_documents(
    node: &dyn NodeServices,
    id: OrderId,
    credentials: &CallerCredentials,
) -> Result<Vec<Document>, Problem> {
    let (found, _role) = load_authorized_order(node, id, credentials)?;
    let mut documents = Vec::new();
    for (order, credentials) in readable_orders(node, &found.order, credentials)? {
        documents.extend(order_documents(node, order.id, &credentials).await?);
    }
    Ok(documents)
}

/// Returns a page of an organization's documents at a venue, and the cursor of the next page.
///
/// # Errors
/// See [`authorize_document_list`].
#[compile_once]
pub async fn venue_documents(
    context: &RequestContext,
    venue: VenueId,
    organization: OrganizationId,
    year: Option<u16>,
    after: Option<DocumentNumber>,
    limit: usize,
) -> Result<(Vec<Document>, Option<DocumentNumber>), Problem> {
    authorize_document_list(context, venue, organization).await?;
    let mut documents =
        context.selling().venue_documents(venue, organization, year, after, limit + 1).await?;
    let has_more = documents.len() > limit;
    documents.truncate(limit);
    let next = documents.last().filter(|_last| has_more).map(|last| last.number);
    Ok((documents, next))
}

/// Checks that the caller may list an organization's documents at a venue: the organization has some there, as a guest
/// may, or the caller may see the venue's orders.
///
/// # Errors
/// See [`RequestContext::authorize`].
#[compile_once]
pub async fn authorize_document_list(
    context: &RequestContext,
    venue: VenueId,
    organization: OrganizationId,
) -> Result<(), Problem> {
    context.authorize(Permission::ViewOrders, Resource::AnyVenueOf(organization))?;
    let Err(denied) = context.authorize(Permission::ViewOrders, Resource::Venue(venue)) else {
        return Ok(());
    };
    let is_known = context.replica().catalog_cache().read().venue(venue).is_some();
    let has_documents = is_known
        && !(context.selling().venue_documents(venue, organization, None, None, 1).await?.is_empty()
            && context.selling().waiting_invoices(venue, organization)?.is_empty());
    if has_documents { Ok(()) } else { Err(denied) }
}

/// Removes the documents that name a former buyer, unless the caller acts for the seller.
pub fn retain_readable(
    node: &dyn NodeServices,
    order: &Order,
    credentials: &CallerCredentials,
    documents: &mut Vec<Document>,
) {
    documents.retain(|document| {
        !document.names_former_buyer || node.selling().may_manage_order(order, credentials)
    });
}

/// Returns whether the caller may name the recipient of an order's invoice. The invoice acknowledges a donation, so after
/// a handover the new buyer must not put it in their own name.
///
/// # Errors
/// If the ledger cannot be read.
pub fn may_name_recipient(
    node: &dyn NodeServices,
    order: &Order,
    credentials: &CallerCredentials,
) -> Result<bool, Problem> {
    let snapshot = node.selling().venue_snapshot(order.id.partition())?;
    let donor = snapshot.ledger()?.donor(order.id).map_err(Failure::from)?;
    Ok(donor.is_none() || node.selling().may_manage_order(order, credentials))
}

/// Returns the orders of a purchase that the caller's access to `viewed` opens, each with the credentials for it.
fn readable_orders(
    node: &dyn NodeServices,
    viewed: &Order,
    credentials: &CallerCredentials,
) -> Result<Vec<(Order, CallerCredentials)>, Problem> {
    let orders = node.selling().purchase_orders(viewed, RemoteRecords::none())?;
    let readable = orders.iter().filter_map(|order| {
        let credentials = credentials.within_purchase(&orders, order);
        node.selling().order_role(order, &credentials).map(|_role| (order.clone(), credentials))
    });
    Ok(readable.collect())
}

async fn request_invoice(
    context: &RequestContext,
    key: Option<RequestKey>,
    mode: IssueMode,
    id: OrderId,
    billing_address: &str,
) -> Result<(), Problem> {
    let acting = if mode == IssueMode::Reissue { ActingAs::Seller } else { ActingAs::Either };
    let (order, _role) = authorize_order(context, id, acting, &[Permission::Refund])?;
    let recipient = validate_text(billing_address, "/billing_address")?;
    if !recipient.is_empty() && !may_name_recipient(context.node(), &order, &context.credentials())? {
        return Err(Problem::forbidden(
            "the booking has another person's donation, so only staff can change its invoice",
        ));
    }
    let missing =
        context.selling().request_invoice(key, mode, &order, recipient, context.locale().tag()).await?;
    if missing.is_empty() {
        return Ok(());
    }
    let names: Vec<&str> = missing.into_iter().map(MissingContent::name).collect();
    Err(Problem::new(kinds::INVOICE_INCOMPLETE)
        .detail(format!("missing: {}", names.join(", ")))
        .with_extension("missing", names))
}
