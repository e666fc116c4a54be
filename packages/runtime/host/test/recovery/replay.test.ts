// @module-tag slow
import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HyperSyncError, toUtf8 } from '@hypersync/base';
import { AbiWriter, encodeInit, encodeInputs, type Input, type MechanismInit } from '@hypersync/interface';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DEFAULT_LIMITS, type Realm, type SandboxCode } from '@hypersync/sandbox';
import type { AdmittedPlugin } from '../../src/plugins/admission.ts';
import { realmSource } from '../../src/plugins/realms.ts';
import { nodeRecordFiles, type RecordFiles } from '../../src/replay/record-files.ts';
import { recordRealm } from '../../src/replay/recorder.ts';
import { recordInFolder } from '../../src/replay/replay-node.ts';
import { replayRecord, type ReplayedCall, type ReplayOptions } from '../../src/replay/replay.ts';
import { packRecord, unpackRecord } from '../../src/replay/saved-record.ts';
import { runtimeParts } from '../../../sandbox/test/bundle.ts';
import { sandboxedHost } from '../sandboxed-host.ts';

const root = mkdtempSync(join(tmpdir(), 'hypersync-replay-'));
const over = new HyperSyncError('HS-2021', 'The test is over.');
const members = [{ id: 'a', weight: 1 }];
const INIT: MechanismInit = { self: 'a', members, epoch: 1, seed: 1, now: 1000, config: {}, applied: 0 };

