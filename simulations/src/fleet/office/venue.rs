//! Sets up a venue with one performance, its tills and its scanners through the API.

use std::net::SocketAddr;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::REGIONAL_NODE;
use super::client::{Client, string_at};
use crate::fleet::{Fleet, PASSWORD, poll_until};
use crate::load::audit::{Findings, read_back};
use crate::load::customer::{AcquiredSeats, CustomerTask, PurchaseParams};
use crate::load::session::Session;
use crate::venue_setup::{Hall, LoadTestVenue};

const CLERK_NAME: &str = "Ada";

pub(super) struct TestVenue {
    /// The venue's id, which also identifies its own office.
    pub(super) venue: String,
    pub(super) performance: String,
    organizer: Session,
    stage: LoadTestVenue,
    hall: Hall,
}

/// An acknowledged single-seat sale.
pub(super) struct Ticket {
    booking: String,
    pub(super) seat: String,
    pub(super) code: String,
}

/// A sales channel.
pub(super) enum SalesChannel {
    /// A clerk's client and the till's id.
    Till(Client, String),
    Web(Client),
}

impl TestVenue {
    /// Puts `seats` seats on sale in the group of member `home`, and adds a clerk.
    pub(super) async fn build(fleet: &Fleet, name: &str, seats: u32, home: u8) -> anyhow::Result<Self> {
        let mut organizer = fleet.organizer(REGIONAL_NODE).await?;
        let mut stage = LoadTestVenue::build(&mut organizer, name).await?;
        let hall = stage.add_hall(&mut organizer, seats).await?;
        let performance =
            stage.add_performances(&mut organizer, &hall, 1).await?.pop().context("no performance")?;
        let venue = stage.venue().to_owned();
        let mut house = Self { venue: venue.clone(), performance, organizer, stage, hall };
        house.add_clerk(&venue).await?;

        let mut operator = fleet.operator(REGIONAL_NODE).await?;
        let path = format!("/v1/cluster/venues/{venue}/move");
        let group = format!("g{home}");
        if fleet.group_of(REGIONAL_NODE, &venue).await? != group {
            operator.create(&path, &json!({"to": format!("n{home}")})).await?;
        }
        let has_moved = async || {
            let look: Value = operator.call("GET", &path, None).await.ok()?;
            (look["group"] == group.as_str() && look["moving_to"].is_null()).then_some(())
        };
        poll_until("the venue's move", has_moved).await?;
        fleet.wait_for_performance(&house.performance).await?;
        Ok(house)
    }

    /// Puts further performances on sale in the hall, and returns their ids.
    pub(super) async fn add_performances(
        &mut self,
        fleet: &Fleet,
        count: u32,
    ) -> anyhow::Result<Vec<String>> {
        let performances = self.stage.add_performances(&mut self.organizer, &self.hall, count).await?;
        for performance in &performances {
            fleet.wait_for_performance(performance).await?;
        }
        Ok(performances)
    }

    /// Creates a branch with a clerk in the group of node `member`, and allots half of the seats to it.
    /// Returns the branch's id and the number of seats it accepted.
    pub(super) async fn allot_half(&mut self, fleet: &Fleet, member: u8) -> anyhow::Result<(String, u32)> {
        let form = json!({"name": "Branch", "node": format!("node-{member}")});
        let path = format!("/v1/venues/{}/branches", self.venue);
        let branch = string_at(&fleet.operator(REGIONAL_NODE).await?.create(&path, &form).await?, "/id")?;
        self.add_clerk(&branch).await?;
        let form = json!({"branch_id": branch, "share": {"percent": 50}});
        let path = format!("/v1/performances/{}/allotments", self.performance);
        self.organizer.create(&path, &form).await?;
        let path = format!("/v1/offices/{branch}/stock");
        let stock = async || {
            self.organizer.call::<Value>("GET", &path, None).await.ok()?["items"][0]["free"].as_u64()
        };
        Ok((branch, poll_until("the branch's stock", stock).await?.try_into()?))
    }

    /// Sets up a gate's scanner, connected to the node at `address`.
    pub(super) async fn set_up_scanner(&mut self, gate: &str, address: SocketAddr) -> anyhow::Result<Client> {
        let office = format!("/v1/offices/{}", self.venue);
        let form = json!({"name": gate, "duty": "scanner"});
        let member = self.organizer.create(&format!("{office}/members"), &form).await?;
        let mut scanner = Client::new(address);
        let given = scanner
            .post(&format!("{office}/keys"), &json!({"code": string_at(&member, "/setup/code")?}))
            .await?;
        scanner.bearer = Some(string_at(&given, "/key")?);
        Ok(scanner)
    }

