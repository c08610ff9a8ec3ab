//! The gift cards and passes that a venue offers.

use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::gift_cards::products::{
    CardProduct, CardProductKind, InvalidProduct, NAME_CHARS_MAX, SUGGESTED_AMOUNTS_MAX, VISITS_MAX,
};
use marquee_ledger::{PerformanceId, RequestKey, VenueId};
use marquee_state::catalog::{Action, Command, CreatedEntity, Outcome};
use marquee_state::organizations::{Permission, Resource};

use crate::box_office::read_ledger;
use crate::catalog::CatalogWriter;
use crate::sales::input::validate_line;
use crate::{Problem, RequestContext, kinds};

/// Maximum number of products per venue, including those that are not on sale.
const PRODUCTS_PER_VENUE_MAX: usize = 20;

/// Returns a product and its venue.
///
/// # Errors
/// `not-found`.
pub fn find_product(
    context: &RequestContext,
    id: PerformanceId,
) -> Result<(VenueId, Arc<CardProduct>), Problem> {
    let catalog = context.replica().catalog_cache().read();
    let venue = catalog.performance_or_draft(id).map(|performance| performance.venue);
    venue.zip(catalog.card_product(id).cloned()).ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

/// Returns a venue's products, gift cards first. Only its team sees those that are not on sale.
///
/// # Errors
/// `unknown-venue`.
pub fn list_products(
    context: &RequestContext,
    venue: VenueId,
) -> Result<Vec<(PerformanceId, Arc<CardProduct>)>, Problem> {
    let sees_all = context.is_allowed(Permission::View, Resource::Venue(venue));
    let catalog = context.replica().catalog_cache().read();
    catalog.venue(venue).ok_or_else(|| Problem::not_found("venue"))?;
    let visible = catalog.card_products(venue).filter(|(_id, product)| sees_all || product.is_on_sale);
    let mut products: Vec<_> = visible.map(|(id, product)| (id, Arc::clone(product))).collect();
    products.sort_by_key(|(_id, product)| product.visits());
    Ok(products)
}

/// Creates a product, or replaces the one with `id`. Returns it as stored.
///
/// # Errors
/// If the caller may not edit the venue, the product is invalid, or the venue has too many.
#[compile_once]
pub async fn save_product(
    context: &RequestContext,
    key: Option<RequestKey>,
    venue: VenueId,
    id: Option<PerformanceId>,
    product: CardProduct,
) -> Result<(PerformanceId, Arc<CardProduct>), Problem> {
    let grant = context.authorize(Permission::EditCatalog, Resource::Venue(venue))?;
    let product = Arc::new(validate(context, product)?);
    check_against_stored(&list_products(context, venue)?, id, &product)?;
    let writer = CatalogWriter::for_grant(context.replica(), &grant);
    let command = Command::SaveCardProduct { by: writer.actor(), venue, id, product: Arc::clone(&product) };
    let outcome = writer.replica.submit(key, command).await??;
    context.replica().context().await_catalog_update(&outcome).await;
    if let Outcome::Created(created) = &outcome
        && let [CreatedEntity::Performance(id)] = created.as_slice()
    {
        return Ok((*id, product));
    }
    Ok((id.ok_or_else(|| Problem::unexpected(&outcome))?, product))
}

/// Deletes a product, and returns its venue.
///
/// # Errors
/// If the caller may not edit the venue, or `card-product-sold`.
#[compile_once]
pub async fn delete_product(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: PerformanceId,
) -> Result<VenueId, Problem> {
    let (venue, _product) = find_product(context, id)?;
    let grant = context.authorize(Permission::EditCatalog, Resource::Venue(venue))?;
    let writer = CatalogWriter::for_grant(context.replica(), &grant);
    match writer
        .write(key, Action::DeletePerformance { performance: id, version: None })
        .await
        .map_err(Problem::from)
    {
        Err(problem) if problem.code() == kinds::HAS_ORDERS.code => {
            Err(Problem::new(kinds::CARD_PRODUCT_SOLD))
        }
        deleted => deleted.map(|_outcome| venue),
    }
}

fn validate(context: &RequestContext, mut product: CardProduct) -> Result<CardProduct, Problem> {
    product.name = validate_line(&product.name, "/name", NAME_CHARS_MAX)?;
    product.check().map_err(|field| explain(field, &product))?;
    let mut lowest = ("/pass/visit_value", product.price(None).unwrap_or_default());
    if let CardProductKind::GiftCard { suggested, min, .. } = &mut product.kind {
        suggested.sort_unstable();
        suggested.dedup();
        lowest = ("/gift_card/min_amount", *min);
    }
    let (pointer, price) = lowest;
    let chargeable = context.replica().context().check_price(price, product.currency.code());
    chargeable.map_err(|detail| Problem::invalid(pointer, &detail))?;
    Ok(product)
}

fn check_against_stored(
    stored: &[(PerformanceId, Arc<CardProduct>)],
    id: Option<PerformanceId>,
    product: &CardProduct,
) -> Result<(), Problem> {
    let Some(id) = id else {
        let detail = format!("a venue can have at most {PRODUCTS_PER_VENUE_MAX} gift cards and passes");
        return if stored.len() < PRODUCTS_PER_VENUE_MAX {
            Ok(())
        } else {
            Err(Problem::new(kinds::QUOTA_EXCEEDED).detail(detail))
        };
    };
    let (_id, previous) =
        stored.iter().find(|known| known.0 == id).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    if product.can_replace(previous) {
        return Ok(());
    }
    let pointer = if product.currency == previous.currency { "/pass/visits" } else { "/currency" };
    Err(Problem::invalid(pointer, "cannot change; create another gift card or pass instead"))
}

/// Returns whether a venue offers or has issued cards, which prevents its deletion.
///
/// # Errors
/// If the ledger cannot be read.
pub fn has_cards(replica: &Replica, venue: VenueId) -> Result<bool, Failure> {
    let has_products = replica.catalog_cache().read().card_products(venue).next().is_some();
    Ok(has_products || !read_ledger(replica, |ledger| ledger.cards(venue.partition(), None, 1))?.is_empty())
}

#[allow(clippy::wildcard_enum_match_arm, reason = "the enum is not exhaustive")]
fn explain(field: InvalidProduct, product: &CardProduct) -> Problem {
    let up_to = |max: u16| format!("must be between 1 and {max}");
    match field {
        InvalidProduct::ValidDays => Problem::invalid("/valid_days", "must be greater than zero"),
        InvalidProduct::Bounds => Problem::invalid(
            "/gift_card/max_amount",
            "must be at least the lowest amount, which must be above zero",
        ),
        InvalidProduct::Suggested => Problem::invalid(
            "/gift_card/suggested_amounts",
            &format!("must be up to {SUGGESTED_AMOUNTS_MAX} amounts between the lowest and the highest"),
        ),
        InvalidProduct::Visits => Problem::invalid("/pass/visits", &up_to(VISITS_MAX)),
        InvalidProduct::VisitValue => Problem::invalid("/pass/visit_value", "must be greater than zero"),
        InvalidProduct::PerPerformance => {
            Problem::invalid("/pass/visits_per_performance", &up_to(product.visits().unwrap_or(1)))
        }
        InvalidProduct::CoversUpTo => {
            Problem::invalid("/pass/covers_up_to", "must be at least the value per visit")
        }
        InvalidProduct::TooHigh => {
            let pointer =
                if product.visits().is_some() { "/pass/visit_value" } else { "/gift_card/max_amount" };
            Problem::invalid(pointer, "is too large")
        }
        _name => Problem::invalid("/name", "must not be empty"),
    }
}
