//! The sandbox's state: intents, refunds, events and timers. It has no clock or I/O. The caller passes the
//! time and takes the events to deliver.

#[path = "state_accounts.rs"]
pub(super) mod accounts;
#[path = "state_balances.rs"]
pub(super) mod balances;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use self::accounts::{AccountRecord, scoped_key};
use super::bounded_store::BoundedStore;
use super::records::{IntentRecord, NewIntent, NewRefund, RefundRecord, Rejection, TestCardKind, TimerKey};
use super::settings::{RunConfig, Stats};
use super::wire::{
    CaptureMode, DisputeState, DisputeView, ErrorDetail, EventPayload, EventView, IntentState, IntentView,
    PaymentRecordView, RefundBody, RefundState, RefundView,
};

/// The data for the hosted approval page.
pub(super) struct ApprovalPageData {
    pub(super) intent: IntentView,
    pub(super) return_url: String,
}

pub(super) struct SandboxState {
    setup: RunConfig,
    intents: BoundedStore<IntentRecord>,
    latest_of_order: HashMap<Arc<str>, u64>,
    refunds: BoundedStore<RefundRecord>,
    accounts: BoundedStore<AccountRecord>,
    balances: balances::Balances,
    events: VecDeque<Arc<EventView>>,
    undelivered: VecDeque<Arc<EventView>>,
    /// The pending timers. Each intent or refund has at most one, which is removed when the record is
    /// evicted.
    timers: BTreeMap<TimerKey, TimerAction>,
    timers_set: u64,
    pub(super) stats: Stats,
}

/// A delayed action.
enum TimerAction {
    /// Completes the intent's payment, if it is still processing.
    Complete(u64),
    /// Moves the refund to its final state.
    FinishRefund(u64, RefundState),
    /// Delivers the event again.
    Redeliver(Arc<EventView>),
}

/// The maximum number of intents that `GET /v1/intents?order=` returns.
const LISTED_INTENTS_MAX: usize = 100;
/// The minimum time that a `card_refund_fails` refund is `pending`, so that its failure arrives as an event.
const REFUND_FAILS_AFTER: Duration = Duration::from_millis(100);

impl SandboxState {
    pub(super) fn new(setup: RunConfig) -> Self {
        Self {
            intents: BoundedStore::new(setup.limits.intents),
            latest_of_order: HashMap::new(),
            refunds: BoundedStore::new(setup.limits.intents),
            accounts: BoundedStore::new(setup.limits.intents),
            balances: balances::Balances::default(),
            events: VecDeque::new(),
            undelivered: VecDeque::new(),
            timers: BTreeMap::new(),
            timers_set: 0,
            stats: Stats::default(),
            setup,
        }
    }

