//! `/performances/{id}`: the seat map and the best-available form, or the ticket form of a hall without seats.

use std::borrow::Cow;

use askama::Template;
use axum::http::{HeaderMap, Uri, header};
use axum::response::{IntoResponse, Response};
use marquee_http::caches::page_cache::SeatMapView;
use marquee_http::extract::{ClientIp, Id, Query};
use marquee_http::waiting_room::passes;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{AreaRequest, BestAvailable, HoldRequest, PlacedHold, Selection};
use marquee_ledger::{HoldId, PerformanceId, RequestKey};
use marquee_services::catalog::hall::HallMap;
use marquee_services::holds::use_cases;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::waitlist::use_cases::{awaits_notification, request_notification};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::prices::PriceTable;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::sanitize::parse_promo_code;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{distinct_hall_name, format_venue, title_with_formats};
use marquee_views::catalog::start_text::format_start;
use marquee_views::holds::geometry_version::geometry_version_for;
use marquee_views::pricing::price_text::{order_fee_notice, price_notice_with_limits};
use serde::Deserialize;

use crate::catalog::sale_state::{SaleState, availability_note};
use crate::exchanges::buyer_exchange::{ExchangeSeats, FormPairs, find_field};
use crate::holds::ticket_form::{
    TicketForm, code_query, concession_index, parse_quantity, parse_tickets, tickets_per_hold,
};
use crate::packages::seats::PackageSeats;
use crate::payments::options::{describe_surcharge, payment_notice};
use crate::pricing::code_link::{CodeLinkView, LinkedCode, offer_json};
use crate::site::busy_form::needs_error_page;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{
    PageContext, PageLayout, PostedForm, ok_within_timeout, random_token, redirect_to,
};
use crate::waiting_room::queue::redirect_to_queue;
use crate::waitlist::offers::OwnEntry;
use crate::waitlist::party_form::{PartyForm, party_size_max};

#[derive(Template)]
#[template(path = "holds/performance.html")]
struct PerformancePage {
    frame: PageLayout,
    id: String,
    title: String,
    event_href: String,
    when: FormattedTime,
    venue: String,
    hall: String,
    geometry_version: String,
    problem: Option<ProblemView>,
    link: CodeLinkView,
    /// Set if the visitor chooses the new seats of an exchange.
    exchange: Option<ExchangeSeats>,
    /// Set if the visitor chooses the seats of a season ticket.
    package: Option<PackageSeats>,
    /// The URL that receives the selection.
    action: String,
    has_fixed_quantity: bool,
    is_seat_move: bool,
    continue_key: &'static str,
    closed: Option<SalesClosedNotice>,
    /// Whether the notice in `closed` offers to join the waiting room.
    has_waiting_room: bool,
    /// Whether the visitor has joined the waitlist. `None` if no waitlist is offered.
    returns: Option<bool>,
    /// The largest party that can join the waitlist for offers. `None` if the list takes no parties.
    party_max: Option<u32>,
    /// The values of that list's form. `None` if the form is not shown.
    party: Option<PartyForm>,
    /// Replaces that form if the visitor is already on the list.
    own_entry: Option<OwnEntry>,
    /// Whether the venue's box office is selling offline. The map then shows the last known state.
    is_box_office_only: bool,
    payment_notice: Option<String>,
    legend: Vec<LegendEntry>,
    /// The early-bird tier and the fees per order. Empty if there are none.
    price_notice: String,
    /// The fees that the basket's total does not include.
    order_fees: Option<String>,
    /// Replaces the map if the hall has no seats.
    tickets: Option<TicketForm>,
    has_areas: bool,
    /// Set if this visitor can buy nothing, except possibly wheelchair spaces.
    shortage: Option<Shortage>,
    has_accessible: bool,
    has_companion: bool,
    has_restricted: bool,
    /// Maximum number of tickets that can be selected.
    limit: u32,
    hold_words: String,
    places: Vec<SeatOptionGroup>,
    concessions: Vec<SelectOption>,
    /// Idempotency key of the form.
    request: String,
}

