import { expect, it } from 'vitest';
import { SUITES } from '../runner/suites.ts';
import { read } from './source-files.ts';

const script = read('.ci/run');
const words = (text: string, pattern: RegExp): string[] => pattern.exec(text)?.[1]?.split(/,? /) ?? [];

it.each([
  ['JOBS', 'ci.yaml'],
  ['LONG_JOBS', 'scheduled.yaml'],
])('the %s of .ci/run exist, and %s runs exactly those', (list, workflow) => {
  const jobs = words(script, new RegExp(String.raw`readonly ${list}=\((.*)\)`));
  expect(jobs).not.toEqual([]);
  expect(jobs.filter((job) => !script.includes(`job_${job}()`))).toEqual([]);
  expect(words(read(`.github/workflows/${workflow}`), /job: \[(.*)\]/)).toEqual(jobs);
});

it('every suite belongs to a job that runs for each change', () => {
  const [everyChange = ''] = script.split('job_coverage()');
  const named = [...everyChange.matchAll(/npm test -s -- ([a-z0-9 ]+)/g)].flatMap(([, names]) => names!.split(' '));
  expect(named).toEqual(expect.arrayContaining(SUITES.map(({ name }) => name)));
});
