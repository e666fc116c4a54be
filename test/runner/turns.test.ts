import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BackgroundProcess } from '../harness/process.ts';
import { runsRealCluster } from './real-clusters.ts';
import { mayStart, Turns } from './turns.ts';

describe('on two cores', () => {
  /** Takes a letter for each file, `C` with a cluster and `o` without, and replaces those that must wait by a dot. */
  function started(files: string, hasSpareTime = false): string {
    const tickets = files.split('').map((kind, index) => ({ id: String(index), pid: 1, hasCluster: kind === 'C' }));
    return tickets.map((own, index) => (mayStart(own, tickets, 2, hasSpareTime) ? files[index] : '.')).join('');
  }

  it('the first two clusters run, whatever else is running or idle', () => {
    expect(started('CCC')).toBe('CC.');
    expect(started('oooCCC', true)).toBe('oo.CC.');
  });

  it('other files fill up to three places, and one more while a core is idle', () => {
    expect(started('oooo')).toBe('ooo.');
    expect(started('Cooo')).toBe('Coo.');
    expect(started('CCCoo')).toBe('CC.o.');
    expect(started('CCCooo', true)).toBe('CC.oo.');
  });
});

describe('runs that share a log', () => {
  function newLog(): string {
    const folder = mkdtempSync(join(tmpdir(), 'turns-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return join(folder, 'log');
  }

  async function expectWaitUntil(log: string, release: () => unknown): Promise<void> {
    const turn = new Turns(log, 1).take(true, new AbortController().signal);
    expect(await Promise.race([turn, sleep(250, 'waiting')])).toBe('waiting');
    await release();
    await turn;
  }

  it('start a cluster only when the turn of the previous one has ended', async () => {
    const log = newLog();
    const first = new AbortController();
    await new Turns(log, 1).take(true, first.signal);
    await expectWaitUntil(log, () => first.abort());
  });

  it('do not wait for a run that was killed', async () => {
    const log = newLog();
    await using other = new BackgroundProcess('sleep', ['600']);
    appendFileSync(log, `+ ticket ${other.child.pid} true\n`);
    await expectWaitUntil(log, () => other.stop('SIGKILL'));
  });
});

it.each([
  ['test/e2e/smoke.test.ts', true],
  ['test/hosts/services.test.ts', true],
  ['test/chaos/minute.test.ts', true],
  ['packages/runtime/host/test/node.test.ts', true],
  ['test/attacks/attacks.test.ts', false],
  ['packages/mechanisms/raft/test/compliance.test.ts', false],
])('whether %s runs a real cluster is recognized as %s', (path, expected) => {
  expect(runsRealCluster(fileURLToPath(new URL(`../../${path}`, import.meta.url)))).toBe(expected);
});
