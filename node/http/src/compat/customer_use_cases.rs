//! Released functions for accounts, notifications and support, which are now in `marquee_services`.

use axum::http::HeaderMap;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, RequestKey};
use marquee_services::RequestContext;
use marquee_services::accounts::{SessionTokens, emails, export, interests};
use marquee_services::messaging::inbox::{self, NotificationCursor};
use marquee_services::messaging::preferences;
use marquee_services::selling::unpaid_limit::ClientNetwork;
use marquee_state::accounts::event_lists::ListEdit;
use marquee_state::accounts::second_factor::{OneTimeCode, SecondFactorNotice};
use marquee_state::accounts::{Account, Claims, Roles, SessionId};
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::Channel;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneProfile};
use marquee_state::messages::{MessageId, Notification, OptOuts};
use marquee_texts::Language;

use crate::accounts::sessions::user_agent;
use crate::extract::{Caller, ClientIp, VerifiedClaims};
use crate::support::SupportRequest;
use crate::web::rate_limits::AuthAttempt;
use crate::{App, Problem};

pub(super) fn context(app: &App, by: &Claims) -> RequestContext {
    RequestContext::new(app.clone(), Some(*by))
}

pub(super) fn account_context(app: &App, account: AccountId) -> RequestContext {
    context(app, &Claims { account, session: SessionId(0), roles: Roles::default(), expires_ms: u64::MAX })
}

pub(super) fn guest_context(app: &App, language: Language) -> RequestContext {
    RequestContext::new(app.clone(), None).with_language(language)
}

pub fn email_language(app: &App, language: Language) -> String {
    guest_context(app, language).email_language()
}
pub fn queue_confirmation_email(app: &App, account: Account, read_in: Language) {
    emails::queue_confirmation(&guest_context(app, read_in), account);
}
pub fn queue_sign_in_alert(
    app: &App,
    signed_in: &SessionTokens,
    (headers, ClientIp(address)): (&HeaderMap, ClientIp),
    read_in: Language,
) {
    let context = guest_context(app, read_in).with_ip(address);
    emails::queue_sign_in_alert(&context, signed_in.claims, user_agent(headers));
}
pub fn queue_second_factor_notice(
    app: &App,
    account: AccountId,
    notice: SecondFactorNotice,
    read_in: Language,
) {
    emails::queue_second_factor_notice(&guest_context(app, read_in), account, notice);
}
pub fn queue_recovery_code_alert(
    app: &App,
    signed_in: &SessionTokens,
    code: Option<OneTimeCode>,
    read_in: Language,
) {
    emails::queue_recovery_code_alert(&guest_context(app, read_in), &signed_in.claims, code);
}
pub async fn confirm(
    app: &App,
    claims: &Claims,
    code: Option<&str>,
    key: Option<RequestKey>,
) -> Result<(), Problem> {
    context(app, claims).with_code(code).confirm(key).await
}
pub fn start_password_attempt(
    app: &App,
    by: AccountId,
    address: std::net::IpAddr,
) -> Result<AuthAttempt<'_>, Problem> {
    app.limits.start_auth_attempt(&by.to_string(), address, false)
}
pub fn follower_email_language(app: &App, language: Language) -> String {
    interests::follower_email_language(&guest_context(app, language))
}
pub async fn export_response(app: &App, by: &VerifiedClaims) -> Result<Response, Problem> {
    let context = context(app, by);
    crate::accounts::export::render_export(app, &context, export::load_account_data(&context).await?)
}
pub fn can_query_lists(app: &App, account: AccountId) -> bool {
    interests::can_query_lists(app, account)
}
pub async fn edit_list(app: &App, account: AccountId, typed: &str, edit: ListEdit) -> Result<(), Problem> {
    interests::edit_list(&account_context(app, account), typed, edit).await
}
pub fn enabled_channels(app: &App) -> Vec<Channel> {
    preferences::enabled_channels(app)
}
pub fn load_profile(app: &App, by: &VerifiedClaims) -> Result<(PhoneProfile, Vec<PhoneMessage>), Failure> {
    preferences::load_profile(app, by)
}
pub async fn update_profile(app: &App, by: &VerifiedClaims, change: ProfileChange) -> Result<(), Problem> {
    preferences::update_profile(&context(app, by), change).await
}
pub async fn send_verification_code(
    app: &App,
    by: &VerifiedClaims,
    typed: &str,
    language: Language,
) -> Result<(), Problem> {
    send_verification_code_from(app, None, by, typed, language).await
}
pub async fn send_verification_code_from(
    app: &App,
    network: Option<ClientNetwork>,
    by: &VerifiedClaims,
    typed: &str,
    language: Language,
) -> Result<(), Problem> {
    preferences::send_code_from(&context(app, by).with_language(language), network, typed).await
}
pub async fn verify_code(app: &App, by: &VerifiedClaims, typed: &str) -> Result<(), Problem> {
    preferences::verify_code(&context(app, by), typed).await
}
pub async fn load_email_opt_outs(app: &App, by: &VerifiedClaims) -> Result<OptOuts, Problem> {
    preferences::load_email_opt_outs(&context(app, by)).await
}
pub async fn save_email_opt_outs(app: &App, by: &VerifiedClaims, unwanted: OptOuts) -> Result<(), Problem> {
    preferences::save_email_opt_outs(&context(app, by), unwanted).await
}
pub fn load_page(
    app: &App,
    account: AccountId,
    before: Option<NotificationCursor>,
    limit: usize,
) -> Result<(Vec<Notification>, Option<NotificationCursor>), Failure> {
    inbox::load_page(app, account, before, limit)
}
pub fn unread_count(app: &App, account: AccountId) -> Result<usize, Failure> {
    inbox::unread_count(app, account)
}
pub async fn mark_read_up_to(app: &App, account: AccountId, id: Option<MessageId>) -> Result<(), Problem> {
    inbox::mark_read_up_to(&account_context(app, account), id).await
}
pub async fn start_conversation(
    app: &App,
    (caller, ClientIp(address)): (&Caller, ClientIp),
    (key, secret): (Option<RequestKey>, Secret),
    language: Language,
    question: SupportRequest,
) -> Result<ConversationId, Problem> {
    let context = app.context(caller).with_ip(address).with_language(language);
    marquee_services::support::use_cases::start_conversation(&context, key, secret, question).await
}
