//! The form that makes the operator's organization the site's single seller.

use crate::back_office::forms::form::{Field, FieldGroup, FormValues};
use crate::back_office::localizer::Localizer;
use crate::site::page_context::PageContext;

/// Suggests the site's name, or else the company's.
pub(super) fn suggested_values(page_context: &PageContext) -> FormValues {
    let settings = page_context.app.settings();
    let cluster = &settings.cluster;
    let name = if cluster.site.name.is_empty() { &cluster.seller.name } else { &cluster.site.name };
    FormValues::from_pairs([("name", name)])
}

pub(super) fn groups(localizer: &Localizer) -> Vec<FieldGroup> {
    let name = Field::text("name", localizer.t("launch-own-events-name")).required().with_max_chars(100);
    vec![FieldGroup::new(String::new(), vec![name]).with_hint(localizer.t("launch-own-events-hint"))]
}
