//! The cinema's gift card and pass, on sale and with one known code each. Repeating the setup adds nothing.

use marquee_ledger::gift_cards::products::{CardProduct, CardProductKind};
use marquee_ledger::gift_cards::{CardAction, CardCode, CardCommand, CardTerms, ImportedCard, PassTerms};
use marquee_ledger::{Command, OrganizationId};
use marquee_pages::operations::demo::GIFT_CARD_CODE;
use marquee_services::RequestContext;
use marquee_services::gift_cards::products::save_product;
use marquee_state::catalog::entity::Performance;

use crate::cli::CliError;

pub(super) const PASS_CODE: &str = "MARQ-PASS-7777-7777";
const VISITS: u16 = 10;
const PASS: PassTerms = PassTerms::new(900, 2);

/// Adds them at the venue of `film`, in its currency.
pub(super) async fn add(
    context: &RequestContext,
    seller: OrganizationId,
    film: &Performance,
) -> Result<(), CliError> {
    let currency = film.sale.currency;
    let gift_card =
        CardProductKind::GiftCard { suggested: vec![2_500, 5_000, 10_000], min: 1_000, max: 25_000 };
    let PassTerms { visit_value, per_performance, covers_up_to, .. } = PASS;
    let pass = CardProductKind::Pass { visits: VISITS, visit_value, per_performance, covers_up_to };
    let existing = context.replica().catalog_cache().read().card_products(film.venue).count();
    for (name, kind) in [("Gift card", gift_card), ("Ten-visit pass", pass)].into_iter().skip(existing) {
        let mut product = CardProduct::new(name.to_owned(), currency, kind);
        product.valid_days = product.visits().map(|_visits| 365);
        let saved = save_product(context, None, film.venue, None, product).await;
        saved.map_err(|problem| CliError::new(problem.message()))?;
    }
    let mut pass = CardTerms::new(currency, visit_value * i64::from(VISITS));
    pass.pass = Some(PASS);
    let cards = [(GIFT_CARD_CODE, CardTerms::new(currency, 5_000)), (PASS_CODE, pass)]
        .into_iter()
        .filter_map(|(code, terms)| Some(ImportedCard::new(CardCode::parse(code)?.credential(""), terms)))
        .collect();
    let command = CardCommand::new(film.venue.partition(), seller, CardAction::Import(cards), seller.owner());
    let answer = context.replica().submit(None, Command::Card(Box::new(command))).await?;
    answer.result.map(drop).map_err(|refusal| CliError::new(refusal.to_string()))
}
