//! `/tickets/{ticket}`: a transferred ticket. Before acceptance the page shows the sender, the ticket and an
//! accept form; afterwards it shows the holder's ticket.
//!
//! Transfer links and guests' ticket links are both this URL with `?key=`. As for bookings, the token is
//! moved to a cookie.

use std::borrow::Cow;

use askama::Template;
use axum::http::{StatusCode, header};
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{CanonicalUrl, Id, Query};
use marquee_ledger::orders::eligibility::{Action, Party, TicketState};
use marquee_ledger::orders::order::{Ticket, TicketStatus};
use marquee_ledger::{Order, TicketId};
use marquee_services::catalog::hall::HallMap;
use marquee_services::door::order_status::DoorStatus;
use marquee_services::orders::access;
use marquee_services::orders::permissions::{CallerCredentials, TicketRole};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::Contact;
use marquee_services::transfers::use_cases;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{
    directions_url, distinct_hall_name, format_door_time, format_line_item, format_venue, title_with_formats,
};
use marquee_views::catalog::start_text::format_start;
use marquee_views::orders::body;
use marquee_views::tickets::pdf;
use marquee_views::tickets::pdf::PaperSizeQuery;
use serde::Deserialize;

use crate::catalog::event::details::LabeledValue;
use crate::orders::booking::{StatusBadge, render_qr_svg, seat_details};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{
    EmptyForm, NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to,
};
use crate::tickets::{downloads, wallets};
use crate::transfers::buyer_transfer::{
    CANCELED_NOTICE, TransferControls, TransferForm, confirms_cancellation,
};
use crate::transfers::{buyer_transfer, remembered_tickets};

/// Query parameters of the ticket page.
#[derive(Debug, Deserialize)]
pub(crate) struct TicketPageQuery {
    #[serde(default)]
    key: String,
    /// Names the result of the form that redirected here.
    #[serde(default)]
    notice: String,
}

/// The ticket page for its holder.
#[derive(Template)]
#[template(path = "transfers/ticket.html")]
struct TicketPage {
    frame: PageLayout,
    id: String,
    here: String,
    shown: TicketDetails,
    status: StatusBadge,
    /// The reason why the ticket does not admit or cannot be transferred.
    restriction: Option<Cow<'static, str>>,
    problem: Option<ProblemView>,
    /// Whether the holder has just canceled a transfer.
    has_new_code: bool,
    qr: Option<String>,
    wallets: Vec<wallets::WalletButton>,
    /// Expiry of the offline copy of this page, in Unix milliseconds.
    keep_until_ms: u64,
    passing: Option<TransferControls>,
    allows_transfers: bool,
    /// The name that staff entered for the ticket.
    attendee: Option<String>,
    /// Link with which a guest can open the ticket on another device.
    guest_link: Option<String>,
}

/// The page on which the recipient accepts a transfer.
#[derive(Template)]
#[template(path = "transfers/ticket_offer.html")]
struct AcceptTransferPage {
    frame: PageLayout,
    here: String,
    shown: TicketDetails,
    problem: Option<ProblemView>,
    /// Whether the rules allow the transfer at present. If not, `problem` gives the reason.
    can_accept: bool,
    /// The account that would receive the ticket. `None` for guests.
    account: Option<RecipientAccount>,
    /// The name a guest entered, or else the recipient's name from the transfer.
    name: String,
    email: String,
    request: String,
}

/// The page for a link that is no longer valid.
#[derive(Template)]
#[template(path = "transfers/ticket_over.html")]
struct ExpiredLinkPage {
    frame: PageLayout,
}

struct RecipientAccount {
    name: String,
    email: String,
}

/// Ticket details shared by the ticket and acceptance pages.
struct TicketDetails {
    title: String,
    when: FormattedTime,
    /// Set if the performance was rescheduled after the purchase.
    moved: Option<String>,
    venue: String,
    street: String,
    map_link: String,
    /// Door opening time.
    doors: Option<String>,
    /// The seller's note for visitors.
    note: Option<String>,
    place: Vec<LabeledValue>,
    kind: String,
    /// Name of the sender.
    giver: String,
}

/// A ticket with its order and performance.
struct LoadedTicket {
    order: Order,
    index: u8,
    details: PerformanceDetails,
}

impl LoadedTicket {
    /// Returns `None` if the ticket does not exist.
    fn load(page_context: &PageContext, id: TicketId) -> Result<Option<Self>, Problem> {
        let selling = &page_context.app.selling;
        let Some(index) = id.index() else { return Ok(None) };
        let Some(stored) = selling.order_with_receipt(id.order())? else { return Ok(None) };
        let order = stored.order;
        if usize::from(index) >= order.tickets.len() {
            return Ok(None);
        }
        Ok(selling.performance_details_or_draft(order.performance).map(|details| Self {
            order,
            index,
            details,
        }))
    }

