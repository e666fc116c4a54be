import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DEPLOYMENT } from '../generate.ts';
import { roleOf, type View } from '../src/compose.ts';
import type { Judgement } from '../src/report.ts';

const ALL = ['n1', 'n2', 'n3'];
const view = (node: string, changes: Partial<Judgement> = {}, members = ALL): View => ({
  kind: 'judgement',
  judgement: { node, isReady: true, up: members, mayStillFail: 1, ...changes },
  members,
});
const denied = (isReady: boolean): View => ({ kind: 'denied', isReady });
const WITHOUT_N3 = { up: ['n1', 'n2'], mayStillFail: 0 };
const RENAMED = ['a', 'b', 'c'];

it.each([
  ['all are up', [view('n1'), view('n2'), view('n3')], 'spare spare spare'],
  ['one is down', [view('n1', WITHOUT_N3), view('n2', WITHOUT_N3)], 'needed needed down'],
  ['one has just failed', [view('n1'), view('n2')], 'needed needed spare'],
  ['one member sees less than the others', [view('n1', WITHOUT_N3), view('n2'), view('n3')], 'needed needed spare'],
  ['the weights allow no failure', ALL.map((id) => view(id, { mayStillFail: 0 })), 'needed needed needed'],
  ['one is left', [view('n1', { isReady: false, up: ['n1'], mayStillFail: -1 })], 'needed down down'],
  ['none answers', [], 'needed needed needed'],
  ['the IDs are not the services', RENAMED.map((id) => view(id, {}, RENAMED)), 'spare spare spare'],
  ['a silent one may have any ID', [view('a', {}, RENAMED), view('b', {}, RENAMED)], 'needed needed needed'],
  ['a policy hides all', [denied(true), denied(true), denied(true)], 'spare spare spare'],
  ['a policy hides all, and one is not ready', [denied(true), denied(true), denied(false)], 'needed needed down'],
  ['a policy hides all, and two are not ready', [denied(true), denied(false), denied(false)], 'needed needed needed'],
])('tells which nodes of a Compose project may stop when %s', (_, answers, roles) => {
  const views = new Map(answers.map((one, i) => [ALL[i]!, one]));
  expect(ALL.map((service) => roleOf(service, ALL, views)).join(' ')).toBe(roles);
});

it('prints the roles when its bundle is piped into Node.js', () => {
  const views = ['n1', 'n2'].map((id) => `${id} true raft ${JSON.stringify(view(id, WITHOUT_N3))}`).join('\n');
  const input = readFileSync(join(DEPLOYMENT, 'generated/compose-probe.mjs'));
  const printed = execFileSync(process.execPath, ['--input-type=module', '-', 'roles', ALL.join('\n'), views], {
    input,
  });
  expect(String(printed)).toBe('n1 needed\nn2 needed\nn3 down\n');
});
