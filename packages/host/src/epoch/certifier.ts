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

/** How an epoch began, signed by members with more than two thirds of the votes: whoever has their keys can check it, at any time. */
export interface EpochCertificate {
  readonly epoch: number;
  readonly mechanism: string;
  /** SHA-512 of the epoch's record (mechanism, configuration, members and their weights), hex. */
  readonly record: string;
  /** SHA-512 of all that it began with, the state included, hex. */
  readonly beginning: string;
  /** How many agree: above two thirds, above 75 %, above 82 % of the weight. */
  readonly confidence: ThreatLevel;
  readonly signatures: readonly EpochSignature[];
}

export interface EpochSignature {
  readonly member: NodeId;
  /** SHA-512 of the plugin that this member runs, hex: during an upgrade they differ. */
  readonly plugin: string;
  /** Ed25519 over `epochStatement`, hex. */
  readonly signature: string;
}

/** An epoch as this node began it. */
export interface Begun extends Pick<EpochCertificate, 'epoch' | 'mechanism' | 'record' | 'beginning'> {
  readonly members: readonly ClusterMember[];
  /** The bytes that run here. */
  readonly plugin: Uint8Array;
  readonly keys: KeyRing;
}

export interface NotaryOptions {
  readonly self: NodeId;
  /** Microseconds on a clock that never goes back. */
  readonly now: () => number;
  readonly later: (callback: () => void, ms: number) => void;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  /** What the network is like: while it is bad, no less agreement is asked for than before. */
  readonly stability: () => Stability;
  /** Called once for each epoch. */
  readonly certified: (certificate: EpochCertificate) => void;
}

/** Of one epoch. */
interface Deed {
  readonly begun: Begun;
  readonly plugin: string;
  readonly signatures: Map<NodeId, EpochSignature>;
  /** Whose signature is being checked: one at a time. */
  readonly checking: Set<NodeId>;
  own: PeerMessage | null;
  /** When more than two thirds had signed. */
  enoughSince: number | null;
  issued: boolean;
}

/** SHA-512, hex. */
const DIGEST = /^[0-9a-f]{128}$/;

/** What a member signs. Plain text, so that any tool can check it. */
export function epochStatement(
  { epoch, record, beginning }: Pick<EpochCertificate, 'epoch' | 'record' | 'beginning'>,
  plugin: string,
): Uint8Array {
  return toUtf8(
    `hypersync epoch certificate 1\nepoch ${epoch}\nrecord ${record}\nbeginning ${beginning}\nplugin ${plugin}\n`,
  );
}

/**
 * Signs how the present epoch began and gathers the others' signatures. After evidence against members it waits for more of them, but
 * never for long: two thirds are enough in the end. Without keys of the members there is no certificate.
 */
export class Notary {
  readonly #options: NotaryOptions;
  #quorum: AdaptiveQuorumManager | null = null;
  #deed: Deed | null = null;

  constructor(options: NotaryOptions) {
    this.#options = options;
  }

  /** How much agreement is asked for at present; null before the first epoch. */
  get quorum(): AdaptiveQuorumManager | null {
    return this.#quorum;
  }

  /** Of the present epoch, with all signatures so far; null until there are enough. */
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
      // A member that has no signing key leaves it to the others.
      if (signature === null || this.#deed !== deed) return;
      deed.own = { t: 'vouch', epoch: begun.epoch, beginning: begun.beginning, plugin, signature };
      for (const { id } of begun.members) this.tell(id);
      this.#add(deed, { member: self, plugin, signature: toHex(signature) });
    });
  }

  /** Gives a peer our signature: at first, and whenever it may have missed it. */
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
      // It may have entered after us, and then dropped ours.
      this.tell(from);
      this.#add(deed, { member: from, plugin, signature: toHex(signature) });
    });
  }

  /** Proof against a member: from now on more agreement is waited for. */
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
