/** @file The program of the Job through which Helm and Argo CD wait for a rollout: `node wait.mjs STATEFULSET`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpError, messageOf } from '../https.ts';
import { find, type DataObject, type StatefulSet } from '../kubernetes.ts';
import { versionOf, type Status } from '../record.ts';

const BLOCKED_MS = 60_000;
const name = process.argv[2]!;

/** Reads the rollout's status. The exit code is undefined while the rollout continues. */
async function readStatus(): Promise<{ readonly message: string; readonly exitCode?: number }> {
  const set = await find<StatefulSet>('statefulsets', name);
  const status = (await find<DataObject>('configmaps', `${name}-cluster`))?.data as Status | undefined;
  if (set === null || status?.observed !== versionOf(set))
    return { message: `Waiting for deployment/${name}-rollout.` };
  const { state, message, since } = status;
  if (state === 'done') return { message, exitCode: 0 };
  // The Job fails only under Helm, which deletes a failed Job with the next change. `kubectl apply` would leave it
  // there.
  const isFromHelm = set.metadata.annotations?.['meta.helm.sh/release-name'] !== undefined;
  const hasFailed = isFromHelm && state === 'blocked' && Date.now() - Date.parse(since) > BLOCKED_MS;
  return hasFailed ? { message, exitCode: 1 } : { message };
}

process.once('SIGTERM', () => process.exit(143));

for (let last = ''; ; await sleep(1000)) {
  const { message, exitCode } = await readStatus().catch((thrown: unknown) => ({
    message: `Retrying: ${messageOf(thrown)}`,
    // The account is gone, so the release has been uninstalled.
    exitCode: thrown instanceof HttpError && thrown.status === 401 ? 1 : undefined,
  }));
  if (message !== last) console.log(message);
  if (exitCode !== undefined) process.exit(exitCode);
  last = message;
}
