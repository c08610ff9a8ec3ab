//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    BounceReport as Return, Email as Letter, MailCatcher as Catcher, Mailer as Post,
    MailerConfigError as InvalidMailbox, MailerOptions as PostOptions, SendError as Unsent,
};

#[cfg(any(test, feature = "testing"))]
pub mod scripted {
    pub use crate::mock_smtp::*;
    #[cfg(any(test, feature = "testing"))]
    pub use crate::mock_smtp::{AcceptedEmails as Taken, MockSmtpServer as Scripted};
}

mod methods {
    use std::time::Duration;

    use crate::{BounceReport, Mailer};

    #[cfg(any(test, feature = "testing"))]
    impl crate::mock_smtp::MockSmtpServer {
        pub fn mend(&self, takes: usize) {
            self.accept_next(takes)
        }
    }

    impl BounceReport {
        pub fn read(message: &[u8]) -> Option<Self> {
            Self::parse(message)
        }
    }

    impl Mailer {
        pub async fn room(&self) -> usize {
            self.wait_for_capacity().await
        }
        pub fn rest_of(&self, to: &str) -> Option<Duration> {
            self.domain_cooldown(to)
        }
        pub async fn check(&self) -> Vec<(String, Result<(), String>)> {
            self.check_servers().await
        }
    }
}
