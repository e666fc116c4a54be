import { codes, HyperSyncError, isHyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { Micros, NodeId, Position } from '@hypersync/interface';
import { systemTime, type Time } from '../primitives/time.ts';

/** A W3C `traceparent` header of version 00: trace ID, parent span ID and flags. */
const PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;
const SAMPLED = 1;
/**
 * Rate limit for spans of requests without a trace context. Requests in a sampled trace are always recorded while the
 * buffer has space.
 */
const ROOT_SPANS_PER_SECOND = 10;
const MAX_BUFFERED = 2048;
const PERIOD_MICROS = 1_000_000;
const EXPORT_TIMEOUT_MS = 5000;

/** Enum values of OTLP; see trace.proto in opentelemetry-proto. */
const SERVER_KIND = 2;
const ERROR_STATUS = 2;

export interface TracesOptions {
  /** The URL of a collector that accepts OTLP over HTTP with JSON, such as `http://127.0.0.1:4318/v1/traces`. */
  readonly endpoint: string;
  readonly node: NodeId;
  /** Called when an export fails, but only once until an export has succeeded again. */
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
 * Exports request spans to an OpenTelemetry collector, as part of the clients' traces. It never delays a request: spans
 * that the collector does not accept in time are dropped.
 */
export class Traces {
  readonly #options: TracesOptions;
  readonly #random: Random;
  readonly #time: Time;
  #cancel = (): void => {};
  #waiting: Span[] = [];
  #rootSpans = 0;
  #hasFailed = false;

  constructor(options: TracesOptions) {
    this.#options = options;
    this.#random = options.random ?? systemRandom;
    this.#time = options.time ?? systemTime;
    this.#wait();
  }

  /**
   * Runs a request and records a span for it, if it is sampled.
   *
   * @param traceparent The client's header. If it is missing or invalid, a new trace starts.
   */
  async span<T extends { readonly position: Position }>(
    name: string,
    traceparent: string | undefined,
    request: () => Promise<T>,
  ): Promise<T> {
    const [, traceId, parentSpanId, flags = ''] = PARENT.exec(traceparent ?? '') ?? [];
    const isWanted = traceId === undefined ? this.#sampleRoot() : (Number.parseInt(flags, 16) & SAMPLED) === SAMPLED;
    if (!isWanted) return request();
    const start = this.#time.monotonic();
    const end = (facts: Pick<Span, 'attributes' | 'status'>): void => {
      if (this.#waiting.length >= MAX_BUFFERED) return;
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

  /** Exports the buffered spans. */
  async flush(): Promise<void> {
    this.#rootSpans = 0;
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
      const message = `Cannot export traces to ${new URL(endpoint).host}: ${(cause as Error).message}. The spans of ${spans.length} requests were dropped.`;
      if (!this.#hasFailed) failed(new HyperSyncError(codes.traceExportFailed, message, { cause }));
      this.#hasFailed = true;
    }
  }

  /** Stops the periodic export and exports the remaining spans. */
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
    const signal = AbortSignal.timeout(EXPORT_TIMEOUT_MS);
    const answer = await fetch(this.#options.endpoint, { method: 'POST', headers, body, signal, redirect: 'error' });
    await answer.body?.cancel();
    if (!answer.ok)
      throw new HyperSyncError(codes.traceExportFailed, `the collector responded with status ${answer.status}`);
  }

  #sampleRoot(): boolean {
    return this.#rootSpans++ < ROOT_SPANS_PER_SECOND;
  }

  #id(bytes: number): string {
    return Buffer.from(this.#random.bytes(bytes)).toString('hex');
  }
}

const nanoseconds = (at: Micros): string => `${at}000`;
const text = (key: string, stringValue: string): object => ({ key, value: { stringValue } });
const number = (key: string, value: number): object => ({ key, value: { intValue: String(value) } });
