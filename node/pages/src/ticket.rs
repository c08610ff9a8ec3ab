//! `/tickets/{ticket}`: a transferred ticket. Before acceptance the page shows the sender, the ticket and an
//! accept form; afterwards it shows the holder's ticket.
//!
//! Transfer links and guests' ticket links are both this URL with `?key=`. As for bookings, the token is
//! moved to a cookie.

use askama::Template;
use axum::http::{StatusCode, header};
use axum::response::Response;
use marquee_http::extract::{Id, Query, Storefront};
use marquee_http::printing::{self, PaperQuery};
use marquee_http::wording::line;
use marquee_http::wording::{doors_words, hall_words, map_link, title_words, venue_words};
use marquee_http::{Problem, bookings, kinds, tickets, tokens};
use marquee_ledger::order::{Buyer, Ticket, TicketStatus};
use marquee_ledger::{Order, TicketId};
use marquee_services::selling::Showing;
use marquee_services::selling::codes::admits_until_ms;
use marquee_services::selling::hall::HallMap;
use marquee_services::selling::rights::{Asker, Hand};
use marquee_texts::{Texts, When};
use serde::Deserialize;

use super::booking::{Key, Status, place_facts, qr};
use super::checkout::person;
use super::event::about::Fact;
use super::passing::{self, Passing, TransferForm};
use super::printed;
use super::problems::ProblemView;
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to, random_text};
use super::wallets;

/// The ticket page for its holder.
#[derive(Template)]
#[template(path = "ticket.html")]
struct TicketPage {
    frame: Frame,
    id: String,
    here: String,
    shown: Shown,
    status: Status,
    problem: Option<ProblemView>,
    qr: Option<String>,
    wallets: Vec<wallets::Button>,
    /// Expiry of the offline copy of this page, in Unix milliseconds.
    keep_until_ms: u64,
    passing: Option<Passing>,
    /// Link with which a guest can open the ticket on another device.
    guest_link: Option<String>,
}

/// The page on which the recipient accepts a transfer.
#[derive(Template)]
#[template(path = "ticket_offer.html")]
struct OfferPage {
    frame: Frame,
    here: String,
    shown: Shown,
    problem: Option<ProblemView>,
    /// The account that would receive the ticket. `None` for guests.
    account: Option<Person>,
    /// The name a guest entered, or else the recipient's name from the transfer.
    name: String,
    email: String,
    request: String,
}

/// The page for a link that is no longer valid.
#[derive(Template)]
#[template(path = "ticket_over.html")]
struct OverPage {
    frame: Frame,
}

struct Person {
    name: String,
    email: String,
}

/// Ticket details shared by the ticket and acceptance pages.
struct Shown {
    title: String,
    when: When,
    /// Set if the performance was rescheduled after the purchase.
    moved: Option<String>,
    venue: String,
    street: String,
    map_link: String,
    /// Door opening time.
    doors: Option<String>,
    place: Vec<Fact>,
    kind: String,
    /// Name of the sender.
    giver: String,
}

/// A ticket with its order and performance.
struct Looked {
    order: Order,
    index: u8,
    showing: Showing,
}

impl Looked {
    /// Returns `None` if the ticket does not exist.
    fn at(visit: &Visit, id: TicketId) -> Result<Option<Self>, Problem> {
        let selling = &visit.app.selling;
        let Some(index) = id.index() else { return Ok(None) };
        let Some(proved) = selling.proved(id.order())? else { return Ok(None) };
        let order = proved.order;
        if usize::from(index) >= order.tickets.len() {
            return Ok(None);
        }
        Ok(selling.showing_or_draft(order.performance).map(|showing| Self { order, index, showing }))
    }

    fn hand(&self, visit: &Visit, asker: &Asker) -> Option<Hand> {
        visit.app.selling.hand(&self.order, self.index, asker)
    }

    fn ticket(&self) -> &Ticket {
        &self.order.tickets[usize::from(self.index)]
    }

    fn shown(&self, visit: &Visit, hall: &HallMap) -> Shown {
        let (order, ticket, showing) = (&self.order, self.ticket(), &self.showing);
        let texts = visit.texts();
        let (hall_name, venue) = (hall_words(showing), venue_words(showing));
        let giver = match (&ticket.offered, &ticket.gift) {
            (None, Some(gift)) => &gift.from,
            (Some(_), _) | (None, None) => order.holder(ticket),
        };
        let when = |at_ms| texts.when(at_ms, &showing.zone, visit.app.now_ms());
        let moved_from_ms = showing.performance.moved_from_ms.filter(|_from| order.whole_until_ms > 0);
        Shown {
            title: title_words(texts, showing),
            when: when(showing.performance.schedule.starts_at_ms),
            moved: moved_from_ms.map(|from_ms| texts.with("moved-from", "before", when(from_ms).text)),
            venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
            street: showing.venue.facts.address.clone(),
            map_link: map_link(&showing.venue.facts),
            doors: doors_words(texts, showing),
            place: place_facts(texts, hall, ticket.place.place),
            kind: line(texts, hall, &showing.performance.sale, &ticket.place).kind,
            giver: match giver.name.as_str() {
                "" => texts.t("somebody").into_owned(),
                name => name.to_owned(),
            },
        }
    }
}