impl PerformancePage {
    /// Shows the form of the waitlist for offers with these values, if the list takes parties.
    fn offer_waitlist(&mut self, party: Option<PartyForm>) {
        if let Some((max, party)) = self.party_max.zip(party) {
            self.party = Some(PartyForm { quantity: party.quantity.min(max).max(1), ..party });
        }
    }

    /// Looks up the visitor's entry, if the page would offer to join.
    async fn find_own_entry(&mut self, page_context: &PageContext, id: PerformanceId) {
        if self.party.is_some() {
            self.own_entry = OwnEntry::find(page_context, id).await;
        }
    }

    /// Hides the best-available form until a seat is released.
    fn has_nothing_left(&self) -> bool {
        self.shortage.as_ref().is_some_and(|shortage| !shortage.has_wheelchair_spaces)
    }

    fn is_sold_out(&self) -> bool {
        self.shortage.as_ref().is_some_and(|shortage| !shortage.needs_code)
    }
}

/// The reason why a performance that is on sale has no tickets for the visitor.
struct Shortage {
    title: String,
    has_wheelchair_spaces: bool,
    /// Seats are free, but every price needs a promo code.
    needs_code: bool,
}

/// The reason tickets are not on sale.
struct SalesClosedNotice {
    title: Cow<'static, str>,
    words: String,
}

struct LegendEntry {
    key: String,
    color: String,
    name: String,
    prices: String,
}

/// A group of options that restrict the best-available search.
struct SeatOptionGroup {
    name: Cow<'static, str>,
    places: Vec<SelectOption>,
}

struct SelectOption {
    key: String,
    name: String,
}

/// Query flag that is set by the redirect after joining the waitlist.
#[derive(Debug, Deserialize)]
pub(crate) struct WaitlistFlagQuery {
    returns: Option<String>,
}

/// The promo code of a link.
#[derive(Debug, Deserialize)]
pub(crate) struct CodeQuery {
    #[serde(default)]
    code: String,
}

/// Shows the seat map.
pub(crate) async fn show_seat_map(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(WaitlistFlagQuery { returns }): Query<WaitlistFlagQuery>,
    Query(CodeQuery { code }): Query<CodeQuery>,
    ClientIp(address): ClientIp,
    headers: HeaderMap,
    uri: Uri,
) -> Result<Response, Problem> {
    let needs_pass = passes::has_scheduled_pass(&page_context.app, &headers, id) == Some(false);
    let mut page = build_page(
        &page_context,
        id,
        None,
        needs_pass,
        &LinkedCode::look_up(&page_context, address, id, &code),
    )?;
    let query: FormPairs =
        form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    if let Some(tickets) = &mut page.tickets {
        tickets.restore(&query);
    }
    let party = PartyForm::from_link(&query);
    // The page of an offline venue polls itself.
    let is_counted =
        page.closed.is_none() && !page.is_box_office_only && returns.is_none() && party.is_none();
    page.offer_waitlist(party);
    page.find_own_entry(&page_context, id).await;
    let mut has_joined = returns.is_some();
    // Buyers reload the page before a sale opens, so it sends no query then.
    if is_counted && page.returns.is_some() {
        has_joined = ok_within_timeout(awaits_notification(&page_context.context(), id)).await == Some(true);
    }
    let returns = page.returns.map(|_no| has_joined);
    let mut response = page_context.render(&PerformancePage { returns, ..page })?;
    if is_counted {
        // The page cache renders without a user agent, which counts nothing, and records its own hits.
        SeatMapView(id).record(&page_context.app, &headers);
        response.extensions_mut().insert(SeatMapView(id));
    }
    Ok(response)
}

/// The waitlist form. Guests enter an e-mail address.
#[derive(Debug, Deserialize)]
pub(crate) struct JoinWaitlistForm {
    email: Option<String>,
}

/// Adds the visitor to the waitlist.
pub(crate) async fn join_waitlist(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<JoinWaitlistForm>,
) -> Result<Response, Problem> {
    match request_notification(&page_context.context(), id, posted.form.email.as_deref()).await {
        Ok(()) => Ok(redirect_to(&format!("/performances/{id}?returns=asked"))),
        Err(problem) => show_rejected_form(&page_context, id, problem, None),
    }
}

