/**
 * @file Brings the members' volume claims to the chart's sizes. Kubernetes forbids changing a StatefulSet's claim
 * templates, so the claims are changed one by one.
 */
import { HttpError } from './https.ts';
import { call, patch, type Metadata } from './kubernetes.ts';
import { selectorOf, type Obstacle, type Volume } from './record.ts';

/** The fields of a PersistentVolumeClaim that the rollout reads. */
export interface Claim {
  readonly metadata: Pick<Metadata, 'name' | 'uid' | 'deletionTimestamp'>;
  readonly spec: {
    readonly storageClassName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
  readonly status: {
    readonly phase: string;
    readonly capacity?: { readonly storage: string };
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  };
}

type Request = (claim: string, storage: string) => Promise<unknown>;

const requestSize: Request = (claim, storage) =>
  patch('persistentvolumeclaims', claim, { spec: { resources: { requests: { storage } } } });

export async function listClaims(name: string): Promise<readonly Claim[]> {
  return (await call<{ readonly items: readonly Claim[] }>('GET', 'persistentvolumeclaims', selectorOf(name))).items;
}

/**
 * Asks for the wanted size of every smaller claim of these pods, and returns why a volume is not yet as wanted. A
 * larger claim is accepted, because an operator or a tool may have expanded it.
 */
export async function expandVolumes(
  claims: readonly Claim[],
  pods: readonly string[],
  volumes: Readonly<Record<string, Volume>>,
  request: Request = requestSize,
): Promise<Obstacle | null> {
  const obstacles: Obstacle[] = [];
  for (const [volume, wanted] of Object.entries(volumes)) {
    const isInUse = ({ metadata: { name, deletionTimestamp }, status }: Claim): boolean =>
      pods.some((pod) => name === `${volume}-${pod}`) && status.phase === 'Bound' && deletionTimestamp === undefined;
    for (const claim of claims.filter(isInUse)) {
      const obstacle = await expand(claim, wanted, request);
      if (obstacle !== null) obstacles.push(obstacle);
    }
  }
  return obstacles.find(({ kind }) => kind !== 'waiting') ?? obstacles[0] ?? null;
}

async function expand(claim: Claim, { size, className }: Volume, request: Request): Promise<Obstacle | null> {
  const { metadata, spec, status } = claim;
  const { name } = metadata;
  const blocked = (why: string): Obstacle => ({
    kind: 'blocked',
    message: `The claim ${name} ${why} Go back to the previous value, or replace the volumes one at a time.`,
  });
  if (className !== '' && spec.storageClassName !== className)
    return blocked(`has the class "${spec.storageClassName ?? ''}", which cannot be changed to "${className}".`);
  if (bytesOf(spec.resources.requests.storage) < bytesOf(size)) {
    try {
      await request(name, size);
    } catch (thrown) {
      if (!(thrown instanceof HttpError && [403, 422].includes(thrown.status))) throw thrown;
      return blocked(`cannot grow to ${size}: ${thrown.message}.`);
    }
  }
  if (bytesOf(status.capacity?.storage ?? '0') >= bytesOf(size)) return null;
  const error = status.conditions?.find(({ type }) => type.endsWith('ResizeError'));
  const { message = '' } = error ?? status.conditions?.at(-1) ?? {};
  const kind = error === undefined ? 'waiting' : 'failing';
  return { kind, message: `Waiting for Kubernetes to expand ${name} to ${size}. ${message}`.trim() };
}

/** Reads a Kubernetes quantity, such as `8Gi`, `10G` or `12e9`. */
function bytesOf(quantity: string): number {
  const [, number, unit, binary] = /^(.+?)(?:([mkKMGTPE])(i)?)?$/.exec(quantity)!;
  const power = unit === 'm' ? -1 : ' KMGTPE'.indexOf(unit?.toUpperCase() ?? ' ');
  return Number(number) * (binary === undefined ? 1000 : 1024) ** power;
}
