"""Just enough gRPC for thousands of connections from one thread: small messages, and one call at a time on each."""
import asyncio
import struct

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY = 0, 1, 3, 4, 6, 7
END_STREAM = ACK = 1
END_HEADERS = 4
MESSAGE_PREFIX = struct.Struct(">xI")


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)


def with_length(content):
    """Below 127 bytes, HPACK and protobuf encode a length alike."""
    return bytes([len(content)]) + content


def field(number, value):
    """A protobuf field with a number below 128, or with few bytes."""
    return bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2]) + with_length(value)


def client_context(cluster):
    context = cluster.tls_context()
    context.set_alpn_protocols(["h2"])
    context.set_ecdh_curve("X25519")  # What most clients offer. A machine's OpenSSL may prefer a much slower curve.
    return context


class GrpcConnection:
    """It sends no window updates, so it receives 64 KB at most. Failures are OSError or EOFError."""

    def __init__(self, reader, writer):
        self._reader, self._writer, self._stream = reader, writer, -1
        writer.write(HTTP2_PREFACE)

    @classmethod
    async def open(cls, port, context):
        return cls(*await asyncio.open_connection("127.0.0.1", port, ssl=context))

    def close(self):
        self._writer.transport.abort()

    def call(self, method, request, is_unary):
        self._stream += 2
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
            if kind == DATA and stream == self._stream:
                received += payload
            elif kind in (SETTINGS, PING) and not flags & ACK:
                self._writer.write(frame(kind, ACK, 0, payload if kind == PING else b""))
