import { expect, test } from 'vitest';
import { catchAlls } from '../../scripts/catch-alls.ts';

test.each([
  ['if (error instanceof StrongroomError) return undefined;\n  throw error;', [2]],
  ['if (!(error instanceof StrongroomError)) throw error; // The error is expected.', [2]],
  ['if (!(error instanceof StrongroomError)) throw error;\n  warn(error.message);', []],
  ['if (error instanceof StrongroomError) throw error;', []],
  ['rethrowUnless(error, ANY_CODE);', []],
])('the handler %j discards unnamed failures at the lines %j', (body, lines) => {
  expect(catchAlls(`try {\n} catch (error) {\n  ${body}\n}`)).toEqual(lines);
  expect(catchAlls(`read()\n  .catch((error: unknown) => {\n  ${body}\n  });`)).toEqual(lines);
});
