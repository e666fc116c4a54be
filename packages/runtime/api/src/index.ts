/** @file The REST API and the dashboard of a node. */
export { openApi, type Api, type ApiOptions } from './open-api.ts';
export type { ApiLogger } from './server.ts';
export { safeListenAddress } from './listen.ts';
export type { Selection } from './call.ts';
export { parseTokens, remainingTokens } from './tokens.ts';
export { MAX_TRANSACTION_BYTES, parseTransaction } from './store/parse-transaction.ts';
export { transactionAsJson } from './store/responses.ts';
