//! The table's columns: the places that show availability, and how to read each.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use marquee_formats::jsonld::{DetailLevel, build_graph_with_availability};
use marquee_ledger::OrganizationId;
use marquee_services::organizations::storefronts::storefront_path;
use marquee_services::waitlist::notifications::{join_waitlist, notify_due_waitlists};
use marquee_state::catalog::Performance;
use marquee_state::messages::WaitlistMember;
use marquee_views::catalog::availability::tickets_left;
use serde_json::{Value, json};

use super::Expected;
use super::theater::{HOME, REMOTE, Show, Theater};
use crate::web::pages::{Browser, body_text};

const SOLD_OUT: &str = "Sold out";
const WHEELCHAIR: &str = "wheelchair spaces";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    EventButton,
    EventHeading,
    SeatPage,
    HomeCard,
    Storefront,
    Timetable,
    Widget,
    SearchPage,
    /// Whether the search page finds the event for at most $20.
    PriceCondition,
    SearchApi,
    /// Whether `available=true` finds the event.
    SearchFilter,
    PerformanceApi,
    EventApi,
    EventSeatsApi,
    QueueApi,
    JsonLd,
    Export,
    Package,
    Exchange,
    /// Whether the waiting list answers `not-sold-out`.
    WaitlistForm,
    /// Whether the waiting list announces seats.
    Notifier,
    WaitingRoom,
}

impl Place {
    /// The places of a sale without a waiting room.
    pub(super) const SHOP: [Self; 21] = [
        Self::EventButton,
        Self::EventHeading,
        Self::SeatPage,
        Self::HomeCard,
        Self::Storefront,
        Self::Timetable,
        Self::Widget,
        Self::SearchPage,
        Self::PriceCondition,
        Self::SearchApi,
        Self::SearchFilter,
        Self::PerformanceApi,
        Self::EventApi,
        Self::EventSeatsApi,
        Self::QueueApi,
        Self::JsonLd,
        Self::Export,
        Self::Package,
        Self::Exchange,
        Self::WaitlistForm,
        Self::Notifier,
    ];

    /// Returns the facts that this place must show, in the order of [`read`](Self::read).
    pub(super) fn describe(self, expected: Expected) -> Vec<String> {
        let Expected { left, from_dollars, has_wheelchair_space } = expected;
        let sold_out = (left == 0).then(|| SOLD_OUT.to_owned());
        let wheelchair = (left == 0 && has_wheelchair_space).then(|| WHEELCHAIR.to_owned());
        let count = (left > 0).then(|| format!("{left} left"));
        let from = from_dollars.map(|dollars| format!("from ${dollars}.00"));
        let facts = match self {
            Self::EventButton
            | Self::Timetable
            | Self::Widget
            | Self::SearchPage
            | Self::SearchApi
            | Self::PerformanceApi
            | Self::EventApi
            | Self::EventSeatsApi
            | Self::Exchange => vec![sold_out, wheelchair, count, from],
            Self::HomeCard | Self::Storefront => vec![sold_out, wheelchair, from],
            Self::EventHeading | Self::Package => vec![sold_out, wheelchair],
            Self::QueueApi | Self::WaitingRoom => vec![sold_out, count, from],
            Self::JsonLd => vec![sold_out, from],
            Self::SeatPage | Self::Export | Self::WaitlistForm | Self::Notifier => vec![sold_out],
            Self::SearchFilter => return found(left > 0 || has_wheelchair_space),
            Self::PriceCondition => return found(from_dollars.is_some_and(|dollars| dollars <= 20)),
        };
        facts.into_iter().flatten().collect()
    }

