//! Gives sellers host names without the DNS checks.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use marquee_config::ExtendedSettings;
use marquee_http::App;
use marquee_ledger::OrganizationId;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{ExtendedCommand, ExtendedEdit, ExtendedOutcome, HostCheck};

/// Disables DNS lookups.
pub(crate) const NO_RESOLVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// Makes a node send its DNS queries to a mock.
pub(crate) fn use_resolver(app: &App, resolver: SocketAddr) {
    let context = app.replica.context();
    let mut extended = ExtendedSettings::clone(&context.extended_settings());
    extended.dns_resolver = Some(resolver);
    context.set_extended_settings(extended);
}

/// Gives an organization a verified, working host name. Returns once this node knows it.
pub(crate) async fn give_host(app: &App, organization: OrganizationId, name: &str) {
    apply(app, organization, ExtendedEdit::HostName(Some(name.to_owned()))).await;
    let names = app.replica.catalog_cache().read().organizations().extension(organization).host_names.clone();
    let claimed_ms = names.replacement.or(names.claim).unwrap().claimed_ms;
    for check in [
        HostCheck::Ownership(true),
        HostCheck::Routing(true),
        HostCheck::Certificate(true),
        HostCheck::Wallets(true),
    ] {
        apply(app, organization, ExtendedEdit::HostCheck { name: name.to_owned(), claimed_ms, check }).await;
    }
}

/// Removes an organization's host name, which is then retired.
pub(crate) async fn remove_host(app: &App, organization: OrganizationId) {
    apply(app, organization, ExtendedEdit::HostName(None)).await;
}

async fn apply(app: &App, organization: OrganizationId, edit: ExtendedEdit) {
    let implicit_name = Some("Riverside".to_owned());
    let command = ExtendedCommand::Change { organization, implicit_name, by: None, edit: Box::new(edit) };
    let result = app.replica.submit_extended(None, command).await.unwrap();
    let Ok(ExtendedOutcome::Base(outcome)) = &result else { panic!("{result:?}") };
    let is_current = |catalog: &CatalogIndex| {
        outcome.versions.iter().all(|(id, version)| {
            catalog.organizations().get(*id).is_some_and(|record| record.version >= *version)
        })
    };
    app.replica.context().await_catalog(&is_current).await;
}
