import { toyDescriptor } from './toy-descriptor.ts';

/**
 * Returns the source of the smallest plugin that passes the check of a build: the first member orders the values, and
 * sends them to the others. Code that follows it can change the constants `descriptor` and `plugin`.
 */
export function toyPlugin(id: string): string {
  return `const descriptor = ${toyDescriptor(id)};
function create({ self, members, epoch, applied }, image) {
  const leader = members[0].id;
  const log = [...image.values()];
  const at = (index) => ({ class: 'total-order', epoch, index });
  let token = 0;
  function step(now, inputs) {
    const fx = { persist: [], send: [], crypto: [], deliver: [], resolve: [], evidence: [], install: null, sealed: null, membership: null };
    const send = (value, i) => fx.send.push({ to: 'all', lane: 'bulk', bytes: Uint8Array.of(i, ...value) });
    const append = (value) => {
      const key = String(1000 + log.push(value));
      fx.persist.push({ token: ++token, sync: false, writes: [{ op: 'put', key, value }] });
    };
    for (const { t, ticket, bytes, op, sign } of inputs) {
      const answer = (outcome) => fx.resolve.push({ ticket, outcome: { position: at(log.length), ...outcome } });
      if (t === 'message' && bytes[0] === log.length) append(bytes.slice(1));
      else if (t === 'suspicion' && self === leader) log.forEach(send);
      else if (t === 'read') answer({ kind: 'values', values: [] });
      else if (t === 'propose' && self !== leader) answer({ kind: 'rejected', reason: 'not-leader', retryable: true, hint: leader });
      else if (t === 'propose') (send(op.value, log.length), append(op.value), answer({ kind: 'committed' }));
      else if (t === 'stop') ((fx.sealed = { sign, position: at(log.length), state: new Uint8Array() }), answer({ kind: 'committed' }));
    }
    for (const value of log.slice(applied))
      fx.deliver.push({ position: at(++applied), proposer: leader, session: 0, sequence: 0, key: '', value, certificate: new Uint8Array() });
    return fx;
  }
  const status = () => ({ role: 'member', leader, term: 1, position: at(applied), ready: true, detail: {} });
  return { step, status, nextDeadline: () => null };
}
const plugin = { descriptor, create, validateConfig: () => [], describeMessage: () => 'value' };
export default plugin;
`;
}
