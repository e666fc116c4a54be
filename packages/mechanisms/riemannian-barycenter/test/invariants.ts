import { toHex } from '@hypersync/base';
import { ofAgreements, type Invariant } from '@hypersync/testkit/consensus';
import { SetAgreement } from '../src/set-agreement.ts';
import { leastSum, sumTo } from './centre-oracle.ts';
import { referenceOf } from './spaces.ts';

/** Errors of the oracle's own distances, which are those of arc functions near their ends. */
const TOLERANCE = 1e-7;

const MOST_FOUND = 10_000;

const watching = ofAgreements((protocol) => protocol instanceof SetAgreement);

/** Agreement on a core set: at least n - f readings count. */
export function enoughCount(): Invariant {
  return watching(
    'n - f readings count',
    () => null,
    (_memory, { members }, { id, status }) => {
      if (members.includes(null)) return null;
      const counted = members.filter((member) => member === true).length;
      const wanted = members.length - Number(status?.detail['tolerates']);
      return counted >= wanted ? null : `${id} counts ${counted} readings of at least ${wanted}`;
    },
  );
}

/** Binary consensus validity: a correct member estimated each decision, so Byzantine members alone exclude nothing. */
export function answersAreEstimated(): Invariant {
  return watching(
    "answers are somebody correct's",
    () => new Map<number, Set<boolean>>(),
    (estimates, { members, estimated }, { id }) => {
      for (const [member, bits] of estimated.entries()) {
        const known = estimates.get(member) ?? new Set<boolean>();
        estimates.set(member, known);
        for (const bit of bits) known.add(bit === 1);
        const answer = members[member] ?? null;
        if (answer !== null && !known.has(answer))
          return `${id} answers ${answer} about member ${member}, which nobody correct has estimated`;
      }
      return null;
    },
  );
}

/** Binary consensus agreement: correct members decide the same bit in each instance. */
export function answersAgree(): Invariant {
  return watching(
    'answers agree',
    () => new Map<number, boolean>(),
    (answers, { members }, { id }) => {
      for (const [member, answer] of members.entries()) {
        if (answer === null) continue;
        const known = answers.get(member) ?? answer;
        if (known !== answer) return `${id} answers ${answer} about member ${member}, others ${known}`;
        answers.set(member, known);
      }
      return null;
    },
  );
}

/** Reliable broadcast: what honest members have of a member is one and the same reading. */
export function broadcastAgrees(): Invariant {
  return watching(
    'broadcasts agree',
    () => ({ values: new Map<number, string>(), same: new WeakSet<readonly number[]>() }),
    ({ values, same }, { readings }, { id }) => {
      for (const [member, reading] of readings.entries()) {
        if (reading === null || same.has(reading)) continue;
        const known = values.get(member) ?? reading.join();
        if (known !== reading.join()) return `${id} has [${reading.join(', ')}] of member ${member}, others [${known}]`;
        values.set(member, known);
        same.add(reading);
      }
      return null;
    },
  );
}

/** No point has a smaller sum than the output, but for rounding: an oracle of its own searches for one. */
export function outputIsTheCentre(): Invariant {
  // The search is long, and the same for the same readings in whatever run.
  const found = new Set<string>();
  return watching(
    'the output is the centre',
    () => found,
    (known, { members, readings, output, config }, { id }) => {
      if (output === null || members.includes(null)) return null;
      const points = readings.filter((_, i) => members[i] === true) as (readonly number[])[];
      const { ball, centre, manifoldId } = config;
      const name = [manifoldId, centre.kind, ball.radius, toHex(output), ...points].join();
      if (known.has(name)) return null;
      const dimension = manifoldId === 'spd' ? Math.sqrt(ball.manifold.coordinates) : ball.manifold.dimension;
      const reference = referenceOf(manifoldId, dimension);
      const view = new DataView(output.buffer, output.byteOffset, output.length);
      const put = Array.from({ length: output.length / 8 }, (_, i) => view.getFloat64(8 * i));
      const cost = sumTo(reference, points, put, centre);
      const least = leastSum(reference, points, centre, ball.radius);
      const rounding = points.length * output.length * ball.spacing;
      if (cost > least + TOLERANCE + rounding)
        return `${id}: the sum is ${cost} at [${put.join(', ')}], ${least} elsewhere`;
      if (known.size >= MOST_FOUND) known.clear();
      known.add(name);
      return null;
    },
  );
}
