import { expect, it, onTestFinished } from 'vitest';
import { startManyCertificates, usualWork } from './many-certificates.ts';

it('requests to an authority need no more reads after it has issued very many certificates', async () => {
  const many = await startManyCertificates();
  onTestFinished(() => many[Symbol.asyncDispose]());
  const measure = async (count: number) => {
    await many.fill(count);
    // Adds the latest revocations, as the leader does in the background.
    await many.pki.data('GET pki/crl/rotate');
    const reads: Record<string, number> = {};
    for (const [name, act] of Object.entries(usualWork(many)))
      reads[name] = await many.readsOf(act);
    return reads;
  };
  const few = await measure(500);
  for (const [name, reads] of Object.entries(await measure(3000)))
    expect(`${name}: ${reads}`).toBe(`${name}: ${Math.min(reads, (few[name] ?? 0) + 10)}`);

  // All of them are there, with the one that was really signed, and a lost device is looked for among all.
  const { serial_numbers: found } = await many.pki.data('POST pki/revoke-device', { name: 'a' });
  expect(found).toHaveLength(3001);
});
