// Four laboratories measure the same state, one with a faulty detector. They agree on a point within the range of the
// correct measurements.
import { runExample } from '../cluster.ts';

/** Polar angle and phase of a qubit, in radians. */
const READINGS = new Map([
  ['delft', [0.78, 1.58]],
  ['kyoto', [0.8, 1.6]],
  ['oslo', [0.82, 1.62]],
  ['quito', [3.1, -3.1]],
]);

/** A reading belongs to the member that receives it. */
const OWN_NODE_ONLY = { failsOver: false };

await runExample(async (labs) => {
  await Promise.all([...labs].map(([name, { agreement }]) => agreement.submit(READINGS.get(name)!)));

  // Three readings are enough for a result. Wait until every laboratory has finished the same agreement.
  const results = () => Promise.all([...labs.values()].map(({ agreement }) => agreement.result()));
  let found = await results();
  while (!found.every(({ status, round }) => status === 'agreed' && round === found[0]!.round)) found = await results();

  const points = found.map(({ value }) => value as [number, number]);
  const apart = Math.max(...points.flatMap((a) => points.map((b) => Math.hypot(a[0] - b[0], a[1] - b[1]))));
  for (const [i, name] of [...labs.keys()].entries()) {
    const [angle, phase] = points[i]!;
    console.log(
      `${name}: measured ${READINGS.get(name)?.join(', ')}; agreed on ${angle.toFixed(1)}, ${phase.toFixed(1)}`,
    );
  }
  console.log(`results are at most 0.001 apart: ${apart <= 0.001}`);
}, OWN_NODE_ONLY);