    /// Creates and confirms an intent, or returns the one already created with `key`.
    pub(super) fn charge(&mut self, now_ms: i64, key: &str, new: NewIntent) -> Result<IntentView, Rejection> {
        let key = scoped_key(new.scope.as_ref(), key);
        let key: &str = &key;
        if let Some(number) = self.intents.number_for_key(key) {
            let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
            if record.fingerprint != new.fingerprint
                || record.metadata != new.metadata
                || record.scope.as_deref() != new.scope.as_ref()
            {
                return Err(Rejection::KeyReused);
            }
            return Ok(self.charge_response(number, record));
        }
        if let Some(scope) = &new.scope {
            self.check_charge_scope(scope, new.amount_minor)?;
        }

        // From here on nothing fails.
        self.evict_intent_if_full(now_ms);
        let number = self.intents.next_number();
        let key = if *key == *new.order { Arc::clone(&new.order) } else { Arc::from(key) };
        let record = IntentRecord {
            fingerprint: new.fingerprint,
            previous_of_order: self.latest_of_order.insert(Arc::clone(&new.order), number),
            order: new.order,
            amount_minor: new.amount_minor,
            captured_minor: 0,
            refunded_minor: 0,
            currency: new.currency,
            card: new.card,
            capture: new.capture,
            status: IntentState::Processing,
            timer: None,
            dispute: None,
            disputed_minor: 0,
            return_url: (new.card == TestCardKind::TwoStep).then(|| new.return_url.into()),
            metadata: new.metadata,
            refunds: Vec::new(),
            refund_history: Vec::new(),
            scope: new.scope.map(Box::new),
            refunded_with_fee_minor: 0,
        };
        self.intents.push(key, record);
        self.stats.intents += 1;
        match new.card {
            TestCardKind::Ok | TestCardKind::RefundFails | TestCardKind::Lost => self.approve(now_ms, number),
            TestCardKind::Twice => {
                self.approve(now_ms, number);
                if let Some(event) = self.events.back().cloned() {
                    self.set_intent_timer(
                        now_ms,
                        number,
                        self.setup.delays.twice,
                        TimerAction::Redeliver(event),
                    );
                }
            }
            TestCardKind::Declined => self.decline(now_ms, number),
            TestCardKind::TwoStep => {
                self.update_intent(number, |record| record.status = IntentState::RequiresAction)
            }
            TestCardKind::Slow => {
                self.set_intent_timer(now_ms, number, self.setup.delays.slow, TimerAction::Complete(number))
            }
            TestCardKind::Late => {
                self.set_intent_timer(now_ms, number, self.setup.delays.late, TimerAction::Complete(number))
            }
        }
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        Ok(self.charge_response(number, record))
    }

    pub(super) fn intent(&self, id: &str) -> Result<IntentView, Rejection> {
        let number = self.intent_number(id)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        Ok(self.intent_view(number, record))
    }

    pub(super) fn payment_record(&self, id: &str) -> Result<PaymentRecordView, Rejection> {
        let number = self.intent_number(id)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        let refunds = record.refunds.iter().filter_map(|number| {
            let refund = self.refunds.get(*number)?;
            Some((self.refund_view(*number, refund), refund.metadata.to_string()))
        });
        Ok(PaymentRecordView {
            intent: self.intent_view(number, record),
            metadata: record.metadata.to_string(),
            refunds: refunds.collect(),
            history: record.refund_history.iter().map(|number| self.refund_id(*number)).collect(),
        })
    }

    /// Returns an order's intents, newest first.
    pub(super) fn intents_for_order(&self, order: &str) -> Vec<IntentView> {
        let latest = self.latest_of_order.get(order).copied();
        std::iter::successors(latest, |number| self.intents.get(*number)?.previous_of_order)
            .map_while(|number| Some(self.intent_view(number, self.intents.get(number)?)))
            .take(LISTED_INTENTS_MAX)
            .collect()
    }

    /// Captures some or all of the authorized amount.
    pub(super) fn capture(
        &mut self,
        now_ms: i64,
        id: &str,
        amount_minor: Option<i64>,
    ) -> Result<IntentView, Rejection> {
        let number = self.intent_number(id)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        let amount_minor = amount_minor.unwrap_or(record.amount_minor);
        if record.status != IntentState::RequiresCapture {
            return Err(Rejection::NotCapturable);
        }
        if amount_minor <= 0 {
            return Err(Rejection::InvalidAmount);
        }
        if amount_minor > record.amount_minor {
            return Err(Rejection::AmountTooLarge { left_minor: record.amount_minor });
        }
        self.record_capture(now_ms, number, amount_minor);
        self.intent(id)
    }

    /// Cancels an open intent. Returns a settled intent unchanged.
    pub(super) fn cancel(&mut self, now_ms: i64, id: &str) -> Result<IntentView, Rejection> {
        let number = self.intent_number(id)?;
        if !self.intents.get(number).ok_or(Rejection::NoSuchIntent)?.is_settled() {
            self.update_intent(number, |record| record.status = IntentState::Canceled);
            self.emit_intent_event(now_ms, number);
        }
        self.intent(id)
    }

