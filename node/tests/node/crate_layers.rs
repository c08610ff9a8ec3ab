//! A crate may depend only on crates listed before it in `docs/architecture.md`.

use std::fs;
use std::path::Path;

#[test]
fn crates_depend_only_on_earlier_layers() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let page = fs::read_to_string(root.join("docs/architecture.md")).unwrap();
    let (_before, table) = page.split_once("## Crates").unwrap();
    let rows =
        table.lines().skip_while(|line| !line.starts_with("| `")).take_while(|line| line.starts_with('|'));
    let mut above: Vec<String> = Vec::new();
    for row in rows {
        let folders = row.split('|').nth(1).unwrap().split('`').filter(|folder| folder.contains('/'));
        for folder in folders.map(|folder| folder.trim_end_matches('/')) {
            let manifest = fs::read_to_string(root.join(folder).join("Cargo.toml")).unwrap();
            let used = manifest.lines().filter(|line| line.starts_with("marquee-"));
            let own = format!("marquee-{}", folder.rsplit('/').next().unwrap());
            for used in used.map(|line| line.split(['.', ' ']).next().unwrap()).filter(|used| *used != own) {
                assert!(above.iter().any(|known| known == used), "{folder} may not use {used}");
            }
            above.push(own);
        }
    }
    let members = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let members =
        members.lines().find(|line| line.starts_with("members = ")).unwrap().matches('"').count() / 2;
    assert_eq!(above.len(), members, "the table must list every crate: {above:?}");
}