/// Shows the seat map with the reason why a waitlist form was rejected.
pub(crate) fn show_rejected_form(
    page_context: &PageContext,
    id: PerformanceId,
    problem: Problem,
    party: Option<PartyForm>,
) -> Result<Response, Problem> {
    page_context.reject(problem, |problem| {
        let mut page = build_page(page_context, id, Some(&problem), false, &LinkedCode::default())?;
        page.offer_waitlist(party);
        Ok(page)
    })
}

/// Shows the seat map as a step of an exchange. The caller has checked that the visitor may choose this performance.
pub(crate) fn show_exchange_seats(
    page_context: &PageContext,
    id: PerformanceId,
    frame: PageLayout,
    seats: ExchangeSeats,
    problem: Option<&Problem>,
) -> Result<Response, Problem> {
    let mut page = PerformancePage {
        frame,
        closed: None,
        returns: None,
        party_max: None,
        party: None,
        // The purchase has paid its order fees. The review shows any increase.
        order_fees: None,
        price_notice: String::new(),
        limit: seats.count as u32,
        action: seats.action.clone(),
        has_fixed_quantity: true,
        exchange: Some(seats),
        ..build_page(page_context, id, problem, false, &LinkedCode::default())?
    };
    if let Some(options) = page_context.app.selling.options_without_gateway(id) {
        page.payment_notice = Some(describe_surcharge(page_context.texts(), options.has_cards));
    }
    render_step(page_context, page, problem)
}

/// Shows the seat map with a package's prices. The package's sales period applies instead of the performance's.
pub(crate) fn show_package_seats(
    page_context: &PageContext,
    details: &PerformanceDetails,
    table: &PriceTable,
    seats: PackageSeats,
    problem: Option<&Problem>,
) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let hall = page_context.app.selling.seat_map(&details.performance)?;
    let option = |key: &String| SelectOption { key: key.clone(), name: texts.word("concession", key) };
    let mut page = PerformancePage {
        event_href: seats.back.clone(),
        action: seats.action.clone(),
        limit: seats.limit,
        order_fees: seats.order_fees.clone(),
        has_fixed_quantity: seats.has_fixed_quantity,
        continue_key: seats.continue_key,
        closed: None,
        returns: None,
        party_max: None,
        party: None,
        price_notice: String::new(),
        places: best_available_options(texts, &hall, table),
        concessions: table.concessions.iter().map(option).collect(),
        ..build_page(page_context, details.performance.id, problem, false, &LinkedCode::default())?
    };
    let public = std::mem::replace(&mut page.legend, build_price_legend(texts, &hall, table));
    // A package can sell categories that have no price for single tickets.
    let is_public = |entry: &LegendEntry| public.iter().any(|other| other.key == entry.key);
    if !page.legend.iter().all(is_public) {
        page.shortage = None;
    }
    page.link.offer = offer_json(&hall, table, &Vec::from_iter(&table.concessions), &[]);
    if let Some(tickets) = &mut page.tickets {
        *tickets = TicketForm {
            has_group_discounts: false,
            ..TicketForm::new(page_context, details, &hall, table)?
        };
    }
    if let Some(summary) = &seats.summary {
        page.title.clone_from(&seats.name);
        page.when.text.clone_from(summary);
    }
    if seats.is_seat_move {
        page.is_seat_move = true;
        page.payment_notice = None;
        // The map leaves no room in the page's size budget for the scripts of these two header links.
        page.frame.has_notifications = false;
        page.frame.support = false;
        let reason = problem.and_then(|problem| problem.extension("reason")?.as_str());
        page.problem =
            problem.zip(reason).map(|(problem, words)| ProblemView::with_words(problem, words.to_owned()));
    }
    page.package = Some(seats);
    render_step(page_context, page, problem)
}

fn render_step(
    page_context: &PageContext,
    mut page: PerformancePage,
    problem: Option<&Problem>,
) -> Result<Response, Problem> {
    if page.has_fixed_quantity
        && let Some(tickets) = &mut page.tickets
    {
        tickets.preselect(page.limit);
    }
    match problem {
        Some(problem) => page_context.render_with_status(problem.status(), &page),
        None => page_context.render(&page),
    }
}

