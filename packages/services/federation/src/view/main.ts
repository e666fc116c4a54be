import type { Health } from '@hypersync/web/health';
import { Layout } from '@hypersync/web/layout';
import { h, render, type ComponentChild } from 'preact';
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

const root = document.querySelector('#app')!;
let status: FederationStatus | null = null;
/** Why `status` is not current, if it is not. */
let failure: Health | null = { state: 'unknown', headline: 'The forge has not responded yet.', reason: '' };

async function poll(): Promise<void> {
  try {
    // The address is relative, so that the page also works below a reverse proxy's path prefix.
    const response = await fetch('federation/status', { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (response.ok) status = (await response.json()) as FederationStatus;
    failure = response.ok ? null : await describeRefusal(response);
  } catch {
    // Whatever has failed, the banner says that the page may be out of date, and the next poll tries again.
    failure = SILENT;
  }
  draw();
  setTimeout(() => void poll(), POLL_MS);
}

/** @throws If the response is not the forge's, such as a proxy's error page. */
async function describeRefusal(response: Response): Promise<Health> {
  if (response.status === 401) return REFUSED;
  const { code, detail } = (await response.json()) as { readonly code?: string; readonly detail?: string };
  if (code === undefined) return SILENT;
  return { ...SILENT, headline: 'The forge reports an error.', reason: `${code}: ${detail} ${SILENT.reason}` };
}

function draw(): void {
  const environments = status?.environments ?? [];
  const wanted = location.hash.replace(/^#\/?/, '');
  const shown = environments.find(({ environment }) => wanted === '' || environment === wanted);
  const unknown: Health = { state: 'unknown', headline: `The forge knows no environment "${wanted}".`, reason: '' };
  const frame = {
    title: shown?.environment ?? 'Federation',
    source: 'federation',
    health: failure ?? (shown === undefined ? (wanted === '' ? NO_AGENTS : unknown) : summarize(shown)),
    asOf: status?.now ?? null,
    navigation: navigation(environments, shown),
  };
  render(h(Layout, frame, status && shown && environmentPage(shown, status)), root);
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

addEventListener('hashchange', draw);
void poll();
