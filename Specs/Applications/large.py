"""Large values and events through etcd3gw; see check_libraries in run.py."""
import base64
import itertools
import signal
import sys

import etcd3gw

# A broken watch is silent.
signal.alarm(120)
host, ca, cert, key, user, password = sys.argv[1:]
etcd = etcd3gw.Etcd3Client(host, protocol="https", ca_cert=ca, cert_cert=cert, cert_key=key, api_path="/v3/")
login = etcd.post(etcd.get_url("/auth/authenticate"), json={"name": user, "password": password})
etcd.session.headers["Authorization"] = login["token"]

value = b"0123456789" * 100_000
events, cancel = etcd.watch_prefix("/large/", prev_kv=True)
for n in range(3):
    etcd.put(f"/large/{n}", value)
for read, _ in etcd.get_prefix("/large/"):
    print(read == value and "read")
etcd.delete_prefix("/large/")
for event in itertools.islice(events, 6):
    if "prev_kv" in event:
        print(base64.b64decode(event["prev_kv"]["value"]) == value and "deleted")
    else:
        print(event["kv"]["value"] == value and "put")
cancel()
