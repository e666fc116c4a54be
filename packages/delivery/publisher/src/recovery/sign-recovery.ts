/** @file The one change to the tree that completes a recovery. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { evidencePolicy } from '../additional-evidence/policy.ts';
import { policyIn, resignPolicy } from '../additional-evidence/sign-policy.ts';
import { withEvidence } from '../additional-evidence/update.ts';
import { deriveFiles, withRecallsAsListed } from '../ceremony/derive.ts';
import { isTufRole, KEY_ROLES, openKeyring, type KeyRecord, type KeyRole, type Keyring } from '../keyring.ts';
import {
  changeCatalog,
  type CatalogChange,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from '../publication/change-catalog.ts';
import { requirePublished } from '../publication/publish.ts';
import { reSign } from '../publication/re-sign.ts';
import type { Draft } from '../releases/draft.ts';
import { withReplacedSignatures } from '../releases/re-signed.ts';
import { readSigstore } from '../sigstore/settings.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { needsRenewal, rootDocument, signDocument } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { checkDemands, newestEvidence } from './evidence.ts';
import { replaceKeys } from './replace-keys.ts';
import type { SeenMetadata } from './seen-metadata.ts';
import { skipReleases, skipVersions } from './skip-numbers.ts';

export interface RecoveryPlan {
  readonly seen: readonly SeenMetadata[];
  /** The key list with the published keys, and those of them that need a successor. */
  readonly records: readonly KeyRecord[];
  readonly lost: readonly KeyRecord[];
  /** How many numbers to leave unused, or 0 if the workspace has the newest tree. */
  readonly skip: number;
  readonly token: string | undefined;
  readonly allowWeakerEvidence: boolean;
}

const TOP_LEVEL_ROLES: readonly KeyRole[] = ['root', 'targets', 'snapshot', 'timestamp'];

/** Replaces the lost keys and, if the tree was lost, signs every role again under higher numbers. */
export async function signRecovery(
  workspace: Workspace,
  passphrase: Secret | null,
  plan: RecoveryPlan,
  options: ChangeOptions,
): Promise<ChangeResult> {
  try {
    return await changeCatalog(workspace, passphrase, options, (_state, context) =>
      recoveryChange(workspace, passphrase, plan, context),
    );
  } catch (cause) {
    if (!isHyperSyncError(cause) || cause.code !== codes.keyFileUnreadable) throw cause;
    const hint =
      'Check the passphrase, mount the key, or run this command in a ceremony with hyper-publish keys ceremony start. ' +
      'If a root or targets key is lost, pass its ID to --revoke.';
    throw new HyperSyncError(cause.code, cause.message, { hint, cause });
  }
}

async function recoveryChange(
  workspace: Workspace,
  passphrase: Secret | null,
  plan: RecoveryPlan,
  context: ChangeContext,
): Promise<CatalogChange> {
  const { seen, skip } = plan;
  const { heads, now } = context;
  requirePublished(heads);
  const keyring = openKeyring(
    workspace,
    passphrase,
    replaceKeys(workspace, plan.records, plan.lost, { passphrase, token: plan.token }),
  );
  const skipped = skip === 0 ? context.draft : skipReleases(context.draft, seen, skip);
  const current = await withSeenEvidence(workspace, skipped, keyring, plan);
  const reSigned = await reSign(workspace, current.state, keyring);
  const change = { state: reSigned.state, artifacts: [...current.artifacts, ...reSigned.artifacts], keyring };
  const evidenced = await withEvidence(workspace, passphrase, change, context);
  const { state, artifacts } = withReplacedSignatures({ ...current, ...evidenced }, context.draft.state);
  const roles = skip === 0 ? plan.lost.map(({ role }) => role) : KEY_ROLES;
  const files = await deriveFiles({
    workspace,
    keyring: evidenced.keyring,
    heads: skip === 0 ? heads : skipVersions(heads, seen, skip),
    state: withRecallsAsListed(state, seen[0]?.catalog.revocations.yanked ?? []),
    artifacts,
    now,
    resign: new Map(roles.filter(isTufRole).map((role) => [role, []])),
  });
  return {
    state,
    artifacts: [],
    keyring: evidenced.keyring,
    signed: [...files, ...(await newRoot(plan, keyring, context))],
  };
}

/** Starts from the newest policy that is known. Hosts refuse a lower version, so a lost tree skips some here too. */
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
  if (plan.skip > 0 && keyring.missingOf('root-ml-dsa').length === 0) {
    signed = await resignPolicy(signed, policyIn(signed).version + plan.skip + 1, keyring);
  } else if (plan.skip > 0) {
    const detail =
      'root-ml-dsa is not mounted, so evidence.json keeps its version; hosts that saw a later one will refuse it';
    workspace.onProgress({ step: 'note', detail });
  }
  return { ...draft, state: { ...draft.state, evidence: { signed, trustedRoot: own?.trustedRoot ?? null } } };
}

/** Signs a root if one of its keys is replaced, or if it is due and its keys are there. */
async function newRoot(
  { lost }: RecoveryPlan,
  keyring: Keyring,
  { heads, now }: ChangeContext,
): Promise<readonly TreeFile[]> {
  const root = heads.root?.document.signed;
  if (root === undefined) return [];
  const canRenew = keyring.missingOf('root').length === 0 || root.isExpired(new Date(now));
  if (!lost.some(({ role }) => TOP_LEVEL_ROLES.includes(role)) && !(needsRenewal(root, 'root', now) && canRenew))
    return [];
  const version = root.version + 1;
  const bytes = await signDocument(rootDocument(version, keyring.records, now), keyring.signersOf('root'));
  return [{ path: `tuf/metadata/${version}.root.json`, bytes }];
}
