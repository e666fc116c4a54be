import { Option } from 'commander';
import { examples } from '@hypersync/base/command-line';
import type { CertsFlags } from '../commands/certs.ts';
import type { DemoFlags } from '../commands/demo.ts';
import type { ConfigurationFlags } from '../configuration.ts';
import { SERVE_FLAGS } from '../generated/serve-flags.ts';
import type { Add } from './add.ts';

/** Registers the commands that set up and run nodes. */
export function addNodes(add: Add): void {
  add<DemoFlags>('demo', 'run a temporary cluster of processes on this machine', async (context, flags) =>
    (await import('../commands/demo.ts')).demo(context, flags),
  )
    .option('--nodes <count>', 'number of nodes (default: 3, or what the mechanism, tier and license allow)')
    .option('--mechanism <id>', 'mechanism to run (default: the installed one with the strongest guarantee)')
    .addHelpText('after', examples('hypersync demo', 'hypersync demo --nodes 5 --mechanism raft'));
  add<CertsFlags>(
    'certs',
    'generate certificates, keys and configurations for nodes, and certificates for clients',
    async (context, flags) => (await import('../commands/certs.ts')).certs(context, flags),
  )
    .option('--nodes <list>', 'comma-separated name=host:port of each node')
    .option('--clients <list>', 'comma-separated name=role of each client; roles are read, write and admin')
    .option(
      '--dns-names <list>',
      "comma-separated further names or IP addresses for every node, such as a load balancer's",
    )
    .option('--open-api', "let every user of a node's host use its REST API as an administrator, for a trial")
    .addOption(
      new Option('--closed-api', "require credentials on each node's REST API, which is the default").conflicts(
        'openApi',
      ),
    )
    .option('--out <dir>', 'output directory', 'cluster')
    .option(
      '--mechanism <id>',
      'initial mechanism (default: the one with the strongest guarantee for the cluster size)',
    )
    .addHelpText(
      'after',
      examples('hypersync certs --nodes a=10.0.0.1:7000,b=10.0.0.2:7000,c=10.0.0.3:7000 --clients shop=write'),
    );
  add(
    'validate [file]',
    'check a configuration file, and the keys and certificates that it names',
    async (context, _flags, [file]) => (await import('../commands/validate.ts')).validate(context, file),
  )
    .option('--strict', 'refuse an access policy that may leave a client unconfined, which is the default')
    .addHelpText('after', examples('hypersync validate cluster/a/node.yaml'));
  const serve = add<ConfigurationFlags>(
    'serve',
    'run one node until SIGTERM or SIGINT',
    async (context, { checkGeneration: generation, ...given }) => {
      const commands = await import('../commands/serve.ts');
      const flags = commands.convertDurations(given);
      return typeof generation === 'string'
        ? commands.checkGeneration(context, flags, generation)
        : commands.serve(context, flags);
    },
  ).option('--config <file>', CONFIG);
  serve.addOption(serve.createOption('--check-generation <number>', 'check a generation and exit').hideHelp());
  for (const [heading, flags, description] of SERVE_FLAGS)
    serve.addOption(serve.createOption(flags, description).helpGroup(heading));
  serve.addHelpText('after', SERVE).configureHelp({
    // The flags are too long to leave room for a second column.
    formatItem: (term, _width, description, help) =>
      `  ${term}\n${help.boxWrap(description, (help.helpWidth ?? 80) - 6).replaceAll(/^/gm, '      ')}`,
  });
}

const CONFIG =
  'YAML configuration file (default: CONSENSUS_CONFIG, ~/.config/hypersync/node.yaml, /etc/hypersync/[NAME/]node.yaml)';

const SERVE = `
Flags override environment variables (--node-id overrides CONSENSUS_NODE_ID), which override the file.
The name in brackets is the setting's key in the file, below consensus.
SIGTERM and SIGINT stop the node gracefully: it transfers leadership and answers open requests.
SIGHUP reloads certificates and tokens.
As a service of systemd, the node waits for an address, a file, a mount or a valid certificate instead of exiting.

Examples:
  hypersync serve --config /etc/hypersync/node.yaml
  hypersync serve --config cluster/d/node.yaml --join true --log-level debug
  hypersync certs --nodes a=127.0.0.1:7001,b=127.0.0.1:7002,c=127.0.0.1:7003 --out cluster    # generate three configurations
`;
