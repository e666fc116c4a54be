import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { programWith } from '../program.ts';
import { FakeSystem } from './fake-system.ts';

const UNITS = ['hypersync-federation@job.service', 'hypersync-updater@a.service', 'hypersync@a.service'];

/** Returns the section `units` of a bundle from a host whose units have logged these messages. */
async function unitsWith(messages: readonly string[]): Promise<Record<string, { readonly journal: string[] }>> {
  const system = new FakeSystem();
  const states = UNITS.map((unit) => `Id=${unit}\nActiveState=active\nEnvironment=PROXY=hunter2\n`);
  const entries = messages.map((MESSAGE) => JSON.stringify({ MESSAGE, PRIORITY: '3', __REALTIME_TIMESTAMP: '0' }));
  system.program('systemctl', `cat ${system.write('/states', states.join('\n'))}`);
  system.program('journalctl', `cat ${system.write('/entries', entries.join('\n'))}`);
  const file = `${system.root}/bundle.json`;
  await programWith({ env: { PATH: system.path } }, null, 'support-bundle', '--out', file);
  return JSON.parse(readFileSync(file, 'utf8')).units;
}

it("a support bundle has each unit's state and journal, but no variables and no guarded command's output", async () => {
  const message = 'Cannot read /var/lib/hypersync-nodes/a/epochs/1/begin of node "a" (HS-2027).';
  const journal = [`1970-01-01T00:00:00.000Z err ${message}`];
  expect(await unitsWith([message])).toEqual({
    [UNITS[0]!]: { state: { Id: UNITS[0], ActiveState: 'active' }, journal: { missing: expect.any(String) } },
    [UNITS[1]!]: { state: { Id: UNITS[1], ActiveState: 'active' }, journal },
    [UNITS[2]!]: { state: { Id: UNITS[2], ActiveState: 'active' }, journal },
  });
});

it('a support bundle keeps secrets and the licensee out of the journal', async () => {
  const units = await unitsWith([
    'Using https://ops:hunter2@proxy.example/?key=hunter2 and eyJhunter2hunter2.abc.def',
    'Authorization: Bearer hunter2hunter2',
    'DOMINION_SEAL=hunter2 password: hunter2 {"token":"hunter2"}',
    'MC4CAQAwBQYDK2VwBCIEIhunter2hunter2hunter2hunter2hunter2hunter2A',
    'The license of Globex Inc. expired on 2030-01-01.',
    'License L-4711abcd of Globex was revoked by Acme.',
    'License L-4711abcd is for Globex, but this installation is licensed to Globex Two.',
  ]);
  expect(units[UNITS[2]!]!.journal).toHaveLength(7);
  expect(JSON.stringify(units)).not.toMatch(/hunter2|Globex|4711/);
});

it('a support bundle keeps the newest 128 KiB of a journal', async () => {
  const units = await unitsWith([...Array<string>(499).fill('many words '.repeat(300)), 'The last line.']);
  const { journal } = units[UNITS[2]!]!;
  expect(journal.join('').length).toBeLessThanOrEqual(128 * 1024);
  expect(journal.at(-1)).toContain('The last line.');
});
