import {
  decodeConfig,
  decodeInherit,
  decodeInit,
  decodeInputs,
  decodeProofRequest,
  decodeValue,
  encodeEffects,
  encodeEntriesReply,
  encodeFaultClaim,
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
import { OPERATIONS, WARM_UP_ONLY, type CheckRequest } from '../abi.ts';
import { Build } from './check/build.ts';
import { checkBuild, checkEpoch, checkSuccession, checkUpgrade, warmUp } from './check/scenarios.ts';

/** Dispatches calls to a plugin: it decodes each request, calls the plugin and encodes the reply. */
export class Dispatcher {
  readonly #plugin: MechanismPlugin;
  readonly #previous: MechanismPlugin | null;
  #mechanism: ConsensusMechanism | null = null;
  #last: Pick<Status, 'role' | 'leader' | 'term' | 'ready'> | null = null;

  /** @param previous The build that `plugin` replaces, for the check of an upgrade. */
  constructor(plugin: MechanismPlugin, previous: MechanismPlugin | null = null) {
    this.#previous = previous;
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
      case OPERATIONS.readProof: {
        const { proof, context } = decodeProofRequest(bytes);
        const claim = plugin.readProof?.(proof, context) ?? null;
        return (writer) => encodeFaultClaim(writer, claim);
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
      case OPERATIONS.rehearse:
      case OPERATIONS.checkBuild:
      case OPERATIONS.checkUpgrade:
      case OPERATIONS.checkSuccession:
        this.#check(operation, bytes);
        return () => {};
      default:
        return this.#callMechanism(operation, bytes);
    }
  }

  #check(operation: number, bytes: Uint8Array): void {
    const open = (plugin: MechanismPlugin): Dispatcher => new Dispatcher(plugin);
    const build = new Build(this.#plugin, this.#previous === null ? 'the plugin' : 'the new build', open);
    if (operation === OPERATIONS.rehearse) {
      const { init, image } = decodeInit(bytes);
      return image.has(WARM_UP_ONLY) ? warmUp(build, init) : checkEpoch(build, init);
    }
    const request = decodeValue(bytes) as unknown as CheckRequest;
    if (operation === OPERATIONS.checkBuild) return checkBuild(build, request);
    if (this.#previous === null) throw new TypeError('no previous build is loaded');
    const check = operation === OPERATIONS.checkUpgrade ? checkUpgrade : checkSuccession;
    check(build, new Build(this.#previous, 'the previous build', open), request);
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
