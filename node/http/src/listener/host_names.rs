//! The host names under which clients reach this node, and whether it has a valid certificate for each.

use std::collections::BTreeSet;
use std::ops::Range;

use jiff::Timestamp;
use marquee_services::organizations::host_names::staff_host;

use crate::App;

/// The names that this node's listener must serve. Each set has its own ACME certificate.
#[derive(Debug)]
pub struct ListenerNames {
    /// The shop's hosts.
    pub shared: BTreeSet<String>,
    /// The host of `http.public_url` and `http.acme.extra_domains`, without the shop's hosts.
    pub own: BTreeSet<String>,
}

/// The [`ListenerNames`], split by whether a browser can use them now.
#[derive(Debug, Default)]
pub struct NameCoverage {
    /// The names with a valid certificate, or all names if the node does not terminate TLS.
    pub served: BTreeSet<String>,
    /// The other names.
    pub missing: BTreeSet<String>,
    /// The validity of the certificate in use that expires first.
    pub validity: Option<Range<Timestamp>>,
}

impl App {
    /// Returns the base URL for links that leave the site, as in e-mails, without a trailing slash.
    #[must_use]
    pub fn shop_url(&self) -> String {
        self.replica.context().shop_names().link_url(&self.public_url)
    }

    /// Returns the names that this node's listener must serve under the settings in effect.
    #[must_use]
    pub fn listener_names(&self) -> ListenerNames {
        let http = &self.settings.http;
        let mut own = BTreeSet::<String>::new();
        own.extend(self.own_host());
        own.extend(http.acme.iter().flat_map(|acme| &acme.extra_domains).map(ToString::to_string));
        let mut shared = BTreeSet::<String>::new();
        if !self.is_box_office() {
            shared.extend(self.replica.context().shop_names().hosts().map(str::to_owned));
        }
        if self.is_behind_http_proxy() {
            shared.retain(|name| own.contains(name));
        }
        ListenerNames { own: &own - &shared, shared }
    }

    /// Checks the certificate that a client gets for each of the listener's names, and for a box office's staff URL.
    #[must_use]
    pub fn name_coverage(&self) -> NameCoverage {
        let http = &self.settings.http;
        let ListenerNames { shared, mut own } = self.listener_names();
        if !self.is_behind_http_proxy() {
            own.extend(staff_host(&self.replica, self.geo.local_node_id()));
        }
        let accepts_any_name = http.tls.is_some() && self.is_behind_http_proxy();
        let mut coverage = NameCoverage::default();
        let mut validities = Vec::<Range<Timestamp>>::new();
        for name in shared.into_iter().chain(own) {
            let certificate = self.public_certificate.for_host(&name);
            let certificate = certificate.filter(|certificate| accepts_any_name || certificate.covers(&name));
            validities.extend(certificate.as_ref().and_then(|certificate| certificate.validity()));
            if !http.terminates_tls() || certificate.is_some_and(|certificate| certificate.is_valid_now()) {
                coverage.served.insert(name);
            } else {
                coverage.missing.insert(name);
            }
        }
        let earliest = validities.into_iter().min_by_key(|validity| validity.end);
        coverage.validity = earliest.or_else(|| self.public_certificate.current()?.validity());
        coverage
    }

    /// Returns whether this node obtains certificates for sellers' host names. Otherwise, the operator supplies them.
    #[must_use]
    pub fn orders_seller_certificates(&self) -> bool {
        self.settings.http.acme.is_some() && !self.is_behind_http_proxy() && !self.is_box_office()
    }

    /// Returns whether browsers get a valid certificate for `host` from this node itself.
    #[must_use]
    pub fn serves_certificate_for(&self, host: &str) -> bool {
        let certificate = self.public_certificate.for_host(host);
        !self.is_behind_http_proxy()
            && certificate.is_some_and(|served| served.covers(host) && served.is_valid_now())
    }

    /// Returns the host of `http.public_url`, as a certificate names it.
    pub(crate) fn own_host(&self) -> Option<String> {
        let url = self.settings.http.public_url.as_ref()?;
        Some(url.host().trim_matches(['[', ']', '.']).to_ascii_lowercase())
    }

    /// Returns whether this node is a box office, to which the shop's hosts never lead.
    #[must_use]
    pub fn is_box_office(&self) -> bool {
        self.is_confined_box_office()
            || self.replica.context().views.current().is_box_office(self.geo.local_node_id())
    }

    /// A proxy that adds `X-Forwarded-For` terminates TLS, so browsers see its certificate instead of this node's.
    fn is_behind_http_proxy(&self) -> bool {
        !self.settings.http.trusted_proxies.is_empty()
    }
}
