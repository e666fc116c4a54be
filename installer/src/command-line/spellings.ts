import type { Spellings } from '@hypersync/base/command-line';

/** What `hyper-install` accepts beyond the names in its help. */
export const SPELLINGS: Spellings = {
  overridable: [
    '--config',
    '--root',
    '--tier',
    '--channel',
    '--license',
    '--registry',
    '--ca',
    '--token-file',
    '--token-command',
    '--timeout',
    '--retries',
    '--output',
  ],
  aliases: { install: 'apply', 'generations list': 'generations' },
  suggestions: {
    update: ['upgrade', 'self-update'],
    list: ['generations', 'releases'],
    ls: ['generations', 'releases'],
    remove: ['uninstall', 'prune'],
    init: ['--tier TIER --init'],
    join: ['--join FILE'],
  },
  defaults: { reports: ['status'], services: ['status'] },
};