fn build_page(
    page_context: &PageContext,
    id: PerformanceId,
    problem: Option<&Problem>,
    needs_pass: bool,
    code: &LinkedCode,
) -> Result<PerformancePage, Problem> {
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let selling = &page_context.app.selling;
    let details =
        selling.performance_details(id).filter(|details| page_context.root_shop().includes(&details.event));
    let mut details = details.ok_or_else(|| Problem::not_found("performance"))?;
    details.performance = selling.with_open_tiers(details.performance);
    let limits = page_context.app.replica.catalog_cache().read().quantity_limits(id).clone();
    let hall = selling.seat_map(&details.performance)?;
    let Performance { schedule, sale, .. } = &*details.performance;
    let table = details.performance.price_table(now_ms, &[]);
    let geometry_version = geometry_version_for(&details.performance, &table);
    let table = code.price_table(&details.performance, now_ms).unwrap_or(table);
    let on_sale_from_ms = code.on_sale_from_ms(&details.performance);
    let has = |flag: u8| hall.map.seats.flags.iter().any(|flags| flags.0 & flag != 0);
    let limit = tickets_per_hold(&page_context.app, &details.performance);
    // Availability is checked below, because a promo code can unlock seats.
    let state = SaleState::of(&page_context.app, &details.performance, false, now_ms);
    // Free tickets need no gateway.
    let is_open_to_code = state == SaleState::BoxOffice && code.gives_free_tickets(&table);
    let closed = sales_closed_notice(texts, &details, now_ms, on_sale_from_ms, state)
        .filter(|_notice| !is_open_to_code);
    let is_soon = state == SaleState::NotYet && now_ms < on_sale_from_ms;
    let is_box_office_only = closed.is_none() && page_context.app.is_box_office_only(id.partition());
    let shortage =
        find_shortage(page_context, &details.performance, code).filter(|_shortage| closed.is_none());
    let is_sold_out = shortage.as_ref().is_some_and(|shortage| !shortage.needs_code);
    // Held seats that are not paid for go to the visitors in the room, so it stays open without free seats.
    let rooms = &page_context.app.replica.context().spread.rooms;
    let has_held_seats = rooms.cached(id).is_some_and(|room| room.sale.held_seats > 0);
    let is_selling = closed.is_none() && !is_box_office_only && (!is_sold_out || has_held_seats);
    // The waiting room opens with the public sale, so a presale needs no pass.
    let is_presale = (on_sale_from_ms..schedule.on_sale_from_ms).contains(&now_ms);
    let has_waiting_room = needs_pass && !is_presale && (is_soon || is_selling);
    let is_awaited = is_soon || is_box_office_only || (is_sold_out && !has_waiting_room);
    let party_max = party_size_max(&page_context.app, id, limit)
        .filter(|_max| closed.is_none() && !is_box_office_only && !has_waiting_room);
    let returns =
        (is_awaited && party_max.is_none() && page_context.app.settings().cluster.mail.is_enabled())
            .then_some(false);
    let closed = closed.or_else(|| {
        has_waiting_room.then(|| SalesClosedNotice {
            title: texts.t("problem-waiting-room"),
            words: texts.t("room-entry-words").into_owned(),
        })
    });
    let mut frame = page_context.performance_layout(&details);
    // While the box office is selling offline, hide the stale-data banner: it would wrongly promise that
    // online booking resumes shortly.
    frame.stale.take_if(|_age| is_box_office_only);
    Ok(PerformancePage {
        frame,
        id: id.to_string(),
        title: title_with_formats(texts, &details),
        event_href: page_context.event_href(&details.event),
        when: format_start(texts, schedule.starts_at_ms, &details.zone, now_ms),
        venue: format_venue(&details),
        hall: distinct_hall_name(&details),
        geometry_version,
        exchange: None,
        package: None,
        action: format!("/performances/{id}/hold"),
        has_fixed_quantity: false,
        is_seat_move: false,
        continue_key: "continue-to-checkout",
        problem: problem.map(ProblemView::new),
        link: code.view(page_context, &details.performance, &hall, &table, is_soon),
        closed,
        has_waiting_room,
        returns,
        party_max,
        party: party_max.filter(|_max| is_sold_out).map(|max| PartyForm::of_size(max.min(2))),
        own_entry: None,
        is_box_office_only,
        payment_notice: payment_notice(page_context, &[id]).filter(|_notice| {
            !matches!(state, SaleState::BoxOffice | SaleState::Ended | SaleState::Cancelled)
        }),
        legend: build_price_legend(texts, &hall, &table),
        price_notice: price_notice_with_limits(texts, &details.performance, &limits, &details.zone, now_ms),
        order_fees: order_fee_notice(texts, &details.performance),
        tickets: (!details.has_seats())
            .then(|| TicketForm::new(page_context, &details, &hall, &table))
            .transpose()?,
        has_areas: !hall.map.areas.is_empty(),
        shortage,
        has_accessible: has(SeatFlags::ACCESSIBLE),
        has_companion: has(SeatFlags::COMPANION),
        has_restricted: has(SeatFlags::RESTRICTED_VIEW),
        limit,
        hold_words: texts.duration(sale.pace.hold_ms),
        places: best_available_options(texts, &hall, &table),
        concessions: code
            .concessions(&details.performance, &table)
            .into_iter()
            .map(|key| SelectOption { key: key.clone(), name: texts.word("concession", key) })
            .collect(),
        request: random_token(),
    })
}

