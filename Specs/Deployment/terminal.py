"""An operator's shell, in a namespace of its own that enforces the restricted Pod Security Standard."""
import os
import re
import shutil
from pathlib import Path

from image import PACKAGING, run


class Terminal:
    def __init__(self, work, api, namespace, functions, seconds=600):
        self.work, self.functions, self.seconds = work, functions, seconds
        work.mkdir()
        labels = {'pod-security.kubernetes.io/enforce': 'restricted'}
        api.call('POST', '/api/v1/namespaces', {'metadata': {'name': namespace, 'labels': labels}})
        directories = [str(Path(os.environ[program]).parent) for program in ('HELM', 'KUBECTL', 'ACTOR_ETCD_BINARY')]
        self.variables = {
            'PATH': ':'.join([*directories, '/usr/bin', '/bin']), 'HOME': work, 'KUBECONFIG': work / 'config',
            'DOTNET_ROOT': os.environ['DOTNET_ROOT'], 'namespace': namespace}
        shutil.copy(api.kubeconfig, work / 'config')
        self.type(f'kubectl config set-context --current --namespace {namespace}')
        self.check_out(PACKAGING.parents[1])

    def check_out(self, tree):
        """The chart and the manual are now those of that source tree."""
        for name in ('Host', 'docs'):
            (self.work / name).unlink(missing_ok=True)
            (self.work / name).symlink_to(tree / name)

    def type(self, commands, answer=''):
        return run('bash', '-euo', 'pipefail', '-c', f'{self.functions}\n{commands}',
                   cwd=self.work, env=self.variables, input=answer, timeout=self.seconds)

    def follow(self, page, heading, number, answer=''):
        """Types a page's shell block."""
        section = (self.work / 'docs/operating' / page).read_text().split(f'\n## {heading}\n')[1].split('\n## ')[0]
        indent, block = re.findall(r'^( *)```sh\n(.*?)```', section, re.M | re.S)[number]
        return self.type(re.sub(f'^{indent}', '', block, flags=re.M), answer)
