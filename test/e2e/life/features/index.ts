import type { Feature, Life } from '../life.ts';
import { audit } from './audit.ts';
import { certificates } from './certificates.ts';
import { federation } from './federation.ts';
import { governance } from './governance.ts';
import { keys } from './keys.ts';
import { leases } from './leases.ts';
import { locks } from './locks.ts';
import { personalData } from './personal-data.ts';
import { tenants } from './tenants.ts';
import { watches } from './watches.ts';

export const FEATURES: readonly ((life: Life) => Feature)[] = [
  keys,
  tenants,
  leases,
  locks,
  watches,
  personalData,
  audit,
  governance,
  certificates,
  federation,
];
