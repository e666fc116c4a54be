import { crc32 } from 'node:zlib';
import { codes, errorFrom, HyperSyncError, sha512Hex } from '@hypersync/base';
import {
  AbiReader,
  decodeEffects,
  decodeInit,
  decodeInputs,
  type Input,
  type MechanismInit,
  type Micros,
  type StepReply,
} from '@hypersync/interface';
import { DEFAULT_LIMITS, PluginWorker, type PluginLimits, type Realm, type SandboxCode } from '@hypersync/sandbox';
import { describeInput, describeReply, type DescribeMessage } from './execution-trace.ts';
import { InvariantChecker, type Decided } from './invariants.ts';
import { readRecord, type RecordedCall } from './read-record.ts';
import { nodeRecordFiles, type RecordReader } from './record-files.ts';
import { CREATE_CALL } from './record-format.ts';

export interface ReplayOptions {
  /** The directory that contains the recording. */
  readonly directory: string;
  /** The plugin module, which must be byte-identical to the recorded one. */
  readonly module: Uint8Array;
  /** The code of the sandbox; see {@link Host.parts}. */
  readonly parts: SandboxCode;
  /** The run of the mechanism to replay, counted from 1. The option's name is released. The default is the newest. */
  readonly incarnation?: number;
  readonly limits?: PluginLimits;
  /** Decisions from other members' recordings, to check agreement. This member's decisions are added to it. */
  readonly decided?: Decided;
  readonly files?: RecordReader;
}

/** The result of replaying one recorded call. */
export interface ReplayedCall {
  /** The call number. Call 0 creates the mechanism. */
  readonly call: number;
  /** The node's monotonic time at the call, in microseconds. */
  readonly now: Micros;
  /**
   * Whether the plugin's reply matches the recorded one. It is `unchecked` if no reply was recorded, or if an earlier
   * call is missing or diverged. In the latter case only the inputs are shown.
   */
  readonly verdict: 'same' | 'different' | 'unchecked';
  /** The execution trace: one line for each input and each effect. */
  readonly story: readonly string[];
  /** The invariants that the reply violates, including agreement with {@link ReplayOptions.decided}. */
  readonly broken: readonly string[];
}

/**
 * Feeds the recorded inputs to the same plugin in a sandbox and compares its replies with the recorded checksums.
 *
 * @throws HS-2028 if there is no recording, or it is of a different plugin.
 */
export async function* replayRecord(options: ReplayOptions): AsyncGenerator<ReplayedCall> {
  const { directory, module, parts, limits = DEFAULT_LIMITS, files = nodeRecordFiles } = options;
  const { head, calls } = await readRecord(files, directory, options.incarnation ?? null);
  if (head.module !== sha512Hex(module)) {
    const message = `${directory} was recorded with plugin ${head.plugin} ${head.version} (SHA-512 ${head.module.slice(0, 16)}...), but the plugin used for the replay is a different build.`;
    throw new HyperSyncError(codes.nothingToReplay, message, { details: { ...head } });
  }
  const worker = new PluginWorker(parts, limits);
  try {
    const realm = await worker.open(head.plugin, module);
    // Describe messages in a separate realm, so that doing so cannot affect the replay.
    const describe = describer(await worker.open(head.plugin, module));
    // Null after a missing or unconfirmed call, because the plugin's state may then differ from the recorded one.
    let expected: number | null = CREATE_CALL;
    let invariants: InvariantChecker | null = null;
    for await (const recorded of calls) {
      const { inputs, initial, ...given } = await readRequest(recorded, describe);
      if (initial !== null) invariants = new InvariantChecker(initial, options.decided);
      if (recorded.call !== expected) {
        expected = null;
        yield { ...given, verdict: 'unchecked', broken: [] };
        continue;
      }
      const { verdict, reply, fault } = await replayCall(realm, recorded);
      expected = verdict === 'same' ? expected + 1 : null;
      const answer = reply === null ? fault : await describeReply(reply, describe);
      const broken = reply === null ? [] : (invariants?.check(inputs, reply) ?? []);
      yield { ...given, verdict, story: [...given.story, ...answer], broken };
    }
  } finally {
    await worker.terminate(new HyperSyncError(codes.clusterStopped, 'The replay has finished.'));
  }
}

interface Request extends Pick<ReplayedCall, 'call' | 'now' | 'story'> {
  readonly inputs: readonly Input[];
  /** The mechanism's initial parameters; null except in the first call. */
  readonly initial: MechanismInit | null;
}

async function readRequest({ call, request }: RecordedCall, describe: DescribeMessage): Promise<Request> {
  if (call === CREATE_CALL) {
    const { init, image } = decodeInit(request);
    const members = init.members.map(({ id }) => id).join(', ');
    const story = [
      `node "${init.self}" starts in epoch ${init.epoch} with members ${members} and ${image.size} durable keys`,
    ];
    return { call, now: init.now, story, inputs: [], initial: init };
  }
  const { now, inputs } = decodeInputs(request);
  const story: string[] = [];
  for (const input of inputs) story.push(await describeInput(input, describe));
  return { call, now, story, inputs, initial: null };
}

interface CallResult {
  readonly verdict: ReplayedCall['verdict'];
  /** Null if the plugin failed, in which case `fault` describes the failure. */
  readonly reply: StepReply | null;
  readonly fault: readonly string[];
}

async function replayCall(realm: Realm, { call, request, end }: RecordedCall): Promise<CallResult> {
  const verdictOf = (same: boolean): CallResult['verdict'] => {
    if (end === null) return 'unchecked';
    return same ? 'same' : 'different';
  };
  let reply: Uint8Array;
  try {
    reply = await realm.call(call === CREATE_CALL ? 'create' : 'step', request);
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    return {
      verdict: verdictOf(end?.t === 'failed' && end.code === code),
      reply: null,
      fault: [`${code}: ${message}`],
    };
  }
  const same = end?.t === 'answered' && end.length === reply.length && end.checksum === crc32(reply);
  return { verdict: verdictOf(same), reply: decodeEffects(reply), fault: [] };
}

/**
 * Describes messages with the plugin. Falls back to their size if that fails, as it does once a fault has terminated
 * the worker.
 */
function describer(realm: Realm): DescribeMessage {
  return async (bytes) => {
    try {
      return new AbiReader(await realm.call('describeMessage', bytes), false).text();
    } catch {
      // The description only decorates the trace. The replay itself reports any fault of the plugin.
      return `${bytes.length} bytes`;
    }
  };
}
