import { QUERY_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { HistoryFlags, StatusFlags } from '../commands/federation/queries.ts';
import type { Add } from './add.ts';
import { withSettings } from './federation-settings.ts';

const commands = () => import('../commands/federation/index.ts');

/** Registers the `federation` commands that address a running federation. */
export function addFederationQueries(add: Add): void {
  const status = add<StatusFlags>('status', 'show the leader and the agents', async (context, flags) =>
    (await commands()).status(context, flags),
  );
  withSettings(status, QUERY_SETTINGS)
    .option('--agent <url>', 'ask this agent instead of the forge (default without a forge: the local agent)')
    .addHelpText('after', STATUS);
  const history = add<HistoryFlags>('history', 'list leader changes and split brains', async (context, flags) =>
    (await commands()).history(context, flags),
  );
  withSettings(history, QUERY_SETTINGS)
    .option('--limit <count>', 'list at most this many entries, newest first', '100')
    .option('--before <number>', 'list only entries with a lower sequence number')
    .addHelpText('after', HISTORY);
}

const STATUS = `
Examples:
  hypersync federation status --forge dominion://forge.example.com
  hypersync federation status --agent http://127.0.0.1:7878 --output json
`;

const HISTORY = `
Examples:
  hypersync federation history --forge dominion://forge.example.com --env prod --limit 10
`;
