//! One customer's page: contact details, balances, subscriptions and purchases.
//!
//! The page is addressed by one of their orders or renewals, which keeps e-mail addresses out of URLs and logs.

use std::collections::BTreeMap;

use askama::Template;
use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::response::Response;
use marquee_cluster::queries::customers::{CustomerOrders, CustomerOrdersQuery};
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Id, Pagination, encode_cursor};
use marquee_http::selling::pass_wording::pass_key;
use marquee_http::selling::purchase_details::PurchaseDetails;
use marquee_http::{App, Problem};
use marquee_ledger::contact::{ContactDetails, MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS};
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::money::PostingAccount;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::office::read_ledger;
use marquee_services::selling::contacts::{self, CustomerProfile};
use marquee_services::selling::use_cases::{self, ActingAs};
use marquee_state::levels;
use marquee_state::organizations::Permission;
use marquee_texts::FormattedTime;

use super::customers::{CustomerRow, last_zone};
use super::purchase_rows::PurchaseRow;
use crate::organizer::access::OrganizerContext;
use crate::organizer::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::organizer::forms::form_state::FormState;
use crate::organizer::localizer::Localizer;
use crate::organizer::view_models::Breadcrumb;
use crate::selling::packages::renewal::status_name;
use crate::web::error_pages::ProblemView;
use crate::web::formatting::url_encode;
use crate::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

const PAGE_SIZE: usize = 50;
const FIELD_NAMES: [&str; 3] = ["phone", "address", "note"];

#[derive(Template)]
#[template(path = "organizer/customer.html")]
struct CustomerPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    name: String,
    email: String,
    contact: ContactDetails,
    /// `None` if the caller may not correct the details.
    form: Option<FormView>,
    problem: Option<ProblemView>,
    /// The totals and the consent, which only a buyer with an e-mail address has.
    totals: Option<CustomerRow>,
    /// Time at which the consent was last given or withdrawn.
    consent_at: Option<FormattedTime>,
    withdraw_href: Option<String>,
    /// The label and the sum of each kind of open balance, per currency.
    balances: Vec<(String, String)>,
    /// The purchases that have these balances.
    unsettled: Vec<(OrderId, String)>,
    subscriptions: Vec<PurchaseRow>,
    subscriptions_key: &'static str,
    /// The link, the package's name and the state of each renewal that was not completed.
    renewals: Vec<(String, String, &'static str)>,
    purchases: Vec<HistoryRow>,
    next_href: Option<String>,
    gaps: Gaps,
}

struct HistoryRow {
    purchase: PurchaseRow,
    tickets: usize,
    attended: usize,
    /// The total before refunds.
    total: String,
    refunded: String,
}

/// The order or renewal in the URL, and the page's path.
pub(in crate::organizer) struct CustomerPath(CustomerRecord, String);

impl FromRequestParts<App> for CustomerPath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let record = match Path::<(String, String)>::from_request_parts(parts, app).await {
            Ok(Path((package, renewal))) => match (package.parse(), renewal.parse()) {
                (Ok(package), Ok(renewal)) => CustomerRecord::Renewal(package, renewal),
                _malformed => return Err(Problem::not_found("renewal")),
            },
            Err(_one_parameter) => {
                CustomerRecord::Order(Id::<OrderId>::from_request_parts(parts, app).await?.0)
            }
        };
        Ok(Self(record, parts.uri.path().to_owned()))
    }
}

pub(in crate::organizer) async fn show_customer(
    organizer: OrganizerContext,
    path: CustomerPath,
    page: Pagination,
) -> Result<Response, Problem> {
    let page = build_page(&organizer, path, &page, None).await?;
    organizer.render(&page)
}

pub(in crate::organizer) async fn submit_contact(
    organizer: OrganizerContext,
    path: CustomerPath,
    page: Pagination,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let [phone, address, note] =
        FIELD_NAMES.map(|name| posted.form.contains(name).then(|| posted.form.get(name)));
    let result = match contacts::parse_contact(phone.as_deref(), address.as_deref(), note.as_deref()) {
        Ok(input) => contacts::correct_contact(&context, path.0, input).await,
        Err(invalid) => Err(invalid),
    };
    let mut form_state = FormState::from_submission(&posted);
    if form_state.record_result(result, first_pointer_segment)?.is_some() {
        return Ok(redirect_to(&path.1));
    }
    let page = build_page(&organizer, path, &page, Some(&form_state)).await?;
    organizer.show_rejected_form(&form_state, &page)
}

/// Withdraws the marketing consent of an order's buyer, at their request.
pub(in crate::organizer) async fn withdraw_consent(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    use_cases::withdraw_consent(&page_context.context(), id, ActingAs::Seller).await?;
    Ok(redirect_to(&format!("/organizer/orders/{id}/customer")))
}

