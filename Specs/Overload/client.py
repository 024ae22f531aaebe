"""A client of one member, with connections of its own, and the requests that it sends."""
import contextlib
import http.client
import socket

import grpc
from grpc_connection import field, first

TIMEOUT, PATIENCE = 30, 10
MAX_OPERATIONS = 128
MAX_VALUE_BYTES = 1_570_000
EVERYTHING = field(1, b"\0") + field(2, b"\0")
KEYS_ONLY = field(8, 1)
OPTIONS = [
    ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0),
    ("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]


class Refused(RuntimeError):
    """A call has failed, for whatever reason. A write may still have been applied."""


def prefix(text):
    return field(1, text) + field(2, text[:-1] + bytes([text[-1] + 1]))


def put(key, value, lease=0):
    return field(1, key) + field(2, value) + (field(3, lease) if lease else b"")


def txn(ranges=(), puts=(), deletes=(), compares=()):
    kinds = enumerate((ranges, puts, deletes), start=1)
    return b"".join([*(field(1, compare) for compare in compares),
                     *(field(2, field(kind, request)) for kind, requests in kinds for request in requests)])


def revision_of(response):
    return first(first(response, 1), 3)


@contextlib.contextmanager
def refusals():
    try:
        yield
    except grpc.RpcError as error:
        raise Refused(f"{error.code().name}: {error.details()}") from None
    except (OSError, ValueError, http.client.HTTPException) as error:  # A closed channel raises ValueError.
        raise Refused(type(error).__name__) from None


class Client:
    def __init__(self, port, is_slow=False, proxy_port=None):
        """A slow client's window does not grow, so that the member has to keep what it has not read."""
        self._port, self._sockets = port, set()
        self._channel = grpc.insecure_channel(
            f"127.0.0.1:{proxy_port or port}", [*OPTIONS, ("grpc.http2.bdp_probe", int(not is_slow))])

    def close(self):
        self._channel.close()
        for link in list(self._sockets):
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)

    def call(self, method, request=b"", timeout=TIMEOUT):
        with refusals():
            return self._channel.unary_unary(f"/etcdserverpb.{method}")(request, timeout=timeout)

    def call_all(self, method, requests, keep=None):
        """Has them all in flight at once."""
        with refusals():
            return [call.result() for call in [self.start(method, request, keep) for request in requests]]

    def start(self, method, request, keep=None):
        call = self._channel.unary_unary(f"/etcdserverpb.{method}", response_deserializer=keep)
        return call.future(request, timeout=TIMEOUT)

    def stream(self, method, *requests, before_reading=lambda: None, timeout=None):
        with refusals():
            call = self._channel.stream_stream(f"/etcdserverpb.{method}")(iter(requests), timeout=timeout)
            try:
                before_reading()
                yield from call
            finally:
                call.cancel()

    def http(self, method, path, body=None):
        """Yields the response in pieces."""
        with refusals(), contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, TIMEOUT)) as link:
            link.connect()
            self._sockets.add(own := link.sock)
            try:
                link.request(method, path, body, {"Content-Type": "application/x-www-form-urlencoded"})
                response = link.getresponse()
                if response.status >= 300:
                    raise Refused(f"HTTP {response.status}: {response.read(100).decode(errors='replace').strip()}")
                while piece := response.read(1 << 16):
                    yield piece
            finally:
                self._sockets.discard(own)

    def revision(self):
        return revision_of(self.call("Maintenance/Status"))


def drain(pieces):
    for _ in pieces:
        pass
