import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { tierName } from '@hypersync/manifest';
import { loadGeneration, type Store, type VerifiedGeneration } from '@hypersync/store';
import { anchorOf, notePending, type Context } from '../context.ts';
import { evidenceLines } from '../diagnosis/evidence-text.ts';
import { refuseQuarantined } from '../planning/quarantine.ts';
import { newestRevocations } from '../sources/revocations.ts';
import { runSelfTest } from '../activation/self-test.ts';

/**
 * `hyper-install verify`: checks every file and signature of a generation, and prints each package's evidence. It is
 * read-only and needs neither a license nor a network.
 */
export async function verify(context: Context, generation: number | null): Promise<number> {
  notePending(context);
  const verified = await verifyGeneration(context, generation);
  const { lock, manifest } = verified;
  const plugins = [...verified.plugins].map(([id, { entry, evidence, additionalEvidence, files }]) => ({
    id,
    name: entry.name,
    version: entry.version,
    sha512: entry.tarball.sha512,
    files: files.size,
    interfaceVersion: entry.interfaceVersion,
    evidence,
    ...(additionalEvidence && { additionalEvidence }),
  }));
  const runtime = {
    name: lock.runtime.name,
    version: lock.runtime.version,
    sha512: lock.runtime.sha512,
    evidence: lock.runtime.evidence,
    ...(verified.runtimeAdditionalEvidence && { additionalEvidence: verified.runtimeAdditionalEvidence }),
  };
  const result = {
    schemaVersion: 1,
    kind: 'verify',
    ok: true,
    generation: verified.id,
    tier: lock.tier,
    manifest: { ...lock.manifest, issued: manifest.issued },
    license: lock.license,
    runtime,
    plugins,
  } as const;
  const head = `Generation ${verified.id} matches the signed ${tierName(lock.tier)} release ${lock.manifest.release} (role ${lock.manifest.role}, version ${lock.manifest.roleVersion}). Every file was hashed.`;
  const lines = [head, ...[...plugins, runtime].flatMap(evidenceLines)];
  if (verified.runtimeAdditionalEvidence === undefined)
    lines.push('This generation has no evidence policy, so only the main signatures were checked.');
  context.report.result(result, lines.join('\n'));
  return 0;
}

/** `hyper-install validate`: verifies the current generation, then runs the runtime's self-test. */
export async function validate(context: Context): Promise<number> {
  notePending(context);
  const verified = await verifyGeneration(context, null);
  const selfTest = await runSelfTest(context, verified.manifest.runtime.entry);
  const { lock, id } = verified;
  context.report.result(
    {
      schemaVersion: 1,
      kind: 'validate',
      ok: true,
      changed: false,
      generation: id,
      tier: lock.tier,
      release: lock.manifest.release,
      selfTest,
    },
    `Generation ${id} is ${context.report.style.green('valid')}: ${verified.plugins.size} plugins verified, and the self-test passed in ${selfTest.milliseconds} ms.`,
  );
  return 0;
}

/**
 * Loads and verifies a generation, by default the current one.
 * @throws If it does not match its signatures, or contains a version that the newest known revocations quarantine.
 */
export async function verifyGeneration(context: Context, generation: number | null): Promise<VerifiedGeneration> {
  const { environment, settings, store } = context;
  const anchor = anchorOf(context);
  const id = generation ?? store.state().current;
  const release = lockGeneration(store, id);
  try {
    const chosen = generation === null ? {} : { generation };
    const verified = await loadGeneration({ root: settings.root, anchor, fs: environment.fs, ...chosen });
    const newest = await newestRevocations(context);
    for (const { entry } of verified.plugins.values()) refuseQuarantined(entry, newest ?? verified.revocations);
    refuseQuarantined(verified.manifest.runtime, newest ?? verified.revocations);
    return verified;
  } finally {
    release();
  }
}

/** Takes a shared lock on the generation, so that a concurrent `gc` cannot remove it. Returns the release function. */
function lockGeneration(store: Store, id: number | null): () => void {
  if (id === null || !store.state().generations.some((one) => one.id === id)) return () => {};
  try {
    return store.use(id);
  } catch (thrown) {
    // A read-only user may be unable to take the lock. Files that `gc` then removes are reported as missing.
    if (isHyperSyncError(thrown)) throw thrown;
    return () => {};
  }
}

/**
 * Parses a generation number from the command line.
 * @throws HS-1002 if the text is not such a number.
 */
export function generationNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new HyperSyncError(codes.invalidUsage, `${JSON.stringify(text.slice(0, 40))} is not a generation number.`);
}
