import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runCli } from './run-cli.ts';
import { deprecate, publishedVendor, workingCopy } from './published-vendor.ts';

describe('the settings of a bucket', () => {
  it.each([
    [['--to', 'tree'], 'must be s3://'],
    [['--to', 's3://registry'], 'has no endpoint'],
    [['--to', 's3://registry', '--endpoint', 'http://127.0.0.1:1'], 'AWS_ACCESS_KEY_ID'],
  ])('are not recorded if they are incomplete: %j', async (args, message) => {
    const vendor = await publishedVendor({});
    const { code, stderr } = await runCli(vendor, ['tree', 'move', ...args]);
    expect([code, stderr]).toEqual([78, expect.stringContaining(message)]);
    expect(existsSync(join(vendor.workspace.directory, 'bucket.json'))).toBe(false);
  });

  it.each(['', 'null', '{"location":"s3://registry"}'])('stop a publication if bucket.json is %j', async (text) => {
    const vendor = await publishedVendor({});
    writeFileSync(join(vendor.workspace.directory, 'bucket.json'), text);
    const before = workingCopy(vendor);
    await expect(deprecate(vendor, 'old')).rejects.toMatchObject({ code: 'HS-1820' });
    expect(workingCopy(vendor)).toEqual(before);
  });
});
