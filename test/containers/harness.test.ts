import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HISTORY } from '../chaos/check-history.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { Sandbox } from './harness/sandbox.ts';
import { checkWorkload, type Operation } from './harness/workload.ts';

it('a sandbox has no route out, and cannot change the files or the kernel settings of the machine', async () => {
  await using sandbox = new Sandbox();
  await sandbox.untilOpen();
  expect(await sandbox.run('ip route')).toBe('');
  for (const path of ['/', '/sys', '/proc/sys/vm/swappiness'])
    expect(await sandbox.attempt(`test -w ${path}`), path).toMatchObject({ code: 1 });
  expect(await sandbox.run('setpriv --dump | grep bounding')).not.toMatch(/sys_time|sys_module/);
});

it('a sandbox and its programs are removed when the test is killed', async () => {
  const script = `
    const { Sandbox } = await import(${JSON.stringify(new URL('harness/sandbox.ts', import.meta.url).href)});
    const sandbox = new Sandbox();
    await sandbox.untilOpen();
    await sandbox.run('setsid --fork sleep 600 &>/dev/null');
    console.log(sandbox.folder);`;
  await using test = new BackgroundProcess(process.execPath, ['--input-type=module', '--eval', script]);
  const folder = await test.firstLine();
  const paths = [folder, ...readFileSync(join(folder, 'cgroups'), 'utf8').trim().split('\n')];
  const remaining = (): string[] => paths.filter((path) => existsSync(path));
  expect(remaining()).toEqual(paths);

  await test.stop('SIGKILL');
  // Only a control group without processes can be removed.
  await expect.poll(remaining).toEqual([]);
});

it("the workload's check finds a lost write and a stale read, and measures gaps across failed writes", () => {
  const endingWithRead = (output: number | null): Operation[] => [
    { client: 0, op: 'write', key: 'a', value: 1, call: 0, return: 100 },
    { client: 0, op: 'write', key: 'a', value: 2, call: 500, info: true },
    { client: 0, op: 'write', key: 'a', value: 3, call: 2000, return: 2600 },
    { client: 1, op: 'read', key: 'a', output, call: 3000, return: 3100 },
  ];
  expect(checkWorkload(endingWithRead(3))).toEqual({ writes: 2, reads: 1, longestGapSeconds: 2.5 });
  expect(() => checkWorkload(endingWithRead(1))).toThrow('not linearizable');
  expect(() => checkWorkload(endingWithRead(null))).toThrow('not linearizable');
  rmSync(HISTORY);
});
