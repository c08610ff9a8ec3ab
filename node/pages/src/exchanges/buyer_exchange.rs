//! `/bookings/{order}/exchange`: choose the tickets to exchange, the performance and the new seats.
//!
//! The result is a hold, which the buyer reviews at the checkout. Staff use the same steps from the order page.

use std::sync::Arc;

use askama::Template;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use jiff::civil::Date;
use marquee_http::extract::Id;
use marquee_http::waiting_room::passes;
use marquee_ledger::command::{AreaRequest, BestAvailable, PricedSeat, SeatOrArea, Selection};
use marquee_ledger::orders::eligibility::{Action, Party, PaymentState};
use marquee_ledger::{AccountId, HoldId, Order, OrderId, PerformanceId};
use marquee_services::holds::use_cases;
use marquee_services::holds::use_cases::ExchangeInput;
use marquee_services::orders::access;
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_views::catalog::display_text::{format_line_item, with_attendee};
use marquee_views::exchanges::body;
use marquee_views::packages::pass_wording::pass_key;

use super::review::open_checkout;
use super::targets::included_dates;
use crate::catalog::day_picker::DayPicker;
use crate::holds::seat_selection::{parse_selection, show_exchange_seats};
use crate::holds::ticket_form::parse_tickets;
use crate::site::busy_form::needs_error_page;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, random_token, redirect_to};
use crate::waiting_room::queue::redirect_to_queue;

/// The fields of a form in which names repeat.
pub(crate) type FormPairs = Vec<(String, String)>;

/// An exchange of an order's tickets by an authorized visitor.
pub(crate) struct ExchangeFlow<'v> {
    pub(crate) page_context: &'v PageContext,
    pub(crate) order: &'v Order,
    pub(crate) frame: PageLayout,
    /// Path of the order's page.
    pub(crate) back: String,
    /// The account that acts for the seller, or `None` for the buyer.
    pub(crate) by: Option<AccountId>,
    /// The other dates that a buyer's pass already includes. Staff may choose them.
    pub(crate) included: Vec<PerformanceId>,
}

/// The visitor's choices so far. The seat page carries them in its URL.
#[derive(Default)]
pub(crate) struct ExchangeChoices {
    /// Ticket indices, ascending.
    tickets: Vec<usize>,
    pub(crate) performance: Option<PerformanceId>,
    /// The day that the day picker shows.
    pub(crate) day: Option<Date>,
    waives_difference: bool,
    uses_map: bool,
}

/// The seat page's role in an exchange.
pub(crate) struct ExchangeSeats {
    /// The URL that receives the selection.
    pub(crate) action: String,
    /// The URL of the previous step.
    pub(crate) back: String,
    /// The number of seats to choose.
    pub(crate) count: usize,
}

#[derive(Template)]
#[template(path = "exchanges/exchange.html")]
struct ExchangePage {
    frame: PageLayout,
    title: String,
    back: String,
    problem: Option<ProblemView>,
    tickets: Vec<ChoiceView>,
    picker: Option<DayPicker>,
    /// The performances of the picker's day, or all of them if there is no picker.
    dates: Vec<ChoiceView>,
    /// The title and URL of each other event that the visitor can exchange for.
    other_events: Vec<(String, String)>,
    has_seats: bool,
    is_staff: bool,
    is_package: bool,
    package_note_key: &'static str,
    waives_difference: bool,
    request: String,
}

/// A checkbox or radio button.
pub(crate) struct ChoiceView {
    pub(crate) value: String,
    pub(crate) label: String,
    pub(crate) note: String,
    pub(crate) is_chosen: bool,
}

/// Shows the buyer's exchange form, or the seat page.
pub(crate) async fn show_exchange(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let (order, _role) = access::authorize_order(&page_context.context(), id, ActingAs::Buyer, &[])?;
    ExchangeFlow::for_buyer(&page_context, &order)?.show(&ExchangeChoices::parse(&uri, &[]), None)
}

