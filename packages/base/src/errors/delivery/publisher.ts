import type { ErrorTable } from '../entry.ts';

/** HS-17xx: the publisher. */
export const PUBLISHER_ERRORS = {
  'HS-1701': {
    title: 'Not a vendor workspace',
    cause: 'The directory has no vendor.json created by hyper-publish, or the file is damaged.',
    hint: 'Pass the correct directory with --workspace, or create a workspace with hyper-publish init.',
    exit: 78,
    http: 400,
  },
  'HS-1702': {
    title: 'Workspace already exists',
    cause:
      "The directory already contains a vendor's keys. Replacing them would break every installer that customers have.",
    hint: 'Use the existing workspace, rotate its keys with hyper-publish keys rotate, or choose another directory.',
    exit: 64,
    http: 409,
  },
  'HS-1703': {
    title: 'Published versions are immutable',
    cause:
      "This version was already published with different content, and customers' lock files and caches refer to its digest.",
    hint: 'Build under a new version, for example hyper-publish build raft --version 1.0.1, and publish again.',
    exit: 65,
    http: 409,
  },
  'HS-1704': {
    title: 'Key file is readable by other users',
    cause:
      'A private key file in the workspace is readable by its group or by others. Anyone who copied it could sign as this vendor.',
    hint: 'Run chmod 600 on the file named in the message. Rotate the key if anyone else had access to this machine.',
    exit: 78,
    http: 500,
  },
  'HS-1705': {
    title: 'Cannot open key file',
    cause:
      'The passphrase is wrong, or the key file is missing, damaged or does not contain the key that the workspace lists.',
    hint: 'Check the passphrase (the first line of --passphrase-file), or restore the key file from a backup.',
    exit: 78,
    http: 500,
  },
  'HS-1706': {
    title: 'Passphrase required',
    cause: 'This command must decrypt signing keys, but no passphrase was provided.',
    hint: 'Pass --passphrase-file FILE, or pass --passphrase-stdin and write the passphrase to standard input.',
    exit: 64,
    http: 400,
  },
  'HS-1707': {
    title: 'Bundling failed',
    cause: 'A source file could not be bundled, or an output path is too long for the package archive.',
    hint: 'Correct or rename the file named in the message, then run hyper-publish build again.',
    exit: 65,
    http: 500,
  },
  'HS-1708': {
    title: 'Package is not self-contained',
    cause: 'The bundle has a static or dynamic import, or lacks a usable default export, so hosts would reject it.',
    hint: 'Remove the import named in the message. Plugins may use only the interface, consensus-kit, governance and base packages.',
    exit: 65,
    http: 500,
  },
  'HS-1709': {
    title: 'Registry tree is locked',
    cause: 'Another hyper-publish process holds the lock on this registry tree.',
    hint: 'Wait for it to finish, then run the command again. The lock is released when its process exits.',
    exit: 75,
    http: 503,
  },
  'HS-1710': {
    title: 'Registry tree is inconsistent',
    cause: 'A previously published file is missing or modified, or the tree belongs to a different vendor.',
    hint: 'Check the tree with hyper-registry fsck, and restore the file named in the message from a backup.',
    exit: 65,
    http: 500,
  },
  'HS-1711': {
    title: 'Package or version not found',
    cause: 'The package or version has not been built or published in this workspace.',
    hint: 'Choose one of those listed in the message. Run hyper-publish publish --dry-run to see what each tier contains.',
    exit: 65,
    http: 404,
  },
  'HS-1712': {
    title: 'No tier is complete',
    cause:
      'A tier can be published only when the runtime and all of its mechanisms are built, and no tier meets that condition.',
    hint: 'Run hyper-publish build for the missing packages listed in the message, then publish again.',
    exit: 65,
    http: 409,
  },
  'HS-1713': {
    title: 'Invalid package source',
    cause: 'The source directory of a mechanism, the runtime or the installer lacks a file that the build requires.',
    hint: 'Check that --source points to a complete HyperSync checkout. The message names the missing file.',
    exit: 65,
    http: 500,
  },
  'HS-1714': {
    title: 'Invalid package version',
    cause: 'The value of --version is not a valid semver version.',
    hint: 'Pass a version such as 1.2.3 or 1.3.0-rc.1 to --version.',
    exit: 65,
    http: 400,
  },
  'HS-1715': {
    title: 'License not found',
    cause: 'This workspace has not issued a license with that serial number.',
    hint: 'Run hyper-publish license show without a serial number to list the issued licenses.',
    exit: 65,
    http: 404,
  },
  'HS-1716': {
    title: 'Node binary not found for this platform',
    cause:
      'The single-file installer includes the Node.js binary of the target platform, and the package with that binary is not installed.',
    hint: 'Run npm ci and hyper-publish installer on a machine of that platform, or omit --platform to build an installer that uses the Node.js of the host.',
    exit: 69,
    http: 404,
  },
  'HS-1717': {
    title: 'Key cannot be rotated',
    cause: 'The role or key ID does not exist in this workspace, or the key is no longer active.',
    hint: 'Run hyper-publish keys list to see the roles and key IDs.',
    exit: 65,
    http: 404,
  },
  'HS-1718': {
    title: 'Publication failed verification',
    cause:
      "Before writing anything, the publisher verifies the new metadata as a customer's installer would. That check failed.",
    hint: 'Nothing was changed. The usual cause is a revoked key that still signs current versions; see the underlying error.',
    exit: 70,
    http: 500,
  },
  'HS-1730': {
    title: 'Output file already exists',
    cause: 'The file may hold another license, which writing this one would destroy.',
    hint: 'Pass a new file name to --out, or move the existing file away.',
    exit: 64,
    http: 409,
  },
  'HS-1731': {
    title: 'Key not found',
    cause: 'This workspace has no key with that ID.',
    hint: 'Run hyper-publish keys list to see the key IDs.',
    exit: 65,
    http: 404,
  },
  'HS-1740': {
    title: 'PKCS#11 token cannot be used',
    cause: 'The token URI, the module, the PIN or the key is missing or was refused.',
    hint: 'Check the token URI and the PIN, and that the token is connected.',
    exit: 78,
    http: 500,
  },
  'HS-1760': {
    title: 'Invalid Sigstore settings',
    cause: "The workspace's Sigstore settings are incomplete or damaged, or the trusted root does not cover a service.",
    hint: 'Run hyper-publish sigstore configure with all settings; --help lists them.',
    exit: 78,
    http: 400,
  },
  'HS-1761': {
    title: 'Sigstore service failed',
    cause:
      'The timestamp authority, Rekor or Fulcio was unreachable, refused, or returned evidence that does not verify.',
    hint: 'Nothing was published. Check the service, the proxy and the settings that hyper-publish sigstore show prints, then run the command again.',
    exit: 69,
    http: 502,
  },
  'HS-1762': {
    title: 'No usable identity token',
    cause: 'Keyless signing needs an OIDC token from the configured issuer.',
    hint: 'Nothing was published. Set SIGSTORE_ID_TOKEN, configure --token-file, or allow the CI job to request a token (id-token: write in GitHub Actions).',
    exit: 78,
    http: 401,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const PUBLISHER_CODES = {
  notAWorkspace: 'HS-1701',
  workspaceExists: 'HS-1702',
  versionImmutable: 'HS-1703',
  keyFileExposed: 'HS-1704',
  keyFileUnreadable: 'HS-1705',
  passphraseRequired: 'HS-1706',
  bundlingFailed: 'HS-1707',
  packageNotSelfContained: 'HS-1708',
  treeLocked: 'HS-1709',
  treeInconsistent: 'HS-1710',
  packageNotFound: 'HS-1711',
  noCompleteTier: 'HS-1712',
  invalidPackageSource: 'HS-1713',
  versionStampFailed: 'HS-1714',
  licenseNotFound: 'HS-1715',
  nodeBinaryMissing: 'HS-1716',
  keyNotRotatable: 'HS-1717',
  publicationCheckFailed: 'HS-1718',
  outputExists: 'HS-1730',
  keyNotFound: 'HS-1731',
  tokenUnusable: 'HS-1740',
  invalidSigstoreSettings: 'HS-1760',
  sigstoreServiceFailed: 'HS-1761',
  identityTokenUnusable: 'HS-1762',
} as const satisfies Record<string, keyof typeof PUBLISHER_ERRORS>;
