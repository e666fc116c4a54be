import { AGENT_SETTINGS, FORGE_SETTINGS } from '@hypersync/settings/federation-setting-names';
import type { DemoFlags } from '../commands/federation/demo.ts';
import type { RunFlags } from '../commands/federation/run-options.ts';
import type { ConfigurationFlags } from '../configuration.ts';
import type { AddGroup } from './add.ts';
import { containmentOption } from './containment.ts';
import { addFederationQueries } from './federation-queries.ts';
import { withSettings } from './federation-settings.ts';

const commands = () => import('../commands/federation/index.ts');

/** Registers the `federation` commands. */
export function addFederation(addGroup: AddGroup): void {
  const add = addGroup('federation', 'elect one leader among agents, which alone runs a command or deploys containers');
  const agent = add<ConfigurationFlags>('agent', 'run one agent until SIGTERM or SIGINT', async (context, flags) =>
    (await commands()).agent(context, flags),
  );
  withSettings(agent, AGENT_SETTINGS).addHelpText('after', AGENT);
  const run = add<RunFlags>(
    'run <command...>',
    'run an agent, and the command after -- whenever it leads',
    async (context, flags, args) => (await commands()).run(context, flags, args),
  )
    .usage('[options] -- <command...>')
    .option('--restart <policy>', 'when to start the command again: no, on-failure or always', 'on-failure')
    .option('--restart-delay <duration>', 'wait before a restart; it doubles with each failure', '1s')
    .option('--max-restarts <count>', 'restarts of a failing command in a row before the agent resigns', '3')
    .option('--grace <duration>', 'time from SIGTERM to SIGKILL when the leadership ends', '10s')
    .addOption(containmentOption())
    .option('--alone', 'allow leading with neither a cluster nor a forge');
  withSettings(run, AGENT_SETTINGS).addHelpText('after', RUN);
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

const RUN = `
The command gets HYPERSYNC_FENCING_TOKEN, HYPERSYNC_NODE_ID and HYPERSYNC_ENVIRONMENT, but not the agent's secrets.
It and all its descendants end with the leadership. No container engine is used without --handover-enabled true.
If the command ends and is not restarted, the agent hands over and exits with its status. After SIGTERM or SIGINT it
exits with 0, and with 126 or 127 if the command cannot be started.

Examples:
  hypersync federation run --node-id web-1 --env prod --node-config /etc/hypersync/node.yaml -- ./scheduler
  hypersync federation run --restart always --restart-delay 5m --grace 30s -- ./sync.sh
  hypersync federation run --node-id web-1 --env dev --alone -- printenv HYPERSYNC_FENCING_TOKEN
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
