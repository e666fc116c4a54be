/** @file `hyper-install updater`: connects the state machine to the node's socket, the installation and the shell. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { systemCodeOf } from '@hypersync/base/system-error';
import {
  installationIdentity,
  isNodeState,
  isOfferRequest,
  receiveLines,
  shape,
  socketAddress,
  type NodeState,
  type Offer,
  type OfferReply,
  type OfferRequest,
  type OfferResult,
  type Selector,
  type UpdaterState,
} from '@hypersync/base/updater';
import { anchorOf, type Context } from '../context.ts';
import { watchSource } from '../desired/source.ts';
import { installedTier } from '../installed.ts';
import { repairInstallation } from '../launchers.ts';
import { HostInstallation } from './installation.ts';
import { openJournal } from './journal.ts';
import { continueWithNewInstaller, watchInstaller } from './new-installer.ts';
import { nodePathsOf } from './node-paths.ts';
import { Updater } from './updater.ts';
import { Upkeep } from './upkeep.ts';

/** The flags of `hyper-install updater`, not yet validated. */
export interface UpdaterFlags {
  readonly node: string;
  readonly restart: string;
  readonly dataDir: string | null;
  readonly startTimeout: string;
  readonly recallInterval: string | null;
}

const BUSY_STEP_MS = 50;
const IDLE_STEP_MS = 250;
const RECONNECT_MS = 100;
const RETRY_MS = 2000;
const START_TIMEOUT_SECONDS = { min: 3, max: 3600 } as const;
const RECALL_INTERVAL_SECONDS = { usual: 900, max: 7 * 86_400 } as const;

/** Runs the updater until SIGTERM or SIGINT. */
export async function runUpdater(context: Context, flags: UpdaterFlags): Promise<number> {
  await runUntilReplaced(context, flags);
  if (!context.environment.interrupted.aborted) continueWithNewInstaller(context);
  return 0;
}

/** Returns after a signal, or once the installation has another installer or source and no upgrade is in progress. */
async function runUntilReplaced(context: Context, flags: UpdaterFlags): Promise<void> {
  const { environment, report, store } = context;
  const startTimeoutMs = 1000 * checkedTimeout(flags);
  const recallIntervalMs = 1000 * checkedRecallInterval(context, flags);
  anchorOf(context);
  if (installedTier(context) === null)
    throw new HyperSyncError(codes.notInstalled, `Nothing is installed in ${store.root}.`);
  const node = nodePathsOf(context, flags.node, flags.dataDir);
  using journal = await openJournal(context, node);
  await journal.save(journal.job);
  // After a self-update, the launchers are still those that the previous installer wrote.
  await repairInstallation(context);
  const log = (message: string): void => report.progress({ event: 'note', message });
  const installation: HostInstallation = new HostInstallation(context, node, () => updater.runningGeneration);
  const restart = (): Promise<string | null> => runRestartCommand(context, flags.restart);
  const now = (): number => performance.now();
  const updater = new Updater(
    { installation, restart, save: (job) => journal.save(job), now, startTimeoutMs, log },
    journal.job,
  );
  const upkeep = new Upkeep(context, recallIntervalMs, now);
  const [hasNewInstaller, hasNewSource] = [watchInstaller(context), watchSource(context)];
  const offer = (selector: Selector): Promise<Offer> => upkeep.pausedFor(() => installation.offer(selector));
  const link = new NodeLink({ updater, upkeep, offer, root: store.root, log });
  report.result(
    { schemaVersion: 1, kind: 'updater', root: store.root, ...node },
    `This is the updater of the node in ${node.dataDir}, for the installation in ${store.root}.`,
  );
  const ended = new AbortController();
  const connected = link.keepConnected(node.dataDir, AbortSignal.any([environment.interrupted, ended.signal]));
  while (!environment.interrupted.aborted) {
    await takeStep(context, updater);
    link.sendState();
    const isUpgrading = updater.status?.isEnded === false;
    if (isUpgrading) await upkeep.stop().then(() => upkeep.makeDue());
    else if (!upkeep.isPaused && (hasNewInstaller() || hasNewSource())) break;
    else upkeep.startDue();
    await delay(isUpgrading ? BUSY_STEP_MS : IDLE_STEP_MS);
  }
  ended.abort();
  await Promise.all([connected, upkeep.stop()]);
}

async function takeStep({ environment, report }: Context, updater: Updater): Promise<void> {
  try {
    await updater.step();
  } catch (thrown) {
    if (environment.interrupted.aborted) return;
    report.progress({ event: 'warning', message: `${errorFrom(thrown).message} The updater will try again.` });
    await delay(RETRY_MS);
  }
}

function checkedRecallInterval({ environment }: Context, { recallInterval }: UpdaterFlags): number {
  const { usual, max } = RECALL_INTERVAL_SECONDS;
  const text = recallInterval ?? (environment.env['HYPERSYNC_RECALL_INTERVAL'] || String(usual));
  const source = recallInterval === null ? 'HYPERSYNC_RECALL_INTERVAL' : '--recall-interval';
  return durationFlag(text, source, { unit: 's', bare: 's', least: 0, most: max });
}

