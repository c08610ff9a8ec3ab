//! Framing on a QUIC stream: a four-byte big-endian length, followed by the payload.
//!
//! The declared length is not trusted or allocated up front. A frame's buffer grows as its bytes arrive, and
//! the total size of all partially received frames is limited.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use quinn::{ReadError, RecvStream, SendStream, WriteError};

use super::connection::StreamHalfGuard;
use super::rejection::{QuicCounters, RejectionReason, code};
use crate::identity::NodeId;
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::duplex::{FrameReceiver, FrameSender};
use crate::transport::error::TransportError;
use crate::transport::kind::TrafficKind;

/// The first byte of every stream, followed by its kind.
pub(super) const PROTOCOL_VERSION: u8 = 1;
const LENGTH_PREFIX_BYTES: usize = 4;
/// Frames up to this size are copied into one buffer with their length, so that the stream queues one chunk
/// instead of two.
const SMALL_FRAME_BYTES_MAX: usize = 2 << 10;
/// The minimum growth step of a frame's buffer. The first step does not count toward the memory budget.
const BUFFER_GROWTH_BYTES: usize = 64 << 10;
/// The number of chunks read from a stream at once.
const CHUNKS_PER_READ: usize = 16;

/// The remaining memory budget for partially received frames, in bytes.
#[derive(Debug)]
pub(super) struct ReassemblyBudget(AtomicUsize);

impl ReassemblyBudget {
    pub(super) fn new(bytes_max: usize) -> Arc<Self> {
        Arc::new(Self(AtomicUsize::new(bytes_max)))
    }
}

/// One frame's reservation from an [`ReassemblyBudget`] budget.
struct BudgetReservation {
    assembly: Arc<ReassemblyBudget>,
    bytes: usize,
}

impl BudgetReservation {
    #[must_use]
    fn grow(&mut self, bytes: usize) -> bool {
        let left = |left: usize| left.checked_sub(bytes);
        let is_there = self.assembly.0.fetch_update(Ordering::AcqRel, Ordering::Acquire, left).is_ok();
        if is_there {
            self.bytes += bytes;
        }
        is_there
    }

    fn release(&mut self) {
        let bytes = std::mem::take(&mut self.bytes);
        if bytes > 0 {
            self.assembly.0.fetch_add(bytes, Ordering::AcqRel);
        }
    }
}

impl Drop for BudgetReservation {
    fn drop(&mut self) {
        self.release();
    }
}

/// Sends frames.
pub(super) struct QuicSender {
    stream: SendStream,
    half: StreamHalfGuard,
    state: SendState,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SendState {
    Whole,
    /// A frame is partially written. If that send was cancelled, nothing more may be sent.
    Amid,
    Finished,
}

impl QuicSender {
    pub(super) fn new(stream: SendStream, half: StreamHalfGuard, kind: TrafficKind) -> Self {
        // This only fails if the stream has ended, which the first write will report.
        let _ = stream.set_priority(kind.priority());
        Self { stream, half, state: SendState::Whole }
    }

    /// Writes the stream header: version and kind.
    pub(super) async fn write_header(&mut self, kind: TrafficKind) -> Result<(), TransportError> {
        self.state = SendState::Amid;
        let written = self.stream.write_all(&[PROTOCOL_VERSION, kind.number()]).await;
        written.map_err(|error| self.map_write_error(&error))?;
        self.state = SendState::Whole;
        Ok(())
    }

    async fn write(&mut self, frame: Bytes) -> Result<(), TransportError> {
        check_length(&frame)?;
        if self.state != SendState::Whole {
            return Err(
                self.broken_error("the stream is finished, or an earlier send was cancelled mid-frame")
            );
        }
        self.state = SendState::Amid;
        // The length check above ensures that this fits in a `u32`.
        let length = frame.len() as u32;
        let written = if frame.len() <= SMALL_FRAME_BYTES_MAX {
            let mut whole = BytesMut::with_capacity(LENGTH_PREFIX_BYTES + frame.len());
            whole.put_u32(length);
            whole.put_slice(&frame);
            self.stream.write_chunk(whole.freeze()).await
        } else {
            let length = Bytes::copy_from_slice(&length.to_be_bytes());
            self.stream.write_all_chunks(&mut [length, frame]).await
        };
        written.map_err(|error| self.map_write_error(&error))?;
        self.state = SendState::Whole;
        Ok(())
    }

    fn map_write_error(&self, error: &WriteError) -> TransportError {
        let reason = match error {
            WriteError::Stopped(code) => describe_stop_code(*code),
            WriteError::ConnectionLost(error) => error.to_string(),
            WriteError::ClosedStream | WriteError::ZeroRttRejected => error.to_string(),
        };
        TransportError::Broken { peer: self.half.connection().peer, reason }
    }

