"""Follows docs/operating/kubernetes.md, and injects faults while a client writes. Start it with two-machines.sh."""
import contextlib
import itertools
import json
import os
import re
import shutil
import socket
import tempfile
import time
from pathlib import Path

from image import Image, run, spawn, until
from machine import Api, Machine, kubernetes
from node import background
from page import blocks

PAGE = 'kubernetes.md'
ARBITER, BALANCER = '10.0.0.9', '10.0.0.10'
MAPS = '/api/v1/namespaces/default/configmaps'
PREPARE, SETTINGS = blocks(PAGE, 'Prepare both machines')
UPGRADES = blocks(PAGE, 'Upgrade Kubernetes')
NEW_VERSION = re.search(r'upgrade apply (\S+)', UPGRADES[0])[1]


def say(text):
    print(time.strftime('%X'), text, flush=True)


class Site:
    def __init__(self, work, binary):
        self.work, self.ready, self.acknowledged = work, set(), []
        run('mount', '--no-mtab', '-t', 'tmpfs', 'tmpfs', '/run')
        run('ip', '-batch', '-', input=(
            'link set lo up\nlink add name lan address 02:00:00:00:00:01 up type bridge\n'
            f'address add {BALANCER}/24 dev lan\naddress add {ARBITER}/24 dev lan\n'))
        image = Image(work, binary)
        self.machines = [Machine(work, image, number, kubernetes(NEW_VERSION, 'kubeadm')) for number in (1, 2)]
        self.start_arbiter(binary)

    def start_arbiter(self, binary):
        key, certificate, url = self.work / 'arbiter.key', self.work / 'arbiter.crt', f'https://{ARBITER}:2379'
        run(*'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pair'.split(),
            '-addext', f'subjectAltName=IP:{ARBITER}', '-keyout', key, '-out', certificate)
        spawn(self.work / 'arbiter.log', [
            binary, '--data-dir', self.work / 'arbiter', '--listen-client-urls', url, '--advertise-client-urls', url,
            '--cert-file', certificate, '--key-file', key, '--client-cert-auth', '--trusted-ca-file', certificate])
        for machine in self.machines:
            for name, source in {'ca.pem': certificate, 'pair.pem': certificate, 'pair-key.pem': key}.items():
                shutil.copy(source, machine.path(f'/home/{name}'))

    def start(self, machine, script, log):
        return spawn(self.work / log, machine.command('bash', '-eo', 'pipefail', '-c', SETTINGS + script))

    def follow(self, machine, script, log):
        assert self.start(machine, script, log).wait(900) == 0, f'see {log}'

    def shell(self, machine, script):
        return run(*machine.command('bash', '-eo', 'pipefail', '-c', SETTINGS + script))

    def ask(self, machine, command):
        return self.shell(machine, f'ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 etcdctl {command}')

    def track(self, machine):
        while True:
            is_ready = self.api.request(machine.address, 'GET', '/readyz', timeout=3)[0] == 200
            (self.ready.add if is_ready else self.ready.discard)(machine.address)
            time.sleep(1)

    def balance(self):
        def copy(source, target):
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)

        def forward(client):
            with client, contextlib.suppress(OSError):
                address = min(self.ready.copy(), default=self.machines[0].address)
                with socket.create_connection((address, 6443)) as server:
                    background(copy, client, server)
                    copy(server, client)

        listener = socket.create_server((BALANCER, 6443))
        while True:
            background(forward, listener.accept()[0])

    def write(self):
        for number in itertools.count():
            item = {'metadata': {'name': f'load-{number}'}, 'data': {'value': 'x' * 1000}}
            if self.api.request(BALANCER, 'POST', MAPS, item, timeout=3)[0] == 201:
                self.acknowledged.append(f'load-{number}')
            time.sleep(.2)

    def await_writes(self, count=20):
        goal = len(self.acknowledged) + count
        until('writes', lambda: len(self.acknowledged) >= goal)

    def await_protection(self):
        for machine in self.machines:
            manifest = machine.path('/etc/kubernetes/manifests/etcd.yaml').read_text()
            until('the new pod', lambda: machine.pods['etcd'].text == manifest)
        for machine in self.machines:
            self.shell(machine, f'etcdctl member safe-to-stop {machine.name} --wait 5m')

    def verify(self, allows_exits=False):
        """The members are read too, because an API server's cache could hide a lost write."""
        self.await_protection()
        until('both API servers', lambda: len(self.ready) == 2)
        self.await_writes()
        expected = set(self.acknowledged)
        for machine in self.machines:
            keys = until('the keys', lambda: self.ask(machine, 'get /registry/configmaps/ --prefix --keys-only'))
            listing = until('the list', lambda: self.get(machine.address, MAPS))
            for source, text in {'member': keys, 'API server': listing}.items():
                lost = expected - set(re.findall(r'load-\d+', text))
                assert not lost, f'the {source} of {machine.name} lacks {len(lost)} acknowledged writes'
            assert allows_exits or not machine.member_exits, f'the member {machine.name} has exited'
            machine.member_exits = 0
        say(f'  protected, and both machines have all {len(expected)} acknowledged writes')

    def get(self, address, path):
        status, body = self.api.request(address, 'GET', path)
        return status == 200 and body.decode()

    def lose(self, machine):
        self.await_protection()
        began = time.monotonic()
        machine.power_off()

        # One response may have been on its way.
        self.await_writes(2)
        say(f'  writes resumed after {time.monotonic() - began:.0f} s; load average {os.getloadavg()[0]:.0f}')
        self.await_writes()

    def raise_tag(self):
        """The program stays the same. RollingUpgradeSpec tests different releases."""
        path = '/api/v1/namespaces/kube-system/configmaps/kubeadm-config'
        config = json.loads(until('the settings', lambda: self.get(BALANCER, path)))['data']['ClusterConfiguration']
        tag = re.search(r'imageTag: (\S+)', config)[1]
        patch = {'data': {'ClusterConfiguration': config.replace(tag, f'{tag}.1')}}
        until('the new tag', lambda: self.api.request(BALANCER, 'PATCH', path, patch)[0] == 200)
        return f'{tag}.1'


