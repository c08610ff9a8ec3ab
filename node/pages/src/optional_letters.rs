//! Optional e-mails: reminders, organizer announcements, updates for followers, and waitlist notifications.
//! Each has an unsubscribe link that works without signing in.

use marquee_http::told::date_of;
use marquee_http::wording::{hall_words, place_words, venue_words};
use marquee_http::{Problem, tokens};
use marquee_ledger::order::Ticket;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Order, PerformanceId};
use marquee_services::choices::LetterLink;
use marquee_services::selling::Showing;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{About, Held, Mailbox, Message, is_at};
use marquee_texts::Texts;

use super::letters::{Fact, Letters, Words};

impl Letters {
    /// Composes an optional e-mail. Returns `None` if it is no longer relevant.
    pub(super) async fn optional(&self, texts: Texts, message: &Message) -> Result<Option<Words>, Problem> {
        let draft = &message.draft;
        let words = match &draft.about {
            About::Reminder(held) => self.reminder(texts, held, &draft.to).await?,
            About::Announcement { held, text, reply_to, to_buyer } => {
                let words = self.announcement(texts, (held, *to_buyer), &draft.to, text).await?;
                words.map(|words| Words { reply_to: Some(reply_to.to_string()), ..words })
            }
            About::News { performances } => self.news(texts, performances),
            About::Order { .. }
            | About::Password { .. }
            | About::Bookings
            | About::Conversation { .. }
            | About::Dispute { .. }
            | About::Address { .. }
            | About::AddressChange { .. }
            | About::SignIn { .. } => None,
            About::Returned => draft.performance.map(|id| self.returned(texts, id)).transpose()?.flatten(),
            About::Question { .. } => None,
        };
        let link = draft.about.topic().map(|topic| {
            let link = LetterLink { at: Mailbox::of(&draft.to), account: draft.account, topic };
            format!("{}/letters/{}", self.0.public_url, link.token(&self.0.request_secret))
        });
        Ok(words.map(|words| Words { unsubscribe: link, ..words }))
    }

    async fn reminder(&self, texts: Texts, held: &Held, to: &EmailAddress) -> Result<Option<Words>, Problem> {
        let Some(visit) = self.visit_of(texts, held, false, to).await? else { return Ok(None) };
        let schedule = visit.showing.performance.schedule;
        let day = |at_ms: u64| texts.when(at_ms, &visit.showing.zone, 0).date;
        let now_ms = self.0.now_ms();
        if schedule.starts_at_ms <= now_ms {
            return Ok(None);
        }
        let starts = day(schedule.starts_at_ms);
        let key = match () {
            () if starts == day(now_ms) => "letter-today",
            () if starts == day(now_ms + DAY_MS) => "letter-tomorrow",
            () => "notification-reminder",
        };
        let title = texts.with(key, "title", &visit.showing.event.facts.title);
        let doors = schedule.doors_at_ms.map(|at_ms| {
            let at = texts.when(at_ms, &visit.showing.zone, 0).time;
            texts.with("letter-doors", "time", at)
        });
        let words = texts.t("letter-reminder-words").into_owned();
        Ok(Some(visit.words(texts, title, doors.into_iter().chain([words]).collect())))
    }

