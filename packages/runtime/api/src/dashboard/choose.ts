import { command, quiet, section, table } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import type { Comparison, Requests, Results } from '../rest.ts';
import type { Feed, FeedState } from './feed.ts';
import { isProblem } from './node-api.ts';

type Recommendation = Results['recommendMechanism']['mechanisms'][number];

const CONSISTENCY = [
  ['order', 'total order'],
  ['linearizable', 'linearizable register'],
  ['causal', 'causal consistency'],
  ['eventual', 'eventual consistency'],
  ['approximate', 'approximate agreement'],
] as const;

/** The latest query and its results. The form elements keep their own input. */
let needs: NonNullable<Requests['recommendMechanism']['query']> = {
  nodes: 5,
  failures: 1,
  consistency: 'order',
  faults: 'crash',
};
let results: readonly Recommendation[] | null = null;
let pair: readonly [string, string] = ['raft', 'pbft'];
let comparison: Comparison | null = null;

/** Page that recommends a mechanism for a set of requirements and compares two mechanisms. */
export function choose(known: FeedState, feed: Feed, redraw: () => void): ComponentChild {
  const ask = async (): Promise<void> => {
    const [recommended, compared] = await Promise.all([
      feed.api.call('recommendMechanism', { query: needs }),
      feed.api.call('compareMechanisms', { query: { mechanisms: pair.join(',') } }).catch(nullIfRefused),
    ]);
    results = recommended.mechanisms;
    comparison = compared;
    redraw();
  };
  // After any failure the page keeps its last results: the banner reports an outage, and the browser marks bad input.
  const refresh = (): void => void ask().catch(() => undefined);
  if (results === null) refresh();
  const need = (name: keyof typeof needs) => (event: Event) => {
    const { value, type } = event.target as HTMLInputElement;
    if (value === '') return;
    needs = { ...needs, [name]: type === 'number' ? Number(value) : value };
    refresh();
  };
  const compareWith = (place: 0 | 1) => (event: Event) => {
    const { value } = event.target as HTMLSelectElement;
    pair = place === 0 ? [value, pair[1]] : [pair[0], value];
    refresh();
  };
  return [
    needsForm(need),
    results === null ? quiet('Loading …') : recommendations(results, known),
    section(
      'Compare two mechanisms',
      h(
        'form',
        { class: 'filter' },
        ([0, 1] as const).map((place) =>
          h('label', {}, place === 0 ? 'First ' : 'Second ', mechanismSelect(known, pair[place], compareWith(place))),
        ),
      ),
      comparison === null ? quiet('Choose two different mechanisms.') : comparisonTable(comparison),
    ),
  ];
}

/** The node refuses to compare a mechanism with itself, or with one that the vendor does not offer. */
function nullIfRefused(thrown: unknown): null {
  if (isProblem(thrown)) return null;
  throw thrown;
}

function needsForm(need: (name: keyof typeof needs) => (event: Event) => void): ComponentChild {
  const options = (all: readonly (readonly [string, string])[], chosen: string | undefined): ComponentChild =>
    all.map(([value, text]) => h('option', { value, selected: value === chosen }, text));
  const faults = [
    ['crash', 'crash faults'],
    ['byzantine', 'Byzantine faults'],
  ] as const;
  const number = (name: 'nodes' | 'failures', least: number): ComponentChild =>
    h('input', { type: 'number', min: least, max: 1000, defaultValue: needs[name], onInput: need(name) });
  return h(
    'form',
    { class: 'needs', onSubmit: (event: Event) => event.preventDefault() },
    h('label', {}, h('span', {}, 'Nodes'), number('nodes', 1)),
    h('label', {}, h('span', {}, 'Failures to tolerate'), number('failures', 0)),
    h(
      'label',
      {},
      h('span', {}, 'Fault model'),
      h('select', { onChange: need('faults') }, options(faults, needs.faults)),
    ),
    h(
      'label',
      {},
      h('span', {}, 'Consistency'),
      h('select', { onChange: need('consistency') }, options(CONSISTENCY, needs.consistency)),
    ),
  );
}

function recommendations(all: readonly Recommendation[], { cluster }: FeedState): ComponentChild {
  const fitting = all.filter(({ fits }) => fits);
  const [best, ...others] = fitting;
  const rest = all.filter(({ fits }) => !fits);
  const nearest = all.filter(({ nearestIn }) => nearestIn !== undefined);
  // Omit reasons that already appear under the best match.
  const line = ({ title, reasons }: Recommendation): readonly ComponentChild[] => [
    title,
    reasons.filter((reason) => best?.reasons.includes(reason) !== true).join('; '),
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
          best.mechanism === cluster?.mechanism.id
            ? quiet('The cluster already runs this mechanism.')
            : command(`hypersync migrate plan --to ${best.mechanism}`),
        ),
    nearest.length === 0 ? null : table('Nearest choice in your tier', ['Mechanism', 'Differences'], nearest.map(line)),
    others.length === 0 ? null : table('Other suitable mechanisms', ['Mechanism', 'Differences'], others.map(line)),
    rest.length === 0
      ? null
      : h(
          'details',
          {},
          h('summary', {}, `Unsuitable mechanisms (${rest.length})`),
          table('Unsuitable mechanisms', ['Mechanism', 'Reasons'], rest.map(line)),
        ),
  ];
}

function mechanismSelect({ mechanisms }: FeedState, chosen: string, onChange: (event: Event) => void): ComponentChild {
  return h(
    'select',
    { onChange },
    mechanisms.map(({ id, title }) => h('option', { value: id, selected: id === chosen }, title)),
  );
}

function comparisonTable({ nodes, mechanisms, aspects }: Comparison): ComponentChild {
  const rows = aspects.map(({ title, values }) => [
    title,
    ...values.map(({ text, best }) => (best ? h('strong', { class: 'better' }, text) : text)),
  ]);
  return table(`Comparison for ${nodes} nodes; the better value is highlighted`, ['', ...mechanisms], rows);
}
