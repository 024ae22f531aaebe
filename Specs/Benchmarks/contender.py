"""What a case of vs-etcd.py gets: the server to measure, the load client and the scale."""
import contextlib
import re

from local_cluster import LocalCluster
from network import relayed


class Contender:
    def __init__(self, server, options):
        self.server, self.options = server, options

    def scaled(self, count):
        return max(1, round(count * self.options.scale))

    @contextlib.contextmanager
    def cluster(self, members=None, flags=(), client_tls=True, link=None):
        """A new cluster that serves, or with 0 members one that the case starts itself."""
        members = self.options.members if members is None else members
        flags = [f"--quota-backend-bytes={1 << 36}", "--log-level=error", *flags]
        cluster = LocalCluster(self.server, self.options.ours, flags, client_tls)
        with relayed(cluster, link) if link else contextlib.nullcontext(), cluster:
            for member in range(members):
                cluster.start(member, size=members)
            if members:
                cluster.await_ready()
            yield cluster

    def load(self, cluster, arguments, members=None):
        """Runs arguments that both clients accept. The result has the names of `actor-etcd bench --json`."""
        if not self.options.benchmark:
            return cluster.bench(arguments, members)
        text = cluster.run([self.options.benchmark, "--precise", *cluster.command("bench", arguments, members)[2:]])
        if "Error distribution" in text:
            raise RuntimeError(f"{arguments} failed: {text[text.index('Error distribution'):][:500]}")

        def last(label, factor):
            """watch-latency reports its events last. Few requests give no percentiles."""
            found = re.findall(rf"{label}\s+(\S+)", text)
            return float(found[-1]) * factor if found else None

        return {"requests_per_second": last("Requests/sec:", 1), "latency_ms_p50": last("50% in", 1e3), "latency_ms_p99": last("99% in", 1e3)}
