//! Keeps the manual in step with the product. Run with `WRITE_DOCS=1` to regenerate the reference pages.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use marquee_simulations::fleet::{Executable, Fleet, poll_until};
use rustix::process::{Pid, Signal, kill_process_group};

use crate::client::Client;
use crate::process::{TEST_TIMEOUT, binary_path, create_temp_dir, decode_utf8};

/// Separates the introduction of a reference page, which is edited directly, from its generated part.
const GENERATED_MARKER: &str = "<!-- The rest of this page is generated. Update it with: \
                         WRITE_DOCS=1 cargo test -p marquee-tests docs:: -->\n";

/// Prefixes of the metrics that need an active waiting room, an SMTP server, a backup or HTTPS. `tests/monitoring`
/// checks them.
const CONDITIONAL_METRICS: [&str; 6] = [
    "marquee_box_office_closed",
    "marquee_waiting_room_",
    "marquee_email_send",
    "marquee_email_servers_",
    "marquee_backup_last_",
    "marquee_https_certificate_",
];

/// The options that every command takes.
const COMMON_OPTIONS: [&str; 2] = ["--ca-file", "--help"];

/// The options with which a command reaches a running node.
const CONNECTION_OPTIONS: [&str; 7] =
    ["--node", "--email", "--password", "--password-stdin", "--code", "--access-token", "--config"];

fn repository_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(repository_root().join(path)).unwrap()
}

fn check_generated(path: &str, generated: &str) {
    let page = read(path);
    let (introduction, _generated) = page.split_once(GENERATED_MARKER).unwrap();
    let expected = format!("{introduction}{GENERATED_MARKER}{generated}");
    if std::env::var_os("WRITE_DOCS").is_some() {
        fs::write(repository_root().join(path), expected).unwrap();
    } else {
        assert!(page == expected, "{path} is out of date: run this test with WRITE_DOCS=1 and commit it");
    }
}

/// Concatenates the fenced code blocks of one language.
fn code_blocks(page: &str, language: &str) -> String {
    let blocks = page.split("```").skip(1).step_by(2);
    blocks.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// The text outside fenced code blocks.
fn strip_code_blocks(page: &str) -> String {
    page.split("```").step_by(2).collect()
}

/// Kills the tutorial's shell and the nodes that it started, even if the test fails.
struct ProcessGroup(Pid);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // The group no longer exists if the tutorial stopped all of its processes.
        _ = kill_process_group(self.0, Signal::KILL);
    }
}

#[tokio::test]
async fn the_tutorial_prints_the_output_that_it_shows() {
    let page = read("docs/tutorial.md");
    let folder = create_temp_dir();
    let file = |name: &str| folder.path().join(name);
    std::os::unix::fs::symlink(fs::canonicalize(binary_path()).unwrap(), file("marquee")).unwrap();
    let mut shell = tokio::process::Command::new("bash")
        .args(["-euxo", "pipefail", "-c", &code_blocks(&page, "sh")])
        .env_clear()
        .env("PATH", format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap()))
        .env("TMPDIR", folder.path())
        .current_dir(folder.path())
        .stdin(Stdio::null())
        .stdout(fs::File::create(file("stdout.log")).unwrap())
        .stderr(fs::File::create(file("stderr.log")).unwrap())
        .process_group(0)
        .spawn()
        .unwrap();
    let _group = ProcessGroup(Pid::from_raw(shell.id().unwrap().try_into().unwrap()).unwrap());
    let status = tokio::time::timeout(2 * TEST_TIMEOUT, shell.wait()).await;
    let stdout = read(file("stdout.log"));
    let trace = read(file("stderr.log"));
    assert!(matches!(status, Ok(Ok(status)) if status.success()), "{status:?}\n{stdout}\n{trace}");
    assert_eq!(stdout, code_blocks(&page, "text"), "{trace}");
}