fn find_shortage(
    page_context: &PageContext,
    performance: &Performance,
    code: &LinkedCode,
) -> Option<Shortage> {
    let app = &page_context.app;
    let texts = page_context.texts();
    let availability =
        app.replica.availability_with_code(performance, code.unlocked_concessions(), app.now_ms());
    (availability.has_none_left() && !code.has_held_back_seats()).then(|| Shortage {
        title: availability_note(texts, &availability).unwrap_or_else(|| texts.t("sold-out").into_owned()),
        has_wheelchair_spaces: availability.wheelchair_spaces() > 0,
        needs_code: availability.needs_code(),
    })
}

fn sales_closed_notice(
    texts: Texts,
    details: &PerformanceDetails,
    now_ms: u64,
    on_sale_from_ms: u64,
    state: SaleState,
) -> Option<SalesClosedNotice> {
    let cancelled_because = &details.performance.cancelled_because;
    match state {
        SaleState::Cancelled => Some(SalesClosedNotice {
            title: texts.t("problem-performance-cancelled"),
            words: format!("{cancelled_because} {}", texts.t("problem-performance-cancelled-words"))
                .trim_start()
                .to_owned(),
        }),
        SaleState::Ended => Some(SalesClosedNotice {
            title: texts.t("problem-sale-over"),
            words: texts.t("not-sold-online").into_owned(),
        }),
        SaleState::BoxOffice => Some(SalesClosedNotice {
            title: texts.t("box-office-only"),
            words: texts.t("no-gateway-box-office").into_owned(),
        }),
        SaleState::Stopped => Some(SalesClosedNotice {
            title: texts.t("problem-sales-suspended"),
            words: texts.t("problem-sales-suspended-words").into_owned(),
        }),
        SaleState::NotYet if now_ms < on_sale_from_ms => {
            let from = texts.format_time(on_sale_from_ms, &details.zone, now_ms);
            Some(SalesClosedNotice {
                title: texts.t("problem-not-on-sale-yet"),
                words: texts.with("sale-begins", "when", from.text),
            })
        }
        SaleState::NotYet | SaleState::SoldOut | SaleState::OnSale => None,
    }
}

fn category_prices(table: &PriceTable, category: usize) -> impl Iterator<Item = i64> + Clone {
    let of_category = table.prices.iter().filter(move |price| usize::from(price.category) == category);
    of_category.map(|price| price.amount)
}

fn build_price_legend(texts: Texts, hall: &HallMap, table: &PriceTable) -> Vec<LegendEntry> {
    let categories = hall.map.categories.iter().enumerate();
    let sold = categories.filter(|(index, _category)| category_prices(table, *index).next().is_some());
    let shown = sold.map(|(index, category)| LegendEntry {
        key: category.key.clone(),
        color: category.color.clone(),
        name: category.name.clone(),
        prices: texts.price_range(category_prices(table, index), table.currency),
    });
    shown.collect()
}

