import { NODE_SETTINGS } from '@hypersync/settings/node-setting-names';
import { expect, it } from 'vitest';
import { SPELLINGS } from '../../src/command-line/spellings.ts';
import { convertDurations } from '../../src/commands/serve.ts';
import { settingSources } from '../../src/configuration.ts';
import { commandTree } from '../../src/program.ts';
import { program } from '../program.ts';

const help = async (...words: string[]): Promise<string> => (await program(null, 'help', ...words)).out;

it('names every command on one screen, and describes each with --all', async () => {
  const [brief, full] = [await help(), await help('--all')];
  expect(brief).toMatch(/^(.{0,80}\n){1,24}$/);
  for (const command of commandTree(() => {}).commands) {
    expect(brief.split(/[\s,]+/)).toContain(command.name());
    expect(full).toContain(`\n  ${command.name()} `);
  }
});

it('builds the group that an alias leads to', async () => {
  for (const [alias, target] of Object.entries(SPELLINGS.aliases))
    expect(await help(...alias.split(' '))).toMatch(new RegExp(`^Usage: hypersync ${target} .*Example`, 's'));
});

it('shows only the flags of the subcommand', async () => {
  expect(await help('lease', 'keep-alive')).toContain('--once');
  expect(await help('lease', 'grant')).toMatch(/^Usage: hypersync lease grant (?!.*--once)/s);
});

it('explains every setting of serve', async () => {
  const text = await help('serve');
  for (const { path } of NODE_SETTINGS) expect(text).toContain(`[${path.slice(1).join('.')}]`);
  expect(text).toMatch(/--join <true\|false>\s+whether this node joins/);
});

it('passes durations to the settings that count days or seconds', () => {
  const flags = convertDurations({ auditRetention: '48h', governanceEpochLength: '10m' });
  expect(settingSources({ env: {}, cwd: '/' }, null, flags).flags).toMatchObject({
    'audit-retention-days': '2',
    'governance-epoch-seconds': '600',
  });
});
