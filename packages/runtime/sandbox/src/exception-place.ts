import type { Runtime } from 'node:inspector';
import { types } from 'node:util';
import { PLUGIN_FILE } from './abi.ts';

/** The global of the worker's realm through which the inspector gets hold of an error. */
const HANDLE = 'hypersyncThrown';

/**
 * Returns the plugin's frames on the stack on which an error was created, innermost first, as `LINE:COLUMN` with spaces
 * in between. It is empty if the value is no error. The worker runs with `--trace-uncaught`, so V8 records these frames
 * apart from `error.stack`, where only the inspector can read them.
 *
 * The error loses its properties and its prototype first, so that the inspector cannot run any of the plugin's code.
 */
export function placeOf(thrown: unknown): string {
  if (!types.isNativeError(thrown) || !process.features.inspector) return '';
  const isBare =
    Reflect.setPrototypeOf(thrown, null) && Reflect.ownKeys(thrown).every((key) => Reflect.deleteProperty(thrown, key));
  if (!isBare) return '';
  return framesOf(thrown)
    .filter(({ url }) => url === PLUGIN_FILE)
    .map(({ lineNumber, columnNumber }) => `${lineNumber + 1}:${columnNumber + 1}`)
    .join(' ');
}

function framesOf(error: object): readonly Runtime.CallFrame[] {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  let frames: readonly Runtime.CallFrame[] = [];
  Reflect.set(globalThis, HANDLE, error);
  try {
    session.connect();
    // A session on its own thread answers before `post` returns.
    session.post('Runtime.evaluate', { expression: HANDLE }, (_, evaluated) => {
      const onDetails = (_: unknown, found?: { readonly exceptionDetails?: Runtime.ExceptionDetails }): void => {
        frames = found?.exceptionDetails?.stackTrace?.callFrames ?? [];
      };
      session.post('Runtime.getExceptionDetails', { errorObjectId: evaluated?.result.objectId }, onDetails);
    });
  } catch {
    // Node.js denies the inspector under its permission model. The fault is then reported without its place.
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, HANDLE);
  }
  return frames;
}