/// Returns the options for seated sections (`s0`), price categories of seats (`c0`) and areas (`a0`).
fn best_available_options(texts: Texts, hall: &HallMap, table: &PriceTable) -> Vec<SeatOptionGroup> {
    let map = &hall.map;
    let is_priced = |category: u8| category_prices(table, category.into()).next().is_some();
    let mut has_priced_seats = vec![false; map.sections.len()];
    let mut unread = map.seats.categories.as_slice();
    for row in &map.rows {
        let of_row = unread.split_off(..row.seats as usize).unwrap_or_default();
        let known = &mut has_priced_seats[usize::from(row.section)];
        *known = *known || of_row.iter().copied().any(is_priced);
    }
    let mut of_seats = vec![false; map.categories.len()];
    for category in &map.seats.categories {
        of_seats[usize::from(*category)] = true;
    }
    let sections = map.sections.iter().enumerate().filter(|(index, _section)| has_priced_seats[*index]);
    let sections: Vec<_> = sections
        .map(|(index, section)| SelectOption { key: format!("s{index}"), name: section.name.clone() })
        .collect();
    let categories = map.categories.iter().enumerate();
    let categories = categories
        .filter(|(index, _category)| of_seats[*index] && category_prices(table, *index).next().is_some())
        .map(|(index, category)| SelectOption {
            key: format!("c{index}"),
            name: texts.with2(
                "price-group",
                "name",
                &category.name,
                "price",
                texts.price_range(category_prices(table, index), table.currency),
            ),
        });
    let areas = map.areas.iter().enumerate().filter(|(_index, area)| is_priced(area.category)).map(
        |(index, area)| SelectOption {
            key: format!("a{index}"),
            name: texts.with2(
                "price-group",
                "name",
                &area.name,
                "price",
                texts.price_range(category_prices(table, area.category.into()), table.currency),
            ),
        },
    );
    let groups = [
        SeatOptionGroup { name: texts.t("group-price"), places: categories.collect() },
        SeatOptionGroup {
            name: texts.t("section"),
            places: if sections.len() > 1 { sections } else { Vec::new() },
        },
        SeatOptionGroup { name: texts.t("group-area"), places: areas.collect() },
    ];
    groups.into_iter().filter(|group| !group.places.is_empty()).collect()
}

/// Holds the chosen tickets or the best available seats, and redirects to the checkout.
pub(crate) async fn hold_best_available(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    ClientIp(address): ClientIp,
    headers: HeaderMap,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    if find_field(&posted.form, "apply_code").is_some() {
        return Ok(redirect_to(&format!("/performances/{id}?{}", code_query(&posted.form))));
    }
    let code = find_field(&posted.form, "code").unwrap_or_default();
    match place_hold(&page_context, id, &headers, &posted).await {
        Ok(hold) => Ok(redirect_to(&format!("/checkout/{hold}"))),
        Err(problem) if problem.code() == kinds::WAITING_ROOM.code => {
            Ok(redirect_to_queue(id, &problem, code))
        }
        Err(problem) if needs_error_page(&problem) => Err(problem),
        Err(problem) => {
            let code = LinkedCode::look_up(&page_context, address, id, code);
            let mut page = build_page(&page_context, id, Some(&problem), false, &code)?;
            if let Some(tickets) = &mut page.tickets {
                tickets.restore(&posted.form);
            }
            if [kinds::NONE_SIDE_BY_SIDE.code, kinds::AREA_FULL.code].contains(&problem.code()) {
                page.offer_waitlist(unseated_party(&page_context, id, &posted.form)?);
            }
            page.find_own_entry(&page_context, id).await;
            let mut response = page_context.render_with_status(problem.status(), &page)?;
            if let Some(wait) = problem.into_response().headers_mut().remove(header::RETRY_AFTER) {
                response.headers_mut().insert(header::RETRY_AFTER, wait);
            }
            Ok(response)
        }
    }
}

