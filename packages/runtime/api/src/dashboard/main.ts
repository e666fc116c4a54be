import { quiet } from '@hypersync/web/components';
import { Layout } from '@hypersync/web/layout';
import { h, render, type ComponentChild } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Choose } from './choose.ts';
import { Events } from './events.ts';
import { needsToken, useFeed, type FeedState } from './feed.ts';
import { governance } from './governance.ts';
import { assess } from './health.ts';
import { KeyEditor } from './key-editor.ts';
import { Keys } from './keys.ts';
import { mechanism } from './mechanism.ts';
import { members } from './members.ts';
import { migration } from './migration.ts';
import { overview } from './overview.ts';
import { SignIn, useSession } from './session.ts';
import { tiers } from './tiers.ts';
import { trust } from './trust.ts';

interface PageProps {
  readonly known: FeedState;
  readonly now: number;
  readonly fragment: string;
  readonly editor: KeyEditor;
}

/** The pages. Each has a stable URL fragment, such as `#/members`. */
const PAGES: readonly (readonly [path: string, title: string, Page: (props: PageProps) => ComponentChild])[] = [
  ['', 'Overview', ({ known, now }) => overview(known, now)],
  ['members', 'Members', ({ known }) => members(known)],
  ['mechanism', 'Mechanism', ({ known }) => mechanism(known)],
  ['migration', 'Migration', ({ known, now }) => migration(known, now)],
  ['governance', 'Governance', ({ known }) => governance(known)],
  ['keys', 'Keys', Keys],
  ['events', 'Events', Events],
  ['tiers', 'Tiers', ({ known }) => tiers(known)],
  ['trust', 'Trust', ({ known }) => trust(known)],
  ['choose', 'Choose', Choose],
];
const NOT_FOUND = [null, 'Page not found', () => quiet('The dashboard has no page at this address.')] as const;

const pathIn = (fragment: string): string => fragment.replace(/^#\/?|\?.*/g, '');

function Dashboard(): ComponentChild {
  const [, redraw] = useState({});
  const [editor] = useState(() => new KeyEditor(() => redraw({})));
  const fragment = useFragment(editor);
  const session = useSession(() => editor.discard());
  const { known, now } = useFeed(session);
  const [path, title, Page] = PAGES.find(([id]) => id === pathIn(fragment)) ?? NOT_FOUND;
  const content = (): ComponentChild => {
    if (known.heardAt === null) return quiet('Loading …');
    if (!needsToken(known)) return h(Page, { known, now, fragment, editor });
    return h(SignIn, { session, refusal: known.problem!.detail, hasDraft: editor.hasUnsavedWork });
  };
  const signOut = (): void => {
    // This tab cannot see the drafts of the others, and none of them may be left for the next user.
    if (confirm('Sign out in all tabs, and discard any unsaved changes in them?')) session.signOut();
  };
  const links = PAGES.map(([id, name]) =>
    h('li', {}, h('a', { href: `#/${id}`, 'aria-current': id === path ? 'page' : undefined }, name)),
  );
  const exit = session.hasToken ? h('li', {}, h('button', { class: 'plain', onClick: signOut }, 'Sign out')) : null;
  const navigation = h('nav', { 'aria-label': 'Pages' }, h('ul', {}, links, exit));
  const source = known.cluster?.node ?? null;
  return h(Layout, { title, source, health: assess(known, now), asOf: known.heardAt, navigation }, content());
}

/** Returns the URL's fragment. Leaving it ends the draft, so the user is asked first if that would lose work. */
function useFragment(editor: KeyEditor): string {
  const [fragment, setFragment] = useState(location.hash);
  useLayoutEffect(() => {
    let shown = location.hash;
    // Unlike `hashchange`, this event comes as soon as the address changes, so no click can fall in between.
    addEventListener('popstate', () => {
      if (location.hash === shown) return;
      if (!editor.leave()) return history.pushState(null, '', shown);
      if (pathIn(location.hash) !== pathIn(shown)) {
        // Keep the banner in view: it is the most important part of every page.
        document.querySelector<HTMLElement>('#content')?.focus({ preventScroll: true });
        scrollTo(0, 0);
      }
      shown = location.hash;
      setFragment(shown);
    });
    addEventListener('beforeunload', (event) => {
      if (editor.hasUnsavedWork) event.preventDefault();
    });
  }, []);
  return fragment;
}

render(h(Dashboard, {}), document.querySelector('#app')!);