/// Shows the ticket to its holder, or the accept form to the recipient of a pending transfer.
pub(super) async fn ticket(
    visit: Visit,
    Id(id): Id<TicketId>,
    Query(Key { key }): Query<Key>,
) -> Result<Response, Problem> {
    let looked = Looked::at(&visit, id)?;
    let asker = visit.asker();
    let hand = looked.as_ref().and_then(|looked| looked.hand(&visit, &asker));
    if !key.is_empty() {
        return by_link(&visit, id, looked.as_ref(), hand, &key);
    }
    match (looked, hand) {
        (Some(looked), Some(Hand::Holder)) if looked.ticket().gift.is_some() => {
            visit.show(&ticket_page(&visit, &looked, None)?)
        }
        (Some(looked), Some(Hand::Invited)) => {
            visit.show(&offer_page(&visit, &looked, None, AcceptForm::default()).await?)
        }
        // The buyer and the seller see the ticket on its booking page.
        (Some(_), Some(Hand::Holder | Hand::Of(_))) => Ok(go_to(&format!("/bookings/{}", id.order()))),
        (_, None) if asker.ticket_token.is_some() => over(&visit),
        // The ticket may belong to an account that is not signed in on this browser.
        (_, None) if asker.account.is_none() => Err(Problem::new(kinds::UNAUTHENTICATED)),
        (_, None) => Err(Problem::not_found("ticket")),
        (None, Some(_)) => Err(Problem::not_found("ticket")),
    }
}

