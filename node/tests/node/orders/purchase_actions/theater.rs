//! The node that all cells share, with its staff and its outgoing e-mail.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

use jiff::ToSpan;
use jiff::civil::{Date, date};
use marquee_ledger::audit::audit;
use marquee_ledger::{EventId, HallId, OfficeId, Order, OrderId, VenueId};
use marquee_mail::MailCatcher;
use marquee_state::catalog::{Action, CreatedEntity};
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, open_till};
use crate::catalog::visitor_notes::put_event;
use crate::checkout::page::add_performance;
use crate::fixtures::sales_fixture::{SalesFixture, create_in_catalog, event_facts, seat_map_with_rows};
use crate::gift_cards::sales::{gift_card, offer};
use crate::messaging::transactional_email::start_with_mail;
use crate::packages::pages::wait_until;
use crate::web::pages::Browser;

/// An event with the prices of one seat, in cents. All amounts differ, so that a wrong one cannot pass for the right one.
pub(super) struct Play {
    pub(super) title: &'static str,
    pub(super) price: i64,
    /// The play's part of [`PACKAGE_PRICE`], in proportion to its single price.
    pub(super) share: i64,
}

pub(super) const PLAYS: [Play; 3] = [
    Play { title: "Hamlet", price: 5_500, share: 4_400 },
    Play { title: "Medea", price: 3_000, share: 2_400 },
    Play { title: "Faust", price: 1_500, share: 1_200 },
];
pub(super) const PACKAGE_PRICE: i64 = 8_000;
pub(super) const CARD_TITLE: &str = "Harbor voucher";

/// A performance on a day that has no other one.
#[derive(Clone)]
pub(super) struct Performance {
    pub(super) id: String,
    pub(super) day: Date,
}

#[derive(Debug)]
pub(super) struct Email {
    pub(super) to: String,
    pub(super) subject: String,
    pub(super) text: String,
    pub(super) attachments: Vec<String>,
}

pub(super) struct Theater {
    pub(super) show: SalesFixture,
    pub(super) venue: VenueId,
    pub(super) office: OfficeId,
    pub(super) seller: OfficeClient,
    /// A clerk at an open till.
    pub(super) clerk: OfficeClient,
    pub(super) card_product: String,
    pub(super) catcher: MailCatcher,
    hall: HallId,
    /// The event of each of the [`PLAYS`].
    events: Vec<EventId>,
    last_number: Cell<i32>,
    read_emails: RefCell<BTreeSet<String>>,
}

impl Theater {
    pub(super) async fn open() -> Self {
        let (show, catcher) = Box::pin(start_with_mail()).await;
        let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
        let seat_map = Box::new(seat_map_with_rows(8));
        let hall = Action::CreateHall { venue, key: None, name: "Playhouse".to_owned(), seat_map };
        let CreatedEntity::Hall(hall) = create_in_catalog(&show.house, hall).await else { panic!("no hall") };
        let mut events = Vec::new();
        for play in PLAYS {
            let mut facts = event_facts();
            play.title.clone_into(&mut facts.title);
            let created =
                create_in_catalog(&show.house, Action::CreateEvents { events: vec![(None, facts)] }).await;
            let CreatedEntity::Event(event) = created else { panic!("no event") };
            events.push(event);
        }
        let mut product = gift_card();
        product["name"] = json!(CARD_TITLE);
        let card_product = offer(&show, &product).await;
        let (office, seller, clerk) = open_till(&show).await;
        Self {
            show,
            venue,
            office,
            seller,
            clerk,
            card_product,
            catcher,
            hall,
            events,
            last_number: Cell::new(0),
            read_emails: RefCell::default(),
        }
    }

    pub(super) async fn close(self) {
        self.show.close().await;
    }

    pub(super) fn guest_browser(&self) -> Browser<'_> {
        Browser::new(&self.show.house)
    }

    pub(super) fn staff_browser(&self) -> Browser<'_> {
        organizer_browser(&self.show.house)
    }

    pub(super) fn unique_number(&self) -> i32 {
        self.last_number.set(self.last_number.get() + 1);
        self.last_number.get()
    }

    /// Returns a day after all days that it returned earlier.
    pub(super) fn next_day(&self) -> Date {
        date(2097, 1, 1) + self.unique_number().days()
    }

    /// Schedules one of the [`PLAYS`] after all other performances.
    pub(super) async fn schedule(&self, title: &str) -> Performance {
        self.schedule_at_price_of(title, title).await
    }

    /// Like [`schedule`](Self::schedule), with the single price of the play `other`.
    pub(super) async fn schedule_at_price_of(&self, title: &str, other: &str) -> Performance {
        let price = PLAYS.iter().find(|play| play.title == other).unwrap().price;
        let play = PLAYS.iter().position(|play| play.title == title).unwrap();
        let day = self.next_day();
        let fields = json!({
            "event_id": self.events[play], "hall_id": self.hall, "starts_at": format!("{day}T19:30"),
            "prices": [{"category": "best", "amount": price}, {"category": "floor", "amount": 900}],
        });
        let path = add_performance(&self.show, &fields).await;
        Performance { id: path.trim_start_matches("/performances/").to_owned(), day }
    }

    /// Replaces the ticket policy of one of the [`PLAYS`]. A gift card has none.
    pub(super) async fn set_policy(&self, title: &str, policy: Value) {
        let Some(play) = PLAYS.iter().position(|play| play.title == title) else { return };
        let event = self.events[play].to_string();
        let mut fields = self.seller.get(&format!("events/{event}")).await;
        let fields = json!({"duration_min": fields["duration_min"].take(), "ticket_policy": policy});
        assert_eq!(put_event(&self.show, &event, fields).await.status, 200);
    }

    pub(super) fn order(&self, id: OrderId) -> Order {
        self.show.house.app.selling.order_with_receipt(id).unwrap().unwrap().order
    }

    /// Waits until all payments, refunds and e-mails are done, and returns the e-mails since the last call.
    pub(super) async fn new_emails(&self) -> Vec<Email> {
        wait_until(async || {
            let state = self.show.house.app.replica.snapshot().unwrap();
            state.ledger().unwrap().tasks(0, 1).unwrap().is_empty()
                && state.messages().pending_count().unwrap() == 0
        })
        .await;
        let mut messages = self.catcher.messages();
        messages.retain(|message| self.read_emails.borrow_mut().insert(message.id.clone()));
        let emails = messages.into_iter().map(|message| Email {
            to: message.to.join(", "),
            subject: message.subject,
            text: message.text,
            attachments: message.attachments.into_iter().map(|file| file.name).collect(),
        });
        emails.collect()
    }

    /// Returns the only e-mail since the last call, which must be for this recipient.
    pub(super) async fn one_email(&self, to: &str) -> Email {
        let mut emails = self.new_emails().await;
        let headers: Vec<_> = emails.iter().map(|email| (&email.to, &email.subject)).collect();
        assert!(emails.len() == 1 && emails[0].to == to, "expected one e-mail to {to}, but got {headers:?}");
        emails.remove(0)
    }

    /// Scans a code at a performance's door. Returns `admitted`, or the reason for the refusal.
    pub(super) async fn scan(&self, code: &str, performance: &str) -> String {
        self.clerk.scan(json!({"code": code, "performance_ids": [performance]})).await
    }

    pub(super) fn audit_ledger(&self) {
        let replica = &self.show.house.app.replica;
        let snapshot = replica.snapshot().unwrap();
        let report =
            audit(snapshot.parts_journal().0, &replica.id().table_prefix(), &mut |_progress| {}).unwrap();
        assert!(report.is_clean(), "{:#?}", report.violations);
    }
}
