import type { ErrorTable } from '../entry.ts';

/** The errors of releases and channels. */
export const RELEASE_ERRORS = {
  'HS-1621': {
    title: 'Release not available',
    cause: 'The release does not exist for this tier, the vendor has retired it, or the source does not contain it.',
    hint: 'Run hyper-install releases to see what you can install.',
    exit: 65,
    http: 404,
  },
  'HS-1622': {
    title: 'Channel not found',
    cause: 'The vendor does not publish a channel with this name.',
    hint: 'Run hyper-install releases to see the channels, and choose one with --channel.',
    exit: 65,
    http: 404,
  },
  'HS-1623': {
    title: 'Unreadable channel or pin',
    cause: "The file that records this installation's channel and pinned release is damaged.",
    hint: 'Run hyper-install upgrade with --channel or --release to choose again.',
    exit: 65,
    http: 500,
  },
  'HS-1790': {
    title: 'Release or channel not found',
    cause: 'The workspace has no release or channel with this name or number.',
    hint: 'Run hyper-publish release list to see the releases and channels.',
    exit: 65,
    http: 404,
  },
  'HS-1791': {
    title: 'Release cannot be changed or used',
    cause: 'The change contradicts the published releases, a channel or a rollout. Nothing was written.',
    hint: 'Run hyper-publish release list to see the releases and channels.',
    exit: 65,
    http: 409,
  },
  'HS-1792': {
    title: 'Plugin rejects its settings',
    cause:
      'A plugin does not accept the settings that it would be released with, so no host could install the release.',
    hint: 'Correct the settings in mechanism.yaml or in manifests/, or publish a version that accepts them.',
    exit: 65,
    http: 422,
  },
  'HS-1793': {
    title: 'Release lacks a fix or a required step',
    cause:
      'The channel would lose a version or a setting, which may be a fix, or its hosts could skip a required release. Nothing was written.',
    hint: 'Add --keep-fixes to promote the release together with the fixes, or --drop-fixes to go on without them.',
    exit: 65,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const RELEASE_CODES = {
  releaseUnavailable: 'HS-1621',
  channelNotFound: 'HS-1622',
  choiceDamaged: 'HS-1623',
  releaseNotFound: 'HS-1790',
  releaseRefused: 'HS-1791',
  settingsRejected: 'HS-1792',
  fixDropped: 'HS-1793',
} as const satisfies Record<string, keyof typeof RELEASE_ERRORS>;
