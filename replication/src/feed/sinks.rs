//! Delivery to sinks, each with its own queue and worker.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

use super::object::{EphemeralObject, FeedObject, FeedSink};
use super::store::{FeedReader, FeedStore};
use super::wire::CHUNK_BYTES;

/// The maximum number of batches queued for a sink.
const QUEUED_BATCHES_MAX: usize = 256;
/// The maximum total size of the objects queued for a sink, in bytes.
const QUEUED_BYTES_MAX: usize = 32 << 20;

enum SinkBatch {
    /// A point-in-time view of all objects.
    All {
        reader: Box<FeedReader>,
        fleeting: Vec<EphemeralObject>,
    },
    Changes {
        objects: Arc<Vec<FeedObject>>,
        bytes: usize,
    },
    Fleeting(Arc<Vec<EphemeralObject>>),
}

struct SinkWorker {
    sink: Arc<dyn FeedSink>,
    waiting_bytes: Arc<AtomicUsize>,
}

impl SinkWorker {
    fn deliver(&self, news: SinkBatch) {
        match news {
            SinkBatch::All { reader, fleeting } => {
                if let Err(error) = reader.for_each_batch(CHUNK_BYTES, |objects| self.sink.take(objects)) {
                    tracing::error!(%error, "failed to read the local feed copy; a sink did not receive all objects");
                }
                if !fleeting.is_empty() {
                    self.sink.take_fleeting(&fleeting);
                }
                self.sink.finish_full_send();
            }
            SinkBatch::Changes { objects, bytes } => {
                self.sink.take(&objects);
                self.waiting_bytes.fetch_sub(bytes, Ordering::Relaxed);
            }
            SinkBatch::Fleeting(objects) => self.sink.take_fleeting(&objects),
        }
    }
}

struct Subscription {
    queue: mpsc::Sender<SinkBatch>,
    waiting_bytes: Arc<AtomicUsize>,
    /// Whether the sink missed changes. It gets a full resend once its queue is empty.
    is_behind: bool,
    _task: Option<AbortOnDropHandle<()>>,
}

/// The sinks of a feed.
#[derive(Default)]
pub(super) struct Sinks(Vec<Subscription>);

impl Sinks {
    /// Adds a sink, which starts with a full send.
    pub(super) fn add(&mut self, sink: Arc<dyn FeedSink>, store: &FeedStore) {
        let (queue, mut news) = mpsc::channel(QUEUED_BATCHES_MAX);
        let waiting_bytes = Arc::<AtomicUsize>::default();
        let worker = SinkWorker { sink, waiting_bytes: Arc::clone(&waiting_bytes) };
        let mut task = None;
        if store.has_thread() {
            let started = thread::Builder::new().name("marquee-sink".to_owned()).spawn(move || {
                while let Some(news) = news.blocking_recv() {
                    worker.deliver(news);
                }
            });
            if let Err(error) = started {
                tracing::error!(%error, "failed to start the thread of a feed sink; the sink will receive no objects");
                return;
            }
        } else {
            task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                while let Some(news) = news.recv().await {
                    worker.deliver(news);
                }
            })));
        }
        self.0.push(Subscription { queue, waiting_bytes, is_behind: true, _task: task });
    }

    /// Queues a full resend for every sink that needs one and whose queue is empty.
    pub(super) fn resend_to_lagging(
        &mut self,
        store: &FeedStore,
        fleeting: impl Fn() -> Vec<EphemeralObject>,
    ) {
        for subscription in &mut self.0 {
            if !subscription.is_behind || subscription.queue.capacity() < QUEUED_BATCHES_MAX {
                continue;
            }
            match store.reader() {
                Ok(reader) => {
                    let all = SinkBatch::All { reader: Box::new(reader), fleeting: fleeting() };
                    subscription.is_behind = subscription.queue.try_send(all).is_err();
                }
                Err(error) => {
                    tracing::error!(%error, "failed to read the local feed copy for a sink; will retry")
                }
            }
        }
    }

    pub(super) fn send_changes(&mut self, changes: Vec<FeedObject>) {
        if changes.is_empty() {
            return;
        }
        let bytes = changes.iter().map(FeedObject::size_bytes).sum();
        let objects = Arc::new(changes);
        self.for_each_caught_up(|subscription| {
            let waiting = subscription.waiting_bytes.load(Ordering::Relaxed);
            if waiting > 0 && waiting + bytes > QUEUED_BYTES_MAX {
                subscription.is_behind = true;
                return true;
            }
            subscription.waiting_bytes.fetch_add(bytes, Ordering::Relaxed);
            let is_there = subscription.send(SinkBatch::Changes { objects: Arc::clone(&objects), bytes });
            if subscription.is_behind {
                subscription.waiting_bytes.fetch_sub(bytes, Ordering::Relaxed);
            }
            is_there
        });
    }

    pub(super) fn send_ephemeral(&mut self, objects: Vec<EphemeralObject>) {
        if !objects.is_empty() {
            let objects = Arc::new(objects);
            self.for_each_caught_up(|subscription| {
                subscription.send(SinkBatch::Fleeting(Arc::clone(&objects)))
            });
        }
    }

    /// Calls `tell` for each sink that is not behind, and removes the sinks for which it returns `false`.
    fn for_each_caught_up(&mut self, mut notify: impl FnMut(&mut Subscription) -> bool) {
        self.0.retain_mut(|subscription| subscription.is_behind || notify(subscription));
    }
}

impl Subscription {
    /// Queues a batch. Returns `false` if the sink's worker has exited.
    fn send(&mut self, news: SinkBatch) -> bool {
        match self.queue.try_send(news) {
            Ok(()) => true,
            Err(mpsc::error::TrySendError::Full(_news)) => {
                tracing::warn!("a feed sink has fallen behind; all objects will be resent to it");
                self.is_behind = true;
                true
            }
            Err(mpsc::error::TrySendError::Closed(_news)) => {
                tracing::error!("a feed sink has stopped and was unsubscribed");
                false
            }
        }
    }
}
