//! One customer's page: contact details, balances, subscriptions and purchases.
//!
//! The page is addressed by one of their orders or renewals, which keeps e-mail addresses out of URLs and logs.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use askama::Template;
use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::App;
use marquee_http::extract::{Id, Pagination, encode_cursor};
use marquee_ledger::customers::contact::{
    ContactDetails, MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS,
};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::is_same_text;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::customers::actions::{CustomerEdit, can_manage_customers, format_reference};
use marquee_services::customers::consent::EmailConsent;
use marquee_services::customers::contacts::CustomerProfile;
use marquee_services::customers::queries::customers::{Customer, CustomerCursor};
use marquee_services::customers::{actions, consent, contacts};
use marquee_services::problem::Problem;
use marquee_services::sales::input::NAME_CHARS_MAX;
use marquee_state::organizations::Permission;
use marquee_state::sales_index::views::customers::{CustomerSums, is_purchase};
use marquee_texts::FormattedTime;
use marquee_views::customers::bodies::CustomerReference;
use marquee_views::customers::export::export_response;
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::packages::pass_wording::pass_key;

use super::list::{CustomerRow, consent_badge, last_zone};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::{Badge, Breadcrumb};
use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::packages::renewal::status_name;
use crate::site::error_pages::ProblemView;
use crate::site::formatting::url_encode;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

const PAGE_SIZE: usize = 50;
const FIELD_NAMES: [&str; 3] = ["phone", "address", "note"];

#[derive(Template)]
#[template(path = "customers/staff/customer.html")]
struct CustomerPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    name: String,
    email: String,
    other_emails: Vec<String>,
    pending: Option<PendingRow>,
    /// The common start of the paths of the customer's actions.
    actions: String,
    can_change_email: bool,
    /// Whether the caller may download the customer.
    is_manager: bool,
    /// Whether the caller may also merge, move and erase.
    can_manage: bool,
    contact: ContactDetails,
    /// `None` if the caller may not correct the details.
    form: Option<FormView>,
    problem: Option<ProblemView>,
    /// `None` before the first purchase.
    totals: Option<CustomerRow>,
    consents: Vec<ConsentRow>,
    can_withdraw: bool,
    /// The label and the sum of each kind of open balance, per currency.
    balances: Vec<(String, String)>,
    /// The purchases that have these balances.
    unsettled: Vec<(OrderId, String)>,
    subscriptions: Vec<PurchaseRow>,
    subscriptions_key: &'static str,
    /// The renewals that were not completed.
    renewals: Vec<RenewalRow>,
    reservations: Vec<ReservationRow>,
    purchases: Vec<HistoryRow>,
    next_href: Option<String>,
    gaps: Gaps,
}

struct PendingRow {
    email: String,
    /// `None` if the caller may not edit orders.
    code: Option<String>,
    expires: FormattedTime,
}

struct ConsentRow {
    consent: EmailConsent,
    status: Badge,
    /// Time at which the consent was last given or withdrawn.
    at: Option<FormattedTime>,
}

struct RenewalRow {
    href: String,
    package: String,
    state: &'static str,
    move_href: String,
}

struct ReservationRow {
    title: String,
    starts: FormattedTime,
    /// The performance's page, if the caller may open it.
    href: Option<String>,
}

struct HistoryRow {
    purchase: PurchaseRow,
    /// Names the buyer if that is not the customer.
    buyer_note: Option<String>,
    move_href: String,
    tickets: usize,
    attended: usize,
    /// The total before refunds.
    total: String,
    refunded: String,
}

/// The order or renewal in the URL, and the page's path.
pub(crate) struct CustomerPath(CustomerRecord, String);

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

pub(crate) async fn show_customer(
    organizer: OrganizerContext,
    path: CustomerPath,
    page: Pagination,
) -> Result<Response, Problem> {
    let page = build_page(&organizer, path, &page, None).await?;
    organizer.render(&page)
}

