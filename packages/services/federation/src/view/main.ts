import { quiet } from '@hypersync/web/components';
import { Layout } from '@hypersync/web/layout';
import { h, render, type ComponentChild } from 'preact';
import type { EnvironmentStatus, FederationStatus } from '../protocol/messages.ts';
import { environmentPage } from './environment.ts';
import { summarize } from './summary.ts';

const POLL_MS = 1000;
const TIMEOUT_MS = 3000;
const NO_AGENTS = 'Start hypersync federation agent with FORGE_DOMINION_ROOT set to the address of this forge.';
const REFUSED =
  'This forge does not show its status. To show it to anyone who can connect, start it with --public-status true.';

const root = document.querySelector('#app')!;
let status: FederationStatus | null = null;
let isCurrent = true;
let isRefused = false;

async function poll(): Promise<void> {
  try {
    // The address is relative, so that the page also works below a reverse proxy's path prefix.
    const response = await fetch('federation/status', { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (response.ok) status = (await response.json()) as FederationStatus;
    isCurrent = response.ok;
    isRefused = response.status === 401;
  } catch {
    // Whatever has failed, the banner says that the page may be out of date, and the next poll tries again.
    isCurrent = false;
  }
  draw();
  setTimeout(() => void poll(), POLL_MS);
}

function draw(): void {
  const environments = status?.environments ?? [];
  const shown = environments.find(({ environment }) => `#/${environment}` === location.hash) ?? environments[0];
  const frame = {
    title: shown?.environment ?? 'Federation',
    source: 'federation',
    health: summarize(shown, isCurrent),
    asOf: status?.now ?? null,
    navigation: navigation(environments, shown),
  };
  const content =
    status === null || shown === undefined ? quiet(isRefused ? REFUSED : NO_AGENTS) : environmentPage(shown, status);
  render(h(Layout, frame, content), root);
}

/** Lists the environments, and marks those that need attention. */
function navigation(environments: readonly EnvironmentStatus[], shown: EnvironmentStatus | undefined): ComponentChild {
  const item = (one: EnvironmentStatus): ComponentChild => {
    const mark = summarize(one, true).state === 'healthy' ? null : h('strong', { class: 'bad' }, ' !');
    const attributes = { href: `#/${one.environment}`, 'aria-current': one === shown ? 'page' : undefined };
    return h('li', {}, h('a', attributes, one.environment, mark));
  };
  return h('nav', { 'aria-label': 'Environments' }, h('ul', {}, environments.map(item)));
}

addEventListener('hashchange', draw);
void poll();
