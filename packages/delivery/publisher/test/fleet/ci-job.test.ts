import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePort } from '../../../../runtime/network/src/primitives/free-port.ts';
import { readHistory } from '../../src/releases/history.ts';
import { writeFacts } from '../../src/workspace.ts';
import { cloneOf, git, GIT_ENV, PROGRAM } from '../licenses/clones.ts';
import { collectingVendor, reportAfter, storeReport } from './rollout-vendor.ts';

it('the job of the manual pushes a halt whose notification fails, and then fails', async () => {
  const page = readFileSync(new URL('../../../../docs/publishing/ci.md', import.meta.url), 'utf8');
  const [, start, ...tasks] = [...page.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, code]) => code!);
  const vendor = await collectingVendor();
  const { box, workspace } = vendor;
  const origin = join(box, 'origin.git');
  writeFacts(workspace.directory, { ...workspace, registry: `http://127.0.0.1:${await freePort()}` });
  git(box, 'clone', '--bare', cloneOf(vendor).workspace.directory, origin);
  writeFileSync(join(box, 'hyper-publish'), PROGRAM, { mode: 0o755 });
  for (const customer of ['Globex', 'Initech']) storeReport(vendor, customer, reportAfter(1, 'rolled-back'));

  const job = spawnSync('sh', ['-c', `${start}${tasks.find((code) => code.includes('fleet advance'))}`], {
    cwd: mkdtempSync(join(box, 'runner-')),
    encoding: 'utf8',
    env: {
      ...GIT_ENV,
      PATH: `${box}:${GIT_ENV.PATH}`,
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
      NOW: String(vendor.clock.now()),
      WORKSPACE_REPO: origin,
      VENDOR_KEYS: execFileSync('tar', ['-czf', '-', 'keys'], { cwd: workspace.directory }).toString('base64'),
      VENDOR_PASSPHRASE: vendor.passphrase.reveal(),
      REPORTS: join(workspace.directory, 'reports'),
      HYPERSYNC_NOTIFY_COMMAND: 'exit 3',
    },
  });
  expect([job.status, job.stderr]).toEqual([69, expect.stringContaining('HS-1787')]);
  git(workspace.directory, 'pull', '--ff-only', origin);
  expect(readHistory(workspace).channels['stable']?.rollout?.paused).toBe(true);
  expect(git(workspace.directory, 'ls-files')).toContain('fleet-halts.json');
});
