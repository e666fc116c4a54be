import {
  decodeConfig,
  decodeInherit,
  decodeInit,
  decodeInputs,
  encodeEffects,
  encodeEntriesReply,
  encodeImageReply,
  encodeProblems,
  encodeStatus,
  encodeValue,
  noEffects,
  type AbiWriter,
  type ConsensusMechanism,
  type Effects,
  type MechanismPlugin,
  type Status,
} from '@hypersync/interface';
import { OPERATIONS } from '../abi.ts';
import { warmUp } from './warm-up.ts';

/** Dispatches calls to a plugin: it decodes each request, calls the plugin and encodes the reply. */
export class Dispatcher {
  readonly #plugin: MechanismPlugin;
  #mechanism: ConsensusMechanism | null = null;
  #last: Pick<Status, 'role' | 'leader' | 'term' | 'ready'> | null = null;

  constructor(plugin: MechanismPlugin) {
    this.#plugin = plugin;
  }

  /**
   * Calls the plugin and returns a function that encodes its result. An exception from either stage is a plugin fault.
   */
  dispatch(operation: number, bytes: Uint8Array): (writer: AbiWriter) => void {
    const plugin = this.#plugin;
    switch (operation) {
      case OPERATIONS.descriptor: {
        const { descriptor } = plugin;
        return (writer) => encodeValue(writer, descriptor);
      }
      case OPERATIONS.validateConfig: {
        const { config, nodes } = decodeConfig(bytes);
        const problems = plugin.validateConfig(config, nodes);
        return (writer) => encodeProblems(writer, problems);
      }
      case OPERATIONS.create: {
        const { init, image } = decodeInit(bytes);
        this.#mechanism = plugin.create(init, image);
        this.#last = null;
        return this.#reply(this.#mechanism, noEffects());
      }
      case OPERATIONS.describeMessage: {
        const line = plugin.describeMessage(bytes.slice());
        return (writer) => writer.text(line.slice(0, 1000).toWellFormed());
      }
      case OPERATIONS.inherit: {
        const { inheritance, init } = decodeInherit(bytes);
        const image = plugin.heritage?.image(inheritance, init) ?? null;
        return (writer) => encodeImageReply(writer, image);
      }
      case OPERATIONS.entries: {
        const entries = plugin.heritage?.entries(bytes.slice()) ?? null;
        return (writer) => encodeEntriesReply(writer, entries);
      }
      case OPERATIONS.rehearse: {
        warmUp(plugin.descriptor, decodeInit(bytes).init, () => new Dispatcher(plugin));
        return () => {};
      }
      default:
        return this.#callMechanism(operation, bytes);
    }
  }

  #callMechanism(operation: number, bytes: Uint8Array): (writer: AbiWriter) => void {
    const live = this.#mechanism;
    if (live === null) throw new TypeError('the mechanism has not been created');
    switch (operation) {
      case OPERATIONS.step: {
        const { now, inputs } = decodeInputs(bytes);
        return this.#reply(live, live.step(now, inputs));
      }
      case OPERATIONS.status: {
        const status = live.status();
        return (writer) => encodeStatus(writer, status);
      }
      case OPERATIONS.fingerprint: {
        const state = live.fingerprint();
        return (writer) => writer.bytes(state);
      }
      default:
        throw new TypeError('unknown operation');
    }
  }

  #reply(live: ConsensusMechanism, effects: Effects): (writer: AbiWriter) => void {
    const deadline = live.nextDeadline();
    const status = live.status();
    const { role, leader, term, ready } = status;
    const last = this.#last;
    const changed =
      last === null || last.role !== role || last.leader !== leader || last.term !== term || last.ready !== ready;
    if (changed) this.#last = { role, leader, term, ready };
    return (writer) => encodeEffects(writer, { deadline, status: changed ? status : null, effects });
  }
}
