/** @file The attacks whose timestamp authority is `openssl`. */
import { describeAttacks } from './describe-attacks.ts';
import { EVIDENCE_ROWS } from './evidence-rows.ts';
import { SIGSTORE_ROWS } from './sigstore-rows.ts';

describeAttacks([...SIGSTORE_ROWS, ...EVIDENCE_ROWS]);
