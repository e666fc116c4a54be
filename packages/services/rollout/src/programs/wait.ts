/** @file The program of the Job through which Helm and Argo CD wait for a rollout: `node wait.mjs STATEFULSET`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpError, messageOf } from '../https.ts';
import { find, type DataObject, type Metadata, type StatefulSet } from '../kubernetes.ts';
import { FAILING_MS, versionOf, type Status } from '../record.ts';

/** The exit code is undefined while the rollout continues. */
interface Outcome {
  readonly message: string;
  readonly exitCode?: number;
}

interface Deployment {
  readonly metadata: Metadata;
  readonly status: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly message: string;
      readonly lastTransitionTime: string;
    }[];
  };
}

/** The Job's `podFailurePolicy` starts no further pod after this exit code. */
const BLOCKED = 69;
const name = process.argv[2]!;

/** Returns why Kubernetes cannot run the rollout's own pod, which the rollout cannot report itself. */
async function problemOfRollout(): Promise<string | undefined> {
  const deployment = await find<Deployment>('deployments', `${name}-rollout`);
  if (deployment === null || deployment.status.observedGeneration !== deployment.metadata.generation) return undefined;
  return deployment.status.conditions?.find(({ type, status, lastTransitionTime }) =>
    type === 'ReplicaFailure'
      ? Date.now() - Date.parse(lastTransitionTime) > FAILING_MS
      : type === 'Progressing' && status === 'False',
  )?.message;
}

async function readStatus(): Promise<Outcome> {
  const set = await find<StatefulSet>('statefulsets', name);
  const stored = (await find<DataObject>('configmaps', `${name}-cluster`))?.data as Status | undefined;
  const status = set !== null && stored?.observed === versionOf(set) ? stored : undefined;
  if (status?.state === 'done') return { message: status.message, exitCode: 0 };
  if (status?.state === 'blocked') return { message: `error: ${status.message}`, exitCode: BLOCKED };
  const problem = await problemOfRollout();
  if (problem === undefined) return { message: status?.message ?? `Waiting for deployment/${name}-rollout.` };
  return {
    message: `error: The pod of deployment/${name}-rollout does not become ready: ${problem}`,
    exitCode: BLOCKED,
  };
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