pub(crate) async fn submit_contact(
    organizer: OrganizerContext,
    path: CustomerPath,
    page: Pagination,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let customer = contacts::load_customer(&context, path.0, Permission::ViewOrders).await?;
    let mut form_state = FormState::from_submission(&posted).merged_with(&stored_values(&customer));
    if !form_state.has_conflict() {
        let field = |name: &str| form_state.fields.contains(name).then(|| form_state.fields.get(name));
        let name = field("name");
        let [phone, address, note] = FIELD_NAMES.map(field);
        let result = match contacts::parse_contact(phone.as_deref(), address.as_deref(), note.as_deref()) {
            Ok(contact) => {
                let edit = CustomerEdit { name, contact, ..CustomerEdit::default() };
                actions::edit_customer(&context, None, path.0, edit).await
            }
            Err(invalid) => Err(invalid),
        };
        if form_state.record_result(result, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&path.1));
        }
    }
    let page = build_page(&organizer, path, &page, Some(&form_state)).await?;
    organizer.show_rejected_form(&form_state, &page)
}

pub(crate) async fn withdraw_consent(
    page_context: PageContext,
    path: CustomerReference,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    consent::withdraw_consents(&page_context.context(), path.record).await?;
    Ok(redirect_to(&format!("{}#consent-title", customer_path(path.record))))
}

pub(crate) async fn download_customer(
    organizer: OrganizerContext,
    path: CustomerReference,
) -> Result<Response, Problem> {
    export_response(&organizer.app, &organizer.context(), path.record).await
}

/// Returns the path of the page of a record's customer.
pub(crate) fn customer_path(record: CustomerRecord) -> String {
    if let CustomerRecord::Renewal(package, id) = record {
        format!("/organizer/packages/{package}/renewals/{id}/customer")
    } else {
        format!("/organizer/orders/{}/customer", format_reference(record))
    }
}

pub(crate) fn action_path(record: CustomerRecord, action: &str) -> String {
    format!("/organizer/customers/{}/{action}", format_reference(record))
}

pub(crate) fn display_name(customer: &CustomerProfile) -> String {
    if customer.name.is_empty() { customer.email.clone() } else { customer.name.clone() }
}

pub(crate) fn list_trail(localizer: &Localizer) -> Vec<Breadcrumb> {
    vec![
        Breadcrumb::dashboard(localizer),
        Breadcrumb::new("/organizer/customers", localizer.t("customers-title")),
    ]
}

/// Returns the breadcrumbs of a page below the customer's.
pub(crate) fn customer_trail(localizer: &Localizer, customer: &CustomerProfile) -> Vec<Breadcrumb> {
    let mut trail = list_trail(localizer);
    trail.push(Breadcrumb::new(customer_path(customer.record), display_name(customer)));
    trail
}

