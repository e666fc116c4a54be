import { spawnSync } from 'node:child_process';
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
    'helm/files/copy-identity.sh',
  ].map((name) => join('deployment', name));
  const ci = [
    '.ci/run',
    '.ci/jobs.sh',
    '.ci/delegate-cgroups',
    'test/hosts/harness/image.sh',
    'test/hosts/harness/site.sh',
  ];
  const result = spawnSync('shellcheck', ['-x', ...files, ...ci], { cwd: join(scripts, '..'), encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0, stdout: '' });
});
