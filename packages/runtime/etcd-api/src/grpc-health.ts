import { status } from '@grpc/grpc-js';
import { LIMITS } from '@hypersync/base';
import { HealthCheckRequestSchema, HealthCheckResponseSchema, ServingStatus } from '@hypersync/network/server';
import type { Call, Method } from './call.ts';
import { EtcdError, etcdError, statusOf } from './errors.ts';
import { decode, encode } from './methods.ts';

/** How often readiness is sampled while a `Watch` call is open. */
const SAMPLE_MS = 250;
const REQUEST_BYTES = 1024;

/** The standard health service, `grpc.health.v1.Health`. Like `/health`, it needs no credentials. */
export class GrpcHealth {
  readonly #isReady: () => boolean;
  readonly #services: ReadonlySet<string>;
  /** For each open `Watch` call, a function that sends the status if it has changed. */
  readonly #watches = new Map<Call, () => void>();
  #timer: NodeJS.Timeout | undefined;
  #isClosing = false;

  /** @param paths The paths of the served methods. Their services can be checked by name. */
  constructor(isReady: () => boolean, paths: readonly string[]) {
    this.#isReady = isReady;
    this.#services = new Set(['', ...paths.map((path) => path.split('/')[1] ?? '')]);
  }

  /** The methods by their path. */
  get methods(): readonly (readonly [string, Method])[] {
    return [
      ['/grpc.health.v1.Health/Check', healthMethod((call, service) => this.#check(call, service))],
      ['/grpc.health.v1.Health/Watch', healthMethod((call, service) => this.#watch(call, service))],
    ];
  }

  /** Reports NOT_SERVING from now on, and ends the `Watch` calls after telling them. */
  close(): void {
    this.#isClosing = true;
    for (const [call, update] of this.#watches) {
      update();
      call.end();
    }
  }

  #statusOf(service: string): ServingStatus {
    if (!this.#services.has(service)) return ServingStatus.SERVICE_UNKNOWN;
    return !this.#isClosing && this.#isReady() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  #check(call: Call, service: string): void {
    if (!this.#services.has(service)) throw new EtcdError(status.NOT_FOUND, 'unknown service');
    call.send(encode(HealthCheckResponseSchema, { status: this.#statusOf(service) }), () => {});
    call.end();
  }

  #watch(call: Call, service: string): void {
    let sent: ServingStatus | null = null;
    let isUnread = false;
    const update = (): void => {
      const current = this.#statusOf(service);
      // A client that is not reading gets the latest status once it does.
      if (current === sent || isUnread) return;
      sent = current;
      isUnread = true;
      call.send(encode(HealthCheckResponseSchema, { status: current }), () => (isUnread = false));
    };
    update();
    if (this.#isClosing) return call.end();
    this.#watches.set(call, update);
    this.#timer ??= setInterval(() => this.#watches.forEach((each) => each()), SAMPLE_MS).unref();
    call.onClose(() => {
      this.#watches.delete(call);
      if (this.#watches.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
    });
  }
}

/** Defines a method that anyone may call, and that takes one `HealthCheckRequest`. */
function healthMethod(serve: (call: Call, service: string) => void): Method {
  const answer = async (call: Call): Promise<void> => {
    const timer = setTimeout(() => call.close(), LIMITS.handshakeMs).unref();
    const frame = await call.receive(REQUEST_BYTES).finally(() => clearTimeout(timer));
    if (frame === null) throw etcdError('malformed');
    serve(call, decode(HealthCheckRequestSchema, frame).service);
  };
  return (call) => {
    call.onClose(call.connection.keepOpen());
    answer(call).catch((thrown: unknown) => {
      const { code, message } = statusOf(thrown);
      call.fail(code, message);
    });
  };
}
