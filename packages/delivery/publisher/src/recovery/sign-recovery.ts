/** @file The one change to the tree that completes a recovery. */
import type { Secret } from '@hypersync/registry-client';
import { evidencePolicy } from '../additional-evidence/policy.ts';
import { policyIn, resignPolicy } from '../additional-evidence/sign-policy.ts';
import { withEvidence } from '../additional-evidence/update.ts';
import { deriveFiles, withRecallsAsListed } from '../ceremony/derive.ts';
import { withSequence } from '../installer/sequence.ts';
import { discardKeys, isTufRole, KEY_ROLES, openKeyring, shapeOf, type Keyring } from '../keyring.ts';
import {
  changeCatalog,
  type CatalogChange,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from '../publication/change-catalog.ts';
import { reSign } from '../publication/re-sign.ts';
import type { Draft } from '../releases/draft.ts';
import { withReplacedSignatures } from '../releases/re-signed.ts';
import { readSigstore } from '../sigstore/settings.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { needsRenewal, requirePublished, rootDocument, signDocument } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { checkDemands, newestEvidence } from './evidence.ts';
import { signingRootKeys, TOP_LEVEL_ROLES } from './needed-keys.ts';
import type { RecoveryPlan } from './recovery-plan.ts';
import { replaceKeys } from './replace-keys.ts';
import { skipReleases, skipVersions } from './skip-numbers.ts';

/** Replaces the lost keys and, if the tree was lost, signs every role again under higher numbers. */
export function signRecovery(
  workspace: Workspace,
  passphrase: Secret | null,
  plan: RecoveryPlan,
  options: ChangeOptions,
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (_state, context) => {
    requirePublished(context.heads);
    const draft = plan.skip === null ? context.draft : skipReleases(context.draft, plan.seen, plan.skip);
    if (context.dryRun) return { state: draft.state, artifacts: draft.artifacts };
    const records = replaceKeys(workspace, plan.records, plan.lost, { passphrase, token: plan.token });
    try {
      const keyring = openKeyring(workspace, passphrase, records);
      return await recoveryChange(workspace, passphrase, plan, context, { draft, keyring });
    } catch (thrown) {
      discardKeys(workspace, records.slice(plan.records.length));
      throw thrown;
    }
  });
}

async function recoveryChange(
  workspace: Workspace,
  passphrase: Secret | null,
  plan: RecoveryPlan,
  context: ChangeContext,
  { draft, keyring }: { readonly draft: Draft; readonly keyring: Keyring },
): Promise<CatalogChange> {
  const { seen, skip } = plan;
  const { now } = context;
  const heads = skip === null ? context.heads : skipVersions(context.heads, seen, skip);
  // Each installer took a version of the targets role, so no host has seen a sequence number above that version.
  const skipped =
    skip === null ? draft : { ...draft, state: withSequence(draft.state, heads.targets?.version ?? skip) };
  const current = await withSeenEvidence(workspace, skipped, keyring, plan);
  const reSigned = await reSign(workspace, current.state, keyring);
  const change = { state: reSigned.state, artifacts: [...current.artifacts, ...reSigned.artifacts], keyring };
  const evidenced = await withEvidence(workspace, passphrase, change, context);
  const { state, artifacts } = withReplacedSignatures({ ...current, ...evidenced }, context.draft.state);
  const roles = skip === null ? plan.lost.map(({ role }) => role) : KEY_ROLES;
  const files = await deriveFiles({
    workspace,
    keyring: evidenced.keyring,
    heads,
    state: withRecallsAsListed(state, seen[0]?.catalog.revocations.yanked ?? []),
    artifacts,
    now,
    resign: new Map(roles.filter(isTufRole).map((role) => [role, []])),
  });
  return {
    state,
    artifacts: [],
    keyring: evidenced.keyring,
    signed: [...files, ...(await newRoot(workspace, plan, keyring, context))],
  };
}

/**
 * Puts the newest known evidence policy into the draft. Hosts refuse a lower policy version, so after the loss of a
 * tree this version skips numbers too.
 */
async function withSeenEvidence(
  workspace: Workspace,
  draft: Draft,
  keyring: Keyring,
  plan: RecoveryPlan,
): Promise<Draft> {
  const own = draft.state.evidence;
  let signed = newestEvidence([own?.signed, ...plan.seen.map(({ evidence }) => evidence)]);
  const policy = evidencePolicy(keyring.records, readSigstore(workspace.directory)?.settings ?? null);
  if (!plan.allowWeakerEvidence) checkDemands(signed, policy);
  if (signed === undefined) return draft;
  if (plan.skip !== null && keyring.missingOf('root-ml-dsa').length === 0) {
    signed = await resignPolicy(signed, policyIn(signed).version + plan.skip + 1, keyring);
  } else if (plan.skip !== null) {
    const detail =
      'root-ml-dsa is not mounted, so evidence.json keeps its version; hosts that saw a later one will refuse it';
    workspace.onProgress({ step: 'note', detail });
  }
  return { ...draft, state: { ...draft.state, evidence: { signed, trustedRoot: own?.trustedRoot ?? null } } };
}

/** Signs a root if one of its keys is replaced, or if it is due and its keys are there. */
async function newRoot(
  workspace: Workspace,
  { lost }: RecoveryPlan,
  keyring: Keyring,
  { heads, now }: ChangeContext,
): Promise<readonly TreeFile[]> {
  const root = heads.root?.document.signed;
  if (root === undefined) return [];
  const { keys, threshold } = shapeOf('root');
  const canRenew = keys - keyring.missingOf('root').length >= threshold || root.isExpired(new Date(now));
  if (!lost.some(({ role }) => TOP_LEVEL_ROLES.includes(role)) && !(needsRenewal(root, 'root', now) && canRenew))
    return [];
  const version = root.version + 1;
  const active = keyring.records.filter(({ role, state }) => role === 'root' && state === 'active');
  const signers = signingRootKeys(workspace, active).map(({ id }) => keyring.signer(id));
  const bytes = await signDocument(rootDocument(version, keyring.records, now), signers);
  return [{ path: `tuf/metadata/${version}.root.json`, bytes }];
}
