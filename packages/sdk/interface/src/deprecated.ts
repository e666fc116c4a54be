import { AbiReader, AbiWriter } from './abi/bytes.ts';
import type { AbiValue } from './abi/values.ts';

/** @deprecated Use {@link AbiReader}. */
export const BorderReader = AbiReader;
/** @deprecated Use {@link AbiReader}. */
export type BorderReader = AbiReader;

/** @deprecated Use {@link AbiWriter}. */
export const BorderWriter = AbiWriter;
/** @deprecated Use {@link AbiWriter}. */
export type BorderWriter = AbiWriter;

/** @deprecated Use {@link AbiValue}. */
export type BorderValue = AbiValue;
