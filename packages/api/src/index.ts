/** @file The REST API and the dashboard of a node. */
export { openApi, type Api, type ApiLogger, type ApiOptions } from './open-api.ts';
export { isBeyondLoopback, safeListenAddress } from './listen.ts';
export type { Selection } from './call.ts';
export { parseTokens } from './tokens.ts';
