//! Tests of suspicions.

use std::time::Duration;

use foca::State;

use super::runtime::FocaRuntime;
use super::*;
use crate::transport::MemoryNetwork;

fn node_address(node: u64) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], 4_430 + u16::try_from(node).unwrap()))
}

/// Waits until node 1 sees node 2 in the given state.
async fn wait_for_liveness(members: &mut watch::Receiver<Arc<Members>>, state: Liveness) {
    let is_so = |members: &Arc<Members>| members.get(&NodeId(2)).is_some_and(|known| known.state == state);
    let waited = tokio::time::timeout(Duration::from_secs(10), members.wait_for(is_so)).await;
    waited.unwrap_or_else(|_elapsed| panic!("node 2 did not become {state:?}")).unwrap();
}

#[tokio::test(start_paused = true)]
async fn member_suspected_by_a_third_party_is_notified_and_refutes() {
    let network = MemoryNetwork::new();
    let start = |node| {
        let switch = Dispatcher::new();
        let transport = network.join(NodeId(node), Arc::clone(&switch));
        let options = MembershipOptions { address: node_address(node), incarnation: 1, seed: 7, wan: false };
        (Membership::start(transport, &switch, options), switch)
    };
    let (first, _) = start(1);
    let (second, _) = start(2);
    second.announce(&[(NodeId(1), node_address(1))]);
    let mut members = first.members();
    wait_for_liveness(&mut members, Liveness::Alive).await;

    // Node 3 sends a list with a stale suspicion, which no node gossips.
    let options = MembershipOptions { address: node_address(2), incarnation: 1, seed: 7, wan: false };
    let suspect = foca::Member::new(MemberIdentity::initial(NodeId(2), &options), 0, State::Suspect);
    let third = network.join(NodeId(3), Dispatcher::new());
    FocaRuntime::new(third, Arc::default()).send_member(NodeId(1), &suspect);
    wait_for_liveness(&mut members, Liveness::Suspect).await;
    wait_for_liveness(&mut members, Liveness::Alive).await;
    assert_eq!(second.metrics().rejoined, 0, "node 2 should never have been declared down");
}

#[tokio::test(start_paused = true)]
async fn switch_to_wan_keeps_the_members_and_lengthens_suspicion() {
    let network = MemoryNetwork::new();
    let start = |node| {
        let switch = Dispatcher::new();
        let transport = network.join(NodeId(node), Arc::clone(&switch));
        let options = MembershipOptions { address: node_address(node), incarnation: 1, seed: 7, wan: false };
        (Membership::start(transport, &switch, options), switch)
    };
    let (first, _) = start(1);
    let (second, _) = start(2);
    second.announce(&[(NodeId(1), node_address(1))]);
    let mut members = first.members();
    wait_for_liveness(&mut members, Liveness::Alive).await;

    first.set_wan(true).await;
    tokio::time::sleep(Duration::from_secs(20)).await;
    assert_eq!(members.borrow()[&NodeId(2)].state, Liveness::Alive);
    assert_eq!((first.metrics().rejoined, second.metrics().rejoined), (0, 0));

    drop(second);
    wait_for_liveness(&mut members, Liveness::Suspect).await;
    let suspected_at = tokio::time::Instant::now();
    wait_for_liveness(&mut members, Liveness::Down).await;
    assert!(suspected_at.elapsed() > Duration::from_millis(2_500), "the regional timeout is 2 s");
}
