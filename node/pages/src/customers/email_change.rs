//! `/organizer/customers/{id}/email`: staff enter a customer's new e-mail address, and choose the orders that get it.

use std::collections::BTreeSet;

use askama::Template;
use axum::response::Response;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::{Order, OrderId};
use marquee_services::customers::actions::{CustomerEdit, NewEmail};
use marquee_services::customers::contacts::CustomerProfile;
use marquee_services::customers::{actions, contacts};
use marquee_services::problem::Problem;
use marquee_state::organizations::Permission;
use marquee_views::customers::bodies::CustomerReference;

use super::customer::{action_path, customer_path, customer_trail};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const EMAIL_CHARS_MAX: usize = 254;

#[derive(Template)]
#[template(path = "customers/staff/customer_email.html")]
struct EmailPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    choices: Vec<PurchaseChoice>,
    /// Whether the customer has more purchases than one request can change.
    exceeds_limit: bool,
    has_renewals: bool,
    has_account_orders: bool,
}

struct PurchaseChoice {
    /// One order of the purchase and of each date that was added to it, with commas between them.
    orders: String,
    purchase: PurchaseRow,
    is_chosen: bool,
}

pub(crate) async fn show_email_form(
    organizer: OrganizerContext,
    path: CustomerReference,
) -> Result<Response, Problem> {
    let page = build_page(&organizer, path.record, None).await?;
    organizer.render(&page)
}

/// Requests a confirmation, or with the field `cancel` deletes the pending e-mail address.
pub(crate) async fn submit_email(
    organizer: OrganizerContext,
    path: CustomerReference,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut edit = CustomerEdit::default();
    let mut form_state = FormState::from_submission(&posted);
    let email = posted.form.get("email");
    if posted.form.contains("cancel") {
        edit.cancels_email = true;
    } else if email.is_empty() {
        form_state.errors.add("email", "is required");
    } else {
        let orders = chosen_orders(&posted.form);
        edit.email = Some(NewEmail::new(email, Some(orders), posted.derive_secret()));
    }
    if form_state.errors.is_empty() {
        let context = organizer.context();
        let result = actions::edit_customer(&context, posted.idempotency_key(), path.record, edit).await;
        if form_state.record_result(result, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&customer_path(path.record)));
        }
    }
    let page = build_page(&organizer, path.record, Some(&form_state)).await?;
    organizer.show_rejected_form(&form_state, &page)
}

async fn build_page(
    organizer: &OrganizerContext,
    record: CustomerRecord,
    rejected: Option<&FormState>,
) -> Result<EmailPage, Problem> {
    let localizer = &organizer.localizer;
    let customer = contacts::load_customer(&organizer.context(), record, Permission::EditOrders).await?;
    let (default, omitted) = customer.default_email_orders();
    let initial = initial_state(&customer, &default, localizer.now_ms());
    let form_state = rejected.unwrap_or(&initial);
    let chosen = chosen_orders(&form_state.fields);
    let orders: Vec<Order> = customer.changeable_orders().cloned().collect();
    let rows = PurchaseRow::list(organizer, &orders, &mut customer.gaps.clone()).await?;
    let mut choices = Vec::new();
    for purchase in rows {
        let mut seen = BTreeSet::new();
        let listed = purchase.orders.iter().filter(|listed| orders.iter().any(|order| order.id == listed.id));
        let firsts = listed.filter(|order| seen.insert(order.purchase_id()));
        let ids: Vec<String> = firsts.map(|order| order.id.to_string()).collect();
        let is_chosen = purchase.orders.iter().any(|order| chosen.contains(&order.id));
        choices.push(PurchaseChoice { orders: ids.join(","), purchase, is_chosen });
    }
    let field = Field::with_kind("email", "email", localizer.t("customer-email-new"))
        .required()
        .full_width()
        .with_max_chars(EMAIL_CHARS_MAX)
        .with_hint(localizer.t("customer-email-hint"));
    let groups = vec![FieldGroup::new(String::new(), vec![field])];
    Ok(EmailPage {
        frame: organizer.layout(NavItem::Organize),
        trail: customer_trail(localizer, &customer),
        heading: localizer.t(if customer.email.is_empty() {
            "customer-email-add"
        } else {
            "customer-email-change"
        }),
        problem: form_state.problem_view(),
        form: FormView::new(localizer, action_path(record, "email"), groups, form_state)
            .with_cancel_link(customer_path(record)),
        choices,
        exceeds_limit: omitted > 0,
        has_renewals: !customer.records.renewals.is_empty(),
        has_account_orders: customer.own_orders().any(|order| order.buyer.account.is_some()),
    })
}

fn chosen_orders(fields: &FormValues) -> Vec<OrderId> {
    let values = fields.get_all("bookings");
    values.iter().flat_map(|ids| ids.split(',')).filter_map(|id| id.parse().ok()).collect()
}

fn initial_state(customer: &CustomerProfile, chosen: &[OrderId], now_ms: u64) -> FormState {
    let orders = chosen.iter().map(|id| ("bookings", id.to_string()));
    let pending = customer.pending_email(now_ms).map(|pending| ("email", pending.request.email.clone()));
    FormState::from_fields(FormValues::from_pairs(orders.chain(pending)))
}