def init(site, first, second):
    for machine in site.machines:
        site.shell(machine, PREPARE)
    kubeadm = site.start(first, *blocks(PAGE, 'Start the first machine'), 'init.log')
    until('the manifests', lambda: first.pods or kubeadm.poll())
    site.api = Api(first.path('/etc/kubernetes/super-admin.conf'))
    background(site.balance)
    for machine in site.machines:
        background(site.track, machine)
        background(machine.report, site.api)
    assert kubeadm.wait(900) == 0, 'see init.log'
    background(site.write)


def join(site, first, second):
    site.follow(second, site.shell(first, *blocks(PAGE, 'Join the second machine')), 'join.log')
    site.follow(first, *blocks(PAGE, 'List both members'), 'list.log')
    site.verify()


def loss_of_either_machine(site, first, second):
    for machine in site.machines:
        site.lose(machine)
        machine.power_on()
        site.verify()


def upgrade(site, first, second):
    for machine, script in zip(site.machines, UPGRADES, strict=True):
        member = machine.pods['etcd']
        site.follow(machine, script, f'upgrade.{machine.name}.log')
        assert machine.pods['kube-apiserver'].tag == NEW_VERSION and machine.pods['etcd'] is member
        renewed = machine.path('/etc/kubernetes/pki/etcd/server.crt').read_text()
        show = 'openssl s_client -connect 127.0.0.1:2379 -cert $ETCDCTL_CERT -key $ETCDCTL_KEY < /dev/null'
        until('the renewed certificate', lambda: renewed in site.shell(machine, show))
    tag = site.raise_tag()
    for machine in site.machines:
        site.follow(machine, f'tag={tag}\n' + blocks(PAGE, 'Upgrade ActorEtcd')[0], f'upgrade.{machine.name}.log')
        until('the new image', lambda: machine.pods['etcd'].tag == tag)
    site.verify()


