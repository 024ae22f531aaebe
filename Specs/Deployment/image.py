"""Stands in for a container engine: runs commands among the image's files, in mount namespaces."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from pathlib import Path

PACKAGING = Path(__file__).resolve().parents[2] / 'Host/packaging'


def run(*command, timeout=600, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=timeout, **options)
    if done.returncode:
        raise RuntimeError(f'{shlex.join(map(str, command))[-300:]}: {done.stdout[-1000:]}{done.stderr[-1000:]}')
    return done.stdout


def until(what, test, seconds=420):
    end, why = time.monotonic() + seconds, ''
    while time.monotonic() < end:
        try:
            if found := test():
                return found
        except (OSError, RuntimeError, KeyError) as error:
            why = error
        time.sleep(.5)
    raise AssertionError(f'timed out waiting for {what} {why}')


def kill(process):
    """Ends a container's processes, as the end of its first process does."""
    try:
        os.killpg(process.pid, signal.SIGKILL)
    except ProcessLookupError:
        pass
    process.wait()


class Image:
    def __init__(self, work, binary):
        self.root, self.library = work / 'image', binary.parent
        for directory in ('opt/actor-etcd/lib', 'bin', 'etc/etcd'):
            (self.root / directory).mkdir(parents=True)
        shutil.copy(PACKAGING / 'entrypoint.sh', self.root / 'opt/actor-etcd')
        shutil.copytree('/etc/alternatives', self.root / 'etc/alternatives', symlinks=True)
        (self.root / 'etc/nsswitch.conf').write_text('hosts: files\n')
        (self.root / 'etc/passwd').write_text('root:x:0:0::/nonexistent:/bin/sh\n')
        self.set_hosts({})

        dockerfile = (PACKAGING / 'Dockerfile').read_text().replace('\\\n', '')
        self.entrypoint = json.loads(re.search(r'^ENTRYPOINT (.*)', dockerfile, re.M)[1])
        run(*self.command(['sh', '-c', re.search(r'^RUN (.*ln -s.*)', dockerfile, re.M)[1]]))

    def set_hosts(self, addresses):
        lines = [f'{address} {name}\n' for name, address in {'localhost': '127.0.0.1', **addresses}.items()]
        (self.root / 'etc/hosts.new').write_text(''.join(lines))
        (self.root / 'etc/hosts.new').replace(self.root / 'etc/hosts')

    def command(self, words, mounts=None, variables=None, network=None, user=None):
        """The host's command line for a container. Mounts map its paths to the host's directories."""
        steps = [['mount', '--no-mtab', '--bind', source, target] for source, target in (
            (self.root / 'bin', '/usr/local/bin'), (self.root / 'opt', '/opt'), (self.library, '/opt/actor-etcd/lib'), (self.root / 'etc', '/etc'))]
        steps += [['mount', '--no-mtab', '-t', 'tmpfs', 'tmpfs', path] for path in ('/etc/etcd', '/run', '/var/lib')]
        steps.append(['mkdir', '/var/lib/etcd'])

        # The sources may be in /tmp, so that is covered last.
        for target, source in sorted((mounts or {}).items(), key=lambda mount: mount[0] == '/tmp'):
            steps += [['mkdir', '-p', target], ['mount', '--no-mtab', '--bind', source, target]]
        script = ' && '.join(shlex.join(map(str, step)) for step in steps) + ' && cd / && exec "$@"'
        variables = {'PATH': '/usr/local/bin:/usr/bin:/bin', 'DOTNET_ROOT': os.environ['DOTNET_ROOT'], 'DOTNET_EnableWriteXorExecute': '0',
                     'AWS_EC2_METADATA_DISABLED': 'true', **(variables or {})}
        return [*(['nsenter', f'--net=/run/netns/{network}'] if network else []), 'unshare', '--mount', 'sh', '-c', script, 'sh',
                *(['setpriv', f'--reuid={user}', f'--regid={user}', '--clear-groups', '--no-new-privs', '--bounding-set=-all'] if user else []),
                'env', '-i', *(f'{name}={value}' for name, value in variables.items()), *words]


def spawn(log, command):
    with open(log, 'a') as output:
        return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0)
