//! Scripts and images, embedded in the binary and served from content-hashed URLs.
//!
//! All assets share one hash, so modules can import each other by relative URL. Translations for scripts are
//! generated from the built-in messages, one module per language. Each asset is stripped of comments and
//! compressed once, at the highest level. Style sheets are inlined in the pages ([`crate::site::style_sheets`]).

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Cursor, Write};
use std::sync::{Arc, LazyLock, OnceLock};

use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use brotli::enc::BrotliEncoderParams;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use marquee_cluster::membership::release_assets::AssetBundle;
use marquee_http::App;
use marquee_http::extract::{ETag, IfNoneMatch};
use marquee_http::responses::content_encoding::accepts_encoding;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::{Language, Locale, UsedMessageKeys, editor_translation_modules};
use rust_embed::Embed;

use super::{brand_assets, other_releases};

#[derive(Embed)]
#[folder = "assets/"]
struct EmbeddedFiles;

/// This release's assets.
struct OwnAssets {
    base: String,
    bundle: AssetBundle,
    assets: Arc<Assets>,
}

/// The assets of one release.
pub(super) struct Assets {
    by_name: BTreeMap<String, Asset>,
}

struct Asset {
    bytes: Bytes,
    content_type: &'static str,
    /// Compressed forms, computed on first request.
    brotli: OnceLock<Bytes>,
    gzip: OnceLock<Bytes>,
    /// The result of [`modules_to_preload`], which reads every imported script.
    preloads: OnceLock<Vec<&'static str>>,
}

/// HTTP content encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ContentEncoding {
    Brotli,
    Gzip,
    Identity,
}

static OWN: LazyLock<OwnAssets> = LazyLock::new(OwnAssets::load);

/// Returns this release's assets, as a node offers them to its peers.
#[must_use]
pub fn asset_bundle() -> AssetBundle {
    OWN.bundle.clone()
}

/// Returns the URL prefix of all assets, without a trailing slash.
pub(crate) fn url_prefix() -> &'static str {
    &OWN.base
}

/// Returns a module and its transitive static imports, so that a page can preload them all in one round trip.
/// Dynamic `import()` calls are not followed.
pub(crate) fn modules_to_preload(entry: &str) -> Vec<&'static str> {
    let Some(asset) = OWN.assets.by_name.get(entry) else { return Vec::new() };
    asset.preloads.get_or_init(|| transitive_imports(&OWN.assets.by_name, entry)).clone()
}

fn transitive_imports<'a>(by_name: &'a BTreeMap<String, Asset>, entry: &str) -> Vec<&'a str> {
    let mut found = BTreeSet::new();
    let mut wanted: Vec<&str> =
        by_name.get_key_value(entry).map(|(name, _asset)| name.as_str()).into_iter().collect();
    while let Some(name) = wanted.pop() {
        if let Some(asset) = by_name.get(name).filter(|_asset| found.insert(name)) {
            wanted.extend(static_imports(name, asset).filter_map(|other| find_asset_name(by_name, &other)));
        }
    }
    found.into_iter().collect()
}

fn find_asset_name<'a>(by_name: &'a BTreeMap<String, Asset>, name: &str) -> Option<&'a str> {
    by_name.get_key_value(name).map(|(name, _asset)| name.as_str())
}

/// Returns the asset names of a module's static imports.
fn static_imports<'a>(name: &'a str, asset: &'a Asset) -> impl Iterator<Item = String> + 'a {
    let lines = asset.text().lines().filter(|line| line.starts_with("import "));
    lines.filter_map(|line| line.split('"').nth(1)).map(|from| resolve_import(name, from))
}

/// Resolves the relative import path `from` against the folder of the module `name`.
fn resolve_import(name: &str, from: &str) -> String {
    let folder = name.rsplit_once('/').map_or("", |(folder, _name)| folder);
    match from.strip_prefix("../") {
        Some(outer) => outer.to_owned(),
        None if folder.is_empty() => from.trim_start_matches("./").to_owned(),
        None => format!("{folder}/{}", from.trim_start_matches("./")),
    }
}

