//! `marquee restore --recovery-file`.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::Value;

use crate::process::{create_temp_dir, decode_utf8, run};

/// Restores from the fixture's `archive` directory, with a recovery file of the first format.
pub(super) async fn restore_on_a_new_machine(archive: &Path, tickets: u64) {
    let machine = create_temp_dir();
    let file = machine.path().join("marquee-recovery.toml");
    let etc = machine.path().join("etc");
    let config = etc.join("node.toml");
    let data = machine.path().join("data");
    let write_file = |key: &str| {
        let text = format!(
            "format = 1\n[configuration.storage]\ndata_dir = {data:?}\nencryption = {{ key_env = 'LOST' }}\n\
             [settings]\n'cluster.archive.location' = {archive:?}\n'cluster.archive.key_file' = {{ text = '{}' }}\n",
            key.repeat(32)
        );
        fs::write(&file, text).unwrap();
    };
    let count_tickets = async |arguments: &[&str]| {
        let output = run(&[arguments, &["--json", "--config", config.to_str().unwrap()][..]].concat()).await;
        let result = serde_json::from_slice::<Value>(&output.stdout).unwrap_or_default();
        result["tickets_valid"].as_u64().ok_or_else(|| decode_utf8(&output.stderr))
    };
    let restore = ["restore", "--recovery-file", file.to_str().unwrap()];

    write_file("b2");
    let error = count_tickets(&restore[..]).await.unwrap_err();
    assert!(error.contains("the key is wrong"), "{error}");
    assert!(!etc.exists() && !data.exists(), "a failed restore leaves no files");

    write_file("a1");
    assert_eq!(count_tickets(&restore[..]).await, Ok(tickets));
    assert!(fs::read(data.join("log.redb")).unwrap().starts_with(b"MARQUEE-XTS"));
    let key = etc.join("node.files/cluster.archive.key_file");
    assert_eq!(key.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(count_tickets(&["backup", "verify"][..]).await, Ok(tickets));

    // Only the data is lost, and the configuration has no archive, as with replicated settings.
    fs::remove_dir_all(&data).unwrap();
    let own = format!("[storage]\ndata_dir = {data:?}\n");
    fs::write(&config, &own).unwrap();
    assert_eq!(count_tickets(&restore[..]).await, Ok(tickets));
    assert_eq!(fs::read_to_string(&config).unwrap(), own);
}
