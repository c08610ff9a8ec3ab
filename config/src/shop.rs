//! The shop's public host names, as opposed to the name of a single node.

use std::collections::BTreeSet;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::{DomainName, PublicUrl, Settings};

/// All hosts are validated one after another in a single ACME order, which has a timeout.
const HOSTS_MAX: usize = 20;

/// The section `[cluster.shop]`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Shop {
    /// Read it through [`ShopNames`], which also covers an empty list.
    pub hosts: Vec<DomainName>,
}

/// The host names that all full nodes share. Links, allowed origins, payment wallets, DNS and certificates use them.
#[derive(Debug, Clone)]
pub struct ShopNames {
    /// Each host with its base URL.
    hosts: Vec<(DomainName, String)>,
    is_configured: bool,
}

impl ShopNames {
    /// Returns `cluster.shop.hosts` or, if that is empty, `dns.zone` and `http.acme.extra_domains`.
    #[must_use]
    pub fn new(settings: &Settings) -> Self {
        let http = &settings.http;
        let is_configured = !settings.cluster.shop.hosts.is_empty();
        let mut names: Vec<&DomainName> = settings.cluster.shop.hosts.iter().collect();
        if !is_configured {
            names.extend(&settings.dns.zone);
            names.extend(http.acme.iter().flat_map(|acme| &acme.extra_domains));
            names.sort();
            names.dedup();
        }
        let scheme = if is_configured || http.is_https() { "https" } else { "http" };
        let with_url = |name: &DomainName| {
            let own_url =
                http.public_url.as_ref().filter(|url| url.host().eq_ignore_ascii_case(name.as_str()));
            (name.clone(), own_url.map_or_else(|| format!("{scheme}://{name}"), PublicUrl::to_string))
        };
        Self { hosts: names.into_iter().map(with_url).collect(), is_configured }
    }

    /// Returns the host names, in lowercase.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.hosts.iter().map(|(host, _url)| host.as_str())
    }

    /// Returns the base URL of each host, without a trailing slash.
    pub fn urls(&self) -> impl Iterator<Item = &str> {
        self.hosts.iter().map(|(_host, url)| url.as_str())
    }

    /// Returns the base URL for links: that of the first host in `cluster.shop.hosts`, or else `fallback`. A derived
    /// name does not qualify, because it may be an alias, or a zone that is not delegated yet.
    #[must_use]
    pub fn link_url(&self, fallback: &str) -> String {
        self.urls().next().filter(|_url| self.is_configured).unwrap_or(fallback).to_owned()
    }
}

pub(crate) fn validation_rules(settings: &Settings) -> [ValidationRule; 4] {
    let key = "cluster.shop.hosts";
    let hosts = &settings.cluster.shop.hosts;
    // Browsers read a host whose last label is a number as an IP address.
    let is_ip_address = |host: &DomainName| {
        host.as_str().rsplit('.').next().is_some_and(|label| label.parse::<u64>().is_ok())
    };
    let cookie_domain = settings.cluster.accounts.cookie_domain.as_ref();
    [
        rule(key, hosts.len() <= HOSTS_MAX, "must have at most 20 names"),
        rule(key, BTreeSet::from_iter(hosts).len() == hosts.len(), "must not repeat a name"),
        rule(key, !hosts.iter().any(is_ip_address), "must be domain names, not IP addresses"),
        rule(
            key,
            cookie_domain.is_none_or(|domain| hosts.iter().all(|host| domain.contains_host(host.as_str()))),
            "must be within cluster.accounts.cookie_domain, or browsers reject the shop's cookies",
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: &str = "http.public_url = 'https://one.a.test:8443'\ndns.zone = 'a.test'\n\
        http.acme.extra_domains = ['www.a.test', 'a.test']\ncluster.accounts.cookie_domain = 'a.test'\n";

    fn shop_names(more: &str) -> ShopNames {
        let settings = Settings::parse(&format!("{NODE}{more}"), "x.toml").unwrap();
        ShopNames::new(&settings)
    }

    #[test]
    fn derived_names_do_not_change_links() {
        let names = shop_names("");
        assert_eq!(Vec::from_iter(names.urls()), ["https://a.test", "https://www.a.test"]);
        assert_eq!(names.link_url("own"), "own");
    }

    #[test]
    fn the_setting_replaces_the_derived_names() {
        let names = shop_names("cluster.shop.hosts = ['Shop.a.test.', 'one.a.test']");
        assert_eq!(Vec::from_iter(names.urls()), ["https://shop.a.test", "https://one.a.test:8443"]);
        assert_eq!(names.link_url("own"), "https://shop.a.test");
    }

    #[test]
    fn invalid_hosts_are_rejected() {
        let many: Vec<String> = (0..=HOSTS_MAX).map(|number| format!("'h{number}.a.test'")).collect();
        for (hosts, expected) in [
            ("'https://a.test'", "is not a domain name"),
            ("'*.a.test'", "is not a domain name"),
            ("'a.test', 'A.test'", "must not repeat"),
            ("'192.0.2.1'", "not IP addresses"),
            ("'b.test'", "cookie_domain"),
            (many.join(", ").as_str(), "at most 20"),
        ] {
            let error =
                Settings::parse(&format!("{NODE}cluster.shop.hosts = [{hosts}]"), "x.toml").unwrap_err();
            assert!(error.key.contains("cluster.shop.hosts") && error.detail.contains(expected), "{error}");
        }
        assert!(Settings::parse("[cluster.shop]", "x.toml").is_ok());
        assert!(Settings::parse("[cluster.shop]\nhost = ['a.test']", "x.toml").is_err());
    }
}