    fn caller_access(
        &self,
        page_context: &PageContext,
        credentials: &CallerCredentials,
    ) -> Option<TicketRole> {
        page_context.app.selling.ticket_role(&self.order, self.index, credentials)
    }

    fn ticket(&self) -> &Ticket {
        &self.order.tickets[usize::from(self.index)]
    }

    fn details(&self, page_context: &PageContext, hall: &HallMap) -> TicketDetails {
        let order = &self.order;
        let ticket = self.ticket();
        let details = &self.details;
        let texts = page_context.texts();
        let hall_name = distinct_hall_name(details);
        let venue = format_venue(details);
        let giver = match (&ticket.offered, &ticket.transferred) {
            (None, Some(transferred)) => &transferred.from,
            (Some(_), _) | (None, None) => order.holder(ticket),
        };
        let when = |at_ms| texts.format_time(at_ms, &details.zone, page_context.app.now_ms());
        let is_affected = order.whole_until_ms > 0 && ticket.status != TicketStatus::Cancelled;
        let moved_from_ms = details.performance.moved_from_ms.filter(|_from| is_affected);
        TicketDetails {
            title: title_with_formats(texts, details),
            when: format_start(
                texts,
                details.performance.schedule.starts_at_ms,
                &details.zone,
                page_context.app.now_ms(),
            ),
            moved: moved_from_ms.map(|from_ms| texts.with("moved-from", "before", when(from_ms).text)),
            venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
            street: details.venue.facts.address.clone(),
            map_link: directions_url(&details.venue.facts),
            doors: format_door_time(texts, details),
            note: page_context.app.selling.visitor_note(details.event.id),
            place: seat_details(texts, hall, ticket.place.place),
            kind: format_line_item(texts, hall, &details.performance.sale, &ticket.place).kind,
            giver: match giver.name.as_str() {
                "" => texts.t("somebody").into_owned(),
                name => name.to_owned(),
            },
        }
    }
}

/// Shows the ticket to its holder, or the accept form to the recipient of a pending transfer.
pub(crate) async fn show_ticket(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    Query(TicketPageQuery { key, notice }): Query<TicketPageQuery>,
) -> Result<Response, Problem> {
    let loaded = LoadedTicket::load(&page_context, id)?;
    let credentials = page_context.credentials();
    let role = loaded.as_ref().and_then(|loaded| loaded.caller_access(&page_context, &credentials));
    if !key.is_empty() {
        return move_token_to_cookie(&page_context, id, loaded.as_ref(), role, &key);
    }
    match (loaded, role) {
        (Some(loaded), Some(TicketRole::Holder)) if loaded.ticket().transferred.is_some() => {
            let mut page = build_ticket_page(&page_context, &loaded, None)?;
            page.has_new_code = confirms_cancellation(&notice, &loaded.order);
            let mut response = page_context.render(&page)?;
            let expiry_ms = loaded.details.performance.schedule.ticket_expiry_ms();
            let token = credentials.ticket_token.filter(|_token| page.guest_link.is_some());
            if let Some(cookie) =
                token.and_then(|token| remembered_tickets::remember(&page_context, id, token, expiry_ms))
            {
                response.headers_mut().append(header::SET_COOKIE, cookie);
            }
            Ok(response)
        }
        (Some(loaded), Some(TicketRole::Invited)) => page_context
            .render(&build_accept_page(&page_context, &loaded, None, AcceptTransferForm::default()).await?),
        // The buyer and the seller see the ticket on its booking page.
        (Some(_), Some(TicketRole::Holder | TicketRole::Of(_))) => {
            Ok(redirect_to(&format!("/bookings/{}", id.order())))
        }
        (_, None) if credentials.ticket_token.is_some() => show_expired_link(&page_context),
        // The ticket may belong to an account that is not signed in on this browser.
        (_, None) if credentials.account.is_none() => Err(Problem::new(kinds::UNAUTHENTICATED)),
        (_, None) => Err(Problem::not_found("ticket")),
        (None, Some(_)) => Err(Problem::not_found("ticket")),
    }
}