    /// Reads every booking and seat back through a regional node.
    pub(super) async fn audit(&self, fleet: &Fleet, tickets: Vec<Ticket>) -> anyhow::Result<Findings> {
        let possession =
            |ticket: Ticket| AcquiredSeats { performance: 0, id: ticket.booking, seats: vec![ticket.seat] };
        let performances = vec![self.performance.clone()];
        let wish = PurchaseParams { performances, tickets: 1, card: String::new(), run: String::new() };
        let mut organizer = fleet.organizer(REGIONAL_NODE).await?;
        let sold = tickets.into_iter().map(possession);
        read_back(&mut organizer, &wish, CustomerTask::Purchase, sold.collect(), |_read| {}).await
    }

    async fn add_clerk(&mut self, office: &str) -> anyhow::Result<Value> {
        let form = json!({"name": CLERK_NAME, "duty": "clerk", "password": PASSWORD});
        self.organizer.create(&format!("/v1/offices/{office}/members"), &form).await
    }
}

impl SalesChannel {
    /// Signs an office's clerk in at a node and opens the first till.
    pub(super) async fn open_till(address: SocketAddr, office: &str) -> anyhow::Result<Self> {
        let mut clerk = Client::new(address);
        let office = format!("/v1/offices/{office}");
        let shift = clerk
            .post(&format!("{office}/shifts"), &json!({"name": CLERK_NAME, "password": PASSWORD}))
            .await?;
        clerk.bearer = Some(string_at(&shift, "/key")?);
        let till = string_at(&clerk.get(&office).await?, "/tills/0/id")?;
        clerk.post(&format!("/v1/tills/{till}/opening"), &json!({"currency": "USD", "float": 0})).await?;
        Ok(Self::Till(clerk, till))
    }

    /// Returns the same channel with a new connection to the node at `address`.
    pub(super) fn for_node(&self, address: SocketAddr) -> Self {
        match self {
            Self::Till(clerk, till) => Self::Till(clerk.for_node(address), till.clone()),
            Self::Web(guest) => Self::Web(guest.for_node(address)),
        }
    }

    /// Sells the best available seat.
    pub(super) async fn sell(&mut self, performance: &str) -> anyhow::Result<Ticket> {
        let best = json!({"best_available": {"quantity": 1}});
        let (seat, booking) = match self {
            Self::Till(clerk, till) => {
                let form =
                    json!({"sale": {"performance_id": performance, "selection": best}, "tender": "cash"});
                let mut receipt = clerk.post(&format!("/v1/tills/{till}/trades"), &form).await?;
                (string_at(&receipt, "/sold/places/0/place_id")?, receipt["booking"].take())
            }
            Self::Web(guest) => {
                guest.token = None;
                let hold = guest.post(&format!("/v1/performances/{performance}/holds"), &best).await?;
                (string_at(&hold, "/seats/0/id")?, pay(guest, &hold).await?)
            }
        };
        Ok(Ticket {
            booking: string_at(&booking, "/id")?,
            seat,
            code: string_at(&booking, "/tickets/0/code")?,
        })
    }
}

/// Scans a code at a door for `performance`, and returns the result.
pub(super) async fn check_in(scanner: &mut Client, performance: &str, code: &str) -> anyhow::Result<String> {
    let scan = json!({"code": code, "performance_ids": [performance]});
    string_at(&scanner.post("/v1/checkins", &scan).await?, "/result")
}

/// Orders a hold and returns the booking once it is paid.
async fn pay(guest: &mut Client, hold: &Value) -> anyhow::Result<Value> {
    let id = string_at(hold, "/id")?;
    guest.token = Some(("x-hold-token", string_at(hold, "/token")?));
    let form = json!({"hold_id": id, "payment": {"method": "card_ok"}, "email": format!("{id}@example.org")});
    let placed = guest.post("/v1/bookings", &form).await?;
    guest.token = Some(("x-order-token", string_at(&placed, "/token")?));
    let path = format!("/v1/bookings/{}", string_at(&placed, "/id")?);
    poll_until("a payment", async || {
        guest.get(&path).await.ok().filter(|booking| booking["status"] == "booked")
    })
    .await
}
