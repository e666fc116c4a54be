import {
  AbiReader,
  AbiWriter,
  decodeEntriesReply,
  decodeImageReply,
  decodeProblems,
  encodeConfig,
  encodeInherit,
  type ConfigProblem,
  type Descriptor,
  type DurableImage,
  type InheritRequest,
  type KeyedValues,
  type MechanismInit,
  type MechanismPlugin,
} from '@hypersync/interface';
import { OPERATIONS, type Operation } from '../../abi.ts';
import { CheckFailure, messageOf } from './failure.ts';

export type Settings = MechanismInit['config'];

/** The part of the dispatcher that the check calls. */
export interface CallTarget {
  dispatch(operation: number, bytes: Uint8Array): (writer: AbiWriter) => void;
}

/** One call into a build. */
export interface Call {
  readonly operation: Operation;
  readonly encode?: (writer: AbiWriter) => void;
  /** Says who was called with what. It is evaluated only for a failure. */
  readonly situation: () => string;
}

const MAX_CALL_BYTES = 64 * 1024 * 1024;

/** One build of a plugin. Every call takes the code path of a real request, including its encoding. */
export class Build {
  /** Whether the plugin can import and export its state. */
  readonly descriptor: Descriptor;
  readonly hasHeritage: boolean;
  /** How a finding names the build, such as `the previous build`. */
  readonly name: string;
  /** Returns a target that holds the mechanism of one member. */
  readonly open: () => CallTarget;
  readonly #shared: CallTarget;
  readonly #writer = new AbiWriter(MAX_CALL_BYTES, 64 * 1024);

  constructor(plugin: MechanismPlugin, name: string, open: (plugin: MechanismPlugin) => CallTarget) {
    this.descriptor = plugin.descriptor;
    this.hasHeritage = plugin.heritage !== undefined;
    this.name = name;
    this.open = () => open(plugin);
    this.#shared = this.open();
  }

  call({ operation, encode, situation }: Call, target = this.#shared): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    encode?.(writer);
    let problem = 'threw';
    try {
      const answer = target.dispatch(OPERATIONS[operation], writer.written().slice());
      problem = 'returned a value that the interface does not allow:';
      writer.reset();
      answer(writer);
    } catch (cause) {
      throw new CheckFailure(`${situation()} ${problem} ${JSON.stringify(messageOf(cause, 200))}`, { cause });
    }
    return writer.written().slice();
  }

  problemsOf(config: Settings, nodes: number): readonly ConfigProblem[] {
    const encode = (writer: AbiWriter): void => encodeConfig(writer, config, nodes);
    return decodeProblems(this.#callFunction('validateConfig', 'validateConfig', encode));
  }

  describe(message: Uint8Array): string {
    const reply = this.#callFunction('describeMessage', 'describeMessage', (writer) => writer.raw(message));
    return new AbiReader(reply, false).text();
  }

  entriesOf(state: Uint8Array): readonly KeyedValues[] | null {
    return decodeEntriesReply(this.#callFunction('entries', 'heritage.entries', (writer) => writer.raw(state)));
  }

  imageOf(request: InheritRequest): DurableImage | null {
    const encode = (writer: AbiWriter): void => encodeInherit(writer, request);
    return decodeImageReply(this.#callFunction('inherit', 'heritage.image', encode));
  }

  #callFunction(operation: Operation, name: string, encode: (writer: AbiWriter) => void): Uint8Array {
    return this.call({ operation, encode, situation: () => `${name} of ${this.name}` });
  }
}
