import { AGENT_SETTINGS, FORGE_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { DemoFlags } from '../commands/federation/demo.ts';
import type { ConfigurationFlags } from '../configuration.ts';
import type { AddGroup } from './add.ts';
import { addFederationQueries } from './federation-queries.ts';
import { withSettings } from './federation-settings.ts';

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
  addFederationQueries(add);
  add<DemoFlags>('demo', 'show an election and a failover on this machine', async (context, flags) =>
    (await commands()).demo(context, flags),
  )
    .option('--keep', 'keep running after the failover until interrupted, to look at the forge in a browser')
    .addHelpText('after', DEMO);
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

const DEMO = `
The demo starts a forge and three agent processes on loopback, kills the leader, and removes everything afterwards.
It reads no configuration and uses no container engine.

Examples:
  hypersync federation demo
  hypersync federation demo --keep
`;
