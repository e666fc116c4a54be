import { INTERFACE_VERSION, OP_KINDS, type Descriptor } from '@hypersync/interface';

/** Validates a descriptor. Returns one message per problem. */
export function descriptorProblems(descriptor: Descriptor): string[] {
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
    sameMajor(descriptor.interfaceVersion),
    `interfaceVersion ${descriptor.interfaceVersion} is not compatible with ${INTERFACE_VERSION}.`,
  );
  const kinds: readonly string[] = OP_KINDS[guarantee];
  need(operations.length > 0, 'The descriptor lists no operations.');
  need(
    operations.every((kind) => kinds.includes(kind)),
    `The operations ${operations.join(', ')} do not all belong to the guarantee "${guarantee}".`,
  );
  need(new Set(operations).size === operations.length, 'An operation is listed twice.');
  need(new Set(reads).size === reads.length, 'A read level is listed twice.');
  const strong = reads.includes('linearizable') || reads.includes('lease');
  need(
    !strong || guarantee === 'total-order' || guarantee === 'register',
    `The guarantee "${guarantee}" cannot offer linearizable reads.`,
  );
  need(!reads.includes('lease') || capabilities.leases, 'Lease reads require capabilities.leases.');
  for (const bound of [faults.safety, faults.liveness])
    need(
      Number.isSafeInteger(bound.numerator) &&
        Number.isSafeInteger(bound.denominator) &&
        bound.numerator >= 0 &&
        bound.denominator >= Math.max(1, bound.numerator),
      `The fault bound ${bound.numerator}/${bound.denominator} is not a fraction of integers in [0, 1].`,
    );
  need(
    Number.isSafeInteger(faults.minNodes) && faults.minNodes >= 1,
    `minNodes must be a positive integer, but is ${faults.minNodes}.`,
  );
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
    descriptor.validity === undefined || (guarantee === 'approximate' && descriptor.validity.length > 0),
    'validity is allowed only for approximate agreement, and must not be empty.',
  );
  return problems;
}

function sameMajor(version: string): boolean {
  const [major, minor] = version.split('.').map(Number);
  const [hostMajor, hostMinor] = INTERFACE_VERSION.split('.').map(Number);
  return major === hostMajor && (minor ?? Number.NaN) <= hostMinor!;
}
