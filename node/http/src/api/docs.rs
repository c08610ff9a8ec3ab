//! `/docs`: the OpenAPI document and the problem codes as one HTML page, without scripts or external
//! resources.

use std::fmt::Write;

use serde_json::Value;

use crate::kinds;

/// The page's style sheet.
pub(crate) const STYLESHEET: &str = include_str!("docs.css");

/// Renders the page.
pub(crate) fn render_page(document: &Value) -> String {
    let mut page = HtmlWriter(String::new());
    page.0.push_str(concat!(
        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>Marquee API</title>",
        "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">",
        "<meta name=\"color-scheme\" content=\"light dark\"><link rel=\"stylesheet\" href=\"/docs/style.css\">",
        "</head><body>",
    ));
    let groups = group_by_tag(document);
    page.write_contents(&groups);
    page.0.push_str("<main><h1>Marquee API</h1>");
    page.write_markdown(str_or_empty(&document["info"]["description"]));
    page.0.push_str(
        "<p>Machine-readable version: <a href=\"/openapi.json\">/openapi.json</a> (OpenAPI 3.1).</p>",
    );
    for group in &groups {
        page.write_group(document, group);
    }
    page.write_problem_codes();
    page.0.push_str("</main></body></html>");
    page.0
}

struct TagGroup<'d> {
    name: &'d str,
    description: &'d str,
    /// Path, method, operation.
    operations: Vec<(&'d str, &'d str, &'d Value)>,
}

const HTTP_METHODS: [&str; 5] = ["get", "post", "put", "patch", "delete"];

/// Groups the operations by tag, in tag order.
fn group_by_tag(document: &Value) -> Vec<TagGroup<'_>> {
    let tags = document["tags"].as_array().into_iter().flatten();
    let mut groups: Vec<_> = tags
        .map(|tag| TagGroup {
            name: str_or_empty(&tag["name"]),
            description: str_or_empty(&tag["description"]),
            operations: Vec::new(),
        })
        .collect();
    for (path, item) in document["paths"].as_object().into_iter().flatten() {
        for method in HTTP_METHODS {
            let Some(operation) = item.get(method) else { continue };
            let tag = str_or_empty(&operation["tags"][0]);
            if let Some(group) = groups.iter_mut().find(|group| group.name == tag) {
                group.operations.push((path, method, operation));
            }
        }
    }
    groups.retain(|group| !group.operations.is_empty());
    groups
}

/// An HTML buffer. Text from the document is escaped.
struct HtmlWriter(String);

