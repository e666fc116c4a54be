import type { KeyObject } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { multiSignatureDriver, type MultiSignatureDriver } from '../driver/multi-signatures.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { threatOf } from '../epoch/threat.ts';
import { ownEpoch } from '../lifecycle/catch-up.ts';
import type { Node } from '../node/node.ts';
import { digestOf, managerFor, statementText, type Certified, type MemberKeys } from './certificate.ts';
import { fileNameOf, saveCertificate } from './certificate-files.ts';
import { Collector, type Issued } from './collector.ts';

const TOPIC = 'multi-signatures';
const TICK_MS = 250;
/** Own signatures kept for members that ask late. The cache also bounds the signing that a member can cause. */
const SIGNATURES_KEPT = 32;

export interface MultiSignerOptions {
  /** Where the certificates are stored. */
  readonly directory: string;
  /** This member's ML-DSA-87 key. */
  readonly privateKey: KeyObject;
  /** Returns the members' keys. It is called for each statement, so that a new member needs no restart. */
  readonly keys: () => MemberKeys;
  readonly onIssued: (issued: Issued, path: string) => void;
  /** Called when certification fails for another reason than it last did. It is tried again. */
  readonly onError: (error: HyperSyncError) => void;
}

/**
 * Certifies a node's epochs and checkpoints with ML-DSA-87 multi-signatures. Each member signs only statements that
 * match its own state, and collects certificates for itself. Decisions never wait for it.
 */
export class MultiSigner {
  readonly #node: Node;
  readonly #options: MultiSignerOptions;
  readonly #driver: MultiSignatureDriver;
  readonly #signatures = new Map<string, Promise<Uint8Array>>();
  /** The collections in progress, by file name. */
  readonly #collectors = new Map<string, Collector>();
  readonly #stopServing: () => void;
  readonly #timer: NodeJS.Timeout;
  #epoch: { readonly genesis: Genesis; readonly certified: Certified } | null = null;
  #tick: Promise<void> | null = null;
  #lastProblem: string | null = null;

  constructor(node: Node, options: MultiSignerOptions) {
    this.#node = node;
    this.#options = options;
    this.#driver = multiSignatureDriver(options.privateKey);
    this.#stopServing = node.peerCalls.serve(TOPIC, (statement) => this.#sign(statement));
    this.#timer = setInterval(() => {
      this.#tick ??= this.#advance()
        .catch((thrown: unknown) => this.#report(errorFrom(thrown)))
        .finally(() => (this.#tick = null));
    }, TICK_MS).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#stopServing();
    await this.#tick;
  }

  /** Returns what this member can attest now: its epoch, and then its recent checkpoints of that epoch. */
  #statements(): readonly Certified[] {
    const { member, checkpoints } = this.#node;
    const { genesis } = member;
    if (this.#epoch?.genesis !== genesis) {
      const { epoch, record, digest: beginning } = ownEpoch(member);
      const members = genesis.epoch.members.map(({ id, weight }) => ({ id, weight }));
      const statement = { type: 'epoch', epoch, record, beginning } as const;
      this.#epoch = { genesis, certified: { statement, threatLevel: threatOf(genesis).level, members } };
    }
    const { certified } = this.#epoch;
    const own = checkpoints.filter(({ epoch }) => epoch === genesis.epoch.number);
    const statements = own.map(
      ({ epoch, index, head }) => ({ type: 'checkpoint', epoch, index, head: head.hash }) as const,
    );
    return [certified, ...statements.map((statement) => ({ ...certified, statement }))];
  }

  async #sign(request: Uint8Array): Promise<Uint8Array> {
    const text = Buffer.from(request).toString();
    const known = this.#signatures.get(text);
    if (known !== undefined) return known;
    const certified = this.#statements().find((one) => statementText(one) === text);
    if (certified === undefined)
      throw new HyperSyncError(codes.invalidMultiSignature, 'The statement does not match the state of this member.');
    const message = managerFor(certified.members, this.#options.keys()).bytesToSign(digestOf(certified));
    const signature = Promise.resolve(this.#driver.sign(message));
    if (this.#signatures.size >= SIGNATURES_KEPT) this.#signatures.delete(this.#signatures.keys().next().value!);
    this.#signatures.set(text, signature);
    return signature;
  }

  async #advance(): Promise<void> {
    if (!this.#node.isMember || this.#node.ended !== null) return;
    const { directory, onIssued } = this.#options;
    const statements = new Map(this.#statements().map((one) => [fileNameOf(one.statement), one]));
    for (const name of this.#collectors.keys()) if (!statements.has(name)) this.#collectors.delete(name);
    for (const [name, certified] of statements) {
      if (existsSync(join(directory, name))) continue;
      const collector = this.#collectors.get(name) ?? this.#collectorFor(certified);
      this.#collectors.set(name, collector);
      const issued = collector.finish();
      if (collector.rejected.length > 0) this.#report(rejection(collector.rejected));
      if (issued === null) {
        void collector.request();
        continue;
      }
      this.#collectors.delete(name);
      onIssued(issued, await saveCertificate(directory, issued.certificate));
    }
  }

  #collectorFor(certified: Certified): Collector {
    const { id, peerCalls, record } = this.#node;
    return new Collector(certified, this.#options.keys(), {
      ask: (member, statement) => (member === id ? this.#sign(statement) : peerCalls.call(member, TOPIC, statement)),
      stats: record.multiSignatures,
      now: () => performance.now(),
    });
  }

  #report(error: HyperSyncError): void {
    if (error.message !== this.#lastProblem) this.#options.onError(error);
    this.#lastProblem = error.message;
  }
}

function rejection(members: readonly string[]): HyperSyncError {
  const message = `The signatures of these nodes do not verify with the members file: "${members.join('", "')}".`;
  return new HyperSyncError(codes.invalidMemberKeys, message);
}
