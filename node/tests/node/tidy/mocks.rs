//! Keeps tests and drills away from the real Stripe, which a node without a webhook secret calls as soon as it starts.

use std::fs;

use regex::Regex;

use super::{SKIPPED_FOLDERS, assert_none, entries, root};

/// The code that starts nodes for a test, a drill or a demo, in any language.
const FOLDERS: [&str; 5] =
    ["node/src/cli/cluster/chaos", "node/src/cli/demo", "node/tests", "simulations", "tests"];
/// The number of lines, from the one that selects the gateway, of which one must set `url`.
const SETTINGS_LINES: usize = 4;

#[test]
fn tests_select_stripe_only_with_the_url_of_a_mock() {
    let selection =
        Regex::new(r#"\bgateway(?: = |: )GatewayKind::Stripe|gateway["']?\s*[=:,]\s*\\?["']?stripe\b"#)
            .unwrap();
    // A payout account only names its gateway.
    let exception = Regex::new(r"PayoutAccount \{").unwrap();
    let url = Regex::new(r"(?:\b|\\n)url\b").unwrap();
    let mut pending = FOLDERS.map(|folder| root().join(folder)).to_vec();
    let mut selections = 0;
    let mut found = Vec::new();
    while let Some(path) = pending.pop() {
        if path.is_dir() {
            if !SKIPPED_FOLDERS.iter().chain(&["recorded", "tidy"]).any(|name| path.ends_with(name)) {
                pending.extend(entries(&path));
            }
            continue;
        }
        let Ok(text) = fs::read_to_string(&path) else { continue };
        let lines: Vec<&str> = text.lines().collect();
        for (index, line) in lines.iter().enumerate() {
            if selection.is_match(line) && !exception.is_match(line) {
                selections += 1;
                if !lines[index..].iter().take(SETTINGS_LINES).any(|line| url.is_match(line)) {
                    found.push(format!("{}:{}", path.display(), index + 1));
                }
            }
        }
    }
    assert!(selections > 0, "the pattern no longer finds the tests that use Stripe");
    assert_none("set cluster.payments.url to a mock, directly after the gateway", found);
}