function checkedTimeout({ startTimeout, restart }: UpdaterFlags): number {
  const { min, max } = START_TIMEOUT_SECONDS;
  if (restart.trim() === '') throw new HyperSyncError(codes.invalidUsage, '--restart needs a command.');
  return durationFlag(startTimeout, '--start-timeout', { unit: 's', bare: 's', least: min, most: max });
}

/**
 * Runs the restart command, and resolves to a description of its failure or to null. The command gets its own process
 * group, so that a node that it starts outlives the updater.
 */
function runRestartCommand({ environment: { env, cwd } }: Context, command: string): Promise<string | null> {
  const child = spawn('/bin/sh', ['-c', command], { env, cwd, detached: true, stdio: ['ignore', 2, 2] });
  child.unref();
  return new Promise((resolve) => {
    child.once('error', ({ message }) => resolve(`The restart command could not be run: ${message}.`));
    child.once('exit', (code, signal) =>
      resolve(code === 0 ? null : `The restart command ended with ${code ?? signal}.`),
    );
  });
}

interface LinkDeps {
  readonly updater: Updater;
  readonly upkeep: Upkeep;
  readonly offer: (selector: Selector) => Promise<Offer>;
  readonly root: string;
  readonly log: (message: string) => void;
}

/** The updater's end of the node's socket. */
class NodeLink {
  readonly #updater: Updater;
  readonly #upkeep: Upkeep;
  readonly #makeOffer: LinkDeps['offer'];
  readonly #root: string;
  readonly #log: (message: string) => void;
  /** Set once the other end has shown that it is a node. Nothing is written before that. */
  #socket: Socket | null = null;
  /** Why this updater cannot upgrade the connected node; null if it can. */
  #mismatch: string | null = null;
  #sent = '';
  #offers = Promise.resolve();

  constructor({ updater, upkeep, offer, root, log }: LinkDeps) {
    this.#updater = updater;
    this.#upkeep = upkeep;
    this.#makeOffer = offer;
    this.#root = root;
    this.#log = log;
  }

  async keepConnected(dataDir: string, signal: AbortSignal): Promise<void> {
    let lastObstacle: string | null = null;
    while (!signal.aborted) {
      const obstacle = await this.#serveConnection(dataDir, signal).then(
        (wasAccepted) => (wasAccepted ? null : 'it refuses this updater, as it does if it already has one'),
        (thrown: unknown) => systemCodeOf(thrown) ?? 'error',
      );
      if (obstacle !== null && obstacle !== lastObstacle && !signal.aborted)
        this.#log(`Waiting for a node in ${dataDir} (${obstacle}).`);
      lastObstacle = obstacle;
      await delay(RECONNECT_MS);
    }
  }

  sendState(): void {
    const successor = this.#mismatch === null ? (this.#upkeep.pendingSuccessor ?? undefined) : undefined;
    const state: UpdaterState = { type: 'updater', job: this.#updater.status, successor };
    const line = `${JSON.stringify(state)}\n`;
    if (this.#socket === null || line === this.#sent) return;
    this.#sent = line;
    this.#socket.write(line);
  }

  /** Serves one connection until it closes. Returns whether the node has reported on it. */
  async #serveConnection(dataDir: string, signal: AbortSignal): Promise<boolean> {
    using address = socketAddress(dataDir);
    refuseForeignLinks(address.path);
    const socket = connect(address.path);
    const close = (): void => void socket.destroy();
    const closed = new Promise((resolve) => socket.once('close', resolve));
    receiveLines(socket, (line) => this.#receive(socket, line));
    await once(socket, 'connect');
    signal.addEventListener('abort', close);
    if (signal.aborted) close();
    await closed;
    signal.removeEventListener('abort', close);
    const wasAccepted = this.#socket !== null;
    this.#socket = null;
    this.#sent = '';
    if (!signal.aborted) this.#updater.disconnected();
    return wasAccepted;
  }

  #receive(socket: Socket, line: Uint8Array): void {
    const state = shape.decode(line, isNodeState);
    if (state !== null) {
      if (this.#socket === null) this.#greet(state);
      this.#socket = socket;
      this.#updater.receive(state);
      if (this.#mismatch === null) this.#upkeep.wantLicense(state.license);
      return this.sendState();
    }
    const request = shape.decode(line, isOfferRequest);
    if (request !== null) this.#offers = this.#offers.then(() => this.#answer(socket, request));
  }

  #greet({ installation, generation }: NodeState): void {
    const isForeign = installation !== null && installation !== installationIdentity(this.#root);
    this.#mismatch = isForeign
      ? `The node does not run from the installation of its updater, ${this.#root}. Correct the updater's --root.`
      : null;
    this.#log(this.#mismatch ?? `Connected to the node, which runs generation ${generation}.`);
  }

  async #answer(socket: Socket, request: OfferRequest): Promise<void> {
    const reply: OfferReply = { type: 'offer', id: request.id, ...(await this.#offer(request)) };
    socket.write(`${JSON.stringify(reply)}\n`);
  }

  async #offer({ selector }: OfferRequest): Promise<OfferResult> {
    if (this.#mismatch !== null) return { offer: null, problem: shape.clip(this.#mismatch) };
    try {
      return { offer: await this.#makeOffer(selector), problem: null };
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      return { offer: null, problem: shape.clip(`${code}: ${message}`) };
    }
  }
}
