//! Extracts embedded JSON-LD from an HTML page.

/// MIME type of JSON-LD script elements.
const JSON_LD_MIME_TYPE: &str = "application/ld+json";

/// Returns whether the text looks like an HTML page.
#[must_use]
pub(crate) fn is_html_page(text: &str) -> bool {
    text.trim_start().starts_with('<')
}

/// Returns the page's JSON-LD scripts as one JSON array, or `None` if there are none. All other text is
/// replaced with spaces, so lines and columns match the page.
pub(super) fn extract_json_ld(page: &str) -> Option<String> {
    let lower = page.to_ascii_lowercase();
    let find = |word: &str, from: usize| lower[from..].find(word).map(|at| from + at);
    let mut data = String::with_capacity(page.len());
    let blank = |text: &str, data: &mut String| {
        data.extend(text.chars().map(|letter| if letter == '\n' { letter } else { ' ' }));
    };
    let mut written = 0;
    let mut at = 0;
    while let Some(begin) = find("<script", at) {
        let inner = find(">", begin)? + 1;
        let end = find("</script", inner).unwrap_or(page.len());
        if lower[begin..inner].contains(JSON_LD_MIME_TYPE) && !page[inner..end].trim().is_empty() {
            blank(&page[written..begin], &mut data);
            data.push(if written == 0 { '[' } else { ',' });
            blank(&page[begin + 1..inner], &mut data);
            data.push_str(&page[inner..end]);
            written = end;
        }
        at = end;
    }
    data.push(']');
    (written > 0).then_some(data)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extracted_json_keeps_line_and_column() {
        let page = "<!doctype html><title>É</title>\n<SCRIPT type=\"application/ld+json\">\n {\"a\": 1}</SCRIPT>\n\
                    <script>var x = {};</script> <script type='application/ld+json'>[2]</script><p>";
        let data = extract_json_ld(page).unwrap();
        assert_eq!(
            serde_json::from_str::<serde_json::Value>(&data).unwrap(),
            serde_json::json!([{"a": 1}, [2]])
        );
        assert_eq!(crate::import::pointer_line_column(&data, "/0/a"), (3, 8));
        assert_eq!(page.lines().nth(2).unwrap().chars().nth(7), Some('1'));
        assert_eq!((extract_json_ld("<p>Hello</p>"), extract_json_ld("<script")), (None, None));
    }
}
