import { canonicalJsonBytes, parseJson, toHex, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { readDurable, writeDurably } from '../storage/durable-file.ts';

/**
 * Which data folders take part in an epoch. A member that comes back with an empty one has forgotten what it promised and what it was given: it would vote
 * as if nothing had been decided. So each folder has a name of its own, and whoever shows another one than before is told from one that was only away.
 */
export interface Lives {
  /** Of this node's folder. */
  readonly own: string;
  /** False for another folder than the first one that this member showed in the epoch. */
  recognises(epoch: number, member: NodeId, life: string): boolean;
}

interface Kept {
  readonly own: string;
  readonly epoch: number;
  readonly others: Readonly<Record<NodeId, string>>;
}

const MAX_BYTES = 64 * 1024;

/** In a file: a member that was seen stays known when this node starts again. */
export async function durableLives(path: string, random: Random): Promise<Lives> {
  const bytes = await readDurable(path, MAX_BYTES);
  const kept =
    bytes === null ? null : (parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 3, source: path }) as unknown as Kept);
  const own = kept?.own ?? toHex(random.bytes(16));
  const write = (now: Kept): Promise<void> => writeDurably(path, canonicalJsonBytes({ ...now }));
  if (kept === null) await write({ own, epoch: 0, others: {} });
  let written = Promise.resolve();
  let newest: Kept | null = null;
  return livesFrom({ own, epoch: kept?.epoch ?? 0, others: kept?.others ?? {} }, (now) => {
    // All members show theirs as an epoch begins, while clients wait for the same disk: only the newest is written.
    newest = now;
    // A disk that takes nothing any more ends the mechanism, and says why.
    written = written.then(() => (now === newest ? write(now) : undefined)).catch(() => {});
  });
}

/** For clusters that live no longer than their process. */
export const memoryLives = (own = 'in memory'): Lives => livesFrom({ own, epoch: 0, others: {} }, () => {});

function livesFrom({ own, ...start }: Kept, keep: (now: Kept) => void): Lives {
  let { epoch } = start;
  let others = new Map(Object.entries(start.others));
  return {
    own,
    recognises(present, member, life) {
      if (present > epoch) [epoch, others] = [present, new Map()];
      const known = others.get(member);
      if (known !== undefined) return known === life;
      others.set(member, life);
      keep({ own, epoch, others: Object.fromEntries(others) });
      return true;
    },
  };
}
