//! Runs the [waiting room's protocol](crate::waiting_room::queue) on a node.
//!
//! | module | runs on | responsibility |
//! |---|---|---|
//! | `board` | every node | caches each room's status, answers visitors and reports them to the leader |
//! | `leader` | the venue's leader | merges the reports, advances the threshold and publishes the status |
//! | `gate` | the venue's leader | decides whether a request for a hold may proceed; starts unscheduled rooms |
//! | `gateway_queue` | every node | measures how far the payment gateway is behind |

mod board;
mod gate;
mod gateway_queue;
mod leader;
pub mod queue;
mod recent_rate;

pub use board::{RoomBoard, StatusUpdate, ask_leader_briefly, fetch_status, run_report_worker};
pub use gate::{GateRequest, Verdict, check_gate, is_gate_active};
pub(crate) use gateway_queue::GatewayQueue;
pub(crate) use leader::LeaderRooms;
pub use leader::{ActiveRoom, RoomQuery, publish_status, read_sale, run_room_worker};
