import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { LINES } from './content.ts';
import { CURRENT } from './harness/checkout.ts';
import { releasedDeployment, upgradedDeployment, type Deployment } from './harness/deployment.ts';
import { isSince040, RELEASES } from './releases.ts';

describe.for(RELEASES.filter(isSince040))('the release lines and license records that $version stored', (release) => {
  let stored: Deployment;
  let current: Deployment;
  beforeAll(async () => {
    stored = await releasedDeployment(release, 'lines');
    current = await upgradedDeployment(release);
  });

  it('the current publisher shows the same releases, channels and differences', async () => {
    using copy = stored.copy();
    const { releases, channels, diff } = copy.recordedOutput();
    expect(await copy.publish(CURRENT, 'release', 'list')).toMatchObject(releases);
    expect(await copy.publish(CURRENT, 'channel', 'list')).toMatchObject(channels);
    expect(await copy.publish(CURRENT, 'release', 'diff', LINES.hotfix.name, LINES.newest.name)).toMatchObject(diff);
  });

  it('the host stays on its line, and must take the required step to leave it', async () => {
    using copy = stored.copy();
    // A publication by the current publisher must carry the release lines over.
    await copy.publish(CURRENT, 'channel', 'set', 'beta', LINES.newest.name);
    await copy.shell.outputInProcess('hyper-registry', 'verify', '--tree', copy.tree);
    await copy.shell.withRegistry(CURRENT, copy.tree, async (url) => {
      const plan = (...flags: string[]) => copy.install(current.installer, 'plan', '--registry', url, ...flags);
      expect(await plan()).toMatchObject({ name: LINES.hotfix.name, channel: 'lts', downloadBytes: 0 });
      expect(await plan('--channel', 'stable')).toMatchObject({ name: LINES.step.name, changed: true });
    });
  });

  it('a clone without the tokens lists every license, and renews the paid one', async () => {
    using copy = stored.copy();
    rmSync(join(copy.workspace, 'licenses'), { recursive: true });
    expect(await copy.publish(CURRENT, 'license', 'list')).toMatchObject(copy.recordedOutput().licenses);
    const { serial } = copy.recordedOutput().licenses.licenses.find((one: object) => 'renews' in one);
    const renewed = await copy.publish(CURRENT, 'license', 'renew', serial, '--out', join(copy.directory, 'third.jwt'));
    expect(renewed).toMatchObject({ renews: serial, tier: 'pro', expires: expect.stringMatching(/^2022-12-31/) });
  });

  it('the current registry accepts the renewal and the trial, and refuses the revoked license', async () => {
    await stored.shell.withRegistry(CURRENT, stored.tree, async (url) => {
      const isAccepted = async (file: string): Promise<boolean> => {
        const authorization = `Bearer ${readFileSync(join(stored.directory, file), 'utf8').trim()}`;
        return (await fetch(`${url}/@hypersync/mechanism-raft`, { headers: { authorization } })).ok;
      };
      expect(await Promise.all(['first.jwt', 'renewed.jwt', 'trial.jwt'].map(isAccepted))).toEqual([false, true, true]);
    });
  });

  it('the current registry serves the stored install script and its download', async () => {
    const rollout = await releasedDeployment(release, 'rollout');
    await rollout.shell.withRegistry(CURRENT, rollout.tree, async (url) => {
      const script = await (await fetch(`${url}/install.sh`)).text();
      const download = await (await fetch(`${url}/hyper-install-linux-arm64`)).arrayBuffer();
      expect(script).toContain(Buffer.from(await crypto.subtle.digest('SHA-512', download)).toString('hex'));
    });
  });
});
