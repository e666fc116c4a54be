import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { errorFrom } from '@hypersync/base';
import {
  installationIdentity,
  isOfferReply,
  isUpdaterState,
  receiveLines,
  shape,
  socketAddress,
  type NodeState,
  type OfferResult,
  type Selector,
  type UpdaterState,
} from '@hypersync/base/updater';

const HEARTBEAT_MS = 1000;
const OFFER_TIMEOUT_MS = 60_000;
/** Reports are dropped while a hung updater has this much unread. */
const MAX_BUFFERED_BYTES = 64 * 1024;

/**
 * The node's end of the socket to its updater. Open it before the node starts, so that the updater can tell a node that
 * is loading its data from one that has died.
 */
export class UpdaterLink implements Disposable {
  readonly run = randomInt(2 ** 47);
  /** Called when the updater has reported or disconnected. */
  onChange: () => void = () => {};
  readonly #resources = new DisposableStack();
  readonly #offers = new Map<number, (result: OfferResult) => void>();
  #own: NodeState;
  #socket: Socket | null = null;
  #updater: UpdaterState | null = null;
  #lastId = 0;

  constructor(generation: number, root: string | null) {
    const start = { phase: 'starting', failure: null, mayRestart: true, order: null } as const;
    const installation = root === null ? null : installationIdentity(root);
    this.#own = { type: 'node', run: this.run, installation, generation, ...start };
  }

  /** Listens in the data directory, whose lock the caller holds. Throws the system's error if it cannot. */
  async listen(dataDir: string): Promise<void> {
    const { path } = this.#resources.use(socketAddress(dataDir));
    rmSync(path, { force: true });
    const server = createServer((socket) => this.#accept(socket)).listen(path);
    await once(server.unref(), 'listening');
    this.#resources.defer(() => void server.close());
    chmodSync(path, 0o600);
    const heartbeat = setInterval(() => this.#send(this.#own), HEARTBEAT_MS).unref();
    this.#resources.defer(() => clearInterval(heartbeat));
  }

  /** The updater's last report; null while none is connected. */
  get updater(): UpdaterState | null {
    return this.#updater;
  }

  /** Tells the updater about a change. Once the phase is `stopping`, further changes are ignored. */
  tell(change: Partial<Pick<NodeState, 'phase' | 'order' | 'mayRestart' | 'failure' | 'license'>>): void {
    const next = { ...this.#own, ...change };
    if (this.#own.phase === 'stopping' || JSON.stringify(next) === JSON.stringify(this.#own)) return;
    this.#own = next;
    this.#send(next);
  }

  /** Tells the updater why the node did not start, and throws that error again. */
  readonly failStart = (thrown: unknown): never => {
    const { code, message } = errorFrom(thrown);
    this.tell({ failure: shape.clip(`${code}: ${message}`) });
    throw thrown;
  };

  /** Asks what the host would install. It never rejects. */
  async offer(selector: Selector): Promise<OfferResult> {
    if (this.#updater === null) return refusal('It has no updater. Start hyper-install updater on its host.');
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers<OfferResult>();
    const late = refusal(`Its updater did not answer within ${OFFER_TIMEOUT_MS / 1000} s.`);
    const timer = setTimeout(resolve, OFFER_TIMEOUT_MS, late).unref();
    this.#offers.set(id, resolve);
    this.#send({ type: 'ask', id, selector });
    const { offer, problem } = await promise;
    clearTimeout(timer);
    this.#offers.delete(id);
    return { offer, problem };
  }

  [Symbol.dispose](): void {
    this.onChange = () => {};
    this.#socket?.end();
    this.#resources.dispose();
  }

  #accept(socket: Socket): void {
    // Replacing the connection would look like a crash of this node to the first updater.
    if (this.#socket !== null) return void socket.destroy();
    this.#socket = socket.unref();
    receiveLines(socket, (line) => this.#receive(line));
    socket.once('close', () => {
      this.#socket = null;
      this.#updater = null;
      for (const resolve of this.#offers.values()) resolve(refusal('Its updater has stopped.'));
      this.onChange();
    });
    this.#send(this.#own);
  }

  #receive(line: Uint8Array): void {
    const reply = shape.decode(line, isOfferReply);
    if (reply !== null) return this.#offers.get(reply.id)?.(reply);
    this.#updater = shape.decode(line, isUpdaterState) ?? this.#updater;
    this.onChange();
  }

  #send(message: object): void {
    const socket = this.#socket;
    if (socket?.writable === true && socket.writableLength < MAX_BUFFERED_BYTES)
      socket.write(`${JSON.stringify(message)}\n`);
  }
}

const refusal = (problem: string): OfferResult => ({ offer: null, problem });