/// Moves the link's token to a cookie, so that it does not stay in the URL. An invalid or already used token
/// is ignored, so that it does not overwrite a valid cookie.
fn move_token_to_cookie(
    page_context: &PageContext,
    id: TicketId,
    loaded: Option<&LoadedTicket>,
    role: Option<TicketRole>,
    key: &str,
) -> Result<Response, Problem> {
    let ticket_token = guest_tokens::decode(key);
    let with_link = CallerCredentials { account: None, token: None, ticket_token };
    let is_good = loaded.is_some_and(|loaded| loaded.caller_access(page_context, &with_link).is_some());
    match ticket_token.filter(|_token| is_good) {
        Some(secret) => {
            let mut response = redirect_to(&format!("/tickets/{id}"));
            let cookie = page_context.ticket_cookie(id, secret);
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        None if role.is_some() => Ok(redirect_to(&format!("/tickets/{id}"))),
        None => show_expired_link(page_context),
    }
}

fn show_expired_link(page_context: &PageContext) -> Result<Response, Problem> {
    page_context.render_with_status(
        StatusCode::GONE,
        &ExpiredLinkPage { frame: page_context.layout(NavItem::Bookings) },
    )
}

fn build_ticket_page(
    page_context: &PageContext,
    loaded: &LoadedTicket,
    problem: Option<&Problem>,
) -> Result<TicketPage, Problem> {
    let LoadedTicket { order, index, details } = loaded;
    let selling = &page_context.app.selling;
    let ticket = loaded.ticket();
    let hall = selling.seat_map(&details.performance)?;
    let id = order.id.ticket(*index);
    let here = format!("/tickets/{id}");
    let guest = ticket.transferred.as_ref().filter(|transferred| transferred.holder.account.is_none());
    let code = selling.ticket_code(order, *index, &details.performance, &page_context.credentials());
    let texts = page_context.texts();
    let door = selling.door_status(order)?;
    let position = usize::from(*index);
    let restriction = match (door.is_blocked(order, position), door.is_blocked_by_staff) {
        (true, true) => Some(texts.t("ticket-blocked-by-staff")),
        (true, false) => Some(texts.t("ticket-blocked-by-dispute")),
        (false, _) => door.is_used(position).then(|| texts.t("ticket-was-used")),
    };
    Ok(TicketPage {
        frame: page_context.order_layout(order),
        id: id.to_string(),
        shown: loaded.details(page_context, &hall),
        status: ticket_status_badge(texts, order, position, &door),
        restriction,
        problem: problem.map(ProblemView::new),
        has_new_code: false,
        keep_until_ms: match code {
            Some(_) => details.performance.schedule.ticket_expiry_ms(),
            None => 0,
        },
        wallets: wallets::wallet_buttons(page_context),
        qr: code.map(|code| render_qr_svg(&code)),
        passing: TransferControls::new(
            page_context,
            &page_context.credentials(),
            order,
            (*index, ticket),
            &door,
            &here,
        ),
        allows_transfers: !selling.ticket_policy(order.event).forbids_transfers,
        attendee: RemoteRecords::none().attendees(selling, order)?.get(position).map(str::to_owned),
        guest_link: guest.map(|transferred| body::ticket_link(id, &guest_tokens::encode(transferred.secret))),
        here,
    })
}

/// Returns the status badge of the ticket at `index` for its holder.
pub(crate) fn ticket_status_badge(
    texts: Texts,
    order: &Order,
    index: usize,
    door: &DoorStatus,
) -> StatusBadge {
    let (key, name, kind) = match order.ticket_state(index) {
        _ if door.is_blocked(order, index) => ("blocked", "ticket-blocked", "bad"),
        TicketState::Cancelled => ("cancelled", "ticket-cancelled", "bad"),
        TicketState::Pending => ("pending", "order-awaiting-payment", "warn"),
        TicketState::Offered | TicketState::OfferedOnward => ("offered", "ticket-on-offer", "warn"),
        TicketState::Own | TicketState::Transferred => ("valid", "ticket-valid", "good"),
    };
    StatusBadge { key, name: texts.t(name), kind }
}

async fn build_accept_page(
    page_context: &PageContext,
    loaded: &LoadedTicket,
    problem: Option<&Problem>,
    wrote: AcceptTransferForm,
) -> Result<AcceptTransferPage, Problem> {
    let hall = page_context.app.selling.seat_map(&loaded.details.performance)?;
    let account = match page_context.caller.caller().account_id() {
        // This may query another node, because the account and the ticket can be stored on different ones.
        Some(account) => Some(page_context.app.selling.default_buyer(account, None).await?),
        None => None,
    };
    let to = loaded.ticket().offered.as_ref().map_or("", |to| &to.name);
    // A ticket without a valid code cannot have been used since it was offered.
    let permitted = loaded.order.permits(Action::Transfer, Party::Holder, usize::from(loaded.index), false);
    let prohibited = permitted.err().map(Problem::from);
    Ok(AcceptTransferPage {
        frame: page_context.order_layout(&loaded.order),
        here: format!("/tickets/{}", loaded.order.id.ticket(loaded.index)),
        shown: loaded.details(page_context, &hall),
        problem: prohibited.as_ref().or(problem).map(ProblemView::new),
        can_accept: prohibited.is_none(),
        account: account.map(|known| RecipientAccount { name: known.name, email: known.email }),
        name: if wrote.name.is_empty() { to.to_owned() } else { wrote.name },
        email: wrote.email,
        request: random_token(),
    })
}

/// Form that accepts a transfer. Only guests enter a name and e-mail address.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct AcceptTransferForm {
    #[serde(default)]
    email: String,
    #[serde(default)]
    name: String,
}

