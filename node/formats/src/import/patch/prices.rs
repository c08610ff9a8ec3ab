//! Matches the prices in a file to a performance's price categories and ticket types.

use marquee_search::fold::fold;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{PartialTerms, TermsPrice};
use marquee_state::catalog::validation::{CONCESSIONS_MAX, FieldFault, FieldFaults, PRICES_MAX};
use marquee_state::quoted::QuotedText;

use super::{PatchTarget, PriceScope, TermsPatch};
use crate::csv_table::{DEFAULT_CONCESSION, move_default_first};
use crate::import::builder::names_match;

/// Names of common ticket types in the supported languages, in lowercase and without accents, by key.
const TICKET_TYPE_NAMES: [(&str, &str); 6] = [
    (DEFAULT_CONCESSION, "adult adults erwachsene erwachsener vollpreis normalpreis adulto adultos"),
    ("child", "child children kids kinder kinderpreis nino ninos infantil"),
    ("student", "student students studenten studierende estudiante estudiantes"),
    ("senior", "senior seniors senioren jubilado jubilados"),
    ("reduced", "reduced concession concessions ermassigt ermaßigt reducido reducida"),
    ("member", "member members mitglied mitglieder socio socios"),
];

/// Returns the key for a name such as `Children` or `Ermäßigt`.
pub fn common_ticket_type(name: &str) -> Option<&'static str> {
    let name = fold(name);
    let found = TICKET_TYPE_NAMES.iter().find(|(_key, names)| names.split(' ').any(|known| known == name));
    found.map(|(key, _names)| *key)
}

impl TermsPatch {
    /// Returns the stated terms with exact keys. `base` has the terms that the performance has without the patch.
    pub(super) fn stated_terms(
        &self,
        base: &PartialTerms,
        target: &PatchTarget<'_>,
    ) -> Result<PartialTerms, Vec<FieldFault>> {
        let mut stated = self.terms.clone();
        if target.stored.is_some() && self.price_scope == PriceScope::NewPerformances {
            stated.currency = None;
            stated.prices = Vec::new();
        }
        if stated.prices.is_empty() {
            return Ok(stated);
        }
        let known = stated.concessions.as_deref().unwrap_or(base.concession_keys());
        stated.prices = self.exact_prices(&target.request.categories, known)?;
        // The amounts of `base` do not survive a change of currency.
        let is_same_currency = stated.currency.is_none() || stated.currency == base.currency;
        let mut kept = if is_same_currency { base.prices.clone() } else { Vec::new() };
        kept.retain(|old| !stated.prices.iter().any(|new| is_same_cell(old, new)));
        if self.price_scope == PriceScope::WholeTable {
            kept.iter_mut().for_each(|price| price.amount = None);
            stated.prices.append(&mut kept);
        }
        if stated.concessions.is_none() {
            let sold = kept.iter().chain(&stated.prices).filter(|price| price.amount.is_some());
            let sold: Vec<&String> = sold.filter_map(|price| price.concession.as_ref()).collect();
            let keys = ticket_types(base, &sold, target.stored.is_none());
            stated.concessions = (keys != base.concession_keys()).then_some(keys);
        }
        Ok(stated)
    }

    fn exact_prices(
        &self,
        categories: &[PriceCategory],
        known: &[String],
    ) -> Result<Vec<TermsPrice>, Vec<FieldFault>> {
        let mut prices = Vec::<TermsPrice>::new();
        let mut faults = FieldFaults::default();
        for (nth, price) in self.terms.prices.iter().enumerate() {
            if prices.len() > PRICES_MAX {
                break;
            }
            let Some(price) = with_exact_category(price, categories) else {
                let keys: Vec<_> = categories.iter().map(|category| category.key.as_str()).collect();
                let name = QuotedText(price.category.as_deref().unwrap_or_default());
                let detail = format!(
                    "{name} is not a price category of the hall; the categories are: {}",
                    keys.join(", ")
                );
                faults.add(format!("/prices/{nth}/category"), detail);
                continue;
            };
            let concession = self.exact_ticket_type(price.concession.as_deref(), known);
            if self.terms.concessions.is_some() && !known.iter().any(|key| key == concession) {
                faults.add(format!("/prices/{nth}/concession"), "must be one of the ticket types");
            }
            for category in categories {
                if price.category.as_ref().is_none_or(|key| *key == category.key) {
                    let cell = TermsPrice::new(Some(&category.key), Some(concession), price.amount);
                    if prices.iter().any(|other| is_same_cell(other, &cell)) {
                        faults.add(
                            format!("/prices/{nth}"),
                            "this category and concession has a price already",
                        );
                    }
                    prices.push(cell);
                }
            }
        }
        if prices.len() > PRICES_MAX {
            faults.add("/prices", format!("must be at most {PRICES_MAX}"));
        }
        faults.finish().map(|()| prices)
    }