/// Holds the buyer's new seats and redirects to the checkout.
pub(crate) async fn start_exchange(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    uri: Uri,
    headers: HeaderMap,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    let (order, _role) = access::authorize_order(&page_context.context(), id, ActingAs::Buyer, &[])?;
    let flow = ExchangeFlow::for_buyer(&page_context, &order)?;
    Box::pin(flow.submit(&uri, &headers, &posted)).await
}

/// Returns the indices of the tickets that `party` can exchange now.
pub(crate) fn exchangeable_tickets(
    page_context: &PageContext,
    order: &Order,
    party: Party,
) -> Result<Vec<usize>, Problem> {
    let selling = &page_context.app.selling;
    let performance = selling.performance(order.performance);
    let Some(performance) = performance else { return Ok(Vec::new()) };
    let door = selling.door_status(order)?;
    let is_allowed =
        |index: &usize| order.permits(Action::Exchange, party, *index, door.is_used(*index)).is_ok();
    Ok(if party == Party::Buyer {
        order.exchangeable_by_buyer(performance.rules(), &door.used, page_context.app.now_ms())
    } else if order.payment_state() == PaymentState::Invoiced {
        Vec::new()
    } else {
        (0..order.tickets.len()).filter(is_allowed).collect()
    })
}

/// Returns the value of the first field with this name.
pub(crate) fn find_field<'p>(pairs: &'p [(String, String)], name: &str) -> Option<&'p str> {
    pairs.iter().find(|pair| pair.0 == name).map(|pair| pair.1.as_str())
}

impl ExchangeChoices {
    /// Reads the choices from a URL's query and a form's fields.
    pub(crate) fn parse(uri: &Uri, fields: &[(String, String)]) -> Self {
        let query: FormPairs =
            form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
        let mut choices = Self::default();
        for (name, value) in query.iter().chain(fields) {
            match name.as_str() {
                "ticket" => choices.tickets.extend(value.parse::<usize>().ok()),
                "performance" => choices.performance = value.parse().ok(),
                "day" => choices.day = value.parse().ok(),
                "waive" => choices.waives_difference = true,
                "map" => choices.uses_map = true,
                _other => {}
            }
        }
        choices.tickets.sort_unstable();
        choices.tickets.dedup();
        choices
    }

    /// Returns the query parameters that carry the choices, with `target` as the performance.
    pub(super) fn to_query(&self, target: PerformanceId) -> Vec<(&'static str, String)> {
        let mut query = vec![("performance", target.to_string())];
        query.extend(self.tickets.iter().map(|index| ("ticket", index.to_string())));
        query.extend(self.waives_difference.then(|| ("waive", "yes".to_owned())));
        query
    }
}

impl<'v> ExchangeFlow<'v> {
    fn for_buyer(page_context: &'v PageContext, order: &'v Order) -> Result<Self, Problem> {
        let frame = page_context.order_layout(order);
        let back = format!("/bookings/{}", order.id);
        let included = included_dates(&page_context.app.selling, order)?;
        Ok(Self { page_context, order, frame, back, by: None, included })
    }

    /// Shows the step that follows from `choices`, with the reason why a submission was rejected.
    pub(crate) fn show(
        &self,
        choices: &ExchangeChoices,
        problem: Option<&Problem>,
    ) -> Result<Response, Problem> {
        if choices.uses_map
            && let Ok(target) = self.validate(choices)
        {
            let back = self.url(choices, target.id);
            let seats =
                ExchangeSeats { action: format!("{back}&map=yes"), back, count: choices.tickets.len() };
            return show_exchange_seats(self.page_context, target.id, self.frame.clone(), seats, problem);
        }
        let page = self.build_page(choices, problem)?;
        match problem {
            Some(problem) => self.page_context.render_with_status(problem.status(), &page),
            None => self.page_context.render(&page),
        }
    }

