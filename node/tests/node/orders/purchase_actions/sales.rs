//! Selling each kind of purchase with each payment method.

use std::cell::Cell;

use http_body_util::Full;
use marquee_ledger::{Order, OrderId};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::checks;
use super::purchase::{Item, Money, Person, Purchase};
use super::table::{Kind, Payment};
use super::theater::{CARD_TITLE, PACKAGE_PRICE, PLAYS, Performance, Theater};
use crate::box_office::{expect_str, till_path};
use crate::fixtures::sales_fixture::ORGANIZER;
use crate::fixtures::test_node::build_request;
use crate::messaging::transactional_email::first_link;
use crate::web::pages::body_text;

/// The number of tickets for each performance.
const SEATS: i64 = 2;
const CARD_PRICE: i64 = 2_500;
/// The balance of a gift card before it pays.
const PAYING_CARD_BALANCE: i64 = 50_000;

/// The performances and the package from which one kind of purchase is sold.
pub(super) struct Season {
    kind: Kind,
    /// One performance for each of the first [`PLAYS`].
    performances: Vec<Performance>,
    /// The package's name and id.
    package: Option<(&'static str, String)>,
    /// The id of the series that renews the package.
    next_sequence: Option<String>,
    imported_seats: Cell<usize>,
}

/// Returns the selection of seats for one performance.
pub(super) fn best_seats() -> Value {
    json!({"best_available": {"quantity": SEATS}})
}

/// Returns the name that an online buyer enters for a ticket.
fn attendee(item: usize, ticket: usize) -> String {
    format!("Visitor {item}.{ticket}")
}

/// Returns the barcode that an imported ticket had in the other system.
pub(super) fn old_barcode(buyer: &Person, ticket: usize) -> String {
    format!("{}-{ticket}", buyer.email.replace(['@', '.'], "-"))
}

impl Season {
    pub(super) async fn schedule(theater: &Theater, kind: Kind) -> Self {
        let plays = kind.row().items.iter().filter(|item| item.is_admission()).count();
        let performances = schedule_plays(theater, plays).await;
        let mut season =
            Self { kind, performances, package: None, next_sequence: None, imported_seats: Cell::new(0) };
        match kind {
            Kind::Single | Kind::Basket | Kind::BasketWithCard | Kind::GiftCard | Kind::Imported => {}
            Kind::ChosenSet => {
                let terms = json!({"name": "Pick Three", "min_events": plays});
                season.package =
                    Some(("Pick Three", create_package(theater, &season.performances, terms).await));
            }
            Kind::Series => {
                let id = create_package(theater, &season.performances, json!({"name": "Fridays"})).await;
                let renewal = json!({"previous_package_id": id, "until": "2096-12-01T00:00:00Z"});
                let terms = json!({"name": "Next season", "renewal": renewal});
                season.next_sequence =
                    Some(create_package(theater, &schedule_plays(theater, 2).await, terms).await);
                season.package = Some(("Fridays", id));
            }
        }
        season
    }

    /// Sells to a new buyer, and checks the confirmation.
    pub(super) async fn sell(&self, theater: &Theater, payment: Payment) -> Purchase {
        // A failed cell can leave e-mails unread.
        theater.new_emails().await;
        let buyer = Person::new(theater);
        let mut paying_card = None;
        let order = match payment {
            Payment::Online => {
                self.sell_online(theater, &buyer, json!({"payment": {"method": "card_ok"}})).await
            }
            Payment::Link => self.sell_by_link(theater, &buyer).await,
            Payment::Cash => self.sell_at_till(theater, &buyer, json!({"tender": "cash"})).await,
            Payment::Invoice => {
                self.sell_at_till(theater, &buyer, json!({"tender": "invoice", "note": "School, 1 Main St"}))
                    .await
            }
            Payment::GiftCard => {
                let card = json!({
                    "venue_id": theater.venue, "currency": "USD", "amount": PAYING_CARD_BALANCE, "reason": "Prize",
                });
                let card = theater.seller.post("gift-cards", card).await;
                paying_card = Some(expect_str(&card["id"]).to_owned());
                self.sell_online(theater, &buyer, json!({"gift_cards": [card["code"]]})).await
            }
            Payment::Elsewhere => self.import(theater, &buyer).await,
        };
        let confirmation = theater.one_email(&buyer.email).await;
        let mut purchase = Purchase {
            package: self.package.as_ref().map(|(name, _id)| *name),
            payment,
            buyer: Some(buyer),
            link: first_link(&confirmation.text),
            items: self.items(theater, order).await,
            money: Money::default(),
            paying_card,
            next_sequence: self.next_sequence.clone(),
            has_renewal: self.next_sequence.is_some(),
        };
        match payment {
            Payment::Online | Payment::Link | Payment::Cash | Payment::Elsewhere => {}
            Payment::Invoice => purchase.money.due = purchase.total(),
            Payment::GiftCard => purchase.money.card_balance = PAYING_CARD_BALANCE - purchase.total(),
        }
        for (position, item) in purchase.items.iter().enumerate() {
            let is_named = matches!(payment, Payment::Online | Payment::GiftCard) && item.day.is_some();
            let position = if self.package.is_some() { 0 } else { position };
            for (index, ticket) in item.tickets.iter().enumerate() {
                assert_eq!(ticket.attendee, is_named.then(|| attendee(position, index)), "{}", item.title);
            }
        }
        checks::delivers_purchase(&confirmation, &purchase);
        assert_eq!(confirmation.text.contains("Due date: "), purchase.money.due > 0, "{}", confirmation.text);
        purchase
    }

