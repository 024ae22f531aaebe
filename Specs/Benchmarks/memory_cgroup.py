"""A memory limit as a container has it, which also bounds the page cache. Needs root."""
import os
import re
from pathlib import Path


class MemoryCgroup:
    """A command that begins with `launcher` runs in the cgroup."""

    def __init__(self, name, limit_bytes):
        # Version 2 gives no controller to the children of a cgroup that has processes, so there it is below the root.
        version_1 = re.search(r":memory:(.*)", Path("/proc/self/cgroup").read_text())
        parent = f"/sys/fs/cgroup/memory{version_1[1]}" if version_1 else "/sys/fs/cgroup"
        self._path = Path(parent, f"actor-etcd-{os.getpid()}-{name}")
        self._limit = ("memory.limit_in_bytes" if version_1 else "memory.max", str(limit_bytes))
        self._swap = self._path / ("memory.swappiness" if version_1 else "memory.swap.max")
        self.launcher = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self._path / "cgroup.procs")]

    def __enter__(self):
        self._path.mkdir()
        file, limit = self._limit
        (self._path / file).write_text(limit)
        if self._swap.exists():
            self._swap.write_text("0")
        return self

    def __exit__(self, *_):
        self._path.rmdir()

    def anonymous_bytes(self):
        return int(re.search(r"^(?:rss|anon) (\d+)", (self._path / "memory.stat").read_text(), re.MULTILINE)[1])
