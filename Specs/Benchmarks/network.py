"""The network between the members of a LocalCluster: delay through relays, and packet loss through nftables."""
import asyncio
import contextlib
import ctypes
import functools
import os
import subprocess
import threading

CLONE_NEWNET = 0x40000000
FIRST_GROUP = 61000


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


@contextlib.contextmanager
def delayed(cluster, round_trip):
    """Puts a relay in front of each member's peer port. Enter it before the members start."""
    ended = threading.Event()

    async def forward(reader, writer):
        later = functools.partial(asyncio.get_running_loop().call_later, round_trip / 2)
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                later(lambda data: writer.is_closing() or writer.write(data), data)
        later(writer.close)

    async def relay(port, reader, writer):
        try:
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
            await asyncio.gather(forward(reader, far_writer), forward(far_reader, writer))
        except (OSError, asyncio.CancelledError):
            writer.close()

    async def serve():
        with contextlib.ExitStack() as servers:
            for url, port in zip(cluster.peer_urls, cluster.spare_ports):
                server = await asyncio.start_server(functools.partial(relay, port), "127.0.0.1", port_of(url))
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