/// The tests of `marquee-config` check that the sample lists every setting and that its defaults are correct.
#[test]
fn the_configuration_reference_matches_the_sample() {
    let mut page = String::new();
    let mut table = String::new();
    let mut comment = String::new();
    for line in read("config/node.toml").lines() {
        if let Some(words) = line.strip_prefix("# ") {
            comment = format!("{comment} {words}").trim().to_owned();
            continue;
        }
        let description = link_pages(&std::mem::take(&mut comment));
        let entry = line.trim_start_matches('#');
        if entry.starts_with('[') {
            // A table without a comment is a second example of the previous table.
            table = if description.is_empty() { String::new() } else { entry.replace(['[', ']'], "") };
            if !table.is_empty() {
                page += &format!("\n## `{entry}`\n\n{description}\n\n| Setting | Description |\n|---|---|\n");
            }
        } else if let Some((key, value)) = entry.split_once(" = ")
            && !table.is_empty()
        {
            assert!(!description.is_empty(), "{table}.{key} has no comment in config/node.toml");
            let kind = if line.len() - entry.len() == 1 { "Default" } else { "Example" };
            page += &format!("| `{table}.{key}` | {description}<br>{kind}: `{value}` |\n");
        }
    }
    let reference = read("docs/configuration.md");
    let (introduction, _generated) = reference.split_once(GENERATED_MARKER).unwrap();
    let common: Vec<&str> =
        introduction.lines().filter_map(|row| row.strip_prefix("| [`")?.split('`').next()).collect();
    assert_eq!(common.len(), 20, "{common:?}");
    for key in common {
        let exists = page.contains(&format!("| `{key}` |")) || page.contains(&format!("## `[{key}]`"));
        assert!(exists, "docs/configuration.md opens with the unknown setting {key}");
    }
    check_generated("docs/configuration.md", &page);
}

