//! `/operator/recovery-file`: the download of the recovery file, which is also a step of the setup page.

use askama::Template;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use jiff::tz::TimeZone;
use marquee_services::operations::recovery_file::{self, RecoveryFileStatus};
use marquee_services::problem::Problem;
use marquee_state::accounts::Password;
use marquee_views::accounts::bodies::deserialize_password;
use serde::Deserialize;

use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "operations/recovery_file.html")]
struct RecoveryFilePage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    recovery: RecoveryStep,
}

/// The data of `operations/recovery_step.html`, which expects it in a field named `recovery`.
pub(crate) struct RecoveryStep {
    pub(crate) is_done: bool,
    /// Identifies the status in tests.
    pub(crate) state: &'static str,
    /// The translated description of the status.
    pub(crate) description: String,
    pub(crate) is_outdated: bool,
    pub(crate) is_available: bool,
    pub(crate) has_second_factor: bool,
}

impl RecoveryStep {
    pub(crate) async fn load(page_context: &PageContext) -> Result<Self, Problem> {
        use RecoveryFileStatus::{Current, NoArchive, NotDownloaded, Outdated, Unavailable};
        let context = page_context.context();
        let status = recovery_file::read_status(&context).await?;
        let texts = page_context.texts();
        let with_time =
            |key: &str, at_ms: u64| texts.with(key, "time", texts.format_time(at_ms, &TimeZone::UTC, 0).text);
        let (state, description) = match &status {
            NoArchive => ("no-archive", texts.t("recovery-file-no-archive").into_owned()),
            Unavailable(reason) => ("unavailable", texts.with("recovery-file-unavailable", "reason", reason)),
            NotDownloaded => ("missing", texts.t("recovery-file-missing").into_owned()),
            Outdated(at_ms) => ("outdated", with_time("recovery-file-outdated", *at_ms)),
            Current(at_ms) => ("current", with_time("recovery-file-current", *at_ms)),
        };
        Ok(Self {
            is_done: matches!(status, Current(_)),
            state,
            description,
            is_outdated: matches!(status, Outdated(_)),
            is_available: !matches!(status, NoArchive | Unavailable(_)),
            has_second_factor: context.has_second_factor().await,
        })
    }
}

#[derive(Deserialize)]
pub(crate) struct DownloadForm {
    #[serde(deserialize_with = "deserialize_password")]
    current_password: Password,
    #[serde(default)]
    code: String,
}

pub(crate) async fn show_recovery_file(page_context: PageContext) -> Result<Response, Problem> {
    page_context.render(&build_page(&page_context).await?)
}

pub(crate) async fn download_recovery_file(
    page_context: PageContext,
    posted: PostedForm<DownloadForm>,
) -> Result<Response, Problem> {
    let DownloadForm { current_password, code } = posted.form;
    let context = page_context.context().with_code(Some(&code));
    match recovery_file::download(&context, current_password).await {
        Ok(text) => {
            let headers = [
                (header::CONTENT_TYPE, "application/toml"),
                (header::CONTENT_DISPOSITION, "attachment; filename=\"marquee-recovery.toml\""),
            ];
            Ok((headers, text).into_response())
        }
        Err(problem) => {
            let page = build_page(&page_context).await?;
            page_context.reject(problem, |problem| {
                Ok(RecoveryFilePage { problem: Some(ProblemView::new(&problem)), ..page })
            })
        }
    }
}

async fn build_page(page_context: &PageContext) -> Result<RecoveryFilePage, Problem> {
    let recovery = RecoveryStep::load(page_context).await?;
    Ok(RecoveryFilePage { frame: page_context.layout(NavItem::Cluster), problem: None, recovery })
}
