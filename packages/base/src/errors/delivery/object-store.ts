import type { ErrorTable } from '../entry.ts';

/** HS-182x: registry trees in an object store. */
export const OBJECT_STORE_ERRORS = {
  'HS-1820': {
    title: 'Invalid object store settings',
    cause: 'The location, endpoint, region or credentials of the object store are missing or malformed.',
    hint: 'Pass --endpoint. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_KEY.',
    exit: 78,
    http: 500,
  },
  'HS-1821': {
    title: 'Object store unreachable',
    cause: 'Several attempts at a request to the object store timed out, lost their connection or got a server error.',
    hint: 'Check the endpoint, the network, HTTPS_PROXY and, for a private CA, SSL_CERT_FILE. A repeated command keeps what was already uploaded.',
    exit: 69,
    http: 503,
  },
  'HS-1822': {
    title: 'Object store refused the request',
    cause:
      'The credentials are wrong or lack a permission, the bucket does not exist, the region is wrong, or the object is locked.',
    hint: 'Create the bucket, and check the credentials, their permissions, the region and the clock of this machine.',
    exit: 77,
    http: 503,
  },
  'HS-1823': {
    title: 'Tree in the object store is damaged',
    cause: 'An object of the tree is missing or malformed, or it does not match its digest.',
    hint: 'Upload the tree again from the workspace with hyper-publish tree move --replace, or restore a backup.',
    exit: 65,
    http: 503,
  },
  'HS-1824': {
    title: 'Concurrent change to the tree',
    cause:
      'Another writer changed the tree in the object store. Its change is intact, and this command changed nothing.',
    hint: 'Run the command again. If another copy of the workspace has published, run it in that copy.',
    exit: 75,
    http: 409,
  },
  'HS-1825': {
    title: 'No tree in the object store',
    cause: 'The bucket exists, but there is no head.json below the prefix.',
    hint: 'Check the prefix, or upload a tree to this location with hyper-publish tree move.',
    exit: 78,
    http: 503,
  },
  'HS-1826': {
    title: 'Object store already holds a tree',
    cause: 'Writing a whole tree to this location would discard the publications of the tree that is there.',
    hint: 'Choose another prefix, or pass --replace to overwrite that tree.',
    exit: 73,
    http: 409,
  },
  'HS-1827': {
    title: 'No credentials from the platform',
    cause:
      'No keys are set for the object store, and the role or identity of this machine or pod is missing, refused or unreachable.',
    hint: 'Attach a role or an identity to this machine or service account, or set the keys of the store.',
    exit: 77,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const OBJECT_STORE_CODES = {
  storeSettingsInvalid: 'HS-1820',
  storeUnreachable: 'HS-1821',
  storeRefused: 'HS-1822',
  bucketTreeDamaged: 'HS-1823',
  storedTreeConflict: 'HS-1824',
  storedTreeMissing: 'HS-1825',
  storedTreeExists: 'HS-1826',
  storeIdentityFailed: 'HS-1827',
} as const satisfies Record<string, keyof typeof OBJECT_STORE_ERRORS>;
