import { hasSystemCode } from '@hypersync/base/system-error';
import type { MechanismPlugin } from '@hypersync/interface';
import type { ComplianceOptions } from '@hypersync/testkit/consensus';

/** Imports a mechanism dynamically, because this package must not depend on one. Returns null if it does not exist. */
export async function pluginOf(id: string): Promise<MechanismPlugin | null> {
  try {
    return ((await import(`@hypersync/mechanism-${id}`)) as { default: MechanismPlugin }).default;
  } catch (error) {
    if (hasSystemCode(error, 'ERR_MODULE_NOT_FOUND')) return null;
    throw error;
  }
}

/** Loads the simulation options of a mechanism's conformance suite. */
export async function simulationOf(id: string): Promise<ComplianceOptions> {
  const path = new URL(`../../mechanisms/${id}/test/simulation.ts`, import.meta.url);
  return ((await import(path.href)) as { simulation: ComplianceOptions }).simulation;
}
