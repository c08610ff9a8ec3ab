//! Import of the gift cards and passes that another system sold.

use std::collections::BTreeMap;

use marquee_http::catalog::hall_body::run_blocking;
use marquee_http::extract::{Access, Id, IdempotencyKey, Query, RawBody};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::VenueId;
use marquee_ledger::gift_cards::{CardDifference, CardField, ImportedCard};
use marquee_services::RequestContext;
use marquee_services::accounting::statements::parse_currency;
use marquee_services::gift_cards::VenueCards;
use marquee_services::imports::card_file;
use marquee_services::imports::card_file::CardFile;
use marquee_services::imports::order_file::{ImportSample, ImportValue, OrderFile, UnusedColumn};
use marquee_services::problem::{FieldError, Problem};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::imports::orders::{OrderImportAmount, counted_notes, sheet_options, work_deadline};

const LISTED_DIFFERENCES_MAX: usize = 1_000;
/// The column of each value that can differ.
const COMPARED_FIELDS: [(CardField, &str); 4] = [
    (CardField::Balance, "balance"),
    (CardField::Expiry, "expires"),
    (CardField::Pin, "pin"),
    (CardField::Visits, "visits"),
];

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::GIFT_CARD_IMPORTS, api_handler!(import_cards))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct CardImportQuery {
    /// ISO 4217 code of all amounts.
    currency: String,
    /// A JSON object of column names by field. Omitted fields are detected.
    columns: Option<String>,
    /// A JSON object that maps the response's `values` to targets, by kind and value, as for sold tickets.
    values: Option<String>,
    /// For a client in which a person checks the preview. Returns a `sample`, and lists as undecided `values` what
    /// would otherwise be guessed or rejected.
    #[serde(default)]
    interactive: bool,
    /// Gives unused cards of an earlier import the values of their rows. A zero or void row empties its card.
    #[serde(default)]
    update: bool,
    /// Imports the valid rows of a file that has errors.
    #[serde(default)]
    skip_errors: bool,
    /// Only previews the import.
    #[serde(default)]
    dry_run: bool,
}

/// The result of previewing or importing a file of cards or subscribers.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SheetImportResult {
    /// Whether nothing remains to be imported.
    complete: bool,
    /// The file's column names.
    header: Vec<String>,
    /// The column of each field; empty if it has none.
    columns: BTreeMap<String, String>,
    /// Each distinct status, ticket type or other value, with its target.
    values: Vec<ImportValue>,
    /// Rows that are errors because one of their values has no target.
    undecided_rows: usize,
    /// The columns that have values, but are not imported.
    unused_columns: Vec<UnusedColumn>,
    /// The first valid rows as they will be imported. Empty without `interactive`.
    sample: Vec<ImportSample>,
    /// Present if cards of an earlier import differed from the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrections: Option<CardImportCorrections>,
    /// The number of cards or subscribers that are `new` or `imported`, and of void or used-up rows and erased
    /// subscribers that are `skipped`.
    counts: BTreeMap<String, usize>,
    /// The first line of each subscriber who is skipped, because they were erased on request. Empty for cards.
    erased_lines: Vec<usize>,
    /// The sum of the valid cards' balances. Empty for subscribers.
    amounts: Vec<OrderImportAmount>,
    /// The number of rows with an error.
    error_count: usize,
    /// The first errors.
    errors: Vec<FieldError>,
    /// Guesses and warnings.
    notes: Vec<FieldError>,
}

/// The cards of an earlier import whose rows have other values.
#[derive(Debug, Serialize, ToSchema)]
struct CardImportCorrections {
    /// The number of cards that this request updated.
    updated: usize,
    /// The number of cards that still differ and are unused, so that `update` changes them.
    updatable: usize,
    /// The number of cards that differ, but have been used or changed since their import.
    kept: usize,
    /// The first 1,000 cards that still differ, starting with the used ones.
    differences: Vec<CardImportDifference>,
}

/// A card that differs from its row.
#[derive(Debug, Serialize, ToSchema)]
struct CardImportDifference {
    /// Line number in the file, starting at 1.
    line: usize,
    /// Id of the card.
    card_id: String,
    /// The last characters of its code.
    suffix: String,
    /// The values that differ: `balance`, `expires`, `pin` or `visits`.
    fields: Vec<String>,
    /// The card's current balance.
    balance: OrderImportAmount,
    /// The row's balance, which is 0 for a void row.
    file_balance: OrderImportAmount,
    /// Whether `update` changes the card.
    can_update: bool,
}

