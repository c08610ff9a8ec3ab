//! Erases all sellers' [customers](marquee_ledger::customers) with an e-mail address, for support or a deleted account.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::Selection;
use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_ledger::customers::contact::{ContactField, ContactInput};
use marquee_ledger::customers::{CustomerAction, CustomerCommand, CustomerRef, is_same_text};
use marquee_state::accounts::EmailAddress;

use super::erasure::GuestErasure;
use crate::Problem;
use crate::customers::contacts::submit_commands;
use crate::customers::queries::email_records::{EmailCustomer, EmailCustomersQuery};
use crate::sales::SalesService;

/// The origin of an erasure.
#[derive(Clone, Copy)]
pub(crate) enum ErasureRequest {
    /// Support erases a guest.
    Guest,
    /// An account was deleted at this time, in Unix milliseconds.
    Account(AccountId, u64),
}

impl SalesService {
    /// Returns the customers that a request concerns, and the venues that did not respond. An account concerns only those
    /// whose current e-mail address it has, because a former mailbox may have a new owner.
    #[compile_once]
    pub(crate) async fn customers_to_erase(
        &self,
        selection: &Selection,
        email: &EmailAddress,
        request: ErasureRequest,
    ) -> (Vec<EmailCustomer>, BTreeSet<u32>) {
        let replica = &self.0.replica;
        let query = EmailCustomersQuery::new(email.as_str().to_owned());
        let (groups, gaps) = replica.query_index(selection, query).await;
        let mut customers: Vec<EmailCustomer> = groups.into_iter().flatten().collect();
        if matches!(request, ErasureRequest::Account(..)) {
            customers.retain(|found| is_same_text(&found.customer.email, email.as_str()));
        }
        (customers, gaps.unreachable)
    }

    /// Erases the customers with their own records, and adds the orders to `erasure`. Returns the venues at which the
    /// request must be repeated.
    #[compile_once]
    pub(crate) async fn erase_customers_by_email(
        &self,
        selection: &Selection,
        email: &EmailAddress,
        request: ErasureRequest,
        erasure: &mut GuestErasure,
    ) -> BTreeSet<u32> {
        let (customers, mut unfinished) = self.customers_to_erase(selection, email, request).await;
        for found in customers {
            let id = found.customer.id;
            if let Err(problem) = self.erase_found_customer(&found, request, erasure).await {
                tracing::warn!(customer = %id, code = problem.code(), "failed to erase a customer; the erasure is unfinished at their venue");
                unfinished.insert(id.partition());
            }
        }
        unfinished
    }

    /// A customer who has another account, or has bought again since the request, loses only the earlier details.
    async fn erase_found_customer(
        &self,
        found: &EmailCustomer,
        request: ErasureRequest,
        erasure: &mut GuestErasure,
    ) -> Result<(), Problem> {
        let (deleted, requested_ms) = match request {
            ErasureRequest::Guest => (None, u64::MAX),
            ErasureRequest::Account(account, at_ms) => (Some(account), at_ms),
        };
        let replica = &self.0.replica;
        let customer = &found.customer;
        let mut remains = found.newest_ms > requested_ms;
        for account in found.accounts.iter().copied() {
            // The orders of a deleted account keep its id until its erasure reaches them.
            if !remains && Some(account) != deleted {
                remains = replica.context().account(replica.id(), account).await?.is_some();
            }
        }
        if remains {
            let clear = |field: &ContactField| (field.entered_at_ms <= requested_ms).then_some("");
            let contact = &customer.contact;
            let input =
                ContactInput::new(clear(&contact.phone), clear(&contact.address), clear(&contact.note));
            if !input.is_empty() {
                let action = CustomerAction::Correct(input);
                let command = CustomerCommand::new(customer.seller, CustomerRef::Id(customer.id), action);
                submit_commands(replica, vec![command]).await?;
            }
            return Ok(());
        }
        // A restore can lose the links, so each order needs its own entry in the archive's list of erasures.
        for order in &found.orders {
            match self.erase(order, order.buyer_erasure_scope()).await? {
                Some(obstacle) => erasure.deferred.push((order.id, obstacle)),
                None => erasure.erased.push(order.id),
            }
        }
        submit_commands(replica, vec![CustomerCommand::erasure(customer, 0)]).await.map(drop)
    }
}