    /// Returns the items of the purchase that contains an order, at the prices that they must have.
    async fn items(&self, theater: &Theater, order: OrderId) -> Vec<Item> {
        let order = theater.order(order);
        let orders: Vec<Order> =
            theater.show.house.app.selling.purchase_view(&order).unwrap().orders().to_vec();
        assert_eq!(orders.len(), self.kind.row().items.len());
        let mut items = Vec::new();
        for (index, kind) in self.kind.row().items.iter().enumerate() {
            let performance = self.performances.get(index);
            let id = performance.map_or(&theater.card_product, |performance| &performance.id);
            let order = orders.iter().find(|order| order.performance.to_string() == *id).unwrap();
            let play = &PLAYS[index];
            let seat_price = if self.package.is_some() { play.share } else { play.price };
            let mut item = Item {
                order: order.id,
                title: if performance.is_some() { play.title } else { CARD_TITLE },
                performance: id.clone(),
                day: performance.map(|performance| performance.day),
                price: if performance.is_some() { SEATS * seat_price } else { CARD_PRICE },
                tickets: Vec::new(),
            };
            assert_eq!((order.kind(), order.total), (*kind, item.price), "{}", item.title);
            item.load_tickets(theater).await;
            items.push(item);
        }
        items
    }

    fn has_card(&self) -> bool {
        self.kind.row().items.len() > self.performances.len()
    }

    /// Returns the seats to ask for. A series needs them only for its first performance.
    fn selections(&self) -> Vec<Value> {
        let count = if self.kind == Kind::Series { 1 } else { self.performances.len() };
        let performances = self.performances[..count].iter();
        performances
            .map(|performance| json!({"performance_id": performance.id, "selection": best_seats()}))
            .collect()
    }

