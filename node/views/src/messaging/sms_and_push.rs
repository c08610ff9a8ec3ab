//! Composes SMS and push messages from the notification texts, truncated to fit.

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_services::messaging::email_delivery::ComposeError;
use marquee_services::messaging::preferences;
use marquee_services::messaging::sms_and_push::SmsPushComposer;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_state::messages::preferences::Channel;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneMessageContent, PhoneProfile};
use marquee_state::messages::{MessageSubject, NotificationContent};
use marquee_texts::Texts;
use marquee_webhooks::RelayMessage;

use crate::messaging::emails::MessageComposer;
use crate::messaging::notification_text::{RenderedNotification, render_notification};

const BRAND_CHARS_MAX: usize = 30;
const TITLE_CHARS_MAX: usize = 80;
const TEXT_CHARS_MAX: usize = 140;
/// Typographic punctuation, and its replacement in the SMS alphabet.
const PUNCTUATION: [(&[char], &str); 5] = [
    (&['‘', '’', '‚', '‹', '›'], "'"),
    (&['“', '”', '„', '«', '»'], "\""),
    (&['\u{2010}', '\u{2011}', '–', '—', '−', '·', '•'], "-"),
    (&['…'], "..."),
    (&['×'], "x"),
];

impl SmsPushComposer for MessageComposer {
    fn daily_sms_budget(&self) -> u32 {
        self.0.settings().cluster.visitor_quotas.sms_per_day
    }

    fn compose_short(
        &self,
        message: &PhoneMessage,
        profile: &PhoneProfile,
    ) -> Result<Option<RelayMessage>, ComposeError> {
        let app = &self.0;
        let texts = Texts::for_tag(&profile.preferences.language);
        let (number, said) = match &message.content {
            PhoneMessageContent::Code => {
                let pending = profile.phone.pending_code(app.replica.now_ms());
                let Some(sent) = pending.filter(|sent| sent.at_ms == message.written_ms) else {
                    return Ok(None);
                };
                let site = truncate_for_sms(&Branding::for_site(&app.selling).name, BRAND_CHARS_MAX);
                let title =
                    texts.with2("phone-code-message", "code", format!("{:06}", sent.code), "site", site);
                (
                    Some(&sent.number),
                    RenderedNotification { kind: "code", title, lines: Vec::new(), path: None },
                )
            }
            PhoneMessageContent::Notification(noted) => {
                let is_news = || {
                    self.is_still_relevant(noted, message.written_ms)
                        .map_err(|unheard| ComposeError(unheard.message()))
                };
                if !profile.is_enabled(message.channel, noted) || !is_news()? {
                    return Ok(None);
                }
                let said = render_notification(app, texts, noted);
                let title = self.branded_title(noted, &said.title);
                let path = said.path.or_else(|| Some("/account/notifications".to_owned()));
                (profile.phone.number.as_ref(), RenderedNotification { title, path, ..said })
            }
        };
        let to =
            number.filter(|_number| message.channel == Channel::Sms).map(|number| number.as_str().to_owned());
        let is_reached = to.as_ref().is_none_or(|to| app.settings().cluster.relay.allows_sms_to(to));
        if !is_reached || !preferences::enabled_channels(app).contains(&message.channel) {
            return Ok(None);
        }
        let lines: Vec<String> = said.lines.into_iter().map(|line| line.words).collect();
        let title = truncate_for_sms(&said.title, TITLE_CHARS_MAX);
        let text = truncate_for_sms(&lines.join("\n"), TEXT_CHARS_MAX);
        let url = said.path.map(|path| format!("{}{path}", app.shop_url()));
        let text = match message.channel {
            Channel::Push => text,
            Channel::Sms => {
                let parts = [&title, &text].into_iter().chain(&url).filter(|part| !part.is_empty());
                parts.map(String::as_str).collect::<Vec<_>>().join("\n")
            }
        };
        let account_id = message.account.to_string();
        let kind = said.kind;
        let language = texts.tag();
        Ok(Some(RelayMessage { account_id, to, kind, language, title, text, url }))
    }
}

impl MessageComposer {
    /// Starts a title with the seller's or the site's name, because all messages come from the same relay.
    fn branded_title(&self, content: &NotificationContent, title: &str) -> String {
        let selling = &self.0.selling;
        let brand = match content.performance.and_then(|id| selling.performance_details_or_draft(id)) {
            Some(details) => Branding::for_event(selling, &details.event),
            None => Branding::for_site(selling),
        };
        match brand.custom_name() {
            Some(name) => format!("{}: {title}", truncate_for_sms(name, BRAND_CHARS_MAX)),
            None => title.to_owned(),
        }
    }

    /// Returns whether a notification is still relevant. Fails while this node's catalog has not caught up
    /// with it.
    fn is_still_relevant(&self, noted: &NotificationContent, written_ms: u64) -> Result<bool, Problem> {
        let Some(performance) = noted.performance else { return Ok(true) };
        let showing = self
            .0
            .selling
            .performance_details_or_draft(performance)
            .ok_or_else(|| Problem::not_found("performance"))?;
        if let MessageSubject::Order { notice, .. } = noted.about
            && let OrderNotice::Moved { from_ms }
            | OrderNotice::Ticket { what: TicketNotice::Moved { from_ms }, .. } = notice
        {
            return self.is_rescheduled(&showing, from_ms, written_ms);
        }
        if let MessageSubject::Order { notice, .. } = noted.about {
            self.require_venue_change(&showing, notice, written_ms)?;
        }
        let invites = matches!(noted.about, MessageSubject::Reminder(_) | MessageSubject::Returned);
        Ok(!invites || showing.performance.status == PerformanceStatus::Scheduled)
    }
}

/// Truncates a text with `...` and replaces Unicode spaces and punctuation with ASCII. A single character outside
/// the SMS alphabet, such as `…`, more than doubles the cost of a message.
fn truncate_for_sms(text: &str, chars_max: usize) -> String {
    // French puts no-break spaces inside its quotation marks.
    let text = text.replace("«\u{a0}", "«").replace("\u{a0}»", "»");
    let mut plain = text.replace(|sign: char| sign.is_whitespace() && sign != '\n', " ");
    for (signs, replacement) in PUNCTUATION {
        plain = plain.replace(signs, replacement);
    }
    if plain.chars().count() <= chars_max {
        return plain;
    }
    plain.chars().take(chars_max - 3).chain("...".chars()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_truncated_at_a_character_boundary() {
        assert_eq!(truncate_for_sms("7:30\u{202f}PM", 7), "7:30 PM");
        assert_eq!(truncate_for_sms("東京フィルハーモニー", 7), "東京フィ...");
    }

    #[test]
    fn punctuation_is_replaced_before_the_text_is_measured() {
        let text = "L’été\u{a0}: «\u{a0}Hamlet\u{a0}» – 2 × „Loge“ · fin…";
        assert_eq!(truncate_for_sms(text, 80), "L'été : \"Hamlet\" - 2 x \"Loge\" - fin...");
        assert_eq!(truncate_for_sms("Hamlet…", 7), "Haml...");
    }
}
