//! Limits the time that a client takes for the request headers on a reused HTTP/1 connection.
//!
//! hyper's own timeout starts when the previous response ends, so it cannot tell a slow client from an idle one.
//! This one starts with the request's first bytes.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Sleep;

use crate::listener::idle_connections::TrackedConnection;

/// A stream whose reads fail once a request's headers are overdue.
pub(super) struct HeaderTimeout<I> {
    stream: I,
    connection: Arc<TrackedConnection>,
    timeout: Duration,
    /// The number of the request whose headers the last read belonged to.
    request: Option<u64>,
    /// Started only when a read has to wait, so headers that arrive at once cost no timer.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<I> HeaderTimeout<I> {
    pub(crate) const fn new(stream: I, connection: Arc<TrackedConnection>, timeout: Duration) -> Self {
        Self { stream, connection, timeout, request: None, timer: None }
    }
}

impl<I: AsyncRead + Unpin> AsyncRead for HeaderTimeout<I> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let awaited = this.connection.awaited_http1_request();
        let read = Pin::new(&mut this.stream).poll_read(context, buffer);
        if read.is_ready() && awaited != this.request {
            this.request = awaited;
            this.timer = None;
        } else if read.is_pending() && awaited.is_some() && awaited == this.request {
            let timer = this.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(this.timeout)));
            ready!(timer.as_mut().poll(context));
            return Poll::Ready(Err(io::Error::new(
                io::ErrorKind::TimedOut,
                "timed out reading the request headers",
            )));
        }
        read
    }
}

impl<I: AsyncWrite + Unpin> AsyncWrite for HeaderTimeout<I> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
