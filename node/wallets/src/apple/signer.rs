//! The pass type certificate, and detached signatures made with it (`SignedData`, RFC 5652, section 5).

use jiff::Timestamp;
use ring::digest::{SHA256, digest};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use yasna::models::{ObjectIdentifier, TaggedDerValue};
use yasna::tags::{TAG_INTEGER, TAG_UTCTIME};
use yasna::{DERWriter, Tag, construct_der};

use crate::SetupError::{self, Unfit};
use crate::WalletError;
use crate::key::Key;

const DATA: &[u64] = &[1, 2, 840, 113_549, 1, 7, 1];
const SIGNED_DATA: &[u64] = &[1, 2, 840, 113_549, 1, 7, 2];
const CONTENT_TYPE: &[u64] = &[1, 2, 840, 113_549, 1, 9, 3];
const MESSAGE_DIGEST: &[u64] = &[1, 2, 840, 113_549, 1, 9, 4];
const SIGNING_TIME: &[u64] = &[1, 2, 840, 113_549, 1, 9, 5];
const RSA: &[u64] = &[1, 2, 840, 113_549, 1, 1, 1];
const SHA_256: &[u64] = &[2, 16, 840, 1, 101, 3, 4, 2, 1];
/// Attributes of the certificate's subject that hold the pass type and the team.
const USER_ID: &str = "0.9.2342.19200300.100.1.1";
const UNIT: &str = "2.5.4.11";

pub(super) struct Signer {
    pub(super) chain: Vec<CertificateDer<'static>>,
    pub(super) key: Key,
    pub(super) pass_type: String,
    pub(super) team: String,
    pub(super) expires_at: Timestamp,
    /// `IssuerAndSerialNumber`, in DER.
    identifier: Vec<u8>,
}

impl Signer {
    /// Parses and validates the certificates and key, catching mistakes for which a phone would silently
    /// reject passes.
    pub(super) fn read(certificates: &str, key: &str) -> Result<Self, SetupError> {
        let key = Key::read(key).ok_or(Unfit("apple.key must be an RSA key in PEM, without a password"))?;
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificates.as_bytes()).collect();
        let chain = chain.unwrap_or_default();
        let parsed: Option<Vec<_>> =
            chain.iter().map(|der| Some(x509_parser::parse_x509_certificate(der).ok()?.1)).collect();
        let Some([own, others @ ..]) = parsed.as_deref() else {
            return Err(Unfit("apple.certificates must be certificates in PEM"));
        };
        let named = |oid: &str| {
            let part = own.subject().iter_attributes().find(|part| part.attr_type().to_id_string() == oid)?;
            part.as_str().ok().map(str::to_owned)
        };
        let Some((pass_type, team)) = named(USER_ID).filter(|id| id.starts_with("pass.")).zip(named(UNIT))
        else {
            return Err(Unfit("apple.certificates must begin with a Pass Type ID certificate"));
        };
        if !others.iter().any(|other| other.subject().as_raw() == own.issuer().as_raw()) {
            return Err(Unfit("apple.certificates lacks the intermediate (WWDR) that issued the first one"));
        }
        if *own.public_key().subject_public_key.data != *key.public() {
            return Err(Unfit("apple.key is the key of another certificate"));
        }
        let expires_at =
            Timestamp::from_second(own.validity().not_after.timestamp()).unwrap_or(Timestamp::MAX);
        let identifier = sequence(&[own.issuer().as_raw(), &primitive(TAG_INTEGER, own.raw_serial())]);
        Ok(Self { chain, key, pass_type, team, expires_at, identifier })
    }

    /// Creates a detached signature that includes the certificates and the signing time, both of which Wallet
    /// requires.
    pub(super) fn detached(&self, content: &[u8], now: Timestamp) -> Result<Vec<u8>, WalletError> {
        let time = now.strftime("%y%m%d%H%M%SZ").to_string();
        let attributes = [
            (CONTENT_TYPE, oid(DATA)),
            (SIGNING_TIME, primitive(TAG_UTCTIME, time.as_bytes())),
            (MESSAGE_DIGEST, octets(digest(&SHA256, content).as_ref())),
        ];
        let attributes = attributes.map(|(name, value)| sequence(&[&oid(name), &set(&[value])]));
        // The attributes are signed as a plain set, and stored under a tag (section 5.4).
        let signature = octets(&self.key.sign(&set(&attributes))?);
        let version = primitive(TAG_INTEGER, &[1]);
        let [hash, rsa] =
            [SHA_256, RSA].map(|name| sequence(&[&oid(name), &construct_der(|to| to.write_null())]));
        let signer =
            sequence(&[&version, &self.identifier, &hash, &tagged_set(&attributes), &rsa, &signature]);
        let no_content = sequence(&[&oid(DATA)]);
        let signed =
            sequence(&[&version, &set(&[hash]), &no_content, &tagged_set(&self.chain), &set(&[signer])]);
        let signed = construct_der(|to| to.write_tagged(Tag::context(0), |to| to.write_der(&signed)));
        Ok(sequence(&[&oid(SIGNED_DATA), &signed]))
    }
}

fn oid(arcs: &[u64]) -> Vec<u8> {
    construct_der(|to| to.write_oid(&ObjectIdentifier::from_slice(arcs)))
}

fn octets(bytes: &[u8]) -> Vec<u8> {
    construct_der(|to| to.write_bytes(bytes))
}

fn primitive(tag: Tag, bytes: &[u8]) -> Vec<u8> {
    construct_der(|to| to.write_tagged_der(&TaggedDerValue::from_tag_and_bytes(tag, bytes.to_vec())))
}

fn sequence(members: &[&[u8]]) -> Vec<u8> {
    construct_der(|to| to.write_sequence(|to| members.iter().for_each(|member| to.next().write_der(member))))
}

fn set(members: &[Vec<u8>]) -> Vec<u8> {
    construct_der(|to| write_set(to, members))
}

/// `[0] IMPLICIT SET OF`.
fn tagged_set(members: &[impl AsRef<[u8]>]) -> Vec<u8> {
    construct_der(|to| to.write_tagged_implicit(Tag::context(0), |to| write_set(to, members)))
}

fn write_set(to: DERWriter<'_>, members: &[impl AsRef<[u8]>]) {
    to.write_set_of(|to| members.iter().for_each(|member| to.next().write_der(member.as_ref())));
}
