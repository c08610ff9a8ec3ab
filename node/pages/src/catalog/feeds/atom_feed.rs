//! The Atom feed of events.

use atom_syndication::{Category, Entry, Feed, FixedDateTime, Generator, Link, Person, Text};
use axum::extract::State;
use axum::response::Response;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_http::extract::{CanonicalUrl, Query};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::{FormattedTime, to_sentence_case as title};

use super::cacheable_response;
use crate::catalog::home::EventListQuery;
use crate::catalog::storefront::shop_name;

/// A feed reader polls for new entries, so the feed has only the newest ones.
const ENTRIES_MAX: usize = 50;

/// Serves the events that match the home page's filters, most recently announced first.
pub(crate) async fn serve_atom_feed(
    State(app): State<App>,
    shop: Shop,
    front: CanonicalUrl,
    Query(filter): Query<EventListQuery>,
) -> Result<Response, Problem> {
    let wanted = filter.to_event_filter(&app, None)?;
    let now_ms = app.now_ms();
    let name = shop_name(&app, &shop);
    let catalog = app.replica.catalog_cache().read();
    let found = catalog.newest_events_of(shop.seller(), &wanted, now_ms, ENTRIES_MAX);
    let updated_ms = found.iter().map(|listed| listed.event.stamp.updated_ms).max().unwrap_or(0);
    let address = filter.build_url(&shop.path("/feed.atom"), None);
    let feed = Feed {
        title: Text::plain(format!("What’s on · {name}")),
        id: format!("{}{address}", front.0),
        updated: atom_date(updated_ms),
        links: vec![
            atom_link("self", format!("{}{address}", front.0)),
            atom_link("alternate", format!("{}{}", front.0, filter.build_url(&shop.path("/"), None))),
        ],
        // Atom requires an author for every entry. The feed's author applies to entries that have none.
        authors: vec![atom_person(&name)],
        generator: Some(Generator { value: "Marquee".to_owned(), ..Generator::default() }),
        entries: found.iter().map(|listed| atom_entry(&catalog, &shop, listed, now_ms, &front.0)).collect(),
        ..Feed::default()
    };
    Ok(cacheable_response("application/atom+xml; charset=utf-8", feed.to_string()))
}

fn atom_entry(catalog: &CatalogIndex, shop: &Shop, listed: &ListedEvent, now_ms: u64, front: &str) -> Entry {
    let event = &listed.event;
    let url = format!("{front}{}", shop.event_path(catalog, event));
    let next = listed.next.as_ref().and_then(|next| Some((next, catalog.venue(next.venue)?)));
    let next = next.map(|(next, venue)| {
        let when = FormattedTime::new(next.schedule.starts_at_ms, &catalog.time_zone(next.venue), now_ms);
        format!("{} · {}, {}. ", when.text, venue.facts.name, venue.facts.city)
    });
    let people = event.facts.performers.iter();
    let host = Some(&event.facts.host).filter(|host| event.facts.performers.is_empty() && !host.is_empty());
    Entry {
        title: Text::plain(event.facts.title.clone()),
        id: format!("{front}/events/{}", event.id),
        updated: atom_date(event.stamp.updated_ms),
        published: Some(atom_date(event.announced_ms())),
        links: vec![atom_link("alternate", url)],
        summary: Some(Text::plain(format!("{}{}", next.unwrap_or_default(), event.facts.description))),
        authors: people.chain(host).map(|name| atom_person(name)).collect(),
        categories: vec![Category {
            term: event.facts.kind.word().to_owned(),
            label: Some(title(event.facts.kind.word())),
            scheme: None,
        }],
        ..Entry::default()
    }
}

fn atom_person(name: &str) -> Person {
    Person { name: name.to_owned(), ..Person::default() }
}

fn atom_link(relation: &str, href: String) -> Link {
    Link { rel: relation.to_owned(), href, ..Link::default() }
}

fn atom_date(ms: u64) -> FixedDateTime {
    format_timestamp(ms).parse().unwrap_or_default()
}
