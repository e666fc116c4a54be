import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Forces a garbage collection, so that `process.memoryUsage()` reports only live memory. */
export function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // Otherwise every new VM context would get a `gc` global, and sandboxed plugins would fail to load.
  setFlagsFromString('--no-expose-gc');
  collect();
}
