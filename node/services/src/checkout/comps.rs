//! Complimentary tickets that an organizer issues.

use marquee_compile_once::compile_once;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::{Command, OrderId, Outcome, RequestKey};

use crate::organizations::suspension;
use crate::sales::{SalesError, SalesService, unexpected_outcome};

impl SalesService {
    /// Books complimentary tickets. The caller must have authorized the request.
    ///
    /// # Errors
    /// If the seller is suspended, or the ledger rejects the command or does not respond.
    #[compile_once]
    pub async fn issue_comps(
        &self,
        key: Option<RequestKey>,
        request: CompRequest,
    ) -> Result<OrderId, SalesError> {
        let is_suspended =
            suspension::is_suspended(&self.0.replica.catalog_cache().read(), request.performance);
        if is_suspended {
            return Err(SalesError::Suspended);
        }
        let outcome = self.submit(key, Command::IssueComps(Box::new(request))).await?;
        let Outcome::Ordered { order, .. } = outcome else { return Err(unexpected_outcome(&outcome)) };
        Ok(order)
    }
}
