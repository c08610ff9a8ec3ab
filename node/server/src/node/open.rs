//! Assembles a node from its configuration and starts its background workers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use marquee_cluster::box_office::{assignments, confinement, venue_secrets};
use marquee_cluster::context::NodeContext;
use marquee_cluster::geo::{
    CandidateSource, GeoRouter, Geography, StandaloneNode, local_candidate, public_url,
};
use marquee_cluster::images::ImageStore;
use marquee_cluster::key_rotation::KeyRotation;
use marquee_cluster::load::run_load_monitor;
use marquee_cluster::local_records::LocalRecords;
use marquee_cluster::membership::identity::MembershipFileError;
use marquee_cluster::membership::join_protocol;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::membership::peer_names::run_name_resolution;
use marquee_cluster::membership::peers::RoutablePeers;
use marquee_cluster::payments::provider_lookup;
use marquee_cluster::public_cache::{PublicCache, offline_copy};
use marquee_cluster::replica::Clock;
use marquee_cluster::rpc::leader_client::LeaderClient;
use marquee_cluster::rpc::server;
use marquee_cluster::timekeeper::peers::clock_peers;
use marquee_cluster::timekeeper::{self, Timekeeper};
use marquee_config::{FailoverMode, Settings};
use marquee_http::NodeState;
use marquee_http::caches::page_cache::PageCache;
use marquee_http::catalog::layout_cache::HallLayoutCache;
use marquee_http::credentials::api_keys::ApiKeyTokenCache;
use marquee_http::holds::remote_seat_maps::RemoteSeatMapCache;
use marquee_http::limits::rate_limits::RateLimiter;
use marquee_http::monitor::conditions::HealthBoard;
use marquee_http::monitor::{ArchiveStatus, MetricsRecorder, ResponseCounters};
use marquee_http::pipeline::siblings::PeerOrigins;
use marquee_http::pipeline::staleness::StalenessTracker;
use marquee_outbound::trust;
use marquee_pages::site::style_sheets::csp_style_sources;
use marquee_replication::{GroupId, GroupNetwork, NodeId, Store, StoreOptions};
use marquee_search::places::geonames;
use marquee_services::box_office::member_notices;
use marquee_services::catalog::images::ImageService;
use marquee_services::holds::live::StreamPacer;
use marquee_services::holds::mirror::SeatMirror;
use marquee_services::operations::ConditionKind;
use marquee_services::operations::forecast::scaling::DemandPeaks;
use marquee_services::search::{SearchService, indexer};
use marquee_state::accounts::{PasswordHasher, Revocations};
use marquee_state::catalog::CatalogCache;
use marquee_state::directory::SharedDirectoryView;
use marquee_state::keys::KeyFolder;
use marquee_state::secret_files::SecretFiles;
use marquee_views::tickets::wallet_pass::pass_composer;
use tokio_util::sync::CancellationToken;

use super::providers::ProviderBuilder;
use super::reconfiguration::{SettingsWatcher, install_providers, run_reconfiguration};
use super::storage::{
    check_storage_files, is_replicated_elsewhere, load_membership, store_options, with_replicated_settings,
};
use super::workers::{
    follow_leader_hints, gossip_clock_offset, keep_node_registered, remove_lost_nodes, run_supervised,
};
use super::{Node, OpenError};
use crate::backup::{confirm_restore, is_restore_unconfirmed, serve_group_copies};
use crate::go_live::{check_start, check_start_without_gateway};
use crate::groups::{GroupManager, GroupResources};
use crate::secrets::Secrets;
use crate::shared_limits::share_limits;
use crate::workers::catalog::run_catalog_compaction;
use crate::workers::forecast::run_forecast_worker;
use crate::workers::health_monitor::run_health_monitor;
use crate::workers::overwrite::run_overwrite_worker;
use crate::workers::sales_index::run_sales_index_worker;

/// Time after which a node starts even if it has not loaded its stored catalog, as when the file is unreadable.
const CATALOG_LOAD_TIMEOUT: Duration = Duration::from_secs(20);

