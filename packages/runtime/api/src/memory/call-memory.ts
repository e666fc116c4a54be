import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { COSTS, Intake, noMemoryFor, Room, SocketHolder } from '@hypersync/network/server';
import { type Claim, type ClientMemory } from '@hypersync/network/server';

/**
 * The calls that wait for each connection to close. Node.js does not tell a pipelined response that its connection has
 * closed, so one listener on the socket tells all of its calls.
 */
const closeListeners = new WeakMap<Socket, Set<() => void>>();

function onClose(socket: Socket, response: ServerResponse, listener: () => void): void {
  if (socket.destroyed) return listener();
  const listeners = closeListeners.get(socket) ?? new Set();
  if (!closeListeners.has(socket)) {
    closeListeners.set(socket, listeners);
    socket.once('close', () => listeners.forEach((each) => each()));
  }
  const once = (): void => {
    if (listeners.delete(once)) listener();
  };
  listeners.add(once);
  response.once('close', once);
}

/** The memory of one request, until both its work and its response have ended. */
export class CallMemory {
  readonly intake: Intake;
  readonly room: Room;
  readonly writeSliceBytes: number;
  readonly #memory: ClientMemory;
  readonly #client: string;
  readonly #holder: SocketHolder;
  #held: number = COSTS.call;
  #request: Claim | null = null;
  #response: Claim | null = null;
  #isWorking = false;
  #isClosed = false;

  constructor(memory: ClientMemory, client: string, response: ServerResponse) {
    const { socket } = response.req;
    this.#memory = memory;
    this.writeSliceBytes = memory.plan.writeSliceBytes;
    this.#client = client;
    this.#holder = new SocketHolder(socket, () => memory.sendQueues.reset(socket));
    this.intake = new Intake(memory, client);
    this.room = new Room(memory.responses, client);
    // The number of connections bounds these calls, so none is refused, and a probe is always answered.
    memory.connections.add(client, this.#held);
    onClose(socket, response, () => {
      this.#isClosed = true;
      this.intake.close();
      this.room.close();
      this.#freeIfOver();
    });
  }

  /**
   * Counts memory among the caller's connections for the rest of the call.
   * @throws HS-2212 if there is none.
   */
  hold(bytes: number, what: string): void {
    if (!this.#memory.connections.take(this.#client, bytes, 'lasting')) throw noMemoryFor(what);
    this.#held += bytes;
  }

  /** Keeps the request's memory during its work, even if the caller goes away. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    this.#request = this.intake.take();
    this.#isWorking = true;
    try {
      return await work();
    } finally {
      this.#isWorking = false;
      // Fastify keeps the body until the caller has read the response.
      this.#request?.settle(this.#request.bytes, this.#holder);
      this.#freeIfOver();
    }
  }

  /** Counts what is being sent, in place of what was reserved or sent before. */
  sending(bytes: number): void {
    this.#response?.release();
    this.#holder.noteProgress();
    this.#memory.sendQueues.noteOutput(bytes);
    this.#response = this.room.take(bytes, this.#holder);
  }

  #freeIfOver(): void {
    if (this.#isWorking || !this.#isClosed) return;
    this.#request?.release();
    this.#response?.release();
    this.#memory.connections.free(this.#client, this.#held);
    this.#held = 0;
  }
}
