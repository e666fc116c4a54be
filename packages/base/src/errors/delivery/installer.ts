import type { ErrorTable } from '../entry.ts';

/** HS-16xx: the installer. */
export const INSTALLER_ERRORS = {
  'HS-1601': {
    title: 'Unsupported Node version',
    cause: 'The runtime in this release requires a different Node.js version than the one running the installer.',
    hint: 'Install the Node.js version given in the message, or ask your vendor for the installer that includes Node.js.',
    exit: 78,
    http: 500,
  },
  'HS-1602': {
    title: 'Not enough disk space',
    cause: 'The file system that holds the installation does not have enough free space for the release.',
    hint: 'Free disk space (hyper-install prune removes unused generations) or choose another --root.',
    exit: 73,
    http: 507,
  },
  'HS-1603': {
    title: 'System clock is behind signed time',
    cause: 'The system clock is earlier than a time that the vendor has already signed.',
    hint: 'Correct the system clock (for example with NTP) and run the command again. Installed software keeps running.',
    exit: 78,
    http: 500,
  },
  'HS-1604': {
    title: 'Unsafe archive rejected',
    cause:
      'A tarball does not match its signed file list, exceeds a limit, or contains a link, a device, a path outside the package, a duplicate name or hidden data.',
    hint: 'Nothing was installed. Report the release to your vendor. If no one else sees this error, treat your registry or proxy as compromised.',
    exit: 80,
    http: 502,
  },
  'HS-1605': {
    title: 'Plugin is incompatible with the runtime',
    cause: 'A plugin in the release was built for a mechanism interface version that the runtime does not support.',
    hint: 'Nothing was installed. Report the broken release to your vendor.',
    exit: 65,
    http: 500,
  },
  'HS-1606': {
    title: 'Saved plan is out of date',
    cause:
      "The installation or the vendor's signed release has changed since the plan was saved, so it cannot be applied exactly.",
    hint: 'Create a new plan with hyper-install plan --out FILE, review it, and apply it.',
    exit: 65,
    http: 409,
  },
  'HS-1607': {
    title: 'Invalid plan file',
    cause: 'The file is not a plan saved by this installer, or it was edited.',
    hint: 'Create a new plan with hyper-install plan --out FILE.',
    exit: 65,
    http: 400,
  },
  'HS-1608': {
    title: 'Self-test failed',
    cause: 'The installed runtime could not load every plugin and reach agreement with it on this machine.',
    hint: "If this happened during an installation, the previous generation was restored. Send the runtime's output in the error details to your vendor.",
    exit: 83,
    http: 500,
  },
  'HS-1609': {
    title: 'Self-test timed out',
    cause: 'The installed runtime did not finish its self-test within the timeout.',
    hint: 'If this happened during an installation, the previous generation was restored. On a slow machine, raise --self-test-timeout DURATION, and ask for the release again with --channel or --release.',
    exit: 83,
    http: 504,
  },
  'HS-1610': {
    title: 'Version is blocked for new installations',
    cause:
      'The vendor recalled a version in this release. Existing installations may keep it, but it cannot be newly installed.',
    hint: "Wait for the vendor's next release, or use the replacement named in the message.",
    exit: 81,
    http: 410,
  },
  'HS-1611': {
    title: 'No generation to roll back to',
    cause: 'There is no earlier generation that ran something different, passed its self-test and was not rolled back.',
    hint: 'Run hyper-install generations to list the generations, then choose one with hyper-install rollback --to N.',
    exit: 78,
    http: 404,
  },
  'HS-1612': {
    title: 'Confirmation required',
    cause: 'The command removes or downgrades packages, and there is no terminal to prompt for confirmation.',
    hint: 'Review the changes with hyper-install plan, then run the command again with --yes.',
    exit: 64,
    http: 409,
  },
  'HS-1613': {
    title: 'Package does not match its manifest',
    cause:
      'The package.json in a tarball has a different name or version than the signed manifest, or declares executables, scripts or dependencies that a plugin may not have.',
    hint: 'Nothing was installed. Report the release to your vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1614': {
    title: 'Installed version was republished with different content',
    cause:
      'A validly signed release lists a different digest for a version installed on this host. Versions are immutable, so either the vendor made a mistake or its keys are compromised.',
    hint: 'Nothing was changed, and installed software keeps running. Contact your vendor before you install anything newer.',
    exit: 80,
    http: 409,
  },
  'HS-1615': {
    title: 'Invalid offline bundle',
    cause:
      'The file passed with --offline is not an offline bundle, or it was created for a different tier or release.',
    hint: 'On a machine with network access, run hyper-install bundle --tier TIER --out FILE.',
    exit: 65,
    http: 400,
  },
  'HS-1620': {
    title: 'Unsupported platform',
    cause:
      'HyperSync runs on Linux with glibc 2.28 or newer, on x64 or arm64. On macOS it runs for development, without services and guarded commands.',
    hint: 'Install on a supported host, or in a container or virtual machine with a distribution such as Debian.',
    exit: 78,
    http: 500,
  },
  'HS-1624': {
    title: 'Required release would be skipped',
    cause: 'The vendor requires hosts to run another release before the one that was chosen.',
    hint: 'Install the release that the message names, restart the nodes with it, and then upgrade again.',
    exit: 78,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const INSTALLER_CODES = {
  unsupportedNodeVersion: 'HS-1601',
  insufficientDiskSpace: 'HS-1602',
  clockBehindSignedTime: 'HS-1603',
  archiveRejected: 'HS-1604',
  incompatiblePlugin: 'HS-1605',
  stalePlan: 'HS-1606',
  invalidPlanFile: 'HS-1607',
  installSelfTestFailed: 'HS-1608',
  installSelfTestTimeout: 'HS-1609',
  versionBlocked: 'HS-1610',
  noRollbackTarget: 'HS-1611',
  confirmationRequired: 'HS-1612',
  packageManifestMismatch: 'HS-1613',
  installedVersionChanged: 'HS-1614',
  invalidOfflineBundle: 'HS-1615',
  unsupportedPlatform: 'HS-1620',
  stepRequired: 'HS-1624',
} as const satisfies Record<string, keyof typeof INSTALLER_ERRORS>;
