//! Devices of the tills whose home node is this node.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// The devices of one till. A till that is not listed in the configuration prints through the browser, and
/// its clerk confirms card payments manually.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TillDevices {
    /// The till's id, as shown on its page.
    pub id: String,
    /// IP address and port of an 80 mm ESC/POS printer on the node's network. The port is typically 9100.
    pub printer: Option<SocketAddr>,
    /// The cash drawer connected to the printer. Default: none.
    pub drawer: CashDrawer,
    /// The card terminal. Default: a standalone terminal that the node does not control.
    pub terminal: Option<TerminalKind>,
    /// Path of the executable that talks to the country's fiscal signing device.
    pub signer: Option<PathBuf>,
}

/// A cash drawer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CashDrawer {
    /// No drawer, or one that is opened manually.
    #[default]
    None,
    /// The printer opens the drawer.
    Plain,
    /// The printer opens the drawer, and a sensor reports whether it opened.
    Sensed,
}

/// A card terminal that the node controls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TerminalKind {
    /// A simulated terminal for training. It moves no money.
    Simulated,
}

pub(crate) fn validation_rules(tills: &[TillDevices]) -> impl Iterator<Item = ValidationRule> {
    tills.iter().enumerate().flat_map(|(nth, till)| {
        let is_id = till.id.strip_prefix("til_").is_some_and(|digits| digits.len() == 26);
        let is_first = tills[..nth].iter().all(|other| other.id != till.id);
        [
            rule(
                format!("tills[{nth}].id"),
                is_id && is_first,
                "must be the id shown on the till's page (til_…), and each till may be listed only once",
            ),
            rule(
                format!("tills[{nth}].drawer"),
                till.drawer == CashDrawer::None || till.printer.is_some(),
                "requires a printer, which opens the drawer",
            ),
        ]
    })
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn till_ids_are_unique_and_a_drawer_requires_a_printer() {
        let till = "[[tills]]\nid = \"til_00000000000000000808000080\"\n";
        for (text, key) in [
            (format!("{till}printer = \"192.0.2.9:9100\"\ndrawer = \"sensed\""), None),
            (format!("{till}drawer = \"plain\""), Some("tills[0].drawer")),
            (format!("{till}{till}"), Some("tills[1].id")),
            ("[[tills]]\nid = \"1\"".to_owned(), Some("tills[0].id")),
        ] {
            assert_eq!(
                Settings::parse(&text, "x").err().map(|mistake| mistake.key).as_deref(),
                key,
                "{text}"
            );
        }
    }
}