/// Returns the waitlist form for a submission that found no room.
fn unseated_party(
    page_context: &PageContext,
    id: PerformanceId,
    fields: &[(String, String)],
) -> Result<Option<PartyForm>, Problem> {
    let app = &page_context.app;
    let performance = app.selling.performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    let quantity = parse_quantity(find_field(fields, "quantity").unwrap_or_default())?;
    let selection = parse_selection(fields, quantity, &performance)?;
    let hall = app.selling.seat_map(&performance)?;
    Ok(PartyForm::for_unseated(&selection, &hall.map, &app.selling.area_availability(performance.id)?))
}

async fn place_hold(
    page_context: &PageContext,
    id: PerformanceId,
    headers: &HeaderMap,
    posted: &PostedForm<FormPairs>,
) -> Result<HoldId, Problem> {
    let selling = &page_context.app.selling;
    let performance = selling.performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    let field = |name: &str| find_field(&posted.form, name).unwrap_or_default();
    let quantity = parse_quantity(field("quantity"))?;
    if u32::from(quantity) > selling.max_seats_per_hold() {
        return Err(Problem::too_many_seats());
    }
    let secret = posted.derive_token();
    let selection = parse_selection(&posted.form, quantity, &performance)?;
    let promo_code = parse_promo_code(field("code")).unwrap_or_default();
    let options = HoldOptions { promo_code, ..HoldOptions::default() }.boxed();
    let request =
        HoldRequest { performance: id, holder: page_context.hold_owner(secret), selection, secret, options };
    let context = page_context.context();
    let pass = passes::pass_from(&page_context.app, headers, id);
    let place = |key| use_cases::place_hold(&context, key, request.clone(), pass);
    place_fresh_hold(page_context, posted.content_idempotency_key(), place).await
}

/// Places the hold of a public page's form, and never returns one that has ended.
pub(crate) async fn place_fresh_hold<F: Future<Output = Result<PlacedHold, Problem>>>(
    page_context: &PageContext,
    mut key: Option<RequestKey>,
    place: impl Fn(Option<RequestKey>) -> F,
) -> Result<HoldId, Problem> {
    /// Each ended hold costs a log entry. Beyond this number, the form places its hold without a key.
    const ENDED_HOLDS_MAX: u32 = 8;
    let selling = &page_context.app.selling;
    let mut ended_holds = 0;
    loop {
        let hold = place(key).await?.hold;
        // A cached page repeats its `request` value, so the key may belong to a hold that has since ended.
        if key.is_none() || selling.find_hold(hold)?.is_some() {
            return Ok(hold);
        }
        // The next key follows from the ended hold, so a repeated submission arrives at the same new hold.
        ended_holds += 1;
        key = key
            .filter(|_key| ended_holds <= ENDED_HOLDS_MAX)
            .map(|key| RequestKey { id: key.id.wrapping_add(hold.0), ..key });
    }
}

/// Reads the ticket form, or the best-available form for `quantity` tickets.
pub(crate) fn parse_selection(
    fields: &[(String, String)],
    quantity: u16,
    performance: &Performance,
) -> Result<Selection, Problem> {
    if let Some(selection) = parse_tickets(fields, performance)? {
        return Ok(selection);
    }
    let field = |name: &str| find_field(fields, name).unwrap_or_default();
    let concession = match field("concession") {
        "" => 0,
        key => concession_index(performance, key)?,
    };
    let mut letters = field("where").chars();
    let what = letters.next();
    let number = letters.as_str().parse::<u16>().ok();
    let mut best = BestAvailable {
        concessions: vec![concession; quantity.into()],
        section: None,
        category: None,
        accessible: !field("accessible").is_empty(),
    };
    match (what, number) {
        (None, _) => {}
        (Some('a'), Some(area)) => {
            return Ok(Selection::Areas(vec![AreaRequest { area, concession, quantity }]));
        }
        (Some('s'), Some(section)) => best.section = Some(section),
        (Some('c'), Some(category)) => {
            let category = u8::try_from(category).map_err(|_large| Problem::new(kinds::UNKNOWN_PRICE))?;
            best.category = Some(category);
        }
        _other => return Err(Problem::new(kinds::UNKNOWN_SECTION)),
    }
    Ok(Selection::BestAvailable(best))
}
