/** What a test changes in the toy plugin. The texts are statements that run first in the named place. */
export interface Toy {
  readonly descriptor?: object;
  readonly capabilities?: object;
  /** The names of the settings that it accepts. */
  readonly settings?: readonly string[];
  readonly restore?: string;
  readonly propose?: string;
  readonly receive?: string;
  readonly describe?: string;
}

/** Returns the source of a small convergent plugin: a map that only grows, and that members send each other whole. */
export function toyPlugin(toy: Toy): string {
  const descriptor = {
    id: 'toy',
    guarantee: 'convergent',
    operations: ['put'],
    reads: ['eventual'],
    faults: { minNodes: 1 },
    capabilities: { snapshot: 'none', stop: 'none', ...toy.capabilities },
    ...toy.descriptor,
  };
  return `const encode = (value) => Uint8Array.of(1, ...new TextEncoder().encode(JSON.stringify(value)));
const decode = (bytes) => JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes.subarray(1)));
function create(init, image) {
  ${toy.restore ?? ''}
  const state = Object.assign({}, ...[...image.values()].map(decode));
  const position = { class: 'convergent', epoch: init.epoch, root: '', frontier: {} };
  let token = 0;
  function step(now, inputs) {
    const effects = { persist: [], send: [], crypto: [], deliver: [], resolve: [], evidence: [], install: null, sealed: null, membership: null };
    const answer = ({ ticket }, outcome) => effects.resolve.push({ ticket, outcome: { position, ...outcome } });
    const save = () => effects.persist.push({ token: ++token, sync: false, writes: [{ op: 'put', key: 'state', value: encode(state) }] });
    for (const input of inputs) {
      if (input.t === 'message') {
        ${toy.receive ?? ''}
        if (input.bytes[0] === 1) Object.assign(state, decode(input.bytes));
        save();
      } else if (input.t === 'propose') {
        ${toy.propose ?? ''}
        state[input.op.key] = [...input.op.value];
        save();
        effects.send.push({ to: 'all', lane: 'bulk', bytes: encode(state) });
        answer(input, { kind: 'committed' });
      } else if (input.t === 'read') {
        answer(input, { kind: 'values', values: input.key in state ? [Uint8Array.from(state[input.key])] : [] });
      } else if (input.request?.type === 'digest') {
        answer(input, { kind: 'result', result: { type: 'digest', digest: String(Object.keys(state).length) } });
      }
    }
    return effects;
  }
  const status = () => ({ role: 'replica', leader: null, term: 0, position, ready: true, detail: {} });
  return { step, status, nextDeadline: () => null };
}
export default {
  descriptor: ${JSON.stringify(descriptor)},
  validateConfig: (config) => Object.keys(config)
    .filter((key) => !${JSON.stringify(toy.settings ?? [])}.includes(key))
    .map((key) => ({ key, allowed: 'nothing', reason: 'there is no such setting' })),
  create,
  describeMessage(bytes) {
    ${toy.describe ?? ''}
    return bytes[0] === 1 ? 'state' : 'malformed';
  },
};
`;
}