    /// Handles the forms of both steps. Redirects to the seat page, or holds seats and redirects to their review.
    pub(crate) async fn submit(
        &self,
        uri: &Uri,
        headers: &HeaderMap,
        posted: &PostedForm<FormPairs>,
    ) -> Result<Response, Problem> {
        let choices = ExchangeChoices::parse(uri, &posted.form);
        let target = match self.validate(&choices) {
            Ok(target) => target,
            Err(problem) => return self.show(&choices, Some(&problem)),
        };
        if find_field(&posted.form, "map").is_some() {
            return Ok(redirect_to(&format!("{}&map=yes", self.url(&choices, target.id))));
        }
        match self.hold_seats(&choices, &target, headers, posted).await {
            Ok(hold) if self.by.is_some() => Ok(redirect_to(&format!("{}/exchange?hold={hold}", self.back))),
            Ok(hold) => Ok(open_checkout(self.page_context, hold, posted.derive_token())),
            Err(problem) if problem.code() == kinds::WAITING_ROOM.code => {
                Ok(redirect_to_queue(target.id, &problem, ""))
            }
            Err(problem) if needs_error_page(&problem) => Err(problem),
            Err(problem) => self.show(&choices, Some(&problem)),
        }
    }

    const fn party(&self) -> Party {
        if self.by.is_some() { Party::Seller } else { Party::Buyer }
    }

    pub(crate) fn url(&self, choices: &ExchangeChoices, target: PerformanceId) -> String {
        let query =
            form_urlencoded::Serializer::new(String::new()).extend_pairs(choices.to_query(target)).finish();
        format!("{}/exchange?{query}", self.back)
    }

    fn current_performance(&self) -> Result<PerformanceDetails, Problem> {
        let selling = &self.page_context.app.selling;
        selling.performance_details(self.order.performance).ok_or_else(|| Problem::not_found("order"))
    }

    fn chosen_target(&self, choices: &ExchangeChoices) -> Option<Arc<Performance>> {
        self.page_context
            .app
            .selling
            .performance(choices.performance?)
            .filter(|target| self.is_target(target))
    }

    /// Checks the choices and returns the new performance. The ledger checks the rules again.
    fn validate(&self, choices: &ExchangeChoices) -> Result<Arc<Performance>, Problem> {
        if choices.tickets.is_empty() {
            return Err(Problem::new(kinds::EMPTY_SELECTION));
        }
        let allowed = exchangeable_tickets(self.page_context, self.order, self.party())?;
        if !choices.tickets.iter().all(|index| allowed.contains(index)) {
            return Err(Problem::new(kinds::EXCHANGE_OUTDATED));
        }
        self.chosen_target(choices).ok_or_else(|| Problem::new(kinds::EXCHANGE_OTHER_PERFORMANCE))
    }

    fn build_page(
        &self,
        choices: &ExchangeChoices,
        problem: Option<&Problem>,
    ) -> Result<ExchangePage, Problem> {
        let selling = &self.page_context.app.selling;
        let texts = self.page_context.texts();
        let allowed = exchangeable_tickets(self.page_context, self.order, self.party())?;
        let current = self.current_performance()?;
        let hall = selling.seat_map(&current.performance)?;
        let attendees = RemoteRecords::none().attendees(selling, self.order)?;
        let tickets = allowed.into_iter().map(|index| {
            let item =
                format_line_item(texts, &hall, &current.performance.sale, &self.order.tickets[index].place);
            ChoiceView {
                value: index.to_string(),
                label: with_attendee(&item.place, attendees.get(index)),
                note: format!("{} · {}", item.kind, item.price),
                is_chosen: choices.tickets.is_empty() || choices.tickets.contains(&index),
            }
        });
        let shown = self.chosen_target(choices).unwrap_or_else(|| Arc::clone(&current.performance));
        let (picker, dates) = self.dates(choices, &current, &shown);
        Ok(ExchangePage {
            frame: self.frame.clone(),
            title: current.event.facts.title.clone(),
            back: self.back.clone(),
            problem: problem.map(ProblemView::new),
            tickets: tickets.collect(),
            picker,
            dates,
            other_events: self.other_events(choices, &shown),
            has_seats: selling
                .performance_details_or_draft(shown.id)
                .is_some_and(|details| details.has_seats()),
            is_staff: self.by.is_some(),
            is_package: self.order.is_package(),
            package_note_key: pass_key("season-exchange-note", !current.has_seats()),
            // Until staff have submitted the form, a guest's tickets stay free.
            waives_difference: choices.waives_difference
                || (self.order.is_comp() && choices.tickets.is_empty()),
            request: random_token(),
        })
    }

