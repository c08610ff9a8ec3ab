//! The page that names the packages which an edit would take off sale, and repeats the edit once it is confirmed.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_services::problem::Problem;
use marquee_state::catalog::command::Action;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::site::page_context::{NavItem, PageLayout};

/// The field whose digest binds a confirmation to the warnings that were shown.
const CONFIRMED: &str = "confirmed_packages";

#[derive(Template)]
#[template(path = "packages/impact.html")]
struct ImpactPage {
    frame: PageLayout,
    warnings: Vec<String>,
    /// The submitted form and the confirmation.
    fields: Vec<(String, String)>,
    back: String,
}

impl OrganizerContext {
    /// Returns the page to show instead of applying the `actions`, or `None` if they harm no package or the user has
    /// confirmed that. The page posts `fields` to the same URL again, and `back` is the way out.
    pub(crate) async fn confirm_package_impact(
        &self,
        fields: &FormValues,
        actions: Vec<Action>,
        back: &str,
    ) -> Result<Option<Response>, Problem> {
        let warnings = self.writer.package_warnings(self.localizer.texts(), actions).await;
        let digest = blake3::hash(warnings.join("\n").as_bytes()).to_string();
        if warnings.is_empty() || fields.get(CONFIRMED) == digest {
            return Ok(None);
        }
        let kept = fields.iter().filter(|(name, _value)| ![CONFIRMED, "csrf"].contains(name));
        let mut fields: Vec<_> = kept.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        fields.push((CONFIRMED.to_owned(), digest));
        let page =
            ImpactPage { frame: self.layout(NavItem::Organize), warnings, fields, back: back.to_owned() };
        self.render_with_status(StatusCode::CONFLICT, &page).map(Some)
    }
}
