import { QUERY_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { HistoryFlags, StatusFlags } from '../commands/federation/queries.ts';
import type { SwitchoverFlags } from '../commands/federation/switchover.ts';
import type { Add } from './add.ts';
import { withSettings } from './federation-settings.ts';

const commands = () => import('../commands/federation/index.ts');

/** Registers the `federation` commands that address a running federation. */
export function addFederationQueries(add: Add): void {
  const status = add<StatusFlags>(
    'status',
    'show the leader, the agents and their containers',
    async (context, flags) => (await commands()).status(context, flags),
  );
  withSettings(status, QUERY_SETTINGS)
    .option('--agent <url>', 'ask this agent instead of the forge or the cluster')
    .addHelpText('after', STATUS);
  const history = add<HistoryFlags>('history', 'list leader changes and split brains', async (context, flags) =>
    (await commands()).history(context, flags),
  );
  withSettings(history, QUERY_SETTINGS)
    .option('--limit <count>', 'list at most this many entries, newest first', '100')
    .option('--before <number>', 'list only entries with a lower sequence number')
    .addHelpText('after', HISTORY);
  const switchover = add<SwitchoverFlags>(
    'switchover',
    'hand the leadership to a chosen agent',
    async (context, flags) => (await commands()).switchover(context, flags),
  )
    .requiredOption('--to <node>', 'node ID of the agent that should lead')
    .option('--wait <duration>', 'how long to wait until it leads', '2m');
  withSettings(switchover, QUERY_SETTINGS).addHelpText('after', SWITCHOVER);
}

const STATUS = `
Without a forge, it asks the local agent and, if one is configured, the cluster.

Examples:
  hypersync federation status --forge dominion://forge.example.com
  hypersync federation status --node-config /etc/hypersync/node.yaml
  hypersync federation status --agent http://127.0.0.1:7878 --output json
`;

const HISTORY = `
Examples:
  hypersync federation history --forge dominion://forge.example.com --env prod --limit 10
  hypersync federation history --node-config /etc/hypersync/node.yaml
`;

const SWITCHOVER = `
The chosen agent stays the leader, whatever its priority, until it stops or fails, or until the next switchover.

Examples:
  hypersync federation switchover --to web-2 --env prod --node-config /etc/hypersync/node.yaml
  hypersync federation switchover --to web-2 --env prod --forge dominion://forge.example.com --seal-file seal
`;
