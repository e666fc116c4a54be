import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { descriptorProblem } from '@hypersync/manifest/descriptor';

/**
 * Returns the problems of a descriptor. A malformed descriptor gives only its first problem. A well-formed descriptor
 * gives every combination of properties that no mechanism can provide.
 */
export function descriptorProblems(descriptor: Descriptor): string[] {
  const malformed = descriptorProblem(descriptor);
  if (malformed !== null) return [malformed.message];
  const problems: string[] = [];
  const need = (ok: boolean, problem: string): void => {
    if (!ok) problems.push(problem);
  };
  const { guarantee, operations, reads, faults, capabilities, finality } = descriptor;
  need(
    /^[a-z][a-z0-9-]{1,63}$/.test(descriptor.id),
    `The id "${descriptor.id}" must be lower-case words joined by dashes.`,
  );
  need(
    /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/.test(descriptor.version),
    `The version "${descriptor.version}" is not a semantic version.`,
  );
  need(
    isCompatibleVersion(descriptor.interfaceVersion),
    `interfaceVersion ${descriptor.interfaceVersion} is not compatible with ${INTERFACE_VERSION}.`,
  );
  need(new Set(operations).size === operations.length, 'An operation is listed twice.');
  need(new Set(reads).size === reads.length, 'A read level is listed twice.');
  const strong = reads.includes('linearizable') || reads.includes('lease');
  need(
    !strong || guarantee === 'total-order' || guarantee === 'register',
    `The guarantee "${guarantee}" cannot offer linearizable reads.`,
  );
  need(!reads.includes('lease') || capabilities.leases, 'Lease reads require capabilities.leases.');
  need(
    faults.model !== 'byzantine' ||
      3 * faults.safety.numerator <= faults.safety.denominator ||
      guarantee !== 'total-order',
    'A Byzantine total order cannot have a safety bound above 1/3.',
  );
  need(capabilities.snapshot !== 'log' || guarantee === 'total-order', 'Log snapshots require a total order.');
  need(capabilities.stop !== 'stop-sign' || guarantee === 'total-order', 'Stop signs require a total order.');
  need(
    finality !== 'immediate' || guarantee === 'total-order' || guarantee === 'register',
    `The guarantee "${guarantee}" cannot have immediate finality.`,
  );
  need(
    descriptor.validity === undefined || guarantee === 'approximate',
    'validity is allowed only for approximate agreement.',
  );
  return problems;
}

function isCompatibleVersion(version: string): boolean {
  const [major, minor] = version.split('.').map(Number);
  const [hostMajor, hostMinor] = INTERFACE_VERSION.split('.').map(Number);
  return major === hostMajor && (minor ?? Number.NaN) <= hostMinor!;
}