    /// Returns the known ticket type that a name means, or else the name as a new type.
    fn exact_ticket_type<'n>(&self, name: Option<&'n str>, known: &'n [String]) -> &'n str {
        let default = known.first().map_or(DEFAULT_CONCESSION, String::as_str);
        let Some(name) = name else { return default };
        if known.iter().any(|key| key == name) {
            return name;
        }
        // A type that the file prices under its exact key is not also meant by another name.
        let is_free =
            |key: &str| self.terms.prices.iter().all(|price| price.concession.as_deref() != Some(key));
        let common = common_ticket_type(name);
        let similar = known
            .iter()
            .map(String::as_str)
            .find(|key| names_match(key, name) || (common.is_some() && common_ticket_type(key) == common));
        // A price without a ticket type is read as `adult`, but the default type may have another name.
        let renamed =
            (name == DEFAULT_CONCESSION && common_ticket_type(default).is_none()).then_some(default);
        similar.or(renamed).filter(|key| is_free(key)).unwrap_or(name)
    }
}

/// Returns the ticket types of `base` followed by the new ones among `sold`. Tickets refer to their type by position,
/// so only a new performance drops types, and only to get a default type that has a price.
fn ticket_types(base: &PartialTerms, sold: &[&String], is_new: bool) -> Vec<String> {
    let mut keys = base.concession_keys().to_vec();
    for key in sold {
        if !keys.contains(*key) {
            keys.push(String::clone(key));
        }
    }
    let has_sold_default = keys.first().is_some_and(|key| sold.contains(&key));
    if is_new && (!has_sold_default || keys.len() > CONCESSIONS_MAX) {
        let mut fewer: Vec<String> = keys.iter().filter(|key| sold.contains(key)).cloned().collect();
        move_default_first(&mut fewer);
        if fewer.first().is_some_and(|key| !base.is_hidden(key)) {
            return fewer;
        }
    }
    keys
}

/// Replaces a loosely written key or a display name. Returns `None` unless exactly one category matches.
fn with_exact_category(price: &TermsPrice, categories: &[PriceCategory]) -> Option<TermsPrice> {
    let Some(name) =
        price.category.as_ref().filter(|name| categories.iter().all(|known| known.key != **name))
    else {
        return Some(price.clone());
    };
    let is_meant = |known: &&PriceCategory| names_match(&known.key, name) || names_match(&known.name, name);
    let meant: Vec<&PriceCategory> = categories.iter().filter(is_meant).collect();
    if let [only] = meant[..] {
        return Some(TermsPrice::new(Some(&only.key), price.concession.as_deref(), price.amount));
    }
    // Readers split at the last slash, but both keys may contain one.
    let path = format!("{name}/{}", price.concession.as_ref()?);
    categories.iter().find_map(|known| {
        let rest = path.strip_prefix(known.key.as_str())?;
        let concession = if rest.is_empty() { DEFAULT_CONCESSION } else { rest.strip_prefix('/')? };
        Some(TermsPrice::new(Some(&known.key), Some(concession), price.amount))
    })
}

fn is_same_cell(first: &TermsPrice, second: &TermsPrice) -> bool {
    first.category == second.category && first.concession == second.concession
}
