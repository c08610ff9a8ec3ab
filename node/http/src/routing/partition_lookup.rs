//! Finds the partition that owns a request, from its path, body or session.
//!
//! Ids contain their partition, so the path is usually enough. This module does no authorization: a request
//! with forged routing data is rejected by the node that handles it.

use axum::http::{HeaderMap, header};
use marquee_ledger::{
    AccountId, AllotmentId, EventId, HallId, HoldId, OfficeId, OrderId, PackageId, PerformanceId, TicketId,
    TillId, VenueId,
};
use marquee_services::accounts::signed_links::AccountLink;
use marquee_services::tickets::codes::TicketClaims;
use marquee_state::accounts::{EmailAddress, RefreshToken, Role, shard_of};
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;
use serde_json::Value;

use super::{AccessRule, RouteMatch, RoutingRule};
use crate::credentials::cookies;
use crate::extract::acting_organization;
use crate::extract::headers::parse_member_key;
use crate::{App, routes};

/// The parts of a request that determine its partition.
pub(crate) struct RoutingInput<'r> {
    pub(crate) found: RouteMatch<'r>,
    pub(crate) headers: &'r HeaderMap,
    pub(crate) body: &'r [u8],
    pub(crate) app: &'r App,
}

/// Returns the account that a request's token or cookies name, without verifying them.
pub(crate) fn claimed_account(app: &App, headers: &HeaderMap) -> Option<AccountId> {
    access_token(headers).and_then(|token| app.tokens.unverified_account(token)).or_else(|| {
        let refresh = cookies::get(headers, cookies::REFRESH_TOKEN_COOKIE)?;
        Some(refresh.parse::<RefreshToken>().ok()?.account)
    })
}

fn access_token(headers: &HeaderMap) -> Option<&str> {
    let bearer = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let bearer = bearer.and_then(|value| value.split_once(' ')).map(|(_scheme, token)| token.trim());
    bearer.or_else(|| cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE))
}

impl RoutingRule {
    /// Returns whether the receiving node handles the route itself, whatever the request contains.
    pub(crate) const fn is_handled_locally(self, is_confined: bool) -> bool {
        matches!(self, Self::Copy | Self::Anywhere) || (matches!(self, Self::FullNode) && !is_confined)
    }
}

