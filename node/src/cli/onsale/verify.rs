//! `marquee onsale verify`: checks a draw against the hash that was published before it.

use std::process::ExitCode;

use clap::Args;
use data_encoding::HEXLOWER_PERMISSIVE;
use marquee_cluster::waiting_room::queue::{DRAW_END, Token, draw_value, seed_commitment};
use serde_json::json;

use crate::cli::{CliError, output};

#[derive(Debug, Args)]
pub(in crate::cli) struct VerifyArgs {
    /// The `seed_hash` that the room published before the sale.
    #[arg(long, value_name = "HEX")]
    seed_hash: String,
    /// The `seed` that the room published after the draw.
    #[arg(long, value_name = "HEX")]
    seed: String,
    /// Your queue token.
    #[arg(long, value_name = "TOKEN", allow_hyphen_values = true)]
    token: Option<String>,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &VerifyArgs) -> Result<ExitCode, CliError> {
    let seed = u128::from_be_bytes(parse_hex("--seed", &arguments.seed)?);
    if seed_commitment(seed) != parse_hex::<32>("--seed-hash", &arguments.seed_hash)? {
        return Err(CliError::new("the seed does not match the published hash"));
    }
    let parse = |text: &str| {
        Token::parse_unverified(text)
            .ok_or_else(|| CliError::usage("--token is not a queue token".to_owned()))
    };
    let token = arguments.token.as_deref().map(parse).transpose()?;
    let value = token.filter(|token| token.joined_ms == 0).map(|token| draw_value(seed, token.visitor));
    let share_ahead = |value: u64| value as f64 / DRAW_END as f64;
    if arguments.json {
        output::json(&json!({
            "seed_matches": true,
            "draw_value": value.map(|value| format!("{value:016x}")),
            "share_ahead": value.map(share_ahead),
        }));
        return Ok(ExitCode::SUCCESS);
    }
    output::line("The seed matches the published hash.");
    if let Some(value) = value {
        let percent = 100.0 * share_ahead(value);
        output::line(&format!(
            "Your draw value is {value:016x}. About {percent:.1} % of the draw is ahead of you."
        ));
    } else if token.is_some() {
        output::line(
            "This token was issued after the sale opened, so it is ordered by arrival, after the draw.",
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_hex<const N: usize>(option: &str, text: &str) -> Result<[u8; N], CliError> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok();
    let bytes = bytes.and_then(|bytes| <[u8; N]>::try_from(bytes).ok());
    bytes.ok_or_else(|| CliError::usage(format!("{option} must have {} hexadecimal digits", 2 * N)))
}
