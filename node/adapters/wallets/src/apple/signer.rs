//! The pass type certificate, and detached signatures made with it (`SignedData`, RFC 5652, section 5).

use jiff::Timestamp;
use ring::digest::{SHA256, digest};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use yasna::models::{ObjectIdentifier, TaggedDerValue};
use yasna::tags::{TAG_INTEGER, TAG_UTCTIME};
use yasna::{DERWriter, Tag, construct_der};

use crate::SetupError::{self, Invalid};
use crate::WalletError;
use crate::key::RsaSigningKey;

const OID_DATA: &[u64] = &[1, 2, 840, 113_549, 1, 7, 1];
const OID_SIGNED_DATA: &[u64] = &[1, 2, 840, 113_549, 1, 7, 2];
const OID_CONTENT_TYPE: &[u64] = &[1, 2, 840, 113_549, 1, 9, 3];
const OID_MESSAGE_DIGEST: &[u64] = &[1, 2, 840, 113_549, 1, 9, 4];
const OID_SIGNING_TIME: &[u64] = &[1, 2, 840, 113_549, 1, 9, 5];
const OID_RSA: &[u64] = &[1, 2, 840, 113_549, 1, 1, 1];
const OID_SHA_256: &[u64] = &[2, 16, 840, 1, 101, 3, 4, 2, 1];
/// Attributes of the certificate's subject that hold the pass type and the team.
const OID_USER_ID: &str = "0.9.2342.19200300.100.1.1";
const OID_ORGANIZATIONAL_UNIT: &str = "2.5.4.11";

pub(super) struct PassSigner {
    pub(super) chain: Vec<CertificateDer<'static>>,
    pub(super) key: RsaSigningKey,
    pub(super) pass_type: String,
    pub(super) team: String,
    pub(super) expires_at: Timestamp,
    /// `IssuerAndSerialNumber`, in DER.
    identifier: Vec<u8>,
}

impl PassSigner {
    /// Parses and validates the certificates and key, catching mistakes for which a phone would silently
    /// reject passes.
    pub(super) fn from_pem(certificates: &str, key: &str) -> Result<Self, SetupError> {
        let key = RsaSigningKey::from_pem(key)
            .ok_or(Invalid("apple.key must be an RSA key in PEM, without a password"))?;
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificates.as_bytes()).collect();
        let chain = chain.unwrap_or_default();
        let parsed: Option<Vec<_>> =
            chain.iter().map(|der| Some(x509_parser::parse_x509_certificate(der).ok()?.1)).collect();
        let Some([own, others @ ..]) = parsed.as_deref() else {
            return Err(Invalid("apple.certificates must be certificates in PEM"));
        };
        let named = |oid: &str| {
            let part = own.subject().iter_attributes().find(|part| part.attr_type().to_id_string() == oid)?;
            part.as_str().ok().map(str::to_owned)
        };
        let Some((pass_type, team)) =
            named(OID_USER_ID).filter(|id| id.starts_with("pass.")).zip(named(OID_ORGANIZATIONAL_UNIT))
        else {
            return Err(Invalid("apple.certificates must begin with a Pass Type ID certificate"));
        };
        if !others.iter().any(|other| other.subject().as_raw() == own.issuer().as_raw()) {
            return Err(Invalid(
                "apple.certificates lacks the intermediate (WWDR) that issued the first one",
            ));
        }
        if *own.public_key().subject_public_key.data != *key.public_key() {
            return Err(Invalid("apple.key is the key of another certificate"));
        }
        let expires_at =
            Timestamp::from_second(own.validity().not_after.timestamp()).unwrap_or(Timestamp::MAX);
        let identifier =
            der_sequence(&[own.issuer().as_raw(), &der_primitive(TAG_INTEGER, own.raw_serial())]);
        Ok(Self { chain, key, pass_type, team, expires_at, identifier })
    }

    /// Creates a detached signature that includes the certificates and the signing time, both of which Wallet
    /// requires.
    pub(super) fn sign_detached(&self, content: &[u8], now: Timestamp) -> Result<Vec<u8>, WalletError> {
        let time = now.strftime("%y%m%d%H%M%SZ").to_string();
        let attributes = [
            (OID_CONTENT_TYPE, der_oid(OID_DATA)),
            (OID_SIGNING_TIME, der_primitive(TAG_UTCTIME, time.as_bytes())),
            (OID_MESSAGE_DIGEST, der_octet_string(digest(&SHA256, content).as_ref())),
        ];
        let attributes = attributes.map(|(name, value)| der_sequence(&[&der_oid(name), &der_set(&[value])]));
        // The attributes are signed as a plain set, and stored under a tag (section 5.4).
        let signature = der_octet_string(&self.key.sign(&der_set(&attributes))?);
        let version = der_primitive(TAG_INTEGER, &[1]);
        let [hash, rsa] = [OID_SHA_256, OID_RSA]
            .map(|name| der_sequence(&[&der_oid(name), &construct_der(|to| to.write_null())]));
        let signer = der_sequence(&[
            &version,
            &self.identifier,
            &hash,
            &der_tagged_set(&attributes),
            &rsa,
            &signature,
        ]);
        let no_content = der_sequence(&[&der_oid(OID_DATA)]);
        let signed = der_sequence(&[
            &version,
            &der_set(&[hash]),
            &no_content,
            &der_tagged_set(&self.chain),
            &der_set(&[signer]),
        ]);
        let signed = construct_der(|to| to.write_tagged(Tag::context(0), |to| to.write_der(&signed)));
        Ok(der_sequence(&[&der_oid(OID_SIGNED_DATA), &signed]))
    }
}

fn der_oid(arcs: &[u64]) -> Vec<u8> {
    construct_der(|to| to.write_oid(&ObjectIdentifier::from_slice(arcs)))
}

fn der_octet_string(bytes: &[u8]) -> Vec<u8> {
    construct_der(|to| to.write_bytes(bytes))
}

fn der_primitive(tag: Tag, bytes: &[u8]) -> Vec<u8> {
    construct_der(|to| to.write_tagged_der(&TaggedDerValue::from_tag_and_bytes(tag, bytes.to_vec())))
}

fn der_sequence(members: &[&[u8]]) -> Vec<u8> {
    construct_der(|to| to.write_sequence(|to| members.iter().for_each(|member| to.next().write_der(member))))
}

fn der_set(members: &[Vec<u8>]) -> Vec<u8> {
    construct_der(|to| write_der_set(to, members))
}

/// `[0] IMPLICIT SET OF`.
fn der_tagged_set(members: &[impl AsRef<[u8]>]) -> Vec<u8> {
    construct_der(|to| to.write_tagged_implicit(Tag::context(0), |to| write_der_set(to, members)))
}

fn write_der_set(to: DERWriter<'_>, members: &[impl AsRef<[u8]>]) {
    to.write_set_of(|to| members.iter().for_each(|member| to.next().write_der(member.as_ref())));
}
