//! Reads the data that a seller stores about one customer, for a request for access.

use marquee_compile_once::compile_once;
use marquee_ledger::OrderId;
use marquee_ledger::accounting::documents::{Document, DocumentDetails};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::packages::{Package, Renewal};
use marquee_state::organizations::Capability;

use super::{authorize_manager, require_complete};
use crate::customers::contacts::CustomerProfile;
use crate::orders::remote_records::RemoteRecords;
use crate::packages::find_package;
use crate::{Problem, RequestContext};

/// A customer's data. The stored records contain secrets and other payers, which must not be rendered.
pub struct CustomerExport {
    /// The customer with their records.
    pub customer: CustomerProfile,
    /// The records of their own orders that this node does not store.
    pub remote: RemoteRecords,
    /// The receipts, invoices and credit notes of their own orders.
    pub documents: Vec<(Document, DocumentDetails)>,
    /// Their own renewals that were not completed.
    pub renewals: Vec<(Package, Renewal)>,
}

/// Reads a customer's data for an owner or manager.
///
/// # Errors
/// If the caller is not authorized, or a venue does not respond.
#[compile_once]
pub async fn export_customer(
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<CustomerExport, Problem> {
    let replica = context.replica();
    let mut customer = authorize_manager(context, record, Capability::Export).await?.load(context).await?;
    require_complete(&customer.gaps)?;
    customer.records.exclude_other_names();
    let documents = customer.read_buyer_data(replica).await?.documents;
    let orders: Vec<OrderId> = customer.own_orders().map(|order| order.id).collect();
    let remote = RemoteRecords::fetch(replica, &orders).await?;
    let mut renewals = Vec::new();
    for (_name, renewal) in &customer.records.renewals {
        if !customer.records.paid_by_others.contains(&CustomerRecord::Renewal(renewal.package, renewal.id)) {
            renewals.push((find_package(replica, renewal.package).await?.package, renewal.clone()));
        }
    }
    Ok(CustomerExport { customer, remote, documents, renewals })
}
