//! `/organizer/logo`: the organization's logo. The page's script calls the API.

use askama::Template;
use axum::response::Response;
use marquee_images::UPLOAD_BYTES_MAX;
use marquee_services::organizations::record_or_implicit;
use marquee_services::organizations::seller_branding::Logo;
use marquee_services::problem::Problem;

use crate::back_office::access::OrganizerContext;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "organizations/logo.html")]
struct LogoPage {
    frame: PageLayout,
    logo_api: String,
    logo: Option<Logo>,
    bytes_max: usize,
}

pub(crate) async fn show_logo(organizer: OrganizerContext) -> Result<Response, Problem> {
    let OrganizerContext { page_context, grant, .. } = organizer;
    let record = record_or_implicit(&page_context.app.replica.catalog_cache().read(), grant.organization);
    page_context.render(&LogoPage {
        frame: page_context.layout(NavItem::Organize),
        logo_api: format!("/v1/organizations/{}/logo", record.id),
        logo: record.profile.logo.as_ref().map(Logo::new),
        bytes_max: UPLOAD_BYTES_MAX,
    })
}
