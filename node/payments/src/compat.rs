//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    FailureOutcome as Fate, FormCspSources as FormSources, GatewayFuture as Answer,
    GuardedGateway as Guarded, HOSTED_PAGE_METHOD as HOSTED,
};

pub(crate) mod http {
    pub use crate::http::{connector_with_resolver as connector_by, format_error_chain as with_sources};
}

pub(crate) mod sandbox {
    pub use crate::sandbox::{
        DEFAULT_API_KEY as USUAL_API_KEY, DEFAULT_WEBHOOK_SECRET as USUAL_WEBHOOK_SECRET,
        WebhookTarget as Webhooks,
    };
}

mod methods {

    use crate::{FailureOutcome, GatewayError};

    impl GatewayError {
        pub fn fate(&self) -> FailureOutcome {
            self.outcome()
        }
    }
}
