//! Logs the API responses that the tests receive. `tests/browser/src/check-responses.js` validates the log against the
//! OpenAPI document. Logging is on when `MARQUEE_RESPONSE_LOG` is the absolute path of a directory.

use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::{env, process, thread};

use axum::http::Method;
use parking_lot::Mutex;
use serde_json::json;

use crate::test_node::TestResponse;

/// One file per process, because a test runner may start several.
static LOG: LazyLock<Option<Mutex<File>>> = LazyLock::new(|| {
    let directory = PathBuf::from(env::var_os("MARQUEE_RESPONSE_LOG")?);
    fs::create_dir_all(&directory).unwrap();
    let path = directory.join(format!("{}.jsonl", process::id()));
    Some(Mutex::new(File::options().create(true).append(true).open(path).unwrap()))
});

/// Appends one line of JSON. The body is included only if it is uncompressed JSON.
pub(crate) fn append(method: &Method, path: &str, response: &TestResponse) {
    let is_api = path.starts_with("/v1/") || ["/health", "/openapi.json"].contains(&path);
    let Some(log) = LOG.as_ref().filter(|_log| is_api) else { return };
    let media_type = response.header("content-type").split(';').next().unwrap_or_default();
    let is_json = media_type.ends_with("json") && response.header("content-encoding").is_empty();
    let entry = json!({
        "test": thread::current().name(),
        "method": method.as_str(),
        "path": path,
        "status": response.status.as_u16(),
        "mediaType": media_type,
        "body": is_json.then(|| String::from_utf8_lossy(&response.body)),
    });
    let line = format!("{entry}\n");
    log.lock().write_all(line.as_bytes()).unwrap();
}
