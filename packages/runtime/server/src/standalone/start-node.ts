import { ClientMemory } from '@hypersync/network/server';
import type { Api, Selection } from '@hypersync/api';
import { codes, HyperSyncError } from '@hypersync/base';
import { planForProcess } from '@hypersync/base/memory-plan';
import { steps } from '@hypersync/base/steps';
import {
  createNode,
  loadClusterKeys,
  lockDataFolder,
  logEvents,
  openClusterLicense,
  type AuditLog,
  type Host,
  type Log,
  type Node,
  type NodeEvent,
  type SecurityProblem,
} from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import type { NodeConfiguration } from '@hypersync/settings';
import { openNodeAudit } from '../audit/node-audit.ts';
import { readBackupStatus } from '../configuration/backup-status.ts';
import { rosterOf } from '../configuration/check-start.ts';
import { dataDirOf } from '../configuration/data-directory.ts';
import { bootstrapMembersOf } from '../configuration/key-files.ts';
import { withPeerNames } from '../configuration/peer-names.ts';
import { initialSelection } from '../configuration/selection.ts';
import type { ServedSecurity } from '../security/served-security.ts';
import { openServer, type ServerConfiguration } from '../server.ts';
import { AccessReloader } from './access-reloader.ts';
import { logMemoryLimit, warnIfClusterOutgrowsMemory } from './memory-log.ts';
import { OptionalServices } from './optional-services.ts';
import { listenersOf, nodeOptions, openTraces, type Variables } from './options.ts';
import { openSecurity } from './own-settings.ts';
import { pendingSelection, type PendingSelection } from './pending-selection.ts';
import { logQuarantines } from './quarantine-log.ts';
import { keepRestartable } from './restartable.ts';
import { joinUpgrades, openUpdaterLink } from './upgrades.ts';

/** What a standalone node takes from its installation and its process. */
export interface StandaloneDeps {
  readonly host: Host;
  readonly catalog: Catalog;
  /** The root of the installation, which holds the default data directory. */
  readonly root: string | null;
  /** The variables that configure tracing and Kubernetes discovery. */
  readonly env: Variables;
  /** The file in which `hypersync backups` records its outcome, for the metrics. */
  readonly backupStatusFile?: string | undefined;
  /** Aborts when the process is asked to stop. */
  readonly signal: AbortSignal;
  /** Registers a listener for requests to reload the node's files. Returns a function that removes it. */
  readonly onReload: (listener: () => void) => () => void;
  /** Called if the node has to wait until a mechanism is selected through the API at this URL. */
  readonly onAwaitingSelection: (apiUrl: string) => Promise<void>;
  /** Called with a sentence while the node waits for its peers before it can start. */
  readonly onWaiting?: (text: string) => void;
  /** Called when the node begins to load its data, which can take long. */
  readonly onLoading?: () => void;
}

/** A running node. Disposing of it closes its listeners, stops it and unlocks its data directory. */
export interface StandaloneNode extends AsyncDisposable {
  readonly node: Node;
  /** The bound address of each listener; null if it is not open. */
  readonly addresses: Readonly<Record<'api' | 'clients' | 'etcd', string | null>>;
}

/**
 * Starts and serves a node with the result of `checkConfiguration`. Unless it returns a node, nothing stays open.
 *
 * @returns Null if the signal aborts while the node waits for a mechanism or for the names of its peers.
 */
