import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const source = fileURLToPath(new URL('../../../../src', import.meta.url));
const FOLDERS = ['api', 'barrier', 'client', 'plugins/engines/kv', 'raft', 'store', 'vault'];
/** These assignments happen once for each port. */
const RARE = join('api', 'port', 'client-port.ts');
const ASSIGNED_FUNCTION = /^ +[\w.#]+\.#?\w+ = (?:async )?(?:\(.*=>|function\b).*/m;

// V8 takes such a function for a method, and allocates it in the old generation. From there, it keeps its whole request
// alive until a full collection. Assign it to a constant first.
it('the code of requests assigns no function literal to a property', () => {
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(join(source, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => join(folder, name)),
  );
  const found = files.filter((file) =>
    ASSIGNED_FUNCTION.test(readFileSync(join(source, file), 'utf8')),
  );
  expect(found).toEqual([RARE]);
});
