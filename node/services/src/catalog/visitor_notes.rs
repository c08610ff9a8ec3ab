//! Writes events together with their notes for visitors.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, FatalError, RequestKey};
use marquee_state::catalog::ExtendedCommand;
use marquee_state::catalog::command::{Action, Command, Outcome, Refusal};
use marquee_state::catalog::validation::FieldFaults;

use super::{ActionExtension, CatalogWriter, WriteError};

impl CatalogWriter {
    /// Like [`write`](Self::write) for an action that creates events or updates one, with a note for each event. An
    /// empty note removes the stored one. Without `notes`, an event keeps its note.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn write_with_notes(
        &self,
        key: Option<RequestKey>,
        action: Action,
        notes: Vec<String>,
    ) -> Result<Outcome, WriteError> {
        let mut faults = FieldFaults::default();
        let notes: Vec<String> = notes.iter().map(|note| faults.check_visitor_note(note)).collect();
        faults.finish().map_err(WriteError::Invalid)?;
        let stored_bytes = if let Action::UpdateEvent { event, .. } = &action {
            self.replica.catalog_cache().read().visitor_note(*event).map_or(0, str::len)
        } else {
            0
        };
        let bytes: usize = notes.iter().map(String::len).sum();
        self.check_added_bytes(bytes.saturating_sub(stored_bytes) as u64)?;
        let extension = (!notes.is_empty()).then_some(ActionExtension::VisitorNotes(notes));
        self.execute(key, action, extension).await
    }

    /// Like [`create`](Self::create), for one event with its note.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn create_event(
        &self,
        key: Option<RequestKey>,
        action: Action,
        note: Option<String>,
    ) -> Result<EventId, WriteError> {
        let notes = note.into_iter().filter(|note| !note.is_empty()).collect();
        let outcome = self.write_with_notes(key, action, notes).await?;
        if let Outcome::Created(created) = &outcome
            && let Some(event) = created.first().and_then(|created| created.event())
        {
            return Ok(event);
        }
        let what = format!("expected a created event, but the outcome was {outcome:?}");
        Err(Failure::Broken(FatalError::Contradiction { what }).into())
    }

    pub(super) async fn submit_with_notes(
        &self,
        key: Option<RequestKey>,
        command: Command,
        notes: Vec<String>,
    ) -> Result<Result<Outcome, Refusal>, Failure> {
        let command = ExtendedCommand::WithVisitorNotes { command: Box::new(command), notes };
        let answer = self.submit_extended(key, command).await?;
        if let Ok(outcome) = &answer {
            self.replica.context().await_catalog_update(outcome).await;
        }
        Ok(answer)
    }
}