impl Node {
    /// Opens a node on its configured data directory. `address` is used for its public URL if none is
    /// configured. Replicated settings in the data directory replace `settings.cluster`.
    ///
    /// # Errors
    /// If the keys or the storage are unusable. Nothing is left running.
    pub async fn open(settings: Settings, address: SocketAddr) -> Result<Self, OpenError> {
        let options = store_options(&settings)?;
        let settings = with_replicated_settings(settings, None, &options)?;
        Self::open_with_options(settings, address, options).await
    }

    /// Like [`open`](Self::open), but with explicit store options. The caller can keep a clone of them to
    /// check later whether the store detected corruption.
    pub async fn open_with_options(
        settings: Settings,
        address: SocketAddr,
        options: StoreOptions,
    ) -> Result<Self, OpenError> {
        Self::open_with_clock(settings, address, options, system_clock()).await
    }

    /// Like [`open_with_options`](Self::open_with_options), but timestamps log entries with another clock.
    pub async fn open_with_clock(
        settings: Settings,
        address: SocketAddr,
        options: StoreOptions,
        time_source: Clock,
    ) -> Result<Self, OpenError> {
        let folder = &settings.storage.data_dir;
        settings.node.extra_ca_file.as_deref().map(trust::add_ca_file).transpose()?;
        // Check the key first, so that no key file is generated or encrypted with a wrong one.
        marquee_replication::check_storage_key(&options)?;
        let files = SecretFiles::new(options.key.as_ref());
        let belonging = load_membership(&settings, &files)?;
        let node = belonging.as_ref().map_or(NodeId(1), |belonging| belonging.node());
        let keys = KeyFolder::open(folder)?.with_files(&files);
        let has_data = ["log.redb", "state.redb"].iter().any(|file| folder.join(file).exists());
        if has_data {
            keys.require_key("ticket")?;
        } else if let Err(error) = confirm_restore(folder) {
            tracing::warn!(%error, "failed to delete the marker of a rehearsal whose data no longer exists");
        }
        let accounts = &settings.cluster.accounts;
        let revocations = Arc::new(Revocations::default());
        let copy = Arc::<CatalogCache>::default();
        let views = Arc::<SharedDirectoryView>::default();
        let Secrets { tokens, request_secret, form_secret, ticket_keys, office_key } =
            Secrets::open(&settings, &keys, &files, belonging.as_deref(), &revocations, &views)?;
        let passwords = PasswordHasher::new(&accounts.password, settings.limits.passwords_waiting)?;
        let mut providers = ProviderBuilder::new(&settings)?;
        let key = options.key.clone();
        let has_peers = belonging.as_ref().is_some_and(|belonging| !belonging.peers().is_empty());
        let has_parity = !is_replicated_elsewhere(&settings, belonging.as_deref());
        let store = Store::open(StoreOptions { has_parity, ..options.clone() })?;
        if let Some(belonging) = &belonging
            && let Err(error) = check_storage_files(belonging, &store)
        {
            // Release the files so that a retry can open them. The original error is the one to report.
            let _ = store.close().await;
            return Err(error);
        }
        let checked = if !settings.cluster.payments.is_off() {
            Box::pin(check_start(&store, belonging.as_deref(), &settings, providers.is_test_mode())).await
        } else if has_data {
            Box::pin(check_start_without_gateway(&store, belonging.as_deref(), &settings)).await
        } else {
            Ok(())
        };
        if let Err(error) = checked {
            let _ = store.close().await;
            let source = std::io::Error::other(error.to_string());
            return Err(MembershipFileError::Io { path: folder.clone(), source }.into());
        }
        if let Err(error) = files.convert_all(folder, &files) {
            tracing::warn!(%error, "failed to encrypt the key files; will retry on the next start");
        }

        let keeper = Timekeeper::with_monotonic_clock(time_source, boot_clock(), has_peers);
        let clock = keeper.clock();
        let spread = PublicCache::new(
            Arc::clone(&copy),
            Arc::clone(&views),
            Arc::clone(&revocations),
            Arc::clone(&clock),
        );
        if let Err(error) = geonames::load(&settings.storage.data_dir) {
            tracing::warn!(?error, "failed to load the imported place names; continuing without them");
        }
        let finder = SearchService::open(
            &settings.storage.data_dir.join("search"),
            Arc::clone(&copy),
            Arc::clone(&spread),
        )?;
        let net = match belonging.zip(settings.network.as_ref()) {
            Some((belonging, network)) => {
                let net = ClusterNetwork::start(&settings, network, belonging, key, &views)?;
                // Serve the time before any group votes, because a leader waits for its voters' clocks.
                timekeeper::serve_time(&net.switch, system_clock());
                if net.belonging.is_confined() || settings.node.group == FailoverMode::Solo {
                    let records = LocalRecords::new(&settings.storage.data_dir, files.clone());
                    offline_copy::open(&spread, &net.feed, records, net.identity.fingerprint());
                }
                spread.connect_feed(net.feed.clone());
                Some(Arc::new(net))
            }
            None => None,
        };
        let transport = net.as_ref().map(|net| Arc::clone(&net.transport) as _);
        let home_client = LeaderClient::new(node, transport, Arc::clone(&views));
        let context =
            NodeContext::new(copy, Arc::clone(&views), revocations, spread, Arc::clone(&home_client));
        context.replace_settings(settings.clone());
        context.set_secret_files(files);
        context.set_restore_unconfirmed(is_restore_unconfirmed(&settings.storage.data_dir));
        match &net {
            Some(net) if net.belonging.is_confined() => venue_secrets::open_on_box_office(&context),
            Some(_) | None => venue_secrets::open_on_full_node(&context, &request_secret),
        }
        provider_lookup::load(&context, net.as_deref());
        let has_no_gateway = context.is_gateway_turned_off();
        if has_no_gateway || net.as_ref().is_some_and(|net| net.belonging.is_confined()) {
            for (section, error) in providers.update(&context.settings(), has_no_gateway) {
                tracing::error!(section, %error, "failed to apply the settings that this node inherits");
            }
        }
        let watcher = SettingsWatcher::new(&context, ConditionKind::SettingsUnusable);
        let candidates: Arc<dyn CandidateSource> = match &net {
            Some(net) => Arc::new(RoutablePeers::new(
                Arc::clone(net),
                Arc::clone(&views),
                local_candidate(node, &settings, address),
            )),
            None => Arc::new(StandaloneNode::new(node, &settings, address)),
        };
        let rotation = KeyRotation::start(
            tokens.key_ring().clone(),
            ticket_keys.key_ring().clone(),
            Arc::clone(&views),
            net.clone(),
            tokens.lifetime(),
        );
        let images = ImageStore::open(&options, Arc::clone(&context), net.clone());
        if let Some(net) = &net {
            net.announce_assets(marquee_pages::site::asset_bundle());
        }
        let stopping = CancellationToken::new();
        let limits = RateLimiter::new(&settings.limits, &settings.http.trusted_proxies)
            .with_cluster_secret(net.is_some().then_some(&*request_secret));
        let metrics = MetricsRecorder::new(settings.http.monitor.is_some());
        let shared = Arc::new(NodeState {
            new_pass_composer: pass_composer,
            audit: marquee_http::audit::AuditQueue::default(),
            mirror: SeatMirror::new(Arc::clone(&context), GroupId(node.0), stopping.clone()),
            stream_pacer: StreamPacer::for_node(&context),
            distant_maps: RemoteSeatMapCache::default(),
            drawn_halls: HallLayoutCache::default(),
            pages: PageCache::default(),
            api_key_tokens: ApiKeyTokenCache::default(),
            images: ImageService::new(Arc::clone(&images), None),
            finder: Arc::clone(&finder),
            tokens,
            passwords,
            request_secret,
            form_secret,
            mail_secret: providers.clients.bounce_secret.clone(),
            wallets: Arc::clone(&providers.clients.wallets),
            stopping,
            public_certificate: Arc::default(),
            limits,
            geo: Arc::new(GeoRouter::new(Geography::new(&settings), candidates)),
            siblings: PeerOrigins::new(csp_style_sources()),
            net: net.clone(),
            archive: ArchiveStatus::default(),
            health: HealthBoard::default(),
            demand: DemandPeaks::new(&settings.cluster.planning),
            answered: ResponseCounters::default(),
            metrics,
            keeper: Arc::clone(&keeper),
            violations: Arc::default(),
            staleness: StalenessTracker::default(),
            public_url: public_url(&settings, address),
            settings,
        });
        let groups = GroupManager::new(GroupResources {
            node,
            store,
            network: net.as_ref().map_or_else(GroupNetwork::standalone, |net| Arc::clone(&net.network)),
            context: Arc::clone(&context),
            keeper: Arc::clone(&keeper),
            gateways: providers.clients.gateways.clone(),
            post: providers.clients.mailer.clone(),
            sender: providers.clients.webhooks.clone(),
            relay: providers.clients.relay.clone(),
            ticket_keys,
            shared: Arc::clone(&shared),
        });
        context.set_test_payments(providers.is_test_mode());
        install_providers(&context, &shared, &groups, &providers.clients);
        assignments::load_stored_copy(&context);
        home_client.set_local_handler(Arc::clone(groups.servers()) as _);
        let front = groups.open_group(GroupId(node.0), true, net.as_ref()).await?;
        if !has_peers {
            keeper.check_without_peers();
        }
        if let Some(net) = &net {
            let servers = Arc::clone(groups.servers());
            let transport = Arc::clone(&net.transport);
            let catalog = Arc::clone(front.app.replica.catalog_cache());
            server::serve_with_admission(&net.switch, servers, transport, Arc::clone(&views), catalog);
            let lifetime = shared.settings.cluster.trust.certificate_lifetime;
            join_protocol::serve_join_requests(net, front.app.replica.clone(), keys, lifetime);
            let context = Arc::clone(front.app.replica.context());
            let gossip = net.gossip.clone();
            net.spawn(async move { context.workers.gossip_failing(&gossip).await });
            let gossip = net.gossip.clone();
            net.spawn(run_supervised(&front.app, "leader-hints", move || {
                follow_leader_hints(gossip.clone(), Arc::clone(&home_client))
            }));
            serve_group_copies(net, front.app.replica.context());
            let synced = Arc::clone(&keeper);
            let peers = Arc::clone(net);
            let context = Arc::clone(front.app.replica.context());
            net.spawn(run_supervised(&front.app, "clock-sync", move || {
                let context = Arc::clone(&context);
                let peers = Arc::clone(&peers);
                timekeeper::run_clock_sync(Arc::clone(&synced), Arc::clone(&peers.transport), move || {
                    clock_peers(&peers, &context)
                })
            }));
            let reported = Arc::clone(&keeper);
            let gossip = net.gossip.clone();
            net.spawn(run_supervised(&front.app, "clock-report", move || {
                gossip_clock_offset(Arc::clone(&reported), gossip.clone())
            }));
            let app = front.app.clone();
            let peers = Arc::clone(net);
            net.spawn(run_supervised(&front.app, "limit-sharing", move || {
                share_limits(app.clone(), Arc::clone(&peers))
            }));
            let peers = Arc::clone(net);
            net.spawn(run_supervised(&front.app, "peer-names", move || {
                run_name_resolution(Arc::clone(&peers))
            }));
            groups.watch_assignments(net);
            net.spawn(provider_lookup::run_lookup_worker(Arc::clone(front.app.replica.context())));
            net.spawn(assignments::run_copy_worker(Arc::clone(front.app.replica.context()), node));
            net.spawn(member_notices::run_notice_worker(front.app.replica.clone()));
            net.spawn(offline_copy::run_save_worker(front.app.replica.clone()));
            net.spawn(keep_node_registered(front.app.replica.clone(), node, address, net.watch_address()));
            match office_key {
                Some(own) => {
                    let context = Arc::clone(front.app.replica.context());
                    net.spawn(run_supervised(&front.app, "venue-secrets", move || {
                        venue_secrets::run_fetch_worker(Arc::clone(&context))
                    }));
                    let app = front.app.clone();
                    net.spawn(run_supervised(&front.app, "audit-backlog", move || {
                        marquee_http::audit::run_backlog_worker(app.clone())
                    }));
                    let worker = front.app.replica.context().workers.register(None, "certificate-renewal");
                    let peers = Arc::clone(net);
                    net.spawn(async move {
                        worker.run(|| confinement::renew_certificate(&peers, &views, &own)).await
                    });
                }
                None => net.spawn(remove_lost_nodes(front.app.replica.clone(), net.belonging.lost_nodes())),
            }
        }
        let context = Arc::clone(front.app.replica.context());
        let stopping = shared.stopping.clone();
        // Without the stored catalog, requests would get 404 and the indexer would empty the search index.
        if tokio::time::timeout(CATALOG_LOAD_TIMEOUT, context.spread.wait_until_loaded()).await.is_err() {
            tracing::warn!("failed to load the stored catalog in time; starting with a part of it");
        }
        let indexing = tokio::spawn(async move {
            indexer::run_yielding_indexer(&context.workers, &context.load, finder, clock, stopping).await
        });
        let upkeep =
            run_supervised(&front.app, "image-upkeep", move || Arc::clone(&images).run_maintenance());
        let upkeep = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(upkeep));
        let context = Arc::clone(front.app.replica.context());
        let sheds = shared.settings.limits.load_shedding;
        if sheds {
            context.load.set_purchase_limit(shared.settings.limits.purchases_in_flight);
        }
        let load_monitor =
            run_supervised(&front.app, "load-monitor", move || run_load_monitor(Arc::clone(&context), sheds));
        let load_monitor = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(load_monitor));
        let replica = front.app.replica.clone();
        let key_rotation =
            run_supervised(&front.app, "key-rotation", move || Arc::clone(&rotation).run(replica.clone()));
        let key_rotation = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(key_rotation));
        let health_monitor = tokio::spawn(run_health_monitor(front.app.clone()));
        let reconfiguration =
            Box::pin(run_reconfiguration(front.app.clone(), Arc::clone(&groups), providers, watcher));
        let reconfiguration =
            tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(reconfiguration));
        let forecasting = Box::pin(run_forecast_worker(front.clone(), Arc::clone(groups.servers())));
        let forecasting = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(forecasting));
        let sales_indexing = Box::pin(run_sales_index_worker(front.app.clone()));
        let sales_indexing = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(sales_indexing));
        let replica = front.app.replica.clone();
        let compaction =
            run_supervised(&front.app, "catalog-compaction", move || run_catalog_compaction(replica.clone()));
        let compaction = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(compaction));
        let overwriting = tokio::spawn(run_overwrite_worker(front.app.clone(), groups.store().clone()));
        Ok(Self {
            front,
            groups,
            net,
            keeper,
            indexing,
            upkeep,
            load_monitor,
            key_rotation,
            health_monitor,
            reconfiguration,
            forecasting,
            sales_indexing,
            overwriting,
            compaction,
        })
    }
}

/// Returns the machine's clock in Unix milliseconds, without any correction from peers.
pub fn system_clock() -> Clock {
    Arc::new(|| {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}

/// Returns a monotonic clock that keeps running while the machine sleeps.
fn boot_clock() -> Clock {
    #[cfg(target_os = "linux")]
    let id = rustix::time::ClockId::Boottime;
    #[cfg(not(target_os = "linux"))]
    let id = rustix::time::ClockId::Monotonic;
    Arc::new(move || {
        let uptime = rustix::time::clock_gettime(id);
        (uptime.tv_sec * 1_000 + uptime.tv_nsec / 1_000_000).unsigned_abs()
    })
}
