import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { withCommonFlags, text, withRegistryFlags } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the command that carries out a cluster's upgrades on this host. */
export function addUpdaterCommand(program: Command, choose: Choose): void {
  const command = program
    .command('updater')
    .description('run beside a node, and install and restart it when its cluster is upgraded')
    .requiredOption('--node <file>', 'the configuration file of the node')
    .requiredOption('--restart <command>', 'shell command that restarts the node, and starts it if it is stopped')
    .option('--data-dir <dir>', 'the data directory of the node, if the file does not name it')
    .option('--start-timeout <duration>', 'roll back if no process of the node appears within this time', '30s')
    .option(
      '--recall-interval <duration>',
      'how often to fetch recalls and renewals; 0s turns it off (default: HYPERSYNC_RECALL_INTERVAL, or 15m)',
    );
  withCommonFlags(withRegistryFlags(command, { withTier: false }))
    .addHelpText('after', EXAMPLES)
    .action(({ node, restart, dataDir, startTimeout, recallInterval, ...options }: Options) => {
      const flags = {
        node: String(node),
        restart: String(restart),
        dataDir: text(dataDir),
        startTimeout: String(startTimeout),
        recallInterval: text(recallInterval),
      };
      const run = async (context: Context): Promise<number> =>
        (await import('../updater/run-updater.ts')).runUpdater(context, flags);
      choose({ command: 'deferred', name: 'updater', run }, options);
    });
}

const EXAMPLES = `
The updater runs until SIGTERM or SIGINT. Start an upgrade with hypersync upgrade.

Examples:
  hyper-install updater --node /etc/hypersync/node.yaml --restart 'systemctl restart my-node'
  hyper-install updater --node node.yaml --restart ./restart.sh --offline /srv/hypersync.bundle
`;
