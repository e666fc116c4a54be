import { sha512Hex, toHex, toUtf8 } from '@hypersync/base';
import {
  AdaptiveQuorumManager,
  DEFAULT_ADAPTIVE_QUORUM,
  type Stability,
  type ThreatLevel,
} from '@hypersync/governance';
import type { Misbehaviour, NodeId } from '@hypersync/interface';
import type { KeyRing } from '../driver/key-ring.ts';
import type { ClusterMember } from './epoch.ts';
import type { PeerMessage } from './peer-messages.ts';

/**
 * Signatures on an epoch's record and initial state, by members with more than two thirds of the voting weight. It can
 * be verified at any time with the members' public keys.
 */
export interface EpochCertificate {
  readonly epoch: number;
  readonly mechanism: string;
  /** SHA-512 of the epoch record (mechanism, configuration, members and weights), in hex. */
  readonly record: string;
  /** SHA-512 of the epoch's genesis, which is its record and its initial state, in hex. */
  readonly beginning: string;
  /** The share of the voting weight that has signed: more than two thirds, more than 75 % or more than 82 %. */
  readonly confidence: ThreatLevel;
  readonly signatures: readonly EpochSignature[];
}

/** One member's signature in an {@link EpochCertificate}. */
export interface EpochSignature {
  readonly member: NodeId;
  /** SHA-512 of the plugin that this member runs, in hex. It differs between members during an upgrade. */
  readonly plugin: string;
  /** Ed25519 signature on the text from `epochStatement`, in hex. */
  readonly signature: string;
}

/** This node's view of the epoch to certify. */
export interface EpochToCertify extends Pick<EpochCertificate, 'epoch' | 'mechanism' | 'record' | 'beginning'> {
  readonly members: readonly ClusterMember[];
  /** The plugin module that this node runs. */
  readonly plugin: Uint8Array;
  readonly keys: KeyRing;
}

export interface CertifierOptions {
  readonly self: NodeId;
  /** A monotonic clock, in microseconds. */
  readonly now: () => number;
  readonly later: (callback: () => void, ms: number) => void;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** Current network conditions. While they are poor, the required quorum is not lowered. */
  readonly stability: () => Stability;
  /** Called once per epoch, when enough members have signed. */
  readonly certified: (certificate: EpochCertificate) => void;
}

/** The signatures collected for one epoch. */
interface Collection {
  readonly subject: EpochToCertify;
  readonly plugin: string;
  readonly signatures: Map<NodeId, EpochSignature>;
  /** Members whose signature is being verified. Each member gets one verification at a time. */
  readonly checking: Set<NodeId>;
  own: PeerMessage | null;
  /** When more than two thirds of the weight had signed. */
  enoughSince: number | null;
  issued: boolean;
}

/** SHA-512 in hex. */
const DIGEST = /^[0-9a-f]{128}$/;

/** Returns the statement that a member signs. It is plain text so that standard tools can verify the signature. */
export function epochStatement(
  { epoch, record, beginning }: Pick<EpochCertificate, 'epoch' | 'record' | 'beginning'>,
  plugin: string,
): Uint8Array {
  return toUtf8(
    `hypersync epoch certificate 1\nepoch ${epoch}\nrecord ${record}\nbeginning ${beginning}\nplugin ${plugin}\n`,
  );
}

/**
 * Signs the current epoch's genesis and collects the other members' signatures into a certificate. After proof of
 * misbehavior it waits for a larger quorum, but falls back to two thirds after a timeout. A cluster whose members have
 * no keys gets no certificates.
 */
export class EpochCertifier {
  readonly #options: CertifierOptions;
  #quorum: AdaptiveQuorumManager | null = null;
  #collection: Collection | null = null;

  constructor(options: CertifierOptions) {
    this.#options = options;
  }

  /** The adaptive quorum that certificates currently need; null before the first epoch. */
  get quorum(): AdaptiveQuorumManager | null {
    return this.#quorum;
  }

  /** The current epoch's certificate with all signatures so far; null until there are enough. */
  get certificate(): EpochCertificate | null {
    return this.#collection?.issued === true ? this.#buildCertificate(this.#collection) : null;
  }

