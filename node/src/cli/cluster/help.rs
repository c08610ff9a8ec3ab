//! Groups the commands in `marquee cluster --help`. Clap itself prints only one list.

use clap::Command;

const INSPECT: [&str; 7] = ["status", "watch", "nodes", "groups", "venues", "placements", "assignments"];
const RECOVER: [&str; 8] =
    ["promote", "conflicts", "recover", "missing", "reopen-sales", "reconcile", "write-off", "drill"];

/// Lists the commands under Inspect, Change and Recover. Change has all that the other two lack.
pub(in crate::cli) fn group_commands(cluster: Command) -> Command {
    let names = cluster.get_subcommands().map(Command::get_name);
    let change: Vec<&str> = names.filter(|name| !INSPECT.contains(name) && !RECOVER.contains(name)).collect();
    let style = *cluster.get_styles().get_header();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    for (heading, names) in [("Inspect", &INSPECT[..]), ("Change", &change[..]), ("Recover", &RECOVER[..])] {
        template.push_str(&format!("{style}{heading}:{style:#}\n{}\n", render_list(&cluster, names)));
    }
    template.push_str(&format!("{style}Options:{style:#}\n{{options}}"));
    cluster.help_template(template)
}

fn render_list(cluster: &Command, names: &[&str]) -> String {
    let commands = names.iter().filter_map(|name| cluster.find_subcommand(name)).enumerate();
    let mut list = Command::new("cluster")
        .subcommands(commands.map(|(index, command)| command.clone().display_order(index)))
        .disable_help_subcommand(true)
        .max_term_width(100)
        .help_template("{subcommands}");
    list.render_help().ansi().to_string()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::Arguments;

    #[test]
    fn every_command_is_listed_once_under_its_heading() {
        let cluster = Arguments::command().find_subcommand("cluster").unwrap().clone();
        let help = group_commands(cluster.clone()).render_help().to_string();
        let position =
            |line: &str| help.find(&format!("\n{line}")).unwrap_or_else(|| panic!("{line}: {help}"));
        let lines = ["Inspect:", "  status ", "Change:", "  drain ", "Recover:", "  promote ", "Options:"];
        assert!(lines.map(position).is_sorted(), "{help}");
        for name in cluster.get_subcommands().map(Command::get_name).chain(INSPECT).chain(RECOVER) {
            assert_eq!(help.matches(&format!("\n  {name} ")).count(), 1, "{name}: {help}");
        }
    }
}