/// Script folders that get their own translation modules: the hall editor, the seat map and the scanner.
const EDITOR_DIR: &str = "editor/";
const SEAT_MAP_DIR: &str = "seat-map/";
const SCANNER_DIR: &str = "door/";
/// Folders of the till and the organizer's box office page, which share scripts and one translation module.
const BOX_OFFICE_DIRS: [&str; 2] = ["office/", "till/"];

/// Generates the translation modules for scripts, as pairs of asset name and source.
fn build_translation_modules(by_name: &BTreeMap<String, Asset>) -> Vec<(String, String)> {
    let read = |names: Vec<&str>| {
        let mut said = UsedMessageKeys::default();
        for asset in names.into_iter().filter_map(|name| by_name.get(name)) {
            said.scan_script(asset.text());
        }
        said
    };
    let all = |is_one: &dyn Fn(&str) -> bool| {
        read(
            by_name.keys().map(String::as_str).filter(|name| name.ends_with(".js") && is_one(name)).collect(),
        )
    };
    let door = all(&|name| name.starts_with(SCANNER_DIR));
    let is_office = |name: &str| BOX_OFFICE_DIRS.iter().any(|folder| name.starts_with(folder));
    let office = all(&is_office);
    let everywhere = all(&|name| {
        ![EDITOR_DIR, SEAT_MAP_DIR, SCANNER_DIR]
            .iter()
            .chain(&BOX_OFFICE_DIRS)
            .any(|own| name.starts_with(own))
    });
    let seat_page = transitive_imports(by_name, "seat-map/page.js");
    let seats = all(&|name| name.starts_with(SEAT_MAP_DIR) && seat_page.contains(&name));
    let choosing = all(&|name| name.starts_with(SEAT_MAP_DIR) && !seat_page.contains(&name));
    let editor = all(&|name| name.starts_with(EDITOR_DIR));
    let [hall, kills] =
        ["editor/page.js", "editor/kills-page.js"].map(|entry| read(transitive_imports(by_name, entry)));
    let mut modules = Vec::new();
    for locale in Locale::all_built_in() {
        let only = |used: &UsedMessageKeys| {
            let [_everywhere, (_part, module)] = locale.translation_modules(&everywhere, used);
            module
        };
        let mut parts = Vec::from(locale.translation_modules(&everywhere, &seats));
        parts.push(("choosing-", only(&choosing)));
        if let Some(language) = Language::by_tag(locale.tag()) {
            parts.extend(editor_translation_modules(language, &hall, &kills, &editor));
            parts.extend([("door-", only(&door)), ("office-", only(&office))]);
        }
        modules.extend(
            parts.into_iter().map(|(part, module)| (format!("texts/{part}{}.js", locale.tag()), module)),
        );
    }
    modules
}

/// Returns the unmodified content of an asset file, or an empty string if it does not exist.
pub(crate) fn read_source(name: &str) -> String {
    EmbeddedFiles::get(name).map_or_else(String::new, |file| String::from_utf8_lossy(&file.data).into_owned())
}

/// Returns the sorted names of all asset files with the given suffix.
pub(crate) fn names_with_suffix(ending: &str) -> Vec<String> {
    let mut names: Vec<_> =
        EmbeddedFiles::iter().filter(|name| name.ends_with(ending)).map(Into::into).collect();
    names.sort();
    names
}