async fn build_page(
    organizer: &OrganizerContext,
    CustomerPath(record, path): CustomerPath,
    page: &Pagination,
    rejected: Option<&FormState>,
) -> Result<CustomerPage, Problem> {
    let OrganizerContext { page_context, localizer, .. } = organizer;
    let app = &page_context.app;
    let CustomerProfile { buyer, grant, records, mut gaps, .. } =
        contacts::load_customer(&page_context.context(), record, Permission::ViewOrders).await?;
    let (customer, purchases) = if buyer.email.is_empty() {
        (None, local_purchases(app, &records.orders)?)
    } else {
        let query =
            CustomerOrdersQuery::purchases(&buyer.email, page.decode_cursor()?, PAGE_SIZE).per_purchase();
        let (customer, purchases, missing) = app.selling.customer_page(&grant, &buyer.email, query).await;
        gaps.merge(missing);
        (Some(customer), purchases)
    };
    let rows = PurchaseRow::list(page_context, &purchases.orders, &mut gaps).await?;
    let mut subscriptions = PurchaseRow::list(page_context, &records.orders, &mut gaps).await?;
    let unsettled = subscriptions.iter().filter(|row| row.orders.iter().any(Order::has_open_balance));
    let unsettled = unsettled.map(|row| (row.id, format!("{} ({})", row.title, row.number))).collect();
    subscriptions.retain(|row| row.orders.iter().any(|order| order.kind().is_in_package()));
    let has_only_passes = records.renewals.is_empty()
        && subscriptions.iter().flat_map(|row| &row.details).all(PurchaseDetails::is_pass);

    let level = app.replica.feature_level();
    let can_edit = grant.has(Permission::EditOrders);
    let marketing = customer.as_ref().and_then(|customer| customer.marketing);
    // An incomplete result may lack the order that has the consent.
    let can_withdraw = (marketing.is_some_and(|choice| choice.is_granted) || !gaps.is_empty())
        && can_edit
        && level >= levels::ORGANIZATIONS;
    let last_purchase = customer.as_ref().and_then(|customer| customer.last_purchase);
    let order =
        if let CustomerRecord::Order(id) = record { Some(id) } else { last_purchase.map(|last| last.1) };
    let contact = records.contact();
    let stored = FormState::from_fields(FormValues::from_pairs(FIELD_NAMES.into_iter().zip(contact.texts())));
    let renewals = records.renewals.iter().map(|(name, renewal)| {
        let href =
            format!("/organizer/packages/{}/renewals?q={}", renewal.package, url_encode(&renewal.buyer.name));
        (href, name.clone(), status_name(renewal))
    });
    let totals = customer.filter(|_customer| order.is_some());
    Ok(CustomerPage {
        frame: page_context.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new("/organizer/customers", localizer.t("customers-title")),
        ],
        name: if buyer.name.is_empty() { buyer.email.clone() } else { buyer.name },
        email: buyer.email,
        form: (can_edit && level >= levels::WHOLE_PURCHASES)
            .then(|| contact_form(localizer, &path, rejected.unwrap_or(&stored))),
        problem: rejected.and_then(FormState::problem_view),
        contact,
        consent_at: marketing
            .and_then(|choice| choice.known_at_ms())
            .zip(totals.as_ref())
            .map(|(at_ms, customer)| localizer.format_time(at_ms, &last_zone(organizer, customer))),
        totals: totals.map(|customer| CustomerRow::new(organizer, &customer)),
        withdraw_href: order
            .filter(|_id| can_withdraw)
            .map(|id| format!("/organizer/orders/{id}/consent-withdrawal")),
        balances: open_balances(localizer, &records.orders),
        unsettled,
        subscriptions_key: pass_key("customers-subscriptions", has_only_passes),
        subscriptions,
        renewals: renewals.collect(),
        purchases: rows
            .into_iter()
            .map(|row| HistoryRow::new(localizer, &purchases.used_tickets, row))
            .collect(),
        next_href: purchases.next.and_then(encode_cursor).map(|cursor| format!("{path}?cursor={cursor}")),
        gaps,
    })
}

/// Lists orders that this replica has, with their used tickets.
fn local_purchases(app: &App, orders: &[Order]) -> Result<CustomerOrders, Problem> {
    let mut purchases = CustomerOrders::default();
    for order in orders {
        let used = read_ledger(&app.replica, |ledger| ledger.used_tickets(order))?;
        // An order has at most 200 tickets, so the position fits in a `u8`.
        purchases.used_tickets.extend(used.into_iter().map(|position| order.id.ticket(position as u8)));
        purchases.orders.push(order.clone());
    }
    Ok(purchases)
}

fn open_balances(localizer: &Localizer, orders: &[Order]) -> Vec<(String, String)> {
    let mut sums = BTreeMap::<_, i64>::new();
    for order in orders {
        *sums.entry(("purchase-unpaid", order.currency)).or_default() += order.open_amount();
        *sums.entry(("purchase-owed", order.currency)).or_default() -= order.balance(PostingAccount::Owed);
    }
    let open = sums.into_iter().filter(|(_kind, sum)| *sum > 0);
    open.map(|((key, currency), sum)| (localizer.t(key), localizer.format_money(sum, currency))).collect()
}

fn contact_form(localizer: &Localizer, path: &str, form_state: &FormState) -> FormView {
    let text_area = |name: &str, key: &str| Field::with_kind("textarea", name, localizer.t(key)).full_width();
    let fields = vec![
        Field::text("phone", localizer.t("contact-phone")).with_max_chars(MAX_PHONE_CHARS),
        text_area("address", "contact-address").with_max_chars(MAX_ADDRESS_CHARS),
        text_area("note", "contact-note")
            .with_max_chars(MAX_NOTE_CHARS)
            .with_hint(localizer.t("contact-note-hint")),
    ];
    FormView::new(localizer, path.to_owned(), vec![FieldGroup::new(String::new(), fields)], form_state)
}

impl HistoryRow {
    fn new(localizer: &Localizer, used_tickets: &[TicketId], purchase: PurchaseRow) -> Self {
        let orders = &purchase.orders;
        let money = |amount: fn(&Order) -> i64| {
            localizer.format_money(orders.iter().map(amount).sum(), orders[0].currency)
        };
        let is_own = |ticket: &&TicketId| orders.iter().any(|order| order.id == ticket.order());
        Self {
            tickets: orders.iter().flat_map(Order::valid_tickets).count(),
            attended: used_tickets.iter().filter(is_own).count(),
            total: money(|order| order.total - order.exchanged_amount()),
            refunded: money(Order::refunded_total),
            purchase,
        }
    }
}
