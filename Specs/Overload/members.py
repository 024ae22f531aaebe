"""Three members, each with a memory limit and its own WAL directory, and the stores that they begin with."""
import contextlib
import re
import shutil
import signal
from dataclasses import dataclass
from pathlib import Path

from cgroups import CpuCgroup, MemoryCgroup
from client import Client
from grpc_connection import field, first
from local_cluster import LocalCluster
from memory import metric
from plan import CPU, DATA_DISK, EMBEDDED_MEMBER, MEMBERS, PROXY, SLOW_MEMBER
from stores import SHAPES, Shape, fill

LIMIT_BYTES = 256 << 20
START_SECONDS = 60
PROCESSES = [*MEMBERS, PROXY]

# An application has the same heap as a server, and beside it the runtime's compiler and its code.
HEAP_BYTES, APPLICATION_BYTES = LIMIT_BYTES * 3 // 4, 384 << 20
DIRECTORIES = [f"{kind}{member}" for kind in ("m", "wal") for member in MEMBERS]
LACK_OF_MEMORY = re.compile(
    r".*(MemoryException|[Oo]ut of memory|Insufficient memory|the heap is full|do not fit in memory).*")


@dataclass(frozen=True)
class Store:
    shape: Shape
    keys: int
    revision: int
    stored_bytes: int


