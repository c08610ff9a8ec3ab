//! `marquee demo`: a cluster of three nodes and a box office, the sandbox gateway and a catalog, on this machine.

mod box_office;
mod customer;
mod edge;
mod gift_cards;
mod history;
mod other_sellers;
mod ports;
mod rush;
mod sales_rules;
mod season;
mod setup;
mod single_node;
mod staff;
mod subscribers;
mod three_nodes;
mod tonight;

use std::net::IpAddr;
use std::process::ExitCode;

use marquee_config::Settings;
use marquee_mail::MailCatcher;
use marquee_pages::operations::demo::{
    CLERK_EMAIL, CLERK_NAME, CLUB_EMAIL, CUSTOMER_EMAIL, GIFT_CARD_CODE, MUSEUM_EMAIL, OPERATOR_EMAIL,
    ORGANIZER_EMAIL, PASSWORD, PROMO_CODE,
};
use marquee_server::node::Node;
use marquee_services::accounts::{Error, NewAccount, create_account};
use marquee_state::accounts::{self, Password, Role};
use serde::Serialize;
use tokio::net::TcpListener;

pub(super) use self::box_office::simulate_router;
use self::edge::EdgeUrl;
pub(super) use self::setup::SetupStep;
pub(super) use self::three_nodes::enable_tour;
use super::cluster::printed_commands::shell_quote;
use super::{CliError, DemoArguments, import, output};

const SETTINGS_TOML: &str = include_str!("../../../../config/demo.toml");
/// Sender of the demo's e-mails.
const MAIL_FROM: &str = "Marquee <tickets@marquee.example>";
/// The demo accounts: role, e-mail address and name.
const DEMO_ACCOUNTS: [(Role, &str, &str); 5] = [
    (Role::Customer, CUSTOMER_EMAIL, CUSTOMER_NAME),
    (Role::Organizer, ORGANIZER_EMAIL, "Olive Organizer"),
    (Role::BoxOffice, CLERK_EMAIL, CLERK_NAME),
    (Role::Support, "support@marquee.example", "Sam Support"),
    (Role::Operator, OPERATOR_EMAIL, "Opal Operator"),
];
const CUSTOMER_NAME: &str = "Dana Demo";
const ACCOUNT_ZIP: &str = "10001";

/// JSON output of the command.
#[derive(Serialize)]
struct DemoOutput {
    /// The full nodes.
    nodes: Vec<DemoNodeOutput>,
    box_offices: Vec<DemoNodeOutput>,
    gateway: String,
    mail: String,
    accounts: Vec<DemoAccountOutput>,
}

#[derive(Serialize)]
struct DemoNodeOutput {
    name: String,
    region: String,
    http: String,
    pid: u32,
}

#[derive(Serialize)]
struct DemoAccountOutput {
    role: &'static str,
    email: &'static str,
    password: &'static str,
}

pub(super) fn run(arguments: &DemoArguments) -> Result<ExitCode, CliError> {
    if let Some(step) = arguments.setup_step {
        return setup::run_step(step, arguments);
    }
    if let Some(count) = arguments.edge_nodes {
        return edge::request_count(&arguments.data, count);
    }
    if let Some(address) = arguments.listen.map(|listen| listen.ip()).filter(|ip| !ip.is_loopback()) {
        output::notice(&format!(
            "Warning: anyone who can reach {address} can sign in to this demo as its operator, because \
             the passwords are public. Without --listen, only this machine can connect."
        ));
    }
    if arguments.single { single_node::run(arguments) } else { three_nodes::run(arguments) }
}

fn settings() -> Result<Settings, CliError> {
    Settings::parse(SETTINGS_TOML, "config/demo.toml").map_err(|error| CliError::usage(error.to_string()))
}

/// Returns this program as a shell word, because it may not be in the `PATH`.
fn quoted_program() -> String {
    shell_quote(&std::env::current_exe().unwrap_or_else(|_unknown| "marquee".into()).to_string_lossy())
}

/// Returns the shell command that prints the cluster's status, from any working directory.
fn status_command(node_url: &str) -> String {
    let node = shell_quote(node_url);
    format!(
        "{} cluster status --node {node} --email {OPERATOR_EMAIL} --password {PASSWORD}",
        quoted_program()
    )
}

/// Starts the mail catcher, serving its web page on a free port.
async fn start_mail_catcher(address: IpAddr) -> Result<MailCatcher, CliError> {
    let page = TcpListener::bind((address, 0)).await?;
    MailCatcher::start_at(page)
        .await
        .map_err(|error| CliError::new(format!("cannot start the demo's mail catcher: {error}")))
}

/// Creates the demo accounts that do not exist yet.
async fn create_demo_accounts(node: &Node) -> Result<(), CliError> {
    for (role, email, name) in DEMO_ACCOUNTS {
        create_demo_account(node, role, email, name).await?;
    }
    Ok(())
}

