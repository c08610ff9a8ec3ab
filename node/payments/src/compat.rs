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

impl crate::GatewayError {
    /// Returns whether a charge's rejection has a cause that buyers do not control.
    #[doc(hidden)]
    pub fn is_merchant_fault(&self) -> bool {
        let is_invalid_request = matches!(self, Self::Refused { code, .. } if code == "charge_invalid_parameter" || code == "parameter_unknown");
        self.is_account_unavailable()
            || self.is_permission_denied()
            || self.is_account_disabled()
            || self.is_fee_unsupported()
            || (is_invalid_request && self.may_be_merchant_fault())
    }
}
