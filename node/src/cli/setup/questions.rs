//! Completes the options of `init` and `join` with defaults, and with answers from the terminal.

use marquee_config::PublicUrl;
use marquee_state::accounts::{EmailAddress, Password};

use super::InitArgs;
use super::configuration::{NewNode, NodeArgs, parse_public_url};
use super::location::NodeLocation;
use crate::cli::{CliError, account, output, prompt};

const HOST_NAME_FILE: &str = "/proc/sys/kernel/hostname";
const NODE_NAME_BYTES_MAX: usize = 63;
const PASSWORD_ATTEMPTS_MAX: usize = 3;
const URL_QUESTION: &str = "URL at which customers reach this node, such as https://tickets.example.com:";
const ACME_QUESTION: &str = "Obtain its certificate from Let's Encrypt, and accept their terms of service? \
    Answer no if a reverse proxy serves HTTPS. [y/n]";
const CITY_QUESTION: &str = "City of this server, such as London or Portland, ME. Customers are routed to the \
    nearest node. Press Enter to skip:";

/// Asks for what `args` lacks. A command that `is_scripted` gets no question if it has a name and a URL.
pub(super) fn complete_node(args: &NodeArgs, is_scripted: bool) -> Result<NewNode<'_>, CliError> {
    let public_url = match &args.public_url {
        Some(url) => url.clone(),
        None => ask_required("--public-url", URL_QUESTION, parse_typed_url)?,
    };
    let is_complete = args.name.is_some() && args.public_url.is_some();
    let mut acme = args.acme;
    // A complete command line without a certificate option means a reverse proxy.
    if prompt::is_interactive() && !is_complete && public_url.is_https() && !args.has_listener_options() {
        acme = prompt::choose(ACME_QUESTION)?;
    }
    let mut location = args.city.clone();
    if location.is_none() && prompt::is_interactive() && !(is_complete && is_scripted) {
        location = prompt::read(CITY_QUESTION, |city| {
            (!city.is_empty()).then(|| city.parse::<NodeLocation>()).transpose()
        })?;
    }
    if let Some(location) = &location {
        output::notice(&format!("The node's location is {location}."));
    }
    let name = match &args.name {
        Some(name) => name.clone(),
        None => default_name()?,
    };
    Ok(NewNode { args, name, public_url, acme, location })
}

pub(super) fn operator_email(args: &InitArgs) -> Result<EmailAddress, CliError> {
    match &args.operator {
        Some(email) => Ok(email.clone()),
        None => ask_required("--operator", "E-mail address of the first operator:", |text| {
            text.parse::<EmailAddress>().map_err(|error| error.to_string())
        }),
    }
}

/// Returns a valid password. A typed one is asked for again, so that the other answers are not lost.
pub(super) fn operator_password(args: &InitArgs, email: &EmailAddress) -> Result<Password, CliError> {
    let validate = |text: &str| account::parse_password(text, email);
    if args.password_stdin {
        return validate(&account::read_password(true)?).map_err(CliError::usage);
    }
    if let Some(text) = &args.password {
        return validate(text).map_err(CliError::usage);
    }
    for _attempt in 0..PASSWORD_ATTEMPTS_MAX {
        let text = account::read_password(false)?;
        match validate(&text) {
            Ok(password) if rpassword::prompt_password("Repeat the password: ")? == text => {
                return Ok(password);
            }
            Ok(_password) => output::error("the passwords differ"),
            Err(reason) => output::error(&reason),
        }
    }
    Err(CliError::usage("no password was accepted; nothing was created".to_owned()))
}

fn ask_required<T>(
    option: &str,
    question: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<T, CliError> {
    if !prompt::is_interactive() {
        return Err(CliError::usage(format!("{option} is required, because there is no terminal to ask on")));
    }
    prompt::read(question, parse)
}

/// Also accepts a bare host name.
fn parse_typed_url(text: &str) -> Result<PublicUrl, String> {
    let url = if text.contains("://") { text.to_owned() } else { format!("https://{text}") };
    parse_public_url(&url).map_err(|error| error.to_string())
}

fn default_name() -> Result<String, CliError> {
    let host = std::fs::read_to_string(HOST_NAME_FILE)
        .map_err(|error| CliError::usage(format!("cannot read the host name: {error}; specify --name")))?;
    Ok(name_from_host(&host))
}

/// Turns the first label of a host name into a valid node name.
fn name_from_host(host: &str) -> String {
    let label = host.trim().split('.').next().unwrap_or_default().to_ascii_lowercase();
    let mut name = label.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    if !name.starts_with(|letter: char| letter.is_ascii_lowercase()) {
        name.insert_str(0, "node-");
    }
    name.truncate(NODE_NAME_BYTES_MAX);
    name.trim_end_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_host_name_gives_a_valid_node_name() {
        for (host, name) in
            [("London-1.example.com\n", "london-1"), ("4f2a", "node-4f2a"), ("web_1_", "web-1"), ("", "node")]
        {
            assert_eq!(name_from_host(host), name);
        }
    }
}
