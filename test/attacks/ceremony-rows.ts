import { join } from 'node:path';
import {
  readCeremony,
  writeCeremony,
  type CeremonyFile,
} from '../../packages/delivery/publisher/src/ceremony/ceremony-file.ts';
import { finishCeremony } from '../../packages/delivery/publisher/src/ceremony/finish.ts';
import { dutiesOf, signCeremony } from '../../packages/delivery/publisher/src/ceremony/sign.ts';
import { renewOfflineRoles, startCeremony } from '../../packages/delivery/publisher/src/ceremony/start.ts';
import { openKeyring } from '../../packages/delivery/publisher/src/keyring.ts';
import { yank } from '../../packages/delivery/publisher/src/publication/yank.ts';
import { rotateKeys } from '../../packages/delivery/publisher/src/rotate-keys.ts';
import { vendorThat, type VendorBox } from '../../packages/delivery/publisher/test/test-vendor.ts';
import { asRun, type AttackCase, type AttackRow } from './fixture.ts';

interface Attack {
  /** Alters the file on its way to the holders. */
  readonly edit?: (file: CeremonyFile) => CeremonyFile;
  readonly holders?: readonly string[];
  /** Runs between the last signature and `finish`. */
  readonly meanwhile?: (vendor: VendorBox) => Promise<unknown>;
}

/** Runs a renewal ceremony for a vendor with two roots. */
async function renew({
  edit = (file) => file,
  holders = ['root-1', 'root-2', 'targets-1', 'targets-2'],
  meanwhile,
}: Attack) {
  const vendor = await vendorThat('published');
  const { workspace, passphrase } = vendor;
  try {
    await rotateKeys(workspace, passphrase, { role: 'timestamp' });
    const { file } = await startCeremony(workspace, (deferred) => renewOfflineRoles(deferred, passphrase));
    writeCeremony(join(vendor.box, 'ceremony.json'), edit(file));
    const received = readCeremony(join(vendor.box, 'ceremony.json'));
    const signers = holders.map((id) => openKeyring(workspace, passphrase).signer(id));
    const signed = await signCeremony(received, dutiesOf(received, signers));
    await meanwhile?.(vendor);
    await finishCeremony(workspace, passphrase, signed.file);
  } finally {
    vendor.remove();
  }
}

const attack = (label: string, expected: string, saying: RegExp, how: Attack): AttackCase => ({
  label,
  expected,
  saying,
  command: () => asRun(() => renew(how)),
});
const weakened = (text = ''): string => text.replaceAll('"threshold":2', '"threshold":1');

/** Attacks on the file that is passed between offline key holders. */
export const CEREMONY_ROWS: readonly AttackRow[] = [
  {
    id: 'K01',
    name: 'the file misrepresents what is published, to hide a change from the holders',
    cases: [
      attack('a forged root', 'HS-1741', /root was signed by 0/, {
        edit: (file) => ({ ...file, roots: file.roots.with(1, weakened(file.roots[1])) }),
      }),
      attack('an older root', 'HS-1741', /version must be 2/, {
        edit: (file) => ({ ...file, roots: file.roots.slice(0, 1) }),
      }),
      attack('forged targets', 'HS-1741', /targets was signed by 0/, {
        // The bare year can also occur in a random key ID or signature, which precede the expiry date.
        edit: (file) => ({ ...file, targets: file.targets!.replace('"2030-', '"2031-') }),
      }),
      attack('another policy', 'HS-1741', /policy.json does not match/, {
        edit: (file) => ({ ...file, contents: file.contents.map((text) => text.replace('signer-policy', 'other')) }),
      }),
    ],
  },
  {
    id: 'K02',
    name: 'too few holders sign',
    cases: [
      attack('one key signs twice', 'HS-1743', /1 of 2/, { holders: ['root-1', 'root-1', 'targets-1', 'targets-2'] }),
      attack('the holders sign lower thresholds', 'HS-1743', /0 of 2/, {
        edit: (file) => ({ ...file, proposed: { ...file.proposed, root: weakened(file.proposed.root) } }),
      }),
    ],
  },
  {
    id: 'K03',
    name: 'a signed ceremony is held back',
    cases: [
      attack('to undo a later yank', 'HS-1742', /targets metadata has been published since/, {
        meanwhile: ({ workspace, passphrase }) =>
          yank(workspace, passphrase, { package: 'gossip@1.0.0', level: 'warn', reason: 'slow', replacement: null }),
      }),
      attack('until it has expired', 'HS-1742', /has expired/, {
        meanwhile: async ({ clock }) => clock.set(Date.parse('2032-01-01')),
      }),
    ],
  },
];
