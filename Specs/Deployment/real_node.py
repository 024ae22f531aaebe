"""The chart on a real kubelet. guest/chart.sh starts this file beside the guest's disks, in namespaces of its own."""
import base64
import os
import re
import shutil
import ssl
import sys
import time
from pathlib import Path

from clients import Client, Loop, admits_strangers, metrics_at
from control_plane import ADDRESS, ControlPlane
from image import PACKAGING, Image, run, spawn, until
from release import NAME, SCRIPT
from terminal import Terminal

ROOT = PACKAGING.parents[1]
NODE = '10.77.0.2'
CONTROLLERS = ['endpointslice', 'persistentvolume-binder', 'root-ca-cert-publisher']

# An emulated rollout takes longer than the five minutes that Helm waits.
PATIENCE = 1800
PATIENT_HELM = f'helm() {{ command helm "$@" --timeout {PATIENCE}s; }}'

# The installation adopts this Secret.
ISSUE_PEER_CERTIFICATE = f'''
    command helm template db Host/packaging/chart --set image.repository=a --show-only templates/peer-secret.yaml |
      kubectl create --filename -
    kubectl annotate secret {NAME}-peers meta.helm.sh/release-name=db meta.helm.sh/release-namespace=$namespace'''


def start_control_plane(work):
    run('mount', '--no-mtab', '-t', 'tmpfs', 'tmpfs', '/run')
    run('ip', '-batch', '-', input=f'''link set lo up
        tuntap add node mode tap
        address add {ADDRESS}/24 dev node
        link set node up
        route add 10.244.0.0/24 via {NODE}
        route add 10.96.0.0/24 via {NODE}\n''')
    programs = Path(os.environ['KUBE'])
    api = ControlPlane(work, Image(work, Path(os.environ['ACTOR_ETCD_BINARY'])), programs, CONTROLLERS)
    run(os.environ['KUBECTL'], '--kubeconfig', api.kubeconfig, 'create', 'clusterrolebinding', 'kubelet-client',
        '--clusterrole=system:kubelet-api-admin', '--user=kube-apiserver-kubelet-client', env={'HOME': work})
    spawn(work / 'scheduler.log', [
        programs / 'kube-scheduler', f'--kubeconfig={api.kubeconfig}', '--secure-port=0', '--leader-elect=false'])

    # The times are those of kubeadm's CoreDNS.
    (work / 'Corefile').write_text(
        f'cluster.local {{\nbind {ADDRESS}\nkubernetes {{\nkubeconfig {api.kubeconfig}\nttl 30\n}}\n}}\n')
    spawn(work / 'dns.log', [os.environ['COREDNS'], '-conf', work / 'Corefile'])
    return api


def start_node(work, api):
    run('tar', '-C', work, '-cf', work / 'credentials.tar', api.kubeconfig.name, 'pki/ca.crt')
    guest = spawn(work / 'node.log', [
        ROOT / 'Specs/Deployment/guest/qemu.sh', 'node.sh', '-m', 6144, '-icount', 0,
        '-nic', 'tap,ifname=node,script=no,downscript=no,model=virtio-net-pci',
        '-drive', f'file={work}/credentials.tar,format=raw,if=virtio,readonly=on'])

    def is_ready():
        assert guest.poll() is None and 'guest: failed' not in (work / 'node.log').read_text(), 'the guest has stopped'
        return has_condition(api.call('GET', '/api/v1/nodes/guest'), 'Ready')
    until('the node', is_ready, PATIENCE)

    # Without its host name, one node satisfies the rule that keeps members apart. No controller removes the taint,
    # because that one would take the guest's slow clock for missed heartbeats.
    api.call('PATCH', '/api/v1/nodes/guest', {
        'metadata': {'labels': {'kubernetes.io/hostname': None}}, 'spec': {'taints': None}})
    anywhere = {'matchExpressions': [{'key': 'kubernetes.io/os', 'operator': 'Exists'}]}
    for number in range(16):
        api.call('POST', '/api/v1/persistentvolumes', {'metadata': {'name': f'local-{number}'}, 'spec': {
            'capacity': {'storage': '10Gi'}, 'accessModes': ['ReadWriteOnce'], 'local': {'path': f'/volumes/{number}'},
            'nodeAffinity': {'required': {'nodeSelectorTerms': [anywhere]}}}})


def has_condition(resource, kind):
    return any(one['type'] == kind and one['status'] == 'True' for one in resource['status'].get('conditions', []))


def is_serving(pod):
    return has_condition(pod, 'Ready') and 'deletionTimestamp' not in pod['metadata']


