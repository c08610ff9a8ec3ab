use std::fs;

use super::*;
use crate::{GatewayKind, WalletKind};

fn shared(text: &str) -> SharedSettings {
    SharedSettings::parse_file(text, "x.toml").unwrap()
}

fn resolve(values: &SharedSettings, node: &str) -> Result<Settings, InvalidSetting> {
    let node = Settings::parse(node, "x.toml").unwrap();
    values.resolve(&node, Path::new("/copy"))
}

#[test]
fn sample_is_self_contained_and_a_box_office_gets_no_secret() {
    let folder = tempfile::tempdir().unwrap();
    let secret = "5e".repeat(32);
    let (_node, sample) = include_str!("../../../node.toml").split_once("\n[cluster.selling]").unwrap();
    let sample = format!("[cluster.selling]{}", sample.replace("\n##", "\n"));
    for name in sample.split("\"/etc/marquee/").skip(1).filter_map(|rest| rest.split('"').next()) {
        if name != "pages" {
            fs::write(folder.path().join(name), format!("{secret}\n")).unwrap();
        }
    }
    fs::create_dir(folder.path().join("pages")).unwrap();
    fs::write(folder.path().join("pages/terms.md"), "# Terms").unwrap();
    let mut values = shared(&sample.replace("/etc/marquee", folder.path().to_str().unwrap()));
    assert!(values.check_replicable().is_err());
    values.embed_files().unwrap();
    drop(folder);
    values.check_replicable().unwrap();

    let node = "node.region = 'eu-west'\nhttp.public_url = 'https://tickets.example.com'";
    let full = resolve(&values, node).unwrap().cluster;
    for source in [full.archive.key_source(), full.payments.api_key, full.mail.servers[0].password.clone()] {
        assert_eq!(source.unwrap().read().unwrap().expose(), secret);
    }
    assert_eq!(full.seller.pages.unwrap(), Path::new("/copy/cluster.seller.pages"));
    assert!(!format!("{values:?} {:?}", values.redacted()).contains(&secret));

    let public = values.for_box_office();
    let text = format!("{:?}", public.0);
    assert!(!text.contains(&secret) && !text.contains("smtp.example.com"), "{text}");
    assert_eq!(public.files(), [("cluster.seller.pages/terms.md".to_owned(), "# Terms")]);
    let office = resolve(&public, node).unwrap().cluster;
    assert!(office.mail.is_enabled() && office.mail.is_withheld() && office.archive.location.is_none());
    assert_eq!((office.payments.gateway, office.payments.via_full_node), (GatewayKind::Stripe, true));
    assert_eq!(office.wallets.elsewhere, [WalletKind::Apple, WalletKind::Google]);
    assert!(!resolve(&shared("").for_box_office(), "").unwrap().cluster.mail.is_enabled());
}

#[test]
fn keys_of_a_newer_version_are_ignored() {
    let values = shared(
        "[cluster]\nlater.on = true\nselling = { later = 1, ticket_limit = 4 }\n\
         mail = { from = 'a@example.com', servers = [{ url = 'smtps://example.com', later = 1 }] }",
    );
    let cluster = resolve(&values, "").unwrap().cluster;
    assert_eq!((cluster.selling.ticket_limit, cluster.mail.servers.len()), (4, 1));
    values.check_change(&shared(""), &["cluster.later".to_owned()]).unwrap();
    assert!(shared("").check_change(&shared(""), &["cluster.later".to_owned()]).is_err());
}

#[test]
fn invalid_changes_are_rejected_without_quoting_secrets() {
    let long = "x".repeat(TOTAL_BYTES_MAX);
    for (key, value, expected) in [
        ("cluster.selling.hold", "5s", "from 30s"),
        ("cluster.selling.hodl", "5m", "unknown setting"),
        ("http.listen", "8080", "not a cluster setting"),
        ("cluster.a = 1\nb", "1", "not a key"),
        ("cluster.payments.via_full_node", "true", "automatically"),
        ("cluster.payments.api_key", "hunter2", "is a secret"),
        ("cluster.payments.api_key.file", "key", "was not read"),
        ("cluster.mail.servers", "smtps://me:hunter2@example.com", "expected a sequence"),
        ("cluster.mail.servers", "smtps://me:hunter2/x@example.com", "expected a sequence"),
        ("cluster.seller", "['a', 'b', 'c@example.com', 'pages']", "is a section"),
        ("cluster.seller.pages", "{ '../terms.md' = 'a' }", "Markdown"),
        ("cluster.archive.key_file", "{ text = 'hunter2' }", "64 hexadecimal"),
        ("cluster.seller.address", long.as_str(), "2 MiB"),
    ] {
        let mut set = SharedSettings::default();
        set.assign(key, value).unwrap();
        let checked = shared("").check_change(&set, &[]).and_then(|()| set.check_replicable());
        let error = checked.and_then(|()| resolve(&set, "")).unwrap_err().to_string();
        assert!(error.contains(expected) && !error.contains("hunter2"), "{key}: {error}");
    }
}

#[test]
fn equivalent_values_are_equal() {
    let one = shared("[cluster]\nselling.hold = '10m'\ncatalog.size = '2MiB'\norganizations.fee_percent = 2");
    let other =
        shared("[cluster]\nselling.hold = '600s'\ncatalog.size = '2048KiB'\norganizations.fee_percent = 2.0");
    for key in one.keys() {
        assert_eq!(one.canonical_value(key), other.canonical_value(key));
        assert_eq!(other.is_default(key), key == "cluster.selling.hold");
    }
}
