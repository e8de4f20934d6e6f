import { expect, test } from 'vitest';
import type { Token } from '../../src/hsm/index.ts';
import { StrongroomError } from '../../src/lib/index.ts';
import { markGone, refuseGone } from '../../src/seal/slots/gone-mark.ts';

test("the mark of a lost node is found again, and cannot collide with a slot's key, whatever its name", async () => {
  const labels: string[] = [];
  const token = {
    generateKek: async (label: string) => void labels.push(label),
    hasLabel: async (label: string) => labels.includes(label),
  } as unknown as Token;
  await markGone(token, 'c1', 7);
  expect(labels[0]?.startsWith('strongroom/c1/gone/')).toBe(false);
  await expect(refuseGone(token, 'c1', 7)).rejects.toMatchObject({
    code: 'cluster.removed',
  });
  await refuseGone(token, 'c1', 8);
});

test('a mark that is there already is enough, and other failures are reported', async () => {
  const markWith = (code: 'hsm.key-exists' | 'hsm.unavailable') => {
    const generateKek = () => Promise.reject(new StrongroomError(code, 'Refused'));
    return markGone({ generateKek } as unknown as Token, 'c1', 7);
  };
  await markWith('hsm.key-exists');
  await expect(markWith('hsm.unavailable')).rejects.toMatchObject({ code: 'hsm.unavailable' });
});