def refuses(text, action, *arguments):
    try:
        action(*arguments)
    except RuntimeError as error:
        return text in str(error)
    return False


class Cluster:
    """The cluster of the page's first section, and an application that writes to it through the Service."""

    def __init__(self, work, api, namespace):
        self.api, self.namespace, self.path = api, namespace, f'/api/v1/namespaces/{namespace}'
        self.terminal = Terminal(work / namespace, api, namespace, PATIENT_HELM, PATIENCE + 60)
        self.follow('Install', 0)
        self.terminal.type(ISSUE_PEER_CERTIFICATE)
        self.trust = ssl.create_default_context(cafile=self.terminal.work / 'server.crt')
        self.trust.check_hostname = False

    def follow(self, heading, number, answer=''):
        return self.terminal.follow('helm.md', heading, number, answer)

    def get(self, path):
        return self.api.call('GET', f'{self.path}/{path}')

    def pods(self):
        return self.get('pods')['items']

    def password(self, user):
        return base64.b64decode(self.get(f'secrets/db-{user}')['data']['password']).decode().rstrip('\n')

    def client(self, user=None, password=None, pod=None):
        address = pod['status']['podIP'] if pod else self.get(f'services/{NAME}')['spec']['clusterIP']

        # Logins that are given up still cost their hash, and would pile up in the guest of a busy machine.
        return Client(address, self.trust, user, password or user and self.password(user), seconds=180)

    def install(self):
        self.since, self.members = time.monotonic(), None
        assert self.follow('Install', 1).count(' started ') == 3
        shop = self.client('shop')
        self.writer = Loop(lambda number: shop.put(f'/shop/{number}'), pause=1)
        self.serving = Loop(lambda _: sum(map(is_serving, self.pods())))
        self.check('install')

    def is_settled(self):
        owner = self.api.call('GET', f'/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{NAME}')
        status, pods = owner['status'], self.pods()
        is_current = status['observedGeneration'] == owner['metadata']['generation'] and status['updatedReplicas'] == 3
        return is_current and len(pods) == 3 and all(map(is_serving, pods))

    def check(self, step):
        """Two pods have served all along. Each of the same three voters has every acknowledged write."""
        until(f'three ready pods after: {step}', self.is_settled, PATIENCE)
        count = len(self.writer.results)
        until('more writes', lambda: len(self.writer.results) > count + 2)
        results = dict(self.writer.results)
        written = {f'/shop/{number}': revision for number, revision in results.items()}
        for pod in self.pods():
            root = self.client('root', pod=pod)
            lost = written.items() - until('a read', lambda: root.keys('/shop/')).items()
            assert not lost, f'{pod["metadata"]["name"]} lacks {lost}'
            listing = until('the members', lambda: root.call('cluster/member/list'))
            members = {(one['name'], one['ID'], one.get('isLearner', False)) for one in listing['members']}
            self.members = self.members or members
            assert members == self.members and [is_learner for *_, is_learner in members] == [False] * 3, listing
            until('a refusal without a login', lambda: refuses('user name is empty', self.client(pod=pod).keys, '/'))
        assert min(dict(self.serving.results).values()) >= 2, 'fewer than two pods were ready'
        print(f'ok after {time.monotonic() - self.since:4.0f} s: {self.namespace}: {step}; '
              f'{len(written)} of {max(results) + 1} writes were acknowledged, and are kept', flush=True)

    def open_peer_ports(self):
        return sum(admits_strangers(pod['status']['podIP']) for pod in self.pods())

    def expect_root_password_replaced(self, old):
        until("root's new password", lambda: self.client('root').keys('/shop/'), PATIENCE)
        until('a refusal of the old one', lambda: refuses('authentication failed', self.client('root', old).keys, '/'))

    def evict(self, ordinal):
        eviction = {'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': f'{NAME}-{ordinal}'}}
        return self.api.request('POST', f'{self.path}/pods/{NAME}-{ordinal}/eviction', eviction)[0]

    def uninstall(self):
        self.writer.stop()
        print(*(f'  a write failed with: {error}' for error in self.writer.errors), sep='\n', flush=True)
        self.serving.stop()
        self.terminal.type('helm uninstall db')
        until('all pods to stop', lambda: not self.pods(), PATIENCE)


def change_password_and_upgrade(cluster):
    old = cluster.password('root')
    cluster.follow('Users', 0)
    cluster.expect_root_password_replaced(old)
    cluster.check("root's password changes with an upgrade")


