import { NOT_REACHED, replay, type Life } from './life.ts';
import { formatScript, parseScript, type LifeEvent, type Script } from './script.ts';

/** The most lives that one search for a shorter list runs. */
const MAX_TRIALS = 150;

/**
 * Returns a shorter life that still fails. It removes ever smaller runs of events, as delta debugging does, and then
 * the details of the setup and the events that do not matter. The result can be saved as a file.
 */
export async function shrink(failed: Life, isSame: (life: Life) => boolean): Promise<Life> {
  let best = failed;
  let trials = 0;
  const attempt = async (script: Script): Promise<boolean> => {
    if (!canBeLoaded(script) || trials++ >= MAX_TRIALS) return false;
    const life = await replay(script);
    if (!isSame(life)) return false;
    best = life;
    return true;
  };
  const withEvents = (events: readonly LifeEvent[]): Promise<boolean> => attempt({ ...best.script, events });

  await withEvents(best.script.events.filter((_, i) => best.outcomes[i]?.startsWith('skipped') !== true));
  for (let size = best.script.events.length >> 1, hasShrunk = false; size >= 1; hasShrunk = false) {
    for (let end = best.script.events.length; end > 0; end = Math.min(end - size, best.script.events.length))
      if (await withEvents(best.script.events.toSpliced(Math.max(0, end - size), Math.min(size, end))))
        hasShrunk = true;
    if (size > 1 || !hasShrunk) size >>= 1;
  }
  for (const simpler of [{ state: 'store' }, { weight: 1 }, { latencyMs: 0 }] as const) {
    const setup = { ...best.script.setup, ...simpler };
    if (JSON.stringify(setup) !== JSON.stringify(best.script.setup)) await attempt({ ...best.script, setup });
  }
  for (const [i, { step, verb, args }] of best.script.events.entries())
    if (step !== undefined) await withEvents(best.script.events.with(i, { afterMs: 100, verb, args }));
  // What is left of the missed events matters only for its timing. This trial is made even if all others are used up.
  trials = 0;
  if (best.misses.length > 0) await withEvents(best.script.events.map((event) => asItHappened(event, best)));
  return best;
}

function asItHappened(event: LifeEvent, { misses }: Life): LifeEvent {
  const reasons = misses.filter((miss) => miss.event === event).map(({ reason }) => reason);
  const { afterMs, verb, args, step } = event;
  return {
    afterMs,
    ...(reasons.some((reason) => reason.startsWith('skipped')) ? { verb: 'wait', args: [] } : { verb, args }),
    ...(step !== undefined && !reasons.includes(NOT_REACHED) && { step }),
  };
}

/** A list cannot be loaded if it names a host or a copy, and lacks the event that creates it. */
function canBeLoaded(script: Script): boolean {
  try {
    parseScript(formatScript(script), '');
    return true;
  } catch {
    return false;
  }
}
