/**
 * `node:http`, loaded without `import`. An ES import evaluates every export, and the WebSocket export loads undici,
 * which would noticeably slow down the installer's startup.
 */
export const http: typeof import('node:http') = process.getBuiltinModule('node:http');

/** Loaded on first use, because these modules initialize OpenSSL contexts. */
export const https = (): typeof import('node:https') => process.getBuiltinModule('node:https');
export const tls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls');
