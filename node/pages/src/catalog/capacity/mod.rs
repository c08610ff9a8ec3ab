//! The forms for the capacity and the withheld tickets of general admission areas.

pub(super) mod bulk;
pub(crate) mod hall;
pub(crate) mod performance;

use askama::Template;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "catalog/staff/capacity.html")]
struct CapacityPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    problem: Option<ProblemView>,
    /// The result of a change, or the reason why there is no form.
    notice: Option<String>,
    form: Option<FormView>,
    back: String,
}

impl CapacityPage {
    /// Creates a page without a form, which leads back to the last page of the `trail`.
    fn new(organizer: &OrganizerContext, trail: Vec<Breadcrumb>, lead: String) -> Self {
        Self {
            frame: organizer.layout(NavItem::Organize),
            back: trail.last().map(|last| last.href.clone()).unwrap_or_default(),
            trail,
            heading: organizer.localizer.t("org-capacity"),
            lead,
            problem: None,
            notice: None,
            form: None,
        }
    }

    fn with_form(self, form: FormView, state: &FormState) -> Self {
        Self { form: Some(form.with_cancel_link(self.back.clone())), problem: state.problem_view(), ..self }
    }

    fn with_notice(self, notice: String) -> Self {
        Self { notice: Some(notice), ..self }
    }
}

fn withheld_field(localizer: &Localizer, name: &str) -> Field {
    Field::number(name, localizer.t("capacity-withheld")).with_hint(localizer.t("capacity-withheld-hint"))
}
