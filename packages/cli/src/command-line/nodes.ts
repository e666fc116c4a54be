import { NODE_SETTINGS } from '@hypersync/settings/node-setting-names';
import type { CertsFlags } from '../commands/certs.ts';
import type { DemoFlags } from '../commands/demo.ts';
import type { ConfigurationFlags } from '../configuration.ts';
import type { Add } from './add.ts';

/** Registers the commands that set up and run nodes. */
export function addNodes(add: Add): void {
  add<DemoFlags>('demo', 'run a temporary cluster of processes on this machine', async (context, flags) =>
    (await import('../commands/demo.ts')).demo(context, flags),
  )
    .option('--nodes <count>', 'number of nodes (default: 3, or what the mechanism, tier and license allow)')
    .option('--mechanism <id>', 'mechanism to run (default: the installed one with the strongest guarantee)');
  add<CertsFlags>(
    'certs',
    'generate certificates, keys and configurations for nodes, and certificates for clients',
    async (context, flags) => (await import('../commands/certs.ts')).certs(context, flags),
  )
    .option('--nodes <list>', 'comma-separated name=host:port of each node')
    .option('--clients <list>', 'comma-separated name=role of each client; roles are read, write and admin')
    .option('--dns-names <list>', 'comma-separated further names for every node, such as that of a load balancer')
    .option('--out <dir>', 'output directory', 'cluster')
    .option('--mechanism <id>', 'initial mechanism (default: the recommended one for the cluster size)');
  add('validate [file]', 'check that a node can start with a configuration file', async (context, _, [file]) =>
    (await import('../commands/online.ts')).validate(context, file),
  );
  const serve = add<ConfigurationFlags>(
    'serve',
    'run one node until SIGTERM or SIGINT',
    async (context, { checkGeneration: generation, ...flags }) =>
      typeof generation === 'string'
        ? (await import('../commands/serve.ts')).checkGeneration(context, flags, generation)
        : (await import('../commands/serve.ts')).serve(context, flags),
  ).option('--config <file>', CONFIG);
  serve.addOption(serve.createOption('--check-generation <number>', 'check a generation and exit').hideHelp());
  for (const { name, path } of NODE_SETTINGS) serve.option(`--${name} <value>`, `overrides ${path.join('.')}`);
  serve.addHelpText('after', SERVE);
}

const CONFIG =
  'YAML configuration file (default: CONSENSUS_CONFIG, ~/.config/hypersync/node.yaml, /etc/hypersync/[NAME/]node.yaml)';

const SERVE = `
Flags override environment variables (--node-id overrides CONSENSUS_NODE_ID), which override the file.
SIGTERM and SIGINT stop the node gracefully: it transfers leadership and answers open requests.
SIGHUP reloads certificates and tokens.
As a service of systemd, the node waits for an address, a file, a mount or a valid certificate instead of exiting.

Examples:
  hypersync serve --config /etc/hypersync/node.yaml
  hypersync certs --nodes a=127.0.0.1:7001,b=127.0.0.1:7002,c=127.0.0.1:7003 --out cluster    # generate three configurations
`;
