import { command, quiet, section, table } from '@hypersync/web/components';
import { useReading } from '@hypersync/web/reading';
import { h, type ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { Comparison, Requests, Results } from '../rest.ts';
import type { FeedState } from './feed.ts';
import { callNode, problemText } from './node-api.ts';

type Query = NonNullable<Requests['recommendMechanism']['query']>;
type Recommendation = Results['recommendMechanism']['mechanisms'][number];

const CONSISTENCY = [
  ['order', 'total order'],
  ['linearizable', 'linearizable register'],
  ['causal', 'causal consistency'],
  ['eventual', 'eventual consistency'],
  ['approximate', 'approximate agreement'],
] as const;

const FAULTS = [
  ['crash', 'crash faults'],
  ['byzantine', 'Byzantine faults'],
] as const;

const MAX_NODES = 1000;
const INVALID = `Enter whole numbers of up to ${MAX_NODES}, with at least one node.`;

/** Page that recommends a mechanism for a set of requirements and compares two mechanisms. */
export function Choose({ known }: { readonly known: FeedState }): ComponentChild {
  // A recommendation without the installed tier could name a mechanism that the user cannot run.
  if (known.installation === null) return quiet('The catalog has not loaded yet.');
  return [h(Recommend, { known }), h(Compare, { known })];
}

function Recommend({ known }: { readonly known: FeedState }): ComponentChild {
  const [needs, setNeeds] = useState({ nodes: '5', failures: '1', faults: 'crash', consistency: 'order' });
  // The list is gone while the next results load, so it cannot keep this state itself.
  const [isOpen, setOpen] = useState(false);
  const query = { ...needs, nodes: Number(needs.nodes), failures: Number(needs.failures) };
  const isValid =
    query.nodes > 0 && [needs.nodes, needs.failures].every((n) => /^\d+$/.test(n) && Number(n) <= MAX_NODES);
  const { value, failure } = useReading(
    isValid ? () => callNode('recommendMechanism', { query: query as Query }) : null,
    [needs],
  );
  const set = (name: keyof typeof needs) => (text: string) => setNeeds((old) => ({ ...old, [name]: text }));
  const number = (label: string, name: 'nodes' | 'failures', min: number): ComponentChild =>
    h(
      'label',
      {},
      h('span', {}, label),
      h('input', { type: 'number', min, max: MAX_NODES, value: needs[name], onInput: withValue(set(name)) }),
    );
  const unsuitable = value?.mechanisms.filter(({ fits }) => !fits) ?? [];
  return [
    h(
      'form',
      { class: 'needs', onSubmit: (event: Event) => event.preventDefault() },
      number('Nodes', 'nodes', 1),
      number('Failures to tolerate', 'failures', 0),
      select('Fault model', FAULTS, needs.faults, set('faults')),
      select('Consistency', CONSISTENCY, needs.consistency, set('consistency')),
    ),
    isValid ? null : h('p', { class: 'bad' }, INVALID),
    value === null ? isValid && pending(failure) : recommendations(value.mechanisms, query.nodes, known),
    unsuitable.length === 0
      ? null
      : h(
          'details',
          { open: isOpen, onToggle: (event: Event) => setOpen((event.target as HTMLDetailsElement).open) },
          h('summary', {}, `Unsuitable mechanisms (${unsuitable.length})`),
          table(
            'Unsuitable mechanisms',
            ['Mechanism', 'Reasons'],
            unsuitable.map(({ title, reasons }) => [title, reasons.join('; ')]),
          ),
        ),
  ];
}

function recommendations(all: readonly Recommendation[], nodes: number, known: FeedState): ComponentChild {
  const fitting = all.filter(({ fits }) => fits);
  const best = fitting.find(({ tier }) => tierNote(known, tier) === null) ?? fitting[0];
  const others = fitting.filter((one) => one !== best);
  const nearest = all.filter((one) => one.nearestIn !== undefined && one !== best);
  // Omit reasons that already appear under the best match.
  const line = ({ title, reasons, tier }: Recommendation): readonly ComponentChild[] => [
    title,
    [tierNote(known, tier), ...reasons]
      .filter((reason) => reason !== null && best?.reasons.includes(reason) !== true)
      .join('; '),
  ];
  return [
    best === undefined
      ? h('p', { class: 'lead' }, 'No mechanism meets all of these requirements.')
      : h(
          'div',
          { class: 'best' },
          h('p', { class: 'lead' }, best.title),
          h(
            'ul',
            {},
            best.reasons.map((reason) => h('li', {}, reason)),
          ),
          nextStep(best, nodes, known),
        ),
    nearest.length === 0 ? null : table('Nearest choice in your tier', ['Mechanism', 'Differences'], nearest.map(line)),
    others.length === 0 ? null : table('Other suitable mechanisms', ['Mechanism', 'Differences'], others.map(line)),
  ];
}

function nextStep({ mechanism, title, tier }: Recommendation, nodes: number, known: FeedState): ComponentChild {
  const note = tierNote(known, tier);
  const { title: installed, maxNodes } = known.installation!;
  if (note !== null)
    return h('p', { class: 'bad' }, `With ${nodes} nodes, ${title} ${note}. Your tier is ${installed}.`);
  if (maxNodes > 0 && nodes > maxNodes) return h('p', { class: 'bad' }, `Your license allows only ${maxNodes} nodes.`);
  if (mechanism === known.cluster?.mechanism.id) return quiet('The cluster already runs this mechanism.');
  return command(`hypersync migrate plan --to ${mechanism}`);
}

/** Says which tier a mechanism needs; null if the installed one is enough. */
function tierNote({ tiers }: FeedState, needed: Recommendation['tier']): string | null {
  const at = tiers.findIndex(({ id }) => id === needed);
  if (at < 0) return 'is in no tier';
  return at > tiers.findIndex(({ installed }) => installed) ? `needs the ${tiers[at]!.title} tier` : null;
}

function Compare({ known }: { readonly known: FeedState }): ComponentChild {
  const [first, setFirst] = useState('raft');
  const [second, setSecond] = useState('pbft');
  const mechanisms = `${first},${second}`;
  const { value, failure } = useReading(
    first === second ? null : () => callNode('compareMechanisms', { query: { mechanisms } }),
    [mechanisms],
  );
  const options = known.mechanisms.map(({ id, title, firstTier }) => {
    const note = tierNote(known, firstTier);
    return [id, note === null ? title : `${title} (${note})`] as const;
  });
  const absence = first === second ? quiet('Choose two different mechanisms.') : pending(failure);
  return section(
    'Compare two mechanisms',
    h(
      'form',
      { class: 'needs' },
      select('First', options, first, setFirst),
      select('Second', options, second, setSecond),
    ),
    value === null ? absence : comparisonTable(value),
  );
}

const pending = (failure: unknown): ComponentChild =>
  failure === null ? quiet('Loading …') : h('p', { class: 'bad' }, problemText(failure));

const withValue = (set: (value: string) => void) => (event: Event) => set((event.target as HTMLInputElement).value);

function select(
  label: string,
  options: readonly (readonly [value: string, text: string])[],
  chosen: string,
  set: (value: string) => void,
): ComponentChild {
  const items = options.map(([value, text]) => h('option', { value }, text));
  return h('label', {}, h('span', {}, label), h('select', { value: chosen, onChange: withValue(set) }, items));
}

function comparisonTable({ nodes, mechanisms, aspects }: Comparison): ComponentChild {
  const rows = aspects.map(({ title, values }) => [
    title,
    ...values.map(({ text, best }) => (best ? h('strong', { class: 'better' }, text) : text)),
  ]);
  return table(`Comparison for ${nodes} nodes; the better value is highlighted`, ['', ...mechanisms], rows);
}
