import { codes, HyperSyncError } from '@hypersync/base';
import {
  decodeEntriesReply,
  type Descriptor,
  type KeyedValues,
  type Sealed,
  type StateEntry,
} from '@hypersync/interface';
import { encodeOffer, Store, type StateMachine } from '@hypersync/state';
import { outcomeOf } from '../driver/outcome-listener.ts';
import { convictedIn, type Convicted } from '../epoch/convictions.ts';
import { decodeEpoch, type Epoch, type EpochEntry, type Genesis, type TransferredState } from '../epoch/epoch.ts';
import { extendHistory } from '../epoch/epoch-history.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { securityForBackup } from '../epoch/security-settings.ts';
import { sealsSameState } from '../epoch/fault-model.ts';
import { storesOwnState } from '../plugins/state-capacity.ts';
import { governEpoch } from '../governance/ledger.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { acceptsAll, checksConsent } from '../migration/data/consent.ts';
import {
  asPlainEntries,
  backupOfLosses,
  resetsData,
  readEntries,
  transfersReadableValues,
  withoutTypes,
} from '../migration/data/inspect.ts';
import { countLosses } from '../migration/data/losses.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import { finalResult, inheritResult } from './inherited-result.ts';
import type { NodeState } from './node-state.ts';
import type { Preloader } from './preload.ts';
import { exportedEntries, exportProblem, valueProblem } from './state-fit.ts';

/**
 * Builds the entry into the next epoch from the record in the stop sign and this member's final state. Writes since the
 * preflight may have grown the state beyond what the next mechanism can import, or added data whose loss the operator
 * has not accepted. All members then reach that same conclusion, and the new epoch keeps the old mechanism,
 * configuration and members. What the migration drops or changes is first saved to a file.
 */
export async function nextEpochEntry(member: EpochMember, end: Sealed, deps: EntryDeps): Promise<EpochEntry> {
  const { node, events } = deps;
  const wanted = decodeEpoch(end.sign.metadata, "The migration's stop sign");
  const entry =
    (await requestedEntry(member, end, wanted, deps)) ??
    (await buildEntry(member, end, unchangedEpoch(member.genesis, wanted.number), member.descriptor, deps));

  const { number: epoch } = member.genesis.epoch;
  const to = node.plugin(entry.genesis.epoch.mechanism).descriptor;
  const move = { from: member.descriptor, to, resets: resetsData(member, entry.genesis.epoch, isContinuable(member)) };
  const security = securityForBackup(member.genesis.epoch.security, events.servedSecurity?.());
  const lines = await backupOfLosses(member, move, { position: end.position, security });
  const file = lines === null ? undefined : await node.storage.saveDropped?.(epoch, lines);
  if (file !== undefined) events.emit({ type: 'data-saved', node: member.self, epoch, file });
  return entry;
}

interface EntryDeps {
  readonly node: Pick<NodeDeps, 'plugin' | 'storage' | 'onWeightsCalculated'>;
  readonly preloader: Pick<Preloader, 'canImport'>;
  readonly state: Pick<NodeState, 'handOver'>;
  readonly events: Pick<EpochManagerEvents, 'emit' | 'servedSecurity'>;
}

/** Returns the entry into the requested epoch, or null if the final state does not allow it. */
async function requestedEntry(
  member: EpochMember,
  end: Sealed,
  wanted: Epoch,
  deps: EntryDeps,
): Promise<EpochEntry | null> {
  const plugin = deps.node.plugin(wanted.mechanism);
  const move = { from: member.descriptor, to: plugin.descriptor };
  if (exportProblem(member.state.machine, wanted, move.to) !== null) return null;
  if (checksConsent(move, wanted)) {
    const entries = await finalEntries(member, end.state, wanted);
    if (!acceptsAll(end.sign, countLosses(entries, move)) || valueProblem(entries, wanted, move.to) !== null)
      return null;
  }

  const entry = await buildEntry(member, end, wanted, move.to, deps);
  const { transferred } = entry.genesis;
  const imports = storesOwnState(move.to) && (transferred.kind === 'keyed' || transferred.kind === 'own');
  if (!imports || !sealsSameState(move.from)) return entry;
  return (await deps.preloader.canImport(plugin, wanted, transferred)) ? entry : null;
}

/** Returns the final state of a mechanism whose members all seal with the same. */
async function finalEntries(member: EpochMember, sealed: Uint8Array, next: Epoch): Promise<readonly StateEntry[]> {
  return transfersReadableValues(member, next) ? readEntries(member) : asPlainEntries(await entriesOf(member, sealed));
}

