"""Just enough gRPC for thousands of connections from one thread: requests below 16 KB, and one call at a time on each."""
import asyncio
import struct

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
HALF_WINDOW = 32 * 1024
MESSAGE_PREFIX = struct.Struct(">xI")


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def with_length(content):
    """In protobuf's encoding, which below 127 bytes is also HPACK's."""
    return varint(len(content)) + content


def field(number, value):
    """A protobuf field with a number that is not negative, or with bytes."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + with_length(value)


def fields(message):
    """Yields the number and value of each field of a protobuf message that has only such fields."""
    at = 0

    def read_varint():
        nonlocal at
        value = shift = 0
        while True:
            byte, at = message[at], at + 1
            value, shift = value | (byte & 127) << shift, shift + 7
            if byte < 128:
                return value

    while at < len(message):
        tag, value = read_varint(), read_varint()
        if tag & 7 == 2:
            value, at = message[at:at + value], at + value
        yield tag >> 3, value


def first(message, number, default=0):
    return next((value for found, value in fields(message) if found == number), default)


def client_context(cluster):
    context = cluster.tls_context()
    context.set_alpn_protocols(["h2"])
    context.set_ecdh_curve("X25519")  # What most clients offer. A machine's OpenSSL may prefer a much slower curve.
    return context


class GrpcConnection:
    """Failures are OSError or EOFError."""

    def __init__(self, reader, writer):
        self._reader, self._writer, self._stream = reader, writer, -1
        self._unread, self._uncredited = b"", 0
        writer.write(HTTP2_PREFACE)

    @classmethod
    async def open(cls, port, context):
        return cls(*await asyncio.open_connection("127.0.0.1", port, ssl=context))

    def close(self):
        self._writer.transport.abort()

    def call(self, method, request, is_unary):
        self._stream, self._unread = self._stream + 2, b""
        headers = {":method": "POST", ":scheme": "https", ":path": f"/etcdserverpb.{method}",
                   ":authority": "127.0.0.1", "content-type": "application/grpc", "te": "trailers"}
        block = b"".join(b"\0" + with_length(name.encode()) + with_length(headers[name].encode()) for name in headers)
        message = MESSAGE_PREFIX.pack(len(request)) + request
        self._writer.write(frame(HEADERS, END_HEADERS, self._stream, block)
                           + frame(DATA, END_STREAM if is_unary else 0, self._stream, message))

    async def receive(self, expected=b""):
        """Waits for data of the latest call that contains these bytes."""
        received = b""
        while not received or expected not in received:
            length, kind, flags, stream = struct.unpack(">3sBBI", await self._reader.readexactly(9))
            payload = await self._reader.readexactly(int.from_bytes(length, "big"))
            ends_call = stream == self._stream and (kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM))
            if ends_call or kind == GOAWAY:
                raise ConnectionError(f"the server ended the call: {payload}")
            if kind == DATA:
                received += payload if stream == self._stream else b""
                self._credit(len(payload))
            elif kind in (SETTINGS, PING) and not flags & ACK:
                self._writer.write(frame(kind, ACK, 0, payload if kind == PING else b""))
        return received

    async def message(self):
        """The next message of the latest call."""
        while (end := self._end_of_message()) is None:
            self._unread += await self.receive()
        message, self._unread = self._unread[MESSAGE_PREFIX.size:end], self._unread[end:]
        return message

    def _end_of_message(self):
        if len(self._unread) < MESSAGE_PREFIX.size:
            return None
        end = MESSAGE_PREFIX.size + MESSAGE_PREFIX.unpack_from(self._unread)[0]
        return end if end <= len(self._unread) else None

    def _credit(self, received):
        self._uncredited += received
        if self._uncredited >= HALF_WINDOW:
            increment, self._uncredited = self._uncredited.to_bytes(4, "big"), 0
            self._writer.write(b"".join(frame(WINDOW_UPDATE, 0, stream, increment) for stream in (0, self._stream)))
