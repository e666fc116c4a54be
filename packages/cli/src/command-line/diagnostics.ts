import { examples } from '@hypersync/base/command-line';
import type { RunFlags, SelfTestFlags } from '../commands/installed.ts';
import type { RecoverFlags } from '../commands/data-directory/recover.ts';
import type { WipeFlags } from '../commands/data-directory/wipe.ts';
import type { ReplayFlags } from '../commands/replay.ts';
import type { BundleFlags } from '../commands/support-bundle.ts';
import { collect, type Add } from './add.ts';
import { viaApi } from './cluster.ts';

/** Registers the commands for testing, diagnosis and recovery. */
export function addDiagnostics(add: Add): void {
  const installed = () => import('../commands/installed.ts');
  add<SelfTestFlags>(
    'self-test',
    'load every plugin and check that a small cluster of each reaches agreement',
    async (context, flags) => (await installed()).selfTestInstalled(context, flags),
  )
    .option('--mechanism <id>', 'test only this mechanism (repeatable)', collect)
    .option('--timeout <duration>', 'timeout for the whole test', '1m')
    .option('--generation <number>', 'use this generation instead of the current one')
    .addHelpText('after', examples('hypersync self-test', 'hypersync self-test --mechanism raft --timeout 2m'));
  add<RunFlags>(
    'run',
    'run a cluster in this process, propose values and print the decisions of each node',
    async (context, flags) => (await installed()).run(context, flags),
  )
    .option('--mechanism <id>', 'mechanism to run', collect)
    .option('--nodes <count>', 'number of nodes (default: the minimum for the mechanism)')
    .option('--propose <value>', 'value to propose (repeatable)', collect)
    .option('--key <key>', 'propose the values under this key')
    .option('--config <json>', 'overrides for the default configuration of the mechanism, as a JSON object')
    .option('--timeout <duration>', 'timeout for each proposal', '30s')
    .option('--generation <number>', 'use this generation instead of the current one')
    .addHelpText('after', examples('hypersync run --mechanism raft --nodes 3 --propose hello'));
  add('explain <code>', 'show the cause and remedy of an error code', async (context, _, [code]) =>
    (await import('../commands/offline.ts')).explain(context, code!),
  ).addHelpText('after', examples('hypersync explain HS-2213'));
  add<RecoverFlags>(
    'recover',
    'restart a cluster from one member after its quorum is permanently lost',
    async (context, flags) => (await import('../commands/data-directory/recover.ts')).recover(context, flags),
  )
    .option('--config <file>', 'configuration file of the surviving node')
    .option('--data-dir <dir>', 'data directory (default: that of the service, or else of the configuration)')
    .option('--members <names>', 'members to keep, separated by commas (default: those of the last epoch)')
    .option('--force-new-cluster', 'confirm that the lost members will never return')
    .option('--to <mechanism>', 'start with another mechanism, because the plugin of the present one keeps crashing')
    .option('--allow-weaker', 'accept a removed node or, with --to, the loss of writes that the plugin cannot read')
    .addHelpText('after', RECOVER);
  add<WipeFlags>('wipe', 'destroy the data and the data keys of a removed node', async (context, flags) =>
    (await import('../commands/data-directory/wipe.ts')).wipe(context, flags),
  )
    .option('--config <file>', 'configuration file of the stopped node')
    .option('--data-dir <dir>', 'data directory (default: that of the service, or else of the configuration)')
    .option('--cluster-file <file>', 'cluster file (default: that of the service, or else of the configuration)')
    .option('--force', 'wipe a node that is still a member, or has missed its removal')
    .option('--forget-cluster', 'also reset the cluster file, so that the node can found or join another cluster')
    .addHelpText('after', '\nExample:\n  hypersync wipe --config cluster/c/node.yaml\n');
  add<ReplayFlags>(
    'replay [file-or-data-dir...]',
    'replay recorded mechanism calls, print the trace and check the guarantees',
    async (context, flags, named) => (await import('../commands/replay.ts')).replay(context, flags, named),
  )
    .option('--config <file>', 'configuration file of the node, instead of its data directory')
    .option('--epoch <number>', 'epoch to read from a data directory (default: the newest recorded)')
    .option('--incarnation <number>', 'which start of the mechanism within the epoch to replay (default: the last)')
    .option('--generation <number>', 'use the plugin of this generation instead of the current one')
    .option('--save <file>', 'save the recording as one file, to replay elsewhere, instead of replaying it')
    .addHelpText('after', REPLAY);
  viaApi(
    add<BundleFlags>(
      'support-bundle',
      'write diagnostic information to one JSON file for support',
      async (context, flags) => (await import('../commands/online.ts')).supportBundle(context, flags),
    )
      .option('--out <file>', 'output file')
      .addHelpText('after', examples('hypersync support-bundle --out support.json')),
  );
}

const RECOVER = `
Stop the node first. Its copy of the log becomes the initial state of a later epoch, with the members of its last
epoch. If you have edited the peers in its configuration, those become the members instead. Decisions that only the
lost members had are discarded. Then start the members that were kept with empty data directories and --join true.
A node that was left out must also be added with hypersync members add.

Examples:
  hypersync recover --config node.yaml --force-new-cluster
  hypersync recover --config node.yaml --force-new-cluster --members a         # the other hosts are gone
  hypersync recover --config node.yaml --force-new-cluster --to raft           # the plugin keeps crashing
  hypersync recover --config /etc/hypersync/a/node.yaml --force-new-cluster    # a service
`;

const REPLAY = `
A node records calls only if its configuration has record: true. A recording contains keys and values of the cluster
and cannot be redacted.

Examples:
  hypersync replay --save a.record /var/lib/hypersync-nodes/a    # on the host of the node
  hypersync replay a.record b.record                             # on any host with the same plugin version
`;
