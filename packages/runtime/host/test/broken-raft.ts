import type { Host } from '../src/plugins/host.ts';
import { bundledMechanism, sandboxedHost } from './sandboxed-host.ts';

/** A value that is long enough to set off the bug. */
export const TRIGGER: string = 'secret'.repeat(500);

const ASSERTION = 'assertIndexes(node, previousCommit);';

/** The step's writes and messages are complete by the time that the assertion fails. */
const BUG = `
  if (node.self === 'n1' && inputs.some(({ op }) => op?.value.length >= ${TRIGGER.length})) {
    flush(node);
    node.commit = previousCommit - 1;
  }`;

/** Returns a host whose Raft lowers its commit index on node "n1" when that node is asked to write {@link TRIGGER}. */
export async function hostWithBrokenRaft(): Promise<Host> {
  const raft = await bundledMechanism('raft');
  if (!raft.source.includes(ASSERTION)) throw new Error(`The Raft plugin does not contain "${ASSERTION}".`);
  const source = raft.source.replace(ASSERTION, BUG + ASSERTION);
  return sandboxedHost([{ ...raft, source }], { tier: 'pro', title: 'PRO', maxNodes: 24 });
}