    pub(super) async fn read(self, theater: &Theater, node: u64, show: &Show) -> Vec<String> {
        let Show { title, event, performance, .. } = show;
        let page = async |path: &str| theater.page(node, path).await;
        let api = async |path: &str| theater.cluster.send(node, "GET", path, &Value::Null).await.json();
        let listed = async |path: &str| facts_in(article(&page(path).await, title));
        match self {
            Self::EventButton => facts_in(between(
                &page(&format!("/events/{event}")).await,
                "data-testid=\"performance\"",
                "</a>",
            )),
            Self::EventHeading => {
                facts_in(between(&page(&format!("/events/{event}")).await, "id=\"follow\"", "</div>"))
            }
            Self::SeatPage => {
                let page = page(&format!("/performances/{performance}")).await;
                sold_out_if(page.contains("id=\"waitlist\"") && page.contains(&format!(">{SOLD_OUT}")))
            }
            Self::HomeCard => listed("/?kind=concert").await,
            Self::Storefront => listed(&storefront(theater, show)).await,
            Self::Timetable => {
                let page = page(&format!("/venues/{}", theater.venue)).await;
                facts_in(article(between(&page, "data-testid=\"timetable\"", "</section>"), title))
            }
            Self::Widget => listed(&format!("/embed/venues/{}", theater.venue)).await,
            Self::SearchPage => listed(&format!("/search?q={title}")).await,
            Self::PriceCondition => {
                let page = page(&format!("/search?q={title}+under+%2420")).await;
                found(
                    page.contains("data-testid=\"result\" data-class=\"event\"")
                        && page.contains(&event.to_string()),
                )
            }
            Self::SearchApi => api_facts(
                &api(&format!("/v1/search?q={title}")).await["items"][0]["performance"]["availability"],
            ),
            Self::SearchFilter => found(
                api(&format!("/v1/search?q={title}&available=true")).await["items"][0]["id"] == json!(event),
            ),
            Self::PerformanceApi => {
                api_facts(&api(&format!("/v1/performances/{performance}")).await["availability"])
            }
            Self::EventApi => {
                api_facts(&api(&format!("/v1/events/{event}")).await["next_performance"]["availability"])
            }
            Self::EventSeatsApi => {
                api_facts(&api(&format!("/v1/events/{event}/seats")).await["items"][0]["availability"])
            }
            Self::QueueApi => {
                let tickets = api(&format!("/v1/performances/{performance}/queue")).await["tickets"].take();
                let is_sold_out = tickets["sold_out_performance_ids"] == json!([performance]);
                api_facts(
                    &json!({"sold_out": is_sold_out, "left": tickets["left"], "lowest_price_left": tickets["lowest_price"]}),
                )
            }
            Self::JsonLd => {
                let page = page(&format!("/events/{event}")).await;
                let graph: Value =
                    serde_json::from_str(between(&page, "application/ld+json\">", "</script>")).unwrap();
                let offers = &graph["@graph"][0]["offers"];
                match offers["availability"].as_str() {
                    Some("https://schema.org/SoldOut") => sold_out_if(true),
                    _other => vec![format!("from ${}", offers["lowPrice"].as_str().unwrap())],
                }
            }
            Self::Export => sold_out_if(is_exported_as_sold_out(theater, node, show)),
            Self::Package => {
                facts_in(between(&page(&format!("/packages/{}", show.package)).await, title, "</li>"))
            }
            Self::Exchange => {
                let page = exchange_page(theater, node, show).await;
                facts_in(between(&page, &format!("name=\"performance\" value=\"{performance}\""), "</label>"))
            }
            Self::WaitlistForm => {
                let path = format!("/v1/performances/{performance}/returns");
                let joined = theater.cluster.send(node, "POST", &path, &json!({})).await;
                if !joined.status.is_success() {
                    joined.assert_problem(409, "not-sold-out");
                }
                sold_out_if(joined.status.is_success())
            }
            Self::Notifier => sold_out_if(announced_seats(theater, node, show).await == 0),
            Self::WaitingRoom => {
                let page = page(&format!("/performances/{performance}/queue")).await;
                let prices = between(&page, "data-testid=\"room-prices\">", "<");
                let left = between(&page, "data-testid=\"room-available\">", "<");
                facts_in(&format!(">{left} left from {prices}"))
            }
        }
    }
}

fn found(is_found: bool) -> Vec<String> {
    vec![if is_found { "found" } else { "not found" }.to_owned()]
}

fn sold_out_if(is_sold_out: bool) -> Vec<String> {
    is_sold_out.then(|| SOLD_OUT.to_owned()).into_iter().collect()
}

/// Returns the markup after the first `start`, up to the next `end`.
fn between<'p>(page: &'p str, start: &str, end: &str) -> &'p str {
    let (_before, rest) = page.split_once(start).unwrap_or_else(|| panic!("{start} is missing: {page}"));
    rest.split(end).next().unwrap()
}

