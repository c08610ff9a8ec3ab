//! The names and terms of several performances that are bought together.

use marquee_services::sales::PerformanceDetails;
use marquee_texts::Texts;

use crate::catalog::display_text::title_with_formats;
use crate::catalog::start_text::format_start;

/// Returns the title and start of a performance, or the name of a card product.
pub fn describe_performance(texts: Texts, details: &PerformanceDetails, now_ms: u64) -> String {
    let title = title_with_formats(texts, details);
    if details.is_undated() {
        return title;
    }
    format!(
        "{title}, {}",
        format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, now_ms).text
    )
}

/// Takes titles with their refund terms. States the terms once if they are all equal, and otherwise for each title.
pub fn merge_terms(terms: Vec<(String, String)>) -> Vec<String> {
    let are_equal = terms.iter().all(|(_title, text)| *text == terms[0].1);
    let lines =
        terms.into_iter().map(|(title, text)| if are_equal { text } else { format!("{title}: {text}") });
    let mut lines: Vec<String> = lines.collect();
    lines.dedup();
    lines
}
