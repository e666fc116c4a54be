import { HyperSyncError } from '@hypersync/base';
import { expect, it } from 'vitest';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { logEvents, openLog } from '../../src/telemetry/log.ts';

const node = 'n1';
const peer = { id: 'n2', address: '', phi: 0, suspected: false, roundTrip: null, queued: 0, dropped: 0 };
const nothing = { proof: new Uint8Array(), kind: 'double-vote' };
const position = { class: 'total-order', epoch: 1, index: 9 } as const;

const unreachable = (problem: string, isFounding: boolean) =>
  ({ type: 'peer', node, peer: { ...peer, connected: false, problem }, isFounding }) as const;

/** One event of each type, with its ID and level. */
const EVENTS: readonly (readonly [string, string, Exclude<NodeEvent, { type: 'decision' }>])[] = [
  ['leader.changed', 'info', { type: 'leader', node, leader: 'n2', term: 3 }],
  ['epoch.began', 'info', { type: 'epoch', node, epoch: 2, mechanism: 'raft' }],
  [
    'epoch.ended',
    'info',
    {
      type: 'sealed',
      node,
      end: { position, sign: { nextEpoch: 2, metadata: new Uint8Array() } },
    },
  ],
  ['peer.connected', 'info', { type: 'peer', node, peer: { ...peer, connected: true, problem: null } }],
  ['peer.lost', 'warn', { type: 'peer', node, peer: { ...peer, connected: false, problem: 'refused' } }],
  ['peer.lost', 'warn', unreachable('connect ECONNREFUSED', false)],
  ['peer.lost', 'warn', unreachable('certificate has expired', true)],
  ['peer.awaited', 'info', unreachable('connect ECONNREFUSED', true)],
  ['peer.stranger', 'error', { type: 'stranger', node, peer: 'n2' }],
  ['discovery.failed', 'warn', { type: 'lookup-failed', node, error: new HyperSyncError('HS-2209', 'no answer') }],
  ['member.misbehaved', 'warn', { type: 'evidence', node, report: { culprit: 'n2', provable: true, ...nothing } }],
  [
    'members.changed',
    'info',
    { type: 'membership', node, membership: { voters: [{ id: 'n1', weight: 1 }], learners: [] } },
  ],
  ['node.failed', 'error', { type: 'node-failed', node, error: new HyperSyncError('HS-2010', 'too slow') }],
  ['node.restarted', 'info', { type: 'node-restarted', node }],
];

it.each(EVENTS)('logs %s as one line of JSON', async (id, level, event) => {
  const lines: string[] = [];
  const log = await openLog({ node, out: { write: (line) => lines.push(line) } });
  logEvents(log)(event);
  expect(lines).toHaveLength(1);
  expect(JSON.parse(lines[0]!)).toMatchObject({ node, event: id, level, msg: expect.stringMatching(/\S/) as string });
});

it('omits events below its level', async () => {
  const lines: string[] = [];
  const log = await openLog({ node, level: 'warn', out: { write: (line) => lines.push(line) } });
  logEvents(log)(EVENTS[0]![2]);
  expect(lines).toEqual([]);
});