class Members:
    def __init__(self, program, application, stack):
        self._application = application
        self._memory = [stack.enter_context(MemoryCgroup(f"m{each}", LIMIT_BYTES)) for each in PROCESSES]
        self._memory.append(stack.enter_context(MemoryCgroup("application", APPLICATION_BYTES)))
        self._cpu = [stack.enter_context(CpuCgroup(f"m{member}")) for member in MEMBERS]
        self.cluster = stack.enter_context(LocalCluster(program, program, client_tls=False, peer_tls=False))
        self._home, self._stores, self._flags, self._kills = Path(self.cluster.home).resolve(), {}, [], []
        self.proxy_port = self.cluster.spare_ports[0]
        self.cluster.run(["cc", "-O2", "-shared", "-fPIC", "-o", "slow_disk.so",
                          str(Path(__file__).resolve().with_name("slow_disk.c")), "-ldl", "-lpthread"])

    def client(self, member, is_slow=False):
        return contextlib.closing(Client(self.cluster.ports[member], is_slow))

    def restore(self, name):
        """Gives the members a copy of that store, which is prepared only once."""
        if name not in self._stores:
            self._stores[name] = self._prepare(name)
        self._clear()
        self.cluster.run(["cp", "-a", *(f"{name}/{directory}" for directory in DIRECTORIES), "."])
        return self._stores[name]

    def start(self, plan=None, is_slow=False):
        quota = self._stores[plan.store].stored_bytes * 5 // 4 if plan and plan.has_tight_quota else 2 << 30
        for member in MEMBERS:
            variables = {}
            if plan:
                variables["DOTNET_PROCESSOR_COUNT"] = str(plan.cpus)
            if is_embedded := plan and plan.application and member == EMBEDDED_MEMBER:
                variables |= {"DOTNET_GCHeapHardLimit": f"{HEAP_BYTES:x}", "DOTNET_TieredPGO": 0}
            if is_slow and plan.stage != CPU and member in plan.slow_members:
                directory = f"m{member}" if plan.stage == DATA_DISK else f"wal{member}"
                variables |= {"LD_PRELOAD": self._home / "slow_disk.so", "SLOW_DISK_ROOT": self._home / directory,
                              "SLOW_DISK_BYTES": plan.speed << 20}
            if is_slow and plan.has_full_disk and member == SLOW_MEMBER:
                variables |= {"LD_PRELOAD": self._home / "slow_disk.so",
                              "FULL_DISK_ROOT": self._home / f"m{member}/member/segments"}
            launcher = [*self._memory[-1 if is_embedded else member].launcher, *self._cpu[member].launcher,
                        "env", *(f"{name}={value}" for name, value in variables.items())]
            if is_embedded:
                self.cluster.launch(member, [*launcher, self._application, "member", self._hocon(member, quota),
                                             *map(str, plan.application.values())])
            else:
                self.cluster.start(member, launcher=launcher, flags=[
                    f"--wal-dir=wal{member}", "--auto-compaction-retention=0", f"--quota-backend-bytes={quota}"])
        for member in MEMBERS:
            self.retry(lambda: self.cluster.post(member, "kv/range", {"key": "AA=="}))
            if metric(self.cluster, member, "actor_etcd_heap_limit_bytes") > LIMIT_BYTES:
                raise SystemExit("the members do not see the limit of their cgroup")

    def start_proxy(self, plan):
        """It logs, exits and is killed as a fourth member."""
        self.cluster.launch(PROXY, [
            *self._memory[PROXY].launcher, self.cluster.server, "grpc-proxy", "start",
            f"--listen-addr=127.0.0.1:{self.proxy_port}",
            f"--endpoints={','.join(self.cluster.urls[member] for member in plan.targets)}"])
        with contextlib.closing(Client(self.proxy_port)) as client:
            self.retry(client.revision)

    def start_application(self):
        self.cluster.running[EMBEDDED_MEMBER].send_signal(signal.SIGHUP)

    def retry(self, work):
        return self.cluster.retry(work, START_SECONDS, pause=0.03)

    def lead(self, member):
        def move():
            statuses = [self._call(each, "Maintenance/Status") for each in MEMBERS]
            ids = [first(first(status, 1), 2) for status in statuses]
            if (leader := first(statuses[member], 4)) not in ids:
                raise RuntimeError("there is no leader")
            self._call(ids.index(leader), "Maintenance/MoveLeader", field(1, ids[member]))

        self.retry(move)

    def throttle(self, plan):
        """Only after the start, which would otherwise take most of a seed's time."""
        for member in plan.slow_members if plan.stage == CPU else ():
            self._cpu[member].limit(plan.speed)

    def kill(self, how=signal.SIGKILL):
        for process in self.cluster.running.values():
            process.send_signal(how)
        for cgroup in self._cpu:
            cgroup.limit(None)
        for member in list(self.cluster.running):
            self.cluster.kill(member, how)

    def exits(self):
        return [f"m{member} has exited with {process.returncode}"
                for member, process in self.cluster.running.items() if process.poll() is not None]

    def anonymous_bytes(self):
        return max(self._memory[each].anonymous_bytes() for each in PROCESSES)

    def memory_failures(self):
        for cgroup, kills in zip(self._memory, self._kills):
            if cgroup.kills() > kills:
                yield f"the kernel has killed {cgroup.path.name.rpartition('-')[2]} for lack of memory"
        for member in PROCESSES:
            if lines := [found[0] for found in map(LACK_OF_MEMORY.match, self._log(member)) if found]:
                yield f"m{member} has logged a lack of memory {len(lines)} times: {lines[0].strip()[:250]}"

    def log_metrics(self):
        for member in MEMBERS:
            with contextlib.suppress(RuntimeError):
                (self._home / f"m{member}-metrics.log").write_text(self.cluster.get(member, "/metrics"))

    def keep_logs(self, directory):
        directory.mkdir(parents=True, exist_ok=True)
        for log in self._home.glob("*.log"):
            shutil.copy(log, directory)

    def _hocon(self, member, quota):
        peers = ",".join(f"m{each}={self.cluster.peer_urls[each]}" for each in MEMBERS)
        return f"""akka.etcd {{
            name = m{member}, data-directory = m{member}, wal-directory = wal{member}, quota-bytes = {quota}
            initial-cluster = "{peers}", client-urls = "{self.cluster.urls[member]}"
            auto-compaction.retention-period = 0s
        }}"""

    def _log(self, member):
        return self.cluster.log(f"m{member}").splitlines()

    def _call(self, member, method, request=b""):
        with self.client(member) as client:
            return client.call(method, request)

    def _clear(self):
        self._kills = [cgroup.kills() for cgroup in self._memory]
        for directory in DIRECTORIES:
            shutil.rmtree(self._home / directory, ignore_errors=True)
        for member in PROCESSES:
            (self._home / f"m{member}.log").write_text("")
            (self._home / f"m{member}-metrics.log").unlink(missing_ok=True)

    def _prepare(self, name):
        def gauge(name):
            return metric(self.cluster, 0, name)

        self._clear()
        self.start()
        self.lead(0)
        with self.client(0) as client:
            quota = gauge("actor_etcd_memory_quota_bytes")
            keys = fill(client, SHAPES[name], lambda: gauge("actor_etcd_memory_quota_used_bytes") / quota)
            store = Store(SHAPES[name], keys, client.revision(), int(gauge("etcd_mvcc_db_total_size_in_use_in_bytes")))
        self.kill(signal.SIGTERM)
        if failure := next(self.memory_failures(), None):
            raise RuntimeError(f"while the store was filled, {failure}")
        (self._home / name).mkdir()
        for directory in DIRECTORIES:
            (self._home / directory).rename(self._home / name / directory)
        return store
