import { expect } from 'vitest';
import * as federation from '../../../packages/services/federation/src/index.ts';
import {
  startStandInEngine,
  type StandInContainer,
} from '../../../packages/services/federation/test/stand-in-engine.ts';
import { CONTAINER } from '../content.ts';
import { eventually } from './cluster.ts';
import { withLeader } from './services.ts';

/** The containers of a stand-in engine by ID, and the labels of its volumes by name. */
export interface EngineState {
  readonly containers: readonly (readonly [string, StandInContainer])[];
  readonly volumes: readonly (readonly [string, Readonly<Record<string, string>>])[];
}

/** Asserts that a leader of the working tree runs the fixtures' container with its settings. Returns its ID. */
export async function expectRecordedContainer(
  deployments: federation.DeploymentStore,
  { containers, volumes }: EngineState = { containers: [], volumes: [] },
): Promise<string | undefined> {
  const engine = await startStandInEngine();
  for (const [id, container] of containers) engine.containers.set(id, container);
  for (const [name, labels] of volumes) engine.volumes.set(name, labels);
  const expected = {
    state: 'running',
    config: { Env: [`TOKEN=${CONTAINER.env.TOKEN}`] },
    host: { RestartPolicy: { Name: CONTAINER.restart } },
  };
  try {
    await withLeader(federation, { nodeId: 'second', term: 2, engine, deployments }, () =>
      eventually(() => expect([...engine.containers.values()]).toMatchObject([expected])),
    );
    return engine.containers.keys().next().value;
  } finally {
    await engine.close();
  }
}
