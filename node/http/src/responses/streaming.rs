//! Streamed responses, for output whose size grows with the data.
//!
//! A response consists of a header, rows and a footer. The header is sent immediately. Rows are read in
//! batches, and each batch is rendered on the blocking pool when the connection is ready for it. A slow
//! client therefore costs one buffered chunk and holds no thread or lock, and a disconnect stops the work.
//!
//! In-memory rows come from one snapshot. Rows from a leader are fetched page by page, each page from its own
//! snapshot. All validation happens before the header is sent. A later failure aborts the connection without
//! the protocol's end marker, so that a client cannot mistake a partial response for a complete one.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use bytes::Bytes;
use futures_util::stream::{self, Stream, StreamExt, TryStreamExt};
use marquee_services::problem::Problem;

/// The text before and after the rows.
#[derive(Debug, Default)]
pub struct HeaderFooter {
    /// Text before the rows.
    pub head: String,
    /// Text after the rows.
    pub foot: String,
}

impl HeaderFooter {
    /// Splits `text` at the placeholder `gap`. Without the placeholder, the rows follow the whole text.
    pub fn split_at_placeholder(gap: &str, text: &str) -> Self {
        let (head, foot) = text.split_once(gap).unwrap_or((text, ""));
        Self { head: head.to_owned(), foot: foot.to_owned() }
    }
}

/// Streams in-memory rows in batches of `at_a_time`.
pub fn stream_batches<R: Send + 'static>(
    rows: Vec<R>,
    at_a_time: usize,
) -> impl Stream<Item = Result<Vec<R>, Problem>> + Send + 'static {
    let mut rows = rows.into_iter();
    stream::iter(std::iter::from_fn(move || {
        let batch: Vec<R> = rows.by_ref().take(at_a_time).collect();
        (!batch.is_empty()).then_some(Ok(batch))
    }))
}

/// Builds a streamed body. `write` renders one batch of rows, and may read from storage.
pub fn streamed_body<R, W>(
    ends: HeaderFooter,
    batches: impl Stream<Item = Result<Vec<R>, Problem>> + Send + 'static,
    write: W,
) -> Body
where
    R: Send + 'static,
    W: Fn(Vec<R>) -> Result<String, Problem> + Send + Sync + 'static,
{
    let write = Arc::new(write);
    let rows = batches.and_then(move |batch| {
        let write = Arc::clone(&write);
        async move {
            let piece = tokio::task::spawn_blocking(move || write(batch)).await;
            piece.map_err(|panicked| Problem::internal(&panicked))?
        }
    });
    let end = |text: String| stream::iter([Ok(text)]);
    let pieces = end(ends.head).chain(rows).chain(end(ends.foot));
    // In HTTP/1.1, an empty chunk would mark the end of the body.
    let pieces = pieces.try_filter(|piece| std::future::ready(!piece.is_empty()));
    Body::from_stream(pieces.map(|piece| match piece {
        Ok(piece) => Ok(Bytes::from(piece)),
        Err(problem) => {
            tracing::warn!(code = problem.code(), "streamed response failed; aborting the connection");
            Err(io::Error::other("the response was aborted"))
        }
    }))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use marquee_services::problem::kinds;

    use super::*;

    fn render_numbers(batch: Vec<usize>) -> Result<String, Problem> {
        Ok(batch.into_iter().map(|number| format!("{number},")).collect())
    }

    fn chunks_as_str(pieces: &[Bytes]) -> Vec<&str> {
        pieces.iter().map(|piece| std::str::from_utf8(piece).unwrap()).collect()
    }

    #[tokio::test]
    async fn rows_are_sent_in_order_between_header_and_footer() {
        let ends = HeaderFooter::split_at_placeholder("GAP", "<ul>GAP</ul>");
        let body = streamed_body(ends, stream_batches((0..5).collect(), 2), render_numbers);
        let pieces: Vec<Bytes> = body.into_data_stream().try_collect().await.unwrap();
        assert_eq!(chunks_as_str(&pieces), ["<ul>", "0,1,", "2,3,", "4,", "</ul>"]);
        let none = streamed_body(
            HeaderFooter::split_at_placeholder("GAP", "<ul>"),
            stream_batches(Vec::new(), 2),
            render_numbers,
        );
        let pieces: Vec<Bytes> = none.into_data_stream().try_collect().await.unwrap();
        assert_eq!(chunks_as_str(&pieces), ["<ul>"]);
    }

    #[tokio::test]
    async fn rows_are_rendered_only_on_demand() {
        static WRITTEN: AtomicUsize = AtomicUsize::new(0);
        let write = |batch: Vec<usize>| {
            WRITTEN.fetch_add(batch.len(), Ordering::Relaxed);
            render_numbers(batch)
        };
        let body = streamed_body(
            HeaderFooter { head: "head".to_owned(), ..HeaderFooter::default() },
            stream_batches(vec![0; 900], 3),
            write,
        );
        let mut pieces = body.into_data_stream();
        assert_eq!(pieces.next().await.unwrap().unwrap(), "head");
        assert_eq!(WRITTEN.load(Ordering::Relaxed), 0, "the header does not wait for rows");
        pieces.next().await.unwrap().unwrap();
        assert_eq!(WRITTEN.load(Ordering::Relaxed), 3);
        drop(pieces);
        assert_eq!(WRITTEN.load(Ordering::Relaxed), 3, "nothing is rendered after the client disconnects");
    }

    #[tokio::test]
    async fn failure_aborts_the_body_before_the_footer() {
        let batches = stream::iter([Ok(vec![1]), Err(Problem::new(kinds::OVERLOADED)), Ok(vec![2])]);
        let body = streamed_body(HeaderFooter::split_at_placeholder("GAP", "aGAPb"), batches, render_numbers);
        let collected = axum::body::to_bytes(body, usize::MAX).await;
        assert!(collected.unwrap_err().to_string().contains("was aborted"));
    }
}
