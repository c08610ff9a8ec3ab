//! An in-memory replica with a small catalog, to which imports refer and from which backups are made.

use std::sync::{Arc, LazyLock};

use marquee_cluster::replica::Replica;
use marquee_config::SalesDefaults;
use marquee_formats::import::{SourceFile, check};
use marquee_ledger::AccountId;
use marquee_replication::Store;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::plan::Plan;
use tokio::runtime::{Builder, Runtime};

use crate::NOW_MS;

pub(crate) const OWNER: AccountId = AccountId(1);

pub(crate) const DOCUMENT: &str = r##"{
  "marquee_catalog": 1,
  "venues": [{
    "key": "fox", "kind": "theater", "name": "Fox Theater", "address": "1807 Telegraph Avenue", "city": "Oakland",
    "region": "CA", "country": "US", "zip": "94612", "point": {"lat": 37.80797, "lon": -122.27028},
    "time_zone": "America/Los_Angeles",
    "halls": [{"key": "main", "name": "Main hall", "seat_map": {
      "stage": {"shape": "stage", "label": "Stage", "outline": [[-14, -4], [14, -4], [14, 4], [-14, 4]]},
      "price_categories": [
        {"key": "floor", "name": "Floor", "color": "#b23a48"},
        {"key": "balcony", "name": "Balcony", "color": "#2f6f9f"}
      ],
      "sections": [
        {"key": "floor", "name": "Floor", "rank": 1, "price_category": "floor", "areas": [
          {"key": "floor", "name": "Floor", "capacity": 40, "outline": [[-20, 7], [20, 7], [24, 28], [-24, 28]]}
        ]},
        {"key": "balcony", "name": "Balcony", "rank": 0, "price_category": "balcony", "blocks": [
          {"rows": "A-B", "at": [0, 32], "curve": 52, "wedge": 6, "first_number": 101}
        ]}
      ]
    }}]
  }],
  "offers": [{
    "key": "standard", "currency": "USD",
    "prices": [{"category": "floor", "amount": 2500}, {"category": "balcony", "amount": 4500}],
    "refund_policy": {"until_hours_before": 48, "share_percent": 90}, "ticket_limit": 8
  }],
  "events": [{"key": "play", "kind": "theatre", "title": "Twelfth Night", "duration_min": 90}],
  "performances": [{
    "event": "play", "hall": "main", "offer": "standard", "starts": ["2027-03-05T19:30"],
    "daily": {"from_day": 1, "days": 1, "times": ["14:00"]},
    "weekly": {"from_week": 1, "weeks": 1, "weekdays": ["sat"], "times": ["20:00"]}
  }]
}"##;

pub(crate) struct Catalog {
    pub(crate) replica: Replica,
    _store: Store,
    /// Idle after the import, so that no background task adds coverage to an input.
    _runtime: Runtime,
}

pub(crate) static CATALOG: LazyLock<Catalog> = LazyLock::new(|| {
    let runtime = Builder::new_current_thread().enable_all().build().unwrap();
    let (replica, store) = runtime.block_on(Box::pin(import_document()));
    Catalog { replica, _store: store, _runtime: runtime }
});

async fn import_document() -> (Replica, Store) {
    let (replica, store) = Replica::in_memory_with_clock(Arc::new(|| NOW_MS)).await;
    let selling = SalesDefaults::default();
    let source = SourceFile { name: "catalog.json".to_owned(), text: DOCUMENT.to_owned() };
    let checked = check(&[source], &selling).unwrap();
    let plan = Plan::new(&checked, &replica, OWNER, NOW_MS, &selling, false).unwrap();
    plan.execute(&CatalogWriter::new(replica.clone(), OWNER, false), &|_progress| ()).await.unwrap();
    (replica, store)
}