    fn broken_error(&self, reason: &str) -> TransportError {
        TransportError::Broken { peer: self.half.connection().peer, reason: reason.to_owned() }
    }
}

impl FrameSender for QuicSender {
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>> {
        self.write(frame).boxed()
    }

    fn finish(&mut self) -> Result<(), TransportError> {
        match self.state {
            SendState::Finished => return Ok(()),
            SendState::Amid => return Err(self.broken_error("an earlier send was cancelled mid-frame")),
            SendState::Whole => {}
        }
        self.stream.finish().map_err(|_closed| self.broken_error("the peer has closed the stream"))?;
        self.state = SendState::Finished;
        Ok(())
    }
}

impl Drop for QuicSender {
    fn drop(&mut self) {
        if self.state != SendState::Finished {
            // Reset explicitly, because quinn would finish the stream on drop. This fails if it has already
            // ended.
            let _ = self.stream.reset(code::STREAM_DROPPED);
        }
    }
}

pub(super) fn check_length(frame: &Bytes) -> Result<(), TransportError> {
    let bytes = frame.len();
    if bytes <= FRAME_BYTES_MAX {
        Ok(())
    } else {
        Err(TransportError::TooLarge { bytes, bytes_max: FRAME_BYTES_MAX })
    }
}

/// Receives frames. Cancel-safe: the next call resumes a partially received frame.
pub(super) struct QuicReceiver {
    stream: RecvStream,
    half: StreamHalfGuard,
    counters: Arc<QuicCounters>,
    frame_bytes_max: usize,
    /// Chunks read from the stream. Those in `next..end` are not consumed yet.
    pieces: [Bytes; CHUNKS_PER_READ],
    next: usize,
    end: usize,
    share: BudgetReservation,
    state: ReceiveState,
}

enum ReceiveState {
    Length { bytes: [u8; LENGTH_PREFIX_BYTES], count: usize },
    Body { frame: BytesMut, missing: usize },
    Ended,
}

impl ReceiveState {
    const FRAME_START: Self = Self::Length { bytes: [0; LENGTH_PREFIX_BYTES], count: 0 };
}

impl QuicReceiver {
    pub(super) fn new(
        stream: RecvStream,
        half: StreamHalfGuard,
        counters: &Arc<QuicCounters>,
        assembly: &Arc<ReassemblyBudget>,
        frame_bytes_max: usize,
    ) -> Self {
        Self {
            stream,
            half,
            counters: Arc::clone(counters),
            frame_bytes_max,
            pieces: [const { Bytes::new() }; CHUNKS_PER_READ],
            next: 0,
            end: 0,
            share: BudgetReservation { assembly: Arc::clone(assembly), bytes: 0 },
            state: ReceiveState::FRAME_START,
        }
    }

    fn peer(&self) -> NodeId {
        self.half.connection().peer
    }

    /// Reads the stream header: version and kind. Returns `None` if the stream ends first.
    pub(super) async fn read_header(&mut self) -> Result<Option<(u8, u8)>, TransportError> {
        let mut said = [0; 2];
        for byte in &mut said {
            if !self.fill_buffer().await? {
                return Ok(None);
            }
            *byte = self.pieces[self.next].get_u8();
        }
        Ok(Some(said.into()))
    }

    /// Rejects the rest of the stream.
    pub(super) fn reject_stream(&mut self, refusal: RejectionReason) -> TransportError {
        let peer = self.peer();
        self.counters.count_rejection(refusal);
        tracing::debug!(%peer, refusal = refusal.name(), "rejected a stream");
        self.state = ReceiveState::Ended;
        // This fails if the stream has already ended.
        let _ = self.stream.stop(refusal.quic_error_code());
        TransportError::Broken { peer, reason: refusal.name().to_owned() }
    }

    async fn read(&mut self) -> Result<Option<Bytes>, TransportError> {
        loop {
            match &mut self.state {
                ReceiveState::Length { bytes, count } if *count == LENGTH_PREFIX_BYTES => {
                    let length = u32::from_be_bytes(*bytes) as usize;
                    if length > self.frame_bytes_max {
                        return Err(self.reject_stream(RejectionReason::FrameLength));
                    }
                    if let Some(frame) = self.take_buffered_frame(length) {
                        self.state = ReceiveState::FRAME_START;
                        return Ok(Some(frame));
                    }
                    let frame = BytesMut::with_capacity(length.min(BUFFER_GROWTH_BYTES));
                    self.state = ReceiveState::Body { frame, missing: length };
                }
                ReceiveState::Body { frame, missing: 0 } => {
                    let frame = std::mem::take(frame).freeze();
                    self.share.release();
                    self.state = ReceiveState::FRAME_START;
                    return Ok(Some(frame));
                }
                ReceiveState::Ended => return Ok(None),
                ReceiveState::Length { .. } | ReceiveState::Body { .. } => {
                    if !self.fill_buffer().await? {
                        return self.handle_eof();
                    }
                    self.consume_chunk()?;
                }
            }
        }
    }

