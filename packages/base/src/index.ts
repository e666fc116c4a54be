/** @file Shared foundations: errors, digests, canonical JSON, input limits, and injectable clocks and randomness. */
export {
  HyperSyncError,
  isHyperSyncError,
  errorFrom,
  cannotWrite,
  writeErrorCode,
  type ErrorDetails,
} from './error.ts';
export { invariant, InvariantError, type InvariantValues } from './invariant.ts';
export { codes } from './errors/codes.ts';
export { ERRORS, EXIT_CODES, describeError, type ErrorCode, type ErrorEntry, type ExitCode } from './errors/table.ts';
export { canonicalJson, canonicalJsonBytes, type JsonValue, type JsonObject } from './encoding/canonical-json.ts';
export { checkNumbers, hasInexactNumber } from './encoding/inexact-number.ts';
export { parseJson, type JsonLimits } from './encoding/parse-json.ts';
export {
  sha256Hex,
  sha512Hex,
  sha512Integrity,
  hexFromIntegrity,
  isSha512Hex,
  type Sha512Hex,
} from './encoding/digest.ts';
export { LIMITS, type Limits } from './limits.ts';
export { systemClock, fixedClock, systemRandom, seededRandom, type Clock, type Random } from './clock-and-random.ts';
export {
  bytesEqual,
  bytesToJson,
  concatBytes,
  fromHex,
  fromUtf8,
  toHex,
  toUtf8,
  type JsonBytes,
} from './encoding/bytes.ts';
export { containsJwt, redact } from './redact.ts';
export { decodeUserText, readUserFile, readUserText, tokenIn } from './user-file.ts';
export { parseInstant } from './encoding/instant.ts';
export { formatSize, parseSize } from './encoding/size.ts';
export { shellWord } from './shell-word.ts';
