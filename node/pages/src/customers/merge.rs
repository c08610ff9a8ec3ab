//! `/organizer/customers/{id}/merge` and `/move`: staff search for the other customer, compare the two, and confirm.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::Query;
use marquee_http::routes;
use marquee_ledger::BookingNumber;
use marquee_ledger::customers::CustomerField;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_services::box_office::customer_picks::format_pick;
use marquee_services::customers::actions;
use marquee_services::customers::actions::MERGE_FIELDS;
use marquee_services::customers::contacts::CustomerProfile;
use marquee_services::customers::queries::customer_lookup::CustomerMatch;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::{CustomerReference, truncate_search};
use serde::Deserialize;

use super::customer::{action_path, customer_path, customer_trail, display_name};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token, redirect_to};

/// The labels of [`MERGE_FIELDS`].
const FIELD_LABELS: [&str; 5] = ["name", "email", "contact-phone", "contact-address", "contact-note"];

#[derive(Template)]
#[template(path = "customers/staff/customer_merge.html")]
struct MergePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    problem: Option<ProblemView>,
    gaps: Gaps,
    is_move: bool,
    here: String,
    back: String,
    request: String,
    words: String,
    /// `None` before a search.
    matches: Option<Vec<MatchRow>>,
    /// The name of the record's buyer, if they can become a customer of their own.
    separable: Option<String>,
    other: Option<OtherCustomer>,
}

pub(super) struct MatchRow {
    reference: String,
    pub(crate) name: String,
    /// The e-mail address, phone number and postal address, which tell namesakes apart.
    pub(crate) details: String,
}

struct OtherCustomer {
    reference: String,
    name: String,
    email: String,
    /// The fields that either customer has.
    fields: Vec<MergeField>,
    /// Whether the joined notes would exceed their limit.
    is_too_long: bool,
}

struct MergeField {
    name: &'static str,
    label: String,
    own: String,
    /// The other customer's value, if staff must choose.
    alternative: Option<String>,
}

#[derive(Default, Deserialize)]
pub(crate) struct MergeQuery {
    #[serde(default)]
    q: String,
    /// The chosen search result.
    #[serde(default)]
    customer: String,
}

/// Serves both pages.
pub(crate) async fn show_merge(
    organizer: OrganizerContext,
    path: CustomerReference,
    Query(query): Query<MergeQuery>,
) -> Result<Response, Problem> {
    let is_move = organizer.is_route(&routes::ORGANIZER_CUSTOMER_MOVE);
    render(&organizer, path.record, is_move, query, None).await
}

pub(crate) async fn submit_merge(
    organizer: OrganizerContext,
    path: CustomerReference,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let taken = MERGE_FIELDS.into_iter().filter(|(name, _field)| posted.form.get(name) == "other");
    let takes: Vec<_> = taken.map(|(_name, field)| field).collect();
    let other = posted.form.get("customer");
    let context = organizer.context();
    match actions::merge_customers(&context, posted.idempotency_key(), path.record, &other, &takes).await {
        Ok(()) => Ok(redirect_to(&customer_path(path.record))),
        Err(problem) => render(&organizer, path.record, false, MergeQuery::default(), Some(problem)).await,
    }
}

pub(crate) async fn submit_move(
    organizer: OrganizerContext,
    path: CustomerReference,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let other = posted.form.get_non_empty("customer");
    let context = organizer.context();
    match actions::move_record(&context, posted.idempotency_key(), path.record, other.as_deref()).await {
        Ok(()) => Ok(redirect_to(&customer_path(path.record))),
        Err(problem) => render(&organizer, path.record, true, MergeQuery::default(), Some(problem)).await,
    }
}

async fn render(
    organizer: &OrganizerContext,
    record: CustomerRecord,
    is_move: bool,
    query: MergeQuery,
    problem: Option<Problem>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let customer = actions::load_managed_customer(&context, record).await?;
    let mut page = MergePage::new(organizer, &customer, is_move);
    page.words = truncate_search(query.q.trim());
    let mut problem = problem;
    if !query.customer.is_empty() {
        match actions::load_other_customer(&context, &customer, &query.customer).await {
            Ok(other) => page.other = Some(OtherCustomer::new(organizer, &customer, &other, query.customer)),
            Err(refusal) => problem = Some(refusal),
        }
    } else if !page.words.is_empty() {
        let (matches, gaps) =
            actions::find_other_customers(&context, &customer, page.words.clone(), is_move).await;
        page.matches = Some(matches.iter().map(MatchRow::new).collect());
        page.gaps = gaps;
    }
    let Some(problem) = problem else { return organizer.render(&page) };
    organizer.reject(problem, |problem| Ok(MergePage { problem: Some(ProblemView::new(&problem)), ..page }))
}

impl MatchRow {
    pub(crate) fn new(found: &CustomerMatch) -> Self {
        let address = found.contact.address.text.replace('\n', ", ");
        let mut details = vec![found.email.as_str(), found.contact.phone.text.as_str(), address.as_str()];
        details.retain(|text| !text.is_empty());
        Self {
            reference: format_pick(found.customer),
            details: details.join(" · "),
            name: if found.name.is_empty() { found.email.clone() } else { found.name.clone() },
        }
    }
}

impl MergePage {
    fn new(organizer: &OrganizerContext, customer: &CustomerProfile, is_move: bool) -> Self {
        let localizer = &organizer.localizer;
        let name = display_name(customer);
        let lead = match customer.record.order() {
            _ if !is_move => localizer.with("customer-merge-lead", "name", &name),
            Some(id) => {
                let number = BookingNumber::from(id).to_string();
                localizer.with2("customer-move-lead", "number", &number, "name", &name)
            }
            None => localizer.with("customer-move-lead-renewal", "name", &name),
        };
        Self {
            frame: organizer.layout(NavItem::Organize),
            trail: customer_trail(localizer, customer),
            heading: localizer.t(if is_move { "customer-move" } else { "customer-merge" }),
            lead,
            problem: None,
            gaps: Gaps::default(),
            is_move,
            here: action_path(customer.record, if is_move { "move" } else { "merge" }),
            back: customer_path(customer.record),
            request: random_token(),
            words: String::new(),
            matches: None,
            separable: (is_move && customer.can_separate()).then(|| customer.buyer.name.clone()),
            other: None,
        }
    }
}

impl OtherCustomer {
    fn new(
        organizer: &OrganizerContext,
        customer: &CustomerProfile,
        other: &CustomerProfile,
        reference: String,
    ) -> Self {
        let merged = actions::merged_values(customer, other, &[]);
        let values = merged.clone().unwrap_or_default().into_iter().zip(other.field_values());
        let mut fields = Vec::new();
        for (((name, field), label), (own, theirs)) in MERGE_FIELDS.into_iter().zip(FIELD_LABELS).zip(values)
        {
            let is_joined = matches!(field, CustomerField::Phone | CustomerField::Note);
            let alternative = (!is_joined && !theirs.is_empty() && own != theirs).then_some(theirs);
            if !own.is_empty() {
                fields.push(MergeField { name, label: organizer.localizer.t(label), own, alternative });
            }
        }
        Self {
            reference,
            name: display_name(other),
            email: other.email.clone(),
            fields,
            is_too_long: merged.is_none(),
        }
    }
}
