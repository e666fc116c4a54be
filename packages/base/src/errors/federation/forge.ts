import type { ErrorTable } from '../entry.ts';

/** HS-250x and HS-251x: signed messages and the forge. */
export const FORGE_ERRORS = {
  'HS-2500': {
    title: 'Seal is missing',
    cause: 'Agents and the forge sign their messages with a shared secret, the seal, and no usable seal is configured.',
    hint: 'Set DOMINION_SEAL to the same secret on the forge and on every agent. The command openssl rand -hex 32 creates one.',
    exit: 78,
    http: 500,
  },
  'HS-2501': {
    title: 'Signature rejected by the forge',
    cause: 'The request is unsigned, was changed on its way, or was signed with a seal that the forge does not accept.',
    hint: 'Set DOMINION_SEAL to a seal that the forge accepts. During a rotation, add the new seal to the forge first.',
    exit: 77,
    http: 401,
  },
  'HS-2502': {
    title: 'Request was replayed',
    cause: 'The forge has already received a signed request with this nonce.',
    hint: 'Sign every request, including a retry, with a new random nonce.',
    exit: 77,
    http: 409,
  },
  'HS-2503': {
    title: 'Clock differs from that of the forge',
    cause:
      "The request's timestamp is more than five minutes from the forge's clock. One of the clocks is wrong, or the request is an old one.",
    hint: 'Synchronize the clocks of both hosts, for example with NTP. An agent keeps trying, and joins once they agree.',
    exit: 78,
    http: 401,
  },
  'HS-2504': {
    title: 'Message is too large for the forge',
    cause: 'The body of the request exceeds the size limit of the forge.',
    hint: 'Send only the fields that GET /openapi.json describes.',
    exit: 65,
    http: 413,
  },
  'HS-2505': {
    title: 'Node ID is already in use',
    cause: 'Another agent process in this environment has the same node ID and was heard recently.',
    hint: 'Give each agent its own BRH_NODE_ID. After a crash, the ID is free once the old process has missed three polls.',
    exit: 78,
    http: 409,
  },
  'HS-2506': {
    title: 'Forge is unreachable',
    cause: 'The connection to the forge failed or timed out, or its TLS certificate is not trusted.',
    hint: 'Check FORGE_DOMINION_ROOT and that hypersync federation forge is running. For a private CA, set forge.ca in bridge.runtime.yaml.',
    exit: 69,
    http: 502,
  },
  'HS-2507': {
    title: 'Answer is not from the forge',
    cause:
      'The answer is not signed with the seal or is not in the format of a forge. Another server answered, or the answer was changed on its way.',
    hint: 'Check FORGE_DOMINION_ROOT, and that any proxy passes the X-Federation-* headers and the body unchanged.',
    exit: 80,
    http: 502,
  },
  'HS-2508': {
    title: 'Invalid forge or ledger address',
    cause: 'The address is not a URL with a supported scheme, or it contains credentials.',
    hint: 'Write the address as dominion://HOST[:PORT][/PATH], https://HOST[:PORT][/PATH] or http://HOST[:PORT][/PATH].',
    exit: 78,
    http: 500,
  },
  'HS-2509': {
    title: 'Environment must be named',
    cause: 'The forge serves no environment or several, so the request must say which one it means.',
    hint: 'Add ?environment=NAME to the request. GET /federation/status lists the environments.',
    exit: 64,
    http: 400,
  },
  'HS-2510': {
    title: 'Election methods differ',
    cause: 'The active agents of this environment use another election method. Mixing methods would elect two leaders.',
    hint: 'Configure the same method on all agents of the environment. To change it, stop all of them first.',
    exit: 78,
    http: 409,
  },
  'HS-2511': {
    title: 'Data directory is in use by another forge',
    cause: 'Two forges on one data directory would issue the same term twice.',
    hint: 'Stop the other forge, or pass another --data-dir.',
    exit: 75,
    http: 500,
  },
  'HS-2512': {
    title: "Forge's data is damaged",
    cause:
      'A file in the data directory is damaged in a way that a crash cannot explain. The forge does not guess, because it could issue a term twice.',
    hint: 'Restore the data directory from a backup, or stop all agents and start the forge with an empty --data-dir.',
    exit: 65,
    http: 500,
  },
  'HS-2513': {
    title: 'Forge cannot listen on its address',
    cause:
      'The address is in use, does not belong to this machine or requires privileges, or the TLS certificate or key is unusable.',
    hint: 'Choose another --listen address, stop the process that uses the port, or correct the TLS files.',
    exit: 69,
    http: 500,
  },
  'HS-2514': {
    title: 'Invalid lease token',
    cause:
      'The token has expired, was not signed by this forge, is for another environment, or belongs to an earlier term.',
    hint: "Use the current leader's token, and the key from GET /federation/keys.",
    exit: 77,
    http: 401,
  },
  'HS-2515': {
    title: 'Forge is at capacity',
    cause: 'The forge has reached its limit of environments, of agents, of remembered nonces or of deployment records.',
    hint: 'Stop unused agents, lengthen their intervals, or move some environments to another forge.',
    exit: 75,
    http: 503,
  },
  'HS-2516': {
    title: 'Forge cannot write its data',
    cause:
      'A write or fsync in the data directory failed. The forge stops answering, because it could otherwise announce a term that it would forget.',
    hint: 'Free disk space or repair the disk, then restart the forge.',
    exit: 73,
    http: 503,
  },
  'HS-2517': {
    title: 'Ledger did not accept the entries',
    cause: 'The ledger answered with a status other than 2xx. The forge keeps the entries and retries.',
    hint: "Check the ledger's URL and token. hypersync federation status shows the backlog and the last error.",
    exit: 69,
    http: 502,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const FORGE_CODES = {
  sealMissing: 'HS-2500',
  signatureRejected: 'HS-2501',
  requestReplayed: 'HS-2502',
  clockSkewed: 'HS-2503',
  messageTooLarge: 'HS-2504',
  duplicateNodeId: 'HS-2505',
  forgeUnreachable: 'HS-2506',
  forgeAnswerInvalid: 'HS-2507',
  forgeAddressInvalid: 'HS-2508',
  environmentRequired: 'HS-2509',
  electionMethodConflict: 'HS-2510',
  forgeDirectoryInUse: 'HS-2511',
  forgeDataDamaged: 'HS-2512',
  forgeListenFailed: 'HS-2513',
  leaseTokenInvalid: 'HS-2514',
  forgeFull: 'HS-2515',
  forgeStorageFailed: 'HS-2516',
  ledgerRefused: 'HS-2517',
} as const satisfies Record<string, keyof typeof FORGE_ERRORS>;