/// Import gift cards and passes
///
/// Takes a CSV or `.xlsx` file with one row per card. Repeat the request until it is `complete`. Cards that differ
/// from an earlier import are reported in `corrections`, and change only with `update`. A spent card is never refilled.
#[utoipa::path(
    post, operation_id = "import_gift_cards", path = routes::GIFT_CARD_IMPORTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The venue"), CardImportQuery),
    request_body(description = "The file", content(("application/octet-stream"))),
    responses((status = 200, description = "The totals and errors", body = SheetImportResult)),
)]
async fn import_cards(
    context: RequestContext,
    Access(grant): Access,
    Id(id): Id<VenueId>,
    _key: IdempotencyKey,
    Query(query): Query<CardImportQuery>,
    RawBody(bytes): RawBody,
) -> Result<axum::Json<SheetImportResult>, Problem> {
    let deadline = (!query.dry_run).then(|| work_deadline(&context));
    let target = VenueCards::new(&context, grant.organization, id)?;
    let currency = parse_currency(&query.currency.to_uppercase())?;
    let options = sheet_options(query.columns.as_deref(), query.values.as_deref(), query.interactive)?;
    let zone = context.replica().catalog_cache().read().time_zone(id);
    let country = context.replica().catalog_cache().read().venue(id).map(|venue| venue.facts.country.clone());
    let CardFile { cards, lines, mut file, .. } = run_blocking(move || {
        card_file::read_with_options(&bytes, &options, currency, &zone, &country.unwrap_or_default())
            .map_err(|detail| Problem::invalid("", &detail))
    })
    .await?;
    if file.report.error_count > 0 && !query.dry_run && !query.skip_errors {
        return Err(file.report.into_problem());
    }
    let mut import = target.import_rows(&context, &cards, query.update, deadline).await?;
    file.report.tickets.new = import.new;
    file.report.tickets.imported = cards.iter().filter(|card| card.terms.amount > 0).count() - import.new;
    if let Some(index) = import.taken.first() {
        let detail = format!(
            "codes that were replaced, or belong to cards that you did not import, are left out ({} affected)",
            import.taken.len()
        );
        file.notes.push(FieldError { pointer: "code".to_owned(), detail, line: Some(lines[*index]) });
    }
    for (field, name) in COMPARED_FIELDS {
        let first = import
            .differences
            .iter()
            .find(|(_index, found)| found.can_update && found.fields.contains(&field));
        if let Some((index, _found)) =
            first.filter(|_first| field != CardField::Balance && file.columns[name].is_empty())
        {
            let detail =
                "the file has no such column, so an update removes this value from the cards".to_owned();
            file.notes.push(FieldError { pointer: name.to_owned(), detail, line: Some(lines[*index]) });
        }
    }
    let updatable = import.differences.iter().filter(|(_index, difference)| difference.can_update).count();
    let kept = import.differences.len() - updatable;
    file.notes.extend(counted_notes(&[
        ("code", updatable, "unused cards differ from the file, and change only with update=true"),
        ("code", kept, "used cards differ from the file: correct each on its page"),
    ]));
    let total = cards.iter().fold(0, |sum: i64, card| sum.saturating_add(card.terms.amount));
    let mut result = SheetImportResult::new(file, vec![OrderImportAmount::new(total, currency)]);
    result.complete &= !query.update || updatable == 0;
    import.differences.sort_by_key(|(index, difference)| (difference.can_update, *index));
    let listed = import.differences.iter().take(LISTED_DIFFERENCES_MAX);
    let differences =
        listed.map(|(index, found)| CardImportDifference::new(lines[*index], &cards[*index], found));
    result.corrections = (import.updated + updatable + kept > 0).then(|| CardImportCorrections {
        updated: import.updated,
        updatable,
        kept,
        differences: differences.collect(),
    });
    Ok(axum::Json(result))
}

impl CardImportDifference {
    fn new(line: usize, row: &ImportedCard, difference: &CardDifference) -> Self {
        let fields = COMPARED_FIELDS.into_iter().filter(|(field, _name)| difference.fields.contains(field));
        Self {
            line,
            card_id: difference.card.id.to_string(),
            suffix: difference.card.suffix().to_owned(),
            fields: fields.map(|(_field, name)| name.to_owned()).collect(),
            balance: OrderImportAmount::new(difference.card.balance, difference.card.currency),
            file_balance: OrderImportAmount::new(row.terms.amount, row.terms.currency),
            can_update: difference.can_update,
        }
    }
}

impl SheetImportResult {
    pub(crate) fn new(file: OrderFile, amounts: Vec<OrderImportAmount>) -> Self {
        let rows = file.report.tickets;
        let counts = [("new", rows.new), ("imported", rows.imported), ("skipped", rows.skipped)];
        Self {
            complete: rows.new == 0,
            header: file.header,
            columns: file.columns,
            values: file.values,
            undecided_rows: file.undecided_rows,
            unused_columns: file.unused_columns,
            sample: file.report.without_erased_people(file.sample),
            erased_lines: file.report.erased_lines.iter().copied().collect(),
            corrections: None,
            counts: counts.into_iter().map(|(name, count)| (name.to_owned(), count)).collect(),
            amounts,
            error_count: file.report.error_count,
            errors: file.report.errors(),
            notes: [file.notes.as_slice(), file.report.notes()].concat(),
        }
    }
}
