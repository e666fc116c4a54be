import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const UNIT = fileURLToPath(new URL('../systemd/hypersync@.service', import.meta.url));
const text = readFileSync(UNIT, 'utf8');

describe('the systemd unit', () => {
  it('lets a node look up its own addresses, as Fastify does when it listens on all of them', () => {
    expect(text).toMatch(/^RestrictAddressFamilies=.*\bAF_NETLINK\b/m);
  });

  it.each(['hypersync@', 'hypersync-federation@'])('%s never gives up', (name) => {
    const unit = readFileSync(new URL(`../systemd/${name}.service`, import.meta.url), 'utf8');
    expect(unit).toMatch(/^StartLimitIntervalSec=0$/m);
    // A failed dependency is final, and the process arms the watchdog itself.
    expect(unit).not.toMatch(/^(Requires\w*|BindsTo|WatchdogSec)=/m);
    expect(unit).not.toMatch(/^RestartPreventExitStatus=.*\b(69|70|73|75)\b/m);
  });

  it('allows JIT compilation, and notifications from systemd-notify', () => {
    expect(text).not.toMatch(/^MemoryDenyWriteExecute=/m);
    expect(text).toMatch(/^Type=notify$/m);
    expect(text).toMatch(/^NotifyAccess=all$/m);
  });
});

it.each(globSync('{systemd,registry}/*.service', { cwd: new URL('..', import.meta.url) }))(
  '%s leaves no core dump, and needs no user namespace',
  (path) => {
    const unit = readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
    expect(unit).toMatch(/^LimitCORE=0$/m);
    expect(unit).not.toMatch(/^PrivateUsers=/m);
  },
);
