import type { Spellings } from '@hypersync/base/command-line';

/** What `hyper-publish` accepts beyond the names in its help. */
export const SPELLINGS: Spellings = {
  overridable: ['--workspace', '--passphrase-file', '--output'],
  aliases: {
    'sigstore configure': 'sigstore set',
    'keys ceremony new-key': 'keys ceremony keygen',
    channels: 'channel',
    releases: 'release',
    licenses: 'license',
    key: 'keys',
    tier: 'tiers',
    'fleet status': 'fleet',
    'installer build': 'installer',
  },
  suggestions: {
    recall: ['yank --help'],
    unpublish: ['yank --help'],
    list: ['release list', 'channel list', 'license list'],
  },
  unitFlags: [
    ['bundle', '--days', '--valid-for', 'd'],
    ['license issue', '--days', '--valid-for', 'd'],
    ['license renew', '--days', '--extend-by', 'd'],
    ['fleet', '--days', '--seen-within', 'd'],
  ],
};
