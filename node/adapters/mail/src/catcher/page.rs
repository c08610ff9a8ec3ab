//! The web page that lists the received e-mails.

use std::fmt::Write as _;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse};
use axum::routing::get;
use axum::{Json, Router};
use data_encoding::HEXLOWER;
use tokio::net::TcpListener;

use super::{CaughtMessage, Inbox};

const PAGE_HEAD: &str = "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" \
content=\"width=device-width\"><meta http-equiv=\"refresh\" content=\"5\"><title>Demo inbox</title><style>\
:root{color-scheme:light dark}body{font:16px/1.5 system-ui,sans-serif;max-width:46rem;margin:2rem auto;padding:0 1rem}\
article{overflow-wrap:anywhere;border:1px solid #8886;border-radius:.5rem;padding:0 1rem;margin:1rem 0}pre{white-space:pre-wrap;font:inherit}\
small{opacity:.7}</style><h1>Demo inbox</h1><p>These e-mails were not delivered.</p>";

pub(super) async fn serve(listener: TcpListener, caught: Arc<Inbox>) {
    let router = Router::new()
        .route("/", get(show_inbox))
        .route("/messages", get(list_messages))
        .route("/html/{id}", get(show_html))
        .with_state(caught);
    if let Err(error) = axum::serve(listener, router).await {
        tracing::error!(%error, "the mail catcher's web server stopped");
    }
}

async fn list_messages(State(caught): State<Arc<Inbox>>) -> Json<Vec<CaughtMessage>> {
    Json(caught.newest_first())
}

/// Shows an e-mail as its recipient would see it. `id` is its message id in hexadecimal.
async fn show_html(State(caught): State<Arc<Inbox>>, Path(id): Path<String>) -> impl IntoResponse {
    let message =
        caught.newest_first().into_iter().find(|message| HEXLOWER.encode(message.id.as_bytes()) == id);
    let policy = "sandbox; default-src 'none'; img-src data: http: https:; style-src 'unsafe-inline'";
    message
        .map(|message| ([(header::CONTENT_SECURITY_POLICY, policy)], Html(message.html)))
        .ok_or(StatusCode::NOT_FOUND)
}

async fn show_inbox(State(caught): State<Arc<Inbox>>) -> impl IntoResponse {
    let mut page = PAGE_HEAD.to_owned();
    for CaughtMessage { id, from, to, subject, text, attachments, .. } in caught.newest_first() {
        let files: Vec<_> = attachments.iter().map(|file| escape_html(&file.name)).collect();
        // Writing to a `String` cannot fail.
        let _ = write!(
            page,
            "<article><h2>{}</h2><small>From {}<br>To {}<br><a href=\"/html/{}\">View as HTML</a></small>\
             <pre>{}</pre><p><small>{}</small></article>",
            escape_html(&subject),
            escape_html(&from),
            escape_html(&to.join(", ")),
            HEXLOWER.encode(id.as_bytes()),
            linkify(&text),
            files.join(", "),
        );
    }
    let policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; frame-ancestors 'none'";
    ([(header::CONTENT_SECURITY_POLICY, policy)], Html(page))
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Escapes `text` as HTML and turns its URLs into links.
fn linkify(text: &str) -> String {
    let words = escape_html(text);
    let mut page = String::with_capacity(words.len());
    for word in words.split_inclusive(char::is_whitespace) {
        let address = word.trim_end();
        if address.starts_with("http://") || address.starts_with("https://") {
            // Writing to a `String` cannot fail.
            let _ = write!(page, "<a href=\"{address}\">{address}</a>{}", &word[address.len()..]);
        } else {
            page.push_str(word);
        }
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_text_is_escaped_and_linked() {
        let shown = linkify("See http://127.0.0.1/?a=1&b=\"x\"\n<script>");
        assert_eq!(
            shown,
            "See <a href=\"http://127.0.0.1/?a=1&amp;b=&quot;x&quot;\">http://127.0.0.1/?a=1&amp;b=&quot;x&quot;</a>\n&lt;script&gt;"
        );
    }
}