async fn create_demo_account(node: &Node, role: Role, email: &str, name: &str) -> Result<(), CliError> {
    let app = node.app();
    let account = NewAccount {
        email: email.parse()?,
        password: Password::new(PASSWORD),
        name: name.parse()?,
        zip: Some(ACCOUNT_ZIP.parse()?),
    };
    let roles = std::iter::once(role).collect();
    match create_account(&app.replica, &app.passwords, None, account, roles).await {
        Ok(_) | Err(Error::Refused(accounts::Refusal::EmailTaken)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Adds the sample data that is missing or outdated. The organizer's edits can make a step fail, so only a failed
/// import skips the later steps, and the first error is returned.
async fn add_sample_data(node: &Node, arguments: &DemoArguments) -> Result<(), CliError> {
    if arguments.empty {
        return Ok(());
    }
    let exchanges = Box::pin(sales_rules::allow_exchanges(node, ORGANIZER_EMAIL)).await;
    Box::pin(import::import_demo_catalog(node, ORGANIZER_EMAIL)).await?;
    let mut results = vec![
        exchanges,
        Box::pin(sales_rules::apply(node)).await,
        Box::pin(tonight::add_screenings(node)).await,
        Box::pin(other_sellers::add_museum(node)).await,
        Box::pin(other_sellers::add_club(node)).await,
    ];
    if !arguments.no_history {
        results.push(Box::pin(tonight::add_tickets(node)).await);
        results.push(Box::pin(subscribers::add(node)).await);
        results.push(Box::pin(customer::add_activity(node)).await);
    }
    results.into_iter().collect()
}

fn warn_if_incomplete(setup: Result<(), CliError>) {
    if let Err(error) = setup {
        output::notice(&format!("Warning: the demo's setup is incomplete: {}", error.words));
    }
}

impl DemoOutput {
    fn new(nodes: Vec<DemoNodeOutput>, gateway: String, mail: String) -> Self {
        let accounts = DEMO_ACCOUNTS
            .iter()
            .map(|(role, email, _name)| DemoAccountOutput { role: role.name(), email, password: PASSWORD })
            .collect();
        Self { nodes, box_offices: Vec::new(), gateway, mail, accounts }
    }

    /// Prints the output, and starts the simulated on-sale if it was requested.
    fn announce(&self, arguments: &DemoArguments, edge_url: EdgeUrl) {
        self.print(arguments);
        if arguments.rush
            && let Some(node) = self.nodes.first()
        {
            tokio::spawn(rush::run(node.http.clone(), edge_url));
        }
    }

    fn print(&self, arguments: &DemoArguments) {
        if arguments.json {
            return output::json(self);
        }
        let mut text = String::from("Marquee is ready.\n\n");
        if let Some(node) = self.nodes.first() {
            text.push_str(&format!("Start here, with things to try: {}/demo\n\n", node.http));
        }
        if let [node] = self.nodes.as_slice() {
            text.push_str(&format!("  Pages     {}/\n  API       {}/docs\n", node.http, node.http));
        } else {
            for node in &self.nodes {
                text.push_str(&format!("  {:<9} {}/   (process {})\n", node.region, node.http, node.pid));
            }
            for node in &self.box_offices {
                text.push_str(&format!(
                    "  Cinema    {}/till   (its box office, process {})\n",
                    node.http, node.pid
                ));
            }
            text.push('\n');
        }
        text.push_str(&format!("  Gateway   {}/ (test cards; no money moves)\n", self.gateway));
        text.push_str(&format!("  Mail      {}/ (captured e-mails; nothing is delivered)\n", self.mail));
        text.push_str(&format!("  Data      {}\n\n", arguments.data.display()));
        text.push_str(&format!("Sign in with the password {PASSWORD}:\n"));
        for account in &self.accounts {
            text.push_str(&format!("  {:<11} {}\n", account.role, account.email));
        }
        if !arguments.empty {
            text.push_str(&format!("  museum      {MUSEUM_EMAIL}\n  club        {CLUB_EMAIL}\n"));
            let title = sales_rules::EVENT_TITLE;
            let code = PROMO_CODE;
            text.push_str(&format!(
                "\nTo try fees and add-ons, book \"{title}\" with the promo code {code}.\n\
                 \"Halcyon All Night\" is a standing night, and the Grand Lake Theatre uses price lists.\n"
            ));
            text.push_str(&format!(
                "That cinema accepts the gift card {} and the pass {}.\n",
                GIFT_CARD_CODE,
                gift_cards::PASS_CODE
            ));
        }
        // The last node, because the next command kills the first.
        if let Some(node) = self.nodes.last() {
            text.push_str(&format!("\nShow the cluster's status:\n  {}\n", status_command(&node.http)));
        }
        if self.nodes.len() > 1 {
            text.push_str(
                "\nAny node can serve any request. Kill one, and the others keep selling its venues:\n",
            );
            if let Some(node) = self.nodes.first() {
                text.push_str(&format!("  kill -9 {}\n", node.pid));
            }
        }
        text.push_str("\nPress Ctrl-C to stop. The data is kept for the next start.\n");
        output::text(&text);
    }
}
