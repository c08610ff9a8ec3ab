//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    DestinationPolicy as Reach, ForbiddenUrl as UnfitUrl, NoResponseError as Unanswered, PayloadData as Data,
    ReceiverResponse as Answer, RelayConfigError as InvalidRelay, RelayMessage as Dispatch,
    SmsPushRelay as Relay, WebhookClient as Sender, WebhookPayload as Notice, WebhookTarget as Receiver,
    check_url as check, format_secret as secret_text,
};

pub mod address {
    pub use crate::ssrf::*;
    pub use crate::ssrf::{
        DestinationPolicy as Reach, ForbiddenUrl as UnfitUrl, check_url as check, is_public_ip as is_public,
    };
}