/// Turns each `docs/PAGE.md` into a link.
fn link_pages(comment: &str) -> String {
    let link = |word: &str| match word.strip_prefix("docs/").and_then(|page| page.split_once(".md")) {
        Some((name, rest)) => format!("[{name}.md]({name}.md){rest}"),
        None => word.to_owned(),
    };
    comment.split(' ').map(link).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_command_reference_matches_the_help() {
    let common = Help::read(&[]).select(&COMMON_OPTIONS);
    let connection = Help::read(&["cluster", "move"]).select(&CONNECTION_OPTIONS);
    let mut page = format!(
        "\n## Common options\n\nEvery command takes these options.\n\n```text\n{}\n```\n\
         \n## Connection options\n\nA command that links to this section takes these options.\n\n```text\n{}\n```\n",
        common.concat().trim_end(),
        connection.concat().trim_end(),
    );
    page += &command_reference(&[], &common, &connection);
    assert!(page.contains("### marquee cluster drill box-office-lost\n"), "nested commands are missing");
    check_generated("docs/cli.md", &page);
}

/// The help of a command without the shared options, followed by that of all its subcommands.
fn command_reference(command: &[&str], common: &[String], connection: &[String]) -> String {
    let level = if command.len() < 2 { "##" } else { "###" };
    let title = [&["marquee"], command].concat().join(" ");
    let mut help = Help::read(command);
    let has_common = help.remove(common);
    assert!(has_common, "{title} lacks a common option");
    let has_connection = help.remove(connection);
    let mut page = format!("\n{level} {title}\n\n```text\n{}\n```\n", help.text());
    if has_connection {
        page += "\nAlso takes the [connection options](#connection-options).\n";
    }
    // The groups of `marquee cluster` begin with Inspect.
    let list = help.before.lines().skip_while(|line| !["Commands:", "Inspect:"].contains(line));
    let list = list.take_while(|line| *line != "Arguments:");
    // Wrapped descriptions are indented further, which leaves an empty name.
    let names = list.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    for name in names.filter(|name| !["", "help"].contains(name)) {
        page += &command_reference(&[command, &[name]].concat(), common, connection);
    }
    page
}

/// The output of `--help`, divided at its list of options.
struct Help {
    before: String,
    /// The lines of each option, including any blank line after it.
    options: Vec<String>,
    after: String,
}

impl Help {
    fn read(command: &[&str]) -> Self {
        // The help shows the values of environment variables and wraps at `COLUMNS`.
        let output = Command::new(binary_path()).args(command).arg("--help").env_clear().output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let text = decode_utf8(&output.stdout);
        let mut lines = text.lines().map(|line| format!("{}\n", line.trim_end())).peekable();
        let before = lines.by_ref().take_while(|line| line != "Options:\n").collect();
        let mut options = Vec::new();
        while let Some(line) = lines.next_if(|line| line.starts_with([' ', '\n'])) {
            if line.starts_with("  -") || line.starts_with("      --") {
                options.push(line);
            } else {
                options.last_mut().unwrap().push_str(&line);
            }
        }
        Self { before, options, after: lines.collect() }
    }

    /// Returns the options with these long names.
    fn select(&self, names: &[&str]) -> Vec<String> {
        let find = |name: &&str| {
            let has_name = |option: &&String| {
                option.split_whitespace().find(|word| word.starts_with("--")) == Some(*name)
            };
            self.options.iter().find(has_name).unwrap().clone()
        };
        names.iter().map(find).collect()
    }

    /// Removes a set of options if the command has all of them, with the same descriptions. Returns whether it did.
    fn remove(&mut self, shared: &[String]) -> bool {
        // A help with only short descriptions has another layout, and does not mention `-h` as a summary.
        let words = |option: &String| {
            option.replace("(see a summary with '-h')", "").split_whitespace().collect::<Vec<_>>().join(" ")
        };
        let shared: BTreeSet<String> = shared.iter().map(words).collect();
        let has_all = shared.is_subset(&self.options.iter().map(words).collect());
        if has_all {
            self.options.retain(|option| !shared.contains(&words(option)));
        }
        has_all
    }

    fn text(&self) -> String {
        let mut text = self.before.clone();
        if !self.options.is_empty() {
            text += &format!("Options:\n{}\n\n", self.options.concat().trim_end());
        }
        (text + &self.after).trim_end().to_owned()
    }
}

/// Exported only for the alert rules of the previous release.
const METRIC_ALIASES: [&str; 5] = [
    "marquee_group_is_home ",
    "marquee_group_has_home ",
    "marquee_group_letters_waiting ",
    "marquee_answers_total ",
    "marquee_refusals_total ",
];

#[tokio::test]
async fn the_monitoring_page_lists_exactly_the_exported_metrics() {
    let documented: BTreeSet<String> = read("docs/monitoring.md")
        .lines()
        .filter(|line| line.starts_with("| `marquee_"))
        .filter(|line| !CONDITIONAL_METRICS.iter().any(|prefix| line.starts_with(&format!("| `{prefix}"))))
        .map(|row| row.split(['|', '`', ' ']).filter(|cell| !cell.is_empty()).take(2).collect::<Vec<_>>())
        .map(|name_and_type| name_and_type.join(" "))
        .collect();
    let folder = create_temp_dir();
    let program = Executable { file: binary_path(), before: Vec::new() };
    let mut fleet = Fleet::start(program, 3, folder.path()).await.unwrap();
    // A metric appears only once it has a value, so cause a rejected request.
    Client::new(&format!("http://{}", fleet.address(1))).get("/v1/nothing").await.expect_status(404);
    let monitor = Client::new(&format!("http://{}", fleet.monitor_address(1)));
    let mut exported = BTreeSet::new();
    let complete = poll_until("every documented metric", async || {
        let metrics = decode_utf8(&monitor.get("/metrics").await.bytes);
        exported.extend(metrics.lines().filter_map(|line| line.strip_prefix("# TYPE ")).map(str::to_owned));
        exported.retain(|metric| !METRIC_ALIASES.iter().any(|alias| metric.starts_with(alias)));
        exported.is_superset(&documented).then_some(())
    })
    .await;
    fleet.stop_all().await.unwrap();
    let differences: Vec<_> = exported.symmetric_difference(&documented).collect();
    assert!(complete.is_ok() && differences.is_empty(), "docs/monitoring.md differs in {differences:?}");
}

#[test]
fn alerts_and_dashboards_use_only_documented_metrics() {
    let manual = read("docs/monitoring.md");
    let dashboards = ["overview", "on-sale", "cluster", "payments-email"];
    let dashboards = dashboards.map(|name| format!("config/monitoring/{name}.json"));
    for path in dashboards.iter().map(String::as_str).chain(["docs/alerts.yml"]) {
        let text = read(path);
        let words = text.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
        for name in words.filter(|word| word.starts_with("marquee_")) {
            let name = name.trim_end_matches("_bucket").trim_end_matches("_count");
            assert!(manual.contains(&format!("| `{name}` |")), "{path} uses the unknown metric {name}");
        }
    }
}

#[test]
fn every_alert_links_to_its_runbook_entry() {
    let rules = read("docs/alerts.yml");
    let entries = heading_anchors(&read("docs/runbook.md"));
    let alerts: Vec<_> = rules.split("- alert: ").skip(1).collect();
    assert!(!alerts.is_empty());
    for alert in alerts {
        let anchor = alert.lines().next().unwrap().to_lowercase();
        assert!(entries.contains(&anchor), "docs/runbook.md has no entry for {anchor}");
        assert!(alert.contains(&format!("runbook: docs/runbook.md#{anchor}\n")), "{anchor} has no link");
    }
}

/// The anchors that GitHub derives from the headings of a page.
fn heading_anchors(page: &str) -> BTreeSet<String> {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
    };
    strip_code_blocks(page).lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}

fn files_in(directory: &str) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(repository_root().join(directory)).unwrap().map(|entry| entry.unwrap().path())
}

fn pages_in(directory: &str) -> impl Iterator<Item = PathBuf> {
    files_in(directory).filter(|path| path.extension().is_some_and(|extension| extension == "md"))
}

