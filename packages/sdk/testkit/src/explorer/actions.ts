import type { Budget, ExploreOptions } from './options.ts';
import type { WorldState } from './world-state.ts';

/** A transition that is enabled in a state. */
export interface Action {
  readonly name: string;
  apply(state: WorldState): void;
}

/** Returns all transitions that the remaining budget allows in this state. */
export function actionsOf(state: WorldState, options: ExploreOptions): readonly Action[] {
  const { budget, nodes, members } = state;
  const unflushed = [...nodes.keys()].filter((i) => nodes[i]!.disk.pending.some((batch) => batch.sync));
  const flushes = unflushed.map((i) => ({
    name: `node ${members[i]!.id} flushes`,
    apply: (next: WorldState) => next.flush(i),
  }));
  const crashes = [...nodes.keys()]
    .filter((i) => i !== state.faultyLeader)
    .map((i) => ({
      name: `node ${members[i]!.id} crashes`,
      apply: (next: WorldState) => next.crash(i),
    }));
  const allowedCrashes = budget.crashes > 0 ? crashes : [];
  // In `prompt` order, only a crash can happen before the first pending flush completes.
  if (options.order === 'prompt' && flushes.length > 0) return [flushes[0]!, ...allowedCrashes];
  const timersBlocked = options.order === 'prompt' && state.inFlight.some(({ isLate }) => !isLate);
  return [
    ...arrivals(state, options),
    ...flushes,
    ...allowedCrashes,
    ...(timersBlocked ? [] : timeouts(state, options)),
    ...[...nodes.keys()].flatMap((i) => requests(state, options, i)),
  ];
}

/** Returns the transitions that deliver, drop or delay an in-flight message. */
function arrivals(state: WorldState, { plugin, order }: ExploreOptions): Action[] {
  const { budget, members, inFlight } = state;
  const actions: Action[] = [];
  const different = new Set<string>();
  const queues = new Set<string>();
  for (const [slot, { from, to, bytes, isLate, isFromTwin }] of inFlight.entries()) {
    const queue = order === 'prompt' ? 'all' : `${from}>${to}`;
    if (order !== 'any' && order !== undefined && !isLate) {
      if (queues.has(queue)) continue;
      queues.add(queue);
    }
    const text = `${from}>${to}:${Buffer.from(bytes).toString('latin1')}`;
    if (different.has(text)) continue;
    different.add(text);
    const what = `from node ${members[from]!.id} to node ${members[to]!.id}: ${plugin.describeMessage(bytes)}`;
    if (isFromTwin) {
      actions.push({ name: `deliver a conflicting message ${what}`, apply: (next) => next.deliverFromTwin(slot) });
      continue;
    }
    actions.push({ name: `deliver a message ${what}`, apply: (next) => next.deliver(slot) });
    if (budget.losses > 0) actions.push({ name: `drop a message ${what}`, apply: (next) => next.drop(slot) });
    if (order === 'prompt' && budget.late > 0 && !isLate)
      actions.push({ name: `delay a message ${what}`, apply: (next) => next.delay(slot) });
  }
  return actions;
}

function timeouts({ budget, nodes, members }: WorldState, { timers, plugin }: ExploreOptions): Action[] {
  if (budget.timeouts === 0) return [];
  const waiting = [...nodes.keys()].filter(
    (i) => timers?.includes(i) !== false && nodes[i]!.mechanism.nextDeadline() !== null,
  );
  if (plugin.descriptor.timing === 'synchronous-slots' && waiting.length > 0)
    return [{ name: 'time advances to the next deadline', apply: (next) => next.timeout(0) }];
  return waiting.map((i) => ({ name: `node ${members[i]!.id} times out`, apply: (next) => next.timeout(i) }));
}

function requests({ budget, members, muted }: WorldState, { proposers }: ExploreOptions, i: number): Action[] {
  const { id } = members[i]!;
  const actions: Action[] = [];
  const offer = (what: keyof Budget, name: string, apply: Action['apply']): void => {
    if (budget[what] > 0) actions.push({ name, apply });
  };
  if (!muted.includes(i)) offer('mutes', `node ${id} is muted`, (next) => next.mute(i));
  if (proposers?.includes(i) === false) return actions;
  offer('proposals', `a client proposes to node ${id}`, (next) => next.propose(i));
  offer('reads', `a client reads from node ${id}`, (next) => next.read(i));
  offer('stops', `a client asks node ${id} to end the epoch`, (next) => next.stop(i));
  return actions;
}
