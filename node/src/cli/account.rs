//! `marquee account create` and `marquee account reset-two-factor`.

use std::io::{IsTerminal, Read};
use std::net::SocketAddr;
use std::process::ExitCode;

use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_config::Settings;
use marquee_server::node::Node;
use marquee_services::accounts::{NewAccount, create_account, second_factor};
use marquee_state::accounts::{Account, EmailAddress, Password, PersonName, Role, Roles};
use serde::Serialize;

use super::{CliError, build_runtime, output};

/// Maximum bytes read from standard input. Longer than any valid password.
const PASSWORD_BYTES_MAX: u64 = 4_096;

/// The account to create.
pub(super) struct CreateAccountArgs {
    pub(super) email: String,
    pub(super) name: String,
    pub(super) roles: Vec<Role>,
}

#[derive(Serialize)]
struct AccountOutput {
    id: String,
    email: String,
    roles: Vec<&'static str>,
}

pub(super) fn create(
    settings: Settings,
    wanted: &CreateAccountArgs,
    password_stdin: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let wrong = |what: &str, error: &dyn std::error::Error| CliError::usage(format!("{what}: {error}"));
    let email: EmailAddress = wanted.email.parse().map_err(|error| wrong("--email", &error))?;
    let name: PersonName = wanted.name.parse().map_err(|error| wrong("--name", &error))?;
    let password = parse_password(&read_password(password_stdin)?, &email).map_err(CliError::new)?;
    let roles: Roles = wanted.roles.iter().copied().collect();
    let made =
        create_on_stopped_node(settings, NewAccount { email, password, name, zip: None }, roles, None)?;
    let output = AccountOutput {
        id: made.id.to_string(),
        email: made.email.as_str().to_owned(),
        roles: roles.iter().map(Role::name).collect(),
    };
    if json {
        output::json(&output);
    } else {
        output::line(&format!(
            "Created account {} with id {} (roles: {})",
            output.email,
            output.id,
            output.roles.join(", ")
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the password if an account with this e-mail address may have it.
pub(super) fn parse_password(text: &str, email: &EmailAddress) -> Result<Password, String> {
    let password = Password::new(text);
    let advice = "the password is not accepted. Use 8 to 256 characters, and avoid the e-mail address and common \
                  passwords such as password1";
    password.validate_for_email(email).map_err(|_invalid| advice.to_owned())?;
    Ok(password)
}

/// Opens the node's data directory, creating it if needed, and adds the account. `mode` is for a new directory.
pub(super) fn create_on_stopped_node(
    settings: Settings,
    account: NewAccount,
    roles: Roles,
    mode: Option<PaymentMode>,
) -> Result<Account, CliError> {
    build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let app = node.app();
        let made = create_account(&app.replica, &app.passwords, None, account, roles).await;
        let stored = match mode {
            Some(mode) => mode.store(&app.replica, 0).await,
            None => Ok(()),
        };
        node.close().await?;
        stored?;
        Ok(made?)
    })
}

pub(super) fn reset_two_factor(settings: Settings, email: &str) -> Result<ExitCode, CliError> {
    let email: EmailAddress = email.parse().map_err(|error| CliError::usage(format!("--email: {error}")))?;
    let account = build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let reset = Box::pin(second_factor::reset_by_email(&node.app().replica, &email)).await;
        node.close().await?;
        Ok::<_, CliError>(reset?)
    })?;
    output::line(&format!("Removed the second factor of account {account}, and ended its sessions"));
    Ok(ExitCode::SUCCESS)
}

pub(super) fn read_password(from_stdin: bool) -> Result<String, CliError> {
    if !from_stdin {
        if !std::io::stdin().is_terminal() {
            let words = "there is no terminal to read the password from; use --password-stdin";
            return Err(CliError::usage(words.to_owned()));
        }
        return Ok(rpassword::prompt_password("Password: ")?);
    }
    let mut text = String::new();
    std::io::stdin().take(PASSWORD_BYTES_MAX).read_to_string(&mut text)?;
    Ok(text.lines().next().unwrap_or_default().to_owned())
}
