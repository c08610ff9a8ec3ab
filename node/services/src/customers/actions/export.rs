//! Reads the data that a seller stores about one customer, for a request for access.

use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_state::organizations::Capability;

use super::personal_data::find_customer_data;
use super::{authorize_manager, require_complete};
use crate::customers::contacts::CustomerProfile;
use crate::privacy::download::Download;
use crate::{Problem, RequestContext, kinds};

/// A customer's data. The stored records contain secrets and other payers, which must not be rendered.
pub struct CustomerExport {
    /// The customer with their records.
    pub customer: CustomerProfile,
    /// The records that are their own.
    pub download: Download,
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
    let mut customer = authorize_manager(context, record, Capability::Export).await?.load(context).await?;
    require_complete(&customer.gaps)?;
    customer.records.exclude_other_names();
    let (data, _shared) = find_customer_data(context, &customer).await?;
    let download = Download::load(context.replica(), data).await?;
    if !download.data.gaps.is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    Ok(CustomerExport { customer, download })
}