    async fn sell_online(&self, theater: &Theater, buyer: &Person, mut checkout: Value) -> OrderId {
        let guest = theater.seller.anonymous();
        let mut holds = Vec::new();
        if let Some((_name, id)) = &self.package {
            let held =
                guest.post(&format!("packages/{id}/holds"), json!({"performances": self.selections()})).await;
            holds.clone_from(held["holds"].as_array().unwrap());
        } else {
            for performance in &self.performances {
                holds.push(guest.post(&format!("performances/{}/holds", performance.id), best_seats()).await);
            }
        }
        if self.has_card() {
            let path = format!("card-products/{}/holds", theater.card_product);
            holds.push(guest.post(&path, json!({"amount": CARD_PRICE})).await);
        }
        checkout["holds"] =
            holds.iter().map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]})).collect();
        // A package needs the names only once.
        for item in 0..if self.package.is_some() { 1 } else { self.performances.len() } {
            checkout["holds"][item]["attendees"] = json!([attendee(item, 0), attendee(item, 1)]);
        }
        checkout["name"] = json!(buyer.name);
        checkout["email"] = json!(buyer.email);
        expect_str(&guest.post("purchases", checkout).await["id"]).parse().unwrap()
    }

    async fn sell_at_till(&self, theater: &Theater, buyer: &Person, mut till_transaction: Value) -> OrderId {
        let mut sale = match &self.package {
            Some((_name, id)) => json!({"packages": [{"package_id": id, "dates": self.selections()}]}),
            None if self.kind == Kind::Single => self.selections().remove(0),
            None => json!({"tickets": self.selections()}),
        };
        if self.has_card() {
            sale["cards"] = json!([{"product_id": theater.card_product, "amount": CARD_PRICE}]);
        }
        sale["name"] = json!(buyer.name);
        sale["email"] = json!(buyer.email);
        if self.kind == Kind::Single {
            till_transaction["sale"] = sale;
        } else {
            till_transaction["basket"] = json!({"sale": sale});
        }
        let receipt = theater.clerk.post(&till_path(theater.office, "/trades"), till_transaction).await;
        expect_str(&receipt["booking"]["id"]).parse().unwrap()
    }

    async fn sell_by_link(&self, theater: &Theater, buyer: &Person) -> OrderId {
        let mut sale = match &self.package {
            Some((_name, id)) => json!({"packages": [{"package_id": id, "dates": self.selections()}]}),
            None => json!({"tickets": self.selections()}),
        };
        sale["name"] = json!(buyer.name);
        sale["email"] = json!(buyer.email);
        sale["contact"] = json!({"note": "Hard of hearing"});
        let reserved =
            theater.clerk.post(&till_path(theater.office, "/payment-links"), json!({"sale": sale})).await;
        assert_eq!(reserved["linked"].as_array().unwrap().len(), self.performances.len());
        let email = theater.one_email(&buyer.email).await;
        let mut caller = theater.guest_browser();
        let opened = caller.get(&first_link(&email.text)).await;
        let checkout = caller.follow(&opened).await;
        let page = body_text(&checkout);
        for play in &PLAYS[..self.performances.len()] {
            assert!(email.text.contains(play.title) && page.contains(play.title), "{}", play.title);
        }
        assert!(!page.contains("Hard of hearing") && !page.contains("remove-line"));
        let holds: Vec<&str> =
            reserved["linked"].as_array().unwrap().iter().map(|part| expect_str(&part["id"])).collect();
        let holds = holds.join(".");
        let fields = [
            ("email", buyer.email.as_str()),
            ("name", buyer.name.as_str()),
            ("method", "card_ok"),
            ("holds", &holds),
        ];
        let paid = caller
            .submit_once(&checkout, &format!("/checkout/{}", expect_str(&reserved["id"])), &fields)
            .await;
        let location = paid.headers["location"].to_str().unwrap();
        location.trim_start_matches("/bookings/").parse().unwrap()
    }

    async fn import(&self, theater: &Theater, buyer: &Person) -> OrderId {
        let Person { name, email } = buyer;
        let mut file = "order,row,seat,price,status,name,email,barcode\n".to_owned();
        let reference = theater.unique_number();
        for ticket in 0..SEATS as usize {
            let index = self.imported_seats.replace(self.imported_seats.get() + 1);
            let seat = format!("{},{}", index / 10 + 1, index % 10 + 1);
            let price = PLAYS[0].price / 100;
            let barcode = old_barcode(buyer, ticket);
            file.push_str(&format!("OLD{reference},{seat},{price},paid,{name},{email},{barcode}\n"));
        }
        let performance = &self.performances[0].id;
        let request =
            build_request("POST", &format!("/v1/order-imports?performance={performance}&send_email=true"))
                .header("authorization", theater.show.bearer(ORGANIZER, &[Role::Organizer]));
        let import = theater.show.house.send(request.body(Full::from(file)).unwrap()).await;
        let state = theater.show.house.app.replica.snapshot().unwrap();
        let ticket =
            state.ledger().unwrap().ticket_by_barcode(performance.parse().unwrap(), &old_barcode(buyer, 0));
        ticket.unwrap().unwrap_or_else(|| panic!("{import:?}")).order()
    }
}

async fn schedule_plays(theater: &Theater, count: usize) -> Vec<Performance> {
    let mut performances = Vec::new();
    for play in &PLAYS[..count] {
        performances.push(theater.schedule(play.title).await);
    }
    performances
}

/// Creates a package with the given `terms`, and returns its id.
async fn create_package(theater: &Theater, performances: &[Performance], mut terms: Value) -> String {
    terms["performance_ids"] = performances.iter().map(|performance| json!(performance.id)).collect();
    terms["prices"] = json!([{"category": "best", "concession": "adult", "amount": PACKAGE_PRICE}]);
    expect_str(&theater.seller.post("packages", terms).await["id"]).to_owned()
}
