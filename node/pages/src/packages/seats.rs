//! `/packages/{id}/seats`: the seat page for a package.
//!
//! A series takes one step. A choose-your-own package takes one per performance, and the URL carries the earlier
//! selections, because seats are held only as a complete set.

use std::collections::BTreeSet;

use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_http::waiting_room::passes;
use marquee_ledger::catalog::terms::Price;
use marquee_ledger::checkout::basket::MAX_TICKETS;
use marquee_ledger::command::Selection;
use marquee_ledger::packages::{MAX_FIXED_PACKAGE_DATES, OfferPrice};
use marquee_ledger::pricing::SaleKind;
use marquee_ledger::{HoldId, PackageId};
use marquee_services::packages;
use marquee_services::packages::PackageHoldInput;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::prices::PriceTable;
use marquee_views::exchanges::body;
use marquee_views::packages::offer::{ShopPackage, highest_order_fees};
use marquee_views::packages::pass_wording::pass_key;

use super::{describe_kind, min_events, overview, sale_notice};
use crate::checkout::basket::checkout_path;
use crate::exchanges::buyer_exchange::{FormPairs, find_field};
use crate::holds::seat_selection::{parse_selection, show_package_seats};
use crate::holds::ticket_form::{parse_quantity, tickets_per_hold};
use crate::packages::load_shop_package;
use crate::site::busy_form::needs_error_page;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PostedForm, redirect_to};
use crate::waiting_room::queue::redirect_to_queue;

/// The seat page's role in a package.
pub(crate) struct PackageSeats {
    pub(crate) name: String,
    /// The URL that receives the selection.
    pub(crate) action: String,
    /// The URL of the package's page.
    pub(crate) back: String,
    pub(crate) instructions: String,
    pub(crate) order_fees: Option<String>,
    /// Replaces the start time for a series.
    pub(crate) summary: Option<String>,
    /// The ids of a series' later performances, separated by spaces.
    pub(crate) other_dates: String,
    /// Maximum number of tickets.
    pub(crate) limit: u32,
    /// Whether an earlier step has decided the number of tickets.
    pub(crate) has_fixed_quantity: bool,
    /// The message key of the button that submits the selection.
    pub(crate) continue_key: &'static str,
    /// The URL of a waiting room that the buyer must pass first.
    pub(crate) queue: Option<String>,
    /// Whether staff move a subscriber, which holds and charges nothing.
    pub(crate) is_seat_move: bool,
}

/// The buyer's choices so far.
struct Progress<'p> {
    package: &'p ShopPackage,
    /// The performances that need a selection. Never empty.
    steps: Vec<&'p PerformanceDetails>,
    /// The selections of the completed steps.
    selections: Vec<Selection>,
    queue: Option<String>,
}

pub(crate) async fn show_seats(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let package = load_shop_package(&page_context, id).await?;
    if sale_notice(&page_context, &package.offer).is_some() {
        return Ok(redirect_to(&package.path()));
    }
    if let Some(progress) = Progress::parse(&package, &uri) {
        return progress.show(&page_context, None);
    }
    let min = min_events(&package.offer).unwrap_or_default();
    let words =
        page_context.texts().with2("season-choose-between", "least", min, "max", MAX_FIXED_PACKAGE_DATES);
    let problem = ProblemView::with_words(&Problem::new(kinds::PACKAGE_INCOMPLETE), words);
    overview::render(&page_context, &package, &uri, Some(problem))
}

