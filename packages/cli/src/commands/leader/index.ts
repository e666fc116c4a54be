import type { Leader } from '@hypersync/api/rest';
import type { Context } from '../../context.ts';
import { askAuthorizers, authorizersOf, type AuthorizerFlags } from '../../remote/authorizers.ts';
import { remotesOf } from '../../remote/endpoints.ts';
import { plain } from '../../report.ts';

/** Shows the leader. The action `move` moves it to a member, by default the next healthy one. */
export async function leader(
  context: Context,
  flags: AuthorizerFlags,
  action: 'show' | 'move',
  member?: string,
): Promise<number> {
  const remote = remotesOf(context, flags)[0]!;
  const status = await remote.call('getLeader');
  const { mode, successor } = status;
  const print = (current: string | null, text: string): number => {
    const facts = { mode, leader: current, previous: status.leader, changed: current !== status.leader };
    context.report.result({ schemaVersion: 1, kind: 'leader', ...facts }, plain(text));
    return 0;
  };
  if (action === 'show') return print(status.leader, statusText(status));

  // With a named target, a request that arrives late does not move the leadership a second time.
  const to = member ?? successor ?? undefined;
  const change = { words: ['leader', 'move', ...(to === undefined ? [] : [to])], flags: {} };
  const remotes = mode === 'movable' ? await authorizersOf(context, flags, change) : [remote];
  const moved = await askAuthorizers(remotes, (one) => one.call('moveLeader', { body: { to } }));
  return print(
    moved.leader,
    `Node "${moved.leader}" is ${moved.leader === status.leader ? 'already' : 'now'} the leader.`,
  );
}

function statusText({ mode, leader: current }: Leader): string {
  if (mode === 'none') return 'The mechanism has no leader.';
  if (mode === 'rotating') return 'The members lead in turns.';
  return current === null ? 'No leader is known at the moment.' : `Node "${current}" is the leader.`;
}
