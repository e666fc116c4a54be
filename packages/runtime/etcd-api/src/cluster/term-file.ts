import { rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { flush } from '@hypersync/base/durable-write';
import * as shape from '@hypersync/base/shape';
import { readVerified, withDigest } from './digest-file.ts';

export interface Seen {
  readonly clusterId: string | null;
  readonly epoch: number;
  readonly term: number;
}

const isSeen = shape.record<Seen>({ clusterId: shape.nullable(shape.text), epoch: shape.count, term: shape.count });

/** Keeps the term that a member has reported. If the file is lost, the member looks stale until it is ready. */
export class TermFile {
  readonly #path: string;
  readonly #onError = bestEffortErrorHandler('Storing the term of the etcd API');
  #saved = Promise.resolve();

  constructor(path: string) {
    this.#path = path;
  }

  read(): Seen | null {
    const content = readVerified(this.#path, this.#onError);
    return content && shape.decode(content, isSeen);
  }

  /** Writes in the background, because the term also changes when a disk hangs. */
  save(seen: Seen): void {
    this.#saved = this.#saved.then(() => this.#write(seen)).catch(this.#onError);
  }

  async #write(seen: Seen): Promise<void> {
    await writeFile(`${this.#path}.new`, withDigest(shape.encode(seen)), { flush: true });
    await rename(`${this.#path}.new`, this.#path);
    await flush(dirname(this.#path));
  }
}
