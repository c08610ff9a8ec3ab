//! Apple Wallet. A pass is a zip archive with a signed manifest of its files' hashes.

mod layout;
mod signer;

use std::io::{self, Write};

use data_encoding::HEXLOWER;
use flate2::write::DeflateEncoder;
use http::{Request, StatusCode};
use jiff::Timestamp;
use marquee_config::{AppleWallet, PublicUrl};
use marquee_outbound::trust;
use marquee_print::link_preview::render_icon;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;
use signer::PassSigner;

use crate::client::{self, Client};
use crate::{Pass, SetupError, WalletError};

const PUSH_URL: &str = "https://api.push.apple.com";

/// Creates passes of one pass type and sends update notifications to phones.
pub struct AppleWalletClient {
    signer: PassSigner,
    icons: [(&'static str, Vec<u8>); 3],
    service_url: String,
    push_url: String,
    client: Client,
}

/// The result of a push notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PushOutcome {
    /// The push service accepted it.
    Taken,
    /// The device token is permanently invalid.
    Gone,
}

impl AppleWalletClient {
    pub(crate) fn new(settings: &AppleWallet) -> Result<Self, SetupError> {
        let signer =
            PassSigner::from_pem(settings.certificates.read()?.expose(), settings.key.read()?.expose())?;
        let tls = match &settings.push_authority {
            None => trust::client_config_builder(),
            Some(source) => {
                let root = CertificateDer::from_pem_slice(source.read()?.expose().as_bytes());
                let mut roots = RootCertStore::empty();
                roots.add(
                    root.map_err(|_no_pem| SetupError::Invalid("apple.push_authority must be in PEM"))?,
                )?;
                client::tls_config_builder()?.with_root_certificates(roots)
            }
        };
        Ok(Self {
            client: Client::new(tls.with_client_auth_cert(signer.chain.clone(), signer.key.der.clone_key())?),
            signer,
            icons: [
                ("icon.png", render_icon(29)?),
                ("icon@2x.png", render_icon(58)?),
                ("icon@3x.png", render_icon(87)?),
            ],
            service_url: settings.service_url.to_string(),
            push_url: settings.push_url.as_ref().map_or(PUSH_URL, PublicUrl::as_str).to_owned(),
        })
    }

    /// Returns the certificate's pass type identifier, such as `pass.com.example.tickets`.
    #[must_use]
    pub fn pass_type(&self) -> &str {
        &self.signer.pass_type
    }

    /// Returns the certificate's expiry. Phones reject passes signed after it.
    #[must_use]
    pub const fn expires_at(&self) -> Timestamp {
        self.signer.expires_at
    }

    /// Builds a `.pkpass` file. Phones request updates below `service_path` and authenticate with `token`,
    /// which needs at least 16 characters.
    ///
    /// # Errors
    /// Fails if the pass cannot be signed or zipped.
    pub fn pkpass(
        &self,
        pass: &Pass,
        service_path: &str,
        token: &str,
        now: Timestamp,
    ) -> Result<Vec<u8>, WalletError> {
        self.pkpass_with_images(pass, None, service_path, token, now)
    }

    /// Returns the file name and pixel size of each image of a pass whose logo has the given size in points. Wallet has
    /// room for 160 by 50 points.
    #[must_use]
    pub const fn image_sizes(width: u32, height: u32) -> [(&'static str, (u32, u32)); 5] {
        [
            ("icon.png", (29, 29)),
            ("icon@2x.png", (58, 58)),
            ("icon@3x.png", (87, 87)),
            ("logo.png", (width, height)),
            ("logo@2x.png", (2 * width, 2 * height)),
        ]
    }

    /// Like [`pkpass`](Self::pkpass), but the PNG files of [`image_sizes`](Self::image_sizes) replace the default
    /// icons.
    ///
    /// # Errors
    /// Fails if the pass cannot be signed or zipped.
    pub fn pkpass_with_images(
        &self,
        pass: &Pass,
        images: Option<Vec<(&'static str, Vec<u8>)>>,
        service_path: &str,
        token: &str,
        now: Timestamp,
    ) -> Result<Vec<u8>, WalletError> {
        let mut document = layout::build_pass_json(pass);
        document["passTypeIdentifier"] = self.pass_type().into();
        document["teamIdentifier"] = self.signer.team.as_str().into();
        document["webServiceURL"] = format!("{}{service_path}", self.service_url).into();
        document["authenticationToken"] = token.into();
        let mut files = images.unwrap_or_else(|| self.icons.to_vec());
        files.push(("pass.json", document.to_string().into_bytes()));
        // The format prescribes SHA-1 here.
        let hash = |bytes: &[u8]| HEXLOWER.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, bytes).as_ref());
        let manifest: Value = files.iter().map(|(name, bytes)| (*name, hash(bytes))).collect();
        let manifest = manifest.to_string().into_bytes();
        files
            .extend([("signature", self.signer.sign_detached(&manifest, now)?), ("manifest.json", manifest)]);
        Ok(zip_files(&files)?)
    }

    /// Prompts a phone to check for changed passes. `token` is the hexadecimal device token.
    ///
    /// # Errors
    /// Fails if the push service did not accept the request. A retry may succeed.
    pub async fn push(&self, token: &str) -> Result<PushOutcome, WalletError> {
        let request = Request::post(format!("{}/3/device/{token}", self.push_url))
            .header("apns-topic", self.pass_type());
        let answer = self.client.send(request, "{}".to_owned()).await?;
        if answer.status == StatusCode::GONE || answer.body["reason"] == "BadDeviceToken" {
            return Ok(PushOutcome::Gone);
        }
        answer.into_success_body().map(|_empty| PushOutcome::Taken)
    }
}

fn zip_files(files: &[(&str, Vec<u8>)]) -> io::Result<Vec<u8>> {
    let mut zip = rawzip::ZipArchiveWriter::new(Vec::new());
    for (name, bytes) in files {
        let file = zip.new_file(*name).compression_method(rawzip::CompressionMethod::DEFLATE);
        let (mut file, counting) = file.start().map_err(io::Error::other)?;
        let mut content = counting.wrap(DeflateEncoder::new(&mut file, flate2::Compression::fast()));
        content.write_all(bytes)?;
        let (deflater, sums) = content.finish().map_err(io::Error::other)?;
        deflater.finish()?;
        file.finish(sums).map_err(io::Error::other)?;
    }
    zip.finish().map_err(io::Error::other)
}
