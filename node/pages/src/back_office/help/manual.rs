//! The sellers' pages of the manual in `docs/`, as HTML. `docs/SUMMARY.md` decides which they are.

use std::borrow::Cow;
use std::sync::LazyLock;

use marquee_http::routes;
use rust_embed::Embed;

use crate::site::markdown;

/// The pages for other readers that explain a page of the back office.
const OTHER_PAGES: [&str; 1] = ["webhooks"];
/// The pages whose links lead to the node's API reference instead.
const API_PAGES: [&str; 2] = ["api", "routes"];

#[derive(Embed)]
#[folder = "../../docs/"]
struct Files;

/// A part of the table of contents.
pub(super) struct Part {
    pub(super) title: String,
    pub(super) pages: Vec<Entry>,
}

/// A page in the table of contents.
pub(super) struct Entry {
    pub(super) title: String,
    /// The path within `docs/`, without `.md`.
    pub(super) name: String,
}

/// The parts and pages that the node serves.
pub(super) static CONTENTS: LazyLock<Vec<Part>> = LazyLock::new(read_contents);

/// Returns the URL of a page or image. `name` may end with an anchor.
pub(super) fn url(name: &str) -> String {
    format!("{}/{name}", routes::ORGANIZER_HELP.path)
}

pub(super) fn find_page(name: &str) -> Option<&'static Entry> {
    CONTENTS.iter().flat_map(|part| &part.pages).find(|entry| entry.name == name)
}

/// Returns a screenshot, such as `images/till.webp`.
pub(super) fn find_image(name: &str) -> Option<Cow<'static, [u8]>> {
    let stem = name.strip_prefix("images/")?.strip_suffix(".webp")?;
    if stem.contains(['/', '\\']) {
        return None;
    }
    Files::get(name).map(|file| file.data)
}

impl Entry {
    /// Renders the page, including its title.
    pub(super) fn render(&self) -> String {
        let source = read_page(&self.name);
        let html = markdown::render_with_links(&source, |target| self.resolve(target));
        // A wide table scrolls on a phone, which must also work with a keyboard.
        html.replace("<table>", "<div class=\"scroll\" tabindex=\"0\"><table class=\"table\">")
            .replace("</table>", "</table></div>")
            // A screen reader would announce an empty corner as a header.
            .replace("<th></th>", "<td></td>")
    }

    /// Returns the URL of a relative link on this page, or `None` if the node does not serve its target.
    fn resolve(&self, target: &str) -> Option<String> {
        let (file, anchor) = target.split_at(target.find('#').unwrap_or(target.len()));
        // The manual's folders are one level deep.
        let path = match (file.strip_prefix("../"), self.name.split_once('/')) {
            (Some(outer), _) => outer.to_owned(),
            (None, Some((folder, _stem))) => format!("{folder}/{file}"),
            (None, None) => file.to_owned(),
        };
        let Some(name) = path.strip_suffix(".md") else {
            return find_image(&path).map(|_image| url(&path));
        };
        if API_PAGES.contains(&name) {
            return Some(routes::DOCS.path.to_owned());
        }
        find_page(name).map(|_entry| url(name) + anchor)
    }
}

fn read_page(name: &str) -> String {
    let file = Files::get(&format!("{name}.md"));
    file.map(|file| String::from_utf8_lossy(&file.data).into_owned()).unwrap_or_default()
}

fn read_contents() -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    for line in read_page("SUMMARY").lines() {
        let item = line.trim_start().strip_prefix("- [").and_then(|item| item.strip_suffix(')'));
        let Some((title, file)) = item.and_then(|item| item.split_once("](")) else { continue };
        let title = title.to_owned();
        let Some(name) = file.strip_suffix(".md") else {
            parts.push(Part { title, pages: Vec::new() });
            continue;
        };
        if let Some(part) = parts.last_mut()
            && (part.title.ends_with(" for sellers") || OTHER_PAGES.contains(&name))
        {
            part.pages.push(Entry { title, name: name.to_owned() });
        }
    }
    parts.retain(|part| !part.pages.is_empty());
    parts
}
