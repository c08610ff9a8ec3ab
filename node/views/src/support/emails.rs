//! The e-mail that notifies support agents of a new question.

use marquee_ledger::ConversationId;
use marquee_services::problem::Problem;
use marquee_services::support::queries::ConversationById;
use marquee_state::partition::Partition;
use marquee_state::support::ConversationStatus;
use marquee_texts::Texts;

use crate::messaging::emails::{EmailContent, MessageComposer};

impl MessageComposer {
    /// Composes the e-mail, or returns `None` if the question has since been answered. The message text is
    /// left out, because it may contain personal data.
    pub(crate) async fn compose_new_question_email(
        &self,
        texts: Texts,
        id: ConversationId,
    ) -> Result<Option<EmailContent>, Problem> {
        let context = self.0.replica.context();
        let group = context.owning_group(Partition::Shard(id.partition()), self.0.replica.id());
        let said = context.query(group, ConversationById(id)).await?;
        let waits = said.filter(|said| said.conversation.state == ConversationStatus::Open);
        Ok(waits.map(|said| EmailContent {
            paragraphs: vec![texts.with("letter-question-words", "subject", &said.conversation.subject)],
            action: Some((
                texts.t("letter-see-conversation").into_owned(),
                format!("{}/support/{id}", self.0.shop_url()),
            )),
            foot: texts.t("letter-question-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("letter-question").into_owned())
        }))
    }
}
