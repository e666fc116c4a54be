import type { NodeId } from '@hypersync/interface';
import type { Finding, FindingKind } from '../epoch/node-event.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';

/** The number of findings of each kind. */
export type FindingCounts = Readonly<Record<FindingKind, number>>;

const noCounts = (): Record<FindingKind, number> => ({ segment: 0, index: 0, file: 0, divergence: 0, dispute: 0 });

export const totalOf = (counts: FindingCounts): number => Object.values(counts).reduce((sum, count) => sum + count, 0);

/** The damage that a node has found. Each finding is logged and counted once, and again when it is repaired. */
export class Findings {
  readonly #self: NodeId;
  readonly #emit: (event: NodeEvent) => void;
  readonly #open = new Map<string, { readonly finding: Finding; readonly foundAt: number }>();
  readonly #found = noCounts();
  readonly #repaired = noCounts();
  /** Notified after each change. */
  readonly changes = new ChangeNotifier();

  constructor(self: NodeId, emit: (event: NodeEvent) => void) {
    this.#self = self;
    this.#emit = emit;
  }

  /** The findings that have not been repaired, oldest first. */
  get open(): readonly Finding[] {
    return [...this.#open.values()].map(({ finding }) => finding);
  }

  get found(): FindingCounts {
    return this.#found;
  }

  get repaired(): FindingCounts {
    return this.#repaired;
  }

  has(kind: FindingKind): boolean {
    return this.#found[kind] > this.#repaired[kind];
  }

  /** Opens a finding. Does nothing if the same damage is already open. */
  add(finding: Finding): void {
    const key = `${finding.kind} ${finding.file}`;
    if (this.#open.has(key)) return;
    this.#open.set(key, { finding, foundAt: performance.now() });
    this.#found[finding.kind]++;
    this.#emit({ type: 'state-damaged', node: this.#self, finding });
    this.changes.notify();
  }

  /** Closes the matching findings. Returns whether there were any. */
  resolve(isRepaired: (finding: Finding) => boolean): boolean {
    const closing = [...this.#open].filter(([, { finding }]) => isRepaired(finding));
    for (const [key, { finding, foundAt }] of closing) {
      this.#open.delete(key);
      this.#repaired[finding.kind]++;
      const seconds = Math.round(performance.now() - foundAt) / 1000;
      this.#emit({ type: 'state-repaired', node: this.#self, finding, seconds });
    }
    this.changes.notify();
    return closing.length > 0;
  }
}
