//! Composes SMS and push messages from the notification texts, truncated to fit.

use marquee_http::told::{Told, told};
use marquee_http::{Problem, preferences};
use marquee_ledger::change::{Notice, TicketNotice};
use marquee_ledger::terms::PerformanceStatus;
use marquee_services::posting::Uncomposed;
use marquee_services::relaying::ShortComposer;
use marquee_state::messages::preferences::Channel;
use marquee_state::messages::short::{Content, Profile, ShortMessage};
use marquee_state::messages::{About, Noted};
use marquee_texts::{Language, Texts};
use marquee_webhooks::Dispatch;

use super::letters::Letters;

const TITLE_CHARS_MAX: usize = 80;
const TEXT_CHARS_MAX: usize = 140;

impl ShortComposer for Letters {
    fn compose_short(
        &self,
        message: &ShortMessage,
        profile: &Profile,
    ) -> Result<Option<Dispatch>, Uncomposed> {
        let app = &self.0;
        let language = Language::by_tag(&profile.preferences.language).unwrap_or(Language::English);
        let texts = Texts::of(language);
        let (number, said) = match &message.content {
            Content::Code => {
                let pending = profile.phone.pending(app.replica.now_ms());
                let Some(sent) = pending.filter(|sent| sent.at_ms == message.written_ms) else {
                    return Ok(None);
                };
                let title = texts.with("phone-code-message", "code", format!("{:06}", sent.code));
                (Some(&sent.number), Told { kind: "code", title, lines: Vec::new(), path: None })
            }
            Content::Notification(noted) => {
                let is_news =
                    || self.is_news(noted, message.written_ms).map_err(|unheard| Uncomposed(unheard.words()));
                if !profile.wants(message.channel, noted) || !is_news()? {
                    return Ok(None);
                }
                let said = told(app, texts, noted);
                let path = said.path.or_else(|| Some("/account/notifications".to_owned()));
                (profile.phone.number.as_ref(), Told { path, ..said })
            }
        };
        let to =
            number.filter(|_number| message.channel == Channel::Sms).map(|number| number.as_str().to_owned());
        let is_reached = to.as_ref().is_none_or(|to| app.settings.cluster.relay.reaches(to));
        if !is_reached || !preferences::channels(app).contains(&message.channel) {
            return Ok(None);
        }
        let lines: Vec<String> = said.lines.into_iter().map(|line| line.words).collect();
        let (title, text) = (cut(&said.title, TITLE_CHARS_MAX), cut(&lines.join("\n"), TEXT_CHARS_MAX));
        let url = said.path.map(|path| format!("{}{path}", app.public_url));
        let text = match message.channel {
            Channel::Push => text,
            Channel::Sms => {
                let parts = [&title, &text].into_iter().chain(&url).filter(|part| !part.is_empty());
                parts.map(String::as_str).collect::<Vec<_>>().join("\n")
            }
        };
        let (account_id, kind, language) = (message.account.to_string(), said.kind, language.tag());
        Ok(Some(Dispatch { account_id, to, kind, language, title, text, url }))
    }
}

impl Letters {
    /// Returns whether a notification is still relevant. Fails while this node's catalog has not caught up
    /// with it.
    fn is_news(&self, noted: &Noted, written_ms: u64) -> Result<bool, Problem> {
        let Some(performance) = noted.performance else { return Ok(true) };
        let showing = self.0.selling.showing(performance).ok_or_else(|| Problem::not_found("performance"))?;
        if let About::Order { notice, .. } = noted.about
            && let Notice::Moved { from_ms } | Notice::Ticket { what: TicketNotice::Moved { from_ms }, .. } =
                notice
        {
            return self.is_moved(&showing, from_ms, written_ms);
        }
        let invites = matches!(noted.about, About::Reminder(_) | About::Returned);
        Ok(!invites || showing.performance.status == PerformanceStatus::Scheduled)
    }
}

/// Truncates a text with `...` and replaces Unicode spaces with ASCII ones. A single character outside the
/// SMS alphabet, such as `…`, more than doubles the cost of a message.
fn cut(text: &str, chars_max: usize) -> String {
    let plain = text.chars().map(|sign| if sign.is_whitespace() && sign != '\n' { ' ' } else { sign });
    if plain.clone().count() <= chars_max {
        return plain.collect();
    }
    plain.take(chars_max - 3).chain("...".chars()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_truncated_at_a_character_boundary() {
        assert_eq!(cut("7:30\u{202f}PM", 7), "7:30 PM");
        assert_eq!(cut("東京フィルハーモニー", 7), "東京フィ...");
    }
}
