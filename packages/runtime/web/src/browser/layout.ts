import { h, type ComponentChild, type RenderableProps } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { clock } from './format.ts';
import type { Health } from './health.ts';

interface LayoutProps {
  readonly title: string;
  /** The name of the server whose data the page shows. */
  readonly source: ComponentChild;
  readonly health: Health;
  /** The time of the data; null before the first response. */
  readonly asOf: string | number | null;
  readonly navigation: ComponentChild;
}

/** The frame of every page: the banner, the navigation and the heading. */
export function Layout(props: RenderableProps<LayoutProps>): ComponentChild {
  const { title, source, health, asOf, navigation, children } = props;
  const { state, headline, reason } = health;
  const main = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    document.title = `${state === 'healthy' ? '' : '! '}${title} · HyperSync`;
    document.documentElement.dataset['state'] = state;
  }, [state, title]);
  const skip = (event: Event): void => {
    // Following the link would replace the URL's fragment, which selects the page.
    event.preventDefault();
    main.current?.focus();
  };
  return [
    h('a', { class: 'skip', href: '#content', onClick: skip }, 'Skip to content'),
    h(
      'header',
      { class: state },
      h('p', { class: 'brand' }, h('b', {}, 'HyperSync'), source === null ? null : h('span', {}, source)),
      h('div', { role: 'status' }, h('p', { class: 'headline' }, headline), h('p', { class: 'reason' }, reason)),
      h('p', { class: 'asof' }, asOf === null ? 'no data yet' : `as of ${clock(asOf)}`),
    ),
    navigation,
    h('main', { id: 'content', tabIndex: -1, ref: main }, h('h1', {}, title), children),
  ];
}
