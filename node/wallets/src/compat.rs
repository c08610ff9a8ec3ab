//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    AppleWalletClient as Apple, GoogleWalletClient as Google, PassField as Field,
    PassPerformance as Occasion, PushOutcome as Pushed,
};

mod methods {

    use jiff::Timestamp;

    use crate::{GoogleWalletClient, Pass, WalletError};

    impl GoogleWalletClient {
        pub fn link(&self, pass: &Pass, now: Timestamp) -> Result<String, WalletError> {
            self.save_link(pass, now)
        }
    }
}