/// The path within `docs/` and the text of each page, with its lines joined.
fn manual_pages() -> impl Iterator<Item = (String, String)> {
    ["docs", "docs/guides"].into_iter().flat_map(pages_in).map(|page| {
        let name = page.strip_prefix(repository_root().join("docs")).unwrap().display().to_string();
        (name, read(&page).split_whitespace().collect::<Vec<_>>().join(" "))
    })
}

/// The file and the anchor of each link that is not an absolute URL. Either can be empty.
fn relative_links(page: &str) -> Vec<(String, String)> {
    let outside_code: String = strip_code_blocks(page).split('`').step_by(2).collect();
    let links = outside_code.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    links
        .filter(|link| !link.contains(':'))
        .map(|link| link.split_once('#').unwrap_or((link, "")))
        .map(|(file, anchor)| (file.to_owned(), anchor.to_owned()))
        .collect()
}

/// The paths within `docs/` of the pages that the book lists under one reader.
fn pages_for(reader: &str) -> Vec<String> {
    let summary = read("docs/SUMMARY.md");
    let (_before, rest) = summary.split_once(&format!("- [{reader}]()\n")).unwrap();
    let entries = rest.lines().take_while(|line| line.starts_with("  - "));
    entries.flat_map(relative_links).map(|(file, _anchor)| file).collect()
}

#[test]
fn every_relative_link_resolves() {
    let folders = ["", "docs", "docs/guides", ".github", "config", "config/demo", "simulations", "tests"];
    let manual = repository_root().join("docs").canonicalize().unwrap();
    let is_in_manual = |path: &Path| path.canonicalize().is_ok_and(|path| path.starts_with(&manual));
    let mut broken = Vec::new();
    for page in folders.into_iter().flat_map(pages_in) {
        for (file, anchor) in relative_links(&read(&page)) {
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(&file) };
            if !target.exists() || !(anchor.is_empty() || heading_anchors(&read(&target)).contains(&anchor)) {
                broken.push(format!("{}: {file}#{anchor}", page.display()));
            } else if is_in_manual(&page) && !is_in_manual(&target) {
                broken.push(format!("{}: {file} is not part of the book", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn the_index_and_the_book_list_every_page() {
    for list in ["README.md", "SUMMARY.md"] {
        let links = read(format!("docs/{list}"));
        for (name, _text) in manual_pages().filter(|(name, _text)| name != list && name != "SUMMARY.md") {
            assert!(links.contains(&format!("]({name})")), "docs/{list} lacks {name}");
        }
    }
}

#[test]
fn sellers_pages_neither_explain_replication_nor_link_to_operators_pages() {
    let others = [pages_for("Operators"), pages_for("Internals")].concat();
    for name in [pages_for("Guides for sellers"), pages_for("Reference for sellers")].concat() {
        let text = read(format!("docs/{name}"));
        for word in ["quorum", "Raft", "replica", "leader"] {
            assert!(!text.contains(word), "{name} is for sellers, but mentions \"{word}\"");
        }
        for (file, _anchor) in relative_links(&text) {
            let is_for_others = others.iter().any(|other| other == file.trim_start_matches("../"));
            assert!(!is_for_others, "{name} is for sellers, but links to {file}");
        }
    }
}

#[test]
fn every_image_is_used() {
    let pages: String = manual_pages().map(|(_name, text)| text).chain([read("README.md")]).collect();
    for image in files_in("docs/images") {
        let name = image.file_name().unwrap().to_str().unwrap();
        assert!(pages.contains(&format!("images/{name})")), "no page shows docs/images/{name}");
    }
}

/// In a guide, bold text is a label, or several labels joined by arrows.
#[test]
fn the_guides_use_the_labels_of_the_pages() {
    let messages: String = files_in("node/texts/languages/en").map(read).collect();
    for (name, text) in manual_pages().filter(|(name, _text)| name.starts_with("guides/")) {
        for label in text.split("**").skip(1).step_by(2).flat_map(|bold| bold.split(" → ")) {
            assert!(messages.contains(&format!(" = {label}\n")), "{name}: no page has the label {label}");
        }
    }
}

#[test]
fn feature_levels_appear_only_in_the_upgrade_guide_internals_and_references() {
    let allowed = ["upgrading.md", "changelog.md", "cli.md", "configuration.md", "errors.md", "routes.md"];
    let internals = pages_for("Internals");
    for (name, text) in manual_pages().chain([("../README.md".to_owned(), read("README.md"))]) {
        if allowed.contains(&name.as_str()) || internals.contains(&name) {
            continue;
        }
        let text = text.to_lowercase();
        let has_number = text.split(" level ").skip(1).any(|rest| rest.starts_with(char::is_numeric));
        assert!(!has_number && !text.contains("feature level"), "{name} mentions a feature level");
    }
}
