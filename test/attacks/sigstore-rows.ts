import {
  IDENTITY,
  ISSUER,
  startSigstoreServices,
} from '../../packages/delivery/publisher/test/sigstore/sigstore-services.ts';
import {
  EDITS,
  MODES,
  SIGNERS,
  witnessedSamples,
  type WitnessedSamples,
} from '../../packages/delivery/publisher/test/sigstore/witnessed-samples.ts';
import { asRun, type AttackCase, type AttackRow } from './fixture.ts';

async function fromNewServices(): Promise<WitnessedSamples> {
  const services = await startSigstoreServices();
  try {
    return await witnessedSamples(services);
  } finally {
    await services.close();
  }
}

let genuine: Promise<WitnessedSamples> | undefined;

function attack(label: string, expected: string, verify: (samples: WitnessedSamples) => unknown): AttackCase {
  return { label, expected, command: () => asRun(async () => verify(await (genuine ??= fromNewServices()))) };
}

/** Attacks on timestamps, log entries and keyless certificates. */
export const SIGSTORE_ROWS: readonly AttackRow[] = [
  {
    id: 'S01',
    name: 'a timestamp or log entry is stripped or swapped',
    cases: MODES.flatMap((mode) =>
      EDITS.map(([name, expected, edit]) =>
        attack(`${mode}: ${name}`, expected, ({ verify, edited }) => verify(mode, edited(mode, edit))),
      ),
    ),
  },
  {
    id: 'S02',
    name: 'the bundle chooses another signing mode',
    cases: [
      attack('a key', 'HS-1213', ({ verify, bundles }) => verify('keyless', bundles['public-key'])),
      attack('a certificate', 'HS-1213', ({ verify, bundles }) => verify('public-key', bundles.keyless)),
    ],
  },
  {
    id: 'S03',
    name: 'a genuine certificate of a similar signer',
    cases: [{ identity: IDENTITY.slice(0, -1) }, { issuer: `${ISSUER}.org` }].map((policy) =>
      attack(JSON.stringify(policy), 'HS-1214', ({ verify, bundles }) =>
        verify('keyless', bundles.keyless, { signer: { ...SIGNERS.keyless, ...policy } }),
      ),
    ),
  },
  {
    id: 'S04',
    name: 'evidence from services outside the trusted root',
    cases: MODES.map((mode) =>
      attack(mode, 'HS-1215', async ({ verify }) => verify(mode, (await fromNewServices()).bundles[mode])),
    ),
  },
];
