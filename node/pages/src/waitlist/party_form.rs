//! The seat page's form with which a party joins the waitlist for offers.

use marquee_http::App;
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Selection;
use marquee_ledger::store::read::AreaCounts;
use marquee_ledger::waitlist::PARTY_SIZE_MAX;
use marquee_services::waitlist::use_cases::PartyRequest;
use marquee_state::catalog::seat_map::SeatMap;
use serde::Deserialize;

use crate::exchanges::buyer_exchange::find_field;

/// The values of the form. A checkbox is set if it is not empty.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct PartyForm {
    pub(crate) quantity: u32,
    #[serde(default)]
    pub(crate) price_category: String,
    #[serde(default)]
    pub(crate) may_sit_apart: String,
    #[serde(default)]
    pub(crate) accessible: String,
    pub(crate) email: Option<String>,
}

impl PartyForm {
    pub(crate) fn of_size(quantity: u32) -> Self {
        Self { quantity, ..Self::default() }
    }

    /// Reads the link that the seat finder and the ticket form offer: `?party=4&price_category=KEY&accessible=yes`.
    pub(crate) fn from_link(query: &[(String, String)]) -> Option<Self> {
        let field = |name: &str| find_field(query, name).unwrap_or_default().to_owned();
        Some(Self {
            price_category: field("price_category"),
            accessible: field("accessible"),
            ..Self::of_size(field("party").parse().ok()?)
        })
    }

    /// Returns the form for a selection that found no room, or `None` if the list may reject the party because it fits
    /// in another section or area.
    pub(crate) fn for_unseated(selection: &Selection, map: &SeatMap, areas: &[AreaCounts]) -> Option<Self> {
        let (quantity, accessible, categories) = if let Selection::BestAvailable(best) = selection {
            // While standing tickets are left, a party can still wait for a category of seats.
            let seated = map.seats.categories.iter().filter(|_category| best.category.is_none());
            let mut categories = vec![best.category];
            categories.extend(seated.copied().map(Some));
            categories.dedup();
            let quantity =
                u32::try_from(best.concessions.len()).ok().filter(|_size| best.section.is_none())?;
            (quantity, best.accessible, categories)
        } else if let Selection::Areas(requests) = selection {
            let area = map.areas.get(usize::from(requests.first()?.area))?;
            let quantity = requests.iter().map(|request| u32::from(request.quantity)).sum();
            (quantity, false, vec![Some(area.category)])
        } else {
            return None;
        };
        let category = categories
            .into_iter()
            .find(|category| accessible || largest_standing_party(map, areas, *category) < quantity)?;
        let category = category.and_then(|index| map.categories.get(usize::from(index)));
        Some(Self {
            price_category: category.map(|category| category.key.clone()).unwrap_or_default(),
            accessible: if accessible { "yes".to_owned() } else { String::new() },
            ..Self::of_size(quantity)
        })
    }

    pub(crate) fn email(&self) -> &str {
        self.email.as_deref().unwrap_or_default()
    }

    pub(super) fn to_request(&self) -> PartyRequest {
        let mut request = PartyRequest { quantity: self.quantity, ..PartyRequest::default() };
        request.email.clone_from(&self.email);
        request.price_category = Some(self.price_category.clone()).filter(|key| !key.is_empty());
        request.may_sit_apart = !self.may_sit_apart.is_empty();
        request.accessible = !self.accessible.is_empty();
        request
    }
}

/// Returns the largest party that can join a performance's waitlist, or `None` if it takes no parties.
pub(crate) fn party_size_max(app: &App, id: PerformanceId, tickets_max: u32) -> Option<u32> {
    app.selling.takes_waiting_parties(id).then(|| tickets_max.min(PARTY_SIZE_MAX.into()))
}

/// Returns the most tickets that one area of a category, or of any, has left. The list takes only larger parties.
pub(crate) fn largest_standing_party(map: &SeatMap, counts: &[AreaCounts], category: Option<u8>) -> u32 {
    let areas = map.areas.iter().zip(counts);
    let accepted = areas.filter(|(area, _counts)| category.is_none_or(|wanted| wanted == area.category));
    accepted.map(|(_area, counts)| counts.free).max().unwrap_or(0)
}
