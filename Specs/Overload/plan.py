"""What a seed draws. The timing of threads and sockets is not reproduced."""
from random import Random

import calm
from client import MAX_VALUE_BYTES
from stores import SHAPES
from traffic import HeavyClient, PairedClient, SlowReader, kinds

MEMBERS = range(3)
SLOW_MEMBER, EMBEDDED_MEMBER, LOST_MEMBER = 0, 2, 2
PROXY = len(MEMBERS)
DATA_DISK, WAL_DISK, CPU = "data disk", "WAL disk", "CPU"
WINDOW_BYTES, TOMBSTONE_BYTES = 36 << 20, 24

# In MiB a second, or in millicores.
SPEEDS = {DATA_DISK: (2, 8), WAL_DISK: (8, 32), CPU: (200, 400)}

# Only these fill the gaps between the stages or replace a reader's view, so each seed has one of them.
WRITERS = ("large_puts", "full_txns", "pipelined_puts", "compared_puts", "new_keys", "ignored_values")


class Plan:
    def __init__(self, seed):
        self.seed, random = seed, Random(seed)
        self.store = random.choice(list(SHAPES))
        self.has_tight_quota = random.random() < 0.15
        self.cpus = random.choice((2, 2, 16))
        self.stage = random.choice(list(SPEEDS))
        self.speed = random.choice(SPEEDS[self.stage])
        self.slow = random.choice(("a follower", "the leader", "all"))
        self.slow_members = MEMBERS if self.slow == "all" else [SLOW_MEMBER]

        # Every later write waits for one that is being applied, so no server could hide a minute's work of all disks.
        self.has_no_fast_disk = self.stage == DATA_DISK and self.slow == "all"
        self.largest_write_bytes = 2 * self.speed << 20 if self.has_no_fast_disk else 1 << 30
        self.leader = SLOW_MEMBER if self.slow == "the leader" else 1
        self.light_member = random.choice(MEMBERS[1:])
        self.compaction_seconds = random.choice((1, 3, None))
        self.value_bytes = random.choice((100_000, 1_000_000, MAX_VALUE_BYTES))

        # A few kinds go deeper than all at once, because they do not slow each other down.
        drawn = [random.choice(WRITERS), *random.sample(kinds(HeavyClient), random.choice((0, 1, 2, 4)))]
        self.clients = {kind: random.choice((1, 4, 16)) for kind in drawn}
        if random.random() < 0.15:
            self.clients = dict.fromkeys(kinds(HeavyClient), 1) | self.clients
        self.readers = {
            kind: random.choice((8, 40)) for kind in random.sample(kinds(SlowReader), random.choice((0, 1, 1, 2, 3)))}
        self.reader_bytes = random.choice((0, 250_000))
        self.targets = random.choice((MEMBERS, [random.choice(MEMBERS)]))

        # What a reader holds costs nothing until writes replace it, and its copies add up only within one member.
        self.reader_member = random.choice(self.targets)
        if random.random() < 0.25:
            self.readers.setdefault("range_stream", 40)
        if self.readers and random.random() < 0.5:
            self.clients.setdefault("new_keys", 4)

        self.pairs = {
            kind: random.choice((1, 4)) for kind in random.sample(kinds(PairedClient), random.choice((0, 1, 2)))}
        self.has_proxy = random.random() < 0.25

        # The light client needs a quorum with space, and only copies of values outgrow their entries.
        self.has_full_disk = self.slow == "a follower" and random.random() < 0.4
        if self.has_full_disk:
            self.clients.setdefault("ignored_values", 1)

        # The slow follower is then needed for a quorum, and its WAL must take what its data disk cannot.
        has_fast_wals = self.stage == DATA_DISK and self.slow == "a follower" and not self.has_full_disk
        self.loses_member = has_fast_wals and random.random() < 0.6
        if self.loses_member:
            self.light_member = self.reader_member = self.leader
            self.targets = [self.leader]

        # Its code is compiled as it runs, which would take all of a throttled CPU.
        is_throttled = self.stage == CPU and EMBEDDED_MEMBER in self.slow_members
        self.application = {}
        if random.random() < 0.15 and not is_throttled and not self.loses_member:
            self.application = {"watchers": random.choice((2, 8, 64)), "callers": random.choice((0, 4, 32))}
            if random.random() < 0.5:
                self.clients.setdefault("deletes", 1)

            # Each watcher's loop copies every change on a thread of the application, so many make that member slow.
            if self.application["watchers"] > 2:
                self.light_member = 1

        # A disk is slow from the start, but a CPU only under the load.
        is_calm = self.stage == CPU and not (self.has_full_disk or self.has_tight_quota)
        self.before_load = [random.choice((calm.burst, calm.quiet_watchers))] if is_calm else []
        self.after_restart = [calm.large_delete] if random.random() < 0.1 else []

    def unavoidable_wait(self, store):
        """A delete is never refused, so slow data disks at all members must write its tombstones, behind a window."""
        deletes_store = "deletes" in self.clients or ("leases" in self.clients and store.shape.is_leased)
        if not (self.has_no_fast_disk and deletes_store):
            return 0
        return (WINDOW_BYTES + store.keys * (store.shape.key_bytes + TOMBSTONE_BYTES)) / (self.speed << 20)

    def __str__(self):
        def counted(clients):
            return ", ".join(f"{count} {kind}" for kind, count in clients.items()) or "none"

        unit = "millicores" if self.stage == CPU else "MiB/s"
        compaction = f"every {self.compaction_seconds} s" if self.compaction_seconds else "when full"
        return (f"store '{self.store}'{' with a tight quota' * self.has_tight_quota}, compacted {compaction}; "
                f"{self.cpus} CPUs; {self.stage} of {self.speed} {unit} at {self.slow}"
                f"{', whose data disk is full' * self.has_full_disk}; m{self.leader} leads; "
                f"at {' '.join(f'm{member}' for member in self.targets)}{' through a proxy' * self.has_proxy}: "
                f"{counted(self.clients | self.pairs)} "
                f"with {self.value_bytes} bytes; "
                f"readers of {self.reader_bytes} bytes/s at m{self.reader_member}: {counted(self.readers)}"
                + f"; m{LOST_MEMBER} is lost" * self.loses_member
                + f"; m{EMBEDDED_MEMBER} is embedded, with {counted(self.application)}" * bool(self.application)
                + "".join(f"; calm {check.__name__}" for check in self.before_load + self.after_restart))
