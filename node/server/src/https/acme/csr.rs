//! Certificate signing requests (CSRs).

use std::collections::BTreeSet;

use rcgen::{CertificateParams, CertificateSigningRequestParams, DistinguishedName, KeyPair};
use zeroize::Zeroizing;

/// A request for a name of 253 characters has about 500 bytes.
const CSR_BYTES_MAX: usize = 2_048;

/// A new private key, and the request that a CA certify it.
pub(super) struct KeyAndCsr {
    key_pem: Zeroizing<String>,
    /// In DER format.
    pub(super) csr: Vec<u8>,
}

impl KeyAndCsr {
    pub(super) fn generate(domains: &BTreeSet<String>) -> Result<Self, rcgen::Error> {
        let key = Zeroizing::new(KeyPair::generate()?);
        let csr = params_for(domains.iter().cloned().collect())?.serialize_request(&*key)?;
        Ok(Self { key_pem: Zeroizing::new(key.serialize_pem()), csr: csr.der().to_vec() })
    }

    /// Returns the key and the issued `chain` as one PEM text.
    pub(super) fn with_chain(&self, chain: &str) -> Zeroizing<String> {
        Zeroizing::new([self.key_pem.as_str(), chain].concat())
    }
}

/// Returns whether `csr` is correctly signed, and requests `host` and nothing else: no other name, subject or extension.
pub(super) fn requests_only(csr: &[u8], host: &str) -> bool {
    csr.len() <= CSR_BYTES_MAX
        && CertificateSigningRequestParams::from_der(&csr.into()).is_ok_and(|request| {
            params_for(vec![host.to_owned()]).is_ok_and(|params| params == request.params)
        })
}

fn params_for(domains: Vec<String>) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(domains)?;
    params.distinguished_name = DistinguishedName::new();
    Ok(params)
}

#[cfg(test)]
mod tests {
    use rcgen::DnType;

    use super::*;

    #[test]
    fn a_request_must_name_exactly_the_given_host() {
        let csr = |names: &[&str]| {
            KeyAndCsr::generate(&names.iter().map(|name| (*name).to_owned()).collect()).unwrap().csr
        };
        let valid = csr(&["door.test"]);
        assert!(requests_only(&valid, "door.test"));

        let mut params = params_for(vec!["door.test".to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, "shop.test");
        let with_subject = params.serialize_request(&KeyPair::generate().unwrap()).unwrap().der().to_vec();
        let mut wrongly_signed = valid;
        *wrongly_signed.last_mut().unwrap() ^= 1;
        for (case, invalid) in [
            ("another name", csr(&["shop.test"])),
            ("a second name", csr(&["door.test", "shop.test"])),
            ("a wildcard", csr(&["*.test"])),
            ("no name", csr(&[])),
            ("a subject", with_subject),
            ("a wrong signature", wrongly_signed),
            ("no CSR", b"door.test".to_vec()),
        ] {
            assert!(!requests_only(&invalid, "door.test"), "{case}");
        }
    }
}
