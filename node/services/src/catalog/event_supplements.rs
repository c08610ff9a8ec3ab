//! Writes events together with their notes for visitors and their ticket policies.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, FatalError, RequestKey};
use marquee_state::catalog::ActionRequest;
use marquee_state::catalog::command::{Action, Command, Outcome, Refusal};
use marquee_state::catalog::terms::{NAME_DEADLINE_HOURS_MAX, TicketPolicy};
use marquee_state::catalog::validation::FieldFaults;

use super::{ActionSupplement, CatalogWriter, WriteError};

impl CatalogWriter {
    /// Like [`write`](Self::write) for an action that creates events or updates one, with a note for each event. An
    /// empty note removes the stored one. Without `notes`, an event keeps its note.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub(crate) async fn write_with_notes(
        &self,
        key: Option<RequestKey>,
        action: Action,
        notes: Vec<String>,
    ) -> Result<Outcome, WriteError> {
        self.write_events(key, action, notes, Vec::new()).await
    }

    /// Like `write_with_notes`, with a ticket policy for each event. Without `policies`, an
    /// event keeps its policy.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn write_events(
        &self,
        key: Option<RequestKey>,
        action: Action,
        notes: Vec<String>,
        mut policies: Vec<TicketPolicy>,
    ) -> Result<Outcome, WriteError> {
        let mut faults = FieldFaults::default();
        if policies.iter().any(|policy| policy.name_deadline_hours > NAME_DEADLINE_HOURS_MAX) {
            let detail = format!("must be between 0 and {NAME_DEADLINE_HOURS_MAX}");
            faults.add("/ticket_policy/name_deadline_hours", detail);
        }
        let notes: Vec<String> = notes.iter().map(|note| faults.check_visitor_note(note)).collect();
        faults.finish().map_err(WriteError::Invalid)?;
        let (stored_bytes, stored_policy) = if let Action::UpdateEvent { event, .. } = &action {
            let catalog = self.replica.catalog_cache().read();
            (catalog.visitor_note(*event).map_or(0, str::len), catalog.ticket_policy(*event))
        } else {
            (0, TicketPolicy::default())
        };
        if stored_policy.is_default() && policies.iter().all(TicketPolicy::is_default) {
            policies.clear();
        }
        let bytes: usize = notes.iter().map(String::len).sum();
        self.check_added_bytes(bytes.saturating_sub(stored_bytes) as u64)?;
        let has_extension = !notes.is_empty() || !policies.is_empty();
        let supplement = has_extension.then_some(ActionSupplement::Events(notes, policies));
        self.execute(key, action, supplement).await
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
        self.create_event_with_policy(key, action, note, None).await
    }

    /// Like [`create_event`](Self::create_event), with the event's ticket policy.
    ///
    /// # Errors
    /// See [`write`](Self::write).
    #[compile_once]
    pub async fn create_event_with_policy(
        &self,
        key: Option<RequestKey>,
        action: Action,
        note: Option<String>,
        policy: Option<TicketPolicy>,
    ) -> Result<EventId, WriteError> {
        let notes = note.into_iter().filter(|note| !note.is_empty()).collect();
        let outcome = self.write_events(key, action, notes, policy.into_iter().collect()).await?;
        if let Outcome::Created(created) = &outcome
            && let Some(event) = created.first().and_then(|created| created.event())
        {
            return Ok(event);
        }
        let what = format!("expected a created event, but the outcome was {outcome:?}");
        Err(Failure::Broken(FatalError::Contradiction { what }).into())
    }

    pub(super) async fn submit_events(
        &self,
        key: Option<RequestKey>,
        command: ActionRequest,
        notes: Vec<String>,
        policies: Vec<TicketPolicy>,
    ) -> Result<Result<Outcome, Refusal>, Failure> {
        let command = Box::new(command);
        let command = if policies.is_empty() {
            Command::WithVisitorNotes { command, notes }
        } else {
            Command::WithTicketPolicies { command, notes, policies }
        };
        let answer = self.replica.submit(key, command).await?;
        if let Ok(outcome) = &answer {
            self.replica.context().await_catalog_update(outcome).await;
        }
        Ok(answer)
    }
}
