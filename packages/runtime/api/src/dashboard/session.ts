/** @file The user's token, and the form that asks for it. */
import { quiet } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** A proxy can serve several clusters from one origin, and none of them may get the token of another. */
const NAME = `hypersync token ${location.pathname}`;

/**
 * Returns the mark of the latest sign-out, which all tabs share. A token counts only beside the mark from the time of
 * its sign-in, so a sign-out also reaches a tab that shows another site meanwhile, or is restored later.
 */
const lastSignOut = (): string => localStorage.getItem(NAME) ?? '';

/** Returns the token that this tab has signed in with, or null. */
export function storedToken(): string | null {
  const [mark, token = null] = sessionStorage.getItem(NAME)?.split(' ') ?? [];
  if (mark === lastSignOut()) return token;
  sessionStorage.removeItem(NAME);
  return null;
}

/** One attempt to sign in, or the time without a token. Each is a new object, even if the token is the same. */
export interface Session {
  readonly hasToken: boolean;
  readonly signIn: (token: string) => void;
  /** Forgets the token in every tab. */
  readonly signOut: () => void;
}

/** @param onSignOut Called when the user has signed out in any tab. */
export function useSession(onSignOut: () => void): Session {
  const mark = useRef(lastSignOut());
  const begin = (): Session => ({
    hasToken: storedToken() !== null,
    signIn: (token) => {
      sessionStorage.setItem(NAME, `${lastSignOut()} ${token}`);
      setSession(begin());
    },
    signOut: () => {
      localStorage.setItem(NAME, String(Math.random()));
      followSignOut();
    },
  });
  const followSignOut = (): void => {
    if (mark.current === lastSignOut()) return;
    mark.current = lastSignOut();
    onSignOut();
    setSession(begin());
  };
  const [session, setSession] = useState(begin);
  useLayoutEffect(() => {
    for (const name of ['storage', 'pageshow']) addEventListener(name, followSignOut);
  }, []);
  return session;
}

interface SignInProps {
  readonly session: Session;
  /** Why the node has refused the last request. */
  readonly refusal: string;
  readonly hasDraft: boolean;
}

export function SignIn({ session, refusal, hasDraft }: SignInProps): ComponentChild {
  const [error, setError] = useState(session.hasToken ? refusal : null);
  const submit = (event: Event): void => {
    event.preventDefault();
    const token = (new FormData(event.target as HTMLFormElement).get('token') as string).trim();
    if (/^[!-~]{1,512}$/.test(token)) session.signIn(token);
    else setError(MALFORMED);
  };
  return h(
    'form',
    { class: 'signin', onSubmit: submit },
    h('p', {}, 'This node requires a token. The browser keeps it until you sign out or close the tab.'),
    hasDraft ? quiet('Your unsaved changes return when you have signed in.') : null,
    h(
      'label',
      {},
      h('span', {}, 'Token'),
      h('input', { type: 'password', name: 'token', autocomplete: 'off', required: true }),
    ),
    h('button', {}, 'Sign in'),
    h('p', { role: 'alert', class: 'bad' }, error),
  );
}

const MALFORMED =
  'This is not a valid token. A token has up to 512 ASCII characters, without spaces or curly quotes. Copy it again.';
