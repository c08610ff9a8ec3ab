//! Operators are e-mailed about a lasting problem and its end, even without a quorum.

use std::sync::Arc;
use std::time::Duration;

use marquee_config::{Mail, MailServer};
use marquee_mail::MailCatcher;

use super::live_settings::wait_until;
use super::status::wait_for_status;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_cluster::TestCluster;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_lowest_live_node_emails_a_lost_quorum_and_its_end() {
    // Only node 1 has the operator's account.
    let mut cluster = TestCluster::open(3, 1).await;
    let catcher = MailCatcher::start().await.unwrap();
    let servers = vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }];
    let mail = Mail { from: "tickets@example.com".to_owned(), servers, ..Mail::default() };
    for node in 1..=3 {
        cluster.settings_mut(node).cluster.mail = mail.clone();
        let context = cluster.app(node).replica.context();
        let mut settings = Arc::unwrap_or_clone(context.settings());
        settings.cluster.mail = mail.clone();
        settings.cluster.mail.alert_after = Duration::from_secs(2);
        context.replace_settings(settings);
    }
    for node in [1, 3] {
        let net = cluster.app(node).net.as_ref().unwrap();
        let senders =
            || net.authenticated_gossip("sends-alerts").iter().filter(|peer| peer.1 == "true").count();
        wait_until("the other nodes know the operator", || senders() == 2).await;
    }
    let emails_with = |heading: &str| {
        let mut emails = catcher.messages();
        emails.retain(|email| {
            let text = email.text.replace('\r', "");
            text.split("\n\n").any(|paragraph| paragraph.starts_with(heading) && paragraph.contains("quorum"))
        });
        emails
    };

    cluster.stop(1).await;
    wait_until("the alert", || !emails_with("Problem since").is_empty()).await;
    let alert = emails_with("Problem since").remove(0);
    assert_eq!(alert.to, ["ops@example.com"]);
    assert!(alert.subject.starts_with("Problem at ") && alert.subject.contains("n1 (node-1)"), "{alert:?}");
    assert!(
        alert.text.contains("marquee cluster recover") && alert.text.contains("node n2 sent"),
        "{alert:?}"
    );

    cluster.start(1).await;
    wait_until("the end", || !emails_with("This problem ended").is_empty()).await;
    assert_eq!([emails_with("Problem since").len(), emails_with("This problem ended").len()], [1, 1]);
    cluster.stop_all().await;
}

#[tokio::test]
async fn a_live_installation_is_warned_that_it_lacks_alerts_and_continuous_backup() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.mail.alert_after = Duration::from_secs(2);
    });
    for (is_test_mode, expected) in [(false, 2), (true, 0)] {
        let status = wait_for_status("the notices", app, &|status| {
            // The change of the settings may reset the mode.
            context.set_test_payments(is_test_mode);
            let words = status.notices.iter().map(|notice| &notice.words);
            words.filter(|words| words.contains("no SMTP server") || words.contains("backup is off")).count()
                == expected
        })
        .await;
        assert!(status.healthy, "{status:?}");
    }
    show.close().await;
}