/// Moves the link's token to a cookie, so that it does not stay in the URL. An invalid or already used token
/// is ignored, so that it does not overwrite a valid cookie.
fn by_link(
    visit: &Visit,
    id: TicketId,
    looked: Option<&Looked>,
    hand: Option<Hand>,
    key: &str,
) -> Result<Response, Problem> {
    let ticket_token = tokens::secret(key);
    let with_link = Asker { account: None, token: None, ticket_token };
    let is_good = looked.is_some_and(|looked| looked.hand(visit, &with_link).is_some());
    match ticket_token.filter(|_token| is_good) {
        Some(secret) => {
            let mut response = go_to(&format!("/tickets/{id}"));
            let cookie = visit.ticket_cookie(id, secret);
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        None if hand.is_some() => Ok(go_to(&format!("/tickets/{id}"))),
        None => over(visit),
    }
}

fn over(visit: &Visit) -> Result<Response, Problem> {
    visit.show_refused(StatusCode::GONE, &OverPage { frame: visit.frame(Here::Bookings) })
}

fn ticket_page(visit: &Visit, looked: &Looked, problem: Option<&Problem>) -> Result<TicketPage, Problem> {
    let Looked { order, index, showing } = looked;
    let (selling, ticket) = (&visit.app.selling, looked.ticket());
    let hall = selling.map_of(&showing.performance)?;
    let id = order.id.ticket(*index);
    let here = format!("/tickets/{id}");
    let guest = ticket.gift.as_ref().filter(|gift| gift.holder.account.is_none());
    let code = selling.code(order, *index, &showing.performance, &visit.asker());
    Ok(TicketPage {
        frame: visit.frame(Here::Bookings),
        id: id.to_string(),
        shown: looked.shown(visit, &hall),
        status: ticket_status(visit.texts(), ticket),
        problem: problem.map(ProblemView::new),
        keep_until_ms: match code {
            Some(_) => admits_until_ms(showing.performance.schedule.starts_at_ms),
            None => 0,
        },
        wallets: wallets::buttons(visit),
        qr: code.map(|code| qr(&code)),
        passing: Passing::new(visit, order, (*index, ticket), &here),
        guest_link: guest.map(|gift| bookings::ticket_link(id, &tokens::text(gift.secret))),
        here,
    })
}

/// Returns the status badge of a ticket for its holder.
pub(super) fn ticket_status(texts: Texts, ticket: &Ticket) -> Status {
    let (key, name, kind) = match (ticket.status, &ticket.offered) {
        (TicketStatus::Cancelled, _) => ("cancelled", "ticket-cancelled", "bad"),
        (TicketStatus::Pending, _) => ("pending", "order-awaiting-payment", "warn"),
        (TicketStatus::Valid, Some(_)) => ("offered", "ticket-on-offer", "warn"),
        (TicketStatus::Valid, None) => ("valid", "ticket-valid", "good"),
    };
    Status { key, name: texts.t(name), kind }
}

async fn offer_page(
    visit: &Visit,
    looked: &Looked,
    problem: Option<&Problem>,
    wrote: AcceptForm,
) -> Result<OfferPage, Problem> {
    let hall = visit.app.selling.map_of(&looked.showing.performance)?;
    let account = match visit.caller.caller().account_id() {
        // This may query another node, because the account and the ticket can be stored on different ones.
        Some(account) => Some(visit.app.selling.buyer_of(account, None).await?),
        None => None,
    };
    let to = looked.ticket().offered.as_ref().map_or("", |to| &to.name);
    Ok(OfferPage {
        frame: visit.frame(Here::Bookings),
        here: format!("/tickets/{}", looked.order.id.ticket(looked.index)),
        shown: looked.shown(visit, &hall),
        problem: problem.map(ProblemView::new),
        account: account.map(|known| Person { name: known.name, email: known.email }),
        name: if wrote.name.is_empty() { to.to_owned() } else { wrote.name },
        email: wrote.email,
        request: random_text(),
    })
}

/// Form that accepts a transfer. Only guests enter a name and e-mail address.
#[derive(Debug, Default, Deserialize)]
pub(super) struct AcceptForm {
    #[serde(default)]
    email: String,
    #[serde(default)]
    name: String,
}

/// Accepts a transfer and redirects to the ticket.
pub(super) async fn accept(
    visit: Visit,
    Id(id): Id<TicketId>,
    posted: Posted<AcceptForm>,
) -> Result<Response, Problem> {
    let account = visit.caller.caller().account_id();
    let secret = posted.token();
    let accepted = async {
        let holder = match account {
            Some(account) => visit.app.selling.buyer_of(account, None).await?,
            None => person(&posted.form.email, &posted.form.name)?,
        };
        let holder = Buyer { language: visit.app.selling.language(visit.texts().language().tag()), ..holder };
        let token = visit.asker().ticket_token;
        tickets::accepted(&visit.app, id, token, posted.key(), holder, secret).await
    };
    match accepted.await {
        Ok(()) => {
            let mut response = go_to(&format!("/tickets/{id}"));
            let cookie = visit.ticket_cookie(id, secret).filter(|_cookie| account.is_none());
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => match Looked::at(&visit, id)? {
            Some(looked) if looked.hand(&visit, &visit.asker()) == Some(Hand::Invited) => {
                let page = offer_page(&visit, &looked, Some(&problem), posted.form).await?;
                visit.show_refused(problem.status(), &page)
            }
            Some(_) | None => over(&visit),
        },
    }
}

/// Transfers a received ticket to another person.
pub(super) async fn transfer(
    visit: Visit,
    Id(id): Id<TicketId>,
    posted: Posted<TransferForm>,
) -> Result<Response, Problem> {
    let offered = passing::offer(&visit, id, posted).await;
    after(&visit, id, offered)
}

/// Cancels a pending transfer.
pub(super) async fn call_back(
    visit: Visit,
    Id(id): Id<TicketId>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let called_back = passing::call_back(&visit, id, posted).await;
    after(&visit, id, called_back)
}

/// Redirects to the ticket page, or shows it with the error.
fn after(visit: &Visit, id: TicketId, done: Result<(), Problem>) -> Result<Response, Problem> {
    let problem = match done {
        Ok(()) => return Ok(go_to(&format!("/tickets/{id}"))),
        Err(problem) if problem.status().is_server_error() => return Err(problem),
        Err(problem) => problem,
    };
    match Looked::at(visit, id)? {
        Some(looked) if looked.hand(visit, &visit.asker()) == Some(Hand::Holder) => {
            visit.show_refused(problem.status(), &ticket_page(visit, &looked, Some(&problem))?)
        }
        // Once the recipient has accepted, the sender no longer has access to the ticket.
        Some(_) | None => Err(problem),
    }
}

/// Serves the ticket as PDF.
pub(super) async fn pdf(
    visit: Visit,
    Id(id): Id<TicketId>,
    Query(query): Query<PaperQuery>,
) -> Result<Response, Problem> {
    let asker = visit.asker();
    let (order, index, _hand) = tickets::find(&visit.app, id, &asker)?;
    printing::pdf(&visit.app, &order, Some(index), &asker, &query, visit.texts()).await
}

/// Serves the ticket's calendar entry to its holder.
pub(super) async fn entry(
    visit: Visit,
    front: Storefront,
    Id(id): Id<TicketId>,
) -> Result<Response, Problem> {
    let (order, index, hand) = tickets::find(&visit.app, id, &visit.asker())?;
    if hand != Hand::Holder {
        return Err(Problem::not_found("ticket"));
    }
    let ticket = (usize::from(index), &order.tickets[usize::from(index)]);
    let valid = Some(ticket).filter(|(_index, ticket)| ticket.status == TicketStatus::Valid);
    let named = (id.to_string(), format!("{}/tickets/{id}", front.0));
    printed::calendar_of(&visit.app, &order, valid, named, &front)
}
