import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PACKAGE_DIR } from './programs.ts';

const read = (name: string): string => readFileSync(join(PACKAGE_DIR, 'registry', name), 'utf8');
const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' });

it.each([
  ['without', ''],
  ['with', read('fleet/notify.conf')],
])('the units of the fleet are valid %s notifications, and have an exposure score of at most 2.0', (_, notify) => {
  const folder = mkdtempSync(join(tmpdir(), 'units-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (name: string, dropIn = ''): string => {
    // systemd also looks for the program, which is not installed here.
    writeFileSync(join(folder, name), read(name).replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true') + dropIn);
    return join(folder, name);
  };
  const services = [
    write('hyper-publish-advance.service', notify),
    write('hyper-registry.service', read('fleet/reports.conf')),
  ];
  const verified = analyze('verify', '--man=no', ...services, write('hyper-publish-advance.timer'));
  expect(verified).toMatchObject({ status: 0, stdout: '', stderr: '' });
  for (const path of services)
    expect(analyze('security', '--offline=true', '--threshold=20', '--no-pager', path)).toMatchObject({ status: 0 });
});