/// Serves an asset of the release that `hash` names.
pub(crate) async fn serve_asset(
    State(app): State<App>,
    Path((hash, name)): Path<(String, String)>,
    asked: HeaderMap,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    // The page for rate-limited browsers links the sheet that other pages inline.
    if name == "site.css" {
        let headers = [
            (header::CONTENT_TYPE, "text/css; charset=utf-8"),
            (header::CACHE_CONTROL, "public, max-age=3600"),
        ];
        return Ok((headers, super::style_sheets::shared_style_sheet()).into_response());
    }
    let is_own = hash == OWN.bundle.hash();
    if let Some(generated) = brand_assets::generate(&name) {
        return Ok(([(header::CACHE_CONTROL, cache_control(is_own))], generated).into_response());
    }
    let requested =
        if is_own { Some(Arc::clone(&OWN.assets)) } else { other_releases::find(&app, &hash).await };
    let kept = cache_control(requested.is_some());
    let assets = requested.unwrap_or_else(|| Arc::clone(&OWN.assets));
    let asset = assets.by_name.get(&name).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let coding = ContentEncoding::negotiate(&asked);
    let body = match asset.cached_body(coding) {
        Some(body) => body,
        None => {
            // Compress on a blocking thread, so that other requests on this thread are not delayed.
            let assets = Arc::clone(&assets);
            tokio::task::spawn_blocking(move || assets.by_name[&name].compressed(coding))
                .await
                .map_err(|error| Problem::internal(&error))?
        }
    };
    let mut response = has.respond(&ETag::from_parts(&[&asset.bytes]), || asset.to_response(coding, body));
    response.headers_mut().insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static(kept));
    Ok(response)
}

/// If a release's asset is not available, this release's takes its place, but must not be cached under that URL.
const fn cache_control(matches_hash: bool) -> &'static str {
    if matches_hash { "public, max-age=31536000, immutable" } else { "no-cache" }
}

/// Serves the failover service worker. Its content security policy allows every origin, because the cluster's
/// nodes can change while the worker stays installed. The worker itself contacts only those nodes.
pub(crate) async fn serve_failover_worker(has: IfNoneMatch) -> Result<Response, Problem> {
    serve_worker_script("switch-worker.js", "default-src 'none'; connect-src https: http:", &has)
}

/// Serves a service worker with its content security policy. The URL never changes, so browsers must
/// revalidate it.
pub(crate) fn serve_worker_script(
    name: &str,
    policy: &'static str,
    has: &IfNoneMatch,
) -> Result<Response, Problem> {
    let worker = OWN.assets.by_name.get(name).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let body = worker.bytes.clone();
    let mut response = has
        .respond(&ETag::from_parts(&[&worker.bytes]), || worker.to_response(ContentEncoding::Identity, body));
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    Ok(response)
}

impl ContentEncoding {
    fn negotiate(asked: &HeaderMap) -> Self {
        if accepts_encoding(asked, "br") {
            Self::Brotli
        } else if accepts_encoding(asked, "gzip") {
            Self::Gzip
        } else {
            Self::Identity
        }
    }
}

impl Asset {
    fn new(name: &str, bytes: Bytes) -> Self {
        Self {
            bytes,
            content_type: content_type(name),
            brotli: OnceLock::new(),
            gzip: OnceLock::new(),
            preloads: OnceLock::new(),
        }
    }

    /// Returns the source text of a script.
    fn text(&self) -> &str {
        std::str::from_utf8(&self.bytes).unwrap_or_default()
    }

    /// Returns the encoded body if it is already cached.
    fn cached_body(&self, coding: ContentEncoding) -> Option<Bytes> {
        match coding {
            ContentEncoding::Brotli => self.brotli.get().cloned(),
            ContentEncoding::Gzip => self.gzip.get().cloned(),
            ContentEncoding::Identity => Some(self.bytes.clone()),
        }
    }

    fn compressed(&self, coding: ContentEncoding) -> Bytes {
        match coding {
            ContentEncoding::Brotli => self.brotli.get_or_init(|| brotli(&self.bytes)).clone(),
            ContentEncoding::Gzip => self.gzip.get_or_init(|| gzip(&self.bytes)).clone(),
            ContentEncoding::Identity => self.bytes.clone(),
        }
    }

    fn to_response(&self, coding: ContentEncoding, body: Bytes) -> Response {
        let mut response = ([(header::CONTENT_TYPE, self.content_type)], body).into_response();
        let name = match coding {
            ContentEncoding::Brotli => "br",
            ContentEncoding::Gzip => "gzip",
            ContentEncoding::Identity => return response,
        };
        response.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static(name));
        response
    }
}

