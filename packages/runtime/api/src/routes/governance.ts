/** @file The REST handlers for stakes and voting weights. */
import { codes, HyperSyncError } from '@hypersync/base';
import {
  governanceReportOf,
  listEpochs,
  migrateFor,
  recentEpochsOf,
  stakeHistoryOf,
  type GovernanceChange,
} from '@hypersync/host';
import type { Handler } from '../call.ts';

type ChangeBody = NonNullable<GovernanceChange> & {
  readonly fromEpoch: number;
  readonly enabled?: boolean;
  readonly dryRun?: boolean;
};

export const getGovernance: Handler = async (_call, { node }) => governanceReportOf(node());

export const getStakeHistory: Handler = async (_call, { node }) => ({
  changes: stakeHistoryOf(node()),
  epochs: recentEpochsOf(node()),
});

export const getConvictionProof: Handler = async ({ parameters }, { node }) => {
  const { member, epoch } = parameters as { readonly member: string; readonly epoch?: number };
  const found = node().convictions.findLast((one) => one.member === member && one.epoch === (epoch ?? one.epoch));
  if (found?.proof === undefined)
    throw new HyperSyncError(
      codes.proofNotOnRecord,
      found === undefined
        ? `Node ${JSON.stringify(member)} has not been convicted${epoch === undefined ? '' : ` in epoch ${epoch}`}.`
        : `The proof behind the conviction of node "${member}" in epoch ${found.epoch} was not kept.`,
    );
  const { index: _index, proof, ...conviction } = found;
  return { ...conviction, ...proof, evidence: Buffer.from(proof.evidence).toString('base64') };
};

export const getEpochs: Handler = async ({ parameters }, { node }) => {
  const { epoch, since } = parameters as { readonly epoch?: number; readonly since?: number };
  if (epoch !== undefined && since !== undefined)
    throw new HyperSyncError(codes.invalidRequest, 'The parameters epoch and since exclude each other.');
  return listEpochs(node(), { epoch, since });
};

export const changeGovernance: Handler = async ({ body, caller }, context) => {
  const node = context.node();
  const { fromEpoch, dryRun, enabled, ...change } = body as ChangeBody;
  const { number, mechanism, governance } = node.epoch;
  if (enabled === false && Object.keys(change).length > 0)
    throw new HyperSyncError(codes.invalidRequest, 'A request that disables governance cannot change anything else.');
  if (governance === undefined && enabled === false) return { epoch: number, mechanism, effect: 'unchanged' };
  if (governance === undefined && enabled === undefined)
    throw new HyperSyncError(codes.governanceUnavailable, 'Governance is not enabled. Nothing has changed.');
  const target = { mechanism, governance: enabled === false ? null : change };
  const { to } = await migrateFor({ by: caller.name, audit: context.audit }, node, target, { fromEpoch, dryRun });
  return { epoch: to.number, mechanism, effect: dryRun === true ? 'planned' : 'migrated' };
};