impl RoutingInput<'_> {
    /// Returns the partition that owns the request, or `None` if any node can handle it.
    pub(crate) fn partition(&self) -> Option<Partition> {
        match self.found.route.decider {
            RoutingRule::Copy | RoutingRule::Anywhere => None,
            RoutingRule::Id => match self.found.id? {
                "me" => self.account_shard(),
                id => partition_of_id(id),
            },
            RoutingRule::Session if self.found.route.who == AccessRule::Organizer => {
                self.organization_shard()
            }
            RoutingRule::Session => self.account_shard(),
            RoutingRule::FullNode => Some(Partition::Directory),
            RoutingRule::Events => Some(Partition::Venue(0)),
            RoutingRule::Email => {
                Some(Partition::Shard(shard_of(&self.body_field("email")?.parse::<EmailAddress>().ok()?)))
            }
            RoutingRule::RefreshToken => {
                let token = self.body_field("refresh_token")?.parse::<RefreshToken>().ok()?;
                Some(Partition::Shard(token.account.partition()))
            }
            RoutingRule::AccountLink => {
                let account = AccountLink::unverified_account_id(&self.body_field("token")?)?;
                Some(Partition::Shard(account.partition()))
            }
            RoutingRule::Door => match parse_member_key(self.headers) {
                Some(key) => Some(Partition::Venue(key.office.partition())),
                None => self.scanned_venue().map(Partition::Venue),
            },
            RoutingRule::HoldId if self.found.is(&routes::PURCHASES) || self.found.is(&routes::BASKETS) => {
                let body: Value = serde_json::from_slice(self.body).ok()?;
                partition_of_id(body["holds"][0]["hold_id"].as_str()?)
            }
            RoutingRule::HoldId => partition_of_id(&self.body_field("hold_id")?),
            RoutingRule::HallId => partition_of_id(&self.body_field("hall_id")?),
            RoutingRule::PerformanceId => partition_of_id(&self.body_field("performance_id")?),
        }
    }

    /// Returns the spellings of the e-mail address in a sign-in or password reset request. Empty for other
    /// requests.
    pub(crate) fn sign_in_email_variants(&self) -> Vec<EmailAddress> {
        let signs_in = [&routes::SESSIONS_POST, &routes::PAGE_SIGN_IN_POST, &routes::PAGE_FORGOTTEN_POST];
        let signs_in = signs_in.into_iter().any(|route| self.found.is(route));
        let email = if signs_in { self.body_field("email") } else { None };
        email.and_then(|email| EmailAddress::lookup_forms(&email).ok()).unwrap_or_default()
    }

    /// Returns the shard of the account in the request's token or cookies, even if they have expired.
    fn account_shard(&self) -> Option<Partition> {
        claimed_account(self.app, self.headers).map(|account| Partition::Shard(account.partition()))
    }

    /// Returns the shard that stores the webhooks or messages of the caller's organization.
    fn organization_shard(&self) -> Option<Partition> {
        let account = claimed_account(self.app, self.headers)?;
        // An expired token still shows the roles, so check it as of time 0.
        let claims = access_token(self.headers).and_then(|token| self.app.tokens.check(token, 0).ok());
        let is_organizer = claims.map(|claims| claims.roles.may_act_as(Role::Organizer));
        let catalog = self.app.replica.catalog_cache().read();
        let owner = match self.found.id.and_then(Resource::from_id) {
            Some(resource) => resource.message_owner(&catalog, account),
            None => acting_organization(&catalog, self.headers, account, is_organizer).ok()?.owner(),
        };
        Some(Partition::Shard(owner.partition()))
    }

    /// Returns the venue of the first ticket in a scan or a batch of scans, or else of the first performance.
    fn scanned_venue(&self) -> Option<u32> {
        let body: Value = serde_json::from_slice(self.body).ok()?;
        let scans = body["scans"].as_array().map_or(std::slice::from_ref(&body), Vec::as_slice);
        let ticket: Option<TicketId> = scans.iter().find_map(|scan| match scan["code"].as_str() {
            Some(code) => Some(TicketClaims::parse_unverified(code.trim())?.ticket),
            None => scan["ticket_id"].as_str()?.parse().ok(),
        });
        ticket.map(|ticket| ticket.partition()).or_else(|| {
            let performance = scans.iter().find_map(|scan| scan["performance_ids"][0].as_str())?;
            Some(performance.parse::<PerformanceId>().ok()?.partition())
        })
    }

    /// Returns a field of a JSON or form body.
    fn body_field(&self, name: &str) -> Option<String> {
        if self.found.route.is_api() {
            let body: Value = serde_json::from_slice(self.body).ok()?;
            return Some(body.get(name)?.as_str()?.to_owned());
        }
        let mut fields = form_urlencoded::parse(self.body);
        fields.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
    }
}

/// Returns the partition in an id, or `None` if the text is not an id.
pub(crate) fn partition_of_id(id: &str) -> Option<Partition> {
    let (kind, _digits) = id.split_at_checked(VenueId::PREFIX.len())?;
    let venue = match kind {
        VenueId::PREFIX => id.parse().map(VenueId::partition),
        HallId::PREFIX => id.parse().map(HallId::partition),
        PerformanceId::PREFIX => id.parse().map(PerformanceId::partition),
        PackageId::PREFIX => id.parse().map(PackageId::partition),
        HoldId::PREFIX => id.parse().map(HoldId::partition),
        OrderId::PREFIX => id.parse().map(OrderId::partition),
        TicketId::PREFIX => id.parse().map(TicketId::partition),
        OfficeId::PREFIX => id.parse().map(OfficeId::partition),
        TillId::PREFIX => id.parse().map(TillId::partition),
        AllotmentId::PREFIX => id.parse().map(AllotmentId::partition),
        EventId::PREFIX => id.parse().map(|_event: EventId| 0),
        AccountId::PREFIX => return id.parse().ok().map(|id: AccountId| Partition::Shard(id.partition())),
        _others => return None,
    };
    venue.ok().map(Partition::Venue)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_determine_their_partition() {
        let venue = Some(Partition::Venue(7));
        let shard = Some(Partition::Shard(7));
        let id = |kind: &str| VenueId::from_parts(1, 7, 3).to_string().replacen(VenueId::PREFIX, kind, 1);
        for (id, owner) in [
            (id(VenueId::PREFIX), venue),
            (id(HallId::PREFIX), venue),
            (id(PerformanceId::PREFIX), venue),
            (id(HoldId::PREFIX), venue),
            (id(OrderId::PREFIX), venue),
            (id(TicketId::PREFIX), venue),
            (id(AccountId::PREFIX), shard),
            (id(EventId::PREFIX), Some(Partition::Venue(0))),
            (id("xyz_"), None),
            ("new".to_owned(), None),
            ("ven_".to_owned(), None),
            ("vén".to_owned(), None),
        ] {
            assert_eq!(partition_of_id(&id), owner, "{id}");
        }
    }
}