    /// Approves or declines a waiting intent, on behalf of the customer or a test.
    pub(super) fn complete(
        &mut self,
        now_ms: i64,
        id: &str,
        approved: bool,
    ) -> Result<IntentView, Rejection> {
        let number = self.intent_number(id)?;
        match self.intents.get(number).ok_or(Rejection::NoSuchIntent)?.status {
            IntentState::Processing | IntentState::RequiresAction if approved => self.approve(now_ms, number),
            IntentState::Processing | IntentState::RequiresAction => self.decline(now_ms, number),
            IntentState::RequiresCapture
            | IntentState::Succeeded
            | IntentState::Failed
            | IntentState::Canceled => {
                return Err(Rejection::NotOpen);
            }
        }
        self.intent(id)
    }

    /// Creates a refund, or returns the one already created with `key`.
    pub(super) fn refund(&mut self, now_ms: i64, key: &str, new: NewRefund) -> Result<RefundView, Rejection> {
        let stored_key = scoped_key(new.scope.as_ref(), key);
        if let Some(number) = self.refunds.number_for_key(&stored_key) {
            let record = self.refunds.get(number).ok_or(Rejection::NoSuchRefund)?;
            let same = record.fingerprint == new.fingerprint && record.metadata == new.metadata;
            return if same { Ok(self.refund_view(number, record)) } else { Err(Rejection::KeyReused) };
        }
        self.check_owner(new.scope.as_ref().map(|scope| scope.account.as_str()), &new.intent)?;
        let intent = self.refundable_intent(&new)?;

        // From here on nothing fails.
        let record = intent.and_then(|number| self.intents.get(number));
        let fails = record.is_some_and(|record| record.card == TestCardKind::RefundFails);
        let returns_fee = new.scope.as_ref().is_some_and(|scope| scope.fee_minor > 0);
        self.evict_refund_if_full();
        let key: Arc<str> = Arc::from(key);
        let number = self.refunds.push(
            Arc::from(&*stored_key),
            RefundRecord {
                returns_fee,
                fingerprint: new.fingerprint,
                intent,
                account: new.scope.map(|scope| scope.account),
                intent_id: new.intent,
                order: new.order,
                key,
                amount_minor: new.amount_minor,
                currency: new.currency,
                timer: None,
                status: RefundState::Pending,
                metadata: new.metadata,
            },
        );
        if let Some(intent) = intent {
            self.update_intent(intent, |record| {
                record.refunded_minor += new.amount_minor;
                record.refunded_with_fee_minor += if returns_fee { new.amount_minor } else { 0 };
                record.refunds.push(number);
                record.refund_history.push(number);
            });
        }
        self.stats.refunds += 1;
        self.stats.refunded_minor += new.amount_minor;
        let (delay, end) = match fails {
            true => (self.setup.delays.refund.max(REFUND_FAILS_AFTER), RefundState::Failed),
            false => (self.setup.delays.refund, RefundState::Succeeded),
        };
        if delay.is_zero() {
            self.finish_refund(now_ms, number, end);
        } else {
            self.emit_refund_event(now_ms, number);
            let timer = self.set_timer(now_ms, delay, TimerAction::FinishRefund(number, end));
            if let Some(record) = self.refunds.get_mut(number) {
                record.timer = Some(timer);
            }
        }
        let record = self.refunds.get(number).ok_or(Rejection::NoSuchRefund)?;
        Ok(self.refund_view(number, record))
    }

    /// Checks a refund against its intent, and returns the intent's number. Returns `None` for an intent from before a
    /// restart: its record is gone, but orders keep their payments when a demo restarts.
    fn refundable_intent(&self, new: &NewRefund) -> Result<Option<u64>, Rejection> {
        if self.is_intent_of_earlier_run(&new.intent) {
            return Ok(None);
        }
        let number = self.intent_number(&new.intent)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        if record.status != IntentState::Succeeded {
            return Err(Rejection::NotCaptured);
        }
        if record.currency != new.currency {
            return Err(Rejection::CurrencyMismatch);
        }
        let left_minor = record.captured_minor - record.refunded_minor;
        if new.amount_minor > left_minor {
            return Err(Rejection::AmountTooLarge { left_minor });
        }
        Ok(Some(number))
    }

