/** @file Chooses the form in which a coordinator offers its state to prospective members. */
import { concatBytes, toUtf8 } from '@hypersync/base';
import { AbiWriter, encodeEntries, type Descriptor } from '@hypersync/interface';
import { Store, type Checkpoint } from '@hypersync/state';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { encodePrefetchRequest, PREFETCH_TOPIC } from '../epoch/messages/prefetch.ts';
import { PREFETCH_COPY_TOPIC } from '../epoch/messages/state-copies.ts';
import type { EpochManager } from '../runner/epoch-manager.ts';
import { readPages, withoutTypes } from '../epoch-kinds/entries.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import type { PrefetchSource } from '../migration/joiners.ts';
import { exportsState } from '../plugins/requests.ts';
import { CommandOp, type ProposeOptions } from '../requests/calls.ts';
import type { CopyServer } from '../transfer/copy-server.ts';
import { isOldEpoch } from '../epoch/old-rules.ts';

/** A checkpoint is worth taking once the open segment is this full, which is at 64 KiB or 128 records. */
const MIN_FILL = 1 / 64;
/** A smaller state is not worth fetching in advance. */
const MIN_COPY_BYTES = 16 * 1024;
const CHECKPOINT_TIMEOUT_MS = 60_000;

/** The parts of a node that provide the state for a new member. */
export interface SourceParts {
  readonly epochs: EpochManager;
  readonly propose: (command: CommandOp, options: ProposeOptions) => Promise<unknown>;
}

/**
 * Returns the source from which new members fetch the state in advance. Returns null if the current mechanism does not
 * wait for a quorum, or if the next epoch gets the state in another form, as after an old epoch.
 */
export function prefetchSourceFor(next: Descriptor, parts: SourceParts, copies: CopyServer): PrefetchSource | null {
  const { epochs } = parts;
  const { descriptor, kind, genesis, snapshots, state, deps } = epochs.member;
  if (kind.waitsFor !== 'quorum' || isOldEpoch(genesis.epoch)) return null;
  if (kind.holdsKeys && next.id === descriptor.id && exportsState(deps.plugin))
    return copiesOf(copies, () => encodeRegisters(epochs.member));
  if (!kind.hasLog || !kindOf(next).hasLog) return null;
  if (!(snapshots instanceof CheckpointSnapshots)) return copiesOf(copies, async () => epochs.member.state.snapshot());
  return state.machine instanceof Store ? storeCheckpoints(parts) : streamedCheckpoints(epochs);
}

function storeCheckpoints({ epochs, propose }: SourceParts): PrefetchSource {
  const refresh = async (): Promise<void> => {
    const { machine } = epochs.member.state;
    const isDue = machine instanceof Store && machine.isUsable && machine.state.keyspace.log.fill >= MIN_FILL;
    if (isDue) {
      await propose(new CommandOp({ type: 'checkpoint' }), { timeoutMs: CHECKPOINT_TIMEOUT_MS });
      await machine.untilIdle();
    }
    await epochs.state.checkpointed?.log.idle();
  };
  return checkpointsOf(refresh, () => epochs.state.checkpoints);
}

/**
 * Offers the state of a custom state machine. Such a machine has no command that makes the members take a checkpoint,
 * so this node stages its own.
 */
function streamedCheckpoints(epochs: EpochManager): PrefetchSource {
  let staged: Checkpoint | null = null;
  const refresh = async (): Promise<void> => {
    const { genesis, state } = epochs.member;
    const { log, persistence } = epochs.state.checkpointed!;
    if (state.isLoading) return;
    const position = { epoch: genesis.epoch.number, index: state.logIndex };
    staged = await log.stage(position, state.encodeDedupTable(), persistence.capture());
  };
  const listed = (): readonly Checkpoint[] =>
    staged !== null && epochs.state.checkpointed?.log.has(staged.head) === true ? [staged] : epochs.state.checkpoints;
  return checkpointsOf(refresh, listed);
}

function checkpointsOf(refresh: () => Promise<void>, listed: () => readonly Checkpoint[]): PrefetchSource {
  return {
    topic: PREFETCH_TOPIC,
    isDurable: true,
    refresh,
    latest: () => listed().at(-1)?.head.hash ?? null,
    request: () => encodePrefetchRequest(listed()),
  };
}

function copiesOf(copies: CopyServer, read: () => Promise<Uint8Array>): PrefetchSource {
  return {
    topic: PREFETCH_COPY_TOPIC,
    isDurable: false,
    async refresh() {
      const state = await read();
      if (state.length < MIN_COPY_BYTES) copies.clear();
      else copies.add(state);
    },
    latest: () => copies.latest,
    request: () => toUtf8(copies.latest ?? ''),
  };
}

/**
 * Encodes this member's replica of the registers. The encoding is that of `writeEntries` in the consensus kit, so that
 * the delta to a plugin's sealed state is short.
 */
async function encodeRegisters(member: EpochMember): Promise<Uint8Array> {
  const { reads } = member.descriptor;
  const pages: Uint8Array[] = [];
  for await (const entries of readPages(member, 'values', reads.includes('eventual') ? 'eventual' : reads[0]!)) {
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
    encodeEntries(writer, withoutTypes(entries));
    pages.push(writer.take());
  }
  return concatBytes(pages);
}
