//! The early return from a component's command.

use marquee_ledger::FatalError;

/// The reason why a command was aborted. `?` converts both the component's refusal `R` and a [`FatalError`] into it.
pub(crate) enum ApplyError<R> {
    Refused(R),
    Fatal(FatalError),
}

/// Marks a component's refusal, so that its conversion does not overlap with that of a [`FatalError`].
pub(crate) trait PartRefusal {}

impl<R: PartRefusal> From<R> for ApplyError<R> {
    fn from(refusal: R) -> Self {
        Self::Refused(refusal)
    }
}

impl<R> From<FatalError> for ApplyError<R> {
    fn from(error: FatalError) -> Self {
        Self::Fatal(error)
    }
}

/// Separates a refusal, which is the command's result, from a fatal error, which stops the replica.
pub(crate) fn split_refusal<T, R>(result: Result<T, ApplyError<R>>) -> Result<Result<T, R>, FatalError> {
    match result {
        Ok(outcome) => Ok(Ok(outcome)),
        Err(ApplyError::Refused(refusal)) => Ok(Err(refusal)),
        Err(ApplyError::Fatal(error)) => Err(error),
    }
}