    /// Returns the frame if it lies entirely within the current chunk.
    fn take_buffered_frame(&mut self, length: usize) -> Option<Bytes> {
        if length == 0 {
            return Some(Bytes::new());
        }
        let piece = self.pieces[self.next..self.end].first_mut().filter(|piece| piece.len() >= length)?;
        // Copy small frames, because a slice would keep the whole packet in memory.
        let is_most = length > piece.len() / 2;
        Some(if is_most { piece.split_to(length) } else { piece.copy_to_bytes_anew(length) })
    }

    fn consume_chunk(&mut self) -> Result<(), TransportError> {
        let piece = &mut self.pieces[self.next];
        match &mut self.state {
            ReceiveState::Length { bytes, count } => {
                let taken = piece.len().min(LENGTH_PREFIX_BYTES - *count);
                piece.copy_to_slice(&mut bytes[*count..*count + taken]);
                *count += taken;
            }
            ReceiveState::Body { frame, missing } => {
                let taken = piece.len().min(*missing);
                if frame.capacity() - frame.len() < taken {
                    let step = frame.len().max(BUFFER_GROWTH_BYTES).min(*missing);
                    if !self.share.grow(step) {
                        return Err(self.reject_stream(RejectionReason::FrameMemory));
                    }
                    frame.reserve(step);
                }
                frame.put_slice(&piece.split_to(taken));
                *missing -= taken;
            }
            ReceiveState::Ended => {}
        }
        Ok(())
    }

    /// Ensures that a nonempty chunk is available. Returns `false` at the end of the stream.
    async fn fill_buffer(&mut self) -> Result<bool, TransportError> {
        loop {
            while self.next < self.end {
                if !self.pieces[self.next].is_empty() {
                    return Ok(true);
                }
                self.next += 1;
            }
            let read = self.stream.read_chunks(&mut self.pieces).await;
            match read.map_err(|error| self.map_read_error(&error))? {
                Some(count) => {
                    self.half.connection().mark_data_received();
                    self.next = 0;
                    self.end = count;
                }
                None => return Ok(false),
            }
        }
    }

    fn handle_eof(&mut self) -> Result<Option<Bytes>, TransportError> {
        match std::mem::replace(&mut self.state, ReceiveState::Ended) {
            ReceiveState::Length { count: 0, .. } | ReceiveState::Ended => Ok(None),
            ReceiveState::Length { .. } | ReceiveState::Body { .. } => {
                let reason = "the stream ended in the middle of a frame".to_owned();
                Err(TransportError::Broken { peer: self.peer(), reason })
            }
        }
    }

    fn map_read_error(&self, error: &ReadError) -> TransportError {
        let reason = match error {
            ReadError::Reset(code) => describe_stop_code(*code),
            ReadError::ConnectionLost(error) => error.to_string(),
            ReadError::ClosedStream | ReadError::IllegalOrderedRead | ReadError::ZeroRttRejected => {
                error.to_string()
            }
        };
        TransportError::Broken { peer: self.peer(), reason }
    }
}

impl FrameReceiver for QuicReceiver {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        self.read().boxed()
    }
}

impl Drop for QuicReceiver {
    fn drop(&mut self) {
        // Callers rarely read the end of the stream after their last frame, although it usually arrived with
        // that frame. Consuming it here avoids sending the peer a stop request.
        let is_done = self.next >= self.end && matches!(self.state, ReceiveState::Length { count: 0, .. });
        if is_done {
            let _ = self.stream.read_chunk(1, true).now_or_never();
        }
    }
}

fn describe_stop_code(code: quinn::VarInt) -> String {
    let refusal = RejectionReason::ALL.into_iter().find(|refusal| refusal.quic_error_code() == code);
    match refusal {
        Some(refusal) => format!("the peer rejected the stream: {}", refusal.name()),
        None => "the peer dropped the stream".to_owned(),
    }
}

trait BytesCopyExt {
    fn copy_to_bytes_anew(&mut self, length: usize) -> Bytes;
}

impl BytesCopyExt for Bytes {
    fn copy_to_bytes_anew(&mut self, length: usize) -> Bytes {
        let copied = Self::copy_from_slice(&self[..length]);
        self.advance(length);
        copied
    }
}
