import type { NodeId } from '@hypersync/interface';
import { ByteWriter, hashList, sha256, type ByteReader, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { NULL_DIGEST } from '../wire/batch.ts';
import {
  claimId,
  readPrepareCertificate,
  writePrepareCertificate,
  type PrepareCertificate,
  type PrepareVote,
} from '../wire/prepare-certificate.ts';
import {
  certificateStatements,
  CLAIM_BYTES,
  encodeStatement,
  MAX_SIGNATURE,
  readCertificate,
  readClaim,
  writeCertificate,
  writeClaim,
  type Claim,
  type StableCheckpoint,
} from '../wire/statements.ts';

/**
 * The VIEW-CHANGE message of TOCS 2002, section 4.5. P and Q contain claims instead of proofs, so PREPAREs and COMMITs
 * need not be signed. The message itself is signed.
 */
export interface ViewChange {
  readonly sender: NodeId;
  /** The view that the sender wants to enter. */
  readonly view: number;
  readonly stable: StableCheckpoint;
  /** P: the request last prepared at each sequence number, in ascending order. */
  readonly prepared: readonly Claim[];
  /** Q: every digest pre-prepared at each sequence number, with its latest view, in ascending order. */
  readonly prePrepared: readonly Claim[];
  /** The signed bytes, which cover all fields above. */
  readonly payload: Uint8Array;
  /** Hash of `payload`. */
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

/** The NEW-VIEW message, with which a primary starts its view. */
export interface NewView {
  readonly view: number;
  /** V: VIEW-CHANGEs from over 2/3 of the weight. Each receiver derives the view's initial state from them. */
  readonly changes: readonly ViewChange[];
  /** The votes for chosen claims that the Q entries in `changes` do not prove. Empty without `Shape.proves`. */
  readonly certificates: readonly PrepareCertificate[];
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

/** The part of `Shape` on which a NEW-VIEW depends. */
interface NewViewShape {
  readonly table: WeightTable;
  readonly window: number;
  readonly proves: boolean;
}

/** Maximum number of distinct digests that a replica pre-prepares at one sequence number. This bounds Q. */
export const MAX_DIGESTS_PER_NUMBER = 8;
const NEW_VIEW_TAG = 0x4e;
/** The largest message that a host sends. */
const MAX_NEW_VIEW_BYTES = 4 * 1024 * 1024;

/** Builds a VIEW-CHANGE, and computes its payload and digest. The signature is empty until the host has signed. */
export function makeViewChange(
  fields: Pick<ViewChange, 'sender' | 'view' | 'stable' | 'prepared' | 'prePrepared'>,
  signature: Uint8Array = new Uint8Array(0),
): ViewChange {
  const { sender, view, stable, prepared, prePrepared } = fields;
  const { number } = stable.statement;
  const rest = new ByteWriter(1024).string(sender).raw(stable.statement.digest).list(prePrepared, writeClaim);
  const payload = encodeStatement({ t: 'VIEW-CHANGE', view, number, digest: sha256(rest.finish()), prepared });
  return { ...fields, payload, digest: sha256(payload), signature };
}

/** Builds a NEW-VIEW, and computes its digest. The signature is empty until the host has signed. */
export function makeNewView(
  view: number,
  changes: readonly ViewChange[],
  signature: Uint8Array = new Uint8Array(0),
  certificates: readonly PrepareCertificate[] = [],
): NewView {
  const digest = hashList(NEW_VIEW_TAG, [...changes.map((change) => change.digest), ...certificates.map(hashOfVoters)]);
  return { view, changes, certificates, digest, signature };
}

/** Hashes what a certificate contributes to the decision, so that nobody who relays a NEW-VIEW can change that. */
function hashOfVoters({ claim, votes }: PrepareCertificate): Uint8Array {
  const voters = votes.map(({ signer }) => signer).sort();
  const writer = new ByteWriter(256).string(claimId(claim)).list(voters, (w, voter) => void w.string(voter));
  return sha256(writer.finish());
}

export function writeViewChange(writer: ByteWriter, change: ViewChange, table: WeightTable): void {
  writer.string(change.sender).varint(change.view);
  writeCertificate(writer, change.stable, table);
  writer.list(change.prepared, writeClaim).list(change.prePrepared, writeClaim).bytes(change.signature);
}

/**
 * Reads a VIEW-CHANGE. Fails on claims that are outside the sender's watermarks, not from an earlier view, or out of
 * order.
 */
export function readViewChange(reader: ByteReader, table: WeightTable, window: number): ViewChange {
  const [sender, view] = [reader.string(64), reader.varint()];
  const stable = readCertificate(reader, 'CHECKPOINT', table);
  const prepared = reader.list(window, readClaim);
  const prePrepared = reader.list(window * MAX_DIGESTS_PER_NUMBER, readClaim);
  const signature = reader.bytes(MAX_SIGNATURE);
  const low = stable.statement.number;
  const bounded = [...prepared, ...prePrepared].every(
    (claim) => claim.number > low && claim.number <= low + window && claim.view < view,
  );
  const orderly = isRising(prepared, 1) && isRising(prePrepared, MAX_DIGESTS_PER_NUMBER);
  if (!table.has(sender) || view < 1 || !bounded || !orderly) reader.fail();
  return makeViewChange({ sender, view, stable, prepared, prePrepared }, signature);
}

/** Returns whether the claims are sorted by sequence number, with at most `maxPerNumber` claims for each number. */
function isRising(claims: readonly Claim[], maxPerNumber: number): boolean {
  let run = 1;
  for (let i = 1; i < claims.length; i++) {
    const [before, now] = [claims[i - 1]!, claims[i]!];
    run = before.number === now.number ? run + 1 : 1;
    if (now.number < before.number || run > maxPerNumber) return false;
  }
  return true;
}

/** Returns the sender's own signed statement in a VIEW-CHANGE. */
export function viewChangeStatement({ sender, payload, signature }: ViewChange): Signed {
  return { signer: sender, payload, signature };
}

/** Returns all statements whose signatures must be verified before the message is trusted. */
export function viewChangeStatements(change: ViewChange): Signed[] {
  return [viewChangeStatement(change), ...certificateStatements(change.stable)];
}

export function writeNewView(writer: ByteWriter, newView: NewView, { table, proves }: NewViewShape): void {
  const { view, changes, certificates, signature } = newView;
  writer
    .varint(view)
    .list(changes, (w, change) => writeViewChange(w, change, table))
    .bytes(signature);
  if (proves) writer.list(certificates, (w, certificate) => writePrepareCertificate(w, certificate, table));
}

/**
 * Reads a NEW-VIEW. Fails on duplicate senders or mismatched views. `decideNewView` checks that the VIEW-CHANGEs
 * suffice.
 */
export function readNewView(reader: ByteReader, { table, window, proves }: NewViewShape): NewView {
  const view = reader.varint();
  const changes = reader.list(table.size, (r) => readViewChange(r, table, window));
  if (view < 1 || changes.some((change) => change.view !== view)) reader.fail();
  if (new Set(changes.map(({ sender }) => sender)).size !== changes.length) reader.fail();
  const signature = reader.bytes(MAX_SIGNATURE);
  const certificates = proves ? reader.list(window, (r) => readPrepareCertificate(r, table)) : [];
  return makeNewView(view, changes, signature, certificates);
}

/**
 * The initial state of a view: a stable checkpoint and the digests up to the last possibly committed sequence number.
 */
export interface NewViewPlan {
  readonly stable: StableCheckpoint;
  /** The digests at `stable + 1`, `stable + 2` and so on. */
  readonly digests: readonly Uint8Array[];
  /** The signed votes that the plan depends on. */
  readonly certificates: readonly PrepareCertificate[];
}

/** Returns the plan of a NEW-VIEW, or null if it is invalid. */
export function planOf({ changes, certificates }: NewView, { table, proves }: NewViewShape): NewViewPlan | null {
  return decideNewView(changes, table, proves ? certificates : null);
}

/**
 * The primary's decision procedure (TOCS 2002, figure 4), which every backup repeats. It is a pure function, and
 * starts from the highest stable checkpoint in `changes`. Returns null if they do not determine a request for every
 * sequence number. Where nothing can have been committed, the plan has the null request. Such numbers at the end are
 * left out, so the new primary may assign them.
 * @param certificates Unless null, only a proven claim is chosen. See `proverOf`.
 */
export function decideNewView(
  changes: readonly ViewChange[],
  table: WeightTable,
  certificates: readonly PrepareCertificate[] | null = null,
): NewViewPlan | null {
  if (!table.hasByzantineQuorum(changes.map(({ sender }) => sender))) return null;
  const stable = changes
    .map((change) => change.stable)
    .reduce((best, one) => (one.statement.number > best.statement.number ? one : best));
  const low = stable.statement.number;
  const indexes = changes.map((change) => indexClaims(change, low));
  const high = Math.max(low, ...indexes.map((index) => index.high));
  const digests: Uint8Array[] = [];
  const used: PrepareCertificate[] = [];
  const prove = certificates === null ? assumeProven : proverOf(indexes, table, certificates);
  let nonBlankLength = 0;
  for (let number = low + 1; number <= high; number++) {
    const decided = decideNumber(indexes, number, table, prove);
    if (decided === null) return null;
    digests.push(decided === 'blank' ? NULL_DIGEST : decided.claim.digest);
    if (decided === 'blank') continue;
    nonBlankLength = digests.length;
    if (decided.votes.length > 0) used.push(decided);
  }
  return { stable, digests: digests.slice(0, nonBlankLength), certificates: used };
}

/** Returns the P entries above the highest stable checkpoint in `changes` that are not proven. */
export function unprovenClaims(
  changes: readonly ViewChange[],
  table: WeightTable,
  certificates: readonly PrepareCertificate[],
): Claim[] {
  const low = Math.max(...changes.map(({ stable }) => stable.statement.number));
  const indexes = changes.map((change) => indexClaims(change, low));
  const prove = proverOf(indexes, table, certificates);
  const claims = new Map(indexes.flatMap(({ prepared }) => [...prepared.values()]).map((one) => [claimId(one), one]));
  return [...claims.values()].filter((claim) => prove(claim) === null);
}

/**
 * Selects the VIEW-CHANGEs for a NEW-VIEW: as few as suffice, smallest first. Otherwise Byzantine replicas could pad
 * theirs until the NEW-VIEW exceeds the message limit. Returns null if more are needed.
 */
export function chooseChanges(
  changes: readonly ViewChange[],
  table: WeightTable,
  certificates: readonly PrepareCertificate[] | null = null,
): { readonly changes: readonly ViewChange[]; readonly plan: NewViewPlan } | null {
  const sorted = changes.toSorted((a, b) => sizeOf(a) - sizeOf(b) || (a.sender < b.sender ? -1 : 1));
  let size = 0;
  for (const [i, change] of sorted.entries()) {
    size += sizeOf(change);
    if (size > MAX_NEW_VIEW_BYTES) return null;
    const chosen = sorted.slice(0, i + 1);
    const plan = decideNewView(chosen, table, certificates);
    if (plan !== null && size + sizeOfCertificates(plan.certificates) <= MAX_NEW_VIEW_BYTES)
      return { changes: chosen, plan };
  }
  return null;
}

/** Returns an upper bound on the encoded size of a VIEW-CHANGE, to within a few bytes. */
export function sizeOf({ payload, prePrepared, stable, signature }: ViewChange): number {
  const signatures = [signature, ...stable.signatures.map((one) => one.signature)];
  const proof = signatures.reduce((sum, { length }) => sum + length + 4, 128);
  const claims = prePrepared.reduce(
    (sum, { number, view, digest }) => sum + varintLength(number) + varintLength(view) + digest.length,
    0,
  );
  return payload.length + claims + proof;
}

/** Returns an upper bound on the encoded size of prepare certificates. */
export function sizeOfCertificates(certificates: readonly PrepareCertificate[]): number {
  const votes = certificates.flatMap((certificate) => certificate.votes);
  return votes.reduce((sum, { signature }) => sum + signature.length + 5, certificates.length * (CLAIM_BYTES + 2));
}

/** Returns the length of a value's varint encoding. */
function varintLength(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes++;
  return bytes;
}

/** The P and Q sets of one VIEW-CHANGE, indexed by sequence number. */
interface ClaimIndex {
  readonly sender: NodeId;
  readonly prepared: ReadonlyMap<number, Claim>;
  readonly prePrepared: ReadonlyMap<number, readonly Claim[]>;
  readonly high: number;
}

function indexClaims({ sender, prepared, prePrepared }: ViewChange, low: number): ClaimIndex {
  const lists = new Map<number, Claim[]>();
  for (const claim of prePrepared) {
    const list = lists.get(claim.number);
    if (list === undefined) lists.set(claim.number, [claim]);
    else list.push(claim);
  }
  const open = prepared.filter(({ number }) => number > low);
  return {
    sender,
    prepared: new Map(open.map((claim) => [claim.number, claim])),
    prePrepared: lists,
    high: open.at(-1)?.number ?? low,
  };
}

/** Returns the signed votes that prove a claim together with the Q entries, or null if it is not proven. */
type Prover = (claim: Claim) => PrepareCertificate | null;

const assumeProven: Prover = (claim) => ({ claim, votes: [] });

/**
 * Returns a prover that accepts a claim if over 2/3 of the weight backs it, each member with a Q entry or a signed
 * vote. Safety needs only condition A2. But members with over 1/3 of the weight can meet that with an invented claim of
 * a later view, and so replace a committed batch without contradicting their COMMITs.
 */
function proverOf(
  indexes: readonly ClaimIndex[],
  table: WeightTable,
  certificates: readonly PrepareCertificate[],
): Prover {
  const byClaim = Map.groupBy(certificates, ({ claim }) => claimId(claim));
  return (claim) => {
    const backers = new Set(prePreparers(indexes, claim));
    const votes: PrepareVote[] = [];
    for (const vote of byClaim.get(claimId(claim))?.flatMap((certificate) => certificate.votes) ?? []) {
      if (backers.has(vote.signer) || table.hasByzantineQuorum(backers)) continue;
      backers.add(vote.signer);
      votes.push(vote);
    }
    return table.hasByzantineQuorum(backers) ? { claim, votes } : null;
  };
}

/**
 * Returns the claim chosen at `number` with its proof, `blank` if nothing can have been committed there, or null if
 * that is undetermined.
 */
function decideNumber(
  indexes: readonly ClaimIndex[],
  number: number,
  table: WeightTable,
  prove: Prover,
): PrepareCertificate | 'blank' | null {
  const claims = indexes.flatMap((index) => index.prepared.get(number) ?? []);
  claims.sort((a, b) => b.view - a.view || (a.key < b.key ? -1 : 1));
  for (const claim of claims) {
    if (!isUncontested(indexes, claim, table) || !isPrePreparedByHonestReplica(indexes, claim, table)) continue;
    const chosen = prove(claim);
    if (chosen !== null) return chosen;
  }
  const blank = indexes.filter((index) => !index.prepared.has(number)).map(({ sender }) => sender);
  return table.hasByzantineQuorum(blank) ? 'blank' : null;
}

/** Condition A1: over 2/3 of the weight prepared no conflicting request in the claim's view or a later one. */
function isUncontested(indexes: readonly ClaimIndex[], { number, view, key }: Claim, table: WeightTable): boolean {
  const agreeing = indexes.filter((index) => {
    const other = index.prepared.get(number);
    return other === undefined || other.view < view || (other.view === view && other.key === key);
  });
  return table.hasByzantineQuorum(agreeing.map(({ sender }) => sender));
}

/**
 * Condition A2: over 1/3 of the weight, and therefore an honest replica, pre-prepared it in that view or a later one.
 */
function isPrePreparedByHonestReplica(indexes: readonly ClaimIndex[], claim: Claim, table: WeightTable): boolean {
  return table.hasOneThird(prePreparers(indexes, claim));
}

/** Returns the members that report having pre-prepared a claim's request in its view or a later one. */
function prePreparers(indexes: readonly ClaimIndex[], { number, view, key }: Claim): NodeId[] {
  const knowing = indexes.filter((index) =>
    (index.prePrepared.get(number) ?? []).some((claim) => claim.key === key && claim.view >= view),
  );
  return knowing.map(({ sender }) => sender);
}
