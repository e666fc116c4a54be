import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { ComplianceOptions } from '@hypersync/testkit/consensus';

const MECHANISMS = fileURLToPath(new URL('../../packages/mechanisms', import.meta.url));

/** Returns a path under packages/mechanisms. */
export function mechanismPath(...rest: string[]): string {
  return join(MECHANISMS, ...rest);
}

/** Returns the ids of the mechanisms that have a test/simulation.ts, sorted. */
export function simulatedMechanisms(): string[] {
  return readdirSync(MECHANISMS)
    .filter((id) => existsSync(simulationPath(id)))
    .sort();
}

function simulationPath(mechanism: string): string {
  return mechanismPath(mechanism, 'test', 'simulation.ts');
}

/** Loads a mechanism's simulation options, which its compliance suite also uses. */
export async function simulationOfMechanism(mechanism: string): Promise<ComplianceOptions> {
  const path = simulationPath(mechanism);
  if (!existsSync(path))
    throw new Error(
      `Mechanism "${mechanism}" has no simulation. These mechanisms have one: ${simulatedMechanisms().join(', ')}.`,
    );
  const { simulation } = (await import(pathToFileURL(path).href)) as { readonly simulation: ComplianceOptions };
  return simulation;
}
