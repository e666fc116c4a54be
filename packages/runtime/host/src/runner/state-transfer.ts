import type { Descriptor, Sealed } from '@hypersync/interface';
import { Store, type RestoredBackup } from '@hypersync/state';
import { endingFor, genesisAfter } from '../continuation/continued-genesis.ts';
import type { Convicted } from '../epoch/convictions.ts';
import { decodeEpoch, type Epoch, type EpochEntry, type Genesis } from '../epoch/epoch.ts';
import { extendHistory } from '../epoch/epoch-history.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { securityForBackup } from '../epoch/security-settings.ts';
import { finalEntries, valueProblem } from '../epoch-kinds/entries.ts';
import type { Successor } from '../epoch-kinds/epoch-kind.ts';
import { successorOf } from '../epoch-kinds/kind-of.ts';
import { governEpoch } from '../governance/ledger.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { acceptsAll, checksConsent, keepsLogs } from '../migration/data/consent.ts';
import { backupOfLosses, resetsData } from '../migration/data/inspect.ts';
import { countLosses } from '../migration/data/losses.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import type { NodeState } from './node-state.ts';
import type { Preloader } from './preload.ts';
import { backupToRestore, tryBackup } from './restore-epoch.ts';

/**
 * Builds the entry into the next epoch from the record in the stop sign and this member's final state. Writes since the
 * preflight may have grown the state beyond what the next mechanism can import, or added data whose loss the operator
 * has not accepted. All members then reach that same conclusion, and the new epoch keeps the old mechanism,
 * configuration and members. What the migration drops or changes is first saved to a file.
 */
export async function nextEpochEntry(member: EpochMember, end: Sealed, deps: EntryDeps): Promise<EpochEntry> {
  const { node, events } = deps;
  const wanted = decodeEpoch(end.sign.metadata, "The migration's stop sign");
  if (keepsLogs(end.sign)) return { genesis: genesisAfter(member.genesis, endingFor(member, wanted, {})), offer: null };
  const backup = backupToRestore(member.genesis.epoch, wanted);
  if (backup !== null) return restoredEntry(member, end, wanted, backup, deps);
  const entry =
    (await requestedEntry(member, end, wanted, deps)) ??
    (await buildEntry(
      member,
      end,
      successorOf(unchangedEpoch(member.genesis, wanted.number), member.descriptor),
      deps,
    ));

  const { number: epoch } = member.genesis.epoch;
  const to = node.plugin(entry.genesis.epoch.mechanism).descriptor;
  const change = {
    from: member.descriptor,
    to,
    resets: resetsData(member, entry.genesis.epoch, isContinuable(member)),
  };
  const security = securityForBackup(member.genesis.epoch.security, events.servedSecurity?.());
  const lines = await backupOfLosses(member, change, { position: end.position, security });
  const file = lines === null ? undefined : await node.storage.saveDropped?.(epoch, lines);
  if (file !== undefined) events.emit({ type: 'data-saved', node: member.self, epoch, file });
  return entry;
}

interface EntryDeps {
  readonly node: Pick<NodeDeps, 'plugin' | 'storage' | 'onWeightsCalculated'>;
  readonly preloader: Pick<Preloader, 'canImport'>;
  readonly state: Pick<NodeState, 'handOver'> & Partial<Pick<NodeState, 'checkpointed'>>;
  readonly events: Pick<EpochManagerEvents, 'emit' | 'servedSecurity' | 'observer' | 'calls'>;
}

/**
 * Returns the entry into an epoch that starts from a backup, and saves the state that it replaces to a file. If the
 * application rejects the backup on a quorum, the epoch is an unchanged one.
 */
async function restoredEntry(
  member: EpochMember,
  end: Sealed,
  wanted: Epoch,
  restored: RestoredBackup,
  deps: EntryDeps,
): Promise<EpochEntry> {
  const { node, events } = deps;
  const { genesis, self, descriptor, state } = member;
  const outcome = await tryBackup(member, { ...wanted.application!, restored }, deps.state.checkpointed!, events.calls);
  const { isRestored, checkpoint } = outcome;
  if (isRestored) {
    const { number: epoch, mechanism, security } = genesis.epoch;
    const lines = outcome.replaced({
      mechanism,
      position: { class: 'total-order', epoch, index: state.applied },
      at: new Date().toISOString(),
      cluster: wanted.clusterId,
      security: securityForBackup(security, events.servedSecurity?.()),
      ...(events.observer?.isInDoubt() === true && { localMember: self }),
    });
    const file = await node.storage.saveDropped?.(epoch, lines);
    if (file !== undefined) events.emit({ type: 'data-saved', node: self, epoch, file });
  }
  const next = isRestored
    ? successorOf(wanted, node.plugin(wanted.mechanism).descriptor)
    : successorOf(unchangedEpoch(genesis, wanted.number), descriptor);
  // A member that is behind must not take the backup for a state of the old epoch.
  const first = { ...checkpoint, epoch: wanted.number, index: 0 };
  return buildEntry(member, end, next, {
    ...deps,
    state: { handOver: async () => ({ kind: 'checkpoint', checkpoint: first }) },
  });
}

/** Returns the entry into the requested epoch, or null if the final state does not allow it. */
async function requestedEntry(
  member: EpochMember,
  end: Sealed,
  wanted: Epoch,
  deps: EntryDeps,
): Promise<EpochEntry | null> {
  const plugin = deps.node.plugin(wanted.mechanism);
  const next = successorOf(wanted, plugin.descriptor);
  const change = { from: member.descriptor, to: plugin.descriptor };
  if (next.kind.importProblem(member.state.machine, next) !== null) return null;
  if (checksConsent(change, wanted)) {
    const entries = await finalEntries(member, end.state, wanted);
    if (!acceptsAll(end.sign, countLosses(entries, change)) || valueProblem(entries, next) !== null) return null;
  }

  const entry = await buildEntry(member, end, next, deps);
  const { transferred } = entry.genesis;
  const imports = next.kind.holdsKeys && (transferred.kind === 'keyed' || transferred.kind === 'own');
  // Members whose final states may differ could also differ in whether theirs can be imported.
  if (!imports || member.kind.votesOn !== 'nothing') return entry;
  return (await deps.preloader.canImport(plugin, wanted, transferred)) ? entry : null;
}

async function buildEntry(member: EpochMember, end: Sealed, next: Successor, deps: EntryDeps): Promise<EpochEntry> {
  const { genesis: before, kind } = member;
  const { epoch, descriptor } = next;
  const convicted = kind.convicted(member, end.state);
  // Members convicted by evidence in the log lose their vote from this epoch on.
  const members = epoch.members.filter(({ id }) => !convicted.some((one) => one.member === id));
  const began = performance.now();
  const governed = govern(member, { ...epoch, members }, descriptor, convicted);
  if (governed.ledger?.isActive === true) deps.node.onWeightsCalculated?.((performance.now() - began) / 1000);

  const { machine } = member.state;
  const last = machine instanceof Store ? machine.state.keyspace.state.revision : before.revision;
  const history = extendHistory(before, epoch);
  const convictions = [...(before.convictions ?? []), ...convicted];
  const inPlace = (): Promise<Genesis['transferred']> => deps.state.handOver(member, epoch, descriptor);
  const { transferred, offer, revision = last } = await kind.handOver(member, end.state, next, inPlace);
  return { genesis: { ...governed, convictions, history, revision, transferred }, offer };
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