    async fn hold_seats(
        &self,
        choices: &ExchangeChoices,
        target: &Arc<Performance>,
        headers: &HeaderMap,
        posted: &PostedForm<FormPairs>,
    ) -> Result<HoldId, Problem> {
        let id = self.order.id;
        let input = ExchangeInput {
            // The indices were validated, and an order has at most 200 tickets.
            tickets: Some(choices.tickets.iter().map(|index| id.ticket(*index as u8)).collect()),
            performance: Some(target.id),
            waives_difference: choices.waives_difference,
        };
        let pass = passes::pass_from(&self.page_context.app, headers, target.id);
        let select = |_target| Ok((self.selection(choices, target, &posted.form)?, pass));
        let key = posted.content_idempotency_key();
        let secret = posted.derive_token();
        let acting = if self.by.is_some() { ActingAs::Seller } else { ActingAs::Buyer };
        let (_target, held) =
            use_cases::start_exchange(&self.page_context.context(), key, secret, id, acting, input, &select)
                .await?;
        Ok(held.hold)
    }

    /// Returns the seats that a form asks for: those picked on the map, or the best available ones.
    fn selection(
        &self,
        choices: &ExchangeChoices,
        target: &Arc<Performance>,
        fields: &[(String, String)],
    ) -> Result<Selection, Problem> {
        if let Some(json) = find_field(fields, "selection") {
            return body::parse_selection(&self.page_context.app, target.id, json);
        }
        if find_field(fields, "where").is_some() {
            return parse_selection(fields, choices.tickets.len() as u16, target);
        }
        parse_tickets(fields, target)?.map_or_else(|| self.similar_seats(choices, target), Ok)
    }

    /// Asks for the best seats that keep the tickets' types, price category or area, and wheelchair space, as far as
    /// the new performance has them.
    fn similar_seats(&self, choices: &ExchangeChoices, target: &Performance) -> Result<Selection, Problem> {
        let selling = &self.page_context.app.selling;
        let current = self.current_performance()?.performance;
        let old_hall = selling.seat_map(&current)?;
        let new_hall = selling.seat_map(target)?;
        let old: Vec<&PricedSeat> =
            choices.tickets.iter().map(|index| &self.order.tickets[*index].place).collect();
        let first = *old.first().ok_or_else(|| Problem::new(kinds::EMPTY_SELECTION))?;
        let same_type = |index: &usize| selling.exchange_concession(self.order, *index, target);
        let mut concessions: Vec<u8> = choices.tickets.iter().map(same_type).collect();
        let old_area = match first.place {
            SeatOrArea::Area(area) => old_hall.area(area).map(|found| &found.0.name),
            SeatOrArea::Seat(_) => None,
        };
        let same_area = (0..=u16::MAX).zip(&new_hall.map.areas).find(|pair| Some(&pair.1.name) == old_area);
        if let Some(area) = same_area.map(|pair| pair.0).or(new_hall.map.seats.is_empty().then_some(0)) {
            concessions.sort_unstable();
            let request =
                |same: &[u8]| AreaRequest { area, concession: same[0], quantity: same.len() as u16 };
            return Ok(Selection::Areas(
                concessions.chunk_by(|one, other| one == other).map(request).collect(),
            ));
        }
        let is_accessible = |seat: &&PricedSeat| {
            let SeatOrArea::Seat(index) = seat.place else { return false };
            let flags = old_hall.map.seats.flags.get(index as usize);
            flags.is_some_and(|flags| flags.0 & SeatFlags::ACCESSIBLE != 0)
        };
        let old_category = old_hall.map.categories.get(usize::from(first.category));
        let category = old_category.and_then(|category| new_hall.category_index(&category.key));
        Ok(Selection::BestAvailable(BestAvailable {
            concessions,
            section: None,
            category: category.filter(|index| new_hall.map.seats.categories.contains(index)),
            accessible: old.iter().any(is_accessible),
        }))
    }
}
