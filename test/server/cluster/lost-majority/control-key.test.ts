import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SystemRandom } from '../../../../src/lib/index.ts';
import {
  ControlKey,
  readControlKey,
} from '../../../../src/server/cluster/lost-majority/control-key.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

test('only readers of the data directory have the control key, and each start creates a new one', async () => {
  const folder = temporaryFolder();
  const random = new SystemRandom();
  const former = await ControlKey.make(folder, random);
  const text = await readControlKey(folder);
  former.require(`${text}\n`);
  expect(statSync(join(folder, 'control.key')).mode & 0o777).toBe(0o600);
  for (const wrong of ['', text.slice(1), `${text}0`]) {
    expect(() => former.require(wrong)).toThrow(/control key/);
  }
  const present = await ControlKey.make(folder, random);
  expect(() => present.require(text)).toThrow(/control key/);
});
