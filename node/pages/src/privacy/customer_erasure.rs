//! `/organizer/customers/{id}/erasure`: staff review the records of a customer, then erase them.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::is_same_text;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_services::box_office::customer_picks::format_pick;
use marquee_services::customers::actions;
use marquee_services::customers::actions::{ErasureReview, SharedRecords, format_reference};
use marquee_services::problem::{Problem, kinds};
use marquee_views::customers::bodies::CustomerReference;

use super::guest_data::{RecordCount, count_records};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::view_models::Breadcrumb;
use crate::customers::customer::{action_path, customer_path, customer_trail, display_name, list_trail};
use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token};

#[derive(Template)]
#[template(path = "privacy/staff/customer_erasure.html")]
struct ErasurePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    /// `None` after the erasure.
    review: Option<Review>,
    /// The data that stays. `None` if the form was submitted again after the erasure.
    remaining: Option<Remaining>,
}

struct Remaining {
    /// Each name whose bookings stay, and the reference for a merge, which a reservation lacks.
    other_names: Vec<(String, String)>,
    /// The name and the reference of each other customer who may be the same person.
    duplicates: Vec<(String, String)>,
    shared: SharedRecords,
    has_other_payers: bool,
    retained: RetainedData,
    is_limited: bool,
}

struct Review {
    name: String,
    emails: Vec<String>,
    contact: ContactDetails,
    records: Vec<RecordRow>,
    counts: Vec<RecordCount>,
    upcoming_tickets: usize,
    reserved_seats: usize,
    here: String,
    merge_href: String,
    back: String,
    version: String,
    request: String,
}

struct RecordRow {
    title: String,
    /// The record's other name, if any, and the effect of the erasure.
    notes: Vec<String>,
    /// Offered for a record under another name, which may be a relative's.
    move_href: Option<String>,
}

pub(crate) async fn review_erasure(
    organizer: OrganizerContext,
    path: CustomerReference,
) -> Result<Response, Problem> {
    let page = build_page(&organizer, path.record).await?;
    organizer.render(&page)
}

pub(crate) async fn erase_customer(
    organizer: OrganizerContext,
    path: CustomerReference,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let version = posted.form.get_non_empty("version");
    let context = organizer.context();
    match actions::erase_customer(&context, posted.idempotency_key(), path.record, version.as_deref()).await {
        Ok(erased) => organizer.render(&ErasurePage {
            frame: organizer.layout(NavItem::Organize),
            trail: list_trail(&organizer.localizer),
            heading: organizer.localizer.t("customer-erased"),
            problem: None,
            review: None,
            remaining: erased.as_ref().map(Remaining::new),
        }),
        Err(problem) if problem.code() == kinds::PRECONDITION_FAILED.code => {
            let page = build_page(&organizer, path.record).await?;
            organizer.reject(problem, |problem| {
                Ok(ErasurePage { problem: Some(ProblemView::new(&problem)), ..page })
            })
        }
        Err(problem) => Err(problem),
    }
}

async fn build_page(organizer: &OrganizerContext, record: CustomerRecord) -> Result<ErasurePage, Problem> {
    let review = actions::review_erasure(&organizer.context(), record).await?;
    let customer = &review.customer;
    let mut gaps = Gaps::default();
    let purchases = PurchaseRow::list(organizer, &customer.records.history.orders, &mut gaps).await?;
    if !gaps.is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    let renewals = customer.records.renewals.iter();
    let emails = [customer.email.clone()].into_iter().chain(customer.other_emails());
    Ok(ErasurePage {
        frame: organizer.layout(NavItem::Organize),
        trail: customer_trail(&organizer.localizer, customer),
        heading: organizer.localizer.t("customer-erase"),
        problem: None,
        review: Some(Review {
            name: display_name(customer),
            emails: emails.filter(|email| !email.is_empty()).collect(),
            contact: customer.records.contact(),
            records: record_rows(organizer, &review, &purchases),
            counts: count_records(&review.data),
            merge_href: action_path(record, "merge"),
            upcoming_tickets: customer.own_orders().filter_map(|order| review.upcoming.get(&order.id)).sum(),
            reserved_seats: renewals.map(|(_name, renewal)| ErasureReview::reserved_seats(renewal)).sum(),
            here: action_path(record, "erasure"),
            back: customer_path(record),
            version: review.version.clone(),
            request: random_token(),
        }),
        remaining: Some(Remaining::new(&review)),
    })
}

impl Remaining {
    fn new(review: &ErasureReview) -> Self {
        let customer = &review.customer;
        let duplicates = review.duplicates.iter();
        Self {
            other_names: customer
                .other_names()
                .map(|(record, name)| (name.clone(), format_reference(*record)))
                .collect(),
            duplicates: duplicates.map(|found| (found.name.clone(), format_pick(found.customer))).collect(),
            shared: review.shared.clone(),
            has_other_payers: !customer.records.paid_by_others.is_empty(),
            retained: review.retained,
            is_limited: customer.is_limited_to_venues(),
        }
    }
}

fn record_rows(
    organizer: &OrganizerContext,
    review: &ErasureReview,
    purchases: &[PurchaseRow],
) -> Vec<RecordRow> {
    let localizer = &organizer.localizer;
    let customer = &review.customer;
    let named_row = |title: String, record: CustomerRecord, name: &str| {
        let differs = !name.is_empty() && !is_same_text(name, &customer.name);
        RecordRow {
            title,
            notes: Vec::from_iter(differs.then(|| localizer.with("customer-other-name", "name", name))),
            move_href: differs.then(|| action_path(record, "move")),
        }
    };
    let mut rows = Vec::new();
    for (package, renewal) in &customer.records.renewals {
        let mut row = named_row(
            package.clone(),
            CustomerRecord::Renewal(renewal.package, renewal.id),
            &renewal.buyer.name,
        );
        row.notes.push(localizer.t("customer-erase-renewal"));
        rows.push(row);
    }
    for (performance, _id) in customer.reservations() {
        let details = organizer.app.selling.performance_details_or_draft(performance);
        let title = details.map(|details| details.event.facts.title.clone()).unwrap_or_default();
        rows.push(RecordRow {
            title,
            notes: vec![localizer.t("customer-erase-reservation")],
            move_href: None,
        });
    }
    for purchase in purchases {
        let order = purchase.order();
        let title = format!("{} ({})", purchase.title, purchase.number);
        if customer.is_paid_by_other(order.id) {
            let notes = vec![localizer.with("customer-erase-other-payer", "name", &purchase.link_text())];
            rows.push(RecordRow { title, notes, move_href: None });
            continue;
        }
        let mut row = named_row(title, CustomerRecord::Order(order.id), &order.buyer.name);
        row.notes.extend(purchase.date.as_ref().map(|date| date.text.clone()));
        let upcoming: usize = purchase.orders.iter().filter_map(|order| review.upcoming.get(&order.id)).sum();
        row.notes.extend((upcoming > 0).then(|| localizer.count("customer-upcoming", upcoming as u64)));
        rows.push(row);
    }
    rows
}
