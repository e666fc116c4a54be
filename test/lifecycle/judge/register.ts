import { checkLinearizable } from '../../../packages/sdk/testkit/src/linearizability.ts';
import type { HistoryEntry } from '../../../packages/sdk/testkit/src/simulator/options.ts';
import type { Site } from '../site.ts';

type Operation = { -readonly [Field in keyof HistoryEntry]: HistoryEntry[Field] };

/**
 * The history of one key that all clients overwrite and read. It must be linearizable across epochs. Whatever ends that
 * guarantee by right, such as a restore or a migration to a weaker mechanism, moves the clients to a new key.
 */
export class Register {
  readonly #site: Site;
  #history: Operation[] = [];
  #keys = 0;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Records a call. Its outcome is unknown until `finish` is called. */
  begin(node: string, kind: 'read' | 'write'): Operation {
    const id = this.#history.length;
    const values = kind === 'write' ? [`v${id}`] : [];
    const open = { return: null, outcome: 'unknown', position: null, level: null } as const;
    const operation = { ...open, id, client: id, node, kind, values, key: `r${this.#keys}`, call: this.#micros };
    this.#history.push(operation);
    return operation;
  }

  finish(operation: Operation, outcome: 'ok' | 'failed', values = operation.values): void {
    Object.assign(operation, { outcome, values, return: this.#micros });
  }

  /** Checks the history so far, and starts that of a new key. */
  close(): void {
    const verdict = checkLinearizable(this.#history);
    if (!verdict.ok && !verdict.gaveUp) this.#site.fail('guarantee', verdict.explanation);
    if (this.#history.length > 0) this.#site.tally.count('register history', verdict.ok ? 'linearizable' : 'undecided');
    if (this.#history.length > 0 && verdict.ok)
      this.#site.checked(
        'guarantee',
        `the history of key "r${this.#keys}" is linearizable (length ${this.#history.length})`,
      );
    this.#history = [];
    this.#keys++;
  }

  get #micros(): number {
    return this.#site.world.simulation.clock.now;
  }
}