/// Accepts a transfer and redirects to the ticket.
pub(crate) async fn accept_transfer(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    posted: PostedForm<AcceptTransferForm>,
) -> Result<Response, Problem> {
    let account = page_context.caller.caller().account_id();
    let secret = posted.derive_token();
    let holder = Contact::from_page(&posted.form.email, &posted.form.name);
    match use_cases::accept_transfer(&page_context.context(), posted.idempotency_key(), secret, id, holder)
        .await
    {
        Ok(()) => {
            let mut response = redirect_to(&format!("/tickets/{id}"));
            let cookie = page_context.ticket_cookie(id, secret).filter(|_cookie| account.is_none());
            response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            Ok(response)
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => match LoadedTicket::load(&page_context, id)? {
            Some(loaded)
                if loaded.caller_access(&page_context, &page_context.credentials())
                    == Some(TicketRole::Invited) =>
            {
                let page = build_accept_page(&page_context, &loaded, Some(&problem), posted.form).await?;
                page_context.render_with_status(problem.status(), &page)
            }
            Some(_) | None => show_expired_link(&page_context),
        },
    }
}

/// Transfers a received ticket to another person.
pub(crate) async fn start_transfer(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    posted: PostedForm<TransferForm>,
) -> Result<Response, Problem> {
    let offered = buyer_transfer::offer_ticket(&page_context, id, posted).await;
    redirect_or_show_error(&page_context, id, offered, "")
}

/// Cancels a pending transfer.
pub(crate) async fn cancel_transfer(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let canceled = use_cases::cancel_transfer(&page_context.context(), posted.idempotency_key(), id).await;
    redirect_or_show_error(&page_context, id, canceled, &format!("?notice={CANCELED_NOTICE}"))
}

/// Redirects to the ticket page, or shows it with the error.
fn redirect_or_show_error(
    page_context: &PageContext,
    id: TicketId,
    done: Result<(), Problem>,
    query: &str,
) -> Result<Response, Problem> {
    let Err(problem) = done else { return Ok(redirect_to(&format!("/tickets/{id}{query}"))) };
    page_context.reject(problem, |problem| match LoadedTicket::load(page_context, id)? {
        Some(loaded)
            if loaded.caller_access(page_context, &page_context.credentials())
                == Some(TicketRole::Holder) =>
        {
            build_ticket_page(page_context, &loaded, Some(&problem))
        }
        // Once the recipient has accepted, the sender no longer has access to the ticket.
        Some(_) | None => Err(problem),
    })
}

/// Serves the ticket as PDF.
pub(crate) async fn download_pdf(
    page_context: PageContext,
    Id(id): Id<TicketId>,
    Query(query): Query<PaperSizeQuery>,
) -> Result<Response, Problem> {
    let credentials = page_context.credentials();
    let (order, index, _role) = access::load_authorized_ticket(&page_context.app, id, &credentials)?;
    pdf::tickets_pdf_response(
        &page_context.app,
        &order,
        Some(index),
        &credentials,
        &query.with_local_paper(),
        page_context.texts(),
    )
    .await
}

/// Serves the ticket's calendar entry to its holder.
pub(crate) async fn download_calendar_entry(
    page_context: PageContext,
    front: CanonicalUrl,
    Id(id): Id<TicketId>,
) -> Result<Response, Problem> {
    let (order, index, role) =
        access::load_authorized_ticket(&page_context.app, id, &page_context.credentials())?;
    if role != TicketRole::Holder {
        return Err(Problem::not_found("ticket"));
    }
    let ticket = (usize::from(index), &order.tickets[usize::from(index)]);
    let valid = Some(ticket).filter(|(_index, ticket)| ticket.status == TicketStatus::Valid);
    let named = (id.to_string(), format!("{}/tickets/{id}", front.0));
    downloads::calendar_response(&page_context.app, &order, valid, named, &front)
}
