/** @file Lets a node see every wait for its disk, whichever package owns the file. */
import { resolve, sep } from 'node:path';

/** Called when a sync of at most this many bytes starts. Returns the function to call when it has ended. */
export type SyncObserver = (bytes: number) => () => void;

const observers = new Set<{ readonly prefix: string; readonly observer: SyncObserver }>();

/** Observes the syncs of a directory and of everything in it, until the returned function is called. */
export function observeSyncs(directory: string, observer: SyncObserver): () => void {
  const entry = { prefix: resolve(directory) + sep, observer };
  observers.add(entry);
  return () => void observers.delete(entry);
}

/** Reports a sync that has just started to the observers of its path, and returns it. */
export function reportSync<T>(path: string, bytes: number, sync: Promise<T>): Promise<T> {
  const absolute = resolve(path) + sep;
  for (const { prefix, observer } of observers) {
    if (!absolute.startsWith(prefix)) continue;
    const end = observer(bytes);
    sync.then(end, end);
  }
  return sync;
}
