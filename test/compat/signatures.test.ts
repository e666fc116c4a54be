import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { CURRENT } from './checkout.ts';
import { releasedDeployment, TIER } from './deployment.ts';
import { output } from './programs.ts';
import { RELEASES } from './releases.ts';

describe.for(RELEASES)('the installer and runtime of $version', (release) => {
  it('accept re-signed packages from a long-lived offline bundle', async () => {
    const copy = (await releasedDeployment(release)).copy();
    await copy.publish(CURRENT, 'keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
    await copy.publish(CURRENT, 'bundle', '--tier', 'core', '--days', '365', '--out', copy.bundle);
    const root = join(copy.directory, 'offline host');
    const installed = await output(copy.installer, '--tier', 'core', '--offline', copy.bundle, '--root', root);
    expect(installed).toMatchObject({ selfTest: { ok: true } });
    expect(JSON.stringify(await output(copy.installer, 'verify', '--root', root))).toContain('plugins-2');
  });

  it('upgrade an installation whose packages were re-signed', async () => {
    const copy = (await releasedDeployment(release)).copy();
    await copy.publish(CURRENT, 'keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
    await copy.publish(CURRENT, 'bundle', '--tier', TIER, '--out', copy.bundle);
    const upgraded = await output(copy.installer, 'upgrade', '--offline', copy.bundle, '--root', copy.root);
    expect(upgraded).toMatchObject({ changed: true, selfTest: { ok: true } });
  });
});