let parts: SandboxCode;
let plugin: AdmittedPlugin;
beforeAll(async () => {
  parts = await runtimeParts();
  plugin = (await sandboxedHost()).plugin('sequencer');
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

function bytes(write: (writer: AbiWriter) => void): Uint8Array {
  const writer = new AbiWriter(2 ** 24);
  write(writer);
  return writer.written();
}

const append = (ticket: number, value: Uint8Array): Input => {
  return { t: 'propose', ticket, session: 0, sequence: 0, op: { kind: 'append', value } };
};

/** Returns batches of one kilobyte each. */
const batches = (count: number): Input[][] =>
  Array.from({ length: count }, (_, index) => [append(index, new Uint8Array(1000))]);

/** Records one run: creation, the given steps, and release. */
async function live(
  directory: string,
  steps: readonly (readonly Input[])[],
  options: {
    maxBytes?: number;
    files?: RecordFiles;
    around?: (realm: Realm) => Realm;
    failures?: HyperSyncError[];
  } = {},
): Promise<void> {
  const { maxBytes = 2 ** 20, files = nodeRecordFiles, around = (realm) => realm, failures = [] } = options;
  const opened = around(await realmSource(parts, DEFAULT_LIMITS, 'per-node').open(plugin));
  const onFailure = (error: HyperSyncError): void => void failures.push(error);
  const realm = await recordRealm(opened, plugin, { directory, maxBytes, files, onFailure });
  await realm.call(
    'create',
    bytes((writer) => encodeInit(writer, INIT, new Map())),
  );
  for (const [index, inputs] of steps.entries()) {
    const request = bytes((writer) => encodeInputs(writer, { now: 2000 + index, inputs }));
    await realm.call('step', request).catch(() => {});
    // Overwrite the request, as the driver does when it reuses its buffer.
    request.fill(0);
    await realm.call('status', new Uint8Array());
  }
  await realm.release(over);
}

async function replayed(directory: string, more: Partial<ReplayOptions> = {}): Promise<ReplayedCall[]> {
  const calls: ReplayedCall[] = [];
  for await (const call of replayRecord({ directory, module: plugin.module, parts, ...more })) calls.push(call);
  return calls;
}

describe('a recorded mechanism', () => {
  it('replays identically and produces an execution trace', async () => {
    const directory = join(root, 'same/record');
    await live(directory, [
      [append(7, toUtf8('x'))],
      [{ t: 'durable', token: 1 }],
      [{ t: 'message', from: 'b', bytes: toUtf8('?') }],
    ]);
    expect(await replayed(directory)).toEqual([
      {
        call: 0,
        now: 1000,
        verdict: 'same',
        story: ['node "a" starts in epoch 1 with members a and 0 durable keys', 'is leader, with leader "a"'],
        broken: [],
      },
      {
        call: 1,
        now: 2000,
        verdict: 'same',
        story: ['request 7: append', 'starts write 1 with 1 change', 'sends to all after write 1: message of 5'],
        broken: [],
      },
      {
        call: 2,
        now: 2001,
        verdict: 'same',
        story: [
          'write 1 is durable',
          'decides {"index":1}: 1 byte from "a"',
          'answers request 7: committed as {"index":1}',
        ],
        broken: [],
      },
      { call: 3, now: 2002, verdict: 'same', story: ['received from "b": message of 1'], broken: [] },
    ]);
  });

  it('reports the first divergent reply, and checks nothing after it', async () => {
    const directory = join(root, 'different');
    let calls = 0;
    const around = (realm: Realm): Realm => ({
      ...realm,
      async call(operation, request) {
        const reply = await realm.call(operation, request);
        if (operation === 'step' && ++calls === 2) reply[0] = (reply[0] ?? 0) ^ 1;
        return reply;
      },
    });
    await live(directory, [[], [], [], []], { around });
    expect((await replayed(directory)).map(({ verdict }) => verdict)).toEqual([
      'same',
      'same',
      'different',
      'unchecked',
      'unchecked',
    ]);
  });

  it('reproduces a failure', async () => {
    const directory = join(root, 'fault');
    const strange = { t: 'signed', token: 99, signature: new Uint8Array(1) } as const;
    await live(directory, [[strange]]);
    const [, last] = await replayed(directory);
    expect(last).toMatchObject({
      verdict: 'same',
      story: ['crypto operation 99: signed', expect.stringMatching(/^HS-2009: /)],
    });
  });

  it('keeps its first and newest calls within the size limit, across runs', async () => {
    const directory = join(root, 'ring');
    const maxBytes = 64 * 1024;
    for (const incarnation of [1, 2]) {
      await live(directory, batches(200), { maxBytes });
      const files = readdirSync(directory);
      const total = files.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
      expect(total).toBeLessThanOrEqual(maxBytes);
      expect(total).toBeGreaterThan(maxBytes / 2);
      const calls = await replayed(directory, { incarnation });
      expect([calls[0]?.call, calls.at(-1)?.call]).toEqual([0, 200]);
      expect(calls.length).toBeLessThan(100);
      const checked = calls.filter(({ verdict }) => verdict === 'same').length;
      expect(calls.slice(checked).every(({ verdict }) => verdict === 'unchecked')).toBe(true);
      expect(checked).toBeGreaterThan(3);
    }
  });

  it('can be replayed up to a torn write', async () => {
    const directory = join(root, 'torn');
    await live(directory, batches(20), { maxBytes: 2 ** 18 });
    const [name = ''] = readdirSync(directory);
    truncateSync(join(directory, name), statSync(join(directory, name)).size - 1);
    const verdicts = (await replayed(directory)).map(({ verdict }) => verdict);
    expect(verdicts.length).toBeGreaterThan(5);
    expect(verdicts.length).toBeLessThan(21);
    // The last call may have a request but no reply.
    expect(new Set(verdicts.slice(0, -1))).toEqual(new Set(['same']));
  });

  it('can be saved as one file while a part is evicted', async () => {
    const directory = join(root, 'saved');
    await live(directory, batches(20), { maxBytes: 64 * 1024 });
    const list = async (folder: string): Promise<readonly string[]> => {
      const names = readdirSync(folder).sort();
      rmSync(join(folder, names[1]!));
      return names;
    };
    const saved = unpackRecord('a.record', await packRecord({ directory, files: { ...nodeRecordFiles, list } }));
    const calls = await replayed(saved.directory, saved);
    expect(calls).toEqual(await replayed(directory));
    expect([calls[0]?.verdict, calls.at(-1)?.verdict, calls.at(-1)?.call]).toEqual(['same', 'unchecked', 20]);
  });

  it('keeps running when recording fails', async () => {
    const failures: HyperSyncError[] = [];
    const full = async (): Promise<void> => {
      throw Object.assign(new Error('ENOSPC: no space'), { code: 'ENOSPC' });
    };
    await live(join(root, 'full'), [[], []], { files: { ...nodeRecordFiles, append: full }, failures });
    expect(failures.map(({ message }) => message)).toEqual(['ENOSPC: no space']);
  });

  it('cannot be replayed with another plugin, or without a recording', async () => {
    const directory = join(root, 'other');
    await live(directory, []);
    await expect(replayed(directory, { module: toUtf8('export default 1') })).rejects.toMatchObject({
      code: 'HS-2028',
    });
    await expect(replayed(directory, { incarnation: 9 })).rejects.toMatchObject({ code: 'HS-2028' });
    await expect(replayed(root)).rejects.toMatchObject({ code: 'HS-2028' });
  });
});

it('does not take a folder that cannot be read for a missing recording', async () => {
  const dataDir = mkdtempSync(join(root, 'data-'));
  await expect(recordInFolder(dataDir)).rejects.toMatchObject({ code: 'HS-2028' });
  symlinkSync('epochs', join(dataDir, 'epochs'));
  await expect(recordInFolder(dataDir)).rejects.toMatchObject({ code: 'HS-2027' });
});