/// Strips indentation and whole-line comments from a script. Nothing else changes, so the code in a browser's
/// debugger still reads like the source file.
fn strip_comments(name: &str, bytes: Vec<u8>) -> Vec<u8> {
    if !name.ends_with(".js") {
        return bytes;
    }
    let Ok(text) = std::str::from_utf8(&bytes) else { return bytes };
    let mut is_inside = false;
    let mut kept = String::with_capacity(text.len());
    for line in text.lines() {
        let code = line.trim();
        let begins = !is_inside && code.starts_with("/*");
        let is_comment = is_inside || begins || code.starts_with("//") || code.is_empty();
        is_inside = (is_inside || begins) && !code.ends_with("*/");
        if !is_comment {
            kept.push_str(code);
            kept.push('\n');
        }
    }
    kept.into_bytes()
}

fn gzip(bytes: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    // Writing to a `Vec` cannot fail.
    _ = encoder.write_all(bytes);
    encoder.finish().unwrap_or_default().into()
}

fn brotli(bytes: &[u8]) -> Bytes {
    let mut compressed = Vec::new();
    // In-memory I/O cannot fail.
    _ = brotli::BrotliCompress(&mut Cursor::new(bytes), &mut compressed, &BrotliEncoderParams::default());
    compressed.into()
}

impl Assets {
    pub(super) fn from_files(files: BTreeMap<String, Bytes>) -> Self {
        let assets = files.into_iter().map(|(name, bytes)| {
            let asset = Asset::new(&name, bytes);
            (name, asset)
        });
        Self { by_name: assets.collect() }
    }
}

