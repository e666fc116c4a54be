/** @file The user's token, and the form that asks for it. */
import { quiet } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

/** A proxy can serve several clusters from one origin, and none of them may get the token of another. */
const NAME = `hypersync token ${location.pathname}`;
const signOuts = new BroadcastChannel(NAME);

/** Returns the token that this tab has signed in with, or null. */
export const storedToken = (): string | null => sessionStorage.getItem(NAME);

/** One attempt to sign in, or the time without a token. Each is a new object, even if the token is the same. */
export interface Session {
  readonly hasToken: boolean;
  readonly signIn: (token: string) => void;
  /** Forgets the token in every tab. */
  readonly signOut: () => void;
}

export function useSession(): Session {
  const begin = (): Session => ({
    hasToken: storedToken() !== null,
    signIn: (token) => {
      sessionStorage.setItem(NAME, token);
      setSession(begin());
    },
    signOut: () => {
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has only one origin.
      signOuts.postMessage(null);
      end();
    },
  });
  const end = (): void => {
    sessionStorage.removeItem(NAME);
    setSession(begin());
  };
  const [session, setSession] = useState(begin);
  useLayoutEffect(() => signOuts.addEventListener('message', end), []);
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
