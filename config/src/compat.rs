//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    AllowedEndpoints as Receivers, CashDrawer as Drawer, ConfigError as Mistake,
    CredentialLifetimes as Trust, FailoverMode as NodeGroup, InvalidName as NameRefused,
    RelaySettings as Relay, SalesDefaults as Selling,
};

mod methods {

    use crate::{DomainName, Mail, RelaySettings};

    impl DomainName {
        pub fn has(&self, host: &str) -> bool {
            self.contains_host(host)
        }
    }

    impl Mail {
        pub const fn is_sent(&self) -> bool {
            self.is_enabled()
        }
    }

    impl RelaySettings {
        pub fn reaches(&self, number: &str) -> bool {
            self.allows_sms_to(number)
        }
    }
}
