import { createRequire } from 'node:module';
import { codes, HyperSyncError } from '@hypersync/base';
import type * as Binding from 'pkcs11js';
import { pinFor } from './token-pin.ts';
import { parseTokenUri, TOKEN_ATTRIBUTES, tokenError, type TokenAddress, type TokenAttribute } from './token-uri.ts';

/** An authenticated session, with the binding's constants in `ck`. */
export interface TokenSession {
  readonly ck: typeof Binding;
  readonly api: Binding.PKCS11;
  readonly slot: Buffer;
  readonly handle: Buffer;
}

type Description = Readonly<Record<TokenAttribute, string>>;

/** Logs in to a token and runs `use`. No session outlives the call. */
export function withToken<T>(uri: string, use: (session: TokenSession) => T): T {
  const address = parseTokenUri(uri);
  const pin = pinFor(address);
  return withSlot(address, (ck, api, slot) => {
    const handle = api.C_OpenSession(slot, ck.CKF_SERIAL_SESSION | ck.CKF_RW_SESSION);
    try {
      api.C_Login(handle, ck.CKU_USER, pin.reveal());
      return use({ ck, api, slot, handle });
    } finally {
      // Closing the last session also logs out. C_Finalize alone leaves one of a YubiHSM's 16 sessions allocated.
      runCleanup(() => api.C_CloseSession(handle));
    }
  });
}

/** Checks whether a token is connected and there is a PIN for it. It does not log in. */
export function isTokenAvailable(uri: string): boolean {
  try {
    const address = parseTokenUri(uri);
    pinFor(address);
    return withSlot(address, () => true);
  } catch (thrown) {
    if (thrown instanceof HyperSyncError && thrown.code === codes.tokenUnusable) return false;
    throw thrown;
  }
}

/** Runs a cleanup step. It fails if the token has been removed, which must not hide the operation's own outcome. */
export function runCleanup(step: () => void): void {
  try {
    step();
  } catch {
    // A removed token has nothing left to release, and the caller must see the operation's own result.
  }
}

function withSlot<T>(address: TokenAddress, use: (ck: typeof Binding, api: Binding.PKCS11, slot: Buffer) => T): T {
  const ck = loadBinding();
  const api = new ck.PKCS11();
  const cleanup: (() => void)[] = [];
  try {
    api.load(address.modulePath);
    cleanup.unshift(() => api.close());
    api.C_Initialize();
    cleanup.unshift(() => api.C_Finalize());
    return use(ck, api, findSlot(ck, api, address));
  } catch (cause) {
    if (cause instanceof HyperSyncError) throw cause;
    const name = address.selector.token ?? address.selector.serial ?? address.modulePath;
    throw tokenError(`The token ${JSON.stringify(name)} failed: ${(cause as Error).message}`, cause);
  } finally {
    for (const step of cleanup) runCleanup(step);
  }
}

function findSlot(ck: typeof Binding, api: Binding.PKCS11, { selector }: TokenAddress): Buffer {
  const tokens = api
    .C_GetSlotList(true)
    .filter((slot) => (api.C_GetTokenInfo(slot).flags & ck.CKF_TOKEN_INITIALIZED) !== 0)
    .map((slot) => ({ slot, description: describe(api, slot) }));
  const [match, ...others] = tokens.filter(({ description }) =>
    TOKEN_ATTRIBUTES.every((name) => selector[name] === undefined || selector[name] === description[name]),
  );
  if (match !== undefined && others.length === 0) return match.slot;
  const present = tokens.map(
    ({ description: { token, serial } }) => `token=${encodeURIComponent(token)};serial=${encodeURIComponent(serial)}`,
  );
  const count = match === undefined ? 'none does' : `${others.length + 1} do`;
  throw tokenError(`Exactly one token must match the URI, but ${count}. Connected: ${present.join(', ') || 'none'}.`);
}

function describe(api: Binding.PKCS11, slot: Buffer): Description {
  const [library, reader, token] = [api.C_GetInfo(), api.C_GetSlotInfo(slot), api.C_GetTokenInfo(slot)];
  // A slot ID is a CK_ULONG in the machine's byte order, which is little-endian on every supported platform.
  const slotId = BigInt(`0x${Buffer.from(slot.toReversed()).toString('hex')}`);
  return {
    token: unpadded(token.label),
    serial: unpadded(token.serialNumber),
    model: unpadded(token.model),
    manufacturer: unpadded(token.manufacturerID),
    'slot-id': slotId.toString(),
    'slot-description': unpadded(reader.slotDescription),
    'slot-manufacturer': unpadded(reader.manufacturerID),
    'library-description': unpadded(library.libraryDescription),
    'library-manufacturer': unpadded(library.manufacturerID),
    'library-version': `${library.libraryVersion.major}.${library.libraryVersion.minor}`,
  };
}

/** Removes the padding of a text field. PKCS#11 pads with spaces, and some modules pad with zero bytes. */
function unpadded(text: string): string {
  return text.replaceAll('\0', ' ').trim();
}

function loadBinding(): typeof Binding {
  try {
    return createRequire(import.meta.url)('pkcs11js') as typeof Binding;
  } catch (cause) {
    throw new HyperSyncError(codes.tokenUnusable, 'The optional native module pkcs11js is missing or not built.', {
      cause,
      hint: 'Where the publisher is installed, run: npm install pkcs11js@2.1.7 --ignore-scripts=false. In a checkout, run: npm rebuild pkcs11js --ignore-scripts=false. Both need a C++ compiler, make and Python.',
    });
  }
}
