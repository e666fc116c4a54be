import type { Spellings } from '@hypersync/base/command-line';

/** What `hyper-publish` accepts beyond the names in its help. */
export const SPELLINGS: Spellings = {
  overridable: ['--workspace', '--passphrase-file', '--output'],
  aliases: {
    channels: 'channel',
    releases: 'release',
    licenses: 'license',
    yank: 'recall',
    key: 'keys',
    tier: 'tiers',
    'fleet status': 'fleet',
    'installer build': 'installer',
  },
  suggestions: {
    'keys ceremony new-key': ['keys ceremony keygen NAME'],
    unpublish: ['recall --help'],
    list: ['release list', 'channel list', 'license list'],
  },
};
