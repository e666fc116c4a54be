import { sha512Hex, toHex, toUtf8 } from '@hypersync/base';
import type { ThreatLevel } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import type { KeyRing } from '../driver/key-ring.ts';
import { confidenceOf, FALLBACK_MS, meets } from './confidence.ts';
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
  /**
   * SHA-512 of the epoch's genesis, which is its record and its initial state, in hex. The field's name is released.
   */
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
  /** The confidence to wait for. */
  readonly threatLevel: ThreatLevel;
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
 * Signs the current epoch's genesis and collects the other members' signatures into a certificate. At a raised threat
 * level it waits for a larger quorum, but falls back to two thirds after a timeout. A cluster whose members have
 * no keys gets no certificates.
 */
export class EpochCertifier {
  readonly #options: CertifierOptions;
  #collection: Collection | null = null;

  constructor(options: CertifierOptions) {
    this.#options = options;
  }

  /** The current epoch's certificate with all signatures so far; null until there are enough. */
  get certificate(): EpochCertificate | null {
    return this.#collection?.issued === true ? this.#buildCertificate(this.#collection) : null;
  }

  enter(subject: EpochToCertify): void {
    const { self } = this.#options;
    const plugin = sha512Hex(subject.plugin);
    const fresh = { signatures: new Map(), checking: new Set<NodeId>(), own: null, enoughSince: null, issued: false };
    const collection: Collection = { subject, plugin, ...fresh };
    this.#collection = collection;
    if (subject.members.find(({ id }) => id === self)?.publicKey === '') return;
    // Signing fails if this member has no signing key. The other members can complete the certificate without it.
    const signing = subject.keys.sign(self, epochStatement(subject, plugin)).catch(() => null);
    void signing.then((signature) => {
      if (signature === null || this.#collection !== collection) return;
      collection.own = { t: 'vouch', epoch: subject.epoch, genesis: subject.beginning, plugin, signature };
      for (const { id } of subject.members) this.sendSignature(id);
      this.#add(collection, { member: self, plugin, signature: toHex(signature) });
    });
  }

  /** Sends our signature to a peer. Call it again whenever the peer may have missed it. */
  sendSignature(to: NodeId): void {
    const own = this.#collection?.own ?? null;
    if (own !== null && to !== this.#options.self) this.#options.send(to, own);
  }

  receive(from: NodeId, message: Extract<PeerMessage, { t: 'vouch' }>): void {
    const { epoch, genesis, plugin, signature } = message;
    const collection = this.#collection;
    if (collection === null || epoch !== collection.subject.epoch || genesis !== collection.subject.beginning) return;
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

  #add(collection: Collection, signature: EpochSignature): void {
    collection.signatures.set(signature.member, signature);
    this.#issueIfReady(collection);
  }

  #issueIfReady(collection: Collection): void {
    if (collection.issued || this.#collection !== collection) return;
    const { now, later, certified } = this.#options;
    const confidence = confidenceIn(collection);
    if (confidence === null) return;
    const hasWaited = collection.enoughSince !== null && now() - collection.enoughSince >= 1000 * FALLBACK_MS;
    if (hasWaited || meets(confidence, collection.subject.threatLevel)) {
      collection.issued = true;
      certified(this.#buildCertificate(collection));
    } else if (collection.enoughSince === null) {
      collection.enoughSince = now();
      later(() => this.#issueIfReady(collection), FALLBACK_MS + 1);
    }
  }

  #buildCertificate(collection: Collection): EpochCertificate {
    const { epoch, mechanism, record, beginning } = collection.subject;
    const confidence = confidenceIn(collection)!;
    const signatures = [...collection.signatures.values()].sort((a, b) => (a.member < b.member ? -1 : 1));
    return { epoch, mechanism, record, beginning, confidence, signatures };
  }
}

function confidenceIn({ subject, signatures }: Collection): ThreatLevel | null {
  return confidenceOf(subject.members, [...signatures.keys()]);
}