def change_password_in_running_pods(cluster):
    def containers():
        return [pod['status']['containerStatuses'][0]['containerID'] for pod in cluster.pods()]
    old, before = cluster.password('root'), containers()
    cluster.api.call('PATCH', f'{cluster.path}/secrets/db-root', {'stringData': {'password': 'with a line break\n'}})

    # Otherwise the kubelet updates the files after a minute of the guest's clock.
    cluster.terminal.type('kubectl annotate pods --all sync=now')
    cluster.expect_root_password_replaced(old)
    login = f'kubectl exec {NAME}-0 -c etcd -- etcdctl user list'
    until('etcdctl to log in', lambda: cluster.terminal.type(login))
    cluster.check("root's password changes in running pods")
    assert containers() == before, 'a container restarted'


def evict(cluster):
    until('an eviction', lambda: cluster.evict(0) == 201)
    assert cluster.evict(1) == 429, 'the budget allowed a second eviction'
    cluster.check('a pod is evicted')


def lose_volume(cluster):
    def volume():
        return cluster.get(f'persistentvolumeclaims/data-{NAME}-1')['spec']['volumeName']
    old = volume()
    cluster.follow('Restarts and scaling', 0)
    until('another volume', lambda: volume() != old, PATIENCE)
    cluster.check('a pod loses its volume')


def resize(cluster):
    def container():
        return cluster.get(f'pods/{NAME}-2')['status']['containerStatuses'][0]
    old = container()
    cluster.follow('Restarts and scaling', 1)
    until('a restart', lambda: container()['containerID'] != old['containerID'] and container()['ready'], PATIENCE)
    assert container()['resources']['limits']['memory'] == '2Gi' and container()['restartCount'] == old['restartCount'] + 1
    assert container()['lastState']['terminated']['exitCode'] == 0
    cluster.check('a new memory limit restarts the container')


def inspect_script(cluster):
    """The image has every program that the script needs, also for a volume that is from another namespace."""
    logs = cluster.terminal.type(f'for i in 0 1 2; do kubectl logs {NAME}-$i --all-containers; done')
    assert 'member.sh: added this pod' in logs and 'command not found' not in logs, logs
    copy = f'kubectl exec {NAME}-0 -c etcd -- env POD_NAMESPACE=copy timeout 3 {SCRIPT} start'
    assert refuses('waiting for a recovery', cluster.terminal.type, copy)


def second_day(cluster):
    cluster.install()
    until('a refusal', lambda: refuses('permission denied', cluster.client('shop').put, '/other'))
    assert '/shop/' in cluster.follow('Users', 1, cluster.password('shop') + '\n')
    assert cluster.open_peer_ports() == 0
    inspect_script(cluster)
    for step in (change_password_and_upgrade, change_password_in_running_pods, evict, lose_volume, resize):
        step(cluster)
    assert 'Authentication Status: true' in cluster.follow('Recovery', 3)


def upgrade(cluster):
    def expect(step, release, open_peer_ports):
        cluster.check(step)
        assert cluster.open_peer_ports() == open_peer_ports
        for pod in cluster.pods():
            text = until('the metrics', lambda: metrics_at(pod['status']['podIP']))
            assert re.search(f'^actor_etcd_version.*"{release}', text, re.M), f'a pod does not run {release}'

    page = Path('old/docs/operating/helm.md')
    page.write_text(page.read_text().replace(', peerSecret: db-peer', ''))
    cluster.terminal.check_out(Path('old').resolve())
    cluster.install()
    cluster.terminal.check_out(ROOT)
    assert refuses('--set tls.peerEnabled=false', cluster.follow, 'Upgrade', 0)
    cluster.follow('Upgrade', 1)
    expect('upgrade', '0.9.0', open_peer_ports=0)
    cluster.terminal.type('helm rollback db 2 --wait')
    expect('rollback of peer TLS', '0.9.0', open_peer_ports=3)
    cluster.terminal.type('helm rollback db 1 --wait')
    expect('rollback', '0.8.0', open_peer_ports=3)


def main():
    scenarios = {scenario.__name__: scenario for scenario in (second_day, upgrade)}
    chosen = sys.argv[1:] or scenarios
    assert set(chosen) <= set(scenarios), f'choose from {", ".join(scenarios)}'
    assert os.getpid() == 1, 'start this with guest/chart.sh'
    work = Path.cwd()
    try:
        api = start_control_plane(work)

        # The guest's clock falls behind, so a certificate from after its start would not be valid yet.
        clusters = {name: Cluster(work, api, name.replace('_', '-')) for name in chosen}
        start_node(work, api)
        for name, cluster in clusters.items():
            scenarios[name](cluster)
            cluster.uninstall()
    finally:
        for log in work.glob('*.log'):
            shutil.copy(log, ROOT / f'.cache/kubelet-{log.name}')


if __name__ == '__main__':
    main()
