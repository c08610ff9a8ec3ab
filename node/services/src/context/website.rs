//! Requests that a Website key makes for a visitor.
//!
//! The visitor is a guest in every respect, so the key gains none of the exemptions of staff. The key only changes the
//! network that limits count, restricts the performances, and allows a return URL.

use std::net::IpAddr;
use std::sync::Arc;

use marquee_ledger::{AccountId, OrganizationId, PerformanceId};
use marquee_state::organizations::{Denial, Membership, Resource};

use super::RequestContext;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::{Problem, kinds};

/// The settings of a Website key.
pub(crate) struct Website {
    seller: OrganizationId,
    membership: Membership,
    pub(crate) return_origins: Vec<String>,
}

impl RequestContext {
    /// Turns the context of a Website key into that of its visitor.
    ///
    /// # Errors
    /// `api-key-invalid` if this node's catalog copy lacks the key.
    pub fn into_website_visitor(mut self, key: AccountId, visitor: IpAddr) -> Result<Self, Problem> {
        let website =
            self.replica().catalog_cache().read().organizations().api_key(key).map(|(seller, stored)| {
                Website {
                    seller: seller.id,
                    membership: stored.membership.clone(),
                    return_origins: stored.return_origins.clone(),
                }
            });
        self.website = Some(Arc::new(website.ok_or_else(|| Problem::new(kinds::API_KEY_INVALID))?));
        self.network = Some(ClientNetwork::from_website(key, visitor));
        self.claims = None;
        Ok(self)
    }

    /// Checks that a Website key may sell a performance. Other callers pass.
    ///
    /// # Errors
    /// `unknown-performance`, or `forbidden` for another seller's performance or a venue outside the key's limit.
    pub fn check_website_sells(&self, performance: PerformanceId) -> Result<(), Problem> {
        let Some(website) = &self.website else { return Ok(()) };
        let seller = Resource::Performance(performance).organization(&self.replica().catalog_cache().read());
        if seller.ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))? != website.seller {
            return Err(Denial::NotAMember.into());
        }
        if !website.membership.covers(performance.partition()) {
            return Err(Denial::Venue.into());
        }
        Ok(())
    }
}
