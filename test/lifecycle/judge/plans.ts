import { DEFAULT_KEY } from '@hypersync/state';
import type { Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { takesKeyForEvents, type LossKind } from '../../../packages/runtime/host/src/migration/data/losses.ts';
import type { MigrationPlan } from '../../../packages/runtime/host/src/migration/plan.ts';
import type { Site } from '../site.ts';
import { BY_PLAN, type Ledger, type Write } from './ledger.ts';

/** A member has applied a write on its disk after this long, unless the cluster is disturbed. */
const APPLY_MS = 1000;

/** What a member has answered to a change. */
interface Answer {
  readonly plan: MigrationPlan;
  /** The writes that it had applied before it was asked. */
  readonly known: ReadonlySet<Write>;
}

/**
 * Excuses the two losses of gossip that are not checked again at the seal, if the change's plan has listed them. A plan
 * cannot list what a concurrent write causes, and a command that has failed returns no plan, so those are excused too.
 */
export class Plans {
  readonly #site: Site;
  readonly #ledger: Ledger;
  /** The answers that can concern the latest epoch or a later one; null if a request has failed. */
  #answers: { readonly answer: Promise<Answer | null>; isOver: boolean }[] = [];

  constructor(site: Site, ledger: Ledger) {
    this.#site = site;
    this.#ledger = ledger;
  }

  /** Call when a member is asked for a change, with the last time at which the cluster was disturbed. */
  asked(name: string, result: Promise<MigrationPlan>, disturbedAt: number): void {
    const settledAt = this.#site.now - APPLY_MS;
    const settled = this.#ledger.writes.filter(({ expected, since }) => expected === 'present' && since < settledAt);
    const concerned =
      disturbedAt < settledAt ? settled.filter(({ isEvent, key }) => isEvent || key === DEFAULT_KEY) : [];
    const onDisk = concerned.length === 0 ? () => false : this.#ledger.searcherOf([name]);
    const answer = Promise.all([result, onDisk]).then(
      ([plan, holds]) => ({ plan, known: new Set(concerned.filter(holds)) }),
      () => null,
    );
    const entry = { answer, isOver: false };
    void answer.then(() => (entry.isOver = true));
    this.#answers.push(entry);
  }

  onEpoch(next: Epoch, previous: Epoch): void {
    const [from, to] = [this.#site.descriptorOf(previous.mechanism), this.#site.descriptorOf(next.mechanism)];
    const { writes } = this.#ledger;
    const answers = Promise.all(this.#answers.map(({ answer }) => answer)).then((all) =>
      all.flatMap((one) => (one?.plan.from.epoch === previous.number && one.plan.data !== undefined ? [one] : [])),
    );
    this.#answers = this.#answers.filter(({ isOver }) => !isOver);
    const excuse = (lost: readonly Write[], kind: LossKind, causes: readonly Write[]): void => {
      const isConcealed = ({ plan, known }: Answer): boolean =>
        !plan.data!.some((loss) => loss.kind === kind) && causes.some((write) => known.has(write));
      const isExcused = answers.then((all) => all.length === 0 || !all.every(isConcealed));
      this.#ledger.excuseIf(BY_PLAN, lost, isExcused);
    };

    if (takesKeyForEvents({ from, to })) {
      const named = writes.filter(({ key }) => key === DEFAULT_KEY);
      excuse(named, 'keys', named);
    }
  }
}
