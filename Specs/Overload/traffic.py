"""What heavy clients and slow readers do. Each of their methods is a kind of traffic that a seed can draw."""
import base64
import collections
import contextlib
import itertools
import json
import os

from client import EVERYTHING, KEYS_ONLY, MAX_OPERATIONS, MAX_VALUE_BYTES, drain, prefix, put, revision_of, txn
from grpc_connection import field, fields, first
from stores import LEASES, TTL, big_key

NOISE = os.urandom(MAX_VALUE_BYTES)
KEPT = b"kept/"
JSON_RANGE = json.dumps({"key": "AA==", "range_end": "AA=="})
V2_LIST = "/v2/keys/?recursive=true&sorted=true"


def kinds(traffic):
    return [name for name in vars(traffic) if not name.startswith("_")]


class Traffic:
    def __init__(self, load, client, random):
        self._load, self._client, self._random = load, client, random
        self._shape, self._value = load.store.shape, NOISE[:load.plan.value_bytes]
        self._added = collections.deque()

    def _keys(self, count):
        """A range of that many of the store's small keys."""
        start = self._random.randrange(max(1, self._load.store.keys - count))
        return field(1, self._shape.key(start)) + field(2, self._shape.key(start + count))

    def _some_keys(self):
        return self._keys(self._load.store.keys // self._random.choice((1, 2, 10, 100)))

    def _some_range(self):
        return self._random.choice((EVERYTHING, prefix(b"big/"), self._some_keys()))

    def _order(self):
        return field(5, self._random.randint(1, 2)) + field(6, self._random.randrange(5))

    def _maybe(self, *options):
        return b"".join(option for option in options if self._random.random() < 0.3)

    def _old_revision(self):
        oldest = self._load.compacted + 1
        return self._random.randint(oldest, max(oldest, self._load.store.revision))

    def _watch(self):
        watchers = [field(1, EVERYTHING + field(6, 1) + self._maybe(field(3, self._old_revision()), field(8, 1)))
                    for _ in range(self._random.choice((1, 1, 20)))]
        return self._client.stream("Watch/Watch", *watchers)

    def _kept_key(self):
        """Nothing deletes these keys, so each must end at its last acknowledged revision or a later one."""
        return KEPT + b"%d" % self._random.randrange(1000)

    def _write(self, method, request, *keys):
        self._load.acknowledge(keys, revision_of(self._client.call(method, request)))


class HeavyClient(Traffic):
    """Calls one of these methods again and again."""

    def large_puts(self):
        key = self._kept_key()
        self._write("KV/Put", put(key, self._value) + self._maybe(field(4, 1)), key)

    def full_txns(self):
        keys = {self._kept_key() for _ in range(MAX_OPERATIONS)}
        value = self._value[:len(self._value) // MAX_OPERATIONS - 30]
        self._write("KV/Txn", txn(puts=[put(key, value) for key in keys]), *keys)

    def pipelined_puts(self):
        keys, value = [self._kept_key() for _ in range(200)], self._value[:len(self._value) // 100]
        for key, response in zip(keys, self._client.call_all("KV/Put", [put(key, value) for key in keys])):
            self._load.acknowledge([key], revision_of(response))

    def compared_puts(self):
        """Comparing the values of a range makes applying slower than storing."""
        (_, start), (_, end) = fields(self._keys(64_000))
        differs = field(1, 3) + field(2, 3) + field(3, start) + field(7, b"other") + field(64, end)
        key = self._kept_key()
        response = self._client.call("KV/Txn", txn(compares=[differs], puts=[put(key, self._value)]))
        if first(response, 2):
            self._load.acknowledge([key], revision_of(response))

    def new_keys(self):
        """They are spread over the index, so that a reader's view shares little with the next one."""
        if len(self._added) * self._shape.key_bytes > 15_000:
            keys = [field(1, self._shape.key(*key)) for key in self._added.popleft()]
            self._client.call("KV/Txn", txn(deletes=keys))
        suffix = b"-%d" % self._random.getrandbits(32)
        added = [(number, suffix) for number in self._random.sample(range(self._load.store.keys), MAX_OPERATIONS)]
        self._added.append(added)
        self._client.call("KV/Txn", txn(puts=[self._shape.small_put(*key) for key in added]))

    def ignored_values(self):
        """A small request that writes each of its keys' large values again."""
        options = field(5, 1) + self._maybe(field(4, 1))
        most = max(1, self._load.plan.largest_write_bytes // self._shape.big_value_bytes)
        numbers = range(min(most, self._random.choice((1, 16, MAX_OPERATIONS))))
        self._client.call("KV/Txn", txn(puts=[field(1, big_key(number)) + options for number in numbers]))

    def deletes(self):
        request = self._random.choice((prefix(b"big/"), *[self._some_keys()] * 9)) + field(3, 1)
        self._client.call(*self._random.choice((("KV/DeleteRange", request), ("KV/Txn", txn(deletes=[request])))))

    def leases(self):
        granted = self._client.call_all("Lease/LeaseGrant", [self._random.choice((TTL, field(1, 2)))] * 50)
        leases = [first(response, 2) for response in granted]
        self._client.call("KV/Txn", txn(puts=[put(b"leased/%d" % lease, b"", lease) for lease in leases]))
        drain(self._client.stream("Lease/LeaseKeepAlive", *(field(1, lease) for lease in leases)))
        revoked = self._random.choice(LEASES if self._random.random() < 0.05 else leases)
        self._client.call("Lease/LeaseRevoke", field(1, revoked))

    def lease_lists(self):
        self._client.call("Lease/LeaseTimeToLive", field(1, self._random.choice(LEASES)) + field(2, 1))
        self._client.call("Lease/LeaseLeases")

    def ranges(self):
        options = self._maybe(field(3, 10_000), field(4, self._old_revision()), self._order(), field(7, 1), KEYS_ONLY)
        drain(self._client.stream(self._random.choice(("KV/Range", "KV/RangeStream")), self._some_range() + options))

    def sorted_keys(self):
        self._client.call("KV/Range", EVERYTHING + KEYS_ONLY + self._random.choice((self._order(), field(10, 2))))

    def txn_reads(self):
        options, count = self._maybe(KEYS_ONLY, self._order()), self._random.choice((1, 4, MAX_OPERATIONS - 1))
        ranges = [(self._some_range() if count <= 4 else self._keys(2000)) + options for _ in range(count)]
        puts = [put(b"reader", b"")] * self._random.randrange(2)
        self._client.call("KV/Txn", txn(ranges=ranges, puts=puts))

    def watches(self):
        for _ in zip(range(50), self._watch()):
            pass

    def hashes(self):
        self._client.call(self._random.choice(("Maintenance/Hash", "Maintenance/HashKV")))

    def snapshots(self):
        drain(self._client.stream("Maintenance/Snapshot", b""))

    def defragments(self):
        self._load.compact(self._client)
        self._client.call("Maintenance/Defragment")

    def json_puts(self):
        key = self._kept_key()
        body = json.dumps({"key": base64.b64encode(key).decode(), "value": base64.b64encode(self._value).decode()})
        response = json.loads(b"".join(self._client.http("POST", "/v3/kv/put", body)))
        self._load.acknowledge([key], int(response["header"]["revision"]))

    def json_ranges(self):
        drain(self._client.http("POST", "/v3/kv/range", JSON_RANGE))

    def v2_puts(self):
        path = f"/v2/keys/written/{self._random.randrange(3)}"
        drain(self._client.http("PUT", path, "value=" + "v" * len(self._value)))

    def v2_lists(self):
        drain(self._client.http("GET", V2_LIST))


class PairedClient(Traffic):
    """Like a heavy client, with two sizes that are each within their limit. Their product is what takes memory."""

    def _size(self, most):
        """The limit itself, or a size of any order of magnitude below it."""
        return self._random.choice((most, round(most ** self._random.random())))

    def _wide_range(self):
        return self._keys(self._size(self._load.store.keys))

    def calls_times_keys(self):
        request = self._wide_range() + self._maybe(KEYS_ONLY, self._order())
        self._client.call_all("KV/Range", [request] * self._size(200), keep=revision_of)

    def calls_times_values(self):
        request = field(1, big_key(0)) + field(2, big_key(self._size(MAX_OPERATIONS)))
        self._client.call_all("KV/Range", [request] * self._size(200), keep=revision_of)

    def puts_times_values(self):
        value = self._value[:self._size(len(self._value))]
        self._client.call_all("KV/Put", [put(b"paired", value) + field(4, 1)] * self._size(200), keep=revision_of)

    def watchers_times_puts(self):
        """The watchers of one stream either filter the puts out, or leave their events unread."""
        count, no_put = self._size(10_000), field(5, 0)
        create = field(1, prefix(b"watched/") + self._random.choice((no_put, b"")))
        puts = [put(b"watched/%d" % number, b"") for number in range(self._size(200))]
        with contextlib.closing(self._client.stream("Watch/Watch", *[create] * count)) as responses:
            drain(itertools.islice(responses, count))
            for _ in range(self._size(20)):
                self._client.call_all("KV/Put", puts, keep=revision_of)

    def operations_times_key_bytes(self):
        count = self._size(MAX_OPERATIONS)
        key_bytes = self._size(MAX_VALUE_BYTES // count - 30)
        keys = [(b"paired/%d" % number).ljust(key_bytes, b".") for number in range(count)]
        self._client.call("KV/Txn", txn(puts=[put(key, b"") for key in keys]))
        self._client.call("KV/Txn", txn(deletes=[field(1, key) + field(3, 1) for key in keys]))

    def transactions_times_ranges(self):
        """The operations of a nested transaction count together with those of its parent."""
        count = self._size(MAX_OPERATIONS - 1)
        inner = txn(ranges=[self._wide_range() + self._maybe(KEYS_ONLY)] * self._size(MAX_OPERATIONS - count))
        self._client.call("KV/Txn", field(2, field(4, inner)) * count)

    def listings_times_leased_keys(self):
        request = field(1, self._random.choice(LEASES)) + field(2, 1)
        self._client.call_all("Lease/LeaseTimeToLive", [request] * self._size(200), keep=revision_of)


class SlowReader(Traffic):
    """Calls one of these methods once. It reads at the plan's rate, which may be zero."""

    def _read(self, pieces):
        for piece in pieces:
            self._pause(len(piece))

    def _pause(self, received):
        rate = self._load.plan.reader_bytes
        self._load.has_ended.wait(received / rate if rate else None)

    def _stall(self, method, request):
        """The library reads a message either whole or not at all."""
        drain(self._client.stream(method, request, before_reading=self._load.has_ended.wait))

    def range_stream(self):
        self._read(self._client.stream("KV/RangeStream", prefix(b"key/") + self._maybe(KEYS_ONLY)))

    def range(self):
        self._stall("KV/Range", self._some_range() + self._maybe(self._order()))

    def keys(self):
        self._stall("KV/Range", EVERYTHING + KEYS_ONLY + self._maybe(self._order()))

    def txn(self):
        self._stall("KV/Txn", txn(ranges=[self._some_range() + self._maybe(KEYS_ONLY)]))

    def lease_list(self):
        self._stall("Lease/LeaseTimeToLive", field(1, self._random.choice(LEASES)) + field(2, 1))

    def watch(self):
        self._read(self._watch())

    def snapshot(self):
        self._read(self._client.stream("Maintenance/Snapshot", b""))

    def json_range(self):
        self._read(self._client.http("POST", "/v3/kv/range", JSON_RANGE))

    def v2_list(self):
        self._read(self._client.http("GET", V2_LIST))