/// Redirects to the next step, or holds the set and redirects to the checkout.
pub(crate) async fn submit_seats(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    uri: Uri,
    headers: HeaderMap,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    let package = load_shop_package(&page_context, id).await?;
    let mut progress =
        Progress::parse(&package, &uri).ok_or_else(|| Problem::new(kinds::PACKAGE_INCOMPLETE))?;
    match progress.read_selection(&page_context, &posted.form) {
        Ok(selection) => progress.selections.push(selection),
        Err(problem) => return progress.show(&page_context, Some(&problem)),
    }
    if progress.selections.len() < progress.steps.len() {
        return Ok(redirect_to(&progress.url("/seats", &progress.selections)));
    }
    let problem = match progress.hold(&page_context, &headers, &posted).await {
        Ok(holds) => return Ok(redirect_to(&checkout_path(&holds))),
        Err(problem) if needs_error_page(&problem) => return Err(problem),
        Err(problem) => problem,
    };
    if problem.code() == kinds::WAITING_ROOM.code
        && let Some(performance) =
            problem.extension("performance_id").and_then(|id| id.as_str()?.parse().ok())
    {
        // The waiting room ends at the page for single tickets, so this page stays open beside it.
        let redirect = redirect_to_queue(performance, &problem, "");
        progress.queue =
            redirect.headers().get(header::LOCATION).and_then(|path| path.to_str().ok()).map(str::to_owned);
    }
    if let Some(lost) = progress.find_lost_step(&page_context)? {
        // That step becomes the last one, so the others stay complete.
        progress.steps[lost..].rotate_left(1);
        progress.selections.remove(lost);
    } else if progress.queue.is_some()
        || matches!(problem.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
    {
        progress.selections.pop();
    } else {
        progress.selections.clear();
    }
    progress.show(&page_context, Some(&problem))
}

pub(crate) fn query_values(uri: &Uri, name: &str) -> Vec<String> {
    let pairs = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    pairs.filter(|pair| pair.0 == name).map(|pair| pair.1.into_owned()).collect()
}

impl<'p> Progress<'p> {
    /// Returns `None` unless the URL's performances are a complete set that is still on sale.
    fn parse(package: &'p ShopPackage, uri: &Uri) -> Option<Self> {
        let Some(min) = min_events(&package.offer) else {
            return Some(Self {
                package,
                steps: vec![&package.dates[0]],
                selections: Vec::new(),
                queue: None,
            });
        };
        let chosen = query_values(uri, "date");
        let find = |id: &String| package.dates.iter().find(|date| date.performance.id.to_string() == *id);
        let steps: Vec<&PerformanceDetails> =
            chosen.iter().filter(|id| !id.is_empty()).map(find).collect::<Option<_>>()?;
        let events: BTreeSet<_> = steps.iter().map(|date| date.event.id).collect();
        let selections: Vec<Selection> =
            query_values(uri, "seats").iter().map_while(|json| serde_json::from_str(json).ok()).collect();
        let is_valid =
            events.len() >= min && steps.len() <= MAX_FIXED_PACKAGE_DATES && selections.len() < steps.len();
        is_valid.then_some(Self { package, steps, selections, queue: None })
    }

    fn current(&self) -> &'p PerformanceDetails {
        self.steps[self.selections.len()]
    }

    fn url(&self, page: &str, selections: &[Selection]) -> String {
        let path = format!("{}{page}", self.package.path());
        if self.package.offer.package.is_fixed() {
            return path;
        }
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.extend_pairs(self.steps.iter().map(|date| ("date", date.performance.id.to_string())));
        query.extend_pairs(
            selections.iter().map(|seats| ("seats", serde_json::to_string(seats).unwrap_or_default())),
        );
        format!("{path}?{}", query.finish())
    }

    /// Returns the first step with a chosen seat that is no longer free.
    fn find_lost_step(&self, page_context: &PageContext) -> Result<Option<usize>, Problem> {
        for (step, (date, selection)) in self.steps.iter().zip(&self.selections).enumerate() {
            if page_context.app.selling.has_taken_seat(date.performance.id, selection)? {
                return Ok(Some(step));
            }
        }
        Ok(None)
    }

    /// Returns the ticket types of the first step, which all later ones must repeat.
    fn required_types(&self) -> Option<Vec<String>> {
        Some(ticket_types(self.steps[0], self.selections.first()?))
    }

    fn show(&self, page_context: &PageContext, problem: Option<&Problem>) -> Result<Response, Problem> {
        let texts = page_context.texts();
        let offer = &self.package.offer;
        let is_pass = self.package.is_pass;
        let step = self.selections.len() + 1;
        let dates: Vec<&PerformanceDetails> =
            if offer.package.is_fixed() { self.package.dates.iter().collect() } else { self.steps.clone() };
        let limits = dates.iter().map(|date| tickets_per_hold(&page_context.app, &date.performance));
        let mut seats = PackageSeats {
            name: self.package.name(),
            action: self.url("/seats", &self.selections),
            back: self.url("", &[]),
            instructions: texts.with2(pass_key("season-step", is_pass), "nth", step, "max", self.steps.len()),
            order_fees: highest_order_fees(texts, dates.iter().copied()),
            summary: None,
            other_dates: String::new(),
            limit: limits.fold((MAX_TICKETS / dates.len()) as u32, u32::min),
            has_fixed_quantity: step > 1,
            continue_key: if step == self.steps.len() { "continue-to-checkout" } else { "season-next" },
            queue: self.queue.clone(),
            is_seat_move: false,
        };
        if offer.package.is_fixed() {
            seats.instructions = texts.t(pass_key("season-map-series", is_pass)).into_owned();
            seats.summary = Some(describe_kind(texts, offer, is_pass));
            seats.other_dates =
                offer.dates.iter().skip(1).map(ToString::to_string).collect::<Vec<_>>().join(" ");
        } else if let Some(types) = self.required_types() {
            let describe =
                |same: &[String]| format!("{} × {}", same.len(), texts.word("concession", &same[0]));
            let counts: Vec<String> = types.chunk_by(|one, other| one == other).map(describe).collect();
            seats.instructions = format!(
                "{} {}",
                seats.instructions,
                texts.with("season-same-types", "types", counts.join(", "))
            );
            seats.limit = types.len() as u32;
        }
        show_package_seats(page_context, self.current(), &self.price_table(), seats, problem)
    }

    /// Returns the prices of the whole series, or the current performance's share of a choice.
    fn price_table(&self) -> PriceTable {
        let offer = &self.package.offer;
        let date = self.current();
        let categories = date.hall.categories(date.performance.seat_map_version);
        let required = self.required_types();
        let mut concessions = date.performance.sale.concessions.clone();
        concessions.retain(|key| {
            offer.prices.iter().any(|price| price.ticket_type == *key)
                && required.as_ref().is_none_or(|types| types.contains(key))
        });
        let prices = offer.prices.iter().filter_map(|price| {
            Some(Price {
                category: u8::try_from(categories.iter().position(|known| known.key == price.category)?)
                    .ok()?,
                concession: u8::try_from(concessions.iter().position(|key| *key == price.ticket_type)?)
                    .ok()?,
                amount: if offer.package.is_fixed() { price.amount } else { self.current_share(price)? },
            })
        });
        let prices = prices.collect();
        PriceTable { currency: offer.package.currency, concessions, prices }
    }

    /// Returns the current step's average share of a choice's price, with its performance's tax and ticket fees.
    fn current_share(&self, price: &OfferPrice) -> Option<i64> {
        let package = &self.package.offer.package;
        let index = package
            .definition
            .prices
            .iter()
            .position(|own| own.category == price.category && own.ticket_type == price.ticket_type)?;
        let share = package.shares.get(index)?.iter().cycle().nth(self.selections.len())?;
        let performance = self.current().performance.without_tiers(&|_tier| true);
        Some(performance.price_list().ticket_price(*share, 0, SaleKind::Online))
    }

    fn read_selection(
        &self,
        page_context: &PageContext,
        fields: &[(String, String)],
    ) -> Result<Selection, Problem> {
        let date = self.current();
        let selection = if let Some(json) = find_field(fields, "selection") {
            body::parse_selection(&page_context.app, date.performance.id, json)?
        } else {
            let quantity = parse_quantity(find_field(fields, "quantity").unwrap_or_default())?;
            parse_selection(fields, quantity, &date.performance)?
        };
        let types = ticket_types(date, &selection);
        if types.is_empty() {
            Err(Problem::new(kinds::EMPTY_SELECTION))
        } else if types.len() > page_context.app.selling.max_seats_per_hold() as usize {
            Err(Problem::too_many_seats())
        } else if self.required_types().is_some_and(|required| required != types) {
            Err(Problem::new(kinds::PACKAGE_INCOMPLETE))
        } else {
            Ok(selection)
        }
    }

    async fn hold(
        &self,
        page_context: &PageContext,
        headers: &HeaderMap,
        posted: &PostedForm<FormPairs>,
    ) -> Result<Vec<HoldId>, Problem> {
        let offer = &self.package.offer;
        let context = page_context.context();
        let mut key = posted.content_idempotency_key();
        loop {
            let mut input = PackageHoldInput::default();
            input
                .dates
                .extend(self.steps.iter().map(|date| date.performance.id).zip(self.selections.clone()));
            for id in &offer.dates {
                input.passes.extend(
                    passes::pass_from(&page_context.app, headers, *id).map(|pass| (*id, pass.to_owned())),
                );
            }
            let placed =
                packages::hold_package(&context, key, posted.derive_token(), offer.package.id, input).await?;
            let holds: Vec<HoldId> = placed.iter().map(|(_performance, placed)| placed.hold).collect();
            // A cached page repeats its `request` value, so the key may belong to holds that have since ended.
            if key.take().is_none() || page_context.app.selling.find_hold(holds[0])?.is_some() {
                return Ok(holds);
            }
        }
    }
}

/// Returns the sorted ticket type keys of a selection. It stops just beyond the size of the largest order.
fn ticket_types(date: &PerformanceDetails, selection: &Selection) -> Vec<String> {
    let counts: Vec<(u8, u16)> = match selection {
        Selection::Seats(seats) => seats.iter().map(|(_seat, concession)| (*concession, 1)).collect(),
        Selection::BestAvailable(best) => {
            best.concessions.iter().map(|concession| (*concession, 1)).collect()
        }
        Selection::Areas(areas) => areas.iter().map(|area| (area.concession, area.quantity)).collect(),
    };
    let mut keys: Vec<String> = counts
        .into_iter()
        .flat_map(|(concession, quantity)| std::iter::repeat_n(usize::from(concession), quantity.into()))
        .take(MAX_TICKETS + 1)
        .filter_map(|index| date.performance.sale.concessions.get(index).cloned())
        .collect();
    keys.sort_unstable();
    keys
}