    fn is_intent_of_earlier_run(&self, id: &str) -> bool {
        let parts = id.strip_prefix("pi_").and_then(|rest| rest.split_once('_'));
        parts.is_some_and(|(run, number)| {
            run != self.setup.run && u32::from_str_radix(run, 16).is_ok() && number.parse::<u64>().is_ok()
        })
    }

    /// Returns the refund created with `key`.
    pub(super) fn refund_by_key(&self, key: &str) -> Option<RefundView> {
        let number = self.refunds.number_for_key(key)?;
        Some(self.refund_view(number, self.refunds.get(number)?))
    }

    pub(super) fn refund_status(&self, id: &str) -> Result<RefundView, Rejection> {
        let number = self.parse_id_number("re", id).ok_or(Rejection::NoSuchRefund)?;
        let record = self.refunds.get(number).ok_or(Rejection::NoSuchRefund)?;
        Ok(self.refund_view(number, record))
    }

    /// Simulates the buyer's bank returning a refund, even one that has succeeded. Returns a failed refund
    /// unchanged.
    pub(super) fn fail_refund(&mut self, now_ms: i64, id: &str) -> Result<RefundView, Rejection> {
        let number = self.parse_id_number("re", id).ok_or(Rejection::NoSuchRefund)?;
        let record = self.refunds.get_mut(number).ok_or(Rejection::NoSuchRefund)?;
        if record.status != RefundState::Failed {
            if let Some(timer) = record.timer.take() {
                self.timers.remove(&timer);
            }
            self.finish_refund(now_ms, number, RefundState::Failed);
        }
        self.refund_status(id)
    }

