//! The link to the preview of a draft.

use marquee_state::catalog::Event;

/// Returns the path and query of a draft's preview page, or `None` for a published event.
#[must_use]
pub fn preview_path(event: &Event) -> Option<String> {
    Some(format!("/preview/{}?key={}", event.id, event.showcase.draft?.preview))
}
