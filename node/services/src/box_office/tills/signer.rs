//! The hook for fiscal signing devices: an executable supplied by the operator.
//!
//! It reads a receipt as JSON on standard input, writes one line to print as a QR code, and exits with
//! status 0. It receives a till's receipts in order, each at least once.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use marquee_compile_once::compile_once;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

const SIGNING_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest signature that fits in a QR code on receipt paper.
const SIGNATURE_BYTES_MAX: usize = 700;

/// Runs the signing executable for a receipt and returns the signature.
#[compile_once]
pub async fn sign(program: &Path, receipt: &[u8]) -> io::Result<String> {
    let mut child = Command::new(program)
        .env_clear()
        .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let asked = async {
        let mut said = String::new();
        if let Some(mut input) = child.stdin.take() {
            input.write_all(receipt).await?;
        }
        if let Some(output) = child.stdout.take() {
            output.take(2 * SIGNATURE_BYTES_MAX as u64).read_to_string(&mut said).await?;
        }
        let status = child.wait().await?;
        let said = said.trim();
        if status.success()
            && (1..=SIGNATURE_BYTES_MAX).contains(&said.len())
            && !said.contains(char::is_control)
        {
            return Ok(said.to_owned());
        }
        Err(io::Error::other(format!(
            "the signer ended with {status}; it must succeed and write one line of at most \
             {SIGNATURE_BYTES_MAX} bytes"
        )))
    };
    tokio::time::timeout(SIGNING_TIMEOUT, asked).await?
}
