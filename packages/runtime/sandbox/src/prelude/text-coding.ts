/**
 * @file TextEncoder and TextDecoder for the sandbox. They are not part of ECMAScript, so a new realm lacks them, but
 * code shared with the host uses them. Only strict UTF-8 is supported, because replacing invalid bytes would let two
 * different byte strings decode to the same text.
 */
import { decodeUtf8, encodeUtf8 } from '@hypersync/interface';

class Encoder {
  readonly encoding = 'utf-8';

  encode(text = ''): Uint8Array {
    return encodeUtf8(text.toWellFormed());
  }
}

class Decoder {
  readonly encoding = 'utf-8';
  readonly fatal = true;
  readonly ignoreBOM: boolean;

  constructor(label = 'utf-8', options: { fatal?: boolean; ignoreBOM?: boolean } = {}) {
    if (!/^utf-?8$/i.test(label)) throw new RangeError(`the encoding ${label} is not available in the sandbox`);
    if (options.fatal !== true) throw new TypeError('TextDecoder requires { fatal: true } in the sandbox');
    this.ignoreBOM = options.ignoreBOM === true;
  }

  decode(bytes: Uint8Array = new Uint8Array()): string {
    let text: string;
    try {
      text = decodeUtf8(bytes);
    } catch {
      throw new TypeError('invalid UTF-8');
    }
    return !this.ignoreBOM && text.startsWith('\uFEFF') ? text.slice(1) : text;
  }
}

/** Adds `TextEncoder` and `TextDecoder` to the globals of a realm. */
export function installTextCoding(realm: Record<string, unknown>): void {
  for (const [name, value] of [
    ['TextEncoder', Encoder],
    ['TextDecoder', Decoder],
  ] as const) {
    Object.defineProperty(value, 'name', { value: name });
    Object.defineProperty(realm, name, { value, writable: true, enumerable: false, configurable: true });
  }
}
