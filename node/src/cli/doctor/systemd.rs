//! The privileges that the systemd unit gives a node, and that the shell of `marquee doctor` usually lacks.

use std::path::{Path, PathBuf};
use std::process::Command;

/// The properties of `marquee.service`, including its drop-ins, as `systemctl show` prints them.
pub(super) struct Unit(String);

impl Unit {
    /// Returns `None` unless systemd has a unit that starts a node with this configuration file.
    pub(super) fn load(config: &Path) -> Option<Self> {
        let output = Command::new("systemctl").args(["show", "marquee.service"]).output().ok()?;
        Self::parse(String::from_utf8(output.stdout).ok()?, &std::path::absolute(config).ok()?)
    }

    pub(super) fn can_bind_privileged_ports(&self) -> bool {
        self.words("AmbientCapabilities").any(|name| name == "cap_net_bind_service")
    }

    /// Returns `None` if there is no limit.
    pub(super) fn open_files_max(&self) -> Option<u64> {
        self.words("LimitNOFILESoft").next()?.parse().ok()
    }

    /// Returns whether the unit's sandbox lets the node write to a directory.
    pub(super) fn can_write(&self, directory: &Path) -> bool {
        let state = self.words("StateDirectory").map(|name| Path::new("/var/lib").join(name));
        let exceptions =
            self.words("ReadWritePaths").map(|path| PathBuf::from(path.trim_start_matches(['-', '+'])));
        self.words("ProtectSystem").all(|mode| mode != "strict")
            || state.chain(exceptions).any(|writable| directory.starts_with(writable))
    }

    fn parse(properties: String, config: &Path) -> Option<Self> {
        let unit = Self(properties);
        let is_own = unit.words("ExecStart").any(|word| Path::new(word) == config);
        is_own.then_some(unit)
    }

    fn words(&self, property: &'static str) -> impl Iterator<Item = &str> {
        let values = self.0.lines().filter_map(move |line| line.strip_prefix(property)?.strip_prefix('='));
        values.flat_map(str::split_whitespace)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_grants_its_privileges_only_to_its_own_configuration() {
        let start = "ExecStart={ path=/usr/bin/marquee ; argv[]=/usr/bin/marquee serve --config /etc/a.toml ; pid=0 }";
        let parse = |rest: &str, config: &str| Unit::parse(format!("{start}\n{rest}"), Path::new(config));
        let packaged = "LimitNOFILE=70000\nLimitNOFILESoft=65536\nAmbientCapabilities=cap_net_bind_service\n\
                        ProtectSystem=strict\nStateDirectory=marquee\nReadWritePaths=-/mnt/a /mnt/b\n";
        assert!(parse(packaged, "/etc/b.toml").is_none());

        let unit = parse(packaged, "/etc/a.toml").unwrap();
        assert!(unit.can_bind_privileged_ports());
        assert_eq!(unit.open_files_max(), Some(65_536));
        let directories = ["/mnt/a", "/mnt/b/archive", "/var/lib/marquee/archive", "/mnt/ab"];
        assert_eq!(directories.map(|path| unit.can_write(Path::new(path))), [true, true, true, false]);

        let bare = "LimitNOFILESoft=infinity\nAmbientCapabilities=\nProtectSystem=no\n";
        let unit = parse(bare, "/etc/a.toml").unwrap();
        assert!(!unit.can_bind_privileged_ports() && unit.can_write(Path::new("/mnt/a")));
        assert_eq!(unit.open_files_max(), None);
    }
}
