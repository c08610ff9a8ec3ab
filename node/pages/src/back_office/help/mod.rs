//! `/organizer/help`: the sellers' manual, in English. Buyers have their own help center at `/help`.

mod guides;
mod manual;

use askama::Template;
use axum::extract::Path;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_services::problem::{Problem, kinds};

use self::manual::Part;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

#[derive(Template)]
#[template(path = "back_office/help.html")]
struct HelpPage {
    frame: PageLayout,
    /// A page's title and HTML, or `None` for the table of contents.
    article: Option<(&'static str, String)>,
    parts: &'static [Part],
}

pub(super) async fn show_contents(page_context: PageContext) -> Result<Response, Problem> {
    render(&page_context, None)
}

/// Serves a page of the manual, or one of its screenshots.
pub(super) async fn show_page(
    page_context: PageContext,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    if let Some(image) = manual::find_image(&name) {
        return Ok(([(header::CONTENT_TYPE, "image/webp")], image).into_response());
    }
    let entry = manual::find_page(&name).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    render(&page_context, Some((&entry.title, entry.render())))
}

fn render(page_context: &PageContext, article: Option<(&'static str, String)>) -> Result<Response, Problem> {
    let frame = page_context.layout(NavItem::Organize);
    page_context.render(&HelpPage { frame, article, parts: &manual::CONTENTS })
}
