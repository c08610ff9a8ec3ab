//! A group's workers that depend on an external provider. They start, restart and stop as its client changes.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use marquee_http::App;
use marquee_services::messaging::{
    announcements, email_delivery, follower_notifications, reminders, scheduled, sms_and_push,
};
use marquee_services::support::emails;
use marquee_services::tickets::wallets::pass_updates;
use marquee_services::waitlist::notifications;
use marquee_services::webhooks::delivery;
use marquee_services::{NodeServices as _, ProviderClients};
use marquee_views::messaging::emails::MessageComposer;
use tokio::sync::watch;

use super::{GroupWorkers, WorkerWakers};

/// A set of workers that restart together.
#[derive(Clone, Copy)]
enum ProviderWork {
    Webhooks,
    WalletPasses,
    SmsAndPush,
    EmailDelivery,
    EmailQueueing,
}

/// Runs the workers until the group closes.
pub(super) fn start(
    workers: &GroupWorkers,
    app: &App,
    providers: &watch::Receiver<Arc<ProviderClients>>,
    wakers: &WorkerWakers,
) {
    for work in ProviderWork::ALL {
        workers.spawn_for_leader(work.follow(app.clone(), providers.clone(), wakers.clone()));
    }
}

impl ProviderWork {
    const ALL: [Self; 5] =
        [Self::Webhooks, Self::WalletPasses, Self::SmsAndPush, Self::EmailDelivery, Self::EmailQueueing];

    async fn follow(
        self,
        app: App,
        mut providers: watch::Receiver<Arc<ProviderClients>>,
        wakers: WorkerWakers,
    ) {
        if !matches!(self, Self::EmailQueueing) {
            app.replica.context().wait_for_restore_confirmation().await;
        }
        loop {
            let current = Arc::clone(&providers.borrow_and_update());
            let running =
                join_all(self.loops(&app, &current, &wakers)).then(|_ended| std::future::pending::<()>());
            let replaced = async {
                let is_open = providers.wait_for(|next| !self.is_unchanged(&current, next)).await.is_ok();
                // A message that was sent but not committed would be sent again.
                app.replica.context().workers.finish_rounds(app.replica.id(), self.senders()).await;
                is_open
            };
            tokio::select! {
                () = running => {}
                is_open = replaced => if !is_open { return },
            }
        }
    }

    /// Returns the names of the workers that must not be interrupted. The others only repeat idempotent work.
    const fn senders(self) -> &'static [&'static str] {
        match self {
            Self::Webhooks => &["webhooks"],
            Self::SmsAndPush => &["sms-push"],
            Self::EmailDelivery => &["email"],
            Self::WalletPasses | Self::EmailQueueing => &[],
        }
    }

    fn is_unchanged(self, before: &ProviderClients, after: &ProviderClients) -> bool {
        match self {
            Self::Webhooks => is_same(before.webhooks.as_ref(), after.webhooks.as_ref()),
            Self::WalletPasses => Arc::ptr_eq(&before.wallets, &after.wallets),
            Self::SmsAndPush => is_same(before.relay.as_ref(), after.relay.as_ref()),
            Self::EmailDelivery => is_same(before.mailer.as_ref(), after.mailer.as_ref()),
            Self::EmailQueueing => before.sends_email == after.sends_email,
        }
    }

    /// Returns no loops if the provider is disabled.
    fn loops(
        self,
        app: &App,
        clients: &ProviderClients,
        wakers: &WorkerWakers,
    ) -> Vec<BoxFuture<'static, ()>> {
        let replica = app.replica.clone();
        let wakers = wakers.clone();
        let composer = Arc::new(MessageComposer(app.clone()));
        match self {
            Self::Webhooks => {
                let Some(client) = clients.webhooks.clone() else { return Vec::new() };
                vec![delivery::run_webhook_worker(replica, client, wakers.reported).boxed()]
            }
            Self::WalletPasses => {
                let wallets = Arc::clone(&clients.wallets);
                vec![pass_updates::run_pass_update_worker(replica, wallets, app.pass_composer()).boxed()]
            }
            Self::SmsAndPush => {
                let Some(relay) = clients.relay.clone() else { return Vec::new() };
                vec![sms_and_push::run_sms_push_worker(replica, relay, composer, wakers.relayed).boxed()]
            }
            Self::EmailDelivery => {
                let Some(mailer) = clients.mailer.clone() else { return Vec::new() };
                vec![email_delivery::run_email_worker(replica, mailer, composer, wakers.written).boxed()]
            }
            Self::EmailQueueing if clients.sends_email => vec![
                emails::run_support_email_worker(replica.clone(), wakers.answered).boxed(),
                reminders::run_reminder_worker(replica.clone()).boxed(),
                announcements::run_announcement_worker(replica.clone(), wakers.announced).boxed(),
                follower_notifications::run_follower_worker(replica.clone()).boxed(),
                scheduled::run_scheduled_message_worker(replica.clone()).boxed(),
                notifications::run_waitlist_worker(replica).boxed(),
            ],
            Self::EmailQueueing => Vec::new(),
        }
    }
}

fn is_same<T>(before: Option<&Arc<T>>, after: Option<&Arc<T>>) -> bool {
    before.map(Arc::as_ptr) == after.map(Arc::as_ptr)
}