async function buildEntry(
  member: EpochMember,
  end: Sealed,
  epoch: Epoch,
  to: Descriptor,
  { state, node: { onWeightsCalculated } }: EntryDeps,
): Promise<EpochEntry> {
  const from = member.descriptor;
  const before = member.genesis;
  const convicted = from.guarantee === 'total-order' ? convictedIn(end.state, before.epoch.members) : [];
  // Members convicted by evidence in the log lose their vote from this epoch on.
  const members = epoch.members.filter(({ id }) => !convicted.some((one) => one.member === id));
  const { machine } = member.state;
  const began = performance.now();
  const governed = govern(member, { ...epoch, members }, to, convicted);
  if (governed.ledger?.isActive === true) onWeightsCalculated?.((performance.now() - began) / 1000);
  const next = {
    ...governed,
    convictions: [...(before.convictions ?? []), ...convicted],
    history: extendHistory(before, epoch),
    revision: machine instanceof Store ? machine.state.keyspace.state.revision : before.revision,
  };
  if (from.guarantee === 'total-order' && to.guarantee === 'total-order')
    return { genesis: { ...next, revision: 0, transferred: await state.handOver(member, epoch, to) }, offer: null };
  if (sealsSameState(from))
    return { genesis: { ...next, transferred: await transferState(member, end.state, epoch, to) }, offer: null };
  if (from.id === to.id && from.guarantee === 'register')
    return { genesis: { ...next, transferred: { kind: 'own', state: end.state } }, offer: null };
  // The coordinates of the old result may be valid in the new space too, but mean something else there.
  if (resetsData(member, epoch, false)) return { genesis: { ...next, transferred: { kind: 'nothing' } }, offer: [] };
  const offer = from.guarantee === 'approximate' ? await finalResult(member, to) : await entriesOf(member, end.state);
  const kind = to.guarantee === 'total-order' ? 'awaited' : 'nothing';
  return { genesis: { ...next, transferred: { kind } }, offer };
}

/** Applies governance to the requested epoch, with the uptime reports in the member's final state. */
function govern(
  { genesis, state: { machine } }: EpochMember,
  requested: Epoch,
  to: Descriptor,
  convicted: readonly Convicted[],
): Pick<Genesis, 'epoch' | 'ledger'> {
  const uptimeReports = machine instanceof Store ? machine.state.uptimeReports.of(genesis.epoch.number) : new Map();
  return governEpoch(requested, to, { ...genesis, convicted, uptimeReports });
}

/**
 * Checks that the state machine can export or import key-value entries, if the migration leaves or enters total order.
 *
 * @throws HS-2053 if it lacks the required method.
 */
export function checkTransferSupport(machine: StateMachine, from: Descriptor, to: Descriptor): void {
  const [ordered, orders] = [from, to].map(({ guarantee }) => guarantee === 'total-order');
  const able = ordered === orders || (ordered ? 'entries' in machine : 'load' in machine);
  if (able) return;
  const what =
    "This migration transfers the state as key-value entries, but the application's state machine lacks the method for it: entries() to export, load() to import.";
  throw new HyperSyncError(codes.migrationNotPossible, what);
}

async function transferState(
  member: EpochMember,
  sealed: Uint8Array,
  next: Epoch,
  to: Descriptor,
): Promise<TransferredState> {
  const from = member.descriptor;
  if (from.guarantee === 'total-order') return { kind: 'keyed', entries: exportedEntries(member.state.machine, to) };
  if (from.id === to.id) return { kind: 'own', state: sealed };
  return { kind: 'keyed', entries: withoutTypes(await finalEntries(member, sealed, next)) };
}

/** Has the plugin convert a sealed state into key-value entries. */
export async function entriesOf(member: EpochMember, sealed: Uint8Array): Promise<readonly KeyedValues[]> {
  const entries = decodeEntriesReply(await member.realm.call('entries', sealed));
  if (entries !== null) return entries;
  throw new HyperSyncError(
    codes.pluginViolatedInterface,
    `Mechanism "${member.descriptor.id}" cannot read its own sealed state.`,
  );
}

const RETRY_MS = 50;
/** Initial chunk size for an offered state. It is halved while the mechanism rejects chunks as too large. */
const PART_BYTES = 256 * 1024;
const MIN_PART_BYTES = 64;

/**
 * Proposes this member's final state of the previous epoch, if the new epoch must agree on its initial state. Returns
 * when the offer is committed, a state has been chosen, or `cancelled` returns true.
 */
export async function proposeInitialState(
  member: EpochMember,
  offer: readonly KeyedValues[] | null,
  options: { readonly session: number; readonly notifier: ChangeNotifier; readonly cancelled: () => boolean },
): Promise<void> {
  const { transferred } = member.genesis;
  if (member.descriptor.guarantee === 'approximate')
    return inheritResult(member, transferred.kind === 'keyed' ? transferred.entries : (offer ?? []));
  // This member did not see the previous epoch end. It must not offer an empty state, which would complete first and
  // win.
  if (offer === null) return;
  let { session } = options;
  let partBytes = PART_BYTES;
  let parts = encodeOffer(offer, partBytes);
  for (let sequence = 1; sequence <= parts.length;) {
    if (member.state.complete || options.cancelled()) return;
    const op = { kind: 'append', value: parts[sequence - 1]! } as const;
    const outcome = await outcomeOf((listener) => member.driver.propose(listener, op, session, sequence));
    if (outcome.kind === 'committed') sequence++;
    else if (outcome.kind === 'rejected' && outcome.reason === 'too-large' && partBytes > MIN_PART_BYTES) {
      // Start over with smaller chunks, as a new offer under a new session.
      partBytes /= 2;
      parts = encodeOffer(offer, partBytes);
      [session, sequence] = [session + 1, 1];
    } else await options.notifier.next(RETRY_MS);
  }
}
