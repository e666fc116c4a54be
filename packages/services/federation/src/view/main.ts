import type { Health } from '@hypersync/web/health';
import { Layout } from '@hypersync/web/layout';
import { useReading } from '@hypersync/web/reading';
import { h, render, type ComponentChild } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { EnvironmentStatus, FederationStatus } from '../protocol/messages.ts';
import { environmentPage } from './environment.ts';
import { summarize } from './summary.ts';

const POLL_MS = 1000;
const TIMEOUT_MS = 3000;

const SILENT: Health = {
  state: 'unknown',
  headline: 'The forge does not respond.',
  reason: 'This page may be out of date.',
};
const REFUSED: Health = {
  state: 'unknown',
  headline: 'This forge does not show its status.',
  reason: 'To show it to anyone who can connect, start the forge with --public-status true.',
};
const NO_AGENTS: Health = {
  state: 'degraded',
  headline: 'No agent has reported yet.',
  reason: 'Start hypersync federation agent with FORGE_DOMINION_ROOT set to the address of this forge.',
};

/** What the forge answers instead of its status. */
class Refusal extends Error {
  readonly health: Health;

  constructor(health: Health) {
    super(health.headline);
    this.health = health;
  }
}

async function readStatus(): Promise<FederationStatus> {
  // The address is relative, so that the page also works below a reverse proxy's path prefix.
  const response = await fetch('federation/status', { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (response.ok) return (await response.json()) as FederationStatus;
  if (response.headers.get('content-type')?.includes('problem+json') !== true) throw new Refusal(SILENT);
  if (response.status === 401) throw new Refusal(REFUSED);
  const { code, detail } = (await response.json()) as { readonly code: string; readonly detail: string };
  throw new Refusal({ ...SILENT, headline: 'The forge reports an error.', reason: `${code}: ${detail}` });
}

function View(): ComponentChild {
  const { value: status, failure } = useReading(readStatus, [], () => POLL_MS);
  const [fragment, setFragment] = useState(location.hash);
  useLayoutEffect(() => addEventListener('hashchange', () => setFragment(location.hash)), []);
  const wanted = fragment.replace(/^#\/?/, '');
  const environments = status?.environments ?? [];
  const shown = environments.find(({ environment }) => wanted === '' || environment === wanted);
  const assess = (): Health => {
    if (failure !== null) return failure instanceof Refusal ? failure.health : SILENT;
    if (shown !== undefined) return summarize(shown);
    if (status === null) return { state: 'unknown', headline: 'The forge has not responded yet.', reason: '' };
    if (wanted === '') return NO_AGENTS;
    return { state: 'unknown', headline: `The forge knows no environment "${wanted}".`, reason: '' };
  };
  const frame = {
    title: shown?.environment ?? 'Federation',
    source: 'federation',
    health: assess(),
    asOf: status?.now ?? null,
    navigation: navigation(environments, shown),
  };
  return h(Layout, frame, status && shown && environmentPage(shown, status));
}

/** Lists the environments, and marks those that need attention. */
function navigation(environments: readonly EnvironmentStatus[], shown: EnvironmentStatus | undefined): ComponentChild {
  const item = (one: EnvironmentStatus): ComponentChild => {
    const mark = summarize(one).state === 'healthy' ? null : h('strong', { class: 'bad' }, ' !');
    const attributes = { href: `#/${one.environment}`, 'aria-current': one === shown ? 'page' : undefined };
    return h('li', {}, h('a', attributes, one.environment, mark));
  };
  return h('nav', { 'aria-label': 'Environments' }, h('ul', {}, environments.map(item)));
}

render(h(View, {}), document.querySelector('#app')!);
