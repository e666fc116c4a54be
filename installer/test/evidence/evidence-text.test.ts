import { expect, test } from 'vitest';
import { evidenceLines } from '../../src/diagnosis/evidence-text.ts';

const raft = {
  name: 'raft',
  version: '1.0.0',
  evidence: { keys: ['plugins-1'], mode: 'public-key', provenance: null },
} as const;
const plain = {
  algorithm: 'ecdsa-p256-sha256',
  hsm: false,
  mlDsaKey: null,
  timestamps: [],
  logEntries: [],
  identity: null,
};

test('evidence that was not verified is not shown', () => {
  expect(evidenceLines(raft)).toEqual(['  raft 1.0.0: key plugins-1']);
  expect(evidenceLines({ ...raft, additionalEvidence: plain }).slice(1)).toEqual([
    '    signature  ecdsa-p256-sha256, key plugins-1',
  ]);
});

test('each piece of evidence has a line', () => {
  const additionalEvidence = {
    ...plain,
    hsm: true,
    mlDsaKey: 'plugins-ml-dsa-1',
    timestamps: [{ time: '2030-01-01T00:00:00.000Z', authority: '7df2' }],
    logEntries: [{ log: 'https://log.example', logId: 'ab', index: '7', time: null }],
    identity: { issuer: 'https://ci.example', identity: 'release.yml' },
  };
  expect(evidenceLines({ ...raft, additionalEvidence }).slice(1)).toEqual([
    '    signature  ecdsa-p256-sha256, key plugins-1, in an HSM as stated by the vendor',
    '    signature  ml-dsa-87, key plugins-ml-dsa-1',
    '    timestamp  2030-01-01T00:00:00.000Z, certificate 7df2',
    '    log entry  7 in https://log.example',
    '    identity   release.yml, issued by https://ci.example',
  ]);
});
