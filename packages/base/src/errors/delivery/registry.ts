import type { ErrorTable } from '../entry.ts';

/** HS-18xx: the registry server. */
export const REGISTRY_ERRORS = {
  'HS-1801': {
    title: 'License required',
    cause: 'Without a license, the registry serves only CORE packages and does not reveal whether others exist.',
    hint: 'Send the license as a bearer token: use hyper-install --license FILE, or set _authToken in .npmrc.',
    exit: 77,
    http: 401,
  },
  'HS-1802': {
    title: 'License rejected',
    cause: 'The token is not a license from this vendor, or it is revoked, not valid yet, or past its grace period.',
    hint: 'Ask the vendor for a renewed license. Installed software keeps running, and CORE does not require a license.',
    exit: 77,
    http: 401,
  },
  'HS-1803': {
    title: 'Not included in the licensed tier',
    cause: 'The license is valid, but the requested resource belongs to a higher tier.',
    hint: 'Choose something that the license covers, or ask the vendor for a license for the tier named in the response.',
    exit: 77,
    http: 403,
  },
  'HS-1804': {
    title: 'Not found',
    cause: 'This registry has no package, version or file at that URL.',
    hint: 'Check the name and version. Run npm search to list the packages that your license covers.',
    exit: 69,
    http: 404,
  },
  'HS-1805': {
    title: 'Version is quarantined',
    cause: 'The vendor recalled this version because it is unsafe to run. The response gives the reason.',
    hint: 'Use the replacement named in the response, or the latest version.',
    exit: 81,
    http: 410,
  },
  'HS-1806': {
    title: 'Registry is read-only',
    cause:
      'This server accepts only GET and HEAD, npm audit, and the reports of hosts if the vendor collects them. It has no signing keys, so nothing can be published through it.',
    hint: 'Publish to the registry tree with hyper-publish publish. The server picks up the change automatically.',
    exit: 64,
    http: 405,
  },
  'HS-1807': {
    title: 'File in the registry tree is damaged',
    cause: 'The file is missing or does not match the digest in its packument, so the registry does not serve it.',
    hint: 'Run hyper-registry verify, then restore the tree from a backup or publish the version again.',
    exit: 65,
    http: 503,
  },
  'HS-1808': {
    title: 'Invalid registry tree',
    cause:
      'A file that controls access is missing, malformed or inconsistent with another, so the registry cannot serve this tree.',
    hint: 'Run hyper-registry verify --tree DIR. To create a new tree, run hyper-publish init.',
    exit: 78,
    http: 503,
  },
  'HS-1809': {
    title: 'Registry tree failed its integrity check',
    cause: 'hyper-registry verify found files that are missing, modified, unsigned, unreferenced or unexpected.',
    hint: 'Restore the reported files from a backup or publish them again, then rerun hyper-registry verify.',
    exit: 65,
    http: 500,
  },
  'HS-1810': {
    title: 'Registry tree changed during the backup',
    cause:
      'A publication changed the tree during each of several attempts, so the backup would have been inconsistent.',
    hint: 'Run hyper-registry backup again when no publication is in progress. The incomplete backup was removed.',
    exit: 75,
    http: 503,
  },
  'HS-1811': {
    title: 'Cannot listen on address',
    cause: 'The port is in use or requires privileges, or the address does not belong to this machine.',
    hint: 'Choose another --port or --host, or stop the process that uses the port.',
    exit: 73,
    http: 500,
  },
  'HS-1812': {
    title: 'Plain HTTP is not allowed',
    cause: 'Serving remote clients without TLS would expose their licenses to anyone on the network path.',
    hint: 'Pass --tls-cert and --tls-key, or --behind-proxy if a local proxy terminates TLS.',
    exit: 78,
    http: 500,
  },
  'HS-1813': {
    title: 'Range not satisfiable',
    cause: 'The requested range starts beyond the end of the file or has an unsupported form.',
    hint: 'Request the whole file.',
    exit: 69,
    http: 416,
  },
  'HS-1814': {
    title: 'Cannot store reports',
    cause: 'The folder or object store for the reports of hosts is full, unreachable or not writable for the registry.',
    hint: 'Let the server read, write, list and delete in the location of --reports. Hosts send their reports again later.',
    exit: 73,
    http: 503,
  },
  'HS-1815': {
    title: 'Report rejected',
    cause: 'The request is too large, or its body is not a report as host-report.schema.json describes it.',
    hint: 'Send reports with hyper-install reports send, and check that no proxy changes the request.',
    exit: 65,
    http: 400,
  },
  'HS-1816': {
    title: 'Too many reporting hosts',
    cause:
      'The registry stores the reports of a limited number of hosts for each customer, and for hosts without a license.',
    hint: 'Ask the vendor to raise --report-hosts. A host that has been silent for 30 days gives up its place.',
    exit: 75,
    http: 429,
  },
  'HS-1830': {
    title: 'Customer rate limit exceeded',
    cause: 'The hosts and mirrors of one customer together made more requests than the vendor allows.',
    hint: 'Wait for the time in Retry-After, as hyper-install does. Spread a rollout over more time, or use a mirror.',
    exit: 75,
    http: 429,
  },
  'HS-1817': {
    title: 'Audit request rejected',
    cause: 'The body of a request for advisories is too large, or is not what npm audit sends.',
    hint: 'Run npm audit with npm 7 or later.',
    exit: 65,
    http: 400,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const REGISTRY_CODES = {
  licenseRequired: 'HS-1801',
  licenseRejected: 'HS-1802',
  notInTier: 'HS-1803',
  resourceNotFound: 'HS-1804',
  resourceQuarantined: 'HS-1805',
  registryReadOnly: 'HS-1806',
  treeFileDamaged: 'HS-1807',
  treeRejected: 'HS-1808',
  treeCheckFailed: 'HS-1809',
  treeChangedDuringBackup: 'HS-1810',
  registryListenFailed: 'HS-1811',
  plainHttpRejected: 'HS-1812',
  rangeNotSatisfiable: 'HS-1813',
  reportStorageFailed: 'HS-1814',
  reportRejected: 'HS-1815',
  reportQuotaExceeded: 'HS-1816',
  auditRejected: 'HS-1817',
  customerRateLimited: 'HS-1830',
} as const satisfies Record<string, keyof typeof REGISTRY_ERRORS>;