    /// Simulates the buyer's bank opening or deciding a dispute, or changing its decision.
    pub(super) fn set_dispute(
        &mut self,
        now_ms: i64,
        id: &str,
        status: DisputeState,
        amount_minor: Option<i64>,
    ) -> Result<DisputeView, Rejection> {
        let number = self.intent_number(id)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchIntent)?;
        if record.status != IntentState::Succeeded {
            return Err(Rejection::NotCaptured);
        }
        let default_minor =
            if record.dispute.is_some() { record.disputed_minor } else { record.captured_minor };
        let amount_minor = amount_minor.unwrap_or(default_minor);
        if amount_minor <= 0 {
            return Err(Rejection::InvalidAmount);
        }
        if amount_minor > record.captured_minor {
            return Err(Rejection::AmountTooLarge { left_minor: record.captured_minor });
        }
        self.update_intent(number, |record| {
            (record.dispute, record.disputed_minor) = (Some(status), amount_minor)
        });
        self.update_balance(now_ms, number);
        let view = self.dispute(&format!("dp_{}_{number}", self.setup.run))?;
        self.emit_event(now_ms, EventPayload::Dispute(view.clone()));
        Ok(view)
    }

    pub(super) fn dispute(&self, id: &str) -> Result<DisputeView, Rejection> {
        let number = self.parse_id_number("dp", id).ok_or(Rejection::NoSuchDispute)?;
        let record = self.intents.get(number).ok_or(Rejection::NoSuchDispute)?;
        Ok(DisputeView {
            id: id.to_owned(),
            intent: format!("pi_{}_{number}", self.setup.run),
            order: record.order.to_string(),
            amount_minor: record.disputed_minor,
            currency: record.currency.clone(),
            status: record.dispute.ok_or(Rejection::NoSuchDispute)?,
        })
    }

    /// Simulates a manual refund in the gateway's dashboard. The amount defaults to the unrefunded remainder.
    pub(super) fn refund_manually(
        &mut self,
        now_ms: i64,
        id: &str,
        amount_minor: Option<i64>,
    ) -> Result<RefundView, Rejection> {
        let record = self.intents.get(self.intent_number(id)?).ok_or(Rejection::NoSuchIntent)?;
        let order = record.order.to_string();
        let currency = record.currency.clone();
        let left_minor = record.captured_minor - record.refunded_minor;
        let amount_minor = amount_minor.unwrap_or(left_minor);
        // A refund from the seller's dashboard leaves the fee with the operator.
        let scope = record
            .scope
            .as_ref()
            .map(|scope| crate::AccountScope { account: scope.account.clone(), fee_minor: 0 });
        let new = NewRefund::parse(RefundBody {
            intent: id.to_owned(),
            order,
            amount_minor,
            currency,
            reason: "by hand".to_owned(),
        })?;
        let key = format!("by-hand-{}", self.stats.refunds);
        self.refund(now_ms, &key, NewRefund { scope, ..new })
    }

    /// Returns the approval page of a `card_two_step` intent if `token` is valid.
    pub(super) fn approval_page(&self, id: &str, token: &str) -> Result<ApprovalPageData, Rejection> {
        let number = self.intent_number(id)?;
        let genuine = constant_time_eq(token.as_bytes(), self.page_token("page", number).as_bytes());
        let record = self.intents.get(number).filter(|_| genuine).ok_or(Rejection::NoSuchIntent)?;
        let return_url = record.return_url.as_deref().ok_or(Rejection::NoSuchIntent)?.to_owned();
        Ok(ApprovalPageData { intent: self.intent_view(number, record), return_url })
    }

    /// Derives a token for the approval page of the intent `id`. Each `purpose`, such as the URL or the form,
    /// gets a different token.
    pub(super) fn page_secret(&self, purpose: &str, id: &str) -> Result<String, Rejection> {
        Ok(self.page_token(purpose, self.intent_number(id)?))
    }

    /// Returns up to `limit` of an account's events after `id`, oldest first. Starts at the oldest retained event if `id` is
    /// not found.
    pub(super) fn events_after(
        &self,
        account: Option<&str>,
        id: Option<&str>,
        limit: usize,
    ) -> Vec<Arc<EventView>> {
        let seen = id.and_then(|id| self.events.iter().position(|event| event.id == id));
        let from = seen.map_or(0, |place| place + 1);
        self.events
            .iter()
            .skip(from)
            .filter(|event| event.account.as_deref() == account)
            .take(limit)
            .cloned()
            .collect()
    }

    /// Fires the timers that are due at `now_ms`.
    pub(super) fn fire_due_timers(&mut self, now_ms: i64) {
        while let Some(entry) = self.timers.first_entry().filter(|entry| entry.key().0 <= now_ms) {
            match entry.remove() {
                TimerAction::Complete(number) => {
                    let waits = |record: &IntentRecord| record.status == IntentState::Processing;
                    if self.intents.get(number).is_some_and(waits) {
                        self.approve(now_ms, number);
                    }
                }
                TimerAction::FinishRefund(number, end) => self.finish_refund(now_ms, number, end),
                TimerAction::Redeliver(event) => self.enqueue_webhook(event),
            }
        }
    }

    /// Returns when [`fire_due_timers`](Self::fire_due_timers) is next due, in Unix milliseconds.
    pub(super) fn next_due_ms(&self) -> Option<i64> {
        self.timers.first_key_value().map(|((due_ms, _), _)| *due_ms)
    }

    pub(super) fn has_undelivered(&self) -> bool {
        !self.undelivered.is_empty()
    }

    /// Removes and returns the events for one webhook delivery.
    pub(super) fn take_event_batch(&mut self) -> Vec<Arc<EventView>> {
        let count = self.undelivered.len().min(self.setup.limits.batch_events);
        self.undelivered.drain(..count).collect()
    }

    fn approve(&mut self, now_ms: i64, number: u64) {
        let Some(record) = self.intents.get(number) else { return };
        match record.capture {
            CaptureMode::Automatic => self.record_capture(now_ms, number, record.amount_minor),
            CaptureMode::Manual => {
                self.update_intent(number, |record| record.status = IntentState::RequiresCapture);
                self.emit_intent_event(now_ms, number);
            }
        }
    }

    fn record_capture(&mut self, now_ms: i64, number: u64, amount_minor: i64) {
        self.update_intent(number, |record| {
            record.captured_minor = amount_minor;
            record.status = IntentState::Succeeded;
        });
        self.update_balance(now_ms, number);
        self.stats.succeeded += 1;
        self.stats.captured_minor += amount_minor;
        self.emit_intent_event(now_ms, number);
    }

    fn decline(&mut self, now_ms: i64, number: u64) {
        self.update_intent(number, |record| record.status = IntentState::Failed);
        self.emit_intent_event(now_ms, number);
    }

    fn finish_refund(&mut self, now_ms: i64, number: u64, end: RefundState) {
        let Some(record) = self.refunds.get_mut(number) else { return };
        record.status = end;
        let intent = record.intent;
        let amount_minor = record.amount_minor;
        let returns_fee = record.returns_fee;
        if end == RefundState::Failed {
            self.stats.refunded_minor -= amount_minor;
        }
        if let Some(intent) = intent {
            if end == RefundState::Failed {
                self.update_intent(intent, |record| {
                    record.refund_history.retain(|other| *other != number);
                    record.refund_history.push(number);
                    record.refunded_minor -= amount_minor;
                    record.refunded_with_fee_minor -= if returns_fee { amount_minor } else { 0 };
                });
            }
            self.update_balance(now_ms, intent);
        }
        self.emit_refund_event(now_ms, number);
    }

    /// Evicts the oldest intent if storage is full. An open intent is canceled first, which emits an event.
    fn evict_intent_if_full(&mut self, now_ms: i64) {
        let Some(number) = self.intents.next_to_evict() else { return };
        if self.intents.get(number).is_some_and(|record| !record.is_settled()) {
            self.update_intent(number, |record| record.status = IntentState::Canceled);
            self.emit_intent_event(now_ms, number);
        }
        let Some(record) = self.intents.remove_oldest() else { return };
        self.balances.posted.remove(&number);
        record.timer.map(|timer| self.timers.remove(&timer));
        if self.latest_of_order.get(&record.order) == Some(&number) {
            self.latest_of_order.remove(&record.order);
        }
    }

    /// Evicts the oldest refund, whatever its state, if storage is full.
    fn evict_refund_if_full(&mut self) {
        if self.refunds.next_to_evict().is_some()
            && let Some(record) = self.refunds.remove_oldest()
        {
            record.timer.map(|timer| self.timers.remove(&timer));
        }
    }

    fn update_intent(&mut self, number: u64, change: impl FnOnce(&mut IntentRecord)) {
        if let Some(record) = self.intents.get_mut(number) {
            change(record);
        }
    }

    /// Sets the intent's timer.
    fn set_intent_timer(&mut self, now_ms: i64, number: u64, delay: Duration, timer: TimerAction) {
        let timer = self.set_timer(now_ms, delay, timer);
        self.update_intent(number, |record| record.timer = Some(timer));
    }

    fn set_timer(&mut self, now_ms: i64, delay: Duration, timer: TimerAction) -> TimerKey {
        let due_ms = now_ms.saturating_add(i64::try_from(delay.as_millis()).unwrap_or(i64::MAX));
        self.timers_set += 1;
        self.timers.insert((due_ms, self.timers_set), timer);
        (due_ms, self.timers_set)
    }

    /// Emits an event with the intent's current state. `card_lost` emits none.
    fn emit_intent_event(&mut self, now_ms: i64, number: u64) {
        let Some(record) = self.intents.get(number).filter(|record| record.card != TestCardKind::Lost) else {
            return;
        };
        let view = self.intent_view(number, record);
        self.emit_event(now_ms, EventPayload::Intent(view));
    }

    fn emit_refund_event(&mut self, now_ms: i64, number: u64) {
        let Some(record) = self.refunds.get(number) else { return };
        let view = self.refund_view(number, record);
        self.emit_event(now_ms, EventPayload::Refund(view));
    }

    fn emit_event(&mut self, now_ms: i64, subject: EventPayload) {
        let id = format!("evt_{}_{}", self.setup.run, self.stats.events);
        let event =
            Arc::new(EventView { id, created_ms: now_ms, account: self.event_account(&subject), subject });
        self.stats.events += 1;
        if self.events.len() >= self.setup.limits.events {
            self.events.pop_front();
        }
        self.events.push_back(Arc::clone(&event));
        self.enqueue_webhook(event);
    }

    fn enqueue_webhook(&mut self, event: Arc<EventView>) {
        if !self.setup.webhooks {
            return;
        }
        if self.undelivered.len() >= self.setup.limits.undelivered_events {
            self.undelivered.pop_front();
            self.stats.events_dropped += 1;
        }
        self.undelivered.push_back(event);
    }

    /// Returns the response to a charge: the intent's current state, except that `card_lost` always reports
    /// `processing`.
    fn charge_response(&self, number: u64, record: &IntentRecord) -> IntentView {
        let mut view = self.intent_view(number, record);
        if record.card == TestCardKind::Lost {
            view.status = IntentState::Processing;
            view.captured_minor = 0;
        }
        view
    }

    fn intent_view(&self, number: u64, record: &IntentRecord) -> IntentView {
        let id = format!("pi_{}_{number}", self.setup.run);
        let action_url = (record.status == IntentState::RequiresAction)
            .then(|| format!("{}/{id}/{}", self.setup.pages, self.page_token("page", number)));
        IntentView {
            id,
            order: record.order.to_string(),
            amount_minor: record.amount_minor,
            currency: record.currency.clone(),
            captured_minor: record.captured_minor,
            refunded_minor: record.refunded_minor,
            status: record.status,
            action_url,
            connected: record.connected_view(),
            failure: record.failure(),
        }
    }

    fn refund_id(&self, number: u64) -> String {
        format!("re_{}_{number}", self.setup.run)
    }

    fn refund_view(&self, number: u64, record: &RefundRecord) -> RefundView {
        RefundView {
            id: self.refund_id(number),
            intent: record.intent_id.clone(),
            order: record.order.clone(),
            key: record.key.to_string(),
            amount_minor: record.amount_minor,
            currency: record.currency.clone(),
            status: record.status,
            failure: (record.status == RefundState::Failed).then(|| ErrorDetail {
                code: "declined_by_bank".to_owned(),
                message: "The customer's bank sent the money back.".to_owned(),
            }),
        }
    }

    fn intent_number(&self, id: &str) -> Result<u64, Rejection> {
        self.parse_id_number("pi", id).ok_or(Rejection::NoSuchIntent)
    }

    /// Parses the record number from an id of the form `kind_run_number`. Returns `None` for another kind of
    /// id, or one issued before the sandbox was restarted.
    fn parse_id_number(&self, kind: &str, id: &str) -> Option<u64> {
        let rest = id.strip_prefix(kind)?.strip_prefix('_')?;
        rest.strip_prefix(&*self.setup.run)?.strip_prefix('_')?.parse().ok()
    }

    fn page_token(&self, purpose: &str, number: u64) -> String {
        let mut hasher = blake3::Hasher::new_keyed(&self.setup.page_key);
        hasher.update(purpose.as_bytes()).update(&number.to_le_bytes());
        let hash = hasher.finalize();
        data_encoding::BASE64URL_NOPAD.encode(&hash.as_bytes()[..16])
    }
}

/// Compares secrets in a time that depends only on their lengths.
pub(super) fn constant_time_eq(left: &[u8], right: &[u8]) -> bool {
    use subtle::ConstantTimeEq;
    left.ct_eq(right).into()
}

#[cfg(test)]
#[path = "state_tests.rs"]
mod tests;
