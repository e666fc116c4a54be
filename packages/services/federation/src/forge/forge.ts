import type { AddressInfo } from 'node:net';
import { codes, errorFrom, HyperSyncError, systemClock, type Clock } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { FastifyInstance } from 'fastify';
import { noLog, type Log, type LogLevel } from '../protocol/log.ts';
import type { HistoryEntry } from '../protocol/messages.ts';
import type { Seals } from '../protocol/signing.ts';
import { Authenticator } from './authenticate.ts';
import { LeaseIssuer } from './lease-issuer.ts';
import { LedgerForwarder, ledgerUrl, type LedgerOptions } from './ledger.ts';
import { ForgeMetrics } from './metrics.ts';
import { Resolver } from './resolver.ts';
import type { ServerDeps } from './server.ts';
import { ForgeStore, type HistoryEvent } from './store.ts';

export type { LedgerOptions };

/** The options of a forge: the server that tells federation agents who leads, and records the history of leaders. */
export interface ForgeOptions {
  readonly host: string;
  /** Zero picks a free port. */
  readonly port: number;
  /** Holds the forge's database, including the lease key. It is created if it does not exist. */
  readonly dataDir: string;
  /** The federation secrets. Call `seals.replace()` to rotate them while the forge runs. */
  readonly seals: Seals;
  /** The PEM certificate chain and key with which to serve HTTPS. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  /**
   * Whether anyone who can connect may read the leaders, agents, containers and history. Otherwise an unsigned request
   * may do so only if the forge listens on a loopback address and the request has passed no proxy.
   * @default false
   */
  readonly publicStatus?: boolean | undefined;
  /** The external ledger to which the history of leaders is forwarded. */
  readonly ledger?: LedgerOptions | undefined;
  readonly log?: Log | undefined;
  /** Replaces both the wall clock and the monotonic clock. */
  readonly clock?: Clock | undefined;
}

/** A running forge. */
export interface Forge {
  /** The base URL, with the port that was bound. */
  readonly url: string;
  readonly port: number;
  close(): Promise<void>;
}

/** How often silent nodes are looked for when no request prompts it. */
const EXPIRY_INTERVAL_MS = 1000;
/** The backlog is large enough for all agents to reconnect at once after a restart of the forge. */
const LISTEN_BACKLOG = 4096;

const EVENT_LOG: Readonly<Record<HistoryEntry['kind'], readonly [LogLevel, string]>> = {
  'leader-elected': ['info', 'A leader was elected.'],
  'leader-lost': ['warn', 'The environment has no leader.'],
  'split-brain-detected': ['error', 'Split brain detected.'],
  'split-brain-healed': ['info', 'Split brain healed.'],
};

const FORGE_OPTIONS: OptionRules<ForgeOptions> = {
  host: 'string',
  port: 'number',
  dataDir: 'string',
  publicStatus: 'boolean?',
  seals: 'object',
  tls: { cert: 'any', key: 'any' },
  ledger: { env: 'object?', url: 'string', token: 'string?', ca: 'any', timeoutMs: 'positive?' },
  log: 'function?',
  clock: 'object?',
};

/**
 * Opens the data directory and starts to serve.
 * @throws HS-2511 if another forge has the directory, HS-2512 if it is damaged, HS-2513 if listening fails.
 */
export async function startForge(options: ForgeOptions): Promise<Forge> {
  checkOptions('startForge', options, FORGE_OPTIONS);
  const { log = noLog } = options;
  if (options.ledger !== undefined) ledgerUrl(options.ledger.url);
  const store = new ForgeStore({
    directory: options.dataDir,
    forwards: options.ledger !== undefined,
    onFailure: ({ message }) => log('error', 'The forge cannot write its data.', { reason: message }),
  });
  try {
    const deps = await assemble(store, options);
    await store.durable();
    return startBackgroundWork(await listen(deps, options), deps, options);
  } catch (thrown) {
    await store.close();
    throw thrown;
  }
}

async function assemble(store: ForgeStore, options: ForgeOptions): Promise<ServerDeps> {
  const { seals, tls, log = noLog, clock = systemClock } = options;
  const issuer = await LeaseIssuer.open(store);
  const monotonic = options.clock ?? performance;
  const metrics = new ForgeMetrics(monotonic);
  const ledgerDeps = { store, seals, forgeId: issuer.keyId, clock, log };
  const ledger = options.ledger === undefined ? null : new LedgerForwarder(options.ledger, ledgerDeps);
  const resolver = new Resolver(store, issuer, {
    clock,
    monotonic,
    log,
    agents: store.agents,
    history: (environment) => store.walkHistory(environment),
    save: (record) => store.save(record),
    append: (event, record) => {
      const dropped = store.append(event, record);
      if (dropped > 0) log('error', 'The ledger outbox is full; its oldest entry was dropped.');
      metrics.recorded(event, dropped);
      logEvent(log, event);
      ledger?.wake();
    },
  });
  const authenticator = new Authenticator(seals, store, clock);
  const { host, publicStatus = false } = options;
  return { host, publicStatus, tls, authenticator, resolver, store, issuer, ledger, metrics, clock, log };
}

function logEvent(log: Log, { kind, environment, reason, leader, previous, term, nodes }: HistoryEvent): void {
  const involved = nodes.length > 0 ? { nodes: nodes.join(',') } : { previous };
  log(...EVENT_LOG[kind], { environment, leader, term, reason, ...involved });
}

async function listen(deps: ServerDeps, { host, port }: ForgeOptions): Promise<FastifyInstance> {
  const { createServer } = await import('./server.ts');
  try {
    const app = createServer(deps);
    await app.listen({ host, port, backlog: LISTEN_BACKLOG });
    return app;
  } catch (cause) {
    const over = deps.tls === undefined ? '' : ' with TLS';
    const message = `The forge cannot listen on ${authority(host, port)}${over}: ${errorFrom(cause).message}.`;
    throw new HyperSyncError(codes.forgeListenFailed, message, { cause });
  }
}

function startBackgroundWork(
  app: FastifyInstance,
  { resolver, ledger, store, tls }: ServerDeps,
  { host }: ForgeOptions,
): Forge {
  const timer = setInterval(() => {
    try {
      resolver.current();
    } catch (thrown) {
      // The database has logged its failure, and every request now reports it.
      if (errorFrom(thrown).code !== codes.forgeStorageFailed) throw thrown;
    }
  }, EXPIRY_INTERVAL_MS);
  ledger?.wake();
  const close = async (): Promise<void> => {
    clearInterval(timer);
    await app.close();
    await ledger?.close();
    await store.close();
  };
  let closed: Promise<void> | undefined;
  const { port } = app.server.address() as AddressInfo;
  return { url: `${tls ? 'https' : 'http'}://${authority(host, port)}`, port, close: () => (closed ??= close()) };
}

const authority = (host: string, port: number): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;
