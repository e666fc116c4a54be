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
export interface Begun extends Pick<EpochCertificate, 'epoch' | 'mechanism' | 'record' | 'beginning'> {
  readonly members: readonly ClusterMember[];
  /** The plugin module that this node runs. */
  readonly plugin: Uint8Array;
  readonly keys: KeyRing;
}

export interface NotaryOptions {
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
interface Deed {
  readonly begun: Begun;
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
export class Notary {
  readonly #options: NotaryOptions;
  #quorum: AdaptiveQuorumManager | null = null;
  #deed: Deed | null = null;

  constructor(options: NotaryOptions) {
    this.#options = options;
  }

  /** The adaptive quorum that certificates currently need; null before the first epoch. */
  get quorum(): AdaptiveQuorumManager | null {
    return this.#quorum;
  }

  /** The current epoch's certificate with all signatures so far; null until there are enough. */
  get certificate(): EpochCertificate | null {
    return this.#deed?.issued === true ? this.#write(this.#deed) : null;
  }

  enter(begun: Begun): void {
    const { self } = this.#options;
    if (this.#quorum === null) this.#quorum = new AdaptiveQuorumManager(begun.members);
    else this.#quorum.updateMembers(begun.members);
    this.#quorum.updateStability(this.#options.stability());
    this.#quorum.evaluateThreatLevel(begun.epoch);
    const plugin = sha512Hex(begun.plugin);
    const fresh = { signatures: new Map(), checking: new Set<NodeId>(), own: null, enoughSince: null, issued: false };
    const deed: Deed = { begun, plugin, ...fresh };
    this.#deed = deed;
    if (begun.members.find(({ id }) => id === self)?.publicKey === '') return;
    const signing = begun.keys.sign(self, epochStatement(begun, plugin)).catch(() => null);
    void signing.then((signature) => {
      // A member without a signing key leaves the signing to the others.
      if (signature === null || this.#deed !== deed) return;
      deed.own = { t: 'vouch', epoch: begun.epoch, beginning: begun.beginning, plugin, signature };
      for (const { id } of begun.members) this.tell(id);
      this.#add(deed, { member: self, plugin, signature: toHex(signature) });
    });
  }

  /** Sends our signature to a peer. Call it again whenever the peer may have missed it. */
  tell(to: NodeId): void {
    const own = this.#deed?.own ?? null;
    if (own !== null && to !== this.#options.self) this.#options.send(to, own);
  }

  receive(from: NodeId, { epoch, beginning, plugin, signature }: Extract<PeerMessage, { t: 'vouch' }>): void {
    const deed = this.#deed;
    if (deed === null || epoch !== deed.begun.epoch || beginning !== deed.begun.beginning) return;
    if (!DIGEST.test(plugin)) return;
    if (deed.signatures.has(from) || deed.checking.has(from)) return;
    if (!deed.begun.members.some(({ id }) => id === from)) return;
    deed.checking.add(from);
    void deed.begun.keys.verify(from, epochStatement(deed.begun, plugin), signature).then((valid) => {
      deed.checking.delete(from);
      if (!valid || this.#deed !== deed) return;
      // The peer may have entered the epoch after us, in which case it dropped our signature.
      this.tell(from);
      this.#add(deed, { member: from, plugin, signature: toHex(signature) });
    });
  }

  /** Takes note of proven misbehavior, which raises the quorum that certificates wait for. */
  saw({ culprit, kind, provable }: Misbehaviour): void {
    const deed = this.#deed;
    if (!provable || deed === null || this.#quorum?.reportDetection(culprit, kind) !== true) return;
    this.#quorum.evaluateThreatLevel(deed.begun.epoch);
  }

  #add(deed: Deed, signature: EpochSignature): void {
    deed.signatures.set(signature.member, signature);
    this.#consider(deed);
  }

  #consider(deed: Deed): void {
    if (deed.issued || this.#deed !== deed) return;
    const { now, later, certified } = this.#options;
    const waited = deed.enoughSince === null ? 0 : now() - deed.enoughSince;
    const { reached, confidence } = this.#quorum!.checkQuorum(weightOf(deed), waited);
    if (reached) {
      deed.issued = true;
      certified(this.#write(deed));
    } else if (confidence !== null && deed.enoughSince === null) {
      deed.enoughSince = now();
      later(() => this.#consider(deed), DEFAULT_ADAPTIVE_QUORUM.fallbackAfter / 1000 + 1);
    }
  }

  #write(deed: Deed): EpochCertificate {
    const { epoch, mechanism, record, beginning } = deed.begun;
    const confidence = this.#quorum!.checkQuorum(weightOf(deed)).confidence ?? 'normal';
    const signatures = [...deed.signatures.values()].sort((a, b) => (a.member < b.member ? -1 : 1));
    return { epoch, mechanism, record, beginning, confidence, signatures };
  }
}

function weightOf({ begun, signatures }: Deed): number {
  return begun.members.reduce((sum, { id, weight }) => sum + (signatures.has(id) ? weight : 0), 0);
}