async fn build_page(
    organizer: &OrganizerContext,
    CustomerPath(record, path): CustomerPath,
    page: &Pagination,
    rejected: Option<&FormState>,
) -> Result<CustomerPage, Problem> {
    let OrganizerContext { page_context, localizer, .. } = organizer;
    let app = &page_context.app;
    let context = page_context.context();
    let mut customer = contacts::load_customer(&context, record, Permission::ViewOrders).await?;
    let consents = consent::read_consents(&context, &mut customer).await;
    let CustomerProfile { grant, records, .. } = &customer;
    let mut gaps = customer.gaps.clone();
    let (purchases, next) = purchase_page(&records.history.orders, page.decode_cursor()?);
    let rows = PurchaseRow::list(page_context, &purchases, &mut gaps).await?;
    let mut subscriptions = PurchaseRow::list(page_context, &records.orders, &mut gaps).await?;
    let unsettled = subscriptions.iter().filter(|row| row.orders.iter().any(Order::has_open_balance));
    let unsettled = unsettled.map(|row| (row.id, format!("{} ({})", row.title, row.number))).collect();
    subscriptions.retain(|row| row.orders.iter().any(|order| order.kind().is_in_package()));
    let has_only_passes = records.renewals.is_empty()
        && subscriptions.iter().flat_map(|row| &row.details).all(PurchaseDetails::is_pass);

    let can_edit = grant.has(Permission::EditOrders);
    let totals = sum_orders(&customer);
    // An incomplete result may lack the order that has the consent.
    let may_have_consent = consents.iter().any(|consent| consent.is_granted() || !gaps.is_empty());
    let zone = last_zone(organizer, &totals);
    let contact = records.contact();
    let stored = FormState::for_edit(stored_values(&customer));
    Ok(CustomerPage {
        frame: page_context.layout(NavItem::Organize),
        trail: list_trail(localizer),
        name: display_name(&customer),
        email: customer.email.clone(),
        other_emails: customer.other_emails(),
        pending: customer.pending_email(app.now_ms()).map(|pending| PendingRow {
            email: pending.request.email.clone(),
            code: can_edit.then(|| pending.request.code.clone()),
            expires: localizer.format_time(pending.expires_at_ms, &zone),
        }),
        actions: action_path(record, ""),
        can_change_email: can_edit && app.settings().cluster.mail.is_enabled(),
        is_manager: can_manage_customers(grant),
        can_manage: can_manage_customers(grant),
        form: can_edit.then(|| contact_form(localizer, &path, rejected.unwrap_or(&stored))),
        problem: rejected.and_then(FormState::problem_view),
        contact,
        totals: totals.last_purchase.map(|_last| CustomerRow::new(organizer, &totals)),
        consents: consents.into_iter().map(|consent| ConsentRow::new(localizer, consent, &zone)).collect(),
        can_withdraw: can_edit && may_have_consent,
        balances: open_balances(localizer, &records.orders),
        unsettled,
        subscriptions_key: pass_key("customers-subscriptions", has_only_passes),
        subscriptions,
        renewals: renewal_rows(&customer),
        reservations: reservation_rows(organizer, &customer),
        purchases: rows.into_iter().map(|row| HistoryRow::new(localizer, &customer, row)).collect(),
        next_href: next.and_then(encode_cursor).map(|cursor| format!("{path}?cursor={cursor}")),
        gaps,
    })
}

/// Returns the oldest order of each purchase behind `after`, newest first, and the cursor of the next page.
fn purchase_page(history: &[Order], after: Option<CustomerCursor>) -> (Vec<Order>, Option<CustomerCursor>) {
    let position = |order: &Order| (order.placed_at_ms, order.id);
    let purchases = history.iter().filter(|order| is_purchase(order, u64::MAX));
    // The history is sorted newest first, so an older order replaces a newer one.
    let oldest: BTreeMap<OrderId, &Order> = purchases.map(|order| (order.purchase_id(), order)).collect();
    let mut orders: Vec<&Order> = oldest.into_values().collect();
    orders.retain(|order| after.is_none_or(|after| position(order) < after));
    orders.sort_by_key(|order| Reverse(position(order)));
    let next = (orders.len() > PAGE_SIZE).then(|| position(orders[PAGE_SIZE - 1]));
    (orders.into_iter().take(PAGE_SIZE).cloned().collect(), next)
}

/// Sums the customer's own orders.
fn sum_orders(customer: &CustomerProfile) -> Customer {
    let mut totals = Customer::default();
    let last = customer.own_orders().find(|order| is_purchase(order, u64::MAX));
    totals.last_purchase = last.map(|order| (order.placed_at_ms, order.id));
    totals.last_performance = last.map(|order| order.performance);
    for sums in CustomerSums::of_orders(customer.own_orders()) {
        totals.orders += u32::try_from(sums.purchases - sums.exchanges).unwrap_or(0);
        totals.tickets += u32::try_from(sums.tickets).unwrap_or(0);
        totals.net_spend.push((sums.currency, sums.net_spend));
    }
    totals
}