def upgrade_of_a_member_by_kubeadm(site, first, second):
    tag = site.raise_tag()
    site.follow(first, f'kubeadm upgrade apply {NEW_VERSION} --yes --patches /etc/kubernetes/patches', 'member.log')
    assert first.pods['etcd'].tag == tag
    site.verify()


def rollback_that_replaces_the_data(site, first, second):
    copy = max(first.path('/etc/kubernetes/tmp').glob('kubeadm-backup-etcd-*/etcd/member'))
    member = first.pods['etcd']
    site.shell(first, f'rm -r /var/lib/etcd/member && cp -r {copy} /var/lib/etcd')
    until('a restart', lambda: first.pods['etcd'] is not member)
    site.verify(allows_exits=True)


def rollback_on_the_only_copy(site, first, second):
    """The peer fails during the upgrade, so kubeadm rolls back the member that alone has the newest writes."""
    old_tag, tag = first.pods['etcd'].tag, site.raise_tag()

    # Only a file can shorten the two minutes that each of kubeadm's ten checks waits.
    first.path('/home/upgrade.yaml').write_text(json.dumps({
        'apiVersion': 'kubeadm.k8s.io/v1beta4', 'kind': 'UpgradeConfiguration', 'timeouts': {'etcdAPICall': '5s'},
        'apply': {'patches': {'directory': '/etc/kubernetes/patches'}}}))
    until('the mirror pods', lambda: all(pod.is_mirrored for pod in first.pods.values()))
    first.mirrors_pods = False
    kubeadm = site.start(first, f'kubeadm upgrade apply {NEW_VERSION} --yes --config upgrade.yaml', 'rollback.log')
    until('the new image', lambda: first.pods['etcd'].tag == tag)
    site.lose(second)
    first.mirrors_pods = True
    until('the old image', lambda: first.pods['etcd'].tag == old_tag, 600)
    assert 'Etcd data rollback successful' in (site.work / 'rollback.log').read_text()
    assert any(first.path('/var/lib/etcd').glob('kubeadm-backup-etcd-*'))
    site.await_writes()
    second.power_on()
    assert kubeadm.wait(900) != 0
    site.verify()


def return_without_the_peer(site, first, second):
    site.lose(first)
    second.power_off()
    first.power_on()
    pod = until('the pod', lambda: first.pods['etcd'])
    until('liveness probes', lambda: pod.liveness_passes >= 3)
    status = site.shell(first, 'curl -so /dev/null -w %{http_code} http://127.0.0.1:2381/readyz')
    assert status == '503', 'a member serves without the newest writes'
    second.power_on()
    site.verify()


def return_with_an_empty_disk(site, first, second):
    site.lose(first)
    second.power_off()
    shutil.rmtree(first.path('/var/lib/etcd'))
    first.power_on()
    until('the member to refuse a new cluster', lambda: first.member_exits)
    second.power_on()
    site.verify(allows_exits=True)


def main():
    work = Path(tempfile.mkdtemp(prefix='two-machines-'))
    say(f'after a failure, the logs stay in {work}')
    site = Site(work, Path(os.environ['ACTOR_ETCD_BINARY']).resolve())

    # The last two run on the manifest of kubeadm's upgrade, which must keep the probe and the list of members.
    for step in (init, join, loss_of_either_machine, upgrade, upgrade_of_a_member_by_kubeadm,
                 rollback_that_replaces_the_data, rollback_on_the_only_copy, return_without_the_peer,
                 return_with_an_empty_disk):
        say(step.__name__.replace('_', ' '))
        step(site, *site.machines)
    for machine in site.machines:
        machine.power_off()
    shutil.rmtree(work, ignore_errors=True)
    say('ok')


if __name__ == '__main__':
    main()
