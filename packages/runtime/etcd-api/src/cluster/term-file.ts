import { rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { flush } from '@hypersync/base/durable-write';
import * as shape from '@hypersync/base/shape';
import { readVerified, withDigest } from './digest-file.ts';

/** The highest term that a member has reported, with the cluster and the epoch that it belongs to. */
export interface ReportedTerm {
  readonly clusterId: string | null;
  readonly epoch: number;
  readonly term: number;
}

const isReportedTerm = shape.record<ReportedTerm>({
  clusterId: shape.nullable(shape.text),
  epoch: shape.count,
  term: shape.count,
});

/**
 * Keeps the reported term across a restart. If the file is lost, the member reports a lower term and looks stale until
 * it is ready.
 */
export class TermFile {
  readonly #path: string;
  readonly #onError = bestEffortErrorHandler('Storing the term of the etcd API');
  #saved = Promise.resolve();

  constructor(path: string) {
    this.#path = path;
  }

  read(): ReportedTerm | null {
    const content = readVerified(this.#path, this.#onError);
    return content && shape.decode(content, isReportedTerm);
  }

  /**
   * Writes the file in the background. A hanging disk is itself a cause of new terms, and must not block the response.
   */
  save(reported: ReportedTerm): void {
    this.#saved = this.#saved.then(() => this.#write(reported)).catch(this.#onError);
  }

  async #write(reported: ReportedTerm): Promise<void> {
    await writeFile(`${this.#path}.new`, withDigest(shape.encode(reported)), { flush: true });
    await rename(`${this.#path}.new`, this.#path);
    await flush(dirname(this.#path));
  }
}
