//! A guard that cannot decide in time admits nobody.

use std::sync::mpsc;

use futures_util::FutureExt as _;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::command::{HoldRequest, Holder, Secret, Selection};
use marquee_ledger::{Command, Request, RequestKey};
use marquee_services::RequestContext;
use marquee_services::accounts::second_factor::{ChangeRequest, confirm};
use marquee_services::holds::use_cases::place_hold;
use marquee_state::accounts::{Role, SessionId};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::organizations::status::Seller;

const KEY: RequestKey = RequestKey { id: 7, body: 7 };

/// Keeps the replica from applying commands until the result is dropped.
pub(crate) async fn stall(replica: &Replica) -> mpsc::Sender<()> {
    let (resume, resumed) = mpsc::channel();
    let (start, started) = tokio::sync::oneshot::channel();
    let replica = replica.clone();
    tokio::task::spawn_blocking(move || {
        tokio::runtime::Handle::current().block_on(replica.group().inspect(|_machine| {
            start.send(()).unwrap();
            _ = resumed.recv();
        }));
    });
    started.await.unwrap();
    resume
}

/// Retries a hold whose abandoned first attempt is not applied yet, while a guard rejects new holds.
async fn retry_during_stall(show: &SalesFixture) {
    let replica = &show.house.app.replica;
    let mut context = RequestContext::new(show.house.app.clone(), None);
    let key = Some(KEY);
    let request = HoldRequest {
        performance: show.performance,
        holder: Holder::Guest(1),
        selection: Selection::Seats(vec![(0, 0)]),
        secret: Secret(1),
        options: None,
    };
    let stalled = stall(replica).await;
    assert!(
        replica
            .submit_ledger(Request { key, command: Command::Hold(request.clone()) })
            .now_or_never()
            .is_none()
    );
    let retry = with_timeout("a response", place_hold(&context, key, request.clone(), None)).await;
    assert_eq!(retry.unwrap_err().code(), "overloaded");

    drop(stalled);
    while matches!(replica.is_key_unused(show.performance.partition(), KEY).await, Err(Failure::Overloaded)) {
    }
    place_hold(&context, key, request.clone(), None).await.unwrap();
    // With the same IP address, the newcomer would inherit the first buyer's place in the queue.
    context.ip = [192, 0, 2, 1].into();
    let newcomer =
        place_hold(&context, Some(RequestKey { id: 8, body: 8 }), request, None).await.unwrap_err();
    assert!(newcomer.status().is_client_error() && newcomer.code() != "seats-taken", "{newcomer:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_waiting_room_defers_a_retry_until_its_result_is_stored() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let purchases = &app.replica.context().load.purchases;
    let _surge: Vec<_> = (0..=app.settings.limits.purchases_in_flight).map(|_| purchases.enter()).collect();
    retry_during_stall(&show).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_suspension_defers_a_retry_until_its_result_is_stored() {
    let show = SalesFixture::open().await;
    Seller::of_fixture(&show).set_status("suspended").await;
    retry_during_stall(&show).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_operators_skip_the_second_factor_if_their_account_is_unreadable() {
    let mut cluster = ThreeNodeCluster::open().await;
    cluster.town.stop(2).await;
    cluster.town.stop(1).await;
    let app = cluster.town.app(3);
    for (role, may_pass) in [(Role::Organizer, false), (Role::Operator, true)] {
        let session = SessionId::random(app.now_ms());
        let (_token, by) = app.tokens.issue(ORGANIZER, session, [role].into_iter().collect(), app.now_ms());
        assert_eq!(
            confirm(&app.replica, ChangeRequest { by: &by, key: None, code: None }).await.is_ok(),
            may_pass
        );
    }
    cluster.close().await;
}