    async fn announcement(
        &self,
        texts: Texts,
        (held, to_buyer): (&Held, bool),
        to: &EmailAddress,
        text: &str,
    ) -> Result<Option<Words>, Problem> {
        let Some(visit) = self.visit_of(texts, held, to_buyer, to).await? else { return Ok(None) };
        let title = texts.with("letter-announcement", "title", &visit.showing.event.facts.title);
        let said = text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned);
        let paragraphs = std::iter::once(texts.t("letter-announcement-words").into_owned()).chain(said);
        Ok(Some(visit.words(texts, title, paragraphs.collect())))
    }

    fn news(&self, texts: Texts, performances: &[PerformanceId]) -> Option<Words> {
        let dates = performances.iter().filter_map(|performance| date_of(&self.0, texts, *performance));
        let dates = dates.map(|date| Fact {
            words: date.words,
            link: date.path.map(|path| format!("{}{path}", self.0.public_url)),
        });
        let facts: Vec<Fact> = dates.collect();
        (!facts.is_empty()).then(|| Words {
            paragraphs: vec![texts.t("letter-news-words").into_owned()],
            facts,
            foot: texts.t("letter-news-foot").into_owned(),
            ..Words::titled(texts, texts.t("letter-news").into_owned())
        })
    }

    /// Composes the waitlist e-mail that tickets are available. Returns `None` if they no longer are.
    fn returned(&self, texts: Texts, id: PerformanceId) -> Result<Option<Words>, Problem> {
        let showing = self.0.selling.showing(id).ok_or_else(|| Problem::not_found("performance"))?;
        let is_off = showing.performance.status == PerformanceStatus::Cancelled;
        let is_put_off = self.0.now_ms() < showing.performance.schedule.on_sale_from_ms;
        if is_off || is_put_off || !self.0.selling.full([id])?.is_empty() {
            return Ok(None);
        }
        let date = date_of(&self.0, texts, id).map(|date| Fact::from(date.words));
        let page = format!("{}/performances/{id}", self.0.public_url);
        Ok(Some(Words {
            paragraphs: vec![texts.t("letter-returned-words").into_owned()],
            facts: date.into_iter().collect(),
            action: Some((texts.t("letter-returned-see").into_owned(), page)),
            foot: texts.t("letter-returned-foot").into_owned(),
            ..Words::titled(texts, texts.with("letter-returned", "title", &showing.event.facts.title))
        }))
    }

    /// Loads the performance and seats of a ticket holder. Returns `None` if the recipient no longer holds
    /// tickets or, with `to_buyer`, bought none that are still valid.
    async fn visit_of(
        &self,
        texts: Texts,
        held: &Held,
        to_buyer: bool,
        to: &EmailAddress,
    ) -> Result<Option<Coming>, Problem> {
        // A node that has just started may not know the order yet. Return an error, so that the e-mail is
        // retried later.
        let unknown = || Problem::not_found("order");
        let order = self.orders(vec![held.order]).await?.pop().ok_or_else(unknown)?;
        let showing = self.0.selling.showing_or_draft(order.performance).ok_or_else(unknown)?;
        let hall = self.0.selling.map_of(&showing.performance)?;
        let is_theirs = |(index, ticket): &(usize, &Ticket)| match held.given {
            None if to_buyer => is_at(&order.buyer, to),
            Some(given) => *index == usize::from(given),
            None => ticket.gift.is_none(),
        };
        // The ticket may have been transferred while the e-mail was queued. Only its current holder may
        // receive the link that grants access to it.
        let has = |(_index, ticket): &(usize, &Ticket)| to_buyer || is_at(order.holder(ticket), to);
        let places = order.valid_tickets().filter(is_theirs).filter(has);
        let places: Vec<String> =
            places.map(|(_index, ticket)| place_words(texts, &hall, ticket.place.place)).collect();
        let is_off = showing.performance.status == PerformanceStatus::Cancelled;
        let page = self.page_of_held(&order, held);
        Ok((!places.is_empty() && !is_off).then_some(Coming { showing, places, page }))
    }

    fn page_of_held(&self, order: &Order, held: &Held) -> String {
        let given = held.given.and_then(|index| self.page_of_given(order, index));
        given.unwrap_or_else(|| self.page_of(order))
    }

    /// Returns the URL of a transferred ticket for its recipient, or `None` if it was not transferred.
    pub(super) fn page_of_given(&self, order: &Order, index: u8) -> Option<String> {
        let gift = order.tickets.get(usize::from(index))?.gift.as_ref()?;
        let page = format!("{}/tickets/{}", self.0.public_url, order.id.ticket(index));
        Some(match gift.holder.account {
            Some(_account) => page,
            None => format!("{page}?key={}", tokens::text(gift.secret)),
        })
    }
}

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// The performance a ticket holder is attending, and their seats.
struct Coming {
    showing: Showing,
    places: Vec<String>,
    page: String,
}

impl Coming {
    fn words(self, texts: Texts, title: String, paragraphs: Vec<String>) -> Words {
        let Self { showing, places, page } = self;
        let starts = texts.when(showing.performance.schedule.starts_at_ms, &showing.zone, 0).text;
        let (hall, venue) = (hall_words(&showing), venue_words(&showing));
        let place = if hall.is_empty() { venue } else { format!("{hall}, {venue}") };
        Words {
            paragraphs,
            facts: [starts, place].into_iter().chain(places).map(Fact::from).collect(),
            action: Some((texts.t("letter-see-tickets").into_owned(), page)),
            foot: texts.t("letter-holder-foot").into_owned(),
            ..Words::titled(texts, title)
        }
    }
}
