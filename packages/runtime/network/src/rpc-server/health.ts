import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { status } from '@grpc/grpc-js';
import { Clients } from '../generated/client_pb.ts';
import {
  HealthCheckRequestSchema,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as ServingStatus,
} from '../generated/health_pb.ts';
import { failCall, type Call, type Method } from '../grpc/listener.ts';
import type { TransportTime } from '../primitives/time.ts';

/** The names that can be checked. The empty name stands for the whole server. */
const SERVICES: readonly string[] = ['', Clients.typeName];

/** How often readiness is sampled while a `Watch` call is open, in ms. */
const SAMPLE_MS = 250;

/** The standard health service, `grpc.health.v1.Health`. Like `/readyz`, it requires no credentials. */
export class HealthService {
  readonly #isReady: () => boolean;
  readonly #time: TransportTime;
  /** For each open `Watch` call, a function that sends the status if it has changed. */
  readonly #watches = new Map<Call, () => void>();
  #cancelTimer: (() => void) | null = null;
  #isClosing = false;

  constructor(isReady: () => boolean, time: TransportTime) {
    this.#isReady = isReady;
    this.#time = time;
  }

  get methods(): readonly Method[] {
    return [
      publicMethod('Check', (call, service) => this.#check(call, service)),
      publicMethod('Watch', (call, service) => this.#watch(call, service)),
    ];
  }

  /** Reports NOT_SERVING from now on, and ends the `Watch` calls after telling them. Resolves when they are closed. */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#cancelTimer?.();
    const closed = [...this.#watches].map(([call, update]) => {
      update();
      call.end();
      return new Promise((resolve) => call.once('close', resolve));
    });
    this.#watches.clear();
    await Promise.all(closed);
  }

  #statusOf(service: string): ServingStatus {
    if (!SERVICES.includes(service)) return ServingStatus.SERVICE_UNKNOWN;
    return !this.#isClosing && this.#isReady() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  #check(call: Call, service: string): void {
    if (!SERVICES.includes(service))
      return failCall(call, status.NOT_FOUND, `The service is unknown. Check "${Clients.typeName}" or the empty name.`);
    call.write(response(this.#statusOf(service)));
    call.end();
  }

  #watch(call: Call, service: string): void {
    let sent = this.#statusOf(service);
    call.write(response(sent));
    if (this.#isClosing) return void call.end();
    this.#watches.set(call, () => {
      const current = this.#statusOf(service);
      // A client that is not reading gets the latest status once it does.
      if (current === sent || call.writableNeedDrain) return;
      sent = current;
      call.write(response(current));
    });
    call.once('close', () => this.#watches.delete(call));
    if (this.#cancelTimer === null) this.#sample();
  }

  #sample(): void {
    for (const update of this.#watches.values()) update();
    this.#cancelTimer =
      this.#watches.size === 0
        ? null
        : this.#time.wake(this.#time.monotonic() + SAMPLE_MS * 1000, () => this.#sample());
  }
}

/** Defines a method that anyone may call, and that takes a single `HealthCheckRequest`. */
function publicMethod(name: string, serve: (call: Call, service: string) => void): Method {
  return {
    path: `/grpc.health.v1.Health/${name}`,
    accept(call) {
      const missing = (): void => failCall(call, status.INVALID_ARGUMENT, 'The call has no request message.');
      call.once('end', missing).once('data', (message: Buffer) => {
        call.off('end', missing);
        const service = serviceIn(message);
        if (service === null) failCall(call, status.INVALID_ARGUMENT, 'The request is not a HealthCheckRequest.');
        else serve(call, service);
      });
      return 'anonymous';
    },
  };
}

/** Returns the service that a request names, or null if the request is malformed. */
function serviceIn(message: Buffer): string | null {
  try {
    return fromBinary(HealthCheckRequestSchema, message).service;
  } catch {
    // Decoding works on memory alone, so any error means that the message is malformed.
    return null;
  }
}

function response(serving: ServingStatus): Buffer {
  return Buffer.from(toBinary(HealthCheckResponseSchema, create(HealthCheckResponseSchema, { status: serving })));
}
