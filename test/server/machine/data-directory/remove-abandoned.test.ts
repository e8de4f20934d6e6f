import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { removeAbandoned } from '../../../../src/server/machine/data-directory/remove-abandoned.ts';
import { lockDirectory } from '../../../../src/store/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

it('the data of killed servers is removed, and that of no other', async () => {
  const temporary = temporaryFolder();
  const made = (name: string, isHeld = true) => {
    const lock = join(temporary, name, 'data', 'lock');
    mkdirSync(lock, { recursive: true });
    if (isHeld) writeFileSync(join(lock, 'holder.json'), '{}');
    return lock;
  };
  made('dev-killed');
  made('dev-starting', false);
  made('somebody-else');
  await using _running = await lockDirectory(made('dev-running'));
  await removeAbandoned(temporary, 'dev-');
  expect(readdirSync(temporary).sort()).toEqual(['dev-running', 'dev-starting', 'somebody-else']);
});
