//! Checks the sample configurations that operators copy: they parse, list every setting and show the real
//! defaults.

use std::path::Path;

use marquee_config::Settings;

const SAMPLE_FILES: [&str; 2] = ["node.toml", "demo.toml"];

fn read_sample(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).expect("the sample file exists")
}

/// Returns the sample with its commented-out defaults uncommented.
fn uncomment_defaults(text: &str) -> String {
    let is_setting =
        |line: &str| line.starts_with('#') && line[1..].starts_with(|c: char| c.is_ascii_lowercase());
    let lines = text.lines().map(|line| if is_setting(line) { &line[1..] } else { line });
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn every_sample_parses() {
    for name in SAMPLE_FILES {
        Settings::parse(&read_sample(name), name).unwrap_or_else(|mistake| panic!("{mistake}"));
    }
}

#[test]
fn defaults_shown_in_samples_are_correct() {
    for name in SAMPLE_FILES {
        let text = read_sample(name);
        let reported = uncomment_defaults(&text);
        assert!(name != "node.toml" || reported.len() < text.len(), "{name} shows no defaults");
        assert_eq!(Settings::parse(&reported, name), Settings::parse(&text, name), "{name}");
    }
}

#[test]
fn production_sample_lists_every_setting() {
    let reported = uncomment_defaults(&read_sample("node.toml").replace("\n##", "\n"));
    // `http.tls` and `http.acme` are alternatives.
    Settings::parse(&reported.replace("\ntls = ", "\n#tls = "), "node.toml")
        .expect("the disabled examples are valid");
    let tables = [
        "node",
        "http",
        "http.acme",
        "network",
        "dns",
        "storage",
        "limits",
        "[tills]",
        "logging",
        "cluster.selling",
        "cluster.shop",
        "cluster.site",
        "cluster.catalog",
        "cluster.accounts",
        "cluster.accounts.password",
        "cluster.payments",
        "cluster.mail",
        "cluster.relay",
        "cluster.visitor_quotas",
        "cluster.organizations",
        "cluster.webhooks",
        "cluster.wallets",
        "cluster.wallets.apple",
        "cluster.wallets.google",
        "cluster.seller",
        "cluster.retention",
        "cluster.replication",
        "cluster.repair",
        "cluster.archive",
        "cluster.regions.us-east",
        "cluster.trust",
    ];
    for table in tables {
        // The error for an unknown key lists the valid keys.
        let probe = format!("[{table}]\nno_such_setting = 1");
        let answer = Settings::parse(&probe, "probe").expect_err("an unknown key should be rejected").detail;
        let (_, known) = answer.split_once("expected one of: ").expect("the list of known settings");
        let (_, rest) = reported.split_once(&format!("\n[{table}]\n")).expect("the sample has the table");
        let section = rest.split("\n[").next().unwrap_or_default();
        for key in known.split(", ").filter(|key| !tables.contains(&format!("{table}.{key}").as_str())) {
            assert!(
                section.lines().any(|line| line.starts_with(&format!("{key} = "))),
                "{table}.{key} is missing from the sample"
            );
        }
    }
}
