import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { rootToken, startDevelopmentNode } from '../harness/development-node.ts';
import { startIdentityProvider } from '../harness/identity-provider.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** The program that people run. */
const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

test('the built program lets an agent act for a person with a token of their identity provider', async () => {
  await using provider = await startIdentityProvider({
    clientId: 'vault',
    clientSecret: 'unused',
    nowMs: () => Date.now(),
  });
  await using node = await startDevelopmentNode([cli], temporaryFolder());
  const ask = async (
    method: string,
    path: string,
    body?: object,
    headers: Readonly<Record<string, string>> = { 'x-vault-token': rootToken },
  ) => {
    const answer = await fetch(`http://${node.address}/v1/${path}`, {
      method,
      headers,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await answer.text();
    return { status: answer.status, text, data: text === '' ? {} : JSON.parse(text).data };
  };
  const put = async (path: string, body: object) => {
    const { status, text, data } = await ask('POST', path, body);
    expect([path, status < 300, text]).toEqual([path, true, text]);
    return data;
  };

  const readable = (path: string) => `path "secret/data/${path}" { capabilities = ["read"] }`;
  await put('sys/policies/acl/person', { policy: readable('*') });
  await put('sys/policies/acl/reports', { policy: readable('reports/*') });
  for (const path of ['reports/may', 'reports/june', 'payroll/may'])
    await put(`secret/data/${path}`, { data: { a: path } });
  await put('sys/config/oauth-resource-server/idp', {
    issuer_id: provider.issuer,
    jwks_uri: provider.jwksUrl,
    jwks_ca_pem: provider.ca,
    audiences: ['vault'],
  });
  const ids = [];
  for (const [name, policies] of Object.entries({ ann: ['person'], helper: [] })) {
    const { id } = await put('identity/entity', { name, policies });
    const alias = { issuer: provider.issuer, external_id: name, canonical_id: id };
    await put('identity/entity-alias', alias);
    ids.push(id);
  }
  const helper = { display_name: 'helper', entity_id: ids[1], ceiling_policies: ['reports'] };
  const { id: registration } = await put('agent-registry/register', helper);

  const details = ['reports/may', 'payroll/may'].map((path) => ({
    type: 'vault:path_access',
    path: `secret/data/${path}`,
    capabilities: ['read'],
  }));
  const token = await provider.sign({
    aud: 'vault',
    sub: 'ann',
    act: { sub: 'helper' },
    authorization_details: details,
  });
  const statusOf = async (path: string, headers: Readonly<Record<string, string>>) =>
    (await ask('GET', `secret/data/${path}`, undefined, headers)).status;
  for (const headers of [{ 'x-vault-token': token }, { authorization: `Bearer ${token}` }])
    expect([
      await statusOf('reports/may', headers),
      // The token doesn't name it.
      await statusOf('reports/june', headers),
      // The ceiling of the agent excludes it.
      await statusOf('payroll/may', headers),
    ]).toEqual([200, 403, 403]);
  expect(provider.asked).toEqual(['/keys']);

  expect((await ask('DELETE', `agent-registry/registration/id/${registration}`)).status).toBe(204);
  expect(await statusOf('reports/may', { 'x-vault-token': token })).toBe(403);
});
