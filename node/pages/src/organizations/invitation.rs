//! `/invitations/{token}`: the page on which an invited person joins a team.

use askama::Template;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_services::organizations::use_cases;
use marquee_services::problem::Problem;

use crate::back_office::navigation::redirect_to_dashboard_of;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, random_token};
use crate::support::staff_names::load_account_names;

#[derive(Template)]
#[template(path = "organizations/invitation.html")]
struct InvitationPage {
    frame: PageLayout,
    path: String,
    request: String,
    organization: String,
    inviter: Option<String>,
    email: String,
    role: String,
    role_description: String,
    /// The names of the venues to which the role is limited.
    venues: String,
    /// Whether the visitor is signed in with another e-mail address than the invited one.
    is_other_account: bool,
}

/// Shows an invitation. Opening the link changes nothing, because mail scanners open it too.
pub(crate) async fn show_invitation(
    page_context: PageContext,
    Path(token): Path<String>,
) -> Result<Response, Problem> {
    let (record, invitation) = page_context.app.organizations().find_invitation(&token)?;
    let inviter = load_account_names(&page_context, invitation.by.into_iter()).await.into_values().next();
    let account = page_context.load_account().await?;
    let venues: Vec<String> = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let venues = invitation.membership.venues.iter().filter_map(|id| catalog.venue(*id));
        venues.map(|venue| venue.facts.name.clone()).collect()
    };
    let texts = page_context.texts();
    let role = invitation.membership.role.name();
    let page = InvitationPage {
        frame: page_context.layout(NavItem::Elsewhere),
        path: format!("/invitations/{token}"),
        request: random_token(),
        organization: record.profile.name.clone(),
        inviter,
        email: invitation.email.to_string(),
        role: texts.word("member-role", role),
        role_description: texts.word("member-can", role),
        venues: venues.join(", "),
        is_other_account: account.is_some_and(|account| account.email.folded() != invitation.email.folded()),
    };
    page_context.render_with_status(StatusCode::OK, &page)
}

/// Joins the team, and selects its organization in this browser.
pub(crate) async fn accept_invitation(
    page_context: PageContext,
    Path(token): Path<String>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let record =
        use_cases::accept_invitation(&page_context.context(), posted.idempotency_key(), &token).await?;
    Ok(redirect_to_dashboard_of(&page_context, record.id))
}
