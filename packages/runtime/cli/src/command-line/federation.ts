import {
  AGENT_SETTINGS,
  FORGE_SETTINGS,
  QUERY_SETTINGS,
  type FederationSetting,
} from '@hypersync/settings/federation-setting-names';
import type { Command } from 'commander';
import type { DemoFlags } from '../commands/federation/demo.ts';
import type { HistoryFlags, StatusFlags } from '../commands/federation/queries.ts';
import type { ConfigurationFlags } from '../configuration.ts';
import type { AddGroup } from './add.ts';

const commands = () => import('../commands/federation/index.ts');

/** Registers the `federation` commands. */
export function addFederation(addGroup: AddGroup): void {
  const add = addGroup('federation', 'elect one leader among agents, which alone deploys containers');
  const agent = add<ConfigurationFlags>('agent', 'run one agent until SIGTERM or SIGINT', async (context, flags) =>
    (await commands()).agent(context, flags),
  );
  withSettings(agent, AGENT_SETTINGS).addHelpText('after', AGENT);
  const forge = add<ConfigurationFlags>(
    'forge',
    'run the forge, which tells agents who leads, until SIGTERM or SIGINT',
    async (context, flags) => (await commands()).forge(context, flags),
  );
  withSettings(forge, FORGE_SETTINGS).addHelpText('after', FORGE);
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
  add<DemoFlags>('demo', 'show an election and a failover on this machine', async (context, flags) =>
    (await commands()).demo(context, flags),
  )
    .option('--keep', 'keep running after the failover until interrupted, to look at the forge in a browser')
    .addHelpText('after', DEMO);
}

const PLACEHOLDERS = { text: 'value', file: 'path', url: 'url', number: 'number', seconds: 'seconds', switch: 'bool' };

function withSettings(command: Command, settings: readonly FederationSetting[]): Command {
  command.option('--config <file>', 'YAML configuration file (BRH_CONFIG; default: ./bridge.runtime.yaml)');
  for (const { name, variable, kind, summary } of settings)
    command.option(`--${name} <${PLACEHOLDERS[kind]}>`, `${summary} (${variable})`);
  return command;
}

const AGENT = `
Flags override environment variables, which override the file. DOMINION_SEAL and BRH_DEPLOY_TOKEN give the secrets
without a file, and DOCKER_HOST names the container engine. With neither a forge nor a cluster, the agent leads alone.
SIGTERM and SIGINT hand the leadership over and stop the agent. SIGHUP reloads the seal and deploy token files.

Examples:
  BRH_NODE_ID=web-1 BRH_ENV=dev hypersync federation agent
  hypersync federation agent --node-id web-1 --env prod --forge dominion://forge.example.com --seal-file seal
  hypersync federation agent --node-id web-1 --env prod --node-config /etc/hypersync/node.yaml    # consensus-lease
`;

const FORGE = `
Flags override environment variables, which override the file. DOMINION_SEAL and FORGE_LEDGER_TOKEN give the secrets
without a file. SIGHUP reloads the seal file. Open the forge's URL in a browser for a live view.

Examples:
  openssl rand -hex 32 > seal
  hypersync federation forge --listen 127.0.0.1:7879 --data-dir forge-data --seal-file seal
`;

const STATUS = `
Examples:
  hypersync federation status --forge dominion://forge.example.com
  hypersync federation status --agent http://127.0.0.1:7878 --output json
`;

const HISTORY = `
Examples:
  hypersync federation history --forge dominion://forge.example.com --env prod --limit 10
`;

const DEMO = `
The demo starts a forge and three agent processes on loopback, kills the leader, and removes everything afterwards.
It reads no configuration and uses no container engine.

Examples:
  hypersync federation demo
  hypersync federation demo --keep
`;
