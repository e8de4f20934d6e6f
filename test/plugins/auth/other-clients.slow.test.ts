import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { cert, jwt, kubernetes, ldap } from '../../../src/plugins/auth/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { issue } from '../../harness/certificates.ts';
import { startIdentityProvider } from '../../harness/identity-provider.ts';
import { startKubernetesApi } from '../../harness/kubernetes-api.ts';
import { hasHvac, PYTHON } from '../../harness/python-modules.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startTlsVault } from '../../harness/tls-vault.ts';

const program = fileURLToPath(new URL('other-clients.py', import.meta.url));

it.runIf(hasHvac())(
  'programs that were written for Vault set up each method, and log in by it',
  async () => {
    await using tls = await startTlsVault([jwt(), kubernetes(), cert(certificateReader), ldap()]);
    const { nowMs } = tls.vault.clock;
    const client = { clientId: 'vault', clientSecret: 'secret' };
    await using provider = await startIdentityProvider({ ...client, nowMs: () => nowMs });
    await using cluster = await startKubernetesApi();
    const audiences = ['https://kubernetes.default.svc'];
    cluster.pods.set('a.b.c', { username: 'system:serviceaccount:shop:web', uid: 'u', audiences });
    const company = await issue({ name: 'CN=Company CA', isCa: true }, nowMs);
    const machine = await issue({ name: 'CN=web', by: company }, nowMs);
    const folder = temporaryFolder();
    const file = (name: string, content: string) => {
      writeFileSync(join(folder, name), content);
      return join(folder, name);
    };
    const world = {
      address: tls.address,
      token: tls.vault.rootToken,
      ca: file('ca.pem', tls.identity.ca),
      own_ca: tls.identity.ca,
      issuer: provider.issuer,
      issuer_ca: provider.ca,
      jwt: await provider.sign({ sub: 'ana', aud: 'vault', team: 'b' }),
      cluster: cluster.host,
      cluster_ca: cluster.ca,
      pod: 'a.b.c',
      company_ca: file('company.pem', company.certificate),
      cert: file('cert.pem', machine.certificate),
      key: file('key.pem', machine.privateKey),
    };
    const child = spawn(PYTHON, [program]);
    child.stdin.end(JSON.stringify(world));
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
    expect(err.replace(/.*Warning.*\n.*\n/g, '')).toBe('');
    expect(JSON.parse(out)).toEqual({
      mounts: [true, true],
      'jwt role': { team: ['a', 'b'] },
      'jwt roles': ['ci'],
      jwt: ['ci', 'default'],
      own: 'own',
      introspected: true,
      kubernetes: 'web',
      stranger: 'Forbidden',
      certs: ['machines'],
      cert: 'web',
      renewed: true,
      ldap: ['ou=people,dc=example', ['shop admins'], { policies: ['own'], groups: 'shop admins' }],
    });
  },
);
