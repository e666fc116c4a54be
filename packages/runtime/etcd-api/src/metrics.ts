import { status } from '@grpc/grpc-js';

/** The calls of one method. */
export class MethodCounts {
  open = 0;
  /** The calls that have ended, by their status code. */
  readonly ended = new Map<status, number>();

  begin(): void {
    this.open++;
  }

  end(code: status): void {
    this.open--;
    this.ended.set(code, (this.ended.get(code) ?? 0) + 1);
  }
}

const [REQUESTS, OPEN] = ['hypersync_etcd_requests_total', 'hypersync_etcd_open_calls'];

/** Counts the calls of a listener. */
export class CallMetrics {
  readonly #methods = new Map<string, MethodCounts>();

  /** Adds the method with this path. */
  add(path: string): MethodCounts {
    const counts = new MethodCounts();
    this.#methods.set(path.slice(path.lastIndexOf('/') + 1), counts);
    return counts;
  }

  /** Returns the counts in the Prometheus text format. No label comes from a client, so none needs escaping. */
  text(): string {
    const methods = [...this.#methods];
    return [
      `# HELP ${REQUESTS} Number of calls of the etcd API that have ended, by method and gRPC status.`,
      `# TYPE ${REQUESTS} counter`,
      ...methods.flatMap(([method, { ended }]) =>
        [...ended].map(([code, count]) => `${REQUESTS}{method="${method}",code="${status[code]}"} ${count}`),
      ),
      `# HELP ${OPEN} Number of open calls of the etcd API, by method.`,
      `# TYPE ${OPEN} gauge`,
      ...methods.map(([method, { open }]) => `${OPEN}{method="${method}"} ${open}`),
      '',
    ].join('\n');
  }
}