export async function startStandaloneNode(
  configuration: NodeConfiguration,
  log: Log,
  deps: StandaloneDeps,
): Promise<StandaloneNode | null> {
  const { host, catalog, root, env, signal, onReload } = deps;
  const dataDir = dataDirOf(root, configuration);
  const options = { ...nodeOptions(host, configuration, dataDir, env), plan: planForProcess(), holdsLock: true };

  await using opened = new AsyncDisposableStack();
  opened.defer(await lockDataFolder(dataDir));
  const link = opened.use(await openUpdaterLink(deps, dataDir, log));
  const license = await openClusterLicense(host, dataDir);
  const { audit, access, security } = await openAccessControl(configuration, { dataDir, log, opened, onReload });

  let node: Node | undefined = undefined;
  const initial = await initialSelection(root, configuration);
  const pending = pendingSelection(host, configuration, dataDir);
  const listeners = listenersOf(configuration, dataDir);
  const serverConfiguration: ServerConfiguration = {
    ...listeners,
    api: listeners.api && {
      ...listeners.api,
      ...(initial === null && { select: pending.select }),
      backups: () => (deps.backupStatusFile === undefined ? null : readBackupStatus(deps.backupStatusFile)),
      certificates: () => (access.credentials === null ? {} : { peers: access.credentials.certificate }),
    },
    host,
    catalog,
    memory: new ClientMemory(options.plan),
    access,
    policy: security.policy,
    audit,
    roster: () => rosterOf(configuration, node?.peers ?? configuration.peers),
  };
  const server = opened.use(await openServer(serverConfiguration, log));
  const { api } = server;
  access.attach({ api });

  const selection = initial ?? (await awaitSelection(pending, api, deps));
  if (selection === null) return null;
  const named = await withPeerNames(configuration, { dataDir, log, signal, onWaiting: deps.onWaiting });
  if (named === null) return null;

  logMemoryLimit(options.plan.limit, log);
  deps.onLoading?.();
  const traces = openTraces(configuration, env, log);
  opened.defer(() => traces?.close());
  const created = createNode({
    ...options,
    ...bootstrapMembersOf(named),
    ...selection,
    credentials: access.credentials,
    check: access.check,
    ...(traces === null ? {} : { traces }),
    witness: witnessOf(log, audit),
  });
  node = opened.adopt(await created.start().catch(link.failStart), (started) => started.stop());

  opened.defer(keepRestartable(host, node));
  const services = opened.use(new OptionalServices(node, configuration, { host, dataDir, api, audit, log }));
  await security.attach(node, services);
  services.requireStarted();
  opened.use(await joinUpgrades(node, { host, license, dataDir, link, log, audit }));
  access.attach({ node: created });
  opened.use(access.watchExpiries(node));

  const { clients, etcd } = opened.use(
    await server.serve({ node, personalData: () => services.personalData, peers: created }),
  );
  access.attach({ clients, etcd });
  warnOfWeaknesses(node, log);
  opened.defer(logQuarantines(host, node, log));

  const addresses = { api: api?.address ?? null, clients: clients?.address ?? null, etcd: etcd?.address ?? null };
  return Object.assign(opened.move(), { node, addresses });
}

interface AccessControlDeps extends Pick<StandaloneDeps, 'onReload'> {
  readonly dataDir: string;
  readonly log: Log;
  readonly opened: AsyncDisposableStack;
}

/** Opens the audit log, and puts the node's certificates, tokens and policy in force until `opened` is disposed. */
async function openAccessControl(
  configuration: NodeConfiguration,
  { dataDir, log, opened, onReload }: AccessControlDeps,
): Promise<{ readonly audit: AuditLog; readonly access: AccessReloader; readonly security: ServedSecurity }> {
  const { audit, problems } = await openNodeAudit(dataDir, configuration.nodeId, log);
  opened.defer(() => audit.close());

  const access = new AccessReloader(configuration, { log, audit });
  if (access.credentials !== null) await loadClusterKeys(dataDir, configuration.nodeId, access.check);
  opened.defer(access.watch());
  opened.defer(onReload(() => void access.reload()));
  const otherProblems = (): readonly SecurityProblem[] => [...access.problems, ...problems()];
  const deps = {
    audit,
    log,
    opened,
    onReload,
    otherProblems,
    expiring: () => access.expiring,
    tokenFile: access.tokenFile,
    tokens: () => access.tokens ?? [],
  };
  const security = await openSecurity(configuration, deps);
  return { audit, access, security };
}

/** Returns a function that writes a node's events to both logs. */
function witnessOf(log: Log, audit: AuditLog): (event: NodeEvent) => void {
  const logEvent = logEvents(log);
  return (event) => {
    logEvent(event);
    audit.witness(event);
  };
}

async function awaitSelection(
  pending: PendingSelection,
  api: Api | null,
  deps: StandaloneDeps,
): Promise<Selection | null> {
  if (api === null)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      'The configuration names no mechanism, and there is no API through which to select one.',
      { hint: 'Set protocol.type, or set api_address and then run hypersync select.' },
    );
  await deps.onAwaitingSelection(api.address);
  return await pending.wait(deps.signal);
}

function warnOfWeaknesses(node: Node, log: Log): void {
  warnIfClusterOutgrowsMemory(node, log);
  if (!node.isMember || node.ended !== null || node.epoch.members.length >= node.descriptor.faults.minNodes) return;
  const advice = `Add members before using it in production: ${steps().addMember}.`;
  log.warn({ event: 'cluster.small' }, `The cluster is too small to tolerate a failure. ${advice}`);
}