/// Returns the last article that names the event, since a page's full list follows its shelves.
fn article<'p>(page: &'p str, title: &str) -> &'p str {
    let mut articles = page.rsplit("<article").filter_map(|rest| Some(rest.split_once("</article>")?.0));
    articles.find(|article| article.contains(title)).unwrap_or(">0 left")
}

/// Finds the facts in markup that begins inside a tag.
fn facts_in(html: &str) -> Vec<String> {
    let texts = html.split('<').map(|part| part.split_once('>').map_or("", |(_tag, text)| text));
    let words: Vec<&str> = texts.flat_map(str::split_whitespace).collect();
    let text = words.join(" ");
    let labels = [SOLD_OUT, WHEELCHAIR].into_iter().filter(|label| text.contains(label)).map(str::to_owned);
    let counts = words.windows(2).filter(|pair| pair[1] == "left");
    let prices = words.windows(2).filter(|pair| pair[0] == "from" && pair[1].starts_with('$'));
    labels.chain(counts.chain(prices).map(|pair| pair.join(" "))).collect()
}

fn api_facts(availability: &Value) -> Vec<String> {
    let is_sold_out = availability["sold_out"] == true;
    let mut facts = sold_out_if(is_sold_out);
    facts.extend((is_sold_out && availability["wheelchair_spaces"] == 1).then(|| WHEELCHAIR.to_owned()));
    facts.extend((availability["left"] != 0).then(|| format!("{} left", availability["left"])));
    let amount = availability["lowest_price_left"]["amount"].as_i64();
    facts.extend(amount.map(|cents| format!("from ${}.{:02}", cents / 100, cents % 100)));
    facts
}

fn storefront(theater: &Theater, show: &Show) -> String {
    let catalog = theater.cluster.app(HOME).replica.catalog_cache().read();
    storefront_path(&catalog, OrganizationId::from_owner(catalog.event(show.event).unwrap().stamp.owner))
}

/// Builds the graph of `marquee export`, and returns whether the performance and all its offers are sold out.
fn is_exported_as_sold_out(theater: &Theater, node: u64, show: &Show) -> bool {
    let replica = &theater.cluster.app(node).replica;
    let catalog = replica.catalog_cache().read();
    let now_ms = replica.now_ms();
    let items = [(&**catalog.event(show.event).unwrap(), catalog.performance(show.performance).unwrap())];
    let left = |performance: &Performance| tickets_left(&replica.public_availability(performance, now_ms));
    let graph = build_graph_with_availability(&catalog, items, &left, now_ms, "", DetailLevel::Fully);
    let summary = &graph["@graph"][0]["offers"];
    let mut offers = summary["offers"].as_array().unwrap().iter().chain([summary]);
    offers.all(|offer| offer["availability"] == "https://schema.org/SoldOut")
}

async fn exchange_page(theater: &Theater, node: u64, show: &Show) -> String {
    let address = theater.cluster.address(node);
    let mut buyer = Browser::on_host(&address, "localhost");
    buyer.cookies.insert("marquee_access".to_owned(), theater.cluster.operator_token().to_owned());
    // Without chosen tickets, the page lists the dates of the performance's event.
    let page =
        buyer.get(&format!("/bookings/{}/exchange?performance={}", theater.booking, show.performance)).await;
    body_text(&page).to_owned()
}

/// Adds a guest to the waiting list through `node`, runs the notifiers, and returns the seats that the list has announced.
async fn announced_seats(theater: &Theater, node: u64, show: &Show) -> u32 {
    static NEXT_GUEST: AtomicU32 = AtomicU32::new(0);
    let replica = &theater.cluster.app(node).replica;
    let email = format!("guest{}@example.org", NEXT_GUEST.fetch_add(1, Ordering::Relaxed));
    let guest = WaitlistMember::Guest(email.parse().unwrap());
    join_waitlist(replica, show.performance, guest, "en").await.unwrap().unwrap();
    // The list is in one of the two groups.
    let mut seats = 0;
    for node in [HOME, REMOTE] {
        let replica = &theater.cluster.app(node).replica;
        notify_due_waitlists(replica, &mut BTreeSet::from([show.performance])).await.unwrap();
        seats += replica.snapshot().unwrap().messages().waitlist_progress(show.performance).unwrap().seats;
    }
    seats
}
