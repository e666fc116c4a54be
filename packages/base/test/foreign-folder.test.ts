import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { actAsOwnerOf } from '../src/foreign-folder.ts';

it.runIf(process.getuid?.() === 0)("a link that appears while root acts as a folder's owner gives no access", () => {
  const box = mkdtempSync('/tmp/hypersync-owner-');
  onTestFinished(() => rmSync(box, { recursive: true }));
  mkdirSync(`${box}/data`);
  chownSync(`${box}/data`, 4711, 4711);
  writeFileSync(`${box}/secret`, 'secret', { mode: 0o640 });
  expect(actAsOwnerOf(`${box}/data`)).toBeNull();

  chmodSync(box, 0o755);
  {
    using _ = actAsOwnerOf(`${box}/data`);
    symlinkSync(`${box}/secret`, `${box}/data/link`);
    expect(() => readFileSync(`${box}/data/link`)).toThrow('EACCES');
  }
  expect([process.geteuid!(), process.getegid!()]).toEqual([0, process.getgid!()]);
});