  enter(subject: EpochToCertify): void {
    const { self } = this.#options;
    if (this.#quorum === null) this.#quorum = new AdaptiveQuorumManager(subject.members);
    else this.#quorum.updateMembers(subject.members);
    this.#quorum.updateStability(this.#options.stability());
    this.#quorum.evaluateThreatLevel(subject.epoch);
    const plugin = sha512Hex(subject.plugin);
    const fresh = { signatures: new Map(), checking: new Set<NodeId>(), own: null, enoughSince: null, issued: false };
    const collection: Collection = { subject, plugin, ...fresh };
    this.#collection = collection;
    if (subject.members.find(({ id }) => id === self)?.publicKey === '') return;
    const signing = subject.keys.sign(self, epochStatement(subject, plugin)).catch(() => null);
    void signing.then((signature) => {
      // A member without a signing key leaves the signing to the others.
      if (signature === null || this.#collection !== collection) return;
      collection.own = { t: 'vouch', epoch: subject.epoch, beginning: subject.beginning, plugin, signature };
      for (const { id } of subject.members) this.sendSignature(id);
      this.#add(collection, { member: self, plugin, signature: toHex(signature) });
    });
  }

  /** Sends our signature to a peer. Call it again whenever the peer may have missed it. */
  sendSignature(to: NodeId): void {
    const own = this.#collection?.own ?? null;
    if (own !== null && to !== this.#options.self) this.#options.send(to, own);
  }

  receive(from: NodeId, { epoch, beginning, plugin, signature }: Extract<PeerMessage, { t: 'vouch' }>): void {
    const collection = this.#collection;
    if (collection === null || epoch !== collection.subject.epoch || beginning !== collection.subject.beginning) return;
    if (!DIGEST.test(plugin)) return;
    if (collection.signatures.has(from) || collection.checking.has(from)) return;
    if (!collection.subject.members.some(({ id }) => id === from)) return;
    collection.checking.add(from);
    void collection.subject.keys.verify(from, epochStatement(collection.subject, plugin), signature).then((valid) => {
      collection.checking.delete(from);
      if (!valid || this.#collection !== collection) return;
      // The peer may have entered the epoch after us, in which case it dropped our signature.
      this.sendSignature(from);
      this.#add(collection, { member: from, plugin, signature: toHex(signature) });
    });
  }

  /** Takes note of proven misbehavior, which raises the quorum that certificates wait for. */
  recordEvidence({ culprit, kind, provable }: Misbehaviour): void {
    const collection = this.#collection;
    if (!provable || collection === null || this.#quorum?.reportDetection(culprit, kind) !== true) return;
    this.#quorum.evaluateThreatLevel(collection.subject.epoch);
  }

  #add(collection: Collection, signature: EpochSignature): void {
    collection.signatures.set(signature.member, signature);
    this.#issueIfReady(collection);
  }

  #issueIfReady(collection: Collection): void {
    if (collection.issued || this.#collection !== collection) return;
    const { now, later, certified } = this.#options;
    const waited = collection.enoughSince === null ? 0 : now() - collection.enoughSince;
    const { reached, confidence } = this.#quorum!.checkQuorum(weightOf(collection), waited);
    if (reached) {
      collection.issued = true;
      certified(this.#buildCertificate(collection));
    } else if (confidence !== null && collection.enoughSince === null) {
      collection.enoughSince = now();
      later(() => this.#issueIfReady(collection), DEFAULT_ADAPTIVE_QUORUM.fallbackAfter / 1000 + 1);
    }
  }

  #buildCertificate(collection: Collection): EpochCertificate {
    const { epoch, mechanism, record, beginning } = collection.subject;
    const confidence = this.#quorum!.checkQuorum(weightOf(collection)).confidence ?? 'normal';
    const signatures = [...collection.signatures.values()].sort((a, b) => (a.member < b.member ? -1 : 1));
    return { epoch, mechanism, record, beginning, confidence, signatures };
  }
}

function weightOf({ subject, signatures }: Collection): number {
  return subject.members.reduce((sum, { id, weight }) => sum + (signatures.has(id) ? weight : 0), 0);
}
