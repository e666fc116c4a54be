import { crc32 } from 'node:zlib';
import { codes, errorFrom, HyperSyncError, sha512Hex } from '@hypersync/base';
import {
  BorderReader,
  decodeEffects,
  decodeInit,
  decodeInputs,
  type Input,
  type MechanismInit,
  type Micros,
  type StepReply,
} from '@hypersync/interface';
import {
  DEFAULT_LIMITS,
  PluginWorker,
  type PluginLimits,
  type Realm,
  type RuntimeParts,
} from '../sandbox/plugin-worker.ts';
import { tellInput, tellReply, type DescribeMessage } from './execution-trace.ts';
import { Promises, type Decided } from './invariants.ts';
import { readRecord, type RecordedCall } from './read-record.ts';
import { nodeRecordFiles, type RecordReader } from './record-files.ts';

export interface ReplayOptions {
  /** As `recordRealm` was given it. */
  readonly directory: string;
  /** The very bytes of the plugin that was recorded. */
  readonly module: Uint8Array;
  readonly parts: RuntimeParts;
  /** Counted from 1; default the newest. */
  readonly incarnation?: number;
  readonly limits?: PluginLimits;
  /** What other members decided, by their records; this one's is added. */
  readonly decided?: Decided;
  readonly files?: RecordReader;
}

export interface ReplayedCall {
  /** Counted from 0, which is the mechanism's creation. */
  readonly call: number;
  /** The node's monotonic clock. */
  readonly now: Micros;
  /**
   * Whether the plugin answered as it did then. `unchecked`: an earlier call is missing from the record, or answered
   * differently; then only what came in can be told.
   */
  readonly verdict: 'same' | 'different' | 'unchecked';
  /** What came in, and what came of it. */
  readonly story: readonly string[];
  /** Promises of the interface that the answer breaks, or agreement with `ReplayOptions.decided`. */
  readonly broken: readonly string[];
}

/**
 * Asks the same plugin the same again, through the same border, and compares. Throws HS-2028 where nothing is recorded, or
 * another plugin.
 */
export async function* replayRecord(options: ReplayOptions): AsyncGenerator<ReplayedCall> {
  const { directory, module, parts, limits = DEFAULT_LIMITS, files = nodeRecordFiles } = options;
  const { head, calls } = await readRecord(files, directory, options.incarnation ?? null);
  if (head.module !== sha512Hex(module)) {
    const message = `${directory} is the record of ${head.plugin} ${head.version} (SHA-512 ${head.module.slice(0, 16)}...), and the plugin here has other bytes.`;
    throw new HyperSyncError(codes.nothingToReplay, message, { details: { ...head } });
  }
  const worker = new PluginWorker(parts, limits);
  try {
    const realm = await worker.open(head.plugin, module);
    // In a realm of its own, so that telling changes nothing.
    const describe = describer(await worker.open(head.plugin, module));
    let expected: number | null = 0;
    let promises: Promises | null = null;
    for await (const recorded of calls) {
      const { inputs, begins, ...given } = await readRequest(recorded, describe);
      if (begins !== null) promises = new Promises(begins, options.decided);
      if (recorded.call !== expected) {
        expected = null;
        yield { ...given, verdict: 'unchecked', broken: [] };
        continue;
      }
      const { verdict, reply, fault } = await askAgain(realm, recorded);
      expected = verdict === 'same' ? expected + 1 : null;
      const answer = reply === null ? fault : await tellReply(reply, describe);
      const broken = reply === null ? [] : (promises?.check(inputs, reply) ?? []);
      yield { ...given, verdict, story: [...given.story, ...answer], broken };
    }
  } finally {
    await worker.terminate(new HyperSyncError(codes.clusterStopped, 'The replay is over.'));
  }
}

interface Request extends Pick<ReplayedCall, 'call' | 'now' | 'story'> {
  readonly inputs: readonly Input[];
  /** Only of the first call. */
  readonly begins: MechanismInit | null;
}

async function readRequest({ call, request }: RecordedCall, describe: DescribeMessage): Promise<Request> {
  if (call === 0) {
    const { init, image } = decodeInit(request);
    const members = init.members.map(({ id }) => id).join(', ');
    const story = [`${init.self} begins in epoch ${init.epoch} with ${members}; ${image.size} keys are durable`];
    return { call, now: init.now, story, inputs: [], begins: init };
  }
  const { now, inputs } = decodeInputs(request);
  const story: string[] = [];
  for (const input of inputs) story.push(await tellInput(input, describe));
  return { call, now, story, inputs, begins: null };
}

interface Again {
  readonly verdict: ReplayedCall['verdict'];
  /** Null for a fault, which is told instead. */
  readonly reply: StepReply | null;
  readonly fault: readonly string[];
}

async function askAgain(realm: Realm, { call, request, end }: RecordedCall): Promise<Again> {
  const judge = (same: boolean): Again['verdict'] => (end === null ? 'unchecked' : same ? 'same' : 'different');
  let reply: Uint8Array;
  try {
    reply = await realm.call(call === 0 ? 'create' : 'step', request);
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    return { verdict: judge(end?.t === 'failed' && end.code === code), reply: null, fault: [`${code}: ${message}`] };
  }
  const same = end?.t === 'answered' && end.length === reply.length && end.checksum === crc32(reply);
  return { verdict: judge(same), reply: decodeEffects(reply), fault: [] };
}

/** After a fault that ended the worker there is nobody left to describe anything. */
function describer(realm: Realm): DescribeMessage {
  return async (bytes) => {
    try {
      return new BorderReader(await realm.call('describeMessage', bytes), false).text();
    } catch {
      return `${bytes.length} bytes`;
    }
  };
}
