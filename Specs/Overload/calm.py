"""What members without other load must do for clients whose sizes a seed draws. Under load they may refuse it."""
import contextlib
import itertools
import os

from client import PATIENCE, drain, prefix, put, refusals, revision_of
from grpc_connection import field, first

# More than may be pending. Its three copies nearly fill the share of the buffers that one address has.
BURST_BYTES = 10_000_000
BUSY_BYTES = 16_000_000


def burst(members, random):
    """All clients put at once. A single connection could not, because it has only a share of the buffers."""
    count = random.choice((10, 30))
    request = put(b"burst", os.urandom(BURST_BYTES // count))
    with contextlib.ExitStack() as stack, refusals():
        clients = [stack.enter_context(members.client(1)) for _ in range(count)]
        drain(client.revision() for client in clients)
        for call in [client.start("KV/Put", request) for client in clients]:
            call.result()


def quiet_watchers(members, random):
    """Their stream is not read while one other watcher gets much, and the store is compacted."""
    count, value = random.choice((1, 50, 1000)), os.urandom(random.choice((100_000, 1_000_000)))
    keys = [b"busy", *[b"quiet"] * count]
    with members.client(1) as client, members.client(1, is_slow=True) as paused, watch(paused, keys) as responses:
        for _ in range(BUSY_BYTES // len(value)):
            client.call("KV/Put", put(b"busy", value))
        client.call("KV/Compact", field(1, revision_of(client.call("KV/Put", put(b"other", b"")))))
        client.call("KV/Put", put(b"quiet", b""))
        for response in itertools.islice((each for each in responses if first(each, 2)), count):
            assert first(response, 11), "a quiet watcher was cancelled, although it had missed nothing"


def large_delete(members, random):
    """Some watchers never read it, and another one must get it all the same."""
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(members.client(1))
        deleted = client.call("KV/DeleteRange", prefix(b"key/"))
        request = field(1, prefix(b"key/") + field(3, revision_of(deleted)))
        for _ in range(random.choice((1, 8))):
            stalled = stack.enter_context(members.client(1, is_slow=True))
            next(stack.enter_context(contextlib.closing(stalled.stream("Watch/Watch", request))))
        if first(deleted, 2):
            _, events = itertools.islice(client.stream("Watch/Watch", request, timeout=PATIENCE), 2)
            assert first(events, 11), "a watcher has not got the delete"


@contextlib.contextmanager
def watch(client, keys):
    with contextlib.closing(client.stream("Watch/Watch", *(field(1, field(1, key)) for key in keys))) as responses:
        drain(itertools.islice(responses, len(keys)))
        yield responses
