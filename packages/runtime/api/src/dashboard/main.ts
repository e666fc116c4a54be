import { Layout } from '@hypersync/web/layout';
import { Fragment, h, render, type ComponentChild } from 'preact';
import { choose } from './choose.ts';
import { events } from './events.ts';
import { Feed } from './feed.ts';
import { governance } from './governance.ts';
import { assess } from './health.ts';
import { KeyBrowser } from './key-browser.ts';
import { KeyEditor } from './key-editor.ts';
import { placeIn } from './key-links.ts';
import { KeyReads } from './key-reads.ts';
import { keys } from './keys.ts';
import { mechanism } from './mechanism.ts';
import { members } from './members.ts';
import { migration } from './migration.ts';
import { NodeApi } from './node-api.ts';
import { overview } from './overview.ts';
import { tiers } from './tiers.ts';
import { trust } from './trust.ts';

/** The pages. Each has a stable URL fragment, such as `#/members`. */
const PAGES: readonly (readonly [path: string, title: string, draw: (now: number) => ComponentChild])[] = [
  ['', 'Overview', (now) => overview(feed.known, now)],
  ['members', 'Members', () => members(feed.known)],
  ['mechanism', 'Mechanism', () => mechanism(feed.known)],
  ['migration', 'Migration', (now) => migration(feed.known, now)],
  ['governance', 'Governance', () => governance(feed.known)],
  ['keys', 'Keys', () => keys(browser, editor)],
  ['events', 'Events', (now) => events(feed.known, now, draw)],
  ['tiers', 'Tiers', () => tiers(feed.known)],
  ['trust', 'Trust', () => trust(feed.known)],
  ['choose', 'Choose', () => choose(feed.known, feed, draw)],
];

const feed = new Feed(draw);
// The timeout is longer than the node's own, so that the key page can show the node's error.
const keyApi = new NodeApi({ timeoutMs: 15_000 });
const reads = new KeyReads(keyApi);
const browser = new KeyBrowser(reads, draw);
const editor = new KeyEditor(keyApi, reads, draw);
const root = document.querySelector('#app')!;

const pathIn = (fragment: string): string => fragment.replace(/^#\/?|\?.*/g, '');

function draw(): void {
  const now = Date.now();
  const path = pathIn(location.hash);
  const page = PAGES.find(([id]) => id === path) ?? PAGES[0]!;
  const health = assess(feed.known, now);
  const { heardAt, cluster, problem } = feed.known;
  const frame = {
    title: page[1],
    source: cluster?.node ?? null,
    health,
    asOf: heardAt,
    navigation: navigation(page[0]),
  };
  render(h(Layout, frame, problem?.code === 'HS-2301' ? signIn() : h(Fragment, { key: path }, page[2](now))), root);
}

function navigation(present: string): ComponentChild {
  return h(
    'nav',
    { 'aria-label': 'Pages' },
    h(
      'ul',
      {},
      PAGES.map(([path, title]) =>
        h('li', {}, h('a', { href: `#/${path}`, 'aria-current': path === present ? 'page' : undefined }, title)),
      ),
    ),
  );
}

function signIn(): ComponentChild {
  const submit = (event: Event): void => {
    event.preventDefault();
    feed.signIn(new FormData(event.target as HTMLFormElement).get('token') as string);
    void browser.refresh();
  };
  return h(
    'form',
    { class: 'signin', onSubmit: submit },
    h('p', {}, 'This node requires a token. The browser keeps it until you close the tab.'),
    h(
      'label',
      {},
      h('span', {}, 'Token'),
      h('input', { type: 'password', name: 'token', autocomplete: 'off', required: true }),
    ),
    h('button', {}, 'Sign in'),
  );
}

/** Lets the key page follow the URL, and moves the focus to the key that it opens. */
async function followKeys(): Promise<void> {
  await browser.show(pathIn(location.hash) === 'keys' ? placeIn(location.hash) : null);
  if (editor.draft === null) document.querySelector<HTMLElement>('#entry')?.focus();
}

addEventListener('hashchange', ({ oldURL }) => {
  void followKeys();
  editor.discard();
  draw();
  // A field in which the user has typed no longer follows its attribute.
  document.querySelector<HTMLFormElement>('#prefix')?.reset();
  if (pathIn(new URL(oldURL).hash) === pathIn(location.hash)) return;
  // Keep the banner in view: it is the most important part of every page.
  document.querySelector<HTMLElement>('#content')?.focus({ preventScroll: true });
  scrollTo(0, 0);
});
feed.start();
void followKeys();
