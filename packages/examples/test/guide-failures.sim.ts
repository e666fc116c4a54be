import { readFileSync } from 'node:fs';
import { format } from 'node:util';
import { compileFunction } from 'node:vm';
import { op } from '@hypersync/client';
import { expect, it } from 'vitest';
import { inServedCluster } from '../../../test/world/served-cluster.ts';

const EXAMPLE = /^## What can go wrong$.*?^```js\n(.*?)^```\n\n```text\n(.*?)^```/ms;

it.each(['data-model', 'leases', 'locks', 'transactions', 'watches'])(
  'the example of a failure in the guide %s prints what the guide shows',
  (page) =>
    inServedCluster({ mechanisms: ['raft'] }, async ({ members: [{ client }] }) => {
      const guide = readFileSync(new URL(`../../docs/applications/${page}.md`, import.meta.url), 'utf8');
      const [, code, shown] = EXAMPLE.exec(guide)!;
      let printed = '';
      const log = (...values: unknown[]) => (printed += `${format(...values)}\n`);
      await compileFunction(`return (async () => {${code}})()`, ['client', 'op', 'console'])(client, op, { log });
      expect(printed).toBe(shown);
    }),
);
