//! The subscribers and similar names that follow the exact results of a staff search.

use marquee_cluster::queries::indexed::Gaps;
use marquee_ledger::Order;
use marquee_services::box_office::queries::reservations::ReservationMatch;
use marquee_services::orders::queries::lookup::{Lookup, SubscriberMatch};
use marquee_services::problem::Problem;

use super::search::SearchHit;
use crate::orders::staff::order_list::search_hit;
use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::packages::renewal::status_name;
use crate::site::formatting::url_encode;
use crate::site::page_context::PageContext;
use crate::support::reservations::ReservationHit;

/// The first segment of the paths of a seller's own pages.
pub(crate) const ROOT: &str = "/organizer";

/// The content of `back_office/lookup_hits.html`.
#[derive(Default)]
pub(crate) struct LookupHits {
    pub(crate) subscribers: Vec<SubscriberHit>,
    pub(crate) has_more_subscribers: bool,
    pub(crate) purchases: Vec<SearchHit>,
    pub(crate) reservations: Vec<ReservationHit>,
}

pub(crate) struct SubscriberHit {
    pub(crate) name: String,
    pub(crate) detail: String,
    pub(crate) is_similar: bool,
    /// The paths of the customer's page and of the renewal. The platform's support staff may open neither.
    pub(crate) links: Option<(String, String)>,
}

impl LookupHits {
    /// `root` is the first segment of the paths of order pages.
    pub(crate) async fn load(page_context: &PageContext, found: Lookup, root: &str) -> Result<Self, Problem> {
        let orders: Vec<Order> = found.orders.into_iter().map(|(_rank, order)| order).collect();
        let rows = PurchaseRow::list(page_context, &orders, &mut Gaps::default()).await?;
        let reserved: Vec<ReservationMatch> = (found.reservations.iter())
            .map(|(_rank, (_id, customer, hold))| ReservationMatch::new(customer, hold))
            .collect();
        Ok(Self {
            subscribers: (found.subscribers.iter())
                .map(|(_rank, subscriber)| SubscriberHit::new(page_context, subscriber, root))
                .collect(),
            has_more_subscribers: found.has_more_subscribers,
            purchases: rows.into_iter().map(|row| search_hit(root, row)).collect(),
            reservations: ReservationHit::list(page_context, &reserved),
        })
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.subscribers.is_empty() && self.purchases.is_empty() && self.reservations.is_empty()
    }
}

impl SubscriberHit {
    fn new(page_context: &PageContext, found: &SubscriberMatch, root: &str) -> Self {
        let SubscriberMatch { package, renewal, .. } = found;
        let buyer = &renewal.buyer;
        let name = if buyer.name.is_empty() { &buyer.email } else { &buyer.name };
        let status = page_context.texts().word("renewals-status", status_name(renewal));
        let mut details =
            vec![package.definition.name.as_str(), &status, &buyer.email, &renewal.contact.phone.text];
        details.retain(|detail| !detail.is_empty() && *detail != name.as_str());
        let list = format!("{root}/packages/{}/renewals", package.id);
        Self {
            name: name.clone(),
            detail: details.join(" · "),
            is_similar: found.is_similar,
            links: (root == ROOT).then(|| {
                (format!("{list}/{}/customer", renewal.id), format!("{list}?q={}", url_encode(name)))
            }),
        }
    }
}
