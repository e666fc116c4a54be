import { setFlagsFromString } from 'node:v8';

/**
 * Keeps optimized code from calling Node.js directly. In Node.js 26, V8 aborts the process if such a call, as to
 * `crc32` or `Buffer.byteLength`, invalidates its caller. That is rare, but a busy server makes billions of calls.
 */
export function disableFastApiCalls(): void {
  setFlagsFromString('--no-turbo-fast-api-calls');
}
