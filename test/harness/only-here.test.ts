import { lookup } from 'node:dns';
import { lookup as lookUp } from 'node:dns/promises';
import { expect, it } from 'vitest';
import { sendOutside } from '../../src/outbound/egress/index.ts';
import { anywhere } from '../../src/outbound/reach/index.ts';

const codeOf = async (url: string) =>
  await sendOutside(new URL(url), { reach: anywhere, signal: AbortSignal.timeout(5_000) }).then(
    () => 'answered',
    (error: { readonly code?: string }) => error.code,
  );

it('a test that forgets an address reaches neither a cloud nor a metadata service', async () => {
  // The last part is reserved, so nobody is asked even without the guard (RFC 2606).
  expect(await codeOf('https://sts.amazonaws.invalid/')).toBe('ENOTFOUND');
  const looked = await new Promise((resolve) => lookup('cloud.invalid', resolve));
  expect(looked).toMatchObject({ message: 'getaddrinfo ENOTFOUND cloud.invalid' });
  await expect(lookUp('cloud.invalid')).rejects.toMatchObject({ hostname: 'cloud.invalid' });
  expect((await lookUp('localhost')).address).toMatch(/^(?:127|::1)/);
});