impl HtmlWriter {
    fn write_contents(&mut self, groups: &[TagGroup<'_>]) {
        self.0.push_str("<nav aria-label=\"Contents\"><strong>Marquee API</strong><ul>");
        for group in groups {
            self.write_html(format_args!("<li><a href=\"#{0}\">{0}</a><ul>", EscapedHtml(group.name)));
            for (path, method, operation) in &group.operations {
                let title = match str_or_empty(&operation["summary"]) {
                    "" => path,
                    summary => summary,
                };
                self.write_html(format_args!(
                    "<li><a href=\"#{}\">{}</a>",
                    operation_anchor(method, path),
                    EscapedHtml(title)
                ));
            }
            self.0.push_str("</ul>");
        }
        self.0.push_str("<li><a href=\"#problems\">problems</a></ul></nav>");
    }

    fn write_group(&mut self, document: &Value, group: &TagGroup<'_>) {
        let (name, description) = (EscapedHtml(group.name), EscapedHtml(group.description));
        self.write_html(format_args!("<section id=\"{name}\"><h2>{name}</h2><p>{description}</p>"));
        for (path, method, operation) in &group.operations {
            self.write_operation(document, path, method, operation);
        }
        self.0.push_str("</section>");
    }

    fn write_operation(&mut self, document: &Value, path: &str, method: &str, operation: &Value) {
        self.write_html(format_args!(
            "<article id=\"{}\"><h3><code><b class=\"{method}\">{}</b> {}</code></h3>",
            operation_anchor(method, path),
            method.to_uppercase(),
            EscapedHtml(path),
        ));
        self.write_markdown(str_or_empty(&operation["summary"]));
        self.write_markdown(str_or_empty(&operation["description"]));
        let parameters = operation["parameters"].as_array().map_or(&[][..], Vec::as_slice);
        if !parameters.is_empty() {
            self.0.push_str("<h4>Parameters</h4><dl>");
            for parameter in parameters {
                let parameter = resolve_ref(document, parameter);
                let schema = format_schema(document, &parameter["schema"], 0);
                self.write_html(format_args!(
                    "<dt><code>{}</code> <small>{}, {}</small><dd>{}",
                    EscapedHtml(str_or_empty(&parameter["name"])),
                    EscapedHtml(str_or_empty(&parameter["in"])),
                    EscapedHtml(schema.trim()),
                    EscapedHtml(str_or_empty(&parameter["description"])),
                ));
            }
            self.0.push_str("</dl>");
        }
        self.write_body_schema(document, "Body", &operation["requestBody"]["content"]);
        for (status, response) in operation["responses"].as_object().into_iter().flatten() {
            if status == "default" {
                continue;
            }
            let words = str_or_empty(&resolve_ref(document, response)["description"]);
            self.write_html(format_args!(
                "<h4>{} <small>{}</small></h4>",
                EscapedHtml(status),
                EscapedHtml(words)
            ));
            self.write_body_schema(document, "", &response["content"]);
        }
        self.0.push_str("</article>");
    }

    fn write_body_schema(&mut self, document: &Value, title: &str, content: &Value) {
        for (media, body) in content.as_object().into_iter().flatten() {
            if !title.is_empty() {
                self.write_html(format_args!("<h4>{title} <small>{}</small></h4>", EscapedHtml(media)));
            }
            // A file body has no schema.
            if body["schema"]["format"] == "binary" {
                continue;
            }
            let shape = format_schema(document, &body["schema"], 0);
            self.write_html(format_args!("<pre tabindex=\"0\"><code>{}</code></pre>", EscapedHtml(&shape)));
        }
    }

    fn write_problem_codes(&mut self) {
        self.0.push_str(concat!(
            "<section id=\"problems\"><h2>problems</h2><p>Every error is returned as ",
            "<code>application/problem+json</code>. Clients should match on <code>code</code>.</p><dl>",
        ));
        for kind in kinds::ALL {
            self.write_html(format_args!(
                "<dt id=\"problem-{0}\"><code>{0}</code> <small>{1}</small><dd>{2}. {3}",
                kind.code,
                kind.status,
                EscapedHtml(kind.title),
                EscapedHtml(kind.advice),
            ));
        }
        self.0.push_str("</dl></section>");
    }

    /// Renders paragraphs. The only supported markup is `**strong**` and `` `code` ``.
    fn write_markdown(&mut self, prose: &str) {
        for paragraph in prose.split("\n\n").filter(|paragraph| !paragraph.trim().is_empty()) {
            self.0.push_str("<p>");
            for (index, part) in paragraph.split('`').enumerate() {
                if index % 2 == 1 {
                    self.write_html(format_args!("<code>{}</code>", EscapedHtml(part)));
                    continue;
                }
                for (index, part) in part.split("**").enumerate() {
                    let (open, close) = if index % 2 == 1 { ("<strong>", "</strong>") } else { ("", "") };
                    self.write_html(format_args!("{open}{}{close}", EscapedHtml(part)));
                }
            }
            self.0.push_str("</p>");
        }
    }

    fn write_html(&mut self, html: std::fmt::Arguments<'_>) {
        // Writing to a `String` cannot fail.
        let _written = self.0.write_fmt(html);
    }
}

/// Renders a schema as JSON with types in place of values.
fn format_schema(document: &Value, schema: &Value, depth: usize) -> String {
    const DEPTH_MAX: usize = 8;
    let schema = resolve_ref(document, schema);
    let indent = "  ".repeat(depth);
    if depth > DEPTH_MAX {
        return "…".to_owned();
    }
    if let Some(values) = schema["enum"].as_array() {
        let values: Vec<_> = values.iter().map(ToString::to_string).collect();
        return values.join(" | ");
    }
    for key in ["oneOf", "anyOf", "allOf"] {
        if let Some(choices) = schema[key].as_array() {
            let choices: Vec<_> =
                choices.iter().map(|choice| format_schema(document, choice, depth)).collect();
            return choices.join(if key == "allOf" { " and " } else { " | " });
        }
    }
    if let Some(fields) = schema["properties"].as_object() {
        let required = schema["required"].as_array().map_or(&[][..], Vec::as_slice);
        let mut object = "{\n".to_owned();
        for (name, field) in fields {
            let optional = if required.iter().any(|required| required == name) { "" } else { "?" };
            let words = str_or_empty(&field["description"]);
            if !words.is_empty() {
                let first = words.lines().next().unwrap_or_default();
                object.push_str(&format!("{indent}  // {first}\n"));
            }
            let value = format_schema(document, field, depth + 1);
            object.push_str(&format!("{indent}  \"{name}\"{optional}: {value},\n"));
        }
        object.push_str(&indent);
        object.push('}');
        return object;
    }
    if !schema["items"].is_null() {
        let count = format_range(schema, "minItems", "maxItems");
        return format!("[{}]{}", format_schema(document, &schema["items"], depth), parenthesize(&count, ""));
    }
    let kinds: Vec<_> = match schema["type"].as_array() {
        Some(kinds) => kinds.iter().map(str_or_empty).collect(),
        None => schema["type"].as_str().into_iter().collect(),
    };
    if kinds.is_empty() {
        return "anything".to_owned();
    }
    let values = parenthesize(&format_range(schema, "minimum", "maximum"), "");
    let length = parenthesize(&format_range(schema, "minLength", "maxLength"), " characters");
    format!("{}{values}{length}", kinds.join(" | "))
}

/// Describes a schema's lower and upper bounds; empty if it has neither.
fn format_range(schema: &Value, least: &str, most: &str) -> String {
    match (&schema[least], &schema[most]) {
        (Value::Null, Value::Null) => String::new(),
        (least, Value::Null) => format!("{least} or more"),
        (Value::Null, most) => format!("up to {most}"),
        (least, most) if least == most => least.to_string(),
        (least, most) => format!("{least} to {most}"),
    }
}

fn parenthesize(words: &str, unit: &str) -> String {
    if words.is_empty() { String::new() } else { format!(" ({words}{unit})") }
}

fn resolve_ref<'d>(document: &'d Value, value: &'d Value) -> &'d Value {
    let reference = value["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
    reference.and_then(|pointer| document.pointer(pointer)).unwrap_or(value)
}

fn operation_anchor(method: &str, path: &str) -> String {
    let path: String =
        path.chars().filter(|letter| letter.is_ascii_alphanumeric() || *letter == '/').collect();
    format!("{method}{}", path.replace('/', "-"))
}

fn str_or_empty(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

struct EscapedHtml<'t>(&'t str);

impl std::fmt::Display for EscapedHtml<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.chars().try_for_each(|letter| match letter {
            '&' => f.write_str("&amp;"),
            '<' => f.write_str("&lt;"),
            '>' => f.write_str("&gt;"),
            '"' => f.write_str("&quot;"),
            letter => f.write_char(letter),
        })
    }
}
