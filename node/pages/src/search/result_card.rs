//! One event, venue or performer in the search results.

use marquee_cluster::availability::PublicAvailability;
use marquee_http::App;
use marquee_services::search::availability::lowest_price_of_run;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::start_text::format_start;
use marquee_views::pricing::price_text::order_fee_notice;
use marquee_views::search::body::{HighlightedText, SearchHitBody};

use crate::catalog::event_card::{first_with_tickets, no_dates_note, performance_query};
use crate::catalog::images::ImageView;
use crate::catalog::sale_state::{SaleState, availability_note, event_sale_notice};
use crate::site::formatting::type_label;

/// A card shows the number of tickets left once it is this low.
const FEW_TICKETS: u32 = 20;

/// The parts of a search that affect all its cards.
#[derive(Clone, Copy)]
pub(super) struct CardOptions {
    /// Whether distances are measured from the visitor or a searched location, and not from the node.
    pub(super) has_origin: bool,
    /// Whether the card is about the matching performance, instead of the event's whole run.
    pub(super) is_for_performance: bool,
    pub(super) now_ms: u64,
}

pub(super) struct ResultCard {
    pub(super) image: Option<ImageView>,
    pub(super) is_promoted: bool,
    pub(super) class: &'static str,
    pub(super) href: String,
    pub(super) kind: String,
    pub(super) age_rating: String,
    pub(super) title: Vec<HighlightSpan>,
    pub(super) people: String,
    pub(super) when: Option<FormattedTime>,
    pub(super) place: String,
    pub(super) distance: Option<String>,
    pub(super) snippet: Vec<HighlightSpan>,
    pub(super) from: Option<String>,
    /// The fees per order, which `from` does not include.
    pub(super) order_fees: Option<String>,
    pub(super) note: String,
    pub(super) is_sold_out: bool,
    pub(super) stars: Option<u64>,
}

/// A span of text, which may be highlighted.
pub(super) struct HighlightSpan {
    pub(super) text: String,
    pub(super) is_marked: bool,
}

impl ResultCard {
    pub(super) fn new(
        app: &App,
        catalog: &CatalogIndex,
        texts: Texts,
        item: SearchHitBody,
        options: CardOptions,
    ) -> Self {
        let now_ms = options.now_ms;
        let event =
            item.id.parse().ok().and_then(|id| catalog.event(id)).filter(|_event| item.class == "event");
        let image = match item.class {
            "event" => event.map(|event| ImageView::poster(event)),
            "venue" => {
                item.id.parse().ok().and_then(|id| Some(ImageView::venue_backdrop(catalog.venue(id)?)))
            }
            _other => None,
        };
        let spread = &app.replica.context().spread;
        let matching =
            item.performance.as_ref().and_then(|shown| catalog.performance(shown.id.parse().ok()?));
        let performance = matching.map(|first| {
            if options.is_for_performance {
                &**first
            } else {
                first_with_tickets(app, catalog, first, now_ms)
            }
        });
        let zone = item.venue.as_ref().map(|venue| venue.time_zone());
        let when = performance
            .zip(zone)
            .map(|(shown, zone)| format_start(texts, shown.schedule.starts_at_ms, &zone, now_ms));
        let availability =
            performance.map(|shown| spread.public_availability(shown, now_ms)).unwrap_or_default();
        let note = match (performance, event) {
            (Some(shown), _) => sale_note(app, texts, shown, &availability, now_ms).unwrap_or_default(),
            (None, Some(event)) => event_sale_notice(app, texts, event.id, now_ms)
                .unwrap_or_else(|| no_dates_note(catalog, texts, event.id)),
            (None, None) => String::new(),
        };
        let from = performance.zip(availability.starting_price()).map(|(shown, own)| {
            let lowest = if options.is_for_performance {
                None
            } else {
                lowest_price_of_run(spread, catalog, shown, now_ms)
            };
            texts.money(lowest.unwrap_or(own).min(own), shown.sale.currency)
        });
        let order_fees = performance.and_then(|performance| order_fee_notice(texts, performance));
        let country = item.venue.as_ref().map_or("", |venue| venue.country());
        let rating = item.rating.as_ref().and_then(|rating| rating.mean);
        Self {
            class: item.class,
            image,
            is_promoted: item.is_promoted,
            kind: type_label(texts, "kind", item.kind),
            age_rating: event.map_or_else(String::new, |event| event.facts.age_rating.clone()),
            title: split_highlights(item.title),
            people: texts.list(&item.performers),
            place: item.venue.as_ref().map_or_else(String::new, |venue| {
                if item.class == "venue" { venue.display_location() } else { venue.display_name() }
            }),
            distance: item.distance_km.filter(|_km| options.has_origin).map(|km| texts.distance(km, country)),
            snippet: item.snippet.map(split_highlights).unwrap_or_default(),
            is_sold_out: availability.is_sold_out(),
            stars: rating.map(|mean| (mean * 10.0).round() as u64),
            href: item.path + &performance_query(catalog, performance, now_ms),
            when,
            from,
            order_fees,
            note,
        }
    }
}

fn sale_note(
    app: &App,
    texts: Texts,
    shown: &Performance,
    availability: &PublicAvailability,
    now_ms: u64,
) -> Option<String> {
    let state = SaleState::of(app, shown, availability.is_sold_out(), now_ms);
    availability_note(texts, availability)
        .filter(|_note| matches!(state, SaleState::OnSale | SaleState::SoldOut))
        .or_else(|| state.notice(app, texts, shown, now_ms))
        .or_else(|| {
            Some(texts.count("places-left", availability.left().filter(|left| *left <= FEW_TICKETS)?))
        })
}

/// Splits a text into highlighted and plain spans.
fn split_highlights(marked: HighlightedText) -> Vec<HighlightSpan> {
    let HighlightedText { text, marks } = marked;
    let mut parts = Vec::new();
    let mut add = |text: Option<&str>, is_marked| {
        if let Some(text) = text.filter(|text| !text.is_empty()) {
            parts.push(HighlightSpan { text: text.to_owned(), is_marked });
        }
    };
    let mut at = 0;
    for [from, to] in marks {
        add(text.get(at..from), false);
        add(text.get(from..to), true);
        at = to;
    }
    add(text.get(at..), false);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_split_at_its_highlights() {
        let cut = |text: &str, marks: &[[usize; 2]]| {
            let parts = split_highlights(HighlightedText { text: text.to_owned(), marks: marks.to_vec() });
            let shown = parts.iter().map(|part| match part.is_marked {
                true => format!("[{}]", part.text),
                false => part.text.clone(),
            });
            shown.collect::<String>()
        };
        assert_eq!(cut("Midnight Jazz", &[[9, 13]]), "Midnight [Jazz]");
        assert_eq!(cut("Jazz, jazz", &[[0, 4], [6, 10]]), "[Jazz], [jazz]");
        assert_eq!(cut("Motörhead", &[[0, 10]]), "[Motörhead]");
        assert_eq!(cut("", &[]), "");
    }
}
