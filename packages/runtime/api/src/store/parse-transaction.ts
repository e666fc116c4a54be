import { checkNumbers, parseJson } from '@hypersync/base';
import type { TxnRequest } from '@hypersync/kv-model';
import { bodyLimitsOf } from '../contract/body-limits.ts';
import { KEYS } from '../contract/operations/keys.ts';
import { RequestValidator } from '../contract/request-validator.ts';
import { transactionOf, type TransactionBody } from './requests.ts';

/** The size of the largest transaction as JSON. */
export const MAX_TRANSACTION_BYTES: number = bodyLimitsOf(KEYS.transact).maxBytes;

/**
 * Parses a transaction in the JSON form of the contract, for callers other than the REST API.
 *
 * @param source Names the input in error messages.
 * @throws HS-1003 or HS-1008 for invalid or oversized JSON, HS-2306 if it is not a transaction.
 */
export async function parseTransaction(json: Uint8Array, source: string): Promise<TxnRequest> {
  const body = parseJson(json, { ...bodyLimitsOf(KEYS.transact), source });
  checkNumbers(json, source);
  await new RequestValidator().body(KEYS.transact, body);
  return transactionOf(body as TransactionBody, '$');
}
