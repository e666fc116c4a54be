import { statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { recoverNode } from '@hypersync/host';
import { foundersOf, offerOf, readConfiguration, type ConfigurationFlags } from '../configuration.ts';
import { wrongUsage, type Context } from '../context.ts';
import { dataDirOf, hasEpochs } from '../data-directory.ts';
import { withInstallation } from '../installation.ts';

export interface RecoverFlags extends ConfigurationFlags {
  readonly forceNewCluster?: boolean;
}

/** The one way out when a majority is gone for good: what this member has becomes the beginning of a later epoch. */
export async function recover(context: Context, flags: RecoverFlags): Promise<number> {
  if (flags.forceNewCluster !== true)
    throw wrongUsage(
      'This is for a cluster that lost its majority for good; --force-new-cluster says that it has.',
      'While the others may come back, wait for them: what they have decided would be lost.',
    );
  return withInstallation(context, undefined, async (host) => {
    const configuration = readConfiguration(context, flags, offerOf(host, context));
    const self = configuration.nodeId;
    const dataDir = dataDirOf(context, configuration);
    if (!hasEpochs(dataDir))
      throw new HyperSyncError(codes.invalidEpoch, `${dataDir} holds no epoch to recover.`, {
        hint: 'A service, as any node that was started with --data-dir, has its data there: name the folder here, too.',
      });
    // While this is still root: the key may be nobody else's to read.
    const founders = foundersOf(configuration);
    using acting = new DisposableStack();
    acting.defer(actAsOwnerOf(dataDir));
    context.report.note('Reading what this member has; its data folder stays as it is until that is done');
    const { epoch, kept } = await recoverNode({ ...founders, host, dataDir });
    const ids = epoch.members.map(({ id }) => id);
    const body = {
      schemaVersion: 1,
      kind: 'recovered',
      node: self,
      epoch: epoch.number,
      mechanism: epoch.mechanism,
    } as const;
    context.report.result(
      { ...body, members: ids, kept },
      [
        `Epoch ${epoch.number} of ${epoch.mechanism} begins with what ${self} had. Its members: ${ids.join(', ')}.`,
        `The old data is in ${kept}.`,
        `Now start this node, and the others with empty data folders: hypersync serve --config node.yaml --join true${
          configuration.protocol.type === null ? ` --protocol-type ${epoch.mechanism}` : ''
        }`,
      ].join('\n'),
    );
    return 0;
  });
}

/** What root made in the folder of a service, the service could not use. Returns how to be root again. */
function actAsOwnerOf(folder: string): () => void {
  if (process.geteuid?.() !== 0) return () => {};
  const [{ uid, gid }, ownGroup] = [statSync(folder), process.getegid!()];
  process.setegid!(gid);
  process.seteuid!(uid);
  const back = (): void => {
    process.seteuid!(0);
    process.setegid!(ownGroup);
  };
  if (hasEpochs(folder)) return back;
  back();
  throw new HyperSyncError(codes.storageFailed, `${folder} belongs to user ${uid}, who cannot reach it here.`, {
    hint: 'Run this where the node runs: of a volume, in a container that has it.',
  });
}
