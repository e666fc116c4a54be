import type { Spellings } from '@hypersync/base/command-line';

export const SPELLINGS: Spellings = { aliases: { propose: 'put', read: 'get' } };
