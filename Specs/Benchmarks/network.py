"""The network between the members of a LocalCluster: delay and bandwidth through relays, and packet loss through nftables."""
import asyncio
import collections
import contextlib
import ctypes
import functools
import os
import socket
import subprocess
import threading

CLONE_NEWNET = 0x40000000
FIRST_GROUP = 61000

# What a link with a bandwidth buffers before it slows the sender.
QUEUE_SECONDS = 0.05


def port_of(url):
    return int(url.rsplit(":", 1)[1])


def enter_private_network():
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise SystemExit(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}; run this as root")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def start_members(cluster):
    """Each runs in a group of its own, by which the packet filter knows its outgoing connections."""
    own = os.getgid()
    for member in range(3):
        os.setgid(FIRST_GROUP + member)
        cluster.start(member)
    os.setgid(own)
    cluster.await_ready()


def mark_links(cluster):
    """Gives each peer connection the bits of its two members. Call it in a private network, before they start."""
    add_rules("marks", "output", "".join(
        f"meta skgid {FIRST_GROUP + dialer} tcp dport {port_of(url)} ct mark set {1 << dialer | 1 << dialed};"
        for dialer in range(3) for dialed, url in enumerate(cluster.peer_urls)))


def drop_packets(member, others, percent=100):
    """They are dropped on arrival, so that the sender learns nothing."""
    add_rules("loss", "input", "".join(
        f"ct mark {1 << member | 1 << other} numgen random mod 100 <= {percent - 1} drop;" for other in others))


def add_rules(table, hook, rules):
    chain = f"chain rules {{ type filter hook {hook} priority 0; {rules} }}"
    subprocess.run(["nft", f"table inet {table} {{ {chain}; }}"], check=True)


class Link:
    """What relays do to the bytes between members. With a bandwidth, there must be only two members."""

    def __init__(self, round_trip, bytes_per_second=None):
        self.round_trip, self.bytes_per_second = round_trip, bytes_per_second
        self.sent_to = collections.Counter()
        self._idle_at = collections.Counter()

    async def forward(self, reader, writer, to):
        loop = asyncio.get_running_loop()
        arrival = 0
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                arrival = self._send(len(data), to, loop.time()) + self.round_trip / 2
                loop.call_at(arrival, lambda data: writer.is_closing() or writer.write(data), data)
                await asyncio.sleep(self._idle_at[to] - loop.time() - QUEUE_SECONDS)
        loop.call_at(max(arrival + 0.001, loop.time() + self.round_trip / 2), writer.close)

    def _send(self, count, to, now):
        """Returns the time at which the last byte leaves."""
        if not self.bytes_per_second:
            return now
        self.sent_to[to] += count
        self._idle_at[to] = max(now, self._idle_at[to]) + count / self.bytes_per_second
        return self._idle_at[to]

    def prepare(self, sock):
        """Loopback's buffers would hide seconds of a slow link from the sender."""
        if self.bytes_per_second:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)


@contextlib.contextmanager
def relayed(cluster, link):
    """Puts a relay in front of each member's peer port. Enter it before the members start."""
    ended = threading.Event()

    async def relay(member, reader, writer):
        try:
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", cluster.spare_ports[member])
            for end in writer, far_writer:
                link.prepare(end.get_extra_info("socket"))
            await asyncio.gather(link.forward(reader, far_writer, member), link.forward(far_reader, writer, 1 - member))
        except (OSError, asyncio.CancelledError):
            writer.close()

    async def serve():
        with contextlib.ExitStack() as servers:
            for member, url in enumerate(cluster.peer_urls):
                server = await asyncio.start_server(functools.partial(relay, member), "127.0.0.1", port_of(url))
                servers.callback(server.close)
            await asyncio.to_thread(ended.wait)

    cluster.listen_peer_urls = [f"https://127.0.0.1:{port}" for port in cluster.spare_ports]
    thread = threading.Thread(target=asyncio.run, args=(serve(),))
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
