//! Runs hyper on a stream that blocks, without an async runtime.

use std::cell::Cell;
use std::future::poll_fn;
use std::io::ErrorKind::{ConnectionAborted, ConnectionReset, UnexpectedEof};
use std::io::{self, ErrorKind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};

use hyper::body::{Body, Incoming};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::rt::ReadBufCursor;
use hyper::{Request, Response};

use crate::promise::block_on;
use crate::socket::{Stream, left};

/// The largest reply, to 1,000 checkouts with tokens, has about 1 MiB.
pub(crate) const MOST_REPLY_BYTES: usize = 16 << 20;

/// Returns the response, and whether the stream can carry another request. A reply that is too long
/// fails with `FileTooLarge`.
pub(crate) fn exchange(
    stream: &mut dyn Stream,
    request: Request<String>,
) -> io::Result<(Response<Vec<u8>>, bool)> {
    let (deadline, may_read) = (stream.socket().deadline, Cell::new(false));
    let (mut sender, connection) =
        block_on(handshake(Blocking { stream, may_read: &may_read })).map_err(plain)?;
    let woken = Arc::new(Woken::default());
    let waker = Waker::from(woken.clone());
    let context = &mut Context::from_waker(&waker);
    let mut connection = pin!(Some(connection));
    // Its errors reach the response, too.
    let mut advance = |context: &mut Context<'_>| {
        if connection.as_mut().as_pin_mut().is_some_and(|open| open.poll(context).is_ready()) {
            connection.set(None);
        }
    };
    let response = {
        let mut asking = pin!(ask(&mut sender, request));
        loop {
            if let Poll::Ready(response) = asking.as_mut().poll(context) {
                break response?;
            }
            left(deadline)?;
            advance(context);
            if !woken.0.swap(false, Relaxed) {
                may_read.set(true);
                advance(context);
                may_read.set(false);
            }
        }
    };
    advance(context);
    Ok((response, sender.is_ready()))
}

async fn ask(
    sender: &mut SendRequest<String>,
    request: Request<String>,
) -> io::Result<Response<Vec<u8>>> {
    let (head, mut rest): (_, Incoming) =
        sender.send_request(request).await.map_err(plain)?.into_parts();
    let mut body = Vec::new();
    while let Some(frame) = poll_fn(|context| Pin::new(&mut rest).poll_frame(context)).await {
        body.extend_from_slice(&frame.map_err(plain)?.into_data().unwrap_or_default());
        if body.len() > MOST_REPLY_BYTES {
            return Err(ErrorKind::FileTooLarge.into());
        }
    }
    Ok(Response::from_parts(head, body))
}

/// hyper's own text leaves out what the stream has said.
fn plain(error: hyper::Error) -> io::Error {
    match std::error::Error::source(&error).and_then(|cause| cause.downcast_ref::<io::Error>()) {
        Some(cause) => io::Error::new(cause.kind(), cause.to_string()),
        None => io::Error::other(error),
    }
}

#[derive(Default)]
struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Relaxed);
    }
}

struct Blocking<'a> {
    stream: &'a mut dyn Stream,
    /// hyper also reads before it has written, and after the response, when nothing would come. So
    /// it gets one read each time that nothing else can go on.
    may_read: &'a Cell<bool>,
}

impl hyper::rt::Read for Blocking<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        mut into: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.may_read.take() {
            return Poll::Pending;
        }
        let mut bytes = [0; 16 << 10];
        let room = into.remaining().min(bytes.len());
        let count = match self.stream.read(&mut bytes[..room]) {
            // Gateways end a reply without a length that way. hyper notices if any other is cut.
            Err(e) if matches!(e.kind(), UnexpectedEof | ConnectionReset | ConnectionAborted) => 0,
            count => count?,
        };
        into.put_slice(&bytes[..count]);
        Poll::Ready(Ok(()))
    }
}

impl hyper::rt::Write for Blocking<'_> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(self.stream.write(bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.stream.flush())
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::time::{Duration, Instant};

    use super::*;
    use crate::socket::Socket;

    /// Gives a reply in pieces, and then an error.
    struct Scripted(Socket, std::slice::Chunks<'static, u8>, ErrorKind);

    impl Stream for Scripted {
        fn socket(&mut self) -> &mut Socket {
            &mut self.0
        }
    }

    impl io::Read for Scripted {
        fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
            self.1.next().ok_or(self.2)?.read(into)
        }
    }

    impl io::Write for Scripted {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_reply_is_read_to_its_end_and_no_further() {
        use ErrorKind::TimedOut;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let peer = listener.local_addr().unwrap();
        // The last column says whether the connection stays open, if the exchange succeeds.
        for (reply, then, open) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", TimedOut, Some(true)),
            (
                "HTTP/1.1 103 \r\n\r\nHTTP/1.1 200 \r\nContent-Length: 2\r\n\r\nok",
                TimedOut,
                Some(true),
            ),
            (
                "HTTP/1.1 200 \r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
                TimedOut,
                Some(true),
            ),
            (
                "HTTP/1.1 200 \r\nConnection: close\r\nContent-Length: 2\r\n\r\nok",
                TimedOut,
                Some(false),
            ),
            ("HTTP/1.0 403 \r\n\r\nok", UnexpectedEof, Some(false)),
            ("HTTP/1.0 403 \r\n\r\nok", ConnectionReset, Some(false)),
            ("HTTP/1.0 403 \r\n\r\nok", TimedOut, None),
            ("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok", ConnectionReset, None),
            ("", ConnectionReset, None),
        ] {
            for size in [1, 7, 1000] {
                let socket = Socket::connect(peer, Instant::now() + Duration::from_secs(60));
                let mut stream = Scripted(socket.unwrap(), reply.as_bytes().chunks(size), then);
                let got = exchange(&mut stream, Request::new(String::new())).ok();
                let got = got.map(|(response, open)| (response.into_body(), open));
                assert_eq!(got, open.map(|open| (b"ok".to_vec(), open)), "{reply:?} by {size}");
            }
        }
    }
}
