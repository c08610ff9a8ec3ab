//! E-mails to parties on a waitlist.

use marquee_services::problem::Problem;
use marquee_services::waitlist::offers::{ConfirmationToken, fetch_entry};
use marquee_state::accounts::shard_of;
use marquee_state::messages::MessageDraft;
use marquee_state::messages::waitlist_notice::WaitlistNotice;
use marquee_texts::Texts;

use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer};
use crate::waitlist::links::{acceptance_path, confirmation_path, entry_path};
use crate::waitlist::wording::{describe_offer, describe_party, describe_performance};

impl MessageComposer {
    /// Composes an e-mail to a party. Returns `None` if its entry or offer has ended.
    pub(crate) async fn compose_party_email(
        &self,
        texts: Texts,
        draft: &MessageDraft,
        notice: &WaitlistNotice,
    ) -> Result<Option<EmailContent>, Problem> {
        let app = &self.0;
        let Some(id) = draft.performance else { return Ok(None) };
        let showing = app.selling.performance_details(id).ok_or_else(|| Problem::not_found("performance"))?;
        let link =
            |key: &str, path: String| Some((texts.t(key).into_owned(), format!("{}{path}", app.shop_url())));
        let (subject, words, details, action, instead) = match notice {
            WaitlistNotice::Confirm { party, secret } => {
                let token =
                    ConfirmationToken { shard: shard_of(&draft.to), message: draft.id, secret: *secret };
                let action = link("waitlist-confirm", confirmation_path(id, token));
                let details = describe_party(app, texts, &showing, party)?;
                ("email-waitlist-confirm", "email-waitlist-confirm-words", details, action, None)
            }
            WaitlistNotice::Joined(token) => {
                let Some(status) = fetch_entry(&app.replica, id, *token).await? else { return Ok(None) };
                let details = describe_party(app, texts, &showing, &status.entry.party)?;
                let action = link("waitlist-manage", entry_path(id, *token));
                ("email-waitlist-joined", "waitlist-joined-words", details, action, None)
            }
            WaitlistNotice::Offer(token) => {
                let status = fetch_entry(&app.replica, id, *token).await?;
                let Some(hold) = status.and_then(|status| status.hold) else { return Ok(None) };
                let details = describe_offer(app, texts, &showing, &hold)?;
                let accept = link("waitlist-accept", acceptance_path(id, *token));
                let decline = link("waitlist-decline", entry_path(id, *token));
                ("email-waitlist-offer", "waitlist-offer-words", details, accept, decline)
            }
        };
        let facts = describe_performance(texts, &showing).into_iter().chain(details);
        Ok(Some(EmailContent {
            paragraphs: vec![texts.t(words).into_owned()],
            facts: facts.map(EmailListItem::from).collect(),
            action,
            instead,
            branding: Some(EmailBranding::for_seller(app, texts, &showing, None)),
            foot: texts.t("email-waitlist-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.with(subject, "title", &showing.event.facts.title))
        }))
    }
}
