//! Finds season tickets, gift cards and passes. They are few and have no date, so they are not indexed.

use marquee_ledger::VenueId;
use marquee_search::matching::{Document, Query};
use marquee_search::places::Point;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_views::checkout::links::card_shop_path;
use marquee_views::search::body::{ParsedLocationBody, SearchResultsBody};

use super::SearchForm;
use crate::gift_cards::shop::{ProductView, products_on_sale};
use crate::packages::overview::{PackageCard, VENUES_MAX};
use crate::site::page_context::PageContext;

/// Folded words that find every product of a kind, in any language of the page.
const PACKAGE_WORDS: &str = "season subscription subscriptions subscribe subscriber package packages series pass \
    abo abos abonnement abonnements dauerkarte dauerkarten saisonkarte abono abonos temporada suscripcion \
    saison assinatura assinaturas";
const GIFT_CARD_WORDS: &str = "gift gifts giftcard giftcards voucher vouchers certificate card cards \
    gutschein gutscheine geschenk geschenkgutschein geschenkkarte verschenken regalo regalos regalar vale tarjeta tarjetas \
    cadeau cadeaux carte cartes cheque offrir presente presentes cartao";
const PASS_WORDS: &str =
    "pass passes multi movie cinema mehrfachkarte mehrfachkarten zehnerkarte bono bonos carnet passe";

/// The marketplace looks at no further venues once it has this many packages, or this many gift cards and passes.
const MATCHES_MAX: usize = 20;
/// The marketplace lists the packages of this many venues at most, because each costs a query to its group.
const MARKETPLACE_VENUES_MAX: usize = 3 * VENUES_MAX;

#[derive(Default)]
pub(super) struct Products {
    pub(super) packages: Vec<PackageCard>,
    pub(super) gift_cards: Vec<GiftCardResult>,
}

/// A gift card or pass.
pub(super) struct GiftCardResult {
    pub(super) href: String,
    pub(super) venue: String,
    pub(super) product: ProductView,
}

impl Products {
    /// Returns the products whose name or kind the query names. Only the first page of results has any.
    pub(super) async fn find(
        page_context: &PageContext,
        form: &SearchForm,
        found: &SearchResultsBody,
    ) -> Self {
        let words = &found.understood.text;
        // Without other words, the text counts as typed, because a name such as "Friday Nights" reads like a filter.
        let mut queries = [words, &form.q].into_iter().map(|text| Query::new(text).without_general_words());
        let query = queries.find(|query| !query.is_empty()).unwrap_or_else(|| Query::new(&form.q));
        if query.is_empty() || !form.cursor.is_empty() || !form.kind.is_empty() {
            return Self::default();
        }
        let is_match = |name: &str, kind_words: &str| {
            let name = Document::new([name]);
            // Numbers are amounts or years: "$50 gift card".
            let mut typed = query.prefixes().filter(|word| word.parse::<u32>().is_err()).peekable();
            let is_known = |typed: &str| {
                kind_words.split(' ').any(|word| word == typed)
                    || name.words().any(|word| word.starts_with(typed))
            };
            query.matches(&name) || typed.peek().is_some() && typed.all(is_known)
        };

        let app = &page_context.app;
        // Listing packages queries each venue's group, so the marketplace does that only if no event can be meant.
        let is_about_products = found.items.iter().all(|item| item.class == "help")
            || [PACKAGE_WORDS, GIFT_CARD_WORDS].iter().any(|kind_words| is_match("", kind_words));
        let (venues, card_venues) = {
            let catalog = app.replica.catalog_cache().read();
            match form.shop.seller() {
                Some(seller) => (
                    catalog.storefront_venues(seller, app.now_ms()),
                    Vec::from_iter(catalog.card_venues(seller)),
                ),
                None if is_about_products => {
                    let center = found.understood.place.as_ref().and_then(ParsedLocationBody::point);
                    marketplace_venues(&catalog, center, app.now_ms())
                }
                None => return Self::default(),
            }
        };
        let matches_max = if form.shop.seller().is_some() { usize::MAX } else { MATCHES_MAX };
        let mut packages = Vec::new();
        for batch in venues.chunks(VENUES_MAX) {
            let listed = PackageCard::list(page_context, &form.shop, batch, None).await;
            packages.extend(listed.into_iter().filter(|package| is_match(&package.name, PACKAGE_WORDS)));
            if packages.len() >= matches_max {
                break;
            }
        }

        let mut gift_cards = Vec::new();
        for id in card_venues {
            let Some(venue) = app.replica.catalog_cache().read().listed_venue(id).cloned() else { continue };
            for (product_id, product) in products_on_sale(page_context, id).unwrap_or_default() {
                if is_match(
                    &product.name,
                    if product.visits().is_some() { PASS_WORDS } else { GIFT_CARD_WORDS },
                ) {
                    gift_cards.push(GiftCardResult {
                        href: card_shop_path(id),
                        venue: venue.facts.name.clone(),
                        product: ProductView::new(page_context.texts(), product_id, &product),
                    });
                }
            }
            if gift_cards.len() >= matches_max {
                break;
            }
        }
        Self { packages, gift_cards }
    }

    pub(super) fn count(&self) -> usize {
        self.packages.len() + self.gift_cards.len()
    }
}

/// Returns the listed venues that may have packages, and those that have cards, each nearest to `center` first.
fn marketplace_venues(
    catalog: &CatalogIndex,
    center: Option<Point>,
    now_ms: u64,
) -> (Vec<VenueId>, Vec<VenueId>) {
    let mut venues: Vec<VenueId> =
        catalog.venues_all().map(|venue| venue.id).filter(|id| catalog.listed_venue(*id).is_some()).collect();
    if let Some(center) = center {
        venues.sort_by_cached_key(|id| {
            catalog.venue_point(*id).map_or(u32::MAX, |point| point.distance_km(center) as u32)
        });
    }
    let has_cards = |id: &VenueId| catalog.card_products(*id).any(|(_id, product)| product.is_on_sale);
    let card_venues = venues.iter().copied().filter(has_cards).collect();
    venues.retain(|id| catalog.upcoming_at_venue(*id, now_ms).next().is_some());
    venues.truncate(MARKETPLACE_VENUES_MAX);
    (venues, card_venues)
}
