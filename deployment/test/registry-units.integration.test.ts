import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PACKAGE_DIR } from './programs.ts';
import { RENEWAL_UNIT, renewalUnit } from './renewal-unit.ts';

const FOLDER = join(PACKAGE_DIR, 'registry');
const SERVICES = ['hyper-registry.service', 'hyper-publish-renew.service'];
const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' });

describe('the systemd units of a registry', () => {
  it.each(SERVICES)('%s has an exposure score of at most 2.0', (name) => {
    const run = analyze('security', '--offline=true', '--threshold=20', '--no-pager', join(FOLDER, name));
    expect(run).toMatchObject({ status: 0, stderr: '', stdout: expect.stringContaining('Overall exposure level') });
  });

  it('stay valid, with an exposure score of at most 2.5, when the renewal has both drop-ins', () => {
    const folder = mkdtempSync(join(tmpdir(), 'units-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, RENEWAL_UNIT);
    writeFileSync(path, renewalUnit(['bucket', 'hsm']).replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true'));
    expect(analyze('verify', '--man=no', path)).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(analyze('security', '--offline=true', '--threshold=25', '--no-pager', path)).toMatchObject({ status: 0 });
  });

  it('have only directives that systemd knows, also with the TLS settings of the README', () => {
    const folder = mkdtempSync(join(tmpdir(), 'units-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [, tls] = /```ini\n(.*?)```/s.exec(readFileSync(join(FOLDER, 'README.md'), 'utf8')) ?? [];
    const paths = [...SERVICES, 'hyper-publish-renew.timer'].map((name) => {
      // systemd also looks for the program, which is not installed here.
      const text = readFileSync(join(FOLDER, name), 'utf8').replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true');
      writeFileSync(join(folder, name), name === 'hyper-registry.service' ? `${text}${tls}` : text);
      return join(folder, name);
    });
    expect(analyze('verify', '--man=no', ...paths)).toMatchObject({ status: 0, stdout: '', stderr: '' });
  });
});
