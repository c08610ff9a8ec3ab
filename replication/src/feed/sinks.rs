//! Delivery to sinks, each with its own queue and worker.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

use super::object::{FeedObject, FeedSink, FleetingObject};
use super::store::{FeedStore, Reader};
use super::wire::PIECE_BYTES;

/// The maximum number of batches queued for a sink.
const NEWS_MAX: usize = 256;
/// The maximum total size of the objects queued for a sink, in bytes.
const BYTES_MAX: usize = 32 << 20;

enum News {
    /// A point-in-time view of all objects.
    All {
        reader: Box<Reader>,
        fleeting: Vec<FleetingObject>,
    },
    Changes {
        objects: Arc<Vec<FeedObject>>,
        bytes: usize,
    },
    Fleeting(Arc<Vec<FleetingObject>>),
}

struct Worker {
    sink: Arc<dyn FeedSink>,
    waiting_bytes: Arc<AtomicUsize>,
}

impl Worker {
    fn take(&self, news: News) {
        match news {
            News::All { reader, fleeting } => {
                if let Err(error) = reader.all(PIECE_BYTES, |objects| self.sink.take(objects)) {
                    tracing::error!(%error, "failed to read the local feed copy; a sink did not receive all objects");
                }
                if !fleeting.is_empty() {
                    self.sink.take_fleeting(&fleeting);
                }
            }
            News::Changes { objects, bytes } => {
                self.sink.take(&objects);
                self.waiting_bytes.fetch_sub(bytes, Ordering::Relaxed);
            }
            News::Fleeting(objects) => self.sink.take_fleeting(&objects),
        }
    }
}

struct Subscription {
    queue: mpsc::Sender<News>,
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
        let (queue, mut news) = mpsc::channel(NEWS_MAX);
        let waiting_bytes = Arc::<AtomicUsize>::default();
        let worker = Worker { sink, waiting_bytes: Arc::clone(&waiting_bytes) };
        let mut task = None;
        if store.has_thread() {
            let started = thread::Builder::new().name("marquee-sink".to_owned()).spawn(move || {
                while let Some(news) = news.blocking_recv() {
                    worker.take(news);
                }
            });
            if let Err(error) = started {
                tracing::error!(%error, "failed to start the thread of a feed sink; the sink will receive no objects");
                return;
            }
        } else {
            task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                while let Some(news) = news.recv().await {
                    worker.take(news);
                }
            })));
        }
        self.0.push(Subscription { queue, waiting_bytes, is_behind: true, _task: task });
    }

    /// Queues a full resend for every sink that needs one and whose queue is empty.
    pub(super) fn catch_up(&mut self, store: &FeedStore, fleeting: impl Fn() -> Vec<FleetingObject>) {
        for subscription in &mut self.0 {
            if !subscription.is_behind || subscription.queue.capacity() < NEWS_MAX {
                continue;
            }
            match store.reader() {
                Ok(reader) => {
                    let all = News::All { reader: Box::new(reader), fleeting: fleeting() };
                    subscription.is_behind = subscription.queue.try_send(all).is_err();
                }
                Err(error) => {
                    tracing::error!(%error, "failed to read the local feed copy for a sink; will retry")
                }
            }
        }
    }

    pub(super) fn tell(&mut self, changes: Vec<FeedObject>) {
        if changes.is_empty() {
            return;
        }
        let bytes = changes.iter().map(FeedObject::bytes).sum();
        let objects = Arc::new(changes);
        self.each(|subscription| {
            let waiting = subscription.waiting_bytes.load(Ordering::Relaxed);
            if waiting > 0 && waiting + bytes > BYTES_MAX {
                subscription.is_behind = true;
                return true;
            }
            subscription.waiting_bytes.fetch_add(bytes, Ordering::Relaxed);
            let is_there = subscription.send(News::Changes { objects: Arc::clone(&objects), bytes });
            if subscription.is_behind {
                subscription.waiting_bytes.fetch_sub(bytes, Ordering::Relaxed);
            }
            is_there
        });
    }

    pub(super) fn tell_fleeting(&mut self, objects: Vec<FleetingObject>) {
        if !objects.is_empty() {
            let objects = Arc::new(objects);
            self.each(|subscription| subscription.send(News::Fleeting(Arc::clone(&objects))));
        }
    }

    /// Calls `tell` for each sink that is not behind, and removes the sinks for which it returns `false`.
    fn each(&mut self, mut tell: impl FnMut(&mut Subscription) -> bool) {
        self.0.retain_mut(|subscription| subscription.is_behind || tell(subscription));
    }
}

impl Subscription {
    /// Queues a batch. Returns `false` if the sink's worker has exited.
    fn send(&mut self, news: News) -> bool {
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
