import { codes, errorFrom, isHyperSyncError, systemRandom, type HyperSyncError, type Random } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';
import type { Micros, NodeId, Position } from '@hypersync/interface';
import { systemTime, type Time } from '../primitives/time.ts';
import { exportSpans, type CollectorOptions } from './otlp-export.ts';
import { ERROR_STATUS, SERVER_KIND, type Attribute, type Span } from './otlp-messages.ts';
import { parseTraceContext, SAMPLED, type TraceContext } from './trace-context.ts';

/**
 * The default sampler's rate limit for requests without a trace context. It records every request in a sampled trace
 * while the buffer has space.
 */
const ROOT_SPANS_PER_SECOND = 10;
const MAX_BUFFERED = 2048;
const PERIOD_MICROS = 1_000_000;
/** Limit on exports in flight, so that a collector that never answers cannot use up connections. */
const MAX_EXPORTS = 8;
/** The longest that a stopping node waits for the collector, in ms. */
const CLOSE_TIMEOUT_MS = 5000;
const TRACE_ID_BYTES = 16;
const SPAN_ID_BYTES = 8;
/** The hex digits of a trace ID that a sampler reads. They make 52 bits, which a number holds exactly. */
const SAMPLED_DIGITS = 13;

/** Decides which requests are recorded. */
export interface Sampler {
  /** Whether the sampled flag of the client's trace context decides, if there is one. */
  readonly followsParent: boolean;
  /** The share of the other traces that is recorded, from 0 to 1. */
  readonly ratio: number;
}

/** Which spans are exported, and where to. */
export interface TraceSettings extends CollectorOptions {
  /** The default follows the client's sampled flag, and starts up to ten traces per second for other requests. */
  readonly sampler?: Sampler;
  /** Resource attributes. They can override `service.name` and `service.instance.id`. */
  readonly resource?: Readonly<Record<string, string>>;
}

export interface TracesOptions extends TraceSettings {
  readonly node: NodeId;
  /** Called when an export fails, but only once until an export has succeeded again. */
  readonly failed: (error: HyperSyncError) => void;
  readonly random?: Random;
  readonly time?: Time;
}

/**
 * Exports request spans to an OpenTelemetry collector, as part of the clients' traces. It never delays a request: spans
 * that the collector does not accept in time are dropped.
 */
export class Traces {
  readonly #options: TracesOptions;
  readonly #random: Random;
  readonly #time: Time;
  readonly #rootSpans: TokenBucket;
  #cancel = (): void => {};
  #waiting: Span[] = [];
  #hasFailed = false;
  #exports = 0;
  readonly #closed = new AbortController();

  constructor(options: TracesOptions) {
    this.#options = options;
    this.#random = options.random ?? systemRandom;
    this.#time = options.time ?? systemTime;
    this.#rootSpans = new TokenBucket(ROOT_SPANS_PER_SECOND, this.#time);
    this.#wait();
  }

  /**
   * Runs a request and records a span for it, if it is sampled.
   *
   * @param traceparent The client's header. If it is missing or invalid, a new trace starts.
   * @param tracestate The client's header. It is recorded only with a valid `traceparent`.
   */
  async span<T extends { readonly position: Position }>(
    name: string,
    traceparent: string | undefined,
    request: () => Promise<T>,
    tracestate?: string,
  ): Promise<T> {
    const parent = parseTraceContext(traceparent, tracestate);
    const traceId = this.#sample(parent);
    if (traceId === null) return request();
    const start = this.#time.monotonic();
    const end = (facts: Pick<Span, 'attributes' | 'status'>): void => {
      if (this.#waiting.length >= MAX_BUFFERED) return;
      const ids = { traceId, spanId: this.#id(SPAN_ID_BYTES), flags: SAMPLED };
      const { at } = this.#time.wall();
      const took = this.#time.monotonic() - start;
      const times = { startTimeUnixNano: nanoseconds(at - took), endTimeUnixNano: nanoseconds(at) };
      const context = {
        ...(parent === null ? {} : { parentSpanId: parent.spanId }),
        ...(parent === null || parent.state === '' ? {} : { traceState: parent.state }),
      };
      this.#waiting.push({ ...ids, ...context, name, kind: SERVER_KIND, ...times, ...facts });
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
    if (this.#waiting.length === 0 || this.#exports === MAX_EXPORTS) return;
    const spans = this.#waiting;
    this.#waiting = [];
    const { node, resource: given, failed } = this.#options;
    const attributes = { 'service.name': 'hypersync', 'service.instance.id': node, ...given };
    const resource = Object.entries(attributes).map(([key, value]) => text(key, value));
    this.#exports++;
    try {
      await exportSpans(this.#options, { resource, spans }, this.#closed.signal);
      this.#hasFailed = false;
    } catch (thrown) {
      if (!this.#hasFailed) failed(errorFrom(thrown));
      this.#hasFailed = true;
    } finally {
      this.#exports--;
    }
  }

  /** Stops the periodic export and exports the remaining spans. */
  async close(): Promise<void> {
    this.#cancel();
    setTimeout(() => this.#closed.abort(), CLOSE_TIMEOUT_MS).unref();
    await this.flush();
  }

  #wait(): void {
    this.#cancel = this.#time.wake(this.#time.monotonic() + PERIOD_MICROS, () => {
      void this.flush();
      this.#wait();
    });
  }

  /** Returns the ID of the request's trace, or null if the request is not to be recorded. */
  #sample(parent: TraceContext | null): string | null {
    const { sampler } = this.#options;
    if (parent !== null && (sampler?.followsParent ?? true)) return parent.isSampled ? parent.traceId : null;
    if (sampler === undefined) return this.#rootSpans.take() ? this.#id(TRACE_ID_BYTES) : null;
    const traceId = parent?.traceId ?? this.#id(TRACE_ID_BYTES);
    // The decision depends only on the random end of the ID, so that all nodes agree on it.
    return Number.parseInt(traceId.slice(-SAMPLED_DIGITS), 16) < sampler.ratio * 16 ** SAMPLED_DIGITS ? traceId : null;
  }

  #id(bytes: number): string {
    return Buffer.from(this.#random.bytes(bytes)).toString('hex');
  }
}

const nanoseconds = (at: Micros): string => `${at}000`;
const text = (key: string, stringValue: string): Attribute => ({ key, value: { stringValue } });
const number = (key: string, value: number): Attribute => ({ key, value: { intValue: String(value) } });
