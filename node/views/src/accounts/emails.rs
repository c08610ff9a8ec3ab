//! Account security e-mails: e-mail address verification and changes, sign-in alerts, two-factor notices and invitations.

use jiff::tz::TimeZone;
use marquee_ledger::{AccountId, OrganizationId, VenueId};
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::organizations::owner_notices::OwnerNotice;
use marquee_services::organizations::record_or_implicit;
use marquee_services::problem::Problem;
use marquee_state::accounts::UserAgent;
use marquee_state::messages::{BoxOfficeNotice, HostNotice, Message, MessageSubject};
use marquee_state::organizations::OrganizationStatus;
use marquee_state::organizations::command::INVITATION_LIFETIME_MS;
use marquee_texts::Texts;

use crate::accounts::second_factor::notice_title_key;
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer};
use crate::messaging::notification_text::describe_device;

impl MessageComposer {
    /// Composes an account e-mail. Returns `None` for other kinds of message, or if the link has expired.
    pub(crate) fn compose_account_email(&self, texts: Texts, message: &Message) -> Option<EmailContent> {
        let (account, right, path, [title, words, does, foot]) = match &message.draft.about {
            MessageSubject::Address { account } => (
                account,
                LinkAction::ProveAddress,
                "account/address/proof",
                ["letter-address", "letter-address-words", "prove-address", "letter-address-foot"],
            ),
            MessageSubject::AddressChange { account } => (
                account,
                LinkAction::KeepAddress,
                "keep-address",
                [
                    "letter-address-change",
                    "letter-address-change-words",
                    "keep-address",
                    "letter-address-change-foot",
                ],
            ),
            MessageSubject::OrganizationDecision { organization, status } => {
                return Some(self.compose_decision(texts, *organization, *status));
            }
            MessageSubject::Invitation { organization, invitation } => {
                return self.compose_invitation(texts, *organization, *invitation, message.written_ms);
            }
            MessageSubject::SecondFactor(notice) => {
                let page = format!("{}/account/two-factor", self.0.shop_url());
                let when = texts.format_time(message.written_ms, &TimeZone::UTC, 0).text;
                return Some(EmailContent {
                    paragraphs: vec![texts.t("two-factor-email-words").into_owned()],
                    facts: vec![when.into()],
                    action: Some((texts.t("two-factor-manage").into_owned(), page)),
                    foot: texts.t("two-factor-email-foot").into_owned(),
                    ..EmailContent::with_title(texts, texts.t(notice_title_key(*notice)).into_owned())
                });
            }
            MessageSubject::SignIn { agent } => {
                return Some(self.compose_sign_in_alert(texts, agent, message.written_ms));
            }
            MessageSubject::Order { .. }
            | MessageSubject::Password { .. }
            | MessageSubject::Bookings
            | MessageSubject::Conversation { .. }
            | MessageSubject::Reminder(_)
            | MessageSubject::Announcement { .. }
            | MessageSubject::News { .. }
            | MessageSubject::Dispute { .. }
            | MessageSubject::RefundAlert { .. }
            | MessageSubject::Returned
            | MessageSubject::WaitlistCancelled
            | MessageSubject::Waitlist(_)
            | MessageSubject::Question { .. } => return None,
        };
        let link = AccountLink::new(*account, right, &message.draft.to, message.written_ms);
        let page = format!("{}/{path}?token={}", self.0.shop_url(), link.token(&self.0.request_secret));
        (self.0.now_ms() < link.until_ms).then(|| EmailContent {
            paragraphs: vec![texts.t(words).into_owned()],
            action: Some((texts.t(does).into_owned(), page)),
            foot: texts.t(foot).into_owned(),
            ..EmailContent::with_title(texts, texts.t(title).into_owned())
        })
    }

