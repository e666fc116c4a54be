import { codes, HyperSyncError, isHyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { Micros, NodeId, Position } from '@hypersync/interface';
import { systemTime, type Time } from '../primitives/time.ts';

/** W3C Trace Context, version 00: trace, span, flags. */
const PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;
const SAMPLED = 1;
/** Requests that begin a trace of their own are told of so often; those of a trace that is sampled always, while there is room. */
const OWN_PER_SECOND = 10;
const MOST_WAITING = 2048;
const PERIOD_MICROS = 1_000_000;
const PATIENCE_MS = 5000;

/** What OTLP calls them; see opentelemetry-proto, trace.proto and common.proto. */
const SERVER_KIND = 2;
const ERROR_STATUS = 2;

export interface TracesOptions {
  /** `http://127.0.0.1:4318/v1/traces`: a collector that takes OTLP over HTTP as JSON. */
  readonly endpoint: string;
  readonly node: NodeId;
  /** Told of the first batch that does not arrive, and again after one that did. */
  readonly failed: (error: HyperSyncError) => void;
  readonly random?: Random;
  readonly time?: Time;
}

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly kind: typeof SERVER_KIND;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly object[];
  readonly status: { readonly code?: typeof ERROR_STATUS; readonly message?: string };
}

/**
 * Tells a collector how long requests took, as spans of the traces that their clients are in. Never in their way: what the collector does
 * not take in time is dropped.
 */
export class Traces {
  readonly #options: TracesOptions;
  readonly #random: Random;
  readonly #time: Time;
  #cancel = (): void => {};
  #waiting: Span[] = [];
  #ownInSecond = 0;
  #hasFailed = false;

  constructor(options: TracesOptions) {
    this.#options = options;
    this.#random = options.random ?? systemRandom;
    this.#time = options.time ?? systemTime;
    this.#wait();
  }

  /** Runs a request. `traceparent`: as its client sent it; what is no such thing begins a new trace. */
  async span<T extends { readonly position: Position }>(
    name: string,
    traceparent: string | undefined,
    request: () => Promise<T>,
  ): Promise<T> {
    const [, traceId, parentSpanId, flags = ''] = PARENT.exec(traceparent ?? '') ?? [];
    const isWanted = traceId === undefined ? this.#mayBegin() : (Number.parseInt(flags, 16) & SAMPLED) === SAMPLED;
    if (!isWanted) return request();
    const start = this.#time.monotonic();
    const end = (facts: Pick<Span, 'attributes' | 'status'>): void => {
      if (this.#waiting.length >= MOST_WAITING) return;
      const ids = { traceId: traceId ?? this.#id(16), spanId: this.#id(8) };
      const { at } = this.#time.wall();
      const took = this.#time.monotonic() - start;
      const times = { startTimeUnixNano: nanoseconds(at - took), endTimeUnixNano: nanoseconds(at) };
      const parent = parentSpanId === undefined ? {} : { parentSpanId };
      this.#waiting.push({ ...ids, ...parent, name, kind: SERVER_KIND, ...times, ...facts });
    };
    try {
      const answer = await request();
      const { epoch, class: guarantee } = answer.position;
      end({ attributes: [text('hypersync.guarantee', guarantee), number('hypersync.epoch', epoch)], status: {} });
      return answer;
    } catch (error) {
      const code = isHyperSyncError(error) ? error.code : codes.unexpected;
      end({ attributes: [text('error.type', code)], status: { code: ERROR_STATUS, message: code } });
      throw error;
    }
  }

  /** Sends what waits. */
  async flush(): Promise<void> {
    this.#ownInSecond = 0;
    if (this.#waiting.length === 0) return;
    const spans = this.#waiting;
    this.#waiting = [];
    const attributes = [text('service.name', 'hypersync'), text('service.instance.id', this.#options.node)];
    const scopeSpans = [{ scope: { name: 'hypersync' }, spans }];
    try {
      await this.#send(JSON.stringify({ resourceSpans: [{ resource: { attributes }, scopeSpans }] }));
      this.#hasFailed = false;
    } catch (cause) {
      const { endpoint, failed } = this.#options;
      const message = `${new URL(endpoint).host} takes no traces: ${(cause as Error).message}. Those of ${spans.length} requests are lost.`;
      if (!this.#hasFailed) failed(new HyperSyncError(codes.traceExportFailed, message, { cause }));
      this.#hasFailed = true;
    }
  }

  /** Sends what is left. */
  async close(): Promise<void> {
    this.#cancel();
    await this.flush();
  }

  #wait(): void {
    this.#cancel = this.#time.wake(this.#time.monotonic() + PERIOD_MICROS, () => {
      void this.flush();
      this.#wait();
    });
  }

  async #send(body: string): Promise<void> {
    const headers = { 'content-type': 'application/json' };
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const answer = await fetch(this.#options.endpoint, { method: 'POST', headers, body, signal, redirect: 'error' });
    await answer.body?.cancel();
    if (!answer.ok) throw new HyperSyncError(codes.traceExportFailed, `it answers with status ${answer.status}`);
  }

  #mayBegin(): boolean {
    return this.#ownInSecond++ < OWN_PER_SECOND;
  }

  #id(bytes: number): string {
    return Buffer.from(this.#random.bytes(bytes)).toString('hex');
  }
}

const nanoseconds = (at: Micros): string => `${at}000`;
const text = (key: string, stringValue: string): object => ({ key, value: { stringValue } });
const number = (key: string, value: number): object => ({ key, value: { intValue: String(value) } });
