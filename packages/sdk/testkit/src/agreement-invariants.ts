import { AgreementSeries, type AgreementProtocol } from '@hypersync/consensus-kit';
import type { Invariant, NodeView } from './simulator/options.ts';

/** Number of recent agreements that are tracked. A node that lags further behind is not checked. */
const TRACKED_AGREEMENTS = 100;

/** Checks one agreement on the node that has just stepped. Returns a violation message, or null. */
type AgreementLook<P, M> = (memory: M, protocol: P, node: NodeView, nodes: readonly NodeView[]) => string | null;

/**
 * Returns a factory for invariants over an `AgreementSeries`. After each step, `check` is called for every agreement
 * that the step may have advanced. Each agreement has its own state, created by `createState`.
 * @param appliesTo Selects the agreement protocol that the invariants apply to.
 */
export function ofAgreements<P extends AgreementProtocol>(
  appliesTo: (protocol: AgreementProtocol | null) => protocol is P,
): <M>(name: string, createState: () => M, check: AgreementLook<P, M>) => Invariant {
  return <M>(name: string, createState: () => M, check: AgreementLook<P, M>) => ({
    name,
    start() {
      const memories = new Map<number, M>();
      let newest = 0;
      return (nodes, changed) => {
        if (!(changed.mechanism instanceof AgreementSeries)) return null;
        const last = Number(changed.status?.detail['last'] ?? 0);
        newest = Math.max(newest, last + 1);
        memories.delete(newest - TRACKED_AGREEMENTS);
        for (const number of [last, last + 1].filter((one) => one > newest - TRACKED_AGREEMENTS)) {
          const protocol = changed.mechanism.agreement(number);
          if (!appliesTo(protocol)) continue;
          const memory = memories.get(number) ?? createState();
          memories.set(number, memory);
          const problem = check(memory, protocol, changed, nodes);
          if (problem !== null) return `Agreement ${number}: ${problem}`;
        }
        return null;
      };
    },
  });
}
