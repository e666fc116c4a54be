import { describe, expect, it } from 'vitest';
import { runToCompletion } from '../harness/process.ts';
import { PACKAGES } from '../tidy/layers.ts';
import { cpuSecondsSoFar } from './cpu-time.ts';
import { pathsIn, select } from './selection.ts';
import { quickFilesOf } from './quick-files.ts';
import { SUITES } from './suites.ts';
import { progressLine, summarize, type FileReport } from './summary.ts';

describe('the arguments of npm test', () => {
  it('select the checks and the quick suites by default, and everything in strict mode', () => {
    expect(select([], false)).toMatchObject({ hasChecks: true, isQuick: true });
    expect(select([], false).suites).not.toContain('integration');
    expect(select([], true)).toMatchObject({ isQuick: false, suites: expect.arrayContaining(['integration']) });
  });

  it('select the checks and every suite with "all", and those that need outside programs only if they are named too', () => {
    const names = SUITES.map(({ name }) => name);
    const optional = ['integration', 'tutorials', 'node-versions', 'hosts', 'containers'];
    const suites = names.filter((name) => !optional.includes(name));
    expect(select(['all'], false)).toMatchObject({ hasChecks: true, isQuick: false, suites, vitestArgs: [] });
    expect(select(['all', ...optional], false).suites).toEqual(names);
  });

  it('pass a path on to Vitest, without the checks and with its slow tests', () => {
    const selection = select(['packages/base'], false);
    expect(selection).toMatchObject({ hasChecks: false, isQuick: false, vitestArgs: ['packages/base'] });
    expect(selection.suites).toContain('compat');
    expect(selection.suites).not.toContain('integration');
  });

  it('include the integration suite if it or one of its files is named', () => {
    expect(select(['integration', 'registry'], false)).toMatchObject({ suites: ['integration'] });
    expect(select(['registry/test/bucket.integration.test.ts'], false).suites).toContain('integration');
  });

  it('include the hosts suite if one of its files is named', () => {
    expect(select(['test/hosts/harness.test.ts'], false).suites).toContain('hosts');
  });

  it('tell paths from the values of options', () => {
    expect(pathsIn(['a', '-t', 'name', 'b.test.ts:12', '--bail=1', 'c'])).toEqual(['a', 'b.test.ts', 'c']);
  });

  it('do not mistake a test name for a suite', () => {
    expect(select(['unit', '-t', 'crash'], false)).toMatchObject({ suites: ['unit'], vitestArgs: ['-t', 'crash'] });
  });
});

describe('a plain npm test', () => {
  const files = SUITES.flatMap(quickFilesOf);
  const packages = PACKAGES.map(({ path }) => path);

  it('has tests of every package with code', () => {
    const untested = packages.filter((path) => !files.some((file) => file.startsWith(`${path}/`)));
    expect(untested).toEqual(['schemas', 'manifests']);
  });

  it('has the compliance suite of every mechanism, and the chain from publishing to a migration', () => {
    const mechanisms = packages.filter((path) => path.startsWith('packages/mechanisms/'));
    const wanted = [...mechanisms.map((path) => `${path}/test/compliance.test.ts`), 'test/e2e/smoke.test.ts'];
    expect(wanted.filter((path) => !files.includes(path))).toEqual([]);
  });
});

it('the CPU time of a file includes its child processes', { tags: ['linux'] }, async () => {
  const childSeconds = (): number => {
    const { user, system } = process.cpuUsage();
    return cpuSecondsSoFar() - (user + system) / 1e6;
  };
  const before = childSeconds();
  await runToCompletion(process.execPath, ['-e', 'while (process.cpuUsage().user < 200_000);']);
  expect(childSeconds() - before).toBeGreaterThan(0.15);
});

describe('the summary of a run', () => {
  const file = (facts: Partial<FileReport>): FileReport => ({
    suite: 'unit',
    path: 'a.test.ts',
    seconds: 1,
    cpuSeconds: 0.5,
    passed: 1,
    failures: [],
    skipped: [],
    ...facts,
  });

  it('lists the file with the most CPU time first, and counts skipped tests by reason', () => {
    const skipped = ['x', 'y'].map((name) => ({ name, reason: 'no IPv6' }));
    const { text, isSuccess } = summarize([file({ skipped }), file({ path: 'b.test.ts', cpuSeconds: 9999 })], false);
    expect(text).toMatch(/b\.test\.ts\n.*a\.test\.ts\n\n2 skipped: no IPv6\n2 passed, 0 failed, 2 skipped\n$/);
    expect(isSuccess).toBe(true);
  });

  it('follows a line of progress for each file', () => {
    expect(progressLine(file({}), 7, 120)).toBe('[  7/120] ok         1.0 s    0.5 s CPU  unit    a.test.ts');
    expect(progressLine(file({ failures: ['x'] }), 1, 1)).toContain('FAILED');
    expect(progressLine(file({ passed: 0 }), 1, 1)).toContain('skipped');
  });

  it('fails if a test failed or none ran', () => {
    expect(summarize([file({ failures: ['x'] })], false).isSuccess).toBe(false);
    expect(summarize([file({ passed: 0 })], false).isSuccess).toBe(false);
  });

  it('fails in strict mode on any skip', () => {
    expect(summarize([file({ skipped: [{ name: 'x', reason: 'absent' }] })], true).isSuccess).toBe(false);
  });
});
