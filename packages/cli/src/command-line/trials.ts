import type { RunFlags, SelfTestFlags } from '../commands/installed.ts';
import type { AuditFlags } from '../commands/records.ts';
import type { RecoverFlags } from '../commands/recover.ts';
import type { ReplayFlags } from '../commands/replay.ts';
import type { BundleFlags } from '../commands/support-bundle.ts';
import { collect, type Add } from './add.ts';
import { viaApi } from './cluster.ts';

/** What tries things out, and what finds out why they went wrong. */
export function addTrials(add: Add): void {
  const installed = () => import('../commands/installed.ts');
  const online = () => import('../commands/online.ts');
  add<SelfTestFlags>('self-test', 'load every plugin and have a small cluster of each agree', async (context, flags) =>
    (await installed()).selfTestInstalled(context, flags),
  )
    .option('--mechanism <id>', 'only this one (may be repeated)', collect)
    .option('--timeout <seconds>', 'for all together', '60')
    .option('--generation <number>', 'another generation than the current one');
  add<RunFlags>(
    'run',
    'a cluster in this process: propose values, print what each node decided',
    async (context, flags) => (await installed()).run(context, flags),
  )
    .option('--mechanism <id>', 'which one', collect)
    .option('--nodes <count>', 'how many (default: the smallest sensible cluster)')
    .option('--propose <value>', 'may be repeated', collect)
    .option('--key <key>', 'propose the values under this key')
    .option('--config <json>', 'keys over the defaults of the mechanism, as one JSON object')
    .option('--timeout <seconds>', 'for each proposal', '30')
    .option('--generation <number>', 'another generation than the current one');
  add('explain <code>', 'what an error code means and what to do', async (context, _, [code]) =>
    (await import('../commands/offline.ts')).explain(context, code!),
  );
  add<AuditFlags>(
    'audit <action> [data-dir]',
    'verify: whether the audit log of a node is as it was written',
    async (context, flags, args) => (await online()).audit(context, flags, args),
  )
    .option('--config <file>', 'configuration of the node, in place of its data folder')
    .option('--head <number:hash>', 'an entry that was written down elsewhere, and must be there');
  add<RecoverFlags>('recover', 'go on from one member, after the others are lost for good', async (context, flags) =>
    (await online()).recover(context, flags),
  )
    .option('--config <file>', 'configuration of the node that is left; its peers are the new members')
    .option('--data-dir <dir>', 'where its data is, if it was started with this flag, as services are')
    .option('--force-new-cluster', 'that the others will never come back')
    .addHelpText('after', RECOVER);
  add<ReplayFlags>(
    'replay [file-or-data-dir...]',
    'ask the mechanism again what nodes asked it, tell the story, and check what it promises',
    async (context, flags, named) => (await online()).replay(context, flags, named),
  )
    .option('--config <file>', 'configuration of the node, in place of its data folder')
    .option('--epoch <number>', 'of a data folder (default: the newest that was recorded)')
    .option('--incarnation <number>', 'which start of the mechanism in that epoch (default: the last)')
    .option('--generation <number>', 'take the plugin of another generation than the current one')
    .option('--save <file>', 'replay nothing: write the record as one file, to be replayed elsewhere')
    .addHelpText('after', REPLAY);
  viaApi(
    add<BundleFlags>('support-bundle', 'one readable file for whoever is to help', async (context, flags) =>
      (await online()).supportBundle(context, flags),
    ).option('--out <file>', 'where to'),
  );
}

const RECOVER = `
Stop the node first. Its copy of the log becomes the beginning of a later epoch, with the members that its configuration names now;
what only the lost ones knew is gone. The other members then start with empty data folders and --join true.

Example:
  hypersync recover --config node.yaml --force-new-cluster
  hypersync recover --config /etc/hypersync/a/node.yaml --data-dir /var/lib/hypersync-nodes/a --force-new-cluster    a service
`;

const REPLAY = `
A node records only with record: true. A record holds keys and values of the cluster, and cannot be redacted.

Examples:
  hypersync replay --save a.record /var/lib/hypersync-nodes/a    on the host of the node
  hypersync replay a.record b.record                             wherever the same version of the plugin is installed
`;