fn renewal_rows(customer: &CustomerProfile) -> Vec<RenewalRow> {
    let rows = customer.records.renewals.iter().map(|(name, renewal)| RenewalRow {
        href: format!(
            "/organizer/packages/{}/renewals?q={}",
            renewal.package,
            url_encode(&renewal.buyer.name)
        ),
        package: name.clone(),
        state: status_name(renewal),
        move_href: action_path(CustomerRecord::Renewal(renewal.package, renewal.id), "move"),
    });
    rows.collect()
}

/// Returns the open reservations, earliest performance first.
fn reservation_rows(organizer: &OrganizerContext, customer: &CustomerProfile) -> Vec<ReservationRow> {
    let selling = &organizer.app.selling;
    let mut dates: Vec<_> =
        customer.reservations().filter_map(|(id, _hold)| selling.performance_details_or_draft(id)).collect();
    dates.sort_by_key(|details| details.performance.schedule.starts_at_ms);
    let can_open = customer.grant.has(Permission::ViewSales);
    let rows = dates.into_iter().map(|details| ReservationRow {
        title: details.event.facts.title.clone(),
        starts: organizer.localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone),
        href: can_open
            .then(|| format!("/organizer/performances/{}#reservations-title", details.performance.id)),
    });
    rows.collect()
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

fn stored_values(customer: &CustomerProfile) -> FormValues {
    let contact = customer.records.contact();
    let mut values = FormValues::from_pairs(FIELD_NAMES.into_iter().zip(contact.texts()));
    values.push("name", customer.name.as_str());
    values
}

fn contact_form(localizer: &Localizer, path: &str, form_state: &FormState) -> FormView {
    let text_area = |name: &str, key: &str| Field::with_kind("textarea", name, localizer.t(key)).full_width();
    let fields = vec![
        Field::text("name", localizer.t("name")).required().with_max_chars(NAME_CHARS_MAX),
        Field::text("phone", localizer.t("contact-phone")).with_max_chars(MAX_PHONE_CHARS),
        text_area("address", "contact-address").with_max_chars(MAX_ADDRESS_CHARS),
        text_area("note", "contact-note")
            .with_max_chars(MAX_NOTE_CHARS)
            .with_hint(localizer.t("contact-note-hint")),
    ];
    FormView::new(localizer, path.to_owned(), vec![FieldGroup::new(String::new(), fields)], form_state)
}

impl ConsentRow {
    fn new(localizer: &Localizer, consent: EmailConsent, zone: &TimeZone) -> Self {
        let at_ms = consent.choice.and_then(MarketingChoice::known_at_ms);
        Self {
            status: consent_badge(localizer, consent.choice),
            at: at_ms.map(|at_ms| localizer.format_time(at_ms, zone)),
            consent,
        }
    }
}

impl HistoryRow {
    fn new(localizer: &Localizer, customer: &CustomerProfile, purchase: PurchaseRow) -> Self {
        let order = purchase.order();
        let name = &order.buyer.name;
        let buyer_note = if customer.is_paid_by_other(order.id) {
            Some(localizer.with("customer-paid-by", "name", &purchase.link_text()))
        } else {
            (!name.is_empty() && !is_same_text(name, &customer.name))
                .then(|| localizer.with("customer-other-name", "name", name))
        };
        let orders = &purchase.orders;
        let money = |amount: fn(&Order) -> i64| {
            localizer.format_money(orders.iter().map(amount).sum(), orders[0].currency)
        };
        let is_own = |ticket: &&TicketId| orders.iter().any(|order| order.id == ticket.order());
        Self {
            tickets: orders.iter().flat_map(Order::valid_tickets).count(),
            buyer_note,
            move_href: action_path(CustomerRecord::Order(order.id), "move"),
            attended: customer.records.history.used_tickets.iter().filter(is_own).count(),
            total: money(|order| order.total - order.exchanged_amount()),
            refunded: money(Order::refunded_total),
            purchase,
        }
    }
}
