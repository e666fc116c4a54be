import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const UNIT = fileURLToPath(new URL('../systemd/hypersync@.service', import.meta.url));
const text = readFileSync(UNIT, 'utf8');

describe('the systemd unit', () => {
  it('lets a node look up its own addresses, as Fastify does when it listens on all of them', () => {
    expect(text).toMatch(/^RestrictAddressFamilies=.*\bAF_NETLINK\b/m);
  });

  it('allows JIT compilation, and notifications from systemd-notify', () => {
    expect(text).not.toMatch(/^MemoryDenyWriteExecute=/m);
    expect(text).toMatch(/^Type=notify$/m);
    expect(text).toMatch(/^NotifyAccess=all$/m);
  });
});
