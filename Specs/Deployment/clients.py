"""Applications that keep using a cluster while the chart changes it."""
import base64
import http.client
import itertools
import json
import ssl
import threading
import urllib.request
from concurrent.futures import Future

from node import background


def encode(text):
    return base64.b64encode(text.encode()).decode()


def metrics_at(address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return opener.open(f'http://{address}:2381/metrics', timeout=10).read().decode()


def admits_strangers(address):
    """Whether the peer port lists the members to a caller without a certificate, with or without TLS."""
    careless = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    careless.check_hostname, careless.verify_mode = False, ssl.CERT_NONE

    def lists_members(connection):
        try:
            connection.request('GET', '/members')
            return connection.getresponse().status == 200
        except (ssl.SSLError, ConnectionResetError, BrokenPipeError, http.client.BadStatusLine):
            return False
        finally:
            connection.close()
    return (lists_members(http.client.HTTPConnection(address, 2380, timeout=60))
            or lists_members(http.client.HTTPSConnection(address, 2380, timeout=60, context=careless)))


class Client:
    """Calls the JSON API, on a new connection each time. It logs in again after a refusal."""

    def __init__(self, address, trust=None, user=None, password=None, seconds=20):
        self.seconds = seconds
        self.address, self.trust, self.user, self.password, self.headers = address, trust, user, password, {}

    def call(self, path, **body):
        connection = (http.client.HTTPSConnection(self.address, 2379, timeout=self.seconds, context=self.trust) if self.trust
                      else http.client.HTTPConnection(self.address, 2379, timeout=self.seconds))
        try:
            connection.request('POST', f'/v3/{path}', json.dumps(body), self.headers)
            response = connection.getresponse()
            if response.status != 200:
                self.headers = {}
                raise RuntimeError(response.read().decode())
            return json.load(response)
        finally:
            connection.close()

    def kv(self, method, **body):
        if self.user and not self.headers:
            token = self.call('auth/authenticate', name=self.user, password=self.password)['token']
            self.headers = {'Authorization': token}
        return self.call(f'kv/{method}', **body)

    def put(self, key):
        return self.kv('put', key=encode(key))['header']['revision']

    def keys(self, directory):
        """The revision of each key below a prefix that ends with a slash."""
        found = self.kv('range', key=encode(directory), range_end=encode(directory[:-1] + '0'))
        return {base64.b64decode(pair['key']).decode(): pair['mod_revision'] for pair in found.get('kvs', [])}


class Loop:
    """Repeats a request with increasing numbers, and keeps the result of each that succeeded."""

    def __init__(self, request, pause=.2):
        self.results, self.errors, self.stopping, self.stopped = {}, set(), threading.Event(), Future()
        background(self.repeat, request, pause)

    def repeat(self, request, pause):
        for number in itertools.takewhile(lambda _: not self.stopping.wait(pause), itertools.count()):
            try:
                self.results[number] = request(number)
            except (OSError, RuntimeError, KeyError, http.client.HTTPException) as error:
                self.errors.add(str(error))
        self.stopped.set_result(self.results)

    def stop(self):
        self.stopping.set()
        return self.stopped.result()