impl OwnAssets {
    fn load() -> Self {
        let mut by_name = BTreeMap::new();
        for name in EmbeddedFiles::iter().filter(|name| !name.ends_with(".css")) {
            let Some(file) = EmbeddedFiles::get(&name) else { continue };
            let asset = Asset::new(&name, strip_comments(&name, file.data.into_owned()).into());
            by_name.insert(name.into_owned(), asset);
        }
        for (name, module) in build_translation_modules(&by_name) {
            let asset = Asset::new(&name, module.into());
            by_name.insert(name, asset);
        }
        let files = by_name.iter().map(|(name, asset)| (name.clone(), asset.bytes.clone())).collect();
        let bundle = AssetBundle::new(&files);
        Self { base: format!("/assets/{}", bundle.hash()), bundle, assets: Arc::new(Assets { by_name }) }
    }
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map(|(_name, extension)| extension) {
        Some("js") => "text/javascript; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("webmanifest") => "application/manifest+json",
        _other => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use marquee_cluster::membership::release_assets::BUNDLE_BYTES_MAX;

    use super::*;

    #[test]
    fn every_imported_module_exists() {
        let scripts = OWN.assets.by_name.iter().filter(|(name, _asset)| name.ends_with(".js"));
        for (name, asset) in scripts {
            let text = asset.text();
            let lines = text.lines().filter(|line| line.starts_with("import ")).count();
            let at_once: Vec<_> = static_imports(name, asset).collect();
            assert_eq!(at_once.len(), lines, "{name}");
            let later = text.split("import(\"").skip(1).filter_map(|rest| rest.split('"').next());
            for wanted in at_once.into_iter().chain(later.map(|from| resolve_import(name, from))) {
                assert!(OWN.assets.by_name.contains_key(&wanted), "{name} imports {wanted}");
            }
        }
    }

    #[test]
    fn earlier_releases_accept_the_bundle() {
        let bytes: usize =
            OWN.assets.by_name.iter().map(|(name, asset)| name.len() + asset.bytes.len()).sum();
        assert!(bytes < BUNDLE_BYTES_MAX / 2, "{bytes}");
        let sample = AssetBundle::new(&BTreeMap::from([("a.js".to_owned(), Bytes::from("b"))]));
        assert_eq!(sample.hash(), &blake3::hash(b"\x01\x81\xa4a.js\xc4\x01b").to_hex()[..16]);
    }

    #[test]
    fn lazily_loaded_modules_are_not_preloaded() {
        let named = modules_to_preload("editor/page.js");
        assert!(named.contains(&"editor/tools.js"), "{named:?}");
        for name in ["editor/tool-draw.js", "editor/panel.js", "editor/storing.js"] {
            assert!(!named.contains(&name) && OWN.assets.by_name.contains_key(name), "{name} in {named:?}");
        }
        // Lazily loaded modules must load their own translations.
        let kills = modules_to_preload("editor/kills-page.js");
        for (name, asset) in OWN.assets.by_name.iter().filter(|(name, _asset)| name.starts_with(EDITOR_DIR)) {
            let is_first = named.contains(&name.as_str()) || kills.contains(&name.as_str());
            let says = asset.text().contains("from \"../texts.js\"");
            assert!(
                !says || is_first || name == "editor/tool-words.js",
                "{name} uses translations that may not be loaded"
            );
        }
        let said = OWN.assets.by_name["texts/hall-en.js"].text();
        assert!(said.contains("editor-state-saved") && !said.contains("editor-fault"), "{said}");
        assert!(OWN.assets.by_name["texts/tools-en.js"].text().contains("editor-fault-twice"));
    }

    #[test]
    fn page_preloads_each_module_once() {
        let named = modules_to_preload("seat-map/page.js");
        for name in ["seat-map/page.js", "seat-map/picture.js", "api.js", "nodes.js"] {
            assert_eq!(named.iter().filter(|named| **named == name).count(), 1, "{name} in {named:?}");
        }
        assert!(modules_to_preload("no-such.js").is_empty());
    }

    #[test]
    fn the_seat_finder_and_its_texts_load_on_demand() {
        let named = modules_to_preload("seat-map/page.js");
        for name in ["seat-map/finder.js", "seat-map/proposal.js", "seat-map/neighbours.js"] {
            assert!(!named.contains(&name) && OWN.assets.by_name.contains_key(name), "{name} in {named:?}");
        }
        assert!(!OWN.assets.by_name["texts/seats-en.js"].text().contains("best-for-you"));
        assert!(OWN.assets.by_name["texts/choosing-en.js"].text().contains("best-for-you"));
    }

    #[test]
    fn only_comments_and_indentation_are_stripped() {
        let written = "/** What it\n * does. */\nimport { a } from \"./a.js\";\n\n// Why.\n  const b = a / 2; // half\n  /* one line */\nexport { b };\n";
        let sent = strip_comments("a.js", written.as_bytes().to_vec());
        let left = "import { a } from \"./a.js\";\nconst b = a / 2; // half\nexport { b };\n";
        assert_eq!(String::from_utf8(sent).unwrap(), left);
        assert_eq!(strip_comments("icon.svg", b"// a\n".to_vec()), b"// a\n");
        // No script may have code after the `*/` that ends a comment, because the whole line is stripped.
        for name in EmbeddedFiles::iter().filter(|name| name.ends_with(".js")) {
            let file = EmbeddedFiles::get(&name).unwrap();
            let text = std::str::from_utf8(&file.data).unwrap();
            let behind = |line: &&str| {
                line.contains("*/")
                    && line.trim_start().starts_with(['*', '/'])
                    && !line.trim_end().ends_with("*/")
            };
            assert_eq!(text.lines().find(behind), None, "{name}");
        }
    }

    #[test]
    fn compressed_assets_round_trip() {
        use std::io::Read;
        let asset = &OWN.assets.by_name["api.js"];
        let mut text = Vec::new();
        flate2::read::GzDecoder::new(&gzip(&asset.bytes)[..]).read_to_end(&mut text).unwrap();
        assert_eq!(text, asset.bytes);
        let compressed = brotli(&asset.bytes);
        let mut text = Vec::new();
        brotli::Decompressor::new(&compressed[..], 4096).read_to_end(&mut text).unwrap();
        assert_eq!(text, asset.bytes);
        assert!(compressed.len() < gzip(&asset.bytes).len());
    }
}
