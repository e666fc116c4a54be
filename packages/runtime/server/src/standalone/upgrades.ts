import { addAbortListener } from 'node:events';
import { errorFrom, type HyperSyncError } from '@hypersync/base';
import {
  followDefaults,
  startUnattendedUpgrades,
  startUpgrades,
  UpdaterLink,
  type AuditLog,
  type ClusterLicense,
  type Host,
  type Log,
  type Node,
} from '@hypersync/host';

interface LinkDeps {
  readonly host: Host;
  readonly root: string | null;
  readonly signal: AbortSignal;
}

/** Opens the socket for the node's updater. If that fails, the node still runs, and must be upgraded by hand. */
export async function openUpdaterLink(
  { host, root, signal }: LinkDeps,
  dataDir: string,
  log: Log,
): Promise<UpdaterLink> {
  const link = new UpdaterLink(host.generation, root);
  // An updater takes a process that ends without this notice for a crash. The signal may have arrived already.
  addAbortListener(signal, () => link.tell({ phase: 'stopping' }));
  try {
    await link.listen(dataDir);
  } catch (thrown) {
    log.warn({ event: 'updater.unavailable' }, `No updater can reach this node: ${errorFrom(thrown).message}`);
  }
  return link;
}

interface UpgradeDeps {
  readonly host: Host;
  readonly license: ClusterLicense | null;
  readonly dataDir: string;
  readonly link: UpdaterLink;
  readonly log: Log;
  readonly audit: AuditLog;
}

/** Makes a started node take part in its cluster's upgrades. Dispose of the result before the node stops. */
export async function joinUpgrades(node: Node, { log, audit, ...deps }: UpgradeDeps): Promise<AsyncDisposable> {
  await using opened = new AsyncDisposableStack();
  const onError = ({ code, message }: HyperSyncError): void => log.error({ event: 'upgrade.error', code }, message);
  opened.use(await startUpgrades(node, { ...deps, onError }));
  opened.use(startUnattendedUpgrades(node, { log, audit }));
  opened.use(followDefaults(node, { log, audit }));
  return opened.move();
}
