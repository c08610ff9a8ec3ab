//! The form that edits one promo code's limits, dates and fees.

use askama::Template;
use axum::response::Response;
use marquee_formats::forms::amount::format_for_input;
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_ledger::EventId;
use marquee_ledger::pricing::promo_codes::PromoCode;
use marquee_services::pricing::promo_management;
use marquee_services::pricing::promo_management::PromoCodePatch;
use marquee_services::problem::Problem;

use super::{EventChoices, form_groups, page_path, parse_form};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::formatting::url_encode;
use crate::site::page_context::{NavItem, PageLayout, redirect_to};

#[derive(Template)]
#[template(path = "pricing/promo_code.html")]
struct EditPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    title: String,
    problem: Option<ProblemView>,
    form: FormView,
}

/// Shows the form. `venue` is the id of the code's venue, or empty.
pub(super) async fn show(
    organizer: &OrganizerContext,
    event: EventId,
    text: &str,
    venue: &str,
) -> Result<Response, Problem> {
    let code = load(organizer, event, text, venue).await?;
    let choices = EventChoices::new(organizer, event);
    let form_state = FormState::for_edit(current_fields(&code, &choices));
    organizer.render(&build_page(organizer, event, &code, &choices, &form_state)?)
}

/// Saves the fields that differ from the stored code, so that an untouched time keeps its seconds and its offset.
pub(super) async fn submit(
    organizer: &OrganizerContext,
    event: EventId,
    mut form_state: FormState,
) -> Result<Response, Problem> {
    let code =
        load(organizer, event, &form_state.fields.get("code"), &form_state.fields.get("venue")).await?;
    let choices = EventChoices::new(organizer, event);
    let current = current_fields(&code, &choices);
    form_state = form_state.merged_with(&current);
    let form = parse_form(&mut form_state);
    if !form_state.has_conflict() && form_state.errors.is_empty() {
        let is_changed =
            |name: &str| form_state.fields.contains(name) && form_state.fields.get(name) != current.get(name);
        let mut patch = PromoCodePatch {
            max_uses: is_changed("max_uses").then_some(form.max_uses),
            budget: is_changed("budget").then_some(form.budget),
            valid_from: is_changed("valid_from").then_some(form.valid_from),
            valid_until: is_changed("valid_until").then_some(form.valid_until),
            presale_from: is_changed("presale_from").then_some(form.presale_from),
            ..PromoCodePatch::default()
        };
        patch.currency = form.currency;
        patch.venue_id = form.venue_id;
        patch.fees = form.fees;
        let context = organizer.context();
        let saved =
            promo_management::edit_code(&context, event, (code.code.as_str(), code.venue), patch).await;
        if form_state.record_result(saved, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&format!("{}?q={}", page_path(event), url_encode(&code.code))));
        }
    }
    organizer.show_rejected_form(&form_state, &build_page(organizer, event, &code, &choices, &form_state)?)
}

async fn load(
    organizer: &OrganizerContext,
    event: EventId,
    text: &str,
    venue: &str,
) -> Result<PromoCode, Problem> {
    let context = organizer.context();
    let venue = venue.parse().ok();
    promo_management::find_code(&context, event, (text, venue)).await
}

/// Returns the values of the editable fields. A code's venue and currency cannot change once it has them.
fn current_fields(code: &PromoCode, choices: &EventChoices) -> FormValues {
    let (_name, zone) = choices.venue(code.venue);
    let time = |at_ms: Option<u64>| at_ms.map(|at_ms| format_local_minute(at_ms, &zone));
    let values = [
        ("max_uses", code.max_uses.map(|max| max.to_string())),
        (
            "budget",
            code.budget.zip(code.currency).map(|(budget, currency)| format_for_input(budget, currency)),
        ),
        ("valid_from", time(code.valid_from_ms)),
        ("valid_until", time(code.valid_until_ms)),
        ("presale_from", time(code.presale_from_ms)),
    ];
    let mut fields = FormValues::from_pairs(values.map(|(name, value)| (name, value.unwrap_or_default())));
    fields.push("fees", if code.waives_fees { "waived" } else { "charged" });
    if code.venue.is_none() {
        fields.push("venue_id", "");
    }
    if code.currency.is_none() {
        fields.push("currency", "");
    }
    fields
}

fn build_page(
    organizer: &OrganizerContext,
    event: EventId,
    code: &PromoCode,
    choices: &EventChoices,
    form_state: &FormState,
) -> Result<EditPage, Problem> {
    let localizer = &organizer.localizer;
    let list = page_path(event);
    let editable = current_fields(code, choices);
    let mut groups = form_groups(organizer, choices);
    for group in &mut groups {
        group.fields.retain(|field| editable.contains(&field.name));
        group.is_collapsed = false;
        if group.fields.iter().all(|field| ["fees", "currency"].contains(&field.name.as_str())) {
            group.legend.clear();
        }
        if let Some(fees) = group.fields.iter_mut().find(|field| field.name == "fees") {
            // The default concerns only new codes.
            fees.options.retain(|option| !option.value.is_empty());
        }
    }
    groups.retain(|group| !group.fields.is_empty());
    let mut form = FormView::new(localizer, list.clone(), groups, form_state)
        .with_cancel_link(list.as_str())
        .with_hidden_field("action", "edit")
        .with_hidden_field("code", code.code.as_str())
        .with_hidden_field("venue", code.venue.map(|venue| venue.to_string()).unwrap_or_default());
    if let Some(currency) = code.currency {
        form = form.with_hidden_field("currency", currency.code());
    }
    let event_title = organizer.load_event(event)?.facts.title.clone();
    Ok(EditPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(format!("/organizer/events/{event}"), event_title),
            Breadcrumb::new(list, localizer.t("promo-title")),
        ],
        title: localizer.with("promo-edit-title", "code", &code.code),
        problem: form_state.problem_view(),
        form,
    })
}