    /// Composes an invitation to an organization's team. Returns `None` if it has expired.
    fn compose_invitation(
        &self,
        texts: Texts,
        id: OrganizationId,
        invitation: u128,
        at_ms: u64,
    ) -> Option<EmailContent> {
        let name = self
            .0
            .replica
            .catalog_cache()
            .read()
            .organizations()
            .get(id)
            .map(|record| record.profile.name.clone());
        // The feed may not have delivered the record yet.
        let name = name.unwrap_or_else(|| self.0.settings().cluster.seller.name.clone());
        let page = format!(
            "{}/invitations/{}",
            self.0.shop_url(),
            self.0.organizations().invitation_token(id, invitation)
        );
        (self.0.now_ms() < at_ms + INVITATION_LIFETIME_MS).then(|| EmailContent {
            paragraphs: vec![texts.with("email-invitation-text", "organization", name)],
            action: Some((texts.t("email-invitation-action").into_owned(), page)),
            foot: texts.t("email-invitation-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("email-invitation").into_owned())
        })
    }

    /// Composes the operator's decision about an organization for its owners, or a new application for operators.
    fn compose_decision(&self, texts: Texts, id: OrganizationId, status: OrganizationStatus) -> EmailContent {
        let record = record_or_implicit(&self.0.replica.catalog_cache().read(), id);
        if status == OrganizationStatus::Pending {
            // The name is omitted, because nobody has reviewed it yet.
            let page = format!("{}/operator/organizations?q={id}", self.0.shop_url());
            return EmailContent {
                paragraphs: vec![texts.t("application-text").into_owned()],
                action: Some((texts.t("application-review").into_owned(), page)),
                foot: texts.t("application-foot").into_owned(),
                ..EmailContent::with_title(texts, texts.t("application-title").into_owned())
            };
        }
        let page = format!("{}/organizer/setup", self.0.shop_url());
        EmailContent {
            paragraphs: vec![texts.word("decision-text", status.name())],
            facts: vec![record.profile.name.clone().into()],
            action: Some((texts.t("sell-continue").into_owned(), page)),
            foot: texts.t("owner-email-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.word("decision-title", status.name()))
        }
    }

    pub(crate) fn compose_owner_notice(
        &self,
        texts: Texts,
        notice: OwnerNotice,
        id: OrganizationId,
        at_ms: u64,
    ) -> EmailContent {
        let (label, path) = notice.link();
        let mut content = self.compose_owner_email(texts, id, notice.name(), label, path);
        content.facts.push(texts.format_time(at_ms, &TimeZone::UTC, 0).text.into());
        content
    }

    pub(crate) fn compose_host_notice(
        &self,
        texts: Texts,
        id: OrganizationId,
        host: &str,
        notice: HostNotice,
    ) -> EmailContent {
        let mut content =
            self.compose_owner_email(texts, id, notice.name(), "host-review", "/organizer/host-name");
        content.facts.push(host.to_owned().into());
        content
    }

    /// Returns `None` if the venue was deleted.
    pub(crate) fn compose_box_office_notice(
        &self,
        texts: Texts,
        venue: VenueId,
        notice: BoxOfficeNotice,
    ) -> Option<EmailContent> {
        let venue = self.0.replica.catalog_cache().read().venue_by_number(venue.partition()).cloned()?;
        let owner = OrganizationId::from_owner(venue.stamp.owner);
        let path = format!("/organizer/venues/{}/office", venue.id);
        let mut content = self.compose_owner_email(texts, owner, notice.name(), "office-title", &path);
        content.subject = format!("{}: {}", venue.facts.name, content.subject);
        content.facts.push(venue.facts.name.clone().into());
        Some(content)
    }

    pub(crate) fn compose_payout_confirmation(&self, texts: Texts, id: OrganizationId) -> EmailContent {
        let (label, path) = OwnerNotice::PayoutChanged.link();
        self.compose_owner_email(texts, id, "payouts-connected", label, path)
    }

    /// `name` selects the texts, and `label` is the translation key of the button that opens `path`.
    fn compose_owner_email(
        &self,
        texts: Texts,
        id: OrganizationId,
        name: &str,
        label: &'static str,
        path: &str,
    ) -> EmailContent {
        let record = record_or_implicit(&self.0.replica.catalog_cache().read(), id);
        EmailContent {
            paragraphs: vec![texts.word("owner-notice-text", name)],
            facts: vec![record.profile.name.clone().into()],
            action: Some((texts.t(label).into_owned(), format!("{}{path}", self.0.shop_url()))),
            foot: texts.t("owner-email-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.word("owner-notice-title", name))
        }
    }

    pub(crate) fn compose_password_notice(&self, texts: Texts) -> EmailContent {
        let page = format!("{}/forgotten-password", self.0.shop_url());
        EmailContent {
            paragraphs: vec![texts.t("email-password-changed-text").into_owned()],
            action: Some((texts.t("choose-password").into_owned(), page)),
            foot: texts.t("two-factor-email-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("email-password-changed").into_owned())
        }
    }

    /// Composes the notice to an operator that the account `by` has downloaded the recovery file.
    pub(crate) async fn compose_recovery_file_notice(
        &self,
        texts: Texts,
        by: AccountId,
        at_ms: u64,
    ) -> Result<EmailContent, Problem> {
        let replica = &self.0.replica;
        let account = replica.context().account(replica.id(), by).await?;
        let operator = account.map_or_else(|| by.to_string(), |account| account.email.to_string());
        let when = texts.format_time(at_ms, &TimeZone::UTC, 0).text;
        let page = format!("{}/operator/audit", self.0.shop_url());
        Ok(EmailContent {
            paragraphs: vec![texts.t("recovery-file-email-text").into_owned()],
            facts: vec![operator.into(), when.into()],
            action: Some((texts.t("dashboard-nav-audit").into_owned(), page)),
            ..EmailContent::with_title(texts, texts.t("recovery-file-email").into_owned())
        })
    }

    /// Composes a sign-in alert with the time, the device, and links to end the session.
    fn compose_sign_in_alert(&self, texts: Texts, agent: &UserAgent, at_ms: u64) -> EmailContent {
        let when = texts.format_time(at_ms, &TimeZone::UTC, 0).text;
        let page = |path: &str| Some(format!("{}/{path}", self.0.shop_url()));
        let sessions =
            EmailListItem { words: texts.t("sessions-heading").into_owned(), link: page("account#sessions") };
        EmailContent {
            paragraphs: vec![texts.t("letter-sign-in-words").into_owned()],
            facts: vec![describe_device(texts, agent).into(), when.into(), sessions],
            action: page("forgotten-password").map(|page| (texts.t("choose-password").into_owned(), page)),
            foot: texts.t("letter-sign-in-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("letter-sign-in").into_owned())
        }
    }
}
