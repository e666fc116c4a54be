import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const scripts = fileURLToPath(new URL('..', import.meta.url));

it('the scripts are shellcheck-clean', () => {
  const files = [
    'common.sh',
    'helm.sh',
    'compose.sh',
    'compose-nodes.sh',
    'cloud.sh',
    'cloud/cluster/boot/boot.sh',
    'cloud/cluster/boot/aws.sh',
    'cloud/cluster/boot/azure.sh',
    'deploy.sh',
    'validate.sh',
    'rollback.sh',
    'container/install.sh',
    'container/services.sh',
    ...globSync('helm/files/*.sh', { cwd: scripts }),
  ].map((name) => join('deployment', name));
  const ci = [
    '.ci/run',
    '.ci/jobs.sh',
    '.ci/delegate-cgroups',
    'test/hosts/harness/image.sh',
    'test/hosts/harness/site.sh',
    'test/containers/harness/base.sh',
    'test/containers/harness/sandbox.sh',
  ];
  const result = spawnSync('shellcheck', ['-x', ...files, ...ci], { cwd: join(scripts, '..'), encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0, stdout: '' });
});
